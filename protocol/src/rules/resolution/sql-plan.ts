/** Checks a plan of SQL against the catalogue, and adds its columns' sources (rules S2, S6). */
import { identifiersOf } from '../../catalogue/identifiers.ts';
import { unapprovedTables } from '../../catalogue/joined-tables.ts';
import { domainNamed } from '../../catalogue/links.ts';
import { parseEpsilon, rhoOfEpsilon } from '../../core/amounts.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import type { Policy } from '../../governance/policy.ts';
import { featuresOf, type PlanCompute } from '../../plan/compute-plan.ts';
import type { ProgramPlan } from '../../plan/plan.ts';
import type { TaskTerms } from '../../resources/task.ts';
import { checkBudget, checkPlan, checkRowsPlan } from '../../sql/check/plan.ts';
import { decodeReportPlan, decodeSignedPlan } from '../../sql/encoding.ts';
import { resolveJoin } from '../../sql/join/check.ts';
import { joinWork } from '../../sql/join/circuit.ts';
import { isJoin, type JoinPlan, type ResolvedJoin } from '../../sql/join/plan.ts';
import { MAX_SQL_OUTPUT_VALUES, outputSize } from '../../sql/layout.ts';
import { isLinkedName, linkedColumn } from '../../sql/linked-columns.ts';
import { scannedColumns, tablesIn, type Columns, type Scanning } from '../../sql/plan-tables.ts';
import type { SqlPlan } from '../../sql/plan.ts';
import { malformed, PlanError, tooLarge } from '../../sql/problem.ts';
import { givesRows } from '../../sql/rows-plan.ts';
import { withSources, type ResolvedSql } from '../../sql/sources.ts';
import { columnOf, directColumnOf, tablesOf } from '../../sql/tables.ts';
import { withJoin, withoutJoin } from '../joins/join-plan.ts';
import { all, invalid, resolved, type Derived, type Resolved } from './outcome.ts';
import { derive, resolutionOf, resolveWhere, type Resolution, type Semantics } from './semantics.ts';

/** A result's ConfigMap holds the task's record in hex, and a proof for each suppressed number. */
const MAX_RESULT_BYTES = 850 * 1024;
const BYTES_PER_NUMBER = 72;
/** A Vault joins each linked column to all rows of the table before any slice runs. */
const MAX_LINKED_COLUMNS = 64;

const checkProofSize = (terms: object, plan: object, numbers: number): void => {
  const hexBytes = 2 * encodeCanonical([terms, plan]).length;
  const bytes = hexBytes + BYTES_PER_NUMBER * numbers;
  if (bytes <= MAX_RESULT_BYTES) return;
  const problem = `the result and its proof could take ${bytes} bytes, above ${MAX_RESULT_BYTES}; split the report`;
  throw tooLarge(problem);
};

/**
 * Throws PlanError if a report's result and proof could be too large. The plugin calls this before
 * it has all terms, so any terms that encode will do.
 */
export const checkResultSize = (terms: Pick<TaskTerms, 'sql' | 'sqlPlan'>, sql: ResolvedSql | ResolvedJoin): void =>
  checkProofSize(terms, sql, outputSize(sql));

const checkedReport = (plan: SqlPlan, tables: readonly Columns[], { keyOf }: Semantics): ResolvedSql => {
  checkPlan(plan, tables);
  return withSources(plan, tables, keyOf);
};

const checkedJoin = (plan: JoinPlan, tables: readonly Columns[], { catalogue, keyOf }: Semantics): ResolvedJoin => {
  const lacking = plan.sides.find(
    ({ domain }) => !identifiersOf(catalogue, domain).some(({ column }) => column === plan.identifier),
  );
  if (lacking) throw new PlanError('UnknownColumn', `${lacking.domain} has no identifier ${plan.identifier}`);
  return resolveJoin(plan, tables, keyOf);
};

interface ScannedTable {
  readonly table: Columns;
  /** The attributes behind its columns, including those that its links read. */
  readonly used: readonly Derived[];
}

/**
 * Looks up the named columns of one table. A column is the table's own, or is reached by a link to
 * another table. Throws PlanError.
 */
const resolveTable = (domain: string, names: readonly string[], semantics: Semantics): Resolved<ScannedTable> => {
  // Without conditions, this checks only that the table exists and has people.
  const domainCheck = resolveWhere(semantics, { domain, where: [] });
  if (!domainCheck.ok) return domainCheck;

  const linkedCount = names.filter(isLinkedName).length;
  if (linkedCount > MAX_LINKED_COLUMNS && domainNamed(semantics.catalogue, domain)?.links)
    throw tooLarge(`it joins more than ${MAX_LINKED_COLUMNS} columns to ${domain}; split the report`);
  const linkable = linkedCount > 0 ? tablesOf(semantics.catalogue) : [];
  const linked = names.flatMap((name) => linkedColumn(linkable, domain, name) ?? []);

  const directNames = names.filter((name) => !linked.some((column) => column.name === name));
  const direct = all(directNames.map((name) => derive(semantics, domain, name)));
  if (!direct.ok) return direct;
  const linkReads = linked.flatMap(({ reads }) => reads);
  const readByLinks = all(linkReads.map(({ table, column }) => derive(semantics, table, column)));
  if (!readByLinks.ok) return readByLinks;

  const directColumns = direct.value
    .map(({ attribute, canonical, crosses }) => (attribute ? columnOf(attribute, crosses) : directColumnOf(canonical)))
    .filter((column) => column !== undefined);
  return resolved({
    table: { name: domain, columns: [...directColumns, ...linked] },
    used: [...direct.value, ...readByLinks.value],
  });
};

/** Looks up the columns that the parts scan. Each part lies in one Vault. Throws PlanError. */
const resolveScans = (
  parts: readonly Scanning[],
  semantics: Semantics,
): Resolved<{ readonly used: readonly Derived[]; readonly tables: readonly Columns[] }> => {
  const used: Derived[] = [];
  const tables: Columns[] = [];
  for (const part of parts) {
    for (const domain of tablesIn(part)) {
      const scanned = resolveTable(domain, scannedColumns(part, domain), semantics);
      if (!scanned.ok) return scanned;
      used.push(...scanned.value.used);
      tables.push(scanned.value.table);
    }
  }
  for (const part of parts) {
    const unapproved = unapprovedTables(semantics.catalogue, tablesIn(part));
    if (unapproved) throw malformed(`governance has not let ${unapproved.join(' and ')} go together`);
  }
  return resolved({ used, tables });
};

const resolveReport = (terms: TaskTerms, text: string, semantics: Semantics, policy: Policy): Resolved<Resolution> => {
  const plan = decodeReportPlan(text);
  const parts = isJoin(plan) ? plan.sides : [plan];
  const scans = resolveScans(parts, semantics);
  if (!scans.ok) return scans;
  const { used, tables } = scans.value;
  const sql = isJoin(plan) ? checkedJoin(plan, tables, semantics) : checkedReport(plan, tables, semantics);

  const epsilon = parseEpsilon(terms.privacy.epsilon);
  const microRho = rhoOfEpsilon(epsilon);
  checkBudget(plan, microRho);
  checkResultSize(terms, sql);

  const asked = { domain: tables[0]!.name, epsilon, microRho };
  if (!isJoin(sql))
    return withoutJoin(
      resolutionOf(terms, semantics, policy, used, { kind: 'report', ...asked, sql }, sql.tables),
      terms,
    );

  const resolution = resolutionOf(terms, semantics, policy, used, { kind: 'join', ...asked, sql });
  const sides = { identifier: sql.identifier, tables: parts.map(tablesIn) };
  const joined = withJoin(resolution, terms, sides, semantics.catalogue, policy);
  // Throws if the circuit is too large. It has a size only once each side has its Vaults.
  if (joined.ok) joinWork(sql, joined.value.plan.join.vaults);
  return joined;
};

const rejectingPlanErrors = <T>(resolve: () => Resolved<T>): Resolved<T> => {
  try {
    return resolve();
  } catch (error) {
    if (error instanceof PlanError) return invalid(`spec.sqlPlan is refused: ${error.message}`);
    throw error;
  }
};

/** Resolves a report. `text` is `spec.sqlPlan`. */
export const resolveSql = (
  terms: TaskTerms,
  text: string,
  semantics: Semantics,
  policy: Policy,
): Resolved<Resolution> => rejectingPlanErrors(() => resolveReport(terms, text, semantics, policy));

/**
 * Builds the plan that runs `compute` over the rows of `spec.sqlPlan`. The program's features are
 * the rows' columns, by position. `cost` holds the privacy cost.
 */
export const resolveRows = (
  terms: TaskTerms,
  semantics: Semantics,
  policy: Policy,
  compute: PlanCompute,
  cost: Pick<ProgramPlan, 'epsilon' | 'microRho' | 'audience'>,
): Resolved<Resolution<ProgramPlan>> =>
  rejectingPlanErrors(() => {
    const plan = decodeSignedPlan(terms.sqlPlan ?? '');
    if (!givesRows(plan)) throw malformed('it is a report, and this task takes a row for each person');
    const given = plan.rows.columns.length;
    const taken = compute.program.kind === 'module' ? 0 : featuresOf(compute.program).length;
    if (given !== taken) throw malformed(`its rows have ${given} columns, and the task takes ${taken}`);
    const scans = resolveScans([plan], semantics);
    if (!scans.ok) return scans;
    const { used, tables } = scans.value;
    checkRowsPlan(plan, tables);
    const sql = withSources(plan, tables, semantics.keyOf);
    // The rounds of a training differ in length, and all of them must fit.
    checkProofSize(terms, { sql, compute }, compute.output.kind === 'vector' ? MAX_SQL_OUTPUT_VALUES : 1);
    const asked = { kind: 'rows' as const, domain: plan.domain, sql, compute, ...cost };
    return withoutJoin(resolutionOf(terms, semantics, policy, used, asked, sql.tables), terms);
  });
