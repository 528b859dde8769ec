/**
 * Tests when sources are read. The current catalogue is fetched before the first file is read
 * (S1, C5).
 */
import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { semanticVersion, type CatalogueChange } from '@scs/protocol/catalogue';
import { ConsentMapping, type Mapping, type Source } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { MastersUnavailable } from '@scs/proto';
import { memoryLogger, silent } from '@scs/runtime/testing/loggers.ts';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { Catalogues } from './masters/catalogues.ts';
import { TaskFollower } from './tasks/follower.ts';
import { hasImports, SourceLoader } from './loading.ts';
import type { VaultStore } from './store/vault-store.ts';
import { aGroup, manifestOf, OURS, withTerms } from './testing/a-group.ts';
import { aFolder, bought, DOMAIN, fill, granted, openStore, PRODUCER } from './testing/a-store.ts';

let store: VaultStore;
let folder: string;
let masters: WorldMasters;
let catalogues: Catalogues;
beforeEach(async () => {
  const made = await aFolder();
  onTestFinished(made.remove);
  folder = join(made.folder, 'import');
  await mkdir(folder);
  store = await openStore(made.folder, { vault: OURS, importFolder: folder });
  onTestFinished(() => store.close());
  const group = aGroup(store);
  ({ masters } = group);
  catalogues = new Catalogues(group.context.genesis, masters, (catalogue) => store.learn(catalogue));
});

const mapping: Mapping = {
  subject: 'subject',
  producerColumn: 'producer',
  producer: PRODUCER,
  attributes: [],
  unmatched: 'refuse',
};
const sources: readonly Source[] = [{ domain: DOMAIN, format: 'csv', path: 'a.csv', mapping }];
const aFile = (day = '2017-03-01'): Promise<void> =>
  writeFile(
    join(folder, 'a.csv'),
    `subject,purchase.day,purchase.commodity,household.age,purchase.store,anything\nann,${day},coffee,25-34,S1,x\n`,
  );
const addAttribute = (): void => {
  const { world } = masters;
  const name = 'purchase.store';
  const changes: CatalogueChange[] = [
    {
      kind: 'addCanonical',
      attribute: { name, domain: DOMAIN, type: 'string', state: 'proposed', directlyQueryable: false, description: '' },
    },
    { kind: 'move', layer: 'canonical', name, to: 'registered' },
    { kind: 'move', layer: 'canonical', name, to: 'active' },
  ];
  world.block(aCatalogueChange(world, changes));
  world.advance(world.genesis.policy.epoch.lengthMs);
  world.observe();
};
const clock = { now: 0 };
beforeEach(() => void (clock.now = Date.parse('2026-03-01T12:00:00Z')));
const aLoader = (current: () => readonly Source[], log = silent): SourceLoader =>
  new SourceLoader({
    store,
    catalogues,
    sources: current,
    places: { folder, bucket: () => expect.unreachable() },
    log,
    now: () => clock.now,
    signal: new AbortController().signal,
  });
/** Returns the reported problems in order. `between` fixes their cause. */
const load = async (
  between: () => Promise<void> | void = () => undefined,
): Promise<readonly (string | undefined)[]> => {
  const loader = aLoader(() => sources);
  const said = [] as string[];
  for (await loader.readDue(); loader.problem; await loader.readDue()) {
    said.push(`${loader.problem.reason}: ${loader.problem.message}`);
    await between();
    clock.now += 30_000;
  }
  return [...said, undefined];
};

test('a column that became canonical since the genesis is not dropped by the first file after a start', async () => {
  await aFile();
  addAttribute();
  expect(await load()).toEqual([undefined]);
  expect(
    await store.database.read((sql) => sql.rows(`SELECT "purchase.store" AS store FROM "records/${DOMAIN}"`)),
  ).toEqual([{ store: 'S1' }]);
});

test('while no master tells the catalogue in force, files wait', async () => {
  await aFile();
  masters.before = () => {
    throw new MastersUnavailable('leaf', undefined);
  };
  const said = await load(async () => {
    expect(await hasImports(store)).toBe(false);
    masters.before = () => undefined;
  });
  expect(said).toEqual([expect.stringContaining('SourceFailed: MastersUnavailable'), undefined]);
  expect(await hasImports(store)).toBe(true);
});

test('a wrong cell is named by file, column and row until it is repaired', async () => {
  await aFile('2017-03-32');
  expect(await load(() => aFile())).toEqual([
    'SourceFailed: ValueInvalid: a.csv: column purchase.day, row 1: expected a date, YYYY-MM-DD; for another form, give the attribute a dateFormat. It is tried again.',
    undefined,
  ]);
});

const silenceMasters = (): void => {
  masters.before = () => {
    throw new MastersUnavailable('leaf', undefined);
  };
};

test('C2: masters who withhold the catalogue hold up no revocation', async () => {
  await fill(store, ['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted));
  await writeFile(join(folder, 'c.csv'), 'who\nann\n');
  const consents = ConsentMapping.parse({ subject: 'who', usages: [{ usage: 'marketing' }], defaultState: 'revoked' });
  silenceMasters();
  await aLoader(() => [{ format: 'csv', path: 'c.csv', whole: true, consents }]).readDue();

  const { context } = aGroup(store);
  const { world } = context.masters;
  const uid = world.submit(aTask());
  await new TaskFollower({ ...context, log: silent }).reconcile(world.task(uid));
  expect((await store.eligible((await store.reservation(uid))!)).size).toBe(1);
});

test('A4: a Vault whose owner names the catalogue reads its sources without the masters', async () => {
  const { genesis, genesisDigest } = masters.world;
  const manifest = manifestOf({ semanticVersion: semanticVersion(genesis.catalogue) });
  ({ catalogues } = await withTerms({ store, masters, genesis, genesisDigest, manifest }));
  await aFile();
  silenceMasters();
  await aLoader(() => sources).readDue();
  expect(await hasImports(store)).toBe(true);
  await expect(catalogues.waitingCatalogue()).rejects.toThrow(MastersUnavailable);
});

test('the log has no counts and no rows of revocations', async () => {
  await writeFile(join(folder, 'c.csv'), 'who\nann\nbob\n');
  const consents = ConsentMapping.parse({ subject: 'who', usages: [{ usage: 'marketing' }], defaultState: 'revoked' });
  const log = memoryLogger();
  await aLoader(() => [{ format: 'csv', path: 'c.csv', whole: true, consents }], log).readDue();
  const logged = JSON.stringify(log.lines);
  expect(logged).toContain('note: revocations name subjects without records');
  expect(logged).not.toMatch(/\d/);
});

test('the owner sees counts and the rows that were left out, and the log sees neither', async () => {
  await writeFile(join(folder, 'a.csv'), 'subject,purchase.day,op\nann,2017-03-01,D\nbob,never,U\n');
  const log = memoryLogger();
  const readAccepting = async (...accept: string[]) => {
    const said: string[] = [];
    const loader = aLoader(() => [{ ...sources[0]!, mapping: { ...mapping, unmatched: 'skip', accept } }], log);
    await loader.readAll((line) => void said.push(line));
    return { said: said.join('\n'), status: loader.problem?.message };
  };
  const refused = await readAccepting();
  expect(refused.said).toMatch(/1 updates and 1 deletions.*accept: \["change-log:op"\]/s);
  expect(refused.status).toContain('its updates and deletions');
  expect(refused.said + JSON.stringify(log.lines)).not.toContain('storing');
  const accepted = await readAccepting('change-log:op');
  expect(accepted.said).toMatch(/storing 1 rows.*left out: 1 row, first row 2.*done: 1 rows/s);
  const logged = JSON.stringify(log.lines);
  expect(logged).toMatch(/a.csv: reading the file.*FileInDoubt.*storing rows.*a.csv: done: rows/);
  expect(logged).not.toMatch(/\d|left out/);
});

const deliverAt = async (name: string, rows = 'ann,tea\n'): Promise<void> => {
  await mkdir(join(folder, 'in'), { recursive: true });
  await writeFile(join(folder, 'in', name), rows && `subject,purchase.commodity\n${rows}`);
  // A scheduled read waits for a file that was written just now.
  await utimes(join(folder, 'in', name), 0, 0);
};
const schedule = { cron: '30 2 * * *', timeZone: 'Europe/Berlin', lateAfterHours: 26 };
const nightly: Source = { domain: DOMAIN, format: 'csv', path: 'in/', mapping, schedule };
const statusAt = async (loader: SourceLoader, time: string) => {
  clock.now = Date.parse(time);
  await loader.readDue();
  return loader.report!.sources[0]!;
};

test('a source is read on its schedule, across restarts, and is late when nothing comes', async () => {
  await deliverAt('1.csv');
  await deliverAt('empty.csv', '');
  expect(
    await statusAt(
      aLoader(() => [nightly]),
      '2026-03-01T12:00:00Z',
    ),
  ).toEqual({
    name: 'in/',
    state: 'Current',
    lastReadTime: '2026-03-01T12:00:00Z',
    nextReadTime: '2026-03-02T01:30:00Z',
    lastDelivery: { time: '2026-03-01T12:00:00Z', what: 'in/1.csv', rows: 'some', hasNotes: true },
  });
  await deliverAt('2.csv', 'bob,jam\n');
  const loader = aLoader(() => [nightly]);
  expect((await statusAt(loader, '2026-03-02T01:29:00Z')).lastDelivery?.what).toBe('in/1.csv');
  expect((await statusAt(loader, '2026-03-02T01:30:00Z')).lastDelivery?.what).toBe('in/2.csv');
  expect((await statusAt(loader, '2026-03-03T03:00:00Z')).late).toBeUndefined();
  expect((await statusAt(loader, '2026-03-03T04:00:00Z')).late).toBe('nothing new has come for over 26 hours');
});

test.each([
  ['a restart', nightly],
  ['a restart with another schedule', { ...nightly, schedule: { ...schedule, cron: '0 3 * * *' } }],
])('a source that has never delivered is timed from its first sighting, despite %s', async (_, later) => {
  await deliverAt('empty.csv', '');
  const first = aLoader(() => [nightly]);
  await statusAt(first, '2026-03-01T12:00:00Z');
  const restarted = aLoader(() => [later]);
  expect((await statusAt(restarted, '2026-03-02T14:00:00Z')).late).toBeUndefined();
  const { late, lastDelivery } = await statusAt(restarted, '2026-03-02T14:00:01Z');
  expect(lastDelivery).toBeUndefined();
  expect(late).toBe('nothing new has come for over 26 hours');
});

test('a source that fails is late after an hour, holds up no other, and is repaired without a restart', async () => {
  await aFile();
  await deliverAt('1.csv');
  let first: Source = { ...nightly, schedule: { cron: '61 2 * * *' } };
  const loader = aLoader(() => [first, ...sources]);
  const failed = await statusAt(loader, '2026-03-01T12:00:00Z');
  expect([failed.message, failed.late]).toEqual([expect.stringMatching(/^ScheduleInvalid/), undefined]);
  expect(await hasImports(store)).toBe(true);
  expect((await statusAt(loader, '2026-03-01T13:01:00Z')).late).toBe('a read has been due for over an hour');
  first = nightly;
  expect([(await statusAt(loader, '2026-03-01T13:01:01Z')).late, loader.problem]).toEqual([undefined, undefined]);
});

test("sources that would replace each other's records, or share a file, are refused", async () => {
  await aFile();
  await deliverAt('1.csv');
  const replacing: Source = { ...nightly, mapping: { ...mapping, replaces: { period: 'all' } } };
  const filtered: Source = { ...sources[0]!, mapping: { ...mapping, where: [{ column: 'anything', is: ['y'] }] } };
  const loader = aLoader(() => [nightly, replacing, ...sources, ...sources, filtered]);
  await loader.readDue();
  expect(loader.report!.sources.map(({ message }) => message)).toEqual([
    undefined,
    expect.stringContaining('give each its own name'),
    undefined,
    undefined,
    expect.stringContaining('a file is imported once'),
  ]);
});
