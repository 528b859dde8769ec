import { expect, test } from 'vitest';
import { addTasks, sharedDatabase } from '../../testing/budget/shared-store.ts';
import { bindOnce, JoinBinding, mustBind, recordBinding } from './join-bindings.ts';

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

test("J6: a join must be bound if it has been, or if it was reserved after the Vault's first binding", async () => {
  const sql = await databaseWith({}, {}, {});
  const must = (id: bigint) => mustBind(sql, { id, task: `t${id}` });
  expect(await must(2n)).toBe(false);
  await recordBinding(sql, aBinding('t2'));
  await addTasks(sql, [
    { id: 4n, task: 't4' },
    { id: 5n, task: 't5' },
  ]);
  await recordBinding(sql, aBinding('t5'));
  expect([await must(1n), await must(2n), await must(3n), await must(4n)]).toEqual([false, true, false, true]);
});

test('J6, X4: the stored mark of a first binding holds after an upgrade', async () => {
  const sql = await databaseWith();
  await sql.run("INSERT INTO meta VALUES ('joins/bound-after', encode('3'))");
  expect(await mustBind(sql, { id: 4n, task: 't4' })).toBe(true);
});

test.each(['a'.repeat(63), 'a'.repeat(65), 'g'.repeat(64)])('J6: %s is no binding', (binding) =>
  expect(JoinBinding.safeParse({ ...aBinding('t1'), binding }).success).toBe(false),
);
