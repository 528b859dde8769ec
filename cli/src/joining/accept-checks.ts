/** The checks that `join --invitation` makes before it writes a file. They throw or warn. */
import { existsSync } from 'node:fs';
import { MASTERS, QUORUM, waysToAHome } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { proxyFor, reachMaster } from '@scs/runtime';
import { Ledger, requireSafeContracts } from '@scs/client/cluster';
import { chainUrlOf, readText, ScsError, SETTINGS_FILE, UsageError } from '@scs/client/core';
import type { GroupFolder } from '../founding/group-folder.ts';
import { printGenesis } from '../genesis/print.ts';
import type { Invocation } from '../shell/command.ts';
import { confirm } from '../shell/confirm.ts';
import { checkInviters, invitationDigest, type Invitation } from './invitation.ts';
import type { Actor } from './objects.ts';

/** Checks the invitation's genesis against the folder's, and against --digest or by asking. */
export const compareGenesis = async (
  invocation: Invocation<'digest'>,
  folder: GroupFolder,
  genesis: Genesis,
): Promise<void> => {
  const digest = genesisDigest(genesis);
  // The two digests are equal until a master is replaced. From then on, only `digestToCompare`
  // covers the current masters' keys.
  const digestToCompare = invitationDigest(genesis);
  const expected = invocation.text('digest')?.toLowerCase();
  const advice = "Do not join, and tell the group's operator.";
  if (expected === undefined && !invocation.ask)
    throw new UsageError(
      "There is no terminal at which to compare the group's digest. Give --digest with the one that the operator told you.",
    );
  if (expected === digest && digest !== digestToCompare)
    throw new ScsError(
      'WrongGenesis',
      "The genesis' digest does not show whether a replaced master has signed. Give --digest what group invite printed.",
    );
  if (expected !== undefined && expected !== digestToCompare)
    throw new ScsError(
      'WrongGenesis',
      `The invitation is to another group, or from masters that were replaced: its digest is ${digestToCompare}. ${advice}`,
    );
  const earlier = await folder.genesis();
  if (earlier && genesisDigest(earlier) !== digest)
    throw new ScsError('WrongGenesis', `${folder.path} holds another group's genesis. Give --out with a new folder.`);
  if (earlier) checkInviters(genesis, earlier);
  printGenesis(genesis, invocation);
  if (expected) return;
  invocation.out(`\nCompare this digest with the one that the operator told you in another way: ${digestToCompare}`);
  await confirm(invocation, 'Are they the same?', `Nothing was made. ${advice}`);
};

/**
 * Whether this machine can test a connection to the address. A Service inside the cluster, or an
 * address behind a proxy, can be tested only from a pod, as `doctor` does.
 */
const canProbe = (address: string): boolean =>
  !/\.svc[.:]/.test(address) && !proxyFor(new URL(`https://${address}`), process.env);

/** Needs two masters, as every decision does, and warns of the third. */
export const checkMasters = async (
  { err }: Pick<Invocation, 'err'>,
  { masters }: Pick<Invitation, 'masters'>,
  genesis: Genesis,
): Promise<void> => {
  const outcomes = await Promise.allSettled(
    masters.map(async (address, i) => {
      if (canProbe(address)) await reachMaster(address, genesis.masters[i]!.tlsAuthority);
    }),
  );
  const unreachable = masters.filter((_, i) => outcomes[i]?.status === 'rejected');
  if (unreachable.length > MASTERS - QUORUM)
    throw new ScsError(
      'MastersUnavailable',
      `No master answers at ${unreachable.join(', ')}, and you need two of the three. Ask the group's operator whether they run, have the way to them opened, and run this again. If only your cluster has that way, add --no-probe.`,
    );
  for (const address of unreachable)
    err(
      `Warning: no master answers at ${address}. The other two are enough, but then neither may fail. Tell the operator who invited you.`,
    );
};

/** An invitation does not change a member's homes, so its Tasks may be rejected in this cluster. */
export const warnOfOtherHome = (
  { err }: Pick<Invocation, 'err'>,
  { name, home }: Pick<Invitation, 'name' | 'home'>,
  chosen: readonly number[] | undefined,
): void => {
  if (home === undefined || !chosen || chosen.includes(home)) return;
  err(`Warning: this cluster is no home of ${name} yet, so it rejects your Tasks. ${waysToAHome(home, chosen)}`);
};

/** Refuses unsafe contracts. It goes on without a node, because each payment checks them again. */
export const checkContracts = async (member: Invocation, genesis: Genesis): Promise<void> => {
  if (!genesis.chain) return;
  const url = chainUrlOf(member);
  const unchecked = (why: string): void => member.out(`The contracts are not checked until you pay in. ${why}`);
  if (!url) return unchecked('To check them now, give --chain-url.');
  const ledger = new Ledger(url, genesis, member);
  try {
    await ledger.check();
    await requireSafeContracts(ledger, genesis);
  } catch (cause) {
    if (!(cause instanceof ScsError) || cause.code === 'ContractsUnsafe' || cause.code === 'Interrupted') throw cause;
    unchecked(cause.message);
  }
};

/** Checks that the name is free, or held by `ownAddress`, the key in the member's folder. */
export const checkName = (name: string, holder: Actor | undefined, ownAddress: string | undefined): void => {
  if (!holder) return;
  const { address, role } = holder.spec;
  if (role === 'submitter' && holder.status?.state === 'left')
    throw new ScsError(
      'ActorNotActive',
      `${name} was dismissed. To come back, add --new-key, and --out with a new folder.`,
    );
  if (address === ownAddress) return;
  const orNewKey = role === 'submitter' ? ', or add --new-key if its key is lost or stolen' : '';
  throw new ScsError(
    'NameTaken',
    `The name ${name} belongs to ${address}. If that is you, give --out with your folder${orNewKey}. Otherwise ask for an invitation under another name.`,
  );
};

export const checkNewKey = (name: string, holder: Actor | undefined, ownAddress: string | undefined): void => {
  if (holder?.spec.role !== 'submitter')
    throw new UsageError(`--new-key replaces a submitter's key, and none is called ${name}. Leave it out.`);
  if (holder.spec.address === ownAddress)
    throw new UsageError(
      `This folder has the present key of ${name}. Keep it for its results, and give --out with a new folder.`,
    );
};

/** Refuses another party's folder, whose token, Secrets and values would be overwritten. */
export const checkFolder = async (folder: GroupFolder, keys: string): Promise<void> => {
  const file = folder.at(SETTINGS_FILE);
  if (!existsSync(file)) return;
  // The path must end there, so that keys/submitter-ann does not match keys/submitter-anna.
  const ownKeysPath = new RegExp(`${keys}(?![\\w-])`);
  if (!ownKeysPath.test(await readText(file, "a group's settings")))
    throw new UsageError(`${folder.path} is another party's folder. Give --out with a new one.`);
};
