/** Shows a trial's Vaults as the masters would publish them. They all agree to everything. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Policy } from '@scs/protocol/governance';
import { bandSubjects } from '@scs/protocol/rules';
import { domainObject, type PublishedOffers } from '@scs/client/sql';
import type { TrialVault } from './records.ts';

const sizeBandOf = (people: number, policy: Policy): number => {
  const bands = [...policy.fees.query.perSizeBand.keys()];
  return bands.find((band) => people <= bandSubjects(policy, band)) ?? bands.length - 1;
};

/** No Vault has spent any budget. */
export const offersOf = (vaults: readonly TrialVault[], catalogue: Catalogue, policy: Policy): PublishedOffers => {
  const identifiers = catalogue.canonicalAttributes.filter(({ identifier }) => identifier).map(({ name }) => name);
  const partners = vaults.map(({ vault }) => vault);
  return {
    odometers: () => Promise.resolve(undefined),
    vaultSlots: (domain) =>
      Promise.resolve(
        vaults.flatMap(({ vault, tables, people, labels, outside = [] }) => {
          const place = tables.findIndex((name) => domainObject({ name }) === domain);
          if (place < 0) return [];
          return {
            vault,
            state: 'Serving',
            sizeBand: sizeBandOf(people, policy),
            classes: ['query', 'train', 'compute'],
            ...(labels && { labels: [...labels] }),
            ...(outside[place] && { outside: outside[place] }),
            ...(identifiers.length > 0 && { matching: { identifiers, partners, hosts: [] } }),
          };
        }),
      ),
  };
};
