/** A reader names a cause only if it is the cause. */
import { chmod, mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { PostgresSource } from '@scs/protocol/resources';
import { azureError } from '../../azure/errors.ts';
import { explainLake } from './lake-errors.ts';
import { explainPostgres } from './postgres-errors.ts';
import { secretEntry, type SourceLocations } from './reader.ts';
import { volumeFiles } from './volume.ts';

/** Root may read everything, so a test that runs as root acts as another user meanwhile. */
const unprivileged = async <T>(work: () => Promise<T>): Promise<T> => {
  const user = process.geteuid!();
  if (user === 0) process.seteuid!(65_532);
  try {
    return await work();
  } finally {
    process.seteuid!(user);
  }
};

test('a volume says what it may not read, until that is readable, and shows the code of any other failure', async () => {
  await using volume = await mkdtempDisposable(join(tmpdir(), 'scs-volume-'));
  const [folder, file] = [join(volume.path, 'sales'), join(volume.path, 'sales/1.csv')];
  await mkdir(folder);
  await writeFile(file, 'id\n');
  await symlink('loop', join(volume.path, 'loop'));
  await symlink(tmpdir(), join(volume.path, 'away'));
  const files = volumeFiles(volume.path);
  const read = async (): Promise<string> => {
    await files.list('sales/');
    await files.stat('sales/1.csv');
    return files.readText('sales/1.csv');
  };
  for (const path of [file, folder, volume.path]) await chmod(path, 0);
  for (const path of [volume.path, folder, file]) {
    await expect(unprivileged(read)).rejects.toMatchObject({
      code: 'FileUnreadable',
      message: expect.stringMatching(/^user \d+ may not read sales\/.* \(EACCES\)/),
    });
    await chmod(path, 0o755);
  }
  expect(await unprivileged(read)).toBe('id\n');
  await expect(files.stat('loop')).rejects.toThrow('(ELOOP)');
  await expect(files.stat('away')).rejects.toThrow('leads out of the import volume');
  await expect(files.stat('absent')).rejects.toMatchObject({ code: 'FileMissing' });
});

test("a Secret's entry that can't be read does not count as absent", async () => {
  await using secrets = await mkdtempDisposable(join(tmpdir(), 'scs-secrets-'));
  await mkdir(join(secrets.path, 'reader.password'));
  const entry = (name: string) => secretEntry({ secrets: secrets.path } as SourceLocations, 'reader', name);
  expect(await entry('token')).toBeUndefined();
  await expect(entry('password')).rejects.toThrow('(EISDIR)');
});

const GET = "HTTP Error: HTTP GET error reading 'https://s3/t/1.parquet' in region 'us-east-1'";
test.each([
  [`${GET} (HTTP 403 Forbidden)`, 'answers 403; check that'],
  [`${GET} (HTTP 403 Forbidden)\n\nAccessDenied: no`, 'lack the permission'],
  [`${GET} (HTTP 403 Forbidden)\n\nQuotaExceeded: full`, /answers QuotaExceeded$/],
  [`${GET} (HTTP 400 Bad Request)\n\nLINE 1: FROM`, /answers 400$/],
  [`${GET} (HTTP 404 Not Found)`, 'is gone'],
  ["HTTP Error: Request returned HTTP 503 for HTTP HEAD to 'https://s3/t/1'", /^its bucket answers 503$/],
  ['IO Error: non-2xx status code: 403 Forbidden: <Code>InvalidObjectState</Code>', /answers InvalidObjectState$/],
  ["Conversion Error: Could not convert string 'HTTP 404'", '(Conversion Error)'],
  ['IO Error: Cannot open file "/import/t/1.parquet": Permission denied', 'EACCES'],
  [
    "Invalid Input Error: No magic bytes found at end of file '/import/timeout=1/part-503.parquet'",
    'Invalid Input Error',
  ],
])('a table that fails with %j', (message, words) => {
  expect(explainLake(message, new Date(Date.now() + 60_000)).message).toMatch(words);
});

test("a read that fails after its session's end calls no file damaged", () => {
  expect(explainLake('IO Error: anything', new Date(0)).message).toContain('maximum session duration');
});

const UNCONNECTED = 'IO Error: Unable to connect to Postgres at x:';
test.each([
  ['ERROR:  canceling statement due to statement timeout', 'statement_timeout'],
  ['ERROR:  canceling statement due to lock timeout', /cancelled the query \(lock timeout\)$/],
  ['ERROR:  canceling statement due to user request', /cancelled the query \(user request\)$/],
  [`${UNCONNECTED} could not translate host name "db" to address`, 'could not translate host name'],
  [`${UNCONNECTED} FATAL:  the database system is starting up`, 'is starting up'],
  [`${UNCONNECTED} FATAL:  PAM authentication failed for user "reader"`, 'refuses the connection; its log says why'],
  ['IO Error: Could not write file', 'the copy failed (IO Error)'],
])('PostgreSQL that fails with %j', (message, words) => {
  expect(explainPostgres({ host: 'db', port: 5432 } as PostgresSource)(message).message).toMatch(words);
});

test.each([
  [new Error('AADSTS700213: No matching federated identity'), 'federated credential'],
  [new Error('AADSTS7000112: Application is disabled'), /\(AADSTS7000112\)$/],
  [Object.assign(new Error('no address'), { code: 'ENOTFOUND' }), '(ENOTFOUND)'],
])('Azure that fails with %s', (error, words) => {
  expect(azureError(error, 'container vaults').message).toMatch(words);
});
