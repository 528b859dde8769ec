/** Allocates ports for programs that need theirs before they start, or restart on the same one. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** This range is below Kubernetes' node ports and the kernel's ephemeral ports. */
const FROM = 20_000;
const UNTIL = 30_000;

/** Holds the UDP port of the same number as a lock, so that other tests do not choose it. */
const reserve = async (port: number): Promise<boolean> => {
  const mark = createSocket('udp4').unref();
  try {
    const bound = once(mark, 'listening');
    mark.bind(port, '127.0.0.1');
    await bound;
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    await once(server.close(), 'close');
    return true;
  } catch (error) {
    mark.close();
    if (error instanceof Error && 'code' in error && error.code === 'EADDRINUSE') return false;
    throw error;
  }
};

/** Returns a free loopback TCP port that nothing else takes by chance. */
export const freePort = async (): Promise<number> => {
  const port = randomInt(FROM, UNTIL);
  return (await reserve(port)) ? port : freePort();
};
