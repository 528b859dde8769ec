import { join } from 'node:path';
import { expect, test } from 'vitest';
import { shellBlocksOf } from '../../../test/group/shell-blocks.ts';
import { repository } from '../folders.ts';
import { FOLLOW_UPS, PAGES } from './stories.ts';
import { readTutorial } from './tutorial.ts';

test.each(PAGES)('the tour runs every command of %s', async (page) => {
  const scripts = readTutorial(page).steps.map(({ script }) => script);
  expect(scripts.join('')).toBe((await shellBlocksOf(join(repository, page))).join(''));
});

test('each follow-up has its step, and no step is empty', () => {
  const steps = PAGES.flatMap((page) => readTutorial(page).steps);
  expect(steps.map(({ heading }) => heading)).toEqual(expect.arrayContaining(Object.keys(FOLLOW_UPS)));
  expect(steps.filter(({ heading, script }) => script === '' && !FOLLOW_UPS[heading])).toEqual([]);
});
