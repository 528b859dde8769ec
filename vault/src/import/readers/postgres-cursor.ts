/**
 * Decides where the next read of a database begins.
 *
 * A transaction takes its cursor values before it commits, so its rows may appear below the highest
 * value that a read has seen. A read therefore notes that highest value, less a margin, and then
 * the transactions that are open. The floor rises to that value only after a copy that began when
 * all of them had ended.
 */

export interface CursorPosition {
  /** Each row below this value has been read. Without it, a read takes all rows. */
  readonly floor?: string | undefined;
  /** The next floor, and the transactions that it waits for. */
  readonly pending?: { readonly floor: string; readonly open: readonly string[] } | undefined;
}
export interface CursorFacts {
  /**
   * The highest value less the margin. It is undefined if the table has no value from the floor on.
   */
  readonly reached: string | undefined;
  /**
   * The transactions that were open after `reached` was read, and are still open before the copy.
   */
  readonly open: readonly string[];
}

/** Returns the position after a copy that began at `before.floor`. */
export const advance = (before: CursorPosition, { reached, open }: CursorFacts): CursorPosition => {
  if (reached === undefined) return {};
  if (open.length === 0) return { floor: reached };
  const { floor, pending } = before;
  if (pending?.open.some((transaction) => open.includes(transaction))) return { floor, pending };
  return { floor: pending?.floor ?? floor, pending: { floor: reached, open } };
};
