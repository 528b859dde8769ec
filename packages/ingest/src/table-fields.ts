/**
 * Completes a mapping from the table's definition in the catalogue. The definition says which
 * columns are the key, and which name the person or link to the person's row in another table.
 */
import { domainNamed, namesItsPerson, ownerLinkOf, storedFields, type Catalogue } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import type { ImportAttribute } from './attributes.ts';
import { fieldsOf, type ImportField } from './fields.ts';
import { ImportError } from './import-error.ts';

/**
 * Turns the columns of the table's key into the fields `key`, `key/0`, `key/1` and so on, as if the
 * mapping had named them in `key` and `keyWith`. The first has the kind `name`, unless it is a date
 * or a timestamp, whose column types that kind can't read.
 */
const asKeyFields = (keyColumns: readonly ImportField[]): ImportField[] =>
  keyColumns.map(({ from, markers, kind }, i) => {
    if (i > 0) return { name: `key/${i - 1}`, from, markers, kind: 'part' };
    const isTime = kind === 'date' || kind === 'timestamp';
    return { name: 'key', from, markers, kind: isTime ? 'part' : 'name' };
  });

/**
 * Returns the fields, which are the values to read from each row. It adjusts those of `fieldsOf` to
 * the table. A table whose rows don't name their person has no field `subject`. A file must have
 * the columns of the table's key and of the `owner` link, the foreign key that leads to the person.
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

  // Naming any key makes `fieldsOf` add the field `key`. If the mapping has no key of its own, the
  // table's whole key replaces that field below.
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
