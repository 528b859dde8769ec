/** Asks an Iceberg REST catalog which metadata file is current (the REST Catalog Open API). */
import type http from 'node:http';
import https from 'node:https';
import * as z from 'zod';
import type { IcebergCatalog } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';
import { agentProxy, errorCode, httpRequest } from '@scs/runtime';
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

const UNKNOWN_AUTHORITY = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/;

const refused = (why: string): ImportError => new ImportError('CatalogRefused', why);

interface Reply {
  readonly status: number;
  readonly text: string;
}
/** Follows no redirect, so the credentials go only where the manifest says. */
const send = async (url: string, options: https.RequestOptions, body?: string): Promise<Reply> => {
  const agent = url.startsWith('https:') && new https.Agent(agentProxy());
  const response = await httpRequest(url, { ...options, agent }, body);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    // An answer that is cut off here fails to parse.
    if (size > MAX_LOG_BYTES) break;
    chunks.push(chunk);
  }
  return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() };
};

interface Connection {
  readonly catalog: IcebergCatalog;
  readonly signal: AbortSignal;
  /** The entries of the catalog's Secret. */
  readonly token: string | undefined;
  readonly username: string | undefined;
  readonly password: string | undefined;
  readonly ca: string | undefined;
}
const connectionTo = async (catalog: IcebergCatalog, { places, signal }: Reading): Promise<Connection> => {
  const { secret } = catalog;
  const entries = ['token', 'username', 'password', 'ca.crt'].map(async (name) =>
    secret === undefined ? undefined : secretEntry(places, secret, name),
  );
  const [token, username, password, ca] = await Promise.all(entries);
  return { catalog, signal, token, username, password, ca };
};

const apiUrl = (catalog: IcebergCatalog, path: string): string => `${catalog.url.replace(/\/$/, '')}/v1/${path}`;

/** Parses the manifest's headers, which are lines of the form `Name: value`. */
const manifestHeaders = ({ headers = [] }: IcebergCatalog): Record<string, string> =>
  Object.fromEntries(headers.map((line) => line.split(/: (.*)/, 2) as [string, string]));

interface CatalogRequest {
  readonly url: string;
  /** Names the expected answer in error messages. */
  readonly what: string;
  readonly headers: http.OutgoingHttpHeaders;
  readonly body?: string;
}
/** Sends a request, and parses its answer. Throws ImportError. */
const ask = async <T>(
  { catalog, signal, ca }: Connection,
  schema: z.ZodType<T>,
  request: CatalogRequest,
): Promise<T> => {
  const { url, what, body } = request;
  const server = `the catalog at ${new URL(url).host}`;
  const abortSignal = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const headers = { ...manifestHeaders(catalog), ...request.headers };
  const options = { method: body === undefined ? 'GET' : 'POST', headers, signal: abortSignal, ...(ca && { ca }) };
  const { status, text } = await send(url, options, body).catch((error: unknown) => {
    const code = errorCode(error);
    if (!/CERT|SIGNATURE/.test(code)) throw new ImportError('SourceUnavailable', `${server} does not answer (${code})`);
    const advice = UNKNOWN_AUTHORITY.test(code) ? '; put its authority into catalog.secret as ca.crt' : '';
    throw refused(`the certificate of ${server} is not trusted (${code})${advice}`);
  });
  if (status >= 500 || status === 429) throw new ImportError('SourceUnavailable', `${server} answers ${status}`);
  if (status >= 300) {
    const code = ERROR_CODE.exec(text)?.[1];
    const codeText = code ? ` (${code})` : '';
    throw refused(`${server} answers ${status} for ${what}${codeText}; ${adviceFor(status, code)}`);
  }
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw refused(`${server} does not give ${what} (status ${status}); look at the fields of catalog`);
  }
};

/** Exchanges the Secret's username and password for a token (OAuth's client credentials). */
const signIn = async (connection: Connection): Promise<string> => {
  const { catalog, username, password } = connection;
  const { secret, scope = 'catalog' } = catalog;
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
  const answer = await ask(connection, Token, {
    url: catalog.tokenUrl ?? apiUrl(catalog, 'oauth/tokens'),
    what: 'a token',
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    body: form.toString(),
  });
  return answer.access_token;
};

const authorizationHeaders = async (connection: Connection): Promise<http.OutgoingHttpHeaders> => {
  if (connection.catalog.secret === undefined) return {};
  const token = connection.token ?? (await signIn(connection));
  return { authorization: `Bearer ${token}` };
};

/** Turns `shop.eu.sales` into `PREFIX/namespaces/shop%1Feu/tables/sales`. */
const tablePath = (table: string, { defaults, overrides }: z.infer<typeof Config>): string => {
  const { prefix, 'namespace-separator': separator = '%1F' } = { ...defaults, ...overrides };
  const levels = table.split('.').map(encodeURIComponent);
  const namespace = levels.slice(0, -1).join(separator);
  return [prefix, 'namespaces', namespace, 'tables', levels.at(-1)].filter(Boolean).join('/');
};

/** Returns the URL of the table's current metadata file. Throws ImportError. */
export const currentMetadata = async (reading: Reading, catalog: IcebergCatalog): Promise<string> => {
  const { table, warehouse } = catalog;
  const connection = await connectionTo(catalog, reading);
  const headers = await authorizationHeaders(connection);
  const query = warehouse === undefined ? '' : `?warehouse=${encodeURIComponent(warehouse)}`;
  const configUrl = apiUrl(catalog, `config${query}`);
  const config = await ask(connection, Config, { url: configUrl, what: 'its configuration', headers });
  const tableUrl = apiUrl(catalog, `${tablePath(table, config)}?snapshots=refs`);
  const loaded = await ask(connection, LoadedTable, { url: tableUrl, what: `table ${table}`, headers });
  return loaded['metadata-location'];
};
