import { expect, test } from 'vitest';
import { declaredRow } from '../../testing/declared.ts';
import { refusal } from '../../testing/few-rows.ts';

/** Both columns show 09:00 on their clocks. The second has no zone. */
const inZone = (zone: string, more = '') =>
  declaredRow(
    `paid: { type: timestamp, timeZone: ${zone} }, wall: timestamp${more}`,
    "timestamp '2025-07-01 09:00' paid, timestamp '2025-07-01 09:00' wall",
  );
const WITH_IDENTIFIER = ', email: { identifier: email }';

test.each([
  [
    "paid = '2025-07-01 00:00Z', paid = '2025-07-01T09:00', paid = '2025-06-30 16:00-08', wall = '2025-07-01 00:00Z'",
    't,t,t,f',
  ],
  ["CASE WHEN false THEN paid ELSE '2025-01-01 00:00Z' END", '2025-01-01 09:00:00'],
  ["timestamptz '2025-01-01 00:00Z', to_timestamp(0)", '2025-01-01 09:00:00,1970-01-01 09:00:00'],
  ["paid AT TIME ZONE 'UTC', paid AT TIME ZONE 'Asia/Tokyo'", '2025-07-01 00:00:00,2025-07-01 09:00:00'],
  ["wall AT TIME ZONE 'UTC', timestamp '2025-01-01' AT TIME ZONE 'UTC'", '2025-07-01 18:00:00,2025-01-01 09:00:00'],
  [
    "extract(hour FROM paid), date_part('EPOCH', paid)::int % 86400, extract(epoch FROM wall)::int % 86400",
    '9,0,32400',
  ],
  ['extract(epoch FROM to_timestamp(60))::int', '60'],
  ["paid - '2025-06-30 23:00Z', paid + interval '1 hour'", '01:00:00,2025-07-01 10:00:00'],
])('in Tokyo, %s gives %s', (list, cells) =>
  expect(inZone('Asia/Tokyo', WITH_IDENTIFIER)(list)).toEqual({ cells, warnings: [] }),
);

test.each([
  ["paid AT TIME ZONE 'UTC'", '', '2025-07-01 07:00:00', 'after 2035, and in the hour that repeats'],
  ["paid - '2025-01-01 09:00'", '', '180 days 23:00:00', 'before 2005'],
  ["paid - '2025-01-01 09:00'", WITH_IDENTIFIER, '181 days', 'a span of time'],
  ["paid - interval '5min'", '', '2025-07-01 08:55:00', 'a span of time'],
  ["paid + interval '1:30'", '', '2025-07-01 10:30:00', 'a span of time'],
])('in Berlin, %s warns of the change of the clock, case %#', (list, more, cells, text) => {
  const found = inZone('Europe/Berlin', more)(list);
  expect(found.cells).toBe(cells);
  expect(found.warnings[0]).toMatchObject({
    code: 'clock-change',
    about: { columns: ['paid'] },
    text: expect.stringContaining(text),
  });
});

test('a table with an identifier has no room for the changes of a clock', () =>
  expect(() => inZone('Europe/Berlin', WITH_IDENTIFIER)("paid AT TIME ZONE 'UTC'")).toThrow(
    refusal('SqlUnsupported', 'timeZone: UTC'),
  ));
