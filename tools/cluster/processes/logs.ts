/** Serves `kubectl logs`. */
import { open } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { RETRY_MS, type Container } from './container.ts';

/** A process writes straight into its log, whose lines therefore have no times. */
const UNSUPPORTED = {
  sinceSeconds: '--since',
  sinceTime: '--since-time',
  timestamps: '--timestamps',
  limitBytes: '--limit-bytes',
};

const lastLines = (log: Buffer, count: number): string =>
  count === 0
    ? ''
    : log
        .toString()
        .split(/(?<=\n)/)
        .slice(-count)
        .join('');

/** Returns the restart count of the run whose log is asked for. Throws if there is none. */
const chosenRun = ({ status }: Container, isPrevious: boolean): number => {
  if (status.containerID === undefined) throw new Error(`The container ${status.name} is waiting to start.`);
  if (!isPrevious || status.state?.waiting) return status.restartCount;
  if (status.restartCount === 0) throw new Error(`The container ${status.name} has not been restarted.`);
  return status.restartCount - 1;
};

export const serveLog = async (
  response: ServerResponse,
  container: Container,
  query: URLSearchParams,
): Promise<void> => {
  for (const [parameter, flag] of Object.entries(UNSUPPORTED))
    if (query.has(parameter))
      throw new Error(`This node does not support ${flag}. It has --tail, --follow and --previous.`);
  const run = chosenRun(container, query.has('previous'));
  if (container.isLogHidden) return void response.end();
  const { status } = container;
  const isFollowing = (): boolean =>
    query.has('follow') && !response.destroyed && status.restartCount === run && status.state?.running !== undefined;

  await using file = await open(container.logFile(run));
  // This is asked before each read, so that the last read has the last line.
  let hasMore = isFollowing();
  const log = await file.readFile();
  response.write(query.has('tailLines') ? lastLines(log, Number(query.get('tailLines'))) : log);
  while (hasMore) {
    await delay(RETRY_MS);
    hasMore = isFollowing();
    response.write(await file.readFile());
  }
  response.end();
};
