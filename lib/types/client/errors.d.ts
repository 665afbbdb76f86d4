/** Every failure of the client is a KafkaError. Its `retriable` says whether another try may help. */
import { KafkaError } from '../common/protocol/errors.js';
/** The part of a response, or of one of its entries, that reports an error. */
export interface Outcome {
    readonly errorCode: number;
    readonly errorMessage?: string | null;
}
/** Returns the error that a broker reports, or undefined for a success. */
export declare function errorOf({ errorCode, errorMessage }: Outcome): KafkaError | undefined;
/** Returns `outcome` if it is a success, and throws its error otherwise. */
export declare function checked<T extends Outcome>(outcome: T): T;
/** The TLS handshake failed for a reason that stays, such as a certificate of another authority. */
export declare class TlsError extends KafkaError {
    constructor(detail: string);
    get retriable(): boolean;
}
/** The application closed the client while a call was under way. */
export declare class ClosedError extends KafkaError {
    constructor();
    get retriable(): boolean;
}
/** Returns the results of a call about several things, or throws the first error among them. */
export declare function allChecked<Result extends {
    readonly error?: KafkaError | undefined;
}>(results: Result[]): Result[];
