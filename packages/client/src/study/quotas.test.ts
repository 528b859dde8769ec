import { expect, test } from 'vitest';
import { API_VERSION, type Quota, type Task } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { quotaObstacles } from './quotas.ts';

const now = new Date('2027-01-02T12:00:00Z');
/** Each takes 5,000 micro-rho. */
const asked = (vault: string, state: string, time = '2027-01-01T12:00:01Z'): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'a' },
  spec: { ...aTask().epsilon('0.1').spec(), usage: 'analytics' },
  status: { vaults: [{ vault, state }], history: [{ state: 'accepted', time, height: 1 }] },
});
const earlier = [
  asked('alder', 'released'),
  asked('alder', 'released', '2027-01-01T12:00:00Z'),
  asked('alder', 'refused'),
  asked('birch', 'released'),
];
const orders = [
  { tasks: 7, microRho: 900 },
  { tasks: 1, microRho: 100 },
];

test.each<[Quota, RegExp]>([
  [{ openTasks: 1, tasksPerDay: 9, microRhoPerDay: '6000' }, /^$/],
  [{ tasksPerDay: 8 }, /^alder allows you 8 Tasks .* used 1, and the study needs 8\. Wait, .* tasksPerDay to 9\.$/],
  [{ tasksPerDay: 7, usage: 'analytics' }, /needs 8\. Ask its owners/],
  [{ tasksPerDay: 0, usage: 'marketing' }, /^$/],
  [{ microRhoPerDay: '5999.9' }, /5999 micro-rho .* used 5000, .* microRhoPerDay to 6000/],
  [{ openTasks: 0 }, /no open Task/],
])('C5: the quota %j gives %s', (quota, expected) => {
  const demand = { usage: 'analytics', orders, earlier, least: 0n, now } as const;
  const obstacles = quotaObstacles({ vault: 'alder', quotas: [quota] }, demand);
  expect(obstacles.map(({ message }) => message).join()).toMatch(expected);
});

test.each<[object, string, boolean]>([
  [{}, 'released', true],
  [{}, 'asked', false],
  [{}, 'absent', false],
  [{ class: 'train' }, 'released', false],
  [{ class: 'train', round: { number: 1 } }, 'released', true],
  [{ usage: 'training' }, 'released', false],
])('C5: a Task with %j that is %s at the Vault counts: %s', (change, state, counts) => {
  const task = asked('alder', state);
  const tasks = [
    { ...task, spec: { ...task.spec, ...change } },
    { ...task, status: {} },
  ];
  expect(
    quotaObstacles(
      { vault: 'alder', quotas: [{ tasksPerDay: 8, usage: 'analytics' }] },
      { usage: 'analytics', orders, earlier: tasks, least: 0n, now },
    ),
  ).toMatchObject(counts ? [{ code: 'QuotaExceeded' }] : []);
});
