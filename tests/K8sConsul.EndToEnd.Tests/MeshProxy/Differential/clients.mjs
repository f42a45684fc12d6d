// Seeded requests, and clients that send them and describe what came back.
import http2 from "node:http2";
import net from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { digest, endToEnd } from "./servers.mjs";

export function randomOf(seed) {
    const next = (count) => {
        seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
        return Math.floor((seed / 2 ** 32) * count);
    };
    return { next, pick: (values) => values[next(values.length)] };
}

const bodyOf = (random) => Buffer.alloc(random.pick([0, 1, 700, 16_384, 70_000, 600_000]), `${random.next(1e9)}`);

export function http1Request(random, actions) {
    const action = random.pick(actions);
    const method = random.pick(/abandon|early|cut/.test(action) ? ["POST", "PUT"] : ["GET", "HEAD", "POST", "PUT", "DELETE", "PATCH"]);
    const forms = ["t-a: 1", "T-A: 2", "t-empty:", "T-Spaces:  a  b ", "Cookie: a=1", "cookie: b=2", "t-latin: \xe9", "t_under: 1",
        `T-Long: ${"x".repeat(3000)}`, "Accept-Encoding: gzip", "Range: bytes=5-99", "Proxy-Authorization: none"];
    const headers = [...new Set(Array.from({ length: random.next(7) }, () => random.pick(forms)))];
    const hasBody = method !== "GET" && method !== "HEAD";
    const isChunked = hasBody && action !== "file" && random.next(2) === 0;
    return {
        action, method, headers, isChunked,
        body: hasBody ? bodyOf(random) : null,
        query: random.pick(["", "?a=%2F&b", "?"]),
        trailer: isChunked && random.next(2) === 0 ? "T-Sum: 1\r\n" : "",
        expects: hasBody && action !== "abandon" && random.next(5) === 0,
        stalls: random.next(6) === 0,
    };
}

export async function sendHttp1(port, id, request) {
    const { action, method, body } = request;
    const isAbandoned = action === "abandon";
    const framing = request.isChunked ? "Transfer-Encoding: chunked" : body && `Content-Length: ${body.length + (isAbandoned ? 1 : 0)}`;
    const lines = [`${method} /${action}/${id}${request.query} HTTP/1.1`, "Host: app", ...request.headers, framing,
        request.expects && body.length > 0 && "Expect: 100-continue"];
    const socket = net.connect(port, "127.0.0.1").setNoDelay().setEncoding("latin1").on("error", () => {});
    let input = "";
    const response = new Promise((resolve) => {
        socket.on("close", () => resolve(parse(input, method)));
        socket.on("data", (text) => {
            input += text;
            const parsed = parse(input, method);
            if (parsed.complete || (isAbandoned && input.includes("send more"))) {
                resolve(parsed);
            }
        });
    });
    socket.write(lines.filter(Boolean).join("\r\n") + "\r\n\r\n", "latin1");
    for (const part of [body?.subarray(0, 300), body?.subarray(300)].filter((part) => part?.length > 0)) {
        await pause(request.stalls ? 30 : 0);
        socket.write(
            request.isChunked ? Buffer.concat([Buffer.from(`${part.length.toString(16)};x\r\n`), part, Buffer.from("\r\n")]) : part);
    }
    if (request.isChunked && !isAbandoned) {
        socket.write(`0\r\n${request.trailer}\r\n`);
    }
    const result = await response;
    socket.resetAndDestroy();
    return result;
}

function parse(input, method) {
    const heads = [];
    let at = 0;
    let head;
    do {
        const end = input.indexOf("\r\n\r\n", at);
        if (end < 0) {
            return { heads, complete: false };
        }
        head = input.slice(at, end);
        at = end + 4;
        const [status, ...lines] = head.split("\r\n");
        heads.push([status, ...endToEnd(lines.flatMap((line) => line.split(/: ?(.*)/s, 2)))]);
    } while (head.startsWith("HTTP/1.1 1"));

    if (method === "HEAD" || /^HTTP\/1.1 [23]04/.test(head)) {
        return { heads, complete: true };
    }
    const length = /\r\ncontent-length: (\d+)/i.exec(head)?.[1];
    if (length) {
        const complete = input.length - at >= length;
        return { heads, complete, body: complete && digest(input.slice(at)) };
    }
    let body = "";
    for (let size; (size = parseInt(input.slice(at, at + 8), 16)) > 0; at += size + 2) {
        at = input.indexOf("\r\n", at) + 2 || input.length;
        body += input.slice(at, at + size);
    }
    const trailers = input.slice(at);
    return { heads, complete: trailers.endsWith("\r\n\r\n"), body: digest(body), trailers };
}

export function http2Request(random, actions, isGrpc) {
    const message = () => {
        const body = bodyOf(random);
        const prefix = Buffer.alloc(5);
        prefix.writeUInt32BE(body.length, 1);
        return Buffer.concat([prefix, body]);
    };
    const forms = [{ "t-a": "1" }, { "t-twice": ["a", "b"] }, { "t-key-bin": ["AAE", "/w"] }, { "t-long": "x".repeat(1500) }];
    const headers = Object.assign({}, ...Array.from({ length: random.next(4) }, () => random.pick(forms)));
    const method = isGrpc ? "POST" : random.pick(["GET", "HEAD", "POST"]);
    return {
        action: random.pick(actions), method, isGrpc, headers,
        messages: method === "POST" ? Array.from({ length: isGrpc ? 1 + random.next(3) : 0 }, message) : [],
        stalls: random.next(6) === 0,
    };
}

export async function sendHttp2(port, id, request) {
    const session = http2.connect(`http://127.0.0.1:${port}`).on("error", () => {});
    const grpc = request.isGrpc ? { "content-type": "application/grpc", te: "trailers", "t-id": id } : {};
    const path = request.isGrpc ? `/t/${request.action}` : `/${request.action}/${id}`;
    const stream = session.request({ ":method": request.method, ":path": path, ":authority": "app", ...grpc, ...request.headers });
    const result = {};
    const parts = [];
    const done = new Promise((resolve) => {
        stream.on("response", (headers, flags, raw) => (result.head = [headers[":status"], ...endToEnd(raw)]));
        stream.on("trailers", (headers, flags, raw) => (result.trailers = endToEnd(raw)));
        stream.on("data", (part) => parts.push(part)).on("end", resolve).on("error", resolve).on("close", resolve);
        if (request.action === "abandon") {
            stream.on("response", resolve);
        }
    });
    for (const message of request.messages) {
        await pause(request.stalls ? 30 : 0);
        stream.writable && stream.write(message);
    }
    if (request.action !== "abandon") {
        stream.end();
    }
    await done;
    Object.assign(result, request.action === "abandon" ? {} : { body: digest(Buffer.concat(parts)), reset: stream.rstCode ?? 0 });
    session.destroy(undefined, http2.constants.NGHTTP2_CANCEL);
    return result;
}
