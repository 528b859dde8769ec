/** A cluster of two nodes in network namespaces, whose NetworkPolicies kube-router enforces. */
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { findIn, pathFolders } from '../../scripts/host/programs.ts';
import { stateFolder } from '../../scripts/testing/cluster-folders.ts';
import { serviceRange } from '../components.ts';
import { logFile } from '../daemon.ts';
import { firstNode, secondNode } from '../node-config.ts';
import { ensurePki } from '../pki/pki.ts';
import { missingPackages } from '../../scripts/host/needs.mjs';
import { ensureSystemPrograms } from '../tools/debian.ts';
import { components, ensureComponents, ensureKubectl, ensureKubeRouter } from '../tools/tools.ts';
import { publicAddress } from './internet.ts';
import { Namespace } from './namespace.ts';

/** A small site starts only its first node, and has no load balancers. */
export type SiteSize = 'small' | 'full';

/** Installs what sites need, which they can't from within their namespaces. */
export const ensureSiteTools = async (): Promise<void> => {
  const missing = ['ipset', 'iptables'].filter((name) => findIn(pathFolders(), name) === undefined);
  await ensureSystemPrograms([...missingPackages(), ...missing]);
  await ensureComponents(components);
  await ensureKubeRouter();
};

export class Site implements AsyncDisposable {
  readonly name: string;
  readonly kubeconfig: string;
  /** The first node has the API server, and the way to other sites. */
  readonly nodes: readonly [Namespace, Namespace];
  private constructor(name: string, nodes: readonly [Namespace, Namespace]) {
    this.name = name;
    this.kubeconfig = join(stateFolder(name), 'kubeconfig');
    this.nodes = nodes;
  }

  static async make(name: string): Promise<Site> {
    const first = await Namespace.make();
    const second = await Namespace.make();
    await first.ip(
      `link add nodes type veth peer name nodes netns ${second.pid}`,
      `address add ${firstNode.address}/32 dev nodes`,
      'link set nodes up',
      `route add ${secondNode.podRange} via ${secondNode.address} dev nodes onlink`,
    );
    await second.ip(
      `address add ${secondNode.address}/32 dev nodes`,
      'link set nodes up',
      `route add default via ${firstNode.address} dev nodes onlink`,
      `route add unreachable ${secondNode.podRange}`,
    );
    return new Site(name, [first, second]);
  }

  /** The first node needs a default route by now, or it can't reach Services. */
  async start(size: SiteSize): Promise<void> {
    const [first, second] = this.nodes;
    await this.#down();
    ensurePki(stateFolder(this.name), [firstNode.address, '10.96.0.1', publicAddress]);
    await this.#cluster('up', '--name', this.name);
    await this.#enforcePolicies(first, firstNode.name);
    if (size === 'small') return;
    await second.run(process.execPath, join(import.meta.dirname, 'second-node.ts'), this.name);
    const wait = [await ensureKubectl(), '--kubeconfig', this.kubeconfig, 'wait', '--timeout=5m'];
    for (const what of ['create', 'condition=Ready'])
      await first.run(...wait, `node/${secondNode.name}`, `--for=${what}`);
    await this.#enforcePolicies(second, secondNode.name);
    this.#daemon(first, 'load-balancers', [
      process.execPath,
      join(import.meta.dirname, 'load-balancers.ts'),
      this.kubeconfig,
    ]);
  }

  async #enforcePolicies(node: Namespace, name: string): Promise<void> {
    this.#daemon(node, `kube-router-${name}`, [
      await ensureKubeRouter(),
      '--run-router=false',
      '--run-service-proxy=false',
      '--enable-cni=false',
      `--kubeconfig=${this.kubeconfig}`,
      `--hostname-override=${name}`,
      `--service-cluster-ip-range=${serviceRange}`,
    ]);
  }

  #daemon(node: Namespace, name: string, command: readonly string[]): void {
    const log = openSync(logFile(stateFolder(this.name), name), 'a');
    node.start(command, ['ignore', log, log]);
    closeSync(log);
  }
  #cluster(...args: readonly string[]): Promise<string> {
    return this.nodes[0].run(process.execPath, join(import.meta.dirname, '../cluster.ts'), ...args);
  }
  /** The second node has a state folder of its own, under the name `NAME-2`. */
  async #down(): Promise<void> {
    for (const name of [`${this.name}-2`, this.name]) await this.#cluster('down', '--purge', '--name', name);
  }
  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#down();
    } finally {
      for (const node of this.nodes) node[Symbol.dispose]();
    }
  }
}
