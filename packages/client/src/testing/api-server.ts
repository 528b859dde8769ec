/**
 * A fake API server on loopback for tests. It answers by path, and returns 404 as a real one does.
 */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export interface FakeApiResponse {
  readonly status?: number;
  readonly body: object | string;
}
/** The wording is the same as a real API server's. */
export const notFound = (what: string, name: string): FakeApiResponse =>
  refused(404, 'NotFound', `${what} "${name}" not found`);
export const forbidden = (message: string): FakeApiResponse => refused(403, 'Forbidden', message);
const refused = (code: number, reason: string, message: string): FakeApiResponse => ({
  status: code,
  body: { kind: 'Status', apiVersion: 'v1', status: 'Failure', message, reason, code },
});

type Reply = FakeApiResponse | 'hang up' | undefined;

export interface TestApiServer extends AsyncDisposable {
  readonly url: string;
  /** The kubeconfig as YAML. */
  readonly kubeconfig: string;
}
/** `answer` gets each request's path without the query, and its body if it has one. */
export const testApiServer = async (
  answer: (path: string, body: unknown, request: IncomingMessage) => Reply | Promise<Reply>,
): Promise<TestApiServer> => {
  const reply = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const path = decodeURIComponent((request.url ?? '').split('?')[0]!);
    const sent = await text(request);
    const given = await answer(path, sent === '' ? undefined : JSON.parse(sent), request);
    if (given === 'hang up') return void request.socket.destroy();
    const { status = 200, body } = given ?? {
      status: 404,
      body: '404 page not found\n',
    };
    response.writeHead(status, { 'content-type': typeof body === 'string' ? 'text/plain' : 'application/json' });
    response.end(typeof body === 'string' ? body : JSON.stringify(body));
  };
  const server = createServer((request, response) => void reply(request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const url = `http://127.0.0.1:${port}`;
  const kubeconfig = JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster: { server: url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'roastery', user: {} }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'roastery', namespace: 'retail' } }],
    'current-context': 'test',
  });
  return {
    url,
    kubeconfig,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    },
  };
};
