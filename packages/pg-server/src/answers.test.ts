import { expect, test } from 'vitest';
import type { StatementResult } from '@scs/client/sql';
import { errorNotes, rowsOf } from './answers.ts';

test('noise_only(), faint() and the notice are about single numbers', () => {
  const number = { text: '23', interval: { low: 13, high: 64 } };
  const result: StatementResult = {
    columns: [{ name: 'share', type: 1700, unit: undefined, noised: true, key: undefined }],
    rows: [[{ ...number, mostlyNoise: true, isFaint: true }], [{ ...number, mayBeBiased: true }]],
    cells: 2,
    suppressed: [],
    scaledDown: undefined,
    clipped: undefined,
  };
  expect(rowsOf(result, { ends: ['noise_only'] })).toEqual([['f'], ['t']]);
  expect(rowsOf(result, { ends: ['faint'] })).toEqual([['t'], ['f']]);
  expect(errorNotes(result, { ends: [] }).join()).toMatch(/biased in 1 of 2 rows.* faint\(\) marks/);
});
