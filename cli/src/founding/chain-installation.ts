/** Tells the masters' chart its chain, and keeps a provider's key out of the values. */
import { SYSTEM_NAMESPACE, type GroupFile } from './group-file.ts';
import type { OwnHome } from './own-home.ts';

const SECRET = 'scs-chain-urls';

/** A URL with a user, or with more path than /v1, may hold a provider's API key. */
const mayHoldKey = (url: string): boolean => !/^https?:\/\/[^/@]+\/v1$/.test(url);
const portOf = (url: string): number =>
  Number(/^https?:\/\/[^/]*:(\d+)\//.exec(url)?.[1] ?? (url.startsWith('https:') ? 443 : 80));

/** The devnet runs beside master 0. */
const runsDevnet = ({ chain }: GroupFile, { masters }: OwnHome): boolean =>
  chain?.network === 'devnet' && masters.includes(0);

/** The plugin uses the first chain node of the operator's first master. */
export const pluginChainUrl = (group: GroupFile, home: OwnHome): string | undefined =>
  runsDevnet(group, home) ? undefined : group.chain?.urls?.[home.masters[0]!]?.split(',')[0];

export const chainInstallation = (
  group: GroupFile,
  home: OwnHome,
  warn: (line: string) => void,
): { readonly values: object; readonly secrets: readonly object[] } => {
  const { chain } = group;
  if (!chain) return { values: {}, secrets: [] };
  if (runsDevnet(group, home)) return { values: { simulation: true, devnet: { enabled: true } }, secrets: [] };
  const { urls = [] } = chain;
  const nodes = urls.flatMap((ofMaster) => ofMaster.split(','));
  if (!nodes.some(mayHoldKey)) return { values: { chain: { urls } }, secrets: [] };
  warn("Warning: if a node's URL holds a key, keep settings.yaml and the group's file out of Git.");
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: SECRET, namespace: SYSTEM_NAMESPACE },
    data: Object.fromEntries(urls.map((url, seat) => [`url-${seat}`, Buffer.from(url).toString('base64')])),
  };
  const urlsSecretPorts = [...new Set(nodes.map(portOf))];
  return { values: { chain: { urlsSecret: SECRET, urlsSecretPorts } }, secrets: [secret] };
};
