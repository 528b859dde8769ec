/** Reads a master's metrics in the Prometheus text format. */

/** One master's metrics, or undefined if it did not answer. */
export type MasterMetricValues = ReadonlyMap<string, number> | undefined;

const MAX_LINES = 20_000;
/**
 * Parses Prometheus text into series, keyed by name and labels as written. Non-numbers are skipped.
 */
export const parseMetrics = (text: string): ReadonlyMap<string, number> => {
  const series = new Map<string, number>();
  for (const line of text.split('\n', MAX_LINES)) {
    const [, name, value] = /^([a-z_]+(?:\{[^}]{0,400}\})?) (-?[0-9.e+]+)$/.exec(line) ?? [];
    if (name !== undefined && value !== undefined) series.set(name, Number(value));
  }
  return series;
};

/** Returns the value of `label` in the series of that name whose value is 1. */
export const labelOf = (metrics: ReadonlyMap<string, number>, name: string, label: string): string | undefined => {
  for (const [series, value] of metrics) {
    if (value !== 1 || !series.startsWith(`${name}{`)) continue;
    return new RegExp(`${label}="([A-Za-z0-9]{1,64})"`).exec(series)?.[1];
  }
  return undefined;
};
/** Returns `{ [key]: value }` for a series, or an empty object if it is absent. */
export const figure = <K extends string>(
  metrics: ReadonlyMap<string, number>,
  key: K,
  series: string,
): Partial<Record<K, number>> => {
  const value = metrics.get(series);
  return value === undefined ? {} : ({ [key]: value } as Record<K, number>);
};
