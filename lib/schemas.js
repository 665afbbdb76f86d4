// npm run generate writes this file from schemas/api.ts.
"use strict";
if (parseInt(process.versions.node) < 26)
  throw new Error(`brokerkit/schemas needs Node 26 or newer, and this is Node ${process.versions.node}.`);
var libraryFile = typeof __filename === "string" ? __filename : process.argv[1];
"use strict";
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

// schemas/formats/format.ts
function identityOfJson(printed) {
  const text = printed.replaceAll(
    /"[^"\\]*(?:\\.[^"\\]*)*"|\b(\d+[.e][\d.e+-]+)/gi,
    (all, number2) => number2 === void 0 ? all : String(Number(number2))
  );
  return { text, words: text.match(/(?<![\\\w])[a-z_]\w*/gi) ?? [] };
}
function withVersions({ what }, writer, reader) {
  const place = (version) => version === void 0 ? "in the new one" : `in version ${version}`;
  return what.replace("for the writer", place(writer)).replace("for the reader", place(reader));
}
var MAX_SCHEMA_BYTES, SchemaError, DataError;
var init_format = __esm({
  "schemas/formats/format.ts"() {
    "use strict";
    MAX_SCHEMA_BYTES = 1024 * 1024;
    SchemaError = class extends Error {
      name = "SchemaError";
    };
    DataError = class extends Error {
      name = "DataError";
    };
  }
});

// schemas/formats/members.ts
function visibleMembers(object, listed2) {
  const members = Object.entries(object);
  if (!isInstance(object)) return members;
  const getters = gettersOf(Object.getPrototypeOf(object)).filter(
    (name) => !Object.hasOwn(object, name)
  );
  const names2 = getters.length > 0 ? listed2?.() : void 0;
  for (const name of getters) if (names2?.has(name)) members.push([name, Reflect.get(object, name)]);
  if (members.length > 0) return members;
  const hasData = "toJSON" in object && typeof object.toJSON === "function" ? hasContent(object.toJSON()) : getters.length > 0 && names2 === void 0;
  return hasData ? void 0 : members;
}
function isInstance(object) {
  const prototype = Object.getPrototypeOf(object);
  return prototype !== Object.prototype && prototype !== null && Object.getPrototypeOf(prototype) !== null;
}
function hasContent(json2) {
  return typeof json2 !== "object" || Object.values(json2 ?? {}).some((member) => member !== void 0);
}
function gettersOf(prototype) {
  if (!knownGetters.has(prototype)) {
    const own = Object.entries(Object.getOwnPropertyDescriptors(prototype)).flatMap(
      ([name, property]) => "get" in property ? name : []
    );
    const inherited = isInstance(prototype) ? gettersOf(Object.getPrototypeOf(prototype)) : [];
    knownGetters.set(prototype, [.../* @__PURE__ */ new Set([...own, ...inherited])]);
  }
  return knownGetters.get(prototype);
}
var HIDDEN_MEMBERS, knownGetters;
var init_members = __esm({
  "schemas/formats/members.ts"() {
    "use strict";
    HIDDEN_MEMBERS = "is an instance of a class whose fields are not visible. Pass a plain object, such as the result of toJSON()";
    knownGetters = /* @__PURE__ */ new WeakMap();
  }
});

// schemas/formats/exact-json.ts
function parseJson(text, options = {}) {
  const { maxDepth = MAX_JSON_DEPTH } = options;
  let at = text.startsWith("\uFEFF") ? 1 : 0;
  function fail2(problem) {
    const lines = text.slice(0, at).split("\n");
    throw new JsonError(`The JSON ${problem} at line ${lines.length}, column ${lines.at(-1).length + 1}.`);
  }
  function expected(what) {
    return fail2(at < text.length ? `needs ${what}` : `ends too early. It needs ${what}`);
  }
  function skips(pattern2) {
    pattern2.lastIndex = at;
    if (!pattern2.test(text)) return false;
    at = pattern2.lastIndex;
    return true;
  }
  function peek() {
    for (; ; ) {
      const char = text[at];
      if (char === " " || char === "\n" || char === "\r" || char === "	") at++;
      else if (!(char === "/" && options.allowsComments && skips(COMMENT))) return char;
    }
  }
  function takes2(char) {
    if (peek() !== char) return false;
    at++;
    return true;
  }
  function string2() {
    const start = at++;
    let hasEscapes = false;
    while (text[at] !== '"') {
      if (at >= text.length) expected("a closing quote");
      if (text[at] === "\\") hasEscapes = skips(ESCAPE) || fail2("has an unknown escape");
      else if (text.charCodeAt(at) >= 32) at++;
      else fail2("has a line break or control character inside a string");
    }
    at++;
    return hasEscapes ? JSON.parse(text.slice(start, at)) : text.slice(start + 1, at - 1);
  }
  function array(depth) {
    const items = [];
    if (takes2("]")) return items;
    do
      items.push(value(depth));
    while (takes2(","));
    return takes2("]") ? items : expected("a comma or ]");
  }
  function object(depth) {
    const members = /* @__PURE__ */ new Map();
    if (takes2("}")) return members;
    do {
      const name = peek() === '"' ? string2() : expected("a name in double quotes");
      if (options.refusesDuplicates && members.has(name)) fail2("has a name twice in one object");
      members.set(name, takes2(":") ? value(depth) : expected("a colon"));
    } while (takes2(","));
    return takes2("}") ? members : expected("a comma or }");
  }
  function value(depth) {
    const char = peek();
    if (char === '"') return string2();
    if (char === "[" || char === "{") {
      if (depth >= maxDepth) fail2(`is nested more than ${maxDepth} levels deep`);
      at++;
      return char === "[" ? array(depth + 1) : object(depth + 1);
    }
    const start = at;
    if (skips(NUMBER)) {
      if (at - start > MAX_NUMBER_CHARS) fail2(`has a number of more than ${MAX_NUMBER_CHARS} characters`);
      return new JsonNumber(text.slice(start, at));
    }
    const word = WORDS.find((word2) => text.startsWith(String(word2), at));
    if (word === void 0) return expected("a value");
    at += String(word).length;
    return word;
  }
  const json2 = value(0);
  return peek() === void 0 ? json2 : fail2("continues after its end");
}
function printJson(json2, { indent = 0, sortsNames = false } = {}) {
  const step = " ".repeat(indent);
  const colon = indent > 0 ? ": " : ":";
  function print(json3, margin) {
    if (json3 === null || typeof json3 !== "object") return JSON.stringify(json3);
    if (json3 instanceof JsonNumber) return json3.text;
    const inner = margin + step;
    const join = (parts) => parts.length === 0 ? "" : `${inner}${parts.join(`,${inner}`)}${margin}`;
    if (Array.isArray(json3)) return `[${join(json3.map((item) => print(item, inner)))}]`;
    const names2 = sortsNames ? [...json3.keys()].sort() : [...json3.keys()];
    return `{${join(names2.map((name) => JSON.stringify(name) + colon + print(json3.get(name), inner)))}}`;
  }
  return print(json2, indent > 0 ? "\n" : "");
}
function jsonOf(root, listedAt) {
  const path = [];
  const listed2 = () => listedAt?.(path);
  function inner(value, step) {
    path.push(step);
    const json2 = convert(value);
    path.pop();
    return json2;
  }
  function convert(value) {
    if (value === null || typeof value === "boolean" || typeof value === "string") return value;
    if (typeof value === "bigint" || Number.isFinite(value)) return new JsonNumber(value);
    if (value instanceof JsonNumber) return value;
    if (path.length >= MAX_JSON_DEPTH)
      throw new JsonError(`The value is nested more than ${MAX_JSON_DEPTH} levels deep.`);
    if (Array.isArray(value)) return Array.from(value, inner);
    const kind = Object.prototype.toString.call(value).slice(8, -1);
    if (kind !== "Object" && kind !== "Map")
      throw new JsonError(
        `JSON cannot hold ${typeof value === "number" ? value : `a value of the type ${kind}`}.`
      );
    const entries = kind === "Map" ? value : visibleMembers(value, listed2);
    if (entries === void 0)
      throw new JsonError(
        `The ${path.length === 0 ? "value" : `field ${path.join(".").slice(0, 200)}`} ${HIDDEN_MEMBERS}.`
      );
    const members = /* @__PURE__ */ new Map();
    for (const [name, member] of entries) {
      if (typeof name !== "string") throw new JsonError("JSON cannot hold a Map whose keys are not strings.");
      if (member !== void 0) members.set(name, inner(member, name));
    }
    return members;
  }
  return convert(root);
}
function setMember(object, name, value) {
  if (name !== "__proto__") object[name] = value;
  else Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
}
var MAX_JSON_DEPTH, MAX_NUMBER_CHARS, JsonNumber, JsonError, NUMBER, ESCAPE, COMMENT, WORDS;
var init_exact_json = __esm({
  "schemas/formats/exact-json.ts"() {
    "use strict";
    init_members();
    MAX_JSON_DEPTH = 500;
    MAX_NUMBER_CHARS = 1e3;
    JsonNumber = class {
      text;
      /** `text` must be a number in JSON's grammar. */
      constructor(text) {
        this.text = Object.is(text, -0) ? "-0.0" : String(text);
      }
      /** Whether the text has neither a point nor an exponent. */
      get isInteger() {
        return !/[.e]/i.test(this.text);
      }
      /** An integer beyond 2^53 is a bigint. Any other number is the nearest double. */
      get value() {
        const number2 = Number(this.text);
        return Number.isSafeInteger(number2) || !this.isInteger ? number2 : BigInt(this.text);
      }
    };
    JsonError = class extends Error {
      name = "JsonError";
    };
    NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
    ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;
    COMMENT = /\/\/.*|\/\*[^]*?\*\//y;
    WORDS = [true, false, null];
  }
});

// common/logical-types.ts
function times(kind, unit, ...names2) {
  const text = kind === "timestamp" ? unit : `a ${kind} in ${unit}`;
  return names2.map((name) => [name, { text, time: { kind, unit: UNITS[unit] } }]);
}
function meaningOf(name, scale = "0") {
  if (typeof name !== "string") return void 0;
  if (name === "decimal" || name === CONNECT_DECIMAL)
    return { text: `the scale ${String(scale)}`, isDecimal: true };
  return TIMES.get(name) ?? { text: `the type ${name.slice(0, 100)}`, isUnknown: name !== "string" };
}
function meaningChange(written, read2) {
  if (written === void 0 || read2 === void 0 || written.text === read2.text) return void 0;
  const [from, to] = [written.time, read2.time];
  return {
    refusal: `was written with ${written.text}, but the reader expects ${read2.text}, and the value cannot be converted. Read it with the writer's schema`,
    convert(value) {
      if (from === void 0 || from.kind !== to?.kind) return void 0;
      if (typeof value !== "bigint" && !Number.isInteger(value)) return void 0;
      const nanos = BigInt(value) * from.unit;
      const count2 = nanos / to.unit;
      if (nanos % to.unit !== 0n || BigInt.asIntN(64, count2) !== count2) return void 0;
      return Number.isSafeInteger(Number(count2)) ? Number(count2) : count2;
    }
  };
}
function misreadingOf(path, written, read2, isFromConnect) {
  if (written?.text === read2?.text) return [];
  const [from, to] = [written, read2].map((meaning) => meaning?.text ?? "no logical type");
  const result = written && read2 ? "Java's reader does not convert, so it gets wrong values." : "No reader can convert that, so the values are right only if both mean the same.";
  const what = `The ${path === "" ? "value" : `field ${path}`} has ${from} for the writer, and ${to} for the reader. ${result}`;
  return [{ what, isCertain: [written, read2].every((one) => one && !one.isUnknown), isFromConnect }];
}
var UNITS, CONNECT, CONNECT_DECIMAL, DEBEZIUM, TIMES;
var init_logical_types = __esm({
  "common/logical-types.ts"() {
    "use strict";
    UNITS = { days: 86400000000000n, milliseconds: 1000000n, microseconds: 1000n, nanoseconds: 1n };
    CONNECT = "org.apache.kafka.connect.data.";
    CONNECT_DECIMAL = `${CONNECT}Decimal`;
    DEBEZIUM = "io.debezium.time.";
    TIMES = new Map([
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
  }
});

// schemas/formats/retyped.ts
function branchesAfter(own, formers, format, wrap2) {
  const labelOf = (branch) => {
    const { kinds, meaning } = format.describe(format.unwrapped(branch));
    return [...kinds.slice(0, -1), meaning ? wordOf(meaning) : kinds.at(-1)].join("_of_");
  };
  const isMisread = (former) => misreadingOf("", format.describe(former).meaning, format.describe(own).meaning, true).some(
    ({ isCertain }) => isCertain
  );
  const isRetyped = formers.some((one) => format.unwrapped(one) !== one);
  if (!isRetyped && (formers.length !== 1 || !isMisread(formers[0]))) return void 0;
  if (!formers.some((one) => format.areAlike(own, format.unwrapped(one)))) return void 0;
  const same = formers.find((one) => labelOf(one) === labelOf(own));
  const isBare = same !== void 0 && format.unwrapped(same) === same;
  return [isBare ? own : wrap2(labelOf(own), same === void 0), ...formers.filter((one) => one !== same)];
}
var WRAPPER, wordOf;
var init_retyped = __esm({
  "schemas/formats/retyped.ts"() {
    "use strict";
    init_logical_types();
    WRAPPER = "brokerkit.wrapper";
    wordOf = ({ text }) => text.replace(/^(the type|the|a) /, "").replace("-", "minus_").replaceAll(/\W/g, "_");
  }
});

// builtin:node:buffer
var require_node_buffer = __commonJS({
  "builtin:node:buffer"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:buffer");
  }
});

// schemas/formats/avro/model.ts
function isPrimitive(name) {
  return PRIMITIVES.includes(name);
}
function isNamed(type2) {
  return "name" in type2;
}
function shortName(name) {
  return name.slice(name.lastIndexOf(".") + 1);
}
function namespaceOf(name) {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}
function branchName(type2) {
  return isNamed(type2) ? type2.name : type2.kind;
}
function describe(type2) {
  if (type2.kind === "union") return `[${type2.branches.map(branchName).join(", ")}]`;
  return isNamed(type2) ? `${type2.kind} ${type2.name}` : type2.kind;
}
function cached(compute) {
  const results = /* @__PURE__ */ new WeakMap();
  return (key) => {
    const known = results.get(key);
    if (known !== void 0 || results.has(key)) return known;
    const result = compute(key);
    results.set(key, result);
    return result;
  };
}
var PRIMITIVES, fieldsByName;
var init_model = __esm({
  "schemas/formats/avro/model.ts"() {
    "use strict";
    PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];
    fieldsByName = cached(
      (record) => new Map(record.fields.map((field) => [field.name, field]))
    );
  }
});

// schemas/formats/avro/misfit.ts
function checkDepth(depth) {
  if (depth > MAX_DEPTH) throw new OverLimit(`is nested more than ${MAX_DEPTH} levels deep`);
}
function within(step, error) {
  if (error instanceof Misfit) error.steps.unshift(step);
  return error;
}
function pathOf(steps) {
  const path = steps.slice(0, MAX_SHOWN_STEPS).join(".").replaceAll(".[", "[");
  return steps.length > MAX_SHOWN_STEPS ? `${path}\u2026` : path;
}
function dataError(error) {
  if (!(error instanceof Misfit)) return error;
  const subject = error.steps.length === 0 ? "The Avro value" : `The field ${pathOf(error.steps)}`;
  return new DataError(`${subject} ${error.message}.`);
}
function wrongType(found, type2) {
  return new Misfit(`is ${found}, but its type is ${describe(type2)}`);
}
var MAX_DEPTH, MAX_SHOWN_STEPS, Misfit, OverLimit;
var init_misfit = __esm({
  "schemas/formats/avro/misfit.ts"() {
    "use strict";
    init_format();
    init_model();
    MAX_DEPTH = 400;
    MAX_SHOWN_STEPS = 20;
    Misfit = class extends Error {
      steps = [];
    };
    OverLimit = class extends Misfit {
    };
  }
});

// schemas/formats/avro/binary.ts
var import_node_buffer, FREE_VALUES, VALUES_PER_BYTE, SHORT_TEXT, CHAR_CODES, endsEarly, Input, MAX_TRIES, Output;
var init_binary = __esm({
  "schemas/formats/avro/binary.ts"() {
    "use strict";
    import_node_buffer = __toESM(require_node_buffer(), 1);
    init_misfit();
    FREE_VALUES = 65536;
    VALUES_PER_BYTE = 64;
    SHORT_TEXT = 24;
    CHAR_CODES = Array.from({ length: SHORT_TEXT + 1 }, (_, length) => Array.from({ length }, () => 0));
    endsEarly = () => new Misfit("is cut off: the bytes end too early, or they have another schema");
    Input = class {
      bytes;
      at;
      depth = 0;
      #valuesLeft;
      constructor(bytes, at) {
        this.bytes = bytes;
        this.at = at;
        this.#valuesLeft = FREE_VALUES + VALUES_PER_BYTE * bytes.length;
      }
      /** Call it before values are made. */
      spend(values2) {
        this.#valuesLeft -= values2;
        if (this.#valuesLeft < 0)
          throw new OverLimit(`claims more values than ${this.bytes.length} bytes can hold`);
      }
      byte() {
        if (this.at >= this.bytes.length) throw endsEarly();
        return this.bytes[this.at++];
      }
      long() {
        let byte = this.byte();
        const isNegative = (byte & 1) === 1;
        let half = (byte & 127) >> 1;
        for (let shift = 6; byte > 127; shift += 7) {
          if (shift > 20) return this.#longRest(half, isNegative);
          byte = this.byte();
          half |= (byte & 127) << shift;
        }
        return isNegative ? ~half : half;
      }
      #longRest(low, isNegative) {
        let high = 0;
        for (let factor = 1, byte = 128; byte > 127; factor *= 128) {
          byte = this.byte();
          if (factor === 2 ** 35 && byte > 1) throw new Misfit("has a number of more than 64 bits");
          high += (byte & 127) * factor;
        }
        const half = high * 2 ** 27 + low;
        const number2 = isNegative ? -half - 1 : half;
        if (Number.isSafeInteger(number2)) return number2;
        const exact = (BigInt(high) << 27n) + BigInt(low);
        return isNegative ? ~exact : exact;
      }
      int() {
        const value = this.long();
        if (typeof value !== "number" || (value | 0) !== value)
          throw new Misfit("has a number that is too large for an int");
        return value;
      }
      /** Returns where the skipped bytes start. */
      skip(length) {
        if (length < 0) throw new Misfit("has a negative length");
        if (length > this.bytes.length - this.at) throw endsEarly();
        this.at += length;
        return this.at - length;
      }
      /** A copy, so that a small value does not keep a whole batch in memory. */
      fixed(length) {
        return Buffer.from(this.bytes.subarray(this.skip(length), this.at));
      }
      string() {
        const { bytes } = this;
        const length = this.int();
        const start = this.skip(length);
        if (length <= SHORT_TEXT) {
          const codes = CHAR_CODES[length];
          let bits = 0;
          for (let index = 0; index < length; index++) bits |= codes[index] = bytes[start + index];
          if (bits < 128) return String.fromCharCode.apply(null, codes);
        }
        const text = bytes.toString(void 0, start, this.at);
        if (text.includes("\uFFFD") && !(0, import_node_buffer.isUtf8)(bytes.subarray(start, this.at)))
          throw new Misfit("is a string that is not UTF-8");
        return text;
      }
      /** The number of items in the next block of an array or map. It is 0 at the end. */
      block() {
        const count2 = this.int();
        if (count2 < 0) this.long();
        this.spend(Math.abs(count2));
        return Math.abs(count2);
      }
    };
    MAX_TRIES = 1e5;
    Output = class {
      /** Whether a float has rounded an integer. */
      hasRounded = false;
      bytes;
      at;
      depth = 0;
      #tries = 0;
      constructor(room) {
        this.bytes = Buffer.allocUnsafe(room + 256).fill(0, 0, room);
        this.at = room;
      }
      countTry() {
        if (++this.#tries > MAX_TRIES)
          throw new OverLimit(
            "needs too many tries to find the branches of its unions. Wrap each value with its branch's name"
          );
      }
      /** Makes room, and returns where it starts. It may replace `bytes`. */
      claim(length) {
        if (this.at + length > this.bytes.length) {
          const larger = Buffer.allocUnsafe(2 * this.at + length + 64);
          this.bytes.copy(larger, 0, 0, this.at);
          this.bytes = larger;
        }
        this.at += length;
        return this.at - length;
      }
      byte(value) {
        const at = this.claim(1);
        this.bytes[at] = value;
      }
      /** A number must be a safe integer. */
      long(value) {
        if (typeof value === "bigint" || Math.abs(value) >= 2 ** 52) {
          let rest2 = BigInt(value) << 1n ^ BigInt(value) >> 63n;
          for (; rest2 > 0x7fn; rest2 >>= 7n) this.byte(Number(rest2 & 0x7fn) | 128);
          return this.byte(Number(rest2));
        }
        let rest = value < 0 ? -2 * value - 1 : 2 * value;
        for (; rest > 127; rest = Math.floor(rest / 128)) this.byte(rest & 127 | 128);
        this.byte(rest);
      }
      float(value, size) {
        const at = this.claim(size);
        if (size === 4) this.bytes.writeFloatLE(value, at);
        else this.bytes.writeDoubleLE(value, at);
      }
      fixed(bytes) {
        const at = this.claim(bytes.length);
        this.bytes.set(bytes, at);
      }
      string(text) {
        if (text.length <= SHORT_TEXT && this.#ascii(text)) return;
        if (!text.isWellFormed())
          throw new Misfit("is a string with half of a character, which UTF-8 cannot hold");
        const length = Buffer.byteLength(text);
        this.long(length);
        const at = this.claim(length);
        this.bytes.write(text, at);
      }
      #ascii(text) {
        const start = this.claim(1 + text.length);
        let bits = 0;
        this.bytes[start] = 2 * text.length;
        for (let index = 0; index < text.length; index++)
          bits |= this.bytes[start + 1 + index] = text.charCodeAt(index);
        if (bits > 127) this.at = start;
        return bits <= 127;
      }
      finish() {
        return this.bytes.subarray(0, this.at);
      }
    };
  }
});

// schemas/formats/decimal.ts
function unscaledOf(text, scale) {
  const [, whole, fraction = "", exponent = 0] = /^([+-]?(?=\.?\d)\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(text) ?? [];
  const shift = scale - fraction.length + Number(exponent);
  if (whole === void 0 || text.length + Math.abs(shift) > MAX_DIGITS) return void 0;
  const [digits, factor] = [BigInt(whole + fraction), 10n ** BigInt(Math.abs(shift))];
  if (shift >= 0) return digits * factor;
  return digits % factor === 0n ? digits / factor : void 0;
}
function scaledText(unscaled, scale) {
  if (scale <= 0) return String(unscaled * 10n ** BigInt(-scale));
  if (unscaled < 0n) return `-${scaledText(-unscaled, scale)}`;
  const digits = String(unscaled).padStart(scale + 1, "0");
  return `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}
function unscaledBytes(unscaled) {
  const length = ((unscaled < 0n ? ~unscaled : unscaled).toString(2).length >> 3) + 1;
  const hex = BigInt.asUintN(8 * length, unscaled).toString(16);
  return Buffer.from(hex.padStart(2 * length, "0"), "hex");
}
function decimalText(bytes, scale) {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return scaledText(BigInt.asIntN(8 * bytes.length, BigInt(`0x0${buffer.toString("hex")}`)), scale);
}
var MAX_DIGITS;
var init_decimal = __esm({
  "schemas/formats/decimal.ts"() {
    "use strict";
    MAX_DIGITS = 2e5;
  }
});

// schemas/formats/avro/logical.ts
function digitsOf(bytes, { scale }) {
  if (bytes.length > MAX_DECIMAL_BYTES) throw new Misfit(`is a decimal of more than ${MAX_DIGITS} digits`);
  return decimalText(bytes, scale);
}
function bytesOfDigits(digits, { precision, scale, size }) {
  const unscaled = unscaledOf(digits, scale);
  if (unscaled === void 0)
    throw new Misfit(`must be a decimal number with at most ${scale} digits after the point`);
  if (String(unscaled < 0n ? -unscaled : unscaled).length > precision)
    throw new Misfit(`must be a decimal number with at most ${precision - scale} digits before the point`);
  const bytes = unscaledBytes(unscaled);
  return size === void 0 ? bytes : Buffer.concat([Buffer.alloc(size - bytes.length, unscaled < 0n ? 255 : 0), bytes]);
}
function meaningsOf(writer, reader) {
  const of = (type2, other) => type2.kind === "string" && meaningOfType(other) ? meaningOf("string") : meaningOfType(type2);
  return [of(writer, reader), of(reader, writer)];
}
function timeText(count2, { shows, unit }) {
  const nanos = BigInt(count2) * unit;
  if (shows === "time" && (nanos < 0n || nanos >= DAY)) return void 0;
  const fraction = (nanos % SECOND + SECOND) % SECOND;
  const date = new Date(Number((nanos - fraction) / MILLISECOND));
  if (!(date.getUTCFullYear() >= 0 && date.getUTCFullYear() <= 9999)) return void 0;
  const text = date.toISOString();
  if (shows === "date") return text.slice(0, 10);
  const digits = String(SECOND / unit + fraction / unit).slice(1);
  return `${text.slice(shows === "time" ? 11 : 0, 20)}${digits}${shows === "timestamp" ? "Z" : ""}`;
}
function nanosOfText(text, { shows }) {
  const whole = shows === "date" ? `${text}T00:00:00` : shows === "time" ? `1970-01-01T${text}` : text;
  const [, day, time, fraction = "", zone] = TIMESTAMP.exec(whole) ?? [];
  if (day === void 0 || zone !== void 0 !== (shows === "timestamp")) return void 0;
  const ms = Date.parse(`${day}T${time}${zone ?? "Z"}`);
  if (Number.isNaN(ms) || !(/* @__PURE__ */ new Date(`${day}T${time}Z`)).toISOString().startsWith(day)) return void 0;
  return BigInt(ms) * MILLISECOND + BigInt(fraction.padEnd(9, "0"));
}
function countOfTime(time, clock) {
  let nanos;
  if (typeof time === "string") nanos = nanosOfText(time, clock);
  else if (!Number.isNaN(time.getTime())) nanos = BigInt(time.getTime()) * MILLISECOND;
  if (nanos === void 0 || clock.shows === "time" && (nanos < 0n || nanos >= DAY))
    throw new Misfit(`must be a whole number, or a ${clock.shows} such as ${EXAMPLES[clock.shows]}`);
  return countOfNanos(nanos, clock);
}
function countOfNanos(nanos, { shows, unit }) {
  if (nanos % unit !== 0n) throw new Misfit(`is more precise than its type of ${shows} can hold`);
  const count2 = nanos / unit;
  return Number.isSafeInteger(Number(count2)) ? Number(count2) : count2;
}
var MAX_SCALE, MAX_DECIMAL_BYTES, decimalOf, MILLISECOND, SECOND, DAY, CLOCKS, clockOf, meaningOfType, EXAMPLES, TIMESTAMP;
var init_logical = __esm({
  "schemas/formats/avro/logical.ts"() {
    "use strict";
    init_decimal();
    init_exact_json();
    init_logical_types();
    init_misfit();
    init_model();
    MAX_SCALE = 1e3;
    MAX_DECIMAL_BYTES = Math.ceil(MAX_DIGITS / Math.log10(256));
    decimalOf = cached((type2) => {
      const { kind, properties } = type2;
      if (properties.get("logicalType") !== "decimal" || kind !== "bytes" && kind !== "fixed") return void 0;
      const whole = (json2) => json2 instanceof JsonNumber && json2.isInteger ? Number(json2.text) : NaN;
      const precision = whole(properties.get("precision"));
      const scale = properties.has("scale") ? whole(properties.get("scale")) : 0;
      const size = type2.kind === "fixed" ? type2.size : void 0;
      const room = size === void 0 ? Infinity : Math.floor((8 * size - 1) * Math.log10(2));
      const isValid = precision > 0 && precision <= room && scale >= 0 && scale <= Math.min(precision, MAX_SCALE);
      return isValid && (size ?? 0) <= MAX_DECIMAL_BYTES ? { precision, scale, size } : void 0;
    });
    MILLISECOND = 1000000n;
    SECOND = 1000n * MILLISECOND;
    DAY = 86400n * SECOND;
    CLOCKS = new Map([
      ["int date", { shows: "date", unit: DAY }],
      ["int time-millis", { shows: "time", unit: MILLISECOND }],
      ["long time-micros", { shows: "time", unit: 1000n }],
      ...["timestamp", "local-timestamp"].flatMap(
        (shows) => Object.entries({ millis: MILLISECOND, micros: 1000n, nanos: 1n }).map(
          ([name, unit]) => [`long ${shows}-${name}`, { shows, unit }]
        )
      )
    ]);
    clockOf = cached(({ kind, properties }) => {
      const name = properties.get("logicalType");
      return typeof name === "string" ? CLOCKS.get(`${kind} ${name}`) : void 0;
    });
    meaningOfType = cached((type2) => {
      const { kind, properties } = type2;
      if (kind === "string") return void 0;
      const [scale, parameters, name] = ["scale", "connect.parameters", "connect.name"].map(
        (key) => properties.get(key)
      );
      const logical = meaningOf(
        properties.get("logicalType"),
        scale instanceof JsonNumber ? scale.text : void 0
      );
      const isValid = properties.get("logicalType") === "decimal" ? kind === "bytes" || kind === "fixed" : logical?.time === void 0 || clockOf(type2) !== void 0;
      if (logical !== void 0 && isValid) return logical;
      if (name === branchName(type2)) return void 0;
      return meaningOf(name, parameters instanceof Map ? parameters.get("scale") : void 0);
    });
    EXAMPLES = {
      date: "2026-01-31",
      time: "23:59:58.123",
      timestamp: "2026-01-31T23:59:58.123Z",
      "local-timestamp": "2026-01-31T23:59:58.123"
    };
    TIMESTAMP = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)?$/;
  }
});

// builtin:node:util
var require_node_util = __commonJS({
  "builtin:node:util"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:util");
  }
});

// schemas/formats/avro/unions.ts
function shapeOfType(type2) {
  return decimalOf(type2) === void 0 ? SHAPES[type2.kind] : "a string";
}
function shapeOf(value) {
  if (typeof value === "string") return "a string";
  if (typeof value === "number" || typeof value === "bigint") return "a number";
  if (value === null || value === void 0) return "null";
  if (typeof value !== "object") return `a ${typeof value}`;
  if (Array.isArray(value)) return "an array";
  if (Object.getPrototypeOf(value) === Object.prototype) return "an object";
  if (import_node_util.types.isUint8Array(value)) return "bytes";
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  return tag === "Object" || tag === "Map" ? "an object" : `a ${tag}`;
}
function wrap(union, branch, value) {
  return value !== null && branchesOf(union).isWrapped ? { [branchName(branch)]: value } : value;
}
function unwrap(union, value) {
  const { isWrapped, byShape, byName } = branchesOf(union);
  if (!isWrapped || value === null) return [union.branches[byShape.get(shapeOf(value))], value];
  const [name, inner] = Object.entries(value)[0];
  return [union.branches[byName.get(name)], inner];
}
var import_node_util, SHAPES, branchesOf;
var init_unions = __esm({
  "schemas/formats/avro/unions.ts"() {
    "use strict";
    import_node_util = __toESM(require_node_util(), 1);
    init_logical();
    init_model();
    SHAPES = {
      null: "null",
      boolean: "a boolean",
      int: "a number",
      long: "a number",
      float: "a number",
      double: "a number",
      string: "a string",
      enum: "a string",
      bytes: "bytes",
      fixed: "bytes",
      array: "an array",
      map: "an object",
      record: "an object",
      union: "a union"
    };
    branchesOf = cached(({ branches }) => {
      const byShape = new Map(branches.map((branch, index) => [shapeOfType(branch), index]).reverse());
      const byName = new Map(branches.map((branch, index) => [branchName(branch), index]));
      return { isWrapped: byShape.size < branches.length, byShape, byName };
    });
  }
});

// schemas/formats/avro/json.ts
function jsonOfValue(type2, value, style) {
  switch (type2.kind) {
    case "null":
    case "boolean":
    case "string":
    case "enum":
      return value;
    case "int":
    case "long": {
      const clock = style === "plain" ? clockOf(type2) : void 0;
      return (clock && timeText(value, clock)) ?? new JsonNumber(value);
    }
    case "float":
    case "double":
      return Number.isFinite(value) ? floatJson(value, type2) : String(value);
    case "bytes":
    case "fixed": {
      const decimal2 = decimalOf(type2);
      if (decimal2 === void 0) return value.toString("latin1");
      if (style === "plain") return new JsonNumber(value);
      return bytesOfDigits(value, { ...decimal2, precision: Infinity }).toString("latin1");
    }
    case "array":
      return value.map((item) => jsonOfValue(type2.items, item, style));
    case "map":
      return new Map(
        Object.entries(value).map(([key, item]) => [key, jsonOfValue(type2.items, item, style)])
      );
    case "record":
      return new Map(
        type2.fields.map(({ name, type: type3 }) => [
          name,
          jsonOfValue(type3, value[name], style)
        ])
      );
    case "union": {
      const [branch, inner] = unwrap(type2, value);
      const json2 = jsonOfValue(branch, inner, style);
      const isBare = json2 === null || style === "plain" && namedBranch(type2, json2) === void 0 && branchesTaking(type2, json2).length === 1;
      return isBare ? json2 : /* @__PURE__ */ new Map([[branchName(branch), json2]]);
    }
    default:
      return type2;
  }
}
function floatJson(value, type2) {
  let shortest = value;
  const mostDigits = type2.kind === "float" && value !== 0 ? 9 : 0;
  for (let digits = 1; digits <= mostDigits; digits++) {
    shortest = Number(value.toPrecision(digits));
    if (Math.fround(shortest) === value) break;
  }
  const json2 = new JsonNumber(shortest);
  return json2.isInteger ? new JsonNumber(`${json2.text}.0`) : json2;
}
function takes(type2, json2) {
  const { kind } = type2;
  if (json2 === null) return kind === "null";
  if (typeof json2 === "boolean") return kind === "boolean";
  if (Array.isArray(json2)) return kind === "array";
  if (json2 instanceof Map) return kind === "map" || kind === "record";
  if (kind === "float" || kind === "double") return typeof json2 !== "string" || NOT_FINITE.has(json2);
  if (typeof json2 !== "string") return kind === "int" || kind === "long" || decimalOf(type2) !== void 0;
  const clock = clockOf(type2);
  if (clock !== void 0) return nanosOfText(json2, clock) !== void 0;
  return kind === "string" || kind === "enum" || kind === "bytes" || kind === "fixed";
}
function branchesTaking(union, json2) {
  return union.branches.filter((branch) => takes(branch, json2));
}
function namedBranch(union, json2) {
  if (!(json2 instanceof Map) || json2.size !== 1) return void 0;
  const [name] = json2.keys();
  return union.branches[branchesOf(union).byName.get(name) ?? -1];
}
function shapeOfJson(json2) {
  if (json2 === null) return "null";
  if (json2 instanceof JsonNumber) return "a number";
  return Array.isArray(json2) ? "an array" : json2 instanceof Map ? "an object" : `a ${typeof json2}`;
}
function valueOfJson(type2, json2, style, warn) {
  return new JsonReader(style, warn).read(type2, json2, 0);
}
function checkRange(value, type2) {
  if (value === void 0) throw wrongType("not a whole number", type2);
  const limit = type2.kind === "int" ? 2 ** 31 : 2 ** 63;
  if (value < -limit || value >= limit) throw wrongType("a number that is too large", type2);
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}
var NOT_FINITE, MAX_DETOURS, defaultOf, JsonReader;
var init_json = __esm({
  "schemas/formats/avro/json.ts"() {
    "use strict";
    init_decimal();
    init_exact_json();
    init_logical();
    init_misfit();
    init_model();
    init_unions();
    NOT_FINITE = /* @__PURE__ */ new Set(["NaN", "Infinity", "-Infinity"]);
    MAX_DETOURS = 1e5;
    defaultOf = cached((field) => {
      try {
        return new JsonReader("default").read(field.type, field.default ?? null, 0);
      } catch (error) {
        throw error instanceof Misfit ? new Misfit(`needs its default, but the default ${error.message}`) : error;
      }
    });
    JsonReader = class {
      /** A default has the standard style, but it never names the branch of a union. */
      #style;
      #warn;
      #detours = 0;
      constructor(style, warn) {
        this.#style = style;
        this.#warn = warn;
      }
      read(type2, json2, depth) {
        if (type2.kind === "union") return this.#union(type2, json2, depth);
        const clock = clockOf(type2);
        if (clock !== void 0 && typeof json2 === "string") return checkRange(countOfTime(json2, clock), type2);
        if (!takes(type2, json2)) throw wrongType(shapeOfJson(json2), type2);
        switch (type2.kind) {
          case "null":
          case "boolean":
          case "string":
            return json2;
          case "enum":
            if (type2.symbols.includes(json2)) return json2;
            throw new Misfit(`must be a symbol of ${type2.name}: ${type2.symbols.slice(0, 20).join(", ")}`);
          case "int":
          case "long":
            return checkRange(unscaledOf(json2.text, 0), type2);
          case "float":
          case "double": {
            if (typeof json2 === "string") return Number(json2);
            const number2 = Number(json2.text);
            if (Number.isFinite(type2.kind === "float" ? Math.fround(number2) : number2)) return number2;
            throw wrongType("a number that is too large", type2);
          }
          case "bytes":
          case "fixed":
            return this.#bytes(type2, json2);
          case "array":
            return json2.map((item) => this.#inner("[]", type2.items, item, depth));
          case "map":
            return Object.fromEntries(
              Array.from(json2, ([key, item]) => [key, this.#inner("[]", type2.items, item, depth)])
            );
          case "record":
            return this.#record(type2, json2, depth);
          default:
            return type2;
        }
      }
      #inner(step, type2, json2, depth) {
        try {
          checkDepth(depth + 1);
          return this.read(type2, json2, depth + 1);
        } catch (error) {
          throw within(step, error);
        }
      }
      #detour() {
        if (++this.#detours > MAX_DETOURS)
          throw new OverLimit("has too many defaults or unions inside each other");
      }
      #bytes(type2, json2) {
        const decimal2 = decimalOf(type2);
        if (json2 instanceof JsonNumber) return digitsOf(bytesOfDigits(json2.text, decimal2), decimal2);
        if (decimal2 !== void 0 && this.#style === "plain")
          return digitsOf(bytesOfDigits(json2, decimal2), decimal2);
        if (decimal2 !== void 0 && /^-?\d+(\.\d+)?$/.test(json2))
          this.#warn?.(
            "A decimal in quotes was read as bytes, as Avro's JSON encoding demands. If you mean its digits, write 12.50 without quotes."
          );
        if (/[\u0100-\uffff]/.test(json2))
          throw new Misfit("is bytes, so each character must be from \\u0000 to \\u00ff");
        if (type2.kind === "fixed" && json2.length !== type2.size)
          throw new Misfit(`has ${json2.length} bytes, but ${type2.name} has ${type2.size}`);
        const bytes = Buffer.from(json2, "latin1");
        return decimal2 === void 0 ? bytes : digitsOf(bytes, decimal2);
      }
      #record(type2, json2, depth) {
        const isDefault = this.#style === "default";
        for (const name of isDefault ? [] : json2.keys())
          if (!fieldsByName(type2).has(name))
            throw within(name.slice(0, 80), new Misfit(`is not a field of ${type2.name}`));
        const record = {};
        for (const field of type2.fields) {
          const { name } = field;
          if (json2.has(name)) setMember(record, name, this.#inner(name, field.type, json2.get(name), depth));
          else setMember(record, name, this.#missing(field, depth));
        }
        return record;
      }
      #missing(field, depth) {
        const { name, type: type2 } = field;
        if (field.default === void 0) {
          if (type2.kind === "union" && branchesOf(type2).byName.has("null")) return null;
          throw within(name, wrongType("missing", type2));
        }
        if (this.#style === "default") {
          this.#detour();
          return this.#inner(name, type2, field.default, depth);
        }
        try {
          return defaultOf(field);
        } catch (error) {
          throw within(name, error);
        }
      }
      #union(type2, json2, depth) {
        const tries = branchesTaking(type2, json2).map((branch) => [branch, json2]);
        const isLast = (branch) => branch.kind === "float" || typeof json2 === "string" && decimalOf(branch) !== void 0;
        if (this.#style !== "default") tries.sort(([a], [b]) => Number(isLast(a)) - Number(isLast(b)));
        const named = this.#style === "default" ? void 0 : namedBranch(type2, json2);
        if (named !== void 0) tries.unshift([named, [...json2.values()][0]]);
        let first;
        for (const [branch, inner] of tries) {
          try {
            return wrap(type2, branch, this.read(branch, inner, depth));
          } catch (error) {
            if (!(error instanceof Misfit) || error instanceof OverLimit) throw error;
            first ??= error;
            this.#detour();
          }
        }
        throw first ?? wrongType(shapeOfJson(json2), type2);
      }
    };
  }
});

// schemas/formats/avro/compare.ts
function fault(kind, what, reader, writer) {
  return { kind, path: [], steps: [], what, remedy: { reader, writer } };
}
function below(step, name, faults) {
  return faults.map((each) => ({
    ...each,
    steps: [step, ...each.steps],
    path: name === void 0 ? each.path : [name, ...each.path]
  }));
}
function namesMatch(reader, writer) {
  return shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name);
}
function matches(reader, writer) {
  if (reader.kind !== writer.kind) return PROMOTIONS[writer.kind]?.includes(reader.kind) ?? false;
  return !isNamed(reader) || namesMatch(reader, writer);
}
function sourcesOf(field, writer) {
  return [.../* @__PURE__ */ new Set([field.name, ...field.aliases])].flatMap((name) => fieldsByName(writer).get(name) ?? []);
}
function typeMismatch(reader, writer) {
  const [read2, written] = [describe(reader), describe(writer)];
  return fault(
    "TYPE_MISMATCH",
    `The writer writes ${written}, and the reader expects ${read2}.`,
    `Use a union that also has ${written}, or add a new field with a default for ${read2}.`,
    `Write only ${read2} here, and add a new field for ${written}.`
  );
}
function missingBranch(reader, writer) {
  const written = describe(writer);
  return fault(
    "MISSING_UNION_BRANCH",
    `The writer may write ${written}, and the reader's union ${describe(reader)} has no such branch.`,
    `Add ${written} to the union.`,
    `Write only the types ${describe(reader)} here, and add a new field for ${written}.`
  );
}
function nameMismatch(reader, writer) {
  const alias = writer.name.includes(".") || !reader.name.includes(".") ? writer.name : `.${writer.name}`;
  return fault(
    "NAME_MISMATCH",
    `The writer's ${writer.kind} is named ${writer.name}, and the reader expects ${reader.name}.`,
    `Keep the name ${writer.name}, or add "aliases": ["${alias}"] to ${reader.name}.`,
    `Keep the name ${reader.name}.`
  );
}
function missingSymbols(reader, writer) {
  const known = new Set(reader.symbols);
  const missing = writer.symbols.filter((symbol) => !known.has(symbol));
  if (missing.length === 0 || reader.default !== void 0) return [];
  const list = missing.join(", ");
  const found = fault(
    "MISSING_ENUM_SYMBOLS",
    `The writer may write ${list}, and the reader's enum ${reader.name} has neither that nor a default.`,
    `Keep ${list} in the enum, or give the enum a "default".`,
    `Leave out ${list}. First register a version whose enum has a "default", and move all consumers to it.`
  );
  return [{ ...found, symbol: missing[0] }];
}
function missingDefault(field) {
  if (field.default !== void 0 && isValidDefault(field)) return void 0;
  const lack = field.default === void 0 ? "has no default" : `has a default that is not a valid ${describe(field.type)}`;
  return fault(
    "READER_FIELD_MISSING_DEFAULT_VALUE",
    `The writer lacks the field ${field.name}, and the reader's field ${lack}.`,
    `Give ${field.name} a "default" of its type. For null, the type must be a union with "null". If the field was renamed, put its former name into "aliases".`,
    `Keep the field ${field.name}. To remove it, first register a version in which it has a "default", and move all consumers to it.`
  );
}
function isValidDefault(field) {
  try {
    defaultOf(field);
    return true;
  } catch (error) {
    if (error instanceof Misfit) return false;
    throw error;
  }
}
function twoSources(field, first, second) {
  return fault(
    "NAME_MISMATCH",
    `The reader's field ${field.name} and its aliases match both ${first.name} and ${second.name} of the writer.`,
    `Remove the alias ${second.name}.`,
    `Keep only one of the fields ${first.name} and ${second.name}.`
  );
}
var MAX_FAULTS, MAX_DEPTH2, PROMOTIONS, Comparison;
var init_compare = __esm({
  "schemas/formats/avro/compare.ts"() {
    "use strict";
    init_format();
    init_json();
    init_misfit();
    init_model();
    MAX_FAULTS = 50;
    MAX_DEPTH2 = 500;
    PROMOTIONS = {
      int: ["long", "float", "double"],
      long: ["float", "double"],
      float: ["double"],
      string: ["bytes"],
      bytes: ["string"]
    };
    Comparison = class {
      #known = /* @__PURE__ */ new Map();
      #depth = 0;
      faults(reader, writer) {
        const known = this.#known.get(reader) ?? /* @__PURE__ */ new Map();
        this.#known.set(reader, known);
        if (!known.has(writer)) {
          if (++this.#depth > MAX_DEPTH2)
            throw new SchemaError(`The schemas are nested more than ${MAX_DEPTH2} levels deep.`);
          known.set(writer, []);
          known.set(writer, this.#compare(reader, writer).slice(0, MAX_FAULTS));
          this.#depth--;
        }
        return known.get(writer);
      }
      /** The branch that reads the writer's values: of the same name if possible, and else the first that fits. */
      branchFor(reader, writer) {
        const rank = (branch) => branchName(branch) === branchName(writer) ? 0 : branch.kind === writer.kind ? 1 : 2;
        const candidates = reader.branches.filter((branch) => matches(branch, writer)).sort((a, b) => rank(a) - rank(b));
        return candidates.find((branch) => this.faults(branch, writer).length === 0) ?? candidates[0];
      }
      #compare(reader, writer) {
        if (writer.kind === "union")
          return writer.branches.flatMap((branch) => below({ branch }, void 0, this.faults(reader, branch)));
        if (reader.kind === "union") {
          const branch = this.branchFor(reader, writer);
          return branch === void 0 ? [missingBranch(reader, writer)] : this.faults(branch, writer);
        }
        if (reader.kind !== writer.kind) return matches(reader, writer) ? [] : [typeMismatch(reader, writer)];
        if ("items" in reader)
          return below("item", "[]", this.faults(reader.items, writer.items));
        if (!isNamed(reader) || !isNamed(writer)) return [];
        return [
          ...namesMatch(reader, writer) ? [] : [nameMismatch(reader, writer)],
          ...this.#contents(reader, writer)
        ];
      }
      #contents(reader, writer) {
        if (reader.kind === "record")
          return reader.fields.flatMap((field) => this.#field(field, writer));
        if (reader.kind === "enum") return missingSymbols(reader, writer);
        const { size } = writer;
        if (reader.size === size) return [];
        const remedy = (size2) => `Keep the size ${size2}, and add a new field for the other size.`;
        const what = `The writer's ${writer.name} has ${size} bytes, and the reader expects ${reader.size}.`;
        return [fault("FIXED_SIZE_MISMATCH", what, remedy(size), remedy(reader.size))];
      }
      #field(field, writer) {
        const [source, second] = sourcesOf(field, writer);
        if (source !== void 0 && second === void 0)
          return below({ field: source }, field.name, this.faults(field.type, source.type));
        const found = source === void 0 ? missingDefault(field) : twoSources(field, source, second);
        return found === void 0 ? [] : [{ ...found, path: [field.name] }];
      }
    };
  }
});

// schemas/formats/avro/changes.ts
function changesOf(readerRoot, writerRoot) {
  const changes = { dropped: [], rounded: [], misreadings: [] };
  const note2 = (list, text) => list.length < MAX_LISTED && list.push(text);
  const comparison = new Comparison();
  const seen = /* @__PURE__ */ new Map();
  const pairs = [[readerRoot, writerRoot, []]];
  for (const [reader, writer, path] of pairs) {
    if (reader === void 0 || reader === writer) continue;
    const place = (...more) => path.length + more.length === 0 ? "the value" : `the field ${pathOf([...path, ...more])}`;
    if (writer.kind === "union") for (const branch of writer.branches) pairs.push([reader, branch, path]);
    else if (reader.kind === "union") pairs.push([comparison.branchFor(reader, writer), writer, path]);
    else if (!matches(reader, writer)) continue;
    else if ("items" in writer) pairs.push([reader.items, writer.items, [...path, "[]"]]);
    else if (writer.kind === "enum") {
      const known = new Set(reader.symbols);
      for (const symbol of writer.symbols)
        if (!known.has(symbol)) note2(changes.dropped, `the symbol ${symbol} of ${place()}`);
    } else if (writer.kind === "record") {
      const readers = seen.get(writer) ?? seen.set(writer, /* @__PURE__ */ new Set()).get(writer);
      if (readers.has(reader)) continue;
      readers.add(reader);
      const unread = new Set(writer.fields);
      for (const field of reader.fields)
        for (const source of sourcesOf(field, writer)) {
          unread.delete(source);
          pairs.push([field.type, source.type, [...path, field.name]]);
        }
      for (const { name } of unread) note2(changes.dropped, place(name));
    } else {
      if (["int", "long"].includes(writer.kind) && ["float", "double"].includes(reader.kind))
        note2(changes.rounded, place());
      const isFromConnect = [writer, reader].some(({ properties }) => properties.has("connect.name"));
      changes.misreadings.push(...misreadingOf(pathOf(path), ...meaningsOf(writer, reader), isFromConnect));
    }
  }
  return changes;
}
var MAX_LISTED;
var init_changes = __esm({
  "schemas/formats/avro/changes.ts"() {
    "use strict";
    init_logical_types();
    init_compare();
    init_logical();
    init_misfit();
    MAX_LISTED = 20;
  }
});

// schemas/formats/floats.ts
function shortFloat(value) {
  const float = Math.fround(value);
  if (float === 0) return float;
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return short;
  }
  return Number(float.toPrecision(9));
}
function roundsInteger(value) {
  return Number.isInteger(value) && Math.fround(value) !== value && shortFloat(value) !== value;
}
var FLOAT_ROUNDS;
var init_floats = __esm({
  "schemas/formats/floats.ts"() {
    "use strict";
    FLOAT_ROUNDS = "An integer was rounded, because its field is a float, which holds about 7 digits. Change the field to a double or an integer type.";
  }
});

// schemas/formats/avro/encode.ts
function encode(type2, value, room, warn) {
  const output = new Output(room);
  writerOf(type2)(output, value);
  const bytes = output.finish();
  if (output.hasRounded) warn?.(FLOAT_ROUNDS);
  return bytes;
}
function refuse(value, type2) {
  throw wrongType(value === void 0 ? "missing" : shapeOf(value), type2);
}
function refuseHidden() {
  throw new Misfit(HIDDEN_MEMBERS);
}
function integerWriter(type2) {
  const clock = clockOf(type2);
  const limit = type2.kind === "int" ? 2 ** 31 : 2 ** 63;
  return (output, given) => {
    const isTime2 = clock !== void 0 && typeof given !== "number" && (typeof given === "string" || import_node_util2.types.isDate(given));
    const value = isTime2 ? countOfTime(given, clock) : given;
    if (typeof value !== "number" && typeof value !== "bigint") refuse(value, type2);
    if (value < -limit || value >= limit) throw wrongType("a number that is too large", type2);
    if (typeof value === "number" && !Number.isSafeInteger(value))
      throw Number.isInteger(value) ? new Misfit("is a number beyond 2^53, which may have been rounded. Use a bigint") : wrongType("not a whole number", type2);
    output.long(value);
  };
}
function floatWriter(type2) {
  const size = type2.kind === "float" ? 4 : 8;
  return (output, value) => {
    if (typeof value !== "number" && typeof value !== "bigint") refuse(value, type2);
    const stored = size === 4 ? Math.fround(Number(value)) : Number(value);
    if (!Number.isFinite(stored) && (typeof value === "bigint" || Number.isFinite(value)))
      throw wrongType("a number that is too large", type2);
    if (typeof value === "bigint" && BigInt(stored) !== value)
      throw wrongType("a bigint with too many digits", type2);
    if (size === 4 && roundsInteger(Number(value))) output.hasRounded = true;
    output.float(stored, size);
  };
}
function bytesWriter(type2) {
  const decimal2 = decimalOf(type2);
  return (output, value) => {
    const isDigits = decimal2 !== void 0 && ["string", "number", "bigint"].includes(typeof value);
    const bytes = isDigits ? bytesOfDigits(String(value), decimal2) : value;
    if (!import_node_util2.types.isUint8Array(bytes)) refuse(value, type2);
    if (type2.kind !== "fixed") output.long(bytes.length);
    else if (bytes.length !== type2.size)
      throw new Misfit(`has ${bytes.length} bytes, but ${type2.name} has ${type2.size}`);
    output.fixed(bytes);
  };
}
function enumWriter(type2) {
  const indexes = new Map(type2.symbols.map((symbol, index) => [symbol, index]));
  return (output, value) => {
    const index = indexes.get(value);
    if (index !== void 0) return output.long(index);
    if (typeof value !== "string") return refuse(value, type2);
    const more = type2.symbols.length > 20 ? ", \u2026" : "";
    throw new Misfit(`must be a symbol of ${type2.name}: ${type2.symbols.slice(0, 20).join(", ")}${more}`);
  };
}
function collectionWriter(type2) {
  const write = writerOf(type2.items);
  const isArray = type2.kind === "array";
  const writeEntry = (output, entry) => {
    const [key, value] = entry;
    if (typeof key !== "string") throw new Misfit("has a key that is not a string");
    output.string(key);
    write(output, value);
  };
  return (output, value) => {
    if (shapeOf(value) !== (isArray ? "an array" : "an object")) refuse(value, type2);
    const items = isArray ? value : import_node_util2.types.isMap(value) ? [...value] : visibleMembers(value) ?? refuseHidden();
    checkDepth(++output.depth);
    if (items.length > 0) output.long(items.length);
    try {
      for (const item of items) (isArray ? write : writeEntry)(output, item);
    } catch (error) {
      throw within("[]", error);
    }
    output.byte(0);
    output.depth--;
  };
}
function recordWriter(type2) {
  let fields;
  const known = fieldsByName(type2);
  return (output, given) => {
    if (shapeOf(given) !== "an object") refuse(given, type2);
    const value = given instanceof Map ? Object.fromEntries(given) : given;
    fields ??= type2.fields.map((field) => ({
      field,
      write: writerOf(field.type),
      isInherited: field.name in {}
    }));
    const names2 = Object.keys(value);
    if (names2.length === 0 && visibleMembers(value, () => known) === void 0) refuseHidden();
    for (const name of names2)
      if (!known.has(name) && value[name] !== void 0)
        throw within(name.slice(0, 80), new Misfit(`is not a field of ${type2.name}`));
    checkDepth(++output.depth);
    for (const { field, write, isInherited } of fields) {
      const member = isInherited && !Object.hasOwn(value, field.name) ? void 0 : value[field.name];
      try {
        write(output, member === void 0 && field.default !== void 0 ? defaultOf(field) : member);
      } catch (error) {
        throw within(field.name, error);
      }
    }
    output.depth--;
  };
}
function unionWriter(type2) {
  const { isWrapped, byShape, byName } = branchesOf(type2);
  const writers = type2.branches.map(writerOf);
  const takesNames = isWrapped || !byShape.has("an object");
  function writeBranch(output, index, value) {
    output.long(index);
    writers[index](output, value);
  }
  const order = [...writers.keys()].sort(
    (a, b) => Number(type2.branches[a].kind === "float") - Number(type2.branches[b].kind === "float")
  );
  function writeFirstFit(output, value) {
    const { at, depth, hasRounded } = output;
    let deepest;
    for (const index of order) {
      try {
        return writeBranch(output, index, value);
      } catch (error) {
        if (!(error instanceof Misfit) || error instanceof OverLimit) throw error;
        if (error.steps.length > (deepest?.steps.length ?? 0)) deepest = error;
        Object.assign(output, { at, depth, hasRounded });
        output.countTry();
      }
    }
    throw deepest ?? wrongType(`${shapeOf(value)} that fits no branch`, type2);
  }
  return (output, value) => {
    const shape = shapeOf(value);
    if (shape === "an object" && takesNames) {
      const entries = Object.entries(value);
      const named = entries.length === 1 ? byName.get(entries[0][0]) : void 0;
      if (named !== void 0) return writeBranch(output, named, entries[0][1]);
    }
    const index = isWrapped && shape !== "null" ? void 0 : byShape.get(shape);
    if (index !== void 0) return writeBranch(output, index, value);
    if (shape === "null") return refuse(value, type2);
    const others2 = type2.branches.filter((branch) => branch.kind !== "null");
    if (others2.length === 1) return writeBranch(output, type2.branches.indexOf(others2[0]), value);
    writeFirstFit(output, value);
  };
}
var import_node_util2, writerOf;
var init_encode = __esm({
  "schemas/formats/avro/encode.ts"() {
    "use strict";
    import_node_util2 = __toESM(require_node_util(), 1);
    init_floats();
    init_members();
    init_binary();
    init_json();
    init_logical();
    init_misfit();
    init_model();
    init_unions();
    writerOf = cached((type2) => {
      switch (type2.kind) {
        case "null":
          return (_, value) => void (value === null || value === void 0 || refuse(value, type2));
        case "boolean":
          return (output, value) => output.byte(typeof value === "boolean" ? Number(value) : refuse(value, type2));
        case "int":
        case "long":
          return integerWriter(type2);
        case "float":
        case "double":
          return floatWriter(type2);
        case "string":
          return (output, value) => output.string(typeof value === "string" ? value : refuse(value, type2));
        case "bytes":
        case "fixed":
          return bytesWriter(type2);
        case "enum":
          return enumWriter(type2);
        case "array":
        case "map":
          return collectionWriter(type2);
        case "record":
          return recordWriter(type2);
        case "union":
          return unionWriter(type2);
        default:
          return type2;
      }
    });
  }
});

// schemas/formats/avro/decode.ts
function decoderOf(writer, reader, onRound, onDrop) {
  const read2 = new Resolver(onRound, onDrop).of(writer, reader);
  return (bytes, start) => {
    const input = new Input(bytes, start);
    const value = read2(input);
    if (input.at === bytes.length) return value;
    throw new Misfit(
      `ends ${bytes.length - input.at} bytes before the record does, so the record has another schema`
    );
  };
}
function failing(problem) {
  return () => {
    throw new Misfit(problem);
  };
}
function peeking(read2) {
  return (input) => {
    const { at } = input;
    const value = read2(input);
    input.at = at;
    return value;
  };
}
function readBoolean(input) {
  const byte = input.byte();
  if (byte > 1) throw new Misfit("is a boolean that is neither 0 nor 1");
  return byte === 1;
}
function integerRead(writer, reader, onRound) {
  const read2 = writer.kind === "int" ? (input) => input.int() : (input) => input.long();
  if (reader.kind === "float" || reader.kind === "double")
    return (input) => {
      const exact = read2(input);
      const number2 = reader.kind === "float" ? Math.fround(Number(exact)) : Number(exact);
      if (number2 < exact || number2 > exact) onRound();
      return number2;
    };
  return read2;
}
function converting(read2, writer, reader) {
  const change = meaningChange(...meaningsOf(writer, reader));
  if (change === void 0) return read2;
  const refuse2 = failing(change.refusal);
  return (input) => change.convert(read2(input)) ?? refuse2(input);
}
function bytesRead(writer, reader) {
  if (writer.kind === "fixed" && reader.kind === "fixed" && writer.size !== reader.size)
    return failing(`was written with ${writer.size} bytes, but the reader expects ${reader.size}`);
  const read2 = (input) => input.fixed(writer.kind === "fixed" ? writer.size : input.int());
  const [from, to] = [decimalOf(writer), decimalOf(reader)];
  if (from && (to || reader.kind === "string")) return (input) => digitsOf(read2(input), from);
  if (to && writer.kind === "string") return (input) => digitsOf(bytesOfDigits(input.string(), to), to);
  if (to) return converting((input) => digitsOf(read2(input), to), writer, reader);
  return converting(reader.kind === "string" ? (input) => input.string() : read2, writer, reader);
}
function enumRead(writer, reader, onDrop) {
  const known = new Set(reader.symbols);
  const symbols = writer.symbols.map((symbol) => known.has(symbol) ? symbol : reader.default);
  return (input) => {
    const index = input.int();
    const symbol = symbols[index];
    if (symbol === void 0) throw new Misfit(`has a symbol that the enum ${reader.name} lacks`);
    if (symbol !== writer.symbols[index]) onDrop();
    return symbol;
  };
}
function arrayRead(read2) {
  return (input) => {
    const items = [];
    checkDepth(++input.depth);
    try {
      for (let count2 = input.block(); count2 > 0; count2 = input.block())
        while (count2-- > 0) items.push(read2(input));
    } catch (error) {
      throw within("[]", error);
    }
    input.depth--;
    return items;
  };
}
function mapRead(read2) {
  return (input) => {
    const map = {};
    checkDepth(++input.depth);
    try {
      for (let count2 = input.block(); count2 > 0; count2 = input.block())
        while (count2-- > 0) setMember(map, input.string(), read2(input));
    } catch (error) {
      throw within("[]", error);
    }
    input.depth--;
    return map;
  };
}
var Resolver;
var init_decode = __esm({
  "schemas/formats/avro/decode.ts"() {
    "use strict";
    init_exact_json();
    init_logical_types();
    init_binary();
    init_compare();
    init_encode();
    init_json();
    init_logical();
    init_misfit();
    init_model();
    init_unions();
    Resolver = class {
      #reads = /* @__PURE__ */ new Map();
      #comparison = new Comparison();
      #onRound;
      #onDrop;
      constructor(onRound, onDrop) {
        this.#onDrop = onDrop;
        this.#onRound = onRound;
      }
      of(writer, reader) {
        const reads = this.#reads.get(writer) ?? /* @__PURE__ */ new Map();
        this.#reads.set(writer, reads);
        if (!reads.has(reader)) reads.set(reader, this.#resolve(writer, reader));
        return reads.get(reader);
      }
      #resolve(writer, reader) {
        if (writer.kind === "union") return this.#union(writer, reader);
        const mismatch = () => failing(`was written as ${describe(writer)}, but the reader expects ${describe(reader)}`);
        if (reader.kind === "union") {
          const branch = this.#comparison.branchFor(reader, writer);
          return branch === void 0 ? mismatch() : this.#branch(writer, reader, branch);
        }
        if (!matches(reader, writer)) return mismatch();
        switch (writer.kind) {
          case "null":
            return () => null;
          case "boolean":
            return readBoolean;
          case "int":
          case "long":
            return converting(integerRead(writer, reader, this.#onRound), writer, reader);
          case "float":
            return converting((input) => input.bytes.readFloatLE(input.skip(4)), writer, reader);
          case "double":
            return converting((input) => input.bytes.readDoubleLE(input.skip(8)), writer, reader);
          case "string":
          case "bytes":
          case "fixed":
            return bytesRead(writer, reader);
          case "enum":
            return enumRead(writer, reader, this.#onDrop);
          case "array":
          case "map":
            return (writer.kind === "array" ? arrayRead : mapRead)(
              this.of(writer.items, reader.items)
            );
          case "record":
            return this.#record(writer, reader);
          default:
            return writer;
        }
      }
      #union(writer, reader) {
        const reads = writer.branches.map(
          (branch) => writer === reader ? this.#branch(branch, writer, branch) : this.of(branch, reader)
        );
        return (input) => {
          const read2 = reads[input.int()];
          if (read2 === void 0) throw new Misfit(`has a branch that the union ${describe(writer)} lacks`);
          return read2(input);
        };
      }
      #branch(writer, union, branch) {
        const read2 = this.of(writer, branch);
        const name = branchName(branch);
        return branchesOf(union).isWrapped && branch.kind !== "null" ? (input) => ({ [name]: read2(input) }) : read2;
      }
      #record(writer, reader) {
        let fields;
        const blank = Object.fromEntries(reader.fields.map(({ name }) => [name, null]));
        return (input) => {
          fields ??= this.#fields(writer, reader);
          checkDepth(++input.depth);
          input.spend(writer.fields.length);
          const record = { ...blank };
          let index = 0;
          try {
            for (; index < fields.length; index++) {
              const field = fields[index];
              const value = field.read(input);
              if (!field.isSkipped) record[field.name] = value;
              else if (value !== null) this.#onDrop();
            }
          } catch (error) {
            throw within(fields[index].name, error);
          }
          input.depth--;
          return record;
        };
      }
      #fields(writer, reader) {
        const targets = /* @__PURE__ */ new Map();
        const added = [];
        for (const field of reader.fields) {
          const [source, second] = writer === reader ? [field] : sourcesOf(field, writer);
          if (source !== void 0 && second === void 0)
            targets.set(source, [...targets.get(source) ?? [], field]);
          else {
            const read2 = source === void 0 ? this.#default(field) : failing("matches two fields of the writer");
            added.push({ name: field.name, read: read2, isSkipped: false });
          }
        }
        const written = writer.fields.flatMap((source) => {
          const fields = targets.get(source);
          if (fields === void 0)
            return [{ name: source.name, read: this.of(source.type, source.type), isSkipped: true }];
          return fields.map(({ name, type: type2 }, index) => {
            const read2 = this.of(source.type, type2);
            return { name, read: index === fields.length - 1 ? read2 : peeking(read2), isSkipped: false };
          });
        });
        return [...written, ...added];
      }
      /** Each record decodes the default again, so that no two records share an object. */
      #default(field) {
        if (field.default === void 0) return failing("was not written, and the reader has no default for it");
        if (field.default === null && field.type.kind === "union" && branchesOf(field.type).byName.has("null"))
          return () => null;
        const read2 = this.of(field.type, field.type);
        let bytes;
        return () => read2(new Input(bytes ??= encode(field.type, defaultOf(field), 0), 0));
      }
    };
  }
});

// schemas/formats/avro/example.ts
function exampleOf(writer, { steps, symbol }) {
  let valuesLeft = MAX_VALUES;
  function sample(type2, way) {
    valuesLeft -= type2.kind === "fixed" ? 1 + type2.size / 8 : 1;
    if (valuesLeft < 0) throw new Misfit();
    const step = way?.[0];
    const rest = way?.slice(1);
    switch (type2.kind) {
      case "null":
        return null;
      case "boolean":
        return true;
      case "int":
      case "long":
        return 1;
      case "float":
      case "double":
        return 1.5;
      case "string":
        return "a";
      case "bytes":
      case "fixed": {
        const [bytes, decimal2] = [Buffer.alloc(type2.kind === "fixed" ? type2.size : 1), decimalOf(type2)];
        return decimal2 === void 0 ? bytes.fill("a") : digitsOf(bytes, decimal2);
      }
      case "enum":
        return (way && symbol) ?? type2.symbols[0] ?? none();
      case "array":
        return step === void 0 ? [] : [sample(type2.items, rest)];
      case "map":
        return step === void 0 ? {} : { a: sample(type2.items, rest) };
      case "record": {
        const next = typeof step === "object" && "field" in step ? step.field : void 0;
        return Object.fromEntries(
          type2.fields.map((field) => [field.name, sample(field.type, field === next ? rest : void 0)])
        );
      }
      case "union": {
        if (typeof step === "object" && "branch" in step)
          return wrap(type2, step.branch, sample(step.branch, rest));
        const { branches } = type2;
        const branch = branches.find(({ kind }) => kind === "null") ?? branches.find(({ kind }) => kind !== "record") ?? branches[0] ?? none();
        return wrap(type2, branch, sample(branch, void 0));
      }
      default:
        return type2;
    }
  }
  try {
    return printJson(jsonOfValue(writer, sample(writer, steps), "plain"));
  } catch (error) {
    if (error instanceof Misfit) return void 0;
    throw error;
  }
}
function none() {
  throw new Misfit();
}
var MAX_VALUES;
var init_example = __esm({
  "schemas/formats/avro/example.ts"() {
    "use strict";
    init_exact_json();
    init_json();
    init_logical();
    init_misfit();
    init_unions();
    MAX_VALUES = 300;
  }
});

// schemas/formats/avro/print.ts
function jsonOfType(root, { isImported, isNormalized = false }) {
  const defined = /* @__PURE__ */ new Set();
  function object(members) {
    return new Map(members.filter((member) => member[1] !== void 0));
  }
  function propertiesOf({ properties }) {
    return [...isNormalized ? sorted(properties) : properties];
  }
  function aliases(names2) {
    return names2.length === 0 ? [] : [["aliases", isNormalized ? names2.toSorted() : [...names2]]];
  }
  function field(field2, namespace, depth) {
    return object([
      ["name", field2.name],
      ["type", print(field2.type, namespace, depth)],
      ["doc", field2.doc],
      ["default", isNormalized && field2.default !== void 0 ? sorted(field2.default) : field2.default],
      ["order", field2.order === "ascending" ? void 0 : field2.order],
      ...aliases(field2.aliases),
      ...propertiesOf(field2)
    ]);
  }
  function body(type2, depth) {
    if (type2.kind === "fixed") return [["size", new JsonNumber(type2.size)]];
    if (type2.kind === "record")
      return [["fields", type2.fields.map((each) => field(each, namespaceOf(type2.name), depth + 3))]];
    return [
      ["symbols", [...type2.symbols]],
      ["default", type2.default]
    ];
  }
  function named(type2, outer, depth) {
    if (defined.has(type2.name) || isImported(type2.name)) return relativeName(type2.name, outer);
    defined.add(type2.name);
    const namespace = namespaceOf(type2.name);
    const alias = (name) => namespace !== "" && !name.includes(".") ? `.${name}` : relativeName(name, namespace);
    return object([
      ["type", type2.kind === "record" && type2.isError ? "error" : type2.kind],
      ["name", shortName(type2.name)],
      ["namespace", namespace === outer ? void 0 : namespace],
      ["doc", type2.doc],
      ...body(type2, depth),
      ...propertiesOf(type2),
      ...aliases(type2.aliases.map(alias))
    ]);
  }
  function print(type2, namespace, depth) {
    if (depth > MAX_JSON_DEPTH)
      throw new SchemaError(`The schema is nested more than ${MAX_JSON_DEPTH} levels deep.`);
    if (isNamed(type2)) return named(type2, namespace, depth);
    if (type2.kind === "union") return type2.branches.map((branch) => print(branch, namespace, depth + 1));
    const members = propertiesOf(type2);
    if ("items" in type2)
      members.unshift([type2.kind === "array" ? "items" : "values", print(type2.items, namespace, depth + 1)]);
    return members.length === 0 ? type2.kind : object([["type", type2.kind], ...members]);
  }
  return print(root, "", 0);
}
function relativeName(name, namespace) {
  const short = shortName(name);
  return namespaceOf(name) === namespace && !isPrimitive(short) && !KEYWORDS.has(short) ? short : name;
}
function sorted(json2) {
  if (Array.isArray(json2)) return json2.map(sorted);
  if (!(json2 instanceof Map)) return json2;
  return new Map([...json2.keys()].sort().map((key) => [key, sorted(json2.get(key))]));
}
function prettyText(json2, margin = "\n") {
  if (!(json2 instanceof Map || Array.isArray(json2))) return printJson(json2);
  const inner = `${margin}  `;
  const parts = Array.isArray(json2) ? json2.map((item) => prettyText(item, inner)) : Array.from(
    json2,
    ([key, member]) => `${JSON.stringify(key)}: ${key === "fields" ? fieldLines(member, inner) : prettyText(member, inner)}`
  );
  const [open, close] = Array.isArray(json2) ? "[]" : "{}";
  const line = parts.join(", ");
  if (line.length <= LINE_CHARS && !line.includes("\n")) return `${open}${line}${close}`;
  return `${open}${inner}${parts.join(`,${inner}`)}${margin}${close}`;
}
function fieldLines(fields, margin) {
  if (!Array.isArray(fields) || fields.length === 0) return prettyText(fields, margin);
  return `[${fields.map((field) => `${margin}  ${prettyText(field, `${margin}  `)}`).join(",")}${margin}]`;
}
var KEYWORDS, LINE_CHARS;
var init_print = __esm({
  "schemas/formats/avro/print.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_model();
    KEYWORDS = /* @__PURE__ */ new Set(["record", "enum", "array", "map", "union", "fixed"]);
    LINE_CHARS = 100;
  }
});

// schemas/formats/avro/parse.ts
function parseSchema(text, references) {
  const names2 = /* @__PURE__ */ new Map();
  for (const [name, referenced] of references) {
    try {
      new Parser(names2).parse(referenced);
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      throw new SchemaError(`The reference ${quoted(name)} is not valid. ${error.message}`);
    }
  }
  const imported = new Set(names2.keys());
  return { root: new Parser(names2).parse(text), imported };
}
function jsonOfText(text) {
  const size = Buffer.byteLength(text);
  if (size > MAX_SCHEMA_BYTES)
    throw new SchemaError(`The schema has ${size} bytes. The limit is ${MAX_SCHEMA_BYTES} bytes.`);
  try {
    return parseJson(text, { allowsComments: true });
  } catch (error) {
    throw error instanceof JsonError ? new SchemaError(`An Avro schema must be JSON. ${error.message}`) : error;
  }
}
function definitionOf(type2) {
  return printJson(jsonOfType(type2, { isImported: (name) => name !== type2.name }), { sortsNames: true });
}
function fullName(name, namespace) {
  if (name.startsWith(".")) return name.slice(1);
  return name.includes(".") || namespace === "" ? name : `${namespace}.${name}`;
}
function sizeOf(json2, place) {
  const size = json2.get("size");
  if (size instanceof JsonNumber && size.isInteger && size.value >= 0 && size.value < 2 ** 31)
    return Number(size.value);
  return fail(place, `"size" is ${quoted(size)}. It must be the number of bytes`);
}
function symbolsOf(json2, place) {
  const symbols = listAt(json2, "symbols", place).map((symbol) => checkName(symbol, "symbol", place));
  checkUnique(symbols, "the enum has the symbol", place);
  const usual = optionalText(json2, "default");
  if (usual !== void 0 && !symbols.includes(usual))
    fail(place, `the enum's default is ${quoted(usual)}. It must be one of the symbols`);
  return { symbols, default: usual };
}
function aliasesOf(json2, place) {
  const aliases = json2.has("aliases") ? listAt(json2, "aliases", place) : [];
  if (aliases.every((alias) => typeof alias === "string")) return [...new Set(aliases)];
  return fail(place, `"aliases" is ${quoted(aliases)}. It must be a list of names in quotes`);
}
function others(json2, keys) {
  return new Map([...json2].filter(([key]) => !keys.includes(key)));
}
function optionalText(json2, key) {
  const value = json2.get(key);
  return typeof value === "string" ? value : void 0;
}
function textAt(json2, key, place) {
  return optionalText(json2, key) ?? fail(place, `"${key}" is ${quoted(json2.get(key))}. It must be a string in quotes`);
}
function listAt(json2, key, place) {
  const value = json2.get(key);
  return Array.isArray(value) ? value : fail(place, `"${key}" is ${quoted(value)}. It must be a list`);
}
function checkName(name, what, place) {
  if (typeof name === "string" && NAME.test(name)) return name;
  return fail(
    place,
    `the ${what} ${quoted(name)} is not valid. Use letters, digits and _, and no digit at the start`
  );
}
function checkUnique(names2, what, place) {
  const seen = /* @__PURE__ */ new Set();
  for (const name of names2) {
    if (seen.has(name)) fail(place, `${what} ${quoted(name)} twice. Remove one of them`);
    seen.add(name);
  }
}
function quoted(json2) {
  const text = json2 === void 0 ? "missing" : printJson(json2);
  return text.length > MAX_QUOTED_CHARS ? `${text.slice(0, MAX_QUOTED_CHARS)}\u2026` : text;
}
function fail({ path }, problem) {
  throw new SchemaError(`${path === "" ? "At the top of the schema" : `In the field ${path}`}, ${problem}.`);
}
var NAME, TYPE_KEYS, FIELD_KEYS, ORDERS, MAX_QUOTED_CHARS, Parser;
var init_parse = __esm({
  "schemas/formats/avro/parse.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_model();
    init_print();
    NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u;
    TYPE_KEYS = [
      "type",
      "name",
      "namespace",
      "doc",
      "aliases",
      "fields",
      "symbols",
      "items",
      "values",
      "size"
    ];
    FIELD_KEYS = ["type", "name", "doc", "aliases", "default", "order"];
    ORDERS = ["ascending", "descending", "ignore"];
    MAX_QUOTED_CHARS = 80;
    Parser = class {
      #names;
      /** Names that were used before their definition, with the place of the first use. */
      #awaited = /* @__PURE__ */ new Map();
      #repeated = [];
      constructor(names2) {
        this.#names = names2;
      }
      parse(text) {
        const root = this.#type(jsonOfText(text), { namespace: "", path: "" });
        for (const [name, place] of this.#awaited)
          fail(
            place,
            `the type ${quoted(name)} is unknown. Define it, add a reference to its schema, or use one of ${PRIMITIVES.join(", ")}`
          );
        for (const [type2, place] of this.#repeated)
          if (definitionOf(type2) !== definitionOf(this.#names.get(type2.name)))
            fail(place, `${type2.name} has a second, different definition. Rename one of the two types`);
        return root;
      }
      #type(json2, place) {
        if (typeof json2 === "string") return this.#find(json2, place);
        if (Array.isArray(json2)) return this.#union(json2, place);
        if (!(json2 instanceof Map))
          return fail(
            place,
            `the type is ${quoted(json2)}. A type is a name in quotes, an object, or a list for a union`
          );
        const kind = textAt(json2, "type", place);
        if (isPrimitive(kind)) return { kind, properties: others(json2, TYPE_KEYS) };
        if (kind === "array" || kind === "map") {
          const key = kind === "array" ? "items" : "values";
          if (!json2.has(key)) fail(place, `the ${kind} has no "${key}". Add the type of its ${key}`);
          return { kind, items: this.#type(json2.get(key), place), properties: others(json2, TYPE_KEYS) };
        }
        if (["record", "error", "enum", "fixed"].includes(kind)) return this.#define(kind, json2, place);
        return this.#find(kind, place);
      }
      #find(name, place) {
        if (isPrimitive(name)) return { kind: name, properties: /* @__PURE__ */ new Map() };
        const full = fullName(name, place.namespace);
        const known = this.#names.get(full) ?? this.#names.get(name);
        if (known !== void 0) return known;
        this.#awaited.set(full, place);
        return this.#declare(full);
      }
      /** The definition fills this object later, so that all uses of the name have the same object. */
      #declare(name) {
        const type2 = { name };
        this.#names.set(name, type2);
        return type2;
      }
      #union(list, place) {
        if (list.some(Array.isArray))
          fail(place, "a union is directly inside a union. Write one list of all types");
        const branches = list.map((branch) => this.#type(branch, place));
        checkUnique(branches.map(branchName), "the union has the type", place);
        return { kind: "union", branches, properties: /* @__PURE__ */ new Map() };
      }
      #define(kind, json2, place) {
        const name = fullName(textAt(json2, "name", place), optionalText(json2, "namespace") ?? place.namespace);
        checkName(shortName(name), "name", place);
        if (isPrimitive(name)) fail(place, `"${name}" is a primitive type. Give the ${kind} another name`);
        const namespace = namespaceOf(name);
        const isRepeated = !this.#awaited.delete(name) && this.#names.has(name);
        const type2 = this.#names.get(name) ?? this.#declare(name);
        const definition = {
          name,
          doc: optionalText(json2, "doc"),
          aliases: [...new Set(aliasesOf(json2, place).map((alias) => fullName(alias, namespace)))],
          properties: others(json2, kind === "enum" ? [...TYPE_KEYS, "default"] : TYPE_KEYS),
          ...this.#body(kind, json2, { namespace, path: place.path })
        };
        if (!isRepeated) return Object.assign(type2, definition);
        this.#repeated.push([definition, place]);
        return type2;
      }
      #body(kind, json2, place) {
        if (kind === "fixed") return { kind: "fixed", size: sizeOf(json2, place) };
        if (kind === "enum") return { kind: "enum", ...symbolsOf(json2, place) };
        const fields = listAt(json2, "fields", place).map((field) => this.#field(field, place));
        checkUnique(
          fields.map((field) => field.name),
          "the record has the field",
          place
        );
        return { kind: "record", isError: kind === "error", fields };
      }
      #field(json2, record) {
        if (!(json2 instanceof Map))
          fail(record, `a field is ${quoted(json2)}. A field is an object with "name" and "type"`);
        const name = textAt(json2, "name", record);
        checkName(name, "field's name", record);
        const place = { ...record, path: record.path === "" ? name : `${record.path}.${name}` };
        const order = json2.has("order") ? textAt(json2, "order", place).toLowerCase() : "ascending";
        if (!ORDERS.includes(order)) fail(place, `"order" is ${quoted(order)}. Use one of ${ORDERS.join(", ")}`);
        return {
          name,
          type: this.#type(json2.get("type"), place),
          doc: optionalText(json2, "doc"),
          default: json2.get("default"),
          order,
          aliases: aliasesOf(json2, place),
          properties: others(json2, FIELD_KEYS)
        };
      }
    };
  }
});

// schemas/formats/avro/retyped.ts
function levelsOf(type2) {
  const [item, second] = "items" in type2 ? withoutNull(type2.items) : [];
  return item === void 0 || second !== void 0 ? [type2] : [type2, ...levelsOf(item)];
}
function withFields(root, change) {
  const copies = /* @__PURE__ */ new Map();
  function copyOf(type2) {
    if (type2.kind === "union") return { ...type2, branches: type2.branches.map(copyOf) };
    if ("items" in type2) return { ...type2, items: copyOf(type2.items) };
    if (type2.kind !== "record") return type2;
    if (!copies.has(type2)) {
      const fields = [];
      copies.set(type2, { ...type2, fields });
      for (const field of type2.fields) fields.push(change({ ...field, type: copyOf(field.type) }, type2));
    }
    return copies.get(type2);
  }
  return copyOf(root);
}
function typeAfter(own, versions, onChange) {
  const known = /* @__PURE__ */ new Map();
  for (const version of versions)
    withFields(version, (field, record) => {
      known.getOrInsert(`${record.name}.${field.name}`, field.type);
      return field;
    });
  return withFields(own, (field, record) => {
    const [former, [type2, second]] = [known.get(`${record.name}.${field.name}`), withoutNull(field.type)];
    if (former === void 0 || type2 === void 0 || second !== void 0) return field;
    let usual = field.default;
    const [today, ...others2] = branchesAfter(type2, withoutNull(former), AVRO, (label, isNew) => {
      if (isNew) onChange(field.name);
      if (usual !== void 0 && usual !== null) usual = /* @__PURE__ */ new Map([[label, usual]]);
      return {
        ...record,
        name: `${record.name}_${field.name}_${label}`,
        doc: void 0,
        properties: /* @__PURE__ */ new Map([[WRAPPER, true]]),
        fields: [{ ...field, name: label, type: type2, doc: void 0, default: void 0 }]
      };
    }) ?? [];
    if (today === void 0) return field;
    const branches = [...branchesOf2(field.type).map((one) => one === type2 ? today : one), ...others2];
    return { ...field, type: unionOf(branches), default: usual };
  });
}
function viewsOf(root) {
  const viewOf2 = (choose) => withFields(root, (field) => {
    const branches = branchesOf2(field.type);
    if (field.type.kind !== "union" || !branches.some(isWrapper)) return field;
    const all = branches.map((one) => AVRO.unwrapped(one));
    const today = all.slice(0, all.some(({ kind }) => kind === "null") ? 2 : 1);
    const [first, usual] = [branches[0], field.default];
    return {
      ...field,
      type: choose(all, today),
      default: isWrapper(first) && usual instanceof Map ? usual.get(first.fields[0].name) : usual
    };
  });
  return {
    shown: viewOf2((_, today) => today.length === 1 ? today[0] : unionOf(today)),
    encoded: viewOf2((_, today) => unionOf(today)),
    decoded: viewOf2(unionOf)
  };
}
var isWrapper, branchesOf2, withoutNull, unionOf, AVRO;
var init_retyped2 = __esm({
  "schemas/formats/avro/retyped.ts"() {
    "use strict";
    init_logical_types();
    init_retyped();
    init_compare();
    init_logical();
    isWrapper = (type2) => type2.kind === "record" && type2.properties.has(WRAPPER) && type2.fields.length === 1;
    branchesOf2 = (type2) => type2.kind === "union" ? type2.branches : [type2];
    withoutNull = (type2) => branchesOf2(type2).filter(({ kind }) => kind !== "null");
    unionOf = (branches) => ({ kind: "union", branches, properties: /* @__PURE__ */ new Map() });
    AVRO = {
      unwrapped: (branch) => isWrapper(branch) ? branch.fields[0].type : branch,
      describe(type2) {
        const levels = levelsOf(type2);
        const item = levels.at(-1);
        return {
          kinds: levels.map(({ kind }) => kind),
          meaning: item.kind === "string" ? meaningOf("string") : meaningOfType(item)
        };
      },
      areAlike(a, b) {
        const others2 = levelsOf(b);
        return levelsOf(a).every(
          (one, at) => others2[at] && (matches(one, others2[at]) || matches(others2[at], one))
        );
      }
    };
  }
});

// schemas/formats/avro/avro.ts
var avro_exports = {};
__export(avro_exports, {
  avro: () => avro,
  avroAfter: () => avroAfter,
  rootOf: () => rootOf,
  shownTypeOf: () => shownTypeOf
});
function avroAfter(own, versions, onChange) {
  const type2 = typeAfter(rootOf(own), versions.map(rootOf), onChange);
  return printJson(jsonOfType(type2, { isImported: () => false }));
}
function checked(schema) {
  if (schema instanceof AvroSchema) return schema;
  throw new SchemaError(`An Avro schema is not compatible with a schema of the type ${schema.type}.`);
}
function codecOf({ shown: writer, encoded, decoded }, reader, warn) {
  const { dropped, rounded } = changesOf(reader, writer);
  const rounding = `An integer was rounded, because the reader's schema has a float or a double for ${rounded.join(" and ")}. Read with the writer's type.`;
  let drops = 0;
  const read2 = decoderOf(
    decoded,
    reader,
    () => warn?.(rounding),
    () => drops += 1
  );
  const isRaw = writer.kind === "bytes";
  function write(value, room) {
    const bytes = encode(encoded, value, room, warn);
    if (!isRaw) return bytes;
    const input = new Input(bytes, room);
    input.int();
    return Buffer.concat([bytes.subarray(0, room), bytes.subarray(input.at)]);
  }
  const decode4 = isRaw ? (bytes, start) => read2(encode(writer, bytes.subarray(start), 0), 0) : read2;
  return {
    recordName: isNamed(writer) ? writer.name : void 0,
    dropped,
    drops: () => drops,
    membersOf: (_bytes, _start, field) => membersOf(reader, field),
    encode: naming(write),
    decode: naming(decode4),
    toJson: naming((bytes, start, style) => printJson(jsonOfValue(reader, decode4(bytes, start), style))),
    fromJson: naming((text, room, style = "plain") => {
      const json2 = parseJson(text, { maxDepth: 2 * MAX_DEPTH + 1, refusesDuplicates: true });
      return write(valueOfJson(writer, json2, style, warn), room);
    })
  };
}
function membersOf(record, field) {
  const fields = record.kind === "record" ? record.fields : [];
  return field === void 0 ? fields.map((one) => [one.name, meaningOfType(itemOf(one.type)), () => absentValueOf(one)]) : fields.flatMap(({ name, type: type2 }) => name === field ? membersOf(itemOf(type2)) : []);
}
function absentValueOf(field) {
  if (field.default !== void 0) return defaultOf(field);
  return field.type.kind === "union" && field.type.branches.some(({ kind }) => kind === "null") ? null : void 0;
}
function itemOf(type2) {
  if (type2.kind === "array") return itemOf(type2.items);
  const branches = type2.kind === "union" ? type2.branches.filter(({ kind }) => kind !== "null") : [];
  return branches.length === 1 ? itemOf(branches[0]) : type2;
}
function naming(work) {
  return (...args) => {
    try {
      return work(...args);
    } catch (error) {
      throw error instanceof JsonError ? new DataError(error.message) : dataError(error);
    }
  };
}
var ADDED_WORDS, avro, AvroSchema, rootOf, shownTypeOf;
var init_avro = __esm({
  "schemas/formats/avro/avro.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_retyped();
    init_binary();
    init_changes();
    init_compare();
    init_decode();
    init_encode();
    init_example();
    init_json();
    init_logical();
    init_misfit();
    init_model();
    init_parse();
    init_print();
    init_retyped2();
    ADDED_WORDS = /* @__PURE__ */ new Set(["namespace", "descending", "ignore"]);
    avro = { parse: (text, references) => new AvroSchema(text, references) };
    AvroSchema = class {
      type = "AVRO";
      root;
      views;
      #imported;
      constructor(text, references) {
        const { root, imported } = parseSchema(text, references);
        this.root = root;
        this.#imported = imported;
        this.#json();
        const hasWrappers = [text, ...references.values()].some((one) => one.includes(WRAPPER));
        this.views = hasWrappers ? viewsOf(root) : { shown: root, encoded: root, decoded: root };
      }
      #json(isNormalized = false) {
        return jsonOfType(this.root, { isImported: (name) => this.#imported.has(name), isNormalized });
      }
      print(options) {
        return printJson(this.#json(options?.normalize));
      }
      resolved(isNormalized = false) {
        return printJson(jsonOfType(this.root, { isImported: () => false, isNormalized }));
      }
      identity() {
        const { text, words: words2 } = identityOfJson(this.resolved(true));
        return { text, words: words2.filter((word) => !ADDED_WORDS.has(word)) };
      }
      pretty() {
        return prettyText(this.#json());
      }
      problemsReading(writer) {
        const written = rootOf(writer);
        return new Comparison().faults(this.root, written).map((fault3) => {
          const { kind, path, what, remedy } = fault3;
          return { kind, path: pathOf(path), what, remedy, example: exampleOf(written, fault3) };
        });
      }
      misreadings(writer) {
        return changesOf(this.root, rootOf(writer)).misreadings;
      }
      codec(options) {
        return codecOf(this.views, shownTypeOf(options?.reader ?? this), options?.warn);
      }
    };
    rootOf = (schema) => checked(schema).root;
    shownTypeOf = (schema) => checked(schema).views.shown;
  }
});

// schemas/formats/protobuf/changes.ts
function renumbered(reader, writer) {
  const byName = new Map(membersOf2(reader).map((member) => [member.name, member]));
  return membersOf2(writer).flatMap((written) => {
    const read2 = byName.get(written.name);
    if (read2 === void 0 || read2.number === written.number) return [];
    const isReplaced = typeOf(read2) !== typeOf(written) || retires(reader, written.number) || retires(writer, read2.number);
    return isReplaced ? [] : { name: read2.name, written: written.number, read: read2.number };
  });
}
function typeOf(member) {
  if (member.kind !== "field") return "";
  return `${member.fieldKind} ${member.scalar ?? (member.message ?? member.enum).name}`;
}
function retires(type2, number2) {
  const isReserved = type2.proto.reservedRange.some(
    ({ start, end }) => start <= number2 && (type2.kind === "enum" ? number2 <= end : number2 < end)
  );
  return isReserved || membersOf2(type2).some((member) => member.number === number2 && member.deprecated);
}
function numbersText({ written, read: read2 }) {
  return `the number ${written} for the writer, and ${read2} for the reader`;
}
function isCaptured({ proto, messages: [first] }) {
  if (first?.name === "Envelope") return ["before", "after", "op"].every((name) => name in first.field);
  return proto.package.includes(".") && ["Value", "Key"].includes(first?.name ?? "");
}
function numberingOf(file2) {
  const names2 = /* @__PURE__ */ new Map();
  for (const type2 of (0, import_reflect.nestedTypes)(file2))
    if (type2.kind === "message" || type2.kind === "enum")
      for (const { number: number2, name } of membersOf2(type2)) {
        const place = `${number2} of ${type2.typeName}`;
        names2.set(place, [...names2.get(place) ?? [], name]);
      }
  return { names: names2, isFromConnect: isCaptured(file2) };
}
function meaningOfField(field) {
  const isWrapper2 = /^google\.protobuf\.Int\d+Value$/.test(field.message?.typeName ?? "");
  if (!isWrapper2 && (field.scalar ?? import_protobuf.ScalarType.STRING) === import_protobuf.ScalarType.STRING) return void 0;
  return meaningOf(paramsOf(field)["connect.name"]);
}
function paramsOf(field) {
  if (field.proto.options === void 0) return {};
  const meta = field.parent.file.dependencies.flatMap(({ extensions }) => extensions).find(({ typeName, extendee }) => typeName === "confluent.field_meta" && extendee.name === "FieldOptions");
  const { params } = meta ? (0, import_protobuf.getOption)(field, meta) : {};
  return params ?? {};
}
var import_protobuf, import_reflect, membersOf2;
var init_changes2 = __esm({
  "schemas/formats/protobuf/changes.ts"() {
    "use strict";
    import_protobuf = require("@bufbuild/protobuf");
    import_reflect = require("@bufbuild/protobuf/reflect");
    init_logical_types();
    membersOf2 = (type2) => type2.kind === "enum" ? type2.values : type2.fields;
  }
});

// schemas/formats/protobuf/source.ts
function limitsOf(type2) {
  const [, kind, bits] = /^(\w+?)(32|64)$/.exec(typeWord(type2)) ?? [];
  if (bits === void 0) return void 0;
  const count2 = 2n ** BigInt(bits);
  return kind === "uint" || kind === "fixed" ? [0n, count2 - 1n] : [-count2 / 2n, count2 / 2n - 1n];
}
function syntaxOf(proto) {
  if (proto.syntax === "" || proto.syntax === "proto2") return "proto2";
  if (proto.syntax === "editions") return EDITIONS.has(proto.edition) ? "editions" : void 0;
  return proto.syntax === "proto3" ? "proto3" : void 0;
}
function* messagesOf(proto) {
  function* walk(scope, messages) {
    for (const message of messages) {
      yield [within2(scope, message.name), message];
      yield* walk(within2(scope, message.name), message.nestedType);
    }
  }
  yield* walk(proto.package, proto.messageType);
}
var import_wkt, MAX_FIELD_NUMBER, MAX_INT32, SCALARS, typeWord, Source, EDITIONS, isConfluentOption, within2, outerOf, isSet, isInOneof, jsonNameOf, entryNameOf;
var init_source = __esm({
  "schemas/formats/protobuf/source.ts"() {
    "use strict";
    import_wkt = require("@bufbuild/protobuf/wkt");
    init_format();
    MAX_FIELD_NUMBER = 2 ** 29 - 1;
    MAX_INT32 = 2 ** 31 - 1;
    SCALARS = new Map(
      "double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes".split(" ").map((name) => [name, import_wkt.FieldDescriptorProto_Type[name.toUpperCase()]])
    );
    typeWord = (type2) => import_wkt.FieldDescriptorProto_Type[type2].toLowerCase();
    Source = class {
      proto;
      options = [];
      /** The offset in the text of each part of the descriptor, and of each written option. */
      places = /* @__PURE__ */ new Map();
      importPlaces = [];
      #text;
      #isImported;
      constructor(proto, text, isImported) {
        this.proto = proto;
        this.#text = text;
        this.#isImported = isImported;
      }
      fail(place, sentences) {
        const offset = typeof place === "object" ? this.places.get(place) : place;
        const where = this.#isImported ? [`The reference ${this.proto.name}`] : [];
        if (offset !== void 0) {
          const lines = this.#text.slice(0, offset).split("\n");
          where.push(`${this.#isImported ? "line" : "Line"} ${lines.length}, column ${lines.at(-1).length + 1}`);
        }
        throw new SchemaError(where.length === 0 ? sentences : `${where.join(", ")}: ${sentences}`);
      }
    };
    EDITIONS = /* @__PURE__ */ new Map([
      [import_wkt.Edition.EDITION_2023, "2023"],
      [import_wkt.Edition.EDITION_2024, "2024"]
    ]);
    isConfluentOption = (name) => /^\.?confluent\.\w+_meta$/.test(name);
    within2 = (scope, name) => scope === "" ? name : `${scope}.${name}`;
    outerOf = (name) => name.slice(0, Math.max(0, name.lastIndexOf(".")));
    isSet = (part, name) => Object.hasOwn(part, name);
    isInOneof = (field) => isSet(field, "oneofIndex") && !field.proto3Optional;
    jsonNameOf = (name) => name.replaceAll(/_+(.?)/g, (_, letter) => letter.toUpperCase());
    entryNameOf = (fieldName) => `${jsonNameOf(`_${fieldName}`)}Entry`;
  }
});

// schemas/formats/protobuf/units.ts
function withUnitsJoined(message, slots) {
  const joined = slots.map((slot, at) => {
    const names2 = isTime(slot) ? paramsOf(message.fields[at])[UNITS2]?.split(",") : void 0;
    const units = names2?.flatMap((name) => slots.filter((one) => one.name === name && isTime(one)));
    if (!units?.includes(slot)) return slot;
    return { ...units[0], name: slot.name, jsonName: slot.jsonName, number: slot.number, units };
  });
  const hidden = new Set(
    joined.flatMap(({ units = [], number: number2 }) => units.filter((one) => one.number !== number2))
  );
  return joined.filter((slot) => !hidden.has(slot));
}
function inUnitOf(to, from, count2) {
  const [nanos, unit] = [count2 * from.meaning.time.unit, to.meaning.time.unit];
  const [least, most] = to.limits;
  const floor = nanos / unit - (nanos % unit < 0n ? 1n : 0n);
  return floor < least ? least : floor > most ? most : floor;
}
var UNITS2, isTime;
var init_units = __esm({
  "schemas/formats/protobuf/units.ts"() {
    "use strict";
    init_changes2();
    UNITS2 = "brokerkit.units";
    isTime = ({ meaning, limits }) => meaning?.time !== void 0 && limits !== void 0;
  }
});

// schemas/formats/protobuf/layout.ts
function layoutOf(message) {
  let layout = layouts.get(message);
  if (layout === void 0) {
    const slots = withUnitsJoined(message, message.fields.map(slotOf));
    layout = {
      slots,
      byNumber: new Map(slots.map((slot) => [slot.number, slot])),
      byName: new Map([
        ...slots.map((slot) => [slot.jsonName, slot]),
        ...slots.map((slot) => [slot.name, slot])
      ]),
      hasUnits: slots.some((slot) => slot.units !== void 0),
      withMessages: slots.filter((slot) => slot.message !== void 0),
      required: slots.filter((slot) => slot.isRequired),
      enumClashes: [],
      times: []
    };
    layouts.set(message, layout);
  }
  return layout;
}
function slotOf(field) {
  const shape = field.fieldKind === "list" || field.fieldKind === "map" ? field.fieldKind : "single";
  const isGroup = "delimitedEncoding" in field && field.delimitedEncoding;
  const type2 = field.scalar ?? (field.enum ? import_wkt2.FieldDescriptorProto_Type.ENUM : isGroup ? import_wkt2.FieldDescriptorProto_Type.GROUP : import_wkt2.FieldDescriptorProto_Type.MESSAGE);
  return {
    ...itemOf2(type2),
    enum: field.enum,
    message: field.message,
    name: field.name,
    jsonName: field.jsonName,
    number: field.number,
    shape,
    key: field.fieldKind === "map" ? itemOf2(field.mapKey) : void 0,
    isPacked: field.fieldKind === "list" && field.packed,
    isRequired: field.presence === import_wkt2.FeatureSet_FieldPresence.LEGACY_REQUIRED,
    isImplicit: shape === "single" && field.presence === import_wkt2.FeatureSet_FieldPresence.IMPLICIT,
    isInherited: field.name in {},
    meaning: meaningOfField(field),
    units: void 0,
    oneof: field.oneof,
    clash: void 0,
    mayCollide: false
  };
}
function itemOf2(type2) {
  const limits = limitsOf(type2 === import_wkt2.FieldDescriptorProto_Type.ENUM ? import_wkt2.FieldDescriptorProto_Type.INT32 : type2);
  return {
    type: type2,
    wireType: wireTypeOf(type2),
    limits,
    enum: void 0,
    message: void 0,
    written: void 0,
    change: void 0
  };
}
function wireTypeOf(type2) {
  if ([import_wkt2.FieldDescriptorProto_Type.DOUBLE, import_wkt2.FieldDescriptorProto_Type.FIXED64, import_wkt2.FieldDescriptorProto_Type.SFIXED64].includes(type2)) return import_wire.WireType.Bit64;
  if ([import_wkt2.FieldDescriptorProto_Type.FLOAT, import_wkt2.FieldDescriptorProto_Type.FIXED32, import_wkt2.FieldDescriptorProto_Type.SFIXED32].includes(type2)) return import_wire.WireType.Bit32;
  if ([import_wkt2.FieldDescriptorProto_Type.STRING, import_wkt2.FieldDescriptorProto_Type.BYTES, import_wkt2.FieldDescriptorProto_Type.MESSAGE].includes(type2)) return import_wire.WireType.LengthDelimited;
  return type2 === import_wkt2.FieldDescriptorProto_Type.GROUP ? import_wire.WireType.StartGroup : import_wire.WireType.Varint;
}
function zeroOf(item) {
  if (item.type === import_wkt2.FieldDescriptorProto_Type.STRING) return "";
  if (item.type === import_wkt2.FieldDescriptorProto_Type.BYTES) return NO_BYTES;
  if (item.type === import_wkt2.FieldDescriptorProto_Type.BOOL) return false;
  return item.enum === void 0 ? 0 : item.enum.value[0]?.name ?? 0;
}
function isZero(item, value) {
  return item.type === import_wkt2.FieldDescriptorProto_Type.BYTES ? value.length === 0 : Object.is(value, zeroOf(item));
}
function memberOf(fields, slot) {
  return slot.isInherited && !Object.hasOwn(fields, slot.name) ? void 0 : fields[slot.name];
}
function inField(error, slot) {
  if (error instanceof Misfit2 && slot !== void 0) error.path.unshift(slot.name);
  return error;
}
function asDataError(error, message) {
  if (!(error instanceof Misfit2)) return error;
  const { path } = error;
  const shown2 = path.length > 12 ? [...path.slice(0, 6), "\u2026", ...path.slice(-5)] : path;
  return new DataError(
    `The ${path.length === 0 ? "record" : `field ${shown2.join(".")}`} of ${message.typeName} ${error.message}`
  );
}
var import_wire, import_wkt2, UNKNOWN, MAX_DEPTH3, layouts, NO_BYTES, Misfit2;
var init_layout = __esm({
  "schemas/formats/protobuf/layout.ts"() {
    "use strict";
    import_wire = require("@bufbuild/protobuf/wire");
    import_wkt2 = require("@bufbuild/protobuf/wkt");
    init_format();
    init_changes2();
    init_source();
    init_units();
    UNKNOWN = "$unknown";
    MAX_DEPTH3 = 100;
    layouts = /* @__PURE__ */ new WeakMap();
    NO_BYTES = Buffer.alloc(0);
    Misfit2 = class extends Error {
      path = [];
    };
  }
});

// schemas/formats/protobuf/resolve.ts
function layoutReading(read2, written = read2) {
  const own = layoutOf(read2);
  if (written === read2 && !own.hasUnits) return own;
  const known = resolved.get(read2) ?? resolved.set(read2, /* @__PURE__ */ new WeakMap()).get(read2);
  return known.get(written) ?? known.set(written, resolve(read2, written)).get(written);
}
function resolve(readMessage, writtenMessage) {
  const [reader, writer] = [layoutOf(readMessage), layoutOf(writtenMessage)];
  function slotReading(slot, written) {
    if (written === void 0) return slot;
    const hasRival = reader.slots.some((other) => {
      const isRival = slot.oneof !== void 0 && other.oneof === slot.oneof && other !== slot;
      const rival = isRival ? writer.byNumber.get(other.number) : void 0;
      return rival !== void 0 && (rival.oneof === void 0 || rival.oneof !== written.oneof);
    });
    const change = meaningChange(written.meaning, slot.meaning);
    const refusal = change && !isInteger(slot) ? `${change.refusal}.` : void 0;
    return {
      ...itemReading(slot, written, change),
      key: slot.key && written.key ? itemReading(slot.key, written.key) : slot.key,
      clash: canRead(slot, written) ? refusal : `was written as ${describe2(written)}, but the reader expects ${describe2(slot)}.`,
      mayCollide: hasRival || slot.shape === "single" && written.shape !== "single"
    };
  }
  const slots = reader.slots.map((slot) => slotReading(slot, writer.byNumber.get(slot.number)));
  const byNumber2 = new Map(slots.map((slot) => [slot.number, slot]));
  for (const moved of renumbered(readMessage, writtenMessage)) {
    const slot = { ...reader.byNumber.get(moved.read), clash: `has ${numbersText(moved)}. ${IF_RENUMBERED}` };
    for (const number2 of [moved.written, moved.read])
      if (writer.byNumber.has(number2)) byNumber2.set(number2, slot);
  }
  const times2 = reader.slots.flatMap((slot) => {
    const written = writer.byNumber.get(slot.number);
    if (!written || !(slot.units ?? written.units)) return [];
    if (!isTime(slot) || !isTime(written) || slot.shape !== written.shape) return [];
    const sources = (written.units ?? [written]).map((one) => ({ ...one, name: `$${one.name}` }));
    for (const source of sources) byNumber2.set(source.number, source);
    return [[slot, sources]];
  });
  const enumClashes = slots.map((slot) => [slot, enumClashesOf(slot, writer.byNumber.get(slot.number))]).filter(([, clashes]) => clashes.size > 0);
  return { ...reader, byNumber: byNumber2, enumClashes, times: times2 };
}
function enumClashesOf({ enum: read2 }, written) {
  if (read2 === void 0 || written?.enum === void 0) return /* @__PURE__ */ new Map();
  return new Map(
    renumbered(read2, written.enum).flatMap(
      (moved) => [moved.written, moved.read].map(
        (number2) => [
          read2.value[number2]?.name ?? number2,
          `has an enum in which ${moved.name} has ${numbersText(moved)}. ${IF_RENUMBERED}`
        ]
      )
    )
  );
}
function itemReading(item, written, change) {
  if (item.message !== void 0) return { ...item, written };
  if (item.type === written.type && change === void 0 || !isInteger(item) || !isInteger(written))
    return item;
  return { ...item, change, wireType: written.wireType, written: { ...written, enum: void 0 } };
}
function canRead(read2, written) {
  if (read2.key !== void 0 && written.key !== void 0)
    return isAlike(read2.key, written.key) && isAlike(read2, written);
  if (read2.key !== void 0 || written.key !== void 0)
    return (read2.key === void 0 ? read2 : written).type === import_wkt3.FieldDescriptorProto_Type.MESSAGE;
  return isAlike(read2, written) && !(read2.shape === "single" && written.shape === "list" && isNumber(written));
}
function isAlike(a, b) {
  const hasLength = ({ wireType }) => wireType === import_wire2.WireType.LengthDelimited;
  const isBytes = [a.type, b.type].includes(import_wkt3.FieldDescriptorProto_Type.BYTES) && hasLength(a) && hasLength(b);
  return a.type === b.type || isInteger(a) && isInteger(b) || isBytes;
}
function describe2({ type: type2, key, shape }) {
  if (key !== void 0) return `map<${typeWord(key.type)}, ${typeWord(type2)}>`;
  return `${shape === "list" ? "repeated " : ""}${typeWord(type2)}`;
}
var import_wire2, import_wkt3, IF_RENUMBERED, resolved, isInteger, isNumber;
var init_resolve = __esm({
  "schemas/formats/protobuf/resolve.ts"() {
    "use strict";
    import_wire2 = require("@bufbuild/protobuf/wire");
    import_wkt3 = require("@bufbuild/protobuf/wkt");
    init_logical_types();
    init_changes2();
    init_layout();
    init_source();
    init_units();
    IF_RENUMBERED = "Restore the number, or read with the writer's schema. If the name was reused on purpose, mark its former number as reserved or deprecated.";
    resolved = /* @__PURE__ */ new WeakMap();
    isInteger = ({ type: type2, limits }) => limits !== void 0 || type2 === import_wkt3.FieldDescriptorProto_Type.BOOL;
    isNumber = ({ wireType }) => wireType !== import_wire2.WireType.LengthDelimited && wireType !== import_wire2.WireType.StartGroup;
  }
});

// schemas/formats/protobuf/decode.ts
function checkEnums({ enumClashes }, fields) {
  for (const [slot, clashes] of enumClashes) {
    const member = memberOf(fields, slot);
    for (const value of slot.shape === "single" ? [member] : Object.values(member))
      if (clashes.has(value)) throw inField(new Misfit2(clashes.get(value)), slot);
  }
}
function joinUnits(slot, sources, fields) {
  const source = sources.find(({ name }) => name in fields);
  if (source === void 0) return;
  const value = fields[source.name];
  for (const { name } of sources) delete fields[name];
  const item = { ...slot, change: meaningChange(source.meaning, slot.meaning) };
  try {
    const counts = [value].flat().map((count2) => converted(count2, item));
    setMember(fields, slot.name, slot.shape === "list" ? counts : counts[0]);
  } catch (error) {
    throw inField(error, slot);
  }
}
function converted(value, { type: type2, limits, enum: enumType, change }) {
  const given = typeof value === "boolean" ? Number(value) : value;
  const integer = change === void 0 ? given : change.convert(given);
  if (integer === void 0) throw new Misfit2(`${change.refusal}.`);
  const [least, most] = limits ?? [0, 1];
  if (integer < least || integer > most) throw tooWide(type2);
  return type2 === import_wkt4.FieldDescriptorProto_Type.BOOL ? integer === 1 : enumType?.value[integer]?.name ?? integer;
}
function integerOf(high, low) {
  const number2 = high * TWO_32 + low;
  return Number.isSafeInteger(number2) ? number2 : (BigInt(high) << 32n) + BigInt(low);
}
var import_node_buffer2, import_wire3, import_wkt4, MAX_FIELDS, TWO_32, NO_GROUP, Decoder, tooWide;
var init_decode2 = __esm({
  "schemas/formats/protobuf/decode.ts"() {
    "use strict";
    import_node_buffer2 = __toESM(require_node_buffer(), 1);
    import_wire3 = require("@bufbuild/protobuf/wire");
    import_wkt4 = require("@bufbuild/protobuf/wkt");
    init_logical_types();
    init_exact_json();
    init_layout();
    init_resolve();
    init_source();
    MAX_FIELDS = 5e6;
    TWO_32 = 2 ** 32;
    NO_GROUP = 0;
    Decoder = class {
      at;
      /** Whether it has met a field that the schema lacks. */
      hasUnknown = false;
      #bytes;
      #end;
      /** The upper 32 bits of the last varint. */
      #high = 0;
      #fieldCount = 0;
      #unknown;
      constructor(bytes, start) {
        this.#bytes = bytes;
        this.at = start;
        this.#end = bytes.length;
      }
      /** Reads up to the end of the bytes. */
      read(message, written, depth = 0) {
        const fields = this.#message(layoutReading(message, written), void 0, depth, NO_GROUP);
        this.hasUnknown ||= this.#unknown !== void 0;
        for (const [holder, pieces] of this.#unknown ?? []) holder[UNKNOWN] = Buffer.concat(pieces);
        this.#unknown = void 0;
        return fields;
      }
      /** Reads the content of an Any, within the limits of the whole record. */
      readInner(message, written, bytes, depth) {
        this.#bytes = bytes;
        this.at = 0;
        this.#end = bytes.length;
        return this.read(message, written, depth);
      }
      /** A number of the message indexes. */
      zigzag() {
        const low = this.#varint();
        return this.#high === 0 ? low >>> 1 ^ -(low & 1) : -1;
      }
      /** A field that occurs again merges into the `earlier` message. */
      #message(layout, earlier, depth, group) {
        if (depth > MAX_DEPTH3) throw new Misfit2(`is nested more than ${MAX_DEPTH3} messages deep.`);
        const fields = earlier ?? this.#empty(layout);
        let slot;
        let taken;
        try {
          for (; ; ) {
            if (group === NO_GROUP && this.at >= this.#end) break;
            slot = void 0;
            const start = this.at;
            const tag = this.#tag();
            const wireType = tag & 7;
            if (wireType === import_wire3.WireType.EndGroup && tag >>> 3 === group) break;
            slot = layout.byNumber.get(tag >>> 3);
            if (slot?.clash !== void 0) throw new Misfit2(slot.clash);
            if (slot?.mayCollide) {
              if (taken?.has(slot.oneof ?? slot))
                throw new Misfit2(
                  "would replace another value. The writer has set several, and the reader keeps one."
                );
              taken = (taken ?? /* @__PURE__ */ new Set()).add(slot.oneof ?? slot);
            }
            if (slot !== void 0 && this.#field(layout, slot, fields, wireType, depth)) continue;
            this.#skip(tag, depth);
            this.#unknown ??= /* @__PURE__ */ new Map();
            if (!this.#unknown.has(fields)) this.#unknown.set(fields, []);
            this.#unknown.get(fields).push(this.#bytes.subarray(start, this.at));
          }
        } catch (error) {
          throw inField(error, slot);
        }
        if (layout.enumClashes.length > 0) checkEnums(layout, fields);
        for (const [time, sources] of layout.times) joinUnits(time, sources, fields);
        return fields;
      }
      #empty({ slots }) {
        this.#fieldCount += slots.length;
        if (this.#fieldCount > MAX_FIELDS) throw new Misfit2(`has more than ${MAX_FIELDS} fields in all.`);
        const fields = {};
        for (const slot of slots) {
          if (slot.isImplicit) setMember(fields, slot.name, zeroOf(slot));
          else if (slot.shape !== "single") setMember(fields, slot.name, slot.shape === "list" ? [] : {});
        }
        return fields;
      }
      /** Returns false if the wire type is not the field's. Protobuf takes such a field for an unknown one. */
      #field(layout, slot, fields, wireType, depth) {
        if (slot.shape === "single") {
          if (wireType !== slot.wireType) return false;
          if (slot.oneof !== void 0) {
            for (const rival of layout.slots)
              if (rival.oneof === slot.oneof && rival.number !== slot.number && Object.hasOwn(fields, rival.name))
                delete fields[rival.name];
          }
          const earlier = slot.message === void 0 ? void 0 : memberOf(fields, slot);
          setMember(fields, slot.name, this.#item(slot, earlier, depth));
        } else if (slot.shape === "map") {
          if (wireType !== import_wire3.WireType.LengthDelimited) return false;
          this.#entry(slot, fields[slot.name], depth);
        } else {
          const list = fields[slot.name] ??= [];
          if (wireType === slot.wireType) list.push(this.#item(slot, void 0, depth));
          else if (wireType !== import_wire3.WireType.LengthDelimited || slot.type === import_wkt4.FieldDescriptorProto_Type.GROUP) return false;
          else {
            const outerEnd = this.#enter();
            while (this.at < this.#end) list.push(this.#scalar(slot));
            this.#end = outerEnd;
          }
        }
        return true;
      }
      #entry(slot, map, depth) {
        const outerEnd = this.#enter();
        let key = zeroOf(slot.key);
        let value;
        while (this.at < this.#end) {
          const tag = this.#tag();
          if (tag === (8 | slot.key.wireType)) key = this.#scalar(slot.key);
          else if (tag === (16 | slot.wireType)) value = this.#item(slot, value, depth);
          else throw new Misfit2("has an entry that is not a key and a value of its types.");
        }
        this.#end = outerEnd;
        value ??= slot.message === void 0 ? zeroOf(slot) : this.#empty(layoutOf(slot.message));
        setMember(map, String(key), value);
      }
      #item(slot, earlier, depth) {
        if (slot.message === void 0) return this.#scalar(slot);
        const layout = layoutReading(slot.message, slot.written?.message);
        if (slot.type === import_wkt4.FieldDescriptorProto_Type.GROUP) return this.#message(layout, earlier, depth + 1, slot.number);
        const outerEnd = this.#enter();
        const fields = this.#message(layout, earlier, depth + 1, NO_GROUP);
        this.#end = outerEnd;
        return fields;
      }
      #scalar(item) {
        if (item.written !== void 0) return converted(this.#scalar(item.written), item);
        const bytes = this.#bytes;
        const { type: type2, wireType } = item;
        if (wireType === import_wire3.WireType.Varint) return this.#number(item);
        if (wireType === import_wire3.WireType.LengthDelimited) {
          const start = this.#advance(this.#length());
          if (type2 === import_wkt4.FieldDescriptorProto_Type.BYTES) return Buffer.from(bytes.subarray(start, this.at));
          const text = bytes.toString("utf8", start, this.at);
          if (text.includes("\uFFFD") && !(0, import_node_buffer2.isUtf8)(bytes.subarray(start, this.at)))
            throw new Misfit2("is a string, but its bytes are not UTF-8.");
          return text;
        }
        if (wireType === import_wire3.WireType.Bit32) {
          const at2 = this.#advance(4);
          if (type2 === import_wkt4.FieldDescriptorProto_Type.FLOAT) return bytes.readFloatLE(at2);
          return type2 === import_wkt4.FieldDescriptorProto_Type.FIXED32 ? bytes.readUInt32LE(at2) : bytes.readInt32LE(at2);
        }
        const at = this.#advance(8);
        if (type2 === import_wkt4.FieldDescriptorProto_Type.DOUBLE) return bytes.readDoubleLE(at);
        return integerOf(
          type2 === import_wkt4.FieldDescriptorProto_Type.FIXED64 ? bytes.readUInt32LE(at + 4) : bytes.readInt32LE(at + 4),
          bytes.readUInt32LE(at)
        );
      }
      #number({ type: type2, enum: enumType }) {
        const low = this.#varint();
        const high = this.#high;
        if (type2 === import_wkt4.FieldDescriptorProto_Type.INT64) return integerOf(high | 0, low);
        if (type2 === import_wkt4.FieldDescriptorProto_Type.UINT64) return integerOf(high, low);
        if (type2 === import_wkt4.FieldDescriptorProto_Type.SINT64)
          return integerOf(high >>> 1 ^ -(low & 1), ((low >>> 1 | high << 31) ^ -(low & 1)) >>> 0);
        if (type2 === import_wkt4.FieldDescriptorProto_Type.INT32 || type2 === import_wkt4.FieldDescriptorProto_Type.ENUM) {
          if ((high | 0) === low >> 31) return enumType?.value[low | 0]?.name ?? low | 0;
        } else if (high === 0) {
          if (type2 === import_wkt4.FieldDescriptorProto_Type.UINT32) return low;
          if (type2 === import_wkt4.FieldDescriptorProto_Type.SINT32) return low >>> 1 ^ -(low & 1);
          if (low <= 1) return low === 1;
        }
        throw tooWide(type2);
      }
      #skip(tag, depth) {
        const wireType = tag & 7;
        if (wireType === import_wire3.WireType.Varint) this.#varint();
        else if (wireType === import_wire3.WireType.Bit64) this.#advance(8);
        else if (wireType === import_wire3.WireType.Bit32) this.#advance(4);
        else if (wireType === import_wire3.WireType.LengthDelimited) this.#advance(this.#length());
        else if (wireType !== import_wire3.WireType.StartGroup || depth > MAX_DEPTH3) throw this.#damaged();
        else for (let inner = this.#tag(); inner !== tag + 1; inner = this.#tag()) this.#skip(inner, depth + 1);
      }
      #tag() {
        const tag = this.#varint();
        if (tag < 8 || this.#high !== 0) throw this.#damaged();
        return tag;
      }
      #length() {
        const length = this.#varint();
        if (this.#high !== 0 || length > this.#end - this.at) throw this.#damaged();
        return length;
      }
      /** Limits reading to the value that follows, and returns the former limit. */
      #enter() {
        const length = this.#length();
        const outerEnd = this.#end;
        this.#end = this.at + length;
        return outerEnd;
      }
      /** Returns the former position. */
      #advance(count2) {
        if (count2 > this.#end - this.at) throw this.#damaged();
        this.at += count2;
        return this.at - count2;
      }
      /** Returns the lower 32 bits. */
      #varint() {
        let low = 0;
        let high = 0;
        for (let shift = 0; shift < 64 && this.at < this.#end; shift += 7) {
          const byte = this.#bytes[this.at++];
          if (shift < 32) low |= (byte & 127) << shift;
          if (shift === 28) high = (byte & 127) >> 4;
          else if (shift > 28) high |= (byte & 127) << shift - 32;
          if (byte >= (shift === 63 ? 2 : 128)) continue;
          this.#high = high >>> 0;
          return low >>> 0;
        }
        throw this.#damaged();
      }
      #damaged() {
        return new Misfit2(`is cut off or is not Protobuf, near byte ${this.at}.`);
      }
    };
    tooWide = (type2) => new Misfit2(`has a number that does not fit the type ${typeWord(type2)}.`);
  }
});

// common/properties/nearest-key.ts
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
var MAX_EDITS;
var init_nearest_key = __esm({
  "common/properties/nearest-key.ts"() {
    "use strict";
    MAX_EDITS = 2;
  }
});

// schemas/formats/protobuf/well-known.ts
function form(show, take) {
  return {
    fromFields: (fields) => UNKNOWN in fields ? fields : show(fields) ?? fields,
    toFields: (value) => isObject(value) ? value : take(value)
  };
}
function jsonForm(show, toFields) {
  return {
    fromFields(fields) {
      if (UNKNOWN in fields) throw new Misfit2("has fields that its well-known type lacks.");
      return show(fields);
    },
    toFields
  };
}
var DECIMAL, VALUE, FIRST_SECOND, LAST_SECOND, MAX_DURATION_SECONDS, MAX_DECIMAL_DIGITS, kindOf, isObject, fractionOf, nanosOf, timestamp, duration, snakeCase, fieldMask, decimal, jsonValue, wrapper, WELL_KNOWN, ANY, hasOwnForm, typeNameOf;
var init_well_known = __esm({
  "schemas/formats/protobuf/well-known.ts"() {
    "use strict";
    init_decimal();
    init_exact_json();
    init_layout();
    init_source();
    DECIMAL = "confluent.type.Decimal";
    VALUE = "google.protobuf.Value";
    FIRST_SECOND = Date.parse("0001-01-01T00:00:00Z") / 1e3;
    LAST_SECOND = Date.parse("9999-12-31T23:59:59Z") / 1e3;
    MAX_DURATION_SECONDS = 315576e6;
    MAX_DECIMAL_DIGITS = 1e3;
    kindOf = (value) => Object.prototype.toString.call(value).slice(8, -1);
    isObject = (value) => kindOf(value) === "Object" && !(value instanceof JsonNumber);
    fractionOf = (nanos) => nanos === 0 ? "" : `.${String(nanos).padStart(9, "0").replace(/(?:000)+$/, "")}`;
    nanosOf = (fraction = "") => Number(fraction.padEnd(9, "0"));
    timestamp = form(
      (fields) => {
        const [seconds, nanos] = [Number(fields["seconds"]), fields["nanos"]];
        if (seconds < FIRST_SECOND || seconds > LAST_SECOND || nanos < 0 || nanos >= 1e9) return void 0;
        return `${new Date(seconds * 1e3).toISOString().slice(0, 19)}${fractionOf(nanos)}Z`;
      },
      (value) => {
        const text = kindOf(value) === "Date" ? value.toJSON() : value;
        const [, time, fraction, zone] = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(
          typeof text === "string" ? text : ""
        ) ?? [];
        const seconds = Date.parse(`${time}${zone}`) / 1e3;
        if (!(seconds >= FIRST_SECOND && seconds <= LAST_SECOND) || (/* @__PURE__ */ new Date(`${time}Z`)).toJSON() !== `${time}.000Z`)
          throw new Misfit2('must be a Date, or a time such as "2030-01-31T12:00:00.5Z".');
        return { seconds, nanos: nanosOf(fraction) };
      }
    );
    duration = form(
      (fields) => {
        const [seconds, nanos] = [Number(fields["seconds"]), fields["nanos"]];
        if (Math.abs(seconds) > MAX_DURATION_SECONDS || Math.abs(nanos) >= 1e9 || seconds * nanos < 0)
          return void 0;
        return `${seconds < 0 || nanos < 0 ? "-" : ""}${Math.abs(seconds)}${fractionOf(Math.abs(nanos))}s`;
      },
      (value) => {
        const [, sign, seconds, fraction] = /^(-?)(\d{1,12})(?:\.(\d{1,9}))?s$/.exec(typeof value === "string" ? value : "") ?? [];
        if (seconds === void 0) throw new Misfit2('must be a duration such as "1.5s".');
        return { seconds: sign + seconds, nanos: `${sign}${nanosOf(fraction)}` };
      }
    );
    snakeCase = (path) => path.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    fieldMask = form(
      (fields) => {
        const paths = fields["paths"];
        const isReversible = paths.every((path) => /^[^,]+$/.test(path) && snakeCase(jsonNameOf(path)) === path);
        return isReversible ? paths.map(jsonNameOf).join(",") : void 0;
      },
      (value) => {
        if (typeof value !== "string") throw new Misfit2("must be a string of paths with commas between them.");
        return { paths: value === "" ? [] : value.split(",").map(snakeCase) };
      }
    );
    decimal = form(
      (fields) => {
        const [value, precision, scale] = [
          fields["value"],
          fields["precision"],
          fields["scale"]
        ];
        const bytes = typeof value === "string" ? Buffer.from(value, "base64") : value;
        if (bytes.length > MAX_DECIMAL_DIGITS / 3 || Math.abs(scale) > MAX_DECIMAL_DIGITS) return void 0;
        const digits = decimalText(bytes, 0);
        if (precision > 0 && precision < digits.replace("-", "").length) return void 0;
        return scale < 0 ? `${digits}E+${-scale}` : decimalText(bytes, scale);
      },
      (given) => {
        const value = given instanceof JsonNumber ? given.text : given;
        const text = typeof value === "string" || typeof value === "bigint" || Number.isSafeInteger(value) ? String(value) : "";
        const [, whole, fraction = "", exponent = "0"] = /^(-?\d{1,1000})(?:\.(\d{1,1000}))?(?:e([+-]?\d{1,4}))?$/i.exec(text) ?? [];
        if (whole === void 0) throw new Misfit2('must be a decimal in a string, such as "12.50".');
        const unscaled = BigInt(whole + fraction);
        return {
          value: unscaledBytes(unscaled),
          precision: String(unscaled).replace("-", "").length,
          scale: fraction.length - Number(exponent)
        };
      }
    );
    jsonValue = jsonForm(
      (fields) => {
        const [kind, content] = Object.entries(fields)[0] ?? [];
        if (kind === void 0) throw new Misfit2("is a Value without content.");
        if (kind === "number_value" && typeof content === "string")
          throw new Misfit2("has a number that JSON cannot hold.");
        return kind === "null_value" ? null : content;
      },
      (value) => {
        if (value === null) return { null_value: 0 };
        if (typeof value === "string") return { string_value: value };
        if (typeof value === "boolean") return { bool_value: value };
        if (typeof value === "number" || typeof value === "bigint" || value instanceof JsonNumber)
          return { number_value: value };
        return Array.isArray(value) ? { list_value: value } : { struct_value: value };
      }
    );
    wrapper = form(
      (fields) => fields["value"],
      (value) => ({ value })
    );
    WELL_KNOWN = new Map([
      ["google.protobuf.Timestamp", timestamp],
      ["google.protobuf.Duration", duration],
      ["google.protobuf.FieldMask", fieldMask],
      [
        "google.protobuf.Struct",
        jsonForm(
          (fields) => fields["fields"],
          (fields) => ({ fields })
        )
      ],
      [
        "google.protobuf.ListValue",
        jsonForm(
          (fields) => fields["values"],
          (values2) => ({ values: values2 })
        )
      ],
      [VALUE, jsonValue],
      [DECIMAL, decimal],
      ...["Double", "Float", "Int64", "UInt64", "Int32", "UInt32", "Bool", "String", "Bytes"].map(
        (name) => [`google.protobuf.${name}Value`, wrapper]
      )
    ]);
    ANY = "google.protobuf.Any";
    hasOwnForm = (typeName) => typeName === ANY || WELL_KNOWN.has(typeName) && typeName !== DECIMAL;
    typeNameOf = (url) => url.slice(url.lastIndexOf("/") + 1);
  }
});

// schemas/formats/protobuf/encode.ts
function entriesOf(fields, layout) {
  const has = (name) => {
    const slot = layout.byName.get(name);
    return slot !== void 0 && !Object.hasOwn(fields, slot.name) && !Object.hasOwn(fields, slot.jsonName);
  };
  const entries = visibleMembers(fields, () => layout && { has });
  if (entries === void 0) throw new Misfit2(`${HIDDEN_MEMBERS}.`);
  return entries;
}
function membersOf3(layout, fields) {
  const given = /* @__PURE__ */ new Map();
  const taken = /* @__PURE__ */ new Map();
  for (const [name, value] of entriesOf(fields, layout)) {
    if (value === void 0 || name === UNKNOWN) continue;
    const slot = layout.byName.get(name);
    if (slot === void 0) {
      const near = name.length > 100 ? void 0 : nearestKey(
        name,
        layout.slots.map((known) => known.name)
      );
      throw new Misfit2(
        `has the member ${JSON.stringify(name.slice(0, 100))}, which the schema lacks.${near === void 0 ? "" : ` Did you mean ${near}?`}`
      );
    }
    if (value === null && !(slot.shape === "single" && slot.message?.typeName === VALUE)) continue;
    const rival = taken.get(slot.oneof ?? slot);
    if (rival !== void 0) throw new Misfit2(`has both ${rival} and ${name}. Only one of them can be set.`);
    taken.set(slot.oneof ?? slot, name);
    given.set(slot, value);
  }
  return given;
}
function numberOf({ limits }, { text }) {
  if (limits === void 0) {
    if (Number.isFinite(Number(text))) return Number(text);
    throw new Misfit2("has a number that is too large.");
  }
  const integer = unscaledOf(text, 0) ?? NaN;
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}
function enumNumberOf(item, value) {
  const { values: values2, open, value: byNumber2 } = item.enum;
  if (typeof value === "number" && (open || byNumber2[value] !== void 0))
    return integerOf2(item, value);
  const named = values2.find(({ name }) => name === value);
  if (named !== void 0) return named.number;
  const names2 = values2.slice(0, 20).map(({ name }) => name);
  throw new Misfit2(`must be one of ${names2.join(", ")}${values2.length > names2.length ? " and so on" : ""}.`);
}
function integerOf2({ limits, type: type2 }, value) {
  const [least, most] = limits;
  const integer = typeof value === "string" && /^-?\d{1,20}$/.test(value) ? BigInt(value) : value;
  if (Number.isInteger(integer) && !Number.isSafeInteger(integer) && typeWord(type2).endsWith("64"))
    throw new Misfit2("has a number beyond 2^53, which may be rounded already. Give a bigint or a string.");
  if (typeof integer === "bigint" || Number.isInteger(integer)) {
    const exact = integer;
    if (exact >= least && exact <= most)
      return Number.isSafeInteger(Number(exact)) ? Number(exact) + 0 : exact;
  }
  throw new Misfit2(`must be an integer from ${least} to ${most}.`);
}
function floatOf({ type: type2 }, value) {
  if (typeof value !== "number" && typeof value !== "bigint" && !(typeof value === "string" && FLOAT.test(value)))
    throw new Misfit2("must be a number.");
  const number2 = Number(value);
  const stored = type2 === import_wkt5.FieldDescriptorProto_Type.FLOAT ? Math.fround(number2) : number2;
  if (Math.abs(stored) === Infinity && !String(value).endsWith("Infinity"))
    throw new Misfit2(`is too large for a ${typeWord(type2)}.`);
  if (typeof value === "bigint" && type2 === import_wkt5.FieldDescriptorProto_Type.DOUBLE && BigInt(number2) !== value && String(number2) !== String(value))
    throw new Misfit2("has an integer that a double would round.");
  return stored;
}
function wholeFields(bytes) {
  try {
    for (const reader = new import_wire4.BinaryReader(bytes); reader.pos < reader.len; ) {
      const [number2, wireType] = reader.tag();
      reader.skip(wireType, number2);
    }
    return bytes;
  } catch {
    throw new Misfit2(`has bytes in ${UNKNOWN} that are not Protobuf's fields.`);
  }
}
var import_wire4, import_wkt5, FLOAT, Encoder;
var init_encode2 = __esm({
  "schemas/formats/protobuf/encode.ts"() {
    "use strict";
    import_wire4 = require("@bufbuild/protobuf/wire");
    import_wkt5 = require("@bufbuild/protobuf/wkt");
    init_nearest_key();
    init_decimal();
    init_exact_json();
    init_floats();
    init_members();
    init_layout();
    init_source();
    init_units();
    init_well_known();
    FLOAT = /^(?:NaN|-?Infinity|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
    Encoder = class _Encoder {
      #writer = new import_wire4.BinaryWriter();
      #registry;
      /** JSON has bytes in base64. Elsewhere, a string for bytes is a mistake. */
      #isJson;
      #warn;
      constructor(registry, isJson, warn) {
        this.#warn = warn;
        this.#registry = registry;
        this.#isJson = isJson;
      }
      write(message, value, depth = 0) {
        this.#message(message, value, depth);
        return this.#writer.finish();
      }
      #message(message, value, depth) {
        if (depth > MAX_DEPTH3) throw new Misfit2(`is nested more than ${MAX_DEPTH3} messages deep.`);
        const fields = message.typeName === ANY ? this.#any(value, depth) : WELL_KNOWN.get(message.typeName)?.toFields(value) ?? value;
        if (!isObject(fields)) throw new Misfit2("must be an object.");
        const layout = layoutOf(message);
        const given = membersOf3(layout, fields);
        for (const slot of layout.slots) {
          try {
            if (given.has(slot)) this.#field(slot, given.get(slot), depth);
            else if (slot.isRequired) throw new Misfit2("is required.");
          } catch (error) {
            throw inField(error, slot);
          }
        }
        if (fields[UNKNOWN] !== void 0) this.#writer.raw(wholeFields(this.#bytes(fields[UNKNOWN])));
      }
      #any(value, depth) {
        if (!isObject(value) || typeof value["@type"] !== "string") return value;
        const { "@type": url, ...rest } = value;
        const type2 = this.#registry.getMessage(typeNameOf(url));
        if (type2 === void 0)
          throw new Misfit2("has a @type that the schema does not import. Give type_url and the bytes as value.");
        const isWrapped = hasOwnForm(type2.typeName);
        if (isWrapped && Object.keys(rest).join() !== "value")
          throw new Misfit2("must have the members @type and value.");
        return {
          type_url: url,
          value: new _Encoder(this.#registry, this.#isJson, this.#warn).write(
            type2,
            isWrapped ? rest["value"] : rest,
            depth + 1
          )
        };
      }
      #field(slot, value, depth) {
        const writer = this.#writer;
        if (slot.units !== void 0) return this.#time(slot.units, value, depth);
        if (slot.shape === "single") return this.#tagged(slot, slot.number, value, depth, slot.isImplicit);
        if (slot.shape === "map") {
          const isMap = Object.prototype.toString.call(value) === "[object Map]";
          if (!isMap && !isObject(value)) throw new Misfit2("must be an object or a Map.");
          for (const [key, item] of isMap ? value : entriesOf(value)) {
            if (item === void 0) continue;
            writer.tag(slot.number, import_wire4.WireType.LengthDelimited).fork();
            const isBool = slot.key.type === import_wkt5.FieldDescriptorProto_Type.BOOL && (key === "true" || key === "false");
            this.#tagged(slot.key, 1, isBool ? key === "true" : key, depth);
            this.#tagged(slot, 2, item, depth);
            writer.join();
          }
        } else if (!Array.isArray(value)) throw new Misfit2("must be an array.");
        else if (!slot.isPacked) for (const item of value) this.#tagged(slot, slot.number, item, depth);
        else if (value.length > 0) {
          writer.tag(slot.number, import_wire4.WireType.LengthDelimited).fork();
          for (const item of value) this.#put(slot.type, this.#scalar(slot, item));
          writer.join();
        }
      }
      #time(units, value, depth) {
        const today = units[0];
        this.#field(today, value, depth);
        for (const other of units.slice(1)) {
          if (other.meaning.time.kind !== today.meaning.time.kind || other.shape !== today.shape) continue;
          const convert = (count2) => inUnitOf(other, today, BigInt(this.#scalar(today, count2)));
          this.#field(other, Array.isArray(value) ? value.map(convert) : convert(value), depth);
        }
      }
      #tagged(item, number2, value, depth, skipsZero = false) {
        const writer = this.#writer;
        if (item.message === void 0) {
          const scalar = this.#scalar(item, value);
          const isZero2 = typeof scalar === "object" ? scalar.length === 0 : typeof scalar === "number" ? Object.is(scalar, 0) : !scalar;
          if (skipsZero && isZero2) return;
          writer.tag(number2, item.wireType);
          this.#put(item.type, scalar);
        } else if (item.type === import_wkt5.FieldDescriptorProto_Type.GROUP) {
          writer.tag(number2, import_wire4.WireType.StartGroup);
          this.#message(item.message, value, depth + 1);
          writer.tag(number2, import_wire4.WireType.EndGroup);
        } else {
          writer.tag(number2, import_wire4.WireType.LengthDelimited).fork();
          this.#message(item.message, value, depth + 1);
          writer.join();
        }
      }
      /** BinaryWriter has a method with the name of each scalar type. */
      #put(type2, scalar) {
        this.#writer[typeWord(type2 === import_wkt5.FieldDescriptorProto_Type.ENUM ? import_wkt5.FieldDescriptorProto_Type.INT32 : type2)](scalar);
      }
      #scalar(item, given) {
        const value = given instanceof JsonNumber ? numberOf(item, given) : given;
        if (item.enum !== void 0) return enumNumberOf(item, value);
        if (item.limits !== void 0) return integerOf2(item, value);
        if (item.type === import_wkt5.FieldDescriptorProto_Type.BYTES) return this.#bytes(value);
        if (item.type === import_wkt5.FieldDescriptorProto_Type.BOOL) {
          if (typeof value !== "boolean") throw new Misfit2("must be true or false.");
          return value;
        }
        if (item.type !== import_wkt5.FieldDescriptorProto_Type.STRING) {
          const float = floatOf(item, value);
          if (item.type === import_wkt5.FieldDescriptorProto_Type.FLOAT && roundsInteger(Number(value))) this.#warn?.(FLOAT_ROUNDS);
          return float;
        }
        if (typeof value !== "string") throw new Misfit2("must be a string.");
        if (!value.isWellFormed()) throw new Misfit2("has half of a surrogate pair, which UTF-8 cannot hold.");
        return value;
      }
      #bytes(value) {
        if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
        if (!this.#isJson) throw new Misfit2("must be a Buffer.");
        if (typeof value !== "string" || !/^[\w+/-]*={0,2}$/.test(value) || value.replaceAll("=", "").length % 4 === 1)
          throw new Misfit2("must be bytes in base64.");
        return Buffer.from(value, "base64");
      }
    };
  }
});

// schemas/formats/protobuf/present.ts
function present(message, fields, how, depth, isBare = false) {
  const { typeName } = message;
  const { style } = how;
  const layout = layoutOf(message);
  for (const slot of layout.required)
    if (memberOf(fields, slot) === void 0)
      throw inField(new Misfit2("is required, but the record lacks it."), slot);
  if (typeName === ANY && !(UNKNOWN in fields)) {
    const url = fields["type_url"];
    const type2 = how.registry.getMessage(typeNameOf(url));
    if (type2 !== void 0) {
      const isWrapped = hasOwnForm(type2.typeName);
      const inner = present(
        type2,
        how.decoder.readInner(
          type2,
          how.writersRegistry.getMessage(type2.typeName),
          fields["value"],
          depth + 1
        ),
        how,
        depth + 1,
        !isWrapped
      );
      return isWrapped ? { "@type": url, value: inner } : { "@type": url, ...inner };
    }
  }
  const form2 = isBare || style === "standard" && typeName === DECIMAL ? void 0 : WELL_KNOWN.get(typeName);
  const isStandard = style === "standard" && form2 === void 0;
  const shown2 = style === "value" ? fields : {};
  for (const slot of style === "value" ? layout.withMessages : layout.slots) {
    const value = memberOf(fields, slot);
    if (value === void 0 || isStandard && isEmpty(slot, value)) continue;
    const name = isStandard && layout.byName.get(slot.jsonName) === slot ? slot.jsonName : slot.name;
    try {
      setMember(shown2, name, presentField(slot, value, how, depth));
    } catch (error) {
      throw inField(error, slot);
    }
  }
  if (style !== "value" && UNKNOWN in fields) shown2[UNKNOWN] = fields[UNKNOWN].toString("base64");
  return form2 === void 0 ? shown2 : form2.fromFields(shown2);
}
function isEmpty(slot, value) {
  if (slot.shape === "list") return value.length === 0;
  return slot.shape === "map" ? Object.keys(value).length === 0 : slot.isImplicit && isZero(slot, value);
}
function presentField(slot, value, how, depth) {
  if (slot.shape === "single") return presentItem(slot, value, how, depth);
  if (slot.shape === "list") return value.map((item) => presentItem(slot, item, how, depth));
  const map = value;
  for (const key of Object.keys(map)) setMember(map, key, presentItem(slot, map[key], how, depth));
  return map;
}
function presentItem({ type: type2, message }, value, how, depth) {
  if (message !== void 0) return present(message, value, how, depth + 1);
  if (type2 === import_wkt6.FieldDescriptorProto_Type.BYTES) return value.toString("base64");
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  if (type2 === import_wkt6.FieldDescriptorProto_Type.FLOAT) return shortFloat(value);
  return how.style === "standard" && typeWord(type2).endsWith("64") ? String(value) : value;
}
var import_wkt6;
var init_present = __esm({
  "schemas/formats/protobuf/present.ts"() {
    "use strict";
    import_wkt6 = require("@bufbuild/protobuf/wkt");
    init_exact_json();
    init_floats();
    init_layout();
    init_source();
    init_well_known();
  }
});

// schemas/formats/protobuf/codec.ts
function readIndexes(decoder) {
  try {
    const count2 = decoder.zigzag();
    if (count2 === 0) return [0];
    return count2 < 0 || count2 > MAX_DEPTH3 ? [] : Array.from({ length: count2 }, () => decoder.zigzag());
  } catch (error) {
    throw error instanceof Misfit2 ? new DataError("The record ends before the end of its message indexes.") : error;
  }
}
function withoutMaps({ file: file2 }, indexes) {
  let message = file2.messages[indexes[0]];
  for (let level = 1; level < indexes.length; level++) message = message?.nestedMessages[indexes[level]];
  return message;
}
function fits(message, bytes, start) {
  const decoder = new Decoder(bytes, start);
  try {
    decoder.read(message);
    return !decoder.hasUnknown;
  } catch (error) {
    if (error instanceof Misfit2) return false;
    throw error;
  }
}
function withNumbersKept(json2) {
  if (json2 instanceof JsonNumber) return json2.isInteger ? json2.value : json2;
  if (!(json2 instanceof Map)) return Array.isArray(json2) ? json2.map(withNumbersKept) : json2;
  const members = {};
  for (const [name, member] of json2) setMember(members, name, withNumbersKept(member));
  return members;
}
function indexesOf(message) {
  const path = [];
  for (let inner = message; inner !== void 0; inner = inner.parent)
    path.unshift((inner.parent?.proto.nestedType ?? inner.file.proto.messageType).indexOf(inner.proto));
  return path;
}
function bytesOfIndexes(path) {
  const numbers = path.length === 1 && path[0] === 0 ? [0] : [path.length, ...path];
  return numbers.reduce((writer, number2) => writer.sint32(number2), new import_wire5.BinaryWriter()).finish();
}
var import_wire5, BEFORE_MAPS, ProtobufCodec;
var init_codec = __esm({
  "schemas/formats/protobuf/codec.ts"() {
    "use strict";
    import_wire5 = require("@bufbuild/protobuf/wire");
    init_logical_types();
    init_exact_json();
    init_format();
    init_decode2();
    init_encode2();
    init_layout();
    init_present();
    init_source();
    init_well_known();
    BEFORE_MAPS = "Clients differ in whether message indexes count maps. Declare nested messages before the maps, and all clients agree.";
    ProtobufCodec = class {
      recordName;
      recordNames;
      #writer;
      #reader;
      /** The message that `encode` writes. A file of enums has none. */
      message;
      #indexes;
      /** The message that a client finds by these indexes if it does not count maps. */
      #withoutMaps;
      #warn;
      #messages = /* @__PURE__ */ new Map();
      constructor(writer, reader, { message: name, warn }) {
        this.#warn = warn;
        this.#writer = writer;
        this.#reader = reader;
        for (const [fullName2, proto] of messagesOf(writer.proto))
          this.#messages.set(proto, writer.registry.getMessage(fullName2));
        const messages = [...this.#messages.values()].filter((message) => message !== void 0);
        this.recordNames = messages.map(({ typeName }) => typeName);
        const wanted = name?.replace(/^\./, "");
        const byShortName = messages.filter((message) => message.name === wanted);
        this.message = wanted === void 0 ? messages[0] : messages.find(
          ({ typeName }) => [wanted, `${writer.proto.package}.${wanted}`].includes(typeName)
        ) ?? (byShortName.length === 1 ? byShortName[0] : void 0);
        if (wanted !== void 0 && this.message === void 0)
          throw new SchemaError(
            `The schema has no message ${wanted}. It has: ${this.recordNames.slice(0, 20).join(", ")}.`
          );
        this.recordName = this.message?.typeName;
        const indexes = indexesOf(this.message);
        this.#indexes = bytesOfIndexes(indexes);
        this.#withoutMaps = withoutMaps(writer, indexes);
      }
      encode(value, room) {
        return this.#encode(value, room, false);
      }
      fromJson(text, room) {
        try {
          return this.#encode(withNumbersKept(parseJson(text, { refusesDuplicates: true })), room, true);
        } catch (error) {
          throw error instanceof JsonError ? new DataError(error.message) : error;
        }
      }
      decode(bytes, start) {
        return this.#decode(bytes, start, "value");
      }
      toJson(bytes, start, style) {
        return printJson(jsonOf(this.#decode(bytes, start, style)));
      }
      recordNameOf(bytes, start) {
        return this.#messageAt(new Decoder(bytes, start), bytes).typeName;
      }
      membersOf(bytes, start, field) {
        const whole = this.#readerOf(this.#messageAt(new Decoder(bytes, start), bytes));
        const message = field === void 0 ? whole : layoutOf(whole).byName.get(field)?.message;
        return (message ? layoutOf(message).slots : []).map((slot) => [
          slot.name,
          slot.message?.typeName === DECIMAL ? meaningOf("decimal") : slot.meaning
        ]);
      }
      /** For converters: the record's message, and its fields. Well-known types are objects of their fields here. */
      decodeFields(bytes, start) {
        const decoder = new Decoder(bytes, start);
        const written = this.#messageAt(decoder, bytes);
        const message = this.#readerOf(written);
        try {
          return { message, fields: decoder.read(message, written) };
        } catch (error) {
          throw asDataError(error, message);
        }
      }
      #decode(bytes, start, style) {
        const decoder = new Decoder(bytes, start);
        const written = this.#messageAt(decoder, bytes);
        const message = this.#readerOf(written);
        const how = { style, registry: this.#reader.registry, writersRegistry: this.#writer.registry, decoder };
        try {
          return present(message, decoder.read(message, written), how, 0);
        } catch (error) {
          throw asDataError(error, message);
        }
      }
      #encode(value, room, isJson) {
        if (this.message === void 0)
          throw new DataError("The schema has no message, so it cannot write a record.");
        if (this.#withoutMaps !== void 0 && this.#withoutMaps !== this.message)
          this.#warn?.(
            `Confluent's JavaScript client mistakes each ${this.message.typeName} for a ${this.#withoutMaps.typeName}, and its Java client may do so too. ${BEFORE_MAPS}`
          );
        try {
          const body = new Encoder(this.#writer.registry, isJson, this.#warn).write(this.message, value);
          return Buffer.concat([Buffer.alloc(room), this.#indexes, body]);
        } catch (error) {
          throw asDataError(error, this.message);
        }
      }
      /** Reads the indexes, and returns the writer's message. */
      #messageAt(decoder, bytes) {
        const indexes = readIndexes(decoder);
        let found = this.#writer.proto.messageType[indexes[0]];
        for (let level = 1; level < indexes.length; level++) found = found?.nestedType[indexes[level]];
        const other = withoutMaps(this.#writer, indexes);
        const usual = this.#messages.get(found) ?? other;
        if (usual === void 0)
          throw new DataError("The message indexes of the record lead to no message of its schema.");
        if (other === void 0 || other === usual || !fits(other, bytes, decoder.at)) return usual;
        const chosen = fits(usual, bytes, decoder.at) ? usual : other;
        this.#warn?.(
          `A record was read as a ${chosen.typeName}, but it may be a ${(chosen === usual ? other : usual).typeName}. ${BEFORE_MAPS}`
        );
        return chosen;
      }
      #readerOf(written) {
        const read2 = this.#reader === this.#writer ? written : this.#reader.registry.getMessage(written.typeName);
        if (read2 === void 0)
          throw new DataError(
            `The record is a ${written.typeName}. The reader's schema has no message of that name.`
          );
        return read2;
      }
    };
  }
});

// schemas/formats/protobuf/compare.ts
function isNarrower(read2, written) {
  const [own, other] = [read2, written].map(({ scalar }) => scalar && limitsOf(scalar));
  return own !== void 0 && other !== void 0 && (own[0] > other[0] || own[1] < other[1]);
}
function compareFiles(reader, writer) {
  const problems = [];
  const misreadings = [];
  const compared = /* @__PURE__ */ new Set();
  const used = [];
  function report(kind, path, what, forReader, forWriter = forReader) {
    problems.push({ kind, path, what, remedy: { reader: forReader, writer: forWriter } });
  }
  function nameOf3({ typeName, file: file2 }) {
    const isOwn = (file2 === reader || file2 === writer) && file2.proto.package !== "";
    return isOwn ? typeName.slice(file2.proto.package.length + 1) : typeName;
  }
  function isSameType(a, b) {
    return a.typeName === b.typeName || a.file === reader && b.file === writer && nameOf3(a) === nameOf3(b);
  }
  function typeOf2(field) {
    const named = field.message ?? field.enum;
    const type2 = named === void 0 ? typeWord(field.scalar) : nameOf3(named);
    if (field.fieldKind === "map") return `map<${typeWord(field.mapKey)}, ${type2}>`;
    return field.fieldKind === "list" ? `repeated ${type2}` : type2;
  }
  function compareLists(readers, writers) {
    const byName = new Map(readers.map((message) => [message.name, message]));
    for (const written of writers) {
      const read2 = byName.get(written.name);
      const name = nameOf3(written);
      if (read2 === void 0) {
        report(
          "MESSAGE_REMOVED",
          name,
          `The writer has the message ${name}, and the reader does not.`,
          `Keep the message ${name}, even if no field uses it.`,
          `Put the new message ${name} into a file of its own, and import that file.`
        );
        continue;
      }
      compareMessages(read2, written);
      compareLists(read2.nestedMessages, written.nestedMessages);
    }
  }
  function compareMessages(read2, written) {
    if (compared.has(written)) return;
    compared.add(written);
    const [readFields, writtenFields] = [byNumber(read2), byNumber(written)];
    const pathOf3 = ({ name }) => within2(nameOf3(written), name);
    for (const moved of renumbered(read2, written))
      misreadings.push(byOtherNumber(`The field ${pathOf3(moved)}`, moved));
    for (const field of written.fields) {
      const other = readFields.get(field.number);
      if (other !== void 0) compareFields(other, field, pathOf3(field));
      else if (isRequired(field))
        report(
          "REQUIRED_FIELD_REMOVED",
          pathOf3(field),
          `The writer requires the field ${field.name}, and the reader does not have it.`,
          `Keep the field ${field.name}.`,
          `Make the new field ${field.name} optional.`
        );
    }
    for (const field of read2.fields) {
      const other = writtenFields.get(field.number);
      if (isRequired(field) && (other === void 0 || !isRequired(other)))
        report(
          "REQUIRED_FIELD_ADDED",
          pathOf3(field),
          `The reader requires the field ${field.name}, and the writer may leave it out.`,
          `Make the field ${field.name} optional.`,
          `Keep the field ${field.name}, and keep it required.`
        );
    }
    compareOneofs(read2, written);
  }
  function compareOneofs(read2, written) {
    const [readFields, writtenFields] = [byNumber(read2), byNumber(written)];
    const pathOf3 = ({ name }) => within2(nameOf3(written), name);
    for (const { name, fields } of written.oneofs) {
      const homes = fields.map(({ number: number2 }) => readFields.get(number2)?.oneof);
      const same = read2.oneofs.find((oneof) => oneof.name === name) ?? homes.find(Boolean);
      for (const field of fields.filter((_, index) => homes[index] !== same))
        report(
          "ONEOF_FIELD_REMOVED",
          pathOf3(field),
          `The writer has the field ${field.name} in the oneof ${name}. For the reader, that oneof would seem empty.`,
          `Keep the field ${field.name} in the oneof ${same.name}.`,
          `Put the field ${field.name} outside of the oneof ${name}.`
        );
    }
    for (const oneof of read2.oneofs) {
      const known = oneof.fields.flatMap(({ number: number2 }) => writtenFields.get(number2) ?? []);
      const together = [...new Map(known.map((field) => [field.oneof ?? field, field])).values()];
      if (together.length < 2) continue;
      const list = together.slice(0, 5).map(({ name }) => name).join(" and ");
      const isNew = together.every((field) => field.oneof?.name !== oneof.name);
      report(
        isNew ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
        pathOf3(oneof),
        `The writer may set ${list} together. The reader has them in the oneof ${oneof.name}, and keeps only one of them.`,
        `Leave these fields where they were, and give the oneof ${oneof.name} new fields with new numbers.`,
        `Keep these fields in the oneof ${oneof.name}.`
      );
    }
  }
  function compareFields(read2, written, path) {
    const kind = changeOf(read2, written);
    if (kind !== void 0) {
      const remedy = (old) => `Keep the type ${typeOf2(old)} for the number ${old.number}, and add a field with a new number.`;
      report(
        kind,
        path,
        `The field with the number ${read2.number} is ${typeOf2(written)} for the writer, and ${typeOf2(read2)} for the reader.`,
        remedy(written),
        remedy(read2)
      );
      return;
    }
    misreadings.push(...misreadingOf(path, meaningOfField(written), meaningOfField(read2), true));
    if (read2.message !== void 0) used.push([read2.message, written.message]);
    else if (read2.enum !== void 0 && written.enum !== void 0)
      for (const moved of renumbered(read2.enum, written.enum))
        misreadings.push(byOtherNumber(`The value ${moved.name} of the field ${path}`, moved));
    else if (isNarrower(read2, written))
      misreadings.push({
        what: `The field ${path} is ${typeOf2(written)} for the writer, and ${typeOf2(read2)} for the reader. Protobuf's libraries get a wrong value for a number that does not fit.`,
        isCertain: true
      });
  }
  function changeOf(read2, written) {
    const isMessage2 = (field) => field.fieldKind === "map" || field.message !== void 0;
    const valueType = (field) => field.scalar ?? (field.enum ? import_wkt7.FieldDescriptorProto_Type.ENUM : import_wkt7.FieldDescriptorProto_Type.MESSAGE);
    if (isMessage2(read2) !== isMessage2(written) || read2.fieldKind === "map" !== (written.fieldKind === "map"))
      return "FIELD_KIND_CHANGED";
    if (read2.fieldKind === "map" && written.fieldKind === "map" && !isAlike2(read2.mapKey, written.mapKey))
      return "FIELD_SCALAR_KIND_CHANGED";
    if (!isAlike2(valueType(read2), valueType(written))) return "FIELD_SCALAR_KIND_CHANGED";
    if (read2.message !== void 0) {
      const isGroup = (field) => "delimitedEncoding" in field && field.delimitedEncoding;
      if (isGroup(read2) !== isGroup(written)) return "FIELD_KIND_CHANGED";
      return isSameType(read2.message, written.message) ? void 0 : "FIELD_NAMED_TYPE_CHANGED";
    }
    const isNumeric = !isAlike2(valueType(read2), import_wkt7.FieldDescriptorProto_Type.STRING);
    return isNumeric && read2.fieldKind === "list" !== (written.fieldKind === "list") ? "FIELD_NUMERIC_LABEL_CHANGED" : void 0;
  }
  if (reader.proto.package !== writer.proto.package) {
    const [read2, written] = [reader, writer].map(
      ({ proto }) => proto.package === "" ? "no package" : `the package ${proto.package}`
    );
    const remedy = (old) => `Use ${old} as before, or register the schema under a new subject.`;
    report(
      "PACKAGE_CHANGED",
      "",
      `The writer has ${written}, and the reader has ${read2}.`,
      remedy(written),
      remedy(read2)
    );
  }
  compareLists(reader.messages, writer.messages);
  for (const [read2, written] of used) compareMessages(read2, written);
  const mark = isCaptured(reader) && isCaptured(writer) && { isFromConnect: true };
  return { problems, misreadings: misreadings.map((one) => ({ ...one, ...mark })) };
}
var import_wkt7, ALIKE, byOtherNumber, isAlike2, isRequired, byNumber;
var init_compare2 = __esm({
  "schemas/formats/protobuf/compare.ts"() {
    "use strict";
    import_wkt7 = require("@bufbuild/protobuf/wkt");
    init_logical_types();
    init_changes2();
    init_source();
    ALIKE = [
      [import_wkt7.FieldDescriptorProto_Type.INT32, import_wkt7.FieldDescriptorProto_Type.UINT32, import_wkt7.FieldDescriptorProto_Type.INT64, import_wkt7.FieldDescriptorProto_Type.UINT64, import_wkt7.FieldDescriptorProto_Type.BOOL, import_wkt7.FieldDescriptorProto_Type.ENUM],
      [import_wkt7.FieldDescriptorProto_Type.SINT32, import_wkt7.FieldDescriptorProto_Type.SINT64],
      [import_wkt7.FieldDescriptorProto_Type.FIXED32, import_wkt7.FieldDescriptorProto_Type.SFIXED32],
      [import_wkt7.FieldDescriptorProto_Type.FIXED64, import_wkt7.FieldDescriptorProto_Type.SFIXED64],
      [import_wkt7.FieldDescriptorProto_Type.STRING, import_wkt7.FieldDescriptorProto_Type.BYTES]
    ];
    byOtherNumber = (subject, moved) => ({
      what: `${subject} has ${numbersText(moved)}. Protobuf's libraries read by number, so they get wrong values.`,
      isCertain: true
    });
    isAlike2 = (a, b) => a === b || ALIKE.some((row) => row.includes(a) && row.includes(b));
    isRequired = (field) => field.presence === import_wkt7.FeatureSet_FieldPresence.LEGACY_REQUIRED;
    byNumber = (message) => new Map(message.fields.map((field) => [field.number, field]));
  }
});

// schemas/formats/protobuf/built-in.ts
var pb, WELL_KNOWN_FILES, values, wellKnown, GOOGLE_TYPES, CONFLUENT_META, META, DECIMAL2, file, BUILT_IN_TEXTS;
var init_built_in = __esm({
  "schemas/formats/protobuf/built-in.ts"() {
    "use strict";
    pb = __toESM(require("@bufbuild/protobuf/wkt"), 1);
    WELL_KNOWN_FILES = new Map(
      Object.entries(pb).filter(([name]) => name.startsWith("file_google_protobuf_")).map(([, file2]) => [file2.proto.name, file2.proto])
    );
    values = (names2) => names2.split(" ").map((name, number2) => `${name} = ${number2};`).join(" ");
    wellKnown = (name) => `import "google/protobuf/${name}.proto";`;
    GOOGLE_TYPES = {
      calendar_period: `enum CalendarPeriod { ${values("CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR")} }`,
      color: `${wellKnown("wrappers")}
    message Color { float red = 1; float green = 2; float blue = 3; google.protobuf.FloatValue alpha = 4; }`,
      date: "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }",
      datetime: `${wellKnown("duration")}
    message DateTime {
      int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4; int32 minutes = 5; int32 seconds = 6; int32 nanos = 7;
      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }
    }
    message TimeZone { string id = 1; string version = 2; }`,
      dayofweek: `enum DayOfWeek { ${values("DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY")} }`,
      decimal: "message Decimal { string value = 1; }",
      expr: "message Expr { string expression = 1; string title = 2; string description = 3; string location = 4; }",
      fraction: "message Fraction { int64 numerator = 1; int64 denominator = 2; }",
      interval: `${wellKnown("timestamp")}
    message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }`,
      latlng: "message LatLng { double latitude = 1; double longitude = 2; }",
      localized_text: "message LocalizedText { string text = 1; string language_code = 2; }",
      money: "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }",
      month: `enum Month { ${values("MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER")} }`,
      phone_number: `message PhoneNumber {
      message ShortCode { string region_code = 1; string number = 2; }
      oneof kind { string e164_number = 1; ShortCode short_code = 2; }
      string extension = 3;
    }`,
      postal_address: `message PostalAddress {
      int32 revision = 1; string region_code = 2; string language_code = 3; string postal_code = 4; string sorting_code = 5;
      string administrative_area = 6; string locality = 7; string sublocality = 8; repeated string address_lines = 9;
      repeated string recipients = 10; string organization = 11;
    }`,
      quaternion: "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }",
      timeofday: "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }"
    };
    CONFLUENT_META = "confluent/meta.proto";
    META = `${wellKnown("descriptor")}
  message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
  message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
  extend google.protobuf.FileOptions { Meta file_meta = 1088; }
  extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
  extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
  extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
  extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }`;
    DECIMAL2 = "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }";
    file = (name, packageName, body) => [
      name,
      `syntax = "proto3"; package ${packageName}; ${body}`
    ];
    BUILT_IN_TEXTS = new Map([
      ...Object.entries(GOOGLE_TYPES).map(
        ([name, body]) => file(`google/type/${name}.proto`, "google.type", body)
      ),
      file(CONFLUENT_META, "confluent", META),
      file("confluent/type/decimal.proto", "confluent.type", DECIMAL2),
      // Confluent's clients for Python and JavaScript have the same file under this name.
      file("confluent/types/decimal.proto", "confluent.type", DECIMAL2)
    ]);
  }
});

// schemas/formats/protobuf/names.ts
function packagesOf(file2) {
  const packages = [];
  for (let name = file2.package; name !== ""; name = outerOf(name)) packages.push(name);
  return packages;
}
var import_wkt8, HAS_MEMBERS, MAX_NAME_CHARS, KEYWORDS2, Names;
var init_names = __esm({
  "schemas/formats/protobuf/names.ts"() {
    "use strict";
    import_wkt8 = require("@bufbuild/protobuf/wkt");
    init_nearest_key();
    init_source();
    HAS_MEMBERS = ["package", "message", "enum", "service"];
    MAX_NAME_CHARS = 1e3;
    KEYWORDS2 = /* @__PURE__ */ new Set([
      ...SCALARS.keys(),
      ..."message enum extend extensions option oneof reserved optional required repeated group map stream".split(
        " "
      )
    ]);
    Names = class {
      #definitions = /* @__PURE__ */ new Map();
      /** The full name from which a part's options look up their names. */
      #scopes = /* @__PURE__ */ new Map();
      /** Each file with the files that it passes on by `import public`. */
      #offered = /* @__PURE__ */ new Map();
      #visible = /* @__PURE__ */ new Map();
      /** The file's imports must be defined already. */
      define(source) {
        const file2 = source.proto;
        const offeredBy = (names2) => [file2, ...names2.flatMap((name) => [...this.#offered.get(name)])];
        const visible = offeredBy([
          ...file2.dependency,
          ...file2.optionDependency.filter((name) => this.#offered.has(name))
        ]);
        this.#offered.set(file2.name, new Set(offeredBy(file2.publicDependency.map((at) => file2.dependency[at]))));
        const add = (kind, scope, part, place = part) => {
          const fullName2 = within2(scope, part.name);
          if (fullName2.length > MAX_NAME_CHARS)
            source.fail(place, `The full name of this ${kind} has more than ${MAX_NAME_CHARS} characters.`);
          if (!/^[A-Za-z_]\w*$/.test(part.name))
            source.fail(
              place,
              `${JSON.stringify(part.name)} cannot be the name of a ${kind}. Use letters, digits and _.`
            );
          const other = this.#definitions.get(fullName2);
          if (other !== void 0 && (kind !== "package" || other.kind !== "package")) {
            const where = other.file === file2 ? "" : ` in ${other.file.name}`;
            const hint = kind === "enum value" ? " All enums in one message or package share the names of their values." : "";
            source.fail(
              place,
              `The ${kind} ${fullName2} has the name of an earlier ${other.kind}${where}. Rename one of them.${hint}`
            );
          }
          this.#definitions.set(fullName2, { kind, fullName: fullName2, part, file: file2 });
          this.#scopes.set(part, scope);
          return fullName2;
        };
        const addMembers = (scope, holder) => {
          for (const extension of holder.extension) add("extension", scope, extension);
          for (const type2 of holder.enumType) {
            add("enum", scope, type2);
            for (const value of type2.value) add("enum value", scope, value);
          }
        };
        if (file2.package !== "")
          file2.package.split(".").reduce((scope, name) => add("package", scope, { name }, file2), "");
        this.#visible.set(file2, { files: new Set(visible), packages: new Set(visible.flatMap(packagesOf)) });
        this.#scopes.set(file2, file2.package);
        addMembers(file2.package, file2);
        for (const [name, message] of messagesOf(file2)) {
          add("message", outerOf(name), message);
          for (const oneof of message.oneofDecl) add("oneof", name, oneof);
          for (const field of message.field) add("field", name, field);
          for (const range of message.extensionRange) this.#scopes.set(range, outerOf(name));
          addMembers(name, message);
        }
        for (const service of file2.service) {
          const name = add("service", file2.package, service);
          for (const method of service.method) add("method", name, method);
        }
      }
      /** Gives each field and method the full names of its types, with a point in front. */
      link(source) {
        const file2 = source.proto;
        const find = (part, name, kinds) => {
          const found = this.lookUp(name, part, file2, kinds.length > 1);
          if (found === void 0)
            source.fail(part, `${part.name} uses the type ${name}, which is unknown. ${this.#hint(name)}`);
          if (!kinds.includes(found.kind))
            source.fail(
              part,
              `${part.name} uses the ${found.kind} ${found.fullName}, but it needs a ${kinds.join(" or an ")}.`
            );
          return found;
        };
        const messages = [...messagesOf(file2)].map(([, message]) => message);
        for (const field of [
          ...file2.extension,
          ...messages.flatMap((type2) => [...type2.field, ...type2.extension])
        ]) {
          if (!isSet(field, "jsonName")) field.jsonName = jsonNameOf(field.name);
          if (field.extendee !== "") field.extendee = `.${find(field, field.extendee, ["message"]).fullName}`;
          const isNamed2 = !isSet(field, "type") || [import_wkt8.FieldDescriptorProto_Type.MESSAGE, import_wkt8.FieldDescriptorProto_Type.GROUP, import_wkt8.FieldDescriptorProto_Type.ENUM].includes(field.type);
          if (!isNamed2 && field.typeName !== "") source.fail(field, `The field ${field.name} has two types.`);
          if (!isNamed2) continue;
          const { kind, fullName: fullName2 } = find(
            field,
            field.typeName,
            field.type === import_wkt8.FieldDescriptorProto_Type.GROUP ? ["message"] : ["message", "enum"]
          );
          field.typeName = `.${fullName2}`;
          if (field.type !== import_wkt8.FieldDescriptorProto_Type.GROUP) field.type = kind === "enum" ? import_wkt8.FieldDescriptorProto_Type.ENUM : import_wkt8.FieldDescriptorProto_Type.MESSAGE;
        }
        for (const method of file2.service.flatMap((service) => service.method))
          for (const side of ["inputType", "outputType"])
            method[side] = `.${find(method, method[side], ["message"]).fullName}`;
      }
      /** The definition of a linked name. */
      get(reference) {
        return this.#definitions.get(reference.slice(1));
      }
      /** What `name` means where `user` stands. The innermost scope that has the name's first word decides. */
      lookUp(name, user, file2, wantsType = true) {
        const { files, packages } = this.#visible.get(file2);
        const visible = (fullName2) => {
          const found = this.#definitions.get(fullName2);
          return packages.has(fullName2) || found !== void 0 && files.has(found.file) ? found : void 0;
        };
        if (name.startsWith(".")) return visible(name.slice(1));
        const first = name.split(".", 1)[0];
        for (let scope = this.#scopes.get(user); scope !== ""; scope = outerOf(scope)) {
          const found = visible(within2(scope, first));
          if (found === void 0) continue;
          if (first !== name && HAS_MEMBERS.includes(found.kind)) return visible(within2(scope, name));
          if (first === name && (!wantsType || found.kind === "message" || found.kind === "enum")) return found;
        }
        return visible(name);
      }
      /** A short name for `reference` where `user` stands. A name of another package keeps its package. */
      shorten(reference, user, file2) {
        const target = this.get(reference);
        const words2 = target.fullName.split(".");
        const isNear = target.file.package === file2.package;
        for (let from = isNear ? words2.length - 1 : 0; from >= 0; from--) {
          const name = words2.slice(from).join(".");
          if (!KEYWORDS2.has(words2[from]) && this.lookUp(name, user, file2, false) === target) return name;
        }
        return reference;
      }
      #hint(name) {
        const elsewhere = this.#definitions.get(name.replace(/^\./, ""));
        if (elsewhere !== void 0) return `Write .${elsewhere.fullName}, and import ${elsewhere.file.name}.`;
        if (name.includes(".")) return "Import the file that defines it.";
        const types3 = [...this.#definitions.values()].filter(({ kind }) => kind === "message" || kind === "enum");
        const near = nearestKey(
          name,
          [...SCALARS.keys(), ...types3.slice(0, 200).map(({ fullName: fullName2 }) => fullName2.split(".").at(-1))].filter(
            (other) => other !== name
          )
        );
        return near === void 0 ? "Define it, or import its file and write its package too." : `Did you mean ${near}?`;
      }
    };
  }
});

// schemas/formats/protobuf/options.ts
function applyOption(option, source, names2, registry) {
  const { owner, path, value } = option;
  const written = path.map(({ name, isExtension }) => isExtension ? `(${name})` : name).join(".");
  const fail2 = (rest) => source.fail(option, `The option ${written.slice(0, 200)} ${rest}`);
  if (path.length > MAX_PATH) fail2(`has more than ${MAX_PATH} parts.`);
  const optionsType = OPTION_TYPES.get(owner.$typeName);
  const options = owner.options ??= (0, import_protobuf2.create)(optionsType);
  const fields = [];
  for (const { name, isExtension } of path) {
    const outer = fields.at(-1);
    if (outer !== void 0 && outer.fieldKind !== "message")
      fail2(`cannot name a field inside ${outer.name}.`);
    const type2 = outer?.message ?? optionsType;
    if (isExtension) {
      const found = names2.lookUp(name, owner, source.proto, false)?.fullName;
      const extension = registry.getExtension(found ?? (isConfluentOption(name) ? name : ""));
      if (extension === void 0) return fail2("is unknown. Import the file that defines it.");
      if (extension.extendee.typeName !== type2.typeName)
        fail2(`belongs to ${extension.extendee.name}, not to ${type2.name}.`);
      fields.push(extension);
    } else {
      const known = type2.fields.filter((field2) => field2.name !== "uninterpreted_option");
      const field = known.find((other) => other.name === name);
      if (field !== void 0) fields.push(field);
      else {
        const near = nearestKey(
          name,
          known.map((other) => other.name)
        );
        fail2(
          `is unknown. ${near === void 0 ? "The name of a custom option must be in parentheses." : `Did you mean ${near}?`}`
        );
      }
    }
  }
  const last = fields.at(-1);
  if (!path[0].isExtension && path[0].name === "features" && syntaxOf(source.proto) !== "editions")
    fail2("needs an edition.");
  if (last.fieldKind !== "list" && last.fieldKind !== "map" && isAlreadySet((0, import_reflect2.reflect)(optionsType, options), fields))
    fail2("is set twice.");
  if (last.scalar === import_protobuf2.ScalarType.BOOL && last.fieldKind !== "map" && value !== "true" && value !== "false")
    fail2("must be true or false.");
  if (last.enum !== void 0 && last.fieldKind !== "map" && !last.enum.values.some(({ name }) => name === value))
    fail2(
      `must be one of ${last.enum.values.slice(0, 20).map(({ name }) => name).join(", ")}.`
    );
  const text = `${fields.map(textNameOf).join(" { ")}: ${value}${" }".repeat(fields.length - 1)}`;
  try {
    (0, import_txtpb.mergeFromText)(optionsType, options, text, { registry });
  } catch (error) {
    fail2(`has an invalid value: ${error.message.slice(0, 200)}.`);
  }
}
function textNameOf(field) {
  if (field.kind === "extension") return `[${field.typeName}]`;
  return field.proto.type === import_wkt9.FieldDescriptorProto_Type.GROUP ? field.message.name : field.name;
}
function isAlreadySet(message, [field, ...rest]) {
  if (field === void 0) return true;
  if (field.kind === "field")
    return message.isSet(field) && isAlreadySet(message.get(field), rest);
  if (!(0, import_protobuf2.hasExtension)(message.message, field)) return false;
  const value = (0, import_protobuf2.getExtension)(message.message, field);
  return !(0, import_protobuf2.isMessage)(value) || isAlreadySet((0, import_reflect2.reflect)(field.message, value), rest);
}
function printOptions(owner, registry, nameOf3) {
  if (owner.options === void 0) return [];
  const type2 = OPTION_TYPES.get(owner.$typeName);
  const text = (0, import_txtpb.toText)(type2, owner.options, { registry, printUnknownFields: true });
  const [, unknown2] = /^ *(\d+):/m.exec(text) ?? [];
  if (unknown2 !== void 0)
    throw new SchemaError(
      `The descriptor has the option ${unknown2} in its ${type2.name}, and no import defines that option. Add its file to the references.`
    );
  return text.replaceAll(
    /(?<=: )-?\d+$/gm,
    (digits) => digits === "-0" || BigInt(digits) >= 2n ** 64n || BigInt(digits) < -(2n ** 63n) ? `${digits}.0` : digits
  ).replaceAll(/\n(?: +|(?=\}))/g, " ").split("\n").slice(0, -1).map(
    (line) => line.replace(
      /^(?:\[(.+?)\]|(\w+)): /,
      (_, custom, name) => `${name ?? `(${nameOf3(`.${custom}`)})`} = `
    )
  );
}
var import_protobuf2, import_reflect2, import_txtpb, import_wkt9, OPTION_TYPES, MAX_PATH, isCustom;
var init_options = __esm({
  "schemas/formats/protobuf/options.ts"() {
    "use strict";
    import_protobuf2 = require("@bufbuild/protobuf");
    import_reflect2 = require("@bufbuild/protobuf/reflect");
    import_txtpb = require("@bufbuild/protobuf/txtpb");
    import_wkt9 = require("@bufbuild/protobuf/wkt");
    init_nearest_key();
    init_format();
    init_source();
    OPTION_TYPES = new Map(
      import_wkt9.file_google_protobuf_descriptor.messages.flatMap((type2) => [type2, ...type2.nestedMessages]).flatMap(
        (type2) => type2.field["options"]?.message ? [[type2.typeName, type2.field["options"].message]] : []
      )
    );
    MAX_PATH = 50;
    isCustom = (option) => option.path.some((step) => step.isExtension);
  }
});

// schemas/formats/protobuf/tokens.ts
function unescape(text) {
  const pieces = [];
  for (const [, plain, octal, hex, units, point, letter] of text.matchAll(PIECE)) {
    if (plain !== void 0) pieces.push(Buffer.from(plain));
    else if (octal !== void 0) pieces.push(Buffer.of(parseInt(octal, 8)));
    else if (hex !== void 0) pieces.push(Buffer.from(hex.padStart(2, "0"), "hex"));
    else if (units !== void 0) pieces.push(Buffer.from(JSON.parse(`"\\${units}"`)));
    else if (point !== void 0) pieces.push(Buffer.from(String.fromCodePoint(parseInt(point, 16))));
    else if (LETTERS.includes(letter)) pieces.push(Buffer.from(MEANINGS[LETTERS.indexOf(letter)]));
    else return void 0;
  }
  return Buffer.concat(pieces);
}
function escape(value) {
  const isText = typeof value === "string";
  const text = isText ? value : Buffer.from(value).toString("latin1");
  return text.replaceAll(
    isText ? /[^ -~\x80-\uffff]|["\\]/g : /[^ -~]|["'\\]/g,
    (char) => `
\r	"'\\`.includes(char) ? `\\${LETTERS[MEANINGS.indexOf(char)]}` : `\\${char.charCodeAt(0).toString(8).padStart(3, "0")}`
  );
}
var import_node_buffer3, BLANK, KINDS, PIECE, LETTERS, MEANINGS, MAX_NUMBER_CHARS2, Tokens;
var init_tokens = __esm({
  "schemas/formats/protobuf/tokens.ts"() {
    "use strict";
    import_node_buffer3 = __toESM(require_node_buffer(), 1);
    BLANK = /[ \t\r\n\v\f]+|\/\/[^\n]*|\/\*[^]*?\*\//y;
    KINDS = [
      ["word", /[A-Za-z_]\w*/y],
      ["float", /(?:(?:0|[1-9]\d*)(?:\.\d*(?:e[+-]?\d+)?|e[+-]?\d+)|\.\d+(?:e[+-]?\d+)?)(?![\w.])/iy],
      ["integer", /(?:0x[\da-f]+|0[0-7]*|[1-9]\d*)(?![\w.])/iy],
      ["string", /"[^"\\\n\0]*(?:\\.[^"\\\n\0]*)*"|'[^'\\\n\0]*(?:\\.[^'\\\n\0]*)*'/y],
      ["sign", /[-+=;:,.(){}[\]<>]|\/(?!\*)/y]
    ];
    PIECE = /([^\\]+)|\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|((?:u[\da-fA-F]{4})(?:\\u[\da-fA-F]{4})*)|U(00(?:0[\da-fA-F]|10)[\da-fA-F]{4})|(.))/g;
    LETTERS = `abfnrtv\\?'"`;
    MEANINGS = `\x07\b\f
\r	\v\\?'"`;
    MAX_NUMBER_CHARS2 = 400;
    Tokens = class {
      next;
      #text;
      #source;
      constructor(text, source) {
        this.#text = text;
        this.#source = source;
        this.next = this.#scan(0);
      }
      /** The token after `next`. */
      get second() {
        return this.#scan(this.next.at + this.next.text.length);
      }
      take() {
        const token = this.next;
        this.next = this.second;
        return token;
      }
      /** Takes the next token if it has this text. */
      takes(text) {
        if (this.next.text !== text) return false;
        this.take();
        return true;
      }
      expect(text) {
        if (!this.takes(text)) this.expected(`"${text}"`);
      }
      expected(what) {
        const { kind, text, at } = this.next;
        const found = kind === "end" ? "the schema ends" : `the schema has ${kind === "string" ? "a string" : `"${text.slice(0, 40)}"`}`;
        return this.#source.fail(at, `Expected ${what}, but ${found}.`);
      }
      word(what) {
        return this.next.kind === "word" ? this.take().text : this.expected(what);
      }
      /** Words with points between them. */
      name(what) {
        let name = this.word(what);
        while (this.takes(".")) name += `.${this.word(what)}`;
        return name;
      }
      /** A name that may begin with a point. */
      reference(what) {
        return (this.takes(".") ? "." : "") + this.name(what);
      }
      integer(what, least, most) {
        const { at } = this.next;
        const sign = this.takes("-") ? -1n : 1n;
        if (this.next.kind !== "integer") this.expected(what);
        const value = sign * BigInt(this.take().text.replace(/^0(?=\d)/, "0o"));
        if (value < least || value > most)
          this.#source.fail(at, `Expected ${what} from ${least} to ${most}, but the schema has ${value}.`);
        return value;
      }
      /** Strings that follow each other are one string. */
      bytes(what) {
        if (this.next.kind !== "string") this.expected(what);
        const pieces = [];
        while (this.next.kind === "string") {
          const { text, at } = this.take();
          pieces.push(unescape(text.slice(1, -1)) ?? this.#source.fail(at, "The string has an unknown escape."));
        }
        return Buffer.concat(pieces);
      }
      string(what) {
        const { at } = this.next;
        const bytes = this.bytes(what);
        return (0, import_node_buffer3.isUtf8)(bytes) ? bytes.toString() : this.#source.fail(at, "The string is not UTF-8.");
      }
      #scan(from) {
        const text = this.#text;
        let at = from;
        for (BLANK.lastIndex = at; BLANK.test(text); ) at = BLANK.lastIndex;
        if (at >= text.length) return { kind: "end", text: "", at };
        for (const [kind, pattern2] of KINDS) {
          pattern2.lastIndex = at;
          if (!pattern2.test(text)) continue;
          if ((kind === "integer" || kind === "float") && pattern2.lastIndex - at > MAX_NUMBER_CHARS2) break;
          return { kind, text: text.slice(at, pattern2.lastIndex), at };
        }
        const char = text[at];
        if (char === "/") this.#source.fail(at, "The comment has no end. Close it with */.");
        if (/["']/.test(char)) this.#source.fail(at, "The string does not end on its line.");
        if (/\d/.test(char))
          this.#source.fail(at, "This is not a valid number, and a name cannot begin with a digit.");
        return this.#source.fail(
          at,
          `The character ${JSON.stringify(char)} is only allowed in strings and comments.`
        );
      }
    };
  }
});

// schemas/formats/protobuf/parse.ts
function parseText(name, text, isImported) {
  const source = new Source((0, import_protobuf3.create)(pb2.FileDescriptorProtoSchema, { name }), text, isImported);
  new Parser2(source, new Tokens(text, source)).file();
  return source;
}
var import_protobuf3, pb2, Type10, Label, LABELS, VISIBILITIES, MAX_NESTING, Parser2;
var init_parse2 = __esm({
  "schemas/formats/protobuf/parse.ts"() {
    "use strict";
    import_protobuf3 = require("@bufbuild/protobuf");
    pb2 = __toESM(require("@bufbuild/protobuf/wkt"), 1);
    init_source();
    init_tokens();
    Type10 = pb2.FieldDescriptorProto_Type;
    Label = pb2.FieldDescriptorProto_Label;
    LABELS = /* @__PURE__ */ new Map([
      ["optional", Label.OPTIONAL],
      ["required", Label.REQUIRED],
      ["repeated", Label.REPEATED]
    ]);
    VISIBILITIES = /* @__PURE__ */ new Map([
      ["export", pb2.SymbolVisibility.VISIBILITY_EXPORT],
      ["local", pb2.SymbolVisibility.VISIBILITY_LOCAL]
    ]);
    MAX_NESTING = 31;
    Parser2 = class {
      #source;
      #tokens;
      #nesting = 0;
      constructor(source, tokens) {
        this.#source = source;
        this.#tokens = tokens;
      }
      file() {
        const tokens = this.#tokens;
        const file2 = this.#source.proto;
        this.#syntax();
        while (tokens.next.kind !== "end") {
          const { at } = tokens.next;
          if (tokens.takes(";") || this.#takesType(file2.messageType, file2.enumType)) continue;
          if (tokens.takes("package")) {
            if (file2.package !== "") this.#source.fail(at, "The schema has a second package. Remove one.");
            this.#source.places.set(file2, at);
            file2.package = tokens.name("the name of the package");
            tokens.expect(";");
          } else if (tokens.takes("import")) this.#import(at);
          else if (tokens.takes("option")) this.#optionStatement(file2);
          else if (tokens.takes("service")) file2.service.push(this.#service());
          else if (tokens.takes("extend")) this.#extend(file2.extension, file2.messageType);
          else tokens.expected("message, enum, import, package, option, extend or service");
        }
      }
      get #isEdition2024() {
        return this.#source.proto.edition === pb2.Edition.EDITION_2024;
      }
      #import(at) {
        const tokens = this.#tokens;
        const file2 = this.#source.proto;
        const what = "the name of a file in quotes";
        if (this.#isEdition2024 && tokens.takes("option")) file2.optionDependency.push(tokens.string(what));
        else {
          if (tokens.takes("public")) file2.publicDependency.push(file2.dependency.length);
          else if (tokens.takes("weak")) file2.weakDependency.push(file2.dependency.length);
          this.#source.importPlaces.push(at);
          file2.dependency.push(tokens.string(what));
        }
        tokens.expect(";");
      }
      /** Reads a message or an enum, if one comes next. */
      #takesType(messages, enums) {
        const tokens = this.#tokens;
        const isMarked = this.#isEdition2024 && VISIBILITIES.has(tokens.next.text) && ["message", "enum"].includes(tokens.second.text);
        const mark = isMarked ? { visibility: VISIBILITIES.get(tokens.take().text) } : {};
        if (tokens.takes("message")) messages.push(Object.assign(this.#message(), mark));
        else if (tokens.takes("enum")) enums.push(Object.assign(this.#enum(), mark));
        else return false;
        return true;
      }
      #syntax() {
        const tokens = this.#tokens;
        const file2 = this.#source.proto;
        const { text: keyword } = tokens.next;
        if (!tokens.takes("syntax") && !tokens.takes("edition")) return;
        tokens.expect("=");
        const { at } = tokens.next;
        const value = tokens.string("a string");
        tokens.expect(";");
        const [edition] = [...EDITIONS].find(([, year]) => year === value) ?? [];
        if (keyword === "edition" && edition !== void 0) {
          file2.syntax = "editions";
          file2.edition = edition;
        } else if (keyword === "syntax" && value === "proto3") file2.syntax = value;
        else if (keyword !== "syntax" || value !== "proto2")
          this.#source.fail(
            at,
            `The ${keyword} "${value.slice(0, 40)}" is not supported. Use syntax "proto2", syntax "proto3", edition "2023" or edition "2024".`
          );
      }
      /** Makes a part of the descriptor, and notes where it begins. */
      #part(schema, values2) {
        const part = (0, import_protobuf3.create)(schema, values2);
        this.#source.places.set(part, this.#tokens.next.at);
        return part;
      }
      #block(statement) {
        const tokens = this.#tokens;
        tokens.expect("{");
        while (!tokens.takes("}")) {
          if (tokens.next.kind === "end") tokens.expected('"}"');
          if (!tokens.takes(";")) statement();
        }
      }
      #message() {
        const message = this.#part(pb2.DescriptorProtoSchema);
        message.name = this.#tokens.word("the name of the message");
        this.#messageBody(message);
        return message;
      }
      #messageBody(message) {
        const tokens = this.#tokens;
        if (++this.#nesting > MAX_NESTING)
          this.#source.fail(message, `Messages are nested more than ${MAX_NESTING} levels deep.`);
        this.#block(() => {
          if (this.#takesType(message.nestedType, message.enumType)) return;
          if (tokens.takes("extend")) this.#extend(message.extension, message.nestedType);
          else if (tokens.takes("option")) this.#optionStatement(message);
          else if (tokens.takes("oneof")) this.#oneof(message);
          else if (tokens.takes("extensions")) this.#extensionRanges(message);
          else if (tokens.takes("reserved"))
            this.#reserved(
              message,
              () => message.reservedRange.push(this.#fieldRange(this.#part(pb2.DescriptorProto_ReservedRangeSchema)))
            );
          else message.field.push(this.#field(message.nestedType, "message"));
        });
        this.#nesting--;
        const names2 = new Set([...message.field, ...message.oneofDecl].map(({ name }) => name));
        for (const field of message.field.filter(({ proto3Optional }) => proto3Optional)) {
          let name = field.name.replace(/^_?/, "_");
          while (names2.has(name)) name = `X${name}`;
          names2.add(name);
          field.oneofIndex = message.oneofDecl.push((0, import_protobuf3.create)(pb2.OneofDescriptorProtoSchema, { name })) - 1;
        }
      }
      /** A map or a group adds its message to `types`. */
      #field(types3, holder) {
        const tokens = this.#tokens;
        const syntax = syntaxOf(this.#source.proto);
        const label = LABELS.get(tokens.next.text);
        const field = this.#part(pb2.FieldDescriptorProtoSchema, { label: label ?? Label.OPTIONAL });
        const fail2 = (sentences) => this.#source.fail(field, sentences);
        if (label !== void 0) {
          const { text } = tokens.take();
          if (holder === "oneof") fail2(`A field of a oneof cannot be ${text}. Remove that word.`);
          if (syntax === "editions" && label !== Label.REPEATED)
            fail2(`Editions have no ${text} fields. Use the option features.field_presence.`);
          if (syntax === "proto3" && label === Label.OPTIONAL) field.proto3Optional = true;
        }
        let entry;
        if (tokens.next.text === "map" && tokens.second.text === "<") {
          if (label !== void 0) fail2("A map cannot be optional, required or repeated. Remove that word.");
          if (holder !== "message") fail2(`A map cannot be in "${holder}". Put the map into a message of its own.`);
          entry = this.#mapEntry();
          field.label = Label.REPEATED;
        } else {
          if (label === void 0 && syntax === "proto2" && holder !== "oneof")
            fail2(
              'A field of proto2 begins with optional, required or repeated. For proto3, begin the schema with: syntax = "proto3";'
            );
          if (tokens.takes("group")) field.type = Type10.GROUP;
          else this.#type(field);
        }
        field.name = tokens.word("the name of the field");
        tokens.expect("=");
        field.number = Number(tokens.integer("a field number", 1, MAX_FIELD_NUMBER));
        this.#bracketOptions(() => this.#fieldOption(field));
        if (field.type === Type10.GROUP) {
          if (!/^[A-Z]/.test(field.name)) fail2(`The name of the group ${field.name} must begin with a capital.`);
          const group = this.#part(pb2.DescriptorProtoSchema, { name: field.name });
          field.typeName = group.name;
          field.name = group.name.toLowerCase();
          types3.push(group);
          this.#messageBody(group);
          return field;
        }
        if (entry !== void 0) {
          field.typeName = entry.name = entryNameOf(field.name);
          types3.push(entry);
        }
        tokens.expect(";");
        return field;
      }
      #mapEntry() {
        const entry = this.#part(pb2.DescriptorProtoSchema, { options: { mapEntry: true } });
        this.#tokens.take();
        for (const [name, number2, sign] of [
          ["key", 1, "<"],
          ["value", 2, ","]
        ]) {
          this.#tokens.expect(sign);
          const field = this.#part(pb2.FieldDescriptorProtoSchema, { name, number: number2, label: Label.OPTIONAL });
          this.#type(field);
          entry.field.push(field);
        }
        this.#tokens.expect(">");
        return entry;
      }
      #type(field) {
        const name = this.#tokens.reference("a type");
        const scalar = SCALARS.get(name);
        if (scalar === void 0) field.typeName = name;
        else field.type = scalar;
      }
      /** `default` and `json_name` look like options, but they are parts of the field. */
      #fieldOption(field) {
        const tokens = this.#tokens;
        const { text, at } = tokens.next;
        if (!tokens.takes("default") && !tokens.takes("json_name")) return this.#option(field);
        const part = text === "default" ? "defaultValue" : "jsonName";
        if (isSet(field, part)) this.#source.fail(at, `The field ${field.name} has the option ${text} twice.`);
        tokens.expect("=");
        field[part] = text === "default" ? this.#default(field) : tokens.string("a string");
      }
      #default(field) {
        const tokens = this.#tokens;
        if (!isSet(field, "type") || field.type === Type10.GROUP) return tokens.word("a value of the enum");
        if (field.type === Type10.BOOL) return tokens.word("true or false");
        if (field.type === Type10.STRING) return tokens.string("a string");
        if (field.type === Type10.BYTES) return escape(tokens.bytes("a string"));
        const limits = limitsOf(field.type);
        if (limits !== void 0) return String(tokens.integer("an integer", ...limits));
        const sign = tokens.takes("-") ? "-" : "";
        const { kind, text } = tokens.next;
        if (kind === "float" || text === "inf" || text === "nan") return sign + tokens.take().text;
        return sign + tokens.integer("a number", 0, 2n ** 64n - 1n);
      }
      #oneof(message) {
        const oneof = this.#part(pb2.OneofDescriptorProtoSchema);
        oneof.name = this.#tokens.word("the name of the oneof");
        const oneofIndex = message.oneofDecl.push(oneof) - 1;
        this.#block(() => {
          if (this.#tokens.takes("option")) this.#optionStatement(oneof);
          else message.field.push(Object.assign(this.#field(message.nestedType, "oneof"), { oneofIndex }));
        });
      }
      #extend(extensions, types3) {
        const { at } = this.#tokens.next;
        const extendee = this.#tokens.reference("the name of a message");
        const before = extensions.length;
        this.#block(() => extensions.push(Object.assign(this.#field(types3, "extend"), { extendee })));
        if (extensions.length === before) this.#source.fail(at, `The block "extend ${extendee}" needs a field.`);
      }
      #extensionRanges(message) {
        const ranges = [];
        do
          ranges.push(this.#fieldRange(this.#part(pb2.DescriptorProto_ExtensionRangeSchema)));
        while (this.#tokens.takes(","));
        this.#bracketOptions(() => this.#option(...ranges));
        this.#tokens.expect(";");
        for (const range of ranges) message.extensionRange.push(range);
      }
      /** A range of field numbers does not include its end. A range of an enum does. */
      #fieldRange(range) {
        this.#range(range, 1, MAX_FIELD_NUMBER).end++;
        return range;
      }
      #range(range, least, most) {
        const tokens = this.#tokens;
        range.end = range.start = Number(tokens.integer("a number", least, most));
        if (tokens.takes("to"))
          range.end = tokens.takes("max") ? most : Number(tokens.integer("a number", range.start, most));
        return range;
      }
      #reserved(holder, range) {
        const tokens = this.#tokens;
        const isEditions = syntaxOf(this.#source.proto) === "editions";
        const hasNames = tokens.next.kind === (isEditions ? "word" : "string");
        do {
          if (hasNames)
            holder.reservedName.push(isEditions ? tokens.word("a name") : tokens.string("a name in quotes"));
          else range();
        } while (tokens.takes(","));
        tokens.expect(";");
      }
      #enum() {
        const tokens = this.#tokens;
        const type2 = this.#part(pb2.EnumDescriptorProtoSchema);
        const limits = [-MAX_INT32 - 1, MAX_INT32];
        type2.name = tokens.word("the name of the enum");
        this.#block(() => {
          if (tokens.takes("option")) return this.#optionStatement(type2);
          if (tokens.takes("reserved"))
            return this.#reserved(
              type2,
              () => type2.reservedRange.push(
                this.#range(this.#part(pb2.EnumDescriptorProto_EnumReservedRangeSchema), ...limits)
              )
            );
          const value = this.#part(pb2.EnumValueDescriptorProtoSchema);
          value.name = tokens.word("the name of a value");
          tokens.expect("=");
          value.number = Number(tokens.integer("a number", ...limits));
          this.#bracketOptions(() => this.#option(value));
          tokens.expect(";");
          type2.value.push(value);
        });
        return type2;
      }
      #service() {
        const service = this.#part(pb2.ServiceDescriptorProtoSchema);
        service.name = this.#tokens.word("the name of the service");
        this.#block(() => {
          if (this.#tokens.takes("option")) this.#optionStatement(service);
          else service.method.push(this.#method());
        });
        return service;
      }
      #method() {
        const tokens = this.#tokens;
        tokens.expect("rpc");
        const method = this.#part(pb2.MethodDescriptorProtoSchema);
        method.name = tokens.word("the name of the method");
        tokens.expect("(");
        if (tokens.takes("stream")) method.clientStreaming = true;
        method.inputType = tokens.reference("the name of a message");
        for (const text of [")", "returns", "("]) tokens.expect(text);
        if (tokens.takes("stream")) method.serverStreaming = true;
        method.outputType = tokens.reference("the name of a message");
        tokens.expect(")");
        if (!tokens.takes(";"))
          this.#block(() => {
            tokens.expect("option");
            this.#optionStatement(method);
          });
        return method;
      }
      #bracketOptions(option) {
        if (!this.#tokens.takes("[")) return;
        do
          option();
        while (this.#tokens.takes(","));
        this.#tokens.expect("]");
      }
      #optionStatement(owner) {
        this.#option(owner);
        this.#tokens.expect(";");
      }
      #option(...owners) {
        const tokens = this.#tokens;
        const { at } = tokens.next;
        const path = [];
        do {
          const isExtension = tokens.takes("(");
          const what = "the name of an option";
          path.push({ name: isExtension ? tokens.reference(what) : tokens.word(what), isExtension });
          if (isExtension) tokens.expect(")");
        } while (tokens.takes("."));
        tokens.expect("=");
        const value = tokens.next.text === "{" ? this.#braces() : this.#scalar();
        for (const owner of owners) {
          const option = { owner, path, value };
          this.#source.options.push(option);
          this.#source.places.set(option, at);
        }
      }
      #scalar() {
        const tokens = this.#tokens;
        if (tokens.next.kind === "string") return `"${escape(tokens.bytes("a string"))}"`;
        const sign = tokens.takes("-") ? "-" : "";
        if (tokens.next.kind === "integer") return sign + tokens.integer("a number", 0, 2n ** 64n - 1n);
        return sign + (tokens.next.kind === "float" ? tokens.take().text : tokens.word("the value of the option"));
      }
      /** A message in Protobuf's text format, without the comments of a .proto file. */
      #braces() {
        let value = "";
        let depth = 0;
        do {
          if (this.#tokens.next.kind === "end") this.#tokens.expected('"}"');
          const { text } = this.#tokens.take();
          depth += Number(text === "{") - Number(text === "}");
          value += text === "-" || /^[./]$/.test(text) || /^[./]$/.test(this.#tokens.next.text) ? text : `${text} `;
        } while (depth > 0);
        return value;
      }
    };
  }
});

// schemas/formats/protobuf/rules.ts
function checkRules(source, names2) {
  const file2 = source.proto;
  const syntax = syntaxOf(file2);
  const extensionNumbers = /* @__PURE__ */ new Set();
  function check(isRight, part, sentences) {
    if (!isRight) source.fail(part, sentences);
  }
  function checkMessage(name, message) {
    check(!message.options?.messageSetWireFormat, message, `${name} is a MessageSet, which is not supported.`);
    for (const range of message.extensionRange)
      check(syntax !== "proto3", range, `${name} has extensions, which proto3 does not allow.`);
    for (const range of [...message.extensionRange, ...message.reservedRange])
      check(range.start >= 1 && range.start < range.end, range, `${name} has an empty range of numbers.`);
    checkNumbers(name, [
      ...message.field.map((field) => useOf(field, "field")),
      ...message.reservedRange.map((range) => rangeOf(range, range.end - 1, "reserved")),
      ...message.extensionRange.map((range) => rangeOf(range, range.end - 1, "extensions"))
    ]);
    checkReservedNames(name, message, message.field);
    for (const field of message.field) {
      check(field.extendee === "", field, `The field ${name}.${field.name} cannot extend a message.`);
      checkField(name, field);
    }
    const used = new Set(
      message.field.filter((field) => isSet(field, "oneofIndex")).map((field) => field.oneofIndex)
    );
    for (const [index, oneof] of message.oneofDecl.entries())
      check(used.delete(index), oneof, `The oneof ${name}.${oneof.name} needs a field.`);
    check(used.size === 0, message, `A field of ${name} is in a oneof that does not exist.`);
    if (syntax !== "proto2") {
      checkDistinct(message.field, (field) => jsonNameOf(field.name), "in JSON");
      checkDistinct(message.field, (field) => field.jsonName, "in JSON");
    }
    const types3 = new Set(message.field.map((field) => field.typeName));
    for (const entry of message.nestedType.filter((type2) => type2.options?.mapEntry))
      check(types3.has(`.${name}.${entry.name}`), entry, `No field uses the map entry ${name}.${entry.name}.`);
    checkMembers(name, message);
  }
  function checkMembers(scope, holder) {
    holder.enumType.forEach(checkEnum);
    for (const extension of holder.extension) {
      checkExtension(extension);
      checkField(scope, extension);
    }
  }
  function checkField(scope, field) {
    const { name, number: number2, label, type: type2, options } = field;
    const that = (isRight, rest) => check(isRight, field, `The field ${name} ${rest}`);
    that(number2 >= 1 && number2 <= MAX_FIELD_NUMBER, `has the number ${number2}. Use 1 to ${MAX_FIELD_NUMBER}.`);
    that(number2 < 19e3 || number2 > 19999, `has the number ${number2}. Protobuf reserves 19000 to 19999.`);
    that(
      label !== Label2.REQUIRED || syntax === "proto2",
      "is required, which only proto2 allows. Remove that word."
    );
    that(
      label === Label2.OPTIONAL || !isInOneof(field),
      "is in a oneof, so it cannot be repeated or required."
    );
    that(type2 !== Type11.GROUP || syntax === "proto2", "is a group, which only proto2 allows. Use a message.");
    const isPackable = label === Label2.REPEATED && !NOT_PACKABLE.includes(type2);
    that(isPackable || !options?.packed, "cannot be packed. Only repeated numbers, bools and enums can.");
    that(
      syntax !== "editions" || options === void 0 || !isSet(options, "packed"),
      "has the option packed. Editions use features.repeated_field_encoding."
    );
    that(type2 === Type11.MESSAGE || !options?.lazy, "cannot be lazy. Only messages can.");
    that(
      !options?.jstype || typeWord(type2).endsWith("64"),
      "cannot have a jstype. Only integers of 64 bits can."
    );
    if (isSet(field, "defaultValue")) {
      that(syntax !== "proto3", "has a default, which proto3 does not allow.");
      that(label !== Label2.REPEATED, "is repeated, so it cannot have a default.");
      that(
        fitsDefault(field),
        `cannot have the default ${field.defaultValue.slice(0, 40)}, because of its type.`
      );
    }
    if (field.typeName === "") return;
    const target = names2.get(field.typeName);
    if (type2 === Type11.ENUM) {
      const isClosed = syntaxOf(target.file) === "proto2";
      that(
        syntax !== "proto3" || !isClosed,
        `uses the enum ${target.fullName} of proto2, which proto3 does not allow.`
      );
      return;
    }
    const message = target.part;
    const isBeside = outerOf(target.fullName) === scope;
    that(
      type2 !== Type11.GROUP || isBeside && message.name.toLowerCase() === name,
      "does not match its group."
    );
    if (!message.options?.mapEntry) return;
    const [key, value] = message.field;
    const isMap = isBeside && field.extendee === "" && label === Label2.REPEATED && message.name === entryNameOf(name) && message.field.map((part) => `${part.label} ${part.name} ${part.number}`).join() === "1 key 1,1 value 2" && message.nestedType.length + message.enumType.length + message.extension.length === 0;
    that(isMap, `uses the map entry ${message.name}. Write map<KEY, VALUE> instead.`);
    const isKey = limitsOf(key.type) !== void 0 || key.type === Type11.STRING || key.type === Type11.BOOL;
    that(isKey, `is a map with keys of the type ${typeWord(key.type)}. Use string, bool or an integer type.`);
    that(
      value.type !== Type11.ENUM || valuesOf(value)[0]?.number === 0,
      "is a map of an enum whose first value is not 0."
    );
  }
  function valuesOf(field) {
    return names2.get(field.typeName).part.value;
  }
  function fitsDefault(field) {
    const { type: type2, defaultValue: text } = field;
    if (type2 === Type11.ENUM) return valuesOf(field).some(({ name }) => name === text);
    if (type2 === Type11.BOOL) return text === "true" || text === "false";
    if (type2 === Type11.BYTES) return unescape(text) !== void 0;
    if (type2 === Type11.FLOAT || type2 === Type11.DOUBLE) return FLOAT2.test(text);
    const limits = limitsOf(type2);
    if (limits === void 0) return type2 === Type11.STRING;
    return /^-?\d{1,20}$/.test(text) && BigInt(text) >= limits[0] && BigInt(text) <= limits[1];
  }
  function checkExtension(field) {
    const that = (isRight, rest) => check(isRight, field, `The extension ${field.name} ${rest}`);
    that(field.extendee !== "", "names no message.");
    const { fullName: fullName2, part } = names2.get(field.extendee);
    const isInRange = part.extensionRange.some(
      ({ start, end }) => field.number >= start && field.number < end
    );
    that(isInRange, `has the number ${field.number}, which ${fullName2} does not offer for extensions.`);
    that(
      !extensionNumbers.has(fullName2 + field.number),
      `has the number ${field.number} of another extension.`
    );
    extensionNumbers.add(fullName2 + field.number);
    that(field.label !== Label2.REQUIRED, "cannot be required.");
    that(field.jsonName === jsonNameOf(field.name), "cannot have a json_name.");
    that(
      syntax !== "proto3" || /^google\.protobuf\.\w+Options$/.test(fullName2),
      `extends ${fullName2}. In proto3, only options can be extended.`
    );
  }
  function checkEnum(type2) {
    const { name, value: values2, options } = type2;
    check(values2.length > 0, type2, `The enum ${name} needs a value.`);
    check(
      syntax !== "proto3" || values2[0].number === 0,
      values2[0],
      `The first value of the enum ${name} must be 0 in proto3.`
    );
    const distinct = [...new Map(values2.map((value) => [value.number, value])).values()];
    if (options !== void 0 && isSet(options, "allowAlias"))
      check(
        options.allowAlias && distinct.length < values2.length,
        type2,
        `The option allow_alias has no effect on the enum ${name}. Remove the option.`
      );
    checkNumbers(name, [
      ...(options?.allowAlias ? distinct : values2).map((value) => useOf(value, "value")),
      ...type2.reservedRange.map((range) => rangeOf(range, range.end, "reserved"))
    ]);
    checkReservedNames(name, type2, values2);
    if (syntax !== "proto2")
      checkDistinct(values2, (value) => generatedName(name, value.name), "in generated code");
  }
  function checkNumbers(holder, uses) {
    const placeOf = (use) => source.places.get(use.part) ?? 0;
    uses.sort((a, b) => a.first - b.first);
    for (const [index, use] of uses.entries()) {
      const before = uses[index - 1];
      if (before === void 0 || before.last < use.first) continue;
      const later = placeOf(use) >= placeOf(before) ? use : before;
      source.fail(
        later.part,
        `In ${holder}, ${before.label} and ${use.label} both have the number ${use.first}. Choose a free number.`
      );
    }
  }
  function checkReservedNames(name, holder, members) {
    const reserved = new Set(holder.reservedName);
    check(reserved.size === holder.reservedName.length, holder, `${name} reserves a name twice.`);
    for (const member of members)
      check(
        !reserved.has(member.name),
        member,
        `${name} has reserved the name ${member.name}. Choose another name.`
      );
  }
  function checkDistinct(members, nameOf3, where) {
    const seen = /* @__PURE__ */ new Map();
    for (const member of members) {
      const other = seen.get(nameOf3(member)) ?? member;
      check(
        other.number === member.number,
        member,
        `${other.name} and ${member.name} have the same name ${where}. Rename one of them.`
      );
      seen.set(nameOf3(member), other);
    }
  }
  checkMembers(file2.package, file2);
  for (const message of file2.messageType)
    check(
      !message.options?.mapEntry,
      message,
      `${message.name} has the option map_entry. Write map<KEY, VALUE> instead.`
    );
  for (const [name, message] of messagesOf(file2)) checkMessage(name, message);
}
function useOf(part, kind) {
  return { first: part.number, last: part.number, part, label: `the ${kind} ${part.name}` };
}
function rangeOf(part, last, keyword) {
  return {
    first: part.start,
    last,
    part,
    label: `"${keyword} ${part.start}${last > part.start ? ` to ${last}` : ""}"`
  };
}
function generatedName(enumName, valueName) {
  const prefix = new RegExp(`^_*${enumName.replaceAll("_", "").replaceAll(/./g, "$&_*")}(?=[^_])`, "i");
  return jsonNameOf(`_${valueName.replace(prefix, "").toLowerCase()}`);
}
var pb3, Type11, Label2, FLOAT2, NOT_PACKABLE;
var init_rules = __esm({
  "schemas/formats/protobuf/rules.ts"() {
    "use strict";
    pb3 = __toESM(require("@bufbuild/protobuf/wkt"), 1);
    init_source();
    init_tokens();
    Type11 = pb3.FieldDescriptorProto_Type;
    Label2 = pb3.FieldDescriptorProto_Label;
    FLOAT2 = /^-?(?:inf|nan|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)$/i;
    NOT_PACKABLE = [Type11.STRING, Type11.BYTES, Type11.MESSAGE, Type11.GROUP];
  }
});

// schemas/formats/protobuf/files.ts
function readFile(text, references) {
  const names2 = new Names();
  const done = /* @__PURE__ */ new Map();
  const exists = (name) => [references, WELL_KNOWN_FILES, BUILT_IN_TEXTS].some((files) => files.has(name));
  function add(source2, importers) {
    const { proto } = source2;
    const chain = [...importers, proto.name];
    const imports = [...proto.dependency, ...proto.optionDependency.filter(exists)];
    for (const [index, name] of imports.entries()) {
      const fail2 = (sentences) => source2.fail(source2.importPlaces[index], sentences);
      if (imports.indexOf(name) < index) fail2(`The schema imports ${name} twice.`);
      if (chain.includes(name))
        fail2(`The imports form a cycle: ${[...chain.slice(chain.indexOf(name)), name].join(", ")}.`);
      if (chain.length > MAX_IMPORT_DEPTH) fail2(`The imports are more than ${MAX_IMPORT_DEPTH} files deep.`);
      if (done.has(name)) continue;
      const wellKnown2 = WELL_KNOWN_FILES.get(name);
      const imported = references.get(name) ?? BUILT_IN_TEXTS.get(name);
      if (wellKnown2 !== void 0) add(new Source(wellKnown2, "", true), chain);
      else if (imported !== void 0) add(sourceOf(name, imported, true), chain);
      else
        fail2(
          `The schema imports ${name}, but no reference has that name. Register that file, and add a reference to it.`
        );
    }
    names2.define(source2);
    if (WELL_KNOWN_FILES.get(proto.name) !== proto) {
      names2.link(source2);
      for (const option of source2.options) if (!isCustom(option)) applyOption(option, source2, names2);
      checkRules(source2, names2);
    }
    done.set(proto.name, proto);
  }
  const source = sourceOf(OWN_NAME, text, false);
  add(source, []);
  const registry = (0, import_protobuf4.createFileRegistry)((0, import_protobuf4.create)(import_wkt10.FileDescriptorSetSchema, { file: [...done.values()] }));
  for (const option of source.options) if (isCustom(option)) applyOption(option, source, names2, registry);
  const writtenEntries = new Set(
    source.options.flatMap(({ owner, path }) => path[0].name === "map_entry" ? [owner] : [])
  );
  return { proto: source.proto, file: registry.getFile(OWN_NAME), names: names2, registry, writtenEntries };
}
function sourceOf(name, text, isImported) {
  const what = isImported ? `The reference ${name}` : "The schema";
  const bytes = Buffer.byteLength(text);
  if (bytes > MAX_SCHEMA_BYTES)
    throw new SchemaError(`${what} has ${bytes} bytes. The limit is ${MAX_SCHEMA_BYTES}.`);
  if (text.trim() === "") throw new SchemaError(`${what} is empty.`);
  if (isBase64(text)) return descriptorSource(name, text, isImported, what);
  const source = parseText(name, text.replace(/^\ufeff/, ""), isImported);
  const { dependency, optionDependency, package: packageName } = source.proto;
  const usesMeta = source.options.some(({ path }) => isConfluentOption(path[0].name));
  if (usesMeta && packageName !== "confluent" && ![...dependency, ...optionDependency].some((file2) => file2.endsWith(CONFLUENT_META)))
    dependency.push(CONFLUENT_META);
  return source;
}
function descriptorSource(name, text, isImported, what) {
  let proto;
  try {
    proto = (0, import_protobuf4.fromBinary)(import_wkt10.FileDescriptorProtoSchema, Buffer.from(text, "base64"));
  } catch {
  }
  if (proto === void 0 || proto.$unknown !== void 0 || proto.name === "" && proto.messageType.length + proto.enumType.length === 0)
    throw new SchemaError(`${what} is neither .proto text nor a FileDescriptorProto in base64.`);
  proto.name = name;
  const source = new Source(proto, "", isImported);
  if (syntaxOf(proto) === void 0)
    source.fail(
      void 0,
      "The syntax of the descriptor is not supported. Use proto2, proto3, edition 2023 or edition 2024."
    );
  if (proto.publicDependency.some((index) => proto.dependency[index] === void 0))
    source.fail(void 0, "The descriptor has a public import that is not among its imports.");
  return source;
}
var import_protobuf4, import_wkt10, OWN_NAME, MAX_IMPORT_DEPTH, isBase64;
var init_files = __esm({
  "schemas/formats/protobuf/files.ts"() {
    "use strict";
    import_protobuf4 = require("@bufbuild/protobuf");
    import_wkt10 = require("@bufbuild/protobuf/wkt");
    init_format();
    init_built_in();
    init_names();
    init_options();
    init_parse2();
    init_rules();
    init_source();
    OWN_NAME = "default";
    MAX_IMPORT_DEPTH = 100;
    isBase64 = (text) => /^[\w+/\r\n-]+={0,2}$/.test(text.trim());
  }
});

// schemas/formats/protobuf/print.ts
function printFile({ proto: file2, names: names2, registry, writtenEntries }, normalize) {
  const syntax = syntaxOf(file2);
  const nameOf3 = (reference, user) => names2.shorten(reference, user, file2);
  const optionsOf2 = (owner) => printOptions(owner, registry, (name) => nameOf3(name, owner));
  const optionLines = (owner) => optionsOf2(owner).map((option) => `option ${option};`);
  const brackets = (options) => options.length === 0 ? "" : ` [${options.join(", ")}]`;
  const sorted2 = (items, keyOf2) => normalize ? items.toSorted((a, b) => Number(keyOf2(a) > keyOf2(b)) - Number(keyOf2(a) < keyOf2(b))) : items;
  const staying = new Set(
    Array.from(normalize ? [] : messagesOf(file2)).flatMap(([, { nestedType }]) => {
      const lastIndex = nestedType.findLastIndex(({ options }) => !options?.mapEntry);
      const movesIndex = nestedType.some((type2, index) => index < lastIndex && writtenEntries.has(type2));
      return movesIndex ? nestedType.filter((type2) => writtenEntries.has(type2)) : [];
    })
  );
  function typeOf2(field) {
    return field.typeName === "" ? typeWord(field.type) : nameOf3(field.typeName, field);
  }
  function declaredBy(field) {
    if (field.type !== Type12.MESSAGE && field.type !== Type12.GROUP) return [];
    const message = names2.get(field.typeName).part;
    return field.type === Type12.GROUP || message.options?.mapEntry && !staying.has(message) ? [message] : [];
  }
  function fieldLines2(field) {
    const tail = `= ${field.number}${brackets([
      ...isSet(field, "defaultValue") ? [`default = ${defaultOf2(field)}`] : [],
      ...field.jsonName === jsonNameOf(field.name) ? [] : [`json_name = ${quote(field.jsonName)}`],
      ...optionsOf2(field)
    ])}`;
    const hasLabel = field.label !== Label3.OPTIONAL || field.proto3Optional || syntax === "proto2" && !isInOneof(field);
    const label = hasLabel ? `${Label3[field.label].toLowerCase()} ` : "";
    const [declared] = declaredBy(field);
    if (declared === void 0) return [`${label}${typeOf2(field)} ${field.name} ${tail};`];
    if (field.type === Type12.GROUP)
      return block(`${label}group ${declared.name} ${tail}`, messageBody(declared));
    return [`map<${declared.field.map(typeOf2).join(", ")}> ${field.name} ${tail};`];
  }
  function fieldStatements(message) {
    const declared = message.field.flatMap(declaredBy);
    const isOrderFixed = declared.some(
      (type2) => !type2.options?.mapEntry || declared.length < message.nestedType.length
    );
    const units = /* @__PURE__ */ new Map();
    for (const field of isOrderFixed ? message.field : sorted2(message.field, ({ number: number2 }) => number2)) {
      const unit = isInOneof(field) ? message.oneofDecl[field.oneofIndex] : field;
      if (units.has(unit)) units.get(unit).push(field);
      else units.set(unit, [field]);
    }
    return Array.from(units, ([unit, fields]) => {
      const lines = fields.flatMap(fieldLines2);
      const oneof = unit;
      return {
        lines: unit === fields[0] ? lines : block(`oneof ${oneof.name}`, [...optionLines(oneof), ...lines]),
        declares: fields.flatMap(declaredBy)
      };
    });
  }
  function extendStatements(extensions) {
    return extensions.map((field) => ({
      lines: block(`extend ${nameOf3(field.extendee, field)}`, fieldLines2(field)),
      declares: declaredBy(field)
    }));
  }
  function inOrder(messages, fields, extensions) {
    const homes = /* @__PURE__ */ new Map();
    for (const list of [fields, extensions])
      for (const [index, { declares }] of list.entries())
        for (const type2 of declares) homes.set(type2, [list, index]);
    const printed = [];
    const counts = /* @__PURE__ */ new Map([
      [fields, 0],
      [extensions, 0]
    ]);
    let waiting = [];
    const printUpTo = (list, end) => {
      for (let index = counts.get(list); index < end; counts.set(list, ++index))
        printed.push(list[index].lines);
    };
    const printWaiting = () => {
      for (const message of waiting)
        printed.push(block(`${visibilityOf(message)}message ${message.name}`, messageBody(message)));
      waiting = [];
    };
    for (const message of messages) {
      const [list, index] = homes.get(message) ?? [];
      if (list === void 0) waiting.push(message);
      else {
        printUpTo(list, index);
        printWaiting();
        printUpTo(list, index + 1);
      }
    }
    printUpTo(fields, fields.length);
    printWaiting();
    printUpTo(extensions, extensions.length);
    return printed;
  }
  function messageBody(message) {
    const range = ({ start, end }) => rangeText(start, end - 1, MAX_FIELD_NUMBER);
    return [
      ...optionLines(message),
      ...reservedLines(sorted2(message.reservedRange, ({ start }) => start).map(range), message.reservedName),
      ...inOrder(message.nestedType, fieldStatements(message), extendStatements(message.extension)).flat(),
      ...message.enumType.flatMap(enumLines),
      ...message.extensionRange.map((part) => `extensions ${range(part)}${brackets(optionsOf2(part))};`)
    ];
  }
  function reservedLines(ranges, reservedNames) {
    const words2 = sorted2(reservedNames, (name) => name).map(
      (name) => syntax === "editions" ? name : quote(name)
    );
    return [ranges, words2].filter((list) => list.length > 0).map((list) => `reserved ${list.join(", ")};`);
  }
  function enumLines(type2) {
    const ranges = sorted2(type2.reservedRange, ({ start }) => start).map(
      ({ start, end }) => rangeText(start, end, MAX_INT32)
    );
    const values2 = sorted2(type2.value, (value) => value === type2.value[0] ? -Infinity : value.number);
    return block(`${visibilityOf(type2)}enum ${type2.name}`, [
      ...optionLines(type2),
      ...reservedLines(ranges, type2.reservedName),
      ...values2.map((value) => `${value.name} = ${value.number}${brackets(optionsOf2(value))};`)
    ]);
  }
  function methodLines(method) {
    const side = (isStream, type2) => `(${isStream ? "stream " : ""}${nameOf3(type2, method)})`;
    const head = `rpc ${method.name}${side(method.clientStreaming, method.inputType)} returns ${side(method.serverStreaming, method.outputType)}`;
    const options = optionLines(method);
    return options.length === 0 ? [`${head};`] : block(head, options);
  }
  const imports = file2.dependency.map((name, index) => {
    const kind = file2.publicDependency.includes(index) ? "public " : file2.weakDependency.includes(index) ? "weak " : "";
    return `import ${kind}${quote(name)};`;
  });
  const sections = [
    [
      syntax === "editions" ? `edition = "${EDITIONS.get(file2.edition)}";` : `syntax = "${syntax}";`,
      ...file2.package === "" ? [] : [`package ${file2.package};`]
    ],
    sorted2(imports, (line) => line),
    sorted2(file2.optionDependency, (name) => name).map((name) => `import option ${quote(name)};`),
    optionLines(file2),
    ...inOrder(file2.messageType, [], extendStatements(file2.extension)),
    ...file2.enumType.map(enumLines),
    ...file2.service.map(
      (service) => block(`service ${service.name}`, [...optionLines(service), ...service.method.flatMap(methodLines)])
    )
  ];
  return sections.filter((lines) => lines.length > 0).map((lines) => `${lines.join("\n")}
`).join("\n");
}
function visibilityOf({ visibility }) {
  if (visibility === pb4.SymbolVisibility.VISIBILITY_EXPORT) return "export ";
  return visibility === pb4.SymbolVisibility.VISIBILITY_LOCAL ? "local " : "";
}
function rangeText(first, last, most) {
  return first === last ? String(first) : `${first} to ${last >= most ? "max" : last}`;
}
function defaultOf2({ type: type2, defaultValue: text }) {
  if (type2 === Type12.STRING) return quote(text);
  if (type2 === Type12.BYTES) return quote(unescape(text));
  if (type2 !== Type12.FLOAT && type2 !== Type12.DOUBLE) return text;
  const number2 = Number(text.replace(/inf/i, "Infinity"));
  const value = type2 === Type12.FLOAT ? shortFloat(number2) : number2;
  if (Object.is(value, -0)) return "-0";
  const digits = Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
  return digits.replace("Infinity", "inf").replace("NaN", "nan");
}
var pb4, Type12, Label3, quote, block;
var init_print2 = __esm({
  "schemas/formats/protobuf/print.ts"() {
    "use strict";
    pb4 = __toESM(require("@bufbuild/protobuf/wkt"), 1);
    init_floats();
    init_options();
    init_source();
    init_tokens();
    Type12 = pb4.FieldDescriptorProto_Type;
    Label3 = pb4.FieldDescriptorProto_Label;
    quote = (value) => `"${escape(value)}"`;
    block = (head, body) => body.length === 0 ? [`${head} {}`] : [`${head} {`, ...body.map((line) => `  ${line}`), "}"];
  }
});

// schemas/formats/protobuf/protobuf.ts
var protobuf_exports = {};
__export(protobuf_exports, {
  ProtobufSchema: () => ProtobufSchema,
  protobuf: () => protobuf
});
function linkedOf(schema) {
  if (schema instanceof ProtobufSchema) return schema.linked;
  throw new SchemaError(`One schema has the type PROTOBUF, and the other has the type ${schema.type}.`);
}
function readDescriptor(text, references) {
  let given, printed;
  try {
    given = readFile(text, references);
    printed = readFile(printFile(given, false), references);
  } catch (error) {
    throw error instanceof SchemaError ? error : new SchemaError(`The descriptor is damaged: ${error.message}`, { cause: error });
  }
  const orderOf = ({ proto }) => Array.from(messagesOf(proto), ([name, { options }]) => options?.mapEntry ? "" : name).join();
  if (orderOf(given) !== orderOf(printed))
    throw new SchemaError(
      "The descriptor has its nested messages in an order that .proto text cannot have. Compile it with protoc."
    );
  return printed;
}
var import_protobuf5, import_wkt11, ProtobufSchema, protobuf;
var init_protobuf = __esm({
  "schemas/formats/protobuf/protobuf.ts"() {
    "use strict";
    import_protobuf5 = require("@bufbuild/protobuf");
    import_wkt11 = require("@bufbuild/protobuf/wkt");
    init_format();
    init_changes2();
    init_codec();
    init_compare2();
    init_files();
    init_print2();
    init_source();
    ProtobufSchema = class {
      type = "PROTOBUF";
      linked;
      constructor(linked) {
        this.linked = linked;
      }
      print({ normalize = false } = {}) {
        return printFile(this.linked, normalize);
      }
      /** The order of fields counts, because our writer puts them into a key's bytes in that order. */
      identity() {
        const { package: name, messageType } = this.linked.proto;
        return { text: this.print(), words: [...name.split("."), ...messageType.map((message) => message.name)] };
      }
      pretty() {
        return this.print();
      }
      serialized() {
        return Buffer.from((0, import_protobuf5.toBinary)(import_wkt11.FileDescriptorProtoSchema, this.linked.proto)).toString("base64");
      }
      problemsReading(writer) {
        return compareFiles(this.linked.file, linkedOf(writer).file).problems;
      }
      misreadings(writer) {
        return compareFiles(this.linked.file, linkedOf(writer).file).misreadings;
      }
      numbering() {
        return numberingOf(this.linked.file);
      }
      codec(options = {}) {
        return new ProtobufCodec(this.linked, linkedOf(options.reader ?? this), options);
      }
    };
    protobuf = {
      parse: (text, references) => new ProtobufSchema(isBase64(text) ? readDescriptor(text, references) : readFile(text, references))
    };
  }
});

// schemas/formats/json/numbers.ts
function partsOf({ text }) {
  const [, whole, fraction = "", exponent = "0"] = /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(text);
  const all = whole + fraction;
  let end = all.length;
  while (all[end - 1] === "0") end--;
  if (end === 0 || all[end - 1] === "-") return { digits: 0n, exponent: 0 };
  return {
    digits: BigInt(all.slice(0, end)),
    exponent: Number(exponent) - fraction.length + all.length - end
  };
}
function aligned(a, b) {
  const [x, y] = [partsOf(a), partsOf(b)];
  const power = (shift) => 10n ** BigInt(shift > 0 ? Math.min(shift, MAX_SHIFT) : 0);
  return [x.digits * power(x.exponent - y.exponent), y.digits * power(y.exponent - x.exponent)];
}
function compareNumbers(a, b) {
  const difference = Number(a.text) - Number(b.text);
  if (difference) return difference;
  const [x, y] = aligned(a, b);
  return Number(x > y) - Number(x < y);
}
function isMultiple(number2, unit) {
  const [x, y] = aligned(number2, unit);
  return x % y === 0n;
}
function keyOf(json2) {
  if (json2 === null || typeof json2 !== "object") return JSON.stringify(json2);
  if (Array.isArray(json2)) return `[${json2.map(keyOf).join()}]`;
  if (!(json2 instanceof JsonNumber))
    return `{${Array.from(json2, ([name, member]) => `${JSON.stringify(name)}:${keyOf(member)}`).sort().join()}}`;
  const { digits, exponent } = partsOf(json2);
  return `${digits}e${exponent}`;
}
function valueOfNumber(number2) {
  if (number2.isInteger) return number2.value;
  const double = Number(number2.text);
  const { digits, exponent } = partsOf(number2);
  const count2 = String(digits).replace("-", "").length;
  const hasDigits = (text) => compareNumbers(new JsonNumber(text), number2) === 0;
  if (Number.isFinite(double) && count2 <= 17 && (hasDigits(String(double)) || hasDigits(double.toPrecision(count2))))
    return double;
  return exponent >= 0 && exponent <= 100 ? digits * 10n ** BigInt(exponent) : new LongDecimal(number2.text);
}
function valueOf(json2) {
  if (json2 === null || typeof json2 !== "object") return json2;
  if (json2 instanceof JsonNumber) return valueOfNumber(json2);
  if (Array.isArray(json2)) return json2.map(valueOf);
  return Object.fromEntries(Array.from(json2, ([name, member]) => [name, valueOf(member)]));
}
var MAX_SHIFT, isWhole, LongDecimal;
var init_numbers = __esm({
  "schemas/formats/json/numbers.ts"() {
    "use strict";
    init_exact_json();
    MAX_SHIFT = 4e3;
    isWhole = (number2) => number2.isInteger || partsOf(number2).exponent >= 0;
    LongDecimal = class extends JsonNumber {
      toString() {
        return this.text;
      }
      /** JSON.stringify writes the number. */
      toJSON() {
        return JSON.rawJSON(this.text);
      }
    };
  }
});

// schemas/formats/json/model.ts
function kindOf2(json2) {
  if (json2 === null) return "null";
  if (typeof json2 !== "object") return typeof json2;
  if (json2 instanceof JsonNumber) return isWhole(json2) ? "integer" : "fraction";
  return Array.isArray(json2) ? "array" : "object";
}
function nameKinds(kinds) {
  const shown2 = kinds.filter((kind) => kind !== "integer" || !kinds.includes("fraction"));
  return shown2.map((kind) => kind === "fraction" ? "number" : kind).join(" or ");
}
function nodesOfMember(node, name) {
  const declared = node.properties?.get(name);
  const nodes = declared === void 0 ? [] : [declared];
  for (const [pattern2, matched] of node.patternProperties ?? []) if (pattern2.test(name)) nodes.push(matched);
  return nodes.length === 0 && node.additionalProperties !== void 0 ? [node.additionalProperties] : nodes;
}
function nodesOfItem(node, index) {
  const item = node.prefixItems?.[index] ?? node.items;
  return item === void 0 ? [] : [item];
}
function besideOf(node) {
  const lists = [
    node.allOf,
    node.anyOf,
    node.oneOf,
    node.dependentSchemas?.values(),
    [node.not, node.if, node.then, node.else]
  ];
  return lists.flatMap((list) => [...list ?? []]).filter((other) => other !== void 0);
}
function childrenOf(node) {
  return [
    ...SINGLE_NODES.flatMap((keyword) => node[keyword] ?? []),
    ...NODE_LISTS.flatMap((keyword) => node[keyword] ?? []),
    ...node.properties?.values() ?? [],
    ...node.dependentSchemas?.values() ?? [],
    ...(node.patternProperties ?? []).map(([, child]) => child)
  ];
}
function withAllOf(nodes) {
  const all = new Set(nodes);
  for (const node of all) for (const part of node.allOf ?? []) all.add(part);
  return [...all];
}
function defaultOf3(node) {
  return node && withAllOf([node]).find((part) => part.default !== void 0)?.default;
}
var KINDS2, NUMBER_LIMITS, COUNT_LIMITS, SINGLE_NODES, NODE_LISTS, STRING_FORMS, allows, isFalse;
var init_model2 = __esm({
  "schemas/formats/json/model.ts"() {
    "use strict";
    init_exact_json();
    init_numbers();
    KINDS2 = ["object", "array", "string", "integer", "fraction", "boolean", "null"];
    NUMBER_LIMITS = [
      "minimum",
      "exclusiveMinimum",
      "maximum",
      "exclusiveMaximum",
      "multipleOf"
    ];
    COUNT_LIMITS = [
      "minLength",
      "maxLength",
      "minItems",
      "maxItems",
      "minProperties",
      "maxProperties",
      "minContains",
      "maxContains"
    ];
    SINGLE_NODES = [
      "additionalProperties",
      "propertyNames",
      "items",
      "contains",
      "not",
      "if",
      "then",
      "else",
      "unevaluatedProperties",
      "unevaluatedItems"
    ];
    NODE_LISTS = ["allOf", "anyOf", "oneOf", "prefixItems"];
    STRING_FORMS = ["format", "contentEncoding", "contentMediaType"];
    allows = (node, kind) => node.kinds?.includes(kind) ?? true;
    isFalse = (node) => node?.kinds?.length === 0;
  }
});

// schemas/formats/json/validate.ts
function faultOf(root, value, maxSteps = MAX_STEPS) {
  let steps = 0;
  let depth = 0;
  function check(node, json2, outerSeen) {
    if (++steps > maxSteps || ++depth > MAX_DEPTH4)
      throw new DataError("The value and its schema are nested too deeply to be checked.");
    const hasUnevaluated = node.unevaluatedProperties !== void 0 || node.unevaluatedItems !== void 0;
    const seen = outerSeen !== void 0 || hasUnevaluated ? /* @__PURE__ */ new Set() : void 0;
    const found = checkOwn(node, json2, seen) ?? checkBeside(node, json2, seen) ?? checkUnevaluated(node, json2, seen);
    if (found === void 0 && outerSeen !== void 0) for (const step of seen) outerSeen.add(step);
    depth--;
    return found;
  }
  function checkPart(nodes, json2, step, seen) {
    for (const node of nodes) {
      const found = check(node, json2);
      if (found !== void 0) return { path: [step, ...found.path], what: found.what };
      seen?.add(step);
    }
    return void 0;
  }
  function checkOwn(node, json2, seen) {
    if (!allows(node, kindOf2(json2)))
      return fault2(
        node.kinds.length === 0 ? "is not allowed" : `must have the type ${nameKinds(node.kinds)}`
      );
    if (node.values?.has(keyOf(json2)) === false)
      return fault2("must be one of the values that the schema lists");
    if (json2 instanceof JsonNumber) return checkNumber(node, json2);
    if (typeof json2 === "string") return checkString(node, json2);
    if (Array.isArray(json2)) return checkArray(node, json2, seen);
    return json2 instanceof Map ? checkObject(node, json2, seen) : void 0;
  }
  function checkArray(node, items, seen) {
    for (const [index, item] of items.entries()) {
      const found = checkPart(nodesOfItem(node, index), item, index, seen);
      if (found !== void 0) return found;
    }
    if (node.uniqueItems && new Set(items.map(keyOf)).size < items.length)
      return fault2("must not have an item twice");
    const { contains, minContains = 1, maxContains } = node;
    const matches2 = contains && items.filter((item, index) => checkPart([contains], item, index, seen) === void 0);
    return checkCount(items.length, node.minItems, node.maxItems, "items") ?? (matches2 && checkCount(matches2.length, minContains, maxContains, 'items that fit "contains"'));
  }
  function checkObject(node, members, seen) {
    const missing = node.required?.find((name) => !members.has(name));
    if (missing !== void 0) return { path: [missing], what: "is required" };
    for (const [name, member] of members) {
      if (node.propertyNames !== void 0 && check(node.propertyNames, name) !== void 0)
        return fault2("has a name that does not fit propertyNames");
      const dependent = node.dependentSchemas?.get(name);
      const found = checkPart(nodesOfMember(node, name), member, name, seen) ?? (dependent && check(dependent, members, seen));
      if (found !== void 0) return found;
    }
    return checkCount(members.size, node.minProperties, node.maxProperties, "properties");
  }
  function checkBeside(node, json2, seen) {
    for (const part of node.allOf ?? []) {
      const found = check(part, json2, seen);
      if (found !== void 0) return found;
    }
    for (const keyword of ["anyOf", "oneOf"]) {
      const faults = node[keyword]?.map((choice) => check(choice, json2, seen));
      if (faults === void 0) continue;
      const fitting = faults.filter((found) => found === void 0).length;
      if (fitting > 1 && keyword === "oneOf") return fault2("fits more than one schema of oneOf");
      if (fitting > 0) continue;
      const near = faults.filter(
        (found) => found.path.length > 0 || !found.what.startsWith("must have the type")
      );
      return near.length === 1 ? near[0] : fault2(`fits no schema of ${keyword}`);
    }
    if (node.not !== void 0 && check(node.not, json2) === void 0)
      return fault2('must not fit the schema in "not"');
    const branch = node.if && (check(node.if, json2, seen) === void 0 ? node.then : node.else);
    return branch && check(branch, json2, seen);
  }
  function checkUnevaluated(node, json2, seen) {
    const rest = Array.isArray(json2) ? node.unevaluatedItems : json2 instanceof Map ? node.unevaluatedProperties : void 0;
    if (rest === void 0) return void 0;
    for (const [step, part] of json2.entries()) {
      const found = seen.has(step) ? void 0 : checkPart([rest], part, step, seen);
      if (found !== void 0) return found;
    }
    return void 0;
  }
  return check(root, value);
}
function checkNumber(node, number2) {
  const { minimum, exclusiveMinimum, maximum, exclusiveMaximum, multipleOf } = node;
  if (exclusiveMinimum && compareNumbers(number2, exclusiveMinimum) <= 0)
    return fault2(`must be above ${exclusiveMinimum.text}`);
  if (exclusiveMaximum && compareNumbers(number2, exclusiveMaximum) >= 0)
    return fault2(`must be below ${exclusiveMaximum.text}`);
  if (minimum && compareNumbers(number2, minimum) < 0) return fault2(`must be at least ${minimum.text}`);
  if (maximum && compareNumbers(number2, maximum) > 0) return fault2(`must be at most ${maximum.text}`);
  return multipleOf && !isMultiple(number2, multipleOf) ? fault2(`must be a multiple of ${multipleOf.text}`) : void 0;
}
function checkString({ pattern: pattern2, minLength, maxLength }, text) {
  if (pattern2?.test(text) === false) return fault2(`must match the pattern ${pattern2.source}`);
  if (minLength === void 0 && maxLength === void 0) return void 0;
  return checkCount(text.replaceAll(/[^\0-\uffff]/gu, ".").length, minLength, maxLength, "characters");
}
function checkCount(count2, least = 0, most = Infinity, what) {
  if (count2 < least) return fault2(`must have at least ${least} ${what}`);
  return count2 > most ? fault2(`must have at most ${most} ${what}`) : void 0;
}
function pathText(path) {
  return path.map(
    (step, index) => typeof step === "number" ? `[${step}]` : (index === 0 || step === "[]" ? "" : ".") + step.slice(0, 100)
  ).join("");
}
var MAX_STEPS, MAX_DEPTH4, fault2;
var init_validate = __esm({
  "schemas/formats/json/validate.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_model2();
    init_numbers();
    MAX_STEPS = 2e7;
    MAX_DEPTH4 = 1e3;
    fault2 = (what) => ({ path: [], what });
  }
});

// schemas/formats/json/cases.ts
function casesOf(nodes) {
  const cases = [];
  const open = [{ nodes: withAllOf(nodes), decided: [] }];
  for (const { nodes: nodes2, decided } of open) {
    const kinds = KINDS2.filter((kind) => nodes2.every((node) => allows(node, kind)));
    if (kinds.length === 0) continue;
    const choices = nodes2.flatMap((node) => [node.anyOf, node.oneOf]).find((list) => list && !decided.includes(list));
    for (const choice of choices ?? [])
      open.push({ nodes: withAllOf([...nodes2, choice]), decided: [...decided, choices] });
    if (open.length > MAX_CHOICES)
      throw new DataError(`The schema has more than ${MAX_CHOICES} combinations of anyOf and oneOf.`);
    if (choices !== void 0) continue;
    const listed2 = nodes2.find((node) => node.values !== void 0)?.values;
    for (const kind of kinds) {
      const all = listed2 ? [...listed2.values()] : kind === "null" || kind === "boolean" ? [null, false, true] : void 0;
      const values2 = all?.filter((value) => kindOf2(value) === kind && fits2(nodes2, value));
      if (values2?.length !== 0) cases.push({ kind, nodes: nodes2, values: values2 });
    }
  }
  return cases;
}
function mostOf({ nodes }, keyword) {
  return nodes.reduce((most, node) => Math.min(most, node[keyword] ?? most), Infinity);
}
function leastOf({ nodes }, keyword) {
  return nodes.reduce((least, node) => Math.max(least, node[keyword] ?? 0), 0);
}
var MAX_CHOICES, MAX_STEPS2, MAX_EXAMPLE_SIZE, fits2, membersOf4, itemsOf, Examples;
var init_cases = __esm({
  "schemas/formats/json/cases.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_model2();
    init_validate();
    MAX_CHOICES = 2e3;
    MAX_STEPS2 = 1e5;
    MAX_EXAMPLE_SIZE = 300;
    fits2 = (nodes, json2) => faultOf({ allOf: [...nodes] }, json2, MAX_STEPS2) === void 0;
    membersOf4 = (nodes, name) => nodes.flatMap((node) => nodesOfMember(node, name));
    itemsOf = (nodes, index) => nodes.flatMap((node) => nodesOfItem(node, index));
    Examples = class {
      #size = 0;
      /** Values of the case. `rival` is a schema whose limits the values should cross. */
      of(written, rival = {}) {
        const { kind, nodes, values: values2 } = written;
        if (values2 !== void 0) return values2.slice(0, 20);
        if (kind === "object") return [this.object(written)];
        if (kind === "array" || kind === "string") {
          const [least, most] = kind === "array" ? ["minItems", "maxItems"] : ["minLength", "maxLength"];
          const sizes = [1, leastOf(written, least), 2, (rival[most] ?? 0) + 1].filter(
            (size) => size <= MAX_EXAMPLE_SIZE
          );
          return sizes.flatMap(
            (size) => kind === "array" ? [this.array(written, size)] : ["x", "1", "X"].map((char) => char.repeat(size))
          );
        }
        const limits = [...nodes, rival].flatMap((node) => [
          node.minimum,
          node.exclusiveMinimum,
          node.maximum,
          node.exclusiveMaximum,
          node.multipleOf
        ]);
        const near = [0, ...limits.flatMap((limit) => limit === void 0 ? [] : Number(limit.text))];
        const numbers = near.flatMap((number2) => [1, 0, -1, 0.5, -0.5].map((step) => number2 + step));
        return numbers.filter(Number.isFinite).map((number2) => new JsonNumber(number2)).filter((number2) => kindOf2(number2) === kind);
      }
      object({ nodes }) {
        return new Map(
          nodes.flatMap((node) => node.required ?? []).map((name) => [name, this.#one(membersOf4(nodes, name))])
        );
      }
      array({ nodes }, length) {
        return Array.from(
          { length: Math.min(length, MAX_EXAMPLE_SIZE) },
          (_, index) => this.#one(itemsOf(nodes, index))
        );
      }
      #one(nodes) {
        if (++this.#size > MAX_EXAMPLE_SIZE) return null;
        for (const written of casesOf(nodes).toSorted((a, b) => KINDS2.indexOf(b.kind) - KINDS2.indexOf(a.kind))) {
          const isEmptyRight = written.kind === "array" && written.values === void 0 && fits2(nodes, []);
          const value = isEmptyRight ? [] : this.of(written).find((guess) => fits2(nodes, guess));
          if (value !== void 0) return value;
        }
        return null;
      }
    };
  }
});

// schemas/formats/json/codec.ts
function jsonCodec(writer, convert, recordName, view) {
  function write(json2, room) {
    const fault3 = faultOf(writer, json2);
    if (fault3 !== void 0)
      throw new DataError(
        `The ${fault3.path.length === 0 ? "record" : `field ${pathText(fault3.path)}`} ${fault3.what}.`
      );
    const text = printJson(view ? view.wrap(json2) : json2);
    const bytes = Buffer.allocUnsafe(room + Buffer.byteLength(text)).fill(0, 0, room);
    bytes.write(text, room);
    return bytes;
  }
  function read2(bytes, start) {
    const json2 = orDataError(() => parseJson(textOf(bytes, start)));
    return view ? view.unwrap(json2) : json2;
  }
  function decode4(bytes, start) {
    const value = view ? valueOf(read2(bytes, start)) : parseValue(textOf(bytes, start));
    return convert === void 0 ? value : convert(value);
  }
  return {
    recordName,
    decode: decode4,
    encode: (value, room) => write(
      orDataError(() => jsonOf(value, (path) => propertiesAt(writer, path))),
      room
    ),
    fromJson: (text, room) => write(
      orDataError(() => parseJson(text, { refusesDuplicates: true })),
      room
    ),
    toJson: (bytes, start) => printJson(orDataError(() => convert ? jsonOf(decode4(bytes, start)) : read2(bytes, start)))
  };
}
function propertiesAt(root, path) {
  let nodes = withBranches([root]);
  for (const step of path)
    nodes = withBranches(typeof step === "number" ? itemsOf(nodes, step) : membersOf4(nodes, step));
  const lists = nodes.flatMap((node) => node.properties ?? []);
  return lists.length === 0 ? void 0 : new Set(lists.flatMap((list) => [...list.keys()]));
}
function withBranches(nodes) {
  const all = new Set(nodes);
  for (const node of all) for (const branch of besideOf(node)) all.add(branch);
  return [...all];
}
function parseValue(text) {
  try {
    if (!LONG_NUMBER.test(text)) return JSON.parse(text);
  } catch {
  }
  return valueOf(orDataError(() => parseJson(text)));
}
function orDataError(make) {
  try {
    return make();
  } catch (error) {
    throw error instanceof JsonError ? new DataError(error.message) : error;
  }
}
function textOf(bytes, start) {
  const text = bytes.toString("utf8", start);
  if (text.includes("\uFFFD") && !(0, import_node_buffer4.isUtf8)(bytes.subarray(start)))
    throw new DataError("The record is not UTF-8, so it is not JSON.");
  return text;
}
var import_node_buffer4, LONG_NUMBER;
var init_codec2 = __esm({
  "schemas/formats/json/codec.ts"() {
    "use strict";
    import_node_buffer4 = __toESM(require_node_buffer(), 1);
    init_exact_json();
    init_format();
    init_cases();
    init_model2();
    init_numbers();
    init_validate();
    LONG_NUMBER = /\d[\d.]{15}|\d[eE][+-]?\d{3,}(?:[\s,\]}]|$)/;
  }
});

// common/runtime/words.ts
function listed(names2, shown2 = 10) {
  return [names2.slice(0, shown2).join(", "), ...restOf(names2, shown2)].join(" ");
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

// schemas/formats/json/breaks.ts
function stricter(kind, rule, writersRule) {
  return words(
    kind,
    `The reader has ${rule}, and the writer ${writersRule === void 0 ? "does not" : `has ${writersRule}`}.`,
    writersRule === void 0 ? `Remove ${rule}.` : `Keep ${writersRule}.`,
    `Keep ${rule}.`
  );
}
function otherType(written, read2) {
  if (read2 === "")
    return words(
      "TYPE_NARROWED",
      `The writer may write the type ${written}, and the reader accepts no value here.`,
      `Allow the type ${written}.`,
      "Do not allow a value here."
    );
  return words(
    written === "number" && read2.includes("integer") ? "TYPE_NARROWED" : "TYPE_CHANGED",
    `The writer may write the type ${written}, and the reader accepts only ${read2}.`,
    `Keep the type ${written} too, or use a new property for the new type.`,
    `Keep the type ${read2}, and use a new property for the new type.`
  );
}
function lostValues(values2) {
  return words(
    "ENUM_ARRAY_NARROWED",
    `The writer may write ${values2}, and the reader refuses that.`,
    `Keep allowing ${values2}.`,
    `Do not allow ${values2} before all consumers accept it.`
  );
}
function noChoice(keyword) {
  return words(
    "SUM_TYPE_NARROWED",
    `No schema in the reader's ${keyword} accepts everything that the writer may write here.`,
    `Keep each schema of ${keyword}, and only add new ones.`,
    `Do not add a schema to ${keyword} before all consumers have it.`
  );
}
function addedProperty(name, isOpen) {
  return words(
    isOpen ? "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL" : "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    `The writer allows properties that it does not list. So its records may have ${name} already, with a value that the reader refuses.`,
    `If producers write only the properties that they list, ${LENIENT}. In a new subject, begin with "additionalProperties": false, so that optional properties can be added.`,
    `Keep the property ${name}, or add "additionalProperties": false, or ${LENIENT}.`
  );
}
function removedProperty(name, isClosed) {
  return words(
    isClosed ? "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL" : "PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL",
    `The writer has the property ${name}. The reader does not list it, and ${isClosed ? "allows no other properties" : "its rule for other properties refuses it"}.`,
    `Keep the property ${name}. It may be optional.`,
    `Leave the property ${name} out, or use the compatibility BACKWARD and update the consumers first.`
  );
}
function narrowedRest(isClosed) {
  return words(
    isClosed ? "ADDITIONAL_PROPERTIES_REMOVED" : "ADDITIONAL_PROPERTIES_NARROWED",
    `The writer allows properties that it does not list, and the reader refuses ${isClosed ? "them" : "some of them"}.`,
    `Keep additionalProperties and patternProperties as they were, or ${LENIENT}.`,
    `Keep additionalProperties and patternProperties as they were, or ${LENIENT}.`
  );
}
function newlyRequired(name, isNew) {
  return words(
    isNew ? "REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL" : "REQUIRED_ATTRIBUTE_ADDED",
    `The reader requires the property ${name}, and the writer may leave it out.`,
    `Take ${name} out of "required", or give it a default.`,
    `Keep ${name} in "required".`
  );
}
function notCompared(reason) {
  const remedy = "Keep this part as it was. If you know that the change is safe, register it while the compatibility is NONE.";
  return words(
    "CHANGE_NOT_COMPARED",
    `${reason} So it is unknown whether the reader accepts all records of the writer.`,
    remedy,
    remedy
  );
}
var words, LENIENT;
var init_breaks = __esm({
  "schemas/formats/json/breaks.ts"() {
    "use strict";
    words = (kind, what, reader, writer) => ({
      kind,
      what,
      remedy: { reader, writer }
    });
    LENIENT = "set the compatibilityPolicy of the subject to LENIENT";
  }
});

// schemas/formats/json/limits.ts
function compareLimits(reader, written, isLenient) {
  const { kind, nodes } = written;
  const found = [];
  function report(keyword, value, change, writersValue) {
    const writersRule = writersValue === void 0 ? void 0 : `${keyword} ${writersValue}`;
    found.push(
      stricter(
        `${kindName(keyword)}_${writersRule === void 0 ? "ADDED" : change}`,
        `${keyword} ${value}`,
        writersRule
      )
    );
  }
  const writersOf = (keyword) => nodes.map((node) => node[keyword]).filter((value) => value !== void 0);
  function compareCounts(what, impliedLeast, impliedMost) {
    const [min, max] = [`min${what}`, `max${what}`];
    if ((reader[min] ?? 0) > Math.max(leastOf(written, min), impliedLeast))
      report(min, reader[min], "INCREASED", writersOf(min)[0]);
    if ((reader[max] ?? Infinity) < Math.min(mostOf(written, max), impliedMost))
      report(max, reader[max], "DECREASED", writersOf(max)[0]);
  }
  function compareBounds(inclusive, exclusive, sign) {
    for (const keyword of [inclusive, exclusive]) {
      const limit = reader[keyword];
      if (limit === void 0) continue;
      const margin = (other) => sign * compareNumbers(other, limit);
      const isKept = writersOf(exclusive).some((other) => margin(other) >= 0) || writersOf(inclusive).some((other) => keyword === inclusive ? margin(other) >= 0 : margin(other) > 0);
      if (!isKept)
        report(keyword, limit.text, sign > 0 ? "INCREASED" : "DECREASED", writersOf(keyword)[0]?.text);
    }
  }
  if (kind === "string") {
    compareCounts("Length", 0, Infinity);
    const patterns = writersOf("pattern").map(({ source }) => source);
    if (reader.pattern !== void 0 && !patterns.includes(reader.pattern.source))
      report("pattern", reader.pattern.source, "CHANGED", patterns[0]);
    for (const keyword of isLenient ? [] : STRING_FORMS) {
      const form2 = reader[keyword];
      if (form2 !== void 0 && !writersOf(keyword).includes(form2))
        report(keyword, form2, "CHANGED", writersOf(keyword)[0]);
    }
  } else if (kind === "array") {
    const closed = nodes.filter((node) => isFalse(node.items)).map((node) => node.prefixItems?.length ?? 0);
    compareCounts("Items", 0, Math.min(...closed));
    if (reader.uniqueItems && !writersOf("uniqueItems").includes(true))
      found.push(stricter("UNIQUE_ITEMS_ADDED", "uniqueItems"));
  } else if (kind === "object") {
    compareCounts("Properties", new Set(writersOf("required").flat()).size, Infinity);
  } else {
    compareBounds("minimum", "exclusiveMinimum", 1);
    compareBounds("maximum", "exclusiveMaximum", -1);
    const { multipleOf } = reader;
    const units = writersOf("multipleOf");
    if (multipleOf !== void 0 && !(kind === "integer" ? [...units, ONE] : units).some((unit) => isMultiple(unit, multipleOf)))
      report(
        "multipleOf",
        multipleOf.text,
        units[0] && isMultiple(multipleOf, units[0]) ? "EXPANDED" : "CHANGED",
        units[0]?.text
      );
  }
  return found;
}
var ONE, kindName;
var init_limits = __esm({
  "schemas/formats/json/limits.ts"() {
    "use strict";
    init_exact_json();
    init_breaks();
    init_cases();
    init_model2();
    init_numbers();
    ONE = new JsonNumber(1);
    kindName = (keyword) => keyword.replaceAll(/[A-Z]/g, "_$&").toUpperCase();
  }
});

// schemas/formats/json/sameness.ts
function note(answers, { a, b }, isSame) {
  answers.set(a, (answers.get(a) ?? /* @__PURE__ */ new Map()).set(b, isSame));
}
var entriesOf2, Sameness;
var init_sameness = __esm({
  "schemas/formats/json/sameness.ts"() {
    "use strict";
    entriesOf2 = (part) => part instanceof Map ? part : new Map(Object.entries(part));
    Sameness = class {
      #known = /* @__PURE__ */ new Map();
      of(first, second) {
        const assumed = /* @__PURE__ */ new Map();
        const entered = [];
        const pairs = [{ a: first, b: second, outer: void 0 }];
        for (const pair of pairs) {
          const { a, b } = pair;
          const known = a === b || (this.#known.get(a)?.get(b) ?? assumed.get(a)?.get(b));
          if (known === true) continue;
          if (known === false || typeof a !== "object" || typeof b !== "object" || a === null || b === null)
            return this.#differs(pair);
          const [ours, theirs] = [entriesOf2(a), entriesOf2(b)];
          if (ours.size !== theirs.size || a.constructor !== b.constructor) return this.#differs(pair);
          note(assumed, pair, true);
          entered.push(pair);
          for (const [key, part] of ours) pairs.push({ a: part, b: theirs.get(key), outer: pair });
        }
        for (const pair of entered) note(this.#known, pair, true);
        return true;
      }
      /** All that holds the pair differs too. Without that note, a chain of schemas would be walked again from each link. */
      #differs(pair) {
        for (let { outer } = pair; outer !== void 0; outer = outer.outer) note(this.#known, outer, false);
        return false;
      }
    };
  }
});

// schemas/formats/json/compare.ts
function compareSchemas(reader, writer, isLenient) {
  let breaks;
  try {
    breaks = new Comparison2(isLenient).nodes(reader, [writer]);
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    breaks = [{ ...notCompared(error.message), path: [], guesses: () => [] }];
  }
  return breaks.map(({ kind, path, what, remedy, guesses }) => {
    return { kind, path: pathText(path), what, remedy, example: exampleOf2(guesses, reader, writer) };
  });
}
function exampleOf2(guesses, reader, writer) {
  try {
    const example = guesses(new Examples()).find((guess) => fits2([writer], guess) && !fits2([reader], guess));
    return example === void 0 ? void 0 : printJson(example);
  } catch (error) {
    if (error instanceof DataError) return void 0;
    throw error;
  }
}
function behindRef(node) {
  return node.allOf?.length === 1 && Object.keys(node).length === 1 ? behindRef(node.allOf[0]) : node;
}
function kindsOf(node) {
  let kinds = kindsByNode.get(node);
  if (kinds === void 0) {
    kinds = KINDS2.filter((kind) => {
      const takes2 = (part) => kindsOf(part).includes(kind);
      return allows(node, kind) && node.allOf?.every(takes2) !== false && node.anyOf?.some(takes2) !== false && node.oneOf?.some(takes2) !== false;
    });
    kindsByNode.set(node, kinds);
  }
  return kinds;
}
function lostValues2(reader, values2) {
  const lost = values2.filter((value) => !fits2([reader], value));
  const words2 = lostValues(
    listed(
      lost.map((value) => printJson(value).slice(0, 60)),
      5
    )
  );
  return lost.length === 0 ? [] : [{ ...words2, path: [], guesses: () => lost.slice(0, 5) }];
}
var MAX_PROBLEMS, MAX_STEPS3, MAX_DEPTH5, ANYTHING, A_STRING, Comparison2, kindsByNode;
var init_compare3 = __esm({
  "schemas/formats/json/compare.ts"() {
    "use strict";
    init_words();
    init_exact_json();
    init_format();
    init_breaks();
    init_cases();
    init_limits();
    init_model2();
    init_sameness();
    init_validate();
    MAX_PROBLEMS = 20;
    MAX_STEPS3 = 2e5;
    MAX_DEPTH5 = 300;
    ANYTHING = {};
    A_STRING = { kinds: ["string"] };
    Comparison2 = class _Comparison {
      #isLenient;
      #sameness = new Sameness();
      #ids = /* @__PURE__ */ new Map();
      /** A pair that is being compared counts as compatible. That ends the recursion of recursive schemas. */
      #results = /* @__PURE__ */ new Map();
      #passed = [];
      #strict;
      #steps = 0;
      #depth = 0;
      constructor(isLenient) {
        this.#isLenient = isLenient;
      }
      /** The writer's values fit all `writers`. */
      nodes(readerOrRef, writersOrRefs) {
        const [reader, writers] = [behindRef(readerOrRef), writersOrRefs.map(behindRef)];
        const key = [reader, ...new Set(writers)].map((node) => this.#ids.get(node) ?? this.#ids.set(node, this.#ids.size).size - 1).join();
        const known = this.#results.get(key);
        if (known !== void 0) return known;
        if (Object.keys(reader).length === 0 || writers.some((writer) => this.#sameness.of(reader, writer)))
          return [];
        this.#results.set(key, []);
        const before = this.#passed.push(key);
        const cases = casesOf(writers);
        const taken = kindsOf(reader);
        const refused = cases.filter(({ kind }) => !taken.includes(kind));
        const all = cases.flatMap((written) => taken.includes(written.kind) ? this.#case(reader, written) : []);
        if (refused.length > 0) {
          const kinds = KINDS2.filter((kind) => refused.some((written) => written.kind === kind));
          const guesses = (examples) => refused.toSorted((a, b) => Number(b.kind === "string") - Number(a.kind === "string")).flatMap((written) => examples.of(written));
          all.unshift({ ...otherType(nameKinds(kinds), nameKinds(taken)), path: [], guesses });
        }
        const breaks = [
          ...new Map(all.map((found) => [found.what + pathText(found.path), found])).values()
        ].slice(0, MAX_PROBLEMS);
        if (breaks.length > 0) {
          for (const other of this.#passed.splice(before))
            if (this.#results.get(other)?.length === 0) this.#results.delete(other);
        }
        this.#results.set(key, breaks);
        return breaks;
      }
      #case(reader, written) {
        if (++this.#steps > MAX_STEPS3 || ++this.#depth > MAX_DEPTH5)
          throw new DataError("The schemas are too large or too deep for a comparison.");
        const breaks = written.values === void 0 ? this.#keywords(reader, written) : lostValues2(reader, written.values);
        this.#depth--;
        return breaks.slice(0, MAX_PROBLEMS);
      }
      #keywords(reader, written) {
        const { kind, nodes } = written;
        const here = (words2) => ({
          ...words2,
          path: [],
          guesses: (examples) => examples.of(written, reader)
        });
        if (nodes.some((node) => this.#sameness.of(reader, node))) return [];
        if (!allows(reader, kind)) return [here(otherType(nameKinds([kind]), nameKinds(reader.kinds)))];
        const breaks = compareLimits(reader, written, this.#isLenient).map(here);
        if (reader.values !== void 0) breaks.push(here(stricter("TYPE_CHANGED", "a list of values")));
        if (kind === "object") breaks.push(...this.#object(reader, written, here));
        if (kind === "array") breaks.push(...this.#array(reader, written, here));
        for (const part of reader.allOf ?? []) breaks.push(...this.#case(part, written));
        for (const keyword of ["anyOf", "oneOf"]) {
          const choices = reader[keyword]?.filter((choice) => kindsOf(choice).includes(kind));
          if (choices === void 0 || choices.some((choice) => nodes.some((node) => this.#sameness.of(choice, node))))
            continue;
          const tried = [];
          if (choices.some((choice) => tried[tried.push(this.#case(choice, written)) - 1].length === 0)) continue;
          const near = tried.length === 1 ? tried : tried.filter((list) => list.every((found) => found.kind !== "ENUM_ARRAY_NARROWED"));
          breaks.push(...near.length === 1 ? near[0] : [here(noChoice(keyword))]);
        }
        const { not, if: condition } = reader;
        if (not !== void 0 && kindsOf(not).includes(kind) && !nodes.some((node) => node.not && this.#includes(node.not, not)))
          breaks.push(here(stricter("NOT_TYPE_EXTENDED", 'a "not" that excludes more')));
        if (condition !== void 0) {
          const twin = nodes.find((node) => node.if !== void 0 && this.#sameness.of(condition, node.if));
          const branches = ["then", "else"].flatMap(
            (branch) => this.#under(reader[branch], written, twin?.[branch])
          );
          if (twin !== void 0) breaks.push(...branches);
          else if (branches.length > 0)
            breaks.push(here(notCompared('The reader has an "if" that the writer does not have.')));
        }
        const unevaluated = kind === "object" ? "unevaluatedProperties" : kind === "array" ? "unevaluatedItems" : void 0;
        if (unevaluated !== void 0 && Object.keys(reader[unevaluated] ?? {}).length > 0)
          breaks.push(
            here(
              notCompared(`The reader has ${unevaluated}, and the schema around that keyword has changed.`)
            )
          );
        return breaks;
      }
      /** Compares `reader` with the values of the case that also fit `condition`. */
      #under(reader, written, condition) {
        if (reader === void 0) return [];
        return this.#case(reader, { ...written, nodes: withAllOf([...written.nodes, condition ?? ANYTHING]) });
      }
      /** The lenient policy does not reach into `not` and `contains`. */
      #includes(outer, inner) {
        const strict = this.#isLenient ? this.#strict ??= new _Comparison(false) : this;
        return strict.nodes(outer, [inner]).length === 0;
      }
      #object(reader, written, here) {
        const { nodes } = written;
        const breaks = [];
        const listed2 = new Set(nodes.flatMap((node) => [...node.properties?.keys() ?? []]));
        const required = new Set(nodes.flatMap((node) => node.required ?? []));
        const inside = (name, found) => ({
          ...found,
          path: [name, ...found.path],
          guesses: (examples) => {
            const others2 = examples.object(written);
            return found.guesses(examples).map((guess) => new Map(others2).set(name, guess));
          }
        });
        const names2 = /* @__PURE__ */ new Set([...listed2, ...reader.properties?.keys() ?? []]);
        for (const name of names2) {
          if (breaks.length > MAX_PROBLEMS) break;
          const [readers, writers] = [nodesOfMember(reader, name), membersOf4(nodes, name)];
          const inner = readers.flatMap((node) => this.nodes(node, writers));
          if (inner.length === 0) continue;
          const isClosed = readers.some(isFalse);
          const retold = (words2) => ({ ...inside(name, inner[0]), ...words2, path: [name] });
          if (!listed2.has(name)) {
            if (!this.#isLenient)
              breaks.push(
                retold(
                  addedProperty(
                    name,
                    writers.every((node) => Object.keys(node).length === 0)
                  )
                )
              );
          } else if (reader.properties?.has(name)) breaks.push(...inner.map((found) => inside(name, found)));
          else if (isClosed || !this.#isLenient) breaks.push(retold(removedProperty(name, isClosed)));
        }
        for (const name of reader.required ?? [])
          if (!required.has(name) && defaultOf3(reader.properties?.get(name)) === void 0)
            breaks.push({
              ...here(
                newlyRequired(name, !listed2.has(name) && nodes.some((node) => node.additionalProperties))
              ),
              path: [name]
            });
        const rest = this.#rest(reader, nodes);
        const isMap = listed2.size === 0 && nodes.some((node) => Object.keys(node.additionalProperties ?? {}).length > 0);
        if (rest.length > 0 && (!this.#isLenient || isMap)) {
          let unlisted = "other";
          while (names2.has(unlisted)) unlisted += "_";
          if (isMap)
            breaks.push(...rest.map((found) => ({ ...inside(unlisted, found), path: ["*", ...found.path] })));
          else
            breaks.push({
              ...inside(unlisted, rest[0]),
              ...narrowedRest(isFalse(reader.additionalProperties)),
              path: []
            });
        }
        for (const [name, dependent] of reader.dependentSchemas ?? []) {
          if (membersOf4(nodes, name).some(isFalse)) continue;
          const writers = nodes.flatMap((node) => node.dependentSchemas?.get(name) ?? []);
          if (this.#under(dependent, written, { allOf: writers, required: [name] }).length > 0)
            breaks.push(
              here(
                stricter(
                  writers.length === 0 ? "DEPENDENCY_ARRAY_ADDED" : "DEPENDENCY_ARRAY_EXTENDED",
                  `a stricter dependency of ${name}`
                )
              )
            );
        }
        if (reader.propertyNames !== void 0 && this.nodes(reader.propertyNames, [A_STRING, ...nodes.flatMap((node) => node.propertyNames ?? [])]).length > 0)
          breaks.push(here(stricter("PROPERTY_NAMES_NARROWED", "stricter propertyNames")));
        return breaks;
      }
      /** Compares the properties that neither schema lists. Two different patterns may match one name. */
      #rest(reader, writers) {
        const readersPatterns = new Set(reader.patternProperties?.map(([{ source }]) => source));
        const rules = [
          ...reader.patternProperties ?? [],
          [void 0, reader.additionalProperties ?? ANYTHING]
        ];
        return rules.flatMap(([pattern2, read2]) => {
          const attempts = [...writers, ANYTHING].map(
            ({ patternProperties = [], additionalProperties = ANYTHING }) => {
              const twin = patternProperties.find(([{ source }]) => source === pattern2?.source);
              const others2 = patternProperties.filter(
                ([{ source }]) => pattern2 !== void 0 || !readersPatterns.has(source)
              );
              const possible = twin === void 0 ? [additionalProperties, ...others2.map(([, node]) => node)] : [twin[1]];
              return {
                breaks: possible.flatMap((node) => this.nodes(read2, [node])),
                hasRule: additionalProperties !== ANYTHING
              };
            }
          );
          return (attempts.find(({ breaks }) => breaks.length === 0) ?? attempts.find(({ hasRule }) => hasRule) ?? attempts[0]).breaks;
        });
      }
      #array(reader, written, here) {
        const { nodes } = written;
        const breaks = [];
        const lengthOf = (node) => node.prefixItems?.length ?? 0;
        const [readersLength, writersLength] = [lengthOf(reader), Math.max(0, ...nodes.map(lengthOf))];
        const last = Math.max(readersLength, writersLength);
        for (let index = 0; index <= last && index < mostOf(written, "maxItems"); index++) {
          const [read2 = ANYTHING] = nodesOfItem(reader, index);
          const writers = itemsOf(nodes, index);
          if (writers.some(isFalse)) break;
          let renamed;
          if (index < last && index >= writersLength)
            renamed = writers.length === 0 ? "ITEM_ADDED_TO_OPEN" : "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN";
          if (index < last && index >= readersLength)
            renamed = isFalse(read2) ? "ITEM_REMOVED_FROM_CLOSED" : "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN";
          for (const found of this.nodes(read2, writers)) {
            const guesses = (examples) => {
              const others2 = examples.array(written, Math.max(index + 1, leastOf(written, "minItems")));
              return found.guesses(examples).map((guess) => others2.toSpliced(index, 1, guess));
            };
            const kind = renamed === void 0 ? found.kind : `${renamed}_CONTENT_MODEL`;
            breaks.push({ ...found, kind, path: [index < last ? index : "[]", ...found.path], guesses });
          }
        }
        const { contains, minContains = 1, maxContains = Infinity } = reader;
        const keepsContains = (node) => node.contains !== void 0 && (node.minContains ?? 1) >= minContains && (node.maxContains ?? Infinity) <= maxContains && this.#includes(contains, node.contains) && (maxContains === Infinity || this.#includes(node.contains, contains));
        if (contains !== void 0 && !nodes.some(keepsContains))
          breaks.push(here(stricter("CONTAINS_NARROWED", 'a stricter "contains"')));
        return breaks;
      }
    };
    kindsByNode = /* @__PURE__ */ new WeakMap();
  }
});

// schemas/formats/json/connect.ts
function withoutNull2(json2) {
  const choices = objectOf(json2).get("oneOf");
  const others2 = Array.isArray(choices) ? choices.filter((one) => objectOf(one).get("type") !== "null") : [];
  return objectOf(others2.length === 1 ? others2[0] : json2);
}
function isStruct(schema) {
  const properties = [...objectOf(withoutNull2(schema).get("properties")).values()];
  return properties.length > 0 && properties.every((property) => objectOf(property).has("connect.index"));
}
function meaningIn(schema) {
  if (!schema.has("connect.type") || !["integer", "string"].includes(schema.get("type")))
    return void 0;
  const scale = objectOf(schema.get("connect.parameters")).get("scale");
  const meaning = meaningOf(schema.get("title"), scale);
  return schema.get("title") === CONNECT_DECIMAL ? { ...meaning, base64Scale: Number(scale ?? 0) } : meaning;
}
function membersOf5(struct, field) {
  const properties = objectOf(withoutNull2(struct).get("properties"));
  if (field !== void 0) return membersOf5(properties.get(field));
  return Array.from(properties, ([name, json2]) => [
    name,
    meaningIn(withoutNull2(withoutNull2(json2).get("items") ?? json2))
  ]);
}
function changesOf2(reader, writer) {
  const misreadings = [];
  function compare(readJson, writtenJson, path) {
    const [read2, written] = [withoutNull2(readJson), withoutNull2(writtenJson)];
    if ([read2, written].some((one) => one === NOTHING || one.has("oneOf"))) return void 0;
    const [from, to] = [meaningIn(written), meaningIn(read2)];
    misreadings.push(...misreadingOf(path, from, to, true));
    const change = meaningChange(from, to);
    if (change !== void 0)
      return (value) => {
        const converted2 = value === null ? null : change.convert(value);
        if (converted2 !== void 0) return converted2;
        throw new DataError(`The ${path === "" ? "record" : `field ${path}`} ${change.refusal}.`);
      };
    const keyword = written.has("items") ? "items" : "additionalProperties";
    const ofItems = compare(read2.get(keyword), written.get(keyword), `${path}[]`);
    const ofProperties = new Map(
      Array.from(objectOf(written.get("properties")), ([name, property]) => [
        name,
        compare(objectOf(read2.get("properties")).get(name), property, path === "" ? name : `${path}.${name}`)
      ])
    );
    if (![ofItems, ...ofProperties.values()].some(Boolean)) return void 0;
    return (value) => {
      if (typeof value !== "object" || value === null) return value;
      for (const [name, member] of Object.entries(value)) {
        const convert = ofProperties.has(name) ? ofProperties.get(name) : ofItems;
        if (convert !== void 0) setMember(value, name, convert(member));
      }
      return value;
    };
  }
  return { convert: compare(reader, writer, ""), misreadings };
}
var NOTHING, objectOf;
var init_connect = __esm({
  "schemas/formats/json/connect.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_logical_types();
    NOTHING = /* @__PURE__ */ new Map();
    objectOf = (json2) => json2 instanceof Map ? json2 : NOTHING;
  }
});

// schemas/formats/json/defaults.ts
function certainFor(nodes, kind) {
  const choices = withAllOf(nodes).map(
    (node) => (node.anyOf ?? node.oneOf ?? []).filter(
      (choice) => withAllOf([choice]).every((part) => allows(part, kind))
    )
  );
  return withAllOf([...nodes, ...choices.filter((list) => list.length === 1).flat()]);
}
var Defaults, NO_SCHEMA, hasParts;
var init_defaults = __esm({
  "schemas/formats/json/defaults.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_cases();
    init_model2();
    init_numbers();
    Defaults = class _Defaults {
      #forObjects;
      #forArrays;
      #values = /* @__PURE__ */ new Map();
      #tupleLength;
      /** The key is the name of a listed property, or the index of an item. */
      #inner = /* @__PURE__ */ new Map();
      /** The places of a recursive schema share one object. */
      #shared;
      /** Undefined if the schema has no default. */
      static of(root) {
        const nodes = /* @__PURE__ */ new Set([root]);
        for (const node of nodes) for (const child of childrenOf(node)) nodes.add(child);
        return [...nodes].some((node) => node.default !== void 0) ? new _Defaults([root], /* @__PURE__ */ new Map()) : void 0;
      }
      constructor(nodes, shared) {
        this.#shared = shared;
        this.#forObjects = certainFor(nodes, "object");
        this.#forArrays = certainFor(nodes, "array");
        this.#tupleLength = Math.max(0, ...this.#forArrays.map((node) => node.prefixItems?.length ?? 0));
        const required = new Set(this.#forObjects.flatMap((node) => node.required ?? []));
        for (const [name, property] of this.#forObjects.flatMap((node) => [...node.properties ?? []]))
          if (this.#values.get(name) === void 0)
            this.#values.set(name, required.has(name) ? defaultOf3(property) : void 0);
      }
      addTo(value, depth = 0) {
        if (!hasParts(value)) return;
        if (depth > MAX_JSON_DEPTH)
          throw new DataError(`The record is nested more than ${MAX_JSON_DEPTH} levels deep.`);
        for (const [step, part] of Array.isArray(value) ? value.entries() : Object.entries(value))
          if (hasParts(part))
            this.#at(typeof step === "number" ? Math.min(step, this.#tupleLength) : step).addTo(part, depth + 1);
        if (Array.isArray(value)) return;
        for (const [name, json2] of this.#values)
          if (json2 !== void 0 && !Object.hasOwn(value, name)) setMember(value, name, valueOf(json2));
      }
      #at(step) {
        const known = this.#inner.get(step);
        if (known !== void 0) return known;
        const nodes = typeof step === "number" ? itemsOf(this.#forArrays, step) : membersOf4(this.#forObjects, step);
        if (nodes.length > 1) return new _Defaults(nodes, this.#shared);
        const [node = NO_SCHEMA] = nodes;
        const inner = this.#shared.get(node) ?? new _Defaults(nodes, this.#shared);
        this.#shared.set(node, inner);
        if (typeof step === "number" || this.#values.has(step)) this.#inner.set(step, inner);
        return inner;
      }
    };
    NO_SCHEMA = {};
    hasParts = (value) => typeof value === "object" && value !== null && !(value instanceof JsonNumber);
  }
});

// builtin:node:vm
var require_node_vm = __commonJS({
  "builtin:node:vm"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:vm");
  }
});

// schemas/formats/json/pattern.ts
function nativeOf(source) {
  for (const flags of ["u", ""]) {
    try {
      return new RegExp(source, flags);
    } catch {
    }
  }
  return void 0;
}
function linearTest(source) {
  try {
    const compiled = import_re2js.RE2JS.compile(import_re2js.RE2JS.translateRegExp(source));
    return (text) => compiled.matcher(text).find();
  } catch {
    return void 0;
  }
}
function timedTest(pattern2) {
  const { script, context } = sandbox ??= {
    script: new import_node_vm.Script("pattern.test(text)"),
    context: (0, import_node_vm.createContext)()
  };
  return (text) => {
    try {
      return script.runInContext(Object.assign(context, { pattern: pattern2, text }), {
        timeout: TIMEOUT_MS
      });
    } catch {
      throw new DataError(
        `The pattern ${pattern2.source.slice(0, 100)} needs more than ${TIMEOUT_MS} ms for a string. Write it without lookahead and back references.`
      );
    }
  };
}
var import_node_vm, import_re2js, TIMEOUT_MS, Pattern, sandbox;
var init_pattern = __esm({
  "schemas/formats/json/pattern.ts"() {
    "use strict";
    import_node_vm = __toESM(require_node_vm(), 1);
    import_re2js = require("re2js");
    init_format();
    TIMEOUT_MS = 250;
    Pattern = class {
      source;
      #test;
      constructor(source) {
        this.source = source;
      }
      /** People write patterns for JavaScript and for Java. RE2 knows most of what only Java has. */
      get isValid() {
        return nativeOf(this.source) !== void 0 || linearTest(this.source) !== void 0;
      }
      test(text) {
        this.#test ??= linearTest(this.source) ?? timedTest(nativeOf(this.source));
        return this.#test(text);
      }
    };
  }
});

// schemas/formats/json/keywords.ts
function wrong(place, json2, right) {
  const text = printJson(json2);
  throw new SchemaError(
    `${place} is ${text.length > 60 ? `${text.slice(0, 60)}\u2026` : text}. It must be ${right}.`
  );
}
function readKeywords(node, schema, place, draft, nodeOf) {
  function read2(keyword, reader) {
    const json2 = schema.get(keyword);
    if (json2 === void 0 || draft !== void 0 && draft < (SINCE.get(keyword) ?? 0)) return void 0;
    return reader(json2, place + pointerStep(keyword));
  }
  function set(keyword, value) {
    if (value !== void 0) node[keyword] = value;
  }
  const listOf2 = (item) => (json2, at) => Array.isArray(json2) ? json2.map((member, index) => item(member, at + pointerStep(index))) : wrong(at, json2, "an array");
  const mapOf = (item) => (json2, at) => json2 instanceof Map ? new Map(Array.from(json2, ([name, member]) => [name, item(member, at + pointerStep(name))])) : wrong(at, json2, "an object");
  const names2 = (json2, at) => Array.isArray(json2) ? listOf2(string)(json2, at) : wrong(at, json2, "an array with the names of properties");
  const types3 = read2(
    "type",
    (json2, at) => Array.isArray(json2) && json2.length > 0 ? listOf2(type)(json2, at) : [type(json2, at)]
  );
  set(
    "kinds",
    types3 && KINDS2.filter(
      (kind) => types3.includes(kind) || types3.includes("number") && (kind === "integer" || kind === "fraction")
    )
  );
  const listed2 = read2(
    "enum",
    listOf2((json2) => json2)
  );
  const constant = read2("const", (json2) => [json2]);
  const values2 = constant?.filter((value) => listed2?.some((other) => keyOf(other) === keyOf(value)) ?? true) ?? listed2;
  set("values", values2 && new Map(values2.map((value) => [keyOf(value), value])));
  for (const keyword of NUMBER_LIMITS)
    set(
      keyword,
      read2(
        keyword,
        (json2, at) => typeof json2 === "boolean" && keyword.startsWith("exclusive") ? void 0 : number(json2, at)
      )
    );
  for (const [exclusive, limit] of [
    ["exclusiveMinimum", "minimum"],
    ["exclusiveMaximum", "maximum"]
  ])
    if (schema.get(exclusive) === true) set(exclusive, node[limit]);
  if (node.multipleOf !== void 0 && compareNumbers(node.multipleOf, ZERO) <= 0)
    wrong(`${place}/multipleOf`, node.multipleOf, "above 0");
  for (const keyword of COUNT_LIMITS) set(keyword, read2(keyword, count));
  for (const keyword of STRING_FORMS) set(keyword, read2(keyword, string));
  set("pattern", read2("pattern", pattern));
  set(
    "uniqueItems",
    read2("uniqueItems", (json2, at) => typeof json2 === "boolean" ? json2 : wrong(at, json2, "true or false"))
  );
  set("required", read2("required", names2));
  const isOldTuple = Array.isArray(schema.get("items"));
  if (isOldTuple && (draft === 2020 || schema.has("prefixItems")))
    wrong(`${place}/items`, schema.get("items"), "one schema. The array belongs in prefixItems");
  for (const keyword of SINGLE_NODES)
    set(keyword, read2(keyword === "items" && isOldTuple ? "additionalItems" : keyword, nodeOf));
  for (const keyword of NODE_LISTS) {
    set(keyword, read2(keyword === "prefixItems" && isOldTuple ? "items" : keyword, listOf2(nodeOf)));
    if (keyword !== "prefixItems" && node[keyword]?.length === 0)
      wrong(place + pointerStep(keyword), [], "an array of one or more schemas");
  }
  set("properties", read2("properties", mapOf(nodeOf)));
  const patterned = read2("patternProperties", mapOf(nodeOf));
  set(
    "patternProperties",
    patterned && Array.from(patterned, ([source, child]) => [
      pattern(source, `A name in ${place}/patternProperties`),
      child
    ])
  );
  const dependent = (json2, at) => Array.isArray(json2) ? { required: names2(json2, at) } : nodeOf(json2, at);
  for (const keyword of ["dependencies", "dependentRequired", "dependentSchemas"]) {
    for (const [name, child] of read2(keyword, mapOf(dependent)) ?? []) {
      const earlier = (node.dependentSchemas ??= /* @__PURE__ */ new Map()).get(name);
      node.dependentSchemas.set(name, earlier === void 0 ? child : { allOf: [earlier, child] });
    }
  }
}
function count(json2, place) {
  const isCount = json2 instanceof JsonNumber && isWhole(json2) && Number(json2.text) >= 0;
  return isCount ? Number(json2.text) : wrong(place, json2, "a whole number from 0");
}
function type(json2, place) {
  if (typeof json2 === "string" && TYPES.includes(json2)) return json2;
  const near = typeof json2 === "string" ? nearestKey(json2, TYPES) : void 0;
  return wrong(place, json2, near === void 0 ? `one of ${TYPES.join(", ")}` : `a type, such as "${near}"`);
}
function pattern(json2, place) {
  const compiled = new Pattern(string(json2, place));
  return compiled.isValid ? compiled : wrong(place, json2, "a regular expression");
}
var TYPES, ZERO, SINCE, pointerStep, string, number;
var init_keywords = __esm({
  "schemas/formats/json/keywords.ts"() {
    "use strict";
    init_nearest_key();
    init_exact_json();
    init_format();
    init_model2();
    init_numbers();
    init_pattern();
    TYPES = ["object", "array", "string", "integer", "number", "boolean", "null"];
    ZERO = new JsonNumber(0);
    SINCE = new Map(
      Object.entries({
        6: "const contains propertyNames",
        7: "if then else",
        2019: "dependentRequired dependentSchemas minContains maxContains unevaluatedProperties unevaluatedItems",
        2020: "prefixItems"
      }).flatMap(([draft, keywords]) => keywords.split(" ").map((keyword) => [keyword, Number(draft)]))
    );
    pointerStep = (name) => `/${String(name).replaceAll("~", "~0").replaceAll("/", "~1")}`;
    string = (json2, place) => typeof json2 === "string" ? json2 : wrong(place, json2, "a string");
    number = (json2, place) => json2 instanceof JsonNumber ? json2 : wrong(place, json2, "a number");
  }
});

// schemas/formats/json/parse.ts
function parseSchema2(text, references) {
  const nodes = /* @__PURE__ */ new Map();
  const places = /* @__PURE__ */ new Map();
  const targets = /* @__PURE__ */ new Map();
  const byName = /* @__PURE__ */ new Map();
  const links = /* @__PURE__ */ new Map();
  const dynamicAnchors = [];
  function nodeOf(json3, place, outer) {
    if (typeof json3 === "boolean") return json3 ? {} : { kinds: [] };
    if (!(json3 instanceof Map))
      return wrong(place === "#" ? "The schema" : place, json3, "an object, true or false");
    if (nodes.has(json3)) return nodes.get(json3);
    const node = {};
    nodes.set(json3, node);
    places.set(node, place);
    const draft = draftOf(json3) ?? outer.draft;
    const isOnlyRef = json3.has("$ref") && draft !== void 0 && draft <= 7;
    const scope = enter(json3, place, { address: outer.address, draft }, isOnlyRef && !place.endsWith("#"));
    const child = (member, at) => nodeOf(member, at, scope);
    if (!isOnlyRef) readKeywords(node, json3, place, draft, child);
    if (json3.has("default")) node.default = json3.get("default");
    for (const keyword of ["definitions", "$defs"]) {
      const definitions = json3.get(keyword);
      if (!(definitions instanceof Map)) continue;
      for (const [name, member] of definitions)
        if (member instanceof Map) child(member, `${place}/${keyword}${pointerStep(name)}`);
    }
    for (const keyword of ["$ref", "$dynamicRef", "$recursiveRef"]) {
      const ref = json3.get(keyword);
      if (ref === void 0) continue;
      if (typeof ref !== "string") wrong(`${place}/${keyword}`, ref, "a string");
      links.set(node, [...links.get(node) ?? [], { keyword, ref, scope }]);
    }
    return node;
  }
  function enter(json3, place, outer, ignoresId) {
    const id = ignoresId ? void 0 : json3.get(outer.draft === 4 ? "id" : "$id");
    const [relative = "", fragment] = typeof id === "string" ? id.split("#") : [];
    const scope = { ...outer, address: addressOf(relative, outer.address) };
    const add = (address) => targets.has(address) || targets.set(address, { json: json3, place, scope });
    add(scope.address);
    for (const anchor of [fragment, json3.get("$anchor"), json3.get("$dynamicAnchor")])
      if (typeof anchor === "string") add(`${scope.address}#${anchor}`);
    dynamicAnchors.push(json3.get("$dynamicAnchor") ?? (json3.get("$recursiveAnchor") === true ? "" : null));
    return scope;
  }
  function follow(keyword, ref, scope, from) {
    const fail2 = (right) => wrong(`${from}/${keyword}`, ref, right);
    const [relative = "", encoded = ""] = ref.split("#");
    const fragment = decode(encoded);
    if (keyword !== "$ref" && dynamicAnchors.filter((anchor) => anchor === fragment).length > 1)
      fail2("the address of one schema, but several schemas have that anchor. Use $ref");
    const document = targets.get(addressOf(relative, scope.address)) ?? byName.get(relative) ?? fail2(
      "an address in this schema, or the name of a reference. Register the other schema, and add a reference to it"
    );
    const isPointer = fragment === "" || fragment.startsWith("/");
    const start = isPointer ? document : targets.get(`${addressOf("", document.scope.address)}#${fragment}`);
    let json3 = start?.json;
    for (const step of isPointer ? fragment.split("/").slice(1) : []) {
      const name = step.replaceAll("~1", "/").replaceAll("~0", "~");
      json3 = json3 instanceof Map ? json3.get(name) : Array.isArray(json3) ? json3[Number(name)] : void 0;
    }
    if (json3 === void 0) return fail2("the address of a schema, but nothing is there");
    return nodeOf(json3, start.place + (isPointer ? fragment : ""), start.scope);
  }
  function addDocument(name, json3, address) {
    const place = `${name}#`;
    const node = nodeOf(json3, place, { address, draft: void 0 });
    const target = [...targets.values()].find((known) => known.json === json3) ?? {
      json: json3,
      place,
      scope: { address, draft: void 0 }
    };
    if (!targets.has(address)) targets.set(address, target);
    byName.set(name, target);
    return node;
  }
  const json2 = readText(text, "The schema");
  const root = addDocument("", json2, OWN_ADDRESS);
  for (const [name, other] of references)
    addDocument(
      name,
      readText(other, `The reference ${name}`),
      addressOf(name, byName.get("").scope.address)
    );
  const used = /* @__PURE__ */ new Set([root]);
  for (const node of used) {
    for (const { keyword, ref, scope } of links.get(node) ?? [])
      (node.allOf ??= []).push(follow(keyword, ref, scope, places.get(node)));
    simplifyUnevaluated(node);
    for (const child of childrenOf(node)) used.add(child);
  }
  refuseCircles(used, places);
  return { json: json2, root };
}
function readText(text, what) {
  const bytes = Buffer.byteLength(text);
  if (bytes > MAX_SCHEMA_BYTES)
    throw new SchemaError(`${what} has ${bytes} bytes. The limit is ${MAX_SCHEMA_BYTES}.`);
  try {
    return parseJson(text);
  } catch (error) {
    throw error instanceof JsonError ? new SchemaError(`${what} is not valid. ${error.message}`) : error;
  }
}
function draftOf(json2) {
  const address = json2.get("$schema");
  if (typeof address !== "string") return void 0;
  const [, name = ""] = /^https?:\/\/json-schema\.org\/(.+)\/schema#?$/.exec(address) ?? [];
  if (/^draft-0[0-3]$/.test(name)) wrong("$schema", address, "draft 4, 6, 7, 2019-09 or 2020-12");
  return DRAFTS.get(name);
}
function addressOf(relative, base) {
  if (relative === "") return base;
  return URL.canParse(relative, base) ? new URL(relative, base).href : relative;
}
function decode(fragment) {
  try {
    return decodeURIComponent(fragment);
  } catch {
    return fragment;
  }
}
function simplifyUnevaluated(node) {
  if (besideOf(node).length > 0 || node.contains !== void 0) return;
  if (node.unevaluatedProperties !== void 0) node.additionalProperties ??= node.unevaluatedProperties;
  if (node.unevaluatedItems !== void 0) node.items ??= node.unevaluatedItems;
  delete node.unevaluatedProperties;
  delete node.unevaluatedItems;
}
function refuseCircles(nodes, places) {
  const heights = /* @__PURE__ */ new Map();
  function heightOf(node, depth) {
    let height = heights.get(node);
    if (height === void 0 && depth <= MAX_CHAIN)
      height = besideOf(node).reduce((most, other) => Math.max(most, heightOf(other, depth + 1) + 1), 0);
    if (height === void 0 || height > MAX_CHAIN)
      throw new SchemaError(
        `${places.get(node) ?? "The schema"} leads back to itself, or through more than ${MAX_CHAIN} schemas. Only its properties and items may use it again.`
      );
    heights.set(node, height);
    return height;
  }
  for (const node of nodes) heightOf(node, 0);
}
var DRAFTS, OWN_ADDRESS, MAX_CHAIN;
var init_parse3 = __esm({
  "schemas/formats/json/parse.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_keywords();
    init_model2();
    DRAFTS = /* @__PURE__ */ new Map([
      ["draft-04", 4],
      ["draft-06", 6],
      ["draft-07", 7],
      ["draft/2019-09", 2019],
      ["draft/2020-12", 2020]
    ]);
    OWN_ADDRESS = "schema://registry/";
    MAX_CHAIN = 100;
  }
});

// schemas/formats/json/retyped.ts
function branchesOf3(property) {
  const choices = property.get("oneOf");
  return Array.isArray(choices) ? choices.map(objectOf) : [new Map([...property].filter(([key]) => key !== INDEX))];
}
function withBranches2(property, branches) {
  const index = [...property].filter(([key]) => key === INDEX);
  return new Map([...index, ...branches.length === 1 ? branches[0] : [["oneOf", branches]]]);
}
function withProperties(schema, change, path = []) {
  if (!(schema instanceof Map) || schema.has(WRAPPER)) return schema;
  const copy = new Map(schema);
  const [choices, items, properties] = ["oneOf", "items", "properties"].map((key) => schema.get(key));
  if (Array.isArray(choices))
    copy.set(
      "oneOf",
      choices.map((one) => withProperties(one, change, path))
    );
  if (items !== void 0) copy.set("items", withProperties(items, change, [...path, null]));
  if (!(properties instanceof Map)) return copy;
  const changed = Array.from(properties, ([name, property]) => {
    const inner = withProperties(property, change, [...path, name]);
    return [name, inner instanceof Map ? change(inner, [...path, name]) : inner];
  });
  return copy.set("properties", new Map(changed));
}
function jsonAfter(own, versions, onChange) {
  const known = /* @__PURE__ */ new Map();
  for (const version of versions)
    withProperties(version, (property, path) => known.getOrInsert(JSON.stringify(path), property));
  return withProperties(own, (property, path) => {
    const [former, branches] = [known.get(JSON.stringify(path)), branchesOf3(property)];
    const type2 = branches.find((one) => !isNull(one));
    const formers = former ? branchesOf3(former).filter((one) => !isNull(one)) : [];
    const all = branchesAfter(type2, formers, JSON_SCHEMA, (label, isNew) => {
      if (isNew) onChange(path.at(-1));
      const wrapper2 = { type: "object", [WRAPPER]: true, required: [label], additionalProperties: false };
      return objectOf(jsonOf(wrapper2)).set("properties", /* @__PURE__ */ new Map([[label, type2]]));
    });
    return all ? withBranches2(property, [...branches.filter(isNull), ...all]) : property;
  });
}
function viewOf(schema) {
  const fields = [];
  const shown2 = withProperties(schema, (property, path) => {
    const branches = branchesOf3(property);
    if (!branches.some(contentOf)) return property;
    const today = branches.find((one) => !isNull(one));
    fields.push([path, contentOf(today)?.[0]]);
    return withBranches2(property, [...branches.filter(isNull), JSON_SCHEMA.unwrapped(today)]);
  });
  const inEach = (change) => (record) => {
    for (const [path, label] of fields) changeAt(record, path, (value) => change(value, label, path));
    return record;
  };
  if (fields.length === 0) return void 0;
  return {
    shown: shown2,
    wrap: inEach((value, label) => label === void 0 ? value : /* @__PURE__ */ new Map([[label, value]])),
    unwrap: inEach((value, label, path) => {
      const inner = value instanceof Map ? value.get(label ?? "") : label === void 0 ? value : void 0;
      if (inner !== void 0) return inner;
      throw new DataError(
        `The field ${path.at(-1)} has one of its former types. Write it with the first type of its oneOf.`
      );
    })
  };
}
function changeAt(json2, [step, ...rest], change) {
  if (step === void 0) return json2 === null ? null : change(json2);
  if (step === null) for (const item of Array.isArray(json2) ? json2 : []) changeAt(item, rest, change);
  else if (json2 instanceof Map && json2.has(step)) json2.set(step, changeAt(json2.get(step), rest, change));
  return json2;
}
var INDEX, isNull, contentOf, levelsOf2, kindsOf2, JSON_SCHEMA;
var init_retyped3 = __esm({
  "schemas/formats/json/retyped.ts"() {
    "use strict";
    init_logical_types();
    init_exact_json();
    init_format();
    init_retyped();
    init_connect();
    INDEX = "connect.index";
    isNull = (branch) => branch.get("type") === "null";
    contentOf = (branch) => branch.has(WRAPPER) ? [...objectOf(branch.get("properties"))][0] : void 0;
    levelsOf2 = (type2) => type2.has("items") ? [type2, ...levelsOf2(withoutNull2(type2.get("items")))] : [type2];
    kindsOf2 = (type2) => levelsOf2(type2).map((one) => one.get("type"));
    JSON_SCHEMA = {
      unwrapped: (branch) => objectOf(contentOf(branch)?.[1] ?? branch),
      describe(type2) {
        const item = levelsOf2(type2).at(-1);
        const isText = item.get("type") === "string" && !item.has("connect.type");
        return { kinds: kindsOf2(type2), meaning: isText ? meaningOf("string") : meaningIn(item) };
      },
      areAlike: (a, b) => String(kindsOf2(a)) === String(kindsOf2(b))
    };
  }
});

// schemas/formats/json/json.ts
var json_exports = {};
__export(json_exports, {
  checked: () => checked2,
  json: () => json,
  jsonSchemaAfter: () => jsonSchemaAfter
});
function conversionOf(reader, writer) {
  const { convert } = changesOf2(reader.json, writer.json);
  const defaults = Defaults.of(reader.root);
  if (defaults === void 0 || new Sameness().of(reader.root, writer.root)) return convert;
  return (written) => {
    const value = convert === void 0 ? written : convert(written);
    defaults.addTo(value);
    return value;
  };
}
function jsonSchemaAfter(own, versions, onChange) {
  return printJson(
    jsonAfter(
      checked2(own).json,
      versions.map((one) => checked2(one).json),
      onChange
    )
  );
}
function checked2(schema) {
  if (schema instanceof JsonSchema) return schema;
  throw new SchemaError(`One schema has the type JSON, and the other has the type ${schema.type}.`);
}
var JsonSchema, json;
var init_json2 = __esm({
  "schemas/formats/json/json.ts"() {
    "use strict";
    init_exact_json();
    init_format();
    init_retyped();
    init_codec2();
    init_compare3();
    init_connect();
    init_defaults();
    init_parse3();
    init_retyped3();
    init_sameness();
    JsonSchema = class _JsonSchema {
      type = "JSON";
      /** The schema as it was written. */
      json;
      root;
      /** Undefined for a schema without wrappers. */
      view;
      /** The schema of the codec's values. */
      shown;
      constructor(text, references) {
        const { json: json2, root } = parseSchema2(text, references);
        this.json = json2;
        this.root = root;
        this.view = text.includes(WRAPPER) ? viewOf(json2) : void 0;
        this.shown = this.view ? new _JsonSchema(printJson(this.view.shown), references) : this;
      }
      print({ normalize = false } = {}) {
        return printJson(this.json, { sortsNames: normalize });
      }
      identity() {
        return identityOfJson(this.print({ normalize: true }));
      }
      pretty() {
        return printJson(this.json, { indent: 2 });
      }
      problemsReading(writer, options) {
        const written = checked2(writer);
        return compareSchemas(this.root, written.root, options?.isLenient ?? isStruct(written.json));
      }
      misreadings(writer) {
        return changesOf2(this.json, checked2(writer).json).misreadings;
      }
      codec({ reader } = {}) {
        const title = this.json instanceof Map ? this.json.get("title") : void 0;
        const codec = jsonCodec(
          this.shown.root,
          reader && conversionOf(checked2(reader).shown, this.shown),
          typeof title === "string" ? title : void 0,
          this.view
        );
        return {
          ...codec,
          membersOf: (_bytes, _start, field) => membersOf5(checked2(reader ?? this).shown.json, field)
        };
      }
    };
    json = { parse: (text, references) => new JsonSchema(text, references) };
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
        return new Promise((resolve2, reject) => {
          if (signal?.aborted) return reject(signal.reason);
          const onAbort = () => {
            clearTimeout(timer);
            reject(signal?.reason);
          };
          const timer = setTimeout(
            () => {
              signal?.removeEventListener("abort", onAbort);
              resolve2();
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
  return new Promise((resolve2, reject) => {
    const client = new URL(url).protocol === "https:" ? https : http;
    client.request(url, { ...defaults, ...options }, resolve2).on("error", reject).end(body);
  });
}
function retryAfterMs({ "retry-after": text = "", date = "" }) {
  const ms = /^[\d.]+$/.test(text) ? Number(text) * 1e3 : Date.parse(text) - (Date.parse(date) || Date.now());
  return ms > 0 ? ms : 0;
}
var init_call = __esm({
  "common/http/call.ts"() {
    "use strict";
    init_clock();
    init_http();
    init_body();
  }
});

// builtin:node:tls
var require_node_tls = __commonJS({
  "builtin:node:tls"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:tls");
  }
});

// common/security/ciphers.ts
function openSslName(suite) {
  const name = suite.includes("_WITH_") ? suite.replaceAll(/^TLS_(RSA_)?|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, "").replaceAll("_", "-") : suite.toUpperCase();
  return (0, import_node_tls.getCiphers)().includes(name.toLowerCase()) ? name : void 0;
}
var import_node_tls, import_config_error, DEFAULT_SUITES, KEY_EXCHANGE;
var init_ciphers = __esm({
  "common/security/ciphers.ts"() {
    "use strict";
    import_node_tls = __toESM(require_node_tls(), 1);
    import_config_error = require("./client.js");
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

// builtin:node:crypto
var require_node_crypto = __commonJS({
  "builtin:node:crypto"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:crypto");
  }
});

// builtin:node:fs/promises
var require_promises = __commonJS({
  "builtin:node:fs/promises"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:fs/promises");
  }
});

// builtin:node:timers/promises
var require_promises2 = __commonJS({
  "builtin:node:timers/promises"(exports2, module2) {
    module2.exports = process.getBuiltinModule("node:timers/promises");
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
var Buffer2, haveNativeBuffer, nativeBuffer, isHermes, isDeno, isLE, isNative, nativeDecoder, nativeDecoderLatin1, decodePart;
var init_platform_native = __esm({
  "node_modules/@exodus/bytes/fallback/platform.native.js"() {
    ({ Buffer: Buffer2 } = globalThis);
    haveNativeBuffer = Buffer2 && !Buffer2.TYPED_ARRAY_SUPPORT;
    nativeBuffer = haveNativeBuffer ? Buffer2 : null;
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
var Buffer3, toBuf;
var init_utils = __esm({
  "node_modules/@exodus/bytes/fallback/_utils.js"() {
    init_platform();
    Buffer3 = /* @__PURE__ */ (() => globalThis.Buffer)();
    toBuf = (x) => x.byteLength <= 64 && x.BYTES_PER_ELEMENT === 1 ? Buffer3.from(x) : Buffer3.from(x.buffer, x.byteOffset, x.byteLength);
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
var isWellFormed, toWellFormed, swapped, decode2, utf16toStringLoose;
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
    decode2 = isDeno ? decodeApiDecoders : decodeNode;
    utf16toStringLoose = (arr, format = "uint16") => decode2(arr, true, format);
  }
});

// node_modules/@exodus/bytes/fallback/utf8.js
var E_STRICT2, decodeURIComponent2, escape2;
var init_utf8 = __esm({
  "node_modules/@exodus/bytes/fallback/utf8.js"() {
    E_STRICT2 = "Input is not well-formed utf8";
    ({ decodeURIComponent: decodeURIComponent2, escape: escape2 } = globalThis);
  }
});

// node_modules/@exodus/bytes/utf8.node.js
function decode3(arr, loose = false) {
  assertU8(arr);
  const byteLength = arr.byteLength;
  if (byteLength === 0) return "";
  if (byteLength > 1536 && !(isDeno2 && loose) && (0, import_node_buffer5.isAscii)(arr)) {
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
var import_node_buffer5, decoderFatal, decoderLoose, isWellFormed2, isDeno2, utf8toStringLoose;
var init_utf8_node = __esm({
  "node_modules/@exodus/bytes/utf8.node.js"() {
    init_utils();
    init_utf8();
    import_node_buffer5 = __toESM(require_node_buffer());
    if (Buffer.TYPED_ARRAY_SUPPORT) throw new Error("Unexpected Buffer polyfill");
    decoderLoose = new TextDecoder("utf-8", { ignoreBOM: true });
    ({ isWellFormed: isWellFormed2 } = String.prototype);
    isDeno2 = !!globalThis.Deno;
    try {
      decoderFatal = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true });
    } catch {
    }
    utf8toStringLoose = (arr) => decode3(arr, true);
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
  const cached2 = mappers.get(encoding);
  if (cached2) return cached2;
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
  const cached2 = decoders.get(encoding);
  if (cached2) return cached2;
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
      if ((0, import_node_buffer6.isAscii)(arr)) return toBuf(arr).toString();
      return jsDecoder(arr, loose);
    };
  }
  const isLatin1 = encoding === "iso-8859-1";
  const latin1path = encoding === "windows-1252";
  const { incomplete, mapper } = encodingMapper(encoding);
  return (arr) => {
    assertU8(arr);
    if (arr.byteLength === 0) return "";
    if (isLatin1 || (0, import_node_buffer6.isAscii)(arr)) return toBuf(arr).latin1Slice(0, arr.byteLength);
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
var import_node_buffer6;
var init_single_byte_node = __esm({
  "node_modules/@exodus/bytes/single-byte.node.js"() {
    import_node_buffer6 = __toESM(require_node_buffer());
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

// common/runtime/text-file.ts
function readText2(file2, valuesOf) {
  return decodeText((0, import_node_fs.readFileSync)(file2), file2, valuesOf);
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
  const line = /\uFFFD(\d+)\uFFFD/.exec((0, import_node_util3.inspect)(valuesOf(numbered.join("\n")), whole))?.[1];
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
var import_node_fs, import_node_util3, EncodingError, pemBlocks, withoutSlashComments;
var init_text_file = __esm({
  "common/runtime/text-file.ts"() {
    "use strict";
    import_node_fs = __toESM(require_node_fs(), 1);
    import_node_util3 = __toESM(require_node_util(), 1);
    init_encoding_lite();
    init_words();
    EncodingError = class extends Error {
      name = "EncodingError";
    };
    pemBlocks = (text) => text.match(/-----BEGIN .*?-----END /gs);
    withoutSlashComments = (text) => text.replaceAll(/((["'`])(?:\\.|(?!\2)[^\\])*\2|\\.)|\/\/[^\n]*|\/\*.*?\*\//gs, "$1");
  }
});

// common/runtime/der.ts
var CONSTRUCTED, LONG_FORM, MAX_DEPTH6, Der;
var init_der = __esm({
  "common/runtime/der.ts"() {
    "use strict";
    CONSTRUCTED = 32;
    LONG_FORM = 128;
    MAX_DEPTH6 = 32;
    Der = class _Der {
      tag;
      /** The whole encoding, with tag and length. */
      bytes;
      content;
      #depth;
      /** Reads the value at the start of `input`. */
      constructor(input, depth = 0) {
        if (depth > MAX_DEPTH6) throw new RangeError("values are nested too deeply");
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
      at(...path) {
        return path.reduce((parent, index) => {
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
    const words2 = wordsOf(sealed.subarray(at, at + BLOCK_BYTES));
    decryptBlock(words2, keys);
    for (const [index, word] of words2.entries())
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
function decryptBlock(words2, keys) {
  const word = (index) => words2[index & 3];
  for (let round = 15; round >= 0; round -= 1) {
    for (let i = 3; i >= 0; i -= 1) {
      const rotated = word(i) >> ROTATIONS[i] | word(i) << 16 - ROTATIONS[i];
      words2[i] = rotated - keys[4 * round + i] - (word(i - 1) & word(i - 2)) - (~word(i - 1) & word(i - 3));
    }
    if (round !== 11 && round !== 5) continue;
    for (let i = 3; i >= 0; i -= 1) words2[i] = word(i) - keys[word(i - 1) & 63];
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
    const count2 = hasKey ? integer() : 1;
    for (let index = 0; index < count2; index += 1) {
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
async function readPkcs12(file2, password) {
  const content = file2.at(1, 1, 0).octets;
  const mac = file2.children[2];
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
function isOfType(...types3) {
  return (value) => types3.includes(value.at(0).oid);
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
  const digest = nameOf2(mac.at(0, 0));
  const secret = { digest, password, salt: mac.at(1).octets, iterations: iterationsOf(mac.children[2]) };
  const key = await derive(secret, "mac", (0, import_node_crypto.hash)(digest, "", "buffer").length);
  if (!(0, import_node_crypto.createHmac)(digest, key).update(content).digest().equals(mac.at(0, 1).octets)) throw new PasswordError();
}
async function decrypt(algorithm, sealed, password) {
  const { cipher, key, iv } = await cipherOf(algorithm, password);
  const open = cipher === "rc2" ? (await Promise.resolve().then(() => (init_rc2(), rc2_exports))).decryptRc2 : void 0;
  try {
    if (open !== void 0) return new Der(open(sealed, key, iv));
    const decipher = (0, import_node_crypto.createDecipheriv)(cipher, key, iv);
    return new Der(Buffer.concat([decipher.update(sealed), decipher.final()]));
  } catch {
    throw new PasswordError();
  }
}
async function cipherOf(algorithm, password) {
  const { oid } = algorithm.at(0);
  if (oid === OID.pbes2) {
    const [derivation, scheme] = [algorithm.at(1, 0, 1), algorithm.at(1, 1)];
    const hmac = derivation.children.find(({ tag }) => tag === SEQUENCE);
    const cipher2 = nameOf2(scheme);
    const key = await (0, import_node_util4.promisify)(import_node_crypto.pbkdf2)(
      password,
      derivation.at(0).octets,
      iterationsOf(derivation.at(1)),
      (0, import_node_crypto.getCipherInfo)(cipher2).keyLength,
      hmac === void 0 ? "sha1" : nameOf2(hmac)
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
function nameOf2(algorithm) {
  const name = ALGORITHMS[algorithm.at(0).oid];
  if (name === void 0) throw unknown(algorithm);
  return name;
}
function unknown(algorithm) {
  return new import_config_error2.ConfigError(
    `it uses the unknown algorithm ${algorithm.at(0).oid.slice(0, 40)}; convert it to PEM with openssl pkcs12 -legacy -in FILE`
  );
}
function iterationsOf(value) {
  const iterations = value?.integer ?? 1;
  if (iterations < 1 || iterations > MAX_ITERATIONS) throw new RangeError("too many iterations");
  return iterations;
}
async function derive({ digest, password, salt, iterations }, purpose, sizeBytes) {
  const blockBytes = digest === "sha384" || digest === "sha512" ? 128 : 64;
  const fillBlocks = (bytes) => Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  const input = Buffer.concat([fillBlocks(salt), fillBlocks(utf16(`${password}\0`))]);
  let derived = Buffer.alloc(0);
  while (derived.length < sizeBytes) {
    let hashed = Buffer.concat([Buffer.alloc(blockBytes, PURPOSES[purpose]), input]);
    for (let round = 1; round <= iterations; round += 1) {
      hashed = (0, import_node_crypto.hash)(digest, hashed, "buffer");
      if (round % ITERATIONS_PER_TURN === 0) await (0, import_promises.setImmediate)();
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
var import_node_crypto, import_promises, import_node_util4, import_config_error2, PasswordError, utf16, sha1, privateKey, SHA1_BYTES, JKS_KEY_ENTRY, JKS_CHECKSUM_TEXT, OID, ALGORITHMS, SEQUENCE, MAX_ITERATIONS, ITERATIONS_PER_TURN, PURPOSES;
var init_java_stores = __esm({
  "common/security/java-stores.ts"() {
    "use strict";
    import_node_crypto = __toESM(require_node_crypto(), 1);
    import_promises = __toESM(require_promises2(), 1);
    import_node_util4 = __toESM(require_node_util(), 1);
    import_config_error2 = require("./client.js");
    init_der();
    PasswordError = class extends Error {
      name = "PasswordError";
    };
    utf16 = (text) => Buffer.from(text, "utf16le").swap16();
    sha1 = (...parts) => (0, import_node_crypto.hash)("sha1", Buffer.concat(parts), "buffer");
    privateKey = (key) => (0, import_node_crypto.createPrivateKey)({ key, format: "der", type: "pkcs8" });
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
    MAX_ITERATIONS = 5e6;
    ITERATIONS_PER_TURN = 1e3;
    PURPOSES = { key: 1, iv: 2, mac: 3 };
  }
});

// common/security/keystores.ts
async function readKeystore(settings) {
  return read(settings, "keystore", async ({ openKey, certificates }) => {
    if (openKey === void 0) throw new import_config_error3.ConfigError("it has no private key");
    let key;
    try {
      key = await openKey(settings.get("ssl.key.password") ?? settings.get("ssl.keystore.password") ?? "");
    } catch (error) {
      if (error instanceof import_config_error3.ConfigError) throw error;
      throw new import_config_error3.ConfigError(`${passwordProblem(settings, "ssl.key.password")}, or the private key is damaged`);
    }
    return { key, chain: chainOf(key, await parseAll(certificates)) };
  });
}
async function readTruststore(settings) {
  return read(settings, "truststore", ({ trusted }) => {
    if (trusted.length === 0) throw new import_config_error3.ConfigError("it has no certificate");
    return parseAll(trusted);
  });
}
function sourceOf2(settings, kind) {
  const { location, inline } = KEYS[kind];
  const given = [location, inline[0]].filter((key2) => settings.get(key2));
  const key = given.find((one) => settings.nameOf(one) !== one) ?? given[0];
  return key && { setting: settings.nameOf(key), ...key === location && { path: settings.get(key) } };
}
async function read(settings, kind, use) {
  const source = sourceOf2(settings, kind);
  if (source === void 0) return void 0;
  const { setting, path } = source;
  try {
    if (path === void 0)
      return await use(readPem(KEYS[kind].inline.map((key) => settings.get(key)).join("\n")));
    return await use(await readStore(path, settings, kind));
  } catch (error) {
    const isFromSystem = "syscall" in error;
    const isExplained = error instanceof import_config_error3.ConfigError || error instanceof EncodingError;
    const reason = isExplained || isFromSystem ? error.message : "it is damaged";
    const where = path === void 0 ? setting : `${setting}=${path}`;
    throw new import_config_error3.ConfigError(`${where} cannot be used: ${reason}`, isFromSystem ? { cause: error } : {});
  }
}
async function contentOf2(path) {
  const found = await (0, import_promises2.stat)(path);
  if (!found.isFile() || found.size > MAX_FILE_BYTES)
    throw new import_config_error3.ConfigError("it must be a file of at most 4 MiB");
  return (0, import_promises2.readFile)(path);
}
async function readStore(path, settings, kind) {
  const bytes = await contentOf2(path);
  const { password } = KEYS[kind];
  const store = await readJavaStore(bytes, settings.get(password)).catch((error) => {
    throw error instanceof PasswordError ? new import_config_error3.ConfigError(`${passwordProblem(settings, password)}, or the file is damaged`) : error;
  });
  if (store !== void 0) return store;
  if (lossyText(bytes).replaceAll("\0", "").includes("-----BEGIN "))
    return readPem(decodeText(bytes, path, pemBlocks));
  const type2 = settings.get(KEYS[kind].type) ?? "JKS";
  const advice = FORMATS.includes(type2.toUpperCase()) ? "" : `; convert it from ${type2} with keytool -importkeystore -deststoretype PKCS12`;
  throw new import_config_error3.ConfigError(`its format is not one of ${FORMATS.join(", ")}${advice}`);
}
function passwordProblem(settings, key) {
  return `${settings.nameOf(key)} is ${settings.get(key) === null ? "missing" : "wrong"}`;
}
function readPem(text) {
  const blocks = Array.from(text.matchAll(PEM_BLOCK), ([, label = "", cipher, body = ""]) => {
    return { label, cipher, der: Buffer.from(body, "base64") };
  });
  if (blocks.length !== text.split("-----BEGIN").length - 1)
    throw new import_config_error3.ConfigError("a PEM block is incomplete");
  const certificates = blocks.filter(({ label }) => label === "CERTIFICATE").map(({ der }) => der);
  const block2 = blocks.find(({ label }) => label.endsWith("PRIVATE KEY"));
  const key = block2 && [
    `-----BEGIN ${block2.label}-----`,
    ...block2.cipher === void 0 ? [] : ["Proc-Type: 4,ENCRYPTED", `DEK-Info: ${block2.cipher}`, ""],
    ...block2.der.toString("base64").match(/.{1,64}/g) ?? [],
    `-----END ${block2.label}-----`
  ];
  return {
    openKey: key && ((passphrase) => openPemKey(key.join("\n"), passphrase)),
    certificates,
    trusted: certificates
  };
}
function openPemKey(key, passphrase) {
  try {
    return (0, import_node_crypto2.createPrivateKey)({ key, passphrase });
  } catch (error) {
    if (error.code !== "ERR_OSSL_EVP_UNSUPPORTED") throw error;
    throw new import_config_error3.ConfigError(
      "its private key is encrypted with an old cipher, such as DES, RC2 or RC4; replace the key with the output of openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider default -in FILE"
    );
  }
}
async function parseAll(certificates) {
  const parsed = [];
  for (const der of certificates) parsed.push(await (0, import_promises3.setImmediate)(new import_node_crypto2.X509Certificate(der)));
  return parsed;
}
function chainOf(key, certificates) {
  const own = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (own === void 0) throw new import_config_error3.ConfigError("it has no certificate that belongs to the private key");
  const chain = [own];
  for (const last of chain) {
    const issuer = certificates.find(
      (one) => last.checkIssued(one) && !chain.some(({ raw }) => raw.equals(one.raw))
    );
    if (issuer !== void 0) chain.push(issuer);
  }
  return chain;
}
var import_node_crypto2, import_promises2, import_promises3, import_config_error3, MAX_FILE_BYTES, FORMATS, KEYS, PEM_BLOCK;
var init_keystores = __esm({
  "common/security/keystores.ts"() {
    "use strict";
    import_node_crypto2 = __toESM(require_node_crypto(), 1);
    import_promises2 = __toESM(require_promises(), 1);
    import_promises3 = __toESM(require_promises2(), 1);
    import_config_error3 = require("./client.js");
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
    throw new import_config_error4.ConfigError(`OpenSSL refuses the keystore or the truststore: ${whyRefused(error)}`);
  }
}
function versionsAndCiphersOf(properties) {
  const listed2 = (properties.list("ssl.enabled.protocols") ?? []).map((name) => name.toLowerCase());
  const highest = properties.text("ssl.protocol") === "TLSv1.2" && listed2.length === 0 ? "TLSv1.2" : "TLSv1.3";
  const enabled = VERSIONS.filter(
    (version) => listed2.length === 0 ? version <= highest : listed2.includes(version.toLowerCase())
  );
  if (enabled.length === 0) throw new import_config_error4.ConfigError(`ssl.enabled.protocols must name ${VERSIONS.join(" or ")}.`);
  const named = properties.list("ssl.cipher.suites") ?? [];
  const suites = named.flatMap((name) => openSslName(name) ?? []);
  const versions = enabled.filter(
    (version) => named.length === 0 || suites.some((suite) => suite.startsWith("TLS_") === (version === "TLSv1.3"))
  );
  if (versions.length === 0)
    throw new import_config_error4.ConfigError(
      `ssl.cipher.suites names no suite that this client has for ${enabled.join(" or ")}. Remove the setting to use the default.`
    );
  return {
    minVersion: versions[0],
    maxVersion: versions.at(-1),
    ...suites.length > 0 && { ciphers: suites.join(":") }
  };
}
var import_node_tls2, import_config_error4, VERSIONS, JVM_OPTIONS;
var init_tls_properties = __esm({
  "client/tls-properties.ts"() {
    "use strict";
    import_node_tls2 = __toESM(require_node_tls(), 1);
    import_config_error4 = require("./client.js");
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
  const given = [...kafkaOpts.matchAll(OPTION)].findLast((option) => option[1] === name);
  return given?.[2] ?? BUILT_IN.get(name)?.();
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
  const file2 = FILE.exec(systemProperty(kafkaOpts, "java.security.auth.login.config") ?? "")?.[1];
  if (file2 === void 0) return [];
  let text;
  try {
    text = readText2(file2, (source) => parseJaas(source, file2));
  } catch (error) {
    if (error instanceof import_config_error5.ConfigError) throw error;
    throw new import_config_error5.ConfigError(`KAFKA_OPTS: cannot read the JAAS file: ${error.message}`);
  }
  const sections = Map.groupBy(parseJaas(text, file2), ({ section }) => section);
  return wanted.map((name) => sections.get(name)).find(Boolean) ?? [];
}
function filledOptions({ section, options }, kafkaOpts) {
  const fill = (option, text) => {
    const refuse2 = (problem) => {
      throw new import_config_error5.ConfigError(
        `KAFKA_OPTS: ${option} in the section ${section} of the JAAS file has a placeholder \${NAME} ${problem}. Add -DNAME=VALUE to KAFKA_OPTS. If it is not a placeholder, write \${dollar} for its $, and add -Ddollar=$`
      );
    };
    const value = text.replaceAll(PLACEHOLDER, (all, name) => {
      if (name === void 0) return all;
      return name === "/" ? name : systemProperty(kafkaOpts, name) ?? refuse2("without a value");
    });
    return value === "" && text !== "" ? refuse2("with an empty value") : value;
  };
  return new Map(Array.from(options, ([option, text]) => [option, fill(option, text)]));
}
function parseJaas(source, place) {
  let position = 0;
  const match = (pattern2) => {
    pattern2.lastIndex = position;
    const found = pattern2.exec(source);
    if (found !== null) position = pattern2.lastIndex;
    return found;
  };
  const take = (pattern2) => match(SPACE) && match(pattern2);
  const expect = (pattern2, what) => {
    const found = take(pattern2);
    if (found !== null) return found;
    const lines = source.slice(0, position).split("\n");
    throw new import_config_error5.ConfigError(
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
    ESCAPE2,
    (_all, octal, letter) => octal === void 0 ? ESCAPES[letter] ?? letter : String.fromCharCode(Number.parseInt(octal, 8))
  );
}
var import_config_error5, FILE, PLACEHOLDER, SPACE, TEXT, ESCAPE2, FLAG, ESCAPES;
var init_jaas = __esm({
  "common/security/jaas.ts"() {
    "use strict";
    import_config_error5 = require("./client.js");
    init_system_properties();
    init_text_file();
    FILE = /^=?["']?(?:file:)?([^"']+)/;
    PLACEHOLDER = /\$\{\{.*?(?:\}\}|$)|\$\{([^}]*)\}/gs;
    SPACE = /(?:\s|\/\/.*|\/\*[^]*?\*\/|(?<!\S)\/(?!\*).*)*/y;
    TEXT = /"((?:[^"\\\n]|\\.)*)"|'((?:[^'\\\n]|\\.)*)'|([^\s"'=;{}/]+)/sy;
    ESCAPE2 = /\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/gs;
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
    const briefly = new Promise((resolve2) => {
      const timer = setTimeout(resolve2, PATIENCE_MS);
      void whole.catch(() => last.renewAtMs = Math.min(Date.now() + RETRY_MS, last.untilMs)).finally(() => (clearTimeout(timer), resolve2()));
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
var token_endpoint_exports = {};
__export(token_endpoint_exports, {
  tokensFrom: () => tokensFrom
});
function tokensFrom(endpoint) {
  return freshTokens(() => askFor(endpoint));
}
async function askFor(endpoint) {
  const provider = `The identity provider at ${endpoint.url.origin}${endpoint.url.pathname}`;
  const { status, body } = await post(endpoint).catch((error) => {
    if (/CERT|UNABLE_TO_/.test(error.code ?? ""))
      throw new import_errors3.KafkaError(
        "SASL_AUTHENTICATION_FAILED",
        `${provider} is not trusted (${error.code}). Write ssl.truststore.location="FILE" into sasl.jaas.config.`
      );
    throw new import_errors3.KafkaError(
      "NETWORK_EXCEPTION",
      `${provider} cannot be reached: ${error.message || error.code}.`
    );
  });
  const fields = objectIn(body);
  const token = fields["access_token"] ?? fields["id_token"];
  if (status === 200 && typeof token === "string") return { token, lifetimeMs: lifetimeOf(token, fields) };
  if (status >= 500 || status === 429)
    throw new import_errors3.KafkaError("NETWORK_EXCEPTION", `${provider} answered with HTTP status ${status}.`);
  const reason = [`HTTP status ${status}`, fields["error"], fields["error_description"]].filter(
    (part) => typeof part === "string"
  );
  throw new import_errors3.KafkaError(
    "SASL_AUTHENTICATION_FAILED",
    `${provider} gave no token: ${(0, import_errors3.shortened)(reason.join(", "))}. Check the URL, the client's id and secret, and the scope.`
  );
}
function post({
  url,
  clientId,
  clientSecret,
  scope,
  tls,
  timeoutMs = TIMEOUT_MS2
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
function objectIn(json2) {
  try {
    return { ...JSON.parse(json2.toString()) };
  } catch {
    return {};
  }
}
var import_errors3, TIMEOUT_MS2, MAX_RESPONSE_BYTES;
var init_token_endpoint = __esm({
  "client/oauth/token-endpoint.ts"() {
    "use strict";
    init_call();
    import_errors3 = require("./client.js");
    init_fresh_token();
    init_token_names();
    TIMEOUT_MS2 = 8e3;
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
      throw new import_errors4.KafkaError(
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
      throw new import_config_error6.ConfigError(`${key}=${name} is Java code, which this client cannot run. ${advice}`);
  }
  for (const key of ["sasl.oauthbearer.assertion.file", "sasl.oauthbearer.assertion.private.key.file"])
    if (properties.text(key))
      throw new import_config_error6.ConfigError(`This client cannot ask for tokens with ${key}. ${advice}`);
}
function urlOf(properties) {
  const text = properties.text(ENDPOINT);
  if (!text) return void 0;
  const url = URL.parse(text);
  if (url === null || !["https:", "http:", "file:"].includes(url.protocol))
    throw new import_config_error6.ConfigError(`${ENDPOINT} must begin with https:, http: or file:`);
  return url;
}
async function tokenInFile(url) {
  try {
    return decodeText(await (0, import_promises4.readFile)(url), url.href).trim();
  } catch (error) {
    throw new import_errors4.KafkaError(
      "SASL_AUTHENTICATION_FAILED",
      `The file of ${ENDPOINT} cannot be read: ${error.message}`
    );
  }
}
async function providerTokens(url, properties, options, environment) {
  const credential = (option, key) => {
    const value = properties.text(key) || options.get(option);
    if (!value) throw new import_config_error6.ConfigError(`${ENDPOINT} needs ${key}, or ${option} in sasl.jaas.config.`);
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
    tls: url.protocol === "https:" ? await (await Promise.resolve().then(() => (init_tls_properties(), tls_properties_exports))).tlsOf(new import_properties.ClientProperties(options), environment) : void 0,
    timeoutMs: properties.integer("sasl.login.read.timeout.ms", 1)
  });
}
function unsecuredTokens(options) {
  const claimsOf2 = (kind, valueOf2) => withPrefix(options, `unsecuredLogin${kind}Claim_`).map(([name, text]) => [name, valueOf2(text)]);
  const claims = Object.fromEntries([
    ...claimsOf2("String", String),
    ...claimsOf2("Number", Number),
    // The first character of a list is its separator.
    ...claimsOf2("List", (text) => text.length < 2 ? [] : text.slice(1).split(text[0]))
  ]);
  if (!claims[options.get("unsecuredLoginPrincipalClaimName") ?? "sub"])
    throw new import_config_error6.ConfigError(
      `OAUTHBEARER needs ${ENDPOINT}. For an unsecured token, write unsecuredLoginStringClaim_sub="NAME" into sasl.jaas.config.`
    );
  const lifetimeSeconds = new import_properties.ClientProperties(options).integer("unsecuredLoginLifetimeSeconds", 1) ?? 3600;
  return () => {
    const iat = Math.floor(Date.now() / 1e3);
    const parts = [{ alg: "none" }, { ...claims, iat, exp: iat + lifetimeSeconds }];
    return parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString("base64url")}.`).join("");
  };
}
function withPrefix(options, prefix) {
  return [...options].filter(([name]) => name.startsWith(prefix)).map(([name, value]) => [name.slice(prefix.length), value]);
}
var import_promises4, import_config_error6, import_errors4, import_properties, ENDPOINT, OF_KAFKA, BEARER_TOKEN;
var init_properties = __esm({
  "client/oauth/properties.ts"() {
    "use strict";
    import_promises4 = __toESM(require_promises(), 1);
    import_config_error6 = require("./client.js");
    import_errors4 = require("./client.js");
    init_text_file();
    import_properties = require("./client.js");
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
    throw new import_config_error7.ConfigError(
      `${place} needs a username and a password for ${mechanism}. Write: ${className} required username="\u2026" password="\u2026";`
    );
  return { mechanism, user, password, isToken: options?.get("tokenauth")?.toLowerCase() === "true" };
}
function mechanismOf(properties) {
  const advice = `Set sasl.mechanism to one of ${MECHANISMS.join(", ")}.`;
  const text = properties.text("sasl.mechanism");
  if (!text)
    throw new import_config_error7.ConfigError(`security.protocol asks for a login, and sasl.mechanism is missing. ${advice}`);
  if (text.toUpperCase() === "GSSAPI")
    throw new import_config_error7.ConfigError(`sasl.mechanism=GSSAPI is Kerberos, which this client does not have. ${advice}`);
  return properties.choice("sasl.mechanism", MECHANISMS);
}
function optionsOf(className, properties, kafkaOpts) {
  const text = properties.text("sasl.jaas.config");
  const modules = text ? parseJaas(text, "sasl.jaas.config") : modulesInFile(kafkaOpts, ["KafkaClient"]);
  const module2 = modules.find((one) => one.className === className) ?? modules[0];
  if (text || module2 === void 0) return ["sasl.jaas.config", module2?.options];
  return ["The section KafkaClient of the JAAS file in KAFKA_OPTS", filledOptions(module2, kafkaOpts)];
}
var import_config_error7, MODULES, MECHANISMS;
var init_login_properties = __esm({
  "client/login-properties.ts"() {
    "use strict";
    import_config_error7 = require("./client.js");
    init_jaas();
    MODULES = {
      PLAIN: "plain.PlainLoginModule",
      "SCRAM-SHA-256": "scram.ScramLoginModule",
      "SCRAM-SHA-512": "scram.ScramLoginModule",
      OAUTHBEARER: "oauthbearer.OAuthBearerLoginModule"
    };
    MECHANISMS = Object.keys(MODULES);
  }
});

// schemas/api.ts
var api_exports = {};
__export(api_exports, {
  DataError: () => DataError,
  RegistryAwayError: () => RegistryAwayError,
  RegistryError: () => RegistryError,
  SchemaError: () => SchemaError,
  SchemaRegistry: () => SchemaRegistry,
  avro: () => avro2,
  jsonSchema: () => jsonSchema,
  messageNameOf: () => messageNameOf,
  protobuf: () => protobuf2,
  registryOptionsOf: () => registryOptionsOf,
  schemaIdOf: () => schemaIdOf
});
module.exports = __toCommonJS(api_exports);
init_format();

// schemas/serdes/message-names.ts
var names = /* @__PURE__ */ new WeakMap();
function rememberMessageName(value, name) {
  if (typeof value === "object" && value !== null) names.set(value, name);
}
function messageNameOf(value) {
  return names.get(value);
}

// schemas/formats/load.ts
var LOADERS = {
  AVRO: async () => (await Promise.resolve().then(() => (init_avro(), avro_exports))).avro,
  PROTOBUF: async () => (await Promise.resolve().then(() => (init_protobuf(), protobuf_exports))).protobuf,
  JSON: async () => (await Promise.resolve().then(() => (init_json2(), json_exports))).json
};
var SCHEMA_TYPES = Object.keys(LOADERS);
function loadFormat(type2) {
  return LOADERS[type2]();
}

// schemas/serdes/errors.ts
var RegistryAwayError = class extends Error {
  name = "RegistryAwayError";
};
var RegistryError = class extends Error {
  name = "RegistryError";
  /** The status of HTTP. It is 0 if no request was sent. */
  status;
  /** The registry's `error_code`, such as 40401 for an unknown subject. */
  code;
  constructor(message, status = 0, code) {
    super(message);
    this.status = status;
    this.code = code;
  }
};
var NO_SUCH_SUBJECT = 40401;
var NO_SUCH_VERSION = 40402;
var NO_SUCH_SCHEMA = 40403;
function hasCode(error, ...codes) {
  return error instanceof RegistryError && codes.includes(error.code ?? 0);
}

// client/option-check.ts
init_nearest_key();
var warnByDefault = (message) => process.emitWarning(message, "BrokerkitWarning");
var KINDS3 = {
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
    throw new RangeError(`${rules.owner} needs an object with options, not ${kindOf3(options)}.`);
  const result = {};
  for (const [name, value] of Object.entries(options)) {
    const kind = Object.hasOwn(rules.kinds, name) ? rules.kinds[name] : void 0;
    if (value === void 0 || value === null && kind !== "flag" || value === false && kind === "function")
      continue;
    if (kind === void 0) warn(aboutUnknown(rules, options, name, value));
    const [rule, fits3] = KINDS3[kind ?? "own"];
    result[name] = fits3(value) ? value : meaningOf2(value, kind);
    if (fits3(value)) continue;
    const problem = `The option ${name} of ${rules.owner} is ${shown(value, kind)}. It must be ${rule}.`;
    if (result[name] === void 0) throw new RangeError(problem);
    warn(problem);
  }
  return result;
}
function kindOf3(value) {
  if (value === null || value === void 0) return String(value);
  const kind = typeof value === "object" ? Object.prototype.toString.call(value).slice(8, -1) : typeof value;
  return `${/^[AO]/.test(kind) ? "an" : "a"} ${kind}`;
}
function shown(value, kind) {
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  return typeof value === "string" && kind !== "object" ? JSON.stringify(value) : kindOf3(value);
}
function meaningOf2(value, kind) {
  if (kind === "flag" && [null, 0, 1, "", "1", "true"].includes(value)) return Boolean(value);
  return kind === "number" && typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : void 0;
}
function aboutUnknown(rules, options, name, value) {
  const plain = (text) => text.toLowerCase().replaceAll(/[._-]/g, "");
  const known = Object.keys(rules.kinds);
  const foreign = rules.foreign?.find(({ names: names2 }) => names2.test(plain(name)));
  const write = foreign?.write ?? known.find((one) => plain(one).startsWith(plain(name))) ?? nearestKey(name, known);
  const advice = write === void 0 ? `Its options are ${known.join(", ")}.` : `Write ${write}.`;
  if (foreign?.harms?.(value, options))
    throw new RangeError(`${rules.owner} has no option ${name}. ${advice}`);
  return `${rules.owner} has no option ${name}, and ignores it. ${advice}`;
}

// schemas/serdes/registry-calls.ts
init_body();
init_call();
init_clock();
var RULES = {
  owner: "SchemaRegistry",
  kinds: { urls: "own", login: "own", tls: "object", timeoutMs: "number", headers: "object" },
  foreign: [
    { names: /^(url|host|baseurls?|schemaregistryurl)$/, write: "urls: ['http://host:8081']" },
    { names: /auth/, write: "login: { user, password }, or login: { token }" }
  ]
};
var CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
var MAX_ANSWER_BYTES = 32 * 1024 * 1024;
var MAX_TRY_MS = 1e4;
var FIRST_PAUSE_MS = 50;
var MAX_PAUSE_MS = 1e3;
var MAX_REASON_LENGTH = 4e3;
var TLS_REFUSAL = /CERT|UNABLE_TO_|^ERR_(SSL|TLS)_|^EPROTO$/;
var RegistryCalls = class {
  #options;
  #urls;
  /** The address that has answered last. */
  #current = 0;
  constructor(options) {
    this.#options = checkedOptions(RULES, options);
    this.#urls = urlsOf(options.urls);
    if (options.login !== void 0 && typeof options.login !== "function") authorizationOf(options.login);
  }
  async send(method, path, body, signal) {
    const { timeoutMs = 3e4 } = this.#options;
    const count2 = this.#urls.length;
    const endMs = performance.now() + timeoutMs;
    const tryMs = Math.ceil(Math.min(MAX_TRY_MS, timeoutMs / count2));
    const first = this.#current;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      const reasons = [];
      const distrusted = [];
      let waitMs = pauseMs;
      for (let step = 0; step < count2; step++) {
        const index = (first + step) % count2;
        const url = this.#urls[index];
        const leftMs = Math.max(Math.ceil(endMs - performance.now()), FIRST_PAUSE_MS);
        const reply = await this.#ask(url, method, path, body, Math.min(tryMs, leftMs), signal);
        signal?.throwIfAborted();
        if (reply instanceof TooLongError) throw new RegistryError(`${nameOf(url)} failed: ${reply.message}.`);
        if (reply instanceof Error) {
          const list = TLS_REFUSAL.test(reply.code ?? "") ? distrusted : reasons;
          list.push(`${url.origin}: ${(list === distrusted ? reply.code : reply.message) || reply.code}`);
        } else if (reply.status >= 500 || reply.status === 408 || reply.status === 429) {
          reasons.push(`${url.origin}: ${refusalIn(reply).reason}`);
          waitMs = Math.max(waitMs, retryAfterMs(reply.headers));
        } else {
          this.#current = index;
          return answerOf(url, reply);
        }
      }
      if (distrusted.length === count2)
        throw new RegistryError(
          `TLS with the schema registry failed (${distrusted.join("; ")}). Check that it expects https, and that schema.registry.ssl.truststore.location has its CA.`
        );
      if (performance.now() + waitMs >= endMs)
        throw new RegistryAwayError(
          `The schema registry does not answer (${[...reasons, ...distrusted].join("; ")}). Check that it runs, and check its URL.`
        );
      await systemClock.sleep(waitMs, signal);
    }
  }
  /** A failure of the network is a result here. */
  async #ask(url, method, path, body, timeoutMs, signal) {
    const { login, tls, headers } = this.#options;
    let own;
    try {
      own = loginIn(url) ?? (typeof login === "function" ? await login() : login);
    } catch (error) {
      if (error.retriable) return error;
      throw new RegistryError(`There are no credentials for the schema registry: ${error.message}`);
    }
    return call(`${url.origin}${url.pathname.replace(/\/+$/, "")}${path}`, {
      ...url.protocol === "https:" && tls,
      method,
      headers: {
        accept: `${CONTENT_TYPE}, application/json`,
        ...body && { "content-type": CONTENT_TYPE },
        ...own && { authorization: authorizationOf(own) },
        ...headers
      },
      body: body && JSON.stringify(body),
      timeoutMs,
      maxBytes: MAX_ANSWER_BYTES,
      ...signal && { signal }
    }).catch((error) => error);
  }
};
function urlsOf(given) {
  const texts = (Array.isArray(given) ? given : typeof given === "string" ? given.split(",") : []).map((text) => String(text).trim()).filter((text) => text !== "");
  if (texts.length === 0 || !texts.every((text) => /^https?:\/\//i.test(text) && URL.canParse(text)))
    throw new RangeError(
      "A schema registry needs URLs that begin with http:// or https://, such as http://localhost:8081."
    );
  return texts.map((text) => new URL(text));
}
function loginIn({ username, password }) {
  return username ? { user: decodeURIComponent(username), password: decodeURIComponent(password) } : void 0;
}
function authorizationOf(login) {
  const { user, password, token } = Object(login);
  if (typeof token === "string" && /^[!-~]+$/.test(token)) return `Bearer ${token}`;
  if (typeof user === "string" && typeof password === "string")
    return `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
  throw new RangeError("The login of a schema registry must be { user, password } or { token }.");
}
function nameOf(url) {
  return `The schema registry at ${url.origin}`;
}
function jsonIn({ body }) {
  try {
    return JSON.parse(body.toString());
  } catch {
    return void 0;
  }
}
function refusalIn(reply) {
  const { message, error_code: code } = Object(jsonIn(reply));
  return {
    reason: typeof message === "string" ? message.slice(0, MAX_REASON_LENGTH).replace(/\.$/, "") : `HTTP status ${reply.status}`,
    code: typeof code === "number" ? code : void 0
  };
}
function answerOf(url, reply) {
  const { status } = reply;
  const answer = status === 204 ? null : jsonIn(reply);
  if (status < 300 && answer !== void 0) return answer;
  const { reason, code } = refusalIn(reply);
  if (status === 401)
    throw new RegistryError(
      `${nameOf(url)} rejects the credentials: ${reason}. Check the user and the password (basic.auth.user.info).`,
      status,
      code
    );
  if (code === void 0 && status !== 403)
    throw new RegistryError(
      `${url.origin} does not answer like a schema registry (${reason}). Check the URL.`,
      status
    );
  throw new RegistryError(`${nameOf(url)} says: ${reason}.`, status, code);
}

// schemas/serdes/registry-client.ts
var SchemaRegistry = class {
  #calls;
  /** Connects at the first call. Throws a RangeError for an option that cannot work. */
  constructor(options) {
    this.#calls = new RegistryCalls(options);
  }
  /** Any call of the API, such as `request('GET', '/config')`. Resolves with the parsed answer. */
  request(method, path, body, { signal } = {}) {
    return this.#calls.send(method, path, body, signal);
  }
  async subjects(options = {}) {
    return listOf("string", await this.request("GET", `/subjects${queryOf(options)}`, void 0, options));
  }
  async versions(subject, options = {}) {
    const path = `${pathOf2(subject)}/versions${queryOf(options)}`;
    return listOf("number", await this.request("GET", path, void 0, options));
  }
  async version(subject, version, options = {}) {
    const path = `${pathOf2(subject)}/versions/${encodeURIComponent(version)}${queryOf(options)}`;
    return versionOf(await this.request("GET", path, void 0, options));
  }
  async schema(id, options = {}) {
    return textOf2(await this.request("GET", `/schemas/ids/${id}`, void 0, options));
  }
  /** Resolves with the id. A schema that the subject has already gets no new version. */
  async register(subject, schema, options = {}) {
    const path = `${pathOf2(subject)}/versions${queryOf(options)}`;
    return idOf(await this.request("POST", path, bodyOf(schema), options));
  }
  /** Finds a schema among the versions of a subject. */
  async lookUp(subject, schema, options = {}) {
    const path = `${pathOf2(subject)}${queryOf(options)}`;
    return versionOf(await this.request("POST", path, bodyOf(schema), options));
  }
};
function pathOf2(subject) {
  if (["", ".", ".."].includes(subject) || !subject.isWellFormed())
    throw new RegistryError(`A subject cannot have the name ${JSON.stringify(subject)}.`);
  return `/subjects/${encodeURIComponent(subject)}`;
}
function queryOf({ deleted, normalize }) {
  return deleted ? "?deleted=true" : normalize ? "?normalize=true" : "";
}
function bodyOf({ type: type2, text, references }) {
  return {
    schema: text,
    ...type2 !== "AVRO" && { schemaType: type2 },
    ...references.length > 0 && { references }
  };
}
function unexpected(what) {
  return new RegistryError(`The schema registry has answered without ${what}. Check its URL.`, 200);
}
function listOf(kind, answer) {
  if (!Array.isArray(answer) || answer.some((item) => typeof item !== kind)) throw unexpected("a list");
  return answer;
}
function idOf(answer) {
  const { id } = Object(answer);
  if ((id | 0) !== id || id < 0) throw unexpected("an id");
  return id;
}
function textOf2(answer) {
  const { schema, schemaType, references } = Object(answer);
  if (typeof schema !== "string") throw unexpected("a schema");
  const type2 = SCHEMA_TYPES.find((known) => known === (schemaType ?? "AVRO"));
  if (type2 === void 0) throw unexpected(`one of the types ${SCHEMA_TYPES.join(", ")}`);
  const list = references ?? [];
  if (!Array.isArray(list) || !list.every(isReference)) throw unexpected("valid references");
  return { type: type2, text: schema, references: list };
}
function isReference(given) {
  const { name, subject, version } = Object(given);
  return typeof name === "string" && typeof subject === "string" && Number.isInteger(version);
}
function versionOf(answer) {
  const { subject, version } = Object(answer);
  if (typeof subject !== "string" || typeof version !== "number") throw unexpected("a version");
  return { ...textOf2(answer), subject, version, id: idOf(answer) };
}

// schemas/serdes/registry-properties.ts
var import_properties2 = require("./client.js");
var import_config_error8 = require("./client.js");
var PREFIX = "schema.registry.";
var REGISTRY_URL = `${PREFIX}url`;
async function registryOptionsOf(properties, { environment = process.env, cluster } = {}) {
  await properties.resolve(environment);
  const urls = properties.list(REGISTRY_URL) ?? [];
  if (urls.length === 0) return void 0;
  let isSecure;
  try {
    isSecure = urlsOf(urls).every(({ protocol }) => protocol === "https:");
  } catch (error) {
    throw new import_config_error8.ConfigError(`${REGISTRY_URL} is wrong. ${error.message}`);
  }
  const keys = properties.keys();
  const own = new import_properties2.ClientProperties(
    [
      ...keys.filter((key) => /^(basic|bearer)\.auth\./.test(key)),
      ...keys.filter((key) => key.startsWith(PREFIX))
    ].map((key) => [key.replace(PREFIX, ""), properties.text(key)])
  );
  const hasTls = own.keys().some((key) => key.startsWith("ssl."));
  const tls = hasTls || isSecure && !cluster?.tls ? await (await Promise.resolve().then(() => (init_tls_properties(), tls_properties_exports))).tlsOf(own, environment) : cluster?.tls;
  const inherited = isSecure || !cluster?.tls ? cluster?.login : void 0;
  return {
    urls,
    login: await loginOf2(own, properties, environment) ?? inherited,
    tls: typeof tls === "object" ? tls : void 0,
    headers: headersOf(own)
  };
}
async function loginOf2(own, all, environment) {
  const basic = own.text("basic.auth.credentials.source") ? own.choice("basic.auth.credentials.source", ["URL", "USER_INFO", "SASL_INHERIT"]) : void 0;
  const bearer = own.text("bearer.auth.credentials.source") ? own.choice("bearer.auth.credentials.source", [
    "STATIC_TOKEN",
    "OAUTHBEARER",
    "SASL_OAUTHBEARER_INHERIT"
  ]) : void 0;
  const needed = (key) => {
    const value = own.text(key);
    if (!value) throw new import_config_error8.ConfigError(`Authentication at the schema registry needs ${key}.`);
    return value;
  };
  if (basic === "SASL_INHERIT" || bearer === "SASL_OAUTHBEARER_INHERIT")
    return (await Promise.resolve().then(() => (init_login_properties(), login_properties_exports))).loginOf(all, environment);
  if (bearer === "OAUTHBEARER") {
    const url = needed("bearer.auth.issuer.endpoint.url");
    if (!URL.canParse(url)) throw new import_config_error8.ConfigError("bearer.auth.issuer.endpoint.url must begin with https://");
    const tokens = (await Promise.resolve().then(() => (init_token_endpoint(), token_endpoint_exports))).tokensFrom({
      url: new URL(url),
      clientId: needed("bearer.auth.client.id"),
      clientSecret: needed("bearer.auth.client.secret"),
      scope: own.text("bearer.auth.scope")
    });
    return async () => ({ token: await tokens() });
  }
  if (bearer === "STATIC_TOKEN" || own.text("bearer.auth.token"))
    return { token: needed("bearer.auth.token") };
  if (basic !== "USER_INFO" && !own.text("basic.auth.user.info")) return void 0;
  const [, user, password] = /^([^:]*):(.*)$/s.exec(needed("basic.auth.user.info")) ?? [];
  if (user === void 0) throw new import_config_error8.ConfigError("basic.auth.user.info must be USER:PASSWORD.");
  return { user, password };
}
function headersOf(own) {
  const keys = {
    "target-sr-cluster": "bearer.auth.logical.cluster",
    "confluent-identity-pool-id": "bearer.auth.identity.pool.id"
  };
  return Object.fromEntries(
    Object.entries(keys).flatMap(([header, key]) => own.text(key) ? [[header, own.text(key)]] : [])
  );
}

// schemas/serdes/serde.ts
init_format();

// common/serde-schemas.ts
var DROPPED = /* @__PURE__ */ Symbol.for("brokerkit.dropped");

// schemas/serdes/dropped.ts
init_format();
var IF_MEANT = "If you mean it, give the serde its schema also as the option reader.";
function markDropped(value, what) {
  if (typeof value === "object" && value !== null) Object.assign(value, { [DROPPED]: what });
}
function checkWhole(value, isMeant) {
  const what = value?.[DROPPED];
  if (what === true && !isMeant)
    throw new SchemaError(
      "The value has passed a store or a repartition topic, after it was read by a serde whose schema lacked fields or symbols of its record. So writing it would lose them. Extend that serde's schema, and reset the application, which deletes its state. If you mean it, give the writing serde its schema also as the option reader."
    );
  if (typeof what === "string")
    throw new SchemaError(
      `The value was read by a serde whose schema lacks ${what}, so writing it would lose that. Extend that serde's schema. ${IF_MEANT}`
    );
}

// schemas/serdes/in-streams.ts
init_format();

// schemas/serdes/offline-registry.ts
var FIRST_OFFLINE_ID = 2 ** 31 - 2 ** 20;
var ids = /* @__PURE__ */ new Map();
var schemas = [];
var ofDrivers = /* @__PURE__ */ new WeakMap();
var OfflineRegistry = class _OfflineRegistry extends SchemaRegistry {
  #subjects = /* @__PURE__ */ new Map();
  static of(driver) {
    return ofDrivers.get(driver) ?? ofDrivers.set(driver, new _OfflineRegistry({ urls: "http://localhost" })).get(driver);
  }
  /** The ids of all its subjects. */
  get ids() {
    return new Set([...this.#subjects.values()].flat());
  }
  async request() {
    throw new RegistryError("A TestDriver has no network.");
  }
  async versions(subject) {
    return this.#idsOf(subject).map((_, index) => index + 1);
  }
  async version(subject, wanted) {
    const list = this.#idsOf(subject);
    const version = wanted === "latest" ? list.length : wanted;
    const id = list[version - 1] ?? -1;
    return { ...await this.schema(id), subject, version, id };
  }
  async schema(id) {
    const found = schemas[id - FIRST_OFFLINE_ID];
    if (found !== void 0) return found;
    throw new RegistryError(
      `A TestDriver has no schema ${id}. In tests, give the serde its schema.`,
      404,
      NO_SUCH_SCHEMA
    );
  }
  /** Each schema counts as registered, so that `autoRegister: false` works in tests. */
  async lookUp(subject, { type: type2, text, references }) {
    const key = JSON.stringify([
      type2,
      text,
      await Promise.all(references.map((one) => this.version(one.subject, one.version)))
    ]);
    if (!ids.has(key)) ids.set(key, FIRST_OFFLINE_ID + schemas.push({ type: type2, text, references }) - 1);
    const list = this.#subjects.get(subject) ?? this.#subjects.set(subject, []).get(subject);
    if (!list.includes(ids.get(key))) list.push(ids.get(key));
    return this.version(subject, list.indexOf(ids.get(key)) + 1);
  }
  #idsOf(subject) {
    const list = this.#subjects.get(subject);
    if (list !== void 0) return list;
    throw new RegistryError(
      `A TestDriver has no subject ${subject}. Name a serde with its schema in the option topics of TestDriver.open(). Give references their text: { name, schema }.`,
      404,
      NO_SUCH_SUBJECT
    );
  }
};

// schemas/serdes/reader.ts
init_format();

// common/runtime/at-once.ts
async function atOnce(limit, items, action) {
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

// schemas/serdes/wire.ts
init_format();
var HEADER_BYTES = 5;
var MAX_REFERENCES = 1e3;
var MAX_CACHED_SCHEMAS = 1e3;
var MAX_BAD_IDS = 1e5;
var BAD_ID_MS = 1e4;
var FETCHES_AT_ONCE = 8;
function schemaIdOf(bytes) {
  return bytes && bytes.length >= HEADER_BYTES && bytes[0] === 0 && bytes[1] < 128 ? bytes.readInt32BE(1) : void 0;
}
function withSchemaId(id, encoded) {
  encoded[0] = 0;
  encoded.writeInt32BE(id, 1);
  return encoded;
}
async function parseWithReferences(registry, { type: type2, text, references }, signal, warn) {
  const texts = /* @__PURE__ */ new Map();
  const names2 = /* @__PURE__ */ new Set();
  const seen = /* @__PURE__ */ new Set();
  const fetch = ({ subject, version }) => registry.version(subject, version === -1 ? "latest" : version, { deleted: version !== -1, signal });
  async function add(list) {
    for (const reference of list) {
      const { name } = reference;
      const key = JSON.stringify([
        name,
        "text" in reference ? reference.text : [reference.subject, reference.version]
      ]);
      if (seen.has(key)) continue;
      if (seen.add(key).size > MAX_REFERENCES)
        throw new SchemaError(`The schema has more than ${MAX_REFERENCES} references.`);
      if (names2.has(name)) {
        warn?.(
          `The schema's references name ${name} in two different ways, and only the first one is used. Use the same version in all references.`
        );
        continue;
      }
      names2.add(name);
      const found = "text" in reference ? reference : await fetch(reference);
      await add(found.references);
      texts.set(name, found.text);
    }
  }
  await add(references);
  return (await loadFormat(type2)).parse(text, texts);
}
async function fetchSchema(registry, id, signal) {
  try {
    return await parseWithReferences(registry, await registry.schema(id, { signal }), signal);
  } catch (error) {
    if (hasCode(error, NO_SUCH_SCHEMA))
      throw new DataError(`The bytes name the schema ${id}, and the registry has no schema with this id.`);
    if (error instanceof SchemaError)
      throw new SchemaError(`The schema ${id} of the registry cannot be used. ${error.message}`);
    throw error;
  }
}
var WriterSchemas = class {
  #registry;
  #make;
  /** The entry that was prepared last is at the end. */
  #known = /* @__PURE__ */ new Map();
  #bad = /* @__PURE__ */ new Map();
  #fetches = /* @__PURE__ */ new Map();
  constructor(registry, make) {
    this.#registry = registry;
    this.#make = make;
  }
  /** Does not reject for bad bytes: `of` throws for those. Rejects if the registry is away or refuses, and with a SchemaError. */
  prepare(all, signal) {
    const ids2 = /* @__PURE__ */ new Set();
    for (const bytes of all) ids2.add(schemaIdOf(bytes) ?? -1);
    ids2.delete(-1);
    return this.prepareIds(ids2, signal);
  }
  async prepareIds(ids2, signal) {
    const missing = [...ids2].filter((id) => !this.#has(id));
    if (missing.length === 0) return;
    for (const id of ids2) {
      const made = this.#known.get(id);
      if (this.#known.delete(id)) this.#known.set(id, made);
    }
    await atOnce(FETCHES_AT_ONCE, missing, (id) => this.#fetchOnce(id, signal));
    shorten(this.#known, MAX_CACHED_SCHEMAS + ids2.size);
    shorten(this.#bad, MAX_BAD_IDS + ids2.size);
  }
  /** Whether `prepare` would have nothing to do for these bytes. */
  isPrepared(bytes) {
    const id = schemaIdOf(bytes);
    return id === void 0 || this.#has(id);
  }
  /** Throws a DataError for a bad record. */
  of(bytes) {
    const id = schemaIdOf(bytes);
    if (id === void 0)
      throw new DataError(
        bytes.length < HEADER_BYTES ? `There are only ${bytes.length} bytes, and the id of a schema needs ${HEADER_BYTES}.` : "The bytes do not begin with a zero and the id of a schema. They were written without a schema registry."
      );
    const made = this.#known.get(id);
    if (made !== void 0) return made;
    const bad = this.#bad.get(id);
    if (bad !== void 0) throw new DataError(bad.message);
    throw new NotPreparedError(
      `The schema ${id} is not fetched yet. First call: await serde.prepare(records)`
    );
  }
  #has(id) {
    return this.#known.has(id) || performance.now() < (this.#bad.get(id)?.untilMs ?? 0);
  }
  /** Callers share a fetch, unless the signal of one would end the wait of another. */
  #fetchOnce(id, signal) {
    const running = this.#fetches.get(id);
    if (running !== void 0 && running.signal === signal) return running.done;
    const done = this.#fetch(id, signal).finally(() => this.#fetches.delete(id));
    this.#fetches.set(id, { done, signal });
    return done;
  }
  async #fetch(id, signal) {
    try {
      this.#known.set(id, await this.#make(await fetchSchema(this.#registry, id, signal), id));
      this.#bad.delete(id);
    } catch (error) {
      if (!(error instanceof DataError)) throw error;
      this.#bad.delete(id);
      this.#bad.set(id, { message: error.message, untilMs: performance.now() + BAD_ID_MS });
    }
  }
};
function shorten(cache, size) {
  for (const key of cache.keys()) {
    if (cache.size <= size) return;
    cache.delete(key);
  }
}
var NotPreparedError = class extends Error {
  name = "NotPreparedError";
};

// schemas/serdes/writer.ts
init_text_file();
init_format();
var MAX_REFERENCE_DEPTH = 32;
var MAX_WARNINGS = 20;
async function writerOf2(registry, type2, options, destination, signal) {
  const { id, useLatest, message, onWarning: warn } = options;
  const own = options.schema === void 0 ? void 0 : await ownSchemaOf(registry, type2, options, signal);
  const subject = () => subjectOf(options, destination, own?.codec({ message }).recordName);
  if (id === void 0 && !useLatest) {
    const source = await registered(registry, type2, options.schema, options.references, options, signal);
    const found2 = await placed(registry, subject(), source, options, signal);
    return { id: found2.id, source, schema: own, codec: own.codec({ message, warn }) };
  }
  const found = id === void 0 ? await registry.version(subject(), "latest", { signal }) : { ...await registry.schema(id, { signal }), id };
  if (type2 !== void 0 && found.type !== type2)
    throw new SchemaError(`The schema ${found.id} has the type ${found.type}, and not ${type2}.`);
  const schema = await parseWithReferences(registry, found, signal, warn);
  return { id: found.id, source: found, schema, codec: schema.codec({ message, warn }) };
}
function ownSchemaOf(registry, type2, { schema, references = [], onWarning }, signal) {
  const withText = (given, list = [], depth = 0) => {
    if (depth > MAX_REFERENCE_DEPTH) throw new SchemaError("The references of the schema form a cycle.");
    return {
      text: textOf3(given),
      references: list.map(
        (one) => "schema" in one ? { name: one.name, ...withText(one.schema, one.references, depth + 1) } : one
      )
    };
  };
  return parseWithReferences(registry, { type: type2, ...withText(schema, references) }, signal, onWarning);
}
function textOf3(schema) {
  if (ArrayBuffer.isView(schema)) return decodeText(schema, "the schema", withoutSlashComments);
  return typeof schema === "string" ? schema.replace(/^\uFEFF/, "") : JSON.stringify(schema);
}
async function registered(registry, type2, schema, given = [], options, signal) {
  const references = [];
  for (const one of given) {
    if (!("schema" in one)) {
      references.push(one);
      continue;
    }
    const { name, subject = name } = one;
    const source = await registered(registry, type2, one.schema, one.references, options, signal);
    const { version } = await placed(registry, subject, source, options, signal);
    const call2 = { normalize: options.normalize, signal };
    references.push({
      name,
      subject,
      version: version ?? (await registry.lookUp(subject, source, call2)).version
    });
  }
  return { type: type2, text: textOf3(schema), references };
}
async function placed(registry, subject, source, {
  autoRegister = true,
  normalize,
  onWarning
}, signal) {
  try {
    return await registry.lookUp(subject, source, { normalize, signal });
  } catch (error) {
    if (!hasCode(error, NO_SUCH_SUBJECT, NO_SUCH_SCHEMA)) throw error;
    if (autoRegister) {
      const isJudged = onWarning && hasCode(error, NO_SUCH_SCHEMA);
      const warnings = isJudged ? await misreadingsOf(registry, subject, source, signal) : [];
      const id = await registry.register(subject, source, { normalize, signal });
      for (const warning of warnings) onWarning(warning);
      return { id };
    }
    throw new RegistryError(
      `The subject ${subject} does not have this schema, and registering is turned off. Register the schema, or write with the subject's latest version.`,
      error.status,
      error.code
    );
  }
}
async function misreadingsOf(registry, subject, source, signal) {
  try {
    const latest = await registry.version(subject, "latest", { signal });
    const fresh = await parseWithReferences(registry, source, signal);
    const found = fresh.misreadings(await parseWithReferences(registry, latest, signal));
    return found.slice(0, MAX_WARNINGS).map(
      (one) => `The subject ${subject} has a new version. ${withVersions(one, latest.version)} Undo that change, unless each consumer reads a record with its writer's schema.`
    );
  } catch (error) {
    if (error instanceof RegistryError || error instanceof SchemaError) return [];
    throw error;
  }
}
function subjectOf({ subject, strategy = "topic" }, { topic, part }, recordName) {
  if (subject !== void 0) return subject;
  if ((strategy === "record" || strategy === "topic-record") && recordName === void 0)
    throw new SchemaError(
      `A subject that is named after its record needs a schema with a name: a record of Avro, a message of Protobuf, or a JSON Schema with a title.`
    );
  if (strategy === "record") return recordName;
  if (topic === void 0)
    throw new SchemaError(
      "The subject is named after the topic, but a function chooses the topic. Give the serde a subject, or strategy: 'record'."
    );
  if (typeof strategy === "function") return strategy({ topic, part, recordName });
  return `${topic}-${strategy === "topic" ? part : recordName}`;
}

// schemas/serdes/reader.ts
function readersOf(registry, type2, options) {
  const { references, onWarning, reader: schema = options.schema } = options;
  let reader;
  return new WriterSchemas(registry, async (writer, id) => {
    if (writer.type !== type2)
      throw new DataError(
        `The bytes name the schema ${id}, which has the type ${writer.type}. This serde reads ${type2}.`
      );
    if (schema !== void 0) reader ??= await ownSchemaOf(registry, type2, { schema, references, onWarning });
    return writer.codec({ reader, warn: onWarning });
  });
}

// schemas/serdes/in-streams.ts
var EARLY_VERSIONS = 20;
var MAX_MISSED_IDS = 1e3;
var outputNames = /* @__PURE__ */ new WeakMap();
var InStreams = class {
  misses = 0;
  #registry;
  #type;
  #options;
  #readers;
  #warnings;
  #warnedOf = /* @__PURE__ */ new WeakSet();
  #missedIds = /* @__PURE__ */ new Set();
  /** The schemas that the application has had. What its present schema lacks of them was removed on purpose. */
  #formerIds = /* @__PURE__ */ new Set();
  #writer;
  /** These two serve a TestDriver. The writer of a real application always comes first. */
  #offlineWriter;
  #offlineReaders;
  #outputNames;
  #isOpen = false;
  /** The serde reads an input, and writes an output or a store. */
  #passesOn = false;
  constructor(registry, type2, options, readers, warnings) {
    this.#warnings = warnings;
    this.#registry = registry;
    this.#type = type2;
    this.#options = options;
    this.#readers = readers;
  }
  /** The application writes the serde's record to an output, and not only to its own topics. Their Avro bytes could keep no mark. */
  get hasOutput() {
    return this.#outputNames?.has(this.writer().codec.recordName) ?? false;
  }
  async open(uses, signal, warn) {
    this.#warnings.fallback = warn;
    const writer = await this.#writerFor(this.#registry, uses, signal);
    if (this.#writer !== void 0 && writer !== void 0 && writer.id !== this.#writer.id)
      throw new SchemaError(
        `A serde has written with the schema ${this.#writer.id}, and now it would need the schema ${writer.id}. Make a new serde for each KafkaStreams.`
      );
    this.#writer ??= writer;
    this.#offlineWriter = void 0;
    this.#isOpen = true;
    this.#noteOutputs(signal, uses);
    const ids2 = new Set(this.#writer && [this.#writer.id]);
    for (const { topic, part, role } of uses)
      if (role === "internal" || role === "table")
        await this.#addVersions(role === "table" ? ids2 : this.#formerIds, `${topic}-${part}`, signal);
    await this.#readers.prepareIds(ids2.union(this.#formerIds), signal);
  }
  async openOffline(uses, driver) {
    this.#offlineWriter = await this.#writerFor(OfflineRegistry.of(driver), uses) ?? this.#offlineWriter;
    this.#noteOutputs(this, uses);
  }
  async prepareOffline(driver) {
    const registry = OfflineRegistry.of(driver);
    const readers = readersOf(registry, this.#type, this.#options);
    await readers.prepareIds(registry.ids);
    this.#offlineReaders = readers;
  }
  isPrepared(bytes) {
    return this.#readers.isPrepared(bytes);
  }
  async prepare(all, signal) {
    const missed = new Set(this.#missedIds);
    await this.#readers.prepareIds(missed, signal);
    for (const id of missed) this.#missedIds.delete(id);
    await this.#readers.prepare(all, signal);
  }
  writer() {
    const writer = this.#writer ?? this.#offlineWriter;
    if (writer !== void 0) return writer;
    if (!this.#isOpen && this.#offlineReaders === void 0)
      throw new NotPreparedError(
        "encode() works only in a topology of Streams. Elsewhere, call: await serde.serialize(topic, value). A serde of your own around this one needs the field schemas: inner.schemas."
      );
    throw new NotPreparedError(
      "The serde has no schema to write with. Give it the option schema or useLatest. A serde of an input's keys needs the schema that the topic's subject has. In a test, name the serde in the option topics of TestDriver.open()."
    );
  }
  decode(bytes) {
    const codec = this.#codecOf(bytes);
    const drops = codec.drops?.();
    const value = codec.decode(bytes, HEADER_BYTES);
    const name = codec.recordNameOf?.(bytes, HEADER_BYTES);
    if (name !== void 0) rememberMessageName(value, name);
    if (this.#options.reader !== void 0) return value;
    this.#checkLoss(codec, bytes, name);
    if (codec.drops?.() !== drops && !this.#formerIds.has(schemaIdOf(bytes)))
      markDropped(value, droppedText(codec, bytes));
    return value;
  }
  membersOf(bytes, field) {
    return this.#codecOf(bytes).membersOf?.(bytes, HEADER_BYTES, field) ?? [];
  }
  #noteOutputs(application, uses) {
    const names2 = outputNames.get(application) ?? /* @__PURE__ */ new Set();
    outputNames.set(application, this.#outputNames = names2);
    if (uses.some(({ role }) => role === "output")) names2.add(this.writer().codec.recordName);
  }
  /** An application that only filters seems to pass its records on as they were. But it writes them with its own schema. */
  #checkLoss(codec, bytes, name) {
    const own = (this.#writer ?? this.#offlineWriter)?.codec.recordName;
    if (this.#passesOn && name !== void 0 && name !== own)
      throw new DataError(
        `The record is a ${name}, but its serde writes each value as a ${own}. Read the topic with protobuf(registry), split the stream by messageNameOf(value), and write each part with a serde that has the option message. ${IF_MEANT}`
      );
    if (!this.#isOpen || !codec.dropped?.length || this.#warnedOf.has(codec)) return;
    this.#warnedOf.add(codec);
    this.#warnings.warn(
      `The serde's schema lacks ${droppedText(codec, bytes)}. The application does not get that, and stops before it writes such a value to an output with a schema. Extend the serde's schema. ${IF_MEANT}`
    );
  }
  #codecOf(bytes) {
    const id = schemaIdOf(bytes) ?? -1;
    if (this.#offlineReaders !== void 0 && id >= FIRST_OFFLINE_ID && this.#offlineReaders.isPrepared(bytes))
      return this.#offlineReaders.of(bytes);
    try {
      return this.#readers.of(bytes);
    } catch (error) {
      if (!(error instanceof NotPreparedError)) throw error;
      if (!this.#isOpen && this.#offlineReaders !== void 0)
        throw new DataError(`The bytes name the schema ${id}, and the TestDriver has no schema with this id.`);
      if (!this.#isOpen) throw error;
      this.misses += 1;
      if (this.#missedIds.size < MAX_MISSED_IDS) this.#missedIds.add(id);
      throw new NotPreparedError(`The schema ${id} is not fetched yet.`);
    }
  }
  /** The outputs choose the schema, or else the inputs. Internal topics then get that schema under their own subjects. */
  async #writerFor(registry, uses, signal) {
    const options = this.#options;
    const having = (...roles) => uses.filter(({ role }) => roles.includes(role));
    const [outputs, internals, inputs] = [having("output"), having("internal"), having("input", "table")];
    const [written] = [...outputs, ...internals];
    this.#passesOn ||= inputs.length > 0 && written !== void 0;
    const canWrite = options.schema !== void 0 || options.id !== void 0 || options.useLatest;
    if (written === void 0) {
      const keys = inputs.find(({ part }) => part === "key");
      return keys && canWrite ? this.#keyWriter(registry, keys, signal) : void 0;
    }
    if (!canWrite)
      throw new SchemaError(
        `Streams writes the ${written.part}s of ${written.topic === void 0 ? "an output" : `topic ${written.topic}`} with a serde that only reads. Give the serde the option schema or useLatest, or give that step another serde.`
      );
    let writer;
    for (const use of outputs) {
      const found = await writerOf2(registry, this.#type, options, use, signal);
      if (writer !== void 0 && found.id !== writer.id)
        throw new SchemaError(
          `One serde would write the schemas ${writer.id} and ${found.id}. Give topic ${use.topic} its own serde.`
        );
      writer = found;
    }
    const isOwn = options.id === void 0 && !options.useLatest;
    if (writer === void 0 && !isOwn)
      writer = await writerOf2(registry, this.#type, options, inputs[0] ?? written, signal);
    for (const use of internals) {
      const subject = `${use.topic}-${use.part}`;
      if (use.mustStay) await this.#checkSame(registry, subject, writer, signal);
      if (writer !== void 0)
        await placed(registry, subject, writer.source, { normalize: options.normalize }, signal);
      else
        writer = await writerOf2(
          registry,
          this.#type,
          { ...options, subject, autoRegister: true },
          use,
          signal
        );
    }
    return writer;
  }
  /** A join encodes the keys of its input again. The application must not register a schema for another program's topic. */
  async #keyWriter(registry, use, signal) {
    try {
      return await writerOf2(registry, this.#type, { ...this.#options, autoRegister: false }, use, signal);
    } catch (error) {
      if (hasCode(error, NO_SUCH_SUBJECT, NO_SUCH_SCHEMA)) return void 0;
      throw error;
    }
  }
  /** The id is a part of a key's bytes. With another id, the application would miss all rows that it has stored. */
  async #checkSame(registry, subject, writer, signal) {
    let storedId;
    try {
      storedId = (await registry.version(subject, "latest", { signal })).id;
      const use = { topic: void 0, part: "key" };
      const options = { ...this.#options, subject, autoRegister: false };
      if ((writer ?? await writerOf2(registry, this.#type, options, use, signal)).id === storedId) return;
    } catch (error) {
      if (!hasCode(error, NO_SUCH_SUBJECT, NO_SUCH_VERSION, NO_SUCH_SCHEMA)) throw error;
    }
    if (storedId !== void 0)
      throw new SchemaError(
        `The subject ${subject} has the schema ${storedId}, and the serde now has another one. The store finds its rows by their bytes, so it would miss them all. Go back to that schema, or reset the application and delete the subject. That deletes the application's state.`
      );
  }
  async #addVersions(ids2, subject, signal) {
    try {
      for (const version of (await this.#registry.versions(subject, { signal })).slice(-EARLY_VERSIONS))
        ids2.add((await this.#registry.version(subject, version, { signal })).id);
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
    }
  }
};
function droppedText(codec, bytes) {
  return `${codec.dropped.join(", ")} of the schema ${schemaIdOf(bytes)}`;
}

// schemas/serdes/warnings.ts
var MAX_WARNINGS2 = 1e3;
var Warnings = class {
  /** Gets the warnings if the constructor got no function. */
  fallback = warnByDefault;
  #own;
  #given = /* @__PURE__ */ new Set();
  constructor(own) {
    this.#own = own;
  }
  warn = (message) => {
    if (this.#given.has(message) || this.#given.size >= MAX_WARNINGS2) return;
    this.#given.add(message);
    const warn = this.#own ?? this.fallback;
    warn(message);
  };
};

// schemas/serdes/serde.ts
var MAX_CACHED_TOPICS = 1e3;
var SchemaSerde = class {
  /** Streams works with this. */
  schemas;
  #registry;
  #type;
  #options;
  #readers;
  #inStreams;
  #encoders = /* @__PURE__ */ new Map();
  constructor(type2, registry, given) {
    const warnings = new Warnings(given.onWarning);
    const options = { ...given, onWarning: warnings.warn };
    this.#registry = registry;
    this.#type = type2;
    this.#options = options;
    this.#readers = readersOf(registry, type2, options);
    this.schemas = this.#inStreams = new InStreams(registry, type2, options, this.#readers, warnings);
  }
  async serialize(topic, value) {
    const encode2 = await this.encoderFor(topic);
    return value === null ? null : encode2(value);
  }
  /** Resolves with a synchronous function, for many records of one topic. */
  encoderFor(topic) {
    const known = this.#encoders.get(topic);
    if (known !== void 0) return known;
    const made = this.#writerFor(topic).then((writer) => (value) => {
      checkWhole(value, this.#options.reader !== void 0);
      return this.#encode(writer, value);
    });
    made.catch(() => this.#encoders.delete(topic));
    shorten(this.#encoders.set(topic, made), MAX_CACHED_TOPICS);
    return made;
  }
  async deserialize(bytes, { signal } = {}) {
    if (bytes === null || bytes === void 0) return null;
    if (!this.#readers.isPrepared(checked3(bytes))) await this.#readers.prepare([bytes], signal);
    return this.decode(bytes);
  }
  /** Fetches the schemas of these records for `decode`. A bad record does not make it reject. */
  prepare(records, { signal } = {}) {
    const { part = "value" } = this.#options;
    return this.#readers.prepare(
      records.map((record) => record[part]),
      signal
    );
  }
  /** Throws a DataError for a bad record. Outside of Streams, `prepare` must have seen the record. */
  decode(bytes) {
    return this.#inStreams.decode(checked3(bytes));
  }
  /** Only for Streams, which tells the serde its topics. Other programs call `serialize` or `encoderFor`. */
  encode(value) {
    if (this.#inStreams.hasOutput) checkWhole(value, this.#options.reader !== void 0);
    return this.#encode(this.#inStreams.writer(), value);
  }
  #encode({ id, codec }, value) {
    const { message, reader } = this.#options;
    const name = codec.recordNames && (message ?? reader) === void 0 ? messageNameOf(value) : void 0;
    if (name !== void 0 && name !== codec.recordName && codec.recordNames.includes(name))
      throw new SchemaError(
        `A value was read as a ${name}, but would be written as a ${codec.recordName}, the first message of the schema. Give the writing serde the option message.`
      );
    return withSchemaId(id, codec.encode(value, HEADER_BYTES));
  }
  async #writerFor(topic) {
    if (typeof topic !== "string" || topic === "")
      throw new TypeError(`The topic is ${kindOf3(topic)}. Write: await serde.serialize(topic, value)`);
    const { schema, useLatest, id, part = "value" } = this.#options;
    if (schema === void 0 && id === void 0 && !useLatest)
      throw new TypeError(
        "This serde is read-only. To write, give it one of the options schema, useLatest and id."
      );
    return writerOf2(this.#registry, this.#type, this.#options, { topic, part });
  }
};
function checked3(bytes) {
  if (Buffer.isBuffer(bytes)) return bytes;
  throw new TypeError(`A serde reads a Buffer, such as record.value, but got ${kindOf3(bytes)}.`);
}
var KINDS4 = {
  schema: "own",
  reader: "own",
  references: "list",
  autoRegister: "flag",
  normalize: "flag",
  useLatest: "flag",
  id: "number",
  message: "text",
  subject: "text",
  strategy: "own",
  part: "text",
  onWarning: "function"
};
var FOREIGN = [
  { names: /^autoregisterschemas$/, write: "autoRegister", harms: () => true },
  { names: /^uselatestversion$/, write: "useLatest", harms: () => true },
  { names: /^useschemaid$/, write: "id", harms: () => true },
  { names: /subjectnamestrategy$/, write: "strategy", harms: () => true },
  { names: /^iskey$/, write: "part: 'key'", harms: () => true }
];
function serdeOf(type2, name, registry, given) {
  if (!(registry instanceof SchemaRegistry))
    throw new TypeError(
      `The first argument of ${name}() must be a SchemaRegistry. Write ${name}(registry, { schema }).`
    );
  const owner = `${name}()`;
  const options = checkedOptions({ owner, kinds: KINDS4, foreign: FOREIGN }, given, given?.onWarning);
  const { part = "value", strategy = "topic", references = [], id = 0 } = options;
  const refuse2 = (option, rule) => {
    throw new RangeError(`The option ${option} of ${owner} must be ${rule}.`);
  };
  if (part !== "key" && part !== "value") refuse2("part", "'key' or 'value'");
  if (typeof strategy !== "function" && !["topic", "record", "topic-record"].includes(strategy))
    refuse2("strategy", "'topic', 'record', 'topic-record' or a function");
  if ((id | 0) !== id) refuse2("id", "a whole number below 2^31");
  if (options.id !== void 0 && options.useLatest) refuse2("useLatest", "left out if there is an id");
  if (!references.every((one) => isReference(one) || typeof one?.name === "string" && "schema" in one))
    refuse2("references", "a list of { name, subject, version } or { name, schema }");
  return new SchemaSerde(type2, registry, options);
}
function avro2(registry, options = {}) {
  return serdeOf("AVRO", "avro", registry, options);
}
function protobuf2(registry, options = {}) {
  return serdeOf("PROTOBUF", "protobuf", registry, options);
}
function jsonSchema(registry, options = {}) {
  return serdeOf("JSON", "jsonSchema", registry, options);
}
// Annotate the CommonJS export names for ESM import in node:
0 && (module.exports = {
  DataError,
  RegistryAwayError,
  RegistryError,
  SchemaError,
  SchemaRegistry,
  avro,
  jsonSchema,
  messageNameOf,
  protobuf,
  registryOptionsOf,
  schemaIdOf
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
