/**
 * The Vault's last check before its rows and its noise go to a joiner, the enclave that matches the rows of several
 * Vaults (rules J2, J6, C5; docs/design/joins.md, "One answer for each join"). It checks the host, the enterprise at
 * which the joiner runs. It then stores the binding, a digest of the join's inputs, so that its noise is added to one
 * set of inputs only. No refusal depends on who matches.
 */
import type { BindJoinRequest } from '@scs/proto';
import { isDigest } from '@scs/protocol/core';
import { affiliationInGenesis, sideOf, type Actor } from '@scs/protocol/governance';
import { joinOf } from '@scs/protocol/plan';
import { joinSetOf, type JoinSet, type TaskRecord } from '@scs/protocol/task';
import { permittedHosts } from '@scs/protocol/resources';
import { bindingOfTask } from '../store/tasks/join-bindings.ts';
import { certifiedActor } from '../masters/certified.ts';
import { joinerRefusal } from './checks/enclave-check.ts';
import { admitEnclave, INPUTS_GONE } from './open-slice.ts';
import { refusal, type Refusal } from '../refusal.ts';
import type { ReleaseContext } from './release.ts';
import { joinRefusal } from '../permissions/task-checks.ts';

const JOIN_CHANGED = refusal(
  'JoinChanged',
  "this Vault's noise was added to other rows or another plan before, and a join gives one answer: submit a new task",
);

/**
 * Looks up an enterprise, first in the genesis and then at the masters. The masters' record is
 * ignored if it claims the namespace of an enterprise in the genesis.
 */
const enterpriseAt = async (address: string, { genesis, masters }: ReleaseContext): Promise<Actor | undefined> => {
  const founders = genesis.actors.filter(({ enterprise }) => enterprise);
  const founder = founders.find((actor) => actor.address === address);
  if (founder) return founder;
  const member = await certifiedActor(masters, address);
  const claimsFoundersNamespace = founders.some(
    ({ enterprise }) => enterprise?.namespace === member?.enterprise?.namespace,
  );
  return claimsFoundersNamespace ? undefined : member;
};

const hostRefusal = async (
  record: TaskRecord,
  set: JoinSet,
  hosts: readonly string[],
  context: ReleaseContext,
): Promise<Refusal | undefined> => {
  // The joiner's `subject` is the address of its host, and not a data subject.
  const { subject } = set.joiner;
  const { submitter } = record.spec;
  const affiliation = affiliationInGenesis(context.genesis, submitter) ?? record.affiliation;
  if (context.manifest.matching?.neutralHost && sideOf(submitter, { affiliation }).includes(subject))
    return refusal('HostNotPermitted', "the joiner runs at the submitter's enterprise, which is not neutral");
  const host = await enterpriseAt(subject, context);
  const namespace = host?.enterprise?.namespace;
  if (!host || namespace === undefined || !hosts.includes(namespace))
    return refusal(
      'HostNotPermitted',
      `the joiner runs at ${namespace ?? subject}, which spec.matching does not permit`,
    );
  return joinerRefusal(record, set, host, context);
};

/**
 * Checks the joiner and stores the binding. Returns undefined if the slice may go on. Throws
 * MastersUnavailable and StoreError.
 */
export const bindJoin = async (
  { task, sealKey, mailbox, binding }: Omit<BindJoinRequest, '$typeName'>,
  context: ReleaseContext,
): Promise<Refusal | undefined> => {
  const { store, manifest } = context;
  if (!isDigest(binding)) return refusal('RequestInvalid', 'a binding has 64 hex digits');
  const admitted = await admitEnclave(task, sealKey, context);
  if ('code' in admitted) return admitted;
  const { record, stored } = admitted;
  const set = joinSetOf(record);
  // A mailbox is a digest that identifies the join's set of enclaves.
  if (set?.mailbox !== mailbox)
    return refusal('NotReady', 'the masters have not shown this set of enclaves to the Vault');
  if (!stored) return INPUTS_GONE;
  const vaults = joinOf(record.plan)?.vaults.map(({ vault }) => vault) ?? [];
  const hosts = permittedHosts(manifest.matching, store.vault, vaults);
  // A Vault that has dropped a partner or a host since still answers a challenge (H5).
  const replayed = set.isReplay ? await store.database.read((sql) => bindingOfTask(sql, task)) : undefined;
  const refusedJoin = replayed ? undefined : joinRefusal(record, context);
  if (refusedJoin) return refusedJoin;
  const formerHosts = replayed?.hosts ?? [];
  const refusedHost = await hostRefusal(record, set, [...hosts, ...formerHosts], context);
  if (refusedHost) return refusedHost;
  const firstBound = await store.bindJoin({ task, binding, hosts });
  return firstBound.binding === binding ? undefined : JOIN_CHANGED;
};
