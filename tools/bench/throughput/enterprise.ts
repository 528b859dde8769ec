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

interface Progress {
  record: TaskRecord;
  readonly view: TaskView;
  /** Which of its pods run here now. */
  readonly pods: Set<'slice' | 'aggregator'>;
  /** The steps already started, so that no update starts one twice. */
  readonly begun: Set<string>;
  slice?: FakeEnclave;
  aggregator?: FakeEnclave;
  payload?: SlicePayload;
}

export class BenchEnterprise {
  readonly name: string;
  readonly address: string;
  readonly vault: string;
  readonly #masters: MastersPort;
  readonly #chip: SimulatedChip;
  readonly #group: { readonly genesis: Genesis; readonly genesisDigest: string };
  readonly #tasks = new Map<string, Progress>();
  /** Pods whose task has not been heard of yet. */
  readonly #early = new Map<string, Set<'slice' | 'aggregator'>>();
  readonly #lane = new ConcurrencyLimiter(CONCURRENCY);
  /**
   * Aggregators wait for the others' outputs: in the same lane they could keep those from being
   * delivered.
   */
  readonly #aggregations = new ConcurrencyLimiter(CONCURRENCY);
  /** A slice stays until its task ends, so deliveries must not wait for each other. */
  readonly #deliveries = new ConcurrencyLimiter(Infinity);
  readonly #stopping = new AbortController();
  #sequence = 0n;
  /** Refusals and failures by code. */
  readonly faults = new Map<string, number>();
  /** Its Vault answers and its slice attests, and then it is stuck. */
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
  async follow(running: readonly ('slice' | 'aggregator')[] = []): Promise<void> {
    for await (const leaf of this.#masters.watchTasks({ signal: this.#stopping.signal })) {
      const uid = leaf.key.slice('task/'.length);
      const known = this.#tasks.get(uid);
      const view = known?.view ?? new TaskView();
      view.take(leaf);
      const record = view.latest!;
      if (known) known.record = record;
      else this.#tasks.set(uid, { record, view, pods: this.#early.get(uid) ?? new Set(running), begun: new Set() });
      this.#early.delete(uid);
      this.#look(uid);
    }
  }
  stop(): void {
    this.#stopping.abort();
  }

  releasedCells(uid: string): readonly bigint[] | undefined {
    return this.#tasks.get(uid)?.payload?.output.cells;
  }

  /** A slice's pod of that task runs. */
  podRuns(uid: string, role: 'slice' | 'aggregator'): void {
    const known = this.#tasks.get(uid);
    if (known) {
      known.pods.add(role);
      this.#look(uid);
    } else this.#early.set(uid, (this.#early.get(uid) ?? new Set()).add(role));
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
  #look(uid: string): void {
    const progress = this.#tasks.get(uid);
    if (!progress) return;
    const { record, pods } = progress;
    const part = record.parts.find(({ vault }) => vault === this.vault);
    if (record.state === 'resolving' && part?.state === 'asked')
      this.#once(progress, 'answer', () => this.#answer(record));
    if (record.state !== 'dispatched') return;
    if (part?.state === 'reserved' && pods.has('slice'))
      this.#once(progress, 'slice', () => this.#startSlice(progress));
    if (part?.state === 'ready' && part.enclave?.signKey === progress.slice?.signKey && !this.neverReleases)
      this.#once(progress, 'release', () => this.#release(progress));
    const current = record.aggregatorEnclave;
    if (part?.state === 'released' && current && progress.payload)
      this.#once(progress, 'deliver', () => this.#deliver(progress), this.#deliveries);
    if (record.aggregators?.[record.aggregator ?? 0] !== this.address || !pods.has('aggregator')) return;
    this.#once(progress, 'aggregator', () => this.#startAggregator(progress));
    if (record.survivors && current && current.sealKey === progress.aggregator?.sealKey)
      this.#once(progress, 'aggregate', () => this.#aggregate(progress), this.#aggregations);
  }

  /** Runs a step unless it has begun. A step that fails is tried again. */
  #once(progress: Progress, key: string, work: () => Promise<void>, lane = this.#lane): void {
    if (progress.begun.has(key)) return;
    progress.begun.add(key);
    void lane.run(work).catch((error: unknown) => this.#failed(progress, key, error));
  }
  #failed(progress: Progress, key: string, error: unknown): void {
    if (this.#stopping.signal.aborted) return;
    this.#count(error instanceof Refused ? error.code : error instanceof Error ? error.name : 'Unknown');
    setTimeout(() => {
      progress.begun.delete(key);
      this.#look(progress.record.uid);
    }, RETRY_MS).unref();
  }
  #count(code: string): void {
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
  async #state(make: (sequence: bigint) => Command): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        await this.#submit(make(tries === 1 ? (this.#sequence += 1n) : this.#sequence));
        return;
      } catch (error) {
        if (!(error instanceof Refused) || error.code !== 'JournalBehind' || tries >= MAX_OVERTAKEN) throw error;
        this.#count(error.code);
      }
    }
  }

  #answer(record: TaskRecord): Promise<void> {
    return this.#state((sequence) => answerCommand(this.#group, record, this.vault, sequence));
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
    const payload = (progress.payload ??= slice!.output(record));
    await this.#state((sequence) => {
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
    const log = { ...silent, warn: () => this.#count('SidecarWarning') };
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
