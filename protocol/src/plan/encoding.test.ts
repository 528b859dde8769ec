import { describe, expect, test } from 'vitest';
import { decodeCanonical, encodeCanonical } from '../core/encoding/canonical.ts';
import { frozenPlans } from '../rules/legacy/frozen-rules.ts';
import { resolveTerms } from '../rules/classes/task-classes.ts';
import { load } from '../rules/legacy/gen/release-10-rules.js';
import { computing } from '../testing/compute.ts';
import { aCatalogue, aPolicy } from '../testing/genesis.ts';
import { aJoin } from '../testing/joins.ts';
import { joinCatalogue } from '../testing/sql/sql-join.ts';
import { column, DOMAIN, planOf, scan, sqlCatalogue } from '../testing/sql/sql.ts';
import { aTask } from '../testing/task.ts';
import { asCertified } from '../rules/resolution/compute-load.ts';
import type { RowsPlan } from '../sql/rows-plan.ts';
import { decodePlan, encodePlan, withDecodedPlan, withStoredPlan } from './encoding.ts';
import { unlessMalformed } from '../core/encoding/malformed.ts';

const spenders: RowsPlan = {
  domain: DOMAIN,
  relations: [
    scan('spend'),
    { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'spent', fn: 'sum', value: column('spend') }] },
  ],
  rows: { input: 1, columns: [column('spent')] },
};
const visits = computing({ features: [{ name: 'visits', kind: 'count', most: 9 }], output: { vector: {} } });

describe.each([
  ['query', aTask().asking(), aCatalogue()],
  ['compute', visits, aCatalogue()],
  ['report', aTask().sql(planOf([scan()])), sqlCatalogue()],
  ['rows', aTask().audience(spenders), sqlCatalogue()],
  ['join', aJoin(), joinCatalogue()],
])('S6, X4: a plan of kind %s', (kind, task, catalogue) => {
  const terms = [task.spec(), catalogue, aPolicy(), 1, () => undefined] as const;
  const frozen = load().resolveTerms(...terms, 10);
  const resolved = resolveTerms(...terms);
  if (!frozen.ok || !resolved.ok) throw new Error('The task is rejected.');
  const stored = frozen.value.plan;
  const plan = asCertified(resolved.value.plan, frozenPlans(...terms).next().value);

  test('has the bytes that version 10 gives it, and is read back from them', () => {
    expect(plan.kind).toBe(kind);
    expect(encodePlan(plan)).toEqual(encodeCanonical(stored));
    expect(decodePlan(encodeCanonical(stored))).toEqual(plan);
    expect(withDecodedPlan({ uid: 'a', plan: stored })).toEqual({ uid: 'a', plan });
  });

  test.each([{ kind }, { count: undefined }, { later: true }, { count: 'records' }])('is refused with %o', (change) =>
    expect(() => decodePlan(encodeCanonical({ ...stored, ...change }))).toThrow(/invalid|unrecognized/i),
  );

  test.each([
    { where: [[{ op: 'in', column: 'c', values: ['a'] }]] },
    { group: { cells: [{ label: 'other' }] } },
    { cellsPerSubject: 7 },
  ])('keeps a forged %o in a certified record, so that a Vault sees the difference', (change) => {
    const forged = { plan: { ...stored, ...change } };
    expect(decodeCanonical(encodeCanonical(withStoredPlan(withDecodedPlan(forged) as object)))).toEqual(forged);
    const decode = (): unknown => decodePlan(encodeCanonical(forged.plan));
    const isOwnField = Object.keys(change).every((name) => name in plan);
    expect(unlessMalformed(decode) !== undefined).toBe(isOwnField);
  });
});
