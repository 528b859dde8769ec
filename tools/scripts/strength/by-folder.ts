/** Prints shares, such as those of covered branches, for each folder and for all together. */
import { dirname } from 'node:path';

export interface FileScore {
  readonly file: string;
  readonly passed: number;
  readonly total: number;
}

const lineOf = (name: string, scores: readonly FileScore[]): string => {
  const passed = scores.reduce((sum, score) => sum + score.passed, 0);
  const total = scores.reduce((sum, score) => sum + score.total, 0);
  const share = `${Math.floor((100 * passed) / Math.max(total, 1))} %`;
  return `${share.padStart(5)}${`${passed} of ${total}`.padStart(16)}  ${name}`;
};

export const byFolder = (scores: readonly FileScore[]): string => {
  const counted = scores.filter(({ total }) => total > 0);
  const folders = Map.groupBy(counted, ({ file }) => dirname(file));
  const lines = [...folders.keys()].toSorted().map((folder) => lineOf(folder, folders.get(folder)!));
  return [...lines, lineOf('all', counted)].join('\n');
};
