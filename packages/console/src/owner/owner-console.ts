/** The routes of the owners' console. */
import { randomUUID } from 'node:crypto';
import { aborted } from 'node:util';
import * as z from 'zod';
import { DAY_MS } from '@scs/protocol/core';
import { NewOffer, useOutcomes, type StatementRequest, type UseQuery } from '@scs/protocol/rules';
import { ScsError } from '@scs/client/core';
import type { ReviewedRequest } from '@scs/client/sql';
import type { ConsoleSettings } from '../settings.ts';
import type { ShownUse } from './shown-use.ts';
import type { HealthStatus } from '../api.ts';
import { ShownDomain } from '../in-force.ts';
import { request } from '../requests.ts';
import { showPage } from '../show-page.ts';
import { cachedFor, ConsoleSources } from '../sources.ts';
import type { RoutesOf } from '../sql/sql-routes.ts';
import type { OwnerApi } from './api.ts';
import { budgetsOf, overviewOf } from './overview.ts';
import type { StudyDecision, VaultAccess, VaultView } from './vault-access.ts';

/** A request that is no longer open is shown only if it is among so many latest ones. */
const RECENT_REQUESTS = 50;
const VIEW_CACHE_MS = 60_000;
/** The page gets the file as one text. `vault log` has no such limit. */
const MAX_CSV_LINES = 20_000;

const day = z.union([z.literal(''), z.iso.date()]);
const Filter = z.object({
  since: day,
  until: day,
  submitter: z.string().max(66),
  outcome: z.enum(['', ...useOutcomes]),
  column: z.string().max(200),
});
const LogPage = z.object({ filter: Filter, limit: z.int().min(1).max(MAX_CSV_LINES) });
const Approval = z.object({ number: z.int(), parameters: z.array(z.string().min(1).max(200)).max(16) });
const Refusal = z.object({ number: z.int(), reason: z.string().trim().min(1).max(300) });
const StudyToReview = z.object({ name: z.string().max(255), text: z.string(), submitter: z.string().max(66) });
const StudyApproval = z.object({ review: z.string() });
const Audience = z.object({ task: z.string().min(1).max(64) });
const OneUse = z.object({ uid: z.string().max(64) });

const queryOf = ({ since, until, submitter, outcome, column }: z.infer<typeof Filter>): UseQuery => ({
  ...(since && { since: Date.parse(since) }),
  ...(until && { until: Date.parse(until) + DAY_MS }),
  ...(submitter && { submitter }),
  ...(outcome && { outcome }),
  ...(column && { column }),
});

const backupOf = async (sources: ConsoleSources, vault: VaultAccess): Promise<HealthStatus> => {
  const read = await sources.toReply(() => vault.backup());
  return 'problem' in read
    ? { name: vault.name, mood: 'waiting', message: `Its backups are not known here. ${read.problem.message}` }
    : read.value;
};

/**
 * Keeps the last review of each request for approval. An approval then applies to the review that
 * the page was sent, and an unchanged statement is not planned again at each poll.
 */
class RequestReviews {
  readonly #byNumber = new Map<number, { readonly cacheKey: string; readonly reviewed: ReviewedRequest }>();
  readonly #view: () => Promise<VaultView>;

  constructor(view: () => Promise<VaultView>) {
    this.#view = view;
  }

  async review(asked: StatementRequest): Promise<ReviewedRequest> {
    const vaultView = await this.#view();
    const cacheKey = JSON.stringify([asked, vaultView.semanticVersion]);
    const cached = this.#byNumber.get(asked.number);
    const reviewed = cached?.cacheKey === cacheKey ? cached.reviewed : await vaultView.review(asked);
    this.#byNumber.set(asked.number, { cacheKey, reviewed });
    return reviewed;
  }

  last(number: number): ReviewedRequest | undefined {
    return this.#byNumber.get(number)?.reviewed;
  }
}

/** Returns the open requests and the recent ones, the newest first. */
const shownRequests = (requests: readonly StatementRequest[], now: () => number): StatementRequest[] => {
  const isOpen = ({ state, deadline = 0 }: StatementRequest): boolean =>
    state === 'approved' || (state === 'waiting' && deadline > now());
  const firstRecent = requests.length - RECENT_REQUESTS;
  return requests.filter((asked, i) => isOpen(asked) || i >= firstRecent).toReversed();
};

const routesOf = (sources: ConsoleSources, vault: VaultAccess): RoutesOf<OwnerApi> => {
  const { settings } = sources;
  const view = cachedFor(VIEW_CACHE_MS, () => vault.view());
  const now = (): number => settings.now().getTime();
  const readLog = async (query: UseQuery): Promise<ShownUse[]> => (await view()).log(query);
  const reviews = new RequestReviews(view);
  const reviewedStudies = new Map<string, StudyDecision>();
  return {
    'owner/session': async () => ({
      vault: `${sources.kube.namespace}/${vault.name}`,
      context: settings.text('context') ?? '',
      outcomes: useOutcomes,
      chainless: await sources.isChainless(),
    }),
    'owner/overview': async () => {
      const [{ nameOf }, summary] = await Promise.all([view(), vault.summary()]);
      const budgets = await sources.toReply(async () => {
        const odometers = (await sources.list('domains', ShownDomain)).flatMap(({ status }) => status.odometers ?? []);
        return budgetsOf(summary, odometers, nameOf);
      });
      return { ...overviewOf(summary, nameOf, now()), backup: await backupOf(sources, vault), budgets };
    },
    'owner/submitters': async () => {
      const { members, nameOf } = await view();
      return members
        .filter(({ role }) => role !== 'producer')
        .map(({ address }) => ({ address, name: nameOf(address) }));
    },
    'owner/requests': async () => {
      const [vaultView, requests] = await Promise.all([view(), vault.requests()]);
      const cards = [];
      for (const asked of shownRequests(requests, now)) cards.push(vaultView.card(await reviews.review(asked)));
      return cards;
    },
    'owner/approve': async (input) => {
      const { number, parameters } = request(Approval, input);
      const reviewed = reviews.last(number);
      if (!reviewed) throw new ScsError('RequestUnknown', `This page was not shown request ${number}. Reload it.`);
      await vault.approve(reviewed, parameters);
      return null;
    },
    'owner/review-study': async (input) => {
      const { submitter, ...source } = request(StudyToReview, input);
      const vaultView = await view();
      const { decision, facts } = await vaultView.reviewStudy(source, submitter);
      const id = randomUUID();
      reviewedStudies.set(id, decision);
      const heading = `The study ${decision.study.name} of ${vaultView.nameOf(submitter)}, for ${sources.kube.namespace}/${vault.name}`;
      return { review: id, heading, facts };
    },
    'owner/approve-study': async (input) => {
      const decision = reviewedStudies.get(request(StudyApproval, input).review);
      if (!decision) throw new ScsError('RequestUnknown', 'This page was not shown that study. Open its file again.');
      await vault.decide(decision);
      return null;
    },
    'owner/decline': async (input) => {
      await vault.decide({ kind: 'decline', ...request(Refusal, input) });
      return null;
    },
    'owner/audiences': async () => {
      const [{ nameOf }, audiences] = await Promise.all([view(), vault.audiences()]);
      return audiences.map((one) => ({ ...one, name: one.name ?? one.task, submitter: nameOf(one.submitter) }));
    },
    'owner/offer': async (input) => {
      const { task, ...offer } = request(Audience.extend(NewOffer.shape), input);
      await vault.showOffer(task, offer);
      return null;
    },
    'owner/withdraw-offer': async (input) => {
      await vault.withdrawOffer(request(Audience, input).task);
      return null;
    },
    'owner/log': (input) => {
      const { filter, limit } = request(LogPage, input);
      return readLog({ ...queryOf(filter), limit });
    },
    'owner/csv': async (input) => {
      const uses = await readLog({ ...queryOf(request(Filter, input)), limit: MAX_CSV_LINES + 1 });
      if (uses.length <= MAX_CSV_LINES) return vault.csv(uses);
      const command = `kubectl symphony vault log ${vault.name} -n ${sources.kube.namespace} -o csv`;
      throw new ScsError(
        'RequestInvalid',
        `There are more than ${MAX_CSV_LINES} lines. Choose fewer days, or run: ${command}`,
      );
    },
    'owner/verify': async (input) => {
      const [use] = await readLog({ task: request(OneUse, input).uid, limit: 1, verify: 'lines' });
      return use ?? { verified: 'failed', problem: 'the log no longer has this line' };
    },
  };
};

/** Runs until the user interrupts. */
export const runOwnerConsole = (settings: ConsoleSettings, vault: VaultAccess, port: number): Promise<void> => {
  const sources = new ConsoleSources(settings);
  const { signal } = settings;
  return showPage(sources, {
    port,
    page: 'owner.html',
    power: 'can approve statements with your rights',
    routes: routesOf(sources, vault),
    run: () => aborted(signal, sources),
  });
};
