/**
 * Identifiers are the canonical attributes by which a join finds one person in several Vaults
 * (rules S1, S4). Nothing derives from one, so no other question can read it (ADR 0080).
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

/** `problem` is the end of a sentence. `table` is the one whose file can fix it. */
type IdentifierProblem = readonly [problem: string, table?: string];

export const identifierProblems = function* (
  catalogue: Catalogue,
  attribute: CanonicalAttribute,
): Generator<IdentifierProblem, undefined> {
  const { name, domain, type, identifier, joins = [], directlyQueryable, tables, formerTables } = attribute;
  if (type !== 'identifier') {
    if (identifier || joins.length > 0) yield ['only the type identifier takes the fields identifier and joins'];
    if (tables ?? formerTables) yield ['only the type identifier takes the fields tables and formerTables'];
    return;
  }
  if (!identifier) yield ['say what it is, as in identifier: { kind: email }'];
  if (identifier?.kind === 'code' && identifier.normalization) yield ['a code has no normalization'];
  if (directlyQueryable) yield ['an identifier is never directly queryable'];
  const inSql = identifierName(name);
  const namesakes = [
    // A table's file may turn a column into an identifier, which leaves a retired namesake.
    ...catalogue.queryAttributes.filter((other) => other.name === inSql && (!tables || isServed(other))),
    ...catalogue.canonicalAttributes.filter(
      (other) => other.identifier && other.name !== name && identifierName(other.name) === inSql,
    ),
  ].flatMap(homesOf);
  const homes = homesOf(attribute);
  for (const home of homes)
    if (inSql === 'subject' || namesakes.some((other) => shareRecords(catalogue, home, other)))
      yield [`SQL calls it ${inSql}, as it does another column of the same table`, home];
  for (const { domains } of joins) {
    if (domains[0] === domains[1]) yield [`joins within ${domains[0]} need no approval`, domains[0]!];
    for (const joined of domains.filter((of) => !lineageOf(catalogue, of).some((above) => homes.includes(above))))
      yield [
        tables
          ? `it can't join ${joined}, which is no table with this identifier; give both tables a column ${inSql} of the same kind and normalization`
          : `it can't join ${joined}, which is neither ${domain} nor a domain below it`,
        domains[0]!,
      ];
  }
};
