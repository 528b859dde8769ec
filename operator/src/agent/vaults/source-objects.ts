/**
 * The extra parts for a Vault's databases and catalogs: passwords and egress. None of them is in
 * the pod's template, so a source can be added or changed while the Vault runs (ADR 0076).
 */
import { hash } from 'node:crypto';
import { kindOfSource, VaultSpec, type Vault } from '@scs/protocol/resources';
import type { Cluster } from '../../kube/client.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Secret } from '../../kube/objects.ts';
import { sameJson } from '../../kube/same-json.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { tcp } from '../pod-parts.ts';

/** The keys that the agent copies. It copies no others, whichever Secret a manifest names. */
const ENTRIES = ['username', 'password', 'token', 'ca.crt'];
/**
 * A Secret must carry this label to be copied. Otherwise whoever may write a Vault could have any
 * password sent to their host.
 */
const OPT_IN = 'scp.symphony.foundation/source';
export const sourceSecretName = (vaultObject: string): string => `${vaultObject}-sources`;

/** The Vault reports the same digest of the sources that it has taken up. */
export const sourcesDigest = ({ spec }: Vault): string => hash('sha256', JSON.stringify(VaultSpec.parse(spec).sources));

export const databaseEgress = ({ sources = [] }: Partial<VaultSpec>): readonly object[] => {
  const ports = new Set(sources.flatMap((source) => kindOfSource(source)?.ports(source) ?? []));
  return ports.size === 0 ? [] : [{ ports: [...ports].toSorted((a, b) => a - b).map(tcp) }];
};

/**
 * Copies the sources' credentials into the one Secret that the pod mounts, as `SECRET.password`
 * and so on. Returns the reason if a source will lack them.
 */
export const ensureSourceSecret = async (
  cluster: Pick<Cluster, 'get' | 'create' | 'replace'>,
  { spec }: Vault,
  metadata: Secret['metadata'],
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { namespace, name: mountedName } = metadata;
  const get = (name: string) => cluster.get<Secret>({ kind: kinds.Secret, namespace: namespace!, name }, { signal });
  const data: Record<string, string> = {};
  const { sources } = VaultSpec.parse(spec);
  const names = new Set(sources.flatMap((source) => kindOfSource(source)?.secret(source) ?? []));
  for (const name of names) {
    const secret = await get(name);
    if (secret?.metadata.labels?.[OPT_IN] !== 'true') continue;
    for (const [entry, value] of Object.entries(secret.data ?? {}))
      if (ENTRIES.includes(entry)) data[`${name}.${entry}`] = value;
  }
  const mounted = await get(mountedName);
  const wanted: Secret = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', data };
  if (!mounted && names.size > 0) await cluster.create(wanted, { signal });
  if (mounted && mounted.metadata.labels?.['app.kubernetes.io/managed-by'] !== 'scs-agent') {
    const message = `The agent needs the name ${mountedName} for a Secret of its own. Give yours another name.`;
    return names.size === 0 ? undefined : { reason: 'ObjectRefused', message };
  }
  if (mounted && !sameJson(mounted.data ?? {}, data))
    await cluster.replace({ ...wanted, metadata: mounted.metadata }, { signal });
  const lacking = [...names].find(
    (name) => !(`${name}.token` in data || (`${name}.username` in data && `${name}.password` in data)),
  );
  if (lacking === undefined) return undefined;
  return {
    reason: 'SecretMissing',
    message: `spec.sources names Secret ${lacking}, which needs a username and a password, or a catalog's token, and the label ${OPT_IN}=true in namespace ${namespace}. Make or label it; the Vault reads the source by itself then.`,
  };
};
