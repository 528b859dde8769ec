/**
 * A key-encryption key that never leaves a KMS, used through AWS KMS's `Encrypt` and `Decrypt`. The
 * encryption context holds the Vault's name, so the KMS's policy and log can distinguish Vaults,
 * and another Vault's wrapped key does not unwrap.
 */
import { DecryptCommand, EncryptCommand, KMSClient } from '@aws-sdk/client-kms';
import { clientSettings, type CloudAccess, cloudError } from '@scs/runtime/cloud';
import { KeyError, type KeySource } from './key-source.ts';

export interface KmsOptions extends CloudAccess {
  readonly keyId: string;
  readonly region: string;
  /** The endpoint of a service other than AWS, without a trailing slash. */
  readonly endpoint?: string | undefined;
  readonly vault: string;
}

export class KmsSource implements KeySource {
  readonly name = 'kms';
  readonly #keyId: string;
  readonly #client: KMSClient;
  readonly #context: Record<string, string>;
  constructor({ keyId, region, endpoint, vault, ...access }: KmsOptions) {
    this.#keyId = keyId;
    this.#client = new KMSClient(clientSettings(access, { service: 'kms', region, endpoint }));
    this.#context = { 'scs:vault': vault };
  }

  wrap(dataKey: Uint8Array): Promise<Uint8Array> {
    return this.#withKeyErrors('kms:Encrypt', async () => {
      const command = new EncryptCommand({ KeyId: this.#keyId, Plaintext: dataKey, EncryptionContext: this.#context });
      return bytesOf((await this.#client.send(command)).CiphertextBlob);
    });
  }

  /**
   * `current` compares key IDs, because rotating the material of one KMS key needs no rewrapping.
   */
  unwrap(wrapped: Uint8Array): Promise<{ readonly dataKey: Uint8Array; readonly current: boolean }> {
    return this.#withKeyErrors('kms:Decrypt', async () => {
      const command = new DecryptCommand({ CiphertextBlob: wrapped, EncryptionContext: this.#context });
      const { Plaintext, KeyId = '' } = await this.#client.send(command);
      return { dataKey: bytesOf(Plaintext), current: await this.#namesKey(KeyId) };
    });
  }

  /** Returns whether the configured ID or alias stands for the key with this ARN. */
  async #namesKey(arn: string): Promise<boolean> {
    const KeyId = this.#keyId;
    if (!KeyId.includes('alias/')) return arn === KeyId || arn.endsWith(`/${KeyId}`);
    // Encrypt answers with the ARN of an alias' key. DescribeKey would need another permission.
    const probe = new EncryptCommand({ KeyId, Plaintext: Uint8Array.of(0), EncryptionContext: this.#context });
    // A failure must not keep the Vault closed. The attempt to wrap again reports it.
    const answer = await this.#client.send(probe).catch(() => undefined);
    return answer?.KeyId === arn;
  }

  async #withKeyErrors<T>(permission: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const { code, message } = cloudError(error, { permission, on: 'the key in spec.encryption.kms' });
      throw new KeyError(code === 'CloudUnavailable' ? 'KeyUnavailable' : 'KeyRefused', message, error);
    }
  }
}

/** Throws if the response has no bytes, so that an empty key is never used. */
const bytesOf = (bytes: Uint8Array | undefined): Uint8Array => {
  if (!bytes || bytes.length === 0) throw new Error('the KMS answered without bytes');
  return Uint8Array.from(bytes);
};
