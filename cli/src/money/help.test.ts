import { expect, test } from 'vitest';
import { symphony } from '../testing/cli.ts';

const OF_ACCOUNT = ['deposit', 'withdraw', 'statement', 'stake', 'unstake', 'rewards', 'claim'].map(
  (verb) => `account ${verb}`,
);

test.each(['account', ...OF_ACCOUNT, 'group settlement', 'group supply'])(
  'the help of %s names its options',
  async (command) => {
    const { code, out } = await symphony([...command.split(' '), '--help']);
    expect([code, out.includes('--chain-url'), out.includes('-o, --output')]).toEqual([0, true, true]);
  },
);
