/**
 * A whole task reveals no more than the ledger charges (B4). A question takes a second, so the
 * short run asks one for each way through Vault and slice. exact.test.ts asks all of them.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LONG_RUN, soak } from '@scs/protocol/testing/long-run.ts';
import { faults, ROOM } from './faults.ts';
import { fits } from './fits.ts';
import { audit } from './neighbours.ts';
import {
  ANN,
  extremeNeighbours,
  neighbours,
  type Neighbours,
  type Purchase,
  type AnnStanding,
} from '@scs/executor/testing/people.ts';
import {
  asking,
  events,
  question,
  reports,
  titled,
  written,
  type SubjectEvent,
  type AuditQuestion,
} from './questions.ts';

const SEED = 2026;
const drawn = async <T>(of: fc.Arbitrary<T>): Promise<T> => (await fc.sample(of, { seed: SEED, numRuns: 1 }))[0]!;
const pairOf = (kind: Neighbours['kind']): Promise<Neighbours> => drawn(neighbours(kind, ROOM));

const asked = (...during: readonly SubjectEvent[]): Promise<readonly AuditQuestion[]> =>
  drawn(fc.tuple(...during.map(question)));

/** Only the long run has the cases after the first `count`. */
const firstOf = <T>(count: number, cases: readonly T[]): readonly T[] =>
  soak({ short: cases.slice(0, count), long: cases });

const EACH_WAY = titled('a report', 'the best part', 'kept features', 'a vector over kept features', 'items');
test.each(
  firstOf<['first' | 'last', readonly AuditQuestion[]]>(1, [
    ['first', soak({ short: EACH_WAY, long: written })],
    ['last', titled('a count', "a module's vector", 'kept features')],
  ]),
)('B5, B7: no class of task costs the %s subject more than the ledger takes from her', async (place, questions) => {
  const { leak, losses } = await audit(extremeNeighbours(place), questions);
  expect(leak).toBeUndefined();
  // A question in which Ann stays far below the bounds would hide missing clipping.
  expect([...losses].filter(([, loss]) => loss < 0.8)).toEqual([]);
});

if (LONG_RUN)
  test.each(fits)('B5, B7: $title costs Ann no more than the ledger takes from her', async (fit) => {
    const { leak, losses } = await audit(extremeNeighbours('first'), [fit]);
    expect(leak).toBeUndefined();
    expect(Math.max(...losses.values())).toBeGreaterThan(0.5);
  });

const EACH_PATH = titled(
  'a count',
  "a query's audience",
  'a quantile',
  "a module's vector",
  'the best part',
  'kept features',
  'items',
);
test.each(
  firstOf<[AnnStanding, readonly AuditQuestion[], readonly string[]]>(2, [
    ['has never consented', firstOf(1, titled('a count', 'a vector of features')), []],
    // Training has a budget of its own.
    ['has budget for one task', firstOf(2, EACH_PATH), firstOf(1, ['a count', 'items'])],
    ['consents to another usage', titled('a count', 'items'), []],
  ]),
)('C1, B4: where Ann %s, she is left out of all other tasks', async (standing, questions, counted) => {
  const { leak, losses } = await audit(
    extremeNeighbours(standing === 'has never consented' ? 'last' : 'first', standing),
    questions,
  );
  expect(leak).toBeUndefined();
  expect([...losses].flatMap(([title, loss]) => (loss > 0 ? [title] : []))).toEqual(counted);
});

const programs = titled("a module's audience", 'kept features', 'a vector of features with a bound');
const revoking = programs.slice(0, 2).map((one): AuditQuestion => ({ ...one, event: 'revokes meanwhile' }));
if (LONG_RUN)
  test.each<[Neighbours['kind'], readonly AuditQuestion[]]>([
    // A slice that runs while Ann revokes runs again if she is in it:
    // docs/concepts/threat-model.md.
    ['no records', await asked('revokes before', 'nothing', 'nothing', 'nothing')],
    [
      'other values',
      [
        ...programs,
        ...revoking,
        ...(await asked('nothing', 'revokes before', 'nothing', 'revokes meanwhile', 'nothing', events[3])),
      ],
    ],
  ])('B4: nothing tells whether Ann has %s', async (kind, questions) => {
    expect((await audit(await pairOf(kind), questions)).leak).toBeUndefined();
  });

/** Ann's records use every record name. Each of the others has one record. */
const coffees = (commodity: string | undefined): readonly Purchase[] => {
  const record = { day: '2017-03-01', age: '45-54', cents: 500 };
  const names = ['r0', 'r1', 'r2', 'r3'];
  const hers =
    commodity === undefined
      ? []
      : names.map((receipt) => ({ ...record, subject: ANN, receipt, commodity, age: '19-24' }));
  const others = Array.from({ length: ROOM }, (_, i) => ({
    ...record,
    subject: `subject ${i}`,
    receipt: names[i % names.length]!,
    commodity: 'COFFEE',
  }));
  return [...hers, ...others];
};
const whoBuysCoffee = (event: SubjectEvent, keeps: boolean): AuditQuestion => ({
  title: 'who buys coffee',
  task: asking({
    where: [{ attribute: 'product_group', in: ['coffee'] }],
    groupBy: 'age_group',
    ...(keeps && { audience: { expiresSeconds: 3600 } }),
  }),
  event,
});
/** The leak of the unmodified Vault in each setting, which must be undefined. */
const controls = new Map<string, string | undefined>();
if (LONG_RUN)
  test.each<[keyof typeof faults, Neighbours['kind'], SubjectEvent, string]>([
    ['the ledger gives a fifth back', 'no records', 'nothing', 'the ledger took 100000'],
    ['a query fails when many match', 'no records', 'nothing', 'sizes from the slice'],
    ['one record pushes out those of others', 'no records', 'nothing', 'more than their bound'],
    ['a full audience drops somebody', 'no records', 'nothing', 'depends on ann'],
    ['an output is taken though it counts who was erased', 'other values', events[3], 'who was not charged'],
    ['it takes longer when many match', 'other values', 'nothing', 'after work of'],
    ['the numbers of receipts count records', 'no records', 'revokes before', '"sequence"'],
  ])('a Vault where %s is found out', async (fault, kind, event, told) => {
    const pair: Neighbours = { kind, sides: [coffees('COFFEE'), coffees(kind === 'no records' ? undefined : 'TEAS')] };
    const keeps = fault.includes('audience');
    const questions = [whoBuysCoffee(event, keeps)];
    const control = `${kind}, ${event}, ${keeps}`;
    if (!controls.has(control)) controls.set(control, (await audit(pair, questions)).leak);
    expect(controls.get(control)).toBeUndefined();
    expect((await audit(pair, questions, faults[fault])).leak ?? '').toContain(told);
  });

if (LONG_RUN)
  test('B4, B7: generated SQL reports cost Ann no more than she is charged', async () => {
    expect((await audit(extremeNeighbours('first'), reports(3))).leak).toBeUndefined();
  });

if (LONG_RUN)
  test('B4: generated SQL reports do the same work, whichever records satisfy their conditions', async () => {
    const pair = await pairOf('other values');
    const swapped: Record<string, string> = { COFFEE: 'TEAS', TEAS: 'SOAP', SOAP: 'COFFEE' };
    const other = pair.sides[0].map((record) =>
      record.subject === ANN
        ? { ...record, commodity: swapped[record.commodity]!, cents: 20_001 - record.cents }
        : record,
    );
    expect((await audit({ ...pair, sides: [pair.sides[0], other] }, reports(3, 100))).leak).toBeUndefined();
  });
