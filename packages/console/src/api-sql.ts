/** The part of the console's API that is about SQL. Like api.ts, the page compiles it too. */
import type { FitChoice, FitForecastView, FitView } from './api-fit.ts';

export interface ColumnView {
  readonly name: string;
  /** The name as SQL needs it, in quotes if it is a keyword. */
  readonly sqlName: string;
  readonly type: string;
  readonly unit?: string | undefined;
  readonly description: string;
  /** How finely it may be asked. Empty if there is no limit. */
  readonly granularity: string;
  readonly groupable: boolean;
  readonly values?: readonly string[] | undefined;
}
/** Both days belong to it. */
export interface Period {
  readonly first: string;
  readonly last: string;
}
export interface TableView extends Pick<ColumnView, 'name' | 'sqlName' | 'description'> {
  readonly columns: readonly ColumnView[];
  /** The Vaults that serve the table. Absent if no cluster shows them. */
  readonly vaults?: readonly { readonly vault: string; readonly period?: Period | undefined }[] | undefined;
  /** Your own rule in each Vault that has one for you. */
  readonly rules?: readonly { readonly vault: string; readonly lines: readonly string[] }[] | undefined;
}

/** Empty fields take the defaults of `kubectl symphony sql`. */
export interface SqlQuestion {
  readonly sql: string;
  readonly namespace: string;
  readonly usage: string;
  /** The privacy budget for this question, in percent of the user's budget. */
  readonly budget: string;
  /** The target error: a share such as `2%`, or a number in the column's unit. */
  readonly within: string;
  /** The number of questions that the remaining budget must last for. */
  readonly questions?: string;
  /** Selects the Vaults to ask, as in `region=north`. */
  readonly vaults?: string;
  /** The fewest Vaults that must answer. */
  readonly quorum: string;
  /** Figures for the forecast of a lift, as in `people=20000; rate=5%`. They change no answer. */
  readonly expect?: string | undefined;
  /** Whether to ask again even if the answer is stored. */
  readonly fresh: boolean;
  /** Fits this model to the statement's rows. */
  readonly fit?: FitChoice | undefined;
}
/** All that a question has beside its text, and that a saved file keeps. */
export type QuestionSettings = Omit<SqlQuestion, 'sql' | 'namespace' | 'fresh' | 'expect'>;
export interface SqlRefusal {
  readonly code: string;
  readonly message: string;
  /** Counts UTF-16 units of the text from zero. */
  readonly position: number;
}
export interface Unit {
  readonly unit?: string | undefined;
  /** Set if the numbers are cents: the currency's symbol, or empty if the currency is unknown. */
  readonly currency?: string | undefined;
}
export interface ExpectedError extends Unit {
  readonly column: string;
  /** The sum that has this error, if the column is only computed from it. */
  readonly from?: string | undefined;
  /**
   * Half the width of the 95 % confidence interval. Absent until the contribution bound, the most
   * that one person may add, is found.
   */
  readonly halfWidth?: number | undefined;
  /** The same half width, as a multiple of the contribution bound. */
  readonly timesBound: number;
  /** The error as a share of a typical cell, once its size is known. */
  readonly percent?: number | undefined;
}
/** Which effect a lift can detect, in sentences. */
export interface LiftView {
  readonly column: string;
  readonly verdict: string;
  readonly assumes: readonly string[];
  readonly smaller?: { readonly heading: string; readonly remedies: readonly string[] };
}
export interface SqlEstimate {
  readonly price: string;
  /** Whether every answer is stored, so that nothing is paid. */
  readonly stored: boolean;
  /** Whether other Tasks must run first, for example to find contribution bounds. */
  readonly findsBounds: boolean;
  readonly quorum: number;
  /** Shares such as "10%", and their base, such as "this quarter's budget". */
  readonly budget: { readonly of: string; readonly takes: string; readonly left: string };
  readonly privacyLoss: { readonly figure: string; readonly meaning: string };
  /** A cell, which is one group of GROUP BY, shows no numbers if it has fewer people than this. */
  readonly suppressedBelow: number;
  readonly forecast?: FitForecastView;
  /** Why asking would fail. */
  readonly obstacle?: { readonly code: string; readonly message: string } | undefined;
  readonly statements: readonly {
    readonly title?: string | undefined;
    readonly cells: number;
    readonly errors: readonly ExpectedError[];
    readonly lifts?: readonly LiftView[] | undefined;
    readonly warnings: readonly string[];
  }[];
}

/** An open end of the 95 % interval is null. A number without an interval has neither end. */
export interface NoisedNumber {
  readonly value: number;
  readonly low?: number | null | undefined;
  readonly high?: number | null | undefined;
  readonly decimals?: number;
  /** Whether the page marks the number as too noisy to tell from zero. */
  readonly mostlyNoise?: boolean;
  /** Whether its group may be empty. It is then mostly noise too. */
  readonly faint?: boolean;
  /** Whether the number may be biased. Despite its name, this says nothing of the noise's size. */
  readonly noiseOnly?: boolean;
  /** The exact value, which only a trial knows. */
  readonly truth?: number | null | undefined;
}
export type AnswerValue = string | number | boolean | null | NoisedNumber;
export interface AnswerColumn extends Unit {
  readonly name: string;
  readonly type: 'boolean' | 'date' | 'number' | 'text';
  readonly noised: boolean;
}
export interface AnswerRow {
  readonly values: readonly AnswerValue[];
  /** A suppressed row has only its keys. */
  readonly suppressed?: boolean;
}
export interface AnswerTable {
  readonly title?: string | undefined;
  readonly sql?: string;
  readonly csv?: string;
  readonly columns: readonly AnswerColumn[];
  readonly rows: readonly AnswerRow[];
  readonly notes: readonly string[];
  /** The indices of the critical notes, if there are any. */
  readonly criticalNotes?: readonly number[];
  /** Every note in full. The page shows them on request. */
  readonly allNotes?: readonly string[];
}
export interface AnswerView {
  /** Warnings are shown above the numbers and in each saved picture. */
  readonly warnings: readonly string[];
  /** The index of the warning that says not to trust a fit. */
  readonly verdict?: number;
  readonly tables: readonly AnswerTable[];
  /** A fit has this in place of tables. */
  readonly fit?: FitView;
  /** Says what the intervals mean, and whether the answer is stored. */
  readonly origin: readonly string[];
  /** Says that the answer could still be challenged when it was opened. */
  readonly provisional?: string | undefined;
  /** Says which Tasks the answer comes from, and what they cost. */
  readonly costs: readonly string[];
  /** The names of the Tasks that hold its numbers. */
  readonly tasks: readonly string[];
}

/** A question that this run of the console has asked. It is under way until it has an outcome. */
export interface Asking {
  readonly question: SqlQuestion;
  readonly progress?: { readonly task: string; readonly state: string } | undefined;
  readonly outcome?:
    | { readonly value: AnswerView }
    | { readonly problem: { readonly code: string; readonly message: string } };
}
export interface SavedQuestion extends Partial<QuestionSettings> {
  readonly name: string;
  readonly sql: string;
}
export interface SavedQuestions {
  readonly folder: string;
  readonly questions: readonly SavedQuestion[];
  /** Says why a file was left out. */
  readonly unreadable: readonly string[];
}

/** A day that is empty leaves that end of the period open. */
export interface DashboardChoice {
  /** The names of the saved questions that are not wanted. */
  readonly without: readonly string[];
  readonly first: string;
  readonly last: string;
  /** The period applies to this column, or else to a table's first date. */
  readonly column: string;
}
export interface Dashboard {
  /** One report, whose first line is its title. Empty if no question is left. */
  readonly sql: string;
  readonly leftOut: readonly { readonly name: string; readonly why: string }[];
  /** The columns that the period could apply to, and those that it does. */
  readonly dates: readonly string[];
  readonly filtered: readonly string[];
  /** The tables that the questions read. */
  readonly tables: readonly string[];
}

export interface JoinStarterView {
  readonly kind: string;
  readonly asks: string;
  readonly sql: string;
}

export interface SqlApi {
  tables(): readonly TableView[];
  /** The usual joins for which the catalogue has the tables. */
  joins(): readonly JoinStarterView[];
  /** The columns of a statement with one row for each person. Any other statement has none. */
  rowColumns(question: Pick<SqlQuestion, 'sql'>): readonly string[];
  quote(question: SqlQuestion): { readonly refusal: SqlRefusal } | { readonly estimate: SqlEstimate };
  /** The page chooses `id`, and the console asks once for each. */
  ask(question: SqlQuestion & { readonly id: string; readonly maxFee: string }): Asking;
  /** Waits up to a second for a change, if the question is under way and its state has been fetched already. */
  asking(which: { readonly id: string }): Asking | null;
  dashboard(choice: DashboardChoice & Pick<SqlQuestion, 'namespace' | 'usage' | 'vaults'>): Dashboard;
  saved(): SavedQuestions;
  /** Fails with `AlreadyExists` if another question has the name, unless `replace` is set. */
  save(question: SavedQuestion & { readonly replace: boolean }): SavedQuestions;
  forget(question: Pick<SavedQuestion, 'name'>): SavedQuestions;
}
