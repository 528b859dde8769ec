/**
 * Ranks the site's sections by BM25. `build.ts` appends this file to mdBook's search library.
 * That library alone needs every word of a question in one field, and prefers the shortest section.
 */
((elasticlunr) => {
  /** Each list has words that a reader may type for one thing. */
  const SYNONYMS = [
    'query question statement',
    'answer result',
    'delete remove erase erasure',
    'person patient customer individual subject',
    'site vault hospital',
    'analyst submitter researcher',
    'owner enterprise',
    'remaining left',
    'cost price fee',
    'slow stuck hang pending',
    'schedule cron recurring night nightly daily',
    'update refresh',
    'table dataset',
    'dummy fake synthetic',
    'history past previous',
    'again rerun repeat',
    'keep kept retention',
    'down offline outage unreachable',
    'disk volume storage',
    'option setting',
    'import load upload ingest',
    'upgrade update',
    'restore recover recovery',
    'revoke withdraw withdrew revocation',
    'cancel stop abort',
    'reject refuse deny',
    'noise noisy accuracy',
    'permission access',
    'kubernetes k8s',
    'postgresql postgres',
  ];
  const SYNONYM_WEIGHT = 0.45;
  /** The reader may not have finished the last word. */
  const COMPLETION_WEIGHT = 0.3;
  /** Breadcrumbs hold the page's title and the heading, so a heading counts in both. */
  const FIELD_WEIGHTS = { title: 2, breadcrumbs: 0.7, body: 1 };
  /** By the navigation's entry that holds the section. A guide comes before a design's reasons. */
  const ENTRY_WEIGHTS = new Map([
    ['The manual', 0.5],
    ['Troubleshooting', 0.8],
    ['Reference', 0.8],
    ['Contribute', 0.6],
    ['Design', 0.6],
    ['Older releases', 0.6],
    ['Other pages', 0.6],
  ]);
  /** These sections only link to others, whose words they repeat. */
  const LINK_LISTS = new Set(['Next', 'In the reference', 'Other tasks']);
  const LINK_LIST_WEIGHT = 0.5;
  /** A section with the question's words side by side, as in "SQL Server", gains up to this share. */
  const PHRASE_BONUS = 0.6;
  /** Stemming a section's text is slow, so only the best hits are searched for phrases. */
  const PHRASE_HITS = 40;
  // BM25's k1 and b.
  const SATURATION = 1.2;
  const LENGTH_EFFECT = 0.5;

  const stemsOf = (index, text) => index.pipeline.run(elasticlunr.tokenizer(text));

  /** The stems that may stand for one word of a question, each with its weight. */
  const readingsOf = (index, question, place) => {
    const [before = '', stem, after = ''] = [question[place - 1], question[place], question[place + 1]];
    const readings = new Map();
    if (!after) for (const longer of index.index.body.expandToken(stem)) readings.set(longer, COMPLETION_WEIGHT);
    for (const stems of SYNONYMS.map((words) => stemsOf(index, words)))
      if (stems.includes(stem)) for (const synonym of stems) readings.set(synonym, SYNONYM_WEIGHT);
    // "Roll back" also finds "rollback".
    for (const same of [stem, before + stem, stem + after]) readings.set(same, 1);
    return readings;
  };

  /** Scores each section that has one of a word's readings. In each field, the best one counts. */
  const scoresOf = (index, readings) => {
    const { documentStore } = index;
    const lengths = Object.values(documentStore.docInfo);
    const scores = new Map();
    for (const [field, fieldWeight] of Object.entries(FIELD_WEIGHTS)) {
      const meanLength = lengths.reduce((sum, length) => sum + length[field], 0) / lengths.length;
      const best = new Map();
      for (const [stem, weight] of readings)
        for (const [ref, { tf }] of Object.entries(index.index[field].getDocs(stem))) {
          // The index stores the root of a word's count.
          const count = tf ** 2;
          const length = 1 - LENGTH_EFFECT + (LENGTH_EFFECT * documentStore.getFieldLength(ref, field)) / meanLength;
          best.set(ref, Math.max(best.get(ref) ?? 0, (weight * count) / (count + SATURATION * length)));
        }
      for (const [ref, score] of best) scores.set(ref, (scores.get(ref) ?? 0) + fieldWeight * score);
    }
    return scores;
  };

  /** The share of the question's neighbouring words that are neighbours in the section too. */
  const phraseShare = (index, stems, { title, body }) => {
    const text = ` ${stemsOf(index, `${title} ${body}`).join(' ')} `;
    const pairs = stems.slice(1).map((stem, place) => ` ${stems[place]} ${stem} `);
    return pairs.filter((pair) => text.includes(pair)).length / Math.max(pairs.length, 1);
  };

  const weightOf = ({ title, breadcrumbs }) => {
    const [entry] = breadcrumbs.split(' » ');
    return (ENTRY_WEIGHTS.get(entry) ?? 1) * (LINK_LISTS.has(title) ? LINK_LIST_WEIGHT : 1);
  };

  const bestFirst = (hits) => hits.toSorted((one, other) => other.score - one.score);

  elasticlunr.Index.prototype.search = function search(question) {
    const stems = stemsOf(this, question);
    const sections = new Map();
    for (const [place, stem] of stems.entries()) {
      const rarity = this.idf(stem, 'body');
      for (const [ref, score] of scoresOf(this, readingsOf(this, stems, place))) {
        const { sum, words } = sections.get(ref) ?? { sum: 0, words: 0 };
        sections.set(ref, { sum: sum + rarity * score, words: words + 1 });
      }
    }
    const hits = [...sections].map(([ref, { sum, words }]) => {
      const doc = this.documentStore.getDoc(ref);
      return { ref, doc, score: sum * Math.sqrt(words) * weightOf(doc) };
    });
    for (const hit of bestFirst(hits).slice(0, PHRASE_HITS))
      hit.score *= 1 + PHRASE_BONUS * phraseShare(this, stems, hit.doc);
    return bestFirst(hits);
  };
})(globalThis.elasticlunr ?? module.exports);
