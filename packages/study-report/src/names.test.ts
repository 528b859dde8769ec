import { expect, test } from 'vitest';
import { namesOf } from './names.ts';

const names = namesOf({
  labels: { size: 'Size (CM)', Big: 'Large' },
  units: new Map([
    ['size', 'cm'],
    ['age', 'years'],
    ['pH', 'units'],
  ]),
  vaults: ['alder/main', 'birch/a', 'birch/b'],
});

test.each([
  ['size', 'Size (CM)'],
  ['AGE', expect.stringMatching(/, years$/)],
  ['pH', expect.stringMatching(/, units$/)],
  ['Big', 'Large'],
  ['vault', 'Site'],
])('the column %s has its label, and its unit once', (column, label) => expect(names.withUnit(column)).toEqual(label));

test.each([
  ['ill', 'true', 'false', 'Ill: yes', 'with “Ill” than without'],
  ['ill', 'false', 'true', 'Ill: no', 'without “Ill” than with it'],
  ['stage', '2', '1', 'Stage: 2', 'for “Stage” 2 than for 1'],
  ['vault', 'alder/main', 'birch/a', 'alder', 'for alder than for birch/a'],
  ['path', 'alder/main', 'x', 'alder/main', 'for alder/main than for x'],
])('%s = %s against %s is "%s", and higher %s', (column, value, reference, group, where) => {
  expect([names.groupOf(column, value), names.versus(column, value, reference)]).toEqual([group, where]);
});
