import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stub } from '@scs/client/testing/stubs.ts';
import { aFolder } from '@scs/client/testing/surroundings.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { keyHolderWarnings } from './key-holders.ts';

const chain = { network: 'testnet' };
const APART = [{ masters: [0] }, { masters: [1] }, { masters: [2] }];
const SHARED = [{ masters: [0] }, { masters: [1, 2] }];

const warningsOf = (group: object, recoverySeats: readonly number[], genesis = aGenesis()): string[] => {
  const folder = aFolder(Object.fromEntries(recoverySeats.map((seat) => [`keys/recovery-${seat}/recovery.key`, ''])));
  const warnings = keyHolderWarnings(stub(group), genesis, stub({ at: (...path: string[]) => join(folder, ...path) }));
  return warnings.map((warning) => warning.replace(`${folder}/`, ''));
};

test.each<[object, number[], string[]]>([
  [{}, [0, 1, 2], []],
  [{ chain: { network: 'devnet' } }, [0, 1, 2], []],
  [{ chain }, [0, 1, 2], ["keys holds all three masters' keys"]],
  [{ chain, homes: APART }, [1], []],
  [{ chain, homes: APART }, [0, 2], ['keys holds 2 recovery keys']],
  [{ chain, homes: SHARED }, [], ['masters 1 and 2 share a home']],
  [{ chain, homes: SHARED }, [0, 1, 2], ['masters 1 and 2 share a home', 'keys holds 3 recovery keys']],
])('%j with the recovery keys %j warns %j', (group, seats, starts) => {
  const warnings = starts.map((start) => expect.stringMatching(`^Warning: ${start}.* every deposit and stake`));
  expect(warningsOf(group, seats)).toEqual(warnings);
});

test('a group without coins has nothing to take', () => {
  expect(warningsOf({ chain }, [0, 1, 2], aGenesis({ actors: [] }))).toEqual([]);
});
