/** The constitution of a group: its genesis, policy, proposals and members. */
export { explainLimit, explainPolicy, oddsSentence } from './explain-policy.ts';
export { Actor, allocationsOf, decodeGenesis, encodeGenesis, Genesis, genesisDigest } from './genesis.ts';
export * from './governance-leaf.ts';
export { changedPolicy, withSources } from './policy-change.ts';
export { isPilot, PILOT_CAVEAT, pilotSentences } from './pilot.ts';
export { Amendment, ChipList, isListedUser, Registration, SignedChips } from './membership.ts';
export { parameters, printedValue } from './policy-parameters.ts';
export { challengePolicy, overlapOf, Policy, usages, type Usage, retentionMs } from './policy.ts';
export * from './proposal.ts';
export { Seat, signSeat } from './seat.ts';
export * from './side.ts';
export * from './yearly-limit.ts';
