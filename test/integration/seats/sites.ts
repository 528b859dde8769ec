/**
 * Operators with a cluster each, whose pods run as processes. Such a pod reaches only the sockets
 * in its cluster's folder, so relays there stand for the internet.
 */
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempDisposableSync, readlinkSync } from 'node:fs';
import { connect, createServer, type ListenOptions, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { aRelease } from '@scs/cli/testing/a-release.ts';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { down, ensureHelm, ensureKubectl, loadImages, up, type Cluster } from '../../../tools/cluster/cluster.ts';
import { layoutOf } from '../../../tools/cluster/processes/layout.ts';
import { writeCachedPlugin } from '../../../tools/demo/bundles.ts';
import { buildImages, IMAGES } from '../../../tools/demo/cluster-under-test.ts';
import { repository, version } from '../../../tools/release/artefact.ts';
import { releaseKit } from '../../../tools/release/kit.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { writeYaml, type Reader } from '../../group/seats-page.ts';

/** To a pod, 127.0.0.1 is the pod itself. */
const HOST = '127.0.0.2';
const SCRIPT_MS = 15 * 60_000;

export const POLL = { timeout: 300_000, interval: 2_000 };
export const SITE_VALUES = { image: { master: IMAGES.master, devnet: IMAGES.devnet } };
export const GROUP = {
  name: 'partners',
  profile: 'simulation',
  catalogue: 'kit/examples/hospitals/tables.yaml',
  policy: { privacy: 'production' },
  chain: { network: 'devnet', holders: [{ address: `0x${'12'.repeat(32)}`, allocation: 1000 }] },
};

export interface Operator extends Reader {
  readonly cluster: Cluster;
}

/** The clusters get their images directly, so those of this release are placeholders. */
const writeRelease = async (folder: string): Promise<void> => {
  await aRelease(folder);
  await releaseKit(folder);
  await run('tar', ['-xzf', `scs-kit-${version}.tar.gz`], { cwd: folder });
  await run(await ensureHelm(), ['package', join(repository, 'charts/scs')], { cwd: folder });
  await writeCachedPlugin(join(folder, 'kubectl-symphony'), process.execPath);
};

const socketOf = ({ folder }: Cluster, address: string): string => join(layoutOf(folder).network, address);

export class Sites {
  readonly #stack = new AsyncDisposableStack();
  readonly #folder = this.#stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-seats-'))).path;
  readonly #release = join(this.#folder, 'release');
  readonly #clusters: Cluster[] = [];
  /** The open connections at each relay's socket. */
  readonly #connections = new Map<string, Set<Socket>>();
  readonly #cut = new Set<string>();

  /** Returns an operator for each name. */
  async start(...names: readonly string[]): Promise<Operator[]> {
    await writeRelease(this.#release);
    const { images } = await buildImages(['scs-agent', 'scs-vault', 'scs-executor', 'scs-reader']);
    const operators: Operator[] = [];
    for (const name of names) {
      await down({ name, purge: true });
      this.#stack.defer(() => down({ name, purge: true }));
      const cluster = await up({ name, pods: 'processes' });
      this.#clusters.push(cluster);
      await loadImages(images, name);
      const operator = { ...(await this.party(name, { KUBECONFIG: cluster.kubeconfig })), cluster };
      writeYaml(operator, 'site.yaml', SITE_VALUES);
      operators.push(operator);
    }
    return operators;
  }

  /** Returns somebody with a home and a copy of the release. */
  async party(name: string, variables: Readonly<Record<string, string>> = {}): Promise<Reader> {
    const folder = join(this.#folder, name);
    mkdirSync(folder);
    cpSync(this.#release, folder, { recursive: true });
    const tools = [await ensureKubectl(), await ensureHelm()].map((program) => dirname(program));
    const PATH = [this.#release, ...tools, '/usr/bin', '/bin'].join(':');
    const env = { HOME: folder, PATH, REGISTRY: 'registry.example/scs', ...variables };
    return {
      folder,
      run: (script) => run('bash', ['-e', '-o', 'pipefail', '-c', script], { cwd: folder, env, timeoutMs: SCRIPT_MS }),
    };
  }

  /** Returns an address at which all pods and parties reach a Service of an operator. */
  async expose({ cluster }: Operator, service: string, servicePort: number): Promise<string> {
    const { network } = layoutOf(cluster.folder);
    const relay = async (socket: Socket): Promise<void> => {
      const clusterIp = readlinkSync(join(network, `${service}.scs.svc`));
      await pipeline(socket, connect(join(network, `${clusterIp}:${servicePort}`)), socket);
    };
    const port = await freePort();
    const address = `${HOST}:${port}`;
    const places: ListenOptions[] = this.#clusters.map((caller) => ({ path: socketOf(caller, address) }));
    for (const place of [...places, { host: HOST, port }]) {
      const name = place.path ?? address;
      const open = new Set<Socket>();
      this.#connections.set(name, open);
      const server = createServer((socket) => {
        if (this.#cut.has(name)) return void socket.destroy();
        open.add(socket.once('close', () => open.delete(socket)));
        void relay(socket).catch(() => socket.destroy());
      });
      await once(server.listen(place), 'listening');
      this.#stack.defer(() => void server.close());
    }
    return address;
  }

  /** Closes the connections from an operator's pods to an address, and all new ones until `heal`. */
  cut({ cluster }: Operator, address: string): void {
    const name = socketOf(cluster, address);
    this.#cut.add(name);
    for (const socket of this.#connections.get(name)!) socket.destroy();
  }

  heal(): void {
    this.#cut.clear();
  }

  stop(): Promise<void> {
    return this.#stack.disposeAsync();
  }
}
