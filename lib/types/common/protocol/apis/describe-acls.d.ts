export declare const DescribeAcls: import("../schema.js").Api<{
    readonly resourceTypeFilter: import("../schema.js").Field<number, number, false>;
    readonly resourceNameFilter: import("../schema.js").Field<string | null, string | null, false>;
    readonly patternTypeFilter: import("../schema.js").Field<number, number, true>;
    readonly principalFilter: import("../schema.js").Field<string | null, string | null, false>;
    readonly hostFilter: import("../schema.js").Field<string | null, string | null, false>;
    readonly operation: import("../schema.js").Field<number, number, false>;
    readonly permissionType: import("../schema.js").Field<number, number, false>;
}, {
    readonly throttleTimeMs: import("../schema.js").Field<number, number, false>;
    readonly errorCode: import("../schema.js").Field<number, number, false>;
    readonly errorMessage: import("../schema.js").Field<string | null, string | null, true>;
    readonly resources: import("../schema.js").Field<import("../schema.js").Decoded<{
        resourceType: import("../schema.js").Field<number, number, false>;
        resourceName: import("../schema.js").Field<string, string, false>;
        patternType: import("../schema.js").Field<number, number, true>;
        acls: import("../schema.js").Field<import("../schema.js").Decoded<{
            principal: import("../schema.js").Field<string, string, false>;
            host: import("../schema.js").Field<string, string, false>;
            operation: import("../schema.js").Field<number, number, false>;
            permissionType: import("../schema.js").Field<number, number, false>;
        }>[], readonly {
            readonly host: string;
            readonly operation: number;
            readonly permissionType: number;
            readonly principal: string;
        }[], false>;
    }>[], readonly {
        readonly acls: readonly {
            readonly host: string;
            readonly operation: number;
            readonly permissionType: number;
            readonly principal: string;
        }[];
        readonly patternType?: number | undefined;
        readonly resourceName: string;
        readonly resourceType: number;
    }[], false>;
}>;
