/** Limits each caller's pending requests, so that a flood delays only its sender. */
export interface InFlightQuota {
  readonly calls: number;
  readonly bytes: number;
}

/** The limiter reserves `bytes` and returns a release function, or undefined if over the quota. */
export const inFlightLimiter = (
  quota: InFlightQuota,
): ((caller: string, bytes: number) => (() => void) | undefined) => {
  const held = new Map<string, InFlightQuota>();
  return (caller, bytes) => {
    const usage = held.get(caller) ?? { calls: 0, bytes: 0 };
    if (usage.calls >= quota.calls || usage.bytes + bytes > quota.bytes) return undefined;
    held.set(caller, { calls: usage.calls + 1, bytes: usage.bytes + bytes });
    let isReleased = false;
    return () => {
      const usageAtRelease = held.get(caller);
      if (isReleased || !usageAtRelease) return;
      isReleased = true;
      if (usageAtRelease.calls === 1) held.delete(caller);
      else held.set(caller, { calls: usageAtRelease.calls - 1, bytes: usageAtRelease.bytes - bytes });
    };
  };
};
