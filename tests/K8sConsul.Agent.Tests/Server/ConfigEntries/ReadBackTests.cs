using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Tests.ConfigEntries;

/// <summary>Declarative clients compare what they read with what they wrote.</summary>
public sealed class ReadBackTests
{
    private const string Default = "'Namespace':'default','Partition':'default'";

    private readonly StoreLog _log = new();

    /// <summary>The at sign stands for the fields of a <see cref="TenantReference"/>.</summary>
    public static TheoryData<string> References =>
    [
        "'Kind':'service-router','Routes':[{'Destination':{@,'Service':'b'}}]",
        "'Kind':'service-splitter','Splits':[{@,'Weight':100}]",
        "'Kind':'service-resolver','Redirect':{@,'Service':'b'}",
        "'Kind':'service-resolver','Failover':{'*':{@,'Service':'b'}}",
        "'Kind':'service-resolver','Failover':{'*':{'Targets':[{@,'Service':'b'}]}}",
        "'Kind':'ingress-gateway','Listeners':[{'Port':1,'Protocol':'http','Services':[{@,'Name':'b'}]}]",
        "'Kind':'terminating-gateway','Services':[{@,'Name':'b'}]",
        "'Kind':'service-defaults','UpstreamConfig':{'Defaults':{@},'Overrides':[{@,'Name':'b'}]}",
    ];

    [Theory]
    [MemberData(nameof(References))]
    public async Task The_default_namespace_is_kept_once_all_servers_can_store_it(string members)
    {
        ConfigEntry entry = Parse(members.Replace("@", Default, StringComparison.Ordinal));
        Assert.Null(entry.Validate());
        Assert.Contains("'Namespace':'default'", Json(entry), StringComparison.Ordinal);
        _log.Apply(new ConfigEntryCommand([new(Parse("'Kind':'proxy-defaults','Config':{'protocol':'http'}", "global"))]));

        ConfigEntry during = await WriteAsync(entry, obstacle: "a server of 2.0");
        Assert.Equal(FormatVersion.ServiceMesh, during.RequiredVersion());
        Assert.True(entry.WithoutTenancy().HasSameContent(during));

        Assert.True(entry.HasSameContent(await WriteAsync(entry, obstacle: null)));
    }

    [Theory]
    [MemberData(nameof(References))]
    public void Another_namespace_or_partition_is_refused(string members) => Assert.All(
        ["'Namespace':'shop'", "'partition':'shop'"],
        field => Assert.Contains(
            "Consul Enterprise feature",
            Assert.Throws<MeshFormatException>(() => Parse(members.Replace("@", field, StringComparison.Ordinal))).Message,
            StringComparison.Ordinal));

    [Fact]
    public void A_namespace_alone_is_no_redirect() =>
        Assert.Contains("is empty", Parse($"'Kind':'service-resolver','Redirect':{{{Default}}}").Validate(), StringComparison.Ordinal);

    [Fact]
    public void The_defaults_of_an_ingress_gateway_show_limits_of_zero() => Assert.Contains(
        "'Defaults':{'MaxConnections':0,'MaxPendingRequests':4,'MaxConcurrentRequests':0}",
        Json(Parse("'Kind':'ingress-gateway','Defaults':{'MaxConnections':0,'MaxPendingRequests':4}")),
        StringComparison.Ordinal);

    [Fact]
    public void Exports_without_services_have_no_list() =>
        Assert.DoesNotContain("'Services'", Json(Parse("'Kind':'exported-services'", "default")), StringComparison.Ordinal);

    private static ConfigEntry Parse(string members, string name = "a") =>
        MeshJson.ParseEntry(Encoding.UTF8.GetBytes($"{{'Name':'{name}',{members}}}".Replace('\'', '"'))).Normalize();

    private static string Json(ConfigEntry entry) => Encoding.UTF8.GetString(MeshJson.Serialize(entry)).Replace('"', '\'');

    private async Task<ConfigEntry> WriteAsync(ConfigEntry entry, string? obstacle)
    {
        var writer = new ConfigEntryWriter(_log.Store, TestWritePath.Behind(new(_log.Store, (_, _) => new(obstacle)), _log.Store, _log));
        Assert.True(await writer.WriteAsync(new ConfigEntryChange(entry), cas: null, CancellationToken.None));
        return _log.Store.Current.ConfigEntry(entry.Kind, entry.Name).Entry!;
    }
}
