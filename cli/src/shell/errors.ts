/** Handlers for `catch` that take one code of ScsError, and pass on all other errors. */
import { ScsError } from '@scs/client/errors';

export const onErrorCode =
  <T>(code: string, handle: (error: ScsError) => T) =>
  (cause: unknown): T => {
    if (cause instanceof ScsError && cause.code === code) return handle(cause);
    throw cause;
  };

export const ignoreErrorCode = (code: string): ((cause: unknown) => undefined) => onErrorCode(code, () => undefined);
