/** test/integration/object-store.long.test.ts has journal, backups, joins and workload identity. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { ACCOUNT_KEY, startAzurite, type Azurite } from '../testing/cloud/azurite.ts';
import { BadDay, halfAnAnswer, type ProxiedRequest } from '../testing/bad-day.ts';
import { access } from '../testing/cloud/moto.ts';
import { AzureBucket } from './bucket.ts';

const cleanup = new AsyncDisposableStack();
const onWait = vi.fn<(service: string) => void>();
let azurite: Azurite;
let day: BadDay;
let bucket: AzureBucket;
beforeAll(async () => {
  azurite = await startAzurite('http', cleanup);
}, 300_000);
afterAll(() => cleanup.disposeAsync());
beforeEach(async () => {
  day = await BadDay.before(azurite.origin);
  const place = { ...azurite.place, prefix: 'x/', endpoint: `${day.endpoint}/alder` };
  bucket = new AzureBucket(place, { ...access, onWait, secretFolder: azurite.secretFolder });
});
afterEach(() => day.close());

const TEXT = new TextEncoder().encode('all of it');
const any = (): boolean => true;
const fail = (status: number, code: string, times?: number): void =>
  day.on(any, (_, response) => void response.writeHead(status, { 'x-ms-error-code': code }).end(), times);

test('a list starts after a name, leaves folders out, and has the versions that stat gives', async () => {
  const names = ['list/a', 'list/b', 'list/c 100% ü+#?', 'list/d/e'];
  for (const name of names) await bucket.put(name, []);
  await azurite.container.uploadBlockBlob('x/list/d', '', 0, { metadata: { hdi_isfolder: 'true' } });
  const later = await Promise.all(names.slice(2).map(async (name) => ({ name, ...(await bucket.stat(name)) })));
  expect(await Readable.from(bucket.list('list/', 'list/b')).toArray()).toEqual(later);
  expect(day.asked.at(-1)?.url).toContain('startFrom=x%2Flist%2Fb');
});

test('a list goes on after an empty page', async () => {
  await bucket.putNew('paged/b', TEXT);
  const page = '<EnumerationResults><Blobs/><NextMarker>x/paged/a</NextMarker></EnumerationResults>';
  const isFirst = ({ url }: ProxiedRequest): boolean => !url.includes('marker=');
  day.on(isFirst, (_, response) => void response.writeHead(200, { 'content-type': 'application/xml' }).end(page));
  expect(await Readable.from(bucket.list('paged/')).toArray()).toMatchObject([{ name: 'paged/b' }]);
});

test('half an answer is never taken for the whole, and a limit holds', async () => {
  await bucket.put('text', [TEXT]);
  day.on(any, halfAnAnswer, 2);
  expect(await bucket.get('text', 100)).toEqual(TEXT);
  await expect(bucket.get('text', 3)).rejects.toThrow('more than 3 bytes');
  day.on(any, halfAnAnswer);
  await expect(bucket.get('text', 100)).rejects.toMatchObject({ code: 'CloudUnavailable' });
});

test('B8: a throttled write is repeated, and one that may have been done is not', async () => {
  fail(503, 'ServerBusy', 5);
  await bucket.putNew('throttled', TEXT);
  expect(onWait).toHaveBeenCalledTimes(5);
  fail(500, 'OperationTimedOut', 1);
  await expect(bucket.putNew('once', TEXT)).rejects.toMatchObject({ code: 'CloudUnavailable' });
});

test.each([
  [403, 'AuthorizationPermissionMismatch', 'Storage Blob Data Contributor'],
  [409, 'BlobImmutableDueToPolicy', 'retention policy'],
  [429, 'TooManyRequests', 'does not answer'],
  [412, 'LeaseIdMissing', 'container vaults refuses (LeaseIdMissing)'],
])('%i %s is explained', async (status, code, words) => {
  fail(status, code);
  await expect(bucket.remove('any')).rejects.toThrow(words);
});

test('a missing or wrong key is named, and a new one is taken up', async () => {
  const withKey = (key: string) =>
    writeFile(join(azurite.secretFolder, 'azure-account-key'), key).then(() => bucket.remove('absent'));
  await expect(withKey('')).rejects.toThrow('there are no credentials for account alder');
  await expect(withKey('d3Jvbmc=')).rejects.toThrow('the credentials');
  await expect(withKey(ACCOUNT_KEY)).resolves.toBeUndefined();
});
