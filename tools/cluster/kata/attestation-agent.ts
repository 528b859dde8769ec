/**
 * The server on a guest's port 8006. It follows `api-server-rest/src/router.rs` of Confidential
 * Containers' guest-components.
 */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

const REPORT_DATA_BYTES = 64;
/** The server waits this long for the attester, however many requests are ahead. */
const TTRPC_TIMEOUT_MS = 50_000;

export interface Attester {
  readonly kernelParams: string;
  readonly reportMs: number;
  /** `reportData` is 64 bytes in hex. */
  evidence(reportData: string): Promise<string>;
}

type Reply = readonly [status: number, body: string];

const decodedData = (query: URLSearchParams): Buffer | undefined => {
  const text = query.get('runtime_data');
  if (text === null) return undefined;
  if (!query.has('encoding')) return Buffer.from(text);
  // Node's decoder also takes padding and the other alphabet, which the real one refuses.
  const bytes = Buffer.from(text, 'base64url');
  return query.get('encoding') === 'base64' && bytes.toString('base64url') === text ? bytes : undefined;
};

export const attestationAgent = (attester: Attester): Server => {
  const isEnabled = /(^| )agent\.guest_components_rest_api=(attestation|all)( |$)/.test(attester.kernelParams);
  let device: Promise<unknown> = Promise.resolve();

  /** A request keeps its place in the queue even after its caller has given up. */
  const report = (data: Buffer): Promise<Reply> => {
    const reply = device
      .then(() => delay(attester.reportMs))
      .then(() => attester.evidence(data.toString('hex').padEnd(2 * REPORT_DATA_BYTES, '0')))
      .then(
        (evidence): Reply => [200, evidence],
        (error: Error): Reply => [500, error.message],
      );
    device = reply;
    const timedOut: Reply = [500, 'ttrpc err: Receive packet timeout Elapsed(())'];
    return Promise.race([reply, delay(TTRPC_TIMEOUT_MS, timedOut, { ref: false })]);
  };

  const route = async ({ method, url = '' }: IncomingMessage): Promise<Reply> => {
    const { pathname, searchParams } = new URL(url, 'http://guest');
    if (pathname.startsWith('/aa/') && !isEnabled) return [404, 'Attestation Feature Not Enabled'];
    if (pathname !== '/aa/evidence' || method !== 'GET') return [404, 'URL NOT FOUND'];
    const data = decodedData(searchParams);
    if (!data) return [400, 'BAD REQUEST'];
    if (data.length > REPORT_DATA_BYTES) return [500, 'Report data must be no more than 64 bytes'];
    return report(data);
  };

  return createServer((request, response) => {
    void route(request).then(([status, body]) => response.writeHead(status).end(body));
  });
};
