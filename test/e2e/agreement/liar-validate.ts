/**
 * A master that signs whatever it is shown, as long as it is a block. For tests: takes the place of
 * `log/blocks/validate-block.ts` in the liar's image.
 */
import {
  type ValidateBlockOptions,
  UNAVAILABLE,
  type BlockVerdict,
} from '../../../operator/src/master/log/blocks/validate-block.ts';

export { UNAVAILABLE };
export type { ValidateBlockOptions, BlockVerdict };
export const validateBlock = async ({ replica }: ValidateBlockOptions, bytes: Uint8Array): Promise<BlockVerdict> => {
  const evaluation = replica.evaluate(bytes);
  return evaluation.ok ? { ok: true, evaluated: evaluation.evaluated } : { ok: false, ...evaluation.fault };
};
