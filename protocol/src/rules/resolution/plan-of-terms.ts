/** Resolves signed terms of any class into a plan. Masters, Vaults and the plugin all use it. */
import type { Catalogue } from '../../catalogue/catalogue.ts';
import type { OwnAttributesOf } from '../../catalogue/own-attributes.ts';
import { NEWEST_PROTOCOL } from '../../core/protocol-version.ts';
import type { Policy } from '../../governance/policy.ts';
import type { TaskSpec } from '../../resources/task.ts';
import { refused, type Resolved } from './outcome.ts';
import type { Resolution } from './semantics.ts';
import { rulesOfClass, sectionProblem } from '../classes/task-classes.ts';

/**
 * Builds the plan of a spec that has passed `specProblem` (rule S6). `epoch` is the epoch of
 * admission, and `own` returns the Vaults' own attributes.
 */
export const resolveTerms = (
  spec: TaskSpec,
  catalogue: Catalogue,
  policy: Policy,
  epoch: number,
  own: OwnAttributesOf = () => undefined,
  version = NEWEST_PROTOCOL,
): Resolved<Resolution> => {
  const rules = rulesOfClass(spec.class);
  if (!rules) return refused({ code: 'ClassNotSupported', class: spec.class });
  const problem = sectionProblem(spec);
  if (problem !== undefined) return refused({ code: 'SpecInvalid', problem });
  return rules.resolve(spec, { catalogue, policy, epoch, own, version });
};
