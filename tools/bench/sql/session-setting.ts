import type { Report } from '@scs/client/planner';
import type { Setting } from '@scs/client/sql';
import type { LocalGroup } from '@scs/trial';

/** The setting of a session in a group of today's protocol, which pays to measure what clipping takes from each cell. */
export const sessionSetting = (group: LocalGroup, report: Report): Setting => ({
  ...group.settingOf(report),
  hasCellLosses: true,
});
