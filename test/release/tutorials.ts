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
import { signIn } from '../../tools/demo/stories/stories.ts';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { run } from '../../tools/scripts/host/run.ts';
import { shellBlocksOf } from '../group/shell-blocks.ts';

const TIMEOUT_MS = 30 * 60_000;
/** The first line that the demo asks its reader to paste. */
const SHELL_SETUP = /^source .*$/m;
const PAGE_HOST = /^Ann's page is at https:\/\/([^/]+)/m;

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
  // The truth is near 1,170. It needs the records and consents of those who bought no coffee.
  assert.match(printed, /^unknown,1[12]\d\d,/m);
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

/** Up to Kubernetes 1.35, a default cluster has no such policy. */
const STOP_STAMPING = 'kubectl --kubeconfig admin.kubeconfig delete mutatingadmissionpolicy scs-stamp-submitter';

const signInAsAnn = async (narration: string): Promise<void> => {
  const host = PAGE_HOST.exec(narration)?.[1];
  assert.ok(host, "The tour printed no address of Ann's page.");
  await signIn(groupFolder('demo'), host);
};

export const tryTutorials = async (): Promise<void> => {
  await assertNoDemo();
  try {
    const narration = await step('make demo', () => make('demo'));
    const setup = SHELL_SETUP.exec(narration)?.[0];
    assert.ok(setup, 'The demo printed no commands to paste.');
    await step('docs/start/first-question.md', () => askFirstQuestion(setup));
    await step("the README's Task", () => applyReadmeTask(setup));
    await paste(setup, STOP_STAMPING);
    const tour = await step('make tour', () => make('tour'));
    say(tour);
    await step("Ann's page, after the tour has ended", () => signInAsAnn(tour));
  } finally {
    await down();
  }
};
