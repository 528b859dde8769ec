import type {
  Decision,
  ListedAudience,
  NewOffer,
  Offer,
  StatementRequest,
  UseQuery,
  VaultSummary,
} from '@scs/protocol/rules';
import type { Table } from '@scs/protocol/sql';
import type { SqlSource } from '@scs/client/planner';
import type { ReviewedRequest } from '@scs/client/sql';
import type { ShownUse } from './shown-use.ts';
import type { HealthStatus } from '../api.ts';
import type { RequestCard, StudyPage } from './api.ts';

/** Reads a Vault's log and requests by the group's members and rules at one time. */
export interface VaultView {
  readonly members: readonly { readonly address: string; readonly role: string }[];
  readonly nameOf: (address: string) => string;
  /** The digest of the catalogue with which it reviews. */
  readonly semanticVersion: string;
  readonly tables: readonly Table[];
  log(query: UseQuery): Promise<ShownUse[]>;
  review(request: StatementRequest): Promise<ReviewedRequest>;
  card(request: ReviewedRequest): Omit<RequestCard, 'review'>;
  reviewStudy(
    file: SqlSource,
    submitter: string,
  ): Promise<Pick<StudyPage, 'facts' | 'canApprove'> & { decision: Extract<Decision, { kind: 'study' }> }>;
}

/** The port through which the owners' console reaches its Vault. Its calls throw ScsError. */
export interface VaultAccess {
  readonly name: string;
  view(): Promise<VaultView>;
  summary(): Promise<VaultSummary>;
  backup(): Promise<HealthStatus>;
  requests(): Promise<StatementRequest[]>;
  /** Returns the sentences of `vault decline`. */
  decline(decision: Extract<Decision, { kind: 'decline' }>): Promise<Record<'lines' | 'warnings', readonly string[]>>;
  decide(decision: Decision): Promise<StatementRequest>;
  audiences(): Promise<ListedAudience[]>;
  /** Like `withdrawOffer`, it fails unless the audience still has the offer `seen`. */
  showOffer(task: string, offer: NewOffer, seen: Offer | null): Promise<void>;
  withdrawOffer(task: string, seen: Offer): Promise<void>;
  /** Describes an import as `vault imports` does. */
  importLines(report: unknown): string[];
  csv(uses: readonly ShownUse[]): string;
}
