using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace K8sConsul.EndToEnd.Tests.Telemetry;

/// <summary>What a span says of itself, as far as tests ask.</summary>
/// <param name="Text">Everything that was sent with it, for a search.</param>
internal sealed record ReceivedSpan(string Service, string Trace, string Id, string Parent, string Name, string Text);

/// <summary>An OTLP receiver for traces.</summary>
internal sealed class TraceReceiver : IAsyncDisposable
{
    private const int GrpcPrefixBytes = 5;

    private readonly WebApplication _server;
    private readonly ConcurrentQueue<ReceivedSpan> _spans = new();

    private TraceReceiver(IPAddress address, HttpProtocols protocol)
    {
        int port = Ports.Take();
        Endpoint = $"http://{new IPEndPoint(address, port)}";
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, port, listen => listen.Protocols = protocol));
        _server = builder.Build();
        _server.Run(protocol == HttpProtocols.Http2 ? ReceiveGrpcAsync : ReceiveHttpAsync);
    }

    public string Endpoint { get; }

    public IReadOnlyCollection<ReceivedSpan> Spans => _spans;

    /// <param name="protocol">HTTP/2 is for gRPC, and HTTP/1 for protobuf by itself.</param>
    public static async Task<TraceReceiver> StartAsync(IPAddress address, HttpProtocols protocol)
    {
        var receiver = new TraceReceiver(address, protocol);
        await receiver._server.StartAsync();
        return receiver;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task ReceiveHttpAsync(HttpContext call)
    {
        Read(await BodyAsync(call));
        call.Response.ContentType = "application/x-protobuf";
    }

    private async Task ReceiveGrpcAsync(HttpContext call)
    {
        Read((await BodyAsync(call))[GrpcPrefixBytes..]);
        call.Response.ContentType = "application/grpc";
        await call.Response.Body.WriteAsync(new byte[GrpcPrefixBytes]);
        call.Response.AppendTrailer("grpc-status", "0");
    }

    private static async Task<byte[]> BodyAsync(HttpContext call)
    {
        using var body = new MemoryStream();
        await call.Request.Body.CopyToAsync(body);
        return body.ToArray();
    }

    /// <summary>The messages of opentelemetry/proto/collector/trace/v1: each level is a repeated field of the one above.</summary>
    private void Read(byte[] request)
    {
        foreach (byte[] ofResource in Fields(request, 1))
        {
            string service = Fields(Assert.Single(Fields(ofResource, 1)), 1)
                .Where(attribute => Text(attribute, 1) == "service.name").Select(attribute => Text(Fields(attribute, 2).Single(), 1)).Single();
            foreach (byte[] span in Fields(ofResource, 2).SelectMany(scope => Fields(scope, 2)))
            {
                _spans.Enqueue(new ReceivedSpan(service, Hex(span, 1), Hex(span, 2), Hex(span, 4), Text(span, 5), System.Text.Encoding.Latin1.GetString(span)));
            }
        }
    }

    private static string Hex(byte[] message, int field) => string.Concat(Fields(message, field).Select(Convert.ToHexStringLower));

    private static string Text(byte[] message, int field) => string.Concat(Fields(message, field).Select(System.Text.Encoding.UTF8.GetString));

    /// <summary>The fields of this number that have a length: messages, texts and bytes.</summary>
    private static List<byte[]> Fields(byte[] message, int field)
    {
        var found = new List<byte[]>();
        using var input = new CodedInputStream(message);
        while (input.ReadTag() is var tag and > 0)
        {
            if (tag == WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited))
            {
                found.Add(input.ReadBytes().ToByteArray());
            }
            else
            {
                input.SkipLastField();
            }
        }

        return found;
    }
}
