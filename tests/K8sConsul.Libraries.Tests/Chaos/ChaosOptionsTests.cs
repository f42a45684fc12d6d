namespace K8sConsul.Chaos.Tests;

public sealed class ChaosOptionsTests
{
    [Fact]
    public void A_violation_names_the_command_that_asks_for_the_same_again()
    {
        ChaosOptions options = ChaosOptions.TryParse(["--servers", "5", "--seed", "9", "--minutes", "0.5", "--only", "pause,kill-all"], out _)!;
        string[] words = options.Command.Split(" -- ")[1].Split(' ');
        ChaosOptions again = ChaosOptions.TryParse(words, out _)!;
        Assert.Equal((5, 9, 0.5), (again.Servers, again.Seed, again.Minutes));
        Assert.Equal(["pause", "kill-all"], again.Only);
    }

    [Fact]
    public void The_command_names_the_agents_the_skipped_faults_and_both_programs()
    {
        string[] given = ["--agents", "0", "--multiplier", "5", "--skip", "stray,clock", "--program", "/new", "--previous", "/old"];
        ChaosOptions again = ChaosOptions.TryParse(ChaosOptions.TryParse(given, out _)!.Command.Split(" -- ")[1].Split(' '), out _)!;
        Assert.Equal((0, "/new", "/old"), (again.Agents, again.ProgramPath, again.PreviousPath));
        Assert.Equal(5, again.Multiplier);
        Assert.Equal(["stray", "clock"], again.Skip);
    }

    [Theory]
    [InlineData("--servers")]
    [InlineData("--servers", "none")]
    [InlineData("--minutes", "-1")]
    [InlineData("--colour", "red")]
    public void What_cannot_be_understood_is_named(params string[] arguments)
    {
        Assert.Null(ChaosOptions.TryParse(arguments, out string error));
        Assert.Equal("cannot understand " + arguments[0], error);
    }
}
