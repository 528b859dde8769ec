/**
 * The texts of the page, apart from `session/refusals.ts`. The Vault itself supplies the policy's
 * sentences, and the notices that it records with grants.
 */
import {
  addressText,
  counted,
  dayText,
  exactSymText,
  listText,
  moneyText,
  nameText,
  symText,
  timeText,
  type Integer,
} from './format.ts';

/** Looks a name up, and shows an unknown one as it is. */
const wordsFor =
  (words: Readonly<Record<string, string>>) =>
  (name: string): string =>
    words[name] ?? name;

export const common = {
  sections: 'Sections',
  home: 'Rewards',
  homeWithoutMoney: 'Receipts',
  privacy: 'Privacy',
  waiting: 'One moment …',
  dismiss: 'Close this message',
  nothing: 'Nothing so far.',
  details: 'Details',
  cancel: 'Cancel',
  back: 'Back',
  remove: 'Remove',
  confirmLeaving: 'Leave without storing your changes?',
  tryAgain: 'Try again',
  unreachable: 'There is no connection. Try again.',
  failed: 'Something went wrong. Try again later.',
  showMore: (count: number) => `Show ${count} more`,
  downloaded: (name: string) => `${name} was downloaded.`,
  submitter: ({ name, address }: { name?: string | undefined; address: string }) =>
    name === undefined ? `Company ${address.slice(0, 10)}…` : nameText(name),
};

export const welcome = {
  withRewards: {
    title: 'Turn your receipts into rewards',
    points: [
      ['Snap a receipt', 'It is read for you in a few seconds.'],
      ['Get your share', 'When companies pay to learn from receipts, you earn digital coins. You can get offers too.'],
      ['Stay in charge', 'You choose how your data is used, and can erase it at any time.'],
    ],
  },
  withoutRewards: {
    title: 'You decide about your data',
    points: [
      ['See it', 'Find out what is held about you, and who has used it.'],
      ['Choose', 'Turn each use on or off.'],
      ['Take it or erase it', 'Download a copy, or erase it at any time.'],
    ],
  },
};

export const signIn = {
  button: 'Sign in',
  otherWays: 'Use a key instead',
  walletOnly: 'Your wallet opens with its passkey or key file, even after you have erased your data.',
  walletElsewhere: 'Any SYM in this wallet is still yours. Its key file opens it in a wallet app for Aptos.',
  key: 'Or paste your key',
  useKey: 'Use this key',
  done: 'You are signed in.',
  failed: 'The sign-in did not succeed. Try again.',
  unknownKey: 'This key signs nobody in here, and has no rewards waiting.',
  expired: 'Your sign-in has ended. Please sign in again.',
  signOut: 'Sign out',
  signedOut: 'You are signed out.',
  signedOutHere:
    'This device has forgotten your sign-in. The company could not be told, so it ends there within a day.',
};

export const keys = {
  usePasskey: 'Use my passkey',
  useFile: 'Use my key file',
  passkeyName: (company: string) => `${company} wallet, ${timeText(new Date().toISOString())}`,
  passkeyCancelled: 'No passkey was used. Try again, or use a key file.',
  passkeyUnsupported: 'Passkeys on this device can’t hold a wallet. Use a key file instead.',
  browserTooOld: 'This browser is too old to use keys. Please update it.',
  notAKey: 'This is not a key. Choose the key file that you saved.',
  title: 'Keys that sign you in',
  since: (time: string) => `since ${timeText(time)}`,
  remove: (publicKey: string) => `Remove key ${publicKey.slice(0, 8)}`,
  confirmRemoval: 'Remove this key? It will no longer sign you in, so be sure that you have another way.',
  removed: 'The key was removed.',
  add: 'Add a key file',
  added: 'The key was added.',
  make: 'Make a new key',
  made: 'The key was added and downloaded. Keep the file to yourself.',
  proofs: 'Download the dividend proofs of my sign-in key',
  noDividends: 'The account of this key has no dividends here.',
};

const usage = wordsFor({
  personal: 'Services for you',
  marketing: 'Offers and campaigns',
  analytics: 'Statistics',
  training: 'Improving models',
  matching: 'Matching with other companies',
});

export const consent = {
  usage,
  firstTitle: 'Before you add a receipt',
  optional: 'Optional',
  optionalEarns: 'Optional: more ways to earn',
  changeLater: 'You can change all of this under Privacy.',
  agree: 'Agree and continue',
  title: 'Your choices',
  about: 'Turning a use off takes effect at once, also for questions under way. Results already handed over stay.',
  objected: 'This is off because you said no to another use. You can turn it on yourself.',
  ground: (basis: string) => `The company turned this on, and gave as its ground: ${basis}`,
  changed: (name: string, isGranted: boolean) => `${usage(name)}: ${isGranted ? 'on' : 'off'}.`,
  history: 'Your earlier choices',
};

export const receipts = {
  add: 'Add a receipt',
  advice: 'Lay it flat, in good light. The photo’s location is removed before it is sent.',
  pictureDays: (days: number) => `Pictures are deleted after ${counted(days, 'day')}.`,
  take: 'Take a picture',
  choose: 'Choose a file',
  title: 'Your receipts',
  reading: 'Reading your receipt',
  notRead: 'The receipt was not read',
  check: 'Is this right?',
  picture: 'Picture of the receipt',
  noPreview: 'This browser can’t show this kind of file.',
  pictureGone: {
    expired: 'The picture has expired. The rest is kept.',
    lost: 'The picture was lost. The rest is kept.',
  },
  unreadable: (name: string) =>
    `This browser can’t open ${name} to remove its location. Take a picture of the receipt instead.`,
  tooLarge: (name: string, bytes: number) =>
    `${name} is larger than ${Math.floor(bytes / 2 ** 20)} MB. Take a picture of the receipt instead.`,
  stored: (reward: string) => `The receipt is stored. ${reward}`,
  storedBefore: 'You have stored this receipt before.',
  unchecked: 'Waits for you to check it',
  hasTwin: 'Looks like one that you have stored',
  twinQuestion: 'Is it the same purchase?',
  twinChoices: (hasRewards: boolean) =>
    `If it is, this copy is removed. If not, both are stored${hasRewards ? ', but only one earns a reward' : ''}.`,
  same: 'The same one',
  another: 'Another purchase',
  storedOnce: 'This copy was removed. The purchase stays stored once.',
  confirmReplacing: 'You have changed this receipt on another device. Replace those changes?',
  document: 'No receipt; kept as a document',
  earned: (amount: Integer, isSure: boolean) => `${isSure ? 'Earned' : 'Worth up to'} ${symText(amount)}`,
  exactReward: (amount: Integer) => `Its reward is ${exactSymText(amount)}.`,
  checkAndStore: 'Check and store',
  correct: 'Correct',
  download: 'Download',
  confirmRemoval: 'Remove this receipt, with its picture and its records?',
  removed: 'The receipt was removed.',
  shown: (count: number, total: number) => `This list has ${count} of ${total}.`,
};

export const form = {
  name: 'What was read',
  merchant: 'Shop',
  date: 'Date',
  total: 'Total',
  city: 'City',
  item: 'Item',
  quantity: 'How many',
  price: 'Price of all',
  amount: 'An amount such as 3.50',
  notFound: 'not found',
  doubtful: 'please check',
  newLine: 'New line',
  addLine: 'Add a line',
  removeLine: 'Remove this line',
  storedAs: (typed: string, stored: string) => `${typed} as “${stored}”`,
  renamed: (changes: readonly string[]) => `Common names are stored: ${listText(changes)}.`,
  differs: (sum: number, total: number) =>
    `The lines add up to ${moneyText(sum)}, and the total is ${moneyText(total)}.`,
  spread: 'The difference is spread over their prices.',
  rest: (cents: number) => `The other ${moneyText(cents)} is stored as a line without a name.`,
  lines: (count: number, doubtful: number) =>
    counted(count, 'line') + (doubtful > 0 ? `, ${doubtful} hard to read` : ''),
  edit: 'Edit',
  store: 'Store',
  later: 'Not now',
};

export const offers = {
  from: (company: string) => `An offer from ${company}`,
  code: 'Code',
  until: (time: string) => `Until ${dayText(time)}.`,
  warning: (company: string) =>
    `Everybody gets the same code. Seeing it here tells ${company} nothing, but using it reveals that you were chosen by your data.`,
};

export const rewards = {
  title: 'You have earned',
  withThisWallet: (title: string) => `With this wallet, ${title.toLowerCase()}`,
  titleOfLeast: 'You have earned at least',
  titleOfPending: 'Earned since the last payout',
  pending: (time: string | undefined) => (time ? `Due around ${dayText(time)}` : 'Due with the next payout'),
  needsWallet: (time: string | undefined) =>
    `Yours if you have a wallet before ${time ? dayText(time) : 'the next payout'}`,
  held: 'Held until your wallet has changed',
  deferred: 'Missed a payout, and may come with a later one',
  unpublished: 'Being paid out',
  published: 'Paid out, collected or not',
  collectable: 'Ready to collect',
  withheld: 'Withheld without a stake',
  balance: 'In your wallet',
  staked: 'Staked',
  unstaking: (time: string) => `Stake, free from ${timeText(time)}`,
  lost: 'No longer collectable',
  lapsed: 'Missed without a wallet',
  collect: 'Collect',
  isPublic: 'The amount that you collect is public, and can hint at your choices.',
  collected: 'Collected. It is in your wallet now.',
  minimum: (amount: Integer) => `Collecting and sending are free from ${exactSymText(amount)}.`,
  quotaUsed: 'You have used all free transactions of the last twelve months. Details has another way.',
  noSponsor: 'You can’t collect on this page. Details has another way.',
  deadline: (seconds: number) =>
    `Each payout expires after ${seconds < 86_400 ? counted(Math.floor(seconds / 60), 'minute') : counted(Math.floor(seconds / 86_400), 'day')}.`,
  stakeRule: (amount: Integer) =>
    `You get only half of a reward, unless you keep ${exactSymText(amount)} staked, which means locked, from before you earn it until you collect it. Taking a stake back has a waiting time.`,
  stake: (amount: Integer) => `Stake ${exactSymText(amount)}`,
  stakeDone: 'Staked. It counts from the next reward period.',
  unstake: 'End my stake',
  unstakeDone: 'Your stake has ended. You can take it back after the waiting time.',
  withdraw: 'Take my stake back',
  withdrawDone: 'Your stake is back in your wallet.',
  about:
    'SYM is a token on the Aptos blockchain, where transactions are public. This page can’t exchange it for money. ' +
    'A payout leaves the sum above once its time for collecting has ended.',
  weeklyLimit: (count: number) => `Up to ${counted(count, 'receipt')} a week can earn a reward.`,
  quota: (count: number) => `You have ${counted(count, 'free transaction')} left.`,
  address: 'Your wallet’s address',
  proofs: 'Download my proofs',
  ownGas: 'With these proofs, your key file and some APT for the fee, you can also collect on a computer:',
  command: (contract: string) =>
    `SCS_WALLET_KEY=$(cat wallet-key.txt) kubectl symphony account claim --dividends dividends.json --contract ${contract} --chain-url APTOS_NODE`,
};

export const wallet = {
  first: 'First, a wallet for your rewards',
  why: 'It holds your digital coins, called SYM, and opens with your fingerprint, face or PIN. Then you can add receipts.',
  unproved: (address: string) =>
    `Your rewards go to the account ${address.slice(0, 10)}…, which you typed in. Use its key file to see them, or create a wallet, which takes over after a week.`,
  create: 'Create my wallet',
  otherWays: 'No passkey, or a wallet already?',
  fileSteps: 'Without a passkey, download a new key file and then use it.',
  newFile: 'Download a new key file',
  useNewFile: `Now choose “${keys.useFile}”.`,
  ready: 'Your wallet is ready.',
  backupWhy: 'If you lose your passkey, only a key file opens your wallet.',
  backup: 'Save my key file',
  changed: 'Your wallet was changed on another device. Save the key file of the one that is shown now.',
  saved: 'Your key file was downloaded. Keep it safe: anybody who has it can spend your SYM.',
  trust: (company: string) =>
    `Your key stays on your device. But ${company} runs this page and could take it, so send larger amounts to a wallet of your own.`,
  unlock: 'Open your wallet',
  otherKey: 'This key belongs to another wallet.',
  send: 'Send',
  sendTitle: 'Send to another wallet',
  recipient: 'Paste its Aptos address',
  recipientHint: 'Copy it from “Receive” in your wallet app. Sending can’t be undone.',
  addressForm: 'An address begins with 0x, and has 66 characters.',
  notARecipient: 'This is your own wallet or its key. Paste the address of the other wallet.',
  sendAll: (amount: Integer) => `Send ${exactSymText(amount)}`,
  sent: (amount: Integer) => `${exactSymText(amount)} was sent.`,
};

export const change = {
  button: 'Change my wallet',
  askOldKey: 'Open your present wallet first. Without its key, the change takes a week.',
  lostKey: 'I have lost its key',
  atOnce: 'Your new wallet takes over at once.',
  afterAWeek: 'Your new wallet takes over in a week, and gets what falls due meanwhile.',
  earlierPayouts: 'Earlier payouts stay with the old key.',
  requested: 'Your new wallet takes over in a week.',
  waitingTitle: 'Your wallet is being changed',
  waiting: (address: string, since: string, activeAt: string) =>
    `From ${timeText(activeAt)}, your rewards go to the wallet ${addressText(address)}. This was asked for on ${timeText(since)}.`,
  notYou: 'Was it not you? Cancel it, and secure your sign-in. Your present wallet then gets all that is due.',
  cancel: 'Cancel the change',
  cancelled: 'The change was cancelled.',
  noneWaits: 'No change of wallet is waiting. Check which wallet is yours now.',
  backupWaiting: 'Save the new wallet’s key file',
  backupFormer: 'Save this wallet’s key file',
  others: 'Your other wallets',
  state: (state: string, since: string | undefined) =>
    `${state === 'former' ? 'Replaced' : 'A change to it was cancelled'}${since ? ` on ${timeText(since)}` : ''}.`,
  nothingLeft: 'Nothing to collect.',
  needsKey: 'Sign in with its key file to see its payouts.',
};

export const closing = {
  title: 'This service is closing',
  about: 'It takes no new receipts.',
  collect:
    'Collect your rewards after the last payout. Save your key file and your proofs under Details, because your passkey works only on this page.',
};

export const held = {
  title: 'What is held',
  records: (total: Integer, domain: string) => counted(total, `${domain} record`),
  latest: (count: number) => `This list has the latest ${count}. The download below has all of them.`,
  at: (place: string) => `at ${place}`,
  digest: (value: string) => `kept only as the digest ${value}`,
  origins: {
    importedAt: 'Stored',
    importedFrom: 'From the file',
    daysOld: 'Days old when stored',
    attributesFilled: 'Fields filled',
    producer: 'Producer when it was stored',
  },
  spreadTax:
    'A receipt’s tax and discounts are spread over its lines, so these prices can differ from the printed ones.',
  documents: 'Documents',
  document: (bytes: number, time: string, record: string | null) =>
    `${Math.ceil(bytes / 1000)} kB, added ${timeText(time)}${record ? `, for ${record}` : ''}`,
  features: 'Computed from your records',
  feature: (name: string, purpose: string, expires: string) =>
    `${nameText(name)}, for ${usage(purpose).toLowerCase()}, kept until ${timeText(expires)}`,
  exportAll: 'Download all (JSON)',
  exportDomain: (domain: string) => `Download ${domain} records (CSV)`,
};

const identifier = wordsFor({ email: 'e-mail address', phone: 'phone number' });

export const uses = {
  title: 'Who used it',
  about: 'These questions included your records, whether or not they mattered to the answer.',
  use: (who: string, isDone: boolean, domains: string, purpose: string) =>
    `${who} ${isDone ? 'used' : 'is using'} your ${domains} records for ${usage(purpose).toLowerCase()}`,
  joinedWith: (partners: string) => `joined with ${partners}`,
  matching: 'Matching',
  join: (name: string, partners: string) =>
    `Your ${identifier(name)} was compared with those at ${partners}. The company is not told whether it matched.`,
  share: 'Part of your privacy budget',
  account: 'Their account',
  task: 'Number of the question',
  detailsAbout: 'Privacy budgets, rules, history and keys',
  keptIn: (company: string, vault: string) => `${company} keeps your data in its store “${vault}”.`,
  budgets: 'Privacy budgets',
  budgetsAbout:
    'Each question may learn a little. When a budget is used up, no further question may use your data until the next period.',
  nothingAllowed: 'nothing is allowed',
  used: (percent: number) => `${percent} % used`,
  rules: 'The rules in force',
  accesses: 'Who looked',
  actor: (by: string, company: string) => wordsFor({ subject: 'You', operator: company })(by),
  access: wordsFor({
    seen: 'looked at your data',
    exported: 'took a copy of your data or of a document',
    activated: 'passed your name on for an offer',
    'key added': 'added a key',
    'key removed': 'removed a key',
    'wallet set': 'got a new wallet',
    'wallet change requested': 'asked to change your wallet',
    'wallet change cancelled': 'cancelled a change of wallet',
    'sign-in changed': 'changed how people sign in',
    'auditors changed': 'changed who audits this service',
  }),
};

export const erasure = {
  title: 'Erase',
  about:
    'This removes your records, pictures and choices for good. The log of their uses and earnings stays, without your name.',
  button: 'Erase my data',
  question: 'Erase all of it?',
  uncollected: (amount: Integer, isExact: boolean) =>
    `You have ${isExact ? '' : 'up to '}${symText(amount)} that you have not collected.`,
  inWallet: (amount: Integer) => `Your wallet holds ${symText(amount)}.`,
  staysYours: 'It stays yours, so keep your passkey or key file. Either opens your wallet from the first screen.',
  endsChange: (time: string) =>
    `Erasing cancels your change of wallet, so your rewards go to the old one. If its key is lost, wait until ${timeText(time)}.`,
  formerWallets: 'Keep the keys of your other wallets too.',
  typedAccount: 'Your rewards stay with the account that you typed in. You need its key to collect them.',
  forfeited: (amount: Integer) =>
    `You will lose ${symText(amount)}, because you have no wallet. Create one first to keep it.`,
  unknown:
    'Your rewards can’t be checked just now. You keep them only if you have a wallet, and its passkey or key file.',
  uncounted: 'Rewards that are not counted yet are lost.',
  onReturn: (hasRewards: boolean) =>
    `If you come back, your privacy budgets stay as used as they are${hasRewards ? ', and earlier purchases earn nothing' : ''}.`,
  prompt: 'Type “erase” to go on',
  /** Phones capitalise a word, and add a space. */
  pattern: String.raw`\s*([Ee]rase|ERASE)\s*`,
  confirm: 'Erase for good',
  keep: 'Keep it',
  done: 'Your data was erased.',
  nothingFound: 'We found nothing under your name.',
  onlyChoices: 'We found no records under your name, and removed your choices and keys.',
  otherNames:
    'Records under a near spelling of it are no longer used, and we will check them. If we know you by another name, please tell us.',
};
