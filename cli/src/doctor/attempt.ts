import { ScsError } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';

/**
 * Runs a check, and turns its ScsError into a finding, so that the other checks are still shown.
 */
export const attempt = (
  name: string,
  check: () => Promise<readonly HealthStatus[]>,
  mood: HealthStatus['mood'] = 'bad',
): Promise<readonly HealthStatus[]> =>
  check().catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code === 'Interrupted') throw cause;
    return [{ name, mood, message: cause.message }];
  });
