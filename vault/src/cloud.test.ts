/**
 * Tests S3 and KMS failures: which are retried, which are final, and what their messages advise.
 */
import { hash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { mountedCredentials, PART_BYTES, S3Bucket } from '@scs/runtime/cloud';
import { BucketCopy } from './journal/bucket-copy.ts';
import { EMPTY_JOURNAL_HEAD, entryAfter } from './journal/chain.ts';
import { EntrySeal } from './journal/copy.ts';
import { KmsSource } from './keys/kms-source.ts';
import { BadDay, cutOff, halfAnAnswer, kmsError, s3Error, type ProxiedRequest } from './testing/bad-day.ts';
import { aFolder } from './testing/a-store.ts';
import { access, Moto, REGION } from './testing/cloud/moto.ts';

let moto: Moto;
let day: BadDay;
let waits: string[];
beforeAll(async () => {
  moto = await Moto.start();
  await moto.bucket('objects');
}, 300_000);
afterAll(() => moto.stop());
beforeEach(async () => {
  day = await BadDay.before(moto.endpoint);
  waits = [];
  // No test asks the instance's metadata address or reads a profile, whatever machine this runs on.
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', day.endpoint);
  for (const file of ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE']) vi.stubEnv(file, devNull);
  for (const name of Object.keys(process.env).filter((one) =>
    /^AWS_(ACCESS|SECRET|SESSION|PROFILE|CONTAINER|ROLE|WEB)/.test(one),
  ))
    vi.stubEnv(name, undefined);
});
afterEach(() => {
  day.close();
  vi.unstubAllEnvs();
});

const patient = { ...access, onWait: (service: string) => void waits.push(service) };
const bucket = (name = 'objects'): S3Bucket =>
  new S3Bucket({ bucket: name, prefix: 'x/', region: REGION, endpoint: day.endpoint }, patient);
const completing = ({ method, url }: ProxiedRequest): boolean => method === 'POST' && url.includes('uploadId=');
const writing = ({ method }: ProxiedRequest): boolean => method === 'PUT';
const reading = ({ method }: ProxiedRequest): boolean => method === 'GET';
/** One part and a byte. */
const LARGE = PART_BYTES + 1;
const large = async function* (): AsyncGenerator<Uint8Array, void> {
  yield await Promise.resolve(new Uint8Array(LARGE));
};
const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text));

describe('a bucket', () => {
  test("B8, C4: the journal's attachments lie under its prefix, and can be deleted", async () => {
    const copy = () => new BucketCopy(bucket(), new EntrySeal('ab'.repeat(32), 'a/main'));
    const { attachments } = copy();
    await copy().append(EMPTY_JOURNAL_HEAD, [entryAfter(EMPTY_JOURNAL_HEAD, 'lost', {})]);
    for (const id of ['1', '2']) await attachments.put(id, bytes(id));
    for (const id of ['1', '3']) await attachments.remove(id);
    expect([await attachments.list(), await attachments.get('1'), await attachments.get('2')]).toEqual([
      ['2'],
      undefined,
      bytes('2'),
    ]);
    expect(await bucket().stat('journal/attachments/2')).toMatchObject({ bytes: 1 });
    expect(await copy().head()).toMatchObject({ sequence: 1n });
  });

  test('B8: a store that ignores If-None-Match gets no entry of the journal', async () => {
    const ignoring: Parameters<BadDay['on']>[1] = async (request, response, forward) => {
      delete request.headers['if-none-match'];
      const { status, headers, body } = await forward();
      response.writeHead(status, headers).end(body);
    };
    await moto.bucket('careless');
    const copy = new BucketCopy(bucket('careless'), new EntrySeal('ab'.repeat(32), 'a/main'));
    const append = () => copy.append(EMPTY_JOURNAL_HEAD, [entryAfter(EMPTY_JOURNAL_HEAD, 'lost', {})]);
    day.on(writing, ignoring);
    for (const call of [() => copy.head(), append])
      await expect(call()).rejects.toMatchObject({
        code: 'JournalUnavailable',
        message: expect.stringContaining('ignores If-None-Match') as unknown,
      });
    day.over();
    await append();
    expect(await copy.head()).toMatchObject({ sequence: 1n });
  });

  if (LONG_RUN)
    test.each([
      ['an error in an answer of 200', s3Error(200, 'InternalError')],
      ['an error in an answer of 200, with more behind it', s3Error(200, 'InternalError', 'late', '\n')],
      ['nothing but 200', s3Error(200, '')],
    ])('an upload that ends with %s has failed', async (_what, answer) => {
      day.on(completing, answer);
      await expect(bucket().put('large', large())).rejects.toMatchObject({
        code: expect.stringMatching(/CloudUnavailable|CloudMissing/) as unknown,
      });
      day.over();
      await expect(bucket().stat('large')).rejects.toMatchObject({ code: 'CloudMissing' });
    });

  if (LONG_RUN)
    test('an upload that is cut off goes on; one whose content breaks off leaves nothing', async () => {
      day.on(({ url }) => url.includes('partNumber=2'), cutOff, 1);
      await bucket().put('cut', large());
      expect(await bucket().stat('cut')).toMatchObject({ bytes: LARGE });
      const broken = async function* () {
        yield* large();
        throw new Error('the disk broke');
      };
      await expect(bucket().put('broken', broken())).rejects.toMatchObject({ code: 'CloudUnavailable' });
      await expect(bucket().stat('broken')).rejects.toMatchObject({ code: 'CloudMissing' });
      expect(day.asked.some(({ method, url }) => method === 'DELETE' && url.includes('uploadId='))).toBe(true);
    });

  test('objects and parts carry the checksum that Object Lock demands', async () => {
    await bucket().putNew('locked', bytes('x'));
    await bucket().put('locked-empty', []);
    await bucket().put('locked-large', large());
    const bodies = [bytes('x'), bytes(''), new Uint8Array(PART_BYTES), new Uint8Array(1)];
    expect(day.asked.filter(writing).map(({ headers }) => headers['content-md5'])).toEqual(
      bodies.map((body) => hash('md5', body, 'base64')),
    );
  });

  test('half an answer is read again; it is never taken for the whole', async () => {
    await bucket().put('text', [bytes('all of it')]);
    const { etag } = await bucket().stat('text');
    day.on(reading, halfAnAnswer, 2);
    expect(Buffer.from(await bucket().get('text', 100)).toString()).toBe('all of it');
    day.on(reading, halfAnAnswer);
    await expect(bucket().range('text', 0, 8, etag)).rejects.toMatchObject({ code: 'CloudUnavailable' });
  });

  test.each([
    [503, 'SlowDown'],
    [429, 'TooManyRequests'],
    [409, 'ConditionalRequestConflict'],
    [409, 'OperationAborted'],
  ])('%i %s is waited for, also where a request must not be done twice, and said', async (status, code) => {
    day.on(writing, s3Error(status, code), 5);
    await bucket().putNew(`new-${code}`, bytes('x'));
    expect(waits).toEqual(['s3', 's3', 's3', 's3', 's3']);
    await expect(bucket().putNew(`new-${code}`, bytes('y'))).rejects.toMatchObject({ code: 'CloudConflict' });
  });

  test('409 without end is no proof that the object is there', async () => {
    day.on(writing, s3Error(409, 'ConditionalRequestConflict'));
    await expect(bucket().putNew('contested', bytes('x'))).rejects.toMatchObject({ code: 'CloudUnavailable' });
  });

  test('a name with dots goes into the path at Amazon too, whose certificate covers no such host', async () => {
    await moto.bucket('exports.alder.example');
    vi.stubEnv('AWS_ENDPOINT_URL_S3', day.endpoint.replace('127.0.0.1', 'localhost'));
    await new S3Bucket({ bucket: 'exports.alder.example', prefix: '', region: REGION }, access).putNew('a', bytes('x'));
    expect(day.asked).toMatchObject([{ url: expect.stringMatching(/^\/exports\.alder\.example\/a/) as unknown }]);
  });

  test('a write that may have been done is not repeated', async () => {
    day.on(writing, halfAnAnswer, 1);
    const asked = (): number => day.asked.filter(writing).length;
    await bucket()
      .putNew('once', bytes('x'))
      .catch(() => undefined);
    expect(asked()).toBe(1);
    day.on(writing, s3Error(500, 'InternalError'));
    await expect(bucket().putNew('another', bytes('x'))).rejects.toMatchObject({ code: 'CloudUnavailable' });
    expect(asked()).toBe(2);
  });

  test.each([
    [
      'the permission that was needed',
      s3Error(403, 'AccessDenied', 'Access Denied'),
      'lack the permission s3:PutObject on bucket objects',
    ],
    [
      'the one that AWS names',
      s3Error(
        403,
        'AccessDenied',
        'User: arn:aws:sts::1:assumed-role/v is not authorized to perform: kms:GenerateDataKey on resource: x',
      ),
      'lack the permission kms:GenerateDataKey on bucket objects',
    ],
    ['wrong credentials', s3Error(403, 'InvalidAccessKeyId'), 'the credentials are wrong or have expired'],
    ['an archived object', s3Error(403, 'InvalidObjectState'), 'has archived the object'],
    ['a code that it does not know', s3Error(403, 'QuotaExceeded'), 'refuses s3:PutObject (QuotaExceeded)'],
    ['another region', s3Error(301, 'PermanentRedirect'), 'another region'],
  ])('a refusal is final and names %s', async (_what, answer, says) => {
    day.on(writing, answer);
    await expect(bucket().put('refused', [bytes('x')])).rejects.toMatchObject({
      code: 'CloudRefused',
      message: expect.stringContaining(says) as unknown,
    });
    expect(day.asked.filter(writing)).toHaveLength(1);
  });

  test('other stores get plain requests: the bucket in the path, no checksums of the SDK, no trailers', async () => {
    await bucket().put('plain', [bytes('x')]);
    await bucket().put('plain-parts', large());
    for (const { url, headers } of day.asked) {
      expect(url).toMatch(/^\/objects/);
      const unusual = Object.keys(headers).filter((name) =>
        /^x-amz-(checksum|sdk-checksum|trailer|decoded)|^expect$|^content-encoding$/.test(name),
      );
      expect(unusual).toEqual([]);
    }
  });
});

describe('a KMS', () => {
  const kms = async (): Promise<KmsSource> =>
    new KmsSource({
      ...patient,
      keyId: await moto.key(),
      region: REGION,
      endpoint: day.endpoint,
      vault: 'alder/shoppers',
    });
  const dataKey = new Uint8Array(32).fill(7);

  test('one that throttles is waited for; a wrong key it is not', async () => {
    const source = await kms();
    const wrapped = await source.wrap(dataKey);
    day.on(() => true, kmsError('ThrottlingException', 'Rate exceeded'), 5);
    expect(await source.unwrap(wrapped)).toEqual({ dataKey, current: true });
    expect(waits).toHaveLength(5);
    day.on(() => true, kmsError('ThrottlingException', 'Rate exceeded'));
    await expect(source.unwrap(wrapped)).rejects.toMatchObject({ code: 'KeyUnavailable' });
  });

  test.each([
    ['AccessDeniedException', 'lack the permission kms:Decrypt'],
    ['DisabledException', 'refuses kms:Decrypt (DisabledException)'],
    ['UnrecognizedClientException', 'the credentials are wrong'],
  ])('%s is final and says what lacks', async (code, says) => {
    const source = await kms();
    day.on(() => true, kmsError(code));
    await expect(source.unwrap(dataKey)).rejects.toMatchObject({
      code: 'KeyRefused',
      message: expect.stringContaining(says) as unknown,
    });
    expect(day.asked).toHaveLength(1);
  });
});

describe('without a Secret', () => {
  const { backoff } = access;
  const byRole = (): S3Bucket =>
    new S3Bucket(
      { bucket: 'objects', prefix: '', region: REGION, endpoint: day.endpoint },
      { ...(backoff && { backoff }) },
    );
  const token = async (): Promise<{ path: string; remove: () => Promise<void> }> => {
    const { folder, remove } = await aFolder();
    await writeFile(join(folder, 'token'), 'a-token-of-the-service-account');
    return { path: join(folder, 'token'), remove };
  };
  const credentialUsed = (): string => day.asked.at(-1)?.headers.authorization ?? '';

  test('a web identity of the service account takes its role (IRSA)', async () => {
    const { path, remove } = await token();
    vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/vault-backups');
    vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', path);
    vi.stubEnv('AWS_ENDPOINT_URL_STS', day.endpoint);
    await byRole().put('by-role', [bytes('x')]);
    expect(credentialUsed()).toContain('Credential=ASIA');
    day.on(
      ({ url, method }) => url === '/' && method === 'POST',
      s3Error(403, 'AccessDenied', 'Not authorized to perform sts:AssumeRoleWithWebIdentity'),
    );
    await expect(byRole().put('refused', [bytes('x')])).rejects.toMatchObject({
      code: 'CloudRefused',
      message: expect.stringContaining('lack the permission sts:AssumeRoleWithWebIdentity') as unknown,
    });
    await remove();
  });

  test('the agent of the node gives credentials to the service account (EKS Pod Identity)', async () => {
    const { path, remove } = await token();
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${day.endpoint}/v1/credentials`);
    vi.stubEnv('AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE', path);
    const given = { AccessKeyId: 'FROMAGENT', SecretAccessKey: 's', Token: 't', Expiration: '2099-01-01T00:00:00Z' };
    day.on(
      ({ url }) => url === '/v1/credentials',
      (_request, response) => void response.end(JSON.stringify(given)),
    );
    await byRole().put('by-agent', [bytes('x')]);
    expect(credentialUsed()).toContain('Credential=FROMAGENT/');
    await remove();
  });

  test("the node's own role comes from its metadata service, with a token (instance profile, IMDSv2)", async () => {
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'false');
    const roles = '/latest/meta-data/iam/security-credentials/';
    const given = { AccessKeyId: 'FROMNODE', SecretAccessKey: 's', Token: 't', Expiration: '2099-01-01T00:00:00Z' };
    for (const [path, body] of Object.entries({
      '/latest/api/token': 'session',
      [roles]: 'node',
      [`${roles}node`]: JSON.stringify(given),
    }))
      day.on(
        ({ url }) => url === path,
        (_request, response) => void response.end(body),
      );
    await byRole().put('by-node', [bytes('x')]);
    expect(credentialUsed()).toContain('Credential=FROMNODE/');
    expect(day.asked.find(({ url }) => url === `${roles}node`)?.headers['x-aws-ec2-metadata-token']).toBe('session');
  });

  test('and without a role, the message says where credentials go', async () => {
    await expect(byRole().stat('x')).rejects.toMatchObject({
      code: 'CloudRefused',
      message: expect.stringMatching(/spec\.cloudSecret.*spec\.serviceAccountName/) as unknown,
    });
    expect(day.asked).toEqual([]);
  });
});

test('credentials in a Secret may change while the Vault runs; without them the message says where they go', async () => {
  const { folder, remove } = await aFolder();
  await mkdir(join(folder, 'cloud'));
  const credentials = mountedCredentials(join(folder, 'cloud'));
  const at = new S3Bucket(
    { bucket: 'objects', prefix: '', region: REGION, endpoint: day.endpoint },
    { ...patient, credentials },
  );
  await expect(at.stat('x')).rejects.toMatchObject({
    code: 'CloudRefused',
    message: expect.stringContaining('spec.cloudSecret') as unknown,
  });
  for (const id of ['first', 'second']) {
    await writeFile(join(folder, 'cloud', 'access-key-id'), `${id}\n`);
    await writeFile(join(folder, 'cloud', 'secret-access-key'), 'not-secret\n');
    await at.put('x', [bytes('x')]);
    expect(day.asked.at(-1)?.headers.authorization).toContain(`Credential=${id}/`);
  }
  await remove();
});
