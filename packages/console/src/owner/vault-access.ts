import type { Decision, ListedAudience, NewOffer, StatementRequest, UseQuery, VaultSummary } from '@scs/protocol/rules';
import type { SqlSource } from '@scs/client/planner';
import type { ReviewedRequest } from '@scs/client/sql';
import type { ShownUse } from './shown-use.ts';
import type { HealthStatus } from '../api.ts';
import type { RequestCard } from './api.ts';

export type StudyDecision = Extract<Decision, { kind: 'study' }>;

/** Reads a Vault's log and requests by the group's members and rules at one time. */
export interface VaultView {
  readonly members: readonly { readonly address: string; readonly role: string }[];
  readonly nameOf: (address: string) => string;
  /** The digest of the catalogue with which it reviews. */
  readonly semanticVersion: string;
  log(query: UseQuery): Promise<ShownUse[]>;
  review(request: StatementRequest): Promise<ReviewedRequest>;
  card(request: ReviewedRequest): RequestCard;
  reviewStudy(file: SqlSource, submitter: string): Promise<{ decision: StudyDecision; facts: RequestCard['facts'] }>;
}

/** The port through which the owners' console reaches its Vault. Its calls throw ScsError. */
export interface VaultAccess {
  readonly name: string;
  view(): Promise<VaultView>;
  summary(): Promise<VaultSummary>;
  backup(): Promise<HealthStatus>;
  requests(): Promise<StatementRequest[]>;
  /** Approves what the review showed, for any constants of these columns. */
  approve(request: ReviewedRequest, columns: readonly string[]): Promise<StatementRequest>;
  decide(decision: Decision): Promise<StatementRequest>;
  audiences(): Promise<ListedAudience[]>;
  showOffer(task: string, offer: NewOffer): Promise<void>;
  withdrawOffer(task: string): Promise<void>;
  csv(uses: readonly ShownUse[]): string;
}
