/**
 * All that the manual expects to exist: a cluster with confidential machines, the makers' services,
 * Aptos' testnet with its CLI, and a release. Each is a fake on this machine, apart from the cluster.
 */
import { once } from 'node:events';
import { cpSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { CHAIN_IDS } from '@scs/cli/internal/genesis/chain-ids.ts';
import { startVendorServices } from '@scs/proto/testing/vendor-services.ts';
import { attestTdx } from '@scs/protocol/testing/enclaves/tdx.ts';
import { startDevnet } from '../../../contracts/devnet/testing/devnet.ts';
import { Gateway } from '../../../contracts/devnet/testing/gateway.ts';
import { down, ensureHelm, ensureKubectl, loadImages, up, type Cluster } from '../../../tools/cluster/cluster.ts';
import { writeKataTools } from '../../../tools/cluster/kata/genpolicy.ts';
import { installKata } from '../../../tools/cluster/kata/install.ts';
import { aGenoa, snpProcessor, tdxProcessor } from '../../../tools/cluster/kata/processors.ts';
import { firstNode } from '../../../tools/cluster/node-config.ts';
import { layoutOf } from '../../../tools/cluster/processes/layout.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import type { Reader } from '../../group/seats-page.ts';
import { FAKE_CLI } from '../network/fake-aptos-cli.ts';
import { REGISTRY, writeRelease } from './release.ts';

const CLUSTER = 'hardware-manual-test';
/** To a pod, 127.0.0.1 is the pod itself. */
const HOST = '127.0.0.2';
const SCRIPT_MS = 15 * 60_000;

export interface Party extends Reader {
  /** The shell's variables. */
  readonly variables: Record<string, string>;
}

/** Returns a URL at which pods reach a server on this machine's loopback. */
const openToPods = async (stack: AsyncDisposableStack, { folder }: Cluster, url: string): Promise<string> => {
  const { hostname, port } = new URL(url);
  const server = createServer((socket) => pipeline(socket, connect(Number(port), hostname), socket, () => undefined));
  await once(server.listen(join(layoutOf(folder).network, `${HOST}:${port}`)), 'listening');
  stack.defer(() => void server.close());
  return url.replace(hostname, HOST);
};

const startTestnet = async (stack: AsyncDisposableStack, cluster: Cluster) => {
  const devnet = await startDevnet({ chainId: CHAIN_IDS.testnet });
  stack.defer(devnet.stop);
  const gateway = stack.use(await new Gateway(devnet).listen(0, HOST));
  gateway.gitHash = 'aptos';
  return { aptos: devnet.aptos, url: await openToPods(stack, cluster, gateway.url) };
};

/** `run` returns both of a script's streams. The plugin's folder is on the PATH before it is unpacked. */
const aParty = (folder: string, tools: readonly string[], given: Readonly<Record<string, string>>): Party => {
  const PATH = [join(folder, 'bin'), folder, ...tools, '/usr/bin', '/bin'].join(':');
  const variables = { HOME: folder, PATH, ...given };
  const run = async (script: string): Promise<string> => {
    const options = { cwd: folder, env: variables, timeoutMs: SCRIPT_MS };
    const { code, stdout } = await tryRun('bash', ['-eu', '-o', 'pipefail', '-c', `exec 2>&1\n${script}`], options);
    if (code !== 0) throw new Error(`${script}\n${stdout}`);
    return stdout;
  };
  return { folder, variables, run };
};

export const startSite = async (stack: AsyncDisposableStack) => {
  const root = stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-hardware-'))).path;
  const [release, kataTools] = [join(root, 'release'), join(root, 'kata')];
  const images = await writeRelease(release);
  writeKataTools(kataTools);
  const tools = [
    kataTools,
    ...[await ensureKubectl(), await ensureHelm(), process.execPath].map((path) => dirname(path)),
  ];

  await down({ name: CLUSTER, purge: true });
  stack.defer(() => down({ name: CLUSTER, purge: true }));
  const cluster = await up({ name: CLUSTER, pods: 'processes' });
  await loadImages(images, CLUSTER);
  const chip = aGenoa();
  const hosts = {
    snp: stack.use(await installKata(cluster, snpProcessor(chip))),
    tdx: stack.use(await installKata(cluster, tdxProcessor())),
  };
  const chips = [{ ...chip, revocation: chip.emptyRevocation }];
  const vendors = stack.use(await startVendorServices({ chips, quotes: [attestTdx('00'.repeat(64))] }));
  const testnet = await startTestnet(stack, cluster);

  const party = (NAME: string, variables: Readonly<Record<string, string>> = {}): Party => {
    const folder = join(root, NAME);
    cpSync(release, folder, { recursive: true });
    writeFileSync(join(folder, 'aptos'), FAKE_CLI, { mode: 0o755 });
    return aParty(folder, tools, { NAME, REGISTRY, NODE: testnet.url, OWN_NODE: testnet.url, ...variables });
  };
  const inCluster = { KUBECONFIG: cluster.kubeconfig, NODE_NAME: firstNode.name };
  return {
    release,
    images,
    kataTools,
    hosts,
    /** AMD's and Intel's services. Without these mirrors, the plugin would ask the real ones. */
    mirrors: { plugin: vendors.url, pods: await openToPods(stack, cluster, vendors.url) },
    testnet,
    // All share one cluster, so the group needs no public name.
    operator: party('operator', { ...inCluster, DOMAIN: '' }),
    institute: party('institute'),
    alder: party('alder', { ...inCluster, CLASS: 'kata-qemu-snp' }),
    birch: party('birch', { ...inCluster, CLASS: 'kata-qemu-tdx' }),
  };
};
export type Site = Awaited<ReturnType<typeof startSite>>;
