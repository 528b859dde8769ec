/**
 * Replays the log, which anyone with a copy can do (rule X1). Each block must follow its
 * predecessor, be certified by two masters, and produce exactly the certified state.
 */
import { unlessMalformed } from '../core/encoding/malformed.ts';
import type { Genesis } from '../governance/genesis.ts';
import { Block, blockDigest, headOf } from '../log/block.ts';
import { certificateFault, generationAfter, sameHead, type Certificate } from '../core/certificate.ts';
import { decodeCanonical, encodeCanonical } from '../core/encoding/canonical.ts';
import { hex } from '../core/encoding/bytes.ts';
import type { State } from '../log/state.ts';
import { committeeKey } from '../economy/settlement-layout.ts';
import { committeeOf, handoverKey, applySuccession, successionOf, type ReplacementLink } from '../log/succession.ts';
import { applyBlock } from './apply.ts';
import { initialState } from './genesis-state.ts';

/** A committed block in an exported log, where it is one line of canonical JSON. */
export interface LoggedBlock {
  readonly block: Block;
  readonly certificate: Certificate;
}
export const encodeLogged = (logged: LoggedBlock): Uint8Array => encodeCanonical(logged);

export interface Replayed {
  readonly state: State;
  /** The last block's certificate. It is absent before the first block. */
  readonly certificate?: Certificate;
  readonly blocks: bigint;
  readonly commands: bigint;
}
export interface ReplayFault {
  readonly code: 'LogMalformed' | 'CertificateInvalid' | 'BlockRefused' | 'StateRootMismatch';
  readonly message: string;
  /** The generation that certified the block, if the genesis does not know it yet. */
  readonly generation?: bigint;
}
export type ReplayStep =
  | { readonly ok: true; readonly replayed: Replayed }
  | { readonly ok: false; readonly fault: ReplayFault };

export const replayStart = (genesis: Genesis): Replayed => ({ state: initialState(genesis), blocks: 0n, commands: 0n });

const failed = (code: ReplayFault['code'], message: string): ReplayStep => ({ ok: false, fault: { code, message } });

const decodeLogged = (line: Uint8Array): LoggedBlock | undefined =>
  unlessMalformed(() => {
    const { block, certificate } = decodeCanonical(line) as LoggedBlock;
    const head = certificate.head;
    if (typeof head.height !== 'bigint' || typeof head.stateRoot !== 'string' || !Array.isArray(certificate.votes))
      return undefined;
    return { block: Block.parse(block), certificate };
  });

/** Returns the height of a line's block, or undefined if the line is malformed. */
export const loggedHeight = (line: Uint8Array): bigint | undefined => decodeLogged(line)?.block.height;

interface Group {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
}

const invalidCertificate = (message: string): ReplayFault => ({ code: 'CertificateInvalid', message });

/** Returns undefined if the block is certified by the masters whose turn it is after `state`. */
const uncertifiedBlockFault = (
  state: State,
  { block, certificate }: LoggedBlock,
  group: Group,
): ReplayFault | undefined => {
  const committee = committeeOf(group.genesis);
  const fault = certificateFault(certificate, group.genesisDigest, committee);
  if (fault) {
    const uncertified = invalidCertificate(`two masters did not certify it: ${fault.code}`);
    if (fault.code === 'WrongGeneration' && typeof fault.got === 'bigint' && fault.got > committee.generation)
      return { ...uncertified, generation: fault.got };
    return uncertified;
  }
  if (blockDigest(block) !== certificate.head.block) return invalidCertificate('the certificate is of another block');
  const parent = { height: block.height - 1n, stateRoot: hex(state.root()) };
  if (generationAfter(committee, parent) !== block.generation)
    return invalidCertificate('it is of another generation than follows here');
  return undefined;
};

/** Applies the next line of the log. A malicious line causes a fault, never an exception. */
export const replayNext = (soFar: Replayed, line: Uint8Array, group: Group): ReplayStep => {
  const logged = decodeLogged(line);
  if (!logged) return failed('LogMalformed', 'the line is no decided block in canonical JSON');
  // This check comes first, so that only certified blocks reach the rules.
  const fault = uncertifiedBlockFault(soFar.state, logged, group);
  if (fault) return { ok: false, fault };
  const { block, certificate } = logged;
  const applied = applyBlock(soFar.state, block, group);
  if (!applied.ok)
    return failed('BlockRefused', `the rules refuse it: ${applied.fault.code}: ${applied.fault.message}`);
  const replayedHead = headOf(block, group.genesisDigest, hex(applied.state.root()));
  if (!sameHead(replayedHead, certificate.head))
    return failed('StateRootMismatch', 'it gives another state than the certified one');
  const replayed = {
    state: applied.state,
    certificate,
    blocks: soFar.blocks + 1n,
    commands: soFar.commands + BigInt(block.commands.length),
  };
  return { ok: true, replayed };
};

/**
 * The link to the next generation, from the state and the certificate of the block that handed over
 * (P5).
 */
export const replacementLink = (state: State, certificate: Certificate): ReplacementLink => {
  const next = certificate.head.generation + 1n;
  const pathOf = (name: string): string[] => (state.map.prove(name)?.siblings ?? []).map(hex);
  return {
    handover: state.must('succession', String(next)),
    certificate: { head: certificate.head, votes: [...certificate.votes] },
    path: pathOf(handoverKey(next)),
    committeePath: pathOf(committeeKey(next)),
  };
};

/**
 * The genesis with the next masters if the last replayed block handed over to them, and otherwise
 * the same genesis.
 */
export const afterHandover = (genesis: Genesis, { state, certificate }: Replayed): Genesis => {
  const { first, links } = successionOf(genesis);
  const handover = state.get('succession', String(committeeOf(genesis).generation + 1n));
  return certificate && handover?.last === certificate.head.height
    ? applySuccession(first, [...links, replacementLink(state, certificate)])
    : genesis;
};
