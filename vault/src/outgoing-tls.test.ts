/** A Vault sends credentials and subjects only to a server whose certificate is valid. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { setGlobalProxyFromEnv } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { ImportError } from '@scs/ingest';
import {
  httpsServersTrusted,
  postgresServersTrusted,
  proxiedServersTrusted,
  TEST_AUTHORITY,
  trustByDefault,
} from '@scs/proto/testing/tls-servers.ts';
import { PostgresSource } from '@scs/protocol/resources';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { httpRequest } from '@scs/runtime';
import { S3Bucket } from '@scs/runtime/cloud';
import { extensionsFolder } from '../scripts/fetch-extensions.ts';
import { httpWebhook, webhookUrl } from './activation/webhook.ts';
import { AzureBucket } from './azure/bucket.ts';
import { signIn } from './azure/sign-in.ts';
import { bucketFiles } from './import/readers/bucket.ts';
import { withCopy } from './import/readers/engine.ts';
import { currentMetadata } from './import/readers/iceberg-catalog.ts';
import { readPostgres } from './import/readers/postgres.ts';
import type { Reading } from './import/readers/reader.ts';
import { KmsSource } from './keys/kms-source.ts';
import { redeemCode } from './rights/authentication/sign-in.ts';
import { tokenReader } from './rights/authentication/tokens.ts';
import { AUDIENCE, Issuer, ISSUER } from './testing/a-rights.ts';
import { aFolder, DOMAIN, openStore } from './testing/a-store.ts';
import { access, REGION } from './testing/cloud/moto.ts';

const SECRETS = {
  'public.username': 'reader',
  'public.password': 'word',
  'own.username': 'reader',
  'own.password': 'word',
  'own.ca.crt': TEST_AUTHORITY,
  'azure-account-key': btoa('key'),
  clientSecret: 'word',
  token: 'of the service account',
};
const quiet = (): void => undefined;
const unreached = (): never => expect.unreachable();

const { folder, remove } = await aFolder();
let reading: Reading;
beforeAll(async () => {
  for (const [name, text] of Object.entries(SECRETS)) await writeFile(join(folder, name), text);
  reading = {
    store: await openStore(folder),
    source: { name: 'sales', domain: DOMAIN },
    places: { folder, secrets: folder, extensions: await extensionsFolder(), bucket: unreached },
    signal: new AbortController().signal,
    others: [],
    now: Date.now,
    scope: DOMAIN,
    isComparing: false,
    isConfirmed: false,
    wasRead: false,
    named: (_, work) => work(quiet),
    deliver: unreached,
  };
}, 300_000);
afterAll(async () => {
  await reading.store.close();
  await remove();
});

const bucketAt = (endpoint: string) => ({ bucket: 'sales', prefix: '', region: REGION, endpoint });
const askS3 = (url: string) => new S3Bucket(bucketAt(url), access).get('a', 1);
const askKms = (endpoint: string) =>
  new KmsSource({ ...access, keyId: 'key', region: REGION, endpoint, vault: 'alder/shoppers' }).wrap(
    new Uint8Array(32),
  );
const containerAt = (url: string) => ({ account: 'alder', container: 'sales', prefix: '', endpoint: `${url}/alder` });
const askAzure = (url: string) => new AzureBucket(containerAt(url), { ...access, secretFolder: folder }).get('a', 1);
const useWorkloadIdentity = (authority: string): void => {
  // The user's identity stays out, and so does a region, which the SDK might ask the machine for.
  for (const name of Object.keys(process.env)) if (/^(AZURE|MSAL)_/.test(name)) vi.stubEnv(name, undefined);
  vi.stubEnv('AZURE_AUTHORITY_HOST', authority);
  vi.stubEnv('AZURE_TENANT_ID', 'alder');
  vi.stubEnv('AZURE_CLIENT_ID', 'vault');
  vi.stubEnv('AZURE_FEDERATED_TOKEN_FILE', join(folder, 'token'));
};
/** No server grants a token, so the container itself is never asked. */
const askEntra = async (url: string) => {
  useWorkloadIdentity(url);
  return (await signIn(containerAt(url), undefined)).container.exists();
};
const askCatalog = (url: string, secret = 'public') => currentMetadata(reading, { url, table: 'shop.sales', secret });
const askWebhook = (url: string, authority: { ca?: string } = {}) => {
  const webhook = httpWebhook(webhookUrl(url), { key: new Uint8Array(32), ...authority }, Date.now);
  return webhook.send({ key: 'batch', vault: 'alder/shoppers', task: 't', message: 'm', subjects: ['ann'] });
};
const askForKeys = async (jwksUrl: string) => {
  const oidc = { issuer: ISSUER, audience: AUDIENCE, jwksUrl, subjectClaim: 'sub', subjectPrefix: '' };
  const issuer = await Issuer.make();
  return tokenReader(oidc, Date.now)(await issuer.token({ sub: 'ann' }));
};
const askForToken = (url: string) => {
  const login = { clientId: 'page', clientSecret: 'login', authorizationEndpoint: url, tokenEndpoint: url };
  return redeemCode(login, folder, { code: 'code', verifier: 'verifier', redirectUri: url });
};

/** DuckDB's `httpfs` and the Delta kernel each have a TLS client of their own. */
const askEngine = (scan: string, extensions: readonly string[]) => async (endpoint: string) => {
  const place = bucketAt(endpoint);
  const { url, setup } = await bucketFiles(new S3Bucket(place, access), place, reading.store.incoming).forEngine(
    'table',
  );
  const explain = (message: string) => new ImportError('TableUnreadable', message);
  const options = { extensions, setup: [...setup, 'SET http_retries = 0'], folders: [url], explain };
  return withCopy(reading, options, quiet, ({ rows }) => rows(`FROM ${scan}('${url}/a')`), unreached);
};

type Client = [name: string, ask: (url: string) => Promise<unknown>];
const WITH_OWN_AGENTS: Client[] = [
  ['S3', askS3],
  ['the KMS', askKms],
  ['an Iceberg catalog', askCatalog],
  ['a webhook', askWebhook],
];
const WITH_DEFAULT_AGENTS: Client[] = [
  ["an issuer's key set", askForKeys],
  ["an issuer's token endpoint", askForToken],
  ['a signed URL, as enclaves fetch it,', (url) => httpRequest(url, {})],
];
const PARQUET: Client = ["a table's file", askEngine('read_parquet', ['httpfs'])];
/** The Delta kernel repeats a failed handshake for seconds. */
const DELTA: Client = ["a Delta table's log", askEngine('delta_scan', ['httpfs', 'delta'])];

test.each<Client>([
  ...WITH_OWN_AGENTS,
  ['Blob Storage', askAzure],
  ['Entra ID', askEntra],
  ...WITH_DEFAULT_AGENTS,
  PARQUET,
  ...(LONG_RUN ? [DELTA] : []),
])('%s needs a valid certificate', async (_, ask) => {
  trustByDefault();
  expect(await httpsServersTrusted(ask)).toEqual(['genuine']);
});

test.each([...WITH_OWN_AGENTS, ...(LONG_RUN ? [PARQUET, DELTA] : [])])(
  '%s needs one behind a proxy too',
  async (_, ask) => {
    trustByDefault();
    expect(await proxiedServersTrusted((url) => ask(url))).toEqual(['genuine']);
  },
);

test.each(WITH_DEFAULT_AGENTS)("%s needs one behind Node's proxy too", async (_, ask) => {
  trustByDefault();
  const trusted = await proxiedServersTrusted((url, proxy) => {
    // In a pod, NODE_USE_ENV_PROXY does this as Node starts.
    const restore = setGlobalProxyFromEnv({ HTTPS_PROXY: proxy });
    return ask(url).finally(restore);
  });
  expect(trusted).toEqual(['genuine']);
});

// Microsoft's SDK reads NO_PROXY only once, so each request needs a new process. Behind a proxy
// it can't check a certificate against an IP address, so the servers have a name.
if (LONG_RUN)
  test.each([
    ['Blob Storage', folder],
    ['Entra ID', ''],
  ])(
    "%s needs one behind the SDK's proxy too",
    async (_, secretFolder) => {
      const trusted = await proxiedServersTrusted((url) => {
        useWorkloadIdentity(url);
        vi.stubEnv('NODE_EXTRA_CA_CERTS', join(folder, 'own.ca.crt'));
        const script = `import { signIn } from './azure/sign-in.ts';
      await (await signIn(...${JSON.stringify([containerAt(url), secretFolder])})).container.exists();`;
        return promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
          cwd: import.meta.dirname,
        });
      }, 'localhost');
      expect(trusted).toEqual(['genuine']);
    },
    300_000,
  );

test("a Secret's ca.crt names the authority, and turns no check off", async () => {
  expect(await httpsServersTrusted((url) => askCatalog(url, 'own'))).toEqual(['genuine']);
  expect(await httpsServersTrusted((url) => askWebhook(url, { ca: TEST_AUTHORITY }))).toEqual(['genuine']);
});

test.each([
  [{ secret: 'own' }, ['genuine']],
  [{ secret: 'public' }, ['genuine']],
  [{ secret: 'own', sslMode: 'verify-ca' }, ['genuine', 'misnamed']],
  [{ secret: 'own', sslMode: 'require' }, ['genuine', 'misnamed']],
  [{ secret: 'public', sslMode: 'verify-ca' }, ['genuine']],
  [{ secret: 'public', sslMode: 'require' }, ['genuine', 'foreign', 'misnamed', 'expired']],
])('a PostgreSQL source with %j logs in at %j', async (settings, trusted) => {
  if (settings.secret === 'public') trustByDefault();
  const source = { host: '127.0.0.1', database: 'shop', query: 'SELECT 1', ...settings };
  const read = (port: number) => readPostgres(PostgresSource.parse({ ...source, port }))(reading);
  expect(await postgresServersTrusted(read)).toEqual(trusted);
});
