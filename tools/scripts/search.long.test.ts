/** The site's search answers questions in a newcomer's words within its first three hits. */
import { globSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { beforeAll, expect, test } from 'vitest';
import { buildSite } from './site/build.ts';
import { anchorOf } from './site/pages.ts';

/** Each question, with the pages or the headings that answer it. */
const QUESTIONS: Record<string, RegExp> = {
  'budget remaining': /budget.html#see-your-remaining-budget/,
  'task stuck': /#a-slow-or-stuck-query/,
  'results per site': /sql.html#results-per-site/,
  'schedule query': /signer.html#schedule-a-query/,
  'delete person GDPR': /subject-rights.html#delete-a-person/,
  'who queried my data': /rules.html#audit-log/,
  'SQL Server': /guides\/sources/,
  'firewall ports': /clusters.html#firewalls/,
  uninstall: /operations.html#uninstall/,
  'backup masters': /backups.html#backup-of-the-masters/,

  'export results to Excel': /answer.html#export/,
  'cancel a running query': /sql.html#cancel-a-query/,
  'why are rows missing': /#why-a-row-is-missing/,
  'connect Tableau': /serve.html#connect/,
  'pandas dataframe': /guides\/python/,
  'logistic regression': /guides\/fit/,
  'what epsilon should I choose': /privacy.html#choosing-a-limit|budget.html#spend-less/,
  'minimum sample size': /sample-size/,
  'customer overlap between two companies': /joins.html#customer-overlap/,
  'how much does a query cost': /budget.html#how-much|economics.html#quote/,
  'upload a CSV file': /(guides|reference)\/imports/,
  'patient withdraws consent': /(consents|subject-rights).html#.*withdraw/,
  'approve queries before they run': /rules.html#approve/,
  'undo a wrong import': /corrections.html#undo/,
  'rotate keys': /vault-operations.html#keys/,
  'prometheus alerts': /operations.html#monitoring/,
  'add a new hospital': /joining.html#add-a-new-data-owner|install.html#an-enterprise-joins/,
  'roll back an upgrade': /upgrading.html#rollback/,
  'air-gapped install': /clusters.html#air-gapped/,
  'hardware requirements': /choosing.html#system-requirements|hardware.html#confidential-machines/,

  'which SQL is supported': /sql.html#supported-sql/,
  'join two datasets': /guides\/joins.html#joins/,
  'why was query rejected': /sql.html#why-was-my-query-rejected/,
  'publish a dataset': /your-own-data.html#your-own-data/,
  'how accurate are results': /answer.html#confidence-intervals/,
  'who can query my data': /rules.html#give-an-analyst-access/,
  'see who queried': /rules.html#audit-log/,
  'pod stuck pending': /repair.html#a-pod-is-stuck/,

  'why do results change every time': /answer.html#why-results-change/,
  'margin of error': /answer.html#confidence-intervals/,
  'small groups missing from results': /answer.html#why-a-row-is-missing/,
  'connect from jupyter': /guides\/python/,
  'request access to dataset': /sql.html#request-access/,
  'test on fake data': /try.html#test-a-query/,
  'see my past queries': /budget.html#query-history/,
  'define schema': /your-own-data.html#define-the-table/,
  'import from postgres': /guides\/sources/,
  'update data every night': /sources.html#refresh/,
  'import failed': /imports.html#when-an-import-fails/,
  'set privacy budget': /privacy.html#choosing-a-limit/,
  'does data leave our site': /#what-(data-)?leaves/,
  'customer withdrew consent': /(consents|subject-rights).html#.*withdraw/,
  'remove a dataset': /corrections.html#delete-a-table/,
  'system requirements': /choosing.html#system-requirements/,
  'partner site offline': /repair.html#a-vault-is-down/,
  'certificate expired': /operations.html#tls-versions/,
  'verify image signatures': /releases.html#verify-a-release/,

  BudgetExhausted: /troubleshooting.html#budgetexhausted/,
  'vault log': /commands.html#vault-log/,
  firew: /clusters.html#firewalls/,
};

interface Hit {
  ref: string;
  doc: { title: string };
}

/** The globals that mdBook's scripts leave in a page's `window`. */
interface SiteWindow {
  search: { index?: unknown; doc_urls?: string[] };
  elasticlunr?: { Index: { load(index: unknown): { search(question: string): Hit[] } } };
}

let search: (question: string) => { address: string; heading: string }[];
beforeAll(async () => {
  using site = mkdtempDisposableSync(join(tmpdir(), 'scs-site-'));
  await buildSite(site.path);
  const window: SiteWindow = { search: {} };
  Object.assign(window, { window });
  for (const script of globSync(join(site.path, '{elasticlunr,searchindex}*.js')))
    runInNewContext(readFileSync(script, 'utf8'), window);
  const index = window.elasticlunr!.Index.load(window.search.index);
  const addresses = window.search.doc_urls!;
  search = (question) =>
    Array.from(index.search(question), ({ ref, doc }) => ({ address: addresses[Number(ref)]!, heading: doc.title }));
}, 600_000);

test.each(Object.entries(QUESTIONS))('%s', (question, answer) => {
  const hits = search(question).map(({ address, heading }) => `${address.split('#')[0]}#${anchorOf(heading)}`);
  expect(hits.slice(0, 3).join('\n')).toMatch(answer);
});

test('a word that the manual lacks finds nothing', () => {
  expect(search('xylophone')).toEqual([]);
});
