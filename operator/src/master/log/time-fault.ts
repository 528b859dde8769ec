/** Checks a block's time against its parent's and the voter's clock (T5). */

export type TimeFault = { readonly code: 'TimeBeforeParent' | 'TimeOutOfBound'; readonly offByMs: number };
/** A proposal may lag by this many bounds, because load delays it even with a right clock. */
const LAG_BOUNDS = 4;
/**
 * A block's time must not precede its parent's. It may be `boundMs` ahead of the voter's clock and
 * LAG_BOUNDS times that behind.
 */
export const timeFault = (
  time: number,
  parentTime: number,
  clockMs: number,
  boundMs: number,
): TimeFault | undefined => {
  if (time < parentTime) return { code: 'TimeBeforeParent', offByMs: parentTime - time };
  const ahead = time - clockMs;
  // The log time may already be ahead of this clock, if another master's clock moved it there.
  if (ahead > boundMs && time > parentTime) return { code: 'TimeOutOfBound', offByMs: ahead };
  if (-ahead > LAG_BOUNDS * boundMs) return { code: 'TimeOutOfBound', offByMs: ahead };
  return undefined;
};
