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
