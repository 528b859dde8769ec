/** The manual's indexes are complete, and every link that a program prints leads to its text. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { anchorOf } from './site/pages.ts';

const root = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const leadsSomewhere = (link: string): boolean => {
  const [page = '', anchor] = link.split('#');
  if (!existsSync(join(root, page))) return false;
  const anchors = [...read(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => anchorOf(heading));
  return anchor === undefined || anchors.includes(anchor) || read(page).includes(`<a id="${anchor}">`);
};

/**
 * Finds `docs/a.md`, `docs/a.md#b`, `docs/a.md, "Heading"`, `Code in docs/a.md` and an alert's
 * runbook.
 */
const linksIn = (text: string): string[] =>
  [
    ...text
      .replaceAll('{{ $runbook }}', 'docs/troubleshooting.md')
      .matchAll(/(?:See (\w+) in )?(docs\/[\w/-]+\.md)(?:#([\w-]+)|, "([^"\n]+)")?/g),
  ].map(([, code, page = '', anchor, quoted]) => {
    const heading = code ?? anchor ?? quoted;
    return heading === undefined ? page : `${page}#${anchorOf(heading)}`;
  });

const files = globSync('*/**/*.{ts,tsx,yaml,json,txt,wat,move,proto}', {
  cwd: root,
  exclude: (path) => /(^|\/)(node_modules|build|dist|docs|onnx)$|\.test\.ts$/.test(path),
});

test('each page and heading that a program, a chart or an example names exists', () => {
  const links = files.flatMap((file) => linksIn(read(file)).map((link) => ({ file, link })));
  expect(links.map(({ link }) => link)).toEqual(
    expect.arrayContaining(['docs/troubleshooting.md#agentdown', 'docs/troubleshooting.md#mastervotedtwice']),
  );
  expect(links.filter(({ link }) => !leadsSomewhere(link))).toEqual([]);
});

test('the index lists every page', () => {
  const pages = globSync('*/*.md', { cwd: join(root, 'docs') }).filter((page) => !page.startsWith('design/'));
  expect(pages).toContain('concepts/privacy.md');
  expect(pages.filter((page) => !read('docs/README.md').includes(`(${page})`))).toEqual([]);
});

const designIndex = read('docs/design/README.md');

test('the design index lists every design page', () => {
  const pages = globSync('*.md', { cwd: join(root, 'docs/design'), exclude: ['README.md'] });
  expect(pages).toContain('joins.md');
  expect(pages.filter((page) => !designIndex.includes(`(${page})`))).toEqual([]);
});

const vaultIn = (file: string) => {
  const [manifest = ''] = /^apiVersion: .*\nkind: Vault\n[^`]*/m.exec(read(file)) ?? [];
  const { metadata, spec } = parse(manifest) as { metadata: object; spec: { domains: { name: string }[] } };
  return { metadata, tables: spec.domains.map(({ name }) => name) };
};

// The demo's own table has no free place, and a second Vault of a table waits for a decision (rule B8).
test("the README's Vault is the one that its tutorial opens in the demo", () =>
  expect(vaultIn('README.md')).toEqual(vaultIn('docs/start/your-own-data.md')));
