using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Names the server that lacks memory or disk space, and the field to raise. Pure.</summary>
/// <remarks>The messages have no figure that changes, so that a lasting problem gives one Event.</remarks>
internal static class CapacityHealth
{
    private const string MemoryRemedy = "raise servers.resources.limits.memory, or delete data";
    private const string DiskRemedy = "raise servers.storage.size";
    private const long Mebibyte = 1024 * 1024;

    /// <summary>A volume may be a folder of a large file system, a tenth of which is plenty.</summary>
    private const long LowDiskBytesMax = 2048 * Mebibyte;

    private static readonly TimeSpan RefusalAgeMax = TimeSpan.FromMinutes(10);

    /// <returns>Why a server refuses writes, or null.</returns>
    public static Problem? Exhausted(IReadOnlyList<ServerCapacity> servers, DateTime now)
    {
        if (servers.FirstOrDefault(server => server.IsDiskFull) is { } disk)
        {
            return new Problem("DiskFull", $"the volume of {disk.Name} is full, and it cannot store writes: {DiskRemedy}");
        }

        return servers.FirstOrDefault(server => IsMemoryLow(server) && now - server.LastRefusal < RefusalAgeMax) is { } memory
            ? new Problem("MemoryFull", $"{memory.Name} refuses writes for lack of memory; {Allowance(memory)}: {MemoryRemedy}")
            : null;
    }

    /// <returns>Why a server will soon refuse writes, or null.</returns>
    public static Problem? Low(IReadOnlyList<ServerCapacity> servers)
    {
        if (servers.FirstOrDefault(IsMemoryLow) is { } memory)
        {
            return new Problem("MemoryLow", $"the memory of {memory.Name} is over 90 % full; {Allowance(memory)}: {MemoryRemedy}");
        }

        return servers.FirstOrDefault(server => server.DiskFreeBytes < Math.Min(server.DiskBytes / 10, LowDiskBytesMax)) is { } disk
            ? new Problem("DiskLow", $"the volume of {disk.Name} is over 90 % full: {DiskRemedy}")
            : null;
    }

    private static bool IsMemoryLow(ServerCapacity server) => server.DataBytesMax > 0 && server.DataBytes >= server.DataBytesMax / 10 * 9;

    private static string Allowance(ServerCapacity server) =>
        $"its limit of {server.MemoryLimitBytes / Mebibyte} MiB allows {server.DataBytesMax / Mebibyte} MiB of data";
}
