/**
 * An invited enterprise's site, in one process. The agent's checks, the sidecar and the plugin are
 * real. The site plays the processor, the node, the API server and the masters' certified records.
 */
import { hash } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { Server } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';
import { symphony, type CliRun } from '@scs/cli/testing/cli.ts';
import { notFound, testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { serveEvidence } from '@scs/enclave-sidecar/internal/attestation/evidence-server.ts';
import { readCheckEnvironment } from '@scs/enclave-sidecar/internal/config.ts';
import { readConfig } from '@scs/operator/internal/agent/config.ts';
import { StartChecks } from '@scs/operator/internal/agent/slices/start-checks.ts';
import { WarmPods } from '@scs/operator/internal/agent/slices/warm-pods.ts';
import type { Verdict } from '@scs/operator/internal/agent/slices/start-verdict.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { MemoryCluster } from '@scs/operator/internal/kube/testing/memory-cluster.ts';
import { proofField } from '@scs/operator/internal/master/projection/results/proof.ts';
import { authoritiesFor, bindServer, serverCredentials, serviceDefinition, VaultNode } from '@scs/proto';
import { attestationAgentReply } from '@scs/proto/testing/guest-evidence.ts';
import { certify, writeEnclaveFiles } from '@scs/proto/testing/parties.ts';
import { startVendorServices } from '@scs/proto/testing/vendor-services.ts';
import { asChip, type SnpReport } from '@scs/protocol/attestation';
import { encodeCanonical, hex, MerkleMap, NEWEST_PROTOCOL } from '@scs/protocol/core';
import { encodeGenesis, genesisDigest, type Policy } from '@scs/protocol/governance';
import type { Vault } from '@scs/protocol/resources';
import { A_SLICE, AN_HOUR, onHardware } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, PPID, TDX_ROOT, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { certificateOf } from '@scs/protocol/testing/log.ts';
import { close, guestAnnotations, listen } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';

export const NODE = 'node-1';
export const SNP_LABEL = 'feature.node.kubernetes.io/cpu-security.sev.snp.enabled';
/** A patched Turin. */
export const TURIN = testChip('c2'.repeat(8), 0x5100_0000_0403_0201n);
const PATCHED = { version: 5, cpuid: '1a0201', launchMitigations: 1n, currentMitigations: 1n };
const IMAGES = ['enclave-sidecar', 'executor'].map((name) => `registry.example/scs-${name}@sha256:${'ab'.repeat(32)}`);
const RULES = 'package agent_policy\ndefault ReadStreamRequest := false\n';

const certified = await certify({
  ...onHardware([TURIN.root, TDX_ROOT], ['c1'.repeat(64)]),
  protocolVersion: NEWEST_PROTOCOL,
});
const alder = certified.genesis.actors.find(({ name }) => name === 'alder')!;
/** No genesis lists an enterprise that was invited. */
const genesis = { ...certified.genesis, actors: certified.genesis.actors.filter((actor) => actor !== alder) };
const parties = { ...certified, genesis, genesisDigest: genesisDigest(genesis) };

const statusWithProof = (key: string, record: Parameters<typeof encodeCanonical>[0]): object => {
  const value = encodeCanonical(record);
  const state = MerkleMap.empty.set(key, value);
  const { genesisDigest: digest } = parties;
  const head = { genesis: digest, generation: 0n, height: 9n, stateRoot: hex(state.root()), block: digest };
  return proofField({
    key,
    value: hex(value),
    siblings: state.prove(key)!.siblings.map(hex),
    certificate: certificateOf(head),
  });
};

/** The parts of the site that a test can break and repair. */
export interface Conditions {
  labels: Record<string, string>;
  /** The kubelet's event, if the guest does not start. */
  sandboxError?: string | undefined;
  /** The runtime's error, if the guest does not create a container. */
  containerError?: string | undefined;
  reachesVault: boolean;
  /** Whether the guest gives TDX quotes, in place of a Turin's reports. */
  isTdx: boolean;
  /** Fields of the processor's report. */
  report: Partial<SnpReport>;
  /** Answers in the attestation agent's place, unless it returns undefined. */
  attestationAgent: () => readonly [status: number, body: string] | undefined;
  /** The changes that votes have made to the genesis' `policy.enclave`. */
  voted: Partial<Policy['enclave']>;
  chips: string[];
  /** Whether the group exists, and the enterprise's chart is installed. */
  isInstalled: boolean;
  warmPods: number;
  /** The Vault's `spec.measurements`. */
  measurements: string[];
  /** The Vault's size, on which that of its guests depends. */
  subjects: number;
}

const fitsNode = ({ spec }: Pod, labels: Conditions['labels']): boolean =>
  spec!.affinity!.nodeAffinity!.requiredDuringSchedulingIgnoredDuringExecution!.nodeSelectorTerms.some(
    ({ matchExpressions = [], matchFields = [] }) =>
      matchExpressions.every(({ key, values }) => values?.includes(labels[key] ?? '')) &&
      matchFields.every(({ values }) => values?.includes(NODE)),
  );

/** The pod as scheduler and kubelet would show it. */
const onNode = (pod: Pod, { labels, sandboxError, containerError }: Conditions): Pod => {
  if (!fitsNode(pod, labels)) {
    const message = "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.";
    const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
    return { ...pod, status: { phase: 'Pending', conditions } };
  }
  const scheduled = { ...pod, spec: { ...pod.spec!, nodeName: NODE } };
  if (sandboxError) return { ...scheduled, status: { phase: 'Pending' } };
  if (!containerError)
    return { ...scheduled, status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } };
  const state = { terminated: { exitCode: 128, reason: 'StartError', message: containerError } };
  const sidecar = { name: 'enclave-sidecar', image: IMAGES[0]!, imageID: '', ready: false, restartCount: 0, state };
  const conditions = [{ type: 'PodReadyToStartContainers', status: 'True' }];
  return { ...scheduled, status: { phase: 'Pending', conditions, initContainerStatuses: [sidecar] } };
};

export class Site {
  readonly is: Conditions = {
    labels: { [SNP_LABEL]: 'true' },
    reachesVault: true,
    isTdx: false,
    report: {},
    attestationAgent: () => undefined,
    voted: {},
    chips: [TURIN.chipId, asChip(PPID)],
    isInstalled: true,
    warmPods: 1,
    measurements: [],
    subjects: 1000,
  };
  /** The agent's pods. */
  readonly cluster = new MemoryCluster([], () => this.time);
  /** The objects that the plugin has created, and those of them that still exist. */
  readonly created: Pod[] = [];
  readonly existing = new Map<string, Pod>();
  time = AN_HOUR.from;
  readonly #stack = new AsyncDisposableStack();
  readonly #folder = this.#stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-site-'))).path;
  readonly #calls: Promise<unknown>[] = [];
  #ports = { attestationAgent: 0, vault: 0, closed: 0 };
  #mirror = '';
  #agent: { readonly pool: WarmPods; readonly checks: StartChecks } | undefined;

  static async start(): Promise<Site> {
    const site = new Site();
    onTestFinished(() => site.#stack.disposeAsync());
    await site.#startServers();
    await site.makeInitdata(RULES);
    mkdirSync(site.at('mounted'));
    TURIN.collateral.forEach((part, i) => writeFileSync(site.at(`mounted/${i}`), part));
    return site;
  }

  /** `mounted` is the guests' ConfigMap scs-collateral, and `collateral` is the plugin's folder. */
  at(name: string): string {
    return join(this.#folder, name);
  }

  /** Makes and installs initdata, which the policy in force allows. */
  makeInitdata(rules: string, ...options: string[]): Promise<CliRun> {
    writeFileSync(this.at('policy.rego'), rules);
    const images = IMAGES.flatMap((image) => ['--image', image]);
    return symphony([
      'group',
      'attest',
      'initdata',
      '--policy',
      this.at('policy.rego'),
      ...images,
      '--out',
      this.at('initdata'),
      ...options,
    ]);
  }

  mountFetchedCollateral(): void {
    for (const name of readdirSync(this.at('collateral')))
      copyFileSync(this.at(`collateral/${name}`), this.at(`mounted/${name}`));
  }

  /** Adds Intel's files to the ConfigMap, in the issue whose TCB info lasts until then. */
  mountIntelsFiles(until: number): void {
    const files = tdxFiles(attestTdx('', { valid: { tcb: { from: 0, until } } }));
    files.forEach((file, i) => writeFileSync(this.at(`mounted/intel-${until}-${i}`), file));
  }

  /** Runs `group attest check --node`, as the manual does before or after the installation. */
  check(more: readonly string[] = [], signal?: AbortSignal): Promise<CliRun> {
    const given = this.is.isInstalled ? [] : ['--initdata', this.at('initdata'), '--runtime-class', 'kata-qemu-snp'];
    const files = ['--collateral', this.at('collateral'), '--out', this.at('check.json')];
    const servers = ['--kubeconfig', this.at('kubeconfig'), '--collateral-mirror', this.#mirror];
    const args = ['group', 'attest', 'check', '--node', NODE, '-n', 'alder', ...given, ...files, ...servers, ...more];
    return symphony(args, { now: new Date(this.time), ...(signal && { signal }) });
  }

  /** Lets the agent work for two minutes, and returns the Vault's condition EnclavesAccepted. */
  async condition(): Promise<Verdict> {
    const { pool, checks } = (this.#agent ??= this.#startAgent());
    const { signal } = new AbortController();
    for (let round = 0; round < 4; round++) {
      this.time += 30_000;
      for (const pod of this.cluster.all<Pod>('Pod')) this.cluster.put(onNode(pod, this.is));
      await pool.reconcile('shoppers', signal);
      await Promise.allSettled(this.#calls.splice(0));
      await setImmediate();
      await checks.verdictOf('shoppers', this.is.measurements, signal);
    }
    return checks.verdictOf('shoppers', this.is.measurements, signal);
  }

  get #initdata(): Buffer {
    return readFileSync(this.at('initdata'));
  }
  get #policy(): Policy {
    const enclave = { ...genesis.policy.enclave, hostData: [hash('sha256', this.#initdata, 'hex')], ...this.is.voted };
    return { ...genesis.policy, version: genesis.policy.version + 1, enclave };
  }
  get #member() {
    return { ...alder, enterprise: { ...alder.enterprise!, chips: this.is.chips } };
  }
  get #events() {
    return this.is.sandboxError ? [{ reason: 'FailedCreatePodSandBox', message: this.is.sandboxError }] : [];
  }
  get #variables(): Record<string, string> {
    return {
      ...Object.fromEntries(['GENESIS', 'KEYS', 'TLS', 'IMAGE_VAULT'].map((name) => [`SCS_${name}`, 'x'])),
      SCS_NAMESPACE: 'alder',
      SCS_MASTERS: 'a.invalid:1,b.invalid:1,c.invalid:1',
      SCS_IMAGE_SIDECAR: IMAGES[0]!,
      SCS_IMAGE_EXECUTOR: IMAGES[1]!,
      SCS_RUNTIME_CLASS: 'kata-qemu-snp',
      SCS_PLACEMENT: '{"tolerations":[{"key":"confidential","operator":"Exists"}]}',
      SCS_PROXY: 'http://scs:the-password@proxy.invalid:3128',
      SCS_WARM_LEAST: String(this.is.warmPods),
    };
  }

  /** Sends one request to a real sidecar in the pod. */
  async #askSidecar({ spec }: Pod, path: string): Promise<string> {
    const hasVault = spec!.initContainers![0]!.env!.some(({ name }) => name === 'SCS_VAULT_ADDRESS');
    const { vault, closed, attestationAgent } = this.#ports;
    const environment = readCheckEnvironment({
      ...writeEnclaveFiles(parties, 'alder', this.#folder),
      ...(hasVault && { SCS_VAULT_ADDRESS: `localhost:${this.is.reachesVault ? vault : closed}` }),
    });
    const machine = {
      openEntry: () => Promise.resolve(undefined),
      agent: `http://127.0.0.1:${attestationAgent}`,
      collateral: this.at(this.is.isInstalled ? 'mounted' : 'absent'),
    };
    const sidecar = await serveEvidence(machine, environment);
    try {
      return await (await fetch(`http://127.0.0.1:${sidecar.port}/${path}`)).text();
    } finally {
      await sidecar.close();
    }
  }

  #startAgent() {
    const now = (): number => this.time;
    const checks = new StartChecks({
      attest: (pod, nonce) => {
        const call = this.#askSidecar(pod, `report-${nonce}`);
        this.#calls.push(call);
        return call;
      },
      eventsOf: () => Promise.resolve(this.#events),
      rules: () => Promise.resolve({ genesis, policy: this.#policy, member: this.#member }),
      now,
      onNews: () => undefined,
    });
    const idle = () => Promise.resolve({ task: '', tasks: [], places: 16 });
    const pool = new WarmPods({
      cluster: this.cluster,
      config: { ...readConfig(this.#variables), guest: guestAnnotations(this.#initdata) },
      enterprise: alder.address,
      simulated: false,
      aggregates: false,
      trustDigest: '',
      owner: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'scs-agent', uid: 'u' },
      now,
      pods: () => this.cluster.all<Pod>('Pod'),
      vaults: () => [{ metadata: { name: 'shoppers' }, status: { registeredAtHeight: 1 } } as Vault],
      subjectsOf: () => this.is.subjects,
      line: () => [],
      loadOf: () => 'short',
      patienceMs: 60_000,
      executionMs: 60_000,
      connect: () => ({ serve: idle, leave: idle, close: () => undefined }),
      onNews: () => undefined,
      onChange: () => undefined,
      startChecks: checks,
      log: silent,
    });
    return { pool, checks };
  }

  #evidence(url: string): readonly [number, string] {
    const data = Buffer.from(new URL(url, 'http://guest').searchParams.get('runtime_data')!, 'base64url');
    const fields = { reportData: hex(data).padEnd(128, '0'), hostData: hash('sha256', this.#initdata, 'hex') };
    if (this.is.isTdx)
      return [200, attestationAgentReply(attestTdx(fields.reportData, { body: { 184: fields.hostData } }))];
    const attestation = attestSnp(TURIN, A_SLICE, MEASUREMENT, { ...PATCHED, ...fields, ...this.is.report });
    return [200, JSON.stringify({ ...(JSON.parse(attestationAgentReply(attestation)) as object), cert_chain: null })];
  }

  #installedObjects(): Readonly<Record<string, object>> {
    const env = Object.entries(this.#variables).map(([name, value]) => ({ name, value }));
    const { address, publicKey, role } = alder;
    const policy = this.#policy;
    const policyStatus = statusWithProof(`policy/${policy.version}`, { policy, epoch: 1, time: 0, proposals: [] });
    const actor = {
      spec: { address, publicKey, role, displayName: 'alder' },
      status: statusWithProof(`actor/${address}`, this.#member),
    };
    return {
      'scs-agent': { spec: { template: { spec: { containers: [{ name: 'agent', env }] } } } },
      'scs-genesis': { data: { 'genesis.bin': Buffer.from(encodeGenesis(genesis)).toString() } },
      'scs-initdata': { binaryData: { 'initdata.toml': this.#initdata.toString('base64') } },
      vaults: {
        items: [
          {
            metadata: { name: 'shoppers' },
            spec: { sizeBand: 0, measurements: this.is.measurements },
            status: { state: 'Ready' },
          },
        ],
      },
      actors: { items: [actor] },
      policyversions: { items: [{ spec: { version: policy.version }, status: policyStatus }] },
    };
  }

  async #answer(method: string, path: string, body: unknown): Promise<FakeApiResponse> {
    const [, podName, proxied] = /\/pods\/([\w-]+):8080\/proxy\/(.*)/.exec(path) ?? [];
    if (proxied) return { body: await this.#askSidecar(this.existing.get(`pods/${podName}`)!, proxied) };
    const [plural = '', name = ''] = path.split('/').slice(-2);
    if (method === 'POST') {
      const object = body as Pod;
      this.created.push(object);
      this.existing.set(`${name}/${object.metadata.name}`, object);
      return { body: object };
    }
    const made = this.existing.get(`${plural}/${name}`);
    if (method === 'DELETE') this.existing.delete(`${plural}/${name}`);
    if (made) return { body: plural === 'pods' ? onNode(made, this.is) : {} };
    if (name === 'events') return { body: { items: this.#events } };
    if (name === NODE)
      return { body: { metadata: { labels: this.is.labels }, status: { nodeInfo: { kernelVersion: '6.16.1' } } } };
    const installed = this.is.isInstalled ? this.#installedObjects()[name] : undefined;
    return installed ? { body: installed } : notFound(plural, name);
  }

  async #startServers(): Promise<void> {
    const loopback = { host: '127.0.0.1', port: 0 };
    const attestationAgent = createServer(({ url = '' }, response) => {
      const [status, body] = this.is.attestationAgent() ?? this.#evidence(url);
      response.writeHead(status).end(body);
    });
    const hangsUp = createServer().on('connection', (socket) => socket.destroy());
    const vault = new Server();
    vault.addService(serviceDefinition(VaultNode), {
      sizeSlice: (_: unknown, done: (error: null, reply: object) => void) =>
        done(null, { $typeName: 'scs.v1.SizeSliceReply', pods: 1 }),
    });
    const tls = parties.tlsOf('alder');
    this.#ports = {
      attestationAgent: await listen(attestationAgent, loopback),
      closed: await listen(hangsUp, loopback),
      vault: await bindServer(vault, '127.0.0.1:0', serverCredentials(tls, authoritiesFor(genesis, tls))),
    };
    this.#stack.defer(async () => {
      vault.forceShutdown();
      await Promise.all([close(attestationAgent), close(hangsUp)]);
    });
    const vendors = this.#stack.use(
      await startVendorServices({ chips: [{ ...TURIN, revocation: TURIN.emptyRevocation }], quotes: [attestTdx('')] }),
    );
    this.#mirror = vendors.url;
    const api = await testApiServer((path, body, { method = '' }) => this.#answer(method, path, body));
    writeFileSync(this.at('kubeconfig'), this.#stack.use(api).kubeconfig);
  }
}
