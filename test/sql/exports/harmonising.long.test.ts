/** Hospitals' exports give their right values in a trial, or a note whose advice leads there. */
import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { installPythonPackages } from '../../../tools/bench/python.ts';
import { csv, put, tried } from './tried.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-exports-'));
afterAll(() => rmSync(folder, { recursive: true }));
const at = (name: string): string => join(folder, name);

const dayOf = (i: number): Date => new Date(Date.UTC(2023, 0, 1 + (i % 360)));
const oracle = (i: number): string =>
  dayOf(i).toUTCString().slice(5, 16).replace(' 20', '-').replace(' ', '-').toUpperCase();
const american = (i: number): string => dayOf(i).toLocaleDateString('en-US', { timeZone: 'UTC' });
const SINCE_JULY = "count(*) FROM p WHERE a >= '2023-07-01'";

test.each<[string, (i: number) => string, string, number]>([
  ["Oracle's timestamps", (i) => `${oracle(i)} 02.15.00.000000000 PM`, SINCE_JULY, 915],
  ['times that are left out at midnight', (i) => american(i) + (i % 9 ? ' 2:15:00 PM' : ''), SINCE_JULY, 915],
  ['4 beside 4.0', (i) => ['4', '4.0', '3.5', '4.5'][i % 4]!, 'avg(a) FROM p', 4],
  ['shifted years', (i) => `${2150 + (i % 4)}-03-${10 + (i % 19)}`, "count(*) FROM p WHERE a < '2151-01-01'", 500],
])('%s are read without a note', async (_, cell, statement, truth) => {
  const path = put(
    at('p.csv'),
    csv('patient_id,a', (i) => `${i},${cell(i)}`),
  );
  const { truths, said } = await tried([path], `SELECT ${statement}`);
  expect(truths, said).toEqual([truth]);
  expect(said).not.toMatch(/column a\b/i);
});

describe('units', () => {
  const labs = (site: string, factor: number, unit: string): string => {
    const creatinine = (i: number): string => (factor * (0.8 + (i % 5) / 10)).toFixed(1);
    const rows = (i: number) =>
      `${i},creatinine,${creatinine(i)},${unit}\n${i},sodium,${135 + (i % 10)},mmol/L\n${i},chloride,${100 + (i % 7)},mmol/L`;
    put(at(`${site}/labs.csv`), csv('patient_id,test,value,unit', rows, 500));
    return at(site);
  };
  const sites = [labs('a', 1, 'mg/dL'), labs('b', 88.4, 'umol/L')];
  const CREATININE = "SELECT avg(value) FROM labs WHERE test = 'creatinine'";
  const ANY_NOTE = /mix units|sites differ|be compared/;

  test.each([
    CREATININE,
    'SELECT test, avg(l.value) FROM labs l GROUP BY 1',
    "SELECT count(*) FROM labs WHERE test LIKE 'crea%' AND value > 2",
    "WITH c AS (SELECT subject, max(value) FILTER (WHERE test = 'creatinine') AS v FROM labs GROUP BY 1) SELECT avg(v) FROM c",
  ])('a note names the sites of %s', async (statement) => {
    expect((await tried(sites, statement)).said).toContain(
      'mix units of value where test is creatinine: its median is 1 mg/dL in a/main, 88.4 umol/L in b/main',
    );
  });

  test.each([
    "SELECT avg(value) FROM labs WHERE test <> 'creatinine'",
    "SELECT avg(value) FILTER (WHERE test = 'sodium') FROM labs",
    "SELECT unit, avg(value) FROM labs WHERE test = 'creatinine' GROUP BY 1",
  ])('%s needs no note', async (statement) => {
    const { truths, said } = await tried(sites, statement);
    expect(truths, said).not.toEqual([]);
    expect(said).not.toMatch(ANY_NOTE);
  });

  test('a computed column converts them', async () => {
    const mapping = `computed: [{ column: value, sql: "CASE unit WHEN 'umol/L' THEN value / 88.4 ELSE value END" }]`;
    const { truths, said } = await tried(sites, CREATININE, '--mapping', mapping);
    expect(truths, said).toEqual([1]);
    expect(said).not.toMatch(ANY_NOTE);
  });

  test('without a column of units the values tell, and the advice works for one site', async () => {
    const files = [1, 1, 0.6206].map((factor, site) =>
      put(
        at(`hb${site}.csv`),
        csv('patient_id,hb', (i) => `${i},${(factor * (12 + (i % 30) / 10)).toFixed(2)}`, 600),
      ),
    );
    const [, advice = ''] =
      /sites differ in hb.* 8.32 in hb2\/main.*(computed: \[.*?\])/.exec(
        (await tried(files, 'SELECT avg(hb) FROM p')).said,
      ) ?? [];
    const mapping = `hb2.csv=${advice.replace('FACTOR', '0.6206').replaceAll('\\', '')}`;
    const { truths, said } = await tried(files, 'SELECT avg(hb) FROM p', '--mapping', mapping);
    expect(truths, said).toEqual([13.45]);
    expect(said).not.toMatch(/differ/);
  });

  test('a fit has the note too', async () => {
    const rows =
      "SELECT subject, max(value) FILTER (WHERE test = 'sodium') AS y, max(value) FILTER (WHERE test = 'creatinine') AS x FROM labs GROUP BY 1";
    const { out, err } = await symphony([
      'fit',
      'linear',
      '--label',
      'y',
      ...sites.flatMap((site) => ['--data', site]),
      rows,
    ]);
    expect(out + err).toContain('mix units of value');
  });
});

describe('computed columns', () => {
  put(
    at('fhir/patients.csv'),
    csv('patient_id,sex', (i) => `p${i},${'FM'[i % 2]}`, 600),
  );
  for (const part of [0, 1])
    put(
      at(`fhir/visits/part-${part}.csv`),
      csv('reference,day', (i) => `Patient/p${i},${i === 7 && part ? 'soon' : 23_010 + part}`, 600),
    );
  const PERSON = `{ column: patient_id, sql: "split_part(reference, '/', 2)" }`;
  const ask = (sql: string) =>
    tried(
      [at('fhir')],
      "SELECT count(*) FROM visits JOIN patients USING (patient_id) WHERE sex = 'F' AND day = '2023-01-01'",
      `--mapping=computed: [${PERSON}, { column: day, sql: "${sql}" }]`,
    );

  test('repair a key and read odd dates, in a table of parts', async () => {
    const { truths, said } = await ask("DATE '1960-01-01' + nullif(day, 'soon')");
    expect(truths, said).toEqual([300]);
  });

  test.each([
    ["DATE '1960-01-01' + day", 'part-1.csv: column day, row 7: expected cells on which its expression works'],
    ['day::date', 'column day gets a value in no row'],
    ['dya', 'Computed column day needs a file with dya'],
  ])('%s is refused', async (sql, message) => {
    expect((await ask(sql)).said).toContain(message);
  });
});

test('the commands that refusals give convert SPSS, Stata, SAS and SQLite', async () => {
  const env = {
    ...process.env,
    // The commands say python3, which must be the one that these packages are for.
    PATH: [dirname(python3()), process.env['PATH']].join(delimiter),
    PYTHONPATH: await installPythonPackages('pyreadstat==1.3.9', 'pandas==3.1.2'),
  };
  const cwd = at("ann's data");
  put(join(cwd, 'README'), '');
  execSync(`python3 "${join(import.meta.dirname, 'write-formats.py')}"`, { cwd, env });
  const listed = await tried([cwd], 'SELECT count(*) FROM t');
  for (const name of ['spss.sav', 'stata.dta', 'transport.xpt', 'sas.sas7bdat', 'clinic.db']) {
    const path = join(cwd, name);
    const [, command = 'none'] = /`(python3 .*)`/.exec((await tried([path], 'SELECT count(*) FROM t')).said) ?? [];
    expect(listed.said).toContain(command);
    execSync(command, { env });
    const converted = name.endsWith('.db') ? `${path}-tables` : path.replace(/\.\w+$/, '.csv');
    // The sample of sas7bdat has no formats, so its dates are SAS's day numbers.
    const july = name.endsWith('sas7bdat') ? '23192' : "'2023-07-01'";
    const { truths, said } = await tried([converted], `SELECT sum(dose) FROM t WHERE seen >= ${july} AND town = 'Ulm'`);
    expect(truths, said).toEqual([375]);
    expect(said).not.toContain('end in .0');
  }
}, 600_000);
