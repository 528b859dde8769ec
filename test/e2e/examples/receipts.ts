/** The examples that ask for receipts, as examples/retail/catalogue.yaml defines them. */
import { enterprises, type DemoData } from '../../../tools/demo/data.ts';
import { people, trueAudience, trueCoffeeBuyers } from '../installation/people.ts';
import { columnByAge, expectCounts, expectNear, type Examples, type SqlResult } from './example.ts';

export const receiptExamples: Examples<DemoData> = {
  'retail/coffee-in-singapore.yaml': {
    check: async ({ result }) => expectNear(columnByAge(await result<SqlResult>(), 'people'), await trueCoffeeBuyers(people)),
  },
  // scenarios/activation.ts activates such an audience and compares its members.
  'retail/luckin-coupon.yaml': {
    check: async ({ result }) => {
      const audiences = await Promise.all(enterprises.map((name) => trueAudience(people, name)));
      expectCounts(await result(), [audiences.flat().length]);
    },
  },
};
