/** Decrypts a sealed result, which requires the submitter's result key (rule M5). */
import { ifSettable, mention, msg } from '@scs/protocol/core';
import { decodeTaskResult, envelopeAad, type TaskResult } from '@scs/protocol/task';
import type { Task } from '@scs/protocol/resources';
import { open, seal, SealError, unpackSealed } from '@scs/proto';
import { messageOf, ScsError } from '../errors.ts';
import { readPublicFile, readSeed } from '../keys/key-folder.ts';
import type { ResultOpening } from '../verify/context.ts';

/**
 * `envelope` is the envelope's digest in hex. Throws ScsError if the key is wrong or the content is
 * not a result of this envelope.
 */
export const openResult = async (sealed: Uint8Array, resultSeed: string, envelope: string): Promise<TaskResult> => {
  const result = decode(await unseal(sealed, resultSeed, envelope));
  if (result.epsilon <= 0n)
    throw new ScsError('ResultMalformed', 'What is inside the seal is not a result: its epsilon is not above 0.');
  if (result.envelope !== envelope)
    throw new ScsError('ResultMismatch', 'The result inside the seal belongs to another task.');
  return result;
};

const unseal = async (sealed: Uint8Array, resultSeed: string, envelope: string): Promise<Uint8Array> => {
  try {
    return await open(resultSeed, 'task-result', unpackSealed(sealed), envelopeAad(envelope));
  } catch (cause) {
    if (!(cause instanceof SealError)) throw cause;
    throw new ScsError(
      'ResultKeyWrong',
      msg`The result does not open with this key.${ifSettable(msg` Give ${mention('keys', 'FOLDER')} of the submitter whose result key is in the task.`)}`,
    );
  }
};

/** Throws ScsError unless the folder can open what is sealed to `resultKey`. */
export const checkResultKey = async (keys: string, resultKey: string): Promise<void> => {
  const seed = await readSeed(keys, 'result.key');
  try {
    await open(seed, 'task-result', await seal(resultKey, 'task-result', Uint8Array.of(0)));
  } catch (cause) {
    if (!(cause instanceof SealError)) throw cause;
    throw new ScsError(
      'KeyFileInvalid',
      `result.key in ${keys} does not belong to its public.json, so no result could be opened. Restore the folder.`,
    );
  }
};

/** The decrypted bytes are untrusted input. */
const decode = (bytes: Uint8Array): TaskResult => {
  try {
    return decodeTaskResult(bytes);
  } catch (cause) {
    throw new ScsError('ResultMalformed', `What is inside the seal is not a result: ${messageOf(cause).slice(0, 300)}`);
  }
};

/**
 * Opens the result for `verify`. A key other than the task's only skips the check. The check fails
 * if the task's own key opens nothing or the wrong content. Throws ScsError if the folder has no
 * key.
 */
export const openWithFolder = async (sealed: Uint8Array, keys: string, task: Task): Promise<ResultOpening> => {
  const { resultKey } = await readPublicFile(keys);
  if (resultKey !== task.spec.resultKey) return { kind: 'skipped', why: `${keys} is not the folder of spec.resultKey` };
  const seed = await readSeed(keys, 'result.key');
  try {
    return { kind: 'opened', result: await openResult(sealed, seed, task.status?.envelopeDigest ?? '') };
  } catch (cause) {
    if (cause instanceof ScsError) return { kind: 'failed', problem: cause.message };
    throw cause;
  }
};
