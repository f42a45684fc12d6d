using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Snapshots;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Writes;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.ConfigEntries;

/// <summary>The ways by which entries reach the log: a client's write, replication and a restore.</summary>
public sealed class ConfigEntryWriteTests
{
    private static readonly ConfigEntryChange _http = Change("""{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
    private static readonly ConfigEntryChange _splitter = Change("""{"Kind":"service-splitter","Name":"web","Splits":[{"Weight":100}]}""");
    private static readonly ConfigEntryChange _exports = Change("""{"Kind":"exported-services","Services":[{"Name":"web"}]}""");

    private readonly StoreLog _log = new();
    private readonly StoreLog _other = new();

    private FormatGate OldServer => new(_log.Store, (_, _) => new("an old server"));

    private ICommandLog WithOldServer => TestWritePath.Behind(OldServer, _log.Store, _log);

    private IEnumerable<string> Kinds => _log.Store.Current.ConfigEntries("").Entries.Select(entry => entry.Kind);

    [Fact]
    public async Task A_write_is_validated_again_if_another_one_commits_first()
    {
        var writer = new ConfigEntryWriter(_log.Store, _log);
        await writer.WriteAsync(_http, cas: null, default);
        _log.Before = _ => _log.Apply(new ConfigEntryCommand([_http with { IsDeletion = true }]));

        var refusal = await Assert.ThrowsAsync<ApiRefusedException>(() => writer.WriteAsync(_splitter, cas: null, default));

        Assert.Contains("uses a protocol \"tcp\"", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Kinds);
    }

    [Fact]
    public async Task A_write_that_looked_unchanged_on_a_stale_state_is_not_lost()
    {
        var writer = new ConfigEntryWriter(_log.Store, _log);
        await writer.WriteAsync(_http, cas: null, default);
        _log.Before = _ => _log.Apply(new ConfigEntryCommand([_http with { IsDeletion = true }]));

        Assert.True(await writer.WriteAsync(_http, cas: null, default));

        Assert.Equal(["service-defaults"], Kinds);
    }

    [Fact]
    public async Task Beside_an_old_server_only_exports_are_written()
    {
        _log.Apply(new ExportedServicesCommand(new ExportedServicesEntry(), CheckIndex: null));
        var writer = new ConfigEntryWriter(_log.Store, WithOldServer);

        await Assert.ThrowsAsync<ApiRefusedException>(() => writer.WriteAsync(_http, cas: null, default));
        Assert.True(await writer.WriteAsync(_http with { IsDeletion = true }, cas: null, default));
        Assert.False(await writer.WriteAsync(_exports, cas: 0, default));
        Assert.True(await writer.WriteAsync(_exports, cas: null, default));
        Assert.True(await writer.WriteAsync(_exports with { IsDeletion = true }, cas: null, default));

        Assert.All(_log.Applied, command => Assert.IsType<ExportedServicesCommand>(command));
        Assert.Empty(Kinds);
    }

    [Fact]
    public async Task Beside_an_old_server_only_a_snapshot_without_the_mesh_is_restored()
    {
        var formats = new FormatGate(_log.Store, (_, _) => new("old or down"));
        _other.Apply(new ExportedServicesCommand(new ExportedServicesEntry(), CheckIndex: null));
        await CheckAsync();

        _other.Apply(new RegisterCommand { Node = new() { Node = "n", Locality = new() { Zone = "a" } } });
        await CheckAsync();

        _other.Apply(new ConfigEntryCommand([_http]));
        Assert.StartsWith("service mesh records cannot", (await Assert.ThrowsAsync<ApiRefusedException>(CheckAsync)).Message);

        Task CheckAsync() => RestoreGate.RequireReadersAsync(
            formats, new MemoryStream([.. SnapshotWriter.Write(_other.Store.Current).SelectMany(piece => piece.ToArray())]), default);
    }

    [Fact]
    public void A_restore_warns_of_entries_that_could_not_be_written()
    {
        _log.Apply(new ConfigEntryCommand([_http, Change("""{"Kind":"jwt-provider","Name":"sso"}""")]));

        Assert.Contains("jwt-provider entry \"sso\"", Assert.Single(MeshRestore.Warnings(_log.Store.Current)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replication_copies_all_pages_deletes_the_rest_and_leaves_exports_alone()
    {
        string large = new('x', ConfigEntryReplicaEndpoint.PageBytes / 2);
        _other.Apply(new ConfigEntryCommand(
            [.. "aBcDe".Select(name => new ConfigEntryChange(new ServiceDefaultsEntry { Name = name.ToString(), ExternalSni = large }))]));
        _log.Apply(new ConfigEntryCommand([_exports, _http, _splitter]));

        await ReplicateAsync(Authorizer.Unlimited);
        int commands = _log.Applied.Count;
        await ReplicateAsync(Authorizer.Unlimited);

        Assert.Equal(["default", "B", "D", "a", "c", "e"], _log.Store.Current.ConfigEntries("").Entries.Select(entry => entry.Name));
        Assert.Equal(commands, _log.Applied.Count);
    }

    [Fact]
    public async Task Replication_with_a_token_that_cannot_read_every_entry_deletes_nothing()
    {
        _other.Apply(new ConfigEntryCommand([_http]));
        _log.Apply(new ConfigEntryCommand([_http]));

        await Assert.ThrowsAsync<ApiRefusedException>(() => ReplicateAsync(new Authorizer([], allowsByDefault: false, "t")));

        Assert.Equal(["service-defaults"], Kinds);
    }

    [Fact]
    public async Task Replication_from_a_primary_of_an_older_release_deletes_nothing()
    {
        _log.Apply(new ConfigEntryCommand([_http]));
        var replicator = new ConfigEntryReplicator(
            (_, _) => new(ApiResponse.EmptyWithStatus(404)), _log.Store, WithOldServer, OldServer, new ManualTime(), NullLogger.Instance);

        await Assert.ThrowsAsync<ApiRefusedException>(() => replicator.CopyAsync(default));

        Assert.Equal(["service-defaults"], Kinds);
    }

    private static ConfigEntryChange Change(string json) => new(MeshJson.ParseEntry(Encoding.UTF8.GetBytes(json)).Normalize());

    private Task<ulong> ReplicateAsync(Authorizer token) => new ConfigEntryReplicator(
        (query, stop) => new ConfigEntryReplicaEndpoint(_other.NewReader(), NullLogger.Instance).ReadAsync(
            new ApiRequest { Method = "GET", Path = "/", Query = query, Source = new("n2", "dc2", ""), Authorizer = token }, stop),
        _log.Store,
        WithOldServer,
        OldServer,
        new ManualTime(),
        NullLogger.Instance).CopyAsync(default);
}
