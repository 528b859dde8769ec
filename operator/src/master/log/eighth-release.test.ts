/** A master opens the eighth release's volume in `testing/eighth-release` (X1, T9). */
import { expect, test } from 'vitest';
import { testReleasedVolume } from './testing/released-volume.ts';

const { log } = testReleasedVolume({
  name: 'eighth-release',
  height: 271n,
  root: 'a45dc145b2413d097ca0dc47ba4b69a49f218bb50a858235398216bd66141d68',
  uids: {
    filed: '2b0208da837911c49151e97c3ffb3c15',
    unfiled: '1a72c87b6fcd242988eb37951a12c517',
    kept: 'dfb73396eb602f0355600e2e12b2e822',
    running: '013cae443851f938cd951c4f376324a8',
  },
});

test('K6: the open payout period has the pots of both forgotten tasks', () => {
  const first = log.state().must('pot', '1/shop-0000/shoppers');
  const second = log.state().must('pot', '2/shop-0000/shoppers');
  expect(first.period).toEqual({ epochs: [1, 2], total: first.total! + second.total! });
});
