/**
 * Parses the lists of a catalogue's file entry by entry, so that one malformed entry does not hide
 * the faults of the others, and each fault can name its line.
 */
import * as z from 'zod';
import type { CatalogueFault } from '@scs/protocol/catalogue';
import type { ParsedYaml } from '@scs/client/core';

const Named = z.object({ name: z.string() }).transform(({ name }) => name);
/** Yields an entry's own name, or that of the attribute or domain that it changes. */
const NameOfEntry = z.union([
  Named,
  z.object({ attribute: Named }).transform(({ attribute }) => attribute),
  z.object({ domain: z.union([Named, z.string()]) }).transform(({ domain }) => domain),
]);

interface Entry<T> {
  readonly name: string | undefined;
  readonly line: number;
  /** Undefined if the entry does not match its schema. */
  readonly value: T | undefined;
}

/** Parses each item of the top-level list `list` on its own, and keeps its name and line. */
export const entriesOf = <T>(
  { value, places }: ParsedYaml,
  list: string,
  schema: z.ZodType<T>,
): readonly Entry<T>[] => {
  const WithList = z.object({ [list]: z.array(z.unknown()) });
  const items = WithList.safeParse(value).data?.[list] ?? [];
  return items.map((item, i) => ({
    name: NameOfEntry.safeParse(item).data,
    line: places.lineOf([list, i]),
    value: schema.safeParse(item).data,
  }));
};

export const wellFormed = <T>(entries: readonly Entry<T>[]): T[] =>
  entries.flatMap(({ value }) => (value === undefined ? [] : [value]));

/**
 * Formats each fault with the line of its entry. A fault's `missing` is a name that an entry refers
 * to in vain. If that name belongs to a malformed entry, the fault is left out, because that entry
 * is reported already.
 */
export const describeFaults = (
  faults: readonly CatalogueFault[],
  entries: readonly Entry<unknown>[],
): readonly string[] => {
  const malformed = new Set(
    entries.flatMap(({ name, value }) => (value === undefined && name !== undefined ? [name] : [])),
  );
  return faults
    .filter(({ missing }) => missing === undefined || !malformed.has(missing))
    .map(({ name, message }) => {
      const entry = entries.find((one) => one.name === name);
      return entry ? `✖ ${message}\n  → line ${entry.line}` : `✖ ${message}`;
    });
};
