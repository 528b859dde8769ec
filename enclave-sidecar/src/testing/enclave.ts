/** A real sidecar in the test's process, in any role and any test group. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials, status } from '@grpc/grpc-js';
import { signStatement } from '@scs/protocol/core';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { Enclave, grpcClient, type GrpcClient, type MastersPort } from '@scs/proto';
import type { Group } from '@scs/proto/testing/group.ts';
import { enterpriseOf, vaultClient, type ListeningVault } from '@scs/proto/testing/parties.ts';
import { realClock, type Clock } from '@scs/runtime';
import { runAggregator } from '../aggregator/aggregator.ts';
import { simulatedTee, type Tee } from '../attestation/tee.ts';
import { runJoinReview } from '../join/join-review.ts';
import { generateKeys, type EnclaveKeys } from '../keys.ts';
import type { EnclaveEnding, EnclavePhase, EnclaveSession } from '../session.ts';
import { serveExecutor } from '../slice/executor-server.ts';
import { runHelper } from '../slice/helper.ts';
import { runReview } from '../slice/review.ts';
import { runSlice } from '../slice/slice.ts';
import type { VaultPort } from '../slice/vault-link.ts';
import { ExecutorQueue } from '../slice/work-queue.ts';
import { followTask } from '../task-view.ts';

/** Short sleeps end at once, and long ones never do, so that only events drive a test. */
export const eagerClock: Clock = {
  now: () => 0,
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve();
      if (ms < 10_000) return void setImmediate(resolve);
      signal?.addEventListener('abort', () => resolve(), { once: true });
    }),
};

/** Works for the sidecar until it needs nothing more or `signal` aborts. Gives the last code. */
export type Executor = (sidecar: GrpcClient<typeof Enclave>, signal: AbortSignal) => Promise<string>;

export interface CannedAnswer {
  /** Returns the exact cells for a snapshot's content. */
  readonly cells: (snapshot: string, timeoutMs: number) => readonly bigint[] | Promise<readonly bigint[]>;
  /** The bitmap of the audience. */
  readonly audience?: Uint8Array;
  /** The rows of kept features, or of a join. */
  readonly features?: Uint8Array;
}

/** Behaves like the real executor, but returns a given answer. */
export const cannedExecutor =
  ({ cells, ...kept }: CannedAnswer): Executor =>
  async (sidecar, signal) => {
    const options = { timeoutMs: 60_000, signal };
    try {
      for (;;) {
        const work = await sidecar.getWork({ readsLaterSegments: true }, options);
        const snapshot = await readFile(work.snapshot, 'utf8');
        await readFile(work.eligible);
        const found = (await cells(snapshot, work.timeoutMs)).map(String);
        const answer = { cells: found, ...kept, program: digestOf('executor'), round: work.round };
        const reply = await sidecar.finish(answer, options);
        if (reply.code !== 'RunAgain') return reply.released ? 'Released' : reply.code;
      }
    } catch (error) {
      if (!(error instanceof Error) || !('code' in error) || !('details' in error)) {
        if (signal.aborted) return 'Stopped';
        throw error;
      }
      return error.code === status.ALREADY_EXISTS ? 'AlreadyReleased' : `refused: ${String(error.details)}`;
    }
  };

interface CommonOptions {
  readonly task: string;
  /** A client that several enclaves share. It stays open. */
  readonly masters?: MastersPort;
  readonly clock?: Clock;
  readonly measurement?: string | undefined;
  /** It replaces the enterprise's simulated chip, and the measurement. */
  readonly tee?: Tee | undefined;
  /** The signing key, where the builders must sign for the enclave later. */
  readonly signer?: { readonly seed: string; readonly publicKey: string } | undefined;
  readonly onPhase?: (phase: EnclavePhase) => void;
  readonly onLog?: (line: string) => void;
  /** May change what the enclave works with. */
  readonly tamper?: (session: EnclaveSession) => EnclaveSession;
}
export interface SliceOptions extends CommonOptions {
  readonly role: keyof typeof BESIDE_A_VAULT;
  /** A Vault that listens, or one whose functions the slice calls directly. */
  readonly vault: ListeningVault | { readonly vault: string; readonly port: (keys: EnclaveKeys) => VaultPort };
  /** Without one, no executor connects. */
  readonly executor?: Executor | undefined;
  readonly executorMemoryBytes?: bigint;
  /** Runs in place of the role's own function. */
  readonly run?: typeof runSlice | undefined;
}
export interface AggregatorOptions extends CommonOptions {
  /** A review replays a joiner. */
  readonly role: 'aggregator' | 'review';
  readonly enterprise: string;
  readonly joinBuckets?: readonly string[];
}

export interface TestEnclave extends AsyncDisposable {
  readonly keys: EnclaveKeys;
  readonly phases: readonly EnclavePhase[];
  /** Rejects with the sidecar's fault. */
  readonly ended: Promise<EnclaveEnding>;
  /** The same, but it never resolves. */
  readonly failed: Promise<never>;
  /** The last reply that a slice's executor received. */
  readonly executor: Promise<string>;
  readonly scratch: string;
  /** Resolves when the sidecar has logged this text so many times. */
  readonly says: (text: string, times?: number) => Promise<void>;
  readonly stop: () => Promise<void>;
}

const BESIDE_A_VAULT = { slice: runSlice, review: runReview, helper: runHelper };

/** Starts a slice's sidecar, and its executor on a socket in `scratch`. */
const startSlice = async (
  group: Group,
  session: EnclaveSession,
  options: SliceOptions,
  scratch: string,
  ending: AsyncDisposableStack,
): Promise<Pick<TestEnclave, 'ended' | 'executor'>> => {
  const { role, vault, executor, executorMemoryBytes = 200_000_000n, run = BESIDE_A_VAULT[role] } = options;
  const desk = new ExecutorQueue(1);
  const socket = join(scratch, 'enclave.sock');
  const server = await serveExecutor(desk, socket);
  const client = grpcClient(Enclave, `unix:${socket}`, credentials.createInsecure());
  ending.defer(async () => {
    desk.close();
    client.close();
    await server.close();
  });
  const connectVault = (): VaultPort => ('port' in vault ? vault.port(session.keys) : vaultClient(group, vault));
  return {
    ended: run({ ...session, desk, connectVault, scratch, executorMemoryBytes }),
    executor: executor?.(client, session.signal) ?? Promise.resolve('idle'),
  };
};

/** A logger whose lines a test can wait for. */
const heardLog = (onLog: CommonOptions['onLog']) => {
  const lines: string[] = [];
  let heard = Promise.withResolvers<void>();
  const write = (fields: object, message: string): void => {
    lines.push(message);
    onLog?.(JSON.stringify({ ...fields, message }));
    heard.resolve();
    heard = Promise.withResolvers();
  };
  const says = async (text: string, times: number): Promise<void> => {
    while (lines.filter((line) => line.includes(text)).length < times) await heard.promise;
  };
  return { log: { info: write, warn: write, error: write }, says };
};

export const startEnclave = async (group: Group, options: SliceOptions | AggregatorOptions): Promise<TestEnclave> => {
  const { task, role, clock = realClock, measurement = MEASUREMENT, signer, tamper = (session) => session } = options;
  const { genesis, genesisDigest } = group;
  const enterprise = 'vault' in options ? enterpriseOf(options.vault.vault) : options.enterprise;
  const subject = 'vault' in options ? options.vault.vault : actorKey(enterprise).address;
  const ending = new AsyncDisposableStack();
  const scratch = ending.adopt(await mkdtemp(join(tmpdir(), 'scs-enclave-')), (folder) =>
    rm(folder, { recursive: true, force: true }),
  );
  const stopping = new AbortController();
  const { log, says } = heardLog(options.onLog);
  const masters = options.masters ?? group.mastersFor(enterprise);
  const followed = { masters, genesis, task, subject, clock, log, signal: stopping.signal };
  const following = followTask(followed);
  ending.defer(async () => {
    if (!options.masters) masters.close();
    await following.ended;
  });
  const phases: EnclavePhase[] = [];
  const session = tamper({
    ...followed,
    role: role === 'helper' ? 'slice' : role,
    genesisDigest,
    tee: options.tee ?? simulatedTee(genesis, chipOf(enterprise), measurement),
    keys: {
      ...(await generateKeys()),
      ...(signer && { signKey: signer.publicKey, sign: (...signed) => signStatement(signer.seed, ...signed) }),
    },
    view: following.view,
    enter: (phase) => {
      phases.push(phase);
      options.onPhase?.(phase);
    },
  });
  const { ended, executor } =
    'vault' in options
      ? await startSlice(group, session, options, scratch, ending)
      : {
          ended: (role === 'review' ? runJoinReview : runAggregator)({
            joinBuckets: options.joinBuckets ?? [],
            ...session,
          }),
          executor: Promise.resolve('none'),
        };
  const failed = ended.then(() => new Promise<never>(() => undefined));
  failed.catch(() => undefined);
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopping.abort();
    return (stopped ??= Promise.allSettled([ended]).then(() => ending.disposeAsync()));
  };
  return {
    keys: session.keys,
    phases,
    ended,
    failed,
    executor,
    scratch,
    says: (text, times = 1) => Promise.race([says(text, times), failed]),
    stop,
    [Symbol.asyncDispose]: stop,
  };
};
