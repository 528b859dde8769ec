/** `study`: prices, rehearses or runs a study's file. */
import { formatSym, parseSym } from '@scs/protocol/core';
import { isOffline } from '@scs/client/cluster';
import { keysIfGiven, keysOf, readText, UsageError } from '@scs/client/core';
import {
  GroupStudy,
  quoteWarnings,
  readStudy,
  studyExplainLines,
  studyExplanation,
  studyJson,
  studyText,
  type StudyFile,
  type StudyQuote,
  type StudyResult,
} from '@scs/client/study';
import { MAPPING_OPTIONS } from '../../import/mapping.ts';
import { defineCommand, outputOption, type InvocationOf, type Options } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';
import { option, progressPrinter, runsOption, TASK_OPTIONS } from '../../sql/options.ts';
import { ResultsFolder } from '../../study/folder.ts';
import { TRY_OPTIONS } from '../../try/options.ts';

const OPTIONS = {
  file: { short: 'f', value: 'FILE', help: 'the study; - reads standard input' },
  explain: { help: "spend nothing: show each step's budget and expected precision, and what would stop it" },
  out: { value: 'FOLDER', help: 'write the report, its tables and figures, and the proofs there' },
  output: outputOption('text or json'),
  data: { value: 'PATH', help: 'rehearse on files of this machine, beside the truth; one Vault, repeatable' },
  policy: { value: 'POLICY', help: 'with --data: study (default), production, or a file, as for try' },
  runs: { value: 'N', help: 'with --data: rehearse N times, and count how often each effect keeps its conclusion' },
  subject: TRY_OPTIONS.subject,
  identifier: TRY_OPTIONS.identifier,
  catalogue: TRY_OPTIONS.catalogue,
  ...MAPPING_OPTIONS,
  keys: TASK_OPTIONS.keys,
  'max-fee': TASK_OPTIONS['max-fee'],
  'chain-url': { value: 'URL', help: 'Aptos fullnode REST API (or $SCS_CHAIN_URL), to check the escrow before paying' },
  ...GENESIS_OPTIONS,
  ...KUBE_OPTIONS,
} satisfies Options;
type Given = InvocationOf<typeof OPTIONS>;

const FILE_OPTIONS = ['policy', 'runs', 'subject', 'identifier', 'catalogue', 'encoding', 'sheet', 'mapping'] as const;
const PROGRESS_MS = 5000;

interface Request {
  readonly file: StudyFile;
  readonly format: 'text' | 'json';
  readonly folder: ResultsFolder | undefined;
}

const explain = ({ out }: Given, { format }: Request, quote: StudyQuote): void =>
  out(format === 'json' ? JSON.stringify(studyExplanation(quote), null, 2) : studyExplainLines(quote).join('\n'));

const warn = ({ err }: Given, quote: StudyQuote): void => {
  for (const warning of quoteWarnings(quote)) err(warning);
};

const print = ({ out, err, now, frames }: Given, { format, folder }: Request, result: StudyResult): void => {
  out(format === 'json' ? studyJson(result, now()) : studyText(result, now()));
  if (folder && !frames) err(`The report is ${folder.report}`);
};

/** A trial loads only the tables and columns that these texts name. */
const textsOf = ({ spec: { cohort, steps } }: StudyFile): string[] => [
  cohort.sql,
  ...Object.values(cohort.criteria).map((condition) => `SELECT ${condition}`),
  ...Object.values(steps).flatMap((step) => {
    if (step.kind === 'sql') return step.sql;
    return step.kind === 'flow' || step.where === undefined ? [] : `SELECT ${step.where}`;
  }),
];

const rehearse = async (invocation: Given, request: Request): Promise<void> => {
  const { err, frames, signal, now } = invocation;
  const runs = runsOption(invocation);
  // Help and a group's studies must work where DuckDB is not installed.
  const { Rehearsal, studyPolicy } = await import('@scs/trial');
  const policy = await (await import('../../try/policy.ts')).policyOption(invocation);
  using records = await (await import('../../try/open.ts')).openFiles(invocation, textsOf(request.file).join('\n;'));
  const rehearsal = new Rehearsal(records, policy ?? studyPolicy(), now);
  // Python would show such lines as warnings, after the wait.
  const say = frames ? () => undefined : err;
  if (!policy) say("This assumes the policy study, where your budget is a year's. --policy names another.");
  const quote = await rehearsal.quote(request.file);
  if (invocation.flag('explain')) return explain(invocation, request, quote);
  warn(invocation, quote);
  let saidAt = 0;
  const onProgress = (step: string, done: number): void => {
    if (done > 0 && (!runs || now().getTime() - saidAt < PROGRESS_MS)) return;
    saidAt = now().getTime();
    say(`Rehearsing ${step}${done > 0 ? `: run ${done} of ${runs}` : ''}.`);
  };
  const result = await rehearsal.run(quote, { runs, signal, onProgress });
  await request.folder?.writeRehearsal(result, now());
  print(invocation, request, result);
};

const askGroup = async (invocation: Given, request: Request): Promise<void> => {
  const { file, folder } = request;
  const ofFiles = FILE_OPTIONS.find(invocation.text);
  if (ofFiles) throw new UsageError(`--${ofFiles} is about files. Give them with --data.`);
  const maxFee = option(invocation, 'max-fee', 'an amount of SYM, such as 12.5', (text) => formatSym(parseSym(text)));
  const options = { maxFee, saved: await folder?.savedRuns(), onProgress: progressPrinter(invocation) };
  if (invocation.flag('explain')) {
    const offline = isOffline(invocation);
    const quote = await new GroupStudy(file, invocation, { ...options, offline }).quote();
    if (offline || keysIfGiven(invocation) === undefined)
      invocation.err(
        "Warning: without a cluster and --keys, this can't see earlier runs, the owners' rules or approvals.",
      );
    return explain(invocation, request, quote);
  }
  // A forgotten --data or --explain must not spend a year's budget.
  if (!folder)
    throw new UsageError(
      'Give --explain for the cost, --data PATH for a rehearsal, or --out FOLDER to spend the budget.',
    );
  const onQuote = (quote: StudyQuote): Promise<void> => {
    warn(invocation, quote);
    return folder.create();
  };
  const finished = await new GroupStudy(file, invocation, { ...options, onQuote }).run();
  await folder.write(finished, keysOf(invocation));
  print(invocation, request, finished.result);
};

export const study = defineCommand({
  usage: `kubectl symphony study -f study.yaml --explain
kubectl symphony study -f study.yaml --data PATH... [--out FOLDER]
kubectl symphony study -f study.yaml --out FOLDER`,
  about: `Runs a study's steps within one total budget, and writes its report. Nothing is spent unless all steps can run.
Running it again pays only for the steps that are unfinished or changed. kubectl symphony new study writes a file.`,
  options: OPTIONS,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const path = invocation.required('file');
    const file =
      path === '-'
        ? readStudy(await invocation.input(), 'Standard input')
        : readStudy(await readText(path, 'a study'), path);
    const isRehearsal = invocation.texts('data').length > 0;
    const out = invocation.text('out');
    const folder = out === undefined ? undefined : await ResultsFolder.open(out, file, isRehearsal);
    await (isRehearsal ? rehearse : askGroup)(invocation, { file, format, folder });
  },
});
