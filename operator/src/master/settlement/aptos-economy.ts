/**
 * The economy's calls on Aptos (rules K6, K7, G3, G4): bonds, minting and leaves other than
 * batches. Each leaf is looked up before it is sent, and an "already done" abort counts as success.
 * A crash at any point therefore repeats nothing.
 */
import { AccountAddress, MoveVector, U64, U8, type MoveValue } from '@aptos-labs/ts-sdk';
import { stakeRoles, type Equivocation } from '@scs/protocol/economy';
import { encodeHead, fromHex, hex, leafKinds, type CertifiedLeaf, type LeafKind } from '@scs/protocol/core';
import { appointedBy, committeeLeaf, type ReplacementLink } from '@scs/protocol/log';
import { parseAptosInteger, parseAptosIntegers, requirePresent, parseAptosBoolean } from './aptos-answers.ts';
import type { ViewArgument } from './aptos-node.ts';
import type { EntryArgument, SendResult } from './aptos-sender.ts';
import { ChainError, type ChainPoint, type EconomyQuery, type EconomySnapshot } from './chain.ts';
import type { EntryName, ViewName } from './scs-abi.ts';

/** This keeps a view call's arguments far below the node's limits. */
export const ADDRESSES_PER_VIEW = 500;
/** Each root takes a request, so a backlog is spread over several readings. */
const ROLL_OVERS_PER_READING = 16n;

/** The node operations that the economy needs. */
export interface ContractClient {
  ledger(): Promise<ChainPoint>;
  view(name: ViewName, args: readonly ViewArgument[], version?: bigint): Promise<MoveValue[]>;
  transact(name: EntryName, args: readonly EntryArgument[]): Promise<SendResult>;
}

const listOf = (items: readonly string[]): MoveVector<MoveVector<U8>> =>
  new MoveVector(items.map((item) => MoveVector.U8(fromHex(item))));

/** Encodes a certified leaf as arguments: head, masters, signatures, value and siblings. */
export const leafArguments = ({ certificate: { head, votes }, value, siblings }: CertifiedLeaf): EntryArgument[] => [
  MoveVector.U8(encodeHead(head)),
  MoveVector.U8(votes.map((v) => v.master)),
  listOf(votes.map((v) => v.signature)),
  MoveVector.U8(fromHex(value)),
  listOf(siblings),
];

interface LeafFunctions {
  readonly entry: EntryName;
  readonly done: ViewName;
  /** The abort reason that means "already done". */
  readonly doneBefore: string;
}
const leafFunctions: { readonly [K in LeafKind]: LeafFunctions } = {
  'node-rewards': { entry: 'settlement::reward_nodes', done: 'settlement::is_rewarded', doneBefore: 'AlreadyRewarded' },
  dividends: { entry: 'dividends::publish', done: 'dividends::is_published', doneBefore: 'AlreadyPublished' },
  slash: { entry: 'staking::slash', done: 'staking::is_slashed', doneBefore: 'AlreadySlashed' },
  governance: { entry: 'governance::record', done: 'governance::is_recorded', doneBefore: 'AlreadyRecorded' },
};
const throwUnlessReason = (sent: SendResult, reason: string): void => {
  if ('fault' in sent && !(sent.fault.code === 'ContractRefused' && sent.fault.reason === reason))
    throw new ChainError(sent.fault);
};

export class AptosEconomy {
  readonly #node: ContractClient;
  constructor(node: ContractClient) {
    this.#node = node;
  }

  async figures(
    { enterprises, masters, open, nextToRollOver }: EconomyQuery,
    { ledgerVersion }: ChainPoint,
  ): Promise<EconomySnapshot> {
    const [, , minted] = await this.#node.view('inflation::schedule', [], ledgerVersion);
    const [, pot] = await this.#node.view('treasury::totals', [], ledgerVersion);
    const [promised] = await this.#node.view('dividends::promised', [], ledgerVersion);
    const bonded: Record<string, bigint> = {};
    const recordBonds = (holders: readonly string[], [answer]: readonly MoveValue[]): void => {
      const amounts = parseAptosIntegers(answer);
      for (const [i, holder] of holders.entries()) bonded[holder] = requirePresent(amounts[i]);
    };
    recordBonds(masters, await this.#node.view('staking::masters_standing', [listOf(masters)], ledgerVersion));
    for (let from = 0; from < enterprises.length; from += ADDRESSES_PER_VIEW) {
      const asked = enterprises.slice(from, from + ADDRESSES_PER_VIEW);
      const owners = new MoveVector(asked.map((a) => AccountAddress.from(a)));
      recordBonds(
        asked,
        await this.#node.view('staking::standing', [new U8(stakeRoles.enterprise), owners], ledgerVersion),
      );
    }
    const landed: Record<LeafKind, bigint> = { 'node-rewards': 0n, dividends: 0n, slash: 0n, governance: 0n };
    for (const kind of leafKinds) landed[kind] = await this.#landed(kind, open[kind], ledgerVersion);
    return {
      minted: parseAptosInteger(minted),
      unpromised: parseAptosInteger(pot) - parseAptosInteger(promised),
      bonded,
      landed,
      ...(nextToRollOver !== undefined && (await this.#rolledOver(nextToRollOver, landed.dividends, ledgerVersion))),
    };
  }

  async #rolledOver(from: bigint, last: bigint, version: bigint): Promise<Pick<EconomySnapshot, 'rolledOverTo'>> {
    let to = from;
    while (to <= last && to < from + ROLL_OVERS_PER_READING && (await this.#isSpent(to, version))) to += 1n;
    return to > from ? { rolledOverTo: to } : {};
  }
  async #isSpent(root: bigint, version: bigint): Promise<boolean> {
    const [, , total, paid] = await this.#node.view('dividends::root', [root], version);
    return parseAptosInteger(total) === parseAptosInteger(paid);
  }

  async rollOver(number: bigint): Promise<boolean> {
    const { ledgerVersion, timestampMs } = await this.#node.ledger();
    const [, , expiresAt] = await this.#node.view('dividends::terms', [number], ledgerVersion);
    if (timestampMs < parseAptosInteger(expiresAt) * 1000n) return false;
    if (!(await this.#isSpent(number, ledgerVersion)))
      throwUnlessReason(await this.#node.transact('dividends::roll_over', [new U64(number)]), 'ZeroAmount');
    return true;
  }

  /** Returns the last of the consecutive landed leaves from `from` on, or `from` - 1. */
  async #landed(kind: LeafKind, { from, to }: { from: bigint; to: bigint }, version: bigint): Promise<bigint> {
    let number = from;
    while (number < to && (await this.#isDone(kind, number, version))) number += 1n;
    return number - 1n;
  }
  async #isDone(kind: LeafKind, number: bigint, version: bigint): Promise<boolean> {
    return parseAptosBoolean((await this.#node.view(leafFunctions[kind].done, [number], version))[0]);
  }

  async land(kind: LeafKind, number: bigint, leaf: CertifiedLeaf): Promise<void> {
    const { ledgerVersion } = await this.#node.ledger();
    if (await this.#isDone(kind, number, ledgerVersion)) return;
    const { entry, doneBefore } = leafFunctions[kind];
    throwUnlessReason(await this.#node.transact(entry, leafArguments(leaf)), doneBefore);
  }

  async appoint(link: ReplacementLink): Promise<void> {
    if ((await this.#generation()) >= appointedBy(link)) return;
    const { key, value } = committeeLeaf(link);
    const leaf = { key, value: hex(value), siblings: link.committeePath, certificate: link.certificate };
    const sent = await this.#node.transact('committee::advance', leafArguments(leaf));
    // The call also fails if another master advanced the generation first.
    if ('fault' in sent && (await this.#generation()) < appointedBy(link)) throw new ChainError(sent.fault);
  }
  async #generation(): Promise<bigint> {
    const { ledgerVersion } = await this.#node.ledger();
    const [generation] = await this.#node.view('committee::current', [], ledgerVersion);
    return parseAptosInteger(generation);
  }

  async mintDue(): Promise<void> {
    const { ledgerVersion } = await this.#node.ledger();
    const [due] = await this.#node.view('inflation::due', [], ledgerVersion);
    if (parseAptosInteger(due) === 0n) return;
    throwUnlessReason(await this.#node.transact('inflation::mint_due', []), 'NothingDue');
  }

  async report({ master, votes: [a, b] }: Equivocation): Promise<void> {
    const { ledgerVersion } = await this.#node.ledger();
    const { generation } = a.head;
    const known = await this.#node.view('accountability::equivocated', [generation, new U8(master)], ledgerVersion);
    if (parseAptosBoolean(known[0])) return;
    const votes = [a, b].flatMap(({ head, signature }) => [
      MoveVector.U8(encodeHead(head)),
      MoveVector.U8(fromHex(signature)),
    ]);
    throwUnlessReason(
      await this.#node.transact('accountability::report', [new U8(master), ...votes]),
      'AlreadyRecorded',
    );
  }
}
