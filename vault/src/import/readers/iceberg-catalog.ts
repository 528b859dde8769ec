/** Asks an Iceberg REST catalog which metadata file is current (the REST Catalog Open API). */
import type http from 'node:http';
import https from 'node:https';
import * as z from 'zod';
import type { IcebergCatalog } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import { agentProxy, httpRequest } from '@scs/runtime';
import { MAX_LOG_BYTES } from '@scs/ingest/staging';
import { secretEntry, type Reading } from './reader.ts';

const TIMEOUT_MS = 60_000;
const Token = z.object({ access_token: z.string().regex(/^[!-~]+$/) });
const Properties = z.looseObject({ prefix: z.string().optional(), 'namespace-separator': z.string().optional() });
const Config = z.object({ defaults: Properties.nullish(), overrides: Properties.nullish() });
const LoadedTable = z.object({ 'metadata-location': z.string() });

/** Finds the code of a catalog's or OAuth's error. Its message might repeat a credential. */
const ERROR_CODE = /"(?:type|error|error_code)"\s*:\s*"(\w{1,60})"/;
const adviceFor = (status: number, code: string | undefined): string => {
  if (code === 'invalid_scope') return 'set catalog.scope: PRINCIPAL_ROLE:ALL for Polaris, all-apis for Unity';
  return status === 401 || status === 403
    ? 'look at the credentials in catalog.secret, and their rights'
    : 'look at url, warehouse, table and headers of catalog';
};

/** Follows no redirect, so the credentials go only where the manifest says. */
const send = async (url: string, options: https.RequestOptions, body?: string) => {
  const agent = url.startsWith('https:') && new https.Agent(agentProxy());
  const response = await httpRequest(url, { ...options, agent }, body);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    // An answer that is cut off here fails to parse.
    if ((size += chunk.length) > MAX_LOG_BYTES) break;
    chunks.push(chunk);
  }
  return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() };
};

/** Returns the URL of the table's current metadata file. Throws ImportError. */
export const currentMetadata = async ({ places, signal }: Reading, catalog: IcebergCatalog): Promise<string> => {
  const { table, warehouse, secret, scope = 'catalog' } = catalog;
  const base = `${catalog.url.replace(/\/$/, '')}/v1`;
  const entries = ['token', 'username', 'password', 'ca.crt'].map(async (name) =>
    secret === undefined ? undefined : secretEntry(places, secret, name),
  );
  const [storedToken, username, password, ca] = await Promise.all(entries);
  const manifestHeaders = (catalog.headers ?? []).map((line) => line.split(/: (.*)/, 2) as [string, string]);
  const refused = (why: string): ImportError => new ImportError('CatalogRefused', why);

  const ask = async <T>(
    url: string,
    schema: z.ZodType<T>,
    what: string,
    requestHeaders: http.OutgoingHttpHeaders,
    body?: string,
  ) => {
    const server = `the catalog at ${new URL(url).host}`;
    const abortSignal = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    const headers = { ...Object.fromEntries(manifestHeaders), ...requestHeaders };
    const options = { method: body === undefined ? 'GET' : 'POST', headers, signal: abortSignal, ...(ca && { ca }) };
    const { status, text } = await send(url, options, body).catch((error: NodeJS.ErrnoException) => {
      throw /CERT|SIGNATURE/.test(error.code ?? '')
        ? refused(`the certificate of ${server} is not trusted; put its authority into catalog.secret as ca.crt`)
        : new ImportError('SourceUnavailable', `${server} does not answer`);
    });
    if (status >= 500 || status === 429) throw new ImportError('SourceUnavailable', `${server} answers ${status}`);
    if (status >= 300) {
      const code = ERROR_CODE.exec(text)?.[1];
      throw refused(`${server} answers ${status} for ${what}${code ? ` (${code})` : ''}; ${adviceFor(status, code)}`);
    }
    try {
      return schema.parse(JSON.parse(text));
    } catch {
      throw refused(`${server} does not give ${what} (status ${status}); look at the fields of catalog`);
    }
  };
  const signIn = async (): Promise<string> => {
    if (username === undefined || password === undefined)
      throw refused(
        `the Vault has neither a token nor a username and password from Secret ${secret}; make it in the Vault's namespace with the label scp.symphony.foundation/source=true, and allow it two minutes to arrive`,
      );
    const form = new URLSearchParams({
      grant_type: 'client_credentials',
      client_id: username,
      client_secret: password,
      scope,
    });
    const type = { 'content-type': 'application/x-www-form-urlencoded' };
    return (await ask(catalog.tokenUrl ?? `${base}/oauth/tokens`, Token, 'a token', type, form.toString()))
      .access_token;
  };

  const headers = secret === undefined ? {} : { authorization: `Bearer ${storedToken ?? (await signIn())}` };
  const query = warehouse === undefined ? '' : `?warehouse=${encodeURIComponent(warehouse)}`;
  const { defaults, overrides } = await ask(`${base}/config${query}`, Config, 'its configuration', headers);
  const { prefix, 'namespace-separator': separator = '%1F' } = { ...defaults, ...overrides };
  const levels = table.split('.').map(encodeURIComponent);
  const path = [prefix, 'namespaces', levels.slice(0, -1).join(separator), 'tables', levels.at(-1)]
    .filter(Boolean)
    .join('/');
  return (await ask(`${base}/${path}?snapshots=refs`, LoadedTable, `table ${table}`, headers))['metadata-location'];
};
