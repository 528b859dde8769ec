/** Runs the masters' plans on a Vault's store, with each person bounded and without noise. */
import { hash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hex } from '@scs/protocol/core';
import {
  computeOf,
  encodePlan,
  featuresOf,
  isTrainable,
  joinOf,
  planOfVault,
  runsProgram,
  trainingOf,
  type Plan,
  type PlanTraining,
  type ProgramPlan,
} from '@scs/protocol/plan';
import { load } from '@scs/protocol/release-10-rules';
import type { AdmitCommand } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { subjectsParquet } from '@scs/proto';
import { joinInProcess, joinPlanOf } from '@scs/enclave-sidecar';
import { runPlan, type PlanInputs, type PlanResult } from '@scs/executor/internal/run-plan.ts';
import { joinTermsOf } from '@scs/vault/internal/store/budget/reservations.ts';
import { encodeReadSet } from '@scs/vault/internal/store/snapshots/read-set.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { admitted } from '@scs/vault/testing/releases/released-vault.ts';
import { plainSegment } from '@scs/vault/testing/store-contents.ts';

export interface Sums {
  /** The digest of the plan that the masters resolved. */
  readonly plan: string;
  readonly cells: readonly string[];
  /** An audience has one bit for each eligible subject, and the best part also has scores. */
  readonly audience?: string;
  readonly scores?: string;
}

const LIMITS = { memoryBytes: 256 * 1024 ** 2, threads: 1, timeoutMs: 60_000 };

export class StoredSums {
  readonly #store: VaultStore;
  readonly #world: World;
  /** Plans that read the same tables for the same usage share a reservation. */
  readonly #inputs = new Map<string, PlanInputs>();

  constructor(store: VaultStore, world: World) {
    this.#store = store;
    this.#world = world;
  }

  /** A training gives its first round. The store stands for each Vault of a join. */
  async of(task: AdmitCommand): Promise<Sums> {
    const { plan, rejection } = admitted(this.#world, task);
    if (!plan) throw new Error(`${task.name}: ${JSON.stringify(rejection)}`);
    const digest = hash('sha256', encodePlan(plan));
    if (plan.kind === 'join') return { plan: digest, cells: (await this.#joined(plan)).map(String) };
    const training = trainingOf(computeOf(plan));
    if (runsProgram(plan) && training && !isTrainable(training))
      return { plan: digest, cells: (await this.#removed(plan, training)).map(String) };
    const { cells, audience, features } = await this.#run(plan, this.#store.vault);
    return {
      plan: digest,
      cells: cells.map(String),
      ...(audience.length > 0 && { audience: hex(audience) }),
      ...(features && { scores: hex(features) }),
    };
  }

  /** No executor runs a removed training. It still reads each person's row, and release 10's code adds them up. */
  async #removed(plan: ProgramPlan, training: PlanTraining): Promise<bigint[]> {
    const features = featuresOf({ kind: 'training', training });
    const output = {
      kind: 'features' as const,
      name: 'rows',
      names: features.map(({ name }) => name),
      expiresSeconds: 1,
    };
    const read = await this.#run(
      { ...plan, compute: { program: { kind: 'features', features: [...features] }, output } },
      this.#store.vault,
    );
    const rows = new Int32Array(read.features!.slice().buffer);
    const { add, total } = load().roundSums(training, 0, []);
    for (let person = 0; person < rows.length / features.length; person++) {
      const takesPart = (read.audience[person >> 3]! >> (person & 7)) & 1;
      if (takesPart) add(rows.subarray(person * features.length, (person + 1) * features.length));
    }
    return total();
  }

  async #joined(plan: Plan): Promise<bigint[]> {
    const sides = [];
    for (const member of joinOf(plan)!.vaults)
      sides.push({ ...member, rows: [(await this.#run(planOfVault(plan, member.vault), member.vault)).features!] });
    return joinInProcess(joinPlanOf(plan), sides);
  }

  async #run(plan: Plan, vault: string): Promise<PlanResult> {
    const outcome = await runPlan(plan, await this.#inputsOf(plan, vault), LIMITS);
    if (!outcome.ok) throw new Error(outcome.fault.message);
    return outcome.value;
  }

  async #inputsOf(plan: Plan, vault: string): Promise<PlanInputs> {
    const store = this.#store;
    const terms = {
      domain: encodeReadSet(plan),
      usage: plan.usage,
      ...(plan.kind === 'join' && { join: joinTermsOf(plan.join, vault) }),
    };
    const task = hash('sha256', JSON.stringify(terms)).slice(0, 32);
    const known = this.#inputs.get(task);
    if (known) return known;
    const outcome = await store.reserve({ ...terms, task, nonce: task, submitter: '0x01', ask: 1n, limit: 10n ** 9n });
    if (!outcome.ok) throw new Error(outcome.code);
    const { ranges } = await store.snapshot(outcome.reservation.snapshot);
    const segments = [];
    for (const segment of ranges[0]!.segments) {
      const path = join(store.folders.incoming, `${task}-${segment.id}.parquet`);
      await writeFile(path, await plainSegment(store, segment));
      segments.push({ path, removes: segment.removes });
    }
    const eligible = join(store.folders.incoming, `${task}.parquet`);
    await writeFile(eligible, subjectsParquet((await store.eligible(outcome.reservation)).ids()));
    const inputs = { snapshot: segments[0]!.path, laterSegments: segments.slice(1), eligible };
    this.#inputs.set(task, inputs);
    return inputs;
  }
}
