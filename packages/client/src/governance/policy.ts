/**
 * Reads a policy version from the cluster. It counts only with two masters' certificate (rules G1,
 * N6).
 */
import * as z from 'zod';
import { leafFault, versionHas, type ProtocolFeature } from '@scs/protocol/core';
import { firstPolicy, genesisDigest, type Genesis, type PolicyRecord } from '@scs/protocol/governance';
import { committeeOf, decodeRecord } from '@scs/protocol/log';
import { GROUP, PolicyVersionStatus, VERSION } from '@scs/protocol/resources';
import { requestClusterObject } from '../kube/client.ts';
import type { Settings } from '../settings.ts';
import { latestGeneration, withMastersOf } from '../masters/current-masters.ts';
import { ScsError } from '../errors.ts';
import { leafOf } from '../kube/objects.ts';

const Versions = z.object({
  items: z.array(z.object({ spec: z.object({ version: z.int() }), status: PolicyVersionStatus.optional() })),
});

/** Throws ScsError unless two masters of this group certified each proof. */
export const checkCertified = async (
  settings: Settings,
  genesis: Genesis,
  proofs: readonly Parameters<typeof leafOf>[0][],
  what: string,
): Promise<void> => {
  const digest = genesisDigest(genesis);
  const leaves = proofs.map(leafOf);
  const committee = committeeOf(await withMastersOf(settings, genesis, latestGeneration(genesis, leaves)));
  if (leaves.some((leaf) => leafFault(leaf, digest, committee))) throw uncertified(what);
};
const uncertified = (what: string): ScsError =>
  new ScsError('ProofMalformed', `Two masters of this genesis did not certify what the cluster shows as ${what}.`);

const shownVersions = (settings: Settings) =>
  requestClusterObject(settings, 'the policy versions', Versions, (api) =>
    api.listClusterCustomObject({ group: GROUP, version: VERSION, plural: 'policyversions' }),
  );

/**
 * Whether the group's protocol version has a feature. Without `cluster`, this goes by the genesis.
 * It needs no certificate, because the masters refuse a Task that comes too early. Throws ScsError.
 */
export const groupHas = async (
  cluster: Settings | undefined,
  genesis: Genesis,
  feature: ProtocolFeature,
): Promise<boolean> => {
  if (versionHas(genesis.protocolVersion, feature)) return true;
  const shown = cluster ? (await shownVersions(cluster)).items : [];
  return shown.some(({ status }) => versionHas(status?.protocolVersion ?? 0, feature));
};

/** Returns the numbers of the policy and the protocol in force, on one master's word. Throws ScsError. */
export const versionsInForce = async (
  settings: Settings,
  genesis: Genesis,
): Promise<{ readonly policyVersion: number; readonly protocolVersion: number }> => {
  const active = (await shownVersions(settings)).items.filter(({ status }) => status && status.state !== 'Approved');
  return {
    policyVersion: Math.max(genesis.policy.version, ...active.map(({ spec }) => spec.version)),
    protocolVersion: Math.max(genesis.protocolVersion, ...active.map(({ status }) => status?.protocolVersion ?? 0)),
  };
};

/** Returns the given version, or else the newest that the cluster shows. Throws ScsError. */
export const certifiedPolicy = async (settings: Settings, genesis: Genesis, wanted?: number): Promise<PolicyRecord> => {
  const first = genesis.policy.version;
  if (wanted === first) return firstPolicy(genesis);
  const { items } = await shownVersions(settings);
  const version = wanted ?? Math.max(first, ...items.filter(({ status }) => status).map(({ spec }) => spec.version));
  if (version === first) return firstPolicy(genesis);
  const proof = items.find(({ spec }) => spec.version === version)?.status?.proof;
  if (!proof)
    throw new ScsError('NotFound', `The cluster shows no policy version ${version}. See kubectl get policyversions.`);
  if (proof.key !== `policy/${version}`) throw uncertified(`policy version ${version}`);
  await checkCertified(settings, genesis, [proof], `policy version ${version}`);
  return decodeRecord('policy', proof.value);
};

const Epochs = z.object({ items: z.array(z.object({ spec: z.object({ number: z.int(), start: z.string() }) })) });

/** The open epoch, on one master's word. Returns undefined if none is shown. Throws ScsError. */
export const openEpoch = async (settings: Settings): Promise<{ number: number; start: number } | undefined> => {
  const { items } = await requestClusterObject(settings, 'the open epoch', Epochs, (api) =>
    api.listClusterCustomObject({
      group: GROUP,
      version: VERSION,
      plural: 'epochs',
      fieldSelector: 'status.state=Open',
    }),
  );
  const [newest] = items.map(({ spec }) => spec).toSorted((a, b) => b.number - a.number);
  return newest && { number: newest.number, start: Date.parse(newest.start) };
};
