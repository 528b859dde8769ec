/** The library, as the manual's example uses its built package, and under a cap. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect, ScsError, type ConnectOptions, type Estimate } from '@scs/client';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { buildLibrary } from '../../../cli/bundler/build-library.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import type { ConsoleSystem } from '../console/system.ts';

const repository = join(import.meta.dirname, '../../..');

/** The noise is real, so this allows four times the interval. */
const expectAround = ({ value, low, high }: Estimate, truth: number): void => {
  expect(Math.abs(value - truth)).toBeLessThan(2 * (high - low));
  expect(high - low).toBeLessThan(truth);
};

export const libraryScenarios = (system: () => ConsoleSystem): void => {
  if (LONG_RUN)
    test("the library's example compiles against the built package, answers, and ends by itself", async () => {
      const { at, kubeconfig } = system();
      await buildLibrary(at('project/node_modules/kubectl-symphony'));
      const guide = readFileSync(join(repository, 'docs/guides/library.md'), 'utf8');
      writeFileSync(at('project/ask.mts'), /```ts\n([^]+?)```/.exec(guide)![1]!);
      const env = { KUBECONFIG: kubeconfig, SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('roastery') };
      const strictly = ['--ignoreConfig', '--noEmit', '--strict', '--module', 'nodenext', 'ask.mts'];
      await run(process.execPath, [join(repository, 'node_modules/typescript/bin/tsc'), ...strictly], {
        cwd: at('project'),
      });
      const printed = await run(process.execPath, ['ask.mts'], { cwd: at('project'), env });

      for (const [group, truth] of Object.entries({ under_45: 240, '45_and_over': 360 })) {
        const [, value, low, high] = new RegExp(`^${group}: (\\d+) \\((\\d+) to (\\d+)\\)$`, 'm').exec(printed) ?? [];
        expectAround({ value: Number(value), low: Number(low), high: Number(high) }, truth);
      }
      expect(printed).toMatch(/^This costs [\d.]+ SYM\.\n[^]+ holds\.\n$/);
      expect(printed).not.toContain('fails');

      // Node prints the line that threw an uncaught error.
      writeFileSync(at('project/wrong.mjs'), "import { connect } from 'kubectl-symphony'; await connect({ cop: 1 });");
      const { stderr } = spawnSync(process.execPath, ['wrong.mjs'], { cwd: at('project'), env, encoding: 'utf8' });
      expect([stderr.includes('"cop"'), stderr.length < 5000]).toEqual([true, true]);
    });

  test('a client pays once for equal questions, also after an abort, and never above its cap', async () => {
    const { at, kubeconfig, tasks } = system();
    const place = { kubeconfig, namespace: 'roastery', keys: at('roastery'), genesis: at('genesis.bin') };
    const scs = await connect({ ...place, cap: { budget: 15 } });
    const buyers = (group: string) =>
      `SELECT count(DISTINCT subject) AS n FROM purchase WHERE product_group = '${group}'`;
    const options = { usage: 'marketing', budget: 10 } as const;
    const before = (await tasks()).length;
    const { price } = await scs.explain(buyers('tea'), options);
    expect(await scs.stored(buyers('tea'), options)).toBeUndefined();

    const impatient = new AbortController();
    const onProgress = () => impatient.abort();
    await expect(scs.ask(buyers('tea'), { ...options, signal: impatient.signal, onProgress })).rejects.toMatchObject({
      code: 'Interrupted',
    });
    const [first, second] = await Promise.all([1, 2].map(() => scs.ask<{ n: Estimate }>(buyers('tea'), options)));
    expectAround(first!.rows[0]!.n, 300);
    expect(second!.rows).toEqual(first!.rows);
    expect((await scs.open(first!.tasks[0]!.name)).csv()).toBe((await scs.stored(buyers('tea'), options))!.csv());

    const refused: unknown = await scs.ask(buyers('coffee'), options).catch((error: unknown) => error);
    expect(refused).toBeInstanceOf(ScsError);
    expect(refused).toMatchObject({ code: 'CapReached', message: expect.stringContaining('5% of the cap of 15%') });
    expect(scs.spent).toEqual({ fee: price, budget: expect.closeTo(10, 2) });
    expect(await tasks()).toHaveLength(before + 1);

    expect((await scs.tables()).find(({ name }) => name === 'retail.purchase')?.vaults).toHaveLength(3);
    await expect(scs.ask('SELECT spend FROM purchase')).rejects.toMatchObject({ code: 'SqlShowsRows', position: 7 });
    await expect(connect({ ...place, cap: { fees: '1' } } as ConnectOptions)).rejects.toThrow('"fees"');
  });
};
