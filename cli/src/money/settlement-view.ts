/** Compares one batch on the chain with the masters' certified view of it (rules P1-P4). */
import * as z from 'zod';
import { decodeCanonical, fromHex, leafFault } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { committeeOf } from '@scs/protocol/log';
import { Proof, type Task } from '@scs/protocol/resources';
import { leafOf, type SettledBatch, type SettlementObject } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { alignColumns } from '@scs/runtime';

/** The output of `-o json`. */
export interface SettlementOutput {
  readonly batch: string;
  /** Absent when no chain was asked. */
  readonly chain?: {
    readonly settled: boolean;
    readonly epoch?: string;
    readonly tasksRoot?: string;
    readonly taskCount?: string;
    readonly transaction?: string;
    readonly ledgerVersion?: string;
  };
  /** Absent when no cluster was asked, or it shows no such batch. */
  readonly masters?: {
    readonly state: string;
    readonly epoch: number;
    readonly taskCount: number;
    readonly tasksRoot?: string;
    readonly taken?: string;
    readonly distributed?: string;
    readonly transaction?: string;
    /** Whether two of the three masters signed it, and the reason if not. */
    readonly certified: boolean;
    readonly problem?: string;
  };
  /** The tasks that the masters' proof lists, or that name this batch in the namespace. */
  readonly tasks: readonly {
    readonly uid: string;
    readonly task?: string;
    readonly state?: string;
    readonly charged?: string;
  }[];
  /** The differences between chain and masters, if both were asked. Empty if they agree. */
  readonly differences: readonly string[];
}

const BatchOfTasks = z.looseObject({ number: z.bigint(), tasks: z.array(z.string().max(64)).max(10_000) });
type ProofObject = z.infer<typeof Proof>;

/** Returns the uids that two masters certified, or the reason why the proof fails. */
const certifiedTasks = (
  proof: ProofObject | undefined,
  number: bigint,
  genesis: Genesis,
): { uids: readonly string[]; problem?: string } => {
  if (!proof) return { uids: [], problem: 'the object carries no proof' };
  if (proof.key !== `settlement/${number}`) return { uids: [], problem: `the proof is of ${proof.key}` };
  const committee = committeeOf(genesis);
  const fault = leafFault(leafOf(proof), genesisDigest(genesis), committee);
  if (fault) return { uids: [], problem: fault.code };
  const record = BatchOfTasks.safeParse(decodeCanonical(fromHex(proof.value))).data;
  return record?.number === number ? { uids: record.tasks } : { uids: [], problem: 'the proof holds no batch' };
};

export interface SettlementSources {
  readonly number: bigint;
  /** Undefined if only the chain is asked. */
  readonly genesis: Genesis | undefined;
  /** Undefined if no chain was asked, and null if it has accepted no such batch. */
  readonly chain:
    | { readonly batch: SettledBatch; readonly transaction: { hash: string; version: string } | undefined }
    | null
    | undefined;
  readonly object: SettlementObject | undefined;
  readonly tasks: readonly Task[];
}

export const toSettlementOutput = (sources: SettlementSources): SettlementOutput => {
  const { number, genesis, chain, object, tasks } = sources;
  const proof = object && genesis && certifiedTasks(object.status?.proof, number, genesis);
  const inBatch = tasks.filter(
    ({ status, metadata }) => status?.settlement?.batch === Number(number) || proof?.uids.includes(metadata.uid ?? ''),
  );
  const uids = [...new Set([...(proof?.uids ?? []), ...inBatch.map(({ metadata }) => metadata.uid ?? '')])].filter(
    (uid) => uid !== '',
  );
  return {
    batch: `${number}`,
    ...(chain === null && { chain: { settled: false } }),
    ...(chain && {
      chain: {
        settled: true,
        epoch: `${chain.batch.epoch}`,
        tasksRoot: chain.batch.tasksRoot,
        taskCount: `${chain.batch.taskCount}`,
        ...(chain.transaction && { transaction: chain.transaction.hash, ledgerVersion: chain.transaction.version }),
      },
    }),
    ...(object && {
      masters: {
        ...mastersFields(object),
        certified: proof?.problem === undefined,
        ...(proof?.problem && { problem: proof.problem }),
      },
    }),
    tasks: uids.map((uid) => taskLine(uid, inBatch)),
    differences: differences(sources),
  };
};

const mastersFields = ({ spec, status }: SettlementObject) => ({
  state: status?.state ?? 'unknown',
  epoch: spec.epoch,
  taskCount: spec.taskCount,
  ...(spec.tasksRoot && { tasksRoot: spec.tasksRoot }),
  ...(status?.taken && { taken: status.taken }),
  ...(status?.distributed && { distributed: status.distributed }),
  ...(status?.transaction && { transaction: status.transaction }),
});
const taskLine = (uid: string, tasks: readonly Task[]) => {
  const task = tasks.find(({ metadata }) => metadata.uid === uid);
  const { state, fee } = task?.status ?? {};
  return {
    uid,
    ...(task && { task: `${task.metadata.namespace}/${task.metadata.name}` }),
    ...(state && { state }),
    ...(fee?.charged && { charged: fee.charged }),
  };
};

const differences = ({ chain, object }: SettlementSources): string[] => {
  if (!object || chain === undefined) return [];
  const { spec, status } = object;
  if (chain === null)
    return status?.state === 'finalized' ? ['the masters show it finalized; the chain has not accepted it'] : [];
  const { batch, transaction } = chain;
  return [
    ...(spec.tasksRoot === batch.tasksRoot ? [] : ['the root of the tasks']),
    ...(BigInt(spec.taskCount) === batch.taskCount ? [] : ['the number of tasks']),
    ...(BigInt(spec.epoch) === batch.epoch ? [] : ['the epoch']),
    ...(!status?.transaction || !transaction || status.transaction === transaction.hash ? [] : ['the transaction']),
  ];
};

export const settlementLines = ({
  batch,
  chain,
  masters,
  tasks,
  differences: differing,
}: SettlementOutput): string[] => [
  ...alignColumns([
    ['batch', batch],
    ...(!chain ? [] : chain.settled ? chainRows(chain) : [['chain', 'not accepted yet']]),
    ...(masters ? mastersRows(masters) : []),
    ...(differing.length > 0 ? [['DIFFER', differing.join(', ')]] : []),
  ]),
  ...(tasks.length === 0
    ? []
    : alignColumns([
        ['TASK', 'UID', 'STATE', 'CHARGED'],
        ...tasks.map((row) => [row.task ?? '-', row.uid, row.state ?? '-', row.charged ?? '-']),
      ])),
];
const chainRows = (chain: NonNullable<SettlementOutput['chain']>): string[][] => [
  ['chain', `settled for good: ${chain.taskCount} tasks of epoch ${chain.epoch}`],
  ['tasks root', chain.tasksRoot ?? ''],
  [
    'transaction',
    chain.transaction ? `${chain.transaction}, ledger version ${chain.ledgerVersion}` : 'the node no longer serves it',
  ],
];
const mastersRows = (masters: NonNullable<SettlementOutput['masters']>): string[][] => [
  [
    'masters',
    `${masters.state}; ${masters.certified ? 'two of three signed for it' : `NOT certified: ${masters.problem}`}`,
  ],
  ...(masters.taken ? [['taken', `${masters.taken} SYM from escrows, ${masters.distributed} distributed`]] : []),
];

/** Accepts "3", "settlement-3" or "settlement/settlement-3". Throws ScsError `BatchInvalid`. */
export const batchNumberOf = (word: string): bigint => {
  const digits = /^(?:settlement[-/])*([1-9]\d{0,18})$/.exec(word)?.[1];
  if (!digits) throw new ScsError('BatchInvalid', `${word} is not the number of a batch: they count from 1.`);
  return BigInt(digits);
};
