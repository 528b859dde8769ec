/** Compares the estimates in a results.json of an earlier release with those of its proofs. */

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

/** A saved results.json may lack these fields. */
const NEWER_FIELDS = new Set(['contrasts', 'unbiased']);

/** Lists each estimate under its path. An estimate is the field `value` of any object. */
const estimatesIn = (json: unknown, path = ''): [path: string, value: unknown][] => {
  if (!isObject(json)) return [];
  return Object.entries(json).flatMap(([key, value]): [string, unknown][] => {
    if (NEWER_FIELDS.has(key)) return [];
    return key === 'value' ? [[path, value]] : estimatesIn(value, `${path}/${key}`);
  });
};

/** Names the first estimate that was changed, added or removed. */
export const estimatesProblem = (stored: unknown, recomputed: unknown): string | undefined => {
  const found = new Map(estimatesIn(stored));
  const proven = new Map(estimatesIn(recomputed));
  const differing = [...proven.keys(), ...found.keys()].find((path) => found.get(path) !== proven.get(path));
  return differing === undefined ? undefined : `changed or missing in results.json: ${differing}`;
};
