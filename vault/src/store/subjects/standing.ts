/**
 * Decides whether a person counts for a usage, and why (rule C4). No other code decides that:
 * `consents.ts` only gathers the facts, for one person or for all at once.
 */

/** All that the Vault knows of one person, as far as it bears on one usage. */
export interface ConsentFacts {
  /** Her latest decision on the usage since her last erasure, her own or an imported one. */
  readonly decision: 'granted' | 'revoked' | undefined;
  /** She revoked the usage herself or erased herself, and has not granted it herself since. */
  readonly hasOwnRevocation: boolean;
  /** She was erased at some time, even if she has returned. */
  readonly wasErased: boolean;
  /** The owner recorded a grant for her with `--grant`, and she has made no decision on the usage. */
  readonly hasRecordedGrant: boolean;
  /** Each source of her records states a legal basis for the usage. */
  readonly hasBasis: boolean;
  /** Her latest decision on some other usage is a revocation. */
  readonly objectsElsewhere: boolean;
}

export interface Standing {
  readonly counts: boolean;
  readonly reason: 'granted' | 'revoked' | 'erased' | 'undecided' | 'objected' | 'basis';
}

/**
 * The first line that applies decides. A legal basis comes last, so it covers only a person of whom
 * the Vault knows no wish to stay out.
 */
export const standingOf = (facts: ConsentFacts): Standing => {
  const { decision, hasOwnRevocation, wasErased, hasRecordedGrant, hasBasis, objectsElsewhere } = facts;
  if (decision === 'revoked') return { counts: false, reason: 'revoked' };
  if (hasOwnRevocation) return { counts: false, reason: wasErased ? 'erased' : 'revoked' };
  if (decision === 'granted') return { counts: true, reason: 'granted' };
  if (wasErased) return { counts: false, reason: 'erased' };
  if (!hasRecordedGrant && !hasBasis) return { counts: false, reason: 'undecided' };
  if (objectsElsewhere) return { counts: false, reason: 'objected' };
  return { counts: true, reason: 'basis' };
};
