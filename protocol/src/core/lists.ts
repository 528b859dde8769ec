/** Returns the first result that is not undefined. Later items are not looked at. */
export const firstFound = <T, R>(items: readonly T[], find: (item: T, i: number) => R | undefined): R | undefined => {
  for (const [i, item] of items.entries()) {
    const found = find(item, i);
    if (found !== undefined) return found;
  }
  return undefined;
};

/** Returns a text such as "a, b and 3 more". */
export const someOf = (names: readonly string[], most: number, separator = ', '): string =>
  names.slice(0, most).join(separator) + (names.length > most ? ` and ${names.length - most} more` : '');
