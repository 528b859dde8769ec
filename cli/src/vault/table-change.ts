/**
 * Shows a Vault's owner how two catalogues of tables differ. It first prints the summary in words
 * that the masters see when they vote. It then lists every changed property, because the summary
 * leaves some out, and an owner in a pilot does not trust the masters.
 */
import { isDeepStrictEqual } from 'node:util';
import { connectionDifference, fullName, tableDifference, type Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/core';
import { inOneLine } from '@scs/client/sql';

/** A catalogue's lists of definitions, each with the noun that owners know. */
const LAYERS = [
  { layer: 'domains', noun: 'table' },
  { layer: 'canonicalAttributes', noun: 'field' },
  { layer: 'queryAttributes', noun: 'column' },
] as const;
type Definition = Catalogue[keyof Catalogue][number];
type Properties = Readonly<Record<string, unknown>>;

const byName = (definitions: readonly Definition[]): ReadonlyMap<string, Definition> => {
  const named = new Map(definitions.map((definition) => [fullName(definition), definition]));
  if (named.size === definitions.length) return named;
  throw new ScsError('CatalogueInvalid', "The group's tables define a name twice. Tell the group's operator.");
};

const valueText = (value: unknown): string => JSON.stringify(value) ?? 'none';

/** Lists the properties that differ, as `key: old -> new`. A new definition has `key: value`. */
const changedProperties = (old: Properties | undefined, updated: Properties): string => {
  const keys = Object.keys({ ...old, ...updated });
  const changedKeys = keys.filter((key) => !isDeepStrictEqual(old?.[key], updated[key]));
  const changes = changedKeys.map((key) => {
    const newValue = valueText(updated[key]);
    return old ? `${key}: ${valueText(old[key])} -> ${newValue}` : `${key}: ${newValue}`;
  });
  return changes.join(', ');
};

const changeLine = (title: string, old: Definition | undefined, updated: Definition | undefined): string => {
  if (!updated) return `removed ${title}`;
  return `${old ? 'changed' : 'new'} ${title} { ${changedProperties(old, updated)} }`;
};

interface DefinitionChange {
  readonly table: string;
  readonly line: string;
}

const changedDefinitions = (before: Catalogue, after: Catalogue): DefinitionChange[] => {
  const changes: DefinitionChange[] = [];
  for (const { layer, noun } of LAYERS) {
    const old = byName(before[layer]);
    const updated = byName(after[layer]);
    const inEither = new Map([...old, ...updated]);
    for (const [name, definition] of inEither) {
      if (isDeepStrictEqual(old.get(name), updated.get(name))) continue;
      const table = 'domain' in definition ? definition.domain : name;
      changes.push({ table, line: changeLine(`${noun} ${name}`, old.get(name), updated.get(name)) });
    }
  }
  return changes;
};

/** Returns the change in words, and then as exact definitions. Throws ScsError. */
export const tableChangeLines = (before: Catalogue, after: Catalogue): string[] => {
  const changed = changedDefinitions(before, after);
  const sentences = after.domains
    .filter(({ name }) => changed.some(({ table }) => table === name))
    .flatMap(({ name }) => tableDifference(before, after, name));
  const indented = (line: string): string => `  ${inOneLine(line)}`;
  return [
    'The change in words:',
    ...[...connectionDifference(before, after), ...sentences].map(indented),
    '',
    'The exact definitions. A Vault imports fields, and analysts ask for columns:',
    ...changed.map(({ line }) => indented(line)),
  ];
};
