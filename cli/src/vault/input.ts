/** The input of a Vault's command: a subject's name, a file, or both in sequence. */
import { constants, createReadStream } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { ScsError, UsageError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';

export interface VaultCommandInput {
  /** The arguments that announce this input to the Vault. */
  readonly args: readonly string[];
  readonly open: () => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** The input is this regular file, so it can be read again. */
  readonly file?: { readonly path: string; readonly bytes: number };
}

/**
 * Sends the person's name from --subject as the first line of the input. As an argument of
 * `kubectl exec`, the name would end up in the API server's audit log.
 */
export const subjectInput = (invocation: Invocation<'subject'>): VaultCommandInput => {
  const subject = invocation.required('subject');
  if (!/^[^\r\n]+$/.test(subject) || subject === '-')
    throw new UsageError("--subject takes the subject's name as the records have it.");
  return { args: ['--subject=-'], open: () => [Buffer.from(`${subject}\n`)] };
};

/**
 * Sends `--file` or standard input. A broken connection looks like the end of a file, so the Vault
 * also gets the size.
 */
export const fileInput = async ({ text, piped }: Invocation<'file' | 'name'>): Promise<VaultCommandInput> => {
  const path = text('file') ?? '-';
  if (path === '-') {
    if (!piped) throw new UsageError('Which file? Give -f FILE.');
    return { args: [], open: piped };
  }
  const [stats] = await Promise.all([stat(path), access(path, constants.R_OK)]).catch((cause: Error) => {
    throw new ScsError('FileUnreadable', `${path} can't be read: ${cause.message}`);
  });
  if (stats.isDirectory())
    throw new ScsError('FileUnreadable', `${path} is a folder. Give one file, or name the folder in spec.sources.`);
  if (stats.isFile() && stats.size === 0) throw new ScsError('FileUnreadable', `${path} is empty.`);
  return {
    args: [
      ...(text('name') === undefined ? [`--name=${basename(path)}`] : []),
      ...(stats.isFile() ? [`--bytes=${stats.size}`] : []),
    ],
    open: () => createReadStream(path),
    ...(stats.isFile() && { file: { path, bytes: stats.size } }),
  };
};

export async function* concatInputs(inputs: readonly VaultCommandInput[]): AsyncGenerator<Uint8Array> {
  for (const { open } of inputs) yield* open();
}
