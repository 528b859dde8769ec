/** Figures in advice are rounded up, so that a budget which is copied from it is enough. */
import { roundUp } from '@scs/statistics/numbers';

/** Keeps two significant digits. */
export const roundedUp = (number: number): number => {
  const unit = 10 ** (Math.floor(Math.log10(number)) - 1);
  return Number((roundUp(number / unit) * unit).toPrecision(2));
};

export const percent = (share: number): string => `${roundedUp(100 * share)}%`;
