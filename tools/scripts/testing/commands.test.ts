import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { atLowestPriority, runCommand, runQuietly } from './commands.ts';

test.each([
  ['its parent ends at once', runCommand, '"$@" & wait'],
  ['its parent ignores the signal too', runQuietly, 'trap "" INT; "$@" & wait'],
])('stopping a command ends a grandchild that ignores SIGINT, if %s', async (_, run, script) => {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const stubborn = `process.on('SIGINT', () => {}); net.connect(${port}, '127.0.0.1');`;
  const stopper = new AbortController();
  const ended = run(['sh', '-c', script, 'sh', process.execPath, '-e', stubborn], {
    stop: stopper.signal,
    graceMs: 200,
  });
  const [socket] = (await once(server, 'connection')) as [Socket];

  stopper.abort();
  await Promise.all([ended, once(socket.resume(), 'close')]);
  expect(socket.readableEnded).toBe(true);
});

test('a command at the lowest priority keeps its arguments and its failure', async () => {
  const command = atLowestPriority(['sh', '-c', 'echo "$0"; exit 1', 'two  words']);
  const stop = new AbortController().signal;
  expect(await runQuietly(command, { stop })).toEqual({ ok: false, output: 'two  words' });
});
