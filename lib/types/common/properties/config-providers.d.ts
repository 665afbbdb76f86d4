export type Environment = Readonly<Record<string, string | undefined>>;
export interface Resolvable {
    readonly value: string;
    readonly problem?: string;
}
/** Replaces references with their values, and removes the providers' own keys. A failure becomes the entry's `problem`. */
export declare function resolveReferences<Entry extends Resolvable>(given: Map<string, Entry>, environment: Environment): void;
