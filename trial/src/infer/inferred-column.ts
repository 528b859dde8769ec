/** The outcome of inferring one column. */
import type { DerivationRule } from '@scs/protocol/catalogue';
import type { Spelling } from './readings.ts';

export interface InferredColumn {
  /** A column without a rule is left out. */
  readonly rule?: DerivationRule;
  /** There is one for each file. */
  readonly spellings?: readonly Spelling[];
  /** These texts stand for a missing number or date. */
  readonly markers?: readonly string[];
  /** Each continues the sentence "column x ...". */
  readonly notes: readonly string[];
}
