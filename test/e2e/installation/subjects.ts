/** Data subjects' requests to their Vault, over HTTPS in the cluster. */
import { expect } from 'vitest';
import { withDuckDb, type Enterprise } from '../../../tools/demo/data.ts';
import { requestFromCluster, type InClusterRequest } from './coupons.ts';
import { issuer } from './script.ts';
import { system } from './system.ts';

export interface Uses {
  readonly uses: readonly { readonly task: string; readonly state: string; readonly openedAt: string | null }[];
  readonly budgets: readonly { readonly usage: string; readonly spent: string; readonly reserved: string }[];
  readonly accesses: readonly { readonly what: string; readonly by: string }[];
}

/** The request must succeed. */
export const rights = async <T>(
  name: Enterprise,
  request: Omit<InClusterRequest, 'url'> & { readonly path: string },
): Promise<T> => {
  const url = `https://vault-shoppers-rights.${name}.svc${request.path}`;
  const { status, text } = await requestFromCluster(system.kubectl, { ...request, url });
  expect(status, text).toBe(200);
  return JSON.parse(text) as T;
};
/** Sends a subject's request with a token from the issuer. */
export const subjectAsks = async <T>(
  name: Enterprise,
  subject: string,
  path: string,
  change?: { method: string; body: object },
): Promise<T> => {
  const headers = { authorization: `Bearer ${await issuer.token({ sub: subject })}` };
  if (!change) return rights(name, { path, headers });
  return rights(name, {
    path,
    method: change.method,
    body: JSON.stringify(change.body),
    headers: { ...headers, 'content-type': 'application/json' },
  });
};
export const revoke = (name: Enterprise, subject: string, usage: string): Promise<unknown> =>
  subjectAsks(name, subject, `/v1/consents/${usage}`, { method: 'PUT', body: { state: 'revoked' } });
export const usesOf = (name: Enterprise, subject: string): Promise<Uses> => subjectAsks(name, subject, '/v1/uses');
export const spent = ({ budgets }: Uses, usage: string): bigint =>
  BigInt(budgets.find((of) => of.usage === usage)!.spent);

/** Finds a shopper of alder who consents to analytics, with or without consent to matching. */
export const shopperWho = ({ matching }: { readonly matching: boolean }): Promise<string> =>
  withDuckDb(async (db) => {
    const found = await db.runAndReadAll(`
      SELECT subject FROM (SELECT subject, usage FROM '${system.data.consents.alder}' GROUP BY ALL HAVING arg_max(state, time) = 'granted')
      GROUP BY 1 HAVING bool_or(usage = 'analytics') AND bool_or(usage = 'matching') = ${matching} ORDER BY 1 LIMIT 1`);
    return String(found.getRows()[0]![0]);
  });
