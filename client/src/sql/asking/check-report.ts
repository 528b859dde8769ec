/** The refusals that a quote would give for a report with any budget. */
import type { Policy } from '@scs/protocol/governance';
import { costProblem } from '@scs/protocol/sql';
import { missingText } from '@scs/protocol/task';
import { ScsError } from '../../errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { assemble } from '../planner/assemble/assemble.ts';
import { distinctAggregates, overOf, sumsStatement } from '../planner/assemble/sums-statements.ts';
import type { Report } from '../planner/model.ts';
import { reportQuoteContext } from './join-quote-context.ts';
import type { Terms } from './quote-context.ts';

/** Throws ScsError if the masters would find the report too expensive. */
export const checkCost = (report: Report): void => {
  const drafts = distinctAggregates(report.statements).map((aggregate) => sumsStatement(aggregate));
  const problem = drafts.length > 0 && costProblem(assemble(overOf(report), drafts));
  if (problem) throw new ScsError('SqlTooLarge', `${problem.charAt(0).toUpperCase()}${problem.slice(1)}.`);
};

/** Throws ScsError if the cluster shows Vaults, and they can't answer the report together. */
export const checkVaults = async (report: Report, policy: Policy, terms: Terms, kube: KubeAccess): Promise<void> => {
  const { availability } = await reportQuoteContext(report, policy, terms, kube);
  if (!availability || availability.able.length > 0) return;
  const tables = report.tables.map(({ name }) => name).join(' and ');
  throw new ScsError(
    'QuorumUnreachable',
    `No Vault offers ${tables} for ${terms.usage}: ${missingText(availability.unable)}. See kubectl symphony tables.`,
  );
};
