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

/** Also matches a block comment or a literal that is not closed yet. */
const COMMENT_OR_LITERAL = /--.*|\/\*[^]*?(?:\*\/|$)|'(?:[^']|'')*'?/g;
const CLOSED_LITERAL = /^'(?:[^']|'')*'$/;
/** Captures the column in a text that ends in `column =` or inside `column IN (`. */
const COMPARED = /(\w+)"?\s*(?:=|<>|!=|\s(?:NOT\s+)?IN\s*\((?:\s*'(?:[^']|'')*'\s*,)*)\s*$/i;
/** Captures the part of a table's name that follows FROM or JOIN, such as `shop.`. */
const TABLE_PREFIX = /\b(?:FROM|JOIN)\s+([\w.]*)$/i;
/** The FROM of `extract(year FROM` or `IS DISTINCT FROM` takes no table. */
const FROM_WITHOUT_TABLE = /\b(?:extract\s*\(\s*\w+|DISTINCT)\s+FROM\s+$/i;
const BEFORE_ALIAS = /\bAS\s+$/i;
/** A literal, a quoted name, a word with dots, or else one sign. */
const FIRST_TOKEN = /^(?:'(?:[^'\n]|'')*'|"[^"\n]*"|[\w.]+|\S)/u;
/** Patterns that end at the cursor see only this much, so that a long report stays quick. */
const LOOKBEHIND_CHARS = 1000;

/** Returns the columns of the tables that the text names, or of all tables if it names none. */
const columnsIn = (text: string, tables: readonly TableView[]): ColumnView[] => {
  const words = new Set(text.toLowerCase().match(/\w+/g));
  const named = tables.filter(({ name }) => words.has(name.split('.').at(-1)!));
  const candidates = (named.length > 0 ? named : tables).flatMap(({ columns }) => columns);
  return [...new Map(candidates.map((column) => [column.name, column])).values()];
};

interface Typing {
  /** The word or the open literal that ends at the cursor. It may be empty. */
  readonly word: string;
  readonly isLiteral: boolean;
  /** The text in front of the word. */
  readonly before: string;
}

const commentOrLiteralAt = (text: string, cursor: number): string | undefined => {
  const last = [...text.slice(0, cursor).matchAll(COMMENT_OR_LITERAL)].at(-1);
  return last && last.index + last[0].length === cursor ? last[0] : undefined;
};

/** Undefined in a comment and right after a closed literal, where nothing is suggested. */
const typingAt = (text: string, cursor: number): Typing | undefined => {
  const token = commentOrLiteralAt(text, cursor);
  const isLiteral = token !== undefined && token.startsWith("'") && !CLOSED_LITERAL.test(token);
  if (token !== undefined && !isLiteral) return undefined;
  const recentText = text.slice(Math.max(0, cursor - LOOKBEHIND_CHARS), cursor);
  const word = token ?? /\w*$/.exec(recentText)![0];
  return { word, isLiteral, before: recentText.slice(0, recentText.length - word.length) };
};

const valueSuggestion = (value: string): Suggestion => ({ label: literalOf(value), sortText: value, type: 'value' });
const tableSuggestion = ({ sqlName, description }: TableView): Suggestion => ({
  label: sqlName,
  type: 'table',
  info: description,
});
const columnSuggestion = (column: ColumnView): Suggestion => ({
  label: column.sqlName,
  type: 'column',
  detail: typeOf(column),
  info: column.description,
  boost: 1,
});

/** Without `explicit`, keywords and columns are offered only once a word is begun. */
export const suggestionsAt = (
  text: string,
  cursor: number,
  tables: readonly TableView[],
  explicit = false,
): Suggestions | undefined => {
  const typing = typingAt(text, cursor);
  if (!typing) return undefined;
  const { word, isLiteral, before } = typing;
  const from = cursor - word.length;
  const columns = columnsIn(text, tables);

  // After a comparison, suggest the column's values.
  const compared = COMPARED.exec(before)?.[1]?.toLowerCase();
  const values = columns.find(({ name }) => name === compared)?.values;
  if (values && (isLiteral || word === '')) {
    const replacesClosingQuote = isLiteral && text[cursor] === "'";
    return { from, to: replacesClosingQuote ? cursor + 1 : cursor, options: values.map(valueSuggestion) };
  }
  if (isLiteral) return undefined;

  // After FROM or JOIN, suggest tables.
  const prefix = TABLE_PREFIX.exec(before)?.[1];
  if (prefix !== undefined && !FROM_WITHOUT_TABLE.test(before))
    return { from: from - prefix.length, to: cursor, options: tables.map(tableSuggestion) };

  // Otherwise suggest columns and keywords, except in a number or an alias.
  if (word === '' && !explicit) return undefined;
  if (/^\d/.test(word) || BEFORE_ALIAS.test(before)) return undefined;
  return { from, to: cursor, options: [...columns.map(columnSuggestion), ...WORDS] };
};

/** The end of the word, literal or sign at which a refusal points. */
export const endOfToken = (text: string, position: number): number =>
  position + (FIRST_TOKEN.exec(text.slice(position))?.[0].length ?? 0);
