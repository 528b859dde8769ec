import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import type { BaselineTable } from '@scs/statistics/cohort';
import { BASELINE } from '../testing/made-up-answers.ts';
import { sitesTable } from './sites.ts';

/** Keeps one group of the made-up table. */
const tableOf = (group: number): BaselineTable =>
  JSON.parse(JSON.stringify(BASELINE), (key, value) => {
    if (key === 'hasMissing') return value && group === 1;
    return ['groups', 'missing', 'differences'].includes(key) ? [value[group]] : value;
  });

test("the sites' tables stand side by side, and each warning names its site", () => {
  const warned = { ...tableOf(1), warnings: [noteOf('cells-suppressed', 'Few.')] };
  expect(sitesTable(['a', 'b'], [tableOf(0), warned])).toEqual({
    ...BASELINE,
    by: 'vault',
    groups: ['a', 'b'].map((value, i) => ({ ...BASELINE.groups[i], value, label: value })),
    variables: BASELINE.variables.map((variable) => ({ ...variable, differences: [null, null] })),
    warnings: [noteOf('cells-suppressed', 'b: Few.', { sites: ['b'] })],
  });
});
