/**
 * Gives each Service of type LoadBalancer a public address, as a cloud would. kube-proxy does the
 * rest. Its argument is a kubeconfig.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { apiOf } from '../api.ts';
import { readAccess } from '../pki/kubeconfig.ts';

interface Service {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly status: { readonly loadBalancer: { readonly ingress?: unknown } };
}

const api = apiOf(readAccess(process.argv[2]!));
for (let host = 10; ; await delay(2_000)) {
  const { items } = (await api.get('/api/v1/services?fieldSelector=spec.type=LoadBalancer')) as { items: Service[] };
  for (const { metadata } of items.filter(({ status }) => !status.loadBalancer.ingress))
    await api.send(
      'PATCH',
      `/api/v1/namespaces/${metadata.namespace}/services/${metadata.name}/status`,
      { status: { loadBalancer: { ingress: [{ ip: `198.51.100.${host++}` }] } } },
      'application/merge-patch+json',
    );
}
