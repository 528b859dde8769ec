/** Tasks of the small installation, whose budgets pay for nearly exact answers. */
import { asRoastery } from '../../../tools/demo/report.ts';
import type { TaskManifest } from '../../../tools/demo/scenario.ts';
import type { CountResult } from '../examples/example.ts';
import { EXACT_EPSILON, FEWEST_PEOPLE } from './script.ts';
import { system } from './system.ts';

export const exact = (manifest: TaskManifest): TaskManifest => ({
  ...manifest,
  spec: {
    ...manifest.spec,
    privacy: { epsilon: `${EXACT_EPSILON}`, minimumResultCardinality: FEWEST_PEOPLE },
    maxFee: '200',
  },
});

export const countsOf = async (task: string): Promise<(number | undefined)[]> => {
  const { cells } = JSON.parse(await asRoastery(system, 'result', `task/${task}`, '-o', 'json')) as CountResult;
  return cells.map(({ count }) => count);
};
