/** Version ranges, as the message tables write them. */
export interface VersionRange {
    readonly min: number;
    readonly max: number;
}
export declare const EVERY_VERSION: VersionRange;
export declare const NO_VERSION: VersionRange;
/** Parses "3", "3-5", "3+" or "none". */
export declare function parseVersions(text: string): VersionRange;
export declare function includesVersion(range: VersionRange, version: number): boolean;
