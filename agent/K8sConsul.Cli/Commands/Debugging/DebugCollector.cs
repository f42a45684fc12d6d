using System.Buffers;
using System.Globalization;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Debugging;

/// <summary>Asks an agent about itself, and writes the answers to a folder: what stays the same once, the rest for each interval in a folder of its own.</summary>
internal sealed class DebugCollector(ConsulClient client, DebugPlan plan, string folder, Terminal terminal)
{
    private const string Indent = "\t";

    /// <summary>Of the files' layout.</summary>
    private const int IndexVersion = 1;

    public async Task RunAsync(CancellationToken stop)
    {
        WriteIndex();
        await CollectOnceAsync(stop).ConfigureAwait(false);
        if (!plan.Has(DebugTargets.Metrics) && !plan.Has(DebugTargets.Logs) && !plan.Has(DebugTargets.Profiles))
        {
            return;
        }

        terminal.Print(string.Create(CultureInfo.InvariantCulture, $"==> Beginning capture interval {GoTimeText(terminal.Clock.GetUtcNow())} (0)"));
        long began = terminal.Clock.GetTimestamp();
        for (int number = 1; terminal.Clock.GetElapsedTime(began) is var passed && passed < plan.Duration; number++)
        {
            TimeSpan left = plan.Duration - passed;
            await CollectIntervalAsync(left < plan.Interval ? left : plan.Interval, stop).ConfigureAwait(false);
            terminal.Print(string.Create(CultureInfo.InvariantCulture, $"==> Capture successful {GoTimeText(terminal.Clock.GetUtcNow())} ({number})"));
        }
    }

    private static string GoTimeText(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss '+0000 UTC'", CultureInfo.InvariantCulture);

    private async Task CollectOnceAsync(CancellationToken stop)
    {
        if (plan.Has(DebugTargets.Host))
        {
            await KeepAsync("host.json", AgentApi.Raw("host"), isSorted: true, stop).ConfigureAwait(false);
        }

        if (plan.Has(DebugTargets.Agent))
        {
            await KeepAsync("agent.json", AgentApi.Raw("self"), isSorted: true, stop).ConfigureAwait(false);
        }

        if (plan.Has(DebugTargets.Cluster))
        {
            await KeepAsync("cluster.json", AgentApi.Raw("members", wan: true), isSorted: false, stop).ConfigureAwait(false);
        }
    }

    private async Task CollectIntervalAsync(TimeSpan length, CancellationToken stop)
    {
        string place = terminal.Clock.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
        OwnerWritable.CreateDirectory(Path.Combine(folder, place));
        List<Task> parts = [Task.Delay(length, terminal.Clock, stop)];
        if (plan.Has(DebugTargets.Metrics))
        {
            parts.Add(KeepAsync(Path.Combine(place, "metrics.json"), AgentApi.Raw("metrics"), isSorted: false, stop));
        }

        if (plan.Has(DebugTargets.Logs))
        {
            parts.Add(KeepLogAsync(Path.Combine(place, "consul.log"), length, stop));
        }

        if (plan.Has(DebugTargets.Profiles))
        {
            parts.Add(KeepProfilesAsync(place, length, stop));
        }

        await Task.WhenAll(parts).ConfigureAwait(false);
    }

    /// <summary>Go's, of an agent of HashiCorp's.</summary>
    private Task KeepProfilesAsync(string place, TimeSpan length, CancellationToken stop)
    {
        return Task.WhenAll(KeepAsync("heap", "heap.prof", null), KeepAsync("goroutine", "goroutine.prof", null), KeepAsync("profile", "profile.prof", length), KeepAsync("trace", "trace.out", length));

        async Task KeepAsync(string profile, string file, TimeSpan? recorded)
        {
            ConsulReply<byte[]> answer = await client.SendAsync(AgentApi.Profile(profile, recorded), stop).ConfigureAwait(false);
            await OwnerWritable.WriteAsync(Path.Combine(folder, place, file), FileMode.Create, answer.Value, stop).ConfigureAwait(false);
        }
    }

    private async Task KeepLogAsync(string name, TimeSpan length, CancellationToken stop)
    {
        using var limit = new CancellationTokenSource(length, terminal.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        FileStream file = OwnerWritable.Open(Path.Combine(folder, name), FileMode.Create);
        await using (file.ConfigureAwait(false))
        {
            try
            {
                using ConsulStream log = await client.OpenAsync(AgentApi.Monitor("DEBUG", logJson: false), either.Token).ConfigureAwait(false);
                await log.Body.CopyToAsync(file, either.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (limit.IsCancellationRequested && !stop.IsCancellationRequested)
            {
                // The interval is over.
            }
        }
    }

    /// <param name="name">Of the file.</param>
    /// <param name="request">What is asked.</param>
    /// <param name="isSorted">By the names of its members, as the real program writes what it has no type for.</param>
    /// <param name="stop">Nobody wants the answer any more.</param>
    private async Task KeepAsync(string name, ConsulRequest<byte[]> request, bool isSorted, CancellationToken stop)
    {
        byte[] json = (await client.SendAsync(request, stop).ConfigureAwait(false)).Value;
        var text = new ArrayBufferWriter<byte>();
        var writer = new GoJsonWriter(text, pretty: true, Indent);
        if (isSorted)
        {
            writer.Value(GoJsonParser.Parse(json));
        }
        else
        {
            GoJsonText.Copy(json, writer);
        }

        await OwnerWritable.WriteAsync(Path.Combine(folder, name), FileMode.Create, text.WrittenMemory, stop).ConfigureAwait(false);
    }

    private void WriteIndex()
    {
        var text = new ArrayBufferWriter<byte>();
        var writer = new GoJsonWriter(text, pretty: true, Indent);
        writer.BeginObject();
        writer.Name("Version"u8);
        writer.Number(IndexVersion);
        writer.Name("AgentVersion"u8);
        writer.String(plan.AgentVersion);
        writer.Name("Interval"u8);
        writer.String(GoDuration.Format(plan.Interval));
        writer.Name("Duration"u8);
        writer.String(GoDuration.Format(plan.Duration));
        writer.Name("Targets"u8);
        writer.BeginArray();
        foreach (string target in plan.Targets)
        {
            writer.String(target);
        }

        writer.EndArray();
        writer.EndObject();
        OwnerWritable.WriteAllBytes(Path.Combine(folder, "index.json"), text.WrittenSpan);
    }
}
