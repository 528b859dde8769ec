/** S1: headings, options and the manifest decide which columns a Vault supplies. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { semanticVersion, tryChanges, type CatalogueChange } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { enact } from '@scs/protocol/testing/governance/proposals.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { undoImport } from '../import/delivery/undo.ts';
import { importRecords, type RecordOptions } from '../import/import.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aGroup, manifestOf, OURS, withTerms } from '../testing/a-group.ts';
import { DOMAIN } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';
import { TaskFollower } from './follower.ts';
import { tablesReport, unsuppliedFor } from './supply.ts';

const PATIENT = 'study.patient';
const tableWith = (...names: string[]): CatalogueChange[] => [
  {
    kind: 'setTable',
    table: {
      name: PATIENT,
      rows: 'one-per-subject',
      columns: names.map((name) => ({ name, derivation: { kind: 'nullableBoolean', from: name } })),
    },
  },
];
const first = tryChanges(aGenesis().catalogue, tableWith('died')).catalogue;
const changes = tableWith('died', 'diabetic');
const second = tryChanges(first, changes).catalogue;

let store: VaultStore;
beforeEach(async () => {
  ({ store } = await aStore({ vault: OURS, catalogue: first, domains: [PATIENT, DOMAIN] }));
});

type Step = () => Promise<unknown>;
const file =
  (text: string, options: RecordOptions = {}, table = PATIENT): Step =>
  async () => {
    const path = join(store.folders.incoming, 'rows');
    await writeFile(path, `${text}\n`);
    await importRecords(store, table, { path, format: text.startsWith('{') ? 'jsonl' : 'csv' }, () => {}, options);
  };
const vote: Step = () => store.learn(second, true);
const undoSecond: Step = () => undoImport(store, 2n, () => {});
const asRelease6: Step = () => store.write('test', (sql) => sql.run('UPDATE import_reports SET shape = NULL'));
const OLD = 'subject,died\nann,true';
const NEW = 'subject,died,diabetic\nann,true,true';
const LINES = '{"subject":"ann","died":true,"diabetic":true}';
const ALL = { whole: true };
const from = (name: string): RecordOptions => ({ ...ALL, origin: { name } });
const mapping = (...names: string[]): RecordOptions => ({
  mapping: Mapping.parse({ attributes: names.map((name) => ({ attribute: name, column: name })) }),
});
const KEYED = { origin: { name: 'db' }, mapping: Mapping.parse({ key: 'subject', changed: 'replace' }) };
const reportUnder = (fields?: string[]) => {
  const domains = [{ name: PATIENT, usages: ['analytics'], classes: ['query'], ...(fields && { fields }) }];
  return tablesReport({ store, manifest: manifestOf({ domains }) });
};
const DIABETIC = ['study.patient.diabetic'];

test.each<[string, boolean, Step[]]>([
  ['a vote', false, [file(OLD), vote]],
  ['a file that came before the vote', false, [file(NEW, ALL), vote]],
  ['that file again, in full', true, [file(NEW, ALL), vote, file(NEW, ALL)]],
  ['a first import', true, [vote, file(NEW)]],
  ['a file that happens to replace each row', false, [file(OLD), vote, file(NEW)]],
  ['that file again, as the note advises', true, [file(OLD), vote, file(NEW), file(NEW, ALL)]],
  ['a full import of empty cells', true, [file(OLD), vote, file('subject,died,diabetic\nann,true,', ALL)]],
  ['erasing all who lack it', false, [file('subject,died\nbob,true'), vote, file(NEW), () => store.erase('bob')]],
  ['an undone full import', false, [file(OLD), vote, file(NEW, ALL), undoSecond]],
  ['a later file without it', false, [vote, file(NEW), file(OLD)]],
  ['a full read of another source', false, [file(OLD, from('a')), vote, file(NEW, from('b'))]],
  ['a full read of its source', true, [file(OLD, from('a')), vote, file(NEW, from('a'))]],
  ['a command in place of its source', true, [file(OLD, from('a')), vote, file(NEW, { ...ALL, asSource: 'a' })]],
  ["a cursor's comparison", true, [file(OLD, KEYED), vote, file(NEW, { ...KEYED, isComplete: true })]],
  ['a key in JSON Lines', false, [vote, file(LINES, mapping('died'))]],
  ['a mapped key', true, [vote, file(LINES, mapping('died', 'diabetic'))]],
  ['a vote under release 6', false, [file(OLD), vote, asRelease6]],
  ['a full import over those of release 6', true, [file(OLD), vote, asRelease6, file(NEW, ALL)]],
])('S1: after %s, the new column is supplied: %s', async (_, isSupplied, steps) => {
  for (const step of steps) await step();
  const { unsupplied, awaited } = await reportUnder();
  expect([unsupplied, awaited]).toEqual(isSupplied ? [{}, []] : [{ [PATIENT]: DIABETIC }, DIABETIC]);
});

test("S1: an owner's list supplies its fields, and ends the reminder of the others", async () => {
  for (const step of [file(OLD), vote]) await step();
  expect((await reportUnder(['died', 'diabetic'])).unsupplied).toEqual({});
  expect(await reportUnder(['died'])).toMatchObject({ unsupplied: { [PATIENT]: DIABETIC }, awaited: [] });
});

const withoutAge = file('subject,purchase.day,purchase.commodity\nann,2017-11-01,COFFEE', {}, DOMAIN);
const AGE = ['retail.purchase.age_group'];

test.each<[string, Step[], string | undefined, string[] | undefined]>([
  ['names a column that the Task reads', [withoutAge], 'age_group', AGE],
  ['names no other column', [withoutAge], undefined, undefined],
  ['names a table without an import', [], undefined, ['retail.purchase.*']],
])("S1: the Vault's answer %s", async (_, steps, groupBy, unsupplied) => {
  for (const step of steps) await step();
  const {
    masters: { world },
    context,
  } = aGroup(store, aGenesis());
  const uid = world.submit(aTask().asking({ groupBy }));
  await new TaskFollower({ ...context, log }).reconcile(world.task(uid));
  const [part] = world.task(uid).parts;
  expect([part?.state, part?.unsupplied]).toEqual(['reserved', unsupplied]);
});

test('S1: a repeated answer does not count an import that its snapshot lacks', async () => {
  await withoutAge();
  const {
    masters: { world },
    context,
  } = aGroup(store);
  const record = world.task(world.submit(aTask()));
  await new TaskFollower({ ...context, log }).reconcile(record);
  await file('subject,household.age\nann,25-34', ALL, DOMAIN)();
  expect(await unsuppliedFor(record, [{ table: DOMAIN, column: 'age_group' }], context)).toEqual({ unsupplied: AGE });
});

test('C5: a Vault shows a voted change to its owner, and does not take it', async () => {
  const { masters, context } = aGroup(store, aGenesis({ catalogue: first }));
  const { catalogues } = await withTerms(context);
  expect(await catalogues.waitingCatalogue()).toBeUndefined();
  enact(masters.world, { kind: 'catalogue', changes });
  expect(semanticVersion((await catalogues.waitingCatalogue())!)).toBe(semanticVersion(second));
  expect(await tablesReport({ ...context, catalogues })).toMatchObject({ isChangeWaiting: true });
  expect(store.catalogue).toEqual(first);
});
