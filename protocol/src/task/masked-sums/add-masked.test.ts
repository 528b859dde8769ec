import * as fc from 'fast-check';
import { assert, describe, expect, test } from 'vitest';
import { fromHex, hex } from '../../core/encoding/bytes.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { digestOf } from '../../testing/keys.ts';
import { addendOf, membersOf } from '../../testing/governance/members.ts';
import { addMasked, unmask } from './add-masked.ts';
import { addPoints, commitTo, IDENTITY_POINT, addBlinded, type BlindedVector } from './curve.ts';
import { maskOutput, shareKeys, type Masked, type MaskTerms, type MaskSetMember } from './masking.ts';
import { packIntegers, unpackIntegers } from './scalars.ts';
import { dealShares, majorityOf, secretRestorer } from './shares.ts';

type Addend = ReturnType<typeof addendOf>;
const OPEN = { own: true, itemized: false };
const FIXED = { own: false, itemized: false };
const ITEMIZED = { own: true, itemized: true };
const outputs: BlindedVector[] = [1n, 2n, 3n, 4n].map((n) => ({ numbers: [100n * n, -n], blinding: n }));
const members = membersOf(4);

const sent = (terms: MaskTerms, by = members): Addend[] =>
  by.map((member) => addendOf(outputs[member.index]!, member, terms));
const keysOf = (holders: readonly MaskSetMember[]) =>
  new Map(holders.map((member) => [member.index, shareKeys(member)]));
const sumOf = (addends: readonly Addend[], terms = OPEN): BlindedVector => {
  const added = addMasked(addends, 2, terms);
  assert(added.kind === 'added');
  return added.sum;
};
const changed = (addends: Addend[], change: (masked: Masked) => Partial<Masked>): Addend[] =>
  addends.with(2, { ...addends[2]!, masked: { ...addends[2]!.masked, ...change(addends[2]!.masked) } });
const flipped = (text: string): string => (text.startsWith('0') ? '1' : '0') + text.slice(1);
const isFar = (n: bigint): boolean => n > 2n ** 90n || n < -(2n ** 90n);

test('M3: masked outputs add up to the sum of the outputs, with the keys of any majority', async () => {
  const number = fc.bigInt(-(2n ** 80n), 2n ** 80n);
  const all = fc.array(fc.record({ numbers: fc.tuple(number, number), blinding: fc.bigInt(0n, 2n ** 252n) }), {
    minLength: 1,
    maxLength: 6,
  });
  await fc.assert(
    fc.property(all, fc.nat(5), (given: BlindedVector[], first) => {
      const set = membersOf(given.length);
      const under = (terms: MaskTerms) => set.map((member) => addendOf(given[member.index]!, member, terms));
      const holders = set.filter(({ index }) => (index + first) % set.length < majorityOf(set.length));
      const open = under(OPEN);
      expect(sumOf(under(FIXED), FIXED)).toEqual(given.reduce(addBlinded));
      expect(unmask(sumOf(open), open, keysOf(holders))).toEqual({ kind: 'added', sum: given.reduce(addBlinded) });
    }),
    { seed: 1, numRuns: 12 },
  );
});

describe('M3: what a dishonest aggregator has', () => {
  test('no number of an output, and no size that depends on one', () => {
    expect(
      sent(FIXED)
        .flatMap(({ masked }) => unpackIntegers(fromHex(masked.numbers), 2))
        .every(isFar),
    ).toBe(true);
    const size = (n: bigint): number =>
      encodeCanonical(maskOutput({ numbers: [n], blinding: n }, members[0]!, OPEN)).length;
    expect(size(0n)).toBe(size(-(2n ** 80n)));
  });
  test('no output of a slice whose two neighbours show the same key', () => {
    const between = membersOf(3)[1]!;
    const { numbers } = maskOutput(
      outputs[1]!,
      { ...between, secrets: between.secrets.with(0, between.secrets[2]!) },
      FIXED,
    );
    expect(unpackIntegers(fromHex(numbers), 2).filter((n) => !isFar(n))).toEqual([]);
  });
  test('a late output completes the set that was given up, and the keys of the next set do not open it', () => {
    const givenUp = sent(OPEN);
    const next = membersOf(3, digestOf('next set'));
    const opened = sent(OPEN, next);
    expect(unmask(sumOf(opened), opened, keysOf(next))).toMatchObject({ sum: { numbers: [600n, -6n] } });
    expect(sumOf(givenUp).numbers.every(isFar)).toBe(true);
    expect(unmask(sumOf(givenUp), givenUp, keysOf(next))).toBeUndefined();
    expect(
      opened.flatMap((_, i) => shareKeys(next[i]!)).filter((key) => members.flatMap(shareKeys).includes(key)),
    ).toEqual([]);
  });
  test('half of the shares do not give an own mask', () => {
    const { secret, shares } = dealShares(fromHex(digestOf('seed')), 4);
    expect(secretRestorer()([...shares.entries()].slice(1))).toBe(secret);
    expect(secretRestorer()([...shares.entries()].slice(2))).not.toBe(secret);
  });
});

describe('M3: the member that sent something else is named', () => {
  const honest = sent(ITEMIZED);
  test.each<[string, (masked: Masked) => Partial<Masked>]>([
    ['another number', ({ numbers }) => ({ numbers: flipped(numbers) })],
    ['a further zero', ({ numbers }) => ({ numbers: numbers + '00'.repeat(16) })],
    ['half a byte less', ({ numbers }) => ({ numbers: numbers.slice(1) })],
    ['the widest numbers', () => ({ numbers: '7f'.repeat(32) })],
    ['another blinding', ({ blinding }) => ({ blinding: flipped(blinding) })],
    ['masks that are no point', () => ({ masks: 'ff'.repeat(32) })],
    ['another own mask', ({ own }) => ({ own: { ...own!, commitment: IDENTITY_POINT } })],
    ['too few shares', ({ own }) => ({ own: { ...own!, shares: own!.shares.slice(1) } })],
    ['pair masks that are not its masks', ({ pairs }) => ({ pairs: pairs!.with(0, IDENTITY_POINT) })],
  ])('%s', (_, change) => {
    expect(addMasked(changed(honest, change), 2, ITEMIZED)).toEqual({ kind: 'misfit', members: [2] });
  });

  test.each([
    { wrongWith: [0, 3], named: [2] },
    { wrongWith: [0], named: [0, 2] },
  ])('other masks than those with $wrongWith: an itemized set names $named', ({ wrongWith, named }) => {
    const secrets = members[2]!.secrets.map((secret, i) => (wrongWith.includes(i) ? secret.toReversed() : secret));
    const lying = members.with(2, { ...members[2]!, secrets });
    expect(addMasked(sent(OPEN, lying), 2, OPEN)).toEqual({ kind: 'uneven' });
    expect(addMasked(sent(ITEMIZED, lying), 2, ITEMIZED)).toEqual({ kind: 'disputed', members: named });
  });

  test('a number hidden in its own mask', () => {
    const extra = { numbers: [5n, 0n], blinding: 0n };
    const addends = changed(honest, ({ numbers, own }) => ({
      numbers: hex(
        packIntegers(addBlinded({ numbers: unpackIntegers(fromHex(numbers), 2), blinding: 0n }, extra).numbers, 2),
      ),
      own: { ...own!, commitment: addPoints([own!.commitment, commitTo(extra)])! },
    }));
    expect(unmask(sumOf(addends), addends, keysOf(members))).toEqual({ kind: 'misfit', members: [2] });
  });

  test('wrong keys put the blame on nobody: the others unlock the sum', () => {
    const wrong = shareKeys(members[0]!).map(flipped);
    expect(unmask(sumOf(honest), honest, keysOf(members.slice(2)).set(0, wrong))).toBeUndefined();
    expect(unmask(sumOf(honest), honest, keysOf(members).set(0, wrong))).toEqual({
      kind: 'added',
      sum: outputs.reduce(addBlinded),
    });
  });
});
