import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { guestAnnotations } from '@scs/runtime';
import type { ReplicaSet } from '../kube/objects.ts';
import { readConfig } from './config.ts';
import { configUnder, earlierReleases, readReleases } from './releases.ts';

const config = readConfig({
  SCS_NAMESPACE: 'alder',
  SCS_GENESIS: 'g',
  SCS_KEYS: 'k',
  SCS_TLS: 't',
  SCS_MASTERS: 'a:1,b:1,c:1',
  SCS_IMAGE_VAULT: 'vault:5',
  SCS_IMAGE_SIDECAR: 'sidecar:5',
  SCS_IMAGE_EXECUTOR: 'executor:5',
});
const set = (revision: number, release: number, more: Record<string, string> = {}, annotations = {}): ReplicaSet => ({
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  metadata: { name: `agent-${revision}`, annotations: { 'deployment.kubernetes.io/revision': String(revision) } },
  spec: {
    selector: {},
    template: {
      metadata: { annotations },
      spec: {
        containers: [
          {
            name: 'agent',
            env: Object.entries({
              SCS_IMAGE_SIDECAR: `sidecar:${release}`,
              SCS_IMAGE_EXECUTOR: `executor:${release}`,
              ...more,
            }).map(([name, value]) => ({ name, value })),
          },
        ],
      },
    },
  },
});
const allowing = (measurements: string[], hostData: string[] = []) => ({
  enclave: { measurements, hostData, minimumTcb: 0n },
});
const history = [
  set(2, 2),
  set(11, 5, { SCS_MEASUREMENT: 'm5' }),
  set(9, 3),
  set(10, 4, { SCS_MEASUREMENT: 'm4', SCS_MOST_PODS: '8' }),
];

test.each([
  ['the new images, once they are allowed', 'm5', ['m3', 'm4', 'm5'], 'sidecar:5 executor:5 8'],
  ['the newest images that are allowed', 'm5', ['m3', 'm4'], 'sidecar:4 executor:4 8'],
  ['the last images of unknown measurement, without helpers', 'm5', ['m3'], 'sidecar:3 executor:3 1'],
  ["the chart's images, if their measurement is unknown", undefined, ['m4'], 'sidecar:5 executor:5 8'],
])('X4: the agent runs %s', (_, identity, allowed, runs) => {
  const { images, helpers } = configUnder(
    [{ identity, config }, ...earlierReleases(config, history, undefined)],
    allowing(allowed),
  );
  expect([images.sidecar, images.executor, helpers.mostPods].join(' ')).toBe(runs);
  expect(images.vault).toBe('vault:5');
});

test.each([3, 5])('X4: on hardware the images of release %i run with the earlier initdata, not without it', (was) => {
  const before = Buffer.from('before');
  const now = Buffer.from('now');
  const hostData = hash('sha256', before, 'hex');
  const newest = { identity: hash('sha256', now, 'hex'), config: { ...config, guest: guestAnnotations(now) } };
  const sets = [was, 5].map((release, i) =>
    set(i, release, {}, { 'scp.symphony.foundation/initdata-digest': hostData }),
  );
  const under = (given: Uint8Array | undefined, allowed: string[]) =>
    configUnder([newest, ...earlierReleases(newest.config, sets, given)], allowing(['launch'], allowed));
  expect(under(before, [hostData])).toMatchObject({
    images: { sidecar: `sidecar:${was}` },
    guest: guestAnnotations(before),
  });
  expect(under(before, [hostData, newest.identity])).toBe(newest.config);
  expect(under(undefined, [hostData])).toBe(newest.config);
  expect(under(now, [hostData])).toBe(newest.config);
});

test.each([
  [{}, 'sidecar:4'],
  [{ profile: 'pilot' }, 'sidecar:5'],
] as const)(
  'A4: if masters allow only an earlier release, the agent of the group %j runs %s',
  async (genesis, runs) => {
    const ownerReferences = [
      { apiVersion: 'apps/v1', kind: 'Deployment', name: 'agent', uid: 'own', controller: true },
    ];
    const items = history.map((one) => ({ ...one, metadata: { ...one.metadata, ownerReferences } }));
    const list = async <T>() => ({ items: items as T[], resourceVersion: '1' });
    const releases = await readReleases({ list }, { ...config, measurement: 'm5' }, 'own', genesis);
    expect(configUnder(releases, allowing(['m4'])).images.sidecar).toBe(runs);
  },
);
