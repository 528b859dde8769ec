/** A report of twenty statements beside one statement, on the demo's cluster. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Task } from '@scs/protocol/resources';
import { step } from '../../scripts/host/progress.ts';
import { recipes } from '../../../test/sql/recipes.ts';
import { median, seconds, times } from '../figures.ts';
import { stageOf, USAGE } from '../throughput/stage.ts';
import type { BenchReport } from '../report.ts';
import { watched } from '../watched.ts';

const FURTHER_STATEMENTS = ['brand', 'department', 'age_band', 'household_size'].map(
  (column) => `SELECT ${column}, sum(quantity) FROM retail.purchase GROUP BY 1;`,
);

export const sqlReport = async (runs: number, attach: boolean): Promise<BenchReport> => {
  const twenty = [...recipes().map(({ sql }) => sql), ...FURTHER_STATEMENTS];
  const { group, submitter, stop } = await stageOf(attach);
  const mark = Date.now().toString(36);
  try {
    await using tasks = await watched<KubeObject & Pick<Task, 'status'>>(submitter, scpKind('Task'), 'roastery');
    const timed = async (statements: readonly string[], name: string): Promise<number> => {
      const file = join(group.folder, 'bench-report.sql');
      await writeFile(file, statements.join('\n'));
      const who = ['-n', 'roastery', '--keys', group.keys('submitter-roastery'), '--kubeconfig', submitter];
      const [applied, answered] = await Promise.all([
        tasks.until(name, () => true).then(Date.now),
        tasks.until(name, ({ status }) => status?.result !== undefined).then(Date.now),
        group.symphony('sql', '-f', file, '--name', name, '--fresh', '--budget', '4%', '--usage', USAGE, ...who),
      ]);
      return answered - applied;
    };
    const samples: (readonly [one: number, all: number])[] = [];
    for (let run = 0; run < runs; run++)
      samples.push(
        await step(`one statement and twenty, run ${run + 1} of ${runs}`, async () => [
          await timed(twenty.slice(0, 1), `one-${mark}-${run}`),
          await timed(twenty, `twenty-${mark}-${run}`),
        ]),
      );
    const oneMs = median(samples.map(([ms]) => ms));
    const twentyMs = median(samples.map(([, ms]) => ms));
    return {
      name: 'sql-report',
      work: [
        `The embedded cluster with the demo's system and data. The first recipe alone, and the 16 recipes with four more statements in one Task. The median of ${runs} runs, from the Task's creation until its status has the result.`,
      ],
      tables: [
        {
          head: ['Task', 'apply to result', 'times'],
          rows: [
            ['one statement', seconds(oneMs), '1'],
            ['twenty statements', seconds(twentyMs), times(twentyMs, oneMs)],
          ],
        },
      ],
    };
  } finally {
    stop();
  }
};
