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

export const startSeaweed = async (): Promise<{ readonly endpoint: string; stop(): Promise<void> }> => {
  const program = await ensureSeaweed();
  const folder = await mkdtemp(join(tmpdir(), 'scs-seaweed-'));
  const credentials = [{ accessKey: SEAWEED_KEYS.accessKeyId, secretKey: SEAWEED_KEYS.secretAccessKey }];
  await writeFile(
    join(folder, 's3.json'),
    JSON.stringify({ identities: [{ name: 'vault', credentials, actions: ['Admin'] }] }),
  );
  const ports = await freePorts(8);
  const flags = [
    ...['s3', 'master', 'volume', 'filer'].flatMap((part, i) => [
      `-${part}.port=${ports[2 * i]}`,
      `-${part}.port.grpc=${ports[2 * i + 1]}`,
    ]),
    ...['s3', 'filer'].map((part) => `-${part}.localSocket=${join(folder, `${part}.sock`)}`),
    ...'-ip=127.0.0.1 -dir=. -s3 -s3.config=s3.json -s3.port.iceberg=0 -master.peers=none -master.telemetry=false'.split(
      ' ',
    ),
    ...'-master.volumeSizeLimitMB=64 -volume.max=32 -volume.minFreeSpace=0'.split(' '),
  ];
  const child = spawn(program, [`-logdir=${folder}`, 'server', ...flags], {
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
    await until('SeaweedFS answers', async () => (await fetch(`${endpoint}/healthz`)).ok || undefined, {
      timeoutMs: 120_000,
      everyMs: 200,
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoint, stop };
};
