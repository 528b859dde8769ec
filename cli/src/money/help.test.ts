import { expect, test } from 'vitest';
import { symphony } from '../testing/cli.ts';

test.each(['account', 'deposit', 'fund', 'withdraw', 'stake', 'unstake', 'rewards', 'claim', 'settlement', 'supply'])(
  'the help of %s names its options',
  async (command) => {
    const { code, out } = await symphony([command, '--help']);
    expect([code, out.includes('--chain-url'), out.includes('-o, --output')]).toEqual([0, true, true]);
  },
);
