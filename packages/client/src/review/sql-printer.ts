/** Prints another party's SQL as PostgreSQL reads it: from its parse tree, and without comments. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { tablesOf } from '@scs/protocol/sql';
import { isComment } from '@scs/planner';
import { haveSameTree, type Postgres } from '@scs/planner/postgres';
import { asciiTwin, markBeyondAscii, markInvisible, markQuoted } from '@scs/planner/marks';

type Statement = ReturnType<Postgres['parse']>[number];

const SELECT = 'SELECT ';
/** Matches a 'text' or a "name", in which a doubled quote stands for one. */
const QUOTED = /'(?:[^']|'')*'|"(?:[^"]|"")*"/g;

/** Its methods throw PostgresError for a text that does not parse. */
export class SqlPrinter {
  readonly #postgres: Postgres;
  readonly #names: ReadonlySet<string>;
  readonly #values: ReadonlySet<string>;

  /** The owner has accepted the catalogue's names and values, so none counts as a lookalike. */
  constructor(catalogue: Catalogue, postgres: Postgres) {
    const tables = tablesOf(catalogue);
    const columns = tables.flatMap((table) => table.columns);
    this.#postgres = postgres;
    this.#names = new Set([...tables, ...columns].flatMap(({ name }) => name.split('.')));
    this.#values = new Set(columns.flatMap(({ values = [] }) => values));
  }

  /** Returns one line for each statement. */
  statements(text: string): string[] {
    return this.#postgres.parse(text).map((statement) => this.#marked(this.#printed(statement, text)));
  }

  statement(text: string): string {
    return this.statements(text).join('; ');
  }

  condition(text: string): string {
    return this.statement(`${SELECT}(${text})`).slice(SELECT.length);
  }

  /**
   * Deparses a statement, or falls back to its tokens. No fault of the deparser may change what an
   * owner reads, so its text is parsed again.
   */
  #printed(statement: Statement, text: string): string {
    const { stmt, stmt_location: start = 0, stmt_len: length } = statement;
    const deparsed = this.#postgres.deparse(stmt!);
    const written = Buffer.from(text).toString('utf8', start, length ? start + length : undefined);
    return haveSameTree(deparsed, written, this.#postgres) ? deparsed : this.#fromTokens(written);
  }

  /** Keeps the statement's own words, and writes each name and text in its plain form. */
  #fromTokens(text: string): string {
    const bytes = Buffer.from(text);
    const tokens = this.#postgres.scan(text).filter((token) => !isComment(token));
    const words = tokens.map(({ start, end }, i) => {
      const space = i > 0 && start > tokens[i - 1]!.end ? ' ' : '';
      const word = bytes.toString('utf8', start, end);
      // Only a token with a quote, a dollar sign or a non-ASCII character needs rewriting.
      if (!/['"$\P{ASCII}]/u.test(word)) return space + word;
      return space + this.#postgres.deparse(this.#postgres.parse(SELECT + word)[0]!.stmt!).slice(SELECT.length);
    });
    return words.join('');
  }

  /**
   * Marks invisible and lookalike characters in quoted names and texts. Both ways of printing put
   * all that is not ASCII between quotes.
   */
  #marked(sql: string): string {
    const words = new Set(sql.match(/\w+/g));
    return sql.replaceAll(QUOTED, (quoted) => {
      const quote = quoted.charAt(0);
      const isName = quote === '"';
      const content = quoted.slice(1, -1).replaceAll(quote + quote, quote);
      if ((isName ? this.#names : this.#values).has(content)) return markInvisible(quoted);
      const twin = asciiTwin(content);
      const passesForAnother = twin !== undefined && (!isName || this.#names.has(twin) || words.has(twin));
      return markQuoted(passesForAnother ? markBeyondAscii(quoted) : quoted);
    });
  }
}
