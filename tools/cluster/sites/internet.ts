/**
 * Connects a site with public addresses to one whose firewall blocks inbound connections. Each box
 * is a network namespace, and each link is named as its interfaces are:
 *
 *   [public site] --- wire --- [NAT firewall] --- lan --- [private site]
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { python3 } from '../../scripts/host/interpreter.ts';
import { nodeAddress } from '../components.ts';
import { Namespace } from './namespace.ts';

/** The API server of the public site. Its load balancers have further addresses of this range. */
export const publicAddress = '198.51.100.1';
export const privateAddress = '192.168.50.2';
export const gatewayAddress = '192.168.50.1';
/** The firewall's address on the wire. */
const natAddress = (host: number): string => `203.0.113.${host}/32`;
const FIRST_NAT_HOST = 1;

/** These nftables rules let in only replies, and hide the private site behind the NAT address. */
const FIREWALL_RULES = `table ip firewall {
  chain input { type filter hook input priority 0; iifname wire ct state != { established, related } drop; }
  chain forward { type filter hook forward priority 0; iifname wire ct state != { established, related } drop; }
  chain postrouting { type nat hook postrouting priority srcnat; oifname wire masquerade; }
}`;
/** These rules forward the public address to the API server. */
const API_SERVER_RULES = `table ip public {
  chain prerouting { type nat hook prerouting priority dstnat; ip daddr ${publicAddress} tcp dport 6443 dnat to ${nodeAddress}; }
  chain output { type nat hook output priority -100; ip daddr ${publicAddress} tcp dport 6443 dnat to ${nodeAddress}; }
}`;

export interface Internet extends Disposable {
  readonly firewall: Namespace;
  /** Forwards nothing more, so the private site reaches only a proxy on the firewall itself. */
  closeOutbound(): Promise<void>;
  /** Routes a public address to the private site, and lets connections to one port in. */
  openInbound(address: string, port: number): Promise<void>;
  /** Sets the delay of each direction. */
  delay(milliseconds: number): Promise<void>;
  /** Drops every packet, without a word to either side. */
  cut(): Promise<void>;
  /** Ends a cut. The firewall comes back with another address, so no connection survives. */
  fix(): Promise<void>;
}

/** wire.py prints an empty line when it has started, and after each command. */
const waitForAcknowledgement = async (wire: ChildProcess): Promise<void> => {
  await once(wire.stdout!, 'readable');
  if (wire.stdout!.read() === null) throw new Error('wire.py has ended');
};

const startWire = async (outside: Namespace, firewall: Namespace): Promise<ChildProcess> => {
  const command = [python3(), join(import.meta.dirname, 'wire.py'), String(outside.pid), String(firewall.pid)];
  const wire = firewall.start(command, ['pipe', 'pipe', 'inherit']);
  await waitForAcknowledgement(wire);
  return wire;
};

const setWireDelay = (wire: ChildProcess, delayMs: number | 'cut'): Promise<void> => {
  wire.stdin!.write(`${delayMs}\n`);
  return waitForAcknowledgement(wire);
};

const configurePublicSite = async (outside: Namespace): Promise<void> => {
  await outside.ip(`address add ${publicAddress}/32 dev wire`, 'link set wire up', 'route add default dev wire');
  await outside.run('nft', API_SERVER_RULES);
};

const configureFirewall = async (firewall: Namespace, inside: Namespace): Promise<void> => {
  await firewall.ip(
    `address add ${natAddress(FIRST_NAT_HOST)} dev wire`,
    'link set wire up',
    'route add 198.51.100.0/24 dev wire',
    `link add lan type veth peer name lan netns ${inside.pid}`,
    `address add ${gatewayAddress}/24 dev lan`,
    'link set lan up',
  );
  await firewall.run('nft', FIREWALL_RULES);
};

const configurePrivateSite = (inside: Namespace): Promise<void> =>
  inside.ip(`address add ${privateAddress}/24 dev lan`, 'link set lan up', `route add default via ${gatewayAddress}`);

/** Joins the public site `outside` and the private site `inside`. */
export const connect = async (outside: Namespace, inside: Namespace): Promise<Internet> => {
  const firewall = await Namespace.make();
  const wire = await startWire(outside, firewall);
  await configurePublicSite(outside);
  await configureFirewall(firewall, inside);
  await configurePrivateSite(inside);

  let natHost = FIRST_NAT_HOST;
  return {
    firewall,
    closeOutbound: async () => {
      await firewall.run('nft', 'add rule ip firewall forward drop');
    },
    openInbound: async (address, port) => {
      await firewall.ip(`route add ${address}/32 via ${privateAddress}`);
      await firewall.run('nft', `insert rule ip firewall forward ip daddr ${address} tcp dport ${port} accept`);
    },
    delay: (milliseconds) => setWireDelay(wire, milliseconds),
    cut: () => setWireDelay(wire, 'cut'),
    fix: async () => {
      const oldAddress = natAddress(natHost);
      natHost += 1;
      await firewall.ip(`address add ${natAddress(natHost)} dev wire`, `address delete ${oldAddress} dev wire`);
      await setWireDelay(wire, 0);
    },
    [Symbol.dispose]: () => firewall[Symbol.dispose](),
  };
};
