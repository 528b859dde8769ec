/** The long tests of invitations and of three operators run the command against API servers. */
import { expect, test } from 'vitest';
import { symphony } from '../../testing/cli.ts';

test.each([
  ['', "Give the member's name"],
  ['alder Birch', "Give the member's name"],
  ['alder birch --out one.invitation', 'Each member needs its own file'],
  ['alder birch -n shared', 'Each member needs its own namespace'],
  ['mill dairy --submitter -n shared', 'Each member needs its own namespace'],
  ['mill dairy --submitter', 'Which group?'],
])('invite %s says: %s', async (line, advice) => {
  expect((await symphony(['group', 'invite', ...line.split(' ').filter(Boolean)])).err).toContain(advice);
});
