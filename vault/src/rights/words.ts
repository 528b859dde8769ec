/** The catalogue and the policy in plain words, for the subjects' page (rule C4). */
import type { z } from 'zod';
import { attributeLabelOf } from '@scs/protocol/catalogue';
import { explainLimit, explainPolicy, firstPolicy, isPilot, oddsSentence, type Policy } from '@scs/protocol/governance';
import { sharesNoise } from '@scs/protocol/plan';
import type { Words } from '../rights-api/api.ts';
import { noticesOf } from './notices.ts';
import type { RightsContext } from './shapes.ts';

/** The policy lets each Vault choose, so a subject is told what this one does (rules B9, C5). */
const ownNoise = (manifest: RightsContext['manifest'], policy: Policy) => {
  if (policy.privacy.colludingEnterprises === undefined) return [];
  const sentence = sharesNoise(manifest, policy)
    ? 'This Vault adds only a share of the noise where enough Vaults answer together.'
    : 'This Vault always adds its whole noise, so what it holds about you is protected whatever other companies do.';
  return [{ heading: 'The noise of this Vault', sentences: [sentence] }];
};

export const wordsAnswer = ({
  genesis,
  manifest,
  store,
  catalogues,
  policies,
  now,
}: RightsContext): z.infer<typeof Words> => {
  const held = new Set([...store.storedColumns.values()].flat().map(({ name }) => name));
  const record = policies?.newest ?? firstPolicy(genesis);
  // A pilot's masters could show a lower limit than the one that the Vault enforces.
  const enforced = isPilot(genesis) ? firstPolicy(genesis) : record;
  const odds = oddsSentence(enforced.policy);
  const sections = [...explainPolicy(record, genesis, now()), ...ownNoise(manifest, record.policy)];
  return {
    attributes: (catalogues?.attributes() ?? genesis.catalogue.canonicalAttributes)
      .filter(({ name }) => held.has(name))
      .map((attribute) => ({ name: attribute.name, type: attribute.type, ...attributeLabelOf(attribute) })),
    limit: [...explainLimit(enforced, now())],
    notices: noticesOf(store.vault, manifest, odds),
    odds,
    policy: sections.map(({ heading, sentences }) => ({ heading, sentences: [...sentences] })),
  };
};
