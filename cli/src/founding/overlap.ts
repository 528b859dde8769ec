/** Shows founders how `vaultsPerPerson` trades error against the loss of people at many sites. */
import { isPilot, yearlyMicroRho, type Genesis } from '@scs/protocol/governance';
import { privacyLoss } from '@scs/protocol/privacy';
import { alignColumns } from '@scs/runtime';

const SITES = [1, 2, 3];

export const overlapLines = (genesis: Genesis): string[] => {
  const {
    vaultsPerPerson: chosen,
    colludingEnterprises,
    deltaExponent,
    minimumResultCardinality,
  } = genesis.policy.privacy;
  // With shared noise, the loss also depends on who colludes.
  if (chosen === undefined || colludingEnterprises !== undefined) return [];
  const rowOf = (choice: number): string[] => {
    const microRho = yearlyMicroRho(genesis.policy) / BigInt(choice);
    return [
      choice === chosen ? `${choice} (yours)` : String(choice),
      `x ${Math.sqrt(choice / chosen).toFixed(2)}`,
      String(minimumResultCardinality * choice),
      ...SITES.map((vaults) => String(privacyLoss({ microRho, vaults }, deltaExponent).epsilon)),
    ];
  };
  const heading = ['vaultsPerPerson', 'error', 'smallest cell', 'yearly epsilon at 1 site', 'at 2 sites', 'at 3 sites'];
  return [
    "A person's budget is divided among the sites at which one person may have records:",
    ...alignColumns([heading, ...[...new Set([...SITES, chosen])].map(rowOf)]).map((line) => `  ${line}`),
    `If your sites have different people, set policy.vaultsPerPerson to 1. SCS can't check who is at several sites.${isPilot(genesis) ? '\nNo vote can lower this number later.' : ''}`,
    '',
  ];
};
