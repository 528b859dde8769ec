/** The two releases of an upgrade: the old one from Git's history, and this checkout. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildPlugin } from '../../../cli/build.ts';
import { repository } from '../../../tools/release/artefact.ts';
import { say, step } from '../../../tools/scripts/host/progress.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { down, kubeconfigPath, loadImages } from '../../../tools/cluster/cluster.ts';
import { buildImages } from '../../../tools/demo/cluster-under-test.ts';
import { groupFolder } from '../../../tools/demo/folders.ts';
import { assertNoDemo } from '../../../tools/demo/resume.ts';
import { diagnose } from '../../../tools/demo/system.ts';
import type { OldRelease } from './old-release.ts';
import { GROUP, MINUTES, nextRef } from './operator.ts';
import { recordTasks } from './task-history.ts';

export interface Releases {
  /** The checkout of the old release. */
  readonly checkout: string;
  /** The file of this release's plugin. */
  readonly plugin: string;
  /** The measurement of this release's sidecar. */
  readonly measurement: string;
}
export type Step = readonly [title: string, work: () => Promise<unknown>];
export interface UpgradeTrial {
  readonly from: OldRelease;
  /** A module that runs in the old release's checkout, and installs a group with its tools. */
  readonly setUp: string;
  readonly steps: (releases: Releases) => readonly Step[];
}

export const tryUpgrade = async ({ from, setUp, steps }: UpgradeTrial, folder: string): Promise<void> => {
  await assertNoDemo();
  // The members of an earlier run would remember its group.
  rmSync(groupFolder(GROUP), { recursive: true, force: true });
  const checkout = join(folder, 'old');
  const there = { cwd: checkout, timeoutMs: 30 * MINUTES };
  await step(`a checkout of ${from.name}`, async () => {
    await run('git', ['clone', '--quiet', repository, checkout]);
    await run('git', ['checkout', '--quiet', from.commit], there);
    await run('make', ['node_modules'], there);
  });
  const [{ images, measurement }, plugin] = await step('the images and the plugin of this release', () =>
    Promise.all([buildImages(['scs-reader'], true), buildPlugin(join(folder, 'kubectl-symphony'), process.execPath)]),
  );
  try {
    await step(`a group of ${from.name}`, () => run(process.execPath, ['--input-type=module', '-e', setUp], there));
    await step('the new images', () => loadImages(images.map((image) => ({ ...image, ref: nextRef(image.ref) }))));
    await using _ = recordTasks();
    for (const [title, work] of steps({ checkout, plugin, measurement })) await step(title, work);
  } catch (error) {
    say(await diagnose(kubeconfigPath()));
    throw error;
  } finally {
    await down();
  }
};

/** Asks one question after the other during `work`, and one more after it. None may fail. */
export const whileAsking = async (ask: () => Promise<void>, work: () => Promise<unknown>): Promise<void> => {
  const ended = new AbortController();
  const keepAsking = async (): Promise<void> => {
    while (!ended.signal.aborted) await ask();
  };
  await Promise.all([work().finally(() => ended.abort()), keepAsking()]);
  await ask();
};
