import { expect, test } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { ScsError } from '../errors.ts';
import type { KubeAccess } from '../kube/client.ts';
import { createOrReplace } from './reuse-name.ts';

const aTask = (status?: object, spec = {}) =>
  ({ metadata: { name: 't', namespace: 'n' }, spec: { submitter: 'me', ...spec }, status }) as Task;
const clusterWith = (old: Task) => {
  const tasks = new Set([old]);
  const kube: Partial<KubeAccess> = {
    task: () => Promise.resolve(old),
    deleteTask: (task) => Promise.resolve(void tasks.delete(task)),
    createTask: (task, dryRun) => {
      if (tasks.size > 0) return Promise.reject(new ScsError('AlreadyExists', 'taken'));
      if (!dryRun) tasks.add(task);
      return Promise.resolve(task);
    },
  };
  return { tasks, kube: kube as KubeAccess };
};
const state = 'rejected';

test.each([
  [{ state }, false],
  [{ state }, true],
  [{ state: 'timed_out', fee: { charged: '0' }, training: { rounds: [{}] } }, false],
])('%j gives way (dry run: %s)', async (status, dryRun) => {
  const created = aTask();
  const replaced = aTask(status);
  const { kube, tasks } = clusterWith(replaced);
  expect(await createOrReplace(kube, created, dryRun)).toEqual({ created, replaced });
  expect([...tasks]).toEqual([dryRun ? replaced : created]);
});

test.each([
  [undefined, {}, '--watch'],
  [{ state, result: {} }, {}, '--save'],
  [{ state, training: { rounds: [{}, { outcome: 'verified' }] } }, {}, '--save'],
  [{ state, result: { invalid: true } }, {}, 'kubectl delete'],
  [{ state, fee: { charged: '1' } }, {}, 'kubectl delete'],
  [{ state }, { submitter: 'you' }, 'kubectl delete'],
  [{ state }, { round: {} }, 'kubectl delete'],
])('%j with %j stays, and the refusal offers %s', (status, spec, advice) =>
  expect(createOrReplace(clusterWith(aTask(status, spec)).kube, aTask(), false)).rejects.toMatchObject({
    code: 'AlreadyExists',
    message: expect.stringContaining(advice),
  }),
);
