/**
 * Quotes a fit from what a cluster shows, and runs it there as one Task. The quote also chooses the fit's method:
 * weighted in revision 2, whose further sums measure each term's bias, weighted without a revision, or legacy.
 *
 * A weighted method gives unusual people less weight, while the legacy method's noise grows with
 * the columns' ranges. A fit is stored if an earlier Task holds its result. An approval is the
 * permission of a Vault's owners to ask a statement.
 */
import { randomBytes } from 'node:crypto';
import {
  formatSym,
  ifSettable,
  INTRODUCED_IN,
  mention,
  msg,
  noteOf,
  once,
  remembered,
  type Message,
} from '@scs/protocol/core';
import type { FitSpec } from '@scs/protocol/plan';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { choosePlan, fitOfRows, methodsOf, suitsGroup, type PlannedFit, type PlannedRows } from '@scs/planner';
import type { FitOptions } from '../api/options.ts';
import { UsageError } from '../errors.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { withRulesOn } from '../permissions/ruled-quote.ts';
import { openProof } from '../result/open-proof.ts';
import { readProof } from '../result/proof.ts';
import { runTask, type Connection } from '../sql/asking/cluster-runner.ts';
import { waitForResult } from '../sql/asking/waiting.ts';
import type { QuoteContext } from '../sql/asking/quote-context.ts';
import { isWrong } from '../sql/wrong-answers.ts';
import type { FitAnswer } from './answer.ts';
import { listFits } from './listed-fits.ts';
import { fitQuoteOf, fitTerms, vaultNamesOf, type TrainingQuote } from './quote.ts';
import { fitOfProof, storedFit } from './task-fit.ts';
import { readOffers, type GroupView } from '../offers/group-view.ts';
import { lastingNotes } from '../sql/quote/quote.ts';

/** Quotes a fit whose method is settled. Throws ScsError. */
export const quotePlannedFit = async (
  planned: PlannedFit,
  options: FitOptions,
  offers: QuoteContext,
  view: GroupView,
): Promise<TrainingQuote> => {
  const { source, tables, plan, fit } = planned;
  if (fit.kind === 'predictor' && !(await view.has('predictors')))
    throw new UsageError(
      `A predictor needs version ${INTRODUCED_IN.predictors} of the protocol, which this group has not begun. Until then, fit a logistic or linear regression.`,
    );
  const asked = { sql: source.text, tables, plan: () => plan, terms: JSON.stringify({ fit }) };
  const context = await withRulesOn(offers, asked, view);
  return fitQuoteOf(planned, options, context, view.catalogue);
};

/** One method of a fit. Its quote is made on demand, since a forecast takes long. */
export interface Method {
  readonly quote: () => Promise<TrainingQuote>;
  /** False if no earlier Task has its plan and method. */
  readonly mayBeStored: () => Promise<boolean>;
  readonly isLegacy: boolean;
}

const missingApprovals = ({ quoteContext: { ruleWarnings = [] } }: TrainingQuote): number =>
  ruleWarnings.filter(({ code }) => code === 'approval-lacking').length;

const isOnlyOneWithinFee = (cheap: TrainingQuote, { cost, quoteContext: { terms } }: TrainingQuote): boolean =>
  terms.maxFee !== undefined && cheap.cost.price <= terms.maxFee && terms.maxFee < cost.price;

const whyOlder = (chosen: TrainingQuote, newest: TrainingQuote): Message => {
  if (chosen.planned.fit.method)
    return chosen.isStored
      ? msg`This fit does not measure each term's bias, because it is stored.${ifSettable(msg` ${mention('fresh')} fits again.`)}`
      : "This fit does not measure each term's bias, because its approval lacks those sums. Ask the owners to replace the approval.";
  const drawback = 'This fit has the older method, which needs narrow ranges';
  if (chosen.isStored)
    return msg`${drawback}, because it is stored${ifSettable(msg`. ${mention('fresh')} fits again`)}.`;
  return isOnlyOneWithinFee(chosen, newest)
    ? `${drawback}, because the weighted one costs ${formatSym(newest.cost.price)} SYM, above your limit.`
    : msg`${drawback}, because the owners have approved only that${ifSettable(msg`. With ${mention('formula')}, you ask them for the weighted one`)}.`;
};

/** Quotes the method to use, with a warning unless it is the newest. `methods` begin with the newest. */
export const quoteOfChosen = async (methods: readonly Method[]): Promise<TrainingQuote> => {
  const [newest, legacy] = [await methods[0]!.quote(), methods.find(({ isLegacy }) => isLegacy)];
  const chosen = await choosePlan(methods, {
    isPaid: async ({ mayBeStored, quote }) => (await mayBeStored()) && (await quote()).isStored,
    fits: async (method) => {
      if (method === legacy) return true;
      const quote = await method.quote();
      // Only its approvals are a reason for a weighted method without a revision.
      if (quote !== newest && missingApprovals(quote) >= missingApprovals(newest)) return false;
      return (
        !legacy || quote.quoteContext.terms.maxFee === undefined || !isOnlyOneWithinFee(await legacy.quote(), quote)
      );
    },
    // No owner is asked to approve the legacy method.
    approvalsLacking: async (method) => {
      const missing = missingApprovals(await method.quote());
      return method === legacy && missing > 0 ? Infinity : missing;
    },
  });
  const quote = await chosen.quote();
  if (quote === newest) return quote;
  const warning = noteOf('older-method', whyOlder(quote, newest));
  const planned = { ...quote.planned, warnings: [...quote.planned.warnings, warning] };
  return { ...quote, planned, warnings: [...quote.warnings, warning] };
};

/** Quotes a fit, and chooses its method. Pays nothing. Throws ScsError. */
export const quoteInGroup = async (rows: PlannedRows, options: FitOptions, view: GroupView): Promise<TrainingQuote> => {
  const offers = await readOffers(rows, fitTerms(rows, options), view);
  const earlierTasks = remembered(async (sqlPlan: string): Promise<Task[]> => {
    if (!view.kube || view.keys === undefined || options.fresh) return [];
    const { address, resultKey } = await readPublicFile(view.keys);
    const usable: Task[] = [];
    for (const task of await listFits(view.kube, address, sqlPlan))
      if (task.spec.resultKey === resultKey && !(await isWrong(task, view.catalogue))) usable.push(task);
    return usable;
  });
  const methodOf = (spec: FitSpec): Method => {
    const planned = once(() => fitOfRows(rows, spec, vaultNamesOf(offers)));
    const tasks = (): Promise<Task[]> => earlierTasks(encodeSqlPlan(planned().plan));
    return {
      isLegacy: !spec.method,
      mayBeStored: async () =>
        (await tasks()).some(({ spec: { fit } }) => fit?.method === spec.method && fit?.revision === spec.revision),
      quote: once(async () => {
        const quote = await quotePlannedFit(planned(), options, offers, view);
        const storedIn = storedFit(await tasks(), quote, view.catalogue)?.metadata.name;
        if (storedIn === undefined) return quote;
        // A stored fit asks no Vault and costs nothing, so only the lasting notes remain.
        return { ...quote, storedIn, isStored: true, obstacle: undefined, warnings: lastingNotes(quote) };
      }),
    };
  };
  const methods: Method[] = [];
  for (const { planner, spec } of methodsOf(options))
    if (await suitsGroup(planner, view.has)) methods.push(methodOf(spec));
  if (methods.length > 0) return quoteOfChosen(methods);
  throw new UsageError(
    `Poisson models, formulas, risks and a linear model's rounds need version ${INTRODUCED_IN.weightedFits} of the protocol, which this group has not begun.`,
  );
};

/** `onCreate` is called if a Task was created, or may have been. Throws ScsError. */
export const fitInGroup = async (
  { spec, storedIn, quoteContext, warnings }: TrainingQuote,
  connection: Connection,
  onCreate: () => void,
  name = `fit-${randomBytes(4).toString('hex')}`,
): Promise<FitAnswer> => {
  const { kube, keys, signal } = connection;
  const manifest = { apiVersion: API_VERSION, kind: 'Task', metadata: { name }, spec };
  const notes = lastingNotes({ warnings, quoteContext });
  if (storedIn === undefined) await runTask({ manifest, notes, onCreate }, connection, quoteContext.policy);
  else await waitForResult(await kube.task(storedIn), connection);
  const proof = await readProof(kube, storedIn ?? name, signal);
  return fitOfProof(proof, await openProof(proof, keys), storedIn !== undefined);
};
