/** The pieces of GitHub's Markdown that the reference pages are made of. */
import { wrapped } from '../../../protocol/scripts/wrapped.ts';

export const code = (text: string): string => `\`${text}\``;

export const codeBlock = (language: string, text: string): string => `\`\`\`${language}\n${text}\n\`\`\``;

/** Code that the text marks itself, flags, environment variables and paths of fields. */
const CODE = /(`[^`]+`|(?<![\w-])--[a-z][a-z-]*|\$[A-Z][A-Z_]+|\b(?:spec|status|policy)(?:\.[a-z]\w*)+)/;

/**
 * Turns plain text into Markdown that shows the same characters, so that `<name>` is no HTML tag.
 */
export const prose = (text: string): string =>
  text
    .split(CODE)
    .map((part, i) => {
      if (i % 2 === 1) return part.startsWith('`') ? part : code(part);
      return part.replaceAll(/[\\*<[\]$~]|(?<!\w)_|_(?!\w)/g, '\\$&');
    })
    .join('');

/** Ends the text with a full stop, unless it has a closing mark already. */
export const withFullStop = (text: string): string => (/[.?!]$/.test(text) ? text : `${text}.`);

/** Links to a heading of the same page, by the anchor that GitHub gives it. */
export const link = (text: string, heading: string): string =>
  `[${text}](#${heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-')})`;

export const bulletList = (items: readonly string[]): string =>
  items.map((item) => `- ${wrapped(item).replaceAll('\n', '\n  ')}`).join('\n');

export const table = (header: readonly string[], rows: readonly (readonly string[])[]): string =>
  [header, header.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|').replaceAll('\n', ' ')).join(' | ')} |`)
    .join('\n');

/** Joins paragraphs, headings and tables into a page that names its source. */
export const page = (source: string, blocks: readonly string[]): string =>
  `${[`<!-- Generated from ${source} by \`make generate\`. Do not edit. -->`, ...blocks].join('\n\n')}\n`;
