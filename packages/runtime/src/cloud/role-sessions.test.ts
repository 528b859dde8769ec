import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { close, listen } from '../index.ts';
import { S3Bucket } from './s3.ts';

const MINUTE_MS = 60_000;

/** A bucket under a role. Its STS is a fake, whose session tokens are their times of expiry. */
const underRole = async (mostHours: number) => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const sts = { requests: 0, isRefusing: false };
  const answer = async (request: IncomingMessage, reply: ServerResponse): Promise<void> => {
    const seconds = Number(new URLSearchParams(await text(request)).get('DurationSeconds') ?? 3600);
    sts.requests++;
    if (sts.isRefusing || seconds > mostHours * 3600)
      return void reply
        .writeHead(400)
        .end('<ErrorResponse><Error><Code>ValidationError</Code></Error></ErrorResponse>');
    const until = new Date(Date.now() + seconds * 1000).toISOString();
    const keys = '<AccessKeyId>MADEUP</AccessKeyId><SecretAccessKey>made-up</SecretAccessKey>';
    const session = `<Credentials>${keys}<SessionToken>${until}</SessionToken><Expiration>${until}</Expiration></Credentials>`;
    const result = `<AssumeRoleWithWebIdentityResult>${session}</AssumeRoleWithWebIdentityResult>`;
    reply.end(`<AssumeRoleWithWebIdentityResponse>${result}</AssumeRoleWithWebIdentityResponse>`);
  };
  const server = createServer((request, reply) => void answer(request, reply));
  const endpoint = `http://127.0.0.1:${await listen(server, { host: '127.0.0.1', port: 0 })}`;
  const folder = mkdtempDisposableSync(join(tmpdir(), 'scs-role-'));
  onTestFinished(async () => {
    vi.useRealTimers();
    vi.unstubAllEnvs();
    folder.remove();
    await close(server);
  });
  writeFileSync(join(folder.path, 'token'), 'made-up');
  const variables = {
    AWS_ACCESS_KEY_ID: undefined,
    AWS_PROFILE: undefined,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: join(folder.path, 'none'),
    AWS_SHARED_CREDENTIALS_FILE: join(folder.path, 'none'),
    AWS_ENDPOINT_URL_STS: endpoint,
    AWS_WEB_IDENTITY_TOKEN_FILE: join(folder.path, 'token'),
    AWS_ROLE_ARN: 'arn:aws:iam::000000000000:role/made-up',
  };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  return { sts, bucket: new S3Bucket({ bucket: 'segments', prefix: '', region: 'eu-central-1', endpoint }, {}) };
};

const minutesUntil = (time: string | null | undefined): number => (Date.parse(time ?? '') - Date.now()) / MINUTE_MS;
const minutesOf = (url: string): number => minutesUntil(new URL(url).searchParams.get('X-Amz-Security-Token'));
const pass = (minutes: number): void => void vi.setSystemTime(Date.now() + minutes * MINUTE_MS);

test.each([
  [1, 13],
  [3, 6],
  [12, 1],
])('under sessions of at most %i hours, each URL for an hour lasts one, with %i requests', async (hours, requests) => {
  const { bucket, sts } = await underRole(hours);
  for (let round = 0; round < 10; round++) {
    const urls = await Promise.all([bucket.signedUrl('rows', 3600), bucket.signedPutUrl('rows', 3600)]);
    expect(Math.min(...urls.map(minutesOf))).toBeGreaterThanOrEqual(60);
    pass(23);
  }
  expect(sts.requests).toBe(requests);
});

test.each([1, 2, 6, 12])('a long read begins with a whole session of %i hours', async (hours) => {
  const { bucket } = await underRole(hours);
  await bucket.credentials();
  pass(40);
  expect(minutesUntil((await bucket.credentials()).sessionToken)).toBe(60 * hours);
});

test('while STS refuses, the last session serves, and then the error has its code', async () => {
  const { bucket, sts } = await underRole(1);
  await bucket.signedUrl('rows', 3600);
  sts.isRefusing = true;
  pass(40);
  expect(minutesOf(await bucket.signedUrl('rows', 3600))).toBe(20);
  pass(20);
  await expect(bucket.signedUrl('rows', 3600)).rejects.toThrow('(ValidationError)');
});
