/** `sql`: asks statements and prints their answers. */
import { distinctNotes } from '@scs/protocol/core';
import type { AskOptions } from '@scs/client';
import { requireKeys, UsageError, withTexts } from '@scs/client/core';
import { askCluster, isOffline } from '@scs/client/cluster';
import {
  checkCost,
  checkVaults,
  placedReport,
  placementOf,
  DEFAULT_BUDGET_PERCENT,
  DEFAULT_ERROR,
  Session,
  termsOf,
  FORMATS,
  printAnswer,
} from '@scs/client/sql';
import { planReport, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { CATALOGUE_OPTION, rulesWithOverride } from '../../genesis/catalogue-file.ts';
import { defineCommand, outputOption, printable, type InvocationOf, type Options } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { catalogueInUse } from '../../sql/catalogue-in-use.ts';
import { destinationOption } from '../../sql/destination.ts';
import { expectOption, printExplanation } from '../../sql/explain.ts';
import { LOOKUP_OPTION, lookupsOption, MODEL_OPTION, modelsOption } from '../../sql/lookups.ts';
import {
  askOptions,
  BOUND_OPTIONS,
  EXPLAIN_OPTIONS,
  progressPrinter,
  QUESTIONS_OPTION,
  sourceOption,
  TASK_OPTIONS,
  todayOption,
} from '../../sql/options.ts';
import { NOTES_OPTION, printerOf, printQuote } from '../../sql/notes-option.ts';

const OPTIONS = {
  file: { short: 'f', value: 'FILE', help: 'statements, separated by semicolons; - reads standard input' },
  ...LOOKUP_OPTION,
  ...MODEL_OPTION,
  within: {
    value: 'ERROR',
    help: 'spend what this takes: 2% of a typical cell, or ±100 for counts and sums; --budget is then the limit',
  },
  ...QUESTIONS_OPTION,
  budget: { value: 'PERCENT', help: 'spend this share of your budget' },
  epsilon: { value: 'E', help: 'in place of --budget: epsilon of the whole report in each Vault' },
  ...BOUND_OPTIONS,
  fresh: { help: 'ask again, although an answer and its bounds are stored' },
  ...EXPLAIN_OPTIONS,
  check: {
    help: 'spend nothing: exit code 0 if the statements can be asked; needs no keys, and with --catalogue no cluster',
  },
  ...CATALOGUE_OPTION,
  usage: { value: 'USAGE', help: 'what people must have consented to (default analytics)' },
  minimum: { value: 'N', help: "suppress cells of fewer people (default: the policy's minimum)" },
  ...TASK_OPTIONS,
  output: outputOption('text, csv or json'),
  ...NOTES_OPTION,
  out: {
    value: 'FILE',
    help: 'write the answer to this file, or to s3://BUCKET/KEY; {today} stands for the day of current_date',
  },
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
type Given = InvocationOf<typeof OPTIONS>;

const successLine = (statementCount: number): string =>
  statementCount === 1
    ? 'The statement can be asked.'
    : `All ${statementCount} statements can be asked, as one report.`;

/** `--check` plans the statements, and asks nothing. */
const check = async (invocation: Given, source: SqlSource, format: string): Promise<void> => {
  const [inUse, postgres] = await Promise.all([catalogueInUse(invocation), loadPostgres()]);
  const { catalogue, policy } = inUse;
  const planned = planReport(source, catalogue, postgres, todayOption(invocation));
  const seesVaults = policy !== undefined && !isOffline(invocation);
  const placement = seesVaults
    ? await askCluster(invocation, inUse, (kube) => placementOf(planned, kube, policy))
    : undefined;
  const report = await placedReport(planned, placement, catalogue);
  const { statements, table, join } = report;
  checkCost(report);
  const terms = termsOf(askOptions(invocation), undefined, report);
  if (table && policy && seesVaults)
    await askCluster(invocation, inUse, (kube) => checkVaults(report, policy, terms, kube));
  if (!policy && join && join.sides.length > 1)
    invocation.err(`No Vault was looked at. A join on ${join.identifier.name} needs two Vaults at least.`);
  for (const warning of distinctNotes(statements.flatMap(({ warnings }) => warnings)))
    invocation.err(`Warning: ${warning.text}`);
  const shapes = statements.map(({ text, columns }) => ({ sql: text, columns: columns.map(({ name }) => name) }));
  if (format === 'json') invocation.out(JSON.stringify({ statements: shapes }, null, 2));
  else invocation.out(successLine(statements.length));
};

const explain = async (invocation: Given, source: SqlSource, format: string, options: AskOptions): Promise<void> => {
  const session = new Session(invocation, {
    offline: isOffline(invocation),
    rules: (settings, genesis) =>
      rulesWithOverride(withTexts(invocation, { namespace: settings.text('namespace') }), genesis),
  });
  const quote = await session.quote(source, { ...options, onProgress: progressPrinter(invocation) });
  printExplanation(invocation, format, quote);
};

/** Asks the group, and prints the answer or writes it to --out. */
const ask = async (
  invocation: Given,
  source: SqlSource,
  format: (typeof FORMATS)[number],
  options: AskOptions,
): Promise<void> => {
  requireKeys(invocation);
  const today = todayOption(invocation);
  const destination = await destinationOption(invocation, today);
  const onProgress = progressPrinter(invocation);
  const answer = await new Session(invocation).ask(source, {
    ...options,
    today,
    onQuote: (quote) => printQuote(invocation, quote, quote.preparation.report.today),
    onProgress,
    waitForApproval: true,
  });
  if (!destination) return printAnswer(printerOf(invocation), format, answer);

  const lines: string[] = [];
  printAnswer({ ...printerOf(invocation), out: (line) => lines.push(`${printable(line)}\n`) }, format, answer);
  await destination.write(lines.join(''));
  invocation.err(`Wrote ${destination.name}.`);
};

const run = async (invocation: Given): Promise<void> => {
  const format = formatOf(invocation, FORMATS);
  const options = { ...askOptions(invocation), expect: expectOption(invocation) };
  const explains = invocation.flag('explain');
  const checks = invocation.flag('check');
  if (explains && checks) throw new UsageError('Give --explain or --check, not both.');
  if (format === 'csv' && (explains || checks)) throw new UsageError('--explain and --check take -o text or json.');
  if (invocation.text('out') !== undefined && (explains || checks))
    throw new UsageError('--out takes an answer, and does not go with --explain or --check.');
  const source = {
    ...(await sourceOption(invocation, 'sql')),
    lookups: await lookupsOption(invocation),
    models: await modelsOption(invocation),
  };
  if (checks) return check(invocation, source, format);
  if (explains) return explain(invocation, source, format, options);
  if (invocation.text('catalogue') !== undefined) throw new UsageError('--catalogue goes with --check or --explain.');
  return ask(invocation, source, format, options);
};

export const sql = defineCommand({
  usage: `kubectl symphony sql "SELECT ..." --keys FOLDER [--within 2% | --budget 5%] [--explain]
kubectl symphony sql -f report.sql --keys FOLDER
kubectl symphony sql --check --catalogue FILE "SELECT ..."`,
  about: `Asks PostgreSQL's SQL about the tables of "kubectl symphony tables". All statements of a file are one Task and share one budget.
Where bounds must be found, one small Task comes first. A question that was answered before is free.
A question spends what an error of ${DEFAULT_ERROR} takes, and at most ${DEFAULT_BUDGET_PERCENT}% of your budget.`,
  options: OPTIONS,
  arguments: 1,
  run,
});
