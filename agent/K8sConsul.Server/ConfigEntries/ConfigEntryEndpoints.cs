using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Filter;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Mesh.Reviews;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.ConfigEntries;

/// <summary><c>/v1/config</c>.</summary>
internal sealed class ConfigEntryEndpoints(StateReader reader, ConfigEntryWriter writer, FormatGate formats, AclOptions acl)
{
    private static readonly FilterSchema<ConfigEntry> _filter = new FilterSchema<ConfigEntry>()
        .Text("Kind", static entry => entry.Kind)
        .Text("Name", static entry => entry.Name)
        .TextMap("Meta", static entry => entry.Meta)
        .Text("Protocol", static entry => (entry as ServiceDefaultsEntry)?.Protocol)
        .Text("ExternalSNI", static entry => (entry as ServiceDefaultsEntry)?.ExternalSni)
        .Text("Mode", static entry => (entry as ServiceDefaultsEntry)?.Mode ?? (entry as ProxyDefaultsEntry)?.Mode)
        .Text("MutualTLSMode", static e => (e as ServiceDefaultsEntry)?.MutualTlsMode ?? (e as ProxyDefaultsEntry)?.MutualTlsMode)
        .Text("MeshGateway.Mode", static e => ((e as ServiceDefaultsEntry)?.MeshGateway ?? (e as ProxyDefaultsEntry)?.MeshGateway)?.Mode);

    public async ValueTask<ApiResponse> WriteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ConfigEntry entry;
        try
        {
            entry = MeshJson.ParseEntry(request.Body.Span).Normalize();
        }
        catch (MeshFormatException failure)
        {
            throw DecodingFailed(failure.Message);
        }

        if (BelongsToOtherDatacenter(entry))
        {
            return ApiResponse.ForwardTo(acl.PrimaryDatacenter);
        }

        request.Authorizer.DemandAll(entry.WriteRights());
        if (entry is ServiceDefaultsEntry defaults)
        {
            request.Authorizer.DemandDirectDialing(defaults, reader.Current.ConfigEntry(entry.Kind, entry.Name).Entry);
        }

        if (entry.Validate() is { } error)
        {
            // Consul responds with 500; invalid exports have always been a 400 here.
            throw entry is ExportedServicesEntry ? DecodingFailed(error) : ApiRefusedException.Failed(error);
        }

        await formats.RequireReadersAsync(ConfigEntryKinds.WrittenSince(entry), cancellationToken).ConfigureAwait(false);
        var change = new ConfigEntryChange(entry is ServiceIntentionsEntry intentions ? intentions.WithoutLegacyIds() : entry);
        bool isWritten = await writer.WriteAsync(change, CasOf(request), cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, isWritten).WithWarnings(isWritten ? WarningsAfterChange(entry) : []);
    }

    public ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        (string kind, string name) = PathOf(request);
        if (request.Argument.Length > 0 && !ConfigEntryKinds.IsKnown(kind))
        {
            throw ApiRefusedException.Failed(ConfigEntryKinds.Invalid(kind));
        }

        if (name.Length == 0)
        {
            return ListAsync(request, kind, cancellationToken);
        }

        request.Authorizer.DemandAll(ConfigEntryKinds.Empty(kind, name).ReadRights());
        return reader.ReadAsync(
            request,
            (state, watches) => ReadOne(state.Whole, kind, name, watches),
            static entry => entry is null,
            entry => entry is null
                ? ApiResponse.Text(404, $"Config entry not found for {GoText.Quote(kind)} / {GoText.Quote(name)}")
                : MeshResponses.Of(request, entry),
            tellConsistency: false,
            cancellationToken);
    }

    public async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        (string kind, string name) = PathOf(request);
        if (name.Length == 0)
        {
            throw new ApiRefusedException(404, "Must provide both a kind and name to delete");
        }

        ConfigEntry entry = ConfigEntryKinds.IsKnown(kind)
            ? ConfigEntryKinds.Empty(kind, name)
            : throw ApiRefusedException.BadRequest(ConfigEntryKinds.Invalid(kind));
        if (BelongsToOtherDatacenter(entry))
        {
            return ApiResponse.ForwardTo(acl.PrimaryDatacenter);
        }

        request.Authorizer.DemandAll(entry.WriteRights());
        ulong? cas = CasOf(request);
        bool exists = reader.Current.ConfigEntry(entry.Kind, entry.Name).Entry is not null;
        bool isDeleted = cas != 0 && await writer.WriteAsync(new(entry, IsDeletion: true), cas, cancellationToken).ConfigureAwait(false);
        IEnumerable<string> warnings = exists && isDeleted ? WarningsAfterChange(entry) : [];
        if (cas is not null)
        {
            return ApiResponse.Json(request, isDeleted).WithWarnings(warnings);
        }

        ApiResponse response = ApiResponse.Json(request, static json =>
        {
            json.BeginObject();
            json.EndObject();
        });
        return response.WithWarnings(exists ? warnings : [ResponseWarnings.NothingDeleted("config entry", $"{kind}/{name}")]);
    }

    /// <remarks>Only gateways, routes and providers cause warnings in other entries, and their writers may read all routes.</remarks>
    private IEnumerable<string> WarningsAfterChange(ConfigEntry entry) =>
        MeshResponses.TextsOf(new ConfigReview(reader.Current.ConfigEntryView()).AfterChange(entry.Kind, entry.Name));

    private ValueTask<ApiResponse> ListAsync(ApiRequest request, string kind, CancellationToken cancellationToken)
    {
        // Other lists leave out what the token cannot read. This one has always been refused.
        if (kind == ConfigEntryKinds.ExportedServices)
        {
            request.Authorizer.DemandAll(ConfigEntryKinds.Empty(kind, ExportedServicesEntry.EntryName).ReadRights());
        }

        Predicate<ConfigEntry>? keep = FilterSchemas.Bind(_filter, request);
        return reader.ReadAsync(
            request,
            (state, watches) => ReadAll(state.Whole, kind, watches),
            entries => MeshResponses.ListOf(request, entries, request.Authorizer.MayRead, keep),
            tellConsistency: false,
            cancellationToken);
    }

    private static (ulong Index, ConfigEntry? Entry) ReadOne(StateSnapshot state, string kind, string name, WatchSet? watches)
    {
        (ulong index, ConfigEntry? stored) = state.ConfigEntry(kind, name, watches);
        ConfigEntry? shown = stored?.WithStatus(state.ConfigEntryView(watches));

        // A status depends on other entries.
        return (ReferenceEquals(shown, stored) ? index : Math.Max(index, state.ConfigEntriesIndex), shown);
    }

    private static (ulong Index, ConfigEntry[] Entries) ReadAll(StateSnapshot state, string kind, WatchSet? watches)
    {
        (ulong index, RadixRange<ConfigEntry> stored) = state.ConfigEntries(kind, watches);
        IConfigEntries entries = state.ConfigEntryView(watches);
        var review = new ConfigReview(entries);
        ConfigEntry[] shown = [.. stored.Select(entry => entry.WithStatus(entries, review))];
        bool hasStatus = !shown.SequenceEqual<ConfigEntry>(stored, ReferenceEqualityComparer.Instance);
        return (hasStatus ? Math.Max(index, state.ConfigEntriesIndex) : index, shown);
    }

    private bool BelongsToOtherDatacenter(ConfigEntry entry) => acl.HasPrimaryElsewhere && ConfigEntryReplicator.Replicates(entry);

    private static (string Kind, string Name) PathOf(ApiRequest request) =>
        request.Argument.Split('/', 2) is [var kind, var name] ? (kind, name) : (request.Argument, string.Empty);

    private static ulong? CasOf(ApiRequest request) =>
        !request.Query.Has("cas") ? null
        : QueryNumber.TryParse(request.Query["cas"], out ulong index, out string? error) ? index
        : throw ApiRefusedException.Failed(error);

    private static ApiRefusedException DecodingFailed(string error) =>
        ApiRefusedException.BadRequest("Bad request: Request decoding failed: " + error);
}
