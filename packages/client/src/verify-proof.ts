/** Gathers what the checks of a proof need from keys, cluster and chain, and runs them. */
import { fromHex, textsOf, unlessMalformed } from '@scs/protocol/core';
import { decodeBatch } from '@scs/protocol/economy';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { Ledger } from './chain/ledger.ts';
import { findGenesis, type FoundGenesis } from './genesis/find-genesis.ts';
import { connect } from './kube/client.ts';
import { latestGeneration, withMastersOf } from './masters/current-masters.ts';
import { openWithFolder } from './result/open-result.ts';
import type { TaskProof } from './result/proof.ts';
import { chainUrlOf, keysIfGiven, type Settings } from './settings.ts';
import { catalogueOf } from './verify/bundle.ts';
import { failedChecks, type ProofCheck } from './verify/check.ts';
import type { ChainFacts, ResultOpening, VerifyInput } from './verify/context.ts';
import { verifyTraining } from './verify/rounds.ts';
import { buildsOf, SOURCE, sourceNamed, sourceRebuilt, sourceUnknown, type AttestedBuild } from './verify/source.ts';
import { sqlCheck } from './sql/text-check.ts';
import { faultNotesOfProof, saysWrong } from './sql/wrong-answers.ts';
import { verifyTask } from './verify/verify-task.ts';

export interface VerifiedProof {
  readonly found: FoundGenesis;
  /** The genesis, followed to the masters who certified the proof. */
  readonly genesis: Genesis;
  readonly checks: readonly ProofCheck[];
}

/** Builds the enclaves from their commits, and returns how they differ from those attested. */
type Rebuild = (builds: readonly AttestedBuild[]) => Promise<string | undefined>;

/** A check that fails is returned. Throws ScsError if the checks can't run. */
export const verifyProof = async (
  settings: Settings,
  load: () => Promise<TaskProof>,
  rebuild?: Rebuild,
): Promise<VerifiedProof> => {
  const found = await findGenesis(settings, () => connect(settings));
  const proof = await load();
  const genesis = await withMastersOfProof(settings, found.genesis, proof);
  const checks = await checksOf(settings, proof, genesis, rebuild);
  return { found, genesis, checks: isPilot(genesis) ? checks.map(withoutAttestation) : checks };
};

/** Marks a check that rests on attestation as skipped, unless it has failed. */
const withoutAttestation = (check: ProofCheck): ProofCheck =>
  (check.basis === 'attestation' || check.name === SOURCE) && check.problem === undefined
    ? { ...check, skipped: 'not proven in a pilot, where anybody can forge an attestation' }
    : check;

/** Follows the changes of masters up to the latest generation that has certified a part. */
const withMastersOfProof = async (settings: Settings, known: Genesis, proof: TaskProof): Promise<Genesis> => {
  let genesis = known;
  for (const { bundle, files } of [proof, ...(proof.training?.earlier ?? [])]) {
    const { task, envelope, batch, policy, own } = bundle;
    const generation = latestGeneration(genesis, [task, envelope, batch, policy, own]);
    genesis = await withMastersOf(settings, genesis, generation, files['succession.json']);
  }
  return genesis;
};

/**
 * Adds the check that the task's SQL matches its plan. It stands after the check of the plan, or
 * after all rounds of a fit. Only a text that the submitter signed is planned.
 */
const withSqlCheck = async (
  checks: readonly ProofCheck[],
  proof: TaskProof,
  genesis: Genesis,
): Promise<readonly ProofCheck[]> => {
  const { task, bundle, training } = proof;
  if (task.spec.sql === undefined) return checks;
  const hasBadManifest = failedChecks(checks).some(({ name }) => name === 'manifest');
  if (hasBadManifest) return checks;
  const catalogue = catalogueOf(bundle, genesis);
  const place = training ? checks.length : checks.findIndex(({ name }) => name === 'plan') + 1;
  // A fit needs two Tasks here. Its parent has the annotation that says how to print the result,
  // and its last round has the certified spec.
  const { metadata } = training?.parent ?? task;
  const check = await sqlCheck({ metadata, spec: task.spec }, catalogue);
  const faults = (await faultNotesOfProof(proof, () => Promise.resolve(catalogue))).filter(saysWrong);
  return checks.toSpliced(place, 0, faults.length > 0 ? { ...check, wrong: textsOf(faults).join(' ') } : check);
};

/** Opens the result if there is a key folder, and asks the chain about its settlement. */
const verifyInputOf = async (
  settings: Settings,
  proof: TaskProof,
  genesis: Genesis,
  keys: string | undefined,
): Promise<VerifyInput> => {
  const { task, bundle } = proof;
  const opening: ResultOpening = keys
    ? await openWithFolder(bundle.sealed, keys, task)
    : { kind: 'skipped', why: 'no --keys given' };
  return { task, genesis, bundle, opening, chain: await chainFacts(settings, proof, genesis) };
};

const checksOf = async (
  settings: Settings,
  proof: TaskProof,
  genesis: Genesis,
  rebuild?: Rebuild,
): Promise<readonly ProofCheck[]> => {
  const keys = keysIfGiven(settings);
  const { training } = proof;
  // A training has one proof for each of its rounds.
  const proofs = [...(training?.earlier ?? []), proof];
  const inputs = await Promise.all(proofs.map((one) => verifyInputOf(settings, one, genesis, keys)));
  const taskChecks = training ? verifyTraining(training.parent, inputs) : inputs.flatMap(verifyTask);
  const checks = await withSqlCheck(taskChecks, proof, genesis);
  // A proof that fails must not choose the code that --rebuild runs.
  if (failedChecks(checks).length > 0) return [...checks, sourceUnknown];
  const builds = buildsOf(inputs);
  if (!rebuild) return [...checks, sourceNamed(builds, genesis)];
  const difference = await rebuild(builds);
  return [...checks, sourceRebuilt(builds, genesis, difference)];
};

/** Asks the chain about the proof's batch, or returns the reason why it was not asked. */
const chainFacts = async (
  settings: Settings,
  { bundle, task }: TaskProof,
  genesis: Genesis,
): Promise<ChainFacts | string> => {
  const url = chainUrlOf(settings);
  if (!url) return 'no --chain-url given';
  // The check of the batch reports one that is malformed.
  const number = unlessMalformed(() => bundle.batch && decodeBatch(fromHex(bundle.batch.value)).number);
  if (number === undefined) return 'the bundle has no batch to ask the chain for';
  const ledger = new Ledger(url, genesis, settings);
  const hash = task.status?.settlement?.transaction;
  const [chainId, digest, batch, transaction] = await Promise.all([
    ledger.chainId(),
    ledger.genesis(),
    // A lagging node lacks a batch that has just settled.
    ledger.batch(number).then((found) => found ?? ledger.catchUp().then(() => ledger.batch(number))),
    hash ? ledger.transaction(hash) : undefined,
  ]);
  return { chainId, genesis: digest, batch, transaction };
};
