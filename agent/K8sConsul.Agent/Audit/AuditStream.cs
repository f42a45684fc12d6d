namespace K8sConsul.Agent.Audit;

/// <summary>The standard output, which the agent's log shares. It is neither rotated nor closed.</summary>
internal sealed class AuditStream(Stream output) : IAuditOutput
{
    public void RotateIfDue()
    {
        // Whoever collects the output rotates it.
    }

    public void Write(ReadOnlySpan<byte> lines)
    {
        output.Write(lines);
        output.Flush();
    }

    public void Close()
    {
        // The program owns the stream.
    }
}
