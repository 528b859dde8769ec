/** Decides whether a genesis can hold real money (rule G7). Mainnet refuses what a testnet only reports. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ScsError } from '@scs/client/core';
import { economyOf } from '@scs/protocol/economy';
import { chainOf, isPilot, type Genesis, type Homes, type Policy } from '@scs/protocol/governance';
import { CHAIN_IDS } from '../genesis/chain-ids.ts';

const OWN_OPERATOR = 'Give each master its own operator and home: docs/operate/seats.md.';
/** A review may take this many execution windows. */
const REVIEW_WINDOWS = 3;

const sharedCluster = ({ homes }: { readonly homes?: Homes | undefined }): string[] =>
  homes?.every(({ masters }) => masters.length < 2)
    ? []
    : [`One administrator would hold two masters, and could take every deposit and stake. ${OWN_OPERATOR}`];

const keysTogether = (folders: readonly string[], file: string, kind: string): string[] => {
  const held = folders.filter((folder) => existsSync(join(folder, file)));
  return held.length < 2
    ? []
    : [
        `${held.length} ${kind} keys are on this machine, in ${held.join(', ')}. Two of them can take every deposit and stake. Have each made and kept by another party.`,
      ];
};

const simulatedEnclaves = ({ enclave }: Genesis): string[] =>
  enclave.kind === 'simulated'
    ? [
        'Simulated enclaves let a member falsify the results that it is paid for. Use hardware: docs/operate/hardware.md.',
      ]
    : [];

const missingStakes = ({ policy }: Pick<Genesis, 'policy'>): string[] =>
  (['enterprise', 'master'] as const)
    .filter((role) => economyOf(policy).stakes[role] === 0n)
    .map(
      (role) =>
        `A proven lie would cost ${role}s no stake. Set policy.economy.stakes.${role}: docs/concepts/economics.md#choosing-the-stakes.`,
    );

const earlyWithdrawal = (genesis: Genesis): string[] => {
  const { windows, settlement } = genesis.policy;
  const chargedAfterMs =
    windows.maxTaskMs + windows.challengeMs + settlement.maxDelayMs + REVIEW_WINDOWS * windows.executionMs;
  return chainOf(genesis).escrowDelaySeconds * 1000n > chargedAfterMs
    ? []
    : [
        `A submitter could withdraw its deposit before it is charged. Set chain.escrowDelay above ${Math.ceil(chargedAfterMs / 60_000)} minutes.`,
      ];
};

/** A pilot has no SYM. */
const hasCoinsOn = (network: keyof typeof CHAIN_IDS, genesis: Genesis): boolean =>
  genesis.chain?.chainId === CHAIN_IDS[network] && !isPilot(genesis);

/** `keyFolders` are the places of the masters' and recovery keys on this machine. */
const problemsOn = (network: keyof typeof CHAIN_IDS, genesis: Genesis, keyFolders: readonly string[]): string[] =>
  !hasCoinsOn(network, genesis)
    ? []
    : [
        ...sharedCluster(genesis),
        ...keysTogether(keyFolders, 'durable.key', "masters'"),
        ...keysTogether(keyFolders, 'recovery.key', 'recovery'),
        ...simulatedEnclaves(genesis),
        ...missingStakes(genesis),
        ...earlyWithdrawal(genesis),
      ];

export const holdsRealMoney = (genesis: Genesis): boolean => hasCoinsOn('mainnet', genesis);

/** The state of a running group. `rotations` counts the changes of its recovery keys. */
interface Today {
  readonly policy: Policy;
  readonly homes: Homes | undefined;
  readonly rotations: number;
}

/**
 * Lists what endangers a deposit today. A short `chain.escrowDelay` is left out, because it can only
 * harm those who are paid.
 */
export const depositProblems = (genesis: Genesis, today: Today): string[] => [
  ...sharedCluster(today),
  ...(sharedCluster(genesis).length > 0 && today.rotations === 0
    ? [
        'One administrator founded the group, and its recovery keys have never changed. Give two of them to other parties: docs/operate/recover-full.md#changing-the-recovery-keys.',
      ]
    : []),
  ...simulatedEnclaves(genesis).map((problem) => `${problem} That needs a new group.`),
  ...missingStakes(today),
];

export const listed = (problems: readonly string[]): string => problems.map((problem) => `\n  - ${problem}`).join('');

/** Throws ScsError for a genesis on mainnet that can't hold money. */
export const requireFitForMoney = (genesis: Genesis, keyFolders: readonly string[]): void => {
  const problems = problemsOn('mainnet', genesis, keyFolders);
  if (problems.length > 0)
    throw new ScsError(
      'UnfitForMoney',
      `This group can't hold real money, so it is not founded on mainnet:${listed(problems)}\nTo rehearse it as it is, use the testnet.`,
    );
};

/** Tells the founders of a rehearsal what they must change for the real group. */
export const rehearsalLines = (genesis: Genesis, keyFolders: readonly string[]): string[] => {
  const problems = problemsOn('testnet', genesis, keyFolders);
  return problems.length > 0 ? [`\nMainnet would refuse this group:${listed(problems)}`] : [];
};
