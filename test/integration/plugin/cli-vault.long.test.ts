/**
 * `kubectl symphony vault` against the Vault's own program and store. A script stands in for the
 * way that kubectl exec takes into the pod.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aReadingGenesis, aReceipt } from '@scs/protocol/testing/parse.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin } from '@scs/vault/internal/admin/socket.ts';
import { FolderBackupStorage } from '@scs/vault/internal/backup/storage.ts';
import { KeyManager } from '@scs/vault/internal/keys/key-file.ts';
import { SecretSource } from '@scs/vault/internal/keys/secret-source.ts';
import { ReceiptFolders } from '@scs/vault/internal/receipts/folders.ts';
import { noteLostImport } from '@scs/vault/internal/store/imports/lost-imports.ts';
import { readSubjectConsents, readSubjectRecords } from '@scs/vault/internal/store/subjects/subject-view.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aCannedReader, aReadingVault } from '@scs/vault/testing/a-reading-vault.ts';
import { aFolder, bought, DOMAIN, fill, openStore, PRODUCER, VAULT } from '@scs/vault/testing/a-store.ts';
import { Maintenance } from '@scs/vault/internal/maintenance.ts';
import { forbidden, notFound, testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony, type RunOptions } from '../../../cli/src/testing/cli.ts';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { bundleVault } from '../../group/vault-program.ts';

const cleanup = new AsyncDisposableStack();
let folder: string;
let program: string;
let store: VaultStore;
const at = (name: string): string => join(folder, name);

/** `link` carries the input to the pod. */
const writeKubectl = (link = 'cat', data = at('data')) =>
  writeFile(
    at('kubectl'),
    `#!/bin/sh
echo "$@" > '${at('audit')}'
while [ "$1" != /app/main.mjs ]; do shift; done; shift
${link} | NODE_COMPILE_CACHE='${at('compiled')}' SCS_DATA='${data}' '${process.execPath}' '${program}' "$@" || { echo 'command terminated with exit code 1' >&2; exit 1; }`,
    { mode: 0o755 },
  );

beforeAll(async () => {
  ({ folder } = cleanup.adopt(await aFolder(), ({ remove }) => remove()));
  program = await bundleVault(at('pod'));
  store = cleanup.adopt(await openStore(folder), (open) => open.close());
  await fill(store, [bought('ann'), bought('bob')], []);
  const keeper = new KeyManager(at('data'), { preferred: new SecretSource(at('key'), VAULT), others: [] });
  const common = { store, manifest: {}, log: silent, now: Date.now };
  const upkeep = new Maintenance({ ...common, keeper, place: undefined });
  const activation = activationCommands({ ...common, keyFolder: undefined });
  cleanup.adopt(await startAdmin({ store, upkeep, activation }, socketPath(at('data')), silent), (admin) =>
    admin.close(),
  );
  const rows = Array.from({ length: 150 }, (_, i) => `cy,0x${String(i + 1).padStart(64, 'a')},2017-03-01,tea\n`);
  await writeFile(at('sales.csv'), `subject,producer,purchase.day,purchase.commodity\n${rows.join('')}`);
});
beforeEach(() => writeKubectl());
afterAll(() => cleanup.disposeAsync());

const vault = (verb: string, args: readonly string[] = [], options: RunOptions = {}) =>
  symphony(['vault', verb, 'shoppers', '-n', 'alder', ...args], {
    environment: { PATH: `${folder}:/usr/bin:/bin` },
    ...options,
  });
const printed = async (verb: string, ...args: string[]): Promise<string> => {
  const { code, out, err } = await vault(verb, args);
  expect([code, err]).toEqual([0, '']);
  return out;
};
const held = async (subject: string) => (await readSubjectRecords(store, subject, 1))[0]!.total;

test('a file is imported whole or not at all, and its report is short', async () => {
  const load = () => vault('import', ['--table', DOMAIN, '-f', at('sales.csv')]);
  await writeKubectl('head -n 20');
  expect([(await load()).err, await held('cy')]).toEqual([
    expect.stringContaining('bytes arrived, so nothing was stored'),
    0n,
  ]);
  await writeKubectl();
  expect([(await load()).err, await held('cy')]).toEqual(['', 150n]);
  expect((await vault('imports')).out).toMatch(
    /sales.csv\n {2}stored: 150 of 150 rows, 0 duplicates\n.*the 100 largest producers, 66 % complete$/s,
  );
});

test('an import whose connection breaks says what to do', async () => {
  await writeFile(at('kubectl'), '#!/bin/sh\necho receiving the file; echo error: connection reset >&2; exit 1');
  expect((await vault('import', ['--table', DOMAIN, '-f', at('sales.csv')])).err).toMatch(
    /was interrupted. Run the same command again.*connection reset/,
  );
});

test('a large file goes on where its connection broke', async () => {
  const rows = `zed,${PRODUCER},2017-03-01,${'tea'.repeat(30)}\n`.repeat(7000);
  await writeFile(at('large.csv'), `subject,producer,purchase.day,purchase.commodity\n${rows}`);
  const check = () => vault('import', ['--table', DOMAIN, '--check', '-f', at('large.csv')]);
  await writeKubectl('head -c 500000');
  expect((await check()).err).toMatch(/500000 of \d+ bytes arrived.* goes on from there/);
  await writeKubectl(`tee '${at('sent')}'`);
  expect((await check()).out).toMatch(/^going on: 500000 of \d+ bytes arrived before\n/);
  expect(await readFile(at('sent'), 'utf8')).toBe((await readFile(at('large.csv'), 'utf8')).slice(500_000));
});

test('a correction is refused until the command says what it is, a period is replaced, and an import is taken back', async () => {
  const mapping = JSON.stringify({ producer: PRODUCER, key: 'receipt' });
  const deliver = (rows: string, ...more: string[]) =>
    vault('import', ['--table', DOMAIN, '--mapping', mapping, ...more], {
      input: `subject,receipt,purchase.day,purchase.commodity\n${rows}\n`,
    });
  await deliver('di,1,2026-03-01,tea\ndi,2,2026-03-02,tea');
  expect((await deliver('di,1,2026-03-01,jam')).err).toMatch(/row 1: .*changed: replace.*\(KeyChanged\)$/);
  expect((await deliver('di,1,2026-03-01,jam', '--changed', 'replace')).out).toMatch(
    /replaced: 1 records\ndone: 1 rows$/,
  );
  expect([(await deliver('di,3,2026-03-09,ale', '--replace', '2026-03')).err, await held('di')]).toEqual(['', 1n]);
  expect(await printed('import', '--undo', '5')).toBe(
    'done: import 5 is taken back: 1 records are removed, 2 records are restored',
  );
  expect(await printed('imports')).toMatch(
    /\nimport 5 .*\n {2}stored: 1 of 1 row.*\n {2}replaced: 2 earlier records\n {2}taken back: 20/,
  );
});

test("C4: consents come as CSV on standard input, or one by one with the subject's name in no argument", async () => {
  const input = 'subject,usage,state,time\nann,marketing,granted,2017-01-01T00:00:00Z\n';
  expect(await vault('import', ['--consents'], { input })).toMatchObject({ code: 0, err: '' });
  expect((await vault('consent', ['--subject', 'ann', '--usage', 'training', '--state', 'granted'])).out).toBe(
    'Recorded: ann has granted training.',
  );
  expect((await readSubjectConsents(store, 'ann')).history.map(({ usage }) => usage)).toEqual([
    'marketing',
    'training',
  ]);
  expect(await readFile(at('audit'), 'utf8')).toBe(
    'exec --stdin --namespace=alder vault-shoppers-0 --container=vault -- /usr/local/bin/node /app/main.mjs consent --usage=training --state=granted --subject=-\n',
  );
});

test('C4: an export of consents is checked, and loads with the mapping that the check printed', async () => {
  const input = 'Customer ID,Status,Last Transaction Date\nANN,WITHDRAWN,2026-01-05 10:00\n';
  const { out } = await vault('import', ['--consents', '--check', '--time-zone', 'Asia/Singapore'], { input });
  expect(out).toMatch(/ANN +marketing +revoked +2026-01-05T02:00:00Z/);
  const mapping = /--mapping '(.*)'/.exec(out)![1]!;
  expect((await vault('import', ['--consents', '--mapping', mapping], { input })).out).toContain('a near spelling');
  expect((await readSubjectConsents(store, 'ann')).consents).toContainEqual({ usage: 'marketing', granted: false });
  expect(await printed('consent', '--subject', 'anne', '--usage', 'training', '--state', 'revoked')).toContain(
    'knew nobody by this name',
  );
});

test('a document comes back byte for byte', async () => {
  const bytes = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  await writeFile(at('scan.png'), bytes);
  const { out: id } = await vault('document', ['--subject', 'ann', '-f', at('scan.png')]);
  expect((await vault('document', ['--subject', 'ann', '--document', id])).out).toBe(bytes.toString('latin1'));
  expect(JSON.parse(await printed('documents', '--subject', 'ann'))).toMatchObject({ name: 'scan.png' });
  expect(await printed('document', '--subject', 'ann', '--document', id, '--remove')).toBe('The document was removed.');
});

test("C4: a key is added, which the subject's data shows, and is taken back", async () => {
  const { publicKey } = actorKey('phone');
  expect(await printed('key', '--subject', 'ann', '--key', publicKey)).toBe('The key signs for ann.');
  expect(JSON.parse(await printed('subject', '--subject', 'ann'))).toMatchObject({
    records: { [DOMAIN]: [{ 'purchase.commodity': 'coffee' }] },
    accesses: expect.arrayContaining([expect.objectContaining({ what: 'key added', by: 'operator' })]),
  });
  expect(await printed('key', '--subject', 'ann', '--key', publicKey, '--remove')).toBe(
    'The key no longer signs for ann.',
  );
});

test('a Vault reads its folder of receipts, takes a new key, and is backed up', async () => {
  const spec = {
    importVolumeClaim: 'files',
    receipts: { folders: [{ path: 'in' }] },
    backup: { volumeClaim: 'backups' },
  };
  const own = { ...(await aReadingVault(aReadingGenesis(), spec)), now: Date.now };
  await aCannedReader(own, () => aReceipt());
  for (const name of ['in/ann', 'backups']) await mkdir(at(name), { recursive: true });
  await writeFile(at('in/ann/a.jpg'), 'a picture');
  await writeFile(at('key'), 'ab'.repeat(32));
  const data = join(own.folder, 'data');
  const source = new SecretSource(at('key'), VAULT);
  const keeper = new KeyManager(data, { preferred: source, others: [], legacy: () => source.key() });
  const upkeep = new Maintenance({ ...own, keeper, place: new FolderBackupStorage(at('backups')) });
  const places = { folder, bucket: () => expect.unreachable() };
  const folders = new ReceiptFolders({
    ...own,
    spec: own.manifest.receipts!,
    enterprise: own.world.address('alder'),
    places,
  });
  const activation = activationCommands({ ...own, keyFolder: undefined });
  const admin = await startAdmin({ ...own, upkeep, folders, activation }, socketPath(data), silent);
  onTestFinished(() => admin.close());
  await writeKubectl('cat', data);

  expect(await printed('receipts')).toMatch(/done: 1 of 1, 1 kept$/);
  await printed('rotate-key');
  expect((await keeper.open()).dataKey).not.toBe(await source.key());
  const { out: id } = await vault('backup');
  expect([await printed('backups'), await upkeep.backups()]).toEqual([id, [id]]);
});

test('C4: erase asks, and answers', async () => {
  const erase = (options: RunOptions) => vault('erase', ['--subject', 'bob'], options);
  expect((await erase({})).err).toContain('Add --yes.');
  expect([(await erase({ ask: async () => '' })).err, await held('bob')]).toEqual([
    'Nothing was erased. (NotConfirmed)',
    1n,
  ]);
  expect([(await erase({ ask: async () => 'y' })).out, await held('bob')]).toEqual([
    expect.stringContaining('are erased'),
    0n,
  ]);
});

test('a file needs no table, takes its mapping as YAML, and brings one ground of consent', async () => {
  await writeFile(at('guests.csv'), 'guest,purchase.commodity,purchase.day\ngil,tea,2017-03-01\n');
  await writeFile(at('mapping.yaml'), `mapping:\n  producer: "${PRODUCER}"\n`);
  const args = ['-f', at('guests.csv'), '--mapping', at('mapping.yaml'), '--subject', 'guest', '--grant', 'analytics'];
  expect((await vault('import', args)).err).toContain('--grant needs --basis');
  expect(await printed('import', ...args, '--basis', 'ethics vote 12')).toMatch(
    /the table is retail.purchase.*done: 1 rows\nanalytics: 1 grants on the ground "ethics vote 12"$/s,
  );
  expect(await printed('subject', '--subject', 'gil')).toContain('ethics vote 12');
});

test.each([
  ['backup', [], 'Vault shoppers: its backups are turned off: remove spec.backup.enabled. (BackupNotConfigured)'],
  ['import', ['--consents', '--table', DOMAIN], 'Give either --table TABLE or --consents.'],
  ['import', ['--consents', '-f', '/no/file'], "/no/file can't be read"],
  ['import', ['--consents', '-f', '.'], '. is a folder.'],
  ['erase', ['--subject', 'ann\nbob', '--yes'], "--subject takes the subject's name"],
])('%s %j is refused', async (verb, args, sentence) => {
  expect(await vault(verb, args)).toMatchObject({ out: '', err: expect.stringContaining(sentence) });
});

test('without kubectl', async () => {
  expect((await vault('backups', [], { environment: { PATH: '/no/folder' } })).err).toContain('(KubectlMissing)');
});

test('an import waits for a Vault that is starting, and not for one that is not there', async () => {
  const refuseOnce = `mkdir '${at('asked')}' 2>/dev/null && { echo 'Error from server (NotFound): pods' >&2; exit 1; }; cat`;
  await writeKubectl(refuseOnce);
  const running = { status: { containerStatuses: [{ name: 'vault', state: { running: {} } }] } };
  const pods = [notFound('pods', 'vault-shoppers-0'), { body: running }];
  let vaultAnswer: ReturnType<typeof notFound> | { body: object } = { body: {} };
  await using server = await testApiServer((path) => (path.includes('/pods/') ? pods.shift()! : vaultAnswer));
  await writeFile(at('kubeconfig'), server.kubeconfig);
  const check = () => vault('import', ['--check', '-f', at('sales.csv'), '--kubeconfig', at('kubeconfig')]);
  expect(await check()).toMatchObject({ code: 0, err: 'Waiting for Vault shoppers to start.' });

  await rm(at('asked'), { recursive: true });
  vaultAnswer = notFound('vaults', 'shoppers');
  expect((await check()).err).toContain('No Vault shoppers runs in this namespace.');
});

const POD = { name: 'pods', singularName: 'pod', kind: 'Pod', namespaced: true, verbs: ['get'] };
const DISCOVERY = new Map<string, object>([
  ['/api', { versions: ['v1'] }],
  ['/apis', { groups: [] }],
  ['/api/v1', { groupVersion: 'v1', resources: [POD] }],
]);
test.each([
  ['No Vault shoppers runs in this namespace.', notFound('pods', 'vault-shoppers-0')],
  ['to create pods/exec', forbidden('pods "vault-shoppers-0" is forbidden')],
])('through the real kubectl: %s', async (sentence, answer) => {
  await using server = await testApiServer((path) => (DISCOVERY.has(path) ? { body: DISCOVERY.get(path)! } : answer));
  await writeFile(at('kubeconfig'), server.kubeconfig);
  const environment = { PATH: dirname(await ensureKubectl()) };
  expect((await vault('backups', ['--kubeconfig', at('kubeconfig')], { environment })).err).toContain(sentence);
});

test('B8: a missing import is listed, and waived by the ID in that list', async () => {
  const delivery = { file: 'march.csv', source: '', time: 0n, corrects: false, again: false };
  await store.database.write((sql) =>
    noteLostImport(sql, { domain: DOMAIN, digest: 'ab'.repeat(32) }, 1000n, delivery),
  );
  const line = `abababababab  1970-01-01T00:00:00Z  ${DOMAIN}  march.csv`;
  expect(await printed('imports')).toMatch(new RegExp(`^MISSING ${line}$.*--waive ID`, 'ms'));
  expect(await printed('import', '--waive', 'abababababab')).toMatch(/^waived: march.csv/);
  expect(await printed('imports')).toMatch(new RegExp(`lost ${line}\n  waived: \\S+$`));
});
