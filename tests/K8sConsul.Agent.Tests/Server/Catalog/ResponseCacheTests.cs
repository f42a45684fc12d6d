using System.Globalization;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>Answers that are given again are those that the state would give.</summary>
public sealed class ResponseCacheTests
{
    private static readonly Authorizer _all = Authorizer.Unlimited;

    private readonly StoreLog _log = new();
    private readonly FakeHeap _heap = new(100_000_000);
    private readonly HealthEndpoints _health;

    public ResponseCacheTests()
    {
        StateReader reader = _log.NewReader();
        var time = new ManualTime();
        _health = new HealthEndpoints(reader, new ResponseCache(reader, new MemoryBudget(_heap, time), time), TestMetrics.New());
    }

    [Theory]
    [InlineData(10_000_000, true)]
    [InlineData(70_000_000, false)]
    public async Task A_large_body_is_encoded_as_a_whole_only_while_memory_is_free(long allocatedBytes, bool isCached)
    {
        _heap.AllocatedBytes = allocatedBytes;
        for (int node = 0; node < 400; node++)
        {
            Register($"n{node}", "web", CheckStatus.Passing);
        }

        using ApiResponse first = await AskAsync("web", "", _all);
        using ApiResponse second = await AskAsync("web", "", _all);
        using ApiResponse third = await AskAsync("web", "", _all);

        Assert.Equal((isCached, isCached), (second.IsComplete, !third.FixedBody.IsEmpty));
    }

    [Fact]
    public async Task The_third_who_asks_gets_the_bytes_of_the_second()
    {
        Register("n1", "web", CheckStatus.Passing);
        ReadOnlyMemory<byte> second = default;
        for (int time = 1; time <= 3; time++)
        {
            ApiResponse answer = await AskAsync("web", "passing", _all);
            Assert.Equal(time == 3, !answer.FixedBody.IsEmpty);
            Assert.True(time < 3 || answer.Body.Span.SequenceEqual(second.Span));
            second = answer.Body;
        }
    }

    [Fact]
    public async Task Who_sees_less_is_not_given_what_others_see()
    {
        Register("n1", "web", CheckStatus.Passing);
        Authorizer none = Authorizer.Compile([], allowsByDefault: false, "nobody");
        for (int time = 1; time <= 3; time++)
        {
            Assert.Contains("alive-web", Text(await AskAsync("web", "", _all)), StringComparison.Ordinal);
            Assert.Equal("2 []", Text(await AskAsync("web", "", none)));
        }
    }

    /// <summary>After each of many random changes every question is asked often enough to be kept, and once in a way that nobody asked before.</summary>
    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Nothing_that_changes_is_missed(int seed)
    {
        var random = new Random(seed);
        string[] questions = ["", "passing", "tag=t1", "node-meta=zone:a", "filter=Checks.Status!=critical"];
        int repeated = 0;
        for (int step = 0; step < 300; step++)
        {
            Change(random);
            foreach (string service in (string[])["web", "db"])
            {
                foreach (string question in questions)
                {
                    string anew = Text(await AskAsync(service, string.Create(CultureInfo.InvariantCulture, $"{question}&step={step}"), _all));
                    for (int time = 1; time <= 3; time++)
                    {
                        ApiResponse answer = await AskAsync(service, question, _all);
                        Assert.Equal(anew, Text(answer));
                        repeated += answer.FixedBody.IsEmpty ? 0 : 1;
                    }
                }
            }
        }

        Assert.True(repeated > 100, $"only {repeated} answers were given again");
    }

    private void Change(Random random)
    {
        string node = $"n{random.Next(3)}";
        string service = random.Next(2) == 0 ? "web" : "db";
        switch (random.Next(8))
        {
            case 0:
                _log.Apply(new DeregisterCommand(node, string.Empty, string.Empty));
                break;
            case 1:
                _log.Apply(new DeregisterCommand(node, service, string.Empty));
                break;
            case 2:
                _log.Apply(new DeregisterCommand(node, string.Empty, "alive-" + service));
                break;
            case 3:
                var other = new StateStore();
                other.Apply((ulong)random.Next(1, 40), Registration(node, service, CheckStatus.Warning, random.Next(100)));
                other.Publish();
                _log.Replace(other.Current);
                break;
            case 4:
                _log.Apply(new RegisterCommand { Node = Node(node, random.Next(3)) });
                break;
            default:
                string[] states = [CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];
                _log.Apply(Registration(node, service, states[random.Next(3)], random.Next(3)));
                break;
        }
    }

    private void Register(string node, string service, string status) => _log.Apply(Registration(node, service, status, variant: 0));

    private static NodeRecord Node(string name, int variant) => new()
    {
        Node = name,
        Address = string.Create(CultureInfo.InvariantCulture, $"10.0.0.{variant}"),
        Meta = variant % 2 == 0 ? StringMap.Of(("zone", "a")) : null,
    };

    private static RegisterCommand Registration(string node, string service, string status, int variant) => new()
    {
        Node = Node(node, variant),
        Service = new ServiceRecord
        {
            Node = node,
            Id = service,
            Service = service,
            Port = 80 + variant,
            Tags = [$"t{variant % 2}"],
            Meta = StringMap.Of(("long", new string('x', 512))),
        },
        Checks = [new CheckRecord { Node = node, CheckId = "alive-" + service, Name = "alive", Status = status, ServiceId = service, ServiceName = service }],
    };

    private ValueTask<ApiResponse> AskAsync(string service, string query, Authorizer authorizer) => _health.ServiceAsync(
        new ApiRequest
        {
            Method = "GET",
            Path = "/v1/health/service/" + service,
            Argument = service,
            Query = ApiQuery.Parse(query)!,
            Source = new ApiSource("n", "dc1", "127.0.0.1"),
            Authorizer = authorizer,
        },
        TestContext.Current.CancellationToken);

    private static string Text(ApiResponse answer) =>
        answer.Headers.First(h => h.Key == "X-Consul-Index").Value + " " + Encoding.UTF8.GetString(answer.Body.Span);
}
