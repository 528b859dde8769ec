import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { quoteLiteral } from '@scs/protocol/core';
import { Mapping } from '@scs/protocol/resources';
import { fieldsOf } from '../../fields.ts';
import type { ImportAttribute } from '../../attributes.ts';
import type { Spelling } from '../../guess/settings.ts';
import { sqlOn } from '../database/sql.ts';
import { unstage } from '../unstage.ts';
import { stage } from '../stage.ts';

const instance = await DuckDBInstance.create();
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());

const RANGE = { kind: 'OutOfRange', low: '0', high: '6' } as const;
const KINDS: readonly [Omit<ImportAttribute, 'name'>, Spelling, cells: string[]][] = [
  [{ type: 'integer' }, {}, ['1', ' 7', 'NA', '1e+02', '5']],
  [{ type: 'integer' }, { missing: ['-99'], values: [{ from: '<5', to: '2' }], keepOthers: true }, ['-99', '<5', '6']],
  [{ type: 'decimal', places: 1 }, {}, ['1,5', '2,25', '', '3 €', '$4']],
  [{ type: 'string' }, {}, ['a', 'b ', 'NA', 'NULL']],
  [{ type: 'boolean' }, {}, ['yes', '0', '']],
  [{ type: 'date' }, {}, ['2024-03-01', '1900-01-01', '2024-03-01T23:30:00Z']],
  [{ type: 'timestamp' }, { dateFormat: '%d.%m.%y %H:%M', latestYear: 2026 }, ['1.3.41 9:30', '']],
];
const ROWS = 12;

/** Each copy of a kind has its cells in another order. The last rows have a fault in one column. */
const staged = async (copies: number, format: 'csv' | 'parquet') => {
  const columns = Array.from({ length: copies * KINDS.length }, (_, i) => {
    const [form, spelling, cells] = KINDS[i % KINDS.length]!;
    const name = `c${i}`;
    const own = Array.from({ length: ROWS }, (__, row) =>
      row === i && i > 6 ? 'x' : cells[(row + i) % cells.length]!,
    );
    const limits = form.type === 'integer' ? [0, 1, 2, 3].map(() => ({ ...RANGE, column: name })) : [];
    return {
      name,
      type: 'VARCHAR',
      sql: `[${own.map(quoteLiteral).join()}][n]`,
      of: { ...form, name, limits },
      spelling,
    };
  });
  const attributes = columns.map(({ name, spelling }) => ({ attribute: name, column: name, ...spelling }));
  const expected = fieldsOf(
    't',
    columns.map(({ of }) => of),
    Mapping.parse({ attributes, timeZone: 'Asia/Tokyo' }),
  );
  const all = [...columns, { name: 'subject', type: 'BIGINT', sql: 'n' }];
  const table = { format, source: `range(1, ${ROWS + 1}) t(n)`, number: 'n', columns: all, shape: '', notes: [] };
  const { losses, notes, findings } = await stage(sql, table, { expected, others: 'ignore', unmatched: 'skip' });
  const rows = await sql.rows('SELECT COLUMNS(*)::VARCHAR FROM staged ORDER BY number');
  await unstage(sql);
  return { losses, notes, findings, rows };
};

test(
  'columns give the same records, faults and notes in a wide file as in a narrow one',
  { timeout: 60_000 },
  async () => {
    const narrow = await staged(2, 'csv');
    const wide = await staged(5, 'parquet');
    expect(narrow.losses.map(({ column }) => column)).toEqual(['c7', 'c8', 'c9', 'c11']);
    expect(narrow.rows[0]).toMatchObject({ c0: '1', c1: '2', c5: '2024-03-02' });
    expect(wide).toMatchObject({ rows: narrow.rows, losses: narrow.losses });
    expect(wide.notes.filter((note) => /c(\d|1[0-3])\b/.test(note.text))).toEqual(narrow.notes);
    expect(wide.findings.slice(0, narrow.findings.length)).toEqual(narrow.findings);
  },
);
