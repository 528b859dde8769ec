/** From signed terms to their plan, whatever the class (rule S6). Masters, Vaults and the plugin all come here. */
import { termsOf } from '../authorization.ts';
import type { Catalogue } from '../catalogue.ts';
import type { OwnAttributesOf } from '../own-attributes.ts';
import type { Policy } from '../policy.ts';
import type { TaskSpec } from '../resources/task.ts';
import { resolveCompute } from './compute-resolution.ts';
import { resolveQuery, semanticsOf, type Resolution } from './resolution.ts';
import type { Resolved } from './resolved.ts';
import { resolveTrain } from './train-resolution.ts';

/** `spec` is valid (`specProblem`); `epoch` is that of admission; `own` gives the Vaults' own attributes. */
export const resolveTerms = (
  spec: TaskSpec,
  catalogue: Catalogue,
  policy: Policy,
  epoch: number,
  own: OwnAttributesOf = () => undefined,
): Resolved<Resolution> => {
  const terms = termsOf(spec);
  if (terms.train) return resolveTrain(terms, terms.train, semanticsOf(catalogue, epoch, own), policy, spec.round);
  if (terms.compute) return resolveCompute(terms, terms.compute, semanticsOf(catalogue, epoch, own), policy);
  return resolveQuery(terms, catalogue, policy, epoch, own);
};
