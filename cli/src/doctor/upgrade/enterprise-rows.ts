/** The rows of the changelog that an enterprise's chart shows. */
import type { V1NetworkPolicy, V1Pod } from '@kubernetes/client-node';
import { podsOf, variableOf, type Rows } from './rows.ts';

export interface EnterpriseFacts {
  readonly pods: readonly V1Pod[];
  /** The NetworkPolicy `scs-slices`, unless the values turn it off. */
  readonly slices: V1NetworkPolicy | undefined;
}

const ofAgent = ({ pods }: EnterpriseFacts, variable: string): string =>
  variableOf(pods, 'scs-agent', variable)[0] ?? '';

const reachMastersAnywhere = (facts: EnterpriseFacts): boolean => {
  const masters = ofAgent(facts, 'SCS_MASTERS').split(',');
  return (facts.slices?.spec?.egress ?? []).some(
    ({ to, ports = [] }) => !to?.length && ports.some(({ port }) => masters.some((one) => one.endsWith(`:${port}`))),
  );
};

const hasOwnCertificate = ({ spec }: V1Pod): boolean =>
  spec?.volumes?.some(({ secret }) => secret?.secretName === 'scs-sponsor-tls') ?? false;

export const ENTERPRISE_ROWS: Rows<EnterpriseFacts> = {
  'accept-votes': () => 'A Vault will wait for you after each vote that widens its terms.',
  'fewer-people': () => 'Revocations and erasures will reach further spellings, and some erasures must be repeated.',
  'long-texts': () => 'Stored texts of more than 128 characters may have given wrong answers.',
  'owners-plugin': () => 'Owners need the new plugin together with this chart.',
  'network-masters': (facts) => reachMastersAnywhere(facts) && "Slices reach the masters' port at any address.",
  'network-proxy': (facts) =>
    facts.slices !== undefined && ofAgent(facts, 'SCS_PROXY') !== '' && "Pods reach the proxy's port at any address.",
  'journal-claims': (facts) =>
    ofAgent(facts, 'SCS_JOURNAL_CLAIMS') === 'false' && "The chart makes no claims for the Vaults' journals.",
  'sponsor-certificate': ({ pods }) =>
    !podsOf(pods, 'scs-sponsor').every(hasOwnCertificate) && "The sponsor holds the enterprise's TLS key.",
};
