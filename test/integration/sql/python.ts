/** The Python package against a real group. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import type { ConsoleSystem } from '../console/system.ts';

/** Runs a file of packages/python/tests, and returns what pytest printed if it fails. */
export const pythonFailure = async (system: ConsoleSystem, name: string): Promise<string | undefined> => {
  const { at, kubeconfig } = system;
  system.group.chain.deposit(actorKey('roastery').address, parseSym('50'));
  const group = { KUBECONFIG: kubeconfig, SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('roastery') };
  const env = { ...(await pythonEnvironment(at('kubectl-symphony'))), ...group };
  const file = join(repository, 'packages/python/tests', name);
  const { code, stdout, stderr } = await tryRun(python3(), ['-m', 'pytest', '--quiet', file], {
    cwd: repository,
    env,
    timeoutMs: 300_000,
  });
  return code === 0 ? undefined : stdout + stderr;
};

export const pythonScenario = (system: () => ConsoleSystem): void => {
  test("Python asks, explains and verifies under a cap, by the notebook's cells", async () =>
    expect(await pythonFailure(system(), 'with_group.py')).toBeUndefined());
};
