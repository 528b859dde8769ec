/** Holds the privacy budget that the Vaults have spent against the signed Tasks. */
import assert from 'node:assert/strict';
import type { Task } from '@scs/protocol/resources';
import { say } from '../../../tools/scripts/host/progress.ts';
import { enterprises } from '../../../tools/demo/data.ts';
import { until } from '../../../tools/demo/system.ts';
import { MINUTES, operate } from './operator.ts';
import { signedTasks } from './task-history.ts';

/** Rho is half of epsilon squared. */
const microRhoOf = (tasks: readonly Task[]): number =>
  tasks.reduce((sum, { spec }) => sum + Math.round((1e6 * Number(spec.privacy.epsilon) ** 2) / 2), 0);

interface Odometer {
  readonly usage: string;
  readonly spent: string | number;
}

const publicSpending = async (): Promise<number[]> => {
  const odometers = await operate("kubectl get domain retail.purchase -o 'jsonpath={.status.odometers}'");
  return (JSON.parse(odometers) as Odometer[])
    .filter(({ usage }) => usage === 'marketing')
    .map(({ spent }) => Number(spent));
};

/** Returns each use's Task and charge, from the Vault's own journal. */
const usesAt = async (enterprise: string): Promise<{ task: string; microRho: string }[]> =>
  JSON.parse(await operate(`kubectl symphony vault log shoppers -n ${enterprise} --verify -o json`));

const nameOf = ({ metadata }: Task): string => `${metadata.namespace}/${metadata.name}`;

/** `earlier` are the Tasks before the budgets' last renewal. A schedule may run meanwhile. */
export const assertSpentOnce = async (earlier: readonly Task[]): Promise<void> => {
  const renewed = new Set(earlier.map(nameOf));
  let tasks: Task[] = [];
  let spent: number[] = [];
  const agrees = async (): Promise<true | undefined> => {
    spent = await publicSpending();
    tasks = [...signedTasks.values()].filter((task) => !renewed.has(nameOf(task)));
    return spent.every((microRho) => microRho === microRhoOf(tasks)) || undefined;
  };
  const difference = (): Promise<string> => Promise.resolve(`: ${spent.join(', ')} is not ${microRhoOf(tasks)}`);
  await until("the masters' count of the budgets", 3 * MINUTES, agrees, difference, 3_000);
  assert.equal(spent.length, enterprises.length);
  const names = new Set(tasks.map(nameOf));
  for (const enterprise of enterprises) {
    const uses = (await usesAt(enterprise)).filter(({ task }) => names.has(task));
    assert.equal(
      uses.reduce((sum, { microRho }) => sum + Number(microRho), 0),
      spent[0],
      enterprise,
    );
  }
  say(`Each Vault has spent ${spent[0]} micro-rho on the ${tasks.length} Tasks of the upgrade's epoch.`);
};

export const assertEachUsedOnce = async (tasks: readonly Task[]): Promise<void> => {
  for (const enterprise of enterprises)
    assert.deepEqual((await usesAt(enterprise)).map(({ task }) => task).toSorted(), tasks.map(nameOf).toSorted());
};
