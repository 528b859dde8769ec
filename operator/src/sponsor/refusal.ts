import type { SponsorRefusal } from '@scs/protocol/economy';
import { CodedError } from '@scs/runtime';

/** The message never reaches the Vault, which has the sentence for the person. */
export class SponsorError extends CodedError<SponsorRefusal['code']> {}

/**
 * A node has seen the signed transaction, and may have passed it on whatever it reports. So the
 * person gets the hash, by which anybody can look the transaction up.
 */
export class FailedAfterSigning extends SponsorError {
  readonly hash: string;
  constructor(hash: string, code: SponsorRefusal['code'], message: string, cause?: unknown) {
    super(code, message, cause);
    this.hash = hash;
  }
}

export const unconfirmed = (hash: string, cause?: unknown): FailedAfterSigning =>
  new FailedAfterSigning(hash, 'TransactionUnconfirmed', 'the node has not confirmed a transaction', cause);
