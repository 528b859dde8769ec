/**
 * Estimates the fuel, time and storage that a program needs in a Vault (rules K1, B4). All three
 * follow from the task's declarations and the Vault's public size band, never from its data.
 */
import { economyOf } from '../../economy/parameters.ts';
import { featuresOf, MAX_KEPT_VALUES, type PlanCompute, type PlanProgram } from '../../plan/compute-plan.ts';
import {
  hasClearSums,
  runsProgram,
  sqlOf,
  withClearSums,
  withRecordCap,
  type Plan,
  type PlanOf,
} from '../../plan/plan.ts';
import { withSharedNoise } from '../../plan/shared-noise.ts';
import type { Policy } from '../../governance/policy.ts';
import { programMs } from '../../plan/programs/limits.ts';
import type { Rejection } from '../../core/rejection.ts';
import { costProblem, priceFactorOf } from '../../sql/cost/expensive-plans.ts';
import { joinWork } from '../../sql/join/circuit.ts';
import { unrevised } from '../../sql/join/plan.ts';
import { subjectsOfBand } from '../settlement/dividend-pots.ts';

/** The fuel that a built-in program is charged per feature and subject. */
const FUEL_PER_FEATURE = 1_000;
/** Resetting one page of memory takes about as long as this much fuel. */
const FUEL_PER_PAGE = 4_000;

export const bandSubjects = (policy: Policy, sizeBand: number): number =>
  Number(subjectsOfBand(economyOf(policy), sizeBand));

/** Returns the fuel that is charged per subject. */
export const fuelOf = (program: PlanProgram): number => {
  if (program.kind === 'module') return program.fuel + FUEL_PER_PAGE * program.pages;
  return FUEL_PER_FEATURE * featuresOf(program).length;
};

const loadProblem = ({ program, output }: PlanCompute, subjects: number, allowedMs: number): string | undefined => {
  const ms = program.kind === 'module' ? programMs(program, subjects) : 0;
  if (ms >= allowedMs)
    return `the program would take ${Math.ceil(ms / 1000)} s, and the policy's window and deadlineSeconds leave ${Math.floor(allowedMs / 1000)} s; declare less fuel or fewer pages`;
  const maxFeatures = Math.floor(MAX_KEPT_VALUES / subjects);
  return output.kind === 'features' && output.names.length > maxFeatures
    ? `one task can keep ${maxFeatures} features at most`
    : undefined;
};

/** A joiner evaluates about so many gates of its circuit in a millisecond. */
const GATES_PER_MS = 3_000_000;

/** A Vault has more subjects than the band below its own allows. */
const leastSubjects = (policy: Policy, sizeBand: number): number =>
  sizeBand > 0 ? bandSubjects(policy, sizeBand - 1) : 0;

const joinRejection = ({ sql, join }: PlanOf<'join'>, rows: number, allowedMs: number): Rejection | undefined => {
  const ms = (joinWork(sql, join.vaults) * rows) / GATES_PER_MS;
  if (ms < allowedMs) return undefined;
  const problem = `for Vaults of over ${rows} subjects in all, the joiner would take ${Math.ceil(ms / 1000)} s, and the policy's window and deadlineSeconds leave ${Math.floor(allowedMs / 1000)} s; ask for fewer cells, days or Vaults`;
  return { code: 'SpecInvalid', problem };
};

/**
 * Rejects a task that the largest of these Vaults could not finish, or a joiner of all of
 * them, before anything is reserved.
 */
export const loadRejection = (
  plan: Plan,
  sizeBands: readonly number[],
  deadlineSeconds: number,
  policy: Policy,
): Rejection | undefined => {
  const allowedMs = Math.min(policy.windows.executionMs, 1000 * deadlineSeconds);
  if (plan.kind === 'join') {
    // A joiner works only on the rows that there are, so this is a lower bound of its work.
    const rows = sizeBands.reduce((sum, band) => sum + leastSubjects(policy, band), 0);
    return joinRejection(plan, rows, allowedMs);
  }
  if (!runsProgram(plan)) return undefined;
  const subjects = Math.max(...sizeBands.map((band) => bandSubjects(policy, band)));
  const problem = loadProblem(plan.compute, subjects, allowedMs);
  return problem === undefined
    ? undefined
    : { code: 'SpecInvalid', problem: `in a Vault of up to ${subjects} subjects ${problem}` };
};

export const costRejection = (plan: Plan): Rejection | undefined => {
  const sql = sqlOf(plan);
  const problem = sql && costProblem(sql);
  return problem === undefined ? undefined : { code: 'SpecInvalid', problem };
};

export const withPriceFactor = (plan: Plan): Plan => {
  const sql = sqlOf(plan);
  const priceFactor = sql ? priceFactorOf(sql) : 1;
  return priceFactor > 1 ? { ...plan, priceFactor } : plan;
};

/**
 * Adds the price factor, the record cap, clear sums and shared noise to a locally resolved plan, wherever the
 * masters' `certified` plan has them. A join stays `revised` only if that plan is. The two plans can
 * then be compared.
 */
export const asCertified = (plan: Plan, certified: Plan | undefined): Plan => {
  const isOfVersion10 = certified?.kind === 'join' && !certified.sql.revised;
  const own = isOfVersion10 && plan.kind === 'join' ? { ...plan, sql: unrevised(plan.sql) } : plan;
  const priced = certified?.priceFactor ? withPriceFactor(own) : own;
  const capped = certified?.recordCap ? withRecordCap(priced) : priced;
  const showing = hasClearSums(certified) ? withClearSums(capped) : capped;
  return withSharedNoise(showing, certified?.sharedNoise);
};
