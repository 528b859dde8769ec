import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { catalogue, lowered, planned } from '../testing/few-rows.ts';
import { withDeclaredLimits } from './declared-limits.ts';

test('a limit of four rows bounds the sums that have no tighter bound', () => {
  const { relation } = lowered(
    'SELECT i FROM sale WHERE paid',
    tablesOf(catalogue).map((table) => ({ ...table, maxRows: 4 })),
  );
  const { sums } = planned('SELECT count(*), sum(i), sum(n) FROM sale GROUP BY size').aggregates[0]!;
  expect(withDeclaredLimits(sums, relation).map(({ declared }) => declared)).toEqual([
    undefined,
    { norm: 4, rows: 4, tables: 1 },
    { norm: 32, rows: 4, tables: 1 },
    undefined,
  ]);
});
