/** The result of `spec.query` or `spec.compute` as JSON, in the form that programs rely on. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatEpsilon, textsOf } from '@scs/protocol/core';
import type { Plan } from '@scs/protocol/plan';
import type { TaskResult } from '@scs/protocol/task';
import type { ResultFacts } from '../result/facts.ts';
import { countHalfWidth, vectorHalfWidth } from './interval.ts';
import { displayCount, displayMeasure, measureName, measureWords } from './measures.ts';
import { clippingNote, vectorSums } from './vector.ts';
import { resultWarnings } from './warnings.ts';

const vectorJson = (result: TaskResult, plan: Plan | undefined, hidesNoise: boolean): object | undefined => {
  const { vector } = result;
  if (!vector) return undefined;
  const intervals = vectorSums(result, plan).map(({ low, high, mostlyNoise }) =>
    low === undefined ? null : { from: Number(low), to: Number(high), mostlyNoise },
  );
  const isHidden = (place: number): boolean => hidesNoise && intervals[place]?.mostlyNoise === true;
  return {
    names: vector.names,
    ...(vector.values
      ? { values: vector.values.map((value, i) => (value === null || isHidden(i) ? null : Number(value))), intervals }
      : { suppressed: true }),
    bound: vector.bound,
    halfWidth95: vectorHalfWidth(vector, result),
    note: clippingNote(vector.bound, plan),
  };
};

const cellJson = (
  result: TaskResult,
  cell: TaskResult['cells'][number],
  catalogue: Catalogue | undefined,
  hidesNoise: boolean,
): object => {
  const { label, count } = cell;
  if (count === undefined) return { label, suppressed: true };
  const measures = (result.measures ?? []).map((measure, measureIndex) => {
    const shown = displayMeasure(result, cell, measureIndex);
    const hidden = hidesNoise && shown.mostlyNoise && { value: null };
    return { measure: measureName(measure), ...measureWords(measure, catalogue), ...shown, ...hidden };
  });
  const isCountHidden = hidesNoise && displayCount(result, count).mostlyNoise;
  return { label, count: isCountHidden ? null : Number(count), ...(measures.length > 0 && { measures }) };
};

export const resultJson = (
  result: TaskResult,
  catalogue?: Catalogue,
  facts: ResultFacts = {},
  hidesNoise = false,
): string => {
  const warnings = textsOf(resultWarnings(result, facts));
  return JSON.stringify(
    {
      profile: facts.profile,
      coverage: facts.coverage,
      ...(warnings.length > 0 && { warnings }),
      envelope: result.envelope,
      vaults: result.vaults,
      chosen: facts.chosen,
      noiseShares: result.noiseShares,
      epsilon: formatEpsilon(result.epsilon),
      privacyLoss: facts.privacyLoss,
      halfWidth95: countHalfWidth(result),
      cells: result.cells.map((cell) => cellJson(result, cell, catalogue, hidesNoise)),
      vector: vectorJson(result, facts.plan, hidesNoise),
    },
    null,
    2,
  );
};
