/**
 * Seeded histories of people with several spellings, among ends of consents, a failing source, a new kind and restores
 * (rule C4). `spelled-person.ts` judges whom each Task reads. Each person has a neighbour with a close name and records
 * of her own, who never says no. Every second history has a clinic, whose legal basis ends, and a source that stalls
 * at a workbook.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { TABLES } from '@scs/vault/internal/store/personal-data/tables.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aLoadingVault, purchasesOf } from '@scs/vault/testing/a-loading-vault.ts';
import { DOMAIN } from '@scs/vault/testing/a-store.ts';
import { aRequest } from '@scs/vault/testing/budget/task-requests.ts';
import { SpelledPerson, TERM_MS, type Act } from './spelled-person.ts';

const SEED = Number(process.env['SCS_SEED'] ?? 1);
const DAYS = 4;
const PEOPLE = 10;

/** A neighbour's name is near that of somebody who has one spelling, because a no without records would reach her too. */
const FAMILIES = {
  addresses: {
    kind: 'email',
    person: (i: number) =>
      new SpelledPerson(
        [`Pat.L${i}@gmail.com`, `pat.l${i}@gmail.com`, `patl${i}+a@gmail.com`, `patl${i}@gmail.com`],
        2,
      ),
    close: (i: number) => [`kim.l${i}@example.org`, `kiml${i}@example.org`],
  },
  numbers: {
    kind: 'phone',
    person: (i: number) => new SpelledPerson([`+65 6123 45${10 + i}`, `+65612345${10 + i}`, `+65-6123-45${10 + i}`], 2),
    close: (i: number) => [`+65 6123 46${10 + i}`, `+65 6123 47${10 + i}`],
  },
  codes: {
    kind: 'code',
    person: (i: number) => new SpelledPerson([`${40 + i}`, `00${40 + i}`, `${40 + i}.0`], 1),
    close: (i: number) => [`C-${i}`, `c${i}`],
  },
} as const;

const anAct = fc.oneof(
  fc.constant<Act>({ does: 'buys' }),
  fc.record({ does: fc.constantFrom('granted', 'revoked'), where: fc.constantFrom('page', 'form') }),
  fc.record({ does: fc.constantFrom('granted', 'revoked'), where: fc.constant('form' as const) }),
  fc.constantFrom<Act>(
    { does: 'grants for a term' },
    { does: 'is listed' },
    { does: 'erases', by: 'subject' },
    { does: 'erases', by: 'operator' },
  ),
);
const aDeed = fc.record({ who: fc.nat(2 * PEOPLE - 1), act: anAct, spelling: fc.nat(11) });
const aHistory = fc.record({
  deeds: fc.array(fc.array(aDeed, { minLength: 16, maxLength: 16 }), { minLength: DAYS, maxLength: DAYS }),
  mishaps: fc.shuffledSubarray(['kind', 'restore', 'failure', 'restore'], { minLength: DAYS }),
});
const ofFamilies = Object.entries(FAMILIES).map(async ([name, family], i) =>
  (await fc.sample(fc.noBias(aHistory), { seed: SEED + 1000 * i, numRuns: 2 })).map((history, n) => ({
    name,
    n,
    family,
    ...history,
  })),
);
const histories = (await Promise.all(ofFamilies)).flat();

const schedule = { cron: '0 0 * * *' };
const SALES = {
  format: 'csv',
  path: 'sales/',
  domain: DOMAIN,
  mapping: { accept: ['similar-names'] },
  schedule,
  grant: ['marketing'],
  basis: 'contract',
};
const CLINIC = { format: 'csv', path: 'clinic/', domain: DOMAIN, schedule };
const VOTE_ENDS_ON_DAY = 2;
const FORMS = {
  format: 'csv',
  path: 'forms/',
  schedule,
  consents: { subject: 'who', usages: [{ usage: 'marketing' }], state: 'state', time: ['time'], revokedAt: ['until'] },
};

/** The columns that a restore must bring back, where that is not all of them. */
const RESTORED: Readonly<Record<string, string | undefined>> = {
  // These two list the names and the imports that the restore has lost.
  nameless: undefined,
  lost_imports: undefined,
  // An import numbers its entries provisionally, and stores their texts elsewhere.
  seen_files: 'digest',
  returns: 'id',
  journal: 'sequence, head',
  // Snapshots are lost with the records.
  reservations: '* EXCLUDE (snapshot, consent_version)',
};
const journaledRows = (store: VaultStore, lastEntry: bigint): Promise<Record<string, readonly string[]>> =>
  store.database.read(async (sql) => {
    const rows: Record<string, readonly string[]> = {};
    for (const [table, { restore }] of Object.entries(TABLES)) {
      const columns = table in RESTORED ? RESTORED[table] : '*';
      if (restore !== 'journal' || columns === undefined) continue;
      const upTo = table === 'journal' ? `WHERE sequence <= ${lastEntry}` : '';
      rows[table] = await sql.texts(`SELECT t::VARCHAR FROM (SELECT ${columns} FROM ${table} ${upTo}) t ORDER BY 1`);
    }
    return rows;
  });

const countedIn = async (store: VaultStore): Promise<ReadonlySet<string>> => {
  const reserved = await store.reserve(aRequest(`task-${Date.now()}`, { ask: 1n }));
  if (!reserved.ok) throw new Error(reserved.code);
  const ids = [0, ...(await store.eligible(reserved.reservation)).ids()];
  const names = `SELECT subject FROM subjects WHERE id IN (${ids.join()}) AND id IN (SELECT subject FROM ${recordsTable(DOMAIN)})`;
  return new Set(await store.database.read((sql) => sql.texts(names)));
};

test.each(histories)('C4: $name, history $n', { timeout: 600_000 }, async ({ family, deeds, mishaps, n }) => {
  const hasClinic = n % 2 === 1;
  const clinic = hasClinic ? [{ ...CLINIC, grant: SALES.grant, basis: 'ethics vote' }] : [];
  const vault = await aLoadingVault(SALES, FORMS, ...clinic);
  const { volume } = vault;
  const numbers = Array.from({ length: PEOPLE }, (_, i) => i);
  const [close, neighbours] = [0, 1].map((side) => numbers.map((i) => new SpelledPerson([family.close(i)[side]!], 1)));
  const actors = [...numbers.map(family.person), ...close!];
  const everybody = [...actors, ...neighbours!];
  await volume.put('sales/0.csv', purchasesOf(everybody.map(({ names }) => names[0]!)));
  await volume.put('clinic/0.csv', purchasesOf(['stranger']));
  await volume.put('forms/0.csv', ['who,state,time,until']);
  expect(await vault.after(0), JSON.stringify(vault.loader.problem)).toBe('Serving');
  // The history begins in a Vault that holds these names, and has no kind.
  await volume.restart({ subjects: undefined });
  await vault.reopen('restart');

  for (const [day, mishap] of mishaps.entries()) {
    const [sales, forms, list] = [[neighbours![day]!.names[0]!], [] as string[], ['who,state,time']];
    for (const { who, act, spelling } of deeds[day]!) {
      vault.pass(0.01);
      const [person, now] = [actors[who]!, Date.now()];
      const subject = person.nameFor(act, spelling);
      const form = (state: string, until = ''): number =>
        forms.push([subject, state, new Date(now).toISOString(), until].join());
      person.acts(act, now);
      if (act.does === 'buys') sales.push(subject);
      else if (act.does === 'erases') await volume.store.erase(subject, act.by);
      else if (act.does === 'grants for a term') form('granted', new Date(now + TERM_MS).toISOString());
      else if (act.does === 'is listed') list.push([subject, 'granted', new Date(now).toISOString()].join());
      else if (act.where === 'form') form(act.does);
      else await volume.store.consent({ subject, usage: 'marketing', state: act.does, time: now });
    }
    await volume.put(`sales/${day + 1}.csv`, purchasesOf(sales, `2017-04-0${day + 1}`));
    await volume.put(`clinic/${day + 1}.csv`, purchasesOf([neighbours![day]!.names[0]!]));
    const hasVoteEnded = hasClinic && day >= VOTE_ENDS_ON_DAY;
    if (hasVoteEnded) vault.manifest.sources = [SALES, FORMS, CLINIC];
    if (mishap === 'failure' && hasClinic) {
      await volume.put('forms/late.xlsx', forms);
      await vault.after(24);
      expect(await vault.after(25)).toBe('ConsentsOverdue');
      await rm(join(volume.importFolder, 'forms/late.xlsx'));
    } else if (mishap === 'failure') {
      await volume.put(`forms/${day + 1}.csv`, ['customer,state,time,until', ...forms]);
      await vault.after(24);
      expect(await vault.after(25)).toBe('ConsentsOverdue');
    }
    await volume.put(`forms/${day + 1}.csv`, ['who,state,time,until', ...forms]);
    await volume.put(`forms/${day + 1}-list.csv`, list);
    if (mishap === 'kind') {
      await volume.restart({ subjects: { kind: family.kind } });
      await vault.reopen('restart');
    }
    if (mishap === 'restore') {
      const { sequence } = await volume.store.journal();
      const before = await journaledRows(volume.store, sequence);
      await vault.reopen('restore');
      expect.soft(await journaledRows(volume.store, sequence), `the restore of day ${day}`).toEqual(before);
    }
    expect(await vault.after(24), JSON.stringify(vault.loader.problem)).toBe('Serving');

    const counted = await countedIn(volume.store);
    const patients = hasVoteEnded ? neighbours!.slice(0, day + 1) : [];
    expect
      .soft(
        patients.filter(({ names }) => counted.has(names[0]!)),
        `patients on day ${day}`,
      )
      .toEqual([]);
    const others = everybody.filter((person) => !patients.includes(person));
    const complaints = others.flatMap((person) => person.complaint(counted, Date.now()) ?? []);
    expect.soft(complaints, `day ${day} of ${mishaps.join()}`).toEqual([]);
  }
});
