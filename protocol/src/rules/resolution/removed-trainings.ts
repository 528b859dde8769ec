/**
 * Names the trainings that the schema knows and that no Vault runs. Their fields stay in the schema, because the API
 * server would prune them from stored, signed Tasks.
 */
import type { FitSpec } from '../../plan/fits/spec.ts';

/** The fields of a spec that tell. */
export interface TrainingTerms {
  readonly train?: { readonly model: { readonly kind: string }; readonly program?: unknown } | undefined;
  readonly fit?: { readonly kind: string; readonly method?: string | undefined } | undefined;
}

const REGRESSIONS: readonly string[] = ['linear', 'logistic', 'cox'] satisfies FitSpec['kind'][];
const USE_PREDICTOR = 'use fit predictor, which is spec.sql with spec.fit.kind predictor';

/** Names the removed training and its replacement. Undefined for any other spec. */
export const removedTrainingProblem = ({ train, fit }: TrainingTerms): string | undefined => {
  if (train?.program) return `spec.train.program is removed; ${USE_PREDICTOR}, and compute the features in SQL`;
  if (train && train.model.kind !== 'items')
    return `spec.train of kind ${train.model.kind} is removed; ${USE_PREDICTOR}`;
  if (fit?.kind === 'trees') return `fit trees is removed; ${USE_PREDICTOR}`;
  if (fit && !fit.method && REGRESSIONS.includes(fit.kind))
    return 'the unweighted regression is removed; leave out spec.fit.columns, and kubectl symphony submit fills in the weighted method';
  return undefined;
};

export const isRemovedTraining = (terms: TrainingTerms): boolean => removedTrainingProblem(terms) !== undefined;
