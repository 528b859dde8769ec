/**
 * The operator decides who can sign in as a subject or an auditor (rule C4), so a change to those
 * settings could expose everybody's data. Each change therefore appears in every subject's access
 * log.
 */
import { utf8 } from '@scs/protocol/core';
import type { RightsSpec } from '@scs/protocol/resources';
import { appendAccessLog, type AccessKind } from './access-log.ts';
import type { Sql } from '../database/database.ts';

/**
 * The settings to compare, by kind of access log entry. Fields are listed in a fixed order, so that
 * a field added by a later version does not count as a change.
 */
const settings = {
  'sign-in changed': ({ subjectKeys, oidc }) => [
    subjectKeys,
    ...(oidc ? [oidc.issuer, oidc.audience, oidc.jwksUrl, oidc.jwks, oidc.subjectClaim, oidc.subjectPrefix] : []),
    ...(oidc?.login ? [oidc.login.clientId, oidc.login.authorizationEndpoint, oidc.login.tokenEndpoint] : []),
  ],
  'auditors changed': ({ auditorKeys }) => auditorKeys.toSorted(),
} as const satisfies Partial<Record<AccessKind, (rights: RightsSpec) => readonly unknown[]>>;

/**
 * Compares the settings with those of the last start that served subjects. The first start logs
 * nothing.
 */
export const recordSignInChanges = async (sql: Sql, rights: RightsSpec, time: number): Promise<void> => {
  for (const what of Object.keys(settings) as (keyof typeof settings)[]) {
    const key = `rights: ${what}`;
    const present = JSON.stringify(settings[what](rights));
    const [row] = await sql.rows('SELECT decode(value) AS last FROM meta WHERE key = $key', { key });
    if (row?.['last'] === present) continue;
    await sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', { key, value: utf8(present) });
    if (row) await appendAccessLog(sql, { time, what, by: 'operator' });
  }
};
