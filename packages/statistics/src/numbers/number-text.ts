/** Numbers as they stand in a sentence or a table. */

export const formatNumber = (value: number, decimals = 0): string =>
  value.toLocaleString('en-US', { minimumFractionDigits: decimals, maximumFractionDigits: decimals });

/** Three significant digits, and all digits before the point. */
export const formatRoughly = (value: number): string =>
  Math.abs(value) >= 100 ? formatNumber(value) : value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
