/** Fetches the module that a plan names by its digest (rule N5). */
import { decodeRecord, moduleBytes, moduleDigest, type Plan } from '@scs/protocol';
import { errorCode } from '@scs/proto/program/logger.ts';
import { backOff } from './back-off.ts';
import type { Session } from './session.ts';

/**
 * Asks the masters until one has the very code that the actor signed. Empty when the plan names no
 * module, or when `wanted` aborts.
 */
export const fetchModule = async (session: Session, { compute }: Plan, wanted: AbortSignal): Promise<Uint8Array> => {
  const program = compute?.program;
  if (program?.kind !== 'module') return new Uint8Array();
  for (let failures = 0; !wanted.aborted; failures++) {
    let code = 'ModuleMissing';
    try {
      const leaf = await session.masters.getLeaf(`module/${program.digest}`, { signal: wanted });
      const bytes = leaf && moduleBytes(decodeRecord('module', leaf.value).code);
      if (bytes && moduleDigest(bytes) === program.digest) return bytes;
    } catch (error) {
      code = errorCode(error);
    }
    if (!wanted.aborted) session.log.warn({ code }, "the program's module could not be fetched; trying again");
    await backOff(failures, session, wanted);
  }
  return new Uint8Array();
};
