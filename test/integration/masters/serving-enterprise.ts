/**
 * An enterprise with a real Vault, real sidecars and the real executor, all in this process. It
 * starts enclaves as its agent would.
 */
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { taskOfLeaf, type VaultOffer } from '@scs/protocol/log';
import { reviewAt } from '@scs/protocol/task';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import {
  authoritiesFor,
  clientCredentials,
  Enclave,
  enterpriseIdentity,
  grpcClient,
  PolicyCache,
  VaultNode,
} from '@scs/proto';
import { realClock, sleep } from '@scs/runtime';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { runAggregator } from '@scs/enclave-sidecar/internal/aggregator/aggregator.ts';
import { simulatedTee } from '@scs/enclave-sidecar/internal/attestation/tee.ts';
import { runJoinReview } from '@scs/enclave-sidecar/internal/join/join-review.ts';
import { generateKeys } from '@scs/enclave-sidecar/internal/keys.ts';
import { serveExecutor } from '@scs/enclave-sidecar/internal/slice/executor-server.ts';
import { runReview } from '@scs/enclave-sidecar/internal/slice/review.ts';
import type { EnclaveSession } from '@scs/enclave-sidecar/internal/session.ts';
import { runSlice, type SliceSession } from '@scs/enclave-sidecar/internal/slice/slice.ts';
import { followTask } from '@scs/enclave-sidecar/internal/task-view.ts';
import { ExecutorQueue } from '@scs/enclave-sidecar/internal/slice/work-queue.ts';
import { PlanRunner } from '@scs/executor';
import { workUntilReleased } from '@scs/executor/internal/work.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { startServer } from '@scs/vault/internal/grpc-server.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { manifestOf } from '@scs/vault/testing/a-group.ts';
import type { InProcessGroup } from './group.ts';

const runPod = async (
  session: EnclaveSession,
  folder: string,
  connectVault: SliceSession['connectVault'],
  run: typeof runSlice,
): Promise<void> => {
  const scratch = await mkdtemp(join(folder, 'slice-'));
  const [desk, socket, over] = [new ExecutorQueue(1), join(scratch, 'sock'), new AbortController()];
  const local = await serveExecutor(desk, socket);
  const enclave = grpcClient(Enclave, `unix:${socket}`, credentials.createInsecure());
  const executor = workUntilReleased({
    enclave,
    plans: new PlanRunner(1),
    sleep: (ms) => sleep(ms, over.signal),
    stopped: () => over.signal.aborted,
    log,
    program: digestOf('executor'),
  });
  try {
    await run({
      ...session,
      desk,
      connectVault,
      scratch,
      executorMemoryBytes: 200_000_000n,
    });
  } finally {
    over.abort();
    await local.close();
    await executor;
    enclave.close();
  }
};

export interface ServingOptions extends Pick<VaultOffer, 'period' | 'matching' | 'labels' | 'sharedNoise'> {
  /** For the second Vault of an enterprise, whose first one starts the aggregators. */
  readonly onlySlices?: boolean;
  /** May change what an enclave works with. `crash` ends it, and a new one takes its place. */
  readonly tamper?: (session: EnclaveSession, crash: () => void) => EnclaveSession;
}

/**
 * Registers the Vault and serves. Gives the function that stops it all; `failed` hears of an
 * enclave's fault.
 */
export const serveEnterprise = async (
  group: InProcessGroup,
  store: VaultStore,
  domains: VaultOffer['domains'],
  failed: (fault: unknown) => void,
  slice = runSlice,
  measurement = MEASUREMENT,
  { onlySlices = false, tamper = (session) => session, ...stated }: ServingOptions = {},
): Promise<() => Promise<void>> => {
  const { genesis, genesisDigest } = group;
  const { vault } = store;
  const name = vault.split('/')[0]!;
  const [{ address }, masters, tls] = [actorKey(name), group.mastersFor(name), group.tlsOf(name)];
  const authorities = authoritiesFor(genesis, tls);
  const stop = new AbortController();
  const { publicKey, noiseKeyCommitment } = store.keys;
  await masters.submit(registerCommand(group, anOffer(vault, { publicKey, noiseKeyCommitment, domains, ...stated })));
  const context = {
    store,
    masters,
    genesis,
    genesisDigest,
    log,
    policies: new PolicyCache(genesis, masters),
    manifest: manifestOf({ enterprise: address, domains, programs: { allow: 'all' }, ...stated }),
  };
  const health = () => ({ ready: true, reason: 'Serving', message: '' });
  const server = await startServer({ ...context, listen: '127.0.0.1:0', tls, authorities, health });
  const connectVault = () =>
    grpcClient(VaultNode, `127.0.0.1:${server.port}`, clientCredentials(tls, authorities, enterpriseIdentity(address)));

  const runEnclave = async (role: EnclaveSession['role'], subject: string, task: string): Promise<void> => {
    const over = new AbortController();
    const shared = {
      masters,
      genesis,
      task,
      subject: role === 'aggregator' ? address : vault,
      clock: realClock,
      log,
      signal: AbortSignal.any([stop.signal, over.signal]),
    };
    const { view, ended } = followTask(shared);
    const tee = simulatedTee(genesis, chipOf(name), measurement);
    const keys = await generateKeys();
    const plain = { ...shared, role, subject, genesisDigest, view, tee, keys, enter: () => undefined };
    const session = tamper(plain, () => over.abort());
    const work =
      subject === vault
        ? runPod(session, store.folders.scratch, connectVault, role === 'review' ? runReview : slice)
        : (role === 'review' ? runJoinReview : runAggregator)(session);
    await work.catch((fault: unknown) => shared.signal.aborted || failed(fault));
    const hasCrashed = over.signal.aborted;
    over.abort();
    await ended;
    if (hasCrashed && !stop.signal.aborted) await runEnclave(role, subject, task);
  };
  const enclaves = new Map<string, Promise<void>>();
  const start = (...of: Parameters<typeof runEnclave>) =>
    enclaves.has(of.join()) || enclaves.set(of.join(), runEnclave(...of));
  const agent = async (): Promise<void> => {
    for await (const leaf of masters.watchTasks({ signal: stop.signal })) {
      const { uid, state, parts, aggregators, aggregator = 0, ...rest } = taskOfLeaf(leaf);
      for (const subject of onlySlices ? [vault] : [vault, address])
        if (reviewAt(rest, subject)) start('review', subject, uid);
      if (state !== 'dispatched') continue;
      if (parts.some((part) => part.vault === vault)) start('slice', vault, uid);
      if (aggregators?.[aggregator] === address && !onlySlices) start('aggregator', address, uid);
    }
  };
  const running = [new TaskFollower(context).run(stop.signal), agent()];
  return async () => {
    stop.abort();
    await Promise.all([...running, ...enclaves.values()]);
    await server.close();
    masters.close();
  };
};
