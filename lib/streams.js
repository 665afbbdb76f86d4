// npm run generate writes this file from streams/api.ts.
"use strict";
if (parseInt(process.versions.node) < 26)
  throw new Error(`brokerkit/streams needs Node 26 or newer, and this is Node ${process.versions.node}.`);
var libraryFile = typeof __filename === "string" ? __filename : process.argv[1];
"use strict";
var __create = Object.create;
var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __getProtoOf = Object.getPrototypeOf;
var __hasOwnProp = Object.prototype.hasOwnProperty;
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

// builtin:node:buffer
var require_node_buffer = __commonJS({
  "builtin:node:buffer"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:buffer");
  }
});

// builtin:node:util
var require_node_util = __commonJS({
  "builtin:node:util"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:util");
  }
});

// builtin:node:crypto
var require_node_crypto = __commonJS({
  "builtin:node:crypto"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:crypto");
  }
});

// builtin:node:sqlite
var require_node_sqlite = __commonJS({
  "builtin:node:sqlite"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:sqlite");
  }
});

// builtin:node:timers/promises
var require_promises = __commonJS({
  "builtin:node:timers/promises"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:timers/promises");
  }
});

// builtin:node:os
var require_node_os = __commonJS({
  "builtin:node:os"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:os");
  }
});

// builtin:node:net
var require_node_net = __commonJS({
  "builtin:node:net"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:net");
  }
});

// builtin:node:events
var require_node_events = __commonJS({
  "builtin:node:events"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:events");
  }
});

// builtin:node:fs
var require_node_fs = __commonJS({
  "builtin:node:fs"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:fs");
  }
});

// builtin:node:tls
var require_node_tls = __commonJS({
  "builtin:node:tls"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:tls");
  }
});

// builtin:node:path
var require_node_path = __commonJS({
  "builtin:node:path"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:path");
  }
});

// builtin:node:process
var require_node_process = __commonJS({
  "builtin:node:process"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:process");
  }
});

// builtin:node:async_hooks
var require_node_async_hooks = __commonJS({
  "builtin:node:async_hooks"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:async_hooks");
  }
});

// builtin:node:v8
var require_node_v8 = __commonJS({
  "builtin:node:v8"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:v8");
  }
});

// streams/api.ts
var api_exports = {};
__export(api_exports, {
  KafkaStreams: () => KafkaStreams,
  StoreUnavailableError: () => StoreUnavailableError,
  StreamsBuilder: () => StreamsBuilder,
  StreamsError: () => StreamsError,
  TestDriver: () => TestDriver,
  bytes: () => bytes,
  captured: () => captured,
  double: () => double,
  int: () => int,
  json: () => json,
  keyValueStore: () => keyValueStore,
  long: () => long,
  sessionStore: () => sessionStore,
  sessionWindowed: () => sessionWindowed,
  text: () => text,
  timeWindowed: () => timeWindowed,
  timerStore: () => timerStore,
  windowStore: () => windowStore
});
module.exports = __toCommonJS(api_exports);

// streams/serdes.ts
var import_node_buffer2 = __toESM(require_node_buffer(), 1);
var import_node_util2 = __toESM(require_node_util(), 1);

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

// common/serde-schemas.ts
var DROPPED = /* @__PURE__ */ Symbol.for("brokerkit.dropped");

// streams/duration.ts
var import_node_util = __toESM(require_node_util(), 1);

// common/units.ts
var UNIT_MS = {
  ms: 1,
  s: 1e3,
  m: 6e4,
  min: 6e4,
  h: 36e5,
  d: 864e5
};
var PART = /(\d+(?:\.\d+)?) ?(ms|min|[smhd]) ?/gy;
function durationOf(text2) {
  if (typeof text2 !== "string" || text2 === "" || text2.replace(PART, "") !== "") return void 0;
  return whole(
    [...text2.matchAll(PART)].reduce((sum2, [, amount, unit]) => sum2 + Number(amount) * UNIT_MS[unit], 0)
  );
}
function whole(value) {
  return Number.isSafeInteger(Math.round(value)) ? Math.round(value) : void 0;
}

// streams/duration.ts
function msOf(duration, what, minMs = 0) {
  const ms = typeof duration === "number" ? duration : durationOf(duration) ?? Number.NaN;
  if (Number.isSafeInteger(ms) && ms >= minMs) return ms;
  throw new RangeError(
    `${what} is ${(0, import_node_util.inspect)(duration)}. It must be at least ${minMs} ms: a whole number of milliseconds, or a string such as '500ms', '10s', '5m', '1h' or '7d'.`
  );
}

// streams/packed.ts
var import_node_buffer = __toESM(require_node_buffer(), 1);
var SHORT = 13;
var CODES = Array.from({ length: SHORT }, (_, length) => Array.from({ length }, () => 0));
function pack(bytes2) {
  if (typeof bytes2 === "string") return isShortAscii(bytes2) ? bytes2 : import_node_buffer.Buffer.from(bytes2).toString("latin1");
  return shortAsciiOf(bytes2) ?? import_node_buffer.Buffer.prototype.latin1Slice.call(bytes2, 0, bytes2.length);
}
function unpack(packed) {
  if (packed.length >= SHORT) return import_node_buffer.Buffer.from(packed, "latin1");
  const bytes2 = import_node_buffer.Buffer.allocUnsafe(packed.length);
  for (let at = 0; at < packed.length; at++) bytes2[at] = packed.charCodeAt(at);
  return bytes2;
}
function shortAsciiOf(bytes2) {
  if (bytes2.length >= SHORT) return void 0;
  const codes = CODES[bytes2.length];
  for (let at = 0; at < codes.length; at++) if ((codes[at] = bytes2[at]) > 127) return void 0;
  return String.fromCharCode(...codes);
}
function isShortAscii(text2) {
  if (text2.length >= SHORT) return false;
  for (let at = 0; at < text2.length; at++) if (text2.charCodeAt(at) > 127) return false;
  return true;
}

// streams/serdes.ts
function shown(value) {
  return (0, import_node_util2.inspect)(value, { depth: 1, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity });
}
function refuse(serde, wanted, value) {
  throw new TypeError(`The serde ${serde} needs ${wanted}, but got ${shown(value)}.`);
}
function utf8Of(given, serde) {
  const short = shortAsciiOf(given);
  if (short !== void 0) return short;
  const decoded2 = given.toString();
  return decoded2.includes("\uFFFD") && !(0, import_node_buffer2.isUtf8)(given) ? refuse(serde, "UTF-8", given) : decoded2;
}
function sized(given, length, serde) {
  return given.length === length ? given : refuse(serde, `${length} bytes`, given);
}
var text = {
  encode: (value) => typeof value === "string" ? value : refuse("text", "a string", value),
  decode: (given) => utf8Of(given, "text")
};
var bytes = {
  encode: (value) => import_node_util2.types.isUint8Array(value) ? value : refuse("bytes", "a Buffer", value),
  decode: (given) => import_node_buffer2.Buffer.from(given)
};
var SAFE_INTEGER = "a whole number between -(2^53 - 1) and 2^53 - 1";
var long = {
  encode(value) {
    if (!Number.isSafeInteger(value)) refuse("long", SAFE_INTEGER, value);
    const encoded = import_node_buffer2.Buffer.allocUnsafe(8);
    encoded.writeInt32BE(Math.floor(value / 2 ** 32));
    encoded.writeUInt32BE(value >>> 0, 4);
    return encoded;
  },
  decode(given) {
    const value = sized(given, 8, "long").readInt32BE() * 2 ** 32 + given.readUInt32BE(4);
    return Number.isSafeInteger(value) ? value : refuse("long", SAFE_INTEGER, given.readBigInt64BE());
  }
};
var int = {
  encode(value) {
    if (typeof value !== "number" || (value | 0) !== value) refuse("int", "a whole number of 32 bits", value);
    const encoded = import_node_buffer2.Buffer.allocUnsafe(4);
    encoded.writeInt32BE(value);
    return encoded;
  },
  decode: (given) => sized(given, 4, "int").readInt32BE()
};
var double = {
  encode(value) {
    if (typeof value !== "number") refuse("double", "a number", value);
    const encoded = import_node_buffer2.Buffer.allocUnsafe(8);
    encoded.writeDoubleBE(value);
    return encoded;
  },
  decode: (given) => sized(given, 8, "double").readDoubleBE()
};
var hasWarned = false;
function checkJson(value, mustReturn, takesBigints = false) {
  if (takesBigints && typeof value === "bigint" && !(mustReturn && Number.isSafeInteger(Number(value))))
    return;
  if (value === null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value))
    return;
  if (Array.isArray(value)) {
    for (const item of value) checkJson(item, mustReturn, takesBigints);
    return;
  }
  if (!mustReturn && typeof value === "object" && "toJSON" in value) return;
  const isObject = Object.prototype.toString.call(value) === "[object Object]";
  if (!isObject || mustReturn && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) !== null)
    throw new TypeError(
      `JSON cannot keep ${shown(value)}. Use plain objects, arrays and finite numbers, or give this step ${typeof value === "bigint" && !takesBigints ? "the serde json({ largeNumbers: 'bigint' })" : "your own serde"}.`
    );
  if (mustReturn && !hasWarned && Object.getPrototypeOf(value) === null) {
    hasWarned = true;
    warnByDefault(
      `An object without a prototype comes back from a store or topic as a plain object: ${shown(value)}. A key such as "constructor" then seems to exist. Test keys with Object.hasOwn, and store a plain object.`
    );
  }
  for (const field of Object.values(value))
    if (field !== void 0) checkJson(field, mustReturn, takesBigints);
}
function sortFields(_name, value) {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => a < b ? -1 : 1));
}
function writeLarge(_name, value) {
  if (typeof value === "bigint") return JSON.rawJSON(String(value));
  return Number.isInteger(value) && !Number.isSafeInteger(value) ? JSON.rawJSON(value.toExponential()) : value;
}
function jsonOf(value, isKey, mustReturn = false, takesBigints = false) {
  let written;
  try {
    written = takesBigints ? JSON.stringify(value, writeLarge) : JSON.stringify(value);
  } catch {
    written = JSON.stringify(value, writeLarge);
  }
  checkJson(value, mustReturn, takesBigints);
  if (!isKey || typeof value !== "object") return written;
  return JSON.stringify(
    value,
    takesBigints ? (name, field) => writeLarge(name, sortFields(name, field)) : sortFields
  );
}
var MAYBE_LARGE = /(?:^|[\s:,[])-?(?:[\d.]{16}|[\d.]+e[+-]?\d{3})/i;
function exactNumber(value, source, wantsBigints) {
  const isWhole = /^-?\d+$/.test(source);
  if (isWhole && wantsBigints && !Number.isSafeInteger(value)) return BigInt(source);
  const digitsOf = (number) => number.replace(/e.*|\D/gi, "").replace(/^0+|0+$/g, "");
  const digits = digitsOf(source);
  const isSame = digits === digitsOf(String(value)) || !isWhole && digits.length <= 100 && digits === digitsOf(value.toPrecision(digits.length));
  return isSame ? value : void 0;
}
function refuseNumber(value, source) {
  const isWhole = /^-?\d+$/.test(source);
  throw new RangeError(
    `JavaScript would change the number ${source.slice(0, 60)} to ${value}. ${isWhole ? "To keep it, use json({ largeNumbers: 'bigint' })" : "To keep it, use your own serde"}. To accept the change, use json({ largeNumbers: 'round' }).`
  );
}
function parseJson(given, largeNumbers = "round") {
  const written = utf8Of(given, "json");
  try {
    if (largeNumbers === "round" || !MAYBE_LARGE.test(written)) return JSON.parse(written);
    return JSON.parse(
      written,
      (_name, value, { source }) => typeof value === "number" ? exactNumber(value, source, largeNumbers === "bigint") ?? refuseNumber(value, source) : value
    );
  } catch (error) {
    if (error instanceof RangeError) throw error;
    return refuse("json", "JSON", written);
  }
}
var exactText = {
  ...text,
  encode: (value) => typeof value !== "string" || value.isWellFormed() ? text.encode(value) : refuse("text", "whole characters, as toWellFormed() gives them", value)
};
var stateForms = /* @__PURE__ */ new WeakMap();
function forState(serde) {
  if (serde === text) return exactText;
  if (serde instanceof WindowedSerde && stateForms.has(serde.inner))
    return new WindowedSerde(forState(serde.inner), serde.sizeMs);
  return stateForms.get(serde) ?? serde;
}
var keyForms = /* @__PURE__ */ new WeakMap();
function withKeyForm(formOf) {
  const serde = formOf(false);
  keyForms.set(serde, formOf(true));
  return serde;
}
function forKeys(serde) {
  if (serde.schemas !== void 0 && !(serde instanceof WindowedSerde) && !keyForms.has(serde)) {
    const sorting = { ...around(serde), encode: (key) => serde.encode(withSortedFields(key)) };
    keyForms.set(serde, sorting).set(sorting, sorting);
  }
  return keyForms.get(serde) ?? serde;
}
function withSortedFields(value) {
  if (Array.isArray(value)) return value.map(withSortedFields);
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  if (typeof value.toJSON === "function") return value;
  const fields = Object.entries(sortFields("", value));
  return Object.fromEntries(fields.map(([name, field]) => [name, withSortedFields(field)]));
}
function around(serde) {
  return {
    encode: (value) => serde.encode(value),
    decode: (given) => serde.decode(given),
    schemas: serde.schemas
  };
}
function json(first, second) {
  const hasOnlyOptions = typeof first === "object" && "largeNumbers" in Object(first);
  const check = hasOnlyOptions ? void 0 : first;
  const { largeNumbers = "refuse" } = (hasOnlyOptions ? first : second) ?? {};
  if (check !== void 0 && (typeof check !== "function" || import_node_util2.types.isAsyncFunction(check)))
    refuse("json", "a synchronous function as its check", check);
  if (!["refuse", "bigint", "round"].includes(largeNumbers))
    refuse("json", "'refuse', 'bigint' or 'round' as largeNumbers", largeNumbers);
  function decode2(given) {
    const value = parseJson(given, largeNumbers);
    const result = check === void 0 || check(value);
    if (result === true) return value;
    if (result === false || result === null && value !== null)
      refuse("json", "a value that passes its check", value);
    if (typeof result === typeof value && !import_node_util2.types.isPromise(result)) return result;
    return refuse("json", "true, false or the value from its check", result);
  }
  return withKeyForm((isKey) => {
    const write2 = (value, mustReturn) => jsonOf(value, isKey, mustReturn, largeNumbers === "bigint");
    const serde = { encode: (value) => write2(value, false), decode: decode2 };
    const inner = jsonInState(write2, (given) => parseJson(given, largeNumbers), check);
    stateForms.set(
      serde,
      isKey ? inner : {
        encode: (value) => inner.encode(value) + tabOf(value),
        decode: (given) => withDropped(inner.decode(given.at(-1) === TAB ? given.subarray(0, -1) : given), given)
      }
    );
    return serde;
  });
}
function jsonInState(write2, parse2, check) {
  function decode2(given) {
    try {
      const revived = check?.(parse2(given));
      if (typeof revived === "object" && write2(revived, false) === given.toString()) return revived;
    } catch {
    }
    return parse2(given);
  }
  function encode2(value) {
    try {
      return write2(value, true);
    } catch (error) {
      const written = write2(value, false);
      if ((0, import_node_util2.isDeepStrictEqual)(decode2(import_node_buffer2.Buffer.from(written)), value)) return written;
      throw error;
    }
  }
  return { encode: encode2, decode: decode2 };
}
var TAB = 9;
function tabOf(value) {
  return typeof value === "object" && value !== null && DROPPED in value ? "	" : "";
}
function withDropped(value, given) {
  return given.at(-1) === TAB && typeof value === "object" && value !== null ? Object.assign(value, { [DROPPED]: true }) : value;
}
var JSON_MARK = 255;
function markedJson(write2, largeNumbers) {
  return {
    encode(value) {
      if (typeof value === "string" && value.isWellFormed()) return value;
      const encoded = import_node_buffer2.Buffer.from(` ${write2(value)}`);
      encoded[0] = JSON_MARK;
      return encoded;
    },
    decode: (given) => given[0] === JSON_MARK ? withDropped(parseJson(given.subarray(1), largeNumbers), given) : utf8Of(given, "text")
  };
}
var internal = withKeyForm(
  (isKey) => markedJson((value) => jsonOf(value, isKey, true) + (isKey ? "" : tabOf(value)), "round")
);
var capturedKey = markedJson((key) => jsonOf(key, true, false, true), "bigint");
function withoutMark(given) {
  try {
    return given[0] === JSON_MARK && internal.decode(given) !== void 0 ? given.subarray(1) : given;
  } catch {
    return given;
  }
}
var internalKey = forKeys(internal);
var textOrJson = withKeyForm((isKey) => ({
  encode: (value) => typeof value === "string" || import_node_util2.types.isUint8Array(value) ? value : jsonOf(value, isKey),
  decode(given) {
    if (!(0, import_node_buffer2.isUtf8)(given)) return import_node_buffer2.Buffer.from(given);
    const written = given.toString();
    try {
      const value = JSON.parse(written);
      return typeof value === "string" || value === null ? written : value;
    } catch {
      return written;
    }
  }
}));
var capturedKeyInOutput = {
  ...textOrJson,
  encode: (key) => typeof key === "string" ? key : jsonOf(key, true, false, true)
};
var WindowedSerde = class {
  inner;
  /** Sessions have no size. */
  sizeMs;
  schemas;
  constructor(inner, sizeMs) {
    if (!isSerde(inner)) refuse("of windows", "the serde of the key", inner);
    this.inner = forKeys(inner);
    this.sizeMs = sizeMs;
    this.schemas = inner.schemas;
  }
  encode(window) {
    const { key, start: start2, end } = window;
    const times2 = this.sizeMs === void 0 ? [end, start2] : [start2];
    if (key === void 0 || key === null || !times2.every(Number.isSafeInteger))
      refuse("of windows", "{ key, start, end }", window);
    return import_node_buffer2.Buffer.concat(
      [this.inner.encode(key), ...times2.map((time) => long.encode(time))].map((part) => import_node_buffer2.Buffer.from(part))
    );
  }
  decode(given) {
    const keyLength = given.length - (this.sizeMs === void 0 ? 16 : 8);
    if (keyLength < 0) refuse("of windows", "a key with the times of its window", given);
    const start2 = long.decode(given.subarray(-8));
    const end = this.sizeMs === void 0 ? long.decode(given.subarray(-16, -8)) : start2 + this.sizeMs;
    return { key: this.inner.decode(given.subarray(0, keyLength)), start: start2, end };
  }
};
function timeWindowed(key, size) {
  return new WindowedSerde(key, msOf(size, "The window's size", 1));
}
function sessionWindowed(key) {
  return new WindowedSerde(key, void 0);
}
function isSerde(given) {
  const { encode: encode2, decode: decode2 } = Object(given);
  return typeof encode2 === "function" && typeof decode2 === "function";
}
function forOutput(serde) {
  if (serde instanceof WindowedSerde) return new WindowedSerde(forOutput(serde.inner), serde.sizeMs);
  if (serde === capturedKey) return capturedKeyInOutput;
  if (serde === internalKey) return forKeys(textOrJson);
  return serde === internal ? textOrJson : serde;
}
function withoutWindow(inner) {
  return { encode: (window) => inner.encode(window.key) };
}
function placementOf(key) {
  return key instanceof WindowedSerde ? withoutWindow(key.inner) : key;
}
function windowSizeOf(key) {
  return key instanceof WindowedSerde && key.sizeMs || 0;
}
var FORMATS = ["unknown", "text", "json", "long", "int", "double"];
function formatOf(serde) {
  if (stateForms.has(serde)) return "json";
  if (serde === internal || serde === internalKey) return "text";
  return Object.entries({ text, long, int, double }).find(([, one]) => one === serde)?.[0] ?? "unknown";
}

// common/change-headers.ts
var REPEATED = "__brokerkit.repeated";
var OLDER_VALUES = "__brokerkit.older.values";
var SHARED_KEY = "__brokerkit.shared.key";
var CASELESS_KEY = "__brokerkit.caseless.key";
var TRUNCATED = "__brokerkit.truncated";
var TRUNCATION = "__brokerkit.truncation";
var SUPERSEDED = "__brokerkit.superseded";
function truncationOf(headers, name = TRUNCATION) {
  const header = headers.find(({ key }) => key === name);
  return header && String(header.value);
}

// streams/key-sample.ts
var MAX_KEYS = 1e3;
function columnsOfKey(key) {
  return typeof key === "object" && key !== null ? Object.entries(key) : [["", key]];
}
function withColumns(key, change) {
  if (typeof key !== "object" || key === null) return change(key, "");
  const changed = Object.entries(key).flatMap(([column, value]) => {
    const next = change(value, column);
    return Object.is(next, value) ? [] : [[column, next]];
  });
  return changed.length === 0 ? key : { ...key, ...Object.fromEntries(changed) };
}
function widthOf(text2) {
  return text2.length - (text2.match(/[\ud800-\udbff]/g)?.length ?? 0);
}
function withoutPadding(text2) {
  let end = text2.length;
  while (text2[end - 1] === " ") end -= 1;
  return text2.slice(0, end);
}
function outlineOf(key) {
  return columnsOfKey(key).map(([column, value]) => {
    const text2 = typeof value === "object" ? "" : withoutPadding(`${value}`);
    return `${column}\0${/^-?\d+\.\d+$/.test(text2) ? text2.replace(/\.0+$|(?<=[1-9])0+$/, "") : text2}`;
  }).sort().join("\0").toLowerCase();
}
var KeySample = class {
  /** Undefined for a column that has had different widths. */
  #widths = /* @__PURE__ */ new Map();
  #byOutline = /* @__PURE__ */ new Map();
  #caseless = /* @__PURE__ */ new Set();
  #lastHeader = "[]";
  ignoresCase(column) {
    return column === "" ? this.#caseless.size > 0 : this.#caseless.has(column);
  }
  /** Notes what an event of the table says of its key. Events of release 0.6 say nothing. */
  readHeaders(headers) {
    const header = headers.find(({ key }) => key === CASELESS_KEY)?.value?.toString();
    if (header === void 0 || header === this.#lastHeader) return;
    this.#lastHeader = header;
    for (const column of JSON.parse(header)) this.#caseless.add(column);
  }
  /** The width of a column whose values have all had the same, as those of a `char(n)` do. */
  widthOf(column) {
    return this.#widths.get(column);
  }
  measure(key) {
    for (const [column, value] of columnsOfKey(key)) {
      if (typeof value !== "string") continue;
      if (!this.#widths.has(column)) this.#widths.set(column, widthOf(value));
      else if (this.widthOf(column) !== widthOf(value)) this.#widths.set(column, void 0);
    }
  }
  /** Measures the key, and keeps it for a while. */
  add(key) {
    this.measure(key);
    if (this.#byOutline.size >= MAX_KEYS) this.#byOutline.clear();
    this.#byOutline.set(outlineOf(key), key);
  }
  /** A kept key that the database may take as equal. */
  like(key) {
    return this.#byOutline.size === 0 ? void 0 : this.#byOutline.get(outlineOf(key));
  }
};

// streams/key-numbers.ts
var DECIMAL = /^(-?(?:0|[1-9]\d*))(?:\.(\d+))?$/;
var KeyNumbers = class {
  sample = new KeySample();
  /** The forms that each column has had. A key of one column has the name ''. Undefined before the first key. */
  #forms;
  #topic;
  /** Options that serve two topics cannot tell whose key they decode. */
  serve(topics) {
    if ((this.#topic ??= topics.join()) !== topics.join()) this.#forms = /* @__PURE__ */ new Map();
  }
  get isKnown() {
    return this.#forms !== void 0;
  }
  /** The decoded keys are of several tables, or have different columns. */
  get isAmbiguous() {
    return this.#forms?.size === 0;
  }
  learn(key, forms) {
    this.sample.add(key);
    this.#forms ??= new Map(forms.map(([column]) => [forms.length === 1 ? "" : column, /* @__PURE__ */ new Set()]));
    if (forms.length !== this.#forms.size) return this.#forms.clear();
    this.#forms.values().forEach((known, place) => known.add(forms[place][1]));
  }
  /** After a migration, a column has keys of two forms. Neither is then preferred. */
  hasSeveralForms(column) {
    return (this.#forms?.get(column)?.size ?? 0) > 1;
  }
  /** The key under which the table has an equal value. It is the same object if nothing changes. */
  convert(key) {
    return withColumns(
      key,
      (value, column) => this.hasSeveralForms(column) ? value : inForm(value, this.#forms?.get(column)?.values().next().value)
    );
  }
};
function inForm(value, form) {
  const isNumber = typeof value === "number" || typeof value === "bigint";
  if (form === void 0 || (isNumber ? form === "number" : typeof value !== "string")) return value;
  const [, whole2, written = ""] = DECIMAL.exec(String(value)) ?? [];
  if (whole2 === void 0) return value;
  const fraction = written.slice(0, written.split("").findLastIndex((digit) => digit !== "0") + 1);
  const shortest = fraction === "" ? whole2 : `${whole2}.${fraction}`;
  if (form === "shortest") return shortest;
  if (form !== "number")
    return fraction.length > form ? value : form === 0 ? whole2 : `${whole2}.${fraction.padEnd(form, "0")}`;
  if (fraction === "") return Number.isSafeInteger(Number(whole2)) ? Number(whole2) : BigInt(whole2);
  return String(Number(shortest)) === shortest ? Number(shortest) : value;
}
var keyNumbersAt = /* @__PURE__ */ new WeakMap();

// streams/change-events.ts
var import_node_buffer3 = __toESM(require_node_buffer(), 1);

// common/logical-types.ts
var UNITS = { days: 86400000000000n, milliseconds: 1000000n, microseconds: 1000n, nanoseconds: 1n };
var CONNECT = "org.apache.kafka.connect.data.";
var CONNECT_DECIMAL = `${CONNECT}Decimal`;
var DEBEZIUM = "io.debezium.time.";
function times(kind, unit, ...names) {
  const text2 = kind === "timestamp" ? unit : `a ${kind} in ${unit}`;
  return names.map((name) => [name, { text: text2, time: { kind, unit: UNITS[unit] } }]);
}
var TIMES = new Map([
  ...times("timestamp", "days", "date", `${CONNECT}Date`, `${DEBEZIUM}Date`),
  ...times("timestamp", "milliseconds", `${CONNECT}Timestamp`, `${DEBEZIUM}Timestamp`),
  ...times("timestamp", "milliseconds", "timestamp-millis", "local-timestamp-millis"),
  ...times(
    "timestamp",
    "microseconds",
    "timestamp-micros",
    "local-timestamp-micros",
    `${DEBEZIUM}MicroTimestamp`
  ),
  ...times(
    "timestamp",
    "nanoseconds",
    "timestamp-nanos",
    "local-timestamp-nanos",
    `${DEBEZIUM}NanoTimestamp`
  ),
  ...times("time of day", "milliseconds", "time-millis", `${CONNECT}Time`, `${DEBEZIUM}Time`),
  ...times("time of day", "microseconds", "time-micros", `${DEBEZIUM}MicroTime`),
  ...times("time of day", "nanoseconds", `${DEBEZIUM}NanoTime`),
  ...times("duration", "microseconds", `${DEBEZIUM}MicroDuration`),
  ...times("duration", "nanoseconds", `${DEBEZIUM}NanoDuration`)
]);
function meaningOf(name, scale = "0") {
  if (typeof name !== "string") return void 0;
  if (name === "decimal" || name === CONNECT_DECIMAL)
    return { text: `the scale ${String(scale)}`, isDecimal: true };
  return TIMES.get(name) ?? { text: `the type ${name.slice(0, 100)}`, isUnknown: name !== "string" };
}

// streams/reset-advice.ts
var KEEP_ROWS = ["retention.ms=-1", "retention.bytes=-1", "delete.retention.ms=604800000"];
var CAPTURED_TOPIC_OPTIONS = ["cleanup.policy=compact,delete", ...KEEP_ROWS].map((config) => ` --config ${config}`).join("");
function refillAdvice(table = "SCHEMA.TABLE") {
  return `To fill the topic again, empty the copies, and call POST /connectors/NAME/snapshot?table=${table}&emptied=true on a Connect worker. That deletes all earlier records of the topic, for all its consumers.`;
}
function tableOfTopic(topic) {
  return /\.([^.]+\.[^.]+)$/.exec(topic)?.[1];
}
function keepAdvice(bootstrap, topic) {
  return `To keep all rows from now on, turn retention off. A topic without compaction then grows without limit: kafka-configs --bootstrap-server ${bootstrap} --alter --topic ${topic} --add-config retention.ms=-1,retention.bytes=-1`;
}
function snapshotAdvice(bootstrap, topic) {
  return `${keepAdvice(bootstrap, topic)}
To write the missing rows again, call POST /connectors/NAME/snapshot?table=${tableOfTopic(topic) ?? "SCHEMA.TABLE"} on a Connect worker.`;
}
function truncationRefusal(topic, number) {
  return [
    `The table of topic ${topic} was truncated in the database, and its rows got no deletes, so the results would be wrong. If the topic is not compacted, first convert it, as the connector's status says. ${refillAdvice(tableOfTopic(topic))} Then reset this application.`,
    `${topic} ${number}`
  ];
}

// streams/change-events.ts
var Digits = class {
  source;
  constructor(source) {
    this.source = source;
  }
};
var UNAVAILABLE = "__debezium_unavailable_value";
var UNAVAILABLE_BYTES = import_node_buffer3.Buffer.from(UNAVAILABLE);
var UNAVAILABLE_TEXTS = /* @__PURE__ */ new Set([
  UNAVAILABLE,
  UNAVAILABLE_BYTES.toString("base64"),
  UNAVAILABLE_BYTES.toString("hex"),
  "b68a35a7-17ad-35b3-af2a-ae46edb4545a",
  JSON.stringify({ [UNAVAILABLE]: UNAVAILABLE })
]);
var WITHOUT_SCHEMA = "The record has no schema, so captured() cannot tell a decimal from text, or days from milliseconds. Pass { schemaless: true }, and convert such columns yourself. Or set schemas.enable=true for both converters, and take a snapshot with emptied=true, which deletes all records of a compacted topic.";
function keyDecoder(serde, isSchemaless, numbers) {
  const read2 = readerOf(serde, isSchemaless);
  return (bytes2) => {
    const { schema, payload } = read2(bytes2);
    const hasColumns = isFields(payload) && !ArrayBuffer.isView(payload);
    const members = hasColumns ? serde?.schemas?.membersOf?.(bytes2) : void 0;
    const key = hasColumns ? columnsOf(payload, schema, members) : plain(payload, schema);
    const columns = isFields(key) ? Object.entries(key) : [];
    const decoded2 = columns.length === 1 ? columns[0][1] : key;
    if (hasColumns)
      numbers.learn(
        decoded2,
        columns.map(([name, value]) => {
          const meaning = members?.find(([one]) => one === name)?.[1] ?? meaningOf(fieldOf(schema, name)?.name);
          return [name, numberFormOf(value, payload[name], meaning)];
        })
      );
    return decoded2;
  };
}
function numberFormOf(value, written, meaning) {
  if (typeof value === "number" || typeof value === "bigint") return "number";
  if (typeof value !== "string") return void 0;
  const isVariable = isFields(written) && "scale" in written;
  if (!isVariable && !meaning?.isDecimal) return void 0;
  const fraction = value.split(".")[1] ?? "";
  return isVariable && !fraction.endsWith("0") ? "shortest" : fraction.length;
}
var snapshotRows = /* @__PURE__ */ new WeakMap();
function rowDecoder(serde, isSchemaless) {
  const read2 = readerOf(serde, isSchemaless);
  return (bytes2) => {
    const { schema, payload } = read2(bytes2);
    const { op, after, source, ts_ms: written } = Object(payload);
    const origin = Object(source);
    if (payload === null || op === "d") return null;
    if (op === "t")
      throw new Error(
        `The table was truncated, and its rows got no deletes. To keep them, start once with onError: 'skip'. Otherwise the state must be computed again. ${refillAdvice(origin["table"] && `${origin["schema"]}.${origin["table"]}`)} Then reset the application.`
      );
    if (typeof op !== "string" || !isFields(after))
      throw new TypeError(
        `captured() needs a change event with the fields op and after, but got ${shown(plain(payload))}. Remove transforms such as ExtractNewRecordState from the connector.`
      );
    const row = columnsOf(after, fieldOf(schema, "after"), serde?.schemas?.membersOf?.(bytes2, "after"));
    if (op === "r")
      snapshotRows.set(row, {
        writtenMs: Number(plain(written)),
        isIncremental: origin["snapshot"] === "incremental",
        lsn: Math.trunc(Number(plain(origin["lsn"]))) || 0
      });
    return row;
  };
}
function pastsOf(headers) {
  const header = headers.find(({ key }) => key === OLDER_VALUES);
  return new Map(
    Object.entries(JSON.parse(String(header?.value ?? "{}")))
  );
}
function newestColumnsOf({ value: bytes2, headers }, serde) {
  const pasts = pastsOf(headers);
  function columnOf(name, standIn, read2) {
    const past = pasts.get(name);
    const older = past?.json === void 0 ? void 0 : read2(parse(past.json), past.scale);
    return {
      name,
      formerNames: past?.names ?? [],
      isReused: past?.isReused === true,
      older: !past && standIn === null ? null : older,
      standIn
    };
  }
  const members = (serde?.schemas?.membersOf?.(bytes2, "after") ?? []).map(
    ([name, meaning, absent]) => columnOf(
      name,
      absent && absent() === void 0 ? void 0 : valueOf(plain(absent?.()), meaning),
      (value, scale) => valueOf(plain(value), scale === void 0 ? meaning : { text: "", base64Scale: scale })
    )
  );
  const fields = (fieldOf(readerOf(serde, true)(bytes2).schema, "after")?.fields ?? []).map(
    (column) => columnOf(
      column.field,
      plain(parse(JSON.stringify(column.default ?? null)), column) ?? (column.optional ? null : void 0),
      (value) => plain(value, column)
    )
  );
  return { columns: [...members, ...fields], dropped: [...pasts.keys()].filter((name) => !pasts.get(name)) };
}
function fillPlaceholders(row, table = "SCHEMA.TABLE", former) {
  for (const column in row) {
    if (!isUnavailable(row[column])) continue;
    const value = former?.()?.[column] ?? UNAVAILABLE;
    if (isUnavailable(value))
      throw new Error(
        `Column ${column} has ${UNAVAILABLE} instead of its value, and no table has stored an earlier value. If the connector has drift.handling.mode=warn or ignore, remove that key. Start once with onError: 'skip', which leaves out such updates. To get the current rows, call POST /connectors/NAME/snapshot?table=${table} on a Connect worker.`
      );
    row[column] = value;
  }
  return row;
}
function readerOf(serde, isSchemaless) {
  if (serde !== void 0) return (bytes2) => ({ payload: serde.decode(bytes2) });
  let last;
  return (bytes2) => {
    if (bytes2[0] === 0)
      throw new TypeError(
        "The bytes begin with the id of a schema. Give captured() the serdes of the converter, such as { key: avro(registry), value: avro(registry) }."
      );
    const written = text.decode(bytes2);
    if (last !== void 0 && written.startsWith(last.prefix))
      return {
        schema: last.schema,
        payload: parse(written.slice(last.prefix.length, written.lastIndexOf("}")))
      };
    const parsed = parse(written);
    if (!isSchemaless && parsed !== null && !(hasSchema(parsed) && parsed.schema))
      throw new TypeError(WITHOUT_SCHEMA);
    if (!hasSchema(parsed)) return { payload: parsed };
    const { schema } = JSON.parse(
      written,
      (name, value, { source }) => name === "default" && typeof value === "number" ? JSON.rawJSON(source) : value
    );
    last = { prefix: `{"schema":${JSON.stringify(schema)},"payload":`, schema };
    return { schema, payload: parsed.payload };
  };
}
function hasSchema(parsed) {
  return isFields(parsed) && "payload" in parsed && (parsed["schema"] === null || isFields(parsed["schema"]));
}
function parse(written) {
  return JSON.parse(
    written,
    (_name, value, { source }) => typeof value === "number" ? new Digits(source) : value
  );
}
function isFields(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Digits);
}
function fieldOf(schema, name) {
  return schema?.fields?.find(({ field }) => field === name);
}
function columnsOf(row, schema, members = []) {
  const columns = new Map(members.map(([name]) => [name, null]));
  for (const [name, value] of Object.entries(row)) columns.set(name, plain(value, fieldOf(schema, name)));
  for (const [name, meaning] of members) columns.set(name, valueOf(columns.get(name) ?? null, meaning));
  return Object.fromEntries(columns);
}
function valueOf(value, meaning) {
  if (Array.isArray(value)) return value.map((item) => valueOf(item, meaning));
  if (meaning?.base64Scale === void 0 || typeof value !== "string") return inMicroseconds(value, meaning);
  return decimalOf(unscaledOf(value), meaning.base64Scale);
}
function inMicroseconds(value, meaning) {
  const nanos = meaning?.time?.unit;
  if (nanos === void 0 || nanos < 1000n) return value;
  if (typeof value !== "bigint" && !Number.isInteger(value)) return value;
  const micros = BigInt(value) * nanos / 1000n;
  return Number.isSafeInteger(Number(micros)) ? Number(micros) : micros;
}
function plain(value, schema) {
  if (value instanceof Digits) return inMicroseconds(numberOf(value.source, schema), meaningOf(schema?.name));
  if (typeof value === "string" && schema?.name === CONNECT_DECIMAL)
    return decimalOf(unscaledOf(value), Number(schema.parameters?.scale));
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  if (ArrayBuffer.isView(value)) return import_node_buffer3.Buffer.from(value).toString("base64");
  if (Array.isArray(value)) return value.map((item) => plain(item, schema?.items));
  if (!isFields(value)) return value ?? null;
  if (typeof value["toJSON"] === "function") return plain(parse(JSON.stringify(value)));
  const fields = columnsOf(value, schema);
  const { scale, value: unscaled } = fields;
  return typeof scale === "number" && typeof unscaled === "string" ? decimalOf(unscaledOf(unscaled), scale) : fields;
}
function numberOf(source, schema) {
  if (schema?.type === "float" || schema?.type === "double") return Number(source);
  const exact2 = schema?.name === CONNECT_DECIMAL ? void 0 : exactNumber(Number(source), source, true);
  if (exact2 !== void 0) return exact2;
  const [, whole2, fraction = "", exponent = 0] = /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(source);
  return decimalOf(BigInt(whole2 + fraction), fraction.length - Number(exponent));
}
function unscaledOf(base64) {
  const bytes2 = import_node_buffer3.Buffer.from(base64, "base64");
  if (base64 === "" || bytes2.toString("base64") !== base64)
    throw new TypeError(`A decimal must be Base64 or a number, but is ${shown(base64)}.`);
  return BigInt.asIntN(8 * bytes2.length, BigInt(`0x${bytes2.toString("hex")}`));
}
var MAX_SCALE = 2e5;
function decimalOf(unscaled, scale) {
  if (!Number.isInteger(scale) || Math.abs(scale) > MAX_SCALE)
    throw new RangeError(`A decimal cannot have the scale ${scale}.`);
  if (scale <= 0) return String(unscaled * 10n ** BigInt(-scale));
  if (unscaled < 0n) return `-${decimalOf(-unscaled, scale)}`;
  const digits = String(unscaled).padStart(scale + 1, "0");
  return `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}
function isUnavailable(value) {
  if (typeof value === "string") return UNAVAILABLE_TEXTS.has(value);
  if (!Array.isArray(value)) return isFields(value) && value[UNAVAILABLE] === UNAVAILABLE;
  if (value.length === 1) return isUnavailable(value[0]);
  return value.length === UNAVAILABLE_BYTES.length && value.every((item, at) => item === UNAVAILABLE_BYTES[at]);
}

// streams/tasks/offset-metadata.ts
var import_node_buffer4 = __toESM(require_node_buffer(), 1);
var import_node_crypto = __toESM(require_node_crypto(), 1);
var VERSION = 2;
var STEPS = "@steps:";
var NO_LASTING_STATE = "@transient";
var BEGAN_AT = "@began";
var CAPTURED_FROM = "@first";
var RECALLED = "&";
var STREAM_BEGAN = "began:";
function recallMark(topic) {
  return RECALLED + hashOf(topic).toString("base64", 0, 6);
}
function recallStart(topic, metadata) {
  const marks = new Map(decodeMetadata(metadata)?.marks);
  const hasBegun = marks.keys().some((name) => name.startsWith(STREAM_BEGAN));
  return marks.get(recallMark(topic)) ?? (hasBegun ? marks.get(BEGAN_AT) ?? 0 : void 0);
}
function shapeMark({ name, shape }) {
  return [shapeMarkName(name), hashOf(shape).readUInt32BE()];
}
function ownTopicsOf(applicationId, offsets) {
  const names = new Set(
    offsets.flatMap(({ metadata }) => decodeMetadata(metadata)?.marks.map(([name]) => name) ?? [])
  );
  return (topic) => {
    const [, store] = /^(.*)-changelog$/.exec(topic.slice(applicationId.length + 1)) ?? [];
    return store === void 0 ? offsets.some((one) => one.topic === topic) : names.has(shapeMarkName(store));
  };
}
function shapeMarkName(store) {
  return `#${hashOf(store).toString("base64", 0, 6)}`;
}
function hashOf(text2) {
  return (0, import_node_crypto.createHash)("sha256").update(text2).digest();
}
function formatMark(store) {
  const [key = -1, value = -1] = store.formats?.map((format) => FORMATS.indexOf(format)) ?? [];
  return [`$${shapeMark(store)[0].slice(1, 6)}`, 10 * key + value];
}
function encodeMetadata({ timeMs, marks }) {
  const bytes2 = import_node_buffer4.Buffer.alloc(marks.reduce((sum2, [name]) => sum2 + 12 + import_node_buffer4.Buffer.byteLength(name), 13));
  let at = bytes2.writeBigInt64BE(BigInt(timeMs), bytes2.writeInt8(VERSION));
  if (marks.length > 0) at = bytes2.writeInt32BE(marks.length, at);
  for (const [name, value] of marks) {
    at = bytes2.writeInt32BE(import_node_buffer4.Buffer.byteLength(name), at);
    at = bytes2.writeBigInt64BE(BigInt(value), at + bytes2.write(name, at));
  }
  return bytes2.toString("base64", 0, at);
}
function decodeMetadata(text2) {
  const bytes2 = import_node_buffer4.Buffer.from(text2, "base64");
  if (bytes2.length < 9 || bytes2[0] !== 1 && bytes2[0] !== VERSION) return void 0;
  const marks = [];
  for (let at = 13; at + 12 <= bytes2.length; ) {
    const end = at + 4 + bytes2.readUInt32BE(at);
    if (end + 8 > bytes2.length) return void 0;
    marks.push([bytes2.toString("utf8", at + 4, end), Number(bytes2.readBigInt64BE(end))]);
    at = end + 8;
  }
  return { timeMs: Number(bytes2.readBigInt64BE(1)), marks };
}

// streams/topology/lineage.ts
var import_node_crypto2 = __toESM(require_node_crypto(), 1);

// streams/topology/order.ts
function ordersOf(groups, isFormer = false) {
  const all = groups.flat();
  const parents = (node) => node.parents;
  const feeding = feedingOf(all);
  const before = new Map(all.map((node) => [node, reached([node], feeding)]));
  const upstream = (nodes) => new Set(nodes.flatMap((node) => [...before.get(node)]));
  const having = (trait) => all.filter(({ traits }) => traits[trait] !== void 0);
  const groupOf = (node) => groups.find((group) => group.includes(node));
  const loops = all.filter(
    (node) => node.plan.kind === "source" && reached(feeding(node), (one) => [...feeding(one), ...groupOf(one)]).has(node)
  );
  const isBehind = (node, others) => others.some((one) => before.get(node).has(one));
  const moveStreamTime = having("isProcessor").filter(({ traits }) => traits.needsOrder).flatMap(groupOf).filter(({ plan }) => plan.kind === "source");
  const countUpdates = having("counts").filter((node) => isBehind(node, having("givesUpdates")));
  const needOrder = [
    ...having("needsOrder"),
    ...having("prefersOrder").filter((node) => isFormer || !isBehind(node, loops)),
    ...countUpdates
  ];
  const feedOrder = upstream([...needOrder, ...moveStreamTime]);
  const isBehindForeignKey = (node) => node !== void 0 && isBehind(node, having("joinsByForeignKey"));
  const unreliable = needOrder.filter((node) => [node, node.traits.table].some(isBehindForeignKey));
  const feedLookUps = upstream(having("looksUp").flatMap((node) => sharingWith(node, all)));
  const feedClocks = upstream(having("hasClock"));
  const feedAsync = reached(
    all.filter(({ plan }) => plan.kind === "async"),
    parents
  );
  const holders = having("holdsMs").filter((node) => feedClocks.has(node));
  const feedHolders = upstream(holders);
  function follows(node) {
    if (isBehind(node, loops)) return "never";
    const isChained = node.traits.isProcessor ? feedClocks.has(node) : holders.includes(node) || feedHolders.has(node) || isBehind(node, holders);
    return isChained && !isBehind(node, having("isProcessor")) ? "always" : "if quiet";
  }
  const lags = /* @__PURE__ */ new Map();
  const lagOf = (node) => lags.get(node) ?? lags.set(node, Math.max(0, ...feeding(node).map((one) => lagOf(one) + (one.traits.holdsMs ?? 0)))).get(node);
  const isOrdered = (node) => feedOrder.has(node) || feedLookUps.has(node) || moveStreamTime.includes(node);
  const isFirst = (node) => feedLookUps.has(node) && !having("looksUp").some((one) => before.get(one).has(node));
  const joinedStores = (source) => having("looksUp").flatMap(({ stores }) => [...stores]).filter((store) => all.some((one) => one.stores.has(store) && reached([one], parents).has(source)));
  const outputs = all.flatMap(({ plan }) => plan.kind === "sink" ? [plan.topic] : []).flatMap((topic) => typeof topic === "function" || topic.isRepartition ? [] : topic.name);
  return groups.map((group) => {
    const exact2 = stagesOf(group, (node) => sharingWith(node, group));
    const stages = exact2 ?? stagesOf(group, () => []);
    const clocks = having("hasClock").filter((node) => group.includes(node) || isBehind(node, group));
    const nodeOrder = (node) => ({
      stage: stages.get(node),
      feedsOrder: isOrdered(node),
      feedsAsync: feedAsync.has(node),
      follows: follows(node.traits.clockOf ?? node),
      lagMs: lagOf(node.traits.clockOf ?? node)
    });
    const sourceOrder = (node) => ({
      isLoop: loops.includes(node),
      movesTime: feedClocks.has(node) && !loops.includes(node),
      isFirst: isFirst(node),
      joinedStores: isFirst(node) && !feedClocks.has(node) && !loops.includes(node) ? joinedStores(node) : [],
      feeders: [...reached(feeding(node), parents)].flatMap(topicsOf)
    });
    const unordered = unreliable.filter((node) => group.includes(node) && !isBehind(node, unreliable));
    return {
      nodes: new Map(group.map((node) => [node.plan.name, nodeOrder(node)])),
      sources: new Map(
        group.filter((node) => node.plan.kind === "source" && isOrdered(node)).map((node) => [node.plan.name, sourceOrder(node)])
      ),
      clockTopics: [...upstream(clocks)].flatMap(topicsOf).flatMap(({ name, isRepartition }) => isRepartition ? [] : name),
      refusals: unordered.filter(({ traits }) => isBehindForeignKey(traits.table)).map(
        ({ plan }) => `Step ${plan.name} joins a stream with the result of a join by foreign key, and cannot wait for that result. After a stop and in a replay, many records find no row or an outdated one. Join the stream with one table after the other instead: stream.join(first, \u2026).selectKey(foreignKey).join(second, \u2026).`
      ),
      warnings: [
        ...unordered.filter(({ traits }) => !isBehindForeignKey(traits.table)).map(
          ({ plan }) => `Step ${plan.name} depends on the order of the updates of a join by foreign key, so a backlog or a replay may give other results. For a sum, call groupBy() on the joined table, without toStream(). For a window, join a stream with one table after the other.`
        ),
        ...loops.filter((node) => group.includes(node) && isOrdered(node)).flatMap(topicsOf).filter(({ name }) => name.endsWith("-repartition")).map(
          ({ name }) => `The records of topic ${name} return to the tasks that they came from, so the other inputs of these tasks cannot wait for them. Later joins, windows and folds may give other results in a replay. To keep the order, call repartition() on the other inputs too.`
        ),
        ...group.filter(isOrdered).flatMap(topicsOf).filter(({ name }) => outputs.includes(name)).map(
          ({ name }) => `The application writes topic ${name} and reads it again. Such records do not keep their order, so they may be late or give other results in a replay. If the topic only moves records to their keys, use repartition().`
        ),
        ...holders.filter((node) => group.includes(node) && follows(node) === "if quiet").map(
          ({ plan }) => `Step ${plan.name} holds results for a later window. A processor before it may change timestamps, so that window waits for these results only with window.quiet.ms. Without that setting, they may be late.`
        ),
        ...group.filter(({ plan }) => plan.kind === "source" && plan.timestamp !== void 0).filter((node) => sourceOrder(node).isFirst && sourceOrder(node).movesTime).flatMap(topicsOf).map(
          ({ name }) => `The table of topic ${name} has a timestamp function, and feeds both a join and a window. A tombstone has no value for that function, so a replay may delete its row too early for the join. If the topic has tombstones, use Kafka's timestamps.`
        ),
        ...exact2 === void 0 ? [
          "A store is used before and after mapAsync(), so the later step may see newer rows. A replay may give other results."
        ] : []
      ]
    };
  });
}
function feedingOf(all) {
  const writers = new Map(all.flatMap((node) => node.plan.kind === "sink" ? [[node.plan.topic, node]] : []));
  return (node) => [...node.parents, ...topicsOf(node).flatMap((topic) => writers.get(topic) ?? [])];
}
function topicsOf({ plan }) {
  return plan.kind === "source" ? plan.topics : [];
}
function sharingWith({ stores }, nodes) {
  return nodes.filter((other) => [...stores].some((store) => other.stores.has(store)));
}
function reached(starts, links) {
  const found = new Set(starts.flatMap(links));
  for (const node of found) for (const next of links(node)) found.add(next);
  return found;
}
function stagesOf(nodes, mates) {
  const stages = new Map(nodes.map((node) => [node, 0]));
  const most = nodes.filter(({ plan }) => plan.kind === "async").length;
  for (let hasGrown = most > 0; hasGrown; ) {
    hasGrown = false;
    for (const node of nodes) {
      const stage = Math.max(
        ...node.parents.map((one) => stages.get(one) + Number(one.plan.kind === "async")),
        ...[node, ...mates(node)].map((one) => stages.get(one))
      );
      if (stage > most) return void 0;
      hasGrown ||= stage > stages.get(node);
      stages.set(node, stage);
    }
  }
  return stages;
}

// streams/topology/lineage.ts
function lineagesOf(nodes) {
  const feeding = feedingOf(nodes);
  const paths = /* @__PURE__ */ new Map();
  const pathsOf = (some) => [...new Set(some.flatMap((node) => paths.get(node)))].sort();
  for (const node of nodes) {
    const { operation, table } = node.traits;
    const before = feeding(node).length === 0 ? [""] : pathsOf(feeding(node));
    paths.set(
      node,
      operation === void 0 ? before : [hashOf2([operation, before, table && paths.get(table)])]
    );
  }
  return (store) => {
    const writers = nodes.filter(({ stores }) => stores.has(store)).filter(({ traits }, index) => index === 0 || traits.isProcessor || traits.operation === "AGGREGATE");
    const subtracts = writers.some(({ traits }) => traits.subtracts);
    const giveRows = reached(
      writers,
      (node) => node.traits.refreshes || node.traits.givesUpdates && !subtracts ? [] : feeding(node)
    );
    return {
      topics: [...reached(writers, feeding)].flatMap(topicsOf),
      wholeTopics: [...giveRows].filter(({ plan }) => subtracts || plan.kind === "source" && plan.table === "captured").flatMap(topicsOf),
      fingerprint: hashOf2(pathsOf(writers))
    };
  };
}
function hashOf2(parts) {
  return (0, import_node_crypto2.createHash)("sha256").update(JSON.stringify(parts)).digest("base64url");
}
function tokenOf(parts) {
  return hashOf2(parts).replaceAll(/[^a-z]/g, "").slice(0, 8);
}

// streams/operators/column-types.ts
var SAMPLE_ROWS = 100;
var IS_NEW = ", which is undefined in earlier rows. If no function uses it, nothing is wrong. Otherwise let the functions take undefined for the value that those rows have in the database, as with == null or ??.";
function columnTypeCheck(topic) {
  const warned = /* @__PURE__ */ new Set();
  const table = tableOfTopic(topic) ?? "SCHEMA.TABLE";
  return (context, store) => {
    const types3 = /* @__PURE__ */ new Map();
    let common;
    function warn(column, problem) {
      if (!warned.has(column + problem)) context.warn(`gets column ${column} of topic ${topic}${problem}`);
      warned.add(column + problem);
    }
    function checkTypes(row) {
      for (const [column, value] of Object.entries(row)) {
        if (value === null) continue;
        const [former, type] = [types3.get(column), typeof value === "bigint" ? "number" : typeof value];
        if (former === void 0) types3.set(column, type);
        else if (former !== type)
          warn(
            column,
            ` as type ${type}, and earlier rows had type ${former}. If your functions convert it, as with Number(), nothing is wrong. Otherwise comparisons and foreign keys may be wrong: fix the functions, and reset the application, which deletes its state.`
          );
      }
    }
    const isNew = `${IS_NEW}${store ? ` Or call POST /connectors/NAME/snapshot?table=${table} on a Connect worker. That updates the stored rows.` : ""}`;
    const rows = store && context.rows(store.name);
    let sampled = 0;
    for (const { value } of rows?.range("") ?? []) {
      const row = store.values.unpack(value);
      checkTypes(row);
      common = new Set(Object.keys(row).filter((column) => common?.has(column) ?? true));
      if (++sampled === SAMPLE_ROWS) break;
    }
    return ({ key, value }) => {
      const stored = store && (() => store.values.unpackNullable(rows.get(store.keys.pack(key))?.value));
      const row = fillPlaceholders(value, table, stored);
      if (row === null) return;
      checkTypes(row);
      common ??= new Set(Object.keys(row));
      for (const column in row)
        if (!common.has(column)) {
          common.add(column);
          warn(column, isNew);
        }
    };
  };
}

// streams/operators/captured-rows.ts
var has = ({ headers }, name) => headers.some(({ key }) => key === name);
var untilTruncated = (context) => (record) => {
  const header = record.headers.find(({ key }) => key === TRUNCATED);
  if (header) {
    const { topic, offset } = context.place();
    const [passed, number] = [
      context.mark(`truncated:${hashOf2([topic]).slice(0, 5)}`),
      Number(String(header.value))
    ];
    if (passed.value < number && offset > 0) context.refuse(...truncationRefusal(topic, String(number)));
    passed.value = Math.max(passed.value, number);
  }
  context.forward(record);
};
function withoutRepeats(topics, keys) {
  const checks = topics.map(columnTypeCheck);
  const id = hashOf2(topics).slice(0, 5);
  const warned = /* @__PURE__ */ new Set();
  return (context) => {
    const ownChecks = checks.map((check) => check(context, void 0));
    const whole2 = `@keys:${id}`;
    const isWhole = context.committedMarks.every((names) => names.has(whole2) || !names.has(STREAM_BEGAN + id));
    if (isWhole) context.mark(whole2).value = 1;
    const hasAllKeys = !keys.isImplicit || isWhole;
    const wasReading = readingTimeOf(context, id, topics.length);
    const firstLsns = topics.map((topic) => context.mark(`lsn:${hashOf2([topic]).slice(0, 5)}`));
    function warn(message) {
      if (!warned.has(message)) context.warn(message);
      warned.add(message);
    }
    return (record) => {
      const { topic } = context.place();
      if (has(record, SUPERSEDED))
        return warn(
          `leaves out an update in topic ${topic}, because the row was deleted or migrated before the connector could read its large values. To get each update, give the table REPLICA IDENTITY FULL.`
        );
      ownChecks[topics.indexOf(topic)](record);
      const [read2, isRepeat] = [snapshotRows.get(record.value), has(record, REPEATED)];
      const hasKey = hasOwnKey(record);
      const isKnown = hasKey && noteKey(context.rows(keys.name), keys, topic, record);
      const isExact = hasKey && hasAllKeys;
      const wasRead = wasReading(read2?.writtenMs ?? 0) && isRepeat && !isExact;
      const firstLsn = firstLsns[topics.indexOf(topic)];
      if (firstLsn.value < 0) firstLsn.value = read2?.lsn ?? 0;
      if (read2 && (isKnown || wasRead)) return;
      context.forward(record);
      if (!isExact && read2 && (isRepeat || read2.isIncremental || read2.lsn !== firstLsn.value))
        warn(
          `passes on a snapshot of topic ${topic}, and cannot tell which rows it has had before. That does no harm to a copy, but a sum may count them twice. To get each row once, ${hasKey ? "" : "key the topic by a primary key, and "}reset the application, which deletes its state.`
        );
    };
  };
}
function recallKeys(keys) {
  return (rowsOf, topic, record) => {
    if (hasOwnKey(record) && !has(record, SUPERSEDED)) noteKey(rowsOf(keys.name), keys, topic, record);
  };
}
function hasOwnKey(record) {
  return record.key !== null && !has(record, SHARED_KEY);
}
function noteKey(rows, store, topic, record) {
  const { key, value, timestamp } = record;
  const lsn = snapshotRows.get(value)?.lsn;
  const snapshot = lsn ? `${lsn} ${runOf(record)}` : void 0;
  const packed = store.keys.pack([topic, key]);
  const origin = store.values.unpackNullable(rows.get(packed)?.value);
  if (origin === null !== (value === null))
    rows.put(packed, store.values.packNullable(value === null ? null : snapshot ?? true), timestamp);
  return origin !== null && origin !== snapshot;
}
function runOf({ headers }) {
  return String(headers.find(({ key }) => key === "__debezium.context.runId")?.value ?? "").slice(0, 8);
}
function readingTimeOf(context, id, topics) {
  const [began, firsts] = [context.mark(STREAM_BEGAN + id), context.mark(`firsts:${id}`)];
  if (began.value < 0) began.value = context.now("wall");
  return (timeMs) => {
    if (context.place().offset === 0) firsts.value = Math.max(0, firsts.value) + 1;
    return began.value < timeMs || firsts.value >= topics;
  };
}

// streams/operators/later-columns.ts
function withAllColumns(newest, next, isStream) {
  return (context) => {
    const forward = next(context);
    return (record) => {
      if (!isStream && record.headers.some(({ key }) => key === SUPERSEDED)) return;
      const [row, { topic, partition, offset }] = [record.value, context.place()];
      const known = newest.get(topic);
      const isEarlier = known?.last.every((one) => one.partition !== partition || one.offset >= offset);
      const lacks = ({ name }) => !Object.hasOwn(row, name);
      const mayDiffer = (one) => lacks(one) || one.isReused || one.formerNames.length > 0;
      if (row && isEarlier && known.columns.some(mayDiffer)) {
        const replaced = isStream ? replacedSince(record.headers, known.columns) : [];
        fill(row, known.columns, /* @__PURE__ */ new Set([...known.dropped, ...replaced]), isStream);
        if (isStream)
          for (const { name } of known.columns.filter(lacks))
            context.warn(`gets column ${name} of topic ${topic}${IS_NEW}`);
      }
      forward(record);
    };
  };
}
function replacedSince(headers, columns) {
  const again = columns.filter(({ isReused, formerNames }) => isReused && formerNames.length === 0);
  if (again.length === 0) return [];
  const pasts = pastsOf(headers);
  const renamed = new Set([...pasts.values()].flatMap((past) => past?.names ?? []));
  return again.flatMap(({ name }) => pasts.get(name)?.isReused || renamed.has(name) ? [] : name);
}
function fill(row, columns, dropped, isStream) {
  const own = Object.keys(row).filter((name) => !dropped.has(name));
  const places = new Map(own.map((name, place) => [name, place]));
  const byPlace = renamesOf(
    own,
    places,
    columns.map(({ name }) => name)
  );
  const [sent, unmatched] = [{ ...row }, new Set(own)];
  let lastPlace = -1;
  for (const { name, formerNames, isReused, older, standIn } of columns) {
    if (isReused && (places.get(name) ?? -1) < lastPlace) unmatched.delete(name);
    const names = [name, ...formerNames].filter((one) => unmatched.has(one));
    const isNew = !unmatched.has(own.at(-1));
    const noted = own[Math.min(...names.map((one) => places.get(one)))];
    const source = [noted, byPlace.get(name)].find((one) => unmatched.delete(one));
    if (source !== void 0) lastPlace = places.get(source);
    const added = isStream || older !== void 0 ? older : standIn;
    const value = source === void 0 ? isNew ? added : void 0 : sent[source];
    if (source === name) continue;
    if (value === void 0) delete row[name];
    else row[name] = structuredClone(value);
  }
}
function renamesOf(before, places, now) {
  const names = /* @__PURE__ */ new Map();
  let [start2, formerStart] = [0, 0];
  for (const [end, column] of now.entries()) {
    const formerEnd = places.get(column);
    if (formerEnd === void 0) continue;
    if (end - start2 === formerEnd - formerStart)
      for (let at = start2; at < end; at++) names.set(now[at], before[formerStart + at - start2]);
    [start2, formerStart] = [end + 1, formerEnd + 1];
  }
  return names;
}

// streams/operators/flow.ts
var import_api = require("./client.js");
function recordOf(key, value, timestamp, headers) {
  return { key, value, timestamp, headers };
}
function withValue(record, value) {
  return recordOf(record.key, value, record.timestamp, record.headers);
}
var passOn = ({ forward }) => (record) => forward(record);
function withSerdes(flow, { key = flow.key, value = flow.value }) {
  return { ...flow, key, value };
}
function withDefaultKey(flow, key) {
  return flow.key === internalKey ? { ...flow, key } : flow;
}
function read(graph, name, topics, {
  key = text,
  value = text,
  timestamp,
  table,
  preview,
  recall
}) {
  const node = graph.add({ kind: "source", name, topics, key, value, timestamp, table, preview, recall });
  return { graph, node, key, value, sources: [node], placedBy: [placementOf(key)], gates: [] };
}
function step(from, name, operator, stores) {
  const parents = [from].flat();
  const { graph, key, value } = parents[0];
  const all = (partsOf) => [...new Set(parents.flatMap(partsOf))];
  return {
    graph,
    node: graph.add(
      { kind: "processor", name, start: (context) => ({ process: operator(context) }) },
      parents.map(({ node }) => node),
      stores
    ),
    key,
    value,
    sources: all(({ sources }) => sources),
    placedBy: parents.every(isPlaced) ? all(({ placedBy }) => placedBy) : [],
    gates: all(({ gates }) => gates)
  };
}
function withTraits(flow, traits) {
  Object.assign(flow.node.traits, traits);
  return flow;
}
function gathered(flow, base, key = flow.key) {
  if (!isPlaced(flow)) return repartition(withDefaultKey(flow, key), base);
  if (flow.sources.flatMap(({ plan }) => plan.topics).length > 1)
    flow.graph.copartition(flow.sources);
  return flow;
}
function isPlaced({ placedBy }) {
  return placedBy.length > 0;
}
function addSink({ graph, node, key, value }, name, topic, placement, alsoFrom) {
  const partition = (record, count) => record.key === null ? void 0 : (0, import_api.partitionOfKey)(placement.encode(record.key), count);
  graph.add(
    { kind: "sink", name, topic, key, value, partition: placement === key ? void 0 : partition },
    alsoFrom ? [node, alsoFrom] : [node]
  );
}
function write(flow, topic, { name, key = forOutput(flow.key), value = forOutput(flow.value) }) {
  addSink({ ...flow, key, value }, flow.graph.name("KSTREAM-SINK", name), topic, placementOf(key));
}
var passages = /* @__PURE__ */ new WeakMap();
function throughTopic(flow, { topic, sink, source, filter: filter2, partitions, placement = flow.key, alsoFrom }) {
  const known = passages.get(flow.node) ?? /* @__PURE__ */ new Map();
  const id = `${topic} ${partitions}`;
  if (known.get(id)?.key === flow.key) return known.get(id);
  const gate = { keepsNullKeys: false };
  const dropNullKeys = (context) => (record) => record.key !== null || gate.keepsNullKeys ? context.forward(record) : context.drop("null");
  const plan = { name: topic, isRepartition: true, partitions };
  const [key, value] = [forState(flow.key), forState(flow.value)];
  const before = filter2 === void 0 ? flow : step(flow, filter2, dropNullKeys);
  addSink({ ...before, key, value }, sink, plan, placement === flow.key ? key : placement, alsoFrom);
  const behind = {
    ...read(flow.graph, source, [plan], { key, value }),
    key: flow.key,
    value: flow.value,
    placedBy: [placement],
    gates: [...flow.gates, gate]
  };
  passages.set(flow.node, known.set(id, behind));
  return behind;
}
function repartition(flow, base, { partitions, placement } = {}) {
  const topic = base.replace(/(-repartition)?$/, "-repartition");
  const given = /^KSTREAM.*-\d{10}$/.test(base) ? void 0 : topic;
  const sink = flow.graph.name("KSTREAM-SINK", given, "-sink");
  const filter2 = flow.graph.name("KSTREAM-FILTER", given, "-filter");
  const source = flow.graph.name("KSTREAM-SOURCE", given, "-source");
  return throughTopic(flow, { topic, sink, filter: filter2, source, partitions, placement });
}

// streams/errors.ts
var StreamsError = class extends Error {
  name = "StreamsError";
  constructor(message, { place, ...options } = {}) {
    super(message, options);
    if (place !== void 0)
      this.place = { topic: place.topic, partition: place.partition, offset: place.offset };
  }
};
function lacksSchema(error) {
  return error?.name === "NotPreparedError";
}
function placeText({ topic, partition, offset }) {
  return `topic ${topic}, partition ${partition}, offset ${offset}`;
}
function reasonOf(error) {
  const { message = error } = Object(error);
  return String(message).replace(/[^.!?]$/, "$&.");
}
function timeText(ms) {
  return new Date(ms).toJSON() ?? String(ms);
}
var StoreUnavailableError = class extends Error {
  name = "StoreUnavailableError";
};

// streams/stores/fields.ts
var LAST_MS = Number.MAX_SAFE_INTEGER;
function int32(value) {
  return String.fromCharCode(value >>> 24, value >>> 16 & 255, value >>> 8 & 255, value & 255);
}
function int64(value) {
  if (value === value >>> 0)
    return String.fromCharCode(
      0,
      0,
      0,
      0,
      value >>> 24,
      value >>> 16 & 255,
      value >>> 8 & 255,
      value & 255
    );
  return int32(Math.floor(value / 2 ** 32)) + int32(value);
}
function timeBound(ms) {
  return int64(Math.min(Math.max(ms, 0), LAST_MS));
}
function withLength(bytes2) {
  return bytes2 === null ? int32(-1) : int32(bytes2.length) + bytes2;
}
function int32At(bytes2, at) {
  return bytes2.charCodeAt(at) << 24 | bytes2.charCodeAt(at + 1) << 16 | bytes2.charCodeAt(at + 2) << 8 | bytes2.charCodeAt(at + 3);
}
function int64At(bytes2, at) {
  return int32At(bytes2, at) * 2 ** 32 + (int32At(bytes2, at + 4) >>> 0);
}
function timeAt(store, bytes2, at) {
  const ms = int64At(bytes2, at);
  if (at >= 0 && at + 8 <= bytes2.length && Number.isSafeInteger(ms)) return ms;
  throw unreadable(store, new RangeError("The row has no valid time."));
}
function unreadable(store, cause) {
  return new StreamsError(
    `A row of the store ${store} does not decode. ${reasonOf(cause)} If the topology or a serde has changed, undo that, rename the store, or reset the application.`,
    { cause }
  );
}
var FieldReader = class {
  #store;
  #bytes;
  #at = 0;
  constructor(store, bytes2) {
    this.#store = store;
    this.#bytes = bytes2;
  }
  take(length) {
    if (length < 0 || this.#at + length > this.#bytes.length)
      throw unreadable(this.#store, new RangeError("The row is too short."));
    return this.#bytes.slice(this.#at, this.#at += length);
  }
  int32() {
    return int32At(this.take(4), 0);
  }
  int64() {
    return int64At(this.take(8), 0);
  }
  nullable(length = this.int32()) {
    return length === -1 ? null : this.take(length);
  }
};
var Codec = class {
  serde;
  #store;
  #isLong;
  constructor(store, serde) {
    this.serde = forState(serde);
    this.#store = store;
    this.#isLong = serde === long;
  }
  pack(value) {
    if (this.#isLong && Number.isSafeInteger(value)) return int64(value);
    if (value === void 0 || value === null)
      throw new TypeError(`The store ${this.#store} got ${shown(value)} as a key or a value.`);
    const encoded = this.serde.encode(value);
    if (typeof encoded === "string" || ArrayBuffer.isView(encoded)) return pack(encoded);
    throw new TypeError(
      `A serde of the store ${this.#store} returned ${shown(encoded)}. It must return a Buffer or a string.`
    );
  }
  packNullable(value) {
    return value === null ? null : this.pack(value);
  }
  unpack(bytes2) {
    if (this.#isLong && bytes2.length === 8) {
      const value = int64At(bytes2, 0);
      if (Number.isSafeInteger(value)) return value;
    }
    try {
      return this.serde.decode(unpack(bytes2));
    } catch (error) {
      throw lacksSchema(error) ? error : unreadable(this.#store, error);
    }
  }
  unpackNullable(bytes2) {
    return bytes2 === null || bytes2 === void 0 ? null : this.unpack(bytes2);
  }
};

// streams/stores/layouts.ts
function basicsOf({ name, isNamed, key, value }) {
  return {
    name,
    isNamed,
    formats: [formatOf(key), formatOf(value)],
    serdes: { key, value },
    keys: new Codec(name, key),
    values: new Codec(name, value)
  };
}
function keyValueLayout(spec) {
  const basics = basicsOf(spec);
  const { keys, values } = basics;
  return {
    ...basics,
    shape: "keys and values",
    rowKeyOf: (key) => keys.pack(key),
    keyOf: (rowKey) => keys.unpack(rowKey),
    query: {
      hasWindows: false,
      key: spec.key,
      rowsOf: (rows, key) => [rows.get(key)].filter((row) => row !== void 0),
      entryOf: ({ key, value, timestamp }) => ({
        key: keys.unpack(key),
        value: values.unpack(value),
        timestamp
      })
    }
  };
}
function windowRowKey(key, startMs, sequence = 0) {
  return key + int64(startMs) + int32(sequence);
}
function windowLayout(spec, sizeMs, retentionMs) {
  const basics = basicsOf(spec);
  const { name, keys, values } = basics;
  const startOf = (rowKey) => timeAt(name, rowKey, rowKey.length - 12);
  function keyOf(rowKey) {
    const start2 = startOf(rowKey);
    return { key: keys.unpack(rowKey.slice(0, -12)), start: start2, end: start2 + sizeMs };
  }
  return {
    ...basics,
    shape: `windows of ${sizeMs} ms`,
    retentionMs,
    timeOf: ({ key }) => startOf(key),
    rowKeyOf: ({ key, start: start2 }) => windowRowKey(keys.pack(key), start2),
    keyOf,
    query: {
      hasWindows: true,
      key: spec.key,
      *rowsOf(rows, key, fromMs, toMs) {
        if (toMs < Math.max(fromMs, 0)) return;
        for (const row of rows.range(key + timeBound(fromMs), key + timeBound(toMs) + int32(-1)))
          if (row.key.length === key.length + 12) yield row;
      },
      entryOf: ({ key, value, timestamp }) => ({ ...keyOf(key), value: values.unpack(value), timestamp })
    }
  };
}
function sessionLayout(spec, retentionMs) {
  const basics = basicsOf(spec);
  const { name, keys, values } = basics;
  const startOf = (rowKey) => timeAt(name, rowKey, rowKey.length - 8);
  const endOf = (rowKey) => timeAt(name, rowKey, rowKey.length - 16);
  const keyOf = (rowKey) => ({
    key: keys.unpack(rowKey.slice(0, -16)),
    start: startOf(rowKey),
    end: endOf(rowKey)
  });
  return {
    ...basics,
    shape: "sessions",
    retentionMs,
    timeOf: ({ key }) => endOf(key),
    rowKeyOf: ({ key, start: start2, end }) => keys.pack(key) + int64(end) + int64(start2),
    keyOf,
    timestampOf: ({ end }) => end,
    query: {
      hasWindows: true,
      key: spec.key,
      *rowsOf(rows, key, fromMs, toMs) {
        for (const row of rows.range(key + timeBound(fromMs), key + int64(LAST_MS) + int64(LAST_MS)))
          if (row.key.length === key.length + 16 && startOf(row.key) <= toMs) yield row;
      },
      entryOf: ({ key, value }) => ({ ...keyOf(key), value: values.unpack(value), timestamp: endOf(key) })
    }
  };
}
function neverReopened(context, { name }) {
  const mark = context.mark(`<${tokenOf([name])}`);
  return (firstOpenMs) => mark.value = Math.max(mark.value, firstOpenMs);
}
var RetainedRows = class {
  rows;
  #layout;
  #latest;
  /** If the offsets have lost their marks, this is the latest time among the rows. Earlier windows may be gone, so they stay closed. */
  leastMs;
  constructor(context, layout) {
    this.rows = context.rows(layout.name);
    this.#layout = layout;
    this.#latest = context.mark(`${layout.name}:latest`);
    this.leastMs = this.#latest.value < 0 ? this.rows.latestMs() : -1;
    this.rows.expire(this.oldestMs);
  }
  get oldestMs() {
    return this.#latest.value - this.#layout.retentionMs - (this.#layout.extraMs ?? 0) + 1;
  }
  advance(timeMs) {
    if (timeMs <= this.#latest.value) return;
    this.#latest.value = timeMs;
    this.rows.expire(this.oldestMs);
  }
  find(key, fromMs, toMs) {
    return this.#layout.query.rowsOf(this.rows, key, Math.max(fromMs, this.oldestMs), toMs);
  }
};

// streams/operators/failed-rows.ts
function attempt(context, compute) {
  try {
    return compute();
  } catch (error) {
    context.fail(error);
    return void 0;
  }
}
function attemptAgain(context, compute) {
  try {
    return compute();
  } catch (error) {
    if (!context.skipsFailures || error instanceof StreamsError || lacksSchema(error)) throw error;
    return void 0;
  }
}

// streams/operators/tables.ts
var NOT_FOUND = { value: null, timestamp: -1 };
var EXPIRED = { value: null, timestamp: -1 };
var TableStore = class {
  layout;
  sendsFormer = false;
  mayHold = true;
  constructor(layout) {
    this.layout = layout;
  }
  /** `flow` comes from the node that writes the store. */
  tableOf(flow, closing) {
    return {
      flow,
      closing,
      view: () => viewOf(this.layout),
      sendFormer: () => this.sendsFormer = true,
      sendAtOnce: () => void (this.mayHold = false)
    };
  }
};
function viewOf(layout) {
  return {
    stores: [layout],
    open(context) {
      const rows = context.rows(layout.name);
      return (key) => {
        const rowKey = layout.rowKeyOf(key);
        const row = rows.get(rowKey);
        if (row !== void 0)
          return {
            value: layout.values.unpack(row.value),
            timestamp: layout.timestampOf?.(key) ?? row.timestamp
          };
        const windowMs = layout.timeOf?.({ key: rowKey, value: "", timestamp: -1 }) ?? Infinity;
        return windowMs < rows.expiredBeforeMs ? EXPIRED : NOT_FOUND;
      };
    }
  };
}
var TableWriter = class {
  rows;
  #store;
  #context;
  #isHeld;
  constructor(context, store) {
    this.rows = context.rows(store.layout.name);
    this.#store = store;
    this.#context = context;
    this.#isHeld = store.mayHold && context.mayHold && this.rows.hold(
      ({ key, row, former, timestamp, headers }) => this.#forward(key, row?.value ?? null, former?.value, row?.timestamp ?? timestamp, headers)
    );
  }
  put(key, value, timestamp, cause) {
    if (this.#isHeld) return this.rows.put(key, value, timestamp, cause);
    const former = value === null || this.#store.sendsFormer ? this.rows.get(key)?.value : void 0;
    this.rows.put(key, value, timestamp);
    if (value !== null || !this.#context.holdsUpdates)
      this.#forward(key, value, former, timestamp, cause.headers);
    else if (former !== void 0) this.#forward(key, value, former, cause.timestamp, cause.headers);
  }
  #forward(rowKey, value, former, timestamp, headers) {
    const { layout, sendsFormer } = this.#store;
    const key = layout.keyOf(rowKey);
    const change = {
      value: layout.values.unpackNullable(value),
      former: sendsFormer ? layout.values.unpackNullable(former) : null
    };
    this.#context.forward(recordOf(key, change, layout.timestampOf?.(key) ?? timestamp, headers));
  }
};
function storing(store, valueOf2, savesTombstones) {
  const { keys, values } = store.layout;
  return (context) => {
    const writer = new TableWriter(context, store);
    return (record) => {
      const [key, value] = [keys.pack(record.key), values.packNullable(valueOf2(record.value, record.key))];
      if (value === null && savesTombstones?.(store) && writer.rows.get(key) === void 0) return;
      writer.put(key, value, record.timestamp, record);
    };
  };
}
function tableOf(from, name, storeName, rowCheck) {
  const store = new TableStore(keyValueLayout({ ...storeName, key: from.key, value: from.value }));
  const isStored = () => flow.node.stores.size > 0;
  const flow = step(from, name, (context) => {
    const update = isStored() ? storing(store, (value) => value)(context) : (record) => context.forward(withValue(record, { value: record.value, former: null }));
    const check = rowCheck?.(context, isStored() ? store.layout : void 0);
    return (record) => {
      if (record.key === null) return context.drop("null");
      check?.(record);
      update(record);
    };
  });
  const table = store.tableOf(flow);
  function stored() {
    flow.graph.connect(flow.node, store.layout);
    return table;
  }
  if (storeName.isNamed) return stored();
  return {
    ...table,
    view: () => stored().view(),
    sendFormer: (mayAddStore) => (mayAddStore || isStored()) && stored().sendFormer(true)
  };
}
function storedTable(from, name, storeName, valueOf2, closing, savesTombstones) {
  const { key, value } = [from].flat()[0];
  const store = new TableStore(keyValueLayout({ name: storeName, isNamed: true, key, value }));
  const operator = storing(store, (change, key2) => valueOf2(change.value, key2), savesTombstones);
  return store.tableOf(step(from, name, operator, [store.layout]), closing);
}
function derive(parent, kind, to, settings) {
  const { key = parent.flow.key, value = parent.flow.value, store } = settings;
  const from = { ...parent.flow, key, value };
  const name = from.graph.name(`KTABLE-${kind}`, settings.name);
  const valueOf2 = (value2, key2) => value2 === null ? null : to(value2, key2);
  let sendsFormer = kind === "FILTER" && parent.sendFormer(false);
  if (store !== void 0)
    return storedTable(
      from,
      name,
      store,
      valueOf2,
      parent.closing,
      kind === "FILTER" ? (kept) => sendsFormer || kept.sendsFormer : void 0
    );
  const savesTombstones = kind === "FILTER" && !parent.isSelfJoined;
  return {
    ...parent,
    isComputed: parent.isComputed || kind === "MAPVALUES",
    flow: step(from, name, (context) => (record) => {
      const change = record.value;
      const value2 = attempt(context, () => valueOf2(change.value, record.key));
      const former = sendsFormer ? attemptAgain(context, () => valueOf2(change.former, record.key)) ?? null : null;
      if (former === null && (value2 === void 0 || savesTombstones && sendsFormer && value2 === null))
        return;
      context.forward(withValue(record, { value: value2 ?? null, former }));
    }),
    sendFormer: (mayAddStore) => sendsFormer ||= parent.sendFormer(mayAddStore),
    view() {
      const view = parent.view();
      return {
        stores: view.stores,
        open(context) {
          const find = view.open(context);
          return (key2) => {
            const found = find(key2);
            return found === EXPIRED ? found : foundOf(valueOf2(found.value, key2), found.timestamp);
          };
        }
      };
    }
  };
}
function foundOf(value, timestamp) {
  return value === null ? NOT_FOUND : { value, timestamp };
}
function streamOf({ flow }, name) {
  const updates = step(
    flow,
    flow.graph.name("KTABLE-TOSTREAM", name),
    ({ forward }) => (record) => forward(withValue(record, record.value.value))
  );
  return withTraits(updates, { givesUpdates: true });
}

// streams/operators/user-functions.ts
var import_node_util3 = __toESM(require_node_util(), 1);
var USE_MAP_ASYNC = "This step cannot wait. Do the waiting in mapAsync().";
function checkFunction(method, given) {
  if (typeof given !== "function")
    throw new TypeError(`${method}() needs a function, but got ${shown(given)}.`);
  return given;
}
function checkSynchronous(method, given) {
  if (import_node_util3.types.isAsyncFunction(given)) throw new TypeError(`${method}() got an async function. ${USE_MAP_ASYNC}`);
  return checkFunction(method, given);
}
function refusePromise(method, result) {
  if (typeof result !== "object" || result === null || !("then" in result) || typeof result.then !== "function")
    return result;
  if (import_node_util3.types.isPromise(result)) result.catch(() => {
  });
  throw new StreamsError(`The function of ${method}() returned a promise. ${USE_MAP_ASYNC}`);
}
function checkResult(method, result) {
  if (result === void 0)
    throw new TypeError(`The function of ${method}() returned undefined. Return a value, or null for none.`);
  return refusePromise(method, result);
}
function synchronous(method, given, self) {
  const call = checkSynchronous(method, given);
  return (...values) => refusePromise(method, call.apply(self, values));
}
function returning(method, given) {
  const call = checkSynchronous(method, given);
  return (...values) => checkResult(method, call(...values));
}
var DIGITS = /^-?\d+(\.\d+)?$/;
function withoutJoinedDigits(method, add) {
  function check(before, after, value) {
    if (typeof after !== "string" || typeof before !== "number" && typeof before !== "bigint") return;
    for (const [name, digits] of Object.entries(isFields2(value) ? value : { "": value }))
      if (typeof digits === "string" && DIGITS.test(digits) && (after === `${before}${digits}` || after === `${digits}${before}`))
        throw new StreamsError(
          `The function of ${method}() has joined a number and a string of digits${name && `, the field ${name},`} instead of adding them. Decimals are strings. Convert it, as with Number(), and start again. This sum is not stored, so it needs no reset.`
        );
  }
  return (...values) => {
    const [sum2, value] = values;
    const fields = isFields2(sum2) ? { ...sum2 } : void 0;
    const result = add(...values);
    check(sum2, result, value);
    if (fields && isFields2(result)) for (const name in fields) check(fields[name], result[name], value);
    return result;
  };
}
function isFields2(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !ArrayBuffer.isView(value);
}

// streams/stores/typed-stores.ts
function checkTime(ms, what) {
  if (typeof ms === "number" && Number.isSafeInteger(ms) && ms >= 0) return ms;
  throw new RangeError(`${what} is ${shown(ms)}. It must be a whole number of milliseconds since 1970.`);
}
function* entriesOf({ query }, rows) {
  for (const row of rows) yield query.entryOf(row);
}
function openKeyValueStore(layout, context, timestamp) {
  const { keys, values } = layout;
  const rows = context.rows(layout.name);
  const bound = (key) => key === void 0 ? void 0 : keys.pack(key);
  const put = (key, value) => rows.put(keys.pack(key), values.packNullable(value), timestamp());
  return {
    get: (key) => values.unpackNullable(rows.get(keys.pack(key))?.value) ?? void 0,
    put,
    delete: (key) => put(key, null),
    range: (from, to) => entriesOf(layout, rows.range(bound(from), bound(to))),
    all: () => entriesOf(layout, rows.range())
  };
}
function openSessionStore(layout, context, timestamp) {
  const { name, keys, values } = layout;
  const retained = new RetainedRows(context, layout);
  function rowKeyOf(window) {
    if (checkTime(window.start, `A start in the store ${name}`) > checkTime(window.end, `An end in the store ${name}`))
      throw new RangeError(`The session ${shown(window)} of the store ${name} ends before it starts.`);
    return layout.rowKeyOf(window);
  }
  function put(window, value) {
    retained.rows.put(rowKeyOf(window), values.packNullable(value), timestamp());
    if (value !== null && window.end < retained.oldestMs) context.drop("late");
    retained.advance(window.end);
  }
  return {
    get(window) {
      const row = retained.rows.get(rowKeyOf(window));
      return row === void 0 || window.end < retained.oldestMs ? void 0 : values.unpack(row.value);
    },
    put,
    delete: (window) => put(window, null),
    fetch(key, fromMs = 0, toMs = LAST_MS) {
      if (Number.isNaN(Math.min(fromMs, toMs)))
        throw new RangeError(
          `fetch() of the store ${name} needs times in milliseconds, but got ${shown([fromMs, toMs])}.`
        );
      return entriesOf(layout, retained.find(keys.pack(key), fromMs, toMs));
    },
    all: () => entriesOf(layout, retained.rows.between(retained.oldestMs, LAST_MS))
  };
}
function openWindowStore(layout, context, timestamp) {
  const store = openSessionStore(layout, context, timestamp);
  return {
    ...store,
    get: (key, start2) => store.get({ key, start: start2, end: start2 }),
    put: (key, value, start2) => store.put({ key, start: start2, end: start2 }, value),
    delete: (key, start2) => store.delete({ key, start: start2, end: start2 })
  };
}

// streams/topology/describe.ts
function describe(groups) {
  const parts = groups.map(({ id, nodes, isGlobal }) => {
    const lines = entriesOf2(nodes).map((entry) => `    ${textOf(entry)}
`).join("");
    return isGlobal ? `  Sub-topology: ${id} for global store (will not generate tasks)
${lines}` : `  Sub-topology: ${id}
${lines}
`;
  });
  return `Topologies:
 ${parts.join("")}`;
}
function textOf({ node: { plan, stores }, before, after }) {
  const list = (named) => inHashOrder(
    named.map(({ name }) => name),
    String
  ).join(", ");
  const [to, from] = [`
      --> ${after.names}`, `
      <-- ${before.names}`];
  if (plan.kind === "source") return `Source: ${plan.name} (topics: [${list(plan.topics)}])${to}`;
  if (plan.kind !== "sink") return `Processor: ${plan.name} (stores: [${list([...stores])}])${to}${from}`;
  return `Sink: ${plan.name} (${typeof plan.topic === "function" ? "extractor class: function" : `topic: ${plan.topic.name}`})${from}`;
}
function entriesOf2(nodes) {
  const entries = inHashOrder(nodes, ({ plan }) => plan.name).map((node) => ({
    node,
    before: new Neighbours(),
    after: new Neighbours(),
    weight: 1
  }));
  function grow(entry, weight) {
    entry.weight += weight;
    for (const parent of entry.before.entries) grow(parent, weight);
  }
  for (const entry of entries)
    for (const parentNode of entry.node.parents) {
      const parent = entries.find(({ node }) => node === parentNode);
      entry.before.add(parent);
      parent.after.add(entry);
      grow(parent, entry.weight);
    }
  return entries.sort(heavierFirst);
}
function heavierFirst(a, b) {
  return b.weight - a.weight || (a.node.plan.name < b.node.plan.name ? -1 : 1);
}
var Neighbours = class {
  entries = [];
  #first;
  add(entry) {
    this.#first ??= entry;
    let [low, high] = [0, this.entries.length];
    let middle = high === 2 ? this.entries.indexOf(this.#first) : high >> 1;
    for (; low < high; middle = low + high >> 1)
      if (heavierFirst(entry, this.entries[middle]) < 0) high = middle;
      else low = middle + 1;
    this.entries.splice(low, 0, entry);
  }
  get names() {
    return this.entries.map(({ node }) => node.plan.name).join(", ") || "none";
  }
};
function inHashOrder(items, nameOf3) {
  let buckets = 16;
  while (items.length > buckets * 0.75) buckets *= 2;
  function bucketOf(item) {
    let hash = 0;
    for (const character of nameOf3(item)) hash = hash * 31 + character.charCodeAt(0) | 0;
    return (hash ^ hash >>> 16) & buckets - 1;
  }
  return items.toSorted((a, b) => bucketOf(a) - bucketOf(b));
}

// streams/topology/graph.ts
function checkName(name, what) {
  if (typeof name === "string" && /^(?!\.\.?$)[\w.-]{1,249}$/.test(name)) return name;
  throw new TypeError(
    `${what} is ${shown(name)}. It must have 1 to 249 letters, digits, dots, dashes or underscores.`
  );
}
var Graph = class {
  #nodes = /* @__PURE__ */ new Map();
  #stores = /* @__PURE__ */ new Map();
  #topics = /* @__PURE__ */ new Set();
  #joinedSources = [];
  #globalSources = /* @__PURE__ */ new Set();
  #nextNumber = 0;
  #isBuilt = false;
  /** As in Java, a step uses up its number even if the user has named it. */
  name(prefix, given, suffix = "") {
    const number = String(this.#nextNumber++).padStart(10, "0");
    return given === void 0 ? `${prefix}-${number}` : given + suffix;
  }
  /** A store that the user has named takes no number. */
  storeName(prefix, given) {
    return { name: given ?? this.name(`${prefix}-STATE-STORE`), isNamed: given !== void 0 };
  }
  add(plan, parents = [], stores = []) {
    if (this.#isBuilt)
      throw new TypeError("The topology is already built. Add all steps before you call build().");
    if (this.#nodes.has(plan.name))
      throw new TypeError(`Two steps have the name ${plan.name}. Rename one of them.`);
    for (const parent of parents) this.checkOwn(parent);
    for (const { name, isRepartition } of plan.kind === "source" ? plan.topics : []) {
      const remedy = isRepartition ? "Give each step its own name." : "Read it once, and use that stream or table in both places.";
      if (this.#topics.has(name)) throw new TypeError(`The topology reads the topic ${name} twice. ${remedy}`);
      this.#topics.add(name);
    }
    const node = { plan, parents, children: [], stores: /* @__PURE__ */ new Set(), traits: {} };
    for (const store of stores) this.connect(node, store);
    for (const parent of parents) parent.children.push(plan.name);
    this.#nodes.set(plan.name, node);
    return node;
  }
  checkOwn(node) {
    if (this.#nodes.get(node.plan.name) !== node)
      throw new TypeError("The two sides come from different builders. Use one StreamsBuilder for both.");
  }
  declare(store) {
    const name = store.name.replaceAll(".", "_");
    if ((this.#stores.get(name) ?? store) !== store)
      throw new TypeError(`Two stores have the name ${store.name}. Rename one of them.`);
    this.#stores.set(name, store);
  }
  connect(node, store) {
    this.declare(store);
    node.stores.add(store);
  }
  uses(store) {
    return [...this.#stores.values()].includes(store);
  }
  copartition(sources) {
    this.#joinedSources.push([...new Set(sources)]);
  }
  makeGlobal(source) {
    this.#globalSources.add(source);
  }
  build() {
    if (this.#nodes.size === 0)
      throw new TypeError("The topology reads no topic. Call stream() or table() before build().");
    this.#isBuilt = true;
    const groups = groupsOf([...this.#nodes.values()]).map((nodes, id) => ({
      id,
      nodes,
      isGlobal: this.#globalSources.has(nodes[0])
    }));
    const members = groups.map(({ nodes }) => nodes);
    const [orders, formerOrders] = [ordersOf(members), ordersOf(members, true)];
    const lineageOf = lineagesOf([...this.#nodes.values()]);
    return {
      subtopologies: groups.filter(({ isGlobal }) => !isGlobal).map(({ id, nodes }) => this.#subtopology(id, nodes, orders[id], formerOrders[id], lineageOf)),
      globalTables: groups.filter(({ isGlobal }) => isGlobal).map(({ nodes }) => {
        const source = nodes[0].plan;
        return { source: { ...source, key: exact(source.key), children: [] }, store: storesOf(nodes)[0] };
      }),
      describe: () => describe(groups)
    };
  }
  #subtopology(id, nodes, order, formerOrder, lineageOf) {
    const topicsOf2 = (sources) => sources.flatMap(({ plan }) => plan.topics);
    const hasRepartition = (sources) => topicsOf2(sources).some(({ isRepartition }) => isRepartition);
    const joins = this.#joinedSources.filter(([source]) => nodes.includes(source));
    const meetOurKeys = joins.filter(hasRepartition).flat().filter((source) => !hasRepartition([source]));
    function planOf(node) {
      const { plan, children } = node;
      if (plan.kind === "sink") return plan;
      return plan.kind === "source" && meetOurKeys.includes(node) ? { ...plan, children, key: exact(plan.key) } : { ...plan, children };
    }
    return {
      id,
      nodes: nodes.map(planOf),
      stores: storesOf(nodes),
      copartitioned: joins.map(topicsOf2),
      order,
      formerOrder,
      lineages: new Map(
        storesOf(nodes).filter(({ isImplicit }) => !isImplicit).map((store) => [store, lineageOf(store)])
      )
    };
  }
};
function storesOf(nodes) {
  return [...new Set(nodes.flatMap(({ stores }) => [...stores]))];
}
function groupsOf(nodes) {
  const links = /* @__PURE__ */ new Map();
  const rootOf = (part) => links.has(part) ? rootOf(links.get(part)) : part;
  for (const node of nodes)
    for (const neighbour of [...node.parents, ...node.stores])
      if (rootOf(node) !== rootOf(neighbour)) links.set(rootOf(node), rootOf(neighbour));
  return [...Map.groupBy(nodes, rootOf).values()];
}
function exact(serde) {
  if (serde === text || placementOf(serde) !== serde) return serde;
  return {
    ...around(serde),
    decode(bytes2) {
      const key = serde.decode(bytes2);
      if (key === null) return key;
      const [theirs, ours] = [pack(bytes2), pack(serde.encode(key))];
      if (theirs === ours) return key;
      throw new TypeError(
        `The key is ${shown(theirs)} in the topic, but its serde writes ${shown(ours)}, so a join would miss it. Use a key serde that writes the same bytes as the topic's producer. For Debezium's events, use builder.table(topic, captured({ store })).`
      );
    }
  };
}

// streams/topology/plan.ts
function topicName(applicationId, { name, isRepartition }) {
  return isRepartition ? `${applicationId}-${name}` : name;
}
function rowsTopicOf(topic) {
  return { name: `${topic}-rows-repartition`, isRepartition: true };
}
function changelogName(applicationId, { name }) {
  return `${applicationId}-${name}-changelog`;
}
function sourcesOf({ nodes }) {
  return nodes.flatMap((node) => node.kind === "source" ? node.topics : []);
}
function sinksOf({ nodes }) {
  return nodes.flatMap((node) => node.kind === "sink" && typeof node.topic === "object" ? node.topic : []);
}
function checkTopology(topology) {
  if (Array.isArray(topology?.subtopologies)) return topology;
  throw new TypeError("The first argument must be a topology. Write builder.build().");
}

// streams/dsl/options.ts
var SERDES = ["name", "key", "value"];
function settingsOf(method, given, known) {
  if (given !== void 0 && (typeof given !== "object" || given === null || Array.isArray(given) || isSerde(given)))
    throw new TypeError(
      `The options of ${method}() must be an object with some of { ${known.join(", ")} }, but are ${shown(given)}.`
    );
  const entries = Object.entries(given ?? {}).filter(([, value]) => value !== void 0);
  const checked = entries.map(([option, value]) => {
    const what = `The option ${option} of ${method}()`;
    if (!known.includes(option)) {
      const nearest = nearestKey(option, known);
      throw new TypeError(
        `${method}() has no option ${option}. ${nearest === void 0 ? `It has ${known.join(", ")}.` : `Did you mean ${nearest}?`}`
      );
    }
    if (option === "name" || option === "store") return [option, checkName(value, what)];
    if (!["key", "value", "otherValue"].includes(option)) return [option, value];
    if (!isSerde(value))
      throw new TypeError(`${what} is ${shown(value)}. It must be a serde, such as text, long or json().`);
    return [option, option === "key" ? forKeys(value) : value];
  });
  return Object.fromEntries(checked);
}
function nameOf(method, given) {
  return settingsOf(method, given, ["name"]).name;
}
function storeSettingsOf(method, given, more = []) {
  return settingsOf(method, typeof given === "string" ? { store: given } : given, [
    "store",
    ...SERDES,
    ...more
  ]);
}
function checkCount(count, what) {
  if (Number.isSafeInteger(count) && count > 0) return count;
  throw new RangeError(`${what} is ${shown(count)}. It must be a whole number above 0.`);
}

// streams/dsl/captured.ts
var capturedRow = json({ largeNumbers: "bigint" });
function keysLayout(topic, given) {
  const name = given ?? `${topic}-captured-keys`;
  return {
    ...keyValueLayout({ name, isNamed: true, key: capturedKey, value: capturedRow }),
    isImplicit: given === void 0
  };
}
var eventSerdes = /* @__PURE__ */ new WeakMap();
function isCaptured(value) {
  return eventsOf(value) !== void 0;
}
function eventsOf(value) {
  return value && eventSerdes.get(value);
}
function captured(options) {
  const given = settingsOf("captured", options, [...SERDES, "store", "timestamp", "schemaless"]);
  const { schemaless = false, ...others } = options ?? {};
  const keyNumbers = new KeyNumbers();
  const key = serdeOf(
    given.key,
    keyDecoder(given.key, schemaless, keyNumbers),
    (id) => typeof id === "object" ? id : { id }
  );
  const decode2 = rowDecoder(given.value, schemaless);
  const value = serdeOf(
    given.value,
    (bytes2) => fillPlaceholders(decode2(bytes2)),
    (after) => ({ op: "c", after })
  );
  eventSerdes.set(value, {
    value: { ...value, decode: decode2 },
    newestColumnsOf: (last) => newestColumnsOf(last, given.value),
    keyNumbers
  });
  return { ...others, key, value };
}
function serdeOf(inner, decode2, messageOf2) {
  return {
    schemas: inner?.schemas,
    decode: decode2,
    encode: (value) => inner ? inner.encode(messageOf2(value)) : capturedRow.encode({ schema: {}, payload: messageOf2(value) })
  };
}

// streams/operators/processor.ts
var import_node_util4 = __toESM(require_node_util(), 1);

// streams/stores/due-rows.ts
var DueRows = class {
  #rows;
  #timeOf;
  /** No row is due before this time. */
  #earliestMs = 0;
  /** The earliest time among the rows that were put since the last scan began. */
  #addedMs = Infinity;
  /** Whether the earliest row may be gone, or have a later time now. */
  #isStale = true;
  constructor(context, { name, timeOf: timeOf2 }) {
    this.#rows = context.rows(name);
    this.#timeOf = timeOf2;
  }
  /** When the first row is due. Without `isExact`, the answer is cheap and may be too early. */
  dueMs(isExact) {
    if (isExact && this.#isStale) {
      const [first] = this.#rows.between(Math.min(this.#earliestMs, this.#addedMs, LAST_MS), LAST_MS);
      this.#earliestMs = first === void 0 ? Infinity : this.#timeOf(first);
      this.#addedMs = Infinity;
      this.#isStale = false;
    }
    return Math.min(this.#earliestMs, this.#addedMs);
  }
  get(key) {
    return this.#rows.get(key);
  }
  put(row) {
    this.#rows.put(row.key, row.value, row.timestamp);
    this.#isStale = true;
    this.#addedMs = Math.min(this.#addedMs, this.#timeOf(row));
  }
  delete(key, timestamp) {
    this.#isStale = true;
    if (this.#rows.get(key) !== void 0) this.#rows.put(key, null, timestamp);
  }
  /** Deletes each row that is due by `untilMs`, and gives it to `take`, earliest first. `take` may put and delete rows. */
  drain(untilMs, take) {
    while ((this.#earliestMs = Math.min(this.#earliestMs, this.#addedMs)) <= untilMs) {
      this.#addedMs = Infinity;
      this.#earliestMs = this.#scan(untilMs, take);
    }
  }
  /** Returns the time at which the next scan starts. */
  #scan(untilMs, take) {
    for (const row of this.#rows.between(this.#earliestMs, LAST_MS)) {
      const dueMs = this.#timeOf(row);
      if (dueMs >= this.#addedMs) return this.#earliestMs;
      if (dueMs > untilMs) return dueMs;
      this.#earliestMs = dueMs;
      this.#rows.put(row.key, null, untilMs);
      take(row);
    }
    return Infinity;
  }
};

// streams/operators/processor.ts
var WALL_TICK_MS = 100;
function checkClock(clock) {
  if (clock === "stream" || clock === "wall") return clock;
  throw new TypeError(`The clock is ${shown(clock)}. It must be 'stream' or 'wall'.`);
}
function isHeader(header) {
  const { key, value } = Object(header);
  return typeof key === "string" && (value === null || ArrayBuffer.isView(value));
}
var ProcessorStep = class {
  #context;
  #method;
  #definitions;
  /** Each function fires the due timers of its definition. */
  #timers = /* @__PURE__ */ new Map();
  #process;
  close;
  /** The record, timer or scheduled call in hand. A scheduled call has undefined as its key. */
  #inHand;
  #isStarting = true;
  constructor(context, method, start2, definitions) {
    this.#context = context;
    this.#method = method;
    this.#definitions = definitions;
    const started = start2(this.#userContext());
    this.#isStarting = false;
    const { process: process3, close } = typeof started === "function" ? { process: started } : Object(started);
    if (typeof process3 !== "function")
      throw new StreamsError(
        `The function of ${method}() must return the handler for records: ${method}((context) => (value, key) => { ... }).`
      );
    this.#process = synchronous(method, process3, started);
    this.close = synchronous("close", close ?? (() => {
    }), started);
    const idle = definitions.find((definition) => "clock" in definition && !this.#timers.has(definition));
    if (idle !== void 0)
      throw new StreamsError(
        `The timers of ${idle.plan.name} would never fire. Call context.timers() when the processor starts.`
      );
  }
  /** Due timers fire first, because the record could otherwise replace a timer whose time has passed. */
  process(record) {
    try {
      this.#fireTimers();
    } finally {
      this.#handle(record, () => this.#process(record.value, record.key, record));
    }
    this.#fireTimers();
  }
  #fireTimers() {
    for (const fire of this.#timers.values()) fire();
  }
  #handle(record, call) {
    const outer = this.#inHand;
    this.#inHand = record;
    try {
      call();
    } finally {
      this.#inHand = outer;
    }
  }
  #userContext() {
    const context = this.#context;
    return {
      taskId: context.taskId,
      now: (clock) => context.now(checkClock(clock)),
      place: () => context.place(),
      store: (definition) => this.#declared(definition, "store").open(context, () => this.#timestamp()),
      timers: (definition, onTimer) => this.#openTimers(this.#declared(definition, "timers"), synchronous("timers", onTimer)),
      schedule: (interval, clock, given) => {
        const [intervalMs, checked, call] = [
          msOf(interval, "The interval", 1),
          checkClock(clock),
          synchronous("schedule", given)
        ];
        return context.schedule(
          intervalMs,
          checked,
          (nowMs) => this.#handle(recordOf(void 0, null, nowMs, []), () => call(nowMs))
        );
      },
      forward: (given, details) => {
        if (this.#method === "processValues") return this.#forward(this.#inHand?.key, given, details);
        const record = Object(given);
        if (record.key === void 0 || record.value === void 0)
          throw new TypeError(`forward() needs { key, value }, but got ${shown(given)}.`);
        return this.#forward(record.key, record.value, record);
      }
    };
  }
  #declared(definition, method) {
    const name = Object(definition).plan?.name ?? shown(definition);
    if (!this.#definitions.includes(definition))
      throw new StreamsError(
        `The store ${name} is not among the definitions in the option stores of ${this.#method}().`
      );
    const right = "clock" in definition ? "timers" : "store";
    if (method !== right) throw new StreamsError(`Open ${name} with context.${right}().`);
    return definition;
  }
  /** The timestamp of a change in a store. */
  #timestamp() {
    return this.#isStarting ? Math.max(0, this.#context.now("stream")) : this.#current("change a store").timestamp;
  }
  #current(action) {
    if (this.#inHand !== void 0) return this.#inHand;
    throw new StreamsError(
      `A processor can ${action} only while it handles a record, a timer or a scheduled call. Use mapAsync() to wait for I/O.`
    );
  }
  #forward(key, value, details = {}) {
    const current = this.#current("forward");
    const { timestamp = current.timestamp, headers = current.headers } = details;
    if (key === void 0)
      throw new StreamsError(
        "A scheduled call of processValues() has no key to forward. Use timers, or process()."
      );
    if (typeof details !== "object")
      throw new TypeError("forward() of processValues() takes the value first, and no key.");
    if (headers !== current.headers && !(Array.isArray(headers) && headers.every(isHeader)))
      throw new TypeError(
        `The headers are ${shown(headers)}. They must be a list of { key: string, value: Buffer or null }.`
      );
    this.#context.forward(
      recordOf(key, checkResult(this.#method, value), checkTime(timestamp, "The timestamp"), headers)
    );
  }
  #openTimers(definition, onTimer) {
    const { plan, clock, keys } = definition;
    if (this.#timers.has(definition))
      throw new StreamsError(
        `The timers of ${plan.name} are already open. Call context.timers() only when the processor starts.`
      );
    const rows = new DueRows(this.#context, plan);
    let firing;
    const fireOne = (row) => {
      const [key, atMs] = [keys.unpack(row.key), plan.timeOf(row)];
      firing = row;
      try {
        this.#handle(recordOf(key, null, atMs, []), () => onTimer(key, atMs));
      } finally {
        firing = void 0;
      }
    };
    const quiet = clock === "stream" ? this.#context.clock(void 0) : void 0;
    const fire = () => rows.drain(Math.max(this.#context.now(clock), quiet?.nowMs() ?? -1), fireOne);
    quiet?.watch({ dueMs: (isExact) => rows.dueMs(isExact), close: fire });
    this.#timers.set(definition, fire);
    this.#context.schedule(clock === "wall" ? WALL_TICK_MS : 1, clock, fire);
    return {
      set: (key, atMs) => {
        const row = {
          key: keys.pack(key),
          value: int64(checkTime(atMs, "The timer's time")),
          timestamp: this.#timestamp()
        };
        if (row.key === firing?.key && row.value <= firing.value)
          throw new RangeError(
            `The timer of ${shown(key)} would fire endlessly. Set it to a time after ${plan.timeOf(firing)}.`
          );
        if (this.#method === "processValues" && !(0, import_node_util4.isDeepStrictEqual)(key, this.#inHand?.key))
          throw new StreamsError(
            "processValues() can set a timer only for the current key. Use process() for other keys."
          );
        rows.put(row);
      },
      get(key) {
        const row = rows.get(keys.pack(key));
        return row && plan.timeOf(row);
      },
      cancel: (key) => rows.delete(keys.pack(key), this.#timestamp())
    };
  }
};

// streams/operators/stateless.ts
function filter(test) {
  return ({ forward }) => (record) => {
    if (test(record.value, record.key)) forward(record);
  };
}
function peek(look) {
  return ({ forward }) => (record) => {
    look(record.value, record.key);
    forward(record);
  };
}
function mapValues(to) {
  return ({ forward }) => (record) => forward(withValue(record, to(record.value, record.key)));
}
function selectKey(to) {
  return ({ forward }) => ({ key, value, timestamp, headers }) => forward(recordOf(to(value, key), value, timestamp, headers));
}
function map(to) {
  return ({ forward }) => (record) => forward(withPair("map", record, to(record.value, record.key)));
}
function flatMapValues(to) {
  return ({ forward }) => (record) => {
    for (const value of listOf("flatMapValues", to(record.value, record.key)))
      forward(withValue(record, checkResult("flatMapValues", value)));
  };
}
function flatMap(to) {
  return ({ forward }) => (record) => {
    for (const pair of listOf("flatMap", to(record.value, record.key)))
      forward(withPair("flatMap", record, pair));
  };
}
function branch(branches) {
  return ({ forward }) => (record) => {
    const chosen = branches.find(({ test }) => test(record.value, record.key));
    if (chosen !== void 0) forward(record, chosen.child);
  };
}
function withPair(method, { timestamp, headers }, pair) {
  const { key, value } = Object(checkResult(method, pair));
  if (key === void 0 || value === void 0)
    throw new TypeError(
      `The function of ${method}() must return { key, value }, but returned ${shown(pair)}.`
    );
  return recordOf(checkResult(method, key), checkResult(method, value), timestamp, headers);
}
function listOf(method, list) {
  if (typeof list === "object" && list !== null && Symbol.iterator in list && !ArrayBuffer.isView(list))
    return list;
  throw new TypeError(
    `The function of ${method}() must return a list, such as [] or [one], but returned ${shown(list)}.`
  );
}

// streams/operators/join-sides.ts
function placeBeside(flow, other, { name = flow.node.plan.name, key, value }) {
  if (isPlaced(flow)) return withSerdes(flow, { key, value });
  return repartition(withSerdes(withDefaultKey(flow, other.key), { key, value }), name, {
    placement: other.placedBy[0]
  });
}
function keepNullKeys({ gates }) {
  for (const gate of gates) gate.keepsNullKeys = true;
}
function copartition(...sides) {
  const { graph } = sides[0];
  for (const { node } of sides) graph.checkOwn(node);
  const sources = sides.flatMap((side) => side.sources);
  graph.copartition(sources);
  const encoders = [...new Set(sides.flatMap(({ placedBy }) => placedBy))];
  if (encoders.length === 1) return () => {
  };
  const topics = sources.flatMap(
    ({ plan }) => plan.kind === "source" ? plan.topics.map(({ name }) => name) : []
  );
  return (key) => {
    const forms = encoders.map((encoder) => bytesOf(encoder, key));
    if (forms.some((form) => form !== forms[0]))
      throw new StreamsError(
        `The key serdes of ${topics.join(" and ")} do not write the same bytes for the key ${shown(key)}, so the sides of their join would miss each other. Give both sides one key serde, or call repartition({ key }) on one side.`
      );
  };
}
function bytesOf(encoder, key) {
  try {
    return pack(encoder.encode(key));
  } catch {
    return void 0;
  }
}

// streams/operators/stream-join.ts
var SORTED_ROWS = 1e3;
function joinStreams(first, second, kind, joiner, settings) {
  const { graph } = first;
  const { name, store, beforeMs, afterMs, graceMs } = settings;
  const leftFlow = placeBeside(first, second, { ...settings, name: name && `${name}-left` });
  const rightFlow = placeBeside(second, leftFlow, {
    name: name && `${name}-right`,
    key: settings.key,
    value: settings.otherValue
  });
  const [keepsLeft, keepsRight] = [kind !== "join", kind === "outerJoin"];
  if (keepsLeft) [leftFlow, rightFlow].forEach(keepNullKeys);
  const leftKeeper = graph.name("KSTREAM-WINDOWED", name, "-this-windowed");
  const rightKeeper = graph.name("KSTREAM-WINDOWED", name, "-other-windowed");
  const leftNumbered = graph.name(keepsRight ? "KSTREAM-OUTERTHIS" : "KSTREAM-JOINTHIS");
  const rightNumbered = graph.name(keepsLeft ? "KSTREAM-OUTEROTHER" : "KSTREAM-JOINOTHER");
  const storeName = (numbered, suffix) => ({
    name: `${store === void 0 ? numbered : store + suffix}-store`,
    isNamed: store !== void 0
  });
  function partsOf({ value }, numbered, suffix) {
    const layout = windowLayout(
      { ...storeName(numbered, suffix), key: leftFlow.key, value },
      beforeMs + afterMs,
      // A record in order must still find its earliest partner.
      Math.max(beforeMs + afterMs, Math.max(beforeMs, afterMs) + 1) + graceMs
    );
    return {
      name: name === void 0 ? numbered : name + suffix,
      layout,
      store: { ...layout, shape: "records of a join", query: void 0 }
    };
  }
  const left = {
    ...partsOf(leftFlow, leftNumbered, keepsRight ? "-outer-this-join" : "-this-join"),
    tag: "",
    reachMs: afterMs,
    standsAlone: keepsLeft,
    pair: (own, other) => [own, other]
  };
  const right = {
    ...partsOf(rightFlow, rightNumbered, keepsLeft ? "-outer-other-join" : "-other-join"),
    tag: "\0",
    reachMs: beforeMs,
    standsAlone: keepsRight,
    pair: (own, other) => [other, own]
  };
  const lonelyStore = {
    ...storeName(
      `KSTREAM-OUTERSHARED-${leftNumbered.slice(-10)}`,
      keepsRight ? "-outer-shared-join" : "-left-shared-join"
    ),
    shape: `records without a partner from ${beforeMs} ms before to ${afterMs} ms after`,
    timeOf: ({ key }) => timeAt(lonelyStore.name, key, 0) + (key[8] === left.tag ? left : right).reachMs
  };
  const join = {
    left,
    right,
    graceMs,
    lonelyStore: keepsLeft ? lonelyStore : void 0,
    checkKey: copartition(leftFlow, rightFlow)
  };
  const shared = keepsLeft ? [lonelyStore] : [];
  const keptLeft = step(leftFlow, leftKeeper, keep(join, left), [left.store]);
  const keptRight = step(rightFlow, rightKeeper, keep(join, right), [right.store]);
  const sides = [
    step(keptLeft, left.name, match(join, left, right), [right.store, ...shared]),
    step(keptRight, right.name, match(join, right, left), [left.store, ...shared])
  ];
  const combine = mapValues((pair, key) => joiner(...pair, key));
  const merged2 = step(sides, graph.name("KSTREAM-MERGE", name, "-merge"), combine);
  for (const flow of [keptLeft, keptRight, ...sides]) withTraits(flow, { clockOf: merged2.node });
  const holdsMs = Math.max(beforeMs, afterMs) + graceMs + 1;
  return {
    ...withTraits(merged2, {
      operation: kind,
      needsOrder: true,
      hasClock: true,
      ...keepsLeft && { holdsMs }
    }),
    value: internal
  };
}
function keep(join, own) {
  const [{ layout }, other] = [own, own === join.left ? join.right : join.left];
  return (context) => {
    const [retained, partners] = [new RetainedRows(context, layout), new RetainedRows(context, other.layout)];
    const clock = context.clock(`${join.left.store.name}:time`, retained.leastMs);
    const sequence = context.mark(`${layout.name}:seq`);
    return (record) => {
      const value = layout.values.packNullable(record.value);
      context.forward(record);
      if (record.key === null) return;
      const key = layout.keys.pack(record.key);
      let rowKey;
      do
        rowKey = windowRowKey(key, record.timestamp, ++sequence.value + 1 & 2147483647);
      while (retained.rows.get(rowKey) !== void 0);
      if (value === null) return;
      const fromMs = Math.max(0, record.timestamp - other.reachMs);
      const closedMs = clock.nowMs() - join.graceMs - other.reachMs - 1;
      const missesResult = other.standsAlone && fromMs <= closedMs && Array.from(partners.find(key, fromMs, Math.min(closedMs, record.timestamp + own.reachMs))).length > 0;
      if (record.timestamp < retained.oldestMs || fromMs < partners.oldestMs || missesResult)
        context.drop("late");
      retained.rows.put(rowKey, value, record.timestamp);
      retained.advance(Math.min(record.timestamp, clock.nowMs()));
    };
  };
}
function match(join, own, other) {
  return (context) => {
    const partners = new RetainedRows(context, other.layout);
    const clock = context.clock(`${join.left.store.name}:time`);
    const lonely = join.lonelyStore && LonelyRecords.of(context, join, join.lonelyStore);
    if (lonely !== void 0 && own === join.left)
      clock.watch({
        dueMs: (isExact) => lonely.dueMs(isExact),
        close: () => lonely.emitClosed(context, clock.nowMs(), [])
      });
    const emitAlone = (record) => context.forward(withValue(record, own.pair(record.value, null)));
    function findPartners(record) {
      const { timestamp } = record;
      join.checkKey(record.key);
      const key = own.layout.keys.pack(record.key);
      if (timestamp >= clock.nowMs()) lonely?.emitClosed(context, clock.nowMs(), record.headers);
      let isAlone = own.standsAlone;
      for (const row of partners.find(key, timestamp - other.reachMs, timestamp + own.reachMs)) {
        const partnerMs = other.layout.timeOf(row);
        isAlone = false;
        if (other.standsAlone) lonely.delete(other, key, partnerMs);
        const value = own.pair(record.value, other.layout.values.unpack(row.value));
        context.forward(recordOf(record.key, value, Math.max(timestamp, partnerMs), record.headers));
      }
      if (!isAlone) return;
      if (timestamp + own.reachMs + join.graceMs < clock.nowMs()) emitAlone(record);
      else lonely.add(own, key, record);
    }
    return (record) => {
      clock.see(record.timestamp);
      if (record.value === null || record.key === null && !own.standsAlone) context.drop("null");
      else if (record.key === null) emitAlone(record);
      else findPartners(record);
    };
  };
}
var LonelyRecords = class _LonelyRecords {
  static #byRows = /* @__PURE__ */ new WeakMap();
  #join;
  #name;
  #rows;
  /** The two sides in a task share one object. The left side starts first, and the right side takes the object over. */
  static of(context, join, store) {
    const rows = context.rows(store.name);
    const lonely = this.#byRows.get(rows) ?? new _LonelyRecords(context, join, store);
    if (!this.#byRows.delete(rows)) this.#byRows.set(rows, lonely);
    return lonely;
  }
  constructor(context, join, store) {
    this.#join = join;
    this.#name = store.name;
    this.#rows = new DueRows(context, store);
  }
  add({ tag, layout }, key, { value, timestamp }) {
    const rowKey = int64(timestamp) + tag + key;
    const items = [...this.#itemsOf(this.#rows.get(rowKey)), tag + layout.values.pack(value)];
    this.#rows.put({
      key: rowKey,
      value: `${int32(items.length)}${items.map(withLength).join("")}`,
      timestamp
    });
  }
  delete({ tag }, key, timestamp) {
    this.#rows.delete(int64(timestamp) + tag + key, timestamp);
  }
  dueMs(isExact) {
    return this.#rows.dueMs(isExact) + this.#join.graceMs + 1;
  }
  /** Gives the results of the windows that have closed, in the order of their timestamps. */
  emitClosed(context, nowMs, headers) {
    const closed = [];
    this.#rows.drain(nowMs - this.#join.graceMs - 1, (row) => {
      if (closed.push(row) === SORTED_ROWS) this.#emit(context, closed.splice(0), headers);
    });
    this.#emit(context, closed, headers);
  }
  #emit({ forward }, rows, headers) {
    const { left, right } = this.#join;
    for (const row of rows.sort((a, b) => a.key < b.key ? -1 : 1)) {
      const { layout, pair } = row.key[8] === left.tag ? left : right;
      const [key, timestamp] = [layout.keys.unpack(row.key.slice(9)), timeAt(this.#name, row.key, 0)];
      for (const item of this.#itemsOf(row))
        forward(recordOf(key, pair(layout.values.unpack(item.slice(1)), null), timestamp, headers));
    }
  }
  *#itemsOf(row) {
    if (row === void 0) return;
    const reader = new FieldReader(this.#name, row.value.slice(1));
    for (let left = reader.int32(); left > 0; left--) yield reader.take(reader.int32());
  }
};

// streams/operators/table-joins.ts
function lookUp(view, kind, keyOf, joiner) {
  return (context) => {
    const find = view.open(context);
    return (record) => {
      const key = record.value === null ? null : keyOf(record.value, record.key);
      const found = key === null ? void 0 : find(key);
      const row = found?.value ?? null;
      if (record.value === null || key === null && kind === "join") context.drop("null");
      else if (found === EXPIRED) context.drop("expired");
      else if (row === null && kind === "join") context.drop("unmatched");
      else {
        if (row === null && key !== null) context.countUnmatched();
        context.forward(withValue(record, joiner(record.value, row, record.key)));
      }
    };
  };
}
function joinTable(stream, table, kind, joiner, settings) {
  const placed = placeBeside(stream, table.flow, settings);
  if (kind !== "join") keepNullKeys(placed);
  const checkKey = copartition(placed, table.flow);
  function keyOf(_value, key) {
    if (key !== null) checkKey(key);
    return key;
  }
  const view = table.view();
  const name = stream.graph.name(kind === "join" ? "KSTREAM-JOIN" : "KSTREAM-LEFTJOIN", settings.name);
  const joined = step(placed, name, lookUp(view, kind, keyOf, joiner), view.stores);
  return {
    ...withTraits(joined, { operation: kind, needsOrder: true, looksUp: true, table: table.flow.node }),
    value: internal
  };
}
function joinGlobalTable(stream, table, kind, joiner, keyOf, name) {
  stream.graph.checkOwn(table.flow.node);
  if (kind !== "join") keepNullKeys(stream);
  const joined = step(
    stream,
    stream.graph.name("KSTREAM-LEFTJOIN", name),
    lookUp(table.view(), kind, keyOf, joiner)
  );
  return { ...withTraits(joined, { operation: kind }), value: internal };
}
function joinTables(left, right, kind, joiner, settings) {
  const { graph } = left.flow;
  const { key = left.flow.key, value = internal } = settings;
  const name = graph.name("KTABLE-MERGE", settings.name);
  const checkKey = copartition(left.flow, right.flow);
  const [keepsLeft, keepsRight] = [kind !== "join", kind === "outerJoin"];
  if (keepsLeft) left.sendFormer(true);
  if (keepsRight) right.sendFormer(true);
  const [leftView, rightView] = [left.view(), right.view()];
  let sendsFormer = false;
  const join = (a, b, key2) => (a === null ? b !== null && keepsRight : b !== null || keepsLeft) ? joiner(a, b, key2) : null;
  function side(own, name2, other, standsAlone, join2) {
    const operator = (context) => {
      const findOrThrow = other.open(context);
      const find = (key2) => attemptAgain(context, () => findOrThrow(key2)) ?? NOT_FOUND;
      return ({ key: key2, value: change, timestamp, headers }) => {
        checkKey(key2);
        const { value: value2, former } = change;
        const found = find(key2);
        if (found === EXPIRED) return context.drop("expired");
        const mayHaveResult = standsAlone && (value2 !== null || former !== null || own.isSelfJoined);
        if (found.value === null && !mayHaveResult && !sharesStore) return;
        const result = attempt(context, () => join2(value2, found.value, key2));
        const joined = {
          value: result ?? null,
          // The joiner may change the row in place, so its second call gets a new copy.
          former: sendsFormer ? attemptAgain(context, () => join2(former, find(key2).value, key2)) ?? null : null
        };
        if (result === void 0 && joined.former === null) return;
        context.forward(recordOf(key2, joined, Math.max(timestamp, found.timestamp), headers));
      };
    };
    return { ...step(own.flow, name2, operator, other.stores), key, value };
  }
  const sharesStore = leftView.stores.some((store) => rightView.stores.includes(store));
  left.sendAtOnce();
  right.sendAtOnce();
  const sides = [
    side(left, graph.name("KTABLE-JOINTHIS", settings.name, "-join-this"), rightView, keepsLeft, join),
    side(
      right,
      graph.name("KTABLE-JOINOTHER", settings.name, "-join-other"),
      leftView,
      keepsRight,
      (b, a, key2) => join(a, b, key2)
    )
  ];
  const closing = left.closing && right.closing && {
    afterMs: Math.max(left.closing.afterMs, right.closing.afterMs),
    clocks: [.../* @__PURE__ */ new Set([...left.closing.clocks, ...right.closing.clocks])]
  };
  if (settings.store !== void 0)
    return storedTable(sides, name, settings.store, (joined) => joined, closing);
  return {
    flow: step(sides, name, passOn),
    closing,
    isComputed: true,
    isSelfJoined: sharesStore || left.isSelfJoined || right.isSelfJoined,
    sendFormer: () => sendsFormer = left.sendFormer(true) && right.sendFormer(true),
    sendAtOnce() {
    },
    view: () => ({
      stores: [...leftView.stores, ...rightView.stores],
      open(context) {
        const [findLeft, findRight] = [leftView.open(context), rightView.open(context)];
        return (key2) => {
          const [a, b] = [findLeft(key2), findRight(key2)];
          if (a === EXPIRED || b === EXPIRED) return EXPIRED;
          return foundOf(join(a.value, b.value, key2), Math.max(a.timestamp, b.timestamp));
        };
      }
    })
  };
}

// streams/operators/aggregations.ts
function aggregate({ flow, name: groupName }, slicing, fold, settings) {
  const { key = flow.key, value = fold.serde ?? flow.value } = settings;
  const layout = slicing.layoutOf({
    ...flow.graph.storeName(`KSTREAM-${fold.kind}`, settings.store),
    key,
    value
  });
  flow.graph.declare(layout);
  const name = flow.graph.name(`KSTREAM-${fold.kind}`, settings.name);
  const placed = gathered(flow, groupName ?? layout.name, key);
  const store = new TableStore(layout);
  const sums = step(
    placed,
    name,
    (context) => slicing.start(context, layout, new TableWriter(context, store), fold),
    [layout]
  );
  return tableOfSums(withTraits(sums, traitsOf(slicing, fold)), store, slicing, { key, value });
}
function traitsOf({ windows }, { commutes }) {
  const operation = "AGGREGATE";
  if (windows !== void 0) return { operation, needsOrder: true, hasClock: true };
  return commutes ? { operation, counts: true } : { operation, needsOrder: true };
}
function tableOfSums(sums, store, { windows, joinedMs = 0 }, { key, value }) {
  if (windows === void 0) return store.tableOf({ ...sums, key, value });
  const table = store.tableOf(
    { ...sums, key: windows.serdeOf(key), value, placedBy: sums.placedBy.map(withoutWindow) },
    { afterMs: windows.closesAfterMs, clocks: [`${store.layout.name}:time`] }
  );
  return {
    ...table,
    view() {
      store.layout.extraMs = joinedMs;
      return table.view();
    }
  };
}
function addToRow(rowKey, record, { values }, writer, fold) {
  const row = writer.rows.get(rowKey);
  const sum2 = fold.add(
    row === void 0 ? fold.initial() : values.unpack(row.value),
    record.value,
    record.key
  );
  writer.put(rowKey, values.packNullable(sum2), Math.max(record.timestamp, row?.timestamp ?? 0), record);
}
var byKey = {
  layoutOf: keyValueLayout,
  start: (context, layout, writer, fold) => (record) => {
    if (record.key === null || record.value === null) context.drop("null");
    else addToRow(layout.keys.pack(record.key), record, layout, writer, fold);
  }
};
function byWindow(sizeMs, advanceMs, graceMs, retentionMs) {
  return {
    windows: { closesAfterMs: graceMs, serdeOf: (key) => timeWindowed(key, sizeMs) },
    layoutOf: (spec) => windowLayout(spec, sizeMs, retentionMs),
    start(context, layout, writer, fold) {
      const retained = new RetainedRows(context, layout);
      const clock = context.clock(`${layout.name}:time`, retained.leastMs);
      const firstOpen = neverReopened(context, layout);
      const firstOpenAt = (nowMs) => firstOpen(nowMs - sizeMs - graceMs + 1);
      firstOpenAt(clock.nowMs());
      return (record) => {
        if (record.key === null) return context.drop("null");
        const { timestamp } = record;
        const key = layout.keys.pack(record.key);
        const nowMs = clock.see(timestamp);
        const firstMs = Math.max(0, Math.floor((timestamp - sizeMs) / advanceMs) + 1) * advanceMs;
        const firstOpenMs = firstOpenAt(nowMs);
        if (firstMs < firstOpenMs) context.drop("late");
        for (let startMs = firstMs; startMs <= timestamp; startMs += advanceMs)
          if (startMs >= firstOpenMs) addToRow(windowRowKey(key, startMs), record, layout, writer, fold);
        return retained.advance(nowMs - nowMs % advanceMs);
      };
    }
  };
}
function bySession(gapMs, graceMs, retentionMs) {
  const closesAfterMs = gapMs + graceMs;
  return {
    windows: { closesAfterMs, serdeOf: sessionWindowed },
    // The store must still have the sessions that have closed in this millisecond.
    layoutOf: (spec) => sessionLayout(spec, retentionMs + 1),
    start(context, layout, writer, fold) {
      const retained = new RetainedRows(context, layout);
      const clock = context.clock(`${layout.name}:time`, retained.leastMs);
      const firstOpen = neverReopened(context, layout);
      const firstOpenAt = (nowMs) => firstOpen(nowMs - closesAfterMs + 1);
      firstOpenAt(clock.nowMs());
      return (record) => {
        const { key, timestamp } = record;
        if (key === null) return context.drop("null");
        const firstOpenEndMs = firstOpenAt(clock.nowMs());
        const near = [
          ...retained.find(
            layout.keys.pack(key),
            Math.max(timestamp - gapMs, firstOpenEndMs),
            timestamp + gapMs
          )
        ];
        const session = { key, start: timestamp, end: timestamp };
        let sum2 = fold.initial();
        for (const row of near) {
          const { start: start2, end } = layout.keyOf(row.key);
          session.start = Math.min(session.start, start2);
          session.end = Math.max(session.end, end);
          sum2 = fold.merge(sum2, layout.values.unpack(row.value), key);
        }
        const rowKey = layout.rowKeyOf(session);
        const isJustInTime = session.end === firstOpenEndMs - 1 && writer.rows.get(rowKey) === void 0;
        if (session.end < firstOpenEndMs && !isJustInTime) return context.drop("late");
        const packed = layout.values.packNullable(fold.add(sum2, record.value, key));
        if (session.start < session.end) for (const row of near) writer.put(row.key, null, timestamp, record);
        writer.put(rowKey, packed, timestamp, record);
        const nowMs = clock.see(timestamp);
        firstOpenAt(nowMs);
        return retained.advance(nowMs);
      };
    }
  };
}

// streams/dsl/folds.ts
var COUNT = {
  kind: "AGGREGATE",
  serde: long,
  commutes: true,
  initial: () => 0,
  add: (count) => count + 1,
  subtract: (count) => count - 1,
  merge: (count, other) => count + other
};
function reducerOf(given) {
  const reduce = withoutJoinedDigits("reduce", returning("reduce", given));
  return (sum2, value) => sum2 === null ? value : reduce(sum2, value);
}
function reducing(given) {
  const add = reducerOf(given);
  return { kind: "REDUCE", initial: () => null, add, merge: add };
}
function aggregating(initial, add) {
  return {
    kind: "AGGREGATE",
    serde: internal,
    initial: returning("aggregate", initial),
    add: withoutJoinedDigits("aggregate", returning("aggregate", add))
  };
}
function mergerOf(merge) {
  if (typeof merge !== "function")
    throw new TypeError(
      "aggregate() of sessions needs a third function, which merges the sums of two sessions."
    );
  return returning("aggregate", merge);
}

// streams/operators/final-results.ts
var SAME_AS_FIRST = -2;
var NOWHERE = { topic: "", partition: -1, offset: -1 };
function finalResults(parent, given) {
  const { flow, closing } = parent;
  if (closing === void 0)
    throw new TypeError(
      "final() needs a table of windows. Call window() or session() before the aggregation."
    );
  const { afterMs: closesAfterMs, clocks } = closing;
  parent.sendFormer(true);
  const name = given ?? flow.graph.name("KTABLE-SUPPRESS");
  const store = {
    ...flow.graph.storeName("KTABLE-SUPPRESS", given && `${given}-store`),
    shape: "final results",
    serdes: { key: flow.key, value: flow.value },
    timeOf: ({ value }) => timeAt(store.name, value, value.length - 8),
    changelogHeaders: [{ key: "v", value: unpack("") }]
  };
  const [keys, values] = [new Codec(store.name, flow.key), new Codec(store.name, flow.value)];
  const operator = (context) => {
    const waiting = new DueRows(context, store);
    const clock = context.clock(`${store.name}:time`);
    const close = () => waiting.drain(clock.nowMs() - closesAfterMs, emit);
    clock.watch({ dueMs: (isExact) => waiting.dueMs(isExact) + closesAfterMs, close });
    context.onClocks(clocks, (nowMs) => {
      clock.see(nowMs);
      close();
    });
    function emit(row) {
      const { value, timestamp, headers } = decode(store.name, row.value);
      if (value !== null)
        context.forward(
          recordOf(keys.unpack(row.key), { value: values.unpack(value), former: null }, timestamp, headers)
        );
    }
    return ({ key: window, value: change, timestamp, headers }) => {
      const { end } = window;
      if (clocks.length > 1 && end + closesAfterMs <= clock.nowMs()) return context.drop("late");
      const key = keys.pack(window);
      const [value, former] = [
        values.packNullable(change.value),
        values.packNullable(change.former)
      ];
      const row = waiting.get(key);
      const first = row === void 0 ? former : decode(store.name, row.value).first;
      const fields = encode({ timestamp, headers, first, former, value }, context.place() ?? NOWHERE);
      waiting.put({ key, value: fields + int64(end), timestamp });
      clock.see(timestamp);
      close();
    };
  };
  return {
    ...parent,
    isSelfJoined: false,
    closing: { ...closing, clocks: [`${store.name}:time`] },
    flow: withTraits(step(flow, name, operator, [store]), {
      needsOrder: true,
      hasClock: true,
      holdsMs: windowSizeOf(flow.key) + closesAfterMs
    }),
    view() {
      parent.sendAtOnce();
      const view = parent.view();
      return {
        stores: [store, ...view.stores],
        open(context) {
          const [waiting, find] = [context.rows(store.name), view.open(context)];
          return (key) => waiting.get(keys.pack(key)) === void 0 ? find(key) : NOT_FOUND;
        }
      };
    }
  };
}
function encode({ timestamp, headers, first, former, value }, { topic, partition, offset }) {
  return [
    int64(timestamp),
    int64(offset),
    withLength(topic),
    int32(partition),
    int32(headers.length),
    ...headers.map((header) => withLength(pack(header.key)) + withLength(header.value && pack(header.value))),
    withLength(first),
    former !== null && former === first ? int32(SAME_AS_FIRST) : withLength(former),
    withLength(value)
  ].join("");
}
function decode(store, bytes2) {
  const reader = new FieldReader(store, bytes2);
  const timestamp = reader.int64();
  reader.int64();
  reader.nullable();
  reader.int32();
  const headers = [];
  for (let left = reader.int32(); left > 0; left--) {
    const [key, value] = [reader.take(reader.int32()), reader.nullable()];
    headers.push({ key: unpack(key).toString(), value: value === null ? null : unpack(value) });
  }
  const first = reader.nullable();
  const length = reader.int32();
  const former = length === SAME_AS_FIRST ? first : reader.nullable(length);
  return { timestamp, headers, first, former, value: reader.nullable() };
}

// streams/operators/regrouping.ts
var NO_GROUP = { key: null, value: null };
function regroup(table, keyOf, valueOf2, { name, key = internalKey, value = table.flow.value }) {
  if (table.isSelfJoined)
    throw new TypeError(
      "groupBy() would count rows twice, because both sides of a join before it come from one table. Give that join the option store."
    );
  table.sendFormer(true);
  const values = forState(value);
  const flow = step(table.flow, table.flow.graph.name("KTABLE-SELECT", name), (context) => (record) => {
    function memberOf(row) {
      const member2 = row === null ? NO_GROUP : { key: keyOf(row, record.key), value: valueOf2(row, record.key) };
      if (member2.key === null || member2.value === null) return NO_GROUP;
      if (context.skipsFailures) values.encode(member2.value);
      return member2;
    }
    const change = record.value;
    const member = attempt(context, () => memberOf(change.value));
    const joins = member ?? NO_GROUP;
    const leaves = attemptAgain(context, () => memberOf(change.former)) ?? NO_GROUP;
    const send = (group, value2, former) => context.forward(recordOf(group, { value: value2, former }, record.timestamp, record.headers));
    const stays = joins !== NO_GROUP && leaves !== NO_GROUP && attemptAgain(context, () => pack(key.encode(joins.key)) === pack(key.encode(leaves.key)));
    if (leaves !== NO_GROUP && !stays) send(leaves.key, null, leaves.value);
    if (joins !== NO_GROUP) send(joins.key, joins.value, stays ? leaves.value : null);
    else if (change.value !== null && member !== void 0) context.drop("null");
  });
  return { flow: { ...withTraits(flow, { operation: "REGROUP" }), key, value }, name };
}
function aggregateChanges({ flow, name: groupName }, fold, settings) {
  const { graph } = flow;
  const { key = flow.key, value = fold.serde ?? flow.value } = settings;
  const layout = keyValueLayout({ ...graph.storeName("KTABLE-AGGREGATE", settings.store), key, value });
  graph.declare(layout);
  const placed = throughTopic(
    { ...withDefaultKey(flow, key), value: changeSerde(forState(flow.value)) },
    {
      topic: `${groupName ?? layout.name}-repartition`,
      sink: graph.name("KSTREAM-SINK", settings.name, "-sink"),
      source: graph.name("KSTREAM-SOURCE", settings.name, "-source")
    }
  );
  const store = new TableStore(layout);
  let hasWarned2 = false;
  const operator = (context) => {
    const writer = new TableWriter(context, store);
    return (record) => {
      const change = record.value;
      const rowKey = layout.keys.pack(record.key);
      const row = writer.rows.get(rowKey);
      function sumWith(added, subtracted) {
        let sum3 = layout.values.unpackNullable(row?.value);
        if (subtracted !== null && sum3 !== null) sum3 = fold.subtract(sum3, subtracted, record.key);
        if (added !== null) sum3 = fold.add(sum3 ?? fold.initial(), added, record.key);
        return layout.values.packNullable(sum3);
      }
      function checkBothFail(value2) {
        if (hasWarned2 || value2 === null) return;
        const [adds, subtracts] = [fold.add, fold.subtract].map((combine) => {
          const sum3 = () => layout.values.unpackNullable(row?.value) ?? fold.initial();
          return attemptAgain(context, () => layout.values.packNullable(combine(sum3(), value2, record.key))) !== void 0;
        });
        hasWarned2 = adds !== subtracts;
        if (hasWarned2)
          context.warn(
            `got a row that it can ${adds ? "add, but not subtract" : "subtract, but not add"}, so a change of that row makes the sum in store ${layout.name} wrong. Check rows in or before groupBy(). If a sum is wrong already, reset the application, which deletes its state and reads the inputs again.`
          );
      }
      const sum2 = sumAfter(context, change, sumWith, checkBothFail);
      if (sum2 !== void 0) writer.put(rowKey, sum2, Math.max(record.timestamp, row?.timestamp ?? 0), record);
    };
  };
  const sums = step(placed, graph.name(`KTABLE-${fold.kind}`, settings.name), operator, [layout]);
  return store.tableOf({
    ...withTraits(sums, {
      operation: "AGGREGATE",
      subtracts: true,
      ...!fold.commutes && { prefersOrder: true }
    }),
    key,
    value
  });
}
function sumAfter(context, { value, former }, sumWith, checkBothFail) {
  try {
    return sumWith(value, former);
  } catch (error) {
    if (!context.skipsFailures) throw error;
    for (const one of [value, former]) checkBothFail(one);
    if (former === null) throw error;
    const rest = attemptAgain(context, () => sumWith(null, former));
    const wasNeverAdded = rest === void 0 && attemptAgain(context, () => sumWith(former, null)) === void 0;
    if (wasNeverAdded) return value === null ? void 0 : sumWith(value, null);
    context.fail(error);
    return rest;
  }
}
function changeSerde(inner) {
  const packed = (value) => pack(inner.encode(value));
  return {
    schemas: inner.schemas,
    encode({ value, former }) {
      if (value === null) return unpack(`${packed(former)}\0`);
      const first = packed(value);
      return unpack(
        former === null ? `${first}` : `${varint(first.length * 2)}${first}${packed(former)}`
      );
    },
    decode(bytes2) {
      const [body, form] = [bytes2.subarray(0, -1), bytes2.at(-1)];
      if (form === 0) return { value: null, former: inner.decode(body) };
      if (form === 1) return { value: inner.decode(body), former: null };
      const start2 = body.findIndex((byte) => byte < 128) + 1;
      const end = start2 + body.subarray(0, start2).reduceRight((sum2, byte) => sum2 * 128 + (byte & 127), 0) / 2;
      if (form !== 2 || start2 === 0 || end > body.length)
        throw new TypeError("The record is not a change of a table.");
      return { value: inner.decode(body.subarray(start2, end)), former: inner.decode(body.subarray(end)) };
    }
  };
}
function varint(value) {
  return value < 128 ? String.fromCharCode(value) : String.fromCharCode(value & 127 | 128) + varint(value >>> 7);
}

// streams/operators/near-misses.ts
var import_node_util5 = __toESM(require_node_util(), 1);
var NearMisses = class {
  /** Has the widths of all foreign keys, and keeps those that found no row. */
  foreignKeys = new KeySample();
  #table;
  #name;
  constructor(table, name) {
    this.#table = table;
    this.#name = name;
  }
  /** `has` looks into the task's own rows. */
  missed(context, foreignKey, has2) {
    const { sample } = this.#table;
    this.foreignKeys.add(foreignKey);
    this.#compare(context, foreignKey, sample.like(foreignKey));
    const usual = withColumns(foreignKey, (value, column) => {
      if (typeof value !== "string") return value;
      if (sample.ignoresCase(column)) return value.toLowerCase();
      const text2 = withoutPadding(value);
      return text2 + " ".repeat(Math.max(0, (sample.widthOf(column) ?? 0) - widthOf(text2)));
    });
    if (usual !== foreignKey && has2(usual)) this.#compare(context, foreignKey, usual);
  }
  rowArrived(context, { key, headers }) {
    this.#table.sample.readHeaders(headers);
    this.#table.sample.add(key);
    this.#compare(context, this.foreignKeys.like(key), key);
  }
  #compare(context, foreignKey, key) {
    if (foreignKey === void 0 || key === void 0 || this.#table.isAmbiguous) return;
    const wanted = new Map(columnsOfKey(foreignKey));
    const fixes = columnsOfKey(key).filter(([column, value]) => !(0, import_node_util5.isDeepStrictEqual)(wanted.get(column), value)).map(([column, value]) => this.#fixOf(column, wanted.get(column), value));
    if (fixes.length > 0 && !fixes.includes(void 0))
      context.refuse(
        `A join has found no row for the foreign key ${shown(foreignKey)}, but its table has the key ${shown(key)}. The database takes them as equal, so the results lack rows. ${[...new Set(fixes)].join(" ")} Then reset the application.`,
        `equal keys ${this.#name}`
      );
  }
  /** Undefined if the two values may also differ for the database. */
  #fixOf(column, wanted, present) {
    if (this.#table.hasSeveralForms(column))
      return `The table's keys have several types or scales. Give a numeric key column a scale. ${refillAdvice()}`;
    if (typeof wanted !== "string" || typeof present !== "string") return void 0;
    if (this.#table.sample.ignoresCase(column))
      return wanted.toLowerCase() === present.toLowerCase() ? caseFixOf(column, present) : void 0;
    if (withoutPadding(wanted) !== withoutPadding(present)) return void 0;
    const padded = wanted.length > present.length ? this.foreignKeys : this.#table.sample;
    if (padded.widthOf(column) === void 0) return void 0;
    const padding = present.endsWith(" ") ? `.padEnd(${widthOf(present)})` : "";
    return `Let the function by return ${column || "the text"} with .trimEnd()${padding}, because a char(n) is padded with spaces.`;
  }
};
function caseFixOf(column, present) {
  const update = "First write the table's keys in lower case, with UPDATE TABLE SET KEY = lower(KEY). ";
  return `${present === present.toLowerCase() ? "" : update}Let the function by return ${column || "the text"} with .toLowerCase(), because a citext ignores case.`;
}

// streams/operators/subscriptions.ts
var import_node_buffer5 = __toESM(require_node_buffer(), 1);
var [LEAVE, JOIN] = [0, 2];
var NO_HASH = 128;
var IS_EMPTY = 64;
var HASH_BYTES = 16;
var subscriptionSerde = {
  encode: ({ instruction, hash, key, partition }) => unpack(String.fromCharCode(1 | (hash ? 0 : NO_HASH), instruction) + hash + key + int32(partition)),
  decode(bytes2) {
    const start2 = 2 + (bytes2[0] & NO_HASH ? 0 : HASH_BYTES);
    if ((bytes2[0] & ~NO_HASH) !== 1 || bytes2.length < start2 + 4)
      throw new TypeError("The record is not a subscription of a join by foreign key, in version 1.");
    return {
      instruction: bytes2[1],
      hash: pack(bytes2.subarray(2, start2)),
      key: pack(bytes2.subarray(start2, -4)),
      partition: bytes2.readInt32BE(bytes2.length - 4)
    };
  }
};
var answerSerde = {
  encode: ({ hash, value }) => unpack(String.fromCharCode((hash ? 0 : NO_HASH) | (value === "" ? IS_EMPTY : 0)) + hash + (value ?? "")),
  decode(bytes2) {
    const start2 = 1 + (bytes2[0] & NO_HASH ? 0 : HASH_BYTES);
    if (bytes2[0] & ~(NO_HASH | IS_EMPTY) || bytes2.length < start2)
      throw new TypeError("The record is not an answer of a join by foreign key.");
    return {
      hash: pack(bytes2.subarray(1, start2)),
      value: bytes2.length > start2 || bytes2[0] & IS_EMPTY ? pack(bytes2.subarray(start2)) : null
    };
  }
};
var SEED = 104729n;
var [C1, C2] = [0x87c37b91114253d5n, 0x4cf5ad432745937fn];
var word = (value) => BigInt.asUintN(64, value);
var rotated = (value, bits) => word(value << bits) | value >> 64n - bits;
var folded = (value) => value ^ value >> 33n;
var mixed = (value) => folded(word(folded(word(folded(word(value)) * 0xff51afd7ed558ccdn)) * 0xc4ceb9fe1a85ec53n));
function hashOf3(value) {
  if (value === null) return "";
  const bytes2 = unpack(value + "\0".repeat(HASH_BYTES));
  let [a, b] = [SEED, SEED];
  for (let at = 0; at < value.length; at += HASH_BYTES) {
    const isWhole = at + HASH_BYTES <= value.length;
    a ^= word(rotated(word(bytes2.readBigUInt64LE(at) * C1), 31n) * C2);
    if (isWhole) a = word((rotated(a, 27n) + b) * 5n + 0x52dce729n);
    b ^= word(rotated(word(bytes2.readBigUInt64LE(at + 8) * C2), 33n) * C1);
    if (isWhole) b = word((rotated(b, 31n) + a) * 5n + 0x38495ab5n);
  }
  a ^= BigInt(value.length);
  b ^= BigInt(value.length);
  const [first, second] = [mixed(a + b), mixed(a + 2n * b)];
  const hash = import_node_buffer5.Buffer.allocUnsafe(HASH_BYTES);
  hash.writeBigUInt64BE(word(first + 2n * second), hash.writeBigUInt64BE(word(first + second)));
  return pack(hash);
}

// streams/operators/foreign-key-join.ts
var PREFIX = "KTABLE-FK-JOIN-SUBSCRIPTION";
var [PORTION_BYTES, ANSWER_BYTES] = [1024 * 1024, 1024];
var SAMPLE_ROWS2 = 100;
var UNFINISHED = withLength(null);
function joinByForeignKey(left, right, kind, keyOf, joiner, settings) {
  const { graph } = left.flow;
  graph.checkOwn(right.flow.node);
  if ((left.closing ?? right.closing) !== void 0)
    throw new TypeError(
      `${kind}() by a foreign key cannot use a table of windows, because its rows expire. Call toStream().toTable() first.`
    );
  if (left.isComputed)
    throw new TypeError(
      `${kind}() by a foreign key needs the stored values of its first table. Give the mapValues() or join before it the option store.`
    );
  const hasCaptured = [left, right].some(({ flow }) => flow.key === capturedKey);
  const name = settings.name ?? (hasCaptured ? settings.store : void 0);
  function nameOf3(prefix, suffix) {
    const usual = graph.name(prefix, name, suffix);
    return formerName(name, prefix, suffix) ?? usual;
  }
  const passage = (topic2, suffix, { flow }) => ({
    topic: `${topic2}-topic`,
    sink: nameOf3("KTABLE-SINK", `${suffix}-sink`),
    source: nameOf3("KTABLE-SOURCE", `${suffix}-source`),
    placement: flow.placedBy[0]
  });
  const topic = nameOf3(`${PREFIX}-REGISTRATION`, "-subscription-registration");
  const [own, foreign] = [sideOf(left, topic), sideOf(right, topic)];
  const sent = step(
    left.flow,
    nameOf3(`${PREFIX}-REGISTRATION`, "-subscription-registration-processor"),
    subscribing(own, foreign, keyOf)
  );
  const arrived = throughTopic(
    { ...sent, key: right.flow.key, value: subscriptionSerde },
    passage(topic, "-subscription-registration", right)
  );
  graph.copartition([...right.flow.sources, ...arrived.sources]);
  const store = {
    ...keyValueLayout({
      name: nameOf3(`${PREFIX}-STATE-STORE`, "-subscription-store"),
      isNamed: name !== void 0,
      key: right.flow.key,
      value: subscriptionSerde
    }),
    // A subscription has the hash of its row's bytes.
    serdes: { key: right.flow.key, value: left.flow.value, comparesValues: true }
  };
  const noted = step(arrived, nameOf3(`${PREFIX}-PROCESSOR`, "-subscription-receive"), noting(store), [store]);
  const answers = step(
    noted,
    nameOf3(`${PREFIX}-PROCESSOR`, "-subscription-join-foreign"),
    answering(own, foreign),
    foreign.view.stores
  );
  const news = step(
    right.flow,
    nameOf3(`${PREFIX}-PROCESSOR`, "-foreign-join-subscription"),
    announcing(own, foreign, store),
    [store]
  );
  const returned = throughTopic(
    { ...answers, key: left.flow.key, value: { ...answerSerde, schemas: right.flow.value.schemas } },
    {
      ...passage(nameOf3(`${PREFIX}-RESPONSE`, "-subscription-response"), "-subscription-response", left),
      alsoFrom: withTraits(news, { refreshes: true }).node
    }
  );
  const sources = [...left.flow.sources, ...returned.sources];
  graph.copartition(sources);
  const joined = step(
    returned,
    nameOf3(`${PREFIX}-RESPONSE-RESOLVER-PROCESSOR`, "-subscription-response-resolver"),
    resolving(own, foreign, kind, joiner),
    own.view.stores
  );
  return tableOf(
    {
      ...withTraits(joined, { joinsByForeignKey: true }),
      sources,
      key: settings.key ?? left.flow.key,
      value: settings.value ?? internal
    },
    nameOf3("KTABLE-FK-JOIN-OUTPUT", "-result"),
    graph.storeName("KTABLE-FK-JOIN-OUTPUT", settings.store)
  );
}
function formerName(name, prefix, suffix) {
  const [, number] = new RegExp(`^${PREFIX}-STATE-STORE-(\\d{10})$`).exec(name ?? "") ?? [];
  const distance = {
    "-subscription-registration": -4,
    "-subscription-store": 0,
    "-subscription-response": 4
  }[suffix];
  if (number === void 0 || distance === void 0) return void 0;
  return `${prefix}-${String(Number(number) + distance).padStart(10, "0")}`;
}
function sideOf(table, name) {
  table.sendFormer(true);
  table.sendAtOnce();
  const view = table.view();
  const numbers = table.flow.key === capturedKey ? keyNumbersAt.get(table.flow.sources[0]) : void 0;
  return {
    view: {
      stores: view.stores,
      open(context) {
        const find = view.open(context);
        return (key) => attemptAgain(context, () => find(key)) ?? NOT_FOUND;
      }
    },
    keys: new Codec(name, table.flow.key),
    values: new Codec(name, table.flow.value),
    numbers,
    nearMisses: numbers && new NearMisses(numbers, name)
  };
}
function subscribing(own, foreign, keyOf) {
  return (context) => {
    const { taskId, forward } = context;
    const partition = Number(taskId.split("_")[1]);
    return ({ key, value: change, timestamp, headers }) => {
      const { value, former } = change;
      if (value === null && former === null) return;
      const subscriber = { hash: hashOf3(own.values.packNullable(value)), key: own.keys.pack(key), partition };
      function foreignKeyOf(row) {
        const given = row === null ? null : keyOf(row, key);
        const foreignKey = foreign.numbers?.convert(given) ?? given;
        if (context.skipsFailures) foreign.keys.packNullable(foreignKey);
        return foreignKey;
      }
      const to = attempt(context, () => foreignKeyOf(value)) ?? null;
      const from = attemptAgain(context, () => foreignKeyOf(former)) ?? null;
      if (from !== null && foreign.keys.pack(from) !== foreign.keys.packNullable(to))
        forward(recordOf(from, { ...subscriber, instruction: LEAVE }, timestamp, headers));
      forward(recordOf(to, { ...subscriber, instruction: JOIN }, timestamp, headers));
    };
  };
}
function noting({ name, keys, values }) {
  return (context) => {
    const rows = context.rows(name);
    return (record) => {
      const { instruction, key } = record.value;
      if (record.key !== null)
        rows.put(
          withLength(keys.pack(record.key)) + key,
          instruction < JOIN ? null : values.pack(record.value),
          record.timestamp
        );
      if (instruction !== LEAVE) context.forward(record);
    };
  };
}
function answering(own, foreign) {
  return (context) => {
    const find = foreign.view.open(context);
    return (record) => {
      const { instruction, hash, key } = record.value;
      const found = record.key === null || instruction < JOIN ? NOT_FOUND : find(record.key);
      if (record.key !== null && instruction >= JOIN) {
        foreign.nearMisses?.foreignKeys.measure(record.key);
        if (found.value === null) {
          context.countUnmatched();
          checkMiss(context, foreign, record.key, find);
        }
      }
      compareKeys(context, own, foreign, own, record.key);
      const answer2 = { hash, value: foreign.values.packNullable(found.value) };
      context.forward(
        recordOf(own.keys.unpack(key), answer2, Math.max(record.timestamp, found.timestamp), record.headers)
      );
    };
  };
}
function checkMiss(context, { numbers, nearMisses }, key, find) {
  const converted = numbers?.convert(key) ?? key;
  if (!Object.is(converted, key))
    context.refuse(
      `A join has looked for the foreign key ${shown(key)} in a table that writes this number as ${shown(converted)}, so its results lack rows. Reset the application. It then converts such keys.`,
      "foreign keys"
    );
  nearMisses?.missed(context, key, (other) => find(other).value !== null);
}
function compareKeys(context, own, foreign, from, key) {
  if (from.sampleKey !== void 0 || key === null) return;
  from.sampleKey = key;
  from.warn = (message, subject) => context.warn(message, subject);
  const [wanted, present] = [own, foreign].map(
    ({ sampleKey }) => typeof sampleKey === "string" && sampleKey.startsWith('{"') ? "JSON" : (typeof sampleKey).replace("bigint", "number")
  );
  if (wanted !== present && ![wanted, present].includes("undefined"))
    own.warn(
      `looks for the foreign key ${shown(own.sampleKey)} in a table with keys such as ${shown(foreign.sampleKey)}. Keys of different types never match, so let the function by return the table's type. Read Debezium's events with captured().`,
      `${wanted} ${present}`
    );
}
function announcing(own, foreign, store) {
  return (context) => {
    const rows = context.rows(store.name);
    const find = foreign.view.open(context);
    let headers = [];
    function announce(foreignKey, value, timestamp, from = withLength(foreignKey)) {
      const next = withLength(foreignKey).replace(
        /([^\xff])\xff*$/,
        (_, byte) => String.fromCharCode(byte.charCodeAt(0) + 1)
      );
      let bytes2 = 0;
      for (const row of rows.range(from, next)) {
        if (row.key === next) return;
        if (bytes2 >= PORTION_BYTES) {
          rows.put(UNFINISHED + foreignKey, row.key, timestamp);
          context.defer(resume);
          return;
        }
        bytes2 += ANSWER_BYTES + (value?.length ?? 0);
        const { hash, key } = store.values.unpack(row.value);
        context.forward(recordOf(own.keys.unpack(key), { hash, value }, timestamp, headers));
      }
    }
    function resume() {
      const [row] = rows.range(UNFINISHED);
      if (row === void 0) return false;
      const foreignKey = row.key.slice(UNFINISHED.length);
      rows.put(row.key, null, row.timestamp);
      announce(
        foreignKey,
        foreign.values.packNullable(find(store.keys.unpack(foreignKey)).value),
        row.timestamp,
        row.value
      );
      return true;
    }
    let isChecked = false;
    function checkStored() {
      if (isChecked || !foreign.numbers?.isKnown) return;
      const keys = Iterator.from(rows.range("", UNFINISHED)).take(SAMPLE_ROWS2).map(({ key }) => store.keys.unpack(new FieldReader(store.name, key).nullable())).toArray();
      for (const key of keys) foreign.nearMisses?.foreignKeys.measure(key);
      for (const key of keys) if (find(key).value === null) checkMiss(context, foreign, key, find);
      isChecked = true;
    }
    const [unfinished] = rows.range(UNFINISHED);
    if (unfinished !== void 0) context.defer(resume);
    checkStored();
    return (record) => {
      checkStored();
      compareKeys(context, own, foreign, foreign, record.key);
      if (record.value.value !== null) foreign.nearMisses?.rowArrived(context, record);
      headers = record.headers;
      announce(
        store.keys.pack(record.key),
        foreign.values.packNullable(record.value.value),
        record.timestamp
      );
    };
  };
}
function resolving(own, foreign, kind, joiner) {
  return (context) => {
    const find = own.view.open(context);
    return (record) => {
      const { hash, value } = record.value;
      const row = find(record.key).value;
      if (hashOf3(own.values.packNullable(row)) !== hash) return;
      const hasResult = row !== null && (value !== null || kind !== "join");
      context.forward(
        withValue(record, hasResult ? joiner(row, foreign.values.unpackNullable(value), record.key) : null)
      );
    };
  };
}

// streams/dsl/table.ts
function joinerOf(kind, given) {
  return given === void 0 ? (left, right) => [left, right] : returning(kind, given);
}
var KTable = class _KTable {
  #table;
  #makeStream;
  constructor(table, makeStream2) {
    this.#table = table;
    this.#makeStream = makeStream2;
  }
  static partsOf(table) {
    return table.#table;
  }
  filter(given, options) {
    const test = synchronous("filter", given);
    return this.#next(
      "FILTER",
      derive(
        this.#table,
        "FILTER",
        (value, key) => test(value, key) ? value : null,
        storeSettingsOf("filter", options)
      )
    );
  }
  /** Without a store, the function runs again for each look-up and each former value. */
  mapValues(to, options) {
    return this.#next(
      "MAPVALUES",
      derive(this.#table, "MAPVALUES", returning("mapValues", to), {
        value: internal,
        ...storeSettingsOf("mapValues", options)
      })
    );
  }
  /** Each update is a record. A deleted key has null as its value. */
  toStream(options) {
    return this.#makeStream(streamOf(this.#table, nameOf("toStream", options)));
  }
  /** Gives one result for each window, when a later record closes it. It is Java's `suppress(untilWindowCloses(unbounded()))`. */
  final(options) {
    return this.#next("FINAL", finalResults(this.#table, nameOf("final", options)));
  }
  groupBy(keyOf, options) {
    const { select, ...settings } = settingsOf("groupBy", options, [
      ...SERDES,
      "select"
    ]);
    const valueOf2 = select === void 0 ? (value) => value : returning("groupBy", select);
    const grouping = regroup(this.#table, returning("groupBy", keyOf), valueOf2, {
      value: select === void 0 ? void 0 : internal,
      ...settings
    });
    return new KGroupedTable(grouping, this.#makeStream);
  }
  join(other, joiner, options) {
    return this.#join("join", other, joiner, options);
  }
  leftJoin(other, joiner, options) {
    return this.#join("leftJoin", other, joiner, options);
  }
  outerJoin(other, joiner, options) {
    return this.#join("outerJoin", other, joiner, options);
  }
  #join(kind, other, joiner, options) {
    if (!(other instanceof _KTable))
      throw new TypeError(`${kind}() of a table needs another table, but got ${shown(other)}.`);
    const { by, ...settings } = storeSettingsOf(
      kind,
      options,
      kind === "outerJoin" ? [] : ["by"]
    );
    const join = joinerOf(kind, joiner);
    return this.#next(
      kind,
      by === void 0 ? joinTables(this.#table, other.#table, kind, join, settings) : joinByForeignKey(this.#table, other.#table, kind, returning("by", by), join, settings)
    );
  }
  #next(operation, table) {
    withTraits(table.flow, { operation });
    return new _KTable(table, this.#makeStream);
  }
};
var KGroupedTable = class {
  #grouping;
  #makeStream;
  constructor(grouping, makeStream2) {
    this.#grouping = grouping;
    this.#makeStream = makeStream2;
  }
  count(options) {
    return this.#fold("count", COUNT, options);
  }
  reduce(add, subtract, options) {
    return this.#fold("reduce", { ...reducing(add), subtract: reducerOf(subtract) }, options);
  }
  aggregate(initial, add, subtract, options) {
    return this.#fold(
      "aggregate",
      { ...aggregating(initial, add), subtract: returning("aggregate", subtract) },
      options
    );
  }
  #fold(method, fold, options) {
    return new KTable(
      aggregateChanges(this.#grouping, fold, storeSettingsOf(method, options)),
      this.#makeStream
    );
  }
};
var GlobalKTable = class {
  #table;
  constructor(table) {
    this.#table = table;
  }
  static partsOf(table) {
    return table.#table;
  }
};

// streams/operators/cogroup.ts
function cogroup(sides, slicing, settings) {
  const leader = (sides.find(({ flow }) => isPlaced(flow)) ?? sides[0]).flow;
  const { graph } = leader;
  const { key = leader.key, value = internal } = settings;
  const layout = slicing.layoutOf({
    ...graph.storeName("COGROUPKSTREAM-AGGREGATE", settings.store),
    key,
    value
  });
  graph.declare(layout);
  const unnamed = sides.filter(({ flow, name }) => !isPlaced(flow) && name === void 0);
  const placed = sides.map((side) => {
    const number = unnamed.indexOf(side) + 1;
    return placeBeside(side.flow, withDefaultKey(leader, key), {
      name: side.name ?? (number > 1 ? `${layout.name}-${number}` : layout.name)
    });
  });
  const checkKey = copartition(...placed);
  const store = new TableStore(layout);
  const sums = sides.map(({ fold }, index) => {
    const name = graph.name("COGROUPKSTREAM-AGGREGATE", settings.name, `-cogroup-agg-${index}`);
    const flow = step(
      placed[index],
      name,
      (context) => {
        const add = slicing.start(context, layout, new TableWriter(context, store), fold);
        return (record) => {
          if (record.key !== null) checkKey(record.key);
          add(record);
        };
      },
      [layout]
    );
    return withTraits(flow, traitsOf(slicing, fold));
  });
  const merged2 = step(sums, graph.name("COGROUPKSTREAM-MERGE", settings.name, "-cogroup-merge"), passOn);
  for (const flow of sums) withTraits(flow, { clockOf: merged2.node });
  return tableOfSums(merged2, store, slicing, { key, value });
}

// streams/operators/sliding-windows.ts
function bySlidingWindow(sizeMs, graceMs, retentionMs) {
  return {
    windows: { closesAfterMs: graceMs + 1, serdeOf: (key) => timeWindowed(key, sizeMs) },
    layoutOf: (spec) => ({
      ...windowLayout(spec, sizeMs, retentionMs),
      shape: `sliding windows of ${sizeMs} ms`
    }),
    start(context, layout, writer, fold) {
      const retained = new RetainedRows(context, layout);
      const clock = context.clock(`${layout.name}:time`, retained.leastMs);
      const firstOpen = neverReopened(context, layout);
      const firstOpenAt = (nowMs) => firstOpen(nowMs - graceMs - sizeMs);
      firstOpenAt(clock.nowMs());
      return (record) => {
        if (record.key === null || record.value === null) return context.drop("null");
        const { timestamp } = record;
        const key = layout.keys.pack(record.key);
        const nowMs = clock.see(timestamp);
        const firstOpenMs = firstOpenAt(nowMs);
        const firstMs = Math.max(0, timestamp - sizeMs);
        if (firstMs < firstOpenMs) context.drop("late");
        if (timestamp < firstOpenMs) return;
        const near = Array.from(
          retained.find(key, firstMs - sizeMs, timestamp + 1),
          (row) => [layout.timeOf(row), row]
        );
        const sums = [...windowsAround(timestamp, firstMs, near)].filter(([startMs]) => startMs >= firstOpenMs).map(([startMs, row]) => {
          if (startMs > timestamp) return { ...row, startMs };
          const sum2 = fold.add(
            row ? layout.values.unpack(row.value) : fold.initial(),
            record.value,
            record.key
          );
          if (sum2 === null)
            throw new TypeError(
              "The sum of a sliding window cannot be null, because later windows begin with it."
            );
          return {
            startMs,
            value: layout.values.pack(sum2),
            timestamp: Math.max(timestamp, row?.timestamp ?? 0)
          };
        });
        for (const sum2 of sums) writer.put(windowRowKey(key, sum2.startMs), sum2.value, sum2.timestamp, record);
        retained.advance(nowMs - sizeMs);
      };
    }
  };
}
function windowsAround(timeMs, firstMs, near) {
  const rowBefore = (ms) => near.findLast(([startMs]) => startMs <= ms)?.[1];
  const contentAt = (ms) => (rowBefore(ms)?.timestamp ?? -1) >= ms ? rowBefore(ms) : void 0;
  const first = contentAt(firstMs);
  const windows = /* @__PURE__ */ new Map([[firstMs, first]]);
  if (first !== void 0 && first.timestamp < timeMs) windows.set(first.timestamp + 1, void 0);
  for (const [startMs, row] of near) if (startMs > firstMs && startMs <= timeMs) windows.set(startMs, row);
  const behind = contentAt(timeMs + 1);
  if (behind !== void 0 && near.at(-1)[0] <= timeMs) windows.set(timeMs + 1, behind);
  return windows;
}

// streams/dsl/windows.ts
var DAY_MS = 864e5;
function windowsOf(options) {
  const {
    size,
    advance = size,
    ...lateness
  } = settingsOf("window", options, ["size", "advance", "grace", "retention"]);
  const [sizeMs, advanceMs] = [msOf(size, "The window's size", 1), msOf(advance, "The window's advance", 1)];
  if (advanceMs > sizeMs)
    throw new RangeError(
      "The window's advance is larger than its size, so some records would be in no window."
    );
  return forJoins(byWindow(sizeMs, advanceMs, ...latenessOf("window", lateness, sizeMs)), lateness);
}
function slidingWindowsOf(options) {
  const { size, ...lateness } = settingsOf("sliding", options, ["size", "grace", "retention"]);
  const sizeMs = msOf(size, "The window's size", 1);
  return forJoins(bySlidingWindow(sizeMs, ...latenessOf("sliding", lateness, 2 * sizeMs)), lateness);
}
function sessionsOf(options) {
  const { gap, ...lateness } = settingsOf("session", options, ["gap", "grace", "retention"]);
  const gapMs = msOf(gap, "The session's gap", 1);
  return forJoins(bySession(gapMs, ...latenessOf("session", lateness, gapMs)), lateness);
}
function graceMsOf(method, grace) {
  if (grace !== void 0) return msOf(grace, "The grace");
  throw new TypeError(
    `${method}() needs the option grace, which says how long a window waits for records that come out of order. Add grace: '1m', for example. If the step has state already, run it with grace: 0 first, so that its closed windows stay closed.`
  );
}
function forJoins(slicing, { retention }) {
  return retention === void 0 ? { ...slicing, joinedMs: DAY_MS } : slicing;
}
function latenessOf(method, { grace, retention }, spanMs) {
  const graceMs = graceMsOf(method, grace);
  return [graceMs, msOf(retention ?? spanMs + graceMs, "The retention", spanMs + graceMs)];
}

// streams/dsl/cogrouped-stream.ts
var CogroupedKStream = class _CogroupedKStream {
  #parts;
  constructor(parts) {
    this.#parts = parts;
  }
  /** Adds a stream with its function. */
  cogroup(other, add) {
    const { sides, groupingOf } = this.#parts;
    const grouping = groupingOf(other);
    if (grouping === void 0)
      throw new TypeError(
        `cogroup() needs the result of a stream's groupBy() or groupByKey(), but got ${shown(other)}.`
      );
    return new _CogroupedKStream({
      ...this.#parts,
      sides: [...sides, { ...grouping, add: returning("cogroup", add) }]
    });
  }
  aggregate(initial, options) {
    return this.#fold(byKey, initial, options);
  }
  window(windows) {
    return { aggregate: (initial, options) => this.#fold(windowsOf(windows), initial, options) };
  }
  sliding(windows) {
    return { aggregate: (initial, options) => this.#fold(slidingWindowsOf(windows), initial, options) };
  }
  session(sessions) {
    return {
      aggregate: (initial, merge, options) => this.#fold(sessionsOf(sessions), initial, options, { merge: mergerOf(merge) })
    };
  }
  #fold(slicing, initial, options, more) {
    const sides = this.#parts.sides.map((side) => ({
      ...side,
      fold: { ...aggregating(initial, side.add), ...more }
    }));
    return new KTable(cogroup(sides, slicing, storeSettingsOf("aggregate", options)), this.#parts.makeStream);
  }
};

// streams/dsl/grouped-stream.ts
var Groups = class {
  grouping;
  makeStream;
  #slicing;
  constructor(grouping, makeStream2, slicing = byKey) {
    this.grouping = grouping;
    this.makeStream = makeStream2;
    this.#slicing = slicing;
  }
  /** The counts have the serde `long`. */
  count(options) {
    return this.fold("count", COUNT, options);
  }
  /** The first value of a group is its first sum. */
  reduce(add, options) {
    return this.fold("reduce", reducing(add), options);
  }
  fold(method, fold, options) {
    return new KTable(
      aggregate(this.grouping, this.#slicing, fold, storeSettingsOf(method, options)),
      this.makeStream
    );
  }
};
var FixedGroups = class extends Groups {
  aggregate(initial, add, options) {
    return this.fold("aggregate", aggregating(initial, add), options);
  }
};
var SessionWindowedKStream = class extends Groups {
  aggregate(initial, add, merge, options) {
    return this.fold("aggregate", { ...aggregating(initial, add), merge: mergerOf(merge) }, options);
  }
};
var KGroupedStream = class _KGroupedStream extends FixedGroups {
  /** Tumbling or hopping windows. They are aligned to the start of 1970, UTC. */
  window(options) {
    return new FixedGroups(this.grouping, this.makeStream, windowsOf(options));
  }
  /** A window for each set of records that are at most `size` apart. */
  sliding(options) {
    return new FixedGroups(this.grouping, this.makeStream, slidingWindowsOf(options));
  }
  /** Begins an aggregation of several streams into one table. `add` is the function for this stream. */
  cogroup(add) {
    const groupingOf = (other) => other instanceof _KGroupedStream ? other.grouping : void 0;
    return new CogroupedKStream({ sides: [], groupingOf, makeStream: this.makeStream }).cogroup(
      this,
      add
    );
  }
  session(options) {
    return new SessionWindowedKStream(this.grouping, this.makeStream, sessionsOf(options));
  }
};

// streams/dsl/stream.ts
var NEW_KEY = { key: internalKey, placedBy: [] };
var NEW_VALUE = { value: internal };
var NEW_RECORD = { ...NEW_KEY, ...NEW_VALUE };
var MAX_TIMEOUT_MS = 2 ** 31 - 1;
var makeStream = (flow) => new KStream(flow);
var KStream = class _KStream {
  #flow;
  constructor(flow) {
    this.#flow = flow;
  }
  filter(test, options) {
    return this.#next("FILTER", nameOf("filter", options), filter(synchronous("filter", test)));
  }
  mapValues(to, options) {
    return this.#next(
      "MAPVALUES",
      nameOf("mapValues", options),
      mapValues(returning("mapValues", to)),
      NEW_VALUE
    );
  }
  flatMapValues(to, options) {
    return this.#next(
      "FLATMAPVALUES",
      nameOf("flatMapValues", options),
      flatMapValues(synchronous("flatMapValues", to)),
      NEW_VALUE
    );
  }
  /** After a new key, the next aggregation or join goes through a repartition topic. */
  selectKey(to, options) {
    return this.#next(
      "KEY-SELECT",
      nameOf("selectKey", options),
      selectKey(returning("selectKey", to)),
      NEW_KEY
    );
  }
  map(to, options) {
    return this.#next("MAP", nameOf("map", options), map(synchronous("map", to)), NEW_RECORD);
  }
  flatMap(to, options) {
    return this.#next(
      "FLATMAP",
      nameOf("flatMap", options),
      flatMap(synchronous("flatMap", to)),
      NEW_RECORD
    );
  }
  /** `mapValues` for a function that waits. The records keep their order. As the last step, it needs no result. */
  mapAsync(to, options) {
    const {
      name,
      concurrency = 16,
      timeout = "30s"
    } = settingsOf("mapAsync", options, ["name", "concurrency", "timeout"]);
    const call = checkFunction("mapAsync", to);
    const { graph } = this.#flow;
    const node = graph.add(
      {
        kind: "async",
        name: graph.name("KSTREAM-MAPVALUES", name),
        concurrency: checkCount(concurrency, "The concurrency of mapAsync()"),
        timeoutMs: Math.min(msOf(timeout, "The timeout of mapAsync()", 1), MAX_TIMEOUT_MS),
        async map({ value, key }, signal) {
          const result = await call(value, key, signal);
          return node.children.length === 0 ? null : checkResult("mapAsync", result);
        }
      },
      [this.#flow.node]
    );
    return new _KStream(withTraits({ ...this.#flow, ...NEW_VALUE, node }, { operation: "MAPVALUES" }));
  }
  peek(look, options) {
    return this.#next("PEEK", nameOf("peek", options), peek(synchronous("peek", look)));
  }
  forEach(act, options) {
    this.#next("FOREACH", nameOf("forEach", options), peek(synchronous("forEach", act)));
  }
  /** The result keeps a serde only if both streams have it. */
  merge(other, options) {
    if (!(other instanceof _KStream) || other.#flow === this.#flow)
      throw new TypeError("merge() needs another stream.");
    const [a, b] = [this.#flow, other.#flow];
    const merged2 = step([a, b], a.graph.name("KSTREAM-MERGE", nameOf("merge", options)), passOn);
    return new _KStream({
      ...merged2,
      key: a.key === b.key ? a.key : internalKey,
      value: a.value === b.value ? a.value : internal
    });
  }
  split(tests, options) {
    const { name, rest = true } = settingsOf("split", options, ["name", "rest"]);
    if (typeof tests !== "object" || tests === null || Array.isArray(tests))
      throw new TypeError(
        `split() needs a test for each branch, such as { large: (value) => value > 9 }, but got ${shown(tests)}.`
      );
    if (rest && "rest" in tests)
      throw new TypeError("split() adds the branch rest by itself. Give your branch another name.");
    const { graph } = this.#flow;
    const parent = graph.name("KSTREAM-BRANCH", name);
    const branches = Object.entries(rest ? { ...tests, rest: () => true } : tests).map(([label, test]) => ({
      label,
      child: graph.name(parent, parent, checkName(label, "The name of a branch")),
      test: synchronous("split", test)
    }));
    const flow = step(this.#flow, parent, branch(branches));
    return Object.fromEntries(
      branches.map(({ label, child }) => [
        label,
        new _KStream(withTraits(step(flow, child, passOn), { operation: "FILTER" }))
      ])
    );
  }
  /** Sends the records through a repartition topic now. As in Java, it drops records without a key. */
  repartition(options) {
    const { partitions, ...settings } = settingsOf("repartition", options, [...SERDES, "partitions"]);
    if (partitions !== void 0) checkCount(partitions, "The number of partitions");
    return new _KStream(
      repartition(
        withSerdes(this.#flow, settings),
        settings.name ?? this.#flow.graph.name("KSTREAM-REPARTITION"),
        { partitions }
      )
    );
  }
  to(topic, options) {
    const choose = typeof topic === "function" && synchronous("to", topic);
    const target = choose ? ({ value, key }) => checkName(choose(value, key), "The topic of to()") : { name: checkName(topic, "The topic of to()"), isRepartition: false };
    write(this.#flow, target, settingsOf("to", options, SERDES));
  }
  /** Each record replaces the value of its key, and null deletes the key. */
  toTable(options) {
    const settings = storeSettingsOf("toTable", options);
    const flow = withSerdes(this.#flow, settings);
    const name = flow.graph.name("KSTREAM-TOTABLE", settings.name);
    const store = flow.graph.storeName("KSTREAM-TOTABLE", settings.store);
    const table = tableOf(gathered(flow, name), name, store);
    withTraits(table.flow, { needsOrder: true });
    return new KTable(table, makeStream);
  }
  groupByKey(options) {
    const settings = settingsOf("groupByKey", options, SERDES);
    return new KGroupedStream({ flow: withSerdes(this.#flow, settings), name: settings.name }, makeStream);
  }
  groupBy(keyOf, options) {
    const { name } = settingsOf("groupBy", options, SERDES);
    return this.#next(
      "KEY-SELECT",
      name,
      selectKey(returning("groupBy", keyOf)),
      NEW_KEY
    ).groupByKey(options);
  }
  join(other, joiner, options) {
    return this.#join("join", other, joiner, options);
  }
  leftJoin(other, joiner, options) {
    return this.#join("leftJoin", other, joiner, options);
  }
  /** Also gives a result for each record of either stream that has no partner when its window closes. */
  outerJoin(stream, joiner, options) {
    return this.#join("outerJoin", stream, joiner, options);
  }
  /** `start` runs once for each task, and returns the handler for its records. `G` and `R` are the types that it forwards. */
  process(start2, options) {
    return new _KStream({ ...this.#process("process", "KSTREAM-PROCESSOR", start2, options), ...NEW_RECORD });
  }
  /** Like `process`, but the records keep their keys, so later steps need no repartition topic. */
  processValues(start2, options) {
    return new _KStream({
      ...this.#process("processValues", "KSTREAM-PROCESSVALUES", start2, options),
      ...NEW_VALUE
    });
  }
  #next(kind, name, operator, changes) {
    const flow = step(this.#flow, this.#flow.graph.name(`KSTREAM-${kind}`, name), operator);
    return new _KStream({ ...withTraits(flow, kind === "PEEK" ? {} : { operation: kind }), ...changes });
  }
  #join(kind, other, given, options) {
    const joiner = joinerOf(kind, given);
    if (other instanceof _KStream)
      return new _KStream(
        joinStreams(this.#flow, other.#flow, kind, joiner, streamJoinSettingsOf(kind, options))
      );
    if (kind === "outerJoin")
      throw new TypeError("outerJoin() of a stream needs another stream. With a table, use leftJoin().");
    if (other instanceof KTable)
      return new _KStream(
        joinTable(this.#flow, KTable.partsOf(other), kind, joiner, settingsOf(kind, options, SERDES))
      );
    if (!(other instanceof GlobalKTable))
      throw new TypeError(`${kind}() needs a stream or a table, but got ${shown(other)}.`);
    const { name, by = (_value, key) => key } = settingsOf(kind, options, [
      "name",
      "by"
    ]);
    return new _KStream(
      joinGlobalTable(this.#flow, GlobalKTable.partsOf(other), kind, joiner, returning(kind, by), name)
    );
  }
  #process(method, prefix, given, options) {
    const { graph, node } = this.#flow;
    const { name = graph.name(prefix), stores = [] } = settingsOf(method, options, ["name", "stores"]);
    if (!isDefinitions(stores))
      throw new TypeError(
        `The option stores of ${method}() is ${shown(stores)}. It must be a list such as [keyValueStore('seen')].`
      );
    const taken = stores.find((store) => "clock" in store && graph.uses(store.plan));
    if (taken !== void 0)
      throw new TypeError(
        `Two processors use the timers of ${taken.plan.name}. Give each its own timerStore().`
      );
    const userStart = synchronous(method, given);
    const start2 = (context) => new ProcessorStep(context, method, userStart, stores);
    const added = graph.add(
      { kind: "processor", name, start: start2 },
      [node],
      stores.map(({ plan }) => plan)
    );
    const hasClock = stores.some(
      (store) => "clock" in store ? store.clock === "stream" : store.plan.timeOf !== void 0
    );
    return withTraits(
      { ...this.#flow, node: added },
      {
        operation: "PROCESS",
        isProcessor: true,
        ...stores.length > 0 && { needsOrder: true },
        ...hasClock && { hasClock }
      }
    );
  }
};
function isDefinitions(given) {
  return Array.isArray(given) && given.every((store) => "plan" in Object(store));
}
function streamJoinSettingsOf(kind, options) {
  const { within, grace, ...settings } = settingsOf(kind, options, [
    "within",
    "grace",
    "store",
    ...SERDES,
    "otherValue"
  ]);
  const { before, after } = typeof within === "object" ? settingsOf(kind, within, ["before", "after"]) : { before: within, after: within };
  const what = (part) => `The option within${typeof within === "object" ? part : ""} of ${kind}()`;
  return {
    ...settings,
    beforeMs: msOf(before, what(".before")),
    afterMs: msOf(after, what(".after")),
    graceMs: graceMsOf(kind, grace)
  };
}

// streams/dsl/builder.ts
var StreamsBuilder = class {
  #graph = new Graph();
  /** Functions get null for a missing key or value. If the topic has tombstones, say so: `stream<string, string | null>(topic)`. */
  stream(topics, options) {
    const names = [...SERDES, "timestamp", ...isCaptured(options?.value) ? ["store"] : []];
    return new KStream(this.#read("stream", [topics].flat(), settingsOf("stream", options, names)));
  }
  table(topic, options) {
    return new KTable(this.#table("table", topic, options), makeStream);
  }
  globalTable(topic, options) {
    if (isCaptured(options?.value))
      throw new TypeError(
        "globalTable() cannot read a captured table. Use table(), which joins with any number of partitions."
      );
    const table = this.#table("globalTable", topic, options);
    this.#graph.makeGlobal(table.flow.sources[0]);
    table.view();
    return new GlobalKTable(table);
  }
  build() {
    return this.#graph.build();
  }
  #table(method, topic, options) {
    const settings = settingsOf(method, options, [...SERDES, "timestamp", "store"]);
    const store = this.#graph.storeName(topic, settings.store);
    const flow = this.#read(method, [topic], {
      ...settings,
      name: settings.name && `${settings.name}-source`
    });
    return tableOf(
      method === "table" ? flow : { ...flow, value: around(flow.value) },
      this.#graph.name("KTABLE-SOURCE", settings.name),
      store,
      isCaptured(settings.value) ? columnTypeCheck(topic) : void 0
    );
  }
  #read(method, topics, settings) {
    if (topics.length === 0) throw new TypeError(`${method}() needs at least one topic.`);
    const plans = topics.map((topic) => ({
      name: checkName(topic, `The topic of ${method}()`),
      isRepartition: false
    }));
    const timeOf2 = settings.timestamp === void 0 ? void 0 : synchronous("timestamp", settings.timestamp);
    const timestamp = timeOf2 && ((record) => checkTime(timeOf2(record.value, record.key, record), "The result of timestamp()"));
    const events = eventsOf(settings.value);
    const newest = /* @__PURE__ */ new Map();
    const table = method !== "table" ? void 0 : events ? "captured" : "plain";
    const keys = table || !events ? [] : [keysLayout(topics[0], settings.store)];
    const flow = read(this.#graph, this.#graph.name("KSTREAM-SOURCE", settings.name), plans, {
      ...settings,
      timestamp,
      table,
      recall: keys[0]?.isImplicit ? recallKeys(keys[0]) : void 0,
      ...events && {
        value: events.value,
        preview(last) {
          events.keyNumbers.sample.readHeaders(last[0].headers);
          newest.set(last[0].topic, { last, ...events.newestColumnsOf(last[0]) });
        }
      }
    });
    if (!events) return flow;
    events.keyNumbers.serve(topics);
    const operator = withAllColumns(newest, table ? untilTruncated : withoutRepeats(topics, keys[0]), !table);
    const rows = {
      // The step takes no number, because the numbers of later steps are in the names of their topics.
      ...step(withTraits(flow, { operation: "CAPTURED" }), `${flow.node.plan.name}-rows`, operator, keys),
      key: capturedKey,
      value: capturedRow,
      placedBy: []
    };
    if (table === void 0) return rows;
    const placed = repartition(rows, rowsTopicOf(topics[0]).name);
    keyNumbersAt.set(placed.node, events.keyNumbers);
    return placed;
  }
};

// streams/dsl/store-definitions.ts
function specOf(method, name, options, known) {
  const { key = internalKey, value = internal } = settingsOf(method, options, ["key", ...known]);
  return { name: checkName(name, "The name of a store"), isNamed: true, key, value };
}
function keyValueStore(name, options) {
  const plan = keyValueLayout(specOf("keyValueStore", name, options, ["value"]));
  return { plan, open: (context, timestamp) => openKeyValueStore(plan, context, timestamp) };
}
function windowStore(name, options) {
  const spec = specOf("windowStore", name, options, ["value", "size", "retention"]);
  const sizeMs = msOf(options?.size, "The window's size", 1);
  const plan = windowLayout(spec, sizeMs, msOf(options.retention, "The retention", sizeMs));
  return { plan, open: (context, timestamp) => openWindowStore(plan, context, timestamp) };
}
function sessionStore(name, options) {
  const plan = sessionLayout(
    specOf("sessionStore", name, options, ["value", "retention"]),
    msOf(options?.retention, "The retention", 1)
  );
  return { plan, open: (context, timestamp) => openSessionStore(plan, context, timestamp) };
}
function timerStore(name, options) {
  const layout = keyValueLayout({ ...specOf("timerStore", name, options, ["clock"]), value: long });
  return {
    plan: { ...layout, shape: "timers", timeOf: ({ value }) => layout.values.unpack(value) },
    clock: checkClock(options?.clock),
    keys: layout.keys
  };
}

// streams/kafka-streams.ts
var import_node_crypto4 = __toESM(require_node_crypto(), 1);
var import_api19 = require("./client.js");
var import_stop_signal = require("./client.js");

// streams/runtime/failures.ts
var import_api2 = require("./client.js");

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

// streams/state/sqlite.ts
var import_node_sqlite = __toESM(require_node_sqlite(), 1);
var SQLITE = { BUSY: 5, CORRUPT: 11, FULL: 13, NOT_A_DATABASE: 26 };
var DamagedStateError = class extends StreamsError {
  file;
  constructor(what, file, cause) {
    super(`${what} is damaged in ${file}: ${reasonOf(cause)}`, { cause });
    this.file = file;
  }
};
function openDatabase(file) {
  return new import_node_sqlite.DatabaseSync(file);
}
function codeOf(error) {
  return (error.errcode ?? 0) & 255;
}
function stateError(what, file, cause) {
  if (cause instanceof StreamsError) return cause;
  const code = codeOf(cause);
  if (code === SQLITE.CORRUPT || code === SQLITE.NOT_A_DATABASE)
    return new DamagedStateError(what, file, cause);
  const problem = code === SQLITE.FULL || cause.code === "ENOSPC" ? "The disk is full. Free some space" : `${reasonOf(cause)} Check the free space and the owner of that folder`;
  return new StreamsError(
    `${what} cannot be kept in ${file}: ${problem}, or choose another state.dir. Then start again. Kafka has all committed state.`,
    { cause }
  );
}

// streams/runtime/failures.ts
var PASSING = [...REBALANCE, ...LOST_TRANSACTION, ...FENCED];
function passes(error) {
  if (!(error instanceof import_api2.KafkaError)) return error instanceof DamagedStateError;
  return PASSING.includes(error.error) || error.retriable && error.error !== "CORRUPT_MESSAGE";
}
function explained(error, applicationId) {
  const message = error instanceof import_api2.KafkaError ? messageOf(error, applicationId) : void 0;
  return message === void 0 ? error : new StreamsError(message, { cause: error });
}
function withResetAdvice(error, advice) {
  if (!(error instanceof StreamsError && error.message.includes("reset the application"))) return error;
  return new StreamsError(`${error.message} ${advice}`, { cause: error.cause, place: error.place });
}
function messageOf(error, applicationId) {
  if (error instanceof import_api2.NoPositionError)
    return `${error.text.replace(/ Seek to .*/, "")} Records were deleted before the application had read them, or the topic was recreated. To continue without them, set consumer.auto.offset.reset to earliest.`;
  if (error.error === "INCONSISTENT_GROUP_PROTOCOL")
    return `Group ${applicationId} has members of another kind, such as Java's Kafka Streams. Stop them first, or choose another application.id. A stopped Java process stays in the group for its session.timeout.ms, 45 s by default.`;
  if (error.error.endsWith("AUTHORIZATION_FAILED"))
    return `${reasonOf(error)} The user needs permissions for its inputs and outputs, for group ${applicationId}, and for the topics and transactional ids ${applicationId}-*. In brokerkit's cluster.yaml, give it read, write and streams: [${applicationId}].`;
  if (error.error === "OFFSET_METADATA_TOO_LARGE")
    return "A task has too many stores for the metadata of its offsets. Give the stores shorter names, or raise the brokers' offset.metadata.max.bytes.";
  if (FENCED.includes(error.error))
    return `Kafka has aborted the transaction (${error.error}). This process was cut off or too slow. If its steps are slow, raise transaction.timeout.ms.`;
  return void 0;
}

// streams/runtime/preview.ts
var import_api3 = require("./client.js");
var LAST_OFFSETS = 16;
var TIMEOUT_MS = 1e4;
async function previewInputs(context, stop) {
  const sources = context.topology.subtopologies.flatMap(
    ({ nodes }) => nodes.filter((node) => node.kind === "source")
  );
  for (const { topics, preview, key, value } of sources)
    for (const { name } of preview ? topics : [])
      try {
        const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)]);
        const records = await lastRecordsOf(context, name, signal);
        const last = [...new Map(records.map((record) => [record.partition, record])).values()];
        await value.schemas?.prepare(
          last.map((record) => record.value),
          signal
        );
        if (last.length > 0) preview(last.sort((a, b) => b.timestamp - a.timestamp));
        for (const bytes2 of records.flatMap((record) => record.key ?? []))
          await Promise.resolve(key.schemas?.prepare([bytes2], signal)).then(() => key.decode(bytes2)).catch(() => {
          });
      } catch (error) {
        if (stop.aborted) return;
        context.settings.warn(
          `The last record of topic ${name} cannot be read, so older rows lack the columns that were added later: ${reasonOf(error)}`
        );
      }
}
async function lastRecordsOf({ cluster, topics }, topic, signal) {
  const partitions = Array.from({ length: topics.countOf(topic) }, (_, partition) => ({
    topic,
    partition,
    timestamp: import_api3.LATEST
  }));
  const ends = (await (0, import_api3.listOffsets)(cluster, partitions, { signal })).flatMap((end) => end.error ? [] : end);
  const lastOffsets = /* @__PURE__ */ new Map();
  const records = [];
  const consumer = new import_api3.Consumer(cluster, {
    readCommitted: false,
    fetchMaxWaitMs: 10,
    onWarning() {
    }
  });
  try {
    consumer.assign(ends);
    for (const end of ends) consumer.seek(end, Math.max(0, end.offset - LAST_OFFSETS));
    while (ends.some((end) => consumer.lag(end) !== 0 && (lastOffsets.get(end.partition) ?? -1) < end.offset)) {
      signal.throwIfAborted();
      for (const record of await consumer.poll({ timeoutMs: 10, signal }))
        if (record.value) {
          records.push(record);
          lastOffsets.set(record.partition, record.offset);
        }
    }
    return records;
  } finally {
    await consumer.close();
  }
}

// streams/runtime/queries.ts
var import_promises = __toESM(require_promises(), 1);
var import_api4 = require("./client.js");

// streams/state/store-view.ts
function boundsOf({ from = 0, to = Infinity } = {}) {
  const bounds = [from, to].map((time) => Math.min(Math.max(0, Math.floor(time)), Number.MAX_SAFE_INTEGER));
  if (!bounds.some(Number.isNaN)) return bounds;
  throw new RangeError(`The range is from ${from} to ${to}. Both must be milliseconds since the epoch.`);
}
function storesOf2({ subtopologies, globalTables }) {
  return [...subtopologies.flatMap(({ stores }) => stores), ...globalTables.map(({ store }) => store)];
}
function queryOf(topology, name) {
  const stores = storesOf2(topology).filter(({ query: query2 }) => query2 !== void 0);
  const query = stores.find((store) => store.name === name)?.query;
  if (query !== void 0) return query;
  const names = stores.map((store) => store.name).join(", ");
  throw new RangeError(`The topology has no store ${name}. It has ${names || "no store to query"}.`);
}
function viewOf2(name, query, partitions) {
  const find = (key, range) => {
    const packed = pack(query.key.encode(key));
    for (const rows of partitions(packed)) {
      const found = Array.from(query.rowsOf(rows, packed, ...boundsOf(range)), (row) => query.entryOf(row));
      if (found.length > 0) return found;
    }
    return [];
  };
  return {
    get(key) {
      checkKind(name, query, false);
      return find(key)[0]?.value;
    },
    windows(key, range) {
      checkKind(name, query, true);
      return find(key, range);
    },
    *all() {
      for (const rows of partitions())
        for (const row of rows.range()) yield query.entryOf(row);
    }
  };
}
function checkKind(name, { hasWindows }, wantsWindows) {
  if (hasWindows !== wantsWindows)
    throw new TypeError(
      `Store ${name} has ${hasWindows ? "windows. Call windows" : "no windows. Call get"}(key).`
    );
}

// streams/runtime/queries.ts
var GLOBAL = "global";
var MAX_ROWS = 1e4;
var TIMEOUT_MS2 = 5e3;
var Queries = class {
  #context;
  #worker;
  constructor(context, worker) {
    this.#context = context;
    this.#worker = worker;
  }
  /** The parts of the store in this process that may have the key. Throws at the end if another part may have it. */
  *localParts(store, key) {
    const tasks = this.#tasksOf(store, key);
    for (const task of tasks) {
      const rows = this.#rowsOf(store, task);
      if (rows !== void 0) yield rows;
    }
    const needed = key === void 0 ? tasks.filter((task) => this.#isOwn(task)) : tasks.slice(0, 1);
    const lacking = needed.find((task) => this.#rowsOf(store, task) === void 0);
    if (lacking !== void 0) throw this.#unavailable(store, lacking);
  }
  localRows({ store, key, fromMs, toMs }, task) {
    const query = queryOf(this.#context.topology, store);
    const rows = this.#rowsOf(store, task);
    if (rows === void 0) throw this.#unavailable(store, task);
    const found = [];
    for (const row of query.rowsOf(rows, key, fromMs, toMs))
      if (found.push(row) > MAX_ROWS)
        throw new RangeError(
          `The key has more than ${MAX_ROWS} windows in store ${store}. Ask for a shorter time.`
        );
    return found;
  }
  async rows(question) {
    const [likely, ...others] = this.#tasksOf(question.store, question.key);
    const rows = await this.#ask(question, likely);
    return rows.length > 0 ? rows : (await Promise.all(others.map((task) => this.#ask(question, task)))).flat();
  }
  /** The task of the key's hash comes first. Other producers may hash differently, so it is the only one just behind a repartition. */
  #tasksOf(name, key) {
    const { topology, topics, settings } = this.#context;
    for (const plan of topology.subtopologies) {
      const store = plan.stores.find((one) => one.name === name);
      if (store === void 0) continue;
      const count = topics.countOf(changelogName(settings.applicationId, store));
      const first = key === void 0 ? 0 : (0, import_api4.partitionOfKey)(unpack(key), count);
      const isSure = key !== void 0 && sourcesOf(plan).every(({ isRepartition }) => isRepartition);
      return Array.from({ length: isSure ? 1 : count }, (_, index) => `${plan.id}_${(first + index) % count}`);
    }
    return [GLOBAL];
  }
  async #ask(question, task) {
    for (const endMs = performance.now() + TIMEOUT_MS2; ; await (0, import_promises.setTimeout)(100))
      try {
        return this.#isOwn(task) || this.#rowsOf(question.store, task) ? this.localRows(question, task) : await this.#askOwner(question, task);
      } catch (error) {
        if (!(error instanceof StoreUnavailableError) || performance.now() > endMs) throw error;
      }
  }
  async #askOwner({ store, key, fromMs, toMs }, task) {
    const { settings } = this.#context;
    const { address, processId } = this.#ownerOf(task);
    const subject = `Another process has task ${task} of store ${store}`;
    if (address === void 0) throw new RangeError(`${subject}. Give each process a query.listener.`);
    const search = new URLSearchParams({
      processId,
      task,
      from: String(fromMs),
      to: String(toMs),
      key: unpack(key).toString("base64url")
    });
    const { status, answer: answer2 } = await fetch(`http://${address}/rows/${store}?${search.toString()}`, {
      headers: settings.query.token ? { authorization: `Bearer ${settings.query.token}` } : {},
      redirect: "error",
      signal: AbortSignal.timeout(TIMEOUT_MS2)
    }).then(async (response) => ({ status: response.status, answer: await response.json() })).catch((error) => ({ status: 503, answer: { message: reasonOf(error.cause ?? error) } }));
    if (status === 200) return answer2;
    throw new (status === 503 ? StoreUnavailableError : RangeError)(
      `${subject}, and the query at ${address} has failed: ${reasonOf(answer2)}`
    );
  }
  #rowsOf(store, task) {
    const { tasks } = this.#worker;
    if (task === GLOBAL) return tasks?.globals?.store(store);
    const rows = tasks?.stateOf(task)?.store(store);
    return this.#context.settings.isExactlyOnce && !tasks?.isInTransaction ? rows?.committed : rows;
  }
  #ownerOf(task) {
    return this.#worker.peers.find(({ active }) => active.includes(task));
  }
  /** A task without a known owner may come to this process. */
  #isOwn(task) {
    const { processId } = this.#context;
    return (this.#ownerOf(task)?.processId ?? processId) === processId;
  }
  #unavailable(store, task) {
    return new StoreUnavailableError(
      this.#isOwn(task) ? `Store ${store} is restoring or moving (task ${task}). Try again soon.` : `Another process has task ${task} of store ${store}. streams.query('${store}') asks the right process.`
    );
  }
};

// streams/runtime/query-server.ts
var import_node_buffer6 = __toESM(require_node_buffer(), 1);
var import_node_crypto3 = __toESM(require_node_crypto(), 1);
var import_node_os = __toESM(require_node_os(), 1);

// common/http/host.ts
var import_node_net = __toESM(require_node_net(), 1);
function askedName({ host = "" }) {
  return URL.parse(`http://${host}`)?.hostname ?? "";
}
function isOwnName(asked, names = []) {
  const name = asked.replace(/^\[(.*)\]$|\.$/, "$1");
  return (0, import_node_net.isIP)(name) !== 0 || /(^|\.)localhost$/.test(name) || names.some((own) => own?.toLowerCase().replace(/\.$/, "") === name);
}

// common/http/server.ts
var import_node_events = __toESM(require_node_events(), 1);

// common/runtime/certificate-files.ts
var import_node_fs2 = __toESM(require_node_fs(), 1);
var import_node_tls = __toESM(require_node_tls(), 1);

// common/runtime/text-file.ts
var import_node_fs = __toESM(require_node_fs(), 1);
var import_node_util6 = __toESM(require_node_util(), 1);

// common/runtime/certificate-files.ts
function stateOfFile(path5) {
  try {
    const { ino, size, ctimeMs } = (0, import_node_fs2.statSync)(path5);
    return `${ino}:${size}:${ctimeMs}`;
  } catch {
    return "absent";
  }
}

// common/runtime/http.ts
var http = process.getBuiltinModule("node:http");
var https = process.getBuiltinModule("node:https");

// common/runtime/repeat.ts
function repeat(clock, periodMs, action) {
  let isOver = false;
  let cancel = () => {
  };
  const schedule = () => {
    const delayMs = periodMs();
    if (isOver || delayMs === 0) return;
    cancel = clock.after(delayMs, () => {
      const ended = action();
      if (ended === void 0) schedule();
      else void ended.finally(schedule);
    });
  };
  schedule();
  return () => {
    isOver = true;
    cancel();
  };
}

// common/http/server.ts
var TLS_HANDSHAKE = 22;
var CERTIFICATE_CHECK_MS = 1e4;
var LIMITS = {
  headersTimeout: 2e4,
  requestTimeout: 6e4,
  keepAliveTimeout: 65e3,
  keepAlive: true,
  keepAliveInitialDelay: 3e4
};
async function serve(place, { maxConnections, idleMs = 0, tls, onError = () => {
}, ...limits }, routes) {
  const options = { ...LIMITS, ...limits };
  const seen = tls && stateOf(tls);
  const secure = tls && https.createServer({ ...options, ...await tls.load() }, routes);
  const server = secure ?? http.createServer(options, routes);
  const plain2 = secure && tls.alsoPlain ? takePlainText(secure, http.createServer(options, routes)) : void 0;
  server.maxConnections = maxConnections;
  server.timeout = idleMs;
  await (0, import_node_events.once)(server.listen(place), "listening");
  server.on("error", onError);
  const stopRenewing = secure && keepRenewing(secure, tls, seen);
  return {
    port: server.address().port,
    close() {
      stopRenewing?.();
      for (const socket of plain2 ?? []) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()).closeAllConnections());
    }
  };
}
function takePlainText(secure, plain2) {
  const [sockets, ofTls] = [/* @__PURE__ */ new Set(), secure.listeners("connection")];
  secure.removeAllListeners("connection").on("connection", (socket) => {
    const end = () => void socket.destroy();
    sockets.add(socket.on("error", end).on("close", () => sockets.delete(socket)));
    socket.setTimeout(LIMITS.keepAliveTimeout, end).once("data", (first) => {
      socket.pause().unshift(first);
      if (first[0] !== TLS_HANDSHAKE) plain2.emit("connection", socket);
      else for (const listener of ofTls) listener.call(secure, socket);
      process.nextTick(() => socket.resume());
    });
  });
  return sockets;
}
function keepRenewing(server, tls, seen) {
  const check = async () => {
    if (seen === (seen = stateOf(tls))) return;
    try {
      server.setSecureContext(await tls.load());
      tls.onRenewed();
    } catch (error) {
      tls.onUnusable(error);
    }
  };
  return repeat(tls.clock, () => CERTIFICATE_CHECK_MS, check);
}
function stateOf({ files }) {
  return files.map(stateOfFile).join(" ");
}

// streams/runtime/query-server.ts
var import_api5 = require("./client.js");
var LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/i;
var MAX_CONNECTIONS = 1e3;
async function serveQueries(context, application) {
  const { listener, token, advertised } = context.settings.query;
  if (listener === void 0) return void 0;
  const [, host, port] = /^([\w.-]+|\[[\da-f:]+\]):(\d+)$/i.exec(listener) ?? [];
  if (host === void 0)
    throw new import_api5.ConfigError(`query.listener is "${listener}". It must be HOST:PORT, such as 127.0.0.1:7070.`);
  if (!token && !LOOPBACK.test(host))
    throw new import_api5.ConfigError(
      `query.listener is ${listener}, so other machines could read all stores. Set query.token, or listen on 127.0.0.1.`
    );
  const routes = (request, response) => {
    const send = ([status, body]) => {
      const json2 = JSON.stringify(body);
      response.writeHead(status, { "content-type": "application/json", "x-content-type-options": "nosniff" }).end(`${json2}
`);
    };
    answer(request, context, application).then(send).catch((error) => send([statusOf(error), { message: reasonOf(error) }]));
  };
  const onError = (error) => context.settings.warn(`query.listener cannot take a connection: ${reasonOf(error)}`);
  const place = { host: host.replaceAll(/[[\]]/g, ""), port: Number(port) };
  const server = await serve(place, { maxConnections: MAX_CONNECTIONS, onError }, routes).catch(
    (error) => {
      throw new import_api5.ConfigError(
        `query.listener ${listener} cannot be opened: ${reasonOf(error)} Each process needs its own port. Port 0 takes a free one.`
      );
    }
  );
  const name = host === "0.0.0.0" || host === "[::]" ? import_node_os.default.hostname() : host;
  return {
    address: advertised ?? `${name}:${server.port}`,
    close: () => void server.close()
  };
}
async function answer({ method, url, headers }, context, application) {
  const { token } = context.settings.query;
  if (token && !(0, import_node_crypto3.timingSafeEqual)(digestOf(headers.authorization ?? ""), digestOf(`Bearer ${token}`)))
    return [401, { message: "Send the query.token in the header Authorization: Bearer TOKEN." }];
  if (!token && !isOwnName(askedName(headers)))
    return [403, { message: "Without a query.token, ask for localhost or 127.0.0.1." }];
  const [path5, search] = url.split("?");
  const parameters = new URLSearchParams(search);
  const [, route, store = "", ...key] = method === "GET" ? path5.split("/").map(decodeURIComponent) : [];
  const question = {
    store,
    fromMs: timeOf(parameters, "from") ?? 0,
    toMs: timeOf(parameters, "to") ?? Number.MAX_SAFE_INTEGER
  };
  if (route === "status") return [application.status().state === "running" ? 200 : 503, application.status()];
  if (route === "rows") {
    if (parameters.get("processId") !== context.processId)
      throw new StoreUnavailableError("Another process listens there now.");
    const bytes2 = import_node_buffer6.Buffer.from(parameters.get("key") ?? "", "base64url");
    return [
      200,
      application.queries().localRows({ ...question, key: pack(bytes2) }, String(parameters.get("task")))
    ];
  }
  if (route !== "stores" || key.length === 0)
    return [404, { message: "Ask for GET /status or GET /stores/NAME/KEY." }];
  const query = queryOf(context.topology, store);
  for (const packed of readingsOf(key.join("/"), query)) {
    const entries = (await application.queries().rows({ ...question, key: packed })).map(
      (row) => query.entryOf(row)
    );
    if (entries.length > 0) return [200, query.hasWindows ? entries : entries[0]];
  }
  return query.hasWindows ? [200, []] : [404, { message: `Store ${store} does not have this key.` }];
}
function readingsOf(text2, { key }) {
  return [() => text2, () => JSON.parse(text2)].flatMap((read2) => {
    try {
      return pack(key.encode(read2()));
    } catch {
      return [];
    }
  });
}
function timeOf(parameters, name) {
  const text2 = parameters.get(name);
  if (text2 === null) return void 0;
  if (/^\d+$/.test(text2) && Number.isSafeInteger(Number(text2))) return Number(text2);
  throw new RangeError(`${name} is "${text2}". It must be milliseconds since the epoch.`);
}
function statusOf(error) {
  if (error instanceof StoreUnavailableError) return 503;
  return error instanceof RangeError || error instanceof URIError ? 400 : 500;
}
function digestOf(text2) {
  return (0, import_node_crypto3.createHash)("sha256").update(text2).digest();
}

// streams/runtime/schemas.ts
var import_promises2 = __toESM(require_promises(), 1);

// streams/topology/schema-uses.ts
function addUses(uses, serdes, place, staying = []) {
  for (const part of ["key", "value"]) {
    const schemas = serdes?.[part]?.schemas;
    if (schemas)
      uses.set(schemas, [...uses.get(schemas) ?? [], { ...place, part, mustStay: staying.includes(part) }]);
  }
}
function schemaUsesOf({ subtopologies, globalTables }, applicationId) {
  const uses = /* @__PURE__ */ new Map();
  for (const { source } of globalTables)
    addUses(uses, source, { topic: source.topics[0].name, role: "table" });
  for (const { nodes, stores } of subtopologies) {
    for (const node of nodes)
      if (node.kind === "source") {
        for (const { name, isRepartition } of node.topics)
          if (!isRepartition) addUses(uses, node, { topic: name, role: "input" });
      } else if (node.kind === "sink") {
        const plan = typeof node.topic === "object" ? node.topic : void 0;
        addUses(uses, node, {
          topic: plan && topicName(applicationId, plan),
          role: plan?.isRepartition ? "internal" : "output"
        });
      }
    for (const store of stores)
      addUses(
        uses,
        store.serdes,
        { topic: changelogName(applicationId, store), role: "internal" },
        store.serdes?.comparesValues ? ["key", "value"] : ["key"]
      );
  }
  return uses;
}

// streams/runtime/restorer.ts
var import_api6 = require("./client.js");

// streams/tasks/input.ts
var import_node_util7 = __toESM(require_node_util(), 1);
var MAX_WAITING_RECORDS = 1e3;
var Input = class {
  topic;
  partition;
  source;
  isRepartition;
  /** The latest timestamp among the processed records. */
  timeMs = -1;
  /** Whether the task has taken a record since its start. */
  hasProcessed = false;
  /** The offset behind the last record that it has got. */
  receivedUpTo = 0;
  /** The committed offset at the task's start. Earlier records are only recalled. */
  startOffset = 0;
  /** Undefined if its records need not wait for their turn. */
  order;
  /** Throws for a timestamp that must not move the time. */
  checkTime;
  /** Throws unless the user has accepted that the table keeps the rows of this truncation. */
  onTruncation;
  /** Its first record is a tombstone whose turn depends on a record that has not arrived. */
  awaitsValue = false;
  #onFailure;
  #records = [];
  #first = 0;
  #head;
  #headMs = -1;
  constructor(topic, partition, source, onFailure) {
    this.topic = topic;
    this.partition = partition;
    this.source = source;
    this.isRepartition = source.topics[0].isRepartition;
    this.#onFailure = onFailure;
  }
  get length() {
    return this.#records.length - this.#first;
  }
  /** The turn of a record in an input topic is the latest timestamp of its partition so far. Infinity if no record waits. */
  get turnMs() {
    return this.head() === void 0 ? Infinity : this.lowMs;
  }
  /** No record that waits has an earlier turn. It decodes nothing. */
  get lowMs() {
    return Math.max(this.timeMs, this.#headMs);
  }
  /** The first record that waits. */
  get first() {
    return this.length === 0 ? void 0 : this.#records[this.#first];
  }
  add(record) {
    this.#records.push(record);
    this.receivedUpTo = record.offset + 1;
    if (this.awaitsValue) this.#forgetHead();
  }
  /** Decodes the first record. It passes over a bad record if the user has chosen that. */
  head() {
    while (this.#head === void 0 && this.length > 0) {
      const { table } = this.source;
      const truncation = table === "plain" ? truncationAt(this.first) : table && truncationOf(this.first.headers);
      if (truncation) this.onTruncation?.(truncation);
      const onFailure = this.first.offset < this.startOffset ? () => {
      } : this.#onFailure;
      this.#head = decoded(this.source, this.first, onFailure, this);
      if (this.#head === void 0) this.shift();
      else this.#headMs = this.#isUntimedDeletion ? this.#deletionMs() : this.#head.timestamp;
    }
    return this.#head;
  }
  shift() {
    const record = this.#records[this.#first++];
    this.hasProcessed = true;
    this.#forgetHead();
    if (this.#first > 4 * this.length) {
      this.#records = this.#records.slice(this.#first);
      this.#first = 0;
    }
    return record;
  }
  #forgetHead() {
    this.#head = void 0;
    this.#headMs = -1;
    this.awaitsValue = false;
  }
  /** A tombstone has no value for the timestamp function. Kafka's timestamp may order it in a join, but must close no window. */
  get #isUntimedDeletion() {
    const { source, order } = this;
    return this.#head.value === null && source.timestamp !== void 0 && !!order?.isFirst && !order.movesTime;
  }
  /** A row stays until its tombstone was written. But in an import of old rows, the tombstone must not delay the next row. */
  #deletionMs() {
    const { timestamp } = this.first;
    for (const record of this.#records.slice(this.#first, this.#first + MAX_WAITING_RECORDS)) {
      const next = record.value && decoded(this.source, record, () => {
      });
      if (next && next.value !== null) return Math.min(timestamp, next.timestamp);
    }
    this.awaitsValue = this.length < MAX_WAITING_RECORDS;
    return timestamp;
  }
};
function earliestOf(inputs) {
  let earliest;
  for (const input of inputs)
    if ((input.head()?.timestamp ?? Infinity) < (earliest?.head().timestamp ?? Infinity)) earliest = input;
  return earliest;
}
function truncationAt({ headers, offset }) {
  return truncationOf(headers) ?? (offset > 0 ? truncationOf(headers, TRUNCATED) : void 0);
}
function decoded(source, input, onFailure, partition) {
  if (truncationOf(input.headers) !== void 0) return void 0;
  let what = "The key does not decode";
  try {
    const key = input.key === null ? null : source.key.decode(input.key);
    what = "The value does not decode";
    const value = input.value === null ? null : source.value.decode(input.value);
    what = "The record has no valid timestamp";
    const record = { key, value, timestamp: input.timestamp, headers: input.headers };
    if (source.timestamp !== void 0)
      record.timestamp = value === null ? Math.max(0, partition?.timeMs ?? input.timestamp) : source.timestamp(record);
    if (!Number.isSafeInteger(record.timestamp) || record.timestamp < 0)
      throw new RangeError(
        `${(0, import_node_util7.inspect)(record.timestamp)} is not a whole number of milliseconds since the epoch.`
      );
    if (partition !== void 0 && record.timestamp > partition.timeMs)
      partition.checkTime?.(record.timestamp, input);
    return record;
  } catch (error) {
    onFailure({ what, error, place: input, content: input });
    return void 0;
  }
}
var BROKERS_LIMIT_MS = 36e5;
function timeCheckOf(input, usesTime, maxAheadMs, nowMs) {
  if (input.isRepartition || !usesTime && input.source.timestamp === void 0) return void 0;
  const limitMs = usesTime ? maxAheadMs : Math.max(maxAheadMs, BROKERS_LIMIT_MS);
  return (timestamp, record) => {
    const writtenMs = usesTime && record.timestamp > 0 ? Math.max(record.timestamp, input.timeMs) : Infinity;
    const aheadMs = timestamp - Math.min(writtenMs, nowMs());
    if (aheadMs > limitMs)
      throw new RangeError(
        `${timeText(timestamp)} is ${aheadMs} ms ahead of ${writtenMs < nowMs() ? "the time at which the record was written" : "this machine's clock"}. If that is right, raise max.timestamp.ahead.ms.`
      );
  };
}

// streams/tasks/restore.ts
function restore(store, record, timestamp = record.timestamp) {
  try {
    if (record.key !== null) store.restore(record.key, record.value, timestamp);
  } catch (cause) {
    const { what, plan } = store.table;
    throw new StreamsError(
      `${what} has ${plan.shape}, and the record at ${placeText(record)} has another form: ${reasonOf(cause)} If the topology has changed, give the store a new name.`,
      { cause, place: record }
    );
  }
}
function restoreGlobal(store, source, record, badRecords, refuse2 = (message) => {
  throw new StreamsError(message);
}) {
  const truncation = truncationAt(record);
  if (truncation) refuse2(...truncationRefusal(record.topic, truncation));
  if (record.key === null) return badRecords.drop("null", source.name, record);
  const checked = decoded(source, record, (failure) => badRecords.fail(failure));
  if (checked !== void 0) restore(store, record, checked.timestamp);
}

// streams/runtime/restorer.ts
var Feed = class {
  store;
  topic;
  partition;
  /** Only for a global table. */
  source;
  /** Set while a task waits for the store. */
  goal;
  /** By the latest fetch. */
  lag = Infinity;
  /** Compaction may have removed tombstones that the store has not seen. */
  isOutdated = false;
  /** When it began to read its changelog from the start. */
  beganAtMs;
  constructor(store, topic, partition, source) {
    this.store = store;
    this.topic = topic;
    this.partition = partition;
    this.source = source;
  }
  get offset() {
    return this.store.table.position.offsets[this.partition] ?? 0;
  }
  /** Only a fetch shows whether the changelog still has the records before the offset. */
  get isRestored() {
    return this.goal !== void 0 && this.offset >= this.goal.end && (this.offset === 0 || this.lag < Infinity);
  }
};
var REPORT_MS = 1e3;
var Restorer = class {
  #context;
  #alarm;
  #consumer;
  #feeds = /* @__PURE__ */ new Map();
  constructor(context, alarm) {
    const { groupId: _group, groupInstanceId: _instance, ...options } = context.settings.consumer;
    this.#context = context;
    this.#alarm = alarm;
    this.#consumer = new import_api6.Consumer(context.cluster, {
      ...options,
      autoOffsetReset: "none",
      maxPollRecords: 1e3
    });
    this.#run().catch(alarm.fail);
  }
  follow(feeds) {
    const { topics } = this.#context;
    for (const feed of feeds) {
      const { table } = feed.store;
      const topicId = topics.idOf(feed.topic);
      if (table.position.topicId !== topicId) this.#startOver(feed, `Topic ${feed.topic} was recreated.`);
      if (table.shape !== table.plan.shape) this.#startOver(feed, `Its file has ${table.shape}.`);
      table.position.topicId = topicId;
      feed.isOutdated = Date.now() - table.position.currentAtMs > topics.tombstonesMs(feed.topic);
      feed.goal = void 0;
      this.#feeds.set(nameOf2(feed), feed);
    }
    this.#assign(feeds);
  }
  unfollow(feeds) {
    for (const feed of feeds) this.#feeds.delete(nameOf2(feed));
    this.#assign([]);
  }
  /**
   * Makes the end that each changelog has after `ready` its goal. That is the high watermark, because committed records may lie behind
   * the open transaction of an earlier owner.
   */
  async aim(feeds, ready) {
    if (feeds.length === 0) return;
    const offsets = feeds.map(({ offset }) => offset);
    const sinceMs = performance.now();
    await Promise.all([ready, this.#noteCuts(feeds)]);
    const ends = await (0, import_api6.listOffsets)(
      this.#context.cluster,
      feeds.map(({ topic, partition }) => ({ topic, partition, timestamp: import_api6.LATEST }))
    );
    for (const [index, feed] of feeds.entries()) {
      const end = ends[index];
      if (end.error !== void 0) throw end.error;
      if (this.#feeds.get(nameOf2(feed)) !== feed) continue;
      if (Math.min(offsets[index], feed.offset) > end.offset)
        this.#startOver(feed, `Topic ${feed.topic} has lost its latest records.`);
      const goal = Math.max(end.offset, feed.goal?.end ?? 0);
      const from = Math.min(offsets[index], feed.offset);
      feed.goal = { from, end: goal, sinceMs, reportMs: from < goal ? sinceMs + REPORT_MS : Infinity };
      this.#report(feed, performance.now());
    }
  }
  close() {
    this.#feeds.clear();
    this.#consumer.close().catch(() => {
    });
  }
  /** Only the changelogs of windows lose their beginning. */
  async #noteCuts(all) {
    const feeds = all.filter(({ store }) => store.table.plan.retentionMs !== void 0);
    if (feeds.length === 0) return;
    const starts = await (0, import_api6.listOffsets)(
      this.#context.cluster,
      feeds.map(({ topic, partition }) => ({ topic, partition, timestamp: import_api6.EARLIEST }))
    );
    for (const [index, start2] of starts.entries()) {
      if (start2.error !== void 0) throw start2.error;
      const feed = feeds[index];
      if (start2.offset > 0) feed.store.table.position.cutAtMs ??= feed.beganAtMs;
      feed.beganAtMs = void 0;
    }
  }
  /** Ends with the ClosedError of its consumer. */
  async #run() {
    for (; ; )
      try {
        const records = await this.#consumer.poll({ timeoutMs: REPORT_MS / 4 });
        const admitted = this.#context.schemas.admit(this.#consumer, records);
        this.#apply(admitted);
        this.#advance();
        if (admitted !== records) await this.#context.schemas.pause();
      } catch (error) {
        if (!(error instanceof import_api6.NoPositionError)) throw error;
        const feed = this.#feeds.get(nameOf2(error));
        if (feed === void 0) continue;
        this.#startOver(
          feed,
          error.why === "truncated" ? `Topic ${feed.topic} has lost records that the file has.` : `Topic ${feed.topic} does not have offset ${feed.offset} now.`
        );
        if (feed.goal === void 0) continue;
        feed.goal = void 0;
        await this.aim([feed]);
      }
  }
  #apply(records) {
    const { memory, badRecords, settings } = this.#context;
    const outdated = /* @__PURE__ */ new Set();
    let feed;
    for (const record of records) {
      if (feed?.topic !== record.topic || feed.partition !== record.partition)
        feed = this.#feeds.get(nameOf2(record));
      if (feed === void 0) continue;
      if (feed.isOutdated) outdated.add(feed);
      else if (feed.source === void 0) restore(feed.store, record);
      else restoreGlobal(feed.store, feed.source, record, badRecords, settings.refuseUntilAccepted);
    }
    for (const one of outdated)
      this.#startOver(one, `The file is older than the delete.retention.ms of topic ${one.topic}.`);
    if (records.length > 0 && memory.isFull) memory.shed();
  }
  /** Positions also pass markers, aborted records and the gaps of compaction. */
  #advance() {
    const nowMs = performance.now();
    for (const position of this.#consumer.positions()) {
      const feed = this.#feeds.get(nameOf2(position));
      if (feed === void 0) continue;
      const { table } = feed.store;
      if (feed.isOutdated && position.offset > feed.offset + 1) {
        this.#startOver(feed, `The file is older than the delete.retention.ms of topic ${feed.topic}.`);
        return;
      }
      table.position.offsets[feed.partition] = position.offset;
      table.position.epochs[feed.partition] = position.leaderEpoch ?? -1;
      feed.lag = this.#consumer.lag(feed) ?? Infinity;
      if (feed.lag === 0) {
        feed.isOutdated = false;
        table.position.currentAtMs = Date.now();
      }
      this.#report(feed, nowMs);
    }
  }
  #report({ goal, isRestored, offset, store, partition }, nowMs) {
    if (goal === void 0 || goal.reportMs === Infinity || nowMs < goal.reportMs && !isRestored) return;
    goal.reportMs = isRestored ? Infinity : nowMs + REPORT_MS;
    if (isRestored) this.#alarm.wake();
    this.#context.settings.onRestore({
      store: store.table.plan.name,
      partition,
      restored: Math.min(offset, goal.end) - goal.from,
      total: goal.end - goal.from,
      elapsedMs: Math.round(nowMs - goal.sinceMs)
    });
  }
  #startOver({ store }, why) {
    if (Object.values(store.table.position.offsets).some((offset) => offset > 0))
      this.#context.settings.warn(`${store.table.what} is restored from the beginning. ${why}`);
    store.drop();
    store.table.clear();
    const feeds = [...this.#feeds.values()].filter((feed) => feed.store === store);
    for (const feed of feeds) {
      feed.isOutdated = false;
      feed.lag = Infinity;
      if (feed.goal !== void 0) feed.goal.from = 0;
    }
    this.#assign(feeds);
  }
  #assign(moved) {
    this.#consumer.assign(Array.from(this.#feeds.values(), ({ topic, partition }) => ({ topic, partition })));
    for (const feed of moved) {
      if (feed.offset === 0) feed.beganAtMs = Date.now();
      this.#consumer.seek(feed, feed.offset || "earliest", feed.store.table.position.epochs[feed.partition]);
    }
  }
};
function nameOf2({ topic, partition }) {
  return `${topic}-${partition}`;
}

// streams/runtime/schemas.ts
var RETRY_MS = 250;
var HOLD_MS = 250;
var WARNING_MS = 3e4;
var Schemas = class {
  #uses;
  #warn;
  #stop;
  /** The serdes of each input topic that need schemas. */
  #inputs = /* @__PURE__ */ new Map();
  #knownMisses;
  #fetching;
  #failure;
  #quietUntilMs = 0;
  constructor(topology, { applicationId, warn }, stop) {
    this.#uses = schemaUsesOf(topology, applicationId);
    this.#knownMisses = this.#misses();
    this.#warn = warn;
    this.#stop = stop;
    for (const [schemas, uses] of this.#uses)
      for (const { topic, part, role } of uses)
        if (role === "input" || role === "table")
          this.#inputs.set(topic, [...this.#inputs.get(topic) ?? [], { part, schemas }]);
  }
  /** These two also resolve when the application stops. */
  open() {
    return this.#insist((schemas) => schemas.open(this.#uses.get(schemas), this.#stop, this.#warn));
  }
  async fetchMissed() {
    this.#knownMisses = this.#misses();
    await this.#insist((schemas) => schemas.prepare([], this.#stop));
  }
  /** Whether a row or an internal record has had a schema that was not fetched. The worker then goes back to its last commit. */
  get hasMissed() {
    return this.#misses() !== this.#knownMisses;
  }
  /** Call it before a commit, because a user's processor may have caught the error. */
  checkNoneMissed() {
    if (this.hasMissed) throw new StreamsError("A stored record has a schema that was not fetched yet.");
  }
  /** Returns the records that can be decoded now. The consumer gets the others again, and their schemas are fetched meanwhile. */
  admit(consumer, records) {
    if (this.#failure !== void 0) throw this.#failure.error;
    if (this.#inputs.size === 0 || records.every(this.#isPrepared)) return records;
    const held = /* @__PURE__ */ new Set();
    const admitted = records.filter((record) => {
      if (held.has(nameOf2(record))) return false;
      if (this.#isPrepared(record)) return true;
      held.add(nameOf2(record));
      consumer.seek(record, record.offset);
      return false;
    });
    const bytesFor = (schemas) => records.flatMap(
      (record) => (this.#inputs.get(record.topic) ?? []).flatMap(
        (one) => one.schemas === schemas ? [record[one.part]] : []
      )
    );
    this.#fetching ??= this.#insist((schemas) => schemas.prepare(bytesFor(schemas), this.#stop)).catch((error) => void (this.#failure = { error })).finally(() => this.#fetching = void 0);
    return admitted;
  }
  /** Waits a moment for the schemas of the records that `admit` has held back. */
  async pause() {
    await Promise.race([this.#fetching, (0, import_promises2.setTimeout)(HOLD_MS, void 0, { ref: false })]);
  }
  #isPrepared = (record) => this.#inputs.get(record.topic)?.every(({ part, schemas }) => schemas.isPrepared(record[part])) ?? true;
  #misses() {
    let sum2 = 0;
    for (const { misses } of this.#uses.keys()) sum2 += misses;
    return sum2;
  }
  async #insist(call) {
    for (const schemas of this.#uses.keys())
      while (!this.#stop.aborted)
        try {
          await call(schemas);
          break;
        } catch (cause) {
          if (this.#stop.aborted) return;
          if (cause.name !== "RegistryAwayError")
            throw new StreamsError(reasonOf(cause), { cause });
          if (performance.now() >= this.#quietUntilMs) {
            this.#quietUntilMs = performance.now() + WARNING_MS;
            this.#warn(`${reasonOf(cause)} The application waits for it, and skips no record.`);
          }
          await (0, import_promises2.setTimeout)(RETRY_MS, void 0, { signal: this.#stop }).catch(() => {
          });
        }
  }
};

// streams/runtime/settings.ts
var import_node_path2 = __toESM(require_node_path(), 1);
var import_api7 = require("./client.js");

// common/runtime/state-folder.ts
var import_node_os2 = __toESM(require_node_os(), 1);
var import_node_path = __toESM(require_node_path(), 1);
var import_node_process = __toESM(require_node_process(), 1);
function stateFolder(name, env = import_node_process.default.env) {
  return import_node_path.default.join(
    env["XDG_STATE_HOME"] || import_node_path.default.join(env["HOME"] || import_node_os2.default.homedir(), ".local/state"),
    "brokerkit",
    name
  );
}

// streams/state/memory.ts
var DEFAULT_MEMORY_BYTES = 32 * 1024 * 1024;
var SHARE_OF_PAGES = 0.25;
var OVERDRAFT = 1.1;
var Memory = class {
  /** What the caches have. */
  usedBytes = 0;
  #cacheBytes;
  #pageBytes;
  #users = /* @__PURE__ */ new Set();
  constructor(limitBytes) {
    this.#pageBytes = limitBytes * SHARE_OF_PAGES;
    this.#cacheBytes = (limitBytes - this.#pageBytes) / OVERDRAFT;
  }
  get isFull() {
    return this.usedBytes > this.#cacheBytes;
  }
  get isOverdrawn() {
    return this.usedBytes > this.#cacheBytes * OVERDRAFT;
  }
  add(user) {
    this.#users.add(user);
    for (const one of this.#users) one.limitPages(this.#pageBytes / this.#users.size);
  }
  remove(user) {
    this.#users.delete(user);
  }
  shed() {
    for (const user of this.#users) user.shed();
  }
};

// streams/runtime/settings.ts
var MiB = 1024 * 1024;
var DAY_MS2 = 864e5;
var TRANSACTION_TIMEOUT_MS = 1e4;
var [MAX_INTERVAL_MS, MAX_STEP_MS] = [6e5, 3e5];
var MIN_MEMORY_BYTES = 64 * 1024;
var OPTIONS = ["properties", "onError", "onWarning", "onRestore"];
var READ_ON_DEMAND = /^(ssl|sasl|config\.providers|compression)\b/;
var INSTEAD = [
  [/^num\.stream\.threads$/, "Start more processes instead."],
  [/serde/, "Give serdes to the steps of the topology instead."],
  [/timestamp\.extractor/, "Give a timestamp function to stream or table instead."],
  [/exception\.handler|dead\.letter/, "Use onError instead."]
];
var Prefixed = class extends import_api7.ClientProperties {
  #read;
  #prefixes;
  constructor(read2, ...prefixes) {
    super([]);
    this.#read = read2;
    this.#prefixes = [...prefixes, ""];
  }
  text(key) {
    return this.#prefixes.map((prefix) => this.#read(prefix + key)).find((text2) => text2 !== void 0);
  }
};
async function settingsOf2(config, topology) {
  const { properties, onError = "stop", onWarning, onRestore, ...keys } = config;
  const given = [new import_api7.ClientProperties(keys), ...properties ? [properties] : []];
  for (const one of given) await one.resolve(process.env);
  const known = /* @__PURE__ */ new Set();
  const read2 = (key) => known.add(key) && (given[0].text(key) ?? (key === "auto.offset.reset" ? void 0 : given[1]?.text(key)));
  const own = new Prefixed(read2);
  const names = given.flatMap((one) => one.keys());
  const applicationId = own.text("application.id") ?? "";
  const say = (message) => void process.stderr.write(`${applicationId}: ${message}
`);
  const warn = onWarning ?? say;
  const isExactlyOnce = own.choice("processing.guarantee", ["at_least_once", "exactly_once_v2"]) !== "at_least_once";
  const hasRepartition = topology.subtopologies.flatMap(sourcesOf).some(({ isRepartition }) => isRepartition);
  const consumer = consumerOf(new Prefixed(read2, "main.consumer.", "consumer."), isExactlyOnce);
  const producer = producerOf(new Prefixed(read2, "producer."));
  const commitIntervalMs = Math.min(
    own.integer("commit.interval.ms") ?? (isExactlyOnce || hasRepartition ? 100 : 1e3),
    // The tasks behind a repartition topic wait for commits. A user who has turned transactions off does not expect that delay.
    hasRepartition && !isExactlyOnce ? 1e3 : MAX_INTERVAL_MS
  );
  const stepMs = Math.min(consumer.sessionTimeoutMs, MAX_STEP_MS);
  const cacheBytes = own.integer("statestore.cache.max.bytes") ?? own.integer("cache.max.bytes.buffering");
  const accepted = own.text("accept.warnings")?.match(/\w+/g) ?? [];
  own.choice("topology.optimization", ["none"]);
  const settings = {
    applicationId,
    isExactlyOnce,
    commitIntervalMs,
    holdsUpdates: cacheBytes !== 0,
    memoryBytes: Math.max(MIN_MEMORY_BYTES, cacheBytes || DEFAULT_MEMORY_BYTES),
    stateDir: import_node_path2.default.resolve(own.text("state.dir") || stateFolder("streams")),
    cleanupDelayMs: own.integer("state.cleanup.delay.ms") ?? 6e5,
    standbys: own.integer("num.standby.replicas") ?? 0,
    acceptableLag: own.integer("acceptable.recovery.lag") ?? 1e4,
    maxIdleMs: own.integer("max.task.idle.ms", -1) ?? 1e3,
    formerMarks: [],
    acceptedChange: own.text("accept.topology.change"),
    quietMs: own.integer("window.quiet.ms"),
    lateTopic: own.text("late.records.topic") || void 0,
    maxAheadMs: own.integer("max.timestamp.ahead.ms") ?? 15 * 6e4,
    giveUpMs: own.integer("task.timeout.ms") ?? 6e5,
    purgeIntervalMs: own.integer("repartition.purge.interval.ms") ?? 3e4,
    replicationFactor: own.integer("replication.factor", -1),
    extraRetentionMs: own.integer("windowstore.changelog.additional.retention.ms") ?? DAY_MS2,
    topicConfigs: Object.fromEntries(
      names.filter((name) => name.startsWith("topic.")).map((name) => [name.slice("topic.".length), own.text(name)])
    ),
    query: {
      listener: own.text("query.listener"),
      token: own.text("query.token"),
      advertised: own.text("application.server")
    },
    cluster: { clientId: applicationId, ...await (0, import_api7.clusterOptionsOf)(own), onWarning: warn },
    consumer,
    producer: {
      transactionTimeoutMs: Math.max(TRANSACTION_TIMEOUT_MS, stepMs) + commitIntervalMs,
      ...producer
    },
    onError,
    warn,
    warnUntilAccepted: warnerWithout(accepted, warn),
    refuseUntilAccepted: refuserWithout(accepted),
    onRestore: onRestore ?? ((progress) => void (progress.elapsedMs >= 1e3 && say(progressText(progress))))
  };
  for (const name of names)
    if (!known.has(name) && !READ_ON_DEMAND.test(name)) warn(unknownKey(name, [...known, ...OPTIONS]));
  if (!/^[\w-][\w.-]{0,199}$/.test(applicationId))
    throw new import_api7.ConfigError(
      `application.id is "${applicationId}". It must have 1 to 200 letters, digits, dots, dashes or underscores.`
    );
  if (settings.cluster.bootstrap.length === 0)
    throw new import_api7.ConfigError("bootstrap.servers is missing. Name a broker, such as 'localhost:9092'.");
  if (isExactlyOnce && settings.producer.transactionTimeoutMs <= commitIntervalMs)
    throw new import_api7.ConfigError(
      `transaction.timeout.ms is ${settings.producer.transactionTimeoutMs}. It must be above commit.interval.ms, which is ${commitIntervalMs}.`
    );
  if (settings.quietMs !== void 0 && settings.maxIdleMs < 0)
    throw new import_api7.ConfigError(
      "window.quiet.ms needs watermarks, and max.task.idle.ms=-1 turns them off. Remove one of the two."
    );
  return settings;
}
function warnerWithout(accepted, warn) {
  const silent = new Set(accepted);
  return (message, subject = message) => {
    const token = tokenOf([subject]);
    if (!silent.has(token))
      warn(`${message}
If all is well, add ${token} to accept.warnings to end this warning.`);
    silent.add(token);
  };
}
function refuserWithout(accepted) {
  return (message, subject = message) => {
    const token = tokenOf([subject]);
    if (!accepted.includes(token))
      throw new StreamsError(`${message}
To run it as it is, add ${token} to accept.warnings.`);
  };
}
function consumerOf(properties, isExactlyOnce) {
  return {
    sessionTimeoutMs: 1e4,
    heartbeatIntervalMs: 500,
    // A partition that is resumed waits for the end of the fetch that is under way.
    fetchMaxWaitMs: 100,
    // A paused partition keeps its whole response, or has to fetch it again.
    fetchMaxBytes: 2 * MiB,
    maxPartitionFetchBytes: MiB / 2,
    // A new partition holds back time until a task has it.
    metadataMaxAgeMs: 5e3,
    autoOffsetReset: "none",
    ...(0, import_api7.consumerOptionsOf)(properties),
    ...isExactlyOnce && { readCommitted: true },
    groupProtocol: "classic",
    autoCommit: false
  };
}
function producerOf(properties) {
  const { transactionalId: _, ...options } = (0, import_api7.producerOptionsOf)(properties);
  if (options.acks === 0 || options.partitioner !== void 0 || options.ignoreKeys)
    throw new import_api7.ConfigError(
      "Streams cannot work with acks=0, partitioner.class or partitioner.ignore.keys. Remove that setting."
    );
  return {
    bufferBytes: Math.max(8 * MiB, options.maxRequestBytes ?? 0),
    ...options
  };
}
function unknownKey(name, known) {
  const dotted = name.replaceAll(/(?<=[a-z])(?=[A-Z])|[_-]/g, ".").toLowerCase();
  const meant = nearestKey(name, known) ?? nearestKey(dotted, known);
  if (meant !== void 0) throw new import_api7.ConfigError(`Streams has no setting ${name}. Write ${meant}.`);
  return `The setting ${name} has no effect. ${INSTEAD.find(([keys]) => keys.test(name))?.[1] ?? ""}`.trim();
}
function progressText({ store, partition, restored, total, elapsedMs }) {
  const seconds = Math.round(elapsedMs / 1e3);
  return restored === total ? `Store ${store}, partition ${partition}, is restored after ${seconds} s.` : `Restoring store ${store}, partition ${partition}: ${Math.floor(100 * restored / total)} % of ${total} offsets after ${seconds} s.`;
}

// streams/runtime/topics.ts
var import_api8 = require("./client.js");

// streams/runtime/partition-counts.ts
function partitionCounts({ subtopologies }, applicationId, existing, resetAdvice = "") {
  const nameOf3 = (topic) => topicName(applicationId, topic);
  const counts = new Map(existing);
  const tasksOf = (plan) => Math.max(...sourcesOf(plan).map((topic) => counts.get(nameOf3(topic)) ?? 1));
  const sources = subtopologies.flatMap(sourcesOf);
  const joins = merged(
    subtopologies.flatMap(({ copartitioned }) => copartitioned.map((topics) => topics.map(nameOf3)))
  );
  const need = (topic, count, why, exit = "") => {
    if ((counts.get(topic) ?? count) !== count)
      throw new StreamsError(
        `Topic ${topic} has ${counts.get(topic)} partitions, and needs ${count}, because ${why}. Keys would not find their state. ${exit}To leave this state as it is and compute a new one, choose another application.id. ${resetAdvice}`
      );
    counts.set(topic, count);
  };
  for (const topic of sources)
    if (topic.partitions !== void 0) need(nameOf3(topic), topic.partitions, "the topology says so");
  for (const join of joins) {
    const known = join.filter((topic) => counts.has(topic));
    if (new Set(known.map((topic) => counts.get(topic))).size > 1)
      throw new StreamsError(
        `The topics of a join or aggregation are not co-partitioned: ${known.map((topic) => `${topic} has ${counts.get(topic)} partitions`).join(", ")}. They need the same number. Call repartition() on a stream before that step.`
      );
    if (known.length > 0) for (const topic of join) counts.set(topic, counts.get(known[0]));
  }
  const open = sources.map(nameOf3).filter((topic) => !counts.has(topic));
  for (const topic of open.flatMap(() => open)) {
    const joined = joins.find((join) => join.includes(topic)) ?? [topic];
    const writers = subtopologies.filter(
      (plan) => sinksOf(plan).some((sink) => joined.includes(nameOf3(sink)))
    );
    for (const one of joined) counts.set(one, Math.max(...writers.map(tasksOf)));
  }
  for (const plan of subtopologies)
    for (const store of plan.stores) {
      const inputs = sourcesOf(plan).map(nameOf3).join(", ");
      need(
        changelogName(applicationId, store),
        tasksOf(plan),
        `the input of store ${store.name} (${inputs}) has that many now`,
        store.isImplicit ? `To continue, although a later snapshot may then repeat rows: kafka-topics --bootstrap-server BROKER --alter --topic ${changelogName(applicationId, store)} --partitions ${tasksOf(plan)}
` : ""
      );
    }
  return counts;
}
function merged(lists) {
  return lists.reduce((all, list) => {
    const touched = all.filter((other) => other.some((topic) => list.includes(topic)));
    return [...all.filter((other) => !touched.includes(other)), [.../* @__PURE__ */ new Set([...touched.flat(), ...list])]];
  }, []);
}

// streams/runtime/store-history.ts
var CHANGED = "@changed:";
var [MISSED, DETACHED] = ["....", "////"];
var ID_CHARS = 5;
var MAX_ABSENT_STORES = 16;
var StoreHistory = class {
  #stores;
  #settings;
  #topicIds;
  #keepsState;
  constructor({ subtopologies }, settings, topicIds, keepsState) {
    const nameOf3 = (topic) => topicName(settings.applicationId, topic);
    this.#settings = settings;
    this.#topicIds = topicIds;
    this.#keepsState = keepsState;
    this.#stores = subtopologies.flatMap(({ lineages }) => [...lineages]).map(([plan, { topics, wholeTopics, fingerprint }]) => ({
      plan,
      changelog: changelogName(settings.applicationId, plan),
      topics: topics.map(nameOf3),
      wholeTopics: wholeTopics.map(nameOf3),
      fingerprint: fingerprint.slice(0, MISSED.length)
    }));
  }
  /**
   * Call it before the `missing` changelogs are created. `offsets` are those of the topology's inputs. `leftBehind` is a further problem,
   * which the token accepts too.
   */
  check(offsets, missing, resetAdvice, leftBehind) {
    const used = offsets.filter(({ metadata }) => (decodeMetadata(metadata)?.timeMs ?? -1) >= 0);
    const problems = this.#stores.flatMap(
      (store) => (missing.includes(store.changelog) ? lackOf(store, used) : this.#changeOf(store, used)) ?? []
    );
    if (leftBehind !== void 0) problems.unshift(leftBehind);
    if (problems.length === 0) return;
    const steps = tokenOf(this.#stores.map(({ plan, fingerprint }) => plan.name + fingerprint).sort());
    const token = leftBehind === void 0 ? steps : steps + tokenOf([...this.#topicIds.keys(), ...missing].sort());
    if (!this.#settings.acceptedChange?.startsWith(token))
      throw new StreamsError(
        `The topology has changed. ${problems.join(" ")} Undo the change, or set accept.topology.change=${token} to continue with the state as it is. ${resetAdvice}`
      );
    this.#settings.warn(
      `${problems.join(" ")} The application continues because of accept.topology.change. Remove that setting once all processes run this topology.`
    );
  }
  /** The marks of an input that starts at this offset. */
  marksFrom(start2) {
    const fed = this.#stores.filter(({ topics }) => topics.includes(start2.topic));
    const entries = entriesOf3(start2);
    let [own, changed] = ["", ""];
    for (const store of this.#stores) {
      const [id, steps] = [this.#idOf(store), stepsOf(store, start2.topic)];
      const former = entries.get(id)?.find((one) => one !== steps && one !== MISSED);
      if (former !== void 0) changed += id + steps + former;
      else if (steps !== DETACHED) own += id + steps;
      entries.delete(id);
    }
    const absent = [...entries].filter(([, [steps]]) => steps !== DETACHED).slice(0, MAX_ABSENT_STORES);
    const isTransient = this.#stores.length > 0 && fed.every(({ plan }) => plan.timeOf !== void 0);
    const marks = decodeMetadata(start2.metadata ?? "")?.marks;
    const isNew = start2.metadata === void 0 || marks === void 0 && !this.#keepsState();
    const beganAt = isNew ? start2.offset : new Map(marks).get(BEGAN_AT);
    return (offset, hasProcessed) => {
      const listed = own + absent.map(([id, [steps]]) => id + (hasProcessed ? MISSED : steps)).join("");
      return [
        [STEPS + listed, offset],
        [CHANGED + changed, changed === "" ? -1 : offset],
        [BEGAN_AT, beganAt || -1],
        [NO_LASTING_STATE, isTransient ? offset : -1]
      ];
    };
  }
  /** The topic's offsets are committed without these marks. */
  reportNoRoom(topic) {
    this.#settings.warnUntilAccepted(
      `Topic ${topic} feeds too many stores to list them in the metadata of its offsets. So the next deploy cannot notice changed steps, or a store that returns. Such a change would mix old and new results.`
    );
  }
  #changeOf(store, offsets) {
    const id = this.#idOf(store);
    const entries = offsets.map((offset) => ({ topic: offset.topic, steps: entriesOf3(offset).get(id) ?? [] }));
    const missed = entries.find(({ steps }) => steps[0] === MISSED);
    if (missed !== void 0)
      return `Store ${store.plan.name} has missed records of topic ${missed.topic}, because a topology without this store has read them.`;
    if (entries.every(({ topic, steps }) => steps.length === 0 || steps[0] === stepsOf(store, topic)))
      return void 0;
    const harm = store.wholeTopics.length === 0 ? "" : " It is computed from a table, so it can differ from that table until a reset.";
    if (!entries.some(({ topic, steps }) => store.topics.includes(topic) && steps.includes(store.fingerprint)))
      return `Store ${store.plan.name} was filled by different steps from those that precede it now, so it would mix old and new results.${harm}`;
    this.#settings.warn(
      `Store ${store.plan.name} was also filled by another version of the topology, as in a rollback. It continues with the results of both.${harm}`
    );
    return void 0;
  }
  #idOf({ changelog }) {
    return hashOf2([changelog, this.#topicIds.get(changelog)]).slice(0, ID_CHARS);
  }
};
function lackOf({ plan, wholeTopics }, offsets) {
  const read2 = offsets.find(({ topic }) => wholeTopics.includes(topic));
  return read2 && `Store ${plan.name} is new, and would lack the rows that the application has already read from topic ${read2.topic}, so its results would be wrong.`;
}
function stepsOf({ topics, fingerprint }, topic) {
  return topics.includes(topic) ? fingerprint : DETACHED;
}
function entriesOf3({ offset, metadata = "" }) {
  const names = decodeMetadata(metadata)?.marks.flatMap(([name, value]) => value === offset ? name : []);
  const listIn = (mark) => names?.find((name) => name.startsWith(mark))?.slice(mark.length);
  const entries = [listIn(STEPS)?.match(/.{9}/g), listIn(CHANGED)?.match(/.{13}/g)].flatMap(
    (all) => all ?? []
  );
  return new Map(entries.map((entry) => [entry.slice(0, ID_CHARS), entry.slice(ID_CHARS).match(/.{4}/g)]));
}

// streams/runtime/topics.ts
var UNKNOWN_TOPIC = 3;
var NOT_AUTHORIZED = 29;
var DAY_MS3 = 864e5;
var SPREAD_MS = 5e3;
var Topics = class {
  /** The topics that tasks read. */
  sources;
  repartitions;
  changelogs;
  /** The topics that `builder.table` reads. */
  tables;
  history;
  /** When a broker last answered. `check` asks each second. */
  heardAtMs = performance.now();
  /** Whether the stores had records at the start, although an input had no offset of a task. */
  keepsState = false;
  #globals;
  #outputs;
  #cluster;
  #topology;
  #settings;
  #ids = /* @__PURE__ */ new Map();
  #counts = /* @__PURE__ */ new Map();
  /** Only for changelogs that delete old records. -1 if the application deletes them. */
  #retentionsMs = /* @__PURE__ */ new Map();
  #tombstonesMs = /* @__PURE__ */ new Map();
  constructor(cluster, topology, settings) {
    const { applicationId, onError, lateTopic } = settings;
    const { subtopologies, globalTables } = topology;
    const sources = subtopologies.flatMap(sourcesOf);
    this.#cluster = cluster;
    this.#topology = topology;
    this.#settings = settings;
    this.sources = sources.map((topic) => topicName(applicationId, topic));
    this.repartitions = this.sources.filter((_, index) => sources[index].isRepartition);
    this.changelogs = new Map(
      subtopologies.flatMap(
        ({ stores }) => stores.map((store) => [changelogName(applicationId, store), store])
      )
    );
    this.tables = new Map(
      subtopologies.flatMap(({ nodes }) => nodes).flatMap(
        (node) => node.kind === "source" && node.table ? [[node.topics[0].name, node.table]] : []
      )
    );
    this.history = new StoreHistory(topology, settings, this.#ids, () => this.keepsState);
    this.#globals = globalTables.map(({ source }) => source.topics[0].name);
    const outputs = subtopologies.flatMap(sinksOf).flatMap(({ name, isRepartition }) => isRepartition ? [] : name);
    this.#outputs = [
      ...new Set([...outputs, typeof onError === "object" ? onError.deadLetter : [], lateTopic ?? []].flat())
    ];
  }
  get resetAdvice() {
    const { applicationId, cluster } = this.#settings;
    const inputs = this.sources.filter((topic) => !this.repartitions.includes(topic));
    return `A reset deletes the state, and computes it again from the records that the inputs still have. For that, stop all processes and type: kafka-streams-application-reset --bootstrap-server ${cluster.bootstrap[0]} --application-id ${applicationId} --input-topics ${inputs.join()}`;
  }
  /** kafka-consumer-groups clears the offset's metadata. Every release then restarts its checks of a captured table at that offset. */
  confirmAdvice(condition, partitions, to = "--shift-by 0") {
    return `If ${condition}, keep the state: stop all processes, and type: ${this.#offsetsCommand([partitions], to)}
`;
  }
  #offsetsCommand(topics, to) {
    const { applicationId, cluster } = this.#settings;
    return `kafka-consumer-groups --bootstrap-server ${cluster.bootstrap[0]} --group ${applicationId} --reset-offsets --execute ${topics.map((topic) => `--topic ${topic}`).join(" ")} ${to}`;
  }
  idOf(topic) {
    return this.#ids.get(topic);
  }
  countOf(topic) {
    return this.#counts.get(topic);
  }
  /** How long compaction keeps the tombstones of a changelog or a global table. */
  tombstonesMs(topic) {
    return this.#tombstonesMs.get(topic) ?? DAY_MS3;
  }
  /** `formerChangelogs` are the changelogs that the last process in this state folder had. */
  async prepare(formerChangelogs) {
    const internal2 = [...this.repartitions, ...this.changelogs.keys()];
    const inputs = [...this.sources, ...this.#globals].filter(
      (topic) => !internal2.includes(topic) && !this.#outputs.includes(topic)
    );
    const createIt = (topic) => `Create it first: kafka-topics --bootstrap-server ${this.#settings.cluster.bootstrap[0]} --create --topic ${topic}${this.tables.get(topic) === "captured" ? CAPTURED_TOPIC_OPTIONS : ""}`;
    await this.#need(inputs, (topic) => `The input topic ${topic} does not exist. ${createIt(topic)}`);
    await this.#need(
      this.#outputs,
      (topic) => `The output topic ${topic} does not exist. ${createIt(topic)}`,
      { create: true }
    );
    const offsets = await (0, import_api8.listGroupOffsets)(this.#cluster, this.#settings.applicationId);
    const missing = await this.#look(internal2);
    this.#checkShapes(offsets, missing);
    this.#checkCaptured(offsets);
    await this.#checkOffsets(offsets, missing);
    const counts = partitionCounts(
      this.#topology,
      this.#settings.applicationId,
      this.#counts,
      this.resetAdvice
    );
    const added = missing.filter((topic) => !this.changelogs.get(topic)?.isImplicit);
    const addsTopics = added.length > 0 && this.#historyOf(offsets).length > 0;
    this.history.check(
      offsets.filter(({ topic }) => this.sources.includes(topic)),
      missing,
      this.resetAdvice,
      addsTopics ? await this.#leftBehind(offsets, added, formerChangelogs) : void 0
    );
    if (addsTopics)
      for (const { name } of added.flatMap((topic) => this.changelogs.get(topic) ?? []))
        this.#settings.warn(
          `Store ${name} is new and starts empty. It gets only the records that the application has not read yet.`
        );
    if (missing.length > 0) await this.#create(missing, counts);
    const compacted = [...this.changelogs.keys(), ...this.#globals];
    for (const { name, entries } of await (0, import_api8.describeConfigs)(
      this.#cluster,
      compacted.map((name2) => ({ type: "topic", name: name2 }))
    )) {
      const configs = new Map(entries.map((entry) => [entry.name, entry.value]));
      if (configs.get("delete.retention.ms"))
        this.#tombstonesMs.set(name, Number(configs.get("delete.retention.ms")));
      if (configs.get("cleanup.policy")?.includes("delete"))
        this.#retentionsMs.set(name, Number(configs.get("retention.ms")));
    }
  }
  /** Whether the application must delete the old records of this changelog. */
  isPurged(topic) {
    return this.#retentionsMs.get(topic) === -1;
  }
  /** The changelogs of Java and of earlier releases expire by the wall clock, but windows close by the time of their records. */
  checkWhole({ topic, partition, store }, starts) {
    const { plan, position } = store.table;
    const keptMs = this.#retentionsMs.get(topic) ?? -1;
    const marks = new Map(starts.flatMap(({ metadata = "" }) => decodeMetadata(metadata)?.marks ?? []));
    const oldestMs = (marks.get(`${plan.name}:latest`) ?? Infinity) - (plan.retentionMs ?? 0);
    if (position.cutAtMs !== void 0 && keptMs >= 0 && oldestMs < position.cutAtMs - keptMs)
      throw new StreamsError(
        `The retention of topic ${topic} has deleted records of partition ${partition} that open windows of store ${plan.name} may need. Their results could be too low. To continue with the rest: kafka-configs --bootstrap-server ${this.#settings.cluster.bootstrap[0]} --alter --topic ${topic} --add-config retention.ms=-1
${this.resetAdvice}`
      );
    position.cutAtMs = void 0;
  }
  /** Kafka commits offsets by the topic's name. So a commit must not follow the deletion of its topic. */
  async check() {
    const before = String([...this.#counts.values()]);
    await this.#need([.../* @__PURE__ */ new Set([...this.sources, ...this.changelogs.keys(), ...this.#globals])], deleted);
    if (before !== String([...this.#counts.values()]))
      partitionCounts(this.#topology, this.#settings.applicationId, this.#counts, this.resetAdvice);
  }
  async #need(topics, problem, { create = false } = {}) {
    for (let waitedMs = 0; ; waitedMs += 100) {
      const [missing] = await this.#look(topics, create);
      if (missing === void 0) return;
      if (waitedMs >= SPREAD_MS) throw new StreamsError(problem(missing));
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
  /** Returns the topics that do not exist. */
  async #look(names, create = false) {
    const { topics } = await this.#cluster.retry("Metadata", () => this.#cluster.refresh(names, { create }));
    this.heardAtMs = performance.now();
    for (const { name, errorCode, topicId, partitions } of topics) {
      if (errorCode === NOT_AUTHORIZED)
        throw new import_api8.KafkaError(
          "TOPIC_AUTHORIZATION_FAILED",
          `Not authorized to ${create ? "use or create" : "use"} topic ${name}.`
        );
      if (errorCode === UNKNOWN_TOPIC || partitions.length === 0) continue;
      if ((this.#ids.get(name) ?? topicId) !== topicId) throw new StreamsError(deleted(name));
      this.#ids.set(name, topicId);
      this.#counts.set(name, Math.max(partitions.length, this.#counts.get(name) ?? 0));
    }
    return topics.filter(({ partitions }) => partitions.length === 0).map(({ name }) => name);
  }
  /** The metadata of each input partition from which the application has processed a record. */
  #historyOf(offsets) {
    return offsets.filter(({ topic }) => this.sources.includes(topic)).flatMap(({ metadata }) => decodeMetadata(metadata) ?? []).filter(({ timeMs }) => timeMs >= 0);
  }
  #checkShapes(offsets, missing) {
    const marks = new Map(this.#historyOf(offsets).flatMap((one) => one.marks));
    for (const [topic, store] of this.changelogs) {
      const [name, shape] = shapeMark(store);
      if (!missing.includes(topic) && (marks.get(name) ?? shape) !== shape)
        throw new StreamsError(
          `The topology has changed. It expects ${store.shape} in store ${store.name}, and the stored rows have a different kind or window size. Undo the change, or give the store a new name. ${this.resetAdvice}`
        );
      const stored = missing.includes(topic) ? 0 : marks.get(formatMark(store)[0]) ?? 0;
      for (const [index, wanted] of (store.formats ?? []).entries()) {
        const [part, had] = index === 0 ? ["keys", FORMATS[Math.floor(stored / 10)]] : ["values", FORMATS[stored % 10]];
        if (had === wanted || [had, wanted].includes("unknown") || `${part} ${had} ${wanted}` === "values text json")
          continue;
        throw new StreamsError(
          `The topology has changed. The ${part} in store ${store.name} were written as ${had}, and it expects ${wanted}. Undo the change of the serde, or give the store a new name. ${this.resetAdvice}`
        );
      }
    }
  }
  /** A topic loses its offsets when it is deleted. The rows that it had get no deletes. */
  #checkCaptured(offsets) {
    const offsetsOf = (name) => offsets.filter(({ topic }) => topic === name);
    for (const topic of this.tables.keys()) {
      const rows = topicName(this.#settings.applicationId, rowsTopicOf(topic));
      if (offsetsOf(topic).length === 0 && this.#historyOf(offsetsOf(rows)).length > 0)
        throw new StreamsError(
          `Topic ${topic} was created again, or its offsets have expired. Its table still has the former rows. ${this.confirmAdvice("no row is gone without a delete in the topic, and the table may read the topic again", topic, "--to-earliest")}${this.resetAdvice}`
        );
    }
  }
  /** Kafka forgets the offsets of a group that has been away for seven days. The stores would then count their inputs twice. */
  async #checkOffsets(offsets, missing) {
    const { applicationId, warn } = this.#settings;
    const moved = this.sources.filter((topic) => {
      const own = offsets.filter((one) => one.topic === topic);
      return !missing.includes(topic) && (own.length === 0 || own.some(({ metadata }) => decodeMetadata(metadata) === void 0));
    });
    if (moved.length === 0 || !await this.#hasRecord([...this.changelogs.keys()].filter((topic) => !missing.includes(topic))))
      return;
    this.keepsState = true;
    const now = await (0, import_api8.listGroupOffsets)(this.#cluster, applicationId);
    if (now.length > offsets.length) return;
    if (now.length > 0)
      return warn(
        `The offsets of ${moved.join(", ")} are new or were moved, and the stores keep their state. A record that is read again counts again, or is late. If you meant that, no action is needed. ${this.resetAdvice}`
      );
    const inputs = this.sources.filter((topic) => !this.repartitions.includes(topic));
    const commands = [this.#offsetsCommand(inputs, "--to-datetime TIME")];
    if (this.repartitions.length > 0) commands.push(this.#offsetsCommand(this.repartitions, "--to-latest"));
    const internal2 = [...this.repartitions, ...this.changelogs.keys()].filter((one) => !missing.includes(one));
    throw new StreamsError(
      `Group ${applicationId} has no offsets, but its stores have state. The offsets have expired or were deleted, so records would count twice. To keep the state, and continue from the TIME of the last stop: ${commands.join("; ")}
${this.resetAdvice} --internal-topics ${internal2.join()}`
    );
  }
  /** Aborted records do not count. */
  async #hasRecord(topics) {
    const partitions = topics.flatMap(
      (topic) => Array.from({ length: this.countOf(topic) }, (_, partition) => ({
        topic,
        partition,
        offset: "earliest"
      }))
    );
    const consumer = new import_api8.Consumer(this.#cluster, { fetchMaxWaitMs: 10 });
    const deadlineMs = performance.now() + this.#settings.giveUpMs;
    try {
      for (consumer.assign(partitions); partitions.some((one) => consumer.lag(one) !== 0); ) {
        if ((await consumer.poll({ timeoutMs: 50 })).length > 0) return true;
        if (performance.now() > deadlineMs)
          throw new StreamsError(
            `No broker serves all of ${topics.join(", ")}. Check the cluster, and start again.`
          );
      }
      return false;
    } finally {
      await consumer.close();
    }
  }
  /** A repartition topic that is read to its end has nothing to lose, and neither has an empty changelog. */
  async #hasUnread(topic, offsets) {
    const { topics } = await this.#cluster.metadata([topic]);
    const ends = await (0, import_api8.listOffsets)(
      this.#cluster,
      topics[0].partitions.map((_, partition) => ({ topic, partition, timestamp: import_api8.LATEST }))
    );
    const read2 = new Map(
      offsets.filter((one) => one.topic === topic).map(({ partition, offset }) => [partition, offset])
    );
    return ends.some((end) => end.error !== void 0 || end.offset > (read2.get(end.partition) ?? 0));
  }
  /** An application that has processed records does not read them again. So a store with a new changelog lacks them for good. */
  async #leftBehind(offsets, missing, formerChangelogs) {
    const lost = missing.find((topic) => formerChangelogs.includes(topic));
    if (lost !== void 0)
      throw new StreamsError(
        `Topic ${lost} was deleted, and it had the state of store ${this.changelogs.get(lost).name}. To continue with an empty store, give the store a new name. ${this.resetAdvice}`
      );
    const unused = [];
    for (const topic of await this.#unusedTopics(offsets))
      if (!missing.includes(topic) && await this.#hasUnread(topic, offsets)) unused.push(topic);
    const stores = missing.flatMap((topic) => this.changelogs.get(topic)?.name ?? []);
    if (unused.length === 0) return void 0;
    return `${stores.length > 0 ? `Store ${stores.join(", ")}` : `Topic ${missing.join(", ")}`} would start empty, and nothing would read ${unused.join(", ")}. To keep a changelog, give its store the name in that topic.${joinAdvice(unused)} To empty a repartition topic, let the former topology catch up.`;
  }
  /** The topics of application shop-v2 look like topics of application shop. Only the offsets of shop show which are its own. */
  async #unusedTopics(offsets) {
    const prefix = `${this.#settings.applicationId}-`;
    const isOwn = ownTopicsOf(this.#settings.applicationId, offsets);
    const others = (await (0, import_api8.listGroups)(this.#cluster)).map(({ groupId }) => `${groupId}-`).filter((other) => other.length > prefix.length);
    return (await (0, import_api8.listTopics)(this.#cluster)).map(({ name }) => name).filter(
      (name) => name.startsWith(prefix) && /-(changelog|repartition|subscription-(registration|response)(-\d+)?-topic)$/i.test(name) && !this.#ids.has(name)
    ).filter((name) => isOwn(name) || !others.some((other) => name.startsWith(other)));
  }
  async #create(names, counts) {
    const { replicationFactor, topicConfigs, warn } = this.#settings;
    const topics = names.map((name) => ({
      name,
      partitions: counts.get(name),
      replicationFactor,
      configs: { "message.timestamp.type": "CreateTime", ...this.#configsOf(name), ...topicConfigs }
    }));
    for (const { name, error } of await (0, import_api8.createTopics)(this.#cluster, topics))
      if (error !== void 0 && error.error !== "TOPIC_ALREADY_EXISTS")
        throw new import_api8.KafkaError(error.error, `The internal topic ${name} cannot be created: ${error.text}`);
    await this.#need(names, deleted);
    const unnamed = names.flatMap((name) => this.changelogs.get(name) ?? []).filter(({ isNamed }) => !isNamed);
    if (unnamed.length > 0)
      warn(
        `The number in store ${unnamed.map(({ name }) => name).join(", ")} changes when you add a step. Give each store a name.${joinAdvice(unnamed.map(({ name }) => name))}`
      );
  }
  #configsOf(topic) {
    const store = this.changelogs.get(topic);
    if (store === void 0)
      return { "cleanup.policy": "delete", "retention.ms": "-1", "segment.bytes": "52428800" };
    const compacted = { "cleanup.policy": "compact", "delete.retention.ms": String(7 * DAY_MS3) };
    if (store.retentionMs === void 0) return compacted;
    return {
      ...compacted,
      "cleanup.policy": "compact,delete",
      // The broker would count from the wall clock, and delete the open windows of old records.
      "retention.ms": "-1"
    };
  }
};
function deleted(topic) {
  return `Topic ${topic} was deleted while the application ran. Start the application again.`;
}
function joinAdvice(names) {
  return names.flatMap((name) => /KTABLE-FK-JOIN-SUBSCRIPTION-STATE-STORE-\d+/.exec(name)?.[0] ?? []).map((store) => ` A join by foreign key keeps its state with the option { name: '${store}' }.`).join("");
}

// streams/runtime/worker.ts
var import_node_os3 = __toESM(require_node_os(), 1);
var import_promises3 = __toESM(require_promises(), 1);
var import_api17 = require("./client.js");

// streams/state/state-file.ts
var import_node_fs3 = __toESM(require_node_fs(), 1);
var FORMAT = 1;
var [COLUMNS, MANY_ROWS] = [5, 32];
var WRITE_ONE = "REPLACE INTO $rows VALUES (?, ?, ?, ?, ?)";
var WRITE_MANY = WRITE_ONE + ", (?, ?, ?, ?, ?)".repeat(MANY_ROWS - 1);
var MAX_IDLE_LOG_BYTES = 16 * 1024 * 1024;
function deleteStateFile(path5) {
  for (const ending of ["-wal", ""]) (0, import_node_fs3.rmSync)(path5 + ending, { force: true });
}
var StateFile = class {
  path;
  tables;
  #what;
  #database;
  /** `owner` is for messages, such as "task 1_0". */
  constructor(path5, owner, stores) {
    this.path = path5;
    this.#what = `Store ${stores.map(({ name }) => name).join(" or ")} of ${owner}`;
    const database = this.#database = this.#guarded(() => openDatabase(path5));
    try {
      this.tables = this.#guarded(() => {
        this.#prepare();
        const health = {};
        return stores.map((plan) => new Table(database, plan, `Store ${plan.name} of ${owner}`, path5, health));
      });
    } catch (error) {
      database.close();
      throw error;
    }
  }
  limitPages(bytes2) {
    this.#guarded(() => this.#database.exec(`PRAGMA cache_size = -${Math.ceil(bytes2 / 1024)}`));
  }
  commit() {
    for (const table of this.tables) table.savePosition();
    this.#guarded(() => this.#database.exec("COMMIT; BEGIN"));
  }
  /** Drops what is not committed. */
  close() {
    this.#database.close();
  }
  #prepare() {
    const database = this.#database;
    database.exec(`
      PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
      PRAGMA checkpoint_fullfsync = ON; PRAGMA journal_size_limit = ${MAX_IDLE_LOG_BYTES}; BEGIN`);
    const format = Number(database.prepare("PRAGMA user_version").get()["user_version"]);
    if (format > FORMAT)
      throw new StreamsError(
        `A newer brokerkit has written ${this.path}. Use that version, or delete the file to restore it from Kafka.`
      );
    if (format === 0)
      database.exec(`
        CREATE TABLE stores (id INTEGER PRIMARY KEY, name TEXT UNIQUE, shape TEXT, position TEXT);
        PRAGMA user_version = ${FORMAT}`);
  }
  #guarded(use) {
    try {
      return use();
    } catch (error) {
      throw stateError(this.#what, this.path, error);
    }
  }
};
var Table = class {
  plan;
  /** Begins a message. */
  what;
  position;
  /** The shape in which the rows were written. */
  shape;
  #path;
  #health;
  #id;
  #database;
  #statements = /* @__PURE__ */ new Map();
  constructor(database, plan, what, path5, health) {
    this.#health = health;
    this.plan = plan;
    this.what = what;
    this.#path = path5;
    this.#database = database;
    this.#run(
      "INSERT OR IGNORE INTO stores VALUES (NULL, ?, ?, ?)",
      plan.name,
      plan.shape,
      JSON.stringify(start())
    );
    const stored = this.#statement("SELECT * FROM stores WHERE name = ?").get(plan.name);
    const id = this.#id = Number(stored["id"]);
    this.shape = String(stored["shape"]);
    try {
      this.position = { ...start(), ...JSON.parse(String(stored["position"])) };
    } catch (error) {
      throw new DamagedStateError(what, path5, error);
    }
    this.#run(
      "CREATE TABLE IF NOT EXISTS $rows (key BLOB PRIMARY KEY, value, timestamp INT, checksum INT, time INT) WITHOUT ROWID"
    );
    if (plan.timeOf !== void 0) this.#run(`CREATE INDEX IF NOT EXISTS times_${id} ON $rows (time)`);
  }
  get(key) {
    try {
      const blob = blobOf(key);
      const row = this.#statement("SELECT value, timestamp, checksum FROM $rows WHERE key = ?").get(blob);
      return row && this.#checked(blob, row, key);
    } catch (error) {
      throw this.#health.failure ??= stateError(this.what, this.#path, error);
    }
  }
  /** The first rows from this key on. */
  byKey(from, to, count) {
    return to === void 0 ? this.#select(`key >= ? ORDER BY key LIMIT ${count}`, blobOf(from)) : this.#select(`key BETWEEN ? AND ? ORDER BY key LIMIT ${count}`, blobOf(from), blobOf(to));
  }
  /** The first rows from this time and key on. */
  byTime(fromMs, from, toMs, count) {
    return this.#select(
      `(time, key) >= (?, ?) AND time <= ? ORDER BY time, key LIMIT ${count}`,
      fromMs,
      blobOf(from),
      toMs
    );
  }
  latestMs() {
    const [row] = this.#select("time IS NOT NULL ORDER BY time DESC LIMIT 1");
    return row === void 0 ? -1 : this.plan.timeOf(row);
  }
  /** Takes each key at most once. */
  write(changes) {
    this.writeBytes(asBytes(changes));
  }
  /** Takes each key at most once. A statement costs more than a row, so one statement writes many rows. */
  writeBytes(changes) {
    let values = [];
    for (const { key, value, timestamp } of changes) {
      if (value === null) this.#run("DELETE FROM $rows WHERE key = ?", key);
      else
        values.push(
          key,
          value,
          timestamp,
          checksumOf(key, value, timestamp),
          this.timeOf(key, value, timestamp)
        );
      if (values.length < COLUMNS * MANY_ROWS) continue;
      this.#run(WRITE_MANY, ...values);
      values = [];
    }
    while (values.length > 0) this.#run(WRITE_ONE, ...values.splice(0, COLUMNS));
  }
  /** Throws for a row of another shape. */
  timeOf(key, value, timestamp) {
    return this.plan.timeOf?.({ key: pack(key), value: pack(value), timestamp }) ?? null;
  }
  isAlive(row, expiredBeforeMs) {
    return expiredBeforeMs === -Infinity || this.plan.timeOf(row) >= expiredBeforeMs;
  }
  deleteBefore(timeMs) {
    this.#run("DELETE FROM $rows WHERE time < ?", timeMs);
  }
  clear() {
    this.#run("DELETE FROM $rows");
    this.position = { ...this.position, ...start() };
    this.shape = this.plan.shape;
  }
  savePosition() {
    this.#run(
      "UPDATE stores SET shape = ?, position = ? WHERE id = ?",
      this.shape,
      JSON.stringify(this.position),
      this.#id
    );
  }
  #select(where, ...values) {
    try {
      const rows = this.#statement(`SELECT key, value, timestamp, checksum FROM $rows WHERE ${where}`).all(
        ...values
      );
      return rows.map((row) => this.#checked(bytesOf2(row.key), row));
    } catch (error) {
      throw this.#health.failure ??= stateError(this.what, this.#path, error);
    }
  }
  /** SQLite notices damage to its tree, but not to the bytes of a row. */
  #checked(key, row, packedKey = pack(key)) {
    const { timestamp, checksum } = row;
    const value = bytesOf2(row.value);
    if (checksum === checksumOf(key, value, timestamp))
      return { key: packedKey, value: pack(value), timestamp };
    throw new DamagedStateError(this.what, this.#path, "A row has a wrong checksum.");
  }
  #run(sql, ...values) {
    try {
      this.#statement(sql).run(...values);
    } catch (error) {
      throw this.#health.failure ??= stateError(this.what, this.#path, error);
    }
  }
  #statement(sql) {
    if (this.#health.failure !== void 0) throw this.#health.failure;
    let statement = this.#statements.get(sql);
    if (statement === void 0) {
      statement = this.#database.prepare(sql.replace("$rows", `rows_${this.#id}`));
      this.#statements.set(sql, statement);
    }
    return statement;
  }
};
function start() {
  return { offsets: {}, epochs: {}, currentAtMs: Date.now(), cutAtMs: void 0 };
}
var EMPTY = new Uint8Array(new ArrayBuffer(1), 0, 0);
function blobOf(packed) {
  return packed === "" ? EMPTY : unpack(packed);
}
function* asBytes(changes) {
  for (const { key, value, timestamp } of changes)
    yield { key: blobOf(key), value: value === null ? null : blobOf(value), timestamp };
}
function bytesOf2(blob) {
  return ArrayBuffer.isView(blob) ? blob : EMPTY;
}
function checksumOf(key, value, timestamp) {
  let sum2 = 2166136261 ^ timestamp ^ timestamp / 2 ** 32;
  for (let at = 0; at < key.length; at++) sum2 = Math.imul(sum2 ^ key[at], 16777619);
  for (let at = 0; at < value.length; at++) sum2 = Math.imul(sum2 ^ value[at], 16777619);
  return sum2;
}

// streams/runtime/assignor.ts
var import_node_buffer7 = __toESM(require_node_buffer(), 1);

// streams/runtime/assignment.ts
function assignTasks(groups, candidates, { standbys, acceptableLag }) {
  const hands = candidates.map((one) => ({ ...one, active: [], warmups: [], standbys: [], targets: 0 }));
  const owners = new Map(hands.flatMap((hand) => hand.owned.map((task) => [task, hand])));
  for (const { tasks } of best(groups, ({ hasState }) => [hasState]))
    for (const [task, target] of targetsOf(tasks, hands, owners)) {
      const end = Math.max(...hands.map((hand) => offsetOf(hand, task)));
      const close = hands.filter((hand) => isWarm(hand, task) || end - offsetOf(hand, task) <= acceptableLag);
      const runner = best(close, (hand) => [
        hand === target,
        hand === owners.get(task),
        -hand.active.length
      ])[0];
      runner.active.push(task);
      if (runner !== target) target.warmups.push(task);
    }
  addStandbys(
    groups.flatMap(({ tasks, hasState }) => hasState ? tasks : []),
    hands,
    standbys
  );
  return hands.map(({ active, warmups, standbys: standbys2 }) => ({ active, warmups, standbys: standbys2 }));
}
function targetsOf(tasks, hands, owners) {
  const targets = new Map(tasks.flatMap((task) => owners.has(task) ? [[task, owners.get(task)]] : []));
  const owned = (hand) => tasks.filter((task) => owners.get(task) === hand).length;
  const copied = (hand) => tasks.filter((task) => offsetOf(hand, task) > 0).length;
  const room = /* @__PURE__ */ new Map();
  for (const [rank, hand] of best(hands, (one) => [-one.targets, owned(one), copied(one)]).entries()) {
    const quota = Math.floor(tasks.length / hands.length) + (rank < tasks.length % hands.length ? 1 : 0);
    hand.targets += quota;
    room.set(hand, quota - owned(hand));
  }
  const moves = hands.filter((hand) => room.get(hand) > 0).flatMap((hand) => tasks.map((task) => ({ hand, task })));
  for (const { hand, task } of best(moves, (move) => [
    isWarm(move.hand, move.task),
    offsetOf(move.hand, move.task)
  ])) {
    const giver = targets.get(task);
    if (room.get(hand) === 0 || giver !== void 0 && room.get(giver) >= 0) continue;
    if (giver !== void 0) room.set(giver, room.get(giver) + 1);
    room.set(hand, room.get(hand) - 1);
    targets.set(task, hand);
  }
  return targets;
}
function addStandbys(tasks, hands, wanted) {
  const count = Math.min(wanted, hands.length - 1);
  const fairShare = Math.ceil(tasks.length * count / hands.length);
  for (const task of tasks)
    for (const holders = hands.filter(({ active }) => active.includes(task)); holders.length <= count; ) {
      const [next] = best(
        hands.filter((hand) => !holders.includes(hand)),
        (hand) => [
          holders.every(({ host }) => host !== hand.host),
          hand.standbys.length < fairShare,
          isWarm(hand, task),
          offsetOf(hand, task),
          -hand.standbys.length
        ]
      );
      next.standbys.push(task);
      holders.push(next);
    }
}
function offsetOf({ copies }, task) {
  return copies[task]?.offset ?? 0;
}
function isWarm({ copies }, task) {
  return copies[task]?.isWarm ?? false;
}
function best(items, scoresOf) {
  return items.map((item) => ({ item, scores: scoresOf(item).map(Number) })).sort((a, b) => b.scores.reduce((order, score, index) => order || score - a.scores[index], 0)).map(({ item }) => item);
}

// streams/runtime/assignor.ts
var WAITING = "of records that wait for watermarks";
function assignorOf(topology, settings, presence, onOutcome) {
  const layout = topology.subtopologies.map((plan) => ({
    id: plan.id,
    topics: sourcesOf(plan).map((topic) => topicName(settings.applicationId, topic)).sort(),
    stores: [
      ...plan.stores.filter(({ isImplicit }) => !isImplicit).map(({ name, shape }) => `${name} (${shape})`),
      // A process without watermarks would repeat records that are done, and would hold back the others.
      ...settings.maxIdleMs !== -1 && [...plan.order.sources.values()].some(({ feeders }) => feeders.length > 0) ? [WAITING] : []
    ].sort()
  }));
  let joins = 0;
  return {
    name: "brokerkit-streams",
    isCooperative: true,
    // The coordinator starts no rebalance for a member whose data are the same as before.
    userData: () => bytesOf3({ ...presence(), layout, join: joins += 1 }),
    assign: (members, counts) => sharesOf(members, counts, settings),
    onShare: ({ userData }) => onOutcome(userData?.length ? JSON.parse(userData.toString()) : { peers: [] })
  };
}
function sharesOf(subscribers, counts, rules) {
  const all = subscribers.map((one) => ({
    ...one,
    ...JSON.parse(String(one.userData))
  }));
  const { layout } = all.find(({ owned }) => owned.length > 0) ?? all[0];
  const members = all.filter((one) => JSON.stringify(one.layout) === JSON.stringify(layout));
  const planOf = new Map(layout.flatMap(({ id, topics }) => topics.map((topic) => [topic, id])));
  const taskOf = ({ topic, partition }) => `${planOf.get(topic)}_${partition}`;
  const partitionsOf = (topics) => topics.flatMap(
    (topic) => Array.from({ length: counts.get(topic) ?? 0 }, (_, partition) => ({ topic, partition }))
  );
  const duties = assignTasks(
    layout.map(({ topics, stores }) => ({
      tasks: [...new Set(partitionsOf(topics).map(taskOf))],
      hasState: stores.length > 0
    })),
    members.map(({ host, copies, owned }) => ({ host, copies, owned: owned.map(taskOf) })),
    rules
  );
  const byTask = Map.groupBy(partitionsOf([...planOf.keys()]), taskOf);
  const userData = bytesOf3({
    peers: members.map(({ processId, address }, index) => ({ processId, address, ...duties[index] }))
  });
  return new Map(
    all.map((one) => {
      const partitions = duties[members.indexOf(one)]?.active.flatMap((task) => byTask.get(task));
      return [
        one.memberId,
        partitions ? { partitions, userData } : { partitions: [], userData: bytesOf3({ refusal: difference(one.layout, layout) }) }
      ];
    })
  );
}
function difference(own, others) {
  const partsOf = (layout) => layout.flatMap(
    ({ id, topics, stores }) => [...topics.map((topic) => `topic ${topic}`), ...stores.map((store) => `store ${store}`)].map(
      (part) => `${part} in sub-topology ${id}`
    )
  );
  const only = (subject, a, b) => {
    const parts2 = partsOf(a).filter((part) => !part.includes(WAITING) && !partsOf(b).includes(part));
    return parts2.length === 0 ? "" : ` Only ${subject} ${parts2.join(", ")}.`;
  };
  const parts = only("this process has", own, others) + only("they have", others, own);
  return parts === "" ? "Other processes run this application with the same topics and stores, but order its records differently. They have another release of brokerkit, other steps, or only one side has max.task.idle.ms=-1. Let them reach a lag of 0, stop them all, and start this process again. The state stays." : `Other processes run this application with another topology.${parts} Stop them first, or choose another application.id.`;
}
function bytesOf3(content) {
  return import_node_buffer7.Buffer.from(JSON.stringify(content));
}

// streams/runtime/idle-files.ts
var IdleFiles = class {
  #context;
  #sinceMs = /* @__PURE__ */ new Map();
  constructor(context) {
    this.#context = context;
  }
  /** Adds the idle files to the copies that are open. */
  beside(open) {
    return {
      ...open,
      ...Object.fromEntries(
        this.#idle(open).map((id) => [id, { offset: this.#offsetOf(id), isWarm: false }])
      )
    };
  }
  sweep(open) {
    const { settings, folder } = this.#context;
    const nowMs = performance.now();
    this.#sinceMs = new Map(this.#idle(open).map((id) => [id, this.#sinceMs.get(id) ?? nowMs]));
    for (const [id, sinceMs] of this.#sinceMs) {
      if (nowMs - sinceMs < settings.cleanupDelayMs) continue;
      this.#sinceMs.delete(id);
      try {
        deleteStateFile(folder.fileOf(id));
      } catch (error) {
        settings.warn(`The unused file of task ${id} cannot be deleted: ${reasonOf(error)}`);
      }
    }
  }
  #idle(open) {
    return this.#context.folder.tasks().filter((id) => open[id] === void 0);
  }
  #offsetOf(id) {
    const { topology, topics, settings, folder } = this.#context;
    const { stores = [] } = topology.subtopologies.find((plan) => id.startsWith(`${plan.id}_`)) ?? {};
    try {
      const file = new StateFile(folder.fileOf(id), `task ${id}`, stores);
      file.close();
      return file.tables.filter(
        ({ position, plan }) => position.topicId === topics.idOf(changelogName(settings.applicationId, plan))
      ).flatMap(({ position }) => Object.values(position.offsets)).reduce((a, b) => a + b, 0);
    } catch {
      return 0;
    }
  }
};

// streams/runtime/shift.ts
var import_api16 = require("./client.js");

// streams/runtime/task-set.ts
var import_node_async_hooks = __toESM(require_node_async_hooks(), 1);
var import_api14 = require("./client.js");

// streams/state/committed-rows.ts
var COMMIT_AT_BYTES = 16 * 1024 * 1024;
var MAX_BYTES = 4 * COMMIT_AT_BYTES;
var ROW_BYTES = 120;
var PAGE_ROWS = 256;
var CommittedRows = class {
  /** 0 while the store has no uncommitted update. */
  keptBytes = 0;
  #latest;
  /** Undefined for a key that had no row. */
  #replaced = /* @__PURE__ */ new Map();
  /** Updated keys whose committed row is still in the table. Most are committed before anybody needs that row. */
  #unread = /* @__PURE__ */ new Set();
  /** A scan of the table misses these keys. */
  #deleted = /* @__PURE__ */ new Set();
  #expiredBeforeMs = -Infinity;
  constructor(latest) {
    this.#latest = latest;
  }
  /** Takes the row that an update is about to replace. Only the first one of a key counts. */
  keep(key, row) {
    if (this.keptBytes > MAX_BYTES || this.#replaced.has(key) || this.#unread.has(key)) return;
    this.keptBytes += ROW_BYTES + key.length;
    if (row === "in the table") this.#unread.add(key);
    else this.#add(key, row);
  }
  noteDelete(key) {
    if (this.keptBytes <= MAX_BYTES) this.#deleted.add(key);
  }
  /** Call it before updates reach the table. */
  readFromTable() {
    if (this.#unread.size === 0) return;
    for (const key of this.#unread)
      if (this.keptBytes <= MAX_BYTES) this.#add(key, this.#latest.table.get(key));
    this.#unread = /* @__PURE__ */ new Set();
  }
  /** All updates so far are committed, and so is this expiry. */
  reset(expiredBeforeMs) {
    this.#expiredBeforeMs = expiredBeforeMs;
    if (this.keptBytes === 0) return;
    this.keptBytes = 0;
    [this.#replaced, this.#unread, this.#deleted] = [/* @__PURE__ */ new Map(), /* @__PURE__ */ new Set(), /* @__PURE__ */ new Set()];
  }
  get(key) {
    this.#needAll();
    return this.#committed(key, this.#unread.has(key) ? this.#latest.table.get(key) : this.#latest.get(key));
  }
  /** Each page is of one commit. */
  *range(from = "", to) {
    for (; ; ) {
      this.#latest.save();
      this.#needAll();
      const page = this.#latest.table.byKey(from, to, PAGE_ROWS);
      const end = page.length < PAGE_ROWS ? to : page.at(-1).key;
      const rows = new Map(page.map((row) => [row.key, row]));
      for (const key of this.#deleted) if (key >= from && key <= (end ?? key)) rows.set(key, void 0);
      yield* [...rows.keys()].sort().flatMap((key) => this.#committed(key, rows.get(key)) ?? []);
      if (page.length < PAGE_ROWS) return;
      from = `${end}\0`;
    }
  }
  #add(key, row) {
    this.#replaced.set(key, row);
    this.keptBytes += row?.value.length ?? 0;
  }
  #committed(key, otherwise) {
    const row = this.#replaced.has(key) ? this.#replaced.get(key) : otherwise;
    return row && this.#latest.table.isAlive(row, this.#expiredBeforeMs) ? row : void 0;
  }
  #needAll() {
    if (this.keptBytes > MAX_BYTES)
      throw new StoreUnavailableError(
        `${this.#latest.table.what} is committing a large change. Try again soon.`
      );
  }
};

// streams/state/restore-buffer.ts
var [KEY_SIZE_AT, VALUE_SIZE_AT, KEY_AT] = [8, 12, 16];
var BLOCK_BYTES = 2 ** 14;
var INDEX_BYTES = 24;
var SEED2 = Math.floor(Math.random() * 2 ** 30);
var RestoreBuffer = class {
  sizeBytes = 0;
  #blocks = [];
  /** For each row, the index of its block times BLOCK_BYTES, plus its position there. */
  #addresses = [];
  /** A hash table of the rows' numbers, which begin at 1. At least half of it is free. */
  #slots = new Uint32Array(16);
  #usedBytes = BLOCK_BYTES;
  add(key, value, timestamp) {
    const valueSize = value?.length ?? -1;
    const slot = this.#slotOf(key, 0, key.length);
    const row = (this.#slots[slot] ||= this.#addresses.length + 1) - 1;
    const isNew = row === this.#addresses.length;
    if (isNew || this.#valueSizeAt(this.#addresses[row]) < valueSize)
      this.#addresses[row] = this.#place(key, valueSize);
    const address = this.#addresses[row];
    const { bytes: bytes2, fields } = this.#blockOf(address);
    const at = address % BLOCK_BYTES;
    fields.setFloat64(at, timestamp, true);
    fields.setInt32(at + VALUE_SIZE_AT, valueSize, true);
    if (value !== null) bytes2.set(value, at + KEY_AT + key.length);
    if (isNew) this.sizeBytes += INDEX_BYTES;
    if (this.#addresses.length * 2 > this.#slots.length) this.#doubleSlots();
  }
  /** In the order of their keys. */
  *rows() {
    const sorted = this.#addresses.slice().sort((first, second) => {
      const from = second % BLOCK_BYTES + KEY_AT;
      return this.#compare(first, this.#blockOf(second).bytes, from, this.#keySizeAt(second));
    });
    for (const address of sorted) {
      const { memory, fields } = this.#blockOf(address);
      const at = address % BLOCK_BYTES;
      const keySize = this.#keySizeAt(address);
      const valueSize = this.#valueSizeAt(address);
      yield {
        key: new Uint8Array(memory, at + KEY_AT, keySize),
        value: valueSize < 0 ? null : new Uint8Array(memory, at + KEY_AT + keySize, valueSize),
        timestamp: fields.getFloat64(at, true)
      };
    }
  }
  /** Begins a row with its key, and returns its address. */
  #place(key, valueSize) {
    const rowBytes = KEY_AT + key.length + Math.max(valueSize, 0);
    if (this.#usedBytes + rowBytes > BLOCK_BYTES) {
      const memory = new ArrayBuffer(Math.max(rowBytes, BLOCK_BYTES));
      this.#blocks.push({ memory, bytes: new Uint8Array(memory), fields: new DataView(memory) });
      this.#usedBytes = 0;
      this.sizeBytes += memory.byteLength;
    }
    const { bytes: bytes2, fields } = this.#blocks.at(-1);
    const at = this.#usedBytes;
    fields.setUint32(at + KEY_SIZE_AT, key.length, true);
    bytes2.set(key, at + KEY_AT);
    this.#usedBytes += rowBytes;
    return (this.#blocks.length - 1) * BLOCK_BYTES + at;
  }
  /** The slot that has this key, or the free one that is for it. */
  #slotOf(bytes2, from, size) {
    let hash = SEED2;
    for (let at = from; at < from + size; at++)
      hash = Math.imul(hash ^ hash >>> 15 ^ bytes2[at], 2654435761);
    const mask = this.#slots.length - 1;
    for (let slot = hash >>> Math.clz32(mask); ; slot = slot + 1 & mask) {
      const row = this.#slots[slot] - 1;
      if (row < 0 || this.#compare(this.#addresses[row], bytes2, from, size) === 0) return slot;
    }
  }
  #doubleSlots() {
    this.#slots = new Uint32Array(this.#slots.length * 2);
    let row = 0;
    for (const address of this.#addresses) {
      const from = address % BLOCK_BYTES + KEY_AT;
      this.#slots[this.#slotOf(this.#blockOf(address).bytes, from, this.#keySizeAt(address))] = ++row;
    }
  }
  /** Compares the key of a row with another key. */
  #compare(address, other, from, size) {
    const { bytes: bytes2 } = this.#blockOf(address);
    const keyAt = address % BLOCK_BYTES + KEY_AT;
    const keySize = this.#keySizeAt(address);
    for (let at = 0, end = Math.min(keySize, size); at < end; at++) {
      const difference2 = bytes2[keyAt + at] - other[from + at];
      if (difference2 !== 0) return difference2;
    }
    return keySize - size;
  }
  #blockOf(address) {
    return this.#blocks[address / BLOCK_BYTES | 0];
  }
  #keySizeAt(address) {
    return this.#blockOf(address).fields.getUint32(address % BLOCK_BYTES + KEY_SIZE_AT, true);
  }
  #valueSizeAt(address) {
    return this.#blockOf(address).fields.getInt32(address % BLOCK_BYTES + VALUE_SIZE_AT, true);
  }
};

// streams/state/row-store.ts
var Entry = class {
  key;
  value;
  timestamp;
  isUnsaved = false;
  /** Orders the updates that wait for a flush. 0 if none waits. */
  sequence = 0;
  held = void 0;
  constructor(key, row) {
    this.key = key;
    this.value = row === void 0 ? null : row.value;
    this.timestamp = row === void 0 ? -1 : row.timestamp;
  }
};
var ENTRY_BYTES = 200;
var HELD_BYTES = 180;
var HEADER_BYTES = 160;
var [FIRST_PAGE_ROWS, MAX_PAGE_ROWS] = [4, 256];
var NO_HEADERS = Object.freeze([]);
var RowStore = class {
  table;
  /** For queries. It differs from the store only after a first `markCommitted`. */
  committed;
  #memory;
  #entries = /* @__PURE__ */ new Map();
  #unflushed = [];
  #unsaved = [];
  /** Records of the changelog for keys that are not in the cache. They are saved before a key enters it. */
  #restored;
  /** Most updates follow a read of their key. */
  #lastRead;
  #updates = 0;
  #expiredBeforeMs = -Infinity;
  #keepsCommitted = false;
  #owner;
  #listener;
  constructor(table, memory) {
    this.table = table;
    this.#memory = memory;
    this.committed = new CommittedRows({
      table,
      get: (key) => this.#read(key),
      save: () => this.#saveChanges()
    });
  }
  get isFlushed() {
    return this.#unflushed.length === 0;
  }
  get unflushedCount() {
    return this.#unflushed.length;
  }
  /** Rows with an earlier `timeOf` are gone. */
  get expiredBeforeMs() {
    return this.#expiredBeforeMs;
  }
  latestMs() {
    this.#saveChanges();
    return this.table.latestMs();
  }
  belongTo(owner) {
    this.#owner = owner;
    this.#listener = void 0;
  }
  /** Kafka has committed all updates so far. */
  markCommitted() {
    this.#keepsCommitted = this.table.plan.query !== void 0;
    this.committed.reset(this.#expiredBeforeMs);
  }
  get(key) {
    const row = this.#read(key);
    return row !== void 0 && this.#isAlive(row) ? row : void 0;
  }
  range(from = "", to) {
    return this.#scan(
      (last, count) => this.table.byKey(last === void 0 ? from : `${last.key}\0`, to, count)
    );
  }
  between(fromMs, toMs) {
    const { table } = this;
    return this.#scan(
      (last, count) => last === void 0 ? table.byTime(Math.max(fromMs, this.#expiredBeforeMs), "", toMs, count) : table.byTime(table.plan.timeOf(last), `${last.key}\0`, toMs, count)
    );
  }
  put(key, value, timestamp, cause) {
    const owner = this.#owner;
    if (owner === void 0)
      throw new TypeError(`${this.table.what} is read-only here. Only its running task may change it.`);
    owner.admit(this, key.length + (value?.length ?? 0));
    const isHeld = this.#listener !== void 0;
    const known = this.#lastRead?.key === key ? this.#lastRead : this.#entries.get(key);
    if (known === void 0) this.#saveRestored();
    const entry = known ?? this.#add(key, isHeld ? this.table.get(key) : void 0);
    if (isHeld) this.#hold(entry, cause?.timestamp ?? timestamp, cause?.headers ?? NO_HEADERS, owner.place());
    if (entry.sequence === 0) this.#unflushed.push(entry);
    if (this.#keepsCommitted) {
      if (entry.sequence === 0) this.committed.keep(key, known || isHeld ? rowOf(entry) : "in the table");
      if (value === null) this.committed.noteDelete(key);
    }
    this.#change(entry, value, timestamp);
    entry.sequence = this.#updates;
    if (isHeld || !this.#memory.isOverdrawn) return;
    this.flush();
    this.shed();
  }
  /** Takes a record of the changelog. Only the task expires rows, because the changelog's time may be ahead of its clock. */
  restore(key, value, timestamp) {
    if (value !== null) this.table.timeOf(key, value, timestamp);
    const entry = this.#entries.size === 0 ? void 0 : this.#entries.get(pack(key));
    if (entry !== void 0) return this.#change(entry, value && pack(value), timestamp);
    const restored = this.#restored ??= new RestoreBuffer();
    const { sizeBytes } = restored;
    restored.add(key, value, timestamp);
    this.#memory.usedBytes += restored.sizeBytes - sizeBytes;
    this.#updates += 1;
  }
  expire(beforeMs) {
    if (beforeMs > this.#expiredBeforeMs) this.#expiredBeforeMs = beforeMs;
  }
  hold(listener) {
    if (this.#owner?.holdsUpdates) this.#listener = listener;
    return this.#listener !== void 0;
  }
  flush() {
    if (this.isFlushed) return;
    const entries = this.#unflushed.sort((a, b) => a.sequence - b.sequence);
    this.#unflushed = [];
    this.#owner.log(this, entries);
    for (const entry of entries) entry.sequence = 0;
    for (const entry of entries) {
      const { key, held } = entry;
      if (held === void 0) continue;
      entry.held = void 0;
      this.#memory.usedBytes -= bytesOfHeld(held);
      const { former, timestamp, headers } = held;
      if (entry.value === null && former === void 0) continue;
      const place = held.topic === void 0 ? void 0 : held;
      this.#owner.passOn(
        this,
        this.#listener,
        { key, row: rowOf(entry), former, timestamp, headers },
        place
      );
    }
  }
  /** Brings the table up to date. */
  save() {
    this.#saveChanges();
    if (this.#expiredBeforeMs > -Infinity) this.table.deleteBefore(this.#expiredBeforeMs);
  }
  /** Keeps only the updates that wait for a flush. */
  shed() {
    this.#saveChanges();
    this.#keepOnly(this.#unflushed);
  }
  /** Forgets the cache with all its updates. */
  drop() {
    this.#keepOnly([]);
    this.#dropRestored();
    this.#unflushed = [];
    this.#unsaved = [];
    this.#expiredBeforeMs = -Infinity;
    this.committed.reset(-Infinity);
  }
  #read(key) {
    const entry = this.#lastRead = this.#entries.get(key);
    if (entry !== void 0) return rowOf(entry);
    this.#saveRestored();
    const row = this.table.get(key);
    if (!this.#memory.isFull) this.#add(key, row);
    return row;
  }
  #keepOnly(kept) {
    for (const entry of this.#entries.values()) this.#memory.usedBytes -= bytesOf4(entry);
    this.#entries.clear();
    this.#lastRead = void 0;
    for (const entry of kept) this.#keep(entry);
  }
  #add(key, row) {
    return this.#keep(new Entry(key, row));
  }
  #keep(entry) {
    this.#entries.set(entry.key, entry);
    this.#memory.usedBytes += bytesOf4(entry);
    return entry;
  }
  #change(entry, value, timestamp) {
    this.#memory.usedBytes += (value?.length ?? 0) - (entry.value?.length ?? 0);
    this.#updates += 1;
    entry.value = value;
    entry.timestamp = timestamp;
    if (!entry.isUnsaved) this.#unsaved.push(entry);
    entry.isUnsaved = true;
  }
  #hold(entry, timestamp, headers, place) {
    if (entry.held !== void 0) this.#memory.usedBytes -= bytesOfHeld(entry.held);
    const held = entry.held ??= {
      former: rowOf(entry),
      timestamp,
      headers,
      topic: "",
      partition: 0,
      offset: 0
    };
    held.timestamp = timestamp;
    held.headers = headers.length === 0 ? NO_HEADERS : headers.map(copyOf);
    held.topic = place?.topic;
    held.partition = place?.partition ?? 0;
    held.offset = place?.offset ?? 0;
    this.#memory.usedBytes += bytesOfHeld(held);
  }
  /** In the order of the keys, SQLite visits each page once. */
  #saveChanges() {
    this.#saveRestored();
    if (this.#unsaved.length === 0) return;
    this.committed.readFromTable();
    this.table.write(this.#unsaved.sort((a, b) => a.key < b.key ? -1 : 1));
    for (const entry of this.#unsaved) entry.isUnsaved = false;
    this.#unsaved = [];
  }
  #saveRestored() {
    if (this.#restored === void 0) return;
    this.table.writeBytes(this.#restored.rows());
    this.#dropRestored();
  }
  #dropRestored() {
    this.#memory.usedBytes -= this.#restored?.sizeBytes ?? 0;
    this.#restored = void 0;
  }
  /** A row that has changed since its page was read comes as it is now. */
  *#scan(pageAfter) {
    let last;
    for (let count = FIRST_PAGE_ROWS; ; count = Math.min(4 * count, MAX_PAGE_ROWS)) {
      this.#saveChanges();
      const updates = this.#updates;
      const page = pageAfter(last, count);
      for (last of page) {
        const row = updates === this.#updates ? last : this.get(last.key);
        if (row !== void 0 && this.#isAlive(row)) yield row;
      }
      if (page.length < count) return;
    }
  }
  #isAlive(row) {
    return this.table.isAlive(row, this.#expiredBeforeMs);
  }
};
function rowOf({ key, value, timestamp }) {
  return value === null ? void 0 : { key, value, timestamp };
}
function bytesOf4({ key, value, held }) {
  return ENTRY_BYTES + key.length + (value?.length ?? 0) + (held === void 0 ? 0 : bytesOfHeld(held));
}
function bytesOfHeld({ former, headers }) {
  const bytes2 = HELD_BYTES + (former?.value.length ?? 0);
  if (headers.length === 0) return bytes2;
  return headers.reduce(
    (sum2, { key, value }) => sum2 + HEADER_BYTES + key.length + (value?.length ?? 0),
    bytes2
  );
}
function copyOf({ key, value }) {
  return { key, value: value && Buffer.from(value) };
}

// streams/state/task-state.ts
var TaskState = class {
  stores;
  #memory;
  /** A task without stores has no file. */
  #file;
  /** `owner` is for messages, such as "task 1_0". */
  constructor(path5, owner, plans, memory) {
    this.#memory = memory;
    this.#file = plans.length === 0 ? void 0 : new StateFile(path5, owner, plans);
    this.stores = this.#file?.tables.map((table) => new RowStore(table, memory)) ?? [];
    if (this.#file !== void 0) memory.add(this);
  }
  store(name) {
    return this.stores.find(({ table }) => table.plan.name === name);
  }
  /** The size of the committed rows that the open transaction has replaced. */
  get keptBytes() {
    return this.stores.reduce((sum2, { committed }) => sum2 + committed.keptBytes, 0);
  }
  /** Queries see the stores as they are now, until the next call. */
  markCommitted() {
    for (const store of this.stores) store.markCommitted();
  }
  limitPages(bytes2) {
    this.#file?.limitPages(bytes2);
  }
  shed() {
    for (const store of this.stores) store.shed();
  }
  /** Call it only while Kafka has committed every update. */
  checkpoint() {
    for (const store of this.stores) store.save();
    this.#file?.commit();
  }
  /** The file goes back to its last checkpoint. */
  close() {
    for (const store of this.stores) store.drop();
    this.#memory.remove(this);
    this.#file?.close();
  }
};

// streams/tasks/task.ts
var import_node_buffer9 = __toESM(require_node_buffer(), 1);

// streams/tasks/async-calls.ts
var AsyncCalls = class {
  node;
  #onEnd;
  /** The first `concurrency` calls have begun. One input record may have added more. */
  #calls = [];
  #running = /* @__PURE__ */ new Set();
  /** A moving average. */
  #callMs = 1e3;
  constructor(node, onEnd) {
    this.node = node;
    this.#onEnd = onEnd;
  }
  get isEmpty() {
    return this.#calls.length === 0;
  }
  get isFull() {
    return this.#calls.length >= this.node.concurrency;
  }
  /** About how many calls end in a second. */
  get rate() {
    return 1e3 * this.node.concurrency / this.#callMs;
  }
  add(record, origin) {
    const call = { record, origin };
    if (this.#calls.push(call) <= this.node.concurrency) void this.#run(call);
  }
  /** Returns the first call if it has ended. */
  take() {
    if (this.#calls[0]?.outcome === void 0) return void 0;
    const next = this.#calls[this.node.concurrency];
    if (next !== void 0) void this.#run(next);
    return this.#calls.shift();
  }
  close() {
    for (const stop of this.#running) stop.abort(new Error("The task has stopped."));
  }
  async #run(call) {
    const { timeoutMs } = this.node;
    const beganMs = performance.now();
    const stop = new AbortController();
    const timer = setTimeout(
      () => stop.abort(new Error(`The call has not ended within its timeout of ${timeoutMs} ms.`)),
      timeoutMs
    );
    this.#running.add(stop);
    call.outcome = await new Promise((resolve, reject) => {
      stop.signal.addEventListener("abort", () => reject(stop.signal.reason));
      Promise.resolve(this.node.map(call.record, stop.signal)).then(resolve, reject);
    }).then(
      (value) => ({ value }),
      (error) => ({ error })
    );
    clearTimeout(timer);
    this.#callMs += (performance.now() - beganMs - this.#callMs) / 16;
    this.#running.delete(stop);
    this.#onEnd();
  }
};

// streams/tasks/schedules.ts
var Schedules = class {
  /** No call is due before this time. */
  dueMs = Infinity;
  #all = /* @__PURE__ */ new Set();
  /** Returns the function that cancels the calls. */
  add(dueMs, intervalMs, call) {
    const schedule = { dueMs, intervalMs, call };
    this.#all.add(schedule);
    this.dueMs = Math.min(this.dueMs, dueMs);
    return () => void this.#all.delete(schedule);
  }
  run(nowMs) {
    while (nowMs >= this.dueMs) {
      let next;
      for (const one of this.#all) if (next === void 0 || one.dueMs < next.dueMs) next = one;
      this.dueMs = next?.dueMs ?? Infinity;
      if (next === void 0 || nowMs < next.dueMs) return;
      next.dueMs += (Math.floor((nowMs - next.dueMs) / next.intervalMs) + 1) * next.intervalMs;
      next.call(nowMs);
    }
  }
};

// streams/tasks/placement.ts
var import_api9 = require("./client.js");
var PROOF_BITS = 24;
var Placement = class {
  #topics;
  #count;
  #proofKeys;
  /** The keys of each topic that are where Java's partitioner puts them. */
  #usual = /* @__PURE__ */ new Map();
  #strays = /* @__PURE__ */ new Map();
  constructor(topics, partitionCount) {
    this.#topics = topics;
    this.#count = partitionCount;
    this.#proofKeys = Math.ceil(PROOF_BITS / Math.log2(partitionCount));
  }
  /** All input topics may use one other partitioner. Repartition topics always use Java's. Throws a StreamsError. */
  check({ topic, partition, source }, record, key) {
    if (key === null || this.#strays.has(topic)) return;
    const encoder = placementOf(source.key);
    const bytes2 = encoder === source.key ? record.key : encoder.encode(key);
    const keys = this.#usual.get(topic) ?? this.#usual.set(topic, /* @__PURE__ */ new Set()).get(topic);
    if ((0, import_api9.partitionOfKey)(bytes2, this.#count) !== partition) this.#strays.set(topic, placeText(record));
    else if (keys.size < this.#proofKeys) keys.add(pack(bytes2));
    else return;
    const [stray] = this.#strays.values();
    const other = this.#topics.find(
      ({ name, isRepartition }) => isRepartition || !this.#strays.has(name) && this.#usual.get(name)?.size === this.#proofKeys
    );
    if (stray === void 0 || other === void 0) return;
    throw new StreamsError(
      `The key at ${stray} is not in the partition that topic ${other.name} uses for it, so their records would miss each other. Its producer has a different partitioner from Java's, such as the default of librdkafka. Read that topic with stream(\u2026).repartition(), and add .toTable() for a table.`
    );
  }
};

// streams/tasks/stage.ts
var Stage = class {
  /** The latest timestamp that the task has read. */
  streamMs = -1;
  watermarkMs = -1;
  schedules = new Schedules();
  /** Each is called when a record has moved the clock of a node. */
  clockListeners = [];
  #closers = [];
  #clocks = [];
  /** The clock of a node that follows the watermark, `lagMs` behind it. */
  clockOf(mark, lagMs) {
    const nowMs = () => mark.value = Math.max(mark.value, this.watermarkMs - lagMs);
    const clock = {
      nowMs,
      see: nowMs,
      watch: (waiting) => void this.#closers.push({ ...waiting, lagMs })
    };
    this.#clocks.push(clock);
    return clock;
  }
  /** The watermark at which the next result is due. */
  dueMs(isExact) {
    return Math.min(...this.#closers.map((closer) => closer.dueMs(isExact) + closer.lagMs));
  }
  /** Stops at each time at which something is due, so the order of results does not depend on the size of the step. */
  advance(toMs, run) {
    for (; ; ) {
      let dueMs = toMs + 1;
      let next;
      for (const closer of this.#closers) {
        const ownMs = closer.dueMs(false) + closer.lagMs;
        if (ownMs < dueMs) [next, dueMs] = [closer, ownMs];
      }
      this.watermarkMs = Math.max(this.watermarkMs, Math.min(dueMs, toMs));
      if (next === void 0) return;
      run(this.watermarkMs, next.close);
    }
  }
  /** Brings the marks of the clocks up to date. */
  settle() {
    for (const clock of this.#clocks) clock.nowMs();
  }
};
function ownClock(mark, onMove) {
  return {
    nowMs: () => mark.value,
    see(timestamp) {
      if (timestamp > mark.value) {
        mark.value = timestamp;
        onMove();
      }
      return mark.value;
    },
    watch() {
    }
  };
}
function quietTime(latestMs, silentMs, quietMs = Infinity) {
  return latestMs + Math.max(0, Math.floor(silentMs - quietMs));
}

// streams/tasks/stamp.ts
var import_node_buffer8 = __toESM(require_node_buffer(), 1);
var KEY = "__turn";
var BYTES = 12;
var NONE = Object.freeze([]);
function stamped(headers, turnMs, writer) {
  const value = import_node_buffer8.Buffer.allocUnsafe(BYTES);
  value.writeInt32BE(writer, value.writeDoubleBE(turnMs));
  return [...headers, { key: KEY, value }];
}
function unstamped({
  topic,
  partition,
  offset,
  key,
  value,
  timestamp,
  headers
}) {
  const last = headers.at(-1);
  const stamp = last?.key === KEY && last.value?.length === BYTES ? last.value : void 0;
  return {
    topic,
    partition,
    offset,
    key,
    value,
    timestamp,
    headers: stamp === void 0 ? headers : headers.length === 1 ? NONE : headers.slice(0, -1),
    turnMs: stamp?.readDoubleBE() ?? -1,
    writer: stamp?.readInt32BE(8) ?? -1
  };
}

// streams/tasks/task.ts
var NOT_STARTED = { process() {
} };
var LEAD = "lead";
var NO_HEADERS2 = Object.freeze([]);
var MAX_PASSING = 1e4;
var HELD_CALLS_S = 5;
var Task = class {
  id;
  plan;
  inputs;
  holdsUpdates;
  /** The repartition topics whose readers wait for this task. */
  orderedSinks = [];
  /** Whether results may wait in it for the watermark. */
  hasClosers = false;
  #partition;
  #state;
  #host;
  #nodes;
  /** The source node of each input. */
  #sources;
  #placements;
  #asyncCalls = [];
  #storesBeforeAsync = /* @__PURE__ */ new Set();
  #stages;
  /** The queue behind each stage except the last. */
  #passing;
  #wallSchedules = new Schedules();
  /** The work that steps have deferred, each with the turn of the record that has caused it. */
  #deferred = /* @__PURE__ */ new Map();
  #marks = /* @__PURE__ */ new Map();
  #committedMarks = [];
  #clockStages = /* @__PURE__ */ new Map();
  /** Java or a tool has committed the offsets. */
  #lacksMarks;
  /** The last record that has moved the stream time, and the last one that was late. */
  #mover;
  #late;
  #turnMs = -1;
  #place;
  #cause;
  #isWorking = false;
  /** A user's processor may catch what `forward` throws. The task fails nevertheless. */
  #failure;
  /** `committed` has the topics that have this partition, each with the metadata of its committed offset. */
  constructor(plan, partition, committed, state, host) {
    this.id = `${plan.id}_${partition}`;
    this.plan = plan;
    this.holdsUpdates = host.holdsUpdates;
    this.#partition = partition;
    this.#state = state;
    this.#host = host;
    this.#nodes = new Map(
      plan.nodes.map((node) => [
        node.name,
        { plan: node, stage: plan.order.nodes.get(node.name).stage, children: [], step: NOT_STARTED }
      ])
    );
    const waits = Math.max(
      ...Array.from(this.#nodes.values(), (node) => node.stage + Number(node.plan.kind === "async"))
    );
    this.#stages = Array.from({ length: waits + 1 }, () => new Stage());
    this.#passing = Array.from({ length: waits }, () => []);
    this.inputs = plan.nodes.filter((node) => node.kind === "source").flatMap(
      (source) => source.topics.map((topic) => topicName(host.applicationId, topic)).filter((topic) => committed.has(topic)).map((topic) => new Input(topic, partition, source, (failure) => this.#report(failure)))
    );
    this.#sources = this.inputs.map(({ source }) => this.#nodes.get(source.name));
    for (const input of this.inputs) this.#remember(input, committed.get(input.topic));
    this.#placements = this.#placementsOf();
    this.#lacksMarks = plan.stores.some((store) => !this.#marks.has(shapeMark(store)[0]));
    for (const [name, value] of plan.stores.flatMap((store) => [shapeMark(store), formatMark(store)]))
      this.#mark(name).value = value;
    for (const store of state.stores) store.belongTo(this);
    this.#work(() => this.#nodes.forEach((node) => this.#start(node)));
    for (const input of this.inputs) {
      const order = plan.order.sources.get(input.source.name);
      const usesTime = order !== void 0 && (order.movesTime || this.inputs.length > 1 || this.orderedSinks.length > 0);
      input.order = host.keepsOrder ? order : void 0;
      input.onTruncation = (number) => this.#refuse(...truncationRefusal(input.topic, number));
      input.checkTime = timeCheckOf(input, usesTime, host.maxAheadMs ?? Infinity, () => host.nowMs());
    }
  }
  /** False while `mapAsync` has as many calls as it may have, or a step has deferred work. */
  get hasRoom() {
    if (this.hasDeferred) return false;
    if (this.#asyncCalls.length === 0) return true;
    return !this.#asyncCalls.some(({ isFull }) => isFull) && this.#passing.every(({ length }) => length < MAX_PASSING);
  }
  get hasDeferred() {
    return this.#deferred.size > 0;
  }
  /** Whether its stores have updates that queries do not see yet. */
  get hasUncommitted() {
    return this.#state.keptBytes > 0;
  }
  /** The earliest turn that deferred work may still write. */
  get deferredTurnMs() {
    return Math.max(0, Math.min(...this.#deferred.values()));
  }
  /** Whether all results of the processed records have gone to the host. Only then may the host commit. */
  get isSettled() {
    return this.#passing.every(({ length }) => length === 0) && this.#state.stores.every(({ isFlushed }) => isFlushed);
  }
  /** When the wall clock next has a call. */
  get dueMs() {
    return this.#wallSchedules.dueMs;
  }
  /** How far the time of a window or session has been ahead of its timestamp in the changelog, at most. */
  get leadMs() {
    return Math.max(0, this.#mark(LEAD).value);
  }
  /** Processes the waiting record with the earliest timestamp. Returns false if none waits. */
  processNext() {
    const input = earliestOf(this.inputs);
    if (input !== void 0) this.process(input);
    return input !== void 0;
  }
  /** Processes the first record of this input. If it `isDone` by `processEarly`, it only moves the time. */
  process(input, isDone = false) {
    const record = input.head();
    if (record === void 0) return;
    const index = this.inputs.indexOf(input);
    const stage = this.#stages[0];
    const turnMs = input.isRepartition ? input.first.turnMs ?? -1 : input.lowMs;
    const raw = input.shift();
    for (const placement of this.#placements[index]) placement.check(input, raw, record.key);
    this.#isWorking = true;
    if (input.order?.movesTime) stage.advance(turnMs, this.#close);
    if (record.timestamp > input.timeMs) input.timeMs = record.timestamp;
    if (record.timestamp > stage.streamMs) {
      stage.streamMs = record.timestamp;
      this.#mover = raw;
    }
    this.#place = this.#cause = raw;
    this.#turnMs = turnMs;
    if (raw.offset < input.startOffset)
      input.source.recall?.((name) => this.#state.store(name), raw.topic, record);
    else if (!isDone) this.#forward(this.#sources[index], record);
    this.#passTime(0);
    this.#endWork();
    if (this.#storesBeforeAsync.size > 0) this.#limitHeld();
  }
  /** Processes a record that still waits in this input, in an earlier turn. It moves no time. */
  processEarly(input, raw, record, turnMs) {
    this.#isWorking = true;
    this.#place = this.#cause = raw;
    this.#turnMs = turnMs;
    this.#forward(this.#sources[this.inputs.indexOf(input)], record);
    this.#endWork();
  }
  /** Whether the joined tables that this input fills have no row for the key of this record. */
  lacksRow({ order, source }, { key }) {
    if (key === null) return false;
    return order.joinedStores.every(({ name, query }) => {
      let stored;
      try {
        stored = pack(query.key.encode(source.key.decode(key)));
      } catch {
        return false;
      }
      return this.#state.store(name).get(stored) === void 0;
    });
  }
  /** The watermark at which a result is due. Without `isExact`, the answer is cheap and may be too early. */
  closesAtMs(isExact) {
    return this.hasClosers ? Math.min(...this.#stages.map((stage) => stage.dueMs(isExact))) : Infinity;
  }
  /** Moves the watermark without a record. */
  advance(toMs) {
    this.#work(() => {
      this.#stages[0].advance(toMs, this.#close);
      this.#passTime(0);
    });
  }
  /** Does one portion of each step's deferred work. */
  runDeferred() {
    for (const [portion, turnMs] of this.#deferred)
      this.#work(() => {
        this.#turnMs = turnMs;
        try {
          if (!portion()) this.#deferred.delete(portion);
        } catch (error) {
          this.#fail(`A step of task ${this.id}`, error);
        }
      });
  }
  runWallClock() {
    this.#work(() => this.#wallSchedules.run(this.#host.nowMs()));
  }
  /** Passes on the results that `mapAsync` has ready, and all that has waited behind them. */
  takeResults() {
    for (const [index, queue] of this.#passing.entries()) {
      let taken = 0;
      for (const passing of queue) {
        const call = passing.calls?.take();
        if (passing.calls !== void 0 && call === void 0) break;
        taken += 1;
        this.#work(() => this.#enter(index + 1, passing, call));
      }
      queue.splice(0, taken);
    }
  }
  /** Passes on the held updates, and writes the changelogs. An update may change a store that is flushed already. */
  flush() {
    const { stores } = this.#state;
    while (stores.some(({ isFlushed }) => !isFlushed))
      this.#work(() => stores.forEach((store) => store.flush()));
  }
  /** What to commit with the input's offset. The names of its `own` marks begin with @. */
  metadataOf({ timeMs }, own = []) {
    for (const stage of this.#stages) stage.settle();
    const marks = Array.from(this.#marks, ([name, { value }]) => [name, value]);
    return encodeMetadata({ timeMs, marks: [...marks, ...own].filter(([, value]) => value >= 0) });
  }
  /** The state stays open. */
  close(warn) {
    this.#isWorking = false;
    for (const calls of this.#asyncCalls) calls.close();
    for (const store of this.#state.stores) store.belongTo(void 0);
    for (const { plan, step: step2 } of this.#nodes.values())
      try {
        step2.close?.();
      } catch (error) {
        warn(`Step ${plan.name} of task ${this.id} has failed while it closed: ${reasonOf(error)}`);
      }
  }
  place() {
    return this.#place;
  }
  admit(store, sizeBytes) {
    this.#needWork();
    if (sizeBytes > this.#host.maxRecordBytes)
      throw this.#tooLarge(`A row of store ${store.table.plan.name}`, sizeBytes);
  }
  log({ table }, changes) {
    const topic = changelogName(this.#host.applicationId, table.plan);
    const partition = this.#partition;
    const last = changes.at(-1);
    const advance = (_, delivery) => {
      if (delivery === void 0) return;
      const { offsets, epochs } = table.position;
      offsets[partition] = Math.max(offsets[partition] ?? 0, delivery.offset + 1);
      epochs[partition] = this.#host.leaderEpoch?.(topic, partition) ?? -1;
    };
    for (const change of changes) {
      const value = change.value === null ? null : unpack(change.value);
      const headers = value === null ? void 0 : table.plan.changelogHeaders;
      const timestamp = Math.max(0, change.timestamp);
      if (value !== null && table.plan.retentionMs !== void 0) {
        const leadMs = table.plan.timeOf(change) - timestamp;
        if (leadMs > this.leadMs) this.#mark(LEAD).value = leadMs;
      }
      this.#host.write(
        {
          topic,
          key: isShortAscii(change.key) ? change.key : unpack(change.key),
          value,
          headers,
          partition,
          timestamp
        },
        change === last ? advance : void 0
      );
    }
  }
  passOn(store, listener, update, place) {
    this.#place = place;
    this.#cause = update;
    try {
      listener(update);
    } catch (error) {
      this.#fail(`An update of store ${store.table.plan.name}`, error);
    }
  }
  #remember(input, metadata) {
    const { timeMs = -1, marks = [] } = decodeMetadata(metadata) ?? {};
    input.timeMs = timeMs;
    this.#committedMarks.push(new Set(marks.map(([name]) => name)));
    for (const stage of this.#stages) stage.streamMs = Math.max(stage.streamMs, timeMs);
    for (const [name, value] of marks)
      if (!name.startsWith("@") && !name.startsWith(RECALLED))
        this.#mark(name).value = Math.max(this.#mark(name).value, value);
  }
  /** The checks of each input. */
  #placementsOf() {
    const host = this.#host;
    const checks = this.plan.copartitioned.flatMap((topics) => {
      const count = host.partitionCount(topicName(host.applicationId, topics[0]));
      if (count === 1 || topics.length === 1) return [];
      const placement = host.placements?.get(topics) ?? new Placement(topics, count);
      host.placements?.set(topics, placement);
      return { topics, placement };
    });
    return this.inputs.map(
      ({ topic }) => checks.flatMap(
        ({ topics, placement }) => topics.some(({ name, isRepartition }) => !isRepartition && name === topic) ? placement : []
      )
    );
  }
  #limitHeld() {
    const limit = HELD_CALLS_S * Math.min(...this.#asyncCalls.map(({ rate }) => rate));
    for (const store of this.#storesBeforeAsync) if (store.unflushedCount > limit) this.flush();
  }
  /** A result that was due has that time as its turn. */
  #close = (dueMs, close) => {
    this.#turnMs = dueMs;
    this.#place = this.#cause = void 0;
    try {
      close();
    } catch (error) {
      this.#fail(`A timer or window of task ${this.id}`, error);
    }
  };
  /** Puts something into the queue behind a stage. */
  #pass(stage, what) {
    const { streamMs, watermarkMs } = this.#stages[stage];
    const count = this.#passing[stage].push({
      place: this.#place,
      cause: this.#cause,
      turnMs: this.#turnMs,
      streamMs,
      watermarkMs,
      ...what
    });
    if (count === 1) this.#host.wake();
  }
  #passTime(index) {
    const { schedules, streamMs } = this.#stages[index];
    schedules.run(streamMs);
    if (index < this.#passing.length) this.#pass(index, {});
  }
  #enter(index, { node, record, ...origin }, call) {
    const stage = this.#stages[index];
    stage.advance(origin.watermarkMs, this.#close);
    stage.streamMs = origin.streamMs;
    ({ place: this.#place, cause: this.#cause, turnMs: this.#turnMs } = origin);
    if (node === void 0) this.#passTime(index);
    else if (call === void 0) this.#give(index, node, record);
    else if ("error" in call.outcome) this.#fail(`Step ${node.plan.name}`, call.outcome.error);
    else
      for (const child of node.children)
        this.#give(index, child, { ...call.record, value: call.outcome.value ?? null });
  }
  #refuse(message, subject) {
    if (this.#host.refuse === void 0) throw new StreamsError(message);
    this.#host.refuse(message, subject);
  }
  #mark(name) {
    return this.#marks.get(name) ?? this.#marks.set(name, { value: -1 }).get(name);
  }
  #start(node) {
    const { plan } = node;
    if (plan.kind === "sink") node.step = this.#sinkOf(plan);
    else node.children = plan.children.map((name) => this.#nodes.get(name));
    if (plan.kind === "async") {
      const calls = new AsyncCalls(plan, () => this.#host.wake());
      this.#asyncCalls.push(calls);
      node.step = {
        process: (record) => {
          calls.add(record, void 0);
          this.#pass(node.stage, { node, calls });
        }
      };
    }
    try {
      if (plan.kind === "processor") node.step = plan.start(this.#contextOf(node));
    } catch (cause) {
      if (cause instanceof StreamsError) throw cause;
      throw new StreamsError(`Step ${plan.name} of task ${this.id} cannot start: ${reasonOf(cause)}`, {
        cause
      });
    }
  }
  #contextOf(node) {
    const host = this.#host;
    const { name } = node.plan;
    const { feedsOrder, feedsAsync, follows, lagMs } = this.plan.order.nodes.get(name);
    const stage = this.#stages[node.stage];
    const mayHold = !(feedsOrder && host.keepsOrder);
    const firstCallMs = (intervalMs) => node.step === NOT_STARTED ? (Math.floor(stage.streamMs / intervalMs) + 1) * intervalMs : 0;
    return {
      taskId: this.id,
      holdsUpdates: this.holdsUpdates,
      forward: (record, child) => this.#forward(node, record, child),
      mayHold,
      rows: (store) => {
        const own = this.#state.store(store);
        if (own !== void 0 && feedsAsync && mayHold) this.#storesBeforeAsync.add(own);
        return own ?? host.globals.store(store);
      },
      clock: (markName, leastMs = -1) => {
        const mark = markName === void 0 ? { value: -1 } : this.#mark(markName);
        if (markName !== void 0) this.#clockStages.set(markName, stage);
        const followsWatermark = host.keepsOrder && (follows === "always" || follows === "if quiet" && host.closesQuiet);
        if (this.#lacksMarks) mark.value = Math.max(mark.value, leastMs - lagMs);
        if (!followsWatermark) return ownClock(mark, () => stage.clockListeners.forEach((hear) => hear()));
        this.hasClosers = true;
        return stage.clockOf(mark, lagMs);
      },
      onClocks: (names, listener) => {
        if (!host.keepsOrder || names.some((one) => this.#clockStages.get(one) !== stage)) return;
        const marks = names.map((one) => this.#mark(one));
        stage.clockListeners.push(() => listener(Math.min(...marks.map(({ value }) => value))));
      },
      place: () => this.#place,
      now: (clock) => clock === "stream" ? stage.streamMs : host.nowMs(),
      mark: (mark) => this.#mark(mark),
      committedMarks: this.#committedMarks,
      drop: (why) => {
        if (why === "null") host.badRecords.drop(why, name, this.#place);
        else if (why === "unmatched") host.badRecords.noPartner(name, this.#place);
        else this.#dropLate(why, name);
      },
      countUnmatched: () => void host.badRecords.countUnmatched(name),
      warn: (message, subject = message) => (host.warn ?? ((text2) => host.badRecords.warn(text2)))(`Step ${name} ${message}`, name + subject),
      refuse: (message, subject) => this.#refuse(message, subject),
      skipsFailures: host.badRecords.skipsFailures,
      fail: (error) => this.#fail(`Step ${name}`, error),
      defer: (portion) => void this.#deferred.set(portion, this.#turnMs),
      schedule: (intervalMs, clock, call) => (clock === "stream" ? stage.schedules : this.#wallSchedules).add(
        clock === "stream" ? firstCallMs(intervalMs) : host.nowMs() + intervalMs,
        intervalMs,
        (nowMs) => {
          this.#place = this.#cause = void 0;
          try {
            call(nowMs);
          } catch (error) {
            this.#fail(`Step ${name} of task ${this.id}`, error);
          }
        }
      )
    };
  }
  #forward({ children, stage }, record, only) {
    this.#needWork();
    for (const child of children)
      if (only === void 0 || only === child.plan.name) this.#give(stage, child, record);
  }
  #give(stage, node, record) {
    if (node.step === NOT_STARTED) throw new TypeError("A processor cannot forward a record while it starts.");
    try {
      if (node.stage > stage) this.#pass(stage, { node, record });
      else node.step.process(record);
    } catch (error) {
      this.#fail(`Step ${node.plan.name}`, error);
    }
  }
  /** A record that is late for several steps goes to the topic once. */
  #dropLate(why, node) {
    const [mover, isNew] = [this.#mover, this.#cause === void 0 || this.#cause !== this.#late];
    this.#late = this.#cause;
    this.#host.badRecords.late(
      why,
      node,
      { place: this.#place, content: this.#content() },
      () => `The task's time is ${timeText(Math.max(this.#stages[0].streamMs, this.#stages[0].watermarkMs))}${mover ? `, and its latest record is at ${placeText(mover)}` : ""}. `,
      (letter) => void (isNew && this.#write(letter))
    );
  }
  #sinkOf(sink) {
    const host = this.#host;
    const target = typeof sink.topic === "function" ? sink.topic : topicName(host.applicationId, sink.topic);
    const isOrdered = host.keepsOrder === true && this.plan.order.nodes.get(sink.name).feedsOrder;
    if (isOrdered) this.orderedSinks.push(target);
    return {
      process: (record) => {
        const { key, value, headers, timestamp } = record;
        const isFixed = typeof target === "string";
        this.#write({
          topic: isFixed ? target : target(record),
          key: key === null || key === void 0 ? null : sink.key.encode(key),
          value: value === null || value === void 0 ? null : sink.value.encode(value),
          headers: isOrdered ? stamped(headers, this.#turnMs, this.#partition) : headers.length === 0 ? void 0 : headers,
          partition: isFixed ? sink.partition?.(record, host.partitionCount(target)) : void 0,
          timestamp
        });
      }
    };
  }
  /** The producer would refuse a large record too, but only once its input record is forgotten. */
  #write(record) {
    const { maxRecordBytes } = this.#host;
    const { key, value, headers } = record;
    const pairs = headers ?? NO_HEADERS2;
    let length = (key?.length ?? 0) + (value?.length ?? 0);
    for (const pair of pairs) length += pair.key.length + (pair.value?.length ?? 0);
    if (3 * length > maxRecordBytes) {
      const size = [record, ...pairs].reduce(
        (sum2, pair) => sum2 + import_node_buffer9.Buffer.byteLength(pair.key ?? "") + import_node_buffer9.Buffer.byteLength(pair.value ?? ""),
        0
      );
      if (size > maxRecordBytes) throw this.#tooLarge(`A record for topic ${record.topic}`, size);
    }
    this.#host.write(record);
  }
  #tooLarge(what, sizeBytes) {
    return new RangeError(
      `${what} has ${sizeBytes} bytes, and may have ${this.#host.maxRecordBytes}. For more, raise max.request.size, topic.max.message.bytes for new internal topics, and with kafka-configs the max.message.bytes of each existing internal and output topic.`
    );
  }
  #fail(subject, error) {
    this.#report({ what: `${subject} has failed`, error, place: this.#place, content: this.#content() });
  }
  /** The bytes for a dead letter. Other programs cannot read the internal form of JSON. */
  #content() {
    const cause = this.#cause;
    if (cause === void 0 || !("row" in cause) && !this.inputs.find(({ topic }) => topic === cause.topic).isRepartition)
      return cause;
    const { key, value } = "row" in cause ? { key: unpack(cause.key), value: cause.row ? unpack(cause.row.value) : null } : cause;
    return { key: key && withoutMark(key), value: value && withoutMark(value), headers: cause.headers };
  }
  #report(failure) {
    try {
      this.#host.badRecords.fail(failure, (letter) => this.#write(letter));
    } catch (error) {
      this.#failure ??= { error };
      throw error;
    }
  }
  #work(work) {
    this.#isWorking = true;
    work();
    this.#endWork();
  }
  #endWork() {
    this.#isWorking = false;
    this.#place = this.#cause = void 0;
    if (this.#failure !== void 0) throw this.#failure.error;
  }
  #needWork() {
    if (!this.#isWorking)
      throw new TypeError(
        "A processor may forward records and change stores only until its call returns. To wait for something, use mapAsync."
      );
  }
};

// streams/runtime/next-record.ts
var BUSY_FACTOR = 10;
function chooseNext(view, wait, slowReader) {
  let holder;
  const other = nextOther(view);
  if (other !== void 0) return { next: other, holder, wait };
  for (const group of view.groups) {
    const next = firstInTurn(group);
    if (next === void 0) continue;
    if (next.turnMs < 0) return { next, holder, wait };
    const own = holderOf(view, next, group, slowReader);
    const isMain = group === view.main;
    if (own === void 0) return { next, holder, wait: isMain && !next.isTable ? void 0 : wait };
    if (isMain) {
      const { passes: passes2, ...rest } = busyTables(view, wait, slowReader);
      return passes2 ? { next, holder, ...rest } : { next: void 0, holder: holder ?? own, ...rest };
    }
    holder ??= own;
  }
  return { next: void 0, holder, wait };
}
function nextOther(view) {
  const { others, sorters, maxIdleMs } = view;
  if (sorters.size > 0) {
    for (const input of others) if (sorters.get(input)?.first) return input;
  }
  if (others.length < 2) return others[0]?.length ? others[0] : void 0;
  const next = earliestOf(others);
  return maxIdleMs >= 0 && others.some((input) => input.length === 0 && view.hasLag(input)) ? void 0 : next;
}
function holderOf(view, next, group, slowReader) {
  const { turnMs } = next;
  let holder = slowReader && turnMs > slowReader.ms ? slowReader : void 0;
  for (const one of group)
    if (view.maxIdleMs > 0 || one.sorter !== void 0 || one.input.awaitsValue || view.hasLag(one.input))
      holder ??= one.holding(next, turnMs);
  return holder;
}
function busyTables(view, wait, slowReader) {
  const streams = view.main.filter(({ isTable }) => !isTable);
  const next = firstInTurn(streams);
  if (next === void 0 || holderOf(view, next, streams, slowReader) !== void 0) return { wait };
  const tables = view.main.filter(
    (one) => one.isTable && (one.turnMs <= next.turnMs || one.holding(next, next.turnMs))
  );
  if (!tables.every((one) => !view.hasLag(one.input) && one.hasCaughtUpWith(next))) return { wait };
  const [nowMs, limitMs] = [view.nowMs(), BUSY_FACTOR * view.maxIdleMs];
  wait ??= { sinceMs: nowMs, grownMs: nowMs };
  if (nowMs < wait.sinceMs + limitMs) return { wait };
  const lacking = tables.find(({ input }) => view.lacksRow(input, next.first));
  if (lacking === void 0 || nowMs >= wait.grownMs + limitMs) return { wait, passes: true };
  return { wait, awaitsLoad: { record: next.first, table: lacking.input.topic } };
}
function firstInTurn(inputs) {
  let first;
  for (const one of inputs) if (one.turnMs < (first?.turnMs ?? Infinity)) first = one;
  return first;
}

// streams/runtime/ordered-input.ts
var MAX_VIEWS = 600;
var OrderedInput = class {
  input;
  /** Decides between equal turns. */
  rank;
  movesTime;
  /** Only for a repartition topic. */
  sorter;
  #view;
  /** The views whose records have not all arrived yet. */
  #coming = [];
  #position = -1;
  constructor(input, rank, movesTime, sorter) {
    this.input = input;
    this.rank = rank;
    this.movesTime = movesTime;
    this.sorter = sorter;
  }
  /** Whether it fills a table that streams look up, and no window. */
  get isTable() {
    return (this.input.order?.joinedStores.length ?? 0) > 0;
  }
  get first() {
    return (this.sorter ?? this.input).first;
  }
  /** Infinity if no record waits. */
  get turnMs() {
    if (this.sorter !== void 0) return this.sorter.first?.turnMs ?? Infinity;
    const { turnMs } = this.input;
    return this.#awaitsValue ? Infinity : turnMs;
  }
  /** Whether no record that arrives can come before its first one. Only then may it be paused, and miss newer views. */
  get isSorted() {
    return this.turnMs < Infinity && this.holding(this, this.turnMs) === void 0;
  }
  /** The time of the whole application, as far as this input has got its records. */
  get commonMs() {
    const view = this.isSorted ? this.#coming.at(-1) ?? this.#view : this.#view;
    return view?.timeMs ?? -1;
  }
  /** No record that the task has yet to take from it has an earlier turn. */
  get lowMs() {
    const { sorter, input } = this;
    if (sorter === void 0) return this.#awaitsValue ? input.timeMs : input.lowMs;
    return sorter.first === void 0 ? sorter.lastMs : this.floorMs(this.#mayPassIdle(this));
  }
  /** `inputs` are all that take turns with this one. */
  learn(snapshot, inputs, timeMs) {
    const { input } = this;
    this.#coming[Math.min(this.#coming.length, MAX_VIEWS)] = {
      end: snapshot.endOf(input),
      agedEnds: inputs.map((other) => snapshot.agedEndOf(other.input)),
      writers: [snapshot.writersOf(input.topic, false), snapshot.writersOf(input.topic, true)],
      isSilent: snapshot.isSilent(input),
      hasTimelyWriters: this.isTable && snapshot.hasTimelyWriters(input.topic),
      timeMs
    };
  }
  /** It has got all records before `position`. */
  reach(position) {
    const index = this.#coming.findLastIndex(({ end }) => end <= position);
    this.#view = this.#coming.splice(0, index + 1).at(-1) ?? this.#view;
    this.#position = position;
  }
  /** The earliest turn that it has, or may still get. */
  floorMs(skipsIdle) {
    const { sorter, input, turnMs } = this;
    if (sorter === void 0) return turnMs < Infinity || skipsIdle && this.#isIdle ? turnMs : input.timeMs;
    const writers = this.#view?.writers[skipsIdle ? 1 : 0];
    return writers?.reduce(
      (least, { ms }, writer) => sorter.has(writer) ? least : Math.min(least, ms),
      turnMs
    ) ?? -1;
  }
  /** Returns the partition that may still give this input a record that must come before the first record of `next`. */
  holding(next, turnMs) {
    const { sorter, input } = this;
    const comesFirst = this.rank < next.rank;
    if (sorter === void 0 || this.#view === void 0) {
      const ms = this.floorMs(this.#mayPassIdle(next));
      return ms < turnMs || ms === turnMs && comesFirst ? { topic: input.topic, partition: input.partition, ms } : void 0;
    }
    const skipsIdle = this.#mayPassIdle(next) || sorter.first !== void 0 && this.#mayPassIdle(this);
    const writers = this.#view.writers[skipsIdle ? 1 : 0];
    for (let writer = 0; writer < writers.length; writer++) {
      const { ms } = writers[writer];
      if (ms > turnMs || sorter.has(writer)) continue;
      if (ms < turnMs || comesFirst || next === this && writer < sorter.first.writer)
        return writers[writer];
    }
    return void 0;
  }
  /** Whether it has got all records that were written before the first record of `next`. */
  hasCaughtUpWith(next) {
    return this.#mayPassIdle(next) && this.#view.hasTimelyWriters;
  }
  /** A tombstone waits for the next record as long as other records wait for an idle partition. */
  get #awaitsValue() {
    return this.input.awaitsValue && !this.#mayPassIdle(this);
  }
  get #isIdle() {
    return this.input.length === 0 && this.#view?.isSilent === true && this.#view.end === this.#position && this.#coming.length === 0;
  }
  #mayPassIdle({ first, rank }) {
    return first.offset < (this.#view?.agedEnds[rank] ?? 0);
  }
};

// streams/state/spool.ts
var import_node_v8 = __toESM(require_node_v8(), 1);
var CHUNK_BYTES = 64 * 1024;
var SpoolRoom = class {
  #path;
  #freeBytes;
  #database;
  constructor(path5, memoryBytes) {
    this.#path = path5;
    this.#freeBytes = memoryBytes;
  }
  keep(items, sizeBytes) {
    if (sizeBytes > this.#freeBytes)
      return Number(this.#ask("INSERT INTO chunks VALUES (?) RETURNING rowid AS it", (0, import_node_v8.serialize)(items)));
    this.#freeBytes -= sizeBytes;
    return { items, sizeBytes };
  }
  take(chunk) {
    if (typeof chunk === "number")
      return (0, import_node_v8.deserialize)(
        this.#ask("DELETE FROM chunks WHERE rowid = ? RETURNING items AS it", chunk)
      );
    this.#freeBytes += chunk.sizeBytes;
    return chunk.items;
  }
  close() {
    if (this.#database === void 0) return;
    this.#database.close();
    deleteStateFile(this.#path);
  }
  #ask(sql, value) {
    try {
      if (this.#database === void 0) {
        deleteStateFile(this.#path);
        this.#database = openDatabase(this.#path);
        this.#database.exec(
          "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN; CREATE TABLE chunks (items)"
        );
      }
      return this.#database.prepare(sql).get(value)["it"];
    } catch (error) {
      throw stateError("A record that waits for its turn", this.#path, error);
    }
  }
};
var Spool = class {
  first;
  #room;
  /** In reverse order. */
  #next = [];
  #middle = [];
  #last = [];
  #lastBytes = 0;
  constructor(room) {
    this.#room = room;
  }
  push(item, sizeBytes) {
    if (this.first === void 0) return void (this.first = item);
    this.#last.push(item);
    if ((this.#lastBytes += sizeBytes) < CHUNK_BYTES) return;
    const chunkBytes = this.#lastBytes;
    this.#middle.push(this.#room.keep(this.#takeLast(), chunkBytes));
  }
  shift() {
    if (this.#next.length === 0)
      this.#next = (this.#middle.length > 0 ? this.#room.take(this.#middle.shift()) : this.#takeLast()).reverse();
    this.first = this.#next.pop();
  }
  /** Gives its room back. */
  clear() {
    for (const chunk of this.#middle.splice(0)) this.#room.take(chunk);
  }
  #takeLast() {
    const items = this.#last;
    this.#last = [];
    this.#lastBytes = 0;
    return items;
  }
};

// streams/runtime/sorter.ts
var DONE = "@done:";
var RECORD_BYTES = 400;
var Sorter = class {
  length = 0;
  /** The earliest record. At equal turns, the writer with the lower partition comes first. */
  first;
  /** The turn of the last record that was taken. */
  lastMs = -1;
  #room;
  #sorts;
  /** Both lists begin with the records without a stamp, so writer 0 has the index 1. */
  #queues = [];
  #doneBefore;
  /** Without `sorts`, it only passes over the records that are done. */
  constructor(room, sorts, offset, marks) {
    this.#room = room;
    this.#sorts = sorts;
    const [name] = marks.find(([one, value]) => one.startsWith(DONE) && value === offset) ?? [];
    this.#doneBefore = name?.slice(DONE.length).split(",").map((distance) => offset + parseInt(distance, 36)) ?? [];
  }
  /** Whether a task that needs no order must still have a sorter. */
  static isNeeded(marks) {
    return marks.some(([name]) => name.startsWith(DONE));
  }
  /** Infinity if no record waits. */
  get oldestOffset() {
    return Math.min(...this.#queues.map(({ first }) => first?.offset ?? Infinity));
  }
  /** The latest turn among the first records of the writers. */
  get lastFirstMs() {
    return Math.max(-1, ...this.#queues.map(({ first }) => first?.turnMs ?? -1));
  }
  isDone({ offset, writer }) {
    return offset < (this.#doneBefore[writer + 1] ?? 0);
  }
  add(input) {
    const record = unstamped(input);
    if (this.isDone(record)) return;
    const queue = this.#queueOf(record);
    const headerBytes = record.headers.reduce(
      (sum2, { value }) => sum2 + RECORD_BYTES + (value?.length ?? 0),
      0
    );
    queue.push(record, RECORD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0) + headerBytes);
    this.length += 1;
    if (queue.first === record) this.#choose();
  }
  take() {
    const record = this.first;
    this.#queueOf(record).shift();
    this.#doneBefore[record.writer + 1] = record.offset + 1;
    this.lastMs = record.turnMs;
    this.length -= 1;
    this.#choose();
    return record;
  }
  has(writer) {
    return this.#queues[writer + 1]?.first !== void 0;
  }
  /** `position` is the offset behind the records that it has got. */
  toCommit(position) {
    const offset = Math.min(position, this.oldestOffset);
    const distances = Array.from(
      this.#doneBefore,
      (end) => Math.max(0, (end ?? 0) - offset)
    );
    return {
      offset,
      marks: distances.some(Boolean) ? [[DONE + distances.map((one) => one.toString(36)).join(), offset]] : []
    };
  }
  close() {
    for (const queue of this.#queues) queue.clear();
  }
  #queueOf({ writer }) {
    const index = this.#sorts ? writer + 1 : 0;
    while (this.#queues.length <= index) this.#queues.push(new Spool(this.#room));
    return this.#queues[index];
  }
  #choose() {
    this.first = void 0;
    for (const { first } of this.#queues)
      if (first !== void 0 && first.turnMs < (this.first?.turnMs ?? Infinity)) this.first = first;
  }
};

// streams/runtime/waiting-rows.ts
var EARLY = "@early";
var WaitingRows = class {
  /** Rows with an earlier time are history, and keep their turn. */
  sinceMs = Date.now();
  #rows = /* @__PURE__ */ new Map();
  #keys = /* @__PURE__ */ new Map();
  /** The offsets of the rows that are processed, and still wait. */
  #done = /* @__PURE__ */ new Set();
  #unlisted = -1;
  constructor(offset, marks) {
    const [name] = marks.find(([one, value]) => one.startsWith(EARLY) && value === offset) ?? [];
    let bits = BigInt(`0x${name?.slice(EARLY.length) ?? 0}`);
    for (let next = offset; bits > 0n; bits >>= 1n, next++) if (bits & 1n) this.#done.add(next);
  }
  /** Whether these marks name rows that are done. */
  static isNeeded(marks) {
    return marks.some(([name]) => name.startsWith(EARLY));
  }
  get isEmpty() {
    return this.#keys.size === 0;
  }
  add(record, ends) {
    if (record.key === null || this.#done.has(record.offset)) return;
    if (this.isEmpty && record.timestamp < this.sinceMs || this.#keys.size >= MAX_WAITING_RECORDS) {
      this.#unlisted = record.offset;
      return;
    }
    const key = pack(record.key);
    this.#keys.set(record.offset, key);
    const rows = this.#rows.get(key) ?? [];
    const before = rows.findLastIndex((one) => (one.record.turnMs ?? -1) <= (record.turnMs ?? -1));
    rows.splice(before + 1, 0, { record, ends, unlisted: this.#unlisted });
    this.#rows.set(key, rows);
  }
  /** The first row for this record of the input `rank`, if it came before the record. `oldest` is the table's first waiting offset. */
  find({ key, offset, timestamp }, rank, oldest) {
    const row = key === null ? void 0 : this.#rows.get(pack(key))?.find(({ record }) => record.offset >= oldest);
    if (row === void 0 || row.unlisted >= oldest) return void 0;
    if (offset < row.ends[rank] && timestamp <= row.record.timestamp) return void 0;
    return row.record.offset - oldest < MAX_WAITING_RECORDS ? row.record : void 0;
  }
  markDone(offset) {
    this.remove(offset);
    this.#done.add(offset);
  }
  /** Returns true if the row is processed already. */
  remove(offset) {
    const key = this.#keys.get(offset);
    if (key === void 0) return this.#done.delete(offset);
    const rows = this.#rows.get(key);
    rows.splice(
      rows.findIndex(({ record }) => record.offset === offset),
      1
    );
    if (rows.length === 0) this.#rows.delete(key);
    this.#keys.delete(offset);
    return false;
  }
  /** The marks to commit with this offset. It forgets earlier rows, because a bad or compacted record never gets its turn. */
  marksAt(offset) {
    for (const one of [...this.#keys.keys(), ...this.#done]) if (one < offset) this.remove(one);
    const bits = [...this.#done].reduce((sum2, one) => sum2 | 1n << BigInt(one - offset), 0n);
    return bits === 0n ? [] : [[EARLY + bits.toString(16), offset]];
  }
};

// streams/runtime/watermarks.ts
var import_api10 = require("./client.js");
var LOW = "@low";
var DUE = "@due";
var [BUSY_MS, CALM_MS] = [100, 1e3];
var ASKING = { timeoutMs: 5e3 };
var Snapshot = class {
  #now;
  #old;
  #rules;
  #floors = /* @__PURE__ */ new Map();
  constructor(now, old, rules) {
    this.#now = now;
    this.#old = old;
    this.#rules = rules;
  }
  /** The snapshot holds for a partition once its reader has got the records before this offset. */
  endOf({ topic, partition }) {
    return this.#now.get(topic)?.[partition]?.end ?? Infinity;
  }
  /** Only records before this offset may pass idle partitions. The rest of a newer record's burst may still be on its way. */
  agedEndOf({ topic, partition }) {
    const end = this.#old.get(topic)?.[partition]?.end ?? Infinity;
    return end === Infinity ? 0 : end;
  }
  isSilent({ topic, partition }) {
    return (this.#now.get(topic)?.[partition]?.silentMs ?? -1) >= this.#rules.idleMs;
  }
  /** Whether all tasks before this topic have committed what their inputs had at the older survey. */
  hasTimelyWriters(topic) {
    return this.#rules.feeders.get(topic).every(
      (feeder) => this.hasTimelyWriters(feeder) && this.#now.get(feeder).every(
        ({ offset }, partition) => offset >= (this.#old.get(feeder)?.[partition]?.end ?? Infinity)
      )
    );
  }
  /** The floor of each task that writes the repartition topic, by its partition. */
  writersOf(topic, skipsIdle) {
    const key = `${topic} ${skipsIdle}`;
    if (this.#floors.has(key)) return this.#floors.get(key);
    const floors = [];
    for (const feeder of this.#rules.feeders.get(topic))
      for (const { partition, ms } of this.readersOf(feeder, skipsIdle)) {
        const floor = { topic: feeder, partition, ms: Math.min(ms, this.#now.get(feeder)[partition].dueMs) };
        floors[partition] = lowest([floors[partition] ?? floor, floor]);
      }
    this.#floors.set(key, floors);
    return floors;
  }
  /** The floor of the records that the reader of each partition has yet to take. */
  readersOf(topic, skipsIdle) {
    const isInput = this.#rules.feeders.get(topic).length === 0;
    return this.#now.get(topic).map(({ isDrained, lowMs }, partition) => {
      const isIdle = isDrained && isInput && skipsIdle && this.isSilent({ topic, partition });
      const ms = isDrained && !isInput ? lowest(this.writersOf(topic, skipsIdle)).ms : isIdle ? Infinity : lowMs;
      return { topic, partition, ms };
    });
  }
  /** Follows a floor upstream, to the partition that causes it. */
  causeOf(floor) {
    const upstream = this.writersOf(floor.topic, true).filter(({ ms }) => ms <= floor.ms);
    return upstream.length === 0 ? floor : this.causeOf(lowest(upstream));
  }
  /** The time that these input topics have reached together. */
  timeOf(topics) {
    const { idleMs, quietMs } = this.#rules;
    const [now, old] = [this.#now, this.#old].map(
      (survey) => topics.flatMap((topic) => survey.get(topic) ?? [])
    );
    const latestMs = Math.max(-1, ...old.map(({ timeMs }) => timeMs));
    const busy = now.filter(({ isDrained, silentMs }) => !isDrained || silentMs < idleMs);
    if (busy.length > 0 || latestMs < 0) return Math.min(latestMs, ...busy.map(({ lowMs }) => lowMs));
    return quietTime(latestMs, Math.min(...now.map(({ silentMs }) => silentMs)), quietMs);
  }
};
function lowest(floors) {
  return floors.reduce((a, b) => b.ms < a.ms ? b : a);
}
var Watermarks = class {
  /** Undefined before the first survey. */
  current;
  #context;
  #rules;
  #wake;
  /** The oldest first. */
  #surveys = [];
  #ends = /* @__PURE__ */ new Map();
  #askedMs = -Infinity;
  constructor(context, wake) {
    const { applicationId, maxIdleMs: idleMs, quietMs } = context.settings;
    const feeders = context.topology.subtopologies.flatMap(
      ({ nodes, order }) => nodes.flatMap((node) => {
        const names = order.sources.get(node.name)?.feeders.map((topic) => topicName(applicationId, topic));
        return node.kind === "source" && names ? node.topics.map((topic) => [topicName(applicationId, topic), names]) : [];
      })
    );
    this.#context = context;
    this.#rules = { feeders: new Map(feeders), idleMs, quietMs };
    this.#wake = wake;
  }
  /** Begins a survey if one is due. After a failure the former snapshot stays, which only makes records wait. */
  refresh(isAwaited) {
    const beganMs = performance.now();
    if (beganMs < this.#askedMs + BUSY_MS || beganMs < this.#askedMs + CALM_MS && !isAwaited()) return;
    this.#askedMs = Infinity;
    void this.#survey(beganMs).then(
      (survey) => this.#take(survey, beganMs),
      () => {
      }
    ).finally(() => this.#askedMs = beganMs);
  }
  /** The offsets come first. So the ends cover all records that were committed with them. */
  async #survey(beganMs) {
    const { cluster, settings, topics } = this.#context;
    const offsets = new Map(
      (await (0, import_api10.listGroupOffsets)(cluster, settings.applicationId, ASKING)).map((one) => [nameOf2(one), one])
    );
    const queries = [...this.#rules.feeders.keys()].flatMap(
      (topic) => Array.from({ length: topics.countOf(topic) }, (_, partition) => ({
        topic,
        partition,
        timestamp: import_api10.LATEST
      }))
    );
    const all = (await (0, import_api10.listOffsets)(cluster, queries, ASKING)).map((found) => {
      const [name, end] = [nameOf2(found), found.error === void 0 ? found.offset : Infinity];
      if (this.#ends.get(name)?.end !== end || end === Infinity)
        this.#ends.set(name, { end, sinceMs: performance.now() });
      const { offset = 0, metadata = "" } = offsets.get(name) ?? {};
      const { timeMs = -1, marks = [] } = decodeMetadata(metadata) ?? {};
      const { [LOW]: lowMs = -1, [DUE]: dueMs = Infinity } = Object.fromEntries(marks);
      return {
        topic: found.topic,
        end,
        offset,
        isDrained: offset >= end,
        silentMs: beganMs - this.#ends.get(name).sinceMs,
        timeMs,
        lowMs,
        dueMs
      };
    });
    return Map.groupBy(all, ({ topic }) => topic);
  }
  #take(survey, beganMs) {
    const [surveys, { idleMs }] = [this.#surveys, this.#rules];
    const index = surveys.findLastIndex(({ endedMs: endedMs2 }) => endedMs2 <= beganMs - idleMs);
    this.current = new Snapshot(survey, surveys[index]?.survey ?? /* @__PURE__ */ new Map(), this.#rules);
    surveys.splice(0, index);
    const endedMs = performance.now();
    if (endedMs >= (surveys.at(-1)?.endedMs ?? -Infinity) + idleMs / 20) surveys.push({ survey, endedMs });
    this.#wake();
  }
};

// streams/runtime/running-task.ts
var [STRIDE_RECORDS, MAX_STRIDES] = [1e4, 20];
var TURN = "@turn";
var MAX_METADATA_CHARS = 4096;
var RunningTask = class {
  task;
  captured;
  /** Its offsets in Kafka. */
  committed;
  /** The last record that came after records that a replay would process later. */
  straggler;
  awaitsLoad;
  #consumer;
  #paused;
  #history;
  #historyMarks;
  #sorters = /* @__PURE__ */ new Map();
  #waitingRows = /* @__PURE__ */ new Map();
  /** The joined tables that take turns. */
  #tables;
  #view;
  #snapshot;
  #holder;
  /** The wait ends with this turn. Earlier records that come meanwhile do not end it. */
  #held;
  #tableWait;
  #processed = 0;
  #notedLag = Infinity;
  /** Whether it had lag at its last commit. */
  #wasBehind = true;
  #latestTurnMs = -1;
  /** The turns at which strides ended that the slowest reader has not passed yet. */
  #strides = [];
  #slowestReader;
  /** The task's partitions are paused until now. */
  constructor(task, consumer, maxIdleMs, room, starts, history, captured2 = []) {
    this.captured = captured2;
    this.#history = history;
    this.#historyMarks = new Map(starts.map((start2) => [start2.topic, history.marksFrom(start2)]));
    this.task = task;
    this.committed = starts;
    this.#consumer = consumer;
    this.#paused = new Set(task.inputs);
    for (const { topic, offset, metadata = "" } of starts) {
      const input = task.inputs.find((one) => one.topic === topic);
      if (input.source.recall) input.startOffset = offset;
      const [sorts, marks] = [input.order !== void 0, decodeMetadata(metadata)?.marks ?? []];
      for (const [name, value] of marks)
        if (name === TURN) this.#latestTurnMs = Math.max(this.#latestTurnMs, value);
      if (input.isRepartition && (sorts || Sorter.isNeeded(marks)))
        this.#sorters.set(input, new Sorter(room, sorts, offset, marks));
      if (input.order?.joinedStores.length || WaitingRows.isNeeded(marks))
        this.#waitingRows.set(input, new WaitingRows(offset, marks));
    }
    const ordered = task.inputs.filter(({ order }) => order).toSorted((a, b) => Number(b.order.isFirst) - Number(a.order.isFirst));
    const groupOf = (inputs) => inputs.map(
      (input, rank) => new OrderedInput(input, rank, input.order.movesTime, this.#sorters.get(input))
    );
    const main = groupOf(ordered.filter(({ order }) => !order.isLoop));
    this.#tables = main.filter(({ isTable }) => isTable);
    this.#view = {
      main,
      groups: [...ordered.filter(({ order }) => order.isLoop).map((input) => groupOf([input])), main],
      others: task.inputs.filter(({ order }) => !order),
      sorters: this.#sorters,
      maxIdleMs,
      hasLag: (input) => consumer.lag(input) !== 0,
      lacksRow: (table, record) => task.lacksRow(table, record),
      nowMs: () => performance.now()
    };
    this.regulate();
  }
  get isReady() {
    return this.#next() !== void 0;
  }
  /** Whether it waits for other partitions at times. */
  get needsWatermarks() {
    return this.#view.main.length > 1 || this.#sorters.size > 0 || this.task.orderedSinks.length > 0 || this.task.hasClosers;
  }
  /** Whether a newer snapshot may give it work. */
  get awaitsWatermarks() {
    return this.#strides.length > 0 || this.task.closesAtMs(false) < Infinity || this.task.inputs.some((input) => input.order && this.#waitingIn(input) > 0);
  }
  /** Whether it has processed records behind one that waits. A reader that does not know our marks would repeat them. */
  get isAheadOfOffsets() {
    return this.committed.map(({ metadata = "" }) => decodeMetadata(metadata)?.marks ?? []).some((marks) => Sorter.isNeeded(marks) || WaitingRows.isNeeded(marks));
  }
  /** The offsets that it has yet to process. Infinity before the first fetch. A backlog ends only when queries see its results. */
  get lag() {
    const lag = this.#backlog() + Math.max(this.#notedLag, this.#consumerLag());
    return lag || Number(this.#wasBehind && this.task.hasUncommitted);
  }
  get delay() {
    if (this.#holder === void 0 || this.#held === void 0) return void 0;
    const { topic, partition, ms } = this.#snapshot?.causeOf(this.#holder) ?? this.#holder;
    return { topic, partition, timeMs: ms, forMs: Math.round(performance.now() - this.#held.sinceMs) };
  }
  /** Until the next call, `lag` counts at least the offsets that the consumer has yet to read now. */
  noteLag() {
    this.#notedLag = this.#consumerLag();
  }
  noteCommit() {
    this.#wasBehind = this.#backlog() + this.#notedLag > 0;
  }
  /** Returns the function that takes the fetched records of this topic. */
  receiverOf(topic) {
    const input = this.task.inputs.find((one) => one.topic === topic);
    const sorter = this.#sorters.get(input);
    const captured2 = this.captured.find((one) => one.topic === topic);
    function receive(record) {
      captured2?.receive(record);
      if (sorter) sorter.add(record);
      else input.add(input.isRepartition && record.headers.length > 0 ? unstamped(record) : record);
    }
    const rows = this.#waitingRows.get(input);
    if (rows === void 0) return receive;
    const positions = this.#consumer.positions().filter(({ partition }) => partition === input.partition);
    const ends = this.#view.main.map(
      (one) => (positions.find((at) => at.topic === one.input.topic)?.offset ?? Infinity) + (this.#consumer.lag(one.input) ?? Infinity)
    );
    return (record) => {
      receive(record);
      const row = sorter && unstamped(record);
      if (row === void 0 || !sorter.isDone(row)) rows.add(row ?? record, ends);
    };
  }
  /** `positions` are the consumer's, by partition. */
  learn(snapshot, positions) {
    if (snapshot !== this.#snapshot) {
      const timeMs = snapshot.timeOf(this.task.plan.order.clockTopics);
      for (const group of this.#view.groups) for (const one of group) one.learn(snapshot, group, timeMs);
      const readers = this.task.orderedSinks.flatMap((topic) => snapshot.readersOf(topic, true));
      this.#slowestReader = readers.toSorted((a, b) => a.ms - b.ms)[0];
      this.#strides = this.#strides.filter((turnMs) => turnMs > this.#slowestReader.ms);
      this.#snapshot = snapshot;
    }
    for (const one of this.#view.groups.flat()) one.reach(positions.get(nameOf2(one.input)) ?? -1);
  }
  /** Gives the results that are due, although no record has come to move the time. */
  closeWindows() {
    if (!this.task.hasClosers || !this.task.hasRoom) return;
    const toMs = Math.min(...this.#view.main.flatMap((one) => [one.floorMs(true), one.commonMs]));
    if (toMs >= this.task.closesAtMs(false)) this.task.advance(toMs);
  }
  /** Returns false if no record may be processed now. */
  processNext() {
    const next = this.#next();
    if (next === void 0) return false;
    if (next instanceof OrderedInput) this.#processInTurn(next);
    else this.#process(this.#filled(next));
    return true;
  }
  /** A sorter that waits for a writer must read on, because that writer's records may come later in the partition. */
  regulate() {
    for (const input of this.task.inputs) {
      const own = this.#view.groups.flat().find((one) => one.input === input);
      if (this.#waitingIn(input) <= MAX_WAITING_RECORDS || own?.sorter !== void 0 && !own.isSorted) {
        if (this.#paused.delete(input)) this.#consumer.resume([input]);
      } else if (!this.#paused.has(input)) {
        this.#paused.add(input);
        this.#consumer.pause([input]);
      }
    }
  }
  /** `positions` are the consumer's, by partition. They also pass the markers of transactions. */
  offsets(positions, more = []) {
    const dueMs = Math.min(this.task.closesAtMs(true), this.task.deferredTurnMs);
    return this.task.inputs.flatMap((input) => {
      const position = input.first?.offset ?? positions.get(nameOf2(input));
      if (position === void 0) return [];
      const { offset, marks } = this.#sorters.get(input)?.toCommit(position) ?? {
        offset: Math.max(position, input.startOffset),
        marks: []
      };
      const lowMs = this.#view.groups.flat().find((one) => one.input === input)?.lowMs ?? -1;
      const captured2 = this.captured.find(({ topic }) => topic === input.topic);
      const needed = [
        ...captured2?.marksAt(offset, input.first, this.#consumer.lag(input)) ?? [],
        ...marks,
        ...more,
        ...this.#waitingRows.get(input)?.marksAt(offset) ?? [],
        ...input.source.recall ? [[recallMark(input.topic), position]] : [],
        [LOW, lowMs],
        [TURN, this.needsWatermarks ? this.#latestTurnMs : -1],
        [DUE, dueMs < Infinity ? dueMs : -1]
      ];
      const history = this.#historyMarks.get(input.topic)?.(offset, input.hasProcessed) ?? [];
      const full = this.task.metadataOf(input, [...needed, ...history]);
      const fits = full.length <= MAX_METADATA_CHARS;
      if (!fits) this.#history.reportNoRoom(input.topic);
      const metadata = fits ? full : this.task.metadataOf(input, needed);
      return { topic: input.topic, partition: input.partition, offset, metadata };
    });
  }
  close(warn) {
    this.task.close(warn);
    for (const sorter of this.#sorters.values()) sorter.close();
  }
  #waitingIn(input) {
    return input.length + (this.#sorters.get(input)?.length ?? 0);
  }
  #backlog() {
    return this.task.inputs.reduce(
      (sum2, input) => sum2 + this.#waitingIn(input),
      Number(this.task.hasDeferred)
    );
  }
  #consumerLag() {
    return this.task.inputs.reduce((sum2, input) => sum2 + (this.#consumer.lag(input) ?? Infinity), 0);
  }
  #next() {
    if (!this.task.hasRoom) return void 0;
    const slowReader = this.#strides.length > MAX_STRIDES ? this.#slowestReader : void 0;
    const { next, holder, wait, awaitsLoad } = chooseNext(this.#view, this.#tableWait, slowReader);
    this.#holder = holder;
    this.#tableWait = wait;
    this.awaitsLoad = awaitsLoad ?? this.awaitsLoad;
    if (next === void 0 && holder !== void 0)
      this.#held ??= {
        sinceMs: performance.now(),
        turnMs: Math.max(
          ...this.#view.groups.flat().map(({ sorter, input, first }) => sorter?.lastFirstMs ?? (first ? input.lowMs : -1))
        )
      };
    return next;
  }
  /** Gives the first record of a stream the waiting rows without which it would find no partner. */
  #bringRowsForward({ first, rank, turnMs }) {
    for (const { input, sorter } of this.#tables) {
      const rows = this.#waitingRows.get(input);
      if (rows === void 0) continue;
      while (!rows.isEmpty) {
        const raw = rows.find(first, rank, sorter?.oldestOffset ?? input.first?.offset ?? Infinity);
        if (raw === void 0 || !this.task.lacksRow(input, raw)) break;
        const row = decoded(input.source, raw, () => {
        }, input);
        if (row === void 0 || row.value !== null && row.timestamp < rows.sinceMs) break;
        rows.markDone(raw.offset);
        this.task.processEarly(input, raw, row, turnMs);
      }
    }
  }
  #process(input) {
    const rows = this.#waitingRows.get(input);
    this.task.process(
      input,
      rows !== void 0 && input.head() !== void 0 && rows.remove(input.first.offset)
    );
  }
  #processInTurn(next) {
    const { input, turnMs, movesTime, isTable } = next;
    if (turnMs >= (this.#held?.turnMs ?? Infinity)) this.#held = void 0;
    if (!isTable) this.awaitsLoad = void 0;
    if (isTable && this.#tableWait && this.task.lacksRow(input, next.first))
      this.#tableWait = { ...this.#tableWait, grownMs: performance.now() };
    if (!input.order.isFirst && !input.order.isLoop) this.#bringRowsForward(next);
    const clocks = movesTime || !this.task.hasClosers ? [] : this.#view.main.filter((one) => one.movesTime);
    if (clocks.length > 0) this.task.advance(Math.min(turnMs, ...clocks.map((one) => one.floorMs(false))));
    const { first } = this.#filled(input);
    if (turnMs >= 0 && !input.order.isLoop) {
      if (turnMs < this.#latestTurnMs) this.straggler = first;
      else this.#latestTurnMs = turnMs;
    }
    this.#process(input);
    if (++this.#processed % STRIDE_RECORDS === 0 && this.#slowestReader !== void 0 && this.#view.groups.length === 1)
      this.#strides.push(turnMs);
  }
  #filled(input) {
    if (input.length === 0) input.add(this.#sorters.get(input).take());
    return input;
  }
};

// streams/runtime/table-inputs.ts
var import_api13 = require("./client.js");

// streams/runtime/captured-input.ts
var [CURRENT, PARTITIONS] = ["@current", "@partitions"];
var MINUTE_MS = 6e4;
var CapturedInput = class {
  topic;
  partition;
  /** The partition's first offset when the table began, or since then by retention. */
  firstOffset;
  #context;
  #tombstonesMs;
  #partitions;
  #startedMs = Date.now();
  #nextOffset;
  /** It has received all tombstones that were written before this time, or has never seen their rows. */
  #currentMs;
  /** The value of `#currentMs` that is committed with the offset. */
  #markedMs;
  constructor(context, start2, firstOffset, tombstonesMs) {
    const marks = new Map(decodeMetadata(start2.metadata ?? "")?.marks);
    this.topic = start2.topic;
    this.partition = start2.partition;
    this.firstOffset = marks.get(CAPTURED_FROM) ?? firstOffset;
    this.#context = context;
    this.#tombstonesMs = tombstonesMs;
    this.#partitions = marks.get(PARTITIONS) ?? context.topics.countOf(start2.topic);
    this.#nextOffset = start2.offset;
    this.#currentMs = this.#markedMs = marks.get(CURRENT) ?? this.#startedMs;
  }
  receive({ offset, timestamp }) {
    this.#skipTo(offset);
    this.#nextOffset = offset + 1;
    this.#currentMs = Math.max(this.#currentMs, Math.min(timestamp, Date.now()));
  }
  /** `waiting` is the first record that is not processed. Throws if this offset must not be committed. */
  marksAt(offset, waiting, lag) {
    const { topics } = this.#context;
    if (topics.countOf(this.topic) !== this.#partitions)
      throw new StreamsError(
        `Topic ${this.topic} has gained partitions, so the changes of a row may no longer be in order. ${this.#confirmAdvice("the application had read all changes before that")}${refillAdvice(tableOfTopic(this.topic))} ${topics.resetAdvice}`
      );
    this.#skipTo(offset);
    if (waiting === void 0 && lag === 0) this.#currentMs = Date.now();
    const currentMs = Math.min(this.#currentMs, waiting?.timestamp ?? Infinity);
    if (currentMs > this.#markedMs + Math.max(1e3, Math.min(MINUTE_MS, this.#tombstonesMs / 10)))
      this.#markedMs = currentMs;
    return [
      [CAPTURED_FROM, this.firstOffset],
      [CURRENT, this.#markedMs],
      [PARTITIONS, this.#partitions]
    ];
  }
  /** It names only the partitions that the table knows, because new ones have no offset to keep. */
  #confirmAdvice(condition) {
    const partitions = Array.from({ length: this.#partitions }, (_, partition) => partition);
    return this.#context.topics.confirmAdvice(condition, `${this.topic}:${partitions.join()}`);
  }
  /** A skipped offset may have been a tombstone. That does no harm before the table's first record. */
  #skipTo(offset) {
    if (offset <= this.#nextOffset) return;
    const behindMs = Date.now() - this.#currentMs;
    const limitMs = Math.max(this.#tombstonesMs, this.#currentMs < this.#startedMs ? 0 : MINUTE_MS);
    if (behindMs > limitMs && this.#nextOffset > this.firstOffset) {
      throw new StreamsError(
        `The table of topic ${this.topic} may have missed deletes in partition ${this.partition}. It has been behind since ${timeText(this.#currentMs)}, and compaction keeps tombstones only for the topic's delete.retention.ms of ${this.#tombstonesMs}. Transactions leave such gaps too. ${this.#confirmAdvice("no row was deleted since then")}${this.#context.topics.resetAdvice}`
      );
    }
    this.#nextOffset = offset;
  }
};

// client/admin/cleanup.ts
function cleanupIn(entries) {
  const valueOf2 = (key) => entries.find(({ name }) => name === key)?.value ?? "";
  const policy = valueOf2("cleanup.policy");
  const [isCompacted, deletes] = [policy.includes("compact"), policy.includes("delete")];
  return {
    isCompacted,
    deletes,
    hasRetention: deletes && ["retention.ms", "retention.bytes"].some((key) => Number(valueOf2(key)) >= 0),
    deleteRetentionMs: isCompacted ? Number(valueOf2("delete.retention.ms")) : Infinity
  };
}

// streams/runtime/cleanup.ts
var import_api11 = require("./client.js");
async function cleanupOf(cluster, topic) {
  const { error, entries } = (await (0, import_api11.describeConfigs)(cluster, [{ type: "topic", name: topic }]))[0];
  if (error?.error === "TOPIC_AUTHORIZATION_FAILED") return void 0;
  if (error !== void 0) throw error;
  return cleanupIn(entries);
}

// streams/runtime/table-backlog.ts
var import_api12 = require("./client.js");
var MIN_BEHIND_MS = 6e5;
var TableBacklog = class {
  #context;
  #topic;
  #warn;
  #isJoined;
  /** A new table needs no old tombstones, and a captured table has a stricter check. */
  #needsDeletes;
  #startedMs = Date.now();
  #nextOffset;
  #timeMs;
  /** Only the first gap counts, because it is the oldest. */
  isChecked;
  constructor(context, start2, isJoined, warn) {
    this.#context = context;
    this.#topic = start2.topic;
    this.#warn = warn;
    this.#nextOffset = start2.offset;
    this.#timeMs = decodeMetadata(start2.metadata ?? "")?.timeMs ?? -1;
    this.#isJoined = isJoined;
    this.#needsDeletes = this.#timeMs >= 0 && context.topics.tables.get(start2.topic) === "plain";
    this.isChecked = !isJoined && !this.#needsDeletes;
  }
  receive({ offset, timestamp }) {
    this.isChecked ||= Math.max(timestamp, this.#timeMs + MIN_BEHIND_MS) > this.#startedMs;
    if (this.isChecked) return;
    if (offset > this.#nextOffset) {
      this.isChecked = true;
      this.#reportGap(this.#startedMs - this.#timeMs).catch(() => {
      });
    }
    this.#nextOffset = offset + 1;
    this.#timeMs = Math.max(this.#timeMs, timestamp);
  }
  async #reportGap(behindMs) {
    const { cluster, topics } = this.#context;
    const { entries } = (await (0, import_api12.describeConfigs)(cluster, [{ type: "topic", name: this.#topic }]))[0];
    const { isCompacted, deleteRetentionMs } = cleanupIn(entries);
    const lagMs = Number(entries.find(({ name }) => name === "min.compaction.lag.ms")?.value ?? 0);
    if (!isCompacted || behindMs <= lagMs) return;
    if (this.#isJoined)
      this.#warn(
        `Compaction may have removed earlier versions of rows from topic ${this.#topic}. Stream records from before this start may then join an outdated row, or none. To keep the versions, set the topic's min.compaction.lag.ms above the age of the oldest records that you process.`
      );
    if (this.#needsDeletes && behindMs > deleteRetentionMs)
      this.#warn(
        `The table of topic ${this.#topic} may have missed deletes, because it is behind by more than the topic's delete.retention.ms of ${deleteRetentionMs}. If no row was deleted meanwhile, no action is needed. Otherwise write the tombstones again, or reset. ${topics.resetAdvice}`
      );
  }
};

// streams/runtime/table-inputs.ts
var TableInputs = class {
  #context;
  #warned = /* @__PURE__ */ new Set();
  constructor(context) {
    this.#context = context;
  }
  /** Checks the offsets at which a task starts, and returns its captured inputs. */
  async open(all) {
    const { cluster, topics, settings } = this.#context;
    const inputs = [];
    for (const start2 of all) {
      const { topic, offset, metadata = "" } = start2;
      const kind = topics.tables.get(topic);
      const continues = topics.keepsState && start2.metadata !== void 0;
      const beginsLate = offset > 0 && decodeMetadata(metadata) === void 0 && !continues;
      if (kind !== "captured" && !(kind === "plain" && beginsLate)) continue;
      const [first] = await this.#firstOffsets([start2]);
      const cleanup = await cleanupOf(cluster, topic);
      if (beginsLate && first > 0 && cleanup?.hasRetention !== false) this.#lacksBeginning(start2, cleanup);
      if (kind === "plain") continue;
      if (beginsLate && first > 0 && cleanup?.hasRetention === false)
        this.#warn(
          `The table of topic ${topic} is built without the topic's deleted records. That is right after a snapshot. If you have only turned retention off, it lacks rows until the connector takes one.`
        );
      if (beginsLate && offset > first)
        this.#warn(
          `The table of topic ${topic} does not start at the topic's first record, so it may lack rows until the connector takes a snapshot.`
        );
      if (cleanup === void 0)
        settings.warnUntilAccepted(
          `The application may not read the settings of topic ${topic}, so it cannot tell whether its table has missed deletes. Allow that: kafka-acls --bootstrap-server ${settings.cluster.bootstrap[0]} --add --allow-principal User:NAME --operation DescribeConfigs --topic ${topic}`
        );
      const input = new CapturedInput(this.#context, start2, first, cleanup?.deleteRetentionMs ?? Infinity);
      await this.#follow(input, first);
      if (offset < first) throw await this.lossIn(topic);
      inputs.push(input);
    }
    return inputs;
  }
  /** By topic. */
  backlogsOf({ inputs }, starts) {
    return new Map(
      starts.map((start2) => {
        const isJoined = inputs.some(
          ({ topic, order, isRepartition }) => topic === start2.topic && order?.isFirst && !isRepartition
        );
        return [start2.topic, new TableBacklog(this.#context, start2, isJoined, (text2) => this.#warn(text2))];
      })
    );
  }
  async check(inputs) {
    if (inputs.length === 0) return;
    for (const [index, first] of (await this.#firstOffsets(inputs)).entries())
      await this.#follow(inputs[index], first);
  }
  /** The failure for a captured topic that no longer has the application's offset. */
  async lossIn(topic) {
    const { cluster, topics } = this.#context;
    if ((await cleanupOf(cluster, topic))?.hasRetention === false) return this.#emptied(topic);
    return new StreamsError(
      `Topic ${topic} has lost changes that the application had not read, so its table may be outdated. ${this.#fix(topic)}
${topics.confirmAdvice("none of the lost changes was a delete", topic)}${topics.resetAdvice}`
    );
  }
  /** Retention takes only records that the store has. But the rows of an emptied topic get no deletes. */
  async #follow(input, first) {
    if (first <= input.firstOffset) return;
    const { cluster, topics } = this.#context;
    const cleanup = await cleanupOf(cluster, input.topic);
    if (cleanup?.hasRetention === false) throw this.#emptied(input.topic);
    if (cleanup === void 0)
      this.#warn(
        `Topic ${input.topic} has lost its first records. After retention, no action is needed. If it was emptied, its table still has the former rows. ${topics.resetAdvice}`
      );
    input.firstOffset = first;
  }
  #emptied(topic) {
    const { topics } = this.#context;
    return new StreamsError(
      `Topic ${topic} was emptied, or has lost its first records. Its table still has the former rows. ${topics.confirmAdvice("the application had read those records, and no row is gone without a delete", topic)}Otherwise let the connector take a snapshot, unless it has just done so, and reset. ${topics.resetAdvice}`
    );
  }
  /** Only warns for a plain table, which may expire rows by retention, and for offsets that an operator has set with a tool. */
  #lacksBeginning({ topic, metadata }, cleanup) {
    const { topics } = this.#context;
    const problem = `Topic ${topic} has lost its beginning, so its table lacks the rows that have not been written since.`;
    if (topics.tables.get(topic) === "plain" || metadata !== void 0 || cleanup === void 0)
      return this.#warn(
        `${problem} If it needs them, turn the topic's retention off, and write the rows again.`
      );
    throw new StreamsError(
      `${problem} ${this.#fix(topic)} Then start again.
${topics.confirmAdvice("the table does not need these rows", topic, "--to-earliest")}`.trimEnd()
    );
  }
  #fix(topic) {
    return snapshotAdvice(this.#context.settings.cluster.bootstrap[0], topic);
  }
  async #firstOffsets(partitions) {
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp: import_api13.EARLIEST }));
    return (await (0, import_api13.listOffsets)(this.#context.cluster, queries)).map((found) => {
      if (found.error !== void 0) throw found.error;
      return found.offset;
    });
  }
  #warn(message) {
    if (!this.#warned.has(message)) this.#context.settings.warn(message);
    this.#warned.add(message);
  }
};

// streams/runtime/task-set.ts
var RECORD_OVERHEAD_BYTES = 512;
var DAY_MS4 = 864e5;
var callersTransaction = new import_node_async_hooks.AsyncLocalStorage();
var TaskSet = class {
  running = [];
  tableInputs;
  #context;
  #consumer;
  #alarm;
  #host;
  #restorer;
  #room;
  #plans;
  #replicas = /* @__PURE__ */ new Map();
  #globalFeeds = /* @__PURE__ */ new Map();
  #transaction = /* @__PURE__ */ Symbol();
  #isChecking = false;
  constructor(context, consumer, writer, alarm) {
    const { settings, topology, topics, folder, memory, badRecords } = context;
    const { applicationId, holdsUpdates } = settings;
    this.tableInputs = new TableInputs(context);
    this.#context = context;
    this.#consumer = consumer;
    this.#alarm = alarm;
    this.#plans = new Map(
      topology.subtopologies.flatMap(
        (plan) => sourcesOf(plan).map((topic) => [topicName(applicationId, topic), plan])
      )
    );
    this.#room = new SpoolRoom(folder.fileOf("waiting"), settings.memoryBytes);
    this.#host = {
      applicationId,
      holdsUpdates,
      keepsOrder: settings.maxIdleMs >= 0,
      closesQuiet: settings.quietMs !== void 0,
      maxAheadMs: settings.maxAheadMs,
      badRecords,
      warn: settings.warnUntilAccepted,
      refuse: (message, subject) => settings.refuseUntilAccepted(`${message} ${topics.resetAdvice}`, subject),
      placements: /* @__PURE__ */ new Map(),
      maxRecordBytes: writer.producer.settings.maxRequestBytes - RECORD_OVERHEAD_BYTES,
      globals: new TaskState(
        folder.fileOf("global"),
        "the global tables",
        topology.globalTables.map(({ store }) => store),
        memory
      ),
      nowMs: () => Date.now(),
      partitionCount: (topic) => topics.countOf(topic),
      leaderEpoch: (topic, partition) => context.cluster.topic(topic)?.partitions[partition]?.leaderEpoch,
      write: writer.write,
      wake: alarm.wake
    };
    this.#restorer = new Restorer(context, alarm);
  }
  /** The global tables, once they have reached the end that their topics had at the start. No task runs without them. */
  get globals() {
    for (const { isRestored } of this.#globalFeeds.values()) if (!isRestored) return void 0;
    return this.#host.globals;
  }
  get isRestoring() {
    return this.globals === void 0 || [...this.#replicas.values()].some(({ duty }) => duty && !duty.running);
  }
  /** Whether the caller is a part of the open transaction. If that is aborted, so are the results of what the caller has read. */
  get isInTransaction() {
    return callersTransaction.getStore() === this.#transaction;
  }
  /** Whether the stores keep so many replaced rows for queries that a commit is due. */
  get isFull() {
    return sum(Array.from(this.#replicas.values(), ({ state }) => state.keptBytes)) > COMMIT_AT_BYTES;
  }
  inTransaction(work) {
    return callersTransaction.run(this.#transaction, work);
  }
  /** Kafka has committed every update, so queries may see them. */
  markCommitted() {
    if (!this.#context.settings.isExactlyOnce) return;
    this.#transaction = /* @__PURE__ */ Symbol();
    for (const { state } of this.#replicas.values()) state.markCommitted();
    for (const running of this.running) running.noteCommit();
  }
  /** The stores of a running task. */
  stateOf(id) {
    const replica = this.#replicas.get(id);
    return replica?.duty?.running && replica.state;
  }
  receiverOf(partition) {
    const { running, backlogs } = this.#replicas.get(this.#taskOf(partition)).duty;
    const receive = running.receiverOf(partition.topic);
    const backlog = backlogs.get(partition.topic);
    if (backlog.isChecked) return receive;
    return (record) => {
      backlog.receive(record);
      receive(record);
    };
  }
  /** For each changelog of windows, the timestamp before which its records belong to expired rows. */
  expired() {
    const { extraRetentionMs } = this.#context.settings;
    return [...this.#replicas.values()].flatMap(
      ({ duty, feeds }) => (duty?.running ? feeds : []).map(({ topic, partition, store }) => ({
        topic,
        partition,
        timestamp: Math.min(store.expiredBeforeMs - duty.running.task.leadMs, Date.now()) - extraRetentionMs
      }))
    ).filter(({ timestamp }) => timestamp > 0);
  }
  status() {
    const owned = new Set(this.#consumer.assignment().map(nameOf2));
    return Array.from(this.#replicas.values(), ({ id, duty, feeds }) => {
      const isLost = duty?.partitions.some((partition) => !owned.has(nameOf2(partition)));
      const lag = isLost ? Infinity : duty?.running?.lag ?? sum(feeds.map((feed) => feed.lag));
      const waitsFor = duty?.running?.delay;
      return {
        id,
        state: duty ? duty.running ? "running" : "restoring" : "standby",
        lag: lag < Infinity ? lag : void 0,
        ...waitsFor && { waitsFor }
      };
    });
  }
  copies() {
    const copyOf2 = ({ duty, feeds }) => ({
      offset: sum(feeds.map(({ offset }) => offset)),
      isWarm: duty?.running !== void 0 || sum(feeds.map(({ lag }) => lag)) <= this.#context.settings.acceptableLag
    });
    return Object.fromEntries(Array.from(this.#replicas, ([id, replica]) => [id, copyOf2(replica)]));
  }
  /** Follows the partitions of global tables that it does not follow yet. */
  followGlobals() {
    const { topology, topics } = this.#context;
    const feeds = topology.globalTables.flatMap(({ source, store }) => {
      const [topic, rows] = [source.topics[0].name, this.#host.globals.store(store.name)];
      return Array.from(
        { length: topics.countOf(topic) },
        (_, partition) => new Feed(rows, topic, partition, source)
      );
    }).filter((feed) => !this.#globalFeeds.has(nameOf2(feed)));
    if (feeds.length === 0) return;
    for (const feed of feeds) this.#globalFeeds.set(nameOf2(feed), feed);
    this.#restorer.follow(feeds);
    this.#restorer.aim(feeds).then(this.#alarm.wake, this.#alarm.fail);
  }
  /** Looks in the background whether the topic of a captured table was emptied. */
  checkCaptured() {
    if (this.#isChecking) return;
    this.#isChecking = true;
    void this.tableInputs.check(this.running.flatMap(({ captured: captured2 }) => captured2)).catch((error) => passes(error) || this.#alarm.fail(error)).finally(() => this.#isChecking = false);
  }
  /** Makes standbys of the tasks with these partitions. Commit first. */
  stop(partitions) {
    for (const replica of partitions.flatMap(
      (partition) => this.#replicas.get(this.#taskOf(partition)) ?? []
    )) {
      const { running } = replica.duty ?? {};
      replica.duty = void 0;
      if (running === void 0) continue;
      this.#consumer.pause(running.task.inputs);
      this.running = this.running.filter((other) => other !== running);
      running.close(this.#context.settings.warn);
      for (const { table } of replica.state.stores) table.position.currentAtMs = Date.now();
      this.#restorer.follow(replica.feeds);
    }
  }
  /** Restores a task for each partition of the consumer, keeps `others` as standbys, and closes the rest. */
  arrange(others) {
    const owned = Map.groupBy(this.#consumer.assignment(), (partition) => this.#taskOf(partition));
    const wanted = /* @__PURE__ */ new Set([...owned.keys(), ...others]);
    for (const { id, feeds, state } of this.#replicas.values()) {
      if (wanted.has(id)) continue;
      this.#restorer.unfollow(feeds);
      state.checkpoint();
      state.close();
      this.#replicas.delete(id);
    }
    const replicas = [...wanted].map((id) => this.#replicas.get(id) ?? this.#open(id));
    const fresh = replicas.filter(({ id, duty }) => duty === void 0 && owned.has(id));
    const duties = fresh.map((replica) => replica.duty = { partitions: owned.get(replica.id) });
    this.#findStarts(
      duties,
      fresh.flatMap(({ feeds }) => feeds)
    ).then(this.#alarm.wake, this.#alarm.fail);
  }
  startRestored() {
    for (const { plan, partition, state, feeds, duty } of this.#replicas.values()) {
      if (duty?.starts === void 0 || duty.running || !feeds.every(({ isRestored }) => isRestored) || !this.globals)
        continue;
      this.#restorer.unfollow(feeds);
      for (const feed of feeds) this.#context.topics.checkWhole(feed, duty.starts);
      state.checkpoint();
      if (this.#context.settings.isExactlyOnce) state.markCommitted();
      for (const start2 of [...duty.starts, ...duty.recalls]) this.#consumer.seek(start2, start2.offset);
      const committed = new Map(duty.starts.map(({ topic, metadata = "" }) => [topic, metadata]));
      const task = new Task(plan, partition, committed, state, this.#host);
      duty.backlogs = this.tableInputs.backlogsOf(task, duty.starts);
      this.running.push(
        duty.running = new RunningTask(
          task,
          this.#consumer,
          this.#context.settings.maxIdleMs,
          this.#room,
          duty.starts,
          this.#context.topics.history,
          duty.captured
        )
      );
    }
  }
  /** Call it only while Kafka has committed every update. */
  checkpoint() {
    this.#host.globals.checkpoint();
    for (const { state, duty } of this.#replicas.values()) {
      if (duty?.running) for (const { table } of state.stores) table.position.currentAtMs = Date.now();
      else for (const store of state.stores) this.#expireOld(store);
      state.checkpoint();
    }
  }
  /** A standby has no clock. It keeps as much as the changelog does. */
  #expireOld(store) {
    const { retentionMs } = store.table.plan;
    if (retentionMs !== void 0)
      store.expire(store.latestMs() - retentionMs - Math.max(DAY_MS4, this.#context.settings.extraRetentionMs));
  }
  /** The files go back to their last checkpoints. */
  close() {
    this.#restorer.close();
    for (const { task } of this.running.splice(0)) task.close(this.#context.settings.warn);
    for (const { state } of this.#replicas.values()) state.close();
    this.#replicas.clear();
    this.#host.globals.close();
    this.#room.close();
  }
  #taskOf({ topic, partition }) {
    return `${this.#plans.get(topic)?.id}_${partition}`;
  }
  #open(id) {
    const { topology, folder, memory, settings } = this.#context;
    const [planId, partition] = id.split("_").map(Number);
    const plan = topology.subtopologies.find((one) => one.id === planId);
    const state = new TaskState(folder.fileOf(id), `task ${id}`, plan.stores, memory);
    const feeds = state.stores.map(
      (store) => new Feed(store, changelogName(settings.applicationId, store.table.plan), partition)
    );
    const replica = { id, plan, partition, state, feeds };
    this.#replicas.set(id, replica);
    this.#restorer.follow(feeds);
    return replica;
  }
  /** The offsets come first. Their call waits for a commit of the former owner, so the changelogs' ends include that commit. */
  async #findStarts(duties, feeds) {
    const partitions = duties.flatMap((duty) => duty.partitions);
    const asked = this.#consumer.committed(partitions);
    const [committed] = await Promise.all([asked, this.#restorer.aim(feeds, asked)]);
    const starts = new Map(committed.map((one) => [nameOf2(one), one]));
    const firsts = await this.#firstOffsets(partitions.filter((one) => !starts.has(nameOf2(one))));
    for (const first of firsts) starts.set(nameOf2(first), first);
    const startsOf = (duty) => duty.partitions.map((one) => starts.get(nameOf2(one)));
    const captured2 = await Promise.all(duties.map((duty) => this.tableInputs.open(startsOf(duty))));
    const recalls = await Promise.all(duties.map((duty) => this.#recallsOf(startsOf(duty))));
    for (const [index, duty] of duties.entries()) {
      duty.recalls = recalls[index];
      duty.captured = captured2[index];
      duty.starts = startsOf(duty);
    }
  }
  /** Where the records begin that release 0.6 has processed, as far as the topics still have them. */
  async #recallsOf(starts) {
    const recalls = [];
    for (const { topic, partition, offset, metadata = "" } of starts) {
      const from = recallStart(topic, metadata) ?? offset;
      const { nodes } = this.#plans.get(topic);
      const isWanted = nodes.some(
        (node) => node.kind === "source" && node.recall && node.topics.some(({ name }) => name === topic)
      );
      if (from >= offset || !isWanted) continue;
      const [first] = await this.#firstOffsets([{ topic, partition }], "earliest");
      if (first.offset < offset) recalls.push({ topic, partition, offset: Math.max(from, first.offset) });
    }
    return recalls;
  }
  /** Where partitions without a committed offset begin. */
  async #firstOffsets(partitions, reset = this.#consumer.settings.autoOffsetReset) {
    if (partitions.length === 0) return [];
    const { cluster, topics } = this.#context;
    const chosen = typeof reset === "object" ? Math.max(0, Date.now() - reset.agoMs) : reset === "latest" ? import_api14.LATEST : import_api14.EARLIEST;
    const queries = partitions.map((one) => ({
      ...one,
      timestamp: topics.repartitions.includes(one.topic) ? import_api14.EARLIEST : chosen
    }));
    const found = (await (0, import_api14.listOffsets)(cluster, queries, this.#consumer.settings)).map((one) => {
      if (one.error !== void 0) throw one.error;
      return { topic: one.topic, partition: one.partition, offset: one.offset };
    });
    return [
      ...found.filter(({ offset }) => offset >= 0),
      ...await this.#firstOffsets(
        found.filter(({ offset }) => offset < 0),
        "latest"
      )
    ];
  }
};
function sum(numbers) {
  return numbers.reduce((a, b) => a + b, 0);
}

// streams/runtime/writer.ts
var import_node_buffer10 = __toESM(require_node_buffer(), 1);
var import_api15 = require("./client.js");
var MAX_KEPT_BYTES = 16 * 1024 * 1024;
var RECORD_BYTES2 = 200;
function transactionalIdOf(applicationId, processId) {
  return `${applicationId}-${processId}`;
}
var Writer = class {
  /** Whether there are records since the last commit. */
  hasWritten = false;
  hasRoom = true;
  producer;
  #context;
  /**
   * The records that wait for the commit. Without transactions, the commit writes them in a safe order. With `mapAsync`, no
   * transaction may be open while calls run, because one record can start any number of calls.
   */
  #kept;
  #keptBytes = 0;
  #failure;
  constructor(context) {
    const { applicationId, isExactlyOnce, producer } = context.settings;
    const hasAsync = context.topology.subtopologies.some(
      ({ nodes }) => nodes.some(({ kind }) => kind === "async")
    );
    this.#context = context;
    this.#kept = (isExactlyOnce ? hasAsync : context.topics.changelogs.size > 0) ? [] : void 0;
    this.producer = new import_api15.Producer(context.cluster, {
      ...producer,
      ...isExactlyOnce && { transactionalId: transactionalIdOf(applicationId, context.processId) },
      onFailure: (error, record) => this.#fail(error, record)
    });
  }
  get isFull() {
    return this.#keptBytes > MAX_KEPT_BYTES;
  }
  /** The first call also settles the transaction of the writer before this one. */
  async begin() {
    if (this.#context.settings.isExactlyOnce) await this.producer.begin();
  }
  write = (record, callback) => {
    this.hasWritten = true;
    if (this.#kept === void 0) return this.#send(record, callback);
    const [key, value] = [record.key, record.value].map(
      (part) => ArrayBuffer.isView(part) ? import_node_buffer10.Buffer.from(part) : part
    );
    this.#kept.push([{ ...record, key, value: value ?? null }, callback]);
    this.#keptBytes += RECORD_BYTES2 + (key?.length ?? 0) + (value?.length ?? 0);
  };
  async room() {
    await this.#checked(this.producer.room());
    this.hasRoom = true;
  }
  /**
   * `offsets` must not be empty. Only offsets let the group refuse a member that it has replaced. `former` are the offsets that the
   * group has now.
   */
  async commit(offsets, consumer, former = []) {
    const { settings, topics } = this.#context;
    const { producer } = this;
    const kept = this.#kept?.splice(0) ?? [];
    this.#keptBytes = 0;
    if (settings.isExactlyOnce) await this.#sendAll(kept);
    else
      for (const entries of inSafeOrder(kept, [...topics.changelogs.keys()])) {
        await consumer.commit(former);
        await this.#sendAll(entries);
        await this.#checked(producer.flush());
      }
    const sent = settings.isExactlyOnce ? producer.sendOffsets(offsets, consumer) : Promise.resolve();
    await this.#checked(Promise.all([producer.flush(), sent.then(() => topics.check())]));
    await (settings.isExactlyOnce ? producer.commit() : consumer.commit(offsets));
    this.hasWritten = false;
    await this.begin();
  }
  async #sendAll(entries) {
    for (const entry of entries) {
      this.#send(...entry);
      if (!this.hasRoom) await this.room();
    }
  }
  #send(record, callback) {
    if (this.#failure !== void 0) return;
    try {
      if (!this.producer.write(record, callback && this.#watched(record, callback))) this.hasRoom = false;
    } catch (error) {
      if (!(error instanceof import_api15.KafkaError)) throw error;
      this.#failure = error;
    }
  }
  /** The failure of a record says more than the failure of its transaction. */
  async #checked(work) {
    await work.catch((error) => Promise.reject(this.#failure ?? error));
    if (this.#failure !== void 0) throw this.#failure;
  }
  #watched(record, callback) {
    return (error, delivery) => error === void 0 ? callback(error, delivery) : this.#fail(error, record);
  }
  #fail(error, { topic, partition }) {
    const where = partition === void 0 ? `topic ${topic}` : `topic ${topic}, partition ${partition},`;
    this.#failure ??= new import_api15.KafkaError(error.error, `A record for ${where} cannot be written: ${error.text}`);
  }
};
function inSafeOrder(entries, changelogs) {
  const byStore = Map.groupBy(entries, ([{ topic }]) => changelogs.includes(topic) ? topic : "");
  const ofStores = changelogs.toReversed().map(
    (topic) => [...Map.groupBy(byStore.get(topic) ?? [], ([{ partition }]) => partition).values()].flatMap((own) => {
      const latest = new Set(new Map(own.map(([record]) => [pack(record.key), record])).values());
      const records = own.map(([record]) => record).filter((record) => latest.has(record));
      return records.sort((a, b) => Number(a.value === null) - Number(b.value === null)).map((record, index) => [record, index === records.length - 1 ? own.at(-1)[1] : void 0]);
    })
  );
  return [byStore.get("") ?? [], ...ofStores].filter((stage) => stage.length > 0);
}

// streams/runtime/shift.ts
var TURN_MS = 10;
var MAX_WAIT_MS = 100;
var CHECKPOINT_MS = 5e3;
var MAX_STRIDE_RECORDS = 32;
var Shift = class {
  tasks;
  writer;
  /** Whether it has committed a record. */
  hasProgressed = false;
  /** The records whose effects queries see. */
  processed = 0;
  #context;
  #consumer;
  #watermarks;
  #bell = new AbortController();
  #failure;
  #committed = [];
  #hasProcessed = false;
  #uncommitted = 0;
  #commitAtMs = 0;
  #checkpointAtMs = performance.now() + CHECKPOINT_MS;
  #purgeAtMs;
  #turn = 0;
  /** A commit is due, and waits for the calls of `mapAsync`. */
  #isSettling = false;
  constructor(context, consumer) {
    this.#context = context;
    this.#consumer = consumer;
    this.#purgeAtMs = performance.now() + context.settings.purgeIntervalMs;
    this.#watermarks = new Watermarks(context, this.wake);
    this.writer = new Writer(context);
    this.tasks = new TaskSet(context, consumer, this.writer, this);
  }
  wake = () => this.#bell.abort(null);
  fail = (error) => {
    this.#failure ??= { error };
    this.wake();
  };
  /** Polls, processes for a while, and commits if that is due. */
  async step() {
    const records = await this.#consumer.poll({ timeoutMs: this.#waitMs(), signal: this.#bell.signal });
    this.#answerBell();
    const admitted = this.#context.schemas.admit(this.#consumer, records);
    this.#hand(admitted);
    this.#noteLags();
    if (admitted !== records) await this.#context.schemas.pause();
    const count = this.tasks.running.length;
    this.tasks.startRestored();
    if (this.tasks.running.length > count) await this.commit();
    this.#learn();
    const mayProcess = this.tasks.globals !== void 0 && !this.#isSettling;
    const processed = mayProcess ? this.tasks.inTransaction(() => this.#process()) : 0;
    this.#hasProcessed ||= processed > 0;
    if (this.#context.settings.isExactlyOnce) this.#uncommitted += processed;
    else this.processed += processed;
    for (const running of this.tasks.running) running.regulate();
    if (!this.writer.hasRoom) await this.writer.room();
    if (performance.now() >= this.#commitAtMs || this.writer.isFull || this.tasks.isFull) {
      this.#isSettling = !this.#trySettling();
      if (!this.#isSettling) await this.commit();
    }
    this.#noteLags();
  }
  async commit({ withFiles = false } = {}) {
    const { tasks, writer } = this;
    await this.#settle();
    this.#context.schemas.checkNoneMissed();
    this.#isSettling = false;
    if (writer.hasWritten && this.#offsets().flat().length === 0)
      await this.#consumer.position(tasks.running[0].task.inputs[0]);
    const ofTasks = this.#offsets();
    const offsets = ofTasks.flat();
    if (writer.hasWritten || offsets.length > 0 && JSON.stringify(offsets) !== JSON.stringify(this.#committed)) {
      const hasWork = writer.hasWritten || this.#hasProcessed;
      await writer.commit(
        offsets,
        this.#consumer,
        tasks.running.flatMap(({ committed }) => committed)
      );
      for (const [index, running] of tasks.running.entries()) running.committed = ofTasks[index];
      this.#committed = offsets;
      this.hasProgressed ||= hasWork;
    }
    tasks.markCommitted();
    this.processed += this.#uncommitted;
    this.#uncommitted = 0;
    this.#throwFailure();
    if (withFiles || performance.now() >= this.#checkpointAtMs) {
      tasks.checkpoint();
      this.#checkpointAtMs = performance.now() + CHECKPOINT_MS;
    }
    if (performance.now() >= this.#purgeAtMs) this.#purge(offsets);
    this.#commitAtMs = performance.now() + this.#context.settings.commitIntervalMs;
  }
  #waitMs() {
    const { running, globals } = this.tasks;
    if (globals === void 0 || this.#isSettling) return MAX_WAIT_MS;
    if (running.some(({ isReady, task }) => isReady || task.hasDeferred)) return 0;
    const dueMs = Math.min(...running.map(({ task }) => task.dueMs)) - Date.now();
    return Math.min(MAX_WAIT_MS, dueMs, Math.max(TURN_MS, this.#commitAtMs - performance.now()));
  }
  #hand(records) {
    let [last, receive] = [];
    for (const record of records) {
      if (last?.topic !== record.topic || last.partition !== record.partition)
        receive = this.tasks.receiverOf(last = record);
      receive(record);
    }
  }
  /** A poll moves the positions before the tasks get its records, and the application may ask for the lag in between. */
  #noteLags() {
    for (const running of this.tasks.running) running.noteLag();
  }
  #learn() {
    const tasks = this.tasks.running.filter(({ needsWatermarks }) => needsWatermarks);
    if (tasks.length === 0) return;
    this.#watermarks.refresh(() => tasks.some(({ awaitsWatermarks }) => awaitsWatermarks));
    const [snapshot, positions] = [this.#watermarks.current, this.#positions()];
    if (snapshot !== void 0) for (const running of tasks) running.learn(snapshot, positions);
  }
  /** Tasks take turns. The clock costs as much as a fast record, so the strides between two looks at it grow. */
  #process() {
    const { running } = this.tasks;
    const endMs = performance.now() + TURN_MS;
    for (const { task } of running) {
      task.takeResults();
      task.runDeferred();
      if (task.dueMs <= Date.now()) task.runWallClock();
    }
    for (const one of running) one.closeWindows();
    let processed = 0;
    for (let left = running.length; left > 0; left--) {
      const next = running[this.#turn = (this.#turn + 1) % running.length];
      for (let stride = 1; next.isReady; stride = Math.min(2 * stride, MAX_STRIDE_RECORDS)) {
        for (let count = 0; count < stride && next.processNext(); count++) {
          processed += 1;
          if (this.#context.memory.isFull) this.#makeRoom();
        }
        if (!this.writer.hasRoom || performance.now() > endMs) return processed;
      }
    }
    return processed;
  }
  #makeRoom() {
    for (const { task } of this.tasks.running) task.flush();
    this.#context.memory.shed();
  }
  /** Waits for the calls of `mapAsync`. A flush may cause further calls, and a result further updates. */
  async #settle() {
    for (; ; ) {
      this.#answerBell();
      if (this.#trySettling()) return;
      const { signal } = this.#bell;
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
    }
  }
  #trySettling() {
    this.tasks.inTransaction(() => {
      for (const { task } of this.tasks.running) {
        task.takeResults();
        task.flush();
      }
    });
    return this.tasks.running.every(({ task }) => task.isSettled);
  }
  #positions() {
    return new Map(this.#consumer.positions().map((position) => [nameOf2(position), position.offset]));
  }
  /** Returns the offsets of each running task. */
  #offsets() {
    const positions = this.#positions();
    const marks = this.#context.settings.formerMarks.map((name) => [name, 1]);
    return this.tasks.running.map((running) => running.offsets(positions, marks));
  }
  /** Repartition topics and the changelogs of windows have no retention, so only this call frees their space. */
  #purge(committed) {
    const { cluster, topics, settings } = this.#context;
    const read2 = committed.filter(({ topic }) => topics.repartitions.includes(topic));
    const expired = this.tasks.expired().filter(({ topic }) => topics.isPurged(topic));
    if (read2.length + expired.length === 0) return;
    this.#purgeAtMs = Infinity;
    void (0, import_api16.listOffsets)(cluster, expired).then(
      (found) => (0, import_api16.deleteRecords)(cluster, [
        ...read2,
        ...found.flatMap((one) => one.error === void 0 && one.offset > 0 ? one : [])
      ])
    ).catch(() => []).then((results) => {
      const refused = results.find(({ error }) => error?.retriable === false);
      if (refused)
        settings.warn(
          `Topic ${refused.topic} grows, because its processed records cannot be deleted: ${refused.error.message}`
        );
      this.#purgeAtMs = performance.now() + settings.purgeIntervalMs;
    });
  }
  #answerBell() {
    if (this.#bell.signal.aborted) this.#bell = new AbortController();
    this.#throwFailure();
  }
  #throwFailure() {
    if (this.#failure !== void 0) throw this.#failure.error;
  }
};

// streams/runtime/worker.ts
var CHORES_MS = 1e3;
var DELAY_WARNING_MS = 6e4;
var STRAGGLER_WARNING_MS = 6e5;
var MAX_BACKOFF_MS = 5e3;
var COURTESY = { timeoutMs: 3e3 };
var TAKE_OVER_MS = 6e4;
var Worker = class {
  /** All processes, by the latest rebalance. */
  peers = [];
  #context;
  #consumer;
  #idleFiles;
  #shift;
  #processedBefore = 0;
  #isSubscribed = false;
  #warmups = [];
  #choresAtMs = 0;
  #delayWarnedMs = -Infinity;
  #stragglerWarnedMs = -Infinity;
  #isChecking = false;
  #refusedSinceMs;
  /** `address` is where the process answers queries. */
  constructor(context, address) {
    const { cluster, settings, topology, processId } = context;
    this.#context = context;
    this.#idleFiles = new IdleFiles(context);
    const assignor = assignorOf(
      topology,
      settings,
      () => ({
        processId,
        address,
        host: import_node_os3.default.hostname(),
        copies: this.#idleFiles.beside(this.tasks?.copies() ?? {})
      }),
      (outcome) => this.#onOutcome(outcome)
    );
    this.#consumer = new import_api17.Consumer(cluster, {
      ...settings.consumer,
      groupId: settings.applicationId,
      assignors: [assignor]
    });
  }
  get tasks() {
    return this.#shift?.tasks;
  }
  get processed() {
    return this.#processedBefore + (this.#shift?.processed ?? 0);
  }
  get state() {
    if (performance.now() - this.#context.topics.heardAtMs > this.#consumer.settings.sessionTimeoutMs + CHORES_MS)
      return "disconnected";
    const { tasks } = this;
    if (tasks === void 0 || tasks.isRestoring) return "restoring";
    if (this.#context.topics.sources.length === 0) return "running";
    return this.#own?.active.every((id) => tasks.stateOf(id)) ? "running" : "joining";
  }
  get #own() {
    return this.peers.find(({ processId }) => processId === this.#context.processId);
  }
  /** Works until `stop`, and then commits and leaves the group. */
  async run(stop, afterStep) {
    const { folder, settings, topics, schemas } = this.#context;
    stop.addEventListener("abort", () => this.#shift?.wake());
    const checks = setInterval(() => this.#checkTopics(), CHORES_MS);
    try {
      await this.#buryPredecessor();
      for (let [failures, sinceMs] = [0, 0]; !stop.aborted; ) {
        const beganMs = performance.now();
        try {
          await this.#work(stop, afterStep);
        } catch (error) {
          if (this.#shift?.hasProgressed || performance.now() - beganMs > settings.giveUpMs) failures = 0;
          if (failures++ === 0) sinceMs = performance.now();
          const mayPass = passes(error) || schemas.hasMissed;
          if (stop.aborted || !mayPass || performance.now() - sinceMs >= settings.giveUpMs) throw error;
          settings.warn(
            `${reasonOf(explained(error, settings.applicationId))} The application continues from its last commit in Kafka.`
          );
          await this.#endShift();
          if (error instanceof DamagedStateError) deleteStateFile(error.file);
          await schemas.fetchMissed();
          await (0, import_promises3.setTimeout)(Math.min(MAX_BACKOFF_MS, 25 * 2 ** failures), void 0, { signal: stop }).catch(
            () => {
            }
          );
        }
      }
      folder.leaveNote({ changelogs: [...topics.changelogs.keys()] });
    } finally {
      clearInterval(checks);
      await this.#endShift();
      await this.#consumer.close(COURTESY);
    }
  }
  /** Ends the shift without a commit. */
  interrupt(error) {
    this.#shift?.fail(error);
  }
  async #work(stop, afterStep) {
    const shift = this.#shift = new Shift(this.#context, this.#consumer);
    shift.tasks.followGlobals();
    await shift.writer.begin();
    this.#arrange(shift);
    while (!stop.aborted) {
      if (!this.#isSubscribed && shift.tasks.globals !== void 0) this.#subscribe();
      try {
        await shift.step();
      } catch (error) {
        if (error instanceof import_api17.NoPositionError && this.#context.topics.tables.get(error.topic) === "captured")
          throw await shift.tasks.tableInputs.lossIn(error.topic);
        if (!this.#waitsForTakeOver(error)) throw error;
      }
      if (performance.now() >= this.#choresAtMs) this.#doChores(shift);
      afterStep();
    }
    await shift.commit({ withFiles: true });
    const shown2 = this.#consumer.committed(shift.tasks.running.flatMap(({ task }) => task.inputs));
    await Promise.race([shown2.catch(() => {
    }), (0, import_promises3.setTimeout)(COURTESY.timeoutMs, void 0, { ref: false })]);
    this.#reportStraggler(shift);
    if (this.peers.length === 1 && shift.tasks.running.some(({ isAheadOfOffsets }) => isAheadOfOffsets))
      this.#context.settings.warn(
        "Stopping. Some records still wait for their turn, and the next start takes them. Java would repeat the records after them. Before you change to Java, stop the producers of its input, and run it until its lag is 0."
      );
  }
  async #endShift() {
    const shift = this.#shift;
    this.#processedBefore = this.processed;
    this.#shift = void 0;
    this.#consumer.pause();
    shift?.tasks.close();
    await shift?.writer.producer.close(COURTESY).catch(() => {
    });
  }
  #subscribe() {
    const { topics, settings } = this.#context;
    this.#isSubscribed = true;
    if (topics.sources.length === 0) return;
    this.#consumer.subscribe(topics.sources, {
      onRevoked: (partitions) => this.#hand(partitions),
      onAssigned: (partitions) => {
        this.#consumer.pause(partitions);
        return this.#hand(partitions, (shift) => this.#arrange(shift));
      },
      onLost: () => {
        this.peers = [];
        const why = `Group ${settings.applicationId} has continued without this process. It was cut off, or blocked for longer than session.timeout.ms.`;
        this.interrupt(new import_api17.KafkaError("UNKNOWN_MEMBER_ID", why));
      }
    });
  }
  /** A task that loses or gains a partition commits and stops. The other tasks go on. */
  async #hand(partitions, then) {
    const shift = this.#shift;
    if (shift === void 0) return;
    try {
      await shift.commit();
      shift.tasks.stop(partitions);
      then?.(shift);
      shift.wake();
    } catch (error) {
      shift.fail(error);
    }
  }
  /** An active task is a standby until its former owner has given it up. */
  #arrange({ tasks }) {
    const { active = [], warmups = [], standbys = [] } = this.#own ?? {};
    tasks.arrange([...active, ...warmups, ...standbys]);
  }
  #onOutcome(outcome) {
    if ("refusal" in outcome) return this.interrupt(new StreamsError(outcome.refusal));
    const { folder, processId, topics } = this.#context;
    const stays = (peer) => outcome.peers.some((other) => other.processId === peer.processId);
    if (this.peers.find(stays)?.processId === processId) {
      for (const peer of this.peers) if (!stays(peer)) void this.#fence(peer.processId);
    }
    this.peers = outcome.peers;
    this.#warmups = this.#own?.warmups ?? [];
    folder.leaveNote({
      changelogs: [...topics.changelogs.keys()],
      processId,
      memberId: this.#consumer.groupMetadata().memberId
    });
    if (this.#own === void 0) this.#consumer.enforceRebalance();
  }
  #doChores(shift) {
    const copies = shift.tasks.copies();
    this.#choresAtMs = performance.now() + CHORES_MS;
    if (this.#warmups.some((id) => copies[id]?.isWarm)) {
      this.#warmups = [];
      this.#consumer.enforceRebalance();
    }
    if (this.state === "running") this.#idleFiles.sweep(copies);
    shift.tasks.followGlobals();
    shift.tasks.checkCaptured();
    this.#reportLoad(shift);
    this.#reportDelay(shift);
    this.#reportStraggler(shift);
  }
  #reportStraggler({ tasks }) {
    const place = tasks.running.find(({ straggler }) => straggler)?.straggler;
    if (place === void 0 || performance.now() < this.#stragglerWarnedMs + STRAGGLER_WARNING_MS) return;
    this.#stragglerWarnedMs = performance.now();
    for (const running of tasks.running) running.straggler = void 0;
    this.#context.settings.warn(
      `The record at ${placeText(place)} has come after its turn, because its input had been idle or far behind. It is processed, but a replay may give other results. To wait longer for idle inputs, raise max.task.idle.ms.`
    );
  }
  #reportLoad({ tasks }) {
    const wait = tasks.running.find(({ awaitsLoad }) => awaitsLoad)?.awaitsLoad;
    if (wait === void 0 || performance.now() < this.#delayWarnedMs + DELAY_WARNING_MS) return;
    this.#delayWarnedMs = performance.now();
    this.#context.settings.warn(
      `The record at ${placeText(wait.record)} has no row to join yet, and topic ${wait.table} keeps getting new keys with old times. This record and the ones after it wait until its row comes or that load ends. To join only the rows that have arrived, set max.task.idle.ms=0.`
    );
  }
  #reportDelay({ tasks }) {
    const { task, delay } = tasks.running.find((one) => (one.delay?.forMs ?? 0) > DELAY_WARNING_MS) ?? {};
    if (delay === void 0 || performance.now() < this.#delayWarnedMs + DELAY_WARNING_MS) return;
    this.#delayWarnedMs = performance.now();
    const where = delay.timeMs < 0 ? "has not begun" : `is at ${timeText(delay.timeMs)}`;
    this.#context.settings.warn(
      `A record of task ${task.id} has waited for ${Math.round(delay.forMs / 1e3)} s, because topic ${delay.topic}, partition ${delay.partition}, ${where}. Check the process that has this partition, and the timestamps and open transactions of its producer.`
    );
  }
  #checkTopics() {
    if (this.#isChecking) return;
    this.#isChecking = true;
    void this.#context.topics.check().catch((error) => passes(error) || this.interrupt(error)).finally(() => this.#isChecking = false);
  }
  #waitsForTakeOver(error) {
    if (!(error instanceof import_api17.KafkaError && error.error === "INCONSISTENT_GROUP_PROTOCOL")) return false;
    const { warn, applicationId, giveUpMs } = this.#context.settings;
    const limitMs = Math.min(TAKE_OVER_MS, giveUpMs);
    if (this.#refusedSinceMs === void 0)
      warn(`${reasonOf(explained(error, applicationId))} Waiting for up to ${limitMs / 1e3} s.`);
    return performance.now() - (this.#refusedSinceMs ??= performance.now()) < limitMs;
  }
  /** This process has the folder's lock, so the process that has left the note is dead. */
  async #buryPredecessor() {
    const { cluster, settings, folder } = this.#context;
    const { processId, memberId } = folder.formerNote;
    if (processId !== void 0) await this.#fence(processId);
    if (memberId && settings.consumer.groupInstanceId === void 0)
      await (0, import_api17.removeGroupMembers)(cluster, settings.applicationId, [{ memberId }], COURTESY).catch(() => {
      });
  }
  async #fence(processId) {
    const { cluster, settings } = this.#context;
    if (settings.isExactlyOnce)
      await (0, import_api17.fenceProducer)(cluster, transactionalIdOf(settings.applicationId, processId), COURTESY).catch(
        () => {
        }
      );
  }
};

// streams/state/state-folder.ts
var import_node_fs5 = __toESM(require_node_fs(), 1);
var import_node_path4 = __toESM(require_node_path(), 1);

// common/runtime/letter-case.ts
var import_node_fs4 = __toESM(require_node_fs(), 1);
var import_node_path3 = __toESM(require_node_path(), 1);
function areTwins(name, other) {
  return name.length === other.length && name !== other && name.toLowerCase() === other.toLowerCase();
}
function twinOnDisk(file) {
  if (!(0, import_node_fs4.existsSync)(file)) return void 0;
  const [name, names] = [import_node_path3.default.basename(file), (0, import_node_fs4.readdirSync)(import_node_path3.default.dirname(file))];
  return names.includes(name) ? void 0 : names.find((other) => areTwins(name, other));
}

// common/runtime/file-lock.ts
var SQLITE_BUSY = 5;
function lockFile(file) {
  const database = new (process.getBuiltinModule("node:sqlite")).DatabaseSync(file);
  try {
    database.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
    return { release: () => database.close() };
  } catch (error) {
    database.close();
    if (error.errcode === SQLITE_BUSY) return void 0;
    throw error;
  }
}

// streams/state/state-folder.ts
var MAX_PROCESSES = 256;
var StateFolder = class {
  path;
  formerNote;
  #lock;
  constructor(stateDir, applicationId) {
    const parent = import_node_path4.default.join(stateDir, applicationId);
    try {
      ;
      [this.path, this.#lock] = claim(apartFromTwin(parent));
    } catch (error) {
      throw stateError(`The stores of ${applicationId}`, parent, error);
    }
    try {
      this.formerNote = {
        ...JSON.parse((0, import_node_fs5.readFileSync)(import_node_path4.default.join(this.path, "process.json"), "utf8"))
      };
    } catch {
      this.formerNote = {};
    }
  }
  fileOf(task) {
    return import_node_path4.default.join(this.path, `${task}.sqlite`);
  }
  /** The tasks that have a file. */
  tasks() {
    try {
      (0, import_node_fs5.mkdirSync)(this.path, { recursive: true, mode: 448 });
      return (0, import_node_fs5.readdirSync)(this.path).flatMap((name) => /^(\d+_\d+)\.sqlite$/.exec(name)?.[1] ?? []);
    } catch {
      return [];
    }
  }
  leaveNote(note) {
    try {
      (0, import_node_fs5.writeFileSync)(import_node_path4.default.join(this.path, "process.json"), JSON.stringify(note));
    } catch {
    }
  }
  close() {
    this.#lock.release();
  }
};
function apartFromTwin(folder) {
  (0, import_node_fs5.mkdirSync)(folder, { recursive: true, mode: 448 });
  return twinOnDisk(folder) === void 0 ? folder : apartFromTwin(`${folder}+`);
}
function claim(parent) {
  for (let number = 1; number <= MAX_PROCESSES; number++) {
    const folder = import_node_path4.default.join(parent, `process-${number}`);
    (0, import_node_fs5.mkdirSync)(folder, { recursive: true, mode: 448 });
    const lock = lockOf(import_node_path4.default.join(folder, "lock"));
    if (lock !== void 0) return [folder, lock];
  }
  throw new Error(`${MAX_PROCESSES} processes use it, or its file system does not support locks.`);
}
function lockOf(file) {
  try {
    return lockFile(file);
  } catch (error) {
    if (codeOf(error) !== SQLITE.NOT_A_DATABASE) throw error;
    (0, import_node_fs5.truncateSync)(file);
    return lockFile(file);
  }
}

// streams/tasks/bad-records.ts
var import_node_util8 = __toESM(require_node_util(), 1);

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

// streams/tasks/bad-records.ts
var WARNINGS_A_MINUTE = 10;
var MAX_REASON_CHARS = 1e3;
var DROPS = {
  late: "its window has closed. A longer grace period accepts such records",
  expired: "the other table has deleted its window. A longer retention of that window keeps it",
  null: "its key or value is null"
};
var BadRecords = class {
  counts = { skipped: 0, deadLetters: 0, late: 0, null: 0 };
  /** By step. These records are not bad, because a join may serve as a filter. */
  #unmatched = /* @__PURE__ */ new Map();
  #onError;
  warn;
  #warnings = /* @__PURE__ */ new Map();
  #lateTopic;
  #minuteEndsMs = 0;
  constructor(onError, warn, lateTopic) {
    if (onError !== "stop" && onError !== "skip" && !(typeof onError?.deadLetter === "string" && onError.deadLetter))
      throw new RangeError(
        `onError is ${(0, import_node_util8.inspect)(onError)}. It must be 'stop', 'skip' or { deadLetter: 'TOPIC' }.`
      );
    this.#onError = onError;
    this.warn = warn;
    this.#lateTopic = lateTopic;
  }
  get unmatched() {
    return [...this.#unmatched.values()].reduce((sum2, count) => sum2 + count, 0);
  }
  get skipsFailures() {
    return this.#onError !== "stop";
  }
  /** Returns the step's count. */
  countUnmatched(node) {
    const count = (this.#unmatched.get(node) ?? 0) + 1;
    this.#unmatched.set(node, count);
    return count;
  }
  /** Warns of a step's first record without a partner, of its tenth, its hundredth and so on. */
  noPartner(node, place) {
    const count = this.countUnmatched(node);
    if (Number.isInteger(Math.log10(count)))
      this.warn(
        `Step ${node} leaves out a record ${whereText(place)}, because the table has no row for its key at its time. Records without a partner so far: ${count}. If the row exists, compare the keys and timestamps of both. To keep such records, use leftJoin().`
      );
  }
  /** Throws a StreamsError, unless the user has chosen to go on. Without `write`, a dead letter becomes a skip. */
  fail({ what, error, place, content }, write2) {
    if (error instanceof StreamsError || lacksSchema(error)) throw error;
    const onError = this.#onError;
    const reason = reasonOf(error).slice(0, MAX_REASON_CHARS);
    const message = `${what} ${whereText(place)}: ${reason}`;
    if (error?.name === "SchemaError")
      throw new StreamsError(message, { cause: error, place });
    if (onError === "stop")
      throw new StreamsError(
        `${message} The next start continues from the last commit. Fix the cause, or set onError to 'skip' or { deadLetter: 'TOPIC' }.`,
        { cause: error, place }
      );
    if (onError === "skip" || write2 === void 0)
      return this.#count("skipped", () => `${message} The record is skipped.`);
    try {
      write2(
        deadLetterOf(
          onError.deadLetter,
          error?.name ?? "Error",
          `${what}: ${reason}`,
          {
            place,
            content
          }
        )
      );
    } catch (cause) {
      throw new StreamsError(`${message} Its dead letter cannot be written: ${reasonOf(cause)}`, {
        cause,
        place
      });
    }
    this.#count("deadLetters", () => `${message} The record goes to topic ${onError.deadLetter}.`);
  }
  drop(why, node, place) {
    this.#count(why, () => `Step ${node} leaves out a record ${whereText(place)}, because ${DROPS[why]}.`);
  }
  /** `cause` says which record has moved the time. */
  late(why, node, record, cause, write2) {
    const topic = this.#lateTopic;
    if (topic !== void 0) write2(deadLetterOf(topic, "Late", `Step ${node} has closed its window.`, record));
    const fate = topic === void 0 ? "To keep late records, set late.records.topic." : `The record goes to topic ${topic}.`;
    this.#count(
      "late",
      () => `Step ${node} leaves out a record ${whereText(record.place)}, because ${DROPS[why]}. ${cause()}${fate}`
    );
  }
  #count(kind, message) {
    this.counts[kind] += 1;
    if (Date.now() > this.#minuteEndsMs) {
      this.#warnings.clear();
      this.#minuteEndsMs = Date.now() + 6e4;
    }
    const warnings = (this.#warnings.get(kind) ?? 0) + 1;
    this.#warnings.set(kind, warnings);
    if (warnings < WARNINGS_A_MINUTE) this.warn(message());
    else if (warnings === WARNINGS_A_MINUTE)
      this.warn(
        `${message()} That makes ${this.counts[kind]} such records. For a minute, further ones are only counted.`
      );
  }
};
function whereText(place) {
  return place === void 0 ? "in a scheduled call" : `at ${placeText(place)}`;
}

// streams/runtime/former-order.ts
var FORMER_ORDER = "@0.4";
function withFormerOrder(settings, topology, offsets) {
  const [plans, names] = [topology.subtopologies, markNames(offsets)];
  const isFormer = names.has(FORMER_ORDER) || plans.some(({ stores }) => stores.some((store) => names.has(formatMark(store)[0]))) && ![...names].some((name) => name.startsWith(STEPS));
  if (!isFormer || plans.every(({ order, formerOrder }) => order.sources.size === formerOrder.sources.size))
    return { settings, topology };
  return {
    settings: { ...settings, formerMarks: [FORMER_ORDER] },
    topology: { ...topology, subtopologies: plans.map((plan) => ({ ...plan, order: plan.formerOrder })) }
  };
}
function markNames(offsets) {
  return new Set(
    offsets.flatMap(({ metadata }) => decodeMetadata(metadata)?.marks.map(([name]) => name) ?? [])
  );
}

// streams/runtime/guarantee.ts
var import_api18 = require("./client.js");
var COORDINATOR_MS = 2e4;
async function checkGuarantee(context) {
  const { isExactlyOnce, warnUntilAccepted } = context.settings;
  if (!isExactlyOnce) {
    if (context.topics.changelogs.size > 0)
      warnUntilAccepted(
        "With processing.guarantee=at_least_once, the stores may count records twice after a failure, and a process that freezes in a commit may overwrite newer state. Remove that setting to prevent both."
      );
    return;
  }
  const obstacle = await obstacleToTransactions(context);
  if (obstacle !== void 0)
    throw new StreamsError(
      `The application needs transactions to process each record exactly once. ${obstacle} To run without them, and accept that records may count twice after a failure, set processing.guarantee=at_least_once.`
    );
}
async function obstacleToTransactions({
  cluster,
  settings,
  processId
}) {
  const { applicationId } = settings;
  const transactionalId = transactionalIdOf(applicationId, processId);
  try {
    await new import_api18.Producer(cluster, { ...settings.producer, transactionalId }).close();
    await (0, import_api18.fenceProducer)(cluster, transactionalId, { timeoutMs: COORDINATOR_MS });
    return void 0;
  } catch (error) {
    if (error instanceof import_api18.ConfigError) return `${reasonOf(error)} Remove that setting.`;
    if (!(error instanceof import_api18.KafkaError)) throw error;
    if (error.error.endsWith("AUTHORIZATION_FAILED"))
      return `${reasonOf(error.text)} Give the user Write on the transactional ids ${applicationId}-*. In brokerkit's cluster.yaml, that is streams: [${applicationId}].`;
    const fix = "If the cluster has fewer than 3 brokers, lower their transaction.state.log.replication.factor and transaction.state.log.min.isr.";
    const [log] = (await cluster.metadata(["__transaction_state"])).topics;
    if (log?.errorCode === UNKNOWN_TOPIC)
      return `The brokers cannot create the topic __transaction_state. ${fix}`;
    settings.warn(
      `No transaction coordinator answers, and the application keeps trying. ${reasonOf(error.text)} ${fix}`
    );
    return void 0;
  }
}

// streams/kafka-streams.ts
var STOP_NOTICE_MS = 3e3;
var OUTAGE_WARNING_MS = 3e4;
var KafkaStreams = class {
  #topology;
  #config;
  #stop = new AbortController();
  #running = Promise.withResolvers();
  #ended = Promise.withResolvers();
  #phase = "new";
  #context;
  #worker;
  #server;
  #tooLate;
  constructor(topology, config) {
    this.#topology = checkTopology(topology);
    this.#config = { ...config };
  }
  /** Resolves after `close`, and rejects at a failure. As with any promise, a rejection that nobody handles ends the process. */
  get ended() {
    return this.#ended.promise;
  }
  /** Runs until SIGTERM, SIGINT, `signal` or `close`, and then commits. It rejects at a failure. It may follow `start`. */
  run({ signal, stopTimeoutMs } = {}) {
    if (this.#phase === "new") this.#begin();
    return (0, import_stop_signal.withStop)(
      signal,
      () => void this.close({ timeoutMs: stopTimeoutMs }).catch(() => {
      }),
      () => this.ended
    );
  }
  /** Resolves when the tasks of this process are restored and run. A later failure rejects `ended`. */
  async start() {
    if (this.#phase !== "new") throw new RangeError("A KafkaStreams starts only once. Make a new one.");
    this.#begin(this.#running.reject);
    await this.#running.promise;
  }
  /** Commits, and leaves the group. It rejects if that fails, or takes longer than `timeoutMs` (30 s). */
  async close({
    timeoutMs = import_stop_signal.STOP_TIMEOUT_MS
  } = {}) {
    if (this.#phase === "new") this.#end();
    if (this.#phase !== "started") return;
    this.#stop.abort();
    if (this.#worker === void 0) this.#context?.cluster.close();
    const timer = setTimeout(
      () => {
        this.#tooLate = new StreamsError(
          `The application could not commit within ${timeoutMs} ms. The next start continues from the last commit.`
        );
        this.#worker?.interrupt(this.#tooLate);
        this.#context?.cluster.close();
      },
      Math.min(timeoutMs, 2 ** 31 - 1)
    );
    const notice = setTimeout(
      () => this.#context?.settings.warn(`Stopping. The last commit may take up to ${timeoutMs / 1e3} s.`),
      STOP_NOTICE_MS
    );
    await this.ended.finally(() => [timer, notice].forEach(clearTimeout));
  }
  status() {
    return {
      state: this.#phase === "started" ? this.#worker?.state ?? "joining" : this.#phase,
      tasks: this.#worker?.tasks?.status() ?? [],
      processed: this.#worker?.processed ?? 0,
      badRecords: { skipped: 0, deadLetters: 0, late: 0, null: 0, ...this.#context?.badRecords.counts },
      unmatched: this.#context?.badRecords.unmatched ?? 0,
      cacheBytes: this.#context?.memory.usedBytes ?? 0,
      queryAddress: this.#server?.address
    };
  }
  /** The part of a store that this process has. For a key of another process, it throws a StoreUnavailableError. */
  store(name) {
    return viewOf2(name, queryOf(this.#topology, name), (key) => this.#queries().localParts(name, key));
  }
  /** The whole store. With several processes, each needs a `query.listener`. */
  query(store) {
    const query = queryOf(this.#topology, store);
    const find = async (key, range) => {
      checkKind(store, query, range !== void 0);
      const [fromMs, toMs] = boundsOf(range);
      const rows = await this.#queries().rows({ store, key: pack(query.key.encode(key)), fromMs, toMs });
      return rows.map((row) => query.entryOf(row));
    };
    return { get: async (key) => (await find(key))[0]?.value, windows: (key, range = {}) => find(key, range) };
  }
  #queries() {
    if (this.#phase === "started" && this.#worker !== void 0)
      return new Queries(this.#context, this.#worker);
    throw new StoreUnavailableError(
      `The application is ${this.status().state}. Stores answer between start() and close().`
    );
  }
  /** `failStart` gets a failure that comes before the tasks run. That failure then counts as handled. */
  #begin(failStart) {
    let hasRun = false;
    this.#phase = "started";
    this.#live(() => {
      hasRun ||= this.#worker.state === "running";
      if (hasRun) this.#running.resolve();
    }).then(
      () => this.#end(),
      (error) => {
        this.#phase = "failed";
        this.#ended.reject(error);
        if (!hasRun && failStart !== void 0) this.ended.catch(failStart);
      }
    );
  }
  #end() {
    this.#phase = "closed";
    this.#running.resolve();
    this.#ended.resolve();
  }
  async #live(afterStep) {
    const topology = this.#topology;
    const settings = await settingsOf2(this.#config, topology);
    if (this.#stop.signal.aborted) return;
    for (const { order } of settings.maxIdleMs < 0 ? [] : topology.subtopologies) {
      for (const refusal of order.refusals) settings.refuseUntilAccepted(refusal);
      for (const warning of order.warnings) settings.warnUntilAccepted(warning);
    }
    const cluster = new import_api19.Cluster({ ...settings.cluster, onRetry: outageWarner(settings) });
    const ended = new AbortController();
    const context = this.#context = {
      processId: (0, import_node_crypto4.randomUUID)(),
      topology,
      settings,
      cluster,
      badRecords: new BadRecords(settings.onError, settings.warn, settings.lateTopic),
      topics: new Topics(cluster, topology, settings),
      schemas: new Schemas(topology, settings, AbortSignal.any([this.#stop.signal, ended.signal])),
      memory: new Memory(settings.memoryBytes),
      folder: new StateFolder(settings.stateDir, settings.applicationId)
    };
    try {
      this.#server = await serveQueries(context, {
        queries: () => this.#queries(),
        status: () => this.status()
      });
      await context.topics.prepare(context.folder.formerNote.changelogs ?? []);
      await context.schemas.open();
      await previewInputs(context, this.#stop.signal);
      const offsets = await (0, import_api19.listGroupOffsets)(cluster, settings.applicationId);
      const own = offsets.filter(({ topic }) => context.topics.sources.includes(topic));
      await checkGuarantee(context);
      this.#worker = new Worker(
        { ...context, ...withFormerOrder(settings, topology, own) },
        this.#server?.address
      );
      await this.#worker.run(this.#stop.signal, afterStep);
    } catch (error) {
      if (this.#tooLate !== void 0 || !(error instanceof import_api19.ClosedError))
        throw this.#tooLate ?? withResetAdvice(explained(error, settings.applicationId), context.topics.resetAdvice);
    } finally {
      ended.abort();
      this.#server?.close();
      cluster.close();
      context.folder.close();
    }
  }
};
function outageWarner({ warn }) {
  let quietUntilMs = 0;
  return ({ error, text: text2 }) => {
    if (error !== "NETWORK_EXCEPTION" || performance.now() < quietUntilMs) return;
    quietUntilMs = performance.now() + OUTAGE_WARNING_MS;
    warn(`${text2} The application keeps trying.`);
  };
}

// streams/test-driver.ts
var import_node_buffer11 = __toESM(require_node_buffer(), 1);
var MAX_RECORD_BYTES = 1024 * 1024;
var MAX_RECORDS_IN_A_ROW = 1e6;
var opened = /* @__PURE__ */ new WeakSet();
var TestDriver = class _TestDriver {
  #topology;
  #host;
  #warn;
  #memory;
  #sources = /* @__PURE__ */ new Map();
  /** The committed records of each topic. */
  #logs = /* @__PURE__ */ new Map();
  #committed = /* @__PURE__ */ new Map();
  #read = /* @__PURE__ */ new Map();
  #uncommitted = [];
  #states = [];
  #tasks = [];
  #quietMs;
  #topicSerdes;
  #nowMs;
  #pipedAtMs = Infinity;
  #wake = () => {
  };
  #end;
  /** For a topology with serdes of `brokerkit/schemas`. They get a registry in memory, and never call their own. */
  static async open(topology, given = {}) {
    const options = { ...given };
    const ofTest = /* @__PURE__ */ new Map();
    for (const [topic, serdes] of Object.entries(options.topics ?? {}))
      addUses(ofTest, serdes, { topic, role: "output" });
    const all = [...ofTest, ...schemaUsesOf(checkTopology(topology), options["application.id"] ?? "test")];
    for (const [schemas, uses] of all) await schemas.openOffline(uses, options);
    for (const [schemas] of all) await schemas.prepareOffline(options);
    opened.add(options);
    return new _TestDriver(topology, options);
  }
  constructor(topology, options = {}) {
    const applicationId = options["application.id"] ?? "test";
    const cacheBytes = Number(options["statestore.cache.max.bytes"] ?? DEFAULT_MEMORY_BYTES);
    this.#topology = checkTopology(topology);
    if (!opened.has(options) && schemaUsesOf(topology, applicationId).size > 0)
      throw new TypeError("The topology has serdes with schemas. Write: await TestDriver.open(topology)");
    this.#topicSerdes = options.topics;
    this.#nowMs = options.startAt ?? Date.now();
    this.#quietMs = Number(options["window.quiet.ms"] ?? Infinity);
    this.#warn = options.onWarning ?? ((message) => process.emitWarning(message));
    this.#memory = new Memory(cacheBytes || DEFAULT_MEMORY_BYTES);
    const { subtopologies, globalTables } = topology;
    for (const node of [
      ...subtopologies.flatMap(({ nodes }) => nodes),
      ...globalTables.map(({ source }) => source)
    ])
      if (node.kind === "source")
        for (const topic of node.topics) this.#sources.set(topicName(applicationId, topic), node);
    this.#host = {
      applicationId,
      holdsUpdates: cacheBytes > 0,
      keepsOrder: true,
      closesQuiet: this.#quietMs < Infinity,
      maxAheadMs: Number(options["max.timestamp.ahead.ms"] ?? Infinity),
      maxRecordBytes: MAX_RECORD_BYTES,
      badRecords: new BadRecords(options.onError ?? "stop", this.#warn, options["late.records.topic"]),
      globals: new TaskState(
        ":memory:",
        "the global tables",
        globalTables.map(({ store }) => store),
        this.#memory
      ),
      nowMs: () => this.#nowMs,
      partitionCount: () => 1,
      write: (record) => this.#uncommitted.push({ ...record, key: bytesOf5(record.key), value: bytesOf5(record.value) }),
      wake: () => this.#wake()
    };
    this.#run(() => this.#startTasks());
  }
  /** The records that the topology has skipped or left out. */
  get badRecords() {
    return { ...this.#host.badRecords.counts };
  }
  /** The records of streams, and the foreign keys, that have found no row in a joined table, in inner and in left joins. */
  get unmatched() {
    return this.#host.badRecords.unmatched;
  }
  input(topic, serdes = {}) {
    const source = this.#sources.get(topic);
    if (source === void 0)
      throw new RangeError(
        `The topology does not read topic ${topic}. It reads ${[...this.#sources.keys()].join(", ")}.`
      );
    const { key: keys = source.key, value: values = source.value } = {
      ...this.#topicSerdes?.[topic],
      ...serdes
    };
    return {
      pipe: (value, { key = null, at, headers } = {}) => {
        const bytes2 = {
          key: key === null ? null : keys.encode(key),
          value: value === null ? null : values.encode(value)
        };
        this.#pipedAtMs = this.#nowMs;
        this.#run(() => this.#append({ topic, ...bytes2, timestamp: at, headers }));
      }
    };
  }
  output(topic, serdes = {}) {
    const { applicationId } = this.#host;
    const sinks = this.#topology.subtopologies.flatMap(
      ({ nodes }) => nodes.filter((node) => node.kind === "sink")
    );
    const sink = sinks.find((one) => typeof one.topic === "object" && topicName(applicationId, one.topic) === topic) ?? sinks.find((one) => typeof one.topic === "function");
    const decode2 = (part, bytes2) => {
      const serde = serdes[part] ?? this.#topicSerdes?.[topic]?.[part] ?? sink?.[part] ?? text;
      return bytes2 && ("decode" in serde ? serde : text).decode(bytes2);
    };
    return {
      readAll: () => {
        const records = this.#logOf(topic).slice(this.#read.get(topic));
        this.#read.set(topic, this.#logOf(topic).length);
        return records.map(({ key, value, timestamp, headers }) => ({
          key: decode2("key", key),
          value: decode2("value", value),
          timestamp,
          headers
        }));
      }
    };
  }
  store(name) {
    return viewOf2(name, queryOf(this.#topology, name), () => {
      this.#needRunning();
      return [this.#host.globals, ...this.#states].flatMap((state) => state.store(name) ?? []);
    });
  }
  /** Moves the wall clock. It closes windows only with window.quiet.ms. */
  advance(duration) {
    this.#nowMs += msOf(duration, "The duration");
    this.#run(() => this.#tasks.forEach((task) => task.runWallClock()));
  }
  /** Resolves when all calls of `mapAsync` have ended, and their results are processed. */
  async settled() {
    for (this.#run(); !this.#tasks.every(({ isSettled }) => isSettled); this.#run())
      await new Promise((resolve) => this.#wake = resolve);
  }
  /** The tasks lose their memory and their files. They restore their stores from the changelogs, and go on from the last commit. */
  crash() {
    if (this.#end === "failed") this.#end = void 0;
    this.#run(() => {
      this.#stopTasks();
      this.#startTasks();
    });
  }
  close() {
    if (this.#end === "closed") return;
    this.#end = "closed";
    this.#stopTasks();
    this.#host.globals.close();
  }
  #startTasks() {
    const { applicationId } = this.#host;
    for (const plan of this.#topology.subtopologies) {
      const state = new TaskState(":memory:", `task ${plan.id}_0`, plan.stores, this.#memory);
      this.#states.push(state);
      for (const store of state.stores)
        for (const record of this.#logOf(changelogName(applicationId, store.table.plan)))
          restore(store, record);
      const topics = sourcesOf(plan).map((topic) => topicName(applicationId, topic));
      const metadata = new Map(topics.map((topic) => [topic, this.#committed.get(topic)?.metadata ?? ""]));
      const task = new Task(plan, 0, metadata, state, this.#host);
      this.#tasks.push(task);
      for (const input of task.inputs)
        for (const record of this.#logOf(input.topic).slice(this.#committed.get(input.topic)?.offset))
          input.add(record);
    }
  }
  #stopTasks() {
    for (const task of this.#tasks.splice(0)) task.close(this.#warn);
    for (const state of this.#states.splice(0)) state.close();
    this.#uncommitted = [];
  }
  /** Runs `first`, and then all work that is ready. */
  #run(first) {
    this.#needRunning();
    try {
      first?.();
      for (let count = 0; count < MAX_RECORDS_IN_A_ROW; count++) {
        this.#commit();
        const busy = this.#tasks.find(({ hasDeferred }) => hasDeferred);
        const next = this.#nextTask();
        if (busy !== void 0) busy.runDeferred();
        else if (next !== void 0) next.processNext();
        else if (!this.#closeWindows()) return this.#commit();
      }
      throw new RangeError(
        `One record has caused ${MAX_RECORDS_IN_A_ROW} more. Does the topology write to its own input?`
      );
    } catch (error) {
      this.#end = "failed";
      throw error;
    }
  }
  /** Closes the first result that the watermark has passed. Returns false if there is none. */
  #closeWindows() {
    if (!this.#tasks.every(({ isSettled }) => isSettled)) return false;
    const inputs = this.#tasks.flatMap((task) => task.inputs);
    const isDue = (task) => {
      const latestMs = Math.max(
        -1,
        ...inputs.flatMap(({ topic, timeMs }) => task.plan.order.clockTopics.includes(topic) ? timeMs : [])
      );
      return task.closesAtMs(true) <= quietTime(latestMs, this.#nowMs - this.#pipedAtMs, this.#quietMs);
    };
    const [first] = this.#tasks.filter(isDue).toSorted((a, b) => a.closesAtMs(true) - b.closesAtMs(true));
    first?.advance(first.closesAtMs(true));
    return first !== void 0;
  }
  /** The task whose next record has the earliest timestamp. */
  #nextTask() {
    const next = earliestOf(this.#tasks.flatMap(({ hasRoom, inputs }) => hasRoom ? inputs : []));
    return next && this.#tasks.find(({ inputs }) => inputs.includes(next));
  }
  #commit() {
    for (const task of this.#tasks) {
      task.takeResults();
      task.flush();
    }
    if (this.#memory.isFull) this.#memory.shed();
    if (!this.#tasks.every(({ isSettled }) => isSettled)) return;
    for (const task of this.#tasks)
      for (const input of task.inputs) {
        const offset = input.first?.offset ?? this.#logOf(input.topic).length;
        this.#committed.set(input.topic, { offset, metadata: task.metadataOf(input) });
      }
    for (const record of this.#uncommitted.splice(0)) this.#append(record);
  }
  #append({ topic, key, value, timestamp = this.#nowMs, headers = [] }) {
    const log = this.#logOf(topic);
    const list = Array.isArray(headers) ? headers : Object.entries(headers).map(([key2, value2]) => ({ key: key2, value: value2 }));
    const record = unstamped({
      topic,
      partition: 0,
      offset: log.length,
      key: bytesOf5(key),
      value: bytesOf5(value),
      timestamp,
      headers: list.map((header) => ({ key: header.key, value: bytesOf5(header.value) }))
    });
    log.push(record);
    for (const { inputs } of this.#tasks) inputs.find((input) => input.topic === topic)?.add(record);
    for (const { source, store } of this.#topology.globalTables)
      if (source === this.#sources.get(topic))
        restoreGlobal(this.#host.globals.store(store.name), source, record, this.#host.badRecords);
  }
  #logOf(topic) {
    return this.#logs.get(topic) ?? this.#logs.set(topic, []).get(topic);
  }
  #needRunning() {
    if (this.#end === "closed") throw new RangeError("This TestDriver is closed.");
    if (this.#end === "failed")
      throw new RangeError(
        "The topology has stopped at an error. crash() starts it again from the last commit."
      );
  }
};
function bytesOf5(bytes2) {
  return bytes2 === null || bytes2 === void 0 ? null : import_node_buffer11.Buffer.from(bytes2);
}
// Annotate the CommonJS export names for ESM import in node:
0 && (module.exports = {
  KafkaStreams,
  StoreUnavailableError,
  StreamsBuilder,
  StreamsError,
  TestDriver,
  bytes,
  captured,
  double,
  int,
  json,
  keyValueStore,
  long,
  sessionStore,
  sessionWindowed,
  text,
  timeWindowed,
  timerStore,
  windowStore
});
module.exports = Object.assign({}, module.exports);
