import { expect, test } from 'vitest';
import { allCells, anEvaluation } from '../testing/an-evaluation.ts';
import { UNBOUNDED } from '../../numbers/gaussian.ts';
import type { NoisedValue } from '../estimate/statistics.ts';
import type { PrintableMeasure } from '../printable.ts';
import { aBias, aMeasure, aValue } from '../testing/made-up.ts';
import { computedValues, measureValues, type ShownValue } from './columns.ts';
import { hiddenRowsOf } from './hidden-rows.ts';

const whole = aMeasure('count', [0], { whole: true });
const median = (edges: number[]) =>
  aMeasure({ kind: 'quantile', fraction: 0.5, edges, whole: false }, [0], { possible: UNBOUNDED });
const MARKED = { mayBeBiased: true, mostlyNoise: false };

test.each<[string, PrintableMeasure, NoisedValue[], Omit<ShownValue, 'text'>]>([
  ['of no cell', whole, [aValue(3)], { interval: UNBOUNDED }],
  ['of two cells', whole, [aValue(9, 1), aValue(9, 2.2)], { interval: { low: 6, high: 12 } }],
  [
    'at the end of its range',
    whole,
    [aValue(9, 20, { range: { low: 5, high: 9 } })],
    { interval: { low: 5, high: 9 }, mostlyNoise: true },
  ],
  [
    'with an open side',
    whole,
    [aValue(9, 1, { biasShifts: [Infinity] })],
    { interval: { low: 8, high: Infinity, unbiased: { low: 8, high: 10 } }, mostlyNoise: false },
  ],
  ['with a small bias', whole, [aValue(9, 4, { bias: aBias(1) })], { interval: { low: 5, high: 13 } }],
  ['with a large bias', whole, [aValue(9, 1, { bias: aBias(2, 4.4) })], { interval: { low: 8, high: 14 }, ...MARKED }],
  [
    'with a bias in fractions',
    aMeasure('sum', [0]),
    [aValue(9, 0.5, { bias: aBias(-2.25, 0, [Infinity]) })],
    { interval: { low: 6.25, high: Infinity }, ...MARKED },
  ],
  [
    'as a median with near ends',
    median([-Infinity, Infinity]),
    [aValue(9, 991)],
    { interval: { low: -982, high: 1000 } },
  ],
  [
    'as a median with a far end',
    median([-Infinity, Infinity]),
    [aValue(9, 992)],
    { interval: { low: -983, high: Infinity } },
  ],
  [
    'as a median within a range',
    median([-Infinity, 5000]),
    [aValue(9, 2000)],
    { interval: { low: -Infinity, high: 2009 } },
  ],
])('a shown 9 %s has its interval', (_, measure, [a, b], expected) => {
  const evaluation = anEvaluation({ a: [a!], b: b && [b] }, allCells, { measures: [measure] });
  expect(measureValues(evaluation, evaluation.columns[1]!)('9.0')).toEqual({ text: '9.0', ...expected });
});

const summary = { clauses: { isSummary: () => true, changesSign: () => false } };
test.each<[string, Parameters<typeof anEvaluation>[0], Parameters<typeof anEvaluation>[2], Partial<ShownValue>]>([
  ['that may be negative', {}, {}, { interval: { low: -46, high: 146 } }],
  ['with half of its cells', { b: undefined }, summary, { interval: { low: 0, high: 166 } }],
  ['with a third of its cells', { b: undefined, c: undefined }, summary, { text: null, isWithheld: true }],
  [
    'of release 5',
    { b: undefined, c: undefined },
    { ...summary, statement: { allowsForSelection: false } },
    { interval: { low: -46, high: 146 } },
  ],
  [
    'with a marked cell',
    { b: [aValue(0, 0, { bias: aBias(4) })] },
    {},
    { interval: { low: -46, high: 150 }, mayBeBiased: true, mostlyNoise: true },
  ],
  [
    'that is a maximum of two cells',
    { b: [aValue(0)] },
    { statement: { postProcessing: { sql: 'max(n)' } } },
    { interval: { low: -62, high: 162 } },
  ],
])('a computed 50 ±96 %s has its interval', (_, cells, changes, expected) => {
  const evaluation = anEvaluation({ a: [aValue(50, 96)], ...cells }, allCells, changes);
  expect(computedValues(evaluation, hiddenRowsOf(evaluation))(1, false)('50', 0)).toEqual({ text: '50', ...expected });
});
