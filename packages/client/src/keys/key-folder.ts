/**
 * Reads and writes the key folders of `keygen`, one per identity. Each secret has its own file with
 * mode 0600. `public.json` is the only file that other parties, the genesis and chart values need.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, rename, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { addressOf, unlessMalformed } from '@scs/protocol/core';
import { ScsError } from '../errors.ts';
import { readText } from '../files/text-file.ts';
import { parseAs } from '../files/yaml-file.ts';

const hex32 = z.string().regex(/^[0-9a-f]{64}$/);
const address = z.string().regex(/^0x[0-9a-f]{64}$/);
export const PublicFile = z.strictObject({
  kind: z.enum(['master', 'enterprise', 'agent', 'submitter', 'producer', 'publisher', 'recovery', 'simulated-root']),
  name: z.string().min(1).max(63),
  publicKey: hex32,
  address,
  /** The TLS authority of a master or an enterprise, in PEM. */
  tlsAuthority: z.string().max(4096).optional(),
  /** The account that pays a master's gas. */
  gasAddress: address.optional(),
  /** The X25519 key that a submitter's results are sealed to. */
  resultKey: hex32.optional(),
});
export type PublicFile = z.infer<typeof PublicFile>;
/** Adds the article, as in "an enterprise" or "a master". */
export const kindWithArticle = (kind: PublicFile['kind']): string => `${/^[ae]/.test(kind) ? 'an' : 'a'} ${kind}`;

export const SECRET_FILES = [
  'durable.key',
  'gas.key',
  'actor.key',
  'agent.key',
  'result.key',
  'account.key',
  'recovery.key',
  'root.key',
  'tls.key',
  // Folders from an earlier version hold the key of a master's trusted counter.
  'counter.key',
  'chip.json',
] as const;
type SecretFile = (typeof SECRET_FILES)[number];

/** Writes a folder whole or not at all. It must not exist yet, so no key is ever overwritten. */
export const writeKeyFolder = async (
  folder: string,
  content: {
    readonly public: PublicFile;
    readonly secrets: Partial<Record<SecretFile, string>>;
    readonly certificatePem?: string;
  },
): Promise<void> => {
  if (!existsSync(dirname(folder)))
    throw new ScsError(
      'FolderMissing',
      `There is no folder ${dirname(folder)} to put ${basename(folder)} in. Make it first.`,
    );
  if (existsSync(folder))
    throw new ScsError(
      'KeyFolderExists',
      `${folder} exists already. Keys are never overwritten: choose another --out, or delete the folder if you mean it.`,
    );
  const partial = await mkdtemp(join(dirname(folder), '.partial-'));
  for (const [name, text] of Object.entries(content.secrets))
    await writeFile(join(partial, name), text, { mode: 0o600, flush: true });
  if (content.certificatePem) await writeFile(join(partial, 'tls.crt'), content.certificatePem);
  await writeFile(join(partial, 'public.json'), `${JSON.stringify(content.public, null, 2)}\n`);
  // This fails if another process has put keys there meanwhile.
  await rename(partial, folder);
};

export const readPublicFile = async (folder: string): Promise<PublicFile> => {
  const path = folder.endsWith('.json') ? folder : join(folder, 'public.json');
  const text = await readText(path, 'a public key file');
  return publicFileFrom(
    unlessMalformed((): unknown => JSON.parse(text)),
    path,
  );
};

/** Checks a public key that was read from `path`. Throws ScsError. */
export const publicFileFrom = (json: unknown, path: string): PublicFile => {
  const file = parseAs(PublicFile, json, 'KeyFileInvalid', `${path} is not a public key file`);
  if (addressOf(file.publicKey) !== file.address)
    throw new ScsError('KeyFileInvalid', `${path} is not a public key file: the address does not belong to the key.`);
  return file;
};

/** Rethrows a read error. If a key folder lacks the file, the error names the folder's kind. */
const throwReadError = async (folder: string, file: SecretFile, cause: unknown): Promise<never> => {
  if (!(cause instanceof ScsError) || cause.code !== 'FileMissing' || !existsSync(join(folder, 'public.json')))
    throw cause;
  const { kind } = await readPublicFile(folder);
  throw new ScsError(
    'KeyFolderKind',
    `${folder} is a key folder of kind ${kind}: it has no ${file}, which is needed here.`,
  );
};

/** Reads a 32-byte seed in hex. */
export const readSeed = async (folder: string, file: SecretFile): Promise<string> => {
  const path = join(folder, file);
  const text = (
    await readText(path, 'a secret key').catch((cause: unknown) => throwReadError(folder, file, cause))
  ).trim();
  if (!/^[0-9a-f]{64}$/.test(text))
    throw new ScsError('KeyFileInvalid', `${path} is not a key: expected 64 hex digits.`);
  return text;
};
