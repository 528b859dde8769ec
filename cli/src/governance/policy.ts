/** A policy version from the cluster (rules G1, N6). What it says counts only with two masters' certificate. */
import * as z from 'zod';
import {
  committeeOf,
  decodeRecord,
  genesisDigest,
  GROUP,
  leafFault,
  PolicyVersionStatus,
  VERSION,
  type Genesis,
  type Policy,
} from '@scs/protocol';
import { firstPolicy, type PolicyRecord } from '@scs/protocol/proposal.ts';
import type { Invocation } from '../command.ts';
import { CliError } from '../errors.ts';
import { isOffline } from '../if-at-hand.ts';
import { leafOf } from '../money/settlement-view.ts';
import { askCluster } from './objects.ts';

const Versions = z.object({ items: z.array(z.object({ spec: z.object({ version: z.int() }), status: PolicyVersionStatus.optional() })) });

/** That version, or else the newest that the cluster shows. Throws CliError. */
export const certifiedPolicy = async (invocation: Invocation, genesis: Genesis, wanted?: number): Promise<PolicyRecord> => {
  const first = genesis.policy.version;
  if (wanted === first) return firstPolicy(genesis);
  const kind = { group: GROUP, version: VERSION, plural: 'policyversions' };
  const { items } = await askCluster(invocation, 'the policy versions', Versions, (api) => api.listClusterCustomObject(kind));
  const version = wanted ?? Math.max(first, ...items.filter(({ status }) => status).map(({ spec }) => spec.version));
  if (version === first) return firstPolicy(genesis);
  const proof = items.find(({ spec }) => spec.version === version)?.status?.proof;
  if (!proof) throw new CliError('NotFound', `The cluster shows no policy version ${version}. See kubectl get policyversions.`);
  if (proof.key !== `policy/${version}` || leafFault(leafOf(proof), genesisDigest(genesis), committeeOf(genesis)))
    throw new CliError(
      'ProofMalformed',
      `Two masters of this genesis did not certify what the cluster shows as policy version ${version}.`,
    );
  return decodeRecord('policy', proof.value);
};

/** For estimates: the policy in force, or that of the genesis where no cluster tells. */
export const policyForEstimates = async (invocation: Invocation, genesis: Genesis): Promise<Policy> => {
  if (isOffline(invocation)) return genesis.policy;
  try {
    return (await certifiedPolicy(invocation, genesis)).policy;
  } catch (cause) {
    if (!(cause instanceof CliError) || cause.code === 'Interrupted') throw cause;
    if (cause.code !== 'NotInstalled') invocation.err(`Warning: this goes by the policy of the genesis. ${cause.message}`);
    return genesis.policy;
  }
};
