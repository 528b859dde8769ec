/** The fate of each warning about a file. The table is the rule: nothing else decides whether a warning refuses. */
import type { ImportWarningCode, Note, NoteCode } from '@scs/protocol/core';

/**
 * - `refuse`: the file is refused until it, its mapping or the manifest changes.
 * - `ask`: the same, but the finding can be mistaken, so `mapping.accept` lets the file pass too.
 * - `settle`: the import does the one right thing, or what the mapping says, and reports it.
 * - `inform`: no answer is wrong unseen, so the owner is only told.
 */
export type Fate = 'refuse' | 'ask' | 'settle' | 'inform';

export const FATES: Readonly<Record<ImportWarningCode, Fate>> = {
  'cells-invalid': 'refuse',
  'date-order': 'refuse',
  'values-outside': 'refuse',
  'beyond-size-band': 'refuse',

  // Rows would count that are no records.
  'records-repeated': 'ask',
  'rows-copied': 'ask',
  'old-versions': 'ask',
  'change-log': 'ask',
  'deletions-unmapped': 'ask',
  'totals-row': 'ask',
  // Values would be wrong or lost.
  'missing-codes': 'ask',
  'several-currencies': 'ask',
  'columns-lacking': 'ask',
  'merged-cells': 'ask',
  // People would be merged, split or left out.
  'ids-cut': 'ask',
  'person-key-partial': 'ask',
  'person-placeholder': 'ask',
  'beyond-record-cap': 'ask',
  'similar-names': 'ask',
  'people-renamed': 'ask',
  'impossible-phones': 'ask',
  'beyond-largest-band': 'ask',

  'impossible-phone': 'settle',
  'identifiers-unusable': 'settle',
  'key-shared': 'settle',
  'keys-repeated': 'settle',
  'rows-left-out': 'settle',
  'behind-cursor': 'settle',
  // Such rows wait for the other table.
  'link-unmatched': 'settle',
  'rows-without-person': 'settle',

  'size-band-nearly-full': 'inform',
  'rare-codes': 'inform',
  'placeholder-days': 'inform',
  'cells-doubtful': 'inform',
  'ids-as-floats': 'inform',
  'durations-as-text': 'inform',
  'sheets-unread': 'inform',
  'other-hash-rules': 'inform',
  'computed-unread': 'inform',
  'not-computed': 'inform',
  'key-moved': 'inform',
  'deletes-nothing': 'inform',
  'several-rows': 'inform',
  'beyond-max-rows': 'inform',
  // A refusal would let one person's row decide whether a whole file counts.
  'beyond-heaviest': 'inform',
  'row-security': 'inform',
};

export const fateOf = ({ code }: Pick<Note, 'code'>): Fate =>
  (FATES as Partial<Record<NoteCode, Fate>>)[code] ?? 'inform';

/** Whether the note refuses its file, unless the mapping accepts it. */
export const isCause = (note: Pick<Note, 'code'>): boolean => ['refuse', 'ask'].includes(fateOf(note));
