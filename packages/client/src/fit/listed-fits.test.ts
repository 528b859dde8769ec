import { expect, test } from 'vitest';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { TaskAccess } from '../task/rows-label.ts';
import { selected } from '../testing/selectors.ts';
import { listFits } from './listed-fits.ts';

const aFit = (name: string, sqlPlan: string, labels = {}): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, labels },
  spec: { ...aTask().spec(), class: 'train', submitter: 'me', sqlPlan },
});

test("an older release's fits are read once, and are then found by their plan", async () => {
  const tasks = Array.from({ length: 20 }, (_, i) => [
    aFit(`fit-${i}`, `plan ${i}`),
    aFit(`fit-${i}-1`, `plan ${i}`, { 'scp.symphony.foundation/parent': `fit-${i}` }),
  ]).flat();
  const ask = async (plan: string) => {
    let read = 0;
    const kube: TaskAccess = {
      namespace: 'roastery',
      tasks: async (_of, _most, selection) => {
        const listed = selected(tasks, selection);
        read += listed.length;
        return listed;
      },
      labelTask: async ({ metadata }, key, value) => void Object.assign(metadata.labels!, { [key]: value }),
    };
    return { found: (await listFits(kube, 'me', plan)).map(({ metadata }) => metadata.name), read };
  };
  expect(await ask('plan 3')).toEqual({ found: ['fit-3'], read: 20 });
  expect(await ask('plan 7')).toEqual({ found: ['fit-7'], read: 1 });
  expect(await ask('a new plan')).toEqual({ found: [], read: 0 });
  tasks.push(aFit('again', 'plan 7'));
  expect(await ask('plan 7')).toEqual({ found: ['again', 'fit-7'], read: 2 });
});
