import type { Send } from '../protocol/connection-info.js';
import { type ScramMechanism } from './scram.js';
export interface PasswordLogin {
    readonly mechanism: 'PLAIN' | ScramMechanism;
    readonly user: string;
    readonly password: string;
    /** For SCRAM: `user` is the id of a delegation token, and `password` is its HMAC in base64. */
    readonly isToken?: boolean;
}
export interface BearerLogin {
    readonly mechanism: 'OAUTHBEARER';
    readonly token: string;
    /** Further values for the broker, such as the id of a cluster at a cloud provider (KIP-342). */
    readonly extensions?: Readonly<Record<string, string>>;
}
export type ClientLogin = PasswordLogin | BearerLogin;
/** Sends one message of a mechanism, and resolves with the server's reply. */
export type Exchange = (message: string) => Promise<string>;
/** Resolves with the lifetime of the session, or 0 if it has no end. Rejects with a KafkaError if the login fails. */
export declare function logIn(send: Send, login: ClientLogin): Promise<number>;
export declare function runMechanism(login: ClientLogin, exchange: Exchange): Promise<void>;
