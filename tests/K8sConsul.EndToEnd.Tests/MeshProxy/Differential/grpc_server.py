"""A gRPC server that echoes what it receives. The method's name says how it ends. Usage: grpc_server.py PORT"""
import concurrent.futures
import sys

import grpc


class Echo(grpc.GenericRpcHandler):
    def service(self, details):
        return grpc.stream_stream_rpc_method_handler(lambda requests, context: self.respond(details.method, requests, context))

    @staticmethod
    def respond(method, requests, context):
        metadata = [(key, value) for key, value in context.invocation_metadata() if key.startswith("t-")]
        context.set_trailing_metadata(metadata)
        if method == "/t/early":
            context.abort(grpc.StatusCode.UNAUTHENTICATED, "who are you?")
        yield repr(metadata).encode()
        yield from requests
        if method == "/t/fail":
            context.abort(grpc.StatusCode.NOT_FOUND, "none")


server = grpc.server(concurrent.futures.ThreadPoolExecutor(16), handlers=[Echo()])
server.add_insecure_port("127.0.0.1:" + sys.argv[1])
server.start()
server.wait_for_termination()
