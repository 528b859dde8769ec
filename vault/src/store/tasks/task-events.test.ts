import { expect, test } from 'vitest';
import { aReservation, sharedDatabase } from '../../testing/budget/shared-store.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import { addEvent, eventsOf, keepsBinding, wasOpened, type Binding, type TaskEvent } from './task-events.ts';

const databaseWith = sharedDatabase();
const RESERVED: TaskEvent = { what: 'reserved', time: 30, computation: 'count' };
const OPENED: TaskEvent = { what: 'slice', time: 20, computation: 'count', envelope: 'first', run: 'key' };
const OUTPUT: TaskEvent = { what: 'output', time: 10 };

test('C4: events keep their order whatever the clock says, and subjects see the openings', async () => {
  const sql = await databaseWith();
  const buffer = new AppendBuffer(sql);
  for (const event of [RESERVED, OPENED, OUTPUT]) addEvent(buffer, aReservation(1n), event);
  addEvent(buffer, aReservation(2n), RESERVED);
  await buffer.flush();
  expect(await eventsOf(sql, { id: 1n })).toStrictEqual([RESERVED, OPENED, OUTPUT]);
  expect(await sql.rows('FROM access')).toEqual([
    { time: 20n, what: 'opened', task: 't1', account: null, by: 'roastery' },
  ]);
  expect([await wasOpened(sql, 't1'), await wasOpened(sql, 't2')]).toEqual([true, false]);
});

test.each<[Binding, TaskEvent[], boolean]>([
  [{ computation: 'sum', envelope: 'second' }, [], true],
  [{ computation: 'count', envelope: 'second' }, [RESERVED], true],
  [{ computation: 'sum', envelope: 'first' }, [RESERVED], false],
  [{ computation: 'count', envelope: 'first' }, [RESERVED, OPENED, OUTPUT], true],
  [{ computation: 'count', envelope: 'second' }, [RESERVED, OPENED, OUTPUT], false],
  [{ computation: 'count' }, [RESERVED, OPENED], true],
])('B4: %j must agree with each event that names the field (%#)', (asked, events, isKept) =>
  expect(keepsBinding(events, asked)).toBe(isKept),
);
