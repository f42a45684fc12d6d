using System.Globalization;
using K8sConsul.Chaos.Load;

namespace K8sConsul.Chaos;

/// <summary>What the command line asks for.</summary>
internal sealed record ChaosOptions
{
    public const string Usage = """
        Usage: dotnet run --project tests/K8sConsul.Chaos -c Release -- [options]

        Starts real servers and client agents, each in a network namespace of its own, and injects faults on a schedule drawn
        from a seed. Meanwhile callers use keys, transactions, the catalog, blocking queries and sessions. At the end everything
        is healed, and the recorded histories are checked; tests/README.md lists the checks. It needs root,
        iproute2 and iptables, libfaketime for the faults of the clock, and strace for a slow disk.

          --servers N      servers; default 3
          --agents N       client agents; default 2
          --multiplier N   the servers' raft_multiplier; default 1, for quick elections. A server's own default is 5
          --minutes M      how long faults go on, such as 0.5 or 30; default 3
          --seed N         of the schedule and of what clients do; default 1. The same seed gives the same faults in the same
                           order; what exactly they meet is up to the machine
          --only F,F       only faults whose names begin so, such as pause,isolate-leader
          --skip F,F       no faults whose names begin so, such as stray,clone,clock
          --clients N      concurrent clients of the key/value store; default 10
          --rate N         operations per second that one client does not exceed; default 25
          --report DIR     where report.md, timeline.svg, faults.log and the servers' logs go, and after a violation the
                           history and the servers' data too; default: a new folder below the temporary one
          --program PATH   the consul to run; default: what `dotnet publish agent/K8sConsul.Cli -c Release` made
          --previous PATH  the consul of the previous release, for the faults that have previous in their names
          --plant BUG      a bug that the run must find. In the changes of keys: LostDeletions, LostEntries, LostReset or LostPages;
                           in their expiry: LostRenewals

        Ends with 0 if every promise was kept, 1 after a violation, 2 if it could not run.
        """;

    public int Servers { get; init; } = 3;

    public int Agents { get; init; } = 2;

    public int Multiplier { get; init; } = 1;

    public double Minutes { get; init; } = 3;

    public int Seed { get; init; } = 1;

    public IReadOnlyList<string> Only { get; init; } = [];

    public IReadOnlyList<string> Skip { get; init; } = [];

    public int Clients { get; init; } = 10;

    public int Rate { get; init; } = 25;

    public string? ReportPath { get; init; }

    public string? ProgramPath { get; init; }

    public string? PreviousPath { get; init; }

    public CopyBug Plant { get; init; }

    public bool LosesRenewals { get; init; }

    public TimeSpan Duration => TimeSpan.FromMinutes(Minutes);

    /// <summary>What to type for the same schedule again.</summary>
    public string Command
    {
        get
        {
            string numbers = string.Create(
                CultureInfo.InvariantCulture,
                $"--servers {Servers} --agents {Agents} --minutes {Minutes} --seed {Seed} --clients {Clients} --rate {Rate}");
            return "dotnet run --project tests/K8sConsul.Chaos -c Release -- " + numbers
                + Option("--multiplier", Multiplier == 1 ? null : Multiplier.ToString(CultureInfo.InvariantCulture))
                + Option("--only", string.Join(',', Only)) + Option("--skip", string.Join(',', Skip))
                + Option("--program", ProgramPath) + Option("--previous", PreviousPath)
                + Option("--plant", Plant == CopyBug.None ? null : Plant.ToString())
                + Option("--plant", LosesRenewals ? "LostRenewals" : null);
        }
    }

    /// <returns>Null with the reason in <paramref name="error"/>.</returns>
    public static ChaosOptions? TryParse(string[] arguments, out string error)
    {
        var options = new ChaosOptions();
        error = string.Empty;
        for (int i = 0; i < arguments.Length; i += 2)
        {
            if (i + 1 == arguments.Length || options.With(arguments[i], arguments[i + 1]) is not { } changed)
            {
                error = $"cannot understand {arguments[i]}";
                return null;
            }

            options = changed;
        }

        return options;
    }

    private ChaosOptions? With(string name, string value) => name switch
    {
        "--servers" => Whole(value, 1, 9) is { } n ? this with { Servers = n } : null,
        "--agents" => Whole(value, 0, 9) is { } n ? this with { Agents = n } : null,
        "--multiplier" => Whole(value, 1, 10) is { } n ? this with { Multiplier = n } : null,
        "--minutes" => double.TryParse(value, CultureInfo.InvariantCulture, out double n) && n is > 0 and < 10_000 ? this with { Minutes = n } : null,
        "--seed" => Whole(value, 0, int.MaxValue) is { } n ? this with { Seed = n } : null,
        "--only" => this with { Only = Names(value) },
        "--skip" => this with { Skip = Names(value) },
        "--clients" => Whole(value, 1, 64) is { } n ? this with { Clients = n } : null,
        "--rate" => Whole(value, 1, 10_000) is { } n ? this with { Rate = n } : null,
        "--report" => this with { ReportPath = value },
        "--program" => this with { ProgramPath = value },
        "--previous" => this with { PreviousPath = value },
        "--plant" when value == "LostRenewals" => this with { LosesRenewals = true },
        "--plant" => Enum.TryParse(value, out CopyBug bug) && Enum.IsDefined(bug) ? this with { Plant = bug } : null,
        _ => null,
    };

    private static string Option(string name, string? value) => string.IsNullOrEmpty(value) ? string.Empty : $" {name} {value}";

    private static string[] Names(string value) => value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static int? Whole(string value, int least, int most) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int n) && n >= least && n <= most ? n : null;
}
