/** Runs the server for `kubectl symphony serve`, until it is interrupted. */
import { once } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { formatSym } from '@scs/protocol/core';
import { keysOf, readPublicFile, ScsError, type Settings } from '@scs/client/core';
import { kubeConfig } from '@scs/client/cluster';
import { Session } from '@scs/client/sql';
import { budgetName, needsCoins, type Policy } from '@scs/protocol/governance';
import { Answerer, type Caps } from './answerer.ts';
import { EnginePool } from './engine-pool.ts';
import { DATABASE, ROLE } from './engine/calls.ts';
import { newPassword, passwordIn } from './password.ts';
import { HOST, startServer } from './server.ts';
import { DEFAULT_SETTINGS, QUESTION_OPTIONS } from './settings.ts';

const REFRESH_MS = 60_000;

const capsLine = ({ fee, budget }: Caps, policy: Policy): string =>
  fee === 0n
    ? 'It pays nothing: looking, EXPLAIN and stored answers work. Give --cap SYM to ask new questions.'
    : `It pays at most ${formatSym(fee)} SYM, and spends at most ${budget}% of ${budgetName(policy)}.`;

export interface ServeOptions {
  /** 0 stands for any free port. */
  readonly port: number;
  readonly caps: Caps;
  /** Without it, the server makes a new password. */
  readonly passwordFile: string | undefined;
  /** Gives the value of the setting `scs.NAME` with which a connection starts. */
  readonly defaultOf: (name: (typeof QUESTION_OPTIONS)[number]) => string | undefined;
  readonly onListening: (connectionString: string) => void;
}

/** Throws ScsError if it can't start. */
export const runServer = async (clientSettings: Settings, options: ServeOptions): Promise<void> => {
  const { port, caps, passwordFile } = options;
  const { signal, err } = clientSettings;
  await readPublicFile(keysOf(clientSettings));
  const password = passwordFile === undefined ? newPassword() : await passwordIn(passwordFile);
  const session = new Session({ ...clientSettings, kubeConfig: kubeConfig(clientSettings) }, { cap: caps });
  // Optimizing PostgreSQL's code would take more time and memory than small statements get back.
  setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up');
  await using engines = new EnginePool();
  const answerer = new Answerer(session, caps, engines, clientSettings);
  await answerer.refresh();
  const { policy } = await session.rules();
  const settings = { ...DEFAULT_SETTINGS };
  for (const name of QUESTION_OPTIONS) settings[`scs.${name}`] = options.defaultOf(name) ?? '';
  // An empty call waits until the first engine has started.
  await engines.call(signal, 'split', '').catch((error: unknown) => {
    throw signal.aborted ? new ScsError('Interrupted', 'Interrupted.') : error;
  });
  await using server = await startServer({ port, password, settings, engines, answerer, log: err });
  options.onListening(`postgresql://${ROLE}:${encodeURIComponent(password)}@${HOST}:${server.port}/${DATABASE}`);
  err('Give this string to pandas or a dashboard. Ctrl-C stops the server.');
  // Other users can read a command's arguments, so psql asks for the password.
  err(`For psql, run this and paste the password: psql -h ${HOST} -p ${server.port} -U ${ROLE} ${DATABASE}`);
  err(needsCoins(policy) ? capsLine(caps, policy) : `It spends at most ${caps.budget}% of ${budgetName(policy)}.`);
  const refresh = (): Promise<void> =>
    answerer.refresh().catch((error: unknown) => {
      if (!signal.aborted) err(`Warning: the catalogue could not be read again. ${String(error)}`);
    });
  using _ = setInterval(() => void refresh(), REFRESH_MS);
  if (!signal.aborted) await once(signal, 'abort');
};
