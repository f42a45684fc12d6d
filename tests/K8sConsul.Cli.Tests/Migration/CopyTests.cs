using System.Buffers.Binary;
using K8sConsul.Cli.Commands.Migration;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using TxnOperation = K8sConsul.Contracts.Model.TxnOperation;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>What a switch changes in its copy, and how it compares the snapshots around it.</summary>
public sealed class CopyTests
{
    private const string Held = "2 {'Key':'k','Value':'v','Session':'s','LockIndex':1,'ModifyIndex':5}";
    private const string Released = "2 {'Key':'k','Value':'v','LockIndex':1,'ModifyIndex':101}";
    private const string Releasing = "3 {'ID':'s','Behavior':'release','LockDelay':15000000000}";
    private const string Deleting = "3 {'ID':'s','Behavior':'delete','LockDelay':15000000000}";

    [Theory]
    [InlineData(Releasing, Released, "")]
    [InlineData(Deleting, "5 {'Key':'k'}", "")]
    [InlineData(Releasing, "5 {'Key':'k'}", "k")]
    [InlineData(Deleting, Released, "k")]
    [InlineData(Releasing, "2 {'Key':'k','Value':'w','LockIndex':1}", "k")]
    [InlineData(Releasing, "2 {'Key':'k','Value':'v','LockIndex':2}", "k")]
    [InlineData(Releasing, "2 {'Key':'k','Value':'v','LockIndex':1,'Session':'t'}|3 {'ID':'t'}", "k t")]
    [InlineData(Releasing, Released + "|" + Releasing, "k q")]
    public void Only_what_the_end_of_a_session_does_is_no_write(string session, string after, string written)
    {
        Inventory before = Archives.Of(session, Held, "7 {'ID':'q','Session':'s'}").ToInventory();
        IEnumerable<ItemId> found = Expiries.OtherWrites(before, Archives.Of(after.Split('|')).ToInventory(), DateTimeOffset.UnixEpoch);
        Assert.Equal(written, string.Join(' ', found.Select(id => id.Name)));
    }

    [Theory]
    [InlineData(-1, 0)]
    [InlineData(3600, 1)]
    public void A_token_may_vanish_once_it_has_expired(int secondsLeft, int writes)
    {
        byte[] time = [1, .. new byte[14]];
        BinaryPrimitives.WriteInt64BigEndian(time.AsSpan(1), (DateTimeOffset.UnixEpoch.UtcTicks / TimeSpan.TicksPerSecond) + secondsLeft);
        var token = new Fields { ["AccessorID"] = "t", ["ExpirationTime"] = time };
        var before = new Inventory([StateRecord.Of(CommandType.AclTokenSet, token)]);

        Assert.Equal(writes, Expiries.OtherWrites(before, new Inventory([]), DateTimeOffset.UnixEpoch).Count());
    }

    [Fact]
    public void A_session_that_the_source_has_ended_stays_only_if_the_switch_may_be_the_cause()
    {
        List<SessionFacts> copied = SessionFacts.AllOf(Archives.Of(
            "3 {'ID':'alive','TTL':'60s'}", "3 {'ID':'overdue','TTL':'60s'}", "3 {'ID':'destroyed'}", "3 {'ID':'short','TTL':'10s'}"));

        Assert.Equal(["overdue", "destroyed"], Expiries.EndedSessions(copied, ["alive"], TimeSpan.FromSeconds(25)));
    }

    [Theory]
    [InlineData(Released, "k=15")]
    [InlineData("5 {'Key':'k','ModifyIndex':101}", "k=15")]
    [InlineData("2 {'Key':'k','Value':'rewritten'}", "k=60")]
    [InlineData("2 {'Key':'k','LockIndex':2,'ModifyIndex':101}", "k=60")]
    [InlineData(Released + "|" + Releasing, "k=60")]
    [InlineData("2 {'Key':'k','Session':'t'}|5 {'Key':'k','ModifyIndex':101}|5 {'Key':'','ModifyIndex':101}", "")]
    [InlineData(Held + "|" + Releasing + "|5 {'Key':'new','ModifyIndex':101}|5 {'Key':'old','ModifyIndex':100}", "new=60 old=60")]
    public void A_key_that_became_free_may_be_delayed(string later, string expected)
    {
        Dictionary<string, TimeSpan> found = LockDelays.Candidates(Archives.Of(Releasing, Held), Archives.Of(later.Split('|')));
        Assert.Equal(expected, string.Join(' ', found.Select(key => $"{key.Key}={key.Value.TotalSeconds}")));
    }

    [Fact]
    public void A_key_without_a_lock_index_may_be_delayed_and_is_examined_after_the_known_locks()
    {
        StateArchive later = Archives.Of("2 {'Key':'earlier','ModifyIndex':99}", "2 {'Key':'recent','ModifyIndex':102}", Released);

        Assert.Equal(["k", "recent", "earlier"], LockDelays.Candidates(Archives.Of(), later).Keys);
    }

    [Fact]
    public void The_keys_beyond_the_last_probe_are_unknown()
    {
        const int Examined = LockDelays.ProbesMax * TxnOperation.OperationsMax;
        string[] keys = [.. Enumerable.Range(0, Examined + 100).Select(i => $"{i}")];

        (List<string> delayed, List<string> unknown) = LockDelays.Examine(keys, batch => [.. batch.Where(key => key == "7")]);

        Assert.Equal(["7"], delayed);
        Assert.Equal(keys[Examined..], unknown);
    }

    [Fact]
    public void A_name_that_the_source_refuses_leaves_only_that_key_unknown()
    {
        (List<string> delayed, List<string> unknown) = LockDelays.Examine(
            Enumerable.Range(0, 100).Select(i => $"{i}"), batch => batch.Contains("9") ? null : [.. batch.Where(key => key == "7")]);

        Assert.Equal(("7", "9"), (Assert.Single(delayed), Assert.Single(unknown)));
    }

    [Fact]
    public void A_source_that_refuses_every_probe_gets_no_more_of_them()
    {
        int probes = 0;

        (_, List<string> unknown) = LockDelays.Examine(Enumerable.Range(0, 1000).Select(i => $"{i}"), Refuse);

        Assert.Equal((LockDelays.ProbesMax, 1000), (probes, unknown.Distinct().Count()));

        List<string>? Refuse(string[] keys)
        {
            probes++;
            return null;
        }
    }

    [Fact]
    public void Of_the_keys_that_became_free_before_the_rehearsal_only_the_latest_are_examined()
    {
        const int Count = 2 * LockDelays.EarlierKeysMax;
        StateArchive later = Archives.Of([.. Enumerable.Range(1, 2 * Count).Select(i => $"5 {{'Key':'{i}','ModifyIndex':{i}}}")]);

        Dictionary<string, TimeSpan> found = LockDelays.Candidates(Archives.Of() with { Header = new(LastIndex: Count) }, later);

        Assert.Equal((Count + LockDelays.EarlierKeysMax, true), (found.Count, found.ContainsKey($"{LockDelays.EarlierKeysMax + 1}")));
    }

    [Fact]
    public void Ordinary_keys_from_before_the_rehearsal_are_candidates_only_while_they_can_be_examined()
    {
        const int Examined = LockDelays.ProbesMax * TxnOperation.OperationsMax;
        StateArchive later = Archives.Of([.. Enumerable.Range(1, Examined + 90).Select(i => $"2 {{'Key':'{i}','ModifyIndex':{i}}}")]);

        Assert.Equal(Examined, LockDelays.Candidates(Archives.Of() with { Header = new(LastIndex: 100) }, later).Count);
    }

    [Fact]
    public void The_end_of_the_placeholders_starts_the_delays_and_leaves_the_keys_as_they_were()
    {
        var delays = new Dictionary<string, TimeSpan> { ["k"] = TimeSpan.FromSeconds(1.5), ["deleted"] = TimeSpan.FromSeconds(9) };
        (StateArchive copy, List<string> placeholders) = LockDelays.Carry(Archives.Of(Released), delays);
        var target = new ModelSide();
        target.Restore(copy);

        placeholders.ForEach(session => target.Destroy(session, now: TimeSpan.Zero));

        Dictionary<string, TimeSpan> running = target.Delays.RemainingAt(TimeSpan.Zero);
        Assert.Equal((2.0, 9.0), (running["k"].TotalSeconds, running["deleted"].TotalSeconds));
        Inventory state = target.Save().ToInventory();
        Fields key = state[Assert.Single(state.Ids)];
        Assert.Equal(("k", "v", 1UL, ""), (key.Text("Key"), key.Text("Value"), key.Number("LockIndex"), key.Text("Session")));
    }

    [Theory]
    [InlineData("2 {'Key':'k','Value':'w','ModifyIndex':8}", "2 {'Key':'k','Value':'v'}", "written")]
    [InlineData("2 {'Key':'k','Value':'w','ModifyIndex':8}", "2 {'Key':'k','Value':'w','ModifyIndex':99}", "")]
    [InlineData("2 {'Key':'k','Value':'w','ModifyIndex':7}", "2 {'Key':'k','Value':'v','ModifyIndex':99}", "")]
    [InlineData("2 {'Key':'k','ModifyIndex':8}", "16 {}", "written")]
    [InlineData("2 {'Key':'k','ModifyIndex':8,'LockIndex':1}", "2 {'Key':'k','Value':'v'}", "")]
    [InlineData("2 {'Key':'k','ModifyIndex':8}", "2 {'Key':'k','Value':'v','Session':'s'}", "written")]
    [InlineData("16 {}", "2 {'Key':'k','ModifyIndex':7}", "deleted")]
    [InlineData("5 {'Key':'k','ModifyIndex':8}", "2 {'Key':'k','ModifyIndex':7,'Session':'s'}", "")]
    [InlineData("5 {'Key':'k','ModifyIndex':8}", "2 {'Key':'k','ModifyIndex':99}", "")]
    [InlineData("5 {'Key':'k','ModifyIndex':8}", "16 {}", "")]
    [InlineData("0 {'Node':'n','Check':{'CheckID':'serfHealth','ModifyIndex':8}}", "16 {}", "")]
    [InlineData("0 {'Node':'n','Service':{'ID':'db','ModifyIndex':8}}", "16 {}", "written")]
    [InlineData("0 {'Node':'n','Service':{'ID':'db','ModifyIndex':8}}", "0 {'Node':'n','Service':{'ID':'db','ModifyIndex':99}}", "")]
    public void Later_writes_are_those_of_programs_that_our_servers_lack(string theirs, string ours, string expected)
    {
        List<LaterWrite> found = LaterWrites.In(Archives.Of(theirs), Archives.Of(ours).ToInventory(), index: 7);
        Assert.Equal(expected, string.Concat(found.Select(write => write.Change)), ignoreCase: true);
    }

    /// <summary>The switch copied index 7. The key has no lock index at the old servers, and last changed there at index 8.</summary>
    [Theory]
    [InlineData(5, 8, "2 {'Key':'k','Value':'new','ModifyIndex':99,'Session':'s'}", null)]
    [InlineData(5, 8, "2 {'Key':'k','Value':'old','ModifyIndex':99}", null)]
    [InlineData(5, 8, "2 {'Key':'k','Value':'new','ModifyIndex':99}", "WrittenOrReleased")]
    [InlineData(5, 8, "16 {}", "WrittenOrReleased")]
    [InlineData(5, 8, "2 {'Key':'k','Value':'new','ModifyIndex':7}", "Written")]
    [InlineData(5, 8, "2 {'Key':'k','Value':'new','ModifyIndex':7,'LockIndex':1}", "Written")]
    [InlineData(5, 7, "2 {'Key':'k','Value':'new','ModifyIndex':99}", "Written")]
    [InlineData(8, 9, "2 {'Key':'k','Value':'new','ModifyIndex':99}", "Written")]
    public void A_key_that_an_expiry_may_have_released_is_not_called_written(int created, int sessionsIndex, string ours, string? expected)
    {
        StateArchive old = Archives.Of(
            $"2 {{'Key':'k','Value':'old','CreateIndex':{created},'ModifyIndex':8}}", $"16 {{'Key':'sessions','Value':{sessionsIndex}}}");

        Assert.Equal(expected, LaterWrites.In(old, Archives.Of(ours).ToInventory(), index: 7).SingleOrDefault()?.Change.ToString());
    }

    /// <summary>Only the session "s" holds a key. The second snapshot has the index 100.</summary>
    [Theory]
    [InlineData("s,idle", 100, 0, "")]
    [InlineData("s,idle,new", 100, 1, "")]
    [InlineData("s,idle", 101, 1, "")]
    [InlineData("idle", 101, 0, "s")]
    [InlineData("s", 101, 1, "idle")]
    [InlineData("idle,new", 101, 1, "s")]
    public void A_write_after_the_second_snapshot_is_told_from_an_expiry(string left, ulong keysIndex, int writes, string ended)
    {
        StateArchive state = Archives.Of(Releasing, Held, "3 {'ID':'idle'}");
        var changes = new SourceChanges(state.ToInventory(), new(state), ["s", "idle"], [.. left.Split(',')], keysIndex);

        Assert.Equal((writes, ended), (changes.Writes(DateTimeOffset.UnixEpoch).Count, string.Concat(changes.EndedSessions)));
    }

    [Theory]
    [InlineData(100, 0)]
    [InlineData(101, 1)]
    public void An_expiry_before_the_second_snapshot_hides_no_write_after_it(ulong keysIndex, int writes)
    {
        Inventory before = Archives.Of(Releasing, Held).ToInventory();
        var changes = new SourceChanges(before, new(Archives.Of(Released)), ["s"], Left: [], keysIndex);

        Assert.Equal(writes, changes.Writes(DateTimeOffset.UnixEpoch).Count);
    }

    [Theory]
    [InlineData(7, 7, "other", false)]
    [InlineData(8, 7, "other", true)]
    [InlineData(7, 8, "other", true)]
    [InlineData(7, 8, "", true)]
    [InlineData(7, 8, "s", false)]
    public void A_session_counts_if_it_began_or_took_a_lock_after_the_switch(int created, int modified, string ourHolder, bool counts)
    {
        StateArchive old = Archives.Of(
            $"3 {{'ID':'s','Node':'n','CreateIndex':{created}}}", $"2 {{'Key':'k','Session':'s','ModifyIndex':{modified}}}");
        Inventory ours = Archives.Of($"2 {{'Key':'k','Session':'{ourHolder}'}}").ToInventory();

        Assert.Equal(counts ? ["s"] : [], LaterWrites.SessionsIn(old, ours, index: 7).Select(session => session.Id));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_copy_raises_the_indexes_of_reads_and_no_counter(bool hasPeers)
    {
        StateArchive state = Archives.Of(
            "0 {'Node':'n','Service':{'ID':'a','Service':'web','Kind':'mesh-gateway'}}",
            "16 {'Key':'nodes','Value':5}",
            "16 {'Key':'peer.~:checks','Value':5}",
            "16 {'Key':'acl-token-bootstrap','Value':5}");

        StateArchive copy = ReadIndexes.Raise(state, hasPeers);

        Dictionary<string, ulong> rows = copy.All(CommandType.Index).ToDictionary(row => row.Text("Key"), row => row.Number("Value"));
        Assert.Equal((copy.LastIndex, copy.LastIndex, 5UL), (rows["nodes"], rows["service.web"], rows["acl-token-bootstrap"]));
        Assert.All(
            ["nodes", "services", "checks", "service.web", "node.n", "service_kind.mesh-gateway", "node_last_extinction"],
            row => Assert.Equal(hasPeers, rows.GetValueOrDefault("peer.~:" + row) == copy.LastIndex));
    }

    [Fact]
    public void The_feature_gates_of_empty_servers_are_no_data() =>
        Assert.Equal(["k"], Comparison.DataOf(Archives.Of("45 {}", Held).ToInventory(), new Inventory([])).Select(id => id.Name));

    [Theory]
    [InlineData("{'Key':'k','Value':'v','Flags':0,'Session':''}", true)]
    [InlineData("{'Key':'k','Value':'w'}", false)]
    [InlineData("{'Key':'k','Value':'v','Flags':1}", false)]
    [InlineData("{'Key':'k','Value':'v','Session':'s'}", false)]
    [InlineData("{'Key':'k','Value':'v','LockIndex':1}", false)]
    [InlineData("{'Key':'k','Value':'v','CreateIndex':1}", false)]
    [InlineData("{'Key':'k','Value':'v','ModifyIndex':1}", false)]
    [InlineData("{'Key':'k','Value':'v','Later':1}", false)]
    public void A_later_snapshot_shares_only_the_keys_that_are_equal(string later, bool isShared)
    {
        StateArchive earlier = Archives.Of("2 {'Key':'k','Value':'v'}");
        using var archive = new MemoryStream();
        Archives.Of("2 " + later).Write(archive, DateTimeOffset.UnixEpoch);
        archive.Position = 0;

        StateArchive read = StateArchive.Read(archive, earlier.ToInventory());

        Assert.Equal(isShared, read.Records[0] == earlier.Records[0]);
        Assert.Equal(isShared, !Comparison.Writes(earlier.ToInventory(), read.ToInventory()).Any());
        Assert.Equal(isShared, new Rehearsal(earlier, earlier).NewIn(read).Records.Count == 0);
    }
}
