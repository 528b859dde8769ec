/** Installs a release on two clusters as the manual says, then tries policies and faults. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { say, step } from '../../../tools/scripts/host/progress.ts';
import { connect, type Internet } from '../../../tools/cluster/sites/internet.ts';
import { ensureSiteTools, Site } from '../../../tools/cluster/sites/site.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { diagnose } from '../../../tools/demo/system.ts';
import { tryFaults } from './faults.ts';
import { putBehindProxies, startHaproxy } from './one-port.ts';
import { assertStudyNearTruth, followPage, type Parties } from './page.ts';
import { Party } from './party.ts';
import { tryDiagnosis, tryPoliciesWithProxy } from './policies.ts';
import { tryRecovery } from './recovery.ts';
import { startRegistry } from './registry.ts';

const keepRunning = async (folder: string): Promise<void> => {
  const file = join(folder, 'keep');
  writeFileSync(file, '');
  say(`The clusters run until you remove ${file}. ${folder}/PARTY/shell opens a party's shell.`);
  while (existsSync(file)) await sleep(1000);
};

export const onTwoClusters = async (
  release: string,
  folder: string,
  work: (parties: Parties, internet: Internet) => Promise<void>,
): Promise<void> => {
  await ensureSiteTools();
  await using outside = await Site.make('foundation');
  await using inside = await Site.make('hospital');
  using internet = await connect(outside.nodes[0], inside.nodes[0]);
  for (const site of [outside, inside]) await step(`the cluster of ${site.name}`, () => site.start());
  for (const site of [outside, inside]) await startRegistry(site, join(folder, site.name));
  using shells = new DisposableStack();
  const party = async (name: string, site: Site) => shells.use(await Party.at(site, release, join(folder, name)));
  const parties = {
    operator: await party('operator', outside),
    alder: await party('alder', outside),
    birch: await party('birch', outside),
    cedar: await party('cedar', inside),
    institute: await party('institute', outside),
  };
  try {
    await work(parties, internet);
  } catch (error) {
    say(String(error));
    for (const site of [outside, inside]) say(await diagnose(site.kubeconfig, site.nodes[0].entering));
    throw error;
  } finally {
    if (process.env['SCS_TEST_KEEP']) await keepRunning(folder);
  }
};

const followGuide = async (parties: Parties, internet: Internet): Promise<void> => {
  await putBehindProxies(parties, internet);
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
