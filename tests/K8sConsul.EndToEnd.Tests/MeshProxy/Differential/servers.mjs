// The Node servers and the configuration of nginx. Each server reports in its response what it has received.
import { createHash } from "node:crypto";
import http from "node:http";
import http2 from "node:http2";

export const digest = (bytes) => `${bytes.length}:${createHash("sha1").update(bytes).digest("hex")}`;

/** The header lines that are meant to arrive: not those of one connection, nor the caller's identity, nor the time. */
export function endToEnd(raw) {
    const lines = [];
    for (let i = 0; i < raw.length; i += 2) {
        if (!/^(connection|keep-alive|transfer-encoding|te|date|x-forwarded-client-cert|:.*)$/i.test(raw[i])) {
            lines.push(`${raw[i]}: ${raw[i + 1]}`);
        }
    }
    return lines;
}

/** @param {(id: string, seen: object) => void} report Takes what the server saw of a request, also of one without a response. */
export function httpServer(report) {
    return http.createServer({ keepAliveTimeout: 60_000 }, (request, response) => {
        const [, action, id] = request.url.split(/[/?]/);
        const parts = [];
        const seen = { method: request.method, url: request.url, headers: endToEnd(request.rawHeaders) };
        request.on("data", (part) => parts.push(part));
        request.on("error", () => {});
        if (action === "abandon") {
            request.socket.on("close", () => report(id, { ...seen, complete: request.complete }));
            response.writeHead(200).write("send more");
        } else if (action === "early") {
            report(id, seen);
            response.writeHead(401, "Who Are You", { "Content-Length": 2 }).end("no");
        } else {
            request.on("end", () => {
                const body = Buffer.concat(parts);
                report(id, { ...seen, body: digest(body), trailers: request.rawTrailers });
                respond(action, body, request, response);
            });
        }
    });
}

function respond(action, body, request, response) {
    const headers = ["X-b", "1", "Set-Cookie", "a=1", "x-B", "2", "Set-Cookie", "b=2"];
    if (action === "hints") {
        response.writeEarlyHints({ link: "</a>; rel=preload" });
    }
    if (action === "empty") {
        response.writeHead(204, headers).end();
    } else if (action === "sized") {
        response.writeHead(299, "Quite Fine", [...headers, "Content-Length", body.length]).end(body);
    } else if (action === "cut") {
        response.writeHead(200, headers).write("the start", () => request.socket.end());
    } else {
        response.writeHead(200, headers).write(body);
        response.addTrailers({ "X-Sum": digest(body) });
        setTimeout(() => response.end("the end"), action === "stall" ? 40 : 0);
    }
}

export function grpcServer(report) {
    return http2.createServer().on("stream", (stream, headers, flags, raw) => {
        const [, , action] = headers[":path"].split("/");
        const head = { ":status": 200, "content-type": "application/grpc" };
        const parts = [];
        const seen = { path: headers[":path"], headers: endToEnd(raw) };
        stream.on("error", () => {});
        if (action === "early" || action === "reset") {
            report(headers["t-id"], seen);
            if (action === "early") {
                stream.respond({ ...head, "grpc-status": 16 }, { endStream: true });
            } else {
                stream.close(http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
            }
            return;
        }
        stream.on("close", () => report(headers["t-id"], action === "abandon"
            ? { ...seen, reset: stream.rstCode }
            : { ...seen, body: digest(Buffer.concat(parts)) }));
        stream.respond({ ...head, "t-twice": ["a", "b"] }, { waitForTrailers: true });
        stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": action === "fail" ? 5 : 0, "t-bin": ["AAE", "/w"] }));
        stream.on("data", (part) => parts.push(part)).pipe(stream);
    });
}

export const nginxConfig = (folder, port, http2Port, requestsPerConnection) => `
    daemon off;
    master_process off;
    pid ${folder}/nginx.pid;
    events {}
    http {
        access_log off;
        ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${folder}/${kind};`).join(" ")}
        keepalive_requests ${requestsPerConnection};
        server {
            listen 127.0.0.1:${port};
            listen 127.0.0.1:${http2Port} http2;
            client_max_body_size 200k;
            add_header X-Seen "$request_method $request_uri [$http_t_a] [$http_cookie]" always;
            location /file/ { root ${folder}; try_files /file.txt =404; }
            location /gzip/ { root ${folder}; try_files /file.txt =404; gzip on; gzip_types *; }
            location /empty/ { return 204; }
            location / { return 200 "hello"; }
        }
    }`;
