/**
 * Adds masked outputs and identifies members that sent invalid data (rules M2, M3). The sum is
 * checked first, which takes one commitment. Individual members are checked only if that fails.
 */
import { fromHex, hex } from '../../core/encoding/bytes.ts';
import { addPoints, commitTo, negateBlinded, IDENTITY_POINT, addBlinded, type BlindedVector } from './curve.ts';
import { ownMask, shareDigest, type Masked, type MaskTerms } from './masking.ts';
import { scalarOf, unpackIntegers } from './scalars.ts';
import { majorityOf, secretRestorer } from './shares.ts';

/** A list that need not be an array. */
type Indexed<T> = Pick<readonly T[], 'length' | 'at'>;
type OwnMask = NonNullable<Masked['own']>;
export type HeldMasked = Omit<Masked, 'own'> & {
  readonly own?: Omit<OwnMask, 'shares'> & { readonly shares: Indexed<OwnMask['shares'][number]> };
};

/**
 * Holds a list of 32-byte hex values as bytes. A thousand members send a million keys and shares,
 * which take a third of the memory as bytes.
 */
export const packedKeys = (keys: readonly string[]): Indexed<string> => {
  const bytes = fromHex(keys.join(''));
  const { length } = keys;
  return { length, at: (i) => (i < length ? hex(bytes.subarray(32 * i, 32 * i + 32)) : undefined) };
};
const packedShares = (locked: Indexed<string>, digests: Indexed<string>): Indexed<OwnMask['shares'][number]> => ({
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
  numbers: unpackIntegers(fromHex(masked.numbers), 2),
  blinding: scalarOf(masked.blinding),
});
const commitmentsOf = ({ output, masked }: Addend): string[] => [
  output,
  masked.masks,
  masked.own?.commitment ?? IDENTITY_POINT,
];

const hasShape = (
  { numbers, own, pairs, masks }: HeldMasked,
  length: number,
  members: number,
  terms: MaskTerms,
): boolean =>
  numbers.length === 32 * length &&
  own?.shares.length === (terms.own ? members : undefined) &&
  (!terms.itemized || (pairs?.length === members && addPoints(pairs) === masks));

/**
 * Returns the members with the most disputes. Honest members always agree, so every dispute
 * involves a liar. If only one pair disagrees, nobody can tell which lies, and both are returned.
 */
const mostDisputedMembers = (addends: readonly Addend[]): number[] => {
  const pair = (of: number, other: number): string => addends[of]!.masked.pairs![other]!;
  const disputes = addends.map(
    (_, i) => indicesWhere(addends, (_other, j) => addPoints([pair(i, j), pair(j, i)]) !== IDENTITY_POINT).length,
  );
  const most = Math.max(...disputes);
  return indicesWhere(disputes, (count) => count === most);
};

/** Adds all members' outputs of `length` numbers. The sum still includes their own masks. */
export const addMasked = (addends: readonly Addend[], length: number, terms: MaskTerms): MaskedSumResult => {
  const misshapen = indicesWhere(addends, ({ masked }) => !hasShape(masked, length, addends.length, terms));
  if (misshapen.length > 0) return { kind: 'misfit', members: misshapen };
  const sum = addends.values().map(numbersOf).reduce(addBlinded);
  if (commitTo(sum) !== addPoints(addends.flatMap(commitmentsOf)))
    return {
      kind: 'misfit',
      members: indicesWhere(addends, (one) => commitTo(numbersOf(one)) !== addPoints(commitmentsOf(one))),
    };
  if (addPoints(addends.map(({ masked }) => masked.masks)) === IDENTITY_POINT) return { kind: 'added', sum };
  return terms.itemized ? { kind: 'disputed', members: mostDisputedMembers(addends) } : { kind: 'uneven' };
};

/** Returns the holder's share of a member's own mask, or undefined if the key doesn't unlock it. */
export const unlockedShare = ({ masked }: Addend, holder: number, key: string | undefined): bigint | undefined => {
  const dealt = masked.own?.shares.at(holder);
  if (!dealt || key === undefined) return undefined;
  const share = scalarOf(dealt.locked) - scalarOf(key);
  return shareDigest(share) === dealt.digest ? share : undefined;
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
  const majority = majorityOf(addends.length);
  if (keys.size < majority) return undefined;
  const restore = secretRestorer();
  const secrets = [] as bigint[];
  for (const [dealer, addend] of addends.entries()) {
    const shares = [...keys].flatMap(([holder, given]) => {
      const share = unlockedShare(addend, holder, given.at(dealer));
      return share === undefined ? [] : [[holder, share] as const];
    });
    if (shares.length < majority) return undefined;
    secrets.push(restore(shares));
  }
  const maskOf = (dealer: number): BlindedVector => ownMask(secrets[dealer]!, sum.numbers.length);
  const unmasked = addBlinded(sum, negateBlinded(addends.keys().map(maskOf).reduce(addBlinded)));
  if (commitTo(unmasked) === addPoints(addends.map(({ output }) => output))) return { kind: 'added', sum: unmasked };
  return {
    kind: 'misfit',
    members: indicesWhere(addends, ({ masked }, dealer) => commitTo(maskOf(dealer)) !== masked.own?.commitment),
  };
};
