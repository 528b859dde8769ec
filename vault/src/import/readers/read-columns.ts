/** Chooses the columns to copy. The values of the others never leave their database or table. */
import {
  asciiNameOf,
  consentFieldsOf,
  foldColumnName,
  isCurrencyName,
  isDeletionName,
  NAMINGS,
  wantedColumns,
} from '@scs/ingest';
import { inputsOfComputed } from '@scs/ingest/staging';
import { rulesOf } from '../import.ts';
import type { Reading } from './reader.ts';

/** Returns the positions of the columns that a name means: those spelled so, or else alike. */
export const columnsCalled = (name: string, names: readonly string[]): readonly number[] => {
  const positionsWhere = (fits: (heading: string) => boolean) =>
    names.flatMap((heading, i) => (fits(heading) ? [i] : []));
  const exact = positionsWhere((heading) => heading === name);
  // `customer.id` is a field of the structure `customer`.
  const alike = positionsWhere((heading) => `${foldColumnName(name)}.`.startsWith(`${foldColumnName(heading)}.`));
  return (
    [exact, alike].find((positions) => positions.length > 0) ??
    positionsWhere((heading) => [...NAMINGS, asciiNameOf].some((naming) => naming(heading) === name))
  );
};

const mappedNames = async ({ store, source: { domain, mapping, consents } }: Reading): Promise<readonly string[]> => [
  ...wantedColumns(domain === undefined ? consentFieldsOf(consents!) : rulesOf(store, domain, mapping).expected),
  ...(await store.database.read((sql) => inputsOfComputed(sql, mapping?.computed))),
];

/** Tells of each column whether the mapping names it, an import only looks at it, or neither. */
export const usesOf = async (
  reading: Reading,
  names: readonly string[],
): Promise<readonly ('mapped' | 'seen' | 'unread')[]> => {
  const mapped = new Set((await mappedNames(reading)).flatMap((name) => columnsCalled(name, names)));
  const isAllSeen = reading.source.mapping?.others === 'report';
  return names.map((name, i) => {
    if (mapped.has(i)) return 'mapped';
    return isAllSeen || isCurrencyName(name) || isDeletionName(name) ? 'seen' : 'unread';
  });
};
