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
