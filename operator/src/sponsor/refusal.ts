import type { SponsorRefusal } from '@scs/protocol/economy';
import { CodedError } from '@scs/runtime';

/** Only the code reaches the Vault, which has the sentence for the person. */
export class SponsorError extends CodedError<SponsorRefusal['code']> {}
