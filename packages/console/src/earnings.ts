/** An enterprise's share of the fees (rule K3), by kind of task and by submitter. */
import * as z from 'zod';
import { createMasters, MastersUnavailable, type MastersPort } from '@scs/proto';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeRecord, taskOfLeaf, type TaskLeaf, type TaskReading } from '@scs/protocol/log';
import { ActorSpec, SettlementSpec } from '@scs/protocol/resources';
import { contributorsOf, describeTask, feeSplitOf, settlementLeafOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { splitFee, type Contributors } from '@scs/protocol/economy';
import { ScsError } from '@scs/client/core';
import type { GroupAccess, MasterEndpoints } from './group-access.ts';
import type { Earnings } from './api.ts';
import { sumsBy, totalOf, type Bill } from './bills.ts';
import { readGroupState } from './in-force.ts';
import type { ConsoleSources } from './sources.ts';

type PaidTask = Pick<Bill, 'submitter' | 'usage' | 'kind' | 'charged'> & {
  readonly contributors: Contributors;
  /** Present if the task was read from the masters. */
  readonly record?: TaskRecord;
};
const MAX_TASKS = 500;

/**
 * Works out who was paid from a Task's status. Operators are the enterprises whose Vaults
 * delivered. Executors are those and the aggregator. The verifiers, which are the masters, are left
 * out.
 */
const paidTaskOfBill = (bill: Bill, actors: readonly z.infer<typeof ActorSpec>[]): PaidTask => {
  const operators = bill.vaults.map((vault) => {
    const [namespace] = vault.split('/');
    return actors.find(({ enterprise }) => enterprise?.namespace === namespace)?.address ?? vault;
  });
  const executors = bill.aggregator ? [...operators, bill.aggregator] : operators;
  return { ...bill, contributors: { operators, executors, verifiers: [] } };
};

/**
 * Reads enough of a task's record to tell who was paid. A leaf is one entry of the masters'
 * certified state. A `wide` task asks many Vaults, and its record is spread over several leaves.
 * Its main leaf is enough unless the task failed or was challenged. Only then are the parts of all
 * Vaults read, which may take a mebibyte.
 */
export const readPaidTask = async (
  uid: string,
  leafOf: (key: string, reading?: TaskReading) => Promise<TaskLeaf | undefined>,
): Promise<TaskRecord | undefined> => {
  const leaf = await leafOf(`task/${uid}`);
  const record = leaf && taskOfLeaf(leaf);
  if (!record?.wide) return record;
  const hasResult = record.evidence !== undefined;
  const wasChallenged = record.windowEnd !== undefined;
  if (hasResult && !wasChallenged) return record;
  const fullLeaf = await leafOf(`task/${uid}`, { vaults: ['*'] });
  return fullLeaf && taskOfLeaf(fullLeaf);
};

/** Reads the masters' certified records, one at a time. A denied record is skipped at once. */
class LeafReader {
  readonly #masters: MastersPort;
  /** Aborts the read that is under way. */
  #denied = new AbortController();

  constructor(endpoints: MasterEndpoints, genesis: Genesis) {
    const onFault = (_master: number, code: string): void => {
      if (code === 'PERMISSION_DENIED') this.#denied.abort();
    };
    this.#masters = createMasters({ ...endpoints, genesis, genesisDigest: genesisDigest(genesis), onFault });
  }

  read(key: string, reading: TaskReading = {}): Promise<TaskLeaf | undefined> {
    this.#denied = new AbortController();
    const { signal } = this.#denied;
    return this.#masters.getLeaf(key, { reading, signal, timeoutMs: 10_000 }).catch((cause: unknown) => {
      if (signal.aborted) return undefined;
      throw cause instanceof MastersUnavailable
        ? new ScsError(cause.code, 'The masters do not answer. Check --masters.')
        : cause;
    });
  }

  close(): void {
    this.#masters.close();
  }
}

const latestTaskUids = async (
  batches: readonly { readonly number: number }[],
  leaves: LeafReader,
): Promise<string[]> => {
  const uids: string[] = [];
  for (const { number } of batches.toSorted((a, b) => b.number - a.number)) {
    if (uids.length >= MAX_TASKS) break;
    const leaf = await leaves.read(`settlement/${number}`);
    if (leaf) uids.push(...decodeRecord('settlement', leaf.value).tasks.toReversed());
  }
  return uids.slice(0, MAX_TASKS);
};

/**
 * Reads the latest settled tasks from the masters. An enterprise can rarely read the submitters'
 * Tasks, but the masters give it the records of the tasks that it took part in.
 */
const fromMasters = async (sources: ConsoleSources, endpoints: MasterEndpoints): Promise<PaidTask[]> => {
  const genesis = await sources.genesis();
  const settlements = await sources.list('settlements', z.object({ spec: SettlementSpec }));
  const batches = settlements.map(({ spec }) => spec).filter(({ kind, tasksRoot }) => kind === 'batch' && tasksRoot);
  const leaves = new LeafReader(endpoints, genesis);
  const records: TaskRecord[] = [];
  try {
    for (const uid of await latestTaskUids(batches, leaves)) {
      const record = await readPaidTask(uid, (key, reading) => leaves.read(key, reading));
      if (record) records.push(record);
    }
  } finally {
    leaves.close();
  }
  return records.map((record) => ({
    ...record.spec,
    kind: describeTask(record.spec).kind,
    charged: settlementLeafOf(record).charge,
    contributors: contributorsOf(record, genesis),
    record,
  }));
};

export const earningsOf = async (
  sources: ConsoleSources,
  { masterEndpoints }: GroupAccess,
  bills: () => Promise<Bill[]>,
): Promise<Earnings> => {
  const [enterprise, { genesis }, objects] = await Promise.all([
    sources.actor(),
    readGroupState(sources),
    sources.list('actors', z.object({ spec: ActorSpec })),
  ]);
  const actors = objects.map(({ spec }) => spec);
  const certified = masterEndpoints !== undefined;
  const paidTasks = certified
    ? await fromMasters(sources, await masterEndpoints())
    : (await bills()).filter(({ settled }) => settled).map((bill) => paidTaskOfBill(bill, actors));
  const ownTasks = paidTasks.filter(({ contributors }) => contributors.executors.includes(enterprise.address));
  const { shares } = genesis.policy.fees;
  const earned = ({ charged, contributors, record }: PaidTask): bigint => {
    const { credits } = record ? feeSplitOf(record, shares, genesis) : splitFee(charged, shares, contributors);
    return credits.find(({ account }) => account === enterprise.address)?.amount ?? 0n;
  };
  const userOf = ({ submitter, usage }: PaidTask): string =>
    `${actors.find((a) => a.address === submitter)?.displayName ?? submitter}, for ${usage}`;
  return {
    source: certified
      ? `From the masters' certified records of the latest batches, ${MAX_TASKS} tasks at most, at today's shares.`
      : "From the Tasks that you may read, at today's shares, with credits counted as paid.",
    total: totalOf(ownTasks.map(earned)),
    byKind: sumsBy(ownTasks, ({ kind }) => kind, earned),
    byUser: sumsBy(ownTasks, userOf, earned),
  };
};
