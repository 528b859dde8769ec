/**
 * A study keeps the sites (Vaults) with which it began, and stops when one of them no longer takes
 * its Tasks.
 */
import { missingText, type Coverage } from '@scs/protocol/task';
import { ScsError } from '../errors.ts';
import type { VaultAvailability } from '../task/vault-availability.ts';
import { errorAt } from './file.ts';
import type { PlannedStep, PlannedStudy } from './plan.ts';
import type { Run } from './runs.ts';

export type LostSites = Coverage['missing'];

/**
 * Returns the study's sites. Once a run is paid, its sites stay. Until then they are the `serving`
 * Vaults, unless a site of the last run has left, which must not shrink the study unnoticed. `runs`
 * are the cohort's, oldest first.
 */
export const sitesOf = (runs: readonly Run[], serving: readonly string[]): readonly string[] => {
  const paid = runs.findLast(({ microRho }) => microRho > 0);
  if (paid) return paid.sites;
  const tried = runs.at(-1)?.sites ?? [];
  return tried.every((site) => serving.includes(site)) ? serving : tried;
};

export const lostAmong = (sites: readonly string[], availability: VaultAvailability | undefined): LostSites => {
  const { able = [], unable = [] } = availability ?? {};
  return sites
    .filter((site) => able.every(({ vault }) => vault !== site))
    .map((site) => unable.find(({ vault }) => vault === site) ?? { vault: site, reason: 'NotOffered' });
};

const needsLostSite = (step: PlannedStep, site: string | undefined, lost: LostSites): boolean => {
  if (site !== undefined) return lost.some(({ vault }) => vault === site);
  const choosesVaults = step.kind === 'sql' && !step.isOnCohort && (step.vaults ?? step.report.join) !== undefined;
  return lost.length > 0 && !choosesVaults;
};

/** Says why the step can't be asked, of all sites or of `site` alone, if it can't. */
export const lostSitesObstacle = (
  { file, sites, rows }: PlannedStudy,
  step: PlannedStep,
  site: string | undefined,
  lost: LostSites,
): ScsError | undefined => {
  if (!needsLostSite(step, site, lost)) return undefined;
  const others = sites.filter((one) => lost.every(({ vault }) => vault !== one)).join();
  const edit = rows.vaults ? `choose only ${others} in the cohort's SQL` : `write "vaults: ${others}" into the file`;
  const sentences = [
    `The study began with sites that no longer take its Tasks: ${missingText(lost)}.`,
    lost.some(({ reason }) => reason === 'ActorNotPermitted') &&
      'If your key has changed, use the new one, and ask the owners to run vault accept-key.',
    others !== '' && `To go on without them, ${edit}. The finished steps are then paid for again.`,
  ];
  return errorAt(file, ['cohort'], new ScsError('QuorumUnreachable', sentences.filter(Boolean).join(' ')));
};
