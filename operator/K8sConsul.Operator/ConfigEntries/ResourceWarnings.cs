using System.Runtime.CompilerServices;
using K8sConsul.Entities;
using K8sConsul.Mesh.Reviews;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Words the rules of a resource that do not take effect as they are written.</summary>
internal static class ResourceWarnings
{
    private const int WarningsMax = 8;

    /// <summary>An informer replaces a resource that changes, and a review may compile regular expressions.</summary>
    private static readonly ConditionalWeakTable<MeshResource, string> _known = [];

    /// <param name="declaration">Its spec is valid.</param>
    /// <returns>Empty if there are none.</returns>
    public static string Of(Declaration declaration) =>
        declaration.Kind.EntryKind is { } kind && EntryReview.Kinds.Contains(kind, StringComparer.Ordinal)
            ? _known.GetValue(declaration.Resource, _ => Find(declaration))
            : "";

    private static string Find(Declaration declaration) =>
        string.Join("; ", EntryReview.Of(SpecTranslation.ToEntry(declaration)).Take(WarningsMax).Select(warning => warning.Text));
}
