/** Says where the process node keeps what. Only their owner can enter these folders. */
import { lstatSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';

export const NODE_ADDRESS = '127.0.0.1';
export const KUBELET_PORT = 10_250;
/** Every process of a pod has the cluster's folder in this variable, by which `down` finds it. */
export const POD_MARK = 'POD_CLUSTER';

export interface NodeLayout {
  /** The cluster's state folder. */
  readonly folder: string;
  /** A folder in memory. Its path is short enough for Unix sockets. */
  readonly memory: string;
  /** The folder of the pods' sockets, and of the Services' links to them. */
  readonly network: string;
  /** The socket through which the API server reaches the node and its pods. */
  readonly tunnel: string;
  /** The module that each pod's process loads first. */
  readonly preload: string;
}

export const memoryLink = (folder: string): string => join(folder, 'memory');

export const layoutOf = (folder: string): NodeLayout => {
  const memory = readlinkSync(memoryLink(folder));
  return {
    folder,
    memory,
    network: join(memory, 'net'),
    tunnel: join(memory, 'tunnel'),
    preload: join(folder, 'pod-network.mjs'),
  };
};

/** A reboot or the user's last logout empties /dev/shm, and anybody may then take the name. */
export const ownsMemory = ({ memory }: NodeLayout): boolean =>
  lstatSync(memory, { throwIfNoEntry: false })?.uid === process.getuid!();
