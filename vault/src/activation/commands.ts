/**
 * The activation commands of the admin socket. The webhook is created on each use, so that its key
 * can be added after the Vault starts.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { VaultSpec } from '@scs/protocol/resources';
import type { ListedAudience, NewOffer, Offer } from '@scs/protocol/rules';
import { errorCode } from '@scs/runtime';
import type { Refusal } from '../refusal.ts';
import {
  activate,
  ActivationError,
  listReadyAudiences,
  type ActivationContext,
  type ActivationOutcome,
} from './activate.ts';
import { audiencesWithOffers, showOffer, withdrawOffer, type SeenOffer } from './offers.ts';
import { httpWebhook, webhookUrl, type Webhook } from './webhook.ts';

export interface ActivationCommands {
  /** Returns one line per audience. Throws StoreError. */
  readonly list: () => Promise<readonly string[]>;
  /** Throws ActivationError, WebhookError and StoreError. */
  readonly activate: (task: string, message: string) => Promise<ActivationOutcome>;
  readonly audiences: () => Promise<readonly ListedAudience[]>;
  /** Like `withdraw`, it throws ActivationError and StoreError. */
  readonly offer: (
    task: string,
    offer: NewOffer,
    seen?: SeenOffer,
  ) => Promise<({ readonly ok: true } & Offer) | ({ readonly ok: false } & Refusal)>;
  readonly withdraw: (task: string, seen?: SeenOffer) => Promise<void>;
}
export interface ActivationOptions extends Omit<ActivationContext, 'webhook'> {
  readonly manifest: Pick<VaultSpec, 'activation' | 'rights'>;
  /**
   * The folder with the file `key`, and with `ca.crt` if a private CA issued the webhook's
   * certificate.
   */
  readonly keyFolder: string | undefined;
}

/** Returns undefined if the mounted Secret has no such entry. */
const readEntry = (folder: string, secret: string, entry: string): Promise<Buffer | undefined> =>
  readFile(join(folder, entry)).catch((error: unknown) => {
    const code = errorCode(error);
    if (code === 'ENOENT') return undefined;
    throw new ActivationError(
      'ActivationKeyMissing',
      `the entry "${entry}" of the Secret ${secret} can't be read (${code})`,
    );
  });

const webhookOf = async ({ manifest, keyFolder, now }: ActivationOptions): Promise<Webhook> => {
  if (!manifest.activation || keyFolder === undefined)
    throw new ActivationError(
      'ActivationNotConfigured',
      "the manifest has no spec.activation: say where activations go, or give --code to show an offer on the subjects' page",
    );
  const { url, keySecret } = manifest.activation;
  const key = await readEntry(keyFolder, keySecret, 'key');
  if (!key) throw new ActivationError('ActivationKeyMissing', `the Secret ${keySecret} has no entry "key"`);
  // The file is absent if a public CA issued the certificate.
  const ca = (await readEntry(keyFolder, keySecret, 'ca.crt'))?.toString();
  return httpWebhook(webhookUrl(url), { key, ...(ca !== undefined && { ca }) }, now);
};

/** Resolves a task's uid, name or `namespace/name` to its uid. Several tasks may share a name. */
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

const lineOf = ({ task, name, submitter, expires, offer }: ListedAudience): string =>
  [
    `${task}  of ${submitter}  until ${expires}`,
    ...(name === undefined ? [] : [`task ${name}`]),
    ...(offer ? [`offer ${offer.code} until ${offer.expires}`] : []),
  ].join('  ');

const NO_PAGE = "an offer is shown on the subjects' page, and the manifest has none: set spec.rights";

export const activationCommands = (options: ActivationOptions): ActivationCommands => ({
  list: async () => (await audiencesWithOffers(options)).map(lineOf),
  audiences: async () => {
    const audiences = await audiencesWithOffers(options);
    return options.manifest.rights ? audiences : audiences.map((audience) => ({ ...audience, obstacle: NO_PAGE }));
  },
  offer: async (task, offer, seen) => {
    if (!options.manifest.rights) throw new ActivationError('ActivationNotConfigured', NO_PAGE);
    const refused = await options.refusal?.();
    if (refused) return { ok: false, ...refused };
    return { ok: true, ...(await showOffer(await uidOf(task, options), offer, options, seen)) };
  },
  withdraw: async (task, seen) => withdrawOffer(await uidOf(task, options), options, seen),
  activate: async (task, message) =>
    activate(await uidOf(task, options), message, { ...options, webhook: await webhookOf(options) }),
});
