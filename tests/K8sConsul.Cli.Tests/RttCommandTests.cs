using System.Text;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests;

/// <summary>Coordinates that a development agent never has: of several nodes, segments and areas.</summary>
public sealed class RttCommandTests
{
    private const string Self = """{"Config":{"NodeName":"n1","Datacenter":"dc1"}}""";

    private const string Nodes = """
        [{"Node":"n1","Segment":"","Coord":{"Vec":[0.01,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}},
         {"Node":"n1","Segment":"alpha","Coord":{"Vec":[0.5,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}},
         {"Node":"n2","Segment":"","Coord":{"Vec":[0.01,0.003,0,0.004,0,0,0,0],"Error":0.2,"Adjustment":0.0001234,"Height":0.0002}},
         {"Node":"near","Segment":"","Coord":{"Vec":[0.01,0,0,0,0,0,0,0],"Error":0.2,"Adjustment":-0.5,"Height":0.0002}},
         {"Node":"client","Segment":"alpha","Coord":{"Vec":[0.4,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}},
         {"Node":"none","Segment":"","Coord":null}]
        """;

    private const string Datacenters = """
        [{"Datacenter":"dc1","AreaID":"wan","Coordinates":[{"Node":"n1","Segment":"","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}}]},
         {"Datacenter":"dc2","AreaID":"wan","Coordinates":[{"Node":"n1","Segment":"","Coord":{"Vec":[0,0.08,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}}]},
         {"Datacenter":"dc3","AreaID":"other","Coordinates":[{"Node":"n3","Segment":"","Coord":{"Vec":[0,0.08,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}}]}]
        """;

    public static TheoryData<string, string, string> Estimates => new()
    {
        { "n1 n2", "Estimated n1 <-> n2 rtt: 5.333 ms (using LAN coordinates)\n", "" },
        { "n2", "Estimated n2 <-> n1 rtt: 5.333 ms (using LAN coordinates)\n", "" },
        { "N2", "", "Could not find a coordinate for node \"N2\"\n" },
        { "n1 near", "Estimated n1 <-> near rtt: 0.210 ms (using LAN coordinates)\n", "" },
        { "client n1", "Estimated client <-> n1 rtt: 100.020 ms (using LAN coordinates)\n", "" },
        { "n1 client", "Estimated n1 <-> client rtt: 100.020 ms (using LAN coordinates)\n", "" },
        { "client n2", "", "Could not find a coordinate for node \"client\"\n" },
        { "n1 none", "", "Could not find a coordinate for node \"none\"\n" },
        { "-wan n1.dc2", "Estimated n1.dc2 <-> n1.dc1 rtt: 80.020 ms (using WAN coordinates)\n", "" },
        { "-wan n1.dc1 n3.dc3", "", "Could not find a coordinate for node \"n1.dc1\"\n" },
    };

    [Theory]
    [MemberData(nameof(Estimates))]
    public async Task The_time_is_that_between_two_coordinates_of_one_space(string arguments, string output, string error)
    {
        await using HttpPeer agent = StartAgent(Nodes);
        RunResult result = await Runs.OursAsync(RunOf(arguments), new Normaliser(), agent.Address);
        Assert.Equal(new RunResult(output, error, error.Length > 0 ? 1 : 0), result);
    }

    [Theory]
    [MemberData(nameof(Estimates))]
    [FullTier(Part.Integrations)]
    public async Task The_real_program_says_the_same(string arguments, string output, string error)
    {
        await using HttpPeer agent = StartAgent(Nodes);
        RunResult result = await Runs.RealAsync(RunOf(arguments), new Normaliser(), agent.Address);
        Assert.Equal(new RunResult(output, error, error.Length > 0 ? 1 : 0), result);
    }

    /// <summary>Consul's program ends in a panic here.</summary>
    [Fact]
    public async Task Coordinates_of_different_dimensions_are_refused()
    {
        await using HttpPeer agent = StartAgent("""[{"Node":"a","Coord":{"Vec":[1,2]}},{"Node":"b","Coord":{"Vec":[1]}}]""");
        RunResult result = await Runs.OursAsync(RunOf("a b"), new Normaliser(), agent.Address);
        Assert.Equal(new RunResult(string.Empty, "The coordinates of \"a\" and \"b\" have different dimensions\n", 1), result);
    }

    private static ProgramRun RunOf(string arguments) => new(["rtt", .. arguments.Split(' ')]);

    private static HttpPeer StartAgent(string nodes)
    {
        return new HttpPeer(request => Task.FromResult(request.Target switch
        {
            "/v1/agent/self" => Answer(200, Self),
            "/v1/coordinate/nodes" => Answer(200, nodes),
            "/v1/coordinate/datacenters" => Answer(200, Datacenters),
            _ => Answer(404, string.Empty),
        }));
    }

    private static PeerAnswer Answer(int status, string body) => new(status, [], Encoding.UTF8.GetBytes(body));
}
