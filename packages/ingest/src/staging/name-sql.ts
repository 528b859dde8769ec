/** Normalizes subjects' names in SQL. */
import { quoteLiteral } from '@scs/protocol/core';
import { FORMULA, SPACES } from '../spelling.ts';
import { plainPhonePatterns } from '../phone-numbers.ts';

const trimmed = (text: string): string => `trim(${text}, ${quoteLiteral(SPACES)})`;
/** The SQL equivalent of `normalizeName`. */
const normalizedSql = (text: string): string =>
  `nfc_normalize(replace(${trimmed(`regexp_replace(${trimmed(text)}, ${quoteLiteral(FORMULA)}, '\\1')`)}, chr(160), ' '))`;
const TRIMMED_ENDINGS = ['"', ...SPACES.split('').filter((space) => space <= ' ')];
/** Rules out most strings at a twentieth of the cost of `trim`. */
const mayNeedNormalizingSql = (text: string): string =>
  `(${text} < '!' OR ${TRIMMED_ENDINGS.map((end) => `suffix(${text}, ${quoteLiteral(end)})`).join(' OR ')} OR strlen(${text}) <> length(${text}))`;
export const normalizeNameSql = (text: string): string =>
  `(CASE WHEN ${mayNeedNormalizingSql(text)} THEN ${normalizedSql(text)} ELSE ${text} END)`;
export const needsNormalizingSql = (text: string): string =>
  `(CASE WHEN ${mayNeedNormalizingSql(text)} THEN ${normalizedSql(text)} <> ${text} ELSE false END)`;

/** Holds only for phone numbers in their normal form. It may miss some of those. */
export const isPlainPhoneSql = (text: string): string => {
  const { possible, prefixed } = plainPhonePatterns();
  return `(regexp_matches(${text}, ${quoteLiteral(possible)}) AND NOT regexp_matches(${text}, ${quoteLiteral(prefixed)}))`;
};
