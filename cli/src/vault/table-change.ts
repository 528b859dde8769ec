/**
 * Shows an owner how two catalogues differ. A pilot's owner does not trust the masters, so the
 * voters' sentences are followed by every changed property, including those that no sentence names.
 */
import { isDeepStrictEqual } from 'node:util';
import { connectionDifference, fullName, tableDifference, type Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/core';
import { inOneLine } from '@scs/client/sql';

const LAYERS = [
  ['table', 'domains'],
  ['field', 'canonicalAttributes'],
  ['column', 'queryAttributes'],
] as const;
type Definition = Catalogue[keyof Catalogue][number];
type Properties = Readonly<Record<string, unknown>>;

const byName = (definitions: readonly Definition[]): ReadonlyMap<string, Definition> => {
  const named = new Map(definitions.map((definition) => [fullName(definition), definition]));
  if (named.size === definitions.length) return named;
  throw new ScsError('CatalogueInvalid', "The group's tables define a name twice. Tell the group's operator.");
};

const propertyLines = (old: Properties | undefined, updated: Properties): string[] =>
  Object.keys({ ...old, ...updated })
    .filter((key) => !isDeepStrictEqual(old?.[key], updated[key]))
    .map(
      (key) =>
        `${key}: ${(old ? [old, updated] : [updated]).map((properties) => JSON.stringify(properties[key]) ?? 'none').join(' -> ')}`,
    );

const changedDefinitions = (before: Catalogue, after: Catalogue) =>
  LAYERS.flatMap(([kind, layer]) => {
    const old = byName(before[layer]);
    const updated = byName(after[layer]);
    return [...new Map([...old, ...updated])]
      .filter(([name]) => !isDeepStrictEqual(old.get(name), updated.get(name)))
      .map(([name, definition]) => ({
        table: 'domain' in definition ? definition.domain : name,
        line: updated.has(name)
          ? `${old.has(name) ? 'changed' : 'new'} ${kind} ${name} { ${propertyLines(old.get(name), definition).join(', ')} }`
          : `removed ${kind} ${name}`,
      }));
  });

/** Returns the change in words, and then as exact definitions. Throws ScsError. */
export const tableChangeLines = (before: Catalogue, after: Catalogue): string[] => {
  const changed = changedDefinitions(before, after);
  const sentences = after.domains
    .filter(({ name }) => changed.some(({ table }) => table === name))
    .flatMap(({ name }) => tableDifference(before, after, name, true));
  const indented = (line: string): string => `  ${inOneLine(line)}`;
  return [
    'The change in words:',
    ...[...connectionDifference(before, after), ...sentences].map(indented),
    '',
    'The exact definitions. A Vault imports fields, and analysts ask for columns:',
    ...changed.map(({ line }) => indented(line)),
  ];
};
