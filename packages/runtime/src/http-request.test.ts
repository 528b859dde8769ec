import { createServer, type RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { httpRequest } from './http-request.ts';
import { close, listen } from './server.ts';

const urlOf = async (answer: RequestListener): Promise<string> => {
  const server = createServer(answer);
  onTestFinished(() => close(server));
  return `http://127.0.0.1:${await listen(server, { host: '127.0.0.1', port: 0 })}/`;
};

test('it sends the body, and follows no redirect', async () => {
  const url = await urlOf((request, response) => request.pipe(response.writeHead(307, { location: '/other' })));
  const response = await httpRequest(url, { method: 'PUT' }, 'rows');
  expect([response.statusCode, await text(response)]).toEqual([307, 'rows']);
});

test.each<[string, RequestListener]>([
  ['before', () => undefined],
  ['in the middle of', (_, response) => response.write('half')],
])('it gives up on a server that is silent %s its reply', async (_, answer) => {
  const url = await urlOf(answer);
  await expect(httpRequest(url, { timeout: 100 }).then(text)).rejects.toMatchObject({ code: 'ECONNRESET' });
});
