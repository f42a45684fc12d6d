namespace K8sConsul.Agent.Audit;

/// <summary>Where an <see cref="AuditSink"/> writes. Only the sink's thread uses it, and every call may block.</summary>
internal interface IAuditOutput
{
    /// <exception cref="IOException">The present file stays in use, or old files remain.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    void RotateIfDue();

    /// <param name="lines">Whole lines. Without any, the output is only opened.</param>
    /// <exception cref="IOException">The lines may be lost. The next call tries again.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    void Write(ReadOnlySpan<byte> lines);

    void Close();
}
