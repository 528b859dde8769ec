/** The library's client, its checks of a proof, and its errors. */
import type { Answer, Row } from './answer.ts';
import type { Explanation, FitExplanation } from './explanation.ts';
import type { Fit } from './fit.ts';
import type { AskOptions, FitOptions, Spending, WaitOptions } from './options.ts';
import type { Table } from './table.ts';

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
  /** Set on the check `sql` if a known fault has made the answer wrong, though its proof holds. */
  readonly wrong?: string | undefined;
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
