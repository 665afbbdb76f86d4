/** `Double.toString` of Java: `1024.0`, and from ten million on `1.048576E7`. */
export function javaDouble(value: number): string {
  if (!Number.isFinite(value)) return String(value)
  const isPlain = value === 0 || (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7)
  const [digits = '', exponent] = (isPlain ? String(value) : value.toExponential()).split('e')
  return `${digits.includes('.') ? digits : `${digits}.0`}${isPlain ? '' : `E${Number(exponent)}`}`
}
