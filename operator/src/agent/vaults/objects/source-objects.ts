/**
 * The extra parts for a Vault's databases and catalogs: passwords and egress. None of them is in the pod's template, so
 * a source can be added or changed while the Vault runs (docs/design/imports.md, "Changing sources").
 */
import { hash } from 'node:crypto';
import { kindOfSource, VaultSpec, type Vault } from '@scs/protocol/resources';
import type { Cluster } from '../../../kube/client.ts';
import * as kinds from '../../../kube/kinds.ts';
import type { Secret } from '../../../kube/objects.ts';
import { sameJson } from '../../../kube/same-json.ts';
import type { Diagnosis } from '../../pod-diagnosis.ts';
import { tcp } from '../../pod-parts.ts';

/** The keys that the agent copies. It copies no others, whichever Secret a manifest names. */
const COPIED_KEYS = ['username', 'password', 'token', 'ca.crt'];
/**
 * A Secret must carry this label to be copied. Otherwise whoever may write a Vault could have any
 * password sent to their host.
 */
const OPT_IN_LABEL = 'scp.symphony.foundation/source';
export const sourceSecretName = (vaultObject: string): string => `${vaultObject}-sources`;

/** The Vault reports the same digest of the sources that it has taken up. */
export const sourcesDigest = ({ spec }: Vault): string => hash('sha256', JSON.stringify(VaultSpec.parse(spec).sources));

export const databaseEgress = ({ sources = [] }: Partial<VaultSpec>): readonly object[] => {
  const ports = new Set(sources.flatMap((source) => kindOfSource(source)?.ports(source) ?? []));
  return ports.size === 0 ? [] : [{ ports: [...ports].toSorted((a, b) => a - b).map(tcp) }];
};

/** Reads the named Secrets that have opted in. The result's keys are `SECRET.KEY`. */
const readCredentials = async (
  names: Iterable<string>,
  getSecret: (name: string) => Promise<Secret | undefined>,
): Promise<Record<string, string>> => {
  const credentials: Record<string, string> = {};
  for (const name of names) {
    const secret = await getSecret(name);
    if (secret?.metadata.labels?.[OPT_IN_LABEL] !== 'true') continue;
    for (const [key, value] of Object.entries(secret.data ?? {}))
      if (COPIED_KEYS.includes(key)) credentials[`${name}.${key}`] = value;
  }
  return credentials;
};

const hasLogin = (credentials: Record<string, string>, secretName: string): boolean => {
  const has = (key: string): boolean => `${secretName}.${key}` in credentials;
  return has('token') || (has('username') && has('password'));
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
  const getSecret = (name: string): Promise<Secret | undefined> =>
    cluster.get<Secret>({ kind: kinds.Secret, namespace: namespace!, name }, { signal });
  const { sources } = VaultSpec.parse(spec);
  const names = new Set(sources.flatMap((source) => kindOfSource(source)?.secret(source) ?? []));
  const credentials = await readCredentials(names, getSecret);

  const mounted = await getSecret(mountedName);
  const wanted: Secret = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', data: credentials };
  if (!mounted) {
    if (names.size > 0) await cluster.create(wanted, { signal });
  } else if (mounted.metadata.labels?.['app.kubernetes.io/managed-by'] !== 'scs-agent') {
    const message = `The agent needs the name ${mountedName} for a Secret of its own. Give yours another name.`;
    return names.size === 0 ? undefined : { reason: 'ObjectRefused', message };
  } else if (!sameJson(mounted.data ?? {}, credentials)) {
    await cluster.replace({ ...wanted, metadata: mounted.metadata }, { signal });
  }

  const lacking = [...names].find((name) => !hasLogin(credentials, name));
  if (lacking === undefined) return undefined;
  return {
    reason: 'SecretMissing',
    message: `spec.sources names Secret ${lacking}, which needs a username and a password, or a catalog's token, and the label ${OPT_IN_LABEL}=true in namespace ${namespace}. Make or label it; the Vault reads the source by itself then.`,
  };
};
