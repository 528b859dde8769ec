/**
 * For tests: S3 and KMS as the Python package moto plays them, in a process of its own; fetched
 * once into the tools' cache.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { CreateKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { clientSettings, type CloudAccess } from '@scs/runtime/cloud';
import { python3 } from '../../../../tools/scripts/host/interpreter.ts';
import { toolsFolder } from '../../../../tools/scripts/host/paths.ts';
import { installPythonBelow } from '../../../../tools/scripts/host/python.ts';

const MOTO = 'moto[server,s3,kms]==5.2.7';

export const REGION = 'eu-central-1';
/** Tries again at once. */
export const access: CloudAccess = {
  credentials: () => Promise.resolve({ accessKeyId: 'vault', secretAccessKey: 'not-secret' }),
  backoff: { setDelayBase: () => undefined, computeNextBackoffDelay: () => 0 },
};

export class Moto {
  readonly endpoint: string;
  readonly process: ChildProcess;
  private constructor(endpoint: string, child: ChildProcess) {
    this.endpoint = endpoint;
    this.process = child;
  }

  static async start(): Promise<Moto> {
    const packages = await installPythonBelow(toolsFolder(), [MOTO]);
    const port = await freePort();
    const child = spawn(python3(), ['-m', 'moto.server', '-H', '127.0.0.1', '-p', String(port)], {
      env: {
        ...process.env,
        PYTHONPATH: packages,
        MOTO_S3_ALLOW_CROSSACCOUNT_ACCESS: 'true',
      },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    // It says on which address it serves when it does.
    for await (const chunk of child.stderr) if (String(chunk).includes('Running on')) break;
    child.stderr.resume();
    return new Moto(`http://127.0.0.1:${port}`, child);
  }
  async stop(): Promise<void> {
    const ended = once(this.process, 'exit');
    this.process.kill('SIGKILL');
    await ended;
  }

  async bucket(name: string): Promise<void> {
    const client = new S3Client({ ...clientSettings(access, { service: 's3', ...this.#place }), forcePathStyle: true });
    await client.send(
      new CreateBucketCommand({ Bucket: name, CreateBucketConfiguration: { LocationConstraint: REGION } }),
    );
  }
  /** Id of a new key. */
  async key(): Promise<string> {
    const client = new KMSClient(clientSettings(access, { service: 'kms', ...this.#place }));
    return (await client.send(new CreateKeyCommand({}))).KeyMetadata!.KeyId!;
  }
  get #place() {
    return { region: REGION, endpoint: this.endpoint };
  }
}
