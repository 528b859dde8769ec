/** No file on a Vault's volume shows the rows of an import, while it runs or after a kill. */
import { fork } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { Source } from '@scs/protocol/resources';
import type { Bucket } from '@scs/runtime/cloud';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { importFrom } from '@scs/vault/internal/admin/client.ts';
import { socketPath, startAdmin, type AdminServices } from '@scs/vault/internal/admin/socket.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { aFolder, copiedIn, DOMAIN, openStore, parquetOf } from '@scs/vault/testing/a-store.ts';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { watchForPlainFiles } from '@scs/vault/testing/plain-files.ts';
import { workbook } from '../sql/exports/workbook.ts';

const MARKER = 'qzjxkvmarker';
const cleanup = new AsyncDisposableStack();
let store: VaultStore;
let data: string;
let look = (): void => undefined;

beforeAll(async () => {
  // The decrypted bytes must not travel through a proxy. This one refuses all connections.
  for (const name of ['http_proxy', 'HTTP_PROXY', 'all_proxy']) vi.stubEnv(name, 'http://127.0.0.1:1');
  for (const name of ['no_proxy', 'NO_PROXY']) vi.stubEnv(name, '');
  const { folder } = cleanup.adopt(await aFolder(), ({ remove }) => remove());
  data = join(folder, 'data');
  store = await openStore(folder, { ...copiedIn(data), onStep: () => look() });
  cleanup.defer(() => store.close());
  cleanup.adopt(await startAdmin({ store } as AdminServices, socketPath(data), silent), (admin) => admin.close());
});
afterAll(() => cleanup.disposeAsync());

let people = 0;
const aPerson = (): string => `${MARKER}${++people}`;
const csv = (): Buffer => Buffer.from(`subject,purchase.commodity\n${aPerson()},tea\n`);
const parquet = async (): Promise<Buffer> => {
  const path = await parquetOf(store, `SELECT '${aPerson()}' AS subject, 'tea' AS "purchase.commodity"`);
  const content = await readFile(path);
  await rm(path);
  return content;
};
const consents = (): Buffer =>
  Buffer.from(`subject,usage,state,time\n${aPerson()},marketing,revoked,2024-01-01T00:00:00Z\n`);

const CONSENTS = { subject: 'subject', state: 'state', time: ['time'], usages: [{ usage: 'marketing' }] };

const FILES: readonly (readonly [what: string, format: string, content: () => Buffer | Promise<Buffer>])[] = [
  ['CSV', 'csv', csv],
  ['CSV that must be rewritten', 'csv', () => Buffer.from(`\ufeff${csv().toString()}`, 'utf16le')],
  ['gzip', 'csv', () => gzipSync(csv())],
  ['JSON Lines', 'jsonl', () => Buffer.from(`{"subject":"${aPerson()}","purchase.commodity":"tea"}\n`)],
  ['Parquet', 'parquet', parquet],
  ['Excel', 'xlsx', () => workbook({ Sales: csv().toString() })],
  ['consents', 'csv', consents],
];

/** Looks at the volume before and after each durable step of the import, and at each line of its progress. */
const expectNothingPlain = async (importing: () => Promise<void>): Promise<void> => {
  const watch = watchForPlainFiles(data, MARKER);
  look = watch.look;
  await importing();
  look();
  look = () => undefined;
  expect(watch.incoming.size).toBeGreaterThan(0);
  expect([...watch.plain]).toEqual([]);
};

const say = (): void => look();
const uploadOf = (content: Buffer) => ({ digest: hash('sha256', content), bytes: content.length });

test.each(FILES)('an upload of %s', async (what, _, make) => {
  const kind = what === 'consents' ? 'consents' : 'records';
  for (const isResumable of [false, true]) {
    const content = await make();
    const command = { data, kind, query: { domain: DOMAIN }, input: Readable.from([content]), say } as const;
    await expectNothingPlain(async () => {
      const outcome = await importFrom({ ...command, ...(isResumable && { upload: uploadOf(content) }) });
      expect(outcome).toMatchObject({ ok: true, rows: '1' });
    });
  }
});

test.each([...FILES, ['Parquet in gzip', 'parquet', async () => gzipSync(await parquet())] as const])(
  'an object of a bucket with %s',
  async (what, format, make) => {
    const content = await make();
    const bucket: Pick<Bucket, 'stat' | 'range'> = {
      stat: () => Promise.resolve({ bytes: content.length, etag: what }),
      range: (_name, from, until) => Promise.resolve(Uint8Array.from(content.subarray(from, until + 1))),
    };
    const source = Source.parse({
      ...(what === 'consents' ? { consents: CONSENTS, whole: true } : { domain: DOMAIN }),
      format,
      path: `object-${people}`,
      s3: { bucket: 'exports', region: 'us-east-1' },
    });
    const said: string[] = [];
    const places = { folder: undefined, bucket: () => bucket as Bucket };
    await expectNothingPlain(() => importSources(store, [source], places, (line) => said.push(line) && look()));
    expect(said.join('\n')).toContain('done: 1 ');
  },
);

test('an import whose Vault is killed in the middle', async () => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  const program = new URL('../../vault/src/testing/children/import-child.ts', import.meta.url);
  const child = fork(program, [folder, 'import records:uncommitted']);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child, 'message');
  const content = gzipSync(csv());
  const command = { kind: 'records', query: { domain: DOMAIN }, upload: uploadOf(content), say } as const;
  await expect(
    importFrom({ ...command, data: join(folder, 'data'), input: Readable.from([content]) }),
  ).rejects.toMatchObject({ code: 'VaultStopped' });

  const watch = watchForPlainFiles(folder, MARKER);
  watch.look();
  // The kept part of the upload and the rewritten CSV.
  expect(watch.incoming.size).toBe(2);
  expect([...watch.plain]).toEqual([]);
});
