// What programs do with dockerode and Testcontainers. usage: node javascript_clients.js NAME, with DOCKER_HOST.
"use strict";
const assert = require("node:assert/strict");
const fs = require("node:fs");
const os = require("node:os");
const { PassThrough } = require("node:stream");
const { text } = require("node:stream/consumers");
const { finished } = require("node:stream/promises");

const IMAGE = "skein/shell:1";

function context(dockerfile) {
  const folder = fs.mkdtempSync(os.tmpdir() + "/context-");
  fs.writeFileSync(folder + "/Dockerfile", dockerfile);
  fs.writeFileSync(folder + "/note", "from the context\n");
  return folder;
}

// -> [stdout, stderr] of a stream of the Engine API
async function split(docker, stream) {
  const outputs = [new PassThrough(), new PassThrough()];
  docker.modem.demuxStream(stream, ...outputs);
  await finished(stream, { writable: false });
  return Promise.all(outputs.map((output) => text(output.end())));
}

async function dockerode() {
  const docker = new (require("dockerode"))();
  const since = Date.now() / 1000;
  const folder = context(`FROM ${IMAGE}\nCOPY note /note\nRUN echo built >> /note\n`);
  const building = await docker.buildImage({ context: folder, src: ["Dockerfile", "note"] }, { t: "app:1" });
  const steps = await new Promise((resolve, reject) =>
    docker.modem.followProgress(building, (error, lines) => (error ? reject(error) : resolve(lines))));
  assert.equal(steps.find((line) => line.aux).aux.ID, (await docker.getImage("app:1").inspect()).Id);

  const outputs = [new PassThrough(), new PassThrough()];
  const printed = Promise.all(outputs.map(text));
  const [ended, once] = await docker.run("app:1", ["sh", "-c", "cat /note; echo bad >&2; exit 3"], outputs,
    { Tty: false });
  assert.deepEqual([ended.StatusCode, ...(await printed)], [3, "from the context\nbuilt\n", "bad\n"]);
  await once.remove();

  await docker.createVolume({ Name: "data" });
  const container = await docker.createContainer({ Image: IMAGE, name: "db", Cmd: ["sleep", "1000"],
    Labels: { role: "db" }, HostConfig: { Binds: ["data:/data"] } });
  await container.start();
  const listed = await docker.listContainers({ filters: { label: ["role=db"] } });
  assert.deepEqual(listed.map((each) => [each.Names, each.State]), [[["/db"], "running"]]);
  await assert.rejects(container.start(), { statusCode: 304 });
  await assert.rejects(docker.getVolume("data").remove(), { statusCode: 409 });
  await assert.rejects(docker.getContainer("none").inspect(), { statusCode: 404 });

  const exec = await container.exec({ Cmd: ["sh", "-c", "cat - /data/seed; exit 4"], AttachStdin: true,
    AttachStdout: true, AttachStderr: true });
  const session = await exec.start({ hijack: true, stdin: true });
  session.end("typed\n");
  assert.deepEqual(await split(docker, session), ["typed\nfrom the image\n", ""]);
  assert.equal((await exec.inspect()).ExitCode, 4);
  await container.putArchive(await container.getArchive({ path: "/data/seed" }), { path: "/tmp" });
  assert.ok((await container.changes()).some((change) => change.Path === "/tmp/seed"));
  assert.equal((await container.stats({ stream: false })).pids_stats.current, 1);
  await container.kill();
  assert.equal((await container.wait()).StatusCode, 137);
  await container.remove();

  const until = (Date.now() + 1) / 1000; // Date.now() rounds down, and the last event may be of this millisecond
  const events = await docker.getEvents({ since, until,
    filters: { container: ["db"], event: ["create", "start", "die", "destroy"] } });
  const actions = (await text(events)).trim().split("\n").map((line) => JSON.parse(line).Action);
  assert.deepEqual(actions, ["create", "start", "die", "destroy"]);
}

async function testcontainers() {
  const { GenericContainer, Network, Wait } = require("testcontainers");
  const network = await new Network().start();
  const web = await new GenericContainer(IMAGE)
    .withCommand(["sh", "-c", `httpd -h /site; while true; do echo listening; sleep ${process.env.LINE_EVERY}; done`])
    .withCopyContentToContainer([{ content: "page\n", target: "/site/index.html" }])
    .withExposedPorts(80).withNetwork(network).withNetworkAliases("web")
    .withHealthCheck({ test: ["CMD-SHELL", "wget -qO- http://127.0.0.1/"], interval: 200, retries: 100 })
    .withWaitStrategy(Wait.forAll([Wait.forListeningPorts(), Wait.forLogMessage("listening"), Wait.forHttp("/", 80),
      Wait.forHealthCheck()]))
    .start();
  const page = async () => (await fetch(`http://${web.getHost()}:${web.getMappedPort(80)}/`)).text();
  assert.equal(await page(), "page\n");
  await web.restart({ timeout: 0 });
  assert.equal(await page(), "page\n");

  const folder = context(`FROM ${IMAGE}\nARG WHO\nCOPY note /note\nRUN echo $WHO >> /note\nCMD ["sleep", "1000"]\n`);
  const image = await GenericContainer.fromDockerfile(folder).withBuildArgs({ WHO: "ana" }).build();
  const client = await image.withNetwork(network).withTmpFs({ "/scratch": "rw" }).start();
  const done = await client.exec(["sh", "-c", "cat /note; wget -qO- http://web/; exit 5"]);
  assert.deepEqual([done.output, done.exitCode], ["from the context\nana\npage\n", 5]);

  const job = (command) => new GenericContainer(IMAGE).withCommand([command]).withWaitStrategy(Wait.forOneShotStartup());
  await (await job("true").start()).stop();
  await assert.rejects(job("false").start(), /Container failed to start/);
  await Promise.all([client.stop(), web.stop()]);
  await network.stop();
}

({ dockerode, testcontainers })[process.argv[2]]().then(() => console.log("done"));
