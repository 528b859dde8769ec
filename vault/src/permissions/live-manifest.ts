/**
 * Keeps a running Vault's manifest equal to what its owner has declared, and stops its tasks
 * whenever it can't be sure of that (rule C5).
 *
 * The mounted file can be stale, so the agent also sends the spec with each health check. A Vault
 * that has no agent's key follows the file alone.
 */
import { isDeepStrictEqual } from 'node:util';
import { parseJsonAs, verifyStatement } from '@scs/protocol/core';
import { accessNeedingRestart, RELOADED_FIELDS, SpecDeclaration, specDigest, VaultSpec } from '@scs/protocol/resources';
import { errorCode, type Logger } from '@scs/runtime';
import { MANIFEST_PENDING, refusal, type Refusal } from '../refusal.ts';

export interface LiveManifestOptions {
  /** All services share this object. Its reloaded fields are replaced in place. */
  readonly manifest: VaultSpec;
  readonly vault: string;
  readonly genesisDigest: string;
  /** These two read the mounted files as they are now, and throw ConfigError. */
  readonly mountedSpec: () => VaultSpec;
  readonly agentKey: () => string | undefined;
  /** Runs once the manifest is confirmed and after each change. Tasks wait until it succeeds. */
  readonly apply: () => Promise<void>;
  readonly onEnforced: () => void;
  readonly log: Logger;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/**
 * How long a confirmation of the manifest holds. The agent confirms every 30 s. The same limit
 * applies to the kubelet's delay in updating a mounted file.
 */
export const LEASE_MS = 5 * 60_000;
/** A restart normally begins within this time, and the next process then answers the task. */
export const RESTART_GRACE_MS = 30_000;

const notApplied = (why: string): Refusal =>
  refusal('ManifestNotApplied', `this Vault takes no Task for now, because ${why}`);

/** Returns undefined if this release would ignore a part of the spec. */
const parseLosslessly = (json: string): VaultSpec | undefined => {
  const spec = parseJsonAs(VaultSpec, json);
  return spec && isDeepStrictEqual(spec, JSON.parse(json)) ? spec : undefined;
};

/** A removed issuer must lose its access even if the rest of the spec is unknown here. */
const DeclaredRights = VaultSpec.pick({ rights: true });

/** These sources decide who counts. */
const consentSources = ({ sources }: VaultSpec): VaultSpec['sources'] =>
  sources.filter(({ consents, grant }) => consents ?? grant);

export class LiveManifest {
  readonly #options: LiveManifestOptions;
  readonly #hasAgent: boolean;
  #declaration: SpecDeclaration | undefined;
  #declaredSpec: VaultSpec | undefined;
  #declaredRights: VaultSpec['rights'];
  #confirmedAt: number;
  /** The digest of the manifest, once that is confirmed. */
  #wantedDigest: string | undefined;
  /** The digest for which `apply` has last succeeded. */
  #appliedDigest: string | undefined;
  #applying: Promise<void> | undefined;
  /** Set while the declared spec can't be enforced. */
  #obstacle: { readonly why: string; readonly since: number } | undefined;
  #consentsDifferSince: number | undefined;

  constructor(options: LiveManifestOptions) {
    this.#options = options;
    this.#hasAgent = options.agentKey() !== undefined;
    this.#declaredRights = options.manifest.rights;
    this.#confirmedAt = options.now();
  }

  /** Why no task may begin, open or release now. */
  get refusal(): Refusal | undefined {
    const now = this.#options.now();
    if (this.#hasAgent && now - this.#confirmedAt > LEASE_MS)
      return notApplied('its agent has not confirmed its manifest for five minutes');
    if (this.#consentsDifferSince !== undefined && now - this.#consentsDifferSince > LEASE_MS)
      return notApplied('a changed source of consents has not reached it');
    if (this.#obstacle)
      return now - this.#obstacle.since < RESTART_GRACE_MS ? MANIFEST_PENDING : notApplied(this.#obstacle.why);
    const isApplied = this.#appliedDigest !== undefined && this.#appliedDigest === this.#wantedDigest;
    return isApplied ? undefined : MANIFEST_PENDING;
  }

  /** The digest of the spec under which it answers tasks. It is empty while it answers none. */
  get digest(): string {
    return this.refusal ? '' : (this.#appliedDigest ?? '');
  }

  /**
   * Whether a field is enforced as declared. It is not while its change waits for a restart, even
   * if that stops no task.
   */
  enforces(field: keyof VaultSpec): boolean {
    return !this.refusal && isDeepStrictEqual(this.#options.manifest[field], this.#declaredSpec?.[field]);
  }

  /** The ways to sign in that the owner declared last, even if they wait for a restart. */
  get declaredRights(): VaultSpec['rights'] {
    return this.#declaredRights;
  }

  /** Enforces the mounted file, unless the Vault has an agent. Never rejects. */
  async followFile(): Promise<void> {
    if (!this.#hasAgent) await this.#blockOnFailure(() => this.#enforce(this.#options.mountedSpec()));
  }

  /** Takes the spec that came with a health check. Never rejects. */
  declare(request: { readonly declaration: string; readonly signature: string }): Promise<void> {
    if (!this.#hasAgent) return this.followFile();
    return this.#blockOnFailure(async () => {
      const declaration = parseJsonAs(SpecDeclaration, request.declaration);
      if (!declaration || !this.#isFromAgent(declaration, request.signature) || this.#isOvertaken(declaration)) return;
      this.#declaration = declaration;
      this.#confirmedAt = this.#options.now();
      this.#declaredRights = parseJsonAs(DeclaredRights, declaration.spec)?.rights;
      const spec = parseLosslessly(declaration.spec);
      if (!spec) return this.#block('its release does not know all of its manifest');
      this.#compareConsentSources(spec);
      await this.#enforce(spec);
    });
  }

  /** Notes since when the mounted file has other sources of consents than the declared spec. */
  #compareConsentSources(declared: VaultSpec): void {
    const { now, mountedSpec } = this.#options;
    if (isDeepStrictEqual(consentSources(declared), consentSources(mountedSpec())))
      this.#consentsDifferSince = undefined;
    else this.#consentsDifferSince ??= now();
  }

  /** Slices have the agent's TLS certificate too, so only its signature tells them apart. */
  #isFromAgent(declaration: SpecDeclaration, signature: string): boolean {
    const { vault, agentKey, genesisDigest } = this.#options;
    const key = agentKey();
    if (key === undefined || declaration.vault !== vault) return false;
    return verifyStatement(key, 'vault.declare', genesisDigest, declaration, signature);
  }

  /**
   * Whether a newer declaration has already arrived. A restored cluster counts generations again,
   * so a higher one wins only during its lease.
   */
  #isOvertaken({ uid, generation }: SpecDeclaration): boolean {
    const last = this.#declaration;
    return last?.uid === uid && last.generation > generation && this.#options.now() - this.#confirmedAt <= LEASE_MS;
  }

  async #enforce(spec: VaultSpec): Promise<void> {
    const { manifest } = this.#options;
    this.#declaredSpec = spec;
    this.#declaredRights = spec.rights;
    const stuck = accessNeedingRestart(manifest, spec);
    // New rules beside old tables or keys could permit what neither manifest does.
    if (stuck.length > 0) return this.#block(`it has not restarted for the change of spec.${stuck.join(', spec.')}`);
    Object.assign(manifest, Object.fromEntries(RELOADED_FIELDS.map((field) => [field, spec[field]])));
    this.#wantedDigest = specDigest(manifest);
    if (this.#appliedDigest === this.#wantedDigest) return;
    this.#applying ??= this.#applyWanted().finally(() => (this.#applying = undefined));
    await this.#applying;
  }

  /**
   * Runs `apply` until it has caught up. The manifest may change again, or be blocked, meanwhile.
   */
  async #applyWanted(): Promise<void> {
    const { apply, onEnforced, log } = this.#options;
    this.#appliedDigest = undefined;
    let digest: string | undefined;
    do {
      digest = this.#wantedDigest;
      if (digest === undefined) return;
      await apply();
    } while (digest !== this.#wantedDigest);
    this.#appliedDigest = digest;
    this.#obstacle = undefined;
    log.info({ digest, generation: this.#declaration?.generation }, 'the manifest is enforced');
    onEnforced();
  }

  async #blockOnFailure(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#block(`applying its manifest failed with ${errorCode(error)}`);
    }
  }

  #block(why: string): void {
    const { log, now } = this.#options;
    if (why !== this.#obstacle?.why) log.warn({ why }, 'no task is taken');
    this.#obstacle = { why, since: this.#obstacle?.since ?? now() };
    this.#wantedDigest = undefined;
    this.#appliedDigest = undefined;
  }
}
