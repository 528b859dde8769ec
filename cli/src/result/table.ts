/** Formats a result as a table with 95 % intervals and bars, or as JSON. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatEpsilon } from '@scs/protocol/core';
import { epsilonShare, noiseSharesText } from '@scs/protocol/plan';
import { personLossText } from '@scs/protocol/privacy';
import { coverageWarning, type TaskResult } from '@scs/protocol/task';
import type { ResultFacts } from '@scs/client/tasks';
import { countHalfWidth, MOSTLY_NOISE } from './interval.ts';
import { measureLines, measureName, measureWords, displayMeasure } from './measures.ts';
import { vectorJson, vectorLines, vectorSums } from './vector.ts';

const BAR = 40;
const SUPPRESSED = 'suppressed: the noisy count is below the minimum cardinality';
const SELECTION_BIAS_NOTE =
  'Where few people match, a cell may be shown only because noise lifted it: then the truth lies below its interval.';
const EIGHTHS = ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'];

const bar = (value: number, top: number): string => {
  const eighths = Math.max(0, Math.round((value / top) * BAR * 8));
  return '█'.repeat(eighths >> 3) + EIGHTHS[eighths & 7]!;
};

const atLeastZero = (value: number): number => Math.max(0, value);

const MAX_NAMED_NUMBERS = 5;
const noiseWarning = (result: TaskResult, { plan }: ResultFacts): string | undefined => {
  const width = BigInt(countHalfWidth(result));
  const ofCells = result.cells.flatMap((cell) => {
    if (cell.count === undefined) return [];
    const measures = (result.measures ?? []).filter(
      (_, measureIndex) => displayMeasure(result, cell, measureIndex).mostlyNoise,
    );
    return [...(cell.count <= width ? ['count'] : []), ...measures.map(measureName)].map(
      (name) => `${name} (${cell.label})`,
    );
  });
  const ofVector = vectorSums(result, plan).flatMap(({ name, mostlyNoise }) => (mostlyNoise ? [name] : []));
  const names = [...ofCells, ...ofVector];
  if (names.length === 0) return undefined;
  const more = names.length > MAX_NAMED_NUMBERS ? ` and ${names.length - MAX_NAMED_NUMBERS} more` : '';
  const advice =
    ofVector.length > 0 && result.vector!.length > 1
      ? 'All numbers of a vector get the noise that its largest needs: ask for small ones in a task of their own.'
      : 'Raise epsilon, lower the bounds, or ask about more people.';
  return `Mostly noise: ${names.slice(0, MAX_NAMED_NUMBERS).join(', ')}${more}. ${advice}`;
};

/** Returns the warnings that precede the numbers in every format. */
export const resultWarnings = (result: TaskResult, facts: ResultFacts): string[] =>
  [coverageWarning(facts.coverage), facts.unconfirmed, noiseWarning(result, facts)].filter(
    (warning) => warning !== undefined,
  );

/**
 * A noisy count may be negative and is shown unchanged. Its interval is clamped at zero, because a
 * number of people is never negative.
 */
export const resultLines = (result: TaskResult, catalogue?: Catalogue, facts: ResultFacts = {}): string[] => {
  const width = countHalfWidth(result);
  const labelWidth = Math.max(5, ...result.cells.map((c) => c.label.length));
  const top = Math.max(1, ...result.cells.map((c) => Number(c.count ?? 0n)));
  const row = (label: string, count: string, interval: string, rest: string): string =>
    `${label.padEnd(labelWidth)}  ${count.padStart(7)}  ${interval.padStart(13)}  ${rest}`.trimEnd();
  const rows = result.cells.map(({ label, count }) => {
    if (count === undefined) return `${label.padEnd(labelWidth)}  ${SUPPRESSED}`;
    const noisy = Number(count);
    return row(
      label,
      String(count),
      `${atLeastZero(noisy - width)}..${atLeastZero(noisy + width)}`,
      noisy <= width ? MOSTLY_NOISE : bar(noisy, top),
    );
  });
  const vaults = result.vaults === 1 ? '1 Vault, with' : `${result.vaults} Vaults, each with`;
  const epsilon = formatEpsilon(epsilonShare(result));
  const noise = result.noiseShares
    ? `discrete Gaussian at epsilon ${epsilon}, of which ${noiseSharesText(result.noiseShares, result.vaults)}`
    : `${vaults} discrete Laplace at epsilon ${epsilon}`;
  const loss = facts.privacyLoss;
  return [
    ...resultWarnings(result, facts),
    row('cell', 'count', '95 % interval', ''),
    ...rows,
    `Noise: ${noise}; together within +-${width} in 95 of 100 cases. ${SELECTION_BIAS_NOTE}`,
    ...measureLines(result, catalogue),
    ...vectorLines(result, facts.plan),
    ...(facts.chosen ? [`Only these Vaults were asked: ${facts.chosen}.`] : []),
    ...(loss ? [`Privacy loss: ${personLossText(loss, loss.vaults)}.`] : []),
  ];
};

const cellJson = (result: TaskResult, cell: TaskResult['cells'][number], catalogue: Catalogue | undefined): object => {
  const { label, count } = cell;
  if (count === undefined) return { label, suppressed: true };
  const measures = (result.measures ?? []).map((measure, measureIndex) => ({
    measure: measureName(measure),
    ...measureWords(measure, catalogue),
    ...displayMeasure(result, cell, measureIndex),
  }));
  return { label, count: Number(count), ...(measures.length > 0 && { measures }) };
};

export const resultJson = (result: TaskResult, catalogue?: Catalogue, facts: ResultFacts = {}): string => {
  const warnings = resultWarnings(result, facts);
  return JSON.stringify(
    {
      coverage: facts.coverage,
      ...(warnings.length > 0 && { warnings }),
      envelope: result.envelope,
      vaults: result.vaults,
      chosen: facts.chosen,
      noiseShares: result.noiseShares,
      epsilon: formatEpsilon(result.epsilon),
      privacyLoss: facts.privacyLoss,
      halfWidth95: countHalfWidth(result),
      cells: result.cells.map((cell) => cellJson(result, cell, catalogue)),
      vector: vectorJson(result, facts.plan),
    },
    null,
    2,
  );
};
