/** A Vault's rule for one submitter (rule C5; docs/design/governance.md, "Rules and approved statements"). */
import * as z from 'zod';
import { ActorReference, Address, CoveredPeriod } from '../core/schemas.ts';
import { usages } from '../governance/policy.ts';
import { ApprovalStatus, MAX_APPROVALS } from './vault-approvals.ts';

export const MAX_RULES = 32;
export const DEFAULT_WAIT_DAYS = 7;
export const MAX_WAIT_DAYS = 90;

export const SubmitterRule = z.object({
  actor: ActorReference.describe('Name or address of the submitter. The rule permits it, so leave it out of `actors`.'),
  tables: z
    .array(
      z.object({
        name: z.string().min(1).max(100).describe('Full name of the table.'),
        columns: z
          .array(z.string().min(1).max(200))
          .max(256)
          .optional()
          .describe('Columns and identifiers, as `describe` names them; absent = all.'),
      }),
    )
    .min(1)
    .max(32)
    .optional()
    .describe('The tables that it may read; absent = all.'),
  usages: z.array(z.enum(usages)).min(1).max(4).optional().describe('Its usages; absent = all that are offered.'),
  budgetPercent: z
    .int()
    .min(1)
    .max(100)
    .optional()
    .describe("Its share of the Vault's budget for each usage, until that budget comes back."),
  until: CoveredPeriod.shape.last.optional().describe('The last day on which it may ask, as YYYY-MM-DD in UTC.'),
  statements: z
    .enum(['any', 'approved'])
    .optional()
    .describe('With `approved`, it may ask only what `approvals` or `vault approve` allow; absent = any.'),
  waitDays: z
    .int()
    .min(0)
    .max(MAX_WAIT_DAYS)
    .optional()
    .describe(`How long a new statement waits for approval; absent = ${DEFAULT_WAIT_DAYS}. With 0 it is refused.`),
});
export type SubmitterRule = z.infer<typeof SubmitterRule>;

export const MAX_SEALED_RULE_LENGTH = 8192;
/** A rule as a Vault's offer shows it. */
export const SealedRule = z.object({
  actor: Address.describe('The submitter.'),
  sealed: z
    .string()
    .regex(/^[A-Za-z0-9+/=]*$/)
    .max(MAX_SEALED_RULE_LENGTH)
    .describe("Its rule and its requests, sealed to the submitter's key. kubectl symphony describe opens them."),
});
export type SealedRule = z.infer<typeof SealedRule>;

/** The part of a Vault's health report that concerns its rules. */
export const RulesReport = z.object({
  waiting: z.int().min(0),
  rules: z.array(SealedRule).max(MAX_RULES),
  approvals: z.array(ApprovalStatus).max(MAX_APPROVALS).optional(),
});
export type RulesReport = z.infer<typeof RulesReport>;

interface Permitting {
  readonly actors: readonly string[];
  readonly rules?: readonly SubmitterRule[] | undefined;
}

/** The listed actors and those with a rule. So removing a rule takes the permission away too. */
export const permittedActors = ({ actors, rules }: Permitting): string[] =>
  rules ? [...new Set([...actors, ...rules.map(({ actor }) => actor)])] : [...actors];

type RuledTables = NonNullable<SubmitterRule['tables']>;

/** Combines two limits with `ofBoth`. An absent one limits nothing. */
const stricter = <T>(a: T | undefined, b: T | undefined, ofBoth: (a: T, b: T) => T): T | undefined =>
  a === undefined || b === undefined ? (a ?? b) : ofBoth(a, b);
const common = <T>(a: T[], b: T[]): T[] => a.filter((one) => b.includes(one));
const commonTables = (a: RuledTables, b: RuledTables): RuledTables =>
  a.flatMap(({ name, columns }) => {
    const other = b.find((table) => table.name === name);
    return other ? { name, columns: stricter(columns, other.columns, common) } : [];
  });
const bothRules = (a: SubmitterRule, b: SubmitterRule): Required<SubmitterRule> => ({
  actor: a.actor,
  tables: stricter(a.tables, b.tables, commonTables),
  usages: stricter(a.usages, b.usages, common),
  budgetPercent: stricter(a.budgetPercent, b.budgetPercent, Math.min),
  until: stricter(a.until, b.until, (one, other) => (one < other ? one : other)),
  statements: a.statements === 'approved' ? a.statements : b.statements,
  waitDays: stricter(a.waitDays, b.waitDays, Math.min),
});

/**
 * Combines a submitter's rules into one. A submitter can have rules under its name, its address and
 * a former key. It must keep them all, so the result may list no table or no usage.
 */
export const ruleFor = ({ rules = [] }: Pick<Permitting, 'rules'>, submitter: string): SubmitterRule | undefined => {
  const [first, ...others] = rules.filter(({ actor }) => actor === submitter);
  return first && others.reduce(bothRules, first);
};
