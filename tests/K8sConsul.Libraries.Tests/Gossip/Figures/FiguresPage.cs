using System.Globalization;
using System.Text;

namespace K8sConsul.Gossip.Tests.Figures;

/// <summary>The figures as a page and as a picture.</summary>
internal static class FiguresPage
{
    private const int Width = 640;
    private const int Height = 320;
    private const int Margin = 48;

    public static string Text(IReadOnlyList<PoolFigures> all) => new StringBuilder(
        """
        # Gossip in figures

        How quickly the members of a LAN pool learn of each other, and what that costs. The figures are simulated: all members run the agent's own gossip code with Consul's LAN
        settings, on a network with a delay of 1 to 5 ms that loses a share of all packets. The simulation gives the same figures on every machine.

        | members | loss | first suspects a dead member | first takes it for failed | all do | all know a new member | living member taken for failed, per member and hour | packets, per member and second | bytes, per member and second |
        |--:|--:|--:|--:|--:|--:|--:|--:|--:|

        """).Append(string.Concat(all.Select(Row))).Append(
        """

        ![Seconds until all members know of a death and of a join, by the size of the pool](gossip.svg)

        Times are medians of five deaths and joins. Bytes include what TCP streams carry, without the headers of IP, UDP and TCP. In pools of 1,000 and more all members know each
        other from the beginning, and the five die at one moment, as the new ones join at one moment: to let so many join one by one takes too long.

        The 9.7 s stand out: news of a join can pass by a few of 5,000 members, who then hear of it later.

        Living members that are taken for failed are counted for at least 100 s and 10 member hours: an hour with 10 members, 6 minutes with 100. That is longer than a suspicion
        lasts that no other member confirms: 72 s with 1,000 members, 89 s with 5,000.

        | what the papers say | here |
        |---|---|
        | SWIM: some member finds that a dead one does not answer within 1.6 probe intervals on average, in pools of any size | 1 to 3 s in all pools, with an interval of 1 s |
        | SWIM: the load of each member does not depend on the size of the pool | so it is for packets: a probe and an answer each second, and more where some get lost. Bytes grow, because members also exchange all they know over TCP now and then |
        | SWIM: a suspect gets time to object, which delays the news of real deaths | most of the time until a death is known: 4 s up to 10 members, and with the logarithm of the size beyond: 8 s for 100, 12 s for 1,000, 15 s for 5,000 |
        | SWIM: news reaches all members in a time that grows with the logarithm of their number | so it does for joins |
        | Lifeguard: more than 50 times fewer living members are taken for failed than with SWIM alone | none. A member that does not answer over UDP is also asked over TCP, which gets through |

        The papers are Das, Gupta and Motivala, *SWIM* (2002), and Dadgar, Phillips and Currey, *Lifeguard* (2017).

        `K8SCONSUL_RECORD=1 K8SCONSUL_MEMBERS=100 dotnet test tests/K8sConsul.Libraries.Tests --filter FiguresTests` measures pools of 100 members again and writes their rows. `K8SCONSUL_MEMBERS` can be
        any size, or several such as `10,100,1000`. Each row of 5,000 members takes minutes, and up to 12 GB of memory. The rows of 1,000 and 5,000 members were simulated with earlier versions, which draw other random numbers.

        """).ToString();

    public static string Row(PoolFigures figures) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {figures.Members:N0} | {figures.Loss:0 %} | {figures.Suspected.TotalSeconds:0.0} s | {figures.FirstNoticed.TotalSeconds:0.0} s | {figures.Detected.TotalSeconds:0.0} s | {figures.Joined.TotalSeconds:0.0} s | {figures.FalseAlarms:0.##} | {figures.Packets:0.0} | {figures.Bytes:0} |\n");

    /// <summary>The figures of all rows on a page, as exact as they are written there.</summary>
    public static List<PoolFigures> Read(string page) =>
        [.. page.Split('\n').Select(static line => line.Split('|', StringSplitOptions.TrimEntries)).Where(static cells => cells.Length == 11 && char.IsAsciiDigit(cells[1].FirstOrDefault())).Select(Read)];

    private static PoolFigures Read(string[] cells)
    {
        double[] values = [.. cells[1..^1].Select(static cell => double.Parse(cell.Split(' ')[0], CultureInfo.InvariantCulture))];
        return new PoolFigures(
            (int)values[0], values[1] / 100, TimeSpan.FromSeconds(values[2]), TimeSpan.FromSeconds(values[3]), TimeSpan.FromSeconds(values[4]),
            TimeSpan.FromSeconds(values[5]), values[6], values[7], values[8]);
    }

    /// <summary>Seconds upwards, the size of the pool to the right in powers of ten; a line for each kind of news and loss.</summary>
    public static string Picture(IReadOnlyList<PoolFigures> all)
    {
        double longest = all.Max(static figures => figures.Detected.TotalSeconds);
        var picture = new StringBuilder();
        picture.AppendLine(
            CultureInfo.InvariantCulture,
            $"""<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {Width} {Height}" font-family="sans-serif" font-size="12">""");
        picture.AppendLine(CultureInfo.InvariantCulture, $"""<rect width="{Width}" height="{Height}" fill="white"/>""");
        foreach (int members in all.Select(static figures => figures.Members).Distinct())
        {
            picture.AppendLine(CultureInfo.InvariantCulture, $"""<text x="{X(members):0}" y="{Height - 16}" text-anchor="middle">{members:N0}</text>""");
        }

        for (int seconds = 0; seconds <= longest; seconds += 5)
        {
            picture.AppendLine(
                CultureInfo.InvariantCulture,
                $"""<path d="M{Margin} {Y(seconds):0} H{Width - Margin}" stroke="#ddd"/><text x="8" y="{Y(seconds) + 4:0}">{seconds} s</text>""");
        }

        foreach (IGrouping<double, PoolFigures> loss in all.GroupBy(static figures => figures.Loss))
        {
            string dashes = loss.Key == 0 ? string.Empty : $" stroke-dasharray=\"{(loss.Key < 0.1 ? 6 : 2)} 3\"";
            Line(loss, static figures => figures.Detected, "#b5392f", dashes);
            Line(loss, static figures => figures.Joined, "#2f6db5", dashes);
        }

        return picture
            .Append($"""<text x="{Margin + 8}" y="20" fill="#b5392f">a death is known to all</text><text x="{Margin + 180}" y="20" fill="#2f6db5">a join is known to all</text>""")
            .Append($"""<text x="{Margin + 340}" y="20">lines: no loss; dashes: 5 %; dots: 15 %</text>""")
            .Append("\n</svg>\n").ToString().ReplaceLineEndings("\n");

        void Line(IEnumerable<PoolFigures> points, Func<PoolFigures, TimeSpan> time, string colour, string dashes) => picture.AppendLine(
            CultureInfo.InvariantCulture,
            $"""<polyline fill="none" stroke="{colour}" stroke-width="2"{dashes} points="{string.Join(' ', points.Select(p => string.Create(CultureInfo.InvariantCulture, $"{X(p.Members):0.#},{Y(time(p).TotalSeconds):0.#}")))}"/>""");

        double X(int members) => Margin + 32 + ((Math.Log10(members) - 1) / (Math.Log10(all.Max(static figures => figures.Members)) - 1) * (Width - (2 * Margin) - 64));
        double Y(double seconds) => Height - Margin - (seconds / longest * (Height - (2 * Margin)));
    }
}
