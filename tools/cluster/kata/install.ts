/** Does to a cluster with pods as processes what kata-deploy and Node Feature Discovery do to a real one. */
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import type { Api } from '../api.ts';
import { firstNode } from '../node-config.ts';
import { layoutOf } from '../processes/layout.ts';
import { withApi, type Cluster } from '../runtime.ts';
import { SERVER_CAPACITY, socketsFolder, type HostCalls, type HostSettings } from './host.ts';
import type { Processor } from './processors.ts';

const KATA_LABEL = { 'katacontainers.io/kata-runtime': 'true' };

const DEFAULTS: HostSettings = {
  kataVersion: '4.1.0',
  ociVersion: '1.3.0',
  enableAnnotations: [
    'enable_iommu',
    'kernel_params',
    'kernel_verity_params',
    'default_vcpus',
    'default_memory',
    'cc_init_data',
  ],
  bootMs: 5_000,
  reportMs: 1_000,
  registry: { address: '192.0.2.2', port: 443 },
};

export interface KataHost extends Disposable {
  readonly settings: HostSettings;
  /** A test replaces this to make the device fail. An error becomes the agent's answer 500. */
  evidence: Processor['evidence'];
}

const patchNode = async (api: Api, subresource: string, patch: object): Promise<void> => {
  const path = `/api/v1/nodes/${firstNode.name}${subresource}`;
  const { status, body } = await api.send('PATCH', path, patch, 'application/merge-patch+json');
  if (status !== 200) throw new Error(body);
};

const register = async (api: Api, { runtimeClass: name, label }: Processor): Promise<void> => {
  await api.apply(`/apis/node.k8s.io/v1/runtimeclasses/${name}`, {
    apiVersion: 'node.k8s.io/v1',
    kind: 'RuntimeClass',
    metadata: { name },
    handler: name,
    overhead: { podFixed: { cpu: '1', memory: '2048Mi' } },
    scheduling: { nodeSelector: KATA_LABEL },
  });
  await patchNode(api, '', { metadata: { labels: { ...KATA_LABEL, [label]: 'true' } } });
  await patchNode(api, '/status', { status: { capacity: SERVER_CAPACITY, allocatable: SERVER_CAPACITY } });
};

/** The processor's runtime class works until the result is disposed of. */
export const installKata = async (
  cluster: Cluster,
  processor: Processor,
  changes: Partial<HostSettings> = {},
): Promise<KataHost> => {
  const answer = async (request: IncomingMessage): Promise<unknown> => {
    if (request.url === '/settings') return host.settings;
    const { launch, reportData } = (await json(request)) as Parameters<HostCalls['evidence']>[0];
    return host.evidence(launch, reportData);
  };
  const server = createServer((request, response) => {
    answer(request).then(
      (result) => response.end(JSON.stringify(result)),
      (error: Error) => response.writeHead(500).end(JSON.stringify(error.message)),
    );
  });
  const host: KataHost = {
    settings: { ...DEFAULTS, ...changes },
    evidence: (launch, reportData) => processor.evidence(launch, reportData),
    [Symbol.dispose]: () => void server.close(),
  };
  const folder = socketsFolder(layoutOf(cluster.folder));
  mkdirSync(folder, { recursive: true });
  await once(server.listen(join(folder, processor.runtimeClass)), 'listening');
  await withApi(cluster.kubeconfig, (api) => register(api, processor));
  return host;
};
