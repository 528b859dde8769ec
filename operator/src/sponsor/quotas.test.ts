import { mkdtempDisposableSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { Quotas } from './quotas.ts';

const DAY = 86_400_000;
const LIMITS = { transactionsPerYear: 2, octasPerDay: 100n };
const ANN = { person: 'ann', account: '0xa' };
const BEN = { person: 'ben', account: '0xb' };
const refusal = (code: string): Error => expect.objectContaining({ code }) as Error;

test('a quota follows both the person and the account, for 365 days', () => {
  let now = 0;
  using quotas = new Quotas(':memory:', LIMITS, () => now);
  quotas.reserve(ANN, 1n);
  now = 365 * DAY - 1;
  quotas.reserve(ANN, 1n);
  for (const sender of [ANN, { ...ANN, account: '0xc' }, { ...ANN, person: 'cem' }])
    expect(() => quotas.reserve(sender, 1n)).toThrow(refusal('SponsorQuotaUsed'));
  expect(quotas.transactionsLeft(BEN)).toBe(2);
  now++;
  expect(quotas.transactionsLeft(ANN)).toBe(1);
});

test('after a restart, a settled fee counts as charged and an open one in full, for 24 hours', () => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-quotas-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  let now = 0;
  const open = () => new Quotas(join(folder, 'quotas'), LIMITS, () => now);
  {
    using before = open();
    before.settle(before.reserve(ANN, 90n), 30n);
    before.reserve(ANN, 50n);
  }
  using quotas = open();
  now = DAY - 1;
  expect(quotas.transactionsLeft(ANN)).toBe(0);
  expect(() => quotas.reserve(BEN, 21n)).toThrow(refusal('SponsorExhausted'));
  quotas.reserve(BEN, 20n);
  now++;
  expect(() => quotas.reserve(BEN, 81n)).toThrow(refusal('SponsorExhausted'));
  quotas.reserve(BEN, 80n);
});

test('the file names no person for longer than her quota needs', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-quotas-'));
  const file = join(folder.path, 'quotas');
  for (const [sender, now] of [
    [ANN, 0],
    [BEN, 365 * DAY],
  ] as const) {
    using quotas = new Quotas(file, LIMITS, () => now);
    quotas.reserve(sender, 1n);
  }
  using database = new DatabaseSync(file);
  expect(database.prepare('SELECT person FROM fees').all()).toEqual([{ person: 'ben' }]);
});
