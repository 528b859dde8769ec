/**
 * Bonds and escalating penalties, and the leaf that collects them (rule G3). This mirrors
 * `scs::staking`.
 */
import { bcs } from '@mysten/bcs';
import { Address, Bytes32, U64 } from '../core/encoding/bcs.ts';
import { concat, fromHex, utf8 } from '../core/encoding/bytes.ts';

/** The contract's numbers for roles and offences. */
export const stakeRoles = { master: 0, enterprise: 1, producer: 2 } as const;
export type StakeRole = keyof typeof stakeRoles;
export const offences = { liveness: 0, invalid_evidence: 1, confirmed_challenge: 2, equivocation: 3 } as const;
export type Offence = keyof typeof offences;

/**
 * The penalty of each level, in basis points of bonded and unbonding stake. The last level also
 * expels.
 */
export const PENALTIES = [100n, 1_000n, 3_000n, 10_000n] as const;
const LAST_LEVEL = PENALTIES.length - 1;

export interface Penalty {
  readonly amount: bigint;
  readonly level: number;
  readonly expelled: boolean;
}

/**
 * Returns the penalty on a stake of `held` base units, rounded up. The level starts at the
 * offence's number in `offences`, and rises by one for each of the `earlier` offences.
 */
export const penaltyOf = (held: bigint, offence: Offence, earlier: number): Penalty => {
  const level = Math.min(offences[offence] + earlier, LAST_LEVEL);
  return { amount: (held * PENALTIES[level]! + 9_999n) / 10_000n, level, expelled: level === LAST_LEVEL };
};

/**
 * The state leaf `slash/<number>`. `share` is the challenger's part of the penalty, in basis points
 * (H4).
 */
export interface Slash {
  readonly number: bigint;
  readonly role: StakeRole;
  readonly offender: string;
  readonly offence: Offence;
  /** The digest of the case that is penalised. */
  readonly case: string;
  readonly challenger: string;
  readonly share: bigint;
}

const SlashBcs = bcs.struct('Slash', {
  number: U64,
  role: bcs.u8(),
  offender: Address,
  grade: bcs.u8(),
  case: Bytes32,
  challenger: Address,
  share: U64,
});

export const slashKey = (number: bigint): string => `slash/${number}`;
export const encodeSlash = (slash: Slash): Uint8Array =>
  SlashBcs.serialize({ ...slash, role: stakeRoles[slash.role], grade: offences[slash.offence] }).toBytes();

/** Throws RangeError on an unknown role or grade. */
export const decodeSlash = (bytes: Uint8Array): Slash => {
  const { role, grade, ...slash } = SlashBcs.parse(bytes);
  return { ...slash, role: nameOf(stakeRoles, role), offence: nameOf(offences, grade) };
};
const nameOf = <N extends string>(table: Readonly<Record<N, number>>, number: number): N => {
  const found = (Object.keys(table) as N[]).find((name) => table[name] === number);
  if (found === undefined) throw new RangeError(`there is no ${number}`);
  return found;
};

/**
 * Returns the message that a master's durable key signs to let `owner`, and nobody else, bond for
 * it.
 */
export const stakeMessage = (genesis: string, owner: string): Uint8Array =>
  concat(utf8('SCS::stake::v1'), fromHex(genesis), fromHex(owner.slice(2)));
