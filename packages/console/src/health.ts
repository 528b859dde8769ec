/**
 * The health of masters, chain node, Vaults and settlement, each with the reason that names its
 * runbook.
 */
import { AuthorizationV1Api, type V1ResourceAttributes } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, SettlementSpec, SettlementStatus } from '@scs/protocol/resources';
import { apiCaller } from '@scs/client/cluster';
import { chainOf } from '@scs/protocol/governance';
import type { HealthStatus } from './api.ts';
import { ShownDomain } from './in-force.ts';
import { valueOf, type ConsoleSources } from './sources.ts';
import type { GroupAccess } from './group-access.ts';
import { ShownVault } from './shown-vault.ts';

/** Whether the user gets the health screen, by the right to read masters' metrics or Vaults. */
export const seesHealth = async ({ config, settings, kube }: ConsoleSources, group: GroupAccess): Promise<boolean> => {
  const callApi = apiCaller(settings.signal, config);
  const may = async (resourceAttributes: V1ResourceAttributes): Promise<boolean> => {
    const review = () =>
      config
        .makeApiClient(AuthorizationV1Api)
        .createSelfSubjectAccessReview({ body: { spec: { resourceAttributes } } });
    return (await callApi('your rights', review)).status?.allowed === true;
  };
  const rights = await Promise.all([
    may({ verb: 'get', resource: 'pods', subresource: 'proxy', namespace: group.systemNamespace }),
    may({ verb: 'list', group: GROUP, resource: 'vaults', namespace: kube.namespace }),
  ]);
  return rights.includes(true);
};

export const chainHealth = async (sources: ConsoleSources, group: GroupAccess): Promise<HealthStatus[]> => {
  const { ledger, found } = await group.openChain(sources.kube);
  const { version, seconds } = await ledger.check();
  const message = `Ledger version ${version}, of ${new Date(Number(seconds) * 1000).toUTCString()}.`;
  return [{ name: `Chain ${chainOf(found.genesis).chainId}`, mood: 'good', message }];
};

const HEALTH_BY_SLOT_STATE = {
  Serving: { mood: 'good', message: 'The masters count it as serving.' },
  Away: { mood: 'bad', message: 'It does not answer the masters. Tasks go on without it.', reason: 'NotReady' },
  Gone: { mood: 'idle', message: 'It was removed, or has left a domain.' },
} as const;
/**
 * Returns each Vault's health, preferring bad news. The masters' view of a Vault is public. The
 * Vault's own conditions need permission to read it.
 */
export const vaultsHealth = async (sources: ConsoleSources, group: GroupAccess): Promise<HealthStatus[]> => {
  const [domains, readableVaults] = await Promise.all([
    sources.list('domains', ShownDomain),
    sources.toReply(() => sources.readWidestScope((namespace) => sources.list('vaults', ShownVault, namespace))),
  ]);
  const mastersReports = domains
    .flatMap(({ status }) => status.places ?? [])
    .map(({ vault, state }): HealthStatus => ({ name: vault, ...HEALTH_BY_SLOT_STATE[state] }));
  const ownReports = (valueOf(readableVaults) ?? []).map((vault) => group.vaultHealth(vault));
  const byName = Map.groupBy([...ownReports, ...mastersReports], ({ name }) => name);
  return [...byName.values()].map((statuses) => statuses.find(({ mood }) => mood === 'bad') ?? statuses[0]!);
};

const Settlement = z.object({ spec: SettlementSpec, status: SettlementStatus.default({}) });

const healthOfSettlement = ({ spec, status }: z.infer<typeof Settlement>): HealthStatus => {
  const { kind, number, taskCount } = spec;
  const { state, distributed = '0' } = status;
  const name = `${kind === 'batch' ? 'Batch' : kind} ${number}`;
  const noun = taskCount === 1 ? 'task' : 'tasks';
  const tasks = kind === 'batch' ? ` for ${taskCount} ${noun}` : '';
  if (state === 'finalized') return { name, mood: 'good', message: `Final on the chain: ${distributed} SYM${tasks}.` };
  return state === 'collecting' || state === 'verifying_inputs'
    ? { name, mood: 'waiting', reason: 'WaitingForBatch', message: `Open${tasks}.` }
    : { name, mood: 'waiting', reason: 'WaitingForChain', message: 'Certified; it waits for its transaction.' };
};

const SHOWN_SETTLED = 4;
/** Lists the alarms, all settlements that are under way, and the newest final ones. */
export const settlementHealth = async (sources: ConsoleSources, group: GroupAccess): Promise<HealthStatus[]> => {
  const [settlements, alarms] = await Promise.all([
    sources.list('settlements', Settlement),
    sources.toReply(() => group.settlementAlarms(sources.kube)),
  ]);
  const newest = settlements
    .toSorted((a, b) => b.spec.epoch - a.spec.epoch || b.spec.number - a.spec.number)
    .map(healthOfSettlement);
  const { waiting = [], good = [] } = Object.groupBy(newest, ({ mood }) => mood);
  return [...(valueOf(alarms) ?? []), ...waiting, ...good.slice(0, SHOWN_SETTLED)];
};
