/**
 * The protocol's state: typed records in one Merkle map (rules X2, N6). Each record is a leaf under
 * the certified root, so it can be proven to anyone with its path. The comment on `State` lists all
 * keys.
 *
 * Many records concern money on the blockchain ("the chain"). The masters learn its state from
 * readings that they decide in their log. They instruct its contracts through numbered leaves, such
 * as a batch of tasks to settle, a penalty, or the Merkle root of a Vault's dividends.
 */
import type { Handover } from './succession.ts';
import type { Seat } from '../governance/seat.ts';
import type { CanonicalAttribute, Catalogue, Domain, QueryAttribute } from '../catalogue/catalogue.ts';
import type { Actor } from '../governance/genesis.ts';
import type { SignedChips } from '../governance/membership.ts';
import type { OwnCharge, VaultOffer } from './commands.ts';
import { decodeTrusted, encodeCanonical } from '../core/encoding/canonical.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import { MerkleMap } from '../core/merkle.ts';
import type { LeafKind } from '../core/leaf-kinds.ts';
import type { OwnAttributesRecord } from '../catalogue/own-attributes.ts';
import type { ParseRecord } from '../task/parse.ts';
import type { PolicyRecord, ProposalRecord } from '../governance/proposal.ts';
import type { SealedModel } from '../task/rounds.ts';
import type { ChallengeRecord } from '../task/challenge.ts';
import { type JournalRecord, type TaskRecord } from '../task/task-record.ts';
import { RecentCache } from '../core/recent-cache.ts';
import {
  decodeTaskHead,
  encodeTaskHead,
  isStoredHead,
  joinTask,
  pieceKey,
  pieceNames,
  splitTask,
  type JoinedTask,
  type TaskHead,
} from './wide-task.ts';
import { type CounterRecord } from './legacy/counter.ts';
import type { Homes } from '../governance/homes.ts';

export interface MetaRecord {
  readonly protocolVersion: number;
  readonly genesis: string;
  readonly height: bigint;
  readonly time: number;
  readonly epoch: number;
  readonly epochStart: number;
  readonly policyVersion: number;
  readonly semanticVersion: string;
  /** The digest of the last applied block, or of the genesis at height 0. */
  readonly block: string;
  readonly nextBatch: bigint;
  /** The last decided reading of the chain (K2). */
  readonly chain: { readonly ledgerVersion: bigint; readonly time: number; readonly settled: bigint } | null;
}
export interface VaultRecord extends Omit<VaultOffer, 'charges'> {
  readonly registeredAt: bigint;
  /** The part of the Vault's own charges that no odometer had at its registration (C5). */
  readonly uncounted?: readonly Required<OwnCharge>[];
  /** The height at which its enterprise reported it deleted. A new registration restores it. */
  readonly removedAt?: bigint;
  /** The heights at which it missed a task's answer window or grace, and at which it came back. */
  readonly away?: { readonly since: bigint; readonly until?: bigint };
}
export interface EscrowRecord {
  readonly account: string;
  readonly balance: bigint;
  readonly withdrawing: bigint;
  readonly locked: bigint;
  readonly ledgerVersion: bigint;
}
/** The public count of privacy budget used for a Vault, usage and domain, in micro-rho (B4). */
export interface OdometerRecord {
  readonly reserved: bigint;
  readonly spent: bigint;
  readonly byActor: Readonly<Record<string, bigint>>;
  /** The part of `byActor` that is only reserved. It is absent before protocol version 5. */
  readonly reservedBy?: Readonly<Record<string, bigint>>;
  readonly epoch: number;
  /**
   * The number of replenishments that the Vault had applied when `spent` was counted (C5). Absent
   * means none.
   */
  readonly replenished?: number;
  /**
   * The masters' number of replenishments when `spent` last grew (B1). It is absent in records that
   * only protocol version 1 wrote.
   */
  readonly spentIn?: number;
}
/**
 * A usage's number of replenishments, the epoch from which the last one counts, and the epoch at
 * whose end an approved one is due (B2).
 */
export interface ReplenishmentRecord {
  readonly count: number;
  readonly epoch: number;
  readonly approved?: number;
}
export interface EpochRecord {
  readonly number: number;
  readonly start: number;
  readonly end: number | null;
  readonly policyVersion: number;
  readonly tasks: number;
  /** The cause of an early close (G2). */
  readonly closedBy?: 'capacity' | 'governance';
}
/**
 * The progress of a leaf towards the chain (P1). A batch's BCS is the leaf `batch/<n>`. Each other
 * kind of leaf is numbered separately.
 */
export interface SettlementRecord {
  readonly number: bigint;
  /** Absent for a batch. */
  readonly leaf?: LeafKind;
  readonly epoch: number;
  readonly tasks: readonly string[];
  /** A batch of forfeited bonds has the ids of their challenges, and no tasks (H4). */
  readonly bonds?: readonly string[];
  readonly state: 'collecting' | 'verifying_inputs' | 'candidate_ready' | 'finalizing' | 'finalized';
  readonly transaction?: { readonly hash: string; readonly version: bigint };
}

/**
 * The last reading of the chain's funds other than escrows, and the masters' commitments from them.
 */
export interface EconomyRecord {
  /**
   * The base units that the schedule had minted by the last reading (K7), and the epoch in which a
   * reading last showed an increase.
   */
  readonly minted: bigint;
  readonly mintedEpoch: number;
  /** The part of the chain's dividend pot that no root of dividends promises, as last read (K6). */
  readonly unpromised: bigint;
  /** The part of the pot, present or pending, that is owed to Vaults. */
  readonly earmarked: bigint;
  /** The amount promised to nodes. It never exceeds `minted`. */
  readonly rewarded: bigint;
  readonly next: Readonly<Record<LeafKind, bigint>>;
  /** The highest number up to which all leaves are on the chain. */
  readonly landed: Readonly<Record<LeafKind, bigint>>;
  /**
   * The roots of dividends with the numbers `from` <= n < `to` have nothing left to claim, as last
   * read. `from` is the first root of protocol version 8. Masters leave earlier roots alone.
   */
  readonly rolledOver?: { readonly from: bigint; readonly to: bigint };
}
/** The earnings of a Vault's subjects in an epoch, in base units (K6). */
export interface PotRecord {
  readonly epoch: number;
  readonly vault: string;
  /** The shares of the tasks whose batches were decided in that epoch. */
  readonly amount: bigint;
  /** The amount plus the remainder of earlier roots. It is set when the epoch closes. */
  readonly total?: bigint;
  /**
   * The scores of its receipts, the epoch's terms, and the part of `total` that these scores earned
   * (K4).
   */
  readonly quality?: { readonly points: bigint; readonly pot: bigint; readonly cap: bigint; readonly earned: bigint };
  /**
   * The first pot of a payout period lists the epochs of all its pots, and their sum. From the log
   * time `closedAt` on, the Vault may publish one root over them, under this pot's epoch.
   */
  readonly period?: { readonly epochs: readonly number[]; readonly total: bigint; readonly closedAt?: number };
  /** A later pot of a payout period names the epoch of the first. */
  readonly paidWith?: number;
  /** The Vault's published root, and the number of its leaf `dividends/<n>`. */
  readonly root?: string;
  readonly number?: bigint;
}
/** The bond in base units, as last read. It is 0 after expulsion (N3, G3). */
export interface BondRecord {
  readonly bonded: bigint;
}

/**
 * The number of decided catalogue changes, and the version that the next epoch begins with (G5).
 */
export interface SemanticsRecord {
  /** The semantic version of the genesis. */
  readonly first: string;
  readonly changes: number;
  readonly staged?: string;
}

/** All that the state knows of the items that have left it (T9). */
export interface ForgottenRecord {
  /** The number of archive batches. */
  readonly folds: number;
  /** The root of the last archive batch, which covers all archive batches before it. */
  readonly root: string;
  readonly tasks: number;
  /** No forgotten task was admitted after this log time. */
  readonly admittedUntil: number;
}

/** A first-in-first-out queue; its items are index/<name>/<n> for head <= n < tail. */
export interface QueueRecord {
  readonly head: number;
  readonly tail: number;
}

/**
 * The kinds of record, by key prefix. `index` entries are short lists that the rules iterate over
 * (rules/common/due-index.ts, rules/common/queue.ts).
 */
export interface Records {
  meta: MetaRecord;
  /** `signed` is the last statement with which it registered, amended its users or left. */
  actor: Omit<Actor, 'agentKey'> & {
    readonly signedChips?: SignedChips;
    readonly formerNames?: readonly string[];
    /** The addresses of a submitter's earlier keys, the oldest first. */
    readonly formerAddresses?: readonly string[];
    /** The address of the key that has replaced this one. */
    readonly successor?: string;
    /** The latest entries that amendments took out of `kubernetesUsers`. */
    readonly removedUsers?: readonly string[];
    /** Its affiliation is from the genesis, although it has signed an amendment since. */
    readonly affiliatedInGenesis?: true;
    readonly signed?: { readonly number: number; readonly signature: string };
  };
  /** Keyed by version and never deleted. The policy of the genesis has no record (G1). */
  policy: PolicyRecord;
  /** Keyed by name. */
  proposal: ProposalRecord;
  /** Absent while all masters share one cluster (N11). */
  homes: Homes;
  semantics: SemanticsRecord;
  /** Keyed by semantic version and never deleted. */
  catalogue: Catalogue;
  domain: Domain;
  canonical: CanonicalAttribute;
  attribute: QueryAttribute;
  vault: VaultRecord;
  /** A Vault's own query attributes (S3). */
  own: OwnAttributesRecord;
  task: TaskRecord;
  /** Keyed by `challengeId`. */
  challenge: ChallengeRecord;
  /**
   * Under a training's uid, the model that its next round starts from (I2). Under a round's uid,
   * the model that the round started from (H5).
   */
  model: SealedModel;
  escrow: EscrowRecord;
  odometer: OdometerRecord;
  replenishment: ReplenishmentRecord;
  epoch: EpochRecord;
  settlement: SettlementRecord;
  nonce: { readonly expiry: number };
  /** A program's code in base64, and the log time until which tasks may run it. Keyed by digest. */
  module: { readonly code: string; readonly until: number };
  journal: JournalRecord;
  counter: CounterRecord;
  /** The key that an enterprise's agent signs with, and the number of its appointment. */
  agent: { readonly key: string; readonly number: number };
  /** The newest protocol version that a master has announced (X4). */
  version: { readonly newest: number; readonly sequence: number };
  /** The protocol version that becomes active at the end of the epoch. */
  upgrade: { readonly version: number };
  /** The seat that takes effect at the end of the epoch (G5). */
  replacement: Seat;
  /**
   * Withdrawn seats by public key. Such a key is barred, or its old approvals could be replayed.
   */
  withdrawn: { readonly master: number };
  /** Keyed by the incoming generation, whose first block follows block `last`. */
  succession: Handover;
  forgotten: ForgottenRecord;
  queue: QueueRecord;
  economy: EconomyRecord;
  bond: BondRecord;
  pot: PotRecord;
  /** Keyed by Vault. */
  parse: ParseRecord;
  /** A decided penalty, with its offender and the number of its leaf `slash/<n>`. */
  offence: { readonly offender: string; readonly number: bigint; readonly height?: bigint; readonly time?: number };
  /** The number of penalties against an account, and the times of those that expire (G3). */
  conduct: { readonly offences: number; readonly absences?: readonly number[] };
  /** An enterprise earns credits by serving others' tasks. They offset its own fees (N3). */
  credit: { readonly balance: bigint };
  /**
   * Keyed by `<role>/<enterprise>`. The enterprise failed to start a pod of that role, and counts
   * as down until this log time (M4).
   */
  outage: { readonly until: number };
  /** The number of slices and aggregations that an account has run in an epoch. */
  work: { readonly done: number };
  index: readonly string[];
}
export type RecordKind = keyof Records;

/**
 * An immutable state: each write returns a new one. A record is one leaf, except for a wide task,
 * which asks many Vaults. `put` splits such a task into a head and pieces, and `get` joins them.
 *
 * The map has these keys:
 *
 * - meta/, semantics/, economy/, upgrade/, replacement/, forgotten/, homes/
 * - catalogue/<semantic version>, and domain/, canonical/, attribute/<name>
 * - actor/, agent/, escrow/, credit/, conduct/<address>
 * - vault/, own/, journal/<ns>/<name>, and odometer/<ns>/<name>/<usage>/<domain>
 * - task/<uid>, module/<digest>, nonce/<address>/<nonce>, replenishment/<usage>
 * - piece/<uid>/<name>, the rest of a wide task's record (wide-task.ts)
 * - epoch/<n>, settlement/<n>, settlement/<leaf kind>-<n>
 * - bond/enterprise/<address>, bond/master/<public key>
 * - work/<epoch>/<address>, pot/<epoch>/<ns>/<name>
 * - offence/<uid>/<what>/<who>, outage/<role>/<address>
 * - counter/<master>, version/<master>, withdrawn/<public key>, succession/<generation>
 * - queue/<name>, index/<name>
 * - raw BCS: envelope/<uid>, batch/<n>, <leaf kind>/<n>, committee/<generation>
 */
export class State {
  readonly map: MerkleMap;
  constructor(map: MerkleMap = MerkleMap.empty) {
    this.map = map;
  }

  get<K extends RecordKind>(kind: K, name = ''): Records[K] | undefined {
    const bytes = this.map.get(`${kind}/${name}`);
    if (!bytes) return undefined;
    const wideTask = kind === 'task' ? this.#joined(name, bytes) : undefined;
    return (wideTask?.record ?? (kind === 'task' ? taskHeadOnce(bytes) : decodedOnce(bytes))) as Records[K];
  }
  /** Reads a task without its lists of Vaults, which takes one leaf however wide the task is. */
  head(uid: string): TaskHead | undefined {
    const bytes = this.map.get(`task/${uid}`);
    if (!bytes) return undefined;
    return joinedTasks.get(bytes)?.record ?? taskHeadOnce(bytes);
  }
  /** Returns undefined unless the task is wide. */
  wideTask(uid: string): JoinedTask | undefined {
    const bytes = this.map.get(`task/${uid}`);
    return bytes && this.#joined(uid, bytes);
  }
  /** Lists the leaves that hold the rest of a wide task's record. Other tasks have none. */
  pieceKeys(uid: string): readonly string[] {
    if (!this.head(uid)?.wide) return [];
    const names = pieceNames((name) => this.map.get(pieceKey(uid, name)));
    return names.map((name) => pieceKey(uid, name)).filter((key) => this.map.has(key));
  }
  /** Returns a wide task joined from its pieces, cached. Undefined for any other task. */
  #joined(uid: string, bytes: Uint8Array): JoinedTask | undefined {
    const known = joinedTasks.get(bytes);
    if (known) return known;
    const head = taskHeadOnce(bytes);
    if (!isStoredHead(head)) return undefined;
    const join = (): JoinedTask => joinTask(head, (name) => this.map.get(pieceKey(uid, name)));
    if (this.map.isEvicted(`task/${uid}`)) {
      const digest = this.map.digestOf(`task/${uid}`)!;
      return evictedTasks.get(digest) ?? evictedTasks.keep(digest, join());
    }
    const joined = join();
    joinedTasks.set(bytes, joined);
    return joined;
  }
  /** Gets a record that must exist, and throws if it is absent. */
  must<K extends RecordKind>(kind: K, name = ''): Records[K] {
    const record = this.get(kind, name);
    if (record === undefined) throw new Error(`state lacks ${kind}/${name}`);
    return record;
  }
  put<K extends RecordKind>(kind: K, name: string, record: Records[K]): State {
    if (kind === 'task') return this.#putTask(name, record as TaskRecord);
    return this.putRaw(`${kind}/${name}`, encodeCanonical(record));
  }
  #putTask(uid: string, task: TaskRecord): State {
    if (!task.wide) return this.putRaw(`task/${uid}`, encodeTaskHead(task));
    const { head, writes, joined } = splitTask(task, this.wideTask(uid));
    joinedTasks.set(head, joined);
    let map = this.map.set(`task/${uid}`, head);
    for (const [name, bytes] of writes)
      map = bytes ? map.set(pieceKey(uid, name), bytes) : map.delete(pieceKey(uid, name));
    return new State(map);
  }
  putRaw(key: string, bytes: Uint8Array): State {
    return new State(this.map.set(key, bytes));
  }
  drop(kind: RecordKind, name: string): State {
    const pieceKeys = kind === 'task' ? this.pieceKeys(name) : [];
    let map = this.map.delete(`${kind}/${name}`);
    for (const key of pieceKeys) map = map.delete(key);
    return new State(map);
  }
  dropRaw(key: string): State {
    return new State(this.map.delete(key));
  }
  root(): Uint8Array {
    return this.map.root();
  }
}

/** Wide tasks, by the bytes of their heads. A head changes with each of its pieces. */
const joinedTasks = new WeakMap<Uint8Array, JoinedTask>();

/**
 * Joined tasks whose heads the map has dropped from memory, by the head's digest. Each can take
 * megabytes, so only two stay.
 */
const evictedTasks = new RecentCache<JoinedTask>(2);

/** Caches decoded records by their bytes, which are immutable and shared between state versions. */
const decoded = new WeakMap<Uint8Array, unknown>();
export const decodedOnce = (bytes: Uint8Array): unknown => {
  let value = decoded.get(bytes);
  if (value === undefined) {
    value = decodeTrusted(bytes);
    decoded.set(bytes, value);
  }
  return value;
};

const decodedHeads = new WeakMap<Uint8Array, TaskHead>();
const taskHeadOnce = (bytes: Uint8Array): TaskHead => {
  const head = decodedHeads.get(bytes) ?? decodeTaskHead(bytes);
  decodedHeads.set(bytes, head);
  return head;
};

/** Decodes the hex value of a certified leaf. The caller must have verified the leaf. */
export const decodeRecord = <K extends RecordKind>(kind: K, valueHex: string): Records[K] =>
  (kind === 'task' ? decodeTaskHead : decodeTrusted)(fromHex(valueHex)) as Records[K];
