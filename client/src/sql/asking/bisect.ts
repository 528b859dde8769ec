const LEAST_RHO = 1e-6;
/** Ends the search, once the two ends are this close. */
const PRECISION = 1.01;

/** The least rho that is enough, and `most` if none up to it is. More rho must never be worse. */
export const leastRhoFor = (isEnough: (rho: number) => boolean, most: number): number => {
  let low = LEAST_RHO;
  let high = most;
  if (!isEnough(high)) return most;
  while (high > low * PRECISION) {
    const middle = Math.sqrt(low * high);
    if (isEnough(middle)) high = middle;
    else low = middle;
  }
  return high;
};
