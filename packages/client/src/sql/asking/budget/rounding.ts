/** Figures in advice are rounded up, so that a budget which is copied from it is enough. */
import { roundUp } from '@scs/statistics/numbers';

/** Keeps two significant digits. */
export const roundedUp = (number: number): number => {
  const unit = 10 ** (Math.floor(Math.log10(number)) - 1);
  return Number((roundUp(number / unit) * unit).toPrecision(2));
};

export const percent = (share: number): string => `${roundedUp(100 * share)}%`;

/** The largest share of the budget that one Task may take. This one is rounded down, to a whole percent. */
export const largestShare = ({
  taskRho,
  epochRho,
}: {
  readonly taskRho: number;
  readonly epochRho: number;
}): number => {
  const share = Math.min(1, taskRho / epochRho);
  return Math.floor(100 * share) / 100 || share;
};
