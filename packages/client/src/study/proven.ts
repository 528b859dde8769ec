/**
 * Checks a study's record of its spending against the proofs of its Tasks. The record lists the
 * study's runs, one for each Task. Nobody signs it, whereas the masters certify the proofs.
 */
import { isDeepStrictEqual } from 'node:util';
import { asRho, type MicroRhoNumber } from '@scs/protocol/core';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { decodeRecord } from '@scs/protocol/log';
import { personLossText } from '@scs/protocol/privacy';
import type { TaskProof } from '../result/proof.ts';
import { recordsOfRounds } from '../result/rounds.ts';
import type { ProofCheck } from '../verify/check.ts';
import { vaultsIn, type StudyRecord } from './answers.ts';
import { BudgetUnits, spendingOf, unitsOf } from './budget.ts';
import type { PlannedStudy } from './plan.ts';
import { answeredBy, chargeOf, ownChargeOf, stateOf, type Run } from './runs.ts';
import { microRhoOf } from '../sql/asking/sites/charge.ts';
import { allowanceOf } from '../task/budget-estimate.ts';

type ProofsByTask = ReadonlyMap<string, TaskProof>;

/** A proof shows what a Task asked for, without the policy's least charge. */
const NO_LEAST_CHARGE = 0n;

const newestPolicy = (genesis: Genesis, proofs: readonly TaskProof[]): Policy => {
  let newest: Policy = genesis.policy;
  for (const { bundle } of proofs) {
    if (!bundle.policy) continue;
    const { policy } = decodeRecord('policy', bundle.policy.value);
    if (policy.version > newest.version) newest = policy;
  }
  return newest;
};

/**
 * Returns the units of the study's spending. Goes by the newest policy that admitted one of the
 * Tasks, so a later vote changes no report.
 */
export const provenUnits = (
  { file, rows }: PlannedStudy,
  genesis: Genesis,
  proofs: readonly TaskProof[],
): BudgetUnits => {
  const policy = newestPolicy(genesis, proofs);
  const largestOverlap = Math.max(...rows.tables.map(({ overlapBound }) => overlapBound));
  const { share } = allowanceOf(policy, file.spec.usage, largestOverlap);
  return unitsOf({ policy, epochRho: asRho(share) });
};

/**
 * The micro-rho of a Task, or of all rounds of a fit. Only a fit's rounds are certified, and not
 * their list in its parent.
 */
const provenCharge = (proof: TaskProof): number =>
  [...(proof.training?.earlier ?? []), proof].reduce((sum, { task }) => sum + ownChargeOf(task, NO_LEAST_CHARGE), 0);

/**
 * The Vaults that released an output. An output that was released has cost privacy, even if the sum
 * left it out.
 */
const chargedVaults = (proof: TaskProof): string[] => {
  const released = recordsOfRounds(proof).flatMap(({ parts }) => parts.filter(({ release }) => release));
  return [...new Set(released.map(({ vault }) => vault))];
};

const sitesProblem = (proof: TaskProof, sites: readonly string[]): string | undefined => {
  // The survivors are the Vaults whose outputs are in the result.
  const answered = recordsOfRounds(proof).at(-1)?.survivors ?? [];
  const absent = sites.find((site) => !answered.includes(site));
  if (absent !== undefined) return `lacks the answer of ${JSON.stringify(absent)}`;
  const further = answered.find((vault) => !sites.includes(vault));
  return further && `has the answer of ${further}, which is no site of the record`;
};

const chargeProblem = (run: Run, proof: TaskProof): string | undefined => {
  const chargeInStatus = chargeOf(proof.training?.parent ?? proof.task, [], NO_LEAST_CHARGE);
  if (Math.max(chargeInStatus, provenCharge(proof)) > run.microRho) return 'spent more than the record says';
  const counted = vaultsIn([run]).filter((vault) => run.site === undefined || run.site === vault);
  const uncounted = chargedVaults(proof).find((vault) => !counted.includes(vault));
  return uncounted && `charged ${uncounted}, which the record does not count`;
};

/** Holds a run against its verified proof. With `sites`, just those Vaults must have answered. */
export const runProblem = (run: Run, proof: TaskProof, sites?: readonly string[]): string | undefined => {
  const task = proof.training?.parent ?? proof.task;
  if (task.metadata.name !== run.task || !isDeepStrictEqual(answeredBy(proof.task.spec), run.answers))
    return `task/${run.task} answers another question`;
  if (task.spec.round || stateOf(task) !== 'done') return `task/${run.task} holds no finished answer`;
  const problem = (sites && sitesProblem(proof, sites)) ?? chargeProblem(run, proof);
  return problem && `task/${run.task} ${problem}`;
};

const unitProblems = (recorded: BudgetUnits, certified: BudgetUnits): string[] => {
  const keys = BudgetUnits.keyof().options;
  return keys
    .filter((key) => recorded[key] !== certified[key])
    .map(
      (key) => `the record's ${key} is ${recorded[key] ?? 'unset'}, and the policy's is ${certified[key] ?? 'unset'}`,
    );
};

/** The record must list a proven Task exactly once, and as its proof shows it. */
const taskProblem = (task: string, proof: TaskProof, runs: readonly Run[]): string | undefined => {
  const [run, ...repeats] = runs.filter((one) => one.task === task);
  if (!run) return `the record leaves out task/${task}`;
  if (repeats.length > 0) return `the record repeats task/${task}`;
  return runProblem(run, proof);
};

const recordProblems = (
  { runs, sites, units }: StudyRecord,
  proofs: ProofsByTask,
  certified: BudgetUnits,
): string[] => {
  const problems = unitProblems(units, certified);
  if (new Set(sites).size < sites.length) problems.push('the record lists a site twice');
  for (const [task, proof] of proofs) {
    const problem = taskProblem(task, proof, runs);
    if (problem !== undefined) problems.push(problem);
  }
  return problems;
};

const spentText = (microRho: MicroRhoNumber, vaults: readonly string[], units: BudgetUnits): string => {
  const { size } = new Set(vaults);
  const { rho, privacyLoss } = spendingOf(microRho, size, units);
  return `rho ${rho}, or ${personLossText(privacyLoss, size)}`;
};

const unprovenText = ({ runs, sites, units }: StudyRecord, proofs: ProofsByTask): string => {
  const charges = runs.flatMap(({ task, microRho }) => {
    const proof = proofs.get(task);
    const unproven = microRho - (proof ? provenCharge(proof) : 0);
    return unproven > 0 ? `rho ${asRho(unproven)} of task/${task}` : [];
  });
  const charged = new Set([...proofs.values()].flatMap(chargedVaults));
  const vaults = [...new Set([...sites, ...vaultsIn(runs)])].filter((vault) => !charged.has(vault));
  const claims = [...charges, ...vaults.map((vault) => `the site ${JSON.stringify(vault)}`)];
  const neverChecked =
    "NOT checked: the date, why a run is unused, and whether one is missing. The owners' logs list every run";
  if (claims.length === 0) return neverChecked;
  return `${neverChecked}. No proof shows ${claims.join(', ')}. With that, the record's total is ${spentText(microRhoOf(runs), vaultsIn(runs), units)}`;
};

/** One line has the total of the verified `proofs`, and one what rests on the record alone. */
export const totalChecks = (record: StudyRecord, proofs: ProofsByTask, units: BudgetUnits): ProofCheck[] => {
  const charges = [...proofs.values()].flatMap((proof) => {
    const microRho = provenCharge(proof);
    return chargedVaults(proof).map((site) => ({ site, microRho }));
  });
  const vaults = charges.map(({ site }) => site);
  return [
    {
      name: 'total',
      basis: 'recomputation',
      proves: `the record counts all proven runs, which spent ${spentText(microRhoOf(charges), vaults, units)}`,
      problem: recordProblems(record, proofs, units)[0],
    },
    {
      name: 'record',
      basis: 'recomputation',
      proves: 'the record lists every run as it happened',
      skipped: unprovenText(record, proofs),
    },
  ];
};
