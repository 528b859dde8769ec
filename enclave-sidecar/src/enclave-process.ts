/**
 * Runs the enclaves of a process. They share its connections. Each has keys of its own, which are
 * made for its task and wiped when that ends (rules A1, A2).
 */
import { randomInt } from 'node:crypto';
import type { Logger } from 'pino';
import {
  authoritiesFor,
  clientCredentials,
  createMasters,
  enterpriseIdentity,
  grpcClient,
  VaultNode,
  type GrpcClient,
} from '@scs/proto';
import { parseHostPort, realClock, waitForTask } from '@scs/runtime';
import { runAggregator } from './aggregator/aggregator.ts';
import { chooseTee, hasVault, readGenesis, readTls, type Environment } from './config.ts';
import { startHealth, type Health } from './health.ts';
import { runJoinReview } from './join/join-review.ts';
import { generateKeys } from './keys.ts';
import { serveExecutor } from './slice/executor-server.ts';
import { runHelper } from './slice/helper.ts';
import { runReview } from './slice/review.ts';
import { requireMemory } from './slice/scratch.ts';
import type { EnclaveEnding, EnclaveSession } from './session.ts';
import { runSlice } from './slice/slice.ts';
import { followTask } from './task-view.ts';
import { ExecutorQueue } from './slice/work-queue.ts';
import type { Turns } from './warm/turns.ts';

/**
 * A sidecar that exits before its pod is restarted, and would then displace its own replacement. So
 * it lingers until the executor has exited and the kubelet stops it.
 */
const LINGER_MS = 60_000;

interface Role extends AsyncDisposable {
  readonly run: (session: EnclaveSession) => Promise<EnclaveEnding>;
}

/** Prepares a slice, a helper or a slice's review: serves the executor, and pools Vault clients. */
const sliceRole = async (environment: Environment, turns: Turns | undefined): Promise<Role> => {
  await requireMemory(environment.SCS_SCRATCH);
  const desk = new ExecutorQueue(randomInt(1, 2 ** 31));
  const server = await serveExecutor(turns ?? desk, environment.SCS_SOCKET);
  const tls = readTls(environment.SCS_TLS);
  const vaults = new Map<string, GrpcClient<typeof VaultNode>>();
  const runRole =
    environment.SCS_ROLE === 'helper' ? runHelper : environment.SCS_ROLE === 'review' ? runReview : runSlice;
  const run: Role['run'] = async (session) => {
    const connectVault = (enterprise: string) => {
      const vault =
        vaults.get(enterprise) ??
        grpcClient(
          VaultNode,
          environment.SCS_VAULT_ADDRESS ?? '',
          clientCredentials(tls, authoritiesFor(session.genesis, tls), enterpriseIdentity(enterprise)),
        );
      vaults.set(enterprise, vault);
      return { ...vault, close: () => undefined };
    };
    const ending = await runRole({
      ...session,
      desk,
      ...turns?.join(),
      connectVault,
      scratch: environment.SCS_SCRATCH,
      executorMemoryBytes: BigInt(environment.SCS_EXECUTOR_MEMORY),
    });
    session.enter('ended');
    if (ending !== 'Stopped' && environment.SCS_TASK !== undefined)
      await session.clock.sleep(LINGER_MS, session.signal);
    return ending;
  };
  const close = (): Promise<void> => {
    for (const vault of vaults.values()) vault.close();
    return server.close();
  };
  return { run, [Symbol.asyncDispose]: close };
};
const aggregatorRole = ({ SCS_ROLE, SCS_JOIN_BUCKETS: joinBuckets }: Environment): Role => ({
  run: (session) => (SCS_ROLE === 'review' ? runJoinReview : runAggregator)({ ...session, joinBuckets }),
  [Symbol.asyncDispose]: () => Promise.resolve(),
});

export interface Enclaves extends AsyncDisposable {
  /** Serves a task with new keys. Throws EnclaveFault on a permanent failure. */
  readonly run: (task: string, signal: AbortSignal) => Promise<EnclaveEnding>;
}

/** Prepares all that needs no task. Without `turns`, the result serves only one task. */
export const openEnclaves = async (
  environment: Environment,
  log: Logger,
  health: Pick<Health, 'enter' | 'countRetry' | 'countOverrun'> | undefined,
  turns?: Turns,
): Promise<Enclaves> => {
  const { SCS_SUBJECT: subject } = environment;
  // A helper learns from the task's record whether it helps a review instead.
  const role = environment.SCS_ROLE === 'helper' ? 'slice' : environment.SCS_ROLE;
  const { genesis, digest: genesisDigest } = readGenesis(environment.SCS_GENESIS);
  const tee = chooseTee(genesis, environment, process.argv[1] ?? import.meta.filename);
  const tls = readTls(environment.SCS_TLS);
  const preparedRole = hasVault(environment) ? await sliceRole(environment, turns) : aggregatorRole(environment);
  const masters = createMasters({
    addresses: environment.SCS_MASTERS,
    tls,
    genesis,
    genesisDigest,
    onFault: (master, code) => {
      health?.countRetry();
      log.debug({ master, code }, 'a master did not answer');
    },
  });
  const closed = new AbortController();
  // The first call is the slowest, so this opens the connection before a task arrives.
  if (environment.SCS_TASK === undefined) masters.getLeaf('meta', { signal: closed.signal }).catch(() => undefined);
  const enter: Health['enter'] = (phase) => health?.enter(phase);
  const countOverrun = (): void => health?.countOverrun();
  const shared = { role, subject, genesis, genesisDigest, masters, tee, clock: realClock, enter, countOverrun };

  const run: Enclaves['run'] = async (task, signal) => {
    const over = new AbortController();
    const taskContext = {
      task,
      log: log.child({ role, task, subject }),
      signal: AbortSignal.any([signal, over.signal]),
    };
    const keys = await generateKeys();
    const { view, ended } = followTask({ ...shared, ...taskContext });
    try {
      return await preparedRole.run({ ...shared, ...taskContext, keys, view });
    } finally {
      over.abort();
      keys.wipe();
      enter('ended');
      await ended;
    }
  };
  const close = async (): Promise<void> => {
    closed.abort();
    masters.close();
    await preparedRole[Symbol.asyncDispose]();
  };
  return { run, [Symbol.asyncDispose]: close };
};

/**
 * Serves `SCS_TASK`, or the task that the parent process assigns. Throws EnclaveFault on a
 * permanent failure.
 */
export const runEnclave = async (
  environment: Environment,
  log: Logger,
  signal: AbortSignal,
): Promise<EnclaveEnding> => {
  // The parent of a fresh process serves the health endpoints.
  await using health =
    environment.SCS_TASK === undefined
      ? undefined
      : await startHealth(environment.SCS_ROLE, { ...parseHostPort(environment.SCS_HEALTH_LISTEN), logger: log });
  await using enclaves = await openEnclaves(environment, log, health);
  health?.ready();
  const task = environment.SCS_TASK ?? (await waitForTask(signal));
  return task === undefined ? 'Stopped' : await enclaves.run(task, signal);
};
