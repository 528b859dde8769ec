/** Counts the requests that an API server has answered, from its own metrics. */
import { apiOf } from '../cluster/api.ts';
import { readAccess } from '../cluster/pki/kubeconfig.ts';

export interface Requests {
  readonly reads: number;
  /** A dry run counts too, because it passes the whole admission. */
  readonly writes: number;
}

const SAMPLE = /^apiserver_request_total\{.*,resource="(?<resource>\w*)".*verb="(?<verb>\w+)".*\} (?<count>\S+)$/gm;
const WRITES: ReadonlySet<string> = new Set(['POST', 'PUT', 'PATCH', 'APPLY', 'DELETE']);
const READS: ReadonlySet<string> = new Set(['GET', 'LIST']);
/** Health checks have no resource, and Kubernetes renews its leases whether or not a Task runs. */
const UNCOUNTED: ReadonlySet<string> = new Set(['', 'leases']);

export const requestsSoFar = async (kubeconfig: string): Promise<Requests> => {
  const api = apiOf(readAccess(kubeconfig));
  const { body } = await api.send('GET', '/metrics').finally(() => api.close());
  const requests = { reads: 0, writes: 0 };
  for (const { groups } of body.matchAll(SAMPLE)) {
    const { resource = '', verb = '', count } = groups ?? {};
    if (UNCOUNTED.has(resource)) continue;
    if (READS.has(verb)) requests.reads += Number(count);
    if (WRITES.has(verb)) requests.writes += Number(count);
  }
  return requests;
};
