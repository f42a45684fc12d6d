using System.Text;
using K8sConsul.Agent.Api;
using K8sConsul.Api;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Local;

public sealed class RemoteNodeReaderTests
{
    private const string Services = """
        {
          "Node": { "Node": "n1", "Address": "10.0.0.1", "Meta": { "Services": "{" } },
          "Services": {
            "web": { "ID": "web", "Service": "web", "Port": 81, "Tags": ["a } \\\" ] b", "\\\\"] },
            "Services": { "ID": "Services", "Service": "db", "Meta": { "k": "v" } }
          }
        }
        """;

    private const string Checks = """[{ "CheckID": "c", "ServiceID": "web", "Interval": "", "ServiceTags": ["a } \\\" ] b", "\\\\"] }]""";

    private readonly string[] _tags = ["a } \\\" ] b", "\\\\"];

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(10_000)]
    public async Task Records_that_arrive_in_pieces_share_their_tags_with_the_registrations(int pieceBytes)
    {
        var own = new ServiceRecord { Node = "n1", Id = "web", Service = "web", Port = 80, Tags = _tags };
        var reader = new RemoteNodeReader(
            "n1", LocalSnapshot.Empty.WithService(new LocalService { Record = own, Source = RegistrationSource.Api }));

        await reader.ReadServicesAsync(InPieces(Services, pieceBytes), TestContext.Current.CancellationToken);
        await reader.ReadChecksAsync(InPieces(Checks, pieceBytes), TestContext.Current.CancellationToken);

        RemoteNode node = reader.Finish();
        Assert.Equal(("10.0.0.1", "{"), (node.Info!.Address, node.Info.Meta["Services"]));
        Assert.Equal(["Services", "web"], node.Services.Keys);
        Assert.Equal(81, node.Services["web"].Port);
        Assert.Same(_tags, node.Services["web"].Tags);
        Assert.Same(_tags, node.Checks["c"].ServiceTags);
    }

    [Fact]
    public async Task A_response_that_ends_early_is_never_taken_for_a_node_with_fewer_services()
    {
        for (int length = 0; length < Services.Length; length++)
        {
            var reader = new RemoteNodeReader("n1", LocalSnapshot.Empty);
            using ApiResponse response = InPieces(Services[..length], pieceBytes: 16);

            await Assert.ThrowsAnyAsync<GoJsonException>(() => reader.ReadServicesAsync(response, TestContext.Current.CancellationToken));
        }
    }

    private static ApiResponse InPieces(string json, int pieceBytes) => new()
    {
        Stream = async (output, cancellationToken) =>
        {
            foreach (byte[] piece in Encoding.UTF8.GetBytes(json).Chunk(pieceBytes))
            {
                await output.WriteAsync(piece, cancellationToken);
            }
        },
    };
}
