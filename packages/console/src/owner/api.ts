/**
 * The API between the owners' page and its server. Both compile this file, so it imports no code.
 * Amounts are decimal strings in SYM, and budgets are percentages of a Vault's budget for a usage.
 */
import type { ShownUse } from './shown-use.ts';
import type { ApiReply, HealthStatus } from '../api.ts';

/** A submitter's request that the Vault's owners approve a statement or a study. */
export interface RequestCard {
  /** The id of the request as this card shows it. A decision names it, and fails if the request has changed. */
  readonly review: string;
  readonly number: number;
  readonly submitter: string;
  readonly state: string;
  /** The deadline of a request that waits, and otherwise the time of its end. */
  readonly time: string;
  readonly statement: string | undefined;
  /** The reason why the text is not shown. */
  readonly problem: string | undefined;
  readonly isStudy: boolean;
  readonly plan: readonly string[];
  readonly facts: readonly (readonly [name: string, value: string])[];
  readonly canApprove: boolean;
  /** The columns for which the owner may also approve other values than those in the statement. */
  readonly parameters: readonly string[];
}

export interface StudyPage extends Pick<RequestCard, 'review' | 'facts' | 'canApprove'> {
  readonly heading: string;
}

/** A decline that an approval would undo. */
export interface Overturned {
  /** The approval goes ahead once it lists this in `overturns`. */
  readonly review: string;
  readonly text: string;
}

export interface ShownOffer {
  readonly text: string;
  readonly code: string;
  readonly expires: string;
}

/** The people whom a Task has selected, and the offer that the Vault shows to them. */
export interface AudienceCard {
  readonly task: string;
  readonly name: string;
  readonly submitter: string;
  readonly expires: string;
  readonly offer?: ShownOffer | undefined;
  /** The reason why the Vault can't show an offer. */
  readonly obstacle?: string | undefined;
}

export interface UsageBudget {
  readonly usage: string;
  readonly used: number;
  /** In percent of the submitter's own budget, as the submitter sees them. */
  readonly submitters: readonly { readonly name: string; readonly used: number; readonly left: number }[];
}

export interface Overview {
  /** The time at which the Vault was asked. */
  readonly time: string;
  readonly months: readonly string[];
  /** The number of Tasks that asked this Vault. */
  readonly uses: number;
  readonly answered: number;
  readonly turnedAway: number;
  /** The names of the submitters who are suspended. */
  readonly suspended: readonly string[];
  /** Sentences about changed tables that need the owner's attention. */
  readonly tableNotices: readonly string[];
  readonly earned: string;
  readonly earnedByMonth: readonly string[];
  readonly submitters: readonly { name: string; address: string; uses: number; earned: string }[];
  readonly budgets: ApiReply<readonly UsageBudget[]>;
  /** For each month, the people who consent at its end, and those who granted and revoked in it. */
  readonly consents: readonly {
    readonly usage: string;
    readonly months: readonly { readonly people: number; readonly granted: number; readonly revoked: number }[];
    /** The people whose revocation already stood before the first month. */
    readonly revokedBefore: number;
  }[];
  readonly sources: readonly HealthStatus[];
  readonly backup: HealthStatus;
  /** Each has the lines of `vault imports`. */
  readonly imports: readonly (readonly string[])[];
}

/** An empty text stands for any value. Days are in UTC, and both are included. */
export interface LogFilter {
  readonly since: string;
  readonly until: string;
  readonly submitter: string;
  readonly outcome: string;
  readonly column: string;
}

export interface OwnerApi {
  'owner/session'(): {
    readonly vault: string;
    readonly context: string;
    readonly outcomes: readonly string[];
    readonly chainless: boolean;
  };
  'owner/overview'(): Overview;
  'owner/submitters'(): readonly { readonly name: string; readonly address: string }[];
  'owner/requests'(): readonly RequestCard[];
  /** Approves a request or a study, unless it returns declines that the owner has yet to overturn. */
  'owner/approve'(decision: {
    readonly review: string;
    readonly parameters: readonly string[];
    readonly overturns: readonly string[];
  }): readonly Overturned[];
  'owner/review-study'(file: { readonly name: string; readonly text: string; readonly submitter: string }): StudyPage;
  'owner/decline'(decision: { readonly review: string; readonly reason: string }): readonly string[];
  'owner/audiences'(): readonly AudienceCard[];
  /** Fails if the audience has an offer already. */
  'owner/offer'(offer: { task: string; text: string; code: string; until: string | undefined }): null;
  'owner/withdraw-offer'(audience: { readonly task: string; readonly seen: ShownOffer }): null;
  'owner/log'(page: { readonly filter: LogFilter; readonly limit: number }): readonly ShownUse[];
  'owner/csv'(filter: LogFilter): string;
  'owner/verify'(use: { readonly uid: string }): Pick<ShownUse, 'verified' | 'problem'>;
}
