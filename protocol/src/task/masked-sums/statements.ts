/** The public parts of a masked sum (rule M3): the set, the aggregator's reports, and the proof. */
import * as z from 'zod';
import { Hex32, Signature } from '../../core/schemas.ts';
import { MAX_MEMBERS } from './masking.ts';

const vault = z.string().min(3).max(128);
const setNumber = z.int().min(1);

/**
 * The enclaves that mask their outputs together (`rules/execution/mask-set.ts`). The stages are:
 * - open: the sum can't be unmasked yet, and the next set may have fewer Vaults;
 * - closed: the aggregator holds all outputs, and the members send it the keys to unmask the sum;
 * - fixed: no Vault can leave, so the outputs carry only masks that cancel in the sum.
 */
export const MaskSet = z.strictObject({
  number: setNumber,
  stage: z.enum(['open', 'closed', 'fixed']),
  /** The log time at which it was certified, in milliseconds. */
  since: z.int().min(0),
  /** One member for each surviving Vault, in the same order. */
  members: z.array(z.strictObject({ vault, signKey: Hex32, sealKey: Hex32 })).max(MAX_MEMBERS),
  /** The masks of an earlier set did not cancel, so members commit to each pair mask. */
  itemized: z.literal(true).exactOptional(),
});
export type MaskSet = z.infer<typeof MaskSet>;

const DropCode = z.enum(['OutputMissing', 'OutputMisfit', 'MasksDisputed']);
export type DropCode = z.infer<typeof DropCode>;

/**
 * The aggregator's finding about a set, signed by its enclave: it holds all outputs (`complete`),
 * the masks don't cancel (`uneven`), or some Vaults are to be left out (`drop`).
 */
export const SetReport = z.strictObject({
  task: z.string().max(64),
  set: setNumber,
  finding: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('complete') }),
    z.strictObject({ kind: z.literal('uneven') }),
    z.strictObject({ kind: z.literal('drop'), code: DropCode, vaults: z.array(vault).min(1).max(MAX_MEMBERS) }),
  ]),
});
export type SetReport = z.infer<typeof SetReport>;

/** A member's commitment to its pair masks, and the digest of all that it sent the aggregator. */
const SignedMasks = z.strictObject({ masks: Hex32, sent: Hex32, signature: Signature });
export type SignedMasks = z.infer<typeof SignedMasks>;

/** The proof of the sum, which is part of the aggregate's evidence. */
export const SumProof = z.strictObject({
  set: setNumber,
  /** The sum of the released commitments, which the sealed result opens. */
  commitment: Hex32,
  members: z.array(SignedMasks).min(1).max(MAX_MEMBERS),
});
export type SumProof = z.infer<typeof SumProof>;
