import { ScsError } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';

/** A check that can't be made is a finding too, so that the others are still shown. */
export const attempt = (
  name: string,
  check: () => Promise<readonly HealthStatus[]>,
  mood: HealthStatus['mood'] = 'bad',
): Promise<readonly HealthStatus[]> =>
  check().catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code === 'Interrupted') throw cause;
    return [{ name, mood, message: cause.message }];
  });
