/** Tests startup on a volume that was rolled back, lost, or is to be restored (B8). */
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { aCatalogue, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { httpfsExtension } from '../scripts/fetch-extensions.ts';
import { makeBackup, timeOfBackup } from './backup/backup.ts';
import { readEnvironment } from './config.ts';
import { openVault, type OpenVault } from './open-vault.ts';
import { backupStorageOf } from './external-storage.ts';
import { waiveImports } from './import/missing.ts';
import { missingRecords, readinessOf } from './readiness.ts';
import { CONSENTING } from './store/subjects/consents.ts';
import { manifestOf } from './testing/a-group.ts';
import { aFolder, bought, DOMAIN, fill, granted } from './testing/a-store.ts';
import { Maintenance } from './maintenance.ts';

let folder: string;
let remove: () => Promise<void>;
let running: OpenVault | undefined;
let backup: string;
const at = (name: string): string => join(folder, name);
const configOf = async (spec: object = {}, variables: object = {}) => ({
  environment: readEnvironment({
    SCS_VAULT: 'alder/shoppers',
    SCS_MASTERS: '127.0.0.1:1,127.0.0.1:1,127.0.0.1:1',
    SCS_VAULT_SPEC: at('spec/spec.json'),
    SCS_DATA: at('data'),
    SCS_DATA_KEY: at('key'),
    SCS_SCRATCH: at('scratch'),
    SCS_JOURNAL: at('journal'),
    SCS_BACKUP: at('backups'),
    SCS_HTTPFS: await httpfsExtension(),
    ...variables,
  }),
  genesis: aGenesis({ catalogue: aCatalogue() }),
  genesisDigest: '0'.repeat(64),
  manifest: manifestOf(spec),
  tls: { certificatePem: '', keyPem: '' },
  memoryLimitBytes: 512 * 1024 ** 2,
  threads: 1,
});
const stop = async (): Promise<void> => {
  await running?.store.close();
  running = undefined;
};
const start = async (spec?: object, variables?: object): Promise<OpenVault> => {
  await stop();
  return (running = await openVault(await configOf(spec, variables), silent, {}));
};
const empty = async (name: string): Promise<void> => {
  await rm(at(name), { recursive: true, force: true });
  await mkdir(at(name));
};
const putBack = async (): Promise<void> => {
  await stop();
  await empty('data');
  await cp(at('older'), at('data'), { recursive: true });
};
const askToRestore = (request: string, which = 'latest') =>
  writeFile(at('spec/restore.json'), JSON.stringify({ request, backup: which }));
const subjects = async (join = ''): Promise<unknown[]> => {
  const query = `SELECT subject FROM subjects ${join} ORDER BY 1`;
  const rows = await running!.store.database.read((sql) => sql.rows(query, join ? { usage: 'marketing' } : {}));
  return rows.map(({ subject }) => subject);
};
const consenting = () => subjects(`JOIN ${CONSENTING} USING (id)`);

/** After the backup and the copy of the volume, Bob revokes, Cem is erased and Dee comes. */
beforeEach(async () => {
  ({ folder, remove } = await aFolder());
  for (const name of ['spec', 'journal']) await empty(name);
  await writeFile(at('key'), 'ab'.repeat(32));
  const { store, keeper } = await start();
  await fill(store, ['ann', 'bob', 'cem'].map(bought), ['ann', 'bob', 'cem'].map(granted));
  backup = await makeBackup(store, keeper, backupStorageOf(await configOf())!, Date.now());
  await cp(at('data'), at('older'), { recursive: true });
  await store.consent({ subject: 'bob', usage: 'marketing', state: 'revoked', time: Date.now() });
  await store.erase('cem');
  await fill(store, [bought('dee')], []);
});
afterEach(async () => {
  await stop();
  await remove();
});

test('B8: without spec.journal, an older volume catches up, also after the copy has moved to another place', async () => {
  await putBack();
  await start();
  expect([await subjects(), await consenting()]).toEqual([['ann', 'bob'], ['ann']]);
  await putBack();
  await empty('far');
  await start({ journal: { volumeClaim: 'far' } }, { SCS_JOURNAL: at('far'), SCS_FORMER_JOURNAL: at('journal') });
  expect([await subjects(), await consenting(), await readdir(at('journal'))]).toEqual([['ann', 'bob'], ['ann'], []]);
  await putBack();
  await expect(start()).rejects.toMatchObject({ code: 'JournalLost' });
});

if (LONG_RUN)
  test('B8: a restore that fails leaves the Vault as it was, and one that works is served once', async () => {
    await askToRestore('first', '20200101T000000Z');
    expect((await start()).lastRestore?.error).toBe(
      `BackupMissing: there is no backup 20200101T000000Z; the newest are ${backup}`,
    );
    expect(await subjects()).toEqual(['ann', 'bob', 'dee']);
    await askToRestore('second');
    const { store, lastRestore } = await start();
    expect([lastRestore, await subjects(), await consenting()]).toEqual([
      { request: 'second', backup },
      ['ann', 'bob'],
      ['ann'],
    ]);
    await fill(store, [bought('eve')], []);
    await start();
    expect(await subjects()).toEqual(['ann', 'bob', 'eve']);
  });

test('B8: an empty volume beside a journal makes no new Vault, and is restored on request', async () => {
  await stop();
  await empty('data');
  await expect(start()).rejects.toMatchObject({
    code: 'VolumeEmpty',
    message: expect.stringContaining('vault restore shoppers -n alder') as unknown,
  });
  await askToRestore('first');
  await start();
  expect(await consenting()).toEqual(['ann']);
});

if (LONG_RUN)
  test('B8: a lost copy is rebuilt from the volume that the operator vouches for, and from no other', async () => {
    const rebuildAt = Number((await running!.store.journal()).sequence);
    await stop();
    await empty('journal');
    await askToRestore('first');
    await expect(start()).rejects.toMatchObject({
      code: 'JournalLost',
      message: expect.stringContaining(`rebuildAt to ${rebuildAt}.`) as unknown,
    });
    await rm(at('spec/restore.json'));
    await start({ journal: { rebuildAt } });
    expect(await consenting()).toEqual(['ann']);
    await putBack();
    await empty('journal');
    await expect(start({ journal: { rebuildAt } })).rejects.toMatchObject({ code: 'JournalLost' });
    const { store } = await start({ journal: { lost: true } });
    expect([await consenting(), (await readinessOf(store)).reason]).toEqual([[], 'JournalDeclaredLost']);
  });

if (LONG_RUN)
  test('B8: a backup that a new key has locked does not count, and is replaced at once', async () => {
    const config = await configOf();
    let now = timeOfBackup(backup) + 60_000;
    const upkeep = new Maintenance({
      ...running!,
      manifest: config.manifest,
      place: backupStorageOf(config),
      log: silent,
      now: () => now,
    });
    await writeFile(at('previous'), 'ab'.repeat(32));
    await writeFile(at('key'), 'cd'.repeat(32));
    await upkeep.runDueJobs();
    expect(Date.parse(upkeep.lastBackupTime!)).toBe(timeOfBackup(backup));
    await rm(at('previous'));
    now += 60_000;
    await upkeep.runDueJobs();
    expect(Date.parse(upkeep.lastBackupTime!)).toBe(now);
  });

describe('B8: without a backup', () => {
  const loseVolume = async (): Promise<void> => {
    await stop();
    await empty('data');
    await askToRestore('first', 'none');
  };
  const charge = (task: string) =>
    running!.store.reserve({
      task,
      nonce: task,
      submitter: 'x',
      domain: DOMAIN,
      usage: 'marketing',
      ask: 60n,
      limit: 100n,
    });

  test('a Vault comes back with its keys, spent budget, revocations and erasures, and waits for its records', async () => {
    const { keys } = running!.store;
    await charge('before');
    await running!.store.commit('before', 60n);
    await loseVolume();
    const { store, lastRestore } = await start();
    expect([store.keys, lastRestore]).toEqual([keys, { request: 'first', backup: 'none' }]);
    expect(await missingRecords(store)).toMatchObject({ ready: true, reason: 'RecordsMissing' });
    expect([await store.erase('dee'), await store.erase('cem'), await store.erase('nobody')]).toEqual([
      true,
      false,
      false,
    ]);
    // This export is none of the files that the Vault has seen.
    const everybody = ['ann', 'bob', 'cem', 'dee'];
    await fill(store, everybody.map(bought), everybody.map(granted));
    await waiveImports(store, DOMAIN, () => undefined);
    expect([await subjects(), await consenting(), await missingRecords(store)]).toEqual([
      ['ann', 'bob'],
      ['ann'],
      undefined,
    ]);
    expect(await charge('after')).toMatchObject({ ok: false, code: 'BudgetExhausted' });
  });

  test('a restore needs the Secret, whole spare keys and the journal, and follows a new Secret', async () => {
    const spare = at('journal/spare-keys.json');
    const { keys } = running!.store;
    await writeFile(at('previous'), 'ab'.repeat(32));
    await writeFile(at('key'), 'cd'.repeat(32));
    await new Maintenance({ ...running!, manifest: {}, place: undefined, log: silent, now: Date.now }).runDueJobs();
    await rm(at('previous'));
    await loseVolume();
    const text = await readFile(spare, 'utf8');
    const faults = [
      ['KeyRefused', at('key'), 'ab'.repeat(32)],
      ['KeyFileInvalid', spare, text.replace(/"sealed":".{8}/, '"sealed":"AAAAAAAA')],
      ['KeyFileInvalid', spare, text.slice(0, 100)],
      ['SpareKeysMissing', spare, undefined],
      ['JournalLost', at('journal/00000000000000000001.journal'), undefined],
    ] as const;
    for (const [code, path, content] of faults) {
      const whole = await readFile(path);
      await (content === undefined ? rm(path) : writeFile(path, content));
      await expect(start()).rejects.toMatchObject({ code });
      await writeFile(path, whole);
    }
    expect((await start()).store.keys).toEqual(keys);
  });

  if (LONG_RUN)
    test('a Vault that works keeps its records, and writes the spare keys that it lacks', async () => {
      await rm(at('journal/spare-keys.json'));
      await askToRestore('first', 'none');
      expect((await start()).lastRestore?.error).toContain('would drop every record');
      expect(await subjects()).toEqual(['ann', 'bob', 'dee']);
      expect(await readdir(at('journal'))).toContain('spare-keys.json');
    });

  if (LONG_RUN)
    test('B5: a Vault does not come back in another group', async () => {
      await loseVolume();
      const config = { ...(await configOf()), genesisDigest: '1'.repeat(64) };
      await expect(openVault(config, silent, {})).rejects.toMatchObject({ code: 'OtherGroup' });
    });
});
