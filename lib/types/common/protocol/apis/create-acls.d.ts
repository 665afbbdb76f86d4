export declare const CreateAcls: import("../schema.js").Api<{
    readonly creations: import("../schema.js").Field<import("../schema.js").Decoded<{
        resourceType: import("../schema.js").Field<number, number, false>;
        resourceName: import("../schema.js").Field<string, string, false>;
        resourcePatternType: import("../schema.js").Field<number, number, true>;
        principal: import("../schema.js").Field<string, string, false>;
        host: import("../schema.js").Field<string, string, false>;
        operation: import("../schema.js").Field<number, number, false>;
        permissionType: import("../schema.js").Field<number, number, false>;
    }>[], readonly {
        readonly host: string;
        readonly operation: number;
        readonly permissionType: number;
        readonly principal: string;
        readonly resourceName: string;
        readonly resourcePatternType?: number | undefined;
        readonly resourceType: number;
    }[], false>;
}, {
    readonly throttleTimeMs: import("../schema.js").Field<number, number, false>;
    readonly results: import("../schema.js").Field<import("../schema.js").Decoded<{
        errorCode: import("../schema.js").Field<number, number, false>;
        errorMessage: import("../schema.js").Field<string | null, string | null, true>;
    }>[], readonly {
        readonly errorCode: number;
        readonly errorMessage?: string | null | undefined;
    }[], false>;
}>;
