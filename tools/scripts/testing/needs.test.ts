import { expect, test } from 'vitest';
import { skipNotices } from './needs.ts';

const FILES = [
  'protocol/src/a.test.ts',
  'tools/images/b.test.ts',
  'test/integration/c.test.ts',
  'test/e2e/d.long.test.ts',
  'test/e2e/system.test.ts',
];

test.each([
  [[], []],
  [['containers'], ['Skipped test files: 1 in test/e2e. No containers.']],
  [
    ['containers', 'linux-x64'],
    ['Skipped test files: 1 in tools/images, 1 in test/integration, 2 in test/e2e. No linux-x64.'],
  ],
])('a machine that lacks %j skips only the files that need it, and says why', (lacking: string[], notices) => {
  expect(skipNotices(FILES, (need) => (lacking.includes(need) ? `No ${need}.` : undefined))).toEqual(notices);
});
