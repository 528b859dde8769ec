import { ScsError } from '@scs/client/core';

/**
 * Before protocol version 7, masters refuse a submitter's dismissal without a code of its own. Logs
 * hold that sentence, so it never changes.
 */
export const dismissesOnlyEnterprises = (cause: unknown): boolean =>
  cause instanceof ScsError && cause.message.includes('is no enterprise');
