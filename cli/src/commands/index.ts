import type { Command } from '../command.ts';
import { account } from './account.ts';
import { agentAppoint } from './agent.ts';
import { approve, decide } from './approve.ts';
import { attestCheck, attestInitdata } from './attest.ts';
import { challenge } from './challenge.ts';
import { completion } from './completion.ts';
import { consoleCommand } from './console.ts';
import { deposit, fund, withdraw } from './escrow.ts';
import { explainPolicyCommand } from './explain-policy.ts';
import { genesisBuild, genesisShow } from './genesis.ts';
import { importCheck } from './import.ts';
import { join, leave, register } from './joining.ts';
import { keygen } from './keygen.ts';
import { masters } from './masters.ts';
import { measure } from './measure.ts';
import { newTask } from './new.ts';
import { programNew, programTest } from './program.ts';
import { proposals, propose, vote } from './proposals.ts';
import { recoverCommands } from './recover.ts';
import { replaceCommands } from './replace.ts';
import { replay } from './replay.ts';
import { resolve } from './resolve.ts';
import { result } from './result.ts';
import { claim, rewards } from './rewards.ts';
import { keygenSecrets } from './secrets.ts';
import { settlement } from './settlement.ts';
import { stake, unstake } from './stake.ts';
import { status } from './status.ts';
import { signCommand, submit } from './submit.ts';
import { supply } from './supply.ts';
import { vaultCommands } from './vault.ts';
import { verify } from './verify.ts';
import { version } from './version.ts';

/** In the order in which a newcomer needs them. */
export const commands: readonly Command[] = [
  keygen,
  keygenSecrets,
  measure,
  genesisBuild,
  genesisShow,
  attestInitdata,
  attestCheck,
  register,
  join,
  leave,
  importCheck,
  account,
  deposit,
  fund,
  withdraw,
  stake,
  unstake,
  rewards,
  claim,
  newTask,
  consoleCommand,
  resolve,
  signCommand,
  submit,
  status,
  result,
  verify,
  challenge,
  programNew,
  programTest,
  ...vaultCommands,
  replay,
  masters,
  settlement,
  supply,
  explainPolicyCommand,
  propose,
  vote,
  proposals,
  approve,
  decide,
  agentAppoint,
  ...replaceCommands,
  ...recoverCommands,
  completion(() => commands),
  version,
];
