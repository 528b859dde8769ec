/** A comparison agrees with the textbook without noise, and its intervals hold with it. */
import { afterAll, expect, test } from 'vitest';
import { planComparison } from '@scs/client/internal/cohort/comparison.ts';
import type { Comparison, ComparisonSpec, Estimate } from '@scs/statistics/internal/cohort/model.ts';
import { cohortText } from '@scs/client/internal/cohort/text.ts';
import { seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { byGroup, cohortOf, mean, openPatients, PATIENTS, sum, variance } from './patients.ts';

const { asked, close } = await openPatients();
afterAll(close);
const plan = (spec: Partial<ComparisonSpec>, cohort?: string) =>
  planComparison({ by: 'treated', outcome: 'died', ...spec }, cohortOf(cohort));
const answers = {
  risk: await asked(plan({})),
  mean: await asked(plan({ outcome: 'creatinine' })),
  rate: await asked(plan({ time: 'days', per: 1 })),
  recurrent: await asked(plan({ outcome: 'visits', time: 'days', per: 1 })),
};

const near = (value: number, low: number, high: number, digits: number) => ({
  value: expect.closeTo(value, digits),
  low: expect.closeTo(low, digits),
  high: expect.closeTo(high, digits),
});

test.each([
  ['risk', 'died'],
  ['mean', 'creatinine'],
] as const)("without noise, a difference of %ss has about Welch's interval", (measure, column) => {
  const [a, b] = byGroup((one) => one[column]);
  const difference = mean(b) - mean(a);
  const margin = 1.96 * Math.sqrt(variance(a) / a.length + variance(b) / b.length);
  expect(answers[measure].exact).toMatchObject({
    measure,
    difference: near(difference, difference - margin, difference + margin, 3),
  });
});

test.each([
  ['rate', 'died'],
  ['recurrent', 'visits'],
] as const)("without noise, the ratio of %s has the sandwich's interval", (name, column) => {
  const times = byGroup(({ days }) => days);
  const [a, b] = byGroup((one) => one[column]).map((events, group) => {
    const rate = sum(events) / sum(times[group]!);
    return { rate, error: Math.hypot(...events.map((count, i) => count - rate * times[group]![i]!)) / sum(events) };
  });
  const ratio = b!.rate / a!.rate;
  const factor = Math.exp(1.96 * Math.hypot(a!.error, b!.error));
  expect(answers[name].exact.ratio).toEqual(near(ratio, ratio / factor, ratio * factor, 2));
});

const uniform = seededUniform(7);
const chance = (p: number): number => Number(uniform() < p);

/** Each draws what a person adds to the sums, in a population with the given risk, mean or rate. */
const PEOPLE: Readonly<Record<keyof typeof answers, (truth: number) => number[]>> = {
  risk: (risk) => [1, chance(risk) - 0.5],
  mean: (truth) => {
    const x = 5 * truth * uniform() ** 4 - 15;
    return [1, x, x * x - 112.5];
  },
  rate: (rate) => {
    const t = Math.min(30, -Math.log(uniform()) / rate) - 15;
    const y = t < 15 ? 0.5 : -0.5;
    return [1, y, t, t * t - 112.5, y * t];
  },
  // Events come in bursts of ten, so Poisson's variance would be far too small.
  recurrent: (rate) => {
    const t = 30 * uniform() - 15;
    const y = 10 * chance((rate * (t + 15)) / 10) - 10;
    return [1, y, t, t * t - 112.5, y * t, y * y - 50];
  },
};

const totalsOf = (people: number, draw: () => number[]): number[] => {
  const totals = draw();
  for (let person = 1; person < people; person++) draw().forEach((part, i) => (totals[i]! += part));
  return totals;
};
const holds = ({ low, high }: Estimate, truth: number): boolean => low <= truth && truth <= high;

/** A noise of 1 is that of rho 0.01 in three Vaults. */
const SCENARIOS: [measure: keyof typeof answers, first: number, second: number, people: number, noise: number][] = [
  ['risk', 0.3, 0.3, 500, 1],
  ['risk', 0.3, 0.38, 2500, 1],
  ['risk', 0.01, 0.02, 2500, 1],
  ['risk', 0.02, 0.05, 200, 0.01],
  ['mean', 4, 4, 1000, 1],
  ['mean', 4, 6, 1000, 0.2],
  ['mean', 4, 6, 50, 0.01],
  ['rate', 0.012, 0.012, 1000, 1],
  ['rate', 0.012, 0.016, 1000, 0.2],
  ['recurrent', 0.1, 0.1, 1000, 0.1],
  ['recurrent', 0.1, 0.2, 2500, 1],
];

test.each(LONG_RUN ? SCENARIOS : SCENARIOS.slice(0, 1))(
  'the %s of %d against %d is covered, with %i people each and a noise of %d',
  (measure, first, second, people, noise) => {
    const results = Array.from({ length: 2000 }, () => {
      const [a, b] = [first, second].map((truth) => totalsOf(people, () => PEOPLE[measure](truth)));
      return answers[measure].redrawn(
        noise,
        a!.map((total, i) => [total, b![i]!, 0]),
      );
    });
    const coverages = [
      results.map(({ difference }) => holds(difference!, second - first)),
      results.flatMap(({ ratio }) => (ratio ? holds(ratio, second / first) : [])),
      results.map(({ groups }) => holds(groups[1]!.estimate!, second)),
    ].map((verdicts) => mean(verdicts.map(Number)));
    expect(Math.min(...coverages)).toBeGreaterThan(0.93);
    expect(coverages[0]).toBeLessThan(0.975);
    const agree = results.every(
      ({ pValue, difference, ratio }) =>
        pValue! >= 0.05 === holds(difference!, 0) && (!ratio || holds(ratio, 1) === holds(difference!, 0)),
    );
    expect(agree).toBe(true);
  },
);

const codesOf = ({ warnings }: Comparison) => warnings.map(({ code }) => code);
const widthOf = ({ low, high }: Estimate): number => high - low;

test('people without an outcome are counted, and noise that hides a result is named', () => {
  expect(answers.mean.exact.leftOut?.value).toBe(PATIENTS.filter(({ creatinine }) => creatinine === null).length);
  expect(codesOf(answers.mean.noised)).toEqual(['people-left-out', 'noise-inconclusive']);
  expect(codesOf(answers.mean.exact)).toEqual(['people-left-out']);
  expect(answers.risk.noised.leftOut).toBeNull();
});

test('three arms have the noise of two, and each pair has its contrast', async () => {
  const { exact, noised } = await asked(
    plan({ by: 'ward', reference: 'lung' }, "SELECT * FROM patient WHERE ward <> 'eye'"),
  );
  const riskIn = (ward: string) => mean(PATIENTS.filter((one) => one.ward === ward).map(({ died }) => Number(died)));
  expect(exact.contrasts.map(({ reference }) => reference === 'lung')).toEqual([true, true, false]);
  for (const { group, reference, difference } of exact.contrasts)
    expect(difference!.value).toBeCloseTo(riskIn(group) - riskIn(reference), 6);
  expect(
    Math.abs(widthOf(noised.groups[2]!.events!) - widthOf(answers.risk.noised.groups[0]!.events!)),
  ).toBeLessThanOrEqual(1);
});

const expecting = (creatinine: string) =>
  planComparison({ by: 'treated', outcome: 'creatinine' }, cohortOf(), { people: 3000, creatinine });

test('expected values narrow the interval of a mean, which still holds the plain difference', async () => {
  const { noised, exact, redrawn } = await asked(expecting('1.7+-1.1'));
  expect(noised.winsorised).toEqual({ low: 0, high: 5.5 });
  expect(widthOf(noised.difference!)).toBeLessThan(widthOf(answers.mean.noised.difference!) / 4);
  expect(exact.difference).toEqual(answers.mean.exact.difference);
  const verdicts = Array.from({ length: 200 }, () => Number(holds(redrawn().difference!, exact.difference!.value)));
  expect(mean(verdicts)).toBeGreaterThan(0.93);
});

test.each(['0.5+-0.2', '10+-1', '3+-2.9'])('the wrong expectation %s clips nothing', async (expected) => {
  const { noised } = await asked(expecting(expected), 0.05);
  expect(noised.winsorised).toBeUndefined();
  expect(codesOf(noised)).toContain('expectation-unmet');
});

test('an amount that is mostly zero keeps its whole range', () => {
  expect(expecting('0.1+-1').sql).toBe(plan({ outcome: 'creatinine' }).sql);
});

test("a rate's unit has all digits of per", async () => {
  expect((await asked(plan({ time: 'days', per: 365.25 }))).noised.unit).toBe('per 365.25 days');
});

test('a suppressed group leaves no contrast', async () => {
  const { noised } = await asked(
    plan({ by: 'ward', reference: 'eye' }, "SELECT * FROM patient WHERE ward IN ('lung', 'eye')"),
  );
  expect(noised).toMatchObject({
    groups: [{ value: 'eye', people: null }, {}],
    difference: null,
    ratio: null,
    pValue: null,
  });
  expect(cohortText(noised).join('\n')).toMatch(/^risk of died, %.*\neye +- +-\nlung +3/);
});

test.each<[Partial<ComparisonSpec>, string, string]>([
  [{ by: 'age' }, 'by', '2 to 8 possible values'],
  [{ outcome: 'ward' }, 'outcome', 'no number'],
  [{ outcome: 'cost' }, 'outcome', 'State its limits'],
  [{ outcome: 'treated' }, 'outcome', 'also the group'],
  [{ time: 'later' }, 'time', 'later >= 0'],
  [{ per: 100 }, 'per', 'goes with time'],
])('%j is refused at %s', (spec, field, message) => {
  expect(() => plan(spec, 'SELECT *, days - 1 AS later FROM patient')).toThrow(
    expect.objectContaining({ path: [field], message: expect.stringContaining(message) }),
  );
});

test('an outcome with fractions between 0 and 1 has a mean, and no risk', async () => {
  const cohort = 'SELECT *, days / 30.0 AS part FROM patient';
  expect((await asked(plan({ outcome: 'part' }, cohort))).exact.measure).toBe('mean');
});
