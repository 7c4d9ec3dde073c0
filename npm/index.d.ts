// Call, read and watch a coalition's organisms. The manual is docs/reference/javascript.md in the project's repository.

/** Integers of 64 bits and more are bigint. Bytes, ids and peers are strings of hex digits. */
export type Value = any;

/** The types of a handshake's organisms, by role. `write-types.js` writes them. */
export type Schema = Record<string, {
  calls: Record<string, { arguments: Value; answer: Value }>;
  surfaces: Record<string, { key: Value; value: Value }>;
}>;

export interface Timeout {
  /** The default is that of `connect`, or 10,000. */
  timeoutMs?: number;
}

export interface ConnectOptions extends Timeout {
  /** The URL of the handshake's folder or its `.json` file, or that file's text. In Node, also a path. */
  handshake: string | URL | { text: string };
  /** The handshake's pin, which its operator announces. A handshake that has another is refused. */
  expect?: string;
  /** The trust fingerprint, which `coalition trust export` prints. If `expect` refuses a handshake that has this one, the error's cause is `outdated`. */
  trust?: string;
  /** 32 secret bytes, their hex digits, or the text of a key file. The default is the visitor's key from IndexedDB, and in Node a new key. */
  key?: Uint8Array | string;
  /** The contents of ticket files, if an ACL requires any. */
  tickets?: Uint8Array[];
  /** Where `client.wasm` is, if it is not beside the package's scripts. */
  wasm?: string | URL;
}

/** `arguments` and `answer` are layouts. Each `about` is the author's text: never insert it as HTML. */
export interface Call { kind: 'command' | 'query'; name: string; about?: string; arguments?: string; answer?: string; defaults?: Record<string, unknown> }
/** `key` and `value` are layouts. */
export interface Surface { kind: string; name: string; about?: string; key?: string; value: string }
export interface Organism { role: string; about?: string; calls: Call[]; surfaces: Surface[] }

export interface Answer<V = Value> { value: V }
/** Who vouches for the answer to a query. All but `certified` mean one member, and say why. */
export type Vouched = 'certified' | 'trusted' | 'one_member' | 'not_deterministic';
export interface CallAnswer<V = Value> extends Answer<V> {
  /** Otherwise the value is one member's claim. */
  certified: boolean;
  /** Present for a query. */
  vouched?: Vouched;
  /** With the option `proof`: hex digits that `coalition check proof` verifies. */
  proof?: string;
  /** Present for a command: for each open map or stream among its first 1,024 changes, a version that it has made. */
  versions?: Record<string, number>;
}

/** A command takes only `proof`. Without these, a query is certified where the committee has majority trust. */
export interface CallOptions extends Timeout {
  /** Certify it under either trust, or fail with the cause `not_certified`. */
  certified?: boolean;
  /** Ask only one member, which is faster. */
  oneMember?: boolean;
  /** Certify it, and return the proof. A refusal has its proof in the error. For a command, this needs majority trust. */
  proof?: boolean;
}
export interface Entry<K = Value, V = Value> { key: K; value: V; verified: true }

export interface RangeOptions<K = Value> extends Timeout {
  prefix?: string;
  /** The default is all entries. */
  limit?: number;
  /** This and the following need an ordered map. `from` and `through` are inclusive. */
  from?: K;
  after?: K;
  through?: K;
  before?: K;
  reverse?: boolean;
}

export interface WatchOptions<K = Value> extends Timeout {
  key?: K;
  prefix?: string;
  /** Where a stream begins. */
  from?: 'oldest' | 'newest';
}

/** `version` is the map's with this change. After a change with `last`, your copy has only whole commands. */
export type WatchEvent<K = Value, V = Value> =
  | { type: 'set'; key: K; value: V; verified: true; version: number; last: boolean }
  | { type: 'remove'; key: K; verified: true; version: number; last: boolean }
  | { type: 'item'; index: bigint; value: V; verified: true }
  /** These items of a stream are erased, or no longer retained. */
  | { type: 'gap'; first: bigint; last: bigint }
  /** The events so far are complete. */
  | { type: 'current' }
  /** No member serves the watch, so what you have may be old until the next `current`. */
  | { type: 'stale'; code: string; message: string };

export interface Watch<K = Value, V = Value> extends AsyncIterable<WatchEvent<K, V>> {
  /** Ends the iteration. Leaving a `for await` loop does the same. */
  close(): void;
}

export interface HistoryOptions extends Timeout {
  /** Only the changes of this map or stream, or of this key of the map. */
  surface?: string;
  key?: Value;
  /** The cursor of a record. */
  after?: string;
  /** Wait for new records, also through outages. */
  follow?: boolean;
  /** Prove that nothing is missing up to now, or fail with the code `stale`. */
  complete?: boolean;
  /** Include the members' own commands. */
  runtime?: boolean;
  /** Called where no journal has a part of the history. Without it, a gap fails with the code `stale`. */
  onGap?: (gap: { missing: bigint; resumesMs: bigint }) => void;
}

/** `attributed`: a receipt ties it to its record. */
export interface PastChange { op: 'put' | 'del' | 'clear' | 'item' | 'retire'; surface: string; key?: Value; value?: Value; version: bigint; attributed: boolean }

/** One command with its changes, which are always certified. docs/reference/history.md explains the fields. */
export interface HistoryRecord {
  cursor: string;
  time: string;
  timeMs: bigint;
  appliedMs: bigint;
  deployment: string;
  changes: PastChange[];
  /** Who vouches for the fields below: the committee, or the host. With `none` they are absent. */
  origin: 'certified' | 'trusted' | 'none';
  sender?: string;
  commandId?: string;
  command?: string;
  arguments?: Value;
  /** In place of the last two, if the handshake does not describe the command. */
  commandHex?: string;
  outcome?: 'accepted' | 'declined';
  answer?: Value;
  refusal?: string;
  cause?: string;
  repeat?: boolean;
  runtime?: boolean;
}

export interface History extends AsyncIterable<HistoryRecord> {
  /** After the last record that was given. Another loop continues there. */
  readonly cursor: string;
  /** About so many of the newest commands and changes are in no journal yet. */
  readonly behind: bigint;
  /** With that option: the loop has ended, and nothing is missing. */
  readonly complete: boolean;
}

type Name<T> = keyof T & string;
type Rest<A, O = Timeout> = undefined extends A ? [value?: A, options?: O] : [value: A, options?: O];
type Surfaces = Schema[string]['surfaces'];

export interface ReadOptions extends Timeout {
  /** Collect `proofs`. */
  proof?: boolean;
}

/** Reads one organism's maps as they were at one entry of its log. Once it has ended, a read fails with the cause `transaction_ended`. */
export interface ReadTransaction<M extends Surfaces = Surfaces> {
  /** The entry of the log, and the organism's time then. */
  readonly entry: bigint;
  readonly timeMs: bigint;
  /** With the option `proof`: that of the maps' versions, and then one for each key and page that was read. */
  readonly proofs: readonly string[];
  get<N extends Name<M>>(map: N, ...key: Rest<M[N]['key']>): Promise<Entry<M[N]['key'], M[N]['value'] | undefined>>;
  /** This and `scan` need an ordered map. */
  range<N extends Name<M>>(map: N, options?: RangeOptions<M[N]['key']>): Promise<Entry<M[N]['key'], M[N]['value']>[]>;
  /** The same for `for await`. It holds one page at a time. */
  scan<N extends Name<M>>(map: N, options?: RangeOptions<M[N]['key']>): AsyncIterable<Entry<M[N]['key'], M[N]['value']>>;
  end(): void;
}

type Role = Schema[string];
type Bounds<K> = Omit<RangeOptions<K>, 'timeoutMs' | 'prefix'> & { prefix?: string | Partial<K>; key?: never };
type MapPart<M extends Surfaces[string]> = { key: M['key'] } | Bounds<M['key']>;
type QueryPart<O extends Role> = { [Q in Name<O['calls']>]: { query: Q; arguments?: O['calls'][Q]['arguments'] } }[Name<O['calls']>];

/** A map or a range of it, one key, or a query. `map` may be left out if the part has the map's name, N. */
export type LivePart<O extends Role = Role, N = string> =
  | { [M in Name<O['surfaces']>]: { map: M } & MapPart<O['surfaces'][M]> }[Name<O['surfaces']>]
  | (N extends Name<O['surfaces']> ? { map?: undefined; query?: undefined } & MapPart<O['surfaces'][N]> : never)
  | QueryPart<O>;

export interface Row<K = Value, V = Value> { readonly key: K; readonly value: V }
type MapData<M extends Surfaces[string], P> =
  P extends { key: unknown } ? M['value'] | undefined : [M['key']] extends [undefined] ? M['value'] | undefined : readonly Row<M['key'], M['value']>[];

/** In the state `outdated`, a key's value or a query's answer that the page cannot read is undefined. */
export type LiveData<O extends Role, P> = {
  readonly [N in keyof P]:
    P[N] extends { query: infer Q extends Name<O['calls']> } ? O['calls'][Q]['answer'] | undefined
    : P[N] extends { map: infer M extends Name<O['surfaces']> } ? MapData<O['surfaces'][M], P[N]>
    : N extends Name<O['surfaces']> ? MapData<O['surfaces'][N], P[N]> : never;
};

/** It never changes. Its maps, ranges and keys are verified, and of one moment. A query's answer is of that moment or a later one. */
export type LiveSnapshot<D> =
  | { readonly state: 'loading'; readonly data?: undefined; readonly error?: undefined }
  | { readonly state: 'current'; readonly data: D; readonly error?: undefined }
  /** `stale`: the hosts cannot be reached. `outdated`: reload the page. `failed`: see the error. The data is the last that was read. */
  | { readonly state: 'stale' | 'outdated' | 'failed'; readonly data?: D; readonly error: CoalitionError };

/** It follows the hosts while it has a subscriber. The functions are bound, and the first two fit React's `useSyncExternalStore`. */
export interface Live<D = Record<string, Value>> {
  /** Returns the function that unsubscribes. */
  readonly subscribe: (listener: () => void) => () => void;
  /** The same object until something has changed. */
  readonly snapshot: () => LiveSnapshot<D>;
  /** Waits until the snapshot has the changes of that command. Without one, until it has all that were acknowledged before now. */
  readonly includes: (answer?: CallAnswer | PromiseLike<CallAnswer>, options?: Timeout) => Promise<void>;
}

/**
 * `persistent`: the browser keeps the key until the visitor clears the site's data. `evictable`: it may also delete it by itself.
 * `none`: the site cannot store data, so the key is temporary and sends no commands. `given`: keeping the key is up to you.
 */
export type KeyStorage = 'persistent' | 'evictable' | 'none' | 'given';

export interface Client<S extends Schema = Schema> {
  /** This client's public key, which rules see as the sender. */
  readonly peer: string;
  readonly name: string;
  readonly organisms: Organism[];
  /** Sends a command or a query, with its arguments as one object. */
  call<R extends Name<S>, N extends Name<S[R]['calls']>>(
    role: R, name: N, ...args: Rest<S[R]['calls'][N]['arguments'], CallOptions>
  ): Promise<CallAnswer<S[R]['calls'][N]['answer']>>;
  /** The value is undefined if the key is proven to be absent. A cell takes no key. */
  get<R extends Name<S>, N extends Name<S[R]['surfaces']>>(
    role: R, map: N, ...key: Rest<S[R]['surfaces'][N]['key']>
  ): Promise<Entry<S[R]['surfaces'][N]['key'], S[R]['surfaces'][N]['value'] | undefined>>;
  /** Lists entries of a map, with proof that none is missing. */
  range<R extends Name<S>, N extends Name<S[R]['surfaces']>>(
    role: R, map: N, options?: RangeOptions<S[R]['surfaces'][N]['key']>
  ): Promise<Entry<S[R]['surfaces'][N]['key'], S[R]['surfaces'][N]['value']>[]>;
  /** Calls `use` with a read transaction, and ends that when its result is settled. */
  read<R extends Name<S>, T>(role: R, use: (transaction: ReadTransaction<S[R]['surfaces']>) => T | PromiseLike<T>, options?: ReadOptions): Promise<T>;
  /** Begins a read transaction, which you must end. */
  read<R extends Name<S>>(role: R, options?: ReadOptions): Promise<ReadTransaction<S[R]['surfaces']>>;
  /** Follows several maps, ranges, keys and queries of one organism together. */
  live<R extends Name<S>, const P extends { [N in keyof P]: LivePart<S[R], N> }>(role: R, parts: P, options?: Timeout): Live<LiveData<S[R], P>>;
  /** Gives a map's entries and then each change, or a stream's items. */
  watch<R extends Name<S>, N extends Name<S[R]['surfaces']>>(
    role: R, surface: N, options?: WatchOptions<S[R]['surfaces'][N]['key']>
  ): Watch<S[R]['surfaces'][N]['key'], S[R]['surfaces'][N]['value']>;
  /** Past commands with their changes, oldest first. A host must keep a journal, and let this key read it. */
  history(role: Name<S>, options?: HistoryOptions): History;
  readonly storage: KeyStorage;
  /** Asks the browser for persistent storage, as the first command does. True: it has granted that. */
  persist(): Promise<boolean>;
  /** The secret key in hex, for the option `key`. */
  exportKey(): string;
  /** Deletes this key from the browser for good, and closes the client. The next `connect` creates another. */
  forgetKey(): Promise<void>;
  /** A second client with the same handshake and options. Its key is not stored; the default is a new one. Close it after use. */
  withKey(key?: Uint8Array | string): Promise<Client<S>>;
  /** Ends the watches and connections. Open requests fail with the code `canceled`. */
  close(): void;
}

/** Was the command applied? */
export type Applied = 'no' | 'maybe' | 'yes';
export interface ErrorDetails { cause?: unknown; applied?: Applied; words?: string; source?: unknown; certified?: boolean; vouched?: Vouched; proof?: string }

export class CoalitionError extends Error {
  constructor(code: string, message: string, options?: ErrorDetails);
  /** Why it failed, such as `rule` or `timeout`. docs/reference/errors.md lists the causes. */
  cause: string;
  applied: Applied;
  /** If the cause is `rule`, exactly what the rule said. It is the author's text: never insert it as HTML. */
  words?: string;
  /** If the organism refused a query, these three are as in its answer. */
  certified?: boolean;
  vouched?: Vouched;
  proof?: string;
  /** With the code `io`, what the platform threw. */
  source?: unknown;
  /** Such as `refused`, `not_admitted`, `timedout` or `origin`. */
  code: string;
  /** Present if a command's outcome is unknown. Sends the same command again; it acts at most once. */
  retry?: (options?: Timeout) => Promise<CallAnswer>;
}

/** Loads and checks the handshake. Members are dialed by the first request. */
export function connect<S extends Schema = Schema>(options: ConnectOptions): Promise<Client<S>>;

export {};
