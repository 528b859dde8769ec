/** Reads a Vault's log with the user's own rights, and checks its lines here (ADR 0120). */
import { hash } from 'node:crypto';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import { formatSym } from '@scs/protocol/core';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { CPU_OVERRUN, ListedUse, useChecker, type Incident, type UseQuery } from '@scs/protocol/rules';
import { besideVault, connect, findGenesis, policyInForce, withCurrentMasters } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import type { ShownUse } from '@scs/console/api';
import { describePlan, inOneLine, markQuoted, reviewRequest, SqlPrinter, useOfRows } from '@scs/client/sql';
import { membersOf, type Member } from '../../governance/members.ts';
import type { Invocation } from '../../shell/command.ts';
import { execInVault } from '../exec.ts';
import { catalogueOfVault } from '../own-catalogue.ts';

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
    catalogueOfVault(given, vault, found.genesis),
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
  const names = new Map(
    members.map(({ address, name }) => [
      address,
      inOneLine(namesakes.get(name)?.length === 1 ? name : `${name} (${address.slice(0, 10)})`),
    ]),
  );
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

type Described = Pick<ShownUse, 'statement' | 'runs' | 'plan'>;

const describe = async (use: ListedUse, catalogue: Catalogue): Promise<Described> => {
  const { sql, sqlPlan, terms, round } = use;
  const task = `${use.class}${round === undefined ? '' : `, round ${round}`}`;
  if (sqlPlan === undefined)
    return { statement: null, runs: terms === undefined ? null : markQuoted(`${task}: ${terms}`), plan: [] };
  // The review compares only the text with the plan, so the rest of a request may be anything.
  const placeholders = { number: 1, state: 'approved', time: 0, class: 'query', usage: 'analytics' } as const;
  const request = { ...placeholders, submitter: use.submitter, parameters: [], tables: [], reads: [], partners: [] };
  const { statement = null } = await reviewRequest({ ...request, sql, sqlPlan, terms }, catalogue);
  const { summary, lines } = describePlan(sqlPlan);
  const runs = terms === undefined ? summary : `${task}: ${summary}, for ${useOfRows(terms)}`;
  return { statement, runs: inOneLine(runs), plan: lines };
};

const MAX_DESCRIBED = 2000;
const descriptionCache = new Map<string, Described>();
/**
 * Caches `describe`. Planning a text is most of a line's cost, and reports are asked again and
 * again.
 */
const describeOnce = async (use: ListedUse, catalogue: Catalogue, version: string): Promise<Described> => {
  const key = hash('sha256', JSON.stringify([version, use.sql, use.sqlPlan, use.terms, use.class, use.round]));
  const description = descriptionCache.get(key) ?? (await describe(use, catalogue));
  if (descriptionCache.size >= MAX_DESCRIBED) descriptionCache.clear();
  descriptionCache.set(key, description);
  return description;
};

const oneLineOrNull = (text: string | undefined): string | null => (text === undefined ? null : inOneLine(text));

const endingOf = ({ outcome, code, reason, request }: ListedUse) => ({
  outcome: request?.state === 'declined' ? 'declined' : outcome,
  code: oneLineOrNull(code),
  reason: oneLineOrNull(request ? (request.reason ?? `request ${request.number} is ${request.state}`) : reason),
  request: request?.number ?? null,
});

const CONSEQUENCES = {
  tolerated: 'which was within the allowance',
  suspended: 'so the submitter is suspended',
  resumed: 'and an owner has resumed the submitter',
};
const incidentEnding = ({ code, state }: Incident) => ({
  code,
  reason: `the slice ${code === CPU_OVERRUN ? 'overran' : 'failed'} while it read records, ${CONSEQUENCES[state]}`,
});

/** Returns a use's cost in percent of a budget, which is `share` of the Vault's limit. */
const percentOf = ({ microRho, limit }: ListedUse, share: number): number | null =>
  Number(limit) > 0 ? Number(((100 * Number(microRho)) / (share * Number(limit))).toPrecision(3)) : null;

/**
 * Prints SQL, and never throws. Lying masters may certify any text, and none may keep an owner from
 * reading the log.
 */
const certifiedSql = (sql: string, printer: SqlPrinter): string => {
  try {
    return printer.statement(sql);
  } catch {
    return `(not readable as SQL) ${markQuoted(inOneLine(sql))}`;
  }
};

const MAX_VALUE_LENGTH = 200;
const differencesOf = async ({ difference }: ListedUse, catalogue: Catalogue): Promise<string[]> => {
  if (!difference) return [];
  const printer = new SqlPrinter(catalogue, await loadPostgres());
  return Object.entries(difference.certified).map(([field, value]) => {
    const text =
      field === 'sql' && typeof value === 'string'
        ? `sql: ${certifiedSql(value, printer)}`
        : markQuoted(inOneLine(`${field}: ${String(value ?? 'none')}`));
    return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}...` : text;
  });
};

const shownUse = (
  use: ListedUse,
  submitter: string,
  description: Described,
  differences: readonly string[],
  { privacy }: Policy,
): ShownUse => ({
  time: use.time === 0 ? null : new Date(use.time).toISOString(),
  uid: inOneLine(use.uid),
  task: oneLineOrNull(use.task),
  submitter,
  address: inOneLine(use.submitter),
  class: oneLineOrNull(use.class),
  usage: inOneLine(use.usage),
  ...description,
  tables: use.tables.map(inOneLine),
  columns: use.reads?.map(({ table, column }) => inOneLine(`${table}.${column}`)) ?? null,
  partners: (use.partners ?? []).map(inOneLine),
  microRho: use.microRho,
  budgetPercent: percentOf(use, 1),
  submitterPercent: percentOf(use, privacy.actorShareBasisPoints / 10_000),
  earnings: use.earnings === undefined ? null : formatSym(BigInt(use.earnings)),
  openings: (use.openings ?? []).map(({ time, by }) => ({ time: new Date(time).toISOString(), by })),
  outputTime: use.outputTime === undefined ? null : new Date(use.outputTime).toISOString(),
  differences,
  ...endingOf(use),
  ...(use.incident && incidentEnding(use.incident)),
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
  const problemOf = useChecker(`${namespace}/${vault}`, genesis, [genesis.policy, policy]);
  const verdictOf = (use: ListedUse): Pick<ShownUse, 'verified' | 'problem'> => {
    if (!use.isFinal && !use.difference) return { verified: 'open' };
    const problem = use.journalProblem ?? problemOf(use, use.proof ?? '');
    return problem === undefined ? { verified: 'ok' } : { verified: 'failed', problem: inOneLine(problem) };
  };
  const version = semanticVersion(catalogue);
  let remaining = query;
  const read = async (output: Readable): Promise<void> => {
    for await (const line of createInterface({ input: output })) {
      const use = ListedUse.parse(JSON.parse(line));
      const description = await describeOnce(use, catalogue, version);
      const shown = shownUse(use, nameOf(use.submitter), description, await differencesOf(use, catalogue), policy);
      take(query.verify ? { ...shown, ...verdictOf(use) } : shown);
      remaining = {
        ...remaining,
        after: { time: use.time, uid: use.uid },
        limit: remaining.limit && remaining.limit - 1,
      };
    }
  };
  // After a broken connection, reading goes on for as long as each attempt brings a line.
  while (remaining.limit !== 0) {
    const attempted = remaining;
    try {
      return await execInVault(invocation, { vault, args: ['log', `--query=${JSON.stringify(attempted)}`], read });
    } catch (error) {
      if (!(error instanceof ScsError) || error.code !== 'VaultUnreachable' || remaining === attempted) throw error;
    }
  }
};
