/** The vector of a compute task's result, with how far noise may have moved each number. Pure. */
import { vectorVariance, type PlanVector, type TaskResult } from '@scs/protocol';

/** 97.5 % quantile of the normal distribution. */
const Z = 1.959964;
const SHOWN = 64;

/** The noise of so many Vaults together lies within this in 95 of 100 cases. */
export const vectorHalfWidth = (vector: Pick<PlanVector, 'bound' | 'microRho'>, vaults: number): number => {
  const { numerator, denominator } = vectorVariance(vector);
  return Math.ceil(Z * Math.sqrt((vaults * Number(numerator)) / Number(denominator)));
};

export const vectorLines = ({ vector, vaults }: TaskResult): string[] => {
  if (!vector) return [];
  const { values, names, bound } = vector;
  if (!values) return ['The vector is suppressed with its count.'];
  const width = BigInt(vectorHalfWidth(vector, vaults));
  const rows = [
    ['number', 'sum', '95 % interval'],
    ...values.slice(0, SHOWN).map((sum, i) => [names?.[i] ?? `${i}`, `${sum}`, `${sum - width}..${sum + width}`]),
  ];
  const widest = (column: number): number => Math.max(...rows.map((row) => row[column]!.length));
  return [
    '',
    ...rows.map((row) => row.map((cell, i) => (i === 0 ? cell.padEnd(widest(i)) : cell.padStart(widest(i)))).join('  ')),
    ...(values.length > SHOWN ? [`${values.length - SHOWN} more numbers are shown by -o json.`] : []),
    `Noise: discrete Gaussian, within +-${width} in 95 of 100 cases. Each subject's numbers were clipped to length ${bound}.`,
  ];
};

export const vectorJson = ({ vector, vaults }: TaskResult): object | undefined =>
  vector && {
    names: vector.names,
    ...(vector.values ? { values: vector.values.map(Number) } : { suppressed: true }),
    bound: vector.bound,
    halfWidth95: vectorHalfWidth(vector, vaults),
  };
