/** Changes a text before it is planned, and finds the way back for the places of refusals. */

/** The offsets count bytes. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export interface EditedText {
  readonly text: string;
  /** Maps a byte offset in this text to one in the text that was given. */
  readonly originOf: (offset: number) => number;
}

/** Undefined without edits. */
export const edited = (given: string, unsorted: readonly Edit[]): EditedText | undefined => {
  const edits = unsorted.toSorted((a, b) => a.start - b.start);
  const last = edits.at(-1);
  if (!last) return undefined;
  const bytes = Buffer.from(given);
  const pieces = edits.map(({ start, text }, i) => bytes.toString('utf8', edits[i - 1]?.end ?? 0, start) + text);
  const originOf = (offset: number): number => {
    let growth = 0;
    for (const { start, end, text } of edits) {
      const length = Buffer.byteLength(text);
      if (offset - growth < start + length) return Math.min(offset - growth, start);
      growth += length - (end - start);
    }
    return offset - growth;
  };
  return { text: pieces.join('') + bytes.toString('utf8', last.end), originOf };
};
