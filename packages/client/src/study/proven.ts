/** Reads a study's spending from what the masters certified, because nobody signs its record. */
import { isDeepStrictEqual } from 'node:util';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { decodeRecord } from '@scs/protocol/log';
import { personLossText } from '@scs/protocol/privacy';
import { vaultLimit } from '@scs/protocol/rules';
import type { TaskProof } from '../result/proof.ts';
import { recordsOfRounds } from '../result/rounds.ts';
import { MILLION } from '../sql/asking/request.ts';
import type { ProofCheck } from '../verify/check.ts';
import { vaultsIn, type StudyRecord } from './answers.ts';
import { BudgetUnits, spendingOf, unitsOf } from './budget.ts';
import type { PlannedStudy } from './plan.ts';
import { answeredBy, chargeOf, microRhoOf, ownChargeOf, stateOf, type Run } from './runs.ts';

type ProofsByTask = ReadonlyMap<string, TaskProof>;

/**
 * Returns the units of the study's spending. Goes by the newest policy that admitted one of the
 * Tasks, so a later vote changes no report.
 */
export const provenUnits = (
  { file, rows }: PlannedStudy,
  genesis: Genesis,
  proofs: readonly TaskProof[],
): BudgetUnits => {
  const policy = proofs
    .flatMap(({ bundle }): Policy[] => (bundle.policy ? [decodeRecord('policy', bundle.policy.value).policy] : []))
    .reduce((newest, one) => (one.version > newest.version ? one : newest), genesis.policy);
  const limit = vaultLimit(policy, file.spec.usage, Math.max(...rows.tables.map(({ overlapBound }) => overlapBound)));
  const share = (limit * BigInt(policy.privacy.actorShareBasisPoints)) / 10_000n;
  return unitsOf({ policy, epochRho: Number(share) / MILLION });
};

/**
 * The micro-rho of a Task, or of all rounds of a fit. Only a fit's rounds are certified, and not
 * their list in its parent.
 */
const provenCharge = (proof: TaskProof): number =>
  [...(proof.training?.earlier ?? []), proof].reduce((sum, { task }) => sum + ownChargeOf(task, 0n), 0);

/**
 * The Vaults that released an output. An output that was released has cost privacy, even if the sum
 * left it out.
 */
const chargedVaults = (proof: TaskProof): string[] => [
  ...new Set(
    recordsOfRounds(proof).flatMap(({ parts }) => parts.flatMap(({ vault, release }) => (release ? vault : []))),
  ),
];

const sitesProblem = (proof: TaskProof, sites: readonly string[]): string | undefined => {
  const answered = recordsOfRounds(proof).at(-1)?.survivors ?? [];
  const absent = sites.find((site) => !answered.includes(site));
  if (absent !== undefined) return `lacks the answer of ${JSON.stringify(absent)}`;
  const further = answered.find((vault) => !sites.includes(vault));
  return further && `has the answer of ${further}, which is no site of the record`;
};

const chargeProblem = (run: Run, proof: TaskProof): string | undefined => {
  const chargeInStatus = chargeOf(proof.training?.parent ?? proof.task, [], 0n);
  if (Math.max(chargeInStatus, provenCharge(proof)) > run.microRho) return 'spent more than the record says';
  const counted = vaultsIn([run]).filter((vault) => (run.site ?? vault) === vault);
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

const recordProblems = (
  { runs, sites, units }: StudyRecord,
  proofs: ProofsByTask,
  certified: BudgetUnits,
): string[] => [
  ...BudgetUnits.keyof()
    .options.filter((key) => units[key] !== certified[key])
    .map((key) => `the record's ${key} is ${units[key] ?? 'unset'}, and the policy's is ${certified[key] ?? 'unset'}`),
  ...(new Set(sites).size < sites.length ? ['the record lists a site twice'] : []),
  ...[...proofs].flatMap(([task, proof]) => {
    const runsOfTask = runs.filter((run) => run.task === task);
    if (runsOfTask.length !== 1) return `the record ${runsOfTask.length === 0 ? 'leaves out' : 'repeats'} task/${task}`;
    return runProblem(runsOfTask[0]!, proof) ?? [];
  }),
];

const spentText = (microRho: number, vaults: readonly string[], units: BudgetUnits): string => {
  const { size } = new Set(vaults);
  const { rho, privacyLoss } = spendingOf(microRho, size, units);
  return `rho ${rho}, or ${personLossText(privacyLoss, size)}`;
};

const unprovenText = ({ runs, sites, units }: StudyRecord, proofs: ProofsByTask): string => {
  const charges = runs.flatMap(({ task, microRho }) => {
    const proof = proofs.get(task);
    const unproven = microRho - (proof ? provenCharge(proof) : 0);
    return unproven > 0 ? `rho ${unproven / MILLION} of task/${task}` : [];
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
