/**
 * Defines a line of a Vault's log, which describes one task that asked the Vault (C5;
 * docs/design/governance.md, "A Vault's audit log"). The Vault's "own line" comes from its journal. `certifiedUse`
 * derives the same kind of line from the masters' record of the task, so that the two can be compared.
 */
import * as z from 'zod';
import type { FeeShares } from '../../economy/settlement.ts';
import type { Genesis } from '../../governance/genesis.ts';
import { computeOf, tablesUsed } from '../../plan/plan.ts';
import type { TaskRecord, VaultPart } from '../../task/task-record.ts';
import { isHeld, isReleased } from '../../task/task-stages.ts';
import { isTerminal } from '../common/lifecycle.ts';
import { questionOf } from '../permissions/requests.ts';
import { feeSplitOf } from '../settlement/fee-split.ts';
import { Incident } from './incidents.ts';

/**
 * - failed: the task ended without an answer.
 * - missed: the task went on without this Vault.
 * - unknown: the Vault has ended the task, and lacks the masters' record of that end.
 */
export const useOutcomes = [
  'running',
  'answered',
  'failed',
  'missed',
  'refused',
  'needs-approval',
  'declined',
  'unknown',
] as const;
type UseOutcome = (typeof useOutcomes)[number];

const amount = z.string().regex(/^\d+$/);

/** The kinds of enclave to which a Vault hands a task's records. */
export const openingKinds = ['slice', 'helper', 'review'] as const;
export type OpeningKind = (typeof openingKinds)[number];

/** The masters' values by the names of their fields. Null stands for one that they lack. */
const CertifiedValues = z.record(z.string(), z.union([z.string(), z.number(), z.array(z.string()), z.null()]));
export type CertifiedValues = z.infer<typeof CertifiedValues>;

export const VaultUse = z.object({
  uid: z.string(),
  /**
   * In milliseconds since 1970. The Vault's own line has the time at which the Vault saw the task.
   * Any other has the time of its admission, or 0 if that is not known.
   */
  time: z.int(),
  submitter: z.string(),
  usage: z.string(),
  tables: z.array(z.string()),
  /** The budget that the task spent here, or holds while it runs. */
  microRho: amount,
  outcome: z.enum(useOutcomes),
  /** The line will not change any more. */
  isFinal: z.boolean(),
  /** As `namespace/name`. */
  task: z.string().optional(),
  class: z.string().optional(),
  round: z.int().optional(),
  /**
   * The SQL text, which is only the submitter's claim. Only the plan runs
   * (docs/design/governance.md, "Owners see the plan").
   */
  sql: z.string().optional(),
  sqlPlan: z.string().optional(),
  /** For a task that is no report, its terms as JSON, with a program's digest for its code. */
  terms: z.string().optional(),
  partners: z.array(z.string()).optional(),
  code: z.string().optional(),
  reason: z.string().optional(),
  /** In base units of SYM, once the line is final. */
  earnings: amount.optional(),
  /** The columns that the task reads, as the Vault itself resolved them. */
  reads: z.array(z.object({ table: z.string(), column: z.string() })).optional(),
  /** The Vault's budget for the usage, in micro-rho. */
  limit: amount.optional(),
  /** The digest of the task as the Vault checked it. Only the Vault's own line has one. */
  computation: z.string().optional(),
  /**
   * The masters' values for two fields that may differ from the Vault's without any fault. Masters
   * record their own time, and may charge budget for a slice that read nothing.
   */
  certified: z.object({ time: z.int().exactOptional(), microRho: amount.exactOptional() }).optional(),
  /** Set if the masters contradict the Vault's journal: when they first did, and their values. */
  difference: z.object({ time: z.int(), certified: CertifiedValues }).optional(),
});
export type VaultUse = z.infer<typeof VaultUse>;

const REFUSED_AS: Readonly<Record<string, UseOutcome>> = {
  ApprovalPending: 'needs-approval',
  ApprovalExpired: 'needs-approval',
  ApprovalDeclined: 'declined',
};

const outcomeOf = (record: TaskRecord, part: VaultPart): Pick<VaultUse, 'outcome' | 'code' | 'reason'> => {
  const { state, rejection, survivors } = record;
  if (part.refusal) {
    const { code, message } = part.refusal;
    return { outcome: REFUSED_AS[code] ?? 'refused', code, reason: message };
  }
  if (state === 'timed_out') return { outcome: 'failed', code: 'TimedOut' };
  if (state === 'rejected') return { outcome: 'failed', code: rejection?.code ?? 'Rejected' };
  if (record.evidence === undefined) return { outcome: 'running' };
  const isInResult = survivors?.includes(part.vault) ?? isReleased(part);
  return { outcome: isInResult ? 'answered' : 'missed' };
};

/**
 * The budget that the part spent or holds. A slice that had an enclave is charged even without a
 * release (B2).
 */
const microRhoOf = ({ release, enclave, reservedMicroRho = 0n }: VaultPart, outcome: UseOutcome): bigint => {
  const withoutRelease = enclave || outcome === 'running' ? reservedMicroRho : 0n;
  return release?.microRho ?? withoutRelease;
};

/**
 * The Vault's earnings from a task. An enterprise is paid once for a task, so its Vaults that
 * delivered have equal parts of that.
 */
const earningsOf = (record: TaskRecord, part: VaultPart, shares: FeeShares, genesis: Genesis): bigint => {
  if (!isReleased(part)) return 0n;
  // The enterprise may also run a master, whose share is not the Vault's.
  const { credits } = feeSplitOf(record, shares, { ...genesis, masters: [] });
  const paid = credits.find(({ account }) => account === part.enterprise)?.amount ?? 0n;
  const delivered = record.parts.filter((one) => isReleased(one) && one.enterprise === part.enterprise);
  return paid / BigInt(delivered.length);
};

const termsOf = ({ spec: { query, compute, train }, plan }: TaskRecord): string => {
  const program = computeOf(plan)?.program;
  const withDigest = (key: string, value: unknown) =>
    key === 'code' && program?.kind === 'module' ? program.digest : value;
  return JSON.stringify({ query, compute, train }, withDigest);
};

/** The fields that say what the task asked. `rowsTerms` is the section that takes SQL's rows. */
const statementFields = (
  record: TaskRecord,
  rowsTerms: string | undefined,
): Pick<VaultUse, 'sql' | 'sqlPlan' | 'terms'> => {
  const { sql, sqlPlan } = record.spec;
  if (sqlPlan === undefined) return { terms: termsOf(record) };
  return rowsTerms ? { sql, sqlPlan, terms: rowsTerms } : { sql, sqlPlan };
};

/**
 * Derives the line of a Vault's log from the masters' record. Returns undefined if the task did not
 * ask this Vault, or is still held. `shares` are those of the task's policy. Without them the line
 * has no earnings.
 */
export const certifiedUse = (
  record: TaskRecord,
  vault: string,
  genesis: Genesis,
  shares: FeeShares | undefined,
): VaultUse | undefined => {
  const { spec, plan } = record;
  const part = record.parts.find((one) => one.vault === vault);
  if (!part || isHeld(record)) return undefined;
  const { terms, partners } = questionOf(spec, vault);
  const ending = outcomeOf(record, part);
  const isPaid = record.batch !== undefined || !record.charge;
  const isFinal = part.refusal !== undefined || (isTerminal(record.state) && isPaid);
  return {
    uid: record.uid,
    time: record.history[0]?.time ?? 0,
    submitter: spec.submitter,
    usage: spec.usage,
    tables: plan ? tablesUsed(plan, vault) : [],
    microRho: String(microRhoOf(part, ending.outcome)),
    ...ending,
    isFinal,
    task: `${record.namespace}/${record.name}`,
    class: spec.class,
    round: spec.round?.number,
    ...statementFields(record, terms),
    partners,
    earnings: isFinal && shares ? String(earningsOf(record, part, shares, genesis)) : undefined,
  };
};

const UseFilter = z.strictObject({
  /** In milliseconds since 1970. `until` is not included. */
  since: z.int().optional(),
  until: z.int().optional(),
  submitter: z.string().max(66).optional(),
  table: z.string().max(200).optional(),
  column: z.string().max(200).optional(),
  outcome: z.enum(useOutcomes).optional(),
  /** A task's uid, its name, or `namespace/name`. */
  task: z.string().max(320).optional(),
});
export type UseFilter = z.infer<typeof UseFilter>;

/** The lines come newest first. */
export const UseQuery = UseFilter.extend({
  /** The last line of the page before. */
  after: VaultUse.pick({ time: true, uid: true }).optional(),
  limit: z.int().min(1).optional(),
  /** `lines` adds each final line's proof. `journal` also checks the whole journal first. */
  verify: z.enum(['lines', 'journal']).optional(),
});
export type UseQuery = z.infer<typeof UseQuery>;

/** A line as a Vault prints it. */
export const ListedUse = VaultUse.extend({
  /** The request for approval that the task left, as it stands today. */
  request: z.object({ number: z.int(), state: z.string(), reason: z.string().optional() }).optional(),
  incident: Incident.optional(),
  /** Each time that the Vault handed out records. Absent in the stored lines of release 6 and earlier. */
  openings: z.array(z.object({ time: z.int(), by: z.enum(openingKinds) })).optional(),
  /** The Vault stored the noised output at this time, and it may have left from then on. */
  outputTime: z.int().optional(),
  /** The masters' certified leaf of the task, in the form of `encodeTaskProof`. */
  proof: z.string().optional(),
  /** The reason why the line is not the one in the Vault's journal. */
  journalProblem: z.string().optional(),
});
export type ListedUse = z.infer<typeof ListedUse>;
