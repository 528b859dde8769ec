import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { decide } from '../../../tools/demo/joining.ts';
import { followToEnd, manifestFile } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { approve, publicPorts } from '../governance.ts';
import { scenario } from '../installation/scenario.ts';
import { TRAINING_TASKS } from '../installation/script.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';
import { answered, ask, coffees } from '../installation/tasks.ts';

const manifest = () => coffees('training', '1');

/** Returns how many such tasks the public odometers allow. */
const allowed = async (): Promise<number> => {
  const file = await manifestFile(system, 'budget', manifest());
  const { stdout, stderr } = await system.group.symphonyAs(
    system.as.roastery,
    'resolve',
    '-f',
    file,
    '--budget',
    '-o',
    'json',
  );
  expect(stderr).toBe('');
  return Number((JSON.parse(stdout) as { budget: { tasks: string } }).budget.tasks);
};
const untilAllowed = (tasks: number) =>
  until(`${tasks} such tasks to be allowed`, PATIENCE_MS, async () => (await allowed()) === tasks || undefined);

const openEpoch = async (): Promise<number | undefined> => {
  const { items } = JSON.parse(await system.kubectl('get', 'epochs', '-o', 'json')) as {
    items: { spec: { number: number }; status?: { state?: string } }[];
  };
  return items.find(({ status }) => status?.state === 'Open')?.spec.number;
};

export const budget = scenario('B2: a budget ends, and comes back at the end of an epoch', () => {
  test('B4: the dry run counts what is left, before and after', async () => {
    expect(await allowed()).toBe(TRAINING_TASKS);
    await Promise.all(Array.from({ length: TRAINING_TASKS }, (_, i) => answered(`train-${i}`, manifest())));
    await untilAllowed(0);
  });

  test('one more is refused', async () => {
    await ask('train-refused', manifest());
    const { status } = await followToEnd(system, 'train-refused', PATIENCE_MS);
    expect(status).toMatchObject({ state: 'rejected', reason: 'BudgetExhausted' });
  });

  test('G5: two masters approve by their durable keys, and the whole budget is back', async ({ onTestFinished }) => {
    const { group } = system;
    const forwards = new AbortController();
    onTestFinished(() => forwards.abort());
    const file = join(group.folder, 'replenish.yaml');
    const epoch = await until('an open epoch', PATIENCE_MS, openEpoch);
    await writeFile(file, JSON.stringify({ type: 'budget.replenish', statement: { usage: 'training', epoch } }));
    await approve(system, file, [0, 2]);
    await group.symphony(
      'masters',
      'decide',
      '-f',
      file,
      '--keys',
      group.keys('master-2'),
      '--masters',
      await publicPorts(system, forwards.signal),
    );
    expect(await allowed()).toBe(0);

    await decide(system, 'replenish-now', 'The budget need not wait.', '--close-epoch');
    await untilAllowed(TRAINING_TASKS);
    await answered('train-again', manifest());
  });
});
