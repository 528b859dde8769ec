/** The routes of the owners' console. Each reaches the Vault by `kubectl exec` (ADR 0120). */
import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { aborted } from 'node:util';
import * as z from 'zod';
import { useOutcomes, VaultSummary, type StatementRequest, type UseQuery } from '@scs/protocol/rules';
import { besideVault, ownKubeConfig } from '@scs/client/cluster';
import { ScsError, withTexts } from '@scs/client/core';
import { reviewRequest, type ReviewedRequest } from '@scs/client/sql';
import { lacking, type Invocation } from '../../shell/command.ts';
import { reviewStudy, type StudyReview } from '../../study/review.ts';
import { backupStanding } from '../../vault/backup-standing.ts';
import { vaultObjects } from '../../vault/objects.ts';
import { execInVault } from '../../vault/exec.ts';
import { CSV_HEADER, useCsv } from '../../vault/log/log-formats.ts';
import { namesOf, ownersView, readLog } from '../../vault/log/read-log.ts';
import type { ShownUse } from '../../vault/log/shown-use.ts';
import { approveRequest, decide, listRequests } from '../../vault/requests.ts';
import type { HealthStatus } from '../api.ts';
import { ShownDomain } from '../in-force.ts';
import { request } from '../requests.ts';
import { showPage } from '../show-page.ts';
import { cachedFor, ConsoleSources } from '../sources.ts';
import type { RoutesOf } from '../sql/sql-routes.ts';
import type { OwnerApi } from './api.ts';
import { budgetsOf, overviewOf } from './overview.ts';
import { factRows, requestCard } from './request-card.ts';

const DAY_MS = 86_400_000;
const SHOWN_DECIDED = 50;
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
const OneUse = z.object({ uid: z.string().max(64) });

const queryOf = ({ since, until, submitter, outcome, column }: z.infer<typeof Filter>): UseQuery => ({
  ...(since && { since: Date.parse(since) }),
  ...(until && { until: Date.parse(until) + DAY_MS }),
  ...(submitter && { submitter }),
  ...(outcome && { outcome }),
  ...(column && { column }),
});

const backupOf = async (sources: ConsoleSources, vault: string): Promise<HealthStatus> => {
  const read = await sources.toReply(() => vaultObjects(sources.invocation, vault).vault());
  return 'problem' in read
    ? { name: vault, mood: 'waiting', message: `Its backups are not known here. ${read.problem.message}` }
    : backupStanding(vault, read.value.status);
};

const routesOf = (sources: ConsoleSources, vault: string): RoutesOf<OwnerApi> => {
  const { invocation } = sources;
  const view = cachedFor(60_000, () => ownersView(invocation, vault));
  const now = (): number => invocation.now().getTime();
  const lines = async (query: UseQuery): Promise<ShownUse[]> => {
    const found: ShownUse[] = [];
    await readLog(invocation, vault, await view(), query, (use) => found.push(use));
    return found;
  };
  /** An approval is of the review that the page was given, and a text is planned only once. */
  const reviews = new Map<number, { readonly of: string; readonly reviewed: ReviewedRequest }>();
  const review = async (asked: StatementRequest): Promise<ReviewedRequest> => {
    const of = JSON.stringify(asked);
    const known = reviews.get(asked.number);
    const reviewed = known?.of === of ? known.reviewed : await reviewRequest(asked, (await view()).catalogue);
    reviews.set(asked.number, { of, reviewed });
    return reviewed;
  };
  const studies = new Map<string, StudyReview['decision']>();
  return {
    'owner/session': async () => ({
      vault: `${sources.kube.namespace}/${vault}`,
      context: invocation.text('context') ?? '',
      outcomes: useOutcomes,
      chainless: await sources.isChainless(),
    }),
    'owner/overview': async () => {
      let printed = '';
      const read = async (output: NodeJS.ReadableStream) => void (printed = await text(output));
      const [{ members }] = await Promise.all([view(), execInVault(invocation, { vault, args: ['summary'], read })]);
      const summary = VaultSummary.parse(JSON.parse(printed));
      const nameOf = namesOf(members);
      const budgets = await sources.toReply(async () => {
        const odometers = (await sources.list('domains', ShownDomain)).flatMap(({ status }) => status.odometers ?? []);
        return budgetsOf(summary, odometers, nameOf);
      });
      return { ...overviewOf(summary, nameOf, now()), backup: await backupOf(sources, vault), budgets };
    },
    'owner/submitters': async () => {
      const { members } = await view();
      const nameOf = namesOf(members);
      return members
        .filter(({ role }) => role !== 'producer')
        .map(({ address }) => ({ address, name: nameOf(address) }));
    },
    'owner/requests': async () => {
      const [{ members, policy }, all] = await Promise.all([view(), listRequests(invocation, vault)]);
      const nameOf = namesOf(members);
      const isOpen = ({ state, deadline = 0 }: StatementRequest) =>
        state === 'approved' || (state === 'waiting' && deadline > now());
      const cards = [];
      for (const one of all.filter((asked, i) => isOpen(asked) || i >= all.length - SHOWN_DECIDED).toReversed())
        cards.push(requestCard(await review(one), nameOf(one.submitter), policy, now()));
      return cards;
    },
    'owner/approve': async (input) => {
      const { number, parameters } = request(Approval, input);
      const shown = reviews.get(number)?.reviewed;
      if (!shown) throw new ScsError('RequestUnknown', `This page was not shown request ${number}. Reload it.`);
      const opened = parameters.map((column) => ({ column }));
      await approveRequest(invocation, vault, shown, opened);
      return null;
    },
    'owner/review-study': async (input) => {
      const { submitter, ...source } = request(StudyToReview, input);
      const group = await view();
      const { decision, facts } = await reviewStudy(invocation, source, { ...group, vault, submitter });
      const id = randomUUID();
      studies.set(id, decision);
      const heading = `The study ${decision.study.name} of ${namesOf(group.members)(submitter)}, for ${sources.kube.namespace}/${vault}`;
      return { review: id, heading, facts: factRows(facts) };
    },
    'owner/approve-study': async (input) => {
      const decision = studies.get(request(StudyApproval, input).review);
      if (!decision) throw new ScsError('RequestUnknown', 'This page was not shown that study. Open its file again.');
      await decide(invocation, vault, decision);
      return null;
    },
    'owner/decline': async (input) => {
      await decide(invocation, vault, { kind: 'decline', ...request(Refusal, input) });
      return null;
    },
    'owner/log': (input) => {
      const { filter, limit } = request(LogPage, input);
      return lines({ ...queryOf(filter), limit });
    },
    'owner/csv': async (input) => {
      const uses = await lines({ ...queryOf(request(Filter, input)), limit: MAX_CSV_LINES + 1 });
      if (uses.length <= MAX_CSV_LINES) return `${[CSV_HEADER, ...uses.map(useCsv)].join('\n')}\n`;
      const command = `kubectl symphony vault log ${vault} -n ${sources.kube.namespace} -o csv`;
      throw new ScsError(
        'RequestInvalid',
        `There are more than ${MAX_CSV_LINES} lines. Choose fewer days, or run: ${command}`,
      );
    },
    'owner/verify': async (input) => {
      const [use] = await lines({ task: request(OneUse, input).uid, limit: 1, verify: 'lines' });
      return use ?? { verified: 'failed', problem: 'the log no longer has this line' };
    },
  };
};

/** Runs until the user interrupts. */
export const runOwnerConsole = (
  invocation: Invocation<never, 'no-open'>,
  vault: string,
  port: number,
): Promise<void> => {
  const context = ownKubeConfig(invocation).getCurrentContext();
  const sources = new ConsoleSources(
    withTexts(besideVault(lacking(invocation, 'masters', 'questions', 'contract')), { context }),
  );
  const { signal } = invocation;
  return showPage(sources, {
    port,
    page: 'owner.html',
    power: 'can approve statements with your rights',
    routes: routesOf(sources, vault),
    run: () => aborted(signal, sources),
  });
};
