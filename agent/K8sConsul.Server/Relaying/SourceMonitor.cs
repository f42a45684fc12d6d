using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Relaying;

/// <summary>Finds the leader among the addresses of the source and those that hang, and how many connections plain ones accept.</summary>
internal sealed partial class SourceMonitor(
    SourceClient source, RelayToken reader, ApiSource self, TimeProvider time, ILogger<SourceMonitor> logger)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(2);

    /// <summary>A reload may change the limit. Their log has an error for each read that the token may not make.</summary>
    private static readonly TimeSpan _limitValidity = TimeSpan.FromMinutes(1);

    /// <summary>By position, when each address last responded to the read of its limit.</summary>
    private readonly long?[] _limitsReadAt = new long?[source.Addresses.Count];

    /// <summary>The loop of every server. It sends nothing while the source is not in use.</summary>
    public async Task RunAsync(DataLocation location, CancellationToken cancellationToken)
    {
        while (true)
        {
            await location.WaitAsync(static stage => stage.Mode != MigrationMode.Own, cancellationToken).ConfigureAwait(false);
            await CheckAsync(cancellationToken).ConfigureAwait(false);
            await Task.Delay(_interval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    public Task CheckAsync(CancellationToken cancellationToken) =>
        Task.WhenAll([ProbeAllAsync(cancellationToken), .. source.Addresses.Select((_, i) => ReadLimitAsync(i, cancellationToken))]);

    private async Task ProbeAllAsync(CancellationToken cancellationToken)
    {
        if (source.Addresses.Count == 1)
        {
            return;
        }

        Probe[] probes = await Task.WhenAll(source.Addresses.Select(address => ProbeAsync(address, cancellationToken)))
            .ConfigureAwait(false);

        // Several servers on one host cannot be told apart.
        int leader = Array.IndexOf(probes, Probe.Leads);
        source.SetLeader(leader == Array.LastIndexOf(probes, Probe.Leads) ? leader : -1);

        // Without an alternative, waiting is better than failing. The cause may also be a pause of this process.
        bool hasAlternative = Array.Exists(probes, static probe => probe is Probe.Responded or Probe.Leads);
        for (int i = 0; i < probes.Length; i++)
        {
            SourceAddress address = source.Addresses[i];
            bool isStalled = hasAlternative && probes[i] == Probe.TimedOut;
            if (isStalled && !address.Stalled.IsCancellationRequested)
            {
                LogStalled(address.Url.Authority);
            }

            await address.SetStalledAsync(isStalled).ConfigureAwait(false);
        }
    }

    /// <summary>Each of their servers answers this by itself, without a token.</summary>
    private async Task<Probe> ProbeAsync(SourceAddress address, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_timeout, time, cancellationToken);
        var request = new ApiRequest { Method = "GET", Path = "/v1/status/leader", Source = self };
        try
        {
            using ApiResponse response = await source.SendToAsync(address.Url, request, deadline.Token).ConfigureAwait(false);
            string leader = response.Status == 200 ? GoJsonParser.Parse(response.Body.Span).Text : string.Empty;
            return SourceStatus.HostOf(leader) == address.Url.Host ? Probe.Leads : Probe.Responded;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Probe.TimedOut;
        }
        catch (Exception failure) when (failure is IOException or ApiRefusedException or GoJsonException)
        {
            return Probe.Failed;
        }
    }

    private async Task ReadLimitAsync(int position, CancellationToken cancellationToken)
    {
        SourceAddress address = source.Addresses[position];
        bool isFirst = _limitsReadAt[position] is null;
        if (!address.IsPlain || (_limitsReadAt[position] is { } readAt && time.GetElapsedTime(readAt) < _limitValidity))
        {
            return;
        }

        using var deadline = new Deadline(_timeout, time, cancellationToken);
        try
        {
            await source.RequireIdentityAsync(address.Url, deadline.Token).ConfigureAwait(false);
            string token = await reader.ReadAsync(deadline.Token).ConfigureAwait(false);
            var request = new ApiRequest { Method = "GET", Path = "/v1/agent/self", Token = token, Source = self };
            using ApiResponse response = await source.SendToAsync(address.Url, request, deadline.Token).ConfigureAwait(false);
            _limitsReadAt[position] = time.GetTimestamp();
            if (response.Status == 200)
            {
                string text = GoJsonParser.Parse(response.Body.Span)["DebugConfig"]["HTTPMaxConnsPerClient"].Text;
                address.Connections.SetLimit(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int max) ? max : 0);
            }
            else if (isFirst)
            {
                LogUnknownLimit(address.Url.Authority, response.Status);
            }
        }
        catch (Exception failure) when (SourceProbes.IsOfSource(failure, cancellationToken))
        {
            // The status of the migration reports an address that fails. The next round tries again.
            LogLimitNotRead(address.Url.Authority, failure.Message);
        }
    }

    [LoggerMessage(1496, LogLevel.Warning, "an address of migration.source does not respond, and is avoided: address={Address}")]
    private partial void LogStalled(string address);

    [LoggerMessage(
        1497,
        LogLevel.Warning,
        "cannot read limits.http_max_conns_per_client of migration.source, so blocking queries may take all connections; "
            + "the token in migration.token_file needs agent:read: address={Address} status={Status}")]
    private partial void LogUnknownLimit(string address, int status);

    [LoggerMessage(1498, LogLevel.Debug, "cannot read the limits of migration.source: address={Address} error={Error}")]
    private partial void LogLimitNotRead(string address, string error);

    private enum Probe
    {
        Responded,

        /// <summary>It names a leader on its own host.</summary>
        Leads,

        /// <summary>Requests fail as fast, and go to the next address by themselves.</summary>
        Failed,

        TimedOut,
    }
}
