import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import {
  computeOf,
  MISSING,
  roundOf,
  roundSums,
  rowLength,
  scorer,
  unguardedScratch,
  type Plan,
  type PlanInput,
  type PlanOutput,
  type PlanProgram,
  type PlanTraining,
  type PlanWhere,
} from '@scs/protocol/plan';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { PlanRunner, runPlan, type PlanInputs } from '../run-plan.ts';
import { aComputePlan, aFeature, aProgram } from '../testing/compute-plans.ts';
import { temporaryFolder, writeQuery } from '../testing/parquet.ts';
import { workOf } from '../testing/work-of.ts';
import { outputOf } from './outputs.ts';

const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());
let count = 0;
const written = (select: string): Promise<string> => writeQuery(join(folder.path, `${count++}.parquet`), select);
const MIB = 1024 * 1024;
const LIMITS = { memoryBytes: 256 * MIB, threads: 1, timeoutMs: 600_000 };
const found = async (plan: Plan, files: PlanInputs, limits: Partial<typeof LIMITS> = {}) => {
  const outcome = await runPlan(plan, files, { ...LIMITS, ...limits });
  if (!outcome.ok) throw new Error(`${outcome.fault.code}: ${outcome.fault.message}`);
  const { cells, audience, features = new Uint8Array() } = outcome.value;
  return { cells, audience: [...audience], rows: [...new Int32Array(features.buffer)] };
};

/** Subject 2 has no record that matches, 3 has none at all, and 9 is not eligible. */
const shop: PlanInputs = {
  snapshot:
    await written(`SELECT subject::BIGINT AS subject, shelf, DATE '1970-01-01' + day AS day, cents::BIGINT AS cents FROM (VALUES
    (1, 'tea', 20, 300), (4, 'tea', 1, -5), (1, 'coffee', 10, 200), (2, 'wine', 25, 900), (1, 'wine', 29, 900), (9, 'tea', 5, 1),
    (1, 'coffee', 10, 100), (5, NULL, NULL, NULL), (5, 'coffee', 28, 9e15)) t(subject, shelf, day, cents)`),
  eligible: await written('SELECT unnest([5, 3, 1, 2, 4])::BIGINT AS subject'),
};
const on = (...values: string[]): PlanWhere => [[{ op: 'in', column: 'shelf', values }]];
const NO_WINE: PlanWhere = [[{ op: 'notIn', column: 'shelf', values: ['wine'] }]];
const features = [
  aFeature('count', 9),
  aFeature('days', 9, { column: 'day' }),
  aFeature('sum', 1000, { column: 'cents' }),
  aFeature('recency', 99, { column: 'day', until: '1970-01-31', where: on('coffee') }),
];
const ONE = [3, 2, 600, 20];
const FOUR = [1, 1, 0, 99];
const FIVE = [2, 1, 1000, 2];
const zeros = (length: number): number[] => Array.from({ length }, () => 0);
const keeping = (width: number): PlanOutput => ({
  kind: 'features',
  name: 'kept',
  names: zeros(width).map(String),
  expiresSeconds: 60,
});
const vector = (length: number, bound: number): PlanOutput => ({ kind: 'vector', length, bound, microRho: 1n });
const plan = (program: PlanProgram, output: PlanOutput): Plan => aComputePlan({ program, output }, NO_WINE);

describe('built-in programs', () => {
  test('T1: features are bounded, of matching records, in the order of the eligible subjects', async () => {
    const rows = [...ONE, ...zeros(8), ...FOUR, ...FIVE];
    expect(await found(plan({ kind: 'features', features }, keeping(4)), shop)).toEqual({
      cells: [3n],
      audience: [0b11001],
      rows,
    });
  });
  test('T1: a rule selects only among those who take part', async () => {
    const rule: PlanProgram = {
      kind: 'rule',
      features,
      ranges: [
        { feature: 0, below: 3 },
        { feature: 3, atLeast: 20 },
      ],
    };
    expect(await found(plan(rule, { kind: 'audience', atLeast: 1 }), shop)).toMatchObject({
      cells: [1n],
      audience: [0b01000],
    });
    expect((await found(plan(rule, vector(1, 1)), shop)).cells).toEqual([3n, 1n]);
  });
  test('a model scores the features', async () => {
    const model = { kind: 'logistic' as const, features, parameters: [100, 4000, -3000, 2000, 500, -700] };
    const [one, four, five] = [ONE, FOUR, FIVE].map(scorer(model, unguardedScratch));
    expect((await found(plan({ kind: 'score', model }, keeping(1)), shop)).rows).toEqual([one, 0, 0, four, five]);
  });
  const training: PlanTraining = { kind: 'items', features, rounds: 2 };
  test('I2: a round gives the sums of those who take part, from its parameters', async () => {
    const parameters = Array.from({ length: 14 }, (_, i) => (i % 3) * 1000 - 500);
    const sums = roundSums(training, 1, parameters);
    for (const row of [ONE, FOUR, FIVE]) sums.add(row);
    expect(sums.total()[0]).toBeGreaterThan(0n);
    const { length, bound } = roundOf(training, 1);
    const round = aComputePlan(
      { program: { kind: 'training', training }, output: vector(length, bound), round: { index: 1 } },
      NO_WINE,
    );
    expect((await found(round, { ...shop, parameters })).cells).toEqual(sums.total());
  });
  const aRound = (trained: PlanTraining, index: number): Plan => {
    const { length, bound } = roundOf(trained, index);
    const output = vector(length, bound);
    return aComputePlan({ program: { kind: 'training', training: trained }, output, round: { index } }, NO_WINE);
  };
  const label = aFeature('count', 1);
  test.each([
    ['a round', aRound(training, 1)],
    ['a score', plan({ kind: 'score', model: { kind: 'trees', features, parameters: [1, 2] } }, keeping(1))],
  ])('B4: %s refuses an invalid model', async (_, invalid) => {
    await expect(found(invalid, { ...shop, parameters: [1, 2] })).rejects.toThrow(/^ModelUnfit/);
  });
  test('a round of a removed kind is refused', async () => {
    const removed = plan({ kind: 'training', training: { kind: 'trees', features, label, rounds: 3 } }, vector(1, 1));
    await expect(found(removed, shop)).rejects.toThrow(/^PlanUnfit.*removed/);
  });
  test('B4: a vector that fails adds zeros in a slice, and is reported anywhere else', async () => {
    // No valid plan has a range of 0. The second of the round's segments divides by it.
    const weighted = { hasTime: false, products: [] };
    const broken = aRound(
      { kind: 'ols', weighted, features: [aFeature('count', 0)], label, known: label, rounds: 6 },
      0,
    );
    expect(await new PlanRunner(1).run(broken, shop, LIMITS)).toEqual({
      ok: true,
      value: { cells: zeros(rowLength(computeOf(broken)!)).map(BigInt), audience: new Uint8Array() },
    });
    await expect(found(broken, shop)).rejects.toThrow('failed for 3 of the people (a value is not finite');
  });
  test('S2: a feature matches whom a query with its conditions counts', async () => {
    const listing = fc.record({
      op: fc.constantFrom('in', 'notIn'),
      column: fc.constantFrom('shelf', 'cents'),
      values: fc.subarray(['tea', 'wine', '900', '-5']),
    });
    const range = fc.record({ op: fc.constant('range'), column: fc.constant('cents'), below: fc.nat(999) });
    const wheres = await fc.sample(
      fc.array(fc.array(fc.oneof(listing, listing, range), { minLength: 1, maxLength: 2 }), { maxLength: 2 }),
      {
        numRuns: 16,
        seed: 3,
      },
    );
    const program: PlanProgram = { kind: 'features', features: wheres.map((where) => aFeature('count', 1, { where })) };
    const all = aComputePlan({ program, output: vector(wheres.length, 99) });
    const counts = [];
    for (const where of [[], ...wheres]) counts.push(...(await found(aQueryPlan({ where }), shop)).cells);
    expect((await found(all, shop)).cells).toEqual(counts);
  });
  test('a column of another type is named', async () => {
    const program: PlanProgram = { kind: 'features', features: [aFeature('days', 9, { column: 'cents' })] };
    await expect(found(plan(program, keeping(1)), shop)).rejects.toThrow('ColumnTypeUnfit: Column cents is BIGINT');
  });
});

describe('the best part', () => {
  const best = plan(
    { kind: 'features', features: [aFeature('count', 1)] },
    { kind: 'audience', bestPerMillion: 250_000 },
  );
  test('T1: the executor gives the score of everybody who takes part, and selects nobody by itself', async () => {
    const file = await written("SELECT range::BIGINT AS subject, 'tea' AS shelf FROM range(8)");
    expect(await found(best, { snapshot: file, eligible: file })).toMatchObject({
      audience: [0xff],
      rows: Array.from({ length: 8 }, () => 1),
    });
  });
});

test('B7: what a module gives a subject in a round of training is clipped to the bound of the round', () => {
  const vector = { kind: 'vector', length: 2, bound: 5000, microRho: 1n } as const;
  const output = outputOf({ program: aProgram(new Uint8Array(), []), output: vector, round: { index: 1 } }, 1, []);
  output.take(1, { values: Int32Array.of(600_000_000, 800_000_000) });
  expect(output.found().cells).toEqual([3000n, 4000n]);
});

const ECHO = aModule('(memory.copy (i32.const 0) (i32.const 4096) (i32.const 64))');
const CENTS: PlanInput = { kind: 'number', column: 'cents', low: 0, high: 1000 };
const INPUTS: PlanInput[] = [
  { kind: 'group', groups: [...on('coffee'), ...on('tea')] },
  { kind: 'day', column: 'day', origin: 4, step: 7 },
  CENTS,
];

describe('a module', () => {
  const echoing = { ...shop, module: ECHO };
  test('S2: sees the first matching records in order, as coarse as the plan says', async () => {
    const { rows } = await found(plan(aProgram(ECHO, INPUTS, { mostRecords: 2 }), keeping(7)), echoing);
    expect(rows).toEqual(
      [
        [0, 4, 100, 0, 4, 200, 0],
        zeros(14),
        [1, -3, 0, 0, 0, 0, 0],
        [MISSING, MISSING, MISSING, 0, 25, 1000, 0],
      ].flat(),
    );
  });
  test('S2: sees the band of a number, also beside hundreds of buckets', async () => {
    const bands: PlanInput = {
      kind: 'group',
      groups: [0, 250].map((below) => [{ op: 'range', column: 'cents', below }]),
    };
    const buckets: PlanInput = { kind: 'group', groups: [...zeros(99).flatMap((_, i) => on(`${i}`)), ...NO_WINE] };
    const { rows } = await found(plan(aProgram(ECHO, [bands, ...zeros(8).map(() => buckets)]), keeping(2)), echoing);
    expect(rows).toEqual([MISSING, 99, ...zeros(4), 0, 99, MISSING, 99]);
  });
  test('B7: is clipped, and where it fails the subject counts with zeros', async () => {
    const module = aModule(`(i32.store (i32.const 0) (i32.const 3000)) (i32.store (i32.const 4) (i32.const -4000))
      (loop (br_if 0 (i32.eq (local.get $records) (i32.const 3))))`);
    expect((await found(plan(aProgram(module, INPUTS), vector(2, 5)), { ...shop, module })).cells).toEqual([
      3n,
      6n,
      -8n,
    ]);
  });
  const FLOATS = aModule('(local f64)');
  test.each([
    [ECHO, { module: FLOATS }, 'not the one that the task names'],
    [FLOATS, { module: FLOATS }, 'floating-point'],
    [ECHO, { module: ECHO, bandSubjects: 1e9 }, 'Declare less fuel'],
  ])('is refused in words: %#', async (named, given, words) => {
    await expect(found(plan(aProgram(named, INPUTS), keeping(1)), { ...shop, ...given })).rejects.toThrow(
      new RegExp(`ProgramRefused.*${words}`),
    );
  });
  test('B4: is not failed by one person with more records than there is memory for', async () => {
    const snapshot = await written('SELECT least(i, 4) AS subject, 2000000 - i AS cents FROM range(2000000) t(i)');
    const program = aProgram(ECHO, [{ ...CENTS, high: 9 }], { mostRecords: 2 });
    const of = aComputePlan({ program, output: keeping(2) }, [[{ op: 'range', column: 'cents', atLeast: 3 }]]);
    const capped = await found({ ...of, recordCap: 100_000 }, { ...echoing, snapshot }, { memoryBytes: 32 * MIB });
    expect(capped.rows).toEqual([9, 0, 9, 0, 9, 0, 0, 0, 0, 0]);
    // Without a cap, the Vault has made sure that a slice's memory holds all records.
    const whole = await found(of, { ...echoing, snapshot }, { memoryBytes: 512 * MIB });
    expect(whole.rows).toEqual([9, 0, 9, 0, 9, 0, 3, 4, 0, 0]);
  });
});

const crowd = async (subjects: number, order: string): Promise<PlanInputs> => ({
  snapshot: await written(`SELECT i // 4 AS subject, ['tea', 'coffee', 'wine'][1 + i % 3] AS shelf,
    DATE '1970-01-01' + (i % 29)::INTEGER AS day, i * 7 % 1000 AS cents FROM range(${4 * subjects}) t(i) ORDER BY ${order}`),
  eligible: await written(`SELECT i AS subject FROM range(${subjects}) t(i) ORDER BY ${order}`),
  module: ECHO,
});
describe.each<PlanProgram>([{ kind: 'features', features }, aProgram(ECHO, INPUTS)])('$kind', (program) => {
  test('X3: the same bytes in any order of the records, and in ranges of subjects', async () => {
    const whole = await found(plan(program, keeping(4)), await crowd(33_000, 'i'));
    expect(whole.cells).toEqual([33_000n]);
    expect(
      (await found(plan(program, keeping(4)), await crowd(33_000, 'hash(i)'), { memoryBytes: 40 * MIB })).rows.join(),
    ).toBe(whole.rows.join());
  });
  test('B4: as many rows go through as many steps, whoever matches', async () => {
    const files = await crowd(500, 'i');
    const work = (below: number) =>
      workOf(aComputePlan({ program, output: keeping(4) }, [[{ op: 'range', column: 'cents', below }]]), files);
    const few = await work(1);
    for (const below of [500, 999]) expect(await work(below)).toEqual(few);
  });
});
