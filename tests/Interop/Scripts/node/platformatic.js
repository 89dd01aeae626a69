'use strict'
// A Kafka client program on @platformatic/kafka. `member` also has `--assignor consumer`, for the protocol of KIP-848.

const readline = require('readline')
const { Admin, Consumer, ProduceAcks, Producer, stringDeserializers, stringSerializers } = require('@platformatic/kafka')

const emit = (fields) => process.stdout.write(JSON.stringify({ at: Number(process.hrtime.bigint()), ...fields }) + '\n')

function parse(words) {
  const args = { verb: words[0], codec: 'none', count: 0, partitions: 1 }
  for (let i = 1; i < words.length; i += 2) args[words[i].replace(/^--/, '')] = words[i + 1]
  // USER:PASSWORD@HOST:PORT logs in by SCRAM.
  const [, user, password, bootstrap] = /^(?:(.*?):(.*)@)?([^@]*)$/.exec(args.bootstrap)
  args.bootstrap = bootstrap
  if (user) args.sasl = { mechanism: 'SCRAM-SHA-256', username: user, password }
  return args
}

// At the step that --pause names, the program prints an event and waits for a line on stdin, once.
function pauses(args) {
  return async (step) => {
    if (args.pause !== step) return
    args.pause = undefined
    emit({ event: 'paused' })
    await new Promise((resolve) => process.stdin.once('data', resolve))
  }
}

const common = (args) => ({
  clientId: 'platformatic-tests',
  bootstrapBrokers: args.bootstrap.split(','),
  sasl: args.sasl,
  autocreateTopics: true,
  connectTimeout: 10000,
  retries: 100,
  retryDelay: 200
})

async function produce(args) {
  const producer = new Producer({ ...common(args), serializers: stringSerializers })
  const messages = []
  for await (const line of readline.createInterface({ input: process.stdin })) {
    if (!line.trim()) continue
    const { key, value, partition, headers } = JSON.parse(line)
    messages.push({ topic: args.topic, key, value, partition: partition ?? undefined, headers: headers || {} })
  }
  const { offsets } = await producer.send({ acks: ProduceAcks.ALL, compression: args.codec, messages })
  for (const { partition, offset } of offsets) emit({ partition, offset: Number(offset) })
  await producer.close()
}

const consumer = (args) => new Consumer({
  ...common(args),
  groupId: args.group || 'platformatic-' + args.topic,
  deserializers: stringDeserializers,
  maxWaitTime: 500,
  ...(args.assignor === 'consumer' ? { groupProtocol: 'consumer' } : { sessionTimeout: 45000, heartbeatInterval: 500 })
})

const read = (source, args) => source.consume({ topics: [args.topic], mode: 'committed', fallbackMode: 'earliest', autocommit: true })

const shown = (message) => ({
  topic: message.topic,
  partition: message.partition,
  offset: Number(message.offset),
  key: message.key ?? null,
  value: message.value ?? null,
  timestamp: Number(message.timestamp),
  headers: Object.fromEntries(message.headers)
})

async function consume(args) {
  const source = consumer(args)
  const stream = await read(source, args)
  let left = Number(args.count)
  for await (const message of stream) {
    emit(shown(message))
    if (--left === 0) break
  }
  await source.close(true)
}

async function member(args) {
  const source = consumer(args)
  const ended = new Promise((resolve) => { process.stdin.on('end', resolve); process.stdin.resume() })
  let last = ''
  // With KIP-848 the client has no event for a new assignment.
  const report = () => {
    const partitions = (source.assignments || []).flatMap((each) => each.partitions).sort((a, b) => a - b)
    if (String(partitions) !== last) emit({ event: 'assigned', partitions })
    last = String(partitions)
  }
  source.on('consumer:group:join', report)
  source.on('consumer:heartbeat:end', report)
  const stream = await read(source, args)
  stream.on('data', (message) => { report(); emit({ event: 'record', ...shown(message) }) })
  stream.on('error', (error) => { console.error(error); process.exit(1) })
  await ended
  await stream.close()
  await source.close(true)
  emit({ event: 'left' })
}

async function transform(args) {
  const pause = pauses(args)
  const producer = new Producer({
    ...common(args), transactionalId: args.id, idempotent: true, serializers: stringSerializers, producerId: -1n, producerEpoch: -1
  })
  const source = new Consumer({
    ...common(args), groupId: args.group, deserializers: stringDeserializers, maxWaitTime: 100, sessionTimeout: args.pause ? 2000 : 45000, heartbeatInterval: 200
  })
  const aborted = await producer.beginTransaction()
  await aborted.send({ messages: [{ topic: args.topic, value: 'aborted' }], acks: ProduceAcks.ALL })
  await aborted.abort()
  const stream = await source.consume({ topics: [args.source], mode: 'committed', fallbackMode: 'earliest', autocommit: false })
  let sent = []
  for await (const message of stream) {
    sent.push(message)
    if (sent.length < 5) continue
    const transaction = await producer.beginTransaction()
    await transaction.addConsumer(source)
    await transaction.send({ messages: sent.map(({ value }) => ({ topic: args.topic, value })), acks: ProduceAcks.ALL })
    await pause('sent')
    await transaction.addOffset(message)
    await pause('offsets')
    await transaction.commit()
    await pause('committed')
    sent = []
    if (message.value === String(args.count - 1)) break
  }
}

async function create(args) {
  const admin = new Admin(common(args))
  await admin.createTopics({ topics: [args.topic], partitions: Number(args.partitions), replicas: 1 })
  await admin.close()
  emit({ created: args.topic })
}

const args = parse(process.argv.slice(2))
const verb = { produce, consume, member, create, transform }[args.verb]
const end = (code) => process.stdout.write('', () => process.exit(code)) // Exits after all output is written.
verb(args).then(() => end(0), (error) => { console.error(error); end(1) })
