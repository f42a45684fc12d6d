using System.Buffers;
using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Overview;

/// <summary>
/// <c>/v1/operator/cluster</c>, which Consul does not have: the servers, the LAN pool and the last elections. It works without a leader,
/// because that is when operators need it most.
/// </summary>
public sealed class OverviewEndpoints(
    RaftHost raft, StateStore store, GossipServerDirectory directory, ServerGossip gossip, ReportFetcher reports, OperatorNotes notes, ReadLimits limits, TimeProvider time)
{
    /// <summary>How often a blocking query polls the other servers, which do not notify this one of their changes.</summary>
    private static readonly TimeSpan _refreshInterval = TimeSpan.FromSeconds(1);

    /// <summary>Changes come in bursts. This delay lets one response report a whole burst.</summary>
    private static readonly TimeSpan _debounceDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The index is a hash of the content, so it does not depend on which server responds. A blocking query waits until the hash changes.
    /// </summary>
    internal async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ReadOptions options = ReadOptions.Parse(request);
        TimeSpan wait = options.MinIndex == 0 ? TimeSpan.Zero : limits.WaitOf(options);
        long started = time.GetTimestamp();
        while (true)
        {
            (Task view, Task members, Task note) = (raft.NextViewAsync(), gossip.NextMembersAsync(), notes.NextAsync());
            ClusterOverview overview = await CollectAsync(cancellationToken).ConfigureAwait(false);
            ulong index = IndexOf(overview);
            TimeSpan left = wait - time.GetElapsedTime(started);
            if (index != options.MinIndex || left <= TimeSpan.Zero)
            {
                ReadFreshness now = raft.Freshness;
                return ApiResponse.Json(request, json => Write(json, overview)).WithMeta(new ReadMeta(index, now.KnownLeader, now.LastContact, Consistency: null));
            }

            TimeSpan pause = left < _refreshInterval ? left : _refreshInterval;
            Task ended = await Task.WhenAny(view, members, note, Task.Delay(pause, time, cancellationToken)).ConfigureAwait(false);
            await ended.ConfigureAwait(false);
            if (ended == view || ended == members)
            {
                await Task.Delay(_debounceDelay, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task<ClusterOverview> CollectAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<ServerParts> servers = directory.Members;
        IReadOnlyDictionary<string, ServerReport> fetched = await reports.FetchAsync(servers, cancellationToken).ConfigureAwait(false);
        return ClusterOverview.Of(new OverviewSources
        {
            Configuration = raft.View.Configuration,
            Gossip = servers,
            Reports = fetched,
            Members = gossip.Lan(),
            Suspects = gossip.Suspects(),
            Autopilot = store.Current.Autopilot ?? new AutopilotRecord(),
        }) with
        {
            Kubernetes = notes.Last,
        };
    }

    /// <summary>An FNV-1a hash, cut to the 53 bits that a JavaScript number holds exactly.</summary>
    private static ulong IndexOf(ClusterOverview overview)
    {
        var settled = new ArrayBufferWriter<byte>();
        Write(new GoJsonWriter(settled, pretty: false), overview.Settled());
        ulong hash = 14695981039346656037;
        foreach (byte value in settled.WrittenSpan)
        {
            hash = unchecked((hash ^ value) * 1099511628211);
        }

        return Math.Max(hash >> 11, 1);
    }

    private static void Write(GoJsonWriter json, ClusterOverview overview)
    {
        json.BeginObject();
        json.Name("Servers"u8);
        json.BeginArray();
        foreach (OverviewServer server in overview.Servers)
        {
            Write(json, server);
        }

        json.EndArray();
        json.Name("Members"u8);
        json.BeginArray();
        foreach (OverviewMember member in overview.Members)
        {
            json.BeginObject();
            json.Name("Name"u8);
            json.String(member.Name);
            json.Name("Address"u8);
            json.String(member.Address);
            json.Name("Status"u8);
            json.String(member.Status.ToConsulText());
            json.Name("Suspect"u8);
            json.Bool(member.SuspectSince is not null);
            json.Name("SuspectSince"u8);
            WriteTime(json, member.SuspectSince);
            json.EndObject();
        }

        json.EndArray();
        json.Name("RoleChanges"u8);
        json.BeginArray();
        foreach ((string server, RoleChange change) in overview.Changes)
        {
            json.BeginObject();
            json.Name("Time"u8);
            WriteTime(json, change.Time);
            json.Name("Server"u8);
            json.String(server);
            json.Name("Term"u8);
            json.Number(change.Term);
            json.Name("From"u8);
            json.String(TextOf(change.From));
            json.Name("To"u8);
            json.String(TextOf(change.To));
            json.Name("Reason"u8);
            json.String(change.Reason);
            json.EndObject();
        }

        json.EndArray();
        json.Name("Kubernetes"u8);
        Write(json, overview.Kubernetes);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, OperatorNotes.Told? stored)
    {
        if (stored is null)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        json.Name("Phase"u8);
        json.String(stored.Note.Phase);
        json.Name("Step"u8);
        json.String(stored.Note.Step);
        json.Name("Message"u8);
        json.String(stored.Note.Message);
        json.Name("Updated"u8);
        WriteTime(json, stored.Updated);
        json.Name("Backups"u8);
        json.BeginArray();
        foreach (KubernetesBackup backup in stored.Note.Backups)
        {
            json.BeginObject();
            json.Name("Name"u8);
            json.String(backup.Name);
            json.Name("Time"u8);
            WriteTime(json, backup.Time);
            json.Name("Size"u8);
            json.Number(backup.Size);
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, OverviewServer server)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(server.Id);
        json.Name("Name"u8);
        json.String(server.Name);
        json.Name("Address"u8);
        json.String(server.Address);
        json.Name("Role"u8);
        json.String(TextOf(server.Role));
        json.Name("Voter"u8);
        json.Bool(server.IsVoter);
        json.Name("Healthy"u8);
        json.Bool(server.IsHealthy);
        json.Name("Version"u8);
        json.String(server.Version);
        json.Name("Term"u8);
        json.Number(server.Term);
        json.Name("LastIndex"u8);
        json.Number(server.LastIndex);
        json.Name("Lag"u8);
        json.Number(server.Lag);
        json.Name("LastContact"u8);
        json.String(server.LastContact is { } contact ? GoDuration.Format(TimeSpan.FromMilliseconds((long)contact.TotalMilliseconds)) : string.Empty);
        json.EndObject();
    }

    private static void WriteTime(GoJsonWriter json, DateTimeOffset? time)
    {
        if (time is { } known)
        {
            json.String(known.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));
        }
        else
        {
            json.Null();
        }
    }

    private static string TextOf(ServerRole role) => role switch
    {
        ServerRole.Leader => "leader",
        ServerRole.Follower => "follower",
        ServerRole.Candidate => "candidate",
        _ => "unknown",
    };
}
