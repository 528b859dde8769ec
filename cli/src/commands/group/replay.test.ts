import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { hex } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { encodeLogged, type LoggedBlock } from '@scs/protocol/rules';
import { logOf } from '@scs/protocol/testing/log.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { MAX_LINE_BYTES } from '../../masters/log-lines.ts';
import { symphony } from '../../testing/cli.ts';

describe('X1: replay', () => {
  const world = World.ready();
  let folder: string;
  let log: readonly LoggedBlock[];
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'scs-replay-'));
    writeFileSync(join(folder, 'genesis.bin'), encodeGenesis(world.genesis));
    world.runTo(world.submit(aTask().asking()), 'completed');
    log = logOf(world);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  const replay = (content: string | Uint8Array, ...more: string[]) => {
    const file = join(folder, 'log');
    writeFileSync(file, content);
    return symphony(['masters', 'replay', '-f', file, '--genesis', join(folder, 'genesis.bin'), ...more]);
  };
  const lines = (blocks: readonly LoggedBlock[]): string =>
    blocks.map((b) => `${Buffer.from(encodeLogged(b)).toString()}\n`).join('');

  test('a whole log gives the certified state root', async () => {
    const { code, out, err } = await replay(lines(log));
    expect({ code, err }).toEqual({ code: 0, err: '' });
    expect(out).toContain(
      `ok  ${log.length} blocks with ${log.reduce((n, l) => n + l.block.commands.length, 0)} commands`,
    );
    expect(out).toContain(`state root ${hex(world.state.root())}`);
    expect(JSON.parse((await replay(lines(log), '-o', 'json')).out)).toMatchObject({
      blocks: log.length,
      stateRoot: hex(world.state.root()),
    });
  });
  test('the first block that does not fit is named', async () => {
    const { code, err } = await replay(lines(log.toSpliced(5, 1)));
    expect(code).toBe(1);
    expect(err).toContain('Block 6: BlockRefused: the rules refuse it: HeightMismatch');
  });
  test('a log that was cut off is called that, and one that lacks only its last newline is whole', async () => {
    const text = lines(log.slice(0, 3));
    expect((await replay(text.slice(0, -100))).err).toMatch(/breaks off within a line, after block 2.*\(LogCutOff\)/);
    expect((await replay(`${text.slice(0, -100)}\n`)).err).toContain('Block 3: LogMalformed');
    expect((await replay(text.slice(0, -1))).code).toBe(0);
  });
  test.each([
    ['an empty log', '', 'There is no block in it'],
    ['something else', 'apiVersion: v1\n', 'Block 1: LogMalformed'],
    ['a line without an end', 'x'.repeat(MAX_LINE_BYTES + 1), 'A line is longer than'],
  ])('%s', async (_, content, message) => {
    const { code, err } = await replay(content);
    expect(code).toBe(1);
    expect(err).toContain(message);
  });
  describe('from a certified state', () => {
    const saved = async (blocks: number): Promise<string> => {
      const file = join(folder, 'state');
      expect(await replay(lines(log.slice(0, blocks)), '--save', file)).toMatchObject({ code: 0 });
      return file;
    };
    test('it goes on with the rest of the log, or skips to it, and says where it began', async () => {
      const file = await saved(10);
      const whole = await replay(lines(log), '--from', file, '-o', 'json');
      const stateRoot = hex(world.state.root());
      expect(JSON.parse(whole.out)).toMatchObject({ from: 10, blocks: log.length - 10, height: log.length, stateRoot });
      const rest = await replay(lines(log.slice(10)), '--from', file, '--save', file);
      expect(rest.out).toContain('begun at the certified state of height 10: the blocks up to it were not replayed');
      expect((await replay('', '--from', file)).out).toContain(`state root ${stateRoot} at height ${log.length}`);
    });
    test('a log that begins too late is refused', async () => {
      const { err } = await replay(lines(log.slice(4)), '--from', await saved(3));
      expect(err).toContain('Block 4: BlockRefused: the rules refuse it: HeightMismatch');
    });
    test.each<[string, (text: string) => string, string]>([
      ['cut off', (text) => text.split('\n').slice(0, -2).join('\n'), 'cut off or altered'],
      ['cut within a line', (text) => text.slice(0, -9), 'is not as masters replay --save'],
      ['with another vote', (text) => text.replace('"master":2', '"master":1'), 'did not certify it: BadSignature'],
      ['a log', () => lines(log), 'line 1 is not as'],
      ['empty', () => '', 'it is empty'],
    ])('a file that is %s is refused', async (_, alter, message) => {
      const file = await saved(2);
      writeFileSync(file, alter(readFileSync(file, 'utf8')));
      expect(await replay(lines(log), '--from', file)).toMatchObject({
        code: 1,
        err: expect.stringContaining(message),
      });
    });
  });
  test('no such file', async () => {
    const { code, err } = await symphony([
      'masters',
      'replay',
      '-f',
      join(folder, 'absent'),
      '--genesis',
      join(folder, 'genesis.bin'),
    ]);
    expect({ code, err }).toMatchObject({ code: 1, err: expect.stringContaining('There is no file') as string });
  });
});
