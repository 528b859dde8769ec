/**
 * Proposals, the masters' votes, and their records in the log (rule G5). A proposal is plain JSON,
 * because it travels in a Kubernetes object.
 */
import * as z from 'zod';
import { CatalogueChange } from '../catalogue/catalogue-change.ts';
import { Admission, ChipsChange, Dismissal, SubmitterKeyChange } from './membership.ts';
import { usages, type Policy } from './policy.ts';
import { Seat } from './seat.ts';
import { Address } from '../core/schemas.ts';
import { Homes, MasterNumbers } from './homes.ts';

const hex = (bytes: number) =>
  z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), `must be ${2 * bytes} lowercase hex digits`);
const name = z
  .string()
  .regex(/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/, 'must be lowercase letters, digits and dashes, at most 63');
const line = z.string().regex(/^[^\p{Cc}\p{Cf}\p{Cs}\u2028\u2029]*$/u, 'must be printable and on one line');
const commit = z
  .string()
  .regex(/^(?:[0-9a-f]{40}|[0-9a-f]{64})$/, 'must be the whole name of a commit, as git rev-parse prints it');
const NO_VALUE = 'must be a whole number, or stand in quotes';
const parameterValue = z.union([line.max(4000), z.int(NO_VALUE)], NO_VALUE);

export const MAX_CATALOGUE_CHANGES = 200;
/** The epoch ends as soon as the proposal is accepted. */
const closeEpoch = z.literal(true).exactOptional();

export const Change = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('policy'),
    /** The new values by parameter name, both written as in a genesis file. */
    set: z.record(line.max(100), parameterValue).exactOptional(),
    /** The images to allow, and below, those to retire. */
    allow: z
      .array(z.strictObject({ measurement: hex(48), source: commit.exactOptional() }))
      .max(32)
      .exactOptional(),
    allowHostData: z
      .array(z.strictObject({ hostData: hex(32), source: commit.exactOptional() }))
      .max(32)
      .exactOptional(),
    retire: z.array(hex(48)).max(32).exactOptional(),
    retireHostData: z.array(hex(32)).max(32).exactOptional(),
    /** A protocol version that begins together with this policy, so that an upgrade is one vote. */
    protocol: z.int().min(4).exactOptional(),
    closeEpoch,
  }),
  z.strictObject({
    kind: z.literal('catalogue'),
    changes: z.array(CatalogueChange).min(1).max(MAX_CATALOGUE_CHANGES),
    closeEpoch,
  }),
  z.strictObject({ kind: z.literal('replenish'), usage: z.enum(usages) }),
  z.strictObject({ kind: z.literal('protocol'), version: z.int().min(2) }),
  Seat.extend({ kind: z.literal('master'), terms: Seat.shape.terms.extend({ generation: z.int().min(1) }) }),
  Admission,
  Dismissal,
  ChipsChange,
  SubmitterKeyChange,
  z.strictObject({ kind: z.literal('homes'), homes: Homes, closeEpoch }),
  z.strictObject({ kind: z.literal('actorHomes'), actor: Address, homes: MasterNumbers, closeEpoch }),
  z.strictObject({ kind: z.literal('closeEpoch') }),
]);
export type Change = z.infer<typeof Change>;
export type ChangeOf<K extends Change['kind']> = Extract<Change, { kind: K }>;

/** A name can be used only once in the life of a group. */
export const Proposal = z.strictObject({ name, reason: line.min(1).max(500), change: Change });
export type Proposal = z.infer<typeof Proposal>;

/** Returns the proposal, or a sentence that says why it is malformed. */
export const readProposal = (given: Readonly<Record<keyof Proposal, unknown>>): Proposal | string => {
  const { data, error } = Proposal.safeParse({ name: given.name, reason: given.reason, change: given.change });
  return error ? `${error.issues[0]!.path.join('.')}: ${error.issues[0]!.message}` : data;
};

/** The vote that a master signs with its durable `key`. It can enter the log until `expiry`. */
export const Ballot = z.strictObject({
  proposal: Proposal,
  key: hex(32),
  approve: z.boolean(),
  expiry: z.int().min(0),
});
export type Ballot = z.infer<typeof Ballot>;

export interface ProposalVote {
  readonly master: number;
  readonly key: string;
  readonly approve: boolean;
  readonly time: number;
}
/**
 * A proposal is `open` until a majority has `accepted` or `rejected` it, or it has `lapsed` without
 * one. An accepted proposal is `enacted` for the next epoch, or `refused` if it can't be applied.
 */
export const proposalStates = ['open', 'accepted', 'enacted', 'rejected', 'refused', 'lapsed'] as const;
export interface ProposalRecord {
  readonly proposal: Proposal;
  readonly state: (typeof proposalStates)[number];
  readonly votes: readonly ProposalVote[];
  /** Log time of its first vote. */
  readonly opened: number;
  /** One line for each thing that it changes. */
  readonly difference: readonly string[];
  /** Why it was refused. */
  readonly problem?: string;
  /** The first epoch in which it is in force. */
  readonly epoch?: number;
}

export interface PolicyRecord {
  readonly policy: Policy;
  /** The first epoch in which it is in force, and the log time at which that epoch began. */
  readonly epoch: number;
  readonly time: number;
  /**
   * The sum of all privacy budgets that had been granted when this policy came into force, and each
   * usage's number of replenishments by then (B1). A policy voted before protocol version 5 lacks
   * this field.
   */
  readonly granted?: { readonly microRho: bigint; readonly replenishments: Readonly<Record<string, number>> };
  /** Under a schedule, the quarters of its first year whose budgets have come and gone (B1). */
  readonly lapsedQuarters?: number;
  /** The proposals that made it, in the order in which they were applied. */
  readonly proposals: readonly {
    readonly name: string;
    readonly reason: string;
    readonly votes: readonly ProposalVote[];
  }[];
}
/** The policy of the genesis has no record in the state. */
export const firstPolicy = ({ policy, time }: Pick<PolicyRecord, 'policy' | 'time'>): PolicyRecord => ({
  policy,
  epoch: 0,
  time,
  proposals: [],
});
