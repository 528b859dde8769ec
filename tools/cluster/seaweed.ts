/** SeaweedFS on loopback: a real object store, which checks signatures and conditions. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from './api.ts';
import { freePorts } from './ports.ts';
import { ensureSeaweed } from './tools/tools.ts';

export const SEAWEED_KEYS = { accessKeyId: 'vault', secretAccessKey: 'not-secret' };

/** One process runs all of these. Each listens on one port for HTTP and one for gRPC. */
const SERVICES = ['s3', 'master', 'volume', 'filer'];

const s3Config = (): string => {
  const credentials = [{ accessKey: SEAWEED_KEYS.accessKeyId, secretKey: SEAWEED_KEYS.secretAccessKey }];
  return JSON.stringify({ identities: [{ name: 'vault', credentials, actions: ['Admin'] }] });
};

/** Hands out the ports in pairs, so the first one serves S3 over HTTP. */
const portFlags = (ports: readonly number[]): string[] =>
  SERVICES.flatMap((service, i) => {
    const [httpPort, grpcPort] = ports.slice(2 * i);
    return [`-${service}.port=${httpPort}`, `-${service}.port.grpc=${grpcPort}`];
  });

const serverArgs = (folder: string, ports: readonly number[]): string[] => [
  `-logdir=${folder}`,
  'server',
  ...portFlags(ports),
  `-s3.localSocket=${join(folder, 's3.sock')}`,
  `-filer.localSocket=${join(folder, 'filer.sock')}`,
  '-ip=127.0.0.1',
  '-dir=.',
  '-s3',
  '-s3.config=s3.json',
  '-s3.port.iceberg=0',
  '-master.peers=none',
  '-master.telemetry=false',
  '-master.volumeSizeLimitMB=64',
  '-volume.max=32',
  '-volume.minFreeSpace=0',
];

const waitUntilHealthy = (endpoint: string): Promise<true> => {
  const probe = async (): Promise<true | undefined> => {
    const response = await fetch(`${endpoint}/healthz`);
    return response.ok ? true : undefined;
  };
  return until('SeaweedFS answers', probe, { timeoutMs: 120_000, everyMs: 200 });
};

export const startSeaweed = async (): Promise<{ readonly endpoint: string; stop(): Promise<void> }> => {
  const program = await ensureSeaweed();
  const folder = await mkdtemp(join(tmpdir(), 'scs-seaweed-'));
  await writeFile(join(folder, 's3.json'), s3Config());
  const ports = await freePorts(2 * SERVICES.length);
  const child = spawn(program, serverArgs(folder, ports), {
    cwd: folder,
    env: { HOME: folder, AWS_EC2_METADATA_DISABLED: 'true' },
    stdio: 'ignore',
  });
  const ended = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
    await rm(folder, { recursive: true, force: true });
  };
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  try {
    await waitUntilHealthy(endpoint);
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint, stop };
};
