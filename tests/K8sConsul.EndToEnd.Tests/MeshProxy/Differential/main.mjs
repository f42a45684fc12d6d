// Sends seeded requests to real servers, directly and through two proxies. It exits with 1 if the ends saw anything differently.
// Usage: node main.mjs compare|load PYTHON NGINX AGENT CALLER CALLEE [SEED]
// The last three are consul programs. "load" only checks that no ordinary request fails, for proxies of different releases.
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import os from "node:os";
import path from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { http1Request, http2Request, randomOf, sendHttp1, sendHttp2 } from "./clients.mjs";
import { grpcServer, httpServer, nginxConfig } from "./servers.mjs";

const [mode, python, nginx, agent, caller, callee, seed = "1"] = process.argv.slice(2);
const requestsPerServer = 150;
const folder = fs.mkdtempSync(path.join(os.tmpdir(), "differential-"));
const children = [];
const reports = new Map();
const report = (id, seen) => reports.set(id, seen);
process.on("SIGTERM", () => process.exit(1)).on("exit", () => {
    children.forEach((child) => child.kill("SIGKILL"));
    fs.rmSync(folder, { recursive: true, force: true });
});

const http1 = (...actions) => ({ protocol: "http", send: sendHttp1, make: (random) => http1Request(random, actions) });
const http2 = (protocol, ...actions) =>
    ({ protocol, send: sendHttp2, make: (random) => http2Request(random, actions, protocol === "grpc") });
const unusual = (...actions) => (mode === "compare" ? actions : []);
const services = {
    "node": { ...http1("echo", "sized", "empty", "stall", ...unusual("hints", "early", "cut", "abandon")), reports: true },
    "node-grpc": { ...http2("grpc", "echo", "fail", ...unusual("early", "reset", "abandon")), reports: true },
    "python-grpc": http2("grpc", "echo", "fail", ...unusual("early")),
    "nginx": http1("file", "gzip", "empty", "text"),
    "nginx-http2": http2("http2", "file", "empty", "text"),
};

async function freePorts(count) {
    const servers = Array.from({ length: count }, () => net.createServer().listen(0, "127.0.0.1"));
    await Promise.all(servers.map((server) => once(server, "listening")));
    const ports = servers.map((server) => server.address().port);
    await Promise.all(servers.map((server) => once(server.close(), "close")));
    return ports;
}

async function until(what, condition) {
    for (const deadline = Date.now() + 120_000; !(await condition()); await pause(5)) {
        if (Date.now() > deadline) {
            throw new Error(`timed out before ${what}`);
        }
    }
}

function listening(port) {
    return until(`port ${port} was open`, async () => {
        const socket = net.connect(port, "127.0.0.1");
        const isOpen = await once(socket, "connect").then(() => true, () => false);
        socket.destroy();
        return isOpen || pause(200, false);
    });
}

const start = (program, ...args) => children.push(spawn(program, args, { stdio: ["ignore", "ignore", "inherit"] }));

async function startServers() {
    httpServer(report).listen(services["node"].port, "127.0.0.1");
    grpcServer(report).listen(services["node-grpc"].port, "127.0.0.1");
    start(python, fileURLToPath(new URL("grpc_server.py", import.meta.url)), services["python-grpc"].port);
    fs.writeFileSync(`${folder}/file.txt`, "some text\n".repeat(30_000));
    // Only the callee's proxy sees nginx close a connection. That of 2.0 then fails a few requests, whichever proxy calls it.
    const requestsPerConnection = callee === agent ? 20 : 1_000_000;
    const config = nginxConfig(folder, services["nginx"].port, services["nginx-http2"].port, requestsPerConnection);
    fs.writeFileSync(`${folder}/nginx.conf`, config);
    start(nginx, "-e", "/dev/null", "-c", `${folder}/nginx.conf`);
    await Promise.all(Object.values(services).map((service) => listening(service.port)));
}

async function startMesh([api, rpc, lan, webSidecar]) {
    start(agent, "agent", "-dev", `-hcl=ports { http = ${api} server = ${rpc} serf_lan = ${lan} serf_wan = -1 dns = -1 grpc = -1 }`);
    const put = (route, body) => until(`the agent took ${route}`, () =>
        fetch(`http://127.0.0.1:${api}/v1/${route}`, { method: "PUT", body: JSON.stringify(body) })
            .then((response) => response.ok, () => false).then((ok) => ok || pause(200, false)));
    const register = (name, port, sidecar, upstreams) => put("agent/service/register", { Name: name, Port: port, Connect: {
        SidecarService: { Address: "127.0.0.1", Port: sidecar, Check: { TTL: "1h", Status: "passing" },
            Proxy: { Upstreams: upstreams } } } });
    for (const [name, service] of Object.entries(services)) {
        await put("config", { Kind: "service-defaults", Name: name, Protocol: service.protocol });
        await register(name, service.port, service.sidecar, []);
    }
    await register("web", 1, webSidecar,
        Object.entries(services).map(([name, s]) => ({ DestinationName: name, LocalBindPort: s.upstream })));
    const proxy = ["connect", "proxy", `-http-addr=127.0.0.1:${api}`, "-log-level=err"];
    start(callee, ...proxy, ...Object.keys(services).map((name) => `-sidecar-for=${name}`));
    start(caller, ...proxy, "-sidecar-for=web");
    await Promise.all(Object.values(services).flatMap((service) => [listening(service.sidecar), listening(service.upstream)]));
    await until("the catalog had all sidecars", async () =>
        (await (await fetch(`http://127.0.0.1:${api}/v1/catalog/services`)).json())["web-sidecar-proxy"] ?? pause(200, false));
}

async function observe(service, port, id, request) {
    reports.delete(id);
    const client = await Promise.race([service.send(port, id, request), pause(60_000, "no end", { ref: false })]);
    if (client === "no end") {
        throw new Error(`the request ${id} did not end`);
    }
    if (mode === "load") {
        const status = client.heads?.at(-1)?.[0].slice(0, 12) ?? client.head?.[0];
        const grpcStatus = [...client.head ?? [], ...client.trailers ?? []].find((line) => /^grpc-status/.test(line));
        return JSON.stringify([status, grpcStatus, client.reset, client.complete, client.body]);
    }
    if (service.reports) {
        await until(`the server saw ${id}: ${JSON.stringify(client)}`, () => reports.has(id));
    }
    return JSON.stringify({ client, server: reports.get(id) });
}

/** A release before 2.1 joins repeated headers, and does not forward trailers or early responses. */
function plain(request) {
    const isHttp1 = Array.isArray(request.headers);
    return { ...request, headers: isHttp1 ? [] : {}, trailer: "", expects: false, body: request.body?.subarray(0, 70_000) ?? null };
}

async function compare(name, service) {
    const random = randomOf(Number(seed));
    const queue = Array.from({ length: requestsPerServer }, (_, i) => [`${name}-${i}`, service.make(random)]);
    let differences = 0;
    await Promise.all(Array.from({ length: 4 }, async () => {
        while (queue.length > 0) {
            const [id, made] = queue.pop();
            const request = mode === "load" ? plain(made) : made;
            const direct = await observe(service, service.port, id, request);
            const proxied = await observe(service, service.upstream, id, request);
            if (direct !== proxied && ++differences <= 3) {
                const shorten = (text) => text.replace(/x{20,}/g, "xx");
                console.log(`${id} (${request.method} ${request.action}) differs:`);
                console.log(`  direct  ${shorten(direct)}\n  proxied ${shorten(proxied)}`);
            }
        }
    }));
    console.log(`${name}: ${differences} of ${requestsPerServer} requests differ`);
    return differences;
}

const ports = await freePorts(3 * Object.keys(services).length + 4);
for (const service of Object.values(services)) {
    [service.port, service.sidecar, service.upstream] = ports.splice(0, 3);
}
await Promise.all([startServers(), startMesh(ports)]);
const counts = await Promise.all(Object.entries(services).map(([name, service]) => compare(name, service)));
process.exit(counts.some((count) => count > 0) ? 1 : 0);
