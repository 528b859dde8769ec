/** `verify` checks a task's chain of proof on this machine. */
import { existsSync, statSync } from 'node:fs';
import { ScsError, UsageError } from '@scs/client/core';
import { generationOf } from '@scs/client/cluster';
import {
  failedChecks,
  passedChecks,
  SOURCE,
  verifyProof,
  type ProofCheck,
  type TaskProof,
  type VerifiedProof,
} from '@scs/client/tasks';
import { pilotSentences } from '@scs/protocol/governance';
import { escapeControls } from '@scs/runtime/escapes';
import { proofLoader, SAVED_OPTION } from '../../task/proof-option.ts';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';

export const verify = defineCommand({
  usage: `kubectl symphony verify task/NAME [--keys FOLDER] [--chain-url URL] [--rebuild REPOSITORY]
kubectl symphony verify -f FILE --genesis FILE
kubectl symphony verify -f RESULTS_FOLDER --genesis FILE --keys FOLDER`,
  about: `Checks everything here: signatures, certificates, Merkle paths, the plan, attestations, the sum, the fee, the settlement.
Exit code 1 if a line fails. It trusts only what two of the three masters signed.
After a change of masters it follows their succession, so an older genesis file will do.
The last line names the commit that the enclaves were built from.
In a study's folder it checks every step, and computes the report again. Exit code 1 also if it can't, as without --keys.`,
  options: {
    keys: { value: 'FOLDER', help: "the submitter's key folder, to check the opening too (or $SCS_KEYS)" },
    'old-keys': { value: 'FOLDER', help: "for a study's folder: an earlier key of the submitter; repeatable" },
    'chain-url': {
      value: 'URL',
      help: 'Aptos fullnode REST API, ending in /v1 (or $SCS_CHAIN_URL), to check the settlement there',
    },
    rebuild: {
      value: 'REPOSITORY',
      help: "build that commit from this git folder or URL, and compare. This runs the commit's code as you",
    },
    initdata: { value: 'FILE', help: "with --rebuild on hardware: the group's initdata; repeatable" },
    ...SAVED_OPTION,
    output: outputOption('text or json'),
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  arguments: 1,
  run: async (invocation) => {
    const loadProof = proofLoader(invocation);
    const format = formatOf(invocation, ['text', 'json']);
    const repository = invocation.text('rebuild');
    if (repository === '') throw new UsageError('--rebuild takes a git repository: a folder or a URL.');
    if (invocation.texts('initdata').length > 0 && !repository) throw new UsageError('--initdata goes with --rebuild.');
    const path = invocation.text('file') ?? '';
    const oldKeys = invocation.texts('old-keys');
    const isFolder = existsSync(path) && statSync(path).isDirectory();
    if (isFolder && repository) throw new UsageError(`--rebuild takes one result. Give a file of ${path}/tasks.`);

    const verified = isFolder
      ? await verifyStudy(invocation, path, oldKeys)
      : await verifyResult(invocation, loadProof, repository);
    invocation.out(format === 'json' ? reportJson(verified) : reportLines(verified).join('\n'));

    const { checks } = verified;
    const problems = failedChecks(checks);
    if (problems.length > 0)
      throw new ScsError(
        'VerificationFailed',
        `${problems.length} of ${checks.length} checks failed: ${namesOf(problems)}.`,
      );
    for (const { wrong } of checks) if (wrong !== undefined) invocation.err(`Warning: ${wrong}`);
    // Fail if a study's report files were not compared with the proven results. Anybody can edit
    // those files, so valid proofs beside them say nothing about their numbers.
    const unchecked = isFolder && checks.find(({ name }) => name === 'files')?.skipped;
    if (unchecked)
      throw new ScsError(
        'ReportNotVerified',
        `No proof failed, but anybody could have edited the report: ${unchecked}.`,
      );
  },
});

const verifyStudy = async (
  invocation: Invocation,
  folder: string,
  oldKeys: readonly string[],
): Promise<VerifiedProof> => {
  const { verifyFolder } = await import('../../study/verify-folder.ts');
  return verifyFolder(invocation, folder, oldKeys);
};

/** Checks one result. With a repository, it also rebuilds the enclaves from their commit. */
const verifyResult = (
  invocation: Invocation<'initdata'>,
  loadProof: () => Promise<TaskProof>,
  repository: string | undefined,
): Promise<VerifiedProof> => {
  if (repository === undefined) return verifyProof(invocation, loadProof);
  return verifyProof(invocation, loadProof, async (builds) => {
    const { rebuildProblem } = await import('../../source/rebuild.ts');
    return rebuildProblem(builds, repository, invocation);
  });
};

const reportJson = ({ found, genesis, checks }: VerifiedProof): string => {
  const output = {
    genesis: found.source,
    pinned: found.pinned,
    profile: genesis.profile,
    generation: Number(generationOf(genesis)),
    checks,
  };
  return JSON.stringify(output, null, 2);
};

const reportLines = (verified: VerifiedProof): string[] => {
  const proofChecks = verified.checks.filter((check) => check.name !== SOURCE);
  const sourceChecks = verified.checks.filter((check) => check.name === SOURCE);
  return [
    genesisLine(verified),
    ...checkLines(proofChecks),
    ...trustLines(proofChecks),
    ...sourceChecks.map(sourceLine),
    ...pilotSentences(verified.genesis),
  ];
};

/** Says where the genesis came from, and whether the masters have changed since. */
const genesisLine = ({ found, genesis }: VerifiedProof): string => {
  const knownGeneration = generationOf(found.genesis);
  const latestGeneration = generationOf(genesis);
  let line = `genesis from ${found.source}`;
  if (latestGeneration > knownGeneration)
    line += `, followed from generation ${knownGeneration} to generation ${latestGeneration} of the masters`;
  if (!found.pinned) line += ': believed as the API server gives it; pin it with --genesis FILE';
  return line;
};

const namesOf = (checks: readonly ProofCheck[]): string => [...new Set(checks.map((check) => check.name))].join(', ');

const statusMarkOf = ({ problem, skipped, wrong }: ProofCheck): string => {
  if (problem !== undefined) return 'FAIL';
  if (wrong !== undefined) return 'WARN';
  return skipped === undefined ? 'ok  ' : '-   ';
};

const BASIS_WIDTH = 'recomputation'.length;

/** Formats one line per check, with a heading wherever another round of a training begins. */
const checkLines = (checks: readonly ProofCheck[]): string[] => {
  const nameWidth = Math.max(...checks.map((check) => check.name.length));
  const lines: string[] = [];
  let previousRound: number | undefined;
  for (const check of checks) {
    const { name, basis, round } = check;
    if (round !== previousRound) lines.push(round === undefined ? 'the training' : `round ${round}`);
    previousRound = round;
    const outcome = check.problem ?? check.wrong ?? check.skipped ?? check.proves;
    lines.push(
      `${statusMarkOf(check)} ${name.padEnd(nameWidth)}  ${basis.padEnd(BASIS_WIDTH)}  ${escapeControls(outcome)}`,
    );
  }
  return lines;
};

/** Says which of the passed checks depend on trust in an enclave, if any does. */
const trustLines = (checks: readonly ProofCheck[]): string[] => {
  const independent = passedChecks(checks).filter((check) => check.basis !== 'attestation');
  const attested = passedChecks(checks).filter((check) => check.basis === 'attestation');
  if (attested.length === 0) return [];
  return [
    `Without trusting any enclave hold: ${namesOf(independent)}.`,
    `On attestation alone rest: ${namesOf(attested)}. Certificates are two masters' word: they hold though one of the three lies.`,
  ];
};

const sourceLine = (check: ProofCheck): string =>
  check.problem ? `FAIL ${SOURCE}  ${check.problem}.` : `Source: ${check.skipped ?? check.proves}.`;
