/**
 * Cholesky whitening: a round measures z = B x, where the basis B makes the Hessian a multiple of
 * the identity. Noise is the same in all directions, so it costs least there. B is a lower
 * triangle, so z begins with the intercept's 1.
 *
 * x is a person's row of the design matrix (design.ts). A `basis` is B's triangle as a flat list,
 * row by row: [B00, B10, B11, B20, B21, B22, ...].
 */
import { range } from '../../models/fixed-point.ts';
import { triangleSize } from '../../models/matrix.ts';
import type { Measured } from '../estimator.ts';
import { hessianError } from '../numerics.ts';
import { eigenpairs, fromTriangle, inner, type Eigenpair, type Symmetric, type Vector } from '../symmetric.ts';

export const identityBasis = (size: number): number[] =>
  range(size).flatMap((i) => range(i + 1).map((j) => Number(i === j)));

/** Writes z, and returns |z|^2. */
export const whiten = (basis: Float64Array, x: Float64Array, z: Float64Array): number => {
  let index = 0;
  let square = 0;
  for (let i = 0; i < x.length; i++) {
    let sum = 0;
    for (let j = 0; j <= i; j++) sum += basis[index++]! * x[j]!;
    z[i] = sum;
    square += sum * sum;
  }
  return square;
};

/** A Cox model's trends lie beyond the stored triangle. There, B continues as the identity. */
const basisEntry = (basis: Vector, row: number, column: number): number => {
  if (row < column) return 0;
  return basis[triangleSize(row) + column] ?? Number(row === column);
};

/**
 * Returns the columns of B. Column j is the change of z with entry j of x. Its product with a step
 * in the basis is the change of coefficient j.
 */
export const basisColumns = (basis: Vector, size: number): Vector[] =>
  range(size).map((column) => range(size).map((row) => basisEntry(basis, row, column)));

/** Returns the step in the basis that gives the coefficients these changes (back substitution). */
export const stepInBasis = (columns: readonly Vector[], changes: Vector): Vector => {
  const step = changes.map(() => 0);
  for (let i = step.length - 1; i >= 0; i--) {
    const column = columns[i]!;
    step[i] = (changes[i]! - inner(column, step)) / column[i]!;
  }
  return step;
};

/**
 * Eigenvalue shrinkage. By second-order perturbation theory, noise pushes each pair of eigenvalues
 * apart by its variance over their gap. This subtracts that repulsion, smoothed for small gaps.
 */
export const shrunkEigenpairs = (matrix: Measured, size: number): Eigenpair[] => {
  const pairs = eigenpairs(fromTriangle(matrix.values, size));
  const variance = hessianError(matrix) * hessianError(matrix);
  return pairs.map(({ value, vector }) => {
    const gaps = pairs.map((other) => value - other.value);
    const repulsion = gaps.reduce((sum, gap) => sum + (variance * gap) / (gap * gap + 2 * variance), 0);
    return { value: value - repulsion, vector };
  });
};

/** Keeps the Cholesky factor of a singular matrix invertible. */
const LEAST_PIVOT = 1e-9;

/** Solves lower y = right for the rows that `lower` has. */
const solveLower = (lower: readonly Vector[], right: Vector): number[] => {
  const solved: number[] = [];
  for (const [i, row] of lower.entries()) solved.push((right[i]! - inner(solved, row)) / row[i]!);
  return solved;
};

const cholesky = (matrix: Symmetric): Vector[] => {
  const lower: Vector[] = [];
  for (const [i, row] of matrix.entries()) {
    const leftOfDiagonal = solveLower(lower, row);
    const pivot = Math.max(row[i]! - inner(leftOfDiagonal, leftOfDiagonal), LEAST_PIVOT);
    lower.push([...leftOfDiagonal, Math.sqrt(pivot)]);
  }
  return lower;
};

/**
 * Returns the basis in which this Hessian is a multiple of the identity. `ridges` has a variance to
 * add to each entry of x, which limits how far the basis stretches it.
 */
export const nextBasis = (basis: Vector, hessian: Symmetric, ridges: Vector): number[] => {
  const indices = range(ridges.length);
  const columns = basisColumns(basis, ridges.length);
  const totalWeight = hessian[0]![0]!;
  const secondMoment = (i: number, j: number): number => {
    let moment = hessian[i]![j]! / totalWeight;
    for (const [k, column] of columns.entries()) moment += ridges[k]! * column[i]! * column[j]!;
    return moment;
  };
  // If the second moments of z are L L', the next basis is the inverse of L times B.
  const lower = cholesky(indices.map((i) => indices.map((j) => secondMoment(i, j))));
  const nextColumns = columns.map((column) => solveLower(lower, column));
  return indices.flatMap((i) => range(i + 1).map((j) => nextColumns[j]![i]!));
};
