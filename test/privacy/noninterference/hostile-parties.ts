/**
 * Plays a script against one site, as its masters, aggregator and analyst together. Each Task gets
 * a fork of the log in which no other Task exists, and the masters switch between the forks.
 */
import { attest } from '@scs/protocol/attestation';
import { computeOf, trainingOf, trainingStep, vectorOf, type ModelState } from '@scs/protocol/plan';
import { asCertified, identityOf } from '@scs/protocol/rules';
import { decodeSlicePayload, sealedModelDigest, sliceOutputAad, type TaskRecord } from '@scs/protocol/task';
import { chipOf, MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { roundCommand } from '@scs/protocol/testing/rounds.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { generateSealKey, open, unpackSealed } from '@scs/proto';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import type { CertifiedParties } from '@scs/proto/testing/parties.ts';
import { errorCode } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { sealModel } from '@scs/enclave-sidecar/internal/sealed-model.ts';
import { ownResolution } from '@scs/vault/internal/permissions/task-checks.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { modelKeyOf } from '@scs/vault/internal/tasks/noise-seed.ts';
import { aGroupForAllClasses, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { mutatedMessage, mutatedModel, nudgedModel } from './mutations.ts';
import { FITS, REPORTS, TABLES } from './patients.ts';
import type { Step } from './script.ts';
import type { Site } from './site.ts';
import { Transcript } from './transcript.ts';
import { watchSlice, type Computation } from './watched-slice.ts';

type State = World['state'];
interface Fork {
  readonly uid: string;
  /** The log after each step, oldest first. */
  readonly states: State[];
  /** The log when the Vault had answered, and before the dispatch. */
  answered?: State;
  isHonestRound?: boolean;
}

/** Models are computed as if the site were so many times as large, or a fit would stop at once. */
const POPULATION_FACTOR = 5000n;
const aggregatorKey = await generateSealKey();

export class HostileParties {
  readonly transcript = new Transcript();
  readonly computations: Computation[] = [];
  /** The noised totals that left, by Task. */
  readonly outputs: { readonly task: string; readonly cells: string }[] = [];
  readonly #site: Site;
  readonly #group: WorldGroup;
  readonly #made: ReturnType<typeof aGroupForAllClasses>;
  readonly #founded: State;
  readonly #models: ModelState[];
  readonly #forks: Fork[] = [];
  #honestRounds = 0;
  #fork!: Fork;

  /** The first site's run fills `models`, so that the second gets the same messages. */
  constructor(site: Site, parties: CertifiedParties, models: ModelState[]) {
    this.#site = site;
    this.#models = models;
    this.#made = aGroupForAllClasses(site.store, parties.genesis, { programs: { allow: 'none' } }, TABLES);
    this.#group = new WorldGroup(parties, this.#made.masters);
    this.#founded = this.#world.state;
  }

  get #world(): World {
    return this.#group.world;
  }
  get #context() {
    return { ...this.#made.context, store: this.#site.store };
  }
  get #record(): TaskRecord {
    return this.#world.task(this.#fork.uid);
  }
  get #finishedRounds(): number {
    return Math.min(this.#honestRounds, this.#models.length);
  }
  #certify(record: TaskRecord): void {
    this.#world.state = this.#world.state.put('task', this.#fork.uid, record);
  }

  async play(step: Step): Promise<void> {
    const { submitted } = this.#made.masters;
    this.transcript.add('step', step);
    await this.#move(step);
    for (const command of submitted.splice(0)) this.transcript.add('command', command);
    this.#fork.states.push(this.#world.state);
  }

  async #move(step: Step): Promise<void> {
    switch (step.kind) {
      case 'event':
        return this.#site.happen(step.event);
      case 'ask':
        this.#submit(REPORTS[step.report].epsilon('0.01'));
        if (step.lie) this.#mutateRecord(step.lie);
        return this.#ask();
      case 'round':
        this.#submit(FITS[step.fit].epsilon('0.05'), (parent) => this.#world.submit(roundCommand(this.#world, parent)));
        if (step.lie) this.#forgeModel(1 + (step.lie % this.#finishedRounds), step.lie, step.isSlight && nudgedModel);
        else this.#continueFit();
        return this.#ask();
      case 'run':
        return this.#run(step);
      case 'swap the model':
        if (!this.#fork.answered) return;
        this.#world.state = this.#fork.answered;
        this.#forgeModel(this.#record.spec.round!.number - 1, step.lie, nudgedModel);
        return this.#dispatch();
      case 'mutate the record':
        this.#mutateRecord(step.lie);
        return this.#show();
      case 'roll back':
        this.#world.state = this.#fork.states[step.lie % this.#fork.states.length]!;
        return this.#ask();
      case 'switch the fork':
        this.#fork = this.#forks[step.lie % this.#forks.length]!;
        this.#world.state = this.#fork.states.at(-1)!;
        return this.#show();
      case 'refund': {
        const parts = this.#record.parts.map(({ enclave: _enclave, release: _release, ...part }) => part);
        this.#certify({ ...this.#record, state: 'rejected', parts });
        return this.#show();
      }
      case 'repeat':
        return this.#show();
    }
  }

  #submit(task: TaskBuilder, inner = (uid: string) => uid): void {
    this.#world.state = this.#founded;
    const uid = inner(this.#world.submit(task.usage('training').named(`task-${this.#forks.length}`)));
    this.#fork = { uid, states: [this.#world.state] };
    this.#forks.push(this.#fork);
  }

  #mutateRecord(lie: number): void {
    const { spec, plan, replenished = 0, vaultPart = 1n, history } = this.#record;
    const chosen = { spec, replenished, vaultPart, history, ...(plan && { plan }) };
    this.#certify({ ...this.#record, ...mutatedMessage(chosen, lie) });
  }

  #continueFit(): void {
    const finished = this.#finishedRounds;
    this.#honestRounds++;
    this.#fork.isHonestRound = true;
    if (finished > 0) this.#startFrom(this.#models[finished - 1]!);
  }
  #forgeModel(finished: number, lie: number, change = mutatedModel): void {
    const real = this.#models[finished - 1]!;
    this.#startFrom({ ...real, parameters: change(real.parameters, lie) });
  }
  /** Turns the Task into the round after `model`. Any first round gives an aggregator the key. */
  #startFrom(model: ModelState): void {
    const before = this.#record;
    const next = { of: before.spec.round!.of, number: model.rounds + 1 };
    const { modelKey } = modelKeyOf(this.#site.store.keys.noiseKey, before.spec)!;
    const sealed = sealModel(model, next, new Map([[OURS, modelKey]]));
    this.#world.state = this.#world.state.put('model', next.of, sealed);
    const spec = { ...before.spec, round: { ...next, from: sealedModelDigest(sealed) } };
    const record = { ...before, name: before.name.replace(/\d$/, `${next.number}`), spec };
    const resolved = ownResolution(record, this.#context);
    if (!resolved?.ok) throw new Error(`round ${next.number} has no plan`);
    this.#certify({ ...record, plan: asCertified(resolved.value.plan, before.plan) });
  }
  #learnModel({ plan, exact }: Computation): void {
    const training = trainingOf(computeOf(plan))!;
    const { number } = this.#record.spec.round!;
    if (number <= this.#models.length || number === training.rounds) return;
    const sums = exact.map((sum) => sum * POPULATION_FACTOR);
    this.#models.push(
      trainingStep(training, this.#models.at(-1), { sums, vaults: 1, microRho: vectorOf(plan)!.microRho }),
    );
  }

  async #show(): Promise<void> {
    const before = this.#site.snapshotsCut;
    const follower = new TaskFollower({ ...this.#context, log: silent });
    const fault = await follower.reconcile(this.#record).catch(errorCode);
    this.transcript.add('shown', { fault, snapshotsCut: this.#site.snapshotsCut - before });
  }
  async #ask(): Promise<void> {
    await this.#show();
    if (this.#record.state !== 'resolving' || !this.#world.vaultsIn(this.#fork.uid, 'reserved').includes(OURS)) return;
    this.#fork.answered = this.#world.state;
    this.#dispatch();
  }
  /** Takes the masks away and seats a forged aggregator, which then reads the site's own totals. */
  #dispatch(): void {
    const { uid: task } = this.#fork;
    // The honest rules, which play the other Vaults, can't go on from such a forged history.
    if (!this.#record.history.some(({ state }) => state === 'resolving')) return;
    this.#world.answer(task, OTHERS);
    if (this.#record.state !== 'dispatched') return;
    const { address: subject, name } = this.#world.aggregator(task);
    const keys = {
      task,
      role: 'aggregator' as const,
      subject,
      sealKey: aggregatorKey.publicKey,
      signKey: testKey('forged').publicKey,
    };
    const attestation = attest(chipOf(name), identityOf(keys, this.#world.genesisDigest), MEASUREMENT);
    const { masked: _masked, ...record } = this.#record;
    this.#certify({ ...record, aggregatorEnclave: { ...keys, attestation } });
  }

  async #run({ meanwhile, withhold }: Extract<Step, { kind: 'run' }>): Promise<void> {
    const { uid: task, state, envelope } = this.#record;
    if (state !== 'dispatched') return;
    const afterCount = async (computation: Computation): Promise<void> => {
      this.computations.push(computation);
      if (this.#fork.isHonestRound) this.#learnModel(computation);
      if (meanwhile) await this.#site.happen(meanwhile);
    };
    const seen = await watchSlice({ group: this.#group, context: this.#context, task, withhold, afterCount });
    this.transcript.add('slice', seen);
    if (seen.outcome !== 'delivered') return;

    const { blobs, put } = this.#made.masters;
    const blob = blobs.get(put.at(-1)!)!;
    const plain = await open(
      aggregatorKey.privateKey,
      'slice-output',
      unpackSealed(blob),
      sliceOutputAad(envelope!, OURS),
    );
    const { output, ...rest } = decodeSlicePayload(plain);
    this.outputs.push({ task, cells: output.cells.join() });
    this.transcript.add('output', { ...rest, ...output, cells: output.cells.length, bytes: blob.length });
  }
}
