/** Connects the checks of start reports to the warm pods, the pods' events, the masters and the collateral. */
import { machinesLacking, MastersUnavailable, readRecord } from '@scs/proto';
import * as kinds from '../kube/kinds.ts';
import type { KubeEvent, Pod } from '../kube/objects.ts';
import type { CollateralKeeper } from './collateral.ts';
import { workerAt, type Agent } from './connect.ts';
import type { PodEvent } from './guest-diagnosis.ts';
import { StartChecks } from './slices/start-checks.ts';
import type { MastersRules } from './slices/start-verdict.ts';

/** The report may wait in the guest's queue behind those of tasks. */
const ATTEST_MS = 240_000;
const READ_MS = 5_000;

const attest = async ({ identity }: Agent, pod: Pod, nonce: string): Promise<string> => {
  const worker = workerAt(identity)(pod.status?.podIP ?? '');
  try {
    return (await worker.attest({ nonce }, { timeoutMs: ATTEST_MS })).report;
  } finally {
    worker.close();
  }
};

/** The API server lists events by name, and the kubelet's names end with their time. */
const eventsOf = async ({ cluster, config }: Agent, { metadata }: Pod): Promise<readonly PodEvent[]> => {
  const selection = { namespace: config.namespace, fieldSelector: `regarding.uid=${metadata.uid}` };
  const { items } = await cluster.list<KubeEvent>(kinds.Event, selection);
  return items.map(({ reason, note }) => ({ reason, message: note }));
};

const rulesInForce = async (
  agent: Agent,
  collateral: CollateralKeeper,
  signal: AbortSignal,
): Promise<MastersRules | undefined> => {
  const { masters, policies, identity } = agent;
  const options = { signal, timeoutMs: READ_MS };
  try {
    const meta = await readRecord(masters, 'meta', '', options);
    const member = await readRecord(masters, 'actor', identity.address, options);
    if (!meta || !member) return undefined;
    await policies.learn(meta.policyVersion);
    const policy = policies.of(meta.policyVersion);
    return policy && { genesis: identity.genesis, policy, member, collateral: collateral.files };
  } catch (thrown) {
    if (thrown instanceof MastersUnavailable) return undefined;
    throw thrown;
  }
};

export const createStartChecks = (
  agent: Agent,
  collateral: CollateralKeeper,
  onNews: (vault: string) => void,
): StartChecks =>
  new StartChecks({
    attest: (pod, nonce) => attest(agent, pod, nonce),
    eventsOf: (pod) => eventsOf(agent, pod),
    rules: (signal) => rulesInForce(agent, collateral, signal),
    now: Date.now,
    onAttestation: (attestation) => collateral.learn(machinesLacking(attestation)),
    onNews,
  });
