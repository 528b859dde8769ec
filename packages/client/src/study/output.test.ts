import { expect, test } from 'vitest';
import { FLOW, estimate, withBars } from '../testing/made-up-answers.ts';
import { studyText } from './output.ts';

test("a rehearsal prints each step's counts and share, its repeats, and the whole study's loss", () => {
  const spent = { rho: 0.01, percent: 5, privacyLoss: { epsilon: '0.622', delta: 1e-6 } };
  const step = { name: 'flow', title: 'Selection', where: undefined, sql: '', spent, tasks: [], warnings: [] };
  const text = studyText(
    {
      title: 'Deaths',
      warnings: [],
      steps: [{ ...step, kind: 'flow', answer: FLOW, truth: { ...FLOW, assessed: estimate(2517, 2517, 2517) } }],
      rehearsal: {
        repeats: {
          runs: 20,
          effects: [{ step: 'crude', of: 'ratio', conclusion: 'lower', kept: 17, failed: 2 }],
          allKept: 12,
        },
      },
      spent: { rho: 0.04, percent: 20, privacyLoss: { epsilon: '1.31', delta: 1e-6 }, runs: [] },
    },
    new Date(0),
  );
  expect(withBars(text.split('\n'))).toEqual([
    '# Deaths',
    '',
    '## Selection (flow, 5%)',
    'people|95 %|truth',
    'assessed|2,500|2,470 to 2,530|2,517',
    'not met: Adults|490|471 to 509|490',
    'not met: Known sex|too few|too few',
    'included|2,000|1,980 to 2,020|2,000',
    '',
    '## Conclusions in 20 rehearsals',
    'step|effect|without noise|the same in|failed',
    'crude|ratio|lower|17|2',
    'all together|12',
    '',
    expect.stringMatching(/ 20% .* epsilon 1\.31 at delta 10\^-6 for a person\.$/),
  ]);
});
