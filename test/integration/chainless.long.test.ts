/**
 * A pilot without a chain, through the plugin: three masters with the chart's rights and admission
 * policies on a real API server, and three Vaults of 300 households each. The tests run in order.
 */
import { cp, rm, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { PlainFit } from '@scs/client';
import { loadGenesis } from '@scs/client/cluster';
import { writeKeyFolder } from '@scs/client/internal/keys/key-folder.ts';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { ConfigMap as ConfigMapKind } from '@scs/operator/internal/kube/kinds.ts';
import type { ConfigMap } from '@scs/operator/internal/kube/objects.ts';
import { withSlot } from '@scs/operator/internal/master/log/cluster-register/slots.ts';
import { committeeOf, successionOf } from '@scs/protocol/log';
import { encodeLogged } from '@scs/protocol/rules';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { HOUSEHOLDS } from './sql/fit.ts';

const MASTERS = [0, 1, 2];
const COUNT = 'SELECT count(DISTINCT subject) AS people FROM retail.purchase';

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending, { bundlesPlugin: false, isPilot: true, chain: 'none' });
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3);
  for (const name of ['0', '1']) {
    const { seed, publicKey, address } = testKey(`recovery ${name}`);
    const keys = { public: { kind: 'recovery', name, publicKey, address }, secrets: { 'recovery.key': seed } } as const;
    await writeKeyFolder(system.at(`recovery-${name}`), keys);
  }
});
afterAll(() => ending.disposeAsync());

const countPeople = async (name: string, budget = '10%'): Promise<string> => {
  const text = await system.command(['sql', COUNT, '--usage=marketing', '--fresh', '--budget', budget, '--name', name]);
  expect(Math.abs(Number(/^ *([\d,]+) +±/m.exec(text)?.[1]?.replace(',', '')) - 900)).toBeLessThan(120);
  await system.settled(name);
  return text;
};
const registerRef = () => ({
  kind: ConfigMapKind,
  namespace: 'scs-system',
  name: `scs-register-${committeeOf(system.group.genesis).generation}`,
});
const readRegister = async (): Promise<ConfigMap> => (await system.group.admin.get<ConfigMap>(registerRef()))!;
const allMastersSay = (code: string): Promise<boolean> =>
  until(code, () => system.group.masters.every((master) => master?.log.condition()?.code === code));
const restartMasters = async (meanwhile: () => Promise<unknown>): Promise<void> => {
  await Promise.all(MASTERS.map((master) => system.group.stopMaster(master)));
  await meanwhile();
  await Promise.all(MASTERS.map((master) => system.group.startMaster(master)));
};

test('A4, T2: a count and a regression are right, complete and verify', async () => {
  const { command, settled } = system;
  await countPeople('people');
  const fit = ['fit', 'linear', '--label', 'cents', '--usage', 'training', '--budget', '50%', '--name', 'cents'];
  const young = (JSON.parse(await command([...fit, '-o', 'json', HOUSEHOLDS])) as PlainFit).coefficients[1]!;
  expect(Math.abs(young.value + 600)).toBeLessThan(5 * young.standardError);
  await settled('cents');
  for (const task of ['people', 'cents']) expect(await command(['verify', task])).toContain('This group is a pilot');
});

describe('N1: a lying master', () => {
  let liar: Cluster;
  beforeAll(async () => {
    await system.group.stopMaster(2);
    liar = system.group.clusterOfMaster(2);
    return () => system.group.startMaster(2);
  });
  /** Without a version, the write meets no conflict before it meets the policy. */
  const withRubbish = async (): Promise<ConfigMap> => {
    const { metadata, data = {}, ...type } = await readRegister();
    return { ...type, metadata: { ...metadata, resourceVersion: '' }, data: withSlot(data, 2, 'rubbish') };
  };
  const owner = { apiVersion: 'v1', kind: 'Pod', name: 'gone', uid: 'gone' };

  test.each<[string, (legal: ConfigMap) => Partial<ConfigMap>]>([
    ["overwrite another's slot", ({ data }) => ({ data: { ...data, 'master-0': '' } })],
    ["remove the others' slots", ({ data }) => ({ data: { writers: data!['writers']!, 'master-2': '' } })],
    ['seem to have written first', ({ data }) => ({ data: { ...data, writers: '201' } })],
    ['hide the other writers', ({ data }) => ({ data: { ...data, writers: '2' } })],
    ['fill its slot', ({ data }) => ({ data: { ...data, 'master-2': 'x'.repeat(1025) } })],
    ['add a key', ({ data }) => ({ data: { ...data, more: '' } })],
    ['add binary data', () => ({ binaryData: { more: 'AA==' } })],
    ['freeze the register', () => ({ immutable: true })],
    ['give it an owner', ({ metadata }) => ({ metadata: { ...metadata, ownerReferences: [owner] } })],
    ['let Helm delete it', ({ metadata }) => ({ metadata: { ...metadata, annotations: {} } })],
  ])('can not %s', async (_, change) => {
    const legal = await withRubbish();
    await expect(liar.replace({ ...legal, ...change(legal) })).rejects.toThrow(
      /'scs-register' denied request: a master/,
    );
  });

  test('can not delete the register, and nobody else can empty it', async () => {
    await expect(liar.delete(registerRef())).rejects.toMatchObject({ code: 'Forbidden' });
    await expect(system.group.admin.replace({ ...(await withRubbish()), data: {} })).rejects.toThrow('only masters');
  });

  test('stops nobody by the rubbish in its own slot', async () => {
    await liar.replace(await withRubbish());
    expect(await countPeople('beside-a-liar')).toContain('3 of 3 Vaults');
  });
});

test('N2: masters stop without the policy, and an upgrade brings it back and keeps the register', async () => {
  const { group } = system;
  const kind = {
    group: 'admissionregistration.k8s.io',
    version: 'v1',
    plural: 'validatingadmissionpolicybindings',
    kind: 'ValidatingAdmissionPolicyBinding',
    namespaced: false,
  };
  await restartMasters(async () => {
    await group.admin.delete({ kind, name: 'scs-register' });
    await until('the policy is off', async () =>
      group.admin.replace({ ...(await readRegister()), data: {} }, { dryRun: true }),
    );
  });
  await allMastersSay('RegisterUnguarded');
  await group.installChart();
  await until('all are ready', () => group.masters.every((master) => master?.log.isReady()));
  expect(Object.keys((await readRegister()).data ?? {})).toContain('master-0');
});

describe('N9: two recovery keys', () => {
  let genesisFile = 'genesis.bin';
  /** The Vaults keep running, and the analyst keeps the first genesis file. */
  const recover = async (): Promise<string> => {
    const { group, at, command } = system;
    const { log } = group.masters[0]!;
    await writeFile(at('log'), encodeLogged({ block: log.block(log.height())!, certificate: log.certificate()! }));
    const run = (...args: string[]) => command(['masters', 'recover', ...args, '--genesis', at(genesisFile)]);
    const next = `genesis-${committeeOf(group.genesis).generation + 1n}.bin`;
    const claim = at(`${next}.json`);
    const finish = () => run('finish', '-f', claim, '--out', at(next));
    await run('claim', '--log', at('log'), '--out', claim);
    for (const keys of ['recovery-0', 'recovery-1']) {
      await expect(finish()).rejects.toThrow('Two of the three recovery keys');
      await run('sign', '-f', claim, '--keys', at(keys), '--yes');
    }
    const said = await finish();
    genesisFile = next;
    group.genesis = await loadGenesis(at(next));
    await restartMasters(() => group.installChart());
    return said;
  };

  test('go on from an old copy of one volume, and keep the results that came after it', async () => {
    const { group, at, command } = system;
    await restartMasters(() => cp(group.folderOf(0), at('backup'), { recursive: true }));
    await countPeople('after-the-backup', '35%');
    const result = await command(['result', 'after-the-backup', '-o', 'csv']);
    await restartMasters(async () => {
      for (const master of MASTERS) await rm(group.folderOf(master), { recursive: true });
      await cp(at('backup'), group.folderOf(0), { recursive: true });
    });
    await allMastersSay('LogBehind');
    expect(await recover()).toContain('Repeat all later votes, admissions and dismissals');
    await countPeople('recovered');
    for (const task of ['people', 'after-the-backup', 'recovered']) await command(['verify', task]);
    expect(await command(['result', 'after-the-backup', '-o', 'csv'])).toBe(result);
    await expect(group.installChart(successionOf(group.genesis).first)).rejects.toThrow('a later generation');
  });

  test('go on after etcd has lost blocks', async () => {
    const { admin } = system.group;
    const { metadata, ...backup } = await readRegister();
    await countPeople('after-the-snapshot');
    await admin.delete(registerRef());
    await admin.create({ ...backup, metadata: { ...metadata, resourceVersion: '' } });
    await allMastersSay('RegisterBehind');
    await recover();
    await countPeople('recovered-again');
    for (const task of ['after-the-snapshot', 'recovered-again'])
      expect(await system.command(['verify', task])).toContain('This group is a pilot');
  });

  test('give no Vault its budget back', async () => {
    await expect(countPeople('too-much', '24%')).rejects.toThrow("of this Vault's budget");
  });
});
