import { expect, test } from 'vitest';
import { wrapProse } from './wrap-prose.ts';

/** Each word takes ten columns with its space. */
const words = (count: number): string => Array.from({ length: count }, () => 'ninechars').join(' ');
const LINK = `[a link](${'folder/'.repeat(20)}page.md)`;

test.each([
  ['a paragraph', words(13), `${words(10)}\n${words(3)}`],
  ['an item of a list', `- ${words(13)}\n- b`, `- ${words(9)}\n  ${words(4)}\n- b`],
  ['a list in a quotation', `> 1. ${words(13)}\n>    b`, `> 1. ${words(9)}\n>    ${words(4)} b`],
  ['code in a line', `${words(9)} \`make  quick\` ${words(3)}`, `${words(9)}\n\`make  quick\` ${words(3)}`],
  ['emphasis and signs', `*ninech* 2 * 3 a_b ${words(12)}`, `*ninech* 2 * 3 a_b ${words(8)}\n${words(4)}`],
  ['a dash that would start a list', `${words(10)} - ${words(3)}`, `${words(9)}\nninechars - ${words(3)}`],
  ['a long link', `See ${LINK}`, `See\n${LINK}`],
])('%s is wrapped, once', async (_, before, after) => {
  const page = (text: string): string => `# Title\n\nShort\nlines.\n\n${text}\n`;
  expect(await wrapProse(page(before))).toBe(page(after));
  expect(await wrapProse(page(after))).toBe(page(after));
});

test.each([
  ['a line of 119 columns', words(12)],
  ['a heading', `# ${words(13)}`],
  ['a table', `| a |\n|---|\n| ${words(13)} |`],
  ['fenced code', `\`\`\`\n${words(13)}\n\`\`\``],
  ['indented code', `    ${words(13)}`],
  ['a comment', `<!-- ${words(13)} -->`],
])('%s stays', async (_, text) => {
  expect(await wrapProse(`${text}\n`)).toBe(`${text}\n`);
});
