/** The approvals that stand in a Vault's manifest (rule C5). */
import * as z from 'zod';
import { ActorReference, DigestHex, KubeName } from '../core/schemas.ts';
import { usages } from '../governance/policy.ts';
import { MAX_SQL_TEXT_LENGTH } from '../sql/plan.ts';

export const MAX_APPROVALS = 128;
export const MAX_STUDY_LENGTH = 65_536;

const constant = z.string().min(1).max(128);

/** The constants by which a statement selects in this column may be any, or any of these. */
export const Parameter = z.object({
  column: z.string().min(1).max(200).describe('The column whose constants may change.'),
  values: z.array(constant).min(1).max(256).optional().describe('The only constants that are allowed.'),
  from: constant.optional().describe('The smallest constant.'),
  to: constant.optional().describe('The largest constant.'),
});
export type Parameter = z.infer<typeof Parameter>;

export const ApprovalEntry = z.object({
  name: KubeName.describe('Your name for this entry.'),
  actor: ActorReference.describe('The submitter, as named by a rule with `statements: approved`.'),
  usage: z.enum(usages).describe('The usage for which it may be asked.'),
  parameters: z.array(Parameter).max(16).optional().describe('The constants of `sql` that the submitter may change.'),
  vaults: z
    .array(z.string().max(127))
    .max(1000)
    .optional()
    .describe("The Vaults that the term `vault` stands for in the study's formulas."),
  sql: z.string().max(MAX_SQL_TEXT_LENGTH).optional().describe('The approved statements.'),
  study: z.string().max(MAX_STUDY_LENGTH).optional().describe("The approved study's file."),
  digest: DigestHex.describe('Digest of the text and its plan. The Vault refuses the entry if either was edited.'),
  plan: z
    .string()
    .max(131_072)
    .describe('The compressed plan, which the Vault enforces. `vault check` compares it with the text.'),
});
export type ApprovalEntry = z.infer<typeof ApprovalEntry>;

export const ApprovalStatus = z.object({
  name: z.string().max(253).describe('Name of the entry.'),
  state: z.enum(['Pending', 'Approved', 'Declined', 'Invalid']).describe('Only an approved entry allows anything.'),
  request: z.int().min(1).optional().describe('Its number in `vault requests`.'),
  message: z.string().max(1024).optional().describe('Why it allows nothing, or what else allows the same.'),
});
export type ApprovalStatus = z.infer<typeof ApprovalStatus>;
