/**
 * Holds answers against the truth, for the tests and the benchmark of intervals
 * (docs/design/intervals.md, "Correcting for clipping").
 */
import type { Catalogue, QueryAttribute } from '@scs/protocol/catalogue';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';

/** A noised number beside its truth. */
export interface Compared {
  /** Set beside an open interval: the one that holds without a bias. */
  readonly unbiased?: { readonly low: number; readonly high: number } | undefined;
  readonly value: number;
  readonly low: number;
  readonly high: number;
  readonly truth: number;
  readonly noiseOnly: boolean;
}

/** Rows are found by their exact columns. A suppressed cell shows no number, so it has no item. */
export const compared = ({ columns, rows }: StatementResult, truth: StatementResult): Compared[] => {
  const nameOf = (row: StatementResult['rows'][number]): string =>
    JSON.stringify(row.filter((_, i) => !columns[i]!.noised).map(({ text }) => text));
  const trueRows = new Map(truth.rows.map((row) => [nameOf(row), row]));
  return rows.flatMap((row) =>
    row.flatMap(({ text, interval }, i) => {
      const exact = Number(trueRows.get(nameOf(row))?.[i]!.text ?? 0);
      const noiseOnly = columns[i]!.noiseOnly === true;
      return interval ? [{ value: Number(text), ...interval, truth: exact, noiseOnly }] : [];
    }),
  );
};

export const holds = ({ low, high, truth }: Compared): boolean => low <= truth && truth <= high;
export const coverageOf = (numbers: readonly Compared[]): number => numbers.filter(holds).length / numbers.length;

/** The table clinic.patient, whose records have the columns `raw.NAME`. */
export const aClinicCatalogue = (numbers: readonly string[], lists: Readonly<Record<string, string[]>>): Catalogue => {
  const domain = 'clinic.patient';
  const common = { domain, state: 'active', description: 'As the clinic wrote it down.' } as const;
  const attribute = (name: string, derivation: QueryAttribute['derivation']): QueryAttribute => ({
    ...common,
    name,
    derivation,
    granularity: {},
    groupable: derivation.kind === 'values',
  });
  const queryAttributes = [
    ...numbers.map((name) => attribute(name, { kind: 'aggregate', from: `raw.${name}`, unit: 'number' })),
    ...Object.entries(lists).map(([name, values]) => attribute(name, { kind: 'values', from: `raw.${name}`, values })),
  ];
  return {
    domains: [
      { name: 'global', overlapBound: 1000, description: 'Root of all domains.' },
      { name: domain, parent: 'global', overlapBound: 3, description: 'One row for each patient.' },
    ],
    canonicalAttributes: queryAttributes.map(({ derivation }) => ({
      ...common,
      name: derivation.from,
      type: derivation.kind === 'aggregate' ? 'integer' : 'string',
      directlyQueryable: false,
    })),
    queryAttributes,
  };
};
