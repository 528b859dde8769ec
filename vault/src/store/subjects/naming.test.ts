/** All spellings of a name are one subject, whatever names them (rules B5, C4). */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { subjectKinds } from '@scs/protocol/resources';
import { normalizeSubject } from '@scs/ingest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aReceiver } from '../../testing/a-receiver.ts';
import { DOMAIN } from '../../testing/a-store.ts';
import { respell } from './spellings.ts';
import { readSubjectRecords } from './subject-view.ts';

const EMAIL = { kind: 'email' } as const;
const HASH = '3714e3891dc03ae677ec4fd991935df5f644fdc52da8316d8bd635ccf2c9f307';
const task = {
  task: 't',
  submitter: 'x',
  nonce: 't',
  domain: DOMAIN,
  usage: 'marketing',
  ask: 60n,
  limit: 100n,
} as const;

test('C4: records, consents, views, revocations and erasures meet under any spelling of an address', async () => {
  const vault = await aReceiver(EMAIL);
  await vault.load('Pat.Lee+shop@Gmail.com,tea,1; patlee@gmail.com,jam,2;ann@example.org,ale,3');
  expect(await vault.held()).toEqual(['ann@example.org:ale', 'patlee@gmail.com:jam', 'patlee@gmail.com:tea']);
  expect((await vault.say('P.A.T.LEE@gmail.com', 'granted', 2020)).notes).toEqual([]);
  expect(await vault.consenting()).toEqual(['patlee@gmail.com']);
  expect((await readSubjectRecords(vault.store, 'Pat.Lee@GMAIL.com', 1))[0]!.total).toBe(2n);
  await vault.store.consent({ subject: 'pat.lee@gmail.com', usage: 'marketing', state: 'revoked', time: 1 });
  expect(await vault.consenting()).toEqual([]);
  expect(await vault.store.erase('PatLee+x@gmail.com')).toBe(true);
  expect((await vault.say('pat.lee@gmail.com', 'granted', 2021)).unmatched).toMatchObject([{ reason: 'Erased' }]);

  await expect(vault.load('bob@example.org,tea,4;guest,tea,5')).rejects.toThrow(
    /^column who, row 2: expected an e-mail address/,
  );
  expect(await vault.load('bob@example.org,tea,4;guest,tea,5', { unmatched: 'skip' })).toMatchObject({
    rows: 1n,
    unmatched: [{ column: 'who', reason: 'TypeInvalid', rows: '1', firstRow: '2' }],
  });

  const piece = fc.constantFrom(
    'a',
    'A',
    '.',
    '+',
    '@',
    '@gmail.com',
    ' ',
    '0',
    '12345678',
    'abcdef01'.repeat(4),
    '"',
    'é',
  );
  const names = [
    ...new Set(
      (await fc.sample(fc.array(piece, { minLength: 1, maxLength: 4 }), { seed: 1, numRuns: 3000 })).map((parts) =>
        parts.join(''),
      ),
    ),
  ];
  for (const kind of subjectKinds) {
    const rows = await vault.store.database.write(async (sql) => {
      await sql.run(
        `CREATE OR REPLACE TEMP TABLE given AS SELECT unnest(from_json($names, '["VARCHAR"]')) AS written`,
        { names: JSON.stringify(names) },
      );
      await respell(sql, 'given', { kind });
      return sql.rows('SELECT written FROM given ANTI JOIN respelled USING (written)');
    });
    const normal = names.filter((name) => normalizeSubject(name, { kind }) === name);
    expect(rows.map(({ written }) => String(written)).toSorted()).toEqual(normal.toSorted());
  }
});

test('C4: without a kind, a revocation in another letter case reaches the subject, in whatever order they come', async () => {
  const vault = await aReceiver();
  await vault.say('Pat.Lee@Example.org', 'revoked', 2021);
  await vault.load(`${HASH},tea,1;pat.lee@example.org,tea,2;c7,tea,3;xy,tea,4;XY,tea,5`);
  for (const who of [HASH, 'pat.lee@example.org', 'c7', 'xy']) await vault.say(who, 'granted', 2020);
  expect((await vault.say(HASH.toUpperCase(), 'revoked', 2021)).notes).toEqual([
    expect.stringContaining('with a near spelling'),
  ]);
  await vault.store.consent({ subject: 'C7', usage: 'marketing', state: 'revoked', time: 1 });
  // Two codes that both have records are two people.
  await vault.say('XY', 'revoked', 2021);
  await vault.store.consent({ subject: 'XY', usage: 'marketing', state: 'revoked', time: 1 });
  expect(await vault.consenting()).toEqual(['xy']);
  expect([await vault.store.erase('C7'), await vault.store.erase(HASH.toUpperCase())]).toEqual([true, true]);
  expect(await vault.held()).toContain('c7:tea');

  await vault.load('000417,tea,6');
  expect((await vault.say('417', 'granted', 2020)).notes).toEqual([
    expect.stringMatching(/^1 subject .* leading zeros/),
  ]);
});

if (LONG_RUN)
  test('B5, B8, C4: a Vault that learns its kind keeps subjects and budgets, and so does its restored copy', async () => {
    const vault = await aReceiver();
    await vault.load('Pat.Lee@gmail.com,tea,1;Ann@example.org,tea,2;Cem@example.org,tea,3');
    for (const who of ['Pat.Lee@gmail.com', 'Cem@example.org', 'ann@example.org'])
      await vault.say(who, 'granted', 2020);
    await vault.store.reserve(task);
    await vault.store.commit('t', 60n, 1n);
    await vault.say('patlee@gmail.com', 'revoked', 2021);
    await vault.backUp();
    await vault.store.erase('Cem@example.org');
    expect(await vault.consenting()).toEqual(['ann@example.org']);

    await vault.restart(EMAIL);
    expect((await vault.say('ann@example.org', 'granted', 2020)).notes).toEqual([]);
    for (const receipt of [4, 5]) {
      expect(await vault.consenting()).toEqual(['Ann@example.org', 'ann@example.org']);
      const { unmatched } = await vault.load(`PATLEE@gmail.com,jam,${receipt};CEM@example.org,jam,${receipt}`, {
        key: 'receipt',
      });
      expect(unmatched).toMatchObject([{ reason: 'Erased', firstRow: '2' }]);
      expect(await vault.held()).toEqual(['Ann@example.org:tea', 'Pat.Lee@gmail.com:jam', 'Pat.Lee@gmail.com:tea']);
      await vault.restore(EMAIL);
    }
    await vault.store.consent({ subject: 'cem@EXAMPLE.org', usage: 'marketing', state: 'granted', time: 1 });
    expect(
      await vault.column('SELECT subject FROM ledger JOIN subjects USING (id) WHERE spent = 60 ORDER BY 1'),
    ).toEqual(['Pat.Lee@gmail.com', 'cem@example.org']);
  });

if (LONG_RUN)
  test("C4: release 4's misread numbers keep their accounts, and impossible new ones are counted", async () => {
    const vault = await aReceiver();
    // Release 4 stored 301234567.0 and 301111111.0 with another zero.
    await vault.load('+493012345670,tea,1;+493011111110,ale,2');
    for (const who of ['+493012345670', '+493011111110']) await vault.say(who, 'granted', 2020);
    await vault.store.database.write((sql) => sql.run("DELETE FROM meta WHERE key = 'subjects/naming'"));
    await vault.restart({ kind: 'phone', countryCode: 49 });

    await vault.store.consent({ subject: '301111111.0', usage: 'marketing', state: 'revoked', time: 1 });
    expect(await vault.load('301234567.0,jam,3;+1 555 0132,rum,4;030 22222220,oil,5')).toMatchObject({
      unmatched: [{ column: 'who', reason: 'TypeInvalid', rows: '1', firstRow: '2' }],
      notes: expect.arrayContaining([expect.stringContaining("a phone number that can't exist")]) as unknown,
    });
    expect(await vault.consenting()).toEqual(['+493012345670']);
    await vault.say('030 1234567', 'revoked', 2021);
    expect(await vault.consenting()).toEqual([]);

    // The number with another zero came after the upgrade, and is somebody else's.
    await vault.load('302222222.0,gin,6');
    expect(await vault.held()).toEqual([
      '+493011111110:ale',
      '+493012345670:jam',
      '+493012345670:tea',
      '+493022222220:oil',
      '+49302222222:gin',
    ]);
    await expect(vault.load('+1 555 0132,rum,7')).rejects.toThrow('row 1: expected a possible phone number');
  });

if (LONG_RUN)
  test('C4: a revocation in the true form reaches a number that release 4 stored as an impossible one', async () => {
    const vault = await aReceiver();
    const stored = ['+141555501310', '+141555501320', '+141555501330', '+141555501340'];
    await vault.load(stored.map((who, i) => `${who},tea,${i}`).join(';'));
    for (const who of stored) await vault.say(who, 'granted', 2020);
    await vault.say('+14155550131', 'revoked', 2021);
    await vault.store.database.write((sql) => sql.run("DELETE FROM meta WHERE key = 'subjects/naming'"));
    await vault.restart({ kind: 'phone', countryCode: 1 });

    await vault.say('(415) 555-0132', 'revoked', 2021);
    await vault.store.consent({ subject: '+14155550133', usage: 'marketing', state: 'revoked', time: 1 });
    expect(await vault.consenting()).toEqual(['+141555501340']);
    await vault.load('4155550134.0,jam,5;+141555501340,ale,6');
    expect(await vault.column('SELECT count(*) FROM subjects')).toEqual([5n]);
  });
