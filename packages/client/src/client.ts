/** The library's client checks a program's options, and gives a session's answers as objects. */
import * as z from 'zod';
import { formatSym, parseSym } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import { FitSpec } from '@scs/protocol/plan';
import type { SqlSource } from '@scs/planner';
import type { Answer } from './api/answer.ts';
import type { Client } from './api/client.ts';
import type { AskOptions, ConnectOptions, FitOptions } from './api/options.ts';
import { UsageError } from './errors.ts';
import { allNotesOfFit, fitIn, plainFit } from './fit/answer.ts';
import { fitExplanationOf } from './fit/output/explain.ts';
import { fitLines } from './fit/output/text.ts';
import { readPublicFile } from './keys/key-folder.ts';
import { Session } from './session.ts';
import { withoutThreshold, type Quote } from './sql/quote/quote.ts';
import { keysIfGiven, type SettingName, type Settings } from './settings.ts';
import { answerCsv } from './sql/output/csv.ts';
import { explanationOf } from './sql/output/explain.ts';
import { allNotesOf, answerOf } from './sql/output/json.ts';
import type { PrintableAnswer } from './sql/output/printable-answer.ts';
import { tableJson } from './sql/output/tables.ts';
import { answerLines } from './sql/output/text.ts';
import { failedChecks } from './verify/check.ts';
import { answerIn, rethrowIn, textsIn, type Tool } from './sql/output/tools.ts';

const decimal = (places: number, example: string) => {
  const error = `Give a text with at most ${places} decimals, such as '${example}'`;
  return z.string({ error }).regex(new RegExp(`^\\d{1,10}(\\.\\d{1,${places}})?$`), { error });
};
const text = z.string().min(1);
const amount = decimal(8, '12.5');
const callback = z.custom((value) => typeof value === 'function', 'Give a function');

const ConnectSchema = z
  .strictObject({
    keys: text,
    genesis: text,
    kubeconfig: text,
    context: text,
    namespace: text,
    systemNamespace: text,
    chainUrl: z.url(),
    cap: z.strictObject({ fee: amount, budget: z.number().min(0) }).partial(),
    onWarning: callback,
  } satisfies Record<keyof ConnectOptions, z.ZodType>)
  .partial();

const isPercentage = (share: string): boolean =>
  /^\d+(\.\d+)?%$/.test(share) && Number.parseFloat(share) > 0 && Number.parseFloat(share) <= 100;

const AskFields = z
  .strictObject({
    budget: z.number().positive().max(100),
    epsilon: decimal(6, '0.5'),
    within: z.union([z.number().positive(), z.string().refine(isPercentage, "Expected a share such as '2%'")]),
    questions: z.int().positive().max(1_000_000),
    bounds: z.record(text, z.number().positive().max(1e18)),
    lookups: z.record(
      text,
      z.array(z.record(text, z.union([z.string(), z.number(), z.bigint(), z.boolean()]).nullish())),
    ),
    models: z.record(text, z.looseObject({})),
    expect: z.record(z.string(), z.union([z.string(), z.number()])),
    fresh: z.boolean(),
    waitForApproval: z.boolean(),
    today: text,
    usage: z.enum(usages),
    vaults: z.string(),
    quorum: z.int().positive().max(1000),
    minimum: z.int().positive().max(1_000_000),
    maxFee: amount,
    name: text,
    signal: z.instanceof(AbortSignal),
    onProgress: callback,
  } satisfies Record<keyof AskOptions, z.ZodType>)
  .partial();
const hasOneBudget = z.refine<Pick<AskOptions, 'budget' | 'epsilon'>>(
  ({ budget, epsilon }) => budget === undefined || epsilon === undefined,
  'Give budget or epsilon, not both',
);
const AskSchema = AskFields.check(hasOneBudget);
const FitSchema = AskFields.omit({ within: true, questions: true, bounds: true, models: true })
  .extend({
    ...FitSpec.omit({ columns: true, method: true, revision: true }).shape,
    clip: z.boolean().optional(),
  })
  .check(hasOneBudget);

/**
 * Throws UsageError for an unknown or invalid option. A misspelt limit must not pass in silence,
 * and JavaScript has no compiler to catch it.
 */
const checkOptions = <Options>(schema: z.ZodType, options: Options): Options => {
  const { error } = schema.safeParse(options);
  if (error) throw new UsageError(`The options are not valid:\n${z.prettifyError(error)}`);
  return options;
};

const settingsOf = ({ systemNamespace, chainUrl, onWarning, ...options }: ConnectOptions): Settings => {
  const texts: Partial<Record<SettingName, string | undefined>> = {
    ...options,
    'system-namespace': systemNamespace,
    'chain-url': chainUrl,
  };
  return {
    text: (name) => texts[name],
    variable: (name) => process.env[name] || undefined,
    flag: () => false,
    err: onWarning ?? ((line) => void process.stderr.write(`${line}\n`)),
    now: () => new Date(),
    signal: new AbortController().signal,
  };
};

const answerFrom = <R>(tool: Tool, given: PrintableAnswer): Answer<R> => {
  const answer = answerIn(tool, given);
  const plain = answerOf(answer, new Date());
  const rows = plain.statements[0]?.rows ?? [];
  const csv = () => `${answerCsv(answer)}\n`;
  const text = () => answerLines(answer, new Date()).join('\n');
  const whole: Answer = { ...plain, rows, allNotes: allNotesOf(answer, new Date()), csv, text };
  return whole as Answer<R>;
};

const sourceOf = (sql: string): SqlSource => {
  if (typeof sql !== 'string') throw new UsageError('Give the statement as a text.');
  return { text: sql, name: 'The statement' };
};

const fitOptions = (options: FitOptions): FitOptions => checkOptions(FitSchema, options);
const askOptions = (options: AskOptions = {}): AskOptions => checkOptions(AskSchema, options);

/** Reads the group's catalogue and policy, so that a wrong option shows here. */
const openSession = async (options: ConnectOptions, settings: Settings): Promise<Session> => {
  const { fee, budget } = options.cap ?? {};
  const session = new Session(settings, { cap: { fee: fee === undefined ? undefined : parseSym(fee), budget } });
  const keys = keysIfGiven(settings);
  await Promise.all([session.rules(), keys === undefined ? undefined : readPublicFile(keys)]);
  return session;
};

/** The client's notes and errors name options as `tool` spells them. */
export const connectAs = async (tool: 'library' | 'python', options: ConnectOptions): Promise<Client> => {
  const settings = { ...settingsOf(checkOptions(ConnectSchema, options)), tool };
  const rethrow = rethrowIn(tool);
  const session = await openSession(options, settings).catch(rethrow);
  const onQuote = ({ warnings }: Quote): void => {
    for (const warning of textsIn(tool, withoutThreshold(warnings))) settings.err(`Warning: ${warning}`);
  };
  return {
    tables: async () => (await session.tables().catch(rethrow)).map(tableJson),
    explain: async (sql, given) =>
      explanationOf(await session.quote(sourceOf(sql), askOptions(given)).catch(rethrow), tool),
    ask: async (sql, given) =>
      answerFrom(tool, await session.ask(sourceOf(sql), { ...askOptions(given), onQuote }).catch(rethrow)),
    stored: async (sql, given) => {
      const answer = await session.stored(sourceOf(sql), askOptions(given)).catch(rethrow);
      return answer && answerFrom(tool, answer);
    },
    open: async (task, given) => answerFrom(tool, await session.open(task, given).catch(rethrow)),
    fit: async (sql, given) => {
      const answer = fitIn(tool, await session.fit(sourceOf(sql), { ...fitOptions(given), onQuote }).catch(rethrow));
      return {
        ...plainFit(answer, new Date()),
        allNotes: allNotesOfFit(answer, new Date()),
        text: () => fitLines(answer, new Date()).join('\n'),
      };
    },
    explainFit: async (sql, given) =>
      fitExplanationOf(await session.quoteFit(sourceOf(sql), fitOptions(given)).catch(rethrow), tool),
    verify: async (task, given) => {
      const { found, checks } = await session.verify(task, given).catch(rethrow);
      return { ok: failedChecks(checks).length === 0, pinned: found.pinned, checks };
    },
    get spent() {
      return { fee: formatSym(session.spent.fee), budget: session.spent.budget };
    },
  };
};

export const connect = (options: ConnectOptions = {}): Promise<Client> => connectAs('library', options);
