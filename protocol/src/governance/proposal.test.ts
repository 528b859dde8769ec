import { expect, test } from 'vitest';
import { Change } from './proposal.ts';

test.each([0.5, 1e30, true, null])('a parameter that is set to %j is refused with the forms that work', (value) => {
  const { error } = Change.safeParse({ kind: 'policy', set: { 'fees.query.base': value } });
  expect(error?.issues.map(({ message }) => message)).toEqual(['must be a whole number, or stand in quotes']);
});
