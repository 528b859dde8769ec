/** Serves `kubectl exec` and `kubectl port-forward`. */
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { exitCodeOf, messageOf, type Container } from './container.ts';
import type { Sandbox } from './sandbox.ts';
import { acceptStreams } from './spdy.ts';

const STANDARD_STREAMS = ['stdin', 'stdout', 'stderr'];
/** The query parameters that ask for those streams. */
const STREAM_PARAMETERS = ['input', 'output', 'error'];

/** Returns the Status object from which kubectl takes its own exit code. */
const runCommand = async (
  container: Container,
  command: readonly string[],
  streams: ReadonlyMap<string, Duplex>,
): Promise<object> => {
  const [stdin, stdout, stderr] = STANDARD_STREAMS.map((name) => streams.get(name));
  try {
    const child = container.exec(
      command,
      [stdin, stdout, stderr].map((stream) => (stream ? 'pipe' : 'ignore')),
    );
    // A command may end before it has read its input.
    stdin
      ?.pipe(child.stdin!)
      .on('error', () => undefined)
      .on('close', () => stdin.resume());
    if (stdout) child.stdout!.pipe(stdout);
    if (stderr) child.stderr!.pipe(stderr);
    // Without its caller, the command must not take a part of its input for the whole.
    streams.get('error')!.on('close', () => child.kill('SIGKILL'));
    const exitCode = await exitCodeOf(child);
    if (exitCode === 0) return { status: 'Success' };
    const causes = [{ reason: 'ExitCode', message: String(exitCode) }];
    return { status: 'Failure', reason: 'NonZeroExitCode', details: { causes } };
  } catch (error) {
    stdin?.resume();
    stdout?.end();
    stderr?.end();
    return { status: 'Failure', message: messageOf(error) };
  }
};

/** The caller opens the streams that its query names, and one called `error` for the outcome. */
export const serveExec = (socket: Duplex, container: Container, query: URLSearchParams): void => {
  if (query.has('tty')) throw new Error('This node has no terminals. Leave out -t.');
  const expected = 1 + STREAM_PARAMETERS.filter((name) => query.has(name)).length;
  const streams = new Map<string, Duplex>();
  acceptStreams(socket, 'v4.channel.k8s.io', (headers, stream) => {
    streams.set(headers.get('streamtype') ?? '', stream);
    if (streams.size !== expected) return;
    void runCommand(container, query.getAll('command'), streams).then((outcome) =>
      streams.get('error')?.end(JSON.stringify(outcome)),
    );
  });
};

/**
 * For each connection, the caller opens an error stream and then a data stream. kubectl exits on an
 * error, so a script that runs it in a loop finds a replaced pod.
 */
export const servePortForward = (socket: Duplex, sandbox: Sandbox): void => {
  const errorStreams = new Map<string | undefined, Duplex>();
  acceptStreams(socket, 'portforward.k8s.io', (headers, stream) => {
    const request = headers.get('requestid');
    if (headers.get('streamtype') === 'error') return void errorStreams.set(request, stream.resume());
    const errors = errorStreams.get(request);
    errorStreams.delete(request);

    const port = Number(headers.get('port'));
    const inner = connect({ path: sandbox.socketOf(port), allowHalfOpen: true });
    inner.on('connect', () => errors?.end());
    inner.on('error', () => {
      if (errors?.writable) errors.end(`nothing listens on port ${port} of pod ${sandbox.pod.name}`);
      stream.end();
    });
    inner.on('close', () => stream.resume());
    stream.on('close', () => inner.destroySoon());
    stream.pipe(inner).pipe(stream);
  });
};
