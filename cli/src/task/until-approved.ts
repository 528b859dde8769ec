/** Lets `submit --wait` outlast the wait for a Vault's owners (ADR 0119). */
import type { KubeAccess } from '@scs/client/cluster';
import { domainObject } from '@scs/client/sql';
import { ApprovalPending, domainOf, MAX_APPROVALS, waitForOwners } from '@scs/client/tasks';
import type { Invocation } from '../shell/command.ts';
import { keysOf } from '../shell/options.ts';
import { progressPrinter } from '../sql/options.ts';

/** Submits again once the owners have decided. Throws ScsError. */
export const untilApproved = async (
  invocation: Invocation,
  kube: KubeAccess,
  submit: () => Promise<void>,
): Promise<void> => {
  for (let waits = 0; ; waits++) {
    try {
      return await submit();
    } catch (error) {
      if (!(error instanceof ApprovalPending) || waits === MAX_APPROVALS) throw error;
      const { spec } = error.task;
      const domains = spec.join?.vaults.map(({ domain }) => domain) ?? [domainOf(spec)];
      const vaults = async () =>
        (await Promise.all(domains.map((name) => kube.vaultSlots(domainObject({ name }))))).flat();
      const { signal, now } = invocation;
      await waitForOwners(error, {
        vaults,
        keys: keysOf(invocation),
        signal,
        now,
        onProgress: progressPrinter(invocation),
      });
    }
  }
};
