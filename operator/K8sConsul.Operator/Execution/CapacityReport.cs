using System.Text.Json;
using System.Text.Json.Serialization;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Execution;

/// <summary>The part of <c>/v1/operator/cluster</c> that describes the servers' memory and disks, and their access to Vault.</summary>
internal sealed partial record CapacityReport(List<CapacityReport.Server>? Servers)
{
    public const string Path = "operator/cluster";

    /// <exception cref="JsonException">The body is not such a report.</exception>
    public static IReadOnlyList<ServerCapacity> Parse(byte[] json)
    {
        CapacityReport? report = JsonSerializer.Deserialize(json, Json.Default.CapacityReport);
        return [.. (report?.Servers ?? []).Select(CapacityOf)];
    }

    private static ServerCapacity CapacityOf(Server server) => new()
    {
        Name = server.Name,
        MemoryLimitBytes = server.Memory?.LimitBytes ?? 0,
        DataBytes = server.Memory?.DataBytes ?? 0,
        DataBytesMax = server.Memory?.DataBytesMax ?? 0,
        LastRefusal = server.Memory?.LastRefusal?.UtcDateTime,
        DiskBytes = server.Disk?.TotalBytes ?? 0,
        DiskFreeBytes = server.Disk?.FreeBytes ?? 0,
        IsDiskFull = server.Disk?.Full ?? false,
        VaultProblem = server.VaultProblem,
    };

    internal sealed record Server(string Name, MemoryUsage? Memory, DiskUsage? Disk, string? VaultProblem);

    internal sealed record MemoryUsage(long LimitBytes, long DataBytes, long DataBytesMax, DateTimeOffset? LastRefusal);

    internal sealed record DiskUsage(long TotalBytes, long FreeBytes, bool Full);

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(CapacityReport))]
    private sealed partial class Json : JsonSerializerContext;
}
