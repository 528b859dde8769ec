/**
 * Fills the manual's page of benchmarks from the recorded results, so that the two always agree.
 * A table's header row on that page chooses the table and its columns. A marker such as
 * `<!-- table: NAME /PATTERN/ -->` shows only the rows that match. Run this file after you change one.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { wrapped } from '../../protocol/scripts/wrapped.ts';
import { budgetSentence } from './budgets.ts';
import { HEADLINES, type Headline, type Place } from './headlines.ts';
import { blockOf, markdownTable, type BenchTable } from './report.ts';

export const ROOT = join(import.meta.dirname, '../..');
export const MANUAL_PAGE = 'docs/reference/benchmarks.md';
export const RESULTS_PAGE = 'tools/bench/results.md';
export const UNTIMED = 'These figures depend on neither the machine nor its load.';
const NOT_MEASURED = 'not measured';

const { version }: { version: string } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
/** Release 6 has the version 0.6.x. */
export const RELEASE = Number(version.split('.')[1]);

/** Consecutive lines that begin with a bar. */
const MARKDOWN_TABLES = /(?:^\|.*\n?)+/gm;
/** As in "**Release 6" or "**Release 6, under load". */
const RELEASE_NOTE = /\*\*Release (\d+)(, under load)?/;
/** As in "2 cores (the processor's name), 8 GiB". */
const MACHINE_NOTE = /\d+ cores \(.+?\), \d+ GiB/;
/** Captures the first marker, the benchmark's name and any pattern in it, and the text between the markers. */
const MARKED_PARTS = /(<!-- table: (\S+)(?: \/(.+)\/)? -->)\n([^]*?)<!-- end -->/g;
const HEADLINES_PART = /(?<=<!-- headlines -->\n)[^]*?(?=<!-- end -->)/;

const cellsOf = (line: string): string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim());

/** Parses the Markdown tables in a text. */
const tablesOf = (text: string): BenchTable[] =>
  (text.match(MARKDOWN_TABLES) ?? []).map((table) => {
    const [head = [], _separator, ...rows] = table.trim().split('\n').map(cellsOf);
    return { head, rows };
  });

/**
 * Finds a column by its title. A heading may end in a measured remark in brackets, which differs
 * from run to run.
 */
const columnOf = ({ head }: BenchTable, title: string): number =>
  head.findIndex((heading) => heading === title || heading.startsWith(`${title} (`));

/** Returns these columns of the first recorded table that has them all, in the rows whose text is `wanted`. */
const excerptOf = (block: string, head: readonly string[], wanted: RegExp): BenchTable => {
  const table = tablesOf(block).find((candidate) => head.every((title) => columnOf(candidate, title) >= 0));
  const rows = table?.rows.filter((row) => wanted.test(row.join(' ')));
  if (!table || !rows?.length) return { head, rows: [[NOT_MEASURED]] };
  return { head, rows: rows.map((row) => head.map((title) => row[columnOf(table, title)] ?? '')) };
};

const captionOf = (name: string, block: string): string => {
  const text = block.replaceAll('\n', ' ');
  const [, release = 'unknown', load = ''] = RELEASE_NOTE.exec(text) ?? [];
  const machine = text.includes(UNTIMED) ? 'any machine' : MACHINE_NOTE.exec(text)?.[0];
  const age = Number(release) >= RELEASE ? '' : ` **Last measured with release ${release}.**`;
  const command = `\`node tools/bench/main.ts ${name}\` on ${machine ?? 'an unknown machine'}${load}.${age}`;
  return wrapped([command, budgetSentence(name) ?? []].flat().join(' '));
};

const numberIn = (cell: string): number => Number.parseFloat(cell.replaceAll(',', ''));

/** The cells of a column in all tables that have it, each with the name of its row. */
const cellsIn = (tables: readonly BenchTable[], column: string): { name: string | undefined; cell: string }[] =>
  tables.flatMap((table) =>
    table.rows.flatMap((line) => {
      const cell = line[columnOf(table, column)];
      return cell ? [{ name: line[0], cell }] : [];
    }),
  );

const figureAt = (tables: readonly BenchTable[], { row, column }: Place, otherRow?: string): string =>
  cellsIn(tables, column).find(({ name }) => name === (row ?? otherRow))?.cell ?? NOT_MEASURED;

export const headlineRow = (results: string, headline: Headline): string[] => {
  const { title, section, benchmark, size, worstBy, own, peer } = headline;
  const block = blockOf(results, benchmark);
  const tables = tablesOf(block).filter((table) => size === undefined || columnOf(table, size) === 0);
  const [worst] = worstBy ? cellsIn(tables, worstBy).toSorted((a, b) => numberIn(b.cell) - numberIn(a.cell)) : [];
  const [, release = 'unknown', load = ''] = RELEASE_NOTE.exec(block.replaceAll('\n', ' ')) ?? [];
  const ofPeer = peer ? [figureAt(tables, peer, worst?.name), peer.name] : ['', ''];
  return [`[${title}](#${section})`, figureAt(tables, own, worst?.name), ...ofPeer, release + load];
};

const withHeadlines = (page: string, results: string): string =>
  page.replace(HEADLINES_PART, () => {
    const head = ['figure', 'SCS', 'peer', 'the peer is', 'measured with release'];
    return `${markdownTable({ head, rows: HEADLINES.map((headline) => headlineRow(results, headline)) })}\n`;
  });

/** Rewrites the headlines, and each part between `<!-- table: NAME -->` and `<!-- end -->`. */
export const withFigures = (page: string, results: string): string =>
  withHeadlines(page, results).replaceAll(MARKED_PARTS, (_, marker: string, name: string, pattern = '', shown = '') => {
    const block = blockOf(results, name);
    const tables = tablesOf(shown).map(({ head }) => markdownTable(excerptOf(block, head, new RegExp(pattern))));
    return `${marker}\n${[...tables, captionOf(name, block)].join('\n\n')}\n<!-- end -->`;
  });

export const refreshPage = (root: string): void => {
  const read = (page: string): string => readFileSync(join(root, page), 'utf8');
  writeFileSync(join(root, MANUAL_PAGE), withFigures(read(MANUAL_PAGE), read(RESULTS_PAGE)));
};

if (import.meta.main) refreshPage(ROOT);
