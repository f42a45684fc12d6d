namespace K8sConsul.Chaos.Checks;

/// <summary>The API through which a subject is read.</summary>
internal enum Source
{
    Keys,
    Health,

    /// <summary>It has no checks, and so no <see cref="Versions.Head"/>.</summary>
    Catalog,
}
