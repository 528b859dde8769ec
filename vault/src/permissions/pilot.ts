/**
 * The tasks that a Vault takes in a pilot, which is a group without enclave hardware (rules A4, C5).
 * Anybody can forge an attestation there, and the masters may certify anything. So the Vault
 * believes only its genesis, manifest, clock and journal. It knows its own pods by their TLS
 * certificates.
 */
import { isPilot, Policy, type Genesis } from '@scs/protocol/governance';
import { planKinds } from '@scs/protocol/plan';
import { TaskSpec, type VaultSpec } from '@scs/protocol/resources';
import { specProblem } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import * as z from 'zod';
import { refusal, type Refusal } from '../refusal.ts';

const TERMS = {
  kind: true,
  domain: true,
  usage: true,
  crossed: true,
  vault: true,
  epsilon: true,
  microRho: true,
  minimumResultCardinality: true,
  overlapBound: true,
  priceFactor: true,
} as const;
/** Without the cap, one person's records could decide whether a slice fails. */
const capped = { recordCap: z.int() };
const training = {
  ...capped,
  compute: z.strictObject({
    program: z.looseObject({ kind: z.literal('training') }),
    output: z.looseObject({ kind: z.literal('vector') }),
    round: z.looseObject({}).optional(),
  }),
};

/** The allow-list. A kind or a field that plans gain later is refused until it is listed here. */
const PilotPlan = z.discriminatedUnion('kind', [
  planKinds.report.pick({ ...TERMS, sql: true, showsClearSums: true }).extend(capped),
  planKinds.query.pick({ ...TERMS, where: true, group: true, measures: true, cellsPerSubject: true }).extend(capped),
  planKinds.rows.pick({ ...TERMS, sql: true }).extend(training),
  planKinds.compute.pick({ ...TERMS, where: true }).extend(training),
]);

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

const NEEDS_ENCLAVES = ['matching', 'sharedNoise', 'receipts', 'activation'] as const;

export const pilotManifestProblem = (genesis: Genesis, manifest: VaultSpec): string | undefined => {
  const fields: string[] = NEEDS_ENCLAVES.filter((field) => manifest[field] !== undefined);
  if (manifest.programs && manifest.programs.allow !== 'none') fields.push('programs');
  return isPilot(genesis) && fields.length > 0
    ? `this group is a pilot, and has no enclaves: remove spec.${fields.join(' and spec.')}`
    : undefined;
};
