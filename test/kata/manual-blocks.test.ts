/** An edit of the two pages must not leave the long test without a block, or a block without a test. */
import { expect, test } from 'vitest';
import { hardware, install } from './manual-blocks.ts';

test('the long test runs all blocks of hardware.md, apart from those that need real machines or are only patterns', () => {
  expect(new Set(hardware.untaken())).toEqual(new Set(['Confirm a measurement', 'The genesis', "AMD's processors"]));
});

test("it runs all blocks of install-full.md, apart from skopeo's and the staging group's", () => {
  expect(install.untaken()).toEqual(['Before you begin', 'A staging group without hardware']);
});
