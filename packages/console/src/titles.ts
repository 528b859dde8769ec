/** Names questions for people. The page compiles this file too, so it imports no code. */

/** Stands for the key that a total of ROLLUP, CUBE or GROUPING SETS leaves out. */
export const TOTAL = '(total)';

export const humanize = (name: string): string => name.replaceAll('_', ' ');
export const capitalizeFirst = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** A statement without a comment is named after its columns, as in "Buyers by age group". */
export const titleOfColumns = (columns: readonly { readonly name: string; readonly noised: boolean }[]): string => {
  const names = (noised: boolean): string =>
    columns.flatMap((column) => (column.noised === noised ? [humanize(column.name)] : [])).join(', ');
  return capitalizeFirst([names(true), names(false)].filter(Boolean).join(' by '));
};

/** The comment that a text of SQL begins with. */
export const firstComment = (sql: string): string | undefined => /^\s*--[ \t]*(\S.*)/.exec(sql)?.[1]?.trim();
