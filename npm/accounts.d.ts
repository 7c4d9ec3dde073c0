// Accounts for an organism with the mixin `Accounts`. The manual is docs/how-to/accounts.md in the project's repository.
import type {Client, Timeout} from './index.js';

/** Every `name` and `note` below is a user's text: never insert it as HTML. A `key` is public. */
export interface Device { key: string; name: string; added: Date; isThis: boolean }

export interface Account {
  /** What rules see as `self.account`. It never changes. */
  id: string;
  name: string;
  devices: Device[];
  /** The device links that are still unused. */
  links: { key: string; expires: Date }[];
  /** Whether `invite` is allowed. */
  mayInvite: boolean;
  /** Absent until the account has a recovery key. */
  recoveryKey?: { since: Date };
  /** Another recovery key replaces it then. Show this prominently: a thief may have asked for it. */
  newRecoveryKey?: { from: Date; deviceName: string };
}

/** `url` contains the secret. Show it or a QR code of it, and send it to no server. */
export interface Link { url: string; key: string; expires: Date }
export interface Invitation { key: string; note: string; expires: Date }

/** What an unused link would do. */
export type Offer =
  | { kind: 'invitation'; expires: Date; /** The inviter's name; absent for the operator. */ invitedBy?: string }
  | { kind: 'device'; expires: Date; account: string; name: string; /** That of the device which made the link. */ deviceName: string };

export interface AccountsOptions extends Timeout {
  /** The address that links open. The default is this page's, without its query and fragment; Node has none. */
  page?: string | URL;
}

/**
 * Each method that fails with a timeout can be called again with the same arguments.
 * Besides the client's errors, a CoalitionError has one of these codes:
 * `link_ended` (used, withdrawn or expired), `link_busy` (somebody else is using it), `has_account` (this device has another),
 * `no_account`, `declined` (by `confirm`), `typo`, `unknown_key` (not, or not yet, a recovery key) and `invalid`.
 */
export class Accounts {
  /** `role` names the organism. */
  constructor(client: Client<any>, role: string, options?: AccountsOptions);

  /** This device's account, or undefined if it has none or was removed. */
  current(): Promise<Account | undefined>;

  /** An invitation works once. It lasts 7 days by default. */
  invite(options?: { note?: string; days?: number }): Promise<Link>;
  /** The unused ones of this account. */
  invitations(): Promise<Invitation[]>;
  withdrawInvitation(key: string): Promise<void>;
  /** Says what a link would do, and changes nothing. */
  inspect(link: string): Promise<Offer>;
  /**
   * Creates an account. `link` may be left out if the organism lets anybody join. `printed` is a key from
   * newRecoveryKey() that the user has saved. With `false` the account has none, and is lost with its devices.
   */
  join(options: { link?: string; name: string; deviceName: string; printed: string | false }): Promise<Account>;

  /** A link that adds one device to this account. It lasts 10 minutes. */
  linkDevice(): Promise<Link>;
  withdrawLink(key: string): Promise<void>;
  /** Adds this device to the link's account. `confirm` must ask the user, since anybody can send them a link to another account. */
  acceptLink(options: { link: string; deviceName: string; confirm: (offer: Offer & { kind: 'device' }) => boolean | Promise<boolean> }): Promise<Account>;
  /** Also withdraws the links, invitations and new recovery key that it has made. */
  removeDevice(key: string): Promise<void>;

  /**
   * Registers a text from `newRecoveryKey()`, once the user has printed it. The first works at once.
   * A later one replaces it after 7 days, or at once if you give the present one as `current`.
   */
  setRecoveryKey(printed: string, options?: { current?: string }): Promise<Account>;
  /** Stops the replacement that `Account.newRecoveryKey` announces. */
  cancelRecoveryKey(): Promise<void>;
  /** Adds this device to the key's account. Unless `keepOthers` is set, it removes all other devices, links and invitations. */
  recover(options: { printed: string; deviceName: string; keepOthers?: boolean }): Promise<Account>;
}

/**
 * The invitation or device link in this page's address, or in `url`. It asks no host.
 * `join` and `acceptLink` remove it from the address bar once it is used or useless.
 */
export function findLink(url?: string | URL): { kind: 'invitation' | 'device'; link: string } | undefined;
/** Removes a link's secret from the address bar, for a user who does not want to use it. */
export function dismissLink(): void;

/** A random key to print, as 8 groups of 5 characters. It does nothing until `setRecoveryKey`. */
export function newRecoveryKey(): string;
/** Returns the key as it was printed, or throws an error with the code `typo` that names the wrong group. It asks no host. */
export function checkRecoveryKey(typed: string): string;
