/** Checks that the chart values, commands, files and headings named in documents exist. */
import { existsSync, globSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { commands } from '@scs/cli/internal/commands/index.ts';
import { parameters } from '@scs/protocol/governance';
import { describe, expect, test } from 'vitest';
import { valuesOf } from './generate.ts';

const root = join(import.meta.dirname, '..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const documents = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  ...globSync('{*,packages/*}/README.md', { cwd: root, exclude: ['docs/*'] }),
  ...globSync('docs/**/*.md', { cwd: root }),
  ...globSync('charts/*/{README.md,templates/NOTES.txt}', { cwd: root }),
];

const values = globSync('charts/*/values.yaml', { cwd: root }).flatMap((file) =>
  valuesOf(read(file)).map(({ path }) => path),
);
const words = commands.map((command) => command.words.slice(0, 2).join(' '));

describe.each(documents)('%s', (file) => {
  const text = read(file);
  test('every --set names a value of a chart, or a parameter of the policy', () => {
    const keys = [...text.matchAll(/--set(?:-file|-json)? ['"]?([^\s'`]+)/g)]
      .flatMap((match) => match[1]!.split(/,(?=[a-z][\w.]*=)/))
      // An upgrade removes a value that the chart has lost by setting it to null.
      .filter((setting) => !setting.endsWith('=null'))
      .map((setting) => setting.split('=')[0]!)
      .filter((key) => key !== '...' && key !== 'NAME');
    expect(keys.filter((key) => !values.includes(key) && !parameters().some(({ name }) => name === key))).toEqual([]);
  });
  test('commands in a pod are those of its image', () => {
    const used = [...text.matchAll(/kubectl [^`\n]*exec [^`\n]* -- (\/\S+ \/app\/[\w.]+)/g)].map((match) => match[1]!);
    expect(used.filter((command) => command !== '/usr/local/bin/node /app/main.mjs')).toEqual([]);
  });
  test('no private key is piped into a client-side apply, which copies it into an annotation', () => {
    const piped = [...text.matchAll(/keygen secrets [^|`]*\| kubectl apply[^\n`]*/g)].map(([command]) => command);
    expect(piped.filter((command) => !command.includes('kubectl apply --server-side -f -'))).toEqual([]);
  });
  test('every kubectl symphony COMMAND exists', () => {
    const used = [...text.matchAll(/kubectl symphony ([a-z]+)(?: ([a-z][a-z-]*))?/g)];
    const unknown = used.filter(
      ([, first, second]) => first !== 'help' && !words.includes(first!) && !words.includes(`${first} ${second}`),
    );
    expect(unknown.map(([command]) => command)).toEqual([]);
  });
});

const pages = documents.filter((file) => file.endsWith('.md'));
/** As GitHub names the anchor of a heading. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');
/** An anchor is that of a heading, or stands in the text as `<a id="name"></a>`. */
const anchorsIn = (file: string): readonly string[] => [
  ...[...read(file).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => anchorOf(heading)),
  ...[...read(file).matchAll(/<a id="([\w-]+)">/g)].map(([, id = '']) => id),
];
const folders = readdirSync(root);
const sources = globSync('**/*.{ts,move,md,proto,sql}', {
  cwd: root,
  exclude: (path) => path.includes('node_modules'),
});
const isThere = (name: string): boolean =>
  existsSync(join(root, name)) || sources.some((source) => `/${source}`.endsWith(`/${name}`));

describe.each(pages)('%s', (file) => {
  const text = read(file);
  test('links lead to files and headings', () => {
    const withoutCode = text.replaceAll(/`[^`\n]*`/g, '');
    const broken = [...withoutCode.matchAll(/\]\(([^)#:]*)(?:#([^)]*))?\)/g)].filter(([, path = '', anchor]) => {
      const target = path === '' ? file : join(file, '..', path);
      return !existsSync(join(root, target)) || (anchor !== undefined && !anchorsIn(target).includes(anchor));
    });
    expect(broken.map(([link]) => link)).toEqual([]);
  });
  // The changelog names the files that are gone.
  if (file === 'CHANGELOG.md') return;
  test('files that are named exist', () => {
    const named = [...text.matchAll(/`([\w./-]+)`/g)].map(([, name = '']) => name);
    const ofSources = named.filter(
      (name) =>
        (/\w\.(ts|move|md|proto|sql)$/.test(name) && name !== 'spec.sql') ||
        (folders.includes(name.split('/')[0]!) && !name.split('/').includes('build')),
    );
    expect(ofSources.filter((name) => !isThere(name))).toEqual([]);
  });
});
