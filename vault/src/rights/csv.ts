/**
 * Writes records as CSV (RFC 4180). The values come from other people's files, so they are escaped
 * against formula injection.
 */
import { withoutFormulas } from '@scs/runtime';

/** Quotes a value, and escapes formulas in all but numbers. */
const cell = (value: string | null): string => {
  if (value === null) return '';
  const safe = /^-?\d+(\.\d+)?$/.test(value) ? value : withoutFormulas(value);
  return `"${safe.replaceAll('"', '""')}"`;
};

export const csvRow = (values: readonly (string | null)[]): string => `${values.map(cell).join(',')}\r\n`;
