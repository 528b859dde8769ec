import type { ErrorCode } from '@scs/protocol/core';

/**
 * An error that the user can fix. It is printed as one sentence, with exit code 1. Any other error
 * is a bug, and is printed with its stack and exit code 70.
 */
export class ScsError extends Error {
  readonly code: ErrorCode;
  constructor(code: ErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}
export class UsageError extends ScsError {
  constructor(message: string) {
    super('Usage', message);
  }
}

/** Passes on a code of the masters, a Vault or a contract. Their release may know other codes. */
export const relayedError = (code: string, message: string): ScsError => new ScsError(code as ErrorCode, message);

export const messageOf = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause));

/** For `catch`: gives undefined for a ScsError with one of the codes, or for any without codes. */
export const ignoring =
  (...codes: readonly ErrorCode[]) =>
  (cause: unknown): undefined => {
    if (cause instanceof ScsError && (codes.length === 0 || codes.includes(cause.code))) return undefined;
    throw cause;
  };
