/** The tour's last output: where the reader opens Ann's page. */
import { join } from 'node:path';
import type { DemoScenario } from '../scenario.ts';

export const RETAILER = 'alder';
export const PAGE_SERVICE = 'service/vault-shoppers-rights';
export const PAGE_SECRET = 'rights-tls';
export const KEY_FILE = 'ann-key.txt';
const FORWARDED_PORT = 18_443;

/** Only the embedded cluster's Services are reachable from this machine without a port-forward. */
export const pageAddress = async (
  { kubectl, kubeconfig, group }: DemoScenario,
  isEmbedded: boolean,
): Promise<string> => {
  const signIn = `Accept the demo's own certificate, choose "Use my key file", and pick ${join(group.folder, KEY_FILE)}`;
  if (isEmbedded)
    return `https://${await kubectl('get', PAGE_SERVICE, '-n', RETAILER, '-o=jsonpath={.spec.clusterIP}')}/\n${signIn}`;
  const forward = `kubectl --kubeconfig ${kubeconfig} -n ${RETAILER} port-forward ${PAGE_SERVICE} ${FORWARDED_PORT}:443`;
  return `https://localhost:${FORWARDED_PORT}/, while this runs: ${forward}\n${signIn}`;
};
