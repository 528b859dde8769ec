/** Formats the Vault's report of one import for the terminal. */
import * as z from 'zod';
import { findingKinds, findingLine } from '@scs/ingest';

const Report = z.object({
  id: z.string().nullish(),
  time: z.string(),
  kind: z.string(),
  domain: z.string(),
  file: z.string(),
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

const inSeconds = (time: string): string => time.replace(/\.\d+/, '');

const qualityLines = (producers: z.infer<typeof Report>['producers']): string[] => {
  const records = producers.reduce((sum, of) => sum + of.records, 0);
  if (records === 0) return [];
  const percent = Math.floor(producers.reduce((sum, of) => sum + of.records * of.completeness, 0) / records / 100);
  const whose =
    producers.length < MAX_LISTED ? counted(producers.length, 'producer') : `the ${MAX_LISTED} largest producers`;
  return [`held: ${counted(records, 'record')} of ${whose}, ${percent} % complete`];
};

export const importLines = (printed: unknown): string[] => {
  const report = Report.parse(printed);
  const { id, time, kind, domain, file, rows, stored, duplicates, replaced, deleted, takenBack } = report;
  return [
    `${id ? `import ${id}  ` : ''}${inSeconds(time)}  ${domain || kind}  ${file || '(standard input)'}`,
    ...[
      `stored: ${BigInt(stored).toLocaleString('en')} of ${counted(rows, 'row')}, ${counted(duplicates, 'duplicate')}`,
      ...Object.entries({ replaced, deleted }).flatMap(([what, count]) =>
        count === '0' ? [] : `${what}: ${counted(count, 'earlier record')}`,
      ),
      ...(takenBack ? [`taken back: ${inSeconds(takenBack)}`] : []),
      ...report.unmatched.map(
        (of) => `not mapped: ${of.column} in ${counted(of.rows, 'row')}, first in row ${of.firstRow} (${of.reason})`,
      ),
      ...[...report.notes, ...report.findings.map(findingLine)].map((note) => `note: ${note}`),
      ...qualityLines(report.producers),
    ].map((line) => `  ${line}`),
  ];
};
