/** Debian's PostgreSQL on loopback, with passwords and TLS. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { appendFile, chmod, cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import pg from 'pg';
import { until } from './api.ts';
import { freePorts } from './ports.ts';
import { ensureUnpacked, librariesIn, starts } from './tools/unpack.ts';

/** The user nobody, because PostgreSQL does not run as root. */
const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

interface Programs {
  readonly bin: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** Finds the newest version of one of PostgreSQL's programs in Debian's folders below `root`. */
export const postgresProgram = (root: string, name: string): string | undefined =>
  globSync(`usr/lib/postgresql/*/bin/${name}`, { cwd: root })
    .map((path) => join(root, path))
    .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .at(-1);

/** Takes the machine's server if it starts, and otherwise Debian's from the tool cache. */
const programsFor = async (folder: string): Promise<Programs> => {
  const installed = postgresProgram('/', 'postgres');
  if (installed !== undefined && (await starts(installed))) return { bin: dirname(installed), environment: {} };
  const cached = await ensureUnpacked('postgresql');
  // No other user can read root's cache, so the server gets a copy.
  const root = USER ? join(folder, 'programs') : cached;
  if (USER) await cp(cached, root, { recursive: true, verbatimSymlinks: true });
  return { bin: dirname(postgresProgram(root, 'postgres')!), environment: { LD_LIBRARY_PATH: librariesIn(root) } };
};

export interface PostgresServer {
  readonly port: number;
  /** The server's own certificate, for 127.0.0.1. */
  readonly certificate: string;
  /** Connects as the superuser. */
  connect(): Promise<pg.Client>;
  /** Ends the server as a crash would, with all its connections. */
  crash(): Promise<void>;
  start(): Promise<void>;
  stop(): Promise<void>;
}

export const startPostgres = async (): Promise<PostgresServer> => {
  const folder = await mkdtemp(join(tmpdir(), 'scs-postgres-'));
  await chmod(folder, 0o777);
  const { bin, environment } = await programsFor(folder);
  const [port] = await freePorts(1);
  const env = { PATH: process.env['PATH'], ...environment };
  const run = (program: string, args: string): ChildProcess =>
    spawn(program, args.split(' '), { ...USER, cwd: folder, env, stdio: 'ignore' });
  for (const [program, args] of [
    [join(bin, 'initdb'), '-D data -U postgres -E UTF8 --no-sync --auth-local=trust --auth-host=scram-sha-256'],
    [
      'openssl',
      'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 -keyout data/server.key -out data/server.crt',
    ],
  ] as const)
    if ((await once(run(program, args), 'exit'))[0] !== 0) throw new Error(`${program} failed`);
  await appendFile(
    join(folder, 'data/postgresql.conf'),
    `port = ${port}\nlisten_addresses = '127.0.0.1'\nunix_socket_directories = '${folder}'\nssl = on\nfsync = off\n`,
  );
  const connect = async (): Promise<pg.Client> => {
    const client = new pg.Client({ host: folder, port, user: 'postgres', database: 'postgres' });
    // A crash ends idle connections too.
    await client.on('error', () => undefined).connect();
    return client;
  };
  let server: { readonly child: ChildProcess; readonly ended: Promise<unknown> };
  const start = async (): Promise<void> => {
    const child = run(join(bin, 'postgres'), '-D data');
    server = { child, ended: once(child, 'exit') };
    const answers = () => connect().then((client) => client.end().then(() => true));
    await until('PostgreSQL answers', answers, { timeoutMs: 120_000, everyMs: 100 });
  };
  const crash = async (): Promise<void> => {
    server.child.kill('SIGQUIT');
    await server.ended;
  };
  await start();
  const certificate = await readFile(join(folder, 'data/server.crt'), 'utf8');
  const stop = () => crash().then(() => rm(folder, { recursive: true, force: true }));
  return { port: port!, certificate, connect, crash, start, stop };
};
