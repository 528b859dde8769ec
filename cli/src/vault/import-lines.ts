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
  producers: z.array(z.object({ records: z.coerce.number(), completeness: z.number() })).default([]),
});
/** A Vault lists at most this many producers of one file. */
const MAX_LISTED = 100;

const counted = (count: string | number, noun: string): string =>
  `${BigInt(count).toLocaleString('en')} ${noun}${Number(count) === 1 ? '' : 's'}`;

const withoutFraction = (time: string): string => time.replace(/\.\d+/, '');

const qualityLines = (producers: z.infer<typeof Report>['producers']): string[] => {
  const records = producers.reduce((sum, producer) => sum + producer.records, 0);
  if (records === 0) return [];
  // The mean completeness, weighted by records. The report gives it in basis points.
  const percent = Math.floor(
    producers.reduce((sum, producer) => sum + producer.records * producer.completeness, 0) / records / 100,
  );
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

type Report = z.infer<typeof Report>;
const lostLines = ({ time, domain, file, source }: Report, { id, waived }: NonNullable<Report['lost']>): string[] => {
  const what = time
    ? `${withoutFraction(time)}  ${domain}  ${file || '(standard input)'}`
    : `${domain}  (an earlier release noted no name or time)`;
  return [
    `${waived ? 'lost' : 'MISSING'} ${id}  ${what}`,
    ...(source ? [`  source: ${source}`] : []),
    ...(waived ? [`  waived: ${withoutFraction(waived)}`] : []),
  ];
};

export const importLines = (printed: unknown): string[] => {
  const report = Report.parse(printed);
  if (report.lost) return lostLines(report, report.lost);
  const { id, time, kind, domain, file, rows, stored, duplicates, replaced, deleted, takenBack } = report;
  return [
    `${id ? `import ${id}  ` : ''}${withoutFraction(time)}  ${domain || kind}  ${file || '(standard input)'}`,
    ...[
      `stored: ${BigInt(stored).toLocaleString('en')} of ${counted(rows, 'row')}, ${counted(duplicates, 'duplicate')}`,
      ...Object.entries({ replaced, deleted }).flatMap(([what, count]) =>
        count === '0' ? [] : `${what}: ${counted(count, 'earlier record')}`,
      ),
      ...(takenBack ? [`taken back: ${withoutFraction(takenBack)}`] : []),
      ...report.unmatched.map(
        (unmatched) =>
          `not mapped: ${unmatched.column} in ${counted(unmatched.rows, 'row')}, first in row ${unmatched.firstRow} (${unmatched.reason})`,
      ),
      ...[...report.notes, ...report.findings.map(findingLine)].map((note) => `note: ${note}`),
      ...qualityLines(report.producers),
    ].map((line) => `  ${line}`),
  ];
};
