using K8sConsul.Go;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>Finds the agents whose clocks differ from those of most agents. The leader's clock counts as one of them.</summary>
internal static class ClockRule
{
    /// <summary>A report travels for at most <see cref="ReportSchedule.Timeout"/>, and certificates are backdated by a minute.</summary>
    private static readonly TimeSpan _tolerance = TimeSpan.FromSeconds(30);

    public static IEnumerable<Sighting> Sightings(IReadOnlyList<NodeEvidence> nodes)
    {
        (NodeEvidence Node, TimeSpan Offset)[] clocks =
        [
            .. nodes.Where(static node => node.ClockOffset is not null)
                .Select(static node => (Node: node, Offset: node.ClockOffset!.Value))
                .OrderBy(static clock => clock.Offset),
        ];
        if (clocks.Length < 2)
        {
            return [];
        }

        TimeSpan median = clocks[clocks.Length / 2].Offset;
        (NodeEvidence Node, TimeSpan Offset)[] odd = [.. clocks.Where(clock => (clock.Offset - median).Duration() > _tolerance)];
        if (2 * odd.Length < clocks.Length)
        {
            return odd.Select(clock => Of(clock.Node, $"its clock is {Describe(clock.Offset - median)} that of most agents"));
        }

        string spread = Format(clocks[^1].Offset - clocks[0].Offset);
        return clocks.Select(clock => Of(clock.Node, $"the clocks differ by up to {spread}, and no majority agrees"));
    }

    private static Sighting Of(NodeEvidence node, string error) =>
        new(FindingNames.Clock, "clocks", Degrades: true, new FindingCase(node.Parts[0].Kind, node.Node, Error: error));

    private static string Describe(TimeSpan offset) => Format(offset.Duration()) + (offset > TimeSpan.Zero ? " ahead of" : " behind");

    /// <summary>A duration of Go cannot hold every difference between two dates.</summary>
    private static string Format(TimeSpan difference) => difference.TotalDays > 365
        ? "more than a year"
        : GoDuration.Format(TimeSpan.FromSeconds((long)Math.Round(difference.TotalSeconds)));
}
