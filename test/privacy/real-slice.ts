/**
 * One slice with the real sidecar and executor. The sidecar calls the Vault's own functions, so
 * that an observer can see all that passes between them.
 */
import { decodeCanonical } from '@scs/protocol/core';
import type { Plan } from '@scs/protocol/plan';
import { decodeSliceInput, envelopeAad, SignedSliceEvidence, type SnapshotInput } from '@scs/protocol/task';
import { enclaveKey } from '@scs/protocol/testing/statements.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { openContext, type SealedChunk } from '@scs/proto';
import { EnclaveFault } from '@scs/enclave-sidecar/internal/fault.ts';
import type { EnclaveKeys } from '@scs/enclave-sidecar/internal/keys.ts';
import type { VaultPort } from '@scs/enclave-sidecar/internal/slice/vault-link.ts';
import { eagerClock, startEnclave } from '@scs/enclave-sidecar/testing/enclave.ts';
import type { ExecutorOutcome } from '@scs/executor/internal/fault.ts';
import type { PlanInputs, PlanResult } from '@scs/executor/internal/run-plan.ts';
import { realExecutor } from '@scs/executor/testing/real-executor.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { IncidentReports } from '@scs/vault/internal/permissions/incident-reports.ts';
import { openSlice, type OpenedSlice, type SealedPart } from '@scs/vault/internal/tasks/open-slice.ts';
import { readRange } from '@scs/vault/internal/tasks/ranges/read-range.ts';
import { readSubjects } from '@scs/vault/internal/tasks/ranges/read-subjects.ts';
import { storeAndRelease, type ReleaseContext } from '@scs/vault/internal/tasks/release.ts';
import { mastersOf, OURS } from '@scs/vault/testing/a-group.ts';
import type { ObserverView } from '@scs/vault/testing/observer-view.ts';

export interface SliceSetting {
  readonly uid: string;
  readonly world: World;
  readonly vault: ReleaseContext;
  readonly seen: ObserverView;
  /** Runs the plan when the executor is given work. */
  readonly run: (plan: Plan, files: PlanInputs) => Promise<ExecutorOutcome<PlanResult>>;
}
/** The input from which the released output was computed, and its evidence. */
export interface ReleasedSlice {
  readonly input: SnapshotInput;
  readonly evidence: SignedSliceEvidence;
}

const unused = (): never => {
  throw new Error('a slice of one range, beside its Vault, needs neither helpers nor TLS');
};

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
    bindJoin: unused,
    reportWork: async () => ({ $typeName: 'scs.v1.ReportWorkReply' }),
    reportIncident: async ({ code = '', lead = '' }) => {
      await new IncidentReports({ ...vault, log: silent }).take({ task: uid, pod: '', lead, code });
      return { $typeName: 'scs.v1.ReportIncidentReply' };
    },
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
  const { uid: task, world, run } = setting;
  const { genesis, genesisDigest } = world;
  // The slice has masters of its own, because the harness notes each call of the Vault's.
  const masters = mastersOf(world);
  let released: ReleasedSlice | undefined;
  const onRelease = (slice: ReleasedSlice): void => {
    released = slice;
    masters.changed();
  };
  const delivering = Promise.withResolvers<void>();
  const enclave = await startEnclave(
    { genesis, genesisDigest, mastersFor: () => masters, tlsOf: unused },
    {
      task,
      role: 'slice',
      vault: { vault: OURS, port: (keys) => vaultPort(setting, keys, onRelease) },
      executor: realExecutor(run),
      executorMemoryBytes: 256n << 20n,
      // The builders later sign this slice's masks, so they must know its signing key.
      signer: enclaveKey(task, OURS, 0),
      clock: { ...eagerClock, now: () => world.time },
      onPhase: (phase) => void (phase === 'delivering' && delivering.resolve()),
    },
  );
  try {
    await Promise.race([delivering.promise, enclave.ended]);
  } catch (error) {
    if (!(error instanceof EnclaveFault && error.code === 'MemoryExceeded')) throw error;
  } finally {
    await enclave.stop();
    await enclave.executor;
  }
  return released;
};
