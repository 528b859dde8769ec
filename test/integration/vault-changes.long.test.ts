/** C5, B8: an owner changes a running Vault in a cluster that refuses some of its objects. */
import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Vault } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { readRecord } from '@scs/proto';
import { reconcileVault } from '@scs/operator/internal/agent/vaults/vault-reconciler.ts';
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { ConfigMap, KubeObject, PersistentVolumeClaim, Secret } from '@scs/operator/internal/kube/objects.ts';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import { httpfsExtension } from '../../vault/scripts/fetch-extensions.ts';
import { symphony } from '../../cli/src/testing/cli.ts';
import { InProcessGroup } from './masters/group.ts';
import { agentOf, startVault, writeVolume } from './vault-pod.ts';

const namespace = 'alder';
const PATIENCE = { timeout: 120_000, interval: 500 };
const ROASTERY = actorKey('roastery').address;
const KEY = { kind: kinds.Secret, namespace, name: 'vault-orders-data-key' };
const offering = (usage: string) => [{ name: 'retail.purchase', usages: [usage], classes: ['query'] }];

const aRunningVault = async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const group = await InProcessGroup.start('changes');
  onTestFinished(() => group.stop());
  await Promise.all([0, 1, 2].map((master) => group.startMaster(master)));
  const cluster = group.admin;
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  await mkdir(join(folder, 'import/consents'), { recursive: true });
  let program: Awaited<ReturnType<typeof startVault>> | undefined;
  const agent = agentOf(group, () => program?.listen);
  /**
   * Applies the manifest with a change, runs the agent once, and returns the conditions by type.
   */
  const declare = async (change: object = {}) => {
    const spec = { enterprise: 'alder', domains: offering('marketing'), actors: [ROASTERY], sizeBand: 1, ...change };
    const manifest = {
      apiVersion: 'scp.symphony.foundation/v1alpha1',
      kind: 'Vault',
      metadata: { namespace, name: 'orders' },
      spec,
    };
    const current = async () => (await cluster.get<Vault & KubeObject>(kinds.refOf(manifest)))!;
    await cluster.apply(manifest);
    await reconcileVault(agent, await current(), new Map(), new AbortController().signal);
    const { conditions = [] } = (await current()).status!;
    return Object.fromEntries(conditions.map(({ type, reason, message }) => [type, `${reason}: ${message}`]));
  };
  const expectSaid = (change: object, type: string, said: RegExp) =>
    expect.poll(async () => (await declare(change))[type], PATIENCE).toMatch(said);
  const restart = async () => {
    await program?.stop();
    const { data } = (await cluster.get<ConfigMap>({ kind: kinds.ConfigMap, namespace, name: 'vault-orders' }))!;
    await writeVolume(folder, data!);
    const entries = Object.entries((await cluster.get<Secret>(KEY))!.data!);
    await writeVolume(join(folder, 'secret'), Object.fromEntries(entries.map(([name, value]) => [name, atob(value)])));
    program = await startVault(group, folder, dirname(await httpfsExtension()), {
      SCS_DATA_KEY: join(folder, 'secret/key'),
      SCS_IMPORT: join(folder, 'import'),
    });
  };
  const plugin = async (verb: string) => {
    const exec = `SCS_DATA='${folder}/data' '${process.execPath}' '${program!.program}' "$@"`;
    await writeFile(
      join(folder, 'kubectl'),
      `#!/bin/sh\nwhile [ "$1" != /app/main.mjs ]; do shift; done; shift\n${exec}`,
      { mode: 0o755 },
    );
    const args = ['vault', verb, 'orders', '-n', namespace, '--kubeconfig', group.plane.kubeconfig];
    const { out, err } = await symphony(args, { environment: { PATH: folder } });
    return out + err;
  };
  /** Applies an object of a kind that the operator does not know. */
  const administer = (apiGroup: string, kind: string, plural: string, body: object) =>
    cluster.apply(
      { apiVersion: `${apiGroup}/v1`, kind, metadata: { name: 'house' }, ...body },
      { kind: { group: apiGroup, version: 'v1', plural, kind, namespaced: false } },
    );
  /** Puts a file of consents on the import volume, and has the Vault read its sources. */
  const deliver = async (name: string, rows: string) => {
    const file = join(folder, 'import/consents', name);
    await writeFile(file, rows);
    const anHourAgo = new Date(Date.now() - 3_600_000);
    await utimes(file, anHourAgo, anHourAgo);
    await program!.command('sources').catch(String);
  };
  const summary = () => program!.command('summary');
  const registered = () => readRecord(agent.masters, 'vault', 'alder/orders', { timeoutMs: 5_000 });
  return { cluster, declare, expectSaid, restart, plugin, administer, deliver, summary, registered };
};
type RunningVault = Awaited<ReturnType<typeof aRunningVault>>;

const expectClaimsGrow = async ({ cluster, declare, expectSaid, administer }: RunningVault) => {
  const setClass = (allowVolumeExpansion: boolean) =>
    administer('storage.k8s.io', 'StorageClass', 'storageclasses', {
      provisioner: 'example.com/disk',
      allowVolumeExpansion,
    });
  const metadata = { namespace, name: 'data-vault-orders-0' };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
  const spec = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'house',
    resources: { requests: { storage: '1Gi' } },
  };
  const provide = (storage: string) =>
    cluster.applyStatus({ ...claim, status: { phase: 'Bound', capacity: { storage } } });
  await setClass(false);
  await cluster.create({ ...claim, spec });
  await provide('1Gi');
  const larger = { storage: { size: '2.5Gi' } };
  await expectSaid(larger, 'VolumesSized', /^ResizeRefused: .* has 1Gi.*must support resize/);
  await setClass(true);
  await expectSaid(larger, 'VolumesSized', /^ResizePending/);
  await provide('2560Mi');
  for (const change of [larger, {}]) {
    await expectSaid(change, 'Ready', /^Registered/);
    expect(Object.keys(await declare(change)).toSorted()).toEqual([
      'JournalCopied',
      'Ready',
      'Restorable',
      'RulesEnforced',
    ]);
  }
  const grown = await cluster.get<PersistentVolumeClaim>(kinds.refOf(claim));
  expect(grown?.spec).toMatchObject({ ...spec, resources: { requests: { storage: '2560Mi' } } });
  const set = await cluster.get({ kind: kinds.StatefulSet, namespace, name: 'vault-orders' });
  expect(set?.metadata.generation).toBe(1);
};

const expectKeyRecovered = async ({ cluster, expectSaid, plugin }: RunningVault) => {
  const { data, metadata } = (await cluster.get<Secret>(KEY))!;
  // The agent remembers the needed key for each pod, and no controller makes one here.
  const pod = await cluster.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: 'vault-orders-0' },
    spec: { containers: [{ name: 'vault', image: 'v' }] },
  });
  await cluster.delete(KEY);
  await expectSaid({}, 'Ready', /^DataKeyMissing/);
  expect(await cluster.get(KEY)).toBeUndefined();
  expect(await plugin('recover-key')).toContain('is back in Secret');
  const recovered = (await cluster.get<Secret>(KEY))!;
  expect(recovered).toMatchObject({ data, metadata: { labels: metadata.labels } });
  expect(await plugin('recover-key')).toContain('Nothing was changed');
  const other = btoa('cd'.repeat(32));
  const full = await cluster.replace({ ...recovered, data: { key: other, previous: other } });
  expect(await plugin('recover-key')).toContain('two other keys');
  await cluster.replace({ ...full, data: { key: other } });
  await expectSaid({}, 'Ready', /^DataKeyMissing/);
  expect(await plugin('recover-key')).toContain('as "previous"');
  await cluster.delete(kinds.refOf(pod));
};

const expectRulesHold = async ({ declare, expectSaid, restart, administer, summary }: RunningVault) => {
  const admission = 'admissionregistration.k8s.io';
  const resourceRules = [
    { apiGroups: ['*'], apiVersions: ['*'], operations: ['UPDATE'], resources: ['configmaps', 'statefulsets'] },
  ];
  const validations = [{ expression: `request.namespace != '${namespace}'`, message: 'a team is needed' }];
  await administer(admission, 'ValidatingAdmissionPolicy', 'validatingadmissionpolicies', {
    spec: { matchConstraints: { resourceRules }, validations },
  });
  await administer(admission, 'ValidatingAdmissionPolicyBinding', 'validatingadmissionpolicybindings', {
    spec: { policyName: 'house', validationActions: ['Deny'] },
  });
  await expectSaid({}, 'ManifestApplied', /a team is needed/);
  expect(await summary()).toContain(ROASTERY);
  const closed = { actors: [] };
  await expectSaid(closed, 'Ready', /^Registered/);
  expect(await summary()).not.toContain(ROASTERY);
  // It starts with the recovered key, and with a file that still permits the roastery.
  await restart();
  await expectSaid(closed, 'Ready', /^Registered/);
  expect(await summary()).not.toContain(ROASTERY);
  const { Ready } = await declare({ domains: offering('analytics') });
  expect(Ready).toMatch(/^ManifestNotApplied: .*takes no Task.*a team is needed/);
  await expectSaid(closed, 'Ready', /^Registered/);
};

test('a Vault grows, survives the loss of its Secret, and is Ready only under its declared rules', async () => {
  const vault = await aRunningVault();
  await vault.expectSaid({}, 'Ready', /^Starting/);
  await vault.restart();
  await vault.expectSaid({}, 'Ready', /^Registered/);
  await expectClaimsGrow(vault);
  await expectKeyRecovered(vault);
  await expectRulesHold(vault);
}, 600_000);

test("a file's name and its headings reach the status, whatever characters they have", async () => {
  const { cluster, declare, expectSaid, restart, deliver } = await aRunningVault();
  const consents = { subject: 'who', state: 'state', time: ['time'], usages: [{ usage: 'marketing' }] };
  const source = { name: 'crm', format: 'csv', path: 'consents/', schedule: { cron: '* * * * *' }, consents };
  const change = { sources: [source], importVolumeClaim: 'exports' };
  const shown = async () => {
    await declare(change);
    return (await cluster.get<Vault & KubeObject>({ kind: kinds.scpKind('Vault'), namespace, name: 'orders' }))!.status;
  };
  await declare(change);
  await restart();

  // U+0092 is Windows' apostrophe after a wrong conversion.
  await deliver('Men\u0092s.csv', 'who,state,time\nann,granted,2026-01-01T00:00:00Z\n');
  const delivered = { state: 'Current', lastDelivery: { what: expect.stringContaining('Men\u0092s.csv') } };
  await expect.poll(shown, PATIENCE).toMatchObject({ state: 'Ready', sources: [delivered] });

  await deliver('b.csv', 'customer\u0092s id,heading\nbob,revoked\n');
  await expectSaid(change, 'Ready', /^SourceFailed/);
  expect(await shown()).toMatchObject({ state: 'Degraded', sources: [{ state: 'Failed' }] });
}, 600_000);

test('K1, B4: a second submitter gets a share, and a lower band waits until the Vault has room in it', async () => {
  const { declare, expectSaid, restart, summary, registered } = await aRunningVault();
  const offerUnder = async (change: object) => declare(change).then(registered);
  await declare();
  await restart();
  await expectSaid({}, 'Ready', /^Registered/);
  expect(await summary()).not.toContain('budgetPercent');

  const shared = { actors: [ROASTERY, actorKey('birch').address] };
  const rules = shared.actors.map((actor) => ({ actor }));
  await expect
    .poll(() => offerUnder(shared), PATIENCE)
    .toMatchObject({ rules: expect.arrayContaining(rules.map((rule) => expect.objectContaining(rule))) });
  expect((await summary()).match(/"budgetPercent": ?50/g)).toHaveLength(2);

  expect(await offerUnder({ sizeBand: 0 })).toMatchObject({ sizeBand: 1 });
  await restart();
  await expect.poll(() => offerUnder({ sizeBand: 0 }), PATIENCE).toMatchObject({ sizeBand: 0 });
}, 600_000);
