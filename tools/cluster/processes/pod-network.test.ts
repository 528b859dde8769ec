import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../../scripts/host/run.ts';

/** Prints whether a program that lacks the preload, as DuckDB does, reaches the pod's server. */
const serving = (host: string): string => `
  const server = http.createServer((_, response) => response.end('reached'));
  server.listen({ host: '${host}', port: 0 }, () => {
    const ask = "fetch('http://127.0.0.1:' + process.argv[1]).then((reply) => reply.text()).then(console.log)";
    const sockets = fs.readdirSync(process.env.POD_NETWORK);
    if (sockets.length > 0) process.exit();
    child_process.execFile(process.execPath, ['-e', ask, server.address().port], { env: {} }, (_, printed) => {
      fs.writeSync(1, printed);
      process.exit();
    });
  })`;

test.each([
  ['127.0.0.1', 'reached\n', 0],
  ['0.0.0.0', '', 1],
])('a server on any port of %s says %j to native code, and has %i Unix sockets', async (host, said, sockets) => {
  using network = mkdtempDisposableSync(join(tmpdir(), 'scs-'));
  const preload = `--require=${join(import.meta.dirname, 'pod-network.ts')}`;
  const env = { POD_NETWORK: network.path, POD_ADDRESS: '10.244.0.7' };
  expect(await run(process.execPath, [preload, '-e', serving(host)], { env })).toBe(said);
  expect(readdirSync(network.path)).toHaveLength(sockets);
});
