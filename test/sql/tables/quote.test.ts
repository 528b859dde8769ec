/** `--check` and the quote look at the same Vaults, where a report reads several tables. */
import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import type { KubeAccess } from '@scs/client/internal/kube/client.ts';
import { withAbsentSites } from '@scs/client/internal/sql/asking/absent-sites.ts';
import { leftOutWarnings } from '@scs/client/internal/sql/asking/quote-context.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { checkCost, checkVaults, reportQuoteContext, termsOf } from '@scs/client/sql';
import { aHospitalCatalogue } from './hospital.ts';

const plan = async (text: string) =>
  planReport({ text, name: 'statement' }, aHospitalCatalogue(), await loadPostgres());
const matching = { identifiers: ['person.email'], partners: ['north/main', 'south/main'], hosts: ['north'] };
const clusterWith = (vaults: Readonly<Record<string, readonly string[]>>): KubeAccess => {
  const vaultSlots = async (table: string) =>
    (vaults[table] ?? []).map((vault) => ({ vault, state: 'Serving', sizeBand: 1, classes: ['query'], matching }));
  return { vaultSlots, odometers: async () => [] } as unknown as KubeAccess;
};
const JOINED = 'SELECT count(*) FROM patient JOIN diagnosis USING (subject)';

test('C1: a report goes to the Vaults that have all its tables, and names the others', async () => {
  const kube = clusterWith({
    'study.patient': ['north/main', 'east/main'],
    'study.diagnosis': ['north/main', 'west/main'],
  });
  const { availability } = await reportQuoteContext(await plan(JOINED), aPolicy(), termsOf({}), kube);
  expect(availability).toMatchObject({
    able: [{ vault: 'north/main' }],
    unable: ['east/main', 'west/main'].map((vault) => ({ vault, reason: 'NotOffered' })),
  });
});

test('the quote names a site that has the patients, but not the one table that is asked', async () => {
  const kube = clusterWith({ 'study.patient': ['north/main', 'east/main'], 'study.diagnosis': ['north/main'] });
  const warningsOn = async (table: string): Promise<string[]> => {
    const report = await plan(`SELECT count(*) FROM ${table}`);
    const context = await reportQuoteContext(report, aPolicy(), termsOf({}), kube);
    return textsOf(leftOutWarnings(await withAbsentSites(context, report.tables, aHospitalCatalogue(), kube)));
  };
  expect(await warningsOn('diagnosis')).toEqual([expect.stringContaining('not asked: east/main.')]);
  expect(await warningsOn('patient')).toEqual([]);
});

test('the quote names a Vault that does not permit the submitter, before any budget is spent', async () => {
  const kube = clusterWith({ 'study.patient': ['north/main'] });
  const context = await reportQuoteContext(await plan('SELECT count(*) FROM patient'), aPolicy(), termsOf({}), kube);
  const availability = { ...context.availability!, unable: [{ vault: 'east/main', reason: 'ActorNotPermitted' }] };
  expect(textsOf(leftOutWarnings({ ...context, availability }))).toEqual([
    'The answer will lack east/main (does not permit the submitter).',
  ]);
});

test.each([
  [JOINED, { 'study.patient': ['north/main'], 'study.diagnosis': ['south/main'] }, /No Vault offers study.patient and/],
  [
    'SELECT count(*) FROM patient JOIN purchase USING (email)',
    { 'study.patient': ['north/main'], 'shop.purchase': ['north/main'] },
    /north\/main serves two tables.*Choose the same Vaults for both tables/,
  ],
])('--check refuses %s in these Vaults', async (text, vaults, problem) => {
  await expect(checkVaults(await plan(text), aPolicy(), termsOf({}), clusterWith(vaults))).rejects.toThrow(problem);
});

test('--check refuses a report that is too expensive', async () => {
  const report = await plan(`SELECT sum(a.dose * b.dose * c.dose) FROM prescription a
    JOIN prescription b USING (subject) JOIN prescription c USING (subject)`);
  expect(() => checkCost(report)).toThrow(/the limit is 300 s/);
});
