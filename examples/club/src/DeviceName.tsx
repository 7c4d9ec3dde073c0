export function DeviceName() {
  const guess = matchMedia('(pointer: coarse)').matches ? 'Phone' : 'Computer';
  return <label>Name of this device<input name="device" required maxLength={25} dir="auto" defaultValue={guess}/></label>;
}
