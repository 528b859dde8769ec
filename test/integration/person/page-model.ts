/** For tests: a model of the person's page, which knows what she did and what she must see. */

/** One photo of a purchase. The reader may have missed its time. */
export interface Photo {
  /** The paper receipt that it shows. */
  readonly paper: number;
  readonly shop: string;
  readonly time: string | undefined;
  readonly total: number;
}

/** She earns alone, so each epoch with a reward pays the cap. */
const CAP = 5_000;

const areAlike = (one: Photo, other: Photo): boolean =>
  one.total === other.total && (!one.time || !other.time || one.time === other.time);

export class PageModel {
  kept: Photo[] = [];
  /** In base units of SYM. */
  earned = 0;
  wallet = '';
  waitingWallet: string | undefined;
  /** The names of her sign-in keys. */
  keys: string[] = [];
  uses = 0;
  /** The photos that earn, also the removed ones. */
  #rewarded: Photo[] = [];
  #hasNewReward = false;
  #wasErased = false;

  /** The number of rewards that the Vault must have granted since her last erasure. */
  get rewards(): number {
    return this.#rewarded.length;
  }

  isAskedAbout(photo: Photo): boolean {
    return this.kept.some((other) => areAlike(photo, other));
  }

  has({ paper }: Photo): boolean {
    return this.kept.some((other) => other.paper === paper);
  }

  keep(photo: Photo): void {
    this.kept.push(photo);
    // All papers are older than any erasure.
    if (this.#wasErased || this.#rewarded.some((other) => areAlike(photo, other))) return;
    this.#rewarded.push(photo);
    this.#hasNewReward = true;
  }

  remove(photo: Photo): void {
    this.kept = this.kept.filter((other) => other !== photo);
  }

  rename(photo: Photo, shop: string): void {
    this.kept = this.kept.map((other) => (other === photo ? { ...photo, shop } : other));
  }

  closeEpoch(): void {
    if (this.#hasNewReward) this.earned += CAP;
    this.#hasNewReward = false;
  }

  erase(): void {
    Object.assign(this, new PageModel());
    this.#rewarded = [];
    this.#hasNewReward = false;
    this.#wasErased = true;
  }
}
