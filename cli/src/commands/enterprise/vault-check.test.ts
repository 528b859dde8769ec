/** C5: an owner prints changes for a manifest, and a pull request checks them offline. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { semanticVersion } from '@scs/protocol/catalogue';
import { encodeGenesis } from '@scs/protocol/governance';
import { ApprovalEntry } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { withTableFile } from '@scs/client/tables';
import { packEntry, planOfEntry } from '@scs/proto';
import { symphony } from '../../testing/cli.ts';
import { entryYaml } from '../../vault/manifest/entry-yaml.ts';
import { asBlock } from '../../vault/manifest/print-entry.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-vault-check-'));
afterAll(() => rmSync(folder, { recursive: true }));
const aFile = (name: string, content: string | Uint8Array): string => {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
};

const EXAMPLE = readFileSync('examples/hospitals/vault.yaml', 'utf8');
const TABLES = readFileSync('examples/hospitals/tables.yaml', 'utf8');
const BY_SITE = readFileSync('examples/hospitals/study.yaml', 'utf8');
const STUDY = BY_SITE.replace(/^  baseline:.*/ms, '');
const catalogue = withTableFile(TABLES, 'tables', 'Invalid');
const genesis = aFile('genesis.bin', encodeGenesis(aGenesis({ catalogue })));
const LATER_TABLES = TABLES.replace('[F, M]', '[F, M, X]');
const LATER = `--catalogue=${aFile('later.yaml', LATER_TABLES)}`;
const AGES = ApprovalEntry.parse(parse(EXAMPLE).spec.approvals[0]);

const vault = (args: readonly string[], input = '') => symphony(['vault', ...args, '--genesis', genesis], { input });
const print = (text: string, ...more: string[]) =>
  vault(['approve', 'hospital', '-f', '-', '--for=institute', '--print', ...more], text);
const entryOf = async (text: string, ...more: string[]) =>
  ApprovalEntry.parse(parse((await print(text, ...more)).out)[0]);
const check = (manifest: string, ...more: string[]) => vault(['check', '-f', '-', ...more], manifest);
const withEntries = (...approvals: ApprovalEntry[]): string =>
  stringify({ ...parse(EXAMPLE), spec: { ...parse(EXAMPLE).spec, approvals } });

test('printed entries pass the check once they are appended, with any line ends', async () => {
  const codes = `--lookup=codes=${aFile('codes.csv', 'sex\nF\n')}`;
  const study = await print(STUDY.replaceAll('\n', '\r\n'));
  const report = await print(
    `SELECT count(*) FROM study.patient JOIN codes USING (sex)
     WHERE enrolled < date_trunc('year', current_date) -- AND smoker`,
    codes,
  );
  expect(study.err).toMatch(/60% of the submitter's budget[^]*approved nothing/);
  const manifest = `kind: ConfigMap\n---\n${EXAMPLE}${study.out}\n${report.out}\n`;
  const { out, code } = await check(manifest.replaceAll('\n', '\r\n'));
  expect([code, out.match(/^ok /gm)?.length], out + report.err).toEqual([0, 3]);
  expect(out).not.toContain('AND smoker');
});

if (LONG_RUN)
  test('the other objects of a file may have any size', async () => {
    const { code, err } = await check(`kind: ConfigMap\ndata: { a: '${'x'.repeat(2 ** 24)}' }\n---\n${EXAMPLE}`);
    expect(code, err).toBe(0);
  });

test('a forged or misplaced entry fails, with its line and its cause', async () => {
  const study = await entryOf(STUDY);
  const smokers = await entryOf('SELECT count(*) FROM study.patient WHERE smoker AND age >= 90');
  const failing: [ApprovalEntry, string][] = [
    [{ ...AGES, sql: smokers.sql }, 'does not match its digest'],
    [packEntry(AGES, planOfEntry(smokers)), 'not the plan of its text'],
    [packEntry({ ...study, study: STUDY.replace('>= 40', '>= 18') }, planOfEntry(study)), 'not the plan of its text'],
    [packEntry(study, { ...planOfEntry(study), name: 'fresh-total' }), 'not the plan of its text'],
    [packEntry(study, { ...planOfEntry(study), microRho: '999999999' }), 'Its total or its page'],
    [packEntry(study, { ...planOfEntry(study), page: [] }), 'Its total or its page'],
    [packEntry({ ...study, usage: 'marketing' }, planOfEntry(study)), 'own usage is analytics'],
    [{ ...AGES, actor: 'stranger' }, 'spec.rules lacks'],
    [{ ...AGES, parameters: [{ column: 'smoker' }] }, 'These can be parameters: age'],
    [await entryOf('SELECT count(*) FROM study.visit'), 'no table of spec.domains'],
  ];
  for (const [entry, cause] of failing) {
    const { code, out } = await check(withEntries(entry));
    expect([code, out]).toEqual([1, expect.stringMatching(String.raw`^FAILED .*\n.*line \d+: .*${cause}`)]);
  }
  expect((await check(withEntries(AGES, { ...AGES }))).out).toContain('Another entry has this name');
});

test('after a vote, the check goes by the files of that vote', async () => {
  const manifest = withEntries(await entryOf(STUDY, LATER));
  expect((await check(manifest)).out).toContain('another definition of study.patient. Give --catalogue');
  const unrelated = aFile('lab.yaml', 'table: study.lab\ncolumns: { urgent: boolean }');
  expect(await check(manifest, LATER, '--catalogue', unrelated)).toMatchObject({ code: 0, err: '' });
  const lowered = aFile('policy.yaml', 'kind: policy\nset: { privacy.actorShareBasisPoints: 100 }');
  const { out, err } = await check(manifest, LATER, '--policy', lowered);
  expect(out, err).toContain('Its total or its page');
});

test('a check that fails without the tables of a vote says how to give them', async () => {
  const manifest = withEntries(await entryOf("SELECT count(*) FROM study.patient WHERE sex = 'X'", LATER));
  expect(await check(manifest)).toMatchObject({ code: 1, err: expect.stringContaining('--catalogue') });
  expect(await check(manifest, LATER)).toMatchObject({ code: 0, err: '' });
  expect((await check(withEntries(AGES, { ...AGES }), LATER)).err).not.toContain('--catalogue');
});

test('a manifest whose last entry was removed passes', async () => {
  const { code, out } = await check(EXAMPLE.replace(/(?<=^  approvals:\n).*/ms, ''));
  expect([code, out]).toEqual([0, 'Vault hospital has no entry in spec.approvals.']);
});

test.each([
  ['holds no Vault', 'kind: ConfigMap'],
  ['holds a List', `${EXAMPLE}---\n{ kind: List, items: [] }`],
  ['invisible line break', `${EXAMPLE}# \u2028    - name: hidden`],
])('the check refuses a file that it cannot vouch for: %s', async (cause, text) =>
  expect(await check(text)).toMatchObject({ code: 1, err: expect.stringContaining(cause) }),
);

test('a formula with the term vault is not planned for unknown Vaults', async () =>
  expect(await print(BY_SITE)).toMatchObject({ out: '', err: expect.stringContaining('Add --context') }));

test('any text comes back from its entry, which hides no character', async () => {
  const unit = fc.constantFrom(...Array.from(' \t\n\r#:-|"\'\\aß😀\0\u0085\u00A0\u2028\u202E\uFEFF\u{E0041}'), '---');
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      const entry = { ...AGES, sql: asBlock(`${text}.`) };
      expect(parse(entryYaml(entry))).toEqual([entry]);
      expect(entryYaml(entry)).not.toMatch(/(?![\n\t])[\p{C}\p{Zl}]/u);
    }),
    { numRuns: 300 },
  );
});

test('accept-tables prints the version of the tables that it shows, and guesses none', async () => {
  const { out, err } = await vault(['accept-tables', 'hospital', '--print', LATER]);
  const later = withTableFile(LATER_TABLES, 'later', 'Invalid', catalogue);
  expect(parse(out)).toEqual({ semanticVersion: semanticVersion(later) });
  expect(err).toMatch(/changed column .*sex.*"X"/);
  expect((await vault(['accept-tables', 'hospital', '--print'])).err).toContain('not known');
});

test.each([
  ['-f - --for=institute --plan-only', '--plan-only goes with'],
  ['--renew --plan-only', '--plan-only goes with'],
  ['--renew --parameter=age', '--parameter goes with'],
  ['1 --lookup=codes=codes.csv', '--lookup goes with'],
  ['1 --today=2026-01-01', '--today goes with'],
  ['1 --parameter=age --plan-only', 'absent.bin'],
  ['-f - --for=institute --parameter=age --lookup=codes=codes.csv --today=2026-01-01', 'absent.bin'],
])('approve refuses a misplaced flag before it reads the genesis: %s', async (args, refusal) => {
  const absent = `--genesis=${join(folder, 'absent.bin')}`;
  const { err } = await symphony(['vault', 'approve', 'hospital', '-n', 'alder', absent, ...args.split(' ')]);
  expect(err).toContain(refusal);
});
