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
    const find = proofLoader(invocation);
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
          find,
          repository === undefined
            ? undefined
            : async (builds) =>
                (await import('../../source/rebuild.ts')).rebuildProblem(builds, repository, invocation),
        );
    const from = generationOf(found.genesis);
    const to = generationOf(genesis);
    const source =
      to > from ? `${found.source}, followed from generation ${from} to generation ${to} of the masters` : found.source;
    const shown = {
      genesis: found.source,
      pinned: found.pinned,
      profile: genesis.profile,
      generation: Number(to),
      checks,
    };
    if (format === 'json') invocation.out(JSON.stringify(shown, null, 2));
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

const namesOf = (checks: readonly ProofCheck[]): string => [...new Set(checks.map((c) => c.name))].join(', ');
const headingOf = ({ round }: ProofCheck, before: ProofCheck | undefined): string[] =>
  round === before?.round ? [] : [round === undefined ? 'the training' : `round ${round}`];
const statusMarkOf = ({ problem, skipped }: ProofCheck): string =>
  problem !== undefined ? 'FAIL' : skipped !== undefined ? '-   ' : 'ok  ';

/** Formats one line per check, followed by the limits of the proof. */
const formatChecks = (
  all: readonly ProofCheck[],
  { source, pinned }: Pick<FoundGenesis, 'source' | 'pinned'>,
): string[] => {
  const checks = all.filter((c) => c.name !== SOURCE);
  const width = Math.max(...checks.map((c) => c.name.length));
  const free = passedChecks(checks).filter((c) => c.basis !== 'attestation');
  const resting = passedChecks(checks).filter((c) => c.basis === 'attestation');
  return [
    `genesis from ${source}${pinned ? '' : ': believed as the API server gives it; pin it with --genesis FILE'}`,
    ...checks.flatMap((c, i) => [
      ...headingOf(c, checks[i - 1]),
      `${statusMarkOf(c)} ${c.name.padEnd(width)}  ${c.basis.padEnd(13)}  ${c.problem ?? c.skipped ?? c.proves}`,
    ]),
    ...(resting.length === 0
      ? []
      : [
          `Without trusting any enclave hold: ${namesOf(free)}.`,
          `On attestation alone rest: ${namesOf(resting)}. Certificates are two masters' word: they hold though one of the three lies.`,
        ]),
    ...all
      .filter((c) => c.name === SOURCE)
      .map((c) => (c.problem ? `FAIL ${SOURCE}  ${c.problem}.` : `Source: ${c.skipped ?? c.proves}.`)),
  ];
};
