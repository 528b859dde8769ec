/**
 * Chooses the signing key. No other file decides between these sources:
 *
 * - `--keys FOLDER`, $SCS_KEYS or the remembered group's: a folder made by keygen.
 * - `--wallet-secret [NAMESPACE/]NAME[:KEY]`: a Secret with a seed in hex. KEY defaults to
 *   actor.key.
 * - $SCS_WALLET_KEY: the seed itself, in hex or in Aptos' form ed25519-priv-0x...
 *
 * An option overrides the environment. Two options, or two variables, are rejected as ambiguous.
 */
import { join } from 'node:path';
import { addressOf, publicKeyOf } from '@scs/protocol/core';
import {
  keysIfGiven,
  kindWithArticle,
  readPublicFile,
  readSeed,
  ScsError,
  UsageError,
  type PublicFile,
} from '@scs/client/core';
import { connect, type KubeAccess } from '@scs/client/cluster';
import type { Invocation, Options } from '../shell/command.ts';

export const WALLET_OPTIONS = {
  keys: { value: 'FOLDER', help: 'key folder of the account (or $SCS_KEYS)' },
  'wallet-secret': {
    value: 'S',
    help: `or a Secret, [NAMESPACE/]NAME[:KEY]; KEY is actor.key unless named\nor $SCS_WALLET_KEY: the key itself, 64 hex digits or ed25519-priv-0x...`,
  },
} satisfies Options;

export interface Wallet {
  readonly address: string;
  /** The kind of the key folder. It is unknown for keys from other sources. */
  readonly kind?: PublicFile['kind'];
  /** The key folder, if there is one. A master's durable key is in it too. */
  readonly folder?: string;
  /**
   * Reads the seed on demand, since read-only commands need no secret. Throws ScsError
   * `KeyMismatch` if it doesn't belong to this address.
   */
  readonly seed: () => Promise<string>;
}

/**
 * Opens the wallet of the first source that is given. Errors (UsageError or ScsError) name the
 * source that was tried. The cluster is asked only for a Secret.
 */
export const openWallet = async (invocation: Invocation<'wallet-secret'>): Promise<Wallet> => {
  const folder = invocation.text('keys');
  const secret = invocation.text('wallet-secret');
  if (folder && secret) throw new UsageError('--keys and --wallet-secret name two wallets. Give one.');
  if (folder) return fromFolder(folder);
  if (secret) return fromSecret(secret, connect(invocation));
  const seedText = invocation.variable('SCS_WALLET_KEY');
  if (seedText && invocation.variable('SCS_KEYS'))
    throw new ScsError('WalletAmbiguous', '$SCS_WALLET_KEY and $SCS_KEYS name two wallets. Unset one, or give --keys.');
  if (seedText) return fromSeed(seedOf(seedText, '$SCS_WALLET_KEY'));
  const defaultFolder = keysIfGiven(invocation);
  if (defaultFolder) return fromFolder(defaultFolder);
  throw new ScsError(
    'KeysMissing',
    'Which account? Give --keys FOLDER (made by kubectl symphony keygen), --wallet-secret [NAMESPACE/]NAME, or set SCS_KEYS or SCS_WALLET_KEY.',
  );
};

/** The file with each kind's account key. A master is credited at the account that pays its gas. */
const accountKeys = {
  master: 'gas.key',
  enterprise: 'actor.key',
  submitter: 'actor.key',
  producer: 'actor.key',
  publisher: 'account.key',
} as const;
const fromFolder = async (folder: string): Promise<Wallet> => {
  const { kind, address, gasAddress } = await readPublicFile(folder);
  if (kind === 'recovery' || kind === 'simulated-root' || kind === 'agent')
    throw new ScsError(
      'KeyFolderKind',
      `${folder} holds the key of ${kindWithArticle(kind)}, which has no account on chain.`,
    );
  const account = kind === 'master' ? gasAddress : address;
  if (!account) throw new ScsError('KeyFileInvalid', `${join(folder, 'public.json')} names no gasAddress.`);
  const seed = async (): Promise<string> => {
    const accountSeed = await readSeed(folder, accountKeys[kind]);
    if (addressOf(publicKeyOf(accountSeed)) !== account)
      throw new ScsError(
        'KeyMismatch',
        `${join(folder, accountKeys[kind])} is not the key of ${account}, which public.json beside it names.`,
      );
    return accountSeed;
  };
  return { address: account, kind, folder, seed };
};

const fromSeed = (seed: string): Wallet => ({
  address: addressOf(publicKeyOf(seed)),
  seed: () => Promise.resolve(seed),
});

const NAMESPACE = '[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?';
const SECRET_NAME = '[a-z0-9](?:[-a-z0-9.]{0,251}[a-z0-9])?';
const SECRET_KEY = '[-._a-zA-Z0-9]{1,253}';
/** Matches [NAMESPACE/]NAME[:KEY]. */
const SECRET_REFERENCE = new RegExp(`^(?:(${NAMESPACE})/)?(${SECRET_NAME})(?::(${SECRET_KEY}))?$`);

const fromSecret = async (reference: string, kube: KubeAccess): Promise<Wallet> => {
  const [, namespace = kube.namespace, name, key = 'actor.key'] = SECRET_REFERENCE.exec(reference) ?? [];
  if (!name) throw new UsageError(`--wallet-secret takes [NAMESPACE/]NAME[:KEY], not ${reference}.`);
  const secretData = await kube.secret(namespace, name);
  if (!secretData) throw new ScsError('WalletMissing', `There is no Secret ${namespace}/${name}.`);
  const bytes = secretData[key];
  if (!bytes)
    throw new ScsError(
      'WalletMissing',
      `Secret ${namespace}/${name} has no ${key}. Name one of its keys: --wallet-secret ${namespace}/${name}:KEY.`,
    );
  return fromSeed(seedOf(Buffer.from(bytes).toString('utf8'), `${key} of Secret ${namespace}/${name}`));
};

/** Parses a seed. The text is secret, so no message includes it. */
const seedOf = (text: string, where: string): string => {
  const seed = /^(?:ed25519-priv-)?(?:0x)?([0-9a-f]{64})$/i.exec(text.trim())?.[1];
  if (!seed) throw new ScsError('KeyFileInvalid', `${where} is not a key: expected 64 hex digits.`);
  return seed.toLowerCase();
};
