import { discreteLaplace, queryScale } from '../../privacy/laplace.ts';

/** Noises the output of a plan without measures. Cell i gets draw i. */
export const noiseCells = (
  seed: Uint8Array,
  cells: readonly bigint[],
  cellsPerSubject: number,
  epsilon: bigint,
): bigint[] => {
  const scale = queryScale(cellsPerSubject, epsilon);
  return cells.map((count, index) => count + discreteLaplace(seed, index, scale));
};
