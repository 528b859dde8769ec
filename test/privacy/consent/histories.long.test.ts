/**
 * Seeded histories of a shop whose nightly export of consents breaks and is overwritten, among
 * erasures, restarts and restores (rule C4). `person.ts` judges whom each Task reads.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readSubjectConsents } from '@scs/vault/internal/store/subjects/subject-view.ts';
import { subjectId } from '@scs/vault/internal/store/subjects/subjects.ts';
import { CHANGES_HEADER } from '@scs/vault/testing/a-loading-vault.ts';
import { aRequest } from '@scs/vault/testing/budget/task-requests.ts';
import { Person } from './person.ts';
import { NAMES, rowOf, shops } from './shop.ts';

const HISTORIES = 200;
const FAULTS = {
  none: (text) => text,
  'open quote': (text) => `${text}"by phone`,
  'cell too many': (text) => text.replaceAll('Z,', 'Z,,x'),
  'unknown state': (text) => text.replace('revoked', 'opted out'),
  'odd date': (text) => text.replaceAll(/revoked,2026-03-(\d\d)T(\d\d)[^,]*/g, 'revoked,$1 Mar $2h'),
  'other header': (text) => text.replace('who', 'customer'),
} satisfies Record<string, (text: string) => string>;

const anAct = fc.record({
  who: fc.nat(NAMES.length - 1),
  does: fc.constantFrom('revoked', 'revoked', 'granted'),
  where: fc.constantFrom('shop', 'shop', 'shop', 'page', 'erasure'),
});
const aDay = fc.record({
  acts: fc.array(anAct, { minLength: 1, maxLength: 3 }),
  fault: fc.oneof(fc.constant('none'), fc.constantFrom(...(Object.keys(FAULTS) as (keyof typeof FAULTS)[]))),
  mishap: fc.constantFrom('restore', 'restart', ...Array.from({ length: 6 }, () => undefined)),
});
const aHistory = fc.record({
  isWhole: fc.constantFrom(false, false, true),
  hasBasis: fc.boolean(),
  days: fc.array(aDay, { minLength: 2, maxLength: 4 }),
});
const seed = Number(process.env['SCS_SEED'] ?? 1);
const histories = await fc.sample(fc.noBias(aHistory), { seed, numRuns: HISTORIES });
const aShop = await shops();

test.each(histories)(
  'history %#: what a person revoked is never counted',
  { timeout: 180_000 },
  async ({ isWhole, hasBasis, days }) => {
    const vault = await aShop({ isWhole, hasBasis });
    const { told } = vault;
    const people = NAMES.map((name) => new Person(name));
    const deliver = (rows: readonly string[], fault: keyof typeof FAULTS = 'none') =>
      vault.deliver(FAULTS[fault]([CHANGES_HEADER, ...rows].join('\n')));

    const askAndJudge = async (): Promise<void> => {
      if (await vault.loader.refusal()) return;
      const { store } = vault;
      const reserved = await store.reserve(aRequest(`task-${Date.now()}`, { ask: 1n }));
      const read = reserved.ok ? [...(await store.eligible(reserved.reservation)).ids()] : [];
      for (const person of people) {
        const id = await store.database.read((sql) => subjectId(sql, person.name));
        const showsConsent = (await readSubjectConsents(store, person.name)).consents.some(({ granted }) => granted);
        expect(
          person.complaint(read.includes(Number(id)), showsConsent, Date.now()),
          JSON.stringify(days),
        ).toBeUndefined();
      }
    };

    const broken: string[][] = [];
    for (const { acts, fault, mishap } of days) {
      const exported = told.length;
      for (const { who, does, where } of acts) {
        vault.pass(1);
        const person = people[who]!;
        if (where === 'erasure') {
          // Her page may answer that the Vault holds nothing of her, and that erasure counts too.
          await vault.store.erase(person.name, 'subject');
          person.revokes('page', Date.now());
          continue;
        }
        if (where === 'shop') told.push(rowOf(person.name, does));
        else await vault.store.consent({ subject: person.name, usage: 'marketing', state: does, time: Date.now() });
        if (does === 'granted') person.grants();
        else person.revokes(where, Date.now());
      }
      told.push(rowOf('passer-by', 'granted'));
      const rows = told.slice(isWhole ? 0 : exported);
      await deliver(rows, fault);
      if (fault !== 'none') broken.push(rows);
      if (mishap) await vault.reopen(mishap);
      await vault.after(24 - acts.length);
      await askAndJudge();
    }

    // The owner acts only while the Vault asks for it, and then does as its status says.
    for (const rows of isWhole ? [[...told, rowOf('passer-by', 'granted')]] : broken) {
      if (!vault.loader.problem) break;
      await deliver(rows);
      await vault.after(24);
    }
    expect(await vault.after(24), JSON.stringify(days)).toBe('Serving');
    await askAndJudge();
  },
);
