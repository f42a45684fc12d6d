using System.Net.Sockets;
using System.Reflection;
using System.Text;
using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Tests.Writes;

namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>An agent with the routes and the budget of its HTTP port. It takes URLs exactly as they are written.</summary>
internal sealed class ReadAgent : IAsyncDisposable
{
    public const string Token = "11111111-1111-1111-1111-111111111111";

    private const string Settings = $$"""
        encrypt = "AAAAAAAAAAAAAAAAAAAAAA==" disable_keyring_file = true
        gossip_lan { probe_interval = "10s" } limits { http_max_conns_per_client = 1000 } peering { enabled = true }
        acl { enabled = true default_policy = "deny" tokens { agent = "{{Token}}" } }
        """;

    private readonly OurAgent _agent;
    private readonly HttpClient _http;
    private readonly ApiRouter _router;
    private readonly IClusterApi _cluster;
    private readonly AgentAuthorizers _authorizers;
    private readonly ApiSource _source;

    private ReadAgent(OurAgent agent, int lanPort)
    {
        _agent = agent;

        // A redirect and the reason of an agent's health read repeat the path in a header.
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            MaxResponseDrainSize = 0,
            MaxResponseHeadersLength = 4096,
        };
        _http = new HttpClient(handler) { Timeout = Eventually.Timeout, DefaultRequestHeaders = { { "X-Consul-Token", Token } } };
        LanPort = lanPort;
        HttpApiServer server = Field<HttpApiServer>(Field<HttpPort>(Field<AgentParts>(Field<ConsulAgent>(agent))));
        Budget = Field<MemoryBudget>(server);
        _router = Field<ApiRouter>(server);
        _cluster = Field<IClusterApi>(server);
        _authorizers = Field<AgentAuthorizers>(server);
        _source = Field<Func<ApiSource>>(server)();
        Routes = [.. _router.Routes.Where(route => route.Find("GET") is not null).OrderBy(route => route.Path)];
    }

    /// <summary>All routes that can be read, whether the agent or a server handles them.</summary>
    public IReadOnlyList<ApiRoute> Routes { get; }

    public MemoryBudget Budget { get; }

    private int LanPort { get; }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public static Task<ReadAgent> StartServerAsync() => StartAsync($$"""acl { tokens { initial_management = "{{Token}}" } }""");

    public Task<ReadAgent> StartClientAsync() => StartAsync($"""server = false node_name = "c1" retry_join = ["127.0.0.1:{LanPort}"]""");

    /// <returns>The text only of an error. The body of a success is read and dropped, unless it is endless.</returns>
    public async Task<Reply> GetAsync(string target)
    {
        using HttpResponseMessage response = await _http.GetAsync(UriOf(target), HttpCompletionOption.ResponseHeadersRead, Stop);
        if (!response.IsSuccessStatusCode)
        {
            return new Reply((int)response.StatusCode, await response.Content.ReadAsStringAsync(Stop).InTimeAsync());
        }

        if (!ReadTargets.IsEndless(target))
        {
            await response.Content.CopyToAsync(Stream.Null, Stop).InTimeAsync();
        }

        return new Reply((int)response.StatusCode, string.Empty);
    }

    /// <returns>The length that the response announces, which a streamed one does not know.</returns>
    public async Task<long?> GetLengthAsync(string target)
    {
        using HttpResponseMessage response = await _http.GetAsync(UriOf(target), HttpCompletionOption.ResponseHeadersRead, Stop);
        return response.EnsureSuccessStatusCode().Content.Headers.ContentLength;
    }

    /// <returns>The body of the response, which must be a success.</returns>
    public async Task<string> WriteAsync(string path, string body, string method = "PUT")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), UriOf(path)) { Content = new StringContent(body) };
        using HttpResponseMessage response = await _http.SendAsync(request, Stop);
        string text = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(response.IsSuccessStatusCode, $"{method} {path} gets {new Reply((int)response.StatusCode, text)}");
        return text;
    }

    /// <summary>Runs a request as the HTTP port would, but within the caller's asynchronous flow.</summary>
    /// <returns>The length of the response's body.</returns>
    public async Task<long> InvokeAsync(GeneratedRequest generated)
    {
        ApiRequest request = LoneServer.ToRequest(generated with { Token = Token }, _source);
        ApiRoute route = _router.Find(request.Path, out string argument)!;
        request.Argument = argument;
        ApiOperation operation = route.Find(request.Method)!;
        using ApiResponse response = operation.Scope == ApiScope.Agent
            ? await _authorizers.RunAsync(route, operation, request, Stop)
            : await _cluster.InvokeAsync(request, Stop);
        Reply reply = await LoneServer.ToReplyAsync(response);
        Assert.True(reply.Status == 200 || ReadTargets.WithoutData.Contains(route.Path), $"{generated} gets {reply}");
        return reply.Text.Length;
    }

    /// <summary>Sends a request on a connection of its own, and reads nothing.</summary>
    /// <param name="headers">Further header lines, each with its line end.</param>
    public Task<Socket> BeginAsync(string target, string headers = "") =>
        SendAsync($"GET {target} HTTP/1.1\r\nHost: consul\r\nX-Consul-Token: {Token}\r\n{headers}\r\n");

    public async Task<Socket> SendAsync(string text)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        await socket.ConnectAsync(_agent.Http.BaseAddress!.Host, _agent.Http.BaseAddress.Port, Stop);
        await socket.SendAsync(Encoding.ASCII.GetBytes(text), Stop).InTimeAsync();
        return socket;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _agent.DisposeAsync();
    }

    private static async Task<ReadAgent> StartAsync(string settings)
    {
        int[] ports = Ports.Take(4);
        return new ReadAgent(await OurAgent.StartAsync([Settings, settings], Token, ports), ports[3]);
    }

    private static T Field<T>(object owner) => owner.GetType()
        .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
        .Select(field => field.GetValue(owner))
        .OfType<T>()
        .Single();

    private Uri UriOf(string target) => new(
        _agent.Http.BaseAddress!.GetLeftPart(UriPartial.Authority) + target,
        new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
}
