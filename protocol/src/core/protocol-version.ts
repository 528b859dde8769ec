/**
 * The versions of the protocol and what each brings (rule X4). A build carries every version since
 * the first, so that any log can be replayed. A rule asks for a feature by name, never by number.
 */
declare const SCS_NEWEST_PROTOCOL: number | undefined;

/** The version that brought each feature. A released row never changes. */
export const INTRODUCED_IN = {
  // Version 2
  /** A Vault can be removed, which frees its slot in the domain (ADR 0029). */
  vaultRemoval: 2,
  /** A Vault that missed a task is not waited for until it is back (ADR 0029). */
  absentVaults: 2,
  /** A vote can raise a domain's overlap bound (ADR 0029). */
  raisedBounds: 2,
  /** A slice that got an enclave pays its whole budget, even if it fails (ADR 0030). */
  failedSlicesPay: 2,

  // Version 3
  /** A person's privacy limit holds over all domains of a usage (ADR 0033). */
  limitAcrossDomains: 3,
  /** An enterprise's agent signs with a key of its own (ADR 0032). */
  agentKeys: 3,
  /** Outputs are masked, and their sum is proven (ADR 0036). */
  maskedSums: 3,
  /** The classes `compute`, `train` and `parse` are served (ADR 0038, 0039, 0043). */
  allTaskClasses: 3,
  /** A result can be challenged and replayed (ADR 0044). */
  challenges: 3,
  /** Masters vote on any part of the policy (ADR 0045). */
  proposals: 3,
  /** Enterprises join, leave and are dismissed (ADR 0046). */
  membership: 3,
  /** TDX, Turin and VLEK are accepted, and collateral must be current (ADR 0049). */
  moreHardware: 3,

  // Version 4
  /** A task's record names the Vaults of its domain that it did not ask (ADR 0057). */
  leftOutVaults: 4,
  /** A result holds the 95 % interval of each quantile (ADR 0057). */
  quantileRanges: 4,
  /** A Vault's offer says which of the submitters' own programs it allows (ADR 0057). */
  offeredPrograms: 4,
  /** A Vault's offer says which days its records cover (ADR 0065). */
  offeredPeriod: 4,
  /** A receipt is a duplicate only within one enterprise (ADR 0043). */
  duplicatesPerEnterprise: 4,
  /** The evidence of a slice commits to the features that its Vault keeps (ADR 0062). */
  keptFeatureEvidence: 4,
  /** A task waits for its pods without using up its windows (ADR 0062). */
  waitingForPods: 4,
  /** An enterprise that is down is passed over as aggregator (ADR 0062). */
  liveAggregators: 4,
  /**
   * A Vault that does not answer a challenge loses its share of the fee, and the result stands (ADR
   * 0060).
   */
  forfeitedShares: 4,
  /** A review that has waited for the maximum time starts out of turn (ADR 0060). */
  reviewsOutOfTurn: 4,
  /** Time in which the masters are halted does not count against a review (ADR 0060). */
  reviewClock: 4,
  /** Missed reviews cost an enterprise one penalty a week at most (ADR 0060). */
  timeToRepairReviewers: 4,
  /** A task takes a thousand Vaults, each in a leaf of its own (ADR 0083). */
  wideTasks: 4,
  /** A task that has its quorum waits only a short grace for its other Vaults (ADR 0084). */
  graceBeyondQuorum: 4,
  /** A task that pays more accounts than a batch holds settles in several batches (ADR 0108). */
  settlementInInstallments: 4,
  /** A Task can carry a SQL report, and a catalogue can list values and mark keys (ADR 0064). */
  sqlReports: 4,
  /** A policy can accept Azure's confidential VMs, and name keys that AMD revoked (ADR 0089). */
  azureAndRevocations: 4,
  /** A question can match people across Vaults, by an identifier of the catalogue (ADR 0080). */
  joins: 4,
  /** A Task can choose its Vaults by name, label or size (ADR 0081). */
  chosenVaults: 4,
  /** The policy can say how many Vaults hold one person, apart from the places (ADR 0081). */
  vaultsPerPerson: 4,
  /** Vaults can add shares of the noise, where the policy says how many collude (ADR 0082). */
  sharedNoise: 4,
  /** Finished tasks leave the state after a retention time (ADR 0085). */
  forgetting: 4,

  // Version 5
  /**
   * An expensive SQL plan has a higher price, and one beyond a stated cost is refused (ADR 0100).
   */
  expensivePlans: 5,
  /** A plan can read several tables, and has operators that release 4 lacks (ADR 0110). */
  widerPlans: 5,
  /** A comparison of a person's own days hands the bounds of one on to the other (ADR 0111). */
  dayGaps: 5,
  /** A batch has no more transfers than Aptos executes in one transaction (ADR 0108). */
  batchesFitAptos: 5,
  /** A submitter's enterprise is on its side, and a training's operators observe (ADR 0104). */
  submittersSide: 5,
  /** Each Vault of a join binds its noise to the rows of all sides (ADR 0103). */
  boundJoins: 5,
  /** A Vault's offer shows each submitter its own rule (ADR 0119). */
  sealedRules: 5,
  /** A task waits for the owners who must approve it, before it is resolved (ADR 0123). */
  waitingForOwners: 5,
  /** A Vault can find the tasks that ended or went on without its answer (ADR 0123). */
  missedTasks: 5,
  /** A change of the policy can also close the epoch. */
  closingProposals: 5,
  /** A policy can state one privacy limit for a year (ADR 0101). */
  yearlyLimits: 5,
  /** A submitter's share of a budget runs from one replenishment to the next (ADR 0102). */
  lastingShares: 5,
  /** A task that its submitter cuts short pays for each Vault whose budget it spent (ADR 0102). */
  paidCancellation: 5,
  /** One change sets a whole table, with its own names and the usual types (ADR 0109). */
  tables: 5,
  /** A Vault's offer can say which fields it has. */
  offeredFields: 5,
  /** An audience or a model can take its people from SQL, one row for each (ADR 0124). */
  sqlRows: 5,

  // Version 6
  /** A person with more than `RECORD_CAP` records in a task's tables adds nothing (ADR 0131). */
  recordCap: 6,
  /** A yearly limit can carry unused quarters over, or hand out the year at once (ADR 0101). */
  budgetSchedules: 6,
  /** Tables have keys and links, some have no people, and columns have any script (ADR 0133). */
  links: 6,
  /** A table can say that a column is never NULL. */
  notNull: 6,
  /** A proposal tells voters which identifiers a table only inherits. */
  inheritedIdentifiers: 6,
  /** An actor amends its users and its chips, and a user's name can end in `*` (ADR 0046). */
  amendments: 6,
  /** A fit can adjust hazard ratios for other columns (ADR 0122). */
  coxModels: 6,
  /** A plan can split free text, and replace parts of it. */
  textEdits: 6,
  /** A product compares values of any type, and a row number can bound its pairs (ADR 0110). */
  productsOnValues: 6,
  /** A genesis can name the profile `pilot`, whose tasks are free and can't be challenged. */
  pilots: 6,
  /** A Vault's offer can keep the other parties to a join from hosting its joiner. */
  neutralHosts: 6,

  // Version 7
  /** A table may declare the most rows of one person that answers count. */
  rowLimits: 7,
  /** All slices read links as row numbers, so Vaults may send them so. */
  numberedLinks: 7,
  /** A table without people may limit a link's matches, and a plan may then read each of them. */
  bridges: 7,
  /** A plan may read free text as a number. */
  textNumbers: 7,
  /** A join may carry timestamps out of their Vaults, and compute with them. */
  joinedTimestamps: 7,
  /** An absent Vault reports that it is back, without waiting for a task. */
  returningVaults: 7,
  /** A training waits out an outage, and repeats the round that it interrupted. */
  repeatedRounds: 7,
  /** A pilot's genesis may name no chain. Its tasks are completed as soon as they are verified. */
  chainless: 7,
  /** A vote can dismiss a submitter, or give it a new key. */
  submitterChanges: 7,
  /** A user that an amendment has removed can present no further amendment. */
  removedUsers: 7,
  /** The appointment of an agent can revoke TLS certificates. */
  revokedCertificates: 7,
  /** A Vault's offer and its answers name the columns that it does not supply. */
  unsuppliedColumns: 7,
  /** A task that refusals end does not blame the Vaults that still had time to answer. */
  pendingVaultsUnnamed: 7,
  /** A regression can weight people, and have a formula or a count as its label. */
  weightedFits: 7,

  // Version 8
  /** A report can release what clipping took from each cell of a sum. */
  cellLosses: 8,
  /** A policy can have a payout period, whose pots become one root for each Vault. */
  payoutPeriods: 8,
  /** A study's comparison also counts the people whom it leaves out. */
  leftOutCounts: 8,
  /** A policy can limit how many of a person's receipts are rewarded in a week. */
  weeklyRewards: 8,
  /** Masters roll expired roots of dividends over, and record how far that has come. */
  rollOvers: 8,
  /** A column may keep its database's type, collation and time zone, and list the empty text. */
  declaredTypes: 8,
  /** A policy can demand a firmware version and mitigation bits of each AMD processor. */
  amdProcessors: 8,
  /** A TDX quote can have a body of type 4. */
  extendedQuotes: 8,
  /** A column may name its common values, the period of its dates, or that it is long or a key. */
  columnHints: 8,
  /** A weighted fit can measure each term's bias, and spare a label that is mostly zero. */
  revisedFits: 8,
  /** A submitter of the genesis still uses its enterprise's share after amending its users. */
  lastingAffiliations: 8,

  // Version 9
  /** One batch holds a Vault's parse tasks of several minutes, from all of its readers. */
  largeParseBatches: 9,
  /** A submitter who may become a debtor shares no batch with another (P3). */
  debtorsSettleApart: 9,
  /** A root of dividends is decided only once the batches that pay for it have landed (K6). */
  rootsFollowBatches: 9,
  /** In a group founded with it, a missed review raises penalties for only 90 days (G3). */
  absencesExpire: 9,
  /** Masters can run in separate clusters, each of which is the home of some namespaces. */
  homes: 9,
  /** A fit can be a predictor, which reads raw columns and any kind of label. */
  predictors: 9,
  /** A nonce can ask that a rejection for the escrow uses it up (N5). */
  singleTryNonces: 9,

  // Version 10
  /** A Vault that begins to follow only every nth replenishment gets the next nth one (C5). */
  followedReplenishments: 10,
  /** A table may declare that no two subjects of a Vault share an identifier. */
  unsharedIdentifiers: 10,
  /** A join can release what clipping took from each cell of a sum. */
  joinedLosses: 10,
  /** A statement of SQL can group by more than four expressions. */
  manyDimensions: 10,
  /** The joiner can put the rows of two relations together, for UNION ALL and FULL JOIN. */
  joinedUnions: 10,
  /** A SEV-SNP report can have version 6, and none counts that comes from a Venice. */
  reportsOfVersion6: 10,
  /** A TDX quote's reserved attributes must be zero, and Intel must know its present TCB too. */
  strictQuotes: 10,
  /** A vote on an actor's homes applies with its second yes, and not at the epoch's end (G5). */
  immediateActorHomes: 10,
  /** A plan of SQL can read a canonical attribute that is directly queryable. */
  directColumns: 10,
  /** The refusals that the state keeps advise `account deposit` and `account stake`, by these names. */
  accountAdvice: 10,

  // Version 11
  /** A join's numbers have the range of a report's, and its joiner orders Vaults' names like other texts. */
  revisedJoins: 11,
} as const;
export type ProtocolFeature = keyof typeof INTRODUCED_IN;

/** A group below this version starts no Task until it has stepped up. */
export const OLDEST_SERVED_PROTOCOL = 10;
/** The rules of this and all earlier versions are the generated module in `rules/legacy`. */
export const LAST_FROZEN_PROTOCOL = 10;
/**
 * A bundler's `define` raises this number for a build under test, which then has the newest rules.
 */
export const NEWEST_PROTOCOL: number = typeof SCS_NEWEST_PROTOCOL === 'number' ? SCS_NEWEST_PROTOCOL : 11;

/** For code that holds a version, such as an envelope's. The rules ask `has(state, feature)`. */
export const versionHas = (version: number | bigint, feature: ProtocolFeature): boolean =>
  version >= INTRODUCED_IN[feature];
