/** Each mechanism with its code in the protocol, its hash function, and the size of its keys. */
export declare const SCRAM_MECHANISMS: {
    readonly 'SCRAM-SHA-256': {
        readonly code: 1;
        readonly hash: 'sha256';
        readonly bytes: 32;
    };
    readonly 'SCRAM-SHA-512': {
        readonly code: 2;
        readonly hash: 'sha512';
        readonly bytes: 64;
    };
};
export type ScramMechanism = keyof typeof SCRAM_MECHANISMS;
export declare const MIN_ITERATIONS = 4096;
export declare const MAX_ITERATIONS = 16384;
/** What a server keeps of a password (RFC 5802). */
export interface ScramCredential {
    readonly salt: Buffer;
    readonly storedKey: Buffer;
    readonly serverKey: Buffer;
    readonly iterations: number;
}
export declare function isScramMechanism(name: string): name is ScramMechanism;
/** Escapes a name for SCRAM and OAUTHBEARER, where commas separate the attributes (RFC 5801). */
export declare function escapeName(name: string): string;
export declare function unescapeName(text: string): string;
/** Takes several milliseconds of a thread in Node's pool. */
export declare function saltPassword(mechanism: ScramMechanism, password: string | Buffer, salt: Buffer, iterations: number): Promise<Buffer>;
export declare function credentialFrom(mechanism: ScramMechanism, saltedPassword: Buffer, salt: Buffer, iterations: number): ScramCredential;
/** Costs as much as `saltPassword`. */
export declare function isPassword(mechanism: ScramMechanism, { salt, iterations, storedKey }: ScramCredential, password: string | Buffer): Promise<boolean>;
/** A client sends this to show that it knows the password. */
export declare function clientProof(mechanism: ScramMechanism, saltedPassword: Buffer, authMessage: string): Buffer;
export declare function isProof(mechanism: ScramMechanism, { storedKey }: ScramCredential, authMessage: string, proof: Buffer): boolean;
/** A server sends this to show that it has the credential. */
export declare function serverSignature(mechanism: ScramMechanism, { serverKey }: ScramCredential, authMessage: string): Buffer;
