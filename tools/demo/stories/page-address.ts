/** Where the reader opens Ann's page. */
import { join } from 'node:path';
import type { DemoGroup } from '../group.ts';

export const RETAILER = 'alder';
export const PAGE_SERVICE = 'vault-shoppers-rights';
export const PAGE_SECRET = 'rights-tls';
export const KEY_FILE = 'ann-key.txt';

export const pageDirections = (host: string, { folder }: DemoGroup): string =>
  `Ann's page is at https://${host}/ while the cluster runs.
Accept the demo's own certificate, choose "Use my key file", and pick ${join(folder, KEY_FILE)}`;
