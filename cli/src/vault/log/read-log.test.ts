import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { UseQuery } from '@scs/protocol/rules';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { loadPostgres } from '@scs/client/postgres';
import type { ShownUse } from '@scs/console/internal/owner/shown-use.ts';
import type { Invocation } from '../../shell/command.ts';
import { useCsv, useLines } from './log-formats.ts';
import { readLog } from './read-log.ts';

await loadPostgres();
const genesis = aGenesis();
const view = { namespace: 'alder', genesis, catalogue: genesis.catalogue, policy: genesis.policy, members: [] };
const use = { time: 5, submitter: '0x1', usage: 'analytics', tables: [], microRho: '0', outcome: 'answered' };
const printed = (uid: string, more = {}): string => `echo '${JSON.stringify({ ...use, uid, isFinal: true, ...more })}'`;
const CUT = `printf '{"uid":"b'`;

/** A fake kubectl breaks off in the second line, and runs `again` when it is asked for the rest. */
const readWith = async (again: string, query: UseQuery = { limit: 3 }) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `#!/bin/sh\necho "$*" > "$0.args"\ncase "$*" in *after*) ${again};; *) ${printed('a')}; ${CUT};; esac`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 });
  const { signal } = new AbortController();
  const invocation: Partial<Invocation> = { signal, text: () => undefined, flag: () => false, variable: () => folder };
  const uses: ShownUse[] = [];
  await readLog(invocation as Invocation, 'shoppers', view, query, (shown) => uses.push(shown));
  return { uses, args: readFileSync(join(folder, 'kubectl.args'), 'utf8') };
};

test('a log that is cut short goes on after its last whole line', async () => {
  expect(await readWith(printed('b'))).toMatchObject({
    uses: [{ uid: 'a' }, { uid: 'b' }],
    args: expect.stringContaining('{"limit":2,"after":{"time":5,"uid":"a"}}'),
  });
});

test("C5: a line shows its openings and the masters' version, and fails its check before it is final", async () => {
  const difference = { time: 9, certified: { sql: 'SELECT count(*)\u202e', microRho: '0' } };
  const own = { isFinal: false, openings: [{ time: 1000, by: 'slice' }], outputTime: 2000, difference };
  const shown = (await readWith(printed('b', own), { verify: 'lines' })).uses[1]!;
  expect(useLines(shown, aPolicy(), false).slice(-5)).toEqual([
    '  opened     1970-01-01T00:00:01Z by a slice',
    '  output     1970-01-01T00:00:02Z',
    String.raw`  DIFFERS    the masters certified sql: SELECT count(*) AS "\u{202e}"`,
    '             the masters certified microRho: 0',
    '  verified   FAIL: the masters certified another sql, microRho',
  ]);
  expect(useCsv(shown)).toMatch(/by a slice.*02\.000Z.*;microRho: 0/);
});

test('a certified text that does not parse is shown with its marks', async () => {
  const { uses } = await readWith(printed('b', { difference: { time: 9, certified: { sql: 'no (\u202e' } } }));
  expect(uses[1]?.differences).toEqual([String.raw`sql: (not readable as SQL) no (\u{202e}`]);
});

test.each([
  ['was cut short', CUT],
  ['kubectl says: unexpected EOF', `${CUT}; echo unexpected EOF >&2; exit 1`],
])('an attempt that brings no line fails with "%s"', async (message, again) => {
  await expect(readWith(again)).rejects.toThrow(message);
});
