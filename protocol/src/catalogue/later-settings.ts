/**
 * Finds the settings of a catalogue that came after the frozen protocol versions (rule X4). Release 10 refuses them when
 * it decodes a block, so its rules never look for them.
 */
import type { CatalogueChange } from './catalogue-change.ts';
import type { CanonicalAttribute, Catalogue, Domain, QueryAttribute } from './catalogue.ts';

type Part = Pick<Domain & QueryAttribute & CanonicalAttribute, 'heaviest' | 'identifier'> & {
  readonly name: string;
  readonly joins?: readonly unknown[] | undefined;
};

const FROZEN_JOINS = 32;

const laterSettingOf = (parts: readonly Part[]): string | undefined => {
  if (parts.some(({ heaviest }) => heaviest)) return 'heaviest';
  if (parts.some(({ joins = [] }) => joins.length > FROZEN_JOINS)) return `more than ${FROZEN_JOINS} joins`;
  return parts.some(({ identifier }) => identifier?.kind === 'hash') ? 'identifier: hash' : undefined;
};

const partsOf = (change: CatalogueChange): Part[] => {
  if (change.kind === 'addDomain') return [change.domain];
  if (change.kind !== 'setTable') return 'attribute' in change ? [change.attribute] : [];
  const { table } = change;
  const identifiers = (table.identifiers ?? []).map(({ name, form }) => ({ name, identifier: form }));
  return [table, ...table.columns, ...(table.fields ?? []), ...identifiers];
};

export const laterSettingInChanges = (changes: readonly CatalogueChange[]): string | undefined =>
  laterSettingOf(changes.flatMap(partsOf));

export const laterSettingIn = ({ domains, canonicalAttributes, queryAttributes }: Catalogue): string | undefined =>
  laterSettingOf([...domains, ...canonicalAttributes, ...queryAttributes]);
