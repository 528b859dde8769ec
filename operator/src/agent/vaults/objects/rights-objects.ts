/**
 * The extra parts for a Vault that serves its subjects over HTTPS (rule C4): port, certificate,
 * Service and network policy rules.
 */
import { SPONSOR_PORT } from '@scs/protocol/economy';
import type { Vault, VaultSpec } from '@scs/protocol/resources';
import type { AgentConfig } from '../../config.ts';
import { tcp } from '../../pod-parts.ts';

export const RIGHTS_PORT = 8443;
export const rightsObjectName = (vault: string): string => `vault-${vault}-rights`;

/** Removes `rights` from the spec unless the agent's installation allows them. */
export const withAllowedRights = (vault: Vault, { subjectRights }: Pick<AgentConfig, 'subjectRights'>): Vault => {
  if (subjectRights) return vault;
  const { rights: _notAllowed, ...spec } = vault.spec;
  return { ...vault, spec };
};

const TO_SPONSOR = {
  to: [{ podSelector: { matchLabels: { 'app.kubernetes.io/name': 'scs-sponsor' } } }],
  ports: [tcp(SPONSOR_PORT)],
};

type Rights = NonNullable<VaultSpec['rights']>;

/** `name` is the volume's. */
interface MountedSecret {
  readonly name: string;
  readonly secretName: string;
  readonly items?: { key: string; path: string }[];
}

/** The Vault gets the sponsor's certificate, and not its key. */
const SPONSOR_CERTIFICATE: MountedSecret = {
  name: 'sponsor-tls',
  secretName: 'scs-sponsor-tls',
  items: [{ key: 'tls.crt', path: 'tls.crt' }],
};

const secretsOf = ({ tlsSecret, oidc }: Rights): MountedSecret[] => {
  const clientSecret = oidc?.login?.clientSecret;
  const secrets: MountedSecret[] = [];
  if (tlsSecret !== undefined) secrets.push({ name: 'rights-tls', secretName: tlsSecret });
  if (clientSecret !== undefined) secrets.push({ name: 'rights-client', secretName: clientSecret });
  return secrets;
};

const httpsPortOf = (url: string): number => Number(new URL(url).port || 443);

/** Allows egress to the OIDC issuer's keys and, with a client secret, to its token endpoint. */
const issuerEgress = ({ oidc }: Rights): { ports: ReturnType<typeof tcp>[] }[] => {
  const { jwksUrl, login } = oidc ?? {};
  const ports = new Set<number>();
  if (jwksUrl) ports.add(httpsPortOf(jwksUrl));
  if (login?.clientSecret && login.tokenEndpoint) ports.add(httpsPortOf(login.tokenEndpoint));
  return ports.size === 0 ? [] : [{ ports: [...ports].map(tcp) }];
};

/** Returns parts of the pod and its network policy. All are empty without `rights`. */
export const rightsParts = ({ rights }: Pick<VaultSpec, 'rights'>, sponsor?: string) => {
  if (!rights) return { env: [], ports: [], mounts: [], volumes: [], ingress: [], egress: [] };
  const secrets = [...secretsOf(rights), ...(sponsor ? [SPONSOR_CERTIFICATE] : [])];
  const sponsorEgress = sponsor ? [TO_SPONSOR] : [];
  return {
    env: sponsor ? [{ name: 'SCS_SPONSOR', value: sponsor }] : [],
    ports: [{ name: 'rights', containerPort: RIGHTS_PORT }],
    mounts: secrets.map(({ name }) => ({ name, mountPath: `/etc/scs/${name}`, readOnly: true })),
    // The Secrets are optional, so that the Vault serves tasks before they exist.
    volumes: secrets.map(({ name, ...secret }) => ({
      name,
      secret: { ...secret, defaultMode: 0o440, optional: true },
    })),
    ingress: [{ ports: [tcp(RIGHTS_PORT)] }],
    egress: [...issuerEgress(rights), ...sponsorEgress],
  };
};

export const rightsServiceSpec = (
  selector: Readonly<Record<string, string>>,
  type: AgentConfig['rightsServiceType'],
) => ({
  type,
  selector: { ...selector },
  ports: [{ name: 'https', port: 443, targetPort: 'rights', protocol: 'TCP' }],
  // Subjects must be able to revoke or erase even while the volume is full or a source is loading.
  publishNotReadyAddresses: true,
  // The Vault limits connections per client address, so it must see that address. A NodePort keeps
  // serving on every node, which hides it.
  ...(type === 'LoadBalancer' && { externalTrafficPolicy: 'Local' as const }),
});
