/**
 * Wraps the paragraphs of a Markdown page that have a line too long. All else stays as it is, so an
 * edit of one paragraph never changes another.
 */
import { format } from 'oxfmt';

/** A paragraph is wrapped at `WIDTH` once one of its lines is longer than `LONGEST_LINE`. */
const WIDTH = 100;
const LONGEST_LINE = 120;

/** The indentation, quotation marks and list markers before a line's text. */
const MARKER = /^(?: *(?:>|(?:[-*+]|\d+[.)])(?= )))* */;
/** A blank line, a heading, a table's row, a rule, HTML or a link's definition. */
const NOT_PROSE = /^($|#+ |\||[-=]{3,}$|<\/?[a-z]+[ >]|\[[^\]]+\]: )/;
/** The fence of a code block, or the start of an HTML comment. */
const BLOCK_OPENER = /^(`{3,}(?!.*`)|~{3,}|<!--)/;
/** A marker that only indents or quotes, and so begins no list item. */
const CONTINUATION_MARKER = /^[ >]*$/;
const CODE_INDENT = '    ';

interface Paragraph {
  /** The text before the paragraph on its first line, such as `- ` or `> 1. `. */
  readonly marker: string;
  readonly lines: string[];
}

/** A paragraph, or a single line that belongs to none. */
type Part = Paragraph | string;

/** Adds a line of text to the paragraph before it, or begins a new part with it. */
const addTextLine = (parts: Part[], line: string, marker: string): void => {
  const previous = parts.at(-1);
  const followsParagraph = typeof previous === 'object';
  if (followsParagraph && CONTINUATION_MARKER.test(marker)) {
    previous.lines.push(line);
    return;
  }
  const isIndentedCode = !followsParagraph && marker.startsWith(CODE_INDENT);
  parts.push(isIndentedCode ? line : { marker, lines: [line] });
};

/** Returns the text that will end the block, or undefined if its first line ends it already. */
const closerOf = (opener: string, firstLine: string): string | undefined => {
  if (firstLine.includes('-->')) return undefined;
  return opener === '<!--' ? '-->' : opener;
};

const partsOf = (page: string): Part[] => {
  const parts: Part[] = [];
  // This is set inside a code block or an HTML comment.
  let awaitedCloser: string | undefined;
  for (const line of page.split('\n')) {
    const marker = MARKER.exec(line)![0];
    const text = line.slice(marker.length);
    if (awaitedCloser !== undefined) {
      if (text.includes(awaitedCloser)) awaitedCloser = undefined;
      parts.push(line);
      continue;
    }
    const opener = BLOCK_OPENER.exec(text)?.[0];
    if (opener !== undefined) {
      awaitedCloser = closerOf(opener, text);
      parts.push(line);
      continue;
    }
    if (NOT_PROSE.test(text)) parts.push(line);
    else addTextLine(parts, line, marker);
  }
  return parts;
};

/** Returns the paragraph without its marker, and without the later lines' indents and quotes. */
const bareText = ({ marker, lines }: Paragraph): string =>
  lines
    .join('\n')
    .slice(marker.length)
    .replaceAll(/\n[ >]*/g, '\n');

/** Later lines keep a marker's quotation marks, and have spaces in place of all else. */
const indentBelow = (marker: string): string => marker.replaceAll(/[^>]/g, ' ');

const wrapParagraph = async (paragraph: Paragraph): Promise<string> => {
  const { marker, lines } = paragraph;
  const original = lines.join('\n');
  if (lines.every((line) => line.length <= LONGEST_LINE)) return original;
  const text = bareText(paragraph);
  const formatted = await format('paragraph.md', text, { proseWrap: 'always', printWidth: WIDTH - marker.length });

  // The formatter also respells emphasis and escapes, so only its white space is taken.
  const words = text.split(/\s+/);
  const gaps: string[] = formatted.code.trim().match(/\s+/g) ?? [];
  if (gaps.length !== words.length - 1) return original;
  const lineBreak = `\n${indentBelow(marker)}`;
  const indentedGaps = gaps.map((gap) => gap.replace('\n', lineBreak));
  return marker + words.map((word, i) => word + (indentedGaps[i] ?? '')).join('');
};

export const wrapProse = async (page: string): Promise<string> => {
  const parts = partsOf(page).map(async (part) => (typeof part === 'string' ? part : wrapParagraph(part)));
  return (await Promise.all(parts)).join('\n');
};
