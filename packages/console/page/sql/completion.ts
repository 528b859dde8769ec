/** Suggests tables, columns, their values and keywords at a place in SQL. It needs no browser. */
import type { ColumnView, TableView } from '../../src/api-sql.ts';

export interface Suggestion {
  readonly label: string;
  readonly type: 'table' | 'column' | 'value' | 'function' | 'keyword';
  readonly detail?: string;
  readonly info?: string;
  readonly boost?: number;
  readonly sortText?: string;
}
/** A suggestion replaces the text from `from` to `to`. */
export interface Suggestions {
  readonly from: number;
  readonly to: number;
  readonly options: readonly Suggestion[];
}

/** These lists hold what can be asked, which is a small part of PostgreSQL's words. */
const KEYWORDS =
  'SELECT,FROM,WHERE,GROUP BY,HAVING,ORDER BY,LIMIT,WITH,AS,AND,OR,NOT,IN,EXISTS,BETWEEN,LIKE,IS NULL,IS NOT NULL,CASE,WHEN,THEN,ELSE,END,DISTINCT,FILTER,OVER,PARTITION BY,WITHIN GROUP,JOIN,ON,USING,UNION,INTERSECT,EXCEPT,ROLLUP,CUBE,DESC';
const FUNCTIONS =
  'count,sum,avg,min,max,stddev,variance,corr,percentile_cont,percentile_disc,bool_or,bool_and,date_trunc,extract,to_char,width_bucket,coalesce,least,greatest,round,floor';
const WORDS: readonly Suggestion[] = [
  ...KEYWORDS.split(',').map((label): Suggestion => ({ label, type: 'keyword' })),
  ...FUNCTIONS.split(',').map((label): Suggestion => ({ label, type: 'function' })),
];

export const literalOf = (value: string): string => `'${value.replaceAll("'", "''")}'`;
export const typeOf = ({ type, unit }: ColumnView): string => (unit === undefined ? type : `${type}, ${unit}`);

const COMMENT_OR_LITERAL = /--.*|\/\*[^]*?(?:\*\/|$)|'(?:[^']|'')*'?/g;
const CLOSED_LITERAL = /^'(?:[^']|'')*'$/;
/** Captures the column in a text that ends in `column =` or inside `column IN (`. */
const COMPARED = /(\w+)"?\s*(?:=|<>|!=|\s(?:NOT\s+)?IN\s*\((?:\s*'(?:[^']|'')*'\s*,)*)\s*$/i;
/** Patterns that end at the cursor see only this much, so that a long report stays quick. */
const LOOKBEHIND_CHARS = 1000;

/** Returns the columns of the tables that the text names, or of all tables if it names none. */
const columnsIn = (text: string, tables: readonly TableView[]): ColumnView[] => {
  const words = new Set(text.toLowerCase().match(/\w+/g));
  const named = tables.filter(({ name }) => words.has(name.split('.').at(-1)!));
  const candidates = (named.length > 0 ? named : tables).flatMap(({ columns }) => columns);
  return [...new Map(candidates.map((column) => [column.name, column])).values()];
};

/** Without `explicit`, keywords and columns are offered only once a word is begun. */
export const suggestionsAt = (
  text: string,
  cursor: number,
  tables: readonly TableView[],
  explicit = false,
): Suggestions | undefined => {
  // Suggest nothing in a comment, or right after a closed literal.
  const last = [...text.slice(0, cursor).matchAll(COMMENT_OR_LITERAL)].at(-1);
  const commentOrLiteral = last && last.index + last[0].length === cursor ? last[0] : undefined;
  if (commentOrLiteral !== undefined && (!commentOrLiteral.startsWith("'") || CLOSED_LITERAL.test(commentOrLiteral)))
    return undefined;
  const recentText = text.slice(Math.max(0, cursor - LOOKBEHIND_CHARS), cursor);
  const word = commentOrLiteral ?? /\w*$/.exec(recentText)![0];
  const from = cursor - word.length;
  const before = recentText.slice(0, recentText.length - word.length);
  const columns = columnsIn(text, tables);

  // After a comparison, suggest the column's values.
  const compared = COMPARED.exec(before)?.[1]?.toLowerCase();
  const values = columns.find(({ name }) => name === compared)?.values;
  if (values && (commentOrLiteral !== undefined || word === '')) {
    const options = values.map((value): Suggestion => ({ label: literalOf(value), sortText: value, type: 'value' }));
    return { from, to: commentOrLiteral !== undefined && text[cursor] === "'" ? cursor + 1 : cursor, options };
  }
  if (commentOrLiteral !== undefined) return undefined;

  // After FROM or JOIN, suggest tables. The FROM of extract or IS DISTINCT FROM takes none.
  const schema = /\b(?:FROM|JOIN)\s+([\w.]*)$/i.exec(before)?.[1];
  if (schema !== undefined && !/\b(?:extract\s*\(\s*\w+|DISTINCT)\s+FROM\s+$/i.test(before)) {
    const options = tables.map(({ sqlName, description }): Suggestion => ({
      label: sqlName,
      type: 'table',
      info: description,
    }));
    return { from: from - schema.length, to: cursor, options };
  }
  // Otherwise suggest columns and keywords, except in a number or an alias.
  if ((word === '' && !explicit) || /^\d/.test(word) || /\bAS\s+$/i.test(before)) return undefined;
  const options = columns.map((column): Suggestion => ({
    label: column.sqlName,
    type: 'column',
    detail: typeOf(column),
    info: column.description,
    boost: 1,
  }));
  return { from, to: cursor, options: [...options, ...WORDS] };
};

/** The end of the word, literal or sign at which a refusal points. */
export const endOfToken = (text: string, position: number): number =>
  position + (/^(?:'(?:[^'\n]|'')*'|"[^"\n]*"|[\w.]+|\S)/u.exec(text.slice(position))?.[0].length ?? 0);
