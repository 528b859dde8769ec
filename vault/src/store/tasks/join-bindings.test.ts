import { expect, test } from 'vitest';
import { sharedDatabase } from '../../testing/budget/shared-store.ts';
import { bindOnce, JoinBinding } from './join-bindings.ts';

const databaseWith = sharedDatabase();
const aBinding = (task: string, digit = 'a') => ({ task, binding: digit.repeat(64), hosts: ['alder'] });

test("J6: a task's first binding is final, and only that one is journaled", async () => {
  const entries: unknown[] = [];
  const step = { sql: await databaseWith(), journal: (...entry: unknown[]) => void entries.push(entry) };
  expect(await bindOnce(step, aBinding('t1'))).toEqual(aBinding('t1'));
  expect(await bindOnce(step, aBinding('t1', 'b'))).toEqual(aBinding('t1'));
  expect(await bindOnce(step, aBinding('t2', 'b'))).toEqual(aBinding('t2', 'b'));
  expect(entries).toEqual([
    ['join', aBinding('t1')],
    ['join', aBinding('t2', 'b')],
  ]);
});

test.each(['a'.repeat(63), 'a'.repeat(65), 'g'.repeat(64)])('J6: %s is no binding', (binding) =>
  expect(JoinBinding.safeParse({ ...aBinding('t1'), binding }).success).toBe(false),
);
