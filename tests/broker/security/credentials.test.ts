/** The example of RFC 7677. */
import {
  clientProof,
  credentialFrom,
  isPassword,
  isProof,
  saltPassword,
  serverSignature,
} from '../../../common/security/scram.ts'

const MECHANISM = 'SCRAM-SHA-256'
const SALT = 'W22ZaJ0SNY7soEsUEjb6gQ=='
const NONCE = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0'
const MESSAGE = `n=user,r=rOprNGfwEbeRWgbNEkqO,r=${NONCE},s=${SALT},i=4096,c=biws,r=${NONCE}`
const PROOF = Buffer.from('dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=', 'base64')

const salt = Buffer.from(SALT, 'base64')
const salted = await saltPassword(MECHANISM, 'pencil', salt, 4096)
const credential = credentialFrom(MECHANISM, salted, salt, 4096)

test('computes the proof and the signature', () => {
  expect(clientProof(MECHANISM, salted, MESSAGE)).toEqual(PROOF)
  expect(serverSignature(MECHANISM, credential, MESSAGE).toString('base64')).toBe(
    '6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
  )
})

test('accepts only the whole proof, and only for its own exchange', () => {
  expect(isProof(MECHANISM, credential, MESSAGE, PROOF)).toBe(true)
  expect(isProof(MECHANISM, credential, `${MESSAGE}1`, PROOF)).toBe(false)
  expect(isProof(MECHANISM, credential, MESSAGE, PROOF.subarray(0, 31))).toBe(false)
})

test('checks a password in plain text', async () => {
  expect(await isPassword(MECHANISM, credential, 'pencil')).toBe(true)
  expect(await isPassword(MECHANISM, credential, 'Pencil')).toBe(false)
})
