// The methods of accounts.d.ts, as calls of the rules in python/coalition/organism/accounts.py.
//
// A link's key names this device, and this device then accepts. After a refusal, queries say what has happened:
// an earlier attempt or another tab may have succeeded.
import {dismissIfShown, formatLink, pageAddress, parseLink} from './account-links.js';
import {CoalitionError, checkOptions} from './error.js';
import {checkRecoveryKey, recoverySecret} from './recovery-key.js';

export {dismissLink, findLink} from './account-links.js';
export {checkRecoveryKey, newRecoveryKey} from './recovery-key.js';

/** @import {Client, Timeout} from './index.js' */
/** @import {Account, AccountsOptions, Offer} from './accounts.js' */
/** @import {Parsed} from './account-links.js' */

/** @param {bigint} ms */
const date = (ms) => new Date(Number(ms));

/** @param {unknown} error @param {string[]} causes */
const hasCause = (error, ...causes) => error instanceof CoalitionError && causes.includes(String(error.cause));

/** @param {string} code @param {string} message */
const refusal = (code, message) => new CoalitionError(code, message, {cause: 'rule'});

/** @param {Parsed} link */
const ended = ({kind}) => refusal('link_ended', kind === 'invitation'
  ? 'this invitation was used or withdrawn, or has expired; ask for a new one'
  : 'this link was used or withdrawn, or has expired; make a new one on a device of your account');

const hasAccount = () => refusal('has_account', 'this device already belongs to another account; remove it there first, or use another browser profile');

/** @param {Record<string, unknown>} texts */
function checkTexts(texts) {
  for (const [name, text] of Object.entries(texts)) {
    if (typeof text !== 'string' || text === '') throw new CoalitionError('invalid', `\`${name}\` must be a text that is not empty`);
  }
}

/** @param {any} profile @param {string} peer @returns {Account} */
function accountOf({id, account, may_invite: mayInvite, links, new_recovery_key: next}, peer) {
  return {
    id, name: account.name, mayInvite,
    devices: account.devices.map((/** @type {any} */ {key, name, added_ms: ms}) => ({key, name, added: date(ms), isThis: key === peer})),
    links: links.map((/** @type {any} */ {key, until_ms: ms}) => ({key, expires: date(ms)})),
    ...account.recovery_key && {recoveryKey: {since: date(account.recovery_key_ms)}},
    ...next && {newRecoveryKey: {from: date(next.until_ms), deviceName: next.device_name}},
  };
}

export class Accounts {
  #client;
  #role;
  #page;
  /** @type {Timeout} */
  #timeout;

  /** @param {Client} client @param {string} role @param {AccountsOptions} [options] */
  constructor(client, role, options = {}) {
    checkOptions(options, ['page']);
    this.#client = client;
    this.#role = role;
    this.#page = options.page;
    this.#timeout = {timeoutMs: options.timeoutMs};
  }

  async current() {
    const profile = await this.#ask('my_account');
    return profile && accountOf(profile, this.#client.peer);
  }

  /** @param {{note?: string, days?: number}} [options] */
  async invite(options = {}) {
    checkOptions(options, ['note', 'days']);
    return this.#makeLink('invite', {note: options.note ?? '', days: options.days ?? 7});
  }

  async invitations() {
    return (await this.#call('my_invitations')).map((/** @type {any} */ {key, note, expires_ms: ms}) => ({key, note, expires: date(ms)}));
  }

  /** @param {string} key */
  async withdrawInvitation(key) {
    await this.#call('withdraw_invitation', {key});
  }

  /** @param {string} link */
  async inspect(link) {
    const parsed = parseLink(link);
    return this.#as(parsed.secret, (key) => this.#offer(key, parsed));
  }

  /** @param {{link?: string, name: string, deviceName: string, printed: string | false}} options */
  async join(options) {
    checkOptions(options, ['link', 'name', 'deviceName', 'printed']);
    const {name, deviceName, printed} = options;
    checkTexts({name, deviceName});
    if (printed !== false && typeof printed !== 'string') {
      throw new CoalitionError('invalid', 'show the user a key from newRecoveryKey(), and give it as `printed`; with `printed: false`, a lost device loses the account');
    }
    if (printed !== false) checkRecoveryKey(printed);
    const protect = async (/** @type {Account} */ account) => printed === false ? account : this.setRecoveryKey(printed);
    if (options.link === undefined) {
      return protect(await this.#enter(() => true, () => this.#call('join', {name, device_name: deviceName})));
    }
    return this.#useLink(parseLink(options.link, 'invitation'), (profile, key) => profile.account.invitation === key.peer, async (key) => {
      await this.#call('use_invitation', {device: this.#client.peer}, key);
      await this.#call('join', {name, device_name: deviceName, invitation: key.peer});
    }, protect);
  }

  async linkDevice() {
    return this.#makeLink('link_device', {}, (await this.#profile()).id);
  }

  /** @param {string} key */
  async withdrawLink(key) {
    await this.#call('withdraw_link', {key});
  }

  /** @param {{link: string, deviceName: string, confirm: (offer: any) => boolean | Promise<boolean>}} options */
  async acceptLink(options) {
    checkOptions(options, ['link', 'deviceName', 'confirm']);
    const {deviceName, confirm} = options, link = parseLink(options.link, 'device');
    checkTexts({deviceName});
    if (typeof confirm !== 'function') {
      throw new CoalitionError('invalid', '`confirm` must be a function that asks the user whether they made this link themselves');
    }
    return this.#useLink(link, (profile) => profile.id === link.account, async (key, offer) => {
      if (await confirm(offer) !== true) {
        dismissIfShown(link);
        throw new CoalitionError('declined', 'the link was not accepted, and nothing has changed', {cause: 'canceled'});
      }
      await this.#call('use_link', {device: this.#client.peer}, key);
      await this.#call('accept_link', {link: key.peer, account: link.account, device_name: deviceName});
    });
  }

  /** @param {string} key */
  async removeDevice(key) {
    await this.#call('remove_device', {key});
  }

  /** @param {string} printed @param {{current?: string}} [options] */
  async setRecoveryKey(printed, options = {}) {
    checkOptions(options, ['current']);
    const secret = recoverySecret(printed), present = options.current === undefined ? undefined : recoverySecret(options.current);
    const {id, account, new_recovery_key: waiting} = await this.#profile();
    await this.#as(secret, async (key) => {
      if (account.recovery_key === key.peer) return;
      const propose = async () => {
        if (waiting?.key === key.peer) return; // again would restart the wait
        await this.#call('propose_recovery_key', {key: key.peer});
        await this.#call('confirm_recovery_key', {account: id}, key);
      };
      await (present === undefined ? propose() : this.#as(present, async (old) => {
        if (old.peer !== account.recovery_key) {
          throw refusal('unknown_key', "`current` is not this account's recovery key; without it, the new key works after a wait");
        }
        await propose();
        await this.#call('approve_recovery_key', {key: key.peer}, old);
      }));
    });
    return accountOf(await this.#profile(), this.#client.peer);
  }

  async cancelRecoveryKey() {
    await this.#call('cancel_recovery_key');
  }

  /** @param {{printed: string, deviceName: string, keepOthers?: boolean}} options */
  async recover(options) {
    checkOptions(options, ['printed', 'deviceName', 'keepOthers']);
    const {deviceName, keepOthers = false} = options;
    checkTexts({deviceName});
    await this.#as(recoverySecret(options.printed), async (key) => {
      const [offers, own] = await Promise.all([this.#ask('my_offers', key), this.#ask('my_account')]);
      if (!offers?.recovers) {
        throw refusal('unknown_key', offers?.new_recovery_key
          ? `this recovery key does not work before ${date(offers.new_recovery_key.until_ms).toISOString()}; use the previous one, or wait`
          : 'this key recovers no account here; it may have been replaced, so look for a newer one');
      }
      if (own && own.id !== offers.recovers) throw hasAccount();
      await this.#call('use_recovery_key', {device: this.#client.peer}, key);
      await this.#call('recover', {account: offers.recovers, device_name: deviceName, keep_others: keepOthers});
    });
    return accountOf(await this.#profile(), this.#client.peer);
  }

  /** @param {string} name @param {object} [args] @param {Client} [sender] */
  async #call(name, args, sender = this.#client) {
    try {
      return (await sender.call(this.#role, name, args, this.#timeout)).value;
    } catch (error) {
      if (error instanceof CoalitionError) error.retry = undefined; // it would repeat one step, perhaps of a closed client
      throw error;
    }
  }

  /** A query whose answer is undefined for a key that the ACL does not admit. @param {string} name @param {Client} [sender] */
  async #ask(name, sender) {
    try {
      return await this.#call(name, undefined, sender) ?? undefined;
    } catch (error) {
      if (hasCause(error, 'not_enrolled')) return undefined;
      throw error;
    }
  }

  async #profile() {
    const profile = await this.#ask('my_account');
    if (!profile) throw refusal('no_account', 'this device has no account; join, or add it with a link or a recovery key');
    return profile;
  }

  /** @template T @param {Uint8Array | string | undefined} secret @param {(key: Client) => Promise<T>} use */
  async #as(secret, use) {
    const key = await this.#client.withKey(secret);
    try {
      return await use(key);
    } finally {
      key.close();
    }
  }

  /** @param {string} command @param {object} args @param {string} [account] of a device link */
  async #makeLink(command, args, account) {
    const page = pageAddress(this.#page);
    return this.#as(undefined, async (key) => {
      const expires = date(await this.#call(command, {key: key.peer, ...args}));
      return {url: formatLink(page, key.exportKey(), account), key: key.peer, expires};
    });
  }

  /** @param {Client} key @param {Parsed} link @returns {Promise<Offer>} */
  async #offer(key, link) {
    const offers = await this.#ask('my_offers', key), offer = link.kind === 'device' ? offers?.link : offers?.invitation;
    if (!offer || (link.kind === 'device' && offer.account !== link.account)) throw ended(link);
    const expires = date(offer.until_ms);
    if (link.kind === 'device') return {kind: 'device', expires, account: offer.account, name: offer.name, deviceName: offer.device_name};
    return {kind: 'invitation', expires, ...offer.account && {invitedBy: offer.name}};
  }

  /**
   * Runs the steps that give this device an account, unless it has that account already.
   * @param {(profile: any) => boolean} isWanted @param {() => Promise<unknown>} steps
   */
  async #enter(isWanted, steps) {
    let profile = await this.#ask('my_account');
    try {
      if (!profile) await steps();
    } catch (error) {
      profile = hasCause(error, 'rule', 'not_enrolled') && await this.#ask('my_account');
      if (!profile) throw error;
    }
    profile ??= await this.#profile();
    if (!isWanted(profile)) throw hasAccount();
    return accountOf(profile, this.#client.peer);
  }

  /**
   * The link stays in the address bar while another attempt can succeed, so that a reload does not lose it.
   * @param {Parsed} link @param {(profile: any, key: Client) => boolean} isWanted @param {(key: Client, offer: Offer) => Promise<void>} steps
   * @param {(account: Account) => Promise<Account>} finish also runs if an earlier attempt has made the steps
   */
  #useLink(link, isWanted, steps, finish = async (account) => account) {
    return this.#as(link.secret, async (key) => {
      try {
        const account = await this.#enter((profile) => isWanted(profile, key), async () => {
          const offer = await this.#offer(key, link);
          await steps(key, offer).catch((error) => this.#explain(error, key, link));
        }).then(finish);
        dismissIfShown(link);
        return account;
      } catch (error) {
        if (error instanceof CoalitionError && ['link_ended', 'has_account'].includes(error.code)) dismissIfShown(link);
        throw error;
      }
    });
  }

  /** Throws why a link's steps were refused. @param {unknown} error @param {Client} key @param {Parsed} link */
  async #explain(error, key, link) {
    if (!hasCause(error, 'rule', 'not_enrolled')) throw error;
    const offers = await this.#ask('my_offers', key), offer = link.kind === 'device' ? offers?.link : offers?.invitation;
    if (!offer) throw ended(link);
    if (!offer.device || offer.device === this.#client.peer) throw error;
    throw refusal('link_busy', 'another device is using this link at the same moment; if that is not yours, ask for a new one');
  }
}
