using System.Buffers;
using System.Text;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Codec;

public sealed class ConfigEntrySnapshotTests
{
    private static readonly byte[] _real = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "State", "Testdata/consul-1.8.7/mesh.bin"));

    private readonly StateStore _store = new();

    [Fact]
    public void Intentions_of_Consul_1_8_keep_their_IDs_and_their_decisions()
    {
        var reader = new SnapshotReader();
        reader.Feed(_real);
        StateSnapshot state = reader.Finish();

        Intention web = state.IntentionById("32b03a38-14e2-b24b-20f8-4ade6b793e2b").Intention!;
        Assert.Equal(("web => db (allow)", "orders", "shop"), (web.ToString(), web.Description, web.Meta["team"]));
        Assert.NotNull(web.CreatedAt);
        Assert.Equal((true, false, false), (Allows(state, "web", "db"), Allows(state, "api", "db"), Allows(state, "web", "x")));
        Assert.Equal(2, reader.Skipped[(byte)CommandType.LegacyIntention]);
    }

    [Fact]
    public void Imported_entries_keep_their_protocol_and_survive_our_own_snapshot()
    {
        StateSnapshot state = Read(_real);

        Assert.True(state.KnowsMesh);
        Assert.Equal(("tcp", "http"), (state.ConfigEntryView().ProtocolOf("db"), state.ConfigEntryView().ProtocolOf("api")));
        Assert.Equal(9, state.ConfigEntries("").Entries.Count(entry => entry.Validate() is null));
        Assert.Equal(Json(state), Json(Read(Write(state))));
    }

    [Fact]
    public void Our_own_snapshot_keeps_inherited_protocols_and_intentions_with_and_without_IDs()
    {
        Store("""{"Kind":"proxy-defaults","Config":{"protocol":"grpc"}}""");
        Store("""{"Kind":"service-defaults","Name":"db"}""");
        Store("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"a","Action":"deny","LegacyID":"1"},{"Name":"b"}]}""");
        Store("""{"Kind":"service-intentions","Name":"DB","Sources":[{"Name":"z","LegacyID":"2"},{"Name":"y","LegacyID":"3"}]}""");

        StateSnapshot restored = Read(Write(_store.Current));

        Assert.Equal("grpc", restored.ConfigEntryView().ProtocolOf("db"));
        Assert.Equal(Json(_store.Current), Json(restored));
    }

    [Fact]
    public void Exports_keep_their_old_record_until_the_first_mesh_record()
    {
        Apply(new ExportedServicesCommand(new ExportedServicesEntry { Services = [new() { Name = "web" }] }, CheckIndex: 0));
        byte[] before = Write(_store.Current);
        Assert.Equal([CommandType.ExportedServices, CommandType.Index], TypesIn(before));
        Assert.False(Read(before).KnowsMesh);

        Apply(new ConfigEntryCommand([]));
        byte[] after = Write(_store.Current);
        Assert.Equal([CommandType.ConfigEntry, CommandType.Index], TypesIn(after));
        Assert.Equal(Json(Read(before)), Json(Read(after)));
        Assert.Equal(1UL, Read(after).ExportedServices().Index);
    }

    [Theory]
    [InlineData("""{"Kind":"service-defaults","Name":"db","EnvoyExtensions":[{"Name":"builtin/ext-authz"}]}""", false, true)]
    [InlineData("""{"Kind":"service-defaults","Name":"db","EnvoyExtensions":[{"Name":"builtin/otel-access-logging"}]}""", true, true)]
    [InlineData("""{"Kind":"proxy-defaults","EnvoyExtensions":[{"Name":"builtin/lua"}]}""", false, false)]
    [InlineData("""{"Kind":"proxy-defaults","Config":{"envoy_public_listener_json":"{}"}}""", false, false)]
    [InlineData(
        """{"Kind":"service-intentions","Name":"db","JWT":{"Providers":[{"Name":"p"}]},"Sources":[{"Name":"web","Action":"allow"}]}""",
        false,
        true)]
    public void An_imported_security_setting_that_is_not_enforced_denies(string entry, bool reachesDb, bool reachesOthers)
    {
        var record = new ArrayBufferWriter<byte>();
        MeshPack.WriteEntry(new MsgPackWriter(record), Parse(entry));

        StateSnapshot state = Read([.. Write(_store.Current), (byte)CommandType.ConfigEntry, .. record.WrittenSpan]);

        Assert.Equal((reachesDb, reachesOthers), (Allows(state, "web", "db"), Allows(state, "web", "other")));
    }

    [Fact]
    public void An_import_drops_namespaces_as_release_2_0_does_and_our_own_snapshot_keeps_them()
    {
        const string Resolver = """{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"b","Namespace":"default"}}""";
        var record = new ArrayBufferWriter<byte>();
        MeshPack.WriteEntry(new MsgPackWriter(record), Parse(Resolver));

        StateSnapshot imported = Read([.. Write(_store.Current), (byte)CommandType.ConfigEntry, .. record.WrittenSpan]);
        Store(Resolver);

        Assert.Equal(FormatVersion.ServiceMesh, imported.RequiredVersion());
        Assert.Contains("\"Namespace\":\"default\"", Json(Read(Write(_store.Current))), StringComparison.Ordinal);
    }

    [Fact]
    [Searched]
    public void A_damaged_snapshot_is_read_or_refused_as_malformed()
    {
        var random = new Random(FreshSeed.Or(28));
        for (int i = 0; i < 150; i++)
        {
            byte[] damaged = [.. _real];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            Exception? failure = Record.Exception(() => Write(Read(damaged)));
            Assert.True(failure is null or MsgPackFormatException, failure?.ToString());
        }
    }

    private static bool Allows(StateSnapshot state, string source, string destination) =>
        new IntentionSet(destination, state.IntentionsTo(destination).Intentions, true).For(source).Connection.Allowed;

    private static ConfigEntry Parse(string json) => MeshJson.ParseEntry(Encoding.UTF8.GetBytes(json)).Normalize();

    private static string Json(StateSnapshot state) => Encoding.UTF8.GetString(MeshJson.Serialize(state.ConfigEntries("").Entries));

    private static byte[] Write(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(piece => piece.ToArray())];

    private static StateSnapshot Read(byte[] snapshot)
    {
        var reader = new SnapshotReader();
        reader.Feed(snapshot);
        return reader.Finish();
    }

    private static CommandType[] TypesIn(byte[] snapshot)
    {
        var types = new List<CommandType>();
        var reader = new MsgPackReader(snapshot);
        for (reader.Skip(); !reader.AtEnd; reader.Skip())
        {
            types.Add((CommandType)reader.Remaining[0]);
            reader = new MsgPackReader(reader.Remaining[1..]);
        }

        return [.. types.Distinct()];
    }

    private void Store(string json) => Apply(new ConfigEntryCommand([new(Parse(json))]));

    private void Apply(StateCommand command)
    {
        Assert.True(_store.Apply(_store.Current.AppliedIndex + 1, StateCommand.Decode(command.Encode())).Succeeded);
        _store.Publish();
    }
}
