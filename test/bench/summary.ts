/**
 * Derives the short page of benchmarks from the page of full results, so that they always agree.
 */
import { blockOf } from './report.ts';

export const SUMMARY_PAGE = 'benchmarks.md';
export const RESULTS_PAGE = 'benchmark-results.md';
export const UNTIMED = 'These figures depend on neither the machine nor its load.';

/** A cell of a benchmark's tables: the start of its row, and the heading of its column. */
type Cell = readonly [row: string, column: string];
interface Headline {
  readonly benchmark: string;
  readonly label: string;
  /** If the label names a size: only a table whose heading has this size counts. */
  readonly size?: string;
  readonly figure: Cell;
  readonly baseline?: readonly [label: string, ...Cell];
}

const HEADLINES: readonly Headline[] = [
  {
    benchmark: 'sql-wait',
    label: 'A count in SQL, from Enter to the answer',
    figure: ['from Enter to the answer', 'after a change'],
    baseline: ['its Task alone', 'the Task', 'after a change'],
  },
  {
    benchmark: 'start',
    label: 'Processor time of `sql --check`',
    figure: ['sql --check', 'processor time'],
    baseline: ['a bare start of Node', 'bare Node', 'processor time'],
  },
  {
    benchmark: 'latency',
    label: "The demo's query, to its result",
    figure: ['task in', 'median'],
    baseline: ['a bare Job of three pods', 'bare Job', 'median'],
  },
  { benchmark: 'latency', label: 'The same, until it is settled', figure: ['the same task', 'median'] },
  {
    benchmark: 'latency',
    label: 'Ten such queries at once, to the last result',
    figure: ['10 tasks at once', 'median'],
  },
  {
    benchmark: 'throughput',
    label: 'Tasks, with stand-ins for Vaults and enclaves',
    figure: ['1000', 'tasks/s'],
    baseline: ['bare Jobs', '1000', 'Jobs/s'],
  },
  {
    benchmark: 'wide-rules',
    label: "A master's processor time for one task over 1,000 Vaults",
    figure: ['1,000 simulated', 'a master'],
    baseline: ['the bare signatures', '1,000 simulated', 'beside: the bare signatures'],
  },
  {
    benchmark: 'wide-group',
    label: 'A task over 100 Vaults to its result, with stand-ins for their pods',
    figure: ['all must deliver', 'result after'],
  },
  {
    benchmark: 'consensus',
    label: 'One decision of the masters on the devnet, in ms',
    figure: ['decided', 'ms, median'],
    baseline: ['a bare transaction', 'bare transaction', 'ms, median'],
  },
  { benchmark: 'memory', label: "A master's memory for 10,000 finished tasks", figure: ['added by', 'resident'] },
  {
    benchmark: 'years',
    label: 'Its heap for 10,000 more, with forgetting',
    figure: ['added by the last 10,000', 'heap and buffers'],
  },
  {
    benchmark: 'vault',
    label: 'Import of records',
    figure: ['import records', 'Vault'],
    baseline: ['bare DuckDB', 'import records', 'bare DuckDB'],
  },
  {
    benchmark: 'living',
    label: 'A question over 10 million records, while they change',
    size: '10,000,000 records',
    figure: ['a question under change', 'Vault'],
    baseline: ['bare DuckDB', 'bare DuckDB', 'beside'],
  },
  {
    benchmark: 'living',
    label: 'A revocation meanwhile, 99 % within',
    size: '10,000,000 records',
    figure: ['all of these', '99 %'],
  },
  {
    benchmark: 'question',
    label: 'A question over 100 million records, at rest',
    size: '100,000,000 records',
    figure: ['elapsed', 'question'],
    baseline: ['bare DuckDB', 'elapsed', 'bare DuckDB'],
  },
  {
    benchmark: 'delivery',
    label: "Processor time of a night's delivery, with corrections, into the largest Vault",
    figure: ['with keys, 1 % correct the last week', 'processor time, large'],
    baseline: ['into an empty one', 'with keys, 1 % correct the last week', 'processor time, empty'],
  },
  {
    benchmark: 'dividends',
    label: "An epoch's dividends for a million producers",
    figure: ['an epoch', 'time'],
    baseline: ['bare hashing', 'bare SHA3', 'time'],
  },
  { benchmark: 'dividends', label: "One producer's proof", figure: ['a proof, median', 'time'] },
  {
    benchmark: 'sql-accuracy',
    label: 'Error of weekly sales in SQL, over 2,469 households, with no bounds given',
    figure: ['spend by week', 'SCS'],
    baseline: ['PipelineDP with the best bound', 'spend by week', 'PipelineDP, vector'],
  },
  {
    benchmark: 'sql-accuracy',
    label: 'The same for the buyers of each category',
    figure: ['buyers by category', 'SCS'],
    baseline: ['PipelineDP with the best bound', 'buyers by category', 'PipelineDP, sums'],
  },
  {
    benchmark: 'sql-coverage',
    label: 'Intervals of SQL that hold the true value, over 40 categories of purchases',
    figure: ['40 categories', 'coverage'],
  },
  {
    benchmark: 'sql-year',
    label: "Useful answers to a year's 720 questions, at rho 0.5",
    figure: ['with --questions', 'useful'],
    baseline: ['10 % for each question', '10 % each, as in release 4', 'useful'],
  },
  {
    benchmark: 'sql-speed',
    label: 'Processor time of the 16 SQL recipes together',
    figure: ['all together', 'executor'],
    baseline: ['bare DuckDB', 'all together', 'bare grouping'],
  },
  {
    benchmark: 'joins',
    label: 'Processor time of a join of a million people a side',
    figure: ['1,000,000 people', 'together'],
    baseline: ['DuckDB in the clear', '1,000,000 people', 'DuckDB'],
  },
  {
    benchmark: 'serve',
    label: 'A stored result, to a client of PostgreSQL',
    figure: ['a stored result |', 'serve, median'],
    baseline: ['the command sql', 'a stored result |', 'sql, median'],
  },
  {
    benchmark: 'compute',
    label: 'Processor time of a built-in rule over a million subjects',
    figure: ['executor, built-in', 'processor time'],
    baseline: ['bare DuckDB', 'bare DuckDB', 'processor time'],
  },
  {
    benchmark: 'compute',
    label: 'The same in WebAssembly, before its time is padded',
    figure: ['executor, module', 'processor time'],
  },
  {
    benchmark: 'training',
    label: "Mean (worst) AUC of a logistic model, at a Task's epsilon of 0.2",
    figure: ['logistic, three Vaults', '0.2'],
    baseline: ['Flower with Opacus', 'Flower with Opacus', '0.2'],
  },
  {
    benchmark: 'sums',
    label: 'Processor time of a masked and proven sum of 1,000 numbers',
    figure: ['1,000', 'all together'],
    baseline: ['Flower, without a proof', '1,000', 'Flower'],
  },
  { benchmark: 'receipts', label: 'Totals read correctly from generated photos', figure: ['made-up photos', 'total'] },
  {
    benchmark: 'chain',
    label: 'Gas to settle a batch of 100 tasks',
    figure: ['batch | 100 |', 'gas'],
    baseline: ['one transfer', 'bare transfer', 'gas'],
  },
];

const cellsOf = (line: string): string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim());

/** Where several tables have the cell, the last one counts: it has the largest data set. */
const cellIn = (block: string, [row, column]: Cell, size = ''): string | undefined =>
  block
    .split('\n\n')
    .filter((paragraph) => paragraph.startsWith('|'))
    .flatMap((table) => {
      const [head = '', , ...lines] = table.trim().split('\n');
      if (!head.includes(` ${size}`)) return [];
      const line = lines.find((one) =>
        [one, one.replace(/^\| \d+ /, '| ')].some((text) => text.startsWith(`| ${row}`)),
      );
      return cellsOf(line ?? '')[cellsOf(head).indexOf(column)] ?? [];
    })
    .at(-1);

/**
 * Returns the table of headline figures. A run with other sizes may lack one, which then says so.
 * A benchmark that has never been recorded has no row.
 */
export const summaryOf = (results: string): string => {
  const recorded = HEADLINES.filter(({ benchmark }) => !blockOf(results, benchmark).startsWith('Not measured yet'));
  const rows = recorded.map(({ benchmark, label, size, figure, baseline }) => {
    const block = blockOf(results, benchmark);
    const value = (cell: Cell): string => cellIn(block, cell, size) ?? 'not measured';
    const heading = [...results.slice(0, results.indexOf(block)).matchAll(/^## (.+)$/gm)].at(-1)?.[1] ?? '';
    const anchor = heading.toLowerCase().replaceAll("'", '').replaceAll(' ', '-');
    const link = `[\`${benchmark}\`](${RESULTS_PAGE}#${anchor})`;
    const beside = baseline ? `${baseline[0]}: ${value([baseline[1], baseline[2]])}` : '';
    const conditions =
      /\*\*((?:Release|Under load)[^*]*)\.\*\*/.exec(block)?.[1]?.toLowerCase() ??
      (block.includes(UNTIMED) ? 'any load' : 'idle');
    return `| ${label} | ${value(figure)} | ${beside} | ${link} | ${conditions} |`;
  });
  return ['| what | SCS | baseline | benchmark | measured |', '| --- | ---: | --- | --- | --- |', ...rows].join('\n');
};
