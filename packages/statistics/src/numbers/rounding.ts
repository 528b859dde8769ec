/** Rounds to a whole number in one direction, without being misled by floating-point error. */

/** 100 * 0.07 is 7.000000000000001, and must not be rounded up to 8. */
const TOLERANCE = 1e-9;

export const roundUp = (value: number): number => Math.ceil(value - TOLERANCE);
export const roundDown = (value: number): number => Math.floor(value + TOLERANCE);
