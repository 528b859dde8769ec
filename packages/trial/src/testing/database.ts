/** A generated database of two sites, the ways in which exports damage it, and its true answers. */
import { hash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import type { Files } from './exports.ts';

type Row = Readonly<Record<string, string | number>>;
export const TABLES = ['patients', 'visits', 'labs'] as const;
export type TableName = (typeof TABLES)[number];
export type Database = Readonly<Record<TableName, readonly Row[]>>;

/** Only in some databases does a lab result name its patient itself. */
export const databaseOf = (seed: string, namesPatient: boolean): Database => {
  let draws = 0;
  const below = (limit: number): number => hash('sha256', `${seed} ${draws++}`, 'buffer').readUInt32LE() % limit;
  const patients = Array.from({ length: 300 }, (_, i) => ({ patient_id: i + 1, sex: below(2) ? 'F' : 'M' }));
  const visits = Array.from({ length: 600 }, (_, i) => ({
    visit_id: 9001 + i,
    patient_id: 1 + below(300),
    seen: new Date(Date.UTC(2023, 0, 1 + below(365))).toISOString().slice(0, 10),
  }));
  const labs = Array.from({ length: 700 }, () => {
    const { visit_id, patient_id } = visits[below(500)]!;
    const result = below(2)
      ? { test: 'creatinine', value: (60 + below(80)) / 100, unit: 'mg/dL' }
      : { test: 'sodium', value: 135 + below(10), unit: 'mmol/L' };
    return { ...(namesPatient && { patient_id }), visit_id, ...result };
  });
  return { patients, visits, labs };
};

const having = (rows: readonly Row[], others: readonly Row[], key: string): Row[] =>
  rows.filter((row) => others.some((other) => other[key] === row[key]));
const women = ({ patients }: Database): Row[] => patients.filter(({ sex }) => sex === 'F');
const added =
  (count: (site: Database) => number) =>
  (sites: readonly Database[]): number =>
    sites.reduce((sum, site) => sum + count(site), 0);

export const QUESTIONS: Readonly<Record<string, (sites: readonly Database[]) => number>> = {
  "SELECT count(*) FROM visits WHERE seen >= '2023-07-01'": added(
    ({ visits }) => visits.filter(({ seen }) => seen! >= '2023-07-01').length,
  ),
  'SELECT count(DISTINCT patient_id) FROM visits': added(
    ({ patients, visits }) => having(patients, visits, 'patient_id').length,
  ),
  'SELECT count(*) FROM visits v WHERE NOT EXISTS (SELECT 1 FROM labs l WHERE l.visit_id = v.visit_id)': added(
    ({ visits, labs }) => visits.length - having(visits, labs, 'visit_id').length,
  ),
  "SELECT count(*) FROM patients p JOIN visits v ON v.patient_id = p.patient_id JOIN labs l ON l.visit_id = v.visit_id WHERE sex = 'F'":
    added((site) => having(site.labs, having(site.visits, women(site), 'patient_id'), 'visit_id').length),
  "SELECT avg(value) FROM labs WHERE test = 'creatinine'": (sites) => {
    const results = sites.flatMap(({ labs }) => labs).filter(({ test }) => test === 'creatinine');
    return results.reduce((sum, { value }) => sum + Number(value), 0) / results.length;
  },
};

interface Damage {
  /** The paths of a table's files, which share its rows. */
  readonly paths?: (table: string) => readonly string[];
  readonly row?: (row: Row, i: number) => Row;
  /** A message that names the cause. Without one, the answer must stay right. */
  readonly cause?: RegExp;
}
const respelled =
  (column: string, spell: (cell: string, i: number) => string) =>
  (row: Row, i: number): Row =>
    column in row ? { ...row, [column]: spell(String(row[column]), i) } : row;
const dated = (format: string) => respelled('seen', (day) => day.replace(/(\d+)-(\d+)-(\d+)/, format));
const inMicromoles =
  (unit: string) =>
  (row: Row): Row =>
    row['test'] === 'creatinine' ? { ...row, value: Math.round(884 * Number(row['value'])) / 10, unit } : row;

const OF_VISITS = /visit_id matches .* rows|visit_id of labs .* no value is in/;
const OF_PEOPLE = /patient_id matches .* rows|subjects differ only in zeros/;
const OF_DATES = /seen.* (text|date)/;

export const DAMAGES: Readonly<Record<string, Damage>> = {
  moved: { paths: (table) => [`export/${table}.csv`] },
  'moved out of sight': { paths: (table) => [`_${table}/${table}.csv`], cause: /\/_\w+ (is|are) not read/ },
  'split into a subfolder': { paths: (table) => [0, 1, 2].map((i) => `${table}/part-0000${i}.csv`) },
  'split into partitions': { paths: (table) => [1, 2].map((i) => `${table}/batch=${i}/data.csv.gz`) },
  'split in place': { paths: (table) => [`${table}.csv`, `${table} (2).csv`], cause: /lacks the rows of .*\(2\)/ },
  'split across folders': { paths: (table) => [`${table}.csv`, `late/${table}.csv`], cause: /late.* not read/ },
  'split, with an unfinished part': {
    paths: (table) => [`${table}/0.csv`, `${table}/1.csv.part`],
    cause: /\.part .*not read/,
  },
  'renamed in capitals': { paths: (table) => [`${table.toUpperCase()}.CSV`] },
  renamed: { paths: (table) => [`dbo_${table}.csv`], cause: /tables.* dbo_|Did you mean dbo_/ },
  'renamed to another ending': { paths: (table) => [`${table}.dat`], cause: /\.dat .*not read/ },
  'keys as floats': { row: respelled('visit_id', (key) => `${key}.0`) },
  'keys with spaces': { row: respelled('visit_id', (key) => `${key}  `) },
  'keys with zeros': { row: respelled('visit_id', (key) => `00${key}`), cause: OF_VISITS },
  'some keys with a prefix': { row: respelled('visit_id', (key, i) => (i % 20 ? key : `V-${key}`)), cause: OF_VISITS },
  'people as floats': { row: respelled('patient_id', (key) => `${key}.0`) },
  'some people with zeros': { row: respelled('patient_id', (key, i) => (i % 3 ? key : `0${key}`)), cause: OF_PEOPLE },
  'German dates': { row: dated('$3.$2.$1') },
  'American dates': { row: dated('$2/$3/$1 2:15:00 PM') },
  'unknown dates': { row: dated('$3~$2~$1'), cause: OF_DATES },
  'another unit': { row: inMicromoles('umol/L'), cause: /umol\/L/ },
  'another unit under the old name': { row: inMicromoles('mg/dL'), cause: /value.*\bunits?\b/ },
};

export const filesOf = (site: string, database: Database, damagesOf: (table: TableName) => readonly Damage[]): Files =>
  Object.fromEntries(
    TABLES.flatMap((table) => {
      const damages = damagesOf(table);
      const rows = damages.reduce((own, { row }) => (row ? own.map(row) : own), database[table]);
      const paths = damages.find((damage) => damage.paths)?.paths?.(table) ?? [`${table}.csv`];
      return paths.map((path, part) => {
        const own = rows.filter((_, i) => i % paths.length === part).map((row) => Object.values(row));
        const text = [Object.keys(rows[0]!), ...own].map((cells) => `${cells.join()}\n`).join('');
        return [`${site}/${path}`, path.endsWith('.gz') ? gzipSync(text) : text];
      });
    }),
  );
