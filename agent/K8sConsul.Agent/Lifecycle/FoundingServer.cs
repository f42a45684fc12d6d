using System.Security.Cryptography;
using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Logging;
using K8sConsul.Api;
using K8sConsul.Logging;
using K8sConsul.Raft;
using K8sConsul.Server;
using K8sConsul.Server.Membership;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Watching;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>
/// Writes the first Raft log of a cluster, for <c>consul cluster init</c>. It is a real server that opens no port and has no gossip, so
/// only its caller can reach it. An agent that later starts from that log is the only voter, and needs no bootstrap setting.
/// </summary>
public sealed class FoundingServer : IAsyncDisposable
{
    private static readonly TimeSpan _readyTimeout = TimeSpan.FromMinutes(2);

    private readonly AgentContext _agent;
    private readonly ConsulServer _server;
    private readonly string _managementToken;

    private FoundingServer(AgentContext agent, ConsulServer server, string managementToken)
    {
        _agent = agent;
        _server = server;
        _managementToken = managementToken;
    }

    /// <summary>Opens an empty log. The server founds its cluster in <see cref="StartAsync"/>.</summary>
    /// <param name="settings">Those of the agent that will use the log.</param>
    /// <param name="folder">Takes the place of the data directory.</param>
    /// <param name="managementToken">The secret of the first token. The ACL bootstrap then counts as done.</param>
    /// <exception cref="AgentFailedException">The folder cannot be used.</exception>
    public static async Task<FoundingServer> OpenAsync(PreparedSettings settings, string folder, string managementToken, TimeProvider time)
    {
        RuntimeConfig wanted = settings.Config;
        RuntimeConfig config = wanted with
        {
            Identity = wanted.Identity with { DataDirectory = folder, NodeId = NodeIdentity.Find(wanted.Identity) ?? string.Empty },
            Server = wanted.Server with { Bootstrap = true, ExternalChecks = new(), Migration = new(), Backup = new() },
            Join = wanted.Join with { StartLan = [], RetryLan = [] },
            Acl = wanted.Acl with { InitialManagementToken = managementToken },
        };
        var setup = new AgentSetup(
            new PreparedSettings(config, LogLevel.None, settings.Restart, settings.Tls, dns: null, warnings: []),
            new LogHub(LogLevel.None, json: false, time, LogNames.Naming),
            time,
            static _ => Task.FromResult<string?>(null));

        // A loop that has failed shows in the error or the timeout of the next request.
        var agent = new AgentContext(setup, fail: static () => { });
        ConsulServer server = await ConsulServer
            .OpenAsync(ServerSettings.Of(agent), ServerGossip.None, time, agent.Logs, agent.Telemetry.Registry)
            .ConfigureAwait(false);
        return new FoundingServer(agent, server, managementToken);
    }

    /// <summary>Ends when the server leads, and has stored the management token and the cluster ID.</summary>
    /// <exception cref="AgentFailedException">It has not come so far in time.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _server.StartAsync(cancellationToken).ConfigureAwait(false);
        await WaitForBuiltinsAsync(cancellationToken).ConfigureAwait(false);

        // A leader otherwise waits for gossip to say that all servers can store an ID.
        var id = new ClusterId(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));
        await _server.Raft.CallAsync(node => node.ProposeClusterId(id)).ConfigureAwait(false);
        await WaitAsync(_server.Raft.History.Identified, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Replaces the state with that of a snapshot. The management token keeps working, also if the snapshot lacks it.</summary>
    /// <exception cref="AgentFailedException">The snapshot is refused.</exception>
    public async Task RestoreAsync(Stream archive, CancellationToken cancellationToken)
    {
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = "/v1/snapshot",
            BodyStream = archive,
            Token = _managementToken,
            Source = _agent.Source,
        };
        await SendAsync(request, cancellationToken).ConfigureAwait(false);
        await WaitForBuiltinsAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether the state has a token with this secret.</summary>
    public bool HasToken(string secret) => _server.Store.Current.AclTokenBySecret(secret) is not null;

    /// <summary>Makes a request of the HTTP API with the management token.</summary>
    /// <returns>The body of the response.</returns>
    /// <exception cref="AgentFailedException">The request has failed.</exception>
    public Task<byte[]> SendAsync(string method, string path, ReadOnlyMemory<byte> body, CancellationToken cancellationToken) =>
        SendAsync(
            new ApiRequest { Method = method, Path = path, Body = body, Token = _managementToken, Source = _agent.Source },
            cancellationToken);

    /// <summary>Closes the log. Every write that has been acknowledged is on the disk.</summary>
    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync().ConfigureAwait(false);
        _agent.Logs.Dispose();
    }

    private async Task<byte[]> SendAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        try
        {
            using ApiResponse response = await _server.Api.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
            return response.Status == 200
                ? response.Body.ToArray()
                : throw new AgentFailedException(Encoding.UTF8.GetString(response.Body.Span));
        }
        catch (ApiRefusedException refused)
        {
            throw new AgentFailedException(refused.Message, refused);
        }
    }

    /// <summary>The leader stores autopilot's settings and the first tokens by itself, also after a restore without them.</summary>
    private async Task WaitForBuiltinsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var watches = new WatchSet();
            StateSnapshot state = _server.Store.Current;
            state.WatchAutopilot(watches);
            if (state.AclTokenBySecret(TokenRecord.AnonymousSecret, watches) is not null && state.Autopilot is not null)
            {
                return;
            }

            await WaitAsync(watches.Signalled, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task WaitAsync(Task progress, CancellationToken cancellationToken)
    {
        try
        {
            await progress.WaitAsync(_readyTimeout, _agent.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException late)
        {
            throw new AgentFailedException("the server has not become the leader of its new cluster in time", late);
        }
    }
}
