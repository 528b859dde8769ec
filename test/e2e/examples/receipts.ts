/** The examples that ask for receipts, as examples/retail/catalogue.yaml defines them. */
import { enterprises } from '../../demo/data.ts';
import { trueAudience, trueCoffeeBuyers } from '../installation/people.ts';
import type { Records } from '../installation/script.ts';
import { expectCounts, type Examples } from './example.ts';

export const receiptExamples: Examples<Records> = {
  'retail/coffee-in-singapore.yaml': {
    check: async ({ scene, result }) => expectCounts(await result(), await trueCoffeeBuyers(scene.data.people)),
  },
  // scenes/activation.ts activates such an audience and compares its members.
  'retail/luckin-coupon.yaml': {
    check: async ({ scene, result }) => {
      const audiences = await Promise.all(enterprises.map((name) => trueAudience(scene.data.people, name)));
      expectCounts(await result(), [audiences.flat().length]);
    },
  },
};
