/** The options that the library's methods take. */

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
   * The privacy budget to spend, in percent of yours. By default, a question spends enough for an
   * error of 5 to 8 %, but at most 10 % of your budget.
   */
  readonly budget?: number | undefined;
  /** In place of `budget`: the epsilon of the whole report in each Vault, such as '0.5'. */
  readonly epsilon?: string | undefined;
  /**
   * The target error: a number in the unit of the counts and sums, or a share of a typical cell,
   * such as '2%'. The question spends enough to reach it, but at most `budget`.
   */
  readonly within?: number | `${number}%` | undefined;
  /**
   * The number of questions that your remaining budget must serve. This question then takes at most
   * twice an equal share, and is refused if that is too little for a useful answer.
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
  /** The `model` of each fit that the text calls as score(NAME), by that name. */
  readonly models?: Readonly<Record<string, object>> | undefined;
  /**
   * For the forecast of a lift, such as { people: 20000, holdout: '10%', rate: '5%' }, or for that of a
   * fit, such as { people: 5000, died: '7%', age: '61+-12', 'ward[b]': '2%' }.
   */
  readonly expect?: Readonly<Record<string, string | number>> | undefined;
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

/** Each means what the flag of `kubectl symphony fit` means. */
export interface FitOptions extends Omit<AskOptions, 'within' | 'questions' | 'bounds' | 'models'> {
  /** Only a stored result has the kind `trees`. */
  readonly kind: 'predictor' | 'linear' | 'logistic' | 'trees' | 'survival' | 'cox' | 'poisson';
  /** Such as 'died ~ treated * sex + age + vault'. It replaces `label`, `time` and `event`. */
  readonly formula?: string | undefined;
  /** For logistic: a feature with two values, whose adjusted risks are wanted. */
  readonly risks?: string | undefined;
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
  /** The default is 8 for a predictor, 6 for a linear model, and 7 for other regressions. */
  readonly rounds?: number | undefined;
  /** A first Task finds a limit for each number, and the model is one of the clipped values. */
  readonly clip?: boolean | undefined;
}
