/** Names the Vaults whose submitters get default shares of the budget, which release 10 did not have (rule B4). */
import * as z from 'zod';
import type { HealthStatus } from '@scs/console/api';
import { defaultShares, leftOutText, SubmitterRule } from '@scs/protocol/resources';
import { withRow } from './upgrade/rows.ts';

export const SharingSpec = z.object({
  actors: z.array(z.string()).default([]),
  rules: z.array(SubmitterRule.pick({ actor: true, budgetPercent: true })).optional(),
});
interface SharedVault {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly spec?: z.infer<typeof SharingSpec> | undefined;
}

export const shareFindings = (
  { metadata, spec }: SharedVault,
  actorShareBasisPoints: number,
  isBeforeUpgrade: boolean,
): HealthStatus[] => {
  const shares = spec && defaultShares(spec, actorShareBasisPoints);
  if (!shares) return [];
  const name = `${metadata.namespace}/${metadata.name} budget`;
  if (shares.leftOut.length > 0) return [{ name, mood: 'bad', message: withRow(leftOutText(shares), 'budget-shares') }];
  if (!isBeforeUpgrade) return [];
  const message = `From release 11 on, each of these may spend ${shares.percent} % of its budget: ${shares.submitters.join(', ')}. To choose the shares yourself, give each a budgetPercent in spec.rules.`;
  return [{ name, mood: 'waiting', message: withRow(message, 'budget-shares') }];
};
