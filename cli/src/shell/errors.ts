/** A handler for `catch` that takes one code of ScsError, and passes on all other errors. */
import { ScsError } from '@scs/client/errors';

export const onErrorCode =
  <T>(code: string, handle: (error: ScsError) => T) =>
  (cause: unknown): T => {
    if (cause instanceof ScsError && cause.code === code) return handle(cause);
    throw cause;
  };
