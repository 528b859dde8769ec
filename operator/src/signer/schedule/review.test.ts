import { expect, test } from 'vitest';
import { ScsError } from '@scs/client/core';
import { COMPLETED } from '../testing/fake-masters.ts';
import { aHolding, anAllocation, aRecord, aShare, day, NOON } from '../testing/schedules.ts';
import { SHORT, TestSigner } from '../testing/test-signer.ts';
import type { Share } from './pools.ts';
import { outlookOf, shareStatus, storeAllocation } from './review.ts';

const HALF_HOUR_MS = 1_800_000;

test.each<[Partial<Share>, number, object | undefined]>([
  [{}, 500, undefined],
  [{}, 100, { atMs: day(2) }],
  [{ isAhead: true }, 100, { atMs: day(1), isAhead: true }],
  [{ isAhead: true, endsAtMs: day(1) }, 100, undefined],
])('beside a share that is ahead, one with %j and %i left falls short at %j', (share, left, shortfall) => {
  const holdings = [aHolding('a', aShare(50, share)), aHolding('b', aShare(40, { isAhead: true }))];
  expect(outlookOf(anAllocation(holdings, { left }), aRecord('a', { generation: 3 }), NOON)).toEqual({
    atMs: NOON,
    generation: 3,
    untilMs: NOON + HALF_HOUR_MS,
    shortfall,
  });
});

test('an outlook ends with the period', () => {
  expect(outlookOf(anAllocation([aHolding('a', aShare(5))]), aRecord('a'), day(10) - 1).untilMs).toBe(day(10));
});

test('only changed shares are stored, and only by a right clock', async () => {
  const signer = new TestSigner();
  const withShare = anAllocation([aHolding('a', aShare(5))]);
  for (const allocation of [anAllocation([]), withShare, withShare, anAllocation([])])
    await storeAllocation(signer.context, allocation);
  expect(signer.writes.filter((write) => write.endsWith('shares'))).toEqual(['create shares', 'replace shares']);
  signer.skewMs = day(1) - day(0);
  await expect(storeAllocation(signer.context, withShare)).rejects.toThrow(/clock/);
});

/** A weekly report that has run once. */
const aReport = async () => {
  const signer = new TestSigner();
  signer.masters.firstStatus = COMPLETED;
  await signer.ask({ ...SHORT, schedule: '0 6 * * 1', privacy: { budget: '1.5%' } });
  const [record] = await signer.context.records.all();
  const quote = signer.masters.quote.bind(signer.masters);
  const reviews = { count: 0, fail: false };
  signer.masters.quote = (task, asked) => {
    reviews.count++;
    return reviews.fail ? Promise.reject(new ScsError('ClusterUnreachable', '')) : quote(task, asked);
  };
  const status = (more = {}, isRefused = false) =>
    shareStatus(signer.context, signer.task()!, { ...record!, ...more }, isRefused);
  return { signer, reviews, status };
};

test.each([false, true])('a share is reviewed every half hour, also if that fails: %s', async (fail) => {
  const { signer, reviews, status } = await aReport();
  reviews.fail = fail;
  const counts: number[] = [];
  for (const ms of [0, HALF_HOUR_MS - 1, 1, 0, HALF_HOUR_MS - 1, 1]) {
    signer.clock.advance(ms);
    expect(await status()).toMatchObject({ perRun: '1.5%' });
    counts.push(reviews.count);
  }
  expect(counts).toEqual([0, 0, 1, 1, 1, 2]);
  expect(signer.logger.lines.filter(({ message }) => message.includes('not reviewed'))).toMatchObject(
    fail ? Array.from({ length: 2 }, () => ({ fields: { task: 'buyers', code: 'ClusterUnreachable' } })) : [],
  );
});

test('an edit or a clock that was set back brings a review at once', async () => {
  const { signer, reviews, status } = await aReport();
  signer.clock.stepCivil(-1);
  await status();
  await status({ generation: 9 });
  expect(reviews.count).toBe(2);
});

test('a share is shown only after a run, within its period, and without a forecast beside a refusal', async () => {
  const { signer, reviews, status } = await aReport();
  const share = { perRun: '1.5%', renewsAt: '2031-01-01T00:00:00Z', endsAt: '2030-08-19T06:00:00Z' };
  expect([await status({ steps: [] }), await status({}, true)]).toEqual([undefined, share]);
  reviews.fail = true;
  expect(await status({ id: 'other' })).toBeUndefined();
  signer.clock.advance(Date.parse(share.renewsAt) - signer.clock.now());
  expect(await status()).toBeUndefined();
});
