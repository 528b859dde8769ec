/** Refuses a task that the masters admit but can't complete under the version in force (X4). */
import { INTRODUCED_IN, versionHas } from '@scs/protocol/core';
import { featuresToKeep, type Plan } from '@scs/protocol/plan';
import { certifiedProtocolVersion, type CertifiedLeafReader } from '../certified.ts';
import { refusal, type Refusal } from '../refusal.ts';

/**
 * Under earlier versions, the masters reject the evidence of kept features only after the Vaults
 * have released their outputs, which costs fee and budget. A refusal costs neither. Throws
 * MastersUnavailable.
 */
export const versionRefusal = async (plan: Plan, masters: CertifiedLeafReader): Promise<Refusal | undefined> => {
  if (!featuresToKeep(plan)) return undefined;
  const version = await certifiedProtocolVersion(masters);
  return version !== undefined && versionHas(version, 'keptFeatureEvidence')
    ? undefined
    : refusal(
        'ProtocolVersionOld',
        `keeping features needs version ${INTRODUCED_IN.keptFeatureEvidence} of the protocol: two masters activate it first`,
      );
};
