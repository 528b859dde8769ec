/**
 * Phase 1, parse: turns a text into SELECT statements, and refuses what no part of a statement may
 * hold. For example, this text
 *
 *   -- Spend by visits
 *   SELECT least(baskets, 3) AS visits, avg(spent)
 *   FROM (
 *     SELECT subject, count(DISTINCT basket) AS baskets, sum(spend) AS spent
 *     FROM purchase(vaults => 'region=north')
 *     WHERE category LIKE '%EE%'
 *     GROUP BY subject
 *   ) people
 *   GROUP BY 1 ORDER BY 2 DESC
 *
 * gives one statement. Its tree is written here as SQL again:
 *
 *   title: Spend by visits
 *   choices: [{"labels":["region=north"]}]
 *   select: SELECT LEAST(baskets, 3) AS visits, avg(spent) FROM (
 *             SELECT subject, count(DISTINCT basket) AS baskets, sum(spend) AS spent
 *             FROM purchase WHERE category LIKE '%EE%' GROUP BY subject
 *           ) AS people GROUP BY 1 ORDER BY 2 DESC
 *
 * The choice of Vaults has left the tree, so all later phases read plain PostgreSQL.
 */
import type { FuncCall, Node, ScanToken, SelectStmt } from 'libpg-query';
import { ifSettable, mention, msg, nearestName, type Message, type Note } from '@scs/protocol/core';
import { MAX_SQL_TEXT_LENGTH } from '@scs/protocol/sql';
import { PostgresError, type Postgres } from '../postgres/postgres.ts';
import { as, findAll, functionName, lastName, locationOf, walk } from '../postgres/syntax-tree.ts';
import { Refusal, tooLongText } from '../refusal.ts';
import { equivalentOf } from './other-dialects.ts';
import { withoutShorthands } from './shorthands.ts';
import { takeChoices, type TableChoices } from './vault-choice.ts';
import { hasFindings } from './findings.ts';

export interface ParsedStatement {
  readonly select: SelectStmt;
  /** With the comments before it and its findings, and without its semicolon. */
  readonly text: string;
  /** The last line comment before the statement. */
  readonly title: string | undefined;
  readonly tokens: readonly ScanToken[];
  readonly choices: TableChoices;
  readonly warnings?: readonly Note[];
}

const MAX_PARENTHESES = 50;
const MAX_TREE_DEPTH = 400;

const SYNTAX_HINTS: readonly (readonly [RegExp, string])[] = [
  [/`/, 'Write names bare or in double quotes.'],
  [/\bselect\s+top\b/i, 'Write LIMIT at the end in place of TOP.'],
  [/\bgroup\s+by\s+all\b/i, 'List the columns, as in GROUP BY 1, 2.'],
  [/\bqualify\b/i, 'Put the window into a subquery, and its condition into WHERE.'],
  [/\binterval\s+\d/i, "Write an interval in quotes, as in interval '7 days'."],
];
export const CLOCK_FUNCTIONS = /^(now|transaction_timestamp|statement_timestamp)$/;
const NO_CLOCK =
  "A signed statement must mean the same at any time and for any user. Write current_date, or a day such as DATE '2017-01-31'.";

/** Other dialects write date_trunc(day, WEEK) or date_trunc(day, 'week'). */
const hasPeriodLast = (call: FuncCall): boolean => {
  const last = functionName(call) === 'date_trunc' ? call.args?.at(-1) : undefined;
  const [first] = call.args ?? [];
  const word = as('A_Const', last)?.sval?.sval ?? lastName(as('ColumnRef', last)?.fields);
  return !as('A_Const', first) && /^(day|week|month|quarter|year)$/i.test(word);
};

/** The value whose percentile the call takes, if it takes one. */
const rankedIn = (call: FuncCall): Node | undefined => {
  if (functionName(call) === 'sample_median') return call.args?.[0];
  return functionName(call).startsWith('percentile_') ? as('SortBy', call.agg_order?.[0])?.node : undefined;
};
const MISPLACED_BINS =
  'binned() chooses the bins of a percentile, as in percentile_cont(0.5) WITHIN GROUP (ORDER BY binned(x)). To group by bands, write width_bucket.';

const checkFunctions = (select: SelectStmt, { functions }: Postgres): void => {
  const calls = findAll('FuncCall', select);
  const ranked = new Set(calls.map((call) => as('FuncCall', rankedIn(call))));
  for (const call of calls) {
    const name = functionName(call);
    if (CLOCK_FUNCTIONS.test(name)) throw new Refusal('SqlUnsupported', NO_CLOCK, call.location);
    if (functions.get(name) === 'volatile')
      throw new Refusal(
        'SqlUnsupported',
        `${name}() gives another result each time, or has effects. Leave it out.`,
        call.location,
      );
    if (hasPeriodLast(call))
      throw new Refusal('SqlInvalid', "Name the period first and in quotes, as in date_trunc('week', day).", call);
    if (name === 'binned' && !(call.args && ranked.has(call))) throw new Refusal('SqlInvalid', MISPLACED_BINS, call);
    if (name === 'binned' || functions.has(name)) continue;
    const instead = equivalentOf(name) ?? nearestName(name, [...functions.keys()]);
    const hint = instead === undefined ? "Use PostgreSQL's functions." : `Write ${instead}.`;
    throw new Refusal('SqlUnknownName', `PostgreSQL has no function ${name}(). ${hint}`, call.location);
  }
};

const FORBIDDEN: Readonly<Record<string, string>> = {
  SQLValueFunction: NO_CLOCK,
  ParamRef: 'A statement has no parameters. Write the value itself.',
  RangeTableSample: 'Every answer is over all people who consent. Leave out TABLESAMPLE.',
  intoClause: 'Tables can only be read. Leave out INTO, and save the answer with -o csv.',
  lockingClause: 'Tables can only be read. Leave out FOR UPDATE and FOR SHARE.',
};

/** A cast such as 'today'::date reads the clock. */
const CLOCK_WORD = /^\s*(now|today|tomorrow|yesterday)\s*$/i;

const checkNodes = (select: SelectStmt): void => {
  for (const node of walk(select)) {
    for (const [key, content] of Object.entries(node)) {
      if (Object.hasOwn(FORBIDDEN, key)) throw new Refusal('SqlUnsupported', FORBIDDEN[key]!, locationOf(content));
      if (/^(Insert|Update|Delete|Merge)Stmt$/.test(key))
        throw new Refusal('SqlUnsupported', 'Only SELECT can be asked.', node);
    }
    const castText = as('A_Const', as('TypeCast', node)?.arg)?.sval?.sval ?? '';
    if (CLOCK_WORD.test(castText)) throw new Refusal('SqlUnsupported', NO_CLOCK, node);
  }
};

const TOO_DEEP = 'The statement is nested too deeply. Name its steps with WITH, and write long chains as IN (...).';

/** Refuses a tree that is too deep. It uses no recursion, so that all later steps safely can. */
const checkDepth = (statement: object): void => {
  let level = [statement];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > MAX_TREE_DEPTH) throw new Refusal('SqlTooLarge', TOO_DEEP, undefined);
    level = level.flatMap((node) =>
      Object.values(node).filter((child): child is object => typeof child === 'object' && child !== null),
    );
  }
};

const checkParentheses = (tokens: readonly ScanToken[]): void => {
  let depth = 0;
  for (const { text, start } of tokens) {
    if (text === '(') depth++;
    if (text === ')') depth--;
    if (depth > MAX_PARENTHESES) throw new Refusal('SqlTooLarge', TOO_DEEP, start);
  }
};

const syntaxRefusal = ({ message, position = 0 }: PostgresError, text: string): Refusal => {
  if (/stack depth|memory exhausted/.test(message)) return new Refusal('SqlTooLarge', TOO_DEEP, 0);
  const hint = SYNTAX_HINTS.find(([pattern]) => pattern.test(text))?.[1] ?? "The dialect is PostgreSQL's.";
  const offset = Buffer.byteLength(Array.from(text).slice(0, position).join(''));
  return new Refusal('SqlInvalid', `There is a problem with the syntax: ${message.slice(0, 200)}. ${hint}`, offset);
};

export const isComment = ({ tokenName }: ScanToken): boolean => tokenName.endsWith('_COMMENT');

/** Replaces a byte order mark. It has three bytes, so three spaces keep every offset. */
const withoutMark = (text: string): string => text.replace(/^\uFEFF/, '   ');

/** Parses a text, and checks that its trees are shallow enough to walk. Throws Refusal. */
export const parseTrees = (
  given: string,
  postgres: Postgres,
): { trees: ReturnType<Postgres['parse']>; tokens: readonly ScanToken[] } => {
  const text = withoutMark(given);
  if (text.length > MAX_SQL_TEXT_LENGTH) throw new Refusal('SqlTooLarge', tooLongText(text), MAX_SQL_TEXT_LENGTH);
  const control = text.search(/(?![\t\n\r])\p{Cc}/u);
  if (control >= 0)
    throw new Refusal('SqlInvalid', 'Remove this control character.', Buffer.byteLength(text.slice(0, control)));
  try {
    const trees = text.trim() === '' ? [] : postgres.parse(text);
    if (trees.length === 0) throw new Refusal('SqlInvalid', 'There is no statement. Write a SELECT.', 0);
    const tokens = postgres.scan(text);
    checkParentheses(tokens);
    for (const { stmt = {} } of trees) checkDepth(as('SelectStmt', stmt) ?? stmt);
    return { trees, tokens };
  } catch (error) {
    throw error instanceof PostgresError ? syntaxRefusal(error, text) : error;
  }
};

const hintForOtherStatement = (statement: Node | undefined): Message => {
  if (as('ExplainStmt', statement)) return msg`Leave out EXPLAIN${ifSettable(msg`, and add ${mention('explain')}`)}.`;
  if (as('VariableSetStmt', statement))
    return 'Leave out SET. Tables are found without their schema, and the time zone is UTC.';
  return 'Write a SELECT with aggregates.';
};

const commentsBefore = (first: ScanToken, tokens: readonly ScanToken[]): ScanToken[] => {
  const earlier = tokens.filter((token) => token.start < first.start);
  return earlier.slice(earlier.findLastIndex((token) => !isComment(token)) + 1);
};

/** The comment that holds the answers of preliminary Tasks, if it follows this token. */
const findingsAfter = (last: ScanToken, tokens: readonly ScanToken[]): ScanToken | undefined => {
  const next = tokens[tokens.indexOf(last) + 1];
  return next?.tokenName === 'C_COMMENT' && hasFindings(next.text) ? next : undefined;
};

const lineCommentText = (comment: ScanToken | undefined): string | undefined =>
  /^--\s*(.+)/.exec(comment?.text ?? '')?.[1]?.trim();

/** Parses and checks each SELECT of a text. Throws Refusal. */
export const parseStatements = (text: string, postgres: Postgres): ParsedStatement[] => {
  const { trees, tokens: allTokens } = parseTrees(text, postgres);
  const bytes = Buffer.from(withoutMark(text));
  return trees.map(({ stmt, stmt_location: start = 0, stmt_len: length }) => {
    const end = length ? start + length : bytes.length;
    const tokens = allTokens.filter((token) => token.start >= start && token.start < end && !isComment(token));
    const { tree: select, choices } = takeChoices(as('SelectStmt', stmt));
    if (!select) {
      const hint = hintForOtherStatement(stmt);
      throw new Refusal('SqlUnsupported', msg`Only SELECT can be asked. ${hint}`, tokens[0]?.start);
    }
    checkNodes(select);
    checkFunctions(select, postgres);
    const comments = commentsBefore(tokens[0]!, allTokens);
    const first = comments[0] ?? tokens[0]!;
    const last = findingsAfter(tokens.at(-1)!, allTokens) ?? tokens.at(-1)!;
    return {
      select: withoutShorthands(select),
      text: bytes.toString('utf8', first.start, last.end),
      title: lineCommentText(comments.at(-1)),
      tokens,
      choices,
    };
  });
};
