using K8sConsul.Go;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>A session of a snapshot.</summary>
/// <param name="Ttl">Zero for none.</param>
/// <param name="Keys">Those that it holds.</param>
internal sealed record SessionFacts(string Id, string Node, TimeSpan Ttl, IReadOnlyList<string> Keys)
{
    public TimeSpan LockDelay { get; init; }

    public ulong CreateIndex { get; init; }

    public static List<SessionFacts> AllOf(StateArchive state)
    {
        ILookup<string, string> keys = state.Locks()
            .ToLookup(static key => key.Text("Session"), static key => key.Text("Key"), StringComparer.OrdinalIgnoreCase);
        return [.. state.All(CommandType.Session).Select(Of)];

        SessionFacts Of(Fields session)
        {
            TimeSpan ttl = GoDuration.TryParse(session.Text("TTL"), out TimeSpan given, out _) && given > TimeSpan.Zero ? given : default;
            return new SessionFacts(session.Text("ID"), session.Text("Node"), ttl, [.. keys[session.Text("ID")]])
            {
                LockDelay = TimeSpan.FromTicks((long)(session.Number("LockDelay") / TimeSpan.NanosecondsPerTick)),
                CreateIndex = session.Number("CreateIndex"),
            };
        }
    }

    /// <summary>With the whole ID, which the user needs to inspect or destroy the session.</summary>
    public override string ToString() => $"session {Id} on node {GoText.Quote(Node)}";
}
