/** The commands of an enterprise that keeps data in Vaults. */
import type { ListedCommand } from '../../shell/listed-command.ts';

export const forOwners: readonly ListedCommand[] = [
  {
    words: ['join'],
    summary: 'join a group by its invitation, or apply with your own keys',
    common: true,
    load: async () => (await import('../group/joining.ts')).join,
  },
  {
    words: ['table', 'new'],
    summary: 'describe a table from a file, and say what would be public',
    common: true,
    load: async () => (await import('../group/table-new.ts')).tableNew,
  },
  {
    words: ['import'],
    summary: 'propose a mapping for a file, and show what a Vault would store of it',
    load: async () => (await import('../enterprise/import.ts')).importCheck,
  },
  {
    words: ['vault', 'new'],
    summary: 'print the manifest of a Vault for a table',
    common: true,
    load: async () => (await import('../enterprise/vault-new.ts')).vaultNew,
  },
  {
    words: ['vault', 'import'],
    summary: 'load a file of records or consents into a Vault',
    common: true,
    load: async () => (await import('../enterprise/vault.ts')).vaultImport,
  },
  {
    words: ['vault', 'requests'],
    summary: 'show the statements that wait for your approval',
    common: true,
    load: async () => (await import('../enterprise/vault-requests.ts')).vaultRequests,
  },
  {
    words: ['vault', 'log'],
    summary: 'list who asked what of a Vault, and what it cost and earned',
    common: true,
    load: async () => (await import('../enterprise/vault-log.ts')).vaultLog,
  },
  {
    words: ['vault', 'console'],
    summary: "open a page with a Vault's requests, log, budgets and earnings",
    load: async () => (await import('../enterprise/vault-console.ts')).vaultConsole,
  },
  {
    words: ['vault', 'approve'],
    summary: 'let a submitter ask a statement, with parameters or without',
    load: async () => (await import('../enterprise/vault-requests.ts')).vaultApprove,
  },
  {
    words: ['vault', 'decline'],
    summary: 'decline a statement, or withdraw its approval',
    load: async () => (await import('../enterprise/vault-requests.ts')).vaultDecline,
  },
  {
    words: ['vault', 'resume'],
    summary: 'show why a submitter is suspended, and serve it again',
    load: async () => (await import('../enterprise/vault-resume.ts')).vaultResume,
  },
  {
    words: ['vault', 'imports'],
    summary: 'show what each file brought, and what was left out',
    load: async () => (await import('../enterprise/vault.ts')).vaultImports,
  },
  {
    words: ['vault', 'sources'],
    summary: "read a Vault's sources now",
    load: async () => (await import('../enterprise/vault.ts')).vaultSources,
  },
  {
    words: ['vault', 'receipts'],
    summary: "read a Vault's folders of pictures now",
    load: async () => (await import('../enterprise/vault.ts')).vaultReceipts,
  },
  {
    words: ['vault', 'subject'],
    summary: 'show what a Vault holds about a person, and who used it',
    load: async () => (await import('../enterprise/vault-subject.ts')).vaultSubject,
  },
  {
    words: ['vault', 'consent'],
    summary: "record a person's consent or revocation",
    load: async () => (await import('../enterprise/vault-subject.ts')).vaultConsent,
  },
  {
    words: ['vault', 'erase'],
    summary: "erase a person's data",
    load: async () => (await import('../enterprise/vault-subject.ts')).vaultErase,
  },
  {
    words: ['vault', 'key'],
    summary: 'let a key sign for a person',
    load: async () => (await import('../enterprise/vault-subject.ts')).vaultKey,
  },
  {
    words: ['vault', 'document'],
    summary: "add, read or remove a person's document",
    load: async () => (await import('../enterprise/vault-subject.ts')).vaultDocument,
  },
  {
    words: ['vault', 'documents'],
    summary: "list a person's documents",
    load: async () => (await import('../enterprise/vault-subject.ts')).vaultDocuments,
  },
  {
    words: ['vault', 'audiences'],
    summary: 'list the audiences that a Vault keeps',
    load: async () => (await import('../enterprise/vault.ts')).vaultAudiences,
  },
  {
    words: ['vault', 'activate'],
    summary: "send an audience to the Vault's webhook",
    load: async () => (await import('../enterprise/vault.ts')).vaultActivate,
  },
  {
    words: ['vault', 'backup'],
    summary: 'back up a Vault now',
    load: async () => (await import('../enterprise/vault.ts')).vaultBackup,
  },
  {
    words: ['vault', 'backups'],
    summary: "list a Vault's backups",
    load: async () => (await import('../enterprise/vault.ts')).vaultBackups,
  },
  {
    words: ['vault', 'restore'],
    summary: 'restore a Vault from a backup',
    load: async () => (await import('../enterprise/vault-restore.ts')).vaultRestore,
  },
  {
    words: ['vault', 'rotate-key'],
    summary: 'encrypt a Vault under a new data key',
    load: async () => (await import('../enterprise/vault.ts')).vaultRotateKey,
  },
  {
    words: ['agent', 'appoint'],
    summary: "write the statement that gives an enterprise's agent another key",
    load: async () => (await import('../enterprise/agent.ts')).agentAppoint,
  },
  {
    words: ['leave'],
    summary: "end an enterprise's membership or application, and unbond its stake",
    load: async () => (await import('../group/joining.ts')).leave,
  },
];
