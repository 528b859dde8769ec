import { expect, test } from 'vitest';
import { partsOf } from '@scs/protocol/rules';
import { asContinued } from './older-forms.ts';
import { asPlannedBy, aRun, aStudy, CRUDE } from './testing/a-study.ts';

const STEPS = { crude: { ...CRUDE, outcome: 'age' } };

test.each([
  [{}, true, 'other', true],
  [{ expect: {} }, true, 'other', false],
  [{}, false, 'other', false],
  [{}, false, 'deaths', true],
])(
  'a cohort with %j, below version 8 (%s) and approved as the study %s, asks the older statement: %s',
  async (cohort, isBelowVersion8, name, isOlder) => {
    const study = aStudy(STEPS, cohort);
    const older = asPlannedBy(5, study.steps[0]!);
    const terms = { usage: 'analytics' as const, parameters: [], partners: [] };
    const statements = [
      {
        ...terms,
        state: 'approved' as const,
        parts: partsOf({ ...older.question, ...terms }),
        study: { name, microRho: '1' },
      },
    ];
    expect(
      (await asContinued(study, { runs: [], rules: [{ statements }], now: new Date(0), isBelowVersion8 })).steps[0]!
        .source.text === older.source.text,
    ).toBe(isOlder);
  },
);

test('a step that both statements have answered keeps the newer one', async () => {
  const study = aStudy(STEPS);
  const newer = study.steps[0]!;
  expect(
    (
      await asContinued(study, {
        runs: [aRun(newer), aRun(asPlannedBy(5, newer))],
        rules: [],
        now: new Date(0),
        isBelowVersion8: true,
      })
    ).steps[0],
  ).toBe(newer);
});

test.each([
  { kind: 'baseline', variables: ['change'] },
  { kind: 'sites', variables: ['change'] },
  { kind: 'sql', sql: 'SELECT avg(died::int) FROM cohort' },
])("a step %j keeps release 8's plan while one owner has approved only that", async (spec) => {
  const study = aStudy({ step: spec }, { sql: 'SELECT subject, died, age - 20 AS change FROM study.patient' });
  const newer = study.steps[0]!;
  const older = asPlannedBy(6, newer);
  const terms = { state: 'approved' as const, usage: 'analytics' as const, parameters: [], partners: [] };
  const chosenUnder = async (...approved: readonly (typeof newer)[][]) => {
    const rules = approved.map((steps) => ({
      statements: steps.map(({ question }) => ({ ...terms, parts: partsOf({ ...question, ...terms }) })),
    }));
    return (await asContinued(study, { runs: [], rules, now: new Date(0), isBelowVersion8: false })).steps[0];
  };
  expect(await chosenUnder([newer, older], [older])).toBe(older);
  expect(await chosenUnder([newer, older])).toBe(newer);
});
