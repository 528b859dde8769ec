import { expect, test } from 'vitest';
import { DAY_MS } from '@scs/protocol/core';
import { readAfter, statusOf, type SourceState } from './schedule.ts';

const RECORDS = { format: 'csv', path: 'orders.csv' };
const WITH_BASIS = { ...RECORDS, grant: ['analytics'], basis: 'contract' };
const CONSENTS = { format: 'csv', path: 'optouts.csv', consents: {} };
const failure = { message: 'It failed', retryAt: 1 };

/** The source was read at the time 0. */
const statusWith = (source: object, more: Partial<SourceState> = {}) =>
  statusOf(
    {
      name: 's',
      source,
      digest: 'd',
      seenAt: 0,
      history: { lastRead: { time: 0, digest: 'd' } },
      ...more,
    } as SourceState,
    0,
  );

test.each([
  [RECORDS, undefined],
  [CONSENTS, 5 + DAY_MS],
  [{ ...CONSENTS, schedule: { cron: '0 1 * * *' } }, 3_600_000],
  [{ ...CONSENTS, schedule: { cron: '0/15 * * * *' } }, 900_000],
  // A stored source may have been read under a schedule that is invalid today.
  [{ ...CONSENTS, schedule: { cron: '0 1 L * *' } }, 5],
])('C4: after a read of %j, the next is at %s', (source, time) => {
  expect(readAfter(source as SourceState['source'], 5)).toBe(time);
});

test.each<[object, Partial<SourceState>, string, unknown, unknown]>([
  [RECORDS, {}, 'Current', undefined, undefined],
  [RECORDS, { digest: 'edited' }, 'Waiting', undefined, undefined],
  [WITH_BASIS, {}, 'Waiting', undefined, undefined],
  [WITH_BASIS, { cover: 'waiting' }, 'Waiting', expect.stringMatching(/^s: its basis covers no new person/), undefined],
  [WITH_BASIS, { cover: 'made' }, 'Current', undefined, undefined],
  [WITH_BASIS, { cover: 'elsewhere' }, 'Current', undefined, expect.stringContaining('covers nobody')],
  [WITH_BASIS, { cover: 'elsewhere', failure }, 'Failed', 'It failed', undefined],
])('C4: %j with %j is %s', (source, more, ...expected) => {
  const { state, message, differs } = statusWith(source, more);
  expect([state, message, differs]).toEqual(expected);
});

test.each<[object, string | undefined]>([
  [CONSENTS, 'revocations are lost if this file is overwritten'],
  [{ ...CONSENTS, whole: true }, undefined],
  [{ ...CONSENTS, path: 'optouts/' }, undefined],
  [{ ...CONSENTS, format: 'delta' }, undefined],
  [RECORDS, undefined],
])('C4: %j fails with "%s"', (source, message) => {
  expect(statusWith(source).message).toEqual(message && expect.stringContaining(message));
});

test('C4: a source of consents whose file is gone has a warning', () => {
  expect(statusWith({ ...CONSENTS, whole: true }, { isGone: true }).warning).toContain('its file is gone');
});

test('the status shows only that something was left out', () => {
  const leftOut = { objectors: 'some' } as never;
  expect([{}, leftOut].map((one) => statusWith(RECORDS, { leftOut: one }).leftOut)).toEqual([undefined, leftOut]);
});
