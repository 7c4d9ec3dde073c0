// Calls to `coalition agent page`, which passes them to the gateway.

export const TIMEOUT_MS = 30000;

// Returns a Response with the result, or throws the gateway's error.
export async function call(tool, args, signal) {
  const response = await fetch(tool, {method: 'POST', body: JSON.stringify(args), signal});
  if (response.headers.has('Content-Disposition')) return response;
  if (response.status === 413) throw Object.assign(new Error(), {code: 'argument', what: 'The text is too long'});
  const {error, message} = await response.clone().json();
  if (error || !response.ok) {
    throw Object.assign(new Error(), error ?? {code: response.status === 403 ? 'address' : 'gateway', what: message});
  }
  return response;
}

// Returns the result, or {error}.
export const ask = (...args) => call(...args).then((response) => response.json()).catch((error) => ({error}));

// A label and a sentence for an error.
export function explain({code, what, untrusted, final}) {
  if (what === undefined) return ['Disconnected', 'The command `coalition agent page` has ended, or does not answer.'];
  if (code === 'address') return ['Disconnected', `${what}.`];
  if (code === 'unreachable' || code === 'starting') return ['No answer', 'The society\'s hosts are not responding.'];
  if (final) return ['No answer', 'The outcome cannot be learned. Check whether it happened before you send it again.'];
  if (code === 'unknown') return ['No answer', 'The outcome is unknown. It is safe to send this again unchanged.'];
  const text = typeof untrusted === 'string' ? `Refused: ${untrusted}` : what;
  return ['Not available', `${text[0].toUpperCase()}${text.slice(1).replace(/\.?$/, '.')}`];
}
