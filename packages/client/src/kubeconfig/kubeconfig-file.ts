/** Reads and merges kubeconfig files by kubectl's rules. */
import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { remembered } from '@scs/protocol/core';
import { ScsError } from '../errors.ts';
import { describeCause } from '../kube-errors.ts';

/** kubectl writes null for an empty list, and "" for an empty text. */
const text = z
  .union([z.string(), z.number().transform(String)])
  .nullish()
  .transform((value) => value || undefined);
const list = <T extends z.ZodType>(item: T) =>
  z
    .array(item)
    .nullish()
    .transform((items) => items ?? []);

/**
 * The schema of a kubeconfig, which resolves relative paths against `folder`. Each request reads the file again, and
 * building a schema takes longer than that.
 */
const schemaFor = remembered((folder: string) => {
  const path = text.transform((value) => value && resolve(folder, value));
  const cluster = z.object({
    server: text,
    'certificate-authority': path,
    'certificate-authority-data': text,
    'insecure-skip-tls-verify': z.boolean().nullish(),
    'tls-server-name': text,
    'proxy-url': text,
    extensions: list(z.object({ name: text, extension: z.unknown() })),
  });
  const exec = z.object({
    apiVersion: text,
    // A bare name is looked up on the PATH.
    command: z.string().transform((command) => (command.includes(sep) ? resolve(folder, command) : command)),
    args: list(z.coerce.string()),
    env: list(z.object({ name: z.string(), value: text })),
    installHint: text,
    interactiveMode: text,
    provideClusterInfo: z.boolean().nullish(),
  });
  const user = z.object({
    'client-certificate': path,
    'client-certificate-data': text,
    'client-key': path,
    'client-key-data': text,
    token: text,
    tokenFile: path,
    'token-file': path,
    username: text,
    password: text,
    as: text,
    'as-uid': text,
    'as-groups': list(z.string()),
    'auth-provider': z.unknown().optional(),
    exec: exec.nullish(),
  });
  const context = z.object({ cluster: text, user: text, namespace: text });
  return z.object({
    'current-context': text,
    clusters: list(z.object({ name: text, cluster: cluster.nullish() })),
    users: list(z.object({ name: text, user: user.nullish() })),
    contexts: list(z.object({ name: text, context: context.nullish() })),
  });
});
export type KubeconfigFile = z.infer<ReturnType<typeof schemaFor>>;
export type ClusterEntry = NonNullable<KubeconfigFile['clusters'][number]['cluster']>;
export type UserEntry = NonNullable<KubeconfigFile['users'][number]['user']>;

export const hasContent = (path: string): boolean => {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && (stats.size > 0 || stats.isFIFO());
};

/** A pipe, as in `--kubeconfig <(...)`, can be read only once. */
const piped = new Map<string, string>();
const contentOf = (path: string): string => {
  const content = piped.get(path) ?? readFileSync(path, 'utf8');
  if (statSync(path).isFIFO()) piped.set(path, content);
  return content;
};

const readOne = (path: string): KubeconfigFile => {
  try {
    return schemaFor(dirname(path)).parse(parse(contentOf(path), { uniqueKeys: false, prettyErrors: false }) ?? {});
  } catch (cause) {
    const problem = cause instanceof z.ZodError ? z.prettifyError(cause) : describeCause(cause);
    throw new ScsError('KubeconfigInvalid', `The kubeconfig ${path} can't be read: ${problem}`);
  }
};

/**
 * Concatenates the files' entries. Look names up by `find`, since the first file that has a name
 * wins. Throws ScsError.
 */
export const readKubeconfigs = (paths: readonly string[]): KubeconfigFile => {
  const files = paths.map(readOne);
  return {
    'current-context': files.map((file) => file['current-context']).find(Boolean),
    clusters: files.flatMap(({ clusters }) => clusters),
    users: files.flatMap(({ users }) => users),
    contexts: files.flatMap(({ contexts }) => contexts),
  };
};

/** Takes a kubeconfig that a program has built, and that no file holds yet. */
export const parseKubeconfig = (content: object): KubeconfigFile => schemaFor('.').parse(content);
