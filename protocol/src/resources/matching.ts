/**
 * The joins that a Vault takes part in (rules C1, C5). A join matches people across Vaults in an
 * enclave, the joiner, which one enterprise hosts. A Vault's manifest and its registration with the
 * masters hold the same lists, so both refuse the same joins. A Vault without lists refuses all.
 */
import * as z from 'zod';
import { usages } from '../governance/policy.ts';

/** A join needs a person's consent to its usage and to `matching`, which has no budget (C4). */
export const consentKinds = [...usages, 'matching'] as const;
export type ConsentKind = (typeof consentKinds)[number];

export const Matching = z.object({
  identifiers: z
    .array(z.string().min(1).max(100).describe('Canonical attribute of type identifier, such as person.email.'))
    .min(1)
    .max(8)
    .describe('Identifiers by which its people may be matched.'),
  identifiersIn: z
    .string()
    .min(1)
    .max(100)
    .optional()
    .describe(
      "Domain whose records hold each subject's identifiers, such as a list of customers; absent = the domain that is asked.",
    ),
  partners: z
    .array(
      z
        .string()
        .regex(/^[a-z0-9-]{1,63}[/][a-z0-9.-]{1,63}$/)
        .max(127)
        .describe('A Vault, as NAMESPACE/NAME.'),
    )
    .min(1)
    .max(64)
    .describe('Vaults that a join may ask beside this one. Every other Vault of the join must be listed.'),
  hosts: z
    .array(
      z
        .string()
        .regex(/^[a-z0-9-]{1,63}$/)
        .max(63)
        .describe('Namespace of an enterprise.'),
    )
    .min(1)
    .max(32)
    .describe("Enterprises that may host the joiner. A host that breaks its enclave can read the people's rows."),
  neutralHost: z
    .boolean()
    .exactOptional()
    .describe(
      'Refuses a joiner at another enterprise that has a Vault in the join, even if `hosts` lists it. Required if a partner is among the hosts.',
    ),
});
export type Matching = z.infer<typeof Matching>;

export interface RequestedJoin {
  /** The Vault whose lists these are. */
  readonly vault: string;
  /** The identifier's canonical attribute. */
  readonly identifier: string;
  /** All Vaults of the join. */
  readonly vaults: readonly string[];
  /** The namespaces of the enterprises that may come to host the joiner, once they are known. */
  readonly hosts?: readonly string[];
}
export interface MatchingRefusal {
  readonly code: 'MatchingNotOffered' | 'PartnerNotPermitted' | 'HostNotPermitted';
  readonly message: string;
}

const namespaceOf = (vault: string): string => vault.slice(0, vault.indexOf('/'));

/**
 * The namespaces that `vault` lets host a join of `vaults`. A Vault's own enterprise has its rows
 * anyway, so `neutralHost` does not exclude it.
 */
export const permittedHosts = (matching: Matching | undefined, vault: string, vaults: readonly string[]): string[] => {
  const parties = matching?.neutralHost ? vaults.map(namespaceOf) : [];
  return matching?.hosts.filter((host) => host === namespaceOf(vault) || !parties.includes(host)) ?? [];
};

/** Refuses a join that the lists do not permit. It reads only public state (B4). */
export const matchingRefusal = (
  matching: Matching | undefined,
  { vault, identifier, vaults, hosts = [] }: RequestedJoin,
): MatchingRefusal | undefined => {
  if (!matching?.identifiers.includes(identifier))
    return {
      code: 'MatchingNotOffered',
      message: `${vault} does not let its people be matched by ${identifier}; its operator may, in spec.matching.identifiers`,
    };
  const stranger = vaults.find((other) => other !== vault && !matching.partners.includes(other));
  if (stranger !== undefined)
    return {
      code: 'PartnerNotPermitted',
      message: `${vault} does not match its people with ${stranger}; its operator may list it in spec.matching.partners`,
    };
  const host = hosts.find((namespace) => !permittedHosts(matching, vault, vaults).includes(namespace));
  if (host === undefined) return undefined;
  const why = matching.hosts.includes(host)
    ? 'it is a party to the join, and spec.matching.neutralHost is set'
    : 'its operator may list it in spec.matching.hosts';
  return {
    code: 'HostNotPermitted',
    message: `${vault} does not let ${host} host the joiner; ${why}`,
  };
};
