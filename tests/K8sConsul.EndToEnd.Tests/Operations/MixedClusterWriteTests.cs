using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.State.Snapshots;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>
/// Goal: during an upgrade, a leader of this release proposes nothing that an earlier release cannot apply, load or restore. Method: the
/// requests of <c>GeneratedWriteTests</c> go to real servers with the chart's memory limit, of which only the leader is upgraded.
/// </summary>
public sealed class MixedClusterWriteTests : IDisposable
{
    private const string ManagementToken = "0c9f4b1e-6d27-4a53-9e80-2b7d5f3a1c64";
    private const int SeededCases = 500;
    private const int ManyKeys = 100_000;
    private const int KeysPerTransaction = 125;

    /// <summary>The records of each so many cases are not deleted, so that the rollback and the restore get them.</summary>
    private const int KeptEvery = 4;

    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = Eventually.Timeout };

    /// <summary>Takes the beginning of a response. That of a transaction with many reads can exceed a gigabyte.</summary>
    private readonly byte[] _beginning = new byte[16 * 1024 * 1024];

    private string _holder = string.Empty;
    private int _cases;
    private int _accepted;

    public void Dispose() => _http.Dispose();

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task Generated_writes_stop_no_server_of_the_previous_release_and_allow_a_rollback() =>
        WriteAndRollBackAsync(Release.Previous, FreshSeed.Take(fallback: 1));

    /// <summary>Its servers apply whatever the leader proposes, and stop at what later releases survive.</summary>
    [Fact]
    [FullTier(Part.Upgrades)]
    public Task Generated_writes_stop_no_server_of_the_release_before_rehearsals_and_allow_a_rollback() =>
        WriteAndRollBackAsync(Release.BeforeRehearsals, FreshSeed.Take(fallback: 1));

    private async Task WriteAndRollBackAsync(Release earlier, FreshSeed seed)
    {
        await using Cluster cluster = await StartAsync(earlier);
        AgentProcess leader = cluster.Servers[0];
        await RestartAsync(cluster, leader, AgentProcess.Program);

        DeclaredExample[] examples = [.. DeclaredExample.OfWrites.Where(declared => !declared.Route.IsInternal)];
        IEnumerable<RequestCase> onLargeState = examples.Where(declared => declared.UsesExistingData)
            .SelectMany(declared => RequestGenerator.WithListsOf(declared, 128).Append(new RequestCase(declared, [])));
        foreach (RequestCase generated in onLargeState)
        {
            await RunAsync(cluster, generated, ManyKeys, seed);
        }

        await AssertEqualAndHealthyAsync(cluster);
        IEnumerable<RequestCase> others = examples.Select(declared => new RequestCase(declared, []))
            .Concat(examples.SelectMany(RequestGenerator.AtEachDepth))
            .Concat(examples.SelectMany(RequestGenerator.WithTwoLongLists))
            .Concat(Enumerable.Range(seed.Value, SeededCases).Select(next => RequestGenerator.FromSeed(examples, next)));
        foreach (RequestCase generated in others)
        {
            await RunAsync(cluster, generated, KeysPerTransaction, seed);
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{_accepted} of {_cases} cases were accepted");
        Assert.True(_accepted >= _cases / 10, $"only {_accepted} of {_cases} cases were accepted");
        await AssertEqualAndHealthyAsync(cluster);
        byte[] backup = await leader.Http.GetByteArrayAsync("/v1/snapshot");

        await RestartAsync(cluster, leader, earlier.Program);
        await AssertEqualAndHealthyAsync(cluster);
        Reply restored = await SendAsync(leader, new GeneratedRequest("PUT", "/v1/snapshot", backup));
        Assert.True(restored.IsAccepted, $"the earlier release does not restore the backup: {restored}. {seed.Replay}");
        await AssertEqualAndHealthyAsync(cluster);
    }

    private static async Task<Cluster> StartAsync(Release earlier)
    {
        // The long timeouts of Raft keep the leadership where it is. External checks are off by default, so no server calls a check.
        Cluster cluster = await Cluster.StartWithLauncherAsync(
            ["env", "DOTNET_GCHeapHardLimit=18000000"],
            earlier.Program,
            servers: 3,
            clients: 0,
            "-hcl=leave_on_terminate = false connect { enabled = true } performance { raft_multiplier = 10 }",
            $$"""-hcl=acl { enabled = true tokens { initial_management = "{{ManagementToken}}" } }""");
        cluster.Servers.ForEach(server => server.Http.DefaultRequestHeaders.Add("X-Consul-Token", ManagementToken));
        return cluster;
    }

    private static async Task RestartAsync(Cluster cluster, AgentProcess server, string program)
    {
        await cluster.WaitForVotersAsync();
        await server.SignalAsync("TERM");
        server.Executable = program;
        server.Start();
        await cluster.WaitUntilWholeAsync();
        await cluster.WaitForVotersAsync();
    }

    private async Task RunAsync(Cluster cluster, RequestCase generated, int keys, FreshSeed seed)
    {
        AgentProcess leader = cluster.Servers[0];
        await LeadAsync(leader);
        await AddMissingDataAsync(leader, keys);
        var script = new RequestScript(++_cases, _holder, (_, request) => SendAsync(leader, request));
        Exchange exchange = await script.RunAsync(generated);
        if (exchange.Reply.IsAccepted && ++_accepted % KeptEvery != 0)
        {
            foreach (string line in generated.Declared.Example.Deletes)
            {
                await SendAsync(leader, script.FollowUp(line, exchange));
            }
        }

        if (cluster.Servers.Find(server => !server.IsRunning) is { } stopped)
        {
            Assert.Fail($"{stopped.Name} has stopped at or before {generated}. {seed.Replay}\n{stopped.Log}");
        }
    }

    /// <summary>A leader of release 2.3 would accept the requests that stop it.</summary>
    private static Task LeadAsync(AgentProcess server) => Eventually.TrueAsync(
        $"{server.Name} leads",
        async () =>
        {
            JsonNode own = JsonNode.Parse(await server.Http.GetStringAsync("/v1/operator/raft/configuration"))!["Servers"]!.AsArray()
                .Single(peer => (string?)peer!["Address"] == server.RpcAddress)!;
            if (!(bool)own["Leader"]!)
            {
                (await server.Http.PostAsync($"/v1/operator/raft/transfer-leader?id={own["ID"]}", content: null)).Dispose();
            }

            return (bool)own["Leader"]!;
        },
        () => server.Log);

    /// <summary>Stores the data that the examples assume, as far as an earlier case has deleted it.</summary>
    private async Task AddMissingDataAsync(AgentProcess leader, int keys)
    {
        if (await IsMissingAsync(leader, $"kv/app/{keys - 1}"))
        {
            foreach (int[] numbers in Enumerable.Range(0, keys).Chunk(KeysPerTransaction))
            {
                IEnumerable<string> sets = numbers.Select(i => $$"""{"KV": {"Verb": "set", "Key": "app/{{i}}", "Value": "eA=="} }""");
                await leader.PutAsync("txn", $"[{string.Join(',', sets)}]");
            }

            await leader.PutAsync("kv-retention/app/", "{}");
        }

        if (_holder.Length == 0 || await IsMissingAsync(leader, $"session/info/{_holder}"))
        {
            await leader.PutAsync("catalog/register", """
                {"Node": "big", "Address": "127.0.0.1", "Service": {"ID": "web-1", "Service": "web"},
                 "Check": {"CheckID": "serfHealth", "Status": "passing"}}
                """);
            Reply session = await SendAsync(leader, new GeneratedRequest("PUT", "/v1/session/create", """{"Node": "big"}"""u8.ToArray()));
            _holder = (string)JsonNode.Parse(session.Text)!["ID"]!;
            await leader.PutKeyAsync($"app/0?acquire={_holder}", "y");
        }
    }

    private async Task<bool> IsMissingAsync(AgentProcess server, string path) =>
        await SendAsync(server, new GeneratedRequest("GET", "/v1/" + path, [])) is { Status: 404 } or { Text: "[]" };

    private async Task<Reply> SendAsync(AgentProcess server, GeneratedRequest generated)
    {
        var unchanged = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var uri = new Uri($"http://{server.Address}:{server.HttpPort}{generated.Target}", unchanged);
        using var request = new HttpRequestMessage(new HttpMethod(generated.Method), uri);
        request.Content = new ByteArrayContent(generated.Body);
        request.Headers.Add("X-Consul-Token", generated.Token ?? ManagementToken);

        // The server closes the connection without reading a body that is too large.
        request.Headers.ExpectContinue = generated.Body.Length > 16 * 1024;
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        await using Stream body = await response.Content.ReadAsStreamAsync();
        int length = await body.ReadAtLeastAsync(_beginning, _beginning.Length, throwOnEndOfStream: false).AsTask().InTimeAsync();
        return new Reply((int)response.StatusCode, Encoding.UTF8.GetString(_beginning, 0, length));
    }

    /// <summary>Servers compare their states only within a release, so this compares the snapshots of all.</summary>
    private static async Task AssertEqualAndHealthyAsync(Cluster cluster)
    {
        string[][] hashes = [];
        await Eventually.TrueAsync(
            "all servers have the same data",
            async () =>
            {
                hashes = await Task.WhenAll(cluster.Servers.Select(HashTablesAsync));
                return Array.TrueForAll(hashes, tables => tables.SequenceEqual(hashes[0]));
            },
            () => string.Join(", ", hashes.SelectMany(tables => tables.Except(hashes[0]))));
        foreach (AgentProcess server in cluster.Servers)
        {
            Assert.DoesNotMatch("(?i)quarantin|out of memory|OutOfMemory|raft has stopped", server.Log);
            using HttpResponseMessage read = await server.Http.GetAsync("/v1/catalog/services?stale");
            Assert.Equal(HttpStatusCode.OK, read.StatusCode);
        }
    }

    private static async Task<string[]> HashTablesAsync(AgentProcess server)
    {
        using var archive = new MemoryStream(await server.Http.GetByteArrayAsync("/v1/snapshot?stale"));
        using var state = new MemoryStream();
        Assert.True(SnapshotArchive.TryRead(archive, state, int.MaxValue, out string error) is not null, error);
        var reader = new SnapshotReader();
        reader.Feed(state.ToArray());
        using var hasher = new StateHasher(reader.Finish());
        while (hasher.Step())
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        }

        return [.. hasher.Hashes.Select(table => $"{table.Key}={table.Value}")];
    }
}
