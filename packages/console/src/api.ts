/**
 * The API between the console's page and its server. Both compile this file, so it imports no code.
 * Amounts are decimal strings in SYM.
 */
import type { FitChoice } from './api-fit.ts';
import type { AnswerTable, AnswerView, Period, SqlApi, Unit } from './api-sql.ts';

export interface ApiProblem {
  readonly code: string;
  readonly message: string;
}
export type ApiReply<T> = { readonly value: T } | { readonly problem: ApiProblem };
export type TableRows = readonly (readonly string[])[];
export interface TaskName {
  readonly namespace: string;
  readonly name: string;
}

export interface AttributeChoice {
  readonly name: string;
  readonly description: string;
  readonly kind: 'buckets' | 'day' | 'number';
  readonly buckets: readonly string[];
  /** The fewest buckets or days that a condition may name (S2). */
  readonly finest: number;
  readonly groupable: boolean;
}
export interface DomainChoice {
  readonly name: string;
  readonly description: string;
  readonly attributes: readonly AttributeChoice[];
  /** The days that its Vaults say they cover. Absent if it has several dates, because a period names no column. */
  readonly covered?: Period | undefined;
}
export interface Choices {
  readonly domains: readonly DomainChoice[];
  readonly usages: readonly string[];
  readonly maxEpsilon: string;
  /** The highest epsilon that a template starts with. The user may raise it to `maxEpsilon`. */
  readonly maxStarterEpsilon: number;
  /** The fewest people that the policy allows in a group of a result. */
  readonly minimum: number;
}
/** The server chooses name and maxFee if they are empty. */
export interface ConsoleQuestion extends TaskName {
  readonly maxFee: string;
  readonly spec: object;
}
/** The privacy budget that is left in the Vaults of one question of the form. */
export interface BudgetView {
  /** The number of such questions that the remaining privacy budget allows. */
  readonly tasks: number;
  readonly vaults: readonly { readonly vault: string; readonly left: number; readonly limit: number }[];
  /**
   * The time of the budget's next replenishment. Absent if two masters must approve each
   * replenishment.
   */
  readonly returnsAt?: string | undefined;
}
/** The user's remaining privacy budget for each usage, such as analytics, for the page's header. */
export interface OwnBudget {
  /** The base of the percentages, such as "this quarter's budget". */
  readonly of: string;
  readonly usages: readonly {
    readonly usage: string;
    /** The Vault with the least left comes first. Percentages are rounded down. */
    readonly vaults: readonly {
      readonly vault: string;
      readonly percent: number;
      /** Set to n if the Vault takes part in only every nth replenishment. */
      readonly replenishEvery?: number | undefined;
    }[];
  }[];
  readonly returnsAt: BudgetView['returnsAt'];
}
export interface QuestionEstimate {
  readonly quotes: readonly { readonly amount: string; readonly over: string }[];
  readonly noise: readonly { readonly figure: string; readonly meaning: string }[];
  readonly privacyLoss: { readonly figure: string; readonly meaning: string };
  /** The number of Vaults that must answer. */
  readonly quorum: number;
  readonly suppressedBelow: number;
  readonly warnings: readonly string[];
  readonly budget: ApiReply<BudgetView>;
}
export interface Preview {
  /** The question with its name and maxFee, so that submitting it twice creates only one task. */
  readonly question: ConsoleQuestion;
  readonly yaml: string;
  readonly outlook: ApiReply<QuestionEstimate>;
  /** The same question in SQL, if SQL can ask it. The note says how the two differ. */
  readonly sql?: { readonly text: string; readonly note?: string } | undefined;
}

export interface TaskRow extends TaskName {
  readonly uid: string;
  readonly version: string;
  readonly created: string;
  readonly about: string;
  readonly title: string;
  readonly usage: string;
  readonly state: string;
  readonly mine: boolean;
  readonly note?: string | undefined;
  /** A short note on the Vaults that the result lacks. */
  readonly incomplete?: string | undefined;
  readonly charged?: string | undefined;
  /** Whether its result can still be challenged. Absent without a result. */
  readonly provisional?: boolean | undefined;
  /** For a round, the uid of its training. */
  readonly parent?: string | undefined;
  /** For a task that finds bounds or keys, the name of the task that answers with them. */
  readonly prepares?: string | undefined;
}
export interface TaskChanges {
  /** The page sends this as `since` in its next request. */
  readonly revision: number;
  readonly changed: readonly TaskRow[];
  readonly deleted: readonly string[];
  /** Whether the server has read the whole list of tasks once. */
  readonly listed: boolean;
  readonly problem?: ApiProblem | undefined;
}
export type StatusTone = 'good' | 'waiting' | 'bad' | 'idle';
/** One line of status. Besides health, it serves for steps of a task and checks of a proof. */
export interface HealthStatus {
  readonly name: string;
  readonly mood: StatusTone;
  readonly message: string;
  /** A heading of docs/troubleshooting.md, if it has one. */
  readonly reason?: string | undefined;
}
export interface TaskView {
  readonly row: TaskRow;
  /** Says which Vaults the result lacks. The page shows it without the key, too. */
  readonly incomplete?: string | undefined;
  readonly steps: readonly (HealthStatus & { readonly at?: string | undefined; readonly until?: string | undefined })[];
  readonly vaults: readonly HealthStatus[];
  readonly rounds: readonly HealthStatus[];
  readonly fee: TableRows;
  readonly result?: { readonly digest: string; readonly provisional: boolean } | undefined;
  readonly spec: { readonly usage: string; readonly sql?: string | undefined; readonly fit?: FitChoice | undefined };
  /** Set if the Task selects an audience: how long the Vaults keep it. */
  readonly keptSeconds?: number | undefined;
  /** The plan of another submitter's SQL Task. The page shows it in place of the text. */
  readonly plan?: string | undefined;
  /** The task's selection of Vaults, such as `region=north`. It is empty if all were asked. */
  readonly chosen: string;
  readonly yaml: string;
}
export interface ChallengesView {
  /** The most that a challenge would bond. Absent while the task has no charge. */
  readonly bond?: string | undefined;
  readonly challenges: readonly {
    readonly name: string;
    readonly reason: string;
    readonly closed: boolean;
    readonly steps: readonly HealthStatus[];
  }[];
}
/**
 * An objection to a result. The page chooses `id`, which ends the Challenge's name. If `vault` is
 * empty, the whole result is reviewed.
 */
export interface ConsoleChallenge extends TaskName, Readonly<Record<'id' | 'reason' | 'vault' | 'maxBond', string>> {
  /** Whether the masters may read the result. */
  readonly disclose: boolean;
}

/** A suppressed cell has no value. */
export interface ChartPoint {
  readonly label: string;
  readonly value?: number | undefined;
  readonly from?: number | undefined;
  readonly to?: number | undefined;
}
export interface ChartSeries extends Unit {
  readonly title: string;
  readonly note: string;
  /** A label that explains `from` and `to`. */
  readonly range?: string;
  readonly points: readonly ChartPoint[];
}
export type ModelFormat = 'onnx' | 'json' | 'model';
export interface ResultView {
  /** Warnings are shown above the numbers and in each saved picture. */
  readonly warnings: readonly string[];
  /** For `spec.query` and `spec.compute`. */
  readonly privacyLoss?: string | undefined;
  /** The numbers of a result that is not of SQL. `answer` and `card` hold them too. */
  readonly series: readonly ChartSeries[];
  readonly answer?: AnswerView;
  /** The first row of each table is its header. */
  readonly card?: {
    readonly formats: readonly ModelFormat[];
    readonly facts: TableRows;
    readonly warnings: readonly string[];
    /** The weights of a logistic model. */
    readonly weights?: AnswerTable;
    readonly tables: readonly { readonly title: string; readonly table: TableRows }[];
  };
}
export interface ProofView {
  /**
   * Whether the user pinned the genesis, the group's founding file, or trusts the cluster's copy.
   */
  readonly pinned: boolean;
  /** Whether the enclaves are simulated, so that the checks on them prove nothing. */
  readonly simulated: boolean;
  /** The caveat for a pilot, which is a group without enclave hardware. */
  readonly pilot?: string;
  readonly checks: readonly (HealthStatus & { readonly basis: string; readonly round?: number | undefined })[];
  /** The reason why the chain was not checked. */
  readonly problem?: ApiProblem | undefined;
}

export interface LabelledSum {
  readonly label: string;
  readonly amount: string;
  readonly tasks: number;
}
export interface Earnings {
  readonly source: string;
  readonly total: string;
  readonly byKind: readonly LabelledSum[];
  readonly byUser: readonly LabelledSum[];
}

/** Each member is the route `POST /api/NAME`. */
export interface ConsoleApi extends SqlApi {
  session(): {
    readonly context: string;
    readonly namespace: string;
    readonly actor: ApiReply<{ name: string; kind: string }>;
    readonly usages: readonly string[];
    /** Set only in the console of `try`, which answers locally: the warning about its answers. */
    readonly trial?: string;
    /** True in a group without a chain, where the page shows no money. */
    readonly chainless?: boolean;
  };
  /** Says who can read an answer in this group. */
  secrecy(): string;
  rights(): { readonly health: boolean };
  budget(): OwnBudget;
  choices(): Choices;
  preview(question: ConsoleQuestion): Preview;
  submit(question: ConsoleQuestion): TaskName;
  tasks(after: { readonly since: number }): TaskChanges;
  task(named: TaskName): TaskView;
  result(named: TaskName): ResultView;
  /** As `result -o csv` prints it. */
  csv(named: TaskName): string;
  /** The file, in base64. */
  model(named: TaskName & { readonly format: ModelFormat }): string;
  challenges(named: TaskName): ChallengesView;
  challenge(objection: ConsoleChallenge): TaskName;
  proof(named: TaskName): ProofView;
  /** The file that `result --save` writes. */
  sealed(named: TaskName): string;
  account(): Readonly<Record<'balance' | 'escrow' | 'claimable' | 'debt', string>>;
  spending(): { readonly locked: string; readonly total: string; readonly months: readonly LabelledSum[] };
  earnings(): Earnings;
  masters(): readonly HealthStatus[];
  chain(): readonly HealthStatus[];
  vaults(): readonly HealthStatus[];
  settlement(): readonly HealthStatus[];
}
