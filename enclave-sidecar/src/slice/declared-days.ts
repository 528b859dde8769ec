/** Reads how many days the Vault says its records span, which bounds a plan's cost (rule B4). */
import { decodeRecord } from '@scs/protocol/log';
import { daysOfPeriod } from '@scs/protocol/sql';
import { errorCode } from '@scs/runtime';
import type { EnclaveSession } from '../session.ts';

const TIMEOUT_MS = 2_000;

/** Never rejects. Returns 0 where no period is known, and the executor then allows for any. */
export const declaredDays = async ({ masters, subject, signal, log }: EnclaveSession): Promise<number> => {
  try {
    const leaf = await masters.getLeaf(`vault/${subject}`, { signal, timeoutMs: TIMEOUT_MS });
    return daysOfPeriod(leaf && decodeRecord('vault', leaf.value).period);
  } catch (error) {
    if (!signal.aborted)
      log.warn({ code: errorCode(error) }, "the Vault's period is unknown, so the answer waits longer");
    return 0;
  }
};
