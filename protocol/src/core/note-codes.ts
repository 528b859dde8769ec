/**
 * Every kind of note, with its severity. Codes are in lower case, which tells them from the codes
 * of errors.
 */

const OF_IMPORTS = {
  'header-below-top': 'info',
  'header-rows-skipped': 'info',
  'row-names': 'info',
  'trailing-delimiter': 'info',
  'checksums-unchecked': 'info',
  'bytes-as-hex': 'info',
  'columns-unread': 'info',
  'column-absent': 'info',
  'copy-left-out': 'info',
  'no-rows': 'info',
  'rows-filtered': 'info',
  'cells-respelled': 'info',
  'cells-missing': 'info',
  'cells-rounded': 'info',
  'in-utc': 'info',
  'own-offset': 'info',
  'own-clock': 'info',
  'periods-replaced': 'info',
  'other-records-stay': 'info',
  'known-keys-changed': 'info',
  'rows-undecided': 'info',
  'other-case-revoked': 'info',
  'revocations-carried': 'info',
  'ground-recorded': 'info',
  'grants-withheld': 'info',
  'sheets-unread': 'warning',
  'merged-cells': 'warning',
  'cells-doubtful': 'warning',
  'ids-as-floats': 'warning',
  'placeholder-days': 'warning',
  'identifiers-unusable': 'warning',
  'several-currencies': 'warning',
  'other-hash-rules': 'warning',
  'computed-unread': 'warning',
  'not-computed': 'warning',
  'deletions-unmapped': 'warning',
  'change-log': 'warning',
  'key-shared': 'warning',
  'key-moved': 'warning',
  'deletes-nothing': 'warning',
  'records-repeated': 'warning',
  'several-rows': 'warning',
  'beyond-max-rows': 'warning',
  'link-unmatched': 'warning',
  'rows-without-person': 'warning',
  'impossible-phone': 'warning',
  'behind-cursor': 'warning',
  'row-security': 'warning',
  'consent-not-begun': 'warning',
  'consent-ends-later': 'warning',
  'revocations-unmapped': 'warning',
  'revocations-overruled': 'warning',
  'revocations-repeated': 'warning',
  'revocations-of-strangers': 'warning',
  'subjects-without-records': 'warning',
  'similar-names': 'warning',
  'only-revocations-stored': 'warning',
  'rows-left-out': 'warning',
} as const;

const OF_ANSWERS = {
  'may-be-biased': 'warning',
} as const;

export const NOTE_SEVERITIES = { ...OF_IMPORTS, ...OF_ANSWERS };

export type NoteCode = keyof typeof NOTE_SEVERITIES;
