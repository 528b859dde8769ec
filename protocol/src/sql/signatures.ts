/** The type rules of a plan's functions. Where an integer meets a decimal, it is converted. */
import { caseParts, commonType, isNumber, type ColumnType, type ValueType } from './types.ts';

/** Gives the result's type, or undefined if the function does not take such arguments. */
export type Signature = (types: readonly ColumnType[]) => ValueType | undefined;

export const exactly =
  (wanted: readonly ValueType[], result: ValueType): Signature =>
  (types) =>
    types.length === wanted.length && types.every((type, i) => type === wanted[i]) ? result : undefined;

/** Without `result`, integers give an integer, and any decimal gives a decimal. */
export const numbers =
  (count: number, result?: ValueType): Signature =>
  (types) =>
    types.length === count && types.every(isNumber) ? (result ?? commonType(types)) : undefined;

export const oneOf =
  (...signatures: readonly Signature[]): Signature =>
  (types) =>
    signatures.map((signature) => signature(types)).find((type) => type !== undefined);

export const booleans: Signature = (types) =>
  types.length >= 2 && commonType(types) === 'boolean' ? 'boolean' : undefined;

export const valueOrKey: Signature = (types) => (types.length === 1 ? 'boolean' : undefined);

export const comparable: Signature = (types) =>
  types.length === 2 && commonType(types) !== undefined ? 'boolean' : undefined;

export const movedTime = oneOf(exactly(['date', 'integer'], 'date'), exactly(['timestamp', 'integer'], 'timestamp'));

export const twoDates = exactly(['date', 'date'], 'integer');

export const branches: Signature = (types) => {
  const { conditions, results } = caseParts(types);
  return types.length % 2 === 1 && commonType(conditions) === 'boolean' ? commonType(results) : undefined;
};
