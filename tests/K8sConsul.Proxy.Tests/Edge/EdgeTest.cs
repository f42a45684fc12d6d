using System.Net;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Tests.ApiGateway;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Proxy.Tests.Edge;

/// <summary>A gateway of either kind, in front of an application that responds with the headers that the request's path names.</summary>
public abstract class EdgeTest : GatewayTest
{
    internal const string Api = ServiceKinds.ApiGateway;
    internal const string Ingress = ServiceKinds.IngressGateway;

    /// <summary>The address of a load balancer.</summary>
    internal const string Balancer = "127.0.0.1";

    /// <summary>The address of a client that is not trusted.</summary>
    internal const string Stranger = "127.0.0.7";

    internal const string Who = "GET /x-forwarded-for/x-forwarded-proto/x-forwarded-port/x-real-ip";

    /// <summary>Separates the values by spaces, and has a hyphen for a header that is missing.</summary>
    internal static Task ShowHeadersAsync(HttpContext context)
    {
        IEnumerable<string> values = context.Request.Path.Value![1..].Split('/')
            .Select(name => context.Request.Headers.TryGetValue(name, out var value) ? value.ToString() : "-");
        string text = string.Join(' ', values);
        context.Response.ContentLength = text.Length;
        return context.Response.WriteAsync(text, context.RequestAborted);
    }

    /// <summary>Responds with the names of the request's trailers.</summary>
    internal static async Task ShowTrailersAsync(HttpContext context)
    {
        await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
        string names = string.Join(' ', context.Features.GetRequiredFeature<IHttpRequestTrailersFeature>().Trailers.Keys);
        context.Response.ContentLength = names.Length;
        await context.Response.WriteAsync(names, context.RequestAborted);
    }

    internal static async Task<NetworkStream> ConnectFromAsync(string address, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <param name="entries">For an ingress gateway.</param>
    internal async Task StartAsync(string kind, GatewayForwarding? forwarding, params string[] entries)
    {
        if (kind == Api)
        {
            await AddBackendAsync("db", ShowHeadersAsync);
            Forwarding = forwarding;
            Serve(Models.Rule("db"));
            return;
        }

        Support.Sidecar db = await AddServiceAsync(ShowHeadersAsync);
        ConfigEntry[] all = Entries([Http, .. entries]);
        var listener = new IngressListener { Port = Port, Protocol = "http", Services = [new() { Name = "db", Hosts = ["*"] }] };
        Web.Kind = Ingress;
        db.Apply(all, []);
        Web.Apply([.. all, new IngressGatewayEntry { Name = "web", Listeners = [listener], Forwarding = forwarding }], [db]);
    }

    internal async Task<string> CallFromAsync(string address, string line, string headers = "", string host = "shop.test")
    {
        await using NetworkStream stream = await ConnectFromAsync(address, Port);
        return await SendRawAsync(stream, line, headers, host);
    }
}
