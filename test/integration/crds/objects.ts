/** Objects that the API server takes, for tests to change. */
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';

export const apiVersion = 'scp.symphony.foundation/v1alpha1';
export const address = `0x${'a'.repeat(64)}`;
export const digest = 'd'.repeat(64);

/** The least that a signed Task has. Its signature is well-formed, but wrong. */
export const minimalSpec = {
  class: 'query',
  submitter: address,
  usage: 'marketing',
  query: {
    domain: 'retail.purchase',
    where: [
      { attribute: 'product_group', in: ['coffee'] },
      { attribute: 'purchase_day', from: '2030-01-01', until: '2030-04-01' },
    ],
    groupBy: 'age_group',
  },
  privacy: { epsilon: '0.5', minimumResultCardinality: 20 },
  maxFee: '25',
  resultKey: 'b'.repeat(64),
  authorization: { publicKey: 'c'.repeat(64), nonce: 'c'.repeat(32), expiry: '2030-01-01T00:00:00Z', signature: 'c'.repeat(128) },
} as const;
export const unsignedSpec = {
  ...minimalSpec,
  submitter: undefined,
  resultKey: undefined,
  authorization: undefined,
  coordination: { quorum: 'all' },
};
export type Json = Record<string, unknown>;
export const aTask = (name: string, spec: Json = { ...minimalSpec }): KubeObject & { spec: Json } => ({
  apiVersion,
  kind: 'Task',
  metadata: { namespace: 'retail', name },
  spec,
});
export const aVault = (name: string, spec: Json = {}): KubeObject & { spec: Json } => ({
  apiVersion,
  kind: 'Vault',
  metadata: { namespace: 'retail', name },
  spec: { enterprise: address, domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }], sizeBand: 3, ...spec },
});
export const aSlice = (name: string, spec: Json = {}): KubeObject & { spec: Json } => ({
  apiVersion,
  kind: 'Slice',
  metadata: { namespace: 'retail', name },
  spec: {
    taskUid: 'u1',
    taskName: 'coffee',
    taskNamespace: 'retail',
    role: 'slice',
    vault: 'north',
    envelopeDigest: digest,
    deadline: '2030-01-01T00:00:00Z',
    ...spec,
  },
});
export const aComputation = (compute: Json): Json => ({
  ...minimalSpec,
  class: 'compute',
  query: undefined,
  compute: { domain: 'd', output: {}, ...compute },
});
export const aMeasure = (measure: Json): Json => ({ ...minimalSpec, query: { domain: 'd', measures: [measure] } });
export const anAttribute = { name: 'size', domain: 'retail.purchase', local: 'SIZE', type: 'string', kind: 'hash', groups: 8 };
export const aSource = { domain: 'retail.purchase', format: 'csv', path: 'a.csv' };
export const rights = { tlsSecret: 's', oidc: { issuer: 'https://id.example', audience: 'vault', jwks: '{"keys":[]}' } };
export const aPredicate = (predicate: Json): Json => ({ ...minimalSpec, query: { domain: 'd', where: [predicate] } });

/** Returns the error that the promise rejects with. */
export const failureOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'no failure',
    (thrown: unknown) => thrown,
  );
