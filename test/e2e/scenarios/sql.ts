import { writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { ownQuestion } from '../../../tools/demo/own-question.ts';
import { asRoastery, sqlAnswersOf } from '../../../tools/demo/report.ts';
import { recipes } from '../../sql/recipes.ts';
import { expectNearTruth } from '../examples/sql.ts';
import { scenario } from '../installation/scenario.ts';
import { MAX_EPSILON } from '../installation/script.ts';
import { system } from '../installation/system.ts';

export const ownQuestionScenario = scenario('the block that the demo prints last', () => {
  test('it asks a question of its own, in a fresh shell', async () => {
    const shell = { HOME: homedir(), PATH: '/usr/local/bin:/usr/bin:/bin' };
    const { code, stdout, stderr } = await tryRun('bash', ['-e', '-c', await ownQuestion(system)], { env: shell });
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^retail\.purchase .* 2017-01-01 to 2018-01-01/m);
    expect(stdout).toMatch(
      /^price +at most [\d.]+ SYM[^]*^45_and_over +\d+ +(±|\d+ to )[^]*answered by 3 of 3 Vaults[^]*escrow/im,
    );
  });
});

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
