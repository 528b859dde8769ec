/**
 * `replace` gives a master's seat to another durable key, with two masters' approval (rules G5,
 * P5). The runbook is in docs/operate/recovery.md.
 *
 * A seat is one of the masters' three places. A replacement begins a new generation of masters. The
 * genesis file records the succession: the `first` genesis, and a link to each later generation.
 */
import { publicKeyOf } from '@scs/protocol/core';
import { genesisDigest, signSeat } from '@scs/protocol/governance';
import { committeeOf, encodeGenesisFile, successionOf } from '@scs/protocol/log';
import { fetchSuccession, MastersUnavailable, SuccessionForked } from '@scs/proto';
import { parseYaml, ScsError, UsageError, writeOutput } from '@scs/client/core';
import { connect, findGenesis } from '@scs/client/cluster';
import { printApproval, readApproval } from '../../governance/approval.ts';
import { defineCommand } from '../../shell/command.ts';
import { readMasterFolder } from '../../keys/master-folder.ts';
import { MASTERS_OPTIONS, masterEndpoints } from '../../masters/endpoints.ts';
import { readManifestFile } from '../../shell/manifest-file.ts';
import { GENESIS_OPTIONS, keysOf, KUBE_OPTIONS } from '../../shell/options.ts';

export const replacePropose = defineCommand({
  usage: 'kubectl symphony masters replace propose --master 1 --keys new/master-1 > replace.json',
  about: `The new master says with its own key which seat it takes. Two of the three masters then approve it
(kubectl symphony masters approve), and anyone brings it to them (decide); it takes effect at the end of the epoch.`,
  options: {
    master: { value: 'INDEX', help: 'the seat, 0 to 2' },
    keys: { value: 'FOLDER', help: 'key folder of the new master (keygen master)' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const index = invocation.required('master');
    if (!/^[012]$/.test(index)) throw new UsageError(`--master takes 0, 1 or 2, not ${index}.`);
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const { seed, tlsAuthority, rewardAddress } = await readMasterFolder(keysOf(invocation));
    const publicKey = publicKeyOf(seed);
    if (genesis.masters.some((m) => m.publicKey === publicKey))
      throw new ScsError(
        'WrongKey',
        'That key is a master of this genesis already. Make another with kubectl symphony keygen master.',
      );
    const generation = committeeOf(genesis).generation + 1n;
    const terms = { generation, master: Number(index), publicKey, tlsAuthority, rewardAddress };
    const statement = signSeat(seed, genesisDigest(genesis), terms);
    invocation.out(printApproval({ type: 'master.replace', statement, approvals: [] }));
  },
});

export const replaceWithdraw = defineCommand({
  usage: 'kubectl symphony masters replace withdraw -f replace.json > withdraw.json',
  about: `The seat stays with the master who has it. Two of the three masters approve it (kubectl symphony masters approve), and
anyone brings it to them (decide), before the end of the epoch. The key that was to take the seat can't be proposed again.`,
  options: {
    file: {
      short: 'f',
      value: 'FILE',
      help: 'what masters replace propose or masters approve printed for the replacement; - reads standard input',
    },
  },
  run: async (invocation) => {
    const { file, yaml } = await readManifestFile(invocation);
    const { type, statement } = readApproval(parseYaml(yaml, file, 'ApprovalInvalid').value, file);
    if (type !== 'master.replace')
      throw new ScsError('ApprovalInvalid', `${file} is a ${type}; a master.replace can be withdrawn.`);
    invocation.out(printApproval({ type: 'replacement.withdraw', statement, approvals: [] }));
  },
});

export const replaceFinish = defineCommand({
  usage:
    'kubectl symphony masters replace finish --keys FOLDER --masters A:7444,B:7444,C:7444 --genesis genesis.bin --out genesis-1.bin',
  about: `Once the epoch has ended and masters say GenerationOver. Any one of them is enough: what it gives proves itself.
The group keeps its digest; give the new file to both charts (--set-file genesis=...).`,
  options: {
    ...MASTERS_OPTIONS,
    out: { value: 'FILE', help: 'where to write' },
    ...GENESIS_OPTIONS,
    ...KUBE_OPTIONS,
  },
  run: async (invocation) => {
    const out = invocation.required('out');
    const { genesis } = await findGenesis(invocation, () => connect(invocation));
    const latestGenesis = await fetchSuccession({ ...(await masterEndpoints(invocation)), genesis }).catch(
      (cause: unknown): never => {
        if (cause instanceof SuccessionForked) throw new ScsError(cause.code, `Stop: ${cause.message}.`);
        if (!(cause instanceof MastersUnavailable)) throw cause;
        throw new ScsError('MastersUnavailable', 'No master answers there. Check --masters, and that they run.');
      },
    );
    if (!latestGenesis)
      throw new ScsError(
        'NotHandedOver',
        'No master knows of a later generation than this file. It begins at the end of the epoch in which the replacement was decided.',
      );
    const { first, links } = successionOf(latestGenesis);
    await writeOutput(out, encodeGenesisFile(first, links));
    const { generation, base, keys } = committeeOf(latestGenesis);
    invocation.out(`${out}: generation ${generation} begins above height ${base?.height ?? 0n}, with masters`);
    for (const key of keys) invocation.out(`  ${key}`);
  },
});
