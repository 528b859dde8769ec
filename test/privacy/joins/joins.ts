/**
 * Joins three Vaults whose data differ in one person (J3, J5; docs/design/noise.md, "Auditing the privacy loss"). The
 * masters' rules resolve the plan and its charge, and the real executor, pseudonyms and joiner give the exact numbers.
 * The observer knows the noise of every Vault that Ann has not left, as if it were their own.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Catalogue } from '@scs/protocol/catalogue';
import { AccessTrace } from '@scs/enclave-sidecar/testing/access-trace.ts';
import { planOfVault, type Plan } from '@scs/protocol/plan';
import type { JoinPlan } from '@scs/protocol/sql';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { joinPlanOf } from '@scs/enclave-sidecar/internal/join/side.ts';
import { joinedVaults, joining } from '@scs/enclave-sidecar/testing/join-group.ts';
import { joinRows, type TestRows } from '@scs/enclave-sidecar/testing/join-rows.ts';
import { snapshotOfRows, type TestRecord, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { differenceOf, rhoOf, type Observation } from '../exact/exact-loss.ts';
import { ANN } from '@scs/executor/testing/people.ts';

/** The records of the brand and of two retailers. */
export type JoinedRecords = readonly (readonly TestRecord[])[];

export const certifiedPlan = (plan: JoinPlan, catalogue = joinCatalogue()): Plan => {
  const world = World.ready(aGenesis({ catalogue }));
  const { rejection, plan: certified } = world.task(world.submit(joining(plan, aTask().asking(), world)));
  if (!certified) throw new Error(`the join is refused: ${JSON.stringify(rejection)}`);
  return certified;
};

const rowsOf = async (snapshot: TestSnapshot, plan: Plan): Promise<Uint8Array> => {
  const outcome = await snapshot.run(plan);
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return outcome.value.features!;
};

const withoutAnn = (records: readonly TestRecord[]): TestRecord[] => records.filter(({ subject }) => subject !== ANN);

const once = <Key, Value>(made: Map<Key, Value>, key: Key, make: () => Value): Value =>
  made.get(key) ?? made.set(key, make()).get(key)!;

/** It keeps snapshots and rows, because most data sets share most of their Vaults' records. */
export class JoinAudit implements AsyncDisposable {
  readonly #snapshots = new Map<string, Promise<TestSnapshot>>();
  readonly #rows = new Map<Plan, Map<string, Promise<Uint8Array>>>();
  readonly #catalogue: Catalogue;

  constructor(catalogue = joinCatalogue()) {
    this.#catalogue = catalogue;
  }

  /**
   * Digests every address that the joiner touches and every branch that it takes, for each of these data sets and
   * for the first without Ann. An oblivious joiner has one digest for all.
   */
  async distinctTraces(plan: Plan, dataSets: readonly JoinedRecords[]): Promise<string[]> {
    const digests = new Set<string>();
    for (const records of [...dataSets, dataSets[0]!.map(withoutAnn)]) {
      const trace = new AccessTrace();
      await this.#joined(plan, records, { instantiate: trace.instantiate });
      digests.add(trace.digest());
    }
    return [...digests];
  }

  /** The exact numbers, and the size of each message that the joiner reads. */
  async #joined(plan: Plan, records: JoinedRecords, options: Parameters<typeof joinRows>[2] = {}) {
    const vaults: TestRows[] = [];
    for (const [i, member] of joinedVaults.entries()) {
      const key = JSON.stringify(records[i]);
      const snapshot = await once(this.#snapshots, key, () => snapshotOfRows(this.#catalogue, records[i]!));
      const made = once(this.#rows, plan, () => new Map<string, Promise<Uint8Array>>());
      vaults.push({
        ...member,
        rows: [await once(made, key, () => rowsOf(snapshot, planOfVault(plan, member.vault)))],
      });
    }
    const messages: unknown[] = [];
    const numbers = await joinRows(joinPlanOf(plan), vaults, {
      ...options,
      onRead: (...message) => messages.push(message),
    });
    // Nobody here is above the record cap.
    return { numbers: [...numbers, 0n], messages };
  }

  /**
   * Removes Ann from each of these lists of Vaults in turn, which charge her together. Throws if
   * the joiner's messages differ.
   */
  async observe(plan: Plan, records: JoinedRecords, removals: readonly (readonly number[])[]): Promise<Observation[]> {
    const whole = await this.#joined(plan, records);
    const observations: Observation[] = [];
    for (const left of removals) {
      const rest = await this.#joined(
        plan,
        records.map((own, i) => (left.includes(i) ? withoutAnn(own) : own)),
      );
      if (!isDeepStrictEqual(whole.messages, rest.messages)) throw new Error(`the joiner's messages tell of ${ANN}`);
      observations.push({
        plan,
        vaults: left.map((i) => joinedVaults[i]!.vault),
        difference: differenceOf(whole.numbers, rest.numbers),
        steps: left.length,
        chargedRho: left.length * rhoOf(plan.microRho),
      });
    }
    return observations;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const snapshot of this.#snapshots.values()) (await snapshot)[Symbol.dispose]();
  }
}
