/**
 * Prices, rehearses or runs a study's file. A rehearsal answers from the user's own files
 * (`--data`) and spends nothing. A run asks the group's Vaults, and spends privacy budget.
 */
import { formatSym, parseSym, type Note } from '@scs/protocol/core';
import { isOffline } from '@scs/client/cluster';
import { keysIfGiven, keysOf, readText, UsageError } from '@scs/client/core';
import {
  GroupStudy,
  quoteWarnings,
  readStudy,
  type StudyFile,
  type StudyQuote,
  type StudyResult,
} from '@scs/client/study';
import type { InvocationOf } from '../shell/command.ts';
import { option, progressPrinter, runsOption } from '../sql/options.ts';
import { ResultsFolder } from './folder.ts';
import type { TrialHooks } from '../try/hooks.ts';
import type { STUDY_OPTIONS } from './options.ts';

type StudyInvocation = InvocationOf<typeof STUDY_OPTIONS>;

const FILE_OPTIONS = ['policy', 'runs', 'subject', 'identifier', 'catalogue', 'encoding', 'sheet', 'mapping'] as const;
const PROGRESS_MS = 5000;

interface Request {
  readonly file: StudyFile;
  readonly folder: ResultsFolder | undefined;
}

/** `--explain` gives a quote. `report` is the path of the page, if `--out` names a folder. */
export type StudyOutcome =
  | { readonly quote: StudyQuote }
  | { readonly result: StudyResult; readonly report: string | undefined };

const printWarnings = ({ err }: StudyInvocation, quote: StudyQuote): void => {
  for (const warning of quoteWarnings(quote)) err(warning);
};

/** Returns all SQL of a study. A trial loads only the tables and columns that these texts name. */
const sqlTextsOf = ({ spec: { cohort, steps } }: StudyFile): string[] => [
  cohort.sql,
  ...Object.values(cohort.criteria).map((condition) => `SELECT ${condition}`),
  ...Object.values(steps).flatMap((step) => {
    if (step.kind === 'sql') return step.sql;
    if (step.kind === 'flow' || step.where === undefined) return [];
    return `SELECT ${step.where}`;
  }),
];

/** Reports the start of each step. With `--runs`, it also reports a run every PROGRESS_MS. */
const rehearsalProgress = (
  { now }: StudyInvocation,
  runs: number | undefined,
  hooks: TrialHooks,
): ((step: string, runsDone: number) => void) => {
  let lastReportMs = 0;
  const report = (line: string): void => {
    lastReportMs = now().getTime();
    hooks.progress?.(line);
  };
  return (step, runsDone) => {
    if (runsDone === 0) report(`Rehearsing ${step}.`);
    else if (runs && now().getTime() - lastReportMs >= PROGRESS_MS)
      report(`Rehearsing ${step}: run ${runsDone} of ${runs}.`);
  };
};

const rehearse = async (invocation: StudyInvocation, request: Request, hooks: TrialHooks): Promise<StudyOutcome> => {
  const { signal, now } = invocation;
  const runs = runsOption(invocation);
  // Imported here, because help and a group's studies must work where DuckDB is not installed.
  const { Rehearsal, studyPolicy } = await import('@scs/trial');
  const { policyOption } = await import('../try/policy.ts');
  const policy = await policyOption(invocation);
  const { openFiles } = await import('../try/open.ts');

  const fileNotes: Note[] = [];
  const onNotes = (notes: readonly Note[]): void => {
    fileNotes.push(...notes);
    hooks.onNotes?.(notes);
  };
  using records = await openFiles(invocation, sqlTextsOf(request.file).join('\n;'), { ...hooks, onNotes });

  const rehearsal = new Rehearsal(records, policy ?? studyPolicy(), now);
  if (!policy) hooks.progress?.('This assumes the study policy, whose budget is for a year. --policy names another.');
  const quote = await rehearsal.quote(request.file);
  if (invocation.flag('explain')) return { quote };
  printWarnings(invocation, quote);
  const onProgress = rehearsalProgress(invocation, runs, hooks);
  const result = await rehearsal.run(quote, { runs, signal, onProgress, fileNotes });
  await request.folder?.writeRehearsal(result, now());
  return { result, report: request.folder?.report };
};

const askGroup = async (invocation: StudyInvocation, request: Request): Promise<StudyOutcome> => {
  const { file, folder } = request;
  const fileOption = FILE_OPTIONS.find(invocation.text);
  if (fileOption) throw new UsageError(`--${fileOption} is about files. Give them with --data.`);
  const maxFee = option(invocation, 'max-fee', 'an amount of SYM, such as 12.5', (text) => formatSym(parseSym(text)));
  const oldKeys = invocation.texts('old-keys');
  const options = { maxFee, oldKeys, saved: await folder?.savedRuns(), onProgress: progressPrinter(invocation) };
  if (invocation.flag('explain')) {
    const offline = isOffline(invocation);
    const quote = await new GroupStudy(file, invocation, { ...options, offline }).quote();
    if (offline || keysIfGiven(invocation) === undefined)
      invocation.err(
        "Warning: without a cluster and --keys, this can't see earlier runs, the owners' rules or approvals.",
      );
    return { quote };
  }
  // A forgotten --data or --explain must not spend a year's budget.
  if (!folder)
    throw new UsageError(
      'Give --explain for the cost, --data PATH for a rehearsal, or --out FOLDER to spend the budget.',
    );
  const onQuote = (quote: StudyQuote): Promise<void> => {
    printWarnings(invocation, quote);
    return folder.create();
  };
  const finished = await new GroupStudy(file, invocation, { ...options, onQuote }).run();
  await folder.write(finished, keysOf(invocation), oldKeys);
  for (const { text } of finished.laterImports) invocation.err(text);
  return { result: finished.result, report: folder.report };
};

/** Throws ScsError. */
export const runStudy = async (invocation: StudyInvocation, hooks: TrialHooks): Promise<StudyOutcome> => {
  const path = invocation.required('file');
  const file =
    path === '-'
      ? readStudy(await invocation.input(), 'Standard input')
      : readStudy(await readText(path, 'a study'), path);
  const isRehearsal = invocation.texts('data').length > 0;
  const out = invocation.text('out');
  const folder = out === undefined ? undefined : await ResultsFolder.open(out, file, isRehearsal);
  return isRehearsal ? rehearse(invocation, { file, folder }, hooks) : askGroup(invocation, { file, folder });
};
