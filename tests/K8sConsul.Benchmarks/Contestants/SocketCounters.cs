using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.Benchmarks.Contestants;

/// <summary>The kernel's TCP counters, read with <c>ss</c> of iproute2.</summary>
internal static class SocketCounters
{
    private const string Field = "bytes_acked:";

    /// <summary>Payload sent and acknowledged on the open connections that were accepted at an address.</summary>
    public static long BytesSentFrom(string address)
    {
        try
        {
            using Process ss = Process.Start(
                new ProcessStartInfo("ss", ["-tinH", "src", address]) { RedirectStandardOutput = true, UseShellExecute = false })!;
            long bytes = ss.StandardOutput.ReadToEnd().Split()
                .Where(word => word.StartsWith(Field, StringComparison.Ordinal))
                .Sum(word => long.Parse(word.AsSpan(Field.Length), CultureInfo.InvariantCulture));
            return bytes > 0 ? bytes : throw new BenchmarkException("ss shows no traffic from " + address);
        }
        catch (Win32Exception failure)
        {
            throw new BenchmarkException("cannot run ss (iproute2): " + failure.Message);
        }
    }
}
