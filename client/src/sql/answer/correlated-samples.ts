/**
 * Widens the interval of a value that combines several aggregates of one sample (ADR 0125). Their
 * errors are drawn independently, although they may come from the same people. Whatever their
 * correlation, k errors add up to at most sqrt(k) times as much, by the Cauchy-Schwarz inequality.
 */
import type { Cell } from './cells.ts';
import { sampleFunction, type PrintableBlock, type PrintableMeasure } from './printable.ts';
import { rerun, type Evaluation } from './simulation.ts';

/** A single draw may leave a rounded value as it is. */
const PROBES = [0, 1, 2, 3];

const drawingOnly = (measure: PrintableMeasure, block: PrintableBlock, cells: readonly Cell[]): Cell[] =>
  cells.map(({ keys, values }) => ({
    keys,
    values: values?.map((noised, i) =>
      block.measures[i] === measure ? noised : { ...noised, draws: () => PROBES.map(() => noised.value) },
    ),
  }));

/** Gives the factor for a value of the shown rows. Each row may combine other aggregates. */
export const correlationFactors = (evaluation: Evaluation): ((row: number, column: number) => number) => {
  const { blocks } = evaluation.statement;
  const sampled = blocks.flatMap(({ measures }) => measures.filter(({ statistic }) => sampleFunction(statistic)));
  if (sampled.length < 2) return () => 1;
  const probed = sampled.map((measure) => {
    const cells = new Map([...evaluation.cells].map(([block, own]) => [block, drawingOnly(measure, block, own)]));
    return PROBES.map((draw) => rerun({ ...evaluation, cells }, draw));
  });
  return (row, column) => {
    const shown = evaluation.shown[row]![column];
    const changing = probed.filter((runs) => runs.some((run) => run?.rows[row]?.[column] !== shown));
    return Math.sqrt(Math.max(1, changing.length));
  };
};
