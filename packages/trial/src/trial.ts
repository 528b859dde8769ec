/**
 * Asks questions of a trial's records as a `Session` asks a group, and compares each answer with the truth. Every
 * question finds the whole budget, and gets new noise.
 *
 *   using records = await fileRecords({ data: ['north.csv', 'south.csv'] });
 *   const answer = await new Trial(records).ask({ text, name: 'The statement' });
 */
import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { ifSettable, mention, msg, noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import { ignoring } from '@scs/client/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Policy } from '@scs/protocol/governance';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { asksEachSite, planReport, todayOf, type Report, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import {
  ask,
  costOf,
  domainObject,
  findBounds,
  placedReport,
  placementOf,
  quoteOf,
  reportQuoteContext,
  shownTable,
  termsOf,
  withCellLosses,
  withLifts,
  type PrintableAnswer,
  type ReportQuote,
  type QuoteOptions,
  type ReportAnswer,
  type ShownTable,
} from '@scs/client/sql';
import { adviceOn } from './advice.ts';
import { Comparison } from './comparison.ts';
import { withCoveredDays } from './covered-days.ts';
import { Scratch } from './files/scratch.ts';
import { LocalGroup, type RunnerOptions } from './local-group.ts';
import { missNotes } from './misses.ts';
import { offersOf } from './offers.ts';
import { plainTruth, type Truth } from './plain/index.ts';
import { chargeOf, productionPolicy } from './policy.ts';
import type { Snapshots, StoredTable, TrialRecords, TrialSnapshot, TrialVault } from './records.ts';
import { namedAsIn, withSharedName } from './table-names.ts';
import { fileNameForSeveral, unaskedWarnings, withoutUnasked, withUnknownNames } from './unasked.ts';
import { unitNotes } from './units/notes.ts';

export interface TrialOptions extends QuoteOptions, Pick<RunnerOptions, 'seed' | 'noise'> {
  /** Answers so many times, for each number's typical error and coverage. */
  readonly runs?: number | undefined;
}

export const TRIAL_WARNING = noteOf(
  'local-trial',
  'This is a trial on this machine: it shows the truth, and protects nothing.',
);
const DUMMY_WARNING = noteOf(
  'dummy-data',
  'This is dummy data: the rows are made up, and no number says anything about real people.',
);

interface Planned {
  readonly report: Report;
  readonly catalogue: Catalogue;
  readonly vaults: readonly TrialVault[];
  readonly renamed: (table: string) => string;
}

/** The Vaults that a question asks, and their rows. */
interface Asked {
  readonly group: LocalGroup;
  readonly catalogue: Catalogue;
  readonly stored: readonly StoredTable[];
  readonly isDummy: boolean;
  /** Warnings about the Vaults that are not asked because they lack a table. */
  readonly warnings: readonly Note[];
}

const tooFewPeople = (vaults: readonly TrialVault[], { quoteContext }: ReportQuote): ScsError | undefined => {
  const { threshold } = quoteContext.setting;
  const asked = vaults.filter(({ vault }) => quoteContext.vaults.some((one) => one.vault === vault));
  const people = asked.reduce((sum, vault) => sum + vault.people, 0);
  if (people >= threshold) return undefined;
  return new ScsError(
    'TooFewPeople',
    msg`The files have ${people} ${people === 1 ? 'person' : 'people'}, and a group shows no number about fewer than ${threshold}. Check ${mention('subject')}, or give files with more people.${ifSettable(msg` To develop a statement without them, leave out ${mention('data')} and give ${mention('catalogue')}.`)}`,
  );
};

interface Member {
  readonly vault: string;
  /** Its first table, and the further ones. */
  readonly domain: string;
  readonly tables: readonly string[];
  readonly snapshot: TrialSnapshot | undefined;
}

/** The quoted Vaults. A Vault of a join stands on one side, whatever other tables it has. */
const membersOf = ({ vaults, report }: Planned, { quoteContext }: ReportQuote, snapshots: Snapshots): Member[] =>
  quoteContext.vaults.map(({ vault }) => {
    const side = quoteContext.terms.joined?.find((member) => member.vault === vault)?.domain;
    const otherSides = report.join?.sides.map(({ table }) => table.name).filter((name) => name !== side) ?? [];
    const own = vaults.find((one) => one.vault === vault)?.tables ?? [];
    const [domain = '', ...tables] = own.filter((name) => !otherSides.includes(name));
    return { vault, domain, tables, snapshot: snapshots.get(vault) };
  });

const isOfMember = ({ vault, table }: StoredTable, members: readonly Member[]): boolean =>
  members.some((one) => one.vault === vault && [one.domain, ...one.tables].includes(table));

/** Each statement's truth, with notes on where SCS differs from it even without noise. */
const truthsOf = async (
  answer: ReportAnswer,
  report: Report,
  { group, catalogue, stored, isDummy }: Asked,
  signal?: AbortSignal,
): Promise<Truth[]> => {
  const postgres = await loadPostgres();
  const { statements } = report;
  // A LIMIT may cut other rows without noise, so each statement is also answered without it.
  const unlimited = statements.map((one) => ({ ...one, postProcessing: one.unlimitedPostProcessing }));
  const doubledReport = { ...report, statements: [...statements, ...unlimited] };
  const doubledAnswer = { ...answer, statements: [...answer.statements, ...answer.statements] };
  const own = await group.truth(doubledReport, postgres, doubledAnswer);
  using scratch = await Scratch.open(signal);
  const tables = tablesOf(catalogue).filter(({ name }) => stored.some(({ table }) => table === name));
  const sources = { scratch, postgres, stored, tables };
  // `own` has SCS's results without noise. `plainTruth` compares them with ordinary SQL's.
  const truths: Truth[] = [];
  for (const [i, statement] of statements.entries()) {
    const truth = await plainTruth(statement, [own[i]!, own[statements.length + i]!], sources);
    const ofUnits = isDummy || statement.blocks.length === 0 ? [] : await unitNotes(statement.text, sources);
    truths.push({ ...truth, notes: [...ofUnits, ...truth.notes] });
  }
  return truths;
};

/**
 * The planner guesses these notes from the catalogue. A trial on files drops them, because it
 * checks the rows themselves.
 */
const SEEN_IN_ROWS = new Set<NoteCode>(['currencies-listed']);

/** These notes of a quote stay with the answer, as they do in a group. */
export const isAboutOutsideValues = ({ code }: Note): boolean => code === 'values-clamped' || code === 'values-dropped';

const comesFirst = ({ code }: Note): boolean => code === 'differs-from-database';

/** Noise can make a run fail, as by a bound that puts the accuracy out of reach. */
const unlessRefused = ignoring('AccuracyUnreachable', 'SqlFailed', 'SqlTooManyCells');

/** Answers the question with the noise of one run. */
type Draw = (run: number) => Promise<ReportAnswer>;

interface AnsweredRun {
  readonly run: number;
  readonly answer: ReportAnswer;
}

/** If all runs are refused, the last one throws its reason. */
const firstAnsweredRun = async (draw: Draw, runs: number): Promise<AnsweredRun> => {
  for (let run = 0; ; run++) {
    const mayTryAgain = run + 1 < runs;
    const answer = await (mayTryAgain ? draw(run).catch(unlessRefused) : draw(run));
    if (answer) return { run, answer };
  }
};

/** Compares each table of the `first` answer with its truth, over all runs that are not refused. */
const compareRuns = async (
  first: AnsweredRun,
  truths: readonly Truth[],
  draw: Draw,
  runs: number,
): Promise<Comparison[]> => {
  const comparisons = first.answer.tables.map(({ result }, i) => new Comparison(result, truths[i]!.results));
  for (let run = first.run; run < runs; run++) {
    const drawn = run === first.run ? first.answer : await draw(run).catch(unlessRefused);
    for (const [i, { result }] of drawn?.tables.entries() ?? []) comparisons[i]?.add(result);
  }
  return comparisons;
};

const runsNote = ({ leastShown }: Comparison, runs: number): Note[] => {
  const text = `Error and coverage are of the runs that showed a number. For one number, these were ${leastShown} of ${runs}.`;
  return leastShown < runs ? [noteOf('runs-without-number', text)] : [];
};

/** The answer's statements, with the sums that its last Task has under its bounds without noise. */
const statementsWithoutNoise = async (
  { paid, statements }: ReportAnswer,
  { text }: SqlSource,
  group: LocalGroup,
): Promise<ReportAnswer['statements']> => {
  const { plan, epsilon } = paid.at(-1)!;
  const exact = await group.exactAnswers({ text, plan, epsilon });
  return statements.map((one) => ({
    ...one,
    answers: one.answers.map((answer) => ({
      ...answer,
      sums: exact[plan.statements.indexOf(answer.planned)]!.sums,
    })),
  }));
};

/** The facts that a trial has found about one table of an answer. */
interface TableCheck {
  readonly truth: Truth;
  readonly comparison: Comparison;
  readonly misses: readonly Note[];
}

export class Trial {
  readonly #records: TrialRecords;
  readonly #policy: Policy;
  readonly #now: () => Date;

  /** The caller closes the records. */
  constructor(records: TrialRecords, policy = productionPolicy(), now = () => new Date()) {
    this.#records = records;
    this.#policy = policy;
    this.#now = now;
  }

  /** The line that says what an answer is worth. */
  get warning(): Note {
    return this.#records.isDummy ? DUMMY_WARNING : TRIAL_WARNING;
  }

  rules(): Promise<{ readonly catalogue: Catalogue; readonly policy: Policy }> {
    return Promise.resolve({ catalogue: this.#records.catalogue, policy: this.#policy });
  }

  tables(): Promise<ShownTable[]> {
    return this.#shownTables(this.#records.catalogue, this.#records.vaults());
  }

  /** Like `rules` and `tables`, but a table of several files does not have the name of one, and has its days. */
  async overview(): Promise<{ readonly catalogue: Catalogue; readonly tables: ShownTable[] }> {
    const { catalogue, renamed } = withSharedName(this.#records);
    const vaults = this.#records.vaults().map((vault) => ({ ...vault, tables: vault.tables.map(renamed) }));
    const stored = this.#records.stored?.map((one) => ({ ...one, table: renamed(one.table) })) ?? [];
    return { catalogue, tables: await withCoveredDays(await this.#shownTables(catalogue, vaults), stored) };
  }

  #shownTables(catalogue: Catalogue, vaults: readonly TrialVault[]): Promise<ShownTable[]> {
    const { isDummy } = this.#records;
    const policy = this.#policy;
    const offers = offersOf(vaults, catalogue, policy);
    const shown = async (table: Table): Promise<ShownTable> =>
      shownTable(table, isDummy ? undefined : await offers.vaultSlots(domainObject(table)), { catalogue, policy });
    return Promise.all(tablesOf(catalogue).map(shown));
  }

  /** The catalogue with the name that the text gives to a table of files. */
  async catalogueFor(text: string): Promise<Catalogue> {
    return namedAsIn({ text, name: 'The statement' }, this.#records, await loadPostgres()).catalogue;
  }

  /** Throws ScsError. */
  async plan(source: SqlSource): Promise<Report> {
    return (await this.#planned(source, {})).report;
  }

  async #planned(given: SqlSource, options: Pick<QuoteOptions, 'today'>): Promise<Planned> {
    const postgres = await loadPostgres();
    const { source, catalogue, renamed } = namedAsIn(given, this.#records, postgres);
    const planned = withUnknownNames(this.#records, given.text, () =>
      planReport(source, catalogue, postgres, todayOf(options.today, this.#now())),
    );
    if (!planned.table) {
      const names = tablesOf(withSharedName(this.#records).catalogue).map(({ name }) => name);
      throw new ScsError('SqlUnknownName', `The statement reads no table. The tables are ${names.join(', ')}.`);
    }
    const vaults = this.#records.vaults(planned).map((vault) => ({ ...vault, tables: vault.tables.map(renamed) }));
    const placement = await placementOf(planned, offersOf(vaults, catalogue, this.#policy), this.#policy);
    const report = await placedReport(planned, placement, catalogue);
    return { report, catalogue, vaults, renamed };
  }

  #withoutGuesses(notes: readonly Note[]): Note[] {
    return notes.filter(({ code }) => this.#records.isDummy || !SEEN_IN_ROWS.has(code));
  }

  async #quoted({ report, catalogue, vaults }: Planned, options: QuoteOptions): Promise<ReportQuote> {
    const offers = offersOf(vaults, catalogue, this.#policy);
    const context = await reportQuoteContext(report, this.#policy, termsOf(options, undefined, report), offers);
    const quote = await quoteOf(
      report,
      { ...options, keepsLimit: true },
      withCellLosses(withoutUnasked(context)),
      this.#now(),
    );
    const warnings = this.#withoutGuesses(quote.warnings);
    const unclear = asksEachSite(report)
      ? undefined
      : fileNameForSeveral(this.#records, vaults, report.tables, quote.quoteContext);
    return { ...quote, warnings, obstacle: quote.obstacle ?? tooFewPeople(vaults, quote) ?? unclear };
  }

  /** The price and the errors that a group would quote. Throws ScsError. */
  async quote(source: SqlSource, options: QuoteOptions = {}): Promise<ReportQuote> {
    return withLifts(await this.#quoted(await this.#planned(source, options), options), options.expect);
  }

  /** Throws ScsError, or the reason of `options.signal`. */
  async ask(source: SqlSource, options: TrialOptions = {}): Promise<PrintableAnswer> {
    return this.#withGroup(source, options, (asked, quote) => this.#compared(asked, quote, options));
  }

  /** Lets `reader` read the noised sums of each run, and then the same sums without noise. */
  read<T>(source: SqlSource, options: TrialOptions, reader: (answer: Pick<ReportAnswer, 'statements'>) => T) {
    const { runs = 1, seed = randomUUID(), signal } = options;
    return this.#withGroup(source, options, async ({ group }, { preparation }) => {
      const postgres = await loadPostgres();
      const draw = (run: number) => ask(preparation, group.runner({ seed: `${seed} ${run}` }), postgres);
      const first = await draw(0);
      const drawn = [reader(first)];
      while (drawn.length < runs) {
        await setImmediate(undefined, signal && { signal });
        drawn.push(reader(await draw(drawn.length)));
      }
      const statements = await statementsWithoutNoise(first, source, group);
      return { drawn, truth: reader({ statements }), warnings: first.warnings };
    });
  }

  findBounds(source: SqlSource, options: TrialOptions): ReturnType<typeof findBounds> {
    return this.#withGroup(source, options, ({ group }, quote) => findBounds(quote.preparation, group.runner(options)));
  }

  /** Plans and quotes a question, and runs `work` while the snapshots of its Vaults are open. */
  async #withGroup<T>(
    source: SqlSource,
    options: TrialOptions,
    work: (asked: Asked, quote: ReportQuote) => Promise<T>,
  ): Promise<T> {
    const planned = await this.#planned(source, options);
    const quote = await this.#quoted(planned, options);
    if (quote.obstacle) throw quote.obstacle;
    options.onQuote?.(quote);
    return this.#records.withSnapshots(planned.report, async (snapshots, all) => {
      const { usage, minimum } = quote.quoteContext.terms;
      const vaults = membersOf(planned, quote, snapshots);
      const group = new LocalGroup({ catalogue: planned.catalogue, policy: this.#policy, vaults, usage, minimum });
      const stored = all
        .map((one) => ({ ...one, table: planned.renamed(one.table) }))
        .filter((one) => isOfMember(one, vaults));
      const warnings = unaskedWarnings(this.#records, planned.vaults, planned.report.tables, quote.quoteContext);
      return work({ group, catalogue: planned.catalogue, stored, warnings, isDummy: this.#records.isDummy }, quote);
    });
  }

  /** The answer's tables, with each number's truth and with the trial's notes. */
  #checkedTables(
    answer: ReportAnswer,
    checks: readonly TableCheck[],
    options: TrialOptions,
  ): PrintableAnswer['tables'] {
    const isDefaultBudget = [options.budget, options.epsilon, options.within].every((one) => one === undefined);
    return answer.tables.map((table, i) => {
      const { truth, comparison, misses } = checks[i]!;
      const advice = adviceOn(table.result, isDefaultBudget && !answer.statements[i]!.missedTarget);
      return {
        ...table,
        result: comparison.result,
        notes: [
          ...this.#withoutGuesses(table.notes),
          ...truth.notes.filter((note) => !comesFirst(note)),
          ...misses,
          ...advice,
          ...runsNote(comparison, options.runs ?? 0),
        ],
      };
    });
  }

  /** Answers with noise, and compares the first run that is not refused with the truth. */
  async #compared(asked: Asked, quote: ReportQuote, options: TrialOptions): Promise<PrintableAnswer> {
    const { runs, seed, noise = true, signal } = options;
    const { preparation, quoteContext } = quote;
    const postgres = await loadPostgres();
    const draw = async (run: number): Promise<ReportAnswer> => {
      // Yield to the event loop. A run might never do so, and an abort could then not arrive.
      if (run > 0) await setImmediate(undefined, signal && { signal });
      const seeded = seed === undefined ? {} : { seed: `${seed} ${run}` };
      return ask(preparation, asked.group.runner({ ...seeded, noise, now: this.#now }), postgres);
    };
    const first = await firstAnsweredRun(draw, runs ?? 1);
    const { answer } = first;

    const report = await asked.group.withTrueFindings(preparation.report, postgres, answer);
    const truths = await truthsOf(answer, report, asked, signal);
    const comparisons = await compareRuns(first, truths, draw, runs ?? 0);
    const checks: TableCheck[] = [];
    for (const [i, comparison] of comparisons.entries()) {
      const misses = await missNotes({ group: asked.group, report, answer }, i, comparison.result);
      checks.push({ truth: truths[i]!, comparison, misses });
    }

    const cost = costOf(answer.paid, quoteContext);
    return {
      warnings: [
        ...truths.flatMap(({ notes }) => notes.filter(comesFirst)),
        this.warning,
        ...asked.warnings,
        ...quote.warnings.filter(isAboutOutsideValues),
        ...answer.warnings,
      ],
      tasks: answer.tasks,
      tables: this.#checkedTables(answer, checks, options),
      trial: {
        dummyData: this.#records.isDummy,
        runs,
        ...chargeOf(cost.rho, quoteContext),
        vaults: quoteContext.vaults.length,
        privacyLoss: cost.privacyLoss,
      },
    };
  }
}
