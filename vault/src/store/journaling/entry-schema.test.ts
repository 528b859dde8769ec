import { expect, test } from 'vitest';
import { consentRowsOf, CONSENTS_PER_ENTRY } from '../../journal/packed-consents.ts';
import { packSubjectIds } from '../../journal/subject-ids.ts';
import { Entry, type EntryOf } from './entry-schema.ts';

test.each<[object, object]>([
  [{ kind: 'bases', bases: [] }, {}],
  [{ kind: 'covered', source: 'shop', ids: '', time: 5n }, {}],
  [{ kind: 'replenish', usage: 'analytics', count: 1n, seen: 3n, isSkipped: true }, {}],
  [{ kind: 'erase', account: 1n, by: 'operator' }, {}],
  [{ kind: 'erase', account: 1n, by: 'subject' }, {}],
  [{ kind: 'erase', account: 1n }, { by: 'subject' }],
])("C4: an entry is read whole, and release 9's erasure as the person's own: %#", (entry, defaults) => {
  expect(Entry.parse(entry)).toMatchObject({ ...entry, ...defaults });
});

const CONSENTS = { kind: 'consents', accounts: { first: 1n, hashes: '' }, digest: 'ab' };

test("B8: release 4's list of consents gives the same rows, in any order and number", () => {
  const rows = Array.from({ length: 3 * CONSENTS_PER_ENTRY }, (_, i) => {
    const id = BigInt((i * 7919) % 10_000);
    return [id, i % 5 === 0 ? 'training' : 'marketing', i % 3 !== 0, BigInt(i)];
  });
  const entry = Entry.parse({ ...CONSENTS, said: rows.map((row) => row.join(' ')).join() }) as EntryOf<'consents'>;
  expect(consentRowsOf(entry).toSorted((a, b) => Number(a[3] - b[3]))).toEqual(rows);
  expect(() => Entry.parse({ ...CONSENTS, said: '1 marketing maybe 5' })).toThrow('malformed consent');
});

const NINE = packSubjectIds(Uint32Array.from({ length: 9 }, (_, i) => i + 1));
const TERMS = { task: 't', domain: 'd', usage: 'analytics', submitter: 's', nonce: 'n', ask: 1n };
const RESERVE = { kind: 'reserve', id: 7n, ...TERMS, firstSnapshot: '', firstConsent: '' };
const OUTPUT = { kind: 'output', task: 't', envelope: '', output: '', evidence: '' };
const GROUND = { basis: 'A contract', time: 5n };

test.each<[object, object]>([
  [
    { ...RESERVE, subjects: NINE },
    { cohort: 7n, ownMembers: NINE, time: 0n },
  ],
  [
    { ...OUTPUT, audience: { expires: 5n, members: NINE } },
    { audience: { expires: 5n, among: NINE, selected: 'ffff' } },
  ],
  [{ ...CONSENTS, ground: GROUND, digest: '' }, { isCopiedBasis: true }],
  [{ ...CONSENTS, ground: GROUND }, { isCopiedBasis: false }],
])("B8: an earlier release's entry gets today's form: %#", (entry, upgraded) => {
  expect(Entry.parse(entry)).toMatchObject(upgraded);
});
