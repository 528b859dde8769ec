import { expect, test } from 'vitest';
import type { ShownUse } from '@scs/console/api';
import { CSV_HEADER, useCsv } from './log-formats.ts';

const use: ShownUse = {
  time: '2026-03-01T10:00:00Z',
  uid: 'uid-1',
  task: 'visits',
  submitter: 'roastery',
  address: '0xa',
  class: 'query',
  usage: 'analytics',
  statement: 'SELECT count(*)\nFROM visit',
  runs: 'a report',
  plan: [],
  tables: ['visit', 'patient'],
  columns: ['visit.day', 'patient.age'],
  partners: ['a/b', 'c/d'],
  microRho: '5000',
  budgetPercent: 1,
  submitterPercent: 4,
  earnings: '0.25',
  outcome: 'refused',
  code: 'Declined',
  reason: '=no',
  request: 7,
  openings: [{ time: '2026-03-01T10:00:01.000Z', by: 'slice' }],
  outputTime: '2026-03-01T10:00:02Z',
  differences: ['usage: marketing', 'microRho: 0'],
  verified: 'failed',
  problem: 'no proof',
};

test("each column of the log's CSV has its own field", () => {
  const heads = CSV_HEADER.split(',');
  expect(
    useCsv(use)
      .split(',')
      .map((field, i) => [heads[i], field]),
  ).toEqual([
    ['time', '2026-03-01T10:00:00Z'],
    ['submitter', 'roastery'],
    ['outcome', 'refused'],
    ['statement', 'SELECT count(*) FROM visit'],
    ['runs', 'a report'],
    ['tables', 'visit;patient'],
    ['columns', 'visit.day;patient.age'],
    ['partners', 'a/b;c/d'],
    ['class', 'query'],
    ['usage', 'analytics'],
    ['micro_rho', '5000'],
    ['budget_percent', '1'],
    ['earnings_sym', '0.25'],
    ['code', 'Declined'],
    ['reason', "'=no"],
    ['request', '7'],
    ['task', 'visits'],
    ['uid', 'uid-1'],
    ['address', '0xa'],
    ['verified', 'failed'],
    ['problem', 'no proof'],
    ['openings', '2026-03-01T10:00:01Z by a slice'],
    ['output_time', '2026-03-01T10:00:02Z'],
    ['differences', 'usage: marketing;microRho: 0'],
  ]);
});
