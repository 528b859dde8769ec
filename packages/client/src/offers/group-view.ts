/** Reads from a group what the quotes of reports, fits and audiences all need. */
import { INTRODUCED_IN, noteOf, type Note, type ProtocolFeature } from '@scs/protocol/core';
import { affiliationInGenesis } from '@scs/protocol/governance';
import { isTied } from '@scs/protocol/sql';
import {
  choosePlan,
  distinctAggregates,
  formsOf,
  unrevisedFaults,
  withCentredParts,
  type PrivateAggregate,
  type Report,
} from '@scs/planner';
import { ScsError } from '../errors.ts';
import { askCluster, isOffline } from '../genesis/optional-cluster.ts';
import { groupHas } from '../governance/policy.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import type { KubeAccess } from '../kube/client.ts';
import { withOwnRules, type Asker } from '../permissions/ruled-quote.ts';
import type { Rules } from '../session-rules.ts';
import { keysIfGiven, type Settings } from '../settings.ts';
import { suppressionOf } from '../sql/quote/suppression.ts';
import { withAbsentSites } from '../sql/asking/absent-sites.ts';
import { termsOf, type QuoteRequest } from '../sql/asking/budget-request.ts';
import { reportQuoteContext } from '../sql/asking/join-quote-context.ts';
import type { QuoteContext, Terms } from '../sql/asking/quote-context.ts';
import { approvedForm, approvesLosses } from '../permissions/approved-form.ts';

/** A group as one submitter sees it. Without `kube`, its Vaults are assumed. */
export interface GroupView extends Omit<Rules, 'isCurrent'>, Asker<KubeAccess> {
  readonly has: (feature: ProtocolFeature) => Promise<boolean>;
}

export const viewOf = (settings: Settings, rules: Rules, kube: KubeAccess | undefined): GroupView => ({
  ...rules,
  kube,
  keys: keysIfGiven(settings),
  now: settings.now(),
  has: (feature) => groupHas(kube && settings, rules.genesis, feature),
});

/** Reads from the cluster, or assumes the Vaults if there is none. */
export const readOrAssume = async <T>(
  settings: Settings,
  rules: Rules,
  read: (view: GroupView) => Promise<T>,
): Promise<T> => {
  const readWith = (kube?: KubeAccess): Promise<T> => read(viewOf(settings, rules, kube));
  return isOffline(settings) ? readWith() : ((await askCluster(settings, rules, readWith)) ?? readWith());
};

/** Explains a threshold above the minimum that was asked for. A minimum of 1 asks for none. */
const thresholdNotes = (asked: number, { terms: { minimum }, setting }: QuoteContext): Note[] => {
  const applied = { minimumResultCardinality: minimum, overlapBound: setting.threshold / minimum };
  const { why } = suppressionOf({ privacy: { minimumResultCardinality: asked } }, applied);
  return asked > 1 && why !== undefined ? [noteOf('threshold-raised', why)] : [];
};

/** Reads the Vaults that offer the planned tables, and the budget that they have left. */
export const readOffers = async (
  planned: Pick<Report, 'tables' | 'join'>,
  terms: Terms,
  { genesis, catalogue, policy, kube, keys }: GroupView,
): Promise<QuoteContext> => {
  const submitter = terms.submitter ?? (keys && (await readPublicFile(keys)).address);
  const affiliation = affiliationInGenesis(genesis, submitter);
  const offers = await reportQuoteContext(planned, policy, { ...terms, submitter, affiliation }, kube);
  const context = await withAbsentSites(offers, planned.tables, catalogue, kube);
  return { ...context, catalogue, termsNotes: thresholdNotes(terms.minimum, context) };
};

const joinedAggregates = ({ join, statements }: Report): PrivateAggregate[] => {
  const asked = statements.flatMap((one) => [one, ...(one.preliminary ?? []).map(({ statement }) => statement)]);
  return join ? distinctAggregates(asked) : [];
};

const tiesSums = (report: Report): boolean =>
  joinedAggregates(report).some((aggregate) => withCentredParts(aggregate).sums.some(isTied));

/** The newest form whose sums the group's joiner can take. */
export const runnableForm = (report: Report, has: GroupView['has']): Promise<Report> =>
  choosePlan(formsOf(report), { fits: async (form) => !tiesSums(form) || has('revisedJoins') });

const JOINER_FAULTS = {
  tiedSums: ["can't centre these sums", "compute each person's value in a subquery with GROUP BY"],
  vaultOrder: ["orders Vaults' names wrongly here", 'name the Vaults of each table with vaults => in FROM'],
  others: ['cuts numbers as large as these', 'subtract dates in place of timestamps, or count in larger units'],
};

/** Refuses a join before anything is paid, if the group's joiner would answer it wrongly or not at all. */
export const checkJoiner = async (report: Report, has: GroupView['has']): Promise<void> => {
  const [fault = tiesSums(report) && 'tiedSums'] = joinedAggregates(report).flatMap(unrevisedFaults);
  if (!fault || (await has('revisedJoins'))) return;
  const [cause, advice] = JOINER_FAULTS[fault === 'vaultOrder' || fault === 'tiedSums' ? fault : 'others'];
  const message = `Below protocol version ${INTRODUCED_IN.revisedJoins}, a join across Vaults ${cause}. Ask the masters to vote for that version. Until then, ${advice}.`;
  throw new ScsError('SqlUnsupported', message);
};

/** Reads the Vaults' offers for a report, and their rules for this submitter. Throws ScsError. */
export const readReportContext = async (
  report: Report,
  request: QuoteRequest,
  view: GroupView,
): Promise<QuoteContext> => {
  const offers = await readOffers(report, termsOf(request, undefined, report), view);
  const form = await approvedForm(await runnableForm(report, view.has), offers, view);
  if (view.kube) await checkJoiner(form, view.has);
  const ruled = await withOwnRules(offers, form, view);
  const setting = { ...ruled.setting, approvesLosses: await approvesLosses(form, offers, view) };
  const context = { ...ruled, setting, planner: form.planner };
  // A manifest with a target error goes by the public budgets, so that no rule changes its plan.
  return request.manifest && (request.within ?? request.questions) ? { ...context, leftRho: offers.leftRho } : context;
};
