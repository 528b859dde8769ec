/** Puts one question to each front end, and returns what that says before anything is paid. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { Client } from 'pg';
import { connect } from '@scs/client';
import { Session } from '@scs/client/sql';
import { settingsWith } from '@scs/client/testing/surroundings.ts';
import { sqlRoutes } from '@scs/console/internal/sql/sql-routes.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { aManifest, type SettlingGroup } from './settling-group.ts';
import { signerSteps } from './signer-steps.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';

export interface Asked {
  readonly kind: 'report' | 'fit' | 'audience';
  readonly sql: string;
  readonly epsilon: string;
  /** The same budget in percent, for the front ends that take no epsilon. */
  readonly budget: string;
  readonly quorum?: number;
  readonly minimum?: number;
  /** The bound of sum(cents). */
  readonly bound?: number;
}

/** Returns undefined for a question that it does not take. */
export type FrontEnd = (asked: Asked) => Promise<string | undefined>;

const FIT = { kind: 'linear', label: 'age' } as const;
const COMMANDS = { report: ['sql'], fit: ['fit', 'linear', '--label', 'age'], audience: ['audience', '--best', '10%'] };
const SECTIONS = {
  report: {},
  fit: { class: 'train', fit: FIT },
  audience: { class: 'compute', usage: 'marketing', audience: { expiresSeconds: 3600, best: '0.1' } },
};

const boundText = ({ bound }: Asked): string | undefined => (bound ? `sum(cents)=${bound}` : undefined);
const flagsOf = (options: Record<string, string | number | undefined>): string[] =>
  Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, String(value)]));

export const commandOf = (asked: Asked): string[] => {
  const { kind, sql, epsilon, quorum, minimum } = asked;
  return [...COMMANDS[kind], sql, '--notes', ...flagsOf({ epsilon, quorum, minimum, bound: boundText(asked) })];
};

export const specOf = ({ kind, sql, epsilon, quorum, minimum = 1 }: Asked): object => ({
  ...SECTIONS[kind],
  sql,
  privacy: { epsilon, minimumResultCardinality: minimum },
  coordination: { quorum: quorum ?? 'all' },
});

const optionsOf = ({ epsilon, quorum, minimum, bound }: Asked) => ({
  epsilon,
  quorum,
  minimum,
  ...(bound && { bounds: { 'sum(cents)': bound } }),
});

const consoleOf = ({ files }: SettlingGroup): FrontEnd => {
  const settings = { ...settingsWith(files), out: () => undefined, opensBrowser: false };
  const session = new Session(settings);
  const routes = sqlRoutes({ settings, session, fitter: session, toReply: async (work) => ({ value: await work() }) });
  return async ({ kind, sql, budget, quorum = 'all', minimum, bound }) => {
    if (kind === 'audience' || minimum || bound) return undefined;
    const form = {
      sql,
      namespace: 'roastery',
      usage: 'analytics',
      budget,
      within: '',
      quorum: `${quorum}`,
      fresh: false,
    };
    return JSON.stringify(await routes.quote({ ...form, ...(kind === 'fit' && { fit: FIT }) }));
  };
};

export const frontEndsOf = (group: SettlingGroup): Record<string, FrontEnd> => {
  const printed = async (args: readonly string[], asked: Asked): Promise<string> => {
    const { out, err } = await group.run(args, { input: JSON.stringify(aManifest(specOf(asked))) });
    // The description of a plan always explains its threshold, in a line of its own.
    return `${asked.minimum ? out : out.replace(/^note .*though the task's minimum.*/m, '')}\n${err}`;
  };
  const withManifest = (command: string, asked: Asked): Promise<string> =>
    printed([command, '-f', '-', ...flagsOf({ bound: boundText(asked) })], asked);
  return {
    command: (asked) => printed(commandOf(asked), asked),
    '--explain': (asked) => printed([...commandOf(asked), '--explain'], asked),
    submit: (asked) => withManifest('submit', asked),
    resolve: (asked) => withManifest('resolve', asked),
    signer: async (asked) =>
      asked.bound ? undefined : JSON.stringify((await signerSteps(group, specOf(asked))).at(-1)!.warnings),
    console: consoleOf(group),
    library: async (asked) => {
      if (asked.kind === 'audience') return undefined;
      const client = await connect(group.files);
      if (asked.kind === 'report') return JSON.stringify(await client.explain(asked.sql, optionsOf(asked)));
      return JSON.stringify(await client.explainFit(asked.sql, { ...optionsOf(asked), ...FIT }));
    },
  };
};

export const startServe = async (group: SettlingGroup, ending: AsyncDisposableStack): Promise<FrontEnd> => {
  const stop = new AbortController();
  const listening = Promise.withResolvers<string>();
  const ran = group.run(['serve', '--cap', '99'], { signal: stop.signal, onOut: listening.resolve });
  ending.defer(async () => {
    stop.abort();
    await ran;
  });
  const address = await Promise.race([listening.promise, ran.then(({ err }) => Promise.reject(new Error(err)))]);
  return async (asked) => {
    const { kind, sql, budget, quorum, minimum } = asked;
    if (kind !== 'report') return undefined;
    const client = new Client(address);
    const said: unknown[] = [];
    client.on('notice', ({ message }) => said.push(message));
    await client.connect();
    for (const [name, value] of Object.entries({ budget, quorum, minimum, bound: boundText(asked) }))
      if (value !== undefined) await client.query(`SET scs.${name} = '${value}'`);
    await client.query(sql).catch((error: unknown) => said.push(error));
    await client.end();
    return said.join('\n');
  };
};

const PYTHON = `
import json, sys, warnings, symphony_scs
client = symphony_scs.connect(**json.loads(sys.argv[1]))
for line in sys.stdin:
    kind, sql, options = json.loads(line)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        if kind == "fit":
            client.explain_fit("linear", sql, label="age", **options)
        else:
            client.explain(sql, **options)
    print(json.dumps([str(one.message) for one in caught]), flush=True)
`;

export const startPython = async ({ files }: SettlingGroup, ending: AsyncDisposableStack): Promise<FrontEnd> => {
  const env = await pythonEnvironment(`${repository}/cli/src/main.ts`);
  const python = spawn(python3(), ['-c', PYTHON, JSON.stringify(files)], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  ending.defer(() => void python.stdin.end());
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
  return async (asked) => {
    if (asked.kind === 'audience') return undefined;
    python.stdin.write(`${JSON.stringify([asked.kind, asked.sql, optionsOf(asked)])}\n`);
    const { done, value } = await lines.next();
    if (done) throw new Error('Python has ended.');
    return value;
  };
};
