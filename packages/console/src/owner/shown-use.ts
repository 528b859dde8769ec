/** A line of a Vault's log as its owners see it. The console's page compiles this file too. */

/** All texts are safe to print. Amounts are decimal strings. */
export interface ShownUse {
  /** In RFC 3339. */
  readonly time: string | null;
  readonly uid: string;
  readonly task: string | null;
  /** The submitter's name, or its address if it has none. */
  readonly submitter: string;
  readonly address: string;
  readonly class: string | null;
  readonly usage: string;
  /** The text without comments, if this machine's planner finds that it is what ran. */
  readonly statement: string | null;
  /** A description in one line of what the Task runs. */
  readonly runs: string | null;
  /** The full description of the plan. */
  readonly plan: readonly string[];
  readonly tables: readonly string[];
  /** As `table.column`. Null if they are not known. */
  readonly columns: readonly string[] | null;
  /** The other Vaults of a join. */
  readonly partners: readonly string[];
  /** The privacy budget that the Task took, in millionths of rho, the unit of privacy loss. */
  readonly microRho: string;
  /** The part of this Vault's budget for the usage. */
  readonly budgetPercent: number | null;
  /** The part of the submitter's budget, at the share that the policy in force gives it. */
  readonly submitterPercent: number | null;
  /** In SYM. Null until the Task is settled. */
  readonly earnings: string | null;
  readonly outcome: string;
  readonly code: string | null;
  readonly reason: string | null;
  /** The number of the request for approval that the Task left. */
  readonly request: number | null;
  /** Each time that the Vault handed records to a pod, in RFC 3339. */
  readonly openings: readonly { readonly time: string; readonly by: string }[];
  /** The time from which the Vault's noised output may have left. */
  readonly outputTime: string | null;
  /** The masters' values that contradict the Vault's journal, each as `field: value`. */
  readonly differences: readonly string[];
  /** Only if verification was asked for. An `open` line has no proof yet. */
  readonly verified?: 'ok' | 'open' | 'failed';
  readonly problem?: string;
}

export const openingLines = ({ openings }: ShownUse): string[] =>
  openings.map(({ time, by }) => `${time.slice(0, 19)}Z by a ${by}`);

/**
 * Whether `runs` must be shown because the statement is missing or does not tell everything. The
 * statement of a fit or an audience only selects rows. `runs` then begins with the Task's class,
 * and says what the rows are for.
 */
export const needsRuns = ({ statement, runs, class: kind }: ShownUse): boolean =>
  statement === null || runs?.startsWith(`${kind}`) === true;

export const spendingText = ({ microRho, budgetPercent, submitterPercent, usage }: ShownUse): string =>
  budgetPercent === null
    ? `rho ${Number(microRho) / 1e6} for ${usage}`
    : `${submitterPercent} % of the submitter's budget for ${usage}, which is ${budgetPercent} % of this Vault's`;
