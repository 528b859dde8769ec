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

/** A person with a clone. */
export interface Reader {
  /** Runs a script in the clone, and returns what it printed. Throws if a command fails. */
  readonly shell: (script: string) => Promise<string>;
  /** The folder with the keys of this reader's demo. */
  readonly demoFolder: string;
}
type Paste = (block: string) => Promise<string>;

const askFirstQuestion = async (paste: Paste): Promise<void> => {
  const blocks = await shellBlocksOf(join(repository, 'docs/start/first-question.md'));
  const printed = await paste(blocks.join('\n'));
  assert.match(printed, /^under_45,\d+,/m);
  // The truth is near 1,170. It needs the records and consents of those who bought no coffee.
  assert.match(printed, /^unknown,1[12]\d\d,/m);
  assert.match(printed, /^under_45 +\d/m);
  assert.match(printed, /^2017-10-01 +\d/m);
};

const applyReadmeTask = async (paste: Paste, demoFolder: string): Promise<void> => {
  const readme = readFileSync(join(repository, 'README.md'), 'utf8');
  // The first manifest, and the paragraph of commands after it.
  const [, manifest, commands] = /```yaml\n(.*?)```\n\n(.*?)\n\n/s.exec(readme)!;
  writeFileSync(join(demoFolder, 'task.yaml'), manifest!);
  assert.match(await paste(commands!), /^under_45,\d+,/m);
};

/** Up to Kubernetes 1.35, a default cluster has no such policy. */
const STOP_STAMPING = 'kubectl --kubeconfig admin.kubeconfig delete mutatingadmissionpolicy scs-stamp-submitter';

const signInAsAnn = async (narration: string, demoFolder: string): Promise<void> => {
  const host = PAGE_HOST.exec(narration)?.[1];
  assert.ok(host, "The tour printed no address of Ann's page.");
  await signIn(demoFolder, host);
};

/** Returns the demo's narration, and leaves the cluster running. */
export const followTutorials = async ({ shell, demoFolder }: Reader): Promise<string> => {
  const narration = await step('make demo', () => shell('make demo'));
  say(narration);
  const setup = SHELL_SETUP.exec(narration)?.[0];
  assert.ok(setup, 'The demo printed no commands to paste.');
  const paste: Paste = async (block) => {
    const printed = await shell(`${setup}\n${block}`);
    say(printed);
    return printed;
  };
  await step('docs/start/first-question.md', () => askFirstQuestion(paste));
  await step("the README's Task", () => applyReadmeTask(paste, demoFolder));
  await paste(STOP_STAMPING);
  const tour = await step('make tour', () => shell('make tour'));
  say(tour);
  await step("Ann's page, after the tour has ended", () => signInAsAnn(tour, demoFolder));
  return narration;
};

export const tryTutorials = async (): Promise<void> => {
  await assertNoDemo();
  const shell = (script: string): Promise<string> =>
    run('bash', ['-e', '-o', 'pipefail', '-c', script], { cwd: repository, timeoutMs: TIMEOUT_MS });
  try {
    await followTutorials({ shell, demoFolder: groupFolder('demo') });
  } finally {
    await down();
  }
};
