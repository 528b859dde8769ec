/**
 * The routes by which owners read and decide requests. Each card and each study's page has the id of its review. A
 * decision names that id, and so carries the plan and the state that this browser was shown.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import {
  changedSince,
  Decision,
  lastChangeText,
  overturnedBy,
  seenOf,
  type StatementRequest,
} from '@scs/protocol/rules';
import { ScsError } from '@scs/client/core';
import type { ReviewedRequest } from '@scs/client/sql';
import type { RoutesOf } from '../sql/sql-routes.ts';
import type { OwnerApi } from './api.ts';
import { formInput } from './form-input.ts';
import type { VaultAccess, VaultView } from './vault-access.ts';

/** A request that is no longer open is shown only if it is among so many latest ones. */
const RECENT_REQUESTS = 50;

const Approval = z.object({
  review: z.string(),
  parameters: z.array(z.string().min(1).max(200)).max(16),
  overturns: z.array(z.string()),
});
const Refusal = z.object({ review: z.string(), reason: z.string().trim() });
const StudyToReview = z.object({ name: z.string().max(255), text: z.string(), submitter: z.string().max(66) });

const idOf = (value: object): string => hash('sha256', JSON.stringify(value));

/** Returns the open requests and the recent ones, the newest first. */
const shownRequests = (requests: readonly StatementRequest[], now: number): StatementRequest[] => {
  const isOpen = ({ state, deadline = 0 }: StatementRequest): boolean =>
    state === 'approved' || (state === 'waiting' && deadline > now);
  const firstRecent = requests.length - RECENT_REQUESTS;
  return requests.filter((asked, i) => isOpen(asked) || i >= firstRecent).toReversed();
};

interface DecisionSources {
  readonly vault: VaultAccess;
  readonly view: () => Promise<VaultView>;
  readonly now: () => number;
  /** Returns the Vault's `namespace/name`. */
  readonly fullName: () => string;
}
type DecisionApi = Pick<OwnerApi, `owner/${'requests' | 'review-study' | 'approve' | 'decline'}`>;

export const decisionRoutes = ({ vault, view, now, fullName }: DecisionSources): RoutesOf<DecisionApi> => {
  // An older review stays, because another browser may still show it. An unchanged request is not planned again.
  const reviews = new Map<string, ReviewedRequest>();
  const studies = new Map<string, Decision>();
  const reviewOf = (id: string): ReviewedRequest => {
    const reviewed = reviews.get(id);
    if (!reviewed) throw new ScsError('RequestUnknown', 'This page was not shown that request. Reload it.');
    return reviewed;
  };
  const approvalOf = (reviewed: ReviewedRequest, columns: readonly string[]): Decision => {
    const { number, planned } = reviewed;
    const parameters = columns.map((column) => ({ column }));
    return { kind: 'approve', number, planned, parameters, seen: [seenOf(reviewed)] };
  };
  return {
    'owner/requests': async () => {
      const [vaultView, requests] = await Promise.all([view(), vault.requests()]);
      const cards = [];
      for (const asked of shownRequests(requests, now())) {
        const review = idOf([asked, vaultView.semanticVersion]);
        if (!reviews.has(review)) reviews.set(review, await vaultView.review(asked));
        cards.push({ ...vaultView.card(reviewOf(review)), review });
      }
      return cards;
    },
    'owner/review-study': async (input) => {
      const { submitter, ...source } = formInput(StudyToReview, input);
      const vaultView = await view();
      const { decision, facts, canApprove } = await vaultView.reviewStudy(source, submitter);
      const review = idOf(decision);
      studies.set(review, decision);
      const heading = `The study ${decision.study.name} of ${vaultView.nameOf(submitter)}, for ${fullName()}`;
      return { review, heading, facts, canApprove };
    },
    'owner/approve': async (input) => {
      const { review, parameters, overturns } = formInput(Approval, input);
      const decision = studies.get(review) ?? approvalOf(reviewOf(review), parameters);
      const [{ tables }, requests] = await Promise.all([view(), vault.requests()]);
      // The Vault refuses a stale decision, so the owner is not asked about it first.
      const declines = changedSince(decision, requests) ? [] : overturnedBy(decision, requests, tables);
      const overturned = declines.map((one) => ({ review: idOf(seenOf(one)), text: lastChangeText(one) }));
      if (overturned.some((one) => !overturns.includes(one.review))) return overturned;
      await vault.decide({ ...decision, seen: [...(decision.seen ?? []), ...declines.map(seenOf)] });
      return [];
    },
    'owner/decline': async (input) => {
      const { review, reason } = formInput(Refusal, input);
      const seen = seenOf(reviewOf(review));
      const decision = { kind: 'decline' as const, number: seen.number, reason, seen: [seen] };
      formInput(Decision, decision);
      const { lines, warnings } = await vault.decline(decision);
      return [...lines, ...warnings];
    },
  };
};
