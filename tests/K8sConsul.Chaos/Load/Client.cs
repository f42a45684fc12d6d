using System.Globalization;
using System.Text.Json;
using K8sConsul.Chaos.Cluster;
using K8sConsul.Histories;

namespace K8sConsul.Chaos.Load;

/// <summary>One caller: one operation after the other, at any agent, on keys that others use too.</summary>
internal sealed class Client(int number, int seed, AgentCluster cluster, Recorder recorder, int rate) : IDisposable
{
    /// <summary>A node of the catalog that nobody runs, so that no failure ends its sessions or changes its services.</summary>
    public const string Node = "chaos-clients";

    private readonly Random _random = new(seed);
    private readonly AgentPorts _ports = new(cluster);
    private readonly Dictionary<string, ulong> _seen = new(StringComparer.Ordinal);
    private readonly List<string> _held = [];
    private string? _session;
    private int _written;

    public async Task RunAsync(CancellationToken stop)
    {
        TimeSpan pause = TimeSpan.FromSeconds(1.0 / rate);
        while (!stop.IsCancellationRequested)
        {
            TimeSpan next = recorder.Now + pause;
            await OperateAsync(_ports.Choose(_random));
            TimeSpan left = next - recorder.Now;
            if (left > TimeSpan.Zero)
            {
                await Task.Delay(left, CancellationToken.None);
            }
        }
    }

    public void Dispose() => _ports.Dispose();

    private Task OperateAsync(AgentProcess agent)
    {
        string key = KeySpace.Next(_random, recorder.Now);
        return _random.Next(100) switch
        {
            < 16 => ReadAsync(agent, key, ReadMode.Consistent),
            < 38 => ReadAsync(agent, key, ReadMode.Default),
            < 52 => ReadAsync(agent, key, ReadMode.Stale),
            < 70 => WriteAsync(agent, key),
            < 82 => CompareAndSetAsync(agent, key),
            < 86 => ChangeAsync(agent, "delete", Change(OperationKind.Delete, key), "DELETE", key, string.Empty),
            < 90 => DeleteIfUnchangedAsync(agent, key),
            < 96 => AcquireAsync(agent, key),
            < 99 => ReleaseAsync(agent),
            _ => DestroySessionAsync(agent),
        };
    }

    private async Task ReadAsync(AgentProcess agent, string key, ReadMode mode)
    {
        int starts = agent.Starts;
        long invoked = recorder.Moment;
        string query = mode switch { ReadMode.Consistent => "?consistent", ReadMode.Stale => "?stale", _ => string.Empty };
        HttpAnswer answer = await _ports.SendAsync(agent, "GET", "/v1/kv/" + key + query);
        long returned = recorder.Moment;
        recorder.Count("read " + mode.ToString().ToLowerInvariant(), answer.IsOkOrEmpty ? Outcome.Ok : Outcome.Failed, isWrite: false);
        if (!answer.IsOkOrEmpty)
        {
            return;
        }

        // A client forwards a stale read to any server, and a server that is behind forwards it to the leader.
        bool isOwnCopy = agent.Setup.IsServer && !answer.MayBeFromLeader && agent.Starts == starts;
        string? place = isOwnCopy ? string.Create(CultureInfo.InvariantCulture, $"{agent.Name}#{starts}") : null;
        var read = new Operation
        {
            Client = number, Key = key, Kind = OperationKind.Read, Invoked = invoked, Returned = returned, Server = place, Index = answer.Index,
        };
        read = answer.IsOk ? KvEntry.Parse(answer.Body)[0].AsSeenBy(read) : read;
        recorder.Add(mode, read);
        if (mode != ReadMode.Stale)
        {
            _seen[key] = read.ModifyIndex;
        }
    }

    private Task<bool?> WriteAsync(AgentProcess agent, string key)
    {
        string value = NewValue();
        return ChangeAsync(agent, "put", Change(OperationKind.Write, key) with { Value = value }, "PUT", key, value);
    }

    private Task<bool?> CompareAndSetAsync(AgentProcess agent, string key)
    {
        string value = NewValue();
        ulong index = _seen.GetValueOrDefault(key);
        Operation change = Change(OperationKind.CompareAndSet, key) with { Value = value, ExpectedIndex = index };
        return ChangeAsync(agent, "put with cas", change, "PUT", string.Create(CultureInfo.InvariantCulture, $"{key}?cas={index}"), value);
    }

    private Task<bool?> DeleteIfUnchangedAsync(AgentProcess agent, string key)
    {
        ulong index = Math.Max(1, _seen.GetValueOrDefault(key));
        Operation change = Change(OperationKind.DeleteIfUnchanged, key) with { ExpectedIndex = index };
        return ChangeAsync(agent, "delete with cas", change, "DELETE", string.Create(CultureInfo.InvariantCulture, $"{key}?cas={index}"), string.Empty);
    }

    private async Task AcquireAsync(AgentProcess agent, string key)
    {
        if (_session is null)
        {
            string body = $$"""{"Node":"{{Node}}","NodeChecks":[],"LockDelay":"0s"}""";
            HttpAnswer answer = await _ports.SendAsync(agent, "PUT", "/v1/session/create", body);
            recorder.Count("session create", answer.IsOk ? Outcome.Ok : answer.WasSent ? Outcome.Unknown : Outcome.Failed, isWrite: true);
            if (!answer.IsOk)
            {
                return;
            }

            using JsonDocument document = JsonDocument.Parse(answer.Body);
            _session = document.RootElement.GetProperty("ID").GetString();
        }

        string value = NewValue();
        Operation change = Change(OperationKind.Acquire, key) with { Value = value, Session = _session };
        if (await ChangeAsync(agent, "acquire", change, "PUT", key + "?acquire=" + _session, value) is not false)
        {
            _held.Add(key);
        }
    }

    private Task ReleaseAsync(AgentProcess agent)
    {
        if (_session is null || _held.Count == 0)
        {
            return WriteAsync(agent, KeySpace.Next(_random, recorder.Now));
        }

        string key = _held[_random.Next(_held.Count)];
        _held.Remove(key);
        string value = NewValue();
        Operation change = Change(OperationKind.Release, key) with { Value = value, Session = _session };
        return ChangeAsync(agent, "release", change, "PUT", key + "?release=" + _session, value);
    }

    private async Task DestroySessionAsync(AgentProcess agent)
    {
        if (_session is { } session)
        {
            _session = null;
            _held.Clear();
            Operation end = Change(OperationKind.DestroySession, string.Empty) with { Session = session };
            await ChangeAsync(agent, "session destroy", end, "PUT", session, string.Empty, "/v1/session/destroy/");
        }
    }

    /// <returns>As answered; null where nobody knows.</returns>
    private async Task<bool?> ChangeAsync(
        AgentProcess agent, string name, Operation change, string method, string pathAndQuery, string body, string route = "/v1/kv/")
    {
        change = change with { Server = agent.Name };
        HttpAnswer answer = await _ports.SendAsync(agent, method, route + pathAndQuery, body);
        bool isKnown = answer.IsOk && answer.Body.Trim() is "true" or "false";
        recorder.Count(name, isKnown ? Outcome.Ok : answer.WasSent ? Outcome.Unknown : Outcome.Failed, isWrite: true);
        if (isKnown)
        {
            bool succeeded = answer.Body.Trim() == "true";
            recorder.Add(ReadMode.None, change with { Returned = recorder.Moment, Succeeded = succeeded });
            return succeeded;
        }

        if (answer.WasSent)
        {
            recorder.Add(ReadMode.None, change);
        }

        return null;
    }

    private Operation Change(OperationKind kind, string key) => new() { Client = number, Key = key, Kind = kind, Invoked = recorder.Moment };

    private string NewValue() => string.Create(CultureInfo.InvariantCulture, $"{number}-{_written++}");
}
