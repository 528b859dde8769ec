/**
 * Sets the identifiers of a table, and the joins across Vaults that its file approves (rule S4). An
 * identifier, such as an e-mail address, finds one person in several Vaults. Both sides of a join
 * need the same canonical attribute (stored field) for it. So that attribute belongs to the root
 * domain, and lists in `tables` the tables that have it.
 */
import { CanonicalAttribute, isServed } from '../catalogue.ts';
import { identifierName } from '../identifiers.ts';
import { formText, isSameForm, rootOf, type IdentifierDefinition, type TableDefinition } from './definition.ts';
import type { TableEdit } from './edit.ts';

type Approval = NonNullable<CanonicalAttribute['joins']>[number];

/** Adds a canonical attribute that belongs to no table yet, and returns its name. */
const addAttribute = (edit: TableEdit, { name, form, description }: IdentifierDefinition): string => {
  const attributeName = edit.freeName('person', name);
  edit.checkName(name, attributeName);
  edit.canonical.set(attributeName, {
    name: attributeName,
    domain: rootOf([...edit.domains.values()]),
    type: 'identifier',
    identifier: form,
    field: name,
    tables: [],
    state: 'active',
    directlyQueryable: false,
    description: description ?? '',
  });
  return attributeName;
};

/** Returns the name of the canonical attribute: an inherited one, a shared one, or a new one. */
const findOrAddAttribute = (edit: TableEdit, definition: IdentifierDefinition): string => {
  const { name, form, description } = definition;
  const wanted = { type: 'identifier', identifier: form } as const;
  const namesakes = [...edit.canonical.values()].filter(
    (one) => one.identifier && isServed(one) && identifierName(one.name) === name,
  );
  const inherited = namesakes.find(({ tables, domain }) => !tables && edit.lineage.includes(domain));
  if (inherited) {
    if (!isSameForm(inherited, wanted))
      edit.refuse(
        name,
        `it has ${name} from ${inherited.domain}, with ${formText(inherited)}; write the same, or choose another name`,
      );
    return inherited.name;
  }
  const shared = namesakes.find((one) => one.tables && isSameForm(one, wanted));
  if (!shared) return addAttribute(edit, definition);
  if (description !== undefined) edit.canonical.set(shared.name, { ...shared, description });
  return shared.name;
};

/**
 * Makes the table's own approvals name exactly these partners. An approval belongs to the file of
 * the table that it names first.
 */
const withPartners = (approvals: readonly Approval[], table: string, partners: readonly string[]): Approval[] => {
  const kept = approvals.filter(({ domains: [owner, partner = ''] }) => owner !== table || partners.includes(partner));
  const added = [...new Set(partners)]
    .filter((partner) => !kept.some(({ domains }) => domains[0] === table && domains[1] === partner))
    .map((partner) => ({ domains: [table, partner], why: `The file of the table ${table} approves it.` }));
  return [...kept, ...added];
};

/** Adds the table to the list or removes it, and sorts the list. */
const withMembership = (list: readonly string[], table: string, isMember: boolean): string[] => {
  const members = list.filter((other) => other !== table);
  if (isMember) members.push(table);
  return members.toSorted();
};

/**
 * Updates an identifier's tables and approvals from one table's file. `definition` is undefined if
 * the file lacks the identifier.
 */
const updatedAttribute = (
  attribute: CanonicalAttribute,
  table: string,
  definition: IdentifierDefinition | undefined,
): CanonicalAttribute => {
  const { joins: oldJoins = [], formerTables: oldFormerTables = [], ...rest } = attribute;
  const { tables } = attribute;
  const isInFile = definition !== undefined;
  const isDroppedNow = !isInFile && tables?.includes(table) === true;
  const staysDropped = !isInFile && oldFormerTables.includes(table);
  const formerTables = withMembership(oldFormerTables, table, isDroppedNow || staysDropped);

  let joins = withPartners(oldJoins, table, definition?.joins ?? []);
  // Other tables can't join a table by an identifier that it has dropped.
  if (isDroppedNow) joins = joins.filter(({ domains: [, partner] }) => partner !== table);
  return {
    ...rest,
    ...(tables && { tables: withMembership(tables, table, isInFile) }),
    ...(formerTables.length > 0 && { formerTables }),
    ...(joins.length > 0 && { joins }),
  };
};

const approvalsFitSchema = ({ joins }: CanonicalAttribute): boolean =>
  !joins || CanonicalAttribute.shape.joins.safeParse(joins).success;

export const setIdentifiers = (edit: TableEdit, { identifiers = [] }: TableDefinition): void => {
  const definitions = new Map<string, IdentifierDefinition>();
  for (const definition of identifiers) definitions.set(findOrAddAttribute(edit, definition), definition);

  const allIdentifiers = [...edit.canonical.values()].filter(({ identifier }) => identifier);
  for (const attribute of allIdentifiers) {
    const updated = updatedAttribute(attribute, edit.table, definitions.get(attribute.name));
    const name = identifierName(attribute.name);
    if (approvalsFitSchema(updated)) edit.canonical.set(attribute.name, updated);
    else
      edit.refuse(
        name,
        `the identifier ${name} has all the approvals that it can hold; name fewer tables in its joins`,
      );
  }
};
