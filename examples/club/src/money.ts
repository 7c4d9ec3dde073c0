// Amounts are whole cents, as bigint. They never pass through floating point.
const style = {style: 'currency', currency: 'EUR'} as const;
const plain = new Intl.NumberFormat(undefined, style);
const signed = new Intl.NumberFormat(undefined, {...style, signDisplay: 'exceptZero'});

const decimal = (cents: bigint) => `${cents}e-2` as `${number}`;

export const money = (cents: bigint) => plain.format(decimal(cents));
export const signedMoney = (cents: bigint) => signed.format(decimal(cents));
export const magnitude = (cents: bigint) => cents < 0n ? -cents : cents;

/** For an input's `pattern`: more than zero, with a point or a comma. */
export const AMOUNT = String.raw`(?=.*[1-9])\d{1,6}([.,]\d{1,2})?`;

export function parseCents(amount: string) {
  const [whole, fraction = ''] = amount.split(/[.,]/);
  return BigInt(whole + fraction.padEnd(2, '0'));
}
