/** Does what the guide leaves to the network's administrators: proxies, names and the firewall. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeAddress } from '../../../tools/cluster/components.ts';
import { gatewayAddress, publicAddress, type Internet } from '../../../tools/cluster/sites/internet.ts';
import type { Namespace } from '../../../tools/cluster/sites/namespace.ts';
import { haproxyCommand, proxyUrl, squidCommand } from '../../../tools/cluster/sites/proxies.ts';
import type { Parties } from './page.ts';
import type { Party } from './party.ts';

const DOMAIN = 'study.example';
/** Each site has a Squid. Only these know the group's address, so no program can go around them. */
export const PROXIES = { outside: `${nodeAddress}:3128`, inside: `${gatewayAddress}:3128` };

const serve = async (place: Namespace, command: readonly string[], address: string): Promise<void> => {
  place.start(command, 'inherit');
  const connects = `: 2> /dev/null < /dev/tcp/${address.replace(':', '/')}`;
  await place.run('timeout', '120', 'bash', '-c', `until ${connects}; do sleep 1; done`);
};

export const putBehindProxies = async (parties: Parties, internet: Internet): Promise<void> => {
  const { operator, cedar, institute } = parties;
  const allowed = { domain: DOMAIN, host: publicAddress, port: 443 };
  const startSquid = async (place: Namespace, { folder }: Party, listen: string): Promise<void> =>
    serve(place, await squidCommand({ folder: join(folder, '../squid'), listen, allowed }), listen);
  await startSquid(operator.site.nodes[0], operator, PROXIES.outside);
  await startSquid(internet.firewall, cedar, PROXIES.inside);
  await internet.closeOutbound();
  for (const party of Object.values(parties)) {
    const proxy = proxyUrl(party === cedar ? PROXIES.inside : PROXIES.outside);
    await party.run(`export DOMAIN=${DOMAIN} HTTPS_PROXY=${proxy} NO_PROXY=${nodeAddress}`);
  }
  // The analyst has no cluster.
  await institute.run('unset KUBECONFIG');
};

/** The Squids reach it from the sites' own networks. */
export const startHaproxy = async ({ site, folder }: Party): Promise<void> => {
  writeFileSync(join(folder, 'members.acl'), '10.0.0.0/8\n192.168.0.0/16\n198.51.100.0/24\n203.0.113.0/24\n');
  await serve(site.nodes[0], await haproxyCommand(join(folder, 'haproxy.cfg')), `${publicAddress}:443`);
};
