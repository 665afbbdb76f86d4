/**
 * The configuration is invalid. The message says where, names the key and its value, and says what would be valid.
 */
export declare class ConfigError extends Error {
    readonly name = "ConfigError";
}
