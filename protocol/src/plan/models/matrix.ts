/**
 * Symmetric matrices of noised sums, sent as their upper triangle, row by row. An off-diagonal
 * entry stands for two entries and is multiplied by sqrt(2). The triangle then has the norm of the
 * whole matrix, and each of the two entries gets half the noise's variance.
 */
import { BIG_ONE, range, ROOT_TWO } from './fixed-point.ts';

export type Matrix = readonly (readonly bigint[])[];
/** The number of fractional bits in an inverse. */
export const INVERSE_BITS = 128n;

export const triangleSize = (size: number): number => (size * (size + 1)) / 2;
/** For size 3, the entries lie in the order (0,0), (0,1), (0,2), (1,1), (1,2), (2,2). */
export const triangleIndex = (size: number, i: number, j: number): number =>
  i <= j ? i * size - triangleSize(i) + j : j * size - triangleSize(j) + i;

/** Builds the full matrix, and undoes the factor sqrt(2), which is `ROOT_TWO / BIG_ONE`. */
export const fromUpperTriangle = (triangle: readonly bigint[], size: number): Matrix =>
  range(size).map((i) =>
    range(size).map((j) => (triangle[triangleIndex(size, i, j)]! * BIG_ONE) / (i === j ? BIG_ONE : BigInt(ROOT_TWO))),
  );

/**
 * Inverts by Gauss-Jordan elimination. Returns undefined if a pivot shows that the matrix is not
 * safely positive definite.
 */
const tryInvert = (matrix: Matrix, ridge: bigint): Matrix | undefined => {
  const rows = matrix.map((row, i) => row.map((value, j) => (i === j ? value + ridge : value) << INVERSE_BITS));
  for (const [k, pivotRow] of rows.entries()) {
    const pivot = pivotRow[k]!;
    if (2n * pivot < ridge << INVERSE_BITS) return undefined;
    // The inversion is in place: column k now takes the role of the identity matrix's column k.
    pivotRow[k] = 1n << INVERSE_BITS;
    for (let j = 0; j < pivotRow.length; j++) pivotRow[j] = (pivotRow[j]! << INVERSE_BITS) / pivot;
    for (const row of rows) {
      if (row === pivotRow) continue;
      const factor = row[k]!;
      row[k] = 0n;
      for (let j = 0; j < row.length; j++) row[j]! -= (factor * pivotRow[j]!) >> INVERSE_BITS;
    }
  }
  return rows;
};

/**
 * Inverts the matrix with `ridge` added to its diagonal. If noise has made the matrix indefinite,
 * the ridge is doubled until it can be inverted.
 */
export const ridgeInverse = (matrix: Matrix, ridge: bigint): Matrix =>
  tryInvert(matrix, ridge) ?? ridgeInverse(matrix, 2n * ridge);
