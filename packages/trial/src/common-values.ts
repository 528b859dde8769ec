/**
 * A trial lists a column's rare values too, because nothing of it becomes public. A model's file may be
 * passed on, though. So a fit reads them as NULL, and its model can't name a ward that one person is on.
 */
import type { QueryAttribute } from '@scs/protocol/catalogue';
import { noteOf, quoteLiteral, type Note } from '@scs/protocol/core';
import type { FitOptions } from '@scs/client';
import type { FileRecords } from './local-data/file-records.ts';

/** A fit refuses a label or a term with one value. A predictor leaves such a column out. */
const fewestValuesOf = ({ name }: QueryAttribute, { kind, label }: FitOptions): number =>
  kind === 'predictor' && name !== label?.toLowerCase() ? 1 : 2;

/** A rare value stays if the statement or an option names it, or if the fit would be refused without it. */
export const withCommonValues = (
  records: FileRecords,
  statement: string,
  options: FitOptions,
): { readonly records: FileRecords; readonly notes: readonly Note[] } => {
  const hasModelFile = options.kind !== 'survival' && options.kind !== 'cox' && options.kind !== 'poisson';
  const references = JSON.stringify([options.formula, options.expect]);
  const isNamed = (value: string): boolean => statement.includes(quoteLiteral(value)) || references.includes(value);
  const notes: Note[] = [];
  const narrowed = (attribute: QueryAttribute): QueryAttribute => {
    const { name, domain, derivation } = attribute;
    const rare =
      records.rare
        ?.get(domain)
        ?.get(name)
        ?.filter((value) => !isNamed(value)) ?? [];
    if (!hasModelFile || derivation.kind !== 'values' || rare.length === 0) return attribute;
    const values = derivation.values.filter((value) => !rare.includes(value));
    if (values.length < fewestValuesOf(attribute, options)) return attribute;
    const text = `The fit reads the rare values of ${name} as missing, so that its model does not name them.`;
    notes.push(noteOf('rare-values-unlisted', text, { table: domain, columns: [name] }));
    const { nullable: _nullable, ...rest } = attribute;
    return { ...rest, derivation: { ...derivation, values } };
  };
  const queryAttributes = records.catalogue.queryAttributes.map(narrowed);
  return { records: { ...records, catalogue: { ...records.catalogue, queryAttributes } }, notes };
};
