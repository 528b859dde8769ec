/**
 * The forms by which a wish finds other spellings of a name, whatever kind the manifest states (rule C4;
 * docs/design/imports.md, "Twins"). No grant and no record is matched by them. Stored keys depend on these forms.
 */

const HEX_HASH = '(0x|\\\\x)?([0-9a-fA-F]{8}){4,16}';
const BASE64_HASH = '[A-Za-z0-9+/_-]{43}=';
const PHONE_NUMBER = '\\+[0-9][0-9 ()./-]{6,}';

/** Holds if `name` is an e-mail address, a hash, or a phone number with its plus. Any other name is a code. */
export const IS_NO_CODE = `(contains(name, '@') OR regexp_full_match(name, '${HEX_HASH}|${BASE64_HASH}|${PHONE_NUMBER}'))`;

/**
 * Builds the SQL of the form that all spellings of one address, hash or phone number share. A code stays as it is.
 * İ keeps its dot, or it would name another person's mailbox.
 */
export const sameFormSql = (name: string): string => `CASE
  WHEN ends_with(lower(${name}), '@gmail.com') THEN regexp_replace(lower(${name})[:-11], '\\+.*|\\.', '', 'g') || '@gmail.com'
  WHEN contains(${name}, '@') THEN lower(replace(${name}, 'İ', 'i' || chr(775)))
  WHEN regexp_full_match(${name}, '${PHONE_NUMBER}') THEN regexp_replace(${name}, '\\(0\\)|\\.0$|[^+0-9]', '', 'g')
  WHEN strlen(${name}) < 32 THEN ${name}
  WHEN regexp_full_match(${name}, '${HEX_HASH}') THEN lower(regexp_replace(${name}, '^.x', ''))
  WHEN regexp_full_match(${name}, '${BASE64_HASH}') THEN coalesce(try(lower(hex(from_base64(translate(${name}, '-_', '+/'))))), ${name})
  ELSE ${name} END`;

const DROPPED_FROM_ANY_NAME = `'\\.0+$|[^\\pL\\pN]'`;
const DROPPED_FROM_ASCII = `'\\.0+$|[^a-z0-9]'`;

/**
 * The pattern of what the near form of `name` drops. Compiling the class of all letters would double the time of a
 * revocation, so a parameter in ASCII does without it. A column has one pattern, or each row would compile its own.
 */
const droppedSql = (name: string): string =>
  name.startsWith('$')
    ? `if(strlen(${name}) = length(${name}), ${DROPPED_FROM_ASCII}, ${DROPPED_FROM_ANY_NAME})`
    : DROPPED_FROM_ANY_NAME;

/** Builds the SQL of the form that near spellings share. It lacks letter case, punctuation, leading zeros and a final ".0". */
export const nearFormSql = (name: string, sameForm = sameFormSql(name)): string =>
  `ltrim(regexp_replace(lower(${sameForm}), ${droppedSql(name)}, '', 'g'), '0')`;

/** Selects (same, near), the forms of the parameter `$name`. Its steps keep DuckDB from folding each constant many times. */
export const FORMS_OF_NAME = `(SELECT same, ${nearFormSql('$name', 'same')} AS near
  FROM (SELECT ${sameFormSql('name')} AS same FROM (SELECT $name AS name)))`;
