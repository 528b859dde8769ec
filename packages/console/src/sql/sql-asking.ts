/** Quotes and asks the editor's SQL. A question goes on when its page is left or reloaded. */
import { inspect } from 'node:util';
import * as z from 'zod';
import type { Catalogue } from '@scs/protocol/catalogue';
import { usages } from '@scs/protocol/governance';
import { FitSpec } from '@scs/protocol/plan';
import type { FitOptions } from '@scs/client';
import { ScsError, UsageError } from '@scs/client/core';
import { fitColumnNames, type FitAnswer, type FitQuote } from '@scs/client/fit';
import { loadPostgres } from '@scs/client/postgres';
import {
  expectationsIn,
  messageIn,
  rethrowIn,
  type PrintableAnswer,
  type ReportQuote,
  type QuoteOptions,
  type ShownTable,
} from '@scs/client/sql';
import { SqlError, todayOf, type Report, type SqlSource } from '@scs/client/planner';
import type { ConsoleSettings } from '../settings.ts';
import type { ApiReply } from '../api.ts';
import type { FitChoice } from '../api-fit.ts';
import type { Asking, SqlApi, SqlQuestion } from '../api-sql.ts';
import { fitAnswerView, fitEstimateView } from './fit-view.ts';
import { FIELD_RULES, typedInput, typedName } from '../field-problems.ts';
import { request } from '../requests.ts';
import { answerView, estimateView } from './sql-view.ts';

/** A comma or a space before the next name serves as a semicolon does. */
const BETWEEN_FIGURES = /[;,\s]+(?=[a-z]+\s*=)|;/;

export interface SqlSources {
  readonly settings: ConsoleSettings;
  /** A group's `Session`, or a `Trial`. */
  readonly session: {
    rules(): Promise<{ readonly catalogue: Catalogue }>;
    tables(): Promise<ShownTable[]>;
    /** A trial lets a text name its table. */
    catalogueFor?(text: string): Promise<Catalogue>;
    plan(source: SqlSource): Promise<Report>;
    quote(source: SqlSource, options: QuoteOptions): Promise<ReportQuote>;
    ask(source: SqlSource, options: QuoteOptions): Promise<PrintableAnswer>;
  };
  readonly fitter: {
    quoteFit(source: SqlSource, options: FitOptions): Promise<FitQuote>;
    fit(source: SqlSource, options: FitOptions): Promise<FitAnswer>;
  };
  /** Returns errors that the user can fix as values. */
  toReply<T>(work: () => T | Promise<T>): Promise<ApiReply<T>>;
}

const setting = z.string().max(100);
export const SqlForm = z.object({
  sql: z.string(),
  namespace: typedName,
  usage: z.enum(usages),
  budget: setting,
  within: setting,
  questions: setting.default(''),
  vaults: z.string().default(''),
  quorum: setting,
  expect: setting.optional(),
  fresh: z.boolean(),
  fit: FitSpec.pick({ kind: true, label: true, time: true, event: true, by: true, until: true }).optional(),
});
const AskingId = z.object({ id: z.string().max(64) });
const PaidForm = SqlForm.extend({ ...AskingId.shape, maxFee: z.string().regex(/^\d{1,10}(\.\d{1,8})?$/) });
const KEPT_ANSWERS = 20;
const MAX_HOLD_MS = 1000;

const MAX_ACCURACY = 1e18;
const MAX_QUESTIONS = 1_000_000;
const MAX_QUORUM = 1000;
/** Matches 2.5 and 1,000. A comma that might be a decimal point does not match. */
const NUMBER = /^(\d*\.?\d+|[1-9]\d{0,2}(,\d{3})+)$/;

/** Takes "2.5", "±1,000" and "5 %". An empty field gives undefined. Throws UsageError. */
const numberOf = (text: string, maximum: number, problem: string): number | undefined => {
  const bare = text.replace(/^\s*±|%\s*$/, '').trim();
  if (bare === '') return undefined;
  const number = Number(bare.replaceAll(',', ''));
  if (NUMBER.test(bare) && number > 0 && number <= maximum) return number;
  throw new UsageError(problem);
};
const wholeNumberOf = (text: string, maximum: number, problem: string): number | undefined => {
  if (text.includes('.')) throw new UsageError(problem);
  return numberOf(text, maximum, problem);
};
const accuracyOf = (text: string): QuoteOptions['within'] => {
  const isShare = text.trimEnd().endsWith('%');
  const number = numberOf(text, isShare ? 100 : MAX_ACCURACY, FIELD_RULES.within);
  return isShare && number !== undefined ? `${number}%` : number;
};
const optionsOf = ({ budget, within, questions, quorum, ...plain }: z.infer<typeof SqlForm>): QuoteOptions => ({
  namespace: plain.namespace,
  usage: plain.usage,
  vaults: plain.vaults,
  fresh: plain.fresh,
  budget: numberOf(budget, 100, FIELD_RULES.budget),
  within: accuracyOf(within),
  questions: wholeNumberOf(questions, MAX_QUESTIONS, FIELD_RULES.questions),
  quorum: quorum === 'all' ? undefined : wholeNumberOf(quorum, MAX_QUORUM, FIELD_RULES.quorum),
});
const sourceOf = ({ sql }: Pick<SqlQuestion, 'sql'>): SqlSource => ({ text: sql, name: 'The statement' });

const fitOptionsOf = ({ kind, label, time, event, by, until }: FitChoice, options: QuoteOptions): FitOptions => {
  const { within: _within, questions: _questions, ...shared } = options;
  const isTimed = kind === 'survival' || kind === 'cox';
  if (isTimed && time && event) return { ...shared, kind, time, event, by: kind === 'cox' ? undefined : by, until };
  if (!isTimed && label) return { ...shared, kind, label, time: kind === 'poisson' ? time : undefined };
  const missing = isTimed ? 'the columns with the time and the event' : 'the column to predict';
  throw new ScsError('ManifestInvalid', `Choose ${missing}.`);
};

/** Throws SqlError. */
const rowColumnsOf = async ({ session, settings }: SqlSources, source: SqlSource): Promise<string[]> => {
  const catalogue = (await session.catalogueFor?.(source.text)) ?? (await session.rules()).catalogue;
  return fitColumnNames(source, catalogue, await loadPostgres(), todayOf(undefined, settings.now()));
};
export const rowColumns = (sources: SqlSources, input: unknown): Promise<string[]> =>
  rowColumnsOf(sources, sourceOf(request(SqlForm.pick({ sql: true }), input))).catch((error: unknown) => {
    if (error instanceof SqlError) return [];
    throw error;
  });

/**
 * Returns a question's estimate or its refusal. A refusal needs no cluster, so it comes before any
 * problem with one.
 */
export const quoteOf = async (sources: SqlSources, input: unknown): Promise<ReturnType<SqlApi['quote']>> => {
  const { session, fitter } = sources;
  const question = typedInput(SqlForm, input);
  try {
    if (question.fit) {
      // Columns can be chosen only from a valid statement, so its refusal comes first.
      await rowColumnsOf(sources, sourceOf(question));
      const options = fitOptionsOf(question.fit, optionsOf(question));
      return { estimate: fitEstimateView(await fitter.quoteFit(sourceOf(question), options)) };
    }
    const expect = expectationsIn(question.expect?.split(BETWEEN_FIGURES).filter((text) => text.trim()) ?? []);
    const quote = await session.quote(sourceOf(question), { ...optionsOf(question), expect });
    return { estimate: estimateView(quote, (await session.rules()).catalogue) };
  } catch (error) {
    if (error instanceof SqlError)
      return {
        refusal: { code: error.code, message: messageIn('console', error.reasonWording), position: error.position },
      };
    return rethrowIn('console')(error);
  }
};

/** The questions under way and the latest answers, by the page's id. Each id is asked once. */
export class Askings {
  readonly #sources: SqlSources;
  readonly #byId = new Map<string, Asking>();
  readonly #fetched = new WeakSet<Asking>();
  #nextChange = Promise.withResolvers<void>();

  constructor(sources: SqlSources) {
    this.#sources = sources;
  }

  /** Holds a call that would bring no news. A pause in the page would instead delay every answer. */
  async find(input: unknown): Promise<Asking | null> {
    const { id } = request(AskingId, input);
    const known = this.#byId.get(id);
    if (!known) return null;
    if (!known.outcome && this.#fetched.has(known)) await this.#untilChange();
    const asking = this.#byId.get(id) ?? known;
    this.#fetched.add(asking);
    return asking;
  }

  begin(input: unknown): Asking {
    const { id, maxFee, ...question } = typedInput(PaidForm, input);
    if (!this.#byId.has(id)) {
      const options = { ...optionsOf(question), maxFee };
      this.#forgetOldAnswers();
      this.#byId.set(id, { question });
      void this.#run(id, question, options);
    }
    return this.#byId.get(id)!;
  }

  async #untilChange(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    using _ = setTimeout(resolve, MAX_HOLD_MS);
    await Promise.race([this.#nextChange.promise, promise]);
  }

  #update(id: string, asking: Asking): void {
    this.#byId.set(id, asking);
    this.#nextChange.resolve();
    this.#nextChange = Promise.withResolvers();
  }

  #forgetOldAnswers(): void {
    const ended = [...this.#byId].filter(([, asking]) => asking.outcome);
    for (const [id] of ended.slice(0, -KEPT_ANSWERS)) this.#byId.delete(id);
  }

  async #run(id: string, question: SqlQuestion, options: QuoteOptions): Promise<void> {
    const { session, fitter, settings } = this.#sources;
    const source = sourceOf(question);
    const withProgress: QuoteOptions = {
      ...options,
      onProgress: (progress) => this.#update(id, { question, progress }),
    };
    const outcome = await this.#sources.toReply(async () => {
      try {
        if (question.fit)
          return fitAnswerView(await fitter.fit(source, fitOptionsOf(question.fit, withProgress)), settings);
        const answer = await session.ask(source, withProgress);
        return answerView(answer, (await session.rules()).catalogue, settings.now());
      } catch (cause) {
        if (cause instanceof ScsError) rethrowIn('console')(cause);
        settings.err(inspect(cause));
        throw new ScsError('Defect', 'The plugin failed. Its terminal has the details.');
      }
    });
    this.#update(id, { question, outcome });
  }
}
