/** Finds what release 4 can't read, and so no genesis or block of version 4 may hold (rule X4). */
import {
  isTableRule,
  type CanonicalAttribute,
  type Catalogue,
  type Domain,
  type QueryAttribute,
} from '../catalogue.ts';
import type { CatalogueChange } from '../catalogue-change.ts';

const isNewDomain = ({ rows, joins }: Domain): boolean => (rows ?? joins) !== undefined;
const isNewCanonical = ({ type, places, field, tables, formerTables }: CanonicalAttribute): boolean =>
  ['decimal', 'boolean', 'timestamp'].includes(type) || (places ?? field ?? tables ?? formerTables) !== undefined;
const isNewQuery = ({ qualified, derivation }: QueryAttribute): boolean => qualified ?? isTableRule(derivation);

export const needsTables = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): boolean =>
  domains.some(isNewDomain) || canonicalAttributes.some(isNewCanonical) || queryAttributes.some(isNewQuery);

export const changeNeedsTables = (change: CatalogueChange): boolean => {
  if (change.kind === 'addDomain') return isNewDomain(change.domain);
  if (change.kind === 'addQuery') return isNewQuery(change.attribute);
  return 'attribute' in change ? isNewCanonical(change.attribute) : change.kind === 'setTable';
};
