/** Asks the parts of a report with GROUP BY vault. */
import { ifSettable, mention, msg, type Note } from '@scs/protocol/core';
import { coverageFrom, missingText, type Coverage } from '@scs/protocol/task';
import { ConcurrencyLimiter } from '@scs/runtime';
import { ScsError } from '../../../errors.ts';
import { incompleteNotes } from '../../../result/notes.ts';
import type { Preparation } from '../preparation.ts';
import type { TaskRunner } from '../runner.ts';
import type { Sites } from '../bounds/sum-bound.ts';

/** Each waiting Task polls the API server. */
const MAX_PARTS_AT_ONCE = 8;

/** These say nothing about a Vault. Its Task may still run, and must not be called missing. */
const ENDS_QUESTION = new Set(['Interrupted', 'ClusterUnreachable', 'Forbidden', 'Refused', 'NoResult']);

export const missingSitesNotes = (answered: number, missing: Coverage['missing']): Note[] =>
  incompleteNotes(coverageFrom(answered, missing));

const withLostSites = (error: ScsError, failed: Coverage['missing'], answered: number): ScsError => {
  const partial = ifSettable(msg` For a table of those alone, set ${mention('quorum')} to ${answered}.`);
  const others = answered > 0 ? msg` The other Vaults' answers are stored, and stay free.${partial}` : '';
  error.reword(msg`${error.wording} No answer came from ${missingText(failed)}.${others}`);
  return error;
};

/**
 * Asks all parts, also after one has failed, so that every owner sees a request for approval at once. Returns those
 * that have answered. Throws the first failure unless a quorum of the Vaults is among them.
 */
export const askParts = async <Answered>(
  parts: readonly Preparation[],
  { asked, quorum, missing }: Sites,
  { isConcurrent }: TaskRunner,
  askPart: (part: Preparation) => Promise<Answered>,
): Promise<{ readonly answered: Answered[]; readonly warnings: Note[] }> => {
  const limiter = new ConcurrencyLimiter(isConcurrent ? MAX_PARTS_AT_ONCE : 1);
  const outcomes = await Promise.allSettled(parts.map((part) => limiter.run(() => askPart(part))));
  const failures = outcomes.flatMap((outcome, i) =>
    outcome.status === 'rejected' ? { error: outcome.reason as unknown, vault: parts[i]!.report.only?.[0] } : [],
  );
  const failed = failures.map(({ error, vault }) => {
    if (vault === undefined || !(error instanceof ScsError) || ENDS_QUESTION.has(error.code)) throw error;
    return { vault, reason: error.code, error };
  });
  const count = asked.length - failed.length;
  const [first] = failed;
  if (first && count < quorum) throw withLostSites(first.error, failed, count);
  return {
    answered: outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : [])),
    warnings: missingSitesNotes(count, [...missing, ...failed]),
  };
};
