/** Prints a Vault's log for people and for spreadsheets. */
import { textField } from '@scs/client/sql';
import { needsCoins, type Policy } from '@scs/protocol/governance';
import { needsRuns, openingLines, spendingText, type ShownUse } from '@scs/console/api';

const row = (name: string, values: readonly string[]): string[] =>
  values.map((value, i) => `  ${(i === 0 ? name : '').padEnd(11)}${value}`);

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
  return `${budget}; ${earnings === null ? 'earnings are not known yet' : `earned ${earnings} SYM`}`;
};

const VERDICTS = {
  ok: "ok, by the masters' certificate and the Vault's journal",
  open: 'not yet, because the line is not final',
  failed: 'FAIL',
};

export const useLines = (use: ShownUse, policy: Policy, showsPlan: boolean): string[] => {
  const { time, submitter, outcome, task, uid, statement, runs, plan, partners, code, reason, verified, problem } = use;
  const when = time === null ? 'time unknown' : `${time.slice(0, 19)}Z`;
  return [
    `${when}  ${submitter}  ${outcome}  ${task ?? uid}`,
    ...row('statement', statement?.split('\n') ?? []),
    ...row('runs', runs !== null && (needsRuns(use) || showsPlan) ? [runs, ...(showsPlan ? plan : [])] : []),
    ...row('reads', tablesReadLines(use)),
    ...row('partners', partners.length > 0 ? [partners.join(', ')] : []),
    ...row('cost', [costText(use, policy)]),
    ...row('reason', code === null ? [] : [reason === null ? code : `${reason} (${code})`]),
    ...row('opened', openingLines(use)),
    ...row('output', use.outputTime === null ? [] : [`${use.outputTime.slice(0, 19)}Z`]),
    ...row(
      'DIFFERS',
      use.differences.map((difference) => `the masters certified ${difference}`),
    ),
    ...row('verified', verified ? [[VERDICTS[verified], problem ?? []].flat().join(': ')] : []),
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
