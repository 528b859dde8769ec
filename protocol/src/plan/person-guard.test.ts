import { expect, test } from 'vitest';
import { PersonGuard } from './person-guard.ts';

const withValue = (value: number) => ({ values: Float64Array.of(1, value) });
const endless = (depth: number): ReturnType<typeof withValue> => ({ ...endless(depth + 1) });
const ZEROS = { values: new Int32Array(), places: new Int32Array(), failure: expect.any(String) };

test.each([0, 2 ** 31 - 1, -(2 ** 31)])('a vector with %d passes', (value) =>
  expect(new PersonGuard().vectorOrZeros(withValue, value)).toEqual(withValue(value)),
);

test.each([Number.NaN, Infinity, -Infinity, 1e200])('B4, B7: a vector with %d becomes zeros', (value) =>
  expect(new PersonGuard().vectorOrZeros(withValue, value)).toEqual(ZEROS),
);

test('B4: an exception gives zeros, even if the stack is full', () =>
  expect(new PersonGuard().vectorOrZeros(endless, 0)).toEqual(ZEROS));

test('B7: a method that forgets to overwrite its arrays sees nothing of the person before, even one who failed', () => {
  const guard = new PersonGuard();
  const terms = guard.scratch(2);
  const values = guard.scratch(1);
  const careless = (age: number) => {
    terms[1]! += age;
    values[0]! += terms[1]!;
    if (age > 100) throw new RangeError('too old');
    return { values };
  };
  const vectors = [40, 7, 120, 9].map((age) => [...guard.vectorOrZeros(careless, age).values]);
  expect(vectors).toEqual([[40], [7], [], [9]]);
});
