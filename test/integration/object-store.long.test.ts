/** A Vault's sources, journal, backups and rows of a join on stores that are not Amazon's. */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Source } from '@scs/protocol/resources';
import { AzureBucket } from '@scs/vault/internal/azure/bucket.ts';
import { startAzurite } from '@scs/vault/testing/cloud/azurite.ts';
import { listBackups, makeBackup, pruneBackups, restoreBackup } from '@scs/vault/internal/backup/backup.ts';
import { BucketBackupStorage } from '@scs/vault/internal/backup/storage.ts';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { EntrySeal } from '@scs/vault/internal/journal/copy.ts';
import { BucketCopy } from '@scs/vault/internal/journal/bucket-copy.ts';
import { KeyManager } from '@scs/vault/internal/keys/key-file.ts';
import { SecretSource } from '@scs/vault/internal/keys/secret-source.ts';
import {
  aFolder,
  bought,
  DOMAIN,
  fill,
  granted,
  openStore,
  parquetOf,
  PRODUCER,
  VAULT,
} from '@scs/vault/testing/a-store.ts';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { liftPlan } from '@scs/protocol/testing/sql/sql-join.ts';
import * as joins from '@scs/enclave-sidecar/testing/join-group.ts';
import { PART_BYTES, S3Bucket, type Bucket } from '@scs/runtime/cloud';
import { SEAWEED_KEYS, startSeaweed } from '../../tools/cluster/seaweed.ts';

interface Store {
  readonly origin: string;
  readonly place: Pick<Source, 's3' | 'azure'>;
  readonly under: (prefix: string) => Bucket;
  readonly withWrongCredentials: () => Bucket;
  /** Writes as another program would. */
  readonly upload: (name: string, body: Buffer, encoding: string | undefined) => Promise<unknown>;
}
const seaweed = async (cleanup: AsyncDisposableStack): Promise<Store> => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  const { endpoint } = cleanup.adopt(await startSeaweed(), (started) => started.stop());
  const s3 = { bucket: 'vaults.alder.example', prefix: '', region: 'us-east-1', endpoint };
  const admin = new S3Client({ ...s3, credentials: SEAWEED_KEYS, forcePathStyle: true });
  await admin.send(new CreateBucketCommand({ Bucket: s3.bucket }));
  const under = (prefix: string, keys = SEAWEED_KEYS) =>
    new S3Bucket({ ...s3, prefix }, { credentials: () => Promise.resolve(keys) });
  return {
    origin: endpoint,
    place: { s3 },
    under,
    withWrongCredentials: () => under('', { ...SEAWEED_KEYS, secretAccessKey: 'wrong' }),
    upload: (Key, Body, ContentEncoding) =>
      admin.send(new PutObjectCommand({ Bucket: s3.bucket, Key, Body, ContentEncoding })),
  };
};
const azurite = async (cleanup: AsyncDisposableStack): Promise<Store> => {
  const { origin, place, container, environment } = await startAzurite('https', cleanup);
  const setIdentity = () => Object.entries<string>(environment).forEach(([name, value]) => vi.stubEnv(name, value));
  setIdentity();
  return {
    origin,
    place: { azure: place },
    under: (prefix) => new AzureBucket({ ...place, prefix }, {}),
    withWrongCredentials: () => {
      vi.stubEnv('AZURE_CLIENT_ID', 'another-identity');
      onTestFinished(setIdentity);
      return new AzureBucket(place, {});
    },
    upload: (name, body, blobContentEncoding) =>
      container.uploadBlockBlob(
        name,
        body,
        body.length,
        blobContentEncoding ? { blobHTTPHeaders: { blobContentEncoding } } : {},
      ),
  };
};
const ownFolder = async (): Promise<string> => {
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  return folder;
};

describe.each([
  ['SeaweedFS', seaweed],
  ['Azurite, by workload identity', azurite],
])('%s', (_name, startStore) => {
  const cleanup = new AsyncDisposableStack();
  let server: Store;
  beforeAll(async () => {
    server = await startStore(cleanup);
  });
  afterAll(() => cleanup.disposeAsync());
  const under = (prefix: string): Bucket => server.under(prefix);

  test('B8: of writers that race for one name, exactly one wins', async () => {
    const bucket = under('race/');
    const outcomes = await Promise.allSettled(
      Array.from({ length: 3 }, (_, i) => bucket.putNew('entry', Uint8Array.of(i))),
    );
    const [winner] = await bucket.get('entry', 1);
    // A loser may also get no answer in time. It then asks again.
    expect(outcomes.flatMap(({ status }, i) => (status === 'fulfilled' ? [i] : []))).toEqual([winner]);
    await expect(bucket.putNew('entry', Uint8Array.of(9))).rejects.toMatchObject({ code: 'CloudConflict' });
  });

  test('an object in parts is read across their border, and not after it has changed', async () => {
    const bucket = under('parts/');
    const content = randomBytes(PART_BYTES + 9);
    await bucket.put('large', [content]);
    const { etag } = await bucket.stat('large');
    expect(Buffer.from(await bucket.range('large', PART_BYTES - 9, PART_BYTES + 8, etag))).toEqual(
      content.subarray(-18),
    );
    await bucket.put('large', [Uint8Array.of(1)]);
    await expect(bucket.range('large', 0, 0, etag)).rejects.toMatchObject({ code: 'CloudConflict' });
  });

  test('a wrong key and a missing object are told apart', async () => {
    await expect(under('').get('a', 1)).rejects.toMatchObject({ code: 'CloudMissing' });
    await expect(server.withWrongCredentials().get('a', 1)).rejects.toThrow(/credentials are wrong|AADSTS700213/);
  });

  test.each([
    ['csv', false],
    ['csv', true],
    ['parquet', true],
  ] as const)('a source in %s is imported; Content-Encoding: gzip is %s', async (format, packed) => {
    const store = await openStore(await ownFolder());
    onTestFinished(() => store.close());
    const rows = Array.from({ length: 500 }, (_, i) => `s${i},2017-03-01,coffee,25-34,${PRODUCER}\n`);
    const select = `SELECT 's' || range AS subject, DATE '2017-03-01' AS "purchase.day", 'coffee' AS "purchase.commodity",
    '25-34' AS "household.age", '${PRODUCER}' AS producer FROM range(500)`;
    const content =
      format === 'csv'
        ? `subject,purchase.day,purchase.commodity,household.age,producer\n${rows.join('')}`
        : await readFile(await parquetOf(store, select));
    const name = `March + April ${packed}.${format}`;
    await server.upload(`in/${name}`, packed ? gzipSync(content) : Buffer.from(content), packed ? 'gzip' : undefined);
    const said = [] as string[];
    const before = await readdir(store.folders.incoming);
    await importSources(
      store,
      [{ domain: DOMAIN, format, path: name, ...server.place }],
      { folder: undefined, bucket: () => under('in/') },
      (line) => void said.push(line),
    );
    expect(said).toContain(`${name}: storing 500 rows`);
    expect(await readdir(store.folders.incoming)).toEqual(before);
  });

  test('B8: a Vault whose volume is lost comes back from its backup and its journal', async () => {
    const folder = await ownFolder();
    await writeFile(join(folder, 'key'), 'ab'.repeat(32));
    for (const name of ['a', 'b']) await mkdir(join(folder, name, 'data'), { recursive: true });
    const keeperOf = (name: string) =>
      new KeyManager(join(folder, name, 'data'), {
        preferred: new SecretSource(join(folder, 'key'), VAULT),
        others: [],
      });
    const start = async (name: string) => {
      const { dataKey: key, file } = await keeperOf(name).open();
      return openStore(join(folder, name), {
        key,
        file,
        journalCopy: ({ journalKey }) => new BucketCopy(under('v/'), new EntrySeal(journalKey, VAULT)),
      });
    };
    const asking = (task: string, ask: bigint) => ({
      task,
      submitter: 'x',
      nonce: task,
      domain: DOMAIN,
      usage: 'marketing' as const,
      ask,
      limit: 100n,
    });
    const place = new BucketBackupStorage(under('v/'), 'backup/');
    const people = ['ann', 'bob'];

    const lost = await start('a');
    await fill(lost, people.map(bought), people.map(granted));
    await makeBackup(lost, keeperOf('a'), place, Date.UTC(2026, 0, 1));
    await pruneBackups(place, 1, await makeBackup(lost, keeperOf('a'), place, Date.UTC(2026, 0, 2)));
    expect(await listBackups(place)).toHaveLength(1);
    await lost.reserve(asking('t1', 70n));
    await lost.erase('bob');
    const head = await lost.journal();
    await lost.close();

    expect(
      await restoreBackup({ folder: join(folder, 'b', 'data'), vault: VAULT }, keeperOf('b'), place, 'latest'),
    ).toBe(true);
    const back = await start('b');
    onTestFinished(() => back.close());
    expect([await back.journal(), await back.erase('bob')]).toEqual([head, false]);
    expect(await back.reserve(asking('t2', 31n))).toMatchObject({ code: 'BudgetExhausted', left: 30n });
  });

  test('J3: large rows of a join go sealed through the bucket, which the joiner must be permitted to read', async () => {
    const plan = liftPlan(128);
    const birch = vaultNames[1]!;
    const bucket = under('rows/');
    const subjects = joins.liftSubjects.with(1, joins.bought(400, 8000));
    await using group = await joins.startJoin(plan);
    const [, lacking] = await Promise.all(subjects.map((own, member) => joins.startSide(group, plan, member, own)));
    const forbidden = await group.aggregator();
    await expect(lacking!.ended).rejects.toMatchObject({ code: 'NoBucket' });

    group.vaults.get(birch)!.signUrl = (method, key) =>
      method === 'PUT' ? bucket.signedPutUrl(key, 600) : bucket.signedUrl(key, 600);
    await joins.startSide(group, plan, 1, subjects[1]!);
    await expect(forbidden.ended).rejects.toMatchObject({ code: 'BucketNotPermitted' });
    expect(await (await group.aggregator({ joinBuckets: [server.origin] })).ended).toBe('TaskEnded');
    expect((await joins.openJoin(group)).exact).toEqual(joins.liftTruth(1000, 600, 9000));
    expect(group.masters.put.filter((name) => name.startsWith(`slice/${birch}/`) && /[/][1-9]$/.test(name))).toEqual(
      [],
    );
  });
});
