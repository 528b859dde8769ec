/**
 * The Vault process (Data Sovereignty Service). Its commands are:
 *
 *   serve   (the default)
 *   import [--domain <d>] [--check] [--mapping <JSON>] [--format csv] [--encoding <e>] [file]
 *     [--subject <column>] [--time-zone <zone>] [--grant <usages> --basis <text>]
 *     [--changed <rule>] [--replace <period> [--as-source <name>]]
 *   import --consents [--check] [--mapping <JSON>] [--time-zone <zone of local times>] [file]
 *   import --undo <number of an import>
 *   import --waive <ID of a missing import, or a table>
 *   backup | backups | rotate-key | recover-key | imports | audiences | requests | summary
 *   log [--query <filters as JSON>]
 *   decide  < an owner's decision on a statement, as JSON
 *   resume [--submitter <address>]
 *   tables | catalogue
 *   consent --subject <s> --usage <u> --state granted|revoked
 *   erase | subject | documents --subject <s>
 *   document --subject <s> --name <file name> [--domain <d> --record <key>]  < file
 *   document --subject <s> --document <d> [--remove]  > file
 *   sources [--compare] [--confirm <source>]   (reads the manifest's sources at once)
 *   receipts   (reads the manifest's picture folders at once)
 *   activate --task <uid> --message <text> [--code <code of an offer> [--until <day>]]
 *   activate --task <uid> --withdraw
 *   offers   (lists the audiences with their offers, as JSON)
 *   key --subject <s> --key <Ed25519 public key, hex> [--remove]
 *
 * `import` reads standard input, unless a file in the pod is named. `key` lets a key sign for a
 * subject over HTTPS. `--subject -` reads the name from the first line of the input, which keeps it
 * out of the API server's audit log. `--bytes <n>` rejects input of another size. With
 * `--digest <SHA-256>` too, `import` says from which byte on it needs the file.
 *
 * All commands but `serve` call the serving process over its admin socket. People run them through
 * `kubectl symphony vault`. `config.ts` lists the environment.
 */
import { open } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { parseArgs } from 'node:util';
import { fileFormats } from '@scs/protocol/resources';
import { allowHeapToDouble, errorCode, readAtMost, writeTerminationMessage } from '@scs/runtime';
import { addDocumentFrom, callAdminSocket, importFrom, printLog, type AdminRequest } from './admin/client.ts';
import { firstLine } from './admin/first-line.ts';
import type { AdminOutcome } from './admin/outcome.ts';
import { MAX_DECISION_BYTES } from './admin/socket.ts';
import { wholeInput } from './admin/whole-input.ts';
import { ConfigError, readConfig, readEnvironment } from './config.ts';
import { terminationMessageOf } from './termination-message.ts';

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const options = {
  domain: { type: 'string' },
  consents: { type: 'boolean', default: false },
  format: { type: 'string' },
  check: { type: 'boolean', default: false },
  mapping: { type: 'string' },
  encoding: { type: 'string' },
  changed: { type: 'string' },
  replace: { type: 'string' },
  'as-source': { type: 'string' },
  compare: { type: 'boolean', default: false },
  confirm: { type: 'string' },
  undo: { type: 'string' },
  waive: { type: 'string' },
  grant: { type: 'string' },
  basis: { type: 'string' },
  'time-zone': { type: 'string' },
  subject: { type: 'string' },
  submitter: { type: 'string', default: '' },
  query: { type: 'string', default: '{}' },
  usage: { type: 'string' },
  state: { type: 'string' },
  key: { type: 'string' },
  task: { type: 'string' },
  message: { type: 'string' },
  code: { type: 'string' },
  until: { type: 'string' },
  withdraw: { type: 'boolean', default: false },
  name: { type: 'string' },
  bytes: { type: 'string' },
  digest: { type: 'string' },
  record: { type: 'string' },
  document: { type: 'string' },
  remove: { type: 'boolean', default: false },
} as const;

const fileInPod = async (path: string): Promise<Readable> => {
  const file = await open(path).catch(() => undefined);
  if (!file)
    throw new ConfigError(
      `the Vault's pod can't read ${path}; give a file of your machine on standard input: < ${path}`,
    );
  return file.createReadStream();
};

const printDocuments = (outcome: AdminOutcome): AdminOutcome => {
  if (!outcome.ok) return outcome;
  const { document, content, documents } = outcome;
  if (typeof document === 'string') say(document);
  if (typeof content === 'string') process.stdout.write(Buffer.from(content, 'base64'));
  if (Array.isArray(documents)) for (const listed of documents) say(JSON.stringify(listed));
  return outcome;
};

let isServer = false;
const runServe = async (): Promise<AdminOutcome> => {
  isServer = true;
  const stop = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => stop.abort());
  try {
    // Only the server loads this module, because the other commands share its container's memory.
    const { serve } = await import('./serving-process.ts');
    await serve(readConfig(readEnvironment(process.env)), stop.signal);
  } catch (error) {
    writeTerminationMessage(terminationMessageOf(error));
    throw error;
  }
  return { ok: true };
};

const run = async (args: readonly string[]): Promise<AdminOutcome> => {
  const { positionals, values } = parseArgs({ args: [...args], options, allowPositionals: true });
  let input: Readable = process.stdin;
  if (values.subject === '-') ({ line: values.subject, rest: input } = await firstLine(process.stdin));
  const { bytes, digest } = values;
  if (digest !== undefined && (positionals.join() !== 'import' || !/^\d+$/.test(bytes ?? '')))
    throw new ConfigError('--digest is for an import from standard input, and needs --bytes');
  const upload = digest === undefined ? undefined : { digest, bytes: Number(bytes) };
  if (bytes !== undefined && !upload) input = Readable.from(wholeInput(input, bytes), { objectMode: false });
  const data = process.env['SCS_DATA'] ?? '/var/lib/scs';
  const [command = 'serve'] = positionals;
  const { subject, domain, remove } = values;
  const call = (request?: AdminRequest) => callAdminSocket(data, command, { ...request, say });
  const send = (body: object, path = command) => callAdminSocket(data, path, { body: JSON.stringify(body), say });
  switch (command) {
    case 'serve':
      return runServe();
    case 'engine':
      // The serving process starts this one to read a database or a table.
      await import('./import/readers/engine-main.ts');
      return { ok: true };
    case 'import': {
      if (values.undo !== undefined) return callAdminSocket(data, 'undo', { query: { id: values.undo }, say });
      if (values.waive !== undefined) return callAdminSocket(data, 'waive', { query: { which: values.waive }, say });
      const { format, check, mapping, encoding, changed, replace, 'as-source': asSource } = values;
      if (format !== undefined && !fileFormats.some((known) => known === format))
        throw new ConfigError(`--format is one of ${fileFormats.join(', ')}`);
      const kind = values.consents ? 'consents' : 'records';
      const { grant, basis, 'time-zone': timeZone } = values;
      if (kind === 'consents' && (subject ?? grant ?? basis) !== undefined)
        throw new ConfigError('--subject, --grant and --basis are for records; a file of consents takes a --mapping');
      if (kind === 'consents' && (changed ?? replace ?? asSource) !== undefined)
        throw new ConfigError(
          "--changed, --replace and --as-source are for records: a subject's latest consent counts",
        );
      const file = positionals[1] === '-' ? undefined : positionals[1];
      if (file !== undefined) input = await fileInPod(file);
      const { name = file } = values;
      const query = { format, domain, timeZone, encoding, changed, replace, asSource, subject, grant, basis, name };
      const checking = kind === 'records' ? 'check' : 'check-consents';
      return importFrom({ data, kind: check ? checking : kind, query, mapping, input, upload, say });
    }
    case 'backup':
    case 'backups':
    case 'rotate-key':
    case 'recover-key':
    case 'imports':
    case 'receipts':
    case 'audiences':
    case 'offers':
    case 'requests':
    case 'summary':
    case 'tables':
    case 'catalogue':
      return call();
    case 'log':
      return printLog(data, JSON.parse(values.query) as object, say);
    case 'decide':
      return call({ body: await readAtMost(input, MAX_DECISION_BYTES) });
    case 'resume':
      return call({ query: { submitter: values.submitter } });
    case 'sources':
      return call({ query: { compare: values.compare ? 'true' : undefined, confirm: values.confirm } });
    case 'activate': {
      const { task, message, code, until, withdraw } = values;
      if (withdraw) return send({ task }, 'withdraw');
      const isOffer = code !== undefined || until !== undefined;
      return isOffer ? send({ task, text: message, code, until }, 'offer') : send({ task, message });
    }
    case 'consent':
      return send({ subject, usage: values.usage, state: values.state });
    case 'erase': {
      const outcome = await send({ subject });
      if (outcome.ok) say("The subject's records, documents, consents and keys are erased. Spent budget stays spent.");
      return outcome;
    }
    case 'key':
      return send({ subject, publicKey: values.key, remove });
    case 'document':
    case 'documents': {
      const { name, record, document } = values;
      const query = { subject, name, domain, record, document };
      if (command === 'document' && document === undefined)
        return printDocuments(await addDocumentFrom(data, query, input));
      return printDocuments(await call({ method: remove ? 'DELETE' : 'GET', query }));
    }
    case 'subject': {
      const outcome = await send({ subject });
      if (outcome.ok) say(JSON.stringify(outcome, undefined, 2));
      return outcome;
    }
    default:
      throw new ConfigError(
        `unknown command ${command}; known: serve, import, backup, backups, rotate-key, recover-key, imports, audiences, offers, activate, consent, erase, subject, document, documents, key, sources, receipts, requests, decide, resume, log, summary, tables, catalogue`,
      );
  }
};

allowHeapToDouble();
const ending = await run(process.argv.slice(2)).catch((error: unknown): AdminOutcome => ({
  ok: false,
  code: errorCode(error),
  message: error instanceof Error ? error.message : 'failed',
}));
if (!ending.ok) process.stderr.write(`${ending.code}: ${ending.message}\n`);
process.exitCode = ending.ok ? 0 : 1;
// Everything is closed, but gRPC cannot cancel a connection that a master has not answered. It
// would keep the pod alive until it is killed.
if (isServer) process.exit();
