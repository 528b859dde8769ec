/** Seeded statements over generated tables, which nest joins, subqueries, windows and lookups. */
import { conditionOf, quoted, statementOf } from '../generate.ts';
import { seededRandom, type Random } from '../purchases.ts';
import type { ColumnKind, GeneratedTable } from './schemas.ts';

interface Column extends Pick<ColumnKind, 'type' | 'values' | 'isListed' | 'isLink'> {
  readonly sql: string;
  /** It is a table's own column, by which a person's rows can be grouped. */
  readonly isStored?: boolean;
}

/** The text of a FROM clause, and all that it offers. */
interface Rows {
  readonly from: string;
  readonly subject: string;
  readonly visit?: string | undefined;
  readonly columns: readonly Column[];
}

const isNumber = ({ type }: Column): boolean => type === 'bigint' || type === 'numeric';
const isTime = ({ type }: Column): boolean => type === 'date' || type === 'timestamp';
const areComparable = (a: Column, b: Column): boolean =>
  a.type === b.type || [isNumber, isTime].some((is) => is(a) && is(b));
const constant = ({ type }: Column, value: string): string =>
  type === 'text' ? quoted(value) : ['date', 'timestamp'].includes(type) ? `${type} '${value}'` : value;
const computed = (sql: string, type: Column['type'] = 'bigint'): Column => ({ sql, type, values: ['0', '1', '2'] });

class Generator {
  readonly #random: Random;
  readonly #tables: readonly GeneratedTable[];
  /** The table without people. */
  readonly #items: GeneratedTable | undefined;
  #aliases = 0;

  constructor(random: Random, tables: readonly GeneratedTable[]) {
    this.#random = random;
    this.#tables = tables.filter(({ subject }) => subject);
    this.#items = tables.find(({ subject }) => !subject);
  }

  statement(): string {
    const { pick, chance } = this.#random;
    const joined = this.#withItems(this.#joined(pick([0, 1, 1, 1, 1, 2]), 1));
    const nested = this.#withItems(chance(0.35) ? this.#subquery(joined) : joined);
    const rows = chance(0.15) ? this.#lookedUp(nested) : nested;
    const { columns, subject, visit } = rows;
    const own = (): string => this.#condition(columns);
    return statementOf(this.#random, {
      from: rows.from,
      numbers: [...columns.filter(isNumber).map(({ sql }) => sql), ...this.#spans(columns), '1'],
      conditions: [own, own, own, own, own, () => this.#correlated(rows)],
      groups: columns.flatMap((column) => this.#cells(column)),
      counts: ['*', '*', `DISTINCT ${subject}`, `DISTINCT ${visit ?? subject}`, pick(columns).sql],
    });
  }

  #table(): Rows {
    const { name, columns, isOnePerSubject, subject } = this.#random.pick(this.#tables);
    const alias = `r${this.#aliases++}`;
    return {
      from: `${name} ${alias}`,
      subject: `${alias}.${subject}`,
      visit: isOnePerSubject ? undefined : `${alias}.visit`,
      columns: Array.from(columns, ([column, kind]) => ({ ...kind, sql: `${alias}.${column}`, isStored: true })),
    };
  }

  /** The table without people and a link to it, for some of the rows that have one. */
  #itemsOf({ columns }: Rows) {
    const links = columns.filter(({ isLink, isStored }) => isLink && isStored);
    if (!this.#items || links.length === 0 || this.#random.chance(0.6)) return undefined;
    const alias = `r${this.#aliases++}`;
    const own = Array.from(this.#items.columns, ([column, kind]) => ({
      ...kind,
      sql: `${alias}.${column}`,
      isStored: true,
    }));
    return {
      from: `${this.#items.name} ${alias}`,
      key: `${alias}.id`,
      link: this.#random.pick(links).sql,
      columns: own,
    };
  }

  #withItems(rows: Rows): Rows {
    const items = this.#itemsOf(rows);
    if (!items) return rows;
    const columns = [...rows.columns, ...items.columns];
    const equal = `${items.key} = ${items.link}`;
    const narrow = (): string => `${equal} AND ${this.#condition(columns)}`;
    const on = this.#random.pick([equal, equal, narrow(), `${narrow()} OR ${narrow()}`]);
    return { ...rows, from: `${rows.from} ${this.#random.pick(['', 'LEFT'])} JOIN ${items.from} ON ${on}`, columns };
  }

  #joined(joins: number, depth: number): Rows {
    const { pick, chance } = this.#random;
    const side = (): Rows =>
      depth > 0 && chance(0.25) ? this.#subquery(this.#joined(Number(chance(0.2)), depth - 1)) : this.#table();
    if (joins === 0) return side();
    const left = this.#joined(joins - 1, depth);
    const right = side();
    const columns = [...left.columns, ...right.columns];
    const kind = pick(['', '', '', 'LEFT', 'LEFT', ...(joins === 1 ? ['RIGHT', 'FULL'] : [])]);
    if (kind === 'FULL') {
      const from = `${left.from} FULL JOIN ${right.from} ON ${left.subject} = ${right.subject}`;
      return { from, subject: `coalesce(${left.subject}, ${right.subject})`, columns };
    }
    const { subject, visit } = kind === 'RIGHT' ? right : left;
    return { from: `${left.from} ${kind} JOIN ${right.from} ON ${this.#link(left, right)}`, subject, visit, columns };
  }

  /** A condition that matches rows of one person, and sometimes only some of them. */
  #link(left: Rows, right: Rows): string {
    const { pick, chance } = this.#random;
    const bySubject = `${left.subject} = ${right.subject}`;
    const byKey = left.visit && right.visit ? `${right.visit} = ${left.visit}` : bySubject;
    const further = [
      ...(chance(0.35) ? [this.#comparison(left.columns, right.columns)] : []),
      ...(chance(0.3) ? [this.#condition(pick([right, right, left]).columns)] : []),
    ];
    return [pick([bySubject, bySubject, byKey, `${bySubject} AND ${byKey}`]), ...further].join(' AND ');
  }

  #comparison(left: readonly Column[], right: readonly Column[]): string {
    const { pick } = this.#random;
    const pairs = left.flatMap((a) => right.filter((b) => a !== b && areComparable(a, b)).map((b) => ({ a, b })));
    if (pairs.length === 0) return `${pick(right).sql} IS NOT NULL`;
    const { a, b } = pick(pairs);
    if (isTime(a) && this.#random.chance(0.3)) return `${b.sql} BETWEEN ${a.sql} AND ${a.sql} + interval '30 days'`;
    return `${a.sql} ${pick(['=', '=', '<', '>=', '<>', 'IS NOT DISTINCT FROM'])} ${b.sql}`;
  }

  #condition(columns: readonly Column[]): string {
    const { pick, chance } = this.#random;
    if (chance(0.15)) return this.#comparison(columns, columns);
    const column = pick(columns);
    const { sql, type } = column;
    const value = (): string => constant(column, pick(column.values));
    const ofType = {
      text: [`${sql} ${pick(['LIKE', 'NOT LIKE', 'ILIKE'])} 'E1%'`, `left(${sql}, 1) = 'w'`, `length(${sql}) > 3`],
      boolean: [sql, `${sql} IS NOT TRUE`],
      date: [`extract(month FROM ${sql}) = 2`],
      timestamp: [`${sql}::date = '2020-02-29'`],
      bigint: [`${sql} % 2 = 0`],
      numeric: [`round(${sql}) = 1`],
    };
    return pick([
      `${sql} ${pick(['=', '<>', '<=', '>='])} ${value()}`,
      `${sql} ${pick(['IN', 'NOT IN'])} (${value()}, ${value()})`,
      `${sql} IS ${pick(['NULL', 'NOT NULL', `DISTINCT FROM ${value()}`])}`,
      pick(ofType[type]),
    ]);
  }

  #correlated(outer: Rows): string {
    const { pick, chance } = this.#random;
    const items = this.#itemsOf(outer);
    if (items) {
      const rows = `FROM ${items.from} WHERE ${this.#condition(items.columns)}`;
      return pick([
        `(${items.link} IN (SELECT ${items.key} ${rows})) IS TRUE`,
        `NOT EXISTS (SELECT * ${rows} AND ${items.key} = ${items.link})`,
        `(SELECT ${pick(items.columns).sql} ${rows} AND ${items.link} = ${items.key}) IS NULL`,
      ]);
    }
    const inner = this.#joined(Number(chance(0.1)), 0);
    const not = pick(['', 'NOT ']);
    const matching = `FROM ${inner.from} WHERE ${this.#link(outer, inner)}`;
    const column = pick(inner.columns);
    const like = outer.columns.filter((other) => areComparable(column, other));
    const other = like.length > 0 ? pick(like).sql : constant(column, pick(column.values));
    const { sql, values, type } = this.#aggregate(inner.columns);
    return pick([
      `${not}EXISTS (SELECT 1 ${matching})`,
      `${not}EXISTS (SELECT 1 ${matching})`,
      `${outer.subject} ${not}IN (SELECT ${inner.subject} FROM ${inner.from} WHERE ${this.#condition(inner.columns)})`,
      `${other} ${not}IN (SELECT ${column.sql} FROM ${inner.from} WHERE ${inner.subject} = ${outer.subject})`,
      `(SELECT ${sql} ${matching}) >= ${constant({ sql, values, type }, pick(values))}`,
    ]);
  }

  /** `over` follows the call of a window function. */
  #aggregate(columns: readonly Column[], over = ''): Column {
    const { pick, chance } = this.#random;
    const column = pick(columns);
    const tail = `${chance(0.25) ? ` FILTER (WHERE ${this.#condition(columns)})` : ''}${over}`;
    const extreme = pick(column.type === 'boolean' ? ['bool_or', 'bool_and'] : ['min', 'max']);
    return pick([
      computed(`count(${pick(['*', column.sql])})${tail}`),
      { ...column, sql: `${extreme}(${column.sql})${tail}`, isStored: false },
      ...(isNumber(column) ? [computed(`sum(${column.sql})${tail}`, 'numeric')] : []),
      ...(column.isStored && !over ? [computed(`count(DISTINCT ${column.sql})${tail}`)] : []),
    ]);
  }

  /** PostgreSQL breaks ties as it likes, so rows are picked by an order of all that is kept. */
  #subquery({ from, subject, visit, columns }: Rows): Rows {
    const { pick, chance, int } = this.#random;
    const alias = `r${this.#aliases++}`;
    const key = chance(0.4) ? visit : undefined;
    const keys = [subject, ...(key ? [key] : [])];
    const some = [...new Set(Array.from({ length: 4 }, () => pick(columns)))];
    const where = chance(0.5) ? ` WHERE ${conditionOf(this.#random, [() => this.#condition(columns)], 1)}` : '';
    const select = (kept: readonly Column[], tail = '', head = ''): Rows => {
      const names = [`${subject} AS subject`, ...(key ? [`${key} AS visit`] : [])];
      const list = [...names, ...kept.map(({ sql }, i) => `${sql} AS v${i}`)].join(', ');
      return {
        from: `(SELECT ${head}${list} FROM ${from}${where}${tail}) ${alias}`,
        subject: `${alias}.subject`,
        visit: key && `${alias}.visit`,
        columns: kept.map((column, i) => ({ ...column, sql: `${alias}.v${i}` })),
      };
    };
    const order = some.map(({ sql }) => sql + pick(['', ' DESC']) + pick(['', '', ' NULLS FIRST', ' NULLS LAST']));
    const kind = pick(['filtered', 'grouped', 'grouped', 'first', 'window', 'window']);
    if (kind === 'filtered') return select(some);
    if (kind === 'first')
      return select(
        some.map((column) => ({ ...column, isStored: false })),
        ` ORDER BY ${[...keys, ...order].join(', ')}`,
        `DISTINCT ON (${keys.join(', ')}) `,
      );
    if (kind === 'grouped') {
      const by = some.filter(({ isStored }) => isStored).slice(0, int(0, 1));
      const grouping = ` GROUP BY ${[...keys, ...by.map(({ sql }) => sql)].join(', ')}`;
      const results = some.map(() => this.#aggregate(columns));
      return select([...by, ...results], grouping + pick(['', '', ' HAVING count(*) > 1']));
    }
    const over = (by: readonly string[]): string => ` OVER (PARTITION BY ${keys.join(', ')} ORDER BY ${by.join(', ')})`;
    const picked = pick(some);
    const ties = over(order.slice(0, 1));
    return select([
      ...some,
      computed(pick([`row_number()${over(order)}`, `rank()${ties}`, `dense_rank()${ties}`])),
      { ...picked, sql: `${pick(['lag', 'lead', 'first_value'])}(${picked.sql})${over(order)}`, isStored: false },
      this.#aggregate(some, pick([ties, ` OVER (PARTITION BY ${subject})`])),
    ]);
  }

  #lookedUp(rows: Rows): Rows {
    const { pick } = this.#random;
    const key = pick(rows.columns);
    const values = key.values.slice(1).map((value, i) => `(${constant(key, value)}, '${'xyx'[i % 3]}', ${i / 2})`);
    const table = `(VALUES ${values.join(', ')}) l(key, label, price)`;
    return {
      ...rows,
      from: `${rows.from} ${pick(['', 'LEFT'])} JOIN ${table} ON l.key = ${key.sql}`,
      columns: [
        ...rows.columns,
        { sql: 'l.label', type: 'text', values: ['x'], isListed: true },
        computed('l.price', 'numeric'),
      ],
    };
  }

  #spans(columns: readonly Column[]): readonly string[] {
    const times = columns.filter(isTime);
    if (times.length < 2) return [];
    const [a, b] = Array.from({ length: 2 }, () => this.#random.pick(times).sql);
    return [`(${a}::date - ${b}::date)`, `(extract(epoch FROM ${a}::timestamp - ${b}::timestamp) / 86400)`];
  }

  #cells(column: Column): readonly string[] {
    const { sql, isListed } = column;
    if (isListed) return [sql, sql];
    if (isTime(column)) return [`extract(month FROM ${sql})`];
    return [isNumber(column) ? `width_bucket(${sql}, 0, 4, 2)` : `${sql} IS NULL`];
  }
}

export const statementOver = (tables: readonly GeneratedTable[], seed: number): string =>
  new Generator(seededRandom(seed), tables).statement();
