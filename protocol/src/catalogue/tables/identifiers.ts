/**
 * Sets the identifiers of a table, and the joins across Vaults that its file approves (rule S4). A
 * join needs one canonical attribute on both sides, so it lies in the root and lists its tables.
 */
import { CanonicalAttribute, isServed } from '../catalogue.ts';
import { identifierName } from '../identifiers.ts';
import { formText, isSameForm, rootOf, type IdentifierDefinition, type TableDefinition } from './definition.ts';
import type { TableEdit } from './edit.ts';

/** Returns the name of the canonical attribute, which is added if no table has it yet. */
const attributeFor = (edit: TableEdit, { name, form, description }: IdentifierDefinition): string => {
  const wanted = { type: 'identifier', identifier: form } as const;
  const namesakes = [...edit.canonical.values()].filter(
    (one) => one.identifier && isServed(one) && identifierName(one.name) === name,
  );
  const inherited = namesakes.find(({ tables, domain }) => !tables && edit.lineage.includes(domain));
  if (inherited && !isSameForm(inherited, wanted))
    edit.refuse(
      name,
      `it has ${name} from ${inherited.domain}, with ${formText(inherited)}; write the same, or choose another name`,
    );
  const shared = namesakes.find((one) => one.tables && isSameForm(one, wanted));
  if (inherited) return inherited.name;
  if (shared) {
    if (description !== undefined) edit.canonical.set(shared.name, { ...shared, description });
    return shared.name;
  }
  const full = edit.freeName('person', name);
  edit.checkName(name, full);
  edit.canonical.set(full, {
    name: full,
    domain: rootOf([...edit.domains.values()]),
    ...wanted,
    field: name,
    tables: [],
    state: 'active',
    directlyQueryable: false,
    description: description ?? '',
  });
  return full;
};

/**
 * Updates an identifier's tables and approvals from one table's file. `defined` is undefined if the
 * file lacks the identifier. An approval belongs to the file of the table that it names first.
 */
const withTable = (
  attribute: CanonicalAttribute,
  table: string,
  defined: IdentifierDefinition | undefined,
): CanonicalAttribute => {
  const { joins: before = [], formerTables: formerBefore = [], ...rest } = attribute;
  const { tables } = attribute;
  const isDropped = !defined && tables?.includes(table) === true;
  const partners = defined?.joins ?? [];
  const kept = before.filter(({ domains: [first, second = ''] }) =>
    first === table ? partners.includes(second) : !(isDropped && second === table),
  );
  const added = [...new Set(partners)]
    .filter((partner) => !kept.some(({ domains }) => domains[0] === table && domains[1] === partner))
    .map((partner) => ({ domains: [table, partner], why: `The file of the table ${table} approves it.` }));
  const joins = [...kept, ...added];
  const withOrWithout = (list: readonly string[], isIn: boolean): string[] =>
    [...list.filter((other) => other !== table), ...(isIn ? [table] : [])].toSorted();
  const formerTables = withOrWithout(formerBefore, isDropped || (!defined && formerBefore.includes(table)));
  return {
    ...rest,
    ...(tables && { tables: withOrWithout(tables, defined !== undefined) }),
    ...(formerTables.length > 0 && { formerTables }),
    ...(joins.length > 0 && { joins }),
  };
};

export const setIdentifiers = (edit: TableEdit, { identifiers = [] }: TableDefinition): void => {
  const defined = new Map(identifiers.map((definition) => [attributeFor(edit, definition), definition]));
  for (const attribute of [...edit.canonical.values()].filter(({ identifier }) => identifier)) {
    const changed = withTable(attribute, edit.table, defined.get(attribute.name));
    const name = identifierName(attribute.name);
    if (CanonicalAttribute.shape.joins.safeParse(changed.joins).success || !changed.joins)
      edit.canonical.set(attribute.name, changed);
    else
      edit.refuse(
        name,
        `the identifier ${name} has all the approvals that it can hold; name fewer tables in its joins`,
      );
  }
};
