using System.Collections.Immutable;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Api;

/// <summary>
/// Decodes what the catalog has of this node, one record at a time. A record shares its large parts with the agent's own if they are equal,
/// so a sync needs little memory beyond the registrations themselves.
/// </summary>
internal sealed class RemoteNodeReader(string nodeName, LocalSnapshot local)
{
    private static readonly byte[] _beforeServices = "\"Services\":"u8.ToArray();

    private readonly Dictionary<string, ServiceRecord> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CheckRecord> _checks = new(StringComparer.Ordinal);
    private NodeInfo? _info;
    private bool _isFiltered;
    private bool _hasOldChecks;

    /// <param name="response">That of <c>/v1/catalog/node</c>.</param>
    public async Task ReadServicesAsync(ApiResponse response, CancellationToken cancellationToken)
    {
        var splitter = new JsonSplitter(_beforeServices, AddService);
        GoJsonValue rest = await ReadAsync(response, splitter, cancellationToken).ConfigureAwait(false);
        _info = rest["Node"].IsNull ? null : Info(rest["Node"]);
    }

    /// <param name="response">That of <c>/v1/health/node</c>.</param>
    public Task ReadChecksAsync(ApiResponse response, CancellationToken cancellationToken) =>
        ReadAsync(response, new JsonSplitter(ReadOnlyMemory<byte>.Empty, AddCheck), cancellationToken);

    public RemoteNode Finish() => new()
    {
        Info = _info,
        IsFiltered = _isFiltered,
        HasOldChecks = _hasOldChecks,
        Services = _services.ToImmutableSortedDictionary(StringComparer.Ordinal),
        Checks = _checks.ToImmutableSortedDictionary(StringComparer.Ordinal),
    };

    private static NodeInfo Info(GoJsonValue node) => new()
    {
        Id = node["ID"].Text,
        Name = node["Node"].Text,
        Address = node["Address"].Text,
        TaggedAddresses = Sorted(node["TaggedAddresses"]),
        Meta = Sorted(node["Meta"]),
        Locality = ApiFields.ReadLocalityRecord(node["Locality"], JsonPlace.Lenient),
    };

    private static ImmutableSortedDictionary<string, string> Sorted(GoJsonValue map) =>
        map.Members.ToImmutableSortedDictionary(static m => m.Key, static m => m.Value.Text, StringComparer.Ordinal);

    private static string Shared(string remote, string own) => string.Equals(remote, own, StringComparison.Ordinal) ? own : remote;

    private static IReadOnlyList<string> Shared(IReadOnlyList<string> remote, IReadOnlyList<string> own) =>
        remote.SequenceEqual(own, StringComparer.Ordinal) ? own : remote;

    private async Task<GoJsonValue> ReadAsync(ApiResponse response, JsonSplitter splitter, CancellationToken cancellationToken)
    {
        _isFiltered |= response.Headers.Any(static header => header is { Key: ApiResponse.FilteredByAclsHeader, Value: "true" });
        await using var sink = new PieceSink((piece, _) =>
        {
            splitter.Feed(piece.Span);
            return ValueTask.CompletedTask;
        });
        await response.WriteBodyAsync(sink, cancellationToken).ConfigureAwait(false);
        return splitter.Finish();
    }

    private void AddService(GoJsonValue service)
    {
        // As an agent registers it: without metadata where there is none, which the response shows as an empty object.
        ServiceRecord record = ServiceBody.Decode(service, strict: false);
        record = record with { Node = nodeName, Meta = record.Meta is { Count: > 0 } meta ? meta : null };
        if (local.Services.GetValueOrDefault(record.Id) is { Record: var own })
        {
            record = own.IsSame(record) ? own : record with { Tags = Shared(record.Tags, own.Tags) };
        }

        _services[record.Id] = record;
    }

    private void AddCheck(GoJsonValue check)
    {
        _hasOldChecks |= check["Interval"].IsNull;
        CheckRecord record = CheckBody.Decode(check, "Check", strict: false) with { Definition = null };

        // Every check repeats the tags of its service, also one that the agent does not have.
        if (_services.GetValueOrDefault(record.ServiceId) is { } service)
        {
            record = record with { ServiceTags = Shared(record.ServiceTags, service.Tags) };
        }

        if (local.Checks.GetValueOrDefault(record.CheckId) is { Record: var own })
        {
            record = record with { Notes = Shared(record.Notes, own.Notes), Output = Shared(record.Output, own.Output) };
        }

        _checks[record.CheckId] = record;
    }
}
