/** Connects a site with public addresses to one whose firewall blocks inbound connections. */
import { once } from 'node:events';
import { join } from 'node:path';
import { nodeAddress } from '../components.ts';
import { Namespace } from './namespace.ts';

/** The API server of the public site. Its load balancers have further addresses of this range. */
export const publicAddress = '198.51.100.1';
export const privateAddress = '192.168.50.2';
export const gatewayAddress = '192.168.50.1';
const natAddress = (host: number): string => `203.0.113.${host}/32`;

const FIREWALL = `table ip firewall {
  chain input { type filter hook input priority 0; iifname wire ct state != { established, related } drop; }
  chain forward { type filter hook forward priority 0; iifname wire ct state != { established, related } drop; }
  chain postrouting { type nat hook postrouting priority srcnat; oifname wire masquerade; }
}`;
const API_SERVER = `table ip public {
  chain prerouting { type nat hook prerouting priority dstnat; ip daddr ${publicAddress} tcp dport 6443 dnat to ${nodeAddress}; }
  chain output { type nat hook output priority -100; ip daddr ${publicAddress} tcp dport 6443 dnat to ${nodeAddress}; }
}`;

export interface Internet extends Disposable {
  readonly firewall: Namespace;
  /** Forwards nothing more, so the private site reaches only a proxy on the firewall itself. */
  closeOutbound(): Promise<void>;
  /** Sets the delay of each direction. */
  delay(milliseconds: number): Promise<void>;
  /** Drops every packet, without a word to either side. */
  cut(): Promise<void>;
  /** Ends a cut. The firewall comes back with another address, so no connection survives. */
  fix(): Promise<void>;
}

/**
 * Joins `outside` and `inside` through a NAT firewall, over a link that wire.py can delay or cut.
 */
export const connect = async (outside: Namespace, inside: Namespace): Promise<Internet> => {
  const firewall = await Namespace.make();
  const ends = [outside.pid, firewall.pid].map(String);
  const wire = firewall.start(['python3', join(import.meta.dirname, 'wire.py'), ...ends], ['pipe', 'pipe', 'inherit']);
  const acknowledged = async (): Promise<void> => {
    await once(wire.stdout!, 'readable');
    if (wire.stdout!.read() === null) throw new Error('wire.py has ended');
  };
  const commandWire = (line: string): Promise<void> => {
    wire.stdin!.write(`${line}\n`);
    return acknowledged();
  };
  await acknowledged();
  let host = 1;
  await outside.ip(`address add ${publicAddress}/32 dev wire`, 'link set wire up', 'route add default dev wire');
  await outside.run('nft', API_SERVER);
  await firewall.ip(
    `address add ${natAddress(host)} dev wire`,
    'link set wire up',
    'route add 198.51.100.0/24 dev wire',
    `link add lan type veth peer name lan netns ${inside.pid}`,
    `address add ${gatewayAddress}/24 dev lan`,
    'link set lan up',
  );
  await firewall.run('nft', FIREWALL);
  await inside.ip(
    `address add ${privateAddress}/24 dev lan`,
    'link set lan up',
    `route add default via ${gatewayAddress}`,
  );
  return {
    firewall,
    closeOutbound: async () => {
      await firewall.run('nft', 'add rule ip firewall forward drop');
    },
    delay: (milliseconds) => commandWire(String(milliseconds)),
    cut: () => commandWire('cut'),
    fix: async () => {
      await firewall.ip(
        `address add ${natAddress(host + 1)} dev wire`,
        `address delete ${natAddress(host++)} dev wire`,
      );
      await commandWire('0');
    },
    [Symbol.dispose]: () => firewall[Symbol.dispose](),
  };
};
