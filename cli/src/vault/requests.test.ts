/** C5: an owner who withdraws an approval learns of others that still allow its statement. */
import { expect, test } from 'vitest';
import type { StatementRequest } from '@scs/protocol/rules';
import { LOSS_AT_DELTA_9 } from '@scs/protocol/testing/privacy/opendp-losses.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { requestFacts, requestLines } from './request-lines.ts';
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

test("B7: a request states its Task's loss, and that of the submitter's whole share", () => {
  const cost = { epsilon: '0.1', microRho: '5000', limit: '500000', earnings: '0' };
  const request = { ...aRequest(1, { cost, share: '125000' }), summary: 'report', plan: [] };
  const facts = new Map(requestFacts(request, aPolicyWith({ actorShareBasisPoints: 2500, deltaExponent: 9 })));
  // The percentages are of the submitter's budget, and of the Vault's.
  expect(facts.get('privacy loss')?.map((line) => line.match(/\d[\d.^-]*/g))).toEqual([
    ['4', '1', LOSS_AT_DELTA_9[0.005].epsilon, '10^-9'],
    ['100', '25', LOSS_AT_DELTA_9[0.125].epsilon, '10^-9'],
  ]);
});
