"""AWS on loopback, for the tests of provider=aws: moto's EC2 on port 5000, and a metadata service on port 5001.

Unlike moto alone, it checks each signature of an EC2 request with botocore, and it refuses IMDSv1.
Usage: aws-mock.py ADDRESS=TAG... starts one instance for each argument, in order, with that value of the tag "consul".
"""
import json
import secrets
import socket
import sys
import threading

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from moto.ec2.models import ec2_backends
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server
from werkzeug.wrappers import Request, Response

REGION = "eu-west-1"
ACCOUNT = "123456789012"
ROLE = Credentials("ASIAROLE", "role/secret+key", "role/session+token==")
USER = Credentials("AKIAUSER", "user/secret+key")

moto = DomainDispatcherApplication(create_backend_app)
tokens = set()


def is_signed(request):
    """Signs the request again, from its decoded parameters."""
    for credentials in (ROLE, USER):
        copy = AWSRequest(request.method, request.base_url, params=request.args.to_dict())
        copy.context["timestamp"] = request.headers.get("X-Amz-Date", "")
        signer = SigV4Auth(credentials, "ec2", REGION)
        signer._modify_request_before_signing(copy)
        signature = signer.signature(signer.string_to_sign(copy, signer.canonical_request(copy)), copy)
        signer._inject_signature_to_request(copy, signature)
        if all(request.headers.get(name) == value for name, value in copy.headers.items()):
            return True
    return False


@Request.application
def api(request):
    if not is_signed(request):
        error = "<Error><Code>AuthFailure</Code><Message>botocore computes another signature</Message></Error>"
        return Response(f"<Response><Errors>{error}</Errors></Response>", 401)
    return Response.from_app(moto, request.environ)


@Request.application
def metadata(request):
    if (request.method, request.path) == ("PUT", "/latest/api/token"):
        if "X-aws-ec2-metadata-token-ttl-seconds" not in request.headers:
            return Response(status=400)
        token = secrets.token_urlsafe()
        tokens.add(token)
        return Response(token)
    if request.headers.get("X-aws-ec2-metadata-token") not in tokens:
        return Response(status=401)
    role = {"Code": "Success", "AccessKeyId": ROLE.access_key, "SecretAccessKey": ROLE.secret_key, "Token": ROLE.token}
    body = {
        "/latest/dynamic/instance-identity/document": json.dumps({"region": REGION}),
        "/latest/meta-data/iam/security-credentials/": "consul",
        "/latest/meta-data/iam/security-credentials/consul": json.dumps(role),
    }.get(request.path)
    return Response(body, 200 if body else 404)


def main():
    if [name for _, name in socket.if_nameindex() if name.startswith(("eth", "en"))]:
        sys.exit("run this in a network namespace without a route")
    ec2 = ec2_backends[ACCOUNT][REGION]
    image = ec2.describe_images()[0].id
    for argument in sys.argv[1:]:
        address, tag = argument.split("=", 1)
        reservation = ec2.run_instances(image, 1, None, [], private_ip=address, is_instance_type_default=True)
        reservation.instances[0].add_tag("consul", tag)
    servers = [make_server("127.0.0.1", 5000, api), make_server("127.0.0.1", 5001, metadata)]
    threading.Thread(target=servers[1].serve_forever, daemon=True).start()
    print("ready", flush=True)
    servers[0].serve_forever()


main()
