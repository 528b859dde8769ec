import { expect, test } from 'vitest';
import { partsOf } from '@scs/protocol/rules';
import { asContinued } from './release-7.ts';
import { aRun, aStudy, CRUDE } from './testing/a-study.ts';

const STEPS = { crude: { ...CRUDE, outcome: 'age' } };

test.each([
  [{}, true, 'other', true],
  [{ expect: {} }, true, 'other', false],
  [{}, false, 'other', false],
  [{}, false, 'deaths', true],
])(
  'a cohort with %j, below version 8 (%s) and approved as the study %s, asks the older statement: %s',
  (cohort, isBelowVersion8, name, isOlder) => {
    const study = aStudy(STEPS, cohort);
    const older = study.steps[0]!.asInRelease7()!;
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
      asContinued(study, { runs: [], rules: [{ statements }], now: new Date(0), isBelowVersion8 }).steps[0]!.source
        .text === older.source.text,
    ).toBe(isOlder);
  },
);

test('a step that both statements have answered keeps the newer one', () => {
  const study = aStudy(STEPS);
  const newer = study.steps[0]!;
  expect(
    asContinued(study, {
      runs: [aRun(newer), aRun(newer.asInRelease7()!)],
      rules: [],
      now: new Date(0),
      isBelowVersion8: true,
    }).steps[0],
  ).toBe(newer);
});
