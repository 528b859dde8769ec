/** Numbers as they stand in a sentence or a table. */

export const formatNumber = (value: number, decimals = 0): string =>
  value.toLocaleString('en-US', { minimumFractionDigits: decimals, maximumFractionDigits: decimals });

/** Like `formatNumber`, but a value that rounds to zero has no sign. Adding 0 turns -0 into 0. */
export const formatRounded = (value: number, decimals: number): string =>
  formatNumber(Number(value.toFixed(decimals)) + 0, decimals);

/** Three significant digits, and all digits before the point. */
export const formatRoughly = (value: number): string =>
  Math.abs(value) >= 100 ? formatNumber(value) : value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
