/**
 * The names in a statement, as far as they decide how files are read. The planner can't supply
 * them, because it needs the tables first.
 */
import { nearestName } from '@scs/protocol/core';
import { sqlNameOf } from '@scs/ingest';

const WORD = /[\p{L}\p{M}\d_]+/gu;
/**
 * Matches `SELECT *`, NATURAL and TABLE. A star that multiplies has an operand before it, and that
 * of count(*) a bracket.
 */
const ALL_COLUMNS = /(\b(select|distinct|all)|[.,])\s*\*|\*\s*(,|from\b)|\b(natural|table)\s/;
/** Matches a table that renames its columns, as `FROM visit v(a, b)`. */
const COLUMN_ALIASES =
  /(\bfrom|\bjoin|,)\s*[\w.]+(\s*\([^()]*=>[^()]*\))?\s+(as\s+)?(?!(using|in|on|as|where)\b)\w+\s*\([\w\s,]+\)/;
const COMMENT = /--.*|\/\*[^]*?\*\//g;
const QUOTED_NAME = /"([^"]+)"/g;
/** Captures the three parts of `[ONLY] [schema.]name`. */
const QUALIFIED_NAME = /(\bonly[\s(]+)?(?:(\w+)\.)*(\w+)/g;
/** Captures the two columns of `a = t.b`. */
const EQUALITY = /(\w+)\s*=\s*\w+\.([a-z]\w*)/g;

interface Wording {
  /** The statement in lower case and without double quotes. */
  readonly text: string;
  readonly words: Set<string>;
  readonly trialNames: ReadonlySet<string>;
  /** The pair of columns in each equality. */
  readonly compared: readonly (readonly string[])[];
}
type Question = (wording: Wording) => boolean;

/**
 * Lists the names that the statement's tables could have in a trial. There, a database's
 * "Order Items" is order_items, archive.orders may be archive_orders, and ONLY orders is
 * only_orders.
 */
const trialNamesIn = (statement: string): string[] => {
  const text = statement.replaceAll(QUOTED_NAME, (_, name: string) => ` ${sqlNameOf(name)} `).toLowerCase();
  const qualified = text.replaceAll(/\s*\.\s*/g, '.').matchAll(QUALIFIED_NAME);
  return [...qualified].flatMap(([, only, schema, name]) => {
    const names = schema ? [name!, `${schema}_${name}`] : [name!];
    return only ? [...names, ...names.map((one) => `only_${one}`)] : names;
  });
};

const wordingOf = (statement: string): Wording => {
  const text = statement.toLowerCase().replaceAll('"', '');
  return {
    // A literal may look like a comment, so both readings count.
    text: `${text};${text.replaceAll(COMMENT, ' ')}`,
    words: new Set(text.match(WORD)),
    trialNames: new Set(trialNamesIn(statement)),
    compared: [...text.matchAll(EQUALITY)].map((match) => match.slice(1)),
  };
};

/**
 * Answers questions about a statement, and remembers them. Files that were loaded for it can serve
 * another statement that gives the same answers.
 */
export class Mentions {
  /** Whether the tables and columns that the statement does not need may stay unread. */
  readonly isSelective: boolean;
  readonly isGiven: boolean;
  readonly #wording: Wording;
  readonly #answers = new Map<string, { readonly question: Question; readonly answer: boolean }>();

  constructor(statement = '', isSelective = false) {
    this.#wording = wordingOf(statement);
    this.isGiven = statement !== '';
    this.isSelective = isSelective && this.isGiven;
  }

  /** Answers a question about the statement, and records it for `holdFor`. */
  #ask(key: string, question: Question): boolean {
    const known = this.#answers.get(key);
    if (known) return known.answer;
    const answer = question(this.#wording);
    this.#answers.set(key, { question, answer });
    return answer;
  }

  names(name: string): boolean {
    return this.#ask(`names ${name}`, ({ words, trialNames }) => words.has(name.toLowerCase()) || trialNames.has(name));
  }

  /** Whether each of these names follows a FROM or a JOIN. */
  reads(...tables: readonly string[]): boolean {
    return this.#ask(`reads ${tables.join()}`, ({ text }) =>
      tables.every((table) => new RegExp(`\\b(from|join)\\s+${table}\\b`).test(text)),
    );
  }

  /** Whether one equality has these columns. */
  compares(...columns: readonly string[]): boolean {
    return this.#ask(`compares ${columns.join()}`, ({ compared }) =>
      compared.some((pair) => columns.every((name) => pair.includes(name))),
    );
  }

  /** Columns can be used unnamed: by a star, a natural join, or aliases as in `visit v(a, b)`. */
  needsAllColumns(): boolean {
    return !this.isSelective || this.#ask('all', ({ text }) => ALL_COLUMNS.test(text) || COLUMN_ALIASES.test(text));
  }

  /** The names that an unknown word may be a misspelling of. */
  nearMisses(known: readonly string[]): string[] {
    return [...this.#wording.words.difference(new Set(known))].flatMap((word) => nearestName(word, known) ?? []);
  }

  /** Whether the files would be read in the same way for another statement. */
  holdFor(statement: string): boolean {
    const other = wordingOf(statement);
    return [...this.#answers.values()].every(({ question, answer }) => question(other) === answer);
  }
}
