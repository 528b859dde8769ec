/** An enterprise's share of the fees (rule K3), by kind of task and by submitter. */
import * as z from 'zod';
import { createMasters, MastersUnavailable } from '@scs/proto';
import { genesisDigest } from '@scs/protocol/governance';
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

type Use = Pick<Bill, 'submitter' | 'usage' | 'kind' | 'charged'> & {
  readonly who: Contributors;
  readonly record?: TaskRecord;
};
const MAX_TASKS = 500;

const ofBill = (bill: Bill, actors: readonly z.infer<typeof ActorSpec>[]): Use => {
  const operators = bill.vaults.map(
    (vault) => actors.find((a) => a.enterprise?.namespace === vault.split('/')[0])?.address ?? vault,
  );
  return {
    ...bill,
    who: { operators, executors: [...operators, ...(bill.aggregator ? [bill.aggregator] : [])], verifiers: [] },
  };
};

/**
 * Reads enough of a task's record to tell who was paid. The head of a wide task tells who was paid,
 * unless the task failed or was challenged. Only then are its parts read, which may take a
 * mebibyte.
 */
export const readPaidTask = async (
  uid: string,
  leafOf: (key: string, reading?: TaskReading) => Promise<TaskLeaf | undefined>,
): Promise<TaskRecord | undefined> => {
  const leaf = await leafOf(`task/${uid}`);
  const record = leaf && taskOfLeaf(leaf);
  if (!record?.wide || (record.evidence !== undefined && record.windowEnd === undefined)) return record;
  const fullLeaf = await leafOf(`task/${uid}`, { vaults: ['*'] });
  return fullLeaf && taskOfLeaf(fullLeaf);
};

/**
 * Reads the latest settled tasks from the masters. An enterprise can rarely read the submitters'
 * Tasks, but the masters give it the records of the tasks that it took part in.
 */
const fromMasters = async (sources: ConsoleSources, endpoints: MasterEndpoints): Promise<Use[]> => {
  const genesis = await sources.genesis();
  const settlements = await sources.list('settlements', z.object({ spec: SettlementSpec }));
  const batches = settlements.map(({ spec }) => spec).filter(({ kind, tasksRoot }) => kind === 'batch' && tasksRoot);
  // A record that the masters deny to this enterprise is skipped at once.
  let denied = new AbortController();
  const onFault = (_master: number, code: string) => code === 'PERMISSION_DENIED' && denied.abort();
  const masters = createMasters({
    ...endpoints,
    genesis,
    genesisDigest: genesisDigest(genesis),
    onFault,
  });
  const leafOf = (key: string, reading: TaskReading = {}) => {
    denied = new AbortController();
    return masters.getLeaf(key, { reading, signal: denied.signal, timeoutMs: 10_000 }).catch((cause: unknown) => {
      if (denied.signal.aborted) return undefined;
      throw cause instanceof MastersUnavailable
        ? new ScsError(cause.code, 'The masters do not answer. Check --masters.')
        : cause;
    });
  };
  const uids: string[] = [];
  const records: TaskRecord[] = [];
  try {
    for (const { number } of batches.toSorted((a, b) => b.number - a.number)) {
      const leaf = uids.length < MAX_TASKS && (await leafOf(`settlement/${number}`));
      if (leaf) uids.push(...decodeRecord('settlement', leaf.value).tasks.toReversed());
    }
    for (const uid of uids.slice(0, MAX_TASKS)) {
      const record = await readPaidTask(uid, leafOf);
      if (record) records.push(record);
    }
  } finally {
    masters.close();
  }
  return records.map((record) => ({
    ...record.spec,
    kind: describeTask(record.spec).kind,
    charged: settlementLeafOf(record).charge,
    who: contributorsOf(record, genesis),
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
  const allUses = certified
    ? await fromMasters(sources, await masterEndpoints())
    : (await bills()).filter(({ settled }) => settled).map((bill) => ofBill(bill, actors));
  const uses = allUses.filter(({ who }) => who.executors.includes(enterprise.address));
  const { shares } = genesis.policy.fees;
  const earned = ({ charged, who, record }: Use): bigint => {
    const { credits } = record ? feeSplitOf(record, shares, genesis) : splitFee(charged, shares, who);
    return credits.find(({ account }) => account === enterprise.address)?.amount ?? 0n;
  };
  const userOf = ({ submitter, usage }: Use) =>
    `${actors.find((a) => a.address === submitter)?.displayName ?? submitter}, for ${usage}`;
  return {
    source: certified
      ? `From the masters' certified records of the latest batches, ${MAX_TASKS} tasks at most, at today's shares.`
      : "From the Tasks that you may read, at today's shares, with credits counted as paid.",
    total: totalOf(uses.map(earned)),
    byKind: sumsBy(uses, ({ kind }) => kind, earned),
    byUser: sumsBy(uses, userOf, earned),
  };
};
