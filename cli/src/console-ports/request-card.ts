/** Describes a request for approval to the owners' page, in the words of `vault requests`. */
import type { Policy } from '@scs/protocol/governance';
import { comparedColumns, stateAt } from '@scs/protocol/rules';
import { inOneLine, type ReviewedRequest } from '@scs/client/sql';
import type { RequestCard } from '@scs/console/api';
import { requestFacts } from '../vault/request-lines.ts';
import type { Fact } from '../vault/template-facts.ts';

export const factRows = (facts: readonly Fact[]): RequestCard['facts'] =>
  facts.flatMap(([name, lines]) => lines.map((line, i) => [i === 0 ? name : '', inOneLine(line)] as const));

export const requestCard = (
  request: ReviewedRequest,
  submitter: string,
  policy: Policy,
  now: number,
): Omit<RequestCard, 'review'> => {
  const { number, time, deadline = time, decidedAt = time, statement, problem, summary, plan } = request;
  const state = stateAt(request, now);
  // Only a change of the manifest approves an entry again.
  const canApprove = state !== 'approved' && !request.entry;
  return {
    number,
    submitter,
    state,
    time: new Date(request.state === 'waiting' ? deadline : decidedAt).toISOString(),
    statement,
    problem,
    plan: [inOneLine(summary), ...plan],
    isStudy: request.study !== undefined,
    facts: factRows([['usage', [request.usage]], ...requestFacts(request, policy)]),
    canApprove,
    parameters: canApprove ? comparedColumns({ ...request, ...request.planned }) : [],
  };
};
