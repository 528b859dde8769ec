/** G7: what a user reads if she would pay into code that no release vouches for. */
import { expect, test } from 'vitest';
import { failureOf, stub } from '@scs/client/testing/stubs.ts';
import { aFolder } from '@scs/client/testing/surroundings.ts';
import { CODE_NOT_COMPARED } from '@scs/proto';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { checkBeforePaying, comparisonNow, keepComparison } from './code-comparison.ts';

const GENESIS = aGenesis();

const paying = (invocation: ReturnType<typeof anInvocation>, isCodeCompared = false): Promise<string> =>
  failureOf(() => checkBeforePaying(invocation, stub({ read: async () => ({ faults: [], isCodeCompared }) }), GENESIS));

test("a release's code needs no comparison", async () => expect(await paying(anInvocation(), true)).toBe('none'));

test.each([
  [{}, ''],
  [{ genesis: 'our group.bin' }, "--genesis 'our group.bin' and "],
])('with %j, the advice has the flags that the comparison needs', async (given, flags) =>
  expect(await paying(anInvocation({ HOME: aFolder(), ...given }))).toBe(
    `CodeNotCompared: ${CODE_NOT_COMPARED} Run it in the release's folder, and give ${flags}--chain-url with a node that you trust.`,
  ),
);

test('after a difference, she is told to compare with the right release, or to pay nothing', async () => {
  const invocation = anInvocation({ HOME: aFolder() });
  await keepComparison(invocation, GENESIS, comparisonNow(invocation, ['A module differs.']));
  expect(await paying(invocation)).toMatch(
    /^OwnBuildDiffers: .* on 1970-01-01\. A module differs\. .* Run group check-code with .* pay nothing in\.$/,
  );
});
