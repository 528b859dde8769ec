/**
 * Reads a Vault's log with the user's own rights, and checks its lines here
 * (docs/design/governance.md, "A Vault's audit log").
 *
 * Each line is a use: the record of one Task that asked the Vault. The Vault and the masters may be
 * in different clusters. `given` reaches the Vault, and `besideVault(given)` reaches the masters.
 */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { ListedUse, useChecker, type UseQuery } from '@scs/protocol/rules';
import { besideVault, connect, findGenesis, policyInForce, withCurrentMasters } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import type { ShownUse } from '@scs/console/api';
import { inOneLine } from '@scs/client/sql';
import { membersOf, type Member } from '../../governance/members.ts';
import type { Invocation } from '../../shell/command.ts';
import { execInVault } from '../exec.ts';
import { catalogueOfVault } from '../own-catalogue.ts';
import { showUse } from './show-use.ts';

/** The group's rules and members, which are needed to read a Vault's log and requests. */
export interface OwnersView {
  readonly namespace: string;
  readonly genesis: Genesis;
  /** The catalogue that the Vault serves, whatever the masters show. */
  readonly catalogue: Catalogue;
  readonly policy: Policy;
  readonly members: readonly Member[];
}

export const ownersView = async (given: Invocation, vault: string): Promise<OwnersView> => {
  const invocation = besideVault(given);
  const kube = connect(invocation);
  const found = await findGenesis(invocation, () => kube);
  const [genesis, catalogue, policy, members] = await Promise.all([
    withCurrentMasters(invocation, found.genesis),
    catalogueOfVault(given, vault),
    policyInForce(invocation, found.genesis),
    membersOf(invocation, found.genesis),
  ]);
  return { namespace: kube.namespace, genesis, catalogue, policy, members: members.all };
};

/** Lists the group's members. Only the cluster is asked, so this works while the Vault is down. */
export const membersBesideVault = async (given: Invocation): Promise<readonly Member[]> => {
  const invocation = besideVault(given);
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  return (await membersOf(invocation, genesis)).all;
};

/**
 * Returns a function from an address to its name. Actors choose their names, so a name that two of
 * them have gets the start of the address.
 */
export const namesOf = (members: readonly Member[]): ((address: string) => string) => {
  const namesakes = Map.groupBy(members, ({ name }) => name);
  const names = new Map<string, string>();
  for (const { address, name } of members) {
    const isUnique = namesakes.get(name)?.length === 1;
    names.set(address, inOneLine(isUnique ? name : `${name} (${address.slice(0, 10)})`));
  }
  return (address) => names.get(address) ?? inOneLine(address);
};

/** Resolves an actor's name to its address. An address or undefined is returned as it is. */
export const addressOf = <Given extends string | undefined>(
  given: Given,
  members: readonly Member[],
): Given | string => {
  if (given === undefined || given.startsWith('0x')) return given;
  const [member, namesake] = members.filter(({ name, successor }) => name === given && !successor);
  if (member && !namesake) return member.address;
  throw new ScsError('ActorUnknown', `No single actor is called ${given}. "kubectl get actors" lists them.`);
};

/**
 * Checks a line against the Vault's journal and the masters' certificate. A line that may still
 * change stays `open`, unless the masters have already contradicted the journal (`difference`).
 */
const verdictOf = (
  use: ListedUse,
  proofProblem: ReturnType<typeof useChecker>,
): Pick<ShownUse, 'verified' | 'problem'> => {
  if (!use.isFinal && !use.difference) return { verified: 'open' };
  const problem = use.journalProblem ?? proofProblem(use, use.proof ?? '');
  return problem === undefined ? { verified: 'ok' } : { verified: 'failed', problem: inOneLine(problem) };
};

/** Returns the query for the lines that follow this one. */
const queryAfter = (query: UseQuery, { time, uid }: ListedUse): UseQuery => ({
  ...query,
  after: { time, uid },
  limit: query.limit && query.limit - 1,
});

/** Calls `take` for each line, newest first. Throws ScsError. */
export const readLog = async (
  invocation: Invocation,
  vault: string,
  { namespace, genesis, catalogue, policy, members }: OwnersView,
  query: UseQuery,
  take: (use: ShownUse) => void,
): Promise<void> => {
  const nameOf = namesOf(members);
  const proofProblem = useChecker(`${namespace}/${vault}`, genesis, [genesis.policy, policy]);
  const context = { catalogue, catalogueVersion: semanticVersion(catalogue), policy, nameOf };
  let remaining = query;
  const read = async (output: Readable): Promise<void> => {
    for await (const line of createInterface({ input: output })) {
      const use = ListedUse.parse(JSON.parse(line));
      const shown = await showUse(use, context);
      take(query.verify ? { ...shown, ...verdictOf(use, proofProblem) } : shown);
      remaining = queryAfter(remaining, use);
    }
  };
  // After a broken connection, reading goes on for as long as each attempt brings a line.
  while (remaining.limit !== 0) {
    const attempted = remaining;
    try {
      return await execInVault(invocation, { vault, args: ['log', `--query=${JSON.stringify(attempted)}`], read });
    } catch (error) {
      const isBroken = error instanceof ScsError && error.code === 'VaultUnreachable';
      const hasProgressed = remaining !== attempted;
      if (!isBroken || !hasProgressed) throw error;
    }
  }
};
