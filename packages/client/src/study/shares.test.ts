import { expect, test } from 'vitest';
import { sharesOf, weightsByNeed, type Claim } from './shares.ts';

const open = (weight: number): Claim => ({ weight, settled: undefined, paid: 0 });
const settled = (share: number, paid: number): Claim => ({ weight: 9, settled: share, paid });

test.each`
  what                                | claims                        | spent | shares
  ${'a tenth is kept back'}           | ${[open(1), open(3)]}         | ${0}  | ${[22.5, 67.5]}
  ${'a stated share comes first'}     | ${[settled(60, 0), open(1)]}  | ${0}  | ${[60, 36]}
  ${'a replaced run stays spent'}     | ${[settled(40, 0), open(9)]}  | ${40} | ${[40, 18]}
  ${'a late, small step stays small'} | ${[settled(20, 20), open(1)]} | ${20} | ${[20, 9]}
  ${'a settled share never shrinks'}  | ${[settled(60, 0), open(1)]}  | ${60} | ${[60, 0]}
`('$what', ({ claims, spent, shares }) => expect(sharesOf(claims, 100, spent)).toEqual(shares));

test.each`
  what                                  | needs                | weights
  ${'a table keeps its weight'}         | ${[undefined, 1, 2]} | ${[51, 34, 68]}
  ${'a hopeless step leaves something'} | ${[1, 1e6]}          | ${[2, 100]}
  ${'a study may have no effect'}       | ${[undefined]}       | ${[51]}
`('$what', ({ needs, weights }: { needs: (number | undefined)[]; weights: number[] }) => {
  expect(weightsByNeed(needs.map((need) => ({ weight: 51, need })))).toEqual(
    weights.map((one) => expect.closeTo(one, 9)),
  );
});
