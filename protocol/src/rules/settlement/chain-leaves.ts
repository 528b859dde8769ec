/**
 * Tracks the payments that the masters order on the chain, and the chain's state as they last read
 * it (rules K6, K7, G3, N3).
 *
 * Each order is a leaf of the masters' certified state, such as `dividends/7`. A leaf is created
 * once and is numbered within its kind. It has "landed" once a reading of the chain reports it, and
 * `landed[kind]` is the number up to which all leaves have. Masters never promise more than they
 * have read to be in the chain's pots.
 *
 * In the chain's pot for dividends, `unpromised` is the amount that no published root of dividends
 * covers, and `earmarked` is the amount owed to Vaults. The roots numbered from `rolledOver.from`
 * to just below `rolledOver.to` have nothing left to claim.
 */
import type { EconomyReading } from '../../log/commands.ts';
import { decodeDividendRoot } from '../../economy/dividends.ts';
import { leafKinds, type LeafKind } from '../../core/leaf-kinds.ts';
import type { EconomyRecord, SettlementRecord } from '../../log/state.ts';
import { fault, type Fault } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';

const NOTHING: EconomyRecord = {
  minted: 0n,
  mintedEpoch: 0,
  unpromised: 0n,
  earmarked: 0n,
  rewarded: 0n,
  next: { 'node-rewards': 1n, dividends: 1n, slash: 1n, governance: 1n },
  landed: { 'node-rewards': 0n, dividends: 0n, slash: 0n, governance: 0n },
};
export const economyIn = (state: ReadableState): EconomyRecord => state.get('economy') ?? NOTHING;
export const leafName = (kind: LeafKind, number: bigint): string => `${kind}-${number}`;
export const bondName = (role: 'master' | 'enterprise', holder: string): string => `${role}/${holder}`;
export const bondedBy = (state: ReadableState, role: 'master' | 'enterprise', holder: string): bigint =>
  state.get('bond', bondName(role, holder))?.bonded ?? 0n;

/** Only the first pending leaf is on its way to the chain. The others queue behind it (rule P1). */
export const pendingLeafState = (number: bigint, landed: bigint): SettlementRecord['state'] =>
  number === landed + 1n ? 'finalizing' : 'candidate_ready';

/** Creates the next leaf of a kind. `bytesOf` returns its BCS encoding for the given number. */
export const decideLeaf = (
  draft: Draft,
  kind: LeafKind,
  epoch: number,
  bytesOf: (number: bigint) => Uint8Array,
): bigint => {
  const economy = economyIn(draft);
  const number = economy.next[kind];
  draft.putRaw(`${kind}/${number}`, bytesOf(number));
  draft.put('settlement', leafName(kind, number), {
    number,
    leaf: kind,
    epoch,
    tasks: [],
    state: pendingLeafState(number, economy.landed[kind]),
  });
  draft.put('economy', '', { ...economy, next: { ...economy.next, [kind]: number + 1n } });
  return number;
};

/** Marks the records up to `landed` as finalized, and the next one as finalizing. */
export const finalizeLeaves = (
  draft: Draft,
  nameOf: (number: bigint) => string,
  from: bigint,
  landed: bigint,
): void => {
  for (let number = from; number <= landed; number++) {
    const record = draft.must('settlement', nameOf(number));
    draft.put('settlement', nameOf(number), { ...record, state: 'finalized' });
  }
  const next = draft.get('settlement', nameOf(landed + 1n));
  if (next?.state === 'candidate_ready') draft.put('settlement', nameOf(landed + 1n), { ...next, state: 'finalizing' });
};

/** A reading may not go backwards, or report a leaf that the masters never created. */
export const economyFault = (
  draft: Draft,
  { minted, landed, bonds, rolledOverTo }: EconomyReading,
): Fault | undefined => {
  const known = economyIn(draft);
  if (minted < known.minted) return fault('ReadingBehind', `${known.minted} base units are decided to be minted`);
  for (const kind of leafKinds) {
    if (landed[kind] < known.landed[kind])
      return fault('ReadingBehind', `${kind} ${known.landed[kind]} is decided to have landed`);
    if (landed[kind] >= known.next[kind]) return fault('BatchMismatch', `${kind} ${landed[kind]} was not decided`);
  }
  if (rolledOverTo !== undefined) {
    if (!known.rolledOver || rolledOverTo > landed.dividends + 1n)
      return fault('BatchMismatch', `dividends ${rolledOverTo - 1n} can't have rolled over`);
    if (rolledOverTo < known.rolledOver.to)
      return fault('ReadingBehind', `dividends ${known.rolledOver.to - 1n} is decided to have rolled over`);
  }
  const stranger = bonds.find(({ role, holder }) => role === 'enterprise' && !draft.get('actor', holder)?.enterprise);
  if (stranger) return fault('ActorUnknown', `${stranger.holder} is no registered enterprise`);
  const names = new Set(bonds.map(({ role, holder }) => bondName(role, holder)));
  return names.size === bonds.length ? undefined : fault('Conflicts', 'a bond is read twice');
};

/** Sums what these landed dividend roots took out of the pot. */
const taken = (draft: Draft, from: bigint, landed: bigint): bigint => {
  let sum = 0n;
  for (let number = from; number <= landed; number++)
    sum += decodeDividendRoot(draft.state.map.get(`dividends/${number}`)!).total;
  return sum;
};

/** Stores a reading that has passed `economyFault`, and finalizes the leaves that have landed. */
export const readEconomy = (
  draft: Draft,
  { minted, unpromised, landed, bonds, rolledOverTo }: EconomyReading,
): void => {
  const known = economyIn(draft);
  for (const { role, holder, bonded } of bonds) draft.put('bond', bondName(role, holder), { bonded });
  for (const kind of leafKinds)
    if (landed[kind] > known.landed[kind])
      finalizeLeaves(draft, (number) => leafName(kind, number), known.landed[kind] + 1n, landed[kind]);
  const mintedEpoch = minted > known.minted ? draft.must('meta').epoch : known.mintedEpoch;
  const earmarked = known.earmarked - taken(draft, known.landed.dividends + 1n, landed.dividends);
  const rolledOver = known.rolledOver && { ...known.rolledOver, to: rolledOverTo ?? known.rolledOver.to };
  draft.put('economy', '', {
    ...known,
    minted,
    mintedEpoch,
    unpromised,
    earmarked,
    landed,
    ...(rolledOver && { rolledOver }),
  });
};
