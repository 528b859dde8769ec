/** The exports of release 10's rules. Commands, records and plans are plain data, and keep their stored forms. */
import type { Catalogue } from '../../../catalogue/catalogue.ts';
import type { OwnAttributesOf } from '../../../catalogue/own-attributes.ts';
import type { MerkleMap } from '../../../core/merkle.ts';
import type { Policy } from '../../../governance/policy.ts';
import type * as Training from '../../../plan/models/training.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { TaskSpec } from '../../../resources/task.ts';
import type { RuleSet } from '../../common/rule-set.ts';

interface State {
  readonly map: MerkleMap;
}

export type Terms = [spec: TaskSpec, catalogue: Catalogue, policy: Policy, epoch: number, own: OwnAttributesOf];

type Rounds = Pick<typeof Training, 'roundOf' | 'roundRho' | 'roundSums' | 'trainingStep'>;

export interface Release10 extends RuleSet<State>, Rounds {
  readonly State: new (map: MerkleMap) => State;
  readonly resolveTerms: (
    ...terms: [...Terms, version: number]
  ) => { readonly ok: true; readonly value: { readonly plan: Plan } } | { readonly ok: false };
}

/** Runs the module's code at the first call. */
export function load(): Release10;
