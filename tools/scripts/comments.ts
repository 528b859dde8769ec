/** Finds comments that begin with a pronoun, where the reader needs their subject. */

/** Three slashes begin a comment of Move, inside a template. */
const COMMENT_LINE = /^\s*(\/\/(?!\/)|\/\*|\*( |$))/;
const PRONOUN = /^(What|Of|Who|Whoever|That) /;

/** Returns one sentence for each faulty line of a source file, beginning with the line's number. */
export const commentProblems = (source: string): string[] => {
  const lines = source.split('\n');
  return lines.flatMap((line, i) => {
    if (!COMMENT_LINE.test(line)) return [];
    const isFirstLine =
      /^\s*\/\*/.test(line) || /^\s*\/\*\*?$/.test(lines[i - 1] ?? '') || !COMMENT_LINE.test(lines[i - 1] ?? '');
    const pronoun = isFirstLine ? PRONOUN.exec(line.replace(/^[\s/*]+/, ''))?.[1] : undefined;
    return pronoun ? [`${i + 1}: the comment begins with "${pronoun}"; name its subject`] : [];
  });
};
