/**
 * The commands that found, govern and repair a group.
 *
 * `listed` and `common` take a command's name, module and summary. The default help shows only the
 * `common` commands.
 */
import { common, listed, under, type ListedCommand } from '../../shell/listed-command.ts';

const admit = () => import('../group/admit.ts');
const approve = () => import('../group/approve.ts');
const attest = () => import('../group/attest.ts');
const checkCode = () => import('../money/check-code.ts');
const doctor = () => import('../group/doctor.ts');
const genesis = () => import('../group/genesis.ts');
const groupKeygen = () => import('../group/group-keygen.ts');
const groupNew = () => import('../group/group-new.ts');
const groupPublish = () => import('../group/group-publish.ts');
const invite = () => import('../group/invite.ts');
const masters = () => import('../group/masters.ts');
const measure = () => import('../group/measure.ts');
const proposals = () => import('../group/proposals.ts');
const recover = () => import('../group/recover.ts');
const recoveryKeys = () => import('../group/recovery-keys.ts');
const replace = () => import('../group/replace.ts');
const replay = () => import('../group/replay.ts');
const settlement = () => import('../money/settlement.ts');
const supply = () => import('../money/supply.ts');

export const forOperators: readonly ListedCommand[] = [
  listed('group new', groupNew, 'found a group: write its keys, genesis, Secrets and Helm values'),
  listed('group keygen', groupKeygen, "make one operator's keys for a group that several found"),
  listed('group publish', groupPublish, "publish a new group's contracts on its chain"),
  listed('group check-code', checkCode, 'compare the published contracts with your own build of them'),
  listed('group use', groupNew, 'choose the group that the plugin remembers'),
  ...under('group', [
    listed('invite', invite, 'write the file with which a member joins'),
    listed('admit', admit, "vote enterprises, or a submitter's new key, in at once"),
    listed('dismiss', admit, 'vote a submitter out at once, and end its access to the cluster'),
    common('propose', proposals, 'ask the masters to change policy, catalogue, protocol or epoch'),
    common('vote', proposals, "vote on a proposal with a master's durable key"),
    listed('proposals', proposals, 'list the proposals, or show what one changes and who voted how'),
    listed('measure', measure, "compute what a policy must allow for a release's images"),
    listed('genesis build', genesis, 'make the genesis file from public keys, policy and catalogue'),
    listed('genesis show', genesis, 'say what a genesis file holds'),
    listed('attest prepare', attest, "write all that Kata's genpolicy needs"),
    listed('attest initdata', attest, 'write what a confidential guest may run'),
    listed('attest pod', attest, "print a pod that serves a machine's evidence, under your policy"),
    listed('attest check', attest, "start a slice's pod on a node, and judge its report as the masters do"),
    listed('settlement', settlement, 'show a settlement batch: root, transaction, tasks and their states'),
    listed('supply', supply, 'show where all SYM is, and check that it adds up'),
  ]),
  common('doctor', doctor, 'say what is wrong with a cluster, the masters or an enterprise'),
  listed('masters', masters, 'show how far each master is, who proposes next, and what hinders any'),
  ...under('masters', [
    listed('replay', replay, 'rebuild the state from the log and compare it with what the masters certified'),
    listed('approve', approve, "add a master's approval to a statement that needs two"),
    listed('decide', approve, "bring a statement to the masters that two of them approved, or an agent's appointment"),
    listed('replace propose', replace, "write the statement that gives a master's seat to another durable key"),
    listed('replace withdraw', replace, 'write the statement that takes back a replacement before the epoch ends'),
    listed('replace finish', replace, 'write the genesis file with which all programs go on after a replacement'),
    listed('recover claim', recover, 'say from where, and with which masters, a lost group goes on'),
    listed('recover sign', recover, 'sign a recovery with one of the three offline keys'),
    listed('recover open', recover, 'bring a signed recovery to the chain; its delay begins'),
    listed('recover withdraw', recoveryKeys, 'end an open recovery, by two recovery keys'),
    listed('recover cancel', recover, 'end a recovery by a later block, in the first edition of the contracts'),
    listed('recover complete', recover, "make a recovery's masters the chain's, after the delay; anyone may"),
    listed('recover status', recover, 'generation of the masters on chain, and the recovery under way'),
    listed('recover finish', recover, 'write the genesis file with which all programs go on'),
    listed('recover rotate', recoveryKeys, 'let two recovery keys name their successors'),
  ]),
];
