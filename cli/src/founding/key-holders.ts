/** Tells founders what one party can take if it holds two masters' keys or two recovery keys. */
import { existsSync } from 'node:fs';
import { allocationsOf, type Genesis } from '@scs/protocol/governance';
import { SEATS, type GroupFile } from './group-file.ts';
import type { GroupFolder } from './group-folder.ts';

const LOOT = "every deposit and stake, the treasury's reserve, and the dividends that are not yet paid out";

export const keyHolderWarnings = ({ chain, homes }: GroupFile, genesis: Genesis, folder: GroupFolder): string[] => {
  // The devnet's SYM is worth nothing, and a pilot has none.
  if (!chain || chain.network === 'devnet' || allocationsOf(genesis).length === 0) return [];
  const keys = folder.at('keys');
  if (!homes)
    return [
      `Warning: ${keys} holds all three masters' keys and all three recovery keys. Whoever reads it, and the administrator of the masters' cluster, can at once take ${LOOT}. Give each master its own operator: docs/operate/seats.md.`,
    ];
  const shared = homes.find(({ masters }) => masters.length > 1);
  const recoveryKeys = SEATS.filter((seat) => existsSync(folder.at('keys', `recovery-${seat}`, 'recovery.key')));
  return [
    ...(shared
      ? [
          `Warning: masters ${shared.masters.join(' and ')} share a home. Its administrator can at once take ${LOOT}. Give each master its own home.`,
        ]
      : []),
    ...(recoveryKeys.length > 1
      ? [
          `Warning: ${keys} holds ${recoveryKeys.length} recovery keys. Two of them can stop the group, appoint masters, and after a delay take ${LOOT}. Each should be made and kept by another party.`,
        ]
      : []),
  ];
};
