/** Quotes a fit from what a cluster shows, and runs it there as one Task. */
import { randomBytes } from 'node:crypto';
import { affiliationInGenesis } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import type { FitOptions } from '../api.ts';
import type { RulesInForce } from '../governance/in-force.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { withRulesOn, type Asker } from '../permissions/ruled-quote.ts';
import { openProof } from '../result/open-proof.ts';
import { readProof } from '../result/proof.ts';
import { runTask, waitForResult, type Connection } from '../sql/asking/cluster-runner.ts';
import { quoteContextOf } from '../sql/asking/quote-context.ts';
import type { FitAnswer } from './answer.ts';
import type { PlannedFit } from './plan-fit.ts';
import { fitQuoteOf, fitTerms, type TrainingQuote } from './quote.ts';
import { fitOfProof, storedFit } from './task-fit.ts';

/** Pays nothing. Throws ScsError. */
export const quoteInGroup = async (
  planned: PlannedFit,
  options: FitOptions,
  rules: RulesInForce & Pick<Connection, 'genesis'>,
  asker: Asker,
): Promise<TrainingQuote> => {
  const { kube, keys } = asker;
  const { tables, plan, fit } = planned;
  const { address, resultKey } = keys === undefined ? {} : await readPublicFile(keys);
  const terms = { ...fitTerms(planned, options, address), affiliation: affiliationInGenesis(rules.genesis, address) };
  const offered = await quoteContextOf(tables[0]!, rules.policy, terms, kube, tables.slice(1));
  const context = await withRulesOn(offered, { tables, plan: () => plan, terms: JSON.stringify({ fit }) }, asker);
  const quote = await fitQuoteOf(planned, options, context, rules.catalogue);
  if (!kube || address === undefined || options.fresh) return quote;
  const tasks = await kube.tasks(kube.namespace, Infinity);
  const own = tasks.filter(({ spec }) => spec.submitter === address && spec.resultKey === resultKey);
  const storedIn = storedFit(own, quote, rules.catalogue)?.metadata.name;
  return storedIn === undefined ? quote : { ...quote, storedIn, obstacle: undefined, warnings: planned.warnings };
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
