using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Migration;

/// <summary>The conversion as a leader runs it: on pieces of a file, and with a trial restore in batches.</summary>
public sealed class SnapshotImportTests
{
    private static readonly SnapshotHeader _header = new(100);

    private readonly Findings _findings = new();

    [Fact]
    public void A_snapshot_of_our_first_release_is_unchanged() => AssertUnchanged(Recorded("format-1/state.bin"));

    /// <summary>Such a state has no mark. It fills several batches, which must not need each other's records.</summary>
    [Fact]
    public void A_snapshot_of_ours_that_uses_no_later_format_is_unchanged()
    {
        var store = new TestStore();
        for (int i = 0; i < 30; i++)
        {
            var service = new ServiceRecord { Node = "n", Id = $"web-{i}", Service = "Web", Tags = [new string('t', 100_000)] };
            store.Apply(new RegisterCommand { Node = TestStore.NodeOf("n"), Service = service });
            store.Put($"key-{i}");
        }

        AssertUnchanged(Concatenate(SnapshotWriter.Write(store.Now)));
    }

    [Theory]
    [InlineData("consul-1.8.7/state.bin")]
    [InlineData("consul-1.8.7/mesh.bin")]
    public void A_recorded_snapshot_of_Consul_is_converted_once(string name)
    {
        byte[] once = Convert(Recorded(name));

        Assert.NotEqual(Recorded(name), once);
        Assert.Equal(once, Convert(once));
    }

    /// <summary>The time is Go's binary form of 2100-01-01T00:00:00Z, followed by the minutes east of UTC.</summary>
    [Theory]
    [InlineData(FormatVersion.Release25, "FF2E", -210)]
    [InlineData(FormatVersion.Release25, "FFFF", 0)]
    [InlineData(FormatVersion.Release24, "FF2E", 0)]
    public void An_expiration_time_keeps_its_offset_if_the_target_uses_that_format(FormatVersion target, string zone, int expectedMinutes)
    {
        byte[] time = System.Convert.FromHexString("01" + "0000000F6C184E00" + "00000000" + zone);
        var original = new Fields { ["AccessorID"] = "a", ["SecretID"] = "s", ["ExpirationTime"] = time };
        StateRecord[] converted = [.. SnapshotImport.Convert([StateRecord.Of(CommandType.AclTokenSet, original)], _findings, target)];

        var reader = new SnapshotReader();
        reader.Feed(Concatenate(RecordStream.Join(_header, TrialRestore.InBatches(_header, converted, _findings))));
        StateSnapshot state = reader.Finish();

        Assert.Empty(_findings.Lines);
        Assert.Equal(new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero), state.AclToken("a").Token!.ExpirationTime);
        Assert.Equal(expectedMinutes, state.AclToken("a").Token!.ExpirationOffsetMinutes);
        Assert.Equal(expectedMinutes != 0, state.Knows(FormatVersion.Release25));

        Fields exported = RecordStream.Split(SnapshotWriter.Write(state)).First(record => record.Type == CommandType.AclTokenSet).Decode();
        ExpirationOffset.Export(exported);
        Assert.Equal(expectedMinutes != 0 ? time : [.. time[..^2], 0xff, 0xff], exported["ExpirationTime"]);
        Assert.DoesNotContain("ExpirationOffsetMinutes", exported.Names);
    }

    /// <summary>L7 permissions need the protocol of their destination, so a spelling that an intention adds gets the entries too.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_entries_of_a_destination_without_instances_follow_its_intentions(bool isLegacy)
    {
        var entry = new Fields { ["Kind"] = "service-intentions", ["Name"] = "DB" };
        entry.Append("Sources", new Fields { ["Name"] = "web", ["Action"] = "deny" });
        var legacy = new Fields { ["ID"] = "i", ["SourceName"] = "web", ["DestinationName"] = "DB", ["Action"] = "deny" };
        StateRecord[] records =
        [
            StateRecord.Of(CommandType.ConfigEntry, new Fields { ["Kind"] = "service-defaults", ["Name"] = "DB", ["Protocol"] = "http" }),
            isLegacy ? StateRecord.Of(CommandType.LegacyIntention, legacy) : StateRecord.Of(CommandType.ConfigEntry, entry),
        ];

        byte[] once = Convert(Concatenate(RecordStream.Join(_header, records)));

        var reader = new SnapshotReader();
        reader.Feed(once);
        Assert.Equal("http", reader.Finish().ConfigEntryView().ProtocolOf("db"));
        Assert.Equal(once, Convert(once));
    }

    [Fact]
    public void Each_key_that_is_not_UTF_8_is_a_loss_and_replaces_no_other()
    {
        byte[][] keys = ["a/\uFFFD"u8.ToArray(), [.. "a/"u8, 0xFE], [.. "a/"u8, 0xFF], [.. "a/% "u8, 0xC3]];
        StateRecord[] records =
            [.. keys.Select(static key => StateRecord.Of(CommandType.Kv, new Fields { ["Key"] = key, ["Value"] = key }))];

        var reader = new SnapshotReader();
        reader.Feed(Convert(Concatenate(RecordStream.Join(_header, records))));

        const string Cause = "left out, because its name is not valid UTF-8; copy its value to a key with a valid name";
        string[] names = ["a/%25%20%C3", "a/%FE", "a/%FF"];
        Assert.Equal(names.Select(static name => $"Loss: percent-encoded key \"{name}\": {Cause}"), _findings.Lines);
        Assert.Equal(4, new Inventory(records).Ids.Count());
        var restored = new Inventory(RecordStream.Split(SnapshotWriter.Write(reader.Finish())).Select(static record => record.Copy()));
        Assert.Equal("a/\uFFFD", restored[Assert.Single(restored.Ids, static id => id.Kind == ItemId.Key)].Text("Value"));
    }

    /// <summary>Measuring the record from its start for each piece would take billions of steps.</summary>
    [Fact]
    public void A_record_of_many_values_is_read_from_many_pieces()
    {
        const CommandType Unknown = (CommandType)77;
        StateRecord record = StateRecord.Of(Unknown, new Fields { ["List"] = new object?[1_000_000].ToList() });
        byte[][] pieces = [.. Concatenate(RecordStream.Join(_header, [record])).Chunk(16)];

        var reader = new SnapshotReader();
        foreach (byte[] piece in pieces)
        {
            reader.Feed(piece);
        }

        Assert.Equal(1, reader.Skipped[(byte)Unknown]);
        Assert.Equal(record.Body.Length, RecordStream.Split(pieces.Select(AsMemory)).Single().Body.Length);
    }

    private static byte[] Recorded(string name) => File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "State", "Testdata", name));

    private static ReadOnlyMemory<byte> AsMemory(byte[] bytes) => bytes;

    private static byte[] Concatenate(IEnumerable<ReadOnlyMemory<byte>> pieces) => [.. pieces.SelectMany(piece => piece.ToArray())];

    private void AssertUnchanged(byte[] state)
    {
        byte[] converted = Convert(state);

        Assert.Empty(_findings.Lines);
        Assert.True(converted.AsSpan().SequenceEqual(state), "the conversion changed the snapshot");
    }

    private byte[] Convert(byte[] state)
    {
        SnapshotHeader header = RecordStream.HeaderOf(state);
        IEnumerable<StateRecord> records = RecordStream.Split(state.Chunk(1000).Select(AsMemory));
        Assert.True(SnapshotImport.IsNeededFor(records));
        records = SnapshotImport.Convert(records, _findings);
        return Concatenate(RecordStream.Join(header, TrialRestore.InBatches(header, records, _findings)));
    }
}
