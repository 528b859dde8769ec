/**
 * Builds a settled task with its full proof, for tests of `result` and `verify`. It uses the real
 * rules: three Vaults and an aggregator sign, the masters vote, the result is sealed to a real key,
 * and the batch has two tasks.
 */
import { generateKeyPairSync } from 'node:crypto';
import { ownName, type CatalogueChange, type OwnAttribute } from '@scs/protocol/catalogue';
import { encodeCanonical, explain, formatSym, fromHex, hex, type CertifiedLeaf } from '@scs/protocol/core';
import { batchKey, decodeBatch, encodeSettlementLeaf, listPath } from '@scs/protocol/economy';
import { chainIdOf, genesisDigest, type Genesis } from '@scs/protocol/governance';
import {
  cellLabels,
  cellsPerSubjectOf,
  isReport,
  noiseSharesOf,
  outputLength,
  reportLayoutOf,
  shownReportNumbers,
  vectorOf,
} from '@scs/protocol/plan';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { settlementLeafOf } from '@scs/protocol/rules';
import {
  addBlinded,
  commitTo,
  encodeTaskResult,
  envelopeAad,
  envelopeKey,
  openingOf,
  withOpening,
  type TaskRecord,
  type TaskResult,
} from '@scs/protocol/task';
import { aGenesis, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { offerCompute } from '@scs/protocol/testing/compute.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import {
  aggregateCommand,
  anOffer,
  outputOf,
  registerCommand,
  reportCommand,
} from '@scs/protocol/testing/statements.ts';
import { aTask, type AdmitCommand, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { packSealed, seal } from '@scs/proto';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { writeKeyFolder } from '../keys/key-folder.ts';
import type { ProofFiles } from '../verify/bundle.ts';
import type { ChainFacts } from '../verify/context.ts';

export interface SettledTask {
  readonly world: World;
  readonly genesis: Genesis;
  /** The Task with its status, as the API server would return it. */
  readonly task: Task;
  readonly record: TaskRecord;
  /** The ConfigMap's content. */
  readonly files: ProofFiles;
  readonly result: TaskResult;
  /** The X25519 key that opens the result, in hex. */
  readonly resultKey: { readonly publicKey: string; readonly seed: string };
  readonly chain: ChainFacts;
}

const newResultKey = (): SettledTask['resultKey'] => {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  return {
    publicKey: publicKey.export({ format: 'der', type: 'spki' }).subarray(-32).toString('hex'),
    seed: privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32).toString('hex'),
  };
};

const sumOf = (record: TaskRecord) => {
  const { numbers, blinding } = record.survivors!.map((vault) => openingOf(outputOf(record, vault))).reduce(addBlinded);
  return { numbers: Array.from({ length: outputLength(record.plan!) }, (_, i) => numbers[i] ?? 0n), blinding };
};

/** Counts of the result's cells; undefined is suppressed. */
const COUNTS = [412n, 388n, undefined];
const resultOf = (record: TaskRecord): TaskResult => ({
  envelope: record.envelope!,
  cells: cellLabels(record.plan!).map((label, i) => ({
    label,
    ...(COUNTS[i] !== undefined && !reportLayoutOf(record.plan!) && { count: COUNTS[i] }),
  })),
  ...(isReport(record.plan) && {
    numbers: shownReportNumbers(record.plan, sumOf(record).numbers, {
      vaults: record.survivors!.length,
      noiseShares: noiseSharesOf(record.plan, record.survivors!),
    }),
  }),
  ...(vectorOf(record.plan!) && {
    vector: { ...vectorOf(record.plan!)!, values: [388n, 3n] },
  }),
  vaults: record.survivors!.length,
  epsilon: record.plan!.epsilon,
  cellsPerSubject: cellsPerSubjectOf(record.plan!),
});

const proven = (record: TaskRecord, result: TaskResult): TaskResult => {
  if (!record.masked) return result;
  const sum = sumOf(record);
  return withOpening(result, record.plan!, commitTo(sum), sum);
};

const sealed = async (result: TaskResult, key: string): Promise<Uint8Array> =>
  packSealed(await seal(key, 'task-result', encodeTaskResult(result), envelopeAad(result.envelope)));

/** Runs a task from admission to the aggregate's evidence. */
const work = (world: World, task: TaskBuilder | AdmitCommand): string => {
  const uid = world.submit(task);
  const { rejection } = world.runTo(uid, 'dispatched');
  if (rejection) throw new Error(explain(rejection));
  world.ready(uid);
  world.release(uid);
  world.aggregatorReady(uid);
  return uid;
};

const settlementFile = (world: World, record: TaskRecord): Uint8Array => {
  const { tasks } = world.state.must('settlement', String(record.batch));
  const leaves = tasks.map((uid) => encodeSettlementLeaf(settlementLeafOf(world.task(uid))));
  const index = tasks.indexOf(record.uid);
  return encodeCanonical({ index, count: tasks.length, path: listPath(index, leaves).map(hex) });
};

/** The status that masters would write. */
const statusOf = (record: TaskRecord): NonNullable<Task['status']> => ({
  state: record.state,
  envelopeDigest: record.envelope!,
  epoch: record.epoch,
  policyVersion: record.policyVersion,
  fee: {
    maximum: formatSym(record.maxFee),
    locked: formatSym(record.locked),
    quoted: formatSym(record.quote!),
    charged: formatSym(record.charge!),
  },
  vaults: record.parts.map(({ vault, state, refusal }) => ({
    vault,
    state,
    ...(refusal && { reason: refusal.code, message: refusal.message }),
  })),
  result: { configMap: `${record.name}-result`, digest: record.sealedResult!, provisional: false },
  settlement: {
    batch: Number(record.batch),
    transaction: record.transaction!.hash,
    version: String(record.transaction!.version),
  },
  history: record.history.map((h) => ({
    state: h.state,
    height: Number(h.height),
    time: new Date(h.time).toISOString(),
  })),
});

export interface SettleOptions {
  readonly name?: string;
  readonly genesis?: Genesis;
  /** Prepares the world before anything else happens in it. */
  readonly prepare?: (world: World) => void;
  readonly resultKey?: SettledTask['resultKey'];
  /** A task that was submitted elsewhere. By default, one is created and signed. */
  readonly admit?: AdmitCommand;
  /** The log time of the admission, in milliseconds. */
  readonly at?: number;
  /** Catalogue changes that apply before the admission. */
  readonly changes?: CatalogueChange[];
  /**
   * The first Vault's own attributes, in force before the admission. The task groups by the first.
   */
  readonly attributes?: OwnAttribute[];
  /** Alters the result as a dishonest aggregator would, before it is proven and sealed. */
  readonly alter?: (result: TaskResult) => TaskResult;
  /** Vaults that the aggregator leaves out after their release. */
  readonly dropped?: string[];
  /** Submits the batch to a chain. By default, the transaction is made up. */
  readonly land?: (batch: CertifiedLeaf) => Promise<{ readonly transaction: string; readonly version: bigint }>;
}

/** Creates the world in which the task will run. */
const startedWorld = ({ genesis = aGenesis(), at, changes, attributes, admit, prepare }: SettleOptions): World => {
  const world = World.ready(genesis);
  prepare?.(world);
  if (admit?.spec.compute) offerCompute(world);
  if (attributes) {
    world.block(registerCommand(world, anOffer(vaultNames[0]!, { revision: 1, attributes })));
    world.advance(genesis.policy.epoch.lengthMs);
    world.observe();
  }
  if (changes) {
    world.block(aCatalogueChange(world, changes));
    world.advance(genesis.policy.epoch.lengthMs);
    world.observe();
  }
  if (at === undefined) return world;
  world.advance(at - world.time);
  world.observe();
  return world;
};

const settle = async (world: World, uid: string, land: SettleOptions['land']): Promise<void> => {
  const { windows, settlement } = world.genesis.policy;
  if (!land) return world.settle();
  world.advance(windows.challengeMs + settlement.maxDelayMs + 1000);
  const number = world.task(uid).batch!;
  const leaf = certifiedLeaf(world, batchKey(number));
  const { transaction, version } = await land(leaf);
  const { tasksRoot } = decodeBatch(fromHex(leaf.value));
  // Ledger versions of the world's own chain are small; a real one's are not.
  const ledgerVersion = version + 1_000_000n;
  world.block({
    type: 'chain.observed',
    ledgerVersion,
    time: world.time,
    escrows: [],
    settled: [{ batch: number, tasksRoot, transaction, version }],
  });
};

export const settledTask = async (options: SettleOptions = {}): Promise<SettledTask> => {
  const { name = 'coffee-by-age', resultKey = newResultKey(), admit, land, alter = (result) => result } = options;
  const world = startedWorld(options);
  const [own] = options.attributes ?? [];
  const plain = aTask().asking().named(name).with({ resultKey: resultKey.publicKey });
  const built = own ? plain.asking({ groupBy: ownName(vaultNames[0]!, own.name) }).quorum(1) : plain;
  const uid = work(world, admit ?? built);
  if (options.dropped)
    world.block(reportCommand(world, world.task(uid), { kind: 'drop', code: 'OutputMisfit', vaults: options.dropped }));
  const tomorrow = new Date(world.time + 86_400_000).toISOString();
  const other = work(world, aTask().asking().named(`${name}-other`).expiring(tomorrow));
  const result = proven(world.task(uid), alter(resultOf(world.task(uid))));
  const blob = await sealed(result, resultKey.publicKey);
  const evidence = aggregateCommand(world, world.task(uid), world.aggregator(uid).address, blob);
  world.block(evidence);
  world.aggregate(other);
  world.followUp();
  await settle(world, uid, land);
  const record = world.task(uid);
  if (record.state !== 'completed') throw new Error(`the task is ${record.state}`);
  const { genesis } = world;
  const batch = certifiedLeaf(world, batchKey(record.batch!));
  const { tasksRoot, taskCount, epoch } = decodeBatch(fromHex(batch.value));
  return {
    world,
    genesis,
    record,
    result,
    resultKey,
    task: {
      apiVersion: API_VERSION,
      kind: 'Task',
      metadata: { name: record.name, namespace: record.namespace, uid },
      spec: record.spec,
      status: statusOf(record),
    },
    files: {
      'result.sealed': blob,
      'evidence.json': encodeCanonical({ aggregate: evidence.aggregate, slices: evidence.slices }),
      'envelope.leaf': encodeCanonical(certifiedLeaf(world, envelopeKey(uid))),
      'task.leaf': encodeCanonical(certifiedLeaf(world, `task/${uid}`)),
      'batch.leaf': encodeCanonical(batch),
      'settlement.json': settlementFile(world, record),
      ...(options.changes && { 'catalogue.json': world.state.map.get(`catalogue/${record.semanticVersion}`)! }),
      ...(record.policyVersion > 1 && {
        'policy.leaf': encodeCanonical(certifiedLeaf(world, `policy/${record.policyVersion}`)),
      }),
      ...(own && { 'own.leaf': encodeCanonical(certifiedLeaf(world, `own/${vaultNames[0]!}`)) }),
    },
    chain: {
      chainId: chainIdOf(genesis),
      genesis: genesisDigest(genesis),
      batch: { tasksRoot, taskCount, epoch },
      transaction: { success: true, version: String(record.transaction!.version) },
    },
  };
};

/** A submitter's key folder for `actor` (a name of the test group), with that result key. */
export const submitterFolder = async (
  folder: string,
  actor: string,
  { publicKey: resultKey, seed }: SettledTask['resultKey'],
): Promise<void> => {
  const { address, publicKey, seed: actorSeed } = actorKey(actor);
  await writeKeyFolder(folder, {
    public: { kind: 'submitter', name: actor, publicKey, address, resultKey },
    secrets: { 'actor.key': actorSeed, 'result.key': seed },
  });
};
