namespace K8sConsul.Posix;

/// <summary>Ends the process without allocating, and without running any other code of it.</summary>
public static class ImmediateExit
{
    private const int StandardError = 2;

    /// <summary>Writes the line to standard error, and exits with status 1.</summary>
    public static unsafe void Fail(ReadOnlySpan<byte> line)
    {
        if (OperatingSystem.IsWindows())
        {
            Environment.FailFast(System.Text.Encoding.UTF8.GetString(line));
        }

        fixed (byte* text = line)
        {
            // Nothing else could report that the line was not written.
            _ = NativeMethods.Write(StandardError, text, (nuint)line.Length);
        }

        NativeMethods.Exit(1);
    }
}
