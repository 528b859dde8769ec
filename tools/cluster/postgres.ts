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

/** One server's programs, its temporary folder and its port. */
interface Installation extends Programs {
  readonly folder: string;
  readonly port: number;
}

const INITDB_ARGS = '-D data -U postgres -E UTF8 --no-sync --auth-local=trust --auth-host=scram-sha-256';
const SELF_SIGNED_CERTIFICATE_ARGS =
  'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=127.0.0.1 ' +
  '-addext subjectAltName=IP:127.0.0.1 -keyout data/server.key -out data/server.crt';

const spawnIn = ({ folder, environment }: Installation, program: string, args: string): ChildProcess => {
  const env = { PATH: process.env['PATH'], ...environment };
  return spawn(program, args.split(' '), { ...USER, cwd: folder, env, stdio: 'ignore' });
};

const runIn = async (installation: Installation, program: string, args: string): Promise<void> => {
  const [exitCode]: unknown[] = await once(spawnIn(installation, program, args), 'exit');
  if (exitCode !== 0) throw new Error(`${program} failed`);
};

/** Makes a folder with an empty database, a certificate and the server's settings. */
const install = async (): Promise<Installation> => {
  const folder = await mkdtemp(join(tmpdir(), 'scs-postgres-'));
  await chmod(folder, 0o777);
  const programs = await programsFor(folder);
  const [port] = await freePorts(1);
  const installation = { ...programs, folder, port: port! };
  await runIn(installation, join(programs.bin, 'initdb'), INITDB_ARGS);
  await runIn(installation, 'openssl', SELF_SIGNED_CERTIFICATE_ARGS);
  await appendFile(
    join(folder, 'data/postgresql.conf'),
    `port = ${port}\nlisten_addresses = '127.0.0.1'\nunix_socket_directories = '${folder}'\nssl = on\nfsync = off\n`,
  );
  return installation;
};

/** Connects through the Unix socket in the folder, which needs no password. */
const connectAsSuperuser = async ({ folder, port }: Installation): Promise<pg.Client> => {
  const client = new pg.Client({ host: folder, port, user: 'postgres', database: 'postgres' });
  // A crash ends idle connections too.
  client.on('error', () => undefined);
  await client.connect();
  return client;
};

const waitUntilReady = (installation: Installation): Promise<true> => {
  const probe = async (): Promise<true> => {
    const client = await connectAsSuperuser(installation);
    await client.end();
    return true;
  };
  return until('PostgreSQL answers', probe, { timeoutMs: 120_000, everyMs: 100 });
};

export const startPostgres = async (): Promise<PostgresServer> => {
  const installation = await install();
  const { bin, folder, port } = installation;

  let server: { readonly child: ChildProcess; readonly ended: Promise<unknown> };
  const start = async (): Promise<void> => {
    const child = spawnIn(installation, join(bin, 'postgres'), '-D data');
    server = { child, ended: once(child, 'exit') };
    await waitUntilReady(installation);
  };
  const crash = async (): Promise<void> => {
    server.child.kill('SIGQUIT');
    await server.ended;
  };
  const stop = async (): Promise<void> => {
    await crash();
    await rm(folder, { recursive: true, force: true });
  };

  await start();
  const certificate = await readFile(join(folder, 'data/server.crt'), 'utf8');
  return { port, certificate, connect: () => connectAsSuperuser(installation), crash, start, stop };
};
