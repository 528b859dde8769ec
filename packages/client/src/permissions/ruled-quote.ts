/**
 * Foretells what the Vaults' rules say to a report, before any Task is made (ADR 0119). A note on
 * an approval may be out of date, so it only warns, and the Vault decides.
 */
import { identifierName } from '@scs/protocol/catalogue';
import { noteOf, textsOf } from '@scs/protocol/core';
import { DEFAULT_WAIT_DAYS } from '@scs/protocol/resources';
import { ruleRefusal, standingOf, type ColumnRead, type Question } from '@scs/protocol/rules';
import {
  encodeSqlPlan,
  isJoin,
  scannedColumns,
  tablesIn,
  type ReportPlan,
  type RowsPlan,
  type Table,
} from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { ScsError } from '../errors.ts';
import type { Setting } from '../sql/asking/bounds/sum-bound.ts';
import { domainObject, type PublishedOffers, type QuoteContext } from '../sql/asking/quote-context.ts';
import { inOneLine, ownRulesIn, type OwnRule } from './own-rules.ts';
import { wholePlan } from './whole-plan.ts';
import { supplyWarnings } from '../result/unsupplied.ts';

const MILLION = 1_000_000;

export const readOf = ({ name: table, columns }: Table, column: string): ColumnRead => {
  const from = columns.find(({ name }) => name === column)?.attribute.crossDomain?.from;
  return { table, column, ...(from !== undefined && { from }) };
};

/** Returns what the plan reads in a Vault. In a join, `domain` names that Vault's side. */
export const useIn = (plan: ReportPlan | RowsPlan, known: readonly Table[], domain: string | undefined) => {
  const parts = isJoin(plan) ? plan.sides.filter((side) => side.domain === domain) : [plan];
  const identifier = isJoin(plan) ? [identifierName(plan.identifier)] : [];
  const reads = parts.flatMap((part) =>
    known
      .filter(({ name }) => tablesIn(part).includes(name))
      .flatMap((table) => {
        const held = identifier.filter((name) => table.identifiers?.some((one) => one.name === name));
        return [...scannedColumns(part, table.name), ...held].flatMap(
          (column) => table.columns.find(({ name }) => name === column)?.reads ?? readOf(table, column),
        );
      }),
  );
  return { tables: [...parts.flatMap(tablesIn), ...reads.map(({ table }) => table)], reads };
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

/** The rho that each Vault's rule still leaves, by the public odometers. */
const sharesLeft = async (
  rules: readonly OwnRule[],
  tables: readonly Table[],
  { terms }: QuoteContext,
  kube: PublishedOffers,
): Promise<number[]> => {
  if (rules.every(({ rule }) => rule.budgetPercent === undefined)) return [];
  const odometers = (
    await Promise.all(tables.map(async (table) => (await kube.odometers(domainObject(table))) ?? []))
  ).flat();
  return rules.flatMap(({ vault, rule: { budgetPercent } }) => {
    const odometer = odometers.find((one) => one.vault === vault && one.usage === terms.usage);
    if (!odometer || budgetPercent === undefined) return [];
    const taken = Number(odometer.actors.find(({ actor }) => actor === terms.submitter)?.taken ?? 0);
    return [Math.max(0, Math.floor((Number(odometer.limit) * budgetPercent) / 100) - taken) / MILLION];
  });
};

const settingUnder = (rules: readonly OwnRule[], setting: Setting): Setting =>
  rules.some(({ rule }) => rule.statements === 'approved') ? { ...setting, needsApproval: true } : setting;

/**
 * Returns the setting, with `needsApproval` if any Vault's rule demands approval. Throws ScsError.
 */
export const settingUnderRules = async (
  { vaults, setting }: QuoteContext,
  keys: string | undefined,
): Promise<Setting> => settingUnder(await ownRulesIn(vaults, keys), setting);

export interface Asker<Kube = PublishedOffers> {
  readonly kube: Kube | undefined;
  readonly keys: string | undefined;
  readonly now: Date;
}

interface Asked extends Pick<Question, 'terms'> {
  readonly tables: readonly Table[];
  /** It is called only where a Vault has a rule, or does not supply a column. */
  readonly plan: () => ReportPlan | RowsPlan | undefined;
}

/**
 * Adds the effects of the Vaults' rules to a quote's context: refusals, missing approvals and lower
 * budgets. It also warns of columns that are not supplied. Throws ScsError.
 */
export const withRulesOn = async (
  context: QuoteContext,
  { tables, plan: planOf, ...use }: Asked,
  { kube, keys, now }: Asker,
): Promise<QuoteContext> => {
  const { vaults, quorum, terms } = context;
  const rules = await ownRulesIn(vaults, keys);
  const plan = rules.length > 0 || vaults.some(({ unsupplied }) => unsupplied) ? planOf() : undefined;
  if (!plan || !kube) return context;
  const { usage, joined = [] } = terms;
  const time = now.getTime();
  const useAt = (vault: string) => useIn(plan, tables, joined.find((one) => one.vault === vault)?.domain);
  const supplyNotes = supplyWarnings(vaults, (vault) =>
    useAt(vault).reads.map(({ table, column }) => `${table}.${column}`),
  );
  const refusals = rules.flatMap(({ vault, rule }) => {
    const refused = ruleRefusal(rule, { usage, time, ...useAt(vault) });
    return refused ? [{ vault, code: refused.code, sentence: `In ${vault}, ${refused.message}.` }] : [];
  });
  const refusalNotes = refusals.map(({ vault, sentence }) => noteOf('rule-refuses', sentence, { sites: [vault] }));
  const approvalNotes = rules
    .filter(({ vault }) => refusals.every((refused) => refused.vault !== vault))
    .flatMap((own) => {
      const partners = joined.map(({ vault }) => vault).filter((vault) => vault !== own.vault);
      const text = approvalWarning(own, { ...use, usage, partners, sqlPlan: encodeSqlPlan(plan) }, time);
      return text === undefined ? [] : noteOf('approval-lacking', text, { sites: [own.vault] });
    });
  // The quorum can do without this many Vaults, whether they refuse or have the least budget.
  const spare = vaults.length - quorum;
  const [blockingRefusal] = refusals.length > spare ? refusals : [];
  const advice = 'kubectl symphony describe shows what you may ask. Ask the owners for more, or choose other Vaults.';
  const shares = (await sharesLeft(rules, tables, context, kube)).toSorted((a, b) => a - b);
  return {
    ...context,
    setting: settingUnder(rules, context.setting),
    leftRho: Math.min(context.leftRho, shares[spare] ?? Infinity),
    ruleObstacle: blockingRefusal && new ScsError(blockingRefusal.code, [...textsOf(refusalNotes), advice].join(' ')),
    ruleWarnings: blockingRefusal ? [] : [...refusalNotes, ...approvalNotes, ...supplyNotes],
    lacksApproval: approvalNotes.length > 0,
  };
};

export const withOwnRules = (context: QuoteContext, report: Report, asker: Asker): Promise<QuoteContext> =>
  withRulesOn(context, { tables: report.tables, plan: () => wholePlan(report) }, asker);
