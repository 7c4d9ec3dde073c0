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
