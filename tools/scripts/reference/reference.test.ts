import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { defineCommand } from '../../../cli/src/shell/command.ts';
import { commandsPage } from './commands.ts';
import { prose } from './markdown.ts';

const read = (page: string) => readFileSync(new URL(`../../../docs/reference/${page}`, import.meta.url), 'utf8');

test.each(['commands.md', 'resources.md'])('each link in %s leads to exactly one heading', (page) => {
  const text = read(page);
  const anchors = [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replaceAll(/[`.[\]]/g, '')
      .replaceAll(' ', '-'),
  );
  const links = [...text.matchAll(/\]\(#(.+?)\)/g)].map(([, anchor]) => anchor);
  expect(links.length).toBeGreaterThan(50);
  expect(links.filter((link) => anchors.filter((anchor) => anchor === link).length !== 1)).toEqual([]);
});

test('plain text keeps its characters in Markdown', () =>
  expect(prose('Writes <kind>/*.json for --out, `a*b`, $SCS_KEYS and spec.maxFee.')).toBe(
    'Writes \\<kind>/\\*.json for `--out`, `a*b`, `$SCS_KEYS` and `spec.maxFee`.',
  ));

const aCommand = (help: string) => {
  const command = defineCommand({
    usage: 'go',
    options: { file: { short: 'f', value: 'FILE', help } },
    run: async () => {},
  });
  return { ...command, words: ['go'], summary: 'start', load: async () => command };
};

test('a flag becomes a row with all of its lines', () =>
  expect(commandsPage([aCommand('a|b\nor c')])).toContain('| `-f, --file FILE` | a\\|b<br>or c |'));

test('a flag of many commands is described once, unless a command gives it another meaning', () => {
  const usual = Array.from({ length: 15 }, () => aCommand('a manifest'));
  const text = commandsPage([...usual, aCommand('a log')]);
  expect(text.match(/a manifest|a log/g)).toEqual(['a manifest', 'a log']);
  expect(text.match(/\(#common-flags\): `--file`\./g)).toHaveLength(15);
});

test('a flag of a few commands is described under the first, to which the others link', () => {
  const commands = ['first', 'second', 'third'].map((word) => ({ ...aCommand('a manifest'), words: [word] }));
  const text = commandsPage(commands);
  expect(text.match(/^## [a-z]+|a manifest|As in .*/gm)).toEqual([
    '## first',
    'a manifest',
    '## second',
    'As in [`first`](#first): `--file`.',
    '## third',
    'As in [`first`](#first): `--file`.',
  ]);
});

test('a field of many statuses is described once', () => {
  const text = read('resources.md');
  expect(text.match(/Height of the decided block that it shows/g)).toHaveLength(1);
  expect(text).toContain('(#common-fields-of-a-status): `observedGeneration`, `height`');
});
