using System.Globalization;

namespace K8sConsul.Gossip.Tests.Figures;

/// <summary>
/// The figures of tests/results/gossip.md come from the simulation, which gives the same ones on every machine. With K8SCONSUL_RECORD=1 the pools of
/// K8SCONSUL_MEMBERS members are measured, and their rows written anew; otherwise one row is looked at.
/// </summary>
public sealed class FiguresTests
{
    private static readonly double[] _losses = [0, 0.05, 0.15];
    private static readonly string _folder = Path.Combine(AppContext.BaseDirectory, "../../../../tests/results");

    private static string Page => File.ReadAllText(Path.Combine(_folder, "gossip.md"));

    [Fact]
    public void The_page_about_gossip_has_the_figures_of_the_simulation()
    {
        if (Environment.GetEnvironmentVariable("K8SCONSUL_RECORD") == "1")
        {
            foreach (string members in (Environment.GetEnvironmentVariable("K8SCONSUL_MEMBERS") ?? "10,100").Split(','))
            {
                Record(int.Parse(members, CultureInfo.InvariantCulture));
            }
        }

        List<PoolFigures> all = FiguresPage.Read(Page);
        Assert.Equal(FiguresPage.Text(all), Page);
        Assert.Equal(FiguresPage.Picture(all), File.ReadAllText(Path.Combine(_folder, "gossip.svg")));
        Assert.Contains(FiguresPage.Row(PoolFigures.Measure(100, 0.05)), Page, StringComparison.Ordinal);
    }

    /// <summary>Each row is written as soon as it is there: those of large pools take minutes.</summary>
    private static void Record(int members)
    {
        foreach (double loss in _losses)
        {
            PoolFigures measured = PoolFigures.Measure(members, loss);
            IEnumerable<PoolFigures> others = FiguresPage.Read(Page).Where(row => (row.Members, row.Loss) != (members, loss));
            PoolFigures[] all = [.. others.Append(FiguresPage.Read(FiguresPage.Row(measured)).Single()).OrderBy(static row => (row.Members, row.Loss))];
            File.WriteAllText(Path.Combine(_folder, "gossip.md"), FiguresPage.Text(all));
            File.WriteAllText(Path.Combine(_folder, "gossip.svg"), FiguresPage.Picture(all));
        }
    }
}
