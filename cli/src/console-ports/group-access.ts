/** Gives the analysts' console what the commands for health, money and challenges do. */
import { taskName, type KubeAccess } from '@scs/client/cluster';
import { withTexts } from '@scs/client/core';
import type { GroupAccess } from '@scs/console/analyst';
import { submitChallenge } from '../challenge/objects.ts';
import { signChallenge } from '../challenge/sign.ts';
import { groupStanding, settlementAlarms, vaultStanding } from '../doctor/standing.ts';
import { masterEndpoints } from '../masters/endpoints.ts';
import { findMasters } from '../masters/find.ts';
import { readAccount } from '../money/account-view.ts';
import { openChain } from '../money/money.ts';
import { lacking, type Invocation } from '../shell/command.ts';

/** The page shows the outcome, so the terminal need not. */
const silent = (): void => undefined;

export const groupAccess = (invocation: Invocation<'masters'>): GroupAccess => {
  const systemNamespace = invocation.required('system-namespace');
  const metrics = (kube: KubeAccess) => findMasters(kube, [systemNamespace], silent);
  return {
    systemNamespace,
    masterEndpoints: invocation.text('masters') === undefined ? undefined : () => masterEndpoints(invocation),
    mastersHealth: async (kube) => groupStanding(await metrics(kube)),
    settlementAlarms: async (kube) => settlementAlarms(await metrics(kube)),
    vaultHealth: (vault) => vaultStanding(vault, invocation.now().getTime()),
    openChain: (kube) => openChain(lacking(invocation, 'contract'), () => kube),
    account: readAccount,
    challenge: async ({ namespace, name }, objection) => {
      const quiet = { ...withTexts(invocation, { namespace }), out: silent, err: silent };
      await submitChallenge(quiet, await signChallenge(quiet, taskName(name), objection), false);
    },
  };
};
