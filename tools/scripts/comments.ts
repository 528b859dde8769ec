/** Finds comments that break the two rules of style that a program can check. */
export const MAX_COMMENT_COLUMNS = 100;

/** Three slashes begin a comment of Move, inside a template. */
const COMMENT_LINE = /^\s*(\/\/(?!\/)|\/\*|\*( |$))/;
/** A directive to a tool and a bare link can't be wrapped. */
const UNBREAKABLE = /^\s*(\/\/|\*) (oxlint-|@ts-|https?:\S+$)/;
const PRONOUN = /^(What|Of|Who|Whoever|That) /;

/** Returns one sentence for each faulty line of a source file, beginning with the line's number. */
export const commentProblems = (source: string): string[] => {
  const lines = source.split('\n');
  return lines.flatMap((line, i) => {
    if (!COMMENT_LINE.test(line)) return [];
    const isFirstLine =
      /^\s*\/\*/.test(line) || /^\s*\/\*\*?$/.test(lines[i - 1] ?? '') || !COMMENT_LINE.test(lines[i - 1] ?? '');
    const pronoun = isFirstLine ? PRONOUN.exec(line.replace(/^[\s/*]+/, ''))?.[1] : undefined;
    const isTooWide = line.length > MAX_COMMENT_COLUMNS && !UNBREAKABLE.test(line);
    return [
      ...(isTooWide ? [`${i + 1}: the comment has ${line.length} columns; wrap it at ${MAX_COMMENT_COLUMNS}`] : []),
      ...(pronoun ? [`${i + 1}: the comment begins with "${pronoun}"; name its subject`] : []),
    ];
  });
};
