/** A pilot of three hospitals in one process, under a calendar that the test advances. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import { parse } from 'yaml';
import { encodeGenesis } from '@scs/protocol/governance';
import { aPolicy, enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aChainlessGenesis, asPilotPolicy } from '@scs/protocol/testing/pilot.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { generateSealKey } from '@scs/proto';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import { certify } from '@scs/proto/testing/parties.ts';
import { symphony, type CliRun } from '@scs/cli/testing/cli.ts';
import { writeKeyFolder } from '@scs/client/core';
import { withTableFile } from '@scs/client/tables';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { studyPolicy } from '@scs/trial';
import { aFolder } from '@scs/vault/testing/a-store.ts';
import { YearMasters } from './masters.ts';
import { TABLE, tableFile } from './patients.ts';
import { Site } from './site.ts';

export const MINUTE_MS = 60_000;
export const DAY_MS = 86_400_000;

const PATH = /\/v1\w*\/(?:namespaces\/([^/]+)\/)?([^/]+)(?:\/([^/]+))?$/;

export class Pilot implements AsyncDisposable {
  readonly masters: YearMasters;
  readonly world: World;
  /** The hospitals whose Vaults are in the study. */
  sites: Site[] = [];
  readonly #hospitals = new Map<string, Site>();
  readonly #group: WorldGroup;
  readonly #folder: string;
  readonly #ending: AsyncDisposableStack;
  readonly #stop = new AbortController();

  private constructor(group: WorldGroup, masters: YearMasters, folder: string, ending: AsyncDisposableStack) {
    this.masters = masters;
    this.world = masters.world;
    this.#group = group;
    this.#folder = folder;
    this.#ending = ending;
  }

  /** The group has the shipped policy `study`, no chain, and no Vault yet. */
  static async found(time: number): Promise<Pilot> {
    const ending = new AsyncDisposableStack();
    vi.useFakeTimers({ toFake: ['Date'], now: time });
    ending.defer(() => void vi.useRealTimers());
    const { folder, remove } = await aFolder();
    ending.defer(remove);
    const policy = { ...studyPolicy(), fees: asPilotPolicy(aPolicy()).fees, enclave: aPolicy().enclave };
    const catalogue = withTableFile(tableFile([]), 'tables.yaml', 'CatalogueInvalid');
    const parties = await certify(aChainlessGenesis({ time, policy, catalogue }));
    const masters = new YearMasters(new World(parties.genesis));
    const pilot = new Pilot(ending.use(await new WorldGroup(parties, masters).serve()), masters, folder, ending);
    await pilot.#install();
    return pilot;
  }

  async #install(): Promise<void> {
    const server = await testApiServer((path, body, { url = '' }) => {
      const query = new URLSearchParams(url.split('?')[1]);
      const [, namespace = '', plural = '', name] = PATH.exec(path) ?? [];
      const site = plural === 'vaults' ? this.#hospitals.get(namespace) : undefined;
      return site ? { body: site.object(body) } : this.masters.answer(plural, name, body, query);
    });
    writeFileSync(this.at('kubeconfig'), this.#ending.use(server).kubeconfig);
    writeFileSync(this.at('genesis.bin'), encodeGenesis(this.world.genesis));
    const { analyst } = this.masters;
    await this.makeKeys(analyst);
    const running = [this.masters.run(this.#stop.signal)];
    for (const name of enterprises) {
      const manifest = await this.must(
        'vault',
        'new',
        'hospital',
        '-n',
        name,
        '--table',
        TABLE,
        '--allow',
        analyst,
        '--people',
        '2000',
      );
      const addresses = { enterprise: actorKey(name).address, actors: [actorKey(analyst).address] };
      const spec = { ...(parse(manifest) as { spec: object }).spec, ...addresses, subjects: { kind: 'email' } };
      const site = new Site(name, spec, this.#group, this.masters, this.at(name));
      this.#hospitals.set(name, site);
      running.push(site.runPods(this.#stop.signal));
      this.#ending.defer(() => site.stop());
    }
    this.#ending.defer(async () => {
      this.#stop.abort();
      await Promise.all(running);
    });
  }

  at(name: string): string {
    return join(this.#folder, name);
  }

  hospital(name: string): Site {
    return this.#hospitals.get(name)!;
  }

  async makeKeys(name: string): Promise<void> {
    const { seed, publicKey, address } = actorKey(name);
    const result = await generateSealKey();
    await writeKeyFolder(this.at(name), {
      public: { kind: 'submitter', name, publicKey, address, resultKey: result.publicKey },
      secrets: { 'actor.key': seed, 'result.key': result.privateKey },
    });
  }

  async open(site: Site): Promise<void> {
    await site.start();
    if (site.said.reason !== 'Serving') throw new Error(site.said.message);
    await site.importAll();
    await site.register();
    this.sites.push(site);
  }

  /** Empties the Vault's volume, runs the command that it then advises, and returns the output. */
  async loseAndRestore(site: Site): Promise<string> {
    await site.stop();
    rmSync(site.at('data'), { recursive: true });
    mkdirSync(site.at('data'));
    await site.start();
    const [, advice = ''] = /run: kubectl symphony ([^.]+)/.exec(site.said.message) ?? [];
    return this.must(...advice.split(' '), '--yes');
  }

  /** Runs a command of the plugin. */
  run(...args: string[]): Promise<CliRun> {
    const environment = { SCS_GENESIS: this.at('genesis.bin'), SCS_KEYS: this.at(this.masters.analyst) };
    return symphony([...args, '--kubeconfig', this.at('kubeconfig')], {
      environment,
      now: new Date(),
      signal: this.#stop.signal,
    });
  }
  async must(...args: string[]): Promise<string> {
    const { code, out, err } = await this.run(...args);
    if (code !== 0) throw new Error(err);
    return out;
  }

  /** Waits for a state that the running command leads to. Throws if that ends first. */
  async until(command: Promise<CliRun>, holds: () => boolean): Promise<void> {
    const ended = await Promise.race([this.masters.until(holds), command]);
    if (ended) throw new Error(`The command ended too early: ${ended.err}`);
  }

  /** Moves every party's clock. Halted masters handle no deadline until the time is over. */
  advance(ms: number, { areMastersHalted = false } = {}): void {
    if (areMastersHalted) this.world.time += ms;
    this.world.advance(areMastersHalted ? 0 : ms);
    vi.setSystemTime(this.world.time);
    this.masters.changed();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#ending.disposeAsync();
  }
}
