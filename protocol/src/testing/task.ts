/** A task as a submitter would write it: `aTask().query('coffee').maxFee('5').signed(genesis)`. */
import { authorizationMessage } from '../task/authorization.ts';
import type { Command } from '../log/commands.ts';
import { genesisDigest, type Genesis } from '../governance/genesis.ts';
import { sign } from '../core/keys.ts';
import type { Usage } from '../governance/policy.ts';
import { TaskSpec, type Query } from '../resources/task.ts';
import { parseVaultChoice } from '../resources/vault-choice.ts';
import { instantMs } from '../core/dates.ts';
import { encodeSqlPlan, type SignedPlan } from '../sql/encoding.ts';
import type { JoinMember, JoinPlan } from '../sql/join/plan.ts';
import { actorKey, digestOf, testKey } from './keys.ts';
import { call, column, date, filter, planOf, scan, text } from './sql/sql.ts';
import { nextTaskName } from './task-names.ts';
import { chainIdOf } from '../governance/chain.ts';

export type AdmitCommand = Extract<Command, { type: 'task.admit' }>;

const FIRST_DAY = '2017-10-04';
const END_DAY = '2018-01-02';

/** Counts the buyers of a product group in 90 days, by age. The three cells are those of `aCatalogue()`. */
const buyersInSql = (group: string): Pick<TaskSpec, 'sql' | 'sqlPlan'> => {
  const isInPeriod = call(
    'and',
    call('ge', column('purchase_day'), date(FIRST_DAY)),
    call('lt', column('purchase_day'), date(END_DAY)),
  );
  const isCounted = call('and', call('eq', column('product_group'), text(group)), isInPeriod);
  const plan = planOf(
    [scan('age_group', 'product_group', 'purchase_day'), filter(0, isCounted)],
    [{ value: column('age_group'), cells: ['under_45', '45_and_over', 'unknown'] }],
  );
  const sql = `SELECT age_group, count(DISTINCT subject) FROM retail.purchase
WHERE product_group = '${group}' AND purchase_day >= '${FIRST_DAY}' AND purchase_day < '${END_DAY}' GROUP BY 1`;
  return { sql, sqlPlan: encodeSqlPlan(plan) };
};

/** The same count as a `spec.query`. */
const BUYERS_AS_QUERY: Partial<Query> = {
  domain: 'retail.purchase',
  where: [
    { attribute: 'product_group', in: ['coffee'] },
    { attribute: 'purchase_day', from: FIRST_DAY, until: END_DAY },
  ],
  groupBy: 'age_group',
};

/** A spec that names one of these fields states its own question. */
const QUESTION_FIELDS = ['sql', 'query', 'compute', 'train'];

export class TaskBuilder {
  #name = nextTaskName();
  #namespace = 'roastery';
  #submitter = 'roastery';
  #user: string | undefined;
  #expiry = '2026-01-10T00:00:00Z';
  #nonce: string | undefined;
  #group = 'coffee';
  #spec: Record<string, unknown> = {
    class: 'query',
    usage: 'marketing',
    privacy: { epsilon: '0.5', minimumResultCardinality: 20 },
    coordination: { quorum: 2 },
    maxFee: '10',
    resultKey: testKey('result').publicKey,
  };

  in(namespace: string): this {
    this.#namespace = namespace;
    return this;
  }
  named(name: string): this {
    this.#name = name;
    return this;
  }
  /** Sets the product group that is counted. */
  query(group: string): this {
    this.#group = group;
    return this.#spec['query'] ? this.asking({ where: [{ attribute: 'product_group', in: [group] }] }) : this;
  }
  /** Asks by `spec.query` in place of SQL. `changes` replace fields of the default count. */
  asking(changes: Partial<Query> = {}): this {
    return this.with({ query: { ...BUYERS_AS_QUERY, ...(this.#spec['query'] as object), ...changes } });
  }
  sql(plan: SignedPlan): this {
    return this.with({ query: undefined, sql: 'SELECT', sqlPlan: encodeSqlPlan(plan) });
  }
  audience(plan: SignedPlan, best?: string): this {
    return this.sql(plan).with({ class: 'compute', audience: { expiresSeconds: 3600, ...(best && { best }) } });
  }
  join(plan: JoinPlan, vaults: readonly JoinMember[]): this {
    return this.sql(plan).with({ join: { vaults } }).quorum(vaults.length);
  }
  by(submitter: string): this {
    this.#submitter = submitter;
    return this;
  }
  presentedBy(user: string): this {
    this.#user = user;
    return this;
  }
  usage(usage: Usage): this {
    return this.with({ usage });
  }
  epsilon(epsilon: string): this {
    return this.with({ privacy: { ...(this.#spec['privacy'] as object), epsilon } });
  }
  minimum(minimumResultCardinality: number): this {
    return this.with({ privacy: { ...(this.#spec['privacy'] as object), minimumResultCardinality } });
  }
  quorum(quorum: number): this {
    return this.with({ coordination: { ...(this.#spec['coordination'] as object), quorum } });
  }
  /** Takes a choice as its text, such as `region=north`. */
  choosing(vaults: string): this {
    return this.with({ coordination: { ...(this.#spec['coordination'] as object), vaults: parseVaultChoice(vaults) } });
  }
  maxFee(maxFee: string): this {
    return this.with({ maxFee });
  }
  deadline(deadlineSeconds: number): this {
    return this.with({ deadlineSeconds });
  }
  expiring(expiry: string): this {
    this.#expiry = expiry;
    return this;
  }
  nonce(nonce: string): this {
    this.#nonce = nonce;
    return this;
  }
  with(fields: Record<string, unknown>): this {
    this.#spec = { ...this.#spec, ...fields };
    return this;
  }

  get uid(): string {
    return digestOf(`uid ${this.#name}`).slice(0, 32);
  }
  spec(): TaskSpec {
    const hasQuestion = QUESTION_FIELDS.some((field) => field in this.#spec);
    const question = hasQuestion ? {} : buyersInSql(this.#group);
    return TaskSpec.parse({ submitter: actorKey(this.#submitter).address, ...question, ...this.#spec });
  }
  unsigned(): AdmitCommand {
    const user = this.#user ?? this.#submitter;
    return { type: 'task.admit', uid: this.uid, namespace: this.#namespace, name: this.#name, spec: this.spec(), user };
  }
  /** Signs the task with the submitter's key for this genesis. */
  signed(genesis: Genesis): AdmitCommand {
    const { namespace, name, spec, ...rest } = this.unsigned();
    const { seed, publicKey } = actorKey(this.#submitter);
    const nonce = this.#nonce ?? digestOf(`nonce ${name}`).slice(0, 32);
    const expiryMs = BigInt(instantMs(this.#expiry) ?? 0);
    const chainId = chainIdOf(genesis);
    const message = authorizationMessage({
      genesis: genesisDigest(genesis),
      chainId,
      namespace,
      name,
      spec,
      nonce,
      expiryMs,
    });
    const authorization = { publicKey, nonce, expiry: this.#expiry, signature: sign(seed, message) };
    return { ...rest, namespace, name, spec: { ...spec, authorization } };
  }
}
export const aTask = (): TaskBuilder => new TaskBuilder();
