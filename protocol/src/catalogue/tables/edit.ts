/**
 * A mutable copy of the catalogue, in which the change `setTable` edits one table and collects its
 * faults. `canonical` holds the stored fields, and `query` the columns that derive from them.
 */
import {
  fullName,
  LETTERS,
  lineageOf,
  type CanonicalAttribute,
  type Catalogue,
  type Domain,
  type QueryAttribute,
} from '../catalogue.ts';
import type { CatalogueFault } from '../catalogue-problem.ts';

const WORD = `[${LETTERS}][${LETTERS}0-9]*`;
/** Names of this form stay distinct when they become names of Kubernetes objects. */
const PLAIN_NAME = new RegExp(`^${WORD}(_[${LETTERS}0-9]+|\\.${WORD})*$`, 'u');
const MAX_NAME_LENGTH = 100;

const byFullName = <T extends { readonly name: string }>(objects: readonly T[]): Map<string, T> =>
  new Map(objects.map((object) => [fullName(object), object]));

export class TableEdit {
  readonly table: string;
  readonly domains: Map<string, Domain>;
  readonly canonical: Map<string, CanonicalAttribute>;
  readonly query: Map<string, QueryAttribute>;
  readonly faults: CatalogueFault[] = [];

  constructor(base: Catalogue, table: string) {
    this.table = table;
    this.domains = byFullName(base.domains);
    this.canonical = byFullName(base.canonicalAttributes);
    this.query = byFullName(base.queryAttributes);
  }

  get catalogue(): Catalogue {
    return {
      domains: [...this.domains.values()],
      canonicalAttributes: [...this.canonical.values()],
      queryAttributes: [...this.query.values()],
    };
  }

  /** The table and its ancestors, nearest first. */
  get lineage(): readonly string[] {
    return lineageOf({ domains: [...this.domains.values()] }, this.table);
  }

  /** `part` is a column, a field or a setting of the table's file. */
  refuse(part: string, problem: string): void {
    const { table } = this;
    this.faults.push({ name: table, message: `table ${table}: ${problem}`, place: [table, part] });
  }

  /** Refuses a name that is unfit for a new object. */
  checkName(part: string, name: string): void {
    if (name.length > MAX_NAME_LENGTH)
      this.refuse(part, `the name ${name} has more than ${MAX_NAME_LENGTH} characters; shorten it`);
    else if (!PLAIN_NAME.test(name))
      this.refuse(part, `the name ${name} has a _ at the end of a word, or two in a row; leave that one out`);
  }

  isTaken(name: string): boolean {
    return this.canonical.has(name) || (this.query.has(name) && !this.query.get(name)?.qualified);
  }

  /** The first of `study.patient.age`, `study.patient.v2.age` and so on that nothing has. */
  freeName(prefix: string, field: string): string {
    let name = `${prefix}.${field}`;
    for (let version = 2; this.isTaken(name); version++) name = `${prefix}.v${version}.${field}`;
    return name;
  }
}
