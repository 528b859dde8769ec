import { expect, test } from 'vitest';
import { expectationsOf, forForecast, statesExpectations } from './expectations.ts';
import { aStudy, CRUDE, MODEL } from './testing/a-study.ts';

test.each([
  [CRUDE, {}, false],
  [CRUDE, { expect: {} }, true],
  [{ ...CRUDE, expect: {} }, {}, true],
  [{ ...MODEL, expect: {} }, {}, false],
])('the step %j in a cohort with %j states expectations: %s', (step, cohort, states) => {
  expect(statesExpectations(aStudy({ flow: { kind: 'flow' }, step }, cohort).file.spec)).toBe(states);
});

test("a step's own figures come before the cohort's", () => {
  const { spec } = aStudy(
    { crude: { ...CRUDE, expect: { died: '9%' } } },
    { people: 900, expect: { died: '7%', age: '60+-9', people: 5 } },
  ).file;
  expect(expectationsOf(spec, spec.steps['crude']!)).toEqual({ died: '9%', age: '60+-9', people: 900 });
});

test("a forecast takes only its own features' figures", () => {
  const columns = [{ name: 'sex', values: ['F', 'M'] }, { name: 'age' }, { name: 'flag' }, { name: 'days', step: '1' }];
  const taken = { 'sex[F]': '9%', age: '60+-9' };
  const expected = { ...taken, flag: '7%', days: '5+-1', other: '5+-1' };
  expect([
    forForecast({ kind: 'cox', columns }, expected),
    forForecast({ kind: 'survival', columns }, expected),
  ]).toEqual([taken, {}]);
});

// Groups of 20 % and 80 % need (25 + 1.5625) / 6.25 / 2, and an even risk needs 2 / 4.25.
test.each([
  [MODEL, {}, 2.125],
  [MODEL, { died: '50%' }, 1],
  [{ kind: 'linear', formula: 'Age ~ sex' }, { age: '50+-5' }, 2.125],
  [{ ...MODEL, formula: 'died ~ age + sex' }, {}, 1],
])('with a fifth of men, %j and %j needs %d', (step, figures, need) => {
  expect(aStudy({ step }, { expect: { 'sex[M]': '20%', ...figures } }).steps[0]!.need).toBeCloseTo(need, 6);
});
