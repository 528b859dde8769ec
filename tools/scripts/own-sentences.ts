/**
 * Finds code that matches one of SCS's own sentences. It takes the phrases of all patterns, and
 * seeks them in the rest of the source. The messages of other programs don't stand there.
 */

export interface OwnMatch {
  readonly file: string;
  readonly phrase: string;
}

const COMMENT = /^\s*(\/\/|\/?\*|# |""").*/gm;
const QUOTED = String.raw`(?:'[^'\n]*'|r?"[^"\n]*"|\x60[^\x60\n]*\x60)`;
const SEARCH = String.raw`\.(?:includes|(?:starts|ends)[wW]ith|indexOf|split|replace(?:All)?|compile|match|search)\(\s*`;
const REGULAR_EXPRESSION = String.raw`(?<=[\s(\[!])/(?![\s*/>])(?:\\.|[^/\\\n])+/(?=[a-z]*[.,;)\]])`;
const PATTERN = new RegExp(
  String.raw`(?:${SEARCH}|RegExp\(|(?:message|text) [!=]==? )${QUOTED}|${REGULAR_EXPRESSION}`,
  'g',
);
/** Two or more words. SQL's keywords are in upper case, and are none. */
const PHRASE = /(?<![\\\w])[A-Za-z][a-z]*(?: (?:--)?[a-z][a-z]*)+/g;
/** A note is always ours, whatever the pattern. */
const READING_OF_NOTE =
  /\b(?:note|warning)(?:\.text)?\.(?:includes|startsWith|endsWith)\(|\.(?:test|exec)\((?:note|warning)(?:\.text)?\)/g;

/** `sources` has the text of each file by its path. */
export const ownMatchesIn = (sources: ReadonlyMap<string, string>): OwnMatch[] => {
  const files = [...sources].map(([file, text]) => ({ file, code: text.replaceAll(COMMENT, '') }));
  const written = files.map(({ code }) => code.replaceAll(PATTERN, '')).join('\n');
  return files.flatMap(({ file, code }) => {
    const phrases = (code.match(PATTERN) ?? []).flatMap((pattern) => pattern.match(PHRASE) ?? []);
    const own = phrases.filter((phrase) => written.includes(phrase));
    return [...new Set([...own, ...(code.match(READING_OF_NOTE) ?? [])])].map((phrase) => ({ file, phrase }));
  });
};
