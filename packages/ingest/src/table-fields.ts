/**
 * Completes a mapping from the table's definition in the catalogue. The definition says which
 * columns are the key, and which name the person or link to the person's row in another table.
 */
import { domainNamed, namesItsPerson, ownerLinkOf, storedFields, type Catalogue } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { fieldsOf, type ImportField } from './fields.ts';
import { ImportError } from './import-error.ts';

/** Makes each column of the table's key a part of the record's key, for a mapping without one. */
const asKeyFields = (keyColumns: readonly ImportField[]): ImportField[] =>
  keyColumns.map(({ from, markers, kind }, i) => {
    if (i > 0) return { name: `key/${i - 1}`, from, markers, kind: 'part' };
    const isTime = kind === 'date' || kind === 'timestamp';
    return { name: 'key', from, markers, kind: isTime ? 'part' : 'name' };
  });

/**
 * Like `fieldsOf`. A table whose rows don't name their person has no field `subject`, and a file
 * must have the columns of its table's key and of the link to its person.
 */
export const tableFieldsOf = (
  catalogue: Catalogue,
  table: string,
  attributes: readonly ImportAttribute[],
  given: Mapping | undefined,
): readonly ImportField[] => {
  const domain = domainNamed(catalogue, table);
  if (!domain || !(domain.subject ?? domain.key ?? domain.links)) return fieldsOf(table, attributes, given);
  const mapping = given ?? Mapping.parse({});
  const owner = ownerLinkOf(domain);
  const hasSubject = namesItsPerson(domain);
  const mappingNamesSubject = mapping.subject !== 'subject';
  if (mappingNamesSubject && !hasSubject)
    throw new ImportError(
      'MappingInvalid',
      owner
        ? `the rows of ${table} find their person through ${owner.columns.join(', ')}; leave out the subject`
        : `${table} is a table without people, and is disclosed; a file that names people belongs in another table`,
    );

  const baseFields = fieldsOf(table, attributes, { ...mapping, key: mapping.key ?? domain.key?.[0] });
  const fieldsCalled = (columns: readonly string[] = []): readonly ImportField[] =>
    storedFields(catalogue, table, columns).flatMap((name) => baseFields.find(({ of }) => of?.name === name) ?? []);
  const keyColumns = fieldsCalled(domain.key);
  const linkColumns = fieldsCalled(owner?.columns);
  return baseFields.flatMap((field): readonly ImportField[] => {
    const namesPerson = field.name === 'subject' || field.identifier !== undefined;
    if (namesPerson && !hasSubject) return [];
    if (field.name === 'subject' && !mappingNamesSubject)
      return [{ ...field, from: domain.subject ?? field.from, isUnmapped: true }];
    const isInKey = keyColumns.includes(field);
    const placeInLink = linkColumns.indexOf(field);
    if (placeInLink >= 0) return [{ ...field, optional: undefined, isRequired: isInKey, placeInLink }];
    if (isInKey) return [{ ...field, optional: undefined, isRequired: true }];
    if (field.name === 'key' && mapping.key === undefined) return asKeyFields(keyColumns);
    return [field];
  });
};
