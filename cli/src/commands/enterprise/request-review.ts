/** Reads and formats what an owner reviews, for `vault requests`, `approve` and `decline`. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Genesis, Policy } from '@scs/protocol/governance';
import type { StatementRequest } from '@scs/protocol/rules';
import { besideVault, connect, findGenesis, policyInForce } from '@scs/client/cluster';
import { readText, ScsError, UsageError } from '@scs/client/core';
import { inOneLine, type ReviewedRequest } from '@scs/client/sql';
import { membersOf, type Member } from '../../governance/members.ts';
import type { Invocation } from '../../shell/command.ts';
import { catalogueOfVault } from '../../vault/own-catalogue.ts';
import { factLines, requestLines } from '../../vault/request-lines.ts';
import type { StudyReview } from '../../vault/study-review.ts';

/** The group's rules and members, as one Vault's owner sees them. */
export interface Group {
  readonly genesis: Genesis;
  readonly catalogue: Catalogue;
  readonly policy: Policy;
  readonly members: readonly Member[];
  /** Returns an actor's name with the start of its address, or the whole address if unknown. */
  readonly nameOf: (address: string) => string;
  readonly requestText: (request: ReviewedRequest, showsPlan?: boolean) => string;
}

export const readGroup = async (given: Invocation, vault: string): Promise<Group> => {
  // `given` reaches the Vault's cluster, and `invocation` reaches the masters' cluster.
  const invocation = besideVault(given);
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  const [catalogue, policy, members] = await Promise.all([
    catalogueOfVault(given, vault),
    policyInForce(invocation, genesis),
    membersOf(invocation, genesis),
  ]);
  const nameOf = (address: string): string => {
    const name = members.all.find((member) => member.address === address)?.name;
    return name === undefined ? address : `${name} (${address.slice(0, 10)})`;
  };
  const requestText = (request: ReviewedRequest, showsPlan = false): string =>
    requestLines(request, { now: invocation.now(), policy, nameOf, showsPlan }).join('\n');
  return { genesis, catalogue, policy, members: members.all, nameOf, requestText };
};

export const parseRequestNumber = (numberText: string | undefined): number => {
  if (numberText !== undefined && /^[1-9]\d{0,8}$/.test(numberText)) return Number(numberText);
  throw new UsageError('Which request? Give its NUMBER, as kubectl symphony vault requests lists it.');
};

export const findRequest = (requests: readonly StatementRequest[], number: number): StatementRequest => {
  const request = requests.find((one) => one.number === number);
  if (request) return request;
  throw new ScsError('RequestUnknown', `There is no request ${number}. See kubectl symphony vault requests --all.`);
};

export const readSqlOrStudy = (invocation: Invocation, file: string): Promise<string> =>
  file === '-' ? invocation.input() : readText(file, 'SQL or a study');

/** Returns the page that an owner reads before approving a study. */
export const studyPage = (
  { decision: { study, submitter }, facts }: StudyReview,
  vault: string,
  { nameOf }: Group,
): string =>
  [inOneLine(`The study ${study.name} of ${nameOf(submitter)}, for Vault ${vault}`), ...factLines(facts)].join('\n');
