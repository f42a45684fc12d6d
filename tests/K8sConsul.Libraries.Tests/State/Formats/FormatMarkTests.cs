using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Formats;

/// <summary>How the log and snapshots show which format versions they use.</summary>
public sealed class FormatMarkTests
{
    private static readonly NodeRecord Node = new() { Node = "n" };
    private static readonly FormatVersion Newer = FormatVersions.Current + 1;

    private static readonly Dictionary<string, StateCommand> Commands = new()
    {
        ["node"] = new RegisterCommand { Node = Node },
        ["query"] = new PreparedQueryCommand(PreparedQueryOperation.Delete, PreparedQueryRecord.Empty),
        ["templated rule"] = new AclSetCommand(new BindingRuleRecord { Id = "b", BindType = BindingRuleRecord.TemplatedPolicyType }),
        ["policy rule"] = new AclSetCommand(new BindingRuleRecord { Id = "b", BindType = BindingRuleRecord.PolicyType }),
        ["get-or-empty"] = new TxnCommand([new TxnKvOperation(KvVerb.Get, new KvRecord { Key = "k" }) { OrEmpty = true }]),
        ["proxy mode"] = new RegisterCommand
        {
            Node = Node,
            Service = ServiceRecord.Empty with { Node = "n", Id = "p", Service = "p", Proxy = new() { Mode = "direct" } },
        },
        ["config entry"] = new ConfigEntryCommand([new(new ServiceDefaultsEntry { Name = "web" })]),
        ["serial"] = new CaSerialCommand(1),
    };

    [Theory]
    [InlineData("node", FormatVersion.Initial, "")]
    [InlineData("query", FormatVersion.PreparedQueries, "")]
    [InlineData("templated rule", FormatVersion.TemplatedPolicies, "")]
    [InlineData("policy rule", FormatVersion.Version2Fields, "version-2-fields")]
    [InlineData("get-or-empty", FormatVersion.Version2Fields, "version-2-fields")]
    [InlineData("proxy mode", FormatVersion.ServiceMesh, "mesh-records version-2-fields")]
    [InlineData("config entry", FormatVersion.ServiceMesh, "mesh-records")]
    [InlineData("serial", FormatVersion.ServiceMesh, "mesh-records")]
    public void A_released_command_leaves_the_marks_that_its_release_leaves(string name, FormatVersion version, string marks)
    {
        StateCommand command = Commands[name];
        var store = new StateStore();
        store.Apply(1, command);
        store.Publish();

        IEnumerable<string> rows = store.Current.Tables.All(Schema.Indexes).Select(static row => row.Name);
        Assert.Equal(version, command.RequiredVersion());
        Assert.Equal((byte)command.Type, command.Encode()[0]);
        Assert.Equal(marks, string.Join(' ', rows.Where(static row => row is "mesh-records" || row.Contains("version"))));
    }

    [Fact]
    public void A_log_entry_of_a_newer_format_is_refused()
    {
        byte[] entry = [StateCommand.VersionPrefix, (byte)Newer, .. Commands["node"].Encode()];

        Assert.StartsWith(
            $"the log entry has format version {(int)Newer}, ",
            Assert.Throws<MsgPackFormatException>(() => StateCommand.Decode(entry)).Message);
        Assert.False(Enum.IsDefined((CommandType)StateCommand.VersionPrefix));
    }

    [Fact]
    public void A_snapshot_of_a_newer_format_is_refused()
    {
        MsgPackFormatException refusal = Assert.Throws<MsgPackFormatException>(static () =>
            Read(static tables => tables.Set(Schema.Indexes, new IndexRecord(IndexNames.Of(Newer), 1))));

        Assert.StartsWith($"the snapshot has format version {(int)Newer}, ", refusal.Message);
    }

    [Fact]
    public void A_snapshot_without_marks_requires_the_version_of_its_records()
    {
        StateSnapshot state = Read(static tables => tables.Set(Schema.Nodes, Node with { Locality = new() { Zone = "a" } })).Finish();

        Assert.False(state.Knows(FormatVersion.Version2Fields));
        Assert.Equal(FormatVersion.Version2Fields, state.RequiredVersion());
    }

    private static SnapshotReader Read(Action<TableEdits> fill)
    {
        var tables = new Transactions.StateTransaction(Tables.CreateEmpty());
        fill(tables);
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(new StateSnapshot(tables.Commit(), 1, new StateSnapshot.Epoch(0))))
        {
            reader.Feed(piece.Span);
        }

        return reader;
    }
}
