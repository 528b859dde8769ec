/**
 * Subjects that a release stored under unnormalized names must keep their accounts and spent budget
 * (B5, C4).
 */
import { expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { CONSENTING } from './consents.ts';
import { subjectHashSql } from './accounts.ts';
import { useNaming } from './naming.ts';
import { nameCodeSql } from './spellings.ts';
import { subjectId } from './subjects.ts';
import { storeForFiles } from '../../testing/files-for-test.ts';
import { importConsents } from '../../import/import.ts';
import { eraseAccount } from '../personal-data/erase.ts';

const { store, put, load, held } = await storeForFiles();
const { subjectKey } = store.keys;
const accountOf = (name: string) => store.database.read((sql) => subjectId(sql, name));
/** As the releases did it: the name is stored and hashed as it is. */
const storedAs = async (name: string): Promise<bigint> => {
  const id = await store.database.write(async (sql) => {
    const [row] = await sql.rows(
      `INSERT INTO accounts SELECT count(*) + 1, ${subjectHashSql('$name')} FROM accounts RETURNING id`,
      { name, subjectKey },
    );
    await sql.run(`INSERT INTO subjects SELECT ${String(row!['id'])}, $name, ${nameCodeSql('$name')}`, { name });
    await sql.run("DELETE FROM meta WHERE key = 'subjects/naming'");
    return row!['id'] as bigint;
  });
  await useNaming(store);
  return id;
};
const say = async (name: string, state: string, year: number) => {
  const path = await put('c.csv', `subject,usage,state,time\n${name},marketing,${state},${year}-01-01T00:00:00Z\n`);
  return importConsents(store, { path, format: 'csv' }, Date.now(), () => undefined);
};
const consenting = async (...ids: bigint[]): Promise<number> =>
  (
    await store.database.read((sql) =>
      sql.rows(`FROM ${CONSENTING} WHERE id IN (${ids.join()})`, { usage: 'marketing' }),
    )
  ).length;

if (LONG_RUN)
  test.each([
    ['ann  ', 'ann'],
    ['Jose\u0301', 'José'],
    ['="0045"', '0045'],
  ])('B5, C4: %j keeps account, revocation and erasure under every spelling', async (former, tidy) => {
    const id = await storedAs(former);
    await load(`who,what\n${former},ale\n ${tidy},jam\n`);
    await load(`who,what\n${tidy},tea\n`);
    expect(await held()).toEqual(['ale', 'jam', 'tea'].map((what) => `${former}:${what}`));
    await say(tidy, 'granted', 2020);
    expect(await consenting(id)).toBe(1);
    await store.consent({ subject: former, usage: 'marketing', state: 'revoked', time: 1 });
    expect((await say(tidy, 'granted', 2021)).unmatched).toMatchObject([{ reason: 'RevokedBySubject' }]);
    expect(await store.erase(tidy)).toBe(true);
    expect(await held()).toEqual([]);
    for (const name of [former, tidy])
      expect((await say(name, 'granted', 2022)).unmatched).toMatchObject([{ reason: 'Erased' }]);
    await store.consent({ subject: tidy, usage: 'marketing', state: 'granted', time: Date.now() });
    await load(`who,what\n${former},gin\n`);
    expect(await accountOf(tidy)).toBe(id);
  });

test('B5: an account that lost its name before, by erasure or restore, is found by the spelling of that time', async () => {
  const bob = await storedAs('bob ');
  const cem = await storedAs('cem ');
  for (const id of [bob, cem]) await store.write('erase', (sql) => eraseAccount(sql, id, []));
  await load('who,what\nbob ,tea\nbob,jam\n');
  await store.consent({ subject: 'cem ', usage: 'marketing', state: 'granted', time: 1 });
  expect([await accountOf('bob'), await accountOf('cem')]).toEqual([bob, cem]);
});

test('C4: of two accounts of one person each keeps its consent, and revocation and erasure reach both', async () => {
  const ids = [await storedAs('dan'), await storedAs('dan ')];
  await say('dan ', 'granted', 2020);
  expect([await consenting(ids[0]!), await consenting(ids[1]!)]).toEqual([0, 1]);
  await say('dan', 'revoked', 2021);
  expect(await consenting(...ids)).toBe(0);
  await say('dan ', 'granted', 2022);
  await store.consent({ subject: 'dan', usage: 'marketing', state: 'revoked', time: 1 });
  expect(await consenting(...ids)).toBe(0);
  await store.erase('dan');
  expect(await accountOf('dan ')).toBeUndefined();
});
