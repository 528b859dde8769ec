/** Installs a release on two clusters as the manual says, then tries policies and faults. */
import { join } from 'node:path';
import { say, step } from '../../../scripts/host/progress.ts';
import { connect, type Internet } from '../../cluster/sites/internet.ts';
import { ensureSiteTools, Site } from '../../cluster/sites/site.ts';
import { diagnose } from '../../demo/system.ts';
import { tryFaults } from './faults.ts';
import { assertReportNearTruth, followPage, type Parties } from './page.ts';
import { Party } from './party.ts';
import { tryDiagnosis, tryPolicies } from './policies.ts';
import { startRegistry } from './registry.ts';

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
    for (const site of [outside, inside]) say(await diagnose(site.kubeconfig, site.nodes[0].entering));
    throw error;
  }
};

export const tryInstall = (release: string, folder: string): Promise<void> =>
  onTwoClusters(release, folder, async (parties, internet) => {
    const { operator, cedar, institute } = parties;
    await followPage(parties);
    await assertReportNearTruth(parties);
    await step('what the firewall and the policies let through', () => tryPolicies(operator, cedar, internet));
    await step('the masters’ health, and helm test', () => tryDiagnosis(operator, cedar));
    await tryFaults(institute, cedar, internet);
  });
