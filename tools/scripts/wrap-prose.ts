/**
 * Wraps the paragraphs of a Markdown page that have a line too long. All else stays as it is, so an
 * edit of one paragraph never changes another.
 */
import { format } from 'oxfmt';

const WIDTH = 100;
const LONGEST_LINE = 120;

/** The indentation, quotation marks and list markers before a line's text. */
const MARKER = /^(?: *(?:>|(?:[-*+]|\d+[.)])(?= )))* */;
/** A blank line, a heading, a table's row, a rule, HTML or a link's definition. */
const NOT_PROSE = /^($|#+ |\||[-=]{3,}$|<\/?[a-z]+[ >]|\[[^\]]+\]: )/;

interface Paragraph {
  /** The text before the paragraph on its first line, such as `- ` or `> 1. `. */
  readonly marker: string;
  readonly lines: string[];
}

/** Splits a page into paragraphs, and the single lines that belong to none. */
const partsOf = (page: string): (Paragraph | string)[] => {
  const parts: (Paragraph | string)[] = [];
  let closer: string | undefined;
  for (const line of page.split('\n')) {
    const marker = MARKER.exec(line)![0];
    const text = line.slice(marker.length);
    const opener = /^(`{3,}(?!.*`)|~{3,}|<!--)/.exec(text)?.[0];
    const last = parts.at(-1);
    if (closer !== undefined) {
      if (text.includes(closer)) closer = undefined;
      parts.push(line);
    } else if (opener !== undefined) {
      if (!text.includes('-->')) closer = opener.replace('<!--', '-->');
      parts.push(line);
    } else if (NOT_PROSE.test(text)) parts.push(line);
    else if (typeof last === 'object' && /^[ >]*$/.test(marker)) last.lines.push(line);
    else if (typeof last !== 'object' && marker.startsWith('    ')) parts.push(line);
    else parts.push({ marker, lines: [line] });
  }
  return parts;
};

const wrapParagraph = async ({ marker, lines }: Paragraph): Promise<string> => {
  const original = lines.join('\n');
  if (lines.every((line) => line.length <= LONGEST_LINE)) return original;
  const bare = original.slice(marker.length).replaceAll(/\n[ >]*/g, '\n');
  const { code } = await format('paragraph.md', bare, { proseWrap: 'always', printWidth: WIDTH - marker.length });
  // The formatter also respells emphasis and escapes, so only its white space is taken.
  const words = bare.split(/\s+/);
  const gaps = code.trim().match(/\s+/g) ?? [];
  if (gaps.length !== words.length - 1) return original;
  const indent = marker.replaceAll(/[^>]/g, ' ');
  return marker + words.map((word, i) => word + (gaps[i] ?? '').replace('\n', `\n${indent}`)).join('');
};

export const wrapProse = async (page: string): Promise<string> => {
  const parts = partsOf(page).map(async (part) => (typeof part === 'string' ? part : wrapParagraph(part)));
  return (await Promise.all(parts)).join('\n');
};
