/**
 * The objects of a bucket. An object is downloaded to the volume in parts, used and removed. An
 * interrupted download resumes if the object is unchanged.
 */
import { createHash } from 'node:crypto';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteLiteral } from '@scs/protocol/core';
import type { BucketPlace, S3Location } from '@scs/protocol/resources';
import { CloudError, PART_BYTES, S3Bucket, type Bucket, type Credentials } from '@scs/runtime/cloud';
import { ImportError, LOGGED, MAX_FILE_BYTES } from '@scs/ingest';
import { MAX_LOG_BYTES, unpackedText } from '@scs/ingest/staging';
import { FETCHED_PREFIX } from '../../store/database/files.ts';
import type { EncryptedFile } from '../../store/incoming/encrypted-file.ts';
import type { Incoming } from '../../store/incoming/incoming.ts';
import type { Progress } from '../import.ts';
import type { FileStore, FileVersion } from './file-store.ts';

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/**
 * Returns the name of an object's download, and removes those of its other versions. The name identifies the object and
 * its ETag, so a download never resumes another version.
 */
const downloadName = async (folder: string, object: string, etag: string): Promise<string> => {
  const prefix = `${FETCHED_PREFIX}${sha256(object).slice(0, 32)}-`;
  const file = prefix + sha256(etag).slice(0, 16);
  for (const other of await readdir(folder))
    if (other.startsWith(prefix) && other !== file) await rm(join(folder, other), { force: true });
  return file;
};

const download = async (
  output: EncryptedFile,
  bucket: Bucket,
  name: string,
  { bytes, etag }: FileVersion,
  progress: Progress,
): Promise<void> => {
  // A crash may have truncated the last part, so it is fetched again.
  const fetched = Math.min(output.size, bytes);
  let at = fetched - (fetched % PART_BYTES);
  await output.truncate(at);
  while (at < bytes) {
    const part = await bucket.range(name, at, Math.min(bytes, at + PART_BYTES) - 1, etag).catch((error: unknown) => {
      const isChanged = error instanceof CloudError && error.code === 'CloudConflict';
      throw isChanged ? new ImportError('FileChanged', 'the object was changed while it was read') : error;
    });
    await output.append(part);
    at += part.length;
    progress(`fetching, ${Math.floor((100 * at) / bytes)} %`, LOGGED);
  }
  await output.sync();
};

/** Builds the statement that gives DuckDB access to S3 with the Vault's credentials, so it never looks for its own. */
const secretSql = (credentials: Credentials, { bucket: name, region, endpoint }: S3Location): string => {
  const { accessKeyId, secretAccessKey, sessionToken } = credentials;
  const amazon = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
  const options = Object.entries({
    KEY_ID: accessKeyId,
    SECRET: secretAccessKey,
    ...(sessionToken && { SESSION_TOKEN: sessionToken }),
    REGION: region,
    ENDPOINT: endpoint === undefined ? amazon : new URL(endpoint).host,
    URL_STYLE: endpoint !== undefined || name.includes('.') ? 'path' : 'vhost',
  }).map(([option, value]) => `${option} ${quoteLiteral(value)}`);
  return `CREATE TEMPORARY SECRET (TYPE s3, ${options.join(', ')}, USE_SSL ${!endpoint?.startsWith('http:')})`;
};

export const bucketFiles = (bucket: Bucket, location: BucketPlace, incoming: Incoming): FileStore => {
  const root = 'container' in location ? `${location.account}:${location.container}` : location.bucket;
  const place = `${location.endpoint ?? ''}/${root}/${location.prefix}`;
  const listed = new Map<string, FileVersion>();
  return {
    place,
    list: async (path) => {
      if (!path.endsWith('/')) return undefined;
      const names: string[] = [];
      for await (const { name, bytes, etag } of bucket.list(path)) {
        names.push(name.slice(path.length));
        if (etag !== '') listed.set(name, { bytes, etag });
      }
      return names;
    },
    stat: async (name) => listed.get(name) ?? bucket.stat(name),
    readText: async (name) => unpackedText(name, await bucket.get(name, MAX_LOG_BYTES)),
    withFile: async (name, version, say, use) => {
      if (version.bytes > MAX_FILE_BYTES)
        throw new ImportError('FileTooLarge', `the file has more than ${MAX_FILE_BYTES} bytes; split it`);
      const kept = await downloadName(incoming.folder, `${place}|${name}`, version.etag);
      // After a failure the download stays for the next attempt.
      await using file = await incoming.open(kept, { isKept: true });
      await download(file.content, bucket, name, version, say);
      const result = await use(file);
      await rm(join(incoming.folder, kept), { force: true });
      return result;
    },
    forEngine: async (path) => {
      if ('container' in location || !(bucket instanceof S3Bucket))
        throw new ImportError('TableUnreadable', 'tables are read from s3 or the import volume, and not from azure');
      const url = `s3://${location.bucket}/${location.prefix}${path}`.replace(/\/$/, '');
      const credentials = await bucket.credentials();
      return { url, setup: [secretSql(credentials, location)], sessionEnd: credentials.expiration };
    },
  };
};
