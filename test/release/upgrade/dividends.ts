/** A producer with one shopper at alder, who earns by every Task and collects after the upgrade. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { formatSym, parseSym } from '@scs/protocol/core';
import { parseDividendProofs } from '@scs/protocol/economy';
import { send, signed } from '@scs/vault/testing/a-rights.ts';
import { say } from '../../../tools/scripts/host/progress.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { DOMAIN, prepareData, withDuckDb } from '../../../tools/demo/data.ts';
import { publicFile } from '../../../tools/demo/group.ts';
import { forward } from '../../../tools/demo/port-forward.ts';
import { importFile } from '../../../tools/demo/system.ts';
import { completedTasks, enact, eventually, inGroup, operate } from './operator.ts';

/** This account has gas, and no other income. */
const KEYS = 'keys/submitter-stranger';
/** Three Vaults share 15 % of a fee, and each divides its part by its size band. */
const SHARE_OF_FEE = 0.15 / 3 / 2 ** 14;

/** The shopper buys no coffee, and so changes no answer. */
export const addShopper = async (): Promise<void> => {
  const { records } = await prepareData();
  const { address } = publicFile(inGroup(KEYS));
  const purchase = inGroup('purchase.parquet');
  const consent = inGroup('consent.parquet');
  await withDuckDb(async (db) => {
    await db.run(`COPY (SELECT * REPLACE ('ann' AS subject, '${address}' AS producer) FROM '${records.alder}'
      WHERE "purchase.commodity" = 'TEAS' LIMIT 1) TO '${purchase}'`);
    await db.run(`COPY (SELECT 'ann' AS subject, 'marketing' AS usage, 'granted' AS state,
      TIMESTAMPTZ '2017-01-01 00:00:00Z' AS time) TO '${consent}'`);
  });
  const kubectl = await kubectlOf(kubeconfigPath());
  await importFile(kubectl, 'alder', purchase, ['--domain', DOMAIN]);
  await importFile(kubectl, 'alder', consent, ['--consents']);
};

const withService = async <T>(namespace: string, name: string, port: number, work: (local: number) => Promise<T>) => {
  const ended = new AbortController();
  const address = await forward(kubeconfigPath(), namespace, `service/${name}`, port, ended.signal);
  return work(Number(address.split(':')[1])).finally(() => ended.abort());
};

/** Returns false before the account's first dividend, and while the Vault limits its requests. */
const fetchProofs = async (file: string): Promise<boolean> => {
  const path = '/v1/dividends';
  const seed = readFileSync(inGroup(`${KEYS}/actor.key`), 'utf8').trim();
  const vaultKey = await operate(`kubectl get -n alder vault/shoppers -o 'jsonpath={.status.publicKey}'`);
  const { status, text, json } = await withService('alder', 'vault-shoppers-rights', 443, (port) =>
    send(port, { path, headers: signed({ path }, { seed, vaultKey, nonce: randomUUID(), now: Date.now() }) }),
  );
  if (status === 401 || status === 429) return false;
  assert.equal(status, 200, text);
  writeFileSync(inGroup(file), JSON.stringify((json as { proofs: object }).proofs));
  return true;
};

const claimsIn = (file: string) => parseDividendProofs(JSON.parse(readFileSync(inGroup(file), 'utf8'))).claims;
const totalIn = (file: string): bigint => claimsIn(file).reduce((sum, { amount }) => sum + amount, 0n);

const account = <Printed>(command: string): Promise<Printed> =>
  withService('scs', 'scs-devnet', 8080, async (port) => {
    const flags = `--keys ${KEYS} --chain-url http://127.0.0.1:${port}/v1 -o json`;
    return JSON.parse(await operate(`kubectl symphony account ${command} ${flags}`)) as Printed;
  });
const balance = async (): Promise<bigint> => parseSym((await account<{ balance: string }>('')).balance);

/** Closes the epoch, and saves the proofs for all Tasks so far, once the chain has their roots. */
const saveProofs = async (file: string): Promise<void> => {
  const tasks = await completedTasks();
  const fees = tasks.reduce((sum, { status }) => sum + parseSym(status!.fee!.charged!), 0n);
  const due = Number(fees) * SHARE_OF_FEE;
  await enact(`payout-${Date.now()}`);
  // Rounding takes less than one base unit for each Task.
  await eventually(
    `proofs of ${due} base units in ${inGroup(file)}`,
    async () => (await fetchProofs(file)) && Math.abs(Number(totalIn(file)) - due) < tasks.length,
  );
  await eventually('the roots to be on the chain', async () => {
    const { dividends } = await account<{ dividends: { claimable: string } }>(`rewards --dividends ${file}`);
    return parseSym(dividends.claimable) === totalIn(file);
  });
};

const OLD_PROOFS = 'dividends-before.json';
const ALL_PROOFS = 'dividends-after.json';

export const saveOldProofs = (): Promise<void> => saveProofs(OLD_PROOFS);

/** The second file also has the epoch that release 7 left open. */
export const collectDividends = async (): Promise<void> => {
  await saveProofs(ALL_PROOFS);
  const oldClaims = claimsIn(OLD_PROOFS);
  const fetchedAgain = oldClaims.map((old) => claimsIn(ALL_PROOFS).find(({ number }) => number === old.number));
  assert.deepEqual(fetchedAgain, oldClaims);
  const before = await balance();
  for (const file of [OLD_PROOFS, ALL_PROOFS]) {
    await account(`claim --dividends ${file}`);
    assert.equal((await balance()) - before, totalIn(file));
    say(`With ${file}, the producer has collected ${formatSym(totalIn(file))} SYM.`);
  }
};
