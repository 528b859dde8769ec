/** The findings about a group's published contracts, in the words that every program uses. */

export const CONTRACT_FAULTS = {
  upgrades: 'Their publisher can change their code, or has done so.',
  code: 'Their modules are not those of any release that this program knows.',
  genesis: 'They were initialised for another genesis.',
  committee: 'They obey other masters than the genesis names.',
  recoveryKeys: 'They obey other recovery keys than the genesis names.',
  delays: 'Their delays of withdrawal, unbonding or recovery differ from the genesis.',
  supply: 'They began with another supply of SYM, or other holders, than the genesis names.',
} as const;
export type ContractFault = keyof typeof CONTRACT_FAULTS;
export const contractFaults = Object.keys(CONTRACT_FAULTS) as readonly ContractFault[];

/** Releases up to 8 published the first edition. */
export type ContractsEdition = 1 | 2;

export interface ContractReport {
  readonly edition: ContractsEdition;
  readonly faults: readonly ContractFault[];
  readonly isCodeCompared: boolean;
  /** The chain's generation of masters, if the genesis file does not reach it. */
  readonly uncheckedGeneration?: bigint;
}

export const uncheckedMastersText = (generation: bigint): string =>
  `The contracts obey masters of generation ${generation}, which your genesis file does not know, so they were not checked. Ask the group's operators for the newest file. If there is none, masters' keys were stolen: pay nothing in.`;

export const unsafeContractsText = (faults: readonly ContractFault[]): string =>
  ['The contracts are not safe to pay into.', ...faults.map((fault) => CONTRACT_FAULTS[fault])].join(' ');

export const CODE_NOT_COMPARED =
  "The contracts' code was not compared, because this release has no build for Aptos itself. Other code could take every deposit, so you can't deposit or stake until you compare it with a build of your own: kubectl symphony group check-code.";

/** `ripensAt` is in seconds of chain time. */
export const openRecoveryText = (ripensAt: number): string =>
  `The recovery keys are replacing the masters, with effect from ${new Date(ripensAt * 1000).toISOString()}. Unless the group's operators have announced this, withdraw your deposits and stakes now.`;
