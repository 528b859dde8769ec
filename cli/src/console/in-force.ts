/** Catalogue, policy, budgets and epoch as the masters show them now. This is a view: the masters judge a task themselves. */
import * as z from 'zod';
import { decodeCanonical, DomainSpec, DomainStatus, EpochSpec, fromHex, Proof, type Genesis } from '@scs/protocol';
import { CanonicalAttribute, QueryAttribute } from '@scs/protocol/catalogue.ts';
import { certifiedPolicy } from '../governance/policy.ts';
import { problemOf, valueOf, type Sources } from './sources.ts';

export const ShownDomain = z.object({ spec: DomainSpec, status: DomainStatus.default({}) });
const Proved = z.object({ status: z.object({ proof: Proof }) });

/** An attribute's spec has the names of its buckets only. The whole definition is the value that its proof is of. */
const definitions = async <T>(sources: Sources, plural: string, schema: z.ZodType<T>): Promise<T[]> =>
  (await sources.list(plural, Proved)).flatMap(
    ({ status: { proof } }) => schema.safeParse(decodeCanonical(fromHex(proof.value))).data ?? [],
  );
const renewed = <T extends { readonly name: string }>(old: readonly T[], shown: readonly T[]): T[] => [
  ...new Map([...old, ...shown].map((item) => [item.name, item])).values(),
];

/** While the cluster can't be read, `genesis` is as its file has it, and `problem` says why. */
export const inForce = async (sources: Sources) => {
  const first = await sources.genesis();
  const shown = await sources.tried(() =>
    Promise.all([
      sources.list('domains', ShownDomain),
      definitions(sources, 'canonicalattributes', CanonicalAttribute),
      definitions(sources, 'queryattributes', QueryAttribute),
      sources.list('epochs', z.object({ spec: EpochSpec })),
      certifiedPolicy(sources.invocation, first),
    ]),
  );
  const [domains = [], canonical = [], query = [], epochs = [], { policy } = first] = valueOf(shown) ?? [];
  const genesis: Genesis = {
    ...first,
    policy,
    catalogue: {
      domains: renewed(
        first.catalogue.domains,
        domains.map(({ spec }) => spec),
      ),
      canonicalAttributes: renewed(first.catalogue.canonicalAttributes, canonical),
      queryAttributes: renewed(first.catalogue.queryAttributes, query),
    },
  };
  const epoch = epochs.map(({ spec }) => spec).toSorted((a, b) => b.number - a.number)[0];
  return { genesis, domains, epoch, problem: problemOf(shown) };
};
export type InForce = Awaited<ReturnType<typeof inForce>>;
