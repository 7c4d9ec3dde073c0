export type Input = string | ArrayBuffer | ArrayBufferView;

export interface Item {
  /** The key in a collection, or the index in a stream. */
  key?: unknown;
  index?: number | string;
  /** False if the proof shows that the key has no value. */
  present: boolean;
  /** Written by somebody else: treat it as untrusted. Integers above 2^53 are strings. */
  value?: unknown;
  /** The item uses what a later revision added: such fields are left out, and a key or value with such a variant is `{hex}`. */
  newer_layout?: true;
}

/** It has `versions` if it is a read transaction's, and otherwise `query_hex` with either `answer_hex` or `refusal`. */
export interface Answer {
  caller: string;
  /** Of the committee's log. */
  entry: number | string;
  /** The encoded query and its answer. A trust file has no calls; `coalition check proof` decodes them with a handshake. */
  query_hex?: string;
  answer_hex?: string;
  /** Written by somebody else: treat it as untrusted. */
  refusal?: string;
  cause?: string;
  /** `surface` is null if the trust file does not list it. */
  versions?: {surface: string | null; id: string; version: number | string}[];
}

/** The outcome of a command: either `answer_hex`, or `refusal` and `cause`. The fields are as in `Answer`. */
export interface Receipt {
  sender: string;
  command_hex: string;
  answer_hex?: string;
  refusal?: string;
  cause?: string;
}

export interface Valid {
  valid: true;
  coalition: string;
  component: string;
  surface: string;
  version: number | string;
  /** The committee's clock when it signed, in Unix milliseconds; 0 if it had none yet. */
  time_ms: number | string;
  signers: string[];
  items: Item[];
  /** Of an ordered map: it has no entries between these two keys besides `items`. Without a key, the map ends on that side. */
  range?: {lower?: unknown; higher?: unknown};
  /** Of a query or a read transaction. `surface` and `items` are then empty, and `version` is 0. */
  answer?: Answer;
  /** Of a command. The same fields are empty. */
  receipt?: Receipt;
}

export interface Refused {
  valid: false;
  reason: string;
}

/** `proof` and `trust` are the contents of the files. Pass `module` if verify.wasm is not beside this file. */
export function verify(inputs: {
  proof: Input;
  trust: Input;
  fingerprint: string;
  module?: WebAssembly.Module;
}): Promise<Valid | Refused>;
