/** The facts from which the agent decides a Vault's status and its registration. */
import type { LocalAttribute, OwnCharge, VaultRecord } from '@scs/protocol/log';
import type {
  PayoutsReport,
  RestoreOutcome,
  RulesReport,
  SourcesReport,
  TablesReport,
  Vault,
} from '@scs/protocol/resources';
import type { Pod } from '../../kube/objects.ts';
import type { EnclaveTrouble } from '../admission-guard.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import type { Verdict } from '../slices/start-verdict.ts';
import type { EnforcementReport } from './enforcement.ts';

/** The health report of the Vault process. */
export interface VaultHealth extends EnforcementReport {
  readonly ready: boolean;
  readonly reason: string;
  readonly message: string;
  readonly publicKey: string;
  readonly noiseKeyCommitment: string;
  readonly journal: { readonly sequence: bigint; readonly head: string };
  /** The local attributes that the mappings of its sources provide (S3). */
  readonly localAttributes?: readonly LocalAttribute[];
  readonly charges?: readonly OwnCharge[] | undefined;
  /** An RFC 3339 time. It is empty without a backup, and undefined if backups cannot be listed. */
  readonly lastBackupTime?: string | undefined;
  readonly lastRestore?: RestoreOutcome | undefined;
  readonly sources?: SourcesReport | undefined;
  readonly rules?: RulesReport | undefined;
  readonly payouts?: PayoutsReport | undefined;
  readonly tables?: TablesReport | undefined;
  /** The addresses of the submitters who are suspended. */
  readonly suspended?: readonly string[];
  /** The ID of the key in the data key's Secret that the Vault needs. Empty if it needs none. */
  readonly wrappingKeyId?: string;
  /** Whether the size band of its manifest has room for its people. Undefined before it knows. */
  readonly hasRoomInBand?: boolean | undefined;
}
export interface VaultInput {
  readonly vault: Vault;
  /** The address of the agent's own enterprise. */
  readonly enterprise: string;
  readonly pod: Pod | undefined;
  /** Undefined if the Vault does not answer, or belongs to another enterprise. */
  readonly health: VaultHealth | undefined;
  /** The Vault's registration, as the masters have signed it. */
  readonly certified: VaultRecord | undefined;
  /** False if no master answers, in which case `certified` is meaningless. */
  readonly mastersReachable: boolean;
  /** The version of the masters' rules in force. */
  readonly protocolVersion?: number | undefined;
  readonly mastersReadOnly?: boolean | undefined;
  /** Present while a master reports an open recovery. It is in seconds. */
  readonly recoveryRipensAt?: number | undefined;
  /** The masters' last refusal of the registration, if any. */
  readonly refusal: { readonly code: string; readonly message: string } | undefined;
  /** The reason why the masters will refuse the Vault, if it is known in advance. */
  readonly refusalAhead?: Diagnosis | undefined;
  /** The part of the manifest that did not take effect. */
  readonly unapplied?: Diagnosis | undefined;
  /** The names in the manifest that the masters have yet to resolve. */
  readonly pendingNames?: readonly string[];
  /** Why new enclaves don't start. */
  readonly enclaves?: EnclaveTrouble | undefined;
  /** Whether the masters would accept the Vault's enclaves. Undefined in simulation. */
  readonly startVerdict?: Verdict | undefined;
  /** Why a volume is smaller than the manifest says. */
  readonly undersized?: Diagnosis | undefined;
  /** Whether the pod has the agent's own claim for the journal's copy. */
  readonly hasJournalClaim?: boolean;
  /** Whether this agent's Vaults may serve their subjects over HTTPS. */
  readonly subjectRights: boolean;
  /** Whether the certificate that `spec.rights` names exists. */
  readonly hasCertificate: boolean;
  /** Whether the genesis names simulated enclaves. */
  readonly simulated?: boolean | undefined;
}
export interface JudgedInput extends VaultInput {
  /** Why the running Vault does not enforce the present spec. */
  readonly unenforced: Diagnosis | undefined;
}
