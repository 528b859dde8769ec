/** The servers, the writers and the Vault's store that the scenarios of sources share. */
import { spawn } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { withTableFile } from '@scs/client/tables';
import { Source } from '@scs/protocol/resources';
import { S3Bucket } from '@scs/runtime/cloud';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { SourceLoader, type ReadRequest } from '@scs/vault/internal/loading.ts';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { aFolder, DOMAIN, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { extensionsFolder } from '../../../vault/scripts/fetch-extensions.ts';
import { installPythonPackages } from '../../../tools/bench/python.ts';
import { startPostgres } from '../../../tools/cluster/postgres.ts';
import { SEAWEED_KEYS, startSeaweed } from '../../../tools/cluster/seaweed.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';

export const CATALOGUE_FILE = join(import.meta.dirname, '../../../examples/demo/catalogue.yaml');
export const PASSWORD = "hunter2 'with\\ quotes";
const WRITERS = ['deltalake==1.8.0', 'pyiceberg[sql-sqlite]==0.12.0', 'pyarrow==27.0.0', 'openpyxl==3.1.5'];

const startWriters = async (endpoint: string, folder: string, cleanup: AsyncDisposableStack) => {
  const { accessKeyId, secretAccessKey } = SEAWEED_KEYS;
  const env = {
    PATH: process.env['PATH'],
    PYTHONPATH: await installPythonPackages(...WRITERS),
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const args = [join(import.meta.dirname, 'writers.py'), endpoint, accessKeyId, secretAccessKey, folder];
  const child = spawn(python3(), args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
  cleanup.defer(() => void child.kill('SIGKILL'));
  const replies = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return async (...call: readonly unknown[]): Promise<unknown> => {
    child.stdin.write(`${JSON.stringify(call)}\n`);
    const reply = ((await replies.next()).value as string | undefined) ?? '{"failure": "the writers ended"}';
    const { failure, result } = JSON.parse(reply) as { failure?: string; result?: unknown };
    if (failure !== undefined) throw new Error(failure);
    return result;
  };
};

type Given = { readonly mapping?: object } & Record<string, unknown>;
const sourceOf = (given: Given): Source => {
  const attributes = [{ attribute: 'purchase.commodity', column: 'product' }];
  // The demo's table lists none of the made-up products, and would refuse more than a few of them.
  const mapping = { subject: 'customer', producer: PRODUCER, attributes, dropOutside: ['category'], ...given.mapping };
  return Source.parse('consents' in given ? given : { domain: DOMAIN, ...given, mapping });
};

export const startSources = async (cleanup: AsyncDisposableStack) => {
  const { folder } = cleanup.adopt(await aFolder(), ({ remove }) => remove());
  const volume = join(folder, 'import');
  const secrets = join(folder, 'secrets');
  for (const made of [volume, secrets]) await mkdir(made);
  const [seaweed, postgres, extensions] = await Promise.all([
    startSeaweed().then((server) => cleanup.adopt(server, () => server.stop())),
    startPostgres().then((server) => cleanup.adopt(server, () => server.stop())),
    extensionsFolder(),
  ]);
  const s3 = { bucket: 'alder-lake', prefix: '', region: 'us-east-1', endpoint: seaweed.endpoint };
  const admin = new S3Client({ ...s3, credentials: SEAWEED_KEYS, forcePathStyle: true });
  await admin.send(new CreateBucketCommand({ Bucket: s3.bucket }));
  const write = await startWriters(seaweed.endpoint, volume, cleanup);

  const sql = async (text: string): Promise<readonly Record<string, unknown>[]> => {
    const client = await postgres.connect();
    try {
      return (await client.query<Record<string, unknown>>(text)).rows;
    } finally {
      await client.end();
    }
  };
  await sql(
    `CREATE ROLE reader LOGIN PASSWORD $$${PASSWORD}$$; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reader`,
  );
  const credentials = { username: 'reader', password: `${PASSWORD}\n`, 'ca.crt': postgres.certificate };
  for (const [entry, value] of Object.entries(credentials)) await writeFile(join(secrets, `reader.${entry}`), value);

  const catalogue = withTableFile(await readFile(CATALOGUE_FILE, 'utf8'), CATALOGUE_FILE, 'CatalogueInvalid');
  const open = () => openStore(join(folder, 'vault'), { catalogue, importFolder: volume });
  let store = await open();
  cleanup.defer(() => store.close());
  const bucket = new S3Bucket(s3, { credentials: () => Promise.resolve(SEAWEED_KEYS) });
  const places = { folder: volume, bucket: () => bucket, extensions, secrets };
  return {
    folder,
    volume,
    secrets,
    extensions,
    s3,
    bucket,
    postgres,
    credentials,
    sql,
    write,
    store: () => store,
    emptyVault: async (): Promise<void> => {
      await store.close();
      await rm(join(folder, 'vault'), { recursive: true });
      store = await open();
    },
    /** Reads a source once, and returns what was said, with any refusal as the last line. */
    read: async (given: Given, onLine?: () => void): Promise<string> => {
      const said: string[] = [];
      const say = (line: string): void => {
        said.push(line);
        onLine?.();
      };
      await importSources(store, [sourceOf(given)], places, say).catch((error: Error & { code?: string }) =>
        said.push(`${error.code}: ${error.message}`),
      );
      return said.join('\n');
    },
    /** Reads a source as a running Vault does at that hour, and returns its status. */
    follow: async (given: Given, hour: number, asked?: Omit<ReadRequest, 'say'>) => {
      const loader = new SourceLoader({
        store,
        places,
        catalogues: { learnInForce: () => Promise.resolve() },
        sources: () => [sourceOf(given)],
        log: silent,
        now: () => hour * 3_600_000,
        signal: new AbortController().signal,
      });
      const said: string[] = [];
      await loader.readAll((line) => said.push(line), asked);
      return { ...loader.report!.sources[0]!, said: said.join('\n') };
    },
    /** Each record as `customer:product`, or with other values. */
    held: async (values = '"purchase.commodity"'): Promise<readonly unknown[]> => {
      const select = `SELECT concat_ws(':', s.subject, ${values}) AS record FROM "records/${DOMAIN}" r JOIN subjects s ON s.id = r.subject ORDER BY 1`;
      return (await store.database.read((reader) => reader.rows(select))).map(({ record }) => record);
    },
  };
};
export type Sources = Awaited<ReturnType<typeof startSources>>;
