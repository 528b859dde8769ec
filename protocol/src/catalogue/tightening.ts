/** Tells a vote that takes nothing from a Vault's tables from one that its owner must accept (rule C5). */
import { hex } from '../core/encoding/bytes.ts';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { isServed, lineageOf, type CanonicalAttribute, type Catalogue } from './catalogue.ts';
import { recordAttributesOf } from './lookup.ts';

/** A field that definitions gain later counts as a change, unless a caller names it. */
const textWithout = (definition: object, ...ignored: string[]): string => {
  const skipped = ['description', 'state', 'successor', 'heaviest', ...ignored];
  return hex(encodeCanonical(Object.fromEntries(Object.entries(definition).filter(([key]) => !skipped.includes(key)))));
};

/** Other tables that share the field change nothing here, and a join also needs the Vault's `spec.matching`. */
const fieldText = (field: CanonicalAttribute): string => textWithout(field, 'tables', 'formerTables', 'joins');

const definitionOf = (catalogue: Catalogue, table: string) => {
  const lineage = lineageOf(catalogue, table);
  const domains = lineage.map((name) => catalogue.domains.find((domain) => domain.name === name)!);
  const fields = recordAttributesOf(catalogue, table);
  const columns = catalogue.queryAttributes.filter((column) => lineage.includes(column.domain) && isServed(column));
  return {
    overlapBound: domains[0]?.overlapBound ?? 0,
    stored: [...domains.map((domain) => textWithout(domain, 'overlapBound')), ...fields.map(fieldText)].join(),
    served: [...fields.filter(isServed).map(fieldText), ...columns.map((column) => textWithout(column))],
  };
};

/**
 * Whether each of the tables stores the same under `voted`, and serves no more. A retired column, a
 * higher overlap bound, a new description and another `heaviest` only tighten.
 */
export const onlyTightens = (accepted: Catalogue, voted: Catalogue, tables: readonly string[]): boolean =>
  tables.every((table) => {
    const before = definitionOf(accepted, table);
    const after = definitionOf(voted, table);
    const served = new Set(before.served);
    return (
      after.stored === before.stored &&
      after.overlapBound >= before.overlapBound &&
      after.served.every((text) => served.has(text))
    );
  });
