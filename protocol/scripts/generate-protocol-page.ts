/**
 * Writes the rules into `docs/reference/protocol.md`, between its two markers, from
 * `docs/spec-map.yaml`. `--check` writes nothing and fails where the page differs.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { GROUPS, type Entry } from './check-spec-map.ts';
import { wrapped } from './wrapped.ts';

const BEGIN = '<!-- rules: generated from docs/spec-map.yaml -->';
const END = '<!-- end of rules -->';

const link = (place: string): string => {
  const [path, symbol] = place.split('#');
  return `[\`${symbol}\`](../../${path})`;
};
const paragraphs = (rule: string, entry: Entry): readonly string[] => {
  const heading = `#### ${rule}`;
  if ('pending' in entry) return [heading, wrapped(entry.says), wrapped(`*Not built:* ${entry.pending}`)];
  const missing = entry.missing === undefined ? [] : [wrapped(`*Not built:* ${entry.missing}`)];
  return [heading, wrapped(entry.says), ...missing, `Code: ${entry.code.map(link).join(',\n')}`];
};

/** The rules as Markdown; `map` is one that `checkSpecMap` accepts. */
export const rulesPage = (map: Readonly<Record<string, Entry>>): string =>
  Object.entries(GROUPS)
    .flatMap(([group, [title, count]]) => [
      `### ${group}: ${title}`,
      ...Array.from({ length: count }, (_, i) => `${group}${i + 1}`).flatMap((rule) => paragraphs(rule, map[rule]!)),
    ])
    .join('\n\n');

/** `page` with the rules between its markers. Throws when it has none. */
const withRules = (page: string, rules: string): string => {
  const begin = page.indexOf(BEGIN);
  const end = page.indexOf(END);
  if (begin < 0 || end < begin) throw new Error(`docs/reference/protocol.md lacks the lines ${BEGIN} and ${END}`);
  return `${page.slice(0, begin)}${BEGIN}\n\n${rules}\n\n${page.slice(end)}`;
};

if (import.meta.main) {
  const docs = join(import.meta.dirname, '..', '..', 'docs');
  const present = readFileSync(join(docs, 'reference/protocol.md'), 'utf8');
  const map = parse(readFileSync(join(docs, 'spec-map.yaml'), 'utf8')) as Record<string, Entry>;
  const wanted = withRules(present, rulesPage(map));
  if (!process.argv.includes('--check')) writeFileSync(join(docs, 'reference/protocol.md'), wanted);
  else if (wanted !== present) {
    console.error('differs from docs/spec-map.yaml: docs/reference/protocol.md');
    process.exitCode = 1;
  }
}
