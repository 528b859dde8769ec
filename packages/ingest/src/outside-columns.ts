/** Says which columns a table's mappings clamp or drop. A Vault publishes them, so no record may have a say. */
import { isServed, lineageOf, type Catalogue } from '@scs/protocol/catalogue';
import { EVERY_COLUMN, MAX_OUTSIDE_COLUMNS, type Mapping, type OutsideColumns } from '@scs/protocol/resources';

const shortened = (names: readonly string[]): string[] =>
  names.length > MAX_OUTSIDE_COLUMNS ? [EVERY_COLUMN] : names.toSorted();

/** Undefined if the mappings name no column of the table. */
export const outsideColumnsOf = (
  catalogue: Catalogue,
  table: string,
  mappings: readonly Pick<Partial<Mapping>, 'clampOutside' | 'dropOutside'>[],
): OutsideColumns | undefined => {
  const lineage = lineageOf(catalogue, table);
  const columns = catalogue.queryAttributes.filter((column) => isServed(column) && lineage.includes(column.domain));
  const namedIn = (setting: 'clampOutside' | 'dropOutside') =>
    columns.filter(({ name }) => mappings.some((mapping) => mapping[setting]?.includes(name)));
  // A Vault keeps a clamped value as it is, so a column that has lost its range is whole again.
  const clamped = namedIn('clampOutside').filter(({ derivation }) => derivation.kind === 'number' && derivation.range);
  const named = namedIn('dropOutside');
  // A dropped number is not stored, so every column of its field lacks it.
  const fields = named
    .filter(({ derivation }) => derivation.kind === 'number')
    .map(({ derivation }) => derivation.from);
  const dropped = columns.filter((column) => named.includes(column) || fields.includes(column.derivation.from));
  if (clamped.length + dropped.length === 0) return undefined;
  return { clamped: shortened(clamped.map(({ name }) => name)), dropped: shortened(dropped.map(({ name }) => name)) };
};
