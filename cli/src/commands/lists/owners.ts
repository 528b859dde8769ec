/**
 * The commands of an enterprise that keeps data in Vaults.
 *
 * `listed` and `common` take a command's name, module and summary. The default help shows only the
 * `common` commands.
 */
import { common, listed, under, type ListedCommand } from '../../shell/listed-command.ts';

const agent = () => import('../enterprise/agent.ts');
const tableCheck = () => import('../enterprise/import.ts');
const joining = () => import('../group/joining.ts');
const tableHashing = () => import('../group/table-hashing.ts');
const tableNew = () => import('../group/table-new.ts');
const vault = () => import('../enterprise/vault.ts');
const vaultAccept = () => import('../enterprise/vault-accept.ts');
const vaultAcceptKey = () => import('../enterprise/vault-accept-key.ts');
const vaultApprove = () => import('../enterprise/vault-approve.ts');
const vaultCheck = () => import('../enterprise/vault-check.ts');
const vaultConsole = () => import('../enterprise/vault-console.ts');
const vaultLog = () => import('../enterprise/vault-log.ts');
const vaultNew = () => import('../enterprise/vault-new.ts');
const vaultRequests = () => import('../enterprise/vault-requests.ts');
const vaultRecoverKey = () => import('../enterprise/vault-recover-key.ts');
const vaultRestore = () => import('../enterprise/vault-restore.ts');
const vaultResume = () => import('../enterprise/vault-resume.ts');
const vaultSubject = () => import('../enterprise/vault-subject.ts');

export const forOwners: readonly ListedCommand[] = [
  common('join', joining, 'join a group by its invitation, or apply with your own keys'),
  common('table new', tableNew, 'describe a table from a file, and say what would be public'),
  listed('table check', tableCheck, 'propose a mapping for a file, and show what a Vault would store of it'),
  listed('table hashing', tableHashing, 'compare how two owners hash addresses, on made-up ones'),
  common('vault new', vaultNew, 'print the manifest of a Vault for a table'),
  common('vault import', vault, 'load a file of records or consents into a Vault'),
  common('vault requests', vaultRequests, 'show the statements that wait for your approval'),
  common('vault log', vaultLog, 'list who asked what of a Vault, and what it cost'),
  listed('vault console', vaultConsole, "open a page with a Vault's requests, log and budgets"),
  listed('vault approve', vaultApprove, 'let a submitter ask a statement, with parameters or without'),
  listed('vault decline', vaultRequests, 'decline a statement, or withdraw its approval'),
  listed('vault check', vaultCheck, "check that the approvals in a Vault's manifest match their texts"),
  listed('vault resume', vaultResume, 'show why a submitter is suspended, and serve it again'),
  listed('vault accept-key', vaultAcceptKey, "let a submitter's new key take the place of its old one"),
  listed('vault accept', vaultAccept, 'read the votes that wait for you, and accept them'),
  listed('vault accept-tables', vaultAccept, "accept only a change of the group's tables"),
  listed('vault imports', vault, 'show what each file brought, and what was left out'),
  listed('vault sources', vault, "read a Vault's sources now"),
  listed('vault receipts', vault, "read a Vault's folders of pictures now"),
  listed('vault subject', vaultSubject, 'show what a Vault holds about a person, and who used it'),
  listed('vault consent', vaultSubject, "record a person's consent or revocation"),
  listed('vault erase', vaultSubject, "erase a person's data"),
  listed('vault erasures', vaultSubject, 'list the erasures that wait for your decision'),
  listed('vault key', vaultSubject, 'let a key sign for a person'),
  listed('vault document', vaultSubject, "add, read or remove a person's document"),
  listed('vault documents', vaultSubject, "list a person's documents"),
  listed('vault audiences', vault, 'list the audiences that a Vault keeps'),
  listed('vault activate', vault, 'show an audience an offer, or send it to a webhook'),
  listed('vault payouts', vault, 'show what a Vault owes, or save its proofs'),
  listed('vault backup', vault, 'back up a Vault now'),
  listed('vault backups', vault, "list a Vault's backups"),
  listed('vault restore', vaultRestore, 'restore a Vault from a backup'),
  listed('vault rotate-key', vault, 'encrypt a Vault under a new data key'),
  listed('vault recover-key', vaultRecoverKey, "put a running Vault's key back into its Secret"),
  listed('group appoint-agent', agent, "write the statement that gives an enterprise's agent another key"),
  ...under('group', [listed('leave', joining, "end an enterprise's membership or application, and unbond its stake")]),
];
