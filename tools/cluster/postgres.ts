/** PostgreSQL on loopback, with passwords and TLS. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, realpathSync } from 'node:fs';
import { appendFile, chmod, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import pg from 'pg';
import { installInto, installPackages, prefixOf } from '../scripts/host/conda.ts';
import { withLock } from '../scripts/host/lock.ts';
import { findIn, pathFolders } from '../scripts/host/programs.ts';
import { step } from '../scripts/host/progress.ts';
import { installing } from '../scripts/host/unavailable.ts';
import { until } from './api.ts';
import { freePorts } from './ports.ts';
import { starts } from './tools/unpack.ts';

/** The user nobody, because PostgreSQL does not run as root. */
const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

const LOCK = join(import.meta.dirname, 'tools/postgresql.lock');

/** Fedora packs the extensions apart from the server, and the tests need citext. */
const lacksExtensions = (bin: string): boolean => {
  const extensions = join(bin, '../share/pgsql/extension');
  return existsSync(extensions) && !existsSync(join(extensions, 'citext.control'));
};

/** Finds a server that its user can start: on the PATH, or the newest in Debian's folders. */
const machinePrograms = (): string | undefined => {
  if (findIn(pathFolders(), 'openssl') === undefined) return undefined;
  const ofDebian = globSync('/usr/lib/postgresql/*/bin').toSorted((a, b) =>
    b.localeCompare(a, 'en', { numeric: true }),
  );
  return [...pathFolders(), ...ofDebian]
    .map((folder) => join(folder, 'postgres'))
    .filter((server) => existsSync(server) && spawnSync(server, ['--version'], { ...USER, cwd: '/' }).status === 0)
    .map((server) => dirname(realpathSync(server)))
    .find((bin) => !lacksExtensions(bin));
};

/**
 * Links conda-forge's packages into the server's own folder. They name their time zones by an
 * absolute path, and the user nobody can't read root's cache.
 */
const installPrograms = async (folder: string): Promise<string> => {
  const prefix = join(folder, 'programs');
  const downloads = `${prefixOf(LOCK)}.downloads`;
  const link = () => withLock(`${downloads}.lock`, () => installInto(LOCK, prefix, downloads));
  try {
    await step('PostgreSQL, from conda-forge', () => installing('PostgreSQL', link));
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    throw error;
  }
  return join(prefix, 'bin');
};

/** Takes the machine's psql if it starts, and otherwise conda-forge's. */
export const ensurePsql = async (): Promise<string> => {
  if (await starts('psql')) return 'psql';
  const prefix = await withLock(`${prefixOf(LOCK)}.lock`, () => installPackages('psql', LOCK));
  return join(prefix, 'bin/psql');
};

export interface PostgresServer {
  readonly port: number;
  /** The server's own certificate, for 127.0.0.1. */
  readonly certificate: string;
  /** With this, another server of this machine connects as the superuser. */
  readonly connection: string;
  /** Connects as the superuser. */
  connect(): Promise<pg.Client>;
  /** Ends the server as a crash would, with all its connections. */
  crash(): Promise<void>;
  start(): Promise<void>;
  stop(): Promise<void>;
}

interface PostgresOptions {
  /** Further lines of postgresql.conf. */
  readonly settings?: string;
  readonly standbyOf?: PostgresServer;
}

/** One server's programs, its temporary folder and its port. */
interface Installation {
  readonly bin: string;
  readonly folder: string;
  readonly port: number;
}

const INITDB_ARGS = '-D data -U postgres -E UTF8 --no-sync --auth-local=trust --auth-host=scram-sha-256';
const BASE_BACKUP_ARGS = '-D data --write-recovery-conf --checkpoint=fast --no-sync -d';
const SELF_SIGNED_CERTIFICATE_ARGS =
  'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=127.0.0.1 ' +
  '-addext subjectAltName=IP:127.0.0.1 -keyout data/server.key -out data/server.crt';

const spawnIn = ({ folder, bin }: Installation, program: string, args: string, ...more: string[]): ChildProcess => {
  const env = { PATH: [...pathFolders(), bin].join(delimiter) };
  return spawn(program, [...args.split(' '), ...more], { ...USER, cwd: folder, env, stdio: 'ignore' });
};

const runIn = async (installation: Installation, program: string, args: string, ...more: string[]): Promise<void> => {
  const [exitCode]: unknown[] = await once(spawnIn(installation, program, args, ...more), 'exit');
  if (exitCode !== 0) throw new Error(`${program} failed`);
};

/** Makes a folder with an empty database or a standby's copy, a certificate and the server's settings. */
const install = async ({ settings = '', standbyOf }: PostgresOptions): Promise<Installation> => {
  const folder = await mkdtemp(join(tmpdir(), 'scs-postgres-'));
  await chmod(folder, 0o777);
  const bin = machinePrograms() ?? (await installPrograms(folder));
  const [port] = await freePorts(1);
  const installation = { bin, folder, port: port! };
  if (standbyOf) await runIn(installation, join(bin, 'pg_basebackup'), BASE_BACKUP_ARGS, standbyOf.connection);
  else await runIn(installation, join(bin, 'initdb'), INITDB_ARGS);
  await runIn(installation, 'openssl', SELF_SIGNED_CERTIFICATE_ARGS);
  await appendFile(
    join(folder, 'data/postgresql.conf'),
    `port = ${port}\nlisten_addresses = '127.0.0.1'\nunix_socket_directories = '${folder}'\nssl = on\nfsync = off\n${settings}\n`,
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

export const startPostgres = async (options: PostgresOptions = {}): Promise<PostgresServer> => {
  const installation = await install(options);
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
  const connection = `host=${folder} port=${port} user=postgres dbname=postgres`;
  return { port, certificate, connection, connect: () => connectAsSuperuser(installation), crash, start, stop };
};
