/**
 * Relates the entries of `spec.approvals` to requests (rule C5). A request is the Vault's record of
 * one statement, or of a study (a named list of statements), with the owners' decision on it.
 * Owners approve by a command, or by an entry in the manifest. Only in the second case does the
 * request have the field `entry`.
 *
 * Each version of an entry has a request of its own, so removing an entry never touches what a
 * command has approved.
 */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { ApprovalEntry } from '@scs/protocol/resources';
import { isCovered, patternsOf, withoutLosses, type Pattern, type StatementRequest } from '@scs/protocol/rules';
import type { Table } from '@scs/protocol/sql';

/** A cache of `versionOf`, because each Task looks at all entries, and an entry can be large. */
const versions = new WeakMap<ApprovalEntry, string>();

/**
 * Returns an entry's digest, which journals store. It leaves out the actor, whose address changes
 * with its key.
 */
export const versionOf = (entry: ApprovalEntry): string => {
  const { name, usage, parameters, vaults, sql, study, digest, plan } = entry;
  const fields = [name, usage, parameters, vaults, sql, study, digest, plan];
  const version = versions.get(entry) ?? hash('sha256', JSON.stringify(fields));
  versions.set(entry, version);
  return version;
};

type Relation = (a: StatementRequest, b: StatementRequest) => boolean;

/** Both requests are versions of one study, whose steps may differ. */
export const isSameStudy: Relation = (a, b) =>
  a.submitter === b.submitter && a.study !== undefined && a.study.name === b.study?.name;

/** Both requests come from versions of one entry of the manifest, whose content may differ. */
const isSameEntry: Relation = (a, b) =>
  a.submitter === b.submitter && a.entry !== undefined && a.entry.name === b.entry?.name;

/** Both requests are for one planned statement, though their texts or parameters may differ. */
const isSameStatement: Relation = (a, b) =>
  a.submitter === b.submitter &&
  a.usage === b.usage &&
  a.terms === b.terms &&
  a.sqlPlan !== undefined &&
  withoutLosses(a).sqlPlan === withoutLosses(b).sqlPlan;

/** Both requests are about the same study or statement, whether by a command or by an entry. */
export const isSameQuestion: Relation = (a, b) => isSameStudy(a, b) || isSameStatement(a, b);

/** Picks the fields that decide which tasks a request allows. */
const allowedBy = ({ usage, parameters, study, ...request }: StatementRequest): object => ({
  usage,
  parameters,
  sqlPlan: withoutLosses(request).sqlPlan,
  steps: study?.steps,
  total: study?.microRho,
});

/**
 * Both requests come from versions of one entry, and allow the same tasks. An entry that was only
 * printed again, or has other comments, thus counts as unchanged.
 */
export const isUnchanged: Relation = (a, b) => isSameEntry(a, b) && isDeepStrictEqual(allowedBy(a), allowedBy(b));

/**
 * Returns the approvals that must end, so that the others no longer allow the statement. If several
 * allow it only together, the newest of them ends.
 */
const approvalsOf = (
  statement: StatementRequest,
  requests: readonly StatementRequest[],
  tables: readonly Table[],
): StatementRequest[] => {
  const ending: StatementRequest[] = [];
  const staying: Pattern[] = [];
  for (const request of requests) {
    if (request.state !== 'approved' || request.submitter !== statement.submitter) continue;
    const patterns = patternsOf(request);
    if (isCovered(statement, [...staying, ...patterns], tables)) ending.push(request);
    else staying.push(...patterns);
  }
  return ending;
};

/**
 * Lists the other requests that must be declined along with `declined`:
 * 1. the approvals that allow its statement, from a command, an entry or a study;
 * 2. the requests for the same study, and the entries' requests for the same statement;
 * 3. all versions of each entry that this decline withdraws, even if they ask something else.
 *
 * The last two keep an older manifest from undoing the decline.
 */
export const declinedWith = (
  declined: StatementRequest,
  requests: readonly StatementRequest[],
  tables: readonly Table[],
): StatementRequest[] => {
  const others = requests.filter(({ number, state }) => number !== declined.number && state !== 'declined');
  const allowing = declined.study ? [] : approvalsOf(withoutLosses(declined), others, tables);
  const asksTheSame = (request: StatementRequest): boolean =>
    allowing.includes(request) || (request.entry ? isSameQuestion(request, declined) : isSameStudy(request, declined));
  const withdrawn = [declined, ...others.filter((request) => request.state === 'approved' && asksTheSame(request))];
  return others.filter((request) => asksTheSame(request) || withdrawn.some((other) => isSameEntry(other, request)));
};
