/**
 * The types of the library. This file imports nothing, because it is shipped as the package's
 * declarations.
 */

/** Each option means what the plugin's flag of the same name means. */
export interface ConnectOptions {
  /** The submitter's key folder. The default is $SCS_KEYS. Without one, nothing can be asked. */
  readonly keys?: string | undefined;
  /** The group's genesis file, or $SCS_GENESIS. Without one, you trust the cluster's. */
  readonly genesis?: string | undefined;
  /** The default is that of kubectl. In a pod it is the pod's service account. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  /** The namespace of the Tasks. The default is the context's. */
  readonly namespace?: string | undefined;
  /** The namespace of the masters. The default is scs. */
  readonly systemNamespace?: string | undefined;
  /** An Aptos fullnode, or $SCS_CHAIN_URL. With it, `verify` checks the settlement on the chain. */
  readonly chainUrl?: string | undefined;
  /** The most that all questions of this client may cost together. */
  readonly cap?: Partial<Spending> | undefined;
  /** The default writes to standard error. */
  readonly onWarning?: ((message: string) => void) | undefined;
}

export interface Spending {
  /** In SYM, such as '12.5'. */
  readonly fee: string;
  /** In percent of your budget. */
  readonly budget: number;
}

export interface WaitOptions {
  /** Stops the waiting. A Task that was created goes on, and asking again fetches its result. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
}

export interface Progress {
  readonly task: string;
  /** The Task's state, or 'waiting for the masters'. */
  readonly state: string;
  /** The reason why the masters have not decided on it, if they give one. */
  readonly why?: string;
  /** The time since the waiting for this Task began. */
  readonly seconds: number;
}

export interface AskOptions extends WaitOptions {
  /** Waits for owners who must approve the statement, in place of throwing `ApprovalPending`. */
  readonly waitForApproval?: boolean | undefined;
  /**
   * In percent of your budget. Without it, a question spends what an error of 5 %
   * takes, and at most 10.
   */
  readonly budget?: number | undefined;
  /** In place of `budget`: the epsilon of the whole report in each Vault, such as '0.5'. */
  readonly epsilon?: string | undefined;
  /**
   * Spends what this error takes: a number in the unit of the counts and sums, or a share of a
   * typical cell, such as '2%'. `budget` is then the limit.
   */
  readonly within?: number | `${number}%` | undefined;
  /**
   * How many questions the budget that is left must serve. This one then takes at most four even
   * shares, and is refused if they can't make it useful.
   */
  readonly questions?: number | undefined;
  /** The most that one person adds to a sum, by the name of the sum or of its column. */
  readonly bounds?: Readonly<Record<string, number>> | undefined;
  /**
   * Tables of your own by their names, such as a list of codes, to join or to use in IN. Their rows
   * become part of the signed text. Texts such as '2017-01-31' are dates.
   */
  readonly lookups?:
    | Readonly<Record<string, readonly Readonly<Record<string, string | number | bigint | boolean | null>>[]>>
    | undefined;
  /** Asks again, although an answer is stored. */
  readonly fresh?: boolean | undefined;
  /**
   * The day that current_date stands for: a date, or a weekday such as 'monday' for the latest one.
   * The default is today in UTC.
   */
  readonly today?: string | undefined;
  /** The usage that people must have consented to. The default is analytics. */
  readonly usage?: 'personal' | 'marketing' | 'analytics' | 'training' | undefined;
  /** Asks only these Vaults, such as 'alder/shoppers' or 'region=north, largest 10'. */
  readonly vaults?: string | undefined;
  /** The fewest Vaults that must answer. The default is all. */
  readonly quorum?: number | undefined;
  /** Suppresses cells of fewer people. The policy's minimum applies where it is larger. */
  readonly minimum?: number | undefined;
  /** Refuses to pay more SYM for this report. */
  readonly maxFee?: string | undefined;
  /** The name of the Task that answers. */
  readonly name?: string | undefined;
}

/** The facts about a noised number that only `kubectl symphony try` knows. */
export interface TrialFacts {
  /** The number that plain SQL gives. Null if that is NULL, or has no such row. */
  readonly truth: number | null;
  /** The root of the mean squared error over the runs. */
  readonly typicalError?: number;
  /** The median over the runs of the interval's whole width. Infinite if most are open. */
  readonly typicalWidth?: number;
  /** The share of the runs whose interval held the truth, from 0 to 1. */
  readonly coverage?: number;
}

/** A number with the 95 % interval of its true value. An open end is infinite. */
export interface Estimate extends Partial<TrialFacts> {
  readonly value: number;
  readonly low: number;
  readonly high: number;
  /** Present if the interval can't tell the number from zero. */
  readonly mostlyNoise?: true;
  /** Present if the number may be biased. The notes say why, and SQL leaves that side open. */
  readonly noiseOnly?: true;
  /** Where a side is open for that reason, the interval that holds if there is no bias. */
  readonly unbiased?: { readonly low: number; readonly high: number };
  /** The number with each person cut to the column's `bound`. Its interval rests on no model. */
  readonly clipped?: { readonly value: number; readonly low: number; readonly high: number };
}

/** A day is a text such as '2017-01-31'. */
export type Key = string | number | boolean | null;
export type Row = Readonly<Record<string, Key | Estimate>>;

export interface Statement<R = Row> {
  /** The comment above the statement. */
  readonly title: string | undefined;
  /** The text that was signed, with a date in the place of current_date. Empty without SQL. */
  readonly sql: string;
  readonly columns: readonly {
    readonly name: string;
    readonly type: 'number' | 'text' | 'date' | 'boolean';
    readonly unit: string | undefined;
    /** A noised number is an `Estimate` in each row, or null. */
    readonly noised: boolean;
    /** Present if people may be clipped, such as 'counting at most 15 rows a person'. */
    readonly bound?: string;
  }[];
  readonly rows: readonly R[];
  /** Only `sample_avg` and `sample_median` hold sampling. Beside other aggregates it is `mixed`. */
  readonly intervalsCover: 'noise' | 'sampling and noise' | 'mixed';
  readonly cells: number;
  /** The keys of each cell that is missing from `rows`, because too few people are in it. */
  readonly suppressed: readonly (readonly Key[])[];
  /** A noised count of the people who added more than a bound. */
  readonly scaledDown: Estimate | null;
  /** In a join, the people who had more events than a row carries. Absent if nobody can. */
  readonly clipped?: Estimate;
  /** The sums that notably include an estimate for such people: its share, from 0 to 1. */
  readonly addedBack: readonly { readonly sum: string; readonly share: number; readonly people: number }[];
  /** For a top list, the indices of the rows that may not belong in it. */
  readonly uncertainRows?: readonly number[];
  readonly bounds: readonly { readonly sum: string; readonly bound: number }[];
  /** The names of the Tasks that hold its numbers. */
  readonly tasks: readonly string[];
  /** All that is missing or biased, in sentences to show beside the rows. */
  readonly notes: readonly string[];
}

/** For a person who is in all Vaults that answer. */
export interface PrivacyLoss {
  readonly epsilon: string;
  readonly delta: number;
}

export interface AnsweringTask {
  readonly name: string;
  readonly purpose: 'keys' | 'bounds' | 'subquery' | 'answer';
  /** True if an earlier question paid for it. */
  readonly stored: boolean;
  readonly ageSeconds: number;
  readonly epsilon: string;
  readonly vaults: number;
  /** The choice of Vaults, if not all were asked. `coverage` counts only the chosen ones. */
  readonly chosen: string | undefined;
  /** Present if it matched people across these Vaults. */
  readonly join?: { readonly identifier: string; readonly vaults: readonly string[] };
  /** A noised count of the people above the record cap. SQL has it from protocol version 6. */
  readonly capped?: Estimate;
  readonly coverage:
    | {
        readonly complete: boolean;
        readonly answered: number;
        readonly total: number;
        readonly missing: readonly { readonly vault: string; readonly reason: string }[];
        /** Present if these Vaults answered without a column that the statement reads. */
        readonly unsupplied?: readonly { readonly vault: string; readonly columns: readonly string[] }[] | undefined;
      }
    | undefined;
  readonly privacyLoss: PrivacyLoss | undefined;
  /** In SYM. */
  readonly price: string | undefined;
  /** True while the result can still be challenged. */
  readonly provisional: boolean;
  /** Present in a pilot, where nothing proves that the result is correct. */
  readonly profile?: 'pilot';
}

/** The fields of `kubectl symphony sql -o json`. */
export interface PlainAnswer<R = Row> {
  /** A reader must see these before any number, such as that a Vault is missing. */
  readonly warnings: readonly string[];
  readonly statements: readonly Statement<R>[];
  readonly tasks: readonly AnsweringTask[];
}

export interface Answer<R = Row> extends PlainAnswer<R> {
  /** The rows of the first statement. */
  readonly rows: readonly R[];
  /** As `-o csv` prints it. */
  csv(): string;
  /** As the plugin prints it, with its notes. */
  text(): string;
}

export interface ExpectedError {
  readonly label: string;
  readonly unit: string | undefined;
  /** The half width of the 95 % interval in each cell, as a multiple of the bound. */
  readonly timesBound: number;
  /** The most that one person adds, as an L2 norm over the cells, once it is found. */
  readonly bound: number | undefined;
  /** The half width in the sum's unit, if it is known. */
  readonly halfWidth: number | undefined;
  /** The same in percent of a typical cell. Absent until an earlier Task shows its size. */
  readonly percent?: number;
}

/** The fields of `kubectl symphony sql --explain -o json`. */
export interface Explanation {
  /** The Tasks that asking would create. There are none if the answer is stored. */
  readonly tasks: readonly { readonly purpose: 'keys' | 'bounds' | 'subquery' | 'answer'; readonly epsilon: string }[];
  readonly vaults: readonly string[] | null;
  readonly quorum: number;
  /** In SYM. */
  readonly price: string;
  /** In each Vault: the most that it costs, your budget, and what is left of that. */
  readonly budget: {
    readonly rho: number;
    readonly epochRho: number;
    readonly leftRho: number;
    /** Present if the cost depends on the first Task, and earlier answers foretell it. */
    readonly likelyRho?: number;
  };
  readonly privacyLoss: PrivacyLoss;
  /** Cells with a noised count of people below this are suppressed. */
  readonly threshold: number;
  /** The reason why asking would fail, if it would. */
  readonly warnings: readonly string[];
  readonly statements: readonly {
    readonly title: string | undefined;
    readonly sql: string;
    readonly cells: number;
    readonly storedIn: readonly string[];
    readonly columns: readonly {
      readonly name: string;
      /** Whether the column is its one sum, and so has that sum's error. */
      readonly isSum: boolean;
      readonly sums: readonly ExpectedError[];
    }[];
    readonly warnings: readonly string[];
  }[];
}

/** The fields of `kubectl symphony describe -o json`. */
export interface Table {
  readonly name: string;
  readonly description: string;
  /** The most Vaults that hold one person. */
  readonly overlapBound: number;
  /** Vaults are to hold one row of each subject. */
  readonly onePerSubject?: true;
  /** The most rows of one person that answers count. */
  readonly maxRows?: number;
  /** A statement joins it along a link. Its rows count as disclosed. */
  readonly withoutPeople?: true;
  /** The other name of the column `subject`. */
  readonly subject?: string;
  /** The columns in which no two rows of a Vault agree. */
  readonly key?: readonly string[];
  /** Its foreign keys. A row finds its person through the one with `owner`. */
  readonly links?: readonly {
    readonly columns: readonly string[];
    readonly table: string;
    readonly key: readonly string[];
    readonly owner?: true;
  }[];
  /** The tables that one statement may read together with it, within a Vault. */
  readonly joins?: readonly string[];
  /** The catalogue's columns that no Vault says it has. `columns` and `identifiers` lack them. */
  readonly absent?: readonly string[];
  /** The columns that no Vault's rule allows you. `columns` and `identifiers` lack them too. */
  readonly forbidden?: readonly string[];
  /** Your own rule in each Vault that has one for you, in sentences. */
  readonly rules?: readonly { readonly vault: string; readonly lines: readonly string[] }[];
  readonly columns: readonly {
    readonly name: string;
    readonly type: 'bigint' | 'numeric' | 'key' | 'date' | 'timestamp' | 'text' | 'boolean';
    readonly description: string;
    readonly unit?: string;
    /** A decimal has this many digits after the point. */
    readonly places?: number;
    /** A number is clamped to these bounds. */
    readonly range?: { readonly low: string; readonly high: string };
    /** All listed values of a text or a number, beside NULL. */
    readonly values?: readonly string[];
    readonly nullable: boolean;
    readonly groupable: boolean;
    /** A condition or a cell on a date spans at least this many days. */
    readonly minimumDays?: number;
    /** A condition on a text names at least this many values. */
    readonly minimumValues?: number;
  }[];
  /** The columns by which a join can match people, if it has any. */
  readonly identifiers?: readonly { readonly name: string; readonly kind: string; readonly description: string }[];
  /** Null if the cluster does not show them. */
  readonly vaults:
    | readonly {
        readonly vault: string;
        readonly state: string;
        readonly maxSubjects: number | undefined;
        readonly period?: { readonly first: string; readonly last: string } | undefined;
        readonly usages?: readonly string[] | undefined;
        readonly labels?: readonly string[] | undefined;
        /** The Vaults with which it lets its people be matched. */
        readonly partners?: readonly string[] | undefined;
      }[]
    | null;
}

/** Each means what the flag of `kubectl symphony fit` means. */
export interface FitOptions extends Omit<AskOptions, 'within' | 'questions' | 'bounds'> {
  readonly kind: 'linear' | 'logistic' | 'trees' | 'survival' | 'cox' | 'poisson';
  /** Such as 'died ~ treated * sex + age + vault'. It replaces `label`, `time` and `event`. */
  readonly formula?: string | undefined;
  /** For logistic: a feature with two values, whose adjusted risks are wanted. */
  readonly risks?: string | undefined;
  /** For the forecast, such as { people: 5000, died: '7%', age: '61+-12', 'ward[b]': '2%' }. */
  readonly expect?: Readonly<Record<string, string | number>> | undefined;
  /** The column that the model predicts. All others beside `subject` are its features. */
  readonly label?: string | undefined;
  /** The column with the time until the event or the last contact. For poisson, the exposure. */
  readonly time?: string | undefined;
  /** For survival and cox: the column that says whether the event happened. */
  readonly event?: string | undefined;
  /** For survival: the listed column whose values each get a curve. */
  readonly by?: string | undefined;
  /** For survival and cox: the time at which the follow-up ends. */
  readonly until?: number | undefined;
  /** The default is 6 for trees and a linear model, and 7 for other regressions. */
  readonly rounds?: number | undefined;
  /** A first Task finds a limit for each number, and the model is one of the clipped values. */
  readonly clip?: boolean | undefined;
}

/** Its interval, standard error and p-value hold both sampling and noise. */
export interface Coefficient extends Estimate {
  /** Such as '(intercept)', 'age' or 'sex[M]'. */
  readonly term: string;
  readonly standardError: number;
  readonly p: number;
  readonly oddsRatio?: Estimate;
  /** In a Cox model. It is adjusted for the other terms. */
  readonly hazardRatio?: Estimate;
  /** In a Poisson model. */
  readonly rateRatio?: Estimate;
}

/** Wald's test that all terms of a listed column, or of an interaction, are zero. */
export interface JointTest {
  /** Such as 'ward' or 'treated:sex'. */
  readonly of: string;
  readonly chiSquare: number;
  readonly degreesOfFreedom: number;
  readonly p: number;
}

/** The mean risk that a logistic model predicts if nobody, and if everybody, has the term `of`. */
export interface AdjustedRisks {
  readonly of: string;
  readonly unexposed: Estimate;
  readonly exposed: Estimate;
  readonly difference: Estimate;
  readonly ratio: Estimate;
  /** It tests the difference. */
  readonly p: number;
}

/** The ways in which a regression departs from a plain one. Shares lie between 0 and 1. */
export interface Weighting {
  /** The share of all weight that people with unusual features lost. */
  readonly removed: Estimate;
  /** The features with a long tail on one side. */
  readonly skewed: readonly string[];
  /** The limit of a usual person's residual, in the label's unit, and the share beyond theirs. */
  readonly residuals?: { readonly limit: number; readonly clipped: Estimate };
  /** A longer exposure counts as this long, and its events in proportion. */
  readonly longestExposure?: number;
}

export interface SurvivalCurve {
  /** The value of the column `by`, or null without one. */
  readonly group: string | null;
  readonly people: Estimate;
  readonly events: Estimate;
  /** Its value is infinite if the curve stays above one half. */
  readonly median: Estimate;
  /** Over the first curve that has one, until noise hides those at risk in one of the two. */
  readonly hazardRatio?: Estimate & { readonly until: number };
  /** The share of people without the event. The curve ends where too few are at risk. */
  readonly points: readonly (Estimate & {
    readonly time: number;
    /** The people at risk in the step that ends at this time. Its interval covers noise alone. */
    readonly atRisk: Estimate;
  })[];
}

/** A linear discriminant across Vaults. Its intervals cover noise alone. */
export interface Lookalike {
  /** The people whose label is true. */
  readonly labelled: Estimate;
  /** Each term's coefficient, which has no interval, and its mean in both groups. */
  readonly terms: readonly {
    readonly term: string;
    readonly coefficient: number;
    readonly labelled: Estimate;
    readonly others: Estimate;
  }[];
}

export interface FitStatistics {
  readonly trusted: boolean;
  /** The reasons not to trust the fit, each with what to change. */
  readonly problems: readonly string[];
  /** Null if they were too few. */
  readonly people: Estimate | null;
  /** The people who were left out for a NULL. */
  readonly incomplete: Estimate | null;
  /** In a Cox model, the people with the event. */
  readonly events?: Estimate;
  readonly coefficients: readonly Coefficient[];
  /** In the order of `coefficients`. It holds sampling and noise, and can be infinite. */
  readonly covariance?: readonly (readonly number[])[];
  readonly jointTests?: readonly JointTest[];
  readonly risks?: AdjustedRisks;
  readonly weighting?: Weighting;
  /** Warnings about single terms, which leave the fit trusted. */
  readonly cautions?: readonly string[];
  /** A fit across Vaults has this, and no `coefficients`. */
  readonly lookalike?: Lookalike;
  readonly curves: readonly SurvivalCurve[];
  readonly logRank?: { readonly chiSquare: number; readonly degreesOfFreedom: number; readonly p: number };
  /** It is measured on the people to whom the model was fitted. */
  readonly auc?: Estimate;
  /** The content of the model's file. */
  readonly model?: object;
}

/** The fields of `kubectl symphony fit -o json`. */
export interface PlainFit
  extends FitStatistics, Pick<FitOptions, 'kind' | 'label' | 'time' | 'event' | 'by' | 'formula'> {
  readonly sql: string;
  /** A reader must see these before any number. They include the problems. */
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  readonly tasks: readonly AnsweringTask[];
  /** Only a fit to local files has it. */
  readonly withoutNoise?: FitStatistics;
  /** With `--runs`. Error and coverage are of the runs whose interval was bounded. */
  readonly runs?: readonly {
    readonly of: string;
    readonly withoutNoise: number;
    readonly bounded: number;
    readonly typicalError?: number;
    readonly coverage?: number;
    /** The share of all runs whose interval ruled out that there is no effect. */
    readonly significant?: number;
  }[];
}

export interface Fit extends PlainFit {
  /** As the plugin prints it. */
  text(): string;
}

/** The fields of `kubectl symphony fit --explain -o json`. */
export interface FitExplanation extends Pick<Explanation, 'vaults' | 'price' | 'budget' | 'privacyLoss' | 'warnings'> {
  readonly rounds: number;
  /** The Task that holds this fit already, so that fitting is free. */
  readonly storedIn?: string;
  /** With so many people, noise at most doubles the intervals, or hardly weakens the trees. */
  readonly peopleNeeded: number;
  /** The half width of each 95 % interval, for the fewest and the most people that there may be. */
  readonly forecasts: readonly {
    readonly people: number;
    readonly intervals: readonly { readonly of: string; readonly halfWidth: number; readonly withoutNoise: number }[];
  }[];
  /** The data that the forecasts assume. */
  readonly assumes: string;
}

/** One line of `kubectl symphony verify`. */
export interface ProofCheck {
  /** A stable kebab-case name. A Vault's checks append the Vault's name after a space. */
  readonly name: string;
  /** The training round that the check covers, from 1. */
  readonly round?: number;
  readonly basis: 'signature' | 'certificate' | 'recomputation' | 'attestation' | 'chain' | 'seal';
  /** The claim that is true if the check passes. */
  readonly proves: string;
  /** Undefined if the check passed. */
  readonly problem?: string | undefined;
  /** The reason why the check could not run, such as a missing key. It neither passes nor fails. */
  readonly skipped?: string | undefined;
}

export interface Verification {
  /** True if no check failed. Some may have been skipped. */
  readonly ok: boolean;
  /** False if the genesis came from the cluster, so that the proof rests on the API server. */
  readonly pinned: boolean;
  readonly checks: readonly ProofCheck[];
}

/** A Task's name, or a file that `kubectl symphony result --save` wrote. */
export type TaskReference = string | { readonly file: string };

/** A client holds no connection, and needs no closing. Every method rejects with `ScsError`. */
export interface Client {
  tables(): Promise<readonly Table[]>;
  /** Pays nothing, and gives the price, the budget and the expected error. */
  explain(sql: string, options?: AskOptions): Promise<Explanation>;
  /** Gives the stored answer, or else pays for one and waits for it. */
  ask<R = Row>(sql: string, options?: AskOptions): Promise<Answer<R>>;
  /** Pays nothing, and gives the stored answer if there is one. */
  stored<R = Row>(sql: string, options?: AskOptions): Promise<Answer<R> | undefined>;
  /** Waits for a Task, and opens its result. A model is opened by the plugin alone. */
  open<R = Row>(task: TaskReference, options?: WaitOptions): Promise<Answer<R>>;
  /** Fits a model to a statement with one row for each person. A stored fit is free. */
  fit(sql: string, options: FitOptions): Promise<Fit>;
  /** Pays nothing, and gives a fit's price and the expected width of its intervals. */
  explainFit(sql: string, options: FitOptions): Promise<FitExplanation>;
  /** Checks the proof of any Task on this machine. */
  verify(task: TaskReference, options?: Pick<WaitOptions, 'signal'>): Promise<Verification>;
  /** The cost of the Tasks that this client has created or is about to create. */
  readonly spent: Spending;
}

/** An error that the caller can fix. Troubleshooting in the manual explains each code. */
export interface CodedError extends Error {
  readonly code: string;
  /** For a statement that is refused: the index in its text at which the cause begins. */
  readonly position?: number;
}
