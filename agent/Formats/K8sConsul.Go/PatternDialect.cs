namespace K8sConsul.Go;

/// <summary>The syntax and the meaning of a regular expression. The README lists the differences.</summary>
public enum PatternDialect
{
    /// <summary>As in release 2.3. Filters and stored rules use it, because agents of all releases must agree on what they match.</summary>
    Stable,

    /// <summary>As in Go. Templates use it, because only one program evaluates them.</summary>
    Go,
}
