/** Tests a Vault's objects, including the journal's second volume (B8). */
import { expect, test } from 'vitest';
import { VaultSpec, type Vault } from '@scs/protocol/resources';
import type { KubeObject } from '../../../kube/objects.ts';
import type { AgentConfig } from '../../config.ts';
import { rightsParts, withAllowedRights } from './rights-objects.ts';
import { ownClaim } from './vault-claims.ts';
import {
  rightsService,
  vaultConfigMap,
  vaultDataKey,
  vaultNetworkPolicy,
  vaultService,
  vaultSpecJson,
  vaultStatefulSet,
} from './vault-objects.ts';

const vaultOf = (more: object): Vault => ({
  apiVersion: 'scp.symphony.foundation/v1alpha1',
  kind: 'Vault',
  metadata: { name: 'shoppers', namespace: 'alder', uid: 'v-uid', generation: 1 },
  spec: VaultSpec.parse({
    enterprise: `0x${'a'.repeat(64)}`,
    domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }],
    sizeBand: 1,
    ...more,
  }),
});
const config = {
  vaultRequestPercent: 75,
  helpers: { subjectsPerPod: 2 ** 20, mostPods: 3 },
  masters: ['m0:7444', 'm1:7444', 'm2:7444'],
  dns: [{ podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }],
  images: { vault: 'v', sidecar: 's', executor: 'e', reader: 'r', pullPolicy: 'IfNotPresent' },
  trustDigest: 'ab'.repeat(32),
} as const satisfies Pick<AgentConfig, 'masters' | 'images' | 'dns' | 'vaultRequestPercent' | 'helpers'> & {
  trustDigest: string;
};
const podOf = (more: object) => vaultStatefulSet(vaultOf(more), config).spec!.template.spec!;

test("B4: a Vault learns its owner's limit on pods", () => {
  expect(podOf({}).containers[0]!.env).toContainEqual({ name: 'SCS_MOST_PODS', value: '3' });
});

test('P5, N9: a later genesis file starts the Vault again', () => {
  const templateOf = (trustDigest: string) => vaultStatefulSet(vaultOf({}), { ...config, trustDigest }).spec!.template;
  expect(templateOf('ab')).toEqual(templateOf('ab'));
  expect(templateOf('ab').metadata).not.toEqual(templateOf('cd').metadata);
});

test.each([
  ['journal', 'fast', { storageClassName: 'remote', size: '3Gi' }, 'remote', '3Gi'],
  ['journal', 'fast', {}, 'fast', '1.5Gi'],
  ['journal', undefined, {}, undefined, '1.5Gi'],
  ['backup', 'fast', { storageClassName: 'remote', size: '3Gi' }, 'remote', '3Gi'],
  ['backup', 'fast', {}, 'fast', '12Gi'],
  ['backup', undefined, { keep: 2 }, undefined, '5Gi'],
] as const)(
  'B8: the %s of 1.5Gi of class %s, with %j, claims class %s and %s',
  (purpose, ofData, own, storageClassName, storage) => {
    const other = { storageClassName: 'other', size: '99Gi' };
    const vault = vaultOf({
      storage: { size: '1.5Gi', storageClassName: ofData },
      journal: other,
      backup: other,
      [purpose]: own,
    });
    expect(ownClaim(vault, purpose).spec).toEqual({
      accessModes: ['ReadWriteOnce'],
      storageClassName,
      resources: { requests: { storage } },
    });
  },
);

test('B8: the journal’s copy is mounted from its own claim, apart from the data', () => {
  const pod = podOf({ journal: { volumeClaim: 'far-away' } });
  expect(pod.volumes).toContainEqual({ name: 'journal', persistentVolumeClaim: { claimName: 'far-away' } });
  const [container] = pod.containers;
  expect(container!.env).toContainEqual({ name: 'SCS_JOURNAL', value: '/var/lib/scs-journal' });
  expect(container!.volumeMounts).toContainEqual({ name: 'journal', mountPath: '/var/lib/scs-journal' });
});

test('B8: without it, none; and the manifest that a Vault reads is as before', () => {
  const pod = podOf({});
  expect(pod.volumes!.some(({ name }) => name === 'journal')).toBe(false);
  expect(pod.containers[0]!.env!.some(({ name }) => name === 'SCS_JOURNAL')).toBe(false);
  expect(vaultSpecJson(vaultOf({}))).not.toContain('journal');
});

test('memory and scratch are what the manifest says, and without a word what they were', () => {
  const roomOf = (more: object) => {
    const { containers, volumes } = podOf(more);
    return [
      containers[0]!.resources!.requests!['memory'],
      containers[0]!.resources!.limits!['memory'],
      volumes!.find(({ name }) => name === 'tmp')!.emptyDir!.sizeLimit,
    ];
  };
  expect(roomOf({})).toEqual(['1536Mi', '2048Mi', '256Mi']);
  expect(roomOf({ resources: { memoryMiB: 8192, scratchMiB: 1024 } })).toEqual(['6144Mi', '8192Mi', '1024Mi']);
});

test('buckets need a Secret, backups a claim: mounted read-only and apart', () => {
  const pod = podOf({
    cloudSecret: 'cloud-keys',
    backup: { volumeClaim: 'backups' },
    journal: { s3: { bucket: 'far-away', region: 'eu-central-1' } },
  });
  const [container] = pod.containers;
  expect(pod.volumes).toContainEqual({ name: 'cloud', secret: { secretName: 'cloud-keys', defaultMode: 0o440 } });
  expect(container!.volumeMounts).toContainEqual({ name: 'cloud', mountPath: '/etc/scs/cloud', readOnly: true });
  expect(container!.volumeMounts).toContainEqual({ name: 'backup', mountPath: '/var/lib/scs-backup' });
  expect(container!.env!.map(({ name }) => name)).toEqual(expect.arrayContaining(['SCS_CLOUD', 'SCS_BACKUP']));
  expect(pod.volumes!.some(({ name }) => name === 'journal')).toBe(false);
});

test('instead of a Secret, a role of the cloud: the pod has its service account, and reaches where roles are given out', () => {
  const more = { serviceAccountName: 'vault-backups', backup: { s3: { bucket: 'far-away', region: 'eu-central-1' } } };
  expect(podOf(more)).toMatchObject({ serviceAccountName: 'vault-backups', automountServiceAccountToken: false });
  expect(podOf(more).containers[0]!.env!.map(({ name }) => name)).not.toContain('SCS_CLOUD');
  expect(podOf({})).not.toHaveProperty('serviceAccountName');
  const egress = (spec: object): string => JSON.stringify(vaultNetworkPolicy(vaultOf(spec), config).spec);
  expect(egress(more)).toContain('169.254.170.23/32');
  expect(egress({ ...more, cloudSecret: 'keys' })).not.toContain('169.254');
  expect(egress({ serviceAccountName: 'vault-backups' })).not.toContain('169.254');
});

const rights = {
  tlsSecret: 'cert',
  oidc: { issuer: 'https://id.example', audience: 'v', jwksUrl: 'https://id.example:8444/keys' },
};
const allowed = (subjectRights: boolean, more: object) => withAllowedRights(vaultOf(more), { subjectRights });

test.each([true, false])('K6: a Vault reaches the sponsor only if it serves subjects (%s)', (serves) => {
  const vault = allowed(serves, { rights });
  const sponsored = { ...config, sponsor: 'scs-sponsor.alder.svc:7447' };
  const pod = vaultStatefulSet(vault, sponsored).spec!.template.spec!;
  const { env } = pod.containers[0]!;
  expect(pod.volumes!.filter(({ secret }) => secret?.secretName === 'scs-sponsor-tls')).toMatchObject(
    serves ? [{ name: 'sponsor-tls', secret: { optional: true, items: [{ key: 'tls.crt', path: 'tls.crt' }] } }] : [],
  );
  expect(env!.some(({ name, value }) => name === 'SCS_SPONSOR' && value === sponsored.sponsor)).toBe(serves);
  expect(/scs-sponsor.*7447/.test(JSON.stringify(vaultNetworkPolicy(vault, sponsored)))).toBe(serves);
});

test('C4: subjects are let in on their port alone, with the certificate that the manifest names', () => {
  const vault = allowed(true, { rights });
  const pod = vaultStatefulSet(vault, config).spec!.template.spec!;
  expect(pod.containers[0]!.ports).toContainEqual({ name: 'rights', containerPort: 8443 });
  expect(pod.volumes).toContainEqual({
    name: 'rights-tls',
    secret: { secretName: 'cert', defaultMode: 0o440, optional: true },
  });
  expect(vaultNetworkPolicy(vault, config).spec).toMatchObject({
    ingress: [{ ports: [{ port: 7445 }] }, { ports: [{ port: 8443 }] }],
    egress: [{}, {}, { ports: [{ port: 8444 }] }],
  });
  expect(rightsService(vault, { rightsServiceType: 'LoadBalancer' })).toMatchObject({
    metadata: { name: 'vault-shoppers-rights' },
    spec: {
      type: 'LoadBalancer',
      ports: [{ port: 443, targetPort: 'rights' }],
      publishNotReadyAddresses: true,
      externalTrafficPolicy: 'Local',
    },
  });
  // The API server refuses it there.
  expect(rightsService(vault, { rightsServiceType: 'ClusterIP' }).spec).not.toHaveProperty('externalTrafficPolicy');
});

test.each([
  [{ jwks: '{}' }, undefined, []],
  [{ jwks: '{}' }, 'client', [443]],
  [{ jwksUrl: 'https://id.example/keys' }, 'client', [443]],
  [{ jwksUrl: 'https://id.example:8444/keys' }, undefined, [8444]],
  [{ jwksUrl: 'https://id.example:8444/keys' }, 'client', [8444, 443]],
])('C4: with the keys %j and the client secret %s, a Vault may reach the issuer at %j', (keys, clientSecret, open) => {
  const { issuer, audience } = rights.oidc;
  const login = { clientId: 'v', clientSecret, authorizationEndpoint: issuer, tokenEndpoint: `${issuer}/token` };
  const { spec } = vaultOf({ rights: { ...rights, oidc: { issuer, audience, login, ...keys } } });
  const { egress, volumes } = rightsParts(VaultSpec.parse(spec));
  // A rule without ports would open them all.
  expect(egress).toMatchObject(open.length > 0 ? [{ ports: open.map((port) => ({ port })) }] : []);
  expect(volumes.find(({ name }) => name === 'rights-client')?.secret.secretName).toBe(clientSecret);
});

test.each<[string, Vault]>([
  ['no manifest asks for it', allowed(true, {})],
  ["the agent's installation does not allow it", allowed(false, { rights })],
])('C4: subjects are not served when %s', (_, vault) => {
  expect(vaultSpecJson(vault)).not.toContain('rights');
  expect(vaultStatefulSet(vault, config).spec!.template.spec!.containers[0]!.ports).toHaveLength(2);
  expect(JSON.stringify(vaultNetworkPolicy(vault, config))).not.toContain('8443');
});

test('egress: ports of buckets and KMS, only where the manifest names them', () => {
  const egress = (more: object): string => JSON.stringify(vaultNetworkPolicy(vaultOf(more), config).spec);
  expect(egress({})).not.toContain('443,');
  const s3 = { bucket: 'far-away', region: 'eu-central-1' };
  expect(egress({ cloudSecret: 'c', backup: { s3 } })).toContain('{"ports":[{"port":443,"protocol":"TCP"}]}');
  const inside = { ...s3, endpoint: 'http://minio.storage.svc:9000' };
  expect(egress({ cloudSecret: 'c', backup: { s3: inside }, journal: { s3 } })).toContain(
    '"port":443,"protocol":"TCP"},{"port":9000',
  );
});

test('only what can be made again from the manifest is deleted with the Vault: keys and volumes are kept', () => {
  const vault = vaultOf({ rights });
  const made = [
    vaultConfigMap(vault, '2'.repeat(64)),
    vaultService(vault),
    rightsService(vault, { rightsServiceType: 'ClusterIP' }),
    vaultNetworkPolicy(vault, config),
    vaultStatefulSet(vault, config),
    vaultDataKey(vault, 'ab'.repeat(32)),
  ];
  const isOwned = ({ metadata }: KubeObject) => (metadata.ownerReferences ?? []).length > 0;
  expect(made.filter((object) => !isOwned(object)).map(({ kind, metadata }) => `${kind} ${metadata.name}`)).toEqual([
    'Secret vault-shoppers-data-key',
  ]);
  expect(vaultStatefulSet(vault, config).spec!.persistentVolumeClaimRetentionPolicy).toEqual({
    whenDeleted: 'Retain',
    whenScaled: 'Retain',
  });
});

test("a Vault on Azure gets its workload identity, and no way to the node's own", () => {
  const azure = { account: 'alder', container: 'vaults', endpoint: 'https://blobs.example:8443/alder' };
  const vault = vaultOf({ serviceAccountName: 'vault', journal: { azure } });
  const { template, selector } = vaultStatefulSet(vault, config).spec!;
  expect(template.metadata?.labels).toEqual({ ...selector.matchLabels, 'azure.workload.identity/use': 'true' });
  const policy = JSON.stringify(vaultNetworkPolicy(vault, config));
  expect(policy).toMatch(/"port":443,.*"port":8443,/);
  expect(policy).not.toContain('ipBlock');
});
