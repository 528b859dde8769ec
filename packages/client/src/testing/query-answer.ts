/** For tests: the answer to a Task whose result is given, without a proof. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { TaskResult } from '@scs/protocol/task';
import { aTask } from '@scs/protocol/testing/task.ts';
import { queryAnswer } from '../spec-query/answer.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';

/** Three Vaults answer at epsilon 0.5, unless `changes` say otherwise. */
export const aResult = (cells: TaskResult['cells'], changes: Partial<TaskResult> = {}): TaskResult => ({
  envelope: 'ab'.repeat(32),
  cells,
  vaults: 3,
  epsilon: 500_000n,
  cellsPerSubject: 1,
  ...changes,
});

/** The Task groups by age_group, unless the result's only cell is `all`. */
export const answerTo = (result: TaskResult, catalogue?: Catalogue): PrintableAnswer => {
  const isGrouped = result.cells.some(({ label }) => label !== 'all');
  const spec = aTask()
    .asking({
      groupBy: isGrouped ? 'age_group' : undefined,
      measures: result.measures?.map(({ kind }) => ({
        kind,
        attribute: 'spend',
        ...(kind === 'quantile' && { rank: '0.5' }),
      })),
    })
    .spec();
  return queryAnswer({ metadata: { name: 'coffee' }, spec }, undefined, result, catalogue);
};
