import { join } from 'node:path';
import { expect, test } from 'vitest';
import { releasedTasks } from '../testing/released-cluster.ts';
import { olderRunFindings } from './older-runs.ts';

const TASKS = releasedTasks(join(import.meta.dirname, '../testing/format-10'));

/** Release 10's Tasks, as they were while those of one name ran. */
const whileRunning = (prefix: string, state = 'dispatched') => ({
  items: TASKS.map((task) => (task.metadata.name.startsWith(prefix) ? { ...task, status: { state } } : task)),
});

test.each([
  ['audience-aa54a402', true],
  ['fit-8d3436c7', true],
  ['prices-crude-b057a429', true],
  ['prices-households-e4de6eb4', false],
  ['sql-b8169173', false],
])('an open %s has a plan of planner 6: %s', (name, isNamed) => {
  const named = { reason: 'OlderRunsOpen', message: expect.stringContaining(`: roastery/${name}. Let`) };
  expect(olderRunFindings(whileRunning(name))).toMatchObject(isNamed ? [named] : []);
});

test('a Task that has failed is not open', () =>
  expect(olderRunFindings(whileRunning('audience', 'rejected'))).toEqual([]));

const aTraining = (spec: object, status: object) => ({
  items: [{ metadata: { namespace: 'roastery', name: 'model' }, spec, status }],
});
const TREES = { train: { model: { kind: 'trees' } } };

test.each([
  [TREES, { state: 'dispatched' }, true],
  [TREES, { state: 'awaiting_settlement', result: {} }, true],
  [TREES, { state: 'completed', result: {} }, false],
  [{ ...TREES, round: {} }, { state: 'dispatched' }, false],
  [{ train: { model: { kind: 'items' } } }, { state: 'dispatched' }, false],
  [{ train: { model: { kind: 'items' }, program: {} } }, { state: 'dispatched' }, true],
  [{ fit: { kind: 'cox' } }, { state: 'challenged', result: {} }, true],
  [{ fit: { kind: 'cox', method: 'weighted' } }, { state: 'challenged', result: {} }, false],
])('%j with the status %j is named as a removed training: %s', (spec, status, isNamed) => {
  const named = { reason: 'OlderRunsOpen', message: expect.stringMatching(/trainings .*: roastery\/model\./) };
  expect(olderRunFindings(aTraining(spec, status))).toMatchObject(isNamed ? [named] : []);
});
