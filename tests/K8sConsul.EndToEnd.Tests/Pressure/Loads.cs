using System.Text.Json;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Server;
using K8sConsul.Server.Settings;

namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>Carries out one <see cref="Load"/>. Each ends when it is cancelled, or after a bounded number of requests.</summary>
internal sealed class Loads(Caller caller, int seed, CancellationToken stop)
{
    /// <summary>The beginning of the IDs of all that <see cref="LoadKind.Registrations"/> registers.</summary>
    public const string RegisteredPrefix = "pressure-";

    private const int RequestsMax = 2000;

    private static readonly string[] _largeReads =
    [
        $"/v1/kv/{StoredValues.Prefix}?recurse", $"/v1/health/service/{PressureSite.LargeService}?", "/v1/health/state/any?",
        $"/v1/catalog/service/{PressureSite.LargeService}?", $"/v1/catalog/node/{PressureSite.LargeNode}?", "/v1/snapshot?",
        "/v1/internal/ui/nodes?", "/v1/agent/services?", "/v1/agent/checks?",
    ];

    private static readonly string[] _allReads =
    [
        .. from route in ServerModules.RoutesForClients(new RouteSettings())
           where !route.IsInternal && route.Operations.Any(operation => operation.Method == "GET")
           select route.Path + (route.Path.EndsWith('/') ? PressureSite.LargeService : string.Empty) + "?",
    ];

    /// <summary>The writes of these routes could remove the servers, or the data by which the test judges them.</summary>
    private static readonly string[] _sparedRoutes = ["/v1/snapshot", "/v1/operator/", "/v1/kv", "/v1/txn", "/v1/catalog/deregister"];

    private static readonly DeclaredExample[] _writes =
    [
        .. DeclaredExample.OfWrites.Where(declared => !declared.Route.IsInternal
            && !Array.Exists(_sparedRoutes, path => declared.Route.Path.StartsWith(path, StringComparison.Ordinal))),
    ];

    private readonly Random _random = new(seed);

    public Task RunAsync(LoadKind kind) => kind switch
    {
        LoadKind.SlowLists => ArriveAsync(count: 12, TimeSpan.FromSeconds(1), _ => ListSlowlyAsync()),
        LoadKind.OddReads => ArriveAsync(count: 150, TimeSpan.FromMilliseconds(50), _ => ReadOddlyAsync()),
        LoadKind.FilteredReads => ArriveAsync(count: 70, TimeSpan.FromMilliseconds(1), ReadFilteredAsync),
        LoadKind.BlockingQueries => ArriveAsync(count: 400, TimeSpan.FromMilliseconds(5), BlockAsync),
        LoadKind.Reconnections => Task.WhenAll(Enumerable.Range(0, 1500).Select(WatchAloneAsync)),
        LoadKind.IdleConnections => ArriveAsync(count: 80, TimeSpan.FromMilliseconds(50), _ => StayConnectedAsync(callers: 100)),
        LoadKind.BrokenUploads => ArriveAsync(count: 100, TimeSpan.FromMilliseconds(50), _ => UploadAsync()),
        LoadKind.Registrations => RegisterAsync(),
        LoadKind.Tombstones => LeaveTombstonesAsync(),
        LoadKind.GeneratedWrites => SendGeneratedWritesAsync(),
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    };

    private static string FilterWithout(int instance) => "filter=" + Uri.EscapeDataString($"Service.ID != i{instance}");

    /// <summary>Starts callers one after another, without waiting for the earlier ones.</summary>
    private async Task ArriveAsync(int count, TimeSpan interval, Func<int, Task> call)
    {
        List<Task> callers = [];
        using var rate = new PeriodicTimer(interval);
        while (callers.Count < count && !stop.IsCancellationRequested)
        {
            callers.Add(call(callers.Count));
            await rate.WaitForNextTickAsync(CancellationToken.None);
        }

        await Task.WhenAll(callers);
    }

    private Task ListSlowlyAsync() =>
        caller.ReadSlowlyAsync($"/v1/kv/{StoredValues.Prefix}?recurse&stale", long.MaxValue, stalls: false, stop);

    private Task ReadOddlyAsync()
    {
        string target = _random.Pick(_random.Next(2) == 0 ? _largeReads : _allReads)
            + _random.Pick("", "&stale", "&cached", "&pretty&stale");
        return caller.ReadSlowlyAsync(target, _random.Pick(1, 200_000, long.MaxValue), stalls: _random.Next(2) == 0, stop);
    }

    private Task ReadFilteredAsync(int number) =>
        caller.ReadSlowlyAsync($"/v1/health/service/{PressureSite.LargeService}?cached&{FilterWithout(number)}", 1, stalls: true, stop);

    private Task BlockAsync(int number)
    {
        string target = _random.Pick(_largeReads) + _random.Pick("&stale", "&cached", "&" + FilterWithout(number));
        return caller.ReadSlowlyAsync($"{target}&index=999999999&wait={_random.Pick("3s", "5m")}", 1, stalls: false, stop);
    }

    /// <summary>The unknown parameter keeps the queries from sharing one result.</summary>
    private Task WatchAloneAsync(int number)
    {
        string target = $"/v1/{_random.Pick("health", "catalog")}/service/{PressureSite.LargeService}?stale&caller={number}";
        return caller.ReadSlowlyAsync($"{target}&index=999999999&wait=5m", 1, stalls: false, stop);
    }

    private Task StayConnectedAsync(int callers) => Task.WhenAll(Enumerable.Range(0, callers).Select(_ => caller.StayConnectedAsync(stop)));

    private Task UploadAsync() => caller.UploadInPartAsync(new byte[_random.Pick(60_000, 500_000)], stalls: _random.Next(2) == 0, stop);

    private async Task RegisterAsync()
    {
        string text = new('x', _random.Pick(4000, 40_000, 400_000));
        string place = _random.Pick("notes", "definition", "tag", "proxy");
        string kind = place is "notes" or "definition" ? "check" : "service";
        for (int number = 0, refused = 0; number < RequestsMax && refused < 20; number++)
        {
            string id = $"{RegisteredPrefix}{seed}-{number}";
            var proxy = new { DestinationServiceName = id, Config = new { text } };
            object body = place switch
            {
                "notes" => new { Name = id, TTL = "1h", Notes = text },
                "definition" => new { Name = id, TTL = "1h", Body = id + text },
                "tag" => new { Name = id, Tags = new[] { id + text } },
                _ => new { Name = id, Kind = "connect-proxy", Port = 1, Proxy = proxy },
            };
            Reply reply = await caller.PutAsync($"agent/{kind}/register", JsonSerializer.Serialize(body), stop);
            refused += reply.IsAccepted ? 0 : 1;
        }
    }

    /// <summary>They outlast the episode, so they are too few to fill a server.</summary>
    private async Task LeaveTombstonesAsync()
    {
        for (int number = 0; number < RequestsMax / 4; number++)
        {
            string path = $"kv/deleted/{seed}/{number}/{new string('x', 500)}";
            await caller.PutAsync(path, "x", stop);
            await caller.SendAsync("DELETE", path, stop);
        }
    }

    /// <summary>A case that has begun is finished, so that it leaves little data behind.</summary>
    private async Task SendGeneratedWritesAsync()
    {
        for (long number = seed; number < (long)seed + RequestsMax && !stop.IsCancellationRequested; number++)
        {
            RequestCase generated = RequestGenerator.FromSeed(_writes, number) with { Repetitions = 1 };
            var script = new RequestScript(number, holder: string.Empty, (_, request) => caller.SendAsync(request, CancellationToken.None));
            Exchange exchange = await script.RunAsync(generated);
            foreach (string line in generated.Declared.Example.Deletes.Where(_ => exchange.Reply.IsAccepted))
            {
                await caller.SendAsync(script.FollowUp(line, exchange), CancellationToken.None);
            }
        }
    }
}
