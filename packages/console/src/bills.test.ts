import { expect, test } from 'vitest';
import { parseSym } from '@scs/protocol/core';
import { spendingOf, type Bill } from './bills.ts';

const aBill = (submitter: string, month: string, { locked = '0', charged = '0' }): Bill => ({
  submitter,
  usage: 'marketing',
  kind: 'query',
  month,
  locked: parseSym(locked),
  charged: parseSym(charged),
  vaults: [],
  aggregator: undefined,
  settled: false,
});

test("spending counts one's own fees alone, and lists the charged tasks by month", () => {
  const bills = [
    aBill('me', '2026-02', { charged: '1.5' }),
    aBill('me', '2026-01', { charged: '4' }),
    aBill('me', '2026-02', { charged: '2' }),
    aBill('me', '2026-03', { locked: '3' }),
    aBill('another', '2026-02', { charged: '100' }),
    aBill('another', '2026-03', { locked: '200' }),
  ];
  expect(spendingOf(bills, 'me')).toEqual({
    locked: '3',
    total: '7.5',
    months: [
      { label: '2026-01', amount: '4', tasks: 1 },
      { label: '2026-02', amount: '3.5', tasks: 2 },
    ],
  });
});
