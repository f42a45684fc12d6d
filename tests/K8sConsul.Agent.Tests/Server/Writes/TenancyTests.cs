using K8sConsul.Agent.Http;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>
/// Goal: no write ignores a namespace or a partition, and none takes a user's key for one. Method: each example of a route gets one in its
/// query, and in each object of its body.
/// </summary>
public sealed class TenancyTests
{
    /// <summary>These ignore unknown fields, and nothing that a server stores of them has a tenant in Consul Enterprise.</summary>
    private static readonly string[] _withoutTenant = ["Connect", "Definition", "Remote"];

    private static readonly Lazy<Task<StartingState>> _start = new(StartingState.SmallAsync);
    private static readonly DeclaredExample[] _examples = [.. DeclaredExample.OfWrites.Where(declared => !declared.Route.IsInternal)];

    [Theory]
    [InlineData("ns")]
    [InlineData("partition")]
    public void Every_write_refuses_another_tenant_in_its_query(string parameter) =>
        Assert.All(_examples.Concat(RegistrationTrial.Examples), declared =>
        {
            Assert.Contains("Consul Enterprise feature", RefusalOf(declared, ["query", parameter], "team-a"), StringComparison.Ordinal);
            Assert.Null(RefusalOf(declared, ["query", parameter], "default"));
        });

    [Theory]
    [InlineData("Namespace")]
    [InlineData("Partition")]
    public async Task Every_record_of_a_body_refuses_another_tenant(string name)
    {
        List<string> accepted = [];
        int sent = 0;
        foreach (DeclaredExample declared in _examples)
        {
            foreach (string[] record in RecordsOf(declared).Where(record => RefusalOf(declared, [.. record, name], "team-a") is null))
            {
                // The decoder must refuse what the rule leaves to it.
                await using LoneServer server = await LoneServer.StartAsync((await _start.Value).State);
                var script = new RequestScript(number: 1, StartingState.Holder, (_, request) => server.SendAsync(request));
                var tenant = Variation.Text(new RequestField([.. record, name], FieldKind.Text), "team-a");
                Exchange exchange = await script.RunAsync(new RequestCase(declared, [tenant]));
                sent++;
                if (exchange.Reply.IsAccepted)
                {
                    accepted.Add($"{declared}: {tenant}");
                }
            }
        }

        Assert.True(sent > 0 && accepted.Count == 0, string.Join('\n', accepted));
    }

    [Fact]
    public void The_keys_of_a_map_name_no_tenant() => Assert.All(
        from declared in _examples.Concat(RegistrationTrial.Examples)
        from field in RequestFields.Of(declared)
        where field is { Kind: FieldKind.Map, HoldsTexts: true }
        select (Declared: declared, Map: field),
        found => Assert.Null(RefusalOf(found.Declared, [.. found.Map.Path, "namespace"], "team-a")));

    /// <summary>The paths of the objects in a body that are neither maps nor within free-form values.</summary>
    private static IEnumerable<string[]> RecordsOf(DeclaredExample declared)
    {
        IReadOnlyList<RequestField> fields = RequestFields.Of(declared);
        return fields
            .Where(field => field.Path is ["body", .., var member] && !char.IsAsciiDigit(member[0]))
            .Select(field => field.Path[..^1])
            .DistinctBy(path => string.Join('.', path))
            .Where(path => !fields.Any(field => field.Kind == FieldKind.Map && field.Path.SequenceEqual(path)))
            .Where(path => !path.Intersect(["Meta", "NodeMeta", "Config", .. _withoutTenant]).Any());
    }

    private static string? RefusalOf(DeclaredExample declared, string[] path, string tenant)
    {
        (ApiRoute route, ApiOperation operation, RequestExample example) = declared;
        object parts = JsonTree.Replace(RequestTemplate.Parse(example.Target, example.Body), path, _ => tenant);
        GeneratedRequest generated = RequestTemplate.ToRequest(operation.Method, route.Path, parts);
        ApiRequest request = LoneServer.ToRequest(generated, new ApiSource("n", "dc1", string.Empty));
        return NamespaceRule.RefuseWrite(request, route, operation, new HeaderDictionary());
    }
}
