/**
 * `rpc` lets the Python package call the library and `try`, in lines of JSON
 * (docs/design/clients.md, "One session for every tool").
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import * as z from 'zod';
import type { Note } from '@scs/protocol/core';
import type { AskOptions, Client, CodedError, ConnectOptions, FitOptions, PlainFit } from '@scs/client';
import { ScsError, UsageError } from '@scs/client/errors';
import { onnxOfFit } from '@scs/client/results';
import type { KeptRecords } from '@scs/trial';
import { connectAs, messageIn } from '@scs/client/sql';
import { defineCommand, type Invocation } from '../shell/command.ts';

const Request = z.object({ id: z.int(), method: z.string(), params: z.array(z.unknown()) });
type Request = z.infer<typeof Request>;

const requestOf = (line: string): Request => {
  try {
    return Request.parse(JSON.parse(line));
  } catch {
    throw new UsageError('Each line is a call such as {"id":1,"method":"connect","params":[{}]}.');
  }
};

const errorOf = (cause: unknown): object => {
  if (cause instanceof ScsError)
    return { code: cause.code, message: messageIn('python', cause.wording), position: (cause as CodedError).position };
  return { code: 'PluginFailed', message: cause instanceof Error ? cause.stack : String(cause) };
};

/** Answers the calls of one Python client, and owns its connection and temporary folders. */
class Calls implements Disposable {
  readonly #invocation: Invocation;
  readonly #folders = new DisposableStack();
  /** Warnings and notes collect here until the next reply carries them. */
  readonly #warnings: string[] = [];
  readonly #notes: Note[] = [];
  #client: Client | undefined;
  /** Keeps the files that a trial has loaded, so that later calls need not read them again. */
  #kept: KeptRecords | undefined;

  constructor(invocation: Invocation) {
    this.#invocation = invocation;
  }

  get #connected(): Client {
    if (this.#client) return this.#client;
    throw new UsageError('Call connect first.');
  }

  readonly #warn = (line: string): void => {
    if (line.trim() !== '') this.#warnings.push(line.replace(/^(Warning|Note): /, ''));
  };

  readonly #open: KeptRecords['open'] = async (options) => {
    const trial = await import('@scs/trial');
    this.#kept ??= this.#folders.use(new trial.KeptRecords());
    return this.#kept.open(options);
  };

  /** Runs the function `name` of trial-calls.ts. All lines that it prints go to `err`. */
  async #trialCall(
    name: 'report' | 'fit' | 'audience' | 'study',
    params: readonly unknown[],
    signal: AbortSignal,
    err = this.#warn,
  ): Promise<unknown> {
    const { outBytes, now } = this.#invocation;
    // Standard input and output carry the calls, so the trial gets neither.
    const io = { out: err, err, outBytes, now, signal, environment: process.env, input: () => Promise.resolve('') };
    const calls = await import('../rpc/trial-calls.ts');
    return calls[name]({ params, io, open: this.#open, onNotes: (notes) => this.#notes.push(...notes) });
  }

  /** Runs one call. The casts are safe because the library checks its arguments. */
  async #resultOf({ method, params }: Request, signal: AbortSignal): Promise<unknown> {
    const [first, options] = params;
    switch (method) {
      case 'connect':
        // A second client would count its spending from zero.
        if (this.#client) throw new UsageError('This process is connected already.');
        this.#client = await connectAs('python', { ...(first as ConnectOptions), onWarning: this.#warn });
        return null;
      case 'ask':
      case 'explain':
        return this.#connected[method](first as string, { ...(options as AskOptions), signal });
      case 'fit':
      case 'explainFit':
        return this.#connected[method](first as string, { ...(options as FitOptions), signal });
      case 'verify':
        return this.#connected.verify(String(first), { signal });
      case 'tables':
        return this.#connected.tables();
      case 'spent':
        return this.#connected.spent;
      case 'folder':
        return this.#folders.use((await import('@scs/trial')).privateFolder()).path;
      case 'try':
        return this.#trialCall('report', params, signal);
      case 'tryFit':
        return this.#trialCall('fit', params, signal);
      case 'tryAudience':
        return this.#trialCall('audience', params, signal);
      case 'onnx':
        return Buffer.from(onnxOfFit(first as PlainFit)).toString('base64');
      case 'tryStudy':
        return this.#trialCall('study', params, signal);
      case 'study':
        // A group's study can wait for long, so its progress must not wait for the reply.
        return this.#trialCall('study', params, signal, this.#invocation.err);
      default:
        throw new UsageError(`There is no method ${method}.`);
    }
  }

  /** Runs a call, and prints its result or error as one line. Never throws. */
  async answer(request: Request, signal: AbortSignal): Promise<void> {
    const outcome = await this.#resultOf(request, signal).then(
      (result) => ({ result }),
      (cause: unknown) => ({ error: errorOf(cause) }),
    );
    this.#invocation.out(
      JSON.stringify({ id: request.id, ...outcome, warnings: this.#warnings.splice(0), notes: this.#notes.splice(0) }),
    );
  }

  [Symbol.dispose](): void {
    this.#folders.dispose();
  }
}

export const rpc = defineCommand({
  usage: 'kubectl symphony rpc',
  about: `The Python package starts this command. It reads calls from standard input and prints their results, each as a line of
JSON, until its input ends. The lines are private to the package of the same version.`,
  options: {},
  run: async (invocation) => {
    const { piped, signal } = invocation;
    if (!piped) throw new UsageError('This command is for programs. To ask a question, use kubectl symphony sql.');
    using calls = new Calls(invocation);
    using lines = createInterface({ input: Readable.from(piped()), signal });
    const running = new Map<number, AbortController>();
    for await (const line of lines) {
      const request = requestOf(line);
      if (request.method === 'cancel') running.get(request.id)?.abort();
      else {
        const call = new AbortController();
        running.set(request.id, call);
        void calls.answer(request, call.signal).then(() => running.delete(request.id));
      }
    }
    for (const call of running.values()) call.abort();
  },
});
