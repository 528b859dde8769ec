/**
 * Predicts how the Vaults' rules will judge a question, before any Task is made
 * (docs/design/governance.md, "Rules and approved statements"). A rule is a limit that a Vault's owner sets for one
 * submitter, and may demand that the owners approve each statement. The approvals that a Vault has published may be out
 * of date, so a missing approval only gives a warning here, and the Vault decides.
 */
import { identifierName } from '@scs/protocol/catalogue';
import { asRho, noteOf, type Note } from '@scs/protocol/core';
import { DEFAULT_WAIT_DAYS } from '@scs/protocol/resources';
import { ruleRefusal, standingOf, type ColumnRead, type Question } from '@scs/protocol/rules';
import {
  encodeSqlPlan,
  isJoin,
  scannedColumns,
  tablesIn,
  type JoinMember,
  type ReportPlan,
  type RowsPlan,
  type Table,
} from '@scs/protocol/sql';
import { nextToAsk, type Report } from '@scs/planner';
import { ScsError } from '../errors.ts';
import type { Setting } from '../sql/asking/bounds/sum-bound.ts';
import { domainObject, type Balance, type PublishedOffers, type QuoteContext } from '../sql/asking/quote-context.ts';
import { inOneLine } from '../one-line.ts';
import { ownRulesIn, type OwnRule } from './own-rules.ts';
import { renewalAdvice } from './renewal.ts';
import { wholePlan } from './whole-plan.ts';
import { supplyWarnings } from '../result/unsupplied.ts';

export const readOf = ({ name: table, columns }: Table, column: string): ColumnRead => {
  const from = columns.find(({ name }) => name === column)?.attribute.crossDomain?.from;
  return { table, column, ...(from !== undefined && { from }) };
};

/**
 * Returns the reads that a rule must allow for a column. A column that comes through foreign keys
 * reads both ends of each key, and its source column.
 */
const readsBehind = (table: Table, column: string): readonly ColumnRead[] =>
  table.columns.find(({ name }) => name === column)?.reads ?? [readOf(table, column)];

/** The identifier that a join matches people by, if this table holds it. */
const matchedIdentifiers = (plan: ReportPlan | RowsPlan, table: Table): string[] => {
  if (!isJoin(plan)) return [];
  const identifier = identifierName(plan.identifier);
  return table.identifiers?.some(({ name }) => name === identifier) ? [identifier] : [];
};

interface VaultUse {
  readonly tables: string[];
  readonly reads: ColumnRead[];
}

/** Returns what the plan reads in a Vault. In a join, `domain` names that Vault's side. */
export const useIn = (plan: ReportPlan | RowsPlan, known: readonly Table[], domain: string | undefined): VaultUse => {
  const parts = isJoin(plan) ? plan.sides.filter((side) => side.domain === domain) : [plan];
  const reads: ColumnRead[] = [];
  for (const part of parts) {
    const scannedTables = known.filter(({ name }) => tablesIn(part).includes(name));
    for (const table of scannedTables) {
      const columns = [...scannedColumns(part, table.name), ...matchedIdentifiers(plan, table)];
      reads.push(...columns.flatMap((column) => readsBehind(table, column)));
    }
  }
  return { tables: [...parts.flatMap(tablesIn), ...reads.map(({ table }) => table)], reads };
};

/** A planned use, with all that a Vault's rule judges. */
interface JudgedUse extends Pick<Question, 'usage' | 'terms'>, Pick<Asked, 'sql' | 'firstPlan'> {
  readonly plan: ReportPlan | RowsPlan;
  readonly tables: readonly Table[];
  /** Empty unless the plan is a join. */
  readonly joined: readonly JoinMember[];
  readonly nowMs: number;
}

const useAt = ({ plan, tables, joined }: JudgedUse, vault: string): VaultUse =>
  useIn(plan, tables, joined.find((member) => member.vault === vault)?.domain);

interface Refusal {
  readonly vault: string;
  readonly code: 'RuleEnded' | 'RuleForbids';
  readonly note: Note;
}

const refusalsOf = (rules: readonly OwnRule[], question: JudgedUse): Refusal[] =>
  rules.flatMap(({ vault, rule }) => {
    const refusal = ruleRefusal(rule, { usage: question.usage, time: question.nowMs, ...useAt(question, vault) });
    if (!refusal) return [];
    const note = noteOf('rule-refuses', `In ${vault}, ${refusal.message}.`, { sites: [vault] });
    return [{ vault, code: refusal.code, note }];
  });

/** The error for more refusals than the quorum can bear. It has the code of the first. */
const refusalObstacle = (refusals: readonly Refusal[], spareVaults: number): ScsError | undefined => {
  const [first] = refusals;
  if (!first || refusals.length <= spareVaults) return undefined;
  const advice = 'kubectl symphony describe shows what you may ask. Ask the owners for more, or choose other Vaults.';
  return new ScsError(first.code, [...refusals.map(({ note }) => note.text), advice].join(' '));
};

const approvalWarning = ({ vault, rule, statements }: OwnRule, question: Question, now: number): string | undefined => {
  const standing = rule.statements === 'approved' ? standingOf(question, statements, now) : undefined;
  if (standing?.state === 'waiting') return `This waits for the approval of ${vault}.`;
  if (standing?.state === 'declined') return `${vault} declined this: ${inOneLine(standing.reason)}`;
  if (standing?.state !== 'new') return undefined;
  return (rule.waitDays ?? DEFAULT_WAIT_DAYS) > 0
    ? `This needs the approval of ${vault}. Asking sends it to the owners, and costs nothing until they approve.`
    : `${vault} answers only approved statements, and this is none. kubectl symphony describe lists them.`;
};

const approvalNotesOf = (rules: readonly OwnRule[], question: JudgedUse): Note[] => {
  const { terms, usage, sql, plan, firstPlan, joined, nowMs } = question;
  return rules.flatMap((own) => {
    const partners = joined.map(({ vault }) => vault).filter((vault) => vault !== own.vault);
    const asked = { ...(terms !== undefined && { terms }), usage, partners, sqlPlan: encodeSqlPlan(plan) };
    const text = approvalWarning(own, asked, nowMs);
    if (text === undefined) return [];
    const first = { ...asked, sqlPlan: encodeSqlPlan(firstPlan?.() ?? plan) };
    const mayRenew = ['new', 'waiting'].includes(standingOf(first, own.statements, nowMs).state);
    const advice = mayRenew ? renewalAdvice(own, { sql, usage }) : undefined;
    return [noteOf('approval-lacking', advice === undefined ? text : `${text} ${advice}`, { sites: [own.vault] })];
  });
};

/**
 * Returns the privacy budget, in rho, that is left under each rule that limits it. An odometer is
 * the public count of a Vault's budget, in millionths of rho.
 */
const budgetsLeft = async (
  rules: readonly OwnRule[],
  tables: readonly Table[],
  { terms }: QuoteContext,
  kube: PublishedOffers,
): Promise<Balance[]> => {
  if (rules.every(({ rule }) => rule.budgetPercent === undefined)) return [];
  const odometers = (
    await Promise.all(tables.map(async (table) => (await kube.odometers(domainObject(table))) ?? []))
  ).flat();
  return rules.flatMap(({ vault, rule: { budgetPercent } }) => {
    const odometer = odometers.find((one) => one.vault === vault && one.usage === terms.usage);
    if (!odometer || budgetPercent === undefined) return [];
    const taken = Number(odometer.actors.find(({ actor }) => actor === terms.submitter)?.taken ?? 0);
    const allowedMicroRho = Math.floor((Number(odometer.limit) * budgetPercent) / 100);
    return [{ vault, rho: asRho(Math.max(0, allowedMicroRho - taken)) }];
  });
};

const settingUnder = (rules: readonly OwnRule[], setting: Setting): Setting =>
  rules.some(({ rule }) => rule.statements === 'approved') ? { ...setting, needsApproval: true } : setting;

export interface Asker<Kube = PublishedOffers> {
  readonly kube: Kube | undefined;
  readonly keys: string | undefined;
  readonly now: Date;
}

interface Asked extends Pick<Question, 'terms'> {
  readonly tables: readonly Table[];
  /** It is called only where a Vault has a rule, or does not supply a column. */
  readonly plan: () => ReportPlan | RowsPlan | undefined;
  /** The text of its first Task, and that Task's plan if it answers a preliminary question. */
  readonly sql: string;
  readonly firstPlan?: () => ReportPlan | undefined;
}

/**
 * Adds the effects of the Vaults' rules to a quote's context: refusals, missing approvals and lower
 * budgets. It also warns of columns that are not supplied. Throws ScsError.
 */
export const withRulesOn = async (
  context: QuoteContext,
  asked: Asked,
  { kube, keys, now }: Asker,
): Promise<QuoteContext> => {
  const { vaults, quorum, terms } = context;
  const rules = await ownRulesIn(vaults, keys);
  const needsPlan = rules.length > 0 || vaults.some(({ unsupplied }) => unsupplied);
  const plan = needsPlan ? asked.plan() : undefined;
  if (!plan || !kube) return context;

  const { usage, joined = [] } = terms;
  const question: JudgedUse = { ...asked, plan, usage, joined, nowMs: now.getTime() };
  const supplyNotes = supplyWarnings(vaults, (vault) =>
    useAt(question, vault).reads.map(({ table, column }) => `${table}.${column}`),
  );
  const refusals = refusalsOf(rules, question);
  const permittingRules = rules.filter(({ vault }) => refusals.every((refusal) => refusal.vault !== vault));
  const approvalNotes = approvalNotesOf(permittingRules, question);

  // The quorum can do without this many Vaults, whether they refuse or have the least budget.
  const spareVaults = vaults.length - quorum;
  const ascendingBudgets = (await budgetsLeft(rules, asked.tables, context, kube)).toSorted((a, b) => a.rho - b.rho);
  const ruleObstacle = refusalObstacle(refusals, spareVaults);
  return {
    ...context,
    setting: settingUnder(rules, context.setting),
    leftRho: Math.min(context.leftRho, ascendingBudgets[spareVaults]?.rho ?? Infinity),
    ruleBalances: ascendingBudgets.filter(({ rho }) => rho < context.leftRho),
    ruleObstacle,
    ruleWarnings: ruleObstacle ? [] : [...refusals.map(({ note }) => note), ...approvalNotes, ...supplyNotes],
  };
};

export const withOwnRules = (context: QuoteContext, report: Report, asker: Asker): Promise<QuoteContext> => {
  const first = nextToAsk(report);
  const asked = { tables: report.tables, sql: first.source.text, plan: () => wholePlan(report) };
  return withRulesOn(context, first === report ? asked : { ...asked, firstPlan: () => wholePlan(first) }, asker);
};
