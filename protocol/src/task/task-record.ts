/** The record that the masters keep of a task, with each Vault's part in it (rules T2, N6). */
import type { MaskSet } from './masked-sums/statements.ts';
import type { Attestation } from '../attestation/attestation.ts';
import type { SignedChips } from '../governance/membership.ts';
import type { EnclaveReady } from './evidence.ts';
import type { MissingVault } from './coverage.ts';
import type { Plan } from '../plan/plan.ts';
import type { TaskSpec, TaskState } from '../resources/task.ts';
import type { Rejection } from '../core/rejection.ts';
import type { Training } from './rounds.ts';
import type { Review } from './challenge.ts';
import type { Unsupplied } from './unsupplied.ts';

/**
 * A Vault's last journal statement that the masters decided. The next one may not be older (B8).
 */
export interface JournalRecord {
  readonly sequence: bigint;
  readonly head: string;
}
/**
 * An enclave that the masters accepted. While its task is dispatched, the record holds the
 * attestation for the Vault and the other enclaves to check. Afterwards it holds only the digest.
 * The attestation remains in the task's evidence and in the block that decided it (A3, X1).
 */
export interface EnclaveRecord extends Omit<EnclaveReady, 'attestation'> {
  readonly attestation?: Attestation;
  /** The digest of the attestation. */
  readonly attested?: string;
  /** Present if its enterprise had amended its chips. */
  readonly signedChips?: SignedChips;
}
/**
 * - asked: the Vault has not given its final answer.
 * - reserved, refused: it has agreed and reserved budget, or has refused.
 * - ready: the masters have accepted its enclave.
 * - released: its output may leave the Vault.
 * - late: it had reserved, but the task went on or ended without its output.
 * - absent: the task went on or ended without its answer.
 */
export const partStates = ['asked', 'reserved', 'refused', 'ready', 'released', 'late', 'absent'] as const;
/**
 * One Vault's part in a task. The Vault's registration at the time of asking applies until the end.
 */
export interface VaultPart {
  readonly vault: string;
  readonly enterprise: string;
  /** The Vault's Ed25519 key, hex. */
  readonly key: string;
  readonly sizeBand: number;
  readonly state: (typeof partStates)[number];
  readonly reservedMicroRho?: bigint;
  readonly snapshotCommitment?: string;
  readonly consentCommitment?: string;
  /** The columns that the task reads, and that the Vault said it does not supply. */
  readonly unsupplied?: readonly string[];
  /** The Vault's import count at its reservation, if it gave one. */
  readonly imports?: number;
  readonly refusal?: { readonly code: string; readonly message: string };
  /** If the Vault may have missed this task, the uid of the last such task before it. */
  readonly missedBefore?: string;
  /** Current enclave; a restarted pod replaces it until the part has been used. */
  readonly enclave?: EnclaveRecord;
  /** The seal keys of replaced enclaves, which are never accepted again. */
  readonly formerEnclaves?: readonly string[];
  /**
   * The decided release statement (B3). rules/execution/release.ts rebuilds the statement that the
   * Vault's `signature` covers.
   */
  readonly release?: {
    readonly evidence: string;
    readonly outputCommitment: string;
    readonly microRho: bigint;
    readonly journal: JournalRecord;
    readonly signature: string;
    readonly height: bigint;
  };
}
export interface HistoryEntry {
  readonly state: TaskState;
  readonly height: bigint;
  readonly time: number;
  readonly reason?: string;
}
/**
 * The state of a task that waits for the Vaults that have a rule for its submitter (C5). While a
 * task is held, its `parts` are those of these Vaults that have not agreed yet.
 */
export interface Hold {
  /** The number of Vaults that must still agree. At 0, the task is to be admitted again. */
  readonly needed: number;
  /** The task has unlocked its fee in the escrow, to wait for a Vault's owners. */
  readonly hasWaited: boolean;
  /**
   * The number of selected Vaults, the task's price, and a subject's budget in each Vault. From
   * these three, owners are shown their earnings and the privacy loss.
   */
  readonly vaults: number;
  readonly price: bigint;
  readonly vaultPart: bigint;
}
export interface TaskRecord {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly spec: TaskSpec;
  readonly state: TaskState;
  readonly history: readonly HistoryEntry[];
  readonly rejection?: Rejection;
  readonly policyVersion: number;
  readonly semanticVersion: string;
  readonly epoch: number;
  /** The log time at which the current state times out. Every state has a deadline. */
  readonly deadline: number;
  /** Log time by which the whole task ends. */
  readonly finalDeadline: number;
  /** Repeats the genesis, for readers of a saved result. No Vault relies on it. */
  readonly profile?: 'pilot';
  /** Set in a group without a chain, where a task has no fee and no settlement. */
  readonly chainless?: true;
  readonly maxFee: bigint;
  /** The amount of the submitter's escrow that is set aside for the task. */
  readonly locked: bigint;
  readonly quote?: bigint;
  readonly charge?: bigint;
  /** The Kubernetes user who presented a training. Its rounds end once that user is removed. */
  readonly presenter?: string;
  readonly hold?: Hold;
  /** The log time at which its hold ended. A task is held once at most (C5). */
  readonly resumedAt?: number;
  /** The block that admitted it again, if it has waited for owners. */
  readonly readmission?: Pick<HistoryEntry, 'height' | 'time'>;
  readonly plan?: Plan;
  /** The parent of a training has this in place of a plan, parts, an envelope and a batch (I1). */
  readonly training?: Training;
  /** The epoch in which the reservation counts against the submitter's share of budgets (B4). */
  readonly reservedEpoch?: number;
  /**
   * How often the usage's budget had been replenished when the task was resolved (B2). Absent means
   * never. A Vault that has seen fewer replenishments catches up.
   */
  readonly replenished?: number;
  /**
   * The micro-rho of the usage that a subject may lose in each Vault asked (B1). It is set from
   * protocol version 3 on.
   */
  readonly vaultPart?: bigint;
  readonly warnings?: readonly string[];
  readonly parts: readonly VaultPart[];
  /**
   * The task asks many Vaults (docs/design/lifecycle.md, "Tasks over many Vaults"). Its record lies in several leaves,
   * and each slice's evidence comes with its release rather than with the aggregate.
   */
  readonly wide?: true;
  /**
   * Vaults of the domain that were not asked. The parent of a training adds those that its rounds
   * lost.
   */
  readonly leftOut?: readonly MissingVault[];
  /** A training collects here what the parts of its rounds did not supply. */
  readonly unsupplied?: readonly Unsupplied[];
  /** The aggregator adds the interval of each quantile to the result. */
  readonly quantileRanges?: true;
  /** The submitter's enterprise when the task was resolved, from protocol version 5 on. */
  readonly affiliation?: string;
  /** The namespaces of the enterprises that all Vaults of a join allow to host its joiner (J2). */
  readonly joinHosts?: readonly string[];
  /** For a repeated round, the Vaults that missed its last try (I2). */
  readonly missedBy?: readonly string[];
  readonly envelope?: string;
  readonly aggregators?: readonly string[];
  /** Index into `aggregators` of the current one. */
  readonly aggregator?: number;
  /**
   * Enterprises whose turn to aggregate passed while they waited for a pod. They may still
   * aggregate: the first enclave to be ready takes the task (M4).
   */
  readonly standbyAggregators?: readonly string[];
  readonly aggregatorEnclave?: EnclaveRecord;
  /** The seal keys of the most recently replaced aggregator enclaves. */
  readonly formerAggregatorEnclaves?: readonly string[];
  /** The number of times that the current aggregator has restarted. */
  readonly aggregatorRestarts?: number;
  /**
   * The Vaults whose output enters the aggregate (M4). The list can shrink only while `maskSet` is
   * in the stage `open` (M3).
   */
  readonly survivors?: readonly string[];
  /**
   * The sum is masked and proven (M3). This is set for tasks dispatched under version 3 or later.
   */
  readonly masked?: true;
  readonly maskSet?: MaskSet;
  /** Digest of the aggregate's evidence and its slices' (`taskEvidenceDigest`). */
  readonly evidence?: string;
  readonly sealedResult?: string;
  /** The commitment to a join's result, and the `attestedProgramDigest` of its joiner (J4). */
  readonly joined?: string;
  readonly joinerProgram?: string;
  /** In a group with homes, the units that it took of its namespace's rate limit (N12). */
  readonly rateUnits?: number;
  readonly cancelRequested?: boolean;
  /**
   * For a challenged task, the reviews of its steps and the log time at which its window ends (H2).
   */
  readonly reviews?: readonly Review[];
  readonly windowEnd?: number;
  readonly verifiedEpoch?: number;
  /**
   * The log time at which it became ready for a batch. It is set once, and no deadline applies
   * afterwards.
   */
  readonly readyAt?: number;
  /**
   * The part of the charge that the payer's credits covered instead of the escrow (N3). It is fixed
   * with the batch.
   */
  readonly creditUsed?: bigint;
  /**
   * The amount that the batch set aside for the subjects of each delivering Vault, and the epoch
   * whose pool holds it (K6).
   */
  readonly dividend?: { readonly epoch: number; readonly share: bigint };
  readonly batch?: bigint;
  readonly transaction?: { readonly hash: string; readonly version: bigint };
}
