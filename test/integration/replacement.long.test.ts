/**
 * G5, P5: another durable key takes a master's seat while tasks run, on a real API server. The
 * agents keep the genesis file of before, and learn the next committee from the masters.
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decodeCanonical, fromUtf8, leafFault, utf8, type CertifiedLeaf } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { committeeOf, decodeBlock } from '@scs/protocol/log';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { encodeLogged } from '@scs/protocol/rules';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { replacementCommand } from '@scs/protocol/testing/governance/replacement.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { ConfigMap, scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { successionLinksOf } from '@scs/operator/internal/master/links.ts';
import { openMasterFile } from '@scs/operator/internal/master/log/storage/sqlite-disk.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { FakeEnterprise } from './masters/enterprise.ts';
import { InProcessGroup, until } from './masters/group.ts';

type TaskObject = KubeObject & Pick<Task, 'spec' | 'status'>;
const EPOCH_MS = 30_000;
let group: InProcessGroup;
let agents: FakeEnterprise[];
beforeAll(async () => {
  group = await InProcessGroup.start('replacement', EPOCH_MS);
  await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  agents = enterprises.map((name) => new FakeEnterprise(group, name));
  await until('a primary', () => group.holder());
  await Promise.all(agents.map((a) => a.register()));
  for (const agent of agents) agent.follow();
});
afterAll(async () => {
  await Promise.all((agents ?? []).map((a) => a.stop()));
  await group?.stop();
});

const submit = async (name: string): Promise<void> => {
  const { spec } = aTask()
    .asking()
    .named(name)
    .epsilon('0.2')
    .expiring(new Date(Date.now() + 3_600_000).toISOString())
    .signed(group.genesis);
  const user = group.clusterAs(group.plane.user('roastery', ['system:masters']), 'kubectl');
  await until('the task is created', () =>
    user.create<TaskObject>({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery' }, spec }),
  );
};
const settled = (name: string): Promise<TaskObject> =>
  group.untilSettled(`task ${name} is settled`, async () => {
    const task = await group.admin.get<TaskObject>({ kind: scpKind('Task'), namespace: 'roastery', name });
    return task?.status?.state === 'completed' && task.status.settlement?.transaction ? task : undefined;
  });
/** The leaf that goes with a settled result. */
const leafOf = (name: string): Promise<CertifiedLeaf> =>
  until('the settled result', async () => {
    const map = await group.admin.get<KubeObject & { data?: Record<string, string> }>({
      kind: ConfigMap,
      namespace: 'roastery',
      name: `${name}-result`,
    });
    return map?.data?.['settlement.json']
      ? (decodeCanonical(utf8(map.data['task.leaf'] ?? '')) as CertifiedLeaf)
      : undefined;
  });
const conditionOf = (index: number): string | undefined => group.masters[index]?.log.condition()?.code;

test('tasks go on across it, each proven by the masters of its time; the log replays from genesis on the new machine', async () => {
  const before = group.genesis;
  await submit('before');
  await settled('before');
  const old = await leafOf('before');

  const terms = { tlsAuthority: await group.authorityOf(7, 1), generation: 1n };
  const masters = group.mastersFor('alder');
  const command = replacementCommand(group.genesisDigest, { master: 1, key: 7, terms });
  const decided = await masters.submit(command);
  expect(decided.ok || decided.code).toBe(true);
  masters.close();
  await submit('across');
  group.advance(EPOCH_MS);
  await until('the generation is over', () =>
    ['GenerationOver', 'MasterReplaced', 'GenerationOver'].every((code, i) => conditionOf(i) === code)
      ? true
      : undefined,
  );
  const links = successionLinksOf(group.genesis, group.masters[2]!.log);
  const last = group.masters[0]!.log.height();
  await Promise.all([0, 1, 2].map((i) => group.stopMaster(i)));
  await group.handOver(links, 1, 7);
  await Promise.all([0, 1, 2].map((i) => group.startMaster(i)));
  await until('the three form a group', () =>
    [0, 1, 2].every((i) => conditionOf(i) === undefined) ? true : undefined,
  );

  await settled('across');
  await submit('after');
  await settled('after');
  const leaf = await leafOf('after');
  const now = committeeOf(group.genesis);
  expect([old, leaf, await leafOf('across')].map((l) => leafFault(l, group.genesisDigest, now))).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  expect([leaf.certificate.head.generation, leaf.certificate.head.height > last]).toEqual([1n, true]);
  expect(leafFault(leaf, group.genesisDigest, committeeOf(before))).toMatchObject({ code: 'WrongGeneration' });

  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-replacement-'));
  const [first, saved, log] = ['genesis.bin', 'after.json', 'log'].map((name) => join(folder.path, name)) as [
    string,
    string,
    string,
  ];
  writeFileSync(first, encodeGenesis(before));
  const cluster = ['-n', 'roastery', '--kubeconfig', group.plane.user('roastery', ['system:masters'])];
  expect(await symphony(['result', 'task/after', '--save', saved, ...cluster])).toMatchObject({ code: 0 });
  for (const source of [
    ['task/before', ...cluster],
    ['task/across', ...cluster],
    ['-f', saved],
  ]) {
    const { out, err } = await symphony(['verify', ...source, '--genesis', first]);
    expect(out, err).toMatch(/ok +task-record [^]*ok +envelope [^]*ok +batch [^]*ok +payout /);
    expect(out).not.toContain('FAIL');
  }

  await until('the new machine has all of it', () => (group.masters[1]!.log.height() > last ? true : undefined));
  await group.stopMaster(1);
  const { disk } = openMasterFile({ file: group.fileOf(1), genesis: group.genesisDigest, master: 1 });
  const lines = [...disk.blocks(1n, 100_000)].map(({ bytes, certificate }) =>
    fromUtf8(encodeLogged({ block: decodeBlock(bytes), certificate })),
  );
  disk.close();
  writeFileSync(log, lines.join('\n'));
  const replayed = await symphony(['masters', 'replay', '-f', log, '--genesis', first, '-o', 'json']);
  expect(replayed).toMatchObject({ code: 0, err: '' });
  expect(JSON.parse(replayed.out).blocks).toBeGreaterThan(Number(last));
});
