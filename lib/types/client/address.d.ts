/** The address of a broker, and its text form `host:port`. */
export interface Address {
    readonly host: string;
    readonly port: number;
}
/** Reads "10.0.1.11:9092", "[fd00::1]:9092" or "PLAINTEXT://kafka:9092". Throws a RangeError for other text. */
export declare function parseAddress(text: string): Address;
export declare function addressText({ host, port }: Address): string;
