/** How a plugin declares its keys. Their types, their validation, the REST API's description and the docs all come from this table. */
/** Keys and values, as a connector's file has them. */
export type Properties = Readonly<Record<string, string>>;
export interface Setting<T = unknown> {
    /** Kafka's name of the type. No message shows a PASSWORD. */
    readonly type: 'STRING' | 'PASSWORD' | 'INT' | 'LONG' | 'BOOLEAN' | 'LIST' | 'CLASS';
    readonly doc: string;
    readonly isRequired: boolean;
    /** As a file would have it. */
    readonly default: string | undefined;
    readonly choices?: readonly string[];
    /** The worker's `file.folders` limits the value. */
    readonly isPath?: boolean;
    /** Throws an Error that says what is right, such as "It must be a whole number." */
    parse(text: string): T;
}
export type Settings = Readonly<Record<string, Setting>>;
export type ValuesOf<S extends Settings> = {
    readonly [Key in keyof S]: ReturnType<S[Key]['parse']>;
};
/** A key is required unless it has a default or is optional. An empty value counts as missing, except for a text or a list with a default. */
export interface SettingOptions {
    readonly doc?: string;
    readonly default?: string | number | boolean;
    readonly optional?: true;
}
type Declared<T, O> = Setting<O extends {
    readonly optional: true;
} ? T | undefined : T>;
export declare const setting: {
    text: <const O extends SettingOptions>(options?: O | undefined) => Declared<string, O>;
    secret: <const O extends SettingOptions>(options?: O | undefined) => Declared<string, O>;
    path: <const O extends SettingOptions>(options?: O | undefined) => Declared<string, O>;
    boolean: <const O extends SettingOptions>(options?: O | undefined) => Declared<boolean, O>;
    list: <const O extends SettingOptions>(options?: O | undefined) => Declared<readonly string[], O>;
    topic: <const O extends SettingOptions>(options?: O | undefined) => Declared<string, O>;
    url: <const O extends SettingOptions>(options?: O | undefined) => Declared<string, O>;
    /** From 0 on, unless `min` says otherwise. */
    integer<const O extends SettingOptions & {
        readonly min?: number;
        readonly max?: number;
    }>(options?: O): Declared<number, O>;
    /** The letter case does not matter. */
    choice<const Choice extends string, const O extends SettingOptions>(choices: readonly Choice[], options?: O): Declared<Choice, O>;
    custom<T, const O extends SettingOptions>(parse: (text: string) => T, options?: O): Declared<T, O>;
};
export interface Problem {
    readonly key: string;
    readonly message: string;
}
/** What every plugin says about its keys. In `ignored` and `refused`, `*` stands for any text. Any other key causes a warning. */
export interface Configurable<S extends Settings = Settings> {
    readonly settings?: S;
    /** Older names of keys, each with its present name. */
    readonly renamed?: Readonly<Record<string, string>>;
    /** Keys that need no warning: they do not change what is written, or the plugin reads them from `properties`. */
    readonly ignored?: readonly string[];
    /** Keys that would change what is written, and that the plugin does not follow. An empty value and the value `unless` pass. */
    readonly refused?: Readonly<Record<string, {
        readonly advice: string;
        readonly unless?: string;
    }>>;
    /** Checks the keys together, once each key is right. It must not touch the network. */
    check?(settings: ValuesOf<S>, properties: Properties): readonly Problem[];
}
export {};
