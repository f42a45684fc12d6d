using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.MessagePack;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>One side of a migration. Every failure is a <see cref="CommandFailedException"/> that names the side and the step.</summary>
internal sealed class DatacenterClient(string side, ConsulClientOptions options) : IDisposable
{
    private readonly ConsulClient _client =
        ConsulClient.TryCreate(options with { ConnectTimeout = TimeSpan.FromSeconds(10) }, out string error)
        ?? throw new CommandFailedException($"Error connecting to the {side}: {error}");

    public T Send<T>(string step, ConsulRequest<T> request) => Run(step, () => _client.Send(request).Value);

    public DatacenterSettings ReadSettings()
    {
        AgentSelf self = Send("reading the settings of", AgentApi.Self());
        return self.Config.Server
            ? DatacenterSettings.Of(self, Run("reading the version of", IsK8sConsul))
            : throw new CommandFailedException($"The address of the {side} is that of a client agent. Give the address of a server.");
    }

    /// <summary>Reports what is not part of the state.</summary>
    public void CheckTopology(DatacenterSettings settings, Findings findings)
    {
        foreach (string other in Send("listing the datacenters of", CatalogApi.Datacenters()).Where(name => name != settings.Name))
        {
            findings.Add(
                Severity.Loss,
                $"WAN federation with {GoText.Quote(other)}: requests and replication stop until both datacenters run the same product");
        }

        if (settings.Version.Contains("+ent", StringComparison.Ordinal))
        {
            findings.Add(Severity.Loss, "Consul Enterprise: no namespaces, partitions, segments, network areas, Sentinel or audit log");
        }
    }

    public StateArchive Save() => Run("saving a snapshot of", () =>
    {
        using ConsulStream response = _client.Open(SnapshotApi.Save());
        return StateArchive.Read(response.Body);
    });

    public void Restore(StateArchive state, DateTimeOffset now)
    {
        using var archive = new MemoryStream();
        state.Write(archive, now);
        archive.Position = 0;
        Run("restoring the snapshot on", () => _client.Open(SnapshotApi.Restore(archive))).Dispose();
    }

    public void Dispose() => _client.Dispose();

    private bool IsK8sConsul()
    {
        try
        {
            return _client.Send(AgentApi.Raw("version")).Value.AsSpan().IndexOf("\"K8sConsulVersion\""u8) >= 0;
        }
        catch (ConsulException absent) when (absent.StatusCode == 404)
        {
            return false;
        }
    }

    private T Run<T>(string step, Func<T> request)
    {
        try
        {
            return request();
        }
        catch (Exception failure) when (failure is ConsulException or IOException or InvalidDataException or MsgPackFormatException)
        {
            string hint = failure is ConsulException { StatusCode: 403 } ? $" (a management token of the {side} is needed)" : string.Empty;
            throw new CommandFailedException($"Error {step} the {side}: {failure.Message}{hint}", failure);
        }
    }
}
