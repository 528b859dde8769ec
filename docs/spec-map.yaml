# What each rule of SCP says, where it lives, and which test names it. `make generate` writes
# `docs/reference/protocol.md` from this file, and `protocol/scripts/check-spec-map.ts` checks every line.
#
#   says      the rule, in one or two sentences
#   code      file#symbol that holds the rule
#   test      file that names the rule's number
#   missing   what of the rule is not built
#   pending   the rule is not built; the sentence says what stands in its place
#
# The keys are all the rules there are.

N1:
  says: >-
    Three masters run admission, settlement and governance. A decision needs two of them, so one
    master may be away or lie.
  code:
    - operator/src/master/log/anchored-log.ts#AnchoredLog
    - operator/src/master/log/blocks/validate-block.ts#validateBlock
    - operator/src/master/witness.ts#createWitness
  test:
    - operator/src/master/log/anchored-log.test.ts
    - test/integration/agreement.long.test.ts
    - operator/src/master/lying-proposer.test.ts
    - test/group/master-links.test.ts
    - test/e2e/runbooks.long.test.ts
    - protocol/src/rules/lying-proposer.test.ts
N2:
  says: >-
    The settlement chain orders the masters' log. Its register takes one block at each height: the
    first one that two masters have signed. A pilot without a chain keeps that register in the
    masters' cluster.
  code:
    - operator/src/master/log/cluster-register/cluster-register.ts#ClusterRegister
    - contracts/order/sources/order.move#anchor
    - protocol/src/log/anchor.ts#anchorMessage
    - operator/src/master/log/register-watch.ts#RegisterWatch
  test:
    - contracts/order/order.test.ts
    - operator/src/master/log/anchored-log.test.ts
    - operator/src/master/log/sync/sync-state.test.ts
    - operator/src/master/log/cluster-register/cluster-register.test.ts
    - test/integration/chainless.long.test.ts
N3:
  says: >-
    An enterprise is an approved member that runs Vaults and has the policy's stake bonded; the
    Vaults of any other enterprise serve no task. An enterprise whose Vaults answer strangers' tasks
    earns credits against its own fees.
  code:
    - protocol/src/rules/resolution/vault-selection.ts#selectVaults
    - protocol/src/rules/members/register-vault.ts#registerVault
    - protocol/src/rules/members/agents.ts#appointAgent
    - protocol/src/rules/members/joining.ts#admitEnterprise
    - protocol/src/rules/members/leaving.ts#finishDepartures
    - protocol/src/rules/members/active-enterprise.ts#isActiveEnterprise
    - protocol/src/rules/settlement/credits.ts#earnedCredits
  test:
    - protocol/src/rules/resolution/vault-selection.test.ts
    - protocol/src/rules/members/register-vault.test.ts
    - protocol/src/rules/members/agents.test.ts
    - protocol/src/rules/challenges/offences.test.ts
    - protocol/src/rules/settlement/credits.test.ts
    - protocol/src/economy/economics-rewards.test.ts
    - protocol/src/rules/members/joining.test.ts
    - test/integration/joining.long.test.ts
N4:
  says: >-
    People take part without running a node: producers, whose data earn, and submitters, who ask.
    They register themselves with their own keys, at a limited rate. A vote dismisses a submitter or
    gives it a new key, which inherits its spent share, and which each Vault's owner must accept.
  code:
    - protocol/src/rules/members/submitters.ts#submitterKeyKind
    - protocol/src/rules/members/joining.ts#registerActor
    - operator/src/master/registrations.ts#reconcileRegistrations
  test:
    - protocol/src/rules/members/joining.test.ts
    - protocol/src/rules/members/submitters.test.ts
    - test/integration/joining.long.test.ts
N5:
  says: >-
    A Task carries a signature over its whole spec by the Aptos key of its submitter, and each
    signature serves once. The Kubernetes user only narrows who may present the Task, so an
    administrator of the cluster can spend nobody's escrow.
  code:
    - protocol/src/rules/admission/admission.ts#admissionRejection
    - protocol/src/task/authorization.ts#authorizationMessage
  test:
    - protocol/src/rules/admission/admission.test.ts
    - test/integration/charts/charts.test.ts
N6:
  says: >-
    The status of a custom resource shows what the masters' log says and decides nothing. It carries
    a certificate and a path into the certified state, and the masters repair a status that
    disagrees.
  code:
    - operator/src/master/projection/task-reconciler.ts#TaskReconciler
    - operator/src/master/projection/results/proof.ts#proofOf
    - operator/src/master/projection/failover-delay.ts#FailoverDelay
    - protocol/src/core/merkle.ts#verifyEntryPath
    - protocol/src/log/wide-task.ts#splitTask
    - protocol/src/log/task-leaf.ts#provenPieces
  test:
    - protocol/src/log/wide-task.test.ts
    - contracts/scs/tests/merkle_tests.move
    - operator/src/master/projection/failover-delay.test.ts
    - operator/src/master/settlement/effects.test.ts
N7:
  says: >-
    A master signs a proposed block only after it has stored the block and its own reading of
    cluster and chain bears the block out. It votes for a block once its own chain node shows that
    the register took it, and never for two blocks of one height.
  code:
    - operator/src/master/log/blocks/block-signer.ts#BlockSigner
    - operator/src/master/log/voting.ts#voteFor
    - operator/src/master/api/buffer-limit.ts#limitBufferedBytes
  test:
    - operator/src/master/log/anchored-log.test.ts
    - operator/src/master/log/sync/sync-state.test.ts
    - operator/src/master/api/buffer-limit.test.ts
    - operator/src/master/alerts.test.ts
    - test/integration/charts/chart-values.test.ts
N8:
  says: >-
    Each master has a chain node of its own. A master's signature for the register expires, and the
    master forgets such a block only when the chain has passed that time without taking it.
  code:
    - operator/src/master/log/cross-checked-register.ts#crossCheckedRegister
    - operator/src/master/log/storage/sqlite-disk.ts#openDisk
  test:
    - operator/src/master/log/cross-checked-register.test.ts
    - operator/src/master/log/storage/disk.test.ts
    - test/integration/charts/chart-values.test.ts
N9:
  says: >-
    While the chain is away, nothing is decided and nothing is lost. A new generation of masters
    continues the log from the last certified block; where too few masters are left, two of three
    offline recovery keys appoint it after a delay. In the contracts' second edition, nothing is
    decided meanwhile, and no masters' keys can stop that. In a pilot without a chain they appoint it at
    once, and may go back to any certified block.
  code:
    - contracts/order/sources/order.move#begin
    - operator/src/master/log/sync/sync-state.ts#syncStateOf
    - contracts/scs/sources/recovery.move#open
    - protocol/src/log/recovery.ts#recoveryMessage
    - protocol/src/log/succession.ts#applySuccession
    - packages/client/src/masters/recovery.ts#newClaim
  test:
    - contracts/order/order.test.ts
    - test/integration/agreement.long.test.ts
    - protocol/src/log/succession.test.ts
    - contracts/scs/tests/recovery_tests.move
    - test/integration/recover.long.test.ts
    - test/integration/chainless.long.test.ts
N10:
  says: >-
    No master holds another master's keys, volume or service account, and masters have no rights in
    an enterprise's namespace. There an agent that the enterprise installed acts on certified
    commands alone.
  code:
    - operator/src/agent/slices/decide-slice.ts#decideSlice
    - proto/src/tls/tls.ts#callerIdentity
  test:
    - operator/src/agent/slices/decide-slice.test.ts
    - test/integration/charts/charts.test.ts
    - proto/src/tls/tls.test.ts

N11:
  says: >-
    In a group with homes, each submitter's namespace belongs to one cluster. A command that stands
    for an object there needs the signature of a master of that cluster, and silence deletes
    nothing. An actor's key works only in the homes that it has chosen. A new task's ID names its
    namespace.
  code:
    - protocol/src/rules/homes/vouchers.ts#voucherFault
    - protocol/src/task/task-id.ts#taggedTaskId
    - operator/src/master/homes/own-home.ts#OwnHome
  test:
    - protocol/src/rules/homes/homes.test.ts
    - operator/src/master/homes/lying-home.test.ts
    - operator/src/master/homes/foreign-tasks.test.ts

N12:
  says: >-
    Each Kubernetes user has a rate limit for tasks without a result, and so has each namespace in a
    group with homes. Each master and member has one for statements that cost nothing.
  code:
    - operator/src/master/sender-limits.ts#SenderLimits
    - protocol/src/rules/homes/limits.ts#homeLimitFault
    - protocol/src/rules/homes/limits.ts#limitOffers
  test:
    - operator/src/master/sender-limits.test.ts
    - protocol/src/rules/homes/homes.test.ts

T1:
  says: >-
    A task has one of four classes: `parse` interprets one record, `query` counts and measures over
    several Vaults, `compute` runs a bounded program, and `train` trains a model in rounds. A query
    or a program may select an audience, and a program may leave features for later tasks. Both stay
    in each Vault until they expire.
  code:
    - protocol/src/rules/spec-query/query-plan.ts#resolveQuery
    - protocol/src/rules/resolution/compute-plan.ts#resolveCompute
    - vault/src/receipts/receipts.ts#Receipts
    - vault/src/store/snapshots/features.ts#addFeatureValues
    - executor/src/jobs.ts#jobOf
    - vault/src/store/audiences.ts#addMembers
    - vault/src/activation/activate.ts#activate
  test:
    - executor/src/audience.test.ts
    - enclave-sidecar/src/enclave.test.ts
    - vault/src/activation/activate.test.ts
    - protocol/src/rules/resolution/compute.test.ts
    - test/integration/slices/compute-in-vault.long.test.ts
    - vault/src/receipts/receipts.test.ts
    - test/integration/slices/reader-slice.long.test.ts
T2:
  says: >-
    A task moves forward through `accepted`, `resolving`, `dispatched`, `verifying`,
    `awaiting_settlement` and `completed`. It skips no state.
  code:
    - protocol/src/rules/common/lifecycle.ts#transitions
  test:
    - protocol/src/rules/common/lifecycle.test.ts
    - protocol/src/rules/apply.test.ts
T3:
  says: >-
    A task leaves this path only where the table of transitions allows it: to `rejected`, to
    `timed_out`, or to `challenged` and back. Signed evidence that contradicts what was decided
    opens a challenge by the masters.
  code:
    - protocol/src/rules/common/lifecycle.ts#transitions
    - protocol/src/rules/tick.ts#tick
  test:
    - protocol/src/rules/common/lifecycle.test.ts
    - protocol/src/rules/execution/stages.test.ts
    - protocol/src/rules/properties.test.ts
    - protocol/src/rules/challenges/challenges.test.ts
T4:
  says: >-
    A task that is completed, rejected or timed out stays so. Deleting a Task cancels it: no further
    output leaves a Vault, and the submitter pays for each Vault whose budget was spent.
  code:
    - protocol/src/rules/admission/cancel.ts#cancelTask
  test:
    - protocol/src/rules/execution/stages.test.ts
    - vault/src/tasks/slice-life.test.ts
T5:
  says: >-
    The log orders all transitions, and the time of its blocks decides what is due. Log time never
    runs backwards, and a master signs a new block only if the block's time is close to the master's
    own clock.
  code:
    - protocol/src/rules/common/due-index.ts#addDue
    - protocol/src/rules/apply.ts#applyBlock
    - operator/src/master/log/time-fault.ts#timeFault
    - protocol/src/governance/policy.ts#Policy
  test:
    - protocol/src/rules/properties.test.ts
    - protocol/src/rules/apply.test.ts
    - operator/src/master/log/time-fault.test.ts
    - protocol/src/governance/policy.test.ts
T6:
  says: >-
    Each rejection has a stable code, such as `BudgetExhausted`, and a sentence that says what to
    change.
  code:
    - protocol/src/core/rejection.ts#explain
  test:
    - protocol/src/rules/admission/admission.test.ts
    - protocol/src/rules/spec-query/query-plan.test.ts
    - protocol/src/rules/resolution/vault-selection.test.ts
T7:
  says: >-
    The spec of a signed Task cannot be changed. A finished Task is deleted after its
    `ttlSecondsAfterFinished`, and the masters' log and archive keep the proof.
  code:
    - protocol/src/resources/definitions.ts#definitions
    - operator/src/master/log/storage/finished-records.ts#FinishedRecords
  test:
    - operator/src/master/log/storage/finished-records.test.ts
    - test/integration/charts/charts.test.ts
T8:
  says: >-
    The submitter gets the sealed result as soon as the command that fixes the charge is decided.
    Until the challenge window ends, the result is marked as provisional. A challenge that proves
    it wrong marks it as invalid, and one that goes unanswered marks it as unconfirmed.
  code:
    - protocol/src/rules/execution/aggregation.ts#aggregateEvidence
    - operator/src/master/projection/results/result-files.ts#resultFiles
  test:
    - protocol/src/rules/apply.test.ts
    - protocol/src/rules/challenges/challenges.test.ts
T9:
  says: >-
    Once the policy's retention time has passed, an epoch's finished tasks, batches and pots leave
    the state, and one root remains of them. Their records and proofs then come from the masters'
    archives. A forgotten task is never accepted or charged again, and its Task and its result stay
    until their owner deletes them.
  code:
    - protocol/src/rules/retention/forget.ts#forget
    - protocol/src/rules/retention/finished.ts#isForgettable
    - operator/src/master/forgetting/archive-batches.ts#ArchiveBatches
    - operator/src/master/forgetting/forgotten-tasks.ts#ForgottenTasks
  test:
    - operator/src/master/forgetting/forgetting.test.ts
    - test/integration/governance.long.test.ts
    - protocol/src/rules/retention/forget.test.ts

E1:
  says: >-
    The masters seal all that a task's run may rely on in one TaskEnvelope: the submitter, the
    usage, the resolved plan, the Vaults with their reservations, the quote, the deadline and the
    versions in force.
  code:
    - protocol/src/rules/execution/dispatch.ts#envelopeOf
  test:
    - protocol/src/rules/execution/stages.test.ts
    - protocol/src/task/envelope.test.ts
E2:
  says: >-
    Nobody changes an envelope. Each slice's evidence, each release statement and the task's settlement name
    the envelope by its digest.
  code:
    - protocol/src/task/envelope.ts#envelopeDigest
  test:
    - protocol/src/rules/execution/stages.test.ts
    - protocol/src/task/envelope.test.ts
E3:
  says: >-
    An envelope, certificate, leaf or claim has the same bytes in TypeScript and in Move. Golden
    vectors hold the two together.
  code:
    - protocol/src/task/envelope.ts#encodeEnvelope
    - protocol/src/economy/settlement-layout.ts#encodeBatch
  test:
    - protocol/src/vectors.test.ts
    - protocol/src/task/envelope.test.ts
    - contracts/scs/tests/merkle_tests.move
    - contracts/scs/tests/envelope_tests.move

S1:
  says: >-
    A canonical attribute says what a field of a record means. It belongs to one domain and goes
    through its life one step at a time; the digest of the whole catalogue is the semantic version.
    A table file sets a domain and its attributes in one change. A result names each Vault that does
    not supply one of its columns, and no cell's value decides that.
  code:
    - vault/src/tasks/supply.ts#unsuppliedFor
    - protocol/src/catalogue/tables/change.ts#withTable
    - packages/client/src/tables/table-file.ts#parseTableFile
    - protocol/src/catalogue/catalogue-change.ts#applyCatalogueChanges
    - protocol/src/catalogue/catalogue-problem.ts#catalogueFaults
    - protocol/src/rules/governance/catalogue-versions.ts#changeCatalogue
    - protocol/src/rules/resolution/derivation.ts#directPredicateOf
    - vault/src/masters/catalogues.ts#Catalogues
  test:
    - protocol/src/rules/governance/tables.test.ts
    - protocol/src/rules/governance/catalogue-versions.test.ts
    - protocol/src/rules/resolution/derivation.test.ts
    - operator/src/master/projection/cluster-objects.test.ts
    - vault/src/masters/catalogues.test.ts
    - cli/src/task/starter-catalogue.test.ts
S2:
  says: >-
    A query names query attributes, which derive from canonical attributes by a rule such as buckets
    or thresholds. A predicate that is finer than its attribute's granularity is refused.
    In a SQL report this holds for all conditions and cells of a statement together.
  code:
    - protocol/src/rules/resolution/derivation.ts#predicateOf
    - protocol/src/catalogue/semantic-hash.ts#hashGroup
    - executor/src/scan/hash-groups.ts#groupFunction
    - protocol/src/sql/granularity.ts#checkCuts
  test:
    - protocol/src/rules/resolution/derivation.test.ts
    - protocol/src/rules/spec-query/query-plan.test.ts
    - executor/src/scan/hash-groups.test.ts
    - protocol/src/sql/check/plan.test.ts
S3:
  says: >-
    A column that no canonical attribute takes up is a local attribute of its Vault. The enterprise
    may offer it for queries of that Vault alone, and two masters may make it canonical once Vaults
    of several enterprises report it.
  code:
    - vault/src/import/local-attributes.ts#localAttributes
    - protocol/src/rules/governance/catalogue-versions.ts#changeCatalogue
    - protocol/src/rules/members/own-attributes.ts#updateOwnAttributes
    - protocol/src/rules/spec-query/query-plan.ts#resolveQuery
    - vault/src/permissions/task-checks.ts#taskRefusal
  test:
    - vault/src/import/local-attributes.test.ts
    - vault/src/import/own-attributes.test.ts
    - vault/src/tasks/own-attributes.test.ts
    - protocol/src/rules/governance/catalogue-versions.test.ts
    - protocol/src/rules/members/own-attributes.test.ts
    - operator/src/agent/vaults/decide-vault.test.ts
    - operator/src/master/projection/cluster-objects.test.ts
    - packages/client/src/verify/verify-task.test.ts
S4:
  says: >-
    Domains form a tree, and a query uses the attributes of its own domain and of the domains above
    it. An attribute of another concrete domain needs a derivation that governance has approved.
    A report reads several tables of one Vault only if governance lets them go together.
  code:
    - protocol/src/rules/spec-query/query-plan.ts#resolveQuery
    - protocol/src/catalogue/catalogue.ts#lineageOf
    - protocol/src/catalogue/catalogue-change.ts#applyCatalogueChanges
    - vault/src/store/database/schema.ts#columnsOf
    - vault/src/store/snapshots/read-set.ts#readSetRowsSql
  test:
    - protocol/src/rules/resolution/several-tables.test.ts
    - protocol/src/rules/spec-query/query-plan.test.ts
    - protocol/src/rules/resolution/cross-domain.test.ts
    - vault/src/store/database/schema.test.ts
    - vault/src/store/snapshots/cross-domain.test.ts
    - vault/src/tasks/refuses-certified.test.ts
    - cli/src/task/starter-catalogue.test.ts
S5:
  says: >-
    A result leaves out each cell whose noisy count is too small: below the larger of the task's and
    the policy's minimum, times the number of Vaults that may hold one person. From protocol
    version 11 on, a SQL report also shows a cell if one of its noisy sums exceeds both that threshold
    times the sum's bound and three deviations of its noise. Fewer people can't reach such a sum without
    the noise. A percentile's bins and a search for keys show no cell in this way. A task whose cells
    are suppressed pays and spends like any other.
  code:
    - protocol/src/rules/spec-query/query-plan.ts#resolveQuery
    - enclave-sidecar/src/combine.ts#isSuppressed
    - protocol/src/plan/suppression.ts#shownReportNumbers
    - protocol/src/sql/mechanism.ts#suppressCells
  test:
    - protocol/src/plan/suppression.test.ts
    - protocol/src/rules/spec-query/query-plan.test.ts
    - enclave-sidecar/src/combine.test.ts
    - protocol/src/sql/mechanism.test.ts
S6:
  says: >-
    A query resolves to one plan with one digest. The plan follows from the query, the semantic
    version, the policy version and the epoch of admission, and from nothing else. Only its share of
    the noise follows from the Vaults that are asked (B9).
    A SQL report's signed terms hold a typed plan, which masters and Vaults check against the
    catalogue.
  code:
    - protocol/src/rules/spec-query/query-plan.ts#resolveQuery
    - protocol/src/rules/governance/catalogue-versions.ts#catalogueOf
    - protocol/src/plan/encoding.ts#planDigest
    - protocol/src/rules/resolution/sql-plan.ts#resolveSql
  test:
    - protocol/src/rules/resolution/derivation.test.ts
    - protocol/src/rules/governance/catalogue-versions.test.ts
    - packages/client/src/verify/verify-task.test.ts
    - protocol/src/rules/resolution/sql-plan.test.ts
S7:
  says: >-
    A deprecated attribute still resolves, with a warning. New tasks that use a retired or
    superseded attribute are refused with the name of its successor, while tasks admitted earlier go
    on.
  code:
    - protocol/src/rules/spec-query/query-plan.ts#resolveQuery
    - protocol/src/catalogue/catalogue-change.ts#applyCatalogueChanges
  test:
    - protocol/src/rules/spec-query/query-plan.test.ts
    - protocol/src/rules/governance/catalogue-versions.test.ts
S8:
  says: >-
    The groups of a result come from the catalogue's finite lists and never from the data, and empty
    cells get noise like all others. A subject enters at most `cellsPerSubject` cells, and the noise
    grows with that number.
    A SQL report lists its cells in its plan, and a subject may enter all of them.
  code:
    - protocol/src/rules/resolution/derivation.ts#groupOf
    - executor/src/kernel/query-cells.ts#addQuery
    - protocol/src/sql/check/plan.ts#checkPlan
  test:
    - protocol/src/rules/spec-query/query-plan.test.ts
    - executor/src/run-plan.test.ts
    - protocol/src/sql/check/plan.test.ts

C1:
  says: >-
    A record is used only if two parties have agreed: its Vault permits the actor, the usage and the
    task's class, and its subject has consented to the usage. A task may choose among the Vaults by
    name, label or size.
  code:
    - protocol/src/resources/vault-choice.ts#matchingVaults
    - vault/src/store/subjects/consents.ts#CONSENTING
    - protocol/src/rules/resolution/vault-selection.ts#selectVaults
    - vault/src/permissions/task-checks.ts#taskRefusal
  test:
    - protocol/src/rules/budget/consent.test.ts
    - protocol/src/rules/resolution/vault-selection.test.ts
    - vault/src/tasks/slice-life.test.ts
C2:
  says: >-
    A subject who revokes consent takes part in no new task, and leaves a running one unless the
    Vault has stored its output. The slice subtracts the subject's part before it adds noise.
    Released output stays as it is.
  code:
    - vault/src/store/tasks/attempts.ts#refreshReservation
    - vault/src/tasks/release.ts#storeAndRelease
    - enclave-sidecar/src/slice/ranges/count-snapshot.ts#subtractRevoked
    - vault/src/store/subjects/revocations.ts#RevocationHolds
  test:
    - protocol/src/rules/budget/consent.test.ts
    - vault/src/tasks/slice-life.test.ts
    - vault/src/store/subjects/revocation-race.test.ts
    - vault/src/grpc-server.test.ts
    - enclave-sidecar/src/enclave.test.ts
C3:
  says: >-
    Consents never leave the Vault. Envelope and evidence hold a commitment that ties a task to the
    consents it relied on and hides them. No commitment repeats.
  code:
    - protocol/src/task/evidence.ts#commit
    - protocol/src/task/slice-messages.ts#consentCommitment
    - protocol/src/rules/execution/dispatch.ts#envelopeOf
  test:
    - protocol/src/rules/execution/stages.test.ts
C4:
  says: >-
    Where no consent is recorded, there is none. A source's legal basis covers nobody who objects to a usage or
    was erased. Subjects can see what a Vault holds about them and
    who used it, grant and revoke consent, export their data and erase it; erasure gives nobody a
    fresh budget.
  code:
    - vault/src/store/subjects/standing.ts#standingOf
    - vault/src/store/subjects/consents.ts#CONSENTING
    - vault/src/store/personal-data/erase.ts#eraseSubject
    - vault/src/import/delivery/records.ts#loadRecords
    - vault/src/store/subjects/documents.ts#openDocument
    - vault/src/rights/server.ts#startRights
  test:
    - protocol/src/rules/budget/consent.test.ts
    - vault/src/store/subjects/standing.test.ts
    - test/privacy/consent/who-counts.test.ts
    - vault/src/import/come-back.test.ts
    - vault/src/store/subjects/spellings.test.ts
    - vault/src/store/subjects/naming.test.ts
    - vault/src/import/delivery/consents.test.ts
    - vault/src/store/vault-store.test.ts
    - vault/src/store/snapshots/snapshots.test.ts
    - vault/src/store/subjects/documents.test.ts
    - vault/src/rights/server.test.ts
    - test/integration/person/rights-page.long.test.ts
C5:
  says: >-
    The enterprise has the last word over its data. Its Vault refuses a task that the masters have
    certified if the Vault's own manifest does not allow the actor, the usage, the enclave or the
    amount. A submitter's rule can also limit tables, columns and its share of the budget, and can
    require that the owners approve each statement. A task then waits for them before it is resolved,
    and holds no fee and no budget. An approved study's tasks stay within the total that was approved.
    No vote widens the tables, the privacy limit or the enclave images that the owner has accepted.
  code:
    - vault/src/store/budget/study-totals.ts#studyProblem
    - vault/src/permissions/declared-access.ts#DeclaredAccess
    - vault/src/permissions/accepted-terms.ts#AcceptedTerms
    - vault/src/permissions/live-manifest.ts#LiveManifest
    - protocol/src/rules/members/register-vault.ts#registerVault
    - vault/src/permissions/task-checks.ts#taskRefusal
    - vault/src/store/budget/quotas.ts#quotaProblem
    - protocol/src/rules/permissions/submitter-rule.ts#ruleRefusal
    - protocol/src/rules/permissions/requests.ts#isCovered
    - protocol/src/rules/permissions/hold.ts#heldTask
  test:
    - protocol/src/rules/permissions/hold.test.ts
    - protocol/src/rules/members/register-vault.test.ts
    - vault/src/tasks/slice-life.test.ts
    - vault/src/tasks/refuses-certified.test.ts
    - vault/src/store/budget/quotas.test.ts
    - vault/src/store/journaling/journal-copy.test.ts
    - executor/src/ruled-columns.test.ts
    - vault/src/permissions/declared-access.test.ts
    - vault/src/permissions/live-manifest.test.ts

B1:
  says: >-
    A person has one privacy budget for each usage, over all Vaults and domains together. Each
    domain has a fixed number of places for Vaults, and each Vault that serves the usage holds an
    equal part of the person's budget. If the policy says that a person is in at most m Vaults, each
    holds the budget divided by m, and the budget holds for any m of them. If the policy states a
    yearly limit, the budgets follow from it, and only a demo may exceed the ceiling.
  code:
    - protocol/src/governance/yearly-limit.ts#periodLimits
    - protocol/src/governance/yearly-limit.ts#ceilingProblem
    - protocol/src/rules/budget/schedule.ts#withOpenLimits
    - protocol/src/governance/policy.ts#overlapOf
    - protocol/src/rules/budget/vault-share.ts#budgetShareOfVault
    - protocol/src/rules/budget/odometer.ts#vaultLimit
    - protocol/src/rules/budget/odometer.ts#subjectLimit
    - protocol/src/rules/members/register-vault.ts#registerVault
    - protocol/src/rules/budget/slots.ts#slotFault
    - protocol/src/rules/members/remove-vault.ts#removeVault
    - operator/src/agent/vaults/deleted-vaults.ts#deregisterDeletedVaults
  test:
    - protocol/src/rules/budget/total-loss.long.test.ts
    - protocol/src/rules/budget/vault-share.test.ts
    - protocol/src/rules/budget/schedule.test.ts
    - protocol/src/rules/resolution/vault-selection.test.ts
    - protocol/src/rules/budget/odometer.test.ts
    - protocol/src/rules/members/register-vault.test.ts
    - protocol/src/rules/budget/slots.test.ts
    - operator/src/agent/vaults/deleted-vaults.test.ts
B2:
  says: >-
    A task reserves budget before it runs. The reservation is spent when the Vault's output leaves,
    or when an enclave may have read the data, and goes back otherwise; spent budget returns only at
    the end of an epoch, and under a yearly limit only when a quarter begins, or with a schedule a year.
  code:
    - protocol/src/rules/budget/odometer.ts#settleOdometers
    - protocol/src/rules/budget/replenishment.ts#replenishDue
    - vault/src/store/tasks/task-steps.ts#reserveTask
    - vault/src/store/budget/replenish.ts#replenish
  test:
    - protocol/src/rules/budget/total-loss.long.test.ts
    - protocol/src/rules/resolution/vault-selection.test.ts
    - protocol/src/testing/economy/ledger.test.ts
    - protocol/src/rules/budget/replenishment.test.ts
    - vault/src/store/budget/replenish.test.ts
    - vault/src/crash.test.ts
B3:
  says: >-
    A Vault first stores the sealed output of a slice together with its evidence, and sends the
    masters a signed release statement. The first byte leaves only after the masters have decided that
    statement.
  code:
    - protocol/src/rules/execution/release.ts#releaseSlice
    - vault/src/tasks/release.ts#storeAndRelease
  test:
    - protocol/src/rules/execution/stages.test.ts
    - vault/src/crash.test.ts
    - vault/src/tasks/slice-life.test.ts
B4:
  says: >-
    Every subject whose records could have changed a result pays for it, whether they matched or
    not. Subjects without consent or budget are left out silently, and refusals, quotes and dry runs
    follow from public figures alone. One submitter's side may use only its share of a Vault's budget,
    until that budget returns. The executor holds each answer until a time that follows from the
    plan's counted steps, from padded sizes and from the machine's speed. No value changes those steps
    or the kernel's memory. A person with more records than a public cap adds nothing, and a report
    counts such people with noise. A Vault suspends a submitter whose task fails on its records, or
    whose tasks overrun their CPU time, until an owner resumes it. One charge buys one computation,
    which the Vault journals beforehand and opens for at most five runs.
  code:
    - protocol/src/rules/budget/odometer.ts#headroomFor
    - vault/src/permissions/task-checks.ts#taskRefusal
    - protocol/src/core/size-class.ts#encodePadded
    - vault/src/tasks/reply-timing.ts#ReplyDelay
    - vault/src/store/suspensions.ts#Suspensions
    - vault/src/store/tasks/openings.ts#openTask
    - executor/src/scan/capacity.ts#capacityOf
    - executor/src/release-time.ts#beginHold
    - executor/src/kernel/person.ts#forOnePerson
  test:
    - protocol/src/rules/resolution/vault-selection.test.ts
    - protocol/src/rules/properties.test.ts
    - vault/src/tasks/slice-life.test.ts
    - vault/src/side-doors.test.ts
    - vault/src/tasks/reply-timing.test.ts
    - vault/src/store/suspensions.test.ts
    - vault/src/tasks/checks/reservation-check.test.ts
    - test/integration/suspensions.test.ts
    - vault/src/tasks/nothing-beyond-the-ledger.test.ts
    - protocol/src/core/size-class.test.ts
    - executor/src/same-work.test.ts
    - executor/src/release-time.test.ts
    - test/privacy/neighbours.test.ts
    - executor/src/kernel/wrong-operators.test.ts
    - test/privacy/random-plans.test.ts
    - test/privacy/text-channels.test.ts
B5:
  says: >-
    A subject's reserved and spent budget together never exceed the limit, in whatever order tasks,
    crashes and retries come. Charges are rounded up.
  code:
    - vault/src/store/tasks/task-steps.ts#reserveTask
    - protocol/src/rules/budget/odometer.ts#reserveOdometers
  test:
    - protocol/src/testing/economy/ledger.test.ts
    - protocol/src/rules/budget/budget-walk.test.ts
    - protocol/src/rules/properties.test.ts
    - vault/src/store/budget/budget-walk.test.ts
    - vault/src/store/writer.test.ts
    - vault/src/tasks/eight-tasks.test.ts
    - vault/src/crash.test.ts
B6:
  says: >-
    A Vault sends a released output again and never recomputes it. It draws the noise from a key
    of its own, the snapshot and the final list of eligible subjects, so that a slice that runs
    again gives the same bytes and costs nothing.
  code:
    - vault/src/tasks/noise-seed.ts#noiseSeed
    - protocol/src/plan/output-noise.ts#noiseOutput
  test:
    - protocol/src/privacy/laplace.test.ts
    - vault/src/tasks/slice-life.test.ts
    - vault/src/tasks/nothing-beyond-the-ledger.test.ts
    - enclave-sidecar/src/enclave.test.ts
B7:
  says: >-
    Counts and bounded sums get discrete Laplace noise, and vectors and the bins of a quantile get
    discrete Gaussian noise, after each subject's contribution has been clipped. The ledger adds up
    integer micro-rho, the unit of zero-concentrated differential privacy (zCDP).
    Each sum of a SQL report is such a vector, with a bound and a share of rho of its own.
  code:
    - protocol/src/privacy/laplace.ts#discreteLaplace
    - protocol/src/privacy/gaussian.ts#discreteGaussian
    - protocol/src/privacy/fast-gaussian.ts#fastGaussian
    - protocol/src/plan/programs/clipped-sum.ts#ClippedSum
    - protocol/src/privacy/histogram-quantile.ts#quantileOfHistogram
    - executor/src/kernel/query-cells.ts#addQuery
    - protocol/src/plan/output-noise.ts#noiseOutput
    - protocol/src/rules/resolution/measures.ts#measureOf
    - protocol/src/privacy/accounting.ts#epsilonOfRho
    - protocol/src/core/amounts.ts#rhoOfEpsilon
    - executor/src/kernel/statements.ts#addStatement
    - protocol/src/sql/mechanism.ts#addSqlNoise
  test:
    - protocol/src/privacy/laplace.test.ts
    - protocol/src/privacy/gaussian.test.ts
    - protocol/src/plan/output-noise.test.ts
    - executor/src/measures.test.ts
    - protocol/src/privacy/accounting.test.ts
    - protocol/src/privacy/privacy-audit.test.ts
    - test/privacy/exact/exact.test.ts
    - protocol/src/sql/mechanism.test.ts
    - executor/src/sql/report.test.ts
B8:
  says: >-
    A Vault keeps budgets, consents and erasures in one hash-chained journal, and a copy of each
    entry is stored outside its volume before the entry takes effect. A restored Vault serves
    nothing until it has caught up with that copy. The Vault's keys lie wrapped beside the copy, so
    it can be restored without a backup. It answers no task on a table whose imports it has lost,
    until they return or its owner waives them. It reports its journal's blinded head with each
    statement and at fixed times, and serves no task if its journal lacks the last reported head. A
    successor takes over a deleted Vault's journal.
  code:
    - vault/src/store/imports/lost-imports.ts#missingImports
    - vault/src/keys/spare-keys.ts#keepSpareKeys
    - protocol/src/rules/execution/journal.ts#journalFault
    - protocol/src/rules/execution/journal.ts#applyJournalReport
    - vault/src/masters/journal-reports.ts#reportJournal
    - vault/src/store/succession.ts#applySuccession
    - vault/src/store/journaling/table.ts#appendJournal
    - vault/src/store/journaling/sync.ts#catchUpWithCopy
    - vault/src/store/journaling/replay.ts#replay
    - vault/src/journal/folder-copy.ts#FolderCopy
    - vault/src/journal/bucket-copy.ts#BucketCopy
    - vault/src/backup/backup.ts#restoreBackup
    - vault/src/masters/rollback-check.ts#nextJournalHead
  test:
    - vault/src/import/missing.test.ts
    - vault/src/masters/rollback-check.test.ts
    - protocol/src/rules/members/register-vault.test.ts
    - protocol/src/rules/lying-proposer.test.ts
    - vault/src/store/journaling/journal-copy.test.ts
    - vault/src/store/beside-the-writer.test.ts
    - vault/src/backup/backup.test.ts
    - vault/src/open-vault.test.ts
    - vault/src/store/database/migration.test.ts
    - operator/src/agent/vaults/objects/vault-objects.test.ts
  missing: >-
    If the copy is set back together with the volume, the masters notice only what came before the
    Vault's last statement to them.
B9:
  says: >-
    Where policy and Vault allow it, a Vault adds only the share m/h of its variance, as discrete
    Gaussian noise. h is the task's quorum, less the asked Vaults of the submitter's side and of the t
    enterprises that have most. A training takes t as at least 1. Only one masked sum is opened, of at
    least the quorum. A Vault adds
    the whole where h is at most m, and for audiences, kept features and joins.
  code:
    - protocol/src/plan/shared-noise.ts#sharedNoiseOf
    - protocol/src/plan/shared-mechanism.ts#noiseOfVault
    - protocol/src/rules/resolution/shared-noise.ts#sharedNoiseProblem
    - protocol/src/rules/execution/mask-set.ts#withNewSet
    - enclave-sidecar/src/slice/aggregator-message.ts#buildAggregatorMessage
  test:
    - protocol/src/rules/resolution/shared-noise.test.ts
    - protocol/src/plan/shared-mechanism.test.ts
    - vault/src/tasks/refuses-certified.test.ts
    - test/privacy/shared-noise.test.ts

A1:
  says: >-
    Data of several Vaults is computed on in attested enclaves alone. The masters check each
    enclave's attestation before the enclave gets any data.
  code:
    - protocol/src/rules/execution/enclave-ready.ts#enclaveReady
    - protocol/src/attestation/verify-attestation.ts#attestationFault
  test:
    - protocol/src/attestation/verify-attestation.test.ts
    - protocol/src/rules/lying-proposer.test.ts
A2:
  says: >-
    A slice is a pod beside its Vault, with a sidecar that holds the keys. The Vault gives a sidecar
    that it has verified a sealed snapshot of a domain's records, and the list of eligible subjects.
    The slice drops all other subjects' records before any expression or module sees them. Filters,
    groups, clipping and noise are applied inside the slice.
  code:
    - protocol/src/attestation/verify-attestation.ts#attestationFault
    - vault/src/tasks/open-slice.ts#openSlice
    - vault/src/store/snapshots/snapshots.ts#Snapshots
    - cli/src/source/rebuild.ts#rebuildProblem
    - enclave-sidecar/src/slice/ranges/fetch-range.ts#RangeFetcher
    - enclave-sidecar/src/slice/helper.ts#runHelper
    - enclave-sidecar/src/warm/turns.ts#Turns
    - executor/src/warm-work.ts#workInWarmPod
    - packages/runtime/src/fresh-process.ts#FreshProcesses
  test:
    - enclave-sidecar/src/warm/turns.test.ts
    - vault/src/store/snapshots/snapshots.test.ts
    - vault/src/store/snapshots/compaction-crash.long.test.ts
    - executor/src/warm-work.test.ts
    - packages/runtime/src/fresh-process.test.ts
    - protocol/src/attestation/verify-attestation.test.ts
    - enclave-sidecar/src/enclave.test.ts
    - vault/src/tasks/slice-life.test.ts
    - operator/src/agent/slices/decide-slice.test.ts
  missing: >-
    No slice has run on SEV-SNP or TDX hardware; the verifier has seen published reports of both.
A3:
  says: >-
    The evidence of a slice names the envelope, the attestation and the program, and commits to the
    input and the output. It contains no record, no subject and no count.
  code:
    - protocol/src/task/evidence.ts#SliceEvidence
    - protocol/src/rules/execution/aggregation.ts#aggregateEvidence
  test:
    - protocol/src/rules/lying-proposer.test.ts
A4:
  says: >-
    A simulated enclave takes the place of hardware for development. The genesis file decides for
    good whether a group uses simulated enclaves, and every certificate names that file's digest.
    It may also name the profile `pilot`. Each Vault then trusts no attestation, runs only plans that
    get its whole noise, and counts the yearly limit, submitters' shares and each task's lifetime by
    its own clock. A pilot may name no chain; its tasks are then completed once they are verified.
  code:
    - protocol/src/rules/settlement/chainless.ts#completeAtOnce
    - vault/src/permissions/pilot.ts#pilotRefusal
    - vault/src/tasks/expiry.ts#endExpiredTasks
    - protocol/src/attestation/simulated-enclave.ts#attest
    - protocol/src/attestation/verify-attestation.ts#attestationFault
  test:
    - protocol/src/attestation/verify-attestation.test.ts
    - test/privacy/pilot.test.ts
    - vault/src/tasks/own-clock.test.ts
A5:
  says: >-
    Each master verifies attestations and evidence by itself, down to the hardware vendor's root
    certificate. The command carries everything that the check needs, so a replay reaches the same
    answer.
  code:
    - protocol/src/rules/execution/aggregation.ts#aggregateEvidence
    - protocol/src/attestation/snp-certificates.ts#snpCertificateProblem
    - protocol/src/attestation/tdx-guest.ts#tdxGuest
    - protocol/src/attestation/tdx-collateral.ts#collateralProblem
    - protocol/src/attestation/azure-guest.ts#azureGuest
  test:
    - protocol/src/attestation/azure-guest.test.ts
    - protocol/src/attestation/tdx-guest.test.ts
    - protocol/src/rules/execution/on-hardware.test.ts
    - protocol/src/rules/resolution/width.test.ts
    - protocol/src/rules/lying-proposer.test.ts
    - protocol/src/attestation/verify-attestation.test.ts
    - protocol/src/rules/common/enclave-record.test.ts

M1:
  says: >-
    A task over several Vaults runs as one slice beside each Vault, independently of the others. A
    large slice may have attested helpers, and gives the same output with any number of them. An
    aggregator in an enclave adds up what the slices give.
  code:
    - operator/src/agent/slices/decide-slice.ts#decideSlice
    - enclave-sidecar/src/slice/ranges/tally.ts#Tally
    - enclave-sidecar/src/aggregator/aggregator.ts#runAggregator
  test:
    - operator/src/agent/slices/decide-slice.test.ts
    - enclave-sidecar/src/enclave.test.ts
    - test/integration/slices/slice-ranges.test.ts
M2:
  says: >-
    Neither the submitter nor the enterprise that it belongs to aggregates its task. The aggregator signs
    evidence that ties the result to the outputs that the Vaults released.
  code:
    - protocol/src/governance/side.ts#sideOf
    - protocol/src/rules/execution/dispatch.ts#rankAggregators
    - protocol/src/rules/execution/aggregation.ts#aggregateEvidence
  test:
    - protocol/src/governance/side.test.ts
    - protocol/src/rules/execution/stages.test.ts
    - protocol/src/rules/lying-proposer.test.ts
M3:
  says: >-
    The aggregator adds up masked outputs and sees none of them alone. Homomorphic commitments let
    anyone check that the sum is right, and the result proves to the submitter each count and sum
    that it shows. A slice that is silent or sends something else is left out unpaid, as long as no
    sum with it can be opened.
  code:
    - protocol/src/task/masked-sums/masking.ts#maskOutput
    - protocol/src/task/masked-sums/add-masked.ts#addMasked
    - protocol/src/task/masked-sums/public-check.ts#masksProblem
    - protocol/src/task/masked-sums/opening.ts#verifyOpening
    - protocol/src/rules/execution/mask-set.ts#withNewSet
    - protocol/src/rules/execution/set-report.ts#reportOnSet
  test:
    - protocol/src/task/masked-sums/add-masked.test.ts
    - protocol/src/task/masked-sums/opening.test.ts
    - protocol/src/rules/execution/mask-set.test.ts
    - enclave-sidecar/src/aggregator/masked-sum.test.ts
    - packages/client/src/verify/verify-task.test.ts
M4:
  says: >-
    A stage ends when all Vaults asked have answered, or at its deadline with at least the quorum.
    Once the quorum has answered, the others get only a short grace.
    If an aggregator does not deliver in time, the next one of the envelope's list takes over.
    A slice's or an aggregator's time counts from its enclave's attestation, and an enterprise that
    is down gets no turn while another is up. A Vault that missed a task is still asked, and reports
    when it is back.
  code:
    - protocol/src/rules/execution/dispatch.ts#proceedToDispatch
    - protocol/src/rules/execution/grace.ts#withGrace
    - protocol/src/rules/execution/release.ts#fixSurvivors
    - protocol/src/rules/execution/aggregator-turns.ts#nextAggregator
    - protocol/src/rules/execution/slice-window.ts#withFreshWindow
    - protocol/src/rules/challenges/outages.ts#enterprisesDown
    - protocol/src/rules/execution/absent-vaults.ts#waitsForAnswers
    - protocol/src/rules/execution/vault-return.ts#applyVaultReturn
    - protocol/src/rules/members/remove-vault.ts#removeVault
  test:
    - protocol/src/rules/execution/stages.test.ts
    - protocol/src/rules/lying-proposer.test.ts
    - protocol/src/rules/execution/absent-vaults.test.ts
    - protocol/src/rules/execution/grace.test.ts
    - protocol/src/rules/execution/waiting-for-pods.test.ts
    - protocol/src/rules/members/remove-vault.test.ts
M5:
  says: >-
    The result is sealed to the submitter's key. Nobody else can read it, the masters included.
    To prove it false, the submitter may disclose one result to them (H3).
  code:
    - proto/src/sealing.ts#seal
    - packages/client/src/result/open-result.ts#openResult
  test:
    - proto/src/sealing.test.ts
    - enclave-sidecar/src/enclave.test.ts
    - packages/client/src/result/open-result.test.ts

J1:
  says: >-
    A join names two to eight Vaults, each on one side, and all of them must deliver. It gives noised
    totals, and never an audience or kept features. Two domains are joined only by an identifier that
    governance has approved for them.
  code:
    - protocol/src/rules/joins/join-plan.ts#withJoin
    - protocol/src/rules/joins/join-plan.ts#joinSpecProblem
  test:
    - protocol/src/rules/joins/joins.test.ts
J2:
  says: >-
    Every Vault of a join lists the identifier, all other Vaults, and the host of the joiner. It can
    withdraw until all have released. A subject takes part only with consent to matching.
  code:
    - protocol/src/rules/joins/join-vaults.ts#selectJoinedVaults
    - protocol/src/rules/joins/withdrawal.ts#endWithdrawnJoins
    - protocol/src/resources/matching.ts#matchingRefusal
    - vault/src/permissions/task-checks.ts#joinRefusal
    - vault/src/tasks/bind-join.ts#bindJoin
  test:
    - vault/src/tasks/bind-join.test.ts
    - protocol/src/rules/joins/joins.test.ts
    - vault/src/tasks/joins.test.ts
J3:
  says: >-
    Once all Vaults have released, their slices seal padded rows to an attested joiner, under pseudonyms
    whose key only they know. The joiner's memory accesses and messages follow from public sizes. Each
    task has a key of its own.
  code:
    - protocol/src/task/join.ts#joinSetOf
    - protocol/src/sql/join/circuit.ts#circuitOf
    - enclave-sidecar/src/join/pseudonyms.ts#pseudonymousRanges
    - enclave-sidecar/src/join/oblivious/oblivious-join.ts#ObliviousJoin
  test:
    - test/sql/joins/meaning.test.ts
    - enclave-sidecar/src/join/oblivious/oblivious.test.ts
    - enclave-sidecar/src/join/joiner.test.ts
    - protocol/src/rules/joins/joins.test.ts
J4:
  says: >-
    A Vault's release statement commits to its rows, and the joiner's evidence to the result. The result rests on
    attestation alone. A challenge replays all slices and the joiner, at another host if there is one.
  code:
    - protocol/src/task/join.ts#joinedResult
    - protocol/src/rules/joins/join-reviews.ts#joinStep
    - packages/client/src/verify/join.ts#joinChecks
    - enclave-sidecar/src/join/join-review.ts#runJoinReview
  test:
    - enclave-sidecar/src/join/joiner.test.ts
    - protocol/src/rules/joins/join-reviews.test.ts
J5:
  says: >-
    Each Vault of a join adds a whole portion of noise. Every eligible subject pays and earns, matched or
    not, so no price, refusal or dividend tells who or how many matched.
  code:
    - protocol/src/plan/plan.ts#planOfVault
    - protocol/src/sql/join/sensitivity.ts#noiseFactor
    - enclave-sidecar/src/join/join-sides.ts#joinSides
    - vault/src/store/tasks/attempts.ts#eligibleFor
  test:
    - protocol/src/sql/join/circuit.test.ts
    - protocol/src/sql/join/sensitivity.test.ts
    - test/privacy/joins/joins.long.test.ts
    - test/privacy/joins/join-probe.long.test.ts
    - protocol/src/rules/joins/joins.test.ts
    - vault/src/store/subjects/matching.test.ts
J6:
  says: >-
    A join gives one answer. Each Vault lets its noise be added to one plan and one set of all sides' rows, and
    remembers which. The joiner gives no result and no finding for any other.
  code:
    - enclave-sidecar/src/join/binding.ts#bindingOf
    - enclave-sidecar/src/join/joiner.ts#joinSet
    - vault/src/tasks/bind-join.ts#bindJoin
    - vault/src/store/tasks/join-bindings.ts#bindOnce
  test:
    - enclave-sidecar/src/join/binding.test.ts
    - vault/src/tasks/bind-join.test.ts
    - vault/src/store/journaling/journal-copy.test.ts
I1:
  says: >-
    A training task has rounds, and each round has one slice for each Vault. Each of them is an
    object with its own life, evidence and settlement.
  code:
    - protocol/src/rules/execution/training.ts#nextRound
    - operator/src/master/projection/round-starter.ts#RoundStarter
  test:
    - protocol/src/rules/execution/training.test.ts
    - test/integration/training.long.test.ts
I2:
  says: >-
    A round starts only from the verified aggregate of the round before it. After the first, a round that
    an outage interrupts is repeated when its Vaults are back, and is charged again. Any other failed
    round ends the training task, and completed rounds stay settled. A training completes early, with the model so
    far, when its target is reached or its budget or time is used up.
  code:
    - protocol/src/rules/execution/training.ts#roundVerified
    - protocol/src/rules/execution/training.ts#roundFailed
    - protocol/src/rules/execution/interrupted-rounds.ts#waitToRepeat
    - enclave-sidecar/src/round.ts#outcomeOf
  test:
    - protocol/src/rules/execution/interrupted-rounds.test.ts
    - protocol/src/rules/execution/training.test.ts
    - enclave-sidecar/src/sealed-model.test.ts
    - test/integration/training.long.test.ts
I3:
  says: >-
    A training task may last several epochs. Each round settles in the epoch in which it is
    verified.
  code:
    - protocol/src/rules/execution/training.ts#beginRound
  test:
    - protocol/src/rules/execution/training.test.ts

H1:
  says: >-
    A challenge is opened and reviewed, and then confirmed or not. A confirmed challenge ends with a
    recorded penalty.
  code:
    - protocol/src/rules/challenges/lifecycle.ts#moveChallenge
    - operator/src/master/challenges/status.ts#challengeStatus
  test:
    - protocol/src/rules/challenges/challenges.test.ts
    - test/integration/challenges.long.test.ts
H2:
  says: >-
    Anyone may challenge a verified result, or one part of it, until the task's challenge window
    ends.
  code:
    - protocol/src/rules/challenges/open-challenge.ts#openChallenge
  test:
    - protocol/src/rules/challenges/challenges.test.ts
    - test/integration/challenges.long.test.ts
H3:
  says: >-
    A review repeats the disputed step in a fresh enclave, or checks the proof again, and two
    masters decide. Only a step that repeats to the same bytes can cost anybody their stake.
  code:
    - enclave-sidecar/src/slice/review.ts#runReview
    - proto/src/disclosure.ts#checkResult
    - protocol/src/rules/challenges/verdicts.ts#concludeChallenge
  test:
    - protocol/src/rules/challenges/challenges.test.ts
    - proto/src/disclosure.test.ts
    - test/integration/challenges.long.test.ts
H4:
  says: >-
    A challenger bonds SYM. The bond comes back with a share of the penalty if the challenge is
    confirmed, goes to the treasury if it is not, and is returned if nobody decides in time.
  code:
    - protocol/src/rules/challenges/bonds.ts#forfeitBond
  test:
    - protocol/src/rules/challenges/challenges.test.ts
H5:
  says: >-
    The inputs of a slice stay sealed until its challenge window ends. A party that cannot open its
    own commitment in time is at fault, and its share of the fee goes back to the submitter. Time in
    which the masters stand still does not count.
  code:
    - protocol/src/rules/challenges/reviews.ts#passReviewDeadlines
    - protocol/src/rules/settlement/fee-split.ts#feeSplitOf
    - vault/src/tasks/open-slice.ts#openSlice
  test:
    - protocol/src/rules/challenges/challenge-money.test.ts
    - protocol/src/rules/challenges/nothing-stuck.long.test.ts
    - contracts/decided-batches.long.test.ts
    - protocol/src/rules/challenges/challenges.test.ts
    - test/integration/challenges.long.test.ts

P1:
  says: >-
    Tasks whose challenge windows have ended settle together in numbered batches. A batch holds
    tasks of one epoch, and closes when it is full or its first task has waited long enough. A task
    that pays more accounts than a batch holds settles in several.
  code:
    - protocol/src/economy/settlement.ts#buildInstallments
    - protocol/src/rules/settlement/settle.ts#settleBatch
    - protocol/src/rules/settlement/settlement-queue.ts#nextPendingBatch
    - operator/src/master/projection/settlement-object.ts#settlementObject
  test:
    - protocol/src/rules/settlement/settle.test.ts
    - protocol/src/rules/properties.test.ts
    - operator/src/master/projection/cluster-objects.test.ts
    - contracts/decided-batches.long.test.ts
P2:
  says: >-
    A task completes when its settlement is final on the chain. A final settlement cannot be undone,
    and all rewards and payouts rest on it.
  code:
    - protocol/src/rules/settlement/chain-observed.ts#chainObserved
  test:
    - protocol/src/rules/settlement/settle.test.ts
P3:
  says: >-
    One transaction settles a whole batch. The contract checks the masters' certificate, the batch's
    number and its sums, and stores a Merkle root with which anyone can prove a single task.
  code:
    - protocol/src/economy/settlement.ts#buildBatch
    - contracts/scs/sources/settlement.move#settle
  test:
    - protocol/src/economy/settlement.test.ts
    - contracts/scs/tests/settlement_tests.move
P4:
  says: >-
    The contract accepts each batch number once. So any master can send a batch again after a crash,
    and nobody is paid twice.
  code:
    - protocol/src/rules/settlement/chain-observed.ts#chainObserved
    - operator/src/master/settlement/effects.ts#SettlementEffects
    - contracts/scs/sources/settlement.move#settle
  test:
    - protocol/src/rules/settlement/settle.test.ts
    - operator/src/master/settlement/effects.test.ts
    - operator/src/master/settlement/default-node.test.ts
    - test/integration/chain.test.ts
    - contracts/scs/tests/settlement_tests.move
P5:
  says: >-
    Each generation of masters certifies the next one. The new generation certifies again,
    unchanged, what the old one decided and the chain has not taken.
  code:
    - protocol/src/rules/members/replace-master.ts#handOver
    - protocol/src/log/succession.ts#applySuccession
    - operator/src/master/settlement/lanes.ts#lanesOf
    - contracts/scs/sources/committee.move#advance
    - contracts/scs/sources/recovery.move#complete
  test:
    - protocol/src/rules/members/replace-master.test.ts
    - test/integration/replacement.long.test.ts
    - proto/src/masters-succession.test.ts
    - contracts/scs/tests/committee_tests.move
    - contracts/scs/tests/recovery_tests.move

K1:
  says: >-
    A query costs a base fee, a fee for each Vault and its public size band, and a fee for epsilon.
    An expensive SQL plan pays for its Vaults several times, and one beyond a stated cost is rejected.
    A program adds a fee for its declared fuel, for as many subjects as the size bands allow.
    A training pays the base fee and epsilon once, and its Vaults and an aggregator in each round.
    No price depends on how many records or people matched. Parse is free, within a quota for each
    Vault and epoch.
  code:
    - protocol/src/rules/execution/parse-batch.ts#takeParseBatch
    - protocol/src/rules/admission/pricing.ts#priceOf
    - protocol/src/sql/cost/expensive-plans.ts#priceFactorOf
  test:
    - protocol/src/rules/admission/pricing.test.ts
    - protocol/src/rules/resolution/expensive-plans.test.ts
    - protocol/src/economy/economics.test.ts
    - protocol/src/rules/execution/parse-batch.test.ts
K2:
  says: >-
    A submitter pays SYM into an escrow on the chain, and the masters' log locks a task's `maxFee`
    there at admission. A task never costs more than its quote, and everybody can get free money
    back without the masters.
  code:
    - protocol/src/rules/admission/escrow.ts#freeBalanceOf
    - protocol/src/rules/settlement/chain-observed.ts#chainObserved
    - contracts/scs/sources/escrow.move#request_withdrawal
  test:
    - protocol/src/rules/admission/admission.test.ts
    - protocol/src/rules/properties.test.ts
    - contracts/scs/tests/escrow_tests.move
    - test/integration/money.test.ts
K3:
  says: >-
    The fee of a task is shared among the enterprises whose Vaults answered, the enterprises that
    ran enclaves, the masters, the producers' dividends and the treasury. The policy sets the
    shares, and no unit is lost or created.
  code:
    - protocol/src/economy/settlement.ts#splitFee
    - protocol/src/rules/settlement/fee-split.ts#contributorsOf
  test:
    - protocol/src/economy/settlement.test.ts
    - protocol/src/rules/settlement/settle.test.ts
    - protocol/src/economy/economics.test.ts
K4:
  says: >-
    Producers earn a quality reward from a fixed pot for each epoch. The reward follows from scores
    of their receipts, such as completeness and freshness, which an enclave attests. A receipt earns
    an enterprise's Vaults points once, and no verdict depends on another enterprise's receipts.
  code:
    - protocol/src/task/parse-messages.ts#qualityClaim
    - protocol/src/rules/execution/parse-batch.ts#takeParseBatch
    - protocol/src/economy/quality.ts#recordScore
    - protocol/src/economy/quality.ts#qualityRewards
    - vault/src/store/quality.ts#qualityByImport
    - vault/src/dividends/contributions.ts#contributionsTo
  test:
    - protocol/src/economy/quality.test.ts
    - protocol/src/economy/economics-rewards.test.ts
    - vault/src/store/quality.test.ts
    - vault/src/dividends/duplicates.test.ts
    - protocol/src/rules/execution/parse-batch.test.ts
    - vault/src/receipts/receipts.test.ts
K5:
  says: >-
    A producer whose stake was bonded for the whole epoch earns the full reward. Any other producer
    earns half, and the treasury keeps the rest.
  code:
    - contracts/scs/sources/dividends.move#claim
  test:
    - contracts/scs/tests/dividends_tests.move
    - protocol/src/economy/economics-rewards.test.ts
K6:
  says: >-
    A dividend tells nobody who was in a result: every subject whom a task charged counts at the
    same rate, matched or not. The Vault publishes one root for each payout period, which is one
    epoch by default, and each producer claims with a proof from the Vault. A person's own receipts
    earn one share in a Vault, whatever accounts they name.
  code:
    - contracts/scs/sources/dividends.move#claim
    - protocol/src/rules/settlement/dividend-pots.ts#publishDividends
    - protocol/src/economy/blind-tree.ts#buildBlindTree
    - protocol/src/economy/dividend-shares.ts#dividendRate
    - vault/src/dividends/dividends.ts#Dividends
  test:
    - test/privacy/accounting/dividends.long.test.ts
    - contracts/scs/tests/dividends_tests.move
    - contracts/differential.test.ts
    - protocol/src/rules/settlement/dividend-pots.test.ts
    - protocol/src/economy/blind-tree.test.ts
    - protocol/src/economy/dividend-shares.test.ts
    - vault/src/dividends/dividends.test.ts
    - test/integration/chain.test.ts
  missing: >-
    The Vault derives the leaves, and no enclave attests that.
K7:
  says: >-
    The supply of SYM is fixed at genesis and grows by 8, 5, 3, 1.5 and 0 percent in the first five
    years, for those who run nodes. Minting follows the chain's time and not the number of epochs.
  code:
    - contracts/scs/sources/inflation.move#mint_due
    - protocol/src/economy/inflation.ts#mintedBy
    - protocol/src/rules/settlement/node-rewards.ts#rewardNodes
  test:
    - contracts/scs/tests/inflation_tests.move
    - protocol/src/vectors.test.ts
    - protocol/src/rules/settlement/node-rewards.test.ts
    - operator/src/master/settlement/effects.test.ts
K8:
  says: >-
    Contracts on Aptos hold all SYM that the protocol manages: stakes, escrows, rewards and the
    treasury.
  code:
    - contracts/scs/sources/settlement.move#supply
    - contracts/scs/sources/purse.move#create
  test:
    - contracts/differential.test.ts
K9:
  says: >-
    No SYM appears or disappears. After every transaction, balances, contracts and what was burned
    add up to what genesis and inflation made.
  code:
    - contracts/scs/sources/settlement.move#supply
    - protocol/src/economy/settlement.ts#batchFault
    - cli/src/money/supply-view.ts#supplyChecks
  test:
    - contracts/scs/tests/conservation_tests.move
    - contracts/differential.test.ts
    - protocol/src/economy/settlement.test.ts
    - cli/src/money/supply-view.test.ts
K10:
  says: >-
    A task that ends without a result costs nothing if no output left a Vault. Otherwise the
    submitter pays for the Vaults whose output left and the privacy that they spent, and the task
    settles like any other. A Vault that was left out of the sum for its slice's fault is not paid.
    A submitter that cancels, whose own short deadline passes, or whose side takes a Vault away, also
    pays for each Vault whose enclave was ready.
  code:
    - protocol/src/rules/admission/pricing.ts#failedPrice
    - protocol/src/rules/execution/ending.ts#endTask
  test:
    - protocol/src/rules/admission/pricing.test.ts
    - protocol/src/rules/execution/stages.test.ts
    - protocol/src/economy/economics.test.ts

G1:
  says: >-
    A policy version holds all parameters: fees, privacy limits, stakes, measurements and windows. A
    task is judged for good by the version in force at its admission.
  code:
    - protocol/src/rules/common/context.ts#policyOf
    - protocol/src/rules/governance/policy-versions.ts#adoptPolicy
    - proto/src/policies.ts#PolicyCache
    - protocol/src/rules/governance/governance-record.ts#recordEpoch
    - contracts/scs/sources/governance.move#record
  test:
    - protocol/src/rules/admission/admission.test.ts
    - protocol/src/rules/governance/governance-record.test.ts
    - contracts/scs/tests/governance_tests.move
    - protocol/src/rules/governance/policy-versions.test.ts
    - test/integration/governance.long.test.ts
G2:
  says: >-
    Settlement, rewards and privacy budgets are counted by epochs. A task that is verified after the
    end of an epoch belongs to the next one. An epoch closes by time, by capacity or by a proposal.
  code:
    - protocol/src/rules/epoch-end.ts#epochEnd
    - protocol/src/rules/tick.ts#tick
  test:
    - protocol/src/rules/settlement/settle.test.ts
    - protocol/src/rules/governance/proposals.test.ts
  missing: >-
    A closed epoch has no root over its tasks; each of its batches has one.
G3:
  says: >-
    Masters, enterprises and producers bond SYM. A proven offence costs a part of the stake, each
    repetition costs more, and the last grade takes the stake and the membership.
  code:
    - contracts/scs/sources/staking.move#slash
    - protocol/src/economy/staking.ts#penaltyOf
    - protocol/src/rules/challenges/offences.ts#reportOffence
  test:
    - contracts/scs/tests/staking_tests.move
    - protocol/src/vectors.test.ts
    - protocol/src/economy/economics.test.ts
    - protocol/src/rules/challenges/offences.test.ts
    - operator/src/master/api/accuse.test.ts
  missing: >-
    Absence from a task brings no penalty. Only absence from a review does.
G4:
  says: >-
    Two masters' votes for one block are its certificate. A master votes once at each height, for
    ever, so two votes of one master for different blocks prove on the chain that it lied.
  code:
    - operator/src/master/log/vote-pool.ts#VotePool
    - operator/src/master/settlement/lanes.ts#lanesOf
    - operator/src/master/settlement/equivocations.ts#equivocationIn
    - protocol/src/core/certificate.ts#certificateFault
    - protocol/src/economy/equivocation.ts#equivocationFault
    - contracts/scs/sources/committee.move#verify_head
    - contracts/scs/sources/accountability.move#report
  test:
    - operator/src/master/log/vote-pool.test.ts
    - operator/src/master/settlement/effects.test.ts
    - operator/src/master/settlement/equivocations.test.ts
    - protocol/src/vectors.test.ts
    - contracts/scs/tests/committee_tests.move
    - contracts/scs/tests/accountability_tests.move
G5:
  says: >-
    Two of three masters approve a change with their durable keys, and the change takes effect at
    the end of the epoch. A change of one actor's homes takes effect at once.
  code:
    - protocol/src/rules/governance/proposals.ts#castVote
    - protocol/src/rules/common/approvals.ts#approvalFault
    - protocol/src/rules/members/replace-master.ts#replaceMaster
  test:
    - protocol/src/rules/members/replace-master.test.ts
    - protocol/src/rules/common/versions.test.ts
    - test/integration/replace.test.ts
    - protocol/src/rules/governance/proposals.test.ts
    - test/integration/governance.long.test.ts
G6:
  says: >-
    Governance sets parameters and processes no task.
  code:
    - protocol/src/rules/governance/proposals.ts#castVote
  test:
    - protocol/src/rules/governance/proposals.test.ts
G7:
  says: >-
    One genesis file names the masters' keys, the policy, the actors, the catalogue and the
    contracts, and every certificate names its digest. Objects that show these things in the cluster
    are projections, and the masters repair them when somebody edits them.
  code:
    - protocol/src/rules/genesis-state.ts#initialState
    - operator/src/master/projection/projector.ts#Projector
  test:
    - test/integration/charts/charts.test.ts

X1:
  says: >-
    The same log gives the same state, byte for byte. `kubectl symphony masters replay` computes the state
    again from the archive, beginning at the genesis or at a certified state, and compares it with
    the certified digests.
  code:
    - protocol/src/rules/apply.ts#applyBlock
    - protocol/src/rules/replay.ts#replayNext
    - protocol/src/core/merkle-parts.ts#isPartOf
    - cli/src/commands/group/replay.ts#replay
    - operator/src/master/log/archive/archive.ts#Archive
    - operator/src/master/log/archive/archivist.ts#Archivist
  test:
    - protocol/src/rules/properties.test.ts
    - operator/src/master/log/archive/archive.test.ts
    - operator/src/master/log/archive/replay.test.ts
    - operator/src/master/api/history.test.ts
    - protocol/src/core/merkle-parts.test.ts
    - protocol/src/rules/replay.test.ts
    - cli/src/commands/group/replay.test.ts
X2:
  says: >-
    The rules read no clock, randomness, locale or floating-point number. The state is a Merkle map,
    so one digest names all of it.
  code:
    - protocol/src/core/encoding/canonical.ts#encodeCanonical
    - protocol/src/core/merkle.ts#MerkleMap
  test:
    - protocol/src/rules/properties.test.ts
    - protocol/src/core/dates.test.ts
X3:
  says: >-
    A slice computes with whole numbers, in a fixed order and on a pinned runtime. So the same input
    always gives the same bytes.
  code:
    - executor/src/kernel/query-cells.ts#addQuery
    - protocol/src/plan/programs/meter.ts#meter
    - protocol/src/plan/models/training.ts#trainingStep
    - executor/src/jobs.ts#reportJob
  test:
    - protocol/src/plan/models/training.test.ts
    - protocol/src/plan/programs/sandbox.test.ts
    - executor/src/compute/compute.test.ts
    - executor/src/run-plan.test.ts
    - executor/src/sql/run-report.test.ts
X4:
  says: >-
    The state names the version of the protocol in force, and a build carries every version since
    the first. Versions 1 to 10 are frozen as release 10 ran them. A version begins at the end of an
    epoch, after all three masters have announced it and two have approved it. One vote takes any
    earlier version to version 11, and later ones follow one at a time. Below version 10, the
    masters admit no new task.
  code:
    - protocol/src/rules/common/versions.ts#activateVersion
    - protocol/src/core/protocol-version.ts#NEWEST_PROTOCOL
    - protocol/src/rules/legacy/frozen-rules.ts#frozenRules
    - operator/src/master/announce-version.ts#keepAnnounced
  test:
    - protocol/src/rules/common/versions.test.ts
    - protocol/src/rules/legacy/frozen-rules.test.ts
    - protocol/src/rules/earlier-versions.test.ts
    - test/integration/two-builds.long.test.ts
    - protocol/src/rules/lying-proposer.test.ts
