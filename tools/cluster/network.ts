import { readFileSync, writeFileSync } from 'node:fs';
import { nodeAddress, podRange } from './components.ts';
import { closeFirewall, openFirewall } from './firewall.ts';
import { tryRun, run } from '../scripts/host/run.ts';

/**
 * The node's interface: a bridge without ports, whose address the API server and the kubelet listen
 * on.
 */
const interfaceName = 'scs0';
/** The nftables table that masquerades pod traffic leaving the machine. */
const tableName = 'scs-cluster';
const forwardingFile = '/proc/sys/net/ipv4/ip_forward';

const table = `table ip ${tableName} {
  chain postrouting {
    type nat hook postrouting priority srcnat;
    ip saddr ${podRange} ip daddr != ${podRange} masquerade
  }
}
`;

/**
 * A fallback route. Without it, packets to a deleted pod would leave the machine, and another host
 * might answer.
 */
const unreachableRoute = ['unreachable', podRange, 'metric', '4294967295'];

/**
 * The kernel removes a dead pod's interface only after a delay. Until then its route remains, and
 * makes a new pod with the same address unreachable.
 */
const removePodInterfaces = async (): Promise<void> => {
  const routes = JSON.parse(await run('ip', ['-json', 'route', 'show', 'root', podRange])) as {
    dst: string;
    dev?: string;
  }[];
  for (const { dst, dev } of routes)
    if (!dst.includes('/') && dev?.startsWith('veth')) await tryRun('ip', ['link', 'delete', dev]);
};

export const interfaceExists = async (): Promise<boolean> =>
  (await tryRun('ip', ['link', 'show', interfaceName])).code === 0;

/**
 * Makes interface and table and switches forwarding on. Returns the forwarding setting found
 * before, for `removeNetwork`.
 */
export const makeNetwork = async (): Promise<string> => {
  if (!(await interfaceExists())) await run('ip', ['link', 'add', interfaceName, 'type', 'bridge']);
  await run('ip', ['address', 'replace', `${nodeAddress}/32`, 'dev', interfaceName]);
  await run('ip', ['link', 'set', interfaceName, 'up']);
  await removePodInterfaces();
  await run('ip', ['route', 'replace', ...unreachableRoute]);
  const before = readFileSync(forwardingFile, 'utf8').trim();
  writeFileSync(forwardingFile, '1\n');
  await tryRun('nft', ['delete', 'table', 'ip', tableName]);
  await run('nft', ['-f', '-'], { input: table });
  await openFirewall();
  return before;
};

/** A separate table for network partitions in tests. It is removed with the cluster. */
const partitionName = 'scs-partition';
/**
 * Packets between one pod and others are dropped, both ways; those of connections that exist too.
 * The node still reaches all of them.
 */
export const partitionTable = (pod: string, others: readonly string[]): string => `table ip ${partitionName} {
  chain forward {
    type filter hook forward priority -10;
    ip saddr ${pod} ip daddr { ${others.join(', ')} } drop
    ip daddr ${pod} ip saddr { ${others.join(', ')} } drop
  }
}
`;
/** Partitions pods by address, replacing any earlier partition. */
export const partitionPods = async (pod: string, others: readonly string[]): Promise<void> => {
  await healPods();
  await run('nft', ['-f', '-'], { input: partitionTable(pod, others) });
};
/** Does nothing if there is no partition. */
export const healPods = async (): Promise<void> => void (await tryRun('nft', ['delete', 'table', 'ip', partitionName]));

/** Removes anything that `makeNetwork` and kube-proxy created. */
export const removeNetwork = async (forwardingBefore: string | undefined): Promise<void> => {
  await removePodInterfaces();
  await tryRun('ip', ['route', 'delete', ...unreachableRoute]);
  await tryRun('ip', ['link', 'delete', interfaceName]);
  for (const [family, name] of [
    ['ip', tableName],
    ['ip', partitionName],
    ['ip', 'kube-proxy'],
    ['ip6', 'kube-proxy'],
  ] as const) {
    await tryRun('nft', ['delete', 'table', family, name]);
  }
  await closeFirewall();
  if (forwardingBefore === '0') writeFileSync(forwardingFile, '0\n');
};
