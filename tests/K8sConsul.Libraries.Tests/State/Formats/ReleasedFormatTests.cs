using System.Buffers;
using System.Reflection;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Joining;
using K8sConsul.State.Records;

namespace K8sConsul.State.Tests.Formats;

/// <summary>Compares everything that can be stored with the committed list of what releases store.</summary>
public sealed class ReleasedFormatTests
{
    private const string ListPath = "tests/K8sConsul.Libraries.Tests/State/Formats/released.txt";

    /// <summary>Set when making a release. It adds the new version to the list, and cannot hide a difference in a released one.</summary>
    private const string ReleaseSwitch = "K8SCONSUL_RELEASE_FORMAT";

    private static readonly FormatInventory Inventory = new();

    private static readonly Type[] RecordsOfNoCommand =
        [typeof(IndexRecord), typeof(TombstoneRecord), typeof(KvVersionRecord), typeof(KvHold), typeof(KvDeadlineRecord), typeof(EnrolmentRecord)];

    [Fact]
    public void What_no_release_stores_has_a_newer_version_and_what_one_stores_is_unchanged()
    {
        Dictionary<string, FormatVersion> released = File.ReadLines(Checkout.File(ListPath))
            .Select(static line => line.Split(' ', 2))
            .ToDictionary(static words => words[1], static words => (FormatVersion)int.Parse(words[0]));

        string[] problems = [.. Compare(released, ItemsUpTo(released.Values.Max()))];

        Assert.True(problems.Length == 0, $"The stored format differs from {ListPath}:\n{string.Join('\n', problems)}");
        if (Environment.GetEnvironmentVariable(ReleaseSwitch) == "1")
        {
            File.WriteAllLines(Checkout.File(ListPath), ItemsUpTo(FormatVersions.Current).Select(static i => $"{(int)i.Value} {i.Key}"));
        }
    }

    [Theory]
    [InlineData("field A.New", FormatVersion.Initial, "field A.New is new")]
    [InlineData("field A.New", FormatVersion.ServiceMesh, "field A.New is new")]
    [InlineData("field A.Old", FormatVersion.Initial, "field A.Old was released with version 7, but now has 1")]
    [InlineData("field A.Renamed", FormatVersion.ServiceMesh + 1, "field A.Old was released, but is missing")]
    public void The_comparison_reports_each_kind_of_difference(string item, FormatVersion since, string problem)
    {
        Dictionary<string, FormatVersion> released = new() { ["field A.Old"] = FormatVersion.ServiceMesh };

        Assert.Contains(Compare(released, new() { [item] = since }), found => found.StartsWith(problem));
    }

    [Fact]
    public void Every_stored_record_derives_its_version_from_its_declaration() => Assert.All(Inventory.Records, static record =>
    {
        bool isGenerated = record.IsDefined(typeof(VersionedAttribute))
            || record.IsDefined(typeof(StoredRecordAttribute))
            || record.IsDefined(typeof(WireRecordAttribute))
            || record.IsDefined(typeof(MeshRecordAttribute));
        Assert.True(isGenerated || record == typeof(OpaqueEntry), $"{record.Name} is stored, so it needs [StoredRecord] or [Versioned].");
    });

    [Fact]
    public void A_command_requires_the_highest_version_of_what_it_contains()
    {
        foreach (FormatVersion version in FormatVersions.All)
        {
            FormatVersion highest = new SampleRecords(version).Of(typeof(StateCommand)).Cast<StateCommand>().Max(c => c.RequiredVersion());
            Assert.Equal(version, highest);
        }
    }

    /// <summary>A field that a codec forgets would pass the version gate and then be lost.</summary>
    [Fact]
    public void The_codecs_write_and_read_every_field()
    {
        byte[][] usual = [.. Commands(new SampleRecords(FormatVersions.Current)).Select(static command => command.Encode())];
        IEnumerable<PropertyInfo> fields = Inventory.Records
            .Where(static record => record.IsDefined(typeof(VersionedAttribute)) || record.IsDefined(typeof(StoredRecordAttribute)))
            .Except(RecordsOfNoCommand)
            .SelectMany(FormatInventory.FieldsOf)
            .Where(static field => !field.PropertyType.GenericTypeArguments.Append(field.PropertyType).Any(FormatInventory.IsRecord));

        Assert.All(usual, static entry => Assert.Equal(entry, StateCommand.Decode(entry).Encode()));
        Assert.All(fields, field => Assert.False(
            Commands(new SampleRecords(FormatVersions.Current, field)).Zip(usual).All(static p => p.First.Encode().SequenceEqual(p.Second)),
            $"No codec writes {field.DeclaringType!.Name}.{field.Name}."));
    }

    private static IEnumerable<string> Compare(Dictionary<string, FormatVersion> released, SortedDictionary<string, FormatVersion> present)
    {
        FormatVersion newest = released.Values.Max();
        foreach ((string item, FormatVersion since) in present)
        {
            if (released.TryGetValue(item, out FormatVersion before))
            {
                if (since != before)
                {
                    yield return $"{item} was released with version {(int)before}, but now has {(int)since}. Restore its Since.";
                }
            }
            else if (since <= newest)
            {
                yield return $"{item} is new, and released servers would drop it. Give it a FormatVersion above {newest}, with [Since] or "
                    + "ValueSet.With, and write it only when it is set. Do not edit the list. See the README of the generator.";
            }
        }

        foreach (string item in released.Keys.Except(present.Keys))
        {
            yield return $"{item} was released, but is missing. Stored data must stay readable, so restore it. "
                + "If only a name in C# has changed, and no stored name, change that name in the list.";
        }
    }

    /// <summary>The declared items, and the keys that the codecs write for the fields up to this version.</summary>
    private static SortedDictionary<string, FormatVersion> ItemsUpTo(FormatVersion newest)
    {
        var items = new SortedDictionary<string, FormatVersion>(Inventory.Items, StringComparer.Ordinal);
        foreach (FormatVersion version in FormatVersions.All.Where(version => version <= newest))
        {
            foreach (string key in WrittenKeys(new SampleRecords(version)))
            {
                items.TryAdd("key " + key, version);
            }
        }

        return items;
    }

    private static IEnumerable<StateCommand> Commands(SampleRecords samples) => samples.Of(typeof(StateCommand)).Cast<StateCommand>();

    private static List<string> WrittenKeys(SampleRecords samples)
    {
        List<string> keys = [];
        foreach (StateCommand command in Commands(samples))
        {
            Collect(command.Type, command.WriteBody);
        }

        // These records are in no command.
        Collect(CommandType.Index, writer => IndexRecord.Write(writer, (IndexRecord)samples.Of(typeof(IndexRecord)).Single()));
        var tombstone = (TombstoneRecord)samples.Of(typeof(TombstoneRecord)).Single();
        Collect(CommandType.Tombstone, writer => TombstoneRecord.Write(writer, tombstone));
        foreach (KvVersionRecord version in samples.Of(typeof(KvVersionRecord)).Cast<KvVersionRecord>())
        {
            Collect(CommandType.KvVersion, writer => KvVersionRecord.Write(writer, version));
        }

        foreach (KvDeadlineRecord deadline in samples.Of(typeof(KvDeadlineRecord)).Cast<KvDeadlineRecord>())
        {
            Collect(CommandType.KvDeadline, writer => KvDeadlineRecord.Write(writer, deadline));
        }

        foreach (EnrolmentRecord enrolment in samples.Of(typeof(EnrolmentRecord)).Cast<EnrolmentRecord>())
        {
            Collect(CommandType.Enrolment, writer => EnrolmentRecord.Write(writer, enrolment));
        }

        return keys;

        void Collect(CommandType type, Action<MsgPackWriter> write)
        {
            var buffer = new ArrayBufferWriter<byte>();
            write(new MsgPackWriter(buffer));
            var reader = new MsgPackReader(buffer.WrittenSpan);
            CollectKeys(ref reader, type.ToString(), keys);
        }
    }

    private static void CollectKeys(ref MsgPackReader reader, string path, List<string> keys)
    {
        if (reader.TryReadNil())
        {
            return;
        }

        switch (reader.PeekKind())
        {
            case MsgPackKind.Map:
                for (int left = reader.ReadMapHeader(); left > 0; left--)
                {
                    keys.Add($"{path}.{reader.ReadText()}");
                    CollectKeys(ref reader, keys[^1], keys);
                }

                break;
            case MsgPackKind.List:
                for (int left = reader.ReadListHeader(); left > 0; left--)
                {
                    CollectKeys(ref reader, path, keys);
                }

                break;
            default:
                reader.Skip();
                break;
        }
    }
}
