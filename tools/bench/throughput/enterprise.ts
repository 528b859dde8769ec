/**
 * Simulates one enterprise's Vault and all its enclave sidecars over the real gRPC. They send their
 * statements when the certified record and the real agent's pods call for them. Nothing here
 * bypasses the masters' checks.
 */
import type { SimulatedChip } from '@scs/protocol/attestation';
import { signStatement } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import type { Command } from '@scs/protocol/log';
import type { SlicePayload, TaskRecord } from '@scs/protocol/task';
import type { MastersPort } from '@scs/proto';
import { anOffer, answerCommand, registerCommand } from '@scs/protocol/testing/statements.ts';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { actorKey, digestOf, vaultKey } from '@scs/protocol/testing/keys.ts';
import { ConcurrencyLimiter, realClock } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { aggregate } from '../../../enclave-sidecar/src/aggregator/aggregator.ts';
import { simulatedTee } from '../../../enclave-sidecar/src/attestation/tee.ts';
import { deliver } from '../../../enclave-sidecar/src/slice/deliver.ts';
import { forEachMailbox, isDispatched, runWhile, type EnclaveSession } from '../../../enclave-sidecar/src/session.ts';
import { TaskView } from '../../../enclave-sidecar/src/task-view.ts';
import { FakeEnclave, fakeReleaseStatement } from './enclave.ts';

const CONCURRENCY = 64;
const RETRY_MS = 200;
const MAX_OVERTAKEN = 16;

type Role = 'slice' | 'aggregator';

interface Progress {
  record: TaskRecord;
  readonly view: TaskView;
  /** The roles for which this enterprise has a running pod. */
  readonly pods: Set<Role>;
  /** The steps already started, so that no update starts one twice. */
  readonly begun: Set<string>;
  slice?: FakeEnclave;
  aggregator?: FakeEnclave;
  payload?: SlicePayload;
}

const faultCodeOf = (error: unknown): string => {
  if (error instanceof Refused) return error.code;
  return error instanceof Error ? error.name : 'Unknown';
};

export class BenchEnterprise {
  readonly name: string;
  readonly address: string;
  readonly vault: string;
  readonly #masters: MastersPort;
  readonly #chip: SimulatedChip;
  readonly #group: { readonly genesis: Genesis; readonly genesisDigest: string };
  readonly #tasks = new Map<string, Progress>();
  /** Pods whose task has not been heard of yet. */
  readonly #earlyPods = new Map<string, Set<Role>>();
  readonly #lane = new ConcurrencyLimiter(CONCURRENCY);
  /**
   * Aggregations have a limiter of their own, because they wait for the slices' outputs. In
   * `#lane`, they could block the steps that produce those outputs.
   */
  readonly #aggregations = new ConcurrencyLimiter(CONCURRENCY);
  /** A slice stays until its task ends, so deliveries must not wait for each other. */
  readonly #deliveries = new ConcurrencyLimiter(Infinity);
  readonly #stopping = new AbortController();
  #sequence = 0n;
  /** Refusals and failures by code. */
  readonly faults = new Map<string, number>();
  /** Simulates a stuck enterprise: its Vault answers and its slice attests, but nothing follows. */
  neverReleases = false;

  constructor(name: string, masters: MastersPort, genesis: Genesis) {
    this.name = name;
    this.address = actorKey(name).address;
    this.vault = `${name}/shoppers`;
    this.#masters = masters;
    this.#chip = chipOf(name);
    this.#group = { genesis, genesisDigest: genesisDigest(genesis) };
  }

  /** The Vault's registration, signed by the enterprise. Throws when the masters refuse it. */
  async register(): Promise<void> {
    const reply = await this.#masters.submit(registerCommand(this.#group, anOffer(this.vault)), { timeoutMs: 60_000 });
    if (!reply.ok && reply.code !== 'AlreadyDecided') throw new Error(`${this.vault}: ${reply.code}: ${reply.message}`);
  }

  /**
   * Acts on the masters' stream of tasks until it is stopped. `running` names the pods that run at
   * once, for an enterprise without an agent.
   */
  async follow(running: readonly Role[] = []): Promise<void> {
    for await (const leaf of this.#masters.watchTasks({ signal: this.#stopping.signal })) {
      const uid = leaf.key.slice('task/'.length);
      const known = this.#tasks.get(uid);
      const view = known?.view ?? new TaskView();
      view.take(leaf);
      const record = view.latest!;
      if (known) known.record = record;
      else this.#tasks.set(uid, { record, view, pods: this.#earlyPods.get(uid) ?? new Set(running), begun: new Set() });
      this.#earlyPods.delete(uid);
      this.#advance(uid);
    }
  }
  stop(): void {
    this.#stopping.abort();
  }

  releasedCells(uid: string): readonly bigint[] | undefined {
    return this.#tasks.get(uid)?.payload?.output.cells;
  }

  /** Records that a pod runs for the task, and starts the steps that waited for it. */
  podRuns(uid: string, role: Role): void {
    const known = this.#tasks.get(uid);
    if (known) {
      known.pods.add(role);
      this.#advance(uid);
      return;
    }
    const pods = this.#earlyPods.get(uid) ?? new Set<Role>();
    pods.add(role);
    this.#earlyPods.set(uid, pods);
  }

  /** Where the first few unfinished tasks stand here, for the error when a run stalls. */
  unfinished(): string {
    return [...this.#tasks.values()]
      .filter(({ record }) => record.state === 'resolving' || record.state === 'dispatched')
      .slice(0, 5)
      .map(({ record, pods, begun }) => {
        const parts = record.parts.map(({ vault, state }) => `${vault} ${state}`).join(', ');
        const aggregator = `aggregator ${record.aggregator} ${record.aggregatorEnclave ? 'ready' : 'not ready'}`;
        return `${this.name} ${record.name} ${record.state}: ${parts}, ${aggregator}, survivors ${record.survivors?.length}; pods ${[...pods].join('+')}; begun ${[...begun].join('+')}`;
      })
      .join('\n');
  }

  /** Starts each step that the task's record and its running pods call for. */
  #advance(uid: string): void {
    const progress = this.#tasks.get(uid);
    if (!progress) return;
    const { record } = progress;
    if (record.state === 'resolving' && this.#ownPart(record)?.state === 'asked')
      this.#once(progress, 'answer', () => this.#answer(record));
    if (record.state !== 'dispatched') return;
    this.#advanceSlice(progress);
    this.#advanceAggregator(progress);
  }

  #ownPart({ parts }: TaskRecord): TaskRecord['parts'][number] | undefined {
    return parts.find(({ vault }) => vault === this.vault);
  }

  /** The slice attests, the Vault releases its output, and the slice delivers that output. */
  #advanceSlice(progress: Progress): void {
    const { record, pods } = progress;
    const part = this.#ownPart(record);
    if (!part) return;
    if (part.state === 'reserved' && pods.has('slice')) this.#once(progress, 'slice', () => this.#startSlice(progress));
    const isOwnEnclaveReady = part.state === 'ready' && part.enclave?.signKey === progress.slice?.signKey;
    if (isOwnEnclaveReady && !this.neverReleases) this.#once(progress, 'release', () => this.#release(progress));
    if (part.state === 'released' && record.aggregatorEnclave && progress.payload)
      this.#once(progress, 'deliver', () => this.#deliver(progress), this.#deliveries);
  }

  /** If this enterprise aggregates, its enclave attests, and then adds up the outputs. */
  #advanceAggregator(progress: Progress): void {
    const { record, pods } = progress;
    const isChosen = record.aggregators?.[record.aggregator ?? 0] === this.address;
    if (!isChosen || !pods.has('aggregator')) return;
    this.#once(progress, 'aggregator', () => this.#startAggregator(progress));
    const attested = record.aggregatorEnclave;
    // `survivors` lists the Vaults whose outputs enter the sum, once the masters have decided that.
    if (record.survivors && attested && attested.sealKey === progress.aggregator?.sealKey)
      this.#once(progress, 'aggregate', () => this.#aggregate(progress), this.#aggregations);
  }

  /** Runs a step unless it has begun. A step that fails is tried again. */
  #once(progress: Progress, key: string, work: () => Promise<void>, lane = this.#lane): void {
    if (progress.begun.has(key)) return;
    progress.begun.add(key);
    void lane.run(work).catch((error: unknown) => this.#retryLater(progress, key, error));
  }
  #retryLater(progress: Progress, key: string, error: unknown): void {
    if (this.#stopping.signal.aborted) return;
    this.#countFault(faultCodeOf(error));
    setTimeout(() => {
      progress.begun.delete(key);
      this.#advance(progress.record.uid);
    }, RETRY_MS).unref();
  }
  #countFault(code: string): void {
    this.faults.set(code, (this.faults.get(code) ?? 0) + 1);
  }

  async #submit(command: Command): Promise<void> {
    const reply = await this.#masters.submit(command, { signal: this.#stopping.signal });
    if (!reply.ok && reply.code !== 'AlreadyDecided') throw new Refused(reply.code);
  }
  /**
   * Submits a Vault's statement with its journal's sequence number. A statement overtaken by a
   * later one of the same Vault is signed again with the journal's present head, as Vaults do.
   */
  async #submitInSequence(make: (sequence: bigint) => Command): Promise<void> {
    this.#sequence += 1n;
    for (let tries = 1; ; tries++) {
      try {
        await this.#submit(make(this.#sequence));
        return;
      } catch (error) {
        if (!(error instanceof Refused) || error.code !== 'JournalBehind' || tries >= MAX_OVERTAKEN) throw error;
        this.#countFault(error.code);
      }
    }
  }

  #answer(record: TaskRecord): Promise<void> {
    return this.#submitInSequence((sequence) => answerCommand(this.#group, record, this.vault, sequence));
  }
  async #startSlice(progress: Progress): Promise<void> {
    progress.slice ??= await FakeEnclave.start(
      this.#group.genesisDigest,
      progress.record.uid,
      'slice',
      this.vault,
      this.#chip,
    );
    await this.#submit(progress.slice.ready());
  }
  async #release(progress: Progress): Promise<void> {
    const { record, slice } = progress;
    progress.payload ??= slice!.output(record);
    const { payload } = progress;
    await this.#submitInSequence((sequence) => {
      const receipt = fakeReleaseStatement(record, payload, sequence, digestOf(`journal ${this.vault} ${sequence}`));
      const signature = signStatement(vaultKey(this.vault).seed, 'slice.release', this.#group.genesisDigest, receipt);
      return { type: 'slice.release', receipt, signature, ...(record.wide && { evidence: payload.evidence }) };
    });
  }
  #deliver({ view, slice, payload }: Progress): Promise<void> {
    return runWhile(this.#session(slice!, view), isDispatched, (session) =>
      forEachMailbox(session, (current, record, mailbox) => deliver(current, record, mailbox, payload!)),
    );
  }
  async #startAggregator(progress: Progress): Promise<void> {
    progress.aggregator ??= await FakeEnclave.start(
      this.#group.genesisDigest,
      progress.record.uid,
      'aggregator',
      this.address,
      this.#chip,
    );
    await this.#submit(progress.aggregator.ready());
  }

  #aggregate({ view, aggregator }: Progress): Promise<void> {
    return runWhile(this.#session(aggregator!, view), isDispatched, (session) =>
      aggregate(session, aggregator!.attestation),
    );
  }
  /** From the release on, the sidecar's own code does the work. */
  #session({ role, task, subject, keys }: FakeEnclave, view: TaskView): EnclaveSession {
    const tee = simulatedTee(this.#group.genesis, this.#chip, MEASUREMENT);
    const log = { ...silent, warn: () => this.#countFault('SidecarWarning') };
    const { signal } = this.#stopping;
    return {
      ...this.#group,
      role,
      task,
      subject,
      keys,
      view,
      tee,
      log,
      signal,
      masters: this.#masters,
      clock: realClock,
      enter: () => {},
    };
  }
}

class Refused extends Error {
  readonly code: string;
  constructor(code: string) {
    super(code);
    this.name = 'Refused';
    this.code = code;
  }
}
