/** The search for keys on data that differ in one person (B7; docs/design/plans.md, "Free text"). */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { resolveTerms } from '@scs/protocol/rules';
import { fingerprintOf, type Expression, type KeyBits } from '@scs/protocol/sql';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { call, column, integer, planOf, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { catalogue, DIAGNOSIS, snapshotOf } from '../sql/text/diagnoses.ts';
import { differenceOf, exactLoss, leaksIn, rhoOf } from './exact/exact-loss.ts';
import { exactNumbers } from './exact/exact-runs.ts';

const LONG = `${'🙂'.repeat(60)}!`;
const MANY = Array.from({ length: 500 }, (_, i) => `code ${i}`);
/** Ann has one value, one value very often, many that are alike, and the extreme ones. */
const ANNS = [['hers alone'], MANY.map(() => 'code 1'), MANY, ['', LONG, 'x'.repeat(4000), 'x'.repeat(3000), null]];

const genesis = aGenesis({ catalogue });
const crowd = MANY.slice(0, 40).map((code, i) => ({ subject: `person ${i % 20}`, code }));
const ending = new DisposableStack();
let without: TestSnapshot;
const withAnn: TestSnapshot[] = [];
beforeAll(async () => {
  without = ending.use(await snapshotOf(crowd));
  for (const codes of ANNS)
    withAnn.push(ending.use(await snapshotOf([...codes.map((code) => ({ subject: 'ann', code })), ...crowd])));
});
afterAll(() => ending.dispose());

const resolved = (of: KeyBits, length = '1', cells: Parameters<typeof planOf>[1] = []) => {
  const plan = {
    ...planOf([scan('code', 'ward', 'cost')], cells, [sum(of, length, { weight: 1000 })]),
    domain: DIAGNOSIS,
  };
  return resolveTerms(aTask().sql(plan).signed(genesis).spec, catalogue, genesis.policy, 0);
};

const code = column('code');
const literal = (value: string): Expression => ({ op: 'constant', type: 'text', value });
const firstWord = call('splitPart', code, literal(' '), integer(1));
const fingerprints = ['hers alone', '', LONG, ...MANY.slice(0, 60)]
  .map((text) => fingerprintOf(Buffer.from(text)))
  .toSorted((a, b) => a - b);
const sketch = (value: Expression, buckets: number): KeyBits => ({ fn: 'sketch', value, buckets });

test.each<[string, KeyBits, string]>([
  ['a sketch', sketch(code, 101), '1'],
  ['a sketch of one bucket', sketch(code, 1), '1'],
  ['a sketch of a prefix, under a higher bound', sketch(call('substring', code, integer(1), integer(6)), 7), '2.5'],
  ['a sketch of a computed text', sketch(call('least', code, call('upper', code)), 2), '0.001'],
  ['a sketch of a part', sketch(firstWord, 7), '1'],
  ['a spelling', { fn: 'spelling', value: code, fingerprints }, '1'],
])('B7: %s costs Ann no more than its charge', async (_, of, length) => {
  const outcome = resolved(of, length);
  if (!outcome.ok) throw new Error(JSON.stringify(outcome.rejection));
  const { plan } = outcome.value;
  const exact = await exactNumbers(without, plan);
  const losses = [];
  for (const snapshot of withAnn) {
    const difference = differenceOf(await exactNumbers(snapshot, plan), exact);
    losses.push(exactLoss({ plan, vaults: ['alder/main'], difference, steps: 1, chargedRho: rhoOf(plan.microRho) }));
  }
  expect(leaksIn(losses)).toEqual([]);
  // Missing clipping would hide if no Ann came near the bound.
  expect(Math.max(...losses.map(Number))).toBeGreaterThan(0.5);
});

test.each<[string, ReturnType<typeof resolved>]>([
  ['takes open text alone', resolved(sketch(column('ward'), 3))],
  ['takes open text alone', resolved(sketch(column('cost'), 3))],
  ['ascending order', resolved({ fn: 'spelling', value: code, fingerprints: [2, 2] })],
  ['one byte at least', resolved({ fn: 'spelling', value: code, fingerprints: [0] })],
  ['sum of one cell', resolved(sketch(code, 3), '1', [{ value: column('ward'), cells: ['east'] }])],
  ['these constants', resolved(sketch(call('splitPart', code, literal(''), integer(1)), 3))],
  ['these constants', resolved(sketch(call('replace', code, literal('a'), literal('aa')), 3))],
  ['these constants', resolved(sketch(call('replace', code, literal('a'), code), 3))],
  ['a task has 8192', resolved(sketch(code, 205))],
])('the masters refuse a search with "%s"', (problem, outcome) =>
  expect(JSON.stringify(outcome.ok || outcome.rejection)).toContain(problem),
);
