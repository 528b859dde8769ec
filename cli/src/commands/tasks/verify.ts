/** `verify` checks a task's chain of proof on this machine. */
import { existsSync, statSync } from 'node:fs';
import { ScsError, UsageError } from '@scs/client/core';
import { generationOf, type FoundGenesis } from '@scs/client/cluster';
import { failedChecks, passedChecks, SOURCE, verifyProof, type ProofCheck } from '@scs/client/tasks';
import { pilotSentences } from '@scs/protocol/governance';
import { proofLoader, SAVED_OPTION } from '../../task/proof-option.ts';
import { defineCommand, outputOption } from '../../shell/command.ts';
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
    const { found, genesis, checks } = isFolder
      ? await (await import('../../study/verify-folder.ts')).verifyFolder(invocation, path, oldKeys)
      : await verifyProof(
          invocation,
          loadProof,
          repository === undefined
            ? undefined
            : async (builds) =>
                (await import('../../source/rebuild.ts')).rebuildProblem(builds, repository, invocation),
        );
    const knownGeneration = generationOf(found.genesis);
    const latestGeneration = generationOf(genesis);
    const source =
      latestGeneration > knownGeneration
        ? `${found.source}, followed from generation ${knownGeneration} to generation ${latestGeneration} of the masters`
        : found.source;
    const output = {
      genesis: found.source,
      pinned: found.pinned,
      profile: genesis.profile,
      generation: Number(latestGeneration),
      checks,
    };
    if (format === 'json') invocation.out(JSON.stringify(output, null, 2));
    else invocation.out([...formatChecks(checks, { ...found, source }), ...pilotSentences(genesis)].join('\n'));
    const problems = failedChecks(checks);
    if (problems.length > 0)
      throw new ScsError(
        'VerificationFailed',
        `${problems.length} of ${checks.length} checks failed: ${namesOf(problems)}.`,
      );
    // A folder's report lies in the clear, so valid proofs beside it say nothing about its numbers.
    const unchecked = isFolder && checks.find(({ name }) => name === 'files')?.skipped;
    if (unchecked)
      throw new ScsError(
        'ReportNotVerified',
        `No proof failed, but anybody could have edited the report: ${unchecked}.`,
      );
  },
});

const namesOf = (checks: readonly ProofCheck[]): string => [...new Set(checks.map((check) => check.name))].join(', ');
/** Returns a heading if this check begins another round of a training. */
const headingOf = ({ round }: ProofCheck, before: ProofCheck | undefined): string[] =>
  round === before?.round ? [] : [round === undefined ? 'the training' : `round ${round}`];
const statusMarkOf = ({ problem, skipped }: ProofCheck): string =>
  problem !== undefined ? 'FAIL' : skipped !== undefined ? '-   ' : 'ok  ';

/** Formats one line per check, followed by the limits of the proof. */
const formatChecks = (
  allChecks: readonly ProofCheck[],
  { source, pinned }: Pick<FoundGenesis, 'source' | 'pinned'>,
): string[] => {
  const checks = allChecks.filter((check) => check.name !== SOURCE);
  const width = Math.max(...checks.map((check) => check.name.length));
  const independent = passedChecks(checks).filter((check) => check.basis !== 'attestation');
  const attested = passedChecks(checks).filter((check) => check.basis === 'attestation');
  return [
    `genesis from ${source}${pinned ? '' : ': believed as the API server gives it; pin it with --genesis FILE'}`,
    ...checks.flatMap((check, i) => [
      ...headingOf(check, checks[i - 1]),
      `${statusMarkOf(check)} ${check.name.padEnd(width)}  ${check.basis.padEnd(13)}  ${check.problem ?? check.skipped ?? check.proves}`,
    ]),
    ...(attested.length === 0
      ? []
      : [
          `Without trusting any enclave hold: ${namesOf(independent)}.`,
          `On attestation alone rest: ${namesOf(attested)}. Certificates are two masters' word: they hold though one of the three lies.`,
        ]),
    ...allChecks
      .filter((check) => check.name === SOURCE)
      .map((check) =>
        check.problem ? `FAIL ${SOURCE}  ${check.problem}.` : `Source: ${check.skipped ?? check.proves}.`,
      ),
  ];
};
