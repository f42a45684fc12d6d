using K8sConsul.Cli.Commands.Migration;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Tests.Migration;

public sealed class ExportTests
{
    private readonly Findings _findings = new();

    [Fact]
    public void Intentions_that_cannot_be_expressed_never_allow()
    {
        StateArchive export = Export("allow", """
            22 {'Kind':'service-intentions','Name':'db','Sources':[{'Name':'*','Action':'allow'},
                {'Name':'web','Permissions':[{'Action':'allow'}]},{'Name':'api','Peer':'east','Action':'allow'}]}
            """);

        Assert.Equal(
            ["* db allow 8", "web db deny 9", "* * deny 5"],
            export.All(CommandType.LegacyIntention)
                .Select(i => $"{i.Text("SourceName")} {i.Text("DestinationName")} {i.Text("Action")} {i["Precedence"]}"));
        Assert.Equal(2, _findings.Lines.Count(line => line.StartsWith("Loss: intention", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_allow_does_not_spread_to_another_spelling()
    {
        StateArchive export = Export(
            "deny", "0 {'Node':'n','Service':{'Service':'db'}}", "12 {'SourceName':'web','DestinationName':'DB','Action':'allow'}");

        Assert.Equal("deny", export.All(CommandType.LegacyIntention).Single().Text("Action"));
    }

    [Theory]
    [InlineData("allow", "allow", "allow", false)]
    [InlineData("deny", "deny", "deny", false)]
    [InlineData("allow", "deny", "deny", true)]
    public void Intentions_to_two_spellings_become_one(string toUpper, string toLower, string expected, bool isLoss)
    {
        StateArchive export = Export(
            "deny",
            $"12 {{'SourceName':'web','DestinationName':'DB','Action':'{toUpper}'}}",
            $"12 {{'SourceName':'web','DestinationName':'db','Action':'{toLower}'}}");

        Assert.Equal((expected, isLoss), (export.All(CommandType.LegacyIntention).Single().Text("Action"), _findings.Has(Severity.Loss)));
    }

    [Theory]
    [InlineData("22 {'Kind':'service-defaults','Name':'db','Protocol':'http','ModifyIndex':9}", null)]
    [InlineData("22 {'Kind':'service-defaults','Name':'db','Protocol':'grpc'}", "service-defaults/db\": removed")]
    [InlineData("0 {'Node':'n','Service':{'Service':'db'}}", "also applies to \"db\"")]
    public void An_entry_that_reaches_another_spelling_is_a_loss_unless_that_has_the_same(string other, string? expected)
    {
        StateArchive export = Export("deny", "22 {'Kind':'service-defaults','Name':'DB','Protocol':'http'}", other);

        Assert.Equal("DB", export.All(CommandType.ConfigEntry).Single().Text("Name"));
        Assert.Equal(expected is null ? 0 : 1, _findings.All.Count());
        Assert.All(_findings.Lines, line => Assert.Contains(expected!, line, StringComparison.Ordinal));
    }

    [Fact]
    public void Settings_of_auth_methods_get_their_older_form_or_are_a_loss()
    {
        StateArchive export = Export("deny", "27 {'Name':'m','Type':'jwt','Config':{'ClockSkewLeeway':'5s','MaxJWTAge':'1h'}}");

        Fields config = export.All(CommandType.AclAuthMethodSet).Single().Map("Config");
        Assert.Equal("5000000000 1h", $"{config["ClockSkewLeeway"]} {config.Text("MaxJWTAge")}");
        Assert.Contains("logins fail until you remove \"MaxJWTAge\"", Assert.Single(_findings.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void An_export_has_no_mark_of_K8sConsul()
    {
        StateArchive ours = Archives.Of("16 {'Key':'mesh-records'}", "16 {'Key':'version-2-fields'}", "16 {'Key':'format-version.8'}");
        var settings = new DatacenterSettings("dc1", HasAcls: false, "allow", "allow");

        StateArchive export = new LegacyExport(ours with { Header = ours.Header with { Version = 8 } }, settings, _findings).Convert();

        Assert.Equal((0, 0L), (export.Records.Count, export.Header.Version));
    }

    [Theory]
    [InlineData("deny", "read", "deny", true)]
    [InlineData("read", "write", "deny", true)]
    [InlineData("read", "", "allow", true)]
    [InlineData("read", "read", "allow", false)]
    [InlineData("write", "write", "deny", false)]
    [InlineData("", "write", "deny", false)]
    public void Operator_access_does_not_override_a_mesh_rule(string mesh, string ofRole, string aclDefault, bool isDenied)
    {
        StateArchive export = Export(
            aclDefault,
            $$"""19 {'ID':'m','Name':'m','Rules':'mesh = \'{{mesh}}\''}""",
            $$"""19 {'ID':'o','Name':'o','Rules':'operator = \'{{ofRole}}\''}""",
            "23 {'ID':'r','Name':'r','Policies':[{'ID':'o'}]}",
            "17 {'AccessorID':'t','Policies':[{'ID':'m'}],'Roles':[{'ID':'r'}]}");

        string linked = export.All(CommandType.AclTokenSet).Single().Maps("Policies").Last().Text("ID");
        Fields policy = export.All(CommandType.AclPolicySet).Single(policy => policy.Text("ID") == linked);
        Assert.Equal((isDenied, isDenied), (policy.Text("Rules") == "operator = \"deny\"", _findings.Has(Severity.Loss)));
    }

    [Fact]
    public void A_method_loses_all_binding_rules_or_none()
    {
        StateArchive export = Export(
            "deny",
            "25 {'ID':'1','AuthMethod':'a','BindType':'role'}",
            "25 {'ID':'2','AuthMethod':'a','BindType':'policy'}",
            "25 {'ID':'3','AuthMethod':'b','BindType':'service'}");

        Assert.Equal("3", Assert.Single(export.Records).Decode().Text("ID"));
    }

    [Theory]
    [InlineData("201 {'Name':'east'}", "peering \"east\"")]
    [InlineData("22 {'Kind':'mesh'}", "mesh/mesh")]
    [InlineData("22 {'Kind':'service-resolver','Name':'a','Redirect':{'Service':'a','Peer':'east'}}", "redirect to a peer")]
    [InlineData("22 {'Kind':'service-resolver','Name':'a','Failover':{'*':{'Targets':[{'Peer':'east'}]}}}", "\"Targets\"")]
    [InlineData("22 {'Kind':'service-router','Name':'a','Routes':[{'Destination':{'RetryOn':['east']}}]}", "\"RetryOn\"")]
    [InlineData("0 {'Node':'n','Service':{'ID':'s','Proxy':{'Upstreams':[{'DestinationPeer':'east'}]}}}", "upstreams in peers")]
    public void Later_records_and_fields_are_listed_and_removed(string record, string expected)
    {
        Assert.DoesNotContain(Export("deny", record).Records, kept => kept.Body.Span.IndexOf("east"u8) >= 0);
        Assert.Contains(expected, Assert.Single(_findings.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void History_and_deadlines_are_losses_and_their_keys_stay()
    {
        StateArchive export = Export(
            "deny",
            "2 {'Key':'app/k'}",
            "206 {'Prefix':'app/','Versions':10}",
            "206 {'Prefix':'app/tmp/','Versions':0}",
            "209 {'Key':'app/k','Value':'former'}",
            "210 {'Key':'app/k'}",
            "210 {'Key':'other'}",
            "16 {'Key':'format-version.10'}");

        Assert.Equal(CommandType.Kv, Assert.Single(export.Records).Type);
        Assert.Equal(
            [
                "Loss: deadlines of keys: Consul 1.8.7 cannot store it, so the keys with a TTL become permanent",
                "Loss: history of keys: Consul 1.8.7 cannot store it, so the versions below \"app/\" are lost",
            ],
            _findings.Lines);
    }

    [Fact]
    public void Inherited_protocols_and_failover_targets_get_their_older_form()
    {
        Fields[] entries = [.. Export(
            "deny",
            "22 {'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'http'}}",
            "22 {'Kind':'service-defaults','Name':'a'}",
            "22 {'Kind':'service-resolver','Name':'a','Failover':{'*':{'Targets':[{'Datacenter':'dc2'}]}}}").All(CommandType.ConfigEntry)];

        Assert.Equal("http", entries[1].Text("Protocol"));
        Assert.Equal(["dc2"], entries[2].Map("Failover").Map("*").Texts("Datacenters"));
        Assert.Empty(_findings.Lines);
    }

    private StateArchive Export(string aclDefault, params string[] records) =>
        new LegacyExport(Archives.Of(records), new DatacenterSettings("dc1", HasAcls: true, aclDefault, "deny"), _findings).Convert();
}
