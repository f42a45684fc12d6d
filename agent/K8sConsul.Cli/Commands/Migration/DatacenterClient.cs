using System.IO.Compression;
using System.Text.Json;
using K8sConsul.Cli.Hints;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.MessagePack;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;
using CommandType = K8sConsul.State.Commands.CommandType;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>One side of a migration. Every failure is a <see cref="CommandFailedException"/> that names the side and the step.</summary>
internal sealed class DatacenterClient(string side, ConsulClientOptions options) : IDisposable
{
    private const int ArchiveOverheadBytes = 8192;

    private readonly ConsulClient _client =
        ConsulClient.TryCreate(options with { ConnectTimeout = TimeSpan.FromSeconds(10) }, out string error)
        ?? throw new CommandFailedException($"Error connecting to the {side}: {error}");

    /// <summary>What a hint names after a failure.</summary>
    public ConnectionFlags Flags { get; init; } = ConnectionFlags.Usual;

    private static ConsulJsonContext Json => ConsulJsonContext.Default;

    public T Send<T>(string step, ConsulRequest<T> request) => Run(step, () => _client.Send(request).Value);

    public DatacenterSettings ReadSettings()
    {
        AgentSelf self = Send("reading the settings of", AgentApi.Self());
        return self.Config.Server
            ? DatacenterSettings.Of(self, IsK8sConsul())
            : throw new CommandFailedException($"The address of the {side} is that of a client agent. Give the address of a server.");
    }

    public bool IsK8sConsul() => Run("reading the version of", () =>
    {
        try
        {
            return _client.Send(AgentApi.Raw("version")).Value.AsSpan().IndexOf("\"K8sConsulVersion\""u8) >= 0;
        }
        catch (ConsulException absent) when (absent.StatusCode == 404)
        {
            return false;
        }
    });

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
            findings.Add(Severity.Loss, "Consul Enterprise: no namespaces, partitions, segments, network areas or Sentinel");
        }
    }

    public MigrationStatus ReadMigration() => Run("reading the mode of", () =>
    {
        using ConsulStream response = _client.Open(RawApi.Get(MigrationStatus.Path));
        return JsonSerializer.Deserialize(response.Body, MigrationJsonContext.Default.MigrationStatus)
            ?? throw new JsonException("the response is null");
    });

    /// <returns>Null for servers of release 2.4.</returns>
    public LockEvidence? ReadLocks() => Run("reading the locks of", () =>
    {
        try
        {
            using ConsulStream response = _client.Open(RawApi.Get(LockEvidence.Path));
            return JsonSerializer.Deserialize(response.Body, MigrationJsonContext.Default.LockEvidence)
                ?? throw new JsonException("the response is null");
        }
        catch (ConsulException absent) when (absent.StatusCode == 404)
        {
            return null;
        }
    });

    public List<AgentMember> ListMembers() => Send("listing the members of", AgentApi.Members(string.Empty, wan: false)) ?? [];

    /// <returns>The IDs of those that the token may read.</returns>
    public List<string> ListSessions() => Send("listing the sessions of", SessionApi.List()).ConvertAll(static session => session.ID);

    /// <summary>The index of the last change of any key.</summary>
    public ulong ReadIndexOfKeys() => Run("listing the keys of", () => _client.Send(KvApi.Keys(string.Empty, "/")).Meta.LastIndex);

    public void DestroySessions(IEnumerable<string> ids)
    {
        foreach (string id in ids)
        {
            Send($"destroying the session {id} on", SessionApi.Destroy(id));
        }
    }

    /// <summary>A lock without a session always fails, so nothing changes. Their leader checks the delays before any session.</summary>
    /// <returns>The keys that are refused for another reason; null if a name or the size of the request is refused.</returns>
    public List<string>? FindDelayed(string[] keys) => Run("reading the lock delays of", () =>
    {
        try
        {
            List<TxnOperation> locks = [.. keys.Select(static key => new TxnOperation { KV = new() { Verb = "lock", Key = key } })];
            List<TxnError> errors = _client.Send(TxnApi.Apply(locks)).Value.Errors ?? [];
            errors.RemoveAll(static error => RefusalTexts.IsMissingSession(error.What));
            return keys.Where((_, i) => errors.Exists(error => error.OpIndex == i)).ToList();
        }
        catch (ConsulException refused) when (refused.StatusCode is 400 or 413)
        {
            return null;
        }
    });

    /// <summary>A relaying server would pass off the data of HashiCorp's servers as its own.</summary>
    public void RequireOwnData(DatacenterSettings settings)
    {
        if (settings.HasSource && ReadMigration().UsesSource)
        {
            throw new CommandFailedException($"The {side} relays to HashiCorp's Consul. Use 'consul migrate switch' first.");
        }
    }

    public StateArchive Save() => Save(SnapshotApi.Save(), known: null);

    /// <param name="known">See <see cref="RecordSink"/>.</param>
    public StateArchive Save(ConsulStreamRequest request, Inventory? known) => Run("saving a snapshot of", () =>
    {
        using ConsulStream response = _client.Open(request);
        return StateArchive.Read(response.Body, known);
    });

    /// <summary>A snapshot with all auth methods. Consul 1.8.7 saves only the first one, but its API has them all.</summary>
    public StateArchive SaveComplete(DatacenterSettings settings, Inventory? known = null)
    {
        StateArchive saved = Save(SnapshotApi.Save(), known);
        if (settings.IsK8sConsul || !settings.HasAcls)
        {
            return saved;
        }

        IEnumerable<StateRecord> omitted = List("acl/auth-methods")
            .Select(static method => method.Text("Name"))
            .Except(saved.All(CommandType.AclAuthMethodSet).Select(static method => method.Text("Name")), StringComparer.OrdinalIgnoreCase)
            .Select(name => StateRecord.Of(CommandType.AclAuthMethodSet, ReadAuthMethod(name)));
        return saved with { Records = [.. saved.Records, .. omitted] };
    }

    /// <summary>An auth method from the API, in the form of a snapshot's record.</summary>
    public Fields ReadAuthMethod(string name)
    {
        Fields method = Get("acl/auth-method/" + name);
        JsonFields.ParseDuration(method, "MaxTokenTTL");
        return method;
    }

    /// <param name="path">What follows <c>/v1/</c>.</param>
    public Fields Get(string path) => JsonFields.Of(ReadJson(path));

    /// <inheritdoc cref="Get"/>
    public IEnumerable<Fields> List(string path) => ReadJson(path) switch
    {
        { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().Select(JsonFields.Of),
        { ValueKind: JsonValueKind.Null } => [],
        _ => throw new CommandFailedException($"Error reading /v1/{path} of the {side}: the response is not a list"),
    };

    /// <summary>Hands on one key at a time, because all values together may be larger than a JSON document can be.</summary>
    public void ReadKeys(Action<Fields> handle) => Run("reading the keys of", () =>
    {
        try
        {
            using ConsulStream response = _client.Open(RawApi.Get("kv/", "recurse"));
            foreach (JsonElement entry in JsonSerializer.DeserializeAsyncEnumerable(response.Body, Json.JsonElement).ToBlockingEnumerable())
            {
                handle(JsonFields.Of(entry));
            }
        }
        catch (ConsulException absent) when (absent.StatusCode == 404)
        {
            // There are no keys.
        }

        return default(Nothing);
    });

    public void Restore(StateArchive state, DateTimeOffset now) => Restore(state, now, static archive => SnapshotApi.Restore(archive));

    public void Restore(StateArchive state, DateTimeOffset now, Func<Stream, ConsulStreamRequest> request)
    {
        // Data that cannot be compressed grows by less than an eighth. A stream that has to grow would hold it up to three times.
        using var archive = new MemoryStream((int)Math.Min(Array.MaxLength, ArchiveOverheadBytes + (state.SizeBytes * 9 / 8)));
        state.Write(archive, now, CompressionLevel.Fastest);
        archive.Position = 0;
        Run("restoring the snapshot on", () => _client.Open(request(archive))).Dispose();
    }

    public void Dispose() => _client.Dispose();

    private JsonElement ReadJson(string path) => Run($"reading /v1/{path} of", () =>
    {
        using ConsulStream response = _client.Open(RawApi.Get(path));
        return JsonSerializer.Deserialize(response.Body, Json.JsonElement);
    });

    private T Run<T>(string step, Func<T> request)
    {
        try
        {
            return request();
        }
        catch (Exception failure) when (
            failure is ConsulException or IOException or InvalidDataException or MsgPackFormatException or JsonException)
        {
            string hint = failure is ConsulException { StatusCode: 403 } ? $" (a management token of the {side} is needed)" : string.Empty;
            throw new CommandFailedException($"Error {step} the {side}: {failure.Message}{hint}", failure) { Flags = Flags };
        }
    }
}
