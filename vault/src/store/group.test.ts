/** Giving a Vault another genesis file must not reset its subjects' budgets (B5). */
import { expect, onTestFinished, test } from 'vitest';
import { aFolder, openStore } from '../testing/a-store.ts';

const own = 'aa'.repeat(32);
const other = 'bb'.repeat(32);

test('B5: a Vault answers to the group of its first start, and says which another genesis file is', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  // As an older program leaves it: without a group.
  for (const group of [{}, { genesisDigest: own }, { genesisDigest: own }])
    await (await openStore(folder, group)).close();
  const refused = openStore(folder, { genesisDigest: other });
  await expect(refused).rejects.toMatchObject({
    code: 'OtherGroup',
    message: expect.stringMatching(`${own}.*${other}.*make a Vault`) as unknown,
  });
  await (await openStore(folder, { genesisDigest: own })).close();
});
