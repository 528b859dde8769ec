/** Quotes a fit from what a cluster shows, and runs it there as one Task. */
import { randomBytes } from 'node:crypto';
import { formatSym, INTRODUCED_IN, noteOf } from '@scs/protocol/core';
import { affiliationInGenesis } from '@scs/protocol/governance';
import type { FitSpec } from '@scs/protocol/plan';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { encodeSqlPlan, type RowsPlan } from '@scs/protocol/sql';
import { fitOfRows, withLegacyMethod, withNewestMethod, withoutRevision, type PlannedRows } from '@scs/planner';
import type { FitOptions } from '../api/options.ts';
import { UsageError } from '../errors.ts';
import type { RulesInForce } from '../governance/in-force.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import type { KubeAccess } from '../kube/client.ts';
import { withRulesOn, type Asker } from '../permissions/ruled-quote.ts';
import { openProof } from '../result/open-proof.ts';
import { readProof } from '../result/proof.ts';
import { runTask, waitForResult, type Connection } from '../sql/asking/cluster-runner.ts';
import { withAbsentSites } from '../sql/asking/absent-sites.ts';
import { quoteContextOf } from '../sql/asking/quote-context.ts';
import type { FitAnswer } from './answer.ts';
import { listFits } from './listed-fits.ts';
import { fitQuoteOf, fitTerms, vaultNamesOf, type TrainingQuote } from './quote.ts';
import { fitOfProof, storedFit } from './task-fit.ts';

interface Group extends Pick<RulesInForce, 'catalogue' | 'policy'>, Pick<Connection, 'genesis'> {
  readonly hasWeightedFits: boolean;
  readonly hasRevisedFits: boolean;
}

/** Says why the legacy method is used although the group has the weighted one, if it is. */
const reasonForLegacy = (newest: TrainingQuote, legacy: TrainingQuote): string | undefined => {
  if (legacy.storedIn !== undefined) return 'it is stored. --fresh fits again';
  if (newest.quoteContext.lacksApproval && !legacy.quoteContext.lacksApproval)
    return 'the owners have approved only that. With --formula, you ask them for the weighted one';
  const { maxFee } = newest.quoteContext.terms;
  const isCheapEnough = maxFee !== undefined && legacy.cost.price <= maxFee && maxFee < newest.cost.price;
  return isCheapEnough ? `the weighted one costs ${formatSym(newest.cost.price)} SYM, above your limit` : undefined;
};

const withMethodWarning = (quote: TrainingQuote, text: string): TrainingQuote => {
  const warning = noteOf('older-method', text);
  const planned = { ...quote.planned, warnings: [...quote.planned.warnings, warning] };
  return { ...quote, planned, warnings: [...quote.warnings, warning] };
};

const missingApprovals = ({ quoteContext: { ruleWarnings = [] } }: TrainingQuote): number =>
  ruleWarnings.filter(({ code }) => code === 'approval-lacking').length;

/** Takes revision 2, unless the fit without its sums is stored, or approved by more owners. */
export const quoteOfRevision = async (
  fit: FitSpec,
  quoteOf: (fit: FitSpec) => Promise<TrainingQuote>,
  mayBeStored: boolean,
): Promise<TrainingQuote> => {
  const revised = await quoteOf(fit);
  const { lacksApproval } = revised.quoteContext;
  if (fit.revision === undefined || revised.storedIn !== undefined || !(mayBeStored || lacksApproval)) return revised;
  const unrevised = await quoteOf(withoutRevision(fit));
  const drawback = "This fit does not measure each term's bias";
  if (unrevised.storedIn !== undefined)
    return withMethodWarning(unrevised, `${drawback}, because it is stored. --fresh fits again.`);
  if (missingApprovals(unrevised) >= missingApprovals(revised)) return revised;
  return withMethodWarning(
    unrevised,
    `${drawback}, because its approval lacks those sums. Ask the owners to replace the approval.`,
  );
};

/** Keeps the newest quote, unless there is a reason for the legacy method. */
const newestOrLegacy = async (
  newest: TrainingQuote,
  quoteLegacy: () => Promise<TrainingQuote>,
): Promise<TrainingQuote> => {
  if (!newest.planned.fit.method || newest.storedIn !== undefined) return newest;
  const legacy = await quoteLegacy();
  const reason = reasonForLegacy(newest, legacy);
  if (reason === undefined) return newest;
  return withMethodWarning(legacy, `This fit has the older method, which needs narrow ranges, because ${reason}.`);
};

/**
 * Quotes a fit, and chooses its method. The methods are, from the newest:
 * 1. weighted in revision 2, whose further sums measure each term's bias;
 * 2. weighted without a revision;
 * 3. legacy, which not every fit can use.
 *
 * It takes the newest that the group has, unless `quoteOfRevision` or `reasonForLegacy` prefers an
 * older one. Pays nothing. Throws ScsError.
 */
export const quoteInGroup = async (
  rows: PlannedRows,
  options: FitOptions,
  group: Group,
  asker: Asker<KubeAccess>,
): Promise<TrainingQuote> => {
  const { kube, keys } = asker;
  const { tables } = rows;
  const { address, resultKey } = keys === undefined ? {} : await readPublicFile(keys);
  const terms = { ...fitTerms(rows, options, address), affiliation: affiliationInGenesis(group.genesis, address) };
  const reached = await quoteContextOf(tables[0]!, group.policy, terms, kube, tables.slice(1));
  const offered = await withAbsentSites(reached, tables, group.catalogue, kube);
  const byPlan = new Map<string, readonly Task[]>();
  const earlierFits = async (plan: RowsPlan): Promise<readonly Task[]> => {
    if (!kube || address === undefined || options.fresh) return [];
    const sqlPlan = encodeSqlPlan(plan);
    if (!byPlan.has(sqlPlan)) byPlan.set(sqlPlan, await listFits(kube, address, sqlPlan));
    return byPlan.get(sqlPlan)!.filter(({ spec }) => spec.resultKey === resultKey);
  };
  const quoteOf = async (asked: FitSpec): Promise<TrainingQuote> => {
    const planned = fitOfRows(rows, asked, vaultNamesOf(offered));
    const { plan, fit } = planned;
    const context = await withRulesOn(offered, { tables, plan: () => plan, terms: JSON.stringify({ fit }) }, asker);
    const quote = await fitQuoteOf(planned, options, context, group.catalogue);
    const storedIn = storedFit(await earlierFits(plan), quote, group.catalogue)?.metadata.name;
    return storedIn === undefined ? quote : { ...quote, storedIn, obstacle: undefined, warnings: planned.warnings };
  };

  const legacyFit = withLegacyMethod(options);
  if (!group.hasWeightedFits) {
    if (legacyFit) return quoteOf(legacyFit);
    throw new UsageError(
      `Poisson models, formulas, risks and a linear model's rounds need version ${INTRODUCED_IN.weightedFits} of the protocol, which this group has not begun.`,
    );
  }
  const weighted = withNewestMethod(options);
  const unrevised = fitOfRows(rows, withoutRevision(weighted), vaultNamesOf(offered));
  const mayBeStored = (await earlierFits(unrevised.plan)).some(({ spec: { fit } }) => fit?.method && !fit.revision);
  const newest = await quoteOfRevision(
    group.hasRevisedFits ? weighted : withoutRevision(weighted),
    quoteOf,
    mayBeStored,
  );
  return legacyFit ? newestOrLegacy(newest, () => quoteOf(legacyFit)) : newest;
};

/** `onCreate` is called if a Task was created, or may have been. Throws ScsError. */
export const fitInGroup = async (
  { spec, storedIn, quoteContext }: TrainingQuote,
  connection: Connection,
  onCreate: () => void,
  name = `fit-${randomBytes(4).toString('hex')}`,
): Promise<FitAnswer> => {
  const { kube, keys, signal } = connection;
  const manifest = { apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec };
  if (storedIn === undefined) await runTask({ manifest, onCreate }, connection, quoteContext.policy);
  else await waitForResult(await kube.task(storedIn), connection);
  const proof = await readProof(kube, storedIn ?? name, signal);
  return fitOfProof(proof, await openProof(proof, keys), storedIn !== undefined);
};
