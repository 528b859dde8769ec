/** The commands that found, govern and repair a group. */
import type { ListedCommand } from '../../shell/listed-command.ts';

export const forOperators: readonly ListedCommand[] = [
  {
    words: ['group', 'new'],
    summary: 'found a group: write its keys, genesis, Secrets and Helm values',
    load: async () => (await import('../group/group-new.ts')).groupNew,
  },
  {
    words: ['group', 'publish'],
    summary: "publish a new group's contracts on its chain",
    load: async () => (await import('../group/group-publish.ts')).groupPublish,
  },
  {
    words: ['group', 'use'],
    summary: 'choose the group that the plugin remembers',
    load: async () => (await import('../group/group-new.ts')).groupUse,
  },
  {
    words: ['invite'],
    summary: 'write the file with which a member joins',
    load: async () => (await import('../group/invite.ts')).invite,
  },
  {
    words: ['admit'],
    summary: 'vote enterprises in at once',
    load: async () => (await import('../group/invite.ts')).admit,
  },
  {
    words: ['propose'],
    summary: 'ask the masters to change policy, catalogue, protocol or epoch',
    common: true,
    load: async () => (await import('../group/proposals.ts')).propose,
  },
  {
    words: ['vote'],
    summary: "vote on a proposal with a master's durable key",
    common: true,
    load: async () => (await import('../group/proposals.ts')).vote,
  },
  {
    words: ['proposals'],
    summary: 'list the proposals, or show what one changes and who voted how',
    load: async () => (await import('../group/proposals.ts')).proposals,
  },
  {
    words: ['doctor'],
    summary: 'say what is wrong with a cluster, the masters or an enterprise',
    common: true,
    load: async () => (await import('../group/doctor.ts')).doctor,
  },
  {
    words: ['masters'],
    summary: 'show how far each master is, who proposes next, and what hinders any',
    load: async () => (await import('../group/masters.ts')).masters,
  },
  {
    words: ['measure'],
    summary: "compute what a policy must allow for a release's images",
    load: async () => (await import('../group/measure.ts')).measure,
  },
  {
    words: ['genesis', 'build'],
    summary: 'make the genesis file from public keys, policy and catalogue',
    load: async () => (await import('../group/genesis.ts')).genesisBuild,
  },
  {
    words: ['genesis', 'show'],
    summary: 'say what a genesis file holds',
    load: async () => (await import('../group/genesis.ts')).genesisShow,
  },
  {
    words: ['attest', 'prepare'],
    summary: "write all that Kata's genpolicy needs",
    load: async () => (await import('../group/attest.ts')).attestPrepare,
  },
  {
    words: ['attest', 'initdata'],
    summary: 'write what a confidential guest may run',
    load: async () => (await import('../group/attest.ts')).attestInitdata,
  },
  {
    words: ['attest', 'pod'],
    summary: "print a pod that serves a machine's evidence, under your policy",
    load: async () => (await import('../group/attest.ts')).attestPod,
  },
  {
    words: ['attest', 'check'],
    summary: "check a machine's SEV-SNP report or TDX quote as the masters do",
    load: async () => (await import('../group/attest.ts')).attestCheck,
  },
  {
    words: ['replay'],
    summary: 'rebuild the state from the log and compare it with what the masters certified',
    load: async () => (await import('../group/replay.ts')).replay,
  },
  {
    words: ['settlement'],
    summary: 'show a settlement batch: root, transaction, tasks and their states',
    load: async () => (await import('../money/settlement.ts')).settlement,
  },
  {
    words: ['supply'],
    summary: 'show where all SYM is, and check that it adds up',
    load: async () => (await import('../money/supply.ts')).supply,
  },
  {
    words: ['approve'],
    summary: "add a master's approval to a statement that needs two",
    load: async () => (await import('../group/approve.ts')).approve,
  },
  {
    words: ['decide'],
    summary: "bring a statement to the masters that two of them approved, or an agent's appointment",
    load: async () => (await import('../group/approve.ts')).decide,
  },
  {
    words: ['replace', 'propose'],
    summary: "write the statement that gives a master's seat to another durable key",
    load: async () => (await import('../group/replace.ts')).replacePropose,
  },
  {
    words: ['replace', 'withdraw'],
    summary: 'write the statement that takes back a replacement before the epoch ends',
    load: async () => (await import('../group/replace.ts')).replaceWithdraw,
  },
  {
    words: ['replace', 'finish'],
    summary: 'write the genesis file with which all programs go on after a replacement',
    load: async () => (await import('../group/replace.ts')).replaceFinish,
  },
  {
    words: ['recover', 'claim'],
    summary: 'say from where, and with which masters, a lost group goes on',
    load: async () => (await import('../group/recover.ts')).recoverClaim,
  },
  {
    words: ['recover', 'sign'],
    summary: 'sign a recovery with one of the three offline keys',
    load: async () => (await import('../group/recover.ts')).recoverSign,
  },
  {
    words: ['recover', 'open'],
    summary: 'bring a signed recovery to the chain; its delay begins',
    load: async () => (await import('../group/recover.ts')).recoverOpen,
  },
  {
    words: ['recover', 'cancel'],
    summary: 'end a recovery by a block that was certified above the height it starts from',
    load: async () => (await import('../group/recover.ts')).recoverCancel,
  },
  {
    words: ['recover', 'complete'],
    summary: "make a recovery's masters the chain's, after the delay; anyone may",
    load: async () => (await import('../group/recover.ts')).recoverComplete,
  },
  {
    words: ['recover', 'status'],
    summary: 'generation of the masters on chain, and the recovery under way',
    load: async () => (await import('../group/recover.ts')).recoverStatus,
  },
  {
    words: ['recover', 'finish'],
    summary: 'write the genesis file with which all programs go on',
    load: async () => (await import('../group/recover.ts')).recoverFinish,
  },
];
