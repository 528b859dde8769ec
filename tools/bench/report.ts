/** The report of a benchmark: its method and its tables, as text and as Markdown. */
import { wrapped } from '../../protocol/scripts/wrapped.ts';

export interface BenchTable {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}
export interface BenchReport {
  /** Names the markers between which the figures go. */
  readonly name: string;
  /** Sentences that describe the workload. */
  readonly work: readonly string[];
  readonly tables: readonly BenchTable[];
}

export const markdownTable = ({ head, rows }: BenchTable): string =>
  [head, head.map((_, i) => (i === 0 ? '---' : '---:')), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');
export const markdown = (report: BenchReport): string =>
  [...report.work.map(wrapped), ...report.tables.map(markdownTable)].join('\n\n');

const plainTable = ({ head, rows }: BenchTable): string => {
  const widths = head.map((title, i) => Math.max(title.length, ...rows.map((row) => (row[i] ?? '').length)));
  const line = (row: readonly string[]): string =>
    row
      .map((cell, i) => (i === 0 ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0)))
      .join('  ')
      .trimEnd();
  return [head, ...rows].map(line).join('\n');
};
export const plain = (report: BenchReport): string =>
  [`\n${report.name}`, ...report.work, ...report.tables.map((table) => `\n${plainTable(table)}`)].join('\n');

const spanOf = (page: string, name: string): readonly [number, number] => {
  const begin = `<!-- figures: ${name} -->\n`;
  const end = `<!-- end: ${name} -->`;
  const from = page.indexOf(begin);
  const to = page.indexOf(end);
  if (from < 0 || to < from) throw new Error(`The page of benchmarks lacks the lines ${begin.trim()} and ${end}`);
  return [from + begin.length, to];
};

/** Returns the generated text between the two markers of that name. */
export const blockOf = (page: string, name: string): string => page.slice(...spanOf(page, name)).trimEnd();

/** Replaces the generated text between the two markers of that name, and keeps the rest. */
export const withBlock = (page: string, name: string, block: string): string => {
  const [from, to] = spanOf(page, name);
  return `${page.slice(0, from)}${block}\n${page.slice(to)}`;
};
