import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { defineCommand } from '../../../cli/src/shell/command.ts';
import { GENESIS_OPTIONS, KUBE_OPTIONS } from '../../../cli/src/shell/options.ts';
import type { LoadedCommand } from '../../../cli/src/shell/listed-command.ts';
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

const pageOf = (commands: readonly LoadedCommand[]) => commandsPage([{ heading: 'For everyone', commands }]);

const aCommand = (help: string) => {
  const command = defineCommand({
    usage: 'go',
    options: { file: { short: 'f', value: 'FILE', help } },
    run: async () => {},
  });
  return { ...command, words: ['go'], summary: 'start', load: async () => command };
};

test('a flag becomes a row with all of its lines', () =>
  expect(pageOf([aCommand('a|b\nor c')])).toContain('| `-f, --file FILE` | a\\|b<br>or c |'));

test('a command links to a set of common flags only if it has them all, with the same meaning', () => {
  const options = { ...GENESIS_OPTIONS, ...KUBE_OPTIONS, namespace: { short: 'n', value: 'NS', help: 'another one' } };
  const text = pageOf([{ ...aCommand('a log'), options }]);
  expect(text.match(/^- [A-Z].*|another one/gm)).toEqual([
    'another one',
    '- As in [Cluster flags](#cluster-flags): `--context`, `--kubeconfig`.',
    '- Common flags: [genesis](#genesis-flags).',
  ]);
});

test('a flag of a few commands is described under the first, to which the others link', () => {
  const commands = ['first', 'second', 'third'].map((word) => ({ ...aCommand('a manifest'), words: [word] }));
  const text = pageOf(commands);
  expect(text.match(/^## [a-z]+|a manifest|As in .*/gm)).toEqual([
    '## first',
    'a manifest',
    '## second',
    'As in [`first`](#first): `--file`.',
    '## third',
    'As in [`first`](#first): `--file`.',
  ]);
});

test('two commands describe the flags that they share once, if those are several', () => {
  const options = { a: { help: 'one flag' }, b: { help: 'two flags' }, c: { help: 'three flags' } };
  const text = pageOf(['first', 'second'].map((word) => ({ ...aCommand(''), options, words: [word] })));
  expect(text.match(/one flag|As in .*/g)).toEqual(['one flag', 'As in [`first`](#first): `--a`, `--b`, `--c`.']);
});

test('an object links to the fields that it shares with an earlier one', () => {
  const text = read('resources.md');
  expect(text.match(/Instructions for one subject at most/g)).toHaveLength(1);
  expect(text).toContain('(#task-speccomputeprogram): `digest`, `inputs`, `fuel`');
});

test('a field of many statuses is described once', () => {
  const text = read('resources.md');
  expect(text.match(/Height of the decided block that it shows/g)).toHaveLength(1);
  expect(text).toContain('(#common-fields-of-a-status): `observedGeneration`, `height`');
});
