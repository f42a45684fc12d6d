using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests.Support;

/// <summary>Proxies on real sockets, without an agent. The sidecar of <c>web</c> calls <c>db</c>.</summary>
public abstract class MeshTest : IAsyncDisposable
{
    internal const string Http = "{'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'}}";
    internal const string Grpc = "{'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'grpc'}}";
    internal const string DenyWeb = "{'Kind':'service-intentions','Name':'db','Sources':[{'Name':'web','Action':'deny'}]}";

    /// <summary>The longest backoff of a watch, and the interval at which host names and files are read.</summary>
    private static readonly TimeSpan _loopPauseMax = TimeSpan.FromSeconds(10);

    private readonly List<Sidecar> _sidecars = [];
    private readonly List<TestServer> _servers = [];

    /// <param name="outsiderBound">Replaces the bounds on connections and waiting replies, so that a test reaches them.</param>
    protected MeshTest(int outsiderBound = 1024)
    {
        Runtime = new ProxyRuntime(Log, Time)
        {
            OriginalDestination = _ => Dialed,
            Output = Output,
            TlsDirectories = TlsDirectories,
            UnusedConnectionsMax = outsiderBound,
            AdmittedConnectionsMax = outsiderBound,
            WaitingRepliesMax = outsiderBound,
        };
        Web = AddSidecar("web", 0);
        Client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        {
            BaseAddress = new Uri($"http://127.0.0.1:{Web.UpstreamPort}"),
            Timeout = Eventually.Timeout,
        };
    }

    /// <summary>Stands still, so no timeout fires on a busy machine.</summary>
    internal ManualTime Time { get; } = new(DateTimeOffset.UtcNow);

    internal CollectingLogger<MeshTest> Log { get; } = new();

    internal MemoryStream Output { get; } = new();

    internal List<string> TlsDirectories { get; } = [];

    internal ProxyRuntime Runtime { get; }

    internal Sidecar Web { get; }

    internal HttpClient Client { get; }

    /// <summary>What the kernel would report as the original destination.</summary>
    internal IPEndPoint? Dialed { get; set; }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        foreach (IAsyncDisposable part in (IAsyncDisposable[])[.. _sidecars.Select(sidecar => sidecar.Plane), .. _servers, Runtime])
        {
            await part.DisposeAsync().InTimeAsync();
        }

        GC.SuppressFinalize(this);
        TestContext.Current.TestOutputHelper?.WriteLine(
            string.Join('\n', Log.Lines.Where(line => !line.Contains("Listening")).TakeLast(8)));
        Assert.Equal(0, Runtime.Metrics.Bugs.Value);
    }

    internal static string DenyIf(string match) =>
        "{'Kind':'service-intentions','Name':'db','Sources':[{'Name':'web','Permissions':[{'Action':'deny','HTTP':{" + match + "}}]}]}";

    internal static string RouteAll(string destination) =>
        "{'Kind':'service-router','Name':'db','Routes':[{'Destination':{" + destination + "}}]}";

    internal static ConfigEntry[] Entries(params string[] entries) =>
        [.. entries.Select(json => MeshJson.ParseEntry(Encoding.UTF8.GetBytes(json.Replace('\'', '"'))).Normalize())];

    internal static async Task<NetworkStream> ConnectAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Connects like a client that is not our proxy.</summary>
    internal static async Task<SslStream> ConnectTlsAsync(int port, Credentials? credentials, params SslApplicationProtocol[] offers)
    {
        var tls = new SslStream(await ConnectAsync(port));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            ClientCertificateContext = credentials?.Certificate,
            ApplicationProtocols = [.. offers],
            CertificateChainPolicy = TestCa.Shared.Credentials("any").Roots.Policy(DateTimeOffset.UtcNow),
            RemoteCertificateValidationCallback = (_, _, _, errors) => !errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors),
        });
        return tls;
    }

    /// <summary>Sends a request byte for byte. Returns status and body, or "closed".</summary>
    internal static async Task<string> SendRawAsync(Stream stream, string line = "GET /", string headers = "", string host = "db")
    {
        try
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes($"{line} HTTP/1.1\r\nHost: {host}\r\n{headers}\r\n"));
            using var reader = new StreamReader(stream, leaveOpen: true);
            string status = await reader.ReadLineAsync().InTimeAsync() ?? throw new EndOfStreamException();
            char[] body = [];
            while (await reader.ReadLineAsync() is { Length: > 0 } header)
            {
                body = header.Split(": ") is ["Content-Length" or "content-length", var length] ? new char[int.Parse(length)] : body;
            }

            return $"{status[9..12]} {new string(body, 0, body.Length == 0 ? 0 : await reader.ReadBlockAsync(body))}";
        }
        catch (IOException)
        {
            return "closed";
        }
    }

    /// <summary>Uses a new connection.</summary>
    internal static async Task<string> CallAsync(int port, string line = "GET /", string headers = "", string host = "db")
    {
        try
        {
            await using NetworkStream stream = await ConnectAsync(port);
            return await SendRawAsync(stream, line, headers, host);
        }
        catch (SocketException)
        {
            return "closed";
        }
    }

    internal Task<string> CallAsync(string line = "GET /", string headers = "") => CallAsync(Web.UpstreamPort, line, headers);

    internal async Task<string[]> GetManyAsync(int count)
    {
        string[] names = new string[count];
        for (int i = 0; i < count; i++)
        {
            using HttpResponseMessage response = await Client.GetAsync("/");
            names[i] = (await response.Content.ReadAsStringAsync()).Split(' ')[0];
        }

        return names;
    }

    internal Sidecar AddSidecar(string name, int applicationPort)
    {
        _sidecars.Add(new Sidecar(name, applicationPort, Runtime));
        return _sidecars[^1];
    }

    internal async Task<int> StartServerAsync(RequestDelegate handle, bool http2 = false)
    {
        _servers.Add(new TestServer(handle, http2));
        await _servers[^1].StartAsync();
        return _servers[^1].Port;
    }

    internal async Task<Sidecar> AddServiceAsync(RequestDelegate? handle = null, string name = "db", bool http2 = false) =>
        AddSidecar(name, await StartServerAsync(handle ?? TestServer.Echo(name), http2));

    /// <summary>Replaces all config entries. They are JSON with single quotes.</summary>
    internal void Apply(params string[] entries) => _sidecars.ForEach(sidecar => sidecar.Apply(Entries(entries), _sidecars));

    /// <summary>Ends the backoffs between attempts, while the clock stands still.</summary>
    internal async Task<T> SkipPausesAsync<T>(Task<T> task)
    {
        await Time.SkipPausesAsync(TimeSpan.FromMilliseconds(250), () => task.IsCompleted, "the task completes");
        return await task;
    }

    /// <summary>Ends the pauses of the proxy's loops until the condition holds, while the clock stands still.</summary>
    internal Task SkipPausesAsync(Func<bool> condition) => Time.SkipPausesAsync(_loopPauseMax, condition, "the proxy follows");

    /// <inheritdoc cref="SkipPausesAsync(Func{bool})"/>
    internal Task SkipPausesAsync(string what, Func<Task<bool>> ask) => Time.SkipPausesAsync(_loopPauseMax, what, ask);

    /// <summary>
    /// A caller can have its response before the callee's proxy has put the connection back into its pool. That proxy counts the request
    /// afterwards.
    /// </summary>
    internal Task WaitUntilPooledAsync(int requests)
    {
        string sample = $"requests_total{{direction='inbound',source='web',destination='db',code='200',grpc_status=''}} {requests}\n";
        return Eventually.TrueAsync("the callee's proxy counts the request", async () => (await MetricsAsync()).Contains(sample));
    }

    internal async Task<string> MetricsAsync()
    {
        using var text = new MemoryStream();
        await Runtime.Metrics.WriteAsync(text, CancellationToken.None);
        return Encoding.UTF8.GetString(text.ToArray()).Replace('"', '\'');
    }
}
