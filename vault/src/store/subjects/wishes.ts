/**
 * Gathers the wishes that bear on an account, from the accounts where they were made (rule C4). Nothing copies a wish.
 *
 * An account has its own consents, and their ends that have passed. It also *hears* each no of its twins
 * (`twins.ts`), and never a twin's yes. The twin is then the `origin`. A no is heard while it stands at its origin.
 * A *firm* no is a person's own revocation, or an erasure. Only a later grant of her own ends it.
 *
 * `which` is a condition on `id`. The queries compare with the parameter `$clock`.
 */
import { consentKinds } from '@scs/protocol/resources';
import { passedEndsSql } from './consent-ends.ts';
import { hearersSql } from './twins.ts';

/** Orders consents by twice the time, plus 1 for a revocation, so a revocation wins a tie. */
export const MOMENT = '2 * time + (NOT granted)::BIGINT';
/** A firm no has this moment, which follows every other. */
const LAST_MOMENT = 2n ** 62n + 1n;

/** Selects (id, usage, granted, time): an account's own consents. An end that has passed is a revocation. */
const saidSql = (which: string): string =>
  `(SELECT id, usage, granted, time FROM consents WHERE ${which} UNION ALL FROM ${passedEndsSql(which)})`;

/** Selects (origin, usage, time, is_own, is_erasure, is_firm): each no that stands. */
const standingNoesSql = (which: string): string => `(
  SELECT id AS origin, usage, coalesce(max(time) FILTER (NOT granted), 0) AS time, bool_or(source = 'own') AS is_own,
      bool_or(source = 'erasure') AND NOT bool_or(source = 'said') AS is_erasure,
      is_own OR (bool_or(source = 'erasure') AND NOT bool_or(granted)) AS is_firm
    FROM (SELECT *, 'said' AS source FROM ${saidSql(which)}
      UNION ALL SELECT id, unnest(['${consentKinds.join("', '")}']), false, time, 'erasure' FROM erasures WHERE ${which}
      UNION ALL SELECT id, usage, false, 0, 'own' FROM own_revocations WHERE ${which}) w
    GROUP BY id, usage HAVING is_own OR max(2 * w.time + (NOT granted)::BIGINT) % 2 = 1)`;

/**
 * Selects (id, usage, time, is_erasure, is_firm): each no that an account hears. An account that the owner has erased
 * together with its twin returns by the rule for its own erasure.
 */
const heardSql = (which: string): string => `(WITH hearers AS MATERIALIZED ${hearersSql(which)}
  SELECT h.id, n.usage, n.time, is_erasure,
      is_firm AND n.time >= coalesce(g.time, 0) AND (is_own OR n.time > coalesce(e.time, 0)) AS is_firm
    FROM hearers h JOIN ${standingNoesSql('id IN (SELECT origin FROM hearers)')} n USING (origin)
    LEFT JOIN (SELECT id, usage, max(time) AS time FROM own_grants SEMI JOIN hearers USING (id) GROUP BY ALL) g ON g.id = h.id AND g.usage = n.usage
    LEFT JOIN (SELECT id, max(time) AS time FROM erasures GROUP BY id) e ON e.id = h.id)`;

/**
 * Selects (id, usage, granted, time, moment, is_erasure, is_firm): the accounts' own wishes, and those that they hear.
 * The wish with the highest `moment` is the latest. `is_erasure` and `is_firm` hold only for a heard no.
 */
export const wishesSql = (which: string): string =>
  `(SELECT *, ${MOMENT} AS moment, false AS is_erasure, false AS is_firm FROM ${saidSql(which)}
    UNION ALL SELECT id, usage, false, time, if(is_firm, ${LAST_MOMENT}, 2 * time + 1), is_erasure, is_firm FROM ${heardSql(which)})`;

/** Selects (id): the accounts that were erased at some time, or hear of such an erasure. */
export const everErasedSql = (which: string): string =>
  `(SELECT id FROM erasures WHERE ${which}
    UNION ALL SELECT id FROM ${hearersSql(which)} WHERE origin IN (SELECT id FROM erasures))`;

/** Selects (id): at least the accounts that have any no among their wishes. It is cheap for many accounts. */
export const mayHaveNoSql = (which: string): string => `(SELECT id FROM consents WHERE NOT granted AND ${which}
  UNION ALL SELECT id FROM own_revocations UNION ALL SELECT id FROM erasures UNION ALL SELECT id FROM twins
  UNION ALL SELECT id FROM consent_ends WHERE ends <= $clock::BIGINT)`;
