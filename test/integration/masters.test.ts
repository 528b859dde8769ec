/**
 * Three masters on a real API server, one whole query, with the proposer gone in the middle (rules
 * N1, N6, T2, T4, G7, P4).
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { status } from '@grpc/grpc-js';
import { createAuthority, enterpriseIdentity, issueCertificate } from '@scs/proto';
import { decodeCanonical, leafFault, utf8, type CertifiedLeaf } from '@scs/protocol/core';
import { encodeCommand, taskOfLeaf } from '@scs/protocol/log';
import { API_VERSION, VaultSpec, type DomainObject, type Task } from '@scs/protocol/resources';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { anOffer } from '@scs/protocol/testing/statements.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { deregisterDeletedVaults } from '@scs/operator/internal/agent/vaults/deleted-vaults.ts';
import { ConfigMap, scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { symphony } from '../../cli/src/testing/cli.ts';
import { FakeEnterprise } from './masters/enterprise.ts';
import { votingScenario } from './masters/voting.ts';
import { InProcessGroup, until } from './masters/group.ts';

type TaskObject = KubeObject & Pick<Task, 'spec' | 'status'>;
let group: InProcessGroup;
let agents: FakeEnterprise[];

beforeAll(async () => {
  group = await InProcessGroup.start('masters');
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

const submit = async (task: TaskBuilder): Promise<TaskObject> => {
  const { name, spec } = task.expiring(new Date(Date.now() + 3_600_000).toISOString()).signed(group.genesis);
  const user = group.clusterAs(group.plane.user('roastery', ['system:masters']), 'kubectl');
  // a new admission policy may not know the new kind yet: then nothing is created
  return until('the task is created', () =>
    user.create<TaskObject>({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery' }, spec }),
  );
};
const read = (name: string): Promise<TaskObject | undefined> =>
  group.admin.get<TaskObject>({ kind: scpKind('Task'), namespace: 'roastery', name });
const untilState = (name: string, state: string, timeoutMs = 120_000): Promise<TaskObject> =>
  until(
    `task ${name} is ${state}`,
    async () => {
      const task = await read(name);
      if (task?.status?.state === 'rejected' && state !== 'rejected')
        throw new Error(`rejected: ${task.status.reason}: ${task.status.message}`);
      return task?.status?.state === state ? task : undefined;
    },
    timeoutMs,
  );
const condition = (task: TaskObject, type: string) => task.status?.conditions?.find((c) => c.type === type);
const holds = (text: string | undefined): string | undefined => {
  const leaf = decodeCanonical(utf8(text ?? '')) as CertifiedLeaf;
  return leafFault(leaf, group.genesisDigest, { generation: 0n, keys: group.genesis.masters.map((m) => m.publicKey) })
    ?.code;
};

describe('one query', () => {
  test('T2, N1: goes through every state to completed although its proposer stops on the way; status, events, result and proof are there', async () => {
    await group.admin.create<TaskObject>({
      apiVersion: API_VERSION,
      kind: 'Task',
      metadata: { name: 'unsigned', namespace: 'roastery' },
      spec: aTask().asking().spec(),
    });
    await submit(aTask().asking().named('coffee'));
    await untilState('coffee', 'awaiting_settlement');
    const gone = await until('a primary', () => group.holder());
    await group.stopMaster(gone);
    await group.untilSettled('it is completed', async () => (await read('coffee'))?.status?.state === 'completed');
    const task = await untilState('coffee', 'completed');
    await group.startMaster(gone);

    expect(task.status?.history?.map((h) => h.state)).toEqual([
      'accepted',
      'resolving',
      'dispatched',
      'verifying',
      'awaiting_settlement',
      'completed',
    ]);
    expect(
      ['Accepted', 'Resolved', 'Dispatched', 'Verified', 'Completed'].map((type) => condition(task, type)?.status),
    ).toEqual(Array.from({ length: 5 }, () => 'True'));
    expect(condition(task, 'Ready')).toMatchObject({ status: 'True', reason: 'Verified' });
    expect(task.status?.vaults?.filter(({ releasedAt }) => releasedAt)).toHaveLength(3);
    // The masters have left the unsigned Task beside it to the signer.
    expect((await read('unsigned'))?.status).toMatchObject({ observedGeneration: 0 });
    await group.admin.delete({ kind: scpKind('Task'), namespace: 'roastery', name: 'unsigned' });
    expect(condition(task, 'AwaitingSettlement')).toMatchObject({ status: 'False', reason: 'Settled' });
    expect(task.status?.fee).toMatchObject({ maximum: '10', locked: '0' });
    expect(task.status?.settlement?.transaction).toMatch(/^0x/);
    expect(task.status?.proof?.key).toBe(`task/${task.metadata.uid}`);

    const files = await until('the result', async () => {
      const map = await group.admin.get<
        KubeObject & { data?: Record<string, string>; binaryData?: Record<string, string> }
      >({
        kind: ConfigMap,
        namespace: 'roastery',
        name: 'coffee-result',
      });
      return map?.data?.['settlement.json'] && map.data['provisional'] === 'false' ? map : undefined;
    });
    expect(Buffer.from(files.binaryData?.['result.sealed'] ?? '', 'base64').toString()).toBe(
      `sealed result of ${task.metadata.uid}`,
    );
    expect(['task.leaf', 'envelope.leaf', 'batch.leaf'].map((name) => holds(files.data?.[name]))).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    expect(decodeCanonical(utf8(files.data!['evidence.json']!))).toMatchObject({ aggregate: {}, slices: [{}, {}, {}] });
    expect(files.metadata.ownerReferences?.[0]?.uid).toBe(task.metadata.uid);
    const events = () =>
      group.admin.list<KubeObject & { reason?: string; regarding?: { name?: string } }>(
        { group: 'events.k8s.io', version: 'v1', plural: 'events', kind: 'Event', namespaced: true },
        { namespace: 'roastery' },
      );
    await expect
      .poll(async () => (await events()).items.filter((e) => e.regarding?.name === 'coffee').map((e) => e.reason))
      .toEqual(expect.arrayContaining(['Accepted', 'Dispatched', 'AwaitingSettlement', 'Completed']));
  });

  test('T7, B2: no master has it in memory now, and an enterprise that asks later gets its certified record', async () => {
    const key = `task/${(await untilState('coffee', 'completed')).metadata.uid}`;
    await until(
      'all have shelved it',
      () => group.masters.every((master) => master?.log.state().map.isEvicted(key)) || undefined,
    );
    const masters = group.mastersFor('alder');
    const leaf = await masters.getLeaf(key).finally(() => masters.close());
    const record = taskOfLeaf(leaf!);
    expect([record.state, ...record.parts.map(({ state }) => state)]).toEqual([
      'completed',
      'released',
      'released',
      'released',
    ]);
  });

  test('N6: a forged status is repaired', async () => {
    const task = await untilState('coffee', 'completed');
    const forger = group.clusterAs(group.plane.user('forger', ['system:masters']), 'forger');
    await forger.applyStatus<TaskObject>({
      apiVersion: API_VERSION,
      kind: 'Task',
      metadata: { name: 'coffee', namespace: 'roastery' },
      spec: task.spec,
      status: {
        state: 'rejected',
        reason: 'Forged',
        message: 'a lie',
        conditions: [
          {
            type: 'Forged',
            status: 'True',
            reason: 'Forged',
            message: 'x',
            lastTransitionTime: '2026-01-01T00:00:00Z',
          },
        ],
      },
    });
    const repaired = await until('the status is repaired', async () => {
      const now = await read('coffee');
      return now?.status?.state === 'completed' &&
        now.status.reason === undefined &&
        condition(now, 'Forged') === undefined
        ? now
        : undefined;
    });
    expect(repaired.status?.history).toEqual(task.status?.history);
  });

  test('G7: projections of genesis and log are there, and edits of them are repaired', async () => {
    const name = 'product-group';
    const attribute = await until('the attribute', () =>
      group.admin.get<KubeObject & { spec?: { name?: string } }>({ kind: scpKind('QueryAttribute'), name }),
    );
    expect(attribute.spec?.name).toBe('product_group');
    const forger = group.clusterAs(group.plane.kubeconfig, 'forger');
    await forger.apply({
      apiVersion: API_VERSION,
      kind: 'QueryAttribute',
      metadata: { name },
      spec: { ...attribute.spec, groupable: true },
    } as KubeObject);
    await until('the edit is repaired', async () => {
      const now = await group.admin.get<KubeObject & { spec?: { groupable?: boolean } }>({
        kind: scpKind('QueryAttribute'),
        name,
      });
      return now?.spec?.groupable === false ? now : undefined;
    });
    await group.admin.delete({ kind: scpKind('PolicyVersion'), name: 'v1' });
    await until('it is made again', () => group.admin.get({ kind: scpKind('PolicyVersion'), name: 'v1' }));
    const settlement = await until('the settlement', async () => {
      const found = await group.admin.get<KubeObject & { status?: { state?: string; transaction?: string } }>({
        kind: scpKind('Settlement'),
        name: 'settlement-1',
      });
      return found?.status?.state === 'finalized' ? found : undefined;
    });
    expect(settlement.status?.transaction).toMatch(/^0x/);
  });
});

describe('who may call what (N5, N10)', () => {
  const codeOf = (call: Promise<unknown>): Promise<unknown> =>
    call.then(
      () => 'answered',
      (error: unknown) => (error instanceof Error && 'code' in error ? error.code : error),
    );
  test('an enterprise may not speak as a master, nor propose what masters read themselves', async () => {
    const clients = group.clientsOf('alder', 0);
    expect(await codeOf(clients.peers.fetchBlob({ task: 'x', name: 'y' }))).toBe(status.PERMISSION_DENIED);
    expect(await codeOf(clients.peers.storeBlob({ task: 'x', name: 'y', blob: utf8('z') }))).toBe(
      status.PERMISSION_DENIED,
    );
    expect(await codeOf(clients.public.submit({ command: encodeCommand({ type: 'tick' }) }))).toBe(
      status.PERMISSION_DENIED,
    );
    expect(await codeOf(clients.public.submit({ command: utf8('nonsense') }))).toBe(status.INVALID_ARGUMENT);
    expect(await codeOf(clients.public.status({}))).toBe('answered');
    clients.public.close();
    clients.peers.close();
  });
  test('a certificate that no registered authority issued is nobody’s, whatever it says', async () => {
    const identity = enterpriseIdentity(actorKey('alder').address);
    const seed = 'ab'.repeat(32);
    const notBefore = new Date(Date.now() - 60_000);
    const forged = await issueCertificate(
      await createAuthority(seed, identity, notBefore, 1),
      seed,
      identity,
      notBefore,
      1,
    );
    const clients = group.clientsOf('alder', 0, forged);
    expect(await codeOf(clients.public.status({}, { timeoutMs: 3_000 }))).not.toBe('answered');
    clients.public.close();
    clients.peers.close();
  });
});

test('T6: a refusal says why, and what to change', async () => {
  await submit(aTask().asking().named('dear').maxFee('500'));
  const task = await untilState('dear', 'rejected');
  expect(task.status).toMatchObject({ reason: 'EscrowInsufficient' });
  expect(condition(task, 'Accepted')).toMatchObject({ status: 'False', reason: 'EscrowInsufficient' });
});

test('T7: an ended Task is deleted after its time, and its record stays', async () => {
  const { metadata } = await submit(aTask().asking().named('brief').maxFee('500').with({ ttlSecondsAfterFinished: 2 }));
  await until('it is deleted', async () => ((await read('brief')) ? undefined : true));
  expect(group.masters[0]?.log.state().get('task', metadata.uid!)?.state).toBe('rejected');
});

test('M4, B1: a Vault whose object is deleted is asked no more, and the task under way goes on without it', async () => {
  const vault = { kind: scpKind('Vault'), namespace: 'alder', name: 'shoppers' };
  await group.admin.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'alder' } });
  await group.admin.apply({
    apiVersion: API_VERSION,
    kind: 'Vault',
    metadata: { name: vault.name, namespace: vault.namespace },
    spec: VaultSpec.parse({ ...anOffer('alder/shoppers'), journal: undefined }),
  } as KubeObject);
  await agents.shift()!.stop();
  // its enterprise still aggregates
  agents.push(new FakeEnterprise(group, 'alder', ['vault.answer']));
  agents.at(-1)!.follow();
  const masters = group.mastersFor('alder');
  const agent = {
    cluster: group.admin,
    masters,
    config: { namespace: 'alder' },
    enterprise: actorKey('alder'),
    genesisDigest: group.genesisDigest,
  };
  const { signal } = new AbortController();
  try {
    await submit(aTask().asking().named('bereft'));
    await untilState('bereft', 'resolving');
    await deregisterDeletedVaults(agent, signal);
    expect((await read('bereft'))?.status?.state).toBe('resolving');
    await group.admin.delete(vault);
    await deregisterDeletedVaults(agent, signal);
  } finally {
    masters.close();
  }
  const task = await untilState('bereft', 'awaiting_settlement');
  expect(task.status?.vaults?.map((v) => [v.state, v.reason])).toEqual([
    ['refused', 'VaultRemoved'],
    ['released', undefined],
    ['released', undefined],
  ]);
  await until('the domain shows its place', async () => {
    const domain = await group.admin.get<KubeObject & Pick<DomainObject, 'status'>>({
      kind: scpKind('Domain'),
      name: 'retail.purchase',
    });
    return domain?.status?.heldBy === 'alder/shoppers (gone), birch/shoppers, cedar/shoppers' ? true : undefined;
  });
});

test('T4: deleting the Task cancels it', async () => {
  await Promise.all(agents.map((a) => a.stop()));
  agents = [];
  const task = await submit(aTask().asking().named('gone'));
  await untilState('gone', 'resolving');
  await group.admin.delete({ kind: scpKind('Task'), namespace: 'roastery', name: 'gone' });
  const uid = task.metadata.uid!;
  await until('the log has cancelled it', () => {
    const master = group.masters.find((m) => m?.log.isPrimary());
    return master?.log.state().get('task', uid)?.rejection?.code === 'Cancelled' ? true : undefined;
  });
  await until('status says what it cost', async () => {
    const { err } = await symphony(['status', 'task/gone', '-n', 'roastery', '--kubeconfig', group.plane.kubeconfig]);
    return err.includes('was deleted before its end, and cost 0 SYM of at most 10.') ? true : undefined;
  });
});

test('T5: a task that no Vault answers ends at its deadline', async () => {
  await submit(aTask().asking().named('unheard'));
  await untilState('unheard', 'resolving');
  group.advance(group.genesis.policy.windows.answerMs + 1_000);
  expect((await untilState('unheard', 'rejected')).status).toMatchObject({
    reason: 'QuorumUnreachable',
    fee: { locked: '0', charged: '0' },
  });
});

// It advances the clock by an epoch, so it comes last.
votingScenario(() => group);
