/**
 * Turns a use, which is one Task's line in a Vault's log, into the form that its owner sees.
 * Submitters and masters wrote many of its texts, so these are escaped.
 */
import { hash } from 'node:crypto';
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatSym } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { CPU_OVERRUN, type Incident, type ListedUse } from '@scs/protocol/rules';
import { loadPostgres } from '@scs/client/postgres';
import type { ShownUse } from '@scs/console/api';
import { describePlan, inOneLine, markQuoted, reviewRequest, SqlPrinter, useOfRows } from '@scs/client/sql';

interface LogContext {
  readonly catalogue: Catalogue;
  readonly catalogueVersion: string;
  readonly policy: Policy;
  readonly nameOf: (address: string) => string;
}

type Description = Pick<ShownUse, 'statement' | 'runs' | 'plan'>;

/**
 * Describes what ran: `runs` in one line, and `plan` in full. `statement` is the SQL text, and is
 * set only if this machine finds that it fits the plan. A Task that is no plain SQL report, such as
 * a fit, has its settings as JSON in `terms`.
 */
const describe = async (use: ListedUse, catalogue: Catalogue): Promise<Description> => {
  const { sql, sqlPlan, terms, round } = use;
  const task = round === undefined ? use.class : `${use.class}, round ${round}`;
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
const descriptionCache = new Map<string, Description>();
/**
 * Caches `describe`. Planning a text is most of a line's cost, and reports are asked again and
 * again.
 */
const describeOnce = async (use: ListedUse, { catalogue, catalogueVersion }: LogContext): Promise<Description> => {
  const key = hash('sha256', JSON.stringify([catalogueVersion, use.sql, use.sqlPlan, use.terms, use.class, use.round]));
  const description = descriptionCache.get(key) ?? (await describe(use, catalogue));
  if (descriptionCache.size >= MAX_DESCRIBED) descriptionCache.clear();
  descriptionCache.set(key, description);
  return description;
};

const oneLineOrNull = (text: string | undefined): string | null => (text === undefined ? null : inOneLine(text));

/** If the Task left a request for approval, that request's fate is the reason. */
const reasonOf = ({ reason, request }: ListedUse): string | undefined => {
  if (!request) return reason;
  return request.reason ?? `request ${request.number} is ${request.state}`;
};

const endingOf = (use: ListedUse): Pick<ShownUse, 'outcome' | 'code' | 'reason' | 'request'> => ({
  outcome: use.request?.state === 'declined' ? 'declined' : use.outcome,
  code: oneLineOrNull(use.code),
  reason: oneLineOrNull(reasonOf(use)),
  request: use.request?.number ?? null,
});

const CONSEQUENCES = {
  tolerated: 'which was within the allowance',
  suspended: 'so the submitter is suspended',
  resumed: 'and an owner has resumed the submitter',
};
const incidentEnding = ({ code, state }: Incident): Pick<ShownUse, 'code' | 'reason'> => ({
  code,
  reason: `the slice ${code === CPU_OVERRUN ? 'overran' : 'failed'} while it read records, ${CONSEQUENCES[state]}`,
});

/** Returns a use's cost in percent of a budget, which is `share` of the Vault's limit. */
const percentOf = ({ microRho, limit }: ListedUse, share: number): number | null => {
  const percent = (100 * Number(microRho)) / (share * Number(limit));
  return Number(limit) > 0 ? Number(percent.toPrecision(3)) : null;
};

/**
 * Formats SQL that the masters have certified, and never throws. Lying masters may certify any
 * text, and a malformed text must not keep an owner from reading the log.
 */
const certifiedSql = (sql: string, printer: SqlPrinter): string => {
  try {
    return printer.statement(sql);
  } catch {
    return `(not readable as SQL) ${markQuoted(inOneLine(sql))}`;
  }
};

const MAX_VALUE_LENGTH = 200;
/** Lists the values that the masters certified and that contradict the Vault's journal. */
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

export const showUse = async (use: ListedUse, context: LogContext): Promise<ShownUse> => {
  const description = await describeOnce(use, context);
  const differences = await differencesOf(use, context.catalogue);
  const submitterShare = context.policy.privacy.actorShareBasisPoints / 10_000;
  return {
    time: use.time === 0 ? null : new Date(use.time).toISOString(),
    uid: inOneLine(use.uid),
    task: oneLineOrNull(use.task),
    submitter: context.nameOf(use.submitter),
    address: inOneLine(use.submitter),
    class: oneLineOrNull(use.class),
    usage: inOneLine(use.usage),
    ...description,
    tables: use.tables.map(inOneLine),
    columns: use.reads?.map(({ table, column }) => inOneLine(`${table}.${column}`)) ?? null,
    partners: (use.partners ?? []).map(inOneLine),
    microRho: use.microRho,
    budgetPercent: percentOf(use, 1),
    submitterPercent: percentOf(use, submitterShare),
    earnings: use.earnings === undefined ? null : formatSym(BigInt(use.earnings)),
    openings: (use.openings ?? []).map(({ time, by }) => ({ time: new Date(time).toISOString(), by })),
    outputTime: use.outputTime === undefined ? null : new Date(use.outputTime).toISOString(),
    differences,
    ...endingOf(use),
    ...(use.incident && incidentEnding(use.incident)),
  };
};
