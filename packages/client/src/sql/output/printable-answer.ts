/**
 * The one form in which results reach the terminal, the console and the library. The answer to SQL
 * (`asking/report-answer.ts`) and the result of `spec.query` (`spec-query/`) both take it.
 */
import type { Note, Tool } from '@scs/protocol/core';
import type { BudgetPeriod, Usage } from '@scs/protocol/governance';
import type { PrivacyLoss } from '@scs/protocol/privacy';
import type { Constant } from '@scs/protocol/sql';
import type { LookalikeDesign } from '@scs/planner/formats';
import type { People, StatementResult } from '@scs/statistics/answer';
import type { Statement } from '../../api/answer.ts';
import type { TaskFacts } from '../../result/facts.ts';

export interface PrintableTask extends TaskFacts {
  readonly purpose: 'keys' | 'bounds' | 'subquery' | 'answer';
  /** True if an earlier question paid for it. */
  readonly stored: boolean;
  /** The names of the earlier Tasks to which it bought only the difference. */
  readonly addsTo?: readonly string[] | undefined;
  readonly domains: readonly string[];
  /** Set if GROUP BY vault made it ask this Vault alone. */
  readonly site?: string | undefined;
  /** The people above the record cap, if the Task counted them. */
  readonly capped?: People | undefined;
  /** Present if it matched people across these Vaults. */
  readonly join?: { readonly identifier: string; readonly vaults: readonly string[] | undefined } | undefined;
}

/** One expression that cells are grouped by. */
export interface GroupKey {
  /** The index by which a column refers to it. */
  readonly key: number;
  readonly values: readonly Constant[];
}

export interface PrintableTable {
  readonly title: string | undefined;
  /** Empty if the Task did not ask in SQL. */
  readonly sql: string;
  /** Set if the result holds the moments of a lookalike model. */
  readonly lookalike?: LookalikeDesign | undefined;
  readonly result: StatementResult;
  /** Undefined unless all cells come from one grouping. */
  readonly groupBy: readonly GroupKey[] | undefined;
  readonly bounds: readonly { readonly sum: string; readonly bound: number }[];
  /** The errors that the confidence intervals allow for. The default is 'noise'. */
  readonly intervalsCover?: Statement['intervalsCover'];
  readonly notes: readonly Note[];
  /** The Tasks that hold its numbers. */
  readonly tasks: readonly PrintableTask[];
}

export interface PrintableTrial {
  /** Whether the trial ran on invented data. */
  readonly dummyData: boolean;
  readonly runs: number | undefined;
  /** The share of a submitter's budget that a group would take, such as "10%". */
  readonly budget: string;
  /** The submitter's budget is for one such period and for this usage. */
  readonly budgetPeriod: BudgetPeriod;
  readonly usage: Usage;
  /** Absent if the policy is none of those that ship. */
  readonly policy?: 'production' | 'study' | 'consumer' | undefined;
  readonly vaults: number;
  readonly privacyLoss: PrivacyLoss;
}

export interface PrintableAnswer {
  /** The front end in whose words the notes are, if it is not a command. */
  readonly tool?: Tool;
  /** Set if the answer comes from a trial on the user's machine, and not from a group's Vaults. */
  readonly trial?: PrintableTrial;
  /** A reader must see these before any number. */
  readonly warnings: readonly Note[];
  /** A trial's notes on its files. They were shown while it loaded, so only JSON repeats them. */
  readonly fileNotes?: readonly Note[];
  readonly tables: readonly PrintableTable[];
  /** Those that were paid for come first. */
  readonly tasks: readonly PrintableTask[];
  /** Set if CSV and JSON leave out each number that is mostly noise. Its interval stays. */
  readonly hidesNoise?: boolean;
  /** A result of `spec.query` or `spec.compute` has files of its own form, which programs read. */
  readonly files?: Readonly<Record<'json' | 'csv', (hidesNoise?: boolean) => string>>;
}
