using System.Collections.Concurrent;
using System.Net;
using System.Text;

namespace K8sConsul.Cli.Tests.Migration;

/// <summary>A server of either product that returns scripted snapshots and responses.</summary>
internal sealed class ScriptedServer : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    public ScriptedServer(bool isOurs, params string[][] snapshots)
    {
        _listener.Prefixes.Add(Address + "/");
        _listener.Start();
        _serving = ServeAsync(isOurs, new Queue<string[]>(snapshots));
    }

    public string Address { get; } = $"http://127.0.0.1:{Ports.Take()}";

    public string DefaultPolicy { get; set; } = "deny";

    /// <summary>Whether it announces <c>migration.source</c>.</summary>
    public bool HasSource { get; init; }

    /// <summary>Whether it knows no token.</summary>
    public bool Refuses { get; init; }

    /// <summary>JSON with single quotes, by what follows <c>/v1/</c>, with or without the query. Other lists are empty.</summary>
    public Dictionary<string, string> Responses { get; } = new(StringComparer.Ordinal)
    {
        ["kv/"] = "[{'Key':'k'}]",
        ["connect/intentions/check"] = "{'Allowed':false}",
    };

    public ConcurrentQueue<string> Requests { get; } = new();

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_serving);
        _stop.Dispose();
        _listener.Close();
    }

    private async Task ServeAsync(bool isOurs, Queue<string[]> snapshots)
    {
        while (true)
        {
            HttpListenerContext context = await _listener.GetContextAsync().WaitAsync(_stop.Token);
            string route = $"{context.Request.HttpMethod} {context.Request.Url!.AbsolutePath}";
            Requests.Enqueue($"{route} {context.Request.Headers["X-Consul-Token"]}");
            await context.Request.InputStream.CopyToAsync(Stream.Null, _stop.Token);
            if (Refuses)
            {
                context.Response.StatusCode = 403;
                context.Response.Close("ACL not found"u8.ToArray(), willBlock: true);
                continue;
            }

            bool isSnapshot = route is "GET /v1/snapshot" or "GET /v1/operator/migration/state";
            byte[] body = isSnapshot ? Pack(snapshots.Dequeue()) : Json(route, context.Request.Url, isOurs);
            context.Response.Close(body, willBlock: true);
        }
    }

    private static byte[] Pack(string[] records)
    {
        using var archive = new MemoryStream();
        Archives.Of(records).Write(archive, DateTimeOffset.UnixEpoch);
        return archive.ToArray();
    }

    private byte[] Json(string route, Uri url, bool isOurs) => Encoding.UTF8.GetBytes(route switch
    {
        "GET /v1/agent/self" => $$"""
            {"Config":{"Datacenter":"dc1","Server":true},"Member":{"Tags":{ {{(HasSource ? "\"migration\":\"1\"" : "")}} } },
             "DebugConfig":{"ConnectEnabled":true,"ACLsEnabled":true,"ACLResolverSettings":{"ACLDefaultPolicy":"{{DefaultPolicy}}"} } }
            """,
        "GET /v1/agent/version" => isOurs ? """{"K8sConsulVersion":"2.1.0"}""" : "{}",
        "GET /v1/catalog/datacenters" => """["dc1"]""",
        _ when route.StartsWith("GET", StringComparison.Ordinal) =>
            (Scripted(url.PathAndQuery) ?? Scripted(url.AbsolutePath) ?? "[]").Replace('\'', '"'),
        "PUT /v1/txn" => "{}",
        _ => "true",
    });

    private string? Scripted(string target) => Responses.GetValueOrDefault(target["/v1/".Length..]);
}
