/**
 * Prints a Vault's log for people and for spreadsheets. A use is one Task's entry in the log.
 *
 * A use's `runs` describes its plan in one line, and `plan` in full. Its openings are the times at
 * which the Vault handed records to a pod. `microRho` is the privacy budget that it spent.
 */
import { textField } from '@scs/client/sql';
import { needsCoins, type Policy } from '@scs/protocol/governance';
import { needsRuns, openingLines, spendingText, type ShownUse } from '@scs/console/api';
import { escapeControls } from '@scs/runtime/escapes';

const LABEL_WIDTH = 11;
/** Puts the label before the first line. Without lines, the label is not printed either. */
const labelled = (label: string, lines: readonly string[]): string[] =>
  lines.map((line, i) => {
    const margin = (i === 0 ? label : '').padEnd(LABEL_WIDTH);
    return `  ${margin}${escapeControls(line)}`;
  });

const toWholeSeconds = (isoTime: string): string => `${isoTime.slice(0, 19)}Z`;

const tablesReadLines = ({ tables, columns }: ShownUse): string[] =>
  tables.map((table) => {
    const columnNames = columns
      ?.filter((name) => name.startsWith(`${table}.`))
      .map((name) => name.slice(table.length + 1));
    return columnNames?.length ? `${table}: ${columnNames.join(', ')}` : table;
  });

const costText = (use: ShownUse, policy: Policy): string => {
  const { microRho, earnings } = use;
  const budget = microRho === '0' ? 'no budget' : spendingText(use);
  if (!needsCoins(policy)) return budget;
  return earnings === null ? `${budget}; earnings are not known yet` : `${budget}; earned ${earnings} SYM`;
};

const VERDICTS = {
  ok: "ok, by the masters' certificate and the Vault's journal",
  open: 'not yet, because the line is not final',
  failed: 'FAIL',
};

const verdictLines = ({ verified, problem }: ShownUse): string[] => {
  if (!verified) return [];
  return [problem === undefined ? VERDICTS[verified] : `${VERDICTS[verified]}: ${problem}`];
};

/** Without `showsPlan`, the summary appears only if the statement does not tell all that ran. */
const planLines = (use: ShownUse, showsPlan: boolean): string[] => {
  if (use.runs === null) return [];
  if (showsPlan) return [use.runs, ...use.plan];
  return needsRuns(use) ? [use.runs] : [];
};

const reasonLines = ({ code, reason }: ShownUse): string[] => {
  if (code === null) return [];
  return [reason === null ? code : `${reason} (${code})`];
};

export const useLines = (use: ShownUse, policy: Policy, showsPlan: boolean): string[] => {
  const { time, submitter, outcome, task, uid, statement, partners, outputTime } = use;
  const when = time === null ? 'time unknown' : toWholeSeconds(time);
  const differences = use.differences.map((difference) => `the masters certified ${difference}`);
  return [
    `${when}  ${submitter}  ${outcome}  ${task ?? uid}`,
    ...labelled('statement', statement?.split('\n') ?? []),
    ...labelled('runs', planLines(use, showsPlan)),
    ...labelled('reads', tablesReadLines(use)),
    ...labelled('partners', partners.length > 0 ? [partners.join(', ')] : []),
    ...labelled('cost', [costText(use, policy)]),
    ...labelled('reason', reasonLines(use)),
    ...labelled('opened', openingLines(use)),
    ...labelled('output', outputTime === null ? [] : [toWholeSeconds(outputTime)]),
    ...labelled('DIFFERS', differences),
    ...labelled('verified', verdictLines(use)),
  ];
};

const CSV_COLUMNS: Readonly<Record<string, (use: ShownUse) => string | number | null | undefined>> = {
  time: (use) => use.time,
  submitter: (use) => use.submitter,
  outcome: (use) => use.outcome,
  statement: (use) => use.statement?.replaceAll('\n', ' '),
  runs: (use) => use.runs,
  tables: (use) => use.tables.join(';'),
  columns: (use) => use.columns?.join(';'),
  partners: (use) => use.partners.join(';'),
  class: (use) => use.class,
  usage: (use) => use.usage,
  micro_rho: (use) => use.microRho,
  budget_percent: (use) => use.budgetPercent,
  earnings_sym: (use) => use.earnings,
  code: (use) => use.code,
  reason: (use) => use.reason,
  request: (use) => use.request,
  task: (use) => use.task,
  uid: (use) => use.uid,
  address: (use) => use.address,
  verified: (use) => use.verified,
  problem: (use) => use.problem,
  openings: (use) => openingLines(use).join(';'),
  output_time: (use) => use.outputTime,
  differences: (use) => use.differences.join(';'),
};
export const CSV_HEADER = Object.keys(CSV_COLUMNS).join(',');

export const useCsv = (use: ShownUse): string =>
  Object.values(CSV_COLUMNS)
    .map((cellOf) => String(cellOf(use) ?? '').trim())
    .map((cell) => cell && textField(cell))
    .join(',');
