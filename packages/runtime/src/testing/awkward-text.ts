/** Seeded text that has broken a parser, a terminal or a shell. */
const PIECES = [
  // YAML refuses these, or takes them for line breaks.
  ['\x7f', '\x85', '\x92', '\x9b', ' \u2028 ', '\u2029', '\ufeff', '\ufffe', '\uffff'],
  ['\0', '\x1b[2J', '\t', '\n', '\r\n', '\n---\n', '\u202e'],
  ['\ud83d', '\ude00', '😀', 'é', '漢', '\\', '\\ud800', '\\n'],
  ['"', "'", '`', '$HOME', '&', ';', '*', '~', '!', ' #', ': ', '%', '{', '>', '  ', 'no', '=x'],
].flat();

/** Returns a function that gives another text at each call, of at most `length` UTF-16 units. */
export const awkwardTexts = (seed: number): ((length?: number) => string) => {
  let state = seed;
  // Park and Miller's generator.
  const piece = (): string => PIECES[(state = (state * 48_271) % 2_147_483_647) % PIECES.length]!;
  return (length = 40) => {
    let text = '';
    while (text.length < length) text += piece();
    return text.slice(0, length);
  };
};
