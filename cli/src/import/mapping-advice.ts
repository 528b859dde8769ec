import type { Note } from '@scs/protocol/core';
import { ADVISE_MAPPING } from '@scs/ingest';

/** Says how to follow the notes that advise a setting. */
export const mappingAdvice = (notes: readonly Note[]): string[] =>
  notes.some(({ code }) => ADVISE_MAPPING.has(code))
    ? ["Give a mapping's setting as --mapping 'NAME: VALUE', or for one file as --mapping 'FILE=NAME: VALUE'."]
    : [];
