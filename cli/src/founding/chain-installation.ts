/** Tells the masters' chart its chain, and keeps a provider's key out of the values. */
import { SYSTEM_NAMESPACE, type GroupFile } from './group-file.ts';

const SECRET = 'scs-chain-urls';

/** A URL with a user, or with more path than /v1, may hold a provider's API key. */
const mayHoldKey = (url: string): boolean => !/^https?:\/\/[^/@]+\/v1$/.test(url);
/** The chart can't read a Secret's ports, and opens only this one. */
const isOnPort443 = (url: string): boolean => url.startsWith('https:') && URL.canParse(url) && new URL(url).port === '';

export const chainInstallation = (
  { chain }: GroupFile,
  warn: (line: string) => void,
): { readonly values: object; readonly secrets: readonly object[] } => {
  if (!chain) return { values: {}, secrets: [] };
  if (chain.network === 'devnet') return { values: { simulation: true, devnet: { enabled: true } }, secrets: [] };
  const { urls = [] } = chain;
  const nodes = urls.flatMap((ofMaster) => ofMaster.split(','));
  const inValues = { values: { chain: { urls } }, secrets: [] };
  if (!nodes.some(mayHoldKey)) return inValues;
  const fitsSecret = nodes.every(isOnPort443);
  const files = fitsSecret ? 'settings.yaml' : 'settings.yaml, values.yaml';
  warn(`Warning: if a node's URL holds a key, keep ${files} and the group's file out of Git.`);
  if (!fitsSecret) return inValues;
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: SECRET, namespace: SYSTEM_NAMESPACE },
    data: Object.fromEntries(urls.map((url, seat) => [`url-${seat}`, Buffer.from(url).toString('base64')])),
  };
  return { values: { chain: { urlsSecret: SECRET } }, secrets: [secret] };
};
