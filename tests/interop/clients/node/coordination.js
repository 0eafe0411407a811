// Coordination as a program for Node does it, with gRPC and the project's own schemas: two workers
// take turns at a lock and count up under it, two candidates take turns at leading, and a watch is
// told each count once and in order. It goes on until SIGTERM, whichever members stop meanwhile,
// and prints a line for each step. Exit status 1: a law is broken, and the last line says which.
"use strict";

const fs = require("fs");
const path = require("path");
const { setTimeout: pause } = require("timers/promises");
const grpc = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

const PREFIX = "clients/node/";
const COUNTER = Buffer.from(PREFIX + "counter");
const LEASE_S = 20;
const RENEWAL_MS = 3000;
const RETRY_MS = 50;
const CALL_MS = 30000; // waiting for others included
const LAST_EVENTS_MS = 30000;

let stopping = false;

function say(text) {
  fs.writeSync(1, text + "\n");
}

function broken(what) {
  say("BROKEN: " + what);
  process.exit(1);
}

// A place for one at a time.
class Alone {
  constructor(where) {
    this.where = where;
    this.taken = false;
  }

  async run(during) {
    if (this.taken) broken("two at a time " + this.where);
    this.taken = true;
    await during();
    this.taken = false;
  }
}

// With a folder of ca.crt, tls.crt and tls.key: over TLS, and each side shows a certificate.
function credentials(folder) {
  if (folder === undefined) return grpc.credentials.createInsecure();
  const read = (name) => fs.readFileSync(path.join(folder, name));
  return grpc.credentials.createSsl(read("ca.crt"), read("tls.key"), read("tls.crt"));
}

class Cluster {
  constructor(endpoints, folder) {
    const files = ["etcd/rpc.proto", "etcd/lock.proto", "etcd/election.proto"];
    const includeDirs = [path.join(process.env.ASPEN_SOURCE, "proto")];
    const schemas = grpc.loadPackageDefinition(
      loadSync(files, { includeDirs, keepCase: true, longs: String, enums: String, defaults: true }));
    // Node.js refuses an IP address as the server's name.
    const options = { "grpc.ssl_target_name_override": "aspen.test" };
    // One connection, to a member that answers.
    const connect = (Client) => new Client("ipv4:" + endpoints, credentials(folder), options);
    this.kv = connect(schemas.etcdserverpb.KV);
    this.watch = connect(schemas.etcdserverpb.Watch);
    this.lease = connect(schemas.etcdserverpb.Lease);
    this.lock = connect(schemas.v3lockpb.Lock);
    this.election = connect(schemas.v3electionpb.Election);
  }
}

// The answer, however many members it takes. All that is done here may be done twice.
async function again(client, method, request) {
  const metadata = new grpc.Metadata({ waitForReady: true });
  for (;;) {
    try {
      return await new Promise((resolve, reject) => {
        client[method](request, metadata, { deadline: Date.now() + CALL_MS }, (error, answer) =>
          error ? reject(error) : resolve(answer));
      });
    } catch (error) {
      say(`again: ${method}: ${error.message}`);
      await pause(RETRY_MS);
    }
  }
}

function keep(cluster, lease) {
  const stream = cluster.lease.LeaseKeepAlive();
  const renewal = setInterval(() => stream.write({ ID: lease }), RENEWAL_MS);
  stream.write({ ID: lease });
  stream.on("data", (answer) => {
    if (answer.TTL === "0") broken("a lease ended although it was kept");
  });
  stream.on("error", () => {
    clearInterval(renewal);
    setTimeout(keep, RETRY_MS, cluster, lease);
  });
}

async function keptLease(cluster) {
  const lease = (await again(cluster.lease, "LeaseGrant", { TTL: LEASE_S })).ID;
  keep(cluster, lease);
  return lease;
}

// The value, and the revision that wrote it; zeros if there is none.
async function readCounter(cluster) {
  const found = (await again(cluster.kv, "Range", { key: COUNTER })).kvs;
  return found.length === 0
    ? { value: 0, revision: 0 }
    : { value: Number(found[0].value), revision: found[0].mod_revision };
}

// Adds one, if the lock is still held and nobody else has counted since.
async function countUp(cluster, lockKey) {
  const { value, revision } = await readCounter(cluster);
  const next = String(value + 1);
  const done = await again(cluster.kv, "Txn", {
    compare: [
      { key: lockKey, target: "CREATE", result: "GREATER", create_revision: 0 },
      { key: COUNTER, target: "MOD", result: "EQUAL", mod_revision: revision },
    ],
    success: [{ request_put: { key: COUNTER, value: Buffer.from(next) } }],
    failure: [{ request_range: { key: COUNTER } }],
  });
  // An earlier try may have counted although its answer was lost.
  if (!done.succeeded && String(done.responses[0].response_range.kvs[0].value) !== next) {
    broken("the lock was lost, or somebody else counted: " + JSON.stringify(done));
  }
}

async function lockAndCount(cluster, place) {
  const request = { name: Buffer.from(PREFIX + "lock"), lease: await keptLease(cluster) };
  while (!stopping) {
    const { key } = await again(cluster.lock, "Lock", request);
    await place.run(() => countUp(cluster, key));
    say("lock");
    await again(cluster.lock, "Unlock", { key });
  }
}

// Each round has a key of its own, so that a try that comes late changes nothing.
async function signIn(cluster, name, lease, round) {
  const key = Buffer.from(`${PREFIX}leaders/${name}/${round}`);
  await again(cluster.kv, "Put", { key, value: Buffer.from(name), lease });
  const [found] = (await again(cluster.kv, "Range", { key })).kvs;
  if (found === undefined || String(found.value) !== name || found.lease !== lease) {
    broken(`${name} signed in, and there is ${JSON.stringify(found)}`);
  }
}

async function lead(cluster, name, place) {
  const election = { name: Buffer.from(PREFIX + "election") };
  const lease = await keptLease(cluster);
  const request = { ...election, lease, value: Buffer.from(name) };
  for (let round = 0; !stopping; ++round) {
    const mine = await again(cluster.election, "Campaign", request);
    await place.run(async () => {
      const leader = String((await again(cluster.election, "Leader", election)).kv.value);
      if (leader !== name) broken(`${name} was elected, and ${leader} leads`);
      await signIn(cluster, name, lease, round);
    });
    say("lead");
    await again(cluster.election, "Resign", { leader: mine.leader });
  }
}

// Expects 1, 2, 3 and so on. It goes on behind the last revision when its member stops.
class Watch {
  constructor(cluster) {
    this.cluster = cluster;
    this.seen = 0;
    this.nextRevision = 1;
    this.open();
  }

  open() {
    const stream = this.cluster.watch.Watch();
    stream.write({ create_request: { key: COUNTER, start_revision: this.nextRevision } });
    stream.on("data", (answer) => this.take(answer));
    stream.on("error", (error) => {
      say("again: the watch: " + error.message);
      setTimeout(() => this.open(), RETRY_MS);
    });
  }

  take(answer) {
    if (answer.canceled) broken("the watch ended: " + JSON.stringify(answer));
    for (const { kv } of answer.events) {
      if (Number(kv.value) !== this.seen + 1) {
        broken(`the watch was told ${kv.value}, not ${this.seen + 1}`);
      }
      ++this.seen;
      this.nextRevision = Number(kv.mod_revision) + 1;
      say("watch");
    }
  }
}

async function main() {
  const cluster = new Cluster(process.argv[2], process.argv[3]);
  process.on("SIGTERM", () => { stopping = true; });
  const watch = new Watch(cluster);
  const holders = new Alone("hold the lock");
  const leaders = new Alone("lead");
  await Promise.all([
    lockAndCount(cluster, holders), lockAndCount(cluster, holders),
    lead(cluster, "a", leaders), lead(cluster, "b", leaders),
  ]);
  const { value: counted } = await readCounter(cluster);
  for (const by = Date.now() + LAST_EVENTS_MS; watch.seen !== counted;) {
    if (Date.now() > by) broken(`the watch was told ${watch.seen} of ${counted} counts`);
    await pause(RETRY_MS);
  }
  say("counted " + counted);
  process.exit(0); // its streams go on
}

main().catch((error) => broken(error.stack));
