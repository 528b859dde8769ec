/** The fields of a study's file. */
import * as z from 'zod';
import { usages } from '@scs/protocol/governance';
import { MAX_STUDY_STEPS } from '@scs/protocol/rules';

const MAX_CRITERIA = 16;

/**
 * A study's or a step's name. It becomes part of the names of Tasks and files, and a round's Task
 * has 63 characters at most.
 */
const name = z
  .string()
  .regex(
    /^[a-z]([a-z\d-]{0,18}[a-z\d])?$/,
    'A name has up to 20 lowercase letters, digits and dashes, and begins with a letter',
  );
const NO_PERCENTAGE = 'Give a share of your budget, such as 20%';
const percentage = z
  .string(NO_PERCENTAGE)
  .regex(/^\d{1,3}(\.\d{1,4})? ?%$/, NO_PERCENTAGE)
  .refine((text) => Number.parseFloat(text) !== 0, 'Give a share above 0%');
const heading = z.string().trim().min(1).max(200);
const column = z.string().min(1).max(200);
const sql = z.string().trim().min(1);

const commonFields = {
  title: heading.optional().describe("The step's heading in the report."),
  budget: percentage.optional().describe("The step's share of your budget, in place of the proposed one."),
};
const onCohort = {
  ...commonFields,
  where: sql.optional().describe('A condition that limits this step to a subgroup.'),
};
const reference = z
  .union([z.string(), z.number(), z.boolean()])
  .transform(String)
  .optional()
  .describe('The group that the others are compared with. The default is false, or the first value.');
const baselineFields = {
  variables: z.array(column).min(1).optional().describe('The columns to describe. The default is all of the cohort.'),
  means: z.array(column).optional().describe('The numbers to show by mean and standard deviation, and not by median.'),
  bins: z
    .int()
    .min(20)
    .max(100)
    .optional()
    .describe('About the most bins for a median. The default is 20. More bins suit more people.'),
};
const expectations = z.record(z.string(), z.union([z.string(), z.number()])).optional();
const fitFields = {
  until: z.int().min(1).optional().describe('For survival and cox: the time at which the follow-up ends.'),
  expect: expectations.describe('For the forecast, such as { died: 7%, age: 61+-12 }.'),
};

const Step = z.discriminatedUnion(
  'kind',
  [
    z.strictObject({
      kind: z.literal('flow').describe('Counts the people whom each criterion excludes.'),
      ...commonFields,
    }),
    z.strictObject({
      kind: z.literal('baseline').describe('Describes the cohort by group.'),
      by: column.optional().describe('The column whose values are the groups.'),
      reference,
      ...baselineFields,
      ...onCohort,
    }),
    z.strictObject({
      kind: z.literal('sites').describe('Describes the cohort by Vault.'),
      ...baselineFields,
      ...onCohort,
    }),
    z.strictObject({
      kind: z.literal('comparison').describe('Compares the risks, rates or means of groups.'),
      by: column.describe('A column with 2 to 8 values.'),
      reference,
      outcome: column.describe('A boolean gives risks, and a number gives means.'),
      time: column.optional().describe("Each person's time at risk, for rates."),
      per: z.number().positive().optional().describe('A rate is per so many units of time. The default is 1000.'),
      expect: expectations.describe('Replaces figures of cohort.expect for this step, such as { people: 900 }.'),
      ...onCohort,
    }),
    z.strictObject({
      kind: z.literal('survival').describe('Draws Kaplan-Meier curves.'),
      time: column.describe('The time until the event or the last contact.'),
      event: column.describe('Whether the event happened.'),
      by: column.optional().describe('A listed column, whose values each get a curve.'),
      ...fitFields,
      ...onCohort,
    }),
    z.strictObject({
      kind: z.enum(['linear', 'logistic', 'poisson', 'cox']).describe('Fits a regression.'),
      formula: z
        .string()
        .transform((text) => text.trim().replaceAll(/\s*\n\s*/g, ' '))
        .describe('The outcome and the terms, with the exposure first, as in died ~ treated + age + vault.'),
      risks: column.optional().describe('For logistic: the feature whose adjusted risks are wanted.'),
      rounds: z.int().optional().describe('The number of rounds, from 4 to 16.'),
      ...fitFields,
      ...onCohort,
    }),
    z.strictObject({
      kind: z.literal('sql').describe('Asks one statement.'),
      sql: sql.describe('It may read the table cohort, and any other.'),
      ...commonFields,
    }),
  ],
  { error: 'Give a step one kind: flow, baseline, sites, comparison, survival, linear, logistic, poisson, cox or sql' },
);
export type StepSpec = z.infer<typeof Step>;

/** zod's own message on a key does not say what is wrong with it. */
const withKeyMessage: { error: z.core.$ZodErrorMap } = {
  error: (issue) => (issue.code === 'invalid_key' ? issue.issues[0]?.message : undefined),
};

export const StudySpec = z.strictObject({
  name: name.describe('Ties the runs and approvals of this study together. Keep it when you edit the file.'),
  title: heading.describe("The report's title."),
  purpose: z.string().trim().min(1).max(4000).describe("The study's question, for the owners and the report."),
  budget: percentage.describe('The most that all runs of the study spend together, as a share of your budget.'),
  usage: z.enum(usages).default('analytics').describe('The usage that people must have consented to.'),
  vaults: z.string().optional().describe('Asks only these Vaults, such as "alder/main, birch/main".'),
  cohort: z
    .strictObject({
      sql: sql.describe('Selects subject and the columns that the steps use, with one row for each person.'),
      criteria: z
        // JavaScript would move a key that is a number to the front.
        .record(heading.regex(/\D/, 'Describe the criterion in words'), sql, withKeyMessage)
        .refine((all) => Object.keys(all).length <= MAX_CRITERIA, `Give at most ${MAX_CRITERIA} criteria`)
        .default({})
        .describe('The conditions that a person must meet, in order, each under its description.'),
      people: z.int().min(1).optional().describe('The expected size of the cohort, for the forecast.'),
      expect: expectations.describe(
        'Rough figures such as { died: 7%, age: 61+-12 }, by which the steps share the budget.',
      ),
    })
    .describe('The people whom the study is about.'),
  labels: z.record(column, heading).default({}).describe("The report's names for the cohort's columns."),
  steps: z
    .record(name, Step, withKeyMessage)
    .refine((all) => Object.keys(all).length > 0, 'Give at least one step')
    .refine((all) => Object.keys(all).length <= MAX_STUDY_STEPS, `Give at most ${MAX_STUDY_STEPS} steps`)
    .describe('The analyses, each under its name.'),
});
export type StudySpec = z.infer<typeof StudySpec>;

export const studyJsonSchema = (): object => z.toJSONSchema(StudySpec, { io: 'input', target: 'draft-7' });
