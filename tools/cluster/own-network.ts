/** Lets a cluster run beside another, whose addresses and interface have the same names. */
import { readlinkSync } from 'node:fs';
import { serviceRange } from './components.ts';

/** A connection to a Service needs some route before kube-proxy's rules can redirect it. */
const SET_UP = `ip link set lo up
ip link add services type bridge
ip link set services up
ip route add ${serviceRange} dev services
exec "$@"`;

/**
 * The words that run a command in a new network namespace. Nothing there reaches the machine's
 * network, and the namespace ends with the last process in it.
 */
export const IN_OWN_NETWORK: readonly string[] = ['unshare', '--net', 'sh', '-ec', SET_UP, 'sh'];

/** Identifies this process's network namespace, as in `net:[4026531840]`. */
export const currentNetwork = (): string => readlinkSync('/proc/self/ns/net');
