/**
 * A source of the key-encryption key. The volume holds the database's data key only in wrapped
 * form, so a copy of the volume is useless, and the source can change its key without re-encrypting
 * the database.
 */
import { CodedError } from '@scs/runtime';

export interface KeySource {
  /** The key file stores this name to identify the source that can unwrap. */
  readonly name: 'secret' | 'kms';
  /** `dataKey` is 32 bytes. Throws KeyError. */
  wrap(dataKey: Uint8Array): Promise<Uint8Array>;
  /**
   * `current` is false if an older key of the source wrapped it, so it must be wrapped again.
   * Throws KeyError.
   */
  unwrap(wrapped: Uint8Array): Promise<{ readonly dataKey: Uint8Array; readonly current: boolean }>;
  /** Returns the key behind `wrapped` in hex, if this process has used it. A KMS never tells. */
  recall?(wrapped: Uint8Array): string | undefined;
}

/** KeyUnavailable is transient. KeyRefused and KeyFileInvalid need an operator. */
export class KeyError extends CodedError<'KeyUnavailable' | 'KeyRefused' | 'KeyFileInvalid'> {}
