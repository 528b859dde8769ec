/**
 * Puts the masters' record of a task beside the Vault's own (rule C5). The Vault knows the
 * statement, the time, the charge and whether it made an output. The masters add how the task ended
 * and what it earned.
 *
 * A `VaultUse` is a task's line in the log that the Vault's owners read. Its `computation` is a
 * digest of the task's terms and plan. Its `difference` keeps the values in which the masters have
 * contradicted the Vault.
 */
import type { CertifiedValues, VaultUse } from '@scs/protocol/rules';

export interface OwnFacts {
  /** In micro-rho. */
  readonly charge: bigint;
  /** The reservation is neither spent nor given back. */
  readonly isOpen: boolean;
  /** The charge can't be given back, because it is committed or a slice has read records. */
  readonly isSpent: boolean;
  readonly hasOutput: boolean;
}

const STATEMENT = [
  'task',
  'submitter',
  'usage',
  'tables',
  'class',
  'round',
  'sql',
  'sqlPlan',
  'terms',
  'partners',
  'computation',
] as const;
const REFUSALS: ReadonlySet<string> = new Set(['refused', 'needs-approval', 'declined']);

const statementDifference = (own: VaultUse, theirs: VaultUse): CertifiedValues => {
  if (own.computation === theirs.computation) return {};
  const fields = STATEMENT.filter((field) => JSON.stringify(own[field]) !== JSON.stringify(theirs[field]));
  return Object.fromEntries(fields.map((field) => [field, theirs[field] ?? null]));
};

/**
 * Returns what the masters say of a task's end that contradicts the Vault's facts. Honest masters
 * can lag, so a running task contradicts nothing. They also charge for an enclave that never opened
 * the snapshot, while a Vault that ended the task by its own clock does not.
 */
const endingDifference = (
  { charge, isSpent, hasOutput }: OwnFacts,
  { outcome, microRho }: VaultUse,
): CertifiedValues => {
  if (outcome === 'running') return {};
  const isImpossible = outcome === 'answered' ? !hasOutput : isSpent && REFUSALS.has(outcome);
  const contradictions: CertifiedValues = {};
  if (isImpossible) contradictions['outcome'] = outcome;
  if (isSpent && BigInt(microRho) !== charge) contradictions['microRho'] = microRho;
  return contradictions;
};

/**
 * Adds contradictions to a line. Each field keeps its first contradiction, so masters can neither
 * retract one nor fill a disk.
 */
export const withDifference = (use: VaultUse, contradictions: CertifiedValues, now: number): VaultUse => {
  const { time = now, certified = {} } = use.difference ?? {};
  const added = Object.entries(contradictions).filter(([field]) => !(field in certified));
  if (added.length === 0) return use;
  return { ...use, difference: { time, certified: { ...certified, ...Object.fromEntries(added) } } };
};

const ownOutcome = ({ isOpen, hasOutput }: OwnFacts): VaultUse['outcome'] => {
  if (isOpen) return 'running';
  return hasOutput ? 'answered' : 'failed';
};

/** Keeps the masters' time and charge where the line shows the Vault's own in their place. */
const overriddenValues = (theirs: VaultUse, microRho: string, hasOwnLine: boolean): VaultUse['certified'] => {
  const values: { time?: number; microRho?: string } = {};
  if (hasOwnLine) values.time = theirs.time;
  if (microRho !== theirs.microRho) values.microRho = theirs.microRho;
  return Object.keys(values).length > 0 ? values : undefined;
};

/**
 * Merges the stored line with the masters' line, `theirs`. `theirs` has a `computation` if the
 * masters' record has a plan.
 */
export const mergedUse = (known: VaultUse | undefined, theirs: VaultUse, facts: OwnFacts, now: number): VaultUse => {
  // A stored line is the Vault's own only if it has a computation.
  const own = known?.computation === undefined ? undefined : known;
  // A master that lags has not resolved the task yet.
  if (own && theirs.computation === undefined && theirs.outcome === 'running') return own;
  const contradictions = {
    ...(own ? statementDifference(own, theirs) : theirs.difference?.certified),
    ...endingDifference(facts, theirs),
  };
  const { difference } = withDifference(known ?? theirs, contradictions, now);

  // The masters' line is the base, unless they have contradicted the Vault's own.
  let line = own && difference ? own : theirs;
  if (own) line = { ...line, time: own.time, reads: own.reads, limit: own.limit };
  // A forked log could show the end of a task that goes on.
  const isOwnEnding = difference !== undefined || facts.isOpen;
  if (isOwnEnding) line = { ...line, outcome: ownOutcome(facts), code: undefined, reason: undefined };

  const isFinal = theirs.isFinal && !facts.isOpen;
  const microRho = String(facts.charge);
  return {
    ...line,
    computation: own?.computation,
    microRho,
    isFinal,
    earnings: isFinal ? theirs.earnings : undefined,
    certified: overriddenValues(theirs, microRho, own !== undefined),
    difference,
  };
};
