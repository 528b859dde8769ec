/**
 * Commit c2e230c1 wrote the files in testing/format-7. Its plugin asked a pilot without a chain
 * about generated people, through that commit's rules, Vaults and enclaves. All keys are for tests
 * only. Tests whose title begins with "correctable" may be updated by a release. All others must
 * pass as they are.
 */
import { cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { ProofCheck } from '@scs/client';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { loadPostgres } from '@scs/client/postgres';
import { planCohort, planSteps, readStudy, resultOfRuns, studyJson } from '@scs/client/study';
import { decodeGenesis } from '@scs/protocol/governance';
import { readRecord, ResultsFolder } from './study/folder.ts';
import { symphony } from './testing/cli.ts';
import {
  releasedFields,
  savedResults,
  testChecks,
  testCurrentText,
  testFits,
  testGenesis,
  testSqlAnswers,
} from './testing/saved-results.ts';

const results = savedResults('format-7', new Date('2026-12-30T12:00:00Z'));
const { at } = results;

testGenesis(results, 'b5e6877b1301e50e37e37a19f00e44164f59b78278ea1ce5818a7f7fc08be0f6', 7);
// Only the planner that made a plan can say that it follows from its text
// (docs/design/planner.md, "Results outlive the planner").
testChecks(results, PLANNER_VERSION === 5 ? [] : ['sql']);
testSqlAnswers(results, ['sql-computed', 'sql-limited', 'sql-text']);
testFits(results, ['fit-linear', 'fit-logistic'], ['fit-poisson', 'fit-cox']);
testCurrentText(results);

describe("a study's folder", () => {
  test('has proofs that hold', async () => {
    const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
    const { out } = await symphony(['verify', '-f', at('study'), '-o', 'json'], { environment });
    const { checks } = JSON.parse(out) as { checks: ProofCheck[] };
    // Only the release that wrote a report gives its files byte for byte.
    expect(checks.filter(({ name, problem }) => problem !== undefined && name !== 'files')).toEqual([]);
    const passed = checks.filter(({ skipped }) => skipped === undefined).map(({ name }) => name);
    expect(passed).toEqual(expect.arrayContaining(['manifest', 'task-record', 'plan', 'numbers', 'rounds', 'model']));
  });

  test('verifies, names what is not compared, and fails for an edited estimate', async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-study-'));
    cpSync(at('study'), folder.path, { recursive: true });
    const verify = () => symphony(['verify', '-f', folder.path, '--genesis', at('genesis.bin'), '--keys', at('keys')]);
    expect(await verify()).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^ok +estimates[^]*NOT compared: report/m),
    });
    const path = join(folder.path, 'results.json');
    writeFileSync(path, readFileSync(path, 'utf8').replace(/"value": (?=\d)/, '"value": 1'));
    expect(await verify()).toMatchObject({ code: 1, out: expect.stringMatching(/FAIL estimates.*assessed/) });
  }, 120_000);

  test('answers every step from its saved runs, with the released estimates and spending', async () => {
    const file = readStudy(readFileSync(at('study/study.yaml'), 'utf8'), 'study.yaml');
    const { catalogue } = decodeGenesis(readFileSync(at('genesis.bin')));
    const record = (await readRecord(at('study'))).study!;
    const folder = await ResultsFolder.open(at('study'), file, false);
    const { proofs } = await folder.savedRuns();
    const study = planSteps(planCohort({ file, catalogue, postgres: await loadPostgres() }), record.sites);
    const result = await resultOfRuns(study, record, { keys: at('keys'), proofOf: async (task) => proofs.get(task)! });
    expect(JSON.parse(studyJson(result, new Date(record.time)))).toMatchObject(
      releasedFields(results, '../study/results'),
    );
  });
});
