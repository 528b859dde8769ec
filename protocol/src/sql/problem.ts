/** Why a plan is refused, and where in the plan the cause lies. */

export type PlanProblemCode =
  /** A planner's mistake or a hand-made plan: wrong types, unknown references, bad constants. */
  | 'Malformed'
  | 'TooLarge'
  | 'UnknownColumn'
  | 'UnknownValue'
  /** A condition or a cell is finer than the catalogue allows (rule S2). */
  | 'TooFine'
  | 'NotGroupable'
  /** A key is used as a value. */
  | 'KeyMisused'
  /** The number of groups would follow from a condition, or a join would multiply rows. */
  | 'WorkDependsOnData'
  /** A value that the joiner does not take. */
  | 'NotInJoins'
  | 'BudgetTooSmall';

/** Keys and indices that lead from the plan to one of its parts, such as relations, 2, where. */
export type PlanPath = readonly (string | number)[];

/** Tells apart the problems of one code for which the planner has advice of its own. */
type PlanProblemDetail =
  | { readonly kind: 'missingColumn' | 'carriedKey'; readonly column: string }
  /** `period` is the shortest one that the column allows. */
  | { readonly kind: 'oneDay'; readonly column: string; readonly minimumDays: number; readonly period: string }
  | { readonly kind: 'singleDays' | 'groupedByCondition' | 'tooManyEvents' };

export class PlanError extends Error {
  readonly code: PlanProblemCode;
  readonly path: PlanPath;
  readonly detail: PlanProblemDetail | undefined;
  /** The message is a clause in lower case without a full stop. */
  constructor(code: PlanProblemCode, message: string, path: PlanPath = [], detail?: PlanProblemDetail) {
    super(message);
    this.name = 'PlanError';
    this.code = code;
    this.path = path;
    this.detail = detail;
  }
}

export const malformed = (problem: string, path?: PlanPath): PlanError => new PlanError('Malformed', problem, path);
export const tooLarge = (problem: string, path?: PlanPath, detail?: PlanProblemDetail): PlanError =>
  new PlanError('TooLarge', problem, path, detail);
