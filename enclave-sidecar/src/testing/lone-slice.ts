/**
 * One slice's session, which starts in milliseconds. The test plays the masters, the Vault, the
 * executor and the clock, so it can reach states that honest parties never give.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { outputLength, type Plan } from '@scs/protocol/plan';
import {
  sliceEvidenceDigest,
  SubjectSet,
  type EnclaveReady,
  type HelperEnclave,
  type Review,
  type TaskRecord,
  type VaultPart,
} from '@scs/protocol/task';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { BRAND, EMAIL, overlapPlan, resolvedJoin } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { generateSealKey, subjectsParquet, type SealKeyPair } from '@scs/proto';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { simulatedTee, type Tee } from '../attestation/tee.ts';
import { ChangeNotifier } from '../changes.ts';
import { generateKeys, type EnclaveKeys } from '../keys.ts';
import type { EnclavePhase } from '../session.ts';
import { RangeCounter } from '../slice/ranges/range-counter.ts';
import { recordsFolder } from '../slice/scratch.ts';
import { VaultLink, type SliceSession } from '../slice/vault-link.ts';
import { ExecutorQueue, type GivenWork, type WorkResult } from '../slice/work-queue.ts';
import { TaskView } from '../task-view.ts';
import { ScriptedVault } from './scripted-vault.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';

/** It is not the task's first Vault, so that a slice has to find its own part. */
export const VAULT = 'birch/shoppers';
export const OTHER = 'ab'.repeat(32);
export const EXECUTOR = digestOf('executor');

/** This Vault's rows of the join have `JOIN_ROW_BYTES` each. */
export const aJoin = (): Partial<Plan> => ({
  kind: 'join',
  sql: resolvedJoin(overlapPlan()),
  join: {
    identifier: EMAIL,
    vaults: [
      { vault: 'alder/shoppers', domain: DOMAIN },
      { vault: VAULT, domain: BRAND },
    ],
  },
});
export const JOIN_ROW_BYTES = 24;

const world = World.ready();
const dispatched = world.runTo(world.submit(aTask().asking()), 'dispatched');

/** A query, unless `changes` has another kind with all its fields. At this epsilon, the noise on a count is 0. */
export const aPlan = (changes: Partial<Plan> = {}): Plan => {
  const query = { ...ofKind('query', dispatched.plan), epsilon: 100_000_000n };
  const { kind = 'query' } = changes;
  const { where: _where, group: _group, cellsPerSubject: _cells, ...terms } = query;
  return { ...(kind === 'query' ? query : terms), ...changes } as Plan;
};

export const teeOf = (measurement: string, enterprise = 'birch'): Tee =>
  simulatedTee(world.genesis, chipOf(enterprise), measurement);

export interface AttestedEnclave {
  readonly keys: EnclaveKeys;
  readonly proof: HelperEnclave;
  readonly record: EnclaveReady;
}
export const anEnclave = async (
  changes: Partial<Pick<EnclaveReady, 'task' | 'role' | 'subject'>> = {},
  tee = teeOf(MEASUREMENT),
): Promise<AttestedEnclave> => {
  const keys = await generateKeys();
  const { signKey, sealKey } = keys;
  const identity = { task: dispatched.uid, role: 'slice' as const, subject: VAULT, signKey, sealKey, ...changes };
  const attestation = await tee.attest({ ...identity, genesis: world.genesisDigest });
  return { keys, proof: { signKey, sealKey, attestation }, record: { ...identity, attestation } };
};

class ShownView extends TaskView {
  record = dispatched;
  readonly changes = new ChangeNotifier();

  override get latest(): TaskRecord {
    return this.record;
  }

  override async until(fits: (record: TaskRecord) => boolean, signal: AbortSignal): Promise<TaskRecord | undefined> {
    while (!signal.aborted && !fits(this.record)) await this.changes.next(signal);
    return signal.aborted ? undefined : this.record;
  }
}

/** Inverts `subjectsParquet`, whose values end where its footer begins. */
const subjectsIn = (file: Buffer): number[] => {
  const end = file.length - 8 - file.readUInt32LE(file.length - 8);
  let count = end >> 3;
  while (subjectsParquet(new Uint32Array(count)).length > file.length) count--;
  return Array.from({ length: count }, (_, i) => file.readUInt32LE(end - 8 * (count - i)));
};

interface Run extends GivenWork {
  /** The content of the first segment. */
  readonly text: string;
  readonly subjects: readonly number[];
}
type Cells = Extract<WorkResult, { kind: 'cells' }>;

export const failing = (): WorkResult => ({ kind: 'failed', code: 'MemoryExceeded', message: 'too little' });

/** A slice that retries for ever is stopped, so that its test fails at once. */
const MAX_SLEEPS = 400;

export class LoneSlice {
  readonly enclave: AttestedEnclave;
  readonly session: SliceSession;
  readonly vault: ScriptedVault;
  /** They call every command decided, and apply none. */
  readonly masters = new WorldMasters(world);
  readonly phases: EnclavePhase[] = [];
  /** The fields of the log's lines. */
  readonly infos: object[] = [];
  readonly warnings: object[] = [];
  /** Each sleep ends at once. Back-offs have no jitter. */
  readonly sleeps: number[] = [];
  readonly runs: Run[] = [];
  now = 1_000_000;
  /** The honest result has the number of subjects in its first cell, and their IDs' sum next. */
  execute: (honest: Cells, run: Run) => WorkResult = (honest) => honest;
  readonly #view = new ShownView();
  readonly #stopping = new AbortController();

  private constructor(plan: Plan, enclave: AttestedEnclave, vaultKeys: SealKeyPair) {
    const { genesis, genesisDigest } = world;
    const task = dispatched.uid;
    const expected = { task, vault: VAULT, envelope: dispatched.envelope!, plan, genesisDigest };
    const keep =
      <T>(list: T[]) =>
      (entry: T): void => {
        list.push(entry);
        this.#view.changes.announce();
      };
    const sleep = (ms: number): Promise<void> => {
      this.sleeps.push(ms);
      if (this.sleeps.length > MAX_SLEEPS) this.stop();
      return setImmediate();
    };
    this.enclave = enclave;
    this.vault = new ScriptedVault(expected, enclave.keys.sealKey, vaultKeys);
    this.masters.swallows = () => true;
    this.session = {
      role: 'slice',
      task,
      subject: VAULT,
      genesis,
      genesisDigest,
      masters: this.masters,
      tee: teeOf(MEASUREMENT),
      keys: enclave.keys,
      view: this.#view,
      clock: { now: () => this.now, sleep },
      log: { info: keep(this.infos), warn: keep(this.warnings), error: keep(this.warnings) },
      signal: this.#stopping.signal,
      enter: keep(this.phases),
      desk: new ExecutorQueue(1),
      connectVault: () => this.vault.port,
      scratch: mkdtempSync(join(tmpdir(), 'scs-slice-')),
      executorMemoryBytes: 1_000n,
    };
    this.show({ plan });
    this.showPart({ state: 'ready', sizeBand: 0, enclave: enclave.record });
  }

  /** The slice ends with its test. */
  static async start(plan: Partial<Plan> = {}): Promise<LoneSlice> {
    const slice = new LoneSlice(aPlan(plan), await anEnclave(), await generateSealKey());
    const jitter = vi.spyOn(Math, 'random').mockReturnValue(1 - 1e-9);
    const executor = Promise.allSettled([slice.#work()]);
    onTestFinished(async () => {
      jitter.mockRestore();
      slice.stop();
      await executor;
      rmSync(slice.session.scratch, { recursive: true, force: true });
    });
    return slice;
  }

  get record(): TaskRecord {
    return this.#view.record;
  }

  /** Certifies a changed record. */
  show(changes: Partial<TaskRecord>): void {
    this.#view.record = { ...this.record, ...changes };
    this.#view.changes.announce();
  }

  showPart(changes: Partial<VaultPart>, vault = VAULT): void {
    this.show({ parts: this.record.parts.map((part) => (part.vault === vault ? { ...part, ...changes } : part)) });
  }

  /** Certifies the release of the last output that the Vault was sent. */
  showRelease(changes: Partial<NonNullable<VaultPart['release']>> = {}): void {
    const signed = this.vault.releases.at(-1)!.evidence;
    const named = { evidence: sliceEvidenceDigest(signed), outputCommitment: signed.evidence.outputCommitment };
    const rest = { microRho: 1n, journal: { sequence: 1n, head: OTHER }, signature: '', height: 1n };
    this.showPart({ state: 'released', release: { ...named, ...rest, ...changes } });
  }

  /** Certifies a review of this slice, after one of another Vault. */
  showReview(changes: Partial<Review> = {}): void {
    const review: Review = { challenge: OTHER, step: VAULT, enterprise: '', stage: 'running', deadline: 0 };
    const reviews = [
      { ...review, step: 'alder/shoppers' },
      { ...review, ...changes },
    ];
    this.show({ state: 'challenged', survivors: [VAULT], reviews });
  }

  /** Resolves once the slice has entered the phase so many times. */
  async entered(phase: EnclavePhase, times = 1): Promise<void> {
    await this.#view.until(() => this.phases.filter((each) => each === phase).length >= times, this.session.signal);
  }

  stop(): void {
    this.#stopping.abort();
  }

  link(changes: Partial<SliceSession> = {}): VaultLink {
    return new VaultLink({ ...this.session, ...changes }, this.record);
  }

  async counter(changes: Partial<SliceSession> = {}): Promise<RangeCounter> {
    const { input, snapshot, eligible } = this.vault;
    const opened = { input, snapshot, eligible: SubjectSet.of(eligible) };
    return new RangeCounter(this.link(changes), opened, await recordsFolder(this.session.scratch));
  }

  async #work(): Promise<void> {
    const { desk, signal } = this.session;
    for (let work = await desk.getWork(signal); work && 'task' in work; work = await desk.getWork(signal)) {
      const plan = this.record.plan!;
      const subjects = subjectsIn(readFileSync(work.eligible));
      const run = { ...work, subjects, text: readFileSync(work.snapshot, 'utf8') };
      const totals = [subjects.length, subjects.reduce((a, b) => a + b, 0)];
      const honest: Cells = {
        kind: 'cells',
        cells: Array.from({ length: outputLength(plan) }, (_, i) => BigInt(totals[i] ?? 0)),
        audience: new Uint8Array(Math.ceil(subjects.length / 8)),
        ...(plan.kind === 'join' && { features: new Uint8Array(subjects.length * JOIN_ROW_BYTES) }),
        program: EXECUTOR,
      };
      this.runs.push(run);
      await desk.finish(this.execute(honest, run), work.round, signal);
    }
  }
}
