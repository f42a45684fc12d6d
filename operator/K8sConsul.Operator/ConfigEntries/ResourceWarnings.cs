using System.Runtime.CompilerServices;
using K8sConsul.Entities;
using K8sConsul.Mesh;
using K8sConsul.Mesh.Reviews;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Words the rules of a resource that do not take effect as they are written.</summary>
internal static class ResourceWarnings
{
    private const int WarningsMax = 8;

    /// <summary>An informer replaces a resource that changes, and the review of an entry is kept as long as the entry.</summary>
    private static readonly ConditionalWeakTable<MeshResource, ConfigEntry> _known = [];

    /// <param name="declaration">Its spec is valid.</param>
    /// <param name="mesh">The cluster's Mesh resource, with a valid spec; null if it has none.</param>
    /// <returns>Empty if there are none.</returns>
    public static string Of(Declaration declaration, Declaration? mesh = null)
    {
        if (declaration.Kind.EntryKind is not { } kind || !EntryReview.Kinds.Contains(kind, StringComparer.Ordinal))
        {
            return "";
        }

        MeshEntry? settings = mesh is null ? null : EntryOf(mesh) as MeshEntry;
        IReadOnlyList<RuleWarning> warnings = EntryReview.Of(EntryOf(declaration), settings?.Http?.Incoming?.RequestNormalization);
        return string.Join("; ", warnings.Take(WarningsMax).Select(warning => warning.Text));
    }

    private static ConfigEntry EntryOf(Declaration declaration) =>
        _known.GetValue(declaration.Resource, _ => SpecTranslation.ToEntry(declaration));
}
