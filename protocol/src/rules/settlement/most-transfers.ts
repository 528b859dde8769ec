/** Bounds what the masters give the chain in one transaction (rule P1, ADR 0108). */
import { MAX_TRANSFERS } from '../../economy/settlement.ts';
import type { ReadableState } from '../common/draft.ts';
import { has } from '../common/versions.ts';

/** Before version 5, only the contract's bounds on each list apply. */
export const mostTransfers = (state: ReadableState): number =>
  has(state, 'batchesFitAptos') ? MAX_TRANSFERS : Infinity;
