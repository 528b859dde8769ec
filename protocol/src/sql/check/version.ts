/** Refuses the functions and fields that a version of the protocol does not have yet (rule X4). */
import { INTRODUCED_IN, NEWEST_PROTOCOL, versionHas } from '../../core/protocol-version.ts';
import { NO_PLAN, type SignedPlan } from '../encoding.ts';
import { FUNCTIONS, isFunction } from '../functions.ts';
import { nodesIn } from '../join/parts.ts';
import { FEW_DIMENSIONS } from '../plan.ts';
import { malformed } from '../problem.ts';

/**
 * Throws a PlanError. A master of an older release can't decode such a plan, and all masters must
 * write the same rejection. So the message is that master's, and does not name the function.
 */
export const checkFunctionVersions = (plan: SignedPlan, version = NEWEST_PROTOCOL): void => {
  // Under version 4, masters ask rules/legacy/plan-words.ts first. `verify` tries that version's
  // laxer checks on later plans too, so version 5's functions must pass here.
  const checked = Math.max(version, INTRODUCED_IN.widerPlans);
  for (const [{ op }] of nodesIn(plan))
    if (isFunction(op) && !versionHas(checked, FUNCTIONS[op].since)) throw malformed(NO_PLAN);
  const hasUnion = plan.relations.some(({ op }) => op === 'union');
  if (hasUnion && !versionHas(version, 'joinedUnions')) throw malformed(NO_PLAN);
  const hasLosses = 'statements' in plan && plan.statements.some((statement) => 'losses' in statement);
  if (hasLosses && !versionHas(version, 'cellLosses')) throw malformed(NO_PLAN);
  const isWide = 'statements' in plan && plan.statements.some(({ dimensions }) => dimensions.length > FEW_DIMENSIONS);
  if (isWide && !versionHas(version, 'manyDimensions')) throw malformed(NO_PLAN);
};
