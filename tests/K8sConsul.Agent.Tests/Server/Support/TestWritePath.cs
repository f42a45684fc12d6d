using K8sConsul.Api.Memory;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Writes;
using K8sConsul.State;

namespace K8sConsul.Server.Tests.Support;

/// <summary>The real way of a write to the log, with gates that refuse nothing unless the test replaces them.</summary>
internal sealed class TestWritePath(StateStore store, ICommandLog log)
{
    private readonly DataGauge _data = new MemoryBudget(new FakeHeap(1_000_000_000), new ManualTime()).Data;

    public FormatGate? Formats { get; init; }

    public LockGate? Locks { get; init; }

    public RehearsalGate? Rehearsals { get; init; }

    public GrowthGate? Growth { get; init; }

    /// <summary>The log for requests, with only the check of the format version.</summary>
    public static ICommandLog Behind(FormatGate formats, StateStore store, ICommandLog log) =>
        new TestWritePath(store, log) { Formats = formats }.Build().LogFor(WriteOrigin.Request);

    public WritePath Build() => new(
        Formats ?? new FormatGate(store, static (_, _) => default),
        Locks ?? new LockGate(store, static _ => default, new ManualTime()),
        Rehearsals ?? new RehearsalGate(store, _data, static () => null, () => new(store.Current.AppliedIndex), new ManualTime()),
        Growth ?? new GrowthGate(store, _data),
        (command, _) => log.ApplyAsync(command));
}
