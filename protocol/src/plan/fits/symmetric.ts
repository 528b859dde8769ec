/**
 * Small symmetric matrices of doubles. IEEE 754 fixes every bit of a sum, a product, a quotient and
 * a root, and nothing else is used here, so a replay gives the same numbers (rule X3).
 */
import { range } from '../models/fixed-point.ts';
import { triangleIndex } from '../models/matrix.ts';

export type Vector = readonly number[];
export type Symmetric = readonly Vector[];
export interface Eigenpair {
  readonly value: number;
  readonly vector: Vector;
}

/** The dot product, over the length of `a`. */
export const inner = (a: ArrayLike<number>, b: ArrayLike<number>): number => {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i]! * b[i]!;
  return sum;
};
export const times = (matrix: Symmetric, vector: Vector): number[] => matrix.map((row) => inner(row, vector));
export const quadraticForm = (matrix: Symmetric, vector: Vector): number => inner(vector, times(matrix, vector));

/** Writes `weight` times x x' as an upper triangle (models/matrix.ts). Its norm is weight |x|^2. */
export const writeProducts = (x: ArrayLike<number>, weight: number, into: Float64Array): void => {
  let place = 0;
  for (let i = 0; i < x.length; i++) {
    into[place++] = weight * x[i]! * x[i]!;
    for (let j = i + 1; j < x.length; j++) into[place++] = Math.SQRT2 * weight * x[i]! * x[j]!;
  }
};

/** A triangle holds each off-diagonal entry times sqrt(2), so that it has the matrix's norm. */
export const fromTriangle = (triangle: Vector, size: number): Symmetric =>
  range(size).map((i) => range(size).map((j) => triangle[triangleIndex(size, i, j)]! / (i === j ? 1 : Math.SQRT2)));
export const toTriangle = (matrix: Symmetric): number[] =>
  matrix.flatMap((row, i) => row.slice(i).map((value, j) => (j === 0 ? value : Math.SQRT2 * value)));

/** Jacobi's method converges quadratically, and needs about eight sweeps for 33 rows. */
const SWEEPS = 12;

const rotateColumns = (rows: number[][], p: number, q: number, cosine: number, sine: number): void => {
  for (const row of rows) {
    const first = row[p]!;
    row[p] = cosine * first - sine * row[q]!;
    row[q] = sine * first + cosine * row[q]!;
  }
};

/**
 * One Jacobi rotation, in place: it makes entry (p, q) of `rows` zero. The columns of `basis` turn
 * along, and so become the eigenvectors.
 */
const rotateToZero = (rows: number[][], basis: number[][], p: number, q: number): void => {
  const rowP = rows[p]!;
  const rowQ = rows[q]!;
  if (rowP[q] === 0) return;
  // The cotangent is that of twice the angle. The tangent is that of the smaller solution.
  const cotangent = (rowQ[q]! - rowP[p]!) / (2 * rowP[q]!);
  const sign = cotangent < 0 ? -1 : 1;
  const tangent = sign / (Math.abs(cotangent) + Math.sqrt(cotangent * cotangent + 1));
  const cosine = 1 / Math.sqrt(tangent * tangent + 1);
  const sine = tangent * cosine;
  rotateColumns(rows, p, q, cosine, sine);
  rotateColumns(basis, p, q, cosine, sine);
  rows[p] = rowP.map((value, k) => cosine * value - sine * rowQ[k]!);
  rows[q] = rowP.map((value, k) => sine * value + cosine * rowQ[k]!);
};

/** Returns the eigenvalues in ascending order, with their unit vectors. */
export const eigenpairs = (matrix: Symmetric): Eigenpair[] => {
  const indices = range(matrix.length);
  const rows = matrix.map((row) => [...row]);
  const basis = indices.map((i) => indices.map((j) => Number(i === j)));
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    for (const q of indices) {
      for (let p = 0; p < q; p++) rotateToZero(rows, basis, p, q);
    }
  }
  return indices
    .map((i) => ({ value: rows[i]![i]!, vector: basis.map((row) => row[i]!) }))
    .toSorted((a, b) => a.value - b.value);
};

/** Returns the matrix with these eigenvectors and other eigenvalues, such as their inverses. */
export const withEigenvalues = (pairs: readonly Eigenpair[], change: (value: number) => number): Symmetric => {
  const entry = (i: number, j: number): number =>
    pairs.reduce((sum, { value, vector }) => sum + change(value) * vector[i]! * vector[j]!, 0);
  const indices = range(pairs.length);
  return indices.map((i) => indices.map((j) => entry(i, j)));
};
