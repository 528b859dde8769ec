/** The parts of a Vault's spec that say how deliveries name people, correct records and consent. */
import * as z from 'zod';
import { Day } from '../core/schemas.ts';
import { consentKinds } from './matching.ts';

export const column = (what: string) => z.string().min(1).max(200).describe(what);
const cells = (what: string) => z.array(z.string().max(200).describe('A value.')).max(50).optional().describe(what);
const columns = (what: string) => z.array(column('Name of a column.')).min(1).max(4).optional().describe(what);
const day = (what: string) => Day.optional().describe(what);

export const subjectKinds = ['email', 'phone', 'digest', 'code'] as const;
export const SubjectNaming = z.object({
  kind: z
    .enum(subjectKinds)
    .describe('E-mail addresses or phone numbers (normalised as UID2 does), hashes in hex or Base64, or codes.'),
  countryCode: z
    .int()
    .min(1)
    .max(999)
    .optional()
    .describe('Calling code of phone numbers that are written without one, such as 65.'),
});
export type SubjectNaming = z.infer<typeof SubjectNaming>;

export const Replaces = z.object({
  period: z
    .enum(['day', 'month', 'year', 'all'])
    .optional()
    .describe('Each day, month or year in which the delivery has a record; or all, for a whole table.'),
  from: day('First day that is replaced, in place of `period`.'),
  to: day('Last day that is replaced.'),
  attribute: z
    .string()
    .min(1)
    .max(100)
    .optional()
    .describe("Attribute with a record's day, if the delivery has several dates."),
  delivery: z
    .enum(['file', 'folder'])
    .optional()
    .describe('Whether each file is a delivery (the default), or the files of one folder are its parts.'),
});
export type Replaces = z.infer<typeof Replaces>;

export const changeRules = ['refuse', 'replace', 'add', 'ignore'] as const;
export const corrections = {
  changed: z
    .enum(changeRules)
    .optional()
    .describe(
      'The action for a row with a known key and other values: refuse the file (the default), replace the record, add one, or nothing.',
    ),
  deleted: z
    .object({
      column: column('Column that marks them.'),
      values: cells('Values that mark them, in any letter case; without it, any value but false, no and 0.'),
    })
    .optional()
    .describe('Rows that delete the record with their subject and key.'),
  replaces: Replaces.optional().describe('Days whose earlier records from this source give way to each delivery.'),
};

const consentState = column('Column that says whether the person consents.').optional();
const consentTime = columns("Columns with the decision's time; the first with a value counts.");
export const consentFields = {
  subject: column("Column of the subject's name.").default('subject'),
  usages: z
    .array(
      z.object({
        usage: z.enum(consentKinds).describe('Usage category, or matching for being matched across Vaults.'),
        purposes: cells('Values of the column `purpose` that stand for this usage.'),
        state: column('Column of the state, if this usage has its own.').optional(),
        time: columns('Columns of the time, if this usage has its own.'),
      }),
    )
    .min(1)
    .max(consentKinds.length)
    .describe('Usages that the rows decide on.'),
  purpose: column('Column that says what a row is about; rows of other purposes are left out.').optional(),
  state: consentState,
  granted: cells('States that grant, in any letter case.'),
  revoked: cells('States that revoke.'),
  ignored: cells('States that say nothing, beside an empty cell. Any other state does not map.'),
  defaultState: z.enum(['granted', 'revoked']).optional().describe('State of all rows, in place of `state`.'),
  grantedAt: columns('Columns in which a time means a grant at that time, in place of `state` and `time`.'),
  objections: z
    .array(
      z.object({
        column: column('Column that may hold an objection.'),
        is: cells('Values that object, in any letter case. Without it, each value does, but no empty cell.'),
        isNot: cells('Values that do not object.'),
      }),
    )
    .max(50)
    .optional()
    .describe("Further columns in which an objection revokes the row's usages, whatever its state."),
  time: consentTime,
  timeIsOwnAct: z
    .boolean()
    .optional()
    .describe("The time is that of the person's own act, so a later grant brings back one whom you have erased."),
  accept: z
    .array(z.string().min(1).max(250).describe('A doubt as a refusal names it, such as merged-cells.'))
    .max(10)
    .optional()
    .describe('Doubts that refuse no file, because the files are right as they are.'),
  exportedAt: z
    .string()
    .regex(/^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2})?(Z|[+-][0-9]{2}:[0-9]{2})$/)
    .max(25)
    .optional()
    .describe('Time of the decisions that have none: that of the export, such as 2026-03-01T09:00:00Z.'),
  validFrom: columns('Columns in which a time to come means that a grant does not hold yet. A file may lack them.'),
  revokedAt: columns('Columns with the time at which the consent ends. A file may lack them.'),
  timeFormat: z
    .string()
    .regex(/^[^\r\n]+$/)
    .max(40)
    .optional()
    .describe('In the terms of strptime, or unix-seconds or unix-millis. Without it: ISO 8601.'),
  timeZone: z
    .string()
    .regex(/^[A-Za-z0-9/_:+-]+$/)
    .max(64)
    .optional()
    .describe('Zone of times without an offset, such as America/New_York.'),
  unmatched: z
    .enum(['refuse', 'skip'])
    .default('refuse')
    .describe('The action for an invalid row: refuse the file, or skip the row and count it.'),
};
