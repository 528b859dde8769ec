/** Describes a genesis to the people who must agree on it. */
import { semanticVersion } from '@scs/protocol/catalogue';
import { formatEpsilon, formatSym } from '@scs/protocol/core';
import { genesisDigest, lossUnder, pilotSentences, yearlyMicroRho, type Genesis } from '@scs/protocol/governance';
import { CHAIN_IDS } from './chain-ids.ts';
import type { Invocation } from '../shell/command.ts';
import { genesisWarnings } from './warnings.ts';

const withCommit = (value: string, { policy }: Genesis): string =>
  policy.enclave.sources?.[value] ? `${value}, from commit ${policy.enclave.sources[value]}` : value;

const describe = (genesis: Genesis): string[] => [
  `digest            ${genesisDigest(genesis)}`,
  `name              ${genesis.name} (protocol version ${genesis.protocolVersion})`,
  `chain             ${genesis.chain ? `id ${genesis.chain.chainId}, contract ${genesis.chain.contract}` : 'none'}`,
  ...(genesis.chain?.chainId === CHAIN_IDS.testnet
    ? ["rehearsal         on Aptos' testnet: its coins are worth nothing, and its reset ends the group"]
    : []),
  `enclaves          ${genesis.enclave.kind}${genesis.enclave.kind === 'simulated' ? ': NOT private against whoever runs the machines' : ''}`,
  ...pilotSentences(genesis).map((sentence) => `profile           ${sentence}`),
  ...genesis.policy.enclave.measurements.map((m) => `measurement       ${withCommit(m, genesis)}`),
  ...(genesis.policy.enclave.hostData ?? []).map((digest) => `host data         ${withCommit(digest, genesis)}`),
  `semantic version  ${semanticVersion(genesis.catalogue)}`,
  `yearly loss       ${lossUnder(genesis.policy, yearlyMicroRho(genesis.policy))} a person${genesis.policy.privacy.demo ? ': a demo, NOT for real people' : ''}`,
  `max epsilon       ${formatEpsilon(genesis.policy.privacy.maxEpsilonPerTask)} a task: it sets each Vault's noise, and a person's loss can be larger`,
  ...genesis.masters.map((m, i) => `master ${i}          ${m.publicKey}`),
  ...(genesis.homes ?? []).map(
    ({ masters, namespaces }) =>
      `home at founding  master ${masters.join(' and ')}: ${namespaces.join(', ') || 'no namespace'}`,
  ),
  ...genesis.actors.map(
    (a) =>
      `${a.role.padEnd(10)}        ${a.name}, ${a.address}${genesis.chain ? `, ${formatSym(a.allocation)} SYM` : ''}`,
  ),
  ...(genesis.chain?.holders ?? []).map((h) => `holder            ${h.address}, ${formatSym(h.allocation)} SYM`),
];

/** Prints the genesis to standard output, and its warnings to standard error. */
export const printGenesis = (genesis: Genesis, { out, err, now }: Invocation): void => {
  for (const line of describe(genesis)) out(line);
  for (const warning of genesisWarnings(genesis, now())) err(`Warning: ${warning}`);
};
