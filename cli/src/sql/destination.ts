/** Writes an answer to the file or the object that `--out` names. */
import { randomUUID } from 'node:crypto';
import { rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ScsError, UsageError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';

export interface Destination {
  readonly name: string;
  /** Throws ScsError. A reader sees the old content or the whole new one. */
  write(text: string): Promise<void>;
}

const UPLOAD_TIMEOUT_MS = 60_000;

const notWritten = (name: string, cause: unknown, advice = ''): ScsError =>
  new ScsError(
    'AnswerNotWritten',
    `${name} can't be written: ${(cause instanceof Error ? cause.message || cause.name : String(cause)).replace(/\.$/, '')}. ${advice}The answer is stored, so asking again is free.`,
  );

const fileDestination = async (name: string): Promise<Destination> => {
  const [folder, existing] = await Promise.all([dirname(name), name].map((path) => stat(path).catch(() => undefined)));
  if (!folder?.isDirectory())
    throw new ScsError(
      'FolderMissing',
      `There is no folder ${dirname(name)} to put ${basename(name)} in. Make it first.`,
    );
  if (name.endsWith('/') || (existing && !existing.isFile()))
    throw new UsageError(`--out takes a file, and ${name} is none. Without --out the answer goes to standard output.`);
  return {
    name,
    write: async (text) => {
      const draft = join(dirname(name), `.${randomUUID()}`);
      try {
        await writeFile(draft, text, { flush: true });
        await rename(draft, name);
      } catch (cause) {
        await rm(draft, { force: true }).catch(() => undefined);
        throw notWritten(name, cause);
      }
    },
  };
};

const s3Destination = (name: string, { variable, signal }: Invocation): Destination => {
  const [, bucket, key] = /^s3:\/\/([^/]+)\/(.*[^/])$/.exec(name) ?? [];
  if (!bucket || !key) throw new UsageError('--out takes a file, or an object such as s3://BUCKET/report.csv.');
  return {
    name,
    write: async (text) => {
      const { PutObjectCommand, S3Client } = await import('@aws-sdk/client-s3');
      const endpoint = variable('AWS_ENDPOINT_URL_S3') ?? variable('AWS_ENDPOINT_URL');
      // Stores other than Amazon's use path-style URLs, and may reject the SDK's checksums.
      const client = new S3Client({
        ...(endpoint !== undefined && { endpoint }),
        forcePathStyle: endpoint !== undefined || bucket.includes('.'),
        requestChecksumCalculation: 'WHEN_REQUIRED',
      });
      const abortSignal = AbortSignal.any([signal, AbortSignal.timeout(UPLOAD_TIMEOUT_MS)]);
      try {
        await client.send(new PutObjectCommand({ Bucket: bucket, Key: key, Body: text }), { abortSignal });
      } catch (cause) {
        throw notWritten(name, cause, 'Check the bucket, AWS_REGION, AWS_ENDPOINT_URL and the credentials. ');
      } finally {
        client.destroy();
      }
    },
  };
};

/** Undefined without `--out`. It refuses a wrong name at once, before anything is paid. */
export const destinationOption = async (
  invocation: Invocation<'out'>,
  today: string,
): Promise<Destination | undefined> => {
  const name = invocation.text('out')?.replaceAll('{today}', today);
  if (name === undefined) return undefined;
  return name === '' || /^\w+:\/\//.test(name) ? s3Destination(name, invocation) : fileDestination(name);
};
