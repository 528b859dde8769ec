/** Plans of compute tasks, for tests and the benchmark. */
import { hash } from 'node:crypto';
import {
  DEFAULT_PROGRAM_LIMITS,
  type Plan,
  type PlanCompute,
  type PlanFeature,
  type PlanInput,
  type PlanProgram,
  type ProgramLimits,
} from '@scs/protocol/plan';

export const aComputePlan = (compute: PlanCompute, where: Plan['where'] = []): Plan => ({
  domain: 'retail.purchase',
  usage: 'marketing',
  count: 'subjects',
  where,
  group: { cells: [{ label: 'all' }] },
  cellsPerSubject: 1,
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 20,
  overlapBound: 1,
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
