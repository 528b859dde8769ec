/** The arithmetic of money: settlement, dividends, rewards, stakes and inflation. */
export * from './blind-tree.ts';
export * from './dividend-proofs.ts';
export { dividendRate, pointsOf, type ProducerContribution } from './dividend-shares.ts';
export * from './dividends.ts';
export { equivocationFault, type Equivocation } from './equivocation.ts';
export { decodeNodeRewards, encodeNodeRewards, mintedBy, nodeRewardsKey, YEAR_SECONDS } from './inflation.ts';
export { DEFAULT_ECONOMY, economyOf } from './parameters.ts';
export { qualityRewards } from './quality.ts';
export * from './settlement-layout.ts';
export * from './settlement.ts';
export * from './staking.ts';
export * from './pack-claims.ts';
