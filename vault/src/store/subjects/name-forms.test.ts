/** Stored keys and codes are computed from a column, and a person's request looks them up by a parameter. */
import { expect, test } from 'vitest';
import { storeForFiles } from '../../testing/files-for-test.ts';
import { nameCodeSql } from './spellings.ts';
import { keysOfName, nearKeySql, sameKeySql } from './twins.ts';

const { store } = await storeForFiles();
const { subjectKey } = store.keys;
const ALL_ASCII = String.fromCodePoint(...Array.from({ length: 127 }, (_, i) => i + 1));

test.each([
  ['every ASCII character', ALL_ASCII],
  ['ASCII without an at sign', ALL_ASCII.replace('@', '')],
  ['a code from a spreadsheet', '00C-42.00'],
  ['an address', 'First.Last+shop@GMail.com'],
  ['a phone number', '+49 (0)30 1234-567'],
  ['a hash in hex', `0x${'aB'.repeat(32)}`],
  ['a hash in base64', `${'-_Az'.repeat(10)}AAA=`],
  ['an accent', 'Zoë-7'],
  ['a dotted capital', 'İpek@example.com'],
  ['other letters and digits', '東京 ٤٢'],
])('a name with %s has the same keys and code as a parameter and in a column', async (_, name) => {
  await store.database.read(async (sql) => {
    const inColumn = await sql.texts(
      `SELECT unnest([${sameKeySql('name')}, ${nearKeySql('name')}, ${nameCodeSql('name')}::VARCHAR]) FROM (SELECT $name AS name)`,
      { name, subjectKey },
    );
    const code = await sql.texts(`SELECT ${nameCodeSql('$name')}`, { name });
    expect([...(await keysOfName(sql, name, subjectKey)), ...code]).toEqual(inColumn);
  });
});
