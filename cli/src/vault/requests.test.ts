/** C5: an owner who withdraws an approval learns of others that still allow its statement. */
import { expect, test } from 'vitest';
import type { StatementRequest } from '@scs/protocol/rules';
import { requestLines } from './request-lines.ts';
import { stillAllowing } from './requests.ts';

const aRequest = (number: number, changes: Partial<StatementRequest> = {}): StatementRequest => ({
  number,
  submitter: '0xa',
  state: 'approved',
  time: 0,
  class: 'query',
  usage: 'analytics',
  terms: '{"query":{"groupBy":"age_group"}}',
  parameters: [],
  tables: [],
  reads: [],
  partners: [],
  ...changes,
});

test('only an approval of the same statement, submitter and usage outlasts a withdrawal', () => {
  const declined = aRequest(1, { state: 'declined' });
  const others = [
    aRequest(2, { submitter: '0xb' }),
    aRequest(3, { usage: 'marketing' }),
    aRequest(4, { terms: '{"query":{}}' }),
  ];
  expect(stillAllowing(declined, [declined, ...others])).toEqual([]);
  expect(stillAllowing(declined, [declined, ...others, aRequest(5)])).toEqual([5]);
});

test('C5: a request whose text is not shown leads to an approval of its plan alone', () => {
  const view = { now: new Date(0), policy: undefined, nameOf: String, showsPlan: false };
  const waiting = { ...aRequest(1, { state: 'waiting' }), summary: 'report', plan: [] };
  expect(requestLines({ ...waiting, problem: 'it differs' }, view).join()).toContain('--plan-only');
  expect(requestLines({ ...waiting, statement: 'SELECT' }, view).join()).not.toContain('--plan-only');
});
