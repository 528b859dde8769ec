/** Clients of PostgreSQL ask the real system through `serve`, and nothing is paid twice. */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { int32 } from '@scs/pg-server/internal/wire/messages.ts';
import { psql } from '../../sql/serve/clients/programs.ts';
import { cancel } from '../../sql/serve/raw-client.ts';
import { connectTo } from '../../sql/serve/served.ts';
import { cuttableProxyTo } from '../console/cuttable-proxy.ts';
import type { ConsoleSystem } from '../console/system.ts';
import { servePlugin, type ServedPlugin } from './served-plugin.ts';

const buyersOf = (group: string): string =>
  `SELECT count(DISTINCT subject) FROM retail.purchase WHERE product_group = '${group}'`;
/** Two in three households buy coffee and cheese, and the others tea and soft drinks. */
const BUYERS = { coffee: 600, tea: 300, cheese: 600, soft_drinks: 300, other: 900 };
/** This is over eight deviations of the noise. */
const expectBuyers = (count: unknown, truth: number): void => expect(Math.abs(Number(count) - truth)).toBeLessThan(65);

export const serveScenarios = (running: () => ConsoleSystem): void =>
  void describe('serve', () => {
    const ending = new AsyncDisposableStack();
    let system: ConsoleSystem;
    let line: Awaited<ReturnType<typeof cuttableProxyTo>>;
    let server: ServedPlugin;
    const taskCount = async (): Promise<number> => (await system.tasks()).length;
    const serve = async (...args: string[]): Promise<ServedPlugin> => {
      const files = ['--kubeconfig', system.at('cuttable'), '--password-file', system.at('password')];
      // Under a minimum of their own, these scenarios reuse no result of another.
      const terms = ['--usage', 'marketing', '--budget', '5%', '--minimum', '11'];
      return ending.use(await servePlugin(system, ...files, ...terms, ...args));
    };

    beforeAll(async () => {
      system = running();
      line = ending.use(await cuttableProxyTo(system.group.plane.server));
      const kubeconfig = readFileSync(system.kubeconfig, 'utf8');
      writeFileSync(system.at('cuttable'), kubeconfig.replace(system.group.plane.server, line.server));
    });
    afterAll(() => ending.disposeAsync());

    test("psql's report meets the cap in its middle, and a restart pays only for the rest", async () => {
      const report = `\\t on\n${buyersOf('coffee')};\n${buyersOf('tea')};\nSELECT spent_sym FROM scs.spending;`;
      const numbersIn = (text: string): number[] => text.trim().split(/\s+/).map(Number);
      const before = await taskCount();
      const first = await serve('--cap', '6');
      const capped = await psql(first.url, report);
      const [coffee, spent] = numbersIn(capped.stdout);
      expectBuyers(coffee, BUYERS.coffee);
      expect(capped.stderr).toContain(`was answered by 3 of 3 Vaults, ${spent} SYM`);
      expect(capped.stderr).toMatch(/ERROR: +53400: This costs [\d.]+ SYM, and [\d.]+ of the cap of 6 SYM is left/);
      expect(first.said()).toContain(`Spent so far: ${spent} of 6 SYM, and 5% of 50% in budget.`);
      expect([await taskCount(), statSync(system.at('password')).mode & 0o777]).toEqual([before + 1, 0o600]);
      await first[Symbol.asyncDispose]();

      server = await serve('--cap', '60', '--cap-budget', '30%');
      expect(new URL(server.url).password).toBe(new URL(first.url).password);
      const whole = await psql(server.url, report);
      expect(numbersIn(whole.stdout)).toEqual([coffee, expect.any(Number), spent]);
      expectBuyers(numbersIn(whole.stdout)[1], BUYERS.tea);
      expect([whole.stderr.includes('Stored result of task/'), await taskCount()]).toEqual([true, before + 2]);
    });

    test('a cancelled question, and then a cluster that is away, lose no Task; four clients share it', async () => {
      const before = await taskCount();
      const client = await connectTo(ending, server.url);
      const { processID, secretKey } = client as unknown as { processID: number; secretKey: number };
      const whenWaiting = (act: () => unknown): void => {
        client.removeAllListeners('notice').on('notice', ({ message }) => void (message!.startsWith('task/') && act()));
      };
      whenWaiting(() => cancel(server.port, Buffer.concat([int32(processID), int32(secretKey)])));
      expect((await client.refusal(buyersOf('cheese'))).code).toBe('57014');
      whenWaiting(line.cut);
      expect((await client.refusal(buyersOf('soft_drinks'))).code).toBe('58000');
      expect((await client.refusal(buyersOf('coffee'))).code).toBe('58000');
      expect(await client.rows('SELECT DISTINCT brand FROM purchase ORDER BY 1')).toEqual([['National'], ['Private']]);
      line.fix();

      const clients = await Promise.all([1, 2, 3, 4].map(() => connectTo(ending, server.url)));
      for (const group of ['cheese', 'soft_drinks', 'other'] as const) {
        const counts = new Set(await Promise.all(clients.map(async (one) => String(await one.rows(buyersOf(group))))));
        expect(counts.size).toBe(1);
        expectBuyers([...counts][0], BUYERS[group]);
      }
      expect(await taskCount()).toBe(before + 3);
    });

    test("a dashboard's series names the Vault that it lacks, and the cap in budget holds", async () => {
      const client = await connectTo(ending, server.url, { options: '-c scs.usage=personal -c scs.budget=10%' });
      const series = `SELECT DATE_TRUNC('day', purchase_day), count(DISTINCT subject) AS n FROM retail.purchase
        GROUP BY DATE_TRUNC('day', purchase_day) ORDER BY n DESC LIMIT 10000`;
      await client.query(`SET scs.bound = 'n=1'`);
      const [week, buyers] = (await client.rows(series))[0]!;
      expect(week).toBe('2017-02-27 00:00:00+00');
      expectBuyers(buyers, 600);
      const said = client.notices.join('\n');
      expect(said).toMatch(/^WARNING: .*cedar\/shoppers/m);
      expect(await system.command(['result', /task\/(\S+) was answered/.exec(said)![1]!])).toContain('2017-02-27');
      await client.query('RESET scs.bound');
      expect(await client.refusal(buyersOf('beer'))).toMatchObject({
        code: '53400',
        message: expect.stringContaining('cap of 30%'),
      });
    });
  });
