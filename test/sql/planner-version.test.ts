/** `verify` plans again if a Task names today's planner, so a number must mean one planner. */
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { planLookalike } from '@scs/client/internal/fit/joined/plan.ts';
import { plannedForApproval } from '@scs/client/internal/permissions/whole-plan.ts';
import { decodeSavedResult } from '@scs/client/internal/result/proof.ts';
import { openProof } from '@scs/client/internal/result/open-proof.ts';
import { readSavedResult } from '@scs/client/internal/result/saved-result.ts';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { Presentation, presentationJson, PresentedStatement } from '@scs/planner/internal/formats/presentation.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { releaseOf } from '@scs/client/internal/sql/asking/cluster-runner.ts';
import { presentedStatement } from '@scs/client/internal/sql/asking/present.ts';
import { replanAsRelease4 } from '@scs/client/internal/sql/legacy/release-4.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { catalogueOf } from '@scs/client/internal/verify/bundle.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { decodeGenesis } from '@scs/protocol/governance';
import { partsOf, questionOf } from '@scs/protocol/rules';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { LOOKALIKE } from './joins/shoppers.ts';
import { recipes } from './recipes.ts';

/** If the test fails, raise PLANNER_VERSION and add a line. Never change a line. */
const DIGESTS: Readonly<Record<number, string>> = {
  2: '219e743ec4c96f1f',
  3: '2b0b2af9b37e5612',
  4: 'dc53159735142047',
  5: '43581995bf9dac56',
  6: '43581995bf9dac56',
  7: '43581995bf9dac56',
  8: '410e95f1ceac8350',
  9: '410e95f1ceac8350',
};

/** The same for fits, audiences and lookalikes. */
const MODEL_DIGESTS: Readonly<Record<number, string>> = {
  3: 'fdcf7da842cf9c2b',
  4: 'fdcf7da842cf9c2b',
  5: 'fdcf7da842cf9c2b',
  6: 'fdcf7da842cf9c2b',
  7: 'fdcf7da842cf9c2b',
  8: 'fdcf7da842cf9c2b',
  9: 'fdcf7da842cf9c2b',
};

const inRepository = (path: string): string => join(import.meta.dirname, '../..', path);
const inRelease4 = (name: string): string => inRepository(`cli/src/testing/format-4/${name}`);
const savedFiles = readdirSync(inRelease4('.'))
  .filter((file) => /^(sql|join)-.*\.saved$/.test(file))
  .toSorted();

const saved = async (file: string) => {
  const proof = decodeSavedResult(await readSavedResult(inRelease4(file)));
  const catalogue = catalogueOf(proof.bundle, decodeGenesis(readFileSync(inRelease4('genesis.bin'))))!;
  return { proof, catalogue, spec: proof.task.spec };
};

/** The keys are digests of the plan, without the bounds and weights that a submitter chooses. */
const plannedAs = async (text: string, catalogue: Catalogue) =>
  planReport({ text, name: 'report' }, catalogue, await loadPostgres()).statements.map((statement) => ({
    keys: statement.aggregates.map(({ key, sumKeys }) => [key, ...sumKeys]),
    presented: PresentedStatement.parse(JSON.parse(presentationJson(presentedStatement(statement)))),
  }));

test("the plans and presentations of the recipes and of release 4's texts are those of the planner's number", async () => {
  const planned = [];
  for (const { sql } of recipes()) planned.push(await plannedAs(sql, aSqlCatalogue()));
  for (const file of savedFiles) {
    const { spec, catalogue } = await saved(file);
    planned.push(await plannedAs(spec.sql!, catalogue));
  }
  expect(hash('sha256', JSON.stringify(planned)).slice(0, 16)).toBe(DIGESTS[PLANNER_VERSION]);
});

test("the plans of release 5's fits and audience, and a lookalike's text, are those of the planner's number", async () => {
  const postgres = await loadPostgres();
  const inRelease5 = (name: string): string => inRepository(`cli/src/testing/format-5/${name}`);
  const { catalogue } = decodeGenesis(readFileSync(inRelease5('genesis.bin')));
  const parts = [];
  for (const name of ['fit-linear', 'fit-logistic', 'fit-trees', 'fit-survival', 'audience']) {
    const { spec } = (await readSavedResult(inRelease5(`${name}.saved`))).task;
    const question = questionOf(spec, '');
    const planned = plannedForApproval({ text: spec.sql!, name }, question, catalogue, postgres);
    parts.push(partsOf({ ...question, ...planned, parameters: [] }));
  }
  const fit = { kind: 'logistic', label: 'member' } as const;
  const { text } = planLookalike({ text: LOOKALIKE, name: 'lookalike' }, fit, joinCatalogue(), postgres)!.source;
  expect(hash('sha256', JSON.stringify([parts, text])).slice(0, 16)).toBe(MODEL_DIGESTS[PLANNER_VERSION]);
});

// A Task leaves out the statements whose answers are stored.
test.each(savedFiles)('each statement of %s is planned alone as it is in its report', async (file) => {
  const { spec, catalogue } = await saved(file);
  for (const statement of await plannedAs(spec.sql!, catalogue))
    expect(await plannedAs(statement.presented.text, catalogue)).toEqual([statement]);
});

test("release 4's planner is the bundle that packages/client/freeze-planner.ts builds", () => {
  const bundle = readFileSync(inRepository('packages/client/src/sql/legacy/gen/release-4-planner.js'));
  expect(hash('sha256', bundle)).toBe('2678fc0466be1bb1e535c958bf48048cbd2ce2df95a8a3ad4583ac4a4897836f');
});

test.each(savedFiles)("release 4's planner gives %s a valid presentation", async (file) => {
  const { spec, catalogue } = await saved(file);
  const { problem, presentation } = await replanAsRelease4(spec, catalogue);
  expect(problem).toBeUndefined();
  expect(Presentation.parse(JSON.parse(presentationJson(presentation!)))).toEqual(presentation);
});

test("release 4's planner refuses a text that does not fit the plan", async () => {
  const { spec, catalogue } = await saved('sql-shared-noise.saved');
  const problemWith = async (change: object) => (await replanAsRelease4({ ...spec, ...change }, catalogue)).problem;
  expect(await problemWith({ sql: `${spec.sql}; SELECT sum(spend * 7) FROM retail.purchase` })).toMatch(
    /leaves out a part/,
  );
  expect(await problemWith({ sql: 'SELEKT' })).toMatch(
    /^the SQL text can't be planned: There is a problem with the syntax/,
  );
  expect(await problemWith({ sqlPlan: '{}' })).toMatch(/^the plan is not valid/);
});

test('an answer of release 4 is reused while its plan is the same', async () => {
  const { proof, spec, catalogue } = await saved('sql-shared-noise.saved');
  const release = releaseOf(proof.task, await openProof(proof, inRelease4('keys')));
  const report = planReport({ text: spec.sql!, name: 'report' }, catalogue, await loadPostgres());
  const runner = { stored: async () => [{ ...release, open: async () => release }] };
  const setting = { draws: release.vaults, threshold: release.threshold };
  expect(plannedRequests(await prepare(report, { rho: 0.001, maxRho: 0.001, fresh: false }, setting, runner))).toEqual(
    [],
  );
});
