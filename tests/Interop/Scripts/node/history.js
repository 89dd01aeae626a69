'use strict'
// Clients of the chaos test with kafkajs. They print the same events as history.py.

const Broker = require('kafkajs/src/broker')
const BrokerPool = require('kafkajs/src/cluster/brokerPool')
const createEosManager = require('kafkajs/src/producer/eosManager')

// kafkajs 2.2.4 takes a broker for connected before it has answered ApiVersions. If that broker is paused or cut off just then, another
// request fails with "Broker not connected", which kafkajs never retries, and the client ends.
const { isConnected } = Broker.prototype
Broker.prototype.isConnected = function () { return isConnected.call(this) && this.lookupRequest.name !== 'notInitializedLookup' }

// If kafkajs 2.2.4 loses its seed broker while it waits for metadata, it gives the old seed's id to the new seed. It then leaves the
// records for the new seed out of its requests, and reports success. A broker that it has forgotten gets its own id again.
const { findBroker } = BrokerPool.prototype
BrokerPool.prototype.findBroker = function ({ nodeId }) {
  if (this.brokers[nodeId] && this.brokers[nodeId].nodeId !== Number(nodeId)) delete this.brokers[nodeId]
  return findBroker.call(this, { nodeId })
}

// If that id changes during a request, the producer releases the wrong broker's lock, and later requests fail with KafkaJSLockTimeout.
// A broker's address never changes, so it is a safe key. This must run before kafkajs loads its producer.
require.cache[require.resolve('kafkajs/src/producer/eosManager')].exports = (options) => {
  const manager = createEosManager(options)
  for (const name of ['acquireBrokerLock', 'releaseBrokerLock']) {
    const original = manager[name]
    manager[name] = (broker) => original.call(manager, { nodeId: broker.brokerAddress })
  }
  return manager
}

const { Kafka, logLevel } = require('kafkajs')

const emit = (fields) => process.stdout.write(JSON.stringify(fields) + '\n')
const now = () => Number(process.hrtime.bigint())
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

function parse(words) {
  const args = { verb: words[0], rate: 50, partitions: 1 }
  for (let i = 1; i < words.length; i += 2) args[words[i].replace(/^--/, '')] = words[i + 1]
  return args
}

const client = (args) => new Kafka({
  clientId: 'kafkajs-history',
  brokers: args.bootstrap.split(','),
  logLevel: logLevel.NOTHING,
  connectionTimeout: 3000,
  requestTimeout: 10000,
  // After an idempotent producer has given up a record, its sequence numbers are wrong.
  retry: { retries: Number.MAX_SAFE_INTEGER, initialRetryTime: 50, maxRetryTime: 500 }
})

function untilStdinCloses() {
  const state = { ended: false }
  state.end = new Promise((resolve) => process.stdin.on('end', () => { state.ended = true; resolve() }))
  process.stdin.resume()
  return state
}

/** Sends numbered records to all partitions, one at a time to each, until stdin closes. */
async function produce(args) {
  const state = untilStdinCloses()
  const producer = client(args).producer({ idempotent: true, maxInFlightRequests: 1, metadataMaxAge: 10000 })
  await producer.connect()
  const partitions = Number(args.partitions)
  await Promise.all([...Array(partitions).keys()].map(async (partition) => {
    for (let number = partition; !state.ended; number += partitions) {
      const key = `${args.name}-${number % (2 * partitions)}`
      const value = `${args.name}:${number}`
      const sentAt = now()
      emit({ event: 'sent', key, value, at: sentAt })
      const [answer] = await producer.send({ topic: args.topic, acks: -1, messages: [{ key, value, partition }] })
      const offset = answer.baseOffset === undefined ? -1 : Number(answer.baseOffset)
      emit({ event: 'acked', value, partition, offset, sentAt, at: now() })
      await pause(1000 * partitions / args.rate)
    }
  }))
  emit({ event: 'end', left: 0 })
  await producer.disconnect()
}

/** A member of a group. Commits after each batch, and requests the committed offsets after each rebalance. */
async function member(args) {
  const state = untilStdinCloses()
  const kafka = client(args)
  const admin = kafka.admin()
  await admin.connect()
  const source = kafka.consumer({
    groupId: args.group, sessionTimeout: 6000, heartbeatInterval: 500, maxWaitTimeInMs: 500, metadataMaxAge: 10000
  })
  const failed = (what) => (error) => emit({ event: 'error', value: `${what}: ${error.message}` })
  await source.connect()
  source.on(source.events.GROUP_JOIN, async ({ payload }) => {
    const started = now()
    const found = await admin.fetchOffsets({ groupId: args.group, topics: [args.topic] }).catch(failed('fetchOffsets'))
    const mine = payload.memberAssignment[args.topic] || []
    for (const { partition, offset } of found ? found[0].partitions : []) {
      if (mine.includes(partition) && Number(offset) >= 0) {
        emit({ event: 'fetched', partition, offset: Number(offset), started, at: now() })
      }
    }
  })
  source.on(source.events.CRASH, ({ payload }) => emit({ event: 'error', value: `crash: ${payload.error.message}` }))
  await source.subscribe({ topics: [args.topic], fromBeginning: true })
  await source.run({
    autoCommit: false,
    partitionsConsumedConcurrently: 3,
    eachBatch: async ({ batch, resolveOffset, heartbeat, isRunning, isStale }) => {
      const { topic, partition } = batch
      for (const message of batch.messages) {
        if (!isRunning() || isStale()) return
        emit({ event: 'record', partition, offset: Number(message.offset), value: message.value.toString(), at: now() })
        resolveOffset(message.offset)
      }
      const offset = Number(batch.lastOffset()) + 1
      const started = now()
      await source.commitOffsets([{ topic, partition, offset: String(offset) }]).then(
        () => emit({ event: 'committed', partition, offset, started, at: now() }), failed('commit'))
      await heartbeat()
    }
  })
  await state.end
  await source.disconnect()
  await admin.disconnect()
  emit({ event: 'end', left: 0 })
}

const args = parse(process.argv.slice(2))
const end = (code) => process.stdout.write('', () => process.exit(code)) // Exits after all output is written.
const verbs = { produce, member }
verbs[args.verb](args).then(() => end(0), (error) => { console.error(error); end(1) })
