/** Tests that a build's protocol version is announced once, and again when it changes (X4). */
import { NEWEST_PROTOCOL } from '@scs/protocol/core';
import { World } from '@scs/protocol/testing/world.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { realClock } from '@scs/runtime';
import { memoryLogger, silent } from '@scs/runtime/testing/loggers.ts';
import { expect, test } from 'vitest';
import { announcement, keepAnnounced } from './announce-version.ts';

test('X4: the rules take it, and then nothing is left to say until the build is another', () => {
  const world = new World();
  const by = (newest?: number) =>
    announcement({
      genesisDigest: world.genesisDigest,
      index: 1,
      seed: masterKey(1).seed,
      state: () => world.state,
      propose: () => Promise.reject(new Error('not here')),
      clock: realClock,
      logger: silent,
      ...(newest === undefined ? {} : { newest }),
    });
  for (const newest of [undefined, NEWEST_PROTOCOL + 1, NEWEST_PROTOCOL]) {
    const command = by(newest);
    expect(command?.type).toBe('version.announce');
    if (command) world.block(command);
    expect(world.state.must('version', '1').newest).toBe(newest ?? NEWEST_PROTOCOL);
    expect(by(newest)).toBeUndefined();
  }
});

test.each([
  [{ ok: true, height: 1n }, 'the version of the protocol that this build carries is announced'],
  [{ ok: false, code: 'TimedOut', message: '' }, 'the announcement of the protocol version was not confirmed'],
] as const)('the log tells what became of an announcement: %o', async (outcome, message) => {
  const world = new World();
  const logger = memoryLogger();
  const stop = new AbortController();
  const options = {
    genesisDigest: world.genesisDigest,
    index: 1,
    seed: masterKey(1).seed,
    state: () => world.state,
    propose: () => {
      stop.abort();
      return Promise.resolve(outcome);
    },
    clock: { now: () => 0, sleep: () => Promise.resolve() },
    logger,
  };
  await keepAnnounced(options, stop.signal);
  expect(logger.lines).toMatchObject([{ message }]);
});
