// npm run generate writes this file from client/api.ts.
"use strict";
if (parseInt(process.versions.node) < 26)
  throw new Error(`brokerkit/client needs Node 26 or newer, and this is Node ${process.versions.node}.`);
var libraryFile = typeof __filename === "string" ? __filename : process.argv[1];
var __create = Object.create;
var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __getProtoOf = Object.getPrototypeOf;
var __hasOwnProp = Object.prototype.hasOwnProperty;
var __esm = (fn, res, err) => function __init() {
  if (err) throw err[0];
  try {
    return fn && (res = (0, fn[__getOwnPropNames(fn)[0]])(fn = 0)), res;
  } catch (e) {
    throw err = [e], e;
  }
};
var __commonJS = (cb, mod) => function __require() {
  try {
    return mod || (0, cb[__getOwnPropNames(cb)[0]])((mod = { exports: {} }).exports, mod), mod.exports;
  } catch (e) {
    throw mod = 0, e;
  }
};
var __export = (target, all) => {
  for (var name in all)
    __defProp(target, name, { get: all[name], enumerable: true });
};
var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};
var __toESM = (mod, isNodeMode, target) => (target = mod != null ? __create(__getProtoOf(mod)) : {}, __copyProps(
  // If the importer is in node compatibility mode or this is not an ESM
  // file that has been converted to a CommonJS file using a Babel-
  // compatible transform (i.e. "__esModule" has not been set), then set
  // "default" to the CommonJS "module.exports" for node compatibility.
  isNodeMode || !mod || !mod.__esModule ? __defProp(target, "default", { value: mod, enumerable: true }) : target,
  mod
));
var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);

// common/properties/config-error.ts
var ConfigError;
var init_config_error = __esm({
  "common/properties/config-error.ts"() {
    "use strict";
    ConfigError = class extends Error {
      name = "ConfigError";
    };
  }
});

// common/protocol/errors.ts
function errorCode(name) {
  return ERRORS[name].code;
}
function errorName(code) {
  return namesByCode.get(code) ?? "UNKNOWN_SERVER_ERROR";
}
function shortened(text) {
  return text.length > MAX_QUOTED_CHARS ? `${text.slice(0, MAX_QUOTED_CHARS)}\u2026` : text;
}
var table, ERRORS, namesByCode, KafkaError, MAX_QUOTED_CHARS;
var init_errors = __esm({
  "common/protocol/errors.ts"() {
    "use strict";
    table = {
      UNKNOWN_SERVER_ERROR: { code: -1, retriable: false },
      NONE: { code: 0, retriable: false },
      OFFSET_OUT_OF_RANGE: { code: 1, retriable: false },
      CORRUPT_MESSAGE: { code: 2, retriable: true },
      UNKNOWN_TOPIC_OR_PARTITION: { code: 3, retriable: true },
      INVALID_FETCH_SIZE: { code: 4, retriable: false },
      LEADER_NOT_AVAILABLE: { code: 5, retriable: true },
      NOT_LEADER_OR_FOLLOWER: { code: 6, retriable: true },
      REQUEST_TIMED_OUT: { code: 7, retriable: true },
      BROKER_NOT_AVAILABLE: { code: 8, retriable: false },
      REPLICA_NOT_AVAILABLE: { code: 9, retriable: true },
      MESSAGE_TOO_LARGE: { code: 10, retriable: false },
      STALE_CONTROLLER_EPOCH: { code: 11, retriable: false },
      OFFSET_METADATA_TOO_LARGE: { code: 12, retriable: false },
      NETWORK_EXCEPTION: { code: 13, retriable: true },
      COORDINATOR_LOAD_IN_PROGRESS: { code: 14, retriable: true },
      COORDINATOR_NOT_AVAILABLE: { code: 15, retriable: true },
      NOT_COORDINATOR: { code: 16, retriable: true },
      INVALID_TOPIC_EXCEPTION: { code: 17, retriable: false },
      RECORD_LIST_TOO_LARGE: { code: 18, retriable: false },
      NOT_ENOUGH_REPLICAS: { code: 19, retriable: true },
      NOT_ENOUGH_REPLICAS_AFTER_APPEND: { code: 20, retriable: true },
      INVALID_REQUIRED_ACKS: { code: 21, retriable: false },
      ILLEGAL_GENERATION: { code: 22, retriable: false },
      INCONSISTENT_GROUP_PROTOCOL: { code: 23, retriable: false },
      INVALID_GROUP_ID: { code: 24, retriable: false },
      UNKNOWN_MEMBER_ID: { code: 25, retriable: false },
      INVALID_SESSION_TIMEOUT: { code: 26, retriable: false },
      REBALANCE_IN_PROGRESS: { code: 27, retriable: false },
      INVALID_COMMIT_OFFSET_SIZE: { code: 28, retriable: false },
      TOPIC_AUTHORIZATION_FAILED: { code: 29, retriable: false },
      GROUP_AUTHORIZATION_FAILED: { code: 30, retriable: false },
      CLUSTER_AUTHORIZATION_FAILED: { code: 31, retriable: false },
      INVALID_TIMESTAMP: { code: 32, retriable: false },
      UNSUPPORTED_SASL_MECHANISM: { code: 33, retriable: false },
      ILLEGAL_SASL_STATE: { code: 34, retriable: false },
      UNSUPPORTED_VERSION: { code: 35, retriable: false },
      TOPIC_ALREADY_EXISTS: { code: 36, retriable: false },
      INVALID_PARTITIONS: { code: 37, retriable: false },
      INVALID_REPLICATION_FACTOR: { code: 38, retriable: false },
      INVALID_REPLICA_ASSIGNMENT: { code: 39, retriable: false },
      INVALID_CONFIG: { code: 40, retriable: false },
      NOT_CONTROLLER: { code: 41, retriable: true },
      INVALID_REQUEST: { code: 42, retriable: false },
      UNSUPPORTED_FOR_MESSAGE_FORMAT: { code: 43, retriable: false },
      POLICY_VIOLATION: { code: 44, retriable: false },
      OUT_OF_ORDER_SEQUENCE_NUMBER: { code: 45, retriable: false },
      DUPLICATE_SEQUENCE_NUMBER: { code: 46, retriable: false },
      INVALID_PRODUCER_EPOCH: { code: 47, retriable: false },
      INVALID_TXN_STATE: { code: 48, retriable: false },
      INVALID_PRODUCER_ID_MAPPING: { code: 49, retriable: false },
      INVALID_TRANSACTION_TIMEOUT: { code: 50, retriable: false },
      CONCURRENT_TRANSACTIONS: { code: 51, retriable: true },
      TRANSACTION_COORDINATOR_FENCED: { code: 52, retriable: false },
      TRANSACTIONAL_ID_AUTHORIZATION_FAILED: { code: 53, retriable: false },
      SECURITY_DISABLED: { code: 54, retriable: false },
      OPERATION_NOT_ATTEMPTED: { code: 55, retriable: false },
      KAFKA_STORAGE_ERROR: { code: 56, retriable: true },
      LOG_DIR_NOT_FOUND: { code: 57, retriable: false },
      SASL_AUTHENTICATION_FAILED: { code: 58, retriable: false },
      UNKNOWN_PRODUCER_ID: { code: 59, retriable: false },
      REASSIGNMENT_IN_PROGRESS: { code: 60, retriable: false },
      DELEGATION_TOKEN_AUTH_DISABLED: { code: 61, retriable: false },
      DELEGATION_TOKEN_NOT_FOUND: { code: 62, retriable: false },
      DELEGATION_TOKEN_OWNER_MISMATCH: { code: 63, retriable: false },
      DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: { code: 64, retriable: false },
      DELEGATION_TOKEN_AUTHORIZATION_FAILED: { code: 65, retriable: false },
      DELEGATION_TOKEN_EXPIRED: { code: 66, retriable: false },
      INVALID_PRINCIPAL_TYPE: { code: 67, retriable: false },
      NON_EMPTY_GROUP: { code: 68, retriable: false },
      GROUP_ID_NOT_FOUND: { code: 69, retriable: false },
      FETCH_SESSION_ID_NOT_FOUND: { code: 70, retriable: true },
      INVALID_FETCH_SESSION_EPOCH: { code: 71, retriable: true },
      LISTENER_NOT_FOUND: { code: 72, retriable: true },
      TOPIC_DELETION_DISABLED: { code: 73, retriable: false },
      FENCED_LEADER_EPOCH: { code: 74, retriable: true },
      UNKNOWN_LEADER_EPOCH: { code: 75, retriable: true },
      UNSUPPORTED_COMPRESSION_TYPE: { code: 76, retriable: false },
      STALE_BROKER_EPOCH: { code: 77, retriable: false },
      OFFSET_NOT_AVAILABLE: { code: 78, retriable: true },
      MEMBER_ID_REQUIRED: { code: 79, retriable: false },
      PREFERRED_LEADER_NOT_AVAILABLE: { code: 80, retriable: true },
      GROUP_MAX_SIZE_REACHED: { code: 81, retriable: false },
      FENCED_INSTANCE_ID: { code: 82, retriable: false },
      ELIGIBLE_LEADERS_NOT_AVAILABLE: { code: 83, retriable: true },
      ELECTION_NOT_NEEDED: { code: 84, retriable: true },
      NO_REASSIGNMENT_IN_PROGRESS: { code: 85, retriable: false },
      GROUP_SUBSCRIBED_TO_TOPIC: { code: 86, retriable: false },
      INVALID_RECORD: { code: 87, retriable: false },
      UNSTABLE_OFFSET_COMMIT: { code: 88, retriable: true },
      THROTTLING_QUOTA_EXCEEDED: { code: 89, retriable: true },
      PRODUCER_FENCED: { code: 90, retriable: false },
      RESOURCE_NOT_FOUND: { code: 91, retriable: false },
      DUPLICATE_RESOURCE: { code: 92, retriable: false },
      UNACCEPTABLE_CREDENTIAL: { code: 93, retriable: false },
      INCONSISTENT_VOTER_SET: { code: 94, retriable: false },
      INVALID_UPDATE_VERSION: { code: 95, retriable: false },
      FEATURE_UPDATE_FAILED: { code: 96, retriable: false },
      PRINCIPAL_DESERIALIZATION_FAILURE: { code: 97, retriable: false },
      SNAPSHOT_NOT_FOUND: { code: 98, retriable: false },
      POSITION_OUT_OF_RANGE: { code: 99, retriable: false },
      UNKNOWN_TOPIC_ID: { code: 100, retriable: true },
      DUPLICATE_BROKER_REGISTRATION: { code: 101, retriable: false },
      BROKER_ID_NOT_REGISTERED: { code: 102, retriable: false },
      INCONSISTENT_TOPIC_ID: { code: 103, retriable: true },
      INCONSISTENT_CLUSTER_ID: { code: 104, retriable: false },
      TRANSACTIONAL_ID_NOT_FOUND: { code: 105, retriable: false },
      FETCH_SESSION_TOPIC_ID_ERROR: { code: 106, retriable: true },
      INELIGIBLE_REPLICA: { code: 107, retriable: false },
      NEW_LEADER_ELECTED: { code: 108, retriable: false },
      OFFSET_MOVED_TO_TIERED_STORAGE: { code: 109, retriable: false },
      FENCED_MEMBER_EPOCH: { code: 110, retriable: false },
      UNRELEASED_INSTANCE_ID: { code: 111, retriable: false },
      UNSUPPORTED_ASSIGNOR: { code: 112, retriable: false },
      STALE_MEMBER_EPOCH: { code: 113, retriable: false },
      MISMATCHED_ENDPOINT_TYPE: { code: 114, retriable: false },
      UNSUPPORTED_ENDPOINT_TYPE: { code: 115, retriable: false },
      UNKNOWN_CONTROLLER_ID: { code: 116, retriable: false },
      UNKNOWN_SUBSCRIPTION_ID: { code: 117, retriable: false },
      TELEMETRY_TOO_LARGE: { code: 118, retriable: false },
      INVALID_REGISTRATION: { code: 119, retriable: false },
      TRANSACTION_ABORTABLE: { code: 120, retriable: false },
      INVALID_RECORD_STATE: { code: 121, retriable: false },
      SHARE_SESSION_NOT_FOUND: { code: 122, retriable: true },
      INVALID_SHARE_SESSION_EPOCH: { code: 123, retriable: true },
      FENCED_STATE_EPOCH: { code: 124, retriable: false },
      INVALID_VOTER_KEY: { code: 125, retriable: false },
      DUPLICATE_VOTER: { code: 126, retriable: false },
      VOTER_NOT_FOUND: { code: 127, retriable: false },
      INVALID_REGULAR_EXPRESSION: { code: 128, retriable: false },
      REBOOTSTRAP_REQUIRED: { code: 129, retriable: false },
      STREAMS_INVALID_TOPOLOGY: { code: 130, retriable: false },
      STREAMS_INVALID_TOPOLOGY_EPOCH: { code: 131, retriable: false },
      STREAMS_TOPOLOGY_FENCED: { code: 132, retriable: false },
      SHARE_SESSION_LIMIT_REACHED: { code: 133, retriable: true }
    };
    ERRORS = table;
    namesByCode = new Map(
      Object.entries(table).map(([name, { code }]) => [code, name])
    );
    KafkaError = class extends Error {
      name = "KafkaError";
      error;
      detail;
      constructor(error, detail) {
        const { stackTraceLimit } = Error;
        Error.stackTraceLimit = 0;
        super(detail === void 0 ? error : `${error}: ${detail}`);
        Error.stackTraceLimit = stackTraceLimit;
        this.error = error;
        this.detail = detail;
      }
      get code() {
        return ERRORS[this.error].code;
      }
      get retriable() {
        return ERRORS[this.error].retriable;
      }
      /** For the field of a response that has a message for people. */
      get text() {
        return this.detail ?? this.error;
      }
    };
    MAX_QUOTED_CHARS = 300;
  }
});

// builtin:node:buffer
var require_node_buffer = __commonJS({
  "builtin:node:buffer"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:buffer");
  }
});

// common/protocol/int64.ts
function readInt16(bytes, position) {
  if (position < 0 || position + 2 > bytes.length) return bytes.readInt16BE(position);
  return bytes[position] << 24 >> 16 | bytes[position + 1];
}
function readInt32(bytes, position) {
  if (position < 0 || position + 4 > bytes.length) return bytes.readInt32BE(position);
  return bytes[position] << 24 | bytes[position + 1] << 16 | bytes[position + 2] << 8 | bytes[position + 3];
}
function readInt64(bytes, position) {
  const high = readInt32(bytes, position);
  const low = readInt32(bytes, position + 4);
  return high === low >> 31 ? low : high * HIGH + (low >>> 0);
}
function writeInt16(bytes, value, position) {
  if (value << 16 >> 16 !== value || position < 0 || position + 2 > bytes.length) {
    return void bytes.writeInt16BE(value, position);
  }
  bytes[position] = value >> 8;
  bytes[position + 1] = value;
}
function writeInt32(bytes, value, position) {
  if ((value | 0) !== value || position < 0 || position + 4 > bytes.length) {
    return void bytes.writeInt32BE(value, position);
  }
  bytes[position] = value >> 24;
  bytes[position + 1] = value >> 16;
  bytes[position + 2] = value >> 8;
  bytes[position + 3] = value;
}
function writeInt64(bytes, value, position) {
  writeInt32(bytes, Math.floor(value / HIGH), position);
  writeInt32(bytes, value | 0, position + 4);
}
var HIGH;
var init_int64 = __esm({
  "common/protocol/int64.ts"() {
    "use strict";
    HIGH = 4294967296;
  }
});

// builtin:node:timers/promises
var require_promises = __commonJS({
  "builtin:node:timers/promises"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:timers/promises");
  }
});

// common/protocol/steps.ts
function atOnce(steps) {
  for (; ; ) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}
function ownTurn() {
  lastTurn = lastTurn.then(() => (0, import_promises.setImmediate)());
  return lastTurn;
}
async function inPortions(steps) {
  let startedMs = performance.now();
  for (; ; ) {
    const step = steps.next();
    if (step.done) return step.value;
    if (performance.now() - startedMs < PORTION_MS) continue;
    await ownTurn();
    startedMs = performance.now();
  }
}
var import_promises, PORTION_MS, lastTurn, LongMessageError;
var init_steps = __esm({
  "common/protocol/steps.ts"() {
    "use strict";
    import_promises = __toESM(require_promises(), 1);
    PORTION_MS = 5;
    lastTurn = Promise.resolve();
    LongMessageError = class extends Error {
      name = "LongMessageError";
    };
  }
});

// common/protocol/reader.ts
var LONG_NAME_BYTES, WIDEST_LIMITS, MalformedFrameError, ByteReader;
var init_reader = __esm({
  "common/protocol/reader.ts"() {
    "use strict";
    init_int64();
    init_steps();
    LONG_NAME_BYTES = 16383;
    WIDEST_LIMITS = { inAll: 1e6, inOneArray: 1e6 };
    MalformedFrameError = class extends Error {
      name = "MalformedFrameError";
    };
    ByteReader = class {
      #bytes;
      #position;
      #elementsAtOnce;
      #limits;
      #elements = 0;
      #longNames = 0;
      /** The reader throws LongMessageError if the message has more than `elementsAtOnce` array elements. */
      constructor(bytes, position = 0, elementsAtOnce = Infinity, limits = WIDEST_LIMITS) {
        this.#bytes = bytes;
        this.#position = position;
        this.#elementsAtOnce = elementsAtOnce;
        this.#limits = limits;
      }
      get position() {
        return this.#position;
      }
      get remaining() {
        return this.#bytes.length - this.#position;
      }
      /** The elements of all arrays that have begun so far. */
      get elements() {
        return this.#elements;
      }
      /** Moves past `size` bytes and returns where they begin. */
      #take(size) {
        const start = this.#position;
        if (size < 0 || size > this.#bytes.length - start) {
          throw new MalformedFrameError(
            `a value of ${size} bytes at byte ${start} does not fit in a frame of ${this.#bytes.length} bytes`
          );
        }
        this.#position = start + size;
        return start;
      }
      /** Must be called before an array of `count` elements is read. Each element takes at least one byte. */
      takeElements(count) {
        if (count > this.remaining) {
          throw new MalformedFrameError(
            `an array of ${count} elements at byte ${this.#position}, where ${this.remaining} bytes are left`
          );
        }
        const { inAll, inOneArray } = this.#limits;
        this.#elements += count;
        if (this.#elements > inAll) {
          throw new MalformedFrameError(`more than ${inAll} elements of arrays in one message`);
        }
        if (count > inOneArray) throw new MalformedFrameError(`more than ${inOneArray} elements in one array`);
        if (this.#elements > this.#elementsAtOnce) throw new LongMessageError();
      }
      boolean() {
        return this.#bytes[this.#take(1)] !== 0;
      }
      int8() {
        return this.#bytes[this.#take(1)] << 24 >> 24;
      }
      int16() {
        return readInt16(this.#bytes, this.#take(2));
      }
      uint16() {
        return this.#bytes.readUInt16BE(this.#take(2));
      }
      int32() {
        return readInt32(this.#bytes, this.#take(4));
      }
      uint32() {
        return this.#bytes.readUInt32BE(this.#take(4));
      }
      /** Exact up to 2^53. Larger values become the nearest double. They occur only as sentinels, such as the maximum. */
      int64() {
        return readInt64(this.#bytes, this.#take(8));
      }
      bigInt64() {
        return this.#bytes.readBigInt64BE(this.#take(8));
      }
      float64() {
        return this.#bytes.readDoubleBE(this.#take(8));
      }
      /** Unsigned LEB128 of at most 5 bytes and 32 bits. */
      unsignedVarint() {
        const first = this.#bytes[this.#take(1)];
        if (first < 128) return first;
        let value = first & 127;
        for (let factor = 128; factor <= 268435456; factor *= 128) {
          const byte = this.#bytes[this.#take(1)];
          value += (byte & 127) * factor;
          if (byte < 128) {
            if (value > 4294967295) break;
            return value;
          }
        }
        throw new MalformedFrameError(`the varint that ends at byte ${this.#position} is longer than 32 bits`);
      }
      /** A UUID in Kafka's text form: 22 characters of base64url. */
      uuid() {
        const start = this.#take(16);
        return this.#bytes.toString("base64url", start, start + 16);
      }
      /** Like `string`, for a string that may become the key of a map. */
      name(size) {
        if (size > LONG_NAME_BYTES) {
          const { longNames = Infinity } = this.#limits;
          this.#longNames += 1;
          if (this.#longNames > longNames)
            throw new MalformedFrameError(
              `more than ${longNames} names of over ${LONG_NAME_BYTES} bytes in one message`
            );
        }
        return this.string(size);
      }
      string(size) {
        if (size === 0) return "";
        const start = this.#take(size);
        return this.#bytes.toString(void 0, start, start + size);
      }
      bytes(size) {
        const start = this.#take(size);
        return this.#bytes.subarray(start, start + size);
      }
    };
  }
});

// common/protocol/versions.ts
function parseVersions(text) {
  if (text === "none") return NO_VERSION;
  const match = /^(\d+)(?:(\+)|-(\d+))?$/.exec(text);
  if (match === null) throw new RangeError(`"${text}" is not a version range such as "3", "3-5" or "3+"`);
  const min = Number(match[1]);
  if (match[2] !== void 0) return { min, max: EVERY_VERSION.max };
  return { min, max: match[3] === void 0 ? min : Number(match[3]) };
}
function includesVersion(range, version) {
  return version >= range.min && version <= range.max;
}
var EVERY_VERSION, NO_VERSION;
var init_versions = __esm({
  "common/protocol/versions.ts"() {
    "use strict";
    EVERY_VERSION = { min: 0, max: 32767 };
    NO_VERSION = { min: 1, max: 0 };
  }
});

// common/protocol/writer.ts
function inMemory(part) {
  if (import_node_buffer.Buffer.isBuffer(part)) return part;
  const bytes = import_node_buffer.Buffer.allocUnsafeSlow(part.sizeBytes);
  part.read(bytes, 0);
  return bytes;
}
function writeInt642(target, value, position) {
  if (Number.isSafeInteger(value)) writeInt64(target, value, position);
  else target.writeBigInt64BE(clampToInt64(BigInt(value)), position);
}
function clampToInt64(value) {
  const max = (1n << 63n) - 1n;
  return value > max ? max : value < -max - 1n ? -max - 1n : value;
}
var import_node_buffer, REFERENCE_FROM_BYTES, ByteWriter;
var init_writer = __esm({
  "common/protocol/writer.ts"() {
    "use strict";
    import_node_buffer = __toESM(require_node_buffer(), 1);
    init_int64();
    init_steps();
    REFERENCE_FROM_BYTES = 1024;
    ByteWriter = class {
      #current;
      /** Bytes used in `#current`. */
      #used = 0;
      /** Where the part of `#current` begins that is not in `#parts` yet. */
      #sealed = 0;
      #parts = [];
      #partsSize = 0;
      #elementsLeft;
      #allocatedBytes;
      /** The writer throws LongMessageError if the message has more than `elementsAtOnce` array elements. */
      constructor(initialSize = 512, elementsAtOnce = Infinity) {
        this.#current = import_node_buffer.Buffer.allocUnsafe(initialSize);
        this.#allocatedBytes = initialSize;
        this.#elementsLeft = elementsAtOnce;
      }
      /** Must be called before an array of `count` elements is written. */
      takeElements(count) {
        this.#elementsLeft -= count;
        if (this.#elementsLeft < 0) throw new LongMessageError();
      }
      /** Bytes written so far. */
      get size() {
        return this.#partsSize + this.#used - this.#sealed;
      }
      /** The size of the writer's own buffers. Referenced bytes do not count. */
      get allocatedBytes() {
        return this.#allocatedBytes;
      }
      #reserve(size) {
        const start = this.#used;
        if (start + size > this.#current.length) {
          this.#seal();
          this.#current = import_node_buffer.Buffer.allocUnsafe(Math.max(size, Math.min(this.#current.length * 2, 65536)));
          this.#allocatedBytes += this.#current.length;
          this.#used = size;
          this.#sealed = 0;
          return 0;
        }
        this.#used = start + size;
        return start;
      }
      #seal() {
        if (this.#used === this.#sealed) return;
        const part = this.#current.subarray(this.#sealed, this.#used);
        this.#parts.push(part);
        this.#partsSize += part.length;
        this.#sealed = this.#used;
      }
      boolean(value) {
        this.int8(value ? 1 : 0);
      }
      int8(value) {
        const start = this.#reserve(1);
        this.#current.writeInt8(value, start);
      }
      int16(value) {
        const start = this.#reserve(2);
        writeInt16(this.#current, value, start);
      }
      uint16(value) {
        const start = this.#reserve(2);
        this.#current.writeUInt16BE(value, start);
      }
      int32(value) {
        const start = this.#reserve(4);
        writeInt32(this.#current, value, start);
      }
      uint32(value) {
        const start = this.#reserve(4);
        this.#current.writeUInt32BE(value, start);
      }
      /** Exact up to 2^53, see `writeInt64`. */
      int64(value) {
        const start = this.#reserve(8);
        writeInt642(this.#current, value, start);
      }
      bigInt64(value) {
        const start = this.#reserve(8);
        this.#current.writeBigInt64BE(value, start);
      }
      float64(value) {
        const start = this.#reserve(8);
        this.#current.writeDoubleBE(value, start);
      }
      unsignedVarint(value) {
        let rest = value;
        while (rest > 127) {
          const start2 = this.#reserve(1);
          this.#current[start2] = rest & 127 | 128;
          rest = Math.floor(rest / 128);
        }
        const start = this.#reserve(1);
        this.#current[start] = rest;
      }
      /** `value` in Kafka's text form: 22 characters of base64url. */
      uuid(value) {
        const start = this.#reserve(16);
        const written = this.#current.write(value, start, 16, "base64url");
        if (written !== 16) throw new RangeError(`"${value}" is not a UUID in base64url (22 characters)`);
      }
      /** The UTF-8 bytes of `value`, without a length. */
      string(value, byteLength) {
        if (byteLength === 0) return;
        const start = this.#reserve(byteLength);
        this.#current.write(value, start, byteLength, "utf8");
      }
      bytes(value) {
        if (value.length < REFERENCE_FROM_BYTES) {
          const start = this.#reserve(value.length);
          this.#current.set(value, start);
          return;
        }
        this.#seal();
        this.#parts.push(value);
        this.#partsSize += value.length;
      }
      stored(value) {
        this.#seal();
        this.#parts.push(value);
        this.#partsSize += value.sizeBytes;
      }
      /** Appends everything that another writer holds. The other writer must not be used afterwards. */
      append(other) {
        for (const part of other.finishParts()) {
          if (import_node_buffer.Buffer.isBuffer(part)) this.bytes(part);
          else this.stored(part);
        }
      }
      /** Returns everything written, in order. The writer must not be used afterwards. */
      finishParts() {
        this.#seal();
        return this.#parts;
      }
      /** Like finishParts(), but with all parts in memory. */
      finish() {
        return this.finishParts().map((part) => inMemory(part));
      }
      /** Returns everything written as one buffer. The writer must not be used afterwards. */
      toBuffer() {
        const parts = this.finish();
        return parts.length === 1 ? parts[0] : import_node_buffer.Buffer.concat(parts);
      }
    };
  }
});

// common/protocol/kinds.ts
function fixedKind(method, initial) {
  const codec = {
    method,
    sizeBytes: PRIMITIVE_BYTES[method],
    read: (reader) => reader[method](),
    write: (writer, value) => writer[method](value)
  };
  return { shape: method, bind: () => codec, implicitDefault: () => initial };
}
function readLength(reader, flexible, short) {
  if (flexible) return reader.unsignedVarint() - 1;
  return short ? reader.int16() : reader.int32();
}
function writeLength(writer, length, flexible, short) {
  if (flexible) writer.unsignedVarint(length + 1);
  else if (!short) writer.int32(length);
  else if (length <= MAX_STRING_BYTES) writer.int16(length);
  else
    throw new RangeError(
      `a string of ${length} bytes does not fit a non-flexible version (${MAX_STRING_BYTES} bytes)`
    );
}
function lengthPrefixed(flexible, nullable, short, body, steps) {
  const readStart = (reader) => {
    const length = readLength(reader, flexible, short);
    if (length >= 0 || nullable) return length;
    throw new MalformedFrameError(`null at byte ${reader.position}, where the field may not be null`);
  };
  const writeNull = (writer) => {
    if (!nullable) throw new TypeError("null in a field that may not be null in this version");
    writeLength(writer, -1, flexible, short);
  };
  const writeStart = (writer, value) => {
    const length = body.length(value);
    writeLength(writer, length, flexible, short);
    return length;
  };
  const codec = {
    read(reader) {
      const length = readStart(reader);
      return length < 0 ? null : body.read(reader, length);
    },
    write(writer, value) {
      if (value === null) return writeNull(writer);
      body.write(writer, value, writeStart(writer, value));
    }
  };
  if (steps === void 0) return codec;
  return {
    ...codec,
    steps: {
      *read(reader) {
        const length = readStart(reader);
        return length < 0 ? null : yield* steps.read(reader, length);
      },
      *write(writer, value) {
        if (value === null) {
          writeNull(writer);
        } else {
          writeStart(writer, value);
          yield* steps.write(writer, value);
        }
      }
    }
  };
}
function stringKindOf(method) {
  return {
    shape: "string",
    implicitDefault: () => "",
    bind: (_version, flexible, nullable) => lengthPrefixed(flexible, nullable, true, {
      read: (reader, length) => {
        if (length <= MAX_STRING_BYTES)
          return method === "name" ? reader.name(length) : reader.string(length);
        throw new MalformedFrameError(`a string of ${length} bytes, more than ${MAX_STRING_BYTES}`);
      },
      length: (value) => import_node_buffer2.Buffer.byteLength(value),
      write: (writer, value, length) => writer.string(value, length)
    })
  };
}
function arrayKind(item) {
  return {
    shape: { array: item },
    implicitDefault: () => [],
    bind(version, flexible, nullable) {
      const codec = item.kind.bind(version, flexible, includesVersion(item.options.nullable, version));
      const { steps } = codec;
      const body = {
        read(reader, length) {
          reader.takeElements(length);
          const items = [];
          for (let index = 0; index < length; index += 1) items.push(codec.read(reader));
          return items;
        },
        length: (value) => value.length,
        write(writer, value, length) {
          writer.takeElements(length);
          for (const element of value) codec.write(writer, element);
        }
      };
      return lengthPrefixed(flexible, nullable, false, body, {
        *read(reader, length) {
          reader.takeElements(length);
          const items = [];
          for (let index = 0; index < length; index += 1) {
            items.push(steps === void 0 ? codec.read(reader) : yield* steps.read(reader));
            yield;
          }
          return items;
        },
        *write(writer, value) {
          for (const element of value) {
            if (steps === void 0) codec.write(writer, element);
            else yield* steps.write(writer, element);
            yield;
          }
        }
      });
    }
  };
}
function defaultOf(field, version) {
  return field.options.defaultValue === void 0 ? field.kind.implicitDefault(version) : field.options.defaultValue;
}
function isDefault(value, defaultValue) {
  if (value === defaultValue || value === void 0) return true;
  if (value === null || defaultValue === null || typeof value !== "object") return false;
  if (Array.isArray(value) && Array.isArray(defaultValue))
    return value.length === 0 && defaultValue.length === 0;
  if (import_node_buffer2.Buffer.isBuffer(value) && import_node_buffer2.Buffer.isBuffer(defaultValue)) return value.equals(defaultValue);
  const given2 = value;
  const expected = defaultValue;
  for (const name in given2) if (!isDefault(given2[name], expected[name])) return false;
  return true;
}
function fieldCodec({ kind, options }, version, flexible) {
  return kind.bind(version, flexible, includesVersion(options.nullable, version));
}
function taggedCodec(field, version) {
  const { kind, options } = field;
  const isStruct = typeof kind.shape === "object" && "struct" in kind.shape;
  if (!isStruct || !includesVersion(options.nullable, version)) return fieldCodec(field, version, true);
  const codec = kind.bind(version, true, false);
  return {
    read: (reader) => reader.unsignedVarint() === 0 ? null : codec.read(reader),
    write(writer, value) {
      writer.unsignedVarint(value === null ? 0 : 1);
      if (value !== null) codec.write(writer, value);
    }
  };
}
function structCodec(fields, version, flexible) {
  const untagged = [];
  const tagged = /* @__PURE__ */ new Map();
  const absent = [];
  for (const [name, field] of Object.entries(fields)) {
    const { options } = field;
    if (!includesVersion(options.versions, version)) {
      absent.push({ name, field });
      continue;
    }
    const isTagged = includesVersion(options.tagged, version);
    const codec2 = isTagged ? taggedCodec(field, version) : fieldCodec(field, version, flexible);
    const bound = { name, codec: codec2, defaultValue: defaultOf(field, version) };
    if (isTagged) tagged.set(options.tag, bound);
    else untagged.push(bound);
  }
  const readTagged = (reader, out, count) => {
    for (let left = count; left > 0; left -= 1) {
      const tag = reader.unsignedVarint();
      const size = reader.unsignedVarint();
      const end = reader.position + size;
      const bound = tagged.get(tag);
      if (bound === void 0) {
        reader.bytes(size);
        continue;
      }
      out[bound.name] = bound.codec.read(reader);
      if (reader.position !== end) {
        throw new MalformedFrameError(
          `the tagged field ${bound.name} is not the ${size} bytes that it claims`
        );
      }
    }
  };
  const others = [
    ...[...tagged.values()].map(({ name, defaultValue }) => ({ name, value: () => defaultValue })),
    ...absent.map(({ name, field }) => ({ name, value: () => defaultOf(field, version) }))
  ];
  const writeTagged = tagged.size === 0 ? writeNoTagged : compileTagged(tagged);
  const codec = compileFields(
    untagged,
    others,
    flexible ? { read: readTagged, write: writeTagged } : void 0
  );
  if (tagged.size === 0 && untagged.every((field) => field.codec.sizeBytes !== void 0)) {
    const fieldBytes = untagged.reduce((sum, field) => sum + field.codec.sizeBytes, 0);
    return { ...codec, sizeBytes: fieldBytes + (flexible ? 1 : 0) };
  }
  if (untagged.every((field) => field.codec.steps === void 0)) return codec;
  return {
    ...codec,
    steps: {
      *read(reader) {
        const out = {};
        for (const { name, codec: field } of untagged) {
          out[name] = field.steps === void 0 ? field.read(reader) : yield* field.steps.read(reader);
        }
        for (const { name, value } of others) out[name] = value();
        if (flexible) readTagged(reader, out, reader.unsignedVarint());
        return out;
      },
      *write(writer, value) {
        const struct2 = value;
        for (const { name, codec: field, defaultValue } of untagged) {
          const given2 = struct2[name] === void 0 ? defaultValue : struct2[name];
          if (field.steps === void 0) field.write(writer, given2);
          else yield* field.steps.write(writer, given2);
        }
        if (flexible) writeTagged(writer, struct2);
      }
    }
  };
}
function compileTagged(tagged) {
  const fields = [...tagged].toSorted(([a], [b]) => a - b);
  const checks = fields.map(
    ([, { name }], index) => `const has${index} = value.${name} !== undefined && !isDefault(value.${name}, field${index}.defaultValue);`
  );
  const count = ["0", ...fields.map((_field, index) => `+has${index}`)].join(" + ");
  const writes = fields.map(([tag, { name, codec }], index) => {
    const body = codec.sizeBytes === void 0 ? `writeWithSize(writer, field${index}.codec, value.${name})` : `writer.unsignedVarint(${codec.sizeBytes}); field${index}.codec.write(writer, value.${name})`;
    return `if (has${index}) { writer.unsignedVarint(${tag}); ${body} }`;
  });
  const make = new Function(
    ...fields.map((_field, index) => `field${index}`),
    "isDefault",
    "writeWithSize",
    `return (writer, value) => { ${checks.join(" ")} writer.unsignedVarint(${count}); ${writes.join(" ")} }`
  );
  return make(...fields.map(([, field]) => field), isDefault, writeWithSize);
}
function writeWithSize(writer, codec, value) {
  const body = new ByteWriter(64);
  codec.write(body, value);
  writer.unsignedVarint(body.size);
  writer.append(body);
}
function compileFields(fields, others, block) {
  const read2 = [
    ...fields.map(
      ({ name, codec }, index) => codec.method === void 0 ? `${name}: field${index}.codec.read(reader)` : `${name}: reader.${codec.method}()`
    ),
    ...others.map(({ name }, index) => `${name}: other${index}.value()`)
  ];
  const write = fields.map(({ name, codec }, index) => {
    const value = `value.${name} === undefined ? field${index}.defaultValue : value.${name}`;
    return codec.method === void 0 ? `field${index}.codec.write(writer, ${value})` : `writer.${codec.method}(${value})`;
  });
  const readBlock2 = block && "const count = reader.unsignedVarint(); if (count > 0) block.read(reader, out, count);";
  if (block !== void 0) write.push("block.write(writer, value)");
  const make = new Function(
    ...fields.map((_field, index) => `field${index}`),
    ...others.map((_other, index) => `other${index}`),
    "block",
    `return {
      read: (reader) => { const out = { ${read2.join(", ")} }; ${readBlock2 ?? ""} return out },
      write: (writer, value) => { ${write.join("; ")} },
    }`
  );
  return make(...fields, ...others, block);
}
function structKind(fields) {
  return {
    shape: { struct: fields },
    implicitDefault: (version) => Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, defaultOf(field, version)])),
    bind(version, flexible, nullable) {
      const codec = structCodec(fields, version, flexible);
      if (!nullable) return codec;
      return {
        read: (reader) => reader.int8() < 0 ? null : codec.read(reader),
        write(writer, value) {
          writer.int8(value === null ? -1 : 1);
          if (value !== null) codec.write(writer, value);
        }
      };
    }
  };
}
var import_node_buffer2, PRIMITIVE_BYTES, MAX_STRING_BYTES, stringKind, textKind, NO_BYTES, bytesKind, recordsKind, writeNoTagged;
var init_kinds = __esm({
  "common/protocol/kinds.ts"() {
    "use strict";
    import_node_buffer2 = __toESM(require_node_buffer(), 1);
    init_reader();
    init_versions();
    init_writer();
    PRIMITIVE_BYTES = {
      boolean: 1,
      int8: 1,
      int16: 2,
      uint16: 2,
      int32: 4,
      uint32: 4,
      int64: 8,
      bigInt64: 8,
      float64: 8,
      uuid: 16
    };
    MAX_STRING_BYTES = 32767;
    stringKind = stringKindOf("name");
    textKind = stringKindOf("string");
    NO_BYTES = import_node_buffer2.Buffer.alloc(0);
    bytesKind = {
      shape: "bytes",
      implicitDefault: () => NO_BYTES,
      bind: (_version, flexible, nullable) => lengthPrefixed(flexible, nullable, false, {
        read: (reader, length) => reader.bytes(length),
        length: (value) => value.length,
        write: (writer, value) => writer.bytes(value)
      })
    };
    recordsKind = {
      shape: "bytes",
      implicitDefault: () => NO_BYTES,
      bind: (_version, flexible, nullable) => lengthPrefixed(flexible, nullable, false, {
        read: (reader, length) => reader.bytes(length),
        length: (value) => import_node_buffer2.Buffer.isBuffer(value) ? value.length : value.sizeBytes,
        write(writer, value) {
          if (import_node_buffer2.Buffer.isBuffer(value)) writer.bytes(value);
          else writer.stored(value);
        }
      })
    };
    writeNoTagged = (writer) => writer.unsignedVarint(0);
  }
});

// common/protocol/schema.ts
function fixed(method, initial) {
  return new Field(fixedKind(method, initial));
}
function struct(fields) {
  return new Field(structKind(fields));
}
function array(item) {
  return new Field(arrayKind(item instanceof Field ? item : struct(item)));
}
function defineMessage(table2) {
  const versions = parseVersions(table2.versions);
  const flexible = parseVersions(table2.flexible);
  const codecs = /* @__PURE__ */ new Map();
  const codecOf = (version) => {
    let codec = codecs.get(version);
    if (codec === void 0) {
      if (!includesVersion(versions, version)) {
        throw new RangeError(`${table2.name} has versions ${table2.versions}, not ${version}`);
      }
      codec = structCodec(table2.fields, version, includesVersion(flexible, version));
      codecs.set(version, codec);
    }
    return codec;
  };
  return {
    name: table2.name,
    versions,
    flexible,
    fields: table2.fields,
    decode: (version, reader) => codecOf(version).read(reader),
    encode: (version, value, writer) => codecOf(version).write(writer, value),
    *decodeSteps(version, reader) {
      const codec = codecOf(version);
      return codec.steps === void 0 ? codec.read(reader) : yield* codec.steps.read(reader);
    },
    *encodeSteps(version, value, writer) {
      const codec = codecOf(version);
      if (codec.steps === void 0) codec.write(writer, value);
      else yield* codec.steps.write(writer, value);
    }
  };
}
function defineApi(table2) {
  const { key, name, versions, flexible } = table2;
  return {
    key,
    name,
    versions: parseVersions(versions),
    flexible: parseVersions(flexible),
    request: defineMessage({ name: `${name}Request`, versions, flexible, fields: table2.request }),
    response: defineMessage({ name: `${name}Response`, versions, flexible, fields: table2.response })
  };
}
var Field, t, ZERO_UUID;
var init_schema = __esm({
  "common/protocol/schema.ts"() {
    "use strict";
    init_kinds();
    init_versions();
    Field = class _Field {
      kind;
      options;
      constructor(kind, options = {}) {
        this.kind = kind;
        this.options = {
          versions: EVERY_VERSION,
          nullable: NO_VERSION,
          tagged: NO_VERSION,
          tag: -1,
          defaultValue: void 0,
          ...options
        };
      }
      #with(options) {
        return new _Field(this.kind, { ...this.options, ...options });
      }
      /** The versions that have this field. */
      versions(range) {
        return this.#with({ versions: parseVersions(range) });
      }
      /** The versions in which the field may be null, by default all of them. */
      nullable(range = "0+") {
        return this.#with({ nullable: parseVersions(range) });
      }
      /** The value that the field has if it is absent. */
      default(value) {
        return this.#with({ defaultValue: value });
      }
      /** The field is sent in the tagged block, and only if it differs from its default. */
      tagged(tag, range = "0+") {
        return this.#with({ tag, tagged: parseVersions(range) });
      }
    };
    t = {
      boolean: fixed("boolean", false),
      int8: fixed("int8", 0),
      int16: fixed("int16", 0),
      uint16: fixed("uint16", 0),
      int32: fixed("int32", 0),
      uint32: fixed("uint32", 0),
      int64: fixed("int64", 0),
      /** For int64 values that need all 64 bits. */
      bigInt64: fixed("bigInt64", 0n),
      float64: fixed("float64", 0),
      /** 22 characters of base64url. ZERO_UUID stands for no id. */
      uuid: fixed("uuid", "AAAAAAAAAAAAAAAAAAAAAA"),
      string: new Field(stringKind),
      /** A string that names nothing, such as the value of a setting. A request may have any number of long ones. */
      text: new Field(textKind),
      bytes: new Field(bytesKind),
      /**
       * Record batches, which are not decoded here. Decoding returns a view of the frame. Encoding sends them from where
       * they lie.
       */
      records: new Field(recordsKind),
      array,
      struct
    };
    ZERO_UUID = "AAAAAAAAAAAAAAAAAAAAAA";
  }
});

// builtin:node:net
var require_node_net = __commonJS({
  "builtin:node:net"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:net");
  }
});

// common/security/weak-keys.ts
function whyRefused({ message }) {
  return TOO_WEAK.test(message) ? `${message}; issue a new certificate: ${STRONG_ENOUGH}` : message;
}
var TOO_WEAK, STRONG_ENOUGH;
var init_weak_keys = __esm({
  "common/security/weak-keys.ts"() {
    "use strict";
    TOO_WEAK = /too weak|(ee|ca) key too small/i;
    STRONG_ENOUGH = "a certificate and its CAs need EC keys or RSA keys of at least 2048 bits, and signatures with SHA-256 or better";
  }
});

// builtin:node:tls
var require_node_tls = __commonJS({
  "builtin:node:tls"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:tls");
  }
});

// builtin:node:crypto
var require_node_crypto = __commonJS({
  "builtin:node:crypto"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:crypto");
  }
});

// common/protocol/apis/sasl-authenticate.ts
var SaslAuthenticate;
var init_sasl_authenticate = __esm({
  "common/protocol/apis/sasl-authenticate.ts"() {
    "use strict";
    init_schema();
    SaslAuthenticate = defineApi({
      key: 36,
      name: "SaslAuthenticate",
      versions: "0-2",
      flexible: "2+",
      request: {
        authBytes: t.bytes
      },
      response: {
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
        authBytes: t.bytes,
        sessionLifetimeMs: t.int64.versions("1+").default(0)
      }
    });
  }
});

// common/protocol/apis/sasl-handshake.ts
var SaslHandshake;
var init_sasl_handshake = __esm({
  "common/protocol/apis/sasl-handshake.ts"() {
    "use strict";
    init_schema();
    SaslHandshake = defineApi({
      key: 17,
      name: "SaslHandshake",
      versions: "0-1",
      flexible: "none",
      request: {
        mechanism: t.string
      },
      response: {
        errorCode: t.int16,
        mechanisms: t.array(t.string)
      }
    });
  }
});

// builtin:node:util
var require_node_util = __commonJS({
  "builtin:node:util"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:util");
  }
});

// common/security/scram.ts
function escapeName(name) {
  return name.replaceAll("=", "=3D").replaceAll(",", "=2C");
}
function saltPassword(mechanism, password, salt, iterations) {
  const { hash: hash3, bytes } = SCRAM_MECHANISMS[mechanism];
  return (0, import_node_util.promisify)(import_node_crypto.pbkdf2)(password, salt, iterations, bytes, hash3);
}
function credentialFrom(mechanism, saltedPassword, salt, iterations) {
  return {
    salt,
    storedKey: digest(mechanism, hmac(mechanism, saltedPassword, "Client Key")),
    serverKey: hmac(mechanism, saltedPassword, "Server Key"),
    iterations
  };
}
function clientProof(mechanism, saltedPassword, authMessage) {
  const clientKey = hmac(mechanism, saltedPassword, "Client Key");
  return xor(clientKey, hmac(mechanism, digest(mechanism, clientKey), authMessage));
}
function serverSignature(mechanism, { serverKey }, authMessage) {
  return hmac(mechanism, serverKey, authMessage);
}
function hmac(mechanism, key, text) {
  return (0, import_node_crypto.createHmac)(SCRAM_MECHANISMS[mechanism].hash, key).update(text).digest();
}
function digest(mechanism, bytes) {
  return (0, import_node_crypto.createHash)(SCRAM_MECHANISMS[mechanism].hash).update(bytes).digest();
}
function xor(one, other) {
  return Buffer.from(one.map((byte, at) => byte ^ other[at]));
}
var import_node_crypto, import_node_util, SCRAM_MECHANISMS, MIN_ITERATIONS, MAX_ITERATIONS;
var init_scram = __esm({
  "common/security/scram.ts"() {
    "use strict";
    import_node_crypto = __toESM(require_node_crypto(), 1);
    import_node_util = __toESM(require_node_util(), 1);
    SCRAM_MECHANISMS = {
      "SCRAM-SHA-256": { code: 1, hash: "sha256", bytes: 32 },
      "SCRAM-SHA-512": { code: 2, hash: "sha512", bytes: 64 }
    };
    MIN_ITERATIONS = 4096;
    MAX_ITERATIONS = 16384;
  }
});

// common/security/log-in.ts
var log_in_exports = {};
__export(log_in_exports, {
  logIn: () => logIn,
  runMechanism: () => runMechanism
});
async function logIn(send2, login) {
  const { errorCode: errorCode2, mechanisms } = await send2(SaslHandshake, 1, { mechanism: login.mechanism });
  if (errorCode2 !== 0)
    throw new KafkaError(errorName(errorCode2), `the broker offers ${mechanisms.join(", ") || "no mechanism"}`);
  let lifetimeMs = 0;
  await runMechanism(login, async (message) => {
    const response = await send2(SaslAuthenticate, 2, { authBytes: Buffer.from(message) });
    if (response.errorCode !== 0)
      throw new KafkaError(errorName(response.errorCode), response.errorMessage ?? void 0);
    lifetimeMs = response.sessionLifetimeMs;
    return response.authBytes.toString();
  });
  return lifetimeMs;
}
async function runMechanism(login, exchange) {
  if (login.mechanism === "OAUTHBEARER") await bearer(login, exchange);
  else if (login.mechanism === "PLAIN") await exchange(`\0${login.user}\0${login.password}`);
  else await scram(login.mechanism, login, exchange);
}
async function bearer({ token, extensions }, exchange) {
  const pairs = [["auth", `Bearer ${token}`], ...Object.entries(extensions ?? {})];
  const refusal = await exchange(`n,,${pairs.map((pair) => `${pair.join("=")}`).join("")}`);
  if (refusal === "") return;
  await exchange("");
  throw new KafkaError("SASL_AUTHENTICATION_FAILED", refusal);
}
async function scram(mechanism, login, exchange) {
  const ownNonce = (0, import_node_crypto2.randomBytes)(16).toString("hex");
  const first = `n=${escapeName(login.user)},r=${ownNonce}${login.isToken === true ? ",tokenauth=true" : ""}`;
  const serverFirst = await exchange(`n,,${first}`);
  const [, nonce = "", saltText = "", count] = /^r=([^,]+),s=([^,]*),i=(\d+)/.exec(serverFirst) ?? [];
  const iterations = Number(count);
  if (!nonce.startsWith(ownNonce) || iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS)
    throw new KafkaError(
      "SASL_AUTHENTICATION_FAILED",
      `the broker's first message of ${mechanism} is invalid`
    );
  const salt = Buffer.from(saltText, "base64");
  const salted2 = await saltOnce(mechanism, login, salt, iterations);
  const final = `c=${btoa("n,,")},r=${nonce}`;
  const signed = `${first},${serverFirst},${final}`;
  const serverFinal = await exchange(
    `${final},p=${clientProof(mechanism, salted2, signed).toString("base64")}`
  );
  const signature = serverSignature(mechanism, credentialFrom(mechanism, salted2, salt, iterations), signed);
  if (serverFinal !== `v=${signature.toString("base64")}`)
    throw new KafkaError("SASL_AUTHENTICATION_FAILED", "the broker does not know the password");
}
function saltOnce(mechanism, login, salt, iterations) {
  const key = `${iterations} ${salt.toString("base64")}`;
  const last = lastSalted.get(login);
  if (last?.key === key) return last.salted;
  const salted2 = saltPassword(mechanism, login.password, salt, iterations);
  lastSalted.set(login, { key, salted: salted2 });
  return salted2;
}
var import_node_crypto2, lastSalted;
var init_log_in = __esm({
  "common/security/log-in.ts"() {
    "use strict";
    import_node_crypto2 = __toESM(require_node_crypto(), 1);
    init_sasl_authenticate();
    init_sasl_handshake();
    init_errors();
    init_scram();
    lastSalted = /* @__PURE__ */ new WeakMap();
  }
});

// builtin:node:path
var require_node_path = __commonJS({
  "builtin:node:path"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:path");
  }
});

// builtin:node:fs
var require_node_fs = __commonJS({
  "builtin:node:fs"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:fs");
  }
});

// node_modules/@exodus/bytes/fallback/platform.native.js
function decodePartAddition(a, start, end, m) {
  let o = "";
  let i = start;
  for (const last3 = end - 3; i < last3; i += 4) {
    const x0 = a[i];
    const x1 = a[i + 1];
    const x2 = a[i + 2];
    const x3 = a[i + 3];
    o += m[x0];
    o += m[x1];
    o += m[x2];
    o += m[x3];
  }
  while (i < end) o += m[a[i++]];
  return o;
}
function decodePartTemplates(a, start, end, m) {
  let o = "";
  let i = start;
  for (const last15 = end - 15; i < last15; i += 16) {
    const x0 = a[i];
    const x1 = a[i + 1];
    const x2 = a[i + 2];
    const x3 = a[i + 3];
    const x4 = a[i + 4];
    const x5 = a[i + 5];
    const x6 = a[i + 6];
    const x7 = a[i + 7];
    const x8 = a[i + 8];
    const x9 = a[i + 9];
    const x10 = a[i + 10];
    const x11 = a[i + 11];
    const x12 = a[i + 12];
    const x13 = a[i + 13];
    const x14 = a[i + 14];
    const x15 = a[i + 15];
    o += `${m[x0]}${m[x1]}${m[x2]}${m[x3]}${m[x4]}${m[x5]}${m[x6]}${m[x7]}${m[x8]}${m[x9]}${m[x10]}${m[x11]}${m[x12]}${m[x13]}${m[x14]}${m[x15]}`;
  }
  while (i < end) o += m[a[i++]];
  return o;
}
function decode2string(arr, start, end, m) {
  if (end - start > 3e4) {
    const concat = [];
    for (let i = start; i < end; ) {
      const step = i + 500;
      const iNext = step > end ? end : step;
      concat.push(decodePart(arr, i, iNext, m));
      i = iNext;
    }
    const res = concat.join("");
    concat.length = 0;
    return res;
  }
  return decodePart(arr, start, end, m);
}
var Buffer4, haveNativeBuffer, nativeBuffer, isHermes, isDeno, isLE, isNative, nativeDecoder, nativeDecoderLatin1, decodePart;
var init_platform_native = __esm({
  "node_modules/@exodus/bytes/fallback/platform.native.js"() {
    ({ Buffer: Buffer4 } = globalThis);
    haveNativeBuffer = Buffer4 && !Buffer4.TYPED_ARRAY_SUPPORT;
    nativeBuffer = haveNativeBuffer ? Buffer4 : null;
    isHermes = /* @__PURE__ */ (() => !!globalThis.HermesInternal)();
    isDeno = /* @__PURE__ */ (() => !!globalThis.Deno)();
    isLE = /* @__PURE__ */ (() => new Uint8Array(Uint16Array.of(258).buffer)[0] === 2)();
    isNative = (x) => x && (haveNativeBuffer || `${x}`.includes("[native code]"));
    if (!haveNativeBuffer && isNative(() => {
    })) isNative = () => false;
    nativeDecoder = /* @__PURE__ */ (() => isNative(globalThis.TextDecoder) ? new TextDecoder("utf-8", { ignoreBOM: true }) : null)();
    nativeDecoderLatin1 = /* @__PURE__ */ (() => {
      if (nativeDecoder) {
        try {
          return new TextDecoder("latin1", { ignoreBOM: true });
        } catch {
        }
      }
      return null;
    })();
    decodePart = isHermes ? decodePartTemplates : decodePartAddition;
  }
});

// node_modules/@exodus/bytes/fallback/platform.js
var init_platform = __esm({
  "node_modules/@exodus/bytes/fallback/platform.js"() {
    init_platform_native();
  }
});

// node_modules/@exodus/bytes/fallback/_utils.js
function assertU8(arg) {
  if (arg && arg instanceof Uint8Array) return;
  throw new TypeError("Expected an Uint8Array");
}
var Buffer5, toBuf;
var init_utils = __esm({
  "node_modules/@exodus/bytes/fallback/_utils.js"() {
    init_platform();
    Buffer5 = /* @__PURE__ */ (() => globalThis.Buffer)();
    toBuf = (x) => x.byteLength <= 64 && x.BYTES_PER_ELEMENT === 1 ? Buffer5.from(x) : Buffer5.from(x.buffer, x.byteOffset, x.byteLength);
  }
});

// node_modules/@exodus/bytes/fallback/latin1.js
function asciiPrefix(arr) {
  let p = 0;
  const length = arr.length;
  if (length > 64) {
    const u32start = (4 - (arr.byteOffset & 3)) % 4;
    for (; p < u32start; p++) if (arr[p] >= 128) return p;
    const u32length = (arr.byteLength - u32start) / 4 | 0;
    const u32 = new Uint32Array(arr.buffer, arr.byteOffset + u32start, u32length);
    let i = 0;
    for (const last3 = u32length - 3; ; p += 16, i += 4) {
      if (i >= last3) break;
      const a = u32[i];
      const b = u32[i + 1];
      const c = u32[i + 2];
      const d = u32[i + 3];
      if (a & 2155905152 || b & 2155905152 || c & 2155905152 || d & 2155905152) break;
    }
    for (; i < u32length; p += 4, i++) if (u32[i] & 2155905152) break;
  }
  for (; p < length; p++) if (arr[p] >= 128) return p;
  return length;
}
function decodeLatin1(arr, start = 0, stop = arr.length) {
  start |= 0;
  stop |= 0;
  const total = stop - start;
  if (total === 0) return "";
  if (useLatin1atob && total >= 256 && total < 1e8 && arr.toBase64 === web64 && arr.BYTES_PER_ELEMENT === 1) {
    const sliced2 = start === 0 && stop === arr.length ? arr : arr.subarray(start, stop);
    return atob(sliced2.toBase64());
  }
  if (total > maxFunctionArgs) {
    let prefix = "";
    for (let i = start; i < stop; ) {
      const i1 = Math.min(stop, i + maxFunctionArgs);
      prefix += String.fromCharCode.apply(String, arr.subarray(i, i1));
      i = i1;
    }
    return prefix;
  }
  const sliced = start === 0 && stop === arr.length ? arr : arr.subarray(start, stop);
  return String.fromCharCode.apply(String, sliced);
}
var atob, web64, maxFunctionArgs, useLatin1atob, decodeAscii;
var init_latin1 = __esm({
  "node_modules/@exodus/bytes/fallback/latin1.js"() {
    init_platform();
    atob = /* @__PURE__ */ (() => globalThis.atob)();
    web64 = /* @__PURE__ */ (() => Uint8Array.prototype.toBase64)();
    maxFunctionArgs = 8192;
    useLatin1atob = web64 && atob;
    decodeAscii = nativeBuffer ? (a) => (
      // Buffer is faster on Node.js (but only for long enough data), if we know that output is ascii
      a.byteLength >= 768 && !isDeno ? nativeBuffer.from(a.buffer, a.byteOffset, a.byteLength).latin1Slice(0, a.byteLength) : nativeDecoder.decode(a)
    ) : nativeDecoderLatin1 ? (a) => nativeDecoderLatin1.decode(a) : (a) => decodeLatin1(
      a instanceof Uint8Array ? a : new Uint8Array(a.buffer, a.byteOffset, a.byteLength)
    );
  }
});

// node_modules/@exodus/bytes/fallback/utf16.js
function decodeApiDecoders(input, loose, format) {
  if (format === "uint16") {
    if (!(input instanceof Uint16Array)) throw new TypeError("Expected an Uint16Array");
  } else if (format === "uint8-le" || format === "uint8-be") {
    assertU8(input);
    if (input.byteLength % 2 !== 0) throw new TypeError("Expected even number of bytes");
  } else {
    throw new TypeError("Unknown format");
  }
  const le = format === "uint8-le" || format === "uint16" && isLE;
  return (le ? loose ? looseLE : fatalLE : loose ? looseBE : fatalBE).decode(input);
}
var E_STRICT, fatalLE, looseLE, fatalBE, looseBE;
var init_utf16 = __esm({
  "node_modules/@exodus/bytes/fallback/utf16.js"() {
    init_utils();
    init_platform();
    E_STRICT = "Input is not well-formed utf16";
    fatalLE = nativeDecoder ? new TextDecoder("utf-16le", { ignoreBOM: true, fatal: true }) : null;
    looseLE = nativeDecoder ? new TextDecoder("utf-16le", { ignoreBOM: true }) : null;
    fatalBE = nativeDecoder ? new TextDecoder("utf-16be", { ignoreBOM: true, fatal: true }) : null;
    looseBE = nativeDecoder ? new TextDecoder("utf-16be", { ignoreBOM: true }) : null;
  }
});

// node_modules/@exodus/bytes/utf16.node.js
function decodeNode(input, loose = false, format = "uint16") {
  let ble;
  if (format === "uint16") {
    if (!(input instanceof Uint16Array)) throw new TypeError("Expected an Uint16Array");
    ble = swapped(input, !isLE);
  } else if (format === "uint8-le" || format === "uint8-be") {
    assertU8(input);
    if (input.byteLength % 2 !== 0) throw new TypeError("Expected even number of bytes");
    ble = swapped(input, format === "uint8-be");
  } else {
    throw new TypeError("Unknown format");
  }
  const str = ble.ucs2Slice(0, ble.byteLength);
  if (loose) return toWellFormed.call(str);
  if (isWellFormed.call(str)) return str;
  throw new TypeError(E_STRICT);
}
var isWellFormed, toWellFormed, swapped, decode, utf16toStringLoose;
var init_utf16_node = __esm({
  "node_modules/@exodus/bytes/utf16.node.js"() {
    init_utils();
    init_platform();
    init_utf16();
    if (Buffer.TYPED_ARRAY_SUPPORT) throw new Error("Unexpected Buffer polyfill");
    ({ isWellFormed, toWellFormed } = String.prototype);
    swapped = (x, swap) => {
      const b = Buffer.from(x.buffer, x.byteOffset, x.byteLength);
      return swap ? Buffer.from(b).swap16() : b;
    };
    decode = isDeno ? decodeApiDecoders : decodeNode;
    utf16toStringLoose = (arr, format = "uint16") => decode(arr, true, format);
  }
});

// node_modules/@exodus/bytes/fallback/utf8.js
var E_STRICT2, decodeURIComponent, escape;
var init_utf8 = __esm({
  "node_modules/@exodus/bytes/fallback/utf8.js"() {
    E_STRICT2 = "Input is not well-formed utf8";
    ({ decodeURIComponent, escape } = globalThis);
  }
});

// node_modules/@exodus/bytes/utf8.node.js
function decode2(arr, loose = false) {
  assertU8(arr);
  const byteLength = arr.byteLength;
  if (byteLength === 0) return "";
  if (byteLength > 1536 && !(isDeno2 && loose) && (0, import_node_buffer3.isAscii)(arr)) {
    const buf = Buffer.from(arr.buffer, arr.byteOffset, arr.byteLength);
    if (isDeno2) return buf.toString();
    return buf.latin1Slice(0, arr.byteLength);
  }
  if (loose) return decoderLoose.decode(arr);
  if (decoderFatal) return decoderFatal.decode(arr);
  const str = decoderLoose.decode(arr);
  if (str.includes("\uFFFD") && !Buffer.from(str).equals(arr)) throw new TypeError(E_STRICT2);
  return str;
}
var import_node_buffer3, decoderFatal, decoderLoose, isWellFormed2, isDeno2, utf8toStringLoose;
var init_utf8_node = __esm({
  "node_modules/@exodus/bytes/utf8.node.js"() {
    init_utils();
    init_utf8();
    import_node_buffer3 = __toESM(require_node_buffer());
    if (Buffer.TYPED_ARRAY_SUPPORT) throw new Error("Unexpected Buffer polyfill");
    decoderLoose = new TextDecoder("utf-8", { ignoreBOM: true });
    ({ isWellFormed: isWellFormed2 } = String.prototype);
    isDeno2 = !!globalThis.Deno;
    try {
      decoderFatal = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true });
    } catch {
    }
    utf8toStringLoose = (arr) => decode2(arr, true);
  }
});

// node_modules/@exodus/bytes/fallback/single-byte.encodings.js
var r, i2, iB, i9, w1, w2, w7, w8, k8b, k8a, maps, single_byte_encodings_default;
var init_single_byte_encodings = __esm({
  "node_modules/@exodus/bytes/fallback/single-byte.encodings.js"() {
    r = 65533;
    i2 = [189, 148, 0, 0, 63, 0, 116, 64, 0, 68, 0, 78, 0, 78, 0, 0, 63, 64, 114, 117, 0, 0, 123, 0, 0, 128, 149, 0, 149, 0, 0, 132, 0, 117, 0, 0, 32, 0, 85, 33, 0, 37, 0, 47, 0, 47, 0, 0, 32, 33, 83, 86, 0, 0, 92, 0, 0, 97, 118, 0, 118, 0, 0, 101, 474];
    iB = [[58, 3424], [4, r], [29, 3424], [4, r]];
    i9 = [[47], 78, [12], 83, 128, [17], 47, [12], 52, 97];
    w1 = [8236, 0, 8088, 0, 8090, 8097, 8090, 8090, 0, 8103];
    w2 = [8236, 0, 8088, 271, 8090, 8097, 8090, 8090, 574, 8103];
    w7 = [64, 0, 157, [4], 39, 68, 109, 62, 67, 0, 0, 82, 75, 68, 0, 175, 75, 86, 105, 92, 108, 144, 114, 115, 0, 120, [3], 154, 104, 128, 143, 0, 158, 159, 0, 37, 78, 31, 36, 0, 0, 51, 44, 37, 0, 144, 44, 55, 74, 61, 77, 113, 83, 84, 0, 89, [3], 123, 73, 97, 112, 0, 127, 128];
    w8 = [8071, 8071, 8073, 8073, 8077, 8061, 8061];
    k8b = [-22, 910, 879, 879, 899, 880, 880, 894, 876, 893, [8, 879], 894, [4, 878], 864, 859, 884, 882, 861, 877, 881, 876, 873, 875, 846, 815, 815, 835, 816, 816, 830, 812, 829, [8, 815], 830, [4, 814], 800, 795, 820, 818, 797, 813, 817, 812, 809, 811];
    k8a = [9344, 9345, 9354, 9357, 9360, 9363, 9366, 9373, 9380, 9387, 9394, 9461, 9464, 9467, 9470, [4, 9473], 8845, 9484, 8580, 8580, 8625, 8652, 8652, 6, 8838, 20, 21, 25, 88, [3, 9392], 942];
    maps = {
      ibm866: [[48, 912], [3, 9441], ...[29, 62, 122, 122, 109, 107, 120, 101, 106, 111, 109, 107, 31, 34, 65, 56, 39, 10, 69, 102, 102, 96, 89, 109, 105, 98, 81, 108, 102, 102, 97, 97, 84, 82, 75, 75, 98, 96, 13, 0, 123, 118, 125, 128, 111].map((x) => x + 9266), [16, 864], 785, 864, 786, 865, 787, 866, 792, 871, -72, 8480, -67, 8479, 8218, -89, 9378, -95],
      "koi8-u": [...k8a, 944, 9391, 944, 944, [5, 9391], 996, 944, [4, 9391], 846, 848, 9390, 848, 848, [5, 9390], 979, 848, ...k8b],
      "koi8-r": [...k8a, [15, 9391], 846, [11, 9390], ...k8b],
      macintosh: [68, 68, 69, 70, 77, 81, 86, 90, 88, 89, 90, 88, 89, 90, 91, 89, 90, 90, 91, 89, 90, 90, 91, 92, 90, 91, 92, 90, 94, 92, 93, 93, 8064, 15, 0, 0, 3, 8061, 16, 56, 6, 0, 8312, 9, -4, 8627, 24, 41, 8558, 0, 8626, 8626, -15, 0, 8524, 8538, 8535, 775, 8561, -17, -2, 748, 40, 57, -1, -32, -22, 8535, 206, 8579, 8512, -28, -13, 8029, -42, -11, -9, 8, 132, 132, 8003, 8003, 8010, 8010, 8004, 8004, 33, 9459, 39, 159, 8042, 8145, 8029, 8029, 64035, 64035, 8001, -42, 7992, 7995, 8012, -35, -28, -38, -29, -33, [3, -29], -33, -27, -27, 63503, -31, -24, -24, -27, 60, 464, 485, -73, [3, 479], -68, 480, 477, 456],
      "x-mac-cyrillic": [[32, 912], 8064, 15, 1006, 0, 3, 8061, 16, 863, 6, 0, 8312, 855, 934, 8627, 853, 932, 8558, 0, 8626, 8626, 930, 0, 987, 849, 844, 923, 845, 924, 845, 924, 844, 923, 920, 836, -22, 8535, 206, 8579, 8512, -28, -13, 8029, -42, 832, 911, 831, 910, 902, 8003, 8003, 8010, 8010, 8004, 8004, 33, 8007, 822, 901, 821, 900, 8250, 804, 883, 880, [31, 848], 8109],
      "windows-874": [8236, [4], 8097, [11], ...w8, [9], ...iB]
    };
    [
      [...w1, 214, 8110, 206, 215, 239, 234, 0, ...w8, 0, 8329, 199, 8095, 191, 200, 224, 219, 0, 550, 566, 158, 0, 95, [4], 180, [4], 204, 0, 0, 553, 143, [5], 76, 165, 0, 129, 544, 128, ...i2],
      [898, 898, 8088, 976, 8090, 8097, 8090, 8090, 8228, 8103, 895, 8110, 894, 895, 893, 896, 962, ...w8, 0, 8329, 959, 8095, 958, 959, 957, 960, 0, 877, 956, 869, 0, 1003, 0, 0, 857, 0, 858, [4], 856, 0, 0, 852, 931, 989, [3], 921, 8285, 922, 0, 924, 840, 919, 920, [64, 848]],
      [...w2, 214, 8110, 198, 0, 239, 0, 0, ...w8, 580, 8329, 199, 8095, 183, 0, 224, 217],
      [8236, 0, 8088, 271, 8090, 8097, 8090, 8090, 0, 8103, 0, 8110, [5], ...w8, 0, 8329, 0, 8095, [5], 740, 740, [7], r, [4], 8038, [4], 720, [3], [3, 720], 0, 720, 0, [20, 720], r, [44, 720], r],
      [...w2, 214, 8110, 198, [4], ...w8, 580, 8329, 199, 8095, 183, 0, 0, 217, 0, ...i9],
      [...w2, 0, 8110, [5], ...w8, 580, 8329, 0, 8095, [8], 8198, [5], 45, [15], 61, [5], [20, 1264], [5, 1308], [7, r], [27, 1264], r, r, 7953, 7953, r],
      [8236, 1533, 8088, 271, 8090, 8097, 8090, 8090, 574, 8103, 1519, 8110, 198, 1529, 1546, 1529, 1567, ...w8, 1553, 8329, 1527, 8095, 183, 8047, 8047, 1563, 0, 1387, [8], 1556, [15], 1377, [4], 1376, 1537, [22, 1376], 0, [4, 1375], [4, 1380], 0, 1379, 0, [4, 1378], [5], 1373, 1373, 0, 0, [4, 1371], 0, 1370, 1370, 0, 1369, 0, 1368, 0, 0, 7953, 7953, 1491],
      [...w1, 0, 8110, 0, 27, 569, 41, 0, ...w8, 0, 8329, 0, 8095, 0, 18, 573, 0, 0, r, [3], r, 0, 0, 48, 0, 172, [4], 23, [8], ...w7, 474],
      [...w2, 0, 8110, 198, [4], ...w8, 580, 8329, 0, 8095, 183, 0, 0, 217, [35], 63, [8], 564, [3], 64, 0, 567, 0, 0, 203, [7], 210, 549, [4], 32, [8], 533, [3], 33, 0, 561, 0, 0, 172, [7], 179, 8109]
    ].forEach((m, i) => {
      maps[`windows-${i + 1250}`] = m;
    });
    [
      [],
      // Actual Latin1 / Unicode subset, non-WHATWG, which maps iso-8859-1 to windows-1252
      [99, 566, 158, 0, 152, 180, 0, 0, 183, 180, 185, 205, 0, 207, 204, 0, 84, 553, 143, 0, 137, 165, 528, 0, 168, 165, 170, 190, 544, 192, ...i2],
      [133, 566, 0, 0, r, 126, 0, 0, 135, 180, 115, 136, 0, r, 204, 0, 118, [4], 111, 0, 0, 120, 165, 100, 121, 0, r, 189, [3], r, 0, 69, 66, [9], r, [4], 75, 0, 0, 68, [4], 143, 126, [4], r, 0, 38, 35, [9], r, [4], 44, 0, 0, 37, [4], 112, 95, 474],
      [99, 150, 179, 0, 131, 149, 0, 0, 183, 104, 119, 186, 0, 207, 0, 0, 84, 553, 164, 0, 116, 134, 528, 0, 168, 89, 104, 171, 141, 192, 140, 64, [6], 103, 68, 0, 78, 0, 74, 0, 0, 91, 64, 116, 122, 99, [5], 153, [3], 139, 140, 0, 33, [6], 72, 37, 0, 47, 0, 43, 0, 0, 60, 33, 85, 91, 68, [5], 122, [3], 108, 109, 474],
      [[12, 864], 0, [66, 864], 8230, [12, 864], -86, 864, 864],
      [[3, r], 0, [7, r], 1376, 0, [13, r], 1376, [3, r], 1376, r, [26, 1376], [5, r], [19, 1376], [13, r]],
      [8055, 8055, 0, 8200, 8202, [4], 720, [3], r, 8038, [4], [3, 720], 0, [3, 720], 0, 720, 0, [20, 720], r, [44, 720], r],
      [r, [8], 45, [15], 61, [4], [32, r], 7992, [27, 1264], r, r, 7953, 7953, r],
      i9,
      // non-WHATWG, which maps iso-8859-9 to windows-1254
      [99, 112, 127, 134, 131, 144, 0, 147, 103, 182, 187, 209, 0, 188, 155, 0, 84, 97, 112, 119, 116, 129, 0, 132, 88, 167, 172, 194, 8024, 173, 140, 64, [6], 103, 68, 0, 78, 0, 74, [4], 116, 122, [4], 145, 0, 153, [6], 33, [6], 72, 37, 0, 47, 0, 43, [4], 85, 91, [4], 114, 0, 122, [5], 57],
      iB,
      // non-WHATWG, which maps iso-8859-11 to windows-874
      null,
      // no 12
      [8060, [3], 8057, 0, 0, 48, 0, 172, [4], 23, [4], 8040, [3], ...w7, 7962],
      [7521, 7521, 0, 102, 102, 7524, 0, 7640, 0, 7640, 7520, 7750, 0, 0, 201, 7534, 7534, 110, 110, 7564, 7564, 0, 7583, 7625, 7582, 7625, 7589, 7735, 7623, 7623, 7586, [16], 164, [6], 7571, [6], 152, [17], 133, [6], 7540, [6], 121],
      [[3], 8200, 0, 186, 0, 185, [11], 201, [3], 198, [3], 150, 150, 186],
      [99, 99, 158, 8200, 8057, 186, 0, 185, 0, 366, 0, 205, 0, 204, 204, 0, 0, 90, 143, 201, 8040, 0, 0, 198, 84, 351, 0, 150, 150, 186, 189, [3], 63, 0, 65, [10], 64, 114, [3], 123, 0, 131, 152, [4], 59, 316, [4], 32, 0, 34, [10], 33, 83, [3], 92, 0, 100, 121, [4], 28, 285]
    ].forEach((m, i) => {
      if (m) maps[`iso-8859-${i + 1}`] = [[33], ...m];
    });
    single_byte_encodings_default = maps;
  }
});

// node_modules/@exodus/bytes/fallback/single-byte.js
function getEncoding(encoding) {
  assertEncoding(encoding);
  if (encoding === xUserDefined) return Array.from({ length: 128 }, (_, i) => 63360 + i);
  if (encoding === iso8i) encoding = "iso-8859-8";
  const enc = single_byte_encodings_default[encoding];
  const deltas = enc.flatMap((x) => Array.isArray(x) ? new Array(x[0]).fill(x[1] ?? 0) : x);
  return deltas.map((x, i) => x === r2 ? x : x + 128 + i);
}
function encodingMapper(encoding) {
  const cached = mappers.get(encoding);
  if (cached) return cached;
  const codes = getEncoding(encoding);
  const incomplete = codes.includes(r2);
  let map;
  const mapper = (arr, start = 0) => {
    if (!map) {
      map = new Uint16Array(256).map((_, i3) => i3);
      map.set(Uint16Array.from(codes), 128);
    }
    const o = Uint16Array.from(start === 0 ? arr : arr.subarray(start));
    let i = 0;
    for (const end7 = o.length - 7; i < end7; i += 8) {
      o[i] = map[o[i]];
      o[i + 1] = map[o[i + 1]];
      o[i + 2] = map[o[i + 2]];
      o[i + 3] = map[o[i + 3]];
      o[i + 4] = map[o[i + 4]];
      o[i + 5] = map[o[i + 5]];
      o[i + 6] = map[o[i + 6]];
      o[i + 7] = map[o[i + 7]];
    }
    for (const end = o.length; i < end; i++) o[i] = map[o[i]];
    return o;
  };
  mappers.set(encoding, { mapper, incomplete });
  return { mapper, incomplete };
}
function encodingDecoder(encoding) {
  const cached = decoders.get(encoding);
  if (cached) return cached;
  const isLatin1 = encoding === "iso-8859-1";
  if (isLatin1 && !nativeDecoder) return (arr, loose = false) => decodeLatin1(arr);
  let strings;
  const codes = getEncoding(encoding);
  const incomplete = codes.includes(r2);
  const decoder = (arr, loose = false) => {
    if (!strings) {
      const allCodes = Array.from({ length: 128 }, (_, i) => i).concat(codes);
      while (allCodes.length < 256) allCodes.push(allCodes.length);
      strings = allCodes.map((c) => String.fromCharCode(c));
    }
    const prefixLen = asciiPrefix(arr);
    if (prefixLen === arr.length) return decodeAscii(arr);
    if (isLatin1) return decodeLatin1(arr);
    const prefix = decodeLatin1(arr, 0, prefixLen);
    const suffix = decode2string(arr, prefix.length, arr.length, strings);
    if (!loose && incomplete && suffix.includes("\uFFFD")) throw new TypeError(E_STRICT3);
    return prefix + suffix;
  };
  decoders.set(encoding, decoder);
  return decoder;
}
var E_STRICT3, xUserDefined, iso8i, assertEncoding, r2, mappers, decoders;
var init_single_byte = __esm({
  "node_modules/@exodus/bytes/fallback/single-byte.js"() {
    init_latin1();
    init_single_byte_encodings();
    init_platform();
    E_STRICT3 = "Input is not well-formed for this encoding";
    xUserDefined = "x-user-defined";
    iso8i = "iso-8859-8-i";
    assertEncoding = (encoding) => {
      if (Object.hasOwn(single_byte_encodings_default, encoding) || encoding === xUserDefined || encoding === iso8i) return;
      throw new RangeError("Unsupported encoding");
    };
    r2 = 65533;
    mappers = /* @__PURE__ */ new Map();
    decoders = /* @__PURE__ */ new Map();
  }
});

// node_modules/@exodus/bytes/single-byte.node.js
function latin1Prefix(arr, start) {
  let p = start | 0;
  const length = arr.length;
  for (const len3 = length - 3; p < len3; p += 4) {
    if ((arr[p] & 224) === 128) return p;
    if ((arr[p + 1] & 224) === 128) return p + 1;
    if ((arr[p + 2] & 224) === 128) return p + 2;
    if ((arr[p + 3] & 224) === 128) return p + 3;
  }
  for (; p < length; p++) {
    if ((arr[p] & 224) === 128) return p;
  }
  return length;
}
function createSinglebyteDecoder(encoding, loose = false) {
  if (typeof loose !== "boolean") throw new TypeError("loose option should be boolean");
  if (isDeno) {
    const jsDecoder = encodingDecoder(encoding);
    return (arr) => {
      assertU8(arr);
      if (arr.byteLength === 0) return "";
      if ((0, import_node_buffer4.isAscii)(arr)) return toBuf(arr).toString();
      return jsDecoder(arr, loose);
    };
  }
  const isLatin1 = encoding === "iso-8859-1";
  const latin1path = encoding === "windows-1252";
  const { incomplete, mapper } = encodingMapper(encoding);
  return (arr) => {
    assertU8(arr);
    if (arr.byteLength === 0) return "";
    if (isLatin1 || (0, import_node_buffer4.isAscii)(arr)) return toBuf(arr).latin1Slice(0, arr.byteLength);
    let prefixBytes = asciiPrefix(arr);
    let prefix = "";
    if (latin1path) prefixBytes = latin1Prefix(arr, prefixBytes);
    if (prefixBytes > 64 || prefixBytes === arr.length) {
      prefix = toBuf(arr).latin1Slice(0, prefixBytes);
      if (prefixBytes === arr.length) return prefix;
    }
    const b = toBuf(mapper(arr, prefix.length));
    if (!isLE) b.swap16();
    const suffix = b.ucs2Slice(0, b.byteLength);
    if (!loose && incomplete && suffix.includes("\uFFFD")) throw new TypeError(E_STRICT3);
    return prefix + suffix;
  };
}
var import_node_buffer4;
var init_single_byte_node = __esm({
  "node_modules/@exodus/bytes/single-byte.node.js"() {
    import_node_buffer4 = __toESM(require_node_buffer());
    init_utils();
    init_platform();
    init_latin1();
    init_single_byte();
  }
});

// node_modules/@exodus/bytes/fallback/encoding.labels.js
var labels, encoding_labels_default;
var init_encoding_labels = __esm({
  "node_modules/@exodus/bytes/fallback/encoding.labels.js"() {
    labels = {
      "utf-8": ["unicode-1-1-utf-8", "unicode11utf8", "unicode20utf8", "utf8", "x-unicode20utf8"],
      "utf-16be": ["unicodefffe"],
      "utf-16le": ["csunicode", "iso-10646-ucs-2", "ucs-2", "unicode", "unicodefeff", "utf-16"],
      "iso-8859-2": ["iso-ir-101"],
      "iso-8859-3": ["iso-ir-109"],
      "iso-8859-4": ["iso-ir-110"],
      "iso-8859-5": ["csisolatincyrillic", "cyrillic", "iso-ir-144"],
      "iso-8859-6": ["arabic", "asmo-708", "csiso88596e", "csiso88596i", "csisolatinarabic", "ecma-114", "iso-8859-6-e", "iso-8859-6-i", "iso-ir-127"],
      "iso-8859-7": ["csisolatingreek", "ecma-118", "elot_928", "greek", "greek8", "iso-ir-126", "sun_eu_greek"],
      "iso-8859-8": ["csiso88598e", "csisolatinhebrew", "hebrew", "iso-8859-8-e", "iso-ir-138", "visual"],
      "iso-8859-8-i": ["csiso88598i", "logical"],
      "iso-8859-16": [],
      "koi8-r": ["cskoi8r", "koi", "koi8", "koi8_r"],
      "koi8-u": ["koi8-ru"],
      "windows-874": ["dos-874", "iso-8859-11", "iso8859-11", "iso885911", "tis-620"],
      ibm866: ["866", "cp866", "csibm866"],
      "x-mac-cyrillic": ["x-mac-ukrainian"],
      macintosh: ["csmacintosh", "mac", "x-mac-roman"],
      gbk: ["chinese", "csgb2312", "csiso58gb231280", "gb2312", "gb_2312", "gb_2312-80", "iso-ir-58", "x-gbk"],
      gb18030: [],
      big5: ["big5-hkscs", "cn-big5", "csbig5", "x-x-big5"],
      "euc-jp": ["cseucpkdfmtjapanese", "x-euc-jp"],
      shift_jis: ["csshiftjis", "ms932", "ms_kanji", "shift-jis", "sjis", "windows-31j", "x-sjis"],
      "euc-kr": ["cseuckr", "csksc56011987", "iso-ir-149", "korean", "ks_c_5601-1987", "ks_c_5601-1989", "ksc5601", "ksc_5601", "windows-949"],
      "iso-2022-jp": ["csiso2022jp"],
      replacement: ["csiso2022kr", "hz-gb-2312", "iso-2022-cn", "iso-2022-cn-ext", "iso-2022-kr"],
      "x-user-defined": []
    };
    for (const i of [10, 13, 14, 15]) labels[`iso-8859-${i}`] = [`iso8859-${i}`, `iso8859${i}`];
    for (const i of [2, 6, 7]) labels[`iso-8859-${i}`].push(`iso_8859-${i}:1987`);
    for (const i of [3, 4, 5, 8]) labels[`iso-8859-${i}`].push(`iso_8859-${i}:1988`);
    for (let i = 2; i < 9; i++) labels[`iso-8859-${i}`].push(`iso8859-${i}`, `iso8859${i}`, `iso_8859-${i}`);
    for (let i = 2; i < 5; i++) labels[`iso-8859-${i}`].push(`csisolatin${i}`, `l${i}`, `latin${i}`);
    for (let i = 0; i < 9; i++) labels[`windows-125${i}`] = [`cp125${i}`, `x-cp125${i}`];
    labels["windows-1252"].push("ansi_x3.4-1968", "ascii", "cp819", "csisolatin1", "ibm819", "iso-8859-1", "iso-ir-100", "iso8859-1", "iso88591", "iso_8859-1", "iso_8859-1:1987", "l1", "latin1", "us-ascii");
    labels["windows-1254"].push("csisolatin5", "iso-8859-9", "iso-ir-148", "iso8859-9", "iso88599", "iso_8859-9", "iso_8859-9:1989", "l5", "latin5");
    labels["iso-8859-10"].push("csisolatin6", "iso-ir-157", "l6", "latin6");
    labels["iso-8859-15"].push("csisolatin9", "iso_8859-15", "l9");
    encoding_labels_default = labels;
  }
});

// node_modules/@exodus/bytes/fallback/encoding.api.js
function isAnyArrayBuffer(x) {
  if (x instanceof ArrayBuffer) return true;
  if (globalThis.SharedArrayBuffer && x instanceof SharedArrayBuffer) return true;
  if (!x || typeof x.byteLength !== "number") return false;
  const s = Object.prototype.toString.call(x);
  return s === "[object ArrayBuffer]" || s === "[object SharedArrayBuffer]";
}
function fromSource(x) {
  if (x instanceof Uint8Array) return x;
  if (ArrayBuffer.isView(x)) return new Uint8Array(x.buffer, x.byteOffset, x.byteLength);
  if (isAnyArrayBuffer(x)) {
    if ("detached" in x) return x.detached === true ? new Uint8Array() : new Uint8Array(x);
    try {
      return new Uint8Array(x);
    } catch {
      return new Uint8Array();
    }
  }
  throw new TypeError("Argument must be a SharedArrayBuffer, ArrayBuffer or ArrayBufferView");
}
function getBOMEncoding(input) {
  const u8 = fromSource(input);
  if (u8.length >= 3 && u8[0] === 239 && u8[1] === 187 && u8[2] === 191) return "utf-8";
  if (u8.length < 2) return null;
  if (u8[0] === 255 && u8[1] === 254) return "utf-16le";
  if (u8[0] === 254 && u8[1] === 255) return "utf-16be";
  return null;
}
var init_encoding_api = __esm({
  "node_modules/@exodus/bytes/fallback/encoding.api.js"() {
  }
});

// node_modules/@exodus/bytes/fallback/encoding.util.js
function unfinishedBytes(u, len, enc) {
  switch (enc) {
    case "utf-8": {
      let p = 0;
      while (p < 2 && p < len && (u[len - p - 1] & 192) === 128) p++;
      if (p === len) return 0;
      const l = u[len - p - 1];
      if (l < 194 || l > 244) return 0;
      if (p === 0) return 1;
      if (l < 224 || l < 240 && p >= 2) return 0;
      const lower = l === 240 ? 144 : l === 224 ? 160 : 128;
      const upper = l === 244 ? 143 : l === 237 ? 159 : 191;
      const n = u[len - p];
      return n >= lower && n <= upper ? p + 1 : 0;
    }
    case "utf-16le":
    case "utf-16be": {
      const p = len % 2;
      if (len < 2) return p;
      const l = len - p - 1;
      const last = enc === "utf-16le" ? u[l] << 8 ^ u[l - 1] : u[l - 1] << 8 ^ u[l];
      return last >= 55296 && last < 56320 ? p + 2 : p;
    }
  }
  throw new Error("Unsupported encoding");
}
var init_encoding_util = __esm({
  "node_modules/@exodus/bytes/fallback/encoding.util.js"() {
  }
});

// node_modules/@exodus/bytes/fallback/encoding.js
function normalizeEncoding(label) {
  if (label === "utf-8" || label === "utf8" || label === "UTF-8" || label === "UTF8") return "utf-8";
  if (label === "windows-1252" || label === "ascii" || label === "latin1") return "windows-1252";
  if (/[^\w\t\n\f\r .:-]/i.test(label)) return null;
  const low = `${label}`.trim().toLowerCase();
  if (Object.hasOwn(encoding_labels_default, low)) return low;
  if (!labelsMap) {
    labelsMap = /* @__PURE__ */ new Map();
    for (const [name, aliases] of Object.entries(encoding_labels_default)) {
      for (const alias of aliases) labelsMap.set(alias, name);
    }
  }
  const mapped = labelsMap.get(low);
  if (mapped) return mapped;
  return null;
}
function legacyHookDecode(input, fallbackEncoding = "utf-8") {
  let u8 = fromSource(input);
  const bomEncoding = getBOMEncoding(u8);
  if (bomEncoding) u8 = u8.subarray(bomEncoding === "utf-8" ? 3 : 2);
  const enc = bomEncoding ?? normalizeEncoding(fallbackEncoding);
  if (enc === "utf-8") return utf8toStringLoose(u8);
  if (enc === "utf-16le" || enc === "utf-16be") {
    let suffix = "";
    if (u8.byteLength % 2 !== 0) {
      suffix = replacementChar;
      u8 = u8.subarray(0, -unfinishedBytes(u8, u8.byteLength, enc));
    }
    return utf16toStringLoose(u8, enc === "utf-16le" ? "uint8-le" : "uint8-be") + suffix;
  }
  if (!Object.hasOwn(encoding_labels_default, enc)) throw new RangeError(E_ENCODING);
  if (isMultibyte(enc)) {
    if (!createMultibyteDecoder) throw new Error(E_MULTI);
    return createMultibyteDecoder(enc, true)(u8);
  }
  if (enc === "replacement") return input.byteLength > 0 ? replacementChar : "";
  return createSinglebyteDecoder(enc, true)(u8);
}
var E_ENCODING, E_MULTI, replacementChar, multibyteSet, createMultibyteDecoder, labelsMap, isMultibyte;
var init_encoding = __esm({
  "node_modules/@exodus/bytes/fallback/encoding.js"() {
    init_utf16_node();
    init_utf8_node();
    init_single_byte_node();
    init_encoding_labels();
    init_encoding_api();
    init_encoding_util();
    init_encoding_api();
    E_ENCODING = "Unknown encoding";
    E_MULTI = "import '@exodus/bytes/encoding.js' for legacy multi-byte encodings support";
    replacementChar = "\uFFFD";
    multibyteSet = /* @__PURE__ */ new Set(["big5", "euc-kr", "euc-jp", "iso-2022-jp", "shift_jis", "gbk", "gb18030"]);
    isMultibyte = (enc) => multibyteSet.has(enc);
  }
});

// node_modules/@exodus/bytes/encoding-lite.js
var init_encoding_lite = __esm({
  "node_modules/@exodus/bytes/encoding-lite.js"() {
    init_encoding();
  }
});

// common/runtime/words.ts
function listed(names, shown2 = 10) {
  return [names.slice(0, shown2).join(", "), ...restOf(names, shown2)].join(" ");
}
function restOf({ length }, shown2) {
  return length > shown2 ? [`and ${length - shown2} more`] : [];
}
function shellWord(text) {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
var init_words = __esm({
  "common/runtime/words.ts"() {
    "use strict";
  }
});

// common/runtime/text-file.ts
function readText(file, valuesOf) {
  return decodeText((0, import_node_fs.readFileSync)(file), file, valuesOf);
}
function decodeText(bytes, source, valuesOf = String) {
  const text = lossyText(bytes);
  if (/^.?\0|\n\0/s.test(text)) {
    const line2 = text.slice(0, text.indexOf("\0")).split("\n").length;
    const fix2 = fixOf(source, unmarkedUtf16(bytes), "UTF-16 without a byte order mark");
    throw new EncodingError(`Line ${line2} of ${source} has zero bytes, so it is not UTF-8. ${fix2}`);
  }
  const line = text.includes("\uFFFD") ? lineOfLoss(bytes, valuesOf) : void 0;
  if (line === void 0) return text;
  const isMixed = getBOMEncoding(bytes) !== null || /[^\p{ASCII}\uFFFD]/u.test(marked(bytes));
  const fix = isMixed ? "Type that line again, and save it as UTF-8." : fixOf(source, "WINDOWS-1252", "Latin-1");
  throw new EncodingError(`Line ${line} of ${source} is not UTF-8. ${fix}`);
}
function lossyText(bytes) {
  return legacyHookDecode(bytes).replaceAll(/\r(?!\n)/g, "\n");
}
function lineOfLoss(bytes, valuesOf = String) {
  const numbered = marked(bytes).split("\n").map((line2, index) => line2.replaceAll("\uFFFD", `\uFFFD${index + 1}\uFFFD`));
  const whole = { depth: null, maxArrayLength: null, maxStringLength: null };
  const line = /\uFFFD(\d+)\uFFFD/.exec((0, import_node_util2.inspect)(valuesOf(numbered.join("\n")), whole))?.[1];
  return line === void 0 ? void 0 : Number(line);
}
function marked(bytes) {
  return lossyText(bytes.map((byte) => byte === 189 || byte === 253 ? byte - 1 : byte));
}
function unmarkedUtf16(bytes) {
  const zeros = Array.from(bytes.subarray(0, 4), (byte) => byte === 0 ? "0" : "x").join("");
  return { x0x0: "UTF-16LE", "0x0x": "UTF-16BE" }[zeros];
}
function fixOf(source, encoding, title) {
  if (encoding === void 0 || process.platform === "win32" || !isFile(source)) return "Save it as UTF-8.";
  return `Save it as UTF-8. If it is in ${title}, type:
  f=${shellWord(source)}; cp -p "$f" "$f.utf8" && iconv -f ${encoding} -t UTF-8 "$f" > "$f.utf8" && mv "$f.utf8" "$f"`;
}
function isFile(source) {
  return (0, import_node_fs.statSync)(source, { throwIfNoEntry: false })?.isFile() ?? false;
}
var import_node_fs, import_node_util2, EncodingError, pemBlocks;
var init_text_file = __esm({
  "common/runtime/text-file.ts"() {
    "use strict";
    import_node_fs = __toESM(require_node_fs(), 1);
    import_node_util2 = __toESM(require_node_util(), 1);
    init_encoding_lite();
    init_words();
    EncodingError = class extends Error {
      name = "EncodingError";
    };
    pemBlocks = (text) => text.match(/-----BEGIN .*?-----END /gs);
  }
});

// common/properties/properties-file.ts
function parsePropertyLines(text) {
  return logicalLines(text).map(({ content, line }) => ({ ...splitProperty(content), line }));
}
function parseProperties(text) {
  return new Map(parsePropertyLines(text).map(({ key, value }) => [key, value]));
}
function logicalLines(text) {
  const lines = [];
  let open;
  for (const [index, raw] of text.split(/\r\n|\n|\r/).entries()) {
    const content = raw.replace(/^[ \t\f]+/, "");
    if (open === void 0 && (content === "" || /^[#!]/.test(content))) continue;
    const continues = /(?:^|[^\\])(?:\\\\)*\\$/.test(content);
    const part = continues ? content.slice(0, -1) : content;
    open = open === void 0 ? { content: part, line: index + 1 } : { ...open, content: open.content + part };
    if (continues) continue;
    lines.push(open);
    open = void 0;
  }
  if (open !== void 0) lines.push(open);
  return lines;
}
function splitProperty(content) {
  const match = /^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s.exec(content);
  return { key: unescapeText(match?.[1] ?? ""), value: unescapeText(match?.[2] ?? "") };
}
function unescapeText(text) {
  return text.replaceAll(
    /\\(?:u([0-9a-fA-F]{4})|(.?))/gs,
    (_all, hex, char = "") => hex === void 0 ? escapes[char] ?? char : String.fromCharCode(Number.parseInt(hex, 16))
  );
}
var escapes;
var init_properties_file = __esm({
  "common/properties/properties-file.ts"() {
    "use strict";
    escapes = { t: "	", n: "\n", r: "\r", f: "\f" };
  }
});

// common/properties/config-providers.ts
var config_providers_exports = {};
__export(config_providers_exports, {
  resolveReferences: () => resolveReferences
});
function resolveReferences(given2, environment) {
  const own = new Map([...given2].filter(([key]) => key === PROVIDERS || key.startsWith(`${PROVIDERS}.`)));
  for (const key of own.keys()) given2.delete(key);
  const names = (own.get(PROVIDERS)?.value ?? "").split(",").map((name) => name.trim());
  const resolve = (name, wanted, isSecret) => {
    if (!names.includes(name))
      throw new Error(
        `${PROVIDERS} does not name ${isSecret ? "the provider in its ${\u2026}" : name}. ${IF_NO_REFERENCE}`
      );
    const providerClass = own.get(`${PROVIDERS}.${name}.class`)?.value.trim() ?? "";
    const read2 = KINDS2[providerClass.replace("org.apache.kafka.common.config.provider.", "")];
    if (read2 === void 0)
      throw new Error(
        `${PROVIDERS}.${name}.class=${providerClass} is not one of ${Object.keys(KINDS2).join(", ")}`
      );
    const param = (key) => own.get(`${PROVIDERS}.${name}.param.${key}`)?.value;
    const value = read2({ ...wanted, param, environment });
    if (value !== void 0) return value;
    const pattern = param("allowlist.pattern");
    throw new Error(
      `${name} has no ${wanted.key}${pattern === void 0 ? "" : ` among the names that its allowlist.pattern=${pattern} allows`}`
    );
  };
  for (const [key, one] of given2) {
    try {
      const value = one.value.replaceAll(
        REFERENCE,
        (_, name, from, wanted) => resolve(name, { path: from ?? "", key: wanted }, SECRET_KEY.test(key))
      );
      given2.set(key, { ...one, value });
    } catch (error) {
      given2.set(key, { ...one, problem: error.message });
    }
  }
}
function textOf(file, { param }, valuesOf) {
  const allowed = param("allowed.paths")?.split(",") ?? ["/"];
  const isAllowed = allowed.some((folder) => !import_node_path.default.relative(folder.trim(), file).startsWith(".."));
  if (!isAllowed) throw new Error(`${file} is not in allowed.paths`);
  return readText(file, valuesOf);
}
var import_node_path, KINDS2, REFERENCE, PROVIDERS, IF_NO_REFERENCE, SECRET_KEY;
var init_config_providers = __esm({
  "common/properties/config-providers.ts"() {
    "use strict";
    import_node_path = __toESM(require_node_path(), 1);
    init_text_file();
    init_properties_file();
    KINDS2 = {
      EnvVarConfigProvider({ key, param, environment }) {
        const allowed = new RegExp(`^(?:${param("allowlist.pattern") ?? ".*"})$`);
        return allowed.test(key) ? environment[key] : void 0;
      },
      FileConfigProvider: (wanted) => parseProperties(textOf(wanted.path, wanted, parsePropertyLines)).get(wanted.key),
      DirectoryConfigProvider: (wanted) => textOf(import_node_path.default.join(wanted.path, wanted.key), wanted)
    };
    REFERENCE = /\$\{([^}:]*):(?:([^}]*?):)?([^}]*?)\}/g;
    PROVIDERS = "config.providers";
    IF_NO_REFERENCE = "If this text is not a reference, put the value into an environment variable, write ${env:VARIABLE}, and set config.providers=env and config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider";
    SECRET_KEY = /\.(password|secret|token|key|jaas\.config|certificates|certificate\.chain)$/;
  }
});

// common/security/ciphers.ts
function openSslName(suite) {
  const name = suite.includes("_WITH_") ? suite.replaceAll(/^TLS_(RSA_)?|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, "").replaceAll("_", "-") : suite.toUpperCase();
  return (0, import_node_tls.getCiphers)().includes(name.toLowerCase()) ? name : void 0;
}
var import_node_tls, DEFAULT_SUITES, KEY_EXCHANGE;
var init_ciphers = __esm({
  "common/security/ciphers.ts"() {
    "use strict";
    import_node_tls = __toESM(require_node_tls(), 1);
    init_config_error();
    DEFAULT_SUITES = [
      "TLS_AES_128_GCM_SHA256",
      "TLS_AES_256_GCM_SHA384",
      "TLS_CHACHA20_POLY1305_SHA256",
      ...["AES128-GCM-SHA256", "AES256-GCM-SHA384", "CHACHA20-POLY1305"].flatMap((cipher) => [
        `ECDHE-ECDSA-${cipher}`,
        `ECDHE-RSA-${cipher}`
      ])
    ];
    KEY_EXCHANGE = /^3\.[0-4]\./.test(process.versions.openssl) ? "auto" : "*X25519MLKEM768:SecP384r1MLKEM1024/*X25519:P-256/P-384:P-521";
  }
});

// builtin:node:fs/promises
var require_promises2 = __commonJS({
  "builtin:node:fs/promises"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:fs/promises");
  }
});

// common/runtime/der.ts
var CONSTRUCTED, LONG_FORM, MAX_DEPTH, Der;
var init_der = __esm({
  "common/runtime/der.ts"() {
    "use strict";
    CONSTRUCTED = 32;
    LONG_FORM = 128;
    MAX_DEPTH = 32;
    Der = class _Der {
      tag;
      /** The whole encoding, with tag and length. */
      bytes;
      content;
      #depth;
      /** Reads the value at the start of `input`. */
      constructor(input, depth = 0) {
        if (depth > MAX_DEPTH) throw new RangeError("values are nested too deeply");
        this.#depth = depth;
        this.tag = input.readUInt8(0);
        const first = input.readUInt8(1);
        const start = 2 + Math.max(0, first - LONG_FORM);
        let end = start;
        if (first === LONG_FORM)
          while (input.readUInt16BE(end) !== 0) end += new _Der(input.subarray(end), depth + 1).bytes.length;
        else end += first < LONG_FORM ? first : input.readUIntBE(2, first - LONG_FORM);
        if (end > input.length) throw new RangeError("a value is cut off");
        this.content = input.subarray(start, end);
        this.bytes = input.subarray(0, first === LONG_FORM ? end + 2 : end);
      }
      /** The elements of a sequence or a set. */
      get children() {
        const children = [];
        for (let at = 0; at < this.content.length; at += children.at(-1).bytes.length)
          children.push(new _Der(this.content.subarray(at), this.#depth + 1));
        return children;
      }
      /** The element at this index. Each further index goes one level deeper. */
      at(...path3) {
        return path3.reduce((parent, index) => {
          const child = parent.children[index];
          if (child === void 0) throw new RangeError("a value is missing");
          return child;
        }, this);
      }
      /** The bytes of an octet string, which may come in pieces. */
      get octets() {
        return this.tag & CONSTRUCTED ? Buffer.concat(this.children.map(({ octets }) => octets)) : this.content;
      }
      get integer() {
        return this.content.readUIntBE(0, this.content.length);
      }
      /** An object identifier, such as 2.5.4.3. */
      get oid() {
        const arcs = [];
        let arc = 0n;
        for (const byte of this.content) {
          arc = arc << 7n | BigInt(byte & 127);
          if (byte & 128) continue;
          arcs.push(arc);
          arc = 0n;
        }
        const [both = 0n, ...rest] = arcs;
        const root = both < 80n ? both / 40n : 2n;
        return [root, both - root * 40n, ...rest].join(".");
      }
    };
  }
});

// common/security/rc2.ts
var rc2_exports = {};
__export(rc2_exports, {
  decryptRc2: () => decryptRc2
});
function decryptRc2(sealed, key, iv) {
  const keys = expand(key);
  const previous = Buffer.concat([iv, sealed]);
  const plain = Buffer.alloc(sealed.length);
  for (let at = 0; at < sealed.length; at += BLOCK_BYTES) {
    const words = wordsOf(sealed.subarray(at, at + BLOCK_BYTES));
    decryptBlock(words, keys);
    for (const [index, word] of words.entries())
      plain.writeUInt16LE(word ^ previous.readUInt16LE(at + 2 * index), at + 2 * index);
  }
  const padding = plain.at(-1) ?? 0;
  if (padding > BLOCK_BYTES || plain.subarray(-padding).some((byte) => byte !== padding))
    throw new RangeError("the padding is wrong");
  return plain.subarray(0, -padding);
}
function expand(key) {
  const bytes = Buffer.concat([key], 128);
  const size = key.length;
  for (let at = size; at < 128; at += 1) bytes[at] = PI[bytes[at - 1] + bytes[at - size] & 255];
  bytes[128 - size] = PI[bytes[128 - size]];
  for (let at = 127 - size; at >= 0; at -= 1) bytes[at] = PI[bytes[at + 1] ^ bytes[at + size]];
  return wordsOf(bytes);
}
function decryptBlock(words, keys) {
  const word = (index) => words[index & 3];
  for (let round = 15; round >= 0; round -= 1) {
    for (let i = 3; i >= 0; i -= 1) {
      const rotated = word(i) >> ROTATIONS[i] | word(i) << 16 - ROTATIONS[i];
      words[i] = rotated - keys[4 * round + i] - (word(i - 1) & word(i - 2)) - (~word(i - 1) & word(i - 3));
    }
    if (round !== 11 && round !== 5) continue;
    for (let i = 3; i >= 0; i -= 1) words[i] = word(i) - keys[word(i - 1) & 63];
  }
}
function wordsOf(bytes) {
  return new Uint16Array(bytes.length >> 1).map((_, index) => bytes.readUInt16LE(2 * index));
}
var PI, ROTATIONS, BLOCK_BYTES;
var init_rc2 = __esm({
  "common/security/rc2.ts"() {
    "use strict";
    PI = Buffer.from(
      "d978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e8254d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb6266fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed708e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ecc2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b255597312d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a90d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad",
      "hex"
    );
    ROTATIONS = [1, 2, 3, 5];
    BLOCK_BYTES = 8;
  }
});

// common/security/java-stores.ts
async function readJavaStore(bytes, password) {
  const start = bytes.toString("hex", 0, 9);
  if (start.startsWith("feedfeed00000002")) return readJks(bytes, password);
  return /^30(..){1,5}020103/.test(start) ? readPkcs12(new Der(bytes), password) : void 0;
}
function readJks(bytes, password) {
  let at = 8;
  const take = (sizeBytes) => {
    if (at + sizeBytes > bytes.length) throw new RangeError("the file is cut off");
    return bytes.subarray(at, at += sizeBytes);
  };
  const integer = () => take(4).readUInt32BE();
  const skipText = () => take(take(2).readUInt16BE());
  const keys = [];
  const certificates = [];
  const trusted = [];
  for (let entries = integer(); entries > 0; entries -= 1) {
    const hasKey = integer() === JKS_KEY_ENTRY;
    skipText();
    take(8);
    if (hasKey) keys.push(take(integer()));
    const count = hasKey ? integer() : 1;
    for (let index = 0; index < count; index += 1) {
      skipText();
      certificates.push(take(integer()));
      if (index === 0) trusted.push(certificates.at(-1));
    }
  }
  const [content, checksum] = [bytes.subarray(0, at), take(SHA1_BYTES)];
  if (password !== null && !sha1(utf16(password), JKS_CHECKSUM_TEXT, content).equals(checksum))
    throw new PasswordError();
  const [key] = keys;
  return { certificates, trusted, openKey: key && ((keyPassword) => openJksKey(key, utf16(keyPassword))) };
}
function openJksKey(entry, password) {
  const sealed = new Der(entry).at(1).octets;
  const key = Buffer.from(sealed.subarray(SHA1_BYTES, -SHA1_BYTES));
  let mask = sealed.subarray(0, SHA1_BYTES);
  for (let at = 0; at < key.length; at += 1) {
    if (at % SHA1_BYTES === 0) mask = sha1(password, mask);
    key[at] ^= mask[at % SHA1_BYTES];
  }
  if (!sha1(password, key).equals(sealed.subarray(-SHA1_BYTES))) throw new PasswordError();
  return privateKey(key);
}
async function readPkcs12(file, password) {
  const content = file.at(1, 1, 0).octets;
  const mac = file.children[2];
  if (mac !== void 0 && password !== null) await checkMac(mac, content, password);
  const bags = [];
  for (const part of new Der(content).children) {
    const body = part.at(1, 0);
    const safe = part.at(0).oid === OID.data ? new Der(body.octets) : await decrypt(body.at(1, 1), body.at(1, 2).octets, password ?? "");
    bags.push(...safe.children);
  }
  const key = bags.find(isOfType(OID.plainKeyBag, OID.encryptedKeyBag));
  const all = bags.filter(isOfType(OID.certificateBag));
  const isTrusted = (bag) => key === void 0 || bag.children[2]?.children.some(isOfType(OID.trustedByJava, OID.localKeyId)) === true;
  return {
    certificates: all.map(certificateIn),
    trusted: all.filter(isTrusted).map(certificateIn),
    openKey: key && ((keyPassword) => keyIn(key, keyPassword))
  };
}
function isOfType(...types2) {
  return (value) => types2.includes(value.at(0).oid);
}
function certificateIn(bag) {
  return bag.at(1, 0, 1, 0).octets;
}
async function keyIn(bag, password) {
  const value = bag.at(1, 0);
  const key = bag.at(0).oid === OID.plainKeyBag ? value : await decrypt(value.at(0), value.at(1).octets, password);
  return privateKey(key.bytes);
}
async function checkMac(mac, content, password) {
  const digest2 = nameOf(mac.at(0, 0));
  const secret = { digest: digest2, password, salt: mac.at(1).octets, iterations: iterationsOf(mac.children[2]) };
  const key = await derive(secret, "mac", (0, import_node_crypto3.hash)(digest2, "", "buffer").length);
  if (!(0, import_node_crypto3.createHmac)(digest2, key).update(content).digest().equals(mac.at(0, 1).octets)) throw new PasswordError();
}
async function decrypt(algorithm, sealed, password) {
  const { cipher, key, iv } = await cipherOf(algorithm, password);
  const open = cipher === "rc2" ? (await Promise.resolve().then(() => (init_rc2(), rc2_exports))).decryptRc2 : void 0;
  try {
    if (open !== void 0) return new Der(open(sealed, key, iv));
    const decipher = (0, import_node_crypto3.createDecipheriv)(cipher, key, iv);
    return new Der(Buffer.concat([decipher.update(sealed), decipher.final()]));
  } catch {
    throw new PasswordError();
  }
}
async function cipherOf(algorithm, password) {
  const { oid } = algorithm.at(0);
  if (oid === OID.pbes2) {
    const [derivation, scheme] = [algorithm.at(1, 0, 1), algorithm.at(1, 1)];
    const hmac2 = derivation.children.find(({ tag }) => tag === SEQUENCE);
    const cipher2 = nameOf(scheme);
    const key = await (0, import_node_util3.promisify)(import_node_crypto3.pbkdf2)(
      password,
      derivation.at(0).octets,
      iterationsOf(derivation.at(1)),
      (0, import_node_crypto3.getCipherInfo)(cipher2).keyLength,
      hmac2 === void 0 ? "sha1" : nameOf(hmac2)
    );
    return { cipher: cipher2, key, iv: scheme.at(1).octets };
  }
  if (oid !== OID.pbeWithRc2 && oid !== OID.pbeWithTripleDes) throw unknown(algorithm);
  const [cipher, keyBytes] = oid === OID.pbeWithRc2 ? ["rc2", 5] : ["des-ede3-cbc", 24];
  const secret = {
    digest: "sha1",
    password,
    salt: algorithm.at(1, 0).octets,
    iterations: iterationsOf(algorithm.at(1, 1))
  };
  return { cipher, key: await derive(secret, "key", keyBytes), iv: await derive(secret, "iv", 8) };
}
function nameOf(algorithm) {
  const name = ALGORITHMS[algorithm.at(0).oid];
  if (name === void 0) throw unknown(algorithm);
  return name;
}
function unknown(algorithm) {
  return new ConfigError(
    `it uses the unknown algorithm ${algorithm.at(0).oid.slice(0, 40)}; convert it to PEM with openssl pkcs12 -legacy -in FILE`
  );
}
function iterationsOf(value) {
  const iterations = value?.integer ?? 1;
  if (iterations < 1 || iterations > MAX_ITERATIONS2) throw new RangeError("too many iterations");
  return iterations;
}
async function derive({ digest: digest2, password, salt, iterations }, purpose, sizeBytes) {
  const blockBytes = digest2 === "sha384" || digest2 === "sha512" ? 128 : 64;
  const fillBlocks = (bytes) => Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  const input = Buffer.concat([fillBlocks(salt), fillBlocks(utf16(`${password}\0`))]);
  let derived = Buffer.alloc(0);
  while (derived.length < sizeBytes) {
    let hashed = Buffer.concat([Buffer.alloc(blockBytes, PURPOSES[purpose]), input]);
    for (let round = 1; round <= iterations; round += 1) {
      hashed = (0, import_node_crypto3.hash)(digest2, hashed, "buffer");
      if (round % ITERATIONS_PER_TURN === 0) await (0, import_promises3.setImmediate)();
    }
    derived = Buffer.concat([derived, hashed]);
    for (let start = 0; start < input.length; start += blockBytes) {
      for (let at = blockBytes - 1, carry = 1; at >= 0; at -= 1, carry >>= 8) {
        carry += input[start + at] + hashed[at % hashed.length];
        input[start + at] = carry;
      }
    }
  }
  return derived.subarray(0, sizeBytes);
}
var import_node_crypto3, import_promises3, import_node_util3, PasswordError, utf16, sha1, privateKey, SHA1_BYTES, JKS_KEY_ENTRY, JKS_CHECKSUM_TEXT, OID, ALGORITHMS, SEQUENCE, MAX_ITERATIONS2, ITERATIONS_PER_TURN, PURPOSES;
var init_java_stores = __esm({
  "common/security/java-stores.ts"() {
    "use strict";
    import_node_crypto3 = __toESM(require_node_crypto(), 1);
    import_promises3 = __toESM(require_promises(), 1);
    import_node_util3 = __toESM(require_node_util(), 1);
    init_config_error();
    init_der();
    PasswordError = class extends Error {
      name = "PasswordError";
    };
    utf16 = (text) => Buffer.from(text, "utf16le").swap16();
    sha1 = (...parts) => (0, import_node_crypto3.hash)("sha1", Buffer.concat(parts), "buffer");
    privateKey = (key) => (0, import_node_crypto3.createPrivateKey)({ key, format: "der", type: "pkcs8" });
    SHA1_BYTES = 20;
    JKS_KEY_ENTRY = 1;
    JKS_CHECKSUM_TEXT = Buffer.from("Mighty Aphrodite");
    OID = {
      data: "1.2.840.113549.1.7.1",
      plainKeyBag: "1.2.840.113549.1.12.10.1.1",
      encryptedKeyBag: "1.2.840.113549.1.12.10.1.2",
      certificateBag: "1.2.840.113549.1.12.10.1.3",
      localKeyId: "1.2.840.113549.1.9.21",
      trustedByJava: "2.16.840.1.113894.746875.1.1",
      pbes2: "1.2.840.113549.1.5.13",
      pbeWithTripleDes: "1.2.840.113549.1.12.1.3",
      pbeWithRc2: "1.2.840.113549.1.12.1.6"
    };
    ALGORITHMS = {
      "1.3.14.3.2.26": "sha1",
      "2.16.840.1.101.3.4.2.1": "sha256",
      "2.16.840.1.101.3.4.2.2": "sha384",
      "2.16.840.1.101.3.4.2.3": "sha512",
      "1.2.840.113549.2.7": "sha1",
      "1.2.840.113549.2.9": "sha256",
      "1.2.840.113549.2.10": "sha384",
      "1.2.840.113549.2.11": "sha512",
      "1.2.840.113549.3.7": "des-ede3-cbc",
      "2.16.840.1.101.3.4.1.2": "aes-128-cbc",
      "2.16.840.1.101.3.4.1.22": "aes-192-cbc",
      "2.16.840.1.101.3.4.1.42": "aes-256-cbc"
    };
    SEQUENCE = 48;
    MAX_ITERATIONS2 = 5e6;
    ITERATIONS_PER_TURN = 1e3;
    PURPOSES = { key: 1, iv: 2, mac: 3 };
  }
});

// common/security/keystores.ts
async function readKeystore(settings) {
  return read(settings, "keystore", async ({ openKey, certificates }) => {
    if (openKey === void 0) throw new ConfigError("it has no private key");
    let key;
    try {
      key = await openKey(settings.get("ssl.key.password") ?? settings.get("ssl.keystore.password") ?? "");
    } catch (error) {
      if (error instanceof ConfigError) throw error;
      throw new ConfigError(`${passwordProblem(settings, "ssl.key.password")}, or the private key is damaged`);
    }
    return { key, chain: chainOf(key, await parseAll(certificates)) };
  });
}
async function readTruststore(settings) {
  return read(settings, "truststore", ({ trusted }) => {
    if (trusted.length === 0) throw new ConfigError("it has no certificate");
    return parseAll(trusted);
  });
}
function sourceOf(settings, kind) {
  const { location, inline } = KEYS[kind];
  const given2 = [location, inline[0]].filter((key2) => settings.get(key2));
  const key = given2.find((one) => settings.nameOf(one) !== one) ?? given2[0];
  return key && { setting: settings.nameOf(key), ...key === location && { path: settings.get(key) } };
}
async function read(settings, kind, use) {
  const source = sourceOf(settings, kind);
  if (source === void 0) return void 0;
  const { setting, path: path3 } = source;
  try {
    if (path3 === void 0)
      return await use(readPem(KEYS[kind].inline.map((key) => settings.get(key)).join("\n")));
    return await use(await readStore(path3, settings, kind));
  } catch (error) {
    const isFromSystem = "syscall" in error;
    const isExplained = error instanceof ConfigError || error instanceof EncodingError;
    const reason = isExplained || isFromSystem ? error.message : "it is damaged";
    const where = path3 === void 0 ? setting : `${setting}=${path3}`;
    throw new ConfigError(`${where} cannot be used: ${reason}`, isFromSystem ? { cause: error } : {});
  }
}
async function contentOf(path3) {
  const found = await (0, import_promises4.stat)(path3);
  if (!found.isFile() || found.size > MAX_FILE_BYTES)
    throw new ConfigError("it must be a file of at most 4 MiB");
  return (0, import_promises4.readFile)(path3);
}
async function readStore(path3, settings, kind) {
  const bytes = await contentOf(path3);
  const { password } = KEYS[kind];
  const store = await readJavaStore(bytes, settings.get(password)).catch((error) => {
    throw error instanceof PasswordError ? new ConfigError(`${passwordProblem(settings, password)}, or the file is damaged`) : error;
  });
  if (store !== void 0) return store;
  if (lossyText(bytes).replaceAll("\0", "").includes("-----BEGIN "))
    return readPem(decodeText(bytes, path3, pemBlocks));
  const type = settings.get(KEYS[kind].type) ?? "JKS";
  const advice = FORMATS.includes(type.toUpperCase()) ? "" : `; convert it from ${type} with keytool -importkeystore -deststoretype PKCS12`;
  throw new ConfigError(`its format is not one of ${FORMATS.join(", ")}${advice}`);
}
function passwordProblem(settings, key) {
  return `${settings.nameOf(key)} is ${settings.get(key) === null ? "missing" : "wrong"}`;
}
function readPem(text) {
  const blocks = Array.from(text.matchAll(PEM_BLOCK), ([, label = "", cipher, body = ""]) => {
    return { label, cipher, der: Buffer.from(body, "base64") };
  });
  if (blocks.length !== text.split("-----BEGIN").length - 1)
    throw new ConfigError("a PEM block is incomplete");
  const certificates = blocks.filter(({ label }) => label === "CERTIFICATE").map(({ der }) => der);
  const block = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  const key = block && [
    `-----BEGIN ${block.label}-----`,
    ...block.cipher === void 0 ? [] : ["Proc-Type: 4,ENCRYPTED", `DEK-Info: ${block.cipher}`, ""],
    ...block.der.toString("base64").match(/.{1,64}/g) ?? [],
    `-----END ${block.label}-----`
  ];
  return {
    openKey: key && ((passphrase) => openPemKey(key.join("\n"), passphrase)),
    certificates,
    trusted: certificates
  };
}
function openPemKey(key, passphrase) {
  try {
    return (0, import_node_crypto4.createPrivateKey)({ key, passphrase });
  } catch (error) {
    if (error.code !== "ERR_OSSL_EVP_UNSUPPORTED") throw error;
    throw new ConfigError(
      "its private key is encrypted with an old cipher, such as DES, RC2 or RC4; replace the key with the output of openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider default -in FILE"
    );
  }
}
async function parseAll(certificates) {
  const parsed = [];
  for (const der of certificates) parsed.push(await (0, import_promises5.setImmediate)(new import_node_crypto4.X509Certificate(der)));
  return parsed;
}
function chainOf(key, certificates) {
  const own = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (own === void 0) throw new ConfigError("it has no certificate that belongs to the private key");
  const chain = [own];
  for (const last of chain) {
    const issuer = certificates.find(
      (one) => last.checkIssued(one) && !chain.some(({ raw }) => raw.equals(one.raw))
    );
    if (issuer !== void 0) chain.push(issuer);
  }
  return chain;
}
var import_node_crypto4, import_promises4, import_promises5, MAX_FILE_BYTES, FORMATS, KEYS, PEM_BLOCK;
var init_keystores = __esm({
  "common/security/keystores.ts"() {
    "use strict";
    import_node_crypto4 = __toESM(require_node_crypto(), 1);
    import_promises4 = __toESM(require_promises2(), 1);
    import_promises5 = __toESM(require_promises(), 1);
    init_config_error();
    init_text_file();
    init_java_stores();
    MAX_FILE_BYTES = 4 * 1024 * 1024;
    FORMATS = ["PEM", "PKCS12", "JKS"];
    KEYS = {
      keystore: {
        location: "ssl.keystore.location",
        type: "ssl.keystore.type",
        password: "ssl.keystore.password",
        inline: ["ssl.keystore.key", "ssl.keystore.certificate.chain"]
      },
      truststore: {
        location: "ssl.truststore.location",
        type: "ssl.truststore.type",
        password: "ssl.truststore.password",
        inline: ["ssl.truststore.certificates"]
      }
    };
    PEM_BLOCK = /-----BEGIN ([A-Z\d ]+)-----(?:\s*Proc-Type: 4,ENCRYPTED\s*DEK-Info: (\S+)\s)?([^-]*)-----END \1-----/g;
  }
});

// client/tls-properties.ts
var tls_properties_exports = {};
__export(tls_properties_exports, {
  tlsOf: () => tlsOf
});
async function tlsOf(properties, environment) {
  const hasTruststore = properties.text("ssl.truststore.location") || properties.text("ssl.truststore.certificates");
  const ofJvm = (key) => hasTruststore ? void 0 : JVM_OPTIONS[key]?.exec(environment["KAFKA_OPTS"] ?? "")?.[1];
  const settings = {
    get: (key) => ofJvm(key) ?? properties.text(key) ?? null,
    nameOf: (key) => key
  };
  const [own, trusted] = await Promise.all([readKeystore(settings), readTruststore(settings)]);
  const checksName = properties.text("ssl.endpoint.identification.algorithm") !== "";
  const secureContext = contextOf({
    ...versionsAndCiphersOf(properties),
    ecdhCurve: KEY_EXCHANGE,
    ca: trusted?.map(String) ?? usualAuthorities(),
    // Java trusts every certificate of a truststore, not only roots.
    allowPartialTrustChain: true,
    ...own && { key: own.key.export({ type: "pkcs8", format: "pem" }), cert: own.chain.join("") }
  });
  return {
    secureContext,
    rejectUnauthorized: true,
    ...!checksName && { checkServerIdentity: () => void 0 }
  };
}
function usualAuthorities() {
  return (0, import_node_tls2.getCACertificates)("default").concat((0, import_node_tls2.getCACertificates)("system"));
}
function contextOf(options) {
  try {
    return (0, import_node_tls2.createSecureContext)(options);
  } catch (error) {
    throw new ConfigError(`OpenSSL refuses the keystore or the truststore: ${whyRefused(error)}`);
  }
}
function versionsAndCiphersOf(properties) {
  const listed2 = (properties.list("ssl.enabled.protocols") ?? []).map((name) => name.toLowerCase());
  const highest = properties.text("ssl.protocol") === "TLSv1.2" && listed2.length === 0 ? "TLSv1.2" : "TLSv1.3";
  const enabled = VERSIONS.filter(
    (version) => listed2.length === 0 ? version <= highest : listed2.includes(version.toLowerCase())
  );
  if (enabled.length === 0) throw new ConfigError(`ssl.enabled.protocols must name ${VERSIONS.join(" or ")}.`);
  const named2 = properties.list("ssl.cipher.suites") ?? [];
  const suites = named2.flatMap((name) => openSslName(name) ?? []);
  const versions = enabled.filter(
    (version) => named2.length === 0 || suites.some((suite) => suite.startsWith("TLS_") === (version === "TLSv1.3"))
  );
  if (versions.length === 0)
    throw new ConfigError(
      `ssl.cipher.suites names no suite that this client has for ${enabled.join(" or ")}. Remove the setting to use the default.`
    );
  return {
    minVersion: versions[0],
    maxVersion: versions.at(-1),
    ...suites.length > 0 && { ciphers: suites.join(":") }
  };
}
var import_node_tls2, VERSIONS, JVM_OPTIONS;
var init_tls_properties = __esm({
  "client/tls-properties.ts"() {
    "use strict";
    import_node_tls2 = __toESM(require_node_tls(), 1);
    init_config_error();
    init_ciphers();
    init_keystores();
    init_weak_keys();
    VERSIONS = ["TLSv1.2", "TLSv1.3"];
    JVM_OPTIONS = {
      "ssl.truststore.location": /-Djavax\.net\.ssl\.trustStore=["']?([^\s"']+)/,
      "ssl.truststore.password": /-Djavax\.net\.ssl\.trustStorePassword=["']?([^\s"']+)/
    };
  }
});

// builtin:node:os
var require_node_os = __commonJS({
  "builtin:node:os"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:os");
  }
});

// common/properties/system-properties.ts
function systemProperty(kafkaOpts, name) {
  const given2 = [...kafkaOpts.matchAll(OPTION)].findLast((option) => option[1] === name);
  return given2?.[2] ?? BUILT_IN.get(name)?.();
}
var import_node_os, OPTION, BUILT_IN;
var init_system_properties = __esm({
  "common/properties/system-properties.ts"() {
    "use strict";
    import_node_os = __toESM(require_node_os(), 1);
    OPTION = /(?<!\S)["']?-D([^\s=]+)=?(\S*)/g;
    BUILT_IN = /* @__PURE__ */ new Map([
      ["file.separator", () => "/"],
      ["user.dir", () => process.cwd()],
      ["user.home", import_node_os.homedir],
      ["user.name", () => (0, import_node_os.userInfo)().username]
    ]);
  }
});

// common/security/jaas.ts
function modulesInFile(kafkaOpts, wanted) {
  const file = FILE.exec(systemProperty(kafkaOpts, "java.security.auth.login.config") ?? "")?.[1];
  if (file === void 0) return [];
  let text;
  try {
    text = readText(file, (source) => parseJaas(source, file));
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    throw new ConfigError(`KAFKA_OPTS: cannot read the JAAS file: ${error.message}`);
  }
  const sections = Map.groupBy(parseJaas(text, file), ({ section }) => section);
  return wanted.map((name) => sections.get(name)).find(Boolean) ?? [];
}
function filledOptions({ section, options }, kafkaOpts) {
  const fill = (option, text) => {
    const refuse = (problem) => {
      throw new ConfigError(
        `KAFKA_OPTS: ${option} in the section ${section} of the JAAS file has a placeholder \${NAME} ${problem}. Add -DNAME=VALUE to KAFKA_OPTS. If it is not a placeholder, write \${dollar} for its $, and add -Ddollar=$`
      );
    };
    const value = text.replaceAll(PLACEHOLDER, (all, name) => {
      if (name === void 0) return all;
      return name === "/" ? name : systemProperty(kafkaOpts, name) ?? refuse("without a value");
    });
    return value === "" && text !== "" ? refuse("with an empty value") : value;
  };
  return new Map(Array.from(options, ([option, text]) => [option, fill(option, text)]));
}
function parseJaas(source, place) {
  let position = 0;
  const match = (pattern) => {
    pattern.lastIndex = position;
    const found = pattern.exec(source);
    if (found !== null) position = pattern.lastIndex;
    return found;
  };
  const take = (pattern) => match(SPACE) && match(pattern);
  const expect = (pattern, what) => {
    const found = take(pattern);
    if (found !== null) return found;
    const lines = source.slice(0, position).split("\n");
    throw new ConfigError(
      `${place}: expected ${what} in line ${lines.length}, column ${lines.at(-1).length + 1}`
    );
  };
  const text = (what) => {
    const [, double, single, word] = expect(TEXT, what);
    return word ?? unescaped(double ?? single);
  };
  const module2 = (section, className) => {
    expect(FLAG, "the word required");
    const options = /* @__PURE__ */ new Map();
    while (!take(/;/y)) {
      const name = text("an option or a semicolon");
      expect(/=/y, "an equals sign");
      options.set(name, text("a value in quotes"));
    }
    return { section, className, options };
  };
  const modules = [];
  while (!take(/$/y)) {
    const name = text("the name of a login module");
    if (take(/\{/y)) {
      while (!take(/\}/y)) modules.push(module2(name, text("a login module or a closing brace")));
      take(/;/y);
    } else {
      modules.push(module2("", name));
    }
  }
  return modules;
}
function unescaped(text) {
  return text.replaceAll(
    ESCAPE,
    (_all, octal, letter) => octal === void 0 ? ESCAPES[letter] ?? letter : String.fromCharCode(Number.parseInt(octal, 8))
  );
}
var FILE, PLACEHOLDER, SPACE, TEXT, ESCAPE, FLAG, ESCAPES;
var init_jaas = __esm({
  "common/security/jaas.ts"() {
    "use strict";
    init_config_error();
    init_system_properties();
    init_text_file();
    FILE = /^=?["']?(?:file:)?([^"']+)/;
    PLACEHOLDER = /\$\{\{.*?(?:\}\}|$)|\$\{([^}]*)\}/gs;
    SPACE = /(?:\s|\/\/.*|\/\*[^]*?\*\/|(?<!\S)\/(?!\*).*)*/y;
    TEXT = /"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|([^\s"'=;{}/]+)/sy;
    ESCAPE = /\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/gs;
    FLAG = /(?:required|requisite|sufficient|optional)\b/iy;
    ESCAPES = {
      a: "\x07",
      b: "\b",
      f: "\f",
      n: "\n",
      r: "\r",
      t: "	",
      v: "\v"
    };
  }
});

// common/runtime/clock.ts
function afterLong(delayMs, action) {
  let cancel = systemClock.after(MAX_TIMEOUT_MS, () => {
    cancel = systemClock.after(delayMs - MAX_TIMEOUT_MS, action);
  });
  return () => cancel();
}
async function sleepLong(delayMs, signal) {
  await systemClock.sleep(MAX_TIMEOUT_MS, signal);
  await systemClock.sleep(delayMs - MAX_TIMEOUT_MS, signal);
}
var MAX_TIMEOUT_MS, systemClock;
var init_clock = __esm({
  "common/runtime/clock.ts"() {
    "use strict";
    MAX_TIMEOUT_MS = 2147483647;
    systemClock = {
      now: () => Date.now(),
      monotonicMs: () => performance.now(),
      after(delayMs, action) {
        if (delayMs > MAX_TIMEOUT_MS) return afterLong(delayMs, action);
        const timer = setTimeout(action, Math.max(0, delayMs));
        timer.unref();
        return () => clearTimeout(timer);
      },
      sleep(delayMs, signal) {
        if (delayMs > MAX_TIMEOUT_MS) return sleepLong(delayMs, signal);
        return new Promise((resolve, reject) => {
          if (signal?.aborted) return reject(signal.reason);
          const onAbort = () => {
            clearTimeout(timer);
            reject(signal?.reason);
          };
          const timer = setTimeout(
            () => {
              signal?.removeEventListener("abort", onAbort);
              resolve();
            },
            Math.max(0, delayMs)
          );
          signal?.addEventListener("abort", onAbort, { once: true });
        });
      }
    };
  }
});

// common/runtime/http.ts
var http, https;
var init_http = __esm({
  "common/runtime/http.ts"() {
    "use strict";
    http = process.getBuiltinModule("node:http");
    https = process.getBuiltinModule("node:https");
  }
});

// common/http/body.ts
async function readBody(stream, maxBytes) {
  const body = await readBeginning(stream, maxBytes + 1);
  if (body.length > maxBytes) throw new TooLongError(`it sent more than ${maxBytes} bytes`);
  return body;
}
async function readBeginning(stream, maxBytes) {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    if ((bytes += chunk.length) >= maxBytes) break;
  }
  return Buffer.concat(chunks, Math.min(bytes, maxBytes));
}
var TooLongError;
var init_body = __esm({
  "common/http/body.ts"() {
    "use strict";
    TooLongError = class extends Error {
    };
  }
});

// common/http/call.ts
async function call(url, { timeoutMs, maxBytes, cuts, clock = systemClock, signal, ...request }) {
  signal?.throwIfAborted();
  const end = new AbortController();
  const abort = () => end.abort(signal?.reason);
  signal?.addEventListener("abort", abort);
  const cancel = clock.after(timeoutMs, () => end.abort(new Error(`no answer within ${timeoutMs} ms`)));
  try {
    const response = await send(url, { ...request, signal: end.signal });
    const body = await (cuts ? readBeginning : readBody)(response, maxBytes);
    end.signal.throwIfAborted();
    return { status: response.statusCode, headers: response.headers, body };
  } catch (error) {
    throw end.signal.aborted ? end.signal.reason : error;
  } finally {
    cancel();
    signal?.removeEventListener("abort", abort);
  }
}
function send(url, { body, ...options }) {
  const defaults = {
    method: body === void 0 ? "GET" : "POST",
    ...!options.createConnection && { agent: false }
  };
  return new Promise((resolve, reject) => {
    const client = new URL(url).protocol === "https:" ? https : http;
    client.request(url, { ...defaults, ...options }, resolve).on("error", reject).end(body);
  });
}
var init_call = __esm({
  "common/http/call.ts"() {
    "use strict";
    init_clock();
    init_http();
    init_body();
  }
});

// common/security/fresh-token.ts
function freshTokens(renew, first) {
  let last = { token: "", renewAtMs: 0, untilMs: 0 };
  let renewal;
  const keep = ({ token, lifetimeMs }, fromMs) => {
    last = { token, renewAtMs: fromMs + lifetimeMs * RENEW_AFTER, untilMs: fromMs + lifetimeMs };
  };
  const begin = () => {
    const startedMs = Date.now();
    const whole = renew().then((grant) => keep(grant, startedMs)).finally(() => renewal = void 0);
    const briefly = new Promise((resolve) => {
      const timer = setTimeout(resolve, PATIENCE_MS);
      void whole.catch(() => last.renewAtMs = Math.min(Date.now() + RETRY_MS, last.untilMs)).finally(() => (clearTimeout(timer), resolve()));
    });
    return { whole, briefly };
  };
  if (first !== void 0) keep(first, Date.now());
  return async () => {
    if (Date.now() < last.renewAtMs) return last.token;
    const { whole, briefly } = renewal ??= begin();
    if (Date.now() < last.untilMs) await briefly;
    if (Date.now() >= last.untilMs) await whole;
    return last.token;
  };
}
var RENEW_AFTER, PATIENCE_MS, RETRY_MS;
var init_fresh_token = __esm({
  "common/security/fresh-token.ts"() {
    "use strict";
    RENEW_AFTER = 0.7;
    PATIENCE_MS = 1e3;
    RETRY_MS = 2e3;
  }
});

// common/security/token-names.ts
function claimsOf(token) {
  try {
    return { ...JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString()) };
  } catch {
    return {};
  }
}
var init_token_names = __esm({
  "common/security/token-names.ts"() {
    "use strict";
    init_words();
  }
});

// client/oauth/token-endpoint.ts
function tokensFrom(endpoint) {
  return freshTokens(() => askFor(endpoint));
}
async function askFor(endpoint) {
  const provider = `The identity provider at ${endpoint.url.origin}${endpoint.url.pathname}`;
  const { status, body } = await post(endpoint).catch((error) => {
    if (/CERT|UNABLE_TO_/.test(error.code ?? ""))
      throw new KafkaError(
        "SASL_AUTHENTICATION_FAILED",
        `${provider} is not trusted (${error.code}). Write ssl.truststore.location="FILE" into sasl.jaas.config.`
      );
    throw new KafkaError(
      "NETWORK_EXCEPTION",
      `${provider} cannot be reached: ${error.message || error.code}.`
    );
  });
  const fields = objectIn(body);
  const token = fields["access_token"] ?? fields["id_token"];
  if (status === 200 && typeof token === "string") return { token, lifetimeMs: lifetimeOf(token, fields) };
  if (status >= 500 || status === 429)
    throw new KafkaError("NETWORK_EXCEPTION", `${provider} answered with HTTP status ${status}.`);
  const reason = [`HTTP status ${status}`, fields["error"], fields["error_description"]].filter(
    (part) => typeof part === "string"
  );
  throw new KafkaError(
    "SASL_AUTHENTICATION_FAILED",
    `${provider} gave no token: ${shortened(reason.join(", "))}. Check the URL, the client's id and secret, and the scope.`
  );
}
function post({
  url,
  clientId,
  clientSecret,
  scope,
  tls,
  timeoutMs = TIMEOUT_MS
}) {
  return call(url, {
    ...tls,
    auth: `${clientId}:${clientSecret}`,
    headers: { accept: "application/json", "content-type": "application/x-www-form-urlencoded" },
    body: new URLSearchParams({ grant_type: "client_credentials", ...scope && { scope } }).toString(),
    timeoutMs,
    maxBytes: MAX_RESPONSE_BYTES
  });
}
function lifetimeOf(token, fields) {
  const { exp } = claimsOf(token);
  const lifetimeMs = typeof exp === "number" ? exp * 1e3 - Date.now() : Number(fields["expires_in"]) * 1e3;
  return lifetimeMs > 0 ? lifetimeMs : 0;
}
function objectIn(json) {
  try {
    return { ...JSON.parse(json.toString()) };
  } catch {
    return {};
  }
}
var TIMEOUT_MS, MAX_RESPONSE_BYTES;
var init_token_endpoint = __esm({
  "client/oauth/token-endpoint.ts"() {
    "use strict";
    init_call();
    init_errors();
    init_fresh_token();
    init_token_names();
    TIMEOUT_MS = 8e3;
    MAX_RESPONSE_BYTES = 1024 * 1024;
  }
});

// client/oauth/properties.ts
var properties_exports = {};
__export(properties_exports, {
  bearerLoginOf: () => bearerLoginOf
});
async function bearerLoginOf(properties, options, environment) {
  refuseJavaCode(properties);
  const url = urlOf(properties);
  let tokens;
  if (url === void 0) tokens = unsecuredTokens(options);
  else if (url.protocol === "file:") tokens = () => tokenInFile(url);
  else tokens = await providerTokens(url, properties, options, environment);
  const extensions = Object.fromEntries(withPrefix(options, url ? "extension_" : "unsecuredLoginExtension_"));
  return async () => {
    const token = await tokens();
    if (!BEARER_TOKEN.test(token))
      throw new KafkaError(
        "SASL_AUTHENTICATION_FAILED",
        `${ENDPOINT} has returned something that is not a token.`
      );
    return { mechanism: "OAUTHBEARER", token, extensions };
  };
}
function refuseJavaCode(properties) {
  const advice = `Let a program write the token into a file, and set ${ENDPOINT}=file:/PATH.`;
  for (const key of ["sasl.login.callback.handler.class", "sasl.oauthbearer.jwt.retriever.class"]) {
    const name = properties.text(key);
    if (name && (!name.startsWith(OF_KAFKA) || name.endsWith("JwtBearerJwtRetriever")))
      throw new ConfigError(`${key}=${name} is Java code, which this client cannot run. ${advice}`);
  }
  for (const key of ["sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.private.key.file"])
    if (properties.text(key))
      throw new ConfigError(`This client cannot ask for tokens with ${key}. ${advice}`);
}
function urlOf(properties) {
  const text = properties.text(ENDPOINT);
  if (!text) return void 0;
  const url = URL.parse(text);
  if (url === null || !["https:", "http:", "file:"].includes(url.protocol))
    throw new ConfigError(`${ENDPOINT} must begin with https:, http: or file:`);
  return url;
}
async function tokenInFile(url) {
  try {
    return decodeText(await (0, import_promises6.readFile)(url), url.href).trim();
  } catch (error) {
    throw new KafkaError(
      "SASL_AUTHENTICATION_FAILED",
      `The file of ${ENDPOINT} cannot be read: ${error.message}`
    );
  }
}
async function providerTokens(url, properties, options, environment) {
  const credential = (option, key) => {
    const value = properties.text(key) || options.get(option);
    if (!value) throw new ConfigError(`${ENDPOINT} needs ${key}, or ${option} in sasl.jaas.config.`);
    return properties.boolean("sasl.oauthbearer.header.urlencode") ? encodeURIComponent(value) : value;
  };
  const clientId = credential("clientId", "sasl.oauthbearer.client.credentials.client.id");
  const clientSecret = credential("clientSecret", "sasl.oauthbearer.client.credentials.client.secret");
  return tokensFrom({
    url,
    clientId,
    clientSecret,
    scope: properties.text("sasl.oauthbearer.scope") || options.get("scope"),
    // As in Java, the identity provider has its own `ssl.*` settings among the options of the login module.
    tls: url.protocol === "https:" ? await (await Promise.resolve().then(() => (init_tls_properties(), tls_properties_exports))).tlsOf(new ClientProperties(options), environment) : void 0,
    timeoutMs: properties.integer("sasl.login.read.timeout.ms", 1)
  });
}
function unsecuredTokens(options) {
  const claimsOf2 = (kind, valueOf) => withPrefix(options, `unsecuredLogin${kind}Claim_`).map(([name, text]) => [name, valueOf(text)]);
  const claims = Object.fromEntries([
    ...claimsOf2("String", String),
    ...claimsOf2("Number", Number),
    // The first character of a list is its separator.
    ...claimsOf2("List", (text) => text.length < 2 ? [] : text.slice(1).split(text[0]))
  ]);
  if (!claims[options.get("unsecuredLoginPrincipalClaimName") ?? "sub"])
    throw new ConfigError(
      `OAUTHBEARER needs ${ENDPOINT}. For an unsecured token, write unsecuredLoginStringClaim_sub="NAME" into sasl.jaas.config.`
    );
  const lifetimeSeconds = new ClientProperties(options).integer("unsecuredLoginLifetimeSeconds", 1) ?? 3600;
  return () => {
    const iat = Math.floor(Date.now() / 1e3);
    const parts = [{ alg: "none" }, { ...claims, iat, exp: iat + lifetimeSeconds }];
    return parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString("base64url")}.`).join("");
  };
}
function withPrefix(options, prefix) {
  return [...options].filter(([name]) => name.startsWith(prefix)).map(([name, value]) => [name.slice(prefix.length), value]);
}
var import_promises6, ENDPOINT, OF_KAFKA, BEARER_TOKEN;
var init_properties = __esm({
  "client/oauth/properties.ts"() {
    "use strict";
    import_promises6 = __toESM(require_promises2(), 1);
    init_config_error();
    init_errors();
    init_text_file();
    init_properties2();
    init_token_endpoint();
    ENDPOINT = "sasl.oauthbearer.token.endpoint.url";
    OF_KAFKA = "org.apache.kafka.common.security.oauthbearer.";
    BEARER_TOKEN = /^[\w.~+/-]+=*$/;
  }
});

// client/login-properties.ts
var login_properties_exports = {};
__export(login_properties_exports, {
  loginOf: () => loginOf
});
async function loginOf(properties, environment) {
  const mechanism = mechanismOf(properties);
  const className = `org.apache.kafka.common.security.${MODULES[mechanism]}`;
  const [place, options] = optionsOf(className, properties, environment["KAFKA_OPTS"] ?? "");
  if (mechanism === "OAUTHBEARER")
    return (await Promise.resolve().then(() => (init_properties(), properties_exports))).bearerLoginOf(
      properties,
      options ?? /* @__PURE__ */ new Map(),
      environment
    );
  const [user, password] = [options?.get("username"), options?.get("password")];
  if (user === void 0 || password === void 0)
    throw new ConfigError(
      `${place} needs a username and a password for ${mechanism}. Write: ${className} required username="\u2026" password="\u2026";`
    );
  return { mechanism, user, password, isToken: options?.get("tokenauth")?.toLowerCase() === "true" };
}
function mechanismOf(properties) {
  const advice = `Set sasl.mechanism to one of ${MECHANISMS2.join(", ")}.`;
  const text = properties.text("sasl.mechanism");
  if (!text)
    throw new ConfigError(`security.protocol asks for a login, and sasl.mechanism is missing. ${advice}`);
  if (text.toUpperCase() === "GSSAPI")
    throw new ConfigError(`sasl.mechanism=GSSAPI is Kerberos, which this client does not have. ${advice}`);
  return properties.choice("sasl.mechanism", MECHANISMS2);
}
function optionsOf(className, properties, kafkaOpts) {
  const text = properties.text("sasl.jaas.config");
  const modules = text ? parseJaas(text, "sasl.jaas.config") : modulesInFile(kafkaOpts, ["KafkaClient"]);
  const module2 = modules.find((one) => one.className === className) ?? modules[0];
  if (text || module2 === void 0) return ["sasl.jaas.config", module2?.options];
  return ["The section KafkaClient of the JAAS file in KAFKA_OPTS", filledOptions(module2, kafkaOpts)];
}
var MODULES, MECHANISMS2;
var init_login_properties = __esm({
  "client/login-properties.ts"() {
    "use strict";
    init_config_error();
    init_jaas();
    MODULES = {
      PLAIN: "plain.PlainLoginModule",
      "SCRAM-SHA-256": "scram.ScramLoginModule",
      "SCRAM-SHA-512": "scram.ScramLoginModule",
      OAUTHBEARER: "oauthbearer.OAuthBearerLoginModule"
    };
    MECHANISMS2 = Object.keys(MODULES);
  }
});

// client/properties.ts
function invalid(key, text, rule) {
  return new ConfigError(`Invalid value ${text} for configuration ${key}: ${rule}`);
}
function given(fields) {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== void 0));
}
async function clusterOptionsOf(properties, environment = process.env) {
  await properties.resolve(environment);
  const protocol = properties.choice("security.protocol", ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"]);
  return {
    bootstrap: properties.list("bootstrap.servers") ?? [],
    ...given({
      clientId: properties.text("client.id"),
      connectTimeoutMs: properties.integer("socket.connection.setup.timeout.ms", 1),
      requestTimeoutMs: properties.integer("request.timeout.ms", 1),
      callTimeoutMs: properties.integer("default.api.timeout.ms", 1),
      retryBackoffMs: properties.integer("retry.backoff.ms"),
      tls: protocol?.endsWith("SSL") ? await (await Promise.resolve().then(() => (init_tls_properties(), tls_properties_exports))).tlsOf(properties, environment) : void 0,
      login: protocol?.startsWith("SASL") ? await (await Promise.resolve().then(() => (init_login_properties(), login_properties_exports))).loginOf(properties, environment) : void 0
    })
  };
}
var ClientProperties;
var init_properties2 = __esm({
  "client/properties.ts"() {
    "use strict";
    init_config_error();
    ClientProperties = class {
      #values;
      /** Takes an object, or pairs of key and value. Of two pairs with the same key, the later one counts. */
      constructor(settings) {
        const isObject = typeof settings === "object" && settings !== null;
        const pairs = isObject && (Symbol.iterator in settings ? [...settings] : Object.entries(settings));
        if (!pairs || !pairs.every((pair) => Array.isArray(pair)))
          throw new TypeError(
            "ClientProperties needs an object such as { 'client.id': 'shop' }, or pairs of key and value. For a file, call readClientProperties(path)."
          );
        this.#values = new Map(
          pairs.flatMap(
            ([key, value]) => value === void 0 || value === null ? [] : [[key, { value: String(value) }]]
          )
        );
      }
      /**
       * Replaces references such as `${env:PASSWORD}` and `${file:PATH:KEY}`, if `config.providers` is set (KIP-297). A
       * reference that cannot be resolved throws a ConfigError when its key is read.
       */
      async resolve(environment) {
        if (this.#values.has("config.providers"))
          (await Promise.resolve().then(() => (init_config_providers(), config_providers_exports))).resolveReferences(this.#values, environment);
        return this;
      }
      keys() {
        return [...this.#values.keys()];
      }
      text(key) {
        const { value, problem } = this.#values.get(key) ?? {};
        if (problem !== void 0) throw new ConfigError(`The value of ${key} cannot be resolved: ${problem}`);
        return value?.trim();
      }
      /** The entries between commas. */
      list(key) {
        return this.text(key)?.split(/\s*,\s*/).filter((entry) => entry !== "");
      }
      /** This method and the following ones throw a ConfigError for a wrong value. */
      integer(key, min = 0) {
        const text = this.text(key);
        if (text === void 0) return void 0;
        if (!/^[+-]?\d+$/.test(text)) throw invalid(key, text, "It must be a whole number.");
        if (Number(text) < min) throw invalid(key, text, `It must be at least ${min}.`);
        return Number(text);
      }
      boolean(key) {
        const choice = this.choice(key, ["true", "false"]);
        return choice && choice === "true";
      }
      /** The letter case does not matter. */
      choice(key, choices) {
        const text = this.text(key);
        if (text === void 0) return void 0;
        const choice = choices.find((one) => one.toLowerCase() === text.toLowerCase());
        if (choice === void 0) throw invalid(key, text, `It must be one of ${choices.join(", ")}.`);
        return choice;
      }
    };
  }
});

// builtin:node:zlib
var require_node_zlib = __commonJS({
  "builtin:node:zlib"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:zlib");
  }
});

// builtin:node:module
var require_node_module = __commonJS({
  "builtin:node:module"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:module");
  }
});

// builtin:node:events
var require_node_events = __commonJS({
  "builtin:node:events"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:events");
  }
});

// builtin:node:async_hooks
var require_node_async_hooks = __commonJS({
  "builtin:node:async_hooks"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:async_hooks");
  }
});

// <stdin>
var stdin_exports = {};
__export(stdin_exports, {
  ANY_NAME: () => ANY_NAME,
  ClientProperties: () => ClientProperties,
  ClosedError: () => ClosedError,
  Cluster: () => Cluster,
  CommitFailedError: () => CommitFailedError,
  ConfigError: () => ConfigError,
  Consumer: () => Consumer,
  EARLIEST: () => EARLIEST,
  EARLIEST_LOCAL: () => EARLIEST_LOCAL,
  EARLIEST_PENDING_UPLOAD: () => EARLIEST_PENDING_UPLOAD,
  KafkaError: () => KafkaError,
  LATEST: () => LATEST,
  LATEST_TIERED: () => LATEST_TIERED,
  MAX_ITERATIONS: () => MAX_ITERATIONS,
  MAX_TIMESTAMP: () => MAX_TIMESTAMP2,
  MECHANISMS: () => MECHANISMS3,
  MIN_ITERATIONS: () => MIN_ITERATIONS,
  NoPositionError: () => NoPositionError,
  Producer: () => Producer,
  RESOURCE_TYPES: () => RESOURCE_TYPES,
  Reject: () => Reject,
  Retry: () => Retry,
  STOP_TIMEOUT_MS: () => STOP_TIMEOUT_MS,
  ShareConsumer: () => ShareConsumer,
  TlsError: () => TlsError,
  abortTransaction: () => abortTransaction,
  addVoter: () => addVoter,
  alterConfigs: () => alterConfigs,
  alterGroupOffsets: () => alterGroupOffsets,
  alterPasswords: () => alterPasswords,
  alterQuotas: () => alterQuotas,
  alterReassignments: () => alterReassignments,
  alterReplicaLogDirs: () => alterReplicaLogDirs,
  alterShareGroupOffsets: () => alterShareGroupOffsets,
  brokerWithId: () => brokerWithId,
  clusterOptionsOf: () => clusterOptionsOf,
  consumerOptionsOf: () => consumerOptionsOf,
  cooperativeStickyAssignor: () => cooperativeStickyAssignor,
  createAcls: () => createAcls,
  createPartitions: () => createPartitions,
  createToken: () => createToken,
  createTopics: () => createTopics,
  deleteAcls: () => deleteAcls,
  deleteGroup: () => deleteGroup,
  deleteGroupOffsets: () => deleteGroupOffsets,
  deleteRecords: () => deleteRecords,
  deleteShareGroupOffsets: () => deleteShareGroupOffsets,
  deleteTopics: () => deleteTopics,
  describeAcls: () => describeAcls,
  describeClients: () => describeClients,
  describeCluster: () => describeCluster,
  describeConfigs: () => describeConfigs,
  describeFeatures: () => describeFeatures,
  describeGroup: () => describeGroup,
  describeLogDirs: () => describeLogDirs,
  describeProducers: () => describeProducers,
  describeQuorum: () => describeQuorum,
  describeQuotas: () => describeQuotas,
  describeShareGroup: () => describeShareGroup,
  describeTokens: () => describeTokens,
  describeTopics: () => describeTopics,
  describeTransaction: () => describeTransaction,
  describeUsers: () => describeUsers,
  describeVersions: () => describeVersions,
  electLeaders: () => electLeaders,
  expireToken: () => expireToken,
  fenceProducer: () => fenceProducer,
  filterOf: () => filterOf2,
  findHangingTransactions: () => findHangingTransactions,
  isConsumerGroup: () => isConsumerGroup,
  listConfigResources: () => listConfigResources,
  listGroupOffsets: () => listGroupOffsets,
  listGroups: () => listGroups,
  listOffsets: () => listOffsets,
  listReassignments: () => listReassignments,
  listShareGroupOffsets: () => listShareGroupOffsets,
  listTopics: () => listTopics,
  listTransactions: () => listTransactions,
  partitionOfKey: () => partitionOfKey,
  producerOptionsOf: () => producerOptionsOf,
  rangeAssignor: () => rangeAssignor,
  readClientProperties: () => readClientProperties,
  removeGroupMembers: () => removeGroupMembers,
  removeVoter: () => removeVoter,
  renewToken: () => renewToken,
  roundRobin: () => roundRobin,
  roundRobinAssignor: () => roundRobinAssignor,
  salted: () => salted,
  shareConsumerOptionsOf: () => shareConsumerOptionsOf,
  shortened: () => shortened,
  transform: () => transform,
  unregisterBroker: () => unregisterBroker,
  updateFeatures: () => updateFeatures,
  withStop: () => withStop
});
module.exports = __toCommonJS(stdin_exports);

// client/api.ts
init_config_error();
init_errors();

// common/protocol/apis/find-coordinator.ts
init_schema();
var FindCoordinator = defineApi({
  key: 10,
  name: "FindCoordinator",
  versions: "0-6",
  flexible: "3+",
  request: {
    key: t.string.versions("0-3"),
    keyType: t.int8.versions("1+").default(0),
    coordinatorKeys: t.array(t.string).versions("4+"),
    /** Our own: the client asks what it may describe, so an error is no refusal. */
    isProbe: t.boolean.versions("3+").default(false).tagged(1e3)
  },
  response: {
    throttleTimeMs: t.int32.versions("1+"),
    errorCode: t.int16.versions("0-3"),
    errorMessage: t.string.nullable().versions("1-3"),
    nodeId: t.int32.versions("0-3"),
    host: t.string.versions("0-3"),
    port: t.int32.versions("0-3"),
    coordinators: t.array({
      key: t.string,
      nodeId: t.int32,
      host: t.string,
      port: t.int32,
      errorCode: t.int16,
      errorMessage: t.string.nullable()
    }).versions("4+")
  }
});

// common/protocol/apis/metadata.ts
init_schema();
var Metadata = defineApi({
  key: 3,
  name: "Metadata",
  versions: "0-13",
  flexible: "9+",
  request: {
    topics: t.array({
      topicId: t.uuid.versions("10+"),
      name: t.string.nullable("10+")
    }).nullable("1+"),
    allowAutoTopicCreation: t.boolean.versions("4+").default(true),
    includeClusterAuthorizedOperations: t.boolean.versions("8-10"),
    includeTopicAuthorizedOperations: t.boolean.versions("8+"),
    /** Our own: the client asks what it may describe, so an error is no refusal. */
    isProbe: t.boolean.versions("9+").default(false).tagged(1e3)
  },
  response: {
    throttleTimeMs: t.int32.versions("3+"),
    brokers: t.array({
      nodeId: t.int32,
      host: t.string,
      port: t.int32,
      rack: t.string.nullable().versions("1+").default(null)
    }),
    clusterId: t.string.nullable().versions("2+").default(null),
    controllerId: t.int32.versions("1+").default(-1),
    topics: t.array({
      errorCode: t.int16,
      name: t.string.nullable("12+"),
      topicId: t.uuid.versions("10+"),
      isInternal: t.boolean.versions("1+").default(false),
      partitions: t.array({
        errorCode: t.int16,
        partitionIndex: t.int32,
        leaderId: t.int32,
        leaderEpoch: t.int32.versions("7+").default(-1),
        replicaNodes: t.array(t.int32),
        isrNodes: t.array(t.int32),
        offlineReplicas: t.array(t.int32).versions("5+")
      }),
      topicAuthorizedOperations: t.int32.versions("8+").default(-2147483648)
    }),
    clusterAuthorizedOperations: t.int32.versions("8-10").default(-2147483648),
    errorCode: t.int16.versions("13+")
  }
});

// client/cluster.ts
init_errors();

// client/address.ts
var ADDRESS = /^(?:\w+:\/\/)?(?:\[([^\s\]]+)\]|([^\s/[\]]+)):(\d{1,5})$/;
var MAX_PORT = 65535;
function parseAddress(text) {
  const [, inBrackets, name, port] = ADDRESS.exec(text.trim()) ?? [];
  if (port === void 0 || Number(port) > MAX_PORT)
    throw new RangeError(`"${text}" is not the address of a broker. Write host:port, such as localhost:9092.`);
  return { host: inBrackets ?? name, port: Number(port) };
}
function addressText({ host, port }) {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

// common/properties/nearest-key.ts
var MAX_EDITS = 2;
function nearestKey(key, known) {
  const ranked = known.filter((candidate) => Math.abs(candidate.length - key.length) <= MAX_EDITS).map((candidate) => ({ candidate, edits: editDistance(key, candidate) })).filter(({ edits }) => edits <= MAX_EDITS).toSorted((a, b) => a.edits - b.edits);
  return ranked[0]?.candidate;
}
function editDistance(from, to) {
  let previous = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let row = 1; row <= from.length; row += 1) {
    const current = [row];
    for (let column = 1; column <= to.length; column += 1) {
      const replaced = previous[column - 1] + (to[column - 1] === from[row - 1] ? 0 : 1);
      current.push(Math.min(replaced, previous[column] + 1, current[column - 1] + 1));
    }
    previous = current;
  }
  return previous[to.length];
}

// client/option-check.ts
var warnByDefault = (message) => process.emitWarning(message, "BrokerkitWarning");
var KINDS = {
  text: ["a string", (value) => typeof value === "string"],
  number: ["a number of 0 or more", (value) => typeof value === "number" && value >= 0],
  flag: ["true or false", (value) => typeof value === "boolean"],
  function: ["a function", (value) => typeof value === "function"],
  list: ["an array", Array.isArray],
  object: ["an object", (value) => typeof value === "object" && !(Symbol.iterator in value)],
  signal: ["an AbortSignal", (value) => typeof value.aborted === "boolean"],
  /** The owner checks the value. */
  own: ["", () => true]
};
function checkedOptions(rules, options, onWarning) {
  const warn = typeof onWarning === "function" ? onWarning : warnByDefault;
  if (typeof options !== "object" || options === null)
    throw new RangeError(`${rules.owner} needs an object with options, not ${kindOf(options)}.`);
  const result = {};
  for (const [name, value] of Object.entries(options)) {
    const kind = Object.hasOwn(rules.kinds, name) ? rules.kinds[name] : void 0;
    if (value === void 0 || value === null && kind !== "flag" || value === false && kind === "function")
      continue;
    if (kind === void 0) warn(aboutUnknown(rules, options, name, value));
    const [rule, fits] = KINDS[kind ?? "own"];
    result[name] = fits(value) ? value : meaningOf(value, kind);
    if (fits(value)) continue;
    const problem = `The option ${name} of ${rules.owner} is ${shown(value, kind)}. It must be ${rule}.`;
    if (result[name] === void 0) throw new RangeError(problem);
    warn(problem);
  }
  return result;
}
function kindOf(value) {
  if (value === null || value === void 0) return String(value);
  const kind = typeof value === "object" ? Object.prototype.toString.call(value).slice(8, -1) : typeof value;
  return `${/^[AO]/.test(kind) ? "an" : "a"} ${kind}`;
}
function shown(value, kind) {
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  return typeof value === "string" && kind !== "object" ? JSON.stringify(value) : kindOf(value);
}
function meaningOf(value, kind) {
  if (kind === "flag" && [null, 0, 1, "", "1", "true"].includes(value)) return Boolean(value);
  return kind === "number" && typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : void 0;
}
function aboutUnknown(rules, options, name, value) {
  const plain = (text) => text.toLowerCase().replaceAll(/[._-]/g, "");
  const known = Object.keys(rules.kinds);
  const foreign = rules.foreign?.find(({ names }) => names.test(plain(name)));
  const write = foreign?.write ?? known.find((one) => plain(one).startsWith(plain(name))) ?? nearestKey(name, known);
  const advice = write === void 0 ? `Its options are ${known.join(", ")}.` : `Write ${write}.`;
  if (foreign?.harms?.(value, options))
    throw new RangeError(`${rules.owner} has no option ${name}. ${advice}`);
  return `${rules.owner} has no option ${name}, and ignores it. ${advice}`;
}

// client/cluster-options.ts
var DEFAULTS = {
  clientId: "brokerkit",
  connectTimeoutMs: 1e4,
  requestTimeoutMs: 3e4,
  callTimeoutMs: 6e4,
  retryBackoffMs: 50
};
var RULES = {
  owner: "Cluster",
  kinds: {
    bootstrap: "own",
    clientId: "text",
    tls: "own",
    login: "own",
    connectTimeoutMs: "number",
    requestTimeoutMs: "number",
    callTimeoutMs: "number",
    retryBackoffMs: "number",
    onRetry: "function",
    onWarning: "function"
  },
  foreign: [
    {
      names: /^(brokers|bootstrap.+|metadatabrokerlist)$/,
      write: "bootstrap: ['host:9092']",
      harms: (_, { bootstrap }) => !bootstrap
    },
    {
      names: /^(use)?(ssl|tls)/,
      write: "tls: {}, or tls: { ca, cert, key }",
      harms: (value, { tls }) => !!value && !tls
    },
    {
      names: /^(sasl|username$|password$)/,
      write: "login: { mechanism, user, password }",
      harms: (value, { login }) => !!value && !login
    },
    {
      names: /^securityprotocol$/,
      write: "tls and login, or let clusterOptionsOf read Java's settings",
      harms: (value, { tls, login }) => /ssl/i.test(String(value)) && !tls || /sasl/i.test(String(value)) && !login
    }
  ]
};
var IN_CLUSTER = {
  names: /^(tls|ssl|sasl|login|clientid|brokers|bootstrap.*)$/,
  write: "it among the options of the Cluster"
};
function settingsOf(given2) {
  const options = checkedOptions(RULES, given2, given2?.onWarning);
  const { tls, login } = options;
  const bootstrap = typeof options.bootstrap === "string" ? options.bootstrap.split(",") : options.bootstrap;
  if (!Array.isArray(bootstrap) || bootstrap.length === 0 || bootstrap.some((one) => typeof one !== "string"))
    throw new RangeError("A client needs the address of at least one broker. Write bootstrap: ['host:9092'].");
  if (typeof tls === "string" && !["", "true"].includes(tls))
    throw new RangeError("The option tls of Cluster is a string. Write tls: {}, or tls: { ca, cert, key }.");
  if (login !== void 0 && typeof login !== "function") checkLogin(login);
  return { ...DEFAULTS, ...options, bootstrap };
}
var MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"];
function checkLogin(login) {
  if (typeof login !== "object" || login === null)
    throw new RangeError(
      `The login is ${kindOf(login)}. It must be { mechanism, user, password } or { mechanism, token }.`
    );
  if (!MECHANISMS.includes(login.mechanism))
    throw new RangeError(
      `The mechanism of the login is ${login.mechanism}. It must be one of ${MECHANISMS.join(", ")}.`
    );
  for (const field of login.mechanism === "OAUTHBEARER" ? ["token"] : ["user", "password"])
    if ((Reflect.get(login, field) ?? void 0) === void 0)
      throw new RangeError(`A login with ${login.mechanism} needs the field ${field}.`);
}

// client/connection.ts
var import_node_net = __toESM(require_node_net(), 1);

// common/protocol/apis/api-versions.ts
init_schema();
var ApiVersions = defineApi({
  key: 18,
  name: "ApiVersions",
  versions: "0-4",
  flexible: "3+",
  request: {
    clientSoftwareName: t.string.versions("3+"),
    clientSoftwareVersion: t.string.versions("3+")
  },
  response: {
    errorCode: t.int16,
    apiKeys: t.array({
      apiKey: t.int16,
      minVersion: t.int16,
      maxVersion: t.int16
    }),
    throttleTimeMs: t.int32.versions("1+"),
    supportedFeatures: t.array({
      name: t.string,
      minVersion: t.int16,
      maxVersion: t.int16
    }).versions("3+").tagged(0),
    finalizedFeaturesEpoch: t.int64.versions("3+").default(-1).tagged(1),
    finalizedFeatures: t.array({
      name: t.string,
      maxVersionLevel: t.int16,
      minVersionLevel: t.int16
    }).versions("3+").tagged(2),
    zkMigrationReady: t.boolean.versions("3+").default(false).tagged(3),
    /** Our own, and only to our client: the broker checks `expectedOffset` in Produce. */
    checksLogEnd: t.boolean.versions("3+").default(false).tagged(1e3),
    /** Our own, and only to our client: the broker knows `mirrorState` in Produce and in OffsetCommit. */
    takesCopies: t.boolean.versions("3+").default(false).tagged(1001),
    /** Our own, and only to our client: the APIs that Apache Kafka does not have. */
    ownApiKeys: t.array({ apiKey: t.int16, minVersion: t.int16, maxVersion: t.int16 }).versions("3+").tagged(1002)
  }
});

// client/connection.ts
init_errors();

// common/protocol/frame.ts
init_writer();
var FRAME_PREFIX_BYTES = 4;
function startFrame(elementsAtOnce) {
  const writer = new ByteWriter(void 0, elementsAtOnce);
  writer.int32(0);
  return writer;
}
function finishFrame(writer) {
  return finishFrameParts(writer).map((part) => inMemory(part));
}
function finishFrameParts(writer) {
  const sizeBytes = writer.size - FRAME_PREFIX_BYTES;
  const parts = writer.finishParts();
  const prefix = parts[0];
  prefix.writeInt32BE(sizeBytes, 0);
  return parts;
}

// common/protocol/headers.ts
init_schema();
init_versions();
var API_VERSIONS_KEY = 18;
var clientIdCodec = t.string.kind.bind(0, false, true);
function skipTaggedFields(reader) {
  for (let count = reader.unsignedVarint(); count > 0; count -= 1) {
    reader.unsignedVarint();
    reader.bytes(reader.unsignedVarint());
  }
}
function encodeRequestHeader(api, header, writer) {
  writer.int16(api.key);
  writer.int16(header.apiVersion);
  writer.int32(header.correlationId);
  clientIdCodec.write(writer, header.clientId);
  if (includesVersion(api.flexible, header.apiVersion)) writer.unsignedVarint(0);
}
function decodeResponseHeader(api, version, reader) {
  const correlationId = reader.int32();
  if (hasTaggedResponseHeader(api, version)) skipTaggedFields(reader);
  return correlationId;
}
function hasTaggedResponseHeader(api, version) {
  return api.key !== API_VERSIONS_KEY && includesVersion(api.flexible, version);
}

// client/connection.ts
init_reader();

// client/errors.ts
init_errors();
function errorOf({ errorCode: errorCode2, errorMessage }) {
  return errorCode2 === 0 ? void 0 : new KafkaError(errorName(errorCode2), errorMessage || void 0);
}
function checked(outcome) {
  const error = errorOf(outcome);
  if (error !== void 0) throw error;
  return outcome;
}
var TlsError = class extends KafkaError {
  constructor(detail) {
    super("NETWORK_EXCEPTION", detail);
  }
  get retriable() {
    return false;
  }
};
var ClosedError = class extends KafkaError {
  constructor() {
    super("NETWORK_EXCEPTION", "the client is closed");
  }
  get retriable() {
    return false;
  }
};

// client/response-reader.ts
var MAX_FRAME_BYTES = 1024 * 1024 * 1024;
var SHARED_READ_BYTES = 16 * 1024;
var ResponseReader = class {
  /** For reads between frames. Its first `#kept` bytes are the beginning of a size. */
  #shared = Buffer.allocUnsafeSlow(SHARED_READ_BYTES);
  #kept = 0;
  /** The incomplete frame. The part that has not arrived takes address space, but no memory. */
  #frame;
  #filled = 0;
  /** Where the next read goes. */
  space() {
    return this.#frame?.subarray(this.#filled) ?? this.#shared.subarray(this.#kept);
  }
  /** Takes a read of `count` bytes, and returns the frames that it completes. Throws if a size is impossible. */
  received(count) {
    const frames = [];
    if (this.#frame !== void 0) {
      this.#advance(this.#frame, count, frames);
      return frames;
    }
    const end = this.#kept + count;
    let position = 0;
    while (end - position >= FRAME_PREFIX_BYTES) {
      const size = this.#shared.readInt32BE(position);
      if (size < 0 || size > MAX_FRAME_BYTES)
        throw new RangeError(`a frame of ${size} bytes, where at most ${MAX_FRAME_BYTES} are allowed`);
      const frame = this.#frame = Buffer.allocUnsafe(size);
      const copied = this.#shared.copy(frame, 0, position + FRAME_PREFIX_BYTES, end);
      position += FRAME_PREFIX_BYTES + copied;
      this.#advance(frame, copied, frames);
    }
    this.#kept = this.#shared.copy(this.#shared, 0, position, end);
    return frames;
  }
  #advance(frame, count, frames) {
    this.#filled += count;
    if (this.#filled < frame.length) return;
    frames.push(frame);
    this.#frame = void 0;
    this.#filled = 0;
  }
};

// client/security-advice.ts
init_errors();
init_weak_keys();
var HINTS = {
  needsTls: " If the broker expects TLS, set security.protocol=SSL or SASL_SSL.",
  needsPlainText: " If the broker expects plain text, set security.protocol=PLAINTEXT or SASL_PLAINTEXT.",
  needsCertificate: " If the broker expects a client's certificate, set ssl.keystore.location to one that it trusts.",
  needsLogin: {
    plain: " If the broker expects a login, set security.protocol=SASL_PLAINTEXT, sasl.mechanism and sasl.jaas.config.",
    tls: " If the broker expects a login, set security.protocol=SASL_SSL, sasl.mechanism and sasl.jaas.config."
  }
};
var TLS_ADVICE = [
  [
    /ALERT_UNSUPPORTED_CERTIFICATE/,
    "Set ssl.keystore.location to a certificate with the extended key usage clientAuth."
  ],
  [
    /ALERT_(CERTIFICATE_|BAD_CERTIFICATE|UNKNOWN_CA)/,
    "Set ssl.keystore.location to a valid client's certificate that the broker trusts."
  ],
  [
    /ALERT_PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL/,
    "Set ssl.enabled.protocols to a version that the broker has."
  ],
  [
    /ALERT_HANDSHAKE_FAILURE/,
    "Check ssl.cipher.suites, and whether the broker expects a client's certificate in ssl.keystore.location."
  ],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, HINTS.needsPlainText.trim()],
  [
    /ALTNAME/,
    "Use a name that the certificate has. To turn this check off, set ssl.endpoint.identification.algorithm to an empty value."
  ],
  [
    /CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/,
    "Renew the broker's certificate, or check the clock of this machine."
  ],
  [
    /SELF_SIGNED|UNABLE_TO_|CERT_SIGNATURE|UNTRUSTED/,
    "Set ssl.truststore.location to the CA that has signed the broker's certificate."
  ],
  [
    TOO_WEAK,
    `Give the broker a new certificate: ${STRONG_ENOUGH}. Until then, see "Older keys and certificates" in docs/security/tls.md.`
  ]
];
function withCertificate(advice, own) {
  if (own === void 0 || !advice.includes("ssl.keystore.location")) return advice;
  const names = `"${own.subject ?? ""}", issued by "${own.issuer}"`.replaceAll("\n", ", ");
  return `${advice} The client uses the first key of its keystore: ${names}.`;
}
function tlsFailure(address, code, message, own) {
  const reason = /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message.replace(/; if the root CA.*/s, "");
  const advice = TLS_ADVICE.find(([codes]) => codes.test(code) || codes.test(reason))?.[1] ?? "";
  return new TlsError(
    `The TLS handshake with ${address} failed: ${reason.trim()}. ${withCertificate(advice, own)}`.trim()
  );
}
var OUTSIDE_ASCII = " Java reads characters outside ASCII in properties files differently. Write them like \\u00fc in the files of the broker and of all its clients.";
function loginFailure(error, address, login) {
  if (!(error instanceof KafkaError)) return error;
  const saying = (text) => new KafkaError(error.error, text);
  const reason = error.text.replace(/\.$/, "");
  if (error.error === "UNSUPPORTED_SASL_MECHANISM")
    return saying(`${address} refuses ${login.mechanism}: ${reason}. Change sasl.mechanism.`);
  if (error.error === "ILLEGAL_SASL_STATE")
    return saying(
      `The broker at ${address} expects no login. Set security.protocol=PLAINTEXT or SSL, or use another port.`
    );
  if (error.error !== "SASL_AUTHENTICATION_FAILED") return error;
  if (login.mechanism === "OAUTHBEARER")
    return saying(`${reason}. Check that the token is meant for this cluster.`);
  const what = login.isToken ? "that the token in sasl.jaas.config is still valid" : "the username and the password in sasl.jaas.config";
  const encoding = new RegExp("\\P{ASCII}", "u").test(login.user + login.password) ? OUTSIDE_ASCII : "";
  return saying(`${reason}. Check ${what}.${encoding}`);
}

// client/connection.ts
var LOG_IN_AGAIN_AFTER = 0.75;
var LOGIN_FUNCTION_SHARE = 0.9;
var SOFTWARE = { clientSoftwareName: "brokerkit", clientSoftwareVersion: "1" };
var API_VERSIONS_VERSION = 3;
var UNSUPPORTED_VERSION = errorCode("UNSUPPORTED_VERSION");
var MAX_TIMER_MS = 2 ** 31 - 1;
var nowMs = () => process.uptime() * 1e3;
var Connection = class {
  address;
  #settings;
  #frames = new ResponseReader();
  #inFlight = [];
  #socket;
  /** Settles when requests may be sent. Callers continue in the order in which they began to wait. */
  #ready;
  #failed = Promise.withResolvers();
  #failure;
  #correlationId = 0;
  /** When the last bytes came, or the connection was begun. */
  #heardMs = nowMs();
  #logInAgainMs = Infinity;
  /** A broker that throttles a client does not read its requests until this time (KIP-219). */
  #throttledUntilMs = 0;
  /** What a closed socket most likely means at this step of the connection. */
  #hint = "";
  constructor(address, settings) {
    this.address = address;
    this.#settings = settings;
    this.#ready = this.#inTime(this.#open());
  }
  get isClosed() {
    return this.#failure !== void 0;
  }
  /** For how long the broker has owed an answer and sent nothing. */
  get silentMs() {
    const isConnecting = this.#correlationId === 0;
    const dueMs = isConnecting ? 0 : this.#inFlight[0]?.dueMs ?? Infinity;
    return Math.max(0, nowMs() - Math.max(dueMs, this.#heardMs, this.#throttledUntilMs));
  }
  /** For how much longer a quota pauses this connection. */
  get throttledMs() {
    return Math.max(0, this.#throttledUntilMs - nowMs());
  }
  /** The APIs and features of the broker. */
  versions() {
    return this.#ready;
  }
  /** Sends a request in the newest version that both sides know. Error codes in the response are the caller's business. */
  async request(api, body, options = {}) {
    const version = this.#versionOf(api, await this.#loggedIn(), options);
    return this.#exchange(api, version, typeof body === "function" ? body(version) : body, options);
  }
  /** Sends a request that gets no response: a produce with acks=0. Resolves when the system has taken its bytes. */
  async tell(api, body, options = {}) {
    const version = this.#versionOf(api, await this.#loggedIn(), options);
    return new Promise((resolve, reject) => {
      const timeoutMs = options.timeoutMs ?? this.#settings.requestTimeoutMs;
      this.#write(api, version, typeof body === "function" ? body(version) : body, (error) => {
        clearTimeout(timer);
        if (error || this.#failure) reject(this.#failure ?? this.#lost(error.message));
        else resolve();
      });
      const timer = this.#timer(timeoutMs, `did not accept ${api.name} within ${timeoutMs} ms`);
    });
  }
  /** Requests that are under way fail with `reason`. */
  close(reason = new ClosedError()) {
    if (this.#failure !== void 0) return;
    this.#failure = reason;
    this.#socket?.destroy();
    this.#failed.reject(reason);
    for (const { timer, reject } of this.#inFlight.splice(0)) {
      clearTimeout(timer);
      reject(reason);
    }
  }
  #loggedIn() {
    if (nowMs() >= this.#logInAgainMs) {
      this.#logInAgainMs = Infinity;
      this.#ready = this.#orClose(this.#ready.then((versions) => this.#logIn().then(() => versions)));
    }
    return this.#ready;
  }
  #inTime(opening) {
    const { connectTimeoutMs } = this.#settings;
    const timer = this.#timer(connectTimeoutMs, `did not answer within ${connectTimeoutMs} ms`);
    const ready = this.#orClose(opening);
    const stop = () => clearTimeout(timer);
    ready.then(stop, stop);
    return ready;
  }
  /** A step that fails closes the connection, and a closed connection ends the step. */
  #orClose(step) {
    step.catch((error) => this.close(this.#asKafkaError(error)));
    return Promise.race([step.catch(() => this.#failed.promise), this.#failed.promise]);
  }
  async #open() {
    const { tls, login } = this.#settings;
    await this.#connect();
    this.#hint = tls === void 0 ? HINTS.needsTls : HINTS.needsCertificate;
    let versions = await this.#exchange(ApiVersions, API_VERSIONS_VERSION, SOFTWARE);
    if (versions.errorCode === UNSUPPORTED_VERSION) versions = await this.#exchange(ApiVersions, 0, {});
    checked(versions);
    this.#hint = login === void 0 ? HINTS.needsLogin[tls === void 0 ? "plain" : "tls"] : "";
    await this.#logIn();
    return versions;
  }
  async #connect() {
    const { tls } = this.#settings;
    const { host, port } = this.address;
    const secure = tls && await Promise.resolve().then(() => __toESM(require_node_tls(), 1));
    if (this.#failure !== void 0) throw this.#failure;
    const onread = {
      buffer: () => this.#frames.space(),
      callback: (count) => {
        this.#receive(count);
        return true;
      }
    };
    const options = { host, port, onread };
    const socket = secure ? secure.connect({ ...options, ...(0, import_node_net.isIP)(host) === 0 && { servername: host }, ...tls }) : (0, import_node_net.connect)(options);
    this.#socket = socket.setNoDelay().setKeepAlive(true, 6e4);
    if (secure) socket.on("connect", () => this.#hint = HINTS.needsPlainText);
    if (secure) socket.once("keylog", () => this.#hint = HINTS.needsCertificate);
    const own = secure && socket instanceof secure.TLSSocket ? socket.getX509Certificate() : void 0;
    socket.on("error", (error) => this.close(this.#socketError(socket, error, own)));
    socket.on(
      "close",
      () => this.close(this.#lost(`closed the connection.${withCertificate(this.#hint, own)}`))
    );
    return new Promise((resolve) => socket.once(secure ? "secureConnect" : "connect", resolve));
  }
  async #logIn() {
    const { login } = this.#settings;
    if (login === void 0) return;
    const { logIn: logIn2 } = await Promise.resolve().then(() => (init_log_in(), log_in_exports));
    const credentials = typeof login === "function" ? await this.#call(login) : login;
    checkLogin(credentials);
    const startedMs = nowMs();
    const lifetimeMs = await logIn2((...request) => this.#exchange(...request), credentials).catch(
      (error) => {
        throw loginFailure(error, addressText(this.address), credentials);
      }
    );
    if (lifetimeMs > 0) this.#logInAgainMs = startedMs + lifetimeMs * LOG_IN_AGAIN_AFTER;
  }
  async #call(login) {
    const limitMs = Math.min(Math.ceil(this.#settings.connectTimeoutMs * LOGIN_FUNCTION_SHARE), MAX_TIMER_MS);
    const late = new KafkaError(
      "REQUEST_TIMED_OUT",
      `The login function did not answer within ${limitMs} ms.`
    );
    const timer = setTimeout(() => this.close(late), limitMs);
    try {
      return await Promise.race([login(), this.#failed.promise]);
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      throw new KafkaError("NETWORK_EXCEPTION", `The login function has failed: ${String(error)}`);
    } finally {
      clearTimeout(timer);
    }
  }
  #versionOf(api, { apiKeys, ownApiKeys }, options) {
    const isIt = ({ apiKey }) => apiKey === api.key;
    const offered = apiKeys.find(isIt) ?? ownApiKeys.find(isIt);
    const version = Math.min(api.versions.max, options.maxVersion ?? Infinity, offered?.maxVersion ?? -1);
    if (version >= Math.max(api.versions.min, options.minVersion ?? 0, offered?.minVersion ?? 0))
      return version;
    const lacks = offered === void 0 ? api.name : `a version of ${api.name} that this call can use`;
    throw new KafkaError(
      "UNSUPPORTED_VERSION",
      `The broker at ${addressText(this.address)} does not serve ${lacks}.`
    );
  }
  #exchange(api, version, request, { timeoutMs = this.#settings.requestTimeoutMs, heldMs = 0 } = {}) {
    return new Promise((resolve, reject) => {
      const correlationId = this.#write(api, version, request);
      const timer = this.#timer(
        heldMs + timeoutMs,
        `did not answer ${api.name} within ${heldMs + timeoutMs} ms`
      );
      this.#inFlight.push({ correlationId, api, version, dueMs: nowMs() + heldMs, timer, resolve, reject });
    });
  }
  /** Returns the correlation id. */
  #write(api, apiVersion, request, onWritten) {
    if (this.#failure !== void 0) throw this.#failure;
    const correlationId = this.#correlationId = (this.#correlationId + 1) % 2147483647;
    const writer = startFrame();
    encodeRequestHeader(api, { apiVersion, correlationId, clientId: this.#settings.clientId }, writer);
    api.request.encode(apiVersion, request, writer);
    const parts = finishFrame(writer);
    const socket = this.#socket;
    socket.cork();
    parts.forEach((part, index) => socket.write(part, index === parts.length - 1 ? onWritten : void 0));
    socket.uncork();
    return correlationId;
  }
  #receive(count) {
    this.#heardMs = nowMs();
    try {
      for (const frame of this.#frames.received(count)) {
        const due = this.#inFlight[0];
        const reader = new ByteReader(frame);
        if (due === void 0 || decodeResponseHeader(due.api, due.version, reader) !== due.correlationId)
          throw new Error("it belongs to no request");
        const isRefusal = due.api === ApiVersions && frame.readInt16BE(4) === UNSUPPORTED_VERSION;
        const response = due.api.response.decode(isRefusal ? 0 : due.version, reader);
        if (response["throttleTimeMs"] > 0) this.#throttledUntilMs = nowMs() + response["throttleTimeMs"];
        if (due.api !== ApiVersions) this.#hint = "";
        this.#inFlight.shift();
        clearTimeout(due.timer);
        due.resolve(response);
      }
    } catch (error) {
      this.close(this.#lost(`sent a response that cannot be read: ${error.message}.${this.#hint}`));
    }
  }
  /** Closes the connection after `timeoutMs`. Later responses could only come after the late one. */
  #timer(timeoutMs, problem) {
    return setTimeout(
      () => this.close(
        new KafkaError("REQUEST_TIMED_OUT", `The broker at ${addressText(this.address)} ${problem}.`)
      ),
      Math.min(timeoutMs + this.throttledMs, MAX_TIMER_MS)
    );
  }
  #socketError(socket, { code = "", message }, own) {
    const address = addressText(this.address);
    if (code === "ECONNREFUSED")
      return new ConnectionRefused("NETWORK_EXCEPTION", `Nothing listens at ${address}.`);
    if (code === "ENOTFOUND" || code === "EAI_AGAIN")
      return new KafkaError("NETWORK_EXCEPTION", `The host of ${address} has no address in DNS.`);
    if (code.startsWith("ERR_SSL_") || "authorizationError" in socket && socket.authorizationError)
      return tlsFailure(address, code, message, own);
    if (code === "ECONNRESET" || code === "EPIPE")
      return this.#lost(`closed the connection.${withCertificate(this.#hint, own)}`);
    return this.#lost(`cannot be reached: ${message || code}.${this.#hint}`);
  }
  #lost(problem) {
    return new KafkaError("NETWORK_EXCEPTION", `The broker at ${addressText(this.address)} ${problem}`);
  }
  /** Other errors come from the application's login, or from its options for TLS. */
  #asKafkaError(error) {
    if (error instanceof KafkaError) return error;
    const { message } = error;
    return this.#socket === void 0 ? new TlsError(`The settings for TLS cannot be used: ${message}`) : new KafkaError("SASL_AUTHENTICATION_FAILED", message);
  }
};
var ConnectionRefused = class extends KafkaError {
};

// client/silence-watch.ts
var import_promises2 = __toESM(require_promises(), 1);
init_errors();
var OVERDUE_MS = 1e3;
var CHECK_MS = 500;
var LANE = "watch";
var SilenceWatch = class {
  #cluster;
  #ownConnections = /* @__PURE__ */ new WeakSet();
  /** The unanswered questions, by address. */
  #questions = /* @__PURE__ */ new Map();
  /** The broker that has answered the latest question. */
  #witness;
  #turn = 0;
  #timer;
  constructor(cluster) {
    this.#cluster = cluster;
  }
  /** The watch stops by itself when no connection is left. */
  start() {
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref();
  }
  stop() {
    clearInterval(this.#timer);
    this.#timer = void 0;
  }
  #check() {
    if (this.#cluster.connections().length === 0) return this.stop();
    const candidates = this.#overdue().size === 0 ? [] : this.#cluster.candidates();
    if (candidates.length < 2) return;
    const witnesses = this.#witness ? [this.#witness] : this.#someOf(candidates);
    this.#witness = void 0;
    for (const witness of witnesses) void this.#consult(witness);
  }
  /** Several, because the brokers of one machine go silent together. */
  #someOf(candidates) {
    const free = candidates.filter((address) => !this.#questions.has(addressText(address)));
    const first = (this.#turn += 3) % free.length;
    return [...free.slice(first), ...free.slice(0, first)].slice(0, 3);
  }
  async #consult(witness) {
    const brokers = await this.#ask(witness);
    if (brokers.length === 0) return;
    this.#witness = witness;
    const listed2 = new Set(brokers.map(addressText));
    const hasLostOne = this.#cluster.replaceBrokers(brokers).some((former) => !listed2.has(addressText(former)));
    const suspects = [...this.#overdue()].filter(([name]) => !listed2.has(name));
    await Promise.all(
      suspects.map(async ([name, address]) => {
        if (hasLostOne || await this.#isSilent(address)) this.#giveUp(name, witness);
      })
    );
  }
  #isSilent(address) {
    return Promise.race([this.#ask(address).then(() => false), (0, import_promises2.setTimeout)(OVERDUE_MS, true, { ref: false })]);
  }
  #giveUp(name, witness) {
    if (!this.#overdue().has(name)) return;
    this.#cluster.turnTo(witness);
    const reason = new KafkaError(
      "REQUEST_TIMED_OUT",
      `The broker at ${name} does not answer, but ${addressText(witness)} does.`
    );
    for (const connection of this.#cluster.connections())
      if (addressText(connection.address) === name) connection.close(reason);
  }
  #overdue() {
    const late = this.#cluster.connections().filter((one) => one.silentMs > OVERDUE_MS && !this.#ownConnections.has(one));
    return new Map(late.map(({ address }) => [addressText(address), address]));
  }
  /** Resolves with no brokers after a failure. */
  #ask(address) {
    const name = addressText(address);
    const send2 = async () => {
      const connection = this.#cluster.connection(address, LANE);
      this.#ownConnections.add(connection);
      return (await connection.request(Metadata, { topics: [], allowAutoTopicCreation: false })).brokers;
    };
    const question = this.#questions.get(name) ?? send2().catch(() => []).finally(() => this.#questions.delete(name));
    this.#questions.set(name, question);
    return question;
  }
};

// client/cluster.ts
var COORDINATOR_KEY_TYPES = { group: 0, transaction: 1 };
var MAX_BACKOFF_MS = 1e3;
var MAX_TIMER_MS2 = 2 ** 31 - 1;
var MAX_KNOWN_COORDINATORS = 1e4;
var Cluster = class {
  settings;
  #bootstrap;
  #connections = /* @__PURE__ */ new Map();
  #topics = /* @__PURE__ */ new Map();
  #coordinators = /* @__PURE__ */ new Map();
  #calls = /* @__PURE__ */ new Set();
  #silenceWatch = new SilenceWatch({
    connections: () => [...this.#connections.values()].filter(({ isClosed }) => !isClosed),
    candidates: () => this.#candidates(),
    connection: (address, lane) => this.connection(address, lane),
    replaceBrokers: (brokers) => {
      const former = this.#brokers;
      this.#brokers = brokers;
      return former;
    },
    turnTo: (address) => {
      this.#anyAddress = { ...address };
      this.#coordinators.clear();
    }
  });
  #brokers = [];
  /** The broker that gets the requests that any broker can answer, until it fails. */
  #anyAddress;
  #anyFailures = 0;
  #isClosed = false;
  /** Connects only when a call needs it. Throws a RangeError if an option is wrong. */
  constructor(options) {
    this.settings = settingsOf(options);
    this.#bootstrap = this.settings.bootstrap.map(parseAddress);
    this.#anyAddress = this.#bootstrap[0];
  }
  /** The brokers of the latest metadata. */
  get brokers() {
    return this.#brokers;
  }
  /** The latest metadata of a topic, if a call has asked for it. Look at its `errorCode` first. */
  topic(name) {
    return this.#topics.get(name);
  }
  /** The leader by the latest metadata, if there is one. */
  leaderOf({ topic, partition }) {
    const leaderId = this.#topics.get(topic)?.partitions[partition]?.leaderId;
    return this.#brokers.find(({ nodeId }) => nodeId === leaderId);
  }
  /** Asks one broker for the brokers and these topics (null: all), and remembers the answer. It tries once. */
  async refresh(topics, { create = false } = {}) {
    const metadata = checked(
      await this.requestAny(Metadata, {
        topics: topics?.map((name) => ({ name })) ?? null,
        allowAutoTopicCreation: create
      })
    );
    if (metadata.brokers.length === 0) {
      this.#passOver(this.#anyAddress);
      throw new KafkaError("LEADER_NOT_AVAILABLE", "The cluster lists no brokers yet.");
    }
    this.#brokers = metadata.brokers;
    if (topics === null) this.#topics.clear();
    for (const topic of metadata.topics) {
      topic.partitions.sort((a, b) => a.partitionIndex - b.partitionIndex);
      if (topic.name !== null) this.#topics.set(topic.name, topic);
    }
    return metadata;
  }
  /** Like `refresh`, with retries. A topic that does not exist has an `errorCode`. */
  metadata(topics, options) {
    return this.retry("Metadata", () => this.refresh(topics), options);
  }
  /**
   * Returns the connection to a broker, and makes a new one if the last has failed. A broker answers the requests of one
   * connection in order, so requests that wait there (Fetch, JoinGroup) need a `lane` of their own.
   */
  connection(address, lane = "") {
    if (this.#isClosed) throw new ClosedError();
    const key = `${addressText(address)} ${lane}`;
    let connection = this.#connections.get(key);
    if (connection === void 0 || connection.isClosed) {
      for (const [other, { isClosed }] of this.#connections) if (isClosed) this.#connections.delete(other);
      connection = new Connection({ host: address.host, port: address.port }, this.settings);
      this.#connections.set(key, connection);
      this.#silenceWatch.start();
    }
    return connection;
  }
  /** Returns the shared connection to the broker with this id. It asks for the brokers again if that connection is not open. */
  async broker(nodeId) {
    const find = () => this.#brokers.find((broker2) => broker2.nodeId === nodeId);
    const known = find();
    if (known === void 0 || this.#connections.get(`${addressText(known)} `)?.isClosed)
      await this.refresh([]);
    const broker = find();
    if (broker === void 0)
      throw new KafkaError("NETWORK_EXCEPTION", `The cluster has no running broker ${nodeId}.`);
    return this.connection(broker);
  }
  /** Returns the shared connection to the broker that the cluster names as its controller now. */
  async controller() {
    const { controllerId } = await this.refresh([]);
    if (controllerId < 0) throw new KafkaError("NOT_CONTROLLER", "The cluster has no controller.");
    return this.broker(controllerId);
  }
  /** Sends a request that any broker can answer. It tries once. After a failure, the next request goes to another broker. */
  async requestAny(api, body, options) {
    const address = this.#anyAddress;
    const connection = this.connection(address);
    try {
      return await connection.request(api, body, options);
    } catch (error) {
      if (connection.isClosed) this.#passOver(address);
      throw error;
    }
  }
  /**
   * Runs `use` with the address of the coordinator of a group or a transactional id. It tries once. If `use` throws a
   * retriable error, such as NOT_COORDINATOR, the next call looks for the coordinator again.
   */
  async withCoordinator(kind, key, use) {
    const name = `${kind} ${key}`;
    try {
      const address = this.#coordinators.get(name) ?? await this.#findCoordinator(kind, key);
      if (this.#coordinators.size >= MAX_KNOWN_COORDINATORS) this.#coordinators.clear();
      this.#coordinators.set(name, address);
      return await use(address);
    } catch (error) {
      if (error instanceof KafkaError && error.retriable) this.#coordinators.delete(name);
      throw error;
    }
  }
  /**
   * Repeats `attempt` while it throws retriable errors. When the time is up, the call fails with REQUEST_TIMED_OUT, which
   * names `what` and the last error. An attempt that is under way then ends by its own timeout.
   */
  async retry(what, attempt, options = {}) {
    const { signal, timeoutMs = this.settings.callTimeoutMs } = options;
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers();
    let last;
    let pause;
    const tryNow = async (backoffMs2) => {
      try {
        resolve(await attempt());
      } catch (error) {
        if (!(error instanceof KafkaError && error.retriable && this.#calls.has(reject))) return reject(error);
        last = error;
        this.settings.onRetry?.(error);
        const next = Math.min(2 * backoffMs2 + 1, MAX_BACKOFF_MS);
        pause = setTimeout(() => void tryNow(next), backoffMs2 * (0.8 + 0.4 * Math.random()));
      }
    };
    const giveUp = () => {
      const why = last === void 0 ? "" : ` ${last.detail ?? `The last error was ${last.error}.`}`;
      reject(new KafkaError("REQUEST_TIMED_OUT", `${what} did not succeed within ${timeoutMs} ms.${why}`));
    };
    const timer = setTimeout(giveUp, Math.min(timeoutMs, MAX_TIMER_MS2));
    const abort = () => reject(signal.reason);
    signal?.addEventListener("abort", abort);
    this.#calls.add(reject);
    void tryNow(this.settings.retryBackoffMs);
    try {
      return await promise;
    } finally {
      this.#calls.delete(reject);
      signal?.removeEventListener("abort", abort);
      clearTimeout(timer);
      clearTimeout(pause);
    }
  }
  /** Closes all connections. Calls that are under way fail. Close producers and consumers first. */
  close() {
    this.#isClosed = true;
    this.#silenceWatch.stop();
    for (const reject of this.#calls) reject(new ClosedError());
    for (const connection of this.#connections.values()) connection.close();
  }
  /** The bootstrap addresses stay among the candidates, because all known brokers may have moved (KIP-899). */
  #candidates() {
    const all = [...this.#bootstrap, ...this.#brokers];
    return [...new Map(all.map((address) => [addressText(address), address])).values()];
  }
  #passOver(failed) {
    if (failed !== this.#anyAddress) return;
    const candidates = this.#candidates();
    this.#anyFailures += 1;
    this.#anyAddress = { ...candidates[this.#anyFailures % candidates.length] };
  }
  async #findCoordinator(kind, key) {
    const keyType = COORDINATOR_KEY_TYPES[kind];
    const response = await this.requestAny(FindCoordinator, { key, keyType, coordinatorKeys: [key] });
    const { host, port } = checked(response.coordinators[0] ?? response);
    return { host, port };
  }
};
function checkCluster(cluster, call2) {
  if (typeof cluster?.retry !== "function")
    throw new TypeError(
      `The first argument must be a Cluster. Write ${call2}(new Cluster({ bootstrap }), options).`
    );
}

// client/api.ts
init_properties2();

// client/properties-file.ts
var import_node_fs2 = __toESM(require_node_fs(), 1);
var import_node_path2 = __toESM(require_node_path(), 1);
init_config_error();
init_config_providers();
init_properties_file();
init_text_file();
init_properties2();
function readClientProperties(file, environment = process.env) {
  const name = typeof file === "string" ? import_node_path2.default.resolve(file) : String(file);
  const entries = /* @__PURE__ */ new Map();
  for (const [key, value] of parseProperties(textOf2(file, name))) entries.set(key, { value });
  if (entries.has("config.providers")) resolveReferences(entries, environment);
  for (const [key, { problem }] of entries)
    if (problem !== void 0)
      throw new ConfigError(`The value of ${key} in ${name} cannot be resolved: ${problem}`);
  return new ClientProperties(Array.from(entries, ([key, { value }]) => [key, value]));
}
function textOf2(file, name) {
  try {
    return decodeText((0, import_node_fs2.readFileSync)(file), name, parsePropertyLines);
  } catch (cause) {
    const { code, message } = cause;
    const why = code === "ENOENT" ? "does not exist. To write it: brokerkit connect --output FILE" : `cannot be read: ${message}`;
    throw new ConfigError(`The file of client settings ${name} ${why}`, { cause });
  }
}

// client/producer/producer.ts
init_errors();

// client/producer/accumulator.ts
init_errors();

// common/protocol/compression.ts
var import_promises7 = __toESM(require_promises(), 1);
var import_node_util4 = __toESM(require_node_util(), 1);
var import_node_zlib2 = __toESM(require_node_zlib(), 1);

// common/protocol/compression/gzip-member.ts
var import_node_zlib = __toESM(require_node_zlib(), 1);
init_errors();
var MAGIC = 2067208;
var PLAIN_HEADER = Buffer.from([31, 139, 8, 0, 0, 0, 0, 0, 0, 255]);
var TRAILER_BYTES = 8;
var HEADER_CHECKSUM = 2;
var EXTRA = 4;
var NAME = 8;
var COMMENT = 16;
var MAX_MEMBERS = 16;
function* plainMembers(bytes) {
  const members = [];
  for (let rest = afterHeader(bytes); rest !== void 0; ) {
    if (members.length === MAX_MEMBERS)
      throw new KafkaError(
        "MESSAGE_TOO_LARGE",
        `the irregular gzip data has more than ${MAX_MEMBERS} members`
      );
    const end = (yield rest) + TRAILER_BYTES;
    members.push(rest.subarray(0, end));
    rest = afterHeader(rest.subarray(end));
  }
  return members.length === 0 ? bytes : Buffer.concat(members.flatMap((member) => [PLAIN_HEADER, member]));
}
function afterHeader(bytes) {
  let end = PLAIN_HEADER.length;
  if (bytes.length < end || bytes.readUIntBE(0, 3) !== MAGIC) return void 0;
  const has = (flag) => (bytes[3] & flag) !== 0;
  const uint16 = () => (bytes[end] ?? 0) + 256 * (bytes[end + 1] ?? 0);
  if (has(EXTRA)) end += 2 + uint16();
  for (const text of [NAME, COMMENT]) if (has(text)) end = bytes.indexOf(0, end) + 1 || bytes.length + 1;
  if (has(HEADER_CHECKSUM)) {
    if (import_node_zlib.default.crc32 !== void 0 && import_node_zlib.default.crc32(bytes.subarray(0, end)) % 65536 !== uint16())
      return void 0;
    end += 2;
  }
  return end > bytes.length ? void 0 : bytes.subarray(end);
}

// common/protocol/compression/lz4-frame.ts
init_errors();

// common/protocol/compression/cursor.ts
init_errors();
function targetOf(size, room) {
  return room !== void 0 && size <= room.length ? room.subarray(0, size) : Buffer.allocUnsafe(size);
}
function readByte(cursor2) {
  if (cursor2.position >= cursor2.end) throw damaged(cursor2, "ends in the middle of an element");
  return cursor2.source[cursor2.position++];
}
function copyLiteral(cursor2, size) {
  const { source, position, target, written } = cursor2;
  if (size > cursor2.end - position)
    throw damaged(cursor2, `has a literal of ${size} bytes that runs past its end`);
  if (size > target.length - written) throw cursor2.tooMuch();
  if (size > 24) source.copy(target, written, position, position + size);
  else for (let index = 0; index < size; index++) target[written + index] = source[position + index];
  cursor2.position = position + size;
  cursor2.written = written + size;
}
function copyMatch(cursor2, distance, size) {
  const { target, written, blockStart = 0 } = cursor2;
  if (distance === 0 || distance > written - blockStart) {
    throw damaged(cursor2, `refers to ${distance} bytes before its byte ${written - blockStart}`);
  }
  if (size > target.length - written) throw cursor2.tooMuch();
  if (size > 48 && distance >= size) target.copyWithin(written, written - distance, written - distance + size);
  else if (size > 48 && distance === 1) target.fill(target[written - 1], written, written + size);
  else if (size > 256) target.fill(target.subarray(written - distance, written), written, written + size);
  else for (let index = written; index < written + size; index++) target[index] = target[index - distance];
  cursor2.written = written + size;
}
function damaged(cursor2, what) {
  return new KafkaError("CORRUPT_MESSAGE", `the compressed block ${what} (at byte ${cursor2.position})`);
}
var SHORT_BYTES = 80;
function viewOf({ buffer, byteOffset, length }) {
  return new DataView(buffer, byteOffset, length);
}
function copyWords(source, from, target, to, size) {
  let index = 0;
  do {
    target.setInt32(to + index, source.getInt32(from + index, true), true);
    target.setInt32(to + index + 4, source.getInt32(from + index + 4, true), true);
    index += 8;
  } while (index < size);
}

// common/protocol/compression/lz4-block.ts
var MIN_MATCH = 4;
var LAST_LITERALS = 5;
var LAST_MATCH_START = 12;
var MAX_DISTANCE = 65535;
var LARGEST_BLOCK_BYTES = 4 * 1024 * 1024;
var HASH_BITS = 14;
function decodeBlock(cursor2, pauseAt = cursor2.target.length) {
  while (cursor2.position < cursor2.end) {
    decodeShortSequences(cursor2, pauseAt);
    if (cursor2.written > pauseAt) return false;
    const token = readByte(cursor2);
    const literals = readLength2(cursor2, token >>> 4);
    if (literals > 0) copyLiteral(cursor2, literals);
    if (cursor2.position === cursor2.end) return true;
    const low = readByte(cursor2);
    const distance = low | readByte(cursor2) << 8;
    copyMatch(cursor2, distance, readLength2(cursor2, token & 15) + MIN_MATCH);
  }
  throw damaged(cursor2, "ends with a match");
}
function decodeShortSequences(cursor2, pauseAt) {
  const source = cursor2.sourceView ??= viewOf(cursor2.source);
  const target = cursor2.targetView ??= viewOf(cursor2.target);
  const lastPosition = cursor2.end - SHORT_BYTES;
  const lastWritten = Math.min(pauseAt, cursor2.target.length - 2 * SHORT_BYTES);
  const { blockStart = 0 } = cursor2;
  let { position, written } = cursor2;
  while (position < lastPosition && written < lastWritten) {
    const token = source.getUint8(position);
    let next = position + 1;
    let literals = token >>> 4;
    if (literals === 15) literals += source.getUint8(next++);
    if (literals > 64) break;
    copyWords(source, next, target, written, literals);
    const distance = source.getUint16(next + literals, true);
    next += literals + 2;
    let size = (token & 15) + MIN_MATCH;
    if (size === 15 + MIN_MATCH) size += source.getUint8(next++);
    const matchAt = written + literals;
    if (size > 64 || distance < 4 || distance > matchAt - blockStart) break;
    copyWords(target, matchAt - distance, target, matchAt, size);
    position = next;
    written = matchAt + size;
  }
  cursor2.position = position;
  cursor2.written = written;
}
function readLength2(cursor2, nibble) {
  if (nibble < 15) return nibble;
  let length = nibble;
  for (; ; ) {
    const byte = readByte(cursor2);
    length += byte;
    if (length > LARGEST_BLOCK_BYTES) throw damaged(cursor2, "has a sequence that is longer than any block");
    if (byte < 255) return length;
  }
}
function maxBlockBytes(size) {
  return size + Math.floor(size / 255) + 16;
}
var MatchFinder = class {
  /** The last position with each hash, relative to the block; -1 for none. */
  #heads = new Int32Array(1 << HASH_BITS);
  /** For each position, the previous position with the same hash. Only used if more than one candidate is tried. */
  #previous = new Int32Array(MAX_DISTANCE + 1);
  #attempts;
  distance = 0;
  length = 0;
  /** `attempts`: how many candidates are tried at each position. */
  constructor(attempts) {
    this.#attempts = attempts;
  }
  get isThorough() {
    return this.#attempts > 1;
  }
  reset() {
    this.#heads.fill(-1);
  }
  /**
   * Remembers `position`, and looks for the longest match there that ends at `limit` or earlier. Sets `length` (0 for
   * none) and `distance`.
   */
  find(source, start, position, limit) {
    const word = wordAt(source, position);
    const slot = hash2(word);
    let candidate = this.#heads[slot];
    this.#heads[slot] = position - start;
    if (this.#attempts > 1) this.#previous[position - start] = candidate;
    this.length = 0;
    for (let left = this.#attempts; candidate >= 0 && left > 0; left--) {
      const earlier = start + candidate;
      if (wordAt(source, earlier) === word) {
        let end = position + MIN_MATCH;
        while (end < limit && source[end] === source[end - position + earlier]) end++;
        if (end - position > this.length) {
          this.length = end - position;
          this.distance = position - earlier;
          if (end === limit) return;
        }
      }
      candidate = this.#attempts > 1 ? this.#previous[candidate] : -1;
    }
  }
  /** Remembers a position without looking for a match. */
  remember(source, start, position) {
    const slot = hash2(wordAt(source, position));
    this.#previous[position - start] = this.#heads[slot];
    this.#heads[slot] = position - start;
  }
};
function wordAt(source, at) {
  return source[at] | source[at + 1] << 8 | source[at + 2] << 16 | source[at + 3] << 24;
}
function hash2(word) {
  return Math.imul(word, -1640531535) >>> 32 - HASH_BITS;
}
function encodeBlock(source, start, end, target, at, finder) {
  finder.reset();
  const lastMatchStart = end - LAST_MATCH_START;
  const matchLimit = end - LAST_LITERALS;
  let anchor = start;
  let position = start;
  let written = at;
  while (position <= lastMatchStart) {
    finder.find(source, start, position, matchLimit);
    if (finder.length === 0) {
      position += finder.isThorough ? 1 : 1 + (position - anchor >>> 6);
      continue;
    }
    written = writeSequence(source, anchor, position, target, written, finder);
    const next = position + finder.length;
    if (finder.isThorough) {
      for (let inside = position + 1; inside < next && inside <= lastMatchStart; inside++) {
        finder.remember(source, start, inside);
      }
    }
    position = next;
    anchor = next;
  }
  written = writeLiterals(source, anchor, end, target, written, 0);
  return written;
}
function writeSequence(source, anchor, position, target, at, match) {
  const extra = match.length - MIN_MATCH;
  let written = writeLiterals(source, anchor, position, target, at, Math.min(extra, 15));
  target[written++] = match.distance & 255;
  target[written++] = match.distance >>> 8;
  return extra < 15 ? written : writeLength2(target, written, extra - 15);
}
function writeLiterals(source, start, end, target, at, matchNibble) {
  const size = end - start;
  let written = at;
  target[written++] = Math.min(size, 15) << 4 | matchNibble;
  if (size >= 15) written = writeLength2(target, written, size - 15);
  if (size > 24) source.copy(target, written, start, end);
  else for (let index = 0; index < size; index++) target[written + index] = source[start + index];
  return written + size;
}
function writeLength2(target, at, rest) {
  let written = at;
  let left = rest;
  for (; left >= 255; left -= 255) target[written++] = 255;
  target[written++] = left;
  return written;
}

// common/protocol/compression/output-bound.ts
init_errors();
var OutputBoundError = class extends KafkaError {
  constructor(maxBytes) {
    super("MESSAGE_TOO_LARGE", `the compressed records hold more than ${maxBytes} bytes`);
  }
};

// common/protocol/compression/lz4-frame.ts
var MAGIC2 = 407708164;
var VERSION_MASK = 192;
var VERSION = 64;
var BLOCK_CHECKSUMS = 16;
var CONTENT_SIZE = 8;
var DICTIONARY = 1;
var STORED = 2147483648;
var STEP_BLOCKS = 1024;
var BLOCK_BYTES2 = 64 * 1024;
var HEADER = Buffer.from([4, 34, 77, 24, 96, 64, 130]);
var FAST_LEVEL = 9;
var MAX_ATTEMPTS = 128;
function* encodeFrame(bytes, level = FAST_LEVEL) {
  const finder = new MatchFinder(level === FAST_LEVEL ? 1 : Math.min(2 ** (level - 1), MAX_ATTEMPTS) + 1);
  const blocks = Math.ceil(bytes.length / BLOCK_BYTES2);
  const target = Buffer.allocUnsafe(
    HEADER.length + bytes.length + (blocks + 1) * (4 + maxBlockBytes(0)) + 512
  );
  let written = HEADER.copy(target);
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES2) {
    if (start > 0) yield;
    const end = Math.min(start + BLOCK_BYTES2, bytes.length);
    const size = encodeBlock(bytes, start, end, target, written + 4, finder) - written - 4;
    const isSmaller = size < end - start;
    target.writeUInt32LE(isSmaller ? size : end - start + STORED, written);
    if (!isSmaller) bytes.copy(target, written + 4, start, end);
    written += 4 + Math.min(size, end - start);
  }
  target.writeUInt32LE(0, written);
  return target.subarray(0, written + 4);
}
function* decodeFrame(bytes, maxBytes, room) {
  const header = readHeader(bytes);
  const bound = yield* outputBound(bytes, header);
  const target = targetOf(Math.min(bound, maxBytes), room);
  const tooMuch = () => bound > maxBytes ? new OutputBoundError(maxBytes) : corrupt("has a block that is larger than its header allows");
  const cursor2 = { source: bytes, position: 0, end: 0, target, written: 0, tooMuch };
  let pauseAt = BLOCK_BYTES2;
  for (const block = new Blocks(bytes, header); block.next(); ) {
    cursor2.position = block.start;
    cursor2.end = block.start + block.sizeBytes;
    if (block.isStored) copyLiteral(cursor2, block.sizeBytes);
    else while (!decodeBlock(cursor2, cursor2.written + BLOCK_BYTES2)) yield;
    if (cursor2.written < pauseAt && block.count % STEP_BLOCKS !== 0) continue;
    pauseAt = cursor2.written + BLOCK_BYTES2;
    yield;
  }
  return target.subarray(0, cursor2.written);
}
function* outputBound(bytes, header) {
  let bound = 0;
  for (const block = new Blocks(bytes, header); block.next(); ) {
    bound += block.isStored ? block.sizeBytes : Math.min(header.maxBlockBytes, block.sizeBytes * 255);
    if (block.count % STEP_BLOCKS === 0) yield;
  }
  return bound;
}
function readHeader(bytes) {
  if (bytes.length < HEADER.length || bytes.readUInt32LE(0) !== MAGIC2)
    throw corrupt("does not begin with the magic number");
  const flags = bytes[4];
  if ((flags & VERSION_MASK) !== VERSION) throw corrupt(`has the version ${flags >>> 6}; only 1 exists`);
  if ((flags & DICTIONARY) !== 0) throw corrupt("needs a dictionary");
  const code = bytes[5] >>> 4 & 7;
  if (code < 4) throw corrupt(`has the block size ${code}; valid sizes are 4 to 7`);
  return {
    hasBlockChecksums: (flags & BLOCK_CHECKSUMS) !== 0,
    maxBlockBytes: 1 << 2 * code + 8,
    sizeBytes: HEADER.length + ((flags & CONTENT_SIZE) === 0 ? 0 : 8)
  };
}
var Blocks = class {
  #bytes;
  #header;
  #position;
  count = 0;
  start = 0;
  sizeBytes = 0;
  isStored = false;
  constructor(bytes, header) {
    this.#bytes = bytes;
    this.#header = header;
    this.#position = header.sizeBytes;
  }
  /** Moves to the next block. Returns false at the end mark. */
  next() {
    const position = this.#position;
    const left = this.#bytes.length - position - 4;
    if (left < 0) throw corrupt("has no end mark");
    const word = this.#bytes.readInt32LE(position);
    const sizeBytes = word & ~STORED;
    if (word === 0 || sizeBytes === 0 && left < 4) return false;
    if (sizeBytes > this.#header.maxBlockBytes)
      throw corrupt(`has a block of ${sizeBytes} bytes at byte ${position}`);
    if (sizeBytes > left) throw corrupt(`ends inside its block at byte ${position}`);
    this.count += 1;
    this.start = position + 4;
    this.sizeBytes = sizeBytes;
    this.isStored = word < 0;
    this.#position = this.start + sizeBytes + (this.#header.hasBlockChecksums ? 4 : 0);
    return true;
  }
};
function corrupt(what) {
  return new KafkaError("CORRUPT_MESSAGE", `the LZ4 frame ${what}`);
}

// common/protocol/compression/snappy.ts
init_errors();

// common/protocol/compression/snappy-encoder.ts
var HASH_BITS2 = 14;
var MIN_MATCH2 = 4;
var MARGIN = 15;
var heads = new Uint16Array(1 << HASH_BITS2);
function maxSnappyBlockBytes(size) {
  return 32 + size + Math.ceil(size / 6);
}
function encodeSnappyBlock(source, start, end, target, at) {
  heads.fill(0);
  let written = writeLength3(target, at, end - start);
  let anchor = start;
  let position = start + 1;
  while (position < end - MARGIN) {
    const word = wordAt2(source, position);
    const slot = Math.imul(word, 506832829) >>> 32 - HASH_BITS2;
    const candidate = start + heads[slot];
    heads[slot] = position - start;
    if (wordAt2(source, candidate) !== word) {
      position += 1 + (position - anchor >>> 6);
      continue;
    }
    let matchEnd = position + MIN_MATCH2;
    const distance = position - candidate;
    while (matchEnd < end && source[matchEnd] === source[matchEnd - distance]) matchEnd++;
    written = writeLiteral(source, anchor, position, target, written);
    written = writeCopies(distance, matchEnd - position, target, written);
    position = matchEnd;
    anchor = matchEnd;
  }
  return writeLiteral(source, anchor, end, target, written);
}
function wordAt2(source, at) {
  return source[at] | source[at + 1] << 8 | source[at + 2] << 16 | source[at + 3] << 24;
}
function writeLength3(target, at, value) {
  let written = at;
  let rest = value;
  for (; rest >= 128; rest >>>= 7) target[written++] = rest & 127 | 128;
  target[written++] = rest;
  return written;
}
function writeLiteral(source, start, end, target, at) {
  const size = end - start;
  if (size === 0) return at;
  let written = at;
  if (size <= 60) target[written++] = size - 1 << 2;
  else if (size <= 256) {
    target[written++] = 60 << 2;
    target[written++] = size - 1;
  } else {
    target[written++] = 61 << 2;
    target[written++] = size - 1 & 255;
    target[written++] = size - 1 >>> 8;
  }
  if (size > 24) source.copy(target, written, start, end);
  else for (let index = 0; index < size; index++) target[written + index] = source[start + index];
  return written + size;
}
function writeCopies(distance, length, target, at) {
  let written = at;
  let left = length;
  while (left > 64) {
    const size = left >= 68 ? 64 : 60;
    written = writeLongCopy(distance, size, target, written);
    left -= size;
  }
  if (left >= 12 || distance >= 2048) return writeLongCopy(distance, left, target, written);
  target[written++] = distance >>> 8 << 5 | left - 4 << 2 | 1;
  target[written++] = distance & 255;
  return written;
}
function writeLongCopy(distance, length, target, at) {
  target[at] = length - 1 << 2 | 2;
  target[at + 1] = distance & 255;
  target[at + 2] = distance >>> 8;
  return at + 3;
}

// common/protocol/compression/snappy.ts
var FRAME_MAGIC = Buffer.from([130, 83, 78, 65, 80, 80, 89, 0]);
var FRAME_HEADER = Buffer.concat([FRAME_MAGIC, Buffer.from([0, 0, 0, 1, 0, 0, 0, 1])]);
var CHUNK_BYTES = 32 * 1024;
var STEP_BYTES = 1024 * 1024;
var STEP_BLOCKS2 = 1024;
var MAX_EXPANSION = 64 / 2;
function* decodeSnappy(bytes, maxBytes, room) {
  const [first, blockAt] = isFramed(bytes) ? [FRAME_HEADER.length, framedBlock] : [0, bareBlock];
  let size = 0;
  for (let position = first, blocks = 1; position === 0 || position < bytes.length; blocks += 1) {
    const { end, outputBytes } = blockAt(bytes, position);
    size += outputBytes;
    position = end;
    if (blocks % STEP_BLOCKS2 === 0) yield;
  }
  if (size > maxBytes) throw new OutputBoundError(maxBytes);
  let announced = 0;
  const tooMuch = () => corrupt2(`expands to more than the ${announced} bytes that it declares`);
  const target = targetOf(size, room);
  const cursor2 = {
    source: bytes,
    position: first,
    end: first,
    target,
    written: 0,
    blockStart: 0,
    tooMuch
  };
  let pauseAt = STEP_BYTES;
  for (let blocks = 1; cursor2.end < bytes.length; blocks += 1) {
    const { start, end, outputBytes } = blockAt(bytes, cursor2.end);
    announced = outputBytes;
    cursor2.position = start;
    cursor2.end = end;
    cursor2.blockStart = cursor2.written;
    do {
      decodeElements(cursor2, pauseAt);
      if (cursor2.written < pauseAt && blocks % STEP_BLOCKS2 !== 0) continue;
      pauseAt = cursor2.written + STEP_BYTES;
      yield;
    } while (cursor2.position < end);
    const written = cursor2.written - cursor2.blockStart;
    if (written > announced) throw tooMuch();
    if (written < announced) throw corrupt2(`ends after ${written} of ${announced} bytes`);
  }
  return target;
}
function isFramed(bytes, position = 0) {
  if (bytes.length < position + FRAME_HEADER.length) return false;
  for (let index = 0; index < FRAME_MAGIC.length; index++) {
    if (bytes[position + index] !== FRAME_MAGIC[index]) return false;
  }
  return true;
}
function nothingUpTo(end) {
  return { start: end, end, outputBytes: 0 };
}
function bareBlock(bytes, position) {
  return readBlock(bytes, position, bytes.length);
}
function framedBlock(bytes, position) {
  const start = position + 4;
  if (start > bytes.length) return nothingUpTo(bytes.length);
  const size = bytes.readInt32BE(position);
  if (size < 0 && isFramed(bytes, position)) return nothingUpTo(position + FRAME_HEADER.length);
  if (size < 0 || size > bytes.length - start)
    throw corrupt2(
      `has a block of ${size} bytes at byte ${position}, of which ${bytes.length - start} are there`
    );
  return readBlock(bytes, start, start + size);
}
function readBlock(bytes, start, end) {
  let outputBytes = 0;
  for (let position = start, factor = 1; position < end && factor <= 2 ** 28; factor *= 128) {
    const byte = bytes[position++];
    outputBytes += (byte & 127) * factor;
    if (byte >= 128) continue;
    const elementBytes = end - position;
    if (outputBytes > elementBytes * MAX_EXPANSION) {
      throw corrupt2(`declares ${outputBytes} bytes, more than ${elementBytes} can expand to`);
    }
    return { start: position, end, outputBytes };
  }
  throw corrupt2("does not begin with a length");
}
function decodeElements(cursor2, pauseAt) {
  while (cursor2.position < cursor2.end && cursor2.written < pauseAt) {
    decodeShortElements(cursor2, pauseAt);
    const tag = readByte(cursor2);
    const high = tag >>> 2;
    switch (tag & 3) {
      case 0:
        copyLiteral(cursor2, 1 + (high < 60 ? high : readNumber(cursor2, high - 59)));
        break;
      case 1:
        copyMatch(cursor2, tag >>> 5 << 8 | readByte(cursor2), 4 + (high & 7));
        break;
      default:
        copyMatch(cursor2, readNumber(cursor2, (tag & 3) === 2 ? 2 : 4), 1 + high);
    }
  }
}
function decodeShortElements(cursor2, pauseAt) {
  const source = cursor2.sourceView ??= viewOf(cursor2.source);
  const target = cursor2.targetView ??= viewOf(cursor2.target);
  const lastPosition = cursor2.end - SHORT_BYTES;
  const lastWritten = Math.min(pauseAt, cursor2.target.length - SHORT_BYTES);
  const { blockStart = 0 } = cursor2;
  let { position, written } = cursor2;
  while (position < lastPosition && written < lastWritten) {
    const tag = source.getUint8(position);
    const kind = tag & 3;
    const size = kind === 1 ? 4 + (tag >>> 2 & 7) : 1 + (tag >>> 2);
    if (kind === 0) {
      if (size > 60) break;
      copyWords(source, position + 1, target, written, size);
      position += 1 + size;
    } else {
      const next = source.getUint16(position + 1, true);
      const distance = kind === 1 ? tag >>> 5 << 8 | next & 255 : next;
      if (kind === 3 || distance < 4 || distance > written - blockStart) break;
      copyWords(target, written - distance, target, written, size);
      position += 1 + kind;
    }
    written += size;
  }
  cursor2.position = position;
  cursor2.written = written;
}
function readNumber(cursor2, bytes) {
  let value = 0;
  for (let index = 0, factor = 1; index < bytes; index++, factor *= 256) value += readByte(cursor2) * factor;
  return value;
}
function* encodeSnappy(bytes) {
  const chunks = Math.ceil(bytes.length / CHUNK_BYTES);
  const target = Buffer.allocUnsafe(FRAME_HEADER.length + chunks * (4 + maxSnappyBlockBytes(CHUNK_BYTES)));
  let written = FRAME_HEADER.copy(target);
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    if (start > 0) yield;
    const end = encodeSnappyBlock(
      bytes,
      start,
      Math.min(start + CHUNK_BYTES, bytes.length),
      target,
      written + 4
    );
    target.writeInt32BE(end - written - 4, written);
    written = end;
  }
  return target.subarray(0, written);
}
function corrupt2(what) {
  return new KafkaError("CORRUPT_MESSAGE", `the Snappy data ${what}`);
}

// common/protocol/compression/zstd-frame.ts
var MAGIC_BYTES = 4;
var SKIPPABLE_MAGIC = 25481893;
var BLOCK_HEADER_BYTES = 3;
var REPEATED_BYTE = 1;
function hasWholeFrame(bytes) {
  if (bytes.length < 2 * MAGIC_BYTES) return false;
  if (bytes.readUInt32LE(0) >>> 4 === SKIPPABLE_MAGIC) return 8 + bytes.readUInt32LE(4) <= bytes.length;
  const flags = bytes[MAGIC_BYTES];
  const isSingleSegment = (flags & 32) !== 0;
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][flags >> 6];
  let end = MAGIC_BYTES + (isSingleSegment ? 1 : 2) + [0, 1, 2, 4][flags & 3] + sizeBytes;
  while (end + BLOCK_HEADER_BYTES <= bytes.length) {
    const header = bytes.readUIntLE(end, BLOCK_HEADER_BYTES);
    end += BLOCK_HEADER_BYTES + ((header >> 1 & 3) === REPEATED_BYTE ? 1 : header >> 3);
    const checksumBytes = flags & 4;
    if ((header & 1) === 1) return end + checksumBytes <= bytes.length;
  }
  return false;
}

// common/protocol/compression.ts
init_errors();
init_steps();
var CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
var COMPRESSION_LEVELS = {
  gzip: { min: 1, max: 9, default: import_node_zlib2.default.constants.Z_DEFAULT_COMPRESSION },
  lz4: { min: 1, max: 17, default: 9 },
  zstd: { min: -131072, max: 22, default: 3 }
};
var CHUNK_BYTES2 = 64 * 1024;
var LARGE_CHUNK_BYTES = 1024 * 1024;
var COPIED_AT_ONCE_BYTES = 4 * 1024 * 1024;
var gzipOptions = (level = COMPRESSION_LEVELS.gzip.default) => ({ level });
var zstdOptions = (level = COMPRESSION_LEVELS.zstd.default) => ({
  params: { [import_node_zlib2.default.constants.ZSTD_c_compressionLevel]: level }
});
var zstdEnding = (bytes) => hasWholeFrame(bytes) ? import_node_zlib2.default.constants.ZSTD_e_flush : import_node_zlib2.default.constants.ZSTD_e_end;
var gzip = (0, import_node_util4.promisify)(import_node_zlib2.default.gzip);
var IMPLEMENTATIONS = {
  none: {
    compress: (bytes) => bytes,
    compressInBackground: (bytes) => Promise.resolve(bytes),
    decompress: (bytes) => bytes,
    decompressInBackground: (bytes) => Promise.resolve(bytes)
  },
  gzip: {
    compress: (bytes, level) => import_node_zlib2.default.gzipSync(bytes, gzipOptions(level)),
    compressInBackground: (bytes, level) => gzip(bytes, gzipOptions(level)),
    decompress: gunzip,
    decompressInBackground: gunzipInBackground
  },
  snappy: {
    compress: (bytes) => atOnce(encodeSnappy(bytes)),
    compressInBackground: (bytes) => inPortions(encodeSnappy(bytes)),
    decompress: (bytes, maxBytes, room) => atOnce(decodeSnappy(bytes, maxBytes, room)),
    decompressInBackground: (bytes, maxBytes) => inPortions(decodeSnappy(bytes, maxBytes))
  },
  lz4: {
    compress: (bytes, level) => atOnce(encodeFrame(bytes, level)),
    compressInBackground: (bytes, level) => inPortions(encodeFrame(bytes, level)),
    decompress: unlz4,
    decompressInBackground: (bytes, maxBytes) => inPortions(decodeFrame(bytes, maxBytes))
  },
  zstd: {
    compress: (bytes, level) => import_node_zlib2.default.zstdCompressSync(bytes, zstdOptions(level)),
    compressInBackground: (bytes, level) => (0, import_node_util4.promisify)(import_node_zlib2.default.zstdCompress)(bytes, zstdOptions(level)),
    decompress: unzstd,
    decompressInBackground: unzstdInBackground
  }
};
function compress(codec, bytes, level) {
  return IMPLEMENTATIONS[codec].compress(bytes, level);
}
function compressInBackground(codec, bytes, level) {
  return IMPLEMENTATIONS[codec].compressInBackground(bytes, level);
}
function decompress(codec, bytes, maxBytes, room) {
  try {
    return checkBound(IMPLEMENTATIONS[codec].decompress(bytes, maxBytes, room), maxBytes);
  } catch (error) {
    throw asKafkaError(error, codec, maxBytes);
  }
}
function checkBound(plain, maxBytes) {
  if (plain.length > maxBytes) throw new OutputBoundError(maxBytes);
  return plain;
}
function asKafkaError(error, codec, maxBytes) {
  if (error instanceof KafkaError) return error;
  const { code, message } = error;
  if (code === "ERR_BUFFER_TOO_LARGE") return new OutputBoundError(maxBytes);
  return new KafkaError("CORRUPT_MESSAGE", `the ${codec} data of the batch: ${message}`);
}
var ONE_BLOCK = Buffer.allocUnsafeSlow(CHUNK_BYTES2);
function unlz4(bytes, maxBytes, room = ONE_BLOCK) {
  const plain = atOnce(decodeFrame(bytes, maxBytes, room));
  return plain.buffer === ONE_BLOCK.buffer ? Buffer.from(plain) : plain;
}
function unzstd(bytes, maxBytes) {
  const options = { chunkSize: CHUNK_BYTES2, finishFlush: zstdEnding(bytes) };
  const frames = [];
  let position = 0;
  let size = 0;
  do {
    const { buffer, engine } = import_node_zlib2.default.zstdDecompressSync(bytes.subarray(position), {
      ...options,
      maxOutputLength: Math.max(maxBytes - size, 1),
      info: true
    });
    frames.push(buffer);
    size += buffer.length;
    position += engine.bytesWritten;
  } while (position < bytes.length && size <= maxBytes);
  return frames.length === 1 ? frames[0] : Buffer.concat(frames, size);
}
var isZlibError = (error) => String(error.code).startsWith("Z_");
function gunzip(bytes, maxBytes) {
  const options = { maxOutputLength: maxBytes, chunkSize: CHUNK_BYTES2 };
  try {
    return import_node_zlib2.default.gunzipSync(bytes, options);
  } catch (error) {
    if (!isZlibError(error)) throw error;
  }
  const members = plainMembers(bytes);
  let step = members.next();
  for (let size = 0; step.done !== true; ) {
    const rest = { ...options, maxOutputLength: Math.max(maxBytes - size, 1), info: true };
    const { buffer, engine } = import_node_zlib2.default.inflateRawSync(step.value, rest);
    size += buffer.length;
    step = members.next(engine.bytesWritten);
  }
  return import_node_zlib2.default.gunzipSync(step.value, options);
}
async function gunzipInBackground(bytes, maxBytes) {
  const options = { chunkSize: LARGE_CHUNK_BYTES };
  const gunzipped = async (input) => {
    const output = new BoundedOutput(maxBytes);
    await output.addFrom(import_node_zlib2.default.createGunzip(options), input);
    return output.concatenated();
  };
  try {
    return await gunzipped(bytes);
  } catch (error) {
    if (!isZlibError(error)) throw error;
  }
  const members = plainMembers(bytes);
  let step = members.next();
  for (const inflated = new BoundedOutput(maxBytes); step.done !== true; ) {
    const engine = import_node_zlib2.default.createInflateRaw(options);
    await inflated.addFrom(engine, step.value);
    step = members.next(engine.bytesWritten);
  }
  return gunzipped(step.value);
}
async function unzstdInBackground(bytes, maxBytes) {
  const options = { chunkSize: LARGE_CHUNK_BYTES, finishFlush: zstdEnding(bytes) };
  const output = new BoundedOutput(maxBytes);
  let position = 0;
  do {
    const decoder = import_node_zlib2.default.createZstdDecompress(options);
    await output.addFrom(decoder, bytes.subarray(position));
    position += decoder.bytesWritten;
  } while (position < bytes.length);
  return output.concatenated();
}
var BoundedOutput = class {
  #maxBytes;
  #chunks = [];
  #size = 0;
  constructor(maxBytes) {
    this.#maxBytes = maxBytes;
  }
  async addFrom(decoder, bytes) {
    decoder.end(bytes);
    for await (const chunk of decoder) {
      this.#size += chunk.length;
      if (this.#size > this.#maxBytes) throw new OutputBoundError(this.#maxBytes);
      this.#chunks.push(chunk);
    }
  }
  async concatenated() {
    const all = Buffer.allocUnsafe(this.#size);
    let written = 0;
    let nextPause = COPIED_AT_ONCE_BYTES;
    for (const chunk of this.#chunks) {
      written += chunk.copy(all, written);
      if (written < nextPause) continue;
      nextPause = written + COPIED_AT_ONCE_BYTES;
      await (0, import_promises7.setImmediate)();
    }
    return all;
  }
};

// common/protocol/crc32c.ts
var import_node_fs3 = __toESM(require_node_fs(), 1);
var import_node_module = __toESM(require_node_module(), 1);
var POLYNOMIAL = 2197175160;
var hasCrcInstruction = allowsCrcInstruction(cpuInfo());
var crc32c = (hasCrcInstruction ? crc32cOfPackage() : void 0) ?? crc32cByTables();
function crc32cOfPackage() {
  try {
    return (0, import_node_module.createRequire)(libraryFile)("@node-rs/crc32").crc32c;
  } catch {
    return void 0;
  }
}
function cpuInfo() {
  try {
    return (0, import_node_fs3.readFileSync)("/proc/cpuinfo", "latin1");
  } catch {
    return "";
  }
}
function allowsCrcInstruction(text) {
  const features = /^(?:flags|Features)\s*:.*/m.exec(text)?.[0];
  return features === void 0 || /\b(?:sse4_2|crc32)\b/.test(features);
}
function crc32cByTables() {
  const tables = Int32Array.from({ length: 4 * 256 }, (_, index) => {
    let crc = index & 255;
    for (let bit = 8 * ((index >> 8) + 1); bit > 0; bit -= 1) crc = crc >>> 1 ^ (crc & 1 ? POLYNOMIAL : 0);
    return crc;
  });
  return (bytes) => {
    let crc = -1;
    let at = 0;
    for (; at + 4 <= bytes.length; at += 4) {
      crc = tables[768 + ((crc ^ bytes[at]) & 255)] ^ tables[512 + ((crc >>> 8 ^ bytes[at + 1]) & 255)] ^ tables[256 + ((crc >>> 16 ^ bytes[at + 2]) & 255)] ^ tables[crc >>> 24 ^ bytes[at + 3]];
    }
    for (; at < bytes.length; at += 1) crc = crc >>> 8 ^ tables[(crc ^ bytes[at]) & 255];
    return ~crc >>> 0;
  };
}

// common/protocol/record-batch.ts
init_errors();
init_int64();
var LENGTH = 8;
var LEADER_EPOCH = 12;
var MAGIC3 = 16;
var CRC = 17;
var ATTRIBUTES = 21;
var LAST_OFFSET_DELTA = 23;
var BASE_TIMESTAMP = 27;
var MAX_TIMESTAMP = 35;
var PRODUCER_ID = 43;
var PRODUCER_EPOCH = 51;
var BASE_SEQUENCE = 53;
var RECORD_COUNT = 57;
var BATCH_HEADER_BYTES = 61;
var BATCH_OVERHEAD_BYTES = 12;
var CODEC_MASK = 7;
var LOG_APPEND_TIME = 8;
var TRANSACTIONAL = 16;
var CONTROL = 32;
var DELETE_HORIZON = 64;
var MAX_SEQUENCE = 2147483647;
function addSequence(sequence, delta) {
  return sequence > MAX_SEQUENCE - delta ? delta - (MAX_SEQUENCE - sequence) - 1 : sequence + delta;
}
var BatchView = class {
  buffer;
  position;
  /** `buffer` must hold at least the header. */
  constructor(buffer, position = 0) {
    this.buffer = buffer;
    this.position = position;
  }
  get baseOffset() {
    return readInt64(this.buffer, this.position);
  }
  get lastOffset() {
    return this.baseOffset + this.lastOffsetDelta;
  }
  /** Size of the whole batch, including the header. */
  get sizeBytes() {
    return readInt32(this.buffer, this.position + LENGTH) + BATCH_OVERHEAD_BYTES;
  }
  get leaderEpoch() {
    return readInt32(this.buffer, this.position + LEADER_EPOCH);
  }
  get magic() {
    return readInt16(this.buffer, this.position + MAGIC3) >> 8;
  }
  get crc() {
    return readInt32(this.buffer, this.position + CRC) >>> 0;
  }
  get attributes() {
    return readInt16(this.buffer, this.position + ATTRIBUTES) & 65535;
  }
  /** undefined if no codec has this number. */
  get codec() {
    return CODECS[this.attributes & CODEC_MASK];
  }
  get timestampType() {
    return (this.attributes & LOG_APPEND_TIME) === 0 ? "CreateTime" : "LogAppendTime";
  }
  get isTransactional() {
    return (this.attributes & TRANSACTIONAL) !== 0;
  }
  get isControl() {
    return (this.attributes & CONTROL) !== 0;
  }
  /**
   * From when on compaction may remove the batch's tombstones and markers, in milliseconds since the epoch (KIP-534).
   * If it is set, baseTimestamp holds this time, and the timestamp deltas of the records count from it.
   */
  get deleteHorizonMs() {
    return (this.attributes & DELETE_HORIZON) === 0 ? void 0 : this.baseTimestamp;
  }
  get lastOffsetDelta() {
    return readInt32(this.buffer, this.position + LAST_OFFSET_DELTA);
  }
  get baseTimestamp() {
    return readInt64(this.buffer, this.position + BASE_TIMESTAMP);
  }
  get maxTimestamp() {
    return readInt64(this.buffer, this.position + MAX_TIMESTAMP);
  }
  /** -1 if the producer is not idempotent. */
  get producerId() {
    return readInt64(this.buffer, this.position + PRODUCER_ID);
  }
  get producerEpoch() {
    return readInt16(this.buffer, this.position + PRODUCER_EPOCH);
  }
  get baseSequence() {
    return readInt32(this.buffer, this.position + BASE_SEQUENCE);
  }
  /** -1 if there is no base sequence. */
  get lastSequence() {
    return this.baseSequence < 0 ? -1 : addSequence(this.baseSequence, this.lastOffsetDelta);
  }
  get recordCount() {
    return readInt32(this.buffer, this.position + RECORD_COUNT);
  }
  /** The bytes of the batch, as a view of the buffer, or the buffer itself if it holds nothing else. */
  get bytes() {
    const { buffer, position, sizeBytes } = this;
    return position === 0 && sizeBytes === buffer.length ? buffer : buffer.subarray(position, position + sizeBytes);
  }
  /** The records, still compressed if the batch has a codec. */
  get recordBytes() {
    return this.buffer.subarray(this.position + BATCH_HEADER_BYTES, this.position + this.sizeBytes);
  }
  /** Whether the checksum matches the content. Reads the whole batch, which the buffer must hold. */
  isIntact() {
    return this.crc === this.#computeCrc();
  }
  #computeCrc() {
    return crc32c(this.buffer.subarray(this.position + ATTRIBUTES, this.position + this.sizeBytes));
  }
  /** Sets the timestamp type to LogAppendTime, sets that time, and updates the checksum. */
  stampAppendTime(timestampMs) {
    this.buffer.writeUInt16BE(this.attributes | LOG_APPEND_TIME, this.position + ATTRIBUTES);
    this.setMaxTimestamp(timestampMs);
  }
  /** Sets the timestamp type to CreateTime, and updates the checksum. */
  setCreateTime() {
    this.buffer.writeUInt16BE(this.attributes & ~LOG_APPEND_TIME, this.position + ATTRIBUTES);
    this.buffer.writeUInt32BE(this.#computeCrc(), this.position + CRC);
  }
  /** Sets the producer id, and updates the checksum. */
  setProducerId(producerId) {
    writeInt64(this.buffer, producerId, this.position + PRODUCER_ID);
    this.buffer.writeUInt32BE(this.#computeCrc(), this.position + CRC);
  }
  /** Sets the largest timestamp, and updates the checksum. */
  setMaxTimestamp(timestampMs) {
    writeInt64(this.buffer, timestampMs, this.position + MAX_TIMESTAMP);
    this.buffer.writeUInt32BE(this.#computeCrc(), this.position + CRC);
  }
};
function splitBatches(records) {
  return [...eachBatch(records)];
}
function* eachBatch(records) {
  let position = 0;
  while (records.length - position >= BATCH_HEADER_BYTES) {
    const batch = new BatchView(records, position);
    const problem = headerProblem(batch);
    if (problem !== void 0) {
      throw new KafkaError("CORRUPT_MESSAGE", `the batch at byte ${position}: ${problem}`);
    }
    if (batch.sizeBytes > records.length - position) return;
    yield batch;
    position += batch.sizeBytes;
  }
}
function headerProblem(batch) {
  if (batch.sizeBytes < BATCH_HEADER_BYTES) {
    return `its size, ${batch.sizeBytes} bytes, is less than a header's ${BATCH_HEADER_BYTES}`;
  }
  if (batch.magic !== 2) return `its magic is ${batch.magic}; only 2 is supported`;
  if (batch.lastOffsetDelta < 0) return `its last offset delta is ${batch.lastOffsetDelta}`;
  return void 0;
}

// client/producer/batch.ts
var import_node_buffer6 = __toESM(require_node_buffer(), 1);

// common/protocol/record-cursor.ts
init_errors();
var MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024;
var MAX_SKIMMED_HEADERS = 1e5;
function recordsOf(batch, maxBytes = MAX_DECOMPRESSED_BYTES) {
  const { codec, recordBytes, recordCount, baseOffset } = batch;
  if (codec === void 0) {
    throw new KafkaError(
      "CORRUPT_MESSAGE",
      `the batch at offset ${baseOffset} has a codec that does not exist`
    );
  }
  return new RecordCursor(decompress(codec, recordBytes, maxBytes), recordCount);
}
var RecordCursor = class {
  bytes;
  #count;
  #skims;
  #index = -1;
  #position;
  /** Where the current record lies. Its length begins at `start`, everything after the length at `bodyStart`. */
  start = 0;
  bodyStart = 0;
  end = 0;
  timestampDelta = 0;
  /** Where the timestamp delta ends and the offset delta begins. */
  timestampEnd = 0;
  offsetDelta = 0;
  #keyStart = 0;
  #keyLength = -1;
  #valueStart = 0;
  #valueLength = -1;
  headerCount = 0;
  #headersStart = 0;
  /**
   * `bytes`: the decompressed records, from `start` on. A cursor that `skims` reads them as Apache Kafka checks a
   * compressed batch: it follows the fields of a record and ignores its length, so `end` means nothing. It throws
   * MESSAGE_TOO_LARGE at a record whose headers would block the event loop.
   */
  constructor(bytes, recordCount, start = 0, skims = false) {
    this.#skims = skims;
    this.#position = start;
    this.bytes = bytes;
    this.#count = recordCount;
  }
  get hasKey() {
    return this.#keyLength >= 0;
  }
  /** Where the key lies in `bytes`, if the record has one. */
  get keyStart() {
    return this.#keyStart;
  }
  get keyEnd() {
    return this.#keyStart + Math.max(0, this.#keyLength);
  }
  get hasValue() {
    return this.#valueLength >= 0;
  }
  /** A view of the key; undefined if the record has none. */
  get key() {
    return this.#view(this.#keyStart, this.#keyLength);
  }
  /** A view of the value; undefined if the record has none. */
  get value() {
    return this.#view(this.#valueStart, this.#valueLength);
  }
  #view(start, length) {
    return length < 0 ? void 0 : this.bytes.subarray(start, start + length);
  }
  /** The headers of the current record. Keys and values are views. */
  headers() {
    const after = this.#position;
    this.#position = this.#headersStart;
    const headers = Array.from({ length: this.headerCount }, () => {
      const keyLength = this.#varint();
      const key = this.bytes.subarray(this.#position, this.#position + keyLength);
      this.#position += keyLength;
      const valueLength = this.#varint();
      const value = this.#view(this.#position, valueLength);
      this.#position += Math.max(0, valueLength);
      return { key, value };
    });
    this.#position = after;
    return headers;
  }
  /** Moves to the next record. Returns false after the last one. Throws CORRUPT_MESSAGE. */
  next() {
    this.#index += 1;
    if (this.#index >= this.#count) return false;
    this.start = this.#position;
    const length = this.#varint();
    const size = this.#skims ? this.remainingBytes : length;
    this.bodyStart = this.#position;
    this.end = this.#position + size;
    if (size < 0 || this.end > this.bytes.length) this.#fail(`has ${size} bytes, more than are left`);
    this.#position += 1;
    this.timestampDelta = this.#varint();
    this.timestampEnd = this.#position;
    this.offsetDelta = this.#varint();
    this.#keyLength = this.#varint();
    this.#keyStart = this.#position;
    this.#skip(this.#keyLength);
    this.#valueLength = this.#varint();
    this.#valueStart = this.#position;
    this.#skip(this.#valueLength);
    this.headerCount = this.#varint();
    this.#headersStart = this.#position;
    if (this.headerCount !== 0) this.#skipHeaders();
    if (this.#position !== this.end && !this.#skims) {
      this.#fail(`has fields of ${this.#position - this.bodyStart} bytes, its length says ${size}`);
    }
    return true;
  }
  /** Number of bytes after the current record. */
  get remainingBytes() {
    return this.bytes.length - this.#position;
  }
  #skip(length) {
    if (length <= 0) return;
    this.#position += length;
    if (this.#position > this.end) this.#fail("is longer than its length says");
  }
  #skipHeaders() {
    if (this.headerCount < 0 || this.headerCount > this.remainingBytes)
      this.#fail(`has ${this.headerCount} headers`);
    if (this.#skims && this.headerCount > MAX_SKIMMED_HEADERS)
      throw new KafkaError("MESSAGE_TOO_LARGE", `a record has ${this.headerCount} headers`);
    for (let left = this.headerCount; left > 0; left--) {
      const keyLength = this.#varint();
      if (keyLength < 0) this.#fail("has a header without a key");
      this.#skip(keyLength);
      this.#skip(this.#varint());
      if (this.#position > this.end) this.#fail("is longer than its length says");
    }
  }
  /** A zigzag varint of up to 64 bits; exact up to 2^53. */
  #varint() {
    const byte = this.bytes[this.#position];
    if (byte === void 0) return this.#fail("ends in the middle of a number");
    this.#position += 1;
    return byte < 128 ? byte >>> 1 ^ -(byte & 1) : this.#longVarint(byte & 127);
  }
  #longVarint(lowest) {
    let raw = lowest;
    let scale = 128;
    for (let length = 1; length < 10; length++) {
      const byte = this.bytes[this.#position];
      if (byte === void 0) return this.#fail("ends in the middle of a number");
      this.#position += 1;
      raw += (byte & 127) * scale;
      if (byte < 128) return raw % 2 === 0 ? raw / 2 : -(raw + 1) / 2;
      scale *= 128;
    }
    return this.#fail("has a number of more than 64 bits");
  }
  #fail(what) {
    throw new KafkaError("CORRUPT_MESSAGE", `record ${this.#index} of ${this.#count} ${what}`);
  }
};

// common/protocol/varints.ts
function sizeOfUnsignedVarint(value) {
  let bytes = 1;
  for (let rest = value; rest > 127; rest = Math.floor(rest / 128)) bytes += 1;
  return bytes;
}
function putVarlong(target, value, position) {
  let rest = zigzag(value);
  let at = position;
  while (rest > 127) {
    target[at++] = rest & 127 | 128;
    rest = Math.floor(rest / 128);
  }
  target[at++] = rest;
  return at;
}
function sizeOfVarlong(value) {
  return sizeOfUnsignedVarint(zigzag(value));
}
function sizeOfBytes(length) {
  return sizeOfVarlong(length) + Math.max(length, 0);
}
function zigzag(value) {
  return value < 0 ? -value * 2 - 1 : value * 2;
}

// common/protocol/record-codec.ts
init_writer();
function withHeader(batch, records, options) {
  const { recordCount, baseTimestamp, maxTimestamp } = records;
  const codec = CODECS.indexOf(options.codec ?? "none");
  const writer = new ByteWriter(BATCH_HEADER_BYTES);
  writer.int64(options.baseOffset ?? 0);
  writer.int32(batch.length - BATCH_OVERHEAD_BYTES);
  writer.int32(options.leaderEpoch ?? -1);
  writer.int8(2);
  writer.uint32(0);
  writer.int16(codec | (options.isTransactional ? 16 : 0) | (options.isControl ? 32 : 0));
  writer.int32(Math.max(0, recordCount - 1));
  writer.int64(baseTimestamp);
  writer.int64(maxTimestamp);
  writer.int64(options.producerId ?? -1);
  writer.int16(options.producerEpoch ?? -1);
  writer.int32(options.baseSequence ?? -1);
  writer.int32(recordCount);
  writer.toBuffer().copy(batch);
  batch.writeUInt32BE(crc32c(batch.subarray(21)), 17);
  return batch;
}
function decodeRecords(batch) {
  const cursor2 = recordsOf(batch);
  const records = [];
  while (cursor2.next()) records.push(currentRecord(batch, cursor2));
  return records;
}
function currentRecord(batch, cursor2) {
  const isAppendTime = batch.timestampType === "LogAppendTime";
  return {
    offset: batch.baseOffset + cursor2.offsetDelta,
    timestamp: isAppendTime ? batch.maxTimestamp : batch.baseTimestamp + cursor2.timestampDelta,
    key: cursor2.key ?? null,
    value: cursor2.value ?? null,
    headers: cursor2.headers().map(({ key, value }) => ({ key: key.toString(), value: value ?? null }))
  };
}

// client/producer/record.ts
var import_node_buffer5 = __toESM(require_node_buffer(), 1);
var NO_HEADERS = [];
var Entry = class {
  topic;
  key;
  value;
  headers;
  partition;
  timestamp;
  /** -1 stands for null. */
  keyLength;
  valueLength;
  /** The size of key, value and headers in a batch. */
  contentBytes;
  callback;
  /** The number of flushes that began before this record. */
  round;
  /** Throws a TypeError or a RangeError if the record is malformed. */
  constructor(record, callback, round) {
    const { topic, key = null, value, headers, partition, timestamp } = record;
    if (typeof topic !== "string") throw new TypeError(`A record needs a topic, not ${typeof topic}.`);
    if (value === void 0 && "messages" in record)
      throw new TypeError("A record has no field messages. Write { topic, key, value } for each record.");
    this.topic = topic;
    this.key = key;
    this.value = value;
    this.headers = headers === void 0 ? NO_HEADERS : listOf(headers);
    this.partition = partition === void 0 ? void 0 : wholeNumber(partition, "partition");
    this.timestamp = timestamp === void 0 ? Date.now() : wholeNumber(timestamp, "timestamp");
    this.keyLength = lengthOf(key, "key");
    this.valueLength = lengthOf(value, "value");
    this.contentBytes = sizeOfBytes(this.keyLength) + sizeOfBytes(this.valueLength) + (headers === void 0 ? 1 : sizeOfHeaders(this.headers));
    this.callback = callback;
    this.round = round;
  }
};
function lengthOf(bytes, part) {
  if (bytes === null) return -1;
  if (typeof bytes === "string") return import_node_buffer5.Buffer.byteLength(bytes);
  if (ArrayBuffer.isView(bytes) && bytes.BYTES_PER_ELEMENT === 1) return bytes.length;
  throw new TypeError(`The ${part} of a record must be a Buffer, a string or null, not ${typeof bytes}.`);
}
function callBack(callback, first, second) {
  try {
    callback(first, second);
  } catch (thrown) {
    queueMicrotask(() => {
      throw thrown;
    });
  }
}
function listOf(headers) {
  if (typeof headers !== "object" || headers === null)
    throw new TypeError(
      `The headers of a record must be an object, a Map or an array, not ${kindOf(headers)}.`
    );
  const all = Symbol.iterator in headers ? headers : Object.entries(headers);
  return [...all].map(
    (one) => Array.isArray(one) ? { key: one[0], value: one[1] } : { key: one.key, value: one.value }
  );
}
function sizeOfHeaders(headers) {
  let size = sizeOfVarlong(headers.length);
  for (const { key, value } of headers) {
    if (typeof key !== "string")
      throw new TypeError(`The key of a header must be a string, not ${typeof key}.`);
    size += sizeOfBytes(import_node_buffer5.Buffer.byteLength(key)) + sizeOfBytes(lengthOf(value, "header"));
  }
  return size;
}
function wholeNumber(value, part) {
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new RangeError(
    `The ${part} of a record must be a whole number of at least 0, not ${typeof value === "number" ? value : kindOf(value)}.`
  );
}

// client/producer/batch.ts
var COMPRESS_IN_BACKGROUND_FROM_BYTES = 32 * 1024;
var LISTENER_BYTES = 160;
var Batch = class _Batch {
  createdMs;
  /** The round of the first record, which is the oldest. */
  round;
  baseTimestamp;
  maxTimestamp;
  recordCount = 0;
  /** Before compression. */
  sizeBytes = BATCH_HEADER_BYTES;
  isOpen = true;
  /** The application knows the outcome. A batch that expires in flight is settled before its response comes. */
  isSettled = false;
  isInFlight = false;
  /** The sequence of the first record, from the first try on. */
  sequence;
  failedTries = 0;
  #pool;
  #listeners = [];
  #listenerBytes = 0;
  #buffer;
  #compressed;
  #isCompressing = false;
  constructor(pool, first, expectedBytes, createdMs = performance.now()) {
    this.#pool = pool;
    this.#buffer = pool.take(Math.max(expectedBytes, BATCH_HEADER_BYTES + first.contentBytes));
    this.createdMs = createdMs;
    this.round = first.round;
    this.baseTimestamp = this.maxTimestamp = first.timestamp;
    this.add(first, Infinity);
  }
  /** The size in a request, once `prepare` has returned true. */
  get wireBytes() {
    return this.#compressed?.length ?? this.sizeBytes;
  }
  /** Returns false, and takes no further records, if the record would make the batch larger than `maxBytes`. */
  add(entry, maxBytes) {
    const { timestamp, headers, callback } = entry;
    const index = this.recordCount;
    const timestampDelta = timestamp - this.baseTimestamp;
    const length = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarlong(index) + entry.contentBytes;
    const end = this.sizeBytes + sizeOfVarlong(length) + length;
    if (end > maxBytes) return this.isOpen = false;
    if (end > this.#buffer.length) this.#grow(end);
    const buffer = this.#buffer;
    let at = putVarlong(buffer, length, this.sizeBytes);
    buffer[at++] = 0;
    at = putVarlong(buffer, timestampDelta, at);
    at = putVarlong(buffer, index, at);
    at = putBytes(buffer, entry.key, entry.keyLength, at);
    at = putBytes(buffer, entry.value, entry.valueLength, at);
    at = putVarlong(buffer, headers.length, at);
    for (const { key, value } of headers) {
      at = putBytes(buffer, key, lengthOf(key, "header"), at);
      at = putBytes(buffer, value, lengthOf(value, "header"), at);
    }
    this.sizeBytes = end;
    this.recordCount = index + 1;
    if (timestamp > this.maxTimestamp) this.maxTimestamp = timestamp;
    if (callback !== void 0) this.#listen(index, timestamp, callback);
    return true;
  }
  /** Closes and compresses the batch. Returns false if that goes on in the background, and calls `onReady` afterwards. */
  prepare({ compression, compressionLevel }, onReady) {
    this.isOpen = false;
    if (compression === "none" || this.#compressed !== void 0) return true;
    if (this.#isCompressing) return false;
    const records = this.#buffer.subarray(BATCH_HEADER_BYTES, this.sizeBytes);
    const keep = (body) => {
      this.#compressed = import_node_buffer6.Buffer.allocUnsafe(BATCH_HEADER_BYTES + body.length);
      this.#compressed.set(body, BATCH_HEADER_BYTES);
    };
    if (records.length < COMPRESS_IN_BACKGROUND_FROM_BYTES) {
      keep(compress(compression, records, compressionLevel));
      return true;
    }
    this.#isCompressing = true;
    void compressInBackground(compression, records, compressionLevel).then(keep).then(onReady);
    return false;
  }
  /** Returns the bytes for a request. */
  encode(options) {
    return withHeader(this.#compressed ?? this.#buffer.subarray(0, this.sizeBytes), this, options);
  }
  /** Whether some record has no callback, so that its failure must be reported in another way. */
  hasSilentRecords() {
    return this.#listeners.reduce((heard, { from, until }) => heard + until - from, 0) < this.recordCount;
  }
  /** Decodes the records again, from a copy, because a socket may be reading the buffer. */
  entries({ topic, partition }) {
    const plain = withHeader(import_node_buffer6.Buffer.from(this.#buffer.subarray(0, this.sizeBytes)), this, {});
    const callbacks = Array.from({ length: this.recordCount });
    for (const { from, until, callback } of this.#listeners) callbacks.fill(callback, from, until);
    return decodeRecords(new BatchView(plain)).map(
      (record, index) => new Entry({ topic, partition, ...record }, callbacks[index], this.round)
    );
  }
  /** Returns two batches with the records and callbacks of this one, which must have two records or more. */
  split(partition) {
    const entries = this.entries(partition);
    return [entries.splice(0, entries.length >> 1), entries].map((half) => this.partWith(half));
  }
  /** Returns a closed batch of the same age, with one or more of this batch's `entries`. */
  partWith([first, ...others]) {
    const part = new _Batch(this.#pool, first, this.sizeBytes >> 1, this.createdMs);
    for (const entry of others) part.add(entry, Infinity);
    part.isOpen = false;
    return part;
  }
  /** `baseOffset` and `appendTime` are -1 if the broker has not given them. */
  succeed({ topic, partition }, baseOffset, appendTime) {
    this.isSettled = true;
    for (const { from, until, timestamp, callback } of this.#listeners)
      for (let index = from; index < until; index++)
        callBack(callback, void 0, {
          topic,
          partition,
          offset: baseOffset < 0 ? -1 : baseOffset + index,
          timestamp: appendTime < 0 ? timestamp : appendTime
        });
  }
  fail(error) {
    this.isOpen = false;
    this.isSettled = true;
    for (const { from, until, callback } of this.#listeners)
      for (let index = from; index < until; index++) callBack(callback, error, void 0);
  }
  /** `isDelivered`: the bytes have left, so the buffer can be used again. */
  release(isDelivered) {
    this.#pool.give(this.#buffer, isDelivered);
    this.#pool.usedBytes -= this.#listenerBytes;
  }
  #listen(index, timestamp, callback) {
    const last = this.#listeners.at(-1);
    if (last?.callback === callback && (callback.onlyCounts || last.timestamp === timestamp) && last.until === index)
      last.until += 1;
    else {
      this.#listeners.push({ from: index, until: index + 1, timestamp, callback });
      if (callback.onlyCounts) return;
      this.#listenerBytes += LISTENER_BYTES;
      this.#pool.usedBytes += LISTENER_BYTES;
    }
  }
  #grow(minBytes) {
    const larger = this.#pool.take(Math.max(minBytes, this.#buffer.length * 2));
    this.#buffer.copy(larger, 0, 0, this.sizeBytes);
    this.#pool.give(this.#buffer, true);
    this.#buffer = larger;
  }
};
function putBytes(buffer, bytes, length, position) {
  const at = putVarlong(buffer, length, position);
  if (length <= 0) return at;
  if (typeof bytes !== "string") buffer.set(bytes, at);
  else if (length > 16 || length !== bytes.length) buffer.write(bytes, at);
  else for (let index = 0; index < length; index++) buffer[at + index] = bytes.charCodeAt(index);
  return at + length;
}

// client/producer/buffer-pool.ts
var import_node_buffer7 = __toESM(require_node_buffer(), 1);
var MIN_BYTES = 512;
var MAX_KEPT_BYTES = 1024 * 1024;
var BufferPool = class {
  #limitBytes;
  #spares = /* @__PURE__ */ new Map();
  #spareBytes = 0;
  /** The buffers that batches have, and what batches add for their callbacks. */
  usedBytes = 0;
  /** All bytes that were ever taken. */
  takenBytes = 0;
  constructor(limitBytes) {
    this.#limitBytes = limitBytes;
  }
  /** No record is added then. So the pool exceeds its limit by one buffer at most, unless batches are split. */
  get isFull() {
    return this.usedBytes >= this.#limitBytes;
  }
  take(minBytes) {
    const size = minBytes > MAX_KEPT_BYTES ? minBytes : Math.max(MIN_BYTES, 1 << 32 - Math.clz32(minBytes - 1));
    this.usedBytes += size;
    this.takenBytes += size;
    const spare = this.#spares.get(size)?.pop();
    if (spare !== void 0) this.#spareBytes -= size;
    else this.#dropSpares();
    return spare ?? import_node_buffer7.Buffer.allocUnsafeSlow(size);
  }
  /** `isUnused`: no socket and no compressor can still read the buffer. */
  give(buffer, isUnused) {
    const size = buffer.length;
    this.usedBytes -= size;
    if (!isUnused || size > MAX_KEPT_BYTES) return;
    if (this.#spares.get(size)?.push(buffer) === void 0) this.#spares.set(size, [buffer]);
    this.#spareBytes += size;
  }
  #dropSpares() {
    for (const spares of this.#spares.values())
      while (spares.length > 0 && this.usedBytes + this.#spareBytes > this.#limitBytes)
        this.#spareBytes -= spares.pop().length;
  }
};

// client/producer/partition-queue.ts
var MAX_EPOCH = 32767;
var KNOWN_TO_BROKER_MS = 3e4;
var PartitionQueue = class {
  topic;
  partition;
  batches = [];
  /** The size of the last batch that was sent. The next one starts with a buffer of this size. */
  expectedBytes = 0;
  /** The last failure since a batch was delivered. */
  setback;
  producerId = -1;
  epoch = -1;
  #identity;
  #nextSequence = 0;
  #hasGap = false;
  #inFlight = 0;
  #route;
  #flowsUntilMs = 0;
  constructor(topic, partition) {
    this.topic = topic;
    this.partition = partition;
  }
  /** The producer needs a new id before this partition can go on. */
  hasUsedUp(identity) {
    return this.#hasGap && this.epoch === MAX_EPOCH && identity === this.#identity;
  }
  /** Returns the batch that may be sent on the connection `route` now. */
  next(route, identity, nowMs2) {
    if (this.#inFlight === 0) return this.batches[0];
    const flows = nowMs2 < this.#flowsUntilMs && route === this.#route && identity === this.#identity;
    return flows ? this.batches[this.#inFlight] : void 0;
  }
  /** Takes the batch that `next` has returned, and gives it a sequence if it has none. */
  depart(batch, route, identity) {
    if (batch.sequence === void 0) {
      if (identity !== this.#identity || this.#hasGap) this.#beginEpoch(identity);
      batch.sequence = this.#nextSequence;
      this.#nextSequence = addSequence(this.#nextSequence, batch.recordCount);
    }
    batch.isInFlight = true;
    this.#inFlight += 1;
    this.#route = route;
    this.expectedBytes = batch.sizeBytes;
  }
  /** The request of the batch has ended. One of the following methods says what becomes of the batch. */
  land(batch) {
    batch.isInFlight = false;
    this.#inFlight -= 1;
  }
  delivered(batch, nowMs2) {
    this.#remove(batch);
    batch.release(true);
    const head = this.batches[0];
    const awaitsRetry = head !== void 0 && !head.isInFlight && head.sequence !== void 0 || this.batches[this.#inFlight]?.sequence !== void 0;
    if (awaitsRetry || this.#hasGap) return;
    this.setback = void 0;
    this.#flowsUntilMs = nowMs2 + KNOWN_TO_BROKER_MS;
  }
  retryLater(batch, setback) {
    batch.failedTries += 1;
    this.setback = setback;
    this.holdBack();
  }
  /** Batches go one by one, until none waits for a retry. */
  holdBack() {
    this.#flowsUntilMs = 0;
  }
  drop(batch) {
    this.#remove(batch);
    batch.release(false);
    if (batch.sequence === void 0) return;
    this.#hasGap = true;
    this.holdBack();
  }
  split(batch) {
    const [first, second] = batch.split(this);
    if (batch.sequence !== void 0) {
      first.sequence = batch.sequence;
      second.sequence = addSequence(batch.sequence, first.recordCount);
    }
    this.batches.splice(this.batches.indexOf(batch), 1, first, second);
    batch.release(false);
    this.holdBack();
  }
  /** Replaces a refused batch by a part of it. The missing records leave a gap behind the part. */
  shrink(batch, part) {
    part.sequence = batch.sequence;
    this.batches.splice(this.batches.indexOf(batch), 0, part);
    this.drop(batch);
  }
  /** The broker has refused the sequence of the oldest batch. So none of the batches is in the log, and all get new ones. */
  renumber() {
    for (const batch of this.batches) batch.sequence = void 0;
    this.#hasGap = true;
  }
  #beginEpoch(identity) {
    const isNew = identity !== this.#identity;
    if (identity.producerId !== this.producerId) this.holdBack();
    this.#identity = identity;
    this.producerId = identity.producerId;
    this.epoch = isNew || identity.producerId < 0 ? identity.producerEpoch : this.epoch + 1;
    this.#nextSequence = 0;
    this.#hasGap = false;
  }
  #remove(batch) {
    if (this.batches[0] === batch) this.batches.shift();
    else this.batches.splice(this.batches.indexOf(batch), 1);
  }
};

// client/producer/partitioner.ts
var import_node_buffer8 = __toESM(require_node_buffer(), 1);
var SEED = 2538058380;
var FACTOR = 1540483477;
var scratch = import_node_buffer8.Buffer.allocUnsafeSlow(1024);
var MAX_BYTES_PER_CHAR = 3;
function partitionOfKey(key, partitionCount) {
  return (murmur2(key) & 2147483647) % partitionCount;
}
function murmur2(key) {
  if (typeof key !== "string") return hashOf(key, key.length);
  if (key.length * MAX_BYTES_PER_CHAR > scratch.length) return murmur2(import_node_buffer8.Buffer.from(key));
  return hashOf(scratch, scratch.write(key));
}
function hashOf(bytes, length) {
  const tail = length & ~3;
  let hash3 = SEED ^ length;
  for (let at = 0; at < tail; at += 4) {
    const word = bytes[at] | bytes[at + 1] << 8 | bytes[at + 2] << 16 | bytes[at + 3] << 24;
    const mixed = Math.imul(word, FACTOR);
    hash3 = Math.imul(hash3, FACTOR) ^ Math.imul(mixed ^ mixed >>> 24, FACTOR);
  }
  for (let at = tail; at < length; at++) hash3 ^= bytes[at] << 8 * (at - tail);
  if (tail < length) hash3 = Math.imul(hash3, FACTOR);
  hash3 = Math.imul(hash3 ^ hash3 >>> 13, FACTOR);
  return hash3 ^ hash3 >>> 15;
}
function drawPartition(candidates, random = Math.random) {
  const draw = () => candidates[Math.floor(random() * candidates.length)];
  const [one, other] = [draw(), draw()];
  return other.batches.length < one.batches.length ? other : one;
}
function roundRobin() {
  const counts = /* @__PURE__ */ new Map();
  return ({ topic }, partitionCount) => {
    const count = counts.get(topic) ?? 0;
    counts.set(topic, count + 1);
    return count % partitionCount;
  };
}

// client/producer/waiting-line.ts
var WaitingLine = class {
  length = 0;
  /** The records that have left the line so far. */
  shifted = 0;
  first;
  #last;
  push(entry) {
    const place = { entry, sinceMs: performance.now(), next: void 0 };
    if (this.#last === void 0) this.first = place;
    else this.#last.next = place;
    this.#last = place;
    this.length += 1;
  }
  /** The line must not be empty. */
  shift() {
    const { entry, next } = this.first;
    this.first = next;
    if (next === void 0) this.#last = void 0;
    this.length -= 1;
    this.shifted += 1;
    return entry;
  }
};

// client/producer/topic.ts
var RECORD_OVERHEAD_BYTES = 6;
var Topic = class {
  name;
  waiting = new WaitingLine();
  /** The queues stay if the topic is deleted, because their sequences must go on. */
  queues = [];
  /** One for each partition. The list is empty while the topic is unknown. */
  leaders = [];
  refreshedMs = 0;
  /** Why the last request for the topic's metadata failed. */
  problem;
  /** Shrinks when a broker refuses a batch as too large. */
  batchBytes;
  #settings;
  /** The queues for records without keys: those with a leader, or all if none has one. */
  #candidates = [];
  #stickyPartition = 0;
  #stickyBytesLeft = 0;
  constructor(name, settings) {
    this.name = name;
    this.#settings = settings;
    this.batchBytes = settings.batchBytes;
  }
  setLeaders(leaders) {
    this.leaders = leaders;
    this.refreshedMs = performance.now();
    while (this.queues.length < leaders.length)
      this.queues.push(new PartitionQueue(this.name, this.queues.length));
    const led = this.queues.filter(({ partition }) => leaders[partition] !== void 0);
    this.#candidates = led.length > 0 ? led : this.queues.slice(0, leaders.length);
    if (leaders[this.#stickyPartition] === void 0) this.#stickyBytesLeft = 0;
  }
  /** Whether the metadata has the partition that the record needs. */
  knows({ partition = 0 }) {
    return partition < this.leaders.length;
  }
  /** Throws if the application's partitioner throws, or returns no partition of the topic. */
  queueFor(entry) {
    return this.queues[entry.partition ?? this.#customPartition(entry) ?? this.#usualPartition(entry)];
  }
  #customPartition(entry) {
    const count = this.leaders.length;
    const partition = this.#settings.partitioner?.(entry, count);
    if (partition === void 0 || Number.isInteger(partition) && partition >= 0 && partition < count)
      return partition;
    throw new RangeError(`It chose partition ${partition}, but topic ${this.name} has 0 to ${count - 1}.`);
  }
  #usualPartition({ key, contentBytes }) {
    if (this.leaders.length === 1) return 0;
    if (key !== null && !this.#settings.ignoreKeys) return partitionOfKey(key, this.leaders.length);
    const bytes = contentBytes + RECORD_OVERHEAD_BYTES;
    if (bytes > this.#stickyBytesLeft) {
      this.#stickyPartition = drawPartition(this.#candidates).partition;
      this.#stickyBytesLeft = this.#settings.stickyBytes;
    }
    this.#stickyBytesLeft -= bytes;
    return this.#stickyPartition;
  }
};

// client/producer/accumulator.ts
var MAX_RECORD_OVERHEAD_BYTES = BATCH_HEADER_BYTES + 21;
var MAX_TOPIC_CHARS = 249;
var MAX_WAITING_RECORDS = 1e6;
var Accumulator = class {
  pool;
  /** The partitions that have batches. The sender removes the others. */
  active = /* @__PURE__ */ new Set();
  /** The topics that have waiting records. */
  blocked = /* @__PURE__ */ new Set();
  /** The number of flushes that have begun. */
  round = 0;
  #settings;
  #events;
  #topics = /* @__PURE__ */ new Map();
  #maxContentBytes;
  constructor(settings, events) {
    this.#settings = settings;
    this.#events = events;
    this.pool = new BufferPool(settings.bufferBytes);
    this.#maxContentBytes = Math.min(settings.maxRequestBytes, settings.bufferBytes) - MAX_RECORD_OVERHEAD_BYTES;
  }
  topic(name) {
    let topic = this.#topics.get(name);
    if (topic === void 0) this.#topics.set(name, topic = new Topic(name, this.#settings));
    return topic;
  }
  waitingLineOf(name) {
    return this.#topics.get(name)?.waiting;
  }
  add(entry) {
    if (entry.contentBytes > this.#maxContentBytes) return this.#refuse(entry, this.#tooLarge(entry));
    if (entry.topic.length > MAX_TOPIC_CHARS)
      return this.#refuse(
        entry,
        new KafkaError("INVALID_TOPIC_EXCEPTION", `Invalid topics: [${shortened(entry.topic)}]`)
      );
    const topic = this.topic(entry.topic);
    if (topic.waiting.length === 0 && this.#canPlace(topic, entry)) return this.#place(topic, entry);
    if (topic.waiting.length >= MAX_WAITING_RECORDS) {
      const problem = `${MAX_WAITING_RECORDS} records wait for topic ${topic.name}. Await room() before you send more.`;
      return this.#refuse(entry, new KafkaError("REQUEST_TIMED_OUT", problem));
    }
    topic.waiting.push(entry);
    this.blocked.add(topic);
    this.#events.onWork();
  }
  /** Moves waiting records into batches, and fails them when their time is up. Returns the next such time. */
  admitWaiting(nowMs2) {
    const { maxBlockMs } = this.#settings;
    let nextMs = Infinity;
    for (const topic of Array.from(this.blocked)) {
      const { waiting } = topic;
      const usedBytes = this.pool.usedBytes;
      for (let first = waiting.first; first !== void 0; first = waiting.first) {
        const canPlace = this.#canPlace(topic, first.entry);
        const wasAsked = topic.refreshedMs > 0 || topic.problem !== void 0 || maxBlockMs > 0;
        if (!canPlace && (nowMs2 < first.sinceMs + maxBlockMs || !wasAsked)) {
          if (wasAsked) nextMs = Math.min(nextMs, first.sinceMs + maxBlockMs);
          break;
        }
        waiting.shift();
        if (canPlace) this.#place(topic, first.entry);
        else this.#refuse(first.entry, this.#waitedTooLong(topic, first.entry));
      }
      if (waiting.length === 0 || this.pool.usedBytes > usedBytes) this.blocked.delete(topic);
      if (waiting.length > 0) this.blocked.add(topic);
      else if (topic.queues.length === 0) this.#topics.delete(topic.name);
    }
    return nextMs;
  }
  /** The round of the oldest record that is not settled. */
  oldestRound() {
    let oldest = Infinity;
    for (const { waiting } of this.blocked) oldest = Math.min(oldest, waiting.first?.entry.round ?? Infinity);
    for (const { batches } of this.active)
      oldest = Math.min(oldest, batches.find(({ isSettled }) => !isSettled)?.round ?? Infinity);
    return oldest;
  }
  /** A batch in flight stays in its queue until its request has ended. */
  failBatch(queue, batch, error) {
    if (batch.isSettled) return;
    if (!batch.isInFlight) queue.drop(batch);
    batch.isSettled = true;
    const { onFailure } = this.#settings;
    this.#events.onFailure(
      error,
      batch.recordCount,
      onFailure === void 0 && batch.hasSilentRecords(),
      batch.round
    );
    batch.fail(error);
    if (onFailure !== void 0) for (const entry of batch.entries(queue)) this.#putAside(entry, error);
  }
  /** Fails the records with these indexes in a batch that has landed. The other records are sent again. */
  failRecords(queue, batch, errors) {
    const entries = batch.entries(queue);
    const others = entries.filter((_, index) => !errors.has(index));
    if (others.length === 0) queue.drop(batch);
    else queue.shrink(batch, batch.partWith(others));
    for (const [index, error] of errors) this.#refuse(entries[index], error);
  }
  failQueue(queue, error) {
    for (const batch of queue.batches.slice()) this.failBatch(queue, batch, error);
  }
  failTopic(topic, error) {
    const waiting = Array.from({ length: topic.waiting.length }, () => topic.waiting.shift());
    for (const queue of topic.queues) this.failQueue(queue, error);
    for (const entry of waiting) this.#refuse(entry, error);
  }
  failAll(error) {
    for (const topic of Array.from(this.#topics.values())) this.failTopic(topic, error);
  }
  #canPlace(topic, entry) {
    return topic.knows(entry) && !this.pool.isFull;
  }
  #place(topic, entry) {
    let queue;
    try {
      queue = topic.queueFor(entry);
    } catch (error) {
      const problem = `The partitioner has failed. ${error.message}`;
      return this.#refuse(entry, new KafkaError("INVALID_RECORD", problem));
    }
    const last = queue.batches.at(-1);
    if (last !== void 0 && last.isOpen && last.add(entry, topic.batchBytes)) return;
    const expectedBytes = Math.min(last?.sizeBytes ?? queue.expectedBytes, topic.batchBytes);
    const batch = new Batch(this.pool, entry, expectedBytes);
    batch.isOpen = batch.sizeBytes < topic.batchBytes;
    queue.batches.push(batch);
    this.active.add(queue);
    this.#events.onWork();
  }
  #refuse(entry, error) {
    const [{ callback }, { onFailure }] = [entry, this.#settings];
    this.#events.onFailure(error, 1, callback === void 0 && onFailure === void 0, entry.round);
    if (callback !== void 0) callBack(callback, error, void 0);
    this.#putAside(entry, error);
  }
  #putAside(entry, error) {
    const [{ callback }, { onFailure }] = [entry, this.#settings];
    if (onFailure !== void 0 && (callback === void 0 || callback.onlyCounts))
      callBack(onFailure, error, entry);
  }
  #tooLarge({ contentBytes }) {
    const { maxRequestBytes, bufferBytes } = this.#settings;
    const size = contentBytes + MAX_RECORD_OVERHEAD_BYTES;
    const [limit, name] = size > maxRequestBytes ? [maxRequestBytes, "max.request.size"] : [bufferBytes, "buffer.memory"];
    return new KafkaError(
      "MESSAGE_TOO_LARGE",
      `The message is ${size} bytes when serialized which is larger than ${limit}, which is the value of the ${name} configuration.`
    );
  }
  #waitedTooLong(topic, entry) {
    const { maxBlockMs, bufferBytes } = this.#settings;
    const count = topic.leaders.length;
    const missing = count === 0 ? `Topic ${topic.name}` : `Partition ${entry.partition} of topic ${topic.name} with partition count ${count} is`;
    return new KafkaError(
      "REQUEST_TIMED_OUT",
      topic.knows(entry) ? `The producer's ${bufferBytes} bytes of buffer.memory stayed full for ${maxBlockMs} ms. The brokers accept records more slowly than they are sent.` : `${missing} not present in metadata after ${maxBlockMs} ms. ${topic.problem ?? ""}`.trim()
    );
  }
};

// client/producer/options.ts
init_config_error();
init_properties2();
var DEFAULTS2 = {
  acks: "all",
  transactionTimeoutMs: 6e4,
  maxTransactionVersion: 2,
  compression: "none",
  lingerMs: 0,
  batchBytes: 256 * 1024,
  maxRequestBytes: 1024 * 1024,
  bufferBytes: 32 * 1024 * 1024,
  maxBlockMs: 6e4,
  deliveryTimeoutMs: 12e4,
  retries: Infinity,
  maxInFlight: 5,
  metadataMaxAgeMs: 3e5
};
var MAX_IDEMPOTENT_IN_FLIGHT = 5;
var STICKY_BYTES = 16 * 1024;
var RULES2 = {
  owner: "Producer",
  kinds: {
    acks: "own",
    idempotent: "flag",
    transactionalId: "text",
    transactionTimeoutMs: "own",
    maxTransactionVersion: "own",
    compression: "own",
    compressionLevel: "own",
    lingerMs: "own",
    batchBytes: "own",
    maxRequestBytes: "own",
    bufferBytes: "own",
    maxBlockMs: "own",
    deliveryTimeoutMs: "own",
    retries: "own",
    maxInFlight: "own",
    metadataMaxAgeMs: "own",
    allowAutoCreateTopics: "flag",
    partitioner: "function",
    ignoreKeys: "flag",
    onFailure: "function"
  },
  foreign: [IN_CLUSTER]
};
function settingsOf2(options, warn) {
  const all = { ...DEFAULTS2, ...checkedOptions(RULES2, options, warn) };
  checkValues(all);
  const obstacle = obstacleToIdempotence(all);
  if (all.transactionalId !== void 0 && all.idempotent === false)
    throw new ConfigError("Cannot set a transactional.id without also enabling idempotence.");
  if (obstacle !== void 0 && (all.idempotent || all.transactionalId !== void 0))
    throw new ConfigError(`An idempotent or transactional producer needs ${obstacle}.`);
  return {
    ...all,
    idempotent: all.idempotent ?? obstacle === void 0,
    batchBytes: Math.min(all.batchBytes, all.maxRequestBytes, all.bufferBytes),
    deliveryTimeoutMs: options.deliveryTimeoutMs ?? all.deliveryTimeoutMs + all.lingerMs,
    stickyBytes: options.batchBytes ?? STICKY_BYTES
  };
}
function checkValues(all) {
  const refuse = (name, rule) => {
    throw new ConfigError(`The producer's option ${name} is "${String(all[name])}". It must be ${rule}.`);
  };
  for (const [name, fallback] of Object.entries(DEFAULTS2)) {
    const [value, min2] = [all[name], name === "maxInFlight" ? 1 : 0];
    if (typeof fallback === "number" && !(typeof value === "number" && value >= min2))
      refuse(name, `a number of at least ${min2}`);
  }
  if (![0, 1, "all"].includes(all.acks)) refuse("acks", "0, 1 or 'all'");
  if (!CODECS.includes(all.compression)) refuse("compression", `one of ${CODECS.join(", ")}`);
  if (all.transactionalId === "") refuse("transactionalId", "a name");
  const { compression, compressionLevel: level } = all;
  if (level === void 0 || compression === "none" || compression === "snappy") return;
  const { min, max, default: usual } = COMPRESSION_LEVELS[compression];
  if (level !== usual && !(level >= min && level <= max))
    refuse("compressionLevel", `between ${min} and ${max} for ${compression}`);
}
function obstacleToIdempotence({ acks, retries, maxInFlight }) {
  if (acks !== "all") return `acks=all, not acks=${acks}`;
  if (retries === 0) return "retries above 0";
  if (maxInFlight <= MAX_IDEMPOTENT_IN_FLIGHT) return void 0;
  return `max.in.flight.requests.per.connection of at most ${MAX_IDEMPOTENT_IN_FLIGHT}, not ${maxInFlight}`;
}
var ACKS = { all: "all", "-1": "all", "0": 0, "1": 1 };
var ROUND_ROBIN = "org.apache.kafka.clients.producer.RoundRobinPartitioner";
var DEFAULT_PARTITIONER = "org.apache.kafka.clients.producer.internals.DefaultPartitioner";
var UNIFORM_STICKY = "org.apache.kafka.clients.producer.UniformStickyPartitioner";
function producerOptionsOf(properties) {
  const acks = properties.choice("acks", ["all", "-1", "0", "1"]);
  const compression = properties.choice("compression.type", CODECS);
  const partitioner = properties.choice("partitioner.class", [
    ROUND_ROBIN,
    DEFAULT_PARTITIONER,
    UNIFORM_STICKY
  ]);
  return given({
    acks: acks && ACKS[acks],
    idempotent: properties.boolean("enable.idempotence"),
    transactionalId: properties.text("transactional.id"),
    transactionTimeoutMs: properties.integer("transaction.timeout.ms"),
    compression,
    compressionLevel: compression && properties.integer(`compression.${compression}.level`, -Infinity),
    lingerMs: properties.integer("linger.ms"),
    batchBytes: properties.integer("batch.size"),
    maxRequestBytes: properties.integer("max.request.size"),
    bufferBytes: properties.integer("buffer.memory"),
    maxBlockMs: properties.integer("max.block.ms"),
    deliveryTimeoutMs: properties.integer("delivery.timeout.ms"),
    retries: properties.integer("retries"),
    maxInFlight: properties.integer("max.in.flight.requests.per.connection", 1),
    metadataMaxAgeMs: properties.integer("metadata.max.age.ms"),
    partitioner: partitioner === ROUND_ROBIN ? roundRobin() : void 0,
    ignoreKeys: partitioner === UNIFORM_STICKY || properties.boolean("partitioner.ignore.keys")
  });
}

// common/protocol/apis/produce.ts
init_schema();
var Produce = defineApi({
  key: 0,
  name: "Produce",
  versions: "3-13",
  flexible: "9+",
  request: {
    transactionalId: t.string.nullable().default(null),
    acks: t.int16,
    timeoutMs: t.int32,
    topicData: t.array({
      name: t.string.versions("0-12"),
      topicId: t.uuid.versions("13+"),
      partitionData: t.array({
        index: t.int32,
        records: t.records.nullable(),
        /**
         * Our own condition: append only if the log ends at this offset. Otherwise the error is OFFSET_OUT_OF_RANGE.
         * Records above the high watermark count. A broker without `checksLogEnd` in ApiVersions ignores the condition.
         */
        expectedOffset: t.int64.versions("9+").default(-1).tagged(1e3),
        /** With `expectedOffset`: append only in this leader epoch. Another leader may have other records before that offset. */
        expectedLeaderEpoch: t.int32.versions("9+").default(-1).tagged(1001),
        /**
         * From the mirror: `records` are any number of batches that keep their offsets. They need `expectedOffset`. The topic's
         * `mirror.state` must have this value. Otherwise the error is FENCED_STATE_EPOCH.
         */
        mirrorState: t.string.versions("9+").default("").tagged(1002),
        /** With `mirrorState`: raise the log start offset to this offset afterwards, at most to the high watermark. */
        logStartOffset: t.int64.versions("9+").default(-1).tagged(1003)
      })
    })
  },
  response: {
    responses: t.array({
      name: t.string.versions("0-12"),
      topicId: t.uuid.versions("13+"),
      partitionResponses: t.array({
        index: t.int32,
        errorCode: t.int16,
        baseOffset: t.int64,
        logAppendTimeMs: t.int64.default(-1),
        logStartOffset: t.int64.versions("5+").default(-1),
        recordErrors: t.array({
          batchIndex: t.int32,
          batchIndexErrorMessage: t.string.nullable().default(null)
        }).versions("8+"),
        errorMessage: t.string.nullable().versions("8+").default(null),
        currentLeader: t.struct({
          leaderId: t.int32.default(-1),
          leaderEpoch: t.int32.default(-1)
        }).versions("10+").tagged(0)
      })
    }),
    throttleTimeMs: t.int32.default(0),
    nodeEndpoints: t.array({
      nodeId: t.int32,
      host: t.string,
      port: t.int32,
      rack: t.string.nullable().default(null)
    }).versions("10+").tagged(0)
  }
});

// client/producer/sender.ts
init_errors();

// client/admin/leaders.ts
init_errors();
function byTopic(entries, partOf) {
  return [...Map.groupBy(entries, ({ topic }) => topic)].map(([name, own]) => ({
    name,
    partitions: own.map(partOf)
  }));
}
function partitionName({ topic, partition }) {
  return `${topic}-${partition}`;
}
async function askLeaders(cluster, what, entries, options, ask) {
  const results = /* @__PURE__ */ new Map();
  const open = () => entries.filter((entry) => !results.has(partitionName(entry)));
  const attempt = async () => {
    let again = new KafkaError("LEADER_NOT_AVAILABLE");
    await cluster.refresh([...new Set(open().map(({ topic }) => topic))]);
    for (const entry of open()) {
      const error = whyUnknown(cluster, entry);
      if (error !== void 0) results.set(partitionName(entry), { error });
    }
    const asked = [...Map.groupBy(open(), (entry) => cluster.leaderOf(entry))].map(async ([leader, own]) => {
      if (leader === void 0) {
        again = new KafkaError("LEADER_NOT_AVAILABLE", `Partition ${partitionName(own[0])} has no leader.`);
        return;
      }
      for (const { name, partitions } of await ask(cluster.connection(leader), own))
        for (const answer of partitions) {
          const error = errorOf(answer);
          if (error?.retriable) again = error;
          else
            results.set(
              partitionName({ topic: name, partition: answer.partitionIndex }),
              error ? { error } : answer
            );
        }
    });
    for (const outcome of await Promise.allSettled(asked))
      if (outcome.status === "rejected") throw outcome.reason;
    if (open().length > 0) throw again;
  };
  try {
    if (entries.length > 0) await cluster.retry(what, attempt, options);
  } catch (error) {
    if (!(error instanceof KafkaError && error.error === "REQUEST_TIMED_OUT")) throw error;
    for (const entry of open()) results.set(partitionName(entry), { error });
  }
  return entries.map(({ topic, partition }) => ({
    topic,
    partition,
    ...results.get(partitionName({ topic, partition }))
  }));
}
function whyUnknown(cluster, { topic, partition }) {
  const known = cluster.topic(topic);
  const error = known && errorOf(known);
  if (error?.retriable && error.error !== "UNKNOWN_TOPIC_OR_PARTITION") return void 0;
  return error ?? (known?.partitions[partition] ? void 0 : new KafkaError("UNKNOWN_TOPIC_OR_PARTITION"));
}

// client/producer/metadata-refresher.ts
init_errors();
var MAX_BACKOFF_MS2 = 1e3;
function backoffMs({ settings }, failures) {
  const longest = Math.max(MAX_BACKOFF_MS2, settings.retryBackoffMs);
  return Math.min((settings.retryBackoffMs || 1) * 2 ** failures, longest) * (0.8 + 0.4 * Math.random());
}
var MetadataRefresher = class {
  #cluster;
  #create;
  #onAnswer;
  #wanted = /* @__PURE__ */ new Set();
  #isBusy = false;
  #pause;
  #isStopped = false;
  /** `onAnswer` gets a `refusal` if asking again will not help. */
  constructor(cluster, onAnswer, create = true) {
    this.#cluster = cluster;
    this.#create = create;
    this.#onAnswer = onAnswer;
  }
  want(topic) {
    this.#wanted.add(topic);
    const isNew = topic.refreshedMs === 0 && topic.problem === void 0;
    if (this.#isBusy || this.#isStopped || this.#pause !== void 0 && !isNew) return;
    clearTimeout(this.#pause);
    this.#isBusy = true;
    queueMicrotask(() => void this.#refresh(0));
  }
  stop() {
    this.#isStopped = true;
    clearTimeout(this.#pause);
  }
  async #refresh(repeats) {
    this.#isBusy = true;
    const topics = [...this.#wanted];
    const names = topics.map(({ name }) => name);
    const failure = await this.#cluster.refresh(names, { create: this.#create }).then(
      () => void 0,
      (error) => error instanceof KafkaError ? error : new KafkaError("INVALID_TOPIC_EXCEPTION", String(error))
    );
    this.#isBusy = false;
    if (this.#isStopped) return;
    if (failure?.retriable) this.#cluster.settings.onRetry?.(failure);
    this.#pause = setTimeout(
      () => {
        this.#pause = void 0;
        if (this.#wanted.size > 0) void this.#refresh(repeats + 1);
      },
      backoffMs(this.#cluster, repeats)
    ).unref();
    for (const topic of topics) {
      this.#wanted.delete(topic);
      const error = failure ?? this.#update(topic);
      topic.problem = error && (error.detail ?? `The broker answered ${error.error}.`);
      this.#onAnswer(topic, error?.retriable ? void 0 : error);
    }
  }
  #update(topic) {
    const known = this.#cluster.topic(topic.name);
    const brokers = new Map(this.#cluster.brokers.map((broker) => [broker.nodeId, broker]));
    topic.setLeaders(known?.partitions.map(({ leaderId }) => brokers.get(leaderId)) ?? []);
    const error = known && errorOf(known);
    if (error?.error === "TOPIC_AUTHORIZATION_FAILED")
      return new KafkaError(error.error, `Not authorized to access topics: [${topic.name}]`);
    if (error?.error === "INVALID_TOPIC_EXCEPTION")
      return new KafkaError(error.error, `Invalid topics: [${topic.name}]`);
    return error;
  }
};

// client/producer/link.ts
var LANE2 = "produce";
var Link = class {
  broker;
  /** Undefined until the connection is open, so that no batch uses up a retry on a broker that cannot be reached. */
  connection;
  /** Why the connection could not be opened. */
  failure;
  retryAtMs = Infinity;
  inFlight = 0;
  #failures;
  /** Connects at once, and calls `onChange` when that has succeeded or failed. */
  constructor(cluster, broker, former, onChange) {
    this.broker = broker;
    this.#failures = former?.failure === void 0 ? 0 : former.#failures + 1;
    this.failure = former?.failure?.retriable ? former.failure : void 0;
    void this.#open(cluster).then(onChange);
  }
  /** Whether a new link must replace this one. */
  isSpent({ host, port }, nowMs2) {
    const hasMoved = host !== this.broker.host || port !== this.broker.port;
    return hasMoved || nowMs2 >= this.retryAtMs || this.connection?.isClosed === true;
  }
  async #open(cluster) {
    try {
      const connection = cluster.connection(this.broker, LANE2);
      await connection.versions();
      this.connection = connection;
      this.failure = void 0;
    } catch (error) {
      this.failure = error;
      this.retryAtMs = performance.now() + backoffMs(cluster, this.#failures);
      if (this.failure.retriable) cluster.settings.onRetry?.(this.failure);
    }
  }
};

// client/producer/sender.ts
var MAX_TIMER_MS3 = 2 ** 31 - 1;
var TOO_LARGE = ["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE"];
var WRONG_SEQUENCE = ["OUT_OF_ORDER_SEQUENCE_NUMBER", "UNKNOWN_PRODUCER_ID"];
var Sender = class {
  counts = {
    records: 0,
    batches: 0,
    plainBytes: 0,
    wireBytes: 0,
    retriedRecords: 0,
    splitBatches: 0,
    requests: 0,
    requestMs: 0
  };
  #cluster;
  #settings;
  #accumulator;
  #session;
  #afterPass;
  #metadata;
  #links = /* @__PURE__ */ new Map();
  #isAwake = false;
  #isStopped = false;
  /** The earliest time at which the pass that is running has something to do again. */
  #nextPassMs = Infinity;
  #timer;
  #timerMs = Infinity;
  constructor(cluster, settings, accumulator, session, afterPass) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.#accumulator = accumulator;
    this.#session = session;
    this.#afterPass = afterPass;
    this.#metadata = new MetadataRefresher(
      cluster,
      (topic, refusal) => {
        if (refusal !== void 0) accumulator.failTopic(topic, refusal);
        this.wake();
      },
      settings.allowAutoCreateTopics
    );
  }
  wake = () => {
    if (this.#isAwake) return;
    this.#isAwake = true;
    setImmediate(() => this.#pass());
  };
  stop() {
    this.#isStopped = true;
    this.#metadata.stop();
    this.wake();
  }
  #pass() {
    this.#isAwake = false;
    const nowMs2 = performance.now();
    this.#nextPassMs = Infinity;
    if (!this.#isStopped) {
      const { active, blocked } = this.#accumulator;
      for (const queue of active) this.#expire(queue, nowMs2);
      this.#passAt(this.#accumulator.admitWaiting(nowMs2));
      for (const topic of blocked)
        if (topic.waiting.first && !topic.knows(topic.waiting.first.entry)) this.#metadata.want(topic);
      for (const [link, queues] of Map.groupBy([...active], (queue) => this.#linkFor(queue, nowMs2)))
        if (link !== void 0) this.#fill(link, queues, nowMs2);
    }
    this.#setTimer(nowMs2);
    this.#afterPass();
  }
  #passAt(timeMs) {
    if (timeMs < this.#nextPassMs) this.#nextPassMs = timeMs;
  }
  /** A timer that comes too early does no harm, so it is rarely replaced. */
  #setTimer(nowMs2) {
    if (this.#nextPassMs !== Infinity && this.#nextPassMs >= this.#timerMs) return;
    clearTimeout(this.#timer);
    this.#timerMs = this.#nextPassMs;
    if (this.#timerMs === Infinity) return;
    const ring = () => {
      this.#timerMs = Infinity;
      this.wake();
    };
    this.#timer = setTimeout(ring, Math.min(Math.ceil(this.#timerMs - nowMs2), MAX_TIMER_MS3));
  }
  #expire(queue, nowMs2) {
    const { deliveryTimeoutMs } = this.#settings;
    for (let batch; batch = queue.batches.find(({ isSettled }) => !isSettled); ) {
      if (nowMs2 < batch.createdMs + deliveryTimeoutMs) return;
      const problem = `Expiring ${batch.recordCount} record(s) for ${partitionName(queue)}:${deliveryTimeoutMs} ms has passed since batch creation.`;
      this.#accumulator.failBatch(
        queue,
        batch,
        new KafkaError("REQUEST_TIMED_OUT", `${problem} ${this.#whyLate(queue)}`)
      );
    }
  }
  #whyLate(queue) {
    const { leaders, problem } = this.#accumulator.topic(queue.topic);
    const leader = leaders[queue.partition];
    if (leader === void 0) return problem ?? "The partition has no leader.";
    const reason = this.#links.get(leader.nodeId)?.failure?.text ?? queue.setback?.reason;
    return reason ?? `Broker ${leader.nodeId} has not answered in time.`;
  }
  /** Returns the open link to the leader, if the partition may send now. Otherwise it starts what is missing. */
  #linkFor(queue, nowMs2) {
    if (queue.batches.length === 0) this.#accumulator.active.delete(queue);
    const oldest = queue.batches.find(({ isSettled }) => !isSettled);
    if (oldest === void 0) return void 0;
    this.#passAt(oldest.createdMs + this.#settings.deliveryTimeoutMs);
    const topic = this.#accumulator.topic(queue.topic);
    const leader = topic.leaders[queue.partition];
    if (leader === void 0 || nowMs2 - topic.refreshedMs > this.#settings.metadataMaxAgeMs)
      this.#metadata.want(topic);
    if (leader === void 0) return void 0;
    const link = this.#linkTo(leader, nowMs2);
    const { setback } = queue;
    if (link.failure?.retriable === false) this.#accumulator.failQueue(queue, link.failure);
    else if (link.connection === void 0) {
      if (link.failure !== void 0 || this.#settings.acks === 0) this.#metadata.want(topic);
      this.#passAt(link.retryAtMs);
    } else if (setback?.leaderId === leader.nodeId && nowMs2 < setback.retryAtMs)
      this.#passAt(setback.retryAtMs);
    else return link;
    return void 0;
  }
  #linkTo(broker, nowMs2) {
    let link = this.#links.get(broker.nodeId);
    if (link === void 0 || link.isSpent(broker, nowMs2))
      this.#links.set(broker.nodeId, link = new Link(this.#cluster, broker, link, this.wake));
    return link;
  }
  /** Sends requests while the link has room and a batch is due. The other partitions' batches go along. */
  #fill(link, queues, nowMs2) {
    const { maxInFlight, maxRequestBytes } = this.#settings;
    const { active } = this.#accumulator;
    while (link.inFlight < maxInFlight) {
      const offers = [];
      for (const queue of queues) {
        const identity = queue.batches.length > 0 ? this.#session.identityFor(queue) : void 0;
        const batch = identity && queue.next(link, identity, nowMs2);
        if (batch !== void 0) offers.push({ queue, batch, identity });
      }
      if (!offers.some(({ batch }) => this.#isDue(batch, nowMs2))) return;
      const shipments = [];
      let bytes = 0;
      for (const { queue, batch, identity } of offers) {
        if (bytes > 0 && bytes + batch.wireBytes > maxRequestBytes) break;
        if (!batch.prepare(this.#settings, this.wake)) continue;
        queue.depart(batch, link, identity);
        shipments.push({ topic: queue.topic, partition: queue.partition, queue, batch });
        bytes += batch.wireBytes;
        active.delete(queue);
        active.add(queue);
      }
      if (shipments.length === 0) return;
      void this.#ship(link, shipments);
    }
  }
  #isDue(batch, nowMs2) {
    const dueMs = batch.createdMs + this.#settings.lingerMs;
    const { round, pool } = this.#accumulator;
    if (!batch.isOpen || this.#settings.lingerMs === 0 || nowMs2 >= dueMs || batch.round < round || pool.isFull)
      return true;
    this.#passAt(dueMs);
    return false;
  }
  async #ship(link, shipments) {
    const { acks, transactionalId = null } = this.#settings;
    const request = {
      transactionalId,
      acks: acks === "all" ? -1 : acks,
      timeoutMs: Math.min(this.#cluster.settings.requestTimeoutMs, MAX_TIMER_MS3),
      topicData: byTopic(shipments, (shipment) => ({
        index: shipment.partition,
        records: this.#encode(shipment)
      })).map(({ name, partitions }) => ({ name, partitionData: partitions }))
    };
    const startedMs = performance.now();
    const answers = /* @__PURE__ */ new Map();
    let failure;
    link.inFlight += 1;
    try {
      if (acks === 0) await link.connection.tell(Produce, request, this.#session.produceVersions);
      else {
        const { responses } = await link.connection.request(Produce, request, this.#session.produceVersions);
        for (const { name, partitionResponses } of responses)
          for (const answer of partitionResponses)
            answers.set(this.#accumulator.topic(name).queues[answer.index], answer);
      }
    } catch (error) {
      failure = error instanceof KafkaError ? error : new KafkaError("INVALID_REQUEST", String(error));
    }
    link.inFlight -= 1;
    const nowMs2 = performance.now();
    this.counts.requests += 1;
    this.counts.requestMs += nowMs2 - startedMs;
    this.wake();
    for (const shipment of shipments) {
      const answer = answers.get(shipment.queue);
      const error = failure ?? (acks === 0 ? void 0 : errorIn(answer, shipment));
      shipment.queue.land(shipment.batch);
      if (error === void 0) this.#delivered(shipment, answer, nowMs2);
      else if (!this.#failNamedRecords(shipment, error, answer))
        this.#refused(shipment, error, link.broker.nodeId, nowMs2);
    }
  }
  #encode({ queue, batch }) {
    return batch.encode({
      codec: this.#settings.compression,
      producerId: queue.producerId,
      producerEpoch: queue.epoch,
      baseSequence: queue.producerId < 0 ? -1 : batch.sequence,
      isTransactional: this.#settings.transactionalId !== void 0
    });
  }
  #delivered({ queue, batch }, answer, nowMs2) {
    queue.delivered(batch, nowMs2);
    if (batch.isSettled) return;
    this.counts.records += batch.recordCount;
    this.counts.batches += 1;
    this.counts.plainBytes += batch.sizeBytes;
    this.counts.wireBytes += batch.wireBytes;
    batch.succeed(queue, answer?.baseOffset ?? -1, answer?.logAppendTimeMs ?? -1);
  }
  /** Returns false if the whole batch must share the error. A broker names the records that it does not take (KIP-467). */
  #failNamedRecords({ queue, batch }, error, answer) {
    const named2 = answer?.recordErrors.filter(({ batchIndex }) => batchIndex >= 0 && batchIndex < batch.recordCount) ?? [];
    const mayBeWritten = error.error === "INVALID_TIMESTAMP" && batch.failedTries > 0;
    if (named2.length === 0 || batch.isSettled || mayBeWritten || this.#settings.transactionalId !== void 0)
      return false;
    const errors = named2.map(
      (one) => [one.batchIndex, new KafkaError(error.error, one.batchIndexErrorMessage ?? error.detail)]
    );
    this.#accumulator.failRecords(queue, batch, new Map(errors));
    return true;
  }
  #refused({ queue, batch }, error, leaderId, nowMs2) {
    if (batch.isSettled) return queue.drop(batch);
    const topic = this.#accumulator.topic(queue.topic);
    if (TOO_LARGE.includes(error.error) && batch.recordCount > 1) {
      topic.batchBytes = Math.min(topic.batchBytes, batch.sizeBytes >> 1);
      this.counts.splitBatches += 1;
      return queue.split(batch);
    }
    const isWrongSequence = WRONG_SEQUENCE.includes(error.error);
    const isOwnFault = !isWrongSequence || queue.batches[0] === batch;
    const canRetry = isWrongSequence ? this.#settings.transactionalId === void 0 : error.retriable;
    if (error.retriable) this.#metadata.want(topic);
    if (isOwnFault && (!canRetry || batch.failedTries >= this.#settings.retries))
      return this.#accumulator.failBatch(queue, batch, error);
    this.counts.retriedRecords += batch.recordCount;
    if (!isOwnFault) return queue.holdBack();
    if (isWrongSequence) queue.renumber();
    const retryAtMs = nowMs2 + backoffMs(this.#cluster, batch.failedTries);
    queue.retryLater(batch, {
      leaderId,
      retryAtMs,
      reason: error.detail ?? `The last error was ${error.error}.`
    });
    this.#cluster.settings.onRetry?.(error);
  }
};
function errorIn(answer, shipment) {
  if (answer === void 0)
    return new KafkaError("NETWORK_EXCEPTION", `The broker's response lacks ${partitionName(shipment)}.`);
  const errorMessage = answer.recordErrors[0]?.batchIndexErrorMessage ?? answer.errorMessage;
  const error = errorOf({ errorCode: answer.errorCode, errorMessage });
  return error?.error === "DUPLICATE_SEQUENCE_NUMBER" ? void 0 : error;
}

// common/protocol/apis/init-producer-id.ts
init_schema();
var InitProducerId = defineApi({
  key: 22,
  name: "InitProducerId",
  versions: "0-5",
  flexible: "2+",
  request: {
    transactionalId: t.string.nullable(),
    transactionTimeoutMs: t.int32,
    producerId: t.int64.versions("3+").default(-1),
    producerEpoch: t.int16.versions("3+").default(-1)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    producerId: t.int64.default(-1),
    producerEpoch: t.int16
  }
});

// client/producer/session.ts
var NO_IDENTITY = { producerId: -1, producerEpoch: -1 };
var PRODUCE_BY_NAME = { maxVersion: 12 };
var ANONYMOUS = { produceVersions: PRODUCE_BY_NAME, identityFor: () => NO_IDENTITY };
var IdempotentSession = class {
  produceVersions = PRODUCE_BY_NAME;
  #cluster;
  #outbox;
  #identity;
  #isAsking = false;
  constructor(cluster, outbox) {
    this.#cluster = cluster;
    this.#outbox = outbox;
  }
  identityFor(queue) {
    if (this.#identity !== void 0 && queue.hasUsedUp(this.#identity)) this.#identity = void 0;
    if (this.#identity === void 0 && !this.#isAsking) void this.#ask();
    return this.#identity;
  }
  async #ask() {
    this.#isAsking = true;
    const request = { transactionalId: null, transactionTimeoutMs: 2147483647 };
    const attempt = async () => checked(await this.#cluster.requestAny(InitProducerId, request));
    try {
      this.#identity = await this.#cluster.retry("InitProducerId", attempt, { signal: this.#outbox.signal });
    } catch (error) {
      if (!error.retriable) this.#outbox.failAll(error);
    }
    this.#isAsking = false;
    this.#outbox.wake();
  }
};

// common/protocol/apis/add-offsets-to-txn.ts
init_schema();
var AddOffsetsToTxn = defineApi({
  key: 25,
  name: "AddOffsetsToTxn",
  versions: "0-4",
  flexible: "3+",
  request: {
    transactionalId: t.string,
    producerId: t.int64,
    producerEpoch: t.int16,
    groupId: t.string
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16
  }
});

// common/protocol/apis/add-partitions-to-txn.ts
init_schema();
var AddPartitionsToTxn = defineApi({
  key: 24,
  name: "AddPartitionsToTxn",
  versions: "0-5",
  flexible: "3+",
  request: {
    transactions: t.array({
      transactionalId: t.string,
      producerId: t.int64,
      producerEpoch: t.int16,
      verifyOnly: t.boolean,
      topics: t.array({
        name: t.string,
        partitions: t.array(t.int32)
      })
    }).versions("4+"),
    v3AndBelowTransactionalId: t.string.versions("0-3"),
    v3AndBelowProducerId: t.int64.versions("0-3"),
    v3AndBelowProducerEpoch: t.int16.versions("0-3"),
    v3AndBelowTopics: t.array({
      name: t.string,
      partitions: t.array(t.int32)
    }).versions("0-3")
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16.versions("4+"),
    resultsByTransaction: t.array({
      transactionalId: t.string,
      topicResults: t.array({
        name: t.string,
        resultsByPartition: t.array({
          partitionIndex: t.int32,
          partitionErrorCode: t.int16
        })
      })
    }).versions("4+"),
    resultsByTopicV3AndBelow: t.array({
      name: t.string,
      resultsByPartition: t.array({
        partitionIndex: t.int32,
        partitionErrorCode: t.int16
      })
    }).versions("0-3")
  }
});

// common/protocol/apis/end-txn.ts
init_schema();
var EndTxn = defineApi({
  key: 26,
  name: "EndTxn",
  versions: "0-5",
  flexible: "3+",
  request: {
    transactionalId: t.string,
    producerId: t.int64,
    producerEpoch: t.int16,
    committed: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    producerId: t.int64.versions("5+").default(-1),
    producerEpoch: t.int16.versions("5+").default(-1)
  }
});

// common/protocol/apis/txn-offset-commit.ts
init_schema();
var TxnOffsetCommit = defineApi({
  key: 28,
  name: "TxnOffsetCommit",
  versions: "0-5",
  flexible: "3+",
  request: {
    transactionalId: t.string,
    groupId: t.string,
    producerId: t.int64,
    producerEpoch: t.int16,
    generationId: t.int32.versions("3+").default(-1),
    memberId: t.string.versions("3+"),
    groupInstanceId: t.string.nullable().versions("3+").default(null),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        committedOffset: t.int64,
        committedLeaderEpoch: t.int32.versions("2+").default(-1),
        committedMetadata: t.text.nullable()
      })
    })
  },
  response: {
    throttleTimeMs: t.int32,
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16
      })
    })
  }
});

// client/producer/transactions.ts
init_errors();
var FATAL = [
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_ID_MAPPING",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  "CLUSTER_AUTHORIZATION_FAILED",
  "UNSUPPORTED_VERSION"
];
var NEXT_STEP = {
  new: "No transaction is open. Await begin() first.",
  ready: "No transaction is open. Await begin() first.",
  open: "A transaction is open. Call commit() or abort() first.",
  abortable: "The transaction has failed. Call abort() first.",
  committing: "The commit has not ended. Await it, or call commit() again if it timed out.",
  aborting: "The abort has not ended. Await it, or call abort() again if it timed out."
};
var Transactions = class {
  state = "new";
  /** Counts the transactions that have begun. */
  number = 0;
  #cluster;
  #settings;
  #outbox;
  #id;
  #identity = NO_IDENTITY;
  #version = 1;
  #failure;
  /** The coordinator may know of the transaction. */
  #hasBegun = false;
  /** Records have failed, so the sequences have gaps. Or an EndTxn may still arrive, and would end the next transaction. */
  #needsEpoch = false;
  #added = /* @__PURE__ */ new Set();
  #toAdd = /* @__PURE__ */ new Set();
  /** The end of the last step. Steps that ask a coordinator run one after another. */
  #lastStep = Promise.resolve();
  /** The commit or abort that is under way. */
  #ending;
  constructor(cluster, settings, outbox) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.#outbox = outbox;
    this.#id = settings.transactionalId;
  }
  /** From version 12 on, a Produce adds its partitions to the transaction. */
  get produceVersions() {
    return this.#version === 2 ? { ...PRODUCE_BY_NAME, minVersion: 12 } : { maxVersion: 11 };
  }
  /** Why the transaction cannot be committed. */
  get failure() {
    return this.#failure;
  }
  identityFor(queue) {
    if (this.#failure !== void 0) return void 0;
    this.#hasBegun = true;
    if (this.#version === 2 || this.#added.has(queue)) return this.#identity;
    if (this.#toAdd.size === 0) void this.#step(() => this.#addPartitions());
    this.#toAdd.add(queue);
    return void 0;
  }
  /** Throws unless the state is one of `allowed`. After a failure, it throws that failure. */
  expect(...allowed) {
    if (allowed.includes(this.state)) return;
    if (this.state === "fatal" || this.state === "abortable" && allowed.includes("open"))
      throw this.#failure;
    throw new KafkaError("INVALID_TXN_STATE", NEXT_STEP[this.state]);
  }
  /** A record or a step has failed, so the transaction cannot be committed. */
  fail(error) {
    this.#needsEpoch = true;
    const isFatal = FATAL.includes(error.error);
    if (this.state === "fatal" || this.#failure !== void 0 && !isFatal) return;
    this.state = isFatal ? "fatal" : "abortable";
    this.#failure = error;
    queueMicrotask(() => this.#outbox.failAll(error));
  }
  init() {
    return this.#step(async () => {
      if (this.state === "fatal") throw this.#failure;
      if (this.state !== "new") return;
      await this.#newEpoch();
      this.state = "ready";
    });
  }
  async begin() {
    if (this.state === "new") await this.init();
    this.expect("ready");
    this.state = "open";
    this.number += 1;
  }
  async sendOffsets(offsets, group) {
    this.expect("open");
    if (offsets.length === 0) return;
    const member = "mayCommitAgain" in group ? group : { groupMetadata: () => group, mayCommitAgain: () => false };
    await this.#step(async () => {
      if (this.#failure !== void 0) throw this.#failure;
      this.#hasBegun = true;
      try {
        if (this.#version === 1) await this.#addGroup(member.groupMetadata().groupId);
        await this.#commitOffsets(offsets, member);
      } catch (error) {
        this.fail(error);
        throw error;
      }
    });
  }
  /** `flush` resolves when all records are settled. */
  async commit(flush) {
    this.expect("open", "committing");
    this.state = "committing";
    return this.#endOnce(async () => {
      await flush();
      await this.#lastStep;
      if (this.#failure !== void 0) throw this.#failure;
      await this.#end(true);
    });
  }
  /** `landed` resolves when no batch is in flight. */
  async abort(landed) {
    if (this.state === "abortable" && this.#ending !== void 0) await this.ended();
    this.expect("open", "abortable", "aborting");
    this.state = "aborting";
    this.#failure ??= new KafkaError("TRANSACTION_ABORTABLE", "The transaction was aborted.");
    this.#outbox.failAll(this.#failure);
    return this.#endOnce(async () => {
      await landed();
      await this.#lastStep;
      this.expect("aborting");
      await this.#end(false);
    });
  }
  /** Resolves when no commit or abort is under way. */
  async ended() {
    await this.#ending?.catch(() => void 0);
  }
  #endOnce(end) {
    return this.#ending ??= end().finally(() => this.#ending = void 0);
  }
  async #end(committed) {
    try {
      if (this.#hasBegun) await this.#endAtCoordinator(committed);
      this.#hasBegun = false;
      if (this.#needsEpoch && this.#version === 1) await this.#newEpoch();
    } catch (thrown) {
      const error = thrown;
      if (error.retriable) throw error;
      this.state = committed && error.error === "TRANSACTION_ABORTABLE" ? "abortable" : "fatal";
      throw this.#failure = error;
    }
    this.#added.clear();
    this.#needsEpoch = false;
    this.#failure = void 0;
    this.state = "ready";
  }
  async #endAtCoordinator(committed) {
    const request = { ...this.#signature(), committed };
    const versions = this.#version === 2 ? { minVersion: 5 } : { maxVersion: 4 };
    let unanswered = 0;
    const next = await this.#ask("EndTxn", async (coordinator) => {
      unanswered += 1;
      const response = await coordinator.request(EndTxn, request, versions);
      unanswered -= 1;
      if (errorOf(response)?.error !== "INVALID_TXN_STATE") return checked(response);
      if (!committed && this.#version === 1) return response;
      if (!committed || this.#version === 1) throw errorOf(response);
      const why = `It may have been open for more than ${this.#settings.transactionTimeoutMs} ms.`;
      throw new KafkaError("TRANSACTION_ABORTABLE", `The coordinator has aborted the transaction. ${why}`);
    }).finally(() => this.#needsEpoch ||= unanswered > 0);
    if (this.#version === 2) this.#identity = next;
  }
  /** The first call fences earlier producers, and ends the transaction that they have left open. */
  async #newEpoch() {
    const { transactionTimeoutMs, maxTransactionVersion } = this.#settings;
    const request = { ...this.#signature(), transactionTimeoutMs };
    const [identity, { finalizedFeatures }] = await this.#ask("InitProducerId", async (coordinator) => {
      return [
        checked(await coordinator.request(InitProducerId, request)),
        await coordinator.versions()
      ];
    });
    const offered = finalizedFeatures.find(({ name }) => name === "transaction.version")?.maxVersionLevel ?? 0;
    this.#identity = identity;
    this.#version = Math.min(offered, maxTransactionVersion) >= 2 ? 2 : 1;
  }
  async #addPartitions() {
    const queues = [...this.#toAdd];
    const request = {
      v3AndBelowTransactionalId: this.#id,
      v3AndBelowProducerId: this.#identity.producerId,
      v3AndBelowProducerEpoch: this.#identity.producerEpoch,
      v3AndBelowTopics: byTopic(queues, ({ partition }) => partition)
    };
    try {
      await this.#ask("AddPartitionsToTxn", async (coordinator) => {
        const response = await coordinator.request(AddPartitionsToTxn, request, { maxVersion: 3 });
        const results = response.resultsByTopicV3AndBelow.flatMap((topic) => topic.resultsByPartition);
        checkAll(results.map(({ partitionErrorCode }) => partitionErrorCode));
      });
      for (const queue of queues) this.#added.add(queue);
    } catch (error) {
      this.fail(error);
    }
    this.#toAdd.clear();
    this.#outbox.wake();
  }
  #addGroup(groupId) {
    return this.#ask("AddOffsetsToTxn", async (coordinator) => {
      checked(await coordinator.request(AddOffsetsToTxn, { ...this.#signature(), groupId }));
    });
  }
  #commitOffsets(offsets, member) {
    const { groupId } = member.groupMetadata();
    const topics = byTopic(offsets, ({ partition, offset, leaderEpoch = -1, metadata = "" }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata
    }));
    const signature = this.#signature();
    const versions = this.#version === 2 ? { minVersion: 5 } : { maxVersion: 4 };
    const commit = async (coordinator) => {
      const sentAs = member.groupMetadata();
      const { generationId = -1, memberId = "", groupInstanceId = null } = sentAs;
      const request = { ...signature, groupId, generationId, memberId, groupInstanceId, topics };
      const response = await coordinator.request(TxnOffsetCommit, request, versions);
      try {
        checkAll(response.topics.flatMap(({ partitions }) => partitions.map(({ errorCode: errorCode2 }) => errorCode2)));
      } catch (error) {
        if (!member.mayCommitAgain(error, sentAs)) throw error;
        throw new KafkaError("COORDINATOR_LOAD_IN_PROGRESS", `Group ${groupId} is rebalancing.`);
      }
    };
    return this.#ask("TxnOffsetCommit", commit, "group", groupId);
  }
  #signature() {
    const { producerId, producerEpoch } = this.#identity;
    return { transactionalId: this.#id, producerId, producerEpoch };
  }
  #step(run) {
    const step = this.#lastStep.then(run);
    this.#lastStep = step.catch(() => void 0);
    return step;
  }
  /** `use` must change no state, because it may still run after the call has timed out. */
  async #ask(what, use, kind = "transaction", key = this.#id) {
    const cluster = this.#cluster;
    const attempt = () => cluster.withCoordinator(kind, key, (address) => use(cluster.connection(address)));
    try {
      return await cluster.retry(what, attempt, {
        timeoutMs: this.#settings.maxBlockMs,
        signal: this.#outbox.signal
      });
    } catch (error) {
      if (!(error instanceof KafkaError)) throw new KafkaError("INVALID_REQUEST", `${what}: ${String(error)}`);
      const isFenced = error.error === "PRODUCER_FENCED" || error.error === "INVALID_PRODUCER_EPOCH" && kind === "transaction";
      if (!isFenced) throw error;
      throw new KafkaError(
        "PRODUCER_FENCED",
        `A newer producer has the transactional id ${this.#id}, or a transaction was open for more than ${this.#settings.transactionTimeoutMs} ms. Close this producer.`
      );
    }
  }
};
function checkAll(errorCodes) {
  const errors = errorCodes.flatMap((errorCode2) => errorOf({ errorCode: errorCode2 }) ?? []);
  const causes = errors.filter(({ error: error2 }) => error2 !== "OPERATION_NOT_ATTEMPTED");
  const error = causes.find(({ retriable }) => !retriable) ?? causes[0] ?? errors[0];
  if (error !== void 0) throw error;
}

// client/producer/unheard-failures.ts
var UnheardFailures = class {
  /** The round of the latest record without a callback. */
  writtenRound = 0;
  /** The first failure that no call has reported, and the latest round that it may concern. */
  #pending;
  #calls = /* @__PURE__ */ new Set();
  get isEmpty() {
    return this.#pending === void 0;
  }
  add(error, round) {
    this.#pending = { error: this.#pending?.error ?? error, untilRound: this.writtenRound };
    for (const call2 of this.#calls) if (round <= call2.round) call2.error ??= error;
  }
  /** Waits, and then throws if a record up to `round` has failed. */
  async reportAfter(round, wait) {
    const call2 = { round, error: this.#pending?.error };
    this.#calls.add(call2);
    await wait;
    this.#calls.delete(call2);
    if (call2.error === void 0) return;
    if (this.#pending !== void 0 && this.#pending.untilRound <= round) this.#pending = void 0;
    throw call2.error;
  }
};

// client/producer/producer.ts
var BYTES_PER_TURN = 512 * 1024;
var Producer = class {
  settings;
  #accumulator;
  #sender;
  #transactions;
  #closed = new AbortController();
  #waiters = /* @__PURE__ */ new Set();
  #unheard = new UnheardFailures();
  #failedRecords = 0;
  #pauseAtBytes = BYTES_PER_TURN;
  #closing;
  /** Connects only when there are records. Throws if the options are wrong. */
  constructor(cluster, options = {}) {
    checkCluster(cluster, "new Producer");
    const settings = this.settings = settingsOf2(options, cluster.settings.onWarning);
    const outbox = {
      signal: this.#closed.signal,
      wake: () => this.#sender.wake(),
      failAll: (error) => this.#accumulator.failAll(error)
    };
    this.#accumulator = new Accumulator(settings, {
      onWork: () => outbox.wake(),
      onFailure: (error, recordCount, isSilent, round) => {
        this.#failedRecords += recordCount;
        if (this.#transactions !== void 0) this.#transactions.fail(error);
        else if (isSilent) this.#unheard.add(error, round);
        outbox.wake();
      }
    });
    if (settings.transactionalId !== void 0)
      this.#transactions = new Transactions(cluster, settings, outbox);
    const session = this.#transactions ?? (settings.idempotent ? new IdempotentSession(cluster, outbox) : ANONYMOUS);
    this.#sender = new Sender(cluster, settings, this.#accumulator, session, () => this.#afterPass());
  }
  get metrics() {
    const bufferedBytes = this.#accumulator.pool.usedBytes;
    return { ...this.#sender.counts, failedRecords: this.#failedRecords, bufferedBytes };
  }
  /**
   * What to do after a failure: `abortable` needs `abort()`, `fatal` needs a new producer, and `committing` or `aborting`
   * need the same call again. Undefined without a transactional id.
   */
  get transactionState() {
    return this.#transactions?.state;
  }
  /**
   * Resolves when the record is delivered. Records keep the order of the calls, so there is no need to await each one. After
   * a timeout or a lost connection, a record that has failed may still be in the log.
   */
  send(record) {
    return new Promise((resolve, reject) => {
      this.write(record, (error, delivery) => delivery === void 0 ? reject(error) : resolve(delivery));
    });
  }
  /**
   * Like `send`, without the cost of a promise. It always takes the record. If it returns false, await `room()` before you
   * write more. Without a callback or the option `onFailure`, a failure of the record rejects the next `room()`, `flush()` or `close()`.
   */
  write(record, callback) {
    if (this.#closing !== void 0) throw new ClosedError();
    if (this.#transactions !== void 0 && this.#transactions.state !== "open")
      this.#transactions.expect("open");
    const accumulator = this.#accumulator;
    if (callback === void 0) this.#unheard.writtenRound = accumulator.round;
    accumulator.add(new Entry(record, callback, accumulator.round));
    return accumulator.blocked.size === 0 && this.#isTurnShort() && this.#unheard.isEmpty;
  }
  /** Resolves when no record waits for memory or for its topic. Each waits for `maxBlockMs` at most. */
  async room() {
    await this.#unheard.reportAfter(
      Infinity,
      this.#until(() => this.#accumulator.blocked.size === 0)
    );
    this.#checkTransaction();
  }
  /**
   * Writes the records at the pace of the brokers, and resolves when all of them are delivered. Calls may overlap: each reports only
   * its own records. After a failure it takes no further records, unless the producer has `onFailure`. Some may be delivered by then.
   */
  async sendAll(records) {
    if (typeof records !== "object" || !(Symbol.iterator in records || Symbol.asyncIterator in records))
      throw new TypeError(
        "sendAll needs an array of records, or another iterable. For one record, call send."
      );
    const transaction = this.#transactions?.number;
    let unsettled = 0;
    let failure;
    const count = (error) => {
      unsettled -= 1;
      failure ??= error;
    };
    count.onlyCounts = true;
    const write = (record) => {
      if (failure !== void 0 && this.settings.onFailure === void 0) throw failure;
      if (transaction !== this.#transactions?.number)
        throw new KafkaError(
          "INVALID_TXN_STATE",
          "The transaction has ended before its sendAll. Await sendAll inside the transaction."
        );
      const hasRoom = this.write(record, count);
      unsettled += 1;
      return hasRoom ? void 0 : this.#roomFor(record.topic);
    };
    try {
      let pause;
      if (Symbol.iterator in records) {
        for (const record of records) if (pause = write(record)) await pause;
      } else for await (const record of records) if (pause = write(record)) await pause;
    } finally {
      this.#accumulator.round += 1;
      await this.#until(() => unsettled === 0);
    }
    if (failure !== void 0) throw failure;
    this.#checkTransaction();
  }
  /** Sends the records so far without lingering, and resolves when each is delivered or has failed. */
  async flush() {
    await this.#unheard.reportAfter(this.#accumulator.round, this.#settled());
    this.#checkTransaction();
  }
  /**
   * Flushes, or aborts the open transaction, and ends the producer. Records that are not delivered after `timeoutMs` fail.
   * The cluster stays open.
   */
  close({ timeoutMs } = {}) {
    if (timeoutMs === void 0) return this.#closing ??= this.#close();
    const timer = setTimeout(() => this.#stop(), timeoutMs);
    return this.close().finally(() => clearTimeout(timer));
  }
  /**
   * Fences the earlier producers with this transactional id, and ends their transaction. The first `begin` does that too.
   * Call `init` before you read the offsets that those producers have committed.
   */
  async init() {
    return this.#transactional().init();
  }
  async begin() {
    return this.#transactional().begin();
  }
  /**
   * Makes a group's offsets part of the transaction. With the Consumer itself as `group`, a rebalance that leaves it its partitions fails
   * no transaction. Do not poll meanwhile.
   */
  async sendOffsets(offsets, group) {
    return this.#transactional().sendOffsets(offsets, group);
  }
  /** Flushes and commits. It rejects if any record of the transaction has failed; see `transactionState` then. */
  async commit() {
    return this.#transactional().commit(() => this.#settled());
  }
  /** Records that are not delivered yet fail. */
  async abort() {
    return this.#transactional().abort(() => this.#landed());
  }
  /** Runs `work` in a transaction and commits it. If either fails, it aborts where that is possible, and rejects. */
  async transaction(work) {
    await this.begin();
    try {
      const result = await work();
      await this.commit();
      return result;
    } catch (error) {
      if (this.#canAbort()) await this.abort();
      throw error;
    }
  }
  #transactional() {
    if (this.#closing !== void 0) throw new ClosedError();
    if (this.#transactions !== void 0) return this.#transactions;
    throw new KafkaError("INVALID_TXN_STATE", "Transactions need a producer with the option transactionalId.");
  }
  #canAbort() {
    return this.transactionState === "open" || this.transactionState === "abortable";
  }
  async #close() {
    if (this.#canAbort()) await this.abort().catch(() => void 0);
    try {
      await this.#unheard.reportAfter(Infinity, this.#settled());
      await this.#transactions?.ended();
    } finally {
      this.#stop();
    }
  }
  #stop() {
    this.#closed.abort(new ClosedError());
    this.#sender.stop();
    this.#accumulator.failAll(new ClosedError());
  }
  #checkTransaction() {
    if (this.#transactions?.failure !== void 0) throw this.#transactions.failure;
  }
  #isTurnShort() {
    return this.#accumulator.pool.takenBytes < this.#pauseAtBytes;
  }
  /** Waits until the topic's latest record has left the waiting line. Later records and other topics do not matter. */
  #roomFor(topic) {
    const line = this.#accumulator.waitingLineOf(topic);
    const ticket = line === void 0 ? 0 : line.shifted + line.length;
    const hasLeft = () => line === void 0 || line.shifted >= ticket;
    return hasLeft() && this.#isTurnShort() ? void 0 : this.#until(hasLeft);
  }
  #settled() {
    const round = this.#accumulator.round++;
    return this.#until(() => this.#accumulator.oldestRound() > round);
  }
  #landed() {
    return this.#until(() => this.#accumulator.active.size === 0);
  }
  /** The condition is tested after each pass of the sender. */
  #until(isMet) {
    this.#sender.wake();
    return new Promise((resolve) => this.#waiters.add({ isMet, resolve }));
  }
  #afterPass() {
    this.#pauseAtBytes = this.#accumulator.pool.takenBytes + BYTES_PER_TURN;
    for (const waiter of this.#waiters)
      if (this.#closed.signal.aborted || waiter.isMet()) {
        this.#waiters.delete(waiter);
        waiter.resolve();
      }
  }
};

// client/consumer/consumer.ts
var import_promises10 = __toESM(require_promises(), 1);
var import_node_util7 = __toESM(require_node_util(), 1);
init_errors();

// common/runtime/aborted.ts
function aborted(signal) {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener("abort", () => resolve(), { once: true });
  });
}

// client/passing-errors.ts
var REBALANCE = [
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "REBALANCE_IN_PROGRESS",
  "STALE_MEMBER_EPOCH",
  "FENCED_MEMBER_EPOCH"
];
var LOST_TRANSACTION = [
  "TRANSACTION_ABORTABLE",
  "INVALID_TXN_STATE",
  "INVALID_PRODUCER_ID_MAPPING",
  "UNKNOWN_PRODUCER_ID",
  "OUT_OF_ORDER_SEQUENCE_NUMBER"
];
var FENCED = ["PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH"];

// client/stop-signal.ts
var import_node_events = __toESM(require_node_events(), 1);
var STOP_KINDS = { signal: "signal", stopTimeoutMs: "number" };
var STOP_TIMEOUT_MS = 3e4;
var SIGNALS = ["SIGTERM", "SIGINT"];
var ECHO_MS = 500;
var GRACE_MS = 5e3;
var ProcessSignals = class {
  calls = 0;
  stop = new AbortController();
  #first;
  constructor() {
    (0, import_node_events.setMaxListeners)(0, this.stop.signal);
    for (const name of SIGNALS) process.prependListener(name, this.#onSignal);
  }
  end() {
    const first = this.#first;
    if (first === void 0 || first.isHandled) this.#stopListening();
    else setTimeout(() => this.#raise(first.name), GRACE_MS).unref();
  }
  #onSignal = (name) => {
    this.#first ??= { name, atMs: performance.now(), isHandled: isHandled(name) };
    if (performance.now() - this.#first.atMs > ECHO_MS && !isHandled(name)) this.#raise(name);
    this.stop.abort();
  };
  #raise(name) {
    this.#stopListening();
    if (shared !== void 0) shared.#stopListening();
    process.kill(process.pid, name);
  }
  #stopListening() {
    for (const name of SIGNALS) process.off(name, this.#onSignal);
  }
};
function isHandled(name) {
  const hooks = [
    Reflect.get(globalThis, /* @__PURE__ */ Symbol.for("signal-exit emitter")),
    Reflect.get(process, "__signal_exit_emitter__")
  ];
  return process.listenerCount(name) > hooks.reduce((ours, hook) => ours + (hook?.count ?? 0), 1);
}
var shared;
async function withStop(given2, onStop, work) {
  const signals = given2 === void 0 ? shared ??= new ProcessSignals() : void 0;
  const signal = given2 ?? signals.stop.signal;
  if (signals !== void 0) signals.calls += 1;
  if (signal.aborted) onStop();
  signal.addEventListener("abort", onStop);
  try {
    await work();
  } finally {
    signal.removeEventListener("abort", onStop);
    if (signals !== void 0 && (signals.calls -= 1) === 0) {
      shared = void 0;
      signals.end();
    }
  }
}

// client/consumer/background.ts
var import_node_events2 = __toESM(require_node_events(), 1);
var import_promises8 = __toESM(require_promises(), 1);
init_errors();
var TURN_MS = 5;
var MAX_TIMER_MS4 = 2 ** 31 - 1;
var MAX_BACKOFF_MS3 = 1e3;
var Bell = class {
  #hasRung = false;
  #wake;
  ring = () => {
    this.#hasRung = true;
    this.#wake?.();
  };
  async wait(timeoutMs = Infinity) {
    if (!this.#hasRung) {
      const timer = timeoutMs > MAX_TIMER_MS4 ? void 0 : setTimeout(this.ring, Math.max(0, timeoutMs));
      await new Promise((resolve) => this.#wake = resolve);
      clearTimeout(timer);
    }
    this.#wake = void 0;
    this.#hasRung = false;
  }
};
var consumers = 0;
var Background = class {
  cluster;
  settings;
  /** Rings when a poll may have something to do. */
  pollBell = new Bell();
  #failure;
  #lastingFailure;
  #isStopped = false;
  #id = consumers += 1;
  #stop = new AbortController();
  #connections = /* @__PURE__ */ new Set();
  constructor(cluster, settings) {
    this.cluster = cluster;
    this.settings = settings;
    (0, import_node_events2.setMaxListeners)(0, this.signal);
  }
  /** Aborted when the consumer, or its cluster, is closed. */
  get signal() {
    return this.#stop.signal;
  }
  /** Each consumer has its own connections for requests that wait at the broker. */
  connection(address, lane) {
    this.signal.throwIfAborted();
    const connection = this.cluster.connection(address, `${lane} ${this.#id}`);
    if (!this.#connections.has(connection)) {
      for (const other of this.#connections) if (other.isClosed) this.#connections.delete(other);
      this.#connections.add(connection);
    }
    return connection;
  }
  /** Takes the error of a loop, which then tries again. The application gets it only if another try cannot help. */
  report(error) {
    if (error instanceof ClosedError) this.stop();
    else if (isRetriable(error)) this.cluster.settings.onRetry?.(error);
    else this.fail(error);
  }
  /** The next poll throws the error. */
  fail(error) {
    this.#failure ??= error;
    this.pollBell.ring();
  }
  /** Every later poll throws the error. */
  end(error) {
    this.#lastingFailure = error;
    this.pollBell.ring();
  }
  get hasFailure() {
    return this.#failure !== void 0 || this.#lastingFailure !== void 0 || this.#isStopped;
  }
  throwFailure() {
    const failure = this.#failure ?? this.#lastingFailure;
    this.#failure = void 0;
    if (failure !== void 0) throw failure;
  }
  warn = (message) => {
    const warn = this.settings.onWarning ?? this.cluster.settings.onWarning ?? warnByDefault;
    warn(message);
  };
  /** Pauses a loop after `failures` failures in a row. */
  async backOff(failures) {
    const pauseMs = Math.min(
      MAX_BACKOFF_MS3,
      (this.cluster.settings.retryBackoffMs + 1) * 1.5 ** (failures - 1)
    );
    await (0, import_promises8.setTimeout)(pauseMs * (0.8 + 0.4 * Math.random()), void 0, { signal: this.signal }).catch(() => {
    });
  }
  stop() {
    this.#isStopped = true;
    this.#stop.abort(new ClosedError());
    for (const connection of this.#connections) connection.close();
    this.pollBell.ring();
  }
};
function isRetriable(error) {
  return error instanceof KafkaError && error.retriable;
}

// common/protocol/control-records.ts
init_errors();
var ABORT = 0;
var COMMIT = 1;
function readEndMarker(batch) {
  const [record] = decodeRecords(batch);
  if (record === void 0) return void 0;
  const { key, value, timestamp } = record;
  if (key === null || key.length < 4) {
    throw new KafkaError("CORRUPT_MESSAGE", `the control batch at offset ${batch.baseOffset} has no type`);
  }
  const type = key.readInt16BE(2);
  if (type !== ABORT && type !== COMMIT) return void 0;
  if (value === null || value.length < 6) {
    throw new KafkaError(
      "CORRUPT_MESSAGE",
      `the marker at offset ${batch.baseOffset} has no coordinator epoch`
    );
  }
  return { isAborted: type === ABORT, coordinatorEpoch: value.readInt32BE(2), timestamp };
}

// client/consumer/partition-reader.ts
init_errors();
init_schema();
function placeOf(record) {
  return `offset ${record.offset} of ${partitionName(record)}`;
}
function copyOf(record) {
  const { key, value, headers } = record;
  return {
    ...record,
    key: key && Buffer.from(key),
    value: value && Buffer.from(value),
    headers: headers === NO_HEADERS2 ? headers : headers.map((header) => ({ key: header.key, value: header.value && Buffer.from(header.value) }))
  };
}
function sizeOf({ key, value, headers }) {
  const sizeBytes = OBJECT_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  return headers.reduce(
    (sum, one) => sum + OBJECT_BYTES + one.key.length + (one.value?.length ?? 0),
    sizeBytes
  );
}
var OBJECT_BYTES = 200;
var NO_HEADERS2 = Object.freeze([]);
var PartitionReader = class {
  topic;
  partition;
  name;
  topicId = ZERO_UUID;
  /** Where the reader starts. It is undefined once a broker has turned it into `position`. */
  start = "committed";
  /** The offset of the next record to hand out, and the leader epoch of the record before it. */
  position = -1;
  epoch = -1;
  /** The position before the first record that was handed out. */
  beganAt;
  /** The position before the records that were handed out in `round` (readers.ts). */
  inHand = { round: -1, offset: -1, epoch: -1 };
  /** The last offset that this consumer has committed. */
  committedOffset;
  /** The offset of the next fetch, and the leader epoch of the record before it. */
  fetchOffset = -1;
  fetchEpoch = -1;
  /** The end of what this consumer may read, by the latest fetch. */
  endOffset;
  /** Grows whenever the answers to earlier requests become useless. */
  version = 0;
  /** It is paused while the application wants that, or while a failed record waits for its retry. */
  pausedBy = { application: false, retry: false };
  isPaused = false;
  /** What must happen before the next request about this partition. */
  waitsFor;
  /** Since when the metadata has an older leader epoch than the position. */
  staleSinceMs;
  chunks = [];
  #checkCrcs;
  #maxDecompressedBytes;
  #abortedProducers = /* @__PURE__ */ new Set();
  /** Records that were handed out and have come back, and the position after them. They come before the chunks. */
  #kept;
  #nextBatch = 0;
  #cursor;
  #baseOffset = 0;
  #lastOffset = 0;
  #baseTimestamp = 0;
  #timestampType = "CreateTime";
  #batchEpoch = -1;
  constructor({ topic, partition }, checkCrcs, maxDecompressedBytes) {
    this.topic = topic;
    this.partition = partition;
    this.name = partitionName(this);
    this.#checkCrcs = checkCrcs;
    this.#maxDecompressedBytes = maxDecompressedBytes;
  }
  get hasUnread() {
    return this.chunks.length > 0 || this.#kept !== void 0;
  }
  /** Takes back the records that were handed out last. `epoch` belongs to the record before them. */
  keep(records, epoch) {
    const after = this.#kept ?? { records: [], position: this.position, epoch: this.epoch };
    this.#kept = { ...after, records: records.concat(after.records) };
    this.position = records[0].offset;
    this.epoch = epoch;
  }
  /** Hands out records that have come back. Call it before `next`. */
  takeKept(maxRecords) {
    const kept = this.#kept;
    if (kept === void 0) return [];
    const records = kept.records.splice(0, maxRecords);
    if (kept.records.length === 0) this.#kept = void 0;
    this.position = kept.records[0]?.offset ?? kept.position;
    this.epoch = kept.records.length === 0 ? kept.epoch : records.at(-1).leaderEpoch;
    return records;
  }
  /** Drops what is fetched ahead. */
  moveTo(place, epoch = -1) {
    this.start = typeof place === "number" ? void 0 : place;
    this.position = this.fetchOffset = typeof place === "number" ? place : -1;
    this.epoch = this.fetchEpoch = epoch;
    this.version += 1;
    this.waitsFor = this.#kept = void 0;
    while (this.chunks.length > 0) this.#endChunk();
  }
  /** Drops what is fetched ahead, and keeps the position. */
  rewind() {
    this.moveTo(this.start ?? this.position, this.epoch);
  }
  add(chunk) {
    const last = chunk.batches.at(-1);
    this.fetchOffset = Math.max(this.fetchOffset, last.lastOffset + 1);
    this.fetchEpoch = last.leaderEpoch;
    chunk.delivery.unreadChunks += 1;
    this.chunks.push(chunk);
  }
  /** Returns the next record of the first chunk. At its end, drops the chunk and returns undefined. Throws CORRUPT_MESSAGE. */
  next() {
    try {
      do {
        const cursor2 = this.#cursor;
        if (cursor2 === void 0) continue;
        while (cursor2.next()) {
          const offset = this.#baseOffset + cursor2.offsetDelta;
          if (offset >= this.position) return this.#handOut(cursor2, offset);
        }
        this.#passBatch();
      } while (this.#openBatch());
    } catch (error) {
      throw new KafkaError(
        "CORRUPT_MESSAGE",
        `The batch at offset ${this.#baseOffset} of ${this.name} cannot be read: ${error.text}. To skip it, seek to offset ${this.#lastOffset + 1}.`
      );
    }
    this.#endChunk();
    return void 0;
  }
  #handOut(cursor2, offset) {
    const timestampType = this.#timestampType;
    this.position = offset + 1;
    this.epoch = this.#batchEpoch;
    return {
      topic: this.topic,
      partition: this.partition,
      offset,
      timestamp: this.#baseTimestamp + (timestampType === "CreateTime" ? cursor2.timestampDelta : 0),
      timestampType,
      leaderEpoch: this.#batchEpoch,
      key: cursor2.key ?? null,
      value: cursor2.value ?? null,
      headers: cursor2.headerCount === 0 ? NO_HEADERS2 : cursor2.headers().map(({ key, value }) => ({ key: key.toString(), value: value ?? null }))
    };
  }
  /** Returns false at the end of the chunk. A batch that is not for the application gets no cursor. */
  #openBatch() {
    const chunk = this.chunks[0];
    const batch = chunk.batches[this.#nextBatch++];
    if (batch === void 0) return false;
    this.#baseOffset = batch.baseOffset;
    this.#lastOffset = batch.lastOffset;
    this.#batchEpoch = batch.leaderEpoch;
    this.#timestampType = batch.timestampType;
    this.#baseTimestamp = this.#timestampType === "CreateTime" ? batch.baseTimestamp : batch.maxTimestamp;
    if (this.#checkCrcs && !batch.isIntact()) throw new KafkaError("CORRUPT_MESSAGE", "its checksum is wrong");
    if (this.#isAborted(batch, chunk) || batch.isControl || batch.recordCount === 0) this.#passBatch();
    else this.#cursor = recordsOf(batch, this.#maxDecompressedBytes);
    return true;
  }
  /** A producer's batches are aborted from the first offset of an aborted transaction up to its marker. */
  #isAborted(batch, { aborted: aborted2 }) {
    if (!batch.isTransactional) return false;
    while (aborted2.length > 0 && aborted2.at(-1).firstOffset <= this.#lastOffset)
      this.#abortedProducers.add(aborted2.pop().producerId);
    if (!this.#abortedProducers.has(batch.producerId)) return false;
    if (batch.isControl && readEndMarker(batch)?.isAborted) this.#abortedProducers.delete(batch.producerId);
    return true;
  }
  /** Compaction may have removed the last records of a batch, so the position moves to its end. */
  #passBatch() {
    this.#cursor = void 0;
    if (this.#lastOffset < this.position) return;
    this.position = this.#lastOffset + 1;
    this.epoch = this.#batchEpoch;
  }
  #endChunk() {
    this.chunks.shift().delivery.unreadChunks -= 1;
    this.#nextBatch = 0;
    this.#cursor = void 0;
    if (this.#abortedProducers.size > 0) this.#abortedProducers.clear();
  }
};

// client/consumer/batches.ts
var Batches = class {
  #readers;
  #limits;
  #maxBytes;
  /** The key is the partition's name. */
  #waits = /* @__PURE__ */ new Map();
  constructor(readers, { maxBufferedBytes }, limits) {
    this.#readers = readers;
    this.#limits = limits;
    this.#maxBytes = maxBufferedBytes;
  }
  /** Returns undefined if the partition has nothing for the handler now. */
  take(reader) {
    const { maxRecords, maxWaitMs, sizeOfRetry } = this.#limits;
    const retried = sizeOfRetry(reader);
    const batch = this.#readers.take(reader, retried ?? maxRecords);
    if (batch === void 0 || maxWaitMs === 0) return batch;
    if (retried === void 0 && batch.count < maxRecords && this.#holdBack(batch)) return void 0;
    this.#endWait(reader);
    return batch;
  }
  close() {
    for (const { reader } of this.#waits.values()) this.#endWait(reader);
  }
  /** Returns false if the batch may wait no longer. */
  #holdBack(batch) {
    const { reader, records } = batch;
    const known = this.#waits.get(reader.name);
    const wait = known?.reader === reader && known.version === reader.version ? known : this.#beginWait(reader);
    if (wait.isOver || this.#readers.hasFailed(reader)) return false;
    for (; wait.count < records.length; wait.count++) {
      records[wait.count] = copyOf(records[wait.count]);
      wait.sizeBytes += sizeOf(records[wait.count]);
    }
    if (wait.sizeBytes >= this.#maxBytes / this.#readers.size) return false;
    this.#readers.putBack(batch, records);
    return true;
  }
  #beginWait(reader) {
    this.#endWait(reader);
    const timer = setTimeout(() => {
      wait.isOver = true;
      if (this.#readers.find(reader) === reader) this.#readers.prefer(reader);
    }, this.#limits.maxWaitMs);
    const wait = { reader, version: reader.version, timer, isOver: false, count: 0, sizeBytes: 0 };
    this.#waits.set(reader.name, wait);
    return wait;
  }
  #endWait(reader) {
    clearTimeout(this.#waits.get(reader.name)?.timer);
    this.#waits.delete(reader.name);
  }
};

// client/consumer/commits.ts
init_errors();
init_schema();
init_words();

// common/protocol/apis/offset-commit.ts
init_schema();
var OffsetCommit = defineApi({
  key: 8,
  name: "OffsetCommit",
  versions: "2-10",
  flexible: "8+",
  request: {
    groupId: t.string,
    generationIdOrMemberEpoch: t.int32.default(-1),
    memberId: t.string,
    groupInstanceId: t.string.nullable().versions("7+").default(null),
    retentionTimeMs: t.int64.versions("2-4").default(-1),
    topics: t.array({
      name: t.string.versions("0-9"),
      topicId: t.uuid.versions("10+"),
      partitions: t.array({
        partitionIndex: t.int32,
        committedOffset: t.int64,
        committedLeaderEpoch: t.int32.versions("6+").default(-1),
        committedMetadata: t.text.nullable()
      })
    }),
    /**
     * Our own, from the mirror. The `mirror.state` of each topic must have this value, or the error is FENCED_STATE_EPOCH. An
     * offset that a client has committed here stays, and the error is POLICY_VIOLATION.
     */
    mirrorState: t.string.versions("8+").default("").tagged(1e3)
  },
  response: {
    throttleTimeMs: t.int32.versions("3+"),
    topics: t.array({
      name: t.string.versions("0-9"),
      topicId: t.uuid.versions("10+"),
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16
      })
    })
  }
});

// common/protocol/apis/offset-fetch.ts
init_schema();
var OffsetFetch = defineApi({
  key: 9,
  name: "OffsetFetch",
  versions: "1-10",
  flexible: "6+",
  request: {
    groupId: t.string.versions("0-7"),
    topics: t.array({
      name: t.string,
      partitionIndexes: t.array(t.int32)
    }).nullable("2-7").versions("0-7"),
    groups: t.array({
      groupId: t.string,
      memberId: t.string.nullable().versions("9+").default(null),
      memberEpoch: t.int32.versions("9+").default(-1),
      topics: t.array({
        name: t.string.versions("8-9"),
        topicId: t.uuid.versions("10+"),
        partitionIndexes: t.array(t.int32)
      }).nullable()
    }).versions("8+"),
    requireStable: t.boolean.versions("7+").default(false)
  },
  response: {
    throttleTimeMs: t.int32.versions("3+"),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        committedOffset: t.int64,
        committedLeaderEpoch: t.int32.versions("5+").default(-1),
        metadata: t.string.nullable(),
        errorCode: t.int16
      })
    }).versions("0-7"),
    errorCode: t.int16.versions("2-7").default(0),
    groups: t.array({
      groupId: t.string,
      topics: t.array({
        name: t.string.versions("8-9"),
        topicId: t.uuid.versions("10+"),
        partitions: t.array({
          partitionIndex: t.int32,
          committedOffset: t.int64,
          committedLeaderEpoch: t.int32.default(-1),
          metadata: t.string.nullable(),
          errorCode: t.int16
        })
      }),
      errorCode: t.int16.default(0)
    }).versions("8+")
  }
});

// client/consumer/group/offsets.ts
init_errors();
init_schema();

// client/consumer/topic-watch.ts
init_errors();

// client/consumer/new-partitions.ts
var NewPartitions = class {
  #cluster;
  /** For each watched topic, the partitions that are not new, with the id that the topic had. */
  #old = /* @__PURE__ */ new Map();
  constructor(cluster) {
    this.#cluster = cluster;
  }
  /** Takes the watched topics after a refresh. `haveAppeared`: topics that the last refresh lacked did not exist then. */
  watch(names, haveAppeared) {
    const former = this.#old;
    this.#old = /* @__PURE__ */ new Map();
    for (const name of names) {
      const old = former.get(name) ?? (haveAppeared ? /* @__PURE__ */ new Map() : this.#partitionsOf(name));
      if (old !== void 0) this.#old.set(name, old);
    }
  }
  /** Without this, a consumer that never commits would read the partition again after each rebalance. */
  haveBegun({ topic, partition, topicId }) {
    this.#old.get(topic)?.set(partition, topicId);
  }
  ageOf({ topic, partition, topicId }) {
    const old = this.#old.get(topic);
    if (old === void 0 || old.get(partition) === topicId) return "old";
    return old.has(partition) ? "made again" : "new";
  }
  /** Returns undefined if the broker does not tell, for example because a right is missing. */
  #partitionsOf(name) {
    const topic = this.#cluster.topic(name);
    if (topic === void 0 || errorOf(topic)?.retriable === false) return void 0;
    return new Map(topic.partitions.map(({ partitionIndex }) => [partitionIndex, topic.topicId]));
  }
};
function madeAgain({ topic, name }) {
  return `Topic ${topic} was deleted and recreated. Reading ${name} from its beginning.`;
}

// client/consumer/topic-watch.ts
var CALM_MS = 2e3;
var WARN_AFTER_MS = 5e3;
var TopicWatch = class {
  /** The topics of the subscription, sorted. Undefined until a broker has answered. */
  topics;
  /** The topics that other members read. The leader of a classic group watches them too. */
  othersTopics = [];
  /** Since when every refresh has failed. */
  failsSinceMs;
  newPartitions;
  #background;
  #onRefresh;
  #bell = new Bell();
  #wanted;
  #missing = /* @__PURE__ */ new Set();
  #hasWarned = false;
  /** `onRefresh` runs after each try, also after a failed one. */
  constructor(background, onRefresh) {
    this.#background = background;
    this.#onRefresh = onRefresh;
    this.newPartitions = new NewPartitions(background.cluster);
    background.signal.addEventListener("abort", this.#bell.ring);
  }
  watch(wanted) {
    const isFirst = this.#wanted === void 0;
    this.#wanted = wanted;
    this.topics = void 0;
    if (isFirst) void this.#run();
    else this.refreshSoon();
  }
  refreshSoon() {
    this.#bell.ring();
  }
  async #run() {
    const background = this.#background;
    for (let inARow = 1; !background.signal.aborted; inARow += 1) {
      try {
        await this.#refresh(this.#wanted);
        this.failsSinceMs = void 0;
        this.#hasWarned = false;
      } catch (error) {
        this.failsSinceMs ??= performance.now();
        if (isRetriable(error)) this.#warnIfLasting(error);
        background.report(error);
        this.refreshSoon();
      }
      this.#onRefresh();
      await background.backOff(inARow);
      const sinceMs = performance.now();
      await this.#bell.wait(background.settings.metadataMaxAgeMs);
      if (performance.now() - sinceMs > CALM_MS) inARow = 0;
    }
  }
  async #refresh(wanted) {
    const { cluster, settings } = this.#background;
    let names;
    if (typeof wanted === "function" || wanted instanceof RegExp) {
      const matches = wanted instanceof RegExp ? (name) => name.search(wanted) >= 0 : wanted;
      names = (await cluster.refresh(null)).topics.filter(({ name, isInternal }) => !(isInternal && settings.excludeInternalTopics) && matches(name)).map(({ name }) => name);
    } else {
      names = wanted;
      const others = this.othersTopics.filter((topic) => !wanted.includes(topic));
      await cluster.refresh(wanted, { create: settings.allowAutoCreateTopics });
      if (others.length > 0) await cluster.refresh(others);
    }
    if (wanted !== this.#wanted) return;
    this.newPartitions.watch(names, !Array.isArray(wanted) && this.topics !== void 0);
    this.topics = names.toSorted();
    this.#reportMissing(names);
  }
  #warnIfLasting({ text }) {
    if (this.#hasWarned || this.#background.cluster.settings.onRetry !== void 0) return;
    if (performance.now() - this.failsSinceMs < WARN_AFTER_MS) return;
    this.#hasWarned = true;
    this.#background.warn(`The consumer cannot reach any broker, and keeps trying. ${text}`);
  }
  #reportMissing(names) {
    const missing = /* @__PURE__ */ new Set();
    for (const name of names) {
      const error = errorOf(this.#background.cluster.topic(name) ?? { errorCode: 0 });
      if (error === void 0) continue;
      this.refreshSoon();
      if (error.error === "UNKNOWN_TOPIC_OR_PARTITION") missing.add(name);
      else if (!error.retriable) this.#background.fail(topicError(error, name));
    }
    for (const name of missing)
      if (!this.#missing.has(name)) this.#background.warn(`Topic ${name} does not exist yet. Waiting for it.`);
    this.#missing = missing;
  }
};
function topicError(error, topic) {
  if (error.error === "TOPIC_AUTHORIZATION_FAILED")
    return new KafkaError(error.error, `Not authorized to access topics: [${topic}]`);
  if (error.error === "INVALID_TOPIC_EXCEPTION")
    return new KafkaError(error.error, `Invalid topics: [${topic}]`);
  return new KafkaError(error.error, `Topic ${topic} cannot be read: ${error.text}`);
}

// client/consumer/group/member.ts
init_errors();
var LEAVE_TIMEOUT_MS = 3e3;
var Member = class {
  /** It keeps its value after the member has dropped out. The values of a newcomer would pass the coordinator's fence. */
  identity;
  background;
  ownership;
  watch;
  #isStopped = false;
  constructor(background, ownership, watch) {
    this.background = background;
    this.ownership = ownership;
    this.watch = watch;
    this.identity = outsider(background);
  }
  get isStopped() {
    return this.#isStopped || this.background.signal.aborted;
  }
  /** The member sends no more requests, except for `leave`. */
  stop() {
    this.#isStopped = true;
    this.wake();
  }
  ask(lane, use) {
    return askCoordinator(this.background, lane, use);
  }
  async tellLeaving(send2) {
    const { cluster, signal } = this.background;
    const options = { timeoutMs: LEAVE_TIMEOUT_MS, signal };
    await cluster.retry("Leaving the group", () => this.ask("group", send2), options).catch(() => {
    });
  }
  /** Another consumer has taken this member's instance id. Joining again would fence that one, and so on for ever. */
  giveWay() {
    const { groupId, groupInstanceId } = this.identity;
    this.stop();
    this.ownership.lose();
    this.background.end(
      new KafkaError(
        "FENCED_INSTANCE_ID",
        `Another consumer has joined group ${groupId} with group.instance.id ${groupInstanceId}. Give each consumer its own.`
      )
    );
  }
};
function outsider({ settings }) {
  return {
    groupId: settings.groupId,
    generationId: -1,
    memberId: "",
    groupInstanceId: settings.groupInstanceId ?? null
  };
}
async function askCoordinator(background, lane, use) {
  const groupId = background.settings.groupId;
  try {
    return await background.cluster.withCoordinator(
      "group",
      groupId,
      (address) => use(background.connection(address, lane))
    );
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    if (error.error === "GROUP_AUTHORIZATION_FAILED")
      throw new KafkaError(error.error, `Not authorized to access group: ${groupId}`);
    if (error.detail !== void 0) throw error;
    throw new KafkaError(
      error.error,
      `The coordinator of group ${groupId} answered ${error.error}.${ADVICE[error.error] ?? ""}`
    );
  }
}
var ADVICE = {
  INCONSISTENT_GROUP_PROTOCOL: " The members of a group must have an assignor in common (partition.assignment.strategy). If the id is that of a share group, use ShareConsumer or another groupId.",
  INVALID_SESSION_TIMEOUT: " Set session.timeout.ms between the broker's group.min.session.timeout.ms and group.max.session.timeout.ms.",
  GROUP_MAX_SIZE_REACHED: " The group has as many members as the broker allows."
};
function isOneOf(error, ...names) {
  return error instanceof KafkaError && names.includes(error.error);
}

// client/consumer/group/offsets.ts
var CommitFailedError = class extends KafkaError {
  constructor(groupId, partition) {
    super(
      "ILLEGAL_GENERATION",
      `The offset of ${partitionName(partition)} is not committed, because this consumer does not have that partition in group ${groupId} now. If it was too slow, raise max.poll.interval.ms or lower max.poll.records.`
    );
  }
};
var LAST_VERSION_WITH_NAMES = 9;
var GroupOffsets = class {
  /** Set while the consumer has a subscription. */
  member;
  /** What the group had when the consumer last asked, by partition. */
  found = /* @__PURE__ */ new Map();
  #background;
  #waiting;
  #last = Promise.resolve();
  constructor(background) {
    this.#background = background;
  }
  commit(commits) {
    if (this.#waiting === void 0) {
      const waiting = this.#waiting = /* @__PURE__ */ new Map();
      this.#last = this.settled().then(() => {
        this.#waiting = void 0;
        return this.#retry("OffsetCommit", (connection) => this.#send(connection, waiting));
      });
    }
    for (const commit of commits) this.#waiting.set(partitionName(commit), commit);
    return this.#last;
  }
  /** Resolves when the commits until now have succeeded or failed. */
  settled() {
    return this.#last.catch(() => {
    });
  }
  /** Leaves out the partitions without an offset. Waits for transactions that are about to commit one. */
  async committed(partitions) {
    const groupId = this.#background.settings.groupId;
    const topics = byTopic(partitions, ({ partition }) => partition).map(({ name, partitions: partitions2 }) => ({
      name,
      partitionIndexes: partitions2
    }));
    if (topics.length === 0) return [];
    const offsets = await this.#retry("OffsetFetch", async (connection) => {
      const request = { groupId, topics, groups: [{ groupId, topics }], requireStable: true };
      const response = await connection.request(OffsetFetch, request, { maxVersion: LAST_VERSION_WITH_NAMES });
      return checked(response.groups[0] ?? response).topics.flatMap(
        ({ name, partitions: partitions2 }) => partitions2.flatMap((answer) => {
          const error = errorOf(answer);
          if (error !== void 0 && error.error !== "UNKNOWN_TOPIC_OR_PARTITION")
            throw topicError(error, name);
          const {
            partitionIndex: partition,
            committedOffset: offset,
            committedLeaderEpoch: leaderEpoch
          } = answer;
          return offset < 0 ? [] : { topic: name, partition, offset, leaderEpoch, metadata: answer.metadata ?? "" };
        })
      );
    });
    for (const one of offsets) this.found.set(partitionName(one), one);
    return offsets;
  }
  #retry(what, use) {
    const { cluster, signal } = this.#background;
    return cluster.retry(what, () => askCoordinator(this.#background, "group", use), { signal });
  }
  async #send(connection, open) {
    const commits = [...open.values()];
    const sentAs = this.member?.identity ?? outsider(this.#background);
    const lost = commits.find(({ isOwned }) => !isOwned());
    if (lost !== void 0) throw new CommitFailedError(sentAs.groupId, lost);
    const ids = new Map(commits.map(({ topic, topicId }) => [topic, topicId]));
    const topics = byTopic(commits, ({ partition, offset, leaderEpoch = -1, metadata = "" }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata
    })).map((topic) => ({ ...topic, topicId: ids.get(topic.name) }));
    if (topics.length === 0) return;
    const response = await connection.request(
      OffsetCommit,
      {
        ...sentAs,
        groupInstanceId: this.member === void 0 ? null : sentAs.groupInstanceId,
        generationIdOrMemberEpoch: sentAs.generationId,
        topics
      },
      topics.some(({ topicId }) => topicId === ZERO_UUID) ? { maxVersion: LAST_VERSION_WITH_NAMES } : {}
    );
    for (const { name, topicId, partitions } of response.topics)
      for (const answer of partitions) {
        const error = errorOf(answer);
        if (error === void 0) continue;
        const topic = name || topics.find((sent) => sent.topicId === topicId).name;
        await this.#onError(
          error,
          open.get(partitionName({ topic, partition: answer.partitionIndex })),
          sentAs
        );
      }
  }
  /** Throws, unless the topic was deleted while the consumer read it. Its offsets are of no use then. */
  async #onError(error, commit, sentAs) {
    const { cluster } = this.#background;
    if (isOneOf(error, "UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID")) {
      await cluster.refresh([commit.topic]);
      const known = cluster.topic(commit.topic);
      if (commit.topicId !== ZERO_UUID && known?.topicId !== commit.topicId) return;
      if (known?.partitions[commit.partition] !== void 0) throw error;
      throw new RangeError(
        `No offset can be committed for ${partitionName(commit)}, because it does not exist.`
      );
    }
    if (!isOneOf(error, ...ABOUT_THE_MEMBER))
      throw error.error === "TOPIC_AUTHORIZATION_FAILED" ? topicError(error, commit.topic) : error;
    if (this.member === void 0)
      throw new KafkaError(
        error.error,
        `Group ${sentAs.groupId} has members, so only they may commit its offsets.`
      );
    if (!this.member.mayCommitAgain(error, sentAs)) throw new CommitFailedError(sentAs.groupId, commit);
    throw new KafkaError("COORDINATOR_LOAD_IN_PROGRESS", `Group ${sentAs.groupId} is rebalancing.`);
  }
};
var ABOUT_THE_MEMBER = [
  "UNKNOWN_MEMBER_ID",
  "ILLEGAL_GENERATION",
  "REBALANCE_IN_PROGRESS",
  "STALE_MEMBER_EPOCH",
  "FENCED_MEMBER_EPOCH",
  "FENCED_INSTANCE_ID"
];

// client/consumer/last-records.ts
var MAX_TRIES = 3;
function noteOf(tries) {
  return tries === 0 ? "" : `in hand ${tries}`;
}
function triesIn(note) {
  return Number(/^in hand (\d+)/.exec(note)?.[1] ?? 0);
}

// client/consumer/commits.ts
var MAX_NAMED_PARTITIONS = 5;
var ADVICE2 = "If they are handled, call commit() before close() or unsubscribe(). If they may not be, close({ commit: 'handled' }) ends this warning.";
var ADVICE_IF_STUCK = 'If the job handles every record that it gets, add "await consumer.commit()" after that work. If it wants fewer, also pass maxRecords to poll(). If a record always fails, use run() or runBatch() with deadLetter.';
var Commits = class {
  isAutomatic;
  /** When the next auto commit is due. */
  dueMs = Infinity;
  /** Why the latest auto commit has failed, unless the member had lost its partitions. */
  failure;
  /** Set if the group makes no progress. */
  stuck;
  /** Whether the application knows that the group reads the records in hand again. */
  expectsRepeats = false;
  #background;
  #readers;
  #offsets;
  #isLost;
  /** `isLost`: whether the group has gone on without this member. */
  constructor(background, readers, offsets, isLost) {
    this.#background = background;
    this.#readers = readers;
    this.#offsets = offsets;
    this.#isLost = isLost;
    this.isAutomatic = background.settings.autoCommit === true;
    this.#schedule(background.settings.autoCommitIntervalMs);
  }
  /** The loop of `run` and `runBatch` knows which records are finished, so it commits unless `autoCommit` is false. */
  serveHandler() {
    const { autoCommit, autoCommitIntervalMs } = this.#background.settings;
    this.expectsRepeats = true;
    this.isAutomatic = autoCommit !== false;
    this.#schedule(autoCommitIntervalMs);
    this.onFirstStart();
  }
  async commit(offsets) {
    const commits = offsets.map((offset) => {
      const reader = this.#readers.find(offset);
      const isOwned = () => this.#offsets.member === void 0 || !this.#isLost() && reader !== void 0 && reader === this.#readers.find(offset);
      if (!isOwned()) throw new CommitFailedError(this.#background.settings.groupId, offset);
      return { ...offset, topicId: reader?.topicId ?? ZERO_UUID, isOwned, reader };
    });
    if (commits.length === 0) return;
    for (const { reader, offset, leaderEpoch: epoch = -1 } of commits)
      if (reader !== void 0 && offset > reader.inHand.offset)
        Object.assign(reader.inHand, { offset, epoch });
    await this.#offsets.commit(commits);
    for (const { reader, offset } of commits) if (reader !== void 0) reader.committedOffset = offset;
  }
  /** Commits the handled records, if the auto commit is on. A failure becomes a warning. */
  async autoCommit(notes) {
    if (!this.isAutomatic) return;
    this.#schedule(this.#background.settings.autoCommitIntervalMs);
    try {
      await this.commit(
        this.#positioned().map((reader) => ({
          ...this.handledOf(reader),
          metadata: notes?.get(reader) ?? ""
        }))
      );
      this.failure = void 0;
    } catch (thrown) {
      const error = thrown instanceof KafkaError ? thrown : new KafkaError("INVALID_REQUEST", String(thrown));
      this.failure = error instanceof CommitFailedError ? void 0 : error;
      if (!this.#background.signal.aborted)
        this.#background.warn(`The auto commit failed, so records may be read again: ${error.text}`);
    }
  }
  /** A start at `latest` is committed at once. After a crash, the next reader would start at a later end and skip records. */
  onFirstStart = () => {
    if (this.#background.settings.autoOffsetReset === "earliest") return;
    this.#schedule(0);
    this.#background.pollBell.ring();
  };
  /** Runs before the consumer gives up partitions. */
  async finish() {
    await this.autoCommit(this.isAutomatic && !this.expectsRepeats ? this.#leaveInHand() : void 0);
    await this.#offsets.settled();
  }
  /** Notes the records that are handled now. The returned function throws if they are still not committed. */
  expectCommitted() {
    const due = this.#positioned().map((reader) => ({ ...this.handledOf(reader), reader }));
    return ({ error, text }) => {
      const missed = due.flatMap(({ reader, ...handled }) => {
        const offset = reader.committedOffset ?? reader.beganAt ?? Infinity;
        return offset < handled.offset ? { ...handled, offset } : [];
      });
      if (this.isAutomatic && missed.length > 0)
        throw new KafkaError(
          error,
          `The consumer is closed, but its last commit has failed. ${text} The group may read handled records again: ${offsetsText(missed)}.`
        );
    };
  }
  /** Reports the records in hand, and returns the notes to commit. */
  #leaveInHand() {
    const { settings, warn } = this.#background;
    const tries = new Map(this.#positioned().map((reader) => [reader, triesIn(this.#noteAt(reader))]));
    const inHand = this.#positioned().filter((reader) => this.#readers.hasInHand(reader));
    const places = offsetsText(inHand.map((reader) => this.handledOf(reader)));
    const isStuck = inHand.length > 0 && inHand.every((reader) => tries.get(reader) + 1 >= MAX_TRIES);
    for (const reader of inHand) tries.set(reader, isStuck ? 0 : tries.get(reader) + 1);
    if (isStuck)
      this.stuck = new Error(
        `Group ${settings.groupId} makes no progress. ${MAX_TRIES} consumers in a row have left the same records uncommitted: ${places}. ${ADVICE_IF_STUCK}`
      );
    else if (inHand.length > 0)
      warn(
        `The last records that the application got are not committed, so the group will read them again: ${places}. ${ADVICE2}`
      );
    return new Map(Array.from(tries, ([reader, count]) => [reader, noteOf(count)]));
  }
  /** The metadata that an earlier consumer has committed, unless this one has handled records since. */
  #noteAt(reader) {
    const found = this.#offsets.found.get(partitionName(reader));
    return found?.offset === this.handledOf(reader).offset ? found.metadata : "";
  }
  #schedule(afterMs) {
    if (this.isAutomatic) this.dueMs = performance.now() + afterMs;
  }
  #positioned() {
    return this.#readers.all().filter(({ start }) => start === void 0);
  }
  /** The position after the handled records. */
  handledOf(reader) {
    const { topic, partition, inHand } = reader;
    return this.#readers.hasInHand(reader) ? { topic, partition, offset: inHand.offset, leaderEpoch: inHand.epoch } : { topic, partition, offset: reader.position, leaderEpoch: reader.epoch };
  }
};
function offsetsText(offsets) {
  return listed(
    offsets.map((one) => `${partitionName(one)} from offset ${one.offset}`),
    MAX_NAMED_PARTITIONS
  );
}

// common/protocol/apis/fetch.ts
init_schema();
var Fetch = defineApi({
  key: 1,
  name: "Fetch",
  versions: "4-18",
  flexible: "12+",
  request: {
    clusterId: t.string.nullable().versions("12+").default(null).tagged(0),
    replicaId: t.int32.versions("0-14").default(-1),
    replicaState: t.struct({
      replicaId: t.int32.default(-1),
      replicaEpoch: t.int64.default(-1)
    }).versions("15+").tagged(1),
    maxWaitMs: t.int32,
    minBytes: t.int32,
    maxBytes: t.int32.default(2147483647),
    isolationLevel: t.int8.default(0),
    sessionId: t.int32.versions("7+").default(0),
    sessionEpoch: t.int32.versions("7+").default(-1),
    topics: t.array({
      topic: t.string.versions("0-12"),
      topicId: t.uuid.versions("13+"),
      partitions: t.array({
        partition: t.int32,
        currentLeaderEpoch: t.int32.versions("9+").default(-1),
        fetchOffset: t.int64,
        lastFetchedEpoch: t.int32.versions("12+").default(-1),
        logStartOffset: t.int64.versions("5+").default(-1),
        partitionMaxBytes: t.int32,
        replicaDirectoryId: t.uuid.versions("17+").tagged(0),
        highWatermark: t.int64.versions("18+").default(2 ** 63).tagged(1),
        /** From a follower: the records that it was sent last, from this offset on, were damaged. */
        wasDamaged: t.boolean.versions("12+").default(false).tagged(1e3),
        /** From a follower: its disk does not accept the records that it was sent last. */
        cannotAppend: t.boolean.versions("12+").default(false).tagged(1001),
        /** From a broker that repairs or compares its log: sealed batches must not be opened. */
        wantsSealed: t.boolean.versions("12+").default(false).tagged(1002),
        /** From a follower that would lose acknowledged records from this offset on, and offers to lead: its latest epoch. */
        offeredEpoch: t.int32.versions("12+").default(-1).tagged(1003)
      })
    }),
    forgottenTopicsData: t.array({
      topic: t.string.versions("7-12"),
      topicId: t.uuid.versions("13+"),
      partitions: t.array(t.int32)
    }).versions("7+"),
    rackId: t.string.versions("11+").default(""),
    /** From a follower: its time of day (BrokerClock.tell). */
    senderTimeMs: t.int64.versions("12+").default(-1).tagged(1e3)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16.versions("7+"),
    sessionId: t.int32.versions("7+").default(0),
    responses: t.array({
      topic: t.string.versions("0-12"),
      topicId: t.uuid.versions("13+"),
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        highWatermark: t.int64,
        lastStableOffset: t.int64.default(-1),
        logStartOffset: t.int64.versions("5+").default(-1),
        divergingEpoch: t.struct({
          epoch: t.int32.default(-1),
          endOffset: t.int64.default(-1)
        }).versions("12+").tagged(0),
        currentLeader: t.struct({
          leaderId: t.int32.default(-1),
          leaderEpoch: t.int32.default(-1)
        }).versions("12+").tagged(1),
        snapshotId: t.struct({
          endOffset: t.int64.default(-1),
          epoch: t.int32.default(-1)
        }).versions("12+").tagged(2),
        abortedTransactions: t.array({
          producerId: t.int64,
          firstOffset: t.int64
        }).nullable(),
        preferredReadReplica: t.int32.versions("11+").default(-1),
        records: t.records.nullable(),
        /** To a follower: below this offset, tombstones or markers have been removed for good (storage/cleaner/). */
        removedUpTo: t.int64.versions("12+").default(-1).tagged(1e3),
        /** To another broker: this replica lacks the records from the fetched offset up to this one. */
        missingUpTo: t.int64.versions("12+").default(-1).tagged(1001),
        /** The leader epoch of the last of them. */
        missingEpoch: t.int32.versions("12+").default(-1).tagged(1002),
        /** Their files were certainly removed by hand. */
        isLossProven: t.boolean.versions("12+").default(false).tagged(1003),
        /** To a follower that catches up: when the newest record of these records' segment arrived. Retention counts from then. */
        writtenMs: t.int64.versions("12+").default(-1).tagged(1004)
      })
    }),
    nodeEndpoints: t.array({
      nodeId: t.int32,
      host: t.string,
      port: t.int32,
      rack: t.string.nullable().default(null)
    }).versions("16+").tagged(0),
    /** To a follower: the leader's time of day (BrokerClock.tell). */
    senderTimeMs: t.int64.versions("12+").default(-1).tagged(1e3)
  }
});

// client/consumer/fetcher.ts
init_errors();
init_schema();

// common/protocol/fetch-session-epochs.ts
var NO_SESSION = 0;
var FULL = 0;
var FULL_WITHOUT_SESSION = -1;
var MAX_INT32 = 2 ** 31 - 1;
function epochAfter(epoch) {
  return epoch === MAX_INT32 ? 1 : epoch + 1;
}

// client/consumer/fetch-session.ts
var MIN_PARTITIONS = 16;
var FetchSession = class {
  #id = NO_SESSION;
  #epoch = FULL;
  #told = /* @__PURE__ */ new Map();
  /** Returns the part of the next request that asks for `desired`. */
  request(desired) {
    const isReplaced = ({ name, topicId, reader }) => {
      const told = this.#told.get(name);
      return told !== void 0 && (told.topicId !== topicId || told.reader !== reader);
    };
    if (desired.some(isReplaced)) this.restart();
    const before = this.#told;
    this.#told = new Map(desired.map((request) => [request.name, request]));
    const changed = desired.filter((request) => !isSame(request, before.get(request.name)));
    const forgotten = [...before.values()].filter(({ name }) => !this.#told.has(name));
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch === FULL && desired.length < MIN_PARTITIONS ? FULL_WITHOUT_SESSION : this.#epoch,
      topics: inTopics(changed, (request) => request),
      forgottenTopicsData: inTopics(forgotten, ({ partition }) => partition)
    };
  }
  /** Takes the session id of a successful response. A broker that has no room for a session answers NO_SESSION. */
  answered(sessionId) {
    this.#id = sessionId;
    if (sessionId === NO_SESSION) this.restart();
    else this.#epoch = epochAfter(this.#epoch);
  }
  /** The next request names all partitions, and replaces the session. */
  restart() {
    this.#epoch = FULL;
    this.#told = /* @__PURE__ */ new Map();
  }
};
function isSame(request, told) {
  return request.fetchOffset === told?.fetchOffset && request.lastFetchedEpoch === told.lastFetchedEpoch && request.currentLeaderEpoch === told.currentLeaderEpoch;
}
function inTopics(desired, partOf) {
  return Array.from(
    Map.groupBy(desired, ({ topic }) => topic),
    ([topic, own]) => ({
      topic,
      topicId: own[0].topicId,
      partitions: own.map(partOf)
    })
  );
}

// client/consumer/start-offsets.ts
init_errors();

// common/protocol/apis/list-offsets.ts
init_schema();
var ListOffsets = defineApi({
  key: 2,
  name: "ListOffsets",
  versions: "1-11",
  flexible: "6+",
  request: {
    replicaId: t.int32,
    isolationLevel: t.int8.versions("2+"),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        currentLeaderEpoch: t.int32.versions("4+").default(-1),
        timestamp: t.int64,
        /** Our own question, from the coordinator of a share group. */
        share: t.struct({
          groupId: t.string,
          /** The group has seen no record from here on. */
          endOffset: t.int64,
          /** The group has dead letters to write, which must not wait for a worker. */
          hasLetters: t.boolean
        }).nullable().default(null).tagged(1e3)
      })
    }),
    timeoutMs: t.int32.versions("10+")
  },
  response: {
    throttleTimeMs: t.int32.versions("2+"),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        timestamp: t.int64.default(-1),
        offset: t.int64.default(-1),
        leaderEpoch: t.int32.versions("4+").default(-1),
        /** Our own: how many offsets from `share.endOffset` on have no record for the group, such as markers. */
        emptyOffsets: t.int64.default(0).tagged(1e3)
      })
    })
  }
});

// client/admin/offsets.ts
var LATEST = -1;
var EARLIEST = -2;
var MAX_TIMESTAMP2 = -3;
var EARLIEST_LOCAL = -4;
var LATEST_TIERED = -5;
var EARLIEST_PENDING_UPLOAD = -6;
var FIRST_VERSIONS = {
  [MAX_TIMESTAMP2]: 7,
  [EARLIEST_LOCAL]: 8,
  [LATEST_TIERED]: 9,
  [EARLIEST_PENDING_UPLOAD]: 11
};
function listOffsets(cluster, queries, options = {}) {
  return askLeaders(cluster, "ListOffsets", queries, options, async (leader, own) => {
    const topics = byTopic(own, ({ partition, timestamp }) => ({ partitionIndex: partition, timestamp }));
    const response = await leader.request(
      ListOffsets,
      {
        replicaId: -1,
        isolationLevel: options.readCommitted === true ? 1 : 0,
        topics,
        timeoutMs: cluster.settings.requestTimeoutMs
      },
      {
        minVersion: own.reduce(
          (version, { timestamp }) => Math.max(version, FIRST_VERSIONS[timestamp] ?? 0),
          0
        )
      }
    );
    return response.topics;
  });
}

// client/consumer/start-offsets.ts
var NoPositionError = class extends KafkaError {
  topic;
  partition;
  why;
  constructor({ topic, partition }, why, problem) {
    super("OFFSET_OUT_OF_RANGE", `${problem} Seek to another offset, or change auto.offset.reset.`);
    this.topic = topic;
    this.partition = partition;
    this.why = why;
  }
};
var StartOffsets = class {
  #background;
  #readers;
  #offsets;
  #newPartitions;
  #onFirstStart;
  /** The readers that have found no committed offset, and have no position yet. */
  #uncommitted = /* @__PURE__ */ new WeakSet();
  /** `onFirstStart` runs when a partition without a committed offset has got its position. */
  constructor(background, readers, offsets, newPartitions, onFirstStart) {
    this.#background = background;
    this.#readers = readers;
    this.#offsets = offsets;
    this.#newPartitions = newPartitions;
    this.#onFirstStart = onFirstStart;
  }
  /** Takes readers that have a start and a leader. A slow leader delays only its own partitions. */
  find(readers) {
    const { cluster } = this.#background;
    const bySource = Map.groupBy(
      readers,
      (reader) => reader.start === "committed" ? "committed" : cluster.leaderOf(reader)
    );
    for (const [source, own] of bySource) void this.#ask(own, source === "committed");
  }
  async #ask(readers, isCommitted) {
    const versions = new Map(readers.map((reader) => [reader, reader.version]));
    const open = () => readers.filter((reader) => reader.version === versions.get(reader));
    for (const reader of readers) reader.waitsFor = "start";
    try {
      await (isCommitted ? this.#askCoordinator(open) : this.#askLeader(open));
    } catch (error) {
      for (const reader of open()) this.#failed(reader, error);
    }
  }
  async #askCoordinator(open) {
    const found = await this.#offsets?.committed(open()) ?? [];
    const byName = new Map(found.map((offset) => [partitionName(offset), offset]));
    for (const reader of open()) {
      const committed = byName.get(reader.name);
      this.#readers.move(
        reader,
        committed?.offset ?? reader.beganAt ?? this.#firstStart(reader),
        committed?.leaderEpoch
      );
    }
  }
  #firstStart(reader) {
    this.#uncommitted.add(reader);
    const age = this.#newPartitions.ageOf(reader);
    if (age === "old" || this.#background.settings.autoOffsetReset === "none") return "reset";
    if (age === "made again") this.#background.warn(madeAgain(reader));
    return "earliest";
  }
  async #askLeader(open) {
    const { cluster, settings, signal } = this.#background;
    const queries = open().flatMap((reader) => {
      const timestamp = this.#timestampOf(reader);
      if (timestamp !== void 0) return { topic: reader.topic, partition: reader.partition, timestamp };
      const problem = `Partition ${reader.name} has no committed offset.`;
      this.#readers.fail(reader, new NoPositionError(reader, "no committed offset", problem));
      return [];
    });
    const found = await listOffsets(cluster, queries, { readCommitted: settings.readCommitted, signal });
    const byName = new Map(found.map((result) => [partitionName(result), result]));
    for (const reader of open()) {
      const result = byName.get(reader.name);
      if (result?.error !== void 0) this.#failed(reader, result.error);
      else if (result !== void 0) this.#readers.move(reader, result.offset < 0 ? "latest" : result.offset);
      if (reader.start === void 0 && this.#uncommitted.delete(reader)) this.#onFirstStart();
    }
  }
  #timestampOf({ start }) {
    const place = start === "reset" ? this.#background.settings.autoOffsetReset : start;
    if (typeof place !== "object")
      return place === "earliest" ? EARLIEST : place === "latest" ? LATEST : void 0;
    return Math.max(0, "agoMs" in place ? Date.now() - place.agoMs : place.timestamp);
  }
  #failed(reader, error) {
    if (!isRetriable(error)) return this.#readers.fail(reader, error);
    this.#readers.move(reader, reader.start);
    reader.waitsFor = "metadata";
  }
};

// client/consumer/fetcher.ts
var OVERDUE_MS2 = 2e3;
var STALE_METADATA_MS = 1e4;
var LAST_VERSION_WITH_NAMES2 = 12;
var Fetcher = class {
  #background;
  #readers;
  #watch;
  #starts;
  #sources = /* @__PURE__ */ new Map();
  #isPlanned = false;
  constructor(background, readers, watch, starts) {
    this.#background = background;
    this.#readers = readers;
    this.#watch = watch;
    this.#starts = starts;
  }
  /** Sends the requests that are due, once the running code has made all its changes. */
  planSoon() {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    queueMicrotask(() => {
      this.#isPlanned = false;
      if (!this.#background.signal.aborted) this.#plan();
    });
  }
  onMetadata() {
    for (const reader of this.#readers.all()) if (reader.waitsFor === "metadata") reader.waitsFor = void 0;
    this.planSoon();
  }
  #plan() {
    const { settings } = this.#background;
    const byLeader = /* @__PURE__ */ new Map();
    const starting = [];
    const readers = this.#readers.all();
    for (const reader of readers) {
      const leader = this.#leaderIfDue(reader);
      if (leader === void 0) continue;
      if (reader.start !== void 0) starting.push(reader);
      else if (!reader.isPaused) (byLeader.get(leader) ?? byLeader.set(leader, []).get(leader)).push(reader);
    }
    this.#starts.find(starting);
    const third = settings.maxBufferedBytes / 3;
    const paused = readers.filter(({ isPaused }) => isPaused);
    if (bytesOf(deliveriesOf(paused)) > third) {
      for (const reader of paused) if (reader.chunks.length > 0) reader.rewind();
    }
    const maxBytes = Math.min(settings.fetchMaxBytes, Math.ceil(third / byLeader.size));
    for (const [leader, own] of byLeader) {
      const source = this.#sourceOf(leader);
      if (source.isBusy) continue;
      const deliveries = deliveriesOf(own);
      if (deliveries.length < 2) void this.#fetch(leader, source, own, maxBytes);
      else if (this.#readers.isConcurrent && bytesOf(deliveries) <= maxBytes) {
        const empty = own.filter(({ chunks }) => chunks.length === 0);
        const waitMs = Math.min(Math.ceil(performance.now() - source.fullAtMs), settings.fetchMaxWaitMs);
        if (empty.length > 0) void this.#fetch(leader, source, empty, maxBytes, waitMs);
      }
    }
  }
  /** Returns the leader, unless the partition has to wait for something. */
  #leaderIfDue(reader) {
    if (this.#readers.hasFailed(reader)) return void 0;
    const { cluster } = this.#background;
    this.#checkTopicId(reader, cluster.topic(reader.topic)?.topicId ?? ZERO_UUID);
    if (reader.waitsFor === "reading" && !reader.hasUnread) reader.waitsFor = void 0;
    const leader = cluster.leaderOf(reader);
    if (leader === void 0 || this.#isMetadataStale(reader)) reader.waitsFor ??= "metadata";
    if (reader.waitsFor === "metadata") this.#watch.refreshSoon();
    return reader.waitsFor === void 0 ? leader : void 0;
  }
  /** All records of a topic that was made again are new to the consumer, so it reads them from the beginning. */
  #checkTopicId(reader, topicId) {
    if (topicId === reader.topicId || topicId === ZERO_UUID) return;
    const isMadeAgain = reader.topicId !== ZERO_UUID && reader.endOffset !== void 0;
    reader.topicId = topicId;
    if (!isMadeAgain) return;
    this.#background.warn(madeAgain(reader));
    reader.endOffset = reader.beganAt = reader.committedOffset = void 0;
    reader.moveTo(this.#background.settings.autoOffsetReset === "none" ? "reset" : "earliest");
  }
  /** A former leader would call the position out of range, and the consumer would skip or repeat records. */
  #isMetadataStale(reader) {
    const leaderEpoch = this.#leaderEpochOf(reader);
    if (leaderEpoch >= 0 && leaderEpoch < reader.fetchEpoch) {
      reader.staleSinceMs ??= performance.now();
      if (performance.now() - reader.staleSinceMs < STALE_METADATA_MS) return true;
      reader.fetchEpoch = -1;
    }
    reader.staleSinceMs = void 0;
    return false;
  }
  #leaderEpochOf({ topic, partition }) {
    return this.#background.cluster.topic(topic)?.partitions[partition]?.leaderEpoch ?? -1;
  }
  #sourceOf({ nodeId }) {
    const source = this.#sources.get(nodeId) ?? {
      session: new FetchSession(),
      isBusy: false,
      requests: 0,
      fullAtMs: 0
    };
    this.#sources.set(nodeId, source);
    return source;
  }
  async #fetch(leader, source, readers, maxBytes, shortWaitMs) {
    const { settings } = this.#background;
    const first = source.requests++ % readers.length;
    const asked = [...readers.slice(first), ...readers.slice(0, first)].map(
      (reader) => this.#requestOf(reader)
    );
    const hasIds = asked.every(({ topicId }) => topicId !== ZERO_UUID);
    const overdue = setInterval(
      () => this.#watch.refreshSoon(),
      Math.min(settings.fetchMaxWaitMs + OVERDUE_MS2, 6e4)
    );
    source.isBusy = true;
    try {
      const response = await this.#background.connection(leader, "fetch").request(
        Fetch,
        {
          maxWaitMs: shortWaitMs ?? settings.fetchMaxWaitMs,
          minBytes: Math.min(settings.fetchMinBytes, maxBytes),
          maxBytes,
          isolationLevel: settings.readCommitted ? 1 : 0,
          ...source.session.request(asked)
        },
        {
          heldMs: settings.fetchMaxWaitMs,
          ...!hasIds && { maxVersion: LAST_VERSION_WITH_NAMES2 }
        }
      );
      source.session.answered(checked(response).sessionId);
      this.#receive(response, asked);
    } catch (error) {
      source.session.restart();
      this.#background.report(error);
      for (const { reader } of asked) reader.waitsFor ??= "metadata";
    } finally {
      clearInterval(overdue);
      source.isBusy = false;
      if (shortWaitMs === void 0) source.fullAtMs = performance.now();
      this.planSoon();
    }
  }
  #requestOf(reader) {
    return {
      reader,
      version: reader.version,
      name: reader.name,
      topic: reader.topic,
      topicId: reader.topicId,
      partition: reader.partition,
      fetchOffset: reader.fetchOffset,
      lastFetchedEpoch: reader.fetchEpoch,
      currentLeaderEpoch: this.#leaderEpochOf(reader),
      partitionMaxBytes: this.#background.settings.maxPartitionFetchBytes
    };
  }
  #receive({ responses }, asked) {
    const delivery = { sizeBytes: 0, unreadChunks: 0 };
    const byTopic2 = Map.groupBy(asked, responses[0]?.topic ? ({ topic }) => topic : ({ topicId }) => topicId);
    for (const { topic, topicId, partitions } of responses) {
      const desired = new Map(byTopic2.get(topic || topicId)?.map((request) => [request.partition, request]));
      for (const answer of partitions) {
        delivery.sizeBytes += answer.records?.length ?? 0;
        const request = desired.get(answer.partitionIndex);
        if (request === void 0) continue;
        const { reader, version, fetchOffset } = request;
        if (reader.version === version && reader.fetchOffset === fetchOffset)
          this.#take(reader, answer, delivery);
      }
    }
  }
  #take(reader, answer, delivery) {
    const error = errorOf(answer);
    if (error?.error === "OFFSET_OUT_OF_RANGE") return this.#outOfRange(reader);
    if (error?.error === "CORRUPT_MESSAGE") return this.#damaged(reader);
    if (error !== void 0) return this.#refused(reader, error);
    if (answer.divergingEpoch.endOffset >= 0) return this.#diverged(reader, answer.divergingEpoch);
    const { readCommitted } = this.#background.settings;
    reader.endOffset = readCommitted ? answer.lastStableOffset : answer.highWatermark;
    try {
      const batches = answer.records === null ? [] : splitBatches(answer.records);
      const aborted2 = readCommitted && answer.abortedTransactions || [];
      aborted2.sort((a, b) => b.firstOffset - a.firstOffset);
      if (batches.length > 0) this.#readers.deliver(reader, { delivery, batches, aborted: aborted2 });
    } catch (damage) {
      this.#readers.fail(reader, topicError(damage, reader.topic));
    }
  }
  #refused(reader, error) {
    if (error.error === "UNKNOWN_SERVER_ERROR" || error.retriable) reader.waitsFor = "metadata";
    else this.#readers.fail(reader, topicError(error, reader.topic));
  }
  /** The application gets the records before the damage first. Only the broker knows where the damage ends. */
  #damaged(reader) {
    const problem = `The batch at offset ${reader.fetchOffset} of ${reader.name} cannot be read: the broker reports it as damaged. To skip it, seek past the offsets that the broker's log names.`;
    if (reader.hasUnread) reader.waitsFor = "reading";
    else this.#readers.fail(reader, new KafkaError("CORRUPT_MESSAGE", problem));
  }
  /** Retention may have removed records that are fetched already. The application gets them first. */
  #outOfRange(reader) {
    if (reader.hasUnread) reader.waitsFor = "reading";
    else
      this.#goOn(
        reader,
        "out of range",
        `Partition ${reader.name} has no offset ${reader.position}.`,
        "reset"
      );
  }
  /** The leader's log ends `epoch` at `endOffset`. What the consumer has fetched beyond that is lost. */
  #diverged(reader, { epoch, endOffset }) {
    if (reader.hasUnread) return reader.rewind();
    const offset = Math.min(endOffset, reader.position);
    const problem = `The log of ${reader.name} was truncated to offset ${offset}, after this consumer had read up to ${reader.position}.`;
    this.#goOn(reader, "truncated", problem, offset, epoch);
  }
  #goOn(reader, why, problem, to, epoch = -1) {
    const { autoOffsetReset } = this.#background.settings;
    if (autoOffsetReset === "none")
      return this.#readers.fail(reader, new NoPositionError(reader, why, problem));
    const next = to === "reset" ? `Retention may have deleted unread records. Going on with autoOffsetReset ${JSON.stringify(autoOffsetReset)}. To stop instead, set it to "none".` : `Going on at ${to}.`;
    this.#background.warn(`${problem} ${next}`);
    reader.moveTo(to, epoch);
  }
};
function bytesOf(deliveries) {
  return deliveries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
function deliveriesOf(readers) {
  const deliveries = /* @__PURE__ */ new Set();
  for (const { chunks } of readers) for (const { delivery } of chunks) deliveries.add(delivery);
  return [...deliveries];
}

// common/protocol/apis/heartbeat.ts
init_schema();
var Heartbeat = defineApi({
  key: 12,
  name: "Heartbeat",
  versions: "0-4",
  flexible: "4+",
  request: {
    groupId: t.string,
    generationId: t.int32,
    memberId: t.string,
    groupInstanceId: t.string.nullable().versions("3+").default(null)
  },
  response: {
    throttleTimeMs: t.int32.versions("1+"),
    errorCode: t.int16
  }
});

// common/protocol/apis/join-group.ts
init_schema();
var JoinGroup = defineApi({
  key: 11,
  name: "JoinGroup",
  versions: "0-9",
  flexible: "6+",
  request: {
    groupId: t.string,
    sessionTimeoutMs: t.int32,
    rebalanceTimeoutMs: t.int32.versions("1+").default(-1),
    memberId: t.string,
    groupInstanceId: t.string.nullable().versions("5+").default(null),
    protocolType: t.string,
    protocols: t.array({
      name: t.string,
      metadata: t.bytes
    }),
    reason: t.string.nullable().versions("8+").default(null)
  },
  response: {
    throttleTimeMs: t.int32.versions("2+"),
    errorCode: t.int16,
    generationId: t.int32.default(-1),
    protocolType: t.string.nullable().versions("7+").default(null),
    protocolName: t.string.nullable("7+"),
    leader: t.string,
    skipAssignment: t.boolean.versions("9+").default(false),
    memberId: t.string,
    members: t.array({
      memberId: t.string,
      groupInstanceId: t.string.nullable().versions("5+").default(null),
      metadata: t.bytes
    })
  }
});

// common/protocol/apis/leave-group.ts
init_schema();
var LeaveGroup = defineApi({
  key: 13,
  name: "LeaveGroup",
  versions: "0-5",
  flexible: "4+",
  request: {
    groupId: t.string,
    memberId: t.string.versions("0-2"),
    members: t.array({
      memberId: t.string,
      groupInstanceId: t.string.nullable().default(null),
      reason: t.string.nullable().versions("5+").default(null)
    }).versions("3+")
  },
  response: {
    throttleTimeMs: t.int32.versions("1+"),
    errorCode: t.int16,
    members: t.array({
      memberId: t.string,
      groupInstanceId: t.string.nullable(),
      errorCode: t.int16
    }).versions("3+")
  }
});

// common/protocol/apis/sync-group.ts
init_schema();
var SyncGroup = defineApi({
  key: 14,
  name: "SyncGroup",
  versions: "0-5",
  flexible: "4+",
  request: {
    groupId: t.string,
    generationId: t.int32,
    memberId: t.string,
    groupInstanceId: t.string.nullable().versions("3+").default(null),
    protocolType: t.string.nullable().versions("5+").default(null),
    protocolName: t.string.nullable().versions("5+").default(null),
    assignments: t.array({
      memberId: t.string,
      assignment: t.bytes
    })
  },
  response: {
    throttleTimeMs: t.int32.versions("1+"),
    errorCode: t.int16,
    protocolType: t.string.nullable().versions("5+").default(null),
    protocolName: t.string.nullable().versions("5+").default(null),
    assignment: t.bytes
  }
});

// client/consumer/group/classic-member.ts
init_errors();

// client/consumer/group/assignors.ts
var rangeAssignor = {
  name: "range",
  isCooperative: false,
  assign(members, partitionCounts) {
    const hands = handsOf(members);
    for (const [topic, count] of partitionCounts) {
      const readers = hands.filter(({ topics }) => topics.has(topic));
      const free = partitionsOf(topic, count);
      for (const [index, { partitions }] of readers.entries())
        for (const one of free.splice(0, Math.ceil(free.length / (readers.length - index))))
          partitions.push(one);
    }
    return sharesOf(hands);
  }
};
var roundRobinAssignor = {
  name: "roundrobin",
  isCooperative: false,
  assign(members, partitionCounts) {
    const hands = handsOf(members);
    let turn = 0;
    for (const [topic, count] of partitionCounts)
      for (const partition of partitionsOf(topic, count)) {
        while (!hands[turn % hands.length].topics.has(topic)) turn += 1;
        hands[turn++ % hands.length].partitions.push(partition);
      }
    return sharesOf(hands);
  }
};
var kafkaJsAssignor = { ...roundRobinAssignor, name: "RoundRobinAssigner" };
var cooperativeStickyAssignor = {
  name: "cooperative-sticky",
  isCooperative: true,
  /** Java's members before 3.4 read the generation from here. */
  userData(generationId) {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(generationId);
    return bytes;
  },
  assign(members, partitionCounts) {
    const hands = handsOf(members);
    const owners = ownersOf(members);
    const byId = new Map(hands.map((hand) => [hand.memberId, hand]));
    const free = [];
    for (const [topic, count] of partitionCounts)
      for (const partition of partitionsOf(topic, count)) {
        const owner = byId.get(owners.get(partitionName(partition)) ?? "");
        (owner?.topics.has(topic) ? owner.partitions : free).push(partition);
      }
    for (const partition of free) emptiest(hands, partition.topic).partitions.push(partition);
    while (moveOne(hands)) ;
    return sharesOf(hands);
  }
};
function ownersOf(members) {
  return new Map(
    members.toSorted((a, b) => a.generationId - b.generationId).flatMap(
      ({ memberId, owned }) => owned.map((partition) => [partitionName(partition), memberId])
    )
  );
}
function handsOf(members) {
  return members.map(({ memberId, topics }) => ({ memberId, topics: new Set(topics), partitions: [] }));
}
function sharesOf(hands) {
  return new Map(hands.map(({ memberId, partitions }) => [memberId, { partitions }]));
}
function partitionsOf(topic, count) {
  return Array.from({ length: count }, (_, partition) => ({ topic, partition }));
}
function emptiest(hands, topic) {
  let best;
  for (const hand of hands)
    if (hand.partitions.length < (best?.partitions.length ?? Infinity) && hand.topics.has(topic)) best = hand;
  return best;
}
function moveOne(hands) {
  hands.sort((a, b) => a.partitions.length - b.partitions.length);
  for (const giver of hands.toReversed())
    for (const taker of hands) {
      if (giver.partitions.length - taker.partitions.length < 2) break;
      const index = giver.partitions.findLastIndex(({ topic }) => taker.topics.has(topic));
      if (index < 0) continue;
      taker.partitions.push(...giver.partitions.splice(index, 1));
      return true;
    }
  return false;
}

// client/consumer/group/classic-messages.ts
init_reader();

// common/protocol/records/consumer-protocol.ts
init_schema();
var ConsumerProtocolSubscription = defineMessage({
  name: "ConsumerProtocolSubscription",
  versions: "0-3",
  flexible: "none",
  fields: {
    topics: t.array(t.string),
    userData: t.bytes.nullable().default(null),
    ownedPartitions: t.array({
      topic: t.string,
      partitions: t.array(t.int32)
    }).versions("1+"),
    generationId: t.int32.versions("2+").default(-1),
    rackId: t.string.nullable().versions("3+").default(null)
  }
});
var ConsumerProtocolAssignment = defineMessage({
  name: "ConsumerProtocolAssignment",
  versions: "0-3",
  flexible: "none",
  fields: {
    assignedPartitions: t.array({
      topic: t.string,
      partitions: t.array(t.int32)
    }),
    userData: t.bytes.nullable().default(null)
  }
});

// client/consumer/group/classic-messages.ts
init_writer();
function encodeSubscription(assignor, topics, owned, generationId) {
  const userData = assignor.userData?.(generationId) ?? null;
  return encode(ConsumerProtocolSubscription, {
    topics,
    userData,
    ownedPartitions: nested(owned),
    generationId
  });
}
function subscribersOf({ members, protocolName }) {
  const rank = ({ memberId, groupInstanceId }) => groupInstanceId === null ? `1${memberId}` : `0${groupInstanceId}`;
  return members.map(({ memberId, groupInstanceId, metadata }) => {
    const { topics, userData, ownedPartitions, generationId } = decode3(
      ConsumerProtocolSubscription,
      metadata
    );
    const isInUserData = generationId < 0 && protocolName === cooperativeStickyAssignor.name && userData?.length === 4;
    return {
      memberId,
      groupInstanceId,
      topics,
      userData,
      owned: flat(ownedPartitions),
      generationId: isInUserData ? userData.readInt32BE() : generationId
    };
  }).sort((a, b) => rank(a) < rank(b) ? -1 : 1);
}
function encodeShares(assignor, members, partitionCounts) {
  const shares = assignor.assign(members, partitionCounts);
  const owners = ownersOf(assignor.isCooperative ? members : []);
  return members.map(({ memberId }) => {
    const { partitions = [], userData = null } = shares.get(memberId) ?? {};
    const free = partitions.filter(
      (partition) => (owners.get(partitionName(partition)) ?? memberId) === memberId
    );
    return {
      memberId,
      assignment: encode(ConsumerProtocolAssignment, { assignedPartitions: nested(free), userData })
    };
  });
}
function decodeShare(bytes) {
  if (bytes.length === 0) return { partitions: [], userData: null };
  const { assignedPartitions, userData } = decode3(ConsumerProtocolAssignment, bytes);
  return { partitions: flat(assignedPartitions), userData };
}
function encode(message, value) {
  const writer = new ByteWriter();
  writer.int16(message.versions.max);
  message.encode(message.versions.max, value, writer);
  return writer.toBuffer();
}
function decode3(message, bytes) {
  const reader = new ByteReader(bytes);
  return message.decode(Math.min(reader.int16(), message.versions.max), reader);
}
function nested(partitions) {
  return byTopic(partitions, ({ partition }) => partition).map(({ name, partitions: partitions2 }) => ({
    topic: name,
    partitions: partitions2
  }));
}
function flat(topics) {
  return topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));
}

// client/consumer/group/classic-member.ts
var MIN_HEARTBEAT_TIMEOUT_MS = 3e3;
var ClassicMember = class extends Member {
  #joinBell = new Bell();
  #heartbeatBell = new Bell();
  #memberId = "";
  #mustJoin = true;
  #isJoining = false;
  #joinConnection;
  /** Grows when the member drops out. The answers to earlier requests are then void. */
  #life = 0;
  #topics = [];
  /** In the leader: the partition counts from which it has made the shares. */
  #assignedCounts;
  start() {
    this.background.signal.addEventListener("abort", () => this.wake());
    void this.#rebalances();
    void this.#heartbeats();
    return this;
  }
  onMetadata() {
    const { topics, othersTopics } = this.watch;
    if (topics === void 0) return;
    const hasGrown = this.#assignedCounts !== void 0 && this.#assignedCounts !== String([...this.#countsOf(othersTopics)]);
    if (hasGrown || String(topics) !== String(this.#topics)) this.#mustJoin = true;
    this.#joinBell.ring();
  }
  joinAgain() {
    this.#mustJoin = true;
    this.#joinBell.ring();
  }
  mayCommitAgain(error, sentAs) {
    if (error.error !== "FENCED_INSTANCE_ID" && (this.#isJoining || sentAs !== this.identity)) return true;
    this.#onRefusal(error);
    return false;
  }
  async leave(reason) {
    const { groupId, groupInstanceId } = this.identity;
    const memberId = this.#memberId;
    this.#dropOut("");
    if (memberId === "" || groupInstanceId !== null) return;
    await this.tellLeaving(
      async (connection) => checked(await connection.request(LeaveGroup, { groupId, memberId, members: [{ memberId, reason }] }))
    );
  }
  wake() {
    this.#joinBell.ring();
    this.#heartbeatBell.ring();
  }
  async #rebalances() {
    for (let failures = 0; !this.isStopped; ) {
      if (!this.#mustJoin || this.watch.topics === void 0) await this.#joinBell.wait();
      else
        try {
          await this.#rebalance();
          failures = 0;
        } catch (error) {
          this.#mustJoin = true;
          if (!this.#onRefusal(error)) this.background.report(error);
          await this.background.backOff(failures += 1);
        }
    }
  }
  async #rebalance() {
    const { ownership } = this;
    const isCooperative = this.background.settings.assignors.every((assignor) => assignor.isCooperative);
    await ownership.atPoll(async () => {
      this.#topics = this.watch.topics ?? this.#topics;
      await ownership.keepOnly(
        ownership.partitions.filter(({ topic }) => isCooperative && this.#topics.includes(topic))
      );
    });
    if (ownership.isLost) return;
    const life = this.#life;
    const isVoid = () => life !== this.#life || this.isStopped;
    this.#mustJoin = String(this.watch.topics) !== String(this.#topics);
    const outcome = await this.#joinUntilAnswered(isVoid);
    if (outcome === void 0) return;
    await ownership.atPoll(async () => {
      if (isVoid()) return;
      const { assignor, share } = outcome;
      assignor.onShare?.(share);
      if (await ownership.keepOnly(share.partitions)) this.#mustJoin = true;
      if (!isVoid()) await ownership.take(share.partitions);
    });
  }
  /** Needs no poll between its tries, because the application may be waiting for a commit that needs the new generation. */
  async #joinUntilAnswered(isVoid) {
    this.#isJoining = true;
    try {
      for (let failures = 1; !isVoid(); failures += 1)
        try {
          return await this.ask("join", (connection) => this.#joinAndSync(connection, isVoid));
        } catch (error) {
          if (isVoid() || isOneOf(error, "MEMBER_ID_REQUIRED", "REBALANCE_IN_PROGRESS")) continue;
          if (!isRetriable(error)) throw error;
          this.background.report(error);
          await this.background.backOff(failures);
        }
      return void 0;
    } finally {
      this.#isJoining = false;
      this.#joinConnection = void 0;
    }
  }
  async #joinAndSync(connection, isVoid) {
    const { settings } = this.background;
    const { groupId, groupInstanceId, generationId } = this.identity;
    const { protocolType = "consumer" } = settings.assignors[0];
    const held = { heldMs: settings.maxPollIntervalMs };
    if (isVoid()) return void 0;
    this.#joinConnection = connection;
    this.#assignedCounts = void 0;
    const joined = await connection.request(
      JoinGroup,
      {
        groupId,
        groupInstanceId,
        memberId: this.#memberId,
        sessionTimeoutMs: settings.sessionTimeoutMs,
        rebalanceTimeoutMs: settings.maxPollIntervalMs,
        protocolType,
        protocols: settings.assignors.map((assignor2) => ({
          name: assignor2.name,
          metadata: encodeSubscription(assignor2, this.#topics, this.ownership.partitions, generationId)
        }))
      },
      held
    );
    if (isVoid()) return void 0;
    if (joined.errorCode === errorCode("MEMBER_ID_REQUIRED")) this.#memberId = joined.memberId;
    this.#memberId = checked(joined).memberId;
    this.identity = { groupId, groupInstanceId, memberId: joined.memberId, generationId: joined.generationId };
    const assignor = settings.assignors.find(({ name }) => name === joined.protocolName);
    this.watch.othersTopics = [];
    const assignments = joined.leader === joined.memberId ? await this.#lead(joined, assignor) : [];
    const sync = { ...this.identity, protocolType, protocolName: assignor.name, assignments };
    const share = decodeShare(checked(await connection.request(SyncGroup, sync, held)).assignment);
    return { assignor, share: assignor.name === kafkaJsAssignor.name ? this.#subscribedPartOf(share) : share };
  }
  /** A leader that runs KafkaJS deals out its own topics, whatever the other members have subscribed to. */
  #subscribedPartOf(share) {
    const others = new Set(share.partitions.map(({ topic }) => topic));
    for (const topic of this.#topics) others.delete(topic);
    if (others.size > 0)
      this.background.warn(
        `The leader of group ${this.identity.groupId} has assigned partitions of ${[...others].join(", ")} to this consumer, which has not subscribed to that. Nobody reads them. With KafkaJS in a group, give all members the same topics.`
      );
    return { ...share, partitions: share.partitions.filter(({ topic }) => !others.has(topic)) };
  }
  async #lead(joined, assignor) {
    const members = subscribersOf(joined);
    const topics = [...new Set(members.flatMap((member) => member.topics))].sort();
    await this.background.cluster.metadata(topics, { signal: this.background.signal });
    const counts = this.#countsOf(topics);
    this.watch.othersTopics = topics;
    this.#assignedCounts = String([...counts]);
    return joined.skipAssignment ? [] : encodeShares(assignor, members, counts);
  }
  #countsOf(topics) {
    const counts = topics.map(
      (topic) => [topic, this.background.cluster.topic(topic)?.partitions.length ?? 0]
    );
    return new Map(counts.filter(([, count]) => count > 0));
  }
  /** Heartbeats go on during a join. They are the only way to notice that the coordinator that holds it has gone silent. */
  async #heartbeats() {
    const { heartbeatIntervalMs, sessionTimeoutMs } = this.background.settings;
    const timeoutMs = Math.max(MIN_HEARTBEAT_TIMEOUT_MS, Math.ceil(sessionTimeoutMs / 3));
    for (let failures = 0; ; ) {
      await (failures === 0 ? this.#heartbeatBell.wait(heartbeatIntervalMs) : this.background.backOff(failures));
      if (this.isStopped) return;
      const [sentAs, wasJoining, life] = [this.identity, this.#isJoining, this.#life];
      const joinConnection = this.#joinConnection;
      try {
        if (wasJoining || this.#memberId !== "")
          await this.ask(
            "group",
            async (connection) => checked(await connection.request(Heartbeat, sentAs, { timeoutMs }))
          );
        failures = 0;
      } catch (error) {
        failures = isRetriable(error) ? failures + 1 : 0;
        if (isRetriable(error)) joinConnection?.close(error);
        else if (wasJoining || this.#isJoining || sentAs !== this.identity || life !== this.#life) continue;
        if (!this.#onRefusal(error)) this.background.report(error);
      }
    }
  }
  /** Returns false if the error is not about the membership. */
  #onRefusal(error) {
    if (isOneOf(error, "FENCED_INSTANCE_ID")) this.giveWay();
    else if (isOneOf(error, "UNKNOWN_MEMBER_ID")) this.#dropOut("");
    else if (isOneOf(error, "ILLEGAL_GENERATION")) this.#dropOut(this.#memberId);
    else if (isOneOf(error, "REBALANCE_IN_PROGRESS")) this.#mustJoin = true;
    else return false;
    this.#joinBell.ring();
    return true;
  }
  #dropOut(memberId) {
    this.#life += 1;
    this.#memberId = memberId;
    this.#mustJoin = true;
    this.#joinConnection?.close(new KafkaError("NETWORK_EXCEPTION", "The member has left its group."));
    this.ownership.lose();
    this.#joinBell.ring();
  }
};

// common/protocol/apis/consumer-group-heartbeat.ts
init_schema();
var ConsumerGroupHeartbeat = defineApi({
  key: 68,
  name: "ConsumerGroupHeartbeat",
  versions: "0-1",
  flexible: "0+",
  request: {
    groupId: t.string,
    memberId: t.string,
    memberEpoch: t.int32,
    instanceId: t.string.nullable().default(null),
    rackId: t.string.nullable().default(null),
    rebalanceTimeoutMs: t.int32.default(-1),
    subscribedTopicNames: t.array(t.string).nullable().default(null),
    subscribedTopicRegex: t.string.nullable().versions("1+").default(null),
    serverAssignor: t.string.nullable().default(null),
    topicPartitions: t.array({
      topicId: t.uuid,
      partitions: t.array(t.int32)
    }).nullable().default(null)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    memberId: t.string.nullable().default(null),
    memberEpoch: t.int32,
    heartbeatIntervalMs: t.int32,
    assignment: t.struct({
      topicPartitions: t.array({
        topicId: t.uuid,
        partitions: t.array(t.int32)
      })
    }).nullable().default(null)
  }
});

// client/consumer/group/ownership.ts
var Ownership = class {
  listeners = {};
  /** The group has gone on without this member, and the application does not know it yet. */
  isLost = false;
  #background;
  #readers;
  #finishCommits;
  #changes = [];
  #listenerFailure;
  #running = Promise.resolve();
  /** `finishCommits` runs before partitions go to other members. */
  constructor(background, readers, finishCommits) {
    this.#background = background;
    this.#readers = readers;
    this.#finishCommits = finishCommits;
  }
  get partitions() {
    return this.#readers.all().map(({ topic, partition }) => ({ topic, partition }));
  }
  get hasChanges() {
    return this.isLost || this.#changes.length > 0;
  }
  /** Resolves when a poll has run `change`. A loss is dealt with before. */
  atPoll(change = () => {
  }) {
    return new Promise((resolve, reject) => {
      this.#changes.push(() => Promise.resolve().then(change).then(resolve, reject));
      this.#background.pollBell.ring();
    });
  }
  lose() {
    this.isLost = true;
    this.#background.pollBell.ring();
  }
  /** For `poll`. */
  runChanges() {
    return this.#inTurn(async () => {
      while (this.hasChanges) await (this.isLost ? this.#dropLost() : this.#changes.shift()());
    });
  }
  throwListenerFailure() {
    const failure = this.#listenerFailure;
    this.#listenerFailure = void 0;
    if (failure !== void 0) throw failure.error;
  }
  /** For the end of a subscription. Changes that no poll has run are void. */
  giveUpAll() {
    this.#changes.length = 0;
    return this.#inTurn(() => this.isLost ? this.#dropLost() : this.keepOnly([]));
  }
  /** Revokes the other partitions. Returns whether there were any. */
  async keepOnly(kept) {
    const revoked = without(this.partitions, kept);
    if (revoked.length === 0) return false;
    if (await this.#tell(this.listeners.onRevoked, revoked)) await this.#finishCommits();
    this.#readers.remove(revoked);
    return true;
  }
  /** Adds the partitions that the member does not have yet. */
  async take(partitions) {
    const added = without(partitions, this.partitions);
    this.#readers.add(added);
    await this.#tell(this.listeners.onAssigned, added);
  }
  async #dropLost() {
    const lost = this.partitions;
    if (lost.length > 0) await this.#tell(this.listeners.onLost ?? this.listeners.onRevoked, lost);
    this.#readers.remove(lost);
    this.isLost = false;
  }
  #inTurn(work) {
    this.#running = this.#running.then(async () => void await work());
    return this.#running;
  }
  async #tell(listener, partitions) {
    try {
      await listener?.([...partitions]);
      return true;
    } catch (error) {
      this.#listenerFailure ??= { error };
      return false;
    }
  }
};
function without(partitions, others) {
  const names = new Set(others.map(partitionName));
  return partitions.filter((partition) => !names.has(partitionName(partition)));
}

// client/consumer/group/consumer-member.ts
var JOINING = 0;
var LEAVING = -1;
var LEAVING_FOR_A_WHILE = -2;
var FIRST_INTERVAL_MS = 100;
var HEARTBEAT_TIMEOUT_MS = 15e3;
var ConsumerMember = class extends Member {
  #memberId = Buffer.from(crypto.getRandomValues(new Uint8Array(16))).toString("base64url");
  #bell = new Bell();
  #epoch = JOINING;
  /** Grows when the member drops out. The answers to earlier requests are then void. */
  #life = 0;
  #topics = [];
  /** What the coordinator wants the member to have. */
  #target = [];
  /** What the application has, or is giving up. Undefined until it has heard of its first share. */
  #held;
  #isChanging = false;
  #isBeating = false;
  #leaving = Promise.resolve();
  start() {
    this.background.signal.addEventListener("abort", this.#bell.ring);
    void this.#heartbeats();
    return this;
  }
  onMetadata() {
    if (this.#epoch === JOINING || String(this.watch.topics) !== String(this.#topics)) this.#bell.ring();
    void this.#reconcile();
  }
  mayCommitAgain(error, sentAs) {
    if (error.error === "STALE_MEMBER_EPOCH" || sentAs !== this.identity) {
      this.#bell.ring();
      return true;
    }
    this.#onRefusal(error);
    return false;
  }
  async leave() {
    const { groupId, groupInstanceId: instanceId } = this.identity;
    const memberEpoch = instanceId === null ? LEAVING : LEAVING_FOR_A_WHILE;
    const hasAsked = this.#epoch !== JOINING || this.#isBeating;
    this.#dropOut();
    if (hasAsked)
      this.#leaving = this.tellLeaving(
        async (connection) => checked(
          await connection.request(ConsumerGroupHeartbeat, {
            groupId,
            memberId: this.#memberId,
            memberEpoch,
            instanceId
          })
        )
      );
    await this.#leaving;
  }
  wake() {
    this.#bell.ring();
  }
  async #heartbeats() {
    let [failures, pauseMs] = [0, FIRST_INTERVAL_MS];
    while (!this.isStopped) {
      if (this.#epoch === JOINING) {
        pauseMs = FIRST_INTERVAL_MS;
        await this.#leaving;
        await this.ownership.atPoll();
        while (this.watch.topics === void 0 && !this.isStopped) await this.#bell.wait();
      }
      const life = this.#life;
      try {
        const intervalMs = await this.#heartbeat(life);
        failures = 0;
        pauseMs = this.#target.length === 0 ? Math.min(2 * pauseMs, intervalMs) : intervalMs;
        if (life === this.#life) await this.#bell.wait(pauseMs);
      } catch (error) {
        if (life === this.#life && !this.#onRefusal(error)) this.background.report(error);
        await this.background.backOff(failures += 1);
      }
    }
  }
  /** Returns the interval that the coordinator asks for. */
  async #heartbeat(life) {
    const { settings } = this.background;
    const { groupId, groupInstanceId } = this.identity;
    const isVoid = () => life !== this.#life || this.isStopped;
    this.#topics = this.watch.topics ?? this.#topics;
    this.#isBeating = true;
    const response = await this.ask("group", async (connection) => {
      if (isVoid()) return void 0;
      const request = {
        groupId,
        memberId: this.#memberId,
        memberEpoch: this.#epoch,
        instanceId: groupInstanceId,
        rebalanceTimeoutMs: settings.maxPollIntervalMs,
        subscribedTopicNames: this.#topics,
        serverAssignor: settings.remoteAssignor ?? null,
        topicPartitions: this.#claimed()
      };
      return checked(
        await connection.request(ConsumerGroupHeartbeat, request, { timeoutMs: HEARTBEAT_TIMEOUT_MS })
      );
    }).finally(() => this.#isBeating = false);
    if (response === void 0 || isVoid()) return FIRST_INTERVAL_MS;
    this.#epoch = response.memberEpoch;
    if (this.#epoch !== this.identity.generationId)
      this.identity = { groupId, groupInstanceId, memberId: this.#memberId, generationId: this.#epoch };
    this.#target = response.assignment?.topicPartitions ?? this.#target;
    void this.#reconcile();
    return response.heartbeatIntervalMs;
  }
  /** The target counts as owned, because a poll may take it while the heartbeat is on its way. */
  #claimed() {
    const all = [
      ...this.#held ?? [],
      ...this.#target.flatMap(
        ({ topicId, partitions }) => partitions.map((partition) => ({ topicId, partition }))
      )
    ];
    return Array.from(
      Map.groupBy(all, ({ topicId }) => topicId),
      ([topicId, own]) => ({
        topicId,
        partitions: [...new Set(own.map(({ partition }) => partition))]
      })
    );
  }
  /** The target, as far as the metadata knows its topic ids. */
  #namedTarget() {
    const names = new Map(this.#topics.map((topic) => [this.background.cluster.topic(topic)?.topicId, topic]));
    for (const { topicId, topic } of this.#held ?? []) names.set(topicId, topic);
    return this.#target.flatMap(({ topicId, partitions }) => {
      const topic = names.get(topicId);
      if (topic === void 0) this.watch.refreshSoon();
      return topic === void 0 ? [] : partitions.map((partition) => ({ topic, topicId, partition }));
    });
  }
  #isSettled() {
    const text = (partitions) => String(partitions.map(({ topicId, partition }) => `${topicId}${partition}`).sort());
    return this.#epoch === JOINING || this.isStopped || this.#held !== void 0 && text(this.#held) === text(this.#namedTarget());
  }
  async #reconcile() {
    if (this.#isChanging) return;
    this.#isChanging = true;
    while (!this.#isSettled())
      await this.ownership.atPoll(async () => {
        if (this.#isSettled()) return;
        const life = this.#life;
        const ids = new Set(this.#target.map(({ topicId }) => topicId));
        const stillHeld = (this.#held ?? []).filter(({ topicId }) => ids.has(topicId));
        const kept = without(stillHeld, without(stillHeld, this.#namedTarget()));
        await this.ownership.keepOnly(kept);
        if (life !== this.#life) return;
        const added = without(this.#namedTarget(), kept);
        this.#held = [...kept, ...added];
        this.#bell.ring();
        await this.ownership.take(added.map(({ topic, partition }) => ({ topic, partition })));
      });
    this.#isChanging = false;
  }
  /** Returns false if the error is not about the membership. */
  #onRefusal(error) {
    const isGone = isOneOf(error, "UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH");
    if (isOneOf(error, "FENCED_INSTANCE_ID")) this.giveWay();
    else if (isGone || this.#epoch !== JOINING && isOneOf(error, "GROUP_ID_NOT_FOUND")) this.#dropOut();
    else return false;
    return true;
  }
  #dropOut() {
    this.#life += 1;
    this.#epoch = JOINING;
    this.#target = [];
    this.#held = void 0;
    this.ownership.lose();
    this.#bell.ring();
  }
};

// client/consumer/handler-loop.ts
var import_node_async_hooks = __toESM(require_node_async_hooks(), 1);
var import_promises9 = __toESM(require_promises(), 1);

// client/consumer/readers.ts
function placeOfBatch({ reader, offset, lastOffset }) {
  return `${offset === lastOffset ? `offset ${offset}` : `offsets ${offset} to ${lastOffset}`} of ${reader.name}`;
}
var Readers = class {
  /** Whether several partitions are handled at the same time. */
  isConcurrent = false;
  /** True if a position has moved without a record. `poll` clears it. */
  hasMoved = false;
  #background;
  #onChange;
  #all = /* @__PURE__ */ new Map();
  /** The readers that may have chunks. Each reads one chunk in its turn. */
  #waiting = /* @__PURE__ */ new Set();
  /** For handlers: the readers that come before the waiting ones, because they are in the middle of a chunk or their wait is over. */
  #preferred = /* @__PURE__ */ new Set();
  /** With `keepPauses`: the application's last word on each partition, and on all others. */
  #pauses = { byName: /* @__PURE__ */ new Map(), others: false };
  #failures = /* @__PURE__ */ new Map();
  #changes = /* @__PURE__ */ new Map();
  #newPartitions;
  #current;
  /** Grows each time that the application has handled all records that it has got. */
  #round = 0;
  /** `onChange` runs when there may be something new to fetch. */
  constructor(background, onChange, newPartitions) {
    this.#newPartitions = newPartitions;
    this.#background = background;
    this.#onChange = onChange;
  }
  get size() {
    return this.#all.size;
  }
  all() {
    return [...this.#all.values()];
  }
  find(partition) {
    return this.#all.get(partitionName(partition));
  }
  /** Throws a RangeError if the partition is not assigned. */
  get(partition) {
    const reader = this.find(partition);
    if (reader !== void 0) return reader;
    throw new RangeError(`Partition ${partitionName(partition)} is not assigned to this consumer.`);
  }
  add(partitions) {
    const { checkCrcs, maxDecompressedBytes } = this.#background.settings;
    for (const partition of partitions) {
      const reader = this.find(partition) ?? new PartitionReader(partition, checkCrcs, maxDecompressedBytes);
      this.#all.set(reader.name, reader);
      if (this.#pauses.byName.get(reader.name) ?? this.#pauses.others)
        this.setPausedBy("application", reader, true);
    }
    this.#onChange();
  }
  remove(partitions) {
    for (const reader of partitions.flatMap((partition) => this.find(partition) ?? [])) {
      this.move(reader, "committed");
      this.#waiting.delete(reader);
      this.#preferred.delete(reader);
      this.#all.delete(reader.name);
    }
  }
  move(reader, ...to) {
    reader.moveTo(...to);
    this.#failures.delete(reader);
    this.#onChange();
    this.#announce(reader);
  }
  /** Resolves when the reader has moved or failed. */
  changed(reader) {
    const change = this.#changes.get(reader) ?? Promise.withResolvers();
    this.#changes.set(reader, change);
    return change.promise;
  }
  /** Without `partitions`, it means all. A timer may resume a partition that has gone to another member, so that is no error. */
  setPaused(partitions, isPaused) {
    const { keepPauses } = this.#background.settings;
    const wrong = partitions?.find(({ partition }) => partition === void 0);
    if (wrong !== void 0)
      throw new RangeError(
        `${isPaused ? "pause" : "resume"} got ${JSON.stringify(wrong)}. Write { topic, partition } for each partition, or nothing for all.`
      );
    const readers = partitions?.flatMap(
      (one) => isPaused && !keepPauses ? this.get(one) : this.find(one) ?? []
    );
    for (const reader of readers ?? this.all()) this.setPausedBy("application", reader, isPaused);
    if (!keepPauses) return;
    if (partitions === void 0) Object.assign(this.#pauses, { byName: /* @__PURE__ */ new Map(), others: isPaused });
    else for (const partition of partitions) this.#pauses.byName.set(partitionName(partition), isPaused);
  }
  setPausedBy(cause, reader, isPaused) {
    reader.pausedBy[cause] = isPaused;
    reader.isPaused = reader.pausedBy.application || reader.pausedBy.retry;
    this.#offer(reader);
    this.#onChange();
  }
  deliver(reader, chunk) {
    reader.add(chunk);
    this.#offer(reader);
  }
  /** A poll throws the error. The partition rests until then. */
  fail(reader, error) {
    this.#failures.set(reader, error);
    this.#background.pollBell.ring();
    this.#announce(reader);
  }
  hasFailed(reader) {
    return this.#failures.has(reader);
  }
  /** Throws the failure of `only`, or of any partition that is not paused. That partition then tries again. */
  throwFailure(only) {
    for (const [reader, error] of this.#failures) {
      if (only === void 0 ? reader.isPaused : reader !== only) continue;
      this.#failures.delete(reader);
      reader.waitsFor = "metadata";
      this.#onChange();
      throw error;
    }
  }
  /** The application has handled the records in its hands. */
  release() {
    this.#round += 1;
  }
  /** Whether the position is past records that the application may still be handling. */
  hasInHand({ inHand, position }) {
    return inHand.round === this.#round && inHand.offset < position;
  }
  /** Returns the next record of any partition, or undefined if none is there. */
  next() {
    for (let reader = this.#current ?? this.#nextReader(); reader !== void 0; reader = this.#nextReader()) {
      const delivery = reader.chunks[0]?.delivery;
      if (delivery === void 0 || reader.isPaused) continue;
      try {
        const { position, epoch } = reader;
        const record = reader.next();
        if (record !== void 0) {
          if (reader.inHand.round !== this.#round) this.#handOutFrom(reader, position, epoch);
          return record;
        }
        this.hasMoved ||= reader.position !== position;
      } catch (error) {
        reader.rewind();
        this.fail(reader, error);
      }
      if (reader.chunks.length > 0) this.#waiting.add(reader);
      if (delivery.unreadChunks === 0 || this.#waiting.size === 0) this.#onChange();
    }
    return void 0;
  }
  /** For handlers: the reader whose turn it is. It is offered again when `finish` or a new chunk comes. */
  nextInTurn() {
    if (this.#current !== void 0) this.#preferred.add(this.#current);
    this.#current = void 0;
    for (const queue of [this.#preferred, this.#waiting])
      for (const reader of queue) {
        this.#preferred.delete(reader);
        this.#waiting.delete(reader);
        if (!reader.isPaused && reader.hasUnread) return reader;
      }
    return void 0;
  }
  /** Gives the reader the next turn. */
  prefer(reader) {
    this.#preferred.add(reader);
    this.#background.pollBell.ring();
  }
  /** Hands out records of one partition. They are in hand until `finish` or `putBack`, whatever the other partitions do. */
  take(reader, maxRecords) {
    const { position, epoch } = reader;
    const [chunk] = reader.chunks;
    const records = reader.takeKept(maxRecords);
    try {
      while (records.length < maxRecords && reader.chunks.length > 0) {
        const { delivery } = reader.chunks[0];
        const record = reader.next();
        if (record !== void 0) records.push(record);
        else {
          if (delivery.unreadChunks === 0 || this.#waiting.size === 0) this.#onChange();
          if (records.length === 0) break;
        }
      }
    } catch (error) {
      reader.rewind();
      this.fail(reader, error);
    }
    if (reader.waitsFor === "reading" && !reader.hasUnread) this.#onChange();
    if (records.length === 0) {
      if (reader.hasUnread) this.#waiting.add(reader);
      return void 0;
    }
    this.#handOutFrom(reader, position, epoch);
    const { offset } = records[0];
    return {
      reader,
      records,
      offset,
      lastOffset: records.at(-1).offset,
      count: records.length,
      epoch: offset === position ? epoch : -1,
      version: reader.version,
      endsTurn: reader.chunks[0] !== chunk
    };
  }
  /** The batch comes again: from `records`, if they are given and the reader has not moved, or else from the broker. */
  putBack({ reader, offset, epoch, version }, records) {
    if (records !== void 0 && reader.version === version) reader.keep(records, epoch);
    else if (reader.position > offset) this.move(reader, offset);
    reader.inHand.round = -1;
  }
  /** The call of the handler has ended. */
  finish({ reader, endsTurn }) {
    reader.inHand.round = -1;
    const next = this.#all.get(reader.name);
    if (next?.hasUnread) (endsTurn ? this.#waiting : this.#preferred).add(next);
  }
  #handOutFrom(reader, offset, epoch) {
    const { inHand } = reader;
    inHand.round = this.#round;
    inHand.offset = offset;
    inHand.epoch = epoch;
    if (reader.beganAt !== void 0) return;
    reader.beganAt = offset;
    this.#newPartitions.haveBegun(reader);
  }
  #nextReader() {
    this.#current = this.#waiting.values().next().value;
    if (this.#current !== void 0) this.#waiting.delete(this.#current);
    return this.#current;
  }
  #announce(reader) {
    this.#changes.get(reader)?.resolve();
    this.#changes.delete(reader);
  }
  #offer(reader) {
    if (reader.isPaused || !reader.hasUnread) return;
    if (reader !== this.#current) this.#waiting.add(reader);
    this.#background.pollBell.ring();
  }
};

// client/consumer/handler-loop.ts
var HandlerLoop = class {
  /** The first error of the handler, or of the consumer. */
  failure;
  /** Resolves when no further call will start. */
  stopped;
  /** Resolves when all calls have ended too. */
  ended;
  #parts;
  /** The key is the partition's name. The oldest call comes first. */
  #running = /* @__PURE__ */ new Map();
  /** Has the id of the call. A record there would keep its whole response alive in each timer and socket. */
  #context = new import_node_async_hooks.AsyncLocalStorage();
  #calls = 0;
  #turnEndsMs = 0;
  constructor(parts) {
    this.#parts = parts;
    this.stopped = this.#run().catch((error) => void (this.failure ??= { error }));
    this.ended = this.stopped.then(() => this.#drain());
  }
  /** The oldest first. */
  get running() {
    return [...this.#running.values()];
  }
  /** The call to which the running code belongs. */
  get caller() {
    const id = this.#context.getStore();
    return this.running.find((call2) => call2.id === id);
  }
  get #isOver() {
    return this.failure !== void 0 || this.#parts.isClosing();
  }
  get #mayStart() {
    return this.#running.size < this.#parts.concurrency && !this.#isOver && !this.#parts.ownership.hasChanges;
  }
  async #run() {
    const { background, ownership, commits, check } = this.#parts;
    for (; ; ) {
      await (0, import_promises9.setImmediate)();
      while (!this.#isOver && this.#running.size === 0 && ownership.hasChanges) await ownership.runChanges();
      if (this.#isOver) return;
      let waitMs = Infinity;
      if (this.#mayStart) {
        check();
        this.#turnEndsMs = performance.now() + TURN_MS;
        this.#startCalls();
        waitMs = Math.max(TURN_MS, commits.dueMs - performance.now());
      }
      await background.pollBell.wait(waitMs);
    }
  }
  async #drain() {
    this.#parts.batches.close();
    while (this.#running.size > 0) await this.#parts.background.pollBell.wait();
    this.#context.disable();
  }
  #startCalls() {
    const { background, readers } = this.#parts;
    while (this.#mayStart) {
      const nowMs2 = performance.now();
      if (nowMs2 >= this.#turnEndsMs || background.hasFailure) return background.pollBell.ring();
      const reader = readers.nextInTurn();
      if (reader === void 0) return;
      if (!this.#running.has(reader.name)) this.#start(reader, nowMs2);
    }
  }
  #start(reader, sinceMs) {
    const batch = this.#parts.batches.take(reader);
    if (batch === void 0) return;
    const id = this.#calls += 1;
    this.#running.set(reader.name, { id, batch, sinceMs });
    try {
      const result = this.#context.run(id, this.#parts.handle, batch);
      if (result === void 0) return this.#end(batch);
      Promise.resolve(result).then(
        () => this.#goOn(batch),
        (error) => this.#fail(batch, error)
      );
    } catch (error) {
      this.#fail(batch, error);
    }
  }
  /** Starts the next call without a turn of `#run`, which would cost more than a quick handler. */
  #goOn(batch) {
    this.#end(batch);
    this.#startCalls();
    if (this.#running.size < this.#parts.concurrency) this.#parts.background.pollBell.ring();
  }
  #fail(batch, error) {
    const { background, readers } = this.#parts;
    this.failure ??= { error };
    readers.putBack(batch);
    this.#end(batch);
    background.pollBell.ring();
    background.warn(
      `The handler has failed at ${placeOfBatch(batch)}. The consumer stops before that ${batch.count === 1 ? "record" : "batch"}.`
    );
  }
  #end(batch) {
    this.#running.delete(batch.reader.name);
    this.#parts.readers.finish(batch);
    if (this.#running.size > 0 && this.#isOver) void this.#parts.commits.autoCommit();
  }
};

// client/consumer/options.ts
init_config_error();

// client/duration.ts
var NUMBER = String.raw`([+-]?\d+)`;
var DURATION = new RegExp(
  String.raw`^([+-]?)P(?!$)(?:${NUMBER}D)?(?:T(?!$)(?:${NUMBER}H)?(?:${NUMBER}M)?(?:([+-]?\d+(?:[.,]\d{0,9})?)S)?)?$`,
  "i"
);
var UNITS_MS = [864e5, 36e5, 6e4, 1e3];
function durationMs(text) {
  const [, sign, ...amounts] = DURATION.exec(text) ?? [];
  if (sign === void 0) return void 0;
  const ms = UNITS_MS.reduce(
    (sum, unit, index) => sum + unit * Number(amounts[index]?.replace(",", ".") ?? 0),
    0
  );
  return Math.round(sign === "-" ? -ms : ms);
}

// client/consumer/options.ts
init_properties2();
var MiB = 1024 * 1024;
var DEFAULTS3 = {
  groupProtocol: "classic",
  assignors: [rangeAssignor, cooperativeStickyAssignor, kafkaJsAssignor],
  sessionTimeoutMs: 45e3,
  heartbeatIntervalMs: 3e3,
  maxPollIntervalMs: 3e5,
  maxPollRecords: 500,
  autoCommitIntervalMs: 5e3,
  autoOffsetReset: "earliest",
  readCommitted: true,
  fetchMinBytes: 1,
  fetchMaxWaitMs: 500,
  fetchMaxBytes: 50 * MiB,
  maxPartitionFetchBytes: MiB,
  maxBufferedBytes: 64 * MiB,
  maxDecompressedBytes: MAX_DECOMPRESSED_BYTES,
  checkCrcs: true,
  metadataMaxAgeMs: 3e4,
  allowAutoCreateTopics: false,
  excludeInternalTopics: true
};
var RULES3 = {
  owner: "Consumer",
  kinds: {
    groupId: "text",
    groupProtocol: "own",
    groupInstanceId: "text",
    assignors: "list",
    remoteAssignor: "text",
    sessionTimeoutMs: "number",
    heartbeatIntervalMs: "number",
    maxPollIntervalMs: "number",
    maxPollRecords: "number",
    autoCommit: "flag",
    autoCommitIntervalMs: "number",
    autoOffsetReset: "own",
    readCommitted: "flag",
    keepPauses: "flag",
    fetchMinBytes: "number",
    fetchMaxWaitMs: "number",
    fetchMaxBytes: "number",
    maxPartitionFetchBytes: "number",
    maxBufferedBytes: "number",
    maxDecompressedBytes: "number",
    checkCrcs: "flag",
    metadataMaxAgeMs: "number",
    allowAutoCreateTopics: "flag",
    excludeInternalTopics: "flag",
    onWarning: "function"
  },
  foreign: [
    IN_CLUSTER,
    { names: /^(frombeginning|fromoffset)$/, write: "autoOffsetReset: 'earliest' or 'latest'" },
    {
      names: /^(enable)?autocomm?itt?(enabled?)?$/,
      write: "autoCommit",
      harms: (value, { groupId, autoCommit }) => String(value) === "false" && groupId !== void 0 && autoCommit === void 0
    },
    { names: /^(isolation(level)?|read(un)?comm?itt?ed)$/, write: "readCommitted: true or false" }
  ]
};
var MAY_BE_ZERO = /* @__PURE__ */ new Set(["autoCommitIntervalMs", "fetchMinBytes", "fetchMaxWaitMs", "metadataMaxAgeMs"]);
var MAX_INT322 = 2 ** 31 - 1;
function settingsOf3(options, warn) {
  const settings = {
    ...DEFAULTS3,
    ...checkedOptions(RULES3, options, options?.onWarning ?? warn)
  };
  for (const [name, usual] of Object.entries(DEFAULTS3)) {
    const value = settings[name];
    const min = MAY_BE_ZERO.has(name) ? 0 : 1;
    if (typeof usual === "number" && !(Number.isInteger(value) && value >= min && value <= MAX_INT322))
      throw new RangeError(`${name} is ${value}. It must be a whole number from ${min} to ${MAX_INT322}.`);
  }
  const { groupId, groupProtocol, heartbeatIntervalMs, sessionTimeoutMs, assignors, autoOffsetReset } = settings;
  if (groupId?.trim() === "") throw new RangeError("groupId is empty. Name a group, or leave the option out.");
  if (settings.groupInstanceId === "")
    (settings.onWarning ?? warn ?? warnByDefault)(
      "groupInstanceId is empty. A second consumer with an empty one would end this consumer."
    );
  if (groupProtocol !== "classic" && groupProtocol !== "consumer")
    throw new RangeError(`groupProtocol is ${String(groupProtocol)}. It must be classic or consumer.`);
  if (typeof autoOffsetReset === "object" ? !("agoMs" in autoOffsetReset || "timestamp" in autoOffsetReset) : !["earliest", "latest", "none"].includes(autoOffsetReset))
    throw new RangeError(
      `autoOffsetReset is ${JSON.stringify(autoOffsetReset)}. It must be earliest, latest, none or { agoMs }.`
    );
  if (assignors.length === 0) throw new RangeError("assignors is empty. A member needs at least one.");
  if (assignors.some((one) => typeof one?.assign !== "function"))
    throw new RangeError("assignors must have objects such as rangeAssignor, which brokerkit/client exports.");
  if (heartbeatIntervalMs >= sessionTimeoutMs)
    throw new RangeError(
      `The heartbeat interval, ${heartbeatIntervalMs} ms, must be shorter than the session timeout, ${sessionTimeoutMs} ms.`
    );
  return groupId === void 0 ? { ...settings, autoCommit: false } : settings;
}
function consumerOptionsOf(properties) {
  const isolation = properties.choice("isolation.level", ["read_committed", "read_uncommitted"]);
  return given({
    groupId: properties.text("group.id"),
    groupProtocol: properties.choice("group.protocol", ["classic", "consumer"]),
    groupInstanceId: properties.text("group.instance.id"),
    assignors: properties.list("partition.assignment.strategy")?.map(assignorCalled),
    remoteAssignor: properties.text("group.remote.assignor"),
    sessionTimeoutMs: properties.integer("session.timeout.ms", 1),
    heartbeatIntervalMs: properties.integer("heartbeat.interval.ms", 1),
    maxPollIntervalMs: properties.integer("max.poll.interval.ms", 1),
    maxPollRecords: properties.integer("max.poll.records", 1),
    autoCommit: properties.boolean("enable.auto.commit"),
    autoCommitIntervalMs: properties.integer("auto.commit.interval.ms"),
    autoOffsetReset: resetOf(properties.text("auto.offset.reset")),
    readCommitted: isolation && isolation === "read_committed",
    fetchMinBytes: properties.integer("fetch.min.bytes"),
    fetchMaxWaitMs: properties.integer("fetch.max.wait.ms"),
    fetchMaxBytes: properties.integer("fetch.max.bytes", 1),
    maxPartitionFetchBytes: properties.integer("max.partition.fetch.bytes", 1),
    checkCrcs: properties.boolean("check.crcs"),
    metadataMaxAgeMs: properties.integer("metadata.max.age.ms"),
    allowAutoCreateTopics: properties.boolean("allow.auto.create.topics"),
    excludeInternalTopics: properties.boolean("exclude.internal.topics")
  });
}
var ASSIGNOR_CLASSES = /* @__PURE__ */ new Map([
  ["RangeAssignor", rangeAssignor],
  ["RoundRobinAssignor", roundRobinAssignor],
  ["CooperativeStickyAssignor", cooperativeStickyAssignor]
]);
function assignorCalled(text) {
  const assignor = ASSIGNOR_CLASSES.get(text.replace("org.apache.kafka.clients.consumer.", "")) ?? [...ASSIGNOR_CLASSES.values()].find(({ name }) => name === text);
  if (assignor !== void 0) return assignor;
  throw new ConfigError(
    `Invalid value ${text} for configuration partition.assignment.strategy: It must be one of ${[...ASSIGNOR_CLASSES.keys()].join(", ")}.`
  );
}
function resetOf(text) {
  if (text === void 0 || text === "earliest" || text === "latest" || text === "none") return text;
  const agoMs = durationMs(/^by_duration:(.*)/i.exec(text)?.[1] ?? "");
  if (agoMs === void 0 || agoMs < 0)
    throw new ConfigError(
      `Invalid value ${text} for configuration auto.offset.reset: It must be earliest, latest, none, or a duration such as by_duration:PT1H.`
    );
  return { agoMs };
}

// client/consumer/dead-letters.ts
var import_node_util6 = __toESM(require_node_util(), 1);

// client/dead-letter.ts
var FACT_PREFIX = "__streams.errors.";
function deadLetterOf(topic, exception, message, { place, content }, more = {}) {
  const facts = {
    exception,
    message,
    ...place && { topic: place.topic, partition: place.partition, offset: place.offset },
    ...more
  };
  const added = Object.entries(facts).filter(([, fact]) => fact !== void 0).map(([name, fact]) => ({ key: FACT_PREFIX + name, value: String(fact) }));
  const { key = null, value = null, headers = [] } = content ?? {};
  return { topic, key, value, headers: [...headers, ...added] };
}

// client/consumer/error-text.ts
var import_node_util5 = __toESM(require_node_util(), 1);
var MAX_MESSAGE_CHARS = 1e3;
var MAX_STACK_CHARS = 4e3;
var MAX_CAUSES = 5;
function classOf(error) {
  const { name = "Error", stack } = error ?? {};
  return name === "Error" && stack !== void 0 && error.constructor?.name || String(name);
}
function messageOf(error) {
  return (ownMessageOf(error) || causeOf(error) || classOf(error)).slice(0, MAX_MESSAGE_CHARS);
}
function causeOf(error) {
  const chain = [error];
  for (const link of chain) {
    const { cause, errors } = link ?? {};
    for (const next of [cause, ...Array.isArray(errors) ? errors : []])
      if (next !== void 0 && next !== null && chain.length <= MAX_CAUSES && !chain.includes(next))
        chain.push(next);
  }
  const messages = chain.slice(1).map((link) => typeof link === "string" ? link : link?.message);
  const texts = messages.filter((message) => typeof message === "string" && message !== "");
  return texts.join("; ").slice(0, MAX_MESSAGE_CHARS) || void 0;
}
function stackOf(error) {
  const stack = error?.stack;
  return typeof stack === "string" ? stack.slice(0, MAX_STACK_CHARS) : void 0;
}
function reasonOf(error) {
  const [message, cause] = [messageOf(error), causeOf(error)];
  return cause === void 0 || message.includes(cause) ? message : `${message}: ${cause}`;
}
function ownMessageOf(error) {
  const message = error?.message ?? error;
  return typeof message === "string" ? message : (0, import_node_util5.inspect)(message);
}

// client/consumer/dead-letters.ts
var MAX_LETTER_BYTES = 100 * 2 ** 20;
var DeadLetters = class {
  topic;
  #background;
  #producer;
  constructor(background, topic) {
    if (!/^[\w.-]{1,249}$/.test(topic))
      throw new RangeError(`The option deadLetter is ${(0, import_node_util6.inspect)(topic)}. It must be the name of a topic.`);
    this.#background = background;
    this.topic = topic;
  }
  /** Otherwise a wrong topic would show only at the first failure. */
  async warnIfUnusable() {
    const { cluster, signal, warn } = this.#background;
    const metadata = await cluster.metadata([this.topic], { signal }).catch(() => void 0);
    const error = errorOf(metadata?.topics[0] ?? { errorCode: 0 });
    if (isOneOf(error, "UNKNOWN_TOPIC_OR_PARTITION"))
      warn(
        `The dead-letter topic ${this.topic} does not exist. Create it. Unless the brokers create topics on demand, the first dead letter will stop this consumer.`
      );
    else if (isOneOf(error, "TOPIC_AUTHORIZATION_FAILED"))
      warn(
        `This user may not write to the dead-letter topic ${this.topic}. Give it the permission Write, or the first dead letter will stop this consumer.`
      );
  }
  /** Resolves when the letter is stored. */
  async write(record, error) {
    const { cluster, settings } = this.#background;
    const producer = this.#producer ??= new Producer(cluster, {
      // The record may have passed its topic's size limit only because it was compressed.
      compression: "gzip",
      maxRequestBytes: MAX_LETTER_BYTES,
      bufferBytes: MAX_LETTER_BYTES
    });
    const content = { ...record, headers: record.headers.filter(({ key }) => !key.startsWith(FACT_PREFIX)) };
    const send2 = (more) => producer.send(
      deadLetterOf(this.topic, classOf(error), messageOf(error), { place: record, content }, more)
    );
    try {
      await send2({
        timestamp: record.timestamp,
        group: settings.groupId,
        cause: causeOf(error),
        stacktrace: stackOf(error)
      });
    } catch (refusal) {
      if (!isOneOf(refusal, "MESSAGE_TOO_LARGE")) throw refusal;
      await send2();
    }
  }
  async close() {
    await this.#producer?.close({ timeoutMs: 0 }).catch(() => {
    });
  }
};

// client/consumer/retries.ts
var RULES4 = {
  owner: "retry",
  kinds: { retries: "number", backoffMs: "number", maxBackoffMs: "number", isRetriable: "function" },
  foreign: [
    { names: /^initialretrytime$/, write: "backoffMs" },
    { names: /^maxretrytime$/, write: "maxBackoffMs" }
  ]
};
var MAX_TIMER_MS5 = 2 ** 31 - 1;
var Retries = class {
  #background;
  #readers;
  #state;
  #options;
  #retry;
  #letters;
  #histories = /* @__PURE__ */ new Map();
  constructor(background, readers, state, options) {
    const { retry = { retries: 0 }, deadLetter } = options;
    this.#background = background;
    this.#readers = readers;
    this.#state = state;
    this.#options = options;
    this.#retry = checkedOptions(RULES4, retry, background.warn);
    this.#letters = deadLetter === void 0 ? void 0 : new DeadLetters(background, deadLetter);
    void this.#letters?.warnIfUnusable();
  }
  /** How many records the partition's next batch must have, if it begins with a record that has failed. */
  sizeOfRetry(reader) {
    const history = this.#historyOf(reader);
    if (history === void 0) return void 0;
    const [{ failed, split, letters }, { position }] = [history, reader];
    if (letters.includes(position) || split && split.from <= position && position <= split.to) return 1;
    return failed?.offset === position ? failed.count : void 0;
  }
  /** Rejects only if the consumer must stop. */
  async attempt(batch, handler) {
    const { reader, offset } = batch;
    const records = batch.records.map(copyOf);
    const history = this.#update(batch);
    const failed = history?.failed?.offset === offset ? history.failed : void 0;
    if (failed?.timer !== void 0) return this.#pause(batch, records);
    if (batch.count === 1 && history?.letters.includes(offset))
      return this.#background.warn(
        `The record at ${placeOfBatch(batch)} is in topic ${this.#letters.topic} already. The consumer continues after it.`
      );
    if (failed !== void 0) history.failed = void 0;
    try {
      await handler(batch.records);
    } catch (error) {
      const attempt = (failed?.attempts ?? 0) + 1;
      const next = this.#nextAfter(error, attempt, batch);
      const failure = `The handler has failed at ${placeOfBatch(batch)}, in attempt ${attempt} (${reasonOf(error)}).`;
      void this.#tell(error, { records, attempt, next });
      if (next === "retry") this.#backOff(batch, records, attempt, failure);
      else if (next === "deadLetter") await this.#giveUp(reader, records[0], error, failure);
      else if (next === "split") {
        this.#open(reader).split = { from: offset, to: records.at(-1).offset };
        this.#readers.putBack(batch, records);
        this.#background.warn(`${failure} Its records are now delivered one by one.`);
      } else if (this.#state.isClosing() && (this.#options.retry ?? this.#letters) !== void 0) {
        this.#readers.putBack(batch);
        this.#background.warn(
          `${failure} The consumer closes before that ${batch.count === 1 ? "record" : "batch"}.`
        );
      } else throw error;
    }
  }
  async close() {
    for (const { failed } of this.#histories.values()) clearTimeout(failed?.timer);
    await this.#letters?.close();
  }
  #nextAfter(error, attempt, { count }) {
    const { retries = 5, isRetriable: isRetriable2 = () => true } = this.#retry;
    if (this.#state.isClosing()) return "stop";
    if (attempt <= retries && isRetriable2(error)) return "retry";
    if (this.#letters === void 0) return "stop";
    return count > 1 ? "split" : "deadLetter";
  }
  async #tell(error, failure) {
    try {
      await this.#options.onFailure?.(error, { ...failure, records: failure.records.map(copyOf) });
    } catch (thrown) {
      this.#background.warn(
        `onFailure has failed, which changes nothing for the records: ${reasonOf(thrown)}`
      );
    }
  }
  #backOff(batch, records, attempts, failure) {
    const { backoffMs: backoffMs2 = 1e3, maxBackoffMs = Math.max(3e4, backoffMs2) } = this.#retry;
    const waitMs = Math.min(backoffMs2 * 2 ** Math.min(attempts - 1, 31), maxBackoffMs, MAX_TIMER_MS5);
    const { offset, count, reader: former } = batch;
    const history = this.#open(former);
    clearTimeout(history.failed?.timer);
    const timer = setTimeout(() => {
      history.failed.timer = void 0;
      const reader = this.#readers.find(former);
      if (reader === void 0) return;
      this.#readers.setPausedBy("retry", reader, false);
      this.#readers.prefer(reader);
    }, waitMs);
    history.failed = { offset, count, attempts, timer };
    this.#pause(batch, records);
    this.#background.warn(`${failure} The ${count === 1 ? "record" : "batch"} is retried in ${waitMs} ms.`);
  }
  #pause(batch, records) {
    this.#readers.putBack(batch, records);
    this.#readers.setPausedBy("retry", batch.reader, true);
  }
  async #giveUp(reader, record, error, failure) {
    const { topic } = this.#letters;
    if (topic === record.topic)
      throw new Error(
        `${failure} This consumer reads its own dead letters. Take ${topic} out of its subscription.`,
        { cause: error }
      );
    await this.#letters.write(record, error).catch((cause) => {
      throw new Error(`${failure} Its dead letter cannot be written to ${topic}: ${reasonOf(cause)}`, {
        cause
      });
    });
    if (this.#state.isLost()) this.#open(reader).letters.push(record.offset);
    this.#background.warn(`${failure} The record is now in topic ${topic}.`);
  }
  /** Forgets the failures that the partition has left behind. */
  #update({ reader, offset }) {
    const history = this.#historyOf(reader);
    if (history === void 0) return void 0;
    if (history.failed !== void 0 && history.failed.offset < offset) {
      clearTimeout(history.failed.timer);
      history.failed = void 0;
    }
    if (history.split !== void 0 && history.split.to < offset) history.split = void 0;
    history.letters = history.letters.filter((one) => one >= (reader.committedOffset ?? reader.beganAt));
    if (history.failed ?? history.split ?? history.letters.length > 0) return history;
    this.#histories.delete(keyOf(reader));
    return void 0;
  }
  #historyOf(reader) {
    return this.#histories.size === 0 ? void 0 : this.#histories.get(keyOf(reader));
  }
  #open(reader) {
    const history = this.#historyOf(reader) ?? { letters: [] };
    this.#histories.set(keyOf(reader), history);
    return history;
  }
};
function keyOf({ topicId, name }) {
  return `${topicId} ${name}`;
}

// client/consumer/run-options.ts
var MAX_TIMER_MS6 = 2 ** 31 - 1;
var RUN_KINDS = {
  ...STOP_KINDS,
  concurrency: "number",
  retry: "object",
  deadLetter: "text",
  onFailure: "function"
};
var KINDS3 = { run: RUN_KINDS, runBatch: { ...RUN_KINDS, maxRecords: "number", maxWaitMs: "number" } };
function runSettingsOf(owner, handler, options, { autoCommit, maxPollRecords }, warn) {
  const isBatch = owner === "runBatch";
  if (typeof handler !== "function")
    throw new TypeError(
      `${owner} needs a function, not ${kindOf(handler)}. Write ${owner}(async (${isBatch ? "records" : "record"}) => { \u2026 }).`
    );
  const rules = {
    owner,
    kinds: KINDS3[owner],
    foreign: [
      {
        names: /^autocommit$/,
        write: "it among the options of the Consumer",
        harms: (value) => !value && autoCommit !== false
      },
      { names: /^partitionsconsumedconcurrently$/, write: "concurrency" },
      { names: /^(maxrecords|maxwaitms|eachbatch)$/, write: "runBatch(handler, { maxRecords, maxWaitMs })" }
    ]
  };
  const given2 = checkedOptions(rules, options, warn);
  const { concurrency = 1 } = given2;
  const { maxRecords = maxPollRecords, maxWaitMs = 0 } = isBatch ? given2 : { maxRecords: 1 };
  for (const [name, value] of Object.entries({ concurrency, maxRecords }))
    if (value < 1 || value !== Math.floor(value))
      throw new RangeError(
        `The option ${name} of ${owner} is ${value}. It must be a whole number of 1 or more.`
      );
  if (maxWaitMs > MAX_TIMER_MS6)
    throw new RangeError(
      `The option maxWaitMs of ${owner} is ${maxWaitMs}. It must be at most ${MAX_TIMER_MS6}.`
    );
  return { ...given2, concurrency, maxRecords, maxWaitMs };
}

// client/consumer/consumer.ts
var ONE_READER = "Another poll of this consumer is under way, or a call of run. Wait for it first.";
var WHO_COMMITS = 'In a group, poll and for await need the option autoCommit of the Consumer. Pass autoCommit: false, and call "await consumer.commit()" when the records are finished. Pass autoCommit: true only if each record is finished before you ask for more. run and runBatch need no option.';
var CLUSTER_CLOSED = new KafkaError("NETWORK_EXCEPTION", "Its Cluster was closed first.");
var LISTENER_RULES = {
  owner: "subscribe",
  kinds: { onAssigned: "function", onRevoked: "function", onLost: "function" },
  foreign: [{ names: /^frombeginning$/, write: "autoOffsetReset among the options of the Consumer" }]
};
var Consumer = class {
  settings;
  #background;
  #readers;
  #watch;
  #offsets;
  #ownership;
  #commits;
  #member;
  #loop;
  #idleCheck;
  #isPolling = false;
  #polledMs = Infinity;
  /** When the member last left its group because the application was too slow. */
  #leftMs = -Infinity;
  /** Whether `positions` must find out which call of the handler asks. */
  #tellsCallsApart = false;
  #turnEndsMs = 0;
  #closing;
  /** Connects only when it has topics. Throws a RangeError if an option is wrong. */
  constructor(cluster, options = {}) {
    checkCluster(cluster, "new Consumer");
    this.settings = settingsOf3(options, cluster.settings.onWarning);
    const background = this.#background = new Background(cluster, this.settings);
    this.#offsets = new GroupOffsets(background);
    this.#watch = new TopicWatch(background, () => {
      fetcher.onMetadata();
      this.#member?.onMetadata();
    });
    const { newPartitions } = this.#watch;
    const readers = this.#readers = new Readers(background, () => fetcher.planSoon(), newPartitions);
    this.#commits = new Commits(background, readers, this.#offsets, () => this.#ownership.isLost);
    this.#ownership = new Ownership(background, readers, () => this.#commits.finish());
    const committed = this.settings.groupId === void 0 ? void 0 : this.#offsets;
    const starts = new StartOffsets(background, readers, committed, newPartitions, this.#commits.onFirstStart);
    const fetcher = new Fetcher(background, readers, this.#watch, starts);
  }
  /** Joins the group at the next poll. Another call replaces the topics and the listeners. */
  subscribe(topics, listeners = {}) {
    this.#needGroup("subscribe");
    if (!(["string", "function"].includes(typeof topics) || Array.isArray(topics) || import_node_util7.types.isRegExp(topics)))
      throw new RangeError(`subscribe needs a topic, an array of topics or a RegExp, not ${kindOf(topics)}.`);
    const wanted = typeof topics === "string" ? [topics] : "map" in topics ? [...new Set(topics)] : topics;
    if (Array.isArray(wanted) && (wanted.length === 0 || wanted.some((name) => !name || typeof name !== "string")))
      throw new RangeError("subscribe needs the name of at least one topic, and only names in an array.");
    if (this.#member === void 0 && this.assignment().length > 0)
      throw new RangeError("This consumer has partitions from assign. Call assign([]) before subscribe.");
    checkedOptions(LISTENER_RULES, listeners, this.#background.warn);
    this.#ownership.listeners = listeners;
    this.#watch.watch(wanted);
    if (this.#member !== void 0) return;
    const Kind = this.settings.groupProtocol === "classic" ? ClassicMember : ConsumerMember;
    this.#member = this.#offsets.member = new Kind(this.#background, this.#ownership, this.#watch).start();
    const checkMs = Math.min(this.settings.maxPollIntervalMs / 4, 1e3);
    this.#idleCheck = setInterval(() => void this.#leaveIfIdle(), checkMs).unref();
  }
  /** Gives up the partitions as in a rebalance, and leaves the group. */
  async unsubscribe() {
    const member = this.#member;
    if (member === void 0) return;
    clearInterval(this.#idleCheck);
    await this.#ownership.giveUpAll();
    member.stop();
    await member.leave("the consumer is closed or has unsubscribed");
    await this.#ownership.giveUpAll();
    this.#member = this.#offsets.member = void 0;
    this.#watch.othersTopics = [];
    if (this.#closing === void 0) this.#watch.watch([]);
  }
  /**
   * Reads exactly these partitions from now on, without a membership. Partitions that the consumer has already keep their
   * positions. New ones start at `offset`, or at the group's committed offset, or where `autoOffsetReset` says.
   */
  assign(partitions) {
    this.#needOpen();
    if (this.#member !== void 0)
      throw new RangeError("This consumer has a subscription. Call unsubscribe before assign.");
    for (const one of partitions) {
      if (!one.topic || !Number.isInteger(one.partition) || one.partition < 0)
        throw new RangeError(
          `${partitionName(one)} is not a valid partition. It needs a topic and a number of 0 or more.`
        );
      if (one.offset !== void 0) checkPlace(one, one.offset);
    }
    this.#readers.remove(without(this.assignment(), partitions));
    this.#readers.add(partitions);
    for (const one of partitions) if (one.offset !== void 0) this.seek(one, one.offset);
    this.#watch.watch([...new Set(partitions.map(({ topic }) => topic))]);
  }
  assignment() {
    return this.#ownership.partitions;
  }
  /**
   * The next record of the partition comes from this place. Throws a RangeError if the partition is not assigned. With the
   * `leaderEpoch` of the record before an offset, the consumer notices if the log has lost that record.
   */
  seek(partition, place, leaderEpoch) {
    this.#readers.move(this.#readers.get(partition), checkPlace(partition, place), leaderEpoch);
  }
  /**
   * Takes each partition back to the group's committed offset, or else to where this consumer began to read it. Call it after a
   * transaction is aborted.
   */
  rewind() {
    for (const reader of this.#readers.all())
      if (reader.beganAt !== void 0) this.#readers.move(reader, "committed");
    this.#readers.release();
  }
  /** The offset of the next record that the application gets. Waits if a broker must be asked for it. */
  position(partition, options = {}) {
    const { cluster } = this.#background;
    const attempt = async () => {
      for (; ; ) {
        this.#background.signal.throwIfAborted();
        const reader = this.#readers.get(partition);
        if (reader.start === void 0) return reader.position;
        this.#readers.throwFailure(reader);
        await this.#readers.changed(reader);
      }
    };
    return cluster.retry(`Finding the position of ${partitionName(partition)}`, attempt, options);
  }
  /**
   * The positions that are known now. `commit` takes them, and so does the producer's `sendOffsets`. With `runBatch` or `concurrency`,
   * they pass only finished records, and those of the handler's call that asks.
   */
  positions() {
    const own = this.#loop?.caller?.batch.reader;
    return this.#readers.all().filter(({ start }) => start === void 0).map((reader) => {
      if (this.#tellsCallsApart && reader !== own) return this.#commits.handledOf(reader);
      const { topic, partition, position, epoch } = reader;
      return { topic, partition, offset: position, leaderEpoch: epoch };
    });
  }
  /** The id of the topic to which the position belongs. A topic that is made again has another id. */
  topicIdOf(partition) {
    return this.#readers.get(partition).topicId;
  }
  /** How many offsets lie between the position and the end, by the latest fetch. Undefined before the first one. */
  lag(partition) {
    const { start, position, endOffset } = this.#readers.get(partition);
    return start !== void 0 || endOffset === void 0 ? void 0 : Math.max(0, endOffset - position);
  }
  /** For health checks: how long the consumer has reached no broker, or else 0. Meanwhile `assignment` and `lag` tell the last known state. */
  disconnectedMs() {
    const { failsSinceMs } = this.#watch;
    return failsSinceMs === void 0 ? 0 : Math.ceil(performance.now() - failsSinceMs);
  }
  /** The application gets no records of these partitions (default: all). A rebalance may end the pause, unless `keepPauses` is set. */
  pause(partitions) {
    this.#readers.setPaused(partitions, true);
  }
  /** Ignores partitions that are not assigned. */
  resume(partitions) {
    this.#readers.setPaused(partitions, false);
  }
  paused() {
    return this.assignment().filter((partition) => this.#readers.get(partition).pausedBy.application);
  }
  /**
   * Gives each record to `handler`, and commits only records whose handler has ended well. At SIGTERM, SIGINT or `close`, it finishes
   * the records in hand, commits and resolves. If the handler throws, it commits the earlier records and rejects with that error,
   * unless `retry` or `deadLetter` takes the record. In both cases the consumer is closed.
   */
  run(handler, options = {}) {
    return this.#run("run", handler, (records) => handler(records[0]), options);
  }
  /**
   * Like `run`, but the handler gets several records of one partition. `retry` repeats a failed batch whole. Before `deadLetter`
   * takes a record, the batch's records come one by one.
   */
  runBatch(handler, options = {}) {
    return this.#run("runBatch", handler, handler, options);
  }
  async #run(call2, given2, handler, options) {
    this.#needOpen();
    const [background, readers] = [this.#background, this.#readers];
    const { warn, signal: ended } = background;
    const settings = runSettingsOf(call2, given2, options, this.settings, warn);
    const { signal, stopTimeoutMs: timeoutMs, concurrency, retry, deadLetter, onFailure } = settings;
    if (this.#isBusy()) throw new RangeError(ONE_READER);
    if (this.#member === void 0 && this.assignment().length === 0)
      throw new RangeError(`This consumer has no topics. Call subscribe or assign before ${call2}.`);
    const isClosing = () => this.#closing !== void 0;
    const retries = (retry ?? deadLetter ?? onFailure) === void 0 ? void 0 : new Retries(background, readers, { isClosing, isLost: () => this.#ownership.isLost }, settings);
    this.#commits.serveHandler();
    readers.release();
    readers.isConcurrent = concurrency > 1;
    this.#tellsCallsApart = call2 === "runBatch" || concurrency > 1;
    const loop = this.#loop = new HandlerLoop({
      background,
      readers,
      ownership: this.#ownership,
      commits: this.#commits,
      batches: new Batches(readers, this.settings, {
        ...settings,
        sizeOfRetry: (reader) => retries?.sizeOfRetry(reader)
      }),
      concurrency,
      handle: (batch) => retries === void 0 ? handler(batch.records) : retries.attempt(batch, handler),
      check: () => this.#check(),
      isClosing
    });
    await withStop(
      signal,
      () => void this.close({ timeoutMs }),
      async () => {
        await Promise.race([loop.stopped, aborted(ended)]);
        const wasAsked = this.#closing !== void 0 || !ended.aborted;
        await this.close({ timeoutMs }).catch((error) => {
          if (loop.failure === void 0 || loop.failure.error instanceof ClosedError) throw error;
          warn(error.message);
        });
        if (loop.failure !== void 0) throw loop.failure.error;
        if (!wasAsked) throw new ClosedError();
      }
    ).finally(() => void retries?.close());
  }
  /**
   * Waits for records. The records of earlier polls now count as handled. It returns none if the time is up, if the consumer is closed
   * meanwhile, or if a position has moved past offsets without records for the application, such as the marker of a transaction.
   * In a group, it needs the option `autoCommit`.
   */
  async poll(options = {}) {
    const given2 = typeof options === "number" ? { timeoutMs: options } : options;
    const { timeoutMs = Infinity, signal, maxRecords = this.settings.maxPollRecords } = given2;
    this.#needOpen();
    if (this.#isBusy()) throw new RangeError(ONE_READER);
    if (this.settings.autoCommit === void 0) throw new RangeError(WHO_COMMITS);
    if (!(maxRecords >= 1)) throw new RangeError(`maxRecords is ${maxRecords}. It must be at least 1.`);
    const { pollBell } = this.#background;
    const deadlineMs = performance.now() + timeoutMs;
    this.#isPolling = true;
    if (!signal?.aborted) this.#readers.release();
    try {
      if (performance.now() >= this.#turnEndsMs) {
        await (0, import_promises10.setImmediate)();
        this.#turnEndsMs = performance.now() + TURN_MS;
      }
      for (; ; ) {
        while (this.#closing === void 0 && this.#ownership.hasChanges) await this.#ownership.runChanges();
        if (this.#closing !== void 0 || signal?.aborted) return [];
        const records = this.#take(maxRecords);
        if (records !== void 0) return records;
        const nowMs2 = performance.now();
        if (!(nowMs2 < deadlineMs)) return [];
        signal?.addEventListener("abort", pollBell.ring);
        await pollBell.wait(Math.min(deadlineMs - nowMs2, Math.max(TURN_MS, this.#commits.dueMs - nowMs2)));
        signal?.removeEventListener("abort", pollBell.ring);
      }
    } finally {
      this.#isPolling = false;
      this.#polledMs = performance.now();
    }
  }
  /**
   * The records one by one, until the consumer is closed or the signal is aborted. The position moves with each record, so
   * `commit`, `seek` and `pause` inside the loop are exact. A record counts as handled when the loop asks for the next one.
   */
  records({ signal } = {}) {
    const isOver = () => this.#closing !== void 0 || signal?.aborted === true;
    const wait = async () => {
      while (!isOver()) {
        const [value] = await this.poll({ signal, maxRecords: 1 });
        if (value !== void 0) return { value, done: false };
      }
      return { value: void 0, done: true };
    };
    const iterator = {
      next: () => {
        if (!this.#isBusy()) this.#readers.release();
        const value = this.#needsPoll() || isOver() ? void 0 : this.#readers.next();
        return value === void 0 ? wait() : Promise.resolve({ value, done: false });
      },
      [Symbol.asyncIterator]: () => iterator
    };
    return iterator;
  }
  [Symbol.asyncIterator]() {
    return this.records();
  }
  /**
   * Commits these offsets, or the positions. It waits through rebalances and changes of the coordinator. It throws a
   * CommitFailedError if the member has lost one of the partitions.
   */
  async commit(offsets = this.positions()) {
    this.#needGroup("commit", { whileClosing: true });
    for (const offset of offsets) checkOffset(offset, offset.offset);
    await this.#commits.commit(offsets);
  }
  /** The group's offsets of these partitions (default: the assigned ones). A partition without one is left out. */
  async committed(partitions = this.assignment()) {
    this.#needGroup("committed", { whileClosing: true });
    return this.#offsets.committed(partitions);
  }
  /** For the producer's `sendOffsets`. */
  groupMetadata() {
    this.#needGroup("groupMetadata", { whileClosing: true });
    return this.#member?.identity ?? outsider(this.#background);
  }
  /** For the producer's `sendOffsets`: the group has refused offsets, but the member still has its partitions. */
  mayCommitAgain(error, sentAs) {
    if (this.#member === void 0 || this.#ownership.isLost || !isOneOf(error, ...REBALANCE)) return false;
    return this.#member.mayCommitAgain(error, sentAs);
  }
  /** Joins a classic group again at the next poll, so that its assignor runs with new `userData`. */
  enforceRebalance() {
    if (!(this.#member instanceof ClassicMember))
      throw new RangeError("enforceRebalance needs a subscription with the group protocol classic.");
    this.#member.joinAgain();
  }
  /**
   * Waits for the running handlers, commits the handled records if the consumer commits by itself, and leaves the group. It rejects if the
   * commit fails. The cluster stays open. Inside the handler, it resolves at once, and `run` reports the outcome.
   */
  close({ timeoutMs = STOP_TIMEOUT_MS, commit } = {}) {
    if (commit === "handled" || commit === false) this.#commits.expectsRepeats = true;
    else if (commit && this.#loop === void 0) this.#readers.release();
    if (commit !== void 0 && !commit) this.#commits.isAutomatic = false;
    this.#closing ??= Promise.resolve().then(() => this.#close(timeoutMs));
    if (this.#loop !== void 0) this.#closing.catch(() => {
    });
    this.#background.pollBell.ring();
    return this.#loop?.caller ? Promise.resolve() : this.#closing;
  }
  async #close(timeoutMs) {
    const [background, commits, loop] = [this.#background, this.#commits, this.#loop];
    let late;
    const giveUp = () => {
      late = new KafkaError("REQUEST_TIMED_OUT", `No coordinator accepted it within ${timeoutMs} ms.`);
      background.stop();
    };
    const timer = setTimeout(giveUp, Math.min(timeoutMs, 2 ** 31 - 1));
    const stopped = aborted(background.signal);
    if (loop?.running.length) void commits.autoCommit();
    await Promise.race([loop?.ended, stopped]);
    const [unfinished, ...others] = loop?.running ?? [];
    const checkCommitted = commits.expectCommitted();
    if (unfinished === void 0)
      await Promise.race([this.#member === void 0 ? commits.finish() : this.unsubscribe(), stopped]);
    const failure = late ?? (background.signal.aborted ? CLUSTER_CLOSED : commits.failure);
    clearTimeout(timer);
    clearInterval(this.#idleCheck);
    background.stop();
    this.#readers.remove(this.assignment());
    this.#ownership.throwListenerFailure();
    if (unfinished !== void 0)
      throw new KafkaError(
        failure.error,
        `The consumer is closed, but the handler of ${placeOfBatch(unfinished.batch)} has not ended${late ? ` within ${timeoutMs} ms` : ""}${others.length > 0 ? `, nor have ${others.length} more` : ""}. The group will read ${others.length + unfinished.batch.count > 1 ? "those records" : "that record"} again.`
      );
    if (failure !== void 0) checkCommitted(failure);
    if (commits.stuck !== void 0) throw commits.stuck;
  }
  /** Runs before records are handed out. */
  #check() {
    this.#ownership.throwListenerFailure();
    this.#background.throwFailure();
    this.#background.signal.throwIfAborted();
    this.#readers.throwFailure();
    if (performance.now() >= this.#commits.dueMs) void this.#commits.autoCommit();
  }
  /** Returns undefined if the poll must wait. */
  #take(maxRecords) {
    const readers = this.#readers;
    this.#check();
    const records = [];
    readers.hasMoved = false;
    for (let record; records.length < maxRecords && (record = readers.next()) !== void 0; )
      records.push(record);
    return records.length > 0 || readers.hasMoved ? records : void 0;
  }
  #isBusy() {
    return this.#isPolling || this.#loop !== void 0;
  }
  /** Whether more is due than handing out a record. */
  #needsPoll() {
    return this.#isBusy() || this.#ownership.hasChanges || this.#background.hasFailure || performance.now() >= this.#turnEndsMs;
  }
  /** Since when the application has been at work: since its last poll, or since the oldest running call of its handler began. */
  #busySinceMs() {
    if (this.#loop !== void 0) return this.#loop.running[0]?.sinceMs ?? Infinity;
    return this.#isPolling ? Infinity : this.#polledMs;
  }
  async #leaveIfIdle() {
    const { groupId, maxPollIntervalMs } = this.settings;
    const [sinceMs, leftMs] = [this.#busySinceMs(), this.#leftMs];
    if (sinceMs < leftMs || performance.now() - sinceMs <= maxPollIntervalMs) return;
    this.#leftMs = performance.now();
    await this.#commits.autoCommit();
    if (this.#busySinceMs() !== sinceMs || this.#background.signal.aborted) {
      this.#leftMs = leftMs;
      return;
    }
    const reason = `the application has not polled for ${maxPollIntervalMs} ms`;
    const slow = this.#loop?.running[0];
    const advice = slow ? `The handler still has ${placeOfBatch(slow.batch)}, which will be delivered again. Give its calls a timeout, as in fetch(url, { signal: AbortSignal.timeout(ms) }), or raise maxPollIntervalMs.` : "Raise max.poll.interval.ms or lower max.poll.records.";
    this.#background.warn(`Leaving group ${groupId}, because ${reason}. ${advice}`);
    await this.#member?.leave(reason);
  }
  #needOpen() {
    if (this.#closing !== void 0) throw new ClosedError();
  }
  #needGroup(call2, { whileClosing = false } = {}) {
    if (!whileClosing) this.#needOpen();
    if (this.settings.groupId === void 0)
      throw new RangeError(`${call2} needs the option groupId (group.id).`);
    return this.settings.groupId;
  }
};
function checkPlace(partition, place) {
  if (place !== "earliest" && place !== "latest" && !Number.isSafeInteger(place?.timestamp))
    checkOffset(partition, place);
  return place;
}
function checkOffset(partition, offset) {
  if (!Number.isSafeInteger(offset) || offset < 0)
    throw new RangeError(
      `${(0, import_node_util7.inspect)(offset)} is not a valid offset for ${partitionName(partition)}. It must be a whole number of 0 or more.`
    );
}

// client/share/outcomes.ts
var import_node_util8 = __toESM(require_node_util(), 1);
var MAX_ERROR_LENGTH = 1e3;
var MAX_AFTER_MS = 2 ** 31 - 1;
var Reject = class extends Error {
  name = "Reject";
};
var Retry = class extends Error {
  name = "Retry";
  afterMs;
  constructor(options) {
    const afterMs = options?.afterMs;
    if (!(typeof afterMs === "number" && afterMs >= 0 && afterMs <= MAX_AFTER_MS))
      throw new RangeError(
        `afterMs is ${(0, import_node_util8.inspect)(afterMs)}. Write new Retry({ afterMs }) with milliseconds from 0 to ${MAX_AFTER_MS} (24 days).`
      );
    super(`The handler has asked for another delivery after ${afterMs} ms.`, options);
    this.afterMs = Math.ceil(afterMs);
  }
};
function textOf3(error) {
  return error instanceof Error ? String(error) : (0, import_node_util8.inspect)(error);
}
function failureOf(error) {
  const cause = error instanceof Error && error.cause !== void 0 ? ` Cause: ${textOf3(error.cause)}` : "";
  return {
    error: (textOf3(error) + cause).slice(0, MAX_ERROR_LENGTH).toWellFormed(),
    retryAfterMs: error instanceof Retry ? error.afterMs : -1
  };
}

// client/share/share-consumer.ts
init_errors();

// client/share/fetcher.ts
var import_promises11 = __toESM(require_promises(), 1);
init_errors();

// common/share-groups.ts
var ACKNOWLEDGE = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 };
var ACQUIRE_MODES = { batch_optimized: 0, record_limit: 1 };
var OPEN_SESSION = 0;
var CLOSE_SESSION = -1;

// client/share/fetcher.ts
init_words();

// client/share/fetch-plan.ts
var PROBE_MS = 50;
var SHORT_WAIT_MS = 100;
var IDLE_FETCHES = 10;
var OVERDUE_MS3 = 1e3;
function planFetches(sources, canFetch, { wanted, maxWaitMs, nowMs: nowMs2 }) {
  const hasRecords = (source) => source.emptyFetches === 0;
  const isFlowing = sources.some(hasRecords);
  const isIdle = sources.every(({ emptyFetches, locks }) => emptyFetches >= IDLE_FETCHES && locks.isEmpty);
  const dueMsOf = ({ emptyFetches, fetchedAtMs, pausedUntilMs }) => Math.max(pausedUntilMs, isFlowing ? fetchedAtMs + Math.min(PROBE_MS, 2 ** emptyFetches - 1) : 0);
  const waitMsOf = ({ locks }) => {
    if (isFlowing || locks.hasUnsent) return 0;
    if (locks.isEmpty && (sources.length === 1 || wanted >= 2 * sources.length)) return maxWaitMs;
    const roundMs = isIdle ? maxWaitMs : SHORT_WAIT_MS;
    return Math.min(maxWaitMs, Math.ceil(roundMs * Math.min(1, wanted / sources.length)));
  };
  let free = wanted;
  for (const { request } of sources)
    if (request && nowMs2 < request.dueMs + OVERDUE_MS3) free -= request.maxRecords;
  const idle = free > 0 ? sources.filter((source) => source.request === void 0 && canFetch(source)) : [];
  const due = idle.filter((source) => dueMsOf(source) <= nowMs2).sort((a, b) => a.fetchedAtMs - b.fetchedAtMs);
  const chosen = due.slice(0, Math.max(0, free));
  const sharing = sources.length === 1 ? chosen : chosen.filter(hasRecords);
  const rest = free - chosen.length;
  const fetches = /* @__PURE__ */ new Map();
  for (const source of chosen) {
    const index = sharing.indexOf(source);
    const more = index < 0 ? 0 : Math.ceil((rest - index) / sharing.length);
    fetches.set(source, { maxRecords: 1 + more, maxWaitMs: waitMsOf(source) });
  }
  return { fetches, nextMs: Math.min(...idle.map(dueMsOf).filter((dueMs) => dueMs > nowMs2)) };
}

// common/protocol/apis/share-group-heartbeat.ts
init_schema();
var ShareGroupHeartbeat = defineApi({
  key: 76,
  name: "ShareGroupHeartbeat",
  versions: "1",
  flexible: "0+",
  request: {
    groupId: t.string,
    memberId: t.string,
    memberEpoch: t.int32,
    rackId: t.string.nullable().default(null),
    subscribedTopicNames: t.array(t.string).nullable().default(null)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    memberId: t.string.nullable().default(null),
    memberEpoch: t.int32,
    heartbeatIntervalMs: t.int32,
    assignment: t.struct({
      topicPartitions: t.array({
        topicId: t.uuid,
        partitions: t.array(t.int32)
      })
    }).nullable().default(null)
  }
});

// client/share/member.ts
init_errors();

// common/protocol/apis/alter-share-group-offsets.ts
init_schema();
var AlterShareGroupOffsets = defineApi({
  key: 91,
  name: "AlterShareGroupOffsets",
  versions: "0",
  flexible: "0+",
  request: {
    groupId: t.string,
    topics: t.array({
      topicName: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        startOffset: t.int64
      })
    })
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    responses: t.array({
      topicName: t.string,
      topicId: t.uuid,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null)
      })
    })
  }
});

// common/protocol/apis/delete-share-group-offsets.ts
init_schema();
var DeleteShareGroupOffsets = defineApi({
  key: 92,
  name: "DeleteShareGroupOffsets",
  versions: "0",
  flexible: "0+",
  request: {
    groupId: t.string,
    topics: t.array({
      topicName: t.string
    })
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    responses: t.array({
      topicName: t.string,
      topicId: t.uuid,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null)
    })
  }
});

// common/protocol/apis/describe-share-group-offsets.ts
init_schema();
var DescribeShareGroupOffsets = defineApi({
  key: 90,
  name: "DescribeShareGroupOffsets",
  versions: "0-1",
  flexible: "0+",
  request: {
    groups: t.array({
      groupId: t.string,
      topics: t.array({
        topicName: t.string,
        partitions: t.array(t.int32)
      }).nullable()
    })
  },
  response: {
    throttleTimeMs: t.int32,
    groups: t.array({
      groupId: t.string,
      topics: t.array({
        topicName: t.string,
        topicId: t.uuid,
        partitions: t.array({
          partitionIndex: t.int32,
          startOffset: t.int64,
          leaderEpoch: t.int32,
          lag: t.int64.versions("1+").default(-1),
          errorCode: t.int16,
          errorMessage: t.string.nullable().default(null),
          /** How often the record at the start offset has been delivered without success. */
          failedDeliveries: t.int16.default(0).tagged(1e3),
          /** Records that wait for a retry or a dead letter fill most of share.partition.max.record.locks, and hold back later ones. */
          isWindowFull: t.boolean.default(false).tagged(1001),
          /** Records whose dead letter is not written yet. They are part of the lag. */
          pendingDeadLetters: t.int32.default(0).tagged(1002),
          /** Why the last attempt to write them failed. Empty if it did not. */
          deadLetterError: t.string.default("").tagged(1003),
          /** The next three outlive a reset of the offset. Records that became dead letters. */
          deadLetters: t.int64.default(0).tagged(1004),
          /** Records that a release before 0.7 has dropped, in a group without a dead-letter topic. */
          discarded: t.int64.default(0).tagged(1005),
          /** Offsets that retention or DeleteRecords removed before the group was done with them. */
          expired: t.int64.default(0).tagged(1006),
          /** The group's share.delivery.paused and share.delivery.delay.ms. */
          isPaused: t.boolean.default(false).tagged(1007),
          delayMs: t.int32.default(0).tagged(1008)
        })
      }),
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null)
    })
  }
});

// common/protocol/apis/share-group-describe.ts
init_schema();
var ShareGroupDescribe = defineApi({
  key: 77,
  name: "ShareGroupDescribe",
  versions: "1",
  flexible: "0+",
  request: {
    groupIds: t.array(t.string),
    includeAuthorizedOperations: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    groups: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      groupId: t.string,
      groupState: t.string,
      groupEpoch: t.int32,
      assignmentEpoch: t.int32,
      assignorName: t.string,
      members: t.array({
        memberId: t.string,
        rackId: t.string.nullable().default(null),
        memberEpoch: t.int32,
        clientId: t.string,
        clientHost: t.string,
        subscribedTopicNames: t.array(t.string),
        assignment: t.struct({
          topicPartitions: t.array({
            topicId: t.uuid,
            topicName: t.string,
            partitions: t.array(t.int32)
          })
        })
      }),
      authorizedOperations: t.int32.default(-2147483648)
    })
  }
});

// client/admin/share-groups.ts
init_errors();

// client/admin/coordinators.ts
init_errors();

// common/runtime/at-once.ts
async function atOnce2(limit, items, action) {
  const iterator = items[Symbol.iterator]();
  let failure;
  const work = async () => {
    for (let next = iterator.next(); !next.done && failure === void 0; next = iterator.next()) {
      try {
        await action(next.value);
      } catch (error) {
        failure ??= { error };
      }
    }
  };
  await Promise.all(Array.from({ length: limit }, work));
  if (failure !== void 0) throw failure.error;
}

// client/admin/coordinators.ts
var MAX_CALLS_AT_ONCE = 32;
function askAllBrokers(cluster, what, options, ask) {
  const attempt = async () => {
    const brokers = (await cluster.refresh([])).brokers.toSorted((a, b) => a.nodeId - b.nodeId);
    return (await Promise.all(brokers.map((broker) => ask(cluster.connection(broker), broker.nodeId)))).flat();
  };
  return cluster.retry(what, attempt, options);
}
function askCoordinator2(cluster, what, [kind, key], options, ask) {
  const attempt = () => cluster.withCoordinator(kind, key, (address) => ask(cluster.connection(address)));
  return cluster.retry(what, attempt, options);
}
async function nodeIdOf(cluster, { address }) {
  const find = () => cluster.brokers.find(({ host, port }) => host === address.host && port === address.port)?.nodeId;
  if (find() === void 0) await cluster.refresh([]);
  const nodeId = find();
  if (nodeId === void 0) throw new KafkaError("COORDINATOR_NOT_AVAILABLE");
  return nodeId;
}
async function forEachKey(keys, call2) {
  const results = [];
  await atOnce2(MAX_CALLS_AT_ONCE, keys.entries(), async ([index, key]) => {
    results[index] = await call2(key);
  });
  return results;
}

// client/admin/share-groups.ts
function describeShareGroup(cluster, groupId, options = {}) {
  return askShareCoordinator(cluster, "ShareGroupDescribe", groupId, options, async (coordinator) => {
    const request = { groupIds: [groupId], includeAuthorizedOperations: false };
    const group = checked((await coordinator.request(ShareGroupDescribe, request)).groups[0]);
    return {
      groupId,
      type: "Share",
      protocolType: "share",
      state: group.groupState,
      assignor: group.assignorName,
      groupEpoch: group.groupEpoch,
      targetAssignmentEpoch: group.assignmentEpoch,
      members: shareMembersOf(group),
      coordinator: { nodeId: await nodeIdOf(cluster, coordinator), ...coordinator.address }
    };
  });
}
function shareMembersOf({ members }) {
  return members.map((member) => ({
    memberId: member.memberId,
    clientId: member.clientId,
    host: member.clientHost,
    epoch: member.memberEpoch,
    topics: member.subscribedTopicNames,
    assignment: member.assignment.topicPartitions.flatMap(
      ({ topicName: topic, partitions }) => partitions.map((partition) => ({ topic, partition }))
    )
  }));
}
function listShareGroupOffsets(cluster, groupId, partitions, options = {}) {
  const topics = partitions ? named(byTopic(partitions, ({ partition }) => partition)) : null;
  return askShareCoordinator(cluster, "DescribeShareGroupOffsets", groupId, options, async (coordinator) => {
    const response = await coordinator.request(DescribeShareGroupOffsets, { groups: [{ groupId, topics }] });
    return shareOffsetsOf(checked(response.groups[0]));
  });
}
function shareOffsetsOf({ topics }) {
  const known = (value) => value < 0 ? null : value;
  return topics.flatMap(
    ({ topicName: topic, partitions }) => partitions.map((answer) => {
      const [place, error] = [{ topic, partition: answer.partitionIndex }, errorOf(answer)];
      if (error !== void 0) return { ...place, error };
      return {
        ...place,
        startOffset: known(answer.startOffset),
        leaderEpoch: known(answer.leaderEpoch),
        lag: known(answer.lag),
        failedDeliveries: answer.failedDeliveries,
        isWindowFull: answer.isWindowFull,
        pendingDeadLetters: answer.pendingDeadLetters,
        deadLetterError: answer.deadLetterError || null,
        deadLetters: answer.deadLetters,
        discarded: answer.discarded,
        expired: answer.expired,
        isPaused: answer.isPaused,
        delayMs: answer.delayMs
      };
    })
  );
}
function alterShareGroupOffsets(cluster, groupId, offsets, options = {}) {
  const topics = named(
    byTopic(offsets, ({ partition, startOffset }) => ({ partitionIndex: partition, startOffset }))
  );
  return askShareCoordinator(cluster, "AlterShareGroupOffsets", groupId, options, async (coordinator) => {
    const { responses } = checked(await coordinator.request(AlterShareGroupOffsets, { groupId, topics }));
    return responses.flatMap(
      ({ topicName: topic, partitions }) => partitions.map((answer) => ({ topic, partition: answer.partitionIndex, ...resultOf(answer) }))
    );
  });
}
function deleteShareGroupOffsets(cluster, groupId, topics, options = {}) {
  const request = { groupId, topics: topics.map((topicName) => ({ topicName })) };
  return askShareCoordinator(cluster, "DeleteShareGroupOffsets", groupId, options, async (coordinator) => {
    const { responses } = checked(await coordinator.request(DeleteShareGroupOffsets, request));
    return responses.map((answer) => ({ topic: answer.topicName, ...resultOf(answer) }));
  });
}
function withShareAdvice(error) {
  if (!(error instanceof KafkaError && error.error === "UNSUPPORTED_VERSION")) return error;
  return new KafkaError(
    "UNSUPPORTED_VERSION",
    `This cluster does not offer share groups. ${error.detail ?? ""} All its brokers need brokerkit 0.6 or Apache Kafka 4.2, and "kafka-features describe" must show share.version at level 1.`
  );
}
function askShareCoordinator(cluster, what, groupId, options, ask) {
  return askCoordinator2(cluster, what, ["group", groupId], options, ask).catch((error) => {
    throw withShareAdvice(error);
  });
}
function named(topics) {
  return topics.map(({ name, partitions }) => ({ topicName: name, partitions }));
}
function resultOf(answer) {
  const error = errorOf(answer);
  if (error?.retriable && error.error !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
  return error ? { error } : {};
}

// client/share/member.ts
var JOINING2 = 0;
var LEAVING2 = -1;
var FIRST_INTERVAL_MS2 = 50;
var HEARTBEAT_TIMEOUT_MS2 = 15e3;
var LEAVE_TIMEOUT_MS2 = 3e3;
var ShareMember = class {
  id = Buffer.from(crypto.getRandomValues(new Uint8Array(16))).toString("base64url");
  assignment = [];
  #background;
  #onAssignment;
  #bell = new Bell();
  #topics = [];
  #epoch = JOINING2;
  #pauseMs = FIRST_INTERVAL_MS2;
  #heartbeats;
  constructor(background, onAssignment) {
    this.#background = background;
    this.#onAssignment = onAssignment;
    background.signal.addEventListener("abort", this.#bell.ring);
  }
  /** Joins the group, or changes the subscription. */
  join(topics) {
    if (topics === this.#topics) return;
    this.#topics = topics;
    this.#pauseMs = FIRST_INTERVAL_MS2;
    if (this.#heartbeats === void 0) this.#heartbeats = this.#run();
    else this.#bell.ring();
  }
  /** Never rejects. The member may join again. */
  async leave() {
    this.#topics = [];
    this.#assign([]);
    this.#bell.ring();
    await this.#heartbeats;
  }
  async #run() {
    const { cluster, signal } = this.#background;
    const isWanted = () => this.#topics.length > 0 && !signal.aborted;
    do {
      for (let failures = 0; isWanted(); ) {
        try {
          await this.#bell.wait(await this.#heartbeat());
          failures = 0;
        } catch (error) {
          this.#onFailure(error);
          await this.#background.backOff(failures += 1);
        }
      }
      if (this.#epoch !== JOINING2)
        await cluster.retry("Leaving the group", () => this.#send(LEAVING2, null), {
          timeoutMs: LEAVE_TIMEOUT_MS2,
          signal
        }).catch(() => {
        });
      this.#epoch = JOINING2;
    } while (isWanted());
    this.#heartbeats = void 0;
  }
  /** Returns the time until the next one. It always names the topics, so each response has the assignment. */
  async #heartbeat() {
    const { memberEpoch, assignment, heartbeatIntervalMs } = await this.#send(this.#epoch, this.#topics);
    this.#epoch = memberEpoch;
    if (assignment !== null && this.#topics.length > 0) this.#assign(assignment.topicPartitions);
    if (this.assignment.length >= this.#topics.length) return heartbeatIntervalMs;
    return this.#pauseMs = Math.min(1.5 * this.#pauseMs, heartbeatIntervalMs);
  }
  #send(memberEpoch, subscribedTopicNames) {
    const groupId = this.#background.settings.groupId;
    const request = { groupId, memberId: this.id, memberEpoch, subscribedTopicNames };
    return askCoordinator(this.#background, "group", async (connection) => {
      try {
        return checked(
          await connection.request(ShareGroupHeartbeat, request, { timeoutMs: HEARTBEAT_TIMEOUT_MS2 })
        );
      } catch (error) {
        if (isOneOf(error, "UNSUPPORTED_VERSION")) connection.close(error);
        throw error;
      }
    });
  }
  #onFailure(error) {
    const isUnknownGroup = isOneOf(error, "GROUP_ID_NOT_FOUND");
    if (isOneOf(error, "UNKNOWN_MEMBER_ID", "FENCED_MEMBER_EPOCH") || isUnknownGroup && this.#epoch !== JOINING2) {
      this.#epoch = JOINING2;
      this.#pauseMs = FIRST_INTERVAL_MS2;
      this.#assign([]);
    } else if (isUnknownGroup) {
      const problem = `The id ${this.#background.settings.groupId} belongs to a group that is not a share group. Choose another groupId.`;
      this.#background.fail(new KafkaError("GROUP_ID_NOT_FOUND", problem));
    } else this.#background.report(withShareAdvice(error));
  }
  #assign(assignment) {
    this.assignment = assignment;
    this.#onAssignment();
  }
};

// common/protocol/own-acknowledgement.ts
init_schema();
var OWN_ACKNOWLEDGEMENT_FIELDS = {
  /** Why the records are released or rejected. It goes into their dead letters. */
  error: t.string.default("").tagged(1e3),
  /** Released records come again after this time, instead of after the group's back-off. */
  retryAfterMs: t.int32.default(-1).tagged(1001)
};

// common/protocol/apis/share-acknowledge.ts
init_schema();
var ShareAcknowledge = defineApi({
  key: 79,
  name: "ShareAcknowledge",
  versions: "1-2",
  flexible: "0+",
  request: {
    groupId: t.string.nullable().default(null),
    memberId: t.string.nullable(),
    shareSessionEpoch: t.int32,
    isRenewAck: t.boolean.versions("2+").default(false),
    topics: t.array({
      topicId: t.uuid,
      partitions: t.array({
        partitionIndex: t.int32,
        acknowledgementBatches: t.array({
          firstOffset: t.int64,
          lastOffset: t.int64,
          acknowledgeTypes: t.array(t.int8),
          ...OWN_ACKNOWLEDGEMENT_FIELDS
        })
      })
    }),
    /** The member is stopping. The deliveries that it holds do not count, unless it releases them with an error. */
    isStopping: t.boolean.default(false).tagged(1e3)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    acquisitionLockTimeoutMs: t.int32.versions("2+"),
    responses: t.array({
      topicId: t.uuid,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
        currentLeader: t.struct({
          leaderId: t.int32,
          leaderEpoch: t.int32
        })
      })
    }),
    nodeEndpoints: t.array({
      nodeId: t.int32,
      host: t.string,
      port: t.int32,
      rack: t.string.nullable().default(null)
    })
  }
});

// common/protocol/apis/share-fetch.ts
init_schema();
var ShareFetch = defineApi({
  key: 78,
  name: "ShareFetch",
  versions: "1-2",
  flexible: "0+",
  request: {
    groupId: t.string.nullable().default(null),
    memberId: t.string.nullable(),
    shareSessionEpoch: t.int32,
    maxWaitMs: t.int32,
    minBytes: t.int32,
    maxBytes: t.int32.default(2147483647),
    maxRecords: t.int32,
    batchSize: t.int32,
    shareAcquireMode: t.int8.versions("2+").default(0),
    isRenewAck: t.boolean.versions("2+").default(false),
    topics: t.array({
      topicId: t.uuid,
      partitions: t.array({
        partitionIndex: t.int32,
        acknowledgementBatches: t.array({
          firstOffset: t.int64,
          lastOffset: t.int64,
          acknowledgeTypes: t.array(t.int8),
          ...OWN_ACKNOWLEDGEMENT_FIELDS
        })
      })
    }),
    forgottenTopicsData: t.array({
      topicId: t.uuid,
      partitions: t.array(t.int32)
    })
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    acquisitionLockTimeoutMs: t.int32,
    responses: t.array({
      topicId: t.uuid,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
        acknowledgeErrorCode: t.int16,
        acknowledgeErrorMessage: t.string.nullable().default(null),
        currentLeader: t.struct({
          leaderId: t.int32,
          leaderEpoch: t.int32
        }),
        records: t.records,
        acquiredRecords: t.array({
          firstOffset: t.int64,
          lastOffset: t.int64,
          deliveryCount: t.int16
        })
      })
    }),
    nodeEndpoints: t.array({
      nodeId: t.int32,
      host: t.string,
      port: t.int32,
      rack: t.string.nullable().default(null)
    })
  }
});

// client/share/session.ts
init_errors();

// client/share/acquired.ts
init_errors();
var NO_HEADERS3 = Object.freeze([]);
function readAcquired(partition, bytes, acquired, settings) {
  const result = { records: [], gaps: [], unreadable: [] };
  const ranges = acquired.toSorted((a, b) => a.firstOffset - b.firstOffset);
  let index = 0;
  let next = ranges[0]?.firstOffset ?? Infinity;
  const firstFrom = (offset) => offset <= ranges[index].lastOffset ? offset : ranges[++index]?.firstOffset ?? Infinity;
  const skipTo = (end, why) => {
    while (next < end) {
      const range = { firstOffset: next, lastOffset: Math.min(end - 1, ranges[index].lastOffset) };
      if (why === void 0) result.gaps.push(range);
      else result.unreadable.push({ ...range, why });
      next = firstFrom(range.lastOffset + 1);
    }
  };
  const read2 = (batch) => {
    if (settings.checkCrcs && !batch.isIntact())
      throw new KafkaError("CORRUPT_MESSAGE", "its checksum is wrong");
    if (batch.isControl || batch.recordCount === 0) return;
    const { baseOffset, lastOffset } = batch;
    const cursor2 = recordsOf(batch, settings.maxDecompressedBytes);
    while (next <= lastOffset && cursor2.next()) {
      const offset = baseOffset + cursor2.offsetDelta;
      skipTo(offset);
      if (offset < next) continue;
      result.records.push(recordOf(partition, batch, cursor2, offset, ranges[index].deliveryCount));
      next = firstFrom(offset + 1);
    }
  };
  let whyMissing = "the response lacks it";
  try {
    for (const batch of bytes === null ? [] : eachBatch(bytes)) {
      skipTo(batch.baseOffset);
      try {
        if (next <= batch.lastOffset) read2(batch);
        skipTo(batch.lastOffset + 1);
      } catch (error) {
        skipTo(batch.lastOffset + 1, textOf4(error));
      }
    }
  } catch (error) {
    whyMissing = textOf4(error);
  }
  skipTo(Infinity, whyMissing);
  return result;
}
function textOf4(error) {
  return error instanceof KafkaError ? error.text : String(error);
}
function recordOf({ topic, partition }, batch, cursor2, offset, deliveryCount) {
  const { timestampType } = batch;
  return {
    topic,
    partition,
    offset,
    timestamp: timestampType === "CreateTime" ? batch.baseTimestamp + cursor2.timestampDelta : batch.maxTimestamp,
    timestampType,
    leaderEpoch: batch.leaderEpoch,
    key: cursor2.key ?? null,
    value: cursor2.value ?? null,
    headers: cursor2.headerCount === 0 ? NO_HEADERS3 : cursor2.headers().map(({ key, value }) => ({ key: key.toString(), value: value ?? null })),
    deliveryCount
  };
}

// client/share/locks.ts
init_errors();
var RENEW_AFTER2 = 1 / 3;
var EXPIRED = new KafkaError(
  "INVALID_RECORD_STATE",
  "The lock has expired. Finish or renew records sooner, or raise the group's share.record.lock.duration.ms."
);
var Locks = class {
  #events;
  /** A lock leaves when it is lost, or when its last acknowledgement is sent. */
  #held = /* @__PURE__ */ new Set();
  #unsent = /* @__PURE__ */ new Set();
  /** Refused together with locks of another grant. A broker refuses all of a partition's acknowledgements if one is wrong. */
  #suspects = /* @__PURE__ */ new WeakSet();
  constructor(events) {
    this.#events = events;
  }
  get isEmpty() {
    return this.#held.size === 0;
  }
  get hasUnsent() {
    return this.#unsent.size > 0;
  }
  add(grant, { firstOffset, lastOffset }, record, { askedMs, nowMs: nowMs2, durationMs: durationMs2 }) {
    const lock = {
      grant,
      firstOffset,
      lastOffset,
      record,
      endsMs: nowMs2 + durationMs2,
      renewAtMs: askedMs + durationMs2 * RENEW_AFTER2,
      isUnsure: record !== void 0 && nowMs2 - askedMs >= durationMs2,
      type: void 0,
      failure: void 0,
      loss: void 0,
      onLoss: void 0
    };
    this.#held.add(lock);
    if (lock.isUnsure) this.acknowledge(lock, ACKNOWLEDGE.renew);
    return lock;
  }
  /** A lost lock is never acknowledged, because the member may hold a later delivery of the same offset. */
  acknowledge(lock, type, failure) {
    if (lock.loss !== void 0) {
      if (type !== ACKNOWLEDGE.renew) this.#events.onSettled(lock.grant.partition, [lock], lock.loss);
      return;
    }
    lock.type = type;
    lock.failure = failure;
    lock.renewAtMs = Infinity;
    this.#unsent.add(lock);
  }
  /** What the next request should carry. Renewals go first and alone, because a group may forbid them. */
  next() {
    const unsent = [...this.#unsent];
    const renewals = unsent.filter(({ type }) => type === ACKNOWLEDGE.renew);
    const byPartition = Map.groupBy(renewals.length > 0 ? renewals : unsent, ({ grant }) => grant.partition);
    for (const [partition, locks] of byPartition) {
      const suspect = locks.find(({ grant }) => this.#suspects.has(grant))?.grant;
      const chosen = suspect ? locks.filter(({ grant }) => grant === suspect) : locks;
      byPartition.set(
        partition,
        chosen.sort((a, b) => a.firstOffset - b.firstOffset)
      );
    }
    return { isRenewal: renewals.length > 0, byPartition };
  }
  sent({ isRenewal, byPartition }) {
    for (const locks of byPartition.values())
      for (const lock of locks) {
        this.#unsent.delete(lock);
        if (!isRenewal) this.#held.delete(lock);
      }
  }
  /** Takes the broker's answer about one partition of `sending`. */
  answered({ isRenewal, byPartition }, partition, error, nowMs2, durationMs2) {
    const locks = byPartition.get(partition).filter(({ loss }) => loss === void 0);
    const isRefused = error?.error === "INVALID_RECORD_STATE";
    for (const lock of locks) lock.isUnsure &&= isRefused && !forbidsRenewals(error);
    if (error === void 0 && !isRenewal) this.#events.onSettled(partition, locks);
    else if (error === void 0)
      for (const lock of locks) {
        lock.endsMs = nowMs2 + durationMs2;
        lock.renewAtMs = nowMs2 + durationMs2 * RENEW_AFTER2;
      }
    else if (isRefused && isRenewal && forbidsRenewals(error)) this.#events.onRenewalRefused(error);
    else if (isRefused && locks.some(({ grant }) => grant !== locks[0].grant))
      for (const lock of locks) {
        this.#suspects.add(lock.grant);
        this.#held.add(lock);
        this.#unsent.add(lock);
      }
    else this.#lose(locks, error);
  }
  expire(nowMs2) {
    this.loseIf(({ endsMs }) => endsMs <= nowMs2, EXPIRED);
  }
  /** The broker gives out these offsets again, so the earlier locks on them have ended. */
  replace(partition, ranges) {
    const isReplaced = (lock) => lock.grant.partition === partition && ranges.some((range) => range.firstOffset <= lock.lastOffset && lock.firstOffset <= range.lastOffset);
    this.loseIf(isReplaced, EXPIRED);
  }
  loseIf(isLost, error) {
    this.#lose([...this.#held].filter(isLost), error);
  }
  #lose(lost, error) {
    for (const lock of lost) {
      this.#held.delete(lock);
      this.#unsent.delete(lock);
      lock.loss = error;
    }
    for (const [partition, locks] of Map.groupBy(lost, ({ grant }) => grant.partition)) {
      this.#events.onLost(partition, locks, error);
      const finished = locks.filter(({ type }) => type !== void 0 && type !== ACKNOWLEDGE.renew);
      this.#events.onSettled(partition, finished, error);
    }
    for (const lock of lost) lock.onLoss?.(error);
  }
};
function forbidsRenewals({ text }) {
  return /renew/i.test(text);
}
function batchesOf(locks = []) {
  const batches = [];
  for (const { firstOffset, lastOffset, type, failure } of locks) {
    const last = batches.at(-1);
    const isAlike = last !== void 0 && last.acknowledgeTypes[0] === type && last.error === failure?.error && last.retryAfterMs === failure?.retryAfterMs;
    if (isAlike && last.lastOffset === firstOffset - 1) last.lastOffset = lastOffset;
    else batches.push({ firstOffset, lastOffset, acknowledgeTypes: [type], ...failure });
  }
  return batches;
}

// client/share/session.ts
var VERSION2 = { minVersion: 2 };
var MAX_EPOCH2 = 2 ** 31 - 1;
var FIRST_BACKOFF_MS = 20;
var MAX_BACKOFF_MS4 = 200;
var NO_PARTITIONS = /* @__PURE__ */ new Map();
var NO_ANSWER = new KafkaError("UNKNOWN_SERVER_ERROR", "The broker did not answer the acknowledgement.");
var keyOf2 = (topicId, partition) => `${topicId} ${partition}`;
var ShareSession = class {
  locks;
  /** The assigned partitions that this broker leads, by `keyOf`. A change replaces the map. */
  partitions = NO_PARTITIONS;
  /** The member is stopping, so the deliveries that it holds should not count. */
  isStopping = false;
  /** The request that is under way. */
  request;
  /** The fetches in a row that have brought nothing. */
  emptyFetches = 0;
  fetchedAtMs = 0;
  /** No fetch before this time, after a failure or because of a quota. */
  pausedUntilMs = 0;
  #background;
  #address;
  #identity;
  #events;
  #connection;
  #epoch = OPEN_SESSION;
  /** The partitions that the broker has in the session. */
  #told = NO_PARTITIONS;
  #hasToldOfStop = false;
  #failures = 0;
  constructor(background, address, memberId, events) {
    this.#background = background;
    this.#address = address;
    this.#identity = { groupId: background.settings.groupId, memberId };
    this.#events = events;
    this.locks = new Locks(events);
  }
  get isOpen() {
    return this.#epoch !== OPEN_SESSION;
  }
  /** The broker must learn of a stop at once, because the process may be killed before its jobs end. */
  get mustTellOfStop() {
    return this.isStopping && !this.#hasToldOfStop && !this.locks.isEmpty;
  }
  /** Gives up the locks that have ended. */
  check(nowMs2) {
    if (this.request === void 0 && this.#connection?.isClosed)
      this.#reset(
        new KafkaError("NETWORK_EXCEPTION", `The connection to ${addressText(this.#address)} has closed.`)
      );
    this.locks.expire(nowMs2);
  }
  /** A fetch would add each partition that it names to the session, and cannot renew. */
  canCarry({ isRenewal, byPartition }) {
    return !isRenewal && [...byPartition.keys()].every(
      ({ topicId, partition }) => this.partitions.has(keyOf2(topicId, partition))
    );
  }
  /** Like `acknowledge` and `close`, it never rejects. */
  async fetch(sending, { maxRecords, maxWaitMs, acquireMode }) {
    const [asked, askedMs] = [this.partitions, performance.now()];
    const named2 = /* @__PURE__ */ new Set([...onlyIn(asked, this.#told), ...sending.byPartition.keys()]);
    const forgotten = onlyIn(this.#told, asked);
    this.#told = asked;
    let hasRecords = false;
    await this.#exchange(sending, { maxRecords, maxWaitMs }, async (connection) => {
      const request = {
        ...this.#identity,
        shareSessionEpoch: this.#epoch,
        maxWaitMs,
        minBytes: 1,
        maxBytes: this.#background.settings.fetchMaxBytes,
        maxRecords,
        batchSize: maxRecords,
        shareAcquireMode: ACQUIRE_MODES[acquireMode],
        topics: topicsOf([...named2], sending),
        forgottenTopicsData: byTopicId(forgotten, ({ partition }) => partition)
      };
      const response = checked(
        await connection.request(ShareFetch, request, { ...VERSION2, heldMs: maxWaitMs })
      );
      const answers = answersOf(asked, response.responses);
      this.#settle(sending, response, (partition) => {
        const answer = answers.get(partition);
        return answer && { errorCode: answer.acknowledgeErrorCode, errorMessage: answer.acknowledgeErrorMessage };
      });
      let hasFailed = false;
      for (const [partition, answer] of answers) {
        const error = errorOf(answer);
        if (error === void 0) this.#receive(partition, answer, askedMs, response.acquisitionLockTimeoutMs);
        else this.#refused(partition, error, answer.currentLeader, response.nodeEndpoints);
        hasFailed ||= error !== void 0;
        hasRecords ||= answer.acquiredRecords.length > 0;
      }
      this.pausedUntilMs = performance.now() + response.throttleTimeMs;
      if (hasFailed && !hasRecords) this.#backOff();
      else this.#failures = 0;
    });
    this.emptyFetches = hasRecords ? 0 : this.emptyFetches + 1;
    this.fetchedAtMs = performance.now();
  }
  acknowledge(sending, shareSessionEpoch = this.#epoch) {
    const [partitions, { isStopping }] = [[...sending.byPartition.keys()], this];
    this.#hasToldOfStop = isStopping;
    return this.#exchange(sending, { maxRecords: 0, maxWaitMs: 0 }, async (connection) => {
      const topics = topicsOf(partitions, sending);
      const request = {
        ...this.#identity,
        shareSessionEpoch,
        isRenewAck: sending.isRenewal,
        topics,
        isStopping
      };
      const response = checked(await connection.request(ShareAcknowledge, request, VERSION2));
      const asked = new Map(partitions.map((one) => [keyOf2(one.topicId, one.partition), one]));
      const answers = answersOf(asked, response.responses);
      this.#settle(sending, response, (partition) => answers.get(partition));
    });
  }
  /** The broker releases the records that the member still has. */
  async close() {
    await this.acknowledge({ isRenewal: false, byPartition: /* @__PURE__ */ new Map() }, CLOSE_SESSION);
    this.#reset(new KafkaError("SHARE_SESSION_NOT_FOUND", "The share session is closed."));
  }
  async #exchange(sending, { maxRecords, maxWaitMs }, send2) {
    this.request = {
      maxRecords,
      dueMs: performance.now() + maxWaitMs,
      acknowledges: sending.byPartition.size > 0
    };
    this.locks.sent(sending);
    try {
      await send2(this.#connection ??= this.#background.connection(this.#address, "fetch"));
      this.#epoch = this.#epoch % MAX_EPOCH2 + 1;
    } catch (thrown) {
      const error = thrown instanceof KafkaError ? thrown : new KafkaError("UNKNOWN_SERVER_ERROR", String(thrown));
      for (const partition of sending.byPartition.keys()) this.locks.answered(sending, partition, error, 0, 0);
      this.#reset(error);
      this.#backOff();
      this.#events.onMoved();
      if (!isOneOf(thrown, "UNKNOWN_SERVER_ERROR", "UNKNOWN_MEMBER_ID"))
        this.#background.report(withShareAdvice(thrown));
    } finally {
      this.request = void 0;
    }
  }
  #settle(sending, { acquisitionLockTimeoutMs }, outcomeOf) {
    for (const partition of sending.byPartition.keys()) {
      const outcome = outcomeOf(partition);
      const error = outcome === void 0 ? NO_ANSWER : errorOf(outcome);
      this.locks.answered(sending, partition, error, performance.now(), acquisitionLockTimeoutMs);
      if (error?.retriable) this.#events.onMoved();
    }
  }
  #receive(partition, { records: bytes, acquiredRecords }, askedMs, durationMs2) {
    if (acquiredRecords.length === 0) return;
    const { locks } = this;
    const { records, gaps, unreadable } = readAcquired(
      partition,
      bytes,
      acquiredRecords,
      this.#background.settings
    );
    const [grant, times] = [
      { holder: locks, partition },
      { askedMs, nowMs: performance.now(), durationMs: durationMs2 }
    ];
    locks.replace(partition, acquiredRecords);
    for (const record of records) {
      const range = { firstOffset: record.offset, lastOffset: record.offset };
      this.#events.onRecord(locks.add(grant, range, record, times));
    }
    for (const gap of gaps) locks.acknowledge(locks.add(grant, gap, void 0, times), ACKNOWLEDGE.gap);
    for (const range of unreadable) {
      locks.acknowledge(locks.add(grant, range, void 0, times), ACKNOWLEDGE.release, {
        error: `The batch cannot be read: ${range.why}`,
        retryAfterMs: -1
      });
      this.#background.warn(
        `The batch with offsets ${range.firstOffset} to ${range.lastOffset} of ${partitionName(partition)} cannot be read: ${range.why}. These records are released, and count as failed deliveries.`
      );
    }
  }
  #refused(partition, error, { leaderId, leaderEpoch }, endpoints) {
    if (!error.retriable && !isOneOf(error, "UNKNOWN_SERVER_ERROR", "FENCED_STATE_EPOCH"))
      return this.#background.fail(topicError(error, partition.topic));
    this.#background.cluster.settings.onRetry?.(error);
    if (!isOneOf(error, "NOT_LEADER_OR_FOLLOWER", "FENCED_LEADER_EPOCH")) return this.#events.onMoved();
    const loss = new KafkaError(error.error, "The partition has a new leader.");
    this.locks.loseIf(({ grant }) => grant.partition === partition, loss);
    const leader = endpoints.find(({ nodeId }) => nodeId === leaderId);
    this.#events.onMoved(partition, leader && { ...leader, leaderEpoch });
  }
  #backOff() {
    const pauseMs = Math.min(MAX_BACKOFF_MS4, FIRST_BACKOFF_MS * 2 ** this.#failures++);
    this.pausedUntilMs = Math.max(
      this.pausedUntilMs,
      performance.now() + pauseMs * (0.8 + 0.4 * Math.random())
    );
  }
  #reset(reason) {
    this.#connection?.close(reason);
    this.#connection = void 0;
    this.#epoch = OPEN_SESSION;
    this.#told = NO_PARTITIONS;
    this.locks.loseIf(() => true, reason);
  }
};
function onlyIn(these, others) {
  return these === others ? [] : [...these].flatMap(([key, partition]) => others.has(key) ? [] : partition);
}
function byTopicId(partitions, partOf) {
  return Array.from(
    Map.groupBy(partitions, ({ topicId }) => topicId),
    ([topicId, own]) => ({ topicId, partitions: own.map(partOf) })
  );
}
function topicsOf(partitions, { byPartition }) {
  return byTopicId(partitions, (one) => ({
    partitionIndex: one.partition,
    acknowledgementBatches: batchesOf(byPartition.get(one))
  }));
}
function answersOf(asked, topics) {
  const answers = /* @__PURE__ */ new Map();
  for (const { topicId, partitions } of topics)
    for (const answer of partitions) {
      const partition = asked.get(keyOf2(topicId, answer.partitionIndex));
      if (partition !== void 0) answers.set(partition, answer);
    }
  return answers;
}

// client/share/fetcher.ts
var CHECK_MS2 = 100;
var OVERDUE_MS4 = 1e3;
var ShareFetcher = class {
  member;
  demand;
  #background;
  #onAcknowledged;
  #watch;
  #bell = new Bell();
  /** The key is the broker's address. */
  #sessions = /* @__PURE__ */ new Map();
  /** By `keyOf`. It has the assigned partitions, and others while a lock may refer to them. */
  #partitions = /* @__PURE__ */ new Map();
  #hints = /* @__PURE__ */ new WeakMap();
  #waits = /* @__PURE__ */ new Set();
  #topics = [];
  /** Acquired, and not yet with the application. */
  #waiting = [];
  #isRouted = true;
  #isClosing = false;
  #hasWarnedOfRenewals = false;
  constructor(background, onAcknowledged) {
    this.#background = background;
    this.#onAcknowledged = onAcknowledged;
    this.#watch = new TopicWatch(background, this.#routeSoon);
    this.member = new ShareMember(background, this.#routeSoon);
    background.signal.addEventListener("abort", this.#bell.ring);
  }
  /** Joins the group with these topics, unless it is a member with them already. */
  join(topics) {
    this.member.join(topics);
    if (topics === this.#topics) return;
    const isFirst = this.#topics.length === 0;
    this.#topics = topics;
    this.#watch.watch(topics);
    if (isFirst) void this.#run();
  }
  planSoon = () => this.#bell.ring();
  /** Hands out up to `max` records whose locks still hold. */
  take(max) {
    if (this.#waiting.length === 0) return [];
    const nowMs2 = performance.now();
    this.#waiting = this.#waiting.filter(({ loss, endsMs }) => loss === void 0 && endsMs > nowMs2);
    const unsure = this.#waiting.findIndex(({ isUnsure }) => isUnsure);
    return this.#waiting.splice(0, unsure < 0 ? max : Math.min(max, unsure));
  }
  acknowledge(lock, type, failure) {
    lock.grant.holder.acknowledge(lock, ACKNOWLEDGE[type], failure);
    this.#bell.ring();
  }
  /** Tells the brokers that the deliveries in hand do not count. There must be no demand any more. */
  interrupt() {
    for (const session of this.#sessions.values()) session.isStopping = true;
    for (const lock of this.#waiting.splice(0)) this.acknowledge(lock, "release");
    this.#bell.ring();
  }
  get isSettled() {
    return [...this.#sessions.values()].every(
      ({ locks, request }) => !locks.hasUnsent && !request?.acknowledges
    );
  }
  /** Resolves when each acknowledgement is confirmed or has failed, or when the consumer has stopped. */
  settled() {
    return this.#until(() => this.isSettled);
  }
  /** Sends the last acknowledgements, closes the sessions, and leaves the group. */
  async close() {
    this.#isClosing = true;
    this.#routeSoon();
    await this.#until(() => this.#sessions.size === 0);
    await this.member.leave();
  }
  async #until(isOver) {
    if (isOver() || this.#background.signal.aborted) return;
    await new Promise((end) => this.#waits.add({ isOver, end }));
  }
  async #run() {
    while (!this.#background.signal.aborted) {
      const nextMs = this.#plan(performance.now());
      for (const wait of this.#waits) if (wait.isOver() && this.#waits.delete(wait)) wait.end();
      await this.#bell.wait(Math.min(CHECK_MS2, nextMs - performance.now()));
      await (0, import_promises11.setImmediate)();
    }
    for (const { end } of this.#waits) end();
  }
  /** Returns when it should run again at the latest. */
  #plan(nowMs2) {
    if (!this.#isRouted) this.#route();
    const sessions = [...this.#sessions.values()];
    for (const session of sessions) session.check(nowMs2);
    if (sessions.some(({ request }) => request && nowMs2 > request.dueMs + OVERDUE_MS4))
      this.#watch.refreshSoon();
    const idle = sessions.filter(({ request }) => request === void 0);
    const sendings = new Map(idle.map((session) => [session, session.locks.next()]));
    const { demand } = this;
    const { fetches, nextMs } = planFetches(
      sessions.filter(({ partitions }) => partitions.size > 0),
      (session) => session.canCarry(sendings.get(session)),
      {
        wanted: demand?.records(this.#waiting.length) ?? 0,
        maxWaitMs: this.#background.settings.fetchMaxWaitMs,
        nowMs: nowMs2
      }
    );
    for (const [session, sending] of sendings) {
      const request = fetches.get(session);
      if (request)
        void session.fetch(sending, { ...request, acquireMode: demand.acquireMode }).then(this.#onAnswer);
      else if (sending.byPartition.size > 0 || session.mustTellOfStop)
        void session.acknowledge(sending).then(this.#onAnswer);
      else if (this.#isUnused(session) && session.isOpen) void session.close().then(this.#onAnswer);
    }
    for (const [address, session] of this.#sessions)
      if (this.#isUnused(session) && !session.isOpen && !session.request) this.#sessions.delete(address);
    return nextMs;
  }
  #isUnused({ partitions, locks }) {
    return partitions.size === 0 && (locks.isEmpty || this.#isClosing);
  }
  #onAnswer = () => {
    this.#bell.ring();
    this.#background.pollBell.ring();
  };
  #routeSoon = () => {
    this.#isRouted = false;
    this.#bell.ring();
  };
  /** Gives each assigned partition to the session of its leader. */
  #route() {
    const { cluster } = this.#background;
    const names = new Map(this.#topics.map((topic) => [cluster.topic(topic)?.topicId, topic]));
    const assigned = /* @__PURE__ */ new Set();
    const routes = /* @__PURE__ */ new Map();
    for (const { topicId, partitions } of this.#isClosing ? [] : this.member.assignment) {
      const topic = names.get(topicId);
      if (topic === void 0) this.#watch.refreshSoon();
      else for (const partition of partitions) assigned.add(this.#partitionOf({ topic, topicId, partition }));
    }
    for (const partition of assigned) {
      const leader = this.#leaderOf(partition);
      if (leader === void 0) this.#watch.refreshSoon();
      else {
        const session = this.#sessionWith(leader);
        routes.set(
          session,
          (routes.get(session) ?? /* @__PURE__ */ new Map()).set(keyOf2(partition.topicId, partition.partition), partition)
        );
      }
    }
    for (const session of this.#sessions.values()) session.partitions = routes.get(session) ?? /* @__PURE__ */ new Map();
    for (const [key, { topicId }] of this.#partitions) if (!names.has(topicId)) this.#partitions.delete(key);
    this.#isRouted = true;
  }
  #partitionOf(partition) {
    const key = keyOf2(partition.topicId, partition.partition);
    if (!this.#partitions.has(key)) this.#partitions.set(key, partition);
    return this.#partitions.get(key);
  }
  #leaderOf(partition) {
    const { cluster } = this.#background;
    const hint = this.#hints.get(partition);
    const knownEpoch = cluster.topic(partition.topic)?.partitions[partition.partition]?.leaderEpoch ?? -1;
    return hint !== void 0 && hint.leaderEpoch > knownEpoch ? hint : cluster.leaderOf(partition);
  }
  #sessionWith(leader) {
    const address = addressText(leader);
    if (!this.#sessions.has(address))
      this.#sessions.set(address, new ShareSession(this.#background, leader, this.member.id, this.#events));
    return this.#sessions.get(address);
  }
  #events = {
    onRecord: (lock) => this.#waiting.push(lock),
    onMoved: (partition, leader) => {
      this.#watch.refreshSoon();
      if (partition === void 0 || leader === void 0) return;
      this.#hints.set(partition, leader);
      this.#routeSoon();
    },
    onSettled: ({ topic, partition }, locks, error) => {
      const offsets = offsetsOf(locks);
      if (offsets.length > 0) this.#onAcknowledged({ topic, partition, offsets, ...error && { error } });
    },
    onLost: (partition, locks, error) => {
      const offsets = offsetsOf(locks);
      const isRelease = this.#isClosing && locks.every(({ type }) => type === void 0);
      if (offsets.length > 0 && !isRelease)
        this.#background.warn(lossOf({ ...partition, offsets, error }).text);
    },
    onRenewalRefused: ({ text }) => {
      if (this.#hasWarnedOfRenewals) return;
      this.#hasWarnedOfRenewals = true;
      this.#background.warn(
        `Group ${this.#background.settings.groupId} does not renew locks, so each record must be finished within share.record.lock.duration.ms. The broker says: ${text}`
      );
    }
  };
};
function offsetsOf(locks) {
  return locks.filter(({ record }) => record !== void 0).map(({ firstOffset }) => firstOffset);
}
function lossOf({ offsets, error, ...partition }) {
  return new KafkaError(
    error.error,
    `This consumer has lost offset ${listed(offsets, 1)} of ${partitionName(partition)}, which the group may deliver again. ${error.detail ?? `The broker answered ${error.error}.`}`
  );
}

// client/share/options.ts
init_properties2();
var SHARED_KINDS = {
  maxPollRecords: "number",
  maxPollIntervalMs: "number",
  fetchMaxWaitMs: "number",
  fetchMaxBytes: "number",
  maxDecompressedBytes: "number",
  checkCrcs: "flag",
  metadataMaxAgeMs: "number",
  allowAutoCreateTopics: "flag",
  onWarning: "function"
};
var CHOICES = {
  acknowledgement: ["implicit", "explicit"],
  acquireMode: ["batch_optimized", "record_limit"]
};
var ofGroup = (setting) => `it as a setting of the group: kafka-configs --bootstrap-server HOST:PORT --alter --group GROUP --add-config ${setting}`;
var RULES5 = {
  owner: "ShareConsumer",
  kinds: {
    groupId: "text",
    acknowledgement: "text",
    acquireMode: "text",
    onAcknowledged: "function",
    ...SHARED_KINDS
  },
  foreign: [
    IN_CLUSTER,
    {
      names: /^((share)?autooffsetreset|frombeginning)$/,
      write: ofGroup("share.auto.offset.reset=VALUE"),
      harms: () => true
    },
    {
      names: /^((share)?isolationlevel|readcommitted)$/,
      write: ofGroup("share.isolation.level=read_committed"),
      harms: (value) => value === "read_committed" || value === true
    },
    {
      names: /^((enable)?autocommit|(share)?acknowledge?mentmode)$/,
      write: "acknowledgement: 'explicit' or 'implicit'",
      harms: (value, { acknowledgement }) => (value === false || value === "explicit") && !acknowledgement
    },
    { names: /^(concurrency|maxworkms)$/, write: "it among the options of work" }
  ]
};
function settingsOf4(options, warn) {
  const known = checkedOptions(RULES5, options, options?.onWarning ?? warn);
  const { groupId, acknowledgement, acquireMode = "batch_optimized", onAcknowledged } = known;
  if (!groupId?.trim())
    throw new RangeError("ShareConsumer needs the id of its share group. Write groupId: 'NAME'.");
  const own = { groupId, acquireMode, ...given({ acknowledgement, onAcknowledged }) };
  for (const name of ["acknowledgement", "acquireMode"])
    if (name in own && !CHOICES[name].some((choice) => choice === own[name]))
      throw new RangeError(`${name} is ${own[name]}. It must be ${CHOICES[name].join(" or ")}.`);
  const shared2 = Object.fromEntries(Object.entries(known).filter(([name]) => name in SHARED_KINDS));
  return { ...settingsOf3(shared2), ...own };
}
function shareConsumerOptionsOf(properties) {
  return given({
    groupId: properties.text("group.id"),
    acknowledgement: properties.choice("share.acknowledgement.mode", CHOICES.acknowledgement),
    acquireMode: properties.choice("share.acquire.mode", CHOICES.acquireMode),
    maxPollRecords: properties.integer("max.poll.records", 1),
    maxPollIntervalMs: properties.integer("max.poll.interval.ms", 1),
    fetchMaxWaitMs: properties.integer("fetch.max.wait.ms"),
    fetchMaxBytes: properties.integer("fetch.max.bytes", 1),
    checkCrcs: properties.boolean("check.crcs"),
    metadataMaxAgeMs: properties.integer("metadata.max.age.ms"),
    allowAutoCreateTopics: properties.boolean("allow.auto.create.topics")
  });
}

// client/share/workers.ts
var import_node_async_hooks2 = __toESM(require_node_async_hooks(), 1);
var import_node_events3 = __toESM(require_node_events(), 1);
init_errors();
var CHECK_MS3 = 50;
var Workers = class {
  /** What has ended the loop, other than `stop`. */
  failure;
  /** Resolves when no more records are started. Never rejects. */
  stopped;
  /** Resolves when the handlers have ended too. */
  ended;
  #background;
  #fetcher;
  #handler;
  #limits;
  #stopping = new AbortController();
  /** The key is the job's number. The async context holds only that number, because a handler's timers and sockets keep the context alive. */
  #jobs = /* @__PURE__ */ new Map();
  #context = new import_node_async_hooks2.AsyncLocalStorage();
  #count = 0;
  constructor(background, fetcher, handler, limits) {
    this.#background = background;
    this.#fetcher = fetcher;
    this.#handler = handler;
    this.#limits = limits;
    (0, import_node_events3.setMaxListeners)(0, this.#stopping.signal);
    const check = setInterval(() => this.#check(performance.now()), CHECK_MS3);
    this.stopped = this.#run(limits.concurrency);
    this.ended = this.stopped.then(async () => {
      while (this.#jobs.size > 0 && !background.signal.aborted) await background.pollBell.wait();
      clearInterval(check);
      this.#context.disable();
    });
  }
  get #isStopping() {
    return this.#stopping.signal.aborted;
  }
  /** Whether the running code belongs to a handler, which must not wait for its own end. */
  get isCaller() {
    return this.#jobs.has(this.#context.getStore() ?? 0);
  }
  stop() {
    this.#fetcher.demand = void 0;
    this.#fetcher.interrupt();
    this.#stopping.abort(new DOMException("The worker is stopping.", "AbortError"));
    this.#background.pollBell.ring();
  }
  /** Aborts the handlers that still run, and returns their records. */
  abandon(reason) {
    const jobs = [...this.#jobs.values()];
    this.#jobs.clear();
    for (const { stop } of jobs) stop.abort(reason);
    return jobs.map(({ lock }) => lock.record);
  }
  async #run(concurrency) {
    const [background, fetcher] = [this.#background, this.#fetcher];
    fetcher.demand = {
      acquireMode: "record_limit",
      records: (waiting) => concurrency - this.#jobs.size - waiting
    };
    fetcher.planSoon();
    try {
      for (await background.pollBell.wait(0); !this.#isStopping; await background.pollBell.wait()) {
        background.throwFailure();
        background.signal.throwIfAborted();
        for (const lock of fetcher.take(concurrency - this.#jobs.size))
          if (!this.#isStopping) void this.#work(lock);
      }
    } catch (error) {
      this.failure = { error };
      this.stop();
    }
  }
  async #work(lock) {
    const [number, stop] = [this.#count += 1, new AbortController()];
    const { record } = lock;
    const context = { signal: stop.signal, stopping: this.#stopping.signal };
    this.#jobs.set(number, { lock, stop, endsMs: performance.now() + this.#limits.maxWorkMs });
    lock.onLoss = (loss) => stop.abort(loss);
    let thrown;
    try {
      await this.#context.run(number, this.#handler, record, context);
    } catch (error) {
      thrown = { error };
    }
    this.#end(number, thrown);
  }
  #end(number, thrown) {
    const job = this.#jobs.get(number);
    if (job === void 0) return;
    const [{ lock, stop }, fetcher] = [job, this.#fetcher];
    this.#jobs.delete(number);
    lock.onLoss = void 0;
    this.#background.pollBell.ring();
    if (stop.signal.aborted) return fetcher.acknowledge(lock, "release", failureOf(stop.signal.reason));
    if (thrown === void 0) return fetcher.acknowledge(lock, "accept");
    const { error } = thrown;
    if (this.#isStopping && isAbort(error)) return fetcher.acknowledge(lock, "release");
    fetcher.acknowledge(lock, error instanceof Reject ? "reject" : "release", failureOf(error));
    if (error instanceof Retry) return;
    this.#background.warn(
      error instanceof Reject ? `The handler has rejected ${placeOf(lock.record)}.${error.message && ` ${error.message}`}` : `The handler has failed at ${placeOf(lock.record)}, in delivery ${lock.record.deliveryCount}. The record is released. ${textOf3(error)}`
    );
  }
  #check(nowMs2) {
    const { maxWorkMs, stopTimeoutMs } = this.#limits;
    for (const [number, { lock, stop, endsMs }] of this.#jobs) {
      if (nowMs2 >= endsMs && !stop.signal.aborted) {
        const problem = `The handler of ${placeOf(lock.record)} has not ended within ${maxWorkMs} ms. Its signal is aborted, and the delivery counts as failed. If the work needs longer, raise maxWorkMs.`;
        stop.abort(new KafkaError("REQUEST_TIMED_OUT", problem));
        this.#background.warn(problem);
      } else if (nowMs2 >= endsMs + Math.min(maxWorkMs, stopTimeoutMs)) {
        this.#background.warn(
          `The handler of ${placeOf(lock.record)} ignores its signal, and may still run. Another job takes its place. Pass the signal to each call that can hang.`
        );
        this.#end(number);
      } else if (nowMs2 >= lock.renewAtMs) this.#fetcher.acknowledge(lock, "renew");
    }
  }
};
function isAbort(error) {
  return [error, error?.cause].some(
    (each) => each?.name === "AbortError"
  );
}

// client/share/share-consumer.ts
var WORK_RULES = {
  owner: "work",
  kinds: { concurrency: "number", maxWorkMs: "number", ...STOP_KINDS },
  foreign: [
    {
      names: /^(retry|retries|attempts|backoff|deadletters?)$/,
      write: "retries and dead letters as settings of the group (docs/queues.md)",
      harms: (value) => typeof value === "string"
    }
  ]
};
var TYPES = ["accept", "release", "reject", "renew"];
var MAX_INT323 = 2 ** 31 - 1;
var MAX_WORK_MS = 3e5;
var LAST_REQUESTS_MS = 2e3;
var ONE_READER2 = "Another poll of this consumer is under way, or a call of work. Wait for it first.";
var ShareConsumer = class {
  settings;
  #background;
  #fetcher;
  #topics;
  /** The records of the last poll whose acknowledgements are not sent yet. */
  #inHand = /* @__PURE__ */ new Map();
  /** The next poll returns them again. */
  #renewed = [];
  /** The calls that wait for acknowledgements, each with the first failure. */
  #commits = /* @__PURE__ */ new Set();
  #workers;
  #isPolling = false;
  #idleTimer;
  #closing;
  /** Connects only at the first poll. Throws a RangeError if an option is wrong. */
  constructor(cluster, options) {
    checkCluster(cluster, "new ShareConsumer");
    const settings = this.settings = settingsOf4(options, cluster.settings.onWarning);
    this.#background = new Background(cluster, settings);
    this.#fetcher = new ShareFetcher(this.#background, (outcome) => this.#onAcknowledged(outcome));
  }
  /** Joins the group at the next poll. Another call replaces the topics. */
  subscribe(topics) {
    this.#needOpen();
    if (this.#workers !== void 0) throw new RangeError("The topics cannot change while work runs.");
    const names = typeof topics === "string" ? [topics] : topics;
    if (!Array.isArray(names) || names.length === 0 || names.some((name) => !name || typeof name !== "string"))
      throw new RangeError(
        `A share consumer needs the name of a topic or an array of names, not ${Array.isArray(names) ? JSON.stringify(topics) : kindOf(topics)}.`
      );
    this.#topics = [...new Set(names)];
    if (this.#isPolling) this.#fetcher.join(this.#topics);
  }
  async work(topics, ...rest) {
    const [options, handler] = rest.length === 1 ? [{}, rest[0]] : rest;
    if (typeof handler !== "function")
      throw new TypeError(
        `The last argument of work must be a function, not ${kindOf(handler)}. Write work(topics, { concurrency }, async (record) => { \u2026 }).`
      );
    const {
      concurrency = 1,
      maxWorkMs = MAX_WORK_MS,
      signal,
      stopTimeoutMs: timeoutMs = STOP_TIMEOUT_MS
    } = checkedOptions(WORK_RULES, options, this.#background.warn);
    checkCount("concurrency", concurrency);
    if (maxWorkMs < 1) throw new RangeError(`maxWorkMs is ${maxWorkMs}. It must be at least 1, or Infinity.`);
    if (this.#workers !== void 0 || this.#isPolling) throw new RangeError(ONE_READER2);
    if (this.#inHand.size + this.#renewed.length > 0)
      throw new RangeError("This consumer still has records of a poll. Finish and commit them before work.");
    this.subscribe(topics);
    clearTimeout(this.#idleTimer);
    this.#fetcher.join(this.#topics);
    const workers = new Workers(this.#background, this.#fetcher, handler, {
      concurrency,
      maxWorkMs,
      stopTimeoutMs: timeoutMs
    });
    this.#workers = workers;
    await withStop(
      signal,
      () => void this.close({ timeoutMs }),
      async () => {
        await workers.stopped;
        await this.close({ timeoutMs }).catch((error) => workers.failure ??= { error });
        if (workers.failure !== void 0) throw workers.failure.error;
      }
    );
  }
  /**
   * Sends the acknowledgements of the last poll, and waits for records. It returns none if the time is up, or if the consumer is closed
   * meanwhile. After renewals it returns just the renewed records again.
   */
  async poll(options = {}) {
    const given2 = typeof options === "number" ? { timeoutMs: options } : options;
    const { timeoutMs = Infinity, signal, maxRecords = this.settings.maxPollRecords } = given2;
    const { pollBell } = this.#background;
    this.#needOpen();
    if (this.#workers !== void 0 || this.#isPolling) throw new RangeError(ONE_READER2);
    if (this.#topics === void 0)
      throw new RangeError("This consumer has no topics. Call subscribe before poll.");
    checkCount("maxRecords", maxRecords);
    if (signal?.aborted) return [];
    const { acknowledgement } = this.settings;
    if (acknowledgement !== void 0) this.#sendAcknowledgements();
    const [open] = this.#inHand.keys();
    if (open !== void 0)
      throw new RangeError(
        acknowledgement === void 0 ? `The last poll, from ${placeOf(open)} on, is not accepted. Call "await queue.commit()" when its jobs are finished. To release jobs that fail, use work, or pass acknowledgement: 'explicit'. Pass acknowledgement: 'implicit' only if no poll ever follows an unfinished job.` : `Call acknowledge for each record before the next poll. It is missing for ${placeOf(open)}.`
      );
    const deadlineMs = performance.now() + timeoutMs;
    clearTimeout(this.#idleTimer);
    this.#isPolling = true;
    this.#fetcher.join(this.#topics);
    this.#fetcher.demand = {
      acquireMode: this.settings.acquireMode,
      records: (waiting) => waiting + this.#renewed.length > 0 ? 0 : maxRecords
    };
    signal?.addEventListener("abort", pollBell.ring);
    const isEnded = () => this.#closing !== void 0 || signal?.aborted === true;
    try {
      for (let isLast = false; !isEnded(); ) {
        const locks = this.#take(maxRecords);
        for (const lock of locks) this.#inHand.set(lock.record, { lock });
        if (locks.length > 0 || isLast) return locks.map(({ record }) => record);
        this.#fetcher.planSoon();
        await pollBell.wait(deadlineMs - performance.now());
        isLast = !(performance.now() < deadlineMs);
      }
      return [];
    } finally {
      signal?.removeEventListener("abort", pollBell.ring);
      this.#fetcher.demand = void 0;
      this.#isPolling = false;
      if (this.#closing === void 0)
        this.#idleTimer = setTimeout(() => this.#leaveAsIdle(), this.settings.maxPollIntervalMs).unref();
    }
  }
  /**
   * Notes the outcome of a record of the last poll. The next poll, `commit` or `close` sends it. It needs `acknowledgement: 'explicit'`.
   * The `error` of a release or reject goes into the dead letter. A `Retry` also sets the time of the next delivery.
   */
  acknowledge(record, type = "accept", error) {
    this.#needOpen();
    if (this.#workers !== void 0)
      throw new RangeError(
        "work acknowledges by itself. Return to accept, throw to release, or throw new Reject()."
      );
    if (this.settings.acknowledgement !== "explicit")
      throw new RangeError(
        "acknowledge needs the option acknowledgement: 'explicit' (share.acknowledgement.mode)."
      );
    if (!TYPES.includes(type))
      throw new RangeError(`The type is ${type}. It must be one of ${TYPES.join(", ")}.`);
    const entry = this.#inHand.get(record);
    if (entry === void 0)
      throw new RangeError(
        "acknowledge needs a record that the last poll has returned, and whose acknowledgement is not sent yet."
      );
    entry.type = type;
    entry.failure = error === void 0 ? void 0 : failureOf(error);
  }
  /** Sends the acknowledgements, and waits for the brokers. It rejects if one fails. The group may then deliver those records again. */
  async commit() {
    this.#needOpen();
    await this.#confirmed(() => {
      this.#sendAcknowledgements();
      return this.#fetcher.settled();
    });
    this.#background.signal.throwIfAborted();
  }
  /**
   * Waits for the handlers of `work`, sends the acknowledgements, releases all other records, and leaves the group. As in Java, it does not
   * accept the last poll implicitly, so call `commit` first. The cluster stays open. Inside a handler, it resolves at once.
   */
  close({ timeoutMs = STOP_TIMEOUT_MS } = {}) {
    this.#workers?.stop();
    this.#closing ??= Promise.resolve().then(() => this.#close(Math.min(timeoutMs, MAX_INT323)));
    if (this.#workers !== void 0) this.#closing.catch(() => {
    });
    this.#background.pollBell.ring();
    return this.#workers?.isCaller ? Promise.resolve() : this.#closing;
  }
  async #close(timeoutMs) {
    const [background, fetcher, workers] = [this.#background, this.#fetcher, this.#workers];
    const endMs = performance.now() + timeoutMs;
    clearTimeout(this.#idleTimer);
    if (workers !== void 0) await this.#within(timeoutMs, workers.ended);
    const [unfinished, ...others] = workers?.abandon(new ClosedError()) ?? [];
    const finish = async () => {
      if (this.settings.acknowledgement === "explicit") this.#sendAcknowledgements();
      await this.#within(Math.max(LAST_REQUESTS_MS, endMs - performance.now()), fetcher.close());
      const { isSettled } = fetcher;
      background.stop();
      if (!isSettled)
        throw new KafkaError(
          "REQUEST_TIMED_OUT",
          "The consumer is closed, but no broker has confirmed its last acknowledgements. The group may deliver those records again."
        );
    };
    await (workers === void 0 ? this.#confirmed(finish) : finish());
    if (unfinished !== void 0)
      throw new KafkaError(
        "REQUEST_TIMED_OUT",
        `The consumer is closed, but the handler of ${placeOf(unfinished)}${others.length > 0 ? ` and of ${others.length} more` : ""} has not ended within ${timeoutMs} ms. The group will deliver that work again.`
      );
  }
  async #within(timeoutMs, work) {
    const late = Promise.withResolvers();
    const timer = setTimeout(late.resolve, timeoutMs);
    await Promise.race([work, late.promise, aborted(this.#background.signal)]);
    clearTimeout(timer);
  }
  /** Throws the first acknowledgement that fails during `send`. */
  async #confirmed(send2) {
    const commit = {};
    this.#commits.add(commit);
    await send2().finally(() => this.#commits.delete(commit));
    if (commit.failure !== void 0) throw commit.failure;
  }
  #onAcknowledged(outcome) {
    const { error } = outcome;
    if (error !== void 0)
      for (const commit of this.#commits) commit.failure ??= lossOf({ ...outcome, error });
    try {
      this.settings.onAcknowledged?.(outcome);
    } catch (thrown) {
      this.#background.fail(thrown);
    }
  }
  #sendAcknowledgements() {
    const usual = this.settings.acknowledgement === "explicit" ? void 0 : "accept";
    for (const [record, { lock, type = usual, failure }] of this.#inHand) {
      if (type === void 0) continue;
      this.#inHand.delete(record);
      this.#fetcher.acknowledge(lock, type, failure);
      if (type === "renew") this.#renewed.push(lock);
    }
  }
  #take(maxRecords) {
    this.#background.throwFailure();
    this.#background.signal.throwIfAborted();
    if (this.#renewed.length > 0) {
      if (!this.#fetcher.isSettled) return [];
      const held = this.#renewed.splice(0).filter(({ loss }) => loss === void 0);
      if (held.length > 0) return held;
    }
    return this.#fetcher.take(this.settings.acquireMode === "record_limit" ? maxRecords : Infinity);
  }
  /** The coordinator may have given a partition to this member alone. */
  #leaveAsIdle() {
    if (this.#background.signal.aborted) return;
    const { groupId, maxPollIntervalMs } = this.settings;
    this.#background.warn(
      `Leaving group ${groupId} until the next poll, because the application has not polled for ${maxPollIntervalMs} ms.`
    );
    void this.#fetcher.member.leave();
  }
  #needOpen() {
    if (this.#closing !== void 0) throw new ClosedError();
  }
};
function checkCount(name, value) {
  if (!(Number.isInteger(value) && value >= 1 && value <= MAX_INT323))
    throw new RangeError(`${name} is ${value}. It must be a whole number from 1 to ${MAX_INT323}.`);
}

// client/transform.ts
var import_promises12 = __toESM(require_promises(), 1);
init_errors();
init_properties2();
var RULES6 = {
  owner: "transform",
  kinds: {
    groupId: "text",
    topics: "own",
    transactionalId: "text",
    consumer: "object",
    producer: "object",
    ...STOP_KINDS
  }
};
var STEP_MS = 100;
var MAX_STEP_MS = 1e3;
var MAX_STEP_BYTES = 8 * 1024 * 1024;
var MAX_STEP_RECORDS = 1e4;
var TRANSACTION_TIMEOUT_MS = 1e4;
var GIVE_UP_AFTER_MS = 6e5;
var REFUSED_RESULT = [
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
  "INVALID_TOPIC_EXCEPTION"
];
async function transform(cluster, options, handler) {
  checkCluster(cluster, "transform");
  const checked2 = checkedOptions(RULES6, options, cluster.settings.onWarning);
  for (const name of ["groupId", "topics"])
    if (checked2[name] === void 0) throw new RangeError(`transform needs the option ${name}.`);
  if (typeof handler !== "function")
    throw new TypeError(`The third argument of transform must be a function, not ${kindOf(handler)}.`);
  await new Transformation(cluster, checked2, handler).run();
}
var Transformation = class {
  #cluster;
  #options;
  #handler;
  #warn;
  #consumer;
  #producerOptions;
  #stop = new AbortController();
  #producer;
  #stepRecords = 1;
  /** Halves when a result is refused, until a step has only the record of that result. It grows back slowly. */
  #maxStepRecords = Infinity;
  #handlerFailure;
  constructor(cluster, options, handler) {
    const { groupId, transactionalId, consumer = {}, producer = {} } = options;
    this.#cluster = cluster;
    this.#options = options;
    this.#handler = handler;
    this.#warn = consumer.onWarning ?? cluster.settings.onWarning ?? warnByDefault;
    this.#producerOptions = {
      ...transactionalId === void 0 && { transactionTimeoutMs: TRANSACTION_TIMEOUT_MS },
      maxBlockMs: TRANSACTION_TIMEOUT_MS,
      ...given(producer),
      transactionalId: transactionalId ?? `${groupId}-${crypto.randomUUID()}`
    };
    this.#producer = new Producer(cluster, this.#producerOptions);
    this.#consumer = new Consumer(cluster, {
      maxPollRecords: MAX_STEP_RECORDS,
      ...given(consumer),
      groupId,
      autoCommit: false,
      readCommitted: true
    });
    this.#consumer.subscribe(options.topics, { onAssigned: (partitions) => this.#commitStarts(partitions) });
  }
  async run() {
    const { signal, stopTimeoutMs = STOP_TIMEOUT_MS } = this.#options;
    const late = Promise.withResolvers();
    let timer;
    const stop = () => {
      const problem = `transform did not end its step within ${stopTimeoutMs} ms. The group continues after the last committed step.`;
      timer = setTimeout(
        () => late.reject(new KafkaError("REQUEST_TIMED_OUT", problem)),
        Math.min(stopTimeoutMs, 2 ** 31 - 1)
      );
      this.#stop.abort();
      if (this.#producer.transactionState === "new") void this.#producer.close({ timeoutMs: 0 });
    };
    await withStop(signal, stop, async () => {
      try {
        await Promise.race([this.#steps(), late.promise]);
      } finally {
        await Promise.allSettled([this.#producer.close({ timeoutMs: 0 }), this.#consumer.close()]);
        clearTimeout(timer);
      }
    });
  }
  async #steps() {
    const { signal } = this.#stop;
    const isOver = () => signal.aborted || this.#handlerFailure !== void 0;
    for (let [failures, sinceMs] = [0, 0]; !isOver(); )
      try {
        await this.#step();
        failures = 0;
      } catch (error) {
        if (signal.aborted && this.#producer.transactionState === "new") break;
        if (failures++ === 0) sinceMs = performance.now();
        if (!this.#passes(error) || performance.now() - sinceMs > GIVE_UP_AFTER_MS) throw error;
        if (!isOneOf(error, ...REBALANCE))
          this.#warn(
            `A step of transform has failed. The group continues after the last committed step. ${String(error)}`
          );
        await this.#producer.close({ timeoutMs: 0 });
        this.#producer = new Producer(this.#cluster, this.#producerOptions);
        this.#stepRecords = 1;
        await (0, import_promises12.setTimeout)(backoffMs(this.#cluster, failures - 1));
      }
    if (this.#handlerFailure !== void 0) throw this.#handlerFailure.error;
  }
  /** Nobody else has a random id, so only a timeout can have fenced it. A damaged batch stays damaged. */
  #passes(error) {
    if (isOneOf(error, ...FENCED)) return this.#options.transactionalId === void 0;
    return isOneOf(error, ...REBALANCE, ...LOST_TRANSACTION) || isRetriable(error) && error.error !== "CORRUPT_MESSAGE";
  }
  async #step() {
    const [consumer, producer, { signal }] = [this.#consumer, this.#producer, this.#stop];
    if (producer.transactionState === "new") {
      await producer.init();
      consumer.rewind();
    }
    const records = await consumer.poll({
      signal,
      maxRecords: Math.floor(Math.min(this.#stepRecords, this.#maxStepRecords))
    });
    if (signal.aborted) return;
    const polled = consumer.positions().map((one) => ({ ...one, topicId: consumer.topicIdOf(one) }));
    const { results, unhandled } = await this.#handle(records);
    const rests = Array.from(Map.groupBy(unhandled, partitionName).values(), (rest) => {
      const { topic, partition, offset } = rest[0];
      return { topic, partition, offset };
    });
    const madeAgain2 = polled.filter((one) => one.topicId !== consumer.topicIdOf(one));
    for (const rest of without(rests, madeAgain2)) consumer.seek(rest, rest.offset);
    const offsets = [...without(polled, rests), ...rests];
    try {
      await producer.transaction(async () => {
        await Promise.all([producer.sendAll(results), this.#checkTopics(polled)]);
        await producer.sendOffsets(offsets, consumer.groupMetadata());
        await this.#checkTopics(polled);
      });
      this.#maxStepRecords *= 1.1;
    } catch (error) {
      if (!isOneOf(error, ...REFUSED_RESULT)) throw error;
      this.#narrowDown(records.slice(0, records.length - unhandled.length), error);
    }
  }
  /**
   * A transaction commits offsets by the topic's name. The offset of a deleted topic would wait for a new topic of that name, and
   * skip its records. A deletion after `sendOffsets` removes the offset again.
   */
  async #checkTopics(polled) {
    const { topics } = await this.#cluster.metadata([...new Set(polled.map(({ topic }) => topic))]);
    const ids = new Map(topics.map(({ name, topicId }) => [name, topicId]));
    const gone = polled.find(({ topic, topicId }) => ids.get(topic) !== topicId);
    if (gone !== void 0)
      throw new KafkaError(
        "UNKNOWN_TOPIC_OR_PARTITION",
        `Topic ${gone.topic} was deleted during the step, or the permission for it was revoked.`
      );
  }
  /** One of these records has a result that cannot be written. */
  #narrowDown(records, error) {
    this.#maxStepRecords = records.length / 2;
    if (records.length > 1) return this.#consumer.rewind();
    for (const record of records)
      this.#warn(`The result for ${placeOf(record)} is refused. transform stops before that record.`);
    throw error;
  }
  async #handle(records) {
    const startedMs = performance.now();
    const results = [];
    let [handled, bytes, elapsedMs] = [0, 0, 0];
    for (const record of records) {
      if (this.#stop.signal.aborted || elapsedMs > MAX_STEP_MS || bytes > MAX_STEP_BYTES) break;
      try {
        for (const entry of [await this.#handler(record) ?? []].flat().map((one) => new Entry(one, void 0, 0))) {
          results.push(entry);
          bytes += entry.contentBytes;
        }
      } catch (error) {
        this.#handlerFailure = { error };
        this.#warn(`The handler has failed at ${placeOf(record)}. transform stops before that record.`);
        break;
      }
      handled += 1;
      elapsedMs = performance.now() - startedMs;
    }
    const fitting = Math.ceil(handled * Math.min(STEP_MS / elapsedMs, MAX_STEP_BYTES / 2 / bytes));
    if (handled > 0) this.#stepRecords = Math.min(fitting, this.#consumer.settings.maxPollRecords);
    return { results, unhandled: records.slice(handled) };
  }
  /** Without a committed start, the next reader after a failed first step would begin at a later end, and skip records. */
  async #commitStarts(partitions) {
    const consumer = this.#consumer;
    if (consumer.settings.autoOffsetReset === "earliest") return;
    const fresh = without(partitions, await consumer.committed(partitions));
    await consumer.commit(
      await Promise.all(fresh.map(async (one) => ({ ...one, offset: await consumer.position(one) })))
    );
  }
};

// common/protocol/acl-codes.ts
var import_node_net2 = __toESM(require_node_net(), 1);
init_errors();
var OPERATION_CODES = {
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  clusterAction: 9,
  describeConfigs: 10,
  alterConfigs: 11,
  idempotentWrite: 12,
  createTokens: 13,
  describeTokens: 14,
  twoPhaseCommit: 15
};
var RESOURCE_CODES = {
  Topic: 2,
  Group: 3,
  Cluster: 4,
  TransactionalId: 5,
  DelegationToken: 6,
  User: 7
};
var ACL_OPERATION_CODES = { all: 2, ...OPERATION_CODES };
var PERMISSION_CODES = { deny: 2, allow: 3 };
var PATTERN_CODES = { literal: 3, prefixed: 4 };
function aclToWire(acl) {
  return {
    resourceType: RESOURCE_CODES[acl.resourceType],
    resourceName: acl.resourceName,
    patternType: PATTERN_CODES[acl.patternType],
    principal: acl.principal,
    host: acl.host,
    operation: ACL_OPERATION_CODES[acl.operation],
    permissionType: PERMISSION_CODES[acl.permission]
  };
}
function creationOf(acl) {
  const { patternType, ...others } = aclToWire(acl);
  return { ...others, resourcePatternType: patternType };
}
function aclFromWire(wire) {
  return {
    resourceType: wordOf(RESOURCE_CODES, wire.resourceType, "resource type"),
    resourceName: wire.resourceName,
    patternType: wordOf(PATTERN_CODES, wire.patternType, "pattern type"),
    principal: wire.principal,
    host: wire.host,
    operation: wordOf(ACL_OPERATION_CODES, wire.operation, "operation"),
    permission: wordOf(PERMISSION_CODES, wire.permissionType, "permission type")
  };
}
var ANY = 1;
var MATCH = 2;
var ANY_ACL = filterOf({});
function filterOf(fields) {
  const { resourceType, patternType, operation, permission } = fields;
  return {
    resourceTypeFilter: resourceType ? RESOURCE_CODES[resourceType] : ANY,
    resourceNameFilter: fields.resourceName ?? null,
    patternTypeFilter: patternType ? { ...PATTERN_CODES, match: MATCH }[patternType] : ANY,
    principalFilter: fields.principal ?? null,
    hostFilter: fields.host ?? null,
    operation: operation ? ACL_OPERATION_CODES[operation] : ANY,
    permissionType: permission ? PERMISSION_CODES[permission] : ANY
  };
}
function wordOf(codes, code, what) {
  for (const word in codes) if (codes[word] === code) return word;
  const known = Object.entries(codes).map(([word, number]) => `${number} (${word})`);
  throw new KafkaError(
    "INVALID_REQUEST",
    `an ACL cannot have the ${what} ${code}: it may be ${known.join(", ")}`
  );
}

// common/protocol/apis/create-acls.ts
init_schema();
var CreateAcls = defineApi({
  key: 30,
  name: "CreateAcls",
  versions: "1-3",
  flexible: "2+",
  request: {
    creations: t.array({
      resourceType: t.int8,
      resourceName: t.string,
      resourcePatternType: t.int8.default(3),
      principal: t.string,
      host: t.string,
      operation: t.int8,
      permissionType: t.int8
    })
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null)
    })
  }
});

// common/protocol/apis/delete-acls.ts
init_schema();
var DeleteAcls = defineApi({
  key: 31,
  name: "DeleteAcls",
  versions: "1-3",
  flexible: "2+",
  request: {
    filters: t.array({
      resourceTypeFilter: t.int8,
      resourceNameFilter: t.string.nullable(),
      patternTypeFilter: t.int8.default(3),
      principalFilter: t.string.nullable(),
      hostFilter: t.string.nullable(),
      operation: t.int8,
      permissionType: t.int8
    })
  },
  response: {
    throttleTimeMs: t.int32,
    filterResults: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      matchingAcls: t.array({
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
        resourceType: t.int8,
        resourceName: t.string,
        patternType: t.int8,
        principal: t.string,
        host: t.string,
        operation: t.int8,
        permissionType: t.int8
      })
    })
  }
});

// common/protocol/apis/describe-acls.ts
init_schema();
var DescribeAcls = defineApi({
  key: 29,
  name: "DescribeAcls",
  versions: "1-3",
  flexible: "2+",
  request: {
    resourceTypeFilter: t.int8,
    resourceNameFilter: t.string.nullable(),
    patternTypeFilter: t.int8.default(3),
    principalFilter: t.string.nullable(),
    hostFilter: t.string.nullable(),
    operation: t.int8,
    permissionType: t.int8
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    resources: t.array({
      resourceType: t.int8,
      resourceName: t.string,
      patternType: t.int8.default(3),
      acls: t.array({
        principal: t.string,
        host: t.string,
        operation: t.int8,
        permissionType: t.int8
      })
    })
  }
});

// client/admin/any-broker.ts
init_errors();
function askAnyBroker(cluster, api, body, options, read2) {
  const versions = { minVersion: options.minVersion ?? 0 };
  let needsController = false;
  const send2 = async () => {
    if (options.at !== void 0) return cluster.connection(options.at).request(api, body, versions);
    if (needsController) return (await cluster.controller()).request(api, body, versions);
    return cluster.requestAny(api, body, versions);
  };
  const attempt = async () => {
    try {
      return read2(await send2());
    } catch (error) {
      needsController ||= error instanceof KafkaError && error.error === "NOT_CONTROLLER";
      throw error;
    }
  };
  return cluster.retry(api.name, attempt, options);
}

// client/admin/acls.ts
var FILTER_FIELDS = /* @__PURE__ */ new Map([
  ["resourceType", Object.keys(RESOURCE_CODES)],
  ["resourceName", "a string"],
  ["patternType", ["literal", "prefixed", "match"]],
  ["principal", "a string"],
  ["host", "a string"],
  ["operation", Object.keys(ACL_OPERATION_CODES)],
  ["permission", Object.keys(PERMISSION_CODES)]
]);
function filterOf2(fields) {
  for (const [name, value] of Object.entries(fields)) {
    const rule = FILTER_FIELDS.get(name);
    if (rule === void 0)
      throw new RangeError(`An ACL has no field ${name}, only ${[...FILTER_FIELDS.keys()].join(", ")}.`);
    if (rule === "a string" ? typeof value !== "string" : !rule.includes(value))
      throw new RangeError(
        `The ${name} of the filter is ${value}. It must be ${rule === "a string" ? rule : `one of ${rule.join(", ")}`}.`
      );
  }
  return filterOf(fields);
}
function describeAcls(cluster, filter, options = {}) {
  return askAnyBroker(
    cluster,
    DescribeAcls,
    filter,
    options,
    (response) => checked(response).resources.flatMap(
      ({ acls, ...resource }) => acls.map((entry) => aclFromWire({ ...resource, ...entry }))
    )
  );
}
async function createAcls(cluster, acls, options = {}) {
  if (acls.length === 0) return;
  await askAnyBroker(
    cluster,
    CreateAcls,
    { creations: acls.map(creationOf) },
    options,
    ({ results }) => results.map(checked)
  );
}
async function deleteAcls(cluster, filters, options = {}) {
  if (filters.length === 0) return [];
  return askAnyBroker(
    cluster,
    DeleteAcls,
    { filters },
    options,
    ({ filterResults }) => filterResults.flatMap((result) => checked(result).matchingAcls.map((acl) => aclFromWire(checked(acl))))
  );
}

// common/protocol/apis/describe-cluster.ts
init_schema();
var DescribeCluster = defineApi({
  key: 60,
  name: "DescribeCluster",
  versions: "0-2",
  flexible: "0+",
  request: {
    includeClusterAuthorizedOperations: t.boolean,
    endpointType: t.int8.versions("1+").default(1),
    includeFencedBrokers: t.boolean.versions("2+")
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    endpointType: t.int8.versions("1+").default(1),
    clusterId: t.string,
    controllerId: t.int32.default(-1),
    brokers: t.array({
      brokerId: t.int32,
      host: t.string,
      port: t.int32,
      rack: t.string.nullable().default(null),
      isFenced: t.boolean.versions("2+")
    }),
    clusterAuthorizedOperations: t.int32.default(-2147483648)
  }
});

// client/admin/brokers.ts
init_errors();
init_schema();
var ENDPOINT_TYPES = { broker: 1, controller: 2 };
var UnregisterBroker = defineApi({
  key: 64,
  name: "UnregisterBroker",
  versions: "0",
  flexible: "0+",
  request: { brokerId: t.int32 },
  response: { throttleTimeMs: t.int32, errorCode: t.int16, errorMessage: t.string.nullable() }
});
async function describeCluster(cluster, { withFenced = false, controllers = false, ...options } = {}) {
  const request = {
    includeClusterAuthorizedOperations: false,
    endpointType: controllers ? ENDPOINT_TYPES.controller : ENDPOINT_TYPES.broker,
    includeFencedBrokers: withFenced
  };
  const minVersion = withFenced ? 2 : Number(controllers);
  const { clusterId, controllerId, brokers } = minVersion === 0 ? await cluster.metadata([], options) : await askAnyBroker(cluster, DescribeCluster, request, { ...options, minVersion }, checked);
  const nodes = brokers.map(
    ({ host, port, rack, ...node }) => "nodeId" in node ? { nodeId: node.nodeId, host, port, rack, isFenced: false } : { nodeId: node.brokerId, host, port, rack, isFenced: node.isFenced }
  );
  return { clusterId, controllerId, nodes: nodes.sort((a, b) => a.nodeId - b.nodeId) };
}
function describeVersions(cluster, options = {}) {
  return askAnyBroker(cluster, ApiVersions, SOFTWARE, options, checked);
}
async function brokerWithId(cluster, nodeId) {
  const { brokers } = await cluster.metadata([]);
  const broker = brokers.find((one) => one.nodeId === nodeId);
  if (broker !== void 0) return broker;
  const running = brokers.map((one) => one.nodeId).join(", ");
  throw new KafkaError(
    "BROKER_NOT_AVAILABLE",
    `The cluster has no running broker ${nodeId}, only ${running}.`
  );
}
async function unregisterBroker(cluster, brokerId, options = {}) {
  await askAnyBroker(cluster, UnregisterBroker, { brokerId }, options, checked);
}

// common/protocol/describe-clients.ts
init_schema();
var CLIENTS_KEPT_MS = 10 * 6e4;
var TRAFFIC = {
  batchesIn: t.int64,
  recordsIn: t.int64,
  bytesIn: t.int64,
  bytesOut: t.int64,
  /** Empty if there was none. */
  lastError: t.string,
  lastErrorApi: t.string,
  lastErrorAgoMs: t.int64
};
var DescribeClients = defineApi({
  key: 20002,
  name: "DescribeClients",
  versions: "0-1",
  flexible: "0+",
  request: {
    /** Lists only the clients of this topic. Empty: all clients. */
    topic: t.string
  },
  response: {
    errorCode: t.int16,
    errorMessage: t.string,
    /** The broker has reached its limit of clients or topics lately, so some are missing. */
    isPartial: t.boolean,
    /** Brokers that have replicas, but are not registered now. */
    absentBrokers: t.array(t.int32),
    clients: t.array({
      user: t.string,
      address: t.string,
      clientId: t.string,
      software: t.string,
      connections: t.int32,
      idleMs: t.int64,
      /** All counts cover this time. */
      windowMs: t.int64,
      requests: t.int64,
      ...TRAFFIC,
      writes: t.array(t.string).versions("0"),
      reads: t.array(t.string).versions("0"),
      topics: t.array({ topic: t.string, isWritten: t.boolean, isRead: t.boolean, ...TRAFFIC }).versions("1+")
    })
  }
});

// client/admin/clients.ts
init_errors();

// common/canary.ts
var CANARY_TOPIC = "brokerkit-probe-canary";
var CANARY_CLIENT = "brokerkit-canary";
var CANARY_GROUP_PREFIX = `${CANARY_TOPIC}-`;

// common/services.ts
var OWN_CLIENT = new RegExp(String.raw`^(broker-\d+(-watch)?|brokerkit-probe|${CANARY_CLIENT})$`);
function isService(name) {
  return /^brokerkit-(console|connect|schemas|mirror)$/.test(name);
}
function isOwnClient(clientId, user) {
  return OWN_CLIENT.test(clientId) || isService(clientId) || isService(user);
}

// client/admin/clients.ts
var LEAST_WINDOW_MS = 1e3;
async function describeClients(cluster, options = {}) {
  const gaps = [];
  const ask = async (broker) => {
    const attempt = async () => checked(await (await cluster.broker(broker)).request(DescribeClients, { topic: options.topic ?? "" }));
    try {
      const { clients: clients2, isPartial, absentBrokers } = await cluster.retry("DescribeClients", attempt, options);
      if (isPartial) gaps.push(`Broker ${broker} has more clients or topics than it can list.`);
      if (options.topic && clients2.some(({ topics }) => topics.length === 0))
        gaps.push(
          `Broker ${broker} has release 0.6, so its part of a client's rates covers all topics of that client.`
        );
      for (const id of absentBrokers) gaps.push(`Broker ${id} is down, so the rates lack what it has served.`);
      return clients2.map((client) => ({ ...client, broker }));
    } catch (error) {
      if (!(error instanceof KafkaError) || error.error.endsWith("AUTHORIZATION_FAILED")) throw error;
      gaps.push(
        error.error === "UNSUPPORTED_VERSION" ? `Broker ${broker} cannot list its clients. Only the brokers of brokerkit can.` : `The clients of broker ${broker} are missing: ${error.text}`
      );
      return [];
    }
  };
  const { brokers } = await cluster.metadata([], options);
  const all = (await Promise.all(brokers.map(({ nodeId }) => ask(nodeId)))).flat();
  const same = Map.groupBy(all, (one) => JSON.stringify([one.user, one.address, one.clientId, one.software]));
  const clients = Array.from(same.values(), (parts) => merged(parts, Boolean(options.topic))).sort(
    (a, b) => busierFirst(a, b) || b.requestsRate - a.requestsRate
  );
  return { clients, gaps: [...new Set(gaps)].sort() };
}
function merged(parts, isOfTopic) {
  const { user, address, clientId, software } = parts[0];
  const uses = parts.flatMap(({ topics, windowMs }) => topics.map((use) => ({ ...use, windowMs })));
  const names = (list, flag) => {
    const counted = uses.filter((use) => use[flag]).map(({ topic }) => topic);
    return [.../* @__PURE__ */ new Set([...counted, ...parts.flatMap((part) => part[list])])].sort();
  };
  const uncounted = new Set(parts.flatMap(({ writes, reads }) => [...writes, ...reads]));
  return {
    user,
    address,
    clientId,
    software,
    isInternal: isOwnClient(clientId, user) || clientId === "brokerkit-admin",
    brokers: parts.map(({ broker }) => broker).sort((a, b) => a - b),
    connections: sumOf(parts, ({ connections }) => connections),
    idleMs: Math.min(...parts.map(({ idleMs }) => idleMs)),
    requestsRate: rateOf(parts, ({ requests }) => requests),
    ...trafficOf(isOfTopic ? parts.flatMap(ofOnlyTopic) : parts),
    writes: names("writes", "isWritten"),
    reads: names("reads", "isRead"),
    topics: [...Map.groupBy(uses, ({ topic }) => topic)].flatMap(([topic, counts]) => uncounted.has(topic) ? [] : { topic, ...trafficOf(counts) }).sort(busierFirst)
  };
}
function ofOnlyTopic(part) {
  const [use = part] = part.topics;
  const counts = { ...use, windowMs: part.windowMs };
  const isThrottled = part.lastError === "THROTTLING_QUOTA_EXCEEDED";
  return isThrottled ? [counts, { ...part, batchesIn: 0, recordsIn: 0, bytesIn: 0, bytesOut: 0 }] : [counts];
}
function trafficOf(parts) {
  const batches = sumOf(parts, ({ batchesIn }) => batchesIn);
  const perBatch = (name) => batches === 0 ? null : tenths(sumOf(parts, (part) => part[name]) / batches);
  const [failed] = parts.filter(({ lastError }) => lastError !== "").sort((a, b) => a.lastErrorAgoMs - b.lastErrorAgoMs);
  return {
    recordsInRate: rateOf(parts, ({ recordsIn }) => recordsIn),
    bytesInRate: rateOf(parts, ({ bytesIn }) => bytesIn),
    bytesOutRate: rateOf(parts, ({ bytesOut }) => bytesOut),
    batchBytes: perBatch("bytesIn"),
    batchRecords: perBatch("recordsIn"),
    lastError: failed ? { error: failed.lastError, api: failed.lastErrorApi, agoMs: failed.lastErrorAgoMs } : null
  };
}
function busierFirst(a, b) {
  return b.bytesInRate + b.bytesOutRate - a.bytesInRate - a.bytesOutRate;
}
function sumOf(parts, valueOf) {
  return parts.reduce((all, part) => all + valueOf(part), 0);
}
function rateOf(parts, countOf) {
  return tenths(sumOf(parts, (part) => 1e3 * countOf(part) / Math.max(part.windowMs, LEAST_WINDOW_MS)));
}
function tenths(value) {
  return Math.round(value * 10) / 10;
}

// common/protocol/apis/list-config-resources.ts
init_schema();
var ListConfigResources = defineApi({
  key: 74,
  name: "ListConfigResources",
  versions: "0-1",
  flexible: "0+",
  request: {
    resourceTypes: t.array(t.int8).versions("1+")
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    configResources: t.array({
      resourceName: t.string,
      resourceType: t.int8.versions("1+").default(16)
    })
  }
});

// common/protocol/apis/describe-configs.ts
init_schema();
var DescribeConfigs = defineApi({
  key: 32,
  name: "DescribeConfigs",
  versions: "1-4",
  flexible: "4+",
  request: {
    resources: t.array({
      resourceType: t.int8,
      resourceName: t.string,
      configurationKeys: t.array(t.string).nullable()
    }),
    includeSynonyms: t.boolean.default(false),
    includeDocumentation: t.boolean.versions("3+").default(false)
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable(),
      resourceType: t.int8,
      resourceName: t.string,
      configs: t.array({
        name: t.string,
        value: t.string.nullable(),
        readOnly: t.boolean,
        configSource: t.int8.default(-1),
        isSensitive: t.boolean,
        synonyms: t.array({
          name: t.string,
          value: t.string.nullable(),
          source: t.int8
        }),
        configType: t.int8.versions("3+").default(0),
        documentation: t.string.nullable().versions("3+")
      })
    })
  }
});

// common/protocol/apis/incremental-alter-configs.ts
init_schema();
var IncrementalAlterConfigs = defineApi({
  key: 44,
  name: "IncrementalAlterConfigs",
  versions: "0-1",
  flexible: "1+",
  request: {
    resources: t.array({
      resourceType: t.int8,
      resourceName: t.string,
      configs: t.array({
        name: t.string,
        configOperation: t.int8,
        value: t.text.nullable()
      })
    }),
    validateOnly: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    responses: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable(),
      resourceType: t.int8,
      resourceName: t.string
    })
  }
});

// client/admin/configs.ts
var RESOURCE_TYPES = {
  topic: 2,
  broker: 4,
  "broker-logger": 8,
  "client-metrics": 16,
  group: 32
};
var SOURCES = [
  "UNKNOWN",
  "DYNAMIC_TOPIC_CONFIG",
  "DYNAMIC_BROKER_CONFIG",
  "DYNAMIC_DEFAULT_BROKER_CONFIG",
  "STATIC_BROKER_CONFIG",
  "DEFAULT_CONFIG",
  "DYNAMIC_BROKER_LOGGER_CONFIG",
  "DYNAMIC_CLIENT_METRICS_CONFIG",
  "DYNAMIC_GROUP_CONFIG"
];
var OPERATIONS = { set: 0, delete: 1, append: 2, subtract: 3 };
async function describeConfigs(cluster, resources, { includeSynonyms = false } = {}) {
  const results = await askOwners(cluster, DescribeConfigs, resources, {
    request: (own) => ({
      resources: own.map((one) => ({ ...keyOf3(one), configurationKeys: null })),
      includeSynonyms
    }),
    answers: ({ results: results2 }) => results2
  });
  return results.map((result, index) => ({
    type: resources[index].type,
    name: result.resourceName,
    error: errorOf(result),
    entries: result.configs.map(({ name, value, configSource, isSensitive, readOnly, synonyms }) => ({
      name,
      value,
      source: SOURCES[configSource] ?? "UNKNOWN",
      isSensitive,
      isReadOnly: readOnly,
      synonyms: synonyms.map((synonym) => ({ ...synonym, source: SOURCES[synonym.source] ?? "UNKNOWN" }))
    }))
  }));
}
async function alterConfigs(cluster, resources, { validateOnly = false } = {}) {
  const results = await askOwners(cluster, IncrementalAlterConfigs, resources, {
    request: (own) => ({
      resources: own.map((one) => ({
        ...keyOf3(one),
        configs: one.changes.map(({ name, operation, value }) => ({
          name,
          configOperation: OPERATIONS[operation],
          value: value ?? null
        }))
      })),
      validateOnly
    }),
    answers: ({ responses }) => responses
  });
  return resources.map(({ type, name }, index) => ({ type, name, error: errorOf(results[index]) }));
}
function keyOf3({ type, name }) {
  return { resourceType: RESOURCE_TYPES[type], resourceName: name };
}
async function askOwners(cluster, api, resources, call2) {
  const textOf5 = ({ resourceType, resourceName }) => `${resourceType} ${resourceName}`;
  const byOwner = Map.groupBy(
    resources,
    ({ type, name }) => type.startsWith("broker") && /^\d+$/.test(name) ? Number(name) : void 0
  );
  const asked = [...byOwner].map(
    ([owner, own]) => cluster.retry(api.name, async () => {
      const request = call2.request(own);
      const answers2 = call2.answers(
        await (owner === void 0 ? cluster.requestAny(api, request) : (await cluster.broker(owner)).request(api, request))
      );
      const moved = answers2.map(errorOf).find((error) => error?.error === "NOT_CONTROLLER");
      if (moved !== void 0) throw moved;
      return answers2;
    })
  );
  const answers = new Map((await Promise.all(asked)).flat().map((answer) => [textOf5(answer), answer]));
  return resources.map((resource) => answers.get(textOf5(keyOf3(resource))));
}

// client/admin/config-resources.ts
function listConfigResources(cluster, type, options = {}) {
  const request = { resourceTypes: [RESOURCE_TYPES[type]] };
  const minVersion = type === "client-metrics" ? 0 : 1;
  return askAnyBroker(
    cluster,
    ListConfigResources,
    request,
    { ...options, minVersion },
    (response) => checked(response).configResources.map(({ resourceName }) => resourceName)
  );
}

// common/protocol/apis/elect-leaders.ts
init_schema();
var ElectLeaders = defineApi({
  key: 43,
  name: "ElectLeaders",
  versions: "0-2",
  flexible: "2+",
  request: {
    /** 0: preferred, 1: unclean. */
    electionType: t.int8.default(0).versions("1+"),
    /** null: all partitions of the cluster. */
    topicPartitions: t.array({ topic: t.string, partitions: t.array(t.int32) }).nullable(),
    timeoutMs: t.int32.default(6e4)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16.versions("1+"),
    replicaElectionResults: t.array({
      topic: t.string,
      partitionResult: t.array({
        partitionId: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null)
      })
    })
  }
});

// client/admin/elections.ts
var ELECTION_TYPES = { preferred: 0, unclean: 1 };
function electLeaders(cluster, type, partitions, options = {}) {
  const topics = partitions && byTopic(partitions, ({ partition }) => partition);
  const request = {
    electionType: ELECTION_TYPES[type],
    topicPartitions: topics?.map(({ name, partitions: partitions2 }) => ({ topic: name, partitions: partitions2 })) ?? null,
    timeoutMs: cluster.settings.requestTimeoutMs
  };
  const attempt = async () => {
    const controller = await cluster.controller();
    const response = await controller.request(ElectLeaders, request, { minVersion: request.electionType });
    return checked(response).replicaElectionResults.flatMap(
      ({ topic, partitionResult }) => partitionResult.map((answer) => {
        const error = errorOf(answer);
        if (error?.error === "NOT_CONTROLLER") throw error;
        return { topic, partition: answer.partitionId, ...error && { error } };
      })
    );
  };
  return cluster.retry("ElectLeaders", attempt, options);
}

// common/protocol/apis/update-features.ts
init_schema();
var UpdateFeatures = defineApi({
  key: 57,
  name: "UpdateFeatures",
  versions: "0-2",
  flexible: "0+",
  request: {
    timeoutMs: t.int32.default(6e4),
    featureUpdates: t.array({
      feature: t.string,
      maxVersionLevel: t.int16,
      allowDowngrade: t.boolean.versions("0"),
      upgradeType: t.int8.versions("1+").default(1)
    }),
    validateOnly: t.boolean.versions("1+").default(false)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    results: t.array({
      feature: t.string,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null)
    }).versions("0-1")
  }
});

// client/admin/features.ts
var KINDS4 = { upgrade: 1, "safe downgrade": 2, "unsafe downgrade": 3 };
async function describeFeatures(cluster, options = {}) {
  const { supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch } = await describeVersions(
    cluster,
    options
  );
  const features = supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
    name,
    minLevel: minVersion,
    maxLevel: maxVersion,
    level: finalizedFeatures.find((one) => one.name === name)?.maxVersionLevel ?? 0
  }));
  return {
    epoch: finalizedFeaturesEpoch < 0 ? null : finalizedFeaturesEpoch,
    features: features.sort((a, b) => a.name < b.name ? -1 : 1)
  };
}
function updateFeatures(cluster, levels, kind, { validateOnly = false, ...options } = {}) {
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
    allowDowngrade: kind !== "upgrade",
    upgradeType: KINDS4[kind]
  }));
  const request = { featureUpdates, validateOnly, timeoutMs: cluster.settings.requestTimeoutMs };
  const minVersion = Number(validateOnly);
  return askAnyBroker(cluster, UpdateFeatures, request, { ...options, minVersion }, (response) => {
    if (errorOf(response)?.retriable) checked(response);
    const errors = /* @__PURE__ */ new Map();
    for (const feature of levels.keys()) {
      const error = errorOf(response) ?? errorOf(response.results.find((one) => one.feature === feature) ?? response);
      if (error !== void 0) errors.set(feature, error);
    }
    return errors;
  });
}

// common/protocol/apis/consumer-group-describe.ts
init_schema();
var ConsumerGroupDescribe = defineApi({
  key: 69,
  name: "ConsumerGroupDescribe",
  versions: "0-1",
  flexible: "0+",
  request: {
    groupIds: t.array(t.string),
    includeAuthorizedOperations: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    groups: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      groupId: t.string,
      groupState: t.string,
      groupEpoch: t.int32,
      assignmentEpoch: t.int32,
      assignorName: t.string,
      members: t.array({
        memberId: t.string,
        instanceId: t.string.nullable().default(null),
        rackId: t.string.nullable().default(null),
        memberEpoch: t.int32,
        clientId: t.string,
        clientHost: t.string,
        subscribedTopicNames: t.array(t.string),
        subscribedTopicRegex: t.string.nullable().default(null),
        assignment: t.struct({
          topicPartitions: t.array({
            topicId: t.uuid,
            topicName: t.string,
            partitions: t.array(t.int32)
          })
        }),
        targetAssignment: t.struct({
          topicPartitions: t.array({
            topicId: t.uuid,
            topicName: t.string,
            partitions: t.array(t.int32)
          })
        }),
        memberType: t.int8.versions("1+").default(-1)
      }),
      authorizedOperations: t.int32.default(-2147483648)
    })
  }
});

// common/protocol/apis/delete-groups.ts
init_schema();
var DeleteGroups = defineApi({
  key: 42,
  name: "DeleteGroups",
  versions: "0-2",
  flexible: "2+",
  request: {
    groupsNames: t.array(t.string)
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      groupId: t.string,
      errorCode: t.int16
    })
  }
});

// common/protocol/apis/describe-groups.ts
init_schema();
var DescribeGroups = defineApi({
  key: 15,
  name: "DescribeGroups",
  versions: "0-6",
  flexible: "5+",
  request: {
    groups: t.array(t.string),
    includeAuthorizedOperations: t.boolean.versions("3+")
  },
  response: {
    throttleTimeMs: t.int32.versions("1+"),
    groups: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().versions("6+").default(null),
      groupId: t.string,
      groupState: t.string,
      protocolType: t.string,
      protocolData: t.string,
      members: t.array({
        memberId: t.string,
        groupInstanceId: t.string.nullable().versions("4+").default(null),
        clientId: t.string,
        clientHost: t.string,
        memberMetadata: t.bytes,
        memberAssignment: t.bytes
      }),
      authorizedOperations: t.int32.versions("3+").default(-2147483648)
    })
  }
});

// common/protocol/apis/list-groups.ts
init_schema();
var ListGroups = defineApi({
  key: 16,
  name: "ListGroups",
  versions: "0-5",
  flexible: "3+",
  request: {
    statesFilter: t.array(t.string).versions("4+"),
    typesFilter: t.array(t.string).versions("5+")
  },
  response: {
    throttleTimeMs: t.int32.versions("1+"),
    errorCode: t.int16,
    groups: t.array({
      groupId: t.string,
      protocolType: t.string,
      groupState: t.string.versions("4+"),
      groupType: t.string.versions("5+")
    })
  }
});

// common/protocol/apis/offset-delete.ts
init_schema();
var OffsetDelete = defineApi({
  key: 47,
  name: "OffsetDelete",
  versions: "0",
  flexible: "none",
  request: {
    groupId: t.string,
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32
      })
    })
  },
  response: {
    errorCode: t.int16,
    throttleTimeMs: t.int32,
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16
      })
    })
  }
});

// client/admin/groups.ts
init_errors();
init_reader();
var WITH_TOPIC_NAMES = { maxVersion: 9 };
var WITH_SEVERAL_MEMBERS = { minVersion: 3 };
async function listGroups(cluster, options = {}) {
  const groups = await askAllBrokers(cluster, "ListGroups", options, async (broker) => {
    return checked(await broker.request(ListGroups, { statesFilter: [], typesFilter: [] })).groups;
  });
  const byId = new Map(groups.map((group) => [group.groupId, group]));
  return [...byId.values()].map(({ groupId, groupType, protocolType, groupState }) => ({
    groupId,
    type: groupType === "" ? null : groupType[0].toUpperCase() + groupType.slice(1),
    protocolType,
    state: groupState || "Unknown"
  }));
}
function isConsumerGroup({ protocolType }) {
  return protocolType === "consumer" || protocolType === "";
}
function describeGroup(cluster, groupId, options = {}) {
  return askCoordinator2(cluster, "DescribeGroups", ["group", groupId], options, async (coordinator) => {
    const group = await describeConsumerProtocol(coordinator, groupId).catch((error) => {
      const name = error instanceof KafkaError ? error.error : void 0;
      if (name !== "GROUP_ID_NOT_FOUND" && name !== "UNSUPPORTED_VERSION") throw error;
      return describeClassic(coordinator, groupId).catch((second) => {
        throw second instanceof KafkaError && second.error === name ? error : second;
      });
    });
    return { ...group, coordinator: { nodeId: await nodeIdOf(cluster, coordinator), ...coordinator.address } };
  });
}
async function describeConsumerProtocol(coordinator, groupId) {
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  const group = checked((await coordinator.request(ConsumerGroupDescribe, request)).groups[0]);
  const partitionsOf2 = ({
    topicPartitions
  }) => topicPartitions.flatMap(
    ({ topicName: topic, partitions }) => partitions.map((partition) => ({ topic, partition }))
  );
  return {
    groupId,
    type: "Consumer",
    protocolType: "consumer",
    state: group.groupState,
    assignor: group.assignorName,
    groupEpoch: group.groupEpoch,
    targetAssignmentEpoch: group.assignmentEpoch,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: partitionsOf2(member.assignment),
      targetAssignment: partitionsOf2(member.targetAssignment),
      epoch: member.memberEpoch,
      upgraded: member.memberType < 0 ? null : member.memberType === 1
    }))
  };
}
async function describeClassic(coordinator, groupId) {
  const request = { groups: [groupId], includeAuthorizedOperations: false };
  const group = checked((await coordinator.request(DescribeGroups, request)).groups[0]);
  return {
    groupId,
    type: "Classic",
    protocolType: group.protocolType,
    state: group.groupState,
    assignor: group.protocolData,
    groupEpoch: null,
    targetAssignmentEpoch: null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: group.protocolType === "consumer" ? readAssignment(member.memberAssignment) : [],
      targetAssignment: null,
      epoch: null,
      upgraded: null
    }))
  };
}
function readAssignment(bytes) {
  try {
    const reader = new ByteReader(bytes);
    const version = Math.min(reader.int16(), ConsumerProtocolAssignment.versions.max);
    return ConsumerProtocolAssignment.decode(version, reader).assignedPartitions.flatMap(
      ({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))
    );
  } catch {
    return [];
  }
}
function deleteGroup(cluster, groupId, options = {}) {
  return askCoordinator2(cluster, "DeleteGroups", ["group", groupId], options, async (coordinator) => {
    checked((await coordinator.request(DeleteGroups, { groupsNames: [groupId] })).results[0]);
  });
}
async function removeGroupMembers(cluster, groupId, members, options = {}) {
  if (members.length === 0) return [];
  const leaving = members.map(({ memberId = "", groupInstanceId = null }) => ({ memberId, groupInstanceId }));
  return askCoordinator2(cluster, "LeaveGroup", ["group", groupId], options, async (coordinator) => {
    const request = { groupId, memberId: "", members: leaving };
    const response = await coordinator.request(LeaveGroup, request, WITH_SEVERAL_MEMBERS);
    if (errorOf(response)?.error !== "UNKNOWN_MEMBER_ID") checked(response);
    return leaving.map((member, index) => {
      const error = errorOf(response.members[index] ?? response);
      return { ...member, ...error && { error } };
    });
  });
}
function listGroupOffsets(cluster, groupId, options = {}) {
  return askCoordinator2(cluster, "OffsetFetch", ["group", groupId], options, async (coordinator) => {
    const all = { groupId, topics: null };
    const response = await coordinator.request(OffsetFetch, { ...all, groups: [all] }, WITH_TOPIC_NAMES);
    return checked(response.groups[0] ?? response).topics.flatMap(
      ({ name, partitions }) => partitions.filter((partition) => checked(partition).committedOffset >= 0).map(({ partitionIndex, committedOffset, committedLeaderEpoch, metadata }) => ({
        topic: name,
        partition: partitionIndex,
        offset: committedOffset,
        leaderEpoch: committedLeaderEpoch < 0 ? null : committedLeaderEpoch,
        metadata: metadata ?? ""
      }))
    );
  });
}
function alterGroupOffsets(cluster, groupId, offsets, options = {}) {
  const topics = byTopic(offsets, ({ partition, offset, leaderEpoch, metadata }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedLeaderEpoch: leaderEpoch ?? -1,
    committedMetadata: metadata ?? ""
  }));
  return askCoordinator2(
    cluster,
    "OffsetCommit",
    ["group", groupId],
    options,
    async (coordinator) => resultsOf(await coordinator.request(OffsetCommit, { groupId, memberId: "", topics }, WITH_TOPIC_NAMES))
  );
}
function deleteGroupOffsets(cluster, groupId, partitions, options = {}) {
  const topics = byTopic(partitions, ({ partition }) => ({ partitionIndex: partition }));
  return askCoordinator2(
    cluster,
    "OffsetDelete",
    ["group", groupId],
    options,
    async (coordinator) => resultsOf(checked(await coordinator.request(OffsetDelete, { groupId, topics })))
  );
}
function resultsOf(response) {
  return response.topics.flatMap(
    ({ name: topic, partitions }) => partitions.map((answer) => {
      const error = errorOf(answer);
      if (error?.retriable && error.error !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
      return { topic, partition: answer.partitionIndex, ...error && { error } };
    })
  );
}

// common/protocol/apis/alter-replica-log-dirs.ts
init_schema();
var AlterReplicaLogDirs = defineApi({
  key: 34,
  name: "AlterReplicaLogDirs",
  versions: "1-2",
  flexible: "2+",
  request: {
    dirs: t.array({
      path: t.string,
      topics: t.array({ name: t.string, partitions: t.array(t.int32) })
    })
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      topicName: t.string,
      partitions: t.array({ partitionIndex: t.int32, errorCode: t.int16 })
    })
  }
});

// common/protocol/apis/describe-log-dirs.ts
init_schema();
var DescribeLogDirs = defineApi({
  key: 35,
  name: "DescribeLogDirs",
  versions: "1-5",
  flexible: "2+",
  request: {
    topics: t.array({ topic: t.string, partitions: t.array(t.int32) }).nullable()
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16.versions("3+"),
    results: t.array({
      errorCode: t.int16,
      logDir: t.string,
      topics: t.array({
        name: t.string,
        partitions: t.array({
          partitionIndex: t.int32,
          partitionSize: t.int64,
          offsetLag: t.int64,
          isFutureKey: t.boolean
        })
      }),
      totalBytes: t.int64.versions("4+").default(-1),
      usableBytes: t.int64.versions("4+").default(-1),
      isCordoned: t.boolean.versions("5+").default(false)
    })
  }
});

// client/admin/log-dirs.ts
init_errors();
function describeLogDirs(cluster, nodeId, options = {}) {
  const wanted = options.partitions && byTopic(options.partitions, ({ partition }) => partition);
  const topics = wanted?.map(({ name, partitions }) => ({ topic: name, partitions })) ?? null;
  const attempt = async () => {
    const { results } = checked(await (await cluster.broker(nodeId)).request(DescribeLogDirs, { topics }));
    if (results.length === 0 && topics === null) throw new KafkaError("CLUSTER_AUTHORIZATION_FAILED");
    return results.map((dir) => ({
      path: dir.logDir,
      error: errorOf(dir),
      totalBytes: dir.totalBytes < 0 ? null : dir.totalBytes,
      usableBytes: dir.usableBytes < 0 ? null : dir.usableBytes,
      replicas: dir.topics.flatMap(
        ({ name, partitions }) => partitions.map(({ partitionIndex, partitionSize, offsetLag, isFutureKey }) => ({
          topic: name,
          partition: partitionIndex,
          sizeBytes: partitionSize,
          offsetLag,
          isFuture: isFutureKey
        }))
      )
    }));
  };
  return cluster.retry("DescribeLogDirs", attempt, options);
}
function alterReplicaLogDirs(cluster, nodeId, moves, options = {}) {
  const dirs = [...Map.groupBy(moves, ({ path: path3 }) => path3)].map(([path3, own]) => ({
    path: path3,
    topics: byTopic(own, ({ partition }) => partition)
  }));
  const attempt = async () => {
    const { results } = await (await cluster.broker(nodeId)).request(AlterReplicaLogDirs, { dirs });
    return results.flatMap(
      ({ topicName, partitions }) => partitions.map((answer) => {
        const error = errorOf(answer);
        return { topic: topicName, partition: answer.partitionIndex, ...error && { error } };
      })
    );
  };
  return cluster.retry("AlterReplicaLogDirs", attempt, options);
}

// common/protocol/apis/describe-quorum.ts
init_schema();
var replicas = t.array({
  replicaId: t.int32,
  replicaDirectoryId: t.uuid.versions("2+"),
  logEndOffset: t.int64,
  lastFetchTimestamp: t.int64.versions("1+").default(-1),
  lastCaughtUpTimestamp: t.int64.versions("1+").default(-1)
});
var DescribeQuorum = defineApi({
  key: 55,
  name: "DescribeQuorum",
  versions: "0-2",
  flexible: "0+",
  request: {
    topics: t.array({
      topicName: t.string,
      partitions: t.array({ partitionIndex: t.int32 })
    })
  },
  response: {
    errorCode: t.int16,
    errorMessage: t.string.nullable().versions("2+").default(null),
    topics: t.array({
      topicName: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().versions("2+").default(null),
        leaderId: t.int32,
        leaderEpoch: t.int32,
        highWatermark: t.int64,
        currentVoters: replicas,
        observers: replicas
      })
    }),
    nodes: t.array({
      nodeId: t.int32,
      listeners: t.array({ name: t.string, host: t.string, port: t.uint16 })
    }).versions("2+")
  }
});

// client/admin/quorum.ts
init_schema();
var OUTCOME = { throttleTimeMs: t.int32, errorCode: t.int16, errorMessage: t.string.nullable() };
var AddRaftVoter = defineApi({
  key: 80,
  name: "AddRaftVoter",
  versions: "0",
  flexible: "0+",
  request: {
    clusterId: t.string.nullable().default(null),
    timeoutMs: t.int32,
    id: t.int32,
    directoryId: t.uuid,
    listeners: t.array({ name: t.string, host: t.string, port: t.uint16 })
  },
  response: OUTCOME
});
var RemoveRaftVoter = defineApi({
  key: 81,
  name: "RemoveRaftVoter",
  versions: "0",
  flexible: "0+",
  request: { clusterId: t.string.nullable().default(null), id: t.int32, directoryId: t.uuid },
  response: OUTCOME
});
function describeQuorum(cluster, options = {}) {
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
  return askAnyBroker(cluster, DescribeQuorum, { topics }, options, (response) => {
    const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } = checked(
      checked(response).topics[0].partitions[0]
    );
    const memberOf = (replica) => ({
      id: replica.replicaId,
      directoryId: replica.replicaDirectoryId,
      listeners: response.nodes.find(({ nodeId }) => nodeId === replica.replicaId)?.listeners ?? [],
      logEndOffset: replica.logEndOffset,
      lastFetchTimeMs: replica.lastFetchTimestamp,
      lastCaughtUpTimeMs: replica.lastCaughtUpTimestamp
    });
    return {
      leaderId,
      leaderEpoch,
      highWatermark,
      voters: currentVoters.map(memberOf),
      observers: observers.map(memberOf)
    };
  });
}
async function addVoter(cluster, voter, options = {}) {
  const request = { ...voter, timeoutMs: cluster.settings.requestTimeoutMs };
  await askAnyBroker(cluster, AddRaftVoter, request, options, checked);
}
async function removeVoter(cluster, voter, options = {}) {
  await askAnyBroker(cluster, RemoveRaftVoter, voter, options, checked);
}

// common/protocol/apis/alter-client-quotas.ts
init_schema();
var AlterClientQuotas = defineApi({
  key: 49,
  name: "AlterClientQuotas",
  versions: "0-1",
  flexible: "1+",
  request: {
    entries: t.array({
      entity: t.array({
        entityType: t.string,
        entityName: t.string.nullable()
      }),
      ops: t.array({
        key: t.string,
        value: t.float64,
        remove: t.boolean
      })
    }),
    validateOnly: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    entries: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable(),
      entity: t.array({
        entityType: t.string,
        entityName: t.string.nullable()
      })
    })
  }
});

// common/protocol/apis/describe-client-quotas.ts
init_schema();
var DescribeClientQuotas = defineApi({
  key: 48,
  name: "DescribeClientQuotas",
  versions: "0-1",
  flexible: "1+",
  request: {
    components: t.array({
      entityType: t.string,
      matchType: t.int8,
      match: t.string.nullable()
    }),
    strict: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable(),
    entries: t.array({
      entity: t.array({
        entityType: t.string,
        entityName: t.string.nullable()
      }),
      values: t.array({
        key: t.string,
        value: t.float64
      })
    }).nullable()
  }
});

// client/admin/quotas.ts
var ANY_NAME = /* @__PURE__ */ Symbol("any name");
var MATCH_TYPES = { exact: 0, default: 1, any: 2 };
function describeQuotas(cluster, filter, options = {}) {
  const components = Object.entries(filter).map(
    ([entityType, name]) => typeof name === "string" ? { entityType, matchType: MATCH_TYPES.exact, match: name } : { entityType, matchType: name === null ? MATCH_TYPES.default : MATCH_TYPES.any, match: null }
  );
  const request = { components, strict: components.length > 0 };
  return askAnyBroker(
    cluster,
    DescribeClientQuotas,
    request,
    options,
    (response) => (checked(response).entries ?? []).map(({ entity, values }) => ({
      entity: Object.fromEntries(entity.map(({ entityType, entityName }) => [entityType, entityName])),
      values: Object.fromEntries(values.map(({ key, value }) => [key, value]))
    }))
  );
}
async function alterQuotas(cluster, entity, changes, options = {}) {
  const entry = {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: Object.entries(changes).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }))
  };
  const request = { entries: [entry], validateOnly: options.validateOnly ?? false };
  await askAnyBroker(cluster, AlterClientQuotas, request, options, ({ entries }) => entries.map(checked));
}

// common/protocol/apis/alter-partition-reassignments.ts
init_schema();
var AlterPartitionReassignments = defineApi({
  key: 45,
  name: "AlterPartitionReassignments",
  versions: "0-1",
  flexible: "0+",
  request: {
    timeoutMs: t.int32.default(6e4),
    allowReplicationFactorChange: t.boolean.default(true).versions("1+"),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        /** null cancels the reassignment in progress. */
        replicas: t.array(t.int32).nullable().default(null)
      })
    })
  },
  response: {
    throttleTimeMs: t.int32,
    allowReplicationFactorChange: t.boolean.default(true).versions("1+"),
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    responses: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null)
      })
    })
  }
});

// common/protocol/apis/list-partition-reassignments.ts
init_schema();
var ListPartitionReassignments = defineApi({
  key: 46,
  name: "ListPartitionReassignments",
  versions: "0-0",
  flexible: "0+",
  request: {
    timeoutMs: t.int32.default(6e4),
    /** null: all partitions of the cluster. */
    topics: t.array({ name: t.string, partitionIndexes: t.array(t.int32) }).nullable().default(null)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        replicas: t.array(t.int32),
        addingReplicas: t.array(t.int32),
        removingReplicas: t.array(t.int32)
      })
    })
  }
});

// client/admin/reassignments.ts
function listReassignments(cluster, options = {}) {
  const attempt = async () => {
    const request = { timeoutMs: cluster.settings.requestTimeoutMs, topics: null };
    const response = await (await cluster.controller()).request(ListPartitionReassignments, request);
    return checked(response).topics.flatMap(
      ({ name, partitions }) => partitions.map(({ partitionIndex, ...lists }) => ({
        topic: name,
        partition: partitionIndex,
        ...lists
      }))
    );
  };
  return cluster.retry("ListPartitionReassignments", attempt, options);
}
function alterReassignments(cluster, targets, options = {}) {
  const { keepReplicationFactor = false } = options;
  const request = {
    timeoutMs: cluster.settings.requestTimeoutMs,
    allowReplicationFactorChange: !keepReplicationFactor,
    topics: byTopic(targets, ({ partition, replicas: replicas2 }) => ({ partitionIndex: partition, replicas: replicas2 }))
  };
  const attempt = async () => {
    const controller = await cluster.controller();
    const response = await controller.request(AlterPartitionReassignments, request, {
      minVersion: keepReplicationFactor ? 1 : 0
    });
    return checked(response).responses.flatMap(
      ({ name, partitions }) => partitions.map((answer) => {
        const error = errorOf(answer);
        return { topic: name, partition: answer.partitionIndex, ...error && { error } };
      })
    );
  };
  return cluster.retry("AlterPartitionReassignments", attempt, options);
}

// common/protocol/apis/delete-records.ts
init_schema();
var DeleteRecords = defineApi({
  key: 21,
  name: "DeleteRecords",
  versions: "0-2",
  flexible: "2+",
  request: {
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        offset: t.int64
      })
    }),
    timeoutMs: t.int32
  },
  response: {
    throttleTimeMs: t.int32,
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        lowWatermark: t.int64,
        errorCode: t.int16
      })
    })
  }
});

// client/admin/records.ts
function deleteRecords(cluster, partitions, options = {}) {
  return askLeaders(cluster, "DeleteRecords", partitions, options, async (leader, own) => {
    const topics = byTopic(own, ({ partition, offset }) => ({ partitionIndex: partition, offset }));
    const timeoutMs = Math.ceil(cluster.settings.requestTimeoutMs / 2);
    return (await leader.request(DeleteRecords, { topics, timeoutMs })).topics;
  });
}

// common/protocol/apis/create-delegation-token.ts
init_schema();
var CreateDelegationToken = defineApi({
  key: 38,
  name: "CreateDelegationToken",
  versions: "1-3",
  flexible: "2+",
  request: {
    ownerPrincipalType: t.string.nullable().versions("3+").default(null),
    ownerPrincipalName: t.string.nullable().versions("3+").default(null),
    renewers: t.array({ principalType: t.string, principalName: t.string }),
    maxLifetimeMs: t.int64
  },
  response: {
    errorCode: t.int16,
    principalType: t.string,
    principalName: t.string,
    tokenRequesterPrincipalType: t.string.versions("3+"),
    tokenRequesterPrincipalName: t.string.versions("3+"),
    issueTimestampMs: t.int64,
    expiryTimestampMs: t.int64,
    maxTimestampMs: t.int64,
    tokenId: t.string,
    hmac: t.bytes,
    throttleTimeMs: t.int32
  }
});

// common/protocol/apis/describe-delegation-token.ts
init_schema();
var DescribeDelegationToken = defineApi({
  key: 41,
  name: "DescribeDelegationToken",
  versions: "1-3",
  flexible: "2+",
  request: {
    owners: t.array({ principalType: t.string, principalName: t.string }).nullable()
  },
  response: {
    errorCode: t.int16,
    tokens: t.array({
      principalType: t.string,
      principalName: t.string,
      tokenRequesterPrincipalType: t.string.versions("3+"),
      tokenRequesterPrincipalName: t.string.versions("3+"),
      issueTimestamp: t.int64,
      expiryTimestamp: t.int64,
      maxTimestamp: t.int64,
      tokenId: t.string,
      hmac: t.bytes,
      renewers: t.array({ principalType: t.string, principalName: t.string })
    }),
    throttleTimeMs: t.int32
  }
});

// common/protocol/apis/expire-delegation-token.ts
init_schema();
var ExpireDelegationToken = defineApi({
  key: 40,
  name: "ExpireDelegationToken",
  versions: "1-2",
  flexible: "2+",
  request: { hmac: t.bytes, expiryTimePeriodMs: t.int64 },
  response: { errorCode: t.int16, expiryTimestampMs: t.int64, throttleTimeMs: t.int32 }
});

// common/protocol/apis/renew-delegation-token.ts
init_schema();
var RenewDelegationToken = defineApi({
  key: 39,
  name: "RenewDelegationToken",
  versions: "1-2",
  flexible: "2+",
  request: { hmac: t.bytes, renewPeriodMs: t.int64 },
  response: { errorCode: t.int16, expiryTimestampMs: t.int64, throttleTimeMs: t.int32 }
});

// client/admin/tokens.ts
var FIRST_VERSION_WITH_OWNER = 3;
function createToken(cluster, { owner, renewers = [], maxLifetimeMs = -1 }, options = {}) {
  const named2 = owner === void 0 ? void 0 : toWire(owner);
  const request = {
    ownerPrincipalType: named2?.principalType ?? null,
    ownerPrincipalName: named2?.principalName ?? null,
    renewers: renewers.map(toWire),
    maxLifetimeMs
  };
  const minVersion = named2 ? FIRST_VERSION_WITH_OWNER : 0;
  return askAnyBroker(
    cluster,
    CreateDelegationToken,
    request,
    { ...options, minVersion },
    (response) => tokenOf({
      ...checked(response),
      renewers: request.renewers,
      issueTimestamp: response.issueTimestampMs,
      expiryTimestamp: response.expiryTimestampMs,
      maxTimestamp: response.maxTimestampMs
    })
  );
}
function describeTokens(cluster, owners, options = {}) {
  const request = { owners: owners?.map(toWire) ?? null };
  return askAnyBroker(
    cluster,
    DescribeDelegationToken,
    request,
    options,
    (response) => checked(response).tokens.map(tokenOf)
  );
}
function renewToken(cluster, hmac2, renewPeriodMs, options = {}) {
  return askAnyBroker(cluster, RenewDelegationToken, { hmac: hmac2, renewPeriodMs }, options, expiryOf);
}
function expireToken(cluster, hmac2, expiryTimePeriodMs, options = {}) {
  return askAnyBroker(cluster, ExpireDelegationToken, { hmac: hmac2, expiryTimePeriodMs }, options, expiryOf);
}
function expiryOf(response) {
  return checked(response).expiryTimestampMs;
}
function tokenOf(token) {
  const { tokenRequesterPrincipalType: principalType, tokenRequesterPrincipalName: principalName } = token;
  return {
    tokenId: token.tokenId,
    hmac: token.hmac,
    owner: fromWire(token),
    requester: fromWire(principalType === "" ? token : { principalType, principalName }),
    renewers: token.renewers.map(fromWire),
    issueTimeMs: token.issueTimestamp,
    expiryTimeMs: token.expiryTimestamp,
    maxTimeMs: token.maxTimestamp
  };
}
function toWire(principal) {
  const colon = principal.indexOf(":");
  if (colon < 0) throw new RangeError(`"${principal}" is not a valid principal. Write User:${principal}.`);
  return { principalType: principal.slice(0, colon), principalName: principal.slice(colon + 1) };
}
function fromWire({ principalType, principalName }) {
  return `${principalType}:${principalName}`;
}

// common/protocol/apis/create-partitions.ts
init_schema();
var CreatePartitions = defineApi({
  key: 37,
  name: "CreatePartitions",
  versions: "0-3",
  flexible: "2+",
  request: {
    topics: t.array({
      name: t.string,
      count: t.int32,
      assignments: t.array({ brokerIds: t.array(t.int32) }).nullable()
    }),
    timeoutMs: t.int32,
    validateOnly: t.boolean
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      name: t.string,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null)
    })
  }
});

// common/protocol/apis/create-topics.ts
init_schema();
var CreateTopics = defineApi({
  key: 19,
  name: "CreateTopics",
  versions: "2-7",
  flexible: "5+",
  request: {
    topics: t.array({
      name: t.string,
      numPartitions: t.int32,
      replicationFactor: t.int16,
      assignments: t.array({
        partitionIndex: t.int32,
        brokerIds: t.array(t.int32)
      }),
      configs: t.array({
        name: t.string,
        value: t.text.nullable()
      })
    }),
    timeoutMs: t.int32.default(6e4),
    validateOnly: t.boolean.default(false)
  },
  response: {
    throttleTimeMs: t.int32,
    topics: t.array({
      name: t.string,
      topicId: t.uuid.versions("7+"),
      errorCode: t.int16,
      errorMessage: t.string.nullable(),
      topicConfigErrorCode: t.int16.versions("5+").tagged(0),
      numPartitions: t.int32.versions("5+").default(-1),
      replicationFactor: t.int16.versions("5+").default(-1),
      configs: t.array({
        name: t.string,
        value: t.string.nullable(),
        readOnly: t.boolean,
        configSource: t.int8.default(-1),
        isSensitive: t.boolean
      }).nullable().versions("5+")
    })
  }
});

// common/protocol/apis/delete-topics.ts
init_schema();
var DeleteTopics = defineApi({
  key: 20,
  name: "DeleteTopics",
  versions: "1-6",
  flexible: "4+",
  request: {
    topics: t.array({
      name: t.string.nullable().default(null),
      topicId: t.uuid
    }).versions("6+"),
    topicNames: t.array(t.string).versions("0-5"),
    timeoutMs: t.int32
  },
  response: {
    throttleTimeMs: t.int32,
    responses: t.array({
      name: t.string.nullable("6+"),
      topicId: t.uuid.versions("6+"),
      errorCode: t.int16,
      errorMessage: t.string.nullable().versions("5+").default(null)
    })
  }
});

// client/admin/topic-changes.ts
init_errors();
init_schema();
var BROKERS_DEFAULT = -1;
var TOPIC_RULES = {
  owner: "createTopics",
  kinds: { name: "text", partitions: "own", replicationFactor: "own", assignment: "list", configs: "object" },
  foreign: [
    { names: /^topic$/, write: "name", harms: (_, { name }) => name === void 0 },
    { names: /^numpartitions$/, write: "partitions" },
    { names: /^replicas$/, write: "replicationFactor" },
    { names: /^configentries$/, write: "configs, such as { 'cleanup.policy': 'compact' }" }
  ]
};
async function createTopics(cluster, topics, { validateOnly = false } = {}) {
  if (typeof topics?.map !== "function")
    throw new TypeError("createTopics needs an array, such as [{ name: 'orders', partitions: 3 }].");
  for (const topic of topics) checkedOptions(TOPIC_RULES, topic, cluster.settings.onWarning);
  return askController(cluster, "CreateTopics", topics, async (controller, open, timeoutMs) => {
    const entries = open.map(({ name, partitions, replicationFactor, assignment = [], configs = {} }) => ({
      name,
      numPartitions: partitions ?? BROKERS_DEFAULT,
      replicationFactor: replicationFactor ?? BROKERS_DEFAULT,
      assignments: assignment.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
      configs: Object.entries(configs).map(([name2, value]) => ({ name: name2, value }))
    }));
    return (await controller.request(CreateTopics, { topics: entries, timeoutMs, validateOnly })).topics;
  });
}
function createPartitions(cluster, topics) {
  return askController(cluster, "CreatePartitions", topics, async (controller, open, timeoutMs) => {
    const entries = open.map(({ name, count, assignment }) => ({
      name,
      count,
      assignments: assignment?.map((brokerIds) => ({ brokerIds })) ?? null
    }));
    return (await controller.request(CreatePartitions, { topics: entries, timeoutMs, validateOnly: false })).results;
  });
}
function deleteTopics(cluster, names) {
  const topics = names.map((name) => ({ name }));
  return askController(cluster, "DeleteTopics", topics, async (controller, open, timeoutMs) => {
    const request = {
      topics: open.map(({ name }) => ({ name, topicId: ZERO_UUID })),
      topicNames: open.map(({ name }) => name),
      timeoutMs
    };
    return (await controller.request(DeleteTopics, request)).responses;
  });
}
async function askController(cluster, what, topics, ask) {
  if (topics.length === 0) return [];
  if (topics.some(({ name }) => typeof name !== "string"))
    throw new TypeError(`${what} needs the name of each topic as a string.`);
  const errors = /* @__PURE__ */ new Map();
  const open = () => topics.filter(({ name }) => !errors.has(name));
  const timeoutMs = Math.floor(cluster.settings.requestTimeoutMs * 0.9);
  await cluster.retry(what, async () => {
    for (const outcome of await ask(await cluster.controller(), open(), timeoutMs)) {
      const error = errorOf(outcome);
      if (error?.error !== "NOT_CONTROLLER") errors.set(outcome.name, error);
    }
    if (open().length > 0) throw new KafkaError("NOT_CONTROLLER");
  });
  return topics.map(({ name }) => ({ name, error: errors.get(name) }));
}

// common/protocol/apis/describe-topic-partitions.ts
init_schema();
var cursor = t.struct({ topicName: t.string, partitionIndex: t.int32 }).nullable().default(null);
var DescribeTopicPartitions = defineApi({
  key: 75,
  name: "DescribeTopicPartitions",
  versions: "0",
  flexible: "0+",
  request: {
    topics: t.array({ name: t.string }),
    responsePartitionLimit: t.int32.default(2e3),
    cursor
  },
  response: {
    throttleTimeMs: t.int32,
    topics: t.array({
      errorCode: t.int16,
      name: t.string.nullable(),
      topicId: t.uuid,
      isInternal: t.boolean.default(false),
      partitions: t.array({
        errorCode: t.int16,
        partitionIndex: t.int32,
        leaderId: t.int32,
        leaderEpoch: t.int32.default(-1),
        replicaNodes: t.array(t.int32),
        isrNodes: t.array(t.int32),
        eligibleLeaderReplicas: t.array(t.int32).nullable().default(null),
        lastKnownElr: t.array(t.int32).nullable().default(null),
        offlineReplicas: t.array(t.int32)
      }),
      topicAuthorizedOperations: t.int32.default(-2147483648)
    }),
    nextCursor: cursor
  }
});

// client/admin/topics.ts
init_errors();
async function listTopics(cluster) {
  const { topics } = await cluster.metadata(null);
  return topics.map(listingOf).sort((a, b) => a.name < b.name ? -1 : 1);
}
async function describeTopics(cluster, names, { pageSize = 2e3 } = {}) {
  if (names.length === 0) return [];
  const pages = await cluster.retry("DescribeTopicPartitions", async () => {
    try {
      return await readPages(cluster, names, pageSize);
    } catch (error) {
      if (!(error instanceof KafkaError && error.error === "UNSUPPORTED_VERSION")) throw error;
      return (await cluster.refresh(names)).topics;
    }
  });
  const byName = Map.groupBy(pages, ({ name }) => name);
  return names.map((name) => {
    const own = byName.get(name)?.map(checked);
    if (own === void 0) throw new KafkaError("UNKNOWN_TOPIC_OR_PARTITION");
    const partitions = own.flatMap((page) => page.partitions.map(partitionOf));
    return { ...listingOf(own[0]), partitions: partitions.sort((a, b) => a.partition - b.partition) };
  });
}
async function readPages(cluster, names, pageSize) {
  const pages = [];
  for (let cursor2 = null; ; ) {
    const from = cursor2?.topicName ?? "";
    const topics = names.filter((name) => name >= from).map((name) => ({ name }));
    const request = { topics, responsePartitionLimit: pageSize, cursor: cursor2 };
    const response = await cluster.requestAny(DescribeTopicPartitions, request);
    for (const page of response.topics) pages.push(page);
    if (response.nextCursor === null) return pages;
    if (response.topics.length === 0)
      throw new KafkaError("UNKNOWN_SERVER_ERROR", "The broker sent an empty page of topics.");
    cursor2 = response.nextCursor;
  }
}
function listingOf({ name, topicId, isInternal }) {
  return { name, topicId, isInternal };
}
function partitionOf(partition) {
  return {
    partition: partition.partitionIndex,
    leader: partition.leaderId < 0 ? null : partition.leaderId,
    leaderEpoch: partition.leaderEpoch,
    replicas: partition.replicaNodes,
    isr: partition.isrNodes,
    elr: partition.eligibleLeaderReplicas ?? null,
    lastKnownElr: partition.lastKnownElr ?? null
  };
}

// common/protocol/apis/describe-producers.ts
init_schema();
var DescribeProducers = defineApi({
  key: 61,
  name: "DescribeProducers",
  versions: "0",
  flexible: "0+",
  request: {
    topics: t.array({
      name: t.string,
      partitionIndexes: t.array(t.int32)
    })
  },
  response: {
    throttleTimeMs: t.int32,
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
        activeProducers: t.array({
          producerId: t.int64,
          producerEpoch: t.int32,
          lastSequence: t.int32.default(-1),
          lastTimestamp: t.int64.default(-1),
          coordinatorEpoch: t.int32,
          currentTxnStartOffset: t.int64.default(-1)
        })
      })
    })
  }
});

// common/protocol/apis/describe-transactions.ts
init_schema();
var DescribeTransactions = defineApi({
  key: 65,
  name: "DescribeTransactions",
  versions: "0",
  flexible: "0+",
  request: {
    transactionalIds: t.array(t.string)
  },
  response: {
    throttleTimeMs: t.int32,
    transactionStates: t.array({
      errorCode: t.int16,
      transactionalId: t.string,
      transactionState: t.string,
      transactionTimeoutMs: t.int32,
      transactionStartTimeMs: t.int64,
      producerId: t.int64,
      producerEpoch: t.int16,
      topics: t.array({
        topic: t.string,
        partitions: t.array(t.int32)
      })
    })
  }
});

// common/protocol/apis/list-transactions.ts
init_schema();
var ListTransactions = defineApi({
  key: 66,
  name: "ListTransactions",
  versions: "0-2",
  flexible: "0+",
  request: {
    stateFilters: t.array(t.string),
    producerIdFilters: t.array(t.int64),
    durationFilter: t.int64.versions("1+").default(-1),
    transactionalIdPattern: t.string.nullable().versions("2+").default(null)
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    unknownStateFilters: t.array(t.string),
    transactionStates: t.array({
      transactionalId: t.string,
      producerId: t.int64,
      transactionState: t.string
    })
  }
});

// common/protocol/apis/write-txn-markers.ts
init_schema();
var WriteTxnMarkers = defineApi({
  key: 27,
  name: "WriteTxnMarkers",
  versions: "1-2",
  flexible: "1+",
  request: {
    markers: t.array({
      producerId: t.int64,
      producerEpoch: t.int16,
      transactionResult: t.boolean,
      topics: t.array({
        name: t.string,
        partitionIndexes: t.array(t.int32)
      }),
      coordinatorEpoch: t.int32,
      transactionVersion: t.int8.versions("2+")
    })
  },
  response: {
    markers: t.array({
      producerId: t.int64,
      topics: t.array({
        name: t.string,
        partitions: t.array({
          partitionIndex: t.int32,
          errorCode: t.int16
        })
      })
    })
  }
});

// client/admin/transactions.ts
init_errors();
function listTransactions(cluster, { producerIds = [], olderThanMs = -1, pattern } = {}, options = {}) {
  const request = {
    stateFilters: [],
    producerIdFilters: producerIds,
    durationFilter: olderThanMs,
    transactionalIdPattern: pattern || null
  };
  const minVersion = pattern ? 2 : Number(olderThanMs >= 0);
  return askAllBrokers(cluster, "ListTransactions", options, async (broker, coordinatorId) => {
    const { transactionStates } = checked(await broker.request(ListTransactions, request, { minVersion }));
    return transactionStates.map(({ transactionalId, producerId, transactionState }) => ({
      transactionalId,
      coordinatorId,
      producerId,
      state: transactionState
    }));
  });
}
function describeTransaction(cluster, transactionalId, options = {}) {
  const key = ["transaction", transactionalId];
  return askCoordinator2(cluster, "DescribeTransactions", key, options, async (coordinator) => {
    const response = await coordinator.request(DescribeTransactions, { transactionalIds: [transactionalId] });
    const found = checked(response.transactionStates[0]);
    return {
      transactionalId,
      coordinatorId: await nodeIdOf(cluster, coordinator),
      producerId: found.producerId,
      producerEpoch: found.producerEpoch,
      state: found.transactionState,
      timeoutMs: found.transactionTimeoutMs,
      startTimeMs: found.transactionStartTimeMs < 0 ? null : found.transactionStartTimeMs,
      partitions: found.topics.flatMap(
        ({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))
      )
    };
  });
}
async function describeProducers(cluster, partitions, { nodeId, ...options } = {}) {
  const ask = async (broker, own) => {
    const topics = byTopic(own, ({ partition }) => partition);
    const request = { topics: topics.map(({ name, partitions: partitions2 }) => ({ name, partitionIndexes: partitions2 })) };
    return (await broker.request(DescribeProducers, request)).topics;
  };
  const askOne = async (nodeId2) => (await ask(await cluster.broker(nodeId2), partitions)).flatMap(
    ({ name, partitions: partitions2 }) => partitions2.map((answer) => ({
      topic: name,
      partition: answer.partitionIndex,
      ...answer,
      error: errorOf(answer)
    }))
  );
  const results = nodeId === void 0 ? await askLeaders(cluster, "DescribeProducers", partitions, options, ask) : await cluster.retry("DescribeProducers", () => askOne(nodeId), options);
  return results.map((result) => {
    const { topic, partition } = result;
    if (result.error !== void 0) return { topic, partition, error: result.error };
    const producers = result.activeProducers.map(({ currentTxnStartOffset, ...producer }) => ({
      ...producer,
      transactionStartOffset: currentTxnStartOffset < 0 ? null : currentTxnStartOffset
    }));
    return { topic, partition, producers };
  });
}
async function findHangingTransactions(cluster, partitions, idleMs, options = {}) {
  const idle = (await describeProducers(cluster, partitions, options)).flatMap((result) => {
    const { topic, partition } = result;
    if (result.error !== void 0) throw result.error;
    return result.producers.filter((one) => one.transactionStartOffset !== null && Date.now() - one.lastTimestamp > idleMs).map((producer) => ({ topic, partition, ...producer }));
  });
  if (idle.length === 0) return [];
  const producerIds = [...new Set(idle.map(({ producerId }) => producerId))];
  const listed2 = await listTransactions(cluster, { producerIds }, options);
  const coordinated = await forEachKey(listed2, async ({ transactionalId, producerId }) => {
    try {
      const { partitions: partitions2 } = await describeTransaction(cluster, transactionalId, options);
      return partitions2.map((partition) => `${producerId} ${partitionName(partition)}`);
    } catch (error) {
      if (error instanceof KafkaError && error.error === "TRANSACTIONAL_ID_NOT_FOUND") return [];
      throw error;
    }
  });
  const known = new Set(coordinated.flat());
  return idle.filter((open) => !known.has(`${open.producerId} ${partitionName(open)}`));
}
async function abortTransaction(cluster, open, options = {}) {
  const marker = {
    producerId: open.producerId,
    producerEpoch: open.producerEpoch,
    coordinatorEpoch: Math.max(open.coordinatorEpoch, 0),
    transactionResult: false,
    topics: [{ name: open.topic, partitionIndexes: [open.partition] }]
  };
  const [result] = await askLeaders(cluster, "WriteTxnMarkers", [open], options, async (leader) => {
    return (await leader.request(WriteTxnMarkers, { markers: [marker] })).markers[0].topics;
  });
  if (result.error !== void 0) throw result.error;
}
function fenceProducer(cluster, transactionalId, options = {}) {
  const request = { transactionalId, transactionTimeoutMs: cluster.settings.requestTimeoutMs };
  const key = ["transaction", transactionalId];
  return askCoordinator2(cluster, "InitProducerId", key, options, async (coordinator) => {
    checked(await coordinator.request(InitProducerId, request));
  });
}

// client/admin/users.ts
var import_node_crypto5 = __toESM(require_node_crypto(), 1);

// common/protocol/apis/alter-user-scram-credentials.ts
init_schema();
var AlterUserScramCredentials = defineApi({
  key: 51,
  name: "AlterUserScramCredentials",
  versions: "0",
  flexible: "0+",
  request: {
    deletions: t.array({ name: t.string, mechanism: t.int8 }),
    upsertions: t.array({
      name: t.string,
      mechanism: t.int8,
      iterations: t.int32,
      salt: t.bytes,
      saltedPassword: t.bytes,
      /** The password is new, so the tokens that the former one could create end. */
      revokesTokens: t.boolean.default(false).tagged(1e3)
    })
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      user: t.string,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null)
    })
  }
});

// common/protocol/apis/describe-user-scram-credentials.ts
init_schema();
var DescribeUserScramCredentials = defineApi({
  key: 50,
  name: "DescribeUserScramCredentials",
  versions: "0",
  flexible: "0+",
  request: {
    users: t.array({ name: t.string }).nullable()
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    results: t.array({
      user: t.string,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      credentialInfos: t.array({ mechanism: t.int8, iterations: t.int32 })
    })
  }
});

// client/admin/users.ts
init_errors();
init_scram();
var MECHANISMS3 = Object.keys(SCRAM_MECHANISMS);
var SALT_BYTES = 24;
async function salted(mechanism, password, iterations = MIN_ITERATIONS) {
  const salt = (0, import_node_crypto5.randomBytes)(SALT_BYTES);
  const saltedPassword = await saltPassword(mechanism, password, salt, iterations);
  return { mechanism, iterations, salt, saltedPassword };
}
async function describeUsers(cluster, names, options = {}) {
  if (names?.length === 0) return [];
  const users = names && [...new Set(names)].map((name) => ({ name }));
  return askAnyBroker(
    cluster,
    DescribeUserScramCredentials,
    { users },
    options,
    (response) => checked(response).results.filter(({ errorCode: errorCode2 }) => errorName(errorCode2) !== "RESOURCE_NOT_FOUND").map((result) => ({
      name: result.user,
      credentials: checked(result).credentialInfos.flatMap(
        ({ mechanism: code, iterations }) => MECHANISMS3.filter((one) => SCRAM_MECHANISMS[one].code === code).map((mechanism) => ({
          mechanism,
          iterations
        }))
      )
    }))
  );
}
async function alterPasswords(cluster, name, changes, options = {}) {
  for (const change of changes) {
    const entry = {
      name,
      mechanism: SCRAM_MECHANISMS["set" in change ? change.set.mechanism : change.remove].code
    };
    const request = "set" in change ? {
      deletions: [],
      upsertions: [{ ...change.set, ...entry, revokesTokens: change.revokesTokens ?? false }]
    } : { deletions: [entry], upsertions: [] };
    await askAnyBroker(
      cluster,
      AlterUserScramCredentials,
      request,
      options,
      ({ results }) => results.map(checked)
    );
  }
}

// client/api.ts
init_scram();

// <stdin>
init_errors();
// Annotate the CommonJS export names for ESM import in node:
0 && (module.exports = {
  ANY_NAME,
  ClientProperties,
  ClosedError,
  Cluster,
  CommitFailedError,
  ConfigError,
  Consumer,
  EARLIEST,
  EARLIEST_LOCAL,
  EARLIEST_PENDING_UPLOAD,
  KafkaError,
  LATEST,
  LATEST_TIERED,
  MAX_ITERATIONS,
  MAX_TIMESTAMP,
  MECHANISMS,
  MIN_ITERATIONS,
  NoPositionError,
  Producer,
  RESOURCE_TYPES,
  Reject,
  Retry,
  STOP_TIMEOUT_MS,
  ShareConsumer,
  TlsError,
  abortTransaction,
  addVoter,
  alterConfigs,
  alterGroupOffsets,
  alterPasswords,
  alterQuotas,
  alterReassignments,
  alterReplicaLogDirs,
  alterShareGroupOffsets,
  brokerWithId,
  clusterOptionsOf,
  consumerOptionsOf,
  cooperativeStickyAssignor,
  createAcls,
  createPartitions,
  createToken,
  createTopics,
  deleteAcls,
  deleteGroup,
  deleteGroupOffsets,
  deleteRecords,
  deleteShareGroupOffsets,
  deleteTopics,
  describeAcls,
  describeClients,
  describeCluster,
  describeConfigs,
  describeFeatures,
  describeGroup,
  describeLogDirs,
  describeProducers,
  describeQuorum,
  describeQuotas,
  describeShareGroup,
  describeTokens,
  describeTopics,
  describeTransaction,
  describeUsers,
  describeVersions,
  electLeaders,
  expireToken,
  fenceProducer,
  filterOf,
  findHangingTransactions,
  isConsumerGroup,
  listConfigResources,
  listGroupOffsets,
  listGroups,
  listOffsets,
  listReassignments,
  listShareGroupOffsets,
  listTopics,
  listTransactions,
  partitionOfKey,
  producerOptionsOf,
  rangeAssignor,
  readClientProperties,
  removeGroupMembers,
  removeVoter,
  renewToken,
  roundRobin,
  roundRobinAssignor,
  salted,
  shareConsumerOptionsOf,
  shortened,
  transform,
  unregisterBroker,
  updateFeatures,
  withStop
});
/*! Bundled license information:

@exodus/bytes/fallback/encoding.js:
  (*! MIT License
  
  Copyright (c) 2024-2025 Exodus Movement
  
  Permission is hereby granted, free of charge, to any person obtaining a copy
  of this software and associated documentation files (the "Software"), to deal
  in the Software without restriction, including without limitation the rights
  to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
  copies of the Software, and to permit persons to whom the Software is
  furnished to do so, subject to the following conditions:
  
  The above copyright notice and this permission notice shall be included in all
  copies or substantial portions of the Software.
  
  THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
  IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
  FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
  AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
  LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
  OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
  SOFTWARE.
   *)
*/
module.exports = Object.assign({}, module.exports);
