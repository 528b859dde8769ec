/**
 * `verify --rebuild`: builds the commits that a policy names, and compares the images with what enclaves attested
 * (docs/design/attestation.md, "From a result to its commit").
 *
 * A simulated enclave attests a measurement, which is the digest of its sidecar's program. On
 * hardware, an enclave attests host data: the digest of an initdata file, which pins its images.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { ScsError } from '@scs/client/core';
import { missingCommitProblem, type AttestedBuild } from '@scs/client/tasks';
import type { Invocation } from '../shell/command.ts';
import { readInitdata } from '../hardware/initdata.ts';
import { parseFullCommit } from './allowed.ts';
import { ENCLAVE_IMAGES, enclaveImages, foreignImage, simulatedSidecar } from './images.ts';

type RebuildContext = Pick<Invocation<'initdata'>, 'err' | 'signal' | 'texts'>;
/**
 * The build must not see the user's keys, so it gets none of SCS's variables. An outer git or make
 * would point it at other folders.
 */
const HIDDEN_VARIABLES = /^(SCS_.*|KUBECONFIG|GIT_(DIR|WORK_TREE|INDEX_FILE)|MAKEFLAGS|MAKELEVEL)$/;
const QUIET_MS = 15_000;

/** Runs a program with its output on standard error. Throws ScsError if it fails. */
const run = async (
  program: string,
  args: readonly string[],
  failureMessage: string,
  { err, signal }: RebuildContext,
): Promise<void> => {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !HIDDEN_VARIABLES.test(name)));
  const child = spawn(program, args, { env, signal, stdio: ['ignore', 'pipe', 'pipe'] });
  const heartbeat = setInterval(() => err(`  ${program} is still at work`), QUIET_MS);
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => {
      heartbeat.refresh();
      err(`  ${line}`);
    });
  const started = await once(child, 'close').catch(() => false);
  clearInterval(heartbeat);
  if (signal.aborted) throw new ScsError('Interrupted', 'Interrupted.');
  if (!started) throw new ScsError('RebuildFailed', `--rebuild runs ${program}, which is not on the PATH.`);
  if (child.exitCode !== 0) throw new ScsError('RebuildFailed', failureMessage);
};

/**
 * Says how the rebuilt release differs from the attested build, if it does. `pinned` has the images
 * that the attested initdata allows. It is undefined in simulation.
 */
const difference = async (
  release: string,
  { commit, value }: AttestedBuild,
  pinned: readonly string[] | undefined,
): Promise<string | undefined> => {
  if (pinned) {
    const foreign = foreignImage(pinned, await enclaveImages(release));
    return foreign && `the attested initdata allows ${foreign}, which commit ${commit} does not give`;
  }
  const { measurement } = await simulatedSidecar(release);
  return measurement === value
    ? undefined
    : `commit ${commit} gives the measurement ${measurement}, but an enclave attested ${value}`;
};

/** Returns the images that the --initdata file with this digest allows. */
const pinnedBy = async (hostData: string, { texts }: RebuildContext): Promise<readonly string[]> => {
  const files = await Promise.all(texts('initdata').map(readInitdata));
  const found = files.find((file) => file.hostData === hostData);
  if (!found)
    throw new ScsError('InitdataMissing', `Give --initdata FILE: the group's initdata whose SHA-256 is ${hostData}.`);
  return found.images;
};

/**
 * Clones the repository, and checks out the commit. A clone has only the commits of branches and
 * tags, whereas a fetch by hash could also get a stranger's commit from a fork.
 */
const checkOutCommit = async (
  repository: string,
  commit: string,
  folder: string,
  context: RebuildContext,
): Promise<void> => {
  const clone = ['clone', '--quiet', '--no-local', '--no-checkout', '--config=core.autocrlf=false'];
  await run(
    'git',
    [...clone, '--', repository, folder],
    "git can't clone the repository that --rebuild names.",
    context,
  );
  const checkOut = ['-C', folder, 'switch', '--quiet', '--detach', commit];
  await run('git', checkOut, `No branch or tag of that repository has commit ${commit}.`, context);
};

/** Builds one commit in a temporary folder. Returns how it differs from the attested build. */
const rebuildAndCompare = async (
  build: AttestedBuild,
  repository: string,
  context: RebuildContext,
): Promise<string | undefined> => {
  const commit = parseFullCommit(build.commit ?? '');
  const pinned = build.field === 'host data' ? await pinnedBy(build.value, context) : undefined;
  // A simulated measurement covers the sidecar alone.
  const [sidecar] = ENCLAVE_IMAGES;
  const names = pinned ? ENCLAVE_IMAGES.join(' ') : sidecar;
  const folder = await mkdtemp(join(tmpdir(), 'scs-rebuild-'));
  try {
    context.err(`Building ${names} from commit ${commit}, in ${folder}`);
    await checkOutCommit(repository, commit, folder, context);
    const make = ['--no-print-directory', '-C', folder, 'images', `IMAGES=${names}`, 'DIST=dist'];
    await run('make', make, `make images fails in commit ${commit}, so nothing was compared.`, context);
    return await difference(join(folder, 'dist'), build, pinned);
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
};

/**
 * Returns undefined if each commit builds to the attested value. A build that can't run proves
 * nothing either way, so it throws ScsError.
 */
export const rebuildProblem = async (
  builds: readonly AttestedBuild[],
  repository: string,
  context: RebuildContext,
): Promise<string | undefined> => {
  let problem = missingCommitProblem(builds);
  for (const build of builds) problem ??= await rebuildAndCompare(build, repository, context);
  return problem;
};
