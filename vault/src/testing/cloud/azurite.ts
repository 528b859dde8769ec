/**
 * For tests: Microsoft's emulator of Blob Storage, fetched once into the tools' cache, and a fake
 * Entra ID that gives tokens for it. Both listen on the loopback.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { promisify } from 'node:util';
import { UnsecuredJWT } from 'jose';
import { vi } from 'vitest';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { installing } from '../../../../tools/scripts/host/unavailable.ts';
import { signIn } from '../../azure/sign-in.ts';

const VERSION = '3.38.0';
const ACCOUNT = 'alder';
const TENANT = '11111111-1111-1111-1111-111111111111';
const CLIENT = '22222222-2222-2222-2222-222222222222';
const SERVICE_ACCOUNT_TOKEN = 'token-of-the-service-account';
export const ACCOUNT_KEY = Buffer.from('not secret').toString('base64');
const run = promisify(execFile);

const findAzurite = async (): Promise<string> => {
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'symphony-scs');
  const folder = join(cache, `azurite-${VERSION}`);
  if (!existsSync(folder)) {
    await mkdir(cache, { recursive: true });
    const partial = await mkdtemp(join(cache, 'azurite-'));
    await run('npm', ['install', '--prefix', partial, '--ignore-scripts', '--no-audit', `azurite@${VERSION}`]);
    // Another test file may have been first.
    await rename(partial, folder).catch(() => rm(partial, { recursive: true }));
  }
  return join(folder, 'node_modules/azurite/dist/src/blob/main.js');
};

const entraAnswer = (authority: string, form: URLSearchParams): readonly [number, object] => {
  const at = `${authority}/${TENANT}`;
  const endpoints = {
    token_endpoint: `${at}/token`,
    authorization_endpoint: `${at}/authorize`,
    jwks_uri: `${at}/keys`,
  };
  if (form.size === 0) return [200, { issuer: `${at}/v2.0`, ...endpoints }];
  if (form.get('client_assertion') !== SERVICE_ACCOUNT_TOKEN || form.get('client_id') !== CLIENT)
    return [400, { error: 'invalid_client', error_description: 'AADSTS700213: No matching federated identity.' }];
  const claims = {
    aud: 'https://storage.azure.com',
    iss: `https://sts.windows.net/${TENANT}/`,
    oid: CLIENT,
    tid: TENANT,
  };
  const token = new UnsecuredJWT(claims).setIssuedAt().setNotBefore('-1m').setExpirationTime('1h').encode();
  return [200, { token_type: 'Bearer', expires_in: 3600, access_token: token }];
};

/** Returns Azurite's flags, and the variables of a pod with workload identity. */
const startEntra = async (folder: string, cleanup: AsyncDisposableStack) => {
  const certFile = join(folder, 'cert.pem');
  const keyFile = join(folder, 'key.pem');
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
  await run('openssl', [...request.split(' '), '-out', certFile, '-keyout', keyFile]);
  const cert = await readFile(certFile, 'utf8');
  cleanup.adopt(getCACertificates(), setDefaultCACertificates);
  setDefaultCACertificates([cert]);

  const port = await freePort();
  const authority = `https://127.0.0.1:${port}`;
  const server = createServer({ cert, key: await readFile(keyFile) }, (asked, response) => {
    void text(asked).then((form) => {
      const [status, body] = entraAnswer(authority, new URLSearchParams(form));
      return response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
  });
  await once(cleanup.use(server).listen(port, '127.0.0.1'), 'listening');
  await writeFile(join(folder, 'token'), SERVICE_ACCOUNT_TOKEN);
  return {
    flags: ['--oauth', 'basic', '--cert', certFile, '--key', keyFile],
    environment: {
      NODE_EXTRA_CA_CERTS: certFile,
      AZURE_AUTHORITY_HOST: authority,
      AZURE_TENANT_ID: TENANT,
      AZURE_CLIENT_ID: CLIENT,
      AZURE_FEDERATED_TOKEN_FILE: join(folder, 'token'),
    },
  };
};

/** Starts Azurite with an empty container. It takes tokens only over HTTPS. */
export const startAzurite = async (scheme: 'http' | 'https', cleanup: AsyncDisposableStack) => {
  const program = await installing('Azurite', findAzurite);
  // The SDK would send even these requests through the machine's proxy.
  vi.stubEnv('NO_PROXY', '127.0.0.1');
  // The user's identity stays out, and so does a region, which the SDK might ask the machine for.
  for (const name of Object.keys(process.env)) if (/^(AZURE|MSAL)_/.test(name)) vi.stubEnv(name, undefined);
  const folder = await mkdtemp(join(tmpdir(), 'scs-azurite-'));
  cleanup.defer(() => rm(folder, { recursive: true }));
  const entra = scheme === 'https' ? await startEntra(folder, cleanup) : undefined;
  const port = await freePort();
  const flags = `--blobHost 127.0.0.1 --blobPort ${port} --disableTelemetry --inMemoryPersistence --silent`.split(' ');
  // Azurite's releases lag behind the SDK's version of the API, which it would refuse.
  flags.push('--skipApiVersionCheck');
  const child = spawn(process.execPath, [program, ...flags, ...(entra?.flags ?? [])], {
    cwd: folder,
    env: { AZURITE_ACCOUNTS: `${ACCOUNT}:${ACCOUNT_KEY}` },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  cleanup.defer(() => void child.kill('SIGKILL'));
  for await (const chunk of child.stdout) if (String(chunk).includes('successfully listens')) break;

  await writeFile(join(folder, 'azure-account-key'), `${ACCOUNT_KEY}\n`);
  const origin = `${scheme}://127.0.0.1:${port}`;
  const place = { account: ACCOUNT, container: 'vaults', prefix: '', endpoint: `${origin}/${ACCOUNT}` };
  const { container } = await signIn(place, folder);
  await container.create();
  return { origin, place, container, secretFolder: folder, environment: entra?.environment ?? {} };
};
export type Azurite = Awaited<ReturnType<typeof startAzurite>>;
