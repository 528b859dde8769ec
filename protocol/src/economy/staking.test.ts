import { expect, test } from 'vitest';
import { fromHex, hex } from '../core/encoding/bytes.ts';
import { decodeSlash, encodeSlash, penaltyOf, slashKey, stakeMessage, type Slash } from './staking.ts';

const A = 'aa'.repeat(32);
const B = 'bb'.repeat(32);
const C = 'cc'.repeat(32);
const leafWith = (role: string, grade: string): string => `0700000000000000${role}${A}${grade}${B}${C}0001000000000000`;

test("G3: a penalty's leaf has the contract's key and layout", () => {
  const slash: Slash = {
    number: 7n,
    role: 'enterprise',
    offender: `0x${A}`,
    offence: 'confirmed_challenge',
    case: B,
    challenger: `0x${C}`,
    share: 256n,
  };
  expect([slashKey(7n), hex(encodeSlash(slash))]).toEqual(['slash/7', leafWith('01', '02')]);
  expect(decodeSlash(fromHex(leafWith('01', '02')))).toEqual(slash);
});

test.each([
  ['03', '00', 'there is no 3'],
  ['00', '04', 'there is no 4'],
])('G3: a leaf with role %s and grade %s is refused', (role, grade, problem) => {
  expect(() => decodeSlash(fromHex(leafWith(role, grade)))).toThrow(problem);
});

test('G3: a penalty of 1 % is rounded up', () => {
  expect([0n, 1n, 100n, 101n].map((held) => penaltyOf(held, 'liveness', 0).amount)).toEqual([0n, 1n, 1n, 2n]);
});

test("G3: a master's consent to a bond names the group and the owner", () => {
  expect(hex(stakeMessage(A, `0x${B}`))).toBe(Buffer.from('SCS::stake::v1').toString('hex') + A + B);
});
