/**
 * Puts the masters' record of a task beside the Vault's own (rule C5). The Vault knows the
 * statement, the time, the charge and whether it made an output. The masters add how the task ended
 * and what it earned.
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
  return { ...(isImpossible && { outcome }), ...(isSpent && BigInt(microRho) !== charge && { microRho }) };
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

/**
 * Merges the stored line with the masters' line, `theirs`. `theirs` has a `computation` if the
 * masters' record has a plan.
 */
export const mergedUse = (known: VaultUse | undefined, theirs: VaultUse, facts: OwnFacts, now: number): VaultUse => {
  const own = known?.computation === undefined ? undefined : known;
  // A master that lags has not resolved the task yet.
  if (own && theirs.computation === undefined && theirs.outcome === 'running') return own;
  const contradictions = {
    ...(own ? statementDifference(own, theirs) : theirs.difference?.certified),
    ...endingDifference(facts, theirs),
  };
  const { difference } = withDifference(known ?? theirs, contradictions, now);
  const isFinal = theirs.isFinal && !facts.isOpen;
  const microRho = String(facts.charge);
  const certified = {
    ...(own && { time: theirs.time }),
    ...(microRho !== theirs.microRho && { microRho: theirs.microRho }),
  };
  // A forked log could show the end of a task that goes on.
  const isOwnEnding = difference !== undefined || facts.isOpen;
  const ending = isOwnEnding && { outcome: ownOutcome(facts), code: undefined, reason: undefined };
  return {
    ...(own && difference ? own : theirs),
    ...(own && { time: own.time, reads: own.reads, limit: own.limit }),
    ...ending,
    computation: own?.computation,
    microRho,
    isFinal,
    earnings: isFinal ? theirs.earnings : undefined,
    certified: Object.keys(certified).length > 0 ? certified : undefined,
    difference,
  };
};
