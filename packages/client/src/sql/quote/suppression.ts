/** Explains why cells are suppressed although they reach the task's own minimum (rules S5, B1). */
import type { Plan } from '@scs/protocol/plan';
import type { TaskSpec } from '@scs/protocol/resources';

export interface Suppression {
  /** Cells whose noisy count is below this are suppressed. */
  readonly below: number;
  /** The explanation, if the threshold is higher than the task asked for. */
  readonly why?: string;
}

export const suppressionOf = (
  { privacy }: { readonly privacy: Pick<TaskSpec['privacy'], 'minimumResultCardinality'> },
  { minimumResultCardinality: minimum, overlapBound }: Pick<Plan, 'minimumResultCardinality' | 'overlapBound'>,
): Suppression => {
  const asked = privacy.minimumResultCardinality;
  const below = minimum * overlapBound;
  if (below <= asked) return { below };
  const reasons = [
    ...(minimum > asked ? [`the policy asks for at least ${minimum}`] : []),
    ...(overlapBound > 1
      ? [`up to ${overlapBound} Vaults may count the same person, so the minimum is multiplied by ${overlapBound}`]
      : []),
  ];
  return {
    below,
    why: `Cells below ${below} are suppressed, though the task's minimum is ${asked}: ${reasons.join('; ')}.`,
  };
};
