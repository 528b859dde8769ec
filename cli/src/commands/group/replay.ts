/**
 * `replay` applies a master's log again on this machine, from a certified state on (rule X1).
 *
 * A state is certified if two masters have signed it. The masters' keys may change within a log,
 * and each change begins a new generation. A handover is recorded in the log, so `afterHandover`
 * follows it. A recovery by offline keys is not, so `withMastersOf` fetches the new masters.
 */
import { createReadStream, existsSync, statSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { hex } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { committeeOf } from '@scs/protocol/log';
import {
  afterHandover,
  loggedHeight,
  replayNext,
  replayStart,
  stateLines,
  stateProblem,
  withStateLine,
  type CertifiedState,
  type Replayed,
} from '@scs/protocol/rules';
import { errorCode } from '@scs/runtime';
import { connect, findGenesis, withMastersOf, type FoundGenesis } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { isCutOff, logLines } from '../../masters/log-lines.ts';
import { formatOf, GENESIS_OPTIONS, KUBE_OPTIONS } from '../../shell/options.ts';

const PROGRESS_BLOCKS = 1000n;
const PROGRESS_ENTRIES = 20_000;

export const replay = defineCommand({
  usage: 'kubectl symphony masters replay [-f LOG] [--from STATE] [--save STATE] [--genesis FILE]',
  about: `Reads the log of a master, applies every block again by the rules, and checks that each is certified by two masters and gives
exactly the state that they certified. Exit code 1 at the first block that does not. Any master's log will do:

  kubectl exec -n scs scs-master-0-0 -- /usr/local/bin/node /app/main.mjs log > log
  kubectl symphony masters replay -f log --genesis genesis.bin

A replay can begin at a certified state instead of the genesis. --save writes one, and so does "main.mjs state" in a master.
"main.mjs log HEIGHT" prints the log from that height on.`,
  options: {
    file: { short: 'f', value: 'LOG', help: 'file with the log; without it, or with -, standard input' },
    from: { value: 'STATE', help: 'begin at the certified state in this file, and skip the blocks up to it' },
    save: { value: 'STATE', help: 'write the last state into this file, for a later --from' },
    'chain-url': {
      value: 'URL',
      help: 'to follow a recovery of the masters that the genesis file lacks (or $SCS_CHAIN_URL)',
    },
    output: outputOption('text or json'),
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const foundGenesis = await findGenesis(invocation, () => connect(invocation));
    const replayed = await replayAll(invocation, foundGenesis);
    await save(invocation.text('save'), replayed);
    if (format === 'json') return invocation.out(JSON.stringify(summary(replayed, foundGenesis)));
    for (const line of summaryLines(replayed, foundGenesis)) invocation.out(line);
  },
});

interface Group {
  /** Names the masters who certify the next block. The replay replaces it when they change. */
  genesis: Genesis;
  readonly genesisDigest: string;
}

/** Reads and checks a certified state. Updates `group.genesis` to the masters after that state. */
const startAt = async (invocation: Invocation, file: string, group: Group): Promise<Replayed> => {
  const invalid = (why: string) => new ScsError('StateInvalid', `${file} is no certified state: ${why}.`);
  let certified: CertifiedState | undefined;
  let lineNumber = 0;
  for await (const line of logLines(chunksOf(file, 'state'))) {
    lineNumber += 1;
    certified = withStateLine(certified, line);
    if (!certified) throw invalid(`line ${lineNumber} is not as masters replay --save or "main.mjs state" writes it`);
    if (lineNumber % PROGRESS_ENTRIES === 0) invocation.err(`... ${lineNumber} entries`);
    invocation.signal.throwIfAborted();
  }
  if (!certified) throw invalid('it is empty');
  const { genesis, generation } = certified.certificate.head;
  if (genesis === group.genesisDigest && generation > committeeOf(group.genesis).generation)
    group.genesis = await withMastersOf(invocation, group.genesis, generation);
  const problem = stateProblem(certified, group.genesisDigest, committeeOf(group.genesis));
  if (problem !== undefined) throw invalid(problem);
  const replayed = { ...certified, blocks: 0n, commands: 0n };
  group.genesis = afterHandover(group.genesis, replayed);
  return replayed;
};

/**
 * Writes the last state, for --save. The file may be the one that the replay began with, so it is
 * replaced only when it is whole.
 */
const save = async (file: string | undefined, { state, certificate }: Replayed): Promise<void> => {
  if (file === undefined || !certificate) return;
  try {
    await writeFile(`${file}.new`, stateLines(state, certificate), { mode: 0o600, flush: true });
    await rename(`${file}.new`, file);
  } catch (cause) {
    throw new ScsError(
      'StateNotSaved',
      `The replay succeeded, but ${file} could not be written (${errorCode(cause)}).`,
    );
  }
};

const heightOf = ({ state }: Replayed): bigint => state.must('meta').height;

/** Explains why `line`, which follows the last replayed block, could not be applied. */
const replayError = (
  replayed: Replayed,
  line: Uint8Array,
  fault: { readonly code: string; readonly message: string },
): ScsError => {
  if (fault.code === 'LogMalformed' && isCutOff(line))
    return new ScsError(
      'LogCutOff',
      `The log breaks off within a line, after block ${heightOf(replayed)}. Its copy was probably interrupted. Write it into a file again, and give that with -f.`,
    );
  return new ScsError('ReplayFailed', `Block ${heightOf(replayed) + 1n}: ${fault.code}: ${fault.message}.`);
};

const replayAll = async (invocation: Invocation<'from' | 'file'>, { genesis }: FoundGenesis): Promise<Replayed> => {
  const group = { genesis, genesisDigest: genesisDigest(genesis) };
  const from = invocation.text('from');
  let replayed = from === undefined ? replayStart(genesis) : await startAt(invocation, from, group);
  let skipped = 0n;
  for await (const line of logLines(chunksOf(invocation.text('file'), 'log'))) {
    const isInStartingState = replayed.blocks === 0n && (loggedHeight(line) ?? Infinity) <= heightOf(replayed);
    if (isInStartingState) {
      skipped++;
      if (skipped % PROGRESS_BLOCKS === 0n) invocation.err(`... ${skipped} blocks skipped`);
      invocation.signal.throwIfAborted();
      continue;
    }

    let step = replayNext(replayed, line, group);
    // If the block is of an unknown generation, fetch its masters from the cluster and try again.
    if (!step.ok && step.fault.generation !== undefined) {
      group.genesis = await withMastersOf(invocation, group.genesis, step.fault.generation);
      step = replayNext(replayed, line, group);
    }
    if (!step.ok) throw replayError(replayed, line, step.fault);

    replayed = step.replayed;
    group.genesis = afterHandover(group.genesis, replayed);
    if (replayed.blocks % PROGRESS_BLOCKS === 0n) invocation.err(`... ${replayed.blocks} blocks`);
    invocation.signal.throwIfAborted();
  }
  if (replayed.blocks === 0n && from === undefined)
    throw new ScsError('LogEmpty', 'There is no block in it. Give the log with --file, or on standard input.');
  return replayed;
};

const chunksOf = (file: string | undefined, what: 'log' | 'state'): AsyncIterable<Uint8Array> => {
  if (file === undefined || file === '-') return process.stdin;
  if (!existsSync(file)) throw new ScsError('LogMissing', `There is no file ${file}.`);
  if (statSync(file).isDirectory()) throw new ScsError('LogMissing', `${file} is a folder; a ${what} was expected.`);
  return createReadStream(file);
};

/** The output of `-o json`. */
interface Summary {
  readonly genesis: string;
  readonly pinned: boolean;
  /** The height at which the replay began. */
  readonly from: number;
  readonly height: number;
  readonly blocks: number;
  readonly commands: number;
  readonly time: string;
  readonly stateRoot: string;
}

const summary = ({ state, blocks, commands }: Replayed, { source, pinned }: FoundGenesis): Summary => ({
  genesis: source,
  pinned,
  from: Number(state.must('meta').height - blocks),
  height: Number(state.must('meta').height),
  blocks: Number(blocks),
  commands: Number(commands),
  time: new Date(state.must('meta').time).toISOString(),
  stateRoot: hex(state.root()),
});
const summaryLines = (replayed: Replayed, foundGenesis: FoundGenesis): string[] => {
  const { from, height, blocks, commands, time, stateRoot } = summary(replayed, foundGenesis);
  const caveat = foundGenesis.pinned ? '' : ': believed as the API server gives it; pin it with --genesis FILE';
  return [
    `genesis from ${foundGenesis.source}${caveat}`,
    ...(from > 0 ? [`begun at the certified state of height ${from}: the blocks up to it were not replayed`] : []),
    `ok  ${blocks} blocks with ${commands} commands, the last of ${time}: each certified by two masters, each gives the certified state`,
    `state root ${stateRoot} at height ${height}`,
  ];
};
