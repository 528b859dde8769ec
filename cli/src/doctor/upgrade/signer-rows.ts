/** The rows of the changelog that a signer and its Tasks show. */
import * as z from 'zod';
import { isLongForm } from '@scs/client/submit';
import { isRemovedTraining } from '@scs/protocol/rules';
import { TrainingKinds } from '../older-runs.ts';
import { naming, type Rows } from './rows.ts';
import { CHANGED_SCHEDULES, changesItsTimes } from './schedules.ts';

export const AppliedTask = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.looseObject({
    ...TrainingKinds.shape,
    authorization: z.unknown().optional(),
    round: z.unknown().optional(),
    schedule: z.string().optional(),
    coordination: z.object({ quorum: z.unknown().optional() }).optional(),
  }),
});
type AppliedTask = z.infer<typeof AppliedTask>;

export interface SignerFacts {
  readonly isBesideAnswers: boolean;
  /** The unsigned Tasks of its `taskNamespace`. */
  readonly tasks: readonly AppliedTask[];
}

/** A row that names the Tasks for which `applies` holds. */
const ofTasks =
  (message: string, applies: (spec: AppliedTask['spec']) => boolean) =>
  ({ tasks }: SignerFacts): string | false =>
    naming(
      message,
      tasks.filter(({ spec }) => applies(spec)).map(({ metadata }) => metadata.name),
    );

export const SIGNER_ROWS: Rows<SignerFacts> = {
  'signer-namespace': ({ isBesideAnswers }) => isBesideAnswers && 'The signer shares a namespace with its answers.',
  'signer-memory': () => 'The signer will ask for more memory.',
  'empty-noise': () => 'A number that is mostly noise will be empty in the Secrets.',
  schedules: ofTasks(CHANGED_SCHEDULES, ({ schedule }) => schedule !== undefined && changesItsTimes(schedule)),
  'kept-runs': ofTasks('These schedules will keep all their runs', ({ schedule }) => schedule !== undefined),
  'default-quorum': ofTasks(
    'These Tasks will need all Vaults',
    (spec) => isLongForm(spec) && spec.coordination?.quorum === undefined,
  ),
  'removed-trainings': ofTasks('These Tasks are trainings of a kind that this release lacks', isRemovedTraining),
};
