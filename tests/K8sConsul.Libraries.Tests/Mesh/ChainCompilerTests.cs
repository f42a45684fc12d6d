using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

public sealed class ChainCompilerTests
{
    private const string SplitA = "service-splitter a 'Splits':[{'Weight':50},{'Weight':50,'Service':'b'}]";
    private const string SplitB = "service-splitter b 'Splits':[{'Weight':20},{'Weight':80,'Service':'c'}]";
    private const string RedirectA = "service-resolver a 'Redirect':{'Service':'b'}";
    private const string SubsetsA = "service-resolver a 'DefaultSubset':'v','Subsets':{'v':{}}";

    private static readonly ChainRequest _request = new("a", "dc1", "td.consul");

    /// <summary>Brackets are a router, parentheses a splitter, and bars separate failover targets.</summary>
    [Theory]
    [InlineData("a.dc1")]
    [InlineData("(50 a.dc1, 10 b.dc1, 40 c.dc1)", SplitA, SplitB)]
    [InlineData("[(20 b.dc1, 80 c.dc1), a.dc1]", "service-router a 'Routes':{'Destination':{'Service':'b'}}", SplitB, "service-router b")]
    [InlineData("[v.a.dc1, (50 v.a.dc1, 50 b.dc1)]", "service-router a 'Routes':{'Destination':{'ServiceSubset':'v'}}", SplitA, SubsetsA)]
    [InlineData("b.dc1", RedirectA, SplitB)]
    [InlineData("v.a.dc2", SubsetsA + ",'Redirect':{'Datacenter':'dc2'}")]
    [InlineData("v.a.dc1|v.a.dc2", SubsetsA + ",'Failover':{'*':{'Datacenters':['dc1','dc2']}}")]
    [InlineData("v.a.dc1|b.dc1", SubsetsA + ",'Failover':{'*':{'Service':'c'},'v':{'Service':'b'}}")]
    [InlineData("v.a.dc1|b.dc1", SubsetsA + ",'Failover':{'*':{'Service':'b'}}", "service-resolver b 'Failover':{'*':{'Service':'a'}}")]
    [InlineData("v.a.dc1|a.external.p", SubsetsA + ",'Failover':{'*':{'Targets':{'Peer':'p'}}}")]
    public void Entries_become_a_chain(string expected, params string[] entries)
    {
        DiscoveryChain chain = Compile(_request, entries);
        Assert.Equal(expected, Draw(chain, chain.StartNode));
        Assert.Equal(entries.Length == 0, chain.Default);
        Assert.Equal(Text(chain), Text(MeshJson.Parse<DiscoveryChain>(MeshJson.Serialize(chain), strict: true)));
    }

    [Theory]
    [InlineData("circular resolver redirect", RedirectA, "service-resolver b 'Redirect':{'Service':'a'}")]
    [InlineData("circular reference", SplitA, "service-splitter b 'Splits':{'Weight':100,'Service':'a'}")]
    [InlineData("service \"b\" has \"tcp\" which is not \"http\"", SplitA, "service-defaults b 'Protocol':'tcp'")]
    [InlineData("cannot define subsets", SubsetsA, "service-defaults a 'ExternalSNI':'x'")]
    [InlineData("two different targets", SubsetsA, "service-router a 'Routes':{'Destination':{'Service':'v.a'}}")]
    public void Contradictions_are_refused(string expected, params string[] entries)
    {
        Assert.False(ChainCompiler.TryCompile(Entries([AllHttp, .. entries]), _request, out _, out string? error));
        AssertError(expected, error);
    }

    [Theory]
    [InlineData(40)]
    [InlineData(100)]
    public void Nested_splitters_are_bounded(int levels)
    {
        IEnumerable<string> splitters = Enumerable.Range(0, levels).SelectMany(i => "ab".Select(name =>
            $"service-splitter {name}{i} 'Splits':[{{'Weight':50,'Service':'a{i + 1}'}},{{'Weight':50,'Service':'b{i + 1}'}}]"));
        ConfigEntrySet entries = Entries([AllHttp, .. splitters]);
        Assert.False(ChainCompiler.TryCompile(entries, _request with { Service = "a0" }, out _, out string? error));
        AssertError("too large", error);
    }

    [Fact]
    public void Overrides_count_only_where_they_change_something()
    {
        const string Remote = "service-defaults a 'MeshGateway':{'Mode':'remote'}";
        ChainRequest local = _request with { Overrides = new() { OverrideMeshGateway = new() { Mode = "local" } } };
        Assert.Empty(Compile(local, Remote).CustomizationHash);
        Assert.Empty(Target(local).MeshGateway.Mode);
        Assert.Equal("local", Target(local with { EvaluateInDatacenter = "dc2" }).MeshGateway.Mode);
        Assert.Equal("remote", Target(_request with { EvaluateInDatacenter = "dc2" }).MeshGateway.Mode);
        Assert.Equal("a.default.dc1.internal.td.consul", Target(_request).Sni);

        DiscoveryChain tcp = Compile(_request with { Overrides = new() { OverrideProtocol = "tcp" } }, SplitA);
        Assert.Equal(("tcp", "a.dc1", 8), (tcp.Protocol, Draw(tcp, tcp.StartNode), tcp.CustomizationHash.Length));

        static ChainTarget Target(ChainRequest request) => Assert.Single(Compile(request, Remote).Targets).Value;
    }

    [Fact]
    [Searched]
    public void Accepted_changes_never_break_a_chain()
    {
        var random = new Random(FreshSeed.Or(3));
        string[] names = ["a", "b", "c", "d"];
        List<ConfigEntry> stored = [];
        for (int step = 0; step < 2000; step++)
        {
            string name = random.Pick(names);
            string target = $"'Service':'{random.Pick(names)}','ServiceSubset':'{random.Pick("", "", "v")}'";
            ConfigEntry entry = Entry(random.Pick(
                AllHttp,
                $"service-defaults {name} 'Protocol':'{random.Pick("", "http", "tcp")}'",
                $"service-router {name} 'Routes':{{'Destination':{{{target}}}}}",
                $"service-splitter {name} 'Splits':{{'Weight':100,{target}}}",
                $"service-resolver {name} 'Redirect':{{{target}}}",
                $"service-resolver {name} 'Subsets':{{'v':{{}}}},'Failover':{{'*':{{{target}}}}}"));
            bool deletes = random.Next(2) == 0;
            var before = new ConfigEntrySet(stored);
            List<ConfigEntry> next = stored.FindAll(other => other.Kind != entry.Kind || other.Name != entry.Name);
            next.AddRange(deletes ? [] : [entry]);
            bool compiles = names.All(service =>
                ChainCompiler.TryCompile(new ConfigEntrySet(next), _request with { Service = service }, out _, out _));
            string? error = deletes
                ? ConfigEntryGraph.CheckDelete(before, entry.Kind, entry.Name)
                : ConfigEntryGraph.CheckWrite(before, entry);
            Assert.Equal(compiles, error is null);
            stored = compiles ? next : stored;
        }
    }

    private static DiscoveryChain Compile(ChainRequest request, params string[] entries)
    {
        Assert.True(ChainCompiler.TryCompile(Entries([AllHttp, .. entries]), request, out DiscoveryChain? chain, out string? error), error);
        return chain;
    }

    private static string Draw(DiscoveryChain chain, string key) => chain.Nodes[key] switch
    {
        { Resolver: { } resolver } => string
            .Join('|', (resolver.Failover?.Targets ?? []).Prepend(resolver.Target).Select(id => chain.Targets[id].Id))
            .Replace(".default.default", string.Empty, StringComparison.Ordinal),
        { Routes: [_, ..] routes } => $"[{string.Join(", ", routes.Select(route => Draw(chain, route.NextNode)))}]",
        var splitter => $"({string.Join(", ", splitter.Splits.Select(split => $"{split.Weight} {Draw(chain, split.NextNode)}"))})",
    };
}
