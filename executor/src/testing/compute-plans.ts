/** Plans of compute tasks, for tests and the benchmark. */
import { somePlanTerms } from '@scs/protocol/testing/plans.ts';
import { hash } from 'node:crypto';
import {
  DEFAULT_PROGRAM_LIMITS,
  type PlanCompute,
  type PlanFeature,
  type PlanInput,
  type PlanOf,
  type PlanProgram,
  type PlanWhere,
  type ProgramLimits,
} from '@scs/protocol/plan';

export const aComputePlan = (compute: PlanCompute, where: PlanWhere = []): PlanOf<'compute'> => ({
  ...somePlanTerms(),
  kind: 'compute',
  where,
  compute,
});
export const aFeature = (kind: PlanFeature['kind'], most: number, more: Partial<PlanFeature> = {}): PlanFeature => ({
  name: kind,
  kind,
  most,
  where: [],
  scale: 'linear',
  ...more,
});
export const aProgram = (
  module: Uint8Array,
  inputs: PlanInput[],
  limits: Partial<ProgramLimits> = {},
): PlanProgram => ({
  kind: 'module',
  digest: hash('sha256', module, 'hex'),
  inputs,
  parameters: [],
  ...DEFAULT_PROGRAM_LIMITS,
  ...limits,
});
