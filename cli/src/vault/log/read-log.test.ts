import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import type { Invocation } from '../../shell/command.ts';
import { readLog } from './read-log.ts';

const genesis = aGenesis();
const view = { namespace: 'alder', genesis, catalogue: genesis.catalogue, policy: genesis.policy, members: [] };
const use = { time: 5, submitter: '0x1', usage: 'analytics', tables: [], microRho: '0', outcome: 'answered' };
const printed = (uid: string): string => `echo '${JSON.stringify({ ...use, uid, isFinal: true })}'`;
const CUT = `printf '{"uid":"b'`;

/** A fake kubectl breaks off in the second line, and runs `again` when it is asked for the rest. */
const readWith = async (again: string) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `#!/bin/sh\necho "$*" > "$0.args"\ncase "$*" in *after*) ${again};; *) ${printed('a')}; ${CUT};; esac`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 });
  const { signal } = new AbortController();
  const invocation: Partial<Invocation> = { signal, text: () => undefined, flag: () => false, variable: () => folder };
  const uids: string[] = [];
  await readLog(invocation as Invocation, 'shoppers', view, { limit: 3 }, ({ uid }) => uids.push(uid));
  return { uids, args: readFileSync(join(folder, 'kubectl.args'), 'utf8') };
};

test('a log that is cut short goes on after its last whole line', async () => {
  expect(await readWith(printed('b'))).toEqual({
    uids: ['a', 'b'],
    args: expect.stringContaining('{"limit":2,"after":{"time":5,"uid":"a"}}'),
  });
});

test.each([
  ['was cut short', CUT],
  ['kubectl says: unexpected EOF', `${CUT}; echo unexpected EOF >&2; exit 1`],
])('an attempt that brings no line fails with "%s"', async (message, again) => {
  await expect(readWith(again)).rejects.toThrow(message);
});
