/** Quotes a fit from what a cluster shows, and runs it there as one Task. */
import { randomBytes } from 'node:crypto';
import { ifSettable, mention, msg, noteOf, type Note } from '@scs/protocol/core';
import type { FitSpec } from '@scs/protocol/plan';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { fitOfRows, withNewestMethod, type PlannedFit, type PlannedRows } from '@scs/planner';
import type { FitOptions } from '../api/options.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { withRulesOn } from '../permissions/ruled-quote.ts';
import { withLaterImports } from '../sql/later-imports.ts';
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
  const asked = { sql: source.text, tables, plan: () => plan, terms: JSON.stringify({ fit }) };
  const context = await withRulesOn(offers, asked, view);
  return fitQuoteOf(planned, options, context, view.catalogue);
};

/** The newest of the submitter's Tasks that holds the result of this fit. */
const findStored = async (quote: TrainingQuote, { kube, keys, catalogue }: GroupView): Promise<Task | undefined> => {
  if (!kube || keys === undefined) return undefined;
  const { address, resultKey } = await readPublicFile(keys);
  const usable: Task[] = [];
  for (const task of await listFits(kube, address, encodeSqlPlan(quote.planned.plan)))
    if (task.spec.resultKey === resultKey && !(await isWrong(task, catalogue))) usable.push(task);
  return storedFit(usable, quote, catalogue);
};

const olderMethodNotes = (stored: FitSpec, { method, revision }: FitSpec): Note[] => {
  if (stored.method === method && stored.revision === revision) return [];
  const drawback = stored.method
    ? "does not measure each term's bias"
    : 'has the older method, which needs narrow ranges';
  const advice = ifSettable(msg` ${mention('fresh')} fits again.`);
  return [noteOf('older-method', msg`This fit ${drawback}, because it is stored.${advice}`)];
};

/** Quotes a fit, which is free if it is stored. Pays nothing. Throws ScsError. */
export const quoteInGroup = async (rows: PlannedRows, options: FitOptions, view: GroupView): Promise<TrainingQuote> => {
  const offers = await readOffers(rows, fitTerms(rows, options), view);
  const planned = fitOfRows(rows, withNewestMethod(options), vaultNamesOf(offers));
  const quote = await quotePlannedFit(planned, options, offers, view);
  const stored = options.fresh ? undefined : await findStored(quote, view);
  if (!stored) return quote;
  const notes = olderMethodNotes(stored.spec.fit!, planned.fit);
  return {
    ...quote,
    planned: { ...quote.planned, warnings: [...quote.planned.warnings, ...notes] },
    storedIn: stored.metadata.name,
    isStored: true,
    obstacle: undefined,
    // A stored fit asks no Vault and costs nothing, so only the lasting notes remain.
    warnings: [...lastingNotes(quote), ...notes],
  };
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
  const answer = fitOfProof(proof, await openProof(proof, keys), storedIn !== undefined);
  return storedIn === undefined ? answer : withLaterImports(answer, quoteContext.vaults);
};
