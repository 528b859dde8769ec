/**
 * A permanent failure of an enclave. Its stable code becomes a condition's reason. The message
 * names parties and limits, never data.
 */
import { CodedError, errorCode } from '@scs/runtime';

export class EnclaveFault extends CodedError<string> {}
/** A failure that may pass. It is permanent only once the retries are used up. */
export class PassingFault extends EnclaveFault {}

/** Returns what may be said of an error. The message of an unexpected one might quote a record. */
export const faultOf = (error: unknown): { readonly code: string; readonly message: string } =>
  error instanceof EnclaveFault
    ? { code: error.code, message: error.message }
    : { code: 'Unexpected', message: `Unexpected ${errorCode(error)}.` };
