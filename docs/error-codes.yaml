# Every error code, reason and alert, with its cause and what to do. Texts are Markdown.
# `make generate` writes troubleshooting.md and the type ErrorCode from it, and fails on a code that is missing here.
# A topic with a `fix` of its own lists only the cause of each code.
topics:
  - topic: A Task was not admitted yet
    about: The Task shows no state, or its condition `Accepted` is False with one of these reasons.
    codes:
      AdmissionPolicyUnproven:
        cause: |-
          The masters are still trying, by dry runs, whether the API server refuses a Task with a forged submitter. This
          takes seconds after an install, and some more with a new CRD.
        fix: Wait.
      AdmissionPolicyMissing:
        cause: |-
          The API server would take a Task with a forged submitter, or with none, so the masters admit nothing
          from that namespace.
        fix: |-
          Install the chart with `admission.enabled=true`, or apply the policies of
          `charts/scs/templates/admission.yaml`.
      AdmissionProbeRefused:
        cause: |-
          A policy or webhook of the namespace denies the masters' dry run, so they can't tell whether submitters' names
          are true there. Other namespaces go on.
        fix: |-
          Exempt the Task `scs-admission-probe` from that policy. If it demands a label, the masters' `commonLabels` can
          supply it.
      NamespaceUnavailable:
        cause: |-
          The masters' dry run fails in a listed namespace. It was deleted, its RoleBinding `scs-master-tasks` is gone,
          or the API server or a webhook does not answer. The masters' logs have the answer. Other namespaces go on.
        fix: Remove a deleted namespace from `submitterNamespaces`. Any `helm upgrade` restores the RoleBinding.
      NamespaceNotAtHome:
        cause: The cluster's chart lists the namespace, but the group's homes don't give it to this cluster.
        fix: Ask the operator for a vote on [the homes](guides/homes.md). A waiting Task then runs.
      HomeRateLimited:
        cause: |-
          A home's namespace, a master or a member has used up
          [what it may add to the log free of charge](design/homes.md#limits).
        fix: |-
          Wait. Find what sends Tasks that end without a result, or what keeps changing a Vault, and stop it. If nothing
          changes your Vaults, the agent's key may be stolen: appoint a new one.
      SenderRateLimited:
        cause: |-
          The Kubernetes user who created the Task has 128 recent Tasks without a result in this namespace. They still
          run, or they were rejected, cancelled or timed out. Such Tasks [cost the masters gas](design/homes.md#limits).
        fix: |-
          If they run, wait: each result lets the next Task start. Otherwise fix what makes them fail, and delete the
          waiting ones. Your next Task starts within ten minutes. Other users are not held up, but all
          Tasks of one signer count as one user's.
      WaitingForTurn:
        cause: The group lists several submitter namespaces, and 32 Tasks of this one are running.
        fix: |-
          Wait. The Task starts in the last minute of its signature at the latest, unless 256 are running by then. So
          sign a larger batch with a longer `--valid-for`.
      ChainAway:
        cause: |-
          On a Task: the masters have not read the escrows for longer than the policy's `settlement.maxEscrowAge`, so
          they admit nothing that costs. Admitted Tasks go on.

          On a master: its chain node has not answered for seconds, so it signs nothing. An idle group notices that
          within three minutes. The group goes on while two masters reach the chain.
        fix: |-
          See whether the masters reach `chain.url`, and what their logs say (`the chain could not be read`). Nothing is
          lost, and you need not submit the Task again.
      Resolving:
        cause: The task is admitted, and the masters make its plan next.
        fix: If it stays here, see whether two of three masters are ready (`kubectl -n scs get pods`).
      NotObserved:
        cause: No controller has written the Task's status yet. The masters leave an unsigned Task to the signer.
        fix: |-
          For an unsigned Task, install the chart `scs-signer`. Or delete the Task, and run
          `kubectl symphony submit -f FILE`.

          For a signed Task, run `kubectl symphony doctor`. Its namespace must be among the masters' `submitterNamespaces`.
      WaitingForMasters:
        cause: The masters have seen the Task, and have not decided on it yet.
        fix: If it stays here, run `kubectl symphony masters`.

  - topic: The signer
    about: These are reasons of an unsigned Task. [The signer](guides/signer.md) also relays those of the planner and the masters.
    codes:
      Planning:
        cause: The signer has seen the Task, and plans one question at a time.
        fix: Wait.
      Answered:
        cause: The verified answer is in the Secret `NAME-result`.
        fix: Nothing.
      AnsweredInPart:
        cause: The answer is verified, and lacks the Vaults or columns that the message names.
        fix: Use it as a partial answer, or set `spec.coordination.quorum` to `all`.
      AnsweredWithWarnings:
        cause: The answer is verified, and a critical warning says not to use some of its numbers.
        fix: Read `signer.warnings` in the Secret's `result.json`.
      Retrying:
        cause: A signed Task has failed at no cost, for a reason that passes by itself.
        fix: Wait. The signer tries again within an hour, or once the Vaults that the message names are back.
      AnswerHasWarnings:
        cause: An event that lists the codes of an answer's warnings. Their texts may quote the answer, so it omits them.
        fix: Read `signer.warnings` in the Secret's `result.json`.
      SignerPolicyMissing:
        cause: The signer's admission policy is missing, or lets the signer itself create or edit unsigned Tasks.
        fix: |-
          Install the signer's chart again. Its `users` and `groups` must not include the signer, as
          `system:authenticated` does.
      CreatorUnknown:
        cause: The Task is older than the signer's present admission policy, so anybody may have created it.
        fix: Wait until the signer is ready. If the Task is yours, edit it, as by a change of `spec.maxFee`.
      EditorUnknown:
        cause: The Task's last edit is older than the signer's present admission policy, so anybody may have made it.
        fix: Wait until the signer is ready, and check the whole spec. Then edit it, as by a change of `spec.maxFee`.
      SignerClockWrong:
        cause: The clocks of the signer and its API server differ by over five minutes.
        fix: Correct the time on their nodes.
      ScheduleLimitReached:
        cause: The schedule's share has ended, or questions outside the signer have spent it.
        fix: |-
          Wait until the time in the message. If the budget itself has room, lower `spec.privacy.budget`, ask less
          often, or raise `limits.scheduledPercent`.
      ShareAtRisk:
        cause: |-
          An event of a schedule. Its share was lowered for a new schedule, does not last until the renewal, or was
          spent outside the signer.
        fix: Read `status.share.warning`, which has the date or the Task, and [the rules](reference/signer.md#a-schedules-share).
      ReportLate:
        cause: |-
          An alert. A Task with a schedule is stalled, or its answer is over an hour late. Without the label `task`,
          Prometheus can't read the signer.
        fix: |-
          Read the message of `kubectl describe task NAME`, whose reason has its heading on this page. If the signer
          runs and can't be read, `networkPolicy.metricsFrom` does not name your Prometheus.
      TaskStalled:
        cause: An alert. An applied Task without a schedule is stalled, and gets no answer until a person acts.
        fix: |-
          Read the message of `kubectl describe task NAME`, whose reason has its heading on this page. Delete the Task
          if nobody needs its answer.
      TaskQueued:
        cause: |-
          An alert. For half an hour, an applied Task without a schedule has waited for the signer, for its next try,
          or for the masters to admit it.
        fix: |-
          Read the reason in `kubectl describe task NAME`. With `Planning` or no status, the signer is busy or stuck:
          read its log. With `Submitted` or `MastersReadOnly`, ask the group's operator to run `kubectl symphony masters`.
          With `Retrying`, the message names the cause.
      TaskOverdue:
        cause: |-
          An alert. For over a day, an applied Task without a schedule has waited for budget or for the end of its run.
          Trainings, reviews and waits for owners' approvals don't count.
        fix: |-
          Read the message of `kubectl describe task NAME`. With `DailyLimitReached`, more is asked than the signer's
          daily limit allows. With `BudgetHeldBack`, ask with the budget that it names. Otherwise the masters have
          stopped: ask the group's operator.
      BudgetHeldBack:
        cause: The Task would take budget that is held back for the signer's schedules, or for questions that have begun.
        fix: Wait for the time or the answers that the message names, or ask with the budget that it names.
      SignerLimitExceeded:
        cause: The Task's fee or privacy budget is above a limit of the signer.
        fix: Lower it, or raise the chart value that the message names.
      DailyLimitReached:
        cause: The Tasks of the last 24 hours leave too little of the signer's daily limit.
        fix: Wait until the time in the message, or raise the limit.
      WaitingForGroup:
        cause: The masters' cluster shows the signer no catalogue, or no Vault for the Task.
        fix: Check that the masters and the Vaults run, and that the signer's user may read Domains.
      WaitingForEarlierRun:
        cause: You have raised the budget while a signed Task with the earlier budget is under way.
        fix: Wait. Once that Task has its result, the signer buys only the difference.
      Computing:
        cause: The statement's own computing takes more than five seconds. The signer serves other Tasks meanwhile.
        fix: Wait. It ends with the next step, or with [ComputeLimitExceeded](#computelimitexceeded).
      PlanChanged:
        cause: Tasks have found the question's keys or bounds, and planning it now gives other Tasks or other prices.
        fix: Edit the question, as by a comment in its SQL, or use a new name.
      SignedTaskGone:
        cause: The question was asked before, and its signed Task is gone. Nothing proves that it was free.
        fix: Edit the question, or use a new name. Either pays again. A schedule goes on in its next period.
      SecretTaken:
        cause: A Secret that is not this Task's answer has the name `NAME-result`.
        fix: Delete that Secret, or rename the Task.
      ResultUnverified:
        cause: The result fails a check of `verify`, so the signer does not deliver it. It keeps trying.
        fix: Run the command in the message. Challenge the result if the check still fails.
      AnswerUnprintable:
        cause: The result gives no answer, such as a model of too few people. The details may quote it, so the status omits them.
        fix: Run the command in the message.
      AnswerTooLarge:
        cause: The answer's files exceed the 1 MiB of a Secret.
        fix: Run the command in the message, which costs nothing.
      RecordUnreadable:
        cause: A record of the signer was edited, or a later release wrote it.
        fix: Restore the Secret, or upgrade the signer. If you delete it, its question may be paid for again.
      SignerFailed:
        cause: A bug in the signer.
        fix: Report it with the Task's manifest.
  - topic: A Task waits
    about: These are reasons of a live task's conditions.
    codes:
      Verified:
        cause: The Task is ready. The message says whether its result is final, or waits for settlement.
        fix: Open it with `kubectl symphony result task/NAME`.
      Pending:
        cause: An earlier step comes first.
        fix: Look at the condition before this one.
      WaitingForOwners:
        cause: |-
          The Vaults in the message answer only approved statements, and their owners have this one before them. The
          task [waits at no cost](reference/rules.md#a-task-that-waits), and goes on by itself.
        fix: Owners see it with `kubectl symphony vault requests`.
      WaitingForVaults:
        cause: |-
          Some of the Vaults that were asked have not answered, and the message lists them. A task that has its quorum
          goes on after [a short grace](reference/tasks.md#a-slow-vault). So a Vault that is away costs seconds and not
          the task, and later tasks don't wait for it.
        fix: |-
          `kubectl get domains` counts the Vaults that are away. Look at that Vault's condition `Ready`.
      WaitingForEnclaves:
        cause: The Vaults in the message have no attested enclave yet.
        fix: |-
          `kubectl get slices` in the enterprise's namespace says whether the pod is unschedulable, pulls an image, or
          waits for attestation.

          The wait does not use up `windows.execution`, which starts again whenever a slice gets its first enclave. The
          task waits for the slices that its quorum needs until `spec.deadlineSeconds` has passed. If no slice has run
          by then, it costs neither fee nor privacy budget. Slices that the quorum does not need are left out after
          [a short grace](reference/tasks.md#a-slow-vault).
      WaitingForReleases:
        cause: |-
          The slices compute. Each Vault checks consents once more before its output leaves. If somebody has revoked
          meanwhile, the slice subtracts their part and asks again.
        fix: Nothing.
      WaitingForAggregator:
        cause: |-
          The outputs are released, and the aggregator's enclave is not attested yet. After `windows.aggregatorReplace`
          the next enterprise of the ranking is asked as well, and the first attested enclave takes the task.
          Enterprises that are down are skipped: those whose Vaults don't answer, and those that missed a pod within
          `windows.maxTask` and have started none since.
        fix: Nothing.
      WaitingForAggregate:
        cause: The aggregator adds up the slices' masked outputs. If it does not deliver, the next enterprise takes over.
        fix: If it stays here, look at the Slices of the aggregator and of the Vaults.
      Verifying:
        cause: Every master checks the evidence by itself.
        fix: Nothing.
      ChallengeWindowOpen:
        cause: The result is there. It is provisional until the time in the message.
        fix: Nothing.
      WaitingForBatch:
        cause: |-
          The task waits for its settlement batch, which closes by size or delay (`settlement.maxTasks` and
          `settlement.maxDelay` of the policy).
        fix: |-
          If no batch ever closes, see
          [the limits of older protocol versions](older/data.md#until-the-vote).
      WaitingForChain:
        cause: The batch is certified, and its transaction is not final.
        fix: |-
          Look at `kubectl get settlements`, at the log of the master that proposes, and at metric
          `scs_settlement_faults_total`. `GasInsufficient` there means that a master's gas account needs APT. The
          contract accepts each batch once, so waiting and trying again cost nothing.
      Settled:
        cause: The batch is final on the chain.
        fix: Nothing.
      UnderReview:
        cause: A [challenge](concepts/challenges.md) is open, and the task settles once its reviews have ended.
        fix: |-
          `kubectl get chl` shows them.
      Ended:
        cause: The task has ended, and its own condition says how.
        fix: Nothing.
      StartingRound:
        cause: A training waits for the Task of its next round, which the masters create.
        fix: |-
          If that takes more than a few seconds, the parent has the event `RoundNotCreated`: a quota or policy of the
          namespace refuses it. The round begins once that is fixed.
      WaitingForReturn:
        cause: |-
          The Vaults in the message missed a round of a fit or a training. It keeps its finished rounds, and
          [repeats that round](guides/training.md#an-outage) when they are back.
        fix: |-
          Tell their owners. You need not wait: the same `fit` command fetches the result later. To give up, delete the Task.
      RoundRunning:
        cause: A round of the training runs.
        fix: |-
          `kubectl symphony status` of that round says what it waits for.
      WaitingForRounds:
        cause: The model is there. The training completes when each of its rounds is settled.
        fix: Nothing.
      RoundNotCreated:
        cause: The API server refused the Task of a training's next round, for example because of a quota.
        fix: Remove the obstacle that the event names. The masters try again.
      ResultRefused:
        cause: The Task has its result, but a quota or policy of its namespace refuses the result's ConfigMap.
        fix: Change the rule that the message names, or delete old Tasks. The masters deliver the result within a minute.
      ResultNameTaken:
        cause: The ConfigMap that should hold the result exists, and belongs to somebody else.
        fix: Delete or rename the ConfigMap that the event names.

  - topic: A Task was rejected or timed out
    about: |-
      The task's conditions keep the reason. A failed task pays only for the Vaults whose output left. If its
      submitter cut it short, it
      [also pays for each Vault whose enclave was ready](concepts/economics.md#how-it-may-end).
    codes:
      SignatureInvalid:
        cause: |-
          On a Task, `spec.authorization` does not fit the spec, the name and the namespace. Every change after signing
          has this effect, also one of a default. On a Vault, the agent's key is not the one that its enterprise
          appointed last. Any other statement was signed by another key, or for another genesis.
        fix: |-
          Sign a Task again with `kubectl symphony submit -f`. For a Vault,
          [appoint the agent's key](reference/operations.md#rotate-the-agents-key). Otherwise check `--keys` and `--genesis`.
      AuthorizationMissing:
        cause: A task that costs SYM carries no signature.
        fix: Submit it by `kubectl symphony submit`, or sign it by `kubectl symphony sign -f task.yaml`.
      AuthorizationExpired:
        cause: The signature expired before the masters saw the task, or long before a pilot's Vault did.
        fix: Sign again. If a Vault refuses a new signature too, its owner checks the clock of its node.
      NonceReused:
        cause: Each signature serves once.
        fix: |-
          Sign again. If you have restored the Task and its ConfigMap from a backup, `kubectl symphony result` still
          opens its result.
      ActorUnknown:
        cause: |-
          Nobody is registered at `spec.submitter`, or for a Vault at `spec.enterprise`.
          The plugin also reports this for a name or key that is no actor's.
        fix: |-
          Compare with `kubectl get actors`, or [register](operate/joining.md).

          In a Vault's condition `ManifestApplied`, a name in `spec.actors`, `spec.rules` or `spec.quotas` meant no
          single actor when it entered the manifest. It has no effect, even if somebody registers it later. Correct it,
          write the address, or take the name out and put it back once the right actor has it. `status.actors` shows the
          address of each name.
      ActorNotActive:
        cause: |-
          The enterprise is not voted in yet, is leaving or has left, or penalties have suspended it for good. A
          submitter was dismissed, or its key was [replaced](operate/joining.md#an-analyst-gets-a-new-key).
        fix: |-
          `kubectl get actors` says which.
      RoleNotAllowed:
        cause: Producers submit no tasks.
        fix: Name another `spec.submitter`.
      HomeNotChosen:
        cause: A Task, a Challenge or a Registration was applied in a cluster that its actor has not chosen.
        fix: |-
          If one of your homes works, use it, or [add this one there](guides/homes.md#add-a-second-home). Otherwise two
          operators [vote you into this one](guides/homes.md#if-your-only-home-is-lost).
      PresenterNotAllowed:
        cause: The Kubernetes user who sent the Task is not registered for its submitter.
        fix: |-
          [Add that user](operate/governance.md#change-a-members-users-or-chips), or use one of the users that
          `kubectl get actor NAME -o jsonpath='{.spec.kubernetesUsers}'` lists. A pod presents Tasks as its service
          account; [The plugin in a CronJob](guides/serve.md#set-it-up) says how to register that.
      ClassNotSupported:
        cause: Class `parse` takes no Task.
        fix: Send [the pictures to a Vault](guides/receipts.md).
      WaitingForProtocol:
        cause: |-
          The group runs a protocol version below 10, under which no Task starts.
          The task runs and is charged once the group has stepped up, unless you delete it.
        fix: Ask the masters to [step up](operate/upgrading.md#step-up-from-a-version-below-10), or delete the Task.
      SpecInvalid:
        cause: The spec has a fault that the CRD's schema can't see. The message says which.
        fix: Correct it, and submit again.
      EscrowInsufficient:
        cause: |-
          The escrow has less free than `maxFee`: other tasks have locked it, or it is not there.
          A withdrawal of more than the escrow holds gets this code too.
        fix: |-
          `kubectl symphony account` shows both. Pay in by `kubectl symphony account deposit AMOUNT`, lower `maxFee`, or wait
          for other tasks to end.
      EscrowReadingStale:
        cause: The masters' last reading of the chain is too old to lock money by.
        fix: |-
          Look at `chain.url`, at the fullnode and at the masters' egress (NetworkPolicy, API key). Submit again when
          settlements move.
      FeeAboveMaximum:
        cause: The quote is above `spec.maxFee`.
        fix: Raise `maxFee`, or ask fewer Vaults or for less epsilon.
      EpsilonAboveMaximum:
        cause: The task asks for more epsilon than the policy allows.
        fix: |-
          `kubectl get policyversions` shows how much it allows.
      UnknownDomain:
        cause: No such domain exists.
        fix: The message may name the nearest, and `kubectl get domains` lists all.
      UnknownAttribute:
        cause: No such query attribute exists.
        fix: |-
          `kubectl get queryattributes` lists all. Canonical attributes are asked through query attributes only.
      UnknownBucket:
        cause: The attribute has no such group. The message lists its groups.
        fix: Use one of them.
      AttributeRetired:
        cause: New tasks can't use this attribute.
        fix: Use the successor in the message.
      CrossDomainNotApproved:
        cause: |-
          An attribute needs values of another concrete domain, and governance has not approved its derivation, or has
          withdrawn the approval.
        fix: |-
          Ask each domain by itself, or propose `approveCrossDomain`
          ([Across domains](reference/catalogue.md#across-domains)).
      VaultScopeMixed:
        cause: The query uses own attributes of two Vaults (`NAMESPACE/VAULT/NAME`).
        fix: Only its own Vault knows such an attribute, so make a task for each.
      PredicateInvalid:
        cause: |-
          The predicate does not fit the attribute: a range for groups, groups for dates, or a range that is empty or
          turned around.
        fix: |-
          An attribute that is "constrained twice" has two conditions that must both hold. Write their overlap as one
          condition. Joining the two lists asks for either. To count people who have a record of each kind,
          [ask in SQL](guides/sql-recipes.md#4-households-that-bought-coffee-and-also-milk).
      GranularityExceeded:
        cause: The predicate is finer than the attribute allows, such as a range of days shorter than `minimumDays`.
        fix: Widen it.
      NotGroupable:
        cause: This attribute can't group a result.
        fix: Choose one whose column GROUPABLE is true.
      NotMeasurable:
        cause: |-
          A sum, mean or quantile can't be had. The message says why:
          - the catalogue declares no bounds for the attribute, or no grid for a quantile;
          - the query asks for it twice;
          - epsilon is too small for the bounds, or to be shared among count and measures;
          - the answer would have too many numbers.
        fix: |-
          [Queries](reference/queries.md) has the rules.
      UsageNotOffered:
        cause: No Vault offers this usage for the domain. The message lists what is offered.
        fix: Ask the Vaults' owners to offer your usage.
      VaultRefused:
        cause: |-
          The Vaults that the task needs refused by their own rules. The message has each one's code and sentence, and
          [What a Vault answers](#what-a-vault-answers) explains the codes. A Vault's operator may refuse what the
          masters certified.
        fix: Look up each code.
      KeyNotAccepted:
        cause: The submitter has a new key, and too few Vaults have accepted it.
        fix: |-
          Tell each owner your new address, so that they [accept it](operate/joining.md#an-analyst-gets-a-new-key).
      ActorNotPermitted:
        cause: The Vaults of this domain and usage name the submitter in neither `spec.actors` nor `spec.rules`.
        fix: Ask their operators.
      BudgetExhausted:
        cause: |-
          The Vault's public odometer for this usage, or the submitter's share of it, has less left than the task asks.
          The policy may also give this usage no budget at all.
        fix: |-
          Lower epsilon, or wait. The message says when the budget comes back, or that only two masters can bring it
          back. Each repetition of a query spends budget, because noise would average out otherwise. Spending by a
          submitter's enterprise counts against the submitter's share too.
          If the message names your share in a Vault, its owner can raise `budgetPercent`.
      AccuracyUnreachable:
        cause: |-
          The plugin refused a question, because the budget that it may take can't buy the accuracy of `--within`, or
          any useful one. The signer refuses a schedule whose share is that small.
        fix: |-
          Give the `--budget` that the message names, or ask for coarser cells or a longer period. See
          [Budget and accuracy](guides/budget.md).
      QuorumUnreachable:
        cause: |-
          Fewer Vaults can deliver than `spec.coordination.quorum` asks. The message says why: a Vault refused, did not
          answer in time, released nothing in time, or was removed by its enterprise.
        fix: |-
          Lower the quorum, or look at the Vaults' conditions. With the default, `quorum: all`, one Vault that is away is
          enough. A [choice of Vaults](reference/tasks.md#which-vaults-answer) must hold at least the quorum.
          [A join](guides/joins.md#which-vaults-take-part) needs all its Vaults, so wait, or choose the others with
          `vaults =>` in FROM.
      ChoiceFitsNoVault:
        cause: |-
          The plugin found no Vault with a name or a label of the choice, or none with all of them. Nothing was paid.
        fix: |-
          `kubectl symphony describe TABLE` lists the Vaults and their labels.
      NoAggregator:
        cause: Only the submitter, or the enterprise that it belongs to, contributes compute, and neither may aggregate.
        fix: Another enterprise must contribute (`contributesCompute` in the genesis).
      JoinNotApproved:
        cause: |-
          The question matches people of two domains, and governance has not approved that pair for this identifier
          (S4).
        fix: |-
          Add the other table to the identifier's [`joins`](guides/matching.md#identifiers), and propose that table's
          file. Vaults of one domain need no approval. Nothing was charged.
      NoJoinHost:
        cause: |-
          A join runs in an enclave at an enterprise that every one of its Vaults lists in `spec.matching.hosts`. That
          enterprise must be active, must contribute compute, and must be neither the submitter nor its enterprise. The
          message shows each Vault's list.
        fix: Ask their operators to agree on one. Nothing was charged.
      EnterpriseNotActive:
        cause: |-
          The Vault's enterprise is not an [active member](operate/joining.md), or has bonded less than the policy asks.
        fix: |-
          `kubectl get actor NAME -o yaml` shows its state and its stake.
      AttestationInvalid:
        cause: |-
          The attestation does not hold. The message says why: the measurement is not in the policy, the chip is not
          registered, the TCB is too old, debug is on, or the certificates don't lead to the genesis' root.
        fix: |-
          In a Vault's condition, the message names the vote or the file that is missing.
          On hardware, the masters log the message too. [Check the machine](operate/hardware.md#check-a-machine). If
          collateral is missing, expired or revoked, [renew it](operate/hardware.md#collateral). If Azure has a new
          paravisor, [allow it](operate/hardware.md#azure).

          After an upgrade of the sidecar image, see whether the policy lists its measurement
          ([`group propose --allow`](operate/upgrading.md#steps)). If a Vault refused, its `spec.measurements` is narrower
          than the policy.
      EvidenceInvalid:
        cause: Signatures, commitments or digests of the evidence don't fit what was certified.
        fix: With correct images this does not happen, so keep the logs of the enterprise that the message names.
      RoundFailed:
        cause: |-
          A round of the training ended without a result, and the message has that round's reason. The rounds before it
          stay charged, and each keeps its model. The rounds after it cost nothing.
        fix: Look up that reason. Use the last round's model, or train again.
      ChallengeConfirmed:
        cause: A review has found a fault in the task's work.
        fix: |-
          Discard the result: it is invalid and costs nothing. The privacy budget stays spent.
          `kubectl describe chl` names who was at fault.
      Cancelled:
        cause: Somebody deleted the Task before enough output was released.
        fix: |-
          `kubectl symphony status task/NAME` says what it cost, for as long as the cluster keeps events. It pays for
          each Vault whose enclave was ready, because that Vault's budget is spent.
      DeadlineExceeded:
        cause: |-
          The message says what the task was waiting for. Either `spec.deadlineSeconds` was too short, or something
          hung.
        fix: |-
          Look at the slices' reasons. A task that waited for pods and got none costs nothing: submit it again, and ask
          the operators of the Vaults in the message for more room.

  - topic: What a Vault answers
    about: |-
      These codes stand inside [VaultRefused](#vaultrefused). A Vault never says who lacks consent or budget: such
      subjects are left out silently.
    codes:
      PolicyUnknown:
        cause: |-
          The Vault's release knows only the policy of the genesis, or the masters did not show it the Task's version.
        fix: Submit again. If it repeats, the Vault must be upgraded.
      CatalogueUnknown:
        cause: No master shows the Vault the Task's semantic version, or what they show has another digest.
        fix: Check `kubectl symphony masters`, and submit again.
      PlanMissing:
        cause: The certified Task has no plan.
        fix: Keep the logs and report it, because correct programs never cause this.
      PlanMismatch:
        cause: The Vault resolves the query to another plan than the masters, or the Task is a removed kind of training.
        fix: Run the same release on both. For a training, use the replacement that the message names.
      NoiseNotShared:
        cause: The Vault's `spec.sharedNoise` was narrowed, and the masters did not have its new offer yet.
        fix: Submit the Task again.
      AttributeNotOffered:
        cause: The query uses an attribute of the Vault's own that its `spec.attributes` lacks.
        fix: Leave it out, or ask the owner.
      ClassNotOffered:
        cause: The Vault's manifest does not list the Task's class.
        fix: Ask the owner to list it.
      MatchingNotOffered:
        cause: The Vault does not match people by the join's identifier.
        fix: Ask the owner to add it to [`spec.matching`](guides/matching.md#name-your-partners).
      PartnerNotPermitted:
        cause: Another Vault of the join is not among this Vault's partners.
        fix: Choose other Vaults, or ask the owner to add it to `spec.matching.partners`.
      HostNotPermitted:
        cause: |-
          The Vault's `spec.matching` does not permit the joiner's host. If a sidecar logs this with "nothing is
          joined", the budget stays spent.
        fix: Ask the owners to [agree on a host](guides/matching.md#name-your-partners).
      ReportTooSlow:
        cause: |-
          At this Vault's size, the report could
          [outlast the policy's window](operate/vault-operations.md#timing-padding), or one person's rows might not fit
          into a slice's memory. No budget is spent.
        fix: |-
          If the message names [more pods](operate/vault-operations.md#large-vaults) or a longer time, set that.
          Otherwise split it, compute less for each record, or sort by fewer free texts.
      JoinTooLarge:
        cause: |-
          In the Vault's size band, the rows for this join may exceed 1 GiB. On a Slice, the rows exceed the memory of
          its pod.
        fix: Ask for fewer columns and events. A slice's limit also grows with the chart's `slices.scratch`.
      NoBucket:
        cause: In the Vault's size band, the rows for this join may be too large for the masters.
        fix: Ask for fewer columns and events, or have the Vault's operator set a bucket in `spec.segments`.
      ProgramNotAllowed:
        cause: The Vault does not allow the Task's module.
        fix: Ask the owner to add it to `spec.programs`.
      FeaturesUnknown:
        cause: The Vault lacks the [kept features](guides/compute.md#kept-features) that the Task reads.
        fix: Compute them again.
      RuleForbids:
        cause: |-
          [The submitter's rule](guides/rules.md) lacks that usage, table or column.
        fix: Read the rule with `describe --keys`. Stay within it, or ask the owner.
      RuleEnded:
        cause: The last day of the submitter's rule has passed.
        fix: Ask the owner to extend it.
      VaultEnded:
        cause: The [last day](guides/rules.md#set-an-end-date-for-sharing) in the Vault's `spec.limits` has passed.
        fix: Ask without this Vault, or ask its owner to extend it.
      ShareExhausted:
        cause: |-
          The submitter has taken the share of the budget that its rule gives it, or
          [its default share](guides/rules.md#how-several-submitters-share-the-budget) among several submitters.
        fix: Ask with less budget, wait for the replenishment, or ask the owner for a higher `budgetPercent`.
      StudyExhausted:
        cause: The study's runs would exceed the total in its file, or the one that an owner approved.
        fix: Give the open steps less budget. Or [raise the total](guides/study.md#after-an-edit), and have it approved.
      ApprovalPending:
        cause: The statement waits for the Vault's owners, at no cost.
        fix: If its Task [does not wait](reference/rules.md#a-task-that-waits), ask again after the approval.
      ApprovalExpired:
        cause: The owners did not decide in time, or approved other parameters.
        fix: Ask again, which sends a new request.
      ApprovalDeclined:
        cause: The owners declined the statement, or withdrew its approval.
        fix: Read their reason in the message.
      StatementNotApproved:
        cause: |-
          The Vault answers only approved statements, and takes no request. The rule has `waitDays: 0`, or 16 statements
          of this submitter wait already.
        fix: Ask the owners to approve it, or to answer the waiting requests.
      QuotaExceeded:
        cause: The submitter has reached the Vault's own limit, or the Vault reads no more receipts for now.
        fix: Wait, or ask the owner to raise the limit.
      VaultRemoved:
        cause: The Vault's enterprise deleted it while the Task ran.
        fix: Ask again without it.
      NotInPilot:
        cause: |-
          [A pilot refuses](concepts/pilot.md#what-a-pilot-refuses) this kind of Task.
        fix: Ask a question that each Vault can answer alone, or use a group with enclaves.
      YearExhausted:
        cause: |-
          A Vault counts the year over all tables and usages, by the limit that [its owner has accepted](guides/votes.md).
          So it may have less left than the masters show. In a pilot it also lets slices read it at most 10,000 times a year.
        fix: Wait until 1 January. If only the budget is short, a smaller epsilon may still fit.
      CatalogueMismatch:
        cause: |-
          An approval was planned with another definition of a table than the Vault serves, so its text could count other
          people there. Either the table has changed since the review, or an older plugin did not name its tables.
        fix: Review and approve it again, with the plugin of the Vault's release. The console sees new tables within a minute.
      CatalogueNotAccepted:
        cause: A vote has added or changed a table, and the Vault serves only the tables that its owner has accepted.
        fix: The owner [reads and accepts the change](guides/votes.md) with `vault accept`.
      PolicyNotAccepted:
        cause: |-
          A vote has raised the privacy limit or allowed other enclaves, and the Vault keeps the terms that its owner has
          accepted. A Task that it refuses for this costs nothing there. If its nodes already run a Kata that the owner
          has not accepted, it also refuses reviews, which [costs stake](concepts/challenges.md#what-follows).
        fix: The owner [reads and accepts the change](guides/votes.md) with `vault accept`.
      ColumnNotSupplied:
        cause: Some of the Vault's imports lack a column. It answers all the same, and the answers name it.
        fix: Import all rows with that column, or [declare it](reference/corrections.md#supply-a-column).

  - topic: A Vault is missing from a result
    about: |-
      `status.vaults` and the result's notes give these reasons. A Vault that is `late` is not paid, and its budget
      stays spent.
    codes:
      OutputMissing:
        cause: The Vault's slice sent nothing for half of `windows.aggregatorReplace`.
        fix: Look for a pod that was lost, or that can't reach the masters.
      OutputMisfit:
        cause: |-
          The slice signed numbers that don't open the commitment in its release statement, or sent a joiner unsorted
          rows.
        fix: Keep the logs and report it, because correct programs never cause this.
      MasksDisputed:
        cause: Two slices disagree about the mask between them, so one of them is broken.
        fix: Keep the logs and report it, because correct programs never cause this.
      NotOffered:
        cause: The Vault does not offer this kind of Task.
        fix: Ask its owner to offer the class and usage.
      NotInTraining:
        cause: The Vault was not in the round before, so it can't join the training.
        fix: Start a new training to include it.
      NoAnswer:
        cause: The Vault did not answer in time.
        fix: Ask its operator to look at the Vault's condition `Ready`.
      NoOutput:
        cause: The Vault delivered no usable output in time.
        fix: Ask its operator to look at `kubectl get slices`.
      OutputDropped:
        cause: The Vault released an output, which was left out of the sum.
        fix: Look up the reason in `status.vaults`.
      Refused:
        cause: A Vault or the masters refused the request.
        fix: Read the message, which has their reason.

  - topic: SQL and fits
    about: |-
      [The SQL reference](reference/sql.md) says what a statement may contain.
    codes:
      SqlInvalid:
        cause: The statement has a fault of syntax, types or arguments.
        fix: Correct it at the place that the message shows.
      SqlUnknownName:
        cause: The statement names a table, column or value that does not exist.
        fix: Compare with `kubectl symphony describe TABLE`.
      SqlUnsupported:
        cause: SCS can't plan this form of SQL.
        fix: Rewrite it as the message says.
      SqlShowsRows:
        cause: The statement would show single rows.
        fix: Select aggregates such as `count(*)`, and group by the other columns.
      SqlNamesPerson:
        cause: The statement would pick out or show a person, by `subject` or by a personal key.
        fix: Only group by, join on or count such a column.
      SqlMixesPeople:
        cause: The statement would combine rows of different people before noise is added.
        fix: Join on `subject`, and keep subqueries and windows within one person.
      SqlCellsUnknown:
        cause: The groups of the answer can't be listed in advance, as with timestamps.
        fix: Group by something coarser, such as `date_trunc('month', x)`.
      SqlTooManyCells:
        cause: The answer would have too many cells or grouping sets.
        fix: Narrow WHERE, or group more coarsely.
      SqlTooFine:
        cause: A condition or group is finer than the table allows, such as too few days.
        fix: Widen it.
      SqlTooLarge:
        cause: The report exceeds a limit on a Task's size or cost.
        fix: Split or simplify it.
      SqlFailed:
        cause: PostgreSQL failed while it computed the answer from the noised cells.
        fix: Correct the expression. For example, guard a divisor with `nullif(x, 0)`.
      ComputeLimitExceeded:
        cause: >-
          The part of a statement that runs on your machine or in the signer exceeded its
          [limit of time or memory](reference/sql.md#limits-of-computing). A recursive query without an end is the usual cause.
        fix: >-
          Correct the statement. If it was paid for, `kubectl symphony sql` reuses the same aggregates for free. If it does
          end, run the plugin with a higher `SCS_SQL_SECONDS` or `SCS_SQL_MIB`.
      BudgetTooSmall:
        cause: The budget can't be split among so many sums.
        fix: Raise it, or ask fewer statements.
      BoundsUnknown:
        cause: A manifest needs contribution bounds or cells that only a preliminary Task can find.
        fix: Add `--find-bounds`, or give them with `--bound` or in the statement.
      CapReached:
        cause: The question would pass your own spending cap. Nothing was paid.
        fix: Raise the cap, or ask with less budget. Stored answers stay free.
      AnswerNotWritten:
        cause: The answer could not be written to its file.
        fix: Fix the path and ask again. The stored answer is free.
      NoModel:
        cause: |-
          The Task's class has no model, or the fit gave none, for example because too few people matched.
        fix: |-
          Print another class with `-o text`. Widen a fit's conditions.
      ModelInvalid:
        cause: The file does not hold a model in the expected form.
        fix: Save the model again from its result.
      LabelsMissing:
        cause: In a saved model of a removed kind of training, most subjects had no label.
        fix: Score only subjects like those with a label.
      LabelConstant:
        cause: Noise alone explains the count of the rarer label or of the events.
        fix: Change the outcome, or raise the budget.
      FeatureConstant:
        cause: In a saved model of a removed kind of training, a feature varies no more than the noise does.
        fix: Train [a predictor](guides/training.md) without it.
      LabelLeaks:
        cause: |-
          In a saved model of a removed kind of training, a feature almost equals the label, or the AUC is above 0.98.
        fix: Train [a predictor](guides/training.md) on columns that are known before the label is.
      ProgramRefused:
        cause: |-
          The WebAssembly module breaks a rule of the sandbox, is not the one that the Task names, or would run too
          long.
        fix: Follow the message, and see [the guide to programs](guides/compute.md).
      ProgramFailed:
        cause: Your WebAssembly program failed for some test subjects, or a tool that the plugin ran has failed.
        fix: Read the output in the message. A slice would silently count such subjects with zeros.
      RecordsInvalid:
        cause: The test records of a program are not valid.
        fix: Correct the place in the message.

  - topic: A result does not open or verify
    codes:
      NoResult:
        cause: |-
          The Task has no verified result, or the result's ConfigMap or round is gone.
        fix: See why with `kubectl symphony status task/NAME`.
      ResultKeyWrong:
        cause: The result is sealed to another key.
        fix: Give the submitter's folder with `--keys`. For a study that began with an earlier key, add `--old-keys`.
      ResultKeyElsewhere:
        cause: The console lacks the key to which the result is sealed.
        fix: Start it with the submitter's `--keys`.
      ResultMalformed:
        cause: The sealed content is not a result of the expected kind.
        fix: Run `kubectl symphony verify`, and keep the Task.
      ResultMismatch:
        cause: |-
          The result does not fit its Task or its proof, or a Task without a presentation has a text that gives another
          plan.
        fix: |-
          Run `kubectl symphony verify`. If the aggregator's proof fails, [challenge the result](concepts/challenges.md)
          at once. For `plan does not answer all of its SQL`, restore the presentation's annotation, or use the release
          that made the Task.
      PresentationInvalid:
        cause: |-
          The Task's [presentation](reference/sql.md#saved-results), which says how its result is printed, can't be
          used.
        fix: |-
          Go by the message:
          - `was changed, or belongs to another Task`, `is malformed` or `holds no presentation`: restore the annotation
            from the signed manifest or a saved file. Or remove it with
            `kubectl annotate task NAME scp.symphony.foundation/presentation-`, which works while the planner gives the
            same plan.
          - `does not fit its plan`: another program signed it. Ask the same SQL again, which reuses the stored sums.
          - `changed after it was signed`: remove `spec.sqlPlan` from the edited manifest, and sign it again.
          - `A later release of the plugin wrote`: upgrade the plugin.
      StudyInvalid:
        cause: A study's file has a wrong field, or a step that can't be planned in advance.
        fix: Correct the line that the message names. [The guide](guides/study.md#the-file) lists the fields.
      SavedResultInvalid:
        cause: The file is not a saved result, or it is damaged.
        fix: Save it again with `result --save`, or follow the message.
      ProofIncomplete:
        cause: The result's ConfigMap lacks a part of the proof.
        fix: Try again, or use a saved copy.
      ProofMalformed:
        cause: A proof can't be read, or two masters of this genesis did not certify it.
        fix: Check that `--genesis` is this group's. If it is, distrust what the cluster shows.
      VerificationFailed:
        cause: A check of a proof, or of a Vault's log, has failed.
        fix: Do not rely on the result. The output names the failed check.
      ReportNotVerified:
        cause: No proof in a study's folder has failed, but `verify` could not compare the report with the proofs.
        fix: |-
          Give the analyst's `--keys`, and use the release that wrote the folder. To check one proof alone, give its file
          in `tasks/`.
      MastersUnknown:
        cause: The certificates are of a later generation of masters than your genesis file knows.
        fix: Get the current genesis file from the operator.
      ChallengeUnanswered:
        cause: A Vault did not answer a challenge, so the result stands unconfirmed.
        fix: Decide whether you trust that Vault's part.

  - topic: The plugin and the libraries
    codes:
      Usage:
        cause: An argument or flag is missing or not valid.
        fix: Run the command with `--help`.
      NotConfirmed:
        cause: The command needed a confirmation, and did nothing.
        fix: Run it again, and confirm.
      Interrupted:
        cause: You stopped the wait. A Task or restore goes on.
        fix: Ask again to fetch the result, or look at the status.
      Defect:
        cause: The plugin failed while it served the console.
        fix: Report it, with the output in its terminal.
      PluginFailed:
        cause: The plugin that Python runs did not start, or has ended.
        fix: Read its output in the message, and connect again.
      ProgramMissing:
        cause: The command runs a tool that is not on the PATH.
        fix: Install the tool that the message names.
      KubectlMissing:
        cause: The command runs `kubectl`, which is not on the PATH.
        fix: Install it.
      DuckDbUnavailable:
        cause: |-
          `try`, `fit --data`, `table new` and `table check` need DuckDB's native library. Other commands work
          without it.
        fix: |-
          Go by the message:
          - `is not installed with the plugin` or `can't be loaded`: run the `npm install` that it names, or take an
            executable of a release.
          - `can't be run from`: the folder's disk must be writable and allow programs. Remove a damaged folder, or set
            `XDG_DATA_HOME`.
      FileMissing:
        cause: There is no such file.
        fix: |-
          Correct the path. A Vault's sources lie on its import volume or in a bucket. If your keys are
          lost, put your offline copy back. An analyst can also [get a new key](operate/joining.md#an-analyst-gets-a-new-key).
      FileUnreadable:
        cause: |-
          The file can't be read, is empty, or is a folder or pipe.
        fix: |-
          Check the path and permissions, and give a plain file. A Vault reads its import volume as the user that the
          message names.
      FileUnwritable:
        cause: The file can't be written.
        fix: Check permissions and free space, or choose another path.
      FileExists:
        cause: The file or folder exists. Nothing was overwritten.
        fix: Choose another name.
      FileTooLarge:
        cause: |-
          The file has more bytes or columns than the limit in the message.
        fix: Split or shrink it.
      FolderMissing:
        cause: The folder for the output does not exist.
        fix: Make it first.
      EncodingUnknown:
        cause: The file is not in UTF-8.
        fix: Save it in that encoding.
      NameInvalid:
        cause: The name has characters that are not allowed, or is too long.
        fix: Use at most 63 lowercase letters, digits and dashes.
      ManifestInvalid:
        cause: The manifest is not valid.
        fix: Correct the field in the message ([Resources](reference/resources.md)).
      VaultManifestInvalid:
        cause: The file is not a Vault's manifest.
        fix: Correct the field in the message.
      SizeBandUnknown:
        cause: The policy has no price for that size band.
        fix: Give a band within the range in the message.
      KeysMissing:
        cause: The command needs a key, and found none.
        fix: Give `--keys FOLDER`, or set `SCS_KEYS`. An analyst gets keys by `kubectl symphony join --invitation FILE`.
      KeyFolderKind:
        cause: The key folder belongs to another kind of party.
        fix: Give the kind of folder that the message names.
      KeyFolderExists:
        cause: The key folder exists, and keys are never overwritten.
        fix: Choose another `--out`.
      KeyMismatch:
        cause: The key is not the one that `public.json` beside it names.
        fix: Restore the folder from your copy.
      WrongKey:
        cause: |-
          The key is not that of the actor or master that the command needs.
        fix: |-
          Give the right folder with `--keys`, or follow the message.
      KubeconfigMissing:
        cause: The plugin found no kubeconfig.
        fix: Give `--kubeconfig`, or set `KUBECONFIG`.
      KubeconfigInvalid:
        cause: The kubeconfig can't be used.
        fix: Check it with `kubectl config view --minify`.
      ContextUnknown:
        cause: |-
          The kubeconfig lacks that context, or has no current one.
        fix: |-
          Give `--context`. `kubectl config get-contexts` lists them.
      CredentialPluginFailed:
        cause: The kubeconfig's credential plugin gave no credentials.
        fix: Read what it printed above the message, and sign in by `kubectl auth whoami`.
      ClusterUnreachable:
        cause: The API server does not answer.
        fix: Compare with `kubectl cluster-info`. Behind a proxy, set `HTTPS_PROXY` and `NO_PROXY`.
      CertificateExpired:
        cause: Your kubeconfig's certificate, or the API server's, has expired.
        fix: Have it renewed.
      SignedOut:
        cause: The API server no longer takes the console's credentials.
        fix: Sign in to the cluster again.
      Forbidden:
        cause: |-
          The API server does not know you, or does not allow the request.
        fix: |-
          Sign in again, or ask the administrator for the role in the message. See also [its admission
          messages](#refused-by-the-api-server).
      NotFound:
        cause: There is no such object or address.
        fix: Check the name, `-n` and `--context`.
      AlreadyExists:
        cause: An object has that name already.
        fix: Choose another name.
      NotInstalled:
        cause: SCS is not installed in this cluster.
        fix: Check `--context`.
      InstallationUnhealthy:
        cause: |-
          `doctor` found faults.
        fix: Fix each line that it printed.
      OdometersMissing:
        cause: The masters show no privacy budgets for that table.
        fix: Look at `kubectl get domains`.
      AnswerMalformed:
        cause: The plugin can't read the API server's answer.
        fix: Upgrade the plugin to the group's release.
      TaskUnsigned:
        cause: |-
          The command needs a signed Task. This one is unsigned, and it has no answer yet, or its signed Task is deleted
          or in another cluster.
        fix: |-
          Wait with `kubectl symphony status task/NAME --watch`. Then read the Secret `NAME-result`, or give the signed
          Task that the message names.
      TaskMalformed:
        cause: The object is not a Task that this plugin can read.
        fix: Check the file, or upgrade the plugin.
      SettlementMalformed:
        cause: The object is not a Settlement that this plugin can read.
        fix: Upgrade the plugin.
      DomainMalformed:
        cause: The object is not a Domain that this plugin can read.
        fix: Upgrade the plugin.
      PortTaken:
        cause: The console or `serve` can't listen on that port.
        fix: Give another `--port`.
      PasswordFileInvalid:
        cause: The password file of `serve` can't be used, for example because other users can read it.
        fix: Follow the message, or name a new file, which `serve` creates.
      HostRefused:
        cause: The request names another host than the console's own.
        fix: Open the link that the console printed.
      OriginRefused:
        cause: The request came from another page than the console's.
        fix: Open the link that the console printed.
      TokenRefused:
        cause: The console's link changes with each start.
        fix: Open the link that it printed last.
      RouteUnknown:
        cause: The console has no such route.
        fix: Reload the page.

  - topic: Imports and sources
    about: |-
      [`table check`](guides/imports.md) shows what a file needs. `try` and `table new` report these codes too.
    codes:
      FormatInvalid:
        cause: The file can't be read in its format. The message names the line or the part.
        fix: Export it again, or correct the format in the mapping.
      FileChanged:
        cause: The file changed while it was sent, or is still being written.
        fix: Import it again once it is complete.
      DomainMissing:
        cause: The Vault can't tell which table the file holds.
        fix: Give `--table` or `--consents`.
      DomainNotOffered:
        cause: |-
          The Vault does not offer that table, or the table through which its rows find their person.
          The catalogue may also lack it, or it has no people and the owner has not allowed that.
        fix: |-
          Add the table to `spec.domains`, or follow the message.
      ColumnMissing:
        cause: The file, query or snapshot lacks a column that is needed.
        fix: Add the column, or correct its name in the mapping.
      ColumnUnknown:
        cause: The file has a column that the import does not expect.
        fix: Remove it, or give a mapping.
      ColumnTwice:
        cause: Two columns have the same name.
        fix: Rename one of them.
      ColumnTypeInvalid:
        cause: A column's type does not fit its field, or a cursor is neither a time nor a number.
        fix: Cast it in the export or query.
      MappingInvalid:
        cause: The mapping or source is incomplete, or does not fit the table.
        fix: Correct the field in the message. `table check` proposes a mapping.
      ValueInvalid:
        cause: A value does not fit its column. The message has the column and row.
        fix: Correct the value, or say in the mapping how it is written.
      FileInDoubt:
        cause: The file is valid, but [would give wrong answers](reference/imports.md#files-that-are-refused).
        fix: Give the mapping one of the lines that the message lists for each cause. `vault sources` prints them in full.
      NothingMapped:
        cause: The folder has no data, or no row of the file maps.
        fix: Check the path, and run `table check`.
      KeyNotUnique:
        cause: |-
          `mapping.key` would drop records, a subject has two rows in a table with one for each, or
          [a table's key](guides/links.md#whose-row-it-is) would lead to two rows.
        fix: Remove the duplicates, or add columns to the key.
      TooManyMatches:
        cause: More rows of [a bridge table](guides/links.md#bridge-tables) share a link's value than its `maxMatches` allows.
        fix: Raise `maxMatches` in the table file, or leave rows out by `mapping.where`.
      KeyChanged:
        cause: A row has a known key and other values.
        fix: Say in `mapping.changed` whether it [replaces the record](guides/corrections.md) or adds one.
      PeriodShrinks:
        cause: The file would replace a period by very few rows.
        fix: If that is meant, import it with `--replace PERIOD`.
      SourceAmbiguous:
        cause: The file could replace the records of several sources.
        fix: Name one with `--as-source`.
      ImportOutOfOrder:
        cause: A restore lost this file and an earlier one, and one of the two may replace or delete the other's records.
        fix: Import the [missing files](operate/vault-operations.md#missing-imports) oldest first, or waive the earlier one.
      ImportNotMissing:
        cause: '`--waive` names no missing import of an offered table. It may have returned, or been waived before.'
        fix: Take the ID or the table from a `MISSING` line of `kubectl symphony vault imports`.
      UndoRefused:
        cause: The import can't be taken back, or not before later ones.
        fix: First undo the imports that the message lists.
      IdentifierShared:
        cause: More than 100 subjects of a file have [one identifier](guides/matching.md#import-them).
        fix: If it stands for nobody, list it in `mapping.missing`.
      IdentifiersDiffer:
        cause: |-
          Two files hold different kinds of identifier, or [spell one by different rules](guides/matching.md#test-your-hashes).
          A join would miss people.
        fix: Follow the message. It has the setting that matches them, or says how to export the file again.
      TimeZoneUnknown:
        cause: There is no such time zone.
        fix: Write it like `--time-zone America/New_York` or `--time-zone=-05:00`.
      SubjectExpressionChanged:
        cause: |-
          The mapping computes the subject, or a key that leads to it, otherwise than the table's earlier imports did.
        fix: Keep the earlier expression. See [Subjects and keys](guides/harmonising.md#subjects-and-keys).
      SubjectKindMissing:
        cause: The file names people by e-mail addresses, phone numbers or hashes, and the Vault's spec has no `subjects`.
        fix: |-
          Add the line from the message to the spec, and import the file again.
          See [the kinds](reference/consents.md#say-what-kind-of-name-your-subjects-have).
      SourceUnavailable:
        cause: |-
          The database or bucket does not answer, or went away.
          The process that copies it may also have run out of memory.
        fix: |-
          Check the source and the network. For memory, raise `spec.resources.memoryMiB`.
      DatabaseRefused:
        cause: PostgreSQL does not take the password, role or TLS.
        fix: Correct the Secret or `postgres`.
      CatalogRefused:
        cause: An Iceberg catalog does not take the request or its credentials, or lacks the table.
        fix: Correct the Secret or `catalog`.
      SourceShrinks:
        cause: The read would remove most records, or row security hides rows.
        fix: If that is meant, run `vault sources --confirm SOURCE`.
      CopyDiffers:
        cause: The copy lacks the count or a sum that the source reports.
        fix: Look for a damaged file, or a query whose rows vary.
      QueryFailed:
        cause: The source's query failed. The Vault passes on no message that could quote a row.
        fix: Run the query yourself as that role.
      TableUnreadable:
        cause: |-
          A file of a table is gone or damaged, Iceberg's current version is in doubt, or the table can't be read from
          that place.
        fix: Follow the message, and see [Sources](guides/sources.md).
      ScheduleInvalid:
        cause: |-
          The `schedule` of a source or a Task names no time, or its `timeZone` is unknown.
        fix: Correct that field, as in `"0 6 * * 1"` and `Europe/Berlin`.
      Missing:
        cause: A row lacks a required value.
        fix: Fill it in. The import's report names the column and the first row.
      TypeInvalid:
        cause: A row's value can't be read as its column's type.
        fix: Correct it, or say in the mapping how it is written.
      OutOfRange:
        cause: A row's value lies outside its column's range.
        fix: Check its unit, or propose a wider range in the table file.
      TooLong:
        cause: A row's text is longer than its column allows.
        fix: Shorten it in the export.
      ValueUnknown:
        cause: |-
          Neither the mapping nor the table's list knows a row's value.
        fix: |-
          Map it to a known value.
      NotListed:
        cause: A value is not among those that the table lists for its column.
        fix: Map it to a listed value, or add it to the table file.
      TooPrecise:
        cause: A value has more digits than its column keeps.
        fix: Accept the rounding, or change the column in the table file.
      Erased:
        cause: The row belongs to a subject who [was erased](reference/corrections.md#erased-people).
        fix: Remove that subject from your source too. If they have consented again, record that with `vault consent`.
      RevokedBySubject:
        cause: The file grants a consent that the subject has revoked in the Vault.
        fix: Record the revocation in your source too.
      NoSubjectColumn:
        cause: No column was recognised as the person's.
        fix: |-
          Name it with `--subject`. If each row is another person, add a column `id` that numbers the rows, and name
          that.
      ColumnsDiffer:
        cause: The person's column has another heading in one file.
        fix: |-
          Name it for each file, by `--mapping 'FILE=subject: COLUMN'`.
      NoRecords:
        cause: The file has no rows, or only columns that are left out, such as names.
        fix: Give another file, or see [how a table is inferred](reference/folders.md#how-a-table-is-inferred).
      TooFewPeople:
        cause: No cell of a trial's files could reach the minimum.
        fix: |-
          Check `--subject`, give more people, or use [dummy data](guides/try.md#test-a-query-on-dummy-data). A fit that
          [needs far more people](guides/fit.md#how-many-people-it-takes) runs only with a `--budget`.
      TableUnclear:
        cause: A trial can't tell which file holds which table.
        fix: Name each file after its table, and keep one file for each table in a folder.
      ScratchUnusable:
        cause: A trial can't use its temporary folder.
        fix: Set `TMPDIR` to a folder that you can write, with only letters, digits, dots and dashes in its path.

  - topic: An owner's commands
    codes:
      VaultUnreachable:
        cause: The Vault's pod did not answer the plugin. In condition `EnclavesAccepted`, it did not answer a confidential guest.
        fix: |-
          Run `kubectl describe vault NAME`. For a guest under Cilium, set `socketLB.hostNamespaceOnly=true`. For any
          other guest, check `networkPolicy.dns`.
      VaultStopped:
        cause: The Vault stopped before the command was done.
        fix: Run the command again. An import is stored whole or not at all, and never twice.
      VaultTooOld:
        cause: The Vault is older than the plugin, and lacks this command or flag.
        fix: Upgrade the enterprise's chart.
      UnknownRequest:
        cause: The Vault's administrative socket does not serve this request.
        fix: Use a plugin of the Vault's release.
      RequestUnknown:
        cause: No request for approval has that number.
        fix: List them with `kubectl symphony vault requests --all`.
      ApprovalEntryInvalid:
        cause: |-
          An entry of `spec.approvals` was edited, has no rule, or does not match the plan of its text. A Vault that
          refuses an entry goes on serving everything else.
        fix: Follow the message. `vault approve --print` writes [a new entry](guides/gitops.md#approve).
      KeyReplaced:
        cause: |-
          The manifest permits a key that the Vault knows to be replaced, as after a rollback in Git. The Vault
          refuses that key, and goes on serving other submitters.
        fix: Put the entry from the message back into `spec.keyChanges`.
      DecisionInvalid:
        cause: |-
          The approval or refusal can't take effect. For example, the statement reads no table of this Vault, or its
          submitter has no rule.
        fix: Follow the message, and see [Rules](guides/rules.md).
      DecisionStale:
        cause: The request or the offer has changed since you saw it, so your decision was not applied.
        fix: Read the change in the message. If your decision still stands, make it again.
      FilterUnknown:
        cause: The log's filter names a column or a table that the Vault has never had, or it fits several.
        fix: Give a name from the message. [The audit log](reference/rules.md#the-audit-log) says which spellings work.
      SubjectUnknown:
        cause: The Vault holds nothing of this subject.
        fix: Write the subject's ID as it was imported. After `vault erase`, the Vault keeps the erasure of the ID that you gave.
      ErasureUnconfirmed:
        cause: >-
          No records have the erased ID, but some have a near spelling of it, as `42` is of `0042`. They no longer count,
          and are not deleted.
        fix: If it is the same person, erase the ID that the message names. See [Near spellings](reference/consents.md#near-spellings).
      RecordUnknown:
        cause: The subject has no such record to attach the document to.
        fix: Check the table and the record.
      DocumentUnknown:
        cause: The subject has no such document.
        fix: List the subject's documents, and copy the ID.
      DocumentEmpty:
        cause: The document has no bytes.
        fix: Check the file.
      DocumentTooLarge:
        cause: The document exceeds the Vault's size limit.
        fix: Give a smaller file.
      AudienceUnknown:
        cause: |-
          No released Task with that uid kept an audience here, a challenge found it invalid, or the audience has
          expired.
        fix: List the audiences with `kubectl symphony vault audiences`.
      AudienceAmbiguous:
        cause: Several Tasks of that name kept an audience.
        fix: Give the uid.
      ActivationNotConfigured:
        cause: The Vault's manifest does not say how audiences are activated.
        fix: Add `spec.rights` for an offer, or `spec.activation` for a webhook.
      ActivationKeyMissing:
        cause: The Secret that `spec.activation` names has no key, or one of its entries can't be read.
        fix: Add the entry `key`, or make the named entry a file that the Vault's user may read.
      WebhookRefused:
        cause: The activation webhook answered with an error.
        fix: Fix the webhook, and run `activate` again. Nobody is sent twice.
      WebhookUnreachable:
        cause: The activation webhook does not answer.
        fix: Check its URL and the Vault's egress, and run `activate` again. Nobody is sent twice.

  - topic: A Vault
    about: |-
      The condition `Ready` says how a Vault is (`kubectl describe vault NAME`). Reasons of Kubernetes itself, such
      as `Unschedulable`, `ImagePullBackOff` and `Evicted`, come with the pod's own words. When a Vault stops, its
      last words become the reason, such as `KeyRefused` or `JournalLost`. Correct the manifest, and the agent
      replaces a pod that is not ready.
    codes:
      Starting:
        cause: The Vault's pod starts, or a master reads its state from its volume.
        fix: If it stays here, run `kubectl describe pod` for `vault-NAME-0` or `scs-master-N-0`.
      Opening:
        cause: The Vault opens its encrypted file.
        fix: Nothing.
      Importing:
        cause: |-
          The Vault loads the files of `spec.sources`. A Vault that has never imported anything waits for them. Any
          other serves meanwhile. The masters hear of a changed manifest once the files are loaded.
        fix: Nothing.
      SourceFailed:
        cause: |-
          The Vault can't read one of `spec.sources`. The message names it, with
          [a code of imports](#imports-and-sources). `MastersUnavailable` means that no master has told the Vault yet
          which attributes exist. A Vault that has imported before serves what it has.
        fix: |-
          Fix the source or the manifest. The Vault tries again by itself, and `vault sources` does so now. The masters
          hear of a changed manifest once all sources are loaded. A refused delivery of consents
          [stays due](reference/consents.md#a-refused-delivery-stays-due) until you correct, replace or waive it.
      ConsentsOverdue:
        cause: |-
          A due read of a source of consents has not succeeded for a day, or for its `overdueAfterHours`. The source may
          hold revocations, so the Vault [takes no new Task](reference/consents.md#when-consents-cant-be-read). It ends
          the Tasks that it has begun, and still serves its subjects. It sends no audience. The same holds at once for a
          source with [a single file of changes](reference/consents.md#files-that-are-overwritten).
        fix: |-
          As an analyst, tell the Vault's owner, or ask without this Vault. As its owner, fix the fault that
          `status.sources` names, and run `vault sources`. To accept older consents, raise the source's
          `overdueAfterHours`.
      BackupFailed:
        cause: The Vault serves, but its last backup failed. Older backups stay.
        fix: |-
          Look up the code in the message. The Vault tries again after two minutes, and then at least once an hour.
          `kubectl symphony vault backup` tries at once.
      KeysFailed:
        cause: |-
          The Vault serves, but it can't look after the key that wraps its data key, and might not open after a restart.
        fix: |-
          The message says why: see `KeyUnavailable` and `KeyRefused` below. If the Secret was overwritten,
          [put the key back](operate/vault-operations.md#a-deleted-secret) before the Vault restarts.
      NotReady:
        cause: The Vault runs and does not serve.
        fix: |-
          The message and the log say why, as with [StoreLocked](#storelocked).
          `StoreFailed` means that the volume and its key `vault-NAME-data-key` don't fit
          each other. The key is made only once, so restore the Secret.
      Serving:
        cause: The Vault serves. Its registration follows.
        fix: Nothing.
      Stopping:
        cause: The Vault is being stopped.
        fix: Nothing.
      Retiring:
        cause: The Vault has `spec.retired`, and still owes a payout. The message says what it waits for.
        fix: Keep it running. See [Retiring a Vault](operate/vault-operations.md#retiring-a-vault).
      Retired:
        cause: The Vault has left its tables, and has published its last payout. It still serves people their page.
        fix: Keep it while they collect, or [save its proofs](operate/vault-operations.md#retiring-a-vault) and delete it.
      Registering:
        cause: The Vault's signed offer waits for the masters.
        fix: |-
          If it stays here, the agent can't reach two of three masters. Look at `kubectl logs deploy/scs-agent`, at the
          chart's `masters` and at egress.
      MastersUnavailable:
        cause: No master answers the agent, which keeps trying, or the plugin.
        fix: |-
          Look at the chart's `masters`, at the namespace's egress, and at the masters themselves
          (`kubectl -n scs get pods`). Look at the clocks too: an expired TLS certificate, or one that is not valid yet,
          has the same effect.
          In the plugin, check `--masters`, and run `kubectl symphony masters`.
      Registered:
        cause: The masters have registered the Vault's offer.
        fix: Nothing.
      LocalOnly:
        cause: |-
          The condition `JournalCopied` is False: the journal of budgets and consents lies on the Vault's own volume
          alone. If that volume is put back, revocations since the Vault's last task are undone unnoticed, and no backup
          can be restored.
        fix: |-
          Let the agent replace the Vault's pod, which is of an earlier release. The condition `ManifestApplied` says what
          holds that up. The Vault copies its whole journal at its next start.
      PartnerHosts:
        cause: |-
          The condition `JoinsPrivate` is False, because a partner may host the joiner. With physical access to that
          machine, it could read the rows.
        fix: Set `spec.matching.neutralHost`, and list a third enterprise in `spec.matching.hosts`.
      SimulatedJoiner:
        cause: |-
          The condition `JoinsPrivate` is False: the Vault has `spec.matching`, and the group's enclaves are simulated.
          A host of the joiner can read each person's exact row, and together with a partner can tell which named people
          the Vault knows ([the threat model](concepts/threat-model.md#the-joiners-host)). The Vault keeps serving.
        fix: |-
          List only hosts and partners that you trust with that, remove `spec.matching`, or use a group
          [on hardware](operate/hardware.md).
      SubmitterSuspended:
        cause: |-
          A Task failed or overran while it read records, so the Vault refuses its submitter. The submitter's running
          Tasks time out or go on without this Vault, and their Slices show this reason.
        fix: An owner [reviews the Task, and resumes the submitter](operate/vault-operations.md#suspended-submitters).
      TaskStopped:
        cause: |-
          This Task, or another round under its signature, led to a suspension. The Vault never runs it again, even
          after an owner has resumed the submitter.
        fix: Submit a new Task. It spends budget again.
      TooManyRuns:
        cause: The Task's slice has read the Vault's records five times without an output. Its budget is spent.
        fix: |-
          The Vault's owner finds out why its pods restart, with `kubectl get events`. Then submit a new Task.
      TaskChanged:
        cause: |-
          The masters have shown the Vault two different Tasks or envelopes under one uid. They are faulty, or were
          restored from a backup.
        fix: Submit a new Task. The Vault's owner follows [VaultLogDiffers](#vaultlogdiffers).
      TaskExpired:
        cause: A pilot's Vault accepted the Task more than 24 hours ago, by its own clock.
        fix: Submit a new Task. If the Task is younger than that, the owner checks the clock of the Vault's node.
      ApprovalRequested:
        cause: A submitter's statement waits for this Vault's owners.
        fix: |-
          `kubectl symphony vault requests` shows it. [Approve or decline it](guides/rules.md#approve-or-decline-a-query), or let
          it expire.
      SourceDiffers:
        cause: |-
          The condition `SourcesMatch` is False: the
          [comparison with a source](reference/sources.md#checks-against-the-source) found what it can't repair.
          The Vault keeps serving.
        fix: |-
          The message says which of these it is:
          - A source's legal basis misses people. Run `vault import --grant` with the files that the message means.
          - The read of all rows was refused, with a code of [SourceFailed](#sourcefailed). Fix the rows or the mapping,
            and run `vault sources --compare`. For a source that can't be read whole, set
            `schedule.compareAfterHours: 0`.
      AgentStopped:
        cause: |-
          The agent has stopped, so nobody knows how the Vault is, and no slice starts. The state is `Unknown` until an
          agent runs again. An agent that is killed can't write that, so the console and the plugin also report it when
          the Vault's heartbeat is over three minutes old by your computer's clock.
        fix: Look at the Deployment `scs-agent`.
      CertificateExpiring:
        cause: |-
          The TLS certificate of a master, an enterprise or a sponsor has less than 90 days left, or has expired. Its
          peers then refuse it.
        fix: |-
          [Renew it](reference/operations.md#tls-versions-and-when-certificates-expire). The new one of a master or an
          enterprise does not expire.
      ReconcileFailing:
        cause: |-
          An agent, a master or a signer fails at one object again and again, so that its status may be out of date.
          After two minutes a Vault's state is `Unknown` with this reason, if the API server takes that. After ten, the
          alert of this name fires.
        fix: |-
          Find "reconcile failed" in the log of the alert's pod. The line has the object's `key`, and the error. Repair
          what it names, such as a right that was taken away or a webhook that refuses. The program tries again each
          minute. If the API server calls a status invalid, upgrade the CRDs to the program's release, or report a bug.
      JournalDeclaredLost:
        cause: |-
          `spec.journal.lost` has revoked every consent and spent every budget of this Vault, for good. It still serves
          its subjects.
        fix: |-
          For tasks, make a new Vault under another name, with this one in its `notReplacing`.
      Bucket:
        cause: |-
          All is well: each entry of the journal is in the bucket of `spec.journal` before it takes effect (B8).
        fix: Nothing.
      DigestMatches:
        cause: |-
          All is well: the condition `RulesEnforced` says that the Vault runs the actors, rules and approvals of its
          present manifest.
        fix: Nothing.
      SecondVolume:
        cause: |-
          All is well: each entry of the journal is on a second volume, encrypted, before it takes effect. A Vault that
          starts behind it catches up before it serves.
        fix: Nothing.
      StorageFull:
        cause: |-
          The Vault's volume has less than 64 MiB left, or an eighth of a small volume. The Vault ends what it has
          begun: commits, releases, revocations and erasures go on. It refuses new tasks with `StorageFull`, and imports
          and backups wait.
        fix: Raise `spec.storage.size`, if the storage class allows expansion. The Vault then goes on by itself.
      AttachmentsFailed:
        cause: |-
          The Vault serves, but can't write or delete [the journal's attachments](operate/vault-operations.md#attachments).
          So people may be unable to keep receipts, and an erased person's may stay in the journal's copy. It tries
          again, at least once an hour.
        fix: |-
          With `StorageFull`, raise `spec.journal.size`. In a bucket, let the Vault list, read, write and delete under
          `journal/attachments/`.
      CompactionFailed:
        cause: |-
          The Vault serves, but could not cut or merge its [segments](operate/vault-operations.md#segments), so deleted
          records may stay in them for longer than a day. It tries again, at least once an hour.
        fix: |-
          With `StorageFull`, raise `spec.storage.size`, or `spec.resources.scratchMiB` if the message
          names the scratch. For other codes, read the Vault's log.
      NotAllowed:
        cause: |-
          Condition `SubjectsServed`: the Vault's manifest has `rights`, but the agent may make no Service for it.
        fix: Install `scs-enterprise` with `subjectRights.enabled=true`.
      CertificateMissing:
        cause: |-
          Condition `SubjectsServed`: the Secret that `spec.rights.tlsSecret` names does not exist, or lacks `tls.crt`
          or `tls.key`.
        fix: Make it, of type `kubernetes.io/tls`. The Vault takes it up within two minutes.
      Configured:
        cause: |-
          Condition `SubjectsServed`: all is well, and subjects reach the Vault over HTTPS at the Service that the
          message names.
        fix: Nothing.
      OOMKilled:
        cause: The Vault, or a slice, took more memory than its limit.
        fix: For a Vault, raise `spec.resources.memoryMiB`. For a slice, lower `spec.resources.rangeRecords`.
      VaultFailed:
        cause: The Vault stopped with an error that has no code.
        fix: |-
          `kubectl logs vault-NAME-0 --previous` has more.
      ApplyingManifest:
        cause: The Vault does not enforce [its changed manifest](operate/vault-operations.md#changing-the-manifest) yet.
        fix: Wait until it is `Ready`. If its pod is not replaced within a minute, delete the pod.
      ManifestNotApplied:
        cause: |-
          The Vault can't enforce [the manifest that its owner has declared](operate/vault-operations.md#changing-the-manifest).
          Either Kubernetes refuses an object that its restart needs, or its agent has been silent for five minutes.
          If that could bear on who may ask what, the Vault refuses every Task with this code.
          The status also shows it while no master says whom a new name in the manifest means, or while the Vault
          has too many submitters to give each a share, or too many people for a lowered `sizeBand`.
        fix: |-
          The owner fixes what `kubectl describe vault` names, or takes the change back. If nothing is refused and the
          agent runs, the owner deletes the Vault's pod. A submitter asks again once the Vault is `Ready`.
      VaultOutdated:
        cause: |-
          The Vault runs an image of release 0.7 or earlier under a later agent. It can't say which rules it enforces,
          so the agent offers it to no submitter.
        fix: Let the chart's `image.vault` follow the agent's release, or fix what Kubernetes refuses.
      ObjectRefused:
        cause: |-
          Condition `ManifestApplied` or `EnclavesStart` is False: the API server refuses an object that this Vault
          needs, because of a quota, a LimitRange or a policy. The message has its words.
        fix: |-
          Meet the rule with [the chart's values](operate/house-rules.md), or have it changed. The agent tries again by
          itself.
      PodMutated:
        cause: |-
          A webhook or a policy changes a pod [in a way that SCS does not tolerate](operate/house-rules.md#injectors-and-mirrors),
          or an injected init container fails. The message names the change.
        fix: |-
          Exempt SCS's pods. Most injectors have a label or an annotation for that, which goes into the chart value
          `podLabels` or `podAnnotations`. If the message names a pod, delete it afterwards.
      CpuLimitTooLow:
        cause: |-
          A LimitRange or a policy gives the executor less than two cores. Throttling would
          [break the timing padding](operate/house-rules.md#quotas-and-cpu-limits), so the agent starts no slice.
        fix: Set the chart value `slices.executor.resources.limits.cpu=2`. The CPU request can stay small.
      ImageUnavailable:
        cause: A node can't pull an enclave's image. The message has its name, after any mirror has changed it.
        fix: Copy the image there, or correct `image` or `imagePullSecrets` in the chart's values.
      Accepted:
        cause: |-
          Condition `EnclavesAccepted` is True: a pod of the Vault has attested, and
          [the policy in force accepts it](operate/hardware.md#the-vaults-condition).
        fix: Nothing.
      FirmwareUpdateDue:
        cause: |-
          Condition `EnclavesAccepted` is True, but [Intel's newest evaluation](operate/hardware.md#intels-evaluations) would
          make the masters refuse the node that the message names. The alert of this name fires.
        fix: Update the node's firmware and TDX module, or propose to tolerate its status.
      Checking:
        cause: Condition `EnclavesAccepted` is Unknown, because no pod of the Vault has attested yet.
        fix: Wait five minutes. If it stays, see the conditions `Ready` and `EnclavesStart`.
      StartReportOverdue:
        cause: |-
          Condition `EnclavesAccepted` is Unknown, because a warm pod has missed three start reports, or no master has
          given the policy to judge them by. The message says which. The last verdict no longer counts.
        fix: For a silent pod, read `kubectl describe pod`, and delete it. Otherwise see the condition `Ready`.
      SandboxFailed:
        cause: The node does not start an enclave's confidential guest. The message has the kubelet's words.
        fix: |-
          Give the node SEV-SNP or TDX in its firmware and kernel, Kata's runtime class, and
          [all else that it needs](operate/hardware.md#where-enclaves-run). Kata's own log is in the node's journal.
      GuestPullFailed:
        cause: A confidential guest can't pull an image, or has timed out while it tried.
        fix: |-
          Set the chart's `networkPolicy.registry`, and [let guests pull](operate/hardware.md#initdata) without a password.
          For a slow pull, raise Kata's `create_container_timeout` and the kubelet's `runtimeRequestTimeout`.
      StartTimedOut:
        cause: A confidential guest runs, and its containers are not ready after five minutes. It may still be pulling.
        fix: Check the chart's `networkPolicy.registry`, and read `kubectl describe pod`.
      BlockedByPolicy:
        cause: The policy in the initdata denies a container of an enclave.
        fix: |-
          Compare the node's `ociVersion` and the chart's images with [the initdata](operate/hardware.md#initdata). If they
          differ, make it again, and have it voted in.
      SecretMissing:
        cause: |-
          The Secret that `spec.cloudSecret` names is not in the Vault's namespace. The Vault's pod waits until it is
          there. Or [a database's Secret](guides/sources.md#connect-a-postgresql-database) lacks `username`, `password` or the label
          `scp.symphony.foundation/source=true`, and only that source waits.
        fix: Create or complete the Secret.
      DataKeyMissing:
        cause: |-
          The Secret `vault-NAME-data-key` is gone, and the Vault has a claim or restores a backup. Or the Secret was
          overwritten, and lacks the running Vault's key. The agent makes no new key, and
          neither starts nor replaces the Vault's pod.
        fix: Do not restart the Vault. [Put the key back](operate/vault-operations.md#a-deleted-secret).
      ResizeRefused:
        cause: |-
          Condition `VolumesSized` is False: Kubernetes refuses to enlarge a claim to the manifest's size. The Vault
          serves on the smaller volume.
        fix: |-
          Raise the namespace's quota, or set `allowVolumeExpansion` in the storage class if its driver can expand.
          Otherwise put the claim's present size into the manifest.
      ResizePending:
        cause: |-
          Condition `VolumesSized` is False: the claim asks for the manifest's size, and its volume has not grown yet.
        fix: |-
          `kubectl describe pvc` shows the driver's progress. Some drivers finish only once you delete the Vault's pod.
      DataKeyOwned:
        cause: |-
          This is an event of a Vault. Older agents made the Vault the owner of its Secret `vault-NAME-data-key`, so
          Kubernetes deletes the key with the Vault. The agent takes that owner off. Some API servers, such as
          OpenShift's, allow it only to users who may delete the Secret.
        fix: Then run the command that the event names as an administrator, before you delete the Vault.
      ConfigurationInvalid:
        cause: |-
          The Vault can't read its genesis, certificate or manifest, or they contradict each other. The message names
          the setting and the field. If the API server took the manifest and the Vault refuses it, the two most often
          have different versions.
        fix: Upgrade the custom resource definitions and the agent together.
      OtherGroup:
        cause: |-
          The Vault keeps the digest of the first genesis with which it starts, and the file that it was given has
          another. Another group's masters don't know what its subjects have lost, so every budget would begin again.
        fix: |-
          Install the enterprise's chart with the genesis of the Vault's own group. A genesis with other masters of the
          same group has the same digest. To take part in another group, make
          [a successor](operate/vault-operations.md#renaming-a-vault-and-successors).
      PredecessorUndecided:
        cause: |-
          Another Vault of the namespace, deleted or not, has claims and may share a table with this new one. If the new
          Vault replaced it, it would forget revocations, erasures and spent budgets. So it does not start.
        fix: |-
          Name that Vault in [`spec.predecessor`](operate/vault-operations.md#renaming-a-vault-and-successors), or in
          `spec.notReplacing`.
      VaultSuperseded:
        cause: A successor of this Vault has claims. If it has run, this Vault lacks the later revocations and erasures.
        fix: |-
          If the successor never started, as with `PredecessorUnusable`, delete the successor and
          [remove its data](operate/vault-operations.md#removing-its-data). Otherwise do that with this Vault. To use
          its name again, then create it as the successor of its successor.
      PredecessorRuns:
        cause: The Vault that `spec.predecessor` names, or its pod, still exists.
        fix: Delete that Vault, and keep its claims and its Secret. The successor then starts by itself.
      PredecessorUnusable:
        cause: The Vault can't take over the journal of `spec.predecessor`.
        fix: Follow the message ([Successors](operate/vault-operations.md#renaming-a-vault-and-successors)).
      JournalBehind:
        cause: |-
          The Vault's volume is an older copy, or another copy of this Vault runs: the masters have heard of entries
          that this journal lacks. The Vault has forgotten charges, revocations and erasures, so it serves no task.
        fix: |-
          Put its latest volume back, or restore it with the copy of its journal (`spec.journal`). Where there is
          neither, make [a successor](operate/vault-operations.md#renaming-a-vault-and-successors), and enter the
          later revocations and erasures again.
      JournalUnavailable:
        cause: |-
          A serving Vault can't reach the copy of its journal (`spec.journal`). Meanwhile nothing takes effect: no
          reservation, no revocation, no release. A caller gets an error, and must ask again.
        fix: |-
          Look at the volume, or at the bucket, its credentials and egress. The Vault goes on by itself. If the store
          ignores `If-None-Match`, [move the copy](operate/vault-operations.md#leaving-a-bucket).
      StoreFailed:
        cause: The Vault's file takes no writes.
        fix: Look at its volume and its log. If the file must be opened again, the pod restarts by itself.
      WrongEnterprise:
        cause: |-
          `spec.enterprise` is not the enterprise whose key this namespace's agent holds. The field can't be changed.
        fix: Delete the Vault, and make one with the address in the message.
      NamespaceMismatch:
        cause: |-
          This enterprise is registered with another namespace.
          In the plugin, the manifest names another namespace than `-n`.
        fix: |-
          Run the agent and its Vaults there.
          In the plugin, change one of the two.
      DomainUnknown:
        cause: The catalogue lacks a table that a Vault offers or a command names.
        fix: |-
          `kubectl symphony tables` lists those that it has. To add one, see [Your own data](start/your-own-data.md). A
          table that was voted for exists from the end of the epoch.
      RuleInvalid:
        cause: A rule in `spec.rules` names a table or a column that the group lacks.
        fix: |-
          Correct the name, and apply the manifest again. A new Vault gets no pod, key or
          volume until then. A running Vault keeps serving, and reports the name in its condition `ManifestApplied`.
      DomainFull:
        cause: The domain has no free place. Its overlap bound says how many Vaults may serve it (B1).
        fix: |-
          `kubectl get domains` shows the places and who holds them. The message says which of two it is:

          - *takes at most N Vaults, and N serve it*: another Vault must go, or the masters
            [raise the bound](concepts/semantics.md#raising-a-domains-bound).
          - *has a place free once budgets are replenished*: a Vault has left after it spent some of people's budgets.
            The agent tries again by itself, and the Vault registers after the next replenishment of the usages that the
            message names.

          The agent asks the masters before it starts a new Vault, so nothing is imported in vain. It starts the Vault
          by itself once there is a place.
      OfferInvalid:
        cause: |-
          The offer contradicts itself or what was registered:
          - another enterprise or noise key stands under a known name, as after a Vault was restored without its volume.
            Register it under a new name;
          - a domain or a usage stands twice;
          - a size band has no price.

          If the manifest alone shows the fault, the agent reports it before it starts the Vault.
        fix: Correct the Vault's manifest.
      RevisionNotNewer:
        cause: |-
          The manifest is older than the registered one, or is the one that was registered when the Vault was removed.
        fix: Apply the current manifest again with any change.
      AgentDown:
        cause: Prometheus can't read the agent.
        fix: |-
          Look at `kubectl -n NAMESPACE logs deployment/scs-agent`. If the agent runs, `networkPolicy.metricsFrom` does
          not name your Prometheus. While the agent is down, its Vaults may still show `Ready`
          ([AgentStopped](#agentstopped)).
      VaultDown:
        cause: A Vault has served nothing for five minutes.
        fix: |-
          `kubectl -n NAMESPACE describe vault NAME` shows a reason, which has its heading on this page.
      VaultBlocked:
        cause: A Vault's condition `ManifestApplied`, `EnclavesStart` or `EnclavesAccepted` has been False for five minutes.
        fix: |-
          The alert's label `reason` has its heading on this page. `kubectl symphony doctor -n NAMESPACE` prints the
          whole message.
      VaultUpkeepFails:
        cause: A backup or a renewal of keys has failed within the last hour.
        fix: The Vault's log names the cause, such as a permission that it lacks on its bucket or KMS.
      VaultSourceLate:
        cause: A read of a source is overdue, or nothing new has come for `lateAfterHours`.
        fix: |-
          Read the Vault's `status.sources`. For an overdue read, see [SourceFailed](#sourcefailed). Otherwise look at
          the job that fills the source.
      VaultConsentsUnread:
        cause: |-
          A read of a source of consents fails, or has been due for over half an hour. From the `overdueTime` in
          `status.sources` on, the Vault will take no new Task.
        fix: See [SourceFailed](#sourcefailed).
      VaultConsentsOverdue:
        cause: A Vault takes no new Task, because it could not read its consents in time.
        fix: See [ConsentsOverdue](#consentsoverdue).
      VaultSourceDiffers:
        cause: A Vault's records differ from their source.
        fix: See [SourceDiffers](#sourcediffers).
      VaultErasureWaiting:
        cause: A person was erased, and records remain under a near spelling of her ID. They no longer count.
        fix: Run `vault erasures`, and see [Near spellings](reference/consents.md#near-spellings).
      VaultRequestWaiting:
        cause: A submitter's statement waits for approval.
        fix: See [ApprovalRequested](#approvalrequested).
      CollateralExpiring:
        cause: |-
          One of Intel's files or a VLEK in the ConfigMap `scs-collateral` expires within a week, or has expired. The label
          `document` names it.
        fix: |-
          With `hardware.collateral.renew`, the agent's log says why the download fails. Otherwise
          [renew the files](operate/hardware.md#collateral). Remove a file that only a retired machine needed.
      VaultTableChangeWaiting:
        cause: A vote has changed the group's tables, and the Vault's owner has not accepted that.
        fix: See [CatalogueNotAccepted](#cataloguenotaccepted).
      VaultPolicyChangeWaiting:
        cause: A vote has loosened the group's policy, and the Vault's owner has not accepted that.
        fix: See [PolicyNotAccepted](#policynotaccepted).
      VaultSubmitterSuspended:
        cause: A Task failed or overran while it read records.
        fix: See [SubmitterSuspended](#submittersuspended).
      VaultLogDiffers:
        cause: |-
          The masters have certified another statement, charge or outcome of a Task than the Vault's journal has. The
          alert ends seven days later, and the mark in the log stays.
        fix: |-
          `kubectl symphony vault log NAME -n NAMESPACE --verify -o csv` has both versions.
          [Review them](operate/vault-operations.md#when-the-masters-record-differs).
      VaultVolumeFilling:
        cause: Less than 15 % of a volume in the enterprise's namespace is free. The alert names its claim.
        fix: |-
          [Enlarge it](operate/vault-operations.md#sizing) before the next import.
          For backups, you can lower `spec.backup.keep` instead.
          Never delete files of the journal.
      BackupRefused:
        cause: The store of the backups refuses the credentials.
        fix: |-
          Correct them, or grant the permission in the message
          ([Buckets and KMS](operate/vault-operations.md#buckets-and-kms)).
      BackupUnavailable:
        cause: The store of the backups does not answer.
        fix: Look at the network and the store.
      BackupDamaged:
        cause: |-
          The backup is another Vault's, altered or cut short, or the store gave back something else than it was sent.
        fix: Restore another backup. If new backups fail, use another store.
      BackupMissing:
        cause: There is no backup yet, or none with that id.
        fix: Run `kubectl symphony vault backup` to make one, or `vault backups` to list them.
      BackedUp:
        cause: The condition `Restorable` is True. The message says when the last backup was made.
        fix: Nothing.
      BackupNotConfigured:
        cause: The owner has turned backups off, so all records must be imported again if the volume is lost.
        fix: Remove `spec.backup.enabled`.
      BackupsUnknown:
        cause: The Vault has not listed its backups. It is starting, or can't reach their store.
        fix: If it lasts, check `spec.backup` and the network.
      VolumeEmpty:
        cause: The Vault's volume is empty, but its journal's copy is not.
        fix: |-
          Keep that copy and the Vault's Secret. Put the volume back, or run `kubectl symphony vault restore`, which also
          works [without a backup](operate/vault-operations.md#without-a-backup).
      RecordsMissing:
        cause: |-
          The Vault was restored, or its volume rolled back, and it lacks later imports. It answers no Task on their
          tables, because the counts would be too low.
        fix: |-
          The owner lists them with `kubectl symphony vault imports`, and
          [imports or waives each](operate/vault-operations.md#missing-imports).
      SpareKeysMissing:
        cause: The file `spare-keys.json` is not beside the journal's copy. It was deleted, or the Vault never wrote it.
        fix: Put back that file, a backup or a copy of the volume, of whatever age.
      JournalOnNode:
        cause: The journal's copy lies on a disk of the Vault's own node. If that node is lost, no backup can be restored.
        fix: |-
          Name a bucket or a `volumeClaim` on other storage in [`spec.journal`](operate/vault-operations.md#journal). The
          Vault moves the copy there from the agent's claim.
      RestoreFailed:
        cause: A restore failed without a more specific code.
        fix: Read the message and the Vault's log. A restore needs the backup, the journal's copy and the Vault's key.
      StoreLocked:
        cause: Another process holds the Vault's file, usually the previous pod.
        fix: Wait until that pod has ended.
      StoreBroken:
        cause: The Vault's file must be opened again.
        fix: Nothing. The pod restarts by itself.
      KeyUnavailable:
        cause: The Vault can't reach the Secret or the KMS that wraps its data key.
        fix: Wait, or fix the way there.
      KeyRefused:
        cause: The key in the Secret or KMS did not wrap this Vault's data key.
        fix: |-
          Put the earlier key into `previous` of the Secret `vault-NAME-data-key`, or give back the KMS's key and
          credentials (`spec.encryption.kms`, `spec.cloudSecret`).
      KeyFileInvalid:
        cause: |-
          A key file is damaged: `keys.json` on a Vault's volume, or a file of a key folder or wallet.
        fix: Restore a backup of the Vault, or your copy of the key.
      JournalMoved:
        cause: Somebody else wrote to the journal's copy.
        fix: Give each Vault its own place in `spec.journal`.
      JournalDamaged:
        cause: The journal's entries don't open. They were altered, or the volume is another Vault's.
        fix: Mount the right volume. Otherwise see [JournalLost](#journallost).
      JournalForked:
        cause: The Vault and its journal's copy have different histories, as after two Vaults wrote to one volume.
        fix: Mount the right volume. Otherwise see [JournalLost](#journallost).
      JournalLost:
        cause: The journal's copy lacks entries that the Vault has.
        fix: |-
          Mount the right volume first. If the copy is gone and you are sure that the Vault's volume was never put back,
          set `spec.journal.rebuildAt` to the entry that the message names. The Vault then writes the copy again and
          loses nothing. With an older volume, that would undo revocations.

          The last resort is an empty copy and `spec.journal.lost: true`. Every budget then counts as spent and every
          consent as revoked, permanently. The Vault still serves its subjects, and answers no Task.
      CloudRefused:
        cause: A bucket or KMS refuses the request, or there are no credentials.
        fix: |-
          Follow the message, which names the permission or setting
          ([Buckets and KMS](operate/vault-operations.md#buckets-and-kms)).
      CloudUnavailable:
        cause: A bucket or KMS does not answer, or did not keep what was sent.
        fix: Check its endpoint, and the pod's egress.
      CloudMissing:
        cause: The bucket or the object does not exist.
        fix: Check the bucket's name and prefix.
      CloudConflict:
        cause: The bucket already has an object that was to be created.
        fix: Make sure that no other program writes under that prefix.

  - topic: A Slice
    about: |-
      `kubectl get slices -n ENTERPRISE` shows the reasons, those of Kubernetes among them. Slices go by themselves
      once their task has moved on. A failure shows at once. Any other reason shows once it has lasted three
      seconds.

      Pods named `VAULT-warm-...` and `aggregator-warm-...` are ready before there is a task, and serve several at
      once. A Slice's `status.pod` names the pod that serves it. The chart's `slices.warm` says how many there are.
    codes:
      Unschedulable:
        cause: |-
          No node takes the pod. A slice runs only on a node with all of this:
          - the label `feature.node.kubernetes.io/cpu-security.sev.snp.enabled=true` or
            `feature.node.kubernetes.io/cpu-security.tdx.enabled=true`, which Node Feature Discovery sets;
          - the chart's `runtimeClassName`;
          - enough memory for `slices.scratch`, and up to a core for a Vault of a large size band.

          A helper, whose pod is named `SLICE-hNUMBER-ATTEMPT`, holds nothing up while it waits for a node. The slice's
          other pods count its ranges.
        fix: |-
          Provide such a node. `kubectl describe pod` says what each node lacks. Kata's chart does not install Node
          Feature Discovery by default. A guest also needs [its memory](operate/hardware.md#the-size-of-a-guest),
          and one of the node's keys, to be free.
      HelperRefused:
        cause: |-
          An event of a Slice: the API server refused a helper's pod, usually because of a quota. The slice goes on with
          fewer pods.
        fix: Raise the quota, or lower the chart's `slices.mostPods`.
      ScratchFull:
        cause: A slice's scratch does not hold two ranges of its Vault's snapshot.
        fix: Raise the chart's `slices.scratch`, or lower the Vault's `spec.resources.rangeRecords`.
      BucketNotPermitted:
        cause: The joiner may not reach the bucket that holds a Vault's rows.
        fix: |-
          The joiner's enterprise adds the origin in the message to its chart's `joins.buckets`, and a way there to
          `networkPolicy.joins`.
      WaitingForWarmPod:
        cause: |-
          The warm pods are busy or starting, and the slice stands in line. Tasks that already run at another Vault go
          first, even if they are younger. The agent adds pods where that helps, and `kubectl get pods` shows whether
          the nodes have room for them.
        fix: |-
          If slices often wait, raise `slices.warm.least` and `slices.warm.most` of the enterprise's chart. A pod has up
          to `slices.warm.tasks` tasks, of which two may have yet to compute. A module or a large Vault's slice waits
          for a pod with an idle executor.
      PodCreated:
        cause: The slice was just given to a warm pod, or its own pod was created.
        fix: Nothing.
      PodStarting:
        cause: The pod waits for images and volumes.
        fix: |-
          `kubectl describe pod` has the details.
      WaitingForAttestation:
        cause: The enclave runs and has sent its attestation, and two masters have not decided it yet.
        fix: |-
          If it stays here, look at the sidecar's log. It names what was refused, in the words of
          [AttestationInvalid](#attestationinvalid), or says that it can't reach the masters. Then check the chart's
          `masters` and `networkPolicy.masters`.
      EnclaveReady:
        cause: The enclave is attested and at work.
        fix: Nothing.
      OutputReleased:
        cause: |-
          The Vault has released the output, which is sealed to the aggregator. The pod stays until the task has moved
          on, so that it can seal the output again for another aggregator.
        fix: Nothing.
      BackingOff:
        cause: |-
          The pod is gone: it was deleted or evicted, or its node was lost. Another pod follows. Nothing is computed or
          charged twice, because the Vault hands out what it stored.
        fix: Nothing.
      PodEnded:
        cause: The pod ended while its task still runs. Another pod follows.
        fix: Nothing.
      ImagesChanged:
        cause: |-
          An upgrade changed the chart's images before the enclave was attested. The agent makes the pod again with the
          new images.
        fix: Nothing.
      GroupRecovered:
        cause: |-
          The pod was made before a [recovery](operate/recover-full.md#recovery-by-offline-keys), so its enclave does not
          believe today's masters. The agent makes the pod again, and the task goes on.
        fix: Nothing.
      PodFailed:
        cause: The pod failed, and another follows. The message has the container's last words.
        fix: If it repeats, read the pod's log.
      NotOurs:
        cause: |-
          Somebody wrote this Slice, and it was not the agent. Nothing runs for it: each part of a task has one Slice,
          which the agent makes from the certified task.
        fix: Delete it, and see who may write Slices in the namespace.
      TaskMovedOn:
        cause: The task does not need this Slice any longer. The agent will delete it.
        fix: Nothing.
      TaskUnknown:
        cause: Two masters certify no such Task. A Slice with this reason was made by hand, and never runs.
        fix: Check the Task's name in a challenge. Delete such a Slice.
      JoinChanged:
        cause: |-
          A side has sent other rows than before, or the masters show another plan. A join gives
          [one answer](concepts/threat-model.md#a-dishonest-partner), so the Vaults refuse, and the budget stays spent.
        fix: Keep the logs, because honest members never cause this. Submit a new Task.
      BucketUnavailable:
        cause: The bucket with a join's rows answers with an error.
        fix: Check the bucket. Slice and joiner try again until the Task's deadline.
      TeeUnknown:
        cause: The guest offers no SEV-SNP or TDX reports, or not the expected kind.
        fix: Check the chart's `runtimeClassName`, and [the machine](operate/hardware.md#check-a-machine).
      ReportUnavailable:
        cause: The guest's device made no report in several attempts. An empty TDX quote means that the host could not sign it.
        fix: |-
          For an empty quote, [set up the host's quoting service](operate/hardware.md#an-empty-tdx-quote). Otherwise read the
          node's journal, and [check the machine](operate/hardware.md#check-a-machine).
      SimulationRefused:
        cause: The enclave was to simulate, and the genesis asks for hardware.
        fix: Install the enterprise's chart [for hardware](operate/hardware.md).
      ScratchNotMemory:
        cause: The slice's scratch volume is not backed by memory.
        fix: Make sure that nothing changes the pod's `emptyDir` with medium `Memory`.
      ExecutorTimeout:
        cause: The plan takes longer than a slice may run.
        fix: Split the report, or have the Vault's operator lower `spec.resources.rangeRecords`.
      MemoryExceeded:
        cause: The slice's memory is too small for the snapshot, or for one person's records.
        fix: |-
          Lower `spec.resources.rangeRecords`. If the Vault has suspended the submitter,
          [review the Task](operate/vault-operations.md#suspended-submitters).
      CpuOverrun:
        cause: A range was late, and its CPU time exceeded its timing padding by over 250 ms.
        fix: |-
          If the Vault has suspended the submitter, [review the Task](operate/vault-operations.md#suspended-submitters).
      Overrun:
        cause: The plan took longer than its timing padding.
        fix: If it repeats, see whether the node is overloaded.
      Crashed:
        cause: A container of the slice crashed.
        fix: |-
          Read its last log. If the Vault has suspended the submitter,
          [review the Task](operate/vault-operations.md#suspended-submitters).
      SnapshotUnreadable:
        cause: The snapshot or the list of eligible subjects is not a readable Parquet file.
        fix: |-
          Check the Vault's volume. If the Vault has suspended the submitter,
          [review the Task](operate/vault-operations.md#suspended-submitters).
      ExecutorFaulty:
        cause: The executor handed in an output that does not fit the plan. In a trial, it failed to compute a person's vector.
        fix: |-
          Keep the logs. If the Vault has suspended the submitter,
          [review the Task](operate/vault-operations.md#suspended-submitters).
      Unexpected:
        cause: An enclave met an error that has no code. Its text is withheld, as it could quote a record.
        fix: |-
          Keep the logs. If the Vault has suspended the submitter,
          [review the Task](operate/vault-operations.md#suspended-submitters).
      ColumnTypeUnfit:
        cause: A column of the snapshot has another type than the plan needs.
        fix: Check that masters, Vault and enclaves run the same release. If they do, keep the logs and report it.
      PlanUnfit:
        cause: The executor can't run the certified plan.
        fix: Check that masters, Vault and enclaves run the same release. If they do, keep the logs and report it.
      TaskUnfit:
        cause: The certified Task lacks something that this enclave needs, such as its plan.
        fix: Check that masters, Vault and enclaves run the same release. If they do, keep the logs and report it.
      ModelUnfit:
        cause: A round can't open the model of the round before, or its parameters are invalid. No record was read.
        fix: Start the training again. If it recurs, tell the group, because the aggregator's host may be forging models.
      VaultFaulty:
        cause: The Vault sent data that does not fit the Task or its own commitments.
        fix: Check that masters, Vault and enclaves run the same release. If they do, keep the logs and report it.
      InputsGone:
        cause: The Vault has lost the Task's snapshot.
        fix: Submit the Task again.

  - topic: Subjects' requests and receipts
    about: A Vault's [service for subjects](operate/subject-rights.md) answers with these codes, or logs them.
    codes:
      RequestInvalid:
        cause: The request does not fit the API of the Vault or the console.
        fix: Follow the message. The service describes its API at `/openapi.json`.
      Unauthenticated:
        cause: The token or signature is missing, wrong or out of date.
        fix: Sign in, or sign the request again.
      RequestReplayed:
        cause: A request with this nonce was answered before.
        fix: Sign it with a fresh nonce.
      NotPermitted:
        cause: The caller may not do this.
        fix: Use the identity for which that address is meant.
      KeyNotProved:
        cause: The key that is to be added did not sign the request.
        fix: Add its signature as `new-key`.
      PayoutHeld:
        cause: A change of wallet is waiting, and a payout has fallen due meanwhile. Only the old or that new wallet can get it.
        fix: Let the change finish, or cancel it with `DELETE /v1/account/change`.
      KeyIsWallet:
        cause: A person tried to add her wallet's key as a key that signs her in.
        fix: Make another key.
      VaultRetired:
        cause: The Vault has `spec.retired`, so it takes no new receipts.
        fix: Its owner can remove that field.
      AccountMissing:
        cause: The receipt was not kept, because its person has no wallet, and her earnings could lapse.
        fix: Set her wallet with `PUT /v1/account`, and repeat the request. The picture is still there.
      KeyTaken:
        cause: The key belongs to somebody already.
        fix: Make another.
      LastKey:
        cause: A person who signed in by a key tried to remove her last one.
        fix: Add another key first, or sign in at the issuer.
      TooManyKeys:
        cause: The subject has the most keys allowed.
        fix: Remove one first.
      MethodNotAllowed:
        cause: The address does not take this HTTP method.
        fix: See `/openapi.json`.
      BodyTooLarge:
        cause: The request's body exceeds the limit.
        fix: Send a smaller one.
      MediaTypeUnsupported:
        cause: The body is not declared as JSON.
        fix: Send it as `application/json`.
      TooManyRequests:
        cause: The caller has reached a rate limit.
        fix: Wait a little.
      ClientSecretMissing:
        cause: The Secret for sign-in has no key `clientSecret`.
        fix: Add it.
      ClientRefused:
        cause: The OIDC issuer gave the Vault no identity token.
        fix: Check the client's ID and secret at the issuer.
      IssuerUnavailable:
        cause: The OIDC issuer gives no usable answer.
        fix: Check `spec.rights.oidc`, and the Vault's egress.
      NoticeChanged:
        cause: A grant names another notice than the one that the Vault shows now.
        fix: Reload the page, or take the notice from `/v1/words` again.
      BelowSponsorMinimum:
        cause: The amount to collect or send is below the chart's `sponsor.minimumSym`.
        fix: Wait for more, or [collect without the sponsor](operate/sponsor.md#without-a-sponsor).
      SponsorQuotaUsed:
        cause: The sponsor has paid `sponsor.transactionsPerYear` transactions for this person within 365 days.
        fix: Raise that value, or [collect without the sponsor](operate/sponsor.md#without-a-sponsor).
      SponsorExhausted:
        cause: The sponsor has spent `sponsor.aptPerDay`, or its account is empty. `kubectl logs scs-sponsor-0` says which.
        fix: Raise that value, or send APT to the account that the log names.
      SponsorLow:
        cause: The sponsor's account holds less than `sponsor.aptPerDay`, so it may run dry within a day.
        fix: |-
          Send APT to the account that the first line of `kubectl logs scs-sponsor-0` names.
          [Payout day](operate/sponsor.md#payout-day) says how much.
      SponsorNearLimit:
        cause: The sponsor has spent over 80 % of `sponsor.aptPerDay` within 24 hours.
        fix: Raise that value to what [payout day](operate/sponsor.md#payout-day) needs.
      SponsorAway:
        cause: The Vault can't reach the sponsor, or the sponsor can't reach the chain.
        fix: Read `kubectl logs scs-sponsor-0`, and check `sponsor.chainUrl`.
      TransactionRefused:
        cause: A sponsored transaction does not fit the account's balance or stake, or has a wrong signature.
        fix: Reload the page, and try again. If the message has a reference, check the balance first.
      TransactionUnconfirmed:
        cause: The fullnode has not confirmed a sponsored transaction. It may be executed until it expires.
        fix: Look at the balance after two minutes, before you try again.
      ReaderAway:
        cause: No reader took the picture.
        fix: Read `kubectl logs reader-VAULT-0 -c enclave-sidecar`. If all readers are busy, raise `readers`.
      ReaderFailed:
        cause: The reader ended while it had this file, perhaps for lack of memory. It restarts by itself.
        fix: Try a smaller picture.
      PictureUnreadable:
        cause: The file is damaged, locked, too large or of another format.
        fix: Send another picture or PDF.
      ConsentMissing:
        cause: Receipts are read only with the person's consent.
        fix: Grant the usage `personal`.
      ReceiptKnown:
        cause: The person has kept a receipt that [may show the same purchase](guides/receipts.md#one-purchase-counts-once).
        fix: |-
          Ask her. Remove the new one, or send it again with `isAnotherPurchase: true`.
      TooManyDocuments:
        cause: No more documents of this person fit.
        fix: Remove old ones.
      DigestKeyInvalid:
        cause: |-
          The key in `receipts.digestSecret` is missing, or is not the policy's. Receipts are read, and earn nothing.
        fix: Put the group's key into that Secret.

  - topic: Membership and governance
    codes:
      RegistrationInvalid:
        cause: |-
          A registration or amendment breaks a rule. For example, the name or namespace is another's, or the key is
          registered.
        fix: |-
          Follow the message. A member
          [changes its users and chips](operate/governance.md#change-a-members-users-or-chips) with `group amend`.
      VoucherInvalid:
        cause: A command lacks a valid signature of its home's master. The homes have just changed, or a master lies.
        fix: None. An honest home signs the command again.
      TooManyRegistrations:
        cause: The masters register 20 actors of a role at once, and then one a minute.
        fix: Run the command again later.
      InvitationInvalid:
        cause: The file is no invitation of this release, or it was altered.
        fix: Ask the operator to send it again.
      InvitationUnusable:
        cause: |-
          `group invite` tried the API server as the member would. The certificate was not trusted, or the token was refused.
        fix: See [A front end before the API server](operate/clusters.md#a-front-end-before-the-api-server).
      InvitationExpired:
        cause: The invitation has expired, or was used or withdrawn.
        fix: Ask the operator for a new one.
      NameTaken:
        cause: Another key has that member's name.
        fix: |-
          Choose another name. If the member is you, give your folder with `--out`. The operator replaces a member's
          access with `group invite --renew`.
      GroupInvalid:
        cause: The group's file is not valid.
        fix: Correct the field in the message.
      UnfitForMoney:
        cause: The group settles on mainnet, and fails [a condition for real money](reference/group.md#real-money).
        fix: |-
          Make each change in the message, by vote if the group runs already. To rehearse the group as it is, use the testnet.
      GroupMissing:
        cause: The folder of the remembered group is gone.
        fix: Run `kubectl symphony group use FOLDER`.
      ContractInvalid:
        cause: A compiled package of the contracts can't be read.
        fix: Unpack the release's kit again. For Aptos, check the version of its CLI.
      GenesisInvalid:
        cause: The file is not a genesis, or the configuration for one is not valid.
        fix: Give the group's `genesis.bin`, or correct the field in the message.
      GenesisMissing:
        cause: The command needs the group's genesis, and found none. So does a saved result without a presentation.
        fix: Give `--genesis FILE`.
      CatalogueInvalid:
        cause: A table file or catalogue is not valid, or the files of a trial make no tables.
        fix: Correct the place in the message. In a trial, describe the files with `--catalogue`.
      PolicyInvalid:
        cause: The policy of a trial is not valid.
        fix: Correct the parameter in the message.
      WaitingForVotes:
        cause: The Proposal needs a yes from two masters.
        fix: Ask their operators to [vote](operate/governance.md).
      WaitingForEpochEnd:
        cause: The Proposal is accepted, and takes effect when the epoch ends.
        fix: Wait.
      Enacted:
        cause: The Proposal's change has taken effect.
        fix: Nothing.
      VotedDown:
        cause: Two masters have voted against the Proposal.
        fix: Delete it. Another Proposal needs another name.
      ProposalLapsed:
        cause: The Proposal found no majority in two weeks.
        fix: Propose the change again under another name.
      ProposalInvalid:
        cause: The proposal is malformed, or makes too many changes.
        fix: Correct it, or split the file.
      ProposalRefused:
        cause: The masters tried the proposal, and it can't be enacted.
        fix: Fix the reason in the message, and propose again.
      ProposalChanged:
        cause: The proposal is not the text with the digest that you gave. Nothing was signed.
        fix: Read it again before you vote.
      VoteRefused:
        cause: The masters do not count the vote, for example because the key is no master's.
        fix: Fix the reason in the message, and vote again.
      ChangeInvalid:
        cause: The change does not fit the policy, catalogue or members in force.
        fix: Fix the reason in the message, and propose again.
      ProtocolVersionOld:
        cause: The command needs a later protocol version than the group runs.
        fix: Ask the masters to [step up](operate/upgrading.md#step-up-from-a-version-below-10).
      NotAgreed:
        cause: |-
          A master has not announced that protocol version, or too few enterprises report an attribute that is to be
          promoted.
        fix: Upgrade all masters, or wait for more enterprises.
      ApprovalInvalid:
        cause: A master's approval does not fit this statement and genesis, or the file holds another kind of statement.
        fix: Check the file, and ask for the approval again.
      ApprovalsMissing:
        cause: Two different masters must approve.
        fix: Have another one run `kubectl symphony masters approve` on the file.
      Conflicts:
        cause: |-
          The statement contradicts one that is decided. For example, its number is not the next, or its name or key was
          used before.
        fix: Run the command again, so that it reads the current state, or choose another name or key.
      TooLate:
        cause: The Task, proposal or generation has moved on, or the vote has expired.
        fix: Look at its current state. Cast an expired vote again.
      NotHandedOver:
        cause: No master knows a later generation than your genesis file.
        fix: Wait for the end of the epoch in which the replacement was decided.
      SuccessionForked:
        cause: Two different committees are proven to follow the same one, so two masters have lied.
        fix: Stop, and [recover by offline keys](operate/recover-full.md#recovery-by-offline-keys).
      RecoveryInvalid:
        cause: The recovery's claim, signatures or log do not fit the genesis or the chain.
        fix: Follow the message and [the steps](operate/recover-full.md#recovery-by-offline-keys).
      RecoveryOpen:
        cause: |-
          Two recovery keys have claimed new masters (`scs_recovery_ripens_timestamp_seconds`). Until the claim is completed
          or withdrawn, the group decides nothing, and no debt can be repaid. In
          [the first edition](reference/contracts.md#editions) the masters go on. Deposits and stakes are refused.
        fix: |-
          Confirm it by `kubectl symphony masters recover status`. If the operators opened it, wait. Otherwise withdraw
          deposits and stakes at once, and [act on the theft](operate/recover-full.md#if-recovery-keys-are-stolen).
      RecoveryKeysChanged:
        cause: Two recovery keys have named successors within the last day.
        fix: |-
          Ask their holders, and compare with `kubectl symphony masters recover status`. If they did not do it, a thief
          can take over the group: tell all members to withdraw.
      CodeNotCompared:
        cause: You have not compared the contracts' code on this machine. Other code could take every deposit.
        fix: Run [`kubectl symphony group check-code`](reference/contracts.md#comparing-the-code-on-aptos) once.
      OwnBuildDiffers:
        cause: |-
          A published module is not the one that you built. The publisher chose other code, or you built another release,
          for another address, or with another version of the Aptos CLI.
        fix: |-
          Ask the operators which release they published, and [compare again](reference/contracts.md#comparing-the-code-on-aptos).
          If a module still differs, pay nothing in, and withdraw what is yours.
      ContractsUnsafe:
        cause: |-
          The contracts fail [their check](reference/contracts.md#the-check-of-published-contracts), so somebody else
          could take what you pay in.
        fix: |-
          Make sure that your genesis file and your plugin are current. If they are, withdraw and claim what is yours.
          The operators must found a new group, and publish with `group publish`.
      ContractsUnchecked:
        cause: A new group's master could not read the contracts yet.
        fix: Run `kubectl symphony group publish`. If that is done, the master's log has the node's error.
      ContractsOutdated:
        cause: The group runs the first edition of the contracts.
        fix: Take [its precautions](reference/contracts.md#editions). Only a new group gets the second edition.
      RecoveryBehind:
        cause: A master holds a certified block above the height that a recovery claimed.
        fix: |-
          [Open a new claim](operate/recover-full.md#ending-or-correcting-a-claim) from that master's log.
          If the recovery is completed, or the group has no chain, give that master an empty volume.
      NodesDisagree:
        cause: Two chain nodes show different generations or masters.
        fix: Wait until both are up to date, or ask a third.
      LogMissing:
        cause: The path given to `masters replay` is not a file.
        fix: Correct it.
      LogEmpty:
        cause: The log has no block.
        fix: Give it with `--file`, or on standard input.
      LogMalformed:
        cause: A line of the log is not a decided block.
        fix: Copy the log from a master again.
      LogCutOff:
        cause: The log ends within a line, so its copy was probably interrupted.
        fix: Write it into a file again, and give that with `-f`.
      ReplayFailed:
        cause: A block of the log does not verify, or gives another state.
        fix: Check the genesis and the plugin's release. Then compare with another master's log.
      StateInvalid:
        cause: The file from which `masters replay` should start is no certified state.
        fix: Replay from the genesis instead.
      StateNotSaved:
        cause: The replay succeeded, but its state could not be written.
        fix: Choose a path that you can write.
      ImageInvalid:
        cause: The file is not an image as `make images` writes it.
        fix: Build or download it again.
      ImageForeign:
        cause: The policy allows a measurement that is no enclave image of that source.
        fix: Check that you compare the right release. If so, ask the masters what they have allowed.
      RebuildFailed:
        cause: The plugin could not clone or build, so it compared nothing.
        fix: Install the tool, or fix the error, that the message names.
      InitdataMissing:
        cause: The check needs the group's initdata.
        fix: Give `--initdata FILE`.
      InitdataInvalid:
        cause: The initdata, or its agent policy, does not fit SCS's pods.
        fix: |-
          [Make both again](operate/hardware.md), starting with `kubectl symphony group attest prepare`.

  - topic: Challenges
    about: |-
      A refused challenge costs nothing. [Challenges](concepts/challenges.md) gives each finding's penalty, and what
      becomes of the bond.
    codes:
      WindowClosed:
        cause: The challenge window has ended. An open challenge does not lengthen it.
        fix: Nothing. The result is final.
      BondMissing:
        cause: The escrow does not cover the bond.
        fix: Deposit more, and challenge again. An idle group sees a deposit only after up to two minutes.
      BondAboveMaximum:
        cause: The bond is above the challenger's maximum.
        fix: Raise `--max-bond`.
      AlreadyChallenged:
        cause: Each slice and each sum is reviewed once.
        fix: Follow the other challenge in `kubectl get chl`.
      OwnWork:
        cause: The challenger did that work, or is affiliated with the enterprise that did.
        fix: Leave the challenge to another actor.
      NotReplayable:
        cause: |-
          The Task can't be replayed. It read a picture, is a removed kind of training, or ran in a pilot or under
          [an older protocol version](older/data.md#until-the-vote).
        fix: Check it with `kubectl symphony verify` instead.
      DisclosureMissing:
        cause: The masters must read the result to check its aggregation.
        fix: As the submitter, allow that with `--disclose`.
      TargetUnknown:
        cause: The Task has no such round or Vault.
        fix: Compare with `kubectl symphony status task/NAME`.
      TooManyRefusals:
        cause: The log keeps only 20 refused challenges of an actor in an epoch.
        fix: Fix the reason in the message. A valid challenge still opens.
      BondLocked:
        cause: The challenge is open, and its bond is locked.
        fix: Wait for the reviews.
      CheckingProof:
        cause: Each master checks the proof or the signed statement.
        fix: Wait.
      NoEnclaveFree:
        cause: Earlier reviews took all the time that this one could wait.
        fix: Treat the result as not reviewed.
      ReplayMatches:
        cause: The replay gave the same output.
        fix: Nothing. The result stands.
      ProofHolds:
        cause: The result is the sum of what the Vaults released.
        fix: Nothing. The result stands.
      DisclosureUnfit:
        cause: The disclosed key does not decrypt the result.
        fix: Challenge only with the submitter's key folder.
      ReplayDiffers:
        cause: Two replays agree on another output, audience or feature.
        fix: Discard the result.
      ProofFails:
        cause: The result is not the sum of the released parts, or not what the joiner committed to.
        fix: Discard the result.
      EvidenceContradicts:
        cause: An enterprise signed a statement that contradicts the decided evidence.
        fix: As its operator, find out who holds the key.
      InputsWithheld:
        cause: The Vault refused its inputs, lost them, or sent others.
        fix: Treat the result as unconfirmed.
      ReviewMissed:
        cause: No enclave reported within twice `windows.execution`.
        fix: Treat the result as unconfirmed. As the Vault's operator, look at the Slices.
      ReplayUnstable:
        cause: Two replays disagree. The result stands.
        fix: Keep the logs and report it, because correct programs never cause this.
      ReleaseDiffers:
        cause: The replay ran on another software release than the original, and got another output.
        fix: Treat the result as not reviewed.
      ReviewLapsed:
        cause: The masters could not do their part, or a join's replay did not take place.
        fix: Treat the result as not reviewed.
      PenaltyDecided:
        cause: The masters have decided the penalty, and bring it to the chain.
        fix: Wait.
      PenaltyOnChain:
        cause: The chain has taken the penalty.
        fix: Nothing.
      BondReturned:
        cause: The challenge has ended, and its bond is returned.
        fix: Nothing.
      BondForfeited:
        cause: The challenge has failed, and its bond goes to the treasury.
        fix: Nothing.
      Replaying:
        cause: A fresh enclave replays the challenged work.
        fix: Wait.

  - topic: Money and the chain
    codes:
      NoChain:
        cause: |-
          The group was founded with `chain: none`, and this command works only with a chain.
        fix: Leave out this step. Questions in such a group cost only privacy budget.
      ChainUrlMissing:
        cause: The command needs a chain node.
        fix: Give `--chain-url`, or set `SCS_CHAIN_URL`.
      ChainUrlInvalid:
        cause: The chain's address is not a URL.
        fix: Give the fullnode's REST API, ending in `/v1`.
      ChainUnreachable:
        cause: The chain node does not answer, fails, or stays behind what it has shown before.
        fix: Try again, or give another `--chain-url`.
      ChainBusy:
        cause: Another transaction of the account came between, the node is busy, or the transaction expired unused.
        fix: |-
          If the message has a hash, look it up at another provider first. Then try again, set `SCS_CHAIN_API_KEY`, or
          give another `--chain-url`.
      ChainMalformed:
        cause: The node's answer has an unexpected form.
        fix: Give another `--chain-url`.
      ChainRefused:
        cause: The chain refused the transaction.
        fix: Look up [the abort code](reference/contracts.md#abort-codes) in the message.
      KeyRotated:
        cause: The account's key was changed on the chain.
        fix: Sign with the new key.
      WalletAmbiguous:
        cause: Two wallets are named, such as by `SCS_WALLET_KEY` and `SCS_KEYS`.
        fix: Name only one.
      WalletMissing:
        cause: The wallet's Secret, or its key, does not exist.
        fix: Correct `--wallet-secret NAMESPACE/NAME:KEY`.
      AmountInvalid:
        cause: The text is not an amount of SYM, or the stake is below the policy's.
        fix: Give the amount as the message says.
      ZeroAmount:
        cause: An amount is zero.
        fix: Give an amount above 0.
      InsufficientBalance:
        cause: The account holds less SYM. Escrow and stake are not part of its balance.
        fix: Ask for less. `kubectl symphony account` shows the balance.
      StakeInsufficient:
        cause: Less is bonded in this role.
        fix: Ask for less. `kubectl symphony account` shows the stake.
      WithdrawalPending:
        cause: A withdrawal is under way.
        fix: Collect it with `account withdraw`, or end it with `--cancel`.
      WithdrawalNotRipe:
        cause: The withdrawal's delay is not over.
        fix: Wait until `ripensAt`, which `account` shows.
      NoWithdrawal:
        cause: No withdrawal was asked for, it has expired, or Tasks took all of it.
        fix: Run `kubectl symphony account withdraw AMOUNT`.
      UnbondPending:
        cause: An unbonding is under way.
        fix: Collect it with `account unstake`, or end it with `--cancel`.
      UnbondNotRipe:
        cause: The unbonding's delay is not over.
        fix: Wait until `ripensAt`, which `account` shows.
      NoUnbond:
        cause: Nothing is unbonding in this role.
        fix: Run `kubectl symphony account unstake AMOUNT`.
      RoleMissing:
        cause: The plugin can't tell in which role to stake.
        fix: Give `--role`.
      UnknownRole:
        cause: An account bonds only as an enterprise or a producer, unless a master signs for it.
        fix: For a master, give `--role master` and `--master-keys`.
      MasterKeysMissing:
        cause: A master's durable key must sign that this account may bond for it.
        fix: Give `--master-keys FOLDER`.
      BondTaken:
        cause: The account bonds for another master's key.
        fix: Use another account, or withdraw that bond after its key is replaced.
      MasterTaken:
        cause: Another account bonds for this master, permanently.
        fix: Use that account.
      UnknownMaster:
        cause: The key or index is no master's in the current committee.
        fix: Compare with `kubectl symphony group genesis show`.
      BadSignature:
        cause: A master's signature does not verify, on a stake, a block or a certificate.
        fix: Check the genesis file, and for a stake `--master-keys`.
      Expelled:
        cause: The account has permanently lost its stake and membership in this role.
        fix: Nothing. It can't bond again.
      NothingToClaim:
        cause: Nothing is earned and unclaimed.
        fix: For dividends, give `--dividends FILE`.
      NotFundedYet:
        cause: The reward or dividend is owed, and not funded yet.
        fix: Try again after the next settlement, or after a debtor's deposit.
      DividendFileInvalid:
        cause: The file does not hold dividend proofs.
        fix: Fetch it again from your Vault.
      DividendProofInvalid:
        cause: A proof does not fit its root. Nothing was claimed.
        fix: Fetch the file again from your Vault.
      DividendsOfAnother:
        cause: The proofs belong to another account than the wallet.
        fix: Claim with their owner's key.
      UnknownRoot:
        cause: The dividends' root is not published yet.
        fix: Wait, or fetch the proofs again.
      AlreadyClaimed:
        cause: One of these dividends is claimed.
        fix: See which with `kubectl symphony account rewards --dividends FILE`.
      PathMismatch:
        cause: A Merkle proof does not lead to its root.
        fix: Fetch the proof again.
      AboveTotal:
        cause: The leaves of a dividend root claim more than its total.
        fix: Tell the Vault's enterprise, which built the root.
      BatchInvalid:
        cause: The text is not a batch's number.
        fix: Give a number from 1 on.
      BatchUnknown:
        cause: Neither the chain nor the cluster shows that batch.
        fix: List them with `kubectl get settlements`.
      SettlementDiffers:
        cause: The chain and the masters show different settlements.
        fix: Believe the chain, and ask the masters' operators.
      SupplyInconsistent:
        cause: The sums of SYM do not add up. The genesis is another group's, or a contract is broken.
        fix: Check `--genesis`, and then tell the masters' operators.

  - topic: Settlement does not go on
    about: |-
      `kubectl get settlements` shows which batch is on its way (`finalizing`) and which one waits behind it
      (`candidate_ready`). The reasons below are events on the masters' StatefulSets and alerts of the chart
      (`alerts.enabled=true`).
    codes:
      GasLow:
        cause: |-
          A master's gas account is nearly empty. It holds less than 1 APT, or less than twenty times what the most
          expensive transaction has cost (`scs_gas_balance` and `scs_gas_low_below`, in base units of the chain's gas
          coin).
        fix: |-
          Send it coins; on the devnet its faucet does that (`make devnet`). The account's address is in the master's
          `public.json`. It pays gas and has no other power. A batch costs some 0.01 APT, and 0.005 more for each
          account that it charges or pays for the first time, as Aptos takes a fee for new storage. A batch has at most
          200 accounts.
      GasDraining:
        cause: At the rate of the last hour, a master's gas account will be empty within a day.
        fix: |-
          If the group is just busy, send coins as [GasLow](#gaslow) says. Otherwise find what causes the blocks:
          `scs_commands_decided_total` counts them by kind. Stop the sender, or take its role away.
      SettlementStuck:
        cause: |-
          Something can't get onto the chain until somebody acts (`scs_settlement_stuck`). Nothing is paid twice,
          however often it is tried again.
        fix: |-
          Read the log of the master that proposes. It names the item (`what`) and a code of this page, and quotes the
          node or the contract.
      GasInsufficient:
        cause: The account can't pay for the transaction's gas.
        fix: Send it the chain's own coin, APT. The message says how much it must hold, if that is known.
      GasKeyChanged:
        cause: On the chain, the gas account takes another key than the master's `gas.key`.
        fix: Mount that key.
      NodeRefuses:
        cause: The node asks for an API key, or does not allow simulating and submitting transactions.
        fix: Set `chain.apiKeySecret`, or another `chain.url`.
      WrongChain:
        cause: The node belongs to another chain than the genesis names.
        fix: Correct `chain.url` or `--chain-url`.
      WrongGenesis:
        cause: |-
          The contracts, a certificate, an invitation, a folder or the cluster belong to another genesis than the one in
          use.
        fix: Compare the digests with `kubectl symphony group genesis show`. Then choose the right genesis, cluster or chain.
      ContractMissing:
        cause: The chain has no SCS contracts at the address in the genesis.
        fix: Correct `chain.url` or `--chain-url`, or publish the contracts.
      ContractRefused:
        cause: |-
          The contract aborted with [the reason](reference/contracts.md#abort-codes) in the log. A certified leaf should
          never cause that.
        fix: Keep the logs and report it, because correct programs never cause this.
      SettledOtherwise:
        cause: Another batch, payout, penalty or epoch has this number, so two certificates exist over different content.
        fix: Stop, and compare both. If the masters never decided the chain's, two of their keys are stolen.
      TransactionTooLarge:
        cause: The chain's limits for one transaction are lower than those for which batches are made.
        fix: See whether [an older protocol version made the batch](older/data.md#until-the-vote).
      ChainMisbehaves:
        cause: The node's answers make no sense.
        fix: Give the master another node.
      ChainUnavailable:
        cause: The master's chain node is away or busy.
        fix: Wait. If it lasts, see [ChainAway](#chainaway).
      TransactionPending:
        cause: A transaction was sent, and no node could tell what became of it. It may have taken effect.
        fix: |-
          Masters try again by themselves, and pay nothing twice. After a command of yours, run the `curl` line of its
          message before you repeat the command.
      GasPriceAboveCeiling:
        cause: A transaction did not run at the highest gas price that SCS may offer. It cost nothing.
        fix: |-
          Wait until the price falls, or [raise the ceiling](operate/chain-nodes.md#the-gas-price).
          First compare `/v1/estimate_gas_price` of another provider.
      AccountBusy:
        cause: Another transaction of the gas account came first.
        fix: Nothing. The masters try again.
      OutOfGas:
        cause: The transaction needed more gas than its simulation. Only its fee is lost.
        fix: Run the command again. Masters do so by themselves.
      BatchOutOfOrder:
        cause: An earlier batch is not settled yet.
        fix: Nothing. The masters try again.
      PotInsufficient:
        cause: A pot of dividends or node rewards is not filled yet.
        fix: Nothing. The masters try again.

  - topic: Masters
    about: |-
      `kubectl symphony masters -n scs` shows of all three the height, whose turn it is to propose, and one of these
      conditions. The same word is the label of metric `scs_agreement_condition` and stands in the log.
      [How the masters agree](design/agreement.md) has the background.
    codes:
      PeersAway:
        cause: |-
          This master has heard neither of the others for seconds, so it decides nothing. The others go on without it if
          they hear each other, and it sends its callers to them.
        fix: |-
          `kubectl symphony masters` shows which masters are up.
          - If they are up, something between the pods drops port 7443. Look at network policies and the nodes'
            firewalls.
          - If they are in other clusters, check the chart's `masters.addresses`, and ask their operators whether their
            firewalls let you in.
          - If they are not up, bring one back. It joins by itself.
      ClockWrong:
        cause: |-
          This master's clock differs from those of the masters that it hears by more than `policy.windows.clockBound`
          (T5). `kubectl symphony masters` says how far. Masters sign no block whose time is out of bounds, so the other
          two may have to go on without this one.
        fix: |-
          Let its node's clock be set by NTP. The condition ends seconds later, without a restart. If only two masters
          are up, both show it, and one of the two clocks is wrong. An alert with the label `peer` compares your master's
          clock with that master's. If yours is right, tell its operator.
      GasUsedUp:
        cause: |-
          This master's gas account is empty, or could not pay for a block. The second signer sends its blocks, two
          seconds later each. When all three lack gas, nothing is decided and nothing is lost.
        fix: |-
          Send coins as [GasLow](#gaslow) says. The condition ends within seconds or, if a block went unpaid, with the
          next block that this master sends.
      ChainNodeBehind:
        cause: |-
          This master's chain node answers, but has lacked a decided block for ten seconds. The master signs nothing,
          and takes decided blocks from the other two.
        fix: |-
          `kubectl symphony masters` shows the height of its node. Wait until the node has caught up, or give the master
          another one (`chain.urls`).
      ChainNodeLies:
        cause: |-
          This master's chain node shows a block that two masters have not signed. Either somebody has changed its
          answers, or it is no node of the chain that the genesis names. The master ignores the node, and the other two
          go on.
        fix: |-
          If `doctor` says that the contracts were initialised for another genesis,
          [correct yours](operate/seats.md#if-you-installed-another-genesis). Otherwise give the master another node
          (`chain.urls`).
      ChainReadsOtherwise:
        cause: |-
          At the last height, the register on the chain shows another block than the one that two masters certified.
          This master signs nothing until that ends. Either its chain node lies, or one master and another master's
          chain node have lied together.
        fix: Ask each node for `order::head` and compare. Give the master a node of another provider.
      RegisterAway:
        cause: |-
          A master of a group without a chain can't read or write the ConfigMap `scs-register-N`, where N is the
          masters' generation. Its log has the API server's answer.
        fix: |-
          - If the API server is down, bring it back. The masters then go on by themselves.
          - If the chart has a newer genesis file than the master, delete the master's pod.
          - If the ConfigMap was deleted, [recover the group](operate/recover-pilot.md).
      RegisterUnguarded:
        cause: |-
          The API server does not enforce the admission policy `scs-register`, so one master could fork the log. This
          lasts a few seconds after an installation.
        fix: Run `helm upgrade` with the same values, which puts the policy and its binding back.
      RegisterRefused:
        cause: |-
          A policy or webhook denies the masters' writes to the ConfigMap `scs-register-N`, or changes more in it than
          labels and annotations. The masters' logs have the API server's answer.
        fix: Exempt the ConfigMaps `scs-register-*` from that policy. The masters then go on by themselves.
      RegisterBehind:
        cause: The register lacks a decided block, because etcd was restored or the ConfigMap was created again.
        fix: |-
          [Recover the group](operate/recover-pilot.md). No decision is lost.
      LogBehind:
        cause: The register names blocks that this master lacks, and no other master gives them to it.
        fix: |-
          Start any master that is down. If all three run on old copies of their volumes,
          [recover the group](operate/recover-pilot.md).
      OrderMissing:
        cause: The register on the chain holds no order for this group.
        fix: |-
          - Right after a change of masters, the new generation pays to begin the order. Fund each master that shows
            [GasUsedUp](#gasusedup).
          - For a new group, run `kubectl symphony group publish`, which also begins the order, or call
            `order::start` as the publisher.
          - A group that ran under a version with trusted counters begins its order with a new generation of masters.
            Follow [Moving off trusted counters](older/data.md#moving-off-trusted-counters).
      Fork:
        cause: |-
          Two blocks are certified at one height: two masters signed twice, or this master's program computes another
          state. This master has stopped.
        fix: Keep all three volumes and don't restart. `kubectl symphony masters replay` over each log shows which block differs.
      StateRootMismatch:
        cause: The others certified a block that gives another state here, so this master's program differs from theirs.
        fix: Run the same image everywhere. Then delete this master's volume, and it follows the others.
      DecidedInvalid:
        cause: The others decided a block that this program refuses, so it differs from theirs.
        fix: Run the same image everywhere. Then delete this master's volume, and it follows the others.
      ProtocolVersionUnknown:
        cause: |-
          This master's image does not carry the version of the protocol that is in force. Somebody put back an older
          image after the master had announced the newer version. It has stopped, and the other two go on.
        fix: |-
          Give it the image that they run. It then follows by itself, and you delete nothing. To begin a version, see
          [Protocol versions](operate/upgrading.md#protocol-versions).
      GenerationOver:
        cause: |-
          The masters decided to replace one of them, and the epoch in which they did has ended. This generation decides
          nothing more.
        fix: |-
          This master answers questions until you start it with the next genesis file: step 5 of
          [Replacing a master](operate/recovery.md#replacing-a-master).
      MasterReplaced:
        cause: Another key has taken this master's seat.
        fix: |-
          The master signs nothing more in this group, so stop it. If it is started with the new genesis file, it ends
          at once and says so.
      DiskFull:
        cause: The volume is full. Nothing was lost, and the master says nothing more.
        fix: |-
          Enlarge its claim, where the storage class allows that:

              kubectl -n scs patch pvc data-scs-master-1-0 -p '{"spec":{"resources":{"requests":{"storage":"8Gi"}}}}'

          Then delete the master's pod, which does not start again by itself. It goes on where it was. Where the claim
          can't grow, give the master an empty volume, as after `DiskCorrupt`. The value `masters.storage` is for new
          volumes: Kubernetes changes no claim by it, and refuses the upgrade.
      DiskFailed:
        cause: |-
          The storage gave an I/O error when the master wrote or synced. The last writes may be gone, so the master does
          not try again and says nothing more.
        fix: |-
          Look at the node's and the volume's events. Fix or replace the volume, and restart the pod. With a new volume
          the master follows the others, as after `DiskCorrupt`.
      DiskInUse:
        cause: Another process has the file open, and a master runs only once.
        fix: |-
          `kubectl get pods -n scs -o wide` shows whether an old pod still stands on a node that does not answer. End
          that one first.
      DiskFormat:
        cause: A newer program wrote the file, so this is a downgrade.
        fix: Run that version of the image or a later one.
      DiskForeign:
        cause: The volume belongs to another master or another genesis, and the message says to which.
        fix: Mount the right volume, or an empty one.
      DiskCorrupt:
        cause: The file does not read back as it was written, so the volume damages data.
        fix: |-
          Replace it. Start the master with [an empty volume](operate/repair.md#replace-a-masters-volume) while another
          master is up.
      VoteExists:
        cause: |-
          At that height this master has voted for another block than the one that its chain node shows, and it never
          votes twice (G4). The other two decide, and the condition ends with the next block.
        fix: If it comes again, two processes share this master's key or volume. Stop one.
      MastersReadOnly:
        cause: |-
          The group can't decide. Two masters must be up, hear each other and reach the chain, or the register of a
          pilot. Waiting Tasks and all Vaults show this reason meanwhile. The alert also fires if commands have waited
          for minutes, or if no master reports metrics.
        fix: |-
          The group's operator runs `kubectl symphony masters`, which names what hinders each. Owners and analysts need
          change nothing, but a Task may pass its deadline.
      TasksNotAdmitted:
        cause: A Task has waited over two minutes for its admission, and not behind other Tasks of its namespace.
        fix: Look up the reason that `kubectl get tasks -A` shows.
      NamespaceNotServed:
        cause: |-
          A listed namespace has the condition [NamespaceUnavailable](#namespaceunavailable),
          [AdmissionProbeRefused](#admissionproberefused) or [AdmissionPolicyMissing](#admissionpolicymissing).
        fix: Follow the advice of `kubectl symphony doctor` in the masters' namespace.
      ArchiveIncomplete:
        cause: |-
          This master lacks decided blocks or forgotten records. Either it began with a snapshot, or a file of
          [its archive](reference/operations.md#retention-and-the-archive) is gone or damaged; its log then names the file
          (`ArchiveMissing`, `ArchiveDamaged`). The master asks the other two in turns and checks the blocks by their
          certificates. So this ends by itself if one of them has the blocks, and `kubectl symphony masters` counts
          down. No decision needs these files. `kubectl symphony masters replay` from this master needs the blocks, and a Vault
          that was away needs the records from one of the masters.
        fix: |-
          If it stays, none of the three has the file. Put the file back from a copy of any master's volume or bucket
          (`kubectl cp` into the same folder under `/var/lib/scs`), and restart the pod, which takes in what it lacks.
          For a file of blocks, `sha256sum` gives the digits after the dash in its name. Never delete files of the
          archive, because this master has their content nowhere else.
      MasterVolumeFilling:
        cause: Less than 15 % of a volume in the masters' namespace is free. The alert names its claim.
        fix: Enlarge that PersistentVolumeClaim. A master whose volume is full stops deciding.
      ArchiveNotSent:
        cause: |-
          A master can't send its backup or its archive to
          [the bucket](reference/operations.md#a-bucket-for-the-archive).
          Its log has the cause: missing access keys, a missing permission, or a store that does not answer. The backup
          also waits for blocks that the master still fetches from the others. The master sends everything once it can.
        fix: |-
          Fix it soon, because the backup is old meanwhile, and the volume fills. If the log says that the masters began
          anew, [restore them](operate/backups.md#restore-the-masters), or set another `masters.archive.prefix`.
      MasterAway:
        cause: |-
          A master does not answer. The alert fires after five minutes without metrics from a master of this cluster. For
          one in another cluster, see [RemoteSeatDown](#remoteseatdown).
        fix: |-
          `kubectl -n scs get pods` shows which one is down, and `kubectl -n scs logs --previous` ends with its reason,
          such as `DiskCorrupt` or a wrong Secret. If all run, Prometheus does not reach their port 8080. Set the
          chart's `networkPolicy.metricsFrom`, and `alerts.labels` if your Prometheus takes only monitors with a label.
      RemoteSeatDown:
        cause: For five minutes, the master of another cluster has not answered yours, or has said that it takes no part.
        fix: |-
          `kubectl symphony masters` shows its condition, or why yours does not hear it.
          Tell its operator, and don't restart your master meanwhile. If
          that operator finds it healthy, check the chart's `masters.addresses` and the firewalls between you.
      MasterLinkDown:
        cause: |-
          One master does not hear another. The group may still decide, but it stops if the third master is lost. So
          upgrades and drains leave the third running. The alert fires after five minutes.
        fix: |-
          `kubectl symphony masters` names each such link and its cause. The calling master's log has the whole error.
          - If the name does not resolve, or the server has another certificate, check `masters.addresses` in the
            caller's chart, and that no proxy ends TLS on the way.
          - If the connection is refused or closed, the other master is down or
            [not exposed](operate/clusters.md#exposing-the-masters).
          - If no answer comes or no route leads there, check the firewalls and network policies between the two. Masters
            in one cluster use port 7443.
          - If the server does not accept the caller's certificate, compare the two masters' genesis files. Such a server
            may also just close the connection.
      ConditionUnknown:
        cause: The master of another cluster reports a condition that your master does not know. It may run a later release.
        fix: Ask its operator what `kubectl symphony masters` shows there.
      MasterHalted:
        cause: |-
          A master has stopped for one of the conditions above: Fork, DecidedInvalid, DiskFull, DiskFailed, DiskCorrupt,
          StateRootMismatch, ProtocolVersionUnknown, GenerationOver or MasterReplaced.
        fix: Look up the condition that `kubectl symphony masters` shows.
      MasterVotedTwice:
        cause: |-
          There is proof that a master voted for two blocks at one height. The other masters store it and bring it to
          the contracts (G4).
        fix: Treat that master's durable key as stolen.
      OlderRunsOpen:
        cause: |-
          The named Tasks have no result yet, and their plans are of a planner that this release lacks. Release 10 made
          such plans for audiences, fits, a study's tables and some approved reports. Or they are trainings of a removed
          kind, whose rounds this release can neither run nor replay for a challenge.
        fix: |-
          Before you upgrade, let them end, and the studies and signer's runs that they belong to. Otherwise a run may
          stop with `PlanChanged`, or an owner can't approve a waiting one. Its submitter then asks again.
      RegisterUnfit:
        cause: |-
          For more than two minutes, a master's condition has been [RegisterAway](#registeraway),
          [RegisterUnguarded](#registerunguarded), [RegisterRefused](#registerrefused),
          [RegisterBehind](#registerbehind) or [LogBehind](#logbehind).
        fix: Look up the condition that `kubectl symphony masters` shows.
      ChainNodeUnfit:
        cause: |-
          For more than two minutes, a master's condition has been [ChainAway](#chainaway),
          [ChainNodeBehind](#chainnodebehind), [ChainNodeLies](#chainnodelies),
          [ChainReadsOtherwise](#chainreadsotherwise) or [OrderMissing](#ordermissing).
        fix: Look up the condition that `kubectl symphony masters` shows.
      MasterCutOff:
        cause: For more than a minute, a master's condition has been [PeersAway](#peersaway).
        fix: Follow that entry.
      MasterBehind:
        cause: |-
          A master is many blocks behind another: more than 20 for `kubectl symphony masters`, and more than 64 for five
          minutes for the alert. It catches up at some hundred blocks a second.
        fix: If the distance grows, look at its disk and its processor.
      ArchiveMissing:
        cause: A file of the master's archive is gone.
        fix: See [ArchiveIncomplete](#archiveincomplete).
      ArchiveDamaged:
        cause: A file of the master's archive does not read back as it was written.
        fix: See [ArchiveIncomplete](#archiveincomplete).

  - topic: Passing faults in logs
    fix: |-
      These arise when programs race or restart. They try again, or go on without the step. Act only if work stalls:
      run `kubectl symphony doctor` and `kubectl symphony masters`.
    codes:
      AlreadyDecided: The same command or height was decided before.
      Busy: Too many requests wait.
      Unavailable: A master, Vault or API server can't serve the request now.
      TimedOut: A command was not decided in time. It may still be.
      NoLeader: No master is ready to propose the command.
      NotDue: A command came before its time or epoch.
      NotYourTurn: A master proposed before another's turn had lapsed.
      Behind: A master, or its chain node, lacks the previous block.
      Stale: A master showed an older record than one seen before.
      ReadingBehind: A reading of the chain is older than the decided state.
      LeafMissing: No master has shown a record that an enclave waits for.
      TaskNotInState: The Task has not reached the step of this command.
      TaskNotSeen: A master does not find the Task that another wants to admit.
      TaskStillThere: A master still sees a Task that another wants to cancel.
      TaskEnded: The Task ended while its enclave ran.
      EvidencePending: A Task is not timed out, because its evidence waits to be decided.
      ResultMissing: Evidence arrived before its sealed result.
      EnclaveMissing: No enclave is certified for this step yet.
      EnclaveReplaced: A later enclave has taken this step over.
      NotTheAggregator: Another enterprise or enclave aggregates the Task.
      SetReplaced: The Task has a later set of masked outputs.
      NotReserved: The Vault holds no budget reservation for the Task.
      ConsentChanged: A subject revoked consent during the Task, so the slice subtracts that subject.
      SnapshotReplaced: The Task has another snapshot, so the slice opens it again.
      RunAgain: The executor has more subjects to count.
      AlreadyStored: The Vault has stored this slice's output before.
      AlreadyReleased: The slice's output was released before.
      AlreadyRewarded: The chain has these node rewards already.
      AlreadyPublished: The chain has this dividend root already.
      AlreadySlashed: The chain has this penalty already.
      AlreadyRecorded: The chain has this epoch or double vote already.
      NothingDue: No inflation is due to be minted.
      Network: A connection to the API server failed.
      Timeout: The API server did not answer in time.
      Aborted: A program gave up its request to the API server.
      Stopped: An enclave or executor was told to stop.
      Conflict: Another program changed a Kubernetes object first.
      Gone: A watch of Kubernetes objects is too old, and starts again.
      Internal: The API server reported an error of its own.

  - topic: Inconsistencies in logs
    fix: |-
      A program has refused a block, command or plan that correct programs do not send. Check that all parties run
      the same release and genesis, with correct clocks and credentials. If they do, keep the logs and report it.
    codes:
      CommandMalformed: A command has no canonical form, or is too large.
      BlockMalformed: A proposal is not a block.
      BlockInvalid: A peer's block breaks the rules, or is not the certified one.
      BlockMisfit: A block does not follow this master's last one.
      BlockRefused: The rules refuse a block during a replay.
      StatementMisfit: A master's signed statement is about another block.
      HeightMismatch: A block does not have the next height.
      ParentMismatch: A block names another parent.
      TimeBackwards: A block's time is before the log's.
      TimeBeforeParent: A proposed block's time is before its parent's.
      TimeOutOfBound: A proposed block's time is too far from this master's clock.
      RulesFailed: The rules threw an error on a command.
      HandlerFailed: A handler of Kubernetes events threw an error.
      NotTaken: A command concerns trusted counters, which only old logs have.
      CertificateInvalid: A block's certificate does not hold.
      HeadMalformed: A certificate's height or digests are malformed.
      WrongGeneration: A certificate or vote is of another generation of masters.
      TooFewVotes: A certificate has fewer than two votes.
      VotesNotOrdered: A certificate's votes repeat a master, or are out of order.
      SameHead: An alleged double vote is twice for the same block.
      DifferentSlots: An alleged double vote is for two heights.
      BlobDigestMismatch: A master sent a result that does not have its digest.
      PiecesUnproven: A master sent parts of a Task that its certified record does not prove.
      PointFalse: A reading names a ledger version that the chain had passed at that time.
      NamespaceNotListed: A Task's namespace is not in this master's `submitterNamespaces`.
      TaskDiffers: A Task has another spec or user than the command that admits it.
      FindingDiffers: This master finds otherwise on a challenged sum.
      VaultUnknown: A command names a Vault that is not registered.
      NotAsked: A Vault answers a Task that did not ask it.
      ReservationMismatch: A Vault's reservation or charge does not fit the plan's privacy cost.
      EnvelopeMismatch: An output belongs to another envelope than the Task's.
      TooManyEnclaves: A slice or aggregator has restarted more than 32 times.
      SealInvalid: A slice's output does not open with its Vault's key.
      AudienceUnfit: An audience is not of the subjects that the Vault charged.
      BatchMismatch: A batch or chain record does not fit the decided ones.
      MalformedBatch: A batch has an invalid field, such as a negative amount.
      SumsDiffer: A batch's debits differ from what it pays out.
      TransfersNotOrdered: A batch's accounts repeat, or are out of order.
      AmountOverflow: A batch's sum exceeds 64 bits.
      TooMany: A list of a batch exceeds its limit.
      Malformed: A plan has wrong types or references, or the API server's answer can't be read.
      TooLarge: A plan, or a request to the API server, exceeds a limit.
      UnknownColumn: A plan names a column that its table lacks.
      UnknownValue: A plan names a value that its column does not list.
      TooFine: A plan's condition or cell is finer than the catalogue allows.
      KeyMisused: A plan uses a key as a value.
      WorkDependsOnData: A plan's work has no bound that is independent of the data.
      NotInJoins: A plan hands the joiner a value that it does not take.
      BadRequest: The API server refuses a request as malformed.
      Unauthorized: A program's credentials for the API server can't be read, or are refused.
      Invalid: The API server refuses an object that breaks its schema.
      Unsupported: The API server does not support a request's method or format.

# Words in the source that look like codes: names of Kubernetes, PostgreSQL, cloud providers and others.
notCodes:
  - AccessDenied
  - AccessDeniedException
  - AuthorizationHeaderMalformed
  - AwaitingSettlement
  - BlockBlob
  - CanonicalAttribute
  - ClusterRole
  - ClusterRoleBinding
  - ColumnsSupplied
  - ConfigMap
  - ConfigurationNeeded
  - CustomResourceDefinition
  - DateStyle
  - ExpiredToken
  - ExpiredTokenException
  - Failed
  - FallbackToLogsOnError
  - FieldValueForbidden
  - GreaterOrEqual
  - IfNotPresent
  - IllegalLocationConstraintException
  - IncompleteSignature
  - IntervalStyle
  - InvalidAccessKeyId
  - InvalidClientTokenId
  - InvalidIdentityToken
  - InvalidSignatureException
  - InvalidToken
  - JoinsPrivate
  - JournalCopied
  - LabelEncoder
  - LoadBalancer
  - EnclavesStart
  - EnclavesAccepted
  - FailedCreatePodSandBox
  - FailedMount
  - PodReadyToStartContainers
  - PodScheduled
  - ManifestApplied
  - ReduceSum
  - RulesEnforced
  - VolumesSized
  - MatMul
  - MicroEpsilon
  - MicroRho
  - NetworkPolicy
  - NodePort
  - OnFailure
  - OptIn
  - OutOfDate
  - OutOfDateConfigurationNeeded
  - PermanentRedirect
  - PersistentVolumeClaim
  - PolicyVersion
  - QueryAttribute
  - ReadWriteOnce
  - Released
  - ReplicaSet
  - ReportWork
  - RequestsAnswered
  - ApprovalsInForce
  - RoleBinding
  - ScsOrder
  - SignatureDoesNotMatch
  - SourcesMatch
  - StartRound
  - StatefulSet
  - StorageClass
  - SubjectsServed
  - MastersUncontested
  - PackageRegistry
  - PolicyAccepted
  - SubmittersServed
  - TablesAccepted
  - TasksAccepted
  - TimeZone
  - UnrecognizedClientException
  - UpToDate
  - VipsForeignLoad
  # The kubelet's reasons for a waiting container.
  - ContainerCreating
  - ErrImageNeverPull
  - ErrImagePull
  - ImagePullBackOff
  - InvalidImageName
  - PodInitializing
