/** The catalogue and the policy in plain words, for the subjects' page (rule C4). */
import type { z } from 'zod';
import { attributeLabelOf } from '@scs/protocol/catalogue';
import { explainLimit, explainPolicy, firstPolicy, isPilot, oddsSentence, type Policy } from '@scs/protocol/governance';
import { sharesNoise } from '@scs/protocol/plan';
import { vocabularyOf } from '../receipts/words.ts';
import type { Words } from '../rights-api/api.ts';
import { noticesOf } from './notices.ts';
import type { RightsContext } from './shapes.ts';

type WordsAnswer = z.infer<typeof Words>;

const GUESS = 'A company could still try to guess whether you are known here.';

/** The policy lets each Vault choose, so a subject is told what this one does (rules B9, C5). */
const noiseSections = (manifest: RightsContext['manifest'], policy: Policy): WordsAnswer['policy'] => {
  if (policy.privacy.colludingEnterprises === undefined) return [];
  const sentence = sharesNoise(manifest, policy)
    ? 'This data store adds only a share of the noise where enough data stores answer together.'
    : 'This data store always adds its whole noise, so what it holds about you is protected whatever other companies do.';
  return [{ heading: 'The noise of this data store', sentences: [sentence] }];
};

/** Labels the attributes that this Vault stores. */
const storedAttributes = ({ genesis, store, catalogues }: RightsContext): WordsAnswer['attributes'] => {
  const storedNames = new Set([...store.storedColumns.values()].flat().map(({ name }) => name));
  const attributes = catalogues?.attributes() ?? genesis.catalogue.canonicalAttributes;
  return attributes
    .filter(({ name }) => storedNames.has(name))
    .map((attribute) => ({ name: attribute.name, type: attribute.type, ...attributeLabelOf(attribute) }));
};

export const wordsAnswer = (context: RightsContext): WordsAnswer => {
  const { genesis, manifest, store, policies, now } = context;
  const newest = policies?.newest ?? firstPolicy(genesis);
  // A pilot's masters could show a lower limit than the one that the Vault enforces.
  const enforced = isPilot(genesis) ? firstPolicy(genesis) : newest;
  const odds = oddsSentence(enforced.policy);
  const sections = [...explainPolicy(newest, genesis, now()), ...noiseSections(manifest, newest.policy)];
  return {
    attributes: storedAttributes(context),
    limit: [...explainLimit(enforced, now())],
    notices: noticesOf(store.vault, manifest, oddsSentence(enforced.policy, GUESS)),
    odds,
    ...(manifest.receipts && { vocabulary: vocabularyOf(store.catalogue) }),
    policy: sections.map(({ heading, sentences }) => ({ heading, sentences: [...sentences] })),
  };
};
