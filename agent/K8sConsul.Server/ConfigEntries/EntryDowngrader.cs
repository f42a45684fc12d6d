using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using K8sConsul.Mesh;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>Gives readers of older format versions their <see cref="EntryDowngrade"/>, and warns once about each difference.</summary>
/// <param name="readers">Names the readers in the log.</param>
internal sealed partial class EntryDowngrader(string readers, ILogger logger)
{
    // Feeds compare entries by reference, so an unchanged entry must keep its downgrade.
    private readonly ConditionalWeakTable<ConfigEntry, ConcurrentDictionary<FormatVersion, EntryDowngrade>> _downgrades = [];

    // The key has no names of entries, so the declared versions, kinds and fields bound the size.
    private readonly ConcurrentDictionary<(FormatVersion Reader, string Kind, string Field, bool Denies), bool> _warned = [];

    public IReadOnlyList<ConfigEntry> For(FormatVersion reader, IReadOnlyList<ConfigEntry> entries) =>
        [.. entries.Select(entry => For(reader, entry)).OfType<ConfigEntry>()];

    /// <returns>Null if the reader must not get the entry.</returns>
    public ConfigEntry? For(FormatVersion reader, ConfigEntry entry)
    {
        // The version of an opaque entry says nothing about its fields.
        if (reader >= FormatVersions.Current || (entry is not OpaqueEntry && entry.RequiredVersion() <= reader))
        {
            return entry;
        }

        return _downgrades.GetValue(entry, static _ => []).GetOrAdd(reader, Downgrade, entry).Entry;
    }

    private EntryDowngrade Downgrade(FormatVersion reader, ConfigEntry entry)
    {
        var downgrade = EntryDowngrade.Of(entry, reader);
        bool denies = downgrade.DeniedSources.Count > 0 || downgrade.DeniesGatewayTraffic;
        foreach (string field in downgrade.Omitted.Where(field => _warned.TryAdd((reader, entry.Kind, field, denies), value: true)))
        {
            if (downgrade.DeniesGatewayTraffic)
            {
                LogNotServed(readers, (int)reader, entry.Kind, field, entry.Name);
            }
            else if (denies)
            {
                LogDenied(readers, (int)reader, field, entry.Name, string.Join(',', downgrade.DeniedSources));
            }
            else
            {
                LogOmitted(readers, (int)reader, entry.Kind, field, entry.Name);
            }
        }

        return downgrade is { DeniesGatewayTraffic: true, Entry: { } older }
            ? downgrade with { Entry = PathSpellingGuard.AddTo(older) }
            : downgrade;
    }

    [LoggerMessage(1283, LogLevel.Warning, "older {Readers} get config entries without a setting that they cannot read; upgrade them: "
        + "format_version={Version} kind={Kind} field={Field} first_entry={Name}")]
    private partial void LogOmitted(string readers, int version, string kind, string field, string name);

    [LoggerMessage(1284, LogLevel.Warning, "older {Readers} get a deny in place of intentions that they cannot read; upgrade them: "
        + "format_version={Version} field={Field} first_destination={Name} sources={Sources}")]
    private partial void LogDenied(string readers, int version, string field, string name, string sources);

    [LoggerMessage(1285, LogLevel.Warning, "older {Readers} do not serve a route or port whose restriction they cannot read; upgrade them: "
        + "format_version={Version} kind={Kind} field={Field} first_entry={Name}")]
    private partial void LogNotServed(string readers, int version, string kind, string field, string name);
}
