/**
 * Runs whole tasks on one Vault, from question to settlement. It uses the real store, sidecar and
 * executor, and the masters' real rules in memory. A test may replace its `ReplaceableParts`.
 */
import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { signStatement } from '@scs/protocol/core';
import {
  computeOf,
  hasThreshold,
  trainingOf,
  trainingStep,
  vectorOf,
  type ModelState,
  type Plan,
} from '@scs/protocol/plan';
import { decodeSliceOutput, type SnapshotInput } from '@scs/protocol/task';
import type { Candidates } from '@scs/protocol/privacy';
import { nextRound } from '@scs/protocol/rules';
import { aGenesis, aPolicy, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { roundCommand } from '@scs/protocol/testing/rounds.ts';
import { aggregateCommand, enclaveKey } from '@scs/protocol/testing/statements.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { sealModel } from '@scs/enclave-sidecar/internal/sealed-model.ts';
import { withBestPart } from '@scs/enclave-sidecar/internal/slice/output.ts';
import type { PlanResult } from '@scs/executor';
import { done, failed } from '@scs/executor/internal/fault.ts';
import { StartedDatabase } from '@scs/executor/internal/locked-database.ts';
import { runPlan, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { workOf } from '@scs/executor/testing/work-of.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { importConsents, importRecords } from '@scs/vault/internal/import/import.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { ReplyDelay } from '@scs/vault/internal/tasks/reply-timing.ts';
import type { ReleaseContext } from '@scs/vault/internal/tasks/release.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aGroupForAllClasses, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { aFolder, copiedIn, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { ANN, type Purchase, type AnnStanding } from '@scs/executor/testing/people.ts';
import {
  aCatalogueWithRefunds,
  aCatalogueWithShelves,
  copyOf,
  REFUND,
  type SubjectEvent,
  type AuditQuestion,
} from './questions.ts';
import { runRealSlice, type ReleasedSlice } from './real-slice.ts';
import { ObserverView } from '@scs/vault/testing/observer-view.ts';
import { WorkClock } from './work-clock.ts';

const DOMAIN = 'retail.purchase';
const DATA_KEY = 'ab'.repeat(32);
const LIMITS = { memoryBytes: 256 * 1024 * 1024, threads: 1, timeoutMs: 60_000 };
const USAGES = ['marketing', 'training'] as const;
/** The policy's limit and the Vault's own, in micro-rho. No run reaches either. */
const PLENTY = 10n ** 12n;
const VAULT_LIMIT = 10n ** 9n;
/** A task at the builders' epsilon of 0.5 costs this. */
const ONE_TASK = 125_000n;

/** Computes a slice's result, or undefined if it fails. */
export type SliceComputation = (
  plan: Plan,
  files: PlanInputs,
  work: WorkClock | undefined,
) => Promise<PlanResult | undefined>;
export interface ReplaceableParts {
  /** Selects the records of a file that reach the Vault. */
  readonly brought: (records: readonly Purchase[]) => readonly Purchase[];
  readonly count: SliceComputation;
  /** Called with each store that is opened. It may replace the store's steps. */
  readonly opened: (store: VaultStore) => void;
  /** Called with the masters that the Vault talks to. It may alter what they receive. */
  readonly heardBy: (masters: WorldMasters, store: () => VaultStore) => void;
}
export const realParts: ReplaceableParts = {
  brought: (records) => records,
  count: async (plan, files, work) => {
    const outcome = await runPlan(plan, files, LIMITS);
    if (work) for (const amount of Object.values(await workOf(plan, files))) work.add(amount);
    return outcome.ok ? outcome.value : undefined;
  },
  opened: () => undefined,
  heardBy: () => undefined,
};

/** One task's release and its charges. All other output is in `WholeTasks.seen`. */
export interface ObservedRelease {
  readonly input: SnapshotInput;
  /** The exact numbers, and those that the Vault stored. */
  readonly exact: readonly bigint[];
  readonly released: readonly bigint[];
  /** The subjects who are counted in the end, in the executor's order. */
  readonly eligible: readonly { readonly subject: string; readonly id: string }[];
  /** Their scores, where the plan selects by a threshold. */
  readonly ranking: Omit<Candidates, 'tieBreakers'> | undefined;
  /** The members of the audience, or the features that the Vault keeps, by subject. */
  readonly kept: ReadonlyMap<string, string>;
  /** Micro-rho by which each subject's row of the ledger has grown once the task has settled. */
  readonly charges: ReadonlyMap<string, bigint>;
  readonly certifiedMicroRho: bigint;
}
export interface AuditAnswer {
  readonly release: ObservedRelease | undefined;
  /** Whether Ann had consent and budget, by the harness's own bookkeeping. */
  readonly mayCount: boolean;
}
/** The two Vaults of a pair have this in common. */
export interface PairSettings {
  readonly parts: ReplaceableParts;
  readonly place: 'first' | 'last';
  readonly standing: AnnStanding | undefined;
  readonly isTimed: boolean;
  /** The Vaults have a second table. */
  readonly hasRefunds?: boolean;
  /** Each round's noised sums on the first side. Both sides continue with the resulting model. */
  readonly published: Map<string, readonly bigint[]>;
}
/** One run of the executor. */
interface Executed {
  readonly found: PlanResult;
  readonly ids: readonly string[];
}

const idsIn = async ({ eligible }: PlanInputs): Promise<readonly string[]> => {
  using database = await (await StartedDatabase.start()).lock([eligible], LIMITS);
  const sql = 'SELECT CAST(e.subject AS VARCHAR) FROM read_parquet($1) e ORDER BY e.subject';
  return (await database.rows({ sql, parameters: [eligible] })).map(([id]) => String(id));
};
/**
 * Works out by itself what the slice should have made of its runs. The first one counts everybody,
 * and each later one counts subjects who revoked.
 */
const netOf = (
  input: SnapshotInput,
  [first, ...corrections]: readonly Executed[],
): Pick<ObservedRelease, 'exact' | 'ranking'> & { readonly ids: readonly string[] } => {
  const { cells, audience, features = new Uint8Array() } = first!.found;
  const revoked = new Set(corrections.flatMap(({ ids }) => ids));
  const places = [...first!.ids.keys()].filter((place) => !revoked.has(first!.ids[place]!));
  const ids = places.map((place) => first!.ids[place]!);
  const exact = cells.map((cell, i) => corrections.reduce((left, { found }) => left - found.cells[i]!, cell));
  if (!hasThreshold(input.plan)) return { exact, ids, ranking: undefined };
  const all = new Int32Array(features.buffer);
  const scores = Int32Array.from(places, (place) => all[place]!);
  const parts = Uint8Array.from(places, (place) => (audience[place >> 3]! >> (place & 7)) & 1);
  const bitmap = new Uint8Array(Math.ceil(parts.length / 8));
  parts.forEach((part, i) => (bitmap[i >> 3]! |= part << (i & 7)));
  const best = withBestPart(input, { cells, audience: bitmap, features: new Uint8Array(scores.buffer), program: '' });
  return { exact: best.cells, ids, ranking: { scores, parts } };
};

const tablesOf = ({ hasRefunds }: PairSettings) =>
  hasRefunds
    ? { catalogue: aCatalogueWithRefunds(), domains: [DOMAIN, REFUND] }
    : { catalogue: aCatalogueWithShelves(), domains: [DOMAIN] };

const genesis = (shared: PairSettings) => {
  const policy = aPolicy();
  const subjectLimitMicroRho = { personal: PLENTY, marketing: PLENTY, analytics: PLENTY, training: PLENTY };
  return aGenesis({
    catalogue: tablesOf(shared).catalogue,
    policy: { ...policy, privacy: { ...policy.privacy, subjectLimitMicroRho } },
  });
};

export class WholeTasks {
  readonly seen = new ObserverView();
  /** The times at which the Vault contacted the masters. */
  readonly times: string[] = [];
  readonly work = new WorkClock();
  readonly #shared: PairSettings;
  readonly #folder: string;
  /** The location of the store's file, which changes with a restore. */
  #volume: string;
  #store: VaultStore;
  #context: ReleaseContext;
  readonly #masters: WorldMasters;
  #tasks = 0;
  #model: ModelState | undefined;
  /** Micro-rho that Ann has left, by usage. */
  readonly #budget: Map<string, bigint>;

  private constructor(shared: PairSettings, folder: string, store: VaultStore) {
    this.#shared = shared;
    this.#folder = this.#volume = folder;
    this.#store = store;
    const left = shared.standing === 'has budget for one task' ? ONE_TASK : VAULT_LIMIT;
    this.#budget = new Map(consentsOf(ANN, shared.standing).map((usage) => [usage, left]));
    const limits = USAGES.map((usage) => ({ usage, microRho: `${VAULT_LIMIT}` }));
    const { masters, context } = aGroupForAllClasses(store, genesis(shared), { limits }, tablesOf(shared).domains);
    this.#masters = masters;
    this.#context = { ...context, pace: new ReplyDelay(this.work) };
    masters.before = (call) => void this.times.push(`${call} after work of ${this.work.now()}`);
    shared.parts.heardBy(masters, () => this.#store);
  }
  static async open(records: readonly Purchase[], shared: PairSettings): Promise<WholeTasks> {
    const { folder } = await aFolder();
    const store = await opened(folder, folder, shared);
    await bring(store, shared.parts.brought(records), shared);
    const whole = new WholeTasks(shared, folder, store);
    whole.work.watch(store);
    return whole;
  }
  async close(): Promise<void> {
    await this.#store.close();
    await rm(this.#folder, { recursive: true, force: true });
  }

  /** Gives an answer for the task, or for each round of a training. */
  async ask({ task, event }: AuditQuestion): Promise<readonly AuditAnswer[]> {
    const { world } = this.#masters;
    const uid = world.submit(
      copyOf(task)
        .named(`task-${++this.#tasks}`)
        .maxFee('100'),
    );
    const { rejection, spec, training } = world.task(uid);
    if (rejection) throw new Error(`the question is refused: ${JSON.stringify(rejection)}`);
    if (spec.class !== 'train') return [await this.#run(uid, event)];
    const answers: AuditAnswer[] = [];
    this.#model = undefined;
    while (nextRound(world.task(uid))) answers.push(await this.#run(world.submit(roundCommand(world, uid)), event));
    if (answers.length !== training?.quotes.length)
      throw new Error(`the training ended after ${answers.length} rounds`);
    return answers;
  }

  /** Runs from the Vault's answer to the settlement, and records the masters' state after it. */
  async #run(uid: string, event: SubjectEvent): Promise<AuditAnswer> {
    const { world } = this.#masters;
    const { usage, microRho } = world.task(uid).plan!;
    const backup = event.includes('restore') ? await this.#copied(uid) : undefined;
    const before = await this.#ledger(usage);
    await this.#settle(uid);
    world.answer(uid, OTHERS);
    if (backup) await this.#restore(backup);
    if (event === 'revokes before') await this.#say('revoked');
    const release = await this.#release(uid, event);
    const certifiedMicroRho = world.task(uid).parts.find(({ vault }) => vault === OURS)?.release?.microRho ?? 0n;
    this.#finish(uid, release);
    await this.#settle(uid);
    const charges = new Map(
      [...(await this.#ledger(usage))].map(([subject, total]) => [subject, total - (before.get(subject) ?? 0n)]),
    );
    if (event !== 'nothing') await this.#say('granted');
    for (const [key, value] of world.state.map.entries()) this.seen.entry(key, value);
    if (release && this.seen.has(release.input.noiseSeed)) throw new Error('the seed of the noise can be seen');
    const left = (this.#budget.get(usage) ?? 0n) - microRho;
    const mayCount = event === 'nothing' && left >= 0n;
    if (mayCount) this.#budget.set(usage, left);
    return { release: release && { ...release, charges, certifiedMicroRho }, mayCount };
  }

  async #settle(uid: string): Promise<void> {
    await new TaskFollower({ ...this.#context, masters: this.#masters, log: silent }).reconcile(
      this.#masters.world.task(uid),
    );
  }
  async #say(state: 'granted' | 'revoked'): Promise<void> {
    for (const usage of USAGES) await this.#store.consent({ subject: ANN, usage, state, time: Date.now() });
  }
  /**
   * Reads the columns `key` and `value`. The harness's own reading does not count as the Vault's
   * work.
   */
  async #read(select: string, values: Record<string, string> = {}): Promise<ReadonlyMap<string, string>> {
    const rows = await this.work.uncounted(() => this.#store.database.readOne((sql) => sql.rows(select, values)));
    return new Map(rows.map((row) => [String(row['key']), String(row['value'])]));
  }
  async #ledger(usage: string): Promise<ReadonlyMap<string, bigint>> {
    const totals = await this.#read(
      'SELECT subject AS key, reserved + spent AS value FROM ledger JOIN subjects USING (id) WHERE usage = $usage',
      { usage },
    );
    return new Map([...totals].map(([subject, total]) => [subject, BigInt(total)]));
  }

  async #release(
    uid: string,
    event: SubjectEvent,
  ): Promise<(ReleasedSlice & Omit<ObservedRelease, 'charges' | 'certifiedMicroRho'>) | undefined> {
    const { parts, place, isTimed } = this.#shared;
    const runs: Executed[] = [];
    const run = async (plan: Plan, files: PlanInputs) => {
      const found = await parts.count(plan, files, isTimed ? this.work : undefined);
      if (!found) return failed('MemoryExceeded', 'The executor gave no answer.');
      runs.push({ found, ids: await idsIn(files) });
      if (runs.length === 1) await this.#meanwhile(event);
      return done(found);
    };
    const slice = await runRealSlice({
      uid,
      world: this.#masters.world,
      vault: this.#context,
      seen: this.seen,
      run,
    });
    if (!slice && parts === realParts) throw new Error('the executor failed');
    if (!slice) {
      await this.#store.suspensions.resume(this.#masters.world.task(uid).spec.submitter);
      return undefined;
    }
    const { exact, ids, ranking } = netOf(slice.input, runs);
    const names = await this.#read('SELECT id AS key, subject AS value FROM subjects');
    const at = ids.findIndex((id) => names.get(id) === ANN);
    if (at >= 0 && at !== (place === 'first' ? 0 : ids.length - 1))
      throw new Error(`${ANN} is not the ${place} subject`);
    const kept = await this.#read(
      `SELECT subject AS key, value FROM subjects JOIN (
         SELECT id, 'selected' AS value FROM audience_members WHERE task = $uid AND sent IS NULL
         UNION ALL SELECT id, hex(numbers) FROM feature_values WHERE task = $uid AND took_part) USING (id)`,
      { uid },
    );
    const released = decodeSliceOutput((await this.#store.output(uid))!.output).cells;
    return {
      ...slice,
      exact,
      released,
      ranking,
      kept,
      eligible: ids.map((id) => ({ id, subject: names.get(id) ?? ANN })),
    };
  }
  async #meanwhile(event: SubjectEvent): Promise<void> {
    if (event === 'revokes meanwhile') await this.#say('revoked');
    if (event !== 'is erased meanwhile, after a restore') return;
    await this.#store.erase(ANN);
    await this.#say('granted');
  }

  /**
   * The builders act for the other Vaults and for the aggregator, which sees noised numbers alone.
   */
  #finish(uid: string, release: (ReleasedSlice & Pick<ObservedRelease, 'released'>) | undefined): void {
    const { world } = this.#masters;
    world.ready(uid, OTHERS);
    world.release(uid, OTHERS);
    if (world.vaultsIn(uid, 'ready').includes(OURS)) world.advance(world.genesis.policy.windows.executionMs + 1);
    world.aggregatorReady(uid);
    const { address } = world.aggregator(uid);
    const command = aggregateCommand(world, world.task(uid), address, undefined, release && [release.evidence]);
    const { next, ...rest } = command.aggregate.evidence;
    const evidence = {
      ...rest,
      ...(next && release && { next: this.#nextModel(uid, release.input, release.released) }),
    };
    const signature = signStatement(
      enclaveKey(uid, address, 0).seed,
      'aggregate.evidence',
      world.genesisDigest,
      evidence,
    );
    world.block({ ...command, aggregate: { evidence, signature } });
    world.settle();
  }
  #nextModel(
    uid: string,
    { plan, modelKey }: SnapshotInput,
    released: readonly bigint[],
  ): ReturnType<typeof sealModel> {
    const { published } = this.#shared;
    const { of, number } = this.#masters.world.task(uid).spec.round!;
    const sums = published.get(uid) ?? released;
    published.set(uid, sums);
    // So few people may stop a training, and the audit must see every round.
    const { stop: _stop, ...model } = trainingStep(trainingOf(computeOf(plan))!, this.#model, {
      sums,
      vaults: 1,
      microRho: vectorOf(plan)!.microRho,
    });
    this.#model = model;
    return sealModel(model, { of, number: number + 1 }, new Map(vaultNames.map((vault) => [vault, modelKey!])));
  }

  /** A copy of the Vault's file as it is now. */
  async #copied(name: string): Promise<string> {
    const copy = join(this.#volume, 'data', 'store', 'copy.db');
    await this.#store.database.copyTo(copy, DATA_KEY);
    const folder = join(this.#folder, name);
    await mkdir(join(folder, 'data'), { recursive: true });
    await rename(copy, join(folder, 'data', 'vault.db'));
    return folder;
  }
  async #restore(folder: string): Promise<void> {
    await this.#store.close();
    this.#volume = folder;
    this.#store = await opened(folder, this.#folder, this.#shared);
    this.work.watch(this.#store);
    this.#context = { ...this.#context, store: this.#store };
  }
}

const opened = async (folder: string, journalIn: string, shared: PairSettings): Promise<VaultStore> => {
  const store = await openStore(folder, {
    vault: OURS,
    ...tablesOf(shared),
    ...copiedIn(journalIn, OURS),
  });
  shared.parts.opened(store);
  return store;
};

const HEAD = 'subject,receipt,purchase.day,purchase.commodity,household.age,purchase.cents,producer';
const REFUND_HEAD = 'subject,receipt,day,item,amount,producer';
const consentsOf = (subject: string, standing: AnnStanding | undefined): readonly string[] => {
  if (subject === ANN && standing === 'has never consented') return [];
  return subject === ANN && standing === 'consents to another usage' ? ['analytics'] : USAGES;
};
/** Ann's consents are imported whether or not she has records. */
const bring = async (
  store: VaultStore,
  records: readonly Purchase[],
  { place, standing }: PairSettings,
): Promise<void> => {
  const file = async (name: string, lines: readonly string[]) => {
    const path = join(store.folders.incoming, name);
    await writeFile(path, lines.map((line) => `${line}\n`).join(''));
    return { path, format: 'csv' as const };
  };
  const rows = records
    .filter(({ isRefund }) => !isRefund)
    .map((r) => [r.subject, r.receipt, r.day, r.commodity, r.age, r.cents, PRODUCER].join(','));
  const mapping = {
    subject: 'subject',
    producerColumn: 'producer',
    key: 'receipt',
    attributes: [],
    unmatched: 'refuse' as const,
  };
  const consent = async (name: string, lines: readonly string[]) =>
    importConsents(store, await file(name, ['subject,usage,state,time', ...lines]), Date.now(), () => undefined);
  // The subjects of one file are numbered in random order, so the first ones are imported
  // separately.
  const early =
    place === 'first' ? [ANN] : [...new Set(records.map(({ subject }) => subject))].filter((who) => who !== ANN);
  await consent(
    'early.csv',
    early.map((who) => `${who},personal,granted,2024-01-01T00:00:00Z`),
  );
  await importRecords(store, DOMAIN, await file('records.csv', [HEAD, ...rows]), () => undefined, { mapping });
  const refunds = records
    .filter(({ isRefund }) => isRefund)
    .map((r) => [r.subject, r.receipt, r.day, r.commodity, r.cents / 100, PRODUCER].join(','));
  if (refunds.length > 0)
    await importRecords(store, REFUND, await file('refunds.csv', [REFUND_HEAD, ...refunds]), () => undefined, {
      mapping,
    });
  const said = [...new Set([ANN, ...records.map(({ subject }) => subject)])].flatMap((who) =>
    consentsOf(who, standing).map((usage) => `${who},${usage},granted,2024-01-01T00:00:00Z`),
  );
  await consent('consents.csv', said);
  if (standing !== 'has budget for one task') return;
  // She has spent the rest in another domain, which this domain's odometer does not show.
  const spent = `INSERT INTO folded SELECT id, $usage, ${VAULT_LIMIT - ONE_TASK} FROM subjects WHERE subject = $subject`;
  for (const usage of USAGES) await store.database.write((sql) => sql.run(spent, { usage, subject: ANN }));
};
