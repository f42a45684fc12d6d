using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Certificates;

/// <summary>The CA of a datacenter's leader, on a log in memory. The token <c>web</c> may write only that service.</summary>
internal sealed class CaDatacenter : IDisposable
{
    private static readonly Authorizer _web =
        Authorizer.Compile([AclRule.One(AclResource.Service, "web", AclAccess.Write)], allowsByDefault: false, accessorId: "web");

    private readonly TimeProvider _time;
    private readonly MetricsRegistry _metrics = MetricsRegistry.Unread();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ApiRouter _router;
    private readonly ApiSource _source;

    /// <param name="followers">The clock of the two other servers; by default the leader's.</param>
    public CaDatacenter(TimeProvider time, CaDatacenter? primary = null, MeshOptions? mesh = null, TimeProvider? followers = null)
    {
        _time = time;
        var address = new IPEndPoint(IPAddress.Loopback, 0);
        var options = new ConsulServerOptions
        {
            NodeName = "n1",
            NodeId = "n1",
            Datacenter = primary is null ? "dc1" : "dc2",
            RpcBind = address,
            RpcAdvertise = address,
            Memory = MemoryBudget.OfProcess(TimeProvider.System),
            Loops = LoopOwner.Standalone(NullLogger.Instance, TimeProvider.System),
            Raft = new RaftHostOptions { Self = new ServerId("n1"), Raft = new RaftOptions() },
            Jobs = Jobs,
            SignsForClients = true,
            Mesh = mesh ?? new MeshOptions { IsEnabled = true },
            Acl = new AclOptions { PrimaryDatacenter = primary is null ? string.Empty : "dc1", ReplicationToken = () => ReplicationToken },
        };
        var formats = new FormatGate(Log.Store, (version, _) => new(ObstacleTo(version)));
        WritePath writes = new TestWritePath(Log.Store, Log) { Formats = formats }.Build();
        Context = new ServerContext(
            options,
            Log.Store,
            Log.NewReader(),
            writes.LogFor(WriteOrigin.Request),
            writes.LogFor(WriteOrigin.Leader),
            formats,
            (primary ?? this).InvokeAsync,
            time,
            TestClocks.Guard(time, [followers ?? time, followers ?? time]),
            NullLoggerFactory.Instance,
            new(_metrics));
        _source = Context.Source;
        Module = new CaModule(Context, (request, _, stop) => InvokeAsync(request, stop), static (_, _) => default, () => Members);
        _router = new ApiRouter(CaModule.Routes(new(Module, options.Routes)));
    }

    public StoreLog Log { get; } = new();

    public JobBoard Jobs { get; } = JobBoard.Unread();

    public ServerContext Context { get; }

    public CaModule Module { get; }

    public CaState State => Module.States.Current;

    public List<Member> Members { get; } = [];

    public bool HasOldServer { get; set; }

    /// <summary>The highest format version that all servers read, unless <see cref="HasOldServer"/>.</summary>
    public FormatVersion ServersRead { get; set; } = FormatVersions.All.Max();

    public string ReplicationToken { get; set; } = string.Empty;

    public void Dispose()
    {
        Module.Dispose();
        _metrics.Dispose();
        _key.Dispose();
    }

    public Task ReconcileAsync() => Module.Manager.ReconcileAsync(CancellationToken.None);

    public async Task<string> LeafAsync(string service = "web", string token = "", byte[]? csr = null) =>
        (await CaRpc.SignLeafAsync(InvokeAsync, _source, service, csr ?? SigningRequest(), token, CancellationToken.None)).CertPem;

    public byte[] SigningRequest(params X509Extension[] extensions)
    {
        var request = new CertificateRequest("CN=ignored", _key, HashAlgorithmName.SHA256);
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        return request.CreateSigningRequest();
    }

    /// <summary>For keys in the state, which sign without waiting.</summary>
    public string AgentCertificate() => AgentCertificateAsync().GetAwaiter().GetResult();

    public Task<string> AgentCertificateAsync(string node = "n2")
    {
        var request = new CertificateSigningRequest(
            node, _source.Datacenter, new PublicKey(_key), SigningRequest(), ["localhost"], [IPAddress.Loopback, IPAddress.IPv6Loopback]);
        return Module.Signers.SignAgentAsync(State, request, CancellationToken.None).AsTask();
    }

    /// <summary>Whether the RPC port admits the certificate, shown without its chain.</summary>
    public bool Admits(string pem) => State.TrustsAgent(CaCertificates.Parse(pem)[0], _source.Datacenter, _time.GetUtcNow());

    /// <summary>Whether a proxy with the present roots, or with <paramref name="known"/> ones, accepts the leaf and its chain.</summary>
    public bool Verifies(string pem, CaState? known = null)
    {
        X509Certificate2Collection chain = CaCertificates.Parse(pem);
        X509Certificate2Collection roots = CaCertificates.Parse((known ?? State).Roots.Select(static root => root.RootCert));
        return CaCertificates.Verify(chain[0], chain, roots, _time.GetUtcNow());
    }

    public Task ConfigureAsync(string config, bool force = false, string provider = "consul") => SendAsync(
        "PUT",
        "configuration",
        $$"""{"Provider":"{{provider}}","Config":{{config}},"ForceWithoutCrossSigning":{{(force ? "true" : "false")}} }""");

    public async Task<string> SendAsync(string method, string path, string body = "", string query = "")
    {
        var request = new ApiRequest
        {
            Method = method,
            Path = "/v1/connect/ca/" + path,
            Query = ApiQuery.Parse(query)!,
            Body = Encoding.UTF8.GetBytes(body),
            Source = _source,
        };
        return Encoding.UTF8.GetString(await CaRpc.SendAsync(InvokeAsync, request, CancellationToken.None));
    }

    /// <summary>The state after a trip through the snapshot format.</summary>
    public StateSnapshot Snapshot()
    {
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(Log.Store.Current))
        {
            reader.Feed(piece.Span);
        }

        return reader.Finish();
    }

    private string? ObstacleTo(FormatVersion version) => HasOldServer || version > ServersRead ? "upgrade all servers first" : null;

    private ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ApiOperation operation = _router.Find(request.Path, out string argument)!.Find(request.Method)!;
        request.Argument = argument;
        request.Authorizer = request.Token == "web" ? _web : Authorizer.Unlimited;
        return operation.RunAsync(request, cancellationToken);
    }
}
