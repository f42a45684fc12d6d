using System.Text;
using Grpc.Core;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.RpcServer;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Snapshots;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.ConfigEntries;

/// <summary>What happens when a later release adds to config entries. The scenarios run in the <see cref="NextFormatBuild"/>.</summary>
public sealed class NextFormatTests
{
    private const string Narrowed = """{"Name":"web","Action":"allow","SourceCIDR":"10.0.0.0/8"}""";
    private const string Plain = """{"Name":"api","Action":"allow"}""";

    [Fact]
    public Task A_leader_refuses_a_new_field_of_an_intention_while_one_server_is_older() => NextFormatBuild.RunAsync(UpgradeAsync);

    [Theory]
    [InlineData(Narrowed, "", "api")]
    [InlineData("""{"Name":"web","Action":"allow","Owner":"me"}""", "", "api web")]
    [InlineData("""{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"Methods":["QUERY"]}}]}""", "", "api")]
    [InlineData("""{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"Methods":["GET"]}}],"Owner":"me"}""", "", "api web")]
    [InlineData("""{"Name":"web","Action":"allow"},{"Name":"web","Action":"deny","SourceCIDR":"::/0"}""", "", "api")]
    [InlineData("""{"Name":"web","Action":"allow"}""", ""","RequireAudit":true""", "")]
    public Task An_older_reader_gets_a_deny_only_for_sources_with_a_new_restriction(string sources, string rest, string allowed) =>
        NextFormatBuild.RunAsync(ReadAsync, sources, rest, allowed);

    [Fact]
    public Task Other_new_fields_are_left_out_with_one_warning() => NextFormatBuild.RunAsync(OmitAsync);

    [Fact]
    public Task A_new_protocol_is_left_out_of_the_proxy_defaults() => NextFormatBuild.RunAsync(OmitProtocolAsync);

    [Fact]
    public void An_entry_of_a_newer_kind_is_left_out_unless_it_has_intentions()
    {
        Assert.Null(EntryDowngrade.Of(new ServiceDefaultsEntry { Name = "db" }, FormatVersion.Initial).Entry);

        var intentions = (ServiceIntentionsEntry)EntryDowngrade.Of(Intentions(Plain).Entry, FormatVersion.Initial).Entry!;
        Assert.Equal("* => db (deny)", Assert.Single(intentions.ToIntentions()).ToString());
    }

    [Fact]
    public Task A_secondary_replicates_what_its_oldest_server_can_read() => NextFormatBuild.RunAsync(ReplicateAsync);

    [Fact]
    public async Task This_release_refuses_the_log_entries_and_snapshots_of_the_next()
    {
        List<byte[]> written = [];
        await NextFormatBuild.RunAsync(WriteAsync, written);
        var log = new StoreLog();

        Assert.StartsWith(
            "the log entry has format version 100, ",
            Assert.Throws<MsgPackFormatException>(() => StateCommand.Decode(written[0])).Message);
        ApiRefusedException refusal = await Assert.ThrowsAsync<ApiRefusedException>(() =>
            RestoreGate.RequireReadersAsync(new FormatGate(log.Store, (_, _) => default), new MemoryStream(written[1]), default));
        Assert.StartsWith("failed to restore snapshot: the snapshot has format version 100, ", refusal.Message);

        // Release 2.0 knows no versions, and reads the first key of the header as text.
        Assert.Throws<MsgPackFormatException>(() =>
        {
            var header = new MsgPackReader(written[1]);
            header.ReadMapHeader();
            header.ReadTextBytes();
        });
    }

    [Theory]
    [InlineData(new uint[0], FormatVersion.Initial)]
    [InlineData(new uint[] { 0, 7, 200, 201, 202, 203 }, FormatVersion.TemplatedPolicies)]
    [InlineData(new uint[] { 0, 7, 200, 201, 202, 203, 204, 205 }, FormatVersion.ServiceMesh)]
    public void The_version_of_a_released_server_follows_from_its_commands(uint[] commands, FormatVersion version) =>
        Assert.Equal(version, EntryReaders.VersionOf(new StatsReply { Commands = { commands } }));

    /// <summary>Two servers of the test build. The follower's address first leads to a port that responds as release 2.0 does.</summary>
    private static async Task UpgradeAsync()
    {
        List<TestServer> cluster = await TestServer.ClusterAsync(2);
        await using TestServer leader = await TestServer.LeaderAsync(cluster);
        await using TestServer follower = cluster.Single(server => server != leader);
        await using RpcHost released = await FakePeers.StartAsync(new ReleasedServer());
        string address = released.EndPoint.ToString();
        var readers = new EntryReaders(leader.Raft, leader.Id, leader.Pool, (_, _) => address);
        var formats = new FormatGate(leader.Store, readers.FindObstacleAsync);
        var writer = new ConfigEntryWriter(leader.Store, TestWritePath.Behind(formats, leader.Store, leader.Raft));

        Assert.True(await writer.WriteAsync(Intentions(Plain), cas: null, default));
        ApiRefusedException refusal = await Assert.ThrowsAsync<ApiRefusedException>(() =>
            writer.WriteAsync(Intentions(Narrowed), cas: null, default));
        Assert.Equal(
            $"records of format version 100 cannot be stored yet: server {address} is of an older release; upgrade all servers first",
            refusal.Message);
        Assert.DoesNotContain("SourceCIDR", Stored(leader.Store));
        Assert.False(leader.Store.Current.Knows(FormatVersions.Current));

        address = follower.Address;
        Assert.True(await writer.WriteAsync(Intentions(Narrowed), cas: null, default));
        await Eventually.TrueAsync(() => Stored(follower.Store).Contains("10.0.0.0/8"), "the follower has the field");
        Assert.True(follower.Store.Current.Knows(FormatVersions.Current));
    }

    /// <summary>The default is to allow, so that only a deny can keep a source out.</summary>
    private static Task ReadAsync(string sources, string rest, string allowed)
    {
        var log = new StoreLog();
        log.Apply(new ConfigEntryCommand([Intentions($"{sources},{Plain}", rest)]));
        var topic = new ProxyInputTopic(new MeshOptions(), TimeProvider.System, NullLogger.Instance);

        ConfigEntry older = Assert.Single(Inputs(topic, log, "service=db", ProxyInput.Intentions).Entries);

        var set = new IntentionSet("db", ((ServiceIntentionsEntry)older).ToIntentions(), defaultAllow: true);
        string[] callers = ["api", "web"];
        Assert.Equal(allowed, string.Join(' ', callers.Where(c => set.For(c) is { HasPermissions: true } or { Connection.Allowed: true })));
        Assert.Equal(FormatVersions.Unstated, older.RequiredVersion());
        Assert.Same(
            log.Store.Current.ServiceIntentions("db"),
            Assert.Single(Inputs(topic, log, "service=db&format-version=100", ProxyInput.Intentions).Entries));
        return Task.CompletedTask;
    }

    private static Task OmitAsync()
    {
        var log = new StoreLog();
        var logger = new CollectingLogger<ProxyInputTopic>();
        var topic = new ProxyInputTopic(new MeshOptions(), TimeProvider.System, logger);
        foreach (int seconds in (int[])[1, 2])
        {
            string json = $$"""{"Kind":"service-defaults","Name":"db","Protocol":"http","WarmupSeconds":{{seconds}}}""";
            log.Apply(new ConfigEntryCommand([Change(json)]));

            ProxyInput settings = Inputs(topic, log, "service=db", ProxyInput.Settings);

            Assert.True(new ServiceDefaultsEntry { Name = "db", Protocol = "http" }.HasSameContent(Assert.Single(settings.Entries)));
            Assert.True(settings.IsSame(Inputs(topic, log, "service=db", ProxyInput.Settings)));
        }

        Assert.Contains("kind=service-defaults field=WarmupSeconds", Assert.Single(logger.Lines));
        return Task.CompletedTask;
    }

    private static Task OmitProtocolAsync()
    {
        const string Json = """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http3","bind_port":1}}""";

        var downgrade = EntryDowngrade.Of(Change(Json).Entry, FormatVersions.Unstated);

        Assert.Equal(["bind_port"], Assert.IsType<ProxyDefaultsEntry>(downgrade.Entry).Config.Keys);
        Assert.Equal(["Config.protocol"], downgrade.Omitted);
        return Task.CompletedTask;
    }

    private static async Task ReplicateAsync()
    {
        var primary = new StoreLog();
        var secondary = new StoreLog();
        var logger = new CollectingLogger<ConfigEntryReplicaEndpoint>();
        var endpoint = new ConfigEntryReplicaEndpoint(primary.NewReader(), logger);
        Authorizer token = Authorizer.Unlimited;
        FormatVersion oldest = FormatVersions.Unstated;
        var formats = new FormatGate(secondary.Store, (version, _) => new(version > oldest ? "an older server" : null));
        var replicator = new ConfigEntryReplicator(
            (query, stop) => endpoint.ReadAsync(
                new ApiRequest { Method = "GET", Path = "/", Query = query, Source = new("n", "dc2", ""), Authorizer = token },
                stop),
            secondary.Store,
            TestWritePath.Behind(formats, secondary.Store, secondary),
            formats,
            new ManualTime(),
            NullLogger.Instance);
        primary.Apply(new ConfigEntryCommand([Intentions($"{Narrowed},{Plain}")]));

        await replicator.CopyAsync(default);
        ServiceIntentionsEntry copy = secondary.Store.Current.ServiceIntentions("db")!;
        Assert.Equal(["web deny", "api allow"], copy.Sources.Select(s => $"{s.Name} {s.Action}"));
        Assert.Contains("field=Sources.SourceCIDR first_destination=db sources=web", Assert.Single(logger.Lines));

        oldest = FormatVersions.Current;
        await replicator.CopyAsync(default);
        Assert.True(primary.Store.Current.ServiceIntentions("db")!.HasSameContent(secondary.Store.Current.ServiceIntentions("db")));
    }

    /// <summary>The intention has an ID, so without its new field a snapshot would have it in the form of Consul 1.8.</summary>
    private static Task WriteAsync(List<byte[]> written)
    {
        var log = new StoreLog();
        var command = new ConfigEntryCommand([Intentions(Narrowed.Replace("}", ""","LegacyID":"1"}"""))]);
        log.Apply(command);
        written.Add(command.Encode());
        written.Add([.. SnapshotWriter.Write(log.Store.Current).SelectMany(static piece => piece.ToArray())]);

        var reader = new SnapshotReader();
        reader.Feed(written[1]);
        Assert.True(command.Changes[0].Entry.HasSameContent(reader.Finish().ServiceIntentions("db")));
        return Task.CompletedTask;
    }

    private static ProxyInput Inputs(ProxyInputTopic topic, StoreLog log, string query, string kind) =>
        topic.Read(log.Store.Current, ProxyQuery.Parse(ApiQuery.Parse(query)!), watches: null).Inputs.Single(input => input.Kind == kind);

    private static ConfigEntryChange Intentions(string sources, string rest = "") =>
        Change($$"""{"Kind":"service-intentions","Name":"db","Sources":[{{sources}}]{{rest}}}""");

    private static ConfigEntryChange Change(string json) => new(MeshJson.ParseEntry(Encoding.UTF8.GetBytes(json)).Normalize());

    private static string Stored(StateStore store) => Encoding.UTF8.GetString(MeshJson.Serialize(store.Current.ServiceIntentions("db")));

    private sealed class ReleasedServer : Internal.InternalBase
    {
        public override Task<StatsReply> Stats(StatsRequest request, ServerCallContext context) =>
            Task.FromResult(new StatsReply { Commands = { Enum.GetValues<CommandType>().Select(static type => (uint)type) } });
    }
}
