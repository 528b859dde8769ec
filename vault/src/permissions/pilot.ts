/**
 * The limits of a Vault in a pilot, which is a group without enclave hardware (rules A4, C5).
 * Anybody can forge an attestation there, and the masters may certify anything. So the Vault
 * believes only its genesis, manifest, clock and journal. It knows its own pods by their TLS
 * certificates.
 */
import { isPilot, periodsAYear, Policy, usages, type Genesis, type Usage } from '@scs/protocol/governance';
import { Plan } from '@scs/protocol/plan';
import { ruleFor, TaskSpec, type VaultSpec } from '@scs/protocol/resources';
import { specProblem, subjectLimit, wholeMicroRho } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import * as z from 'zod';
import type { ReserveRequest } from '../store/tasks/task-steps.ts';
import { refusal, type Refusal } from '../refusal.ts';

/** The allow-list. A field that plans gain later is refused until it is listed here. */
const PilotPlan = Plan.pick({
  domain: true,
  usage: true,
  crossed: true,
  vault: true,
  count: true,
  where: true,
  group: true,
  measures: true,
  sql: true,
  cellsPerSubject: true,
  epsilon: true,
  microRho: true,
  minimumResultCardinality: true,
  overlapBound: true,
  priceFactor: true,
}).extend({
  // Without the cap, one person's records could decide whether a slice fails.
  recordCap: z.int(),
  compute: z
    .strictObject({
      program: z.looseObject({ kind: z.literal('training') }),
      output: z.looseObject({ kind: z.literal('vector') }),
      round: z.looseObject({}).optional(),
    })
    .optional(),
});

/** Outside a pilot the masters check these fields, and the resolution of a plan relies on that. */
const Certified = z.object({
  uid: z.string().regex(/^[0-9a-f-]{1,64}$/),
  spec: TaskSpec,
  policy: Policy,
  history: z.array(z.object({ time: z.int().min(0) })),
  epoch: z.int().min(0),
  replenished: z.int().min(0).optional(),
  vaultPart: z.bigint().min(0n).optional(),
});

export const NOT_IN_PILOT = refusal(
  'NotInPilot',
  "a pilot's Vault answers only queries and built-in models, with its whole noise: joins across Vaults, audiences, programs and challenges need a group with enclaves",
);

export const pilotRefusal = (record: TaskRecord, policy: Policy): Refusal | undefined => {
  const { spec, plan } = record;
  if (!PilotPlan.safeParse(plan).success) return NOT_IN_PILOT;
  const isWellFormed = Certified.safeParse({ ...record, policy }).success;
  if (!isWellFormed) return refusal('SpecInvalid', 'the task or its policy is malformed');
  const { round: _round, ...submitted } = spec;
  const problem = specProblem(submitted, policy, { isFree: true });
  return problem === undefined ? undefined : refusal('SpecInvalid', problem);
};

/** Returns the manifest's limit on a usage for one period, in micro-rho, if it has one. */
export const ownersLimit = ({ limits }: VaultSpec, usage: Usage): bigint | undefined => {
  const ownerLimit = limits.find((limit) => limit.usage === usage)?.microRho;
  return ownerLimit === undefined ? undefined : wholeMicroRho(ownerLimit);
};

const periodCountOf = ({ privacy: { yearlyLimit } }: Policy): number => (yearlyLimit ? periodsAYear(yearlyLimit) : 0);

const MONTHS_PER_QUARTER = 3;

/** Returns the start of the calendar quarter, or of the year if the policy has no quarters. */
const periodStartAt = (now: Date, policy: Policy): number => {
  const isQuarterly = periodCountOf(policy) > 1;
  const month = now.getUTCMonth();
  const firstMonth = isQuarterly ? month - (month % MONTHS_PER_QUARTER) : 0;
  return Date.UTC(now.getUTCFullYear(), firstMonth);
};

/** Returns what all tasks of a calendar year may take together, in micro-rho. */
export const pilotYearLimit = ({ policy }: Genesis, manifest: VaultSpec): bigint => {
  const { vaultsPerPerson = 1 } = policy.privacy;
  const periodLimits = usages.map((usage) =>
    subjectLimit(policy, usage, vaultsPerPerson, ownersLimit(manifest, usage)),
  );
  return BigInt(periodCountOf(policy)) * periodLimits.reduce((sum, limit) => sum + limit);
};

/**
 * Returns a reservation's times and yearly limits. The task's `policy` only says whether a share is
 * for a quarter or for the year.
 */
export const pilotTerms = (
  genesis: Genesis,
  manifest: VaultSpec,
  policy: Policy,
  { submitter, usage }: Pick<ReserveRequest, 'submitter' | 'usage'>,
): Pick<ReserveRequest, 'time' | 'periodStart' | 'yearLimits'> => {
  const now = new Date();
  const yearLimit = pilotYearLimit(genesis, manifest);
  const ownerLimit = ownersLimit(manifest, usage);
  const percent = ruleFor(manifest, submitter)?.budgetPercent;
  return {
    time: now.getTime(),
    periodStart: periodStartAt(now, policy),
    yearLimits: {
      all: yearLimit,
      ...(ownerLimit !== undefined && { usage: BigInt(periodCountOf(genesis.policy)) * ownerLimit }),
      ...(percent !== undefined && { submitter: (yearLimit * BigInt(percent)) / 100n }),
    },
  };
};

const NEEDS_ENCLAVES = ['matching', 'sharedNoise', 'receipts', 'activation'] as const;

export const pilotManifestProblem = (genesis: Genesis, manifest: VaultSpec): string | undefined => {
  const fields: string[] = NEEDS_ENCLAVES.filter((field) => manifest[field] !== undefined);
  if (manifest.programs && manifest.programs.allow !== 'none') fields.push('programs');
  return isPilot(genesis) && fields.length > 0
    ? `this group is a pilot, and has no enclaves: remove spec.${fields.join(' and spec.')}`
    : undefined;
};
