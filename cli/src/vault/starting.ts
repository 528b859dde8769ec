/** Waits for a Vault that was applied a moment ago. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { VaultStatus } from '@scs/protocol/resources';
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
  const poll = async () => {
    const objects = vaultObjects(invocation, name);
    return { ...(await objects.vault()), pod: await objects.pod() };
  };
  let lastLine = '';
  for (let polls = 0; polls < MAX_POLLS; polls++) {
    const { status, pod } = await poll().catch(() => Promise.reject(failure));
    if (pod?.status?.containerStatuses?.some((container) => container.name === 'vault' && container.state?.running))
      return;
    const why = status?.conditions?.find(({ type }) => type === 'Ready')?.message;
    const line = `Waiting for Vault ${name} to start. ${why ?? ''}`.trimEnd();
    if (line !== lastLine) invocation.err(line);
    lastLine = line;
    await sleep(POLL_MS, undefined, { signal: invocation.signal }).catch(() => {
      throw new ScsError('Interrupted', 'Interrupted. Nothing was sent.');
    });
  }
  throw failure;
};

const REGISTRATION_POLL_MS = 500;
const MAX_REGISTRATION_POLLS = 240;

/**
 * Whether a short wait will see the Vault registered. A Vault that loads its sources may take
 * hours, and a degraded one needs its owner.
 */
export const isAboutToRegister = (status: VaultStatus | undefined): boolean =>
  status?.registeredAtHeight === undefined &&
  (status?.state === 'Provisioning' ||
    status?.state === 'Registering' ||
    (status?.state === 'Importing' && status.sources === undefined));

/**
 * Returns once the masters know a new Vault, so that a question can follow its first import. It
 * throws nothing, because the import is stored whatever happens here.
 */
export const awaitRegistration = async (invocation: Invocation, name: string): Promise<void> => {
  const { vaultObjects } = await import('./objects.ts');
  const poll = async () => (await vaultObjects(invocation, name).vault()).status;
  for (let polls = 0; polls < MAX_REGISTRATION_POLLS && !invocation.signal.aborted; polls++) {
    if (!isAboutToRegister(await poll().catch(() => undefined))) return;
    if (polls === 0) invocation.err(`Waiting for the masters to register Vault ${name}.`);
    await sleep(REGISTRATION_POLL_MS);
  }
  invocation.err(`The file is stored, but Vault ${name} answers nothing yet. See kubectl describe vault ${name}.`);
};
