using K8sConsul.Cli.Commands.Migration;
using K8sConsul.MessagePack;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Tests.Migration;

public sealed class ImportTests
{
    [Theory]
    [InlineData("77 {'A':'secret'}", "Loss: records of unknown type 77")]
    [InlineData("45 {}", "Loss: feature gates of Consul 2")]
    [InlineData(
        "22 {'Kind':'service-defaults','Name':'a','UpstreamConfig':{'Defaults':{'PassiveHealthCheck':{'Consecutive5xx':3}}}}",
        "PassiveHealthCheck.Consecutive5xx")]
    [InlineData("10 {'ID':'a'}", "Loss: network areas")]
    [InlineData("0 {'Node':'n','PeerName':'east'}", "Loss: peering \"east\": left out")]
    [InlineData("2 {'Key':'k','Later':'secret'}", "Loss: key \"k\": not stored: \"Later\"")]
    [InlineData("2 {'Key':'k','Namespace':'team'}", "Blocker: Namespace \"team\"")]
    [InlineData("3 {'ID':'12345678-secret','Node':'n','Later':1}", "Loss: session \"12345678...\"")]
    [InlineData("0 {'Node':'n','Service':{'ID':'g','Service':'g','Kind':'destination'}}", "Envoy cannot run this \"destination\"")]
    [InlineData("0 {'Node':'n','Service':{'ID':'p','Service':'p','Kind':'connect-proxy'}}", "Note: service \"p\"")]
    [InlineData("22 {'Kind':'proxy-defaults','Name':'global','Config':{'envoy_tracing_json':'secret'}}", "\"envoy_tracing_json\" needs")]
    [InlineData("22 {'Kind':'inline-certificate','Name':'c','PrivateKey':'secret'}", "Loss: config entry \"inline-certificate/c\"")]
    [InlineData("15 {'Provider':'aws-pca','Config':{'Token':'secret'}}", "the provider \"aws-pca\"")]
    [InlineData("15 {'Provider':'vault','Config':{'Token':'secret'}}", "connect.vault_credential_dirs")]
    [InlineData(
        "15 {'Provider':'vault','Config':{'Address':'https://v','IntermediatePKIPath':'i','AuthMethod':{'Type':'aws'}}}",
        "could not sign with Vault: the auth method \"aws\"")]
    [InlineData("27 {'Name':'m','Type':'aws-iam'}", "logins of type \"aws-iam\"")]
    [InlineData("27 {'Name':'m','Type':'oidc','Config':{'OIDCClientAssertion':{'PrivateKey':'secret'}}}", "with OIDCClientAssertion")]
    [InlineData("17 {'AccessorID':'a','SecretID':'secret','TemplatedPolicies':[{'TemplateName':'later'}]}", "\"later\" grants nothing")]
    [InlineData(@"19 {'ID':'p','Name':'p','Rules':'namespace \'a\' { policy = \'deny\' }'}", "its deny has no effect")]
    public void What_does_not_carry_over_is_named_without_its_values(string record, string expected)
    {
        string report = Check(record);

        Assert.Contains(expected, report, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", report, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2 {'Key':'k','Value':'v','Namespace':'default','Later':{'A':0}}")]
    [InlineData("31 {'Key':'intention-format','Value':'config-entry'}")]
    [InlineData("12 {'ID':'i','SourceNS':'default','SourceName':'a','DestinationNS':'default','DestinationName':'b','Action':'deny'}")]
    [InlineData("22 {'Kind':'service-intentions','Name':'b','Hash':7,'Sources':[{'Name':'a','Action':'deny','LegacyID':'i'}]}")]
    [InlineData("22 {'Kind':'exported-services','Name':'default','Services':[{'Name':'a','Consumers':[{'Peer':'east'}]}]}")]
    [InlineData("22 {'Kind':'mesh','TransparentProxy':{'MeshDestinationsOnly':true}}")]
    public void Other_forms_of_the_same_data_are_no_loss(string record) => Assert.Empty(Check(record));

    [Fact]
    public void A_CA_with_usable_settings_for_Vault_is_no_loss() => Assert.DoesNotContain(
        "Loss:",
        Check("15 {'Provider':'vault','Config':{'Address':'https://v','IntermediatePKIPath':'i','Token':'t'}}"),
        StringComparison.Ordinal);

    [Fact]
    public void Nodes_wait_for_their_agents_and_bare_servers_are_left_behind()
    {
        StateArchive source = Archives.Of(
            "0 {'Node':'bare','Service':{'ID':'consul'}}", "0 {'Node':'bare','Check':{'CheckID':'serfHealth'}}",
            "0 {'Node':'holder','Service':{'ID':'consul'}}", "0 {'Node':'holder','Check':{'CheckID':'serfHealth','Status':'passing'}}",
            "0 {'Node':'failed','Checks':[{'CheckID':'serfHealth','Status':'critical'}]}", "3 {'ID':'s','Node':'holder'}");

        Inventory prepared = Handover.Prepare(source, new Findings()).ToInventory();

        Assert.Equal(
            ["holder _migration passing", "failed _migration critical"],
            prepared.Ids.Where(id => id.Node.Length > 0).Select(id => $"{id.Node} {id.Name} {prepared[id].Text("Status")}"));
    }

    [Fact]
    [Searched]
    public void Damaged_records_are_format_errors()
    {
        var random = new Random(FreshSeed.Or(1));
        IReadOnlyList<StateRecord> records = Archives.Of(
            "22 {'Kind':'proxy-defaults','Name':'global','Config':{'a':[1,true]}}", "0 {'Node':'n','Checks':[{'CheckID':'c'}]}").Records;
        for (int round = 0; round < 1000; round++)
        {
            StateRecord record = records[round % records.Count];
            byte[] body = record.Body.ToArray();
            body[random.Next(body.Length)] = (byte)random.Next(256);

            Exception? failure = Record.Exception(() => new Inventory(SnapshotImport.Convert([record with { Body = body }], new())));

            Assert.True(failure is null or MsgPackFormatException, failure?.ToString());
        }
    }

    private static string Check(string record)
    {
        var findings = new Findings();
        ImportRules.Check(Handover.Prepare(Archives.Of(record).Import(findings), findings), findings);
        return string.Join('\n', findings.Lines);
    }
}
