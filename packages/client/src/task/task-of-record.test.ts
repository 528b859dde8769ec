import { expect, test } from 'vitest';
import { settledTask } from '../testing/settled-task.ts';
import { taskOfRecord } from './task-of-record.ts';

test('a Task that is rebuilt from its record has the fees, result and history of the deleted one', async () => {
  const { task, record } = await settledTask();
  const { epoch: _epoch, ...status } = task.status!;
  expect(taskOfRecord(record)).toMatchObject({ ...task, status });
});
