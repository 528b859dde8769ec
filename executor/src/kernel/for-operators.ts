/** All of the kernel that operators may import. `npm run imports` checks that. */
export { BILLIONTHS_OFFSET, TEXT_WORD_BYTES, type Decoding, type TextStep, type TextView } from './columns.ts';
export { addIntegers, precedes, resized, toDouble, type Integer } from './integers.ts';
export { INDEX_BITS, packFields, type Field, type PackedKey } from './merge-sort.ts';
export type { Person } from './person.ts';
export type { QueryOperators } from './query-cells.ts';
export type { RowOperators } from './rows.ts';
export { fixedSize, type Size } from './sizes.ts';
export { contributionsOf, type StatementOperators } from './statements.ts';
export type { Entry } from './vectors.ts';
export * as word from './words.ts';
export { double, type Word } from './words.ts';
