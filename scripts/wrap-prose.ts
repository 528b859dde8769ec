/**
 * Wraps the paragraphs of a Markdown page that have a line too long. All else stays as it is, so an
 * edit of one paragraph never changes another. Prettier finds the paragraphs and the line breaks.
 */
import { format, type ParserOptions } from 'prettier';
import { parsers } from 'prettier/plugins/markdown';

const WIDTH = 100;
const LONGEST_LINE = 120;

interface MarkdownNode {
  readonly type: string;
  readonly children?: readonly MarkdownNode[];
  readonly position: { readonly start: { readonly offset: number }; readonly end: { readonly offset: number } };
}

const paragraphsOf = (node: MarkdownNode): MarkdownNode[] =>
  node.type === 'paragraph' ? [node] : (node.children ?? []).flatMap(paragraphsOf);

const hasLongLine = (text: string): boolean => text.split('\n').some((line) => line.length > LONGEST_LINE);

/** `marker` is the text before the paragraph on its first line, such as `- ` or `> 1. `. */
const wrapParagraph = async (paragraph: string, marker: string): Promise<string> => {
  const bare = paragraph.replaceAll(/\n[ >]*/g, '\n');
  const wrapped = await format(bare, { parser: 'markdown', proseWrap: 'always', printWidth: WIDTH - marker.length });
  // Prettier also respells emphasis and escapes, so only its white space is taken.
  const words = bare.split(/\s+/);
  const gaps = wrapped.trim().match(/\s+/g) ?? [];
  if (gaps.length !== words.length - 1) return paragraph;
  const indent = marker.replaceAll(/[^>]/g, ' ');
  return words.map((word, i) => word + (gaps[i] ?? '').replace('\n', `\n${indent}`)).join('');
};

export const wrapProse = async (page: string): Promise<string> => {
  if (!hasLongLine(page)) return page;
  const tree = (await parsers.markdown.parse(page, {} as ParserOptions)) as MarkdownNode;
  let result = page;
  // The last comes first, so that the offsets of the others still hold.
  for (const { position } of paragraphsOf(tree).toReversed()) {
    const { start, end } = position;
    const marker = page.slice(page.lastIndexOf('\n', start.offset) + 1, start.offset);
    const paragraph = page.slice(start.offset, end.offset);
    if (hasLongLine(marker + paragraph))
      result = result.slice(0, start.offset) + (await wrapParagraph(paragraph, marker)) + result.slice(end.offset);
  }
  return result;
};
