/**
 * A reason why a master is not taking part normally. docs/troubleshooting.md has each code.
 *
 * A generation is the masters between two changes of their keys. The register fixes the order of
 * the log, by accepting one block at each height.
 */
import type { State } from '@scs/protocol/log';
import type { SyncState } from './sync/sync-state.ts';

export interface MasterCondition {
  readonly code: string;
  readonly message: string;
}
/** Builds a condition whose message links to the runbook. */
export const conditionOf = (code: string, sentence: string): MasterCondition => ({
  code,
  message: `${sentence} See docs/troubleshooting.md#${code.toLowerCase()}.`,
});

/** Returns the condition of a master whose generation has handed over to the next (G5, P5). */
export const generationEndCondition = (
  state: Pick<State, 'get'>,
  generation: bigint,
  index: number,
): MasterCondition | undefined => {
  const handover = state.get('succession', String(generation + 1n));
  if (!handover) return undefined;
  const { master } = handover.seat.terms;
  const at = `Generation ${generation} ended with block ${handover.last}`;
  return master === index
    ? conditionOf('MasterReplaced', `${at}, and another key took the seat of this master: it signs nothing more.`)
    : conditionOf('GenerationOver', `${at}: this master waits for the genesis file of generation ${generation + 1n}.`);
};

/** Returns the condition of a master whose log does not match the register. */
export const conditionForSyncState = (syncState: SyncState | undefined): MasterCondition | undefined => {
  switch (syncState) {
    case 'no-order':
      return conditionOf(
        'OrderMissing',
        'The register on the chain holds no order for this group, and this generation can not begin one.',
      );
    case 'replaced':
      return conditionOf(
        'GenerationOver',
        'The register belongs to a later generation: this master waits for its genesis file.',
      );
    case 'elsewhere':
      return conditionOf('ChainReadsOtherwise', 'The register shows another block than the one that is decided here.');
    default:
      return undefined;
  }
};
