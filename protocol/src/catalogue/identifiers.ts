/**
 * Identifiers are the canonical attributes by which a join finds one person in several Vaults (rules S1, S4). Nothing
 * derives from one, so no other question can read it (docs/design/joins.md, "Identifiers and consent"). An identifier
 * belongs to its home domains (`homesOf`), and to all domains below them.
 */
import { isServed, lineageOf, type CanonicalAttribute, type Catalogue, type IdentifierForm } from './catalogue.ts';
import { homesOf, shareRecords } from './lookup.ts';

export interface Identifier extends IdentifierForm {
  /** Its name in SQL, such as `email`. */
  readonly name: string;
  /** Its canonical attribute, such as `person.email`, which also names its column in segments. */
  readonly column: string;
  readonly description: string;
}

export const identifierName = (column: string): string => column.slice(column.lastIndexOf('.') + 1);

/** The identifiers in service that the records of a domain can have. */
export const identifiersOf = (catalogue: Catalogue, domain: string): readonly Identifier[] => {
  const lineage = lineageOf(catalogue, domain);
  return catalogue.canonicalAttributes.flatMap((attribute) => {
    const { name, identifier, description } = attribute;
    return identifier && isServed(attribute) && homesOf(attribute).some((home) => lineage.includes(home))
      ? [{ ...identifier, name: identifierName(name), column: name, description }]
      : [];
  });
};

export const isApprovalOf = (approval: { readonly domains: readonly string[] }, pair: readonly string[]): boolean =>
  pair.every((domain) => approval.domains.includes(domain));

/** Returns the first two of the domains that governance has not let this identifier join (S4). */
export const unapprovedJoin = (
  { canonicalAttributes }: Pick<Catalogue, 'canonicalAttributes'>,
  column: string,
  domains: readonly string[],
): readonly [string, string] | undefined => {
  const approvals = canonicalAttributes.find(({ name }) => name === column)?.joins ?? [];
  const distinct = [...new Set(domains)].toSorted();
  return distinct
    .flatMap((first, i) => distinct.slice(i + 1).map((second) => [first, second] as const))
    .find((pair) => !approvals.some((approval) => isApprovalOf(approval, pair)));
};

interface IdentifierProblem {
  /** The end of a sentence. */
  readonly problem: string;
  /** The table whose file can fix it. */
  readonly table?: string;
}
type Problems = Generator<IdentifierProblem, undefined>;

/** Finds the tables in which another column has the identifier's SQL name. */
const nameClashes = function* (catalogue: Catalogue, attribute: CanonicalAttribute): Problems {
  const { name, tables } = attribute;
  const sqlName = identifierName(name);
  // A table's file may turn a column into an identifier, which leaves a retired namesake.
  const columns = catalogue.queryAttributes.filter((other) => other.name === sqlName && (!tables || isServed(other)));
  const identifiers = catalogue.canonicalAttributes.filter(
    (other) => other.identifier && other.name !== name && identifierName(other.name) === sqlName,
  );
  const tablesWithName = [...columns, ...identifiers].flatMap(homesOf);
  for (const table of homesOf(attribute))
    if (sqlName === 'subject' || tablesWithName.some((other) => shareRecords(catalogue, table, other)))
      yield { problem: `SQL calls it ${sqlName}, as it does another column of the same table`, table };
};

/** An approval must name two different tables, and both must have or inherit the identifier. */
const approvalProblems = function* (catalogue: Catalogue, attribute: CanonicalAttribute): Problems {
  const { name, domain, tables, joins = [] } = attribute;
  const homes = homesOf(attribute);
  for (const { domains: pair } of joins) {
    const table = pair[0]!;
    if (table === pair[1]) yield { problem: `joins within ${table} need no approval`, table };
    for (const joined of pair) {
      const hasIdentifier = lineageOf(catalogue, joined).some((ancestor) => homes.includes(ancestor));
      if (hasIdentifier) continue;
      const problem = tables
        ? `it can't join ${joined}, which is no table with this identifier; give both tables a column ${identifierName(name)} of the same kind and normalization`
        : `it can't join ${joined}, which is neither ${domain} nor a domain below it`;
      yield { problem, table };
    }
  }
};

export const identifierProblems = function* (catalogue: Catalogue, attribute: CanonicalAttribute): Problems {
  const { type, identifier, joins = [], directlyQueryable, tables, formerTables } = attribute;
  if (type !== 'identifier') {
    if (identifier || joins.length > 0)
      yield { problem: 'only the type identifier takes the fields identifier and joins' };
    if (tables ?? formerTables) yield { problem: 'only the type identifier takes the fields tables and formerTables' };
    return;
  }
  if (!identifier) yield { problem: 'say what it is, as in identifier: { kind: email }' };
  if (identifier?.normalization && (identifier.kind === 'code' || identifier.kind === 'hash'))
    yield { problem: `a ${identifier.kind} has no normalization` };
  if (directlyQueryable) yield { problem: 'an identifier is never directly queryable' };
  yield* nameClashes(catalogue, attribute);
  yield* approvalProblems(catalogue, attribute);
};
