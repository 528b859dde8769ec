/** The Vault's last word on a join, against masters that certify what they like (J2, J6, C5). */
import { expect, test } from 'vitest';
import { decodeCanonical } from '@scs/protocol/core';
import { outputLength } from '@scs/protocol/plan';
import { JOIN, joinSetOf, runningReview, SignedSliceEvidence } from '@scs/protocol/task';
import { challenge, replay } from '@scs/protocol/testing/challenges.ts';
import { aGenesis, chipOf, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aJoin, ALDER, BIRCH, CEDAR, joiningWorld, matchingOf, offer } from '@scs/protocol/testing/joins.ts';
import { actorKey, digestOf } from '@scs/protocol/testing/keys.ts';
import { BRAND, EMAIL, joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { readyCommand } from '@scs/protocol/testing/statements.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { importRecords } from '../import/import.ts';
import { manifestOf, mastersOf } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { parquetOf, PRODUCER } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { bindJoin } from './bind-join.ts';
import { TaskFollower } from './follower.ts';
import { openSlice } from './open-slice.ts';
import { storeAndRelease } from './release.ts';

const HOSTS = ['birch', 'dogwood'];
const manifestFor = (matching: object | undefined) =>
  manifestOf({ domains: [{ name: BRAND, usages: ['marketing'], classes: ['query'] }], matching });

const aClub = async (): Promise<VaultStore> => {
  const { store } = await aStore({ vault: ALDER, catalogue: joinCatalogue(), domains: [BRAND] });
  const members = `SELECT 'ann' AS subject, '${PRODUCER}' AS producer, 'sent' AS "contact.arm", 'a@x.org' AS "${EMAIL}"`;
  await importRecords(store, BRAND, { path: await parquetOf(store, members), format: 'parquet' }, () => undefined);
  return store;
};

/** Its enterprises have named their chips. `opened` begins a join, and opens our slice. */
const aJoiningGroup = (store: VaultStore) => {
  const actors = aGenesis().actors.map(({ enterprise, ...actor }) => ({
    ...actor,
    ...(enterprise && { enterprise: { ...enterprise, chips: [chipOf(actor.name).chipId] } }),
  }));
  const world = joiningWorld({ actors }, [BIRCH, CEDAR]);
  const { publicKey, noiseKeyCommitment } = store.keys;
  const matching = matchingOf({ hosts: HOSTS });
  offer(world, ALDER, { publicKey, noiseKeyCommitment, matching });
  const { genesis, genesisDigest } = world;
  const context = { store, masters: mastersOf(world), genesis, genesisDigest, manifest: manifestFor(matching) };
  const opened = async () => {
    const uid = world.submit(aJoin());
    await new TaskFollower({ ...context, log: silent }).reconcile(world.task(uid));
    world.answer(uid);
    const enclave = await SliceEnclave.start(genesisDigest, uid);
    world.block(enclave.ready(uid));
    const slice = await openSlice(uid, enclave.sealKey, context);
    if (!slice.ok) throw new Error(slice.refusal.code);
    const { input } = await enclave.receive(slice.parts, world.task(uid).envelope!);
    if (input.kind !== 'snapshot') throw new Error(`the slice got ${input.kind}`);
    return { uid, enclave, input };
  };
  return { world, context, opened };
};

test('J2, J6: a Vault accepts one binding, for a joiner on a machine of a host that it lists', async () => {
  const { world, context, opened } = aJoiningGroup(await aClub());
  const { uid, enclave, input } = await opened();
  expect(input.bindsJoin).toBe(true);
  const zeros = Array.from({ length: outputLength(input.plan) }, () => 0n);
  await storeAndRelease(await enclave.compute(uid, input, zeros), context);
  world.ready(uid);
  world.release(uid);
  world.aggregatorReady(uid);
  const bind = async (rows: string, { manifest } = context) => {
    const { mailbox, members } = joinSetOf(world.task(uid))!;
    const request = { task: uid, sealKey: members[0]!.sealKey, mailbox, binding: digestOf(rows) };
    return (await bindJoin(request, { ...context, manifest }))?.code ?? 'bound';
  };

  const honest = world.state;
  /** The masters seat a joiner that names `host`, whose record says `namespace`, on that chip. */
  const seated = (host: string, namespace: string, chip: string, given = context): Promise<string> => {
    const { address } = actorKey(host);
    const { statement } = readyCommand(world, world.task(uid), 'aggregator', address, chip);
    const actor = honest.must('actor', actorKey('cedar').address);
    const chips = [chipOf(host).chipId];
    world.state = honest
      .put('task', uid, { ...honest.must('task', uid), aggregatorEnclave: statement })
      .put('actor', address, { ...actor, address, enterprise: { ...actor.enterprise!, namespace, chips } });
    return bind('rows', given);
  };
  expect(await seated('cedar', 'cedar', 'cedar')).toBe('HostNotPermitted');
  expect(await seated('cedar', 'birch', 'cedar')).toBe('HostNotPermitted');
  expect(await seated('elm', 'birch', 'elm')).toBe('HostNotPermitted');
  expect(await seated('birch', 'birch', 'cedar')).toBe('AttestationInvalid');
  expect(await seated('dogwood', 'dogwood', 'cedar')).toBe('AttestationInvalid');
  const neutral = { ...context, manifest: manifestFor(matchingOf({ hosts: HOSTS, neutralHost: true })) };
  expect(await seated('birch', 'birch', 'birch', neutral)).toBe('HostNotPermitted');
  const declared = async (changes: object, host: string): Promise<string> => {
    await seated(host, host, host, neutral);
    world.state = world.state.put('task', uid, { ...world.task(uid), joinHosts: ['dogwood'], ...changes });
    return bind('rows', neutral);
  };
  expect(await declared({}, 'birch')).toBe('HostNotPermitted');
  expect(await declared({ affiliation: actorKey('dogwood').address }, 'dogwood')).toBe('HostNotPermitted');
  expect(await seated('dogwood', 'dogwood', 'dogwood')).toBe('bound');
  expect(await declared({}, 'dogwood')).toBe('bound');
  world.state = honest;
  expect([await bind('other rows'), await bind('rows')]).toEqual(['JoinChanged', 'bound']);

  const { evidence } = (await context.store.output(uid))!;
  world.aggregate(uid, [SignedSliceEvidence.parse(decodeCanonical(evidence))]);
  world.runTo(uid, 'awaiting_settlement');
  challenge(world, uid);
  for (const vault of vaultNames) replay(world, uid, vault, 'ReplayMatches');
  world.block(
    readyCommand(world, world.task(uid), 'review', runningReview(world.task(uid), JOIN)!.host!, 'birch', 100),
  );
  const withdrawn = { ...context, manifest: manifestFor(undefined) };
  expect([await bind('other rows', withdrawn), await bind('rows', withdrawn)]).toEqual(['JoinChanged', 'bound']);
});
