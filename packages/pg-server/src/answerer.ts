/**
 * Gets a question's rows from the client library's session, which reuses stored results and
 * enforces the spending caps. The notes that `kubectl symphony` would print beside an answer go to
 * the PostgreSQL client as notices.
 */
import { formatSym, textsOf, type Note } from '@scs/protocol/core';
import type { AskOptions } from '@scs/client';
import { ScsError, type Settings as ClientSettings } from '@scs/client/core';
import {
  answerIn,
  askOptions,
  boundLines,
  explainLines,
  explanationOf,
  messageIn,
  notesIn,
  taskNotes,
  trimmedAnswer,
  type PostProcessor,
  type PrintableAnswer,
  type QuoteOptions,
  type ReportAnswer,
  type Session,
  type StatementResult,
} from '@scs/client/sql';
import type { Row } from '@scs/client/postgres';
import { BoundedMap } from '@scs/runtime';
import { errorNotes, priceNote, rowsOf, stateErrorOf, type Display } from './answers.ts';
import { withRulesInComments } from './rule-comments.ts';
import type { EnginePool } from './engine-pool.ts';
import { JSON_TYPE, type Period, type ServedReport, type Settings, type Shape } from './engine/calls.ts';
import { notice, sqlError, warning, type Notice } from './wire/errors.ts';

export type AskingSession = Pick<Session, 'rules' | 'tables' | 'quote' | 'ask' | 'spent'>;

export interface Caps {
  /** In base units of SYM. */
  readonly fee: bigint;
  /** In percent of your budget. */
  readonly budget: number;
}

export interface Asking {
  readonly question: ServedReport;
  readonly settings: Settings;
  readonly signal: AbortSignal;
  readonly notify: (notice: Notice) => void;
}

const REMEMBERED_RESULTS = 32;
const REMEMBERED_ANSWERS = 1000;

const shortText = ({ report }: ServedReport): string => report.source.text.replaceAll(/\s+/g, ' ').slice(0, 200);

/** Its methods throw SqlStateError, or the signal's reason. */
export class Answerer {
  readonly #session: AskingSession;
  readonly #caps: Caps;
  readonly #engines: EnginePool;
  readonly #terminal: Pick<ClientSettings, 'err' | 'now'>;
  /** A cache, because the intervals of a computed column take 199 runs of its statement. */
  readonly #results = new BoundedMap<string, StatementResult>(REMEMBERED_RESULTS);
  readonly #logged = new BoundedMap<string, true>(REMEMBERED_ANSWERS);
  readonly #periods: Record<string, Period> = {};

  /** The session must have these caps. */
  constructor(session: AskingSession, caps: Caps, engines: EnginePool, terminal: Pick<ClientSettings, 'err' | 'now'>) {
    this.#session = session;
    this.#caps = caps;
    this.#engines = engines;
    this.#terminal = terminal;
  }

  /** Takes up the catalogue in force, and the periods that the Vaults state. Throws ScsError. */
  async refresh(): Promise<void> {
    const [rules, tables] = await Promise.all([this.#session.rules(), this.#session.tables()]);
    const catalogue = withRulesInComments(rules.catalogue, tables);
    if (JSON.stringify(catalogue) !== JSON.stringify(this.#engines.catalogue)) this.#engines.catalogue = catalogue;
    for (const { table, vaults = [] } of tables) {
      const days = vaults.flatMap(({ period }) => (period ? [period.first, period.last] : [])).toSorted();
      if (days.length > 0) this.#periods[table.name] = { first: days[0]!, last: days.at(-1)! };
    }
  }

  periods(): Readonly<Record<string, Period>> {
    return this.#periods;
  }

  /** The row of scs.spending. */
  spending(): object {
    const { fee, budget } = this.#session.spent;
    return {
      spent_sym: formatSym(fee),
      cap_sym: formatSym(this.#caps.fee),
      spent_budget_percent: Number(budget.toFixed(2)),
      cap_budget_percent: this.#caps.budget,
    };
  }

  checkSettings(settings: Settings): void {
    this.#options(settings);
  }

  #options(settings: Settings): AskOptions {
    const text = (name: string): string | undefined => settings[`scs.${name}`] || undefined;
    const texts = (name: string): string[] =>
      text(name)
        ?.split(';')
        .map((part) => part.trim()) ?? [];
    try {
      return askOptions({ text, texts, flag: (name) => text(name) === 'on', now: this.#terminal.now });
    } catch (error) {
      throw error instanceof ScsError ? sqlError('invalidParameterValue', messageIn('serve', error.wording)) : error;
    }
  }

  async #withSession<T>({ settings, signal, notify }: Asking, work: (options: QuoteOptions) => Promise<T>): Promise<T> {
    try {
      return await work({
        ...this.#options(settings),
        signal,
        onProgress: ({ task, state, why }) => {
          const reason = why ? `: ${why}` : '';
          notify(notice(`task/${task} ${state}${reason}`));
        },
      });
    } catch (error) {
      signal.throwIfAborted();
      throw error instanceof ScsError ? stateErrorOf(error) : error;
    }
  }

  async explain(asking: Asking, { types }: Shape): Promise<Row[]> {
    const { report, notices } = asking.question;
    const quote = await this.#withSession(asking, (options) => this.#session.quote(report, options));
    const explanation = explanationOf(quote, 'serve');
    const warnings = [...notices.map(({ message }) => message), ...explanation.warnings];
    if (types[0] === JSON_TYPE) return [[JSON.stringify({ ...explanation, warnings }, null, 2)]];
    const lines = explainLines(quote, 'serve');
    const unsaid = warnings.filter((one) => !lines.some((line) => line.includes(one)));
    return [...unsaid, ...lines].map((line) => [line]);
  }

  #postProcessor(signal: AbortSignal): PostProcessor {
    return async (statement, answers) => {
      const releases = answers.map(({ release }) => [release.task, release.createdAt]);
      const key = JSON.stringify([statement.text, statement.showsFaintCells, releases]);
      const cells = answers.map(trimmedAnswer);
      const result = this.#results.get(key) ?? (await this.#engines.call(signal, 'result', statement, cells));
      this.#results.set(key, result);
      return result;
    };
  }

  async ask(asking: Asking): Promise<Row[]> {
    const { question, signal, notify } = asking;
    let isPaid = false;
    let quoteWarnings: Notice[] = [];
    const answer = await this.#withSession(asking, (options) =>
      this.#session.ask(question.report, {
        ...options,
        answer: this.#postProcessor(signal),
        onQuote: (quote) => {
          for (const one of question.notices) notify(one);
          if (quote.isStored) return;
          isPaid = true;
          quoteWarnings = notesIn('serve', quote.warnings).map(({ severity, text }) =>
            severity === 'info' ? notice(text) : warning(text),
          );
          for (const one of [notice(priceNote(quote)), ...quoteWarnings]) notify(one);
          this.#terminal.err(`${priceNote(quote)} ${shortText(question)}`);
        },
      }),
    );
    const said = [...question.notices, ...quoteWarnings];
    const isNew = ({ message }: Notice): boolean => said.every((one) => one.message !== message);
    const notices = this.#noticesOf(answerIn('serve', answer), question).filter(isNew);
    for (const one of notices) notify(one);
    this.#logNotices(question, answer, [...said, ...notices], isPaid);
    if (isPaid) this.#logSpending();
    return rowsOf(answer.statements[0]!.result, question);
  }

  #noticesOf(answer: PrintableAnswer, display: Display): Notice[] {
    const table = answer.tables[0]!;
    const explanations = [
      ...boundLines(table.result),
      ...errorNotes(table.result, display),
      ...textsOf(taskNotes(answer, this.#terminal.now())),
    ];
    const asNotice = ({ severity, text }: Note): Notice => (severity === 'critical' ? warning(text) : notice(text));
    return [...textsOf(answer.warnings).map(warning), ...table.notes.map(asNotice), ...explanations.map(notice)];
  }

  /**
   * Repeats the notices on the server's terminal, because pandas and dashboards don't show them.
   * The notices of a stored answer are logged again only if its warnings change. They can't be skipped, because a
   * client that timed out while paying gets its answer as a stored one.
   */
  #logNotices(question: ServedReport, answer: ReportAnswer, notices: readonly Notice[], isPaid: boolean): void {
    const tasks = answer.statements[0]!.answers.map(({ release }) => release.task);
    const key = JSON.stringify([question.report.source.text, question.notices, tasks, textsOf(answer.warnings)]);
    const isNew = !this.#logged.get(key);
    this.#logged.set(key, true);
    if (!isPaid && !isNew) return;
    if (!isPaid) this.#terminal.err(`Stored answer: ${shortText(question)}`);
    const lines = notices.map(({ severity, message }) => `${severity === 'WARNING' ? 'Warning' : 'Note'}: ${message}`);
    for (const line of new Set(lines)) this.#terminal.err(line);
  }

  #logSpending(): void {
    const { fee, budget } = this.#session.spent;
    const budgets = `${Number(budget.toFixed(2))}% of ${this.#caps.budget}%`;
    const fees = this.#caps.fee > 0n ? `${formatSym(fee)} of ${formatSym(this.#caps.fee)} SYM, and ` : '';
    this.#terminal.err(`Spent so far: ${fees}${budgets} in budget.`);
  }
}
