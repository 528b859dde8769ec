/** Counts the commands that the manual asks for, so that the ways in stay short. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../../tools/release/artefact.ts';

/**
 * A command is a line of a block, with its continuations and pipes. A loop over listed words counts
 * each round, and a loop over files counts as one command.
 */
const commandCount = (block: string): number =>
  block
    .replaceAll(/[\\|]\n/g, '')
    .replaceAll(/^for \w+ in (.*?); do\s(.*?)\bdone$/gms, (_, words: string, body: string) =>
      words.includes('*') ? 'loop' : `${body}\n`.repeat(words.split(' ').length),
    )
    .split('\n')
    .filter((line) => /^\s*[^\s#]/.test(line)).length;

/** Adds up the blocks between two texts of a page. `parties` says how many run each. */
const countOf = (page: string, from: string, until: string, parties: Readonly<Record<string, number>>): number => {
  const text = readFileSync(join(repository, 'docs/operate', page), 'utf8');
  for (const mark of [from, until]) expect(text).toContain(mark);
  const part = `${text.slice(text.indexOf(from), text.indexOf(until))}\n\`\`\``;
  let count = 0;
  for (const [, who = '', block = ''] of part.matchAll(/^```sh\n(?:# )?(.*?)\n(.*?)^```/gms)) {
    expect(Object.keys(parties)).toContain(who);
    count += parties[who]! * commandCount(block);
  }
  return count;
};

test.each([
  ['# a comment\none\n\ntwo\n', 2],
  ['one \\\n  --flag |\n  reader\n', 1],
  ['first\nfor kind in a b; do\n  one\n  two\ndone\n', 5],
  ['for kind in a b c; do one; done\n', 3],
  ['for file in *.tar; do\n  one\ndone\nlast\n', 2],
])('%j has %i commands', (block, count) => expect(commandCount(block)).toBe(count));

test('three operators found and check a group with 37 commands', () => {
  const parties = { everybody: 3, 'the operator': 3, 'each operator': 3, 'the publisher': 1 };
  const unpacking = countOf('install-full.md', '## Before you begin', '## Found the group', parties);
  const founding = countOf('seats.md', '## Make the keys', '## Invite and admit members', parties);
  expect(unpacking + founding).toBe(37);
});

test("one person, with a cluster for each of three hospitals, verifies a pilot's first answer with 37 commands", () => {
  const parties = {
    everybody: 1,
    "each cluster's administrator": 1,
    'the operator': 1,
    'the analyst': 1,
    'each hospital': 3,
    'each hospital with its own cluster': 3,
    "each hospital in the operator's cluster": 0,
    'each hospital whose proxy has a password': 0,
  };
  expect(countOf('install.md', '## Before you begin', 'kubectl symphony fit cox', parties)).toBe(37);
});
