/** Bonds the stakes of the demo's enterprises and masters. */
import { formatSym } from '@scs/protocol/core';
import { economyOf } from '@scs/protocol/economy';
import type { DomainStatus } from '@scs/protocol/resources';
import { enterprises } from './data.ts';
import { until, type DemoSystem } from './system.ts';

/** In SYM. This is more than the policy asks, so that one penalty does not end an enterprise's service. */
const BOND = '800';

/** Each of the three retailers also bonds for one master, whose own account has no SYM. */
export const bondStakes = async ({ group, chainUrl }: DemoSystem): Promise<void> => {
  const { actors, policy } = group.genesis;
  const stake = (name: string, ...args: string[]): Promise<string> =>
    group.symphony(
      'account',
      'stake',
      ...args,
      '--keys',
      group.keys(`enterprise-${name}`),
      '--chain-url',
      `${chainUrl}/v1`,
    );
  await Promise.all(actors.filter(({ enterprise }) => enterprise).map(({ name }) => stake(name, BOND)));
  const forMaster = formatSym(economyOf(policy).stakes.master);
  await Promise.all(
    enterprises.map((name, seat) =>
      stake(name, forMaster, '--role', 'master', '--master-keys', group.keys(`master-${seat}`)),
    ),
  );
};

/** The signer asks no Vault until its Domain shows that the masters have read the enterprise's stake from the chain. */
export const stakesRead = ({ kubectl }: DemoSystem): Promise<unknown> =>
  until('the masters to read the stakes', 300_000, async () => {
    const domains = await kubectl('get', 'domains.scp.symphony.foundation', '-o', 'json');
    const { items } = JSON.parse(domains) as { items: { status?: DomainStatus }[] };
    const places = items.flatMap(({ status }) => status?.places ?? []);
    return places.length > 0 && places.every(({ active }) => active !== false) ? true : undefined;
  });
