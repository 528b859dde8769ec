/**
 * Decides who may use which records (rules C1, C4, C5). The Vault must permit the actor, class and
 * usage, and the subject must have consented to the usage. Without a record, the answer is no.
 */
import type { TaskClass, Usage } from '../../governance/policy.ts';
import type { ConsentKind } from '../../resources/matching.ts';
import type { VaultSpec } from '../../resources/vault.ts';

export const consentStates = ['granted', 'revoked'] as const;
/** The latest entry of a subject and usage wins, and a revocation wins a tie (rule C4). */
export interface ConsentEntry {
  readonly subject: string;
  readonly usage: ConsentKind;
  readonly state: (typeof consentStates)[number];
  /** The time of the subject's decision, in milliseconds since 1970. */
  readonly time: number;
  /** The text that the subject saw before a grant. */
  readonly notice?: string | undefined;
}

export interface RequestedUse {
  readonly submitter: string;
  readonly class: TaskClass;
  readonly domain: string;
  readonly usage: Usage;
}
export interface UseRefusal {
  readonly code: 'UsageNotOffered' | 'ClassNotOffered' | 'ActorNotPermitted';
  readonly message: string;
}
/**
 * Refuses any use that the Vault's manifest does not permit (rules C1, C5). It reads only public
 * state (rule B4).
 */
export const useRefusal = (
  manifest: Pick<VaultSpec, 'domains' | 'actors'>,
  use: RequestedUse,
): UseRefusal | undefined => {
  const inDomain = manifest.domains.filter(({ name }) => name === use.domain);
  const forUsage = inDomain.filter(({ usages }) => usages.includes(use.usage));
  if (forUsage.length === 0)
    return {
      code: 'UsageNotOffered',
      message: `this Vault does not offer ${use.usage} on ${use.domain}; its operator may, in spec.domains`,
    };
  if (!forUsage.some(({ classes }) => classes.includes(use.class)))
    return {
      code: 'ClassNotOffered',
      message: `this Vault does not offer tasks of class ${use.class} on ${use.domain}; its operator may, in spec.domains`,
    };
  if (!manifest.actors.includes(use.submitter))
    return {
      code: 'ActorNotPermitted',
      message: `this Vault does not permit actor ${use.submitter}; its operator may list it in spec.actors`,
    };
  return undefined;
};
