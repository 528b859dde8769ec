import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { answerText, type PrintedAnswer } from './answer-text.ts';

const january = { value: 218_686, low: 176_555, high: 269_874 };
const february = { value: 150, low: -75, high: 375 };
const answer: PrintedAnswer = {
  warnings: ['cedar did not answer.'],
  statements: [
    {
      title: 'Sales',
      sql: '',
      columns: [
        { name: 'month', noised: false },
        { name: 'sales', noised: true, unit: 'cents' },
      ],
      rows: [
        { month: '2017-01-01', sales: january },
        { month: '2017-02-01', sales: february },
        { month: '2017-03-01', sales: null },
      ],
      suppressed: [],
      addedBack: [{ share: 0.09 }],
    },
  ],
  allNotes: [
    { ...noteOf('top-list-uncertain', 'A note.'), statement: 0 },
    { ...noteOf('both-signs', 'A detail.'), statement: 0 },
  ],
};

test('an answer is printed once, in dollars, with the truth, its warnings and its notes', () => {
  const compared = [
    { ...january, cell: '2017-01-01', column: 'sales', truth: 249_439 },
    { ...february, cell: '2017-02-01', column: 'sales', truth: 400 },
  ];
  expect(answerText(answer, [compared])).toBe(`cedar did not answer.

-- Sales
month            sales     95 % interval   truth
2017-01-01      $2,187  $1,765 to $2,699  $2,494
2017-02-01       $1.50   -$0.80 to $3.80   $4.00  missed
2017-03-01  suppressed
- A note.
- Clipping: 9 % added back.

1 of 2 confidence intervals hold the truth. About one in twenty should miss it.
Clipping caps what one household adds, so less noise hides it. "Added back" estimates what was cut off.`);
});

test.each([
  ['far above the estimates, with hidden outliers', 'hidden-outliers', 1_642_800, true],
  ['near the estimates', 'hidden-outliers', 320_000, false],
  ['open', 'hidden-outliers', null, false],
  ['far above the estimates, without hidden outliers', 'both-signs', 1_642_800, false],
] as const)('upper ends that are %s', (_, code, high, isExplained) => {
  const allNotes = [{ ...noteOf(code, 'A detail.'), statement: 0 }];
  const compared = [{ value: 253_300, low: 205_500, high, cell: '2017-01-01', column: 'sales', truth: 249_439 }];
  const text = answerText({ ...answer, allNotes }, [compared]);
  expect(text.includes("- The upper ends are so high because this run's noise could hide")).toBe(isExplained);
});
