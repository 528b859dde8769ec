/** Finds the expressions in any part of a plan. */
import type { Expression } from '../plan-expressions.ts';
import type { PlanPath } from '../problem.ts';

/** Every operator and expression within `part`, with the way to it. */
export function* nodesIn(part: unknown, path: PlanPath = []): Generator<readonly [Expression, PlanPath]> {
  if (typeof part !== 'object' || part === null) return;
  if ('op' in part) yield [part as Expression, path];
  for (const [key, child] of Object.entries(part))
    if (typeof child === 'object') yield* nodesIn(child, [...path, Array.isArray(part) ? Number(key) : key]);
}
