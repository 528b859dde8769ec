/**
 * A Vault reports failures of its volume, journal and database, and their recovery (rules B2, B8).
 */
import { expect, onTestFinished, test } from 'vitest';
import { CloudError } from '@scs/runtime/cloud';
import { EntrySeal, JournalError, type JournalCopy } from './journal/copy.ts';
import { FolderCopy } from './journal/folder-copy.ts';
import { STORAGE_FULL, JOURNAL_UNAVAILABLE, SERVING, readinessOf, STORE_FAILED, summaryOf } from './readiness.ts';
import { StoreError } from './store/database/database.ts';
import type { JournalHead } from './journal/chain.ts';
import { aFolder } from './testing/a-store.ts';
import { aStore } from './testing/store-for-test.ts';

test('B2: a full volume, until there is room', async () => {
  const size = 1024 ** 3;
  let free = size;
  const { store } = await aStore({ room: () => Promise.resolve({ free, size }) });
  expect(await readinessOf(store)).toEqual(SERVING);
  free = 1024;
  expect(await readinessOf(store)).toEqual(STORAGE_FULL);
  free = size;
  expect(await readinessOf(store)).toEqual(SERVING);
});

test("B8: the journal's copy can't be reached, until it can", async () => {
  let down = false;
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const journalCopy = (keys: { readonly journalKey: string }): JournalCopy => {
    const copy = new FolderCopy(folder, new EntrySeal(keys.journalKey, 'enterprise-a/main'));
    const head = (): Promise<JournalHead> =>
      down ? Promise.reject(new JournalError('JournalUnavailable', 'unplugged')) : copy.head();
    return {
      attachments: copy.attachments,
      head,
      append: (after, entries) => copy.append(after, entries),
      read: (sequence) => copy.read(sequence),
    };
  };
  const { store } = await aStore({ journalCopy });
  expect(await readinessOf(store)).toEqual(SERVING);
  down = true;
  expect(await readinessOf(store)).toEqual(JOURNAL_UNAVAILABLE);
  down = false;
  expect(await readinessOf(store)).toEqual(SERVING);
});

test("a volume that can't be asked counts as full: no new work either", async () => {
  const { store } = await aStore({ room: () => Promise.reject(new Error('EIO')) });
  expect(await readinessOf(store)).toEqual(STORAGE_FULL);
});

const refusing = (error: Error) => ({
  hasFreeSpace: () => Promise.resolve(true),
  write: () => Promise.reject(error),
});
test.each([
  ['JournalUnavailable', new JournalError('JournalUnavailable', 'x'), JOURNAL_UNAVAILABLE],
  [
    'JournalUnavailable, where the bucket says what lacks',
    new JournalError('JournalUnavailable', 'lacks s3:PutObject', new CloudError('CloudRefused', 'x')),
    { ready: false, reason: 'JournalUnavailable', message: 'lacks s3:PutObject' },
  ],
  ...(['JournalMoved', 'JournalDamaged', 'JournalForked', 'JournalLost'] as const).map(
    (code) =>
      [
        code,
        new JournalError(code, 'what is wrong'),
        { ready: false, reason: code, message: 'what is wrong' },
      ] as const,
  ),
  ...(['StoreFailed', 'StoreLocked', 'StoreBroken'] as const).map(
    (code) => [code, new StoreError(code, 'x', undefined), STORE_FAILED] as const,
  ),
  ['an error without a code', new Error('x'), STORE_FAILED],
] as const)('a step that fails with %s', async (_code, error, said) => {
  expect(await readinessOf(refusing(error))).toEqual(said);
});

test("B8: a source's problem, however long, hides no warning about the key", () => {
  const source = { reason: 'SourceFailed', message: 'x'.repeat(3000) };
  const { reason, message } = summaryOf([undefined, source, { reason: 'KeysFailed', message: 'Do not restart.' }]);
  expect([reason, message.length <= 2048]).toEqual(['SourceFailed', true]);
  expect(message).toContain('KeysFailed: Do not restart.');
});
