/**
 * The commands for keys and money, which every role needs.
 *
 * `listed` takes a command's name, module and summary.
 */
import { listed, under, type ListedCommand } from '../../shell/listed-command.ts';

const account = () => import('../money/account.ts');
const amend = () => import('../group/amend.ts');
const escrow = () => import('../money/escrow.ts');
const explainPolicy = () => import('../group/explain-policy.ts');
const joining = () => import('../group/joining.ts');
const keygen = () => import('../keygen.ts');
const rewards = () => import('../money/rewards.ts');
const rpc = () => import('../rpc.ts');
const secrets = () => import('../group/secrets.ts');
const stake = () => import('../money/stake.ts');
const statement = () => import('../money/statement.ts');
const version = () => import('../version.ts');

export const forEveryone: readonly ListedCommand[] = [
  listed('keygen', keygen, 'make the keys of one identity, in a folder of its own'),
  listed('keygen secrets', secrets, 'print a key folder as Secret manifests'),
  ...under('group', [
    listed('register', joining, 'become a submitter or a producer of the group'),
    listed('amend', amend, "add or remove an actor's Kubernetes users and chips"),
  ]),
  listed(
    'group policy',
    explainPolicy,
    'say what may be done with the data, by which programs, since when, and who voted for it',
  ),
  listed('account', account, 'show balance, escrow, debts, stakes and what can be claimed'),
  ...under('account', [
    listed('deposit', escrow, 'move SYM from the account into its escrow, for tasks'),
    listed('withdraw', escrow, 'ask for SYM back from escrow (AMOUNT), or collect it after its delay'),
    listed('statement', statement, 'list what went into the escrow, and what it paid for'),
    listed('stake', stake, 'bond SYM as master, enterprise or producer'),
    listed('unstake', stake, 'ask for bonded SYM back (AMOUNT), or collect it after its delay'),
    listed('rewards', rewards, 'show what can be claimed, what is owed, and the next dividends'),
    listed('claim', rewards, 'collect rewards, and dividends by a file of proofs'),
  ]),
  listed('rpc', rpc, 'answer the calls of the Python package'),
  listed('version', version, 'show the version of the plugin'),
];
