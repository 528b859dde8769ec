/** The model of consent that a Vault's store is held against. */
import type { ConsentKind } from '../../resources/matching.ts';
import type { ConsentEntry } from '../../rules/budget/consent.ts';

/**
 * The latest entry wins, and a revocation wins a tie (rule C4). The answer therefore does not
 * depend on the order of recording, and no entry is ever overwritten.
 */
export const hasConsented = (history: readonly ConsentEntry[], subject: string, usage: ConsentKind): boolean => {
  const latest = history
    .filter((entry) => entry.subject === subject && entry.usage === usage)
    .reduce<ConsentEntry | undefined>((last, entry) => (last && !isLater(entry, last) ? last : entry), undefined);
  return latest?.state === 'granted';
};
const isLater = (a: ConsentEntry, b: ConsentEntry): boolean =>
  a.time > b.time || (a.time === b.time && a.state === 'revoked');
