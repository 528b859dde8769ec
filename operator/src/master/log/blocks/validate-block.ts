/**
 * Validates a block before this master signs it: its time (T5), the rules, and this master's own
 * observations (N7). A master checks its own blocks as strictly as others', because the second
 * signature may come from a faulty master.
 */
import type { Clock } from '@scs/runtime';
import type { Witness } from '../log.ts';
import type { EvaluatedBlock, Replica } from '../replica.ts';
import { timeFault } from '../time-fault.ts';

export type BlockVerdict =
  | { readonly ok: true; readonly evaluated: EvaluatedBlock }
  /** `command` is the index of the invalid command. */
  | { readonly ok: false; readonly code: string; readonly message: string; readonly command?: number };

export interface ValidateBlockOptions {
  readonly replica: Pick<Replica, 'evaluate' | 'time'>;
  /** Checks a block against what this master sees in the cluster and on the chain. */
  readonly witness: Witness;
  /** The allowed clock skew (T5). */
  readonly clockBoundMs: () => number;
  readonly clock: Clock;
}
/** The code for a block that cannot be checked at present and may be valid later. */
export const UNAVAILABLE = 'Unavailable';

/** `arrived` is the local time at which the block came in. */
export const validateBlock = async (
  { replica, witness, clockBoundMs }: ValidateBlockOptions,
  bytes: Uint8Array,
  arrived: number,
): Promise<BlockVerdict> => {
  const evaluation = replica.evaluate(bytes);
  if (!evaluation.ok) return { ok: false, ...evaluation.fault };
  const { evaluated } = evaluation;
  const { block, before, state } = evaluated;
  const clockFault = timeFault(block.time, replica.time(), arrived, clockBoundMs());
  if (clockFault)
    return { ok: false, code: clockFault.code, message: `the block's time is off by ${clockFault.offByMs} ms` };
  const testimony = await witness.check(block, before, state);
  if (testimony.kind === 'fits') return { ok: true, evaluated };
  const code = testimony.kind === 'refused' ? testimony.code : UNAVAILABLE;
  const { message, command } = testimony;
  return { ok: false, code, message, ...(command !== undefined && { command }) };
};
