/**
 * The Vault process (Data Sovereignty Service). Its commands are:
 *
 *   serve   (the default)
 *   import [--table <t>] [--check] [--mapping <JSON>] [--format csv] [--encoding <e>] [file]
 *     [--subject <column>] [--time-zone <zone>] [--grant <usages> --basis <text>]
 *     [--changed <rule>] [--replace <period> [--as-source <name>]]
 *   import --consents [--check] [--mapping <JSON>] [--time-zone <zone of local times>] [file]
 *   import --undo <number of an import>
 *   import --waive <ID of a missing import, or a table>
 *   backup | backups | rotate-key | recover-key | imports | audiences | requests | summary
 *   log [--query <filters as JSON>]
 *   decide  < an owner's decision on a statement, as JSON
 *   resume [--submitter <address>]
 *   tables | catalogue | erasures
 *   payouts [--proofs]
 *   consent --subject <s> --usage <u> --state granted|revoked
 *   erase | subject | documents --subject <s>
 *   document --subject <s> --name <file name> [--table <t> --record <key>]  < file
 *   document --subject <s> --document <d> [--remove]  > file
 *   sources [--compare] [--confirm <source>]   (reads the manifest's sources at once)
 *   receipts   (reads the manifest's picture folders at once)
 *   activate --task <uid> --message <text> [--code <code of an offer> [--until <day>]]
 *   activate --task <uid> --withdraw
 *     (with --seen <an offer as JSON, or null>, both fail unless the audience still has that offer)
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
import {
  addDocumentFrom,
  callAdminSocket,
  importFrom,
  printLog,
  printProofs,
  type AdminRequest,
} from './admin/client.ts';
import { firstLine } from './admin/first-line.ts';
import type { ImportKind } from './admin/imports.ts';
import type { AdminOutcome } from './admin/outcome.ts';
import { MAX_DECISION_BYTES } from './admin/socket.ts';
import type { Upload } from './admin/uploads.ts';
import { wholeInput } from './admin/whole-input.ts';
import { ConfigError, readConfig, readEnvironment } from './config.ts';
import { terminationMessageOf } from './termination-message.ts';

const say = (line: string): void => void process.stdout.write(`${line}\n`);
const options = {
  // Release 10's plugin sends --table under this name, also during a rolling upgrade.
  domain: { type: 'string' },
  table: { type: 'string' },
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
  seen: { type: 'string' },
  proofs: { type: 'boolean', default: false },
  withdraw: { type: 'boolean', default: false },
  name: { type: 'string' },
  bytes: { type: 'string' },
  digest: { type: 'string' },
  record: { type: 'string' },
  document: { type: 'string' },
  remove: { type: 'boolean', default: false },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof options; allowPositionals: true }>>['values'];
interface Invocation {
  readonly command: string;
  /** The file in the pod that is read in place of `input`. */
  readonly file: string | undefined;
  readonly flags: Flags;
  readonly input: Readable;
  /** Present if `input` may resume a file that arrived in part. */
  readonly upload: Upload | undefined;
}

/** The Vault's data folder, which has the admin socket. */
const data = process.env['SCS_DATA'] ?? '/var/lib/scs';
const call = (route: string, request?: AdminRequest): Promise<AdminOutcome> =>
  callAdminSocket(data, route, { ...request, say });
const post = (route: string, body: object): Promise<AdminOutcome> => call(route, { body: JSON.stringify(body) });

/** Parses the arguments, and applies `--subject -`, `--bytes` and `--digest` to standard input. */
const parseInvocation = async (args: readonly string[]): Promise<Invocation> => {
  const { positionals, values: flags } = parseArgs({ args: [...args], options, allowPositionals: true });
  let input: Readable = process.stdin;
  if (flags.subject === '-') {
    const { line, rest } = await firstLine(process.stdin);
    flags.subject = line;
    input = rest;
  }
  const { bytes, digest } = flags;
  if (digest !== undefined && (positionals.join() !== 'import' || !/^\d+$/.test(bytes ?? '')))
    throw new ConfigError('--digest is for an import from standard input, and needs --bytes');
  const upload = digest === undefined ? undefined : { digest, bytes: Number(bytes) };
  if (bytes !== undefined && !upload) input = Readable.from(wholeInput(input, bytes), { objectMode: false });
  const [command = 'serve', file] = positionals;
  return { command, file: file === '-' ? undefined : file, flags, input, upload };
};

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

/** Throws ConfigError for an unknown format, or a flag that a file of consents can't take. */
const checkImportFlags = (flags: Flags): void => {
  const { format } = flags;
  if (format !== undefined && !fileFormats.some((known) => known === format))
    throw new ConfigError(`--format is one of ${fileFormats.join(', ')}`);
  if (!flags.consents) return;
  if ((flags.subject ?? flags.grant ?? flags.basis) !== undefined)
    throw new ConfigError('--subject, --grant and --basis are for records; a file of consents takes a --mapping');
  if ((flags.changed ?? flags.replace ?? flags['as-source']) !== undefined)
    throw new ConfigError("--changed, --replace and --as-source are for records: a subject's latest consent counts");
};

const importKindOf = ({ consents, check }: Flags): ImportKind => {
  if (consents) return check ? 'check-consents' : 'consents';
  return check ? 'check' : 'records';
};

const runImport = async (invocation: Invocation): Promise<AdminOutcome> => {
  const { file, flags, upload } = invocation;
  if (flags.undo !== undefined) return call('undo', { query: { id: flags.undo } });
  if (flags.waive !== undefined) return call('waive', { query: { which: flags.waive } });
  checkImportFlags(flags);
  const input = file === undefined ? invocation.input : await fileInPod(file);
  const { format, table, domain = table, encoding, changed, replace, subject, grant, basis, mapping } = flags;
  const { 'time-zone': timeZone, 'as-source': asSource, name = file } = flags;
  const query = { format, domain, timeZone, encoding, changed, replace, asSource, subject, grant, basis, name };
  return importFrom({ data, kind: importKindOf(flags), query, mapping, input, upload, say });
};

const runActivate = ({ task, message, code, until, withdraw, ...flags }: Flags): Promise<AdminOutcome> => {
  const seen: unknown = flags.seen && JSON.parse(flags.seen);
  if (withdraw) return post('withdraw', { task, seen });
  if (code !== undefined || until !== undefined) return post('offer', { task, text: message, code, until, seen });
  return post('activate', { task, message });
};

/** Adds, fetches, removes or lists a subject's documents. */
const runDocuments = ({ command, flags, input }: Invocation): Promise<AdminOutcome> => {
  const { subject, name, table, domain = table, record, document, remove } = flags;
  const query = { subject, name, domain, record, document };
  if (command === 'document' && document === undefined) return addDocumentFrom(data, query, input);
  return call(command, { method: remove ? 'DELETE' : 'GET', query });
};

const run = async (args: readonly string[]): Promise<AdminOutcome> => {
  const invocation = await parseInvocation(args);
  const { command, flags, input } = invocation;
  const { subject } = flags;
  switch (command) {
    case 'serve':
      return runServe();
    case 'engine':
      // The serving process starts this one to read a database or a table.
      await import('./import/readers/engine-main.ts');
      return { ok: true };
    case 'import':
      return runImport(invocation);
    case 'backup':
    case 'backups':
    case 'rotate-key':
    case 'recover-key':
    case 'imports':
    case 'erasures':
    case 'receipts':
    case 'audiences':
    case 'offers':
    case 'requests':
    case 'summary':
    case 'tables':
    case 'catalogue':
      return call(command);
    case 'payouts':
      return flags.proofs ? printProofs(data, say) : call(command);
    case 'log':
      return printLog(data, JSON.parse(flags.query) as object, say);
    case 'decide':
      return call(command, { body: await readAtMost(input, MAX_DECISION_BYTES) });
    case 'resume':
      return call(command, { query: { submitter: flags.submitter } });
    case 'sources':
      return call(command, { query: { compare: flags.compare ? 'true' : undefined, confirm: flags.confirm } });
    case 'activate':
      return runActivate(flags);
    case 'consent':
      return post(command, { subject, usage: flags.usage, state: flags.state });
    case 'erase': {
      const outcome = await post(command, { subject });
      if (outcome.ok) say("The subject's records, documents, consents and keys are erased. Spent budget stays spent.");
      return outcome;
    }
    case 'key':
      return post(command, { subject, publicKey: flags.key, remove: flags.remove });
    case 'document':
    case 'documents':
      return printDocuments(await runDocuments(invocation));
    case 'subject': {
      const outcome = await post(command, { subject });
      if (outcome.ok) say(JSON.stringify(outcome, undefined, 2));
      return outcome;
    }
    default:
      throw new ConfigError(
        `unknown command ${command}; known: serve, import, backup, backups, rotate-key, recover-key, imports, audiences, offers, activate, consent, erase, erasures, subject, document, documents, key, sources, receipts, requests, decide, resume, log, summary, tables, catalogue, payouts`,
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
