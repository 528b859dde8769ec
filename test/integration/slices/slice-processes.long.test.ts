/**
 * A slice as it runs in its pod: the sidecar and the executor as processes, over a Unix socket on
 * memory-backed scratch; and an aggregator.
 */
import { hash } from 'node:crypto';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { fromHex, type Digest } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { cellsPerSubjectOf, noiseOutput } from '@scs/protocol/plan';
import { decodeTaskResult, envelopeAad, resultBlobName } from '@scs/protocol/task';
import { noiseCells } from '@scs/protocol/testing/privacy/noise.ts';
import { aCatalogueOfNumbers, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { TestGroup } from '@scs/enclave-sidecar/testing/group.ts';
import { writeQuery } from '@scs/executor/testing/parquet.ts';
import {
  authoritiesOf,
  clientCredentials,
  enterpriseIdentity,
  grpcClient,
  open,
  unpackSealed,
  Worker,
} from '@scs/proto';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { computing, offerCompute, type Computing } from '@scs/protocol/testing/compute.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { aTask } from '@scs/protocol/testing/task.ts';

const repository = resolve(import.meta.dirname, '../../..');
const sidecar = join(repository, 'enclave-sidecar', 'src', 'main.ts');
const executor = join(repository, 'executor', 'src', 'main.ts');
const [alder, birch, cedar] = vaultNames as [string, string, string];

const temporary = (parent: string): string => {
  const folder = mkdtempSync(join(parent, 'scs-processes-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
};
interface Started {
  readonly child: ChildProcess;
  readonly exit: Promise<unknown>;
  output(): string;
  /** Resolves when it has printed that, or has ended. */
  says(text: string): Promise<unknown>;
}
const start = (program: string, environment: Record<string, string>): Started => {
  const child = spawn(process.execPath, [program], {
    env: { PATH: process.env['PATH'], NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  onTestFinished(() => void child.kill('SIGKILL'));
  const exit = once(child, 'exit').then(([code]: unknown[]) => code);
  const says = async (text: string): Promise<void> => {
    while (!output.includes(text) && child.exitCode === null) await Promise.race([once(child.stdout, 'data'), exit]);
  };
  return { child, exit, output: () => output, says };
};

/**
 * 90 eligible coffee drinkers under 45, 70 older, 40 unknown; 500 more who are not eligible; tea;
 * other days.
 */
const realFiles = async () => {
  const folder = temporary(tmpdir());
  const ages = "CASE WHEN i < 90 THEN '19-24' WHEN i < 160 THEN '55-64' ELSE NULL END";
  const rows = `SELECT 7000000 + i AS subject, DATE '2017-10-04' + CAST(i % 80 AS INTEGER) AS "purchase.day", 'COFFEE' AS "purchase.commodity", ${ages} AS "household.age", CAST(CASE WHEN i < 90 THEN 1500 ELSE 300 END AS BIGINT) AS "purchase.cents" FROM range(700) t(i), range(3) u(j)`;
  const others = `SELECT 7000000 + i + 150 AS subject, DATE '2016-01-01' AS "purchase.day", 'COFFEE' AS "purchase.commodity", '19-24' AS "household.age", 1::BIGINT AS "purchase.cents" FROM range(50) t(i)`;
  const read = (path: string): Uint8Array => Uint8Array.from(readFileSync(path));
  return {
    snapshot: read(await writeQuery(join(folder, 'snapshot.parquet'), `${rows} UNION ALL ${others}`)),
    eligible: Array.from({ length: 200 }, (_, i) => 7_000_000 + i),
  };
};
/** The policy allows the program that is started here. */
const withSidecar = (genesis: Genesis): Genesis => {
  const measurements = [...genesis.policy.enclave.measurements, hash('sha384', readFileSync(sidecar), 'hex')];
  return { ...genesis, policy: { ...genesis.policy, enclave: { ...genesis.policy.enclave, measurements } } };
};

test('A2, B7, M5: sidecar and executor count, noise, release; an aggregator seals the sum; both leave nothing behind', async () => {
  await using group = await TestGroup.start(undefined, withSidecar);
  group.vaults.get(alder)!.files = await realFiles();
  const scratch = temporary('/dev/shm');
  const socket = join(scratch, 'enclave.sock');
  const environment = group.writeEnclaveFiles(temporary(tmpdir()), 'alder', alder);
  const slice = start(sidecar, {
    ...environment,
    SCS_ROLE: 'slice',
    SCS_SUBJECT: alder,
    SCS_SCRATCH: scratch,
    SCS_SOCKET: socket,
  });
  const counting = start(executor, {
    SCS_SOCKET: socket,
    SCS_SCRATCH: scratch,
    SCS_TERMINATION_LOG: environment['SCS_TERMINATION_LOG']!,
  });
  const exact = { [alder]: [90n, 70n, 40n], [birch]: [200n, 30n, 0n], [cedar]: [300n, 20n, 2n] };
  for (const vault of [birch, cedar]) await group.slice(vault, { cells: () => exact[vault]! });
  const { address, name } = group.world.aggregator(group.uid);
  const aggregating = start(sidecar, {
    ...group.writeEnclaveFiles(temporary(tmpdir()), name),
    SCS_ROLE: 'aggregator',
    SCS_SUBJECT: address,
  });

  expect(await aggregating.exit, aggregating.output()).toBe(0);
  expect(await counting.exit, counting.output()).toBe(0);
  slice.child.kill('SIGTERM');
  expect(await slice.exit, slice.output()).toBe(0);

  const { sealedResult, envelope, plan, state } = group.world.task(group.uid);
  expect(state).toBe('awaiting_settlement');
  const blob = group.masters.blobs.get(resultBlobName(sealedResult as Digest<'blob'>))!;
  const result = decodeTaskResult(
    await open(group.resultKey.privateKey, 'task-result', unpackSealed(blob), envelopeAad(envelope!)),
  );
  const noised = vaultNames.map((vault) =>
    noiseCells(fromHex(group.vaults.get(vault)!.noiseSeed), exact[vault]!, cellsPerSubjectOf(plan!), plan!.epsilon),
  );
  const sums = [0, 1].map((i) => noised.reduce((sum, cells) => sum + cells[i]!, 0n));
  expect(result.cells.slice(0, 2).map(({ count }) => count)).toEqual(sums);

  expect(readdirSync(scratch).filter((file) => file !== 'enclave.sock')).toEqual([]);
  const logs = [slice, counting, aggregating].map((process) => process.output()).join('\n');
  expect(logs).not.toMatch(/\b7000\d{3}\b/);
  for (const secret of [group.vaults.get(alder)!.noiseSeed, group.vaults.get(alder)!.stored!.output.nonce])
    expect(logs).not.toContain(secret);
});

test('B7, T1: a mean, a median and an audience, from the executor to the Vault', async () => {
  const measures = [
    { kind: 'mean', attribute: 'spend' },
    { kind: 'quantile', attribute: 'spend', rank: '0.5' },
  ] as const;
  await using group = await TestGroup.start(
    (task) => task.asking({ measures: [...measures], audience: { expiresSeconds: 3600 } }),
    (genesis) => withSidecar({ ...genesis, catalogue: aCatalogueOfNumbers() }),
  );
  const vault = group.vaults.get(alder)!;
  vault.files = await realFiles();
  const scratch = temporary('/dev/shm');
  const socket = join(scratch, 'enclave.sock');
  const environment = group.writeEnclaveFiles(temporary(tmpdir()), 'alder', alder);
  const slice = start(sidecar, {
    ...environment,
    SCS_ROLE: 'slice',
    SCS_SUBJECT: alder,
    SCS_SCRATCH: scratch,
    SCS_SOCKET: socket,
  });
  const counting = start(executor, {
    SCS_SOCKET: socket,
    SCS_SCRATCH: scratch,
    SCS_TERMINATION_LOG: environment['SCS_TERMINATION_LOG']!,
  });
  const released = () =>
    group.world.task(group.uid).parts.some((part) => part.vault === alder && part.state === 'released');
  await Promise.race([group.until(released), slice.exit, counting.exit]);
  expect(released(), slice.output() + counting.output()).toBe(true);
  // Three rows each, of 1500 cents below 45 and of 300 from there on: bins of 0, 1000, 2500,
  // 5000, 10000.
  const exact = [
    90n,
    70n,
    40n,
    405_000n,
    63_000n,
    36_000n,
    0n,
    0n,
    90n,
    0n,
    0n,
    70n,
    0n,
    0n,
    0n,
    0n,
    40n,
    0n,
    0n,
    0n,
    0n,
  ];
  const { plan } = group.world.task(group.uid);
  expect(vault.stored!.output.cells).toEqual(noiseOutput(fromHex(vault.noiseSeed), exact, plan!));
  expect(vault.audience).toBe('ff'.repeat(25));
});

/** Alder's slice of a compute task, in its two processes, up to its release. */
const computed = async (asked: Computing): Promise<TestGroup> => {
  const group = await TestGroup.start((task, world) => {
    offerCompute(world, 0);
    return computing(asked, task);
  }, withSidecar);
  onTestFinished(() => group[Symbol.asyncDispose]());
  group.vaults.get(alder)!.files = await realFiles();
  const scratch = temporary('/dev/shm');
  const environment = {
    ...group.writeEnclaveFiles(temporary(tmpdir()), 'alder', alder),
    SCS_SCRATCH: scratch,
    SCS_SOCKET: join(scratch, 'enclave.sock'),
  };
  const both = [
    start(sidecar, { ...environment, SCS_ROLE: 'slice', SCS_SUBJECT: alder }),
    start(executor, environment),
  ];
  const released = () => group.world.vaultsIn(group.uid, 'released').includes(alder);
  await Promise.race([group.until(released), ...both.map(({ exit }) => exit)]);
  expect(released(), both.map((one) => one.output()).join('')).toBe(true);
  return group;
};

test("T1, B7, X3: a submitter's module comes by its digest; what it returns is clipped, noised, added up and sealed", async () => {
  // Far beyond the bound, at the place of the subject's age group; it traps where that is
  // unknown.
  const code = aModule(`(if (i32.eq (i32.load (i32.const 4096)) (i32.const 2)) (then unreachable))
    (i32.store (i32.shl (i32.load (i32.const 4096)) (i32.const 2)) (i32.load (i32.const 1024)))`);
  const group = await computed({
    where: [{ attribute: 'purchase_day', from: '2017-01-01', until: '2018-01-01' }],
    program: { code, inputs: ['age_group'], parameters: [1000] },
    output: { vector: { length: 3, bound: 5 } },
  });
  const exact = [200n, 450n, 350n, 0n];
  for (const other of [birch, cedar]) await group.slice(other, { cells: () => exact });
  const aggregator = await group.aggregator();
  await aggregator.ended;
  const { sealedResult, envelope, plan } = group.world.task(group.uid);
  const blob = group.masters.blobs.get(resultBlobName(sealedResult as Digest<'blob'>))!;
  const result = decodeTaskResult(
    await open(group.resultKey.privateKey, 'task-result', unpackSealed(blob), envelopeAad(envelope!)),
  );
  const noised = vaultNames.map((vault) => noiseOutput(fromHex(group.vaults.get(vault)!.noiseSeed), exact, plan!));
  expect([result.cells[0]!.count, ...result.vector!.values!]).toEqual(
    // Nobody adds to the last number, so it is suppressed (S5).
    [...[0, 1, 2].map((i) => noised.reduce((sum, cells) => sum + cells[i]!, 0n)), null],
  );
});

test('T1: features go from the executor to the Vault, and only their count goes further', async () => {
  const group = await computed({
    features: [{ name: 'visits', kind: 'count', most: 9 }],
    output: { features: { name: 'habits', expiresSeconds: 60 } },
  });
  const { features, stored } = group.vaults.get(alder)!;
  expect(Buffer.from(features!, 'base64').toString('hex')).toBe('03000000'.repeat(150) + '04000000'.repeat(50));
  expect(stored!.output.cells).toHaveLength(1);
});

/** Alder's warm pod in its two containers, and the agent's calls to it. */
const warmPod = async (group: TestGroup, settings: Record<string, string>) => {
  const vault = group.vaults.get(alder)!;
  const folder = temporary(tmpdir());
  const scratch = temporary('/dev/shm');
  vault.files = await realFiles();
  const { SCS_TASK: _, ...files } = group.writeEnclaveFiles(folder, 'alder', alder);
  const environment = { ...files, ...settings, SCS_SCRATCH: scratch, SCS_SOCKET: join(scratch, 'enclave.sock') };
  const slice = start(sidecar, {
    ...environment,
    SCS_ROLE: 'slice',
    SCS_SUBJECT: alder,
    SCS_WARM_LISTEN: '127.0.0.1:0',
  });
  const counting = start(executor, { ...environment, SCS_WARM: 'true' });
  await slice.says('the pod is warm');
  const port = /"port":(\d+)/.exec(slice.output())?.[1];
  const tls = {
    certificatePem: readFileSync(join(folder, 'tls.crt'), 'utf8'),
    keyPem: readFileSync(join(folder, 'tls.key'), 'utf8'),
  };
  const identity = enterpriseIdentity(actorKey('alder').address);
  const agent = grpcClient(
    Worker,
    `127.0.0.1:${port}`,
    clientCredentials(tls, authoritiesOf(group.world.genesis), identity),
  );
  onTestFinished(() => agent.close());

  const partOf = (task: string) => group.world.task(task).parts.find((part) => part.vault === alder);
  const release = async (task: string): Promise<void> => {
    vault.stored = undefined;
    expect((await agent.serve({ task })).tasks).toContainEqual(expect.objectContaining({ task }));
    await Promise.race([group.until(() => partOf(task)?.state === 'released'), slice.exit, counting.exit]);
    expect(partOf(task)?.state, slice.output() + counting.output()).toBe('released');
  };
  const leave = (task: string) => agent.leave({ task }, { timeoutMs: 60_000 });
  /** Returns how many different keys the tasks had, and which executor process served each. */
  const traces = (tasks: readonly string[]) => {
    const pids = counting
      .output()
      .split('\n')
      .filter((line) => line.includes('work received'))
      .map((line) => (JSON.parse(line) as { pid: number }).pid);
    return {
      keys: new Set(tasks.map((task) => partOf(task)?.enclave?.sealKey)).size,
      processes: pids.map((pid) => [...new Set(pids)].indexOf(pid)),
      files: readdirSync(scratch).filter((name) => name !== 'enclave.sock'),
    };
  };
  return { agent, release, leave, traces };
};
const dispatch = (group: TestGroup, task: ReturnType<typeof aTask>): string => {
  const uid = group.world.submit(task.epsilon('0.1').with({ resultKey: group.resultKey.publicKey }));
  group.world.runTo(uid, 'dispatched');
  return uid;
};

test('A2: a warm pod has several tasks, each with its own keys; a module and another submitter get a new process', async () => {
  await using group = await TestGroup.start((task, world) => {
    offerCompute(world, 0, { actors: ['roastery', 'stranger'].map((name) => actorKey(name).address) });
    return task;
  }, withSidecar);
  const pod = await warmPod(group, {});
  const module = computing(
    { program: { code: aModule('(nop)'), inputs: ['age_group'] }, output: { vector: { length: 1, bound: 5 } } },
    aTask().asking().named('module'),
  );
  const rivals = aTask().asking().by('stranger').named('rivals');
  const later = [aTask().asking().named('second'), module, aTask().asking().named('fourth'), rivals];
  const tasks = [group.uid, ...later.map((task) => dispatch(group, task))];
  for (const task of tasks) await pod.release(task);
  expect((await pod.agent.serve({})).tasks).toMatchObject(tasks.map((task) => ({ task, code: '' })));
  for (const task of tasks) await pod.leave(task);
  expect(pod.traces(tasks)).toEqual({ keys: 5, processes: [0, 0, 1, 2, 3], files: [] });
});

test('A2: where the enterprise asks for it, each task of a warm pod has processes of its own', async () => {
  await using group = await TestGroup.start(undefined, withSidecar);
  const pod = await warmPod(group, { SCS_FRESH_PROCESSES: 'true' });
  const tasks = [group.uid, dispatch(group, aTask().asking().named('second'))];
  for (const task of tasks) {
    await pod.release(task);
    expect(await pod.agent.serve({ task: 'aa-1' })).toMatchObject({ task, places: 1 });
    await pod.leave(task);
  }
  expect(pod.traces(tasks)).toEqual({ keys: 2, processes: [0, 1], files: [] });
});

test('A5: a sidecar of another program ends with AttestationInvalid in its termination log', async () => {
  await using group = await TestGroup.start();
  const environment = group.writeEnclaveFiles(temporary(tmpdir()), 'alder', alder);
  const { address, name } = group.world.aggregator(group.uid);
  const aggregating = start(sidecar, {
    ...group.writeEnclaveFiles(temporary(tmpdir()), name),
    SCS_ROLE: 'aggregator',
    SCS_SUBJECT: address,
    SCS_TERMINATION_LOG: environment['SCS_TERMINATION_LOG']!,
  });
  expect(await aggregating.exit, aggregating.output()).toBe(3);
  expect(readFileSync(environment['SCS_TERMINATION_LOG']!, 'utf8')).toMatch(/^AttestationInvalid: .*measurement/);
});

test('B3, B6: the sidecar killed after its release: a new one, at the same socket, sends what was stored', async () => {
  await using group = await TestGroup.start(undefined, withSidecar);
  const vault = group.vaults.get(alder)!;
  vault.files = await realFiles();
  const scratch = temporary('/dev/shm');
  const socket = join(scratch, 'enclave.sock');
  const environment = {
    ...group.writeEnclaveFiles(temporary(tmpdir()), 'alder', alder),
    SCS_SCRATCH: scratch,
    SCS_SOCKET: socket,
  };
  const asSlice = { ...environment, SCS_ROLE: 'slice', SCS_SUBJECT: alder };
  const counting = start(executor, environment);
  const first = start(sidecar, asSlice);
  await group.until(() => vault.stored !== undefined);
  first.child.kill('SIGKILL');
  await first.exit;
  const { output } = vault.stored!;
  const second = start(sidecar, asSlice);
  for (const other of [birch, cedar]) await group.slice(other, { cells: () => [100n, 100n, 100n] });
  await (
    await group.aggregator()
  ).ended;
  expect(await counting.exit, counting.output()).toBe(0);
  second.child.kill('SIGTERM');
  expect(await second.exit, second.output()).toBe(0);
  expect(vault.stored!.output).toEqual(output);
  expect(counting.output().match(/work received/g)).toHaveLength(1);
  expect(group.world.task(group.uid).state).toBe('awaiting_settlement');
});
