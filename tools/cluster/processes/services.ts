/** Does the work of kube-proxy and CoreDNS, with the symbolic links that pod-network.ts follows. */
import { readdirSync, readlinkSync, renameSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { V1EndpointSlice, V1Service } from '@kubernetes/client-node';

/** Each link's target, by the link's name. */
type Links = Map<string, string>;

const belongsTo = ({ metadata }: V1EndpointSlice, service: V1Service): boolean =>
  metadata?.namespace === service.metadata?.namespace &&
  metadata?.labels?.['kubernetes.io/service-name'] === service.metadata?.name;

const firstReadyAddress = ({ endpoints }: V1EndpointSlice): string | undefined =>
  endpoints?.find(({ conditions }) => conditions?.ready)?.addresses[0];

/** A Service leads to one of its ready pods. */
export const serviceLinks = (services: readonly V1Service[], slices: readonly V1EndpointSlice[]): Links => {
  const links: Links = new Map();
  for (const service of services) {
    const name = `${service.metadata?.name}.${service.metadata?.namespace}.svc`;
    const { clusterIP, ports = [] } = service.spec ?? {};
    const slice = slices.find((one) => belongsTo(one, service) && firstReadyAddress(one) !== undefined);
    const pod = slice && firstReadyAddress(slice);
    const isHeadless = clusterIP === 'None';
    const address = isHeadless ? pod : clusterIP;
    if (address) links.set(name, address);
    if (isHeadless) continue;
    for (const { name: portName = '', port } of ports) {
      const target = slice?.ports?.find((one) => one.name === portName);
      if (target) links.set(`${clusterIP}:${port}`, `${pod}:${target.port}`);
    }
  }
  return links;
};

/** Makes these the only links in the folder. A link changes without a moment of absence. */
export const writeLinks = (network: string, wanted: Links): void => {
  const links = readdirSync(network, { withFileTypes: true }).filter((entry) => entry.isSymbolicLink());
  const present: Links = new Map(links.map(({ name }) => [name, readlinkSync(join(network, name))]));
  for (const name of present.keys()) if (!wanted.has(name)) unlinkSync(join(network, name));
  for (const [name, target] of wanted) {
    if (present.get(name) === target) continue;
    symlinkSync(target, join(network, '.new'));
    renameSync(join(network, '.new'), join(network, name));
  }
};
