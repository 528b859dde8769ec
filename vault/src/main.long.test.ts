/**
 * Tests the process as a pod runs it, with silent masters: environment, TLS, health, the admin
 * socket and shutdown.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { semanticVersion } from '@scs/protocol/catalogue';
import { encodeGenesis, type Genesis } from '@scs/protocol/governance';
import { RulesReport } from '@scs/protocol/resources';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { cataloguePin } from '@scs/protocol/rules';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import {
  authoritiesOf,
  clientCredentials,
  enterpriseIdentity,
  grpcClient,
  openRuleNote,
  VaultNode,
  type GrpcClient,
} from '@scs/proto';
import { certify, type Parties } from '@scs/proto/testing/parties.ts';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { httpfsExtension } from '../scripts/fetch-extensions.ts';
import { readConfig, readEnvironment } from './config.ts';
import { SourceLoader } from './loading.ts';
import { serve } from './serving-process.ts';
import { VaultStore } from './store/vault-store.ts';
import { Moto, REGION } from './testing/cloud/moto.ts';
import { manifestOf } from './testing/a-group.ts';
import { PAGE, send, writeCertificate } from './testing/a-rights.ts';
import { aFolder, openStore, parquetOf, PRODUCER } from './testing/a-store.ts';
import { CHANGES_FOLDER, CHANGES_HEADER, LATEST_CHANGES, purchasesOf } from './testing/a-loading-vault.ts';

const MAIN = new URL('./main.ts', import.meta.url).pathname;
let folder: string;
let remove: () => Promise<void>;
let genesis: Genesis;
let parties: Parties;
let environment: Record<string, string>;
let silent: Server;
const running: ChildProcess[] = [];

beforeEach(async () => {
  ({ folder, remove } = await aFolder());
  parties = await certify(aGenesis());
  ({ genesis } = parties);
  await mkdir(join(folder, 'tls'));
  await mkdir(join(folder, 'data'));
  await writeFile(join(folder, 'genesis.bin'), encodeGenesis(genesis));
  await writeFile(
    join(folder, 'spec.json'),
    JSON.stringify(manifestOf({ rights: { tlsSecret: 'cert', subjectKeys: true } })),
  );
  await writeFile(join(folder, 'key'), `${'ab'.repeat(32)}\n`);
  await writeFile(join(folder, 'tls', 'tls.crt'), parties.tlsOf('alder').certificatePem);
  await writeFile(join(folder, 'tls', 'tls.key'), parties.tlsOf('alder').keyPem);
  silent = createServer((socket) => socket.resume().on('error', () => undefined));
  await once(silent.listen(0, '127.0.0.1'), 'listening');
  const master = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  environment = {
    PATH: process.env['PATH'] ?? '',
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? '',
    SCS_VAULT: 'alder/shoppers',
    SCS_MASTERS: [master, master, master].join(),
    SCS_GENESIS: join(folder, 'genesis.bin'),
    SCS_TLS: join(folder, 'tls'),
    SCS_VAULT_SPEC: join(folder, 'spec.json'),
    SCS_DATA: join(folder, 'data'),
    SCS_DATA_KEY: join(folder, 'key'),
    SCS_SCRATCH: folder,
    SCS_HTTPFS: await httpfsExtension(),
    SCS_RIGHTS_TLS: await writeCertificate(folder),
    SCS_RIGHTS_PAGE: PAGE,
    SCS_RIGHTS_LISTEN: `127.0.0.1:${await freePort()}`,
    SCS_LISTEN: `127.0.0.1:${await freePort()}`,
    SCS_HEALTH_LISTEN: `127.0.0.1:${await freePort()}`,
  };
});
afterEach(async () => {
  for (const child of running.splice(0)) child.kill('SIGKILL');
  silent.close();
  await remove();
});

const run = (args: readonly string[], input?: Uint8Array): ChildProcess => {
  const child = spawn(process.execPath, [MAIN, ...args], { env: environment, stdio: 'pipe' });
  running.push(child);
  child.stdin!.end(input);
  return child;
};
const finished = async (child: ChildProcess) => {
  const [out, error, [code]] = await Promise.all([text(child.stdout!), text(child.stderr!), once(child, 'exit')]);
  return { out, error, code: code as number };
};
const fetched = async (path: string): Promise<number> =>
  fetch(`http://${environment['SCS_HEALTH_LISTEN']}${path}`).then(
    ({ status }) => status,
    () => 0,
  );
const clientOf = (name: string): GrpcClient<typeof VaultNode> =>
  grpcClient(
    VaultNode,
    environment['SCS_LISTEN']!,
    clientCredentials(parties.tlsOf(name), authoritiesOf(genesis), enterpriseIdentity(actorKey('alder').address)),
  );

test('serves its enterprise only, takes records and consents, tells a subject, and stops cleanly', async () => {
  const server = run(['serve']);
  const log = text(server.stdout!);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
  expect(await fetched('/livez')).toBe(200);
  expect(await fetched('/metrics')).toBe(200);
  const own = clientOf('alder');
  const foreign = clientOf('birch');
  const health = await own.health({});
  expect(health).toMatchObject({
    ready: true,
    reason: 'Serving',
    publicKey: expect.stringMatching(/^[0-9a-f]{64}$/) as unknown,
  });
  await expect(foreign.health({})).rejects.toMatchObject({ code: 7 });
  await expect(own.release({ task: 'none' })).resolves.toMatchObject({ code: 'MastersUnavailable' });
  own.close();
  foreign.close();
  expect((await stat(join(folder, 'data', 'admin.sock'))).mode & 0o777).toBe(0o600);

  const helper = await openStore(join(folder, 'helper'));
  const file = await readFile(
    await parquetOf(
      helper,
      `SELECT 'ann' AS subject, DATE '2017-03-01' AS "purchase.day", 'coffee' AS "purchase.commodity", '25-34' AS "household.age", '${PRODUCER}' AS producer`,
    ),
  );
  await helper.close();
  expect(await finished(run(['import', '--domain', 'retail.purchase'], file))).toMatchObject({
    code: 0,
    out: expect.stringContaining('done: 1 rows') as unknown,
  });
  expect(await finished(run(['import', '--domain', 'retail.purchase'], file))).toMatchObject({
    code: 0,
    out: expect.stringContaining('before') as unknown,
  });
  const check = [
    'import',
    '--check',
    '--domain',
    'retail.purchase',
    '--mapping',
    JSON.stringify({ subject: 'who', producer: PRODUCER }),
  ];
  expect(await finished(run(check, Buffer.from('who;purchase.day\nbob;2017-03-01\n')))).toMatchObject({
    code: 0,
    out: expect.stringContaining('1 of 1 rows map. Nothing was stored.') as unknown,
  });
  const csv = Buffer.from('subject,usage,state,time\nann,marketing,granted,2024-01-01 00:00:00\n');
  const consents = ['import', '--consents', '--format', 'csv'];
  expect(await finished(run(consents, csv))).toMatchObject({
    code: 1,
    error: expect.stringContaining('--time-zone') as unknown,
  });
  expect(await finished(run([...consents, '--time-zone=-05:00'], csv))).toMatchObject({ code: 0 });
  expect(await finished(run(['import', '--domain', 'health.visit'], csv))).toMatchObject({
    code: 1,
    error: expect.stringContaining('DomainNotOffered') as unknown,
  });
  expect(
    await finished(run(['consent', '--subject', 'ann', '--usage', 'marketing', '--state', 'revoked'])),
  ).toMatchObject({ code: 0 });
  const view = await finished(run(['subject', '--subject', '-'], Buffer.from('ann\n')));
  expect(JSON.parse(view.out)).toMatchObject({
    ok: true,
    history: [{ state: 'granted' }, { state: 'revoked' }],
    records: { 'retail.purchase': [{ 'purchase.day': '2017-03-01', 'purchase.commodity': 'COFFEE' }] },
  });
  const key = ['key', '--subject', 'ann', '--key', 'ab'.repeat(32)];
  expect(await finished(run(key))).toMatchObject({ code: 0 });
  expect(await finished(run([...key, '--remove']))).toMatchObject({ code: 0 });
  expect(await finished(run([...key, '--remove']))).toMatchObject({
    code: 1,
    error: expect.stringContaining('NotFound') as unknown,
  });
  const pdf = Buffer.from('%PDF-1.7 a receipt');
  const { out: document } = await finished(
    run(['document', '--subject', '-', '--name', 'receipt.pdf'], Buffer.concat([Buffer.from('ann\n'), pdf])),
  );
  const read = await finished(run(['document', '--subject', 'ann', '--document', document.trim()]));
  expect(read).toMatchObject({ code: 0, out: pdf.toString() });
  const page = await send(Number(environment['SCS_RIGHTS_LISTEN']!.split(':')[1]), { path: '/' });
  expect(page).toMatchObject({ status: 200, text: expect.stringContaining('<title>Your data</title>') as unknown });
  expect(await finished(run(['erase', '--subject', 'ann']))).toMatchObject({ code: 0 });
  expect(await finished(run(['subject', '--subject', 'ann']))).toMatchObject({ code: 1 });

  server.kill('SIGTERM');
  const [code] = (await once(server, 'exit')) as [number];
  expect(code).toBe(0);
  expect(await log).not.toMatch(/ann|coffee|2017-03-01|25-34/);
});

test("C5: the serving process seals a submitter's rule, and takes its owners' decisions", async () => {
  const { address: actor, seed } = actorKey('roastery');
  await writeFile(
    join(folder, 'spec.json'),
    JSON.stringify(manifestOf({ rules: [{ actor, statements: 'approved' }] })),
  );
  const server = run(['serve']);
  const own = clientOf('alder');
  try {
    await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
    const sqlPlan = encodeSqlPlan(planOf([scan('age_group')]));
    const planned = { sql: 'SELECT', sqlPlan, catalogue: cataloguePin(genesis.catalogue, [sqlPlan]) };
    const decision = { kind: 'add', submitter: actor, usage: 'marketing', parameters: [], planned };
    expect(await finished(run(['decide'], Buffer.from(JSON.stringify(decision))))).toMatchObject({ code: 0 });
    const note = async () => {
      const { rules } = RulesReport.parse(JSON.parse((await own.health({})).rules ?? ''));
      return openRuleNote(seed, 'alder/shoppers', rules[0]?.sealed ?? '');
    };
    await expect.poll(note, { timeout: 150_000 }).toMatchObject({ statements: [{ state: 'approved' }] });
  } finally {
    own.close();
    server.kill('SIGKILL');
  }
});

test('the commands sources, resume and activate reach the serving process with their options', async () => {
  const mapping = { producer: PRODUCER, attributes: [], unmatched: 'refuse' as const };
  const sources = [{ domain: 'retail.purchase', format: 'csv' as const, path: 'none.csv', mapping }];
  await writeFile(join(folder, 'spec.json'), JSON.stringify(manifestOf({ sources })));
  run(['serve']);
  await expect.poll(() => finished(run(['resume'])), { timeout: 150_000 }).toMatchObject({ code: 0, out: '' });
  expect(await finished(run(['resume', '--submitter', PRODUCER]))).toMatchObject({ code: 0, out: '' });
  for (const [command, says] of [
    ['sources --compare', 'SourceFailed'],
    ['sources --confirm till', 'there is no source till'],
    ['activate --task offer --message hello', 'ActivationNotConfigured'],
  ] as const)
    expect(await finished(run(command.split(' ')))).toMatchObject({
      code: 1,
      error: expect.stringContaining(says) as unknown,
    });
});

test('K6: the serving process tells its agent and its owner what it owes', async () => {
  run(['serve']);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
  const own = clientOf('alder');
  await expect
    .poll(() => own.health({}), { timeout: 30_000 })
    .toMatchObject({ payouts: '{"owed":"0","hasProofs":false}' });
  own.close();
  expect((await finished(run(['payouts']))).out).toMatch(/^Earned in closed epochs.* 0 SYM\n/);
  expect(await finished(run(['payouts', '--proofs']))).toMatchObject({ code: 0, out: '' });
});

test('stops when it is told to, although a master has yet to answer its connection', async () => {
  const server = run(['serve']);
  try {
    await once(silent, 'connection');
    await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
    server.kill('SIGTERM');
    await expect.poll(() => server.exitCode).toBe(0);
  } finally {
    server.kill('SIGKILL');
  }
});

test('a source that fails stops a Vault of no records alone; any other serves on and says why', async () => {
  const mapping = { producer: PRODUCER, attributes: [], unmatched: 'refuse' as const };
  const sources = [{ domain: 'retail.purchase', format: 'csv' as const, path: 'none.csv', mapping }];
  await writeFile(join(folder, 'spec.json'), JSON.stringify(manifestOf({ sources })));
  const failing = { reason: 'SourceFailed', message: expect.stringContaining('It is tried again') as unknown };
  const own = clientOf('alder');
  const said = () => own.health({}).catch(() => undefined);
  let server = run(['serve']);
  await expect.poll(said, { timeout: 150_000 }).toMatchObject({ ready: false, ...failing });
  expect(await fetched('/readyz')).toBe(503);
  const csv = Buffer.from('subject,usage,state,time\nann,marketing,granted,2024-01-01T00:00:00Z\n');
  expect(await finished(run(['import', '--consents', '--format', 'csv'], csv))).toMatchObject({ code: 0 });
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);
  server = run(['serve']);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
  await expect.poll(said, { timeout: 150_000 }).toMatchObject({ ready: true, ...failing });
  own.close();
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);
});

test("C4: a source's basis waits for an overwritten file of consents, until a command corrects it", async () => {
  const sales = {
    format: 'csv',
    path: 'sales.csv',
    domain: 'retail.purchase',
    grant: ['marketing'],
    basis: 'contract',
  };
  const sources = [sales, { ...CHANGES_FOLDER, schedule: undefined }];
  const manifest = manifestOf({ sources, semanticVersion: semanticVersion(genesis.catalogue) });
  await writeFile(join(folder, 'spec.json'), JSON.stringify(manifest));
  environment['SCS_IMPORT'] = join(folder, 'import');
  await mkdir(join(environment['SCS_IMPORT'], CHANGES_FOLDER.path), { recursive: true });
  const put = (name: string, lines: readonly string[]) => writeFile(join(folder, 'import', name), lines.join('\n'));
  const time = '2024-01-01T00:00:00Z';
  await put(sales.path, purchasesOf(['ann', 'bob']));
  await put(LATEST_CHANGES, [CHANGES_HEADER, `ann,revoked,${time},"by phone`]);
  run(['serve']);
  const readSources = async (): Promise<string> => (await finished(run(['sources']))).error;
  await expect.poll(readSources, { timeout: 150_000, interval: 2000 }).toContain('still due');
  await put(LATEST_CHANGES, [CHANGES_HEADER, `cem,revoked,${time},`]);
  expect(await readSources()).toMatch(/no new person.*still due/s);

  const corrected = Buffer.from(`subject,usage,state,time\nann,marketing,revoked,${time}\n`);
  expect(await finished(run(['import', '--consents', '--format', 'csv'], corrected))).toMatchObject({ code: 0 });
  await expect.poll(() => fetched('/readyz'), { timeout: 60_000 }).toBe(200);
  const shown = async (subject: string): Promise<string> =>
    (await finished(run(['subject', '--subject', subject]))).out;
  await expect.poll(() => shown('bob'), { timeout: 60_000, interval: 2000 }).toMatch(/"basis": ?"contract"/);
  expect(await shown('ann')).not.toMatch(/"granted": ?true/);
});

test('C4: a refused file revokes, and a day later the Vault says that its consents are overdue', async () => {
  const consents = { subject: 'subject', state: 'state', time: ['time'], usages: [{ usage: 'marketing' }] };
  const sources = [{ format: 'csv', path: 'c.csv', whole: true, consents }];
  await writeFile(join(folder, 'spec.json'), JSON.stringify({ ...manifestOf(), sources }));
  environment['SCS_IMPORT'] = join(folder, 'import');
  await mkdir(environment['SCS_IMPORT']);
  const exported = (ann: string, bob: string): string =>
    `subject,usage,state,time\nann,marketing,${ann},2024-01-01T00:00:00Z\nbob,marketing,${bob},2024-01-01T00:00:00Z\n`;
  const source = join(folder, 'import', 'c.csv');
  await writeFile(source, exported('granted', 'granted'));
  const server = run(['serve']);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);

  const odd = exported('revoked', 'pending');
  const refused = await finished(run(['import', '--consents', '--format', 'csv'], Buffer.from(odd)));
  expect(refused.code).toBe(1);
  expect(refused.out + refused.error).toMatch(/1 revocations in its valid rows are stored.*column state, row 2/s);
  await writeFile(source, odd);
  expect(await finished(run(['sources']))).toMatchObject({ code: 1 });
  server.kill('SIGKILL');
  await once(server, 'exit');

  await writeFile(join(folder, 'tomorrow.mjs'), 'const { now } = Date; Date.now = () => now() + 86_400_000;');
  environment['NODE_OPTIONS'] = `--import=${join(folder, 'tomorrow.mjs')}`;
  run(['serve']);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
  const own = clientOf('alder');
  await expect.poll(() => own.health({})).toMatchObject({ ready: true, reason: 'ConsentsOverdue' });
  await writeFile(source, exported('revoked', 'granted'));
  expect(await finished(run(['sources']))).toMatchObject({ code: 0 });
  expect(await own.health({})).toMatchObject({ reason: 'Serving' });
  own.close();
});

test('a KMS, a bucket for the journal and one for backups, as the manifest names them; a restored process goes on where it was', async () => {
  const moto = await Moto.start();
  running.push(moto.process);
  await moto.bucket('the-vaults');
  const place = { bucket: 'the-vaults', region: REGION, endpoint: moto.endpoint };
  const kms = { keyId: await moto.key(), region: REGION, endpoint: moto.endpoint };
  const spec = (backup: object) =>
    manifestOf({ cloudSecret: 's', encryption: { kms }, journal: { s3: place }, backup: { s3: place, ...backup } });
  await mkdir(join(folder, 'cloud'));
  await writeFile(join(folder, 'cloud', 'access-key-id'), 'vault\n');
  await writeFile(join(folder, 'cloud', 'secret-access-key'), 'not-secret\n');
  await writeFile(join(folder, 'spec.json'), JSON.stringify(spec({})));
  environment['SCS_CLOUD'] = join(folder, 'cloud');
  let server = run(['serve']);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
  const csv = Buffer.from('subject,usage,state,time\nann,marketing,granted,2024-01-01T00:00:00Z\n');
  expect(await finished(run(['import', '--consents', '--format', 'csv'], csv))).toMatchObject({ code: 0 });
  expect(await finished(run(['rotate-key']))).toMatchObject({ code: 0 });
  expect(await finished(run(['backup']))).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^\d{8}T\d{6}Z$/m) as unknown,
  });
  expect(
    await finished(run(['consent', '--subject', 'ann', '--usage', 'marketing', '--state', 'revoked'])),
  ).toMatchObject({ code: 0 });
  server.kill('SIGTERM');
  await once(server, 'exit');
  // The volume is lost.
  await rm(join(folder, 'data'), { recursive: true });
  await mkdir(join(folder, 'data'));
  await writeFile(join(folder, 'spec.json'), JSON.stringify(spec({ restore: 'latest' })));
  server = run(['serve']);
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(200);
  const view = await finished(run(['subject', '--subject', '-'], Buffer.from('ann\n')));
  // The revocation comes from the journal's copy, and the subject's name from the backup.
  expect(JSON.parse(view.out)).toMatchObject({ ok: true, history: [{ state: 'granted' }, { state: 'revoked' }] });
  // B8: without the copy nothing takes effect, and it says so.
  moto.process.kill('SIGKILL');
  await expect.poll(() => fetched('/readyz'), { timeout: 150_000 }).toBe(503);
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);
});

test.each`
  wrong             | change                                     | says
  ${'no name'}      | ${{ SCS_VAULT: '' }}                       | ${'SCS_VAULT'}
  ${'two masters'}  | ${{ SCS_MASTERS: 'a:1,b:2' }}              | ${'SCS_MASTERS'}
  ${'no genesis'}   | ${{ SCS_GENESIS: '/nowhere/genesis.bin' }} | ${'SCS_GENESIS'}
  ${'no extension'} | ${{ SCS_HTTPFS: '/nowhere/httpfs' }}       | ${'StoreLocked'}
`(
  '$wrong stops the start and says $says',
  async ({ change, says }: { change: Record<string, string>; says: string }) => {
    const lastWords = join(folder, 'termination-log');
    await writeFile(lastWords, '');
    environment = { ...environment, ...change, SCS_TERMINATION_LOG: lastWords };
    const { code, error } = await finished(run(['serve']));
    expect(code).toBe(1);
    expect(error).toContain(says);
    // T6: the agent shows it.
    expect(await readFile(lastWords, 'utf8')).toBe(error.trim());
    expect(error).not.toContain('ab'.repeat(32));
  },
);

test('a store that breaks during the first load ends the Vault with StoreBroken', async () => {
  using open = vi.spyOn(VaultStore, 'open');
  using readDue = vi.spyOn(SourceLoader.prototype, 'readDue');
  readDue.mockImplementation(() => Promise.resolve(open.mock.lastCall![0].onBroken!()));
  const config = readConfig(readEnvironment({ ...environment, SCS_LOG_LEVEL: 'fatal' }));
  await expect(serve(config, new AbortController().signal)).rejects.toMatchObject({ code: 'StoreBroken' });
});
