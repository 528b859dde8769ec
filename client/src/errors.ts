/**
 * An error that the user can fix. It is printed as one sentence, with exit code 1. Any other error
 * is a bug, and is printed with its stack and exit code 70.
 */
export class ScsError extends Error {
  readonly code: string;
  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}
export class UsageError extends ScsError {
  constructor(message: string) {
    super('Usage', message);
  }
}

export const messageOf = (cause: unknown): string => (cause instanceof Error ? cause.message : String(cause));

/** For `catch`: gives undefined for a ScsError with one of the codes, or for any without codes. */
export const ignoring =
  (...codes: readonly string[]) =>
  (cause: unknown): undefined => {
    if (cause instanceof ScsError && (codes.length === 0 || codes.includes(cause.code))) return undefined;
    throw cause;
  };
