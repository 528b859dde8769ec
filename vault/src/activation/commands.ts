/**
 * The activation commands of the admin socket. The webhook is created on each use, so that its key
 * can be added after the Vault starts.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { VaultSpec } from '@scs/protocol/resources';
import { CodedError } from '@scs/runtime';
import { activate, listReadyAudiences, type ActivationContext, type ActivationOutcome } from './activate.ts';
import { httpWebhook, webhookUrl, type Webhook } from './webhook.ts';

export interface ActivationCommands {
  /** Returns one line per audience. Throws StoreError. */
  readonly list: () => Promise<readonly string[]>;
  /** Throws ActivationError, WebhookError and StoreError. */
  readonly activate: (task: string, message: string) => Promise<ActivationOutcome>;
}
export class ActivationError extends CodedError<
  'ActivationNotConfigured' | 'ActivationKeyMissing' | 'AudienceAmbiguous'
> {}
export interface ActivationOptions extends Omit<ActivationContext, 'webhook'> {
  readonly manifest: Pick<VaultSpec, 'activation'>;
  /**
   * The folder with the file `key`, and with `ca.crt` if a private CA issued the webhook's
   * certificate.
   */
  readonly keyFolder: string | undefined;
}

const webhookOf = async ({ manifest, keyFolder, now }: ActivationOptions): Promise<Webhook> => {
  if (!manifest.activation || keyFolder === undefined)
    throw new ActivationError(
      'ActivationNotConfigured',
      'the manifest has no spec.activation: say where activations go',
    );
  const key = await readFile(join(keyFolder, 'key')).catch(() => {
    throw new ActivationError(
      'ActivationKeyMissing',
      `the Secret ${manifest.activation!.keySecret} has no entry "key"`,
    );
  });
  // The file is absent if a public CA issued the certificate.
  const ca = await readFile(join(keyFolder, 'ca.crt'), 'utf8').catch(() => undefined);
  return httpWebhook(webhookUrl(manifest.activation.url), { key, ...(ca !== undefined && { ca }) }, now);
};

/** Takes a task's uid, its name or `namespace/name`. A name may have been used more than once. */
const uidOf = async (task: string, options: ActivationOptions): Promise<string> => {
  const kept = await listReadyAudiences(options);
  if (kept.some((audience) => audience.task === task)) return task;
  const named = kept.filter(({ name }) => name === task || name?.endsWith(`/${task}`)).map((audience) => audience.task);
  if (named.length > 1)
    throw new ActivationError(
      'AudienceAmbiguous',
      `several tasks named ${task} kept an audience: give one of ${named.join(', ')}`,
    );
  return named[0] ?? task;
};

export const activationCommands = (options: ActivationOptions): ActivationCommands => ({
  list: async () =>
    (await listReadyAudiences(options)).map(
      ({ task, name, submitter, expires }) =>
        `${task}  of ${submitter}  until ${new Date(Number(expires)).toISOString()}${name === undefined ? '' : `  task ${name}`}`,
    ),
  activate: async (task, message) =>
    activate(await uidOf(task, options), message, { ...options, webhook: await webhookOf(options) }),
});
