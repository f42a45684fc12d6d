using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.KvHistory;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Limits;

/// <summary>A rehearsal finds what release 2.3 could not read again, and this release reads whatever that one has written.</summary>
public sealed class ReadableRecordTests
{
    private readonly TestStore _store = new();

    [Theory]
    [InlineData(60, false, null)]
    [InlineData(61, false, "limit is 64")]
    [InlineData(62, false, "limit is 64")]
    [InlineData(62, true, null)]
    [InlineData(63, true, "limit of 62 levels")]
    public void Settings_may_nest_as_deep_as_a_restore_of_this_state_allows(int levels, bool hasVersionMark, string? problem)
    {
        if (hasVersionMark)
        {
            _store.Rule("app/");
        }

        string? unreadable = _store.Rehearse(LargeCommands.Proxy(levels)).Unreadable;

        Assert.Equal(problem is null, unreadable is null);
        Assert.Contains(problem ?? string.Empty, unreadable ?? string.Empty, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(62, true)]
    [InlineData(63, false)]
    [InlineData(64, false)]
    public void Without_a_state_only_what_no_server_stores_is_refused(int levels, bool isAccepted) =>
        Assert.Equal(isAccepted, WriteLimits.Check(LargeCommands.Proxy(levels)) is null);

    [Fact]
    public void The_limit_of_an_entry_is_that_of_Raft()
    {
        var node = TestStore.NodeOf("n", address: new string('x', Raft.RaftLimits.EntryBytesMax));
        string? problem = WriteLimits.Check(new RegisterCommand { Node = node });
        Assert.EndsWith($"max size: {Raft.RaftLimits.EntryBytesMax} bytes", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_deepest_settings_of_release_2_3_are_applied_and_restored()
    {
        RegisterCommand command = LargeCommands.Proxy(levels: 63);
        Assert.Throws<MsgPackFormatException>(() => StateCommand.Decode(command.Encode(), ReadBounds.Release23));

        _store.Apply(command);
        byte[] snapshot = HistoryStore.Save(_store.Now);
        IEnumerable<StateRecord> converted = SnapshotImport.Convert(RecordStream.Split([snapshot]), new Findings());
        byte[] restored = [.. RecordStream.Join(RecordStream.HeaderOf(snapshot), converted).SelectMany(static piece => piece.ToArray())];

        Assert.Equal(command.Service!.Proxy!.ConfigJson, HistoryStore.Load(restored).Service("n", "proxy")!.Proxy!.ConfigJson);
    }

    [Fact]
    public void A_stored_record_beyond_the_limits_does_not_block_a_command_that_rewrites_it()
    {
        _store.Apply(LargeCommands.Proxy(levels: 63));

        // The first record of the mesh gives each proxy its virtual address.
        Assert.Null(_store.Rehearse(new ConfigEntryCommand([])).Unreadable);
        Assert.Equal(_store.Apply(new ConfigEntryCommand([])), _store.Now.Service("n", "proxy")!.ModifyIndex);
    }

    [Theory]
    [InlineData(65_536, true)]
    [InlineData(65_537, false)]
    public void A_session_may_name_as_many_checks_as_release_2_3_reads(int count, bool isReadable)
    {
        string[] checks = [.. Enumerable.Range(0, count).Select(static number => $"c{number}")];
        var command = new SessionCommand(Destroy: false, new() { Id = LargeCommands.SessionId(1), Node = "n", NodeChecks = checks });

        Assert.Equal(isReadable ? null : "65537 elements exceed the limit of 65536", _store.Rehearse(command).Unreadable);
        Assert.Equal("Missing node registration", _store.Run(command).Refused);
    }

    [Theory]
    [InlineData("a\0b", "web", "web", "up")]
    [InlineData("n", "a\0b", "web", "up")]
    [InlineData("n", "web", "a\0b", "up")]
    [InlineData("n", "web", "web", "a\0b")]
    public void A_new_name_with_NUL_is_reported_and_a_stored_one_can_still_change(string node, string id, string name, string check)
    {
        Assert.Equal(@"the name ""a\x00b"" must not contain a NUL character", _store.Rehearse(Register(CheckStatus.Passing)).AmbiguousName);

        _store.Apply(Register(CheckStatus.Passing));
        Assert.Null(_store.Rehearse(Register(CheckStatus.Critical)).AmbiguousName);
        Assert.Null(_store.Rehearse(new DeregisterCommand(node, string.Empty, string.Empty)).AmbiguousName);

        RegisterCommand Register(string status) => new()
        {
            Node = TestStore.NodeOf(node),
            Service = new ServiceRecord { Node = node, Id = id, Service = name },
            Checks = [new CheckRecord { Node = node, CheckId = check, ServiceId = id, Status = status, Output = "text\0with NUL" }],
        };
    }
}
