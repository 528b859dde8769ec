/** G4: only two votes of one master for one height prove an equivocation. */
import { expect, test } from 'vitest';
import { decideMessage, type Head } from '../core/certificate.ts';
import { sign } from '../core/keys.ts';
import { masterKey } from '../testing/keys.ts';
import { equivocationFault, type DecideVote, type EquivocationFault } from './equivocation.ts';

const OURS = 'aa'.repeat(32);
const OTHER = 'bb'.repeat(32);
const committee = { generation: 2n, keys: [0, 1, 2].map((i) => masterKey(i).publicKey) };
const vote = (change: Partial<Head>, master = 1): DecideVote => {
  const head = { genesis: OURS, generation: 2n, height: 7n, stateRoot: OURS, block: OURS, ...change };
  return { head, signature: sign(masterKey(master).seed, decideMessage(head)) };
};
const first = vote({});
const fork = vote({ block: OTHER });
const BAD_SIGNATURE = { code: 'BadSignature', height: 7n } as const;

test.each<[string, DecideVote, DecideVote, EquivocationFault | undefined]>([
  ['two blocks', first, fork, undefined],
  ['two states', first, vote({ stateRoot: OTHER }), undefined],
  ['one vote twice', first, first, { code: 'SameHead' }],
  ['two heights', first, vote({ height: 8n }), { code: 'DifferentSlots' }],
  ['two generations', first, vote({ generation: 3n }), { code: 'DifferentSlots' }],
  ['another committee', vote({ generation: 3n }), fork, { code: 'WrongGeneration', expected: 2n, got: 3n }],
  ['a first vote in another group', vote({ genesis: OTHER }), fork, { code: 'WrongGenesis' }],
  ['a second vote in another group', first, vote({ genesis: OTHER, generation: 3n }), { code: 'WrongGenesis' }],
  ['a first vote of another master', vote({}, 0), fork, BAD_SIGNATURE],
  ['a second vote of another master', fork, vote({}, 0), BAD_SIGNATURE],
  ['a malformed signature', first, { ...fork, signature: 'none' }, BAD_SIGNATURE],
])('a proof with %s', (_, a, b, fault) => {
  expect(equivocationFault({ master: 1, votes: [a, b] }, OURS, committee)).toEqual(fault);
});

test('a fourth master is unknown', () => {
  const fault = equivocationFault({ master: 3, votes: [first, fork] }, OURS, committee);
  expect(fault).toEqual({ code: 'UnknownMaster', master: 3 });
});
