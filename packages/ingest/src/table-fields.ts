/** A table's file says which column names the person and which is the key, so no mapping has to. */
import { domainNamed, namesItsPerson, ownerLinkOf, storedFields, type Catalogue } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { fieldsOf, type ImportField } from './fields.ts';
import { ImportError } from './import-error.ts';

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
  const key = fieldsCalled(domain.key);
  const link = fieldsCalled(owner?.columns);
  return baseFields.flatMap((field): readonly ImportField[] => {
    if ((field.name === 'subject' || field.identifier) && !hasSubject) return [];
    if (field.name === 'subject' && !mappingNamesSubject)
      return [{ ...field, from: domain.subject ?? field.from, isUnmapped: true }];
    const needed = { ...field, optional: undefined, isRequired: key.includes(field) };
    if (link.includes(field)) return [{ ...needed, placeInLink: link.indexOf(field) }];
    if (key.includes(field)) return [needed];
    if (field.name !== 'key' || mapping.key !== undefined) return [field];
    // The mapping names no key, so each column of the table's key becomes a part of it.
    return key.map(({ from, markers, kind }, i) => ({
      name: i === 0 ? 'key' : `key/${i - 1}`,
      from,
      markers,
      kind: i > 0 || kind === 'date' || kind === 'timestamp' ? 'part' : 'name',
    }));
  });
};
