/** The arithmetic of money: settlement, dividends, rewards, stakes and inflation. */
export { blindPath, buildBlindTree, pathPages, placeIn, placePage, type BlindTree } from './blind-tree.ts';
export { DividendProofs, dividendProofsJson, parseDividendProofs } from './dividend-proofs.ts';
export { dividendRate, pointsOf, type ProducerContribution } from './dividend-shares.ts';
export {
  decodeDividendRoot,
  dividendKey,
  dividendLeaf,
  encodeDividendRoot,
  type DividendClaim,
  type DividendTerms,
} from './dividends.ts';
export { equivocationFault, type Equivocation } from './equivocation.ts';
export { decodeNodeRewards, encodeNodeRewards, mintedBy, nodeRewardsKey, YEAR_SECONDS } from './inflation.ts';
export { DEFAULT_ECONOMY, economyOf, payoutPeriodEnd } from './parameters.ts';
export { qualityRewards } from './quality.ts';
export {
  batchKey,
  committeeKey,
  decodeBatch,
  encodeBatch,
  encodeCommittee,
  encodeSettlementLeaf,
  FIRST_BATCH,
  listPath,
  listRoot,
  rootFromPath,
  type Batch,
  type SettlementLeaf,
  type Transfer,
} from './settlement-layout.ts';
export {
  batchFault,
  buildBatch,
  installmentRoot,
  MAX_TRANSFERS,
  mergeTransfers,
  settlementSums,
  splitFee,
  type Contributors,
  type FeeSplit,
  type SettledTask,
} from './settlement.ts';
export {
  decodeSlash,
  encodeSlash,
  offences,
  penaltyOf,
  slashKey,
  stakeMessage,
  stakeRoles,
  type Offence,
  type Slash,
  type StakeRole,
} from './staking.ts';
export { packClaims } from './pack-claims.ts';
export {
  PreparedTransaction,
  SentTransaction,
  SPONSOR_PORT,
  sponsorCalls,
  SponsorRefusal,
  TransactionSignature,
  Wallet,
  WalletAction,
  type SponsorCall,
  type SponsorReply,
  type SponsorRequest,
} from './sponsor-messages.ts';
