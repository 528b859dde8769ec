import type { Note, Tool } from '@scs/protocol/core';
import { ADVISE_MAPPING } from '@scs/ingest';

const AS_FLAG = "Give a mapping's setting as --mapping 'NAME: VALUE', or for one file as --mapping 'FILE=NAME: VALUE'.";
const IN_PYTHON = 'Give a mapping\'s setting to the trial, as in mapping="NAME: VALUE".';

/** Says how to follow the notes that advise a setting. */
export const mappingAdvice = (notes: readonly Note[], tool?: Tool): string[] => {
  if (!notes.some(({ code }) => ADVISE_MAPPING.has(code))) return [];
  return [tool === 'python' ? IN_PYTHON : AS_FLAG];
};
