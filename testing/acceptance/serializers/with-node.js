// SPDX-License-Identifier: Apache-2.0
// Confluent's Node serializers or KafkaJS's. It takes `PACKAGES confluent|kafkajs URL`. clients.py describes the requests.
const { createRequire } = require("node:module");
const { createInterface } = require("node:readline");

const [packages, library, url] = process.argv.slice(2);
const load = createRequire(`${packages}/index.js`);
const HEADER = "__value_schema_id";

/** @typedef {{schemaType: "AVRO" | "PROTOBUF" | "JSON", schema: string, references: object[]}} Schema */
/** @typedef {{topic: string, schema: Schema, descriptors: object[], message: string}} Case */
/** @typedef {Case & {mode: string, inHeader: boolean, value: unknown}} Write */
/** @typedef {Case & {data: string, header?: string}} Read */
/** @typedef {{write: (request: Write) => Promise<object>, read: (request: Read) => Promise<object>}} Codec */

/** @param {unknown} value @param {(value: unknown) => unknown} leaf @returns {unknown} */
function convert(value, leaf) {
  if (Array.isArray(value)) return value.map((each) => convert(each, leaf));
  if (value === null || typeof value !== "object" || Buffer.isBuffer(value)) return leaf(value);
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, convert(each, leaf)]));
}

/** @param {unknown} value */
function fromJson(value) {
  if (typeof value !== "string") return value;
  if (value.startsWith("base64:")) return Buffer.from(value.slice("base64:".length), "base64");
  return ["NaN", "Infinity", "-Infinity"].includes(value) ? Number(value) : value;
}

/** JSON.stringify drops the sign of a zero, so a negative zero passes through it as a string. @param {unknown} value */
function toJson(value) {
  if (Buffer.isBuffer(value)) return value.toString("base64");
  if (Object.is(value, -0)) return "-0.0";
  return typeof value === "number" && !Number.isFinite(value) ? String(value) : value;
}

/** @returns {Codec} */
function confluent() {
  const [sr, pb, wkt] = ["@confluentinc/schemaregistry", "@bufbuild/protobuf", "@bufbuild/protobuf/wkt"].map((name) => load(name));
  const classes = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "Json" };
  const newClient = () => new sr.SchemaRegistryClient({ baseURLs: [url] });
  const reading = newClient();
  const deserializers = new Map();
  return {
    async write({ topic, schema, descriptors, message, mode, inHeader, value }) {
      const client = newClient();
      /** @type {Record<string, unknown>} */
      const config = { useLatestVersion: mode === "latest", schemaIdSerializer: inHeader ? sr.HeaderSchemaIdSerializer : undefined };
      let event = convert(value, fromJson);
      if (message) {
        const registry = pb.createFileRegistry(pb.fromJson(wkt.FileDescriptorSetSchema, { file: descriptors }));
        Object.assign(config, { registry, autoRegisterSchemas: mode === "register" });
        event = pb.fromJson(registry.getMessage(message), value);
      } else if (mode !== "latest") {
        // These serializers take no schema. They would infer one from the value.
        config.useSchemaId = await client[mode === "register" ? "register" : "getId"](`${topic}-value`, schema, false);
      }
      const headers = { [HEADER]: undefined };
      const serializer = new sr[`${classes[schema.schemaType]}Serializer`](client, sr.SerdeType.VALUE, config);
      return { data: await serializer.serialize(topic, event, headers), header: headers[HEADER] };
    },
    async read({ topic, schema, message, data, header }) {
      const deserializer = deserializers.get(topic) ?? new sr[`${classes[schema.schemaType]}Deserializer`](reading, sr.SerdeType.VALUE, {});
      deserializers.set(topic, deserializer);
      const headers = { [HEADER]: header && Buffer.from(header, "base64") };
      const value = await deserializer.deserialize(topic, Buffer.from(data, "base64"), headers);
      if (!message) return { value };
      return { value: pb.toJson(deserializer.fileRegistry.getMessage(value.$typeName), value), message: value.$typeName };
    },
  };
}

/**
 * To KafkaJS, a map whose entry type is spelled out is a list of entries. This turns such maps into lists, and such lists into maps.
 * @param {{fields: Record<string, {repeated: boolean}>}} type @param {unknown} message
 */
function swapMaps(type, message) {
  const swap = (/** @type {object} */ map) =>
    Array.isArray(map)
      ? Object.fromEntries(map.map(({ key, value }) => [key, value]))
      : Object.entries(map).map(([key, value]) => ({ key, value }));
  const isSpelled = (/** @type {string} */ name) => name.startsWith("map") && type.fields[name].repeated;
  return Object.fromEntries(Object.entries(Object(message)).map(([name, each]) => [name, isSpelled(name) ? swap(each) : each]));
}

/** @returns {Codec} */
function kafkajs() {
  const { SchemaRegistry } = load("@kafkajs/confluent-schema-registry");
  const reading = new SchemaRegistry({ host: url });
  return {
    async write({ topic, schema, message, mode, value }) {
      const [registry, subject] = [new SchemaRegistry({ host: url }), `${topic}-value`];
      const own = { ...schema, type: schema.schemaType };
      const id = mode === "latest" ? await registry.getLatestSchemaId(subject) : (await registry.register(own, { subject })).id;
      const type = (await registry.getSchema(id)).message;
      const event = message ? type.fromObject(swapMaps(type, value)) : convert(value, fromJson);
      return { data: await registry.encode(id, event) };
    },
    async read({ message, data }) {
      const value = await reading.decode(Buffer.from(data, "base64"));
      return message ? { value: swapMaps(value.$type, value.toJSON()), message: value.$type.fullName.slice(1) } : { value };
    },
  };
}

async function main() {
  const codec = library === "confluent" ? confluent() : kafkajs();
  for await (const line of createInterface({ input: process.stdin })) {
    const request = JSON.parse(line);
    const answer = await (request.mode ? codec.write(request) : codec.read(request)).catch((error) => ({ error: String(error) }));
    console.log(JSON.stringify(convert(answer, toJson)).replaceAll('"-0.0"', "-0.0"));
  }
}

void main();
