/** Debian's image registry with a password, for tests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { findIn, pathFolders } from '../scripts/host/programs.ts';
import { until } from './api.ts';
import { freePorts } from './ports.ts';
import { ensureUnpacked } from './tools/unpack.ts';

export const REGISTRY_LOGIN = { user: 'ann', password: 'correct-horse' };
/** The registry takes only bcrypt, which Node lacks. */
const PASSWORD_HASH = '$2b$04$dkWRLRKT4uGuSCIEayLrkuklFJqzGAPhVV/DOGEDrX6r.U/iIbXJ.';

export const ensureRegistry = async (): Promise<string> =>
  findIn(pathFolders(), 'docker-registry') ?? join(await ensureUnpacked('docker-registry'), 'usr/bin/docker-registry');

export interface Registry {
  /** The host and port. It speaks plain HTTP, which containerd accepts only on loopback. */
  readonly address: string;
  /** Returns the access log, with a line for each request. */
  readonly requests: () => string;
  readonly stop: () => Promise<void>;
}

export const startRegistry = async ({ host = '127.0.0.1', deletes = true } = {}): Promise<Registry> => {
  const program = await ensureRegistry();
  const folder = await mkdtemp(join(tmpdir(), 'scs-registry-'));
  const address = `${host}:${(await freePorts(1))[0]}`;
  const settings = {
    version: 0.1,
    http: { addr: address },
    storage: { filesystem: { rootdirectory: folder }, delete: { enabled: deletes } },
    auth: { htpasswd: { realm: 'tests', path: join(folder, 'htpasswd') } },
  };
  await writeFile(settings.auth.htpasswd.path, `${REGISTRY_LOGIN.user}:${PASSWORD_HASH}\n`);
  await writeFile(join(folder, 'config.yaml'), stringify(settings));
  const child = spawn(program, ['serve', join(folder, 'config.yaml')], {
    env: {},
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const ended = once(child, 'exit');
  let requests = '';
  child.stdout.on('data', (chunk: Buffer) => (requests += chunk.toString()));
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
    await rm(folder, { recursive: true, force: true });
  };
  const answers = async (): Promise<true | undefined> => (await fetch(`http://${address}/`)).ok || undefined;
  await until('the registry answers', answers, { timeoutMs: 120_000 }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return { address, requests: () => requests, stop };
};
