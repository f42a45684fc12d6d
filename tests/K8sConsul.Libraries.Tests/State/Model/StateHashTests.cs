using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Formats;
using K8sConsul.State.Tests.Joining;
using K8sConsul.State.Tests.KvHistory;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.Model;

/// <summary>Replicas of one log have equal hashes, however they got their state. Otherwise the leader would raise a false alarm.</summary>
public sealed class StateHashTests
{
    private static readonly string[] _names = ["web", "*", "Web", "db"];

    /// <summary>Every kind of command, with every field set.</summary>
    private static readonly StateCommand[] _samples =
        [.. new SampleRecords(FormatVersions.Current).Of(typeof(StateCommand)).Cast<StateCommand>()];

    /// <summary>One replica publishes each entry. The other applies them in batches, and often restarts from its own snapshot.</summary>
    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [CiTier]
    public void A_replica_that_loaded_snapshots_has_the_hashes_of_one_that_applied_the_log(ulong seed)
    {
        var random = new SeededRandom(seed);
        var commands = new RandomCommands(random);
        var applied = new TestStore();
        var loaded = new StateStore();
        for (int batch = 0; batch < 100; batch++)
        {
            for (int left = 1 + random.Next(12); left > 0; left--)
            {
                StateCommand command = random.Next(10) switch
                {
                    < 4 => commands.Next(applied.Now),
                    < 6 => Effective(random.PickFrom(_samples), applied.Now),
                    < 7 => Intentions(random),
                    _ => OddRecord(random),
                };
                applied.Run(command);
                loaded.Apply(applied.Index, StateCommand.Decode(command.Encode()));
            }

            loaded.Publish();
            if (random.Chance(40))
            {
                StateSnapshot snapshot = Read(Write(loaded.Current));
                loaded = new StateStore();
                loaded.Replace(snapshot, applied.Index);
            }

            Assert.Empty(Differences(applied.Now, loaded.Current));
        }
    }

    [Fact]
    public void The_hashes_survive_a_snapshot_after_every_kind_of_command()
    {
        var store = new TestStore();
        var changed = new HashSet<string>(StringComparer.Ordinal);
        store.Node("x");
        store.Session("s", "x");
        store.Put("deleted");
        store.Delete("deleted");
        store.Rule("kept");
        store.Put("kept");
        store.Write("kept", "expires", ttl: int.MaxValue);
        store.Run(new PreparedQueryCommand(PreparedQueryOperation.Create, new PreparedQueryRecord { Id = "q" }));
        store.Add(Joins.Token("join"));
        Assert.Null(store.Join("join", "machine", "attempt"));
        foreach (StateCommand command in _samples)
        {
            store.Run(Effective(command, store.Now));
            changed.UnionWith(Differences(new StateStore().Current, store.Now));
            Assert.Empty(Differences(store.Now, Read(Write(store.Now))));
        }

        // A table that no sample fills would go untested.
        Assert.Empty(Schema.SnapshotForms.Select(static form => form.Name).Except(changed));
    }

    /// <summary>A restore converts these snapshots. A server that joins later loads the result from a snapshot of our own.</summary>
    [Theory]
    [InlineData("consul-1.8.7/state.bin")]
    [InlineData("consul-1.8.7/mesh.bin")]
    [InlineData("format-1/state.bin")]
    public void A_state_that_another_program_wrote_keeps_its_hashes_in_our_snapshot(string file)
    {
        StateSnapshot restored = Read(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "State", "Testdata", file)));

        Assert.Empty(Differences(restored, Read(Write(restored))));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(150)]
    [InlineData(299)]
    public void One_different_byte_in_a_table_of_many_steps_changes_the_hash_of_that_table_only(int odd)
    {
        var left = new TestStore();
        var right = new TestStore();
        for (int i = 0; i < 300; i++)
        {
            left.Put($"key{i:D3}", new string('a', 1000));
            right.Put($"key{i:D3}", new string('a', 999) + (i == odd ? "b" : "a"));
        }

        Assert.Equal(["kvs"], Differences(left.Now, right.Now));
    }

    /// <summary>A sample has all its flags and conditions set, so it would store nothing.</summary>
    private static StateCommand Effective(StateCommand sample, StateSnapshot state) => sample switch
    {
        ConfigEntryCommand entries => entries with
        {
            Changes = [.. entries.Changes.Select(static change => change with { IsDeletion = false })],
            ValidatedAt = null,
        },
        ExportedServicesCommand exports => exports with { CheckIndex = null },
        PeeringCommand peering => peering with { IsDeletion = false, ExpectedIndex = 0 },
        CaSetCommand ca => ca with { ExpectedIndex = state.CaIndex() },
        KvRetentionCommand retention => new KvRetentionCommand(retention.Rule with { Prefix = string.Empty, MaxBytes = 2000 }, false),
        AutopilotCommand autopilot => autopilot with { IsConditional = false },
        _ => sample,
    };

    /// <summary>Snapshots have a form of their own for intentions with IDs. An imported entry need not be normalized.</summary>
    private static ConfigEntryCommand Intentions(SeededRandom random)
    {
        IEnumerable<IntentionSource> sources = _names.Where(_ => random.Chance(60)).Select(name => new IntentionSource
        {
            Name = name,
            Action = random.Pick("allow", "deny"),
            LegacyId = random.Chance(90) ? $"id-{random.NextULong()}" : string.Empty,
            LegacyMeta = new Dictionary<string, string>(StringComparer.Ordinal) { ["z"] = "1", ["a"] = random.Pick("", "2") },
            LegacyCreateTime = random.Chance(50) ? null : DateTimeOffset.UnixEpoch.AddTicks(random.Next(int.MaxValue)),
        });
        var entry = new ServiceIntentionsEntry { Name = random.PickFrom(_names), Sources = [.. sources] };
        return new ConfigEntryCommand([new(random.Chance(70) ? entry.Normalize() : entry, IsDeletion: random.Chance(20))]);
    }

    /// <summary>Records with empty, absent and extreme values.</summary>
    private static StateCommand OddRecord(SeededRandom random)
    {
        var records = new RandomRecords(random);
        string node = random.PickFrom(RandomCommands.Nodes);
        return random.Next(6) switch
        {
            0 => new RegisterCommand { Node = records.Node() with { Node = node }, Service = records.Service() with { Node = node } },
            1 => new RegisterCommand { Node = records.Node() with { Node = node }, Checks = [records.Check() with { Node = node }] },
            2 => new KvCommand(KvVerb.Set, records.Kv()),
            3 => new SessionCommand(Destroy: false, records.Session() with { Node = node }),
            4 => new PreparedQueryCommand(PreparedQueryOperation.Create, records.Query() with { Session = string.Empty }),
            _ => new AutopilotCommand(records.Autopilot(), IsConditional: false),
        };
    }

    private static string[] Differences(StateSnapshot left, StateSnapshot right) =>
        [.. Hash(left).Except(Hash(right)).Select(static table => table.Key)];

    private static IReadOnlyDictionary<string, string> Hash(StateSnapshot state)
    {
        using var hasher = new StateHasher(state);
        while (hasher.Step())
        {
            // A test needs no pauses.
        }

        return hasher.Hashes;
    }

    private static byte[] Write(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];

    private static StateSnapshot Read(byte[] snapshot)
    {
        var reader = new SnapshotReader();
        reader.Feed(snapshot);
        return reader.Finish();
    }
}
