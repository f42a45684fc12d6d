using System.Diagnostics;
using System.Text.Json.Serialization;
using K8sConsul.State;

namespace K8sConsul.Server.Relaying;

/// <summary>The response of <c>/v1/operator/migration</c>.</summary>
/// <param name="Mode">See <see cref="NameOf"/>.</param>
/// <param name="Stage">See <see cref="MigrationStage.Number"/>.</param>
/// <param name="SourceIndex">See <see cref="MigrationStage.SourceIndex"/>.</param>
/// <param name="Sources">Empty if the server has no <c>migration.source</c>.</param>
/// <param name="RemainingClients">The client agents that do not run K8sConsul 2.1 or later. After the switch, only live ones.</param>
/// <param name="UnpreparedServers">Our live servers that have no <c>migration.source</c>.</param>
public sealed record MigrationStatus(
    string Mode, ulong Stage, ulong SourceIndex, List<SourceStatus> Sources, List<string> RemainingClients, List<string> UnpreparedServers)
{
    /// <summary>What follows <c>/v1/</c>.</summary>
    public const string Path = "operator/migration";

    /// <summary>The longest hold of writes. By default, a client agent waits 60 s for a response.</summary>
    public static TimeSpan HoldMax { get; } = TimeSpan.FromSeconds(55);

    /// <summary>Whether our live servers differ in <c>migration.source</c>. <see cref="Sources"/> is about only one of them.</summary>
    public bool SourcesDiffer { get; init; }

    /// <summary>While our servers have the data, why the relay's token would not work after the way back; otherwise null.</summary>
    public string? TokenError { get; init; }

    /// <inheritdoc cref="MigrationStage.UsesSource"/>
    public bool UsesSource => Is(MigrationMode.Relaying) || Is(MigrationMode.Switching);

    public bool HoldsWrites => Is(MigrationMode.Switching) || Is(MigrationMode.Returning);

    public static string NameOf(MigrationMode mode) => mode switch
    {
        MigrationMode.Own => "own",
        MigrationMode.Relaying => "relaying",
        MigrationMode.Switching => "switching",
        MigrationMode.Returning => "returning",
        _ => throw new UnreachableException(),
    };

    public bool Is(MigrationMode mode) => Mode == NameOf(mode);
}

/// <summary>One address of <c>migration.source</c>. It has a leader's Raft address, an error, or both.</summary>
public sealed record SourceStatus(string Address, string Leader, string Error)
{
    /// <summary>A Raft address without its port.</summary>
    public static string HostOf(string raftAddress) =>
        raftAddress.LastIndexOf(':') is > 0 and int colon ? raftAddress[..colon] : raftAddress;
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(MigrationStatus))]
[JsonSerializable(typeof(LockEvidence))]
[JsonSerializable(typeof(CommitRequest))]
public sealed partial class MigrationJsonContext : JsonSerializerContext;
