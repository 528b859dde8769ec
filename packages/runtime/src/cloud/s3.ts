/**
 * The objects under one prefix of a bucket in any S3-compatible store, accessed through the AWS
 * SDK.
 */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  paginateListObjectsV2,
  PutObjectCommand,
  S3Client,
  type GetObjectCommandInput,
} from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { HttpRequest } from '@smithy/core/protocols';
import { clientSettings, type CloudAccess, type Credentials } from './aws.ts';
import {
  PART_BYTES,
  readWholeBody,
  type Bucket,
  type Chunks,
  type ListedObject,
  type ObjectVersion,
} from './bucket.ts';
import { CloudError, cloudError } from './cloud-error.ts';
import { RoleSessions } from './role-sessions.ts';

export interface BucketLocation {
  readonly bucket: string;
  readonly prefix: string;
  readonly region: string;
  /** The endpoint of a store other than Amazon's. */
  readonly endpoint?: string | undefined;
}
/** Truncated responses are fetched again. */
const MAX_READ_ATTEMPTS = 4;

/**
 * Stores other than Amazon's use path-style URLs, and may reject the SDK's checksums and `Expect:
 * 100-continue`. TLS, the signature and the callers' own digests protect the content.
 */
const clientOf = ({ bucket, region, endpoint }: BucketLocation, access: CloudAccess, once: boolean): S3Client => {
  const client = new S3Client({
    ...clientSettings(access, { service: 's3', region, endpoint, once }),
    // Amazon's wildcard certificate does not cover bucket names with dots.
    forcePathStyle: endpoint !== undefined || bucket.includes('.'),
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    expectContinueHeader: false,
  });
  // A bucket with Object Lock takes no object or part without a checksum. All stores know this one.
  client.middlewareStack.add(
    (next) => (args) => {
      const { request } = args;
      if (HttpRequest.isInstance(request) && request.body instanceof Uint8Array)
        request.headers['content-md5'] = hash('md5', request.body, 'base64');
      return next(args);
    },
    { step: 'build' },
  );
  return client;
};

export class S3Bucket implements Bucket {
  readonly #location: BucketLocation;
  readonly #client: S3Client;
  readonly #onceClient: S3Client;
  /** Undefined for a Secret's keys, whose life SCS can neither know nor choose. */
  readonly #sessions: RoleSessions | undefined;
  /** The client that signs the URLs of each lifetime. */
  readonly #signers = new Map<number, S3Client>();
  constructor(place: BucketLocation, access: CloudAccess) {
    this.#location = place;
    this.#client = clientOf(place, access, false);
    this.#onceClient = clientOf(place, access, true);
    this.#sessions = access.credentials ? undefined : new RoleSessions(this.#client.config);
  }

  get(name: string, limit: number): Promise<Uint8Array<ArrayBuffer>> {
    return this.#read(this.#at(name), limit);
  }
  async range(name: string, from: number, until: number, etag: string): Promise<Uint8Array<ArrayBuffer>> {
    const bytes = await this.#read(
      { ...this.#at(name), Range: `bytes=${from}-${until}`, IfMatch: etag },
      until - from + 1,
    );
    if (bytes.length === until - from + 1) return bytes;
    throw new CloudError('CloudUnavailable', `${this.#name} gave less than was asked for`);
  }
  signedUrl(name: string, seconds: number): Promise<string> {
    return this.#withCloudErrors('s3:GetObject', () =>
      getSignedUrl(this.#signerFor(seconds), new GetObjectCommand(this.#at(name)), { expiresIn: seconds }),
    );
  }
  signedPutUrl(name: string, seconds: number): Promise<string> {
    return this.#withCloudErrors('s3:PutObject', () =>
      getSignedUrl(this.#signerFor(seconds), new PutObjectCommand(this.#at(name)), { expiresIn: seconds }),
    );
  }
  stat(name: string): Promise<ObjectVersion> {
    return this.#withCloudErrors('s3:GetObject', async () => {
      const { ContentLength = 0, ETag = '' } = await this.#client.send(new HeadObjectCommand(this.#at(name)));
      return { bytes: ContentLength, etag: ETag };
    });
  }
  async putNew(name: string, body: Uint8Array): Promise<void> {
    await this.#withCloudErrors('s3:PutObject', () =>
      this.#onceClient.send(new PutObjectCommand({ ...this.#at(name), Body: body, IfNoneMatch: '*' })),
    );
  }
  async remove(name: string): Promise<void> {
    await this.#withCloudErrors('s3:DeleteObject', () => this.#client.send(new DeleteObjectCommand(this.#at(name))));
  }

  /** Checks the object's size, because a store may report success without keeping the data. */
  async put(name: string, chunks: Chunks): Promise<void> {
    const sent = { bytes: 0 };
    const params = { ...this.#at(name), Body: Readable.from(counted(chunks, sent), { objectMode: true }) };
    await this.#withCloudErrors('s3:PutObject', () =>
      new Upload({ client: this.#client, params, partSize: PART_BYTES, queueSize: 1 }).done(),
    );
    const { bytes } = await this.stat(name);
    if (bytes !== sent.bytes) throw new CloudError('CloudUnavailable', `${this.#name} did not keep what was sent`);
  }

  async *list(under = '', after = ''): AsyncGenerator<ListedObject, void> {
    const { Bucket, Key: Prefix } = this.#at(under);
    const input = { Bucket, Prefix, ...(after !== '' && { StartAfter: this.#at(after).Key }) };
    const pages = paginateListObjectsV2({ client: this.#client }, input);
    for (;;) {
      const { value: page, done } = await this.#withCloudErrors('s3:ListBucket', () => pages.next());
      if (done) return;
      for (const { Key = '', Size = 0, ETag = '' } of page.Contents ?? [])
        yield { name: Key.slice(this.#location.prefix.length), bytes: Size, etag: ETag };
    }
  }

  /** Returns credentials for a long read. Only a role's have an expiration, and they last as long as it allows. */
  credentials(): Promise<Credentials> {
    return this.#withCloudErrors('s3:GetObject', async () => {
      if (this.#sessions) return this.#sessions.lasting(Infinity);
      const { expiration: _, ...keys } = await this.#client.config.credentials();
      return keys;
    });
  }

  #signerFor(seconds: number): S3Client {
    const sessions = this.#sessions;
    if (!sessions) return this.#client;
    // With this expiration the client keeps no credentials of its own.
    const credentials = async () => ({ ...(await sessions.lasting(seconds)), expiration: new Date() });
    const signer = this.#signers.get(seconds) ?? clientOf(this.#location, { credentials }, false);
    this.#signers.set(seconds, signer);
    return signer;
  }
  get #name(): string {
    return `bucket ${this.#location.bucket}`;
  }
  #at(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#location.bucket, Key: `${this.#location.prefix}${name}` };
  }
  async #withCloudErrors<T>(permission: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      throw cloudError(error, { permission, on: this.#name });
    }
  }
  #read(input: GetObjectCommandInput, limit: number): Promise<Uint8Array<ArrayBuffer>> {
    return this.#withCloudErrors('s3:GetObject', async () => {
      for (let attempt = 1; ; attempt++) {
        const { Body } = await this.#client.send(new GetObjectCommand(input));
        try {
          return await readWholeBody(Body, limit);
        } catch (error) {
          if (attempt === MAX_READ_ATTEMPTS || error instanceof CloudError) throw error;
        }
      }
    });
  }
}

const counted = async function* (chunks: Chunks, sent: { bytes: number }) {
  for await (const chunk of chunks) {
    sent.bytes += chunk.length;
    yield chunk;
  }
};
