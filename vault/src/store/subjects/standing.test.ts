import { expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import { readRoll } from './consent-roll.ts';
import { CONSENTING, factsAbout } from './consents.ts';
import { standingOf } from './standing.ts';
import { grantedOf } from './subject-view.ts';

const { sql, insert, lines } = await rolledBackTables();
const SOURCE: Rows = { bases: "('shop', 'analytics', 'vote', 5, NULL)", covered: "(1, 'shop', 5)" };
const GROUND: Rows = { consents: "(1, 'analytics', true, 0)", grounds: "(1, 'analytics', 'vote', 5)" };
const ERASED: Rows = { erasures: '(1, 1, 50, 0)' };
const said = (...rows: string[]): Rows => ({ consents: rows.map((row) => `(1, ${row})`).join() });
const YES = "'analytics', true, 60";
const OBJECTS = "'marketing', false, 70";

test.each<[string, string, Rows[]]>([
  ['nothing', 'undecided', []],
  ['a grant', 'granted', [said(YES)]],
  ['a revocation of the same time as a grant', 'revoked', [said(YES, "'analytics', false, 60")]],
  ['a grant in a file against her own revocation', 'revoked', [said(YES), { own_revocations: "(1, 'analytics')" }]],
  ["a source's basis", 'basis', [SOURCE]],
  ["a command's basis", 'basis', [GROUND]],
  ['a second source without a basis', 'undecided', [SOURCE, { covered: "(1, 'web', 5)" }]],
  ['that source and a grant', 'granted', [SOURCE, { covered: "(1, '? web', 5)" }, said(YES)]],
  ['a listing under a source that has a basis', 'basis', [SOURCE, { covered: "(1, '? shop', 5)" }]],
  ['such a listing alone', 'undecided', [{ ...SOURCE, covered: "(1, '? shop', 5)" }]],
  ['a basis for another usage', 'undecided', [{ ...SOURCE, bases: "('shop', 'training', 'vote', 5, NULL)" }]],
  ["another source's basis", 'undecided', [{ ...SOURCE, covered: "(1, 'web', 5)" }]],
  [
    'a basis that waits for the consents',
    'undecided',
    [{ ...SOURCE, bases: "('shop', 'analytics', 'vote', NULL, NULL)" }],
  ],
  ['a basis and an older revocation', 'revoked', [SOURCE, said("'analytics', false, 1")]],
  ["a source's basis and an objection", 'objected', [SOURCE, said(OBJECTS)]],
  ["a command's basis and a later objection", 'objected', [GROUND, said(OBJECTS)]],
  ["release 9's copy of a source's basis", 'basis', [GROUND, { copied_bases: '(5)' }]],
  ['that copy and an objection', 'objected', [GROUND, { copied_bases: '(5)' }, said(OBJECTS)]],
  ['a basis and a withdrawn objection', 'basis', [SOURCE, said(OBJECTS, "'marketing', true, 71")]],
  ['a basis and a no to matching', 'basis', [SOURCE, said("'matching', false, 70")]],
  ['a basis, an objection and a grant', 'granted', [SOURCE, said(OBJECTS, YES)]],
  ['a basis and an erasure', 'erased', [SOURCE, ERASED]],
  ['a basis, an erasure and a grant of another usage', 'erased', [SOURCE, ERASED, said("'personal', true, 60")]],
  ['an erasure and a grant', 'granted', [ERASED, said(YES)]],
  ['her own erasure and a grant in a file', 'erased', [ERASED, said(YES), { own_revocations: "(1, 'analytics')" }]],
])('C4: with %s, her standing is %s, on her page as in a Task', async (_, reason, known) => {
  for (const rows of known) await insert(rows);
  const counts = reason === 'granted' || reason === 'basis';
  expect(standingOf((await factsAbout(sql, 1n))('analytics'))).toEqual({ counts, reason });
  expect(await lines(`FROM ${CONSENTING}`, { usage: 'analytics' })).toEqual(counts ? ['1'] : []);
  expect([...(await readRoll(sql, 'analytics', undefined)).subjects.ids()]).toEqual(counts ? [1] : []);
});

test.each([0, 1, 2, 3, 4, 5, 6, 7])(
  'C4: her own decision settles her standing, whatever the other facts (%i)',
  (bits) => {
    const others = {
      hasRecordedGrant: false,
      wasErased: (bits & 1) > 0,
      hasBasis: (bits & 2) > 0,
      objectsElsewhere: (bits & 4) > 0,
    };
    expect(standingOf({ ...others, decision: 'granted', hasOwnRevocation: false }).counts).toBe(true);
    expect(standingOf({ ...others, decision: 'revoked', hasOwnRevocation: true }).counts).toBe(false);
    expect(standingOf({ ...others, decision: undefined, hasOwnRevocation: false, wasErased: true }).counts).toBe(false);
  },
);

test.each([
  ['analytics', { granted: false }],
  ['marketing', { granted: false, reason: 'objected' }],
  ['matching', { granted: true, reason: 'basis' }],
])('C4: her page shows at once what a revocation of %s does to a basis', async (usage, shown) => {
  await insert(SOURCE);
  const consents = await grantedOf(sql, 1n, [{ usage: 'matching' }, { usage }] as never);
  expect(consents.find((one) => one.usage === 'analytics')).toEqual({ usage: 'analytics', ...shown });
});
