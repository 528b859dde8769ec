/** Builds HTML and SVG. Every text is escaped, unless it is markup already. */

export interface Markup {
  readonly source: string;
}
export type Content = Markup | string | number | false | undefined | readonly Content[];

/** XML allows none of these, and an override of the direction would reverse the digits after it. */
const UNPRINTABLE = /(?![\t\n\r])[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}\u202A-\u202E\u2066-\u2069]/gu;
export const printable = (text: string): string => text.replaceAll(UNPRINTABLE, '\uFFFD');

const sourceOf = (content: Content): string => {
  if (content === false || content === undefined) return '';
  if (typeof content === 'object') return 'source' in content ? content.source : content.map(sourceOf).join('');
  return printable(String(content)).replaceAll(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
};

export const markup = (parts: TemplateStringsArray, ...contents: readonly Content[]): Markup => ({
  source: parts.map((part, i) => part + sourceOf(contents[i])).join(''),
});
