/** Implements the log's register with the Move module `order` on an Aptos node (rule N2). */
import { MoveVector, parseTypeTag, U64, type MoveValue } from '@aptos-labs/ts-sdk';
import type { AnchorSignature } from '@scs/protocol/log';
import { fromHex } from '@scs/protocol/core';
import type { AnchoredBlock, OrderRegister, RegisterReading } from '../log/register.ts';
import { parseAptosDigest, parseAptosInteger, invalidAnswerError } from './aptos-answers.ts';
import type { AptosNode } from './aptos-node.ts';
import type { AptosSender, EntryArgument } from './aptos-sender.ts';
import { ChainError } from './chain.ts';
import { entry, view } from './scs-abi.ts';

const anchorAbi = entry('u64', 'vector<u8>', 'vector<u8>', 'u64', 'vector<u8>', 'vector<vector<u8>>');
const beginAbi = entry('u64', 'vector<u8>', 'vector<u8>', 'vector<vector<u8>>');

const field = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
const bytes = (value: unknown): string => {
  if (typeof value === 'string' && /^0x([0-9a-f]{2})*$/.test(value)) return value.slice(2);
  throw invalidAnswerError('bytes');
};
const signaturesOf = (head: unknown): readonly AnchorSignature[] => {
  const signers = fromHex(bytes(field(head, 'signers')));
  const signatures = field(head, 'signatures');
  if (!Array.isArray(signatures) || signatures.length !== signers.length)
    throw invalidAnswerError('list of signatures');
  return signatures.map((signature, i) => ({ master: signers[i]!, signature: bytes(signature) }));
};

export interface AptosRegisterOptions {
  readonly node: AptosNode;
  readonly sender: AptosSender;
  /** The module's address, in long form. */
  readonly address: string;
  /** The digest of the group's genesis, in hex. */
  readonly genesis: string;
}

export class AptosRegister implements OrderRegister {
  readonly #options: AptosRegisterOptions;
  readonly address: string;

  constructor(options: AptosRegisterOptions) {
    this.#options = options;
    this.address = options.address;
  }

  async read(): Promise<RegisterReading> {
    const abi = view([], []);
    abi.returnTypes = [parseTypeTag(`vector<${this.address}::order::Head>`), parseTypeTag('u64')];
    const [heads, seconds] = await this.#options.node.view(`${this.address}::order::head`, abi, []);
    if (!Array.isArray(heads)) throw invalidAnswerError('list of heads');
    const [head] = heads as readonly MoveValue[];
    return { seconds: parseAptosInteger(seconds), ...(head !== undefined && { head: this.#headOf(head) }) };
  }
  #headOf(head: MoveValue): AnchoredBlock {
    const parent = bytes(field(head, 'parent'));
    return {
      register: this.address,
      genesis: this.#options.genesis,
      generation: parseAptosInteger(field(head, 'generation')),
      height: parseAptosInteger(field(head, 'height')),
      parent,
      block: parseAptosDigest(field(head, 'block')),
      expires: parseAptosInteger(field(head, 'expires')),
      signatures: signaturesOf(head),
    };
  }

  anchor({ height, parent, block, expires, signatures }: AnchoredBlock): Promise<void> {
    const blockArguments = [
      new U64(height),
      MoveVector.U8(fromHex(parent)),
      MoveVector.U8(fromHex(block)),
      new U64(expires),
    ];
    return this.#send('anchor', anchorAbi, [...blockArguments, ...signatureArguments(signatures)]);
  }
  begin({ height, block, signatures }: AnchoredBlock): Promise<void> {
    return this.#send('begin', beginAbi, [
      new U64(height),
      MoveVector.U8(fromHex(block)),
      ...signatureArguments(signatures),
    ]);
  }

  /**
   * Ignores the contract's refusal, which is final: another block won or the signatures expired.
   */
  async #send(name: 'anchor' | 'begin', abi: typeof anchorAbi, args: readonly EntryArgument[]): Promise<void> {
    const sent = await this.#options.sender.serialized(() =>
      this.#options.sender.transact({ name: `${this.address}::order::${name}`, abi, arguments: args }),
    );
    if ('fault' in sent && sent.fault.code !== 'ContractRefused') throw new ChainError(sent.fault);
  }
}

const signatureArguments = (signatures: readonly AnchorSignature[]): EntryArgument[] => [
  MoveVector.U8(Uint8Array.from(signatures.map(({ master }) => master))),
  new MoveVector(signatures.map(({ signature }) => MoveVector.U8(fromHex(signature)))),
];
