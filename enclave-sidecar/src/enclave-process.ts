/**
 * Sets up the sidecar's process for its role, and runs one enclave for each task. The enclaves
 * share the process's connections. Each has keys of its own, which are made for its task and wiped
 * when the task ends (rules A1, A2).
 *
 * A slice computes one Vault's part of a task, and a helper takes over some of that work. An
 * aggregator combines the slices' outputs. A review repeats a step that was challenged.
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
  type TlsFiles,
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
import { runSlice, type SliceSession } from './slice/slice.ts';
import { followTask } from './task-view.ts';
import { ExecutorQueue } from './slice/work-queue.ts';
import type { Turns } from './warm/turns.ts';

/**
 * How long a finished sidecar waits for the executor to exit, after which the kubelet stops the
 * sidecar. If the sidecar exited first, it would be restarted, and would displace the enclave that
 * has replaced it.
 */
const LINGER_MS = 60_000;

interface Role extends AsyncDisposable {
  readonly run: (session: EnclaveSession) => Promise<EnclaveEnding>;
}

/** One connection to the Vault for each enterprise, which the tasks of the process share. */
class VaultClientPool {
  readonly #address: string;
  readonly #tls: TlsFiles;
  readonly #clients = new Map<string, GrpcClient<typeof VaultNode>>();

  constructor(address: string, tls: TlsFiles) {
    this.#address = address;
    this.#tls = tls;
  }

  /** Returns a client whose `close` leaves the shared connection open. */
  borrow({ genesis }: EnclaveSession, enterprise: string): ReturnType<SliceSession['connectVault']> {
    let client = this.#clients.get(enterprise);
    if (!client) {
      const authorities = authoritiesFor(genesis, this.#tls);
      const credentials = clientCredentials(this.#tls, authorities, enterpriseIdentity(enterprise));
      client = grpcClient(VaultNode, this.#address, credentials);
      this.#clients.set(enterprise, client);
    }
    return { ...client, close: () => undefined };
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }
}

const runSliceAs = (role: Environment['SCS_ROLE'], session: SliceSession): Promise<EnclaveEnding> => {
  if (role === 'helper') return runHelper(session);
  if (role === 'review') return runReview(session);
  return runSlice(session);
};

/** Prepares a slice, a helper or a slice's review: serves the executor, and pools Vault clients. */
const sliceRole = async (environment: Environment, turns: Turns | undefined): Promise<Role> => {
  await requireMemory(environment.SCS_SCRATCH);
  const desk = new ExecutorQueue(randomInt(1, 2 ** 31));
  const server = await serveExecutor(turns ?? desk, environment.SCS_SOCKET);
  const vaults = new VaultClientPool(environment.SCS_VAULT_ADDRESS ?? '', readTls(environment.SCS_TLS));
  const run: Role['run'] = async (session) => {
    const ending = await runSliceAs(environment.SCS_ROLE, {
      ...session,
      desk,
      // In a warm pod, each task gets a `desk` of its own and waits for its turn at the executor.
      ...turns?.join(),
      connectVault: (enterprise) => vaults.borrow(session, enterprise),
      scratch: environment.SCS_SCRATCH,
      executorMemoryBytes: BigInt(environment.SCS_EXECUTOR_MEMORY),
    });
    session.enter('ended');
    if (ending !== 'Stopped' && environment.SCS_TASK !== undefined)
      await session.clock.sleep(LINGER_MS, session.signal);
    return ending;
  };
  const close = (): Promise<void> => {
    vaults.close();
    return server.close();
  };
  return { run, [Symbol.asyncDispose]: close };
};

/** Prepares an aggregator or the review of a join. Neither has an executor or a Vault. */
const aggregatorRole = ({ SCS_ROLE, SCS_JOIN_BUCKETS: joinBuckets }: Environment): Role => ({
  run: (session) => {
    const runRole = SCS_ROLE === 'review' ? runJoinReview : runAggregator;
    return runRole({ ...session, joinBuckets });
  },
  [Symbol.asyncDispose]: () => Promise.resolve(),
});

/** The part of a session that all tasks of the process share. */
type SharedSession = Omit<EnclaveSession, 'task' | 'signal' | 'keys' | 'view' | 'log'> & { readonly log: Logger };

/** Runs the role for one task, with new keys that are wiped at its end. */
const runTask = async (
  role: Role,
  shared: SharedSession,
  task: string,
  signal: AbortSignal,
): Promise<EnclaveEnding> => {
  const taskEnded = new AbortController();
  const context = {
    ...shared,
    task,
    log: shared.log.child({ role: shared.role, task, subject: shared.subject }),
    signal: AbortSignal.any([signal, taskEnded.signal]),
  };
  const keys = await generateKeys();
  const following = followTask(context);
  try {
    return await role.run({ ...context, keys, view: following.view });
  } finally {
    taskEnded.abort();
    keys.wipe();
    shared.enter('ended');
    await following.ended;
  }
};

export interface Enclaves extends AsyncDisposable {
  /** Serves a task with new keys. Throws EnclaveFault on a permanent failure. */
  readonly run: (task: string, signal: AbortSignal) => Promise<EnclaveEnding>;
}

/**
 * Prepares everything that does not depend on a task. A warm pod passes `turns`, through which its
 * tasks share the executor. Without `turns`, the result serves only one task.
 */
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
  const shared: SharedSession = {
    role,
    subject,
    genesis,
    genesisDigest,
    masters,
    tee,
    clock: realClock,
    log,
    enter: (phase) => health?.enter(phase),
    countOverrun: () => health?.countOverrun(),
  };
  const run: Enclaves['run'] = (task, signal) => runTask(preparedRole, shared, task, signal);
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
  // Without `SCS_TASK` this is a warm pod's child process, whose parent serves the health
  // endpoints.
  await using health =
    environment.SCS_TASK === undefined
      ? undefined
      : await startHealth(environment.SCS_ROLE, { ...parseHostPort(environment.SCS_HEALTH_LISTEN), logger: log });
  await using enclaves = await openEnclaves(environment, log, health);
  health?.ready();
  const task = environment.SCS_TASK ?? (await waitForTask(signal));
  return task === undefined ? 'Stopped' : await enclaves.run(task, signal);
};
