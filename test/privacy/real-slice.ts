/**
 * One slice in this process: the sidecar's `runSlice`, and the executor's loop on the sidecar's
 * socket. The sidecar calls the Vault's own functions, with no network between them.
 */
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { decodeCanonical, signStatement } from '@scs/protocol/core';
import type { Plan } from '@scs/protocol/plan';
import { decodeSliceInput, envelopeAad, SignedSliceEvidence, type SnapshotInput } from '@scs/protocol/task';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { enclaveKey } from '@scs/protocol/testing/statements.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { Enclave, grpcClient, openContext, type SealedChunk } from '@scs/proto';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { simulatedTee } from '@scs/enclave-sidecar/internal/attestation/tee.ts';
import { EnclaveFault } from '@scs/enclave-sidecar/internal/fault.ts';
import { generateKeys, type EnclaveKeys } from '@scs/enclave-sidecar/internal/keys.ts';
import { serveExecutor } from '@scs/enclave-sidecar/internal/slice/executor-server.ts';
import type { VaultPort } from '@scs/enclave-sidecar/internal/slice/vault-link.ts';
import { runSlice } from '@scs/enclave-sidecar/internal/slice/slice.ts';
import { TaskView } from '@scs/enclave-sidecar/internal/task-view.ts';
import { eagerClock } from '@scs/enclave-sidecar/testing/group.ts';
import { ExecutorQueue } from '@scs/enclave-sidecar/internal/slice/work-queue.ts';
import type { ExecutorOutcome } from '@scs/executor/internal/fault.ts';
import type { PlanInputs, PlanResult } from '@scs/executor/internal/run-plan.ts';
import { workUntilReleased } from '@scs/executor/internal/work.ts';
import { openSlice, type OpenedSlice, type SealedPart } from '@scs/vault/internal/tasks/open-slice.ts';
import { readRange } from '@scs/vault/internal/tasks/ranges/read-range.ts';
import { readSubjects } from '@scs/vault/internal/tasks/ranges/read-subjects.ts';
import { storeAndRelease, type ReleaseContext } from '@scs/vault/internal/tasks/release.ts';
import { OURS } from '@scs/vault/testing/a-group.ts';
import type { ObserverView } from './observer-view.ts';

export interface SliceSetting {
  readonly uid: string;
  readonly world: World;
  readonly vault: ReleaseContext;
  readonly folder: string;
  readonly seen: ObserverView;
  /** Runs the plan when the executor is given work. */
  readonly run: (plan: Plan, files: PlanInputs) => Promise<ExecutorOutcome<PlanResult>>;
}
/** The input from which the released output was computed, and its evidence. */
export interface ReleasedSlice {
  readonly input: SnapshotInput;
  readonly evidence: SignedSliceEvidence;
}

/** Records the traffic between the slice and its Vault. */
const vaultPort = (
  { uid, world, vault, seen }: SliceSetting,
  keys: EnclaveKeys,
  onRelease: (slice: ReleasedSlice) => void,
): VaultPort => {
  let input: SnapshotInput | undefined;
  const recorded = async function* (slice: OpenedSlice): AsyncGenerator<SealedChunk, void> {
    if (!slice.ok) throw new EnclaveFault(slice.refusal.code, slice.refusal.message);
    const parts: SealedPart[] = [];
    for await (const part of slice.parts) parts.push(part);
    const sizes = parts.map(({ ciphertext }) => ciphertext.length);
    seen.note('sizes to the slice', sizes);
    const context = await openContext(keys.sealPrivateKey(), 'slice-input', parts[0]!.enc);
    const header = decodeSliceInput(await context.open(parts[0]!.ciphertext, envelopeAad(world.task(uid).envelope!)));
    if (header.kind === 'snapshot') input = header;
    for (const part of parts) yield { $typeName: 'scs.v1.SealedChunk', ...part };
  };
  const unused = (): never => {
    throw new Error('a snapshot of one range needs no helpers');
  };
  return {
    openSlice: async function* ({ held = '' }) {
      yield* recorded(await openSlice(uid, keys.sealKey, vault, { held }));
    },
    readSubjects: async function* ({ snapshot = '', subjects = [] }) {
      yield* recorded(await readSubjects({ task: uid, sealKey: keys.sealKey, snapshot, subjects }, vault));
    },
    readRange: async function* ({ snapshot = '', range = 0 }) {
      const read = await readRange(vault.store, { task: uid, snapshot, range });
      if ('code' in read) throw new EnclaveFault(read.code, read.message);
      for await (const bytes of read) {
        seen.note('sizes to the slice', [bytes.length]);
        yield { $typeName: 'scs.v1.RangeChunk', bytes, urls: [] };
      }
    },
    claimRange: unused,
    handInSum: unused,
    signRowUrls: unused,
    release: async ({ evidence = new Uint8Array(), sealedOutput = new Uint8Array(), enc = new Uint8Array() }) => {
      seen.note('sizes from the slice', [evidence.length, sealedOutput.length]);
      const released = await storeAndRelease({ task: uid, evidence, sealedOutput, enc }, vault);
      seen.note('released', released);
      if (released.ok) onRelease({ input: input!, evidence: SignedSliceEvidence.parse(decodeCanonical(evidence)) });
      return {
        $typeName: 'scs.v1.ReleaseReply',
        code: '',
        message: '',
        height: 0n,
        ...(!released.ok && released.refusal),
      };
    },
    close: () => undefined,
  };
};

/** Runs until the masters have decided the release. Gives undefined when the executor fails. */
export const runRealSlice = async (setting: SliceSetting): Promise<ReleasedSlice | undefined> => {
  const { uid, world, folder, run } = setting;
  const { genesis, genesisDigest } = world;
  const [stop, view, desk, masters] = [
    new AbortController(),
    new TaskView(),
    new ExecutorQueue(1),
    new WorldMasters(world),
  ];
  const follow = (): void => view.take(masters.leaf(`task/${uid}`)!);
  masters.after = follow;
  follow();

  const scratch = await mkdtemp(join(folder, 'slice-'));
  const socket = join(scratch, 'enclave.sock');
  const local = await serveExecutor(desk, socket);
  const enclave = grpcClient(Enclave, `unix:${socket}`, credentials.createInsecure());
  const plans = { prepare: () => Promise.resolve(), run };
  const executor = workUntilReleased({
    enclave,
    plans,
    sleep: (ms) => eagerClock.sleep(ms),
    stopped: () => stop.signal.aborted,
    log: silent,
    program: digestOf('executor'),
  });

  // The builders later sign this slice's masks, so they must know its signing key.
  const { seed, publicKey: signKey } = enclaveKey(uid, OURS, 0);
  const keys: EnclaveKeys = { ...(await generateKeys()), signKey, sign: (...signed) => signStatement(seed, ...signed) };
  let released: ReleasedSlice | undefined;
  const port = vaultPort(setting, keys, (slice) => {
    released = slice;
    follow();
  });
  try {
    await runSlice({
      role: 'slice',
      task: uid,
      subject: OURS,
      genesis,
      genesisDigest,
      masters,
      tee: simulatedTee(genesis, chipOf('alder'), MEASUREMENT),
      keys,
      view,
      clock: { ...eagerClock, now: () => world.time },
      log: silent,
      signal: stop.signal,
      enter: (phase) => void (phase === 'delivering' && stop.abort()),
      desk,
      connectVault: () => port,
      scratch,
      executorMemoryBytes: 256n << 20n,
    });
  } catch (error) {
    if (!(error instanceof EnclaveFault && error.code === 'MemoryExceeded')) throw error;
  } finally {
    stop.abort();
    await executor;
    enclave.close();
    await local.close();
  }
  return released;
};
