import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { asRoastery, sqlAnswersOf } from '../../../tools/demo/report.ts';
import { recipes } from '../../sql/recipes.ts';
import { expectNearTruth } from '../examples/sql.ts';
import { scenario } from '../installation/scenario.ts';
import { MAX_EPSILON } from '../installation/script.ts';
import { system } from '../installation/system.ts';

export const recipesScenario = scenario('the recipes of SQL', () => {
  test('as one report, all sixteen are near their truth', async () => {
    const file = join(system.group.folder, 'recipes.sql');
    const statements = recipes().map(({ title, sql }) => `-- ${title}\n${sql}`);
    await writeFile(file, statements.join('\n'));
    await asRoastery(system, 'sql', '-f', file, '--epsilon', `${MAX_EPSILON}`, '--name', 'recipes');
    const answers = await sqlAnswersOf(system, 'recipes');
    expect(answers).toHaveLength(16);
    await expectNearTruth(system.data, answers, 0.15);
  });
});
