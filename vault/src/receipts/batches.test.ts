/** Each batch of parse tasks costs the masters gas, so their number follows the clock (K1). */
import { expect, test } from 'vitest';
import { utf8 } from '@scs/protocol/core';
import { aReadingGenesis } from '@scs/protocol/testing/parse.ts';
import { OURS } from '../testing/a-group.ts';
import { aCannedReader, aReadingVault } from '../testing/a-reading-vault.ts';

const MINUTE_MS = 60_000;

const aVault = async () => {
  const { policy, ...genesis } = aReadingGenesis();
  const settlement = { ...policy.settlement, maxDelayMs: 10 * MINUTE_MS };
  const vault = await aReadingVault({ ...genesis, policy: { ...policy, settlement } });
  /** Each picture meets another reader. */
  const upload = async (): Promise<void> => {
    const reader = await aCannedReader(vault, () => ({
      kind: 'no_receipt',
      format: 'png',
      pages: 1,
      text: '',
      message: 'No receipt.',
    }));
    await vault.receipts.add({ subject: 'ann', name: 'a.png', content: utf8(`${vault.clock.now}`) });
    reader.stop();
  };
  return { ...vault, upload, logged: () => vault.world.state.get('parse', OURS) };
};

test('four readers in twenty minutes make two batches', async () => {
  const { receipts, clock, upload, logged } = await aVault();
  await receipts.poll();
  const tasks = [];
  for (let minute = 5; minute <= 20; minute += 5) {
    await upload();
    clock.now += 5 * MINUTE_MS;
    await receipts.poll();
    tasks.push(logged()?.tasksInEpoch);
  }
  expect([tasks, logged()?.batches]).toEqual([[undefined, 2, 2, 4], 2]);
});

test('a reader that the masters refuse costs only its own tasks, and the others wait no interval', async () => {
  const { receipts, store, upload, logged } = await aVault();
  for (let i = 0; i < 3; i++) await upload();
  await store.database.write((sql) =>
    sql.run(`UPDATE parse_tasks SET enclave = json_merge_patch(enclave, '{"program":"${'0'.repeat(64)}"}')
      WHERE time = (SELECT median(time) FROM parse_tasks)`),
  );
  await receipts.poll();
  await receipts.poll();
  const rows = await store.database.read((sql) => sql.rows('SELECT verdict FROM parse_tasks ORDER BY time'));
  expect(rows.map(({ verdict }) => verdict)).toEqual(['Unclaimed', 'Rejected', 'Unclaimed']);
  expect(logged()?.tasksInEpoch).toBe(2);
});
