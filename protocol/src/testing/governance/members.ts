/** Test members of a mask set, with fake secrets, and the messages that they send. */
import { fromHex } from '../../core/encoding/bytes.ts';
import type { Addend } from '../../task/masked-sums/add-masked.ts';
import { commitTo, type BlindedVector } from '../../task/masked-sums/curve.ts';
import { maskOutput, type Masked, type MaskTerms, type MaskSetMember } from '../../task/masked-sums/masking.ts';
import { digestOf } from '../keys.ts';

export const membersOf = (count: number, set = digestOf('set')): MaskSetMember[] =>
  Array.from({ length: count }, (_, index) => ({
    set,
    index,
    secrets: Array.from({ length: count }, (_unused, other) =>
      fromHex(digestOf(`pair ${Math.min(index, other)} ${Math.max(index, other)}`)),
    ),
  }));

export const addendOf = (
  output: BlindedVector,
  member: MaskSetMember,
  terms: MaskTerms,
): Addend & { readonly masked: Masked } => ({
  output: commitTo(output),
  masked: maskOutput(output, member, terms),
});
