/** Formats the Vault's report of one import for the terminal. */
import * as z from 'zod';
import { findingKinds, findingLine } from '@scs/ingest';

const Report = z.object({
  id: z.string().nullish(),
  time: z.string(),
  kind: z.string(),
  domain: z.string(),
  file: z.string(),
  source: z.string().default(''),
  /** Set if a restore has lost this import's rows. `waived` is when the owner gave them up. */
  lost: z.object({ id: z.string(), waived: z.string().nullable() }).optional(),
  rows: z.string(),
  stored: z.string(),
  duplicates: z.string(),
  replaced: z.string().default('0'),
  deleted: z.string().default('0'),
  takenBack: z.string().nullish(),
  unmatched: z.array(z.object({ column: z.string(), reason: z.string(), rows: z.string(), firstRow: z.string() })),
  notes: z.array(z.string()).default([]),
  findings: z
    .array(
      z.object({
        column: z.string(),
        kind: z.enum(findingKinds),
        rows: z.number(),
        says: z.string(),
        commonest: z.array(z.object({ value: z.string(), rows: z.number(), near: z.string().optional() })),
      }),
    )
    .default([]),
  /** A producer supplies records. `completeness` is the share of their fields that have a value. */
  producers: z.array(z.object({ records: z.coerce.number(), completeness: z.number() })).default([]),
});
type Report = z.infer<typeof Report>;

/** A Vault lists at most this many producers of one file. */
const MAX_LISTED = 100;

const counted = (count: string | number, noun: string): string =>
  `${BigInt(count).toLocaleString('en')} ${noun}${Number(count) === 1 ? '' : 's'}`;

const withoutFraction = (time: string): string => time.replace(/\.\d+/, '');

const qualityLines = (producers: Report['producers']): string[] => {
  const records = producers.reduce((sum, producer) => sum + producer.records, 0);
  if (records === 0) return [];
  // The mean completeness, weighted by records. The report gives it in basis points.
  const weightedSum = producers.reduce((sum, producer) => sum + producer.records * producer.completeness, 0);
  const percent = Math.floor(weightedSum / records / 100);
  const whose =
    producers.length < MAX_LISTED ? counted(producers.length, 'producer') : `the ${MAX_LISTED} largest producers`;
  return [`held: ${counted(records, 'record')} of ${whose}, ${percent} % complete`];
};

const MISSING_ADVICE = [
  '',
  'The Vault answers no Task on a table with a missing import. For each, oldest first, do one of these:',
  '  - Import the same file again, with the same options. The ID is the start of its SHA-256.',
  '  - Import a new export of the whole table, with --replace all.',
  '  - For a file of a source, put it back there and run "vault sources".',
  '  - If its rows are gone, or came in another file, run "vault import --waive ID", or "--waive TABLE" for all.',
];
export const missingAdvice = (printed: readonly unknown[]): string[] =>
  printed.some((one) => Report.parse(one).lost?.waived === null) ? MISSING_ADVICE : [];

const lostLines = ({ time, domain, file, source }: Report, { id, waived }: NonNullable<Report['lost']>): string[] => {
  const what = time
    ? `${withoutFraction(time)}  ${domain}  ${file || '(standard input)'}`
    : `${domain}  (an earlier release noted no name or time)`;
  const lines = [`${waived ? 'lost' : 'MISSING'} ${id}  ${what}`];
  if (source) lines.push(`  source: ${source}`);
  if (waived) lines.push(`  waived: ${withoutFraction(waived)}`);
  return lines;
};

const headline = ({ id, time, kind, domain, file }: Report): string => {
  const description = `${withoutFraction(time)}  ${domain || kind}  ${file || '(standard input)'}`;
  return id ? `import ${id}  ${description}` : description;
};

const storageLines = ({ rows, stored, duplicates, replaced, deleted, takenBack }: Report): string[] => {
  const storedCount = BigInt(stored).toLocaleString('en');
  const lines = [`stored: ${storedCount} of ${counted(rows, 'row')}, ${counted(duplicates, 'duplicate')}`];
  if (replaced !== '0') lines.push(`replaced: ${counted(replaced, 'earlier record')}`);
  if (deleted !== '0') lines.push(`deleted: ${counted(deleted, 'earlier record')}`);
  if (takenBack) lines.push(`taken back: ${withoutFraction(takenBack)}`);
  return lines;
};

const REASONS: Readonly<Record<string, string>> = {
  Missing: 'a required value is missing',
  TypeInvalid: "the value can't be read as the column's type",
  OutOfRange: "the value is outside the column's range",
  TooLong: 'the text is too long',
  ValueUnknown: 'neither the mapping nor the table lists the value',
  Erased: 'the person was erased',
  RevokedBySubject: 'the person has revoked this consent',
};
const unmatchedLine = ({ column, rows, firstRow, reason }: Report['unmatched'][number]): string =>
  `not mapped: ${column} in ${counted(rows, 'row')}, first in row ${firstRow} (${REASONS[reason] ?? reason})`;

export const importLines = (printed: unknown): string[] => {
  const report = Report.parse(printed);
  if (report.lost) return lostLines(report, report.lost);
  const notes = [...report.notes, ...report.findings.map(findingLine)];
  const details = [
    ...storageLines(report),
    ...report.unmatched.map(unmatchedLine),
    ...notes.map((note) => `note: ${note}`),
    ...qualityLines(report.producers),
  ];
  return [headline(report), ...details.map((line) => `  ${line}`)];
};
