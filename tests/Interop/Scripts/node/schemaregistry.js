'use strict'
// Confluent's serializers for Avro, JSON Schema and Protobuf, on topics whose payloads the broker validates.
// Usage: schemaregistry.js BOOTSTRAP REGISTRY-URL

const assert = require('assert/strict')
const { create, createFileRegistry, createMutableRegistry } = require('@bufbuild/protobuf')
const { FileDescriptorProtoSchema, file_google_protobuf_timestamp: timestampFile } = require('@bufbuild/protobuf/wkt')
const serdes = require('@confluentinc/schemaregistry')
const { Kafka, logLevel } = require('kafkajs')

const [bootstrap, url] = process.argv.slice(2)
const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, connectionTimeout: 10000 })
const admin = kafka.admin()
const producer = kafka.producer()
const { VALUE } = serdes.SerdeType
const REGISTERING = { autoRegisterSchemas: true }
const LATEST = { useLatestVersion: true }

// Every client has an empty cache, so a reader must fetch what a writer has registered.
const connect = () => new serdes.SchemaRegistryClient({ baseURLs: [url] })
const send = (topic, value, headers) => producer.send({ topic, messages: [{ value, headers }] })
const register = (subject, schemaType, schema, references) =>
  connect().register(subject, { schemaType, schema: typeof schema === 'string' ? schema : JSON.stringify(schema), references })
const assertInvalid = (topic, value) => assert.rejects(send(topic, value), { type: 'INVALID_RECORD' })
const assertIncompatible = (registration, reason) => assert.rejects(registration, { status: 409, message: reason })

async function receive(topic, deserializer, count) {
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 })
  const messages = []
  await consumer.connect()
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => { if (messages.push(message) === count) resolve() } }).catch(reject)
  })
  await consumer.disconnect()
  return Promise.all(messages.map(({ value, headers }) => deserializer.deserialize(topic, value, headers)))
}

// Sends the value twice: with the schema's ID in the payload, and with its GUID in a header. Returns the first payload.
async function sendBothWays(topic, Serializer, config, value) {
  const payload = await new Serializer(connect(), VALUE, config).serialize(topic, value)
  await send(topic, payload)
  const headers = {}
  const inHeader = new Serializer(connect(), VALUE, { ...config, schemaIdSerializer: serdes.HeaderSchemaIdSerializer })
  await send(topic, await inHeader.serialize(topic, value, headers), headers)
  assert.deepEqual(Object.keys(headers), ['__value_schema_id'])
  return payload
}

async function avro(topic) {
  const order = (...fields) => ({ type: 'record', name: 'Order', fields: [{ name: 'total', type: 'Money' }, ...fields] })
  const references = [{ name: 'Money', subject: 'node-avro-money', version: 1 }]
  await register('node-avro-money', 'AVRO', { type: 'record', name: 'Money', fields: [{ name: 'cents', type: 'int' }] })
  await register(`${topic}-value`, 'AVRO', order(), references)
  const payload = await sendBothWays(topic, serdes.AvroSerializer, LATEST, { total: { cents: 500 } })
  await assertInvalid(topic, payload.subarray(0, -1))
  await assertIncompatible(register(`${topic}-value`, 'AVRO', order({ name: 'currency', type: 'string' }), references), /currency/)
  const orders = await receive(topic, new serdes.AvroDeserializer(connect(), VALUE, {}), 2)
  assert.deepEqual(orders.map(({ total }) => total.cents), [500, 500])
}

async function jsonSchema(topic) {
  const order = { id: 17, items: ['tea'] }
  const payload = await sendBothWays(topic, serdes.JsonSerializer, REGISTERING, order)
  await assertInvalid(topic, Buffer.concat([payload.subarray(0, 5), Buffer.from('{"id":"seventeen","items":[]}')]))
  await assertIncompatible(new serdes.JsonSerializer(connect(), VALUE, REGISTERING).serialize(topic, { ...order, id: '17' }), /id/)
  assert.deepEqual(await receive(topic, new serdes.JsonDeserializer(connect(), VALUE, {}), 2), [order, order])
}

// Builds what protoc generates for an order that imports one file of its own and one well-known type.
function protobufTypes(idType) {
  const field = (name, number, type, typeName) => ({ name, jsonName: name, number, type, typeName, label: 1 })
  const file = (name, dependency, messageType) =>
    create(FileDescriptorProtoSchema, { name, package: 'shop', syntax: 'proto3', dependency, messageType })
  const money = file('money.proto', [], [{ name: 'Money', field: [field('cents', 1, 5)] }])
  const fields = [field('id', 1, idType), field('total', 2, 11, '.shop.Money'), field('placed', 3, 11, '.google.protobuf.Timestamp')]
  const order = file('order.proto', ['money.proto', timestampFile.proto.name], [{ name: 'Unused' }, { name: 'Order', field: fields }])
  return createMutableRegistry(createFileRegistry(order, (name) => name === money.name ? money : timestampFile))
}

const INT32 = 5
const STRING = 9
const protobufOrder = (registry, id) => create(registry.getMessage('shop.Order'), { id, total: { cents: 500 }, placed: { seconds: 1n } })

async function protobuf(topic) {
  const registry = protobufTypes(INT32)
  const payload = await sendBothWays(topic, serdes.ProtobufSerializer, { ...REGISTERING, registry }, protobufOrder(registry, 17))
  await assertInvalid(topic, payload.subarray(0, -1))
  const retyped = protobufTypes(STRING)
  const breaking = new serdes.ProtobufSerializer(connect(), VALUE, { ...REGISTERING, registry: retyped })
  await assertIncompatible(breaking.serialize(topic, protobufOrder(retyped, '17')), /id/)
  const orders = await receive(topic, new serdes.ProtobufDeserializer(connect(), VALUE, {}), 2)
  assert.deepEqual(orders.map(({ id, total, placed }) => [id, total.cents, placed.seconds]), [[17, 500, 1n], [17, 500, 1n]])
}

// A build pipeline registers source text, and the application looks the schema up by its descriptor.
async function protobufFromSource(topic) {
  await register('money.proto', 'PROTOBUF', 'syntax = "proto3"; package shop; message Money { int32 cents = 1; }')
  const id = await register(`${topic}-value`, 'PROTOBUF', `
    syntax = "proto3";
    package shop;
    import "money.proto";
    import "google/protobuf/timestamp.proto";
    message Unused {}
    message Order { int32 id = 1; Money total = 2; google.protobuf.Timestamp placed = 3; }`,
  [{ name: 'money.proto', subject: 'money.proto', version: 1 }])
  const registry = protobufTypes(INT32)
  const payload = await sendBothWays(topic, serdes.ProtobufSerializer, { registry }, protobufOrder(registry, 18))
  assert.equal(payload.readInt32BE(1), id)
  const orders = await receive(topic, new serdes.ProtobufDeserializer(connect(), VALUE, {}), 2)
  assert.deepEqual(orders.map((order) => order.id), [18, 18])
}

async function administration(subject) {
  const client = connect()
  await client.updateCompatibility(subject, serdes.Compatibility.NONE)
  assert.equal(await client.getCompatibility(subject), 'NONE')
  await register(subject, 'AVRO', '"string"')
  await register(subject, 'AVRO', '"long"')
  assert.deepEqual(await client.getAllVersions(subject), [1, 2])
  assert.equal(await client.deleteSubjectVersion(subject, 1), 1)
  assert.deepEqual(await client.deleteSubject(subject), [2])
  await client.deleteSubject(subject, true)
  assert.ok(!(await client.getAllSubjects()).includes(subject))
}

async function main() {
  await admin.connect()
  await producer.connect()
  for (const scenario of [avro, jsonSchema, protobuf, protobufFromSource, administration]) {
    const topic = `node-${scenario.name}`
    await admin.createTopics({ topics: [{ topic, configEntries: [{ name: 'value.schema.validation', value: 'payload' }] }] })
    await scenario(topic)
    console.log(scenario.name)
  }
}

const end = (code) => process.stdout.write('', () => process.exit(code)) // Exits after all output is written.
main().then(() => end(0), (error) => { console.error(error); end(1) })
