using System.Buffers;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.Reading;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The primary's side of <see cref="ConfigEntryReplicator"/>: the page of entries that follows the key <c>?after</c>.</summary>
internal sealed class ConfigEntryReplicaEndpoint(StateReader reader, ILogger logger)
{
    public const string Path = "/v1/internal/config-entries/replica";

    /// <summary>A page ends with the entry that makes it this large.</summary>
    public const int PageBytes = 1024 * 1024;

    private readonly EntryDowngrader _downgrader = new("secondary datacenters", logger);

    public static string KeyOf(ConfigEntry entry) => $"{entry.Kind}/{entry.Name}";

    public ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        static (state, watches) => state.Whole.ConfigEntries(string.Empty, watches),
        entries => Page(Replicated(entries, request), request.Query["after"], request.Authorizer),
        tellConsistency: false,
        cancellationToken);

    private IEnumerable<ConfigEntry> Replicated(IEnumerable<ConfigEntry> entries, ApiRequest request)
    {
        FormatVersion format = FormatVersions.Negotiate(request.Query[FormatVersions.Parameter]);
        return entries.Where(ConfigEntryReplicator.Replicates).Select(entry => _downgrader.For(format, entry)).OfType<ConfigEntry>();
    }

    private static ApiResponse Page(IEnumerable<ConfigEntry> entries, string after, Authorizer authorizer)
    {
        // A token that replicates ACLs can read every secret, and so every entry.
        bool readsAll = authorizer.May(AclAccess.Write, AclResource.Acl);
        var page = new ArrayBufferWriter<byte>();
        foreach (ConfigEntry entry in entries.Where(e => string.CompareOrdinal(KeyOf(e), after) > 0).OrderBy(KeyOf, StringComparer.Ordinal))
        {
            // Leaving the entry out would make the secondary delete it, and it may be a deny.
            if (!readsAll && !authorizer.MayRead(entry))
            {
                throw AclDenial.Deny($"the replication token cannot read all {entry.Kind} entries");
            }

            MeshPack.WriteEntry(new MsgPackWriter(page), entry);
            if (page.WrittenCount >= PageBytes)
            {
                break;
            }
        }

        return ApiResponse.Bytes(200, "application/octet-stream", page.WrittenSpan);
    }
}
