// Checks scenarios with amqplib against the broker at the URI in the first argument, and prints the name of each.
const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { once } = require('node:events');
const amqp = require('amqplib');

const durable = async (channel, options) => (await channel.assertQueue(`amqplib-${randomUUID()}`, options)).queue;

const receive = (channel, queue, count = 1) => new Promise((resolve, reject) => {
  const messages = [];
  channel.consume(queue, message => {
    channel.ack(message);
    if (messages.push(message) === count) resolve(messages);
  }).catch(reject);
});

async function publish(channel) {
  const queue = await durable(channel);
  await channel.bindQueue(queue, 'amq.headers', '', { 'x-match': 'all', queue, size: 3 });
  const headers = { queue, size: 3, share: 0.5, list: [true, null], table: { bytes: Buffer.from([255]) } };
  const bodies = Array.from({ length: 2000 }, (_, number) => `${number}`);
  for (const body of bodies) channel.publish('amq.headers', '', Buffer.from(body), { headers, persistent: true });
  await channel.waitForConfirms();
  await channel.prefetch(10);
  const messages = await receive(channel, queue, bodies.length);
  assert.deepEqual(messages.map(message => `${message.content}`), bodies);
  assert.deepEqual({ ...messages[0].properties.headers }, headers);
}

async function returned(channel) {
  channel.sendToQueue('nowhere', Buffer.from('back'), { mandatory: true });
  const [message] = await once(channel, 'return');
  assert.deepEqual([message.fields.replyCode, `${message.content}`], [312, 'back']);
}

async function request(channel) {
  const queue = await durable(channel);
  const { queue: replyTo } = await channel.assertQueue('', { exclusive: true });
  channel.sendToQueue(queue, Buffer.from('question'), { replyTo, correlationId: '7' });
  const [{ properties }] = await receive(channel, queue);
  channel.sendToQueue(properties.replyTo, Buffer.from('answer'), { correlationId: properties.correlationId });
  const [answer] = await receive(channel, replyTo);
  assert.deepEqual([answer.properties.correlationId, `${answer.content}`], ['7', 'answer']);
}

async function retryAndErrorQueue(channel) {
  const errors = await durable(channel);
  const queue = await durable(channel, { deadLetterExchange: '', deadLetterRoutingKey: errors });
  let attempts = 0;
  await channel.consume(queue, message => channel.reject(message, ++attempts < 10));
  channel.sendToQueue(queue, Buffer.from('poison'));
  const [dead] = await receive(channel, errors);
  assert.deepEqual([attempts, dead.properties.headers['x-death'][0].queue], [10, queue]);
}

async function delay(channel) {
  const due = await durable(channel);
  const waiting = await durable(channel, { messageTtl: 500, deadLetterExchange: '', deadLetterRoutingKey: due });
  const started = performance.now();
  channel.sendToQueue(waiting, Buffer.from('later'));
  await receive(channel, due);
  assert.ok(performance.now() - started > 450);
}

async function main() {
  for (const scenario of [publish, returned, request, retryAndErrorQueue, delay]) {
    const connection = await amqp.connect(process.argv[2]);
    await scenario(await connection.createConfirmChannel());
    await connection.close();
    console.log(scenario.name);
  }
}

main();
