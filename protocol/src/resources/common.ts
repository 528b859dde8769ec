import * as z from 'zod';
import { Hex, DigestHex, Decimal, Timestamp } from '../core/schemas.ts';

export const GROUP = 'scp.symphony.foundation';
export const VERSION = 'v1alpha1';
export const API_VERSION = `${GROUP}/${VERSION}`;

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

/** The fields of Kubernetes metadata that SCS reads, with RFC 3339 strings for times. */
export interface ObjectMeta {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
}
export interface Resource<Spec, Status> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  readonly spec: Spec;
  readonly status?: Status;
}

/**
 * The patterns of metav1.Condition. Only the API server enforces them, so programs can also read
 * objects that violate them.
 */
const conditionType = '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$';
const conditionReason = '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$';
export const Condition = z.object({
  type: z.string().min(1).max(64).meta({ pattern: conditionType }).describe('Kind of condition, in PascalCase.'),
  status: z.enum(['True', 'False', 'Unknown']).describe('Whether it is so.'),
  reason: z
    .string()
    .min(1)
    .max(64)
    .meta({ pattern: conditionReason })
    .describe('Stable PascalCase code; the same word in events, logs and metrics.'),
  message: z.string().max(2048).describe('One sentence for a person: what is so, and what to change.'),
  lastTransitionTime: Timestamp.describe('When the status last changed.'),
  observedGeneration: z.int().min(0).optional().describe('Generation of the spec that it is about.'),
});
export type Condition = z.infer<typeof Condition>;

/**
 * Proves that the masters certified a projection (N6). It holds two votes and a Merkle path from
 * the record to the state root.
 */
export const Proof = z.object({
  key: z.string().max(256).describe('Key of the certified state entry.'),
  value: Hex(32_768).describe(
    'Canonical bytes of the certified entry, in hex; empty where its digest stands for them.',
  ),
  digest: DigestHex.optional().describe('SHA3-256 of the certified entry, where value is empty.'),
  siblings: z.array(DigestHex).max(256).describe('Digests beside the path from the entry to the state root.'),
  head: z
    .object({
      genesis: DigestHex.describe('Digest of the genesis file (G7).'),
      generation: Decimal.describe('Generation of the group.'),
      height: Decimal.describe('Height of the block.'),
      stateRoot: DigestHex.describe('Root of the state after the block.'),
      block: DigestHex.describe('Digest of the block.'),
    })
    .describe('The proposal that the masters voted for.'),
  votes: z
    .array(
      z.object({
        master: z.int().min(0).max(2).describe('Index of the master.'),
        signature: Hex(64).describe('Ed25519 signature over the head.'),
      }),
    )
    .max(3)
    .describe('Votes of at least two masters.'),
});
