/**
 * Follows the tutorials as a new user: the demo, the first question, and the tour, which runs the
 * commands of the three stories.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { down } from '../../tools/cluster/cluster.ts';
import { groupFolder, repository } from '../../tools/demo/folders.ts';
import { assertNoDemo } from '../../tools/demo/resume.ts';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { run } from '../../tools/scripts/host/run.ts';
import { shellBlocksOf } from '../group/shell-blocks.ts';

const TIMEOUT_MS = 30 * 60_000;
/** The three lines that the demo asks its reader to paste. */
const SHELL_SETUP = /^cd .*\nexport PATH=.*\nexport KUBECONFIG=.*$/m;

const make = (target: string): Promise<string> => run('make', [target], { cwd: repository, timeoutMs: TIMEOUT_MS });

const paste = async (setup: string, block: string): Promise<string> => {
  const printed = await run('bash', ['-e', '-o', 'pipefail', '-c', `${setup}\n${block}`], { timeoutMs: TIMEOUT_MS });
  say(printed);
  return printed;
};

const askFirstQuestion = async (setup: string): Promise<void> => {
  const blocks = await shellBlocksOf(join(repository, 'docs/start/first-question.md'));
  const printed = await paste(setup, blocks.join('\n'));
  assert.match(printed, /^under_45,\d+,/m);
  assert.match(printed, /^under_45 +\d/m);
  assert.match(printed, /^2017-10-01 +\d/m);
};

const applyReadmeTask = async (setup: string): Promise<void> => {
  const readme = readFileSync(join(repository, 'README.md'), 'utf8');
  // The first manifest, and the paragraph of commands after it.
  const [, manifest, commands] = /```yaml\n(.*?)```\n\n(.*?)\n\n/s.exec(readme)!;
  writeFileSync(join(groupFolder('demo'), 'task.yaml'), manifest!);
  assert.match(await paste(setup, commands!), /^under_45,\d+,/m);
};

export const tryTutorials = async (): Promise<void> => {
  await assertNoDemo();
  try {
    const narration = await step('make demo', () => make('demo'));
    const setup = SHELL_SETUP.exec(narration)?.[0];
    assert.ok(setup, 'The demo printed no commands to paste.');
    await step('docs/start/first-question.md', () => askFirstQuestion(setup));
    await step("the README's Task", () => applyReadmeTask(setup));
    say(await step('make tour', () => make('tour')));
  } finally {
    await down();
  }
};
