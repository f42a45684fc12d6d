using System.Buffers;
using System.Text;
using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>What a snapshot of HashiCorp's Consul means after its conversion and a restore.</summary>
public sealed class ConversionTests
{
    private const string Db = "0 {'Node':'n','Service':{'ID':'db','Service':'db'}}";
    private const string LegacyDeny = "12 {'ID':'i','SourceName':'web','DestinationName':'DB','Action':'deny'}";
    private const string EntryDeny =
        "22 {'Kind':'service-intentions','Name':'DB','Sources':[{'Name':'web','Action':'deny','LegacyID':'i'}]}";
    private const string OfPeer = "0 {'Node':'n','Address':'far','PeerName':'east','Service':{'ID':'x','Service':'db','PeerName':'east'}}";
    private const string Mark = "16 {'Key':'version-2-fields','Value':5}";

    private readonly Findings _findings = new();

    [Theory]
    [InlineData(LegacyDeny, Db, "db")]
    [InlineData(EntryDeny, Db, "db")]
    [InlineData(LegacyDeny, "2 {'Key':'no instance'}", "db")]
    [InlineData(LegacyDeny, "12 {'ID':'j','SourceName':'*','DestinationName':'dB','Action':'allow'}", "dB")]
    [InlineData(EntryDeny, "0 {'Node':'n','Service':{'ID':'p','Service':'p','Proxy':{'DestinationServiceName':'Db'}}}", "Db")]
    public void An_intention_protects_each_spelling_of_its_destination(string deny, string other, string destination)
    {
        StateSnapshot state = Restore(Archives.Of(deny, other));

        var intentions = new IntentionSet(destination, state.IntentionsTo(destination).Intentions, defaultAllow: true);
        Assert.Equal((false, true), (intentions.For("web").Connection.Allowed, intentions.For("WEB").Connection.Allowed));
        Assert.Equal("DB", state.IntentionById("i").Intention!.DestinationName);
        Assert.Distinct(state.Intentions().Intentions.Select(intention => intention.Id));
        Assert.False(_findings.Has(Severity.Loss));
    }

    [Theory]
    [InlineData(Db)]
    [InlineData("0 {'Node':'n','Service':{'ID':'p','Service':'p','Proxy':{'Upstreams':[{'DestinationName':'db'}]}}}")]
    [InlineData("22 {'Kind':'service-resolver','Name':'db'}")]
    [InlineData("22 {'Kind':'service-resolver','Name':'a','Failover':{'*':{'Service':'db'}}}")]
    [InlineData("22 {'Kind':'service-router','Name':'a','Routes':[{'Destination':{'Service':'db'}}]}")]
    [InlineData("22 {'Kind':'ingress-gateway','Name':'a','Listeners':[{'Port':1,'Services':[{'Name':'db'}]}]}")]
    public void A_config_entry_applies_to_each_spelling_in_use(string use)
    {
        StateSnapshot state = Restore(Archives.Of("22 {'Kind':'service-defaults','Name':'DB','Protocol':'http'}", use));

        Assert.Equal("http", state.ConfigEntryView().ProtocolOf("db"));
        Assert.Contains(_findings.Lines, line => line.StartsWith("Note: config entry \"service-defaults/DB\"", StringComparison.Ordinal));
    }

    [Fact]
    public void A_session_depends_on_the_checks_of_both_fields()
    {
        StateSnapshot state = Restore(Archives.Of("3 {'ID':'s','Node':'n','NodeChecks':['serfHealth'],'Checks':['serfHealth','pg']}"));

        Assert.Equal(["serfHealth", "pg"], state.SessionList().Item2.Single().CheckIds());
        Assert.Empty(_findings.Lines);
    }

    [Theory]
    [InlineData(false, 1, OfPeer)]
    [InlineData(false, 1, OfPeer, Mark, "29 {}")]
    [InlineData(false, 1, "0 {'Node':'n','Service':{'ID':'x','Service':'db','Namespace':'team'}}")]
    [InlineData(true, 2, OfPeer, Mark)]
    public void Services_of_peers_and_namespaces_do_not_become_local_ones(bool isOurs, int instances, params string[] records)
    {
        StateSnapshot state = Restore(Archives.Of([Db, .. records]));

        Assert.Equal(instances, state.ServiceInstances("db").Item2.Count());
        Assert.Equal(isOurs ? 0 : 1, _findings.All.Count());
    }

    /// <summary>The fields are those of <c>Peering</c>, <c>PeeringTrustBundle</c> and <c>PeeringSecrets</c> in peering.proto.</summary>
    [Fact]
    public void A_peering_is_one_loss_with_its_name()
    {
        StateArchive archive = Archives.Of(OfPeer);
        Restore(archive with
        {
            Records =
            [
                .. archive.Records,
                Message(HashiCorpTypes.Peering, "5a3f605c-6ac3-1bbc-4518-758e07212400", "east"),
                Message(HashiCorpTypes.PeeringTrustBundle, "5a3f605c.consul", "east"),
                Message(HashiCorpTypes.PeeringSecrets, "5a3f605c-6ac3-1bbc-4518-758e07212400"),
                Message(HashiCorpTypes.Peering, "7b3f605c-6ac3-1bbc-4518-758e07212400", "west"),
            ],
        });

        Assert.Equal(["east", "west"], _findings.All.Select(finding => finding.Item!.Value.Name));
    }

    [Theory]
    [InlineData("25 {'ID':'r','AuthMethod':'jobs'}", "Loss: auth method \"jobs\"")]
    [InlineData("2 {'Key':'k','Later':1}", "Loss: key \"k\": not stored: \"Later\"")]
    [InlineData("17 {'SecretID':'s'}", "Loss: legacy ACL tokens")]
    [InlineData("42 {}", "Loss: resources of the v2 API")]
    [InlineData("32 {'Service':{'Name':'db'}}", "Note: virtual IP \"db\"")]
    [InlineData("32 {'Service':{'ServiceName':{'Name':'db'}},'Later':['a']}", "Loss: virtual IP \"db\"")]
    public void A_restore_names_what_it_cannot_keep(string record, string expected)
    {
        Restore(Archives.Of(record));

        Assert.StartsWith(expected, _findings.Lines.First(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_conversion_changes_nothing()
    {
        StateArchive once = Archives.Of(Db, OfPeer, LegacyDeny, "22 {'Kind':'service-resolver','Name':'Db'}").Import(new Findings());

        Assert.Equal(Bytes(once.Records), Bytes(once.Import(_findings).Records));
        Assert.Empty(_findings.Lines);
    }

    [Fact]
    public void Records_are_the_same_in_pieces_of_any_size()
    {
        StateArchive archive = Archives.Of(Db, EntryDeny, Mark);
        byte[] whole = Bytes(archive.Records);
        for (int size = 1; size <= whole.Length; size++)
        {
            Assert.Equal(whole, Bytes(RecordStream.Split(whole.Chunk(size).Select(piece => (ReadOnlyMemory<byte>)piece))));
        }

        Assert.Throws<MsgPackFormatException>(() => RecordStream.Split([whole.AsMemory(..^1)]).Count());
    }

    [Fact]
    public void An_archive_keeps_its_format_version()
    {
        using var file = new MemoryStream();
        var header = new SnapshotHeader(7, (long)FormatVersions.Current);
        new StateArchive(header, []).Write(file, DateTimeOffset.UnixEpoch);
        file.Position = 0;

        Assert.Equal(header, StateArchive.Read(file).Header);
    }

    private static byte[] Bytes(IEnumerable<StateRecord> records) =>
        [.. RecordStream.Join(new SnapshotHeader(100), records).SelectMany(piece => piece.ToArray())];

    /// <summary>A Protocol Buffers message with short strings in its first fields, inside a MessagePack byte string.</summary>
    private static StateRecord Message(CommandType type, params string[] texts)
    {
        var body = new ArrayBufferWriter<byte>();
        new MsgPackWriter(body).WriteRaw(
            [.. texts.SelectMany((text, i) => Encoding.UTF8.GetBytes(text).Prepend((byte)text.Length).Prepend((byte)((8 * (i + 1)) + 2)))]);
        return new StateRecord(type, body.WrittenMemory);
    }

    private StateSnapshot Restore(StateArchive archive)
    {
        var reader = new SnapshotReader();
        reader.Feed(Bytes(TrialRestore.InBatches(archive.Header, archive.Import(_findings).Records, _findings)));
        return reader.Finish();
    }
}
