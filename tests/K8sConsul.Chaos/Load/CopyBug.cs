namespace K8sConsul.Chaos.Load;

/// <summary>A bug that is planted in the responses of <c>/v1/kv-changes/</c>, to show that the checks find it.</summary>
internal enum CopyBug
{
    None,

    /// <summary>Changes have no deletions.</summary>
    LostDeletions,

    /// <summary>Changes have no entries.</summary>
    LostEntries,

    /// <summary>An unusable cursor gets all keys, but without <c>Full</c>.</summary>
    LostReset,

    /// <summary>The first page claims to be the last.</summary>
    LostPages,
}
