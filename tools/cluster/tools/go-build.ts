import { cp, mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { installPackages } from '../../scripts/host/conda.ts';
import { cacheFolder, toolsFolder } from '../../scripts/host/paths.ts';
import { findIn, pathFolders } from '../../scripts/host/programs.ts';
import { step } from '../../scripts/host/progress.ts';
import { run } from '../../scripts/host/run.ts';

/** Programs that only benchmarks, long tests and a release's trials use, and that nobody packages. */

export type Build = { title: string; binary: string; module: string; program: string };

/** The machine's Go, else conda-forge's. Any Go fetches the version that a module asks for. */
const ensureGo = async (): Promise<string> =>
  findIn(pathFolders(), 'go') ??
  join(await installPackages('Go', join(import.meta.dirname, 'go.lock')), 'go', 'bin', 'go');

/**
 * Builds one binary from the module's folder with the lowest priority. Go's own build cache makes
 * an interrupted build go on where it stopped; the binary takes its name only when it is complete.
 */
export const build = async ({ title, binary, module, program }: Build): Promise<string> => {
  const target = join(toolsFolder(), binary);
  const log = join(toolsFolder(), `.${binary}.build.log`);
  const work = join(toolsFolder(), `.${binary}.source`);
  const go = await ensureGo();
  await step(`building ${title} from source into ${target} (log: ${log})`, async () => {
    await rm(work, { recursive: true, force: true });
    await mkdir(toolsFolder(), { recursive: true });
    // Built from a copy: the checkout stays clean, and may be read-only.
    await cp(module, work, { recursive: true });
    const args = ['-n', '19', go, 'build', '-trimpath', '-ldflags', '-s -w', '-o', `${target}.partial`, program];
    await run('nice', args, { cwd: work, log, env: goEnvironment() });
    await rename(`${target}.partial`, target);
    for (const folder of [work, goCache(), moduleCache()]) await rm(folder, { recursive: true, force: true });
  });
  return target;
};

const goCache = (): string => join(cacheFolder(), 'go-build');
const moduleCache = (): string => join(cacheFolder(), 'go-modules');

/**
 * Builds static binaries, checks sums against the committed go.sum, and ignores the machine's Go
 * flags. The caches are our own, so that they can be removed.
 */
const goEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  CGO_ENABLED: '0',
  GOFLAGS: '-buildvcs=false -mod=readonly -modcacherw',
  GOTOOLCHAIN: 'auto',
  GOCACHE: goCache(),
  GOMODCACHE: moduleCache(),
});

/** kwok, for benchmarks with thousands of pods that run nothing. */
export const buildKwok = (): Promise<string> =>
  build({
    title: 'kwok (about 3 minutes, once)',
    binary: 'kwok',
    module: join(import.meta.dirname, 'kwok'),
    program: 'sigs.k8s.io/kwok/cmd/kwok',
  });

/** kube-router, whose firewall enforces NetworkPolicies. */
export const buildKubeRouter = (): Promise<string> =>
  build({
    title: 'kube-router (about 5 minutes, once)',
    binary: 'kube-router',
    module: join(import.meta.dirname, 'kube-router'),
    program: 'github.com/cloudnativelabs/kube-router/v2/cmd/kube-router',
  });

/** Flux's apply engine. Its program is our own, so it is built again for each trial. */
export const buildFluxSync = (): Promise<string> =>
  build({
    title: "Flux's apply engine (about 3 minutes)",
    binary: 'flux-sync',
    module: join(import.meta.dirname, 'flux-sync'),
    program: '.',
  });

/** The cron library of Kubernetes' controller, as a program. */
export const buildCronTimes = (): Promise<string> =>
  build({
    title: "Kubernetes' cron library (about a minute, once)",
    binary: 'cron-times',
    module: join(import.meta.dirname, 'cron-times'),
    program: '.',
  });
