/** The interfaces that keep running between questions: Python, `serve` and the console. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { ApiReply } from '@scs/console/internal/api.ts';
import type { SqlApi } from '@scs/console/internal/api-sql.ts';
import { EMPTY_QUESTION } from '@scs/console/internal/sql-question.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { connectTo } from '../../../test/sql/serve/served.ts';
import { python3 } from '../../scripts/host/interpreter.ts';
import { NAMESPACE, type BenchGroup } from './group.ts';

export interface Session {
  readonly pid: number;
  /** Returns the number of the answer's rows. */
  readonly ask: (sql: string) => Promise<number>;
}
/** `ending` stops the session. */
export type StartSession = (ending: AsyncDisposableStack, group: BenchGroup) => Promise<Session>;

const startProgram = (ending: AsyncDisposableStack, file: string, args: readonly string[], env: NodeJS.ProcessEnv) => {
  const child = spawn(file, args, { env });
  const ended = once(child, 'close');
  const errors = text(child.stderr);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  ending.defer(async () => {
    child.kill();
    await ended;
  });
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done) throw new Error(`${args.join(' ')} has ended: ${await errors}`);
    return line.value;
  };
  return { pid: child.pid!, input: child.stdin, nextLine };
};

/** Takes the arguments of ask.py. */
export const python =
  (...args: readonly string[]): StartSession =>
  async (ending, group) => {
    const { NODE_COMPILE_CACHE: _, ...env } = await pythonEnvironment(group.plugin);
    const script = join(import.meta.dirname, 'ask.py');
    const { pid, input, nextLine } = startProgram(ending, python3(), [script, ...args], { ...env, ...group.env });
    await nextLine();
    const ask = async (sql: string): Promise<number> => {
      input.write(`${sql}\n`);
      return Number(await nextLine());
    };
    return { pid, ask };
  };

export const serve: StartSession = async (ending, { plugin, env }) => {
  const args = [plugin, 'serve', '-n', NAMESPACE, '--cap', '1000'];
  const { pid, nextLine } = startProgram(ending, process.execPath, args, env);
  const client = await connectTo(ending, await nextLine());
  return { pid, ask: async (sql) => (await client.rows(sql)).length };
};

const FORM = { ...EMPTY_QUESTION, namespace: NAMESPACE };

/** Makes the calls that the console's page makes. No browser draws the answer. */
export const browserConsole: StartSession = async (ending, { plugin, env }) => {
  const args = [plugin, 'console', '-n', NAMESPACE, '--no-open'];
  const { pid, nextLine } = startProgram(ending, process.execPath, args, env);
  const { origin, hash } = new URL(await nextLine());
  const headers = { origin, authorization: `Bearer ${hash.replace('#token=', '')}` };
  const call = async <Name extends keyof SqlApi>(name: Name, input: Parameters<SqlApi[Name]>[0]) => {
    const response = await fetch(`${origin}/api/${name}`, { method: 'POST', headers, body: JSON.stringify(input) });
    const reply: ApiReply<ReturnType<SqlApi[Name]>> = JSON.parse(await response.text());
    if ('problem' in reply) throw new Error(reply.problem.message);
    return reply.value;
  };
  const ask = async (sql: string): Promise<number> => {
    const quote = await call('quote', { ...FORM, sql });
    if ('refusal' in quote) throw new Error(quote.refusal.message);
    const id = randomUUID();
    await call('ask', { ...FORM, sql, id, maxFee: quote.estimate.price });
    for (;;) {
      const outcome = (await call('asking', { id }))?.outcome;
      if (outcome && 'problem' in outcome) throw new Error(outcome.problem.message);
      if (outcome) return outcome.value.tables[0]!.rows.length;
    }
  };
  return { pid, ask };
};
