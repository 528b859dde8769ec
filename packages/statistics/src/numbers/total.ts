/** Adds from left to right. The last digits of stored results depend on that order. */

export const total = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);
