/**
 * `make release-test`: the trials of a release that are too long for `make test`. They take the
 * release of the last commit.
 */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildFluxSync } from '../../tools/cluster/tools/go-build.ts';
import { repository, version } from '../../tools/release/artefact.ts';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { run } from '../../tools/scripts/host/run.ts';
import { tryDashboard } from './dashboard.ts';
import { tryPartners } from './install/partners.ts';
import { trySeats } from './install/seats.ts';
import { trySigner } from './install/signer.ts';
import { tryStaging } from './install/staging.ts';
import { onTwoClusters, tryInstall } from './install/trial.ts';
import { tryTutorials } from './tutorials.ts';
import { groupUpgrade } from './upgrade/group.ts';
import { EARLIER, OLD } from './upgrade/old-release.ts';
import { pausedUpgrade } from './upgrade/paused.ts';
import { pilotUpgrade } from './upgrade/pilot.ts';
import { tryUpgrade } from './upgrade/releases.ts';

const sumsIn = (release: string): string => readFileSync(join(release, 'SHA256SUMS'), 'utf8');

/**
 * Rebuilds as if on another machine, reusing nothing of the first build, not even the tool cache.
 */
const rebuild = async (release: string, folder: string): Promise<void> => {
  const { predicate } = JSON.parse(readFileSync(join(release, 'provenance.intoto.json'), 'utf8')) as {
    predicate: { buildDefinition: { externalParameters: { commit?: string; url: string } } };
  };
  const { commit, url } = predicate.buildDefinition.externalParameters;
  assert.ok(commit, 'The release names no commit. Commit your changes, and build it again.');
  const script =
    'umask 077 && git clone --quiet "$0" elsewhere && cd elsewhere && git checkout --quiet "$1" && make release URL="$2"';
  const env = {
    ...process.env,
    MAKEFLAGS: '',
    DIST: 'dist',
    KEY: '',
    TZ: 'Pacific/Chatham',
    LANG: 'tr_TR.UTF-8',
    XDG_CACHE_HOME: join(folder, 'cache'),
  };
  await run('sh', ['-c', script, repository, commit, url], { cwd: folder, env });
  assert.equal(sumsIn(join(folder, 'elsewhere/dist')), sumsIn(release));
};

const fromGit = async (_: string, folder: string): Promise<void> => {
  const url = `git+${pathToFileURL(repository).href}`;
  await run('npm', ['install', '--global', '--allow-git=root', '--prefix', folder, url], { cwd: folder });
  assert.ok(
    (await run(join(folder, 'bin/kubectl-symphony'), ['version'], { cwd: folder })).startsWith(
      `kubectl symphony ${version},`,
    ),
  );
  copyFileSync(join(repository, 'examples/try/north.csv'), join(folder, 'north.csv'));
  const question = ['try', '--data', 'north.csv', 'SELECT sex, count(*) FROM patient GROUP BY 1'];
  assert.match(await run(join(folder, 'bin/kubectl-symphony'), question, { cwd: folder }), /^F +\d/m);
  const library = "process.stdout.write(typeof (await import('symphony-core-system')).connect)";
  assert.equal(
    await run(process.execPath, ['--input-type=module', '-e', library], { cwd: join(folder, 'lib') }),
    'function',
  );
};

/** It runs the checkout's programs without pods, and so needs neither a release nor root. */
const tryFlux = async (): Promise<void> => {
  const env = { ...process.env, SCS_TEST_LONG: '1', SCS_TEST_FLUX_SYNC: await buildFluxSync() };
  const args = ['run', '--project=integration', '--reporter=verbose', 'test/integration/gitops'];
  const printed = await run(join(repository, 'node_modules/.bin/vitest'), args, { cwd: repository, env });
  assert.match(printed, /Flux's engine edits/);
};

const trials = [
  { name: 'rebuild', title: 'the same bytes from another folder, cache, time zone, locale and umask', work: rebuild },
  { name: 'git', title: 'the plugin from a git URL', work: fromGit },
  {
    name: 'dashboard',
    title: 'Superset draws through the plugin',
    work: (_: string, folder: string) => tryDashboard(folder),
  },
  { name: 'install', title: 'docs/operate/install.md on two fresh clusters', work: tryInstall },
  {
    name: 'partners',
    title: 'a join and a claim across two fresh clusters',
    work: (release: string, folder: string) => onTwoClusters(release, folder, tryPartners),
  },
  { name: 'signer', title: 'a signer answers in a second cluster', work: trySigner },
  { name: 'seats', title: 'a master runs in a second cluster, whose link is cut', work: trySeats },
  { name: 'flux', title: "Flux's engine edits, prunes and rolls back", work: tryFlux },
  { name: 'staging', title: 'the staging group of docs/operate/install-full.md', work: tryStaging },
  {
    name: 'upgrade',
    title: `a running group of ${OLD.name} is upgraded`,
    work: (_: string, folder: string) => tryUpgrade(groupUpgrade, folder),
  },
  {
    name: 'pilot-upgrade',
    title: `a running pilot of ${OLD.name} is upgraded`,
    work: (_: string, folder: string) => tryUpgrade(pilotUpgrade, folder),
  },
  {
    name: 'paused-upgrade',
    title: `a pilot of ${EARLIER.name} is upgraded with a pause`,
    work: (_: string, folder: string) => tryUpgrade(pausedUpgrade, folder),
  },
  { name: 'tutorials', title: 'the demo, the first question and the tour', work: tryTutorials },
];

const [release, ...chosen] = process.argv.slice(2);
const names = trials.map(({ name }) => name);
if (release === undefined || chosen.some((name) => !names.includes(name))) {
  say(`usage: node test/release/main.ts RELEASE [${names.join('] [')}]`);
  process.exit(2);
}
for (const { title, work } of trials.filter(({ name }) => chosen.length === 0 || chosen.includes(name))) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-release-'));
  await step(title, () => work(resolve(release), folder.path));
}
