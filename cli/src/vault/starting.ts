/** Waits for a Vault that was applied a moment ago. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';

const POLL_MS = 2000;
const MAX_POLLS = 300;
/** These are kubectl's words for a pod whose container does not run. */
const NOT_RUNNING = /container not found|does not have a host assigned|is not created or running/;

export const mayBeStarting = (error: unknown): error is ScsError =>
  error instanceof ScsError &&
  (error.code === 'NotFound' || (error.code === 'VaultUnreachable' && NOT_RUNNING.test(error.message)));

/**
 * Returns once the Vault's container runs, and says meanwhile what its status says. Throws
 * `failure` if there is no such Vault, if it can't be read, or after ten minutes.
 */
export const awaitContainer = async (invocation: Invocation, name: string, failure: ScsError): Promise<void> => {
  const { vaultObjects } = await import('./objects.ts');
  const look = async () => {
    const objects = vaultObjects(invocation, name);
    return { ...(await objects.vault()), pod: await objects.pod() };
  };
  let told = '';
  for (let polls = 0; polls < MAX_POLLS; polls++) {
    const { status, pod } = await look().catch(() => Promise.reject(failure));
    if (pod?.status?.containerStatuses?.some((of) => of.name === 'vault' && of.state?.running)) return;
    const why = status?.conditions?.find(({ type }) => type === 'Ready')?.message;
    const line = `Waiting for Vault ${name} to start. ${why ?? ''}`.trimEnd();
    if (line !== told) invocation.err(line);
    told = line;
    await sleep(POLL_MS, undefined, { signal: invocation.signal }).catch(() => {
      throw new ScsError('Interrupted', 'Interrupted. Nothing was sent.');
    });
  }
  throw failure;
};
