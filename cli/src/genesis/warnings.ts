/**
 * Warns about settings that are valid but probably unintended. A genesis can't be changed later, so
 * the warnings appear when it is built.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { NEWEST_PROTOCOL } from '@scs/protocol/core';
import { noYearlyLimitWarning, type Genesis } from '@scs/protocol/governance';
import { shareProblem } from '@scs/protocol/rules';
import { MILAN_IS_BROKEN, trustsMilan } from './certificates.ts';

const HARDWARE_PREFIX = 'The genesis asks for hardware enclaves, but';

/** Predicts which enclaves `attestationFault` will reject (A2, A5). */
const refusedEnclaves = ({ enclave, policy, actors }: Genesis): readonly string[] => {
  if (enclave.kind !== 'hardware') return [];
  const withoutChips = actors
    .filter((actor) => actor.enterprise && !actor.enterprise.chips?.length)
    .map(({ name }) => name);
  const warnings: string[] = [];
  if (!policy.enclave.hostData)
    warnings.push(`${HARDWARE_PREFIX} policy.enclave.hostData lists no HOST_DATA: every enclave will be refused.`);
  if (withoutChips.length > 0)
    warnings.push(
      `${HARDWARE_PREFIX} lists no chips of ${withoutChips.join(', ')}: every enclave there will be refused. Add their CHIP_IDs to enterprises[].chips.`,
    );
  return warnings;
};

/**
 * Groups may overlap (S2), but a value in two groups is usually a mistake. For example, a comma
 * inside [ ] may have split one value into two.
 */
export const catalogueWarnings = ({ queryAttributes }: Catalogue): readonly string[] =>
  queryAttributes.flatMap(({ name, derivation }) => {
    if (derivation.kind !== 'bucket') return [];
    const groupsByValue = new Map<string, readonly string[]>();
    for (const bucket of derivation.buckets) {
      for (const value of new Set(bucket.values)) {
        const earlierGroups = groupsByValue.get(value) ?? [];
        groupsByValue.set(value, [...earlierGroups, bucket.name]);
      }
    }
    return [...groupsByValue]
      .filter(([, groupNames]) => groupNames.length > 1)
      .map(
        ([value, groupNames]) =>
          `Attribute ${name} of the catalogue lists the value "${value}" in several groups: ${groupNames.join(', ')}. If a comma cut a longer value in two, put that value in quotes.`,
      );
  });

const oldProtocol = ({ protocolVersion }: Genesis): readonly string[] => {
  if (protocolVersion >= NEWEST_PROTOCOL) return [];
  return [
    `The genesis begins with version ${protocolVersion} of the protocol. For a new group, write protocolVersion: ${NEWEST_PROTOCOL}. A running group moves on by vote.`,
  ];
};

const privacyWarnings = ({ policy }: Genesis): readonly string[] => {
  const tooSmall = shareProblem(policy);
  return [noYearlyLimitWarning(policy), tooSmall && `In this policy, ${tooSmall}.`].filter(
    (text) => text !== undefined,
  );
};

const missingAggregator = ({ actors }: Genesis): readonly string[] => {
  // A group without members has yet to invite those who will aggregate.
  if (actors.length === 0) return [];
  if (actors.some(({ enterprise }) => enterprise?.contributesCompute)) return [];
  return [
    'No enterprise has contributesCompute: true, so nobody may aggregate, and every task will be rejected until one joins.',
  ];
};

const futureStart = (genesis: Genesis, now: Date): readonly string[] => {
  if (genesis.time <= now.getTime()) return [];
  return [
    `The genesis begins at ${new Date(genesis.time).toISOString()}, which is still to come: the masters decide nothing before.`,
  ];
};

export const genesisWarnings = (genesis: Genesis, now: Date): readonly string[] => [
  ...oldProtocol(genesis),
  ...refusedEnclaves(genesis),
  ...(trustsMilan(genesis.enclave) ? [MILAN_IS_BROKEN] : []),
  ...privacyWarnings(genesis),
  ...missingAggregator(genesis),
  ...futureStart(genesis, now),
  ...catalogueWarnings(genesis.catalogue),
];
