/**
 * Adds masked outputs and identifies members that sent invalid data (rules M2, M3). The sum is
 * checked first, which takes one commitment. Individual members are checked only if that fails.
 *
 * Pair masks cancel in the sum. Each member's own mask stays in it, until a majority unlocks their
 * shares of that mask's seed (masking.ts).
 *
 * A member is one slice's enclave, named by its index. It commits to the sum of its pair masks
 * (`masks`). In an "itemized" set it also commits to each pair mask (`pairs`). Commitments are
 * curve points that add up as their vectors do, so masks that cancel give `IDENTITY_POINT`.
 */
import { fromHex, hex } from '../../core/encoding/bytes.ts';
import { addPoints, commitTo, negateBlinded, IDENTITY_POINT, addBlinded, type BlindedVector } from './curve.ts';
import { NUMBER_BYTES, NUMBER_WORDS, ownMask, shareDigest, type Masked, type MaskTerms } from './masking.ts';
import { scalarOf, unpackIntegers } from './scalars.ts';
import { majorityOf, secretRestorer } from './shares.ts';

/** A list that need not be an array. */
type Indexed<T> = Pick<readonly T[], 'length' | 'at'>;
type OwnMask = NonNullable<Masked['own']>;
type LockedShare = OwnMask['shares'][number];
/** A masked output as the aggregator holds it. Its shares may be packed. */
export type HeldMasked = Omit<Masked, 'own'> & {
  readonly own?: Omit<OwnMask, 'shares'> & { readonly shares: Indexed<LockedShare> };
};

const KEY_BYTES = 32;

/**
 * Holds a list of 32-byte hex values as bytes. A thousand members send a million keys and shares,
 * which take a third of the memory as bytes.
 */
export const packedKeys = (keys: readonly string[]): Indexed<string> => {
  const bytes = fromHex(keys.join(''));
  const { length } = keys;
  return { length, at: (i) => (i < length ? hex(bytes.subarray(KEY_BYTES * i, KEY_BYTES * (i + 1))) : undefined) };
};
const packedShares = (locked: Indexed<string>, digests: Indexed<string>): Indexed<LockedShare> => ({
  length: locked.length,
  at: (i) => (i < locked.length ? { locked: locked.at(i)!, digest: digests.at(i)! } : undefined),
});
export const withPackedShares = ({ own, ...masked }: Masked): HeldMasked => {
  if (!own) return masked;
  const locked = own.shares.map((share) => share.locked);
  const digests = own.shares.map((share) => share.digest);
  return { ...masked, own: { ...own, shares: packedShares(packedKeys(locked), packedKeys(digests)) } };
};

export interface Addend {
  /** The commitment that the member's Vault has released. */
  readonly output: string;
  readonly masked: HeldMasked;
}
export type MaskedSumResult =
  | { readonly kind: 'added'; readonly sum: BlindedVector }
  /** These members sent data that does not open their commitments. */
  | { readonly kind: 'misfit'; readonly members: readonly number[] }
  /** The pair masks don't cancel. Only an itemized set can show whose masks are wrong. */
  | { readonly kind: 'uneven' }
  /** These members disagree with their partners about the masks between them. */
  | { readonly kind: 'disputed'; readonly members: readonly number[] };

const indicesWhere = <T>(items: readonly T[], holds: (item: T, index: number) => boolean): number[] =>
  items.flatMap((item, index) => (holds(item, index) ? [index] : []));

const numbersOf = ({ masked }: Addend): BlindedVector => ({
  numbers: unpackIntegers(fromHex(masked.numbers), NUMBER_WORDS),
  blinding: scalarOf(masked.blinding),
});
const commitmentsOf = ({ output, masked }: Addend): string[] => [
  output,
  masked.masks,
  masked.own?.commitment ?? IDENTITY_POINT,
];

const opensCommitments = (addend: Addend): boolean => commitTo(numbersOf(addend)) === addPoints(commitmentsOf(addend));

const hasShape = (
  { numbers, own, pairs, masks }: HeldMasked,
  length: number,
  members: number,
  terms: MaskTerms,
): boolean => {
  const hexDigits = 2 * NUMBER_BYTES * length;
  if (numbers.length !== hexDigits) return false;
  const ownMaskFits = terms.own ? own?.shares.length === members : !own;
  if (!ownMaskFits) return false;
  if (!terms.itemized) return true;
  return pairs?.length === members && addPoints(pairs) === masks;
};

/**
 * Returns the members with the most disputes. Honest members always agree, so every dispute
 * involves a liar. If only one pair disagrees, nobody can tell which lies, and both are returned.
 */
const mostDisputedMembers = (addends: readonly Addend[]): number[] => {
  const commitment = (member: number, partner: number): string => addends[member]!.masked.pairs![partner]!;
  const disagree = (a: number, b: number): boolean =>
    addPoints([commitment(a, b), commitment(b, a)]) !== IDENTITY_POINT;
  const members = [...addends.keys()];
  const disputes = members.map((member) => members.filter((partner) => disagree(member, partner)).length);
  const most = Math.max(...disputes);
  return indicesWhere(disputes, (count) => count === most);
};

/** Adds all members' outputs of `length` numbers. The sum still includes their own masks. */
export const addMasked = (addends: readonly Addend[], length: number, terms: MaskTerms): MaskedSumResult => {
  const misshapen = indicesWhere(addends, ({ masked }) => !hasShape(masked, length, addends.length, terms));
  if (misshapen.length > 0) return { kind: 'misfit', members: misshapen };
  const sum = addends.values().map(numbersOf).reduce(addBlinded);
  if (commitTo(sum) !== addPoints(addends.flatMap(commitmentsOf)))
    return { kind: 'misfit', members: indicesWhere(addends, (addend) => !opensCommitments(addend)) };
  const pairMasksCancel = addPoints(addends.map(({ masked }) => masked.masks)) === IDENTITY_POINT;
  if (pairMasksCancel) return { kind: 'added', sum };
  return terms.itemized ? { kind: 'disputed', members: mostDisputedMembers(addends) } : { kind: 'uneven' };
};

/** Returns the holder's share of a member's own mask, or undefined if the key doesn't unlock it. */
export const unlockedShare = ({ masked }: Addend, holder: number, key: string | undefined): bigint | undefined => {
  const dealt = masked.own?.shares.at(holder);
  if (!dealt || key === undefined) return undefined;
  const share = scalarOf(dealt.locked) - scalarOf(key);
  return shareDigest(share) === dealt.digest ? share : undefined;
};

/** Restores the secret of each member's own mask. Undefined if one has too few valid shares. */
const restoreSecrets = (
  addends: readonly Addend[],
  keys: ReadonlyMap<number, Indexed<string>>,
): readonly bigint[] | undefined => {
  const majority = majorityOf(addends.length);
  if (keys.size < majority) return undefined;
  const restore = secretRestorer();
  const secrets: bigint[] = [];
  for (const [dealer, addend] of addends.entries()) {
    const shares: [holder: number, share: bigint][] = [];
    for (const [holder, keysOfHolder] of keys) {
      const share = unlockedShare(addend, holder, keysOfHolder.at(dealer));
      if (share !== undefined) shares.push([holder, share]);
    }
    if (shares.length < majority) return undefined;
    secrets.push(restore(shares));
  }
  return secrets;
};

/**
 * Removes the own masks from a sum, given each member's `shareKeys`. Returns undefined if there are
 * too few keys.
 */
export const unmask = (
  sum: BlindedVector,
  addends: readonly Addend[],
  keys: ReadonlyMap<number, Indexed<string>>,
): MaskedSumResult | undefined => {
  const secrets = restoreSecrets(addends, keys);
  if (!secrets) return undefined;
  const maskOf = (dealer: number): BlindedVector => ownMask(secrets[dealer]!, sum.numbers.length);
  const ownMasks = addends.keys().map(maskOf).reduce(addBlinded);
  const unmasked = addBlinded(sum, negateBlinded(ownMasks));
  if (commitTo(unmasked) === addPoints(addends.map(({ output }) => output))) return { kind: 'added', sum: unmasked };
  return {
    kind: 'misfit',
    members: indicesWhere(addends, ({ masked }, dealer) => commitTo(maskOf(dealer)) !== masked.own?.commitment),
  };
};
