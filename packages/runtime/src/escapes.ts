/** Keeps users' text from being read as anything else by YAML, a terminal or a shell. */

const unicodeEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * JSON writes these as they are. But Kubernetes' YAML parser refuses them or takes them for line
 * breaks, or the plugin replaces them in what it prints.
 */
const UNFIT_FOR_YAML = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff\p{Bidi_Control}]/gu;

/** Whether the text needs double quotes in YAML, and then `escapeForYaml`. */
export const needsYamlEscapes = (text: string): boolean => text.search(UNFIT_FOR_YAML) >= 0;

/** Takes JSON, or YAML that has such text in double quotes only. */
export const escapeForYaml = (document: string): string => document.replaceAll(UNFIT_FOR_YAML, unicodeEscape);

const CONTROL = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;
const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Shows line breaks, tabs and other control characters as escapes, so that a value can't pass for a row. */
export const escapeControls = (text: string): string =>
  text.replaceAll(CONTROL, (character) => SHORT_ESCAPES[character] ?? unicodeEscape(character));

/** zsh expands a word that begins with an equals sign. */
const PLAIN_WORD = /^(?!=)[\w./:=,@%+-]+$/;
const UNPRINTABLE = /(?![\n\t])[\p{Cc}\p{Bidi_Control}]/gu;

/** A terminal can't show these characters for copying, so the shell makes them from their bytes. */
const byPrintf = (character: string): string => {
  const bytes = [...new TextEncoder().encode(character)].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`);
  return `'"$(printf '${bytes.join('')}')"'`;
};

/** Quotes a word of a printed command, if a POSIX shell would otherwise read it differently. */
export const shellWord = (text: string): string =>
  PLAIN_WORD.test(text) ? text : `'${text.replaceAll("'", "'\\''").replaceAll(UNPRINTABLE, byPrintf)}'`;
