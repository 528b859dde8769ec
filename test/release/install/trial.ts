/** Installs a release on two clusters as the manual says, then tries policies and faults. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { say, step } from '../../../tools/scripts/host/progress.ts';
import { connect, type Internet } from '../../../tools/cluster/sites/internet.ts';
import { ensureSiteTools, Site, type SiteSize } from '../../../tools/cluster/sites/site.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { diagnose } from '../../../tools/demo/system.ts';
import { tryFaults } from './faults.ts';
import { putBehindProxies, startHaproxy } from './one-port.ts';
import { assertStudyNearTruth, followPage, type Parties } from './page.ts';
import { Party } from './party.ts';
import { denyByDefault, tryDiagnosis, tryPoliciesWithProxy } from './policies.ts';
import { tryRecovery } from './recovery.ts';
import { startRegistry } from './registry.ts';

const keepRunning = async (folder: string): Promise<void> => {
  const file = join(folder, 'keep');
  writeFileSync(file, '');
  say(`The clusters run until you remove ${file}. ${folder}/PARTY/shell opens a party's shell.`);
  while (existsSync(file)) await sleep(1000);
};

/**
 * `outside` and `inside` open a party's shell, at the public site or behind the firewall. A site's
 * cluster starts with its first shell, so open one shell at a time.
 */
interface Sites extends Readonly<Record<'outside' | 'inside', (name: string) => Promise<Party>>> {
  readonly internet: Internet;
}

export const onTwoSites = async (
  release: string,
  folder: string,
  size: SiteSize,
  work: (sites: Sites) => Promise<void>,
): Promise<void> => {
  await ensureSiteTools();
  await using outside = await Site.make('foundation');
  await using inside = await Site.make('hospital');
  using internet = await connect(outside.nodes[0], inside.nodes[0]);
  using shells = new DisposableStack();
  const started = new Set<Site>();
  const partyAt = (site: Site) => async (name: string) => {
    if (!started.has(site)) {
      await step(`the cluster of ${site.name}`, () => site.start(size));
      await startRegistry(site, join(folder, site.name));
      started.add(site);
    }
    return shells.use(await Party.at(site, release, join(folder, name)));
  };
  try {
    await work({ outside: partyAt(outside), inside: partyAt(inside), internet });
  } catch (error) {
    say(String(error));
    for (const site of started) say(await diagnose(site.kubeconfig, site.nodes[0].entering));
    throw error;
  } finally {
    if (process.env['SCS_TEST_KEEP']) await keepRunning(folder);
  }
};

export const onTwoClusters = (
  release: string,
  folder: string,
  work: (parties: Parties, internet: Internet) => Promise<void>,
): Promise<void> =>
  onTwoSites(release, folder, 'full', async ({ outside, inside, internet }) => {
    const parties = {
      operator: await outside('operator'),
      alder: await outside('alder'),
      birch: await outside('birch'),
      cedar: await inside('cedar'),
      institute: await outside('institute'),
    };
    await denyByDefault(parties.operator, 'scs', 'alder', 'birch');
    await denyByDefault(parties.cedar, 'cedar');
    await work(parties, internet);
  });

const followGuide = async (parties: Parties, internet: Internet): Promise<void> => {
  await putBehindProxies(parties, internet);
  await parties.operator.run(`echo "{ publicDomain: $DOMAIN, masters: { requireBackup: false } }" > site.yaml`);
  await followPage(parties, { until: 'Invite the members' });
  await startHaproxy(parties.operator);
  await followPage(parties, { from: 'Invite the members' });
  await assertStudyNearTruth(parties);
};

/** The other trials run the usual Kubernetes. */
export const tryInstall = async (release: string, folder: string): Promise<void> => {
  process.env[VERSION_VARIABLE] = 'oldest';
  await onTwoClusters(release, folder, async (parties, internet) => {
    const { operator, cedar, institute } = parties;
    await step('the guide', () => followGuide(parties, internet));
    await step('what the firewall and the policies let through', () => tryPoliciesWithProxy(operator, cedar, internet));
    await step('the masters’ health, and helm test', () => tryDiagnosis(operator, cedar));
    await tryFaults(institute, cedar, internet);
    await step('a recovery from an old copy of a master', () => tryRecovery(parties));
  }).finally(() => delete process.env[VERSION_VARIABLE]);
};
