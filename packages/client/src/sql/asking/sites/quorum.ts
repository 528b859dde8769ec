/** Decides whether enough parts of a report with GROUP BY vault have answered. */
import { ifSettable, mention, msg, type Note } from '@scs/protocol/core';
import { coverageFrom, missingText, type Coverage } from '@scs/protocol/task';
import { ScsError } from '../../../errors.ts';
import { incompleteNotes } from '../../../result/notes.ts';
import type { Sites } from '../bounds/sum-bound.ts';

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

/** A failed part. That of all Vaults together has no `vault`. */
interface PartFailure {
  readonly error: unknown;
  readonly vault: string | undefined;
}

/** Returns the notes on the missing Vaults. Throws the first failure unless a quorum of the Vaults has answered. */
export const checkSiteQuorum = ({ asked, quorum, missing }: Sites, failures: readonly PartFailure[]): Note[] => {
  const failed = failures.map(({ error, vault }) => {
    if (vault === undefined || !(error instanceof ScsError) || ENDS_QUESTION.has(error.code)) throw error;
    return { vault, reason: error.code, error };
  });
  const count = asked.length - failed.length;
  const [first] = failed;
  if (first && count < quorum) throw withLostSites(first.error, failed, count);
  return missingSitesNotes(count, [...missing, ...failed]);
};
