/** Derives the form's options from a catalogue (rules S2, S4). */
import { formatEpsilon } from '@scs/protocol/core';
import { usages } from '@scs/protocol/governance';
import { groupNames, isWithoutPeople, lineageOf, type QueryAttribute } from '@scs/protocol/catalogue';
import { MAX_CELLS } from '@scs/protocol/plan';
import { maxStarterEpsilon } from '@scs/client/sql';
import type { AttributeChoice, Choices } from '../api.ts';
import type { ConsoleGroupView } from '../in-force.ts';
import { coveredBy } from '../period.ts';

/**
 * Describes a column for the form. An `aggregate` column holds a day or a number. Any other has a
 * list of values, its buckets. `finest` is the fewest days or buckets that a condition may name.
 */
const attributeOf = ({ name, description, derivation, granularity, groupable }: QueryAttribute): AttributeChoice => ({
  name,
  description,
  kind: derivation.kind === 'aggregate' ? derivation.unit : 'buckets',
  buckets: [...groupNames(derivation)],
  finest: granularity.minimumDays ?? granularity.minimumBuckets ?? 1,
  groupable: groupable && groupNames(derivation).length <= MAX_CELLS,
});

/**
 * Offers the domains that are about people, those with more Vaults first. A domain is a table or a
 * family of tables, and a family is offered only if Vaults serve it. Each domain has the attributes
 * of its lineage: its own and its ancestors'.
 */
export const choicesOf = ({ genesis: { catalogue, policy }, domains }: ConsoleGroupView): Choices => {
  const statusOf = (name: string) => domains.find(({ spec }) => spec.name === name)?.status;
  const vaultsIn = (name: string): number => statusOf(name)?.vaults ?? 0;
  const usable = catalogue.queryAttributes.filter(
    ({ state, derivation }) =>
      (state === 'active' || state === 'deprecated') &&
      (derivation.kind === 'aggregate' || groupNames(derivation).length > 0),
  );
  return {
    domains: catalogue.domains
      .filter((domain) => !isWithoutPeople(domain))
      .filter(({ name }) => vaultsIn(name) > 0 || !catalogue.domains.some(({ parent }) => parent === name))
      .toSorted((a, b) => vaultsIn(b.name) - vaultsIn(a.name))
      .map(({ name, description }) => {
        const lineage = lineageOf(catalogue, name);
        const attributes = usable.filter(({ domain }) => lineage.includes(domain)).map(attributeOf);
        const hasOneDate = attributes.filter(({ kind }) => kind === 'day').length === 1;
        const present = statusOf(name)?.places?.filter(({ state }) => state !== 'Gone') ?? [];
        return { name, description, attributes, covered: hasOneDate ? coveredBy(present) : undefined };
      }),
    usages,
    maxEpsilon: formatEpsilon(policy.privacy.maxEpsilonPerTask),
    maxStarterEpsilon: maxStarterEpsilon({ policy, catalogue }),
    minimum: policy.privacy.minimumResultCardinality,
  };
};
