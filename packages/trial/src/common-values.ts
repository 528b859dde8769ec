/**
 * A trial lists a column's rare values too, because nothing of it becomes public. A model's file may be
 * passed on, though. So a fit reads them as NULL, and its model can't name a ward that one person is on.
 */
import type { QueryAttribute } from '@scs/protocol/catalogue';
import { noteOf, quoteLiteral, type Note } from '@scs/protocol/core';
import type { FitOptions } from '@scs/client';
import type { FileRecords } from './local-data/file-records.ts';

/** Puts one space around each word, so that the ward `a` is not found in the formula `age`. */
const wordsOf = (text: string): string => ` ${text} `.replaceAll(/[^\p{L}\p{N}_]+/gu, ' ');

/** A regression refuses a term with one value, so there the rare ones become a second. */
const MERGED = '(rare)';

/** A rare value stays if the statement or an option names it, or if the label would have one value without it. */
export const withCommonValues = (
  records: FileRecords,
  statement: string,
  options: FitOptions,
): { readonly records: FileRecords; readonly notes: readonly Note[] } => {
  const hasModelFile = options.kind !== 'survival' && options.kind !== 'cox' && options.kind !== 'poisson';
  const references = wordsOf([options.formula, options.expect && JSON.stringify(options.expect)].join());
  const isNamed = (value: string): boolean =>
    statement.includes(quoteLiteral(value)) || references.includes(wordsOf(value));
  const label = (options.label ?? options.formula?.split('~')[0])?.trim().toLowerCase();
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
    const about = { table: domain, columns: [name] };
    if (values.length === 1 && name === label) {
      const text = `The model names a value of the label ${name} that few people have. Don't pass its file on.`;
      notes.push(noteOf('listed-in-trial', text, about));
      return attribute;
    }
    const isMerged = values.length === 1 && options.kind !== 'predictor';
    const text = `The fit reads the rare values of ${name} as ${isMerged ? MERGED : 'missing'}, so that its model does not name them.`;
    notes.push(noteOf('rare-values-unlisted', text, about));
    if (isMerged) return { ...attribute, derivation: { ...derivation, values, otherwise: MERGED } };
    const { nullable: _nullable, ...rest } = attribute;
    return { ...rest, derivation: { ...derivation, values } };
  };
  const queryAttributes = records.catalogue.queryAttributes.map(narrowed);
  return { records: { ...records, catalogue: { ...records.catalogue, queryAttributes } }, notes };
};
